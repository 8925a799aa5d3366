/* Explains why a session ended. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/history/events/sentence.h"
#include "launcher/history/sessions/session_history.h"
#include "launcher/history/why/why.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"

/* A fault that closes connections caused a disconnect that follows within this time, in microseconds. */
enum { DROPPED_US = 1000000 };

/* Events of the session, as indexes in the log; NO_EVENT if there is no such event. */
struct life {
    int64_t id, timeout_ms;
    size_t attached, end, refused;
    size_t left, cut; /* the end of the last connection: on its own, or with all connections of its server */
    char *name;       /* "session 0x1 of service a" */
};

static const struct event_line *trace_at(const struct why_scene *s, size_t at)
{
    return &s->log->events[at];
}

static int64_t time_at(const struct why_scene *s, size_t at)
{
    return at == NO_EVENT ? 0 : s->log->events[at].at_us;
}

static int64_t server_at(const struct why_scene *s, size_t at)
{
    return at == NO_EVENT ? NO_SERVER : s->log->events[at].sid;
}

/* Adds a cause with the time and the server of an event. */
static void add(struct why *w, const struct why_scene *s, const char *code, size_t at, char *text)
{
    why_add(w, code, server_at(s, at), time_at(s, at), text)->run = events_run_of(s->log, trace_at(s, at));
}

/* Adds how weak guarantees have affected the session. */
static void add_weak(struct why *w, const struct why_scene *s, int64_t session)
{
    for (size_t at = 0; at < s->log->n_events; at++) {
        const struct event_line *f = trace_at(s, at);
        struct bytes text = {0};
        if (f->kind != TRACE_WEAK || FIELD(f, TRACE_WEAK, session) != session) continue;
        put_weak(&text, f->line);
        add(w, s, "weak", at, bytes_text(&text));
    }
}

/* Selects the events of a trail. A connection that ends after its session is no cause of anything. */
static struct life life_of(const struct why_scene *s, const struct session_trail *trail)
{
    struct life l = {trail->session,  trail->timeout_ms, trail->last.connected_event,    .left = NO_EVENT,
                     .cut = NO_EVENT, .end = NO_EVENT,   .refused = trail->refusal_event};
    if (session_end_of(trail)) {
        l.end = trail->end_event;
        l.timeout_ms = FIELD_OR(trace_at(s, l.end), TRACE_SESSION_EXPIRED, timeout, l.timeout_ms);
    }

    size_t gone = trail->last.disconnected_event;
    if (gone < l.end && trail->last.has_socket_end) l.left = gone;
    if (gone < l.end && !trail->last.has_socket_end && trace_at(s, gone)->run == trace_at(s, l.attached)->run)
        l.cut = gone;

    /* Apache ZooKeeper with TLS reports no reconnect, so the client may have moved to such a server. */
    if (l.end == NO_EVENT && s->counts && s->counts->lacks_sessions) l.cut = NO_EVENT;

    l.name = xasprintf("session 0x%" PRIx64 "%s%s", (uint64_t)l.id, trail->service ? " of service " : "",
                       trail->service ? trail->service : "");
    return l;
}

/* Adds a cause with another server, because the events of faults do not have one. */
static void add_cause(struct why *w, const struct why_scene *s, const char *code, int64_t server, size_t at, char *text)
{
    add(w, s, code, at, text);
    w->causes[w->n - 1].server = server;
}

/* Returns the command that injected a fault, with its options if they were recorded. */
static const char *command_of(const struct event_line *fault)
{
    const char *command = FIELD(fault, any_event, command);
    return *command ? command : FIELD(fault, any_event, verb);
}

/* Returns how this event can have ended sessions of clients of the server; NULL if it cannot. */
static const struct session_cause *effect_of(const struct event_line *event, int64_t server)
{
    const struct fault *f = event->kind == TRACE_FAULT && numbers_contain(FIELD(event, TRACE_FAULT, targets), server)
                                ? fault_find(FIELD(event, any_event, verb))
                                : NULL;
    for (const struct session_cause *c = f ? f->ends_sessions : NULL; c && c->cause; c++)
        if (!c->option || strstr(command_of(event), c->option)) return c;
    return NULL;
}

/* Returns true if the event ends a pause or a fault of the server. */
static bool ends(const struct event_line *event, const struct event_line *began, int64_t server)
{
    if (began->kind == TRACE_PAUSED) return event->kind == TRACE_RESUMED && event->sid == server;
    const char *end = fault_find(FIELD(began, any_event, verb))->verb.reverts_by;
    return event->kind == TRACE_FAULT && strcmp(FIELD(event, any_event, verb), end) == 0 &&
           numbers_contain(FIELD(event, TRACE_FAULT, targets), server);
}

/* Returns true if the pause or fault with this index can have caused the expiry: it lasted for at least half of the
 * session timeout, and until the client's last ping was due. */
static bool is_long_enough(const struct why_scene *s, const struct life *l, size_t at, int64_t server)
{
    int64_t timeout_us = l->timeout_ms * 1000;
    for (size_t k = at + 1; k < l->end; k++) {
        const struct event_line *f = trace_at(s, k);
        if (ends(f, trace_at(s, at), server))
            return f->at_us - time_at(s, at) >= timeout_us / 2 && f->at_us > time_at(s, l->end) - timeout_us;
    }
    return true;
}

/* Returns true if this event closed the client's connection. */
static bool is_drop(const struct why_scene *s, const struct life *l, size_t at)
{
    const struct session_cause *c = effect_of(trace_at(s, at), server_at(s, l->attached));
    return c && c->at_once && l->left != NO_EVENT && at < l->left && time_at(s, l->left) - time_at(s, at) < DROPPED_US;
}

/* Returns false if the fault follows the client of other sessions. */
static bool concerns(const struct event_line *fault, int64_t session)
{
    const json_t *sessions = FIELD(fault, TRACE_FAULT, sessions);
    int64_t listed;
    for (size_t i = 0; i < json_array_size(sessions); i++) {
        const char *text = json_string_value(json_array_get(sessions, i));
        if (text && parse_session(text, &listed) && listed == session) return true;
    }
    return !sessions;
}

/* Adds the first problem of the client's server before the session expired. Returns false if there was none. */
static bool add_server_cause(struct why *w, const struct why_scene *s, const struct life *l)
{
    int64_t server = server_at(s, l->attached);
    for (size_t at = l->attached; at < l->end; at++) {
        const struct event_line *f = trace_at(s, at);
        const struct session_cause *effect = effect_of(f, server);
        if (effect && concerns(f, l->id) && (effect->at_once ? is_drop(s, l, at) : is_long_enough(s, l, at, server))) {
            add_cause(w, s, effect->cause, server, at,
                      xasprintf("`%s` %s%s", command_of(f), effect->did, effect->then));
            return true;
        }
        if (f->sid != server) continue;
        if ((f->kind == TRACE_SLOW_FSYNC || f->kind == TRACE_JVM_PAUSE) &&
            FIELD(f, TRACE_JVM_PAUSE, lasted_us) >= l->timeout_ms * 500 &&
            f->at_us > time_at(s, l->end) - l->timeout_ms * 1000) {
            why_add_delay(w, s, f);
            return true;
        }
        if (f->kind == TRACE_KILLED || f->kind == TRACE_STOPPED || event_is_crash(f)) {
            add_cause(w, s, "server-died", server, at,
                      xasprintf("the client's server %s, and the client did not connect to another server in time",
                                f->kind == TRACE_KILLED    ? "was killed"
                                : f->kind == TRACE_STOPPED ? "was stopped"
                                                           : "crashed"));
            return true;
        }
        if (f->kind == TRACE_PAUSED && is_long_enough(s, l, at, server)) {
            add_cause(
                w, s, "server-paused", server, at,
                xstrdup("the client's server was paused, and the client did not connect to another server in time"));
            return true;
        }
    }
    return false;
}

static void add_cut(struct why *w, const struct why_scene *s, const struct life *l, const char *then)
{
    const struct event_line *cut = trace_at(s, l->cut);
    if (cut->kind == TRACE_EXITED)
        add(w, s, "server-died", l->cut, xasprintf("the client's server exited%s", then));
    else
        add(w, s, "server-stopped-serving", l->cut,
            xasprintf("the client's server stopped serving (%s)%s", FIELD(cut, any_event, reason), then));
}

static void add_client_cause(struct why *w, const struct why_scene *s, const struct life *l)
{
    int64_t server = server_at(s, l->attached);
    if (l->left != NO_EVENT) {
        add(w, s, "client-gone", l->left,
            xasprintf("its client disconnected without closing the session (%s) and did not reconnect",
                      FIELD(trace_at(s, l->left), any_event, reason)));
        return;
    }
    if (l->cut != NO_EVENT) {
        add_cut(w, s, l, ", and the client did not reconnect in time");
        return;
    }
    why_add(w, "client-silent", server, time_at(s, l->attached),
            xstrdup("the client was connected to this server but sent nothing, not even a ping, so the client was "
                    "paused or overloaded"));
}

static void explain_expired(struct why *w, const struct why_scene *s, const struct life *l)
{
    struct bytes text = {0};
    bytes_printf(&text, "%s has expired: the leader received nothing from its client for the session timeout of ",
                 l->name);
    put_duration(&text, l->timeout_ms * 1000);
    why_print(w, false, bytes_text(&text));
    if (l->attached == NO_EVENT) {
        why_add(w, "unknown", NO_SERVER, 0,
                xstrdup("the recorded events do not show which server the client was connected to"));
    } else if (!add_server_cause(w, s, l)) {
        add_client_cause(w, s, l);
    }
    add(w, s, "expired", l->end, xstrdup("was the leader and expired the session"));
    if (l->refused != NO_EVENT && l->refused > l->end) {
        text = (struct bytes){0};
        bytes_printf(&text, "the client reconnected to this server ");
        put_duration(&text, time_at(s, l->refused) - time_at(s, l->end));
        bytes_printf(&text, " after the session had expired");
        add(w, s, "too-late", l->refused, bytes_text(&text));
    }
}

/* Adds the fault that closed the client's connection, or how the client disconnected. */
static void add_disconnect(struct why *w, const struct why_scene *s, const struct life *l)
{
    for (size_t at = l->attached; l->attached != NO_EVENT && at < l->left; at++) {
        if (!is_drop(s, l, at)) continue;
        const struct session_cause *effect = effect_of(trace_at(s, at), server_at(s, l->attached));
        add_cause(w, s, effect->cause, server_at(s, l->left), at,
                  xasprintf("`%s` %s", command_of(trace_at(s, at)), effect->did));
        return;
    }
    add(w, s, "client-gone", l->left,
        xasprintf("its client disconnected: %s", FIELD(trace_at(s, l->left), any_event, reason)));
}

/* Adds the present faults that affect the client: those of its server, or of all servers if it is disconnected. */
static void add_present_faults(struct why *w, const struct why_scene *s, const struct life *l)
{
    int64_t server = l->left == NO_EVENT ? server_at(s, l->attached) : NO_SERVER;
    const struct server_status *row = why_row(s, server);
    size_t before = w->n;
    if (row && why_gone(w, s, row) && row->state == SERVER_PAUSED) why_remedy(w, s, "resume zoo%" PRId64, server);
    size_t gone = w->n;
    why_broken(w, s, server);
    if (w->n > gone && server != NO_SERVER) why_remedy(w, s, "heal zoo%" PRId64, server);
    if (w->n > gone && server == NO_SERVER) why_remedy(w, s, "heal");
    if (w->n > before) w->well = false;
}

static void explain_alive(struct why *w, const struct why_scene *s, const struct life *l)
{
    const struct events_run *run = events_run_of(s->log, trace_at(s, l->attached != NO_EVENT ? l->attached : l->left));
    bool here = s->cluster && run == &s->log->runs[s->log->n_runs - 1];
    struct bytes text = {0};
    bool is_connected = l->left == NO_EVENT && l->cut == NO_EVENT;
    bytes_printf(&text, "%s", l->name);
    if (!here) {
        bytes_printf(&text, " was open when the cluster stopped; after the next start its client has ");
        put_duration(&text, l->timeout_ms * 1000);
        bytes_printf(&text, " to reconnect");
    } else if (!is_connected) {
        bytes_printf(&text, " is open, but its client is disconnected: it expires ");
        put_duration(&text, l->timeout_ms * 1000);
        bytes_printf(&text, " after the disconnect unless the client reconnects");
    } else {
        bytes_printf(&text, " is open");
    }
    why_print(w, here && is_connected, bytes_text(&text));
    if (l->attached != NO_EVENT)
        add(w, s, "connected", l->attached,
            xasprintf("the client connected to this server, with a timeout of %" PRId64 " ms", l->timeout_ms));
    if (l->left != NO_EVENT) add_disconnect(w, s, l);
    if (here && l->cut != NO_EVENT) add_cut(w, s, l, "");
    if (here) add_present_faults(w, s, l);
}

/* Returns false if the log has no event about the session. */
static bool explain(struct why *w, const struct why_scene *s, const struct life *l, enum session_end end)
{
    if (l->attached == NO_EVENT && l->end == NO_EVENT && l->left == NO_EVENT && l->refused == NO_EVENT) {
        why_refusals(w, s, NO_SERVER);
        if (w->n) why_print(w, false, xasprintf("the client of %s was refused", l->name));
        return w->n > 0;
    }
    if (!end && l->refused != NO_EVENT) {
        why_print(w, false, xasprintf("%s does not exist: it ended before the oldest recorded event", l->name));
        add(w, s, "unknown", l->refused,
            xasprintf("rejected it: %s", FIELD(trace_at(s, l->refused), any_event, reason)));
    } else if (!end) {
        explain_alive(w, s, l);
    } else if (end == SESSION_END_OF_TEST) {
        why_print(w, false, xasprintf("%s was closed at the end of a test", l->name));
        add(w, s, "closed", l->end, xstrdup("closed the session, because the end of the test had stopped its service"));
    } else if (end == SESSION_END_CLOSED) {
        why_print(w, false, xasprintf("%s was closed by its client", l->name));
        add(w, s, "closed", l->end, xstrdup("the client closed the session on this server"));
    } else if (end == SESSION_END_ORDERED) {
        why_print(w, false, xasprintf("%s was expired with `expire`", l->name));
        add(w, s, "expire", l->end,
            xstrdup("expired the session because of the `expire` command, although the client may have been healthy"));
    } else {
        explain_expired(w, s, l);
    }
    add_weak(w, s, l->id);
    why_refusals(w, s, NO_SERVER);
    return true;
}

bool why_session(struct why *w, const struct why_scene *s, int64_t session)
{
    *w = (struct why){0};
    if (why_logs_event(s->log)) return why_logged_session(w, s, session);

    struct session_history h = {0};
    if (s->counts) session_history_count(&h, s->counts, s->cluster->services);
    session_history_fold(&h, s->log, true);
    const struct session_trail *trail = session_history_get(&h, session);
    const struct life l = life_of(s, trail);
    bool is_known = explain(w, s, &l, session_end_of(trail));
    if (is_known && trail->service) why_failed_services(w, s, trail->service);

    free(l.name);
    session_history_free(&h);
    return is_known;
}
