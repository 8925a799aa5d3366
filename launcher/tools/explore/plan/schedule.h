/* Decides which run is next, and when a point has its result. Pure: the caller runs the tasks, judges them, and passes
 * the samples in.
 *
 * A point that passes needs one run. A failure is repeated. If the repetition passes, the point gets RUNS_MOST runs,
 * which give its rate. A run with several points that does not pass is split, until one point is left. */
#ifndef LAUNCHER_SCHEDULE_H
#define LAUNCHER_SCHEDULE_H

#include "launcher/tools/explore/plan/plan.h"

enum { RUNS_MOST = 5 };

/* The points of one run, as indexes into the plan. */
struct task {
    size_t points[COMBINED_MOST];
    size_t n;
    bool is_control; /* the run has no fault; it shows whether the data of points[0] differ anyway */
    size_t repeats;  /* for the caller: the number of a failed run that this one repeats, or 0 */
};

/* The result of one run for one point. */
enum sample {
    SAMPLE_PASSED, /* any result that is no finding */
    SAMPLE_MISSED, /* the fault was not reached */
    SAMPLE_FAILED,
    SAMPLE_FAILED_AS_OTHERS, /* another run has failed in the same way, which confirms the failure */
    SAMPLE_SILENT,           /* the run was stopped after a short silence, so it may only have been slow */
    SAMPLE_OTHER_DATA,       /* the data differ, which may be due to the time */
};

struct trial {
    enum { TRIAL_OPEN, TRIAL_AWAITS_CONTROL, TRIAL_IN_CONTROL, TRIAL_DONE } state;
    int runs, failures; /* of those that have reached the fault */
    int misses;
    bool is_doubtful; /* its only failure is a SAMPLE_SILENT or an unchecked SAMPLE_OTHER_DATA */
};

struct schedule_rules {
    bool repeats;      /* otherwise each point has one run */
    bool repeats_each; /* a failure is repeated although other runs confirm it */
    int misses;        /* how often a point that was not reached is tried again */
    size_t waiting;    /* so many runs with long faults begin first, and wait while the others run */
};

struct task_queue {
    struct task *list;
    size_t first, n;
};

struct schedule {
    struct schedule_rules rules;
    struct trial *trials; /* by the index of the point */
    size_t n, done;       /* number of points, and of those in TRIAL_DONE */
    /* Private. */
    struct task_queue urgent, usual;
    enum { CONTROL_NONE, CONTROL_DUE, CONTROL_RUNS } control;
};

void schedule_init(struct schedule *s, const struct plan *plan, const struct schedule_rules *rules);
void schedule_free(struct schedule *s);

/* Returns the number of runs that are due and have not begun. */
size_t schedule_due(const struct schedule *s);
/* Returns the next run. One must be due. The search for a failure comes before new points. */
struct task schedule_next(struct schedule *s);

/* Removes a point that has had no run, and counts it as done. Returns false if it has had a run, or has one now. */
bool schedule_drop(struct schedule *s, size_t point);
/* Takes the sample of a point. Returns true if the run replaces the earlier ones as the evidence of the result. */
bool schedule_sample(struct schedule *s, size_t point, enum sample sample);
/* Queues a run that comes before new points. It ignores a task without a point. */
void schedule_again(struct schedule *s, const struct task *t);
/* Splits the points that were hit in a run that has not passed. The most suspect one comes last. is_urgent: the run was
 * a finding. */
void schedule_split(struct schedule *s, const struct task *hit, bool is_urgent);
/* Gives each of these points its own run at once. */
void schedule_singly(struct schedule *s, const struct task *hit);
/* Takes a failed run with several faults and its repetition for a point that has passed without the others. If both
 * have failed, the failure needs the other faults, so the earlier runs of the point do not count for its rate. */
void schedule_blame(struct schedule *s, size_t point, bool fails_again);

/* Asks for a run without a fault on behalf of a point, unless one is due or runs. */
void schedule_control(struct schedule *s, size_t point);
/* Ends that run. The caller then judges each point in TRIAL_IN_CONTROL again, and passes it to schedule_sample(). */
void schedule_control_ended(struct schedule *s);

#endif
