/* Describes the ensemble and its disks to the rule for starts, and describes its decisions to the user. */
#include "launcher/supervisor/losses/start_order.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/losses/last_copy.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/process/first_leader.h"
#include "launcher/supervisor/process/jobs.h"
#include "launcher/supervisor/process/starts.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"
#include "wire/proto.h"

/* --- sets of servers --- */

static bool contains(member_set set, size_t index)
{
    return (set & member_bit((int)index)) != 0;
}

char *servers_text(const struct supervisor *s, member_set set)
{
    int ids[MEMBERS_MOST];
    size_t n = 0;
    for (size_t i = 0; i < s->n; i++)
        if (contains(set, i)) ids[n++] = s->servers[i].member->id;

    struct bytes text = {0};
    put_server_names(&text, ids, n);
    return bytes_text(&text);
}

json_t *servers_json(const struct supervisor *s, member_set set)
{
    json_t *ids = json_array();
    for (size_t i = 0; i < s->n; i++)
        if (contains(set, i)) json_array_append_new(ids, json_integer(s->servers[i].member->id));
    return ids;
}

/* --- the ensemble --- */

/* Returns true if no start can cause an election. A leader that is cut off may not have detected that yet. */
static bool is_led(struct supervisor *s)
{
    const struct server *leader = leader_now(s);
    if (s->cluster->attached || !leader) return s->cluster->attached || has_leader(s);

    member_set following = s->cluster->unlisted;
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        bool follows = v->state == SERVER_UP && view_follows(&v->view, &leader->view);
        if (follows && links_joined(&s->links, server_index(leader), i)) following |= member_bit((int)i);
    }
    return is_quorum(&s->cluster->quorum, following);
}

struct ensemble_facts start_order_ensemble(struct supervisor *s)
{
    struct ensemble_facts e = {
        .quorum = &s->cluster->quorum, .is_led = is_led(s), .may_have_forked = lineage_may_have_forked(s->lineage)};
    const struct server *leader = leader_now(s);
    if (leader) e.term = leader->view.served_us;

    for (size_t i = 0; i < s->n; i++) {
        if (member_can_lead(s->servers[i].member)) e.voters |= member_bit((int)i);
        for (size_t other = 0; other < s->n; other++)
            if (links_joined(&s->links, i, other)) e.reaches[i] |= member_bit((int)other);
    }
    return e;
}

/* --- the disks --- */

static void read_disks(const struct supervisor *s, struct history_end *ends)
{
    for (size_t i = 0; i < s->n; i++) {
        const struct member *m = s->servers[i].member;
        struct disk_summary disk = member_can_lead(m) ? disk_summarize(DISK_OF(m)) : (struct disk_summary){0};

        /* The part before a damage can already prove that other voters are incomplete. */
        if (disk.status == DISK_DAMAGED && disk.extent.last > 0) disk.status = DISK_OK;
        ends[i] = disk.has_uncertain_end ? (struct history_end){.is_unknown = true} : history_end_of(&disk);
    }
}

/* Returns true if all members serve with a leader, so that no disk belongs to another history. */
static bool is_united(struct supervisor *s)
{
    const struct server *leader = leader_now(s);
    for (size_t i = 0; leader && i < s->n; i++) {
        const struct server *v = &s->servers[i];
        bool follows = v->state == SERVER_UP && v->view.serving && links_joined(&s->links, server_index(leader), i);
        if (v != leader && v->member->membership == MEMBER_IN && !follows) return false;
    }
    return leader != NULL;
}

void start_order_read(struct supervisor *s, bool with_ends)
{
    losses_judge(s);
    const bool is_equal = is_united(s) && !with_ends;
    *s->sides = is_equal ? (struct lineage_sides){0} : disks_sort(s);

    struct disk_facts disks = {.source = is_equal ? ENDS_EQUAL : ENDS_SKIPPED,
                               .abandoned = s->sides->outranking,
                               .conflicting = s->sides->conflicting};
    if (with_ends) {
        disks.source = ENDS_READ;
        read_disks(s, disks.ends);
    }
    disks.acknowledged = recovery_acknowledged(s->lineage, &s->cluster->quorum, disks.ends, disks.abandoned);
    jobs_take_disks(s, &disks);
}

struct start_preview start_order_preview(struct supervisor *s, struct start_request *request)
{
    /* Reading delays the event loop, so the ends are read only if they can change a decision. */
    const struct ensemble_facts e = start_order_ensemble(s);
    start_order_read(s, lifecycle_needs_ends(&s->lifecycle, &e, request->start | request->resume));
    request->disks = DISKS_JUST_READ;
    return lifecycle_preview(&s->lifecycle, &e, request);
}

struct start_scene start_order_after_plan(struct supervisor *s, const struct recovery_plan *plan, member_set wanted)
{
    const struct ensemble_facts ensemble = start_order_ensemble(s);
    struct start_scene scene = lifecycle_scene(&s->lifecycle, &ensemble, wanted);
    read_disks(s, scene.ends);

    for (size_t i = 0; i < s->n; i++) {
        if (contains(plan->rebuilt, i))
            scene.ends[i] = (struct history_end){0};
        else if (contains(recovery_plan_changes(plan), i))
            scene.ends[i] = (struct history_end){.epoch = zxid_epoch(plan->zxid), .zxid = plan->zxid};
    }
    scene.acknowledged = recovery_acknowledged(s->lineage, scene.quorum, scene.ends, 0);
    return scene;
}

/* --- notices and advice --- */

static char *notice_text(const struct supervisor *s, const struct lifecycle_output *out)
{
    static const char *const reasons[] = {
        [NOTICE_INCOMPLETE] = "it would complete a quorum without the newer data of",
        [NOTICE_CONTESTED] = "an election could replace acknowledged writes with the abandoned history of",
        [NOTICE_CONFLICT] =
            "each of two histories has acknowledged writes that the other lacks; the abandoned history is on",
    };
    char *names = servers_text(s, out->servers), *others = servers_text(s, out->others), *text;
    if (out->notice == NOTICE_PRECEDENCE) {
        text = xasprintf("%s %s no data, so the data of %s take precedence", names,
                         member_count(out->servers) == 1 ? "has" : "have", others);
    } else {
        const struct server *v = &s->servers[out->server];
        text = xasprintf("zoo%d stays %s, because %s %s", v->member->id, server_state_word(v), reasons[out->notice],
                         others);
    }
    free(names);
    free(others);
    return text;
}

void start_order_execute(struct supervisor *s, const struct lifecycle_output *out)
{
    if (out->kind == OUTPUT_COPY) last_copy_begin(&s->servers[out->server]);
    if (out->kind == OUTPUT_ABORT_COPY) last_copy_abort(&s->servers[out->server]);
    if (out->kind == OUTPUT_READ) start_order_read(s, out->with_ends);
    if (out->kind == OUTPUT_NOTICE) starts_notify_all(s, notice_text(s, out));
}

struct start_repair start_order_repair(struct supervisor *s)
{
    if (s->cluster->attached || is_united(s)) return (struct start_repair){.can_win = true};

    const struct lineage_sides sides = disks_sort(s);
    const struct ensemble_facts ensemble = start_order_ensemble(s);
    struct repair_scene scene = {.lineage = s->lineage,
                                 .sides = sides,
                                 .is_led = ensemble.is_led,
                                 .servers = lifecycle_scene(&s->lifecycle, &ensemble, 0)};
    if (recovery_needs_ends(&scene)) read_disks(s, scene.servers.ends);
    for (size_t i = 0; i < s->n && !scene.is_led; i++)
        if (server_obstacle(&s->servers[i]) != OBSTACLE_NONE) scene.blocked |= member_bit((int)i);
    return recovery_plan_starts(&scene);
}

int start_order_source(const struct supervisor *s, const struct lineage_sides *sides)
{
    for (size_t i = 0; i < s->n; i++)
        if (contains(sides->source, i)) return s->servers[i].member->id;
    return NO_SERVER;
}

bool start_order_has_rescue(struct supervisor *s)
{
    json_t *copy = is_led(s) ? NULL : loss_find_rescue(s);
    bool is_found = copy != NULL;
    json_decref(copy);
    return is_found;
}

json_t *start_order_status(struct supervisor *s)
{
    const struct start_repair repair = start_order_repair(s);
    json_t *copy = is_led(s) ? NULL : loss_find_rescue(s);
    if (!repair.is_at_risk && !repair.abandoned && !copy) return NULL;

    json_t *all = OBJECT(status_newest_data, (servers, servers_json(s, repair.complete)),
                         (rivals, servers_json(s, repair.rivals)), (abandoned, servers_json(s, repair.abandoned)),
                         (can_win, repair.can_win));
    if (repair.sides.source) {
        bool is_conflict = (repair.sides.source & repair.sides.conflicting) != 0;
        FIELDS_SET(all, status_newest_data, (source, start_order_source(s, &repair.sides)), (conflict, is_conflict));
    }
    if (copy) FIELD_SET(all, status_newest_data, copy, copy);
    return all;
}

bool start_order_needs_why(struct supervisor *s)
{
    return (lineage_may_have_forked(s->lineage) && start_order_repair(s).abandoned) || start_order_has_rescue(s);
}
