/* The part of the tree that one condition needs: one znode, and the ephemeral znodes below a path. Its memory depends
 * neither on the length of the log nor on the number of other znodes. Pure. */
#ifndef LAUNCHER_EXCERPT_H
#define LAUNCHER_EXCERPT_H

#include "base/chains.h"
#include "base/heap.h"
#include "base/list.h"
#include "base/map.h"
#include "launcher/cluster/members/committed.h"
#include "launcher/znodes/txn_parts.h"
#include "wire/snap_stream.h"

struct ephemeral {
    struct chain by_path;
    struct list of_session;
    struct heap_node rank; /* on excerpt.contenders if it can own the path of the excerpt */
    int64_t session;
    struct slice path; /* points to `text` */
    uint8_t text[];
};

/* Set the first members, and call excerpt_begin(). The paths are borrowed. */
struct excerpt {
    struct slice path; /* of the znode, and of the lock for excerpt_owner() */
    struct slice top;  /* the excerpt has the ephemeral znodes at and below this path, which includes `path` */
    /* Called with 1 for each new ephemeral znode, and with -1 before one is deleted; may be NULL. */
    void (*on_ephemeral)(void *arg, const struct ephemeral *e, int change);
    void *arg;

    struct znode_value znode;
    int32_t created; /* the number of children that the znode has ever had, for znode_sequence() */
    int64_t changes; /* increases when `znode` or the ephemeral znodes change */

    struct chains ephemerals;
    struct map sessions; /* session -> the head of the list of its ephemeral znodes */
    struct heap contenders;
    enum snap_element expected;
    struct map unusual_sessions; /* those of the snapshot whose ids look like a TTL */
};

/* Sets the excerpt to the tree of a new ensemble. */
void excerpt_begin(struct excerpt *x);
void excerpt_free(struct excerpt *x);

/* Loads whole elements of a snapshot, directly after excerpt_begin(). Returns false if they are malformed. */
bool excerpt_load(struct excerpt *x, struct slice elements);
/* Applies a transaction that is not a multi, or one operation of a successful multi. */
void excerpt_apply(struct excerpt *x, int64_t session, const struct txn_part *op);

/* Returns the ephemeral znode that makes its session the owner of x->path (control/znode_owner.h), or NULL. */
const struct ephemeral *excerpt_owner(const struct excerpt *x);
/* Returns true if the next operation creates or deletes an ephemeral znode that can own x->path. */
bool excerpt_changes_contender(const struct excerpt *x, const struct txn_part *op);
/* Calls fn for each ephemeral znode. */
void excerpt_each(const struct excerpt *x, void (*fn)(void *arg, const struct ephemeral *e), void *arg);

/* Returns true if transactions of this type create a znode, or delete one. */
bool txn_type_creates(int32_t type);
bool txn_type_deletes(int32_t type);

#endif
