/* The effect of an incident on clients, and its remedy. Pure. */
#ifndef LAUNCHER_INCIDENT_VERDICT_H
#define LAUNCHER_INCIDENT_VERDICT_H

#include <jansson.h>

#include "launcher/history/incidents/incidents.h"
#include "launcher/history/requests/client_cause.h"

/* The effects on a client, from the least to the most serious one. */
enum client_effect {
    EFFECT_NONE,
    EFFECT_TIMED_OUT,    /* its session has expired, but it may have exited before */
    EFFECT_DISCONNECTED, /* it need not have reconnected */
    EFFECT_WEAK,
    EFFECT_WRITE, /* its write was interrupted */
    EFFECT_HIT,   /* by a fault at one request */
    EFFECT_EXPIRED,
    EFFECT_LOST /* acknowledged writes are lost */
};

struct incident_verdict {
    enum client_effect effect;
    enum client_cause cause; /* CAUSE_NONE without an effect */
    char *text;              /* the effect as a sentence without a full stop, or NULL. The caller frees it */
    int64_t session;         /* of the affected client; 0 if it is unknown */
    int32_t cxid;            /* EFFECT_WRITE: the number of the write in its session */
    int64_t at_us;           /* when the effect was detected */
    bool has_reconnected;    /* EFFECT_DISCONNECTED: during the incident */
};

/* Selects the effects that a verdict may name, by their client and their time. */
struct client_filter {
    bool (*selects)(void *arg, int64_t session, int64_t at_us); /* session: 0 if it is unknown */
    void *arg;
};

/* Returns the most serious effect, and of several such effects the first one. only: NULL for all clients. */
struct incident_verdict incident_verdict(const struct incident *i, const struct events_log *log,
                                         const struct client_filter *only);
/* Returns {"text", "cause", "remedy"}, or null if no effect is recorded; a new reference. */
json_t *incident_verdict_json(const struct incident *i, const struct events_log *log, const struct client_filter *only);

#endif
