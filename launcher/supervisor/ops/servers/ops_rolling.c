/* The variant of `restart` that is rolling, or that changes the servers (cluster/changes/member_change.h).
 *
 * The operation consists of steps. The job of a step stops its servers, changes them and starts them. The next step
 * waits until the ensemble is complete and acknowledges writes. With --rolling, each step has one server. Otherwise one
 * step has all targets. */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/changes/member_change.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/losses/start_order.h"
#include "launcher/supervisor/ops/interruption.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/ops/servers/ops_members.h"
#include "launcher/supervisor/ops/start_advice.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/secrets.h"
#include "launcher/system/text.h"
#include "os/clock.h"

enum progress { SERVER_STAYS, SERVER_WAITS, SERVER_STOPS, SERVER_STARTS, SERVER_DONE };

struct rolling {
    struct member_change change;
    bool one_by_one;
    char *description; /* of the change, " with tickTime=500"; "" if there is none */
    enum progress progress[MEMBERS_MOST];
    struct timeval timeout; /* of a step */
    struct bytes report;    /* a line for each complete step */
    json_t *steps;          /* the same for the last line, which owns it; NULL until the request is accepted */
    /* The present step. */
    int64_t since_us, unavailable_before_us;
    enum role role[MEMBERS_MOST]; /* before the restart */
};

static struct rolling *rolling(const struct op *o)
{
    return o->state;
}

static member_set servers_at(const struct op *o, enum progress progress)
{
    member_set set = 0;
    for (size_t i = 0; i < o->supervisor->n; i++)
        if (rolling(o)->progress[i] == progress) set |= member_bit((int)i);
    return set;
}

static size_t count(const struct op *o, enum progress progress)
{
    return (size_t)member_count(servers_at(o, progress));
}

static bool takes_rolling(const json_t *request)
{
    return FIELD(request, restart_request, rolling) || FIELD(request, restart_request, set) ||
           FIELD_HAS(request, restart_request, engine) || FIELD(request, restart_request, new_address);
}

/* --- checks before the first step --- */

/* Returns why a server cannot start without data, or NULL. A quorum that includes an empty server could elect a leader
 * that lacks acknowledged writes, so all other voters must be running. */
static char *emptying_problem(struct op *o, const struct server *v)
{
    const struct supervisor *s = o->supervisor;
    bool others = false;
    for (size_t i = 0; i < s->n; i++) {
        const struct server *other = &s->servers[i];
        if (other == v || other->member->membership != MEMBER_IN || other->member->observer) continue;
        if (o->target[i] && !rolling(o)->one_by_one)
            return xstrdup("a server that switches between zkserver and Apache ZooKeeper must copy its data from "
                           "running servers; add --rolling");
        if (other->state != SERVER_UP || !other->view.serving)
            return xasprintf("to switch between zkserver and Apache ZooKeeper, zoo%d must copy its data from the other "
                             "servers, but zoo%d does not serve clients; find out why: %s",
                             v->member->id, other->member->id, op_advise(o, "why %d", other->member->id));
        others = true;
    }
    return others ? NULL
                  : xasprintf("zoo%d would lose its data by switching between zkserver and Apache ZooKeeper, because "
                              "no other voter has a copy; copy the data with `export` and `import`",
                              v->member->id);
}

/* Returns why the restart is impossible, or NULL. The caller frees the text. */
static char *refusal(struct op *o)
{
    const struct supervisor *s = o->supervisor;
    const struct member_change *change = &rolling(o)->change;
    if (members_are_changing(s))
        return xasprintf("a membership change is not complete; to complete it: %s", op_advise(o, "up"));
    char *why = change->has_engine ? member_kind_missing(change->engine, change->home) : NULL;
    for (size_t i = 0; i < s->n && !why; i++) {
        const struct server *v = &s->servers[i];
        if (o->target[i]) why = member_change_refusal(s->cluster, v->member, change);
        if (o->target[i] && !why && member_change_empties(v->member, change)) why = emptying_problem(o, v);
    }
    if (why || !rolling(o)->one_by_one) return why;

    return op_start_refusal(o, &(struct start_request){.start = op_target_set(o), .policy = START_KEEP_DATA});
}

/* --- a step --- */

/* Returns the index of the next server. Servers that are down come first, because they add to the quorum. Among them,
 * those with the newest data come first. The leader comes last, so that there is only one election. */
static size_t next_server(struct op *o)
{
    struct supervisor *s = o->supervisor;
    const member_set waiting = servers_at(o, SERVER_WAITS);
    const struct start_decision data = start_order_preview(s, &(struct start_request){.start = waiting}).decision;
    const member_set first = data.winners & waiting ? data.winners : data.complete;

    const struct server *leader = leader_now(s), *down = NULL, *running = NULL;
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        if (rolling(o)->progress[i] != SERVER_WAITS) continue;

        if (v->state != SERVER_UP) {
            if (first & member_bit((int)i)) return i;
            if (!down) down = v;
        } else if (!running || running == leader) {
            running = v;
        }
    }
    return (size_t)((down ? down : running) - s->servers);
}

static void announce(struct op *o, const struct server *v)
{
    struct rolling *r = rolling(o);
    size_t before = count(o, SERVER_DONE), all = o->supervisor->n - count(o, SERVER_STAYS);
    struct bytes text = {0};
    bytes_printf(&text, "zoo%d restarts%s", v->member->id, r->description);
    if (r->one_by_one) bytes_printf(&text, " (%zu of %zu)", before + 1, all);
    SEND_EVENT(o->supervisor, TRACE_FAULT, r->since_us, NO_SERVER, (verb, o->name), (text, bytes_text(&text)),
               (targets, json_pack("[i]", v->member->id)));
    bytes_free(&text);
}

static void step_announce(void *arg)
{
    struct op *o = arg;
    struct supervisor *s = o->supervisor;
    struct rolling *r = rolling(o);
    r->since_us = clock_us();
    r->unavailable_before_us = s->unavailable_us;
    for (size_t i = 0; i < s->n; i++) {
        struct server *v = &s->servers[i];
        if (r->progress[i] != SERVER_STOPS) continue;
        announce(o, v);
        r->role[i] = supervise_alive(v->state) ? v->view.role : ROLE_NONE;
        if (v == leader_now(s)) outage_begin(s, r->since_us);
    }
}

/* Changes the servers of the step, which have no process. */
static bool step_change(void *arg, char **why)
{
    struct op *o = arg;
    struct supervisor *s = o->supervisor;
    for (size_t i = 0; i < s->n; i++) {
        if (rolling(o)->progress[i] != SERVER_STOPS) continue;
        unfinished_read(&s->servers[i]); /* before its data may be moved */
        member_change_add_undo(&s->servers[i].undo, s->servers[i].member, &rolling(o)->change);
        struct failure f = failure_new();
        if (!member_change_apply(s->cluster, i, &rolling(o)->change, &s->ports, &f)) {
            *why = failure_take_message(&f);
            return false;
        }
        relays_start(&s->relays, s->base, &s->links);
        rolling(o)->progress[i] = SERVER_STARTS;
    }
    return true;
}

static void step_begin(struct op *o)
{
    struct supervisor *s = o->supervisor;
    struct rolling *r = rolling(o);
    size_t next = next_server(o);
    op_begin_incident(o);
    if (o->deadline) event_add(o->deadline, &r->timeout);
    for (size_t i = 0; i < s->n; i++)
        if (r->progress[i] == SERVER_WAITS && (!r->one_by_one || i == next)) r->progress[i] = SERVER_STOPS;

    /* A rolling restart keeps the data. Otherwise the policy is that of a plain `restart`. A change of the engine moves
     * the data away, so lost writes are copied before it. */
    const member_set servers = servers_at(o, SERVER_STOPS);
    const struct job job = {.kind = JOB_CHANGE,
                            .servers = servers,
                            .signal = SUPERVISE_STOP,
                            .copies_first = true,
                            .start = {.start = servers, .policy = START_KEEP_DATA, .gives_up_absent = !r->one_by_one},
                            .starts_after_failure = true};
    op_submit(o, job, &(struct job_steps){.begin = step_announce, .act = step_change});
}

/* Returns false with o->error if a server of the step has exited, or if a server of an earlier step has crashed. */
static bool step_survives(struct op *o)
{
    /* The other servers of the step may exit for the same reason, and `why` must then find all of them. */
    for (size_t i = 0; i < o->supervisor->n; i++)
        if (rolling(o)->progress[i] == SERVER_STARTS && o->supervisor->servers[i].state == SERVER_STARTING) return true;

    for (size_t i = 0; i < o->supervisor->n; i++) {
        const struct server *v = &o->supervisor->servers[i];
        enum progress progress = rolling(o)->progress[i];
        if (v->state != SERVER_CRASHED || (progress != SERVER_STARTS && progress != SERVER_DONE)) continue;
        size_t left = count(o, SERVER_WAITS);
        struct bytes b = {0};
        bytes_printf(&b, "zoo%d exited after its restart%s: %s", v->member->id, rolling(o)->description,
                     server_exit_reason(v, "see its log"));
        if (left > 0) bytes_printf(&b, "; %zu server%s not restarted", left, left == 1 ? " was" : "s were");
        op_fail_with_hint(o, bytes_text(&b));
        return false;
    }

    for (size_t i = 0; i < o->supervisor->n && !o->error; i++)
        if (rolling(o)->progress[i] == SERVER_STARTS) o->error = op_overtaken(o, &o->supervisor->servers[i]);
    return !o->error;
}

/* Returns true if the servers of the step listen, and the ensemble has recovered as far as that is possible. */
static bool step_is_complete(struct op *o)
{
    struct supervisor *s = o->supervisor;
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        if (rolling(o)->progress[i] == SERVER_STARTS && (v->state != SERVER_UP || !v->view.ready)) return false;
    }
    return !quorum_is_possible(s) || (has_leader(s) && all_running_serve(s) && !outage_ends_soon(s));
}

static void put_step(struct bytes *b, const struct op *o, size_t at, int64_t took_us, int64_t unavailable_us)
{
    const struct server *v = &o->supervisor->servers[at];
    const struct rolling *r = rolling(o);
    bytes_printf(b, "zoo%d (%s): %s after ", v->member->id, r->role[at] == ROLE_NONE ? "down" : role_name(r->role[at]),
                 v->view.serving ? "serves" : "listens");
    put_duration(b, took_us);
    if (r->change.moves) bytes_printf(b, " at %s", v->member->client_host);
    if (!quorum_is_possible(o->supervisor)) {
        bytes_printf(b, "; there is no quorum");
    } else if (r->one_by_one) {
        bytes_printf(b, unavailable_us ? "; outage of " : "; no outage");
        if (unavailable_us) put_duration(b, unavailable_us);
    }
    bytes_u8(b, '\n');
}

/* An element of `steps` in the last line. */
struct rolling_step_object {
    int64_t id;
    const char *role;
    int64_t took_us, unavailable_us;
};

static void step_end(struct op *o)
{
    struct supervisor *s = o->supervisor;
    struct rolling *r = rolling(o);
    int64_t took_us = clock_us() - r->since_us, unavailable_us = s->unavailable_us - r->unavailable_before_us;
    for (size_t i = 0; i < s->n; i++) {
        if (r->progress[i] != SERVER_STARTS) continue;
        r->progress[i] = SERVER_DONE;
        put_step(&r->report, o, i, took_us, unavailable_us);
        json_array_append_new(rolling(o)->steps,
                              OBJECT(rolling_step_object, (id, s->servers[i].member->id), (role, role_name(r->role[i])),
                                     (took_us, took_us), (unavailable_us, unavailable_us)));
    }
}

/* --- the operation --- */

static char *describe_change(const json_t *request)
{
    const json_t *sets = FIELD(request, restart_request, set);
    const char *engine = FIELD(request, restart_request, engine);
    struct bytes b = {0};
    if (*engine) bytes_printf(&b, " with %s", engine);
    for (size_t i = 0; i < json_array_size(sets); i++) {
        char *line = secrets_masked_word("--set", json_string_value(json_array_get(sets, i)));
        bytes_printf(&b, "%s %s", b.len ? "," : " with", line);
        free(line);
    }
    if (FIELD(request, restart_request, new_address)) bytes_printf(&b, " at another address");
    return bytes_text(&b);
}

static bool begin_rolling(struct op *o, const json_t *request)
{
    enum { TIMEOUT_MS = 30000 };
    struct rolling *r = rolling(o);
    int64_t timeout_ms = FIELD_OR(request, any_request, timeout_ms, TIMEOUT_MS);
    char *why = NULL;
    r->one_by_one = FIELD(request, restart_request, rolling);
    r->timeout = (struct timeval){(time_t)(timeout_ms / 1000), (suseconds_t)(timeout_ms % 1000 * 1000)};
    member_change_free(&r->change);
    r->change = (struct member_change){0};
    if (!member_change_read(&r->change, request, &why)) {
        op_refuse(o, EXIT_USAGE, why);
        return false;
    }
    if (!op_begin_targets(o, request)) return false;
    if (!op_claim(o, 0, SCOPE_SETTINGS)) return true;
    if ((why = refusal(o))) {
        op_refuse(o, EXIT_REFUSED, why);
        return false;
    }
    for (size_t i = 0; i < o->supervisor->n; i++)
        if (o->target[i]) r->progress[i] = SERVER_WAITS;
    r->description = describe_change(request);
    r->steps = json_array();
    FIELD_SET(o->fields, result_line, steps, r->steps);
    if (r->change.settings.n)
        o->hint = xasprintf("the new setting stays in effect; find out how to revert it: %s",
                            op_advise_in(o, IN_HINT, "why"));
    return true;
}

/* Does all that is possible now. Returns true if the operation is complete or has failed. */
static bool advance(struct op *o)
{
    if (o->error) return true;
    if (count(o, SERVER_STARTS) > 0) {
        if (!step_survives(o)) return true;
        if (!step_is_complete(o)) return false;
        step_end(o);
    }
    if (count(o, SERVER_WAITS) == 0) return true;
    step_begin(o);
    return false;
}

static bool rolling_done(struct op *o)
{
    struct bytes *report = &rolling(o)->report;
    if (!advance(o)) return false;
    if (o->error) o->exit_code = EXIT_FAILED;
    if (!o->error) o->outcome = op_outcome_after(o, IMPACT_RESTORES);
    if (report->len) o->note = xasprintf("%.*s", (int)report->len - 1, (const char *)report->data);
    return true;
}

static void rolling_drop(struct op *o)
{
    struct rolling *r = rolling(o);
    member_change_free(&r->change);
    free(r->description);
    bytes_free(&r->report);
}

const struct op_type rolling_ops[] = {{"restart", begin_rolling, rolling_done, .flags = VERB_REPORT,
                                       .state_size = sizeof(struct rolling), .drop = rolling_drop,
                                       .takes = takes_rolling},
                                      {0}};
