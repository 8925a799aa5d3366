/* The control channel of a server that a supervisor runs, as the server uses it. server/faults implements it, and
 * main.c connects both. A server that runs without a supervisor has none. */
#ifndef SERVER_SUPERVISION_H
#define SERVER_SUPERVISION_H

#include "control/trace_event.h"
#include "net/net.h"
#include "runtime/security.h"

struct store_verdict;

struct supervision {
    /* The core and the network exist, and the core has made no step. Applies the faults that were set before the
     * start. All pointers are borrowed. */
    void (*begin)(struct supervision *s, struct net *net, struct security *security, const struct conf *conf);
    /* The core and the network are about to be replaced. Control messages wait for the next begin(). */
    void (*suspend)(struct supervision *s);
    /* The server accepts clients at this address, after its start or after a restore. admin, metrics: URLs of the pages
     * for operators. */
    void (*ready)(struct supervision *s, const char *client, const char *admin, const char *metrics);
    void (*event)(struct supervision *s, const struct trace_event *e);
    /* Called after each step, with all effects that have not been carried out. Does not return if a crash point is
     * reached. */
    void (*stepped)(struct supervision *s, const struct event *e, const struct update *u);
    /* Called after an update was carried out. */
    void (*carried_out)(struct supervision *s);
    void (*end_iteration)(struct supervision *s);
    /* Reports a warning of the start, or a later one of the store. */
    void (*warning)(struct supervision *s, const char *text);
    /* Reports why the server ends. */
    void (*exiting)(struct supervision *s, int exit_code, const char *text);
    /* Reports why the data cannot be loaded. */
    void (*load_failed)(struct supervision *s, const struct store_verdict *v);
    void (*close)(struct supervision *s);

    bool has_copy; /* the supervisor has a copy of the data with which the server has started */
    bool leaves_admin_port; /* another member gets the default port of the admin pages */
};

/* Opens the control channel and takes over fd. Applies the disk faults that were set before the start. */
typedef struct supervision *supervision_open(struct loop *l, int fd, int64_t sid);

#endif
