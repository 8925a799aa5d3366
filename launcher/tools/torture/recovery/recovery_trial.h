/* The trial of one cell of `torture --recovery`, on an ensemble in which all servers serve.
 *
 *   prepare   One member falls behind in the way that the kind needs. Only a quorum keeps running.
 *   recover   The fault is set, and that member starts. The fault strikes at its step.
 *   swap      The servers that have led this recovery stop, and those that were down start. So the next leader must
 *             come from what the recovering member has stored and acknowledged. The second fault of a pair strikes
 *             here.
 *   restore   All faults end, and all servers start. A client resumes an abandoned session, and closes it.
 *   check     recovery_check.h
 *
 * A leader goes through the steps once for each follower, and gets the fault the first time that it reaches the step.
 *
 * No trial loses more than a correct ensemble tolerates: each write that it checks stays on a quorum of disks, or on
 * one member of each quorum that can form. */
#ifndef LAUNCHER_RECOVERY_TRIAL_H
#define LAUNCHER_RECOVERY_TRIAL_H

#include "launcher/tools/torture/recovery/recovery_cell.h"
#include "launcher/tools/torture/recovery/recovery_check.h"
#include "launcher/tools/torture/recovery/recovery_rig.h"

enum trial_result {
    TRIAL_PASSED,
    TRIAL_FAILED,
    TRIAL_NOT_REACHED, /* nothing has failed, but the fault has not struck where it should */
    TRIAL_UNTRIED,     /* interrupted */
    TRIAL_RESULTS
};

struct trial {
    enum trial_result result;
    int victims[2];           /* ids of the servers that the first and the second fault have struck, or 0 */
    struct violation problem; /* with TRIAL_FAILED */
    char *missed;             /* with TRIAL_NOT_REACHED: the reason */
    int64_t recovery_us;      /* when the fault was set, by the clock of events */
    int64_t slowest_us;       /* the longest recovery that has completed, or 0 */
    size_t acknowledged;      /* number of writes */
    char *stall;              /* why a first attempt was repeated, or NULL */
};

enum rig_shape trial_shape(const struct cell *c);
/* Returns true if the trial must not share its ensemble with other trials, and needs a long tickTime. */
bool trial_needs_new_ensemble(const struct cell *c);
/* Afterwards all servers serve again if the result is TRIAL_PASSED or TRIAL_NOT_REACHED. */
void trial_run(struct trial *t, struct rig *r, const struct cell *c);
/* Ends all faults after a trial with VIOLATED_SERVICE, and checks the data. Returns true if the servers then serve, and
 * have lost nothing. Another violation replaces that of the trial. */
bool trial_has_only_stalled(struct trial *t, struct rig *r, const struct cell *c);
void trial_free(struct trial *t);

#endif
