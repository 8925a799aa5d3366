/* Shared by the files of server/tree: the tree's structures and the functions that change them. */
#ifndef TREE_TREE_PRIVATE_H
#define TREE_TREE_PRIVATE_H

#include "base/map.h"
#include "tree/digest.h"
#include "tree/tree.h"
#include "tree/znode_order.h"

/* --- the ACL table, with reference counts --- */

/* Snapshots refer to a row by its id, which is never reused. Znodes refer to it by its number, an index into rows,
 * which has half the size and is reused after the row is freed. */
struct acl_table {
    struct acl_row **rows;        /* by number; NULL for ACL_NUMBER_OPEN and for free numbers */
    uint32_t *free;               /* free numbers below n_rows */
    uint32_t n_rows, n_free, cap; /* cap: the capacity of rows and of free */
    struct map by_id;             /* id -> struct acl_row */
    struct map by_hash;           /* hash of the encoding -> list of struct acl_row */
    uint64_t seed;
    int64_t last; /* the highest id ever used */
    size_t size;  /* of all rows in a snapshot, in bytes */
};

/* Returns whether the table has a row with this ACL. The open ACL has none. */
bool acl_table_has(const struct acl_table *a, struct vector acl);
/* Returns the number of this ACL with one more reference. Null and world:anyone:31 are ACL_NUMBER_OPEN. */
uint32_t acl_table_intern(struct acl_table *a, struct vector acl);
/* Adds a reference to a number that is in use. */
void acl_table_use(struct acl_table *a, uint32_t number);
/* Adds a reference to the row with this id in a snapshot, and returns its number. If the row is missing, its ACL allows
 * nothing until a transaction sets it. Returns false if the id is impossible. */
bool acl_table_use_id(struct acl_table *a, int64_t id, uint32_t *number);
bool acl_table_awaits(const struct acl_table *a, uint32_t number);
/* Drops a reference, and frees the row with the last one. */
void acl_table_release(struct acl_table *a, uint32_t number);
/* Adds a row of a snapshot without references. Returns false if the id is impossible or already used. */
bool acl_table_load(struct acl_table *a, int64_t id, struct vector acl);
/* Frees all rows without references. */
void acl_table_purge(struct acl_table *a);
/* Returns the encoded ACL of a number that is in use. ACL_NUMBER_OPEN is world:anyone:31. */
struct vector acl_table_get(const struct acl_table *a, uint32_t number);
/* Returns the id of the row, or ACL_OPEN. */
int64_t acl_table_id(const struct acl_table *a, uint32_t number);
/* Appends the ACL element of a snapshot. */
void acl_table_put(const struct acl_table *a, struct bytes *b);
void acl_table_free(struct acl_table *a);

/* --- the tree --- */

/* A session, or the id of a closed or not yet loaded session that owns ephemerals. */
struct owner {
    int64_t id;
    struct list ephemerals; /* struct znode_more, of_owner */
    uint32_t n_ephemerals;
    int32_t timeout_ms;
    uint8_t bits; /* the size of Apache's table of the ephemerals (java_set.h) */
    bool open; /* between createSession and closeSession */
    bool had;  /* has or had an ephemeral */
};

/* Hash table from parent and name to the znode. Growth is incremental: each insertion moves a few buckets from `old`,
 * and buckets that have not been moved are still used there. */
struct znode_table {
    struct znode **buckets, **old; /* old is NULL unless the table is growing */
    size_t cap, old_cap;           /* powers of two */
    size_t least_cap;              /* the minimum size at the next growth; 0: none */
    size_t moved;                  /* the buckets of old below this index are empty */
    size_t count;
};

struct digest {
    bool off;
    uint64_t sum;             /* without the part of `away` */
    const struct znode *away; /* a parent whose stat changes with each created or deleted child; or NULL */
    struct digest_head away_head;
    struct zxid_digest *log; /* a ring buffer; NULL until the first entry */
    size_t oldest, logged;
};

struct tree {
    uint64_t seed;
    struct znode_table table; /* all znodes except the root */
    struct znode *root;       /* NULL only while a snapshot is loaded */
    struct order order;
    size_t path_bytes, data_bytes, ephemerals;
    size_t ttl_created, ttl_deleted; /* TTL znodes since tree_take_ttl_counts() */
    struct list mortals;             /* containers and TTL znodes, linked by of_owner */
    size_t limits;                   /* the number of znodes named zookeeper_limits; if 0, quotas need not be checked */
    struct map owners;               /* session -> struct owner */
    size_t sessions;                 /* the number of owners whose session is open */
    struct acl_table acls;
    struct list snapshots; /* current snapshots: struct tree_snapshot, of_tree */
    struct digest digest;
    int64_t zxid;
    enum snap_element expect; /* during loading: the next element */
    bool loading, load_failed;
};

struct znode *tree_get(const struct tree *t, struct slice path);
struct znode *tree_child(const struct tree *t, const struct znode *parent, struct slice name);

/* Prefetches the memory for looking up these children, all at the same time, to avoid waiting for each cache miss in
 * turn. */
enum { TREE_WARM_MAX = 16 };
void tree_warm(const struct tree *t, const struct znode *parent, const struct slice *names, size_t count);

static inline struct znode *znode_of_owner(struct list *l)
{
    /* If a znode has an owner, it follows its znode_more in memory. */
    return (struct znode *)(list_entry(l, struct znode_more, of_owner) + 1);
}

/* Adds a znode below parent (NULL: the root). Takes over one reference to acl and copies name and data. */
struct znode *znode_add(struct tree *t, struct znode *parent, struct slice name, struct slice data, uint32_t acl,
                        const struct stored_stat *stat);
/* Removes a znode without children. */
void znode_remove(struct tree *t, struct znode *n);
void znode_set_data(struct tree *t, struct znode *n, struct slice data);

/* quota.c: updates the usage of the nearest quota, after a znode with this many bytes of data was added, or after
 * another change below a path. */
void quota_added(struct tree *t, struct znode *n, struct slice path, int64_t bytes);
void quota_changed(struct tree *t, struct slice path, int64_t bytes, int64_t count);
bool name_is_limits(const char *name, size_t len);

/* digest.c: call these around each change of a znode at path. digest_includes() after adding it, digest_leaves() before
 * removing it. For a change of its data, digest_data_leaves() before and digest_data_returns() with its result after.
 * For a change of its stat only, digest_stat_changes() before. */
void digest_includes(struct tree *t, struct slice path, const struct znode *n);
void digest_leaves(struct tree *t, struct slice path, const struct znode *n);
struct digest_head digest_data_leaves(struct tree *t, struct slice path, const struct znode *n);
void digest_data_returns(struct tree *t, struct digest_head path, const struct znode *n);
void digest_stat_changes(struct tree *t, struct slice path, const struct znode *n);
/* Records the digest after a transaction. */
void digest_log(struct tree *t, int64_t zxid);
void digest_clear(struct tree *t);

/* Removes everything: znodes, sessions, ACLs. */
void tree_clear(struct tree *t);
void tree_session_open(struct tree *t, int64_t session, int32_t timeout_ms);
void tree_session_close(struct tree *t, int64_t session);
/* Returns NULL if the session has no ephemerals. */
struct znode *tree_first_ephemeral(const struct tree *t, int64_t session);

/* Saves the old state for all current snapshots. Called before a znode is changed or removed. */
void snapshots_save(struct tree *t, const struct znode *n);

static inline void znode_touch(struct tree *t, const struct znode *n)
{
    if (!list_empty(&t->snapshots)) snapshots_save(t, n);
}

#endif
