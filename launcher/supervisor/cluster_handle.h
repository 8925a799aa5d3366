/* A handle by which a tool drives a cluster: start one or open a running one, send a request, follow events, read the
 * state.
 *
 * Requests, events and answers are lines of JSON, the same that `--json` prints. launcher/supervisor/ops/ops.c lists
 * the requests. The last line of an answer is {"end": <cmd>, "exit": <code>, ...}. */
#ifndef LAUNCHER_CLUSTER_HANDLE_H
#define LAUNCHER_CLUSTER_HANDLE_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "launcher/cluster/cluster.h"
#include "launcher/cluster/control_client.h"

struct cluster_handle {
    struct cluster cluster; /* its folder, and the names for messages */
    char *connect;          /* the connect string of a temporary ensemble; else NULL */
    bool keep;              /* set by the caller: cluster_handle_close() does not delete the folder */
    int owner_fd;           /* of running_own(), for a temporary ensemble */
    struct control control; /* the connection to its supervisor; poll() may wait for control.fd */
    json_t *status, *services; /* with cluster.only_displays: the first answers, which serve the later requests */
    /* The supervisor closes a connection after one answer, except that of the process that has started it. */
    enum { HANDLE_CONNECTED, HANDLE_UNCONNECTED, HANDLE_OWNED } link;
};

/* --- begin and end --- */

struct cluster_handle_options {
    size_t n;                 /* number of servers */
    int tick_ms;              /* tickTime; 0: the default */
    const char *engine;       /* value of --engine, or NULL */
    struct topology topology; /* the ensemble takes ownership of its content */
    long timeout_ms;          /* of the start; 0: the default */
    const char *timeout_option; /* the option that sets it, which the message about a timeout names; or NULL */
    const char *default_tmp;  /* the folder to use if TMPDIR is not set; NULL: /tmp */
    /* NULL, or a function that gets the pid of the supervisor while interrupt_defer() still blocks its signals. */
    void (*on_launch)(pid_t supervisor);
};

/* Starts a temporary ensemble on free ports, in a new folder in $TMPDIR. It ends with this process at the latest.
 * Returns 0. On failure prints a message and returns EXIT_NO_ENSEMBLE. */
int cluster_handle_start(struct cluster_handle *e, const struct globals *g, const struct cluster_handle_options *o);

/* Finds the folder of the ensemble that the global options select, which need not exist or run. The first request
 * connects to its supervisor. Returns 0. On failure prints a message and returns the exit code. */
int cluster_handle_locate(struct cluster_handle *e, const struct globals *g);

/* Opens the running ensemble that the global options select. Returns 0. On failure prints a message and returns the
 * exit code. */
int cluster_handle_open(struct cluster_handle *e, const struct globals *g);
/* Opens the running ensemble in this folder. Returns 0, or the exit code with *why. */
int cluster_handle_open_folder(struct cluster_handle *e, const char *dir, char **why);

/* Frees the content. A temporary ensemble is killed, and its folder is deleted before the function returns. */
void cluster_handle_close(struct cluster_handle *e);

/* --- requests and events --- */

/* Sends a request, steals the reference, and waits. The listener, which may be NULL, receives the events in the
 * meantime. Returns the last line of the answer, a new reference; NULL if the supervisor has exited. */
json_t *cluster_handle_request(struct cluster_handle *e, json_t *request, const struct event_listener *l);

/* Sends a line without waiting, and steals the reference. Returns false if the supervisor has exited. */
bool cluster_handle_send(struct cluster_handle *e, json_t *line);
/* Returns the next event or line of the answer, a new reference. Returns NULL if the supervisor has exited, or after
 * timeout_ms (-1: no limit) with *timed_out. */
json_t *cluster_handle_next(struct cluster_handle *e, int timeout_ms, bool *timed_out);

/* --- state --- */

/* Returns the answer to `status`, as cluster_handle_request() does. Its field `cluster` is what `status --json` prints.
 */
json_t *cluster_handle_status(struct cluster_handle *e);

/* Returns the TLS context for its clients if the servers accept only TLS, else NULL. It exists until the process exits.
 */
struct tls_context *cluster_tls(const struct cluster *c);

/* --- a cluster that need not be running --- */

/* Sends a request if its supervisor runs, and steals the reference. Waits while a supervisor starts or exits. Returns 0
 * with the last line of the answer in *end, as cluster_handle_request() does. Returns EXIT_NO_CLUSTER if none runs, and
 * another exit code with *why if one cannot be reached. */
int cluster_request_if_running(const struct cluster *c, json_t *request, json_t **end, char **why);

/* Returns true if the user has written the configurations in its folder. */
bool cluster_has_own_confs(const struct cluster *c);

/* Prints a message and returns EXIT_REFUSED if other people run the selected ensemble (`attach`); else returns 0. what:
 * the command that is refused. */
int cluster_refuse_attached(const struct globals *g, const char *what);

#endif
