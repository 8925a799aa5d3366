/* Operations on the whole cluster: attach, down, status, watch and wait. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/events/events.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/losses/recovery.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"
#include "os/clock.h"

/* The state of `wait`. */
struct waiting {
    enum { WAIT_LEADER, WAIT_SERVING, WAIT_ROLE, WAIT_READ_ONLY, WAITS } what;
    int64_t id; /* of the server, for ROLE and READ_ONLY */
    enum role role;
};

static struct waiting *waiting(const struct op *o)
{
    return o->state;
}

enum { WATCH_LEAST_MS = 20 };

/* --- attach, down, status, watch --- */

static bool begin_first_attach(struct op *o, const json_t *request)
{
    (void)request;
    struct supervisor *s = o->supervisor;
    outage_begin(s, 0); /* it is unknown whether writes were available before */
    SEND_EVENT(s, TRACE_ATTACHED, o->since_us, NO_SERVER, (to, s->cluster->attached));
    op_start_all(o);
    return true;
}

/* Accepts a repeated request if the addresses and options are the same. */
static bool begin_attach(struct op *o, const json_t *request)
{
    const struct cluster *c = o->supervisor->cluster;
    const char *to = FIELD(request, attach_request, to);
    bool same = c->attached && strcmp(c->attached, to) == 0;
    bool probes = FIELD(request, attach_request, probe);
    o->outcome = OUTCOME_ALREADY_ATTACHED;
    if (same && probes == c->probes) return true;
    char *why =
        !c->attached ? xasprintf("%s is a running local cluster; choose another --name", c->name)
        : same ? xasprintf("%s is already attached, %s --probe; to change this option, detach the ensemble first: %s",
                           c->name, c->probes ? "with" : "without", op_advise(o, "down"))
               : xasprintf("%s is already attached to %s; choose another --name, or detach it first: %s", c->name,
                           c->attached, op_advise(o, "down"));
    op_refuse(o, EXIT_REFUSED, why);
    return false;
}

/* Returns true if all servers have been polled once. */
static bool attach_done(struct op *o)
{
    for (size_t i = 0; i < o->supervisor->n; i++)
        if (o->supervisor->servers[i].state == SERVER_STARTING) return false;
    return true;
}

const struct op_type op_boot_attached = {"attach", begin_first_attach, attach_done, .flags = VERB_STATUS | VERB_REPORT};

static bool begin_nothing(struct op *o, const json_t *request)
{
    (void)o;
    (void)request;
    return true;
}

/* Sends the status, with the servers' responses to the previous status request, and sends the next request. */
static void on_watch_tick(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct op *o = arg;
    struct supervisor *s = o->supervisor;
    json_t *now = cluster_json(s, o->status_id);
    FIELD_SET(now, any_event, t, clock_us());
    FIELD_SET(now, any_event, fact, trace_name(TRACE_CLUSTER));
    client_send(o->client, now);
    o->status_id = ++s->status_id;
    for (size_t i = 0; i < s->n; i++)
        if (s->servers[i].state == SERVER_UP) server_request_status(&s->servers[i], o->status_id);
}

/* The first line contains the status. After it, events report the changes. */
static bool begin_watch(struct op *o, const json_t *request)
{
    json_t *now = cluster_json(o->supervisor, 0);
    FIELD_SET(now, any_event, t, o->since_us);
    FIELD_SET(now, any_event, fact, trace_name(TRACE_CLUSTER));
    client_send(o->client, now);
    o->client->hears_now = true;
    o->client->hears_all = FIELD(request, watch_request, sessions);
    o->client->hears_samples = FIELD(request, watch_request, samples);
    int64_t every_ms = FIELD(request, watch_request, every_ms);
    if (every_ms < WATCH_LEAST_MS) return true;
    struct timeval every = {every_ms / 1000, every_ms % 1000 * 1000};
    o->tick = event_new(o->supervisor->base, -1, EV_PERSIST, on_watch_tick, o);
    event_add(o->tick, &every);
    on_watch_tick(-1, 0, o);
    return true;
}

bool op_at_once(struct op *o)
{
    (void)o;
    return true;
}

/* Writes the event log, so that it contains all events so far. The last line reports if that is not possible. With
 * `if_disturbed`, the last line only has `undisturbed` if no command has acted on the ensemble. */
static bool begin_flush(struct op *o, const json_t *request)
{
    FIELD_SET(o->fields, result_line, judged_us, o->supervisor->judged_us);
    if (o->supervisor->ending) FIELD_SET(o->fields, result_line, is_stopping, true);
    FIELD_SET(o->fields, result_line, endings, endings_json(o->supervisor));
    bool has_deferred = json_array_size(o->supervisor->deferred) > 0;
    if (has_deferred) FIELD_SET(o->fields, result_line, deferred, json_copy(o->supervisor->deferred));
    if (FIELD(request, flush_request, if_disturbed) && !o->supervisor->is_disturbed && !has_deferred) {
        FIELD_SET(o->fields, result_line, undisturbed, true);
        return true;
    }

    for (size_t i = 0; i < o->supervisor->n; i++) unfinished_read(&o->supervisor->servers[i]);
    char *why = NULL;
    uint64_t unwritten = o->supervisor->events ? events_flush(o->supervisor->events, &why) : 0;
    if (unwritten) FIELDS_SET(o->fields, result_line, (unwritten, (int64_t)unwritten), (write_error, why));
    free(why);
    return true;
}

static bool begin_down(struct op *o, const json_t *request)
{
    if (FIELD(request, down_request, keep)) o->supervisor->keep = true;
    supervisor_end(o->supervisor, EVENTS_END_REQUESTED);
    return true;
}

static bool down_done(struct op *o)
{
    return lifecycle_has_ended(&o->supervisor->lifecycle);
}

/* --- wait --- */

static bool begin_wait(struct op *o, const json_t *request)
{
    static const char *const names[WAITS] = {
        [WAIT_LEADER] = "leader", [WAIT_SERVING] = "serving", [WAIT_ROLE] = "role", [WAIT_READ_ONLY] = "read-only"};
    struct waiting *w = waiting(o);
    while (w->what < WAITS && strcmp(names[w->what], field_string(request, "for")) != 0) w->what++;
    w->id = FIELD_OR(request, wait_request, id, -1);
    w->role = role_parse(FIELD(request, wait_request, role));
    if ((w->what == WAIT_ROLE || w->what == WAIT_READ_ONLY) && !server_by_id(o->supervisor, w->id)) {
        op_refuse(o, EXIT_REFUSED, xasprintf("there is no zoo%" PRId64, w->id));
        return false;
    }
    bool known = w->what < WAITS && (w->what != WAIT_ROLE || w->role != ROLE_NONE);
    if (!known)
        op_refuse(o, EXIT_USAGE,
                  xstrdup("specify one condition to wait for: `serving`, `leader`, `role ID ROLE` or `read-only ID`"));
    return known;
}

/* Returns what a fault will do to the leader at a later write, which the caller frees; NULL if there is none. */
static char *leader_later(const struct op *o)
{
    const struct server *leader = leader_now(o->supervisor);
    return leader ? fault_later(o->supervisor->faults.faults[leader - o->supervisor->servers]) : NULL;
}

/* Returns true if a fault will hit the leader at a later write. It does not count as a leader. */
static bool is_leader_to_fail(const struct op *o)
{
    char *later = leader_later(o);
    bool any = later != NULL;
    free(later);
    return any;
}

static bool wait_done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    const struct waiting *w = waiting(o);
    const struct server *v = server_by_id(s, w->id);
    switch (w->what) {
    case WAIT_LEADER:
        if (leader_is_unattached(s)) return true;
        return has_leader(s) && !is_leader_to_fail(o);
    case WAIT_SERVING: return !s->measuring && availability_now(s).cause == OUTAGE_NONE && all_running_serve(s);
    default: break;
    }
    if (!v) {
        o->exit_code = EXIT_REFUSED;
        o->error = xasprintf("zoo%" PRId64 " has been removed", w->id);
        return true;
    }
    if (w->what == WAIT_READ_ONLY) return v->state == SERVER_UP && v->view.read_only;
    if (v->state != SERVER_UP || v->view.role != w->role) return false;
    return v->view.serving || w->role == ROLE_LOOKING;
}

/* Returns the state of the server that it waits for, which the caller frees; NULL if it waits for the ensemble. */
static char *wait_missing(const struct op *o)
{
    const struct server *v = server_by_id(o->supervisor, waiting(o)->id);
    char *later = waiting(o)->what == WAIT_LEADER ? leader_later(o) : NULL;
    if (later) {
        char *text = xasprintf("leader zoo%d %s", leader_now(o->supervisor)->member->id, later);
        free(later);
        return text;
    }
    if (!v) return NULL;
    char *state = server_state_text(v);
    bool shown = v->state == SERVER_UP && v->view.role != ROLE_NONE;
    char *text = shown ? xasprintf("zoo%d is %s, %s", v->member->id, role_name(v->view.role), state)
                       : xasprintf("zoo%d is %s", v->member->id, state);
    free(state);
    return text;
}

/* --- the status for `why` --- */

static bool takes_survey(const json_t *request)
{
    return FIELD(request, status_request, survey);
}

static bool has_plan(struct op *o)
{
    return !recovery_is_needed(o->supervisor) || recovery_prepare(o->supervisor) != RECOVERY_SURVEYS;
}

const struct op_type cluster_ops[] = {
    {"status", begin_nothing, op_at_once, .flags = VERB_STATUS | VERB_QUIET | VERB_ALWAYS | VERB_FOREIGN},
    {"status", begin_nothing, has_plan, .flags = VERB_STATUS | VERB_QUIET | VERB_ALWAYS | VERB_FOREIGN,
     .takes = takes_survey},
    {"wait", begin_wait, wait_done, .flags = VERB_STATUS | VERB_QUIET | VERB_ALWAYS | VERB_FOREIGN,
     .state_size = sizeof(struct waiting), .missing = wait_missing},
    {"watch", begin_watch, NULL, .flags = VERB_ALWAYS | VERB_FOREIGN},
    {"flush", begin_flush, op_at_once, .flags = VERB_QUIET | VERB_ALWAYS | VERB_FOREIGN},
    {"attach", begin_attach, attach_done, .flags = VERB_STATUS | VERB_QUIET | VERB_REPORT | VERB_FOREIGN},
    {"down", begin_down, down_done, .flags = VERB_QUIET | VERB_ALWAYS | VERB_FOREIGN},
    {0}};
