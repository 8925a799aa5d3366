/* Runs the operations that commands request. An operation acts immediately, then waits until its effect is complete.
 *
 *   {"cmd":"kill","target":"leader","timeout_ms":30000}
 *
 * Requests of verbs have the fields that docs/reference/json.md lists. The others are:
 *
 *   up (n), attach (to, probe), status, down, flush, ui, watch (every_ms, sessions, samples), wait (for; id, role)
 *   reset (name, epoch, unseen), traffic (start, stop)
 *   requests, record (ops_requests.c), follow (ops_follow.c), usage (ops_usage.c), committed (ops_committed.c)
 *   keep, services, mark-service, check-service, reset-restarts, end-services (ops_service.c)
 *   close-sessions (ops_expire.c)
 *
 * Each request can also contain timeout_ms, and call, the command line prefix for suggested commands. During the
 * operation the command receives events, and once a second {"waiting":"zoo1 is electing"}. The last line is
 * {"end":<cmd>,"exit":<code>, ...}, with "error" if the code is not 0. */
#include "launcher/supervisor/ops/ops.h"
#include "launcher/cluster/running.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/votes.h"
#include "launcher/history/events/events.h"
#include "launcher/history/losses/loss_text.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/losses/recovery.h"
#include "launcher/supervisor/ops/damaged_servers.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"
#include "os/clock.h"

enum {
    TIMEOUT_MS = 30000,     /* default timeout of operations */
    CLOSE_WITHIN_MS = 1000, /* how long a complete operation waits for the end of the probe's session */
    STATUS_WITHIN_MS = 1000 /* a server that does not respond within this time is reported as silent */
};

static const struct op_type of_fault = {NULL, op_begin_fault, op_fault_done, OP_INJECTING};

/* --- begin and end of operations --- */

/* Returns the type that carries out the request, or NULL. A variant takes precedence over its plain command. */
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
    if (!f) return extension_op(name);
    if (f->at_request) return &op_at_request;
    return fault_lasts(f) ? &of_fault : NULL;
}

static struct op *op_new(struct command_client *c, const char *name, const struct op_type *verb)
{
    struct op *o = xcalloc(1, sizeof *o);
    o->client = c;
    o->supervisor = c->of;
    o->verb = verb;
    o->fields = json_object();
    o->fault = fault_find(name);
    o->name = o->fault ? o->fault->verb.name : o->verb->name;
    if (o->verb->state_size) o->state = xcalloc(1, o->verb->state_size);
    o->ends_with_status = o->verb->flags & VERB_STATUS;
    o->serial = ++c->of->op_serial;
    o->since_us = clock_us();
    o->unavailable_before_us = o->supervisor->unavailable_us;
    o->losses_before = losses_count(o->supervisor);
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
    char *own = op_owner_text(o);
    if (!own) own = recovery_progress_text(s);
    if (!own && o->verb->missing && o->phase != PHASE_AWAITING_OWNER) own = o->verb->missing(o);
    if (own) return own;
    char *who = not_serving_text(s), *quorum = quorum_is_possible(s) ? NULL : no_quorum_text(s);
    char *text = *who && quorum ? xasprintf("%s; %s", who, quorum) : xstrdup(*who ? who : quorum ? quorum : "");
    free(who);
    free(quorum);
    if (*text) return text;
    free(text);
    return xstrdup(outage_cause_text(s->outage_cause ? s->outage_cause : OUTAGE_UNANSWERED));
}

/* Frees the text. */
static void send_progress(struct op *o, char *missing)
{
    json_t *line = OBJECT(progress_line, (waiting, missing), (since_us, o->since_us));
    if (o->phase == PHASE_AWAITING_OWNER) FIELD_SET(line, progress_line, awaits_owner, true);
    client_send(o->client, line);
    free(missing);
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct op *o = arg;
    if (o->phase == PHASE_WAITING || o->phase == PHASE_AWAITING_OWNER) send_progress(o, missing_text(o));
}

static void on_deadline(evutil_socket_t fd, short what, void *arg);

/* Starts the timers for the timeout and for the progress report each second. Operations that do not wait need
 * neither. */
static void op_arm(struct op *o, long timeout_ms)
{
    if (!o->verb->done && o->phase != PHASE_AWAITING_OWNER) return;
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

void op_begin_incident(struct op *o)
{
    o->serial = ++o->supervisor->op_serial;
}

bool op_writes_known(const struct op *o)
{
    struct supervisor *s = o->supervisor;
    return !outage_ends_soon(s) && (s->measuring || s->write_us >= o->since_us);
}

enum op_outcome op_outcome_after(const struct op *o, enum op_impact impact)
{
    struct supervisor *s = o->supervisor;
    if (!quorum_is_possible(s)) return OUTCOME_NO_QUORUM;

    bool has_ended_outage = s->write_us >= o->since_us;
    switch (impact) {
    case IMPACT_KEEPS_LEADER: return OUTCOME_UNTOUCHED;
    case IMPACT_SILENCES_LEADER: return OUTCOME_PENDING;
    case IMPACT_REPLACES_LEADER: return OUTCOME_WRITE;
    case IMPACT_RESTORES: return has_ended_outage ? OUTCOME_WRITE : OUTCOME_UNTOUCHED;
    }
    abort();
}

static json_t *brief_servers(struct supervisor *s)
{
    member_set with_lost = disks_sort(s).with_lost;
    json_t *all = json_array();
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        if (v->member->membership == MEMBER_GONE) continue;
        const char *role = role_name(v->state == SERVER_UP ? v->view.role : ROLE_NONE);
        json_t *row = OBJECT(result_server, (id, v->member->id), (role, role), (state, server_state_name(v->state)));
        if (with_lost & member_bit((int)i)) FIELD_SET(row, result_server, has_lost_writes, true);
        FIELD_SET(row, status_server, damage, server_damage_json(v));
        json_array_append_new(all, row);
    }
    return all;
}

/* Adds the effect of the operation on the ensemble, and the fields of its command, to the last line. */
static void add_report(json_t *line, const struct op *o)
{
    struct supervisor *s = o->supervisor;
    FIELDS_SET(line, result_line, (targets, op_target_ids(o)), (servers, brief_servers(s)),
               (took_us, clock_us() - o->since_us), (joined, (int64_t)voters_known_joined(s)));
    set_votes(s, line);

    int64_t leader = leader_id(s);
    FIELDS_SET(line, result_line, (leader, SERVER_OR_NULL(leader)), (outcome, op_outcome_name(o->outcome)),
               (note, o->note));
    json_object_update(line, o->fields);

    /* An outage that still lasts has no length yet. */
    int64_t lasted_us = s->unavailable_us - o->unavailable_before_us;
    if (!s->measuring && lasted_us > 0) FIELD_SET(line, result_line, unavailable_us, lasted_us);

    const struct member *m = &s->cluster->members[0];
    FIELD_SET(line, result_line, notice_ms, (int64_t)m->tick_ms * m->sync_limit);
}

enum miss { MISS_NO_EFFECT, MISS_UNDETECTED, MISS_FAILED };

static void record_miss(struct op *o, enum miss miss, const char *reason)
{
    const struct op *former = supervisor_act_for(o->supervisor, o);
    SEND_EVENT(o->supervisor, TRACE_MISSED, clock_us(), NO_SERVER, (reason, reason),
               (undetected, miss == MISS_UNDETECTED), (failed, miss == MISS_FAILED));
    supervisor_act_for(o->supervisor, former);
}

static const char *keep_advice(struct op *o, enum advice_place place, struct advice advice)
{
    size_t i = 0;
    while (i < o->n_advice && !json_equal(o->advice[i].advice.commands, advice.commands)) i++;
    if (i < o->n_advice) {
        advice_free(&advice);
    } else {
        o->advice = xrealloc(o->advice, (o->n_advice + 1) * sizeof *o->advice);
        o->advice[o->n_advice++] = (struct op_advice){.advice = advice};
    }
    o->advice[i].places |= place;
    return advice_text(&o->advice[i].advice);
}

const char *op_suggest(struct op *o, struct advice advice)
{
    return keep_advice(o, IN_ERROR, advice);
}

const char *op_advise(struct op *o, const char *format, ...)
{
    struct advice advice = {0};
    va_list ap;
    va_start(ap, format);
    advice_vthen(&advice, o->supervisor->cluster->call, format, ap);
    va_end(ap);
    return op_suggest(o, advice);
}

const char *op_advise_in(struct op *o, enum advice_place place, const char *format, ...)
{
    struct advice advice = {0};
    va_list ap;
    va_start(ap, format);
    advice_vthen(&advice, o->supervisor->cluster->call, format, ap);
    va_end(ap);
    return keep_advice(o, place, advice);
}

void op_fail_with_hint(struct op *o, char *error)
{
    o->error = xasprintf("%s%s%s", error, o->hint ? "; " : "", o->hint ? o->hint : "");
    free(error);
    for (size_t i = 0; i < o->n_advice; i++)
        if (o->advice[i].places & IN_HINT) o->advice[i].places |= IN_ERROR;
}

/* Returns the commands that the error message suggests, or NULL. */
static json_t *suggested_commands(const struct op *o)
{
    json_t *commands = NULL;
    for (size_t i = 0; o->error && i < o->n_advice; i++) {
        if (!(o->advice[i].places & IN_ERROR)) continue;
        if (!commands) commands = json_array();
        json_array_extend(commands, o->advice[i].advice.commands);
    }
    return commands;
}

/* Adds the losses during an operation to its result, and fails an operation that promises to keep the data. */
static void report_losses(struct op *o)
{
    json_t *all = losses_since(o->supervisor, o->losses_before), *loss;
    if (!all) return;

    struct bytes notice = {0};
    int64_t count = 0;
    bool is_exact = true;
    size_t i;
    bytes_printf(&notice, "%s", FIELD(o->fields, result_line, notice));
    json_array_foreach(all, i, loss)
    {
        bytes_printf(&notice, "warning: %s\n", FIELD(loss, status_loss, text));
        count += FIELD(loss, status_loss, count);
        is_exact &= FIELD(loss, status_loss, exact);
    }
    FIELDS_SET(o->fields, result_line, (notice, bytes_text(&notice)),
               (lost_writes, OBJECT(status_losses, (count, count), (exact, is_exact), (losses, all))));
    bytes_free(&notice);

    if (!o->keeps_data || o->exit_code != EXIT_DONE) return;
    struct bytes error = {0};
    loss_put_count(&error, count, is_exact);
    free(o->error);
    o->error = bytes_text(&error);
    o->exit_code = EXIT_FAILED;
}

/* Sends the last line and ends the operation. */
static void op_end(struct op *o)
{
    struct supervisor *s = o->supervisor;
    struct command_client *c = o->client;
    bool reports = o->verb->flags & VERB_REPORT;
    if (o->phase == PHASE_ASKING_STATUS && !o->exit_code && o->verb->confirm) o->verb->confirm(o);
    if (!o->refused && (reports || strcmp(o->name, "wait") == 0)) report_losses(o);
    if (o->caller == CALLER_HAS_LEFT && o->error) op_record_failure(o, o->error);

    if (!o->error) json_object_del(o->fields, FIELD_KEY(result_line, error_lines));

    /* Released versions fix the order of the keys: a notice precedes the report. */
    json_t *line = OBJECT(result_line, (end, o->name), (exit, o->exit_code), (error, o->error));
    FIELD_SET(line, result_line, notice, FIELD_OR(o->fields, result_line, notice, NULL));
    if (!reports) json_object_update(line, o->fields);
    if (reports && !o->refused) add_report(line, o);
    if (o->ends_with_status && o->exit_code != EXIT_REFUSED)
        FIELD_SET(line, result_line, cluster, cluster_json(s, o->status_id));
    FIELD_SET(line, result_line, commands, suggested_commands(o));

    /* Writes the event log, because the user may read it after the command. This is not needed for an ephemeral
     * ensemble, which may be deleted before. */
    bool in_passing = c->owner && s->ephemeral;
    if (reports && s->events && !in_passing) events_commit_now(s->events);

    /* After a failed start, `up --foreground` exits, and the servers keep running. */
    if (o->exit_code && !s->ephemeral) c->keeps_alive = false;

    op_drop(o);
    client_send(c, line);
    client_leave(c);
}

bool op_refuse(struct op *o, int exit_code, char *why)
{
    o->refused = true;
    o->exit_code = exit_code;
    o->error = why;
    op_end(o);
    return false;
}

void op_nothing(struct op *o, char *note)
{
    o->outcome = OUTCOME_NOTHING;
    o->note = note;
    op_end(o);
}

void op_missed(struct op *o, const char *reason)
{
    record_miss(o, MISS_NO_EFFECT, reason);
}

void op_undetected(struct op *o, const char *reason)
{
    record_miss(o, MISS_UNDETECTED, reason);
}

void op_record_failure(struct op *o, const char *reason)
{
    record_miss(o, MISS_FAILED, reason);
}

/* Returns true when the servers have applied the control messages, and the signalled processes have exited. */
static bool has_begun(const struct op *o)
{
    targets_each(v, o) {
        if (v->state == SERVER_KILLING || v->state == SERVER_STOPPING || v->state == SERVER_RESTARTING) return false;
    }
    return !o->n_jobs && messages_answered(o->supervisor);
}

/* Answers a command with --no-wait. The operation gets another connection, because it may have further steps. */
static void release_caller(struct op *o)
{
    struct command_client *caller = o->client, *own = client_add_own(o->supervisor);
    if (!own) return;

    json_t *line = OBJECT(result_line, (end, o->name), (exit, EXIT_DONE));
    add_report(line, o);
    FIELDS_SET(line, result_line, (outcome, op_outcome_name(OUTCOME_PENDING)),
               (note, "the operation continues in the background"));

    o->caller = CALLER_HAS_LEFT;
    o->client = own;
    own->op = o;
    caller->op = NULL;
    client_send(caller, line);
    client_leave(caller);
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
    if (o->phase == PHASE_AWAITING_OWNER) {
        /* `up` has no exit code for a refusal. */
        op_refuse(o, strcmp(o->name, "up") == 0 ? EXIT_TIMEOUT : EXIT_REFUSED,
                  xasprintf("timeout: %s; try again when it is done", missing));
        free(missing);
        return;
    }
    free(o->error);
    o->exit_code = EXIT_TIMEOUT;
    o->outcome = OUTCOME_TIMEOUT;
    op_fail_with_hint(o, xasprintf("timeout: %s", missing));
    free(missing);
    op_withdraw(o);
    op_request_status(o);
}

/* --- all operations --- */

/* Makes suggested commands use the client's command line prefix. */
static void make_current(const struct command_client *c)
{
    c->of->cluster->call = c->call ? c->call : c->of->boot_call;
}

/* Refuses the request and returns false if the state of the whole cluster does not allow it. */
static bool check_cluster(struct op *o)
{
    const struct supervisor *s = o->supervisor;
    bool is_always_allowed = o->verb->flags & VERB_ALWAYS;
    if (s->ending && !is_always_allowed)
        return op_refuse(o, strcmp(o->name, "up") == 0 ? EXIT_FAILED : EXIT_REFUSED,
                         xstrdup("the cluster is stopping"));
    if (s->cluster->attached && !(o->verb->flags & VERB_FOREIGN))
        return op_refuse(o, EXIT_REFUSED, attached_refusal(s->cluster, o->name));
    return true;
}

/* Ends the turn that the operation has waited for, after the call that has used it. */
static void end_turn(struct op *o)
{
    if (o->turn && !o->has_new_turn) job_withdraw(o->turn);
}

/* Calls `begin`, unless a reset is in progress. The events that it causes name the operation. Returns false if the
 * operation has ended. */
static bool call_begin(struct op *o)
{
    struct supervisor *s = o->supervisor;
    o->has_new_turn = false;
    if (o->request && !check_cluster(o)) return false;

    supervisor_act_for(s, o);
    bool may_begin = (o->verb->flags & VERB_ALWAYS) || op_claim(o, 0, SCOPE_SERVERS);
    bool waits = !may_begin || o->verb->begin(o, o->request);
    supervisor_act_for(s, NULL);
    if (!waits) return false;

    /* `done` must be called once even if no event follows. */
    end_turn(o);
    supervisor_end_iteration_soon(s);
    if (o->has_new_turn) {
        /* The command would print the events of the owner as if they were its own. */
        o->phase = PHASE_AWAITING_OWNER;
        o->client->listening = false;
        send_progress(o, missing_text(o));
    } else if (o->request && !(o->verb->flags & VERB_REVERTS)) {
        ending_plan(o, FIELD(o->request, any_request, for_ms), "");
    }
    return true;
}

/* The operation is not the cause of what has happened during its wait. */
static void begin_again(struct op *o)
{
    memset(o->target, 0, sizeof o->target);
    o->unavailable_before_us = o->supervisor->unavailable_us;
    losses_judge_if_due(o->supervisor);
    o->losses_before = losses_count(o->supervisor);

    o->phase = PHASE_WAITING;
    o->client->listening = !(o->verb->flags & VERB_QUIET);
    send_progress(o, xstrdup(""));
    call_begin(o);
}

/* Returns true for the commands that promise to keep the data. `heal --armed` ends a test, which may intend a loss. */
static bool keeps_data(const char *name, const json_t *request)
{
    if (FIELD(request, any_request, allow_loss)) return false;
    if (strcmp(name, "restart") == 0) return FIELD(request, restart_request, rolling);
    if (strcmp(name, "heal") == 0) return !FIELD(request, heal_request, armed);
    return strcmp(name, "up") == 0 || strcmp(name, "start") == 0;
}

void op_begin(struct command_client *c, const json_t *request)
{
    const char *name = FIELD(request, any_request, cmd);
    const struct op_type *verb = verb_named(name, request);
    if (!verb) {
        client_send(c, OBJECT(result_line, (end, name), (exit, EXIT_USAGE), (error, "there is no such command")));
        client_leave(c);
        return;
    }

    const char *call = FIELD(request, any_request, call);
    free(c->call);
    c->call = *call ? xstrdup(call) : NULL;
    make_current(c);
    running_follow(c->of->cluster);
    c->listening = !(verb->flags & VERB_QUIET);

    struct op *o = op_new(c, name, verb);
    o->line = xstrdup(FIELD(request, any_request, line));
    op_assign_to_test(o, request);
    o->keeps_data = keeps_data(name, request);
    if (o->fault && o->fault->verb.blocks && FIELD(request, any_request, no_wait)) o->caller = CALLER_WILL_LEAVE;
    o->request = json_incref((json_t *)request);
    if (call_begin(o)) op_arm(o, (long)FIELD_OR(request, any_request, timeout_ms, TIMEOUT_MS));
}

void op_begin_boot(struct command_client *c, const struct supervisor_options *options)
{
    const struct op_type *verb = c->of->cluster->attached ? &op_boot_attached : &op_boot;
    if (options->no_start) verb = &op_boot_no_start;
    struct op *o = op_new(c, verb->name, verb);
    o->keeps_data = c->of->booting = true;
    c->keeps_alive = options->ephemeral || options->foreground;
    if (call_begin(o)) op_arm(o, options->timeout_ms > 0 ? options->timeout_ms : TIMEOUT_MS);
}

/* Frees as much of an operation without a caller as the core allows. */
static void op_sweep(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (o->n_jobs) return;
    if (o->phase == PHASE_FINISHING_JOB && o->verb->drop) o->verb->drop(o);
    o->phase = PHASE_ENDED;
    if (lifecycle_mentions(&s->lifecycle, o)) return;

    if (s->acting == o) supervisor_act_for(s, NULL);
    list_remove(&o->link);
    free(o->error);
    free(o->note);
    json_decref(o->fields);
    json_decref(o->request);
    free(o->hint);
    for (size_t i = 0; i < o->n_advice; i++) advice_free(&o->advice[i].advice);
    free(o->advice);
    free(o->line);
    free(o->test);
    free(o->state);
    free(o);
}

void op_drop(struct op *o)
{
    struct event **events[] = {&o->deadline, &o->tick, &o->again};
    for (size_t i = 0; i < sizeof events / sizeof *events; i++) {
        if (*events[i]) event_free(*events[i]);
        *events[i] = NULL;
    }
    if (o->client->owner) o->supervisor->booting = false;
    o->client->op = NULL;
    o->client = NULL;
    o->phase = PHASE_FINISHING_JOB;
    list_remove(&o->link);
    list_append(&o->supervisor->former_ops, &o->link);
    op_withdraw(o);
    op_sweep(o);
}

/* The result of an operation depends on the check of a target's files, and the operation may change these files. */
static bool awaits_check(const struct op *o)
{
    targets_each(v, o) {
        if (v->data.check) return true;
    }
    return op_awaits_survey(o);
}

/* Returns true if the operation is complete. The events that `done` causes name the operation. */
static bool call_done(struct op *o)
{
    if (!o->verb->done || o->n_jobs || op_awaits_owner(o) || awaits_check(o)) return false;

    o->has_new_turn = false;
    supervisor_act_for(o->supervisor, o);
    bool is_done = o->verb->done(o);
    supervisor_act_for(o->supervisor, NULL);
    end_turn(o);
    return is_done;
}

void ops_end_iteration(struct supervisor *s)
{
    list_each_safe(l, &s->former_ops) op_sweep(list_entry(l, struct op, link));
    endings_end_iteration(s);
    list_each_safe(l, &s->ops) {
        struct op *o = list_entry(l, struct op, link);
        make_current(o->client);
        if (o->phase == PHASE_AWAITING_OWNER) {
            if (!op_awaits_owner(o)) begin_again(o);
        } else if (o->phase == PHASE_ASKING_STATUS) {
            if (status_answered(o)) op_end(o);
        } else if (o->phase == PHASE_CLOSING_PROBE) {
            if (!s->probe_is_closing) op_request_status(o);
        } else if (call_done(o)) {
            op_complete(o);
        } else if (o->caller == CALLER_WILL_LEAVE && has_begun(o)) {
            release_caller(o);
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
