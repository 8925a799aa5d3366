/* The connection from a command to a supervisor. */
#ifndef LAUNCHER_CONTROL_CLIENT_H
#define LAUNCHER_CONTROL_CLIENT_H

#include <jansson.h>
#include <stdbool.h>

#include "base/bytes.h"
#include "launcher/cluster/cluster.h"

struct control {
    int fd;
    const char *call; /* command line prefix for suggested commands in responses; borrowed, or NULL */
    struct bytes in;
};

/* Returns true if a supervisor accepts connections for the cluster. */
bool control_listens(const struct cluster *cluster);

/* Connects to the supervisor of the cluster. Returns 0 on success. Returns EXIT_NO_CLUSTER with *why if none is
 * running, after deleting the files of a killed one. Returns EXIT_FAILED with *why if the supervisor cannot be reached:
 * it belongs to another user, is starting or exiting, or has no socket. */
int control_open(struct control *c, const struct cluster *cluster, char **why);
/* The same, but waits up to 10 s while a supervisor starts or exits.
 * With EXIT_NO_CLUSTER, *ended is set to true if one exited in the meantime; ended may be NULL. */
int control_reach(struct control *c, const struct cluster *cluster, bool *ended, char **why);
/* Takes ownership of an open connection. */
void control_take_socket(struct control *c, int fd);
void control_close(struct control *c);

/* Sends a request and steals the reference. Returns false if the supervisor has exited, or if request is NULL because
 * it could not be created. */
bool control_request(struct control *c, json_t *request);

/* Returns the next line, a new reference. Returns NULL if the supervisor has exited, or after timeout_ms (-1: no limit)
 * with *timed_out. */
json_t *control_next(struct control *c, int timeout_ms, bool *timed_out);

/* Receives events during a request. hear: called for each event; NULL: events are ignored. lull: called when no further
 * event has arrived for a short time. */
struct event_listener {
    void (*hear)(void *arg, const json_t *event);
    void (*lull)(void *arg);
    void *arg;
};
/* Sends a request and steals the reference. Returns the last line of the response, a new reference; NULL if the
 * supervisor exits before. If request is NULL because some text is not valid UTF-8, the line contains this error. If
 * the request takes longer than a second, a terminal shows on standard error what it is waiting for. */
json_t *control_run(struct control *c, json_t *request, const struct event_listener *l);
/* Waits for the end of a request that has been sent. */
json_t *control_await(struct control *c, const struct event_listener *l);
/* Discards all lines until the supervisor closes the connection. A supervisor that exits does this after it has
 * released its folder and its ports. */
void control_await_close(struct control *c);

/* Returns the status of the cluster, a new reference; NULL if it is not running. */
json_t *control_status(const struct cluster *cluster);
/* Sets the roles of the candidates, if the cluster is running. */
struct candidate;
void control_roles(const struct cluster *c, struct candidate *all, size_t n);

#endif
