/* Common functions of the commands that inject faults or restart servers. */
#ifndef LAUNCHER_FAULT_H
#define LAUNCHER_FAULT_H

#include "launcher/cli/command.h"
#include "launcher/terminal/talk.h"

/* Parses the command line of the verb with the same name as the command (verb.h). Returns its request, a new reference;
 * NULL if the command must return *exit. */
json_t *fault_parse(const struct command *self, struct globals *g, int argc, char **argv, int *exit);

/* A step of the command for the services that the answer names. ids is NULL if it names none. The step can change that
 * answer before it is printed. */
struct cluster_handle;
struct service_step {
    void (*run)(void *arg, struct cluster_handle *ensemble, const json_t *ids, json_t *end);
    void *arg;
};

/* Sends the request of this command, and prints events and the result. Steals the reference. step can be NULL. Returns
 * an exit code. */
int fault_request(const struct command *self, const struct globals *g, json_t *request,
                  const struct service_step *step);

struct cluster;
/* Returns the target with session:, owner:, client: and service: replaced by the ids of the clients' servers, which the
 * caller frees. Returns NULL with *why if there is no such client. */
char *whose_server(const struct cluster *c, const char *target, char **why);

#endif
