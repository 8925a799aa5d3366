/* Runs the operations that commands request. An operation acts immediately, then waits until its effect is complete.
 *
 *   {"cmd":"kill","target":"leader","timeout_ms":30000}
 *
 * Requests of verbs have the fields that docs/json.md lists. The others are:
 *
 *   up (n), attach (to, probe), status, down, flush, ui, watch (every_ms, sessions, samples), wait (for; id, role)
 *   reset (name, epoch, unseen), traffic (start, stop)
 *   requests, record (ops_requests.c), follow (ops_follow.c), usage (ops_usage.c)
 *
 * Each request can also contain timeout_ms, and call, the command line prefix for suggested commands. During the
 * operation the command receives events, and once a second {"waiting":"zoo1 is electing"}. The last line is
 * {"end":<cmd>,"exit":<code>, ...}, with "error" if the code is not 0. */
#include "launcher/supervisor/ops/ops.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/votes.h"
#include "launcher/history/events/events.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"
#include "launcher/terminal/fields.h"
#include "os/clock.h"

enum {
    TIMEOUT_MS = 30000,     /* default timeout of operations */
    CLOSE_WITHIN_MS = 1000, /* how long a complete operation waits for the end of the probe's session */
    STATUS_WITHIN_MS = 1000 /* a server that does not respond within this time is reported as silent */
};

static const struct op_type of_fault = {NULL, op_begin_fault, op_fault_done, OP_INJECTING};

/* --- begin and end of operations --- */

/* request: NULL selects no variant. */
static const struct op_type *verb_named(const char *name, const json_t *request)
{
    op_types_each(t)
    {
        if (strcmp(t->name, name) == 0 && t->takes && t->takes(request)) return t;
    }
    op_types_each(t)
    {
        if (strcmp(t->name, name) == 0 && !t->takes) return t;
    }
    const struct fault *f = fault_find(name);
    return !f ? extension_op(name) : f->at_request ? &op_at_request : fault_lasts(f) ? &of_fault : NULL;
}

static struct op *op_new(struct command_client *c, const char *name, const json_t *request)
{
    struct op *o = xcalloc(1, sizeof *o);
    o->client = c;
    o->supervisor = c->of;
    o->verb = verb_named(name, request);
    o->fault = fault_find(name);
    o->name = o->fault ? o->fault->verb.name : o->verb->name;
    if (o->verb->state_size) o->state = xcalloc(1, o->verb->state_size);
    o->ends_with_status = o->verb->flags & VERB_STATUS;
    o->serial = ++c->of->op_serial;
    o->since_us = clock_us();
    o->unavailable_before_us = o->supervisor->unavailable_us;
    list_append(&c->of->ops, &o->link);
    c->op = o;
    return o;
}

static void arm(struct op *o, struct event **e, event_callback_fn call, long ms, short flags)
{
    struct timeval in = {ms / 1000, ms % 1000 * 1000};
    if (!*e) *e = event_new(o->supervisor->base, -1, flags, call, o);
    event_add(*e, &in);
}

static char *no_quorum_text(const struct supervisor *s)
{
    struct bytes b = {0};
    if (voters_running(s) >= voters_needed(s)) {
        bytes_printf(&b, "no server can reach ");
        put_votes(&b, s, voters_needed(s));
    } else {
        put_running_and_needed(&b, s);
    }
    return bytes_text(&b);
}

/* Returns a description of the condition that is not met yet. The caller frees it. */
static char *missing_text(const struct op *o)
{
    struct supervisor *s = o->supervisor;
    char *own = o->verb->missing ? o->verb->missing(o) : NULL;
    if (own) return own;
    char *who = not_serving_text(s), *quorum = quorum_is_possible(s) ? NULL : no_quorum_text(s);
    char *text = *who && quorum ? xasprintf("%s; %s", who, quorum) : xstrdup(*who ? who : quorum ? quorum : "");
    free(who);
    free(quorum);
    if (*text) return text;
    free(text);
    return xstrdup(outage_cause_text(s->outage_cause ? s->outage_cause : OUTAGE_UNANSWERED));
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct op *o = arg;
    if (o->phase != PHASE_WAITING) return;
    char *missing = missing_text(o);
    client_send(o->client, json_pack("{s:o, s:I}", "waiting", word_json(missing), "since_us", (json_int_t)o->since_us));
    free(missing);
}

static void on_deadline(evutil_socket_t fd, short what, void *arg);

/* Starts the timers for the timeout and for the progress report each second. Operations that do not wait need
 * neither. */
static void op_arm(struct op *o, long timeout_ms)
{
    if (!o->verb->done) return;
    if (timeout_ms > 0) arm(o, &o->deadline, on_deadline, timeout_ms, 0);
    arm(o, &o->tick, on_tick, 1000, EV_PERSIST);
}

static void on_again(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    supervisor_end_iteration_soon(((struct op *)arg)->supervisor);
}

bool op_past(struct op *o, int64_t at_us)
{
    int64_t left_us = at_us - clock_us();
    if (left_us > 0) arm(o, &o->again, on_again, (long)(left_us / 1000) + 1, 0);
    return left_us <= 0;
}

bool op_writes_known(const struct op *o)
{
    struct supervisor *s = o->supervisor;
    return !outage_ends_soon(s) && (s->measuring || s->write_us >= o->since_us);
}

static json_t *ids_of(const struct op *o)
{
    json_t *ids = json_array();
    for (size_t i = 0; i < o->supervisor->n; i++) {
        if (o->target[i]) json_array_append_new(ids, json_integer(o->supervisor->servers[i].member->id));
    }
    return ids;
}

static json_t *brief_servers(const struct supervisor *s)
{
    json_t *all = json_array();
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        if (v->member->membership == MEMBER_GONE) continue;
        const char *role = role_name(v->state == SERVER_UP ? v->view.role : ROLE_NONE);
        json_array_append_new(
            all, json_pack("{s:i, s:s, s:s}", "id", v->member->id, "role", role, "state", server_state_name(v->state)));
    }
    return all;
}

/* Sends the last line and frees the operation. */
static void op_end(struct op *o)
{
    struct supervisor *s = o->supervisor;
    struct command_client *c = o->client;
    json_t *line = json_pack("{s:s, s:i}", "end", o->name, "exit", o->exit_code);
    if (o->error) json_object_set_new(line, "error", word_json(o->error));
    if (o->fields) json_object_update(line, o->fields);
    if ((o->verb->flags & VERB_REPORT) && !o->refused) {
        int64_t leader = leader_id(s);
        json_object_set_new(line, "targets", ids_of(o));
        json_object_set_new(line, "servers", brief_servers(s));
        json_object_set_new(line, "took_us", json_integer(clock_us() - o->since_us));
        json_object_set_new(line, "joined", json_integer((json_int_t)voters_joined(s)));
        set_votes(s, line);
        json_object_set_new(line, "leader", leader ? json_integer(leader) : json_null());
        if (o->outcome) json_object_set_new(line, "outcome", json_string(o->outcome));
        if (o->note) json_object_set_new(line, "note", word_json(o->note));
        if (o->checking) json_object_set(line, "checking", o->checking);
        if (o->steps) json_object_set(line, "steps", o->steps);
        if (o->sessions) json_object_set(line, "sessions", o->sessions);
        if (o->messages.hit_what) json_object_set_new(line, o->messages.hit_what, json_integer(o->messages.hit));
        int64_t lasted_us = s->unavailable_us - o->unavailable_before_us;
        if (!s->measuring && lasted_us > 0) json_object_set_new(line, "unavailable_us", json_integer(lasted_us));
        const struct member *m = &s->cluster->members[0];
        json_object_set_new(line, "notice_ms", json_integer((json_int_t)m->tick_ms * m->sync_limit));
    }
    if (o->ends_with_status && o->exit_code != EXIT_REFUSED)
        json_object_set_new(line, "cluster", cluster_json(s, o->status_id));
    /* Writes the event log, because the user may read it after the command. This is not needed for an ephemeral
     * ensemble, which may be deleted before. */
    bool in_passing = c->owner && s->ephemeral;
    if ((o->verb->flags & VERB_REPORT) && s->events && !in_passing) events_commit_now(s->events);
    op_drop(o);
    client_send(c, line);
    client_leave(c);
}

void op_refuse(struct op *o, int exit_code, char *why)
{
    o->refused = true;
    o->exit_code = exit_code;
    o->error = why;
    op_end(o);
}

void op_nothing(struct op *o, char *note)
{
    o->outcome = "nothing";
    o->note = note;
    op_end(o);
}

void op_missed(struct op *o, const char *reason)
{
    o->supervisor->acting = o;
    send_own(o->supervisor, TRACE_MISSED, clock_us(), 0, json_pack("{s:s}", "reason", reason));
    o->supervisor->acting = NULL;
}

static void op_request_status(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (!o->ends_with_status) {
        op_end(o);
        return;
    }
    o->phase = PHASE_ASKING_STATUS;
    o->status_id = ++s->status_id;
    for (size_t i = 0; i < s->n; i++) {
        if (s->servers[i].state == SERVER_UP) server_request_status(&s->servers[i], o->status_id);
    }
    arm(o, &o->deadline, on_deadline, STATUS_WITHIN_MS, 0);
    supervisor_end_iteration_soon(s);
}

/* Called when the effect of the operation is complete. The probe that has confirmed it must close its session first.
 * Otherwise the user's next command would count that session, or leave it open until it expires. */
static void op_complete(struct op *o)
{
    if (o->supervisor->probe_is_closing && o->supervisor->write_us >= o->since_us) {
        o->phase = PHASE_CLOSING_PROBE;
        arm(o, &o->deadline, on_deadline, CLOSE_WITHIN_MS, 0);
    } else {
        op_request_status(o);
    }
}

static bool status_answered(const struct op *o)
{
    for (size_t i = 0; i < o->supervisor->n; i++) {
        const struct server *v = &o->supervisor->servers[i];
        if (v->state == SERVER_UP && v->view.status_id < o->status_id) return false;
    }
    return true;
}

static void on_deadline(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct op *o = arg;
    if (o->phase == PHASE_ASKING_STATUS) {
        op_end(o);
        return;
    }
    if (o->phase == PHASE_CLOSING_PROBE) {
        op_request_status(o);
        return;
    }
    char *missing = missing_text(o);
    o->exit_code = EXIT_TIMEOUT;
    o->outcome = "timeout";
    o->error = xasprintf("timeout: %s%s%s", missing, o->hint ? "; " : "", o->hint ? o->hint : "");
    free(missing);
    op_request_status(o);
}

/* --- all operations --- */

/* Makes suggested commands use the client's command line prefix. */
static void make_current(const struct command_client *c)
{
    c->of->cluster->call = c->call ? c->call : c->of->boot_call;
}

void op_begin(struct command_client *c, const json_t *request)
{
    const char *name = FIELD(request, any_request, cmd);
    if (!verb_named(name, request)) {
        client_send(c,
                    json_pack("{s:s, s:i, s:s}", "end", name, "exit", EXIT_USAGE, "error", "there is no such command"));
        client_leave(c);
        return;
    }
    struct op *o = op_new(c, name, request);
    const struct op_type *verb = o->verb;
    o->line = xstrdup(FIELD(request, any_request, line));
    const char *call = FIELD(request, any_request, call);
    free(c->call);
    c->call = *call ? xstrdup(call) : NULL;
    make_current(c);
    c->listening = !(verb->flags & VERB_QUIET);
    if (o->supervisor->resetting && !(verb->flags & VERB_ALWAYS)) {
        op_refuse(o, EXIT_REFUSED, xstrdup("a reset is in progress; try again when it is done"));
        return;
    }
    if (o->supervisor->ending && !(verb->flags & VERB_ALWAYS)) {
        op_refuse(o, strcmp(name, "up") == 0 ? EXIT_FAILED : EXIT_REFUSED, xstrdup("the cluster is stopping"));
        return;
    }
    if (o->supervisor->cluster->attached && !(verb->flags & VERB_FOREIGN)) {
        op_refuse(o, EXIT_REFUSED, attached_refusal(o->supervisor->cluster, name));
        return;
    }
    o->supervisor->acting = o;
    bool waits = verb->begin(o, request);
    c->of->acting = NULL;
    if (!waits) return;
    if (!(verb->flags & VERB_REVERTS)) ending_plan(o, FIELD(request, any_request, for_ms), "");
    op_arm(o, (long)FIELD_OR(request, any_request, timeout_ms, TIMEOUT_MS));
    supervisor_end_iteration_soon(o->supervisor);
}

/* Replaces the status in the last line by the connect string. The owner of a temporary ensemble needs nothing else. */
static void omit_status(struct op *o)
{
    char *connect = cluster_connect_string(o->supervisor->cluster);
    o->ends_with_status = false;
    json_object_set_new(o->fields, "cluster", json_pack("{s:s}", "connect", connect));
    free(connect);
}

void op_begin_boot(struct command_client *c, long timeout_ms)
{
    struct op *o = op_new(c, c->of->cluster->attached ? "attach" : "up", NULL);
    o->fields = json_object();
    if (o->supervisor->cluster->notice)
        json_object_set_new(o->fields, "notice", word_json(o->supervisor->cluster->notice));
    if (o->supervisor->ephemeral) omit_status(o);
    o->supervisor->acting = o;
    usage_clear();
    if (o->supervisor->cluster->attached) {
        outage_begin(o->supervisor, 0); /* it is unknown whether writes were available before */
        send_own(o->supervisor, TRACE_ATTACHED, o->since_us, 0,
                 json_pack("{s:s}", "to", o->supervisor->cluster->attached));
    }
    for (size_t i = 0; i < o->supervisor->n; i++) {
        const char *why;
        o->target[i] = server_event(&o->supervisor->servers[i], SUPERVISE_START, &why);
    }
    forks_end(o->supervisor);
    o->supervisor->acting = NULL;
    if (!o->supervisor->cluster->attached) outage_begin(o->supervisor, o->since_us);
    op_arm(o, timeout_ms > 0 ? timeout_ms : TIMEOUT_MS);
}

void op_drop(struct op *o)
{
    struct event *events[] = {o->deadline, o->tick, o->again};
    for (size_t i = 0; i < sizeof events / sizeof *events; i++) {
        if (events[i]) event_free(events[i]);
    }
    if (o->verb->drop) o->verb->drop(o);
    o->client->op = NULL;
    list_remove(&o->link);
    free(o->error);
    free(o->note);
    json_decref(o->checking);
    json_decref(o->sessions);
    json_decref(o->steps);
    json_decref(o->fields);
    free(o->hint);
    free(o->line);
    free(o->state);
    free(o);
}

void ops_sign(const struct supervisor *s, json_t *event)
{
    if (!s->acting) return;
    json_object_set_new(event, "op", json_integer((json_int_t)s->acting->serial));
    json_object_set_new(event, "verb", json_string(s->acting->name));
    if (s->acting->line && *s->acting->line) json_object_set_new(event, "command", json_string(s->acting->line));
}

void ops_on_event(struct supervisor *s, const struct event_line *event)
{
    list_each(l, &s->ops) {
        struct op *o = list_entry(l, struct op, link);
        if (o->verb->on_event) o->verb->on_event(o, event);
    }
}

void ops_on_answer(struct supervisor *s, const json_t *answer)
{
    at_request_take_answer(s, answer);
    list_each(l, &s->ops) {
        struct op *o = list_entry(l, struct op, link);
        (o->verb->on_answer ? o->verb->on_answer : op_on_answer)(o, answer);
    }
}

void ops_end_iteration(struct supervisor *s)
{
    list_each_safe(l, &s->ops) {
        struct op *o = list_entry(l, struct op, link);
        make_current(o->client);
        if (o->phase == PHASE_ASKING_STATUS) {
            if (status_answered(o)) op_end(o);
        } else if (o->phase == PHASE_CLOSING_PROBE) {
            if (!s->probe_is_closing) op_request_status(o);
        } else if (o->verb->done && o->verb->done(o)) {
            op_complete(o);
        }
    }
}

bool ops_ending(const struct supervisor *s)
{
    list_each(l, &s->ops) {
        if (list_entry(l, struct op, link)->phase != PHASE_WAITING) return true;
    }
    return false;
}
