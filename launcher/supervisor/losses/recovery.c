/* Keeps the surveys of the disks, and gathers the other facts for the plan of a recovery. */
#include "launcher/supervisor/losses/recovery.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/file_damage.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/disks/data_files.h"
#include "launcher/disks/diagnosis.h"
#include "launcher/history/disks/member_disks.h"
#include "launcher/history/losses/recovery_advice.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/losses/start_order.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/first_leader.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/runner.h"
#include "launcher/supervisor/process/status.h"
#include "store/check/salvage.h"

/* The last survey of one server. */
struct survey_slot {
    struct server *server; /* NULL before the first one */
    bool is_running;
    uint64_t stamp; /* of the files at its beginning */
    pid_t pid;      /* of the server at that time, or 0 */
    struct disk_survey result;
};

/* The result of the child process. */
struct survey_work {
    json_t *survey;
    json_t *damage; /* the fields of the event `load-failed` */
};

static bool is_member(const struct server *v)
{
    return v->member->membership == MEMBER_IN;
}

static bool can_lead(const struct server *v)
{
    return member_can_lead(v->member) || v->member->standalone;
}

static bool acknowledges_writes(struct supervisor *s)
{
    return has_leader(s) && !s->measuring && availability_now(s).cause == OUTAGE_NONE;
}

/* --- the surveys --- */

static bool is_current(const struct survey_slot *slot, const struct server *v)
{
    if (!slot->server || slot->is_running) return false;
    return slot->pid == v->pid && slot->stamp == data_files_stamp(DISK_OF(v->member));
}

static json_t *run_survey(const void *arg, char **why)
{
    (void)why;
    const struct survey_slot *slot = arg;
    const struct disk_place place = member_engine_disk(slot->server->member);
    struct disk_survey survey;
    disk_survey_take(&survey, place, slot->pid != 0);

    bool is_news = survey.state == SURVEY_DAMAGED && !server_is_damaged(slot->server);
    return OBJECT(survey_work, (survey, disk_survey_json(&survey)), (damage, is_news ? damage_diagnose(place) : NULL));
}

static void take_survey(void *arg, const json_t *result, char *why)
{
    struct survey_slot *slot = arg;
    struct server *v = slot->server;
    if (why) fprintf(stderr, "cannot check the files of zoo%d: %s\n", v->member->id, why);
    free(why);

    slot->is_running = false;
    disk_survey_read(&slot->result, FIELD(result, survey_work, survey));
    if (is_current(slot, v)) data_health_take_finding(v, FIELD(result, survey_work, damage));
    supervisor_end_iteration_soon(v->of);
}

static void begin_survey(struct survey_slot *slot, struct server *v)
{
    *slot = (struct survey_slot){v, true, data_files_stamp(DISK_OF(v->member)), v->pid, {0}};
    char *why = NULL;
    if (!runner_begin(v->of, run_survey, take_survey, slot, &why)) take_survey(slot, NULL, why);
}

static bool has_surveys(const struct supervisor *s)
{
    const struct survey_slot *slots = s->losses->surveys;
    for (size_t i = 0; slots && i < s->n; i++)
        if (is_member(&s->servers[i]) && !is_current(&slots[i], &s->servers[i])) return false;
    return slots != NULL;
}

static bool awaits_election(struct supervisor *s)
{
    for (const struct server *v = s->servers; v < s->servers + s->n; v++)
        if (v->state == SERVER_STARTING || v->state == SERVER_RESTARTING) return true;
    return quorum_is_possible(s) && (!has_leader(s) || outage_ends_soon(s));
}

enum recovery_stage recovery_prepare(struct supervisor *s)
{
    if (acknowledges_writes(s)) return RECOVERY_HAS_FACTS;
    return awaits_election(s) ? RECOVERY_AWAITS_ELECTION : recovery_survey(s);
}

enum recovery_stage recovery_survey(struct supervisor *s)
{
    if (acknowledges_writes(s)) return RECOVERY_HAS_FACTS;
    if (s->ending) return RECOVERY_AWAITS_ELECTION;
    if (!s->losses->surveys) s->losses->surveys = xcalloc(MEMBERS_MOST, sizeof *s->losses->surveys);

    bool has_all = true;
    for (struct server *v = s->servers; v < s->servers + s->n; v++) {
        struct survey_slot *slot = &s->losses->surveys[server_index(v)];
        if (!is_member(v)) continue;

        /* These files are about to change. */
        const struct job reading = {.kind = JOB_READ, .servers = server_bit(v)};
        bool is_busy = v->state == SERVER_STOPPING || v->state == SERVER_KILLING;
        is_busy |= lifecycle_blocker(&s->lifecycle, &reading) != NULL;
        if (!is_busy && !slot->is_running && !is_current(slot, v)) begin_survey(slot, v);
        has_all &= !is_busy && !slot->is_running;
    }
    return has_all ? RECOVERY_HAS_FACTS : RECOVERY_SURVEYS;
}

char *recovery_progress_text(const struct supervisor *s)
{
    member_set checked = 0;
    for (size_t i = 0; s->losses && s->losses->surveys && i < s->n; i++)
        if (s->losses->surveys[i].is_running) checked |= member_bit((int)i);
    if (!checked) return NULL;

    char *names = servers_text(s, checked), *text = xasprintf("the files of %s are still being checked", names);
    free(names);
    return text;
}

/* --- the plan --- */

/* Adds the facts that the files do not show. */
static void describe_disk(struct disk_survey *disk, const struct server *v, bool is_led)
{
    if (!is_led) *disk = v->of->losses->surveys[server_index(v)].result;

    /* A running server can find damage in files that a start does not read. */
    const enum obstacle obstacle = server_obstacle(v);
    if (obstacle == OBSTACLE_DAMAGED && (is_led || disk->state == SURVEY_WHOLE)) disk->state = SURVEY_DAMAGED;

    /* No plan can rely on a server that does not start for another reason. */
    bool has_other_obstacle = obstacle != OBSTACLE_NONE && obstacle != OBSTACLE_DAMAGED && !server_disk_failed(v);
    if (has_other_obstacle || obstacle == OBSTACLE_LOCKED) *disk = (struct disk_survey){0};
}

member_set recovery_voting(const struct supervisor *s)
{
    member_set voting = 0;
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        const bool runs = supervise_running(v->state) || v->state == SERVER_RESTARTING;
        const bool is_revived = server_disk_failed(v) && !server_disk_works(v) && !server_is_damaged(v);
        if (is_member(v) && (runs || is_revived)) voting |= server_bit(v);
    }
    return voting & s->cluster->quorum.voters;
}

json_t *recovery_decide(struct supervisor *s, struct recovery_plan *plan)
{
    /* The newest writes of an Apache leader are only in its log. */
    bool is_led = acknowledges_writes(s);
    s->losses->is_due |= !is_led;
    losses_judge(s);

    struct ledger_evidence evidence = {0};
    if (!is_led) proof_check_all(s, &evidence);

    struct disk_survey *disks = xcalloc(s->n, sizeof *disks);
    struct recovery_scene scene = {.lineage = s->lineage,
                                   .quorum = &s->cluster->quorum,
                                   .is_led = is_led,
                                   .n = s->n,
                                   .disks = disks,
                                   .elsewhere = s->cluster->unlisted,
                                   .voting = recovery_voting(s),
                                   .is_standalone = s->cluster->members[0].standalone,
                                   .evidence = &evidence};
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        const size_t i = server_index(v);
        scene.ids[i] = v->member->id;
        if (!is_member(v)) continue;

        describe_disk(&disks[i], v, is_led);
        scene.members |= server_bit(v);
        if (can_lead(v)) scene.voters |= server_bit(v);
        if (member_has_managed_data(v->member)) scene.managed |= server_bit(v);
        if (member_engine_disk(v->member).format == DISK_APACHE) scene.apache |= server_bit(v);
        if (disks[i].state == SURVEY_WHOLE && member_disk_is_changed(s->lineage, v->member))
            scene.changed |= server_bit(v);
        if (!is_led && disk_is_reduced(v, &evidence.traces[i])) scene.reduced |= server_bit(v);
    }

    recovery_plan_make(plan, &scene);
    json_t *described = recovery_json(plan, &scene);
    free(disks);
    return described;
}

member_set recovery_damaged(const struct supervisor *s)
{
    member_set damaged = 0;
    for (const struct server *v = s->servers; v < s->servers + s->n; v++)
        if (is_member(v) && server_is_damaged(v)) damaged |= server_bit(v);
    return damaged;
}

/* The result of a look at the ends of the files. */
struct glance {
    bool misses_write; /* no voter reaches the last acknowledged write; else the other fields are incomplete */
    member_set readable, reaching, damaged;
    bool has_damaged_observer;
    int64_t of_voters, of_observers; /* the highest zxids on their readable disks */
};

static struct glance glance_at_disks(struct supervisor *s)
{
    struct glance g = {0};
    losses_judge(s);
    const struct ledger_entry *write = s->losses ? lineage_last_write(s->lineage) : NULL;
    for (const struct server *v = s->servers; write && v < s->servers + s->n; v++) {
        if (!is_member(v)) continue;

        const struct disk_summary disk = disk_summarize(DISK_OF(v->member));
        bool reaches = disk.status == DISK_OK && disk.extent.last >= write->zxid;
        if (reaches && can_lead(v)) return g;
        if (reaches) g.reaching |= server_bit(v);
        if (disk_is_known(&disk)) g.readable |= server_bit(v);
        int64_t *highest = can_lead(v) ? &g.of_voters : &g.of_observers;
        if (disk.status == DISK_OK && disk.extent.last > *highest) *highest = disk.extent.last;
        if (disk.status == DISK_DAMAGED) g.damaged |= server_bit(v);
        g.has_damaged_observer |= !can_lead(v) && !disk_is_known(&disk);
    }
    g.misses_write = write != NULL;
    return g;
}

bool recovery_misses_write(struct supervisor *s)
{
    return glance_at_disks(s).misses_write && !disks_begin_new_history(s);
}

/* Returns true if the voters can elect a leader although the whole disks are no quorum, and if that leader may repeat
 * an epoch, or lack a write that the ledger does not list. */
static bool lacks_proof(struct supervisor *s)
{
    /* A new cluster has nothing to lose. */
    bool has_files = false;
    for (const struct server *v = s->servers; v < s->servers + s->n; v++)
        has_files |= is_member(v) && !member_has_no_log(v->member);
    if (!has_files) return false;

    struct ledger_evidence evidence;
    const bool is_complete = proof_check_all(s, &evidence) == COVER_COMPLETE;
    member_set readable = 0, with_data = 0, whole = 0, voters = 0;
    struct history_end ends[MEMBERS_MAX] = {{0}};
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        const struct history_end end = ends[server_index(v)] = evidence.traces[server_index(v)].end;
        if (is_member(v) && !end.is_unknown) readable |= server_bit(v);
        if (end.zxid > 0) with_data |= server_bit(v);
        if (end.zxid > 0 && !disk_is_reduced(v, &evidence.traces[server_index(v)])) whole |= server_bit(v);
        if (can_lead(v)) voters |= server_bit(v);
    }
    if (is_quorum(&s->cluster->quorum, whole) || !is_quorum(&s->cluster->quorum, readable)) return false;

    const int newest = disk_choose_newest(ends, voters & with_data);
    const bool is_outdated = newest >= 0 && evidence.traces[newest].accepted_epoch < lineage_highest_epoch(s->lineage);
    if (is_outdated && !disks_begin_new_history(s)) return true;

    for (const struct server *v = s->servers; !is_complete && v < s->servers + s->n; v++) {
        const struct history_end end = ends[server_index(v)];
        if (end.is_unknown && (newest >= 0 || !can_lead(v))) return true;
        if (!can_lead(v) && end.zxid > (newest < 0 ? 0 : ends[newest].zxid)) return true;
    }
    return false;
}

bool recovery_precedes_start(struct supervisor *s)
{
    if (!s->losses) return false;
    const struct glance g = glance_at_disks(s);

    /* The rule for starts already gives empty servers no quorum beside a damaged voter. */
    bool may_have_more = g.reaching || g.has_damaged_observer || (g.damaged && g.of_voters > 0);
    if (g.misses_write && g.of_observers > g.of_voters && !disks_begin_new_history(s)) may_have_more = true;
    return (g.misses_write && may_have_more && is_quorum(&s->cluster->quorum, g.readable)) || lacks_proof(s);
}

bool recovery_may_be_needed(struct supervisor *s)
{
    return s->losses && !acknowledges_writes(s) && (recovery_damaged(s) || disks_were_replaced(s));
}

bool recovery_is_needed(struct supervisor *s)
{
    return s->losses && (recovery_damaged(s) || (!quorum_is_possible(s) && recovery_misses_write(s)));
}

json_t *recovery_status(struct supervisor *s)
{
    if (!s->losses) return NULL;

    /* Otherwise only the surveys of a `heal` can show that files must change. */
    bool is_needed = recovery_is_needed(s);
    if (!is_needed && (has_leader(s) || !has_surveys(s))) return NULL;
    if (recovery_prepare(s) != RECOVERY_HAS_FACTS) return NULL;

    struct recovery_plan plan;
    json_t *described = recovery_decide(s, &plan);
    if (recovery_damaged(s) || recovery_plan_changes(&plan) || (is_needed && plan.lost > 0)) return described;
    json_decref(described);
    return NULL;
}

void recovery_continue(struct supervisor *s)
{
    for (size_t i = 0; !s->cluster->attached && i < s->cluster->n; i++) {
        const struct member *m = &s->cluster->members[i];
        char *why = NULL;
        if (m->log_dir && store_salvage_complete(m->data_dir, m->log_dir, &why) != 0) fprintf(stderr, "%s\n", why);
        free(why);
    }
}
