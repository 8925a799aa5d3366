/* The state that znodes will have when all proposed transactions are applied. The leader checks each request against
 * it. Source: PrepRequestProcessor.java (outstandingChanges, ChangeRecord; 3.8.0). */
#ifndef REQUEST_CHANGES_H
#define REQUEST_CHANGES_H

#include <stdbool.h>

#include "base/buf.h"
#include "base/map.h"
#include "tree/digest.h"
#include "tree/tree.h"

/* The pending state of one path. Without a path, it means that the session in stat ends, which deletes all its
 * ephemerals that have no separate change. */
struct change {
    struct change *next_alike; /* the next path with the same hash */
    int refs;                  /* number of unapplied proposals that changed it */
    bool exists;
    struct stored_stat stat;
    uint32_t overflow;                /* pending creations of children that stat.cversion is too large to count */
    int32_t n_children, data_len;     /* data_len: 0 for null */
    struct buf *acl;                  /* NULL: the ACL in the tree */
    struct slice path;                /* stored in the same allocation; null if there is no path */
    uint64_t key;                     /* key in by_path */
    struct digest_head of_path, head; /* checksum of the path, and of path and data; unused if digests are off */
    uint32_t part;                    /* its part of the tree's digest at the last change_made() */
};

struct change_ref {
    int64_t zxid;
    struct change *change;
    size_t acl_size; /* its part of changes.acls_size */
};

struct change_saved {
    struct change *change;
    struct change before;
};

struct changes {
    struct map by_path;
    struct map ends;          /* session -> struct change */
    struct change_ref *queue; /* the oldest is first */
    size_t first, count, cap;
    size_t acls_size; /* the most that the pending ACLs can add to tree_acls_size() */
    uint64_t digest;  /* the future digest of the tree; valid only while something is pending */
    /* During a multi: the previous states, to be restored if it fails. */
    bool saving;
    struct change_saved *saved;
    size_t n_saved, cap_saved;
};

void changes_clear(struct changes *c);

/* The state of a path as a request sees it. acl is valid until the next change. */
struct node_view {
    bool exists;
    int32_t version, cversion, aversion, n_children, data_len; /* cversion: the next sequence number of a child */
    int64_t owner;
    struct vector acl;
};
struct node_view changes_view(const struct changes *c, const struct tree *t, struct slice path);

/* Returns the record of a path, which the proposal zxid may modify. Call change_made() after modifying it. */
struct change *changes_touch(struct changes *c, const struct tree *t, struct slice path, int64_t zxid);

/* Returns the record of a path, or NULL if no change is pending. */
struct change *changes_find(const struct changes *c, struct slice path);

/* Records that the proposal zxid ends a session. Its ephemerals in the tree count as deleted from now on; the caller
 * changes the pending paths itself. parts is the sum of the digest parts of the znodes without a separate change. */
void changes_end_session(struct changes *c, const struct tree *t, int64_t session, uint64_t parts, int64_t zxid);
/* Returns true if a pending proposal ends the session. */
bool changes_session_ends(const struct changes *c, int64_t session);

/* Returns whether a snapshot could still be written if this ACL were added. All ACLs form one element of it. */
bool changes_have_room(const struct changes *c, const struct tree *t, struct vector acl);

/* Sets the pending ACL to a copy of acl. ch is the result of the last changes_touch(). */
void change_set_acl(struct changes *c, struct change *ch, struct vector acl);
void change_set_data(struct change *ch, const struct tree *t, struct slice data);

/* Updates the digest after a record from changes_touch() was modified. */
void change_made(struct changes *c, const struct tree *t, struct change *ch);

/* Returns the digest that the tree will have when all proposals are applied. */
uint64_t changes_digest(const struct changes *c, const struct tree *t);

/* Drops the records of all proposals up to zxid, which are applied. */
void changes_applied(struct changes *c, int64_t zxid);

/* changes_end(c, false) restores the state of changes_begin(). */
void changes_begin(struct changes *c);
void changes_end(struct changes *c, bool keep);

/* Calls fn for each path with a pending change. */
void changes_each(const struct changes *c, void (*fn)(void *arg, const struct change *ch), void *arg);
/* Calls fn for each change of each proposal, the oldest first. So fn can get a change several times. fn may make
 * further changes, which it does not get. */
void changes_each_proposed(const struct changes *c, void (*fn)(void *arg, const struct change *ch), void *arg);

#endif
