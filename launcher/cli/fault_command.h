/* Common functions of the commands that inject faults or restart servers. */
#ifndef LAUNCHER_FAULT_H
#define LAUNCHER_FAULT_H

#include "launcher/cli/command.h"
#include "launcher/terminal/talk.h"

/* Runs the verb with the same name as the command (verb.h). */
int fault_run(const struct command *self, struct globals *g, int argc, char **argv);

/* Sends the request of this command, and prints events and the result. Steals the reference. Returns an exit code. */
int fault_request(const struct command *self, const struct globals *g, json_t *request);

struct cluster;
/* Returns the target with session:, owner: and client: replaced by the ids of the clients' servers, which the caller
 * frees. Returns NULL with *why if there is no such client. */
char *whose_server(const struct cluster *c, const char *target, char **why);

#endif
