/* Words what a lane has found, as the lines that drill.h declares. Each function returns a new reference. */
#ifndef LAUNCHER_RESULT_LINE_H
#define LAUNCHER_RESULT_LINE_H

#include "launcher/tools/drill/testbed_driver.h"

/* Returns the line with the first routine, and with notes about what cannot be checked. */
json_t *routine_line_new(const struct sampler *o, const struct routine *routine, bool is_relearned);

/* All pointers are borrowed. */
struct trial_record {
    const struct drill_options *options;
    const struct drill_fault *fault;
    const struct drill_fault *previous; /* on the same ensemble, or NULL */
    const char *earlier;                /* the names of all such faults, each before a comma */
    const struct strike *strike;
    const struct routine *before;
    const struct trial_judgement *judgement;
    struct routine_differences dropped; /* they have also occurred without a fault */
    const struct failure_facts *facts;
    bool has_lost_session;   /* a session of the routine has ended */
    const char *kept;        /* the folder of --keep, or NULL */
    const char *unconfirmed; /* why the run without a fault, or a repetition, has had no result, or NULL */
    int64_t took_us;

    /* After further sessions (further_sessions.h). */
    const struct routine_difference *surplus; /* of the first strike, if a repetition has failed in another way */
    bool has_leak;
    int leaker;                 /* with has_leak: the instance, or 0 if it is unknown */
    bool has_changing_sessions; /* with has_leak: their number has prevented a repetition */
};

json_t *result_line_new(const struct trial_record *r);

#endif
