/* The runs without a fault. They give the requests of the plan, the right data, and the limits of the other runs. */
#ifndef LAUNCHER_OBSERVE_H
#define LAUNCHER_OBSERVE_H

#include "launcher/tools/explore/run/pool.h"

/* Zero-initialised before the first run. */
struct observation {
    struct baseline baseline;
    char *aliases;       /* see aliases.h */
    struct bytes output; /* of the first run, or of the one that has failed */
    bool has_open_marks; /* the last teardown has no end, so tests without marks may follow it */
    bool has_failed;
    struct run_limits limits;
    struct send_order order;
    int64_t restart_settle_us; /* replaces order.settle_us after a kill */
    bool overlap;              /* requests can arrive in another order, so one that was not reached is tried again */
    int64_t run_us, cpu_us;    /* the time and the processor time of one run */
    int64_t took_us;           /* the sum of the times of all these runs */
    /* Private. */
    bool seeks_ports;                /* a fixed port of the command would prevent parallel runs */
    struct run runs[USUAL_RUNS + 1]; /* the last one starts the command twice */
};

/* Both run the command USUAL_RUNS times, and fill the observation. If the command fails or sends no request, they call
 * pool_fail(). They can switch the pool to Apache's order of children (child_order.h). The second one lets the sessions
 * send one after the other, for --races. */
void observe_usual(struct observation *x, struct pool *p);
void observe_in_turns(struct observation *x, struct pool *p);

/* Finds the right result of a restart. Returns NULL, or a literal that explains why kills cannot be judged. */
const char *observe_restart(struct observation *x, struct pool *p);
/* Adds the data of a further run without a fault to the baseline, and takes them from the run. */
void observe_control(struct observation *x, struct run *r);
/* Adds the znodes whose data differ without a fault. */
void observe_gaps(const struct observation *x, struct gaps *gaps);
void observation_free(struct observation *x);

#endif
