/* The state of a server, read without the server process: from its files, even while the server is running, or from
 * files of Apache ZooKeeper. The state of an attached server is read by a client session (remote.h).
 *
 * Reading works for stopped servers, ignores ACLs, can return earlier states, and does not delay a server. The files of
 * Apache ZooKeeper are loaded into the same tree (store/apache/apache_dir.h), and so are the replies of an attached server
 * (remote_read.c: three requests for each znode, 64 znodes at once, as elements of a snapshot). If two such trees
 * differ, the differing znodes are read again before they are reported. */
#ifndef LAUNCHER_STATE_H
#define LAUNCHER_STATE_H

#include <jansson.h>

#include "launcher/cluster/cluster.h"
#include "store/reader.h"
#include "tree/tree.h"

/* A server or a folder from which a state can be read. */
struct source {
    int id;     /* NO_SERVER if it is not a server of the cluster */
    char *name; /* "zoo2", or the folder as the user typed it */
    char *data_dir, *log_dir;
    bool observer;
    bool apache;      /* data_dir contains version-2 of Apache ZooKeeper */
    const char *host; /* only for an attached server, else NULL; borrowed */
    uint16_t port;
    const struct remote_auth *auth; /* credentials for an attached server; borrowed */
    long rate;                      /* maximum number of znodes that are read from `host` in a second; 0: no limit */
};

struct sources {
    struct cluster cluster; /* empty unless sources_of_cluster() has filled the list */
    struct source *list;
    size_t n;
    bool attached;
    struct quorum quorum; /* of the servers in list, by index */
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
/* Finds the source that the user specified: an id, zooN, a role, or a folder. If text is NULL,
 * chooses the server with the latest data. If *chosen is `made`, the caller frees it with source_free(). Returns an
 * exit code, with *why on failure. */
int sources_choose(const struct sources *s, const char *text, const struct source **chosen, struct source *made,
                   char **why);
/* Returns the server with the latest data: the highest epoch, then the highest zxid. If a quorum can be read, it has
 * every write that was acknowledged before the call. any: one readable server is enough. Returns NULL with *why if
 * there is none. */
const struct source *sources_furthest(const struct sources *s, bool any, char **why);
/* Returns the highest zxid that a quorum has logged in this epoch; 0 if there is none. Transactions up to this zxid are
 * committed, unless a later epoch has begun without them. */
int64_t sources_agreed(const struct sources *s, int64_t epoch);
/* Reads the range of zxids that the server's files contain at the moment. Returns false with a message in error if they
 * cannot be read. */
bool source_extent(const struct source *s, struct store_extent *e, char **why);
void source_free(struct source *s);
void sources_free(struct sources *s);

struct state {
    struct tree *tree;
    int64_t zxid; /* zxid of the tree */
    struct store_extent extent;
    /* NULL if the files are those of Apache ZooKeeper, or if the state was read from a server */
    struct store_reader *reader;
    struct remote *remote;           /* the session by which it was read, or NULL */
    int64_t read_from;               /* only with `remote`: the zxid when reading began; `zxid` is that at the end */
    const struct znode **unreadable; /* znodes that the client may not read; see state_unreadable() */
    size_t n_unreadable;
    /* Only for Apache ZooKeeper: no log reaches the end of the snapshot, so later transactions may be missing */
    bool unlogged;
};

enum { STATE_NEWEST = -1 };

/* Reads the tree as of zxid `at`, or of the last zxid before it. The server may be running. Returns an exit code with
 * *why; EXIT_REFUSED if the files do not contain that state. */
int state_read(struct state *s, const struct source *from, int64_t at, char **why);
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
