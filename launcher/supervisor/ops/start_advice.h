/* The messages of a command whose servers the rule for starts leaves down. The caller frees each text. */
#ifndef LAUNCHER_START_ADVICE_H
#define LAUNCHER_START_ADVICE_H

#include "launcher/supervisor/ops/ops.h"

/* Returns the end of an error message, which suggests how to start this server without a loss. */
char *op_advise_start(struct op *o, const struct server *v);

/* Returns why a command must refuse the request as a whole, or NULL: the only complete voters stay down or paused. */
char *op_start_refusal(struct op *o, struct start_request *request);

/* Returns an error message if the rule has left this server down or paused, else NULL. */
char *op_start_failure(struct op *o, const struct server *v);

/* Adds a notice with one command for each history, if a server has stayed down because of a conflict. */
void op_offer_choice(struct op *o);

#endif
