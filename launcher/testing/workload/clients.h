/* Clients that send requests at a given pace. A workload, such as those of `torture` and `traffic`, decides what they
 * send. This module opens their sessions, replaces sessions that have ended, and limits the rate and the number of
 * pending requests. Single-threaded; the caller polls.
 *
 * The samples of `traffic` go over the supervisor's socket (supervisor/ops/queries/ops_traffic.c), which records them
 * and passes them to the commands that draw them. */
#ifndef LAUNCHER_CLIENTS_H
#define LAUNCHER_CLIENTS_H

#include <poll.h>

#include "base/rnd.h"
#include "client/zk.h"

struct clients;

/* What the clients do. arg is that of the options, and i the index of the client. */
struct clients_workload {
    /* Called before a new session is requested. */
    void (*begin_session)(void *arg, size_t i);
    void (*on_state)(void *arg, size_t i, enum zk_state state); /* may be NULL */
    /* Sends the next request. */
    void (*act)(void *arg, size_t i);
    /* Called when the session has expired, or before it is replaced because of clients_renew(). In the latter case, the
     * session is closed if the result is true, and abandoned otherwise. */
    bool (*end_session)(void *arg, size_t i, bool expired);
};

struct clients_options {
    const struct clients_workload *workload; /* borrowed */
    void *arg;
    const char *connect;     /* connect string, "127.0.0.1:2182,..."; borrowed */
    struct tls_context *tls; /* NULL: connect without TLS; borrowed */
    int timeout_ms;          /* session timeout */
    size_t n;
    size_t pending_most; /* maximum number of pending requests of a client */
    int64_t rate;        /* requests per second, of all clients together; 0: as fast as possible */
    bool random;         /* the times between the requests of a client are random, with the same mean */
    uint64_t seed;
};

/* Creates the clients, which start to connect. They do not act before clients_run(). */
struct clients *clients_new(const struct clients_options *o);
/* Closes the sessions, waiting at most wait_ms for each, and frees the clients. Pending requests end before it
 * returns. */
void clients_free(struct clients *c, int wait_ms);

/* Returns the number of descriptors that clients_polls() sets. */
size_t clients_fds(const struct clients *c);
/* Sets the descriptors and events for poll(). Returns the timeout in milliseconds. */
int clients_polls(const struct clients *c, struct pollfd *fds);
/* Processes the results of poll(), and lets the clients act that are due. */
void clients_iterate(struct clients *c, const struct pollfd *fds);

/* Starts or stops the calls of `act`. The sessions stay open. */
void clients_run(struct clients *c, bool run);
/* Returns true if no request is pending. */
bool clients_idle(const struct clients *c);
/* Returns true if all sessions are connected. */
bool clients_connected(const struct clients *c);

/* --- for the workload --- */

struct zk *clients_zk(const struct clients *c, size_t i);
/* Returns the random numbers of a client, which also determine the times of its requests. */
struct rnd *clients_rnd(struct clients *c, size_t i);
/* Counts a request as pending, until clients_answered(). */
void clients_sent(struct clients *c, size_t i);
void clients_answered(struct clients *c, size_t i);
size_t clients_pending(const struct clients *c, size_t i);
/* Replaces the session in the next loop iteration. */
void clients_renew(struct clients *c, size_t i);

#endif
