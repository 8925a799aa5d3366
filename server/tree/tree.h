/* The data tree: znodes, sessions and ACLs, changed only by transactions, and consistent snapshots during further
 * changes. Source of the rules: DataTree.java, DataNode.java, ReferenceCountedACLCache.java (3.8.0);
 * docs/apache/semantics.md.
 *
 * A snapshot is exact, not fuzzy, and does not stop the server: a znode is copied before it changes (copy on write),
 * and new ones are skipped. tree_snapshot_chunk() returns the snapshot in pieces, one for each EV_SNAPSHOT_MORE or
 * EV_LINK_MORE. */
#ifndef TREE_TREE_H
#define TREE_TREE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/slice.h"
#include "tree/java_set.h"
#include "tree/znode.h"
#include "wire/proto.h"
#include "wire/snap_stream.h"
#include "wire/txn_records.h"

struct tree;

/* Returns a tree with the initial znodes /, /zookeeper, /zookeeper/quota and /zookeeper/config (semantics.md 2). seed
 * randomises the hash tables. */
struct tree *tree_new(uint64_t seed);
void tree_free(struct tree *t);
/* Sets the expected number of znodes before loading, so that the hash table need not grow repeatedly. */
void tree_expect(struct tree *t, size_t znodes);
/* Frees the tree in steps of at most max znodes. Returns true when the tree is freed. The tree must not be used after
 * the first call. */
bool tree_free_some(struct tree *t, size_t max);

/* Returns the znode, or NULL if it does not exist. "" and "/" are the root. The path is not normalised: "/a/" and "a"
 * are not found. */
const struct znode *tree_find(const struct tree *t, struct slice path);

/* Returns the encoded ACL including its count, valid until the next change. */
struct vector znode_acl(const struct tree *t, const struct znode *n);
/* Returns the id of the ACL in snapshots: ACL_OPEN or an id of the tree's ACL table. */
int64_t znode_acl_id(const struct tree *t, const struct znode *n);
/* Returns the number of bytes that all different ACLs take in a snapshot. */
size_t tree_acls_size(const struct tree *t);
/* Returns whether tree_acls_size() already includes this ACL. */
bool tree_has_acl(const struct tree *t, struct vector acl);

int64_t tree_zxid(const struct tree *t); /* the last applied transaction, 0 for none */
size_t tree_count(const struct tree *t); /* number of znodes as Apache counts them: 5 in a new tree */
/* Approximate size of paths and data as Apache counts it: 44 in a new tree. */
size_t tree_data_size(const struct tree *t);
size_t tree_ephemeral_count(const struct tree *t);
/* Returns the number of descendants, or -1 if the znode does not exist. */
int64_t tree_descendants(const struct tree *t, struct slice path);

/* Checks whether a change at path that adds these numbers of bytes and znodes stays within the hard limits of the
 * nearest quota above it. Only applied transactions are counted. Returns 0, ZK_QUOTA_EXCEEDED, or ZK_MARSHALLING_ERROR
 * if the limits are invalid. Soft limits are ignored. Source: ZooKeeperServer.checkQuota, DataTree.updateQuotaStat,
 * StatsTrack.java (3.8.0); semantics.md 9. */
int32_t tree_check_quota(const struct tree *t, struct slice path, int64_t bytes, int64_t count);
/* Returns false if a client may not write these data to this path, because they are limits or a usage that members
 * could not read. An Apache ZooKeeper up to 3.9.6 ends when it applies such a write. Source: PrepRequestProcessor.java
 * (3.9.7); semantics.md 9. */
bool quota_accepts(struct slice path, struct slice data);

/* The sums of all quotas below a znode of the root. A quota without a limit counts as -1, as in Apache. */
struct quota_sums {
    struct slice name;  /* of the znode, without a slash */
    bool limited, used; /* whether the limits and the usage are known */
    int64_t count_limit, bytes_limit, count, bytes;
};
/* Calls fn for each znode of the root that has quotas. Source: QuotaMetricsUtils.java (3.9.6). */
void tree_each_quota_sums(const struct tree *t, void (*fn)(void *arg, const struct quota_sums *s), void *arg);

/* Calls fn for each ephemeral of a session, in order of creation. fn must not change the tree. */
void tree_each_ephemeral(const struct tree *t, int64_t session, void (*fn)(void *arg, const struct znode *n),
                         void *arg);

/* Fills an empty list with the paths of these ephemerals, in the same order, and creates its keys. */
void tree_list_ephemerals(const struct tree *t, int64_t session, struct path_list *paths);
/* Returns the size of the table in which Apache ZooKeeper stores these paths, for java_keys_sort(). */
uint8_t tree_ephemeral_bits(const struct tree *t, int64_t session);

/* Returns true if the session has or had ephemerals since the tree was loaded. */
bool tree_had_ephemerals(const struct tree *t, int64_t session);

/* Calls fn for each container and TTL znode, in order of creation. fn must not change the tree. */
void tree_each_expiring(const struct tree *t, void (*fn)(void *arg, const struct znode *n), void *arg);
/* Adds the numbers of TTL znodes that transactions have created and deleted since the last call. */
void tree_take_ttl_counts(struct tree *t, int64_t *created, int64_t *deleted);

/* --- sessions, between createSession and closeSession --- */

/* Returns the timeout in ms, or -1 if the session does not exist. */
int32_t tree_session_timeout(const struct tree *t, int64_t session);
size_t tree_session_count(const struct tree *t);
/* Returns the next session in unspecified order. Start with *at = 0. Returns false at the end. */
bool tree_session_next(const struct tree *t, size_t *at, int64_t *session, int32_t *timeout_ms);
/* Like tree_session_next(), for the sessions that own ephemerals but do not exist. */
bool tree_dead_session_next(const struct tree *t, size_t *at, int64_t *session);

/* --- transactions --- */

/* Returns true if tree_apply() accepts these bytes and their zxid is this one. */
bool txn_is_whole(struct slice txn, int64_t zxid);

/* Called after each change, in the order of semantics.md 11: create reports CREATED for the path and CHILDREN_CHANGED
 * for its parent, delete DELETED and CHILDREN_CHANGED, setData DATA_CHANGED. acl is the ACL of the znode at path, or
 * its last one after a delete. path and acl are valid only during the call. */
typedef void tree_changed_fn(void *arg, enum watch_event event, struct slice path, struct vector acl);

/* The result of one operation, for the reply. */
struct op_result {
    int32_t type; /* opcode of the operation; OP_ERROR for an error */
    int32_t err;
    struct slice path;   /* for creates: the final path, which points into the transaction */
    struct zk_stat stat; /* for creates, setData and setACL */
};

/* The result of comparing the tree with the digest in a transaction. */
enum digest_verdict {
    DIGEST_UNSAID, /* not compared: no digest in the transaction, another version, or digests are off */
    DIGEST_EQUAL,
    DIGEST_DIFFERS,
};

/* The results of a transaction, one for each operation of a multi, otherwise one. Zero-initialised is valid. The memory
 * is reused. */
struct apply_result {
    struct op_result *ops;
    size_t count, cap;
    enum digest_verdict digest;
    uint64_t digest_said;
};

/* Applies one transaction (header, body, optional digest) and advances tree_zxid(). It is idempotent, because
 * transactions are replayed over a fuzzy snapshot: creating an existing znode only repairs the parent's counters and a
 * missing ACL, and deleting a missing znode has no effect. A differing digest is only reported in result. An error
 * transaction and a failed multi only advance the zxid. Returns false, with the tree unchanged, if the bytes are
 * malformed. changed and result may be NULL. */
bool tree_apply(struct tree *t, struct slice txn, struct apply_result *result, tree_changed_fn *changed, void *arg);
void apply_result_free(struct apply_result *r);

/* --- digest --- */

/* Returns Apache's digest of the contents (digest.h), or 0 if digests are off. */
uint64_t tree_digest(const struct tree *t);
bool tree_digests(const struct tree *t);
/* Turns digests off. Call it before anything is loaded or applied. */
void tree_digest_off(struct tree *t);

/* Returns the recorded digests: one for each zxid that is a multiple of 128, the last 1024 of them, the oldest at 0.
 * Returns NULL beyond the newest. */
const struct zxid_digest *tree_digest_log(const struct tree *t, size_t i);

/* Sets /zookeeper/config locally, as each server does when it starts, without a transaction: version -1, ACL
 * world:anyone:1, mzxid is the version of the configuration. */
void tree_set_config(struct tree *t, struct slice text, int64_t version, int64_t wall_ms);

/* --- snapshots --- */

/* A consistent copy of the tree at the zxid of tree_snapshot_begin(), read in chunks while the tree changes. A znode is
 * saved before it changes, and later znodes are skipped. Several snapshots can exist at the same time. */
struct tree_snapshot;
struct tree_snapshot *tree_snapshot_begin(struct tree *t);
int64_t tree_snapshot_zxid(const struct tree_snapshot *s);
/* Appends whole elements (sessions, ACLs, znodes, END) until about max bytes are added. Returns false once END has been
 * appended. */
bool tree_snapshot_chunk(struct tree_snapshot *s, struct bytes *b, size_t max);
void tree_snapshot_end(struct tree_snapshot *s); /* frees it, complete or not */

/* Loads a snapshot into a tree from tree_new(). Pass whole elements in order, in one or more calls. Returns 0 to
 * continue, 1 after END, or -1 if the bytes are malformed or inconsistent, such as an unknown parent. If a fuzzy
 * snapshot lacks an ACL, it allows nothing until the transaction that sets it is replayed. At END, zxid becomes
 * tree_zxid(). */
int tree_load(struct tree *t, struct slice elements, int64_t zxid);

/* Returns a checksum over all sessions and the path, data, ACL and stat of all znodes except /zookeeper/config, which
 * is local. Equal trees have equal checksums, whatever the order of creation. Walks the whole tree. */
uint64_t tree_sum(const struct tree *t);

/* Calls fn for every znode, parents before children. */
void tree_each(const struct tree *t, void (*fn)(void *arg, const struct znode *n), void *arg);

#endif
