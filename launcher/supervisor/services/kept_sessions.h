/* The evidence about the sessions of each service, which lasts as long as that service. The event log deletes its
 * oldest events, and `reset` deletes the records of the servers (control/usage_record.h).
 *
 * A server records the process of a session after it has sent the first event. So the events wait in a buffer until
 * kept_sessions_update() assigns them. A session that its service has closed can only replace a lost one, so a service
 * keeps just the latest CLOSED_SESSIONS_KEPT of them with an ephemeral znode or a watch, and as many without. */
#ifndef LAUNCHER_KEPT_SESSIONS_H
#define LAUNCHER_KEPT_SESSIONS_H

#include "base/list.h"
#include "launcher/cluster/members/usage.h"
#include "launcher/protocol/event_line.h"

struct service;
struct supervisor;

enum { CLOSED_SESSIONS_KEPT = 2000 };

struct kept_session {
    struct list link;   /* in struct service_sessions; first, so that a pointer to it converts to the struct */
    struct list closed; /* in one of its queues, after the close */
    struct service *service;
    int64_t id;
    bool is_stateful; /* see USAGE_STATEFUL */
    json_t *events;   /* in the order of their arrival */
    json_t *counts;   /* struct kept_count: the records that `reset` has deleted; NULL before that */
};

/* The sessions of one service. It must not be moved. */
struct service_sessions {
    struct list all;
    struct closed_sessions {
        struct list queue;
        size_t n;
    } closed[2];      /* the index is `is_stateful` */
    bool has_unknown; /* `reset` has deleted a session whose process was unknown */
};

#define kept_sessions_each(one, service)                                                                               \
    for (struct kept_session *one = (struct kept_session *)(service)->sessions.all.next;                               \
         &(one)->link != &(service)->sessions.all; (one) = (struct kept_session *)(one)->link.next)

void service_sessions_init(struct service *service);
void service_sessions_free(struct service *service);

/* Buffers an event if it is about a session, and if there is a service. */
void kept_sessions_take_event(struct supervisor *s, const struct event_line *event);
/* Reads the new records of the servers, and assigns the buffered events. Its cost depends only on these two. */
void kept_sessions_update(struct supervisor *s);
/* Returns NULL if no service had this session at the last update. */
struct kept_session *kept_session_find(const struct supervisor *s, int64_t session);
/* Returns the result of usage_tail_deletions() for the records up to the last update. */
[[nodiscard]] struct usage_list kept_session_deletions(const struct kept_session *session);
/* Copies the records about the sessions of services. The caller then deletes USAGE_FOLDER, while no server runs. */
void kept_sessions_save_counts(struct supervisor *s);

/* Returns a struct kept_evidence for each service, as a new array. Without `has_events`, it omits the events. */
json_t *kept_sessions_json(struct supervisor *s, bool has_events);
/* Frees the sessions of all services, and their shared state. */
void kept_sessions_close(struct supervisor *s);

#endif
