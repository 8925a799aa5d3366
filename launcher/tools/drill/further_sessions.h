/* Distinguishes a leak of sessions from a session that an instance opens only once, for example when it first leads.
 * Pure.
 *
 * If a fault leaves further sessions, the lane repeats it until a repetition leaves none. An instance leaks if it gains
 * sessions twice. `cut-off` and `frozen` select their instance anew each time, so they follow the leader. Each other
 * fault must also strike the instance of its first strike again. */
#ifndef LAUNCHER_FURTHER_SESSIONS_H
#define LAUNCHER_FURTHER_SESSIONS_H

#include "launcher/tools/drill/trial.h"

/* Zero-initialised is the state before the first strike. The arrays are by instance, and 0 stands for unknown ones. */
struct further_sessions {
    int n_strikes;
    int gains[INSTANCES_MOST + 1];
    int before[INSTANCES_MOST + 1]; /* the sessions before the first strike */
    bool has_gained;                /* the last strike has left a further session */
    bool is_first_due;              /* a repetition must still strike first_struck */
    int first_struck, first_gainer;

    bool has_leak;
    int leaker; /* with has_leak */
};

/* Returns the difference that shows more sessions than before, or NULL. */
struct routine_difference *further_sessions_in(const struct trial_judgement *j);
/* Removes that difference. A judgement without any other one becomes JUDGED_BACK. */
void further_sessions_excuse(struct trial_judgement *j);

/* Takes the result of the first strike, or of a repetition. trial: that of the first strike. */
void further_sessions_take(struct further_sessions *f, const struct drill_trial *trial, const struct strike *strike,
                           const struct trial_judgement *j);
/* Returns true if the strikes so far show neither a leak nor the end of the gains. */
bool further_sessions_need_repetition(const struct further_sessions *f, const struct drill_options *o);

#endif
