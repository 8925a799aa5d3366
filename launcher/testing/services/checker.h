/* The checker: the process through which a keeper runs the command of --check.
 *
 * All descendants of a keeper are its service. The checker is therefore no descendant of the keeper, so the processes
 * and the sessions of a check never belong to the service. It runs one check at a time, ends all processes of that
 * check afterwards, and exits when its connection to the keeper ends. */
#ifndef LAUNCHER_CHECKER_H
#define LAUNCHER_CHECKER_H

#include <sys/types.h>

#include "launcher/cluster/control_client.h"

struct checker {
    pid_t pid;              /* 0 if the service has no check */
    struct control control; /* fd is -1 without a checker, and after its exit */
};

/* Starts a checker with the folder and the variables of this process, which must not adopt orphans yet. Returns false
 * with *why, which the caller frees. */
bool checker_open(struct checker *c, const char *command, char **why);
/* Ends the checker, and waits until it has ended its check. */
void checker_close(struct checker *c);

/* Passes ORDER_CHECK or ORDER_CANCEL_CHECK on. Either one ends a running check, which then has no result. Returns false
 * if the checker has exited. */
bool checker_order(struct checker *c, const json_t *order);
/* Returns the next struct health_result, a new reference; NULL if none has arrived. It never waits. */
json_t *checker_next_result(struct checker *c);

#endif
