/* Incidents: the event log, divided into actions or failures and all events that they have caused. Pure.
 *
 * An incident begins with the event of a verb, with a session that `expire` has ended, with a server that starts or
 * ends, or with a sleep of the machine. If none of these is the cause, it begins with the loss of the leader. All
 * events until writes are acknowledged again belong to it, and so does an exit of a service soon after it. Its times
 * are those of the servers' events:
 *
 *   detected      the first server reports that it has lost its leader or its quorum, or that it has stopped serving
 *   voted         the last vote for the new leader
 *   elected       the new leader detects that it has won the election
 *   established   a quorum has accepted its epoch
 *   synchronised  a quorum has its history, and it serves
 *   written       the first write was acknowledged, from a client or from the supervisor, which tries one as soon as
 *                 there is a leader
 *
 * Servers of an attached ensemble send no events, so they are polled. Such an incident begins when a server becomes
 * unreachable or reachable, or when the leader changes. It ends when there is a leader, or with an acknowledged write
 * if probes are allowed.
 *
 * The effect on clients is computed from the servers' events. Each server reports the last change that it applied
 * before it stopped serving, and the first change after that which it acknowledged to a client. A killed leader cannot
 * report this. But the other servers have applied all changes that it acknowledged, so their last change is that of the
 * ensemble, except for the latency of a packet. */
#ifndef LAUNCHER_INCIDENTS_H
#define LAUNCHER_INCIDENTS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "launcher/history/events/events.h"
#include "launcher/history/events/model.h"

enum incident_mark {
    MARK_DETECTED,
    MARK_VOTED,
    MARK_ELECTED,
    MARK_ESTABLISHED,
    MARK_SYNCHRONISED,
    MARK_WRITTEN,
    INCIDENT_MARKS
};

/* A connection of a client that an incident has ended. */
struct incident_cut {
    int64_t session, server, at_us;
};

struct incident {
    int number; /* from 1, in order of time */
    const struct events_run *run;
    const struct moment *moments; /* for each event of the log: the state after it */
    size_t first, end;            /* range of its events in the log */
    size_t cause;                 /* index of the event that caused it */
    int64_t at_us;                /* time of its beginning */
    char *what;                   /* description: "zoo3 (leader) killed with SIGKILL" */
    /* "boot", "kill", "stop", "pause", "resume", "start", "crash", "sleep", "lost", or the name of a verb;
     * "service-fault" if a command has signalled a service, and "service" for its other changes; for an
     * attached ensemble "attach", "unreachable", "reachable" or "lost" */
    const char *kind;
    int64_t marks[INCIDENT_MARKS];       /* 0 if the phase was not reached */
    int64_t phases_us;                   /* from logs: the begin of its outage, and so of its phases; else 0 */
    bool stopped;                        /* writes were unavailable for some time */
    size_t first_outage, n_outages;      /* outages in the log that began during the incident */
    int64_t unavailable_us;              /* total length of those that have ended */
    int64_t open_us;                     /* begin of the outage that has not ended; 0 if there is none */
    bool over;                           /* writes are available again, or always were */
    int64_t leader_before, leader_after; /* ids; NO_SERVER if there was none */
    int64_t epoch;                       /* epoch of the new leader; 0 if there is none */
    int64_t rounds;                      /* number of election rounds; 0 without an election */
    /* Attached ensemble without probes: time without a leader; -1 if it is unknown */
    int64_t leaderless_us;
    bool asked;        /* the ensemble is attached, and its servers are polled */
    int64_t within_us; /* maximum delay of the detection if `asked` */
    /* Time at which the supervisor's own write was acknowledged; 0 if it was not */
    int64_t probe_us;
    /* The last change before the outage, and the first one of a client after it, also if that belongs to a later
     * incident; 0 if none was reported */
    int64_t client_last_us, client_first_us;
    int sessions_left, sessions_resumed, sessions_expired;
    int64_t resumed_us; /* time of the last resumed session; 0 if there is none */
    struct incident_cut *cuts; /* in order of time */
    size_t n_cuts;
    /* The crashes of services other than its cause, and the event of the first one, which the log owns */
    int n_crashes;
    const json_t *first_crash;
};

struct incidents {
    struct incident *all;
    size_t n;
    struct moment *moments;
    struct incident_checkpoint *checkpoint; /* only after incidents_update() */
};

void incidents_find(struct incidents *in, const struct events_log *log);
/* Updates the incidents of a growing log with one run. `in` is zero before the first call. The cost depends only on the
 * new events and the last incident. The first `settled` events must not change after this call. Behind them, the caller
 * may insert events that arrive late. client_first_us does not include the writes of later incidents, no event is
 * marked as outdated, and there are no cuts. */
void incidents_update(struct incidents *in, const struct events_log *log, size_t settled);
void incidents_free(struct incidents *in);

/* Returns the time between this mark and the previous one that was reached, or the begin of the phases; -1 if the mark
 * was not reached. */
int64_t incident_phase(const struct incident *i, enum incident_mark mark);
/* Returns "detect", "vote", "elect", "discover", "synchronise" or "first write". */
const char *incident_phase_name(enum incident_mark mark);
/* Returns "detected", "voted", ... */
const char *incident_mark_name(enum incident_mark mark);
/* Returns the total length of its outages; -1 if there was none, or if one has not ended. */
int64_t incident_outage_us(const struct incident *i);
/* Returns the total length of its outages until now_us (by the clock of events), including one that has not ended; 0 if
 * there was none. */
int64_t incident_unavailable_us(const struct incident *i, int64_t now_us);

/* Returns false if the incident is a start or a repair. */
bool incident_is_fault(const struct incident *incident);
/* Returns the same for the `kind` of an incident, or for the name of a verb. */
bool incident_kind_is_fault(const char *kind);

#endif
