/* Carries out the plan of a recovery for `heal` (history/losses/recovery_plan.h).
 *
 * One job has all steps. It is submitted in the loop iteration in which the surveys were found current, and only when
 * its servers have no process, so nothing can come between the plan and its steps. The steps of the source come first,
 * and each leaves the longest history readable. So after an interruption, the next plan keeps the same writes. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/file_damage.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/cluster/status_fields.h"
#include "launcher/disks/disk_repair.h"
#include "launcher/history/why/recovery_advice.h"
#include "launcher/supervisor/ops/damaged_servers.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/losses.h"
#include "launcher/supervisor/process/recovery.h"
#include "launcher/supervisor/process/status.h"

/* The field of the last line of `heal`. */
struct repair_result {
    json_t *moved;
};

/* The result of the job's child process, and one of its steps. */
struct repair_work {
    json_t *steps; /* those before the first failure */
    const char *error;
};

struct repair_step {
    int64_t server;
    const char *folder, *text;
};

static struct recovering *recovering(const struct op *o)
{
    return &injecting(o)->recovery;
}

/* --- the steps, in the child process --- */

/* Frees the folder and the text. */
static void add_step(json_t *steps, const struct server *v, char *folder, char *text)
{
    json_array_append_new(steps, OBJECT(repair_step, (server, v->member->id), (folder, folder), (text, text)));
    free(folder);
    free(text);
}

static bool salvage(json_t *steps, const struct server *v, int64_t planned, char **why)
{
    int64_t zxid;
    char *folder;
    if (!disk_salvage(member_engine_disk(v->member), &zxid, &folder, why)) return false;

    add_step(steps, v, folder,
             xasprintf("salvaged the data of zoo%d up to zxid 0x%" PRIx64 "; the originals are in %s", v->member->id,
                       (uint64_t)zxid, folder));
    if (zxid < planned) *why = xasprintf("the files of zoo%d have changed during the salvage", v->member->id);
    return zxid >= planned;
}

/* source: the server whose files it gets, or NULL. */
static bool replace(json_t *steps, const struct server *v, const struct server *source, char **why)
{
    const struct disk_place place = member_engine_disk(v->member);
    const char *kind = server_is_damaged(v) ? "damaged data" : "data";
    char *folder;
    bool ok = source ? disk_replace(place, member_engine_disk(source->member), &folder, why)
                     : disk_set_aside(place, &folder, why);

    const int id = v->member->id;
    if (folder) add_step(steps, v, folder, xasprintf("moved the %s of zoo%d to %s", kind, id, folder));
    if (ok && source) add_step(steps, v, NULL, xasprintf("copied the data of zoo%d to zoo%d", source->member->id, id));
    return ok;
}

static bool raise_epochs(json_t *steps, const struct op *o, member_set servers, char **why)
{
    const int64_t epoch = recovering(o)->plan.epoch;
    targets_each(v, o) {
        if (!(servers & server_bit(v))) continue;
        if (!disk_raise_epoch(member_engine_disk(v->member), epoch, why)) return false;

        /* The lines about a salvage or a rebuild already report a change of these files. */
        if (recovery_plan_changes(&recovering(o)->plan) & server_bit(v)) continue;
        add_step(steps, v, NULL,
                 xasprintf("raised the accepted epoch of zoo%d to %" PRId64 ", so that clients can reconnect",
                           v->member->id, epoch));
    }
    return true;
}

static json_t *change_files(const void *arg, char **why)
{
    const struct op *o = arg;
    const struct recovery_plan *plan = &recovering(o)->plan;
    const struct server *servers = o->supervisor->servers;
    json_t *steps = json_array();

    bool ok = !plan->salvages || salvage(steps, &servers[plan->source], plan->zxid, why);
    if (ok && plan->receiver != RECOVERY_NOBODY)
        ok = replace(steps, &servers[plan->receiver], &servers[plan->source], why);
    if (ok) ok = raise_epochs(steps, o, plan->raised & ~plan->rebuilt, why);
    for (size_t i = 0; i < o->supervisor->n && ok; i++)
        if (plan->rebuilt & member_bit((int)i)) ok = replace(steps, &servers[i], NULL, why);
    if (ok) ok = raise_epochs(steps, o, plan->raised & plan->rebuilt, why);
    return OBJECT(repair_work, (steps, steps), (error, *why));
}

/* --- the job --- */

/* The ledger learns of the changes first, because the supervisor may not survive them. */
static bool record_changes(void *arg, char **why)
{
    (void)why;
    struct op *o = arg;
    const struct recovery_plan *plan = &recovering(o)->plan;

    /* The verdict counts only the writes that the ledger lists. */
    const bool gives_up_unknown = plan->loss == RECOVERY_MAY_LOSE && recovery_plan_changes(plan);
    if (gives_up_unknown) ledger_of(o->supervisor)->verdicts.is_partial = true;

    targets_each(v, o) {
        if (!(recovery_plan_changes(plan) & server_bit(v))) continue;

        unfinished_read(v);
        losses_before_deletion(v);
        bool is_source = plan->source == (int)server_index(v);
        if (is_source)
            losses_after_damage(v);
        else
            losses_after_deletion(v);
        if (plan->salvages && !(plan->rebuilt & server_bit(v))) losses_after_salvage(v);
    }
    return true;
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

static bool is_loading(const struct server *v)
{
    return v->state == SERVER_STARTING || v->state == SERVER_RESTARTING;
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

    const member_set needed = used | plan->raised;
    if (!op_claim(o, needed | op_target_set(o), SCOPE_SERVERS)) return false;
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

/* --- public functions --- */

bool op_secure_plan(struct op *o)
{
    struct supervisor *s = o->supervisor;
    struct recovering *r = recovering(o);
    if (r->has_stopped || !recovery_may_be_needed(s)) return true;
    if (servers_where(s, is_loading) || recovery_survey(s) != RECOVERY_HAS_FACTS) return false;

    json_decref(recovery_decide(s, &r->plan));
    const member_set changes = recovery_plan_changes(&r->plan), spoilers = r->plan.spoilers;
    const bool is_unproven = changes && r->plan.loss != RECOVERY_KEEPS_ALL && !has_consent(r);
    if (lacks_consent(o) || is_unproven) {
        o->error = xstrdup("no fault was removed, because the servers could then elect a leader");
        o->outcome = op_outcome_after(o, IMPACT_RESTORES);
        op_fail_with_plan(o);
        return true;
    }
    if (spoilers && !r->has_all_servers) {
        o->error = xasprintf("no fault was removed, because the running servers could then elect a leader with older "
                             "data; to bring back all servers in a safe order: %s",
                             op_advise(o, "heal"));
        o->exit_code = EXIT_FAILED;
        return true;
    }

    accept_loss(o);
    if (!spoilers) return true;
    if (!op_claim(o, spoilers, SCOPE_SERVERS)) return false;

    const member_set running = spoilers & servers_where(s, has_process);
    r->has_stopped = true;
    if (running) op_submit(o, (struct job){.kind = JOB_CHANGE, .servers = running, .signal = SUPERVISE_STOP}, NULL);
    return !running;
}

bool op_must_plan(struct op *o, const struct recovering *r)
{
    struct supervisor *s = o->supervisor;
    if (quorum_is_possible(s)) return false;
    return op_damaged_targets(o) || (r->has_all_servers && (recovery_may_be_needed(s) || recovery_misses_write(s)));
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
    bool is_starting = op_any_target_is(o, SERVER_STARTING);
    if (is_starting && op_any_target_is(o, SERVER_CRASHED)) return false;
    if (r->has_started && !(op_damaged_targets(o) & ~r->changed)) return true;
    if (is_starting || recovery_prepare(o->supervisor) != RECOVERY_HAS_FACTS) return false;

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
