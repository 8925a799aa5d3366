/* Carries out the plan of a recovery for `heal` (history/losses/recovery_plan.h).
 *
 * One job has all steps. It is submitted in the loop iteration in which the surveys were found current, and only when
 * its servers have no process, so nothing can come between the plan and its steps. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/history/losses/recovery_advice.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/losses/recovery.h"
#include "launcher/supervisor/losses/recovery_steps.h"
#include "launcher/supervisor/losses/start_order.h"
#include "launcher/supervisor/ops/damaged_servers.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/status.h"

/* The field of the last line of `heal`. */
struct repair_result {
    json_t *moved;
};

static struct recovering *recovering(const struct op *o)
{
    return &injecting(o)->recovery;
}

/* --- the job --- */

static bool record_changes(void *arg, char **why)
{
    (void)why;
    struct op *o = arg;
    recovery_steps_record(o->supervisor, &recovering(o)->plan);
    return true;
}

static json_t *change_files(const void *arg, char **why)
{
    const struct op *o = arg;
    return recovery_steps_run(o->supervisor, &recovering(o)->plan, why);
}

static bool report_changes(void *arg, const json_t *result, char **why)
{
    struct op *o = arg;
    const json_t *steps = FIELD(result, repair_work, steps);
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const json_t *step = json_array_get(steps, i);
        struct server *v = server_by_id(o->supervisor, FIELD(step, repair_step, server));
        op_report_step(o, v, xstrdup(FIELD(step, repair_step, text)));
        if (recovering(o)->plan.rebuilt & server_bit(v)) start_record_emptied(o->supervisor->cluster, v->member->id);
        if (!FIELD_HAS(step, repair_step, folder)) continue;

        losses_after_copy(v);
        if (!FIELD(o->fields, repair_result, moved)) FIELD_SET(o->fields, repair_result, moved, json_array());
        json_array_append_new(FIELD(o->fields, repair_result, moved),
                              field_from_text(FIELD(step, repair_step, folder)));
    }

    if (*FIELD(result, repair_work, error)) *why = xstrdup(FIELD(result, repair_work, error));
    return !*why;
}

/* used: the servers of the job. */
static struct start_request request_for(const struct op *o, member_set used)
{
    const member_set left_out = recovering(o)->postponed;
    struct start_request request = {
        .start = used, .policy = START_KEEP_DATA, .gives_up_absent = used && recovering(o)->plan.unknown};
    targets_each(v, o) {
        if (v->state == SERVER_PAUSED)
            request.resume |= server_bit(v);
        else if (supervise_down(v->state) && !server_is_damaged(v))
            request.start |= server_bit(v) & ~left_out;
    }
    return request;
}

static bool has_consent(const struct recovering *r)
{
    return r->accepts_loss || (r->accepts_emptying && r->plan.was_only_emptied);
}

static void accept_loss(struct op *o)
{
    struct recovering *r = recovering(o);
    if (r->accepts_loss && r->plan.loss == RECOVERY_LOSES)
        r->accepted = ledger_of(o->supervisor)->verdicts.lost + r->plan.lost;
    if (r->accepts_loss && r->plan.loss == RECOVERY_MAY_LOSE) r->accepted = INT64_MAX;
    r->promises_data |= o->keeps_data;
}

/* described: the plan as JSON. used: the servers of its steps, apart from those that only get a higher epoch. */
static void submit(struct op *o, const json_t *described, member_set used)
{
    struct recovering *r = recovering(o);
    json_t *sentences = used || r->accepts_loss ? recovery_sentences(described) : NULL;
    for (size_t i = 0; i < json_array_size(sentences); i++)
        op_report_step(o, NULL, xstrdup(json_string_value(json_array_get(sentences, i))));
    json_decref(sentences);

    if (r->plan.repeats_zxids)
        op_report_step(o, NULL,
                       xstrdup("the servers will refuse a client that has seen a later zxid; restart such clients"));
    accept_loss(o);

    /* The rule for starts would wait for the data of a server that the plan does not use. */
    r->postponed = used ? r->plan.unknown & op_target_set(o) : 0;
    r->changed |= used;
    r->has_started = true;

    const struct job job = {
        .kind = JOB_CHANGE, .servers = used | r->plan.raised, .signal = SUPERVISE_STOP, .start = request_for(o, used)};
    if (job.servers)
        op_submit(o, job, &(struct job_steps){.act = record_changes, .run = change_files, .take = report_changes});
    else
        op_submit_start(o, job.start);
}

/* --- the decision --- */

static member_set servers_where(const struct supervisor *s, bool (*holds)(const struct server *v))
{
    member_set set = 0;
    for (const struct server *v = s->servers; v < s->servers + s->n; v++)
        if (holds(v)) set |= server_bit(v);
    return set;
}

static bool has_process(const struct server *v)
{
    return supervise_alive(v->state) && v->state != SERVER_DEFERRED;
}

static bool is_up(const struct server *v)
{
    return v->state == SERVER_UP;
}

static bool is_starting(const struct server *v)
{
    return v->state == SERVER_STARTING;
}

static bool is_loading(const struct server *v)
{
    return is_starting(v) || v->state == SERVER_RESTARTING;
}

static bool is_alive(const struct server *v)
{
    return supervise_alive(v->state);
}

static bool is_guarded(const struct server *v)
{
    return !member_has_managed_data(v->member);
}

/* Returns true if the command may take each step of a plan without a leader. */
static bool is_allowed(const struct op *o, member_set used)
{
    const struct supervisor *s = o->supervisor;
    const struct recovering *r = recovering(o);
    if (r->plan.lacks_quorum || (r->plan.loss != RECOVERY_KEEPS_ALL && !has_consent(r))) return false;
    if (recovery_plan_changes(&r->plan) & servers_where(s, is_guarded)) return false;
    if (r->has_all_servers) return true;

    const member_set targets = op_target_set(o), serving = targets | servers_where(s, is_up) | s->cluster->unlisted;
    bool has_source = !(member_bit(r->plan.source) & ~serving);
    return !(used & ~targets) && has_source && is_quorum(&s->cluster->quorum, serving & ~r->plan.unknown);
}

static void refuse(struct op *o)
{
    /* A loss is the whole reason. */
    struct bytes text = {0};
    targets_each(v, o) {
        if (!server_is_damaged(v) || recovering(o)->plan.loss != RECOVERY_KEEPS_ALL) continue;
        bytes_printf(&text, "%s", text.len ? "; " : "");
        damaged_server_put(&text, v);
    }

    o->error = text.len ? bytes_text(&text) : NULL;
    o->outcome = op_outcome_after(o, IMPACT_RESTORES);
    op_fail_with_plan(o);
}

/* An election without a write loses it, even if no disk needs a change. */
static bool lacks_consent(const struct op *o)
{
    const struct recovering *r = recovering(o);
    return r->plan.lost > 0 && !has_consent(r) && !disks_begin_new_history(o->supervisor);
}

/* The links that `heal TARGET` leaves cut can give an emptied server a quorum with voters that lag. Sets *rivals to the
 * voters that must restart with it, so that they wait for the leader. Returns false if it could not start anyway.
 * needed: the servers that the steps of the plan stop. */
static bool can_start_emptied(const struct op *o, member_set needed, member_set *rivals)
{
    struct supervisor *s = o->supervisor;
    const struct recovering *r = recovering(o);
    const member_set wanted = needed | (op_target_set(o) & ~servers_where(s, is_up) & ~servers_where(s, is_loading));
    const struct start_scene scene = start_order_after_plan(s, &r->plan, wanted);

    *rivals = start_find_rivals(&scene, wanted);
    return *rivals || !(start_decide(&scene, wanted, START_KEEP_DATA).refuse & r->plan.rebuilt);
}

/* Returns false if the operation must wait, and decide again afterwards. */
static bool carry_out(struct op *o, const json_t *described)
{
    struct supervisor *s = o->supervisor;
    struct recovering *r = recovering(o);
    struct recovery_plan *plan = &r->plan;

    /* Under a leader, each server can be rebuilt without the others. */
    bool is_led = !FIELD_HAS(described, status_recovery, source);
    if (is_led) plan->rebuilt &= op_target_set(o) & ~servers_where(s, is_guarded) & ~r->changed;

    /* The files of a source must not change while they are copied. */
    const member_set source = plan->receiver != RECOVERY_NOBODY ? member_bit(plan->source) : 0;
    const member_set used = recovery_plan_changes(plan) | source;

    bool only_starts = !is_led && !used && !r->has_started && !lacks_consent(o);
    bool may_proceed = is_led ? used || !r->has_started : only_starts || (used && is_allowed(o, used));
    if (!may_proceed) {
        refuse(o);
        return true;
    }

    /* A new history may begin with any epoch. A server that stays down cannot become leader. */
    plan->raised &= used | op_target_set(o) | servers_where(s, has_process);
    if (!used && disks_begin_new_history(s)) plan->raised = plan->repeats_zxids = 0;

    /* A command that has stopped servers must continue, because only its job starts them again. */
    member_set rivals = 0;
    const bool may_be_refused = r->named && !is_led && plan->rebuilt;
    if (may_be_refused && !can_start_emptied(o, used | plan->raised, &rivals) && !r->stopped) {
        refuse(o);
        return true;
    }

    const member_set needed = used | plan->raised | rivals;
    if (!op_claim(o, needed | op_target_set(o), SCOPE_SERVERS)) return false;
    r->stopped |= rivals;
    for (size_t i = 0; i < s->n; i++) o->target[i] |= (needed & member_bit((int)i)) != 0;
    const member_set running = needed & servers_where(s, has_process);
    if (running) {
        /* The next plan must start these servers again, even if it needs no step. */
        r->has_started = false;
        op_submit(o, (struct job){.kind = JOB_CHANGE, .servers = running, .signal = SUPERVISE_STOP}, NULL);
    } else {
        submit(o, described, used);
    }
    return false;
}

/* --- the end of the faults --- */

/* Describes the voters and their links as they will be when the command has removed its faults. */
static struct electorate electorate_after(const struct op *o)
{
    const struct supervisor *s = o->supervisor;
    const member_set named = recovering(o)->named;
    struct electorate e = {&s->cluster->quorum, recovery_voting(s), s->cluster->unlisted, {0}};
    if (!named) return e;

    /* A server that has exited because of its disk stays down unless it is a target. */
    e.voting &= named | servers_where(s, is_alive);

    struct links after = {.n = s->n};
    injected_cut_after(&s->faults, named, &after);
    for (size_t a = 0; a < s->n; a++) {
        for (size_t b = 0; b < s->n; b++)
            if (!links_joined(&after, a, b)) e.apart[a] |= member_bit((int)b);
    }
    return e;
}

/* Returns the servers whose stop would take long, or would fail another command such as `lose-data --no-wait`. The rule
 * for starts counts their votes, which is not true for a server whose process has yet to start. */
static member_set busy_servers(const struct op *o)
{
    const struct supervisor *s = o->supervisor;
    member_set awaited = 0;
    list_each(link, &s->ops) {
        /* NOLINTNEXTLINE(bugprone-casting-through-void): the cast of an intrusive list */
        const struct op *other = list_entry(link, struct op, link);
        if (other != o) awaited |= op_target_set(other);
    }
    return servers_where(s, is_starting) | (awaited & servers_where(s, is_up));
}

/* Returns true if the user's choice between two whole histories takes precedence over the plan. The rule for starts
 * then protects the data, and `why` has the commands. */
static bool is_left_to_user(struct supervisor *s)
{
    const struct lineage_sides sides = disks_sort(s);
    return (sides.with_lost | sides.outranking) && !recovery_damaged(s) && !recovery_misses_write(s);
}

/* --- public functions --- */

bool op_may_elect_blindly(const struct op *o)
{
    struct supervisor *s = o->supervisor;
    const member_set named = recovering(o)->named;

    /* An election does not depend on the faults of clients, nor on those of a server that takes no part in it. */
    member_set freed = named ? 0 : ~(member_set)0;
    for (size_t i = 0; i < s->n; i++)
        if (!injected_only_at_clients(&s->faults, i)) freed |= named & member_bit((int)i);

    const struct electorate after = electorate_after(o);
    return (recovery_electors(&after) & freed) && recovery_may_be_needed(s);
}

bool op_finds_loading(const struct op *o)
{
    return servers_where(o->supervisor, is_loading) != 0;
}

bool op_secure_plan(struct op *o)
{
    struct supervisor *s = o->supervisor;
    struct recovering *r = recovering(o);
    if (r->stopped || !op_may_elect_blindly(o)) return true;
    if (recovery_survey(s) != RECOVERY_HAS_FACTS) return false;

    json_decref(recovery_decide(s, &r->plan));
    const member_set changes = recovery_plan_changes(&r->plan);
    const bool is_unproven = changes && r->plan.loss != RECOVERY_KEEPS_ALL && !has_consent(r);
    if ((lacks_consent(o) || is_unproven) && !is_left_to_user(s)) {
        /* The files of a loading server may be unreadable for a moment, and may have the missing writes. */
        if (op_finds_loading(o)) return false;

        o->error = xstrdup("no fault was removed, because the servers could then elect a leader");
        o->outcome = op_outcome_after(o, IMPACT_RESTORES);
        op_fail_with_plan(o);
        return true;
    }

    accept_loss(o);
    const struct electorate after = electorate_after(o);
    const member_set spoilers = recovery_spoilers(&r->plan, &after, busy_servers(o));
    if (!spoilers) return true;
    if (!op_claim(o, spoilers, SCOPE_SERVERS)) return false;

    /* The stopped servers can copy the data of a fit voter. Without one, they need the whole recovery. */
    const member_set fit = after.voting & ~r->plan.unfit & ~r->plan.rebuilt;
    r->has_all_servers |= !fit || (spoilers & r->plan.rebuilt);
    r->stopped = spoilers;

    const member_set running = spoilers & servers_where(s, is_alive);
    if (running) op_submit(o, (struct job){.kind = JOB_CHANGE, .servers = running, .signal = SUPERVISE_STOP}, NULL);
    return !running;
}

bool op_must_plan(struct op *o, const struct recovering *r)
{
    struct supervisor *s = o->supervisor;
    if (quorum_is_possible(s)) return false;
    if (op_damaged_targets(o)) return true;
    return r->has_all_servers && (recovery_misses_write(s) || (recovery_may_be_needed(s) && !is_left_to_user(s)));
}

bool op_recover(struct op *o)
{
    struct recovering *r = recovering(o);
    if (r->postponed) {
        if (recovery_prepare(o->supervisor) == RECOVERY_AWAITS_ELECTION) return false;
        op_submit_start(o, (struct start_request){.start = r->postponed, .policy = START_KEEP_DATA});
        r->postponed = 0;
        return false;
    }

    /* A target that is starting may still report damage. The crash of another one must not end the command before. */
    bool has_starting = op_any_target_is(o, SERVER_STARTING);
    if (has_starting && op_any_target_is(o, SERVER_CRASHED)) return false;
    if (r->has_started && !(op_damaged_targets(o) & ~r->changed)) return true;
    if (has_starting || recovery_prepare(o->supervisor) != RECOVERY_HAS_FACTS) return false;

    json_t *described = recovery_decide(o->supervisor, &r->plan);
    bool is_over = carry_out(o, described);
    json_decref(described);
    return is_over;
}

void op_excuse_loss(struct op *o, const struct recovering *r)
{
    if (!r->accepted) return;
    losses_judge(o->supervisor);
    o->keeps_data = r->promises_data && ledger_of(o->supervisor)->verdicts.lost > r->accepted;
}
