/* Surveys the disks, and describes the ensemble to the plan of a recovery (history/losses/recovery_plan.h).
 *
 * Child processes take the surveys, and only when somebody asks for a plan. A survey is valid until its server starts
 * or exits, or until its files change. */
#ifndef LAUNCHER_RECOVERY_H
#define LAUNCHER_RECOVERY_H

#include "launcher/history/losses/recovery_plan.h"
#include "launcher/supervisor/process/children.h"

enum recovery_stage {
    RECOVERY_AWAITS_ELECTION, /* the running servers may elect a leader, or may still report damage */
    RECOVERY_SURVEYS,         /* the end of each survey causes a loop iteration */
    RECOVERY_HAS_FACTS,
};

/* Begins the surveys that a plan needs now. Under a leader, it needs none. */
enum recovery_stage recovery_prepare(struct supervisor *s);
/* Does the same without waiting for an election, which a fault may prevent. */
enum recovery_stage recovery_survey(struct supervisor *s);
/* Makes the plan from the surveys. The last result of these two functions must be RECOVERY_HAS_FACTS.
 * Returns the plan as a struct status_recovery, a new reference. */
json_t *recovery_decide(struct supervisor *s, struct recovery_plan *plan);

/* Returns the voters that run, or that start again when their disk fault ends. */
member_set recovery_voting(const struct supervisor *s);
/* Returns the servers with proven damage. */
member_set recovery_damaged(const struct supervisor *s);
/* Returns true if the ends of the files show that no voter reaches the last acknowledged write, unless the user has
 * begun a new history. */
bool recovery_misses_write(struct supervisor *s);
/* Returns true if a start may elect a leader that repeats an epoch, or that lacks a write which a damaged disk or an
 * observer may have. */
bool recovery_precedes_start(struct supervisor *s);

/* Returns true if no leader acknowledges writes, and a disk is damaged, emptied or replaced. */
bool recovery_may_be_needed(struct supervisor *s);
/* Returns true if a disk is damaged, or if no quorum runs and no voter has the last write. */
bool recovery_is_needed(struct supervisor *s);
/* Returns the field `recovery` of the status, a new reference, or NULL. It never waits for a survey. */
json_t *recovery_status(struct supervisor *s);
/* Returns a line about the surveys in progress, which the caller frees; NULL if there are none. */
char *recovery_progress_text(const struct supervisor *s);

/* Completes the salvages that a killed supervisor has left. No server may be running. */
void recovery_continue(struct supervisor *s);

#endif
