/* Functions for adapters, which report the state of a server that has no channel: Apache ZooKeeper, or a server that
 * another program started. They use the server's end of a channel and the events that zkserver would send
 * (control/trace_event.h). */
#ifndef LAUNCHER_ADAPTER_H
#define LAUNCHER_ADAPTER_H

#include <event2/bufferevent.h>
#include <jansson.h>

#include "launcher/cluster/apache/apache_member.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"

/* Takes ownership of fd, the server's end of a channel. on_order is called when control messages have arrived. */
struct bufferevent *adapter_channel(struct event_base *base, int fd, bufferevent_data_cb on_order, void *arg);
/* Calls take for each control message that has arrived. */
void adapter_messages(struct bufferevent *channel, void (*take)(void *arg, const json_t *message), void *arg);
/* Sends an event with the current time; steals the reference. */
void adapter_event(struct bufferevent *channel, json_t *event);
/* Does the same with another time, by the clock of events. */
void adapter_event_at(struct bufferevent *channel, json_t *event, int64_t at_us);

/* The knowledge about a change that a poll does not provide. Times are by the clock of events. */
struct adapter_evidence {
    int64_t within_us;     /* the maximum time between the change and its detection; 0 if that is negligible */
    int64_t stopped_us;    /* when the server stopped serving; 0 if that is unknown */
    int64_t accepted_us;   /* when a quorum accepted the epoch of a new leader; 0 omits that event */
    bool reports_sessions; /* then a learner also reports the end of serving, which ends its connections */
};

/* Sends events for all differences between *now and *told, then copies *now to *told. Returns false if nothing has
 * changed. */
bool adapter_changes(struct bufferevent *channel, const struct apache_status *now, struct apache_status *told,
                     struct adapter_evidence evidence);
/* Answers the supervisor's status request with this id. */
void adapter_status(struct bufferevent *channel, const struct apache_status *now, int64_t id);

#endif
