/* Imports znodes from a file into a running ensemble, as a client. */
#ifndef LAUNCHER_IMPORT_H
#define LAUNCHER_IMPORT_H

#include "client/zk.h"
#include "client/zk_walk.h"
#include "launcher/cluster/cluster.h"
#include "launcher/znodes/znode_file.h"
#include "tree/acl.h"

/* --- the servers' limits for client requests (import_rules.c) --- */

/* The strictest limits of all servers, because each of them can become the leader. */
struct import_rules {
    struct auth_rules auth; /* owns its texts */
    bool skip_acl;
    char *no_ttl;       /* configuration file of a server that does not allow TTL znodes; NULL if all allow them */
    int32_t max_buffer; /* maximum size of a request in bytes */
    char *tightest;     /* the configuration file that sets max_buffer */
    struct bytes ids;   /* identities of the client, a vector<Id> */
};

/* Reads the limits. auths: credentials in the form "scheme:credential". The cluster must be located. Returns an exit
 * code, with *why on failure. */
int import_rules_read(struct import_rules *r, struct cluster *c, const char *const *auths, size_t n_auths, char **why);
void import_rules_free(struct import_rules *r);

/* Checks that the servers accept every znode of the file. Returns an exit code; on failure *why contains the znode and
 * the fix. */
int import_rules_check(const struct import_rules *r, const struct znode_file *f, char **why);

/* --- the import (import.c) --- */

enum import_mode {
    IMPORT_NEW,     /* fails if one of the znodes exists */
    IMPORT_MERGE,   /* existing znodes get the data and the ACL that the file states */
    IMPORT_REPLACE, /* all other znodes are deleted first */
};

struct import {
    enum import_mode mode;
    bool ephemerals; /* ephemeral znodes become persistent; otherwise they are skipped */
    bool versions;   /* the caller sets the counters afterwards (versions.h), so the client does not raise them */
    bool has_marks;  /* the leader applies the marks of wire/counter_mark.h */
    size_t created, changed, removed, left_out;
    size_t unknown; /* after a failure: the operations that the servers may or may not have applied */

    /* The parents whose counters stay lower than in the file, and the first of them, borrowed from the file. */
    struct {
        size_t n;
        const char *path;
    } lower;
};

/* Writes the znodes of a file that has passed import_rules_check(). Errors of the file as a whole, such as a missing
 * parent or a znode that exists, are detected before the first write. The import is not atomic: after an error or
 * Ctrl-C, the changes so far remain, and the message reports them. Returns an exit code; on failure *why contains the
 * znode and the reason. */
int import_znodes(struct import *im, struct zk *zk, const struct znode_file *f, const struct import_rules *rules,
                  char **why);

/* Checks that a file can replace the whole tree, which requires the parent of each znode to be in the file. Returns an
 * exit code, with *why on failure. */
int replace_check(const struct import *im, const struct znode_file *f, char **why);

/* Returns true if the servers create this znode themselves: the root, /zookeeper and some of its children. Such znodes
 * are kept when the tree is replaced. */
bool znode_is_servers_own(const char *path);
/* Returns the znode with this path, or NULL if the file does not contain it. */
const struct file_znode *znode_file_find(const struct znode_file *f, const char *path);
/* Returns the path of the parent, which the caller frees: "/a" for "/a/b", "/" for "/a" and for "/". */
char *znode_parent(const char *path);
/* Returns true if the ACL allows everyone to create children. */
bool acl_lets_create(const struct file_acl *list);
/* Lists all paths that the client may see. Returns 0, and the caller frees the walk; or an exit code with *why. */
int import_list_all(struct zk *zk, struct zk_walk *all, char **why);

/* --- for import.c: writes many znodes as a client (writer.c) --- */

/* Numbers of acknowledged operations. */
struct written {
    size_t created, changed, removed;
};

struct sequence;
struct znode_writer;

/* Creates a writer. most: maximum size of a request in bytes. total: expected number of operations, for the progress
 * line. */
struct znode_writer *writer_new(struct zk *zk, size_t most, size_t total);
/* Frees the writer without waiting for pending requests. */
void writer_free(struct znode_writer *w);

/* Adds an operation after all previous ones. Borrowed data must stay valid until writer_wait(). Returns false after an
 * error or Ctrl-C; then nothing more is sent. */
bool writer_put(struct znode_writer *w, const struct zk_op *op);
/* Does the same for the passing children of a parent. They are not counted as written. If the servers reject an
 * optional one, the writer sets q->is_rejected and continues. */
bool writer_put_passing(struct znode_writer *w, struct sequence *q);
/* Does the same for setACL, which a multi cannot contain. is_change: it counts as a changed znode. */
bool writer_put_acl(struct znode_writer *w, const char *path, struct vector acl, bool is_change);

/* Sends the remaining operations and waits for all responses; after Ctrl-C, only for a few seconds. Returns false as
 * writer_put(). */
bool writer_wait(struct znode_writer *w);

const struct written *writer_done(const struct znode_writer *w);
/* Returns the operation that failed, with its error; NULL if there is none. Its type is OP_SET_ACL for an ACL. */
const struct zk_op *writer_failed(const struct znode_writer *w, int32_t *err);
/* Returns the number of operations whose result is unknown: their response is pending, or was lost with a connection.
 */
size_t writer_unknown(const struct znode_writer *w);
/* Returns true if a response is pending. After writer_wait(), this means that the servers have stopped replying. */
bool writer_is_waiting(const struct znode_writer *w);

#endif
