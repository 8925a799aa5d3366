/* The cells of `torture --recovery`: each is one kind of recovery with a fault at one step. Pure. */
#ifndef LAUNCHER_RECOVERY_CELL_H
#define LAUNCHER_RECOVERY_CELL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "control/recovery_step.h"

/* recovery_trial.c describes how each kind is brought about. */
enum recovery_kind {
    KIND_DIFF,
    KIND_CAUGHT_UP,
    KIND_TRUNC,
    KIND_SNAP,
    KIND_EMPTY,
    KIND_REJOIN,
    KIND_DIFFERS,
    KIND_OBSERVER,
    KIND_BLACKOUT,
    KIND_LARGE,
    KIND_RECONFIG,
    KIND_SLOW_DISK,
    KIND_BUSY,
    KIND_COUNT
};

struct cell {
    enum recovery_kind kind;
    /* The fault in this recovery, and for a pair the fault in the next one. Their sides are not SIDE_ANY. */
    struct step_trap first, second;
};

struct cells {
    struct cell *all;
    size_t n;
};

const char *kind_name(enum recovery_kind kind);
/* Returns true if the member joins a leader that serves, so that there is no election. */
bool kind_joins_leader(enum recovery_kind kind);
/* Returns "follower", "observer" or "leader". */
const char *cell_role(enum recovery_kind kind, enum recovery_side side);
/* Returns true if a recovery of this kind has the step in this role. */
bool kind_has_step(enum recovery_kind kind, enum recovery_side side, enum recovery_step step);

/* Appends the words that select exactly this cell: "DIFF follower history-stored kill". */
void cell_put_name(struct bytes *b, const struct cell *c);

struct cell_choice {
    const char *only;
    bool pairs;
    uint64_t seed;
    bool has_jvm; /* leaves out two kinds: Apache ZooKeeper does not repair data that differ, and has no slow disk */
};

/* Lists the cells that `only` selects; NULL selects all. It consists of kinds, roles, steps and faults, in any order.
 * Of each of the four, a cell must have one of the given words, if there are any. The words after `then` select the
 * second fault of a pair, and imply `pairs`.
 *
 * Of single faults, all kills come first. Pairs are shuffled with the seed. Returns false with
 * *why if a word is unknown or no cell matches. The caller frees cells->all. */
bool cells_choose(struct cells *cells, struct cell_choice choice, char **why);

#endif
