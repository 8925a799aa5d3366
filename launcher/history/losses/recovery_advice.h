/* The plan of a recovery (recovery_plan.h) as JSON, in words, and as commands. `damage`, `heal`, `status`, `why`
 * and the errors of a start share it. Pure. */
#ifndef LAUNCHER_RECOVERY_ADVICE_H
#define LAUNCHER_RECOVERY_ADVICE_H

#include "launcher/history/losses/data_choice.h"
#include "launcher/history/losses/recovery_plan.h"

/* Returns the field `recovery` of the status (struct status_recovery), a new reference. */
json_t *recovery_json(const struct recovery_plan *plan, const struct recovery_scene *scene);

/* Returns sentences about the history that continues, and about the loss; a new array. It is empty under a leader. */
json_t *recovery_sentences(const json_t *recovery);

struct recovery_advice {
    json_t *sentences;
    bool can_lose;     /* the commands are the user's choice, and never the fix */
    bool is_complete;  /* the commands bring back all servers */
    const char *label; /* the words before the commands */
    size_t n;
    struct advice commands[2 * MEMBERS_MOST + 2]; /* in their order; each belongs on a line of its own */
};

/* Describes the field `recovery`. Without that field, the only command is `why`.
 * has_supervisor: false if the cluster is about to stop. The caller calls recovery_advice_free(). */
void recovery_advise(struct recovery_advice *a, const struct data_choice *c, bool has_supervisor);
void recovery_advice_free(struct recovery_advice *a);

/* Returns the lines of the advice as a new array. */
json_t *recovery_advice_lines(const struct recovery_advice *a);

#endif
