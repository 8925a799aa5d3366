/* Takes the steps of a recovery (history/losses/recovery_plan.h). A job must own their servers, which have no process.
 */
#ifndef LAUNCHER_RECOVERY_STEPS_H
#define LAUNCHER_RECOVERY_STEPS_H

#include "launcher/history/losses/recovery_plan.h"
#include "launcher/supervisor/process/children.h"

/* The result of the job's child process, and one of its steps. */
struct repair_work {
    json_t *steps; /* those before the first failure */
    const char *error;
};

struct repair_step {
    int64_t server;
    const char *folder, *text;
};

/* Records the steps in the ledger. This comes first, because the supervisor may not survive them. */
void recovery_steps_record(struct supervisor *s, const struct recovery_plan *plan);
/* Changes the files, in a child process. Returns a struct repair_work, a new reference. A failure also sets *why. */
json_t *recovery_steps_run(const struct supervisor *s, const struct recovery_plan *plan, char **why);

#endif
