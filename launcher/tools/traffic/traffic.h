/* The load of `pseudo-cluster traffic`: clients that read and write, or acquire a lock, and samples of what they
 * experience. Each client has one pending operation at most. Single-threaded; the caller polls. */
#ifndef LAUNCHER_TRAFFIC_H
#define LAUNCHER_TRAFFIC_H

#include <poll.h>

#include "launcher/tools/traffic/sample.h"

struct traffic;

struct traffic_options {
    const char *connect;     /* connect string, "127.0.0.1:2182,..."; borrowed */
    struct tls_context *tls; /* NULL: connect without TLS; borrowed */
    size_t sessions;
    int64_t rate;   /* operations per second, of all sessions together; 0: as fast as possible */
    int reads;      /* percentage of reads; the other operations are writes */
    bool watch;     /* each read sets a watch */
    bool lock;      /* the clients acquire and release a common lock, instead of reading and writing */
    int timeout_ms; /* session timeout */
};

struct traffic *traffic_new(const struct traffic_options *o);
/* Deletes the znodes, closes the sessions, and frees the load. Waits about a second at most. */
void traffic_free(struct traffic *t);

size_t traffic_fds(const struct traffic *t);
int traffic_polls(const struct traffic *t, struct pollfd *fds);
void traffic_iterate(struct traffic *t, const struct pollfd *fds);

/* Returns clock_us(). If the machine has slept or this process was paused since the last call, that time is excluded
 * from the results. A pause can begin anywhere, so each `now_us` must come from this function.
 * Must be called at least once a second. */
int64_t traffic_clock_us(struct traffic *t);
/* Returns the sum of these sleeps and pauses. */
int64_t traffic_slept_us(const struct traffic *t);

/* Returns the number of clients that are not connected. *problem is then why the first one is not, or "". */
size_t traffic_unconnected(const struct traffic *t, const char **problem);

/* Returns the results since the last call, or since the start. */
struct sample traffic_sample(struct traffic *t, int64_t now_us);
/* Returns the longest time for which a client has been without a successful response, if that is an outage. */
struct client_outage traffic_open_outage(const struct traffic *t, int64_t now_us);

#endif
