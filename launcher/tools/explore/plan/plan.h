/* The plan of `explore`: the points that it tries, their order, and which of them share a run. Pure. */
#ifndef LAUNCHER_PLAN_H
#define LAUNCHER_PLAN_H

#include "launcher/history/requests/request_log.h"
#include "launcher/tools/explore/judge/gaps.h"
#include "launcher/tools/explore/plan/points.h"

/* The most points in one run, and the most bytes of their names, which travel in one control message. */
enum { COMBINED_MOST = 32, COMBINED_SIZE_MOST = 4000 };

/* The user's choice of points. */
struct plan_filter {
    fault_set faults;
    const char *requests; /* a pattern (fnmatch) for the name of a request or for one of its paths; NULL: all */
    bool quick;           /* only the first point of each kind */
    long shard, shards;   /* only the part `shard` of `shards`, from 1; both 0: all */
    bool combines;        /* a run may have several points */
    bool has_first_pass;  /* `request lost` comes first, because its stack traces show the test's own requests */
    bool has_last_pass;   /* instead, the faults that raise no error come last, which need these traces most */
};

struct planned {
    struct point point;
    /* Points with the same fault, operation, result and path without numbers are of one kind. They usually find the
     * same defects. */
    uint64_t kind;
    int32_t error;   /* the result of the request without a fault */
    bool is_of_test; /* a test beside a service has sent the request */
    int preference;  /* among the points of a fault, a lower number comes first */
    /* Set by plan_arrange(). */
    bool is_repeat; /* an earlier point has its kind */
    bool joins;     /* it shares the run of the point before it */
    size_t position, round;
};

/* Zero-initialised: empty. */
struct plan {
    struct planned *list;
    size_t n;        /* number of points that are tried */
    size_t n_all;    /* the list continues with those that --quick and --shard leave out */
    size_t requests; /* number of requests of a run without a fault */
};

/* Adds a point at this request. The point is copied. */
void plan_add(struct plan *p, const struct point *point, const struct request_log *l, const struct logged *r);
/* Returns true if the filter's pattern matches a request. */
bool plan_wants(const struct plan_filter *filter, const struct logged *r);

/* Adds the points of all chosen faults, from the logs of runs without a fault. If there are several logs, a request
 * that only one of them contains is a gap. The requests of a marked setup or teardown get no points. */
void plan_faults(struct plan *p, const struct request_log *logs, size_t n, const struct plan_filter *filter,
                 struct gaps *gaps);
/* Removes the points of these faults. Call it before plan_arrange(). */
void plan_remove(struct plan *p, fault_set faults);
/* Returns the faults that occur in the plan. */
fault_set plan_fault_set(const struct plan *p);

/* Applies --quick and --shard, combines points, and sorts them. The first point of each kind comes before all repeats.
 * Within both parts, the faults take turns, so that each one gets a share of a limited time. */
void plan_arrange(struct plan *p, const struct plan_filter *filter, struct gaps *gaps);
/* Returns the number of runs, if none has to be repeated. */
size_t plan_runs(const struct plan *p);
void plan_clear(struct plan *p);

#endif
