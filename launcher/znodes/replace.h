/* Replaces the whole tree of an ensemble by the znodes of a file. Clients see either the old tree or the new one.
 *
 * A small tree is replaced by one transaction. A larger one becomes a new state, which all servers load at the same
 * time, as in a reset (saves.h). docs/reference/import.md describes what clients see in each case. */
#ifndef LAUNCHER_REPLACE_H
#define LAUNCHER_REPLACE_H

#include "launcher/znodes/import.h"
#include "launcher/znodes/state.h"

/* Replaces the tree in one transaction. If that is impossible, sets *fits to false and does nothing. Returns an exit
 * code, with *why on failure. After a failure nothing has changed, unless the response was lost or im->created is above
 * 0. The latter means that the counters of sequences.h needed further transactions, and these failed. */
int replace_at_once(struct import *im, struct zk *zk, const struct znode_file *f, const struct import_rules *rules,
                    bool *fits, char **why);

/* Returns the zxid that begins the first epoch which the server of this state has not seen. */
int64_t replace_first_zxid(const struct state *former);

/* Creates the new state: the znodes of the file, created in a later epoch than all transactions of `former`, and the
 * sessions of `former` without their ephemeral znodes. Returns an exit code, with *why if the client may not delete the
 * existing znodes. */
int replace_state(struct import *im, struct state *made, const struct state *former, const struct znode_file *f,
                  const struct import_rules *rules, char **why);

#endif
