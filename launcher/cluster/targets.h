/* Targets of commands: 2, zoo2, zoo2-4, leader, follower, follower:2, followers, observer, observers, random, all,
 * down, or several separated by commas. Pure. */
#ifndef LAUNCHER_TARGETS_H
#define LAUNCHER_TARGETS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/rnd.h"
#include "launcher/cluster/view.h"

/* A server that a target can select. */
struct candidate {
    int id;
    enum role role; /* ROLE_NONE if it is not running */
    bool able;      /* the command is possible for it at the moment; `all` and `random` select only such servers */
    bool down;      /* it has no process, or that process is exiting */
    bool chosen;    /* the result */

    enum role paused_as; /* its last role if it is paused, for `resume followers` */
};

/* Sets `chosen` for the servers that text selects. Returns 0 on success, -1 if text is not a target, or -2 if no server
 * matches at the moment. On failure no server is selected, and *why is a message with the possible targets, which the
 * caller frees. */
int targets_choose(const char *text, struct candidate *c, size_t n, struct rnd *r, char **why);

/* Returns true if the text can select more than one server, such as `all` or a list. */
bool targets_are_plural(const char *text);

struct cluster_status;
/* Does the same for the servers of a status. It fills c with one candidate for each of them, in their order. */
int targets_choose_in_status(const char *text, const struct cluster_status *status, struct candidate *c, struct rnd *r,
                             char **why);

#endif
