/* The three waits of a trial: for the routine before a fault, for its return, and for a run without a fault. */
#ifndef LAUNCHER_TRIAL_H
#define LAUNCHER_TRIAL_H

#include "launcher/tools/drill/drill_faults.h"

/* The effect of a fault on the service. Zero-initialised means that it has survived. */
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
    char *output;  /* the end of the output of the process that has exited, or of the failed check; or NULL */

    bool has_polled_watch;    /* the routine is back, except for a watch whose path the service polls */
    bool has_further_session; /* the same, except for a session that a repetition of the fault has excused */
    bool is_changing;         /* after a failed check: the sessions, znodes or watches were not yet steady */
    struct routine after;
    struct routine_differences differences; /* the certain ones; they borrow from both routines */
    int64_t back_us;                        /* from the end of the fault until the routine was back */
    int64_t waited_us;                      /* from the end of the fault until the judgement */
    int64_t checked_us;                     /* the end of the check, or 0 */
    int64_t age_us;                         /* of the instance that has exited, or else of the oldest one */
};

void trial_judgement_free(struct trial_judgement *j);

/* Replaces *routine when the last seconds are steady, or after a further routine without that. An exit ends the
 * wait, and is stored in *j. A failure of the testbed ends each function of this file. */
void trial_await_calm(struct sampler *s, struct routine *routine, struct trial_judgement *j);

/* Does the same after a fault. Regular requests can belong to the recovery. So unusual ones are expected only if they
 * continue through two further routines, for which it waits. */
void trial_await_recovery(struct sampler *s, const struct usual_requests *usual, struct routine *routine,
                          struct trial_judgement *j);

/* Does the same for a service that has just become ready. It waits until the service has this age and, unless it is
 * lazy, for at most --within until it has a lasting session or regular requests. */
void trial_await_start(struct sampler *s, int64_t age_us, struct routine *routine, struct trial_judgement *j);

/* Waits after a fault until the service has survived or failed. The caller calls trial_judgement_free(). */
struct trial_judgement trial_judge(const struct strike *strike);

/* Watches the instances until this time, and at least for one look. An exit is stored in *j. */
void trial_watch_exits(struct sampler *s, int64_t until_us, struct trial_judgement *j);

/* The record of a run without a fault. Zero-initialised is valid and empty. */
struct calm_run {
    struct calm_window {
        int64_t age_us;
        struct routine routine;
    } *windows; /* one for each look */
    size_t n;
};

void calm_run_free(struct calm_run *run);
/* Returns true if the run was long enough for a comparison with this judgement. */
bool calm_run_covers(const struct calm_run *run, const struct trial_judgement *j);
/* Moves the differences that the run shows as well from the judgement to *dropped, whose array the caller frees. */
void calm_run_acquit(const struct calm_run *run, const struct routine *before, bool is_lazy, struct trial_judgement *j,
                     struct routine_differences *dropped);
/* If the sessions, znodes or watches of the run have changed for good since its first routine, and `before` lacks that
 * change, the start was unfinished. Returns the age at which the run first had its final routine; otherwise 0. */
int64_t calm_run_start_us(const struct calm_run *run, const struct routine *before, bool is_lazy);

/* Watches a fresh service without a fault, for as long as the judged one has run, and replaces *run. An exit, or a
 * failure of the check, is stored in *calm. */
void trial_control(struct sampler *s, const struct routine *before, const struct trial_judgement *j,
                   struct calm_run *run, struct trial_judgement *calm);

#endif
