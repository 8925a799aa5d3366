/* Reports the sessions that pass the client relay of one process of Apache ZooKeeper. It sends the events and writes
 * the records (control/usage_record.h) that zkserver would, so the history of sessions is the same for both engines.
 * It does not count requests.
 *
 * A connection that Apache ZooKeeper closes has no event. The cause has its own: an exit, the end of serving, or an
 * expiry. */
#ifndef LAUNCHER_RELAYED_SESSIONS_H
#define LAUNCHER_RELAYED_SESSIONS_H

#include <event2/event.h>
#include <jansson.h>

#include "base/list.h"
#include "control/trace_event.h"
#include "launcher/cluster/network/relayed_frames.h"
#include "os/process/socket_owner.h"

struct relayed_sessions;

struct relayed_host {
    /* Sends an event with this time. It takes ownership of the event. */
    void (*send)(void *arg, json_t *event, int64_t at_us);
    bool (*is_paused)(void *arg);
    void *arg;
};

/* server: its id, for the names of the files. The working folder must be that of the cluster. */
[[nodiscard]] struct relayed_sessions *relayed_sessions_new(struct event_base *base, int server,
                                                            struct relayed_host host);
/* Its connections can remain open, but report nothing more. s may be NULL. */
void relayed_sessions_free(struct relayed_sessions *s);

/* Replaces the file USAGE_REPORT by the open connections. Returns false with errno on failure. */
bool relayed_sessions_report(const struct relayed_sessions *s, uint16_t inner_port);
/* Call it when the server has answered a poll. It sends the events that have waited for the end of a pause. Returns
 * when the server has first closed the connection of a session since the previous call; 0 if it has closed none. */
int64_t relayed_sessions_take_answer(struct relayed_sessions *s);

/* --- one connection --- */

/* A zero-initialised tap ignores all calls. It must not be moved after session_tap_begin(). */
struct session_tap {
    struct list link; /* first, so that a pointer to it converts to the struct */
    bool is_held;     /* the replies must wait until the client's process is recorded, because it can exit after them */

    /* Private. */
    struct relayed_sessions *of;
    int fd;
    void (*release)(void *arg);
    void *arg;
    struct relayed_frames frames;
    unsigned handled;            /* the bits of frames.seen that have had their effect */
    struct owner_lookup *lookup; /* NULL unless the search for the process is pending */
    struct socket_owner owner;
    bool has_client_ended, has_server_ended;
};

/* fd: the accepted socket, which is borrowed. release is called from the event loop when `is_held` has become false. */
void session_tap_begin(struct session_tap *tap, struct relayed_sessions *s, int fd, void (*release)(void *arg),
                       void *arg);
/* Takes bytes that the relay has read from the client. */
void session_tap_take_requests(struct session_tap *tap, struct slice bytes);
/* Takes bytes that the relay is sending to the client. */
void session_tap_take_replies(struct session_tap *tap, struct slice bytes);
/* Reports that the client or a fault has ended the connection. */
void session_tap_take_client_end(struct session_tap *tap, enum reason reason);
void session_tap_take_server_end(struct session_tap *tap);
void session_tap_free(struct session_tap *tap);

#endif
