/* Finds the effect of an incident on clients in its events and its interrupted writes. */
#include "launcher/history/incidents/incident_verdict.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "launcher/history/events/sentence.h"
#include "launcher/history/incidents/incident_writes.h"
#include "launcher/protocol/fields.h"

static bool is_selected(const struct client_filter *only, int64_t session, int64_t at_us)
{
    return !only || only->selects(only->arg, session, at_us);
}

/* Returns the cause for a fault at one request. */
static enum client_cause cause_of_hit(const struct event_line *hit)
{
    const char *fault = FIELD(hit, TRACE_HIT, fault), *request = FIELD(hit, TRACE_HIT, request);
    if (strcmp(fault, "event lost") == 0) return CAUSE_LOST_WATCH;
    if (strcmp(fault, "late write") == 0) return CAUSE_LATE_WRITE;
    if (strcmp(fault, "reply lost") != 0) return CAUSE_LOST_CONNECTION;
    return client_cause_of_write(strncmp(request, "delete ", 7) == 0 ? "delete" : "", true);
}

static enum client_cause cause_of_weak(const struct event_line *event)
{
    for (enum weak w = 0; w < WEAK_COUNT; w++)
        if (strcmp(weak_behaviours[w].name, FIELD(event, TRACE_WEAK, behaviour)) == 0) return client_cause_of_weak(w);
    return CAUSE_NONE;
}

static bool has_reason(const struct event_line *event, enum reason reason)
{
    return strcmp(FIELD(event, any_event, reason), reason_text(reason)) == 0;
}

/* Returns the effect that an event shows, without its text. */
static struct incident_verdict verdict_of_event(const struct incident *i, const struct event_line *event)
{
    struct incident_verdict v = {.session = (int64_t)strtoull(FIELD_TEXT(event, any_event, session), NULL, 16),
                                 .at_us = event->at_us};
    bool has_fault = strcmp(i->kind, "boot") != 0;
    bool is_refused = event->kind == TRACE_SESSION_REFUSED && has_reason(event, REASON_SESSION_GONE);
    if (event->kind == TRACE_SESSION_RESUMED && has_fault) {
        v.effect = EFFECT_DISCONNECTED;
        v.cause = CAUSE_LOST_CONNECTION;
        v.has_reconnected = true;
    } else if (event->kind == TRACE_HIT) {
        v.effect = EFFECT_HIT;
        v.cause = cause_of_hit(event);
    } else if ((event->kind == TRACE_SESSION_EXPIRED && has_fault) || is_refused) {
        v.effect = is_refused || has_reason(event, REASON_ORDERED) ? EFFECT_EXPIRED : EFFECT_TIMED_OUT;
        v.cause = CAUSE_LOST_SESSION;
    } else if (event->kind == TRACE_WEAK && (v.cause = cause_of_weak(event)) != CAUSE_NONE) {
        v.effect = EFFECT_WEAK;
    } else if (event->kind == TRACE_WRITES_LOST) {
        v.effect = EFFECT_LOST;
        v.cause = CAUSE_LOST_DISKS;
    }
    return v;
}

/* Appends the effect of an event, without the remedy with which the sentence of a weak guarantee ends. */
static void put_effect(struct bytes *b, const struct incident_verdict *v, const struct event_line *event)
{
    if (v->effect == EFFECT_DISCONNECTED)
        bytes_printf(b, "the client of session 0x%" PRIx64 " lost its connection, and reconnected to zoo%" PRId64,
                     (uint64_t)v->session, event->sid);
    else if (v->effect == EFFECT_LOST)
        bytes_printf(b, "%s", FIELD(event, TRACE_WRITES_LOST, text));
    else if (v->cause == CAUSE_LOST_SESSION)
        bytes_printf(b, "session 0x%" PRIx64 " expired%s, so its ephemeral znodes and its watches were deleted",
                     (uint64_t)v->session, has_reason(event, REASON_ORDERED) ? " because of `expire`" : "");
    else
        trace_sentence(b, event, false, DETAIL_SESSIONS);
    bytes_u8(b, 0);
    char *remedy = strstr((char *)b->data, client_causes[v->cause].remedy);
    if (remedy && remedy >= (char *)b->data + 2) remedy[-2] = '\0';
}

struct incident_verdict incident_verdict(const struct incident *i, const struct events_log *log,
                                         const struct client_filter *only)
{
    struct incident_verdict best = {0};
    const struct event_line *shown = NULL;
    struct bytes text = {0};
    for (size_t at = i->first; at < i->end; at++) {
        if (i->moments[at].is_outdated) continue;
        struct incident_verdict v = verdict_of_event(i, &log->events[at]);
        if (v.effect <= best.effect || !is_selected(only, v.session, v.at_us)) continue;
        best = v;
        shown = &log->events[at];
    }
    const struct incident_writes writes = incident_writes(i, log);
    for (size_t k = 0; k < writes.n && best.effect < EFFECT_WRITE; k++) {
        const struct write_fate *w = writes.named[k];
        if (fate_cause(w) == CAUSE_NONE || !is_selected(only, w->session, w->since.at_us)) continue;
        best = (struct incident_verdict){EFFECT_WRITE, fate_cause(w), .session = w->session, .cxid = w->cxid,
                                         .at_us = w->since.at_us};
        fate_put(&text, w);
        bytes_u8(&text, 0);
    }
    for (size_t k = 0; k < i->n_cuts && best.effect < EFFECT_DISCONNECTED; k++) {
        const struct incident_cut *cut = &i->cuts[k];
        if (!is_selected(only, cut->session, cut->at_us)) continue;
        best = (struct incident_verdict){EFFECT_DISCONNECTED, CAUSE_LOST_CONNECTION, .session = cut->session,
                                         .at_us = cut->at_us};
        shown = NULL;
        bytes_printf(&text, "the client of session 0x%" PRIx64 " lost its connection to zoo%" PRId64,
                     (uint64_t)cut->session, cut->server);
        bytes_u8(&text, 0);
    }
    if (shown && best.effect != EFFECT_WRITE) put_effect(&text, &best, shown);
    best.text = (char *)text.data;
    return best;
}

/* The field `verdict` of an incident. */
struct incident_verdict_object {
    const char *text, *cause, *remedy;
};

json_t *incident_verdict_json(const struct incident *i, const struct events_log *log, const struct client_filter *only)
{
    struct incident_verdict v = incident_verdict(i, log, only);
    if (!v.text) return json_null();
    json_t *all = OBJECT(incident_verdict_object, (text, v.text), (cause, client_causes[v.cause].key),
                         (remedy, client_causes[v.cause].remedy));
    free(v.text);
    return all;
}
