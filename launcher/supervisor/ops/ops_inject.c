/* Operations that inject faults as launcher/cluster/faults describes them, and `heal`, which removes them. */
#include "launcher/supervisor/ops/ops_inject.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/faults/common/one_client.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/losses/recovery.h"
#include "launcher/supervisor/losses/start_order.h"
#include "launcher/supervisor/ops/damaged_servers.h"
#include "launcher/supervisor/ops/interruption.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/ops/start_advice.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"
#include "os/clock.h"

struct injecting *injecting(const struct op *o)
{
    assert(o->verb->flags & VERB_INJECTS);
    return o->state;
}

/* --- injection --- */

bool op_inject(struct op *o, const json_t *request)
{
    bool news = false;
    targets_each(v, o) news |= injected_request(&o->supervisor->faults, o->fault, server_index(v), request);
    return news;
}

void op_injected(struct op *o, const char *who, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    struct bytes line = {0};
    const struct server *leader = leader_now(s);
    injected_affect(&s->faults, &s->links);
    if (o->fault->cuts && leader && server_reach(leader) < voters_needed(s)) injecting(o)->epoch = leader->view.epoch;
    if (!o->messages.first) o->messages.first = s->message_id + 1;
    for (size_t i = 0; i < s->n && o->fault->act; i++)
        if (o->target[i]) server_message_fault(&s->servers[i], o->fault, request);
    fault_headline(&line, o->fault, who, request);
    char *text = bytes_text(&line);
    op_headline(o, "%s", text);
    free(text);
    faults_apply(s);
    o->messages.last = s->message_id;
}

static bool stores_fault(const struct fault *f, const json_t *request)
{
    json_t *faults = json_object();
    fault_store(f, faults, request);
    bool stores = fault_is_in(f, faults);
    json_decref(faults);
    return stores;
}

/* Returns true if the request only removes a fault. Sets *present if a target has it. */
static bool removes(const struct op *o, bool *present)
{
    for (size_t i = 0; i < o->supervisor->n; i++)
        *present |= o->target[i] && fault_is_in(o->fault, o->supervisor->faults.faults[i]);
    return !injecting(o)->lasts && !o->fault->act;
}

/* Marks the targets that must be restarted if they exit because of their present faults. */
static void prepare_revival(struct op *o)
{
    for (size_t i = 0; i < o->supervisor->n; i++)
        injecting(o)->revives[i] |= o->target[i] && !server_disk_works(&o->supervisor->servers[i]);
}

bool op_begin_fault(struct op *o, const json_t *request)
{
    const struct fault *f = o->fault;
    bool present = false;
    if (!(f->running ? op_begin_running(o, request) : op_begin_targets(o, request))) return false;
    if (!op_able_inside(o) || !op_able(o, f->needs)) return false;
    if (f->needs == ABLE_TO_LOSE_LINKS && o->supervisor->n == 1) {
        op_refuse(o, EXIT_REFUSED, xstrdup("the cluster has only one server, so there are no links to other servers"));
        return false;
    }
    injecting(o)->lasts = stores_fault(f, request);
    if (!f->cuts && removes(o, &present)) {
        if (f->none && !present) {
            char *example = xasprintf("%.*s", (int)strcspn(f->verb.examples, "#\n"), f->verb.examples);
            const char *command = op_suggest(o, advice_parse(o->supervisor->cluster->call, example));
            op_refuse(o, EXIT_REFUSED, xasprintf("%s: %s", f->none, command));
            free(example);
            return false;
        }
        injecting(o)->repairs = f->fatal;
        prepare_revival(o);
    }
    char *who = op_targets_text(o);
    bool news = op_inject(o, request);
    injecting(o)->ways = f->cuts ? f->cuts(request) : 0;
    if (news || !f->again)
        op_injected(o, who, request);
    else
        op_refuse(o, EXIT_REFUSED, xasprintf("%s: %s", f->again, who));
    free(who);
    return news || !f->again;
}

/* Restarts servers that exited because of their disk. A server can also exit after the fault was removed, because of an
 * earlier error. */
static void revive(struct op *o)
{
    struct supervisor *s = o->supervisor;
    struct start_request plan = {.policy = START_KEEP_DATA};
    for (size_t i = 0; i < s->n; i++) {
        if (!injecting(o)->revives[i] || !server_disk_failed(&s->servers[i])) continue;
        injecting(o)->revives[i] = false;
        if (!server_is_damaged(&s->servers[i])) plan.start |= member_bit((int)i);
    }
    if (!plan.start) return;

    /* A resumed server can fail before it receives the repair. The targets that needed its data then stayed down. */
    targets_each(v, o) {
        if (injecting(o)->returns && v->state == SERVER_DOWN && !server_is_damaged(v))
            plan.start |= s->lifecycle.refused & server_bit(v);
    }

    /* A server that the rule refuses stays crashed. `heal --all` then starts it together with the complete voters. */
    const member_set refused = start_order_preview(s, &plan).decision.refuse;
    plan.start &= ~refused;
    op_submit_start(o, plan);
}

bool ops_will_revive(const struct supervisor *s)
{
    list_each(l, &s->ops) {
        const struct op *o = list_entry(l, struct op, link);
        if (!(o->verb->flags & VERB_INJECTS) || o->phase != PHASE_WAITING) continue;
        for (size_t i = 0; i < s->n; i++)
            if (injecting(o)->revives[i] && server_disk_failed(&s->servers[i])) return true;
    }
    return false;
}

/* Returns true if all running targets serve, except those that cannot reach the leader. */
static bool targets_serve(struct op *o)
{
    struct supervisor *s = o->supervisor;
    const struct server *leader = leader_now(s);
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        if (!o->target[i] || !supervise_running(v->state) || v->view.serving) continue;
        bool apart = leader && !links_joined(&s->links, (size_t)(leader - s->servers), i);
        if (!apart || !v->view.ready) return false;
    }
    return true;
}

bool op_fault_done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    revive(o);
    if (o->n_jobs || o->has_failed) return o->has_failed;
    if (!messages_answered(s)) return false;
    if (injecting(o)->repairs && quorum_is_possible(s) && (!targets_serve(o) || outage_ends_soon(s))) return false;
    for (size_t i = 0; i < s->n && o->error; i++)
        if (o->target[i]) injected_heal(&s->faults, i, o->name); /* no target keeps a fault that one has refused */
    if (o->error) faults_apply(s);
    bool has_hit_nobody = FIELD_OR(o->fields, result_line, dropped, -1) == 0 && !injecting(o)->lasts;
    if (has_hit_nobody && !o->error) op_missed(o, "no client connection was closed");
    if (injecting(o)->ways && !o->error) return op_cut_done(o, injecting(o)->ways);
    o->outcome = OUTCOME_DONE;
    return true;
}

/* --- heal --- */

/* Heals the faults that belong to no server, and appends their owners. Returns true if there were any. */
static bool heal_others(struct op *o, const char *only, struct bytes *who)
{
    struct injected *all = &o->supervisor->faults;
    bool any = false;
    for (size_t i = 0; fault_list[i]; i++) {
        const struct fault *f = fault_list[i];
        if (!fault_is_in(f, all->faults[WHOLE_CLUSTER]) || (*only && strcmp(only, f->verb.name) != 0)) continue;
        bytes_printf(who, "%s%s", who->len ? ", " : "", f->owner);
        any = true;
    }
    injected_heal(all, WHOLE_CLUSTER, only);
    return any;
}

/* Reports the targets. If the fault is reverted automatically, also reports which one it was and how long it lasted. */
static void put_headline(struct op *o, const json_t *request, const char *who)
{
    struct bytes b = {0};
    const char *only = FIELD(request, heal_request, only);
    bool has_absent = false;
    targets_each(v, o) has_absent |= supervise_down(v->state);
    bytes_printf(&b, "%s: %s", has_absent ? "faults removed" : "healed", who);
    if (*only) bytes_printf(&b, "; `%s` was reverted after ", only);
    if (*only) put_duration(&b, FIELD(request, heal_request, after_us));
    char *text = bytes_text(&b);
    op_headline(o, "%s", text);
    free(text);
}

/* Refuses the operation, because there is nothing to heal. */
static void refuse_whole(struct op *o, const char *who)
{
    struct bytes b = {0};
    json_t *all = cluster_json(o->supervisor, 0), *lines = FIELD(all, status_server, faults);
    for (size_t i = 0; i < json_array_size(lines); i++)
        bytes_printf(&b, "%s%s", i ? "; " : "", json_string_value(json_array_get(lines, i)));
    json_decref(all);
    op_nothing(o, b.len ? xasprintf("%s has no injected faults; faults elsewhere in the cluster: %.*s", who,
                                    SLICE_ARG(bytes_slice(&b)))
                        : xstrdup("there are no faults to heal"));
    bytes_free(&b);
}

/* Removes all faults of a server, or the one that a request of --for names. */
static void heal_server(struct op *o, size_t server, const json_t *request)
{
    const char *only = FIELD(request, heal_request, only), *client = FIELD(request, heal_request, client);
    const struct fault *f = fault_find(only);
    if (*client && f && f->clients_field)
        one_client_remove(o->supervisor->faults.faults[server], f->clients_field, client);
    else
        injected_heal(&o->supervisor->faults, server, only);
}

static bool is_away(const struct server *v)
{
    return v->member->membership == MEMBER_IN && (v->state == SERVER_PAUSED || supervise_down(v->state));
}

/* Makes the servers that `heal` must resume or start the only targets. Returns false if there are none. */
static bool choose_returning(struct op *o, bool all)
{
    struct supervisor *s = o->supervisor;
    const struct recovering *recovery = &injecting(o)->recovery;
    bool away[MEMBERS_MOST] = {false};
    for (size_t i = 0; i < s->n; i++) {
        /* Outside TARGET, a disk fault remains, and would make its server exit again. */
        const struct server *v = &s->servers[i];
        bool is_needed = recovery->has_all_servers && server_disk_works(v);
        away[i] = (all || o->target[i] || is_needed || recovery->stopped & server_bit(v)) && is_away(v);
    }
    if (!memchr(away, true, s->n)) return false;

    memcpy(o->target, away, sizeof o->target);
    return true;
}

static bool has_damaged(const struct op *o, bool all)
{
    for (size_t i = 0; i < o->supervisor->n; i++)
        if ((all || o->target[i]) && server_is_damaged(&o->supervisor->servers[i])) return true;
    return false;
}

/* Returns true if `heal TARGET` has stopped servers. The faults that remain may cut them off from the newest data. */
static bool may_leave_down(const struct recovering *recovery)
{
    return recovery->named && recovery->stopped;
}

/* Resumes or starts the intact targets. Returns false with o->error if that would lose data. If a target is damaged,
 * the refused servers only stay down, and op_recover() continues. */
static bool return_servers(struct op *o)
{
    struct start_request plan = {.policy = START_KEEP_DATA};
    targets_each(v, o) {
        if (v->state == SERVER_PAUSED)
            plan.resume |= server_bit(v);
        else if (!server_is_damaged(v))
            plan.start |= server_bit(v);
    }
    if (!op_claim(o, op_target_set(o) & ~plan.resume, SCOPE_SERVERS)) return true;

    injecting(o)->returns = true;
    struct recovering *recovery = &injecting(o)->recovery;
    recovery->has_started = !op_must_plan(o, recovery);
    bool starts_some = has_damaged(o, false) || !recovery->has_started || may_leave_down(recovery);
    char *refusal = starts_some ? NULL : op_start_refusal(o, &plan);
    if (refusal) return op_refuse(o, EXIT_REFUSED, refusal);

    char *who = op_targets_text(o);
    op_headline(o, "healing: %s", who);
    free(who);

    if (recovery->has_started) op_submit_start(o, plan);
    return true;
}

/* Chooses the servers of TARGET. A word such as `follower` keeps its first meaning while the command makes its plan. */
static bool choose_named(struct op *o, const json_t *request)
{
    struct recovering *recovery = &injecting(o)->recovery;
    if (recovery->faults == FAULTS_UNCHECKED) {
        if (!op_begin_targets(o, request)) return false;
        recovery->named = op_target_set(o);
    }
    for (size_t i = 0; i < o->supervisor->n; i++) o->target[i] = (recovery->named & member_bit((int)i)) != 0;
    return true;
}

static bool begin_heal(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    const char *target = FIELD(request, heal_request, target), *only = FIELD(request, heal_request, only);
    const struct fault *one = fault_find(only);
    bool all = !*target || strcmp(target, "all") == 0, any = false;
    for (size_t i = 0; i < s->n && all; i++) o->target[i] = !(one && one->owner) && injected_any(&s->faults, i);
    if (!all && !choose_named(o, request)) return false;
    for (size_t i = 0; i < s->n; i++) any |= o->target[i] && injected_any(&s->faults, i);

    struct recovering *recovery = &injecting(o)->recovery;
    recovery->accepts_loss = FIELD(request, heal_request, accept_loss);
    recovery->accepts_emptying = FIELD(request, any_request, allow_loss);
    recovery->has_all_servers |= all;
    if (any && FIELD(request, heal_request, processes) && recovery->faults == FAULTS_UNCHECKED &&
        op_may_elect_blindly(o)) {
        recovery->faults = FAULTS_AWAIT_PLAN;
        return true;
    }

    struct bytes text = {0};
    op_put_targets(&text, o);
    if ((!one || one->fatal) && !recovery->stopped) prepare_revival(o);
    for (size_t i = 0; i < s->n; i++)
        if (o->target[i]) heal_server(o, i, request);
    if (all) any |= heal_others(o, only, &text);

    char *who = bytes_text(&text);
    if (any) {
        faults_apply(s);
        put_headline(o, request, who); /* after the change, because it lists the links that are still cut */
        revive(o);
    }

    /* A script may remove a network fault while a server is down on purpose. So without --all, processes come back only
     * if the command would otherwise do nothing, or if a recovery needs their data. */
    any |= injecting(o)->has_healed;
    injecting(o)->has_healed = any;

    /* A whole recovery must know each damaged disk. */
    recovery->awaits_load = recovery->has_all_servers && recovery->faults == FAULTS_MAY_END && op_finds_loading(o);
    if (recovery->awaits_load) {
        free(who);
        return true;
    }

    bool may_return = any ? FIELD(request, heal_request, all) : FIELD(request, heal_request, processes);
    may_return |= FIELD(request, heal_request, processes) && (has_damaged(o, all) || (all && recovery_is_needed(s)));
    bool returns = (may_return || recovery->stopped) && choose_returning(o, all);

    /* The owner for which the command has waited may have started the servers. They must still serve. */
    bool has_effect = any || o->turn;
    if (!returns && !has_effect) refuse_whole(o, who);
    free(who);
    return returns ? return_servers(o) : has_effect;
}

bool op_settled(struct op *o)
{
    bool all = true;
    op_types_each(t) all &= !t->settled || t->settled(o);
    return all;
}

const char *op_advise_heal(struct op *o)
{
    if (start_order_needs_why(o->supervisor)) return op_advise(o, "why");

    const struct supervisor *s = o->supervisor;
    bool has_faults = injected_any(&s->faults, WHOLE_CLUSTER), has_away = false;
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        bool is_revived = server_disk_failed(v) && !server_disk_works(v);
        has_faults |= injected_any(&s->faults, i);
        has_away |= is_away(v) && !is_revived;
    }
    return has_faults && has_away ? op_advise_in(o, IN_NOTE, "heal --all") : op_advise_in(o, IN_NOTE, "heal");
}

/* Lets begin_heal() remove the faults when that is safe. Returns true if the operation has failed instead. */
static bool await_plan(struct op *o)
{
    if (!o->error && !op_secure_plan(o)) return false;
    if (o->error) return true;

    injecting(o)->recovery.faults = FAULTS_MAY_END;
    op_begin_again(o);
    return false;
}

/* Returns the servers that the rule for starts has left down, unless that fails the command. */
static member_set left_down(const struct op *o)
{
    const struct supervisor *s = o->supervisor;
    member_set down = 0;
    for (const struct server *v = s->servers; v < s->servers + s->n; v++)
        if (is_away(v)) down |= server_bit(v);
    return may_leave_down(&injecting(o)->recovery) ? down & s->lifecycle.refused : 0;
}

static bool heal_done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (injecting(o)->recovery.faults == FAULTS_AWAIT_PLAN) return await_plan(o);
    if (injecting(o)->recovery.awaits_load) {
        if (!op_finds_loading(o)) op_begin_again(o);
        return false;
    }
    revive(o);
    if (o->n_jobs || o->has_failed) return o->has_failed;
    if (injecting(o)->returns && !op_recover(o)) return false;
    op_excuse_loss(o, &injecting(o)->recovery);

    const member_set refused = left_down(o);
    for (size_t i = 0; i < s->n; i++) o->target[i] &= !(refused & member_bit((int)i));
    if (injecting(o)->returns && op_targets_failed(o)) return true;
    if (injecting(o)->returns && !op_targets_reported(o)) return false;
    if (!messages_answered(s) || !op_settled(o)) return false;
    const struct server *leader = leader_now(s);
    struct bytes b = {0};
    o->outcome = op_outcome_after(o, IMPACT_RESTORES);
    if (o->outcome == OUTCOME_NO_QUORUM) {
        bytes_printf(&b, "writes are still unavailable: no server can reach ");
        put_votes(&b, s, voters_needed(s));
        if (refused) bytes_printf(&b, "\nto fix: %s", op_advise_heal(o));
        o->note = bytes_text(&b);
        return true;
    }
    if (!has_leader(s) || (leader && server_reach(leader) < voters_needed(s)) || outage_ends_soon(s)) return false;
    if (!all_connected_serve(s)) return op_finds_excluded(o);
    if (injecting(o)->returns) {
        bytes_printf(&b, "healed: ");
        op_put_targets(&b, o);
        bytes_printf(&b, "\n");
    }
    bytes_printf(&b, "leader zoo%" PRId64 ", ", leader_id(s));
    put_votes(&b, s, leader ? server_reach(leader) : voters_joined(s));
    bytes_printf(&b, " connected after ");
    put_duration(&b, clock_us() - o->since_us);
    o->note = bytes_text(&b);
    return true;
}

static char *heal_missing(const struct op *o)
{
    bool is_changing = o->n_jobs > 0 && injecting(o)->recovery.changed;
    return is_changing ? xstrdup("the damaged data are still being salvaged or moved") : NULL;
}

const struct op_type inject_ops[] = {{"heal", begin_heal, heal_done, OP_INJECTING, .missing = heal_missing}, {0}};
