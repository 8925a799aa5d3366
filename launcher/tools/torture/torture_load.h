/* The workload of a torture run: several clients that write, read, set watches and compete for a lock. All requests and
 * responses are recorded, and finally the tree of each server. Single-threaded; the caller polls. */
#ifndef LAUNCHER_TORTURE_LOAD_H
#define LAUNCHER_TORTURE_LOAD_H

#include <poll.h>

#include "launcher/tools/torture/verdict/history.h"

struct torture_load;
struct tls_context;

struct load_options {
    struct client_history *history; /* borrowed; its root is the first znode to be created */
    const char *connect;            /* connect string, "127.0.0.1:2182,..."; borrowed */
    const char *const *hosts;       /* client address of each server; `members` has their ids; borrowed */
    const int *members;
    size_t servers;
    struct tls_context *tls; /* NULL: connect without TLS; borrowed */
    uint64_t seed;
    size_t clients;
    int rate;       /* operations per second, of all clients together */
    int timeout_ms; /* session timeout */
};

struct torture_load *load_new(const struct load_options *o);
/* Closes the sessions, waiting at most a few hundred milliseconds for each, and frees the workload. */
void load_free(struct torture_load *l);

/* Returns the maximum number of descriptors that load_polls() sets. */
size_t load_fds(const struct torture_load *l);
/* Sets the descriptors and events for poll(). Returns the timeout in milliseconds. */
int load_polls(const struct torture_load *l, struct pollfd *fds);
/* Processes the results of poll(). */
void load_iterate(struct torture_load *l, const struct pollfd *fds);

/* Returns true if the initial znodes exist, so the clients have begun to work. */
bool load_started(const struct torture_load *l);
/* Stops sending operations. The sessions stay open. */
void load_stop(struct torture_load *l);
/* Returns true if no operation is pending. */
bool load_idle(const struct torture_load *l);
/* Makes each client sync and read once more, so that it receives all outstanding watch events. Call it after
 * load_stop(). */
void load_last_words(struct torture_load *l);
/* Returns true if all sessions are connected. */
bool load_connected(const struct torture_load *l);

/* Makes a client send `exists` with a watch. Returns the index of the operation, or SIZE_MAX if no client can send. */
size_t load_ask_exists(struct torture_load *l, const char *path);

/* Returns the ACL world:anyone:cdrwa. */
struct vector load_open_acl(void);

/* --- the trees of the servers (torture_tree.c) --- */

struct trees;

/* Starts reading the znode top and its descendants from n servers into the history. hosts[i] is a client address such
 * as "127.0.0.1:2182", and members[i] the server's id. tls: NULL to connect without TLS; borrowed. */
struct trees *trees_begin(struct client_history *h, const char *top, const char *const *hosts, const int *members,
                          size_t n, struct tls_context *tls, int timeout_ms);
void trees_free(struct trees *t);

/* Polling, as for the load. */
size_t trees_fds(const struct trees *t);
int trees_polls(const struct trees *t, struct pollfd *fds);
void trees_iterate(struct trees *t, const struct pollfd *fds);

/* Returns true if reading has ended. trees_complete() then returns false if it has failed for some server. */
bool trees_done(const struct trees *t);
bool trees_complete(const struct trees *t);

#endif
