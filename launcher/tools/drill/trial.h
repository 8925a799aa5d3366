/* The three waits of a trial: for the routine before a fault, for its return, and for a run without a fault. */
#ifndef LAUNCHER_TRIAL_H
#define LAUNCHER_TRIAL_H

#include "launcher/tools/drill/drill_faults.h"

/* What a fault has done to the service. Zero-initialised means that it has survived. */
struct trial_judgement {
    enum {
        JUDGED_BACK,
        JUDGED_FINISHED, /* an instance has exited, and --lazy accepts that */
        JUDGED_EXITED,
        JUDGED_ABSENT, /* a session is not back */
        JUDGED_HUNG,   /* the same, and one has reconnected without sending anything */
        JUDGED_CHECK,  /* the command of --check fails */
        JUDGED_ROUTINE
    } kind;
    int instance;  /* the one that has exited or failed, or 0 */
    char *message; /* about that instance, as service_put_verdict() words it; or NULL */

    struct routine after;
    struct routine_differences differences; /* the certain ones; they borrow from both routines */
    int64_t back_us;                        /* from the end of the fault until the routine was back */
    int64_t waited_us;                      /* from the end of the fault until the judgement */
    int64_t age_us;                         /* of the instance that has exited, or else of the oldest one */
};

void trial_judgement_free(struct trial_judgement *j);

/* Replaces *routine when the last seconds are steady, or when patience_us has passed without that. An exit ends the
 * wait, and is stored in *j. A failure of the testbed ends each function of this file. */
void trial_await_calm(struct sampler *s, int64_t patience_us, struct routine *routine, struct trial_judgement *j);

/* Waits after a fault until the service has survived or failed. The caller calls trial_judgement_free(). */
struct trial_judgement trial_judge(struct sampler *s, const struct drill_fault *fault, const struct routine *before);

/* Watches a fresh service without a fault, for as long as the judged one has run. Moves the differences that it shows
 * as well from the judgement to *dropped, whose array the caller frees. An exit, or a failure of the check, is stored
 * in *calm. */
void trial_control(struct sampler *s, const struct routine *before, struct trial_judgement *j,
                   struct routine_differences *dropped, struct trial_judgement *calm);

#endif
