/* The state of a server, read without the server process: from its files, even while the server is running, or from
 * files of Apache ZooKeeper. The state of an attached server is read by a client session (remote.h).
 *
 * Reading works for stopped servers, ignores ACLs, can return earlier states, and does not delay a server. The files of
 * Apache ZooKeeper are loaded into the same tree (disks/disk_reader.h), and so are the replies of an attached server
 * (remote_read.c: three requests for each znode, 64 znodes at once, as elements of a snapshot). If two such trees
 * differ, the differing znodes are read again before they are reported. */
#ifndef LAUNCHER_STATE_H
#define LAUNCHER_STATE_H

#include <jansson.h>

#include "launcher/cluster/cluster.h"
#include "launcher/disks/disk_choice.h"
#include "tree/tree.h"

/* A server or a folder from which a state can be read. */
struct source {
    int id;     /* NO_SERVER if it is not a server of the cluster */
    char *name; /* "zoo2", or the folder as the user typed it */
    char *data_dir, *log_dir;
    bool observer;
    bool is_weightless;      /* a voter with weight 0 */
    enum disk_format format; /* DISK_ANY_FORMAT for a member, unless Apache has continued after an import */

    /* Only for a member with files, else NULL; borrowed */
    const struct cluster *cluster;

    const char *host; /* only for an attached server, else NULL; borrowed */
    uint16_t port;
    const struct remote_auth *auth; /* credentials for an attached server; borrowed */
    long rate;                      /* maximum number of znodes that are read from `host` in a second; 0: no limit */
    const char *top;                /* the subtree that is read from `host`; NULL: all znodes; borrowed */
};

struct sources {
    struct cluster cluster; /* empty unless sources_of_cluster() has filled the list */
    struct source *list;
    size_t n;
    bool attached;
    struct quorum quorum; /* of the servers in list, by index */
    member_set abandoned; /* their disks belong to an abandoned history; see sources_with_lineage() */
    bool may_lack_files;  /* if no server has files, the tree is empty, and the files are not lost */

    /* The last acknowledged write according to the ledger; zeros if it is unknown. */
    int64_t last_write_zxid;
    uint64_t last_write_txn;
};

/* Lists all servers of a cluster, running or not. Returns -1 with *why on failure. */
int sources_of_cluster(struct sources *s, const struct globals *g, char **why);
/* Returns true if text names a folder: it contains a '/', or it is not a target and such a folder exists. */
bool source_is_folder(const char *text);
/* Returns the error message for requests of an earlier state of an attached server, which can provide only the current
 * one. The caller frees it. */
char *source_has_no_past(const struct source *s);
/* Sets the credentials for the servers of an attached ensemble: those of --auth, to which those of $PSEUDO_CLUSTER_AUTH
 * are added. auth is borrowed. Returns an exit code, with *why on failure. */
int sources_authenticate(struct sources *s, struct remote_auth *auth, char **why);
/* Sets *s to a folder outside of the cluster, which must be a dataDir of zkserver or of Apache ZooKeeper, or a save.
 * Returns -1 with *why if it is none of them. */
int source_of_folder(struct source *s, const char *path, char **why);
/* Finds the servers of a target, as indexes of the list. Returns an exit code, with *why on failure. */
int sources_select(const struct sources *s, const char *target, member_set *selected, char **why);
bool sources_have_running_quorum(const struct sources *s);
/* Returns the leader, or NULL if there is none. */
const struct source *sources_leader(const struct sources *s);
/* Finds the source that the user specified: an id, zooN, a role, or a folder. For an attached ensemble,
 * text can be NULL, which means the leader. If *chosen is `made`, the caller frees it with source_free(). Returns an
 * exit code, with *why on failure. */
int sources_choose(const struct sources *s, const char *text, const struct source **chosen, struct source *made,
                   char **why);

/* Returns the server with the latest data, among those whose files are fit for this use. needs_quorum: a quorum must be
 * fit, so that the result has every write that was acknowledged before the call. A disk that cannot win an
 * election is chosen only if no other disk has files. Returns NULL with *why on failure. */
const struct source *sources_newest(const struct sources *s, enum disk_use use, bool needs_quorum, char **why);
/* Returns false with *why if a disk that cannot be read has, or may have, writes that `shown` lacks. */
bool sources_confirm_newest(const struct sources *s, const struct source *shown, char **why);
/* Returns the server that best shows the history of `newest` at a zxid, or at DISK_WHOLE_LOG. After a snapshot
 * transfer, `newest` itself has only the end of it. */
const struct source *sources_covering(const struct sources *s, const struct source *newest, int64_t at);
/* Returns the highest zxid that a quorum has logged in this epoch; 0 if there is none. Transactions up to this zxid are
 * committed, unless a later epoch has begun without them. */
int64_t sources_agreed(const struct sources *s, int64_t epoch);

/* Calls disk_open() without a limit. It also fails if the dataDir does not exist. */
bool source_open(const struct source *s, struct disk_reader *d, char **why);
/* Returns the summary of such a reader, with a line in *why unless disk_is_known(). */
struct disk_summary source_summarize(const struct source *s, char **why);
bool source_has_files(const struct source *s);
/* Checks the files of a source that the user has named, before state_read() reads the newest state for a copy. Returns
 * an exit code, with *why on failure. */
int source_check(const struct source *s, char **why);
/* Call this after a failed read. If the source is a stopped member that `heal` can repair, replaces *why by a message
 * with that advice. */
void source_advise_repair(const struct source *s, char **why);
void source_free(struct source *s);
void sources_free(struct sources *s);

struct state {
    struct tree *tree;
    int64_t zxid; /* zxid of the tree */
    struct store_extent extent;
    struct disk_reader disk;         /* closed if the state was read from a server */
    struct remote *remote;           /* the session by which it was read, or NULL */
    int64_t read_from;               /* only with `remote`: the zxid when reading began; `zxid` is that at the end */
    const struct znode **unreadable; /* znodes that the client may not read; see state_unreadable() */
    size_t n_unreadable;
    /* No log reaches the end of the snapshot, so later transactions may be missing */
    bool unlogged;
    bool is_denied; /* state_read() has failed because the client may not read the first znode */
};

enum { STATE_NEWEST = DISK_NEWEST };

/* Reads the tree as of zxid `at`, or of the last zxid before it. The server may be running. Returns an exit code with
 * *why; EXIT_REFUSED if the files do not contain that state. */
int state_read(struct state *s, const struct source *from, int64_t at, char **why);
/* Does the same for files, but leaves the report of `unlogged` and the progress line to the caller. */
int state_read_files(struct state *s, const struct source *from, int64_t at, char **why);
/* Reads the newest state of `from`, which sources_newest() has chosen. While the ensemble runs, the state ends before
 * the transactions that no quorum has logged. It contains each write that was acknowledged before the call. */
int state_read_committed(struct state *s, const struct sources *all, const struct source *from, char **why);
void state_free(struct state *s);
/* Returns true if the client may not read this znode. Its data, ACL and children are then unknown. */
bool state_unreadable(const struct state *s, const struct znode *n);
/* Returns the number of znodes that znode_walk() visits. Apache ZooKeeper counts the root twice. */
size_t state_znodes(const struct state *s);

/* Closes all sessions with transactions, like a server. This deletes their ephemeral znodes. */
void state_close_sessions(struct state *s);

/* Deletes ephemeral znodes without a session, as each server does when it starts. */
void state_drop_orphans(struct state *s);

/* Parses "0x100000004" or a decimal number. Returns false if text is neither. */
bool parse_zxid(const char *text, int64_t *zxid);

#endif
