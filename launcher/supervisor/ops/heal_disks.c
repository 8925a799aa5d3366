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

static json_t *change_files(const void *arg, char **why)
{
    const struct op *o = arg;
    const struct recovery_plan *plan = &recovering(o)->plan;
    const struct server *servers = o->supervisor->servers;
    json_t *steps = json_array();

    bool ok = !plan->salvages || salvage(steps, &servers[plan->source], plan->zxid, why);
    if (ok && plan->receiver != RECOVERY_NOBODY)
        ok = replace(steps, &servers[plan->receiver], &servers[plan->source], why);
    for (size_t i = 0; i < o->supervisor->n && ok; i++)
        if (plan->rebuilt & member_bit((int)i)) ok = replace(steps, &servers[i], NULL, why);
    return OBJECT(repair_work, (steps, steps), (error, *why));
}

/* --- the job --- */

/* The ledger learns of the changes first, because the supervisor may not survive them. */
static bool record_changes(void *arg, char **why)
{
    (void)why;
    struct op *o = arg;
    const struct recovery_plan *plan = &recovering(o)->plan;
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

/* described: the plan as JSON. */
static void submit(struct op *o, const json_t *described, member_set used)
{
    struct recovering *r = recovering(o);
    json_t *sentences = used || r->accepts_loss ? recovery_sentences(described) : NULL;
    for (size_t i = 0; i < json_array_size(sentences); i++)
        op_report_step(o, NULL, xstrdup(json_string_value(json_array_get(sentences, i))));
    json_decref(sentences);

    if (r->accepts_loss && r->plan.loss == RECOVERY_LOSES)
        r->accepted = ledger_of(o->supervisor)->verdicts.lost + r->plan.lost;
    if (r->accepts_loss && r->plan.loss == RECOVERY_MAY_LOSE) r->accepted = INT64_MAX;
    r->promises_data |= o->keeps_data;

    /* The rule for starts would wait for the data of a server that the plan does not use. */
    r->postponed = used ? r->plan.unknown & op_target_set(o) : 0;
    r->changed |= used;
    r->has_started = true;

    const struct job job = {
        .kind = JOB_CHANGE, .servers = used, .signal = SUPERVISE_STOP, .start = request_for(o, used)};
    if (used)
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

static bool is_guarded(const struct server *v)
{
    return !member_has_managed_data(v->member);
}

/* Returns true if the command may take each step of a plan without a leader. */
static bool is_allowed(const struct op *o, member_set used)
{
    const struct supervisor *s = o->supervisor;
    const struct recovering *r = recovering(o);
    if (r->plan.lacks_quorum || (r->plan.loss != RECOVERY_KEEPS_ALL && !r->accepts_loss)) return false;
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

    /* An election without a write loses it, even if no disk needs a change. */
    bool lacks_consent = plan->lost > 0 && !r->accepts_loss && !disks_begin_new_history(s);
    bool only_starts = !is_led && !used && !r->has_started && !lacks_consent;
    bool may_proceed = is_led ? used || !r->has_started : only_starts || (used && is_allowed(o, used));
    if (!may_proceed) {
        refuse(o);
        return true;
    }

    if (!op_claim(o, used | op_target_set(o), SCOPE_SERVERS)) return false;
    for (size_t i = 0; i < s->n; i++) o->target[i] |= (used & member_bit((int)i)) != 0;
    const member_set running = used & servers_where(s, has_process);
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

bool op_must_plan(struct op *o, const struct recovering *r)
{
    struct supervisor *s = o->supervisor;
    if (quorum_is_possible(s)) return false;
    return op_damaged_targets(o) || (r->has_all_servers && recovery_misses_write(s));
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
