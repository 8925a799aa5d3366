/* Everything by which a lane reaches the outside: the clock, the ensemble, the service and the command.
 *
 * lane.c and trial.c use nothing else, so a test can run them in virtual time against a simulated service. */
#ifndef LAUNCHER_TESTBED_DRIVER_H
#define LAUNCHER_TESTBED_DRIVER_H

#include "launcher/tools/drill/lane.h"
#include "launcher/tools/drill/trial.h"

/* The state of the service after a failure. Zero-initialised is valid and empty. */
struct failure_facts {
    char *blocks; /* the sessions and the output of the instances; the caller frees it */

    /* These describe the requests since the fault, for paths at which the service has had ephemeral znodes. */
    bool lacks_requests;     /* the servers have not counted all of them */
    bool has_hit_ephemeral;  /* a create was refused with NodeExists */
    bool has_read_ephemeral; /* a `get` or an `exists` was sent */
};

/* Each function reports a failure of the testbed with testbed_fail(). */
struct testbed_driver {
    int64_t (*now_us)(void);

    /* These are worker_report() and worker_receive(). */
    void (*report)(json_t *line);
    bool (*receive)(void *order, size_t len);

    /* These are the functions of testbed.h and sampler.h with the same names. */
    bool (*open)(struct testbed *t);
    char *(*close)(struct testbed *t, bool has_failed);
    void (*check_servers)(struct testbed *t, const struct cluster_status *status);
    bool (*look)(struct sampler *s);
    json_t *(*find_set_patterns)(const struct sampler *s);

    /* Reports the notes about the start of the service, whose first routine has just been learned. */
    void (*review_start)(struct testbed *t);

    /* Injects the fault of s->trial, as drill_fault_inject() does. */
    void (*inject)(struct strike *s);
    /* Ends the parts of a fault that last during the judgement, such as a server that stays down. */
    void (*repair)(struct testbed *t, const struct drill_fault *fault);

    /* Waits for the verdict of `wait services`, and stores its first failure in *j. until_us: 0 to judge only exits. */
    void (*take_verdict)(struct testbed *t, int64_t until_us, struct trial_judgement *j);
    /* Returns the message about the last exit of an instance, which the caller frees. */
    char *(*describe_exit)(struct testbed *t, int instance);
    struct failure_facts (*inspect)(const struct strike *s, const struct trial_judgement *j);
};

/* The driver for real servers and processes. */
extern const struct testbed_driver live_driver;

#endif
