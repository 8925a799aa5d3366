/* Reports damaged servers, and lets them copy the data of the leader.
 *
 * A server without its data could help to elect a leader that lacks acknowledged writes. So its data move only while a
 * quorum of the other servers acknowledges writes. */
#include "launcher/supervisor/ops/damaged_servers.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/disks/diagnosis.h"
#include "launcher/history/why/damage_remedy.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/losses.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/terminal/fields.h"
#include "store/store.h"

/* The field of the last line of `heal`. */
struct repair_result {
    json_t *moved;
};

/* --- reports --- */

void damaged_server_put(struct bytes *b, const struct server *v)
{
    char *text = damage_text(v->data.reason);
    bytes_printf(b, "zoo%d %s: %s", v->member->id, v->state == SERVER_DOWN ? "stays down" : "does not start", text);
    free(text);
}

static struct damage_remedy find_remedy(struct op *o)
{
    struct supervisor *s = o->supervisor;
    json_t *status = cluster_json(s, 0);
    const struct cluster_status cluster = cluster_status_of(status);
    const struct damage_remedy remedy =
        damage_remedy_of(&(struct data_choice){&cluster, s->cluster->call, s->zkserver});
    json_decref(status);
    return remedy;
}

bool op_can_heal_damage(struct op *o)
{
    struct damage_remedy remedy = find_remedy(o);
    bool can_heal = remedy.kind == REMEDY_HEAL;
    damage_remedy_free(&remedy);
    return can_heal;
}

static member_set damaged_targets(const struct op *o)
{
    member_set damaged = 0;
    targets_each(v, o) {
        if (server_is_damaged(v)) damaged |= member_bit((int)server_index(v));
    }
    return damaged;
}

void op_advise_on_damage(struct op *o)
{
    if (!damaged_targets(o)) return;

    /* The commands need a supervisor, which exits if its boot has started no server. */
    bool has_supervisor = o->verb != &op_boot;
    targets_each(v, o) has_supervisor |= supervise_alive(v->state);

    struct damage_remedy remedy = has_supervisor ? find_remedy(o) : (struct damage_remedy){0};
    char *cause = o->error;
    if (remedy.commands.commands)
        o->error = xasprintf("%s; %s: %s", cause, remedy.effect, op_suggest(o, remedy.commands));
    else
        o->error = xasprintf("%s; find out how to continue: %s", cause, op_advise(o, "why"));
    free(remedy.effect);
    free(cause);
}

/* --- the repair --- */

static void fail_unmoved(struct op *o, const char *reason)
{
    struct bytes text = {0};
    targets_each(v, o) {
        if (!server_is_damaged(v)) continue;
        damaged_server_put(&text, v);
        bytes_printf(&text, ". ");
    }
    bytes_printf(&text, "The damaged data stay in place, because %s", reason);

    o->error = bytes_text(&text);
    o->outcome = op_outcome_after(o, IMPACT_RESTORES);
    op_advise_on_damage(o);
}

static bool move_data(struct op *o, struct server *v, char **why)
{
    const struct member *m = v->member;
    const struct store_config folders = {.data_dir = m->data_dir, .data_log_dir = m->log_dir};
    char *folder = NULL;
    size_t files = 0;
    losses_before_deletion(v);
    bool ok = store_quarantine(&folders, &folder, &files, why) == 0;
    if (files > 0) losses_after_deletion(v);

    if (ok) {
        start_record_emptied(o->supervisor->cluster, m->id);
        if (!FIELD(o->fields, repair_result, moved)) FIELD_SET(o->fields, repair_result, moved, json_array());
        json_array_append_new(FIELD(o->fields, repair_result, moved), field_from_text(folder));
        op_report_step(o, v, xasprintf("moved the damaged data of zoo%d to %s", m->id, folder));
    }
    free(folder);
    return ok;
}

static member_set movable_targets(const struct op *o)
{
    member_set movable = 0;
    targets_each(v, o) {
        if (server_is_damaged(v) && member_has_managed_data(v->member)) movable |= server_bit(v);
    }
    return movable;
}

static bool move_all(void *arg, char **why)
{
    struct op *o = arg;
    const member_set movable = movable_targets(o);
    targets_each(v, o) {
        if ((movable & server_bit(v)) && !move_data(o, v, why)) return false;
    }
    return true;
}

/* Returns the servers whose data have moved. The targets are down and claimed, so the job does not wait. */
static member_set move_and_start(struct op *o, member_set damaged)
{
    const member_set movable = movable_targets(o);
    const struct job job = {.kind = JOB_CHANGE,
                            .servers = movable,
                            .signal = SUPERVISE_KILL,
                            .start = {.start = movable, .policy = START_KEEP_DATA},
                            .starts_after_failure = true};
    if (movable) op_submit(o, job, &(struct job_steps){.act = move_all});

    if (movable != damaged && !o->error) fail_unmoved(o, "they are outside the cluster's folder");
    return movable;
}

bool op_repair_damaged(struct op *o, member_set *moved)
{
    struct supervisor *s = o->supervisor;
    const member_set damaged = damaged_targets(o) & ~*moved;
    if (!damaged) return true;

    /* Another target may still report damage. */
    if (op_any_target_is(o, SERVER_STARTING)) return false;
    if (!quorum_is_possible(s)) {
        fail_unmoved(o, "no quorum of intact servers is running");
    } else {
        bool accepts_writes = has_leader(s) && !s->measuring && availability_now(s).cause == OUTAGE_NONE;
        if (!accepts_writes && (outage_ends_soon(s) || !has_leader(s))) return false;

        if (accepts_writes && !op_claim(o, damaged, SCOPE_SERVERS)) return false;
        if (accepts_writes)
            *moved |= move_and_start(o, damaged);
        else
            fail_unmoved(o, "the other servers acknowledge no writes");
    }

    if (o->error) o->exit_code = EXIT_FAILED;
    return true;
}
