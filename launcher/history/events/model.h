/* The state of the ensemble, updated by each event. Pure.
 *
 * All output about servers uses this state. events_read() computes it for recorded events. The supervisor has the state
 * of its own servers, and sends it with each event in the same form to `watch` and to the web page. */
#ifndef LAUNCHER_MODEL_H
#define LAUNCHER_MODEL_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "launcher/cluster/availability.h"
#include "launcher/cluster/server_state.h"
#include "launcher/history/events/last_writes.h"

/* Ids of servers are lower than this. */
enum { MODEL_SIDS = 256 };

struct server_now {
    enum server_state state;
    enum role role;      /* a standalone server counts as a leader */
    int64_t epoch, zxid; /* the highest ones that it has reported; 0 if unknown */
    int64_t leader;      /* id of the leader that it has elected; NO_SERVER if there is none */
    int64_t vote;        /* id of the server that it voted for last; NO_SERVER if there is none */
};

struct ensemble_now {
    int64_t leader;          /* id of the leader that serves; NO_SERVER if there is none */
    int64_t epoch;           /* the highest epoch that a server has reported; 0 if unknown */
    int64_t stopped_us;      /* since when writes are unavailable, by the clock of events; 0 if they are available */
    int64_t slept_us;        /* the time since then that this clock has missed; only the supervisor sets it */
    enum outage_cause cause; /* the reason; OUTAGE_NONE if they are available */
};

/* The state after an event. */
struct moment {
    struct server_now server;  /* of the event's server; unused if the event is about the whole ensemble */
    struct last_writes writes; /* in the log of this server */
    struct ensemble_now ensemble;
    bool is_outdated; /* the event is about a connection that its client had left before; incidents_find() sets it */
};

/* Whether an event begins or ends an interval in which writes are unavailable. In an attached ensemble without probes,
 * it is an interval without a leader. */
enum outage_change { OUTAGE_UNCHANGED, OUTAGE_BEGINS, OUTAGE_ENDS };
enum outage_change outage_change_by(const struct event_line *event);

/* Combines the state of a process with the reports of its server. */
struct server_now server_now(enum server_state process, const struct view *v);
/* Returns true if the server serves as the leader. */
bool server_now_leads(const struct server_now *s);

/* Return the state as a JSON object; new references. server_now_json() uses the names of a row of `status`, and
 * ensemble_now_json() those of `status` itself. */
json_t *server_now_json(const struct server_now *s);
json_t *ensemble_now_json(const struct ensemble_now *e);

/* The state while the events of a run are processed in order. */
struct model;

struct model *model_new(void);
/* Returns an independent copy of the state. */
struct model *model_copy(const struct model *m);
void model_free(struct model *m);
/* Begins another run, in which nothing is known yet. alone: the ensemble has only one server, and it is standalone. */
void model_begin(struct model *m, bool alone);
/* Applies an event and returns the state after it. */
struct moment model_take(struct model *m, const struct event_line *event);

#endif
