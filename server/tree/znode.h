/* A single znode: its fields and their memory layout. Source of the fields: DataNode.java, StatPersisted (3.8.0).
 *
 * Reading data allocates no memory. A znode needs its data plus about 125 bytes: one allocation with its name and
 * data, one hash table over (parent, name), siblings in an intrusive list, shared ACLs, and a separate part for what
 * only parents or ephemerals need. */
#ifndef TREE_ZNODE_H
#define TREE_ZNODE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/list.h"
#include "base/slice.h"
#include "wire/jute.h"

/* Fields that most znodes do not need. A leaf without them has no owner, never had a child, and still has its first
 * ACL. */
struct znode_more {
    struct znode *first_child; /* the newest child; its siblings follow by age */
    /* On the list of the session's ephemerals, or of the tree's containers and TTL znodes; otherwise empty. */
    struct list of_owner;
    int64_t owner; /* the stored ephemeralOwner: a session, a container, a TTL, or 0; it never changes */
    int64_t pzxid;
    int32_t n_children;
    int32_t cversion; /* number of created children */
    int32_t aversion;
    bool of_session; /* the owner looks like a TTL, but was an open session when the znode was added */
    uint8_t child_bits; /* the size of Apache's table of the children (java_set.h) */
};

/* Znodes are kept small, because trees are large; tests/bench/README.md has the size of a znode. One allocation
 * contains the struct, the name, and space for data:
 *
 *   [struct znode_more, if it has an owner] struct znode, up to name | name_len bytes of name | room bytes of data
 *
 * The space has the size of the first data. Larger data has its own allocation, and the space, which is never smaller
 * than a pointer, holds its address. If a znode without an owner needs a znode_more, that is allocated separately. The
 * fields that a lookup compares come last, next to the name. Code outside server/tree only reads znodes, by the
 * functions below. */
struct znode {
    struct znode_more *more; /* NULL: default values, and pzxid = czxid */
    struct znode *sibling_prev, *sibling_next;
    int64_t czxid, mzxid, ctime, mtime;
    int32_t version;
    int32_t data_len; /* -1: null */
    uint32_t acl;     /* ACL_NUMBER_OPEN or a row of the tree's ACL table */
    uint32_t place;   /* position in order of creation, see znode_order.h */
    struct znode *hash_next;
    struct znode *parent; /* NULL for the root */
    uint32_t name_len;
    uint8_t room;
    char name[]; /* not terminated */
};

/* The number of the ACL world:anyone:31, which has no row. */
enum { ACL_NUMBER_OPEN = 0 };

static inline struct slice znode_name(const struct znode *n)
{
    return slice_of(n->name, n->name_len);
}
/* Returns the data, valid until the znode changes. */
struct slice znode_data(const struct znode *n);
static inline int32_t znode_data_size(const struct znode *n) /* in bytes; 0 for null */
{
    return n->data_len > 0 ? n->data_len : 0;
}
static inline const struct znode *znode_first_child(const struct znode *n)
{
    return n->more ? n->more->first_child : NULL;
}
static inline int32_t znode_child_count(const struct znode *n)
{
    return n->more ? n->more->n_children : 0;
}
static inline int64_t znode_pzxid(const struct znode *n)
{
    return n->more ? n->more->pzxid : n->czxid;
}
/* Returns the stored value, the number of created children. znode_stat() computes the one that clients see. */
static inline int32_t znode_cversion(const struct znode *n)
{
    return n->more ? n->more->cversion : 0;
}
static inline int32_t znode_aversion(const struct znode *n)
{
    return n->more ? n->more->aversion : 0;
}
/* Returns the stored value, which is not 0 for containers and TTL znodes either. */
static inline int64_t znode_owner(const struct znode *n)
{
    return n->more ? n->more->owner : 0;
}
/* Returns true if a stored owner can only be a session. A session id of server 255 can look like a TTL. */
bool owner_is_session(int64_t owner);
static inline bool znode_is_ephemeral(const struct znode *n)
{
    return n->more && (n->more->of_session || owner_is_session(n->more->owner));
}
static inline bool znode_acl_is_open(const struct znode *n)
{
    return n->acl == ACL_NUMBER_OPEN;
}

/* Returns the Stat that clients see: cversion = 2 x stored - children, owner 0 for containers. */
void znode_stat(const struct znode *n, struct zk_stat *s);
/* Returns the stat for snapshots. */
struct stored_stat znode_stored_stat(const struct znode *n);
/* Returns the length of the path in bytes; 1 for the root. */
size_t znode_path_len(const struct znode *n);
/* Appends the path; "/" for the root. */
void znode_path(const struct znode *n, struct bytes *b);
/* Appends the path as an ustring; "" for the root, as in snapshots. */
void znode_path_put(const struct znode *n, struct bytes *b);
/* Appends the names of the children as vector<ustring>, the newest first. */
void znode_children_put(const struct znode *n, struct bytes *b);
/* Does the same in the order of Apache ZooKeeper. */
void znode_children_put_hashed(const struct znode *n, struct bytes *b);

/* --- for server/tree only --- */

/* Returns a znode that has a parent and a name but is not linked into the tree. Copies name and data. */
struct znode *znode_new(struct znode *parent, struct slice name, struct slice data, uint32_t acl,
                        const struct stored_stat *stat);
void znode_free(struct znode *n);
/* Returns the additional fields, which are created if necessary. */
struct znode_more *znode_more(struct znode *n);
/* Replaces the data by a copy of `data`, which must not belong to this znode. */
void znode_data_put(struct znode *n, struct slice data);

#endif
