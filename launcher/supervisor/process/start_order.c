/* Describes the ensemble to the rule for starts, and carries out its decisions. */
#include "launcher/supervisor/process/start_order.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/status_fields.h"
#include "launcher/history/why/data_choice.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/first_leader.h"
#include "launcher/supervisor/process/last_copy.h"
#include "launcher/supervisor/process/losses.h"
#include "launcher/supervisor/process/starts.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"
#include "wire/proto.h"

/* --- sets of servers --- */

static bool contains(member_set set, size_t index)
{
    return (set & member_bit((int)index)) != 0;
}

static member_set in_state(const struct supervisor *s, enum server_state state)
{
    member_set set = 0;
    for (size_t i = 0; i < s->n; i++)
        if (s->servers[i].state == state) set |= member_bit((int)i);
    return set;
}

/* Returns "zoo1, zoo2", which the caller frees. */
static char *names_text(const struct supervisor *s, member_set set)
{
    int ids[MEMBERS_MOST];
    size_t n = 0;
    for (size_t i = 0; i < s->n; i++)
        if (contains(set, i)) ids[n++] = s->servers[i].member->id;

    struct bytes text = {0};
    put_server_names(&text, ids, n);
    return bytes_text(&text);
}

/* Returns the ids as a new array. */
static json_t *ids_json(const struct supervisor *s, member_set set)
{
    json_t *ids = json_array();
    for (size_t i = 0; i < s->n; i++)
        if (contains(set, i)) json_array_append_new(ids, json_integer(s->servers[i].member->id));
    return ids;
}

/* --- the scene --- */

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

/* Returns the scene with equal data. The wanted servers neither run nor load in it. */
static struct start_scene scene_of(const struct supervisor *s, member_set wanted)
{
    struct start_scene scene = {
        .quorum = &s->cluster->quorum,
        .running = in_state(s, SERVER_UP) & ~wanted,
        .loading = (in_state(s, SERVER_STARTING) | in_state(s, SERVER_RESTARTING)) & ~wanted,
        .paused = in_state(s, SERVER_PAUSED),
    };
    for (size_t i = 0; i < s->n; i++) {
        if (member_can_lead(s->servers[i].member)) scene.voters |= member_bit((int)i);
        for (size_t other = 0; other < s->n; other++)
            if (links_joined(&s->links, i, other)) scene.reaches[i] |= member_bit((int)other);
    }
    return scene;
}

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

/* Returns the zxid that a complete voter must reach, as far as one disk proves it. Apache's logs mark no commit. But a
 * quorum stores an epoch before its first transaction, so a quorum with earlier epochs contains a restored disk. */
static int64_t proven_zxid(const struct supervisor *s, const struct history_end *ends, struct history_end proof)
{
    member_set earlier = 0;
    for (size_t i = 0; i < s->n; i++)
        if (ends[i].zxid > 0 && ends[i].epoch < zxid_epoch(proof.zxid)) earlier |= member_bit((int)i);

    const int64_t beginning = zxid_make(zxid_epoch(proof.zxid), 0);
    return beginning > proof.committed && is_quorum(&s->cluster->quorum, earlier) ? beginning : proof.committed;
}

static void add_disks(const struct supervisor *s, struct start_scene *scene, const struct history_end *ends,
                      member_set abandoned)
{
    memcpy(scene->ends, ends, s->n * sizeof *ends);
    scene->abandoned = abandoned;

    int64_t marked = 0;
    for (size_t i = 0; i < s->n; i++) {
        const int64_t proven = contains(abandoned, i) ? 0 : proven_zxid(s, ends, ends[i]);
        if (proven > marked) marked = proven;
    }
    scene->acknowledged = lineage_acknowledged(&s->lineage, marked);
}

/* --- the deferred servers --- */

/* Frees the notice. */
static void stay_out(struct server *v, char *notice)
{
    const char *ignored;
    if (v->state == SERVER_DEFERRED) server_event(v, SUPERVISE_STOP, &ignored);
    v->of->start_order.refused |= member_bit((int)server_index(v));
    starts_notify_all(v->of, notice);
}

/* The reason is followed by the names of `others`. */
static void leave_out(struct server *v, const char *reason, member_set others)
{
    const char *state = server_state_name(v->state == SERVER_DEFERRED ? SERVER_DOWN : v->state);
    char *names = names_text(v->of, others);
    stay_out(v, xasprintf("zoo%d stays %s, because %s %s", v->member->id, state, reason, names));
    free(names);
}

/* Returns the servers that cannot start now, because their lost writes have no copy. */
static member_set secure_copies(struct supervisor *s, member_set starting)
{
    member_set held = 0;
    for (size_t i = 0; i < s->n; i++) {
        struct server *v = &s->servers[i];
        if (!contains(starting, i) || v->state != SERVER_DEFERRED) continue;

        char *why = NULL;
        const enum last_copy_state state = last_copy_secure(v, &why);
        if (state == LAST_COPY_FAILED) stay_out(v, why);
        if (state != LAST_COPY_SAFE) held |= member_bit((int)i);
    }
    return held;
}

static void decide(struct supervisor *s, member_set wanted, enum start_policy policy)
{
    if (!wanted) return;

    struct start_scene scene = scene_of(s, wanted);
    if (!is_led(s)) add_disks(s, &scene, s->start_order.ends, s->start_order.sides.outranking);
    const struct start_decision decision = start_decide(&scene, wanted, policy);

    /* For an election, the rule relies on each server that it starts. So it decides again after the copies. */
    const member_set held = secure_copies(s, decision.start);
    if (held && !is_led(s)) return;
    s->start_order.resuming &= ~(decision.start | decision.refuse);

    for (size_t i = 0; i < s->n; i++) {
        struct server *v = &s->servers[i];
        const char *ignored;
        if (contains(decision.contested, i))
            leave_out(v, "an election could replace acknowledged writes with the abandoned history of",
                      scene.abandoned);
        else if (contains(decision.refuse, i))
            leave_out(v, "it would complete a quorum without the newer data of", decision.complete);
        if (contains(decision.start & ~held, i))
            server_event(v, v->state == SERVER_PAUSED ? SUPERVISE_RESUME : SUPERVISE_RELEASE, &ignored);
    }
}

void start_order_end_iteration(struct supervisor *s)
{
    struct start_order *order = &s->start_order;
    order->resuming &= in_state(s, SERVER_PAUSED);

    const member_set waiting = in_state(s, SERVER_DEFERRED) | order->resuming;
    decide(s, waiting & ~order->keeping, START_ACCEPT_LOSS);
    decide(s, waiting & order->keeping, START_KEEP_DATA);
}

bool start_order_will_resume(const struct server *v)
{
    return contains(v->of->start_order.resuming, server_index(v));
}

/* --- the plan of a command --- */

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

/* Returns the servers that stay down until the user has chosen a history. */
static member_set awaiting_choice(const struct supervisor *s, const struct start_plan *plan)
{
    return plan->awaits_choice ? plan->start & s->start_order.sides.conflicting : 0;
}

void start_order_plan(struct supervisor *s, struct start_plan *plan)
{
    struct start_order *order = &s->start_order;
    losses_judge(s);
    order->sides = is_united(s) ? (struct lineage_sides){0} : disks_sort(s);

    const member_set wanted = (plan->start | plan->resume) & ~awaiting_choice(s, plan);
    struct start_scene scene = scene_of(s, wanted);
    scene.paused &= ~plan->start;

    /* Reading delays the event loop, so the disks are read only if they can change a decision. */
    const member_set voting = scene.running | scene.loading | wanted;
    bool may_elect = !is_led(s) && is_quorum(scene.quorum, voting | scene.paused | in_state(s, SERVER_DEFERRED));
    memset(order->ends, 0, sizeof order->ends);
    if (may_elect) read_disks(s, order->ends);

    add_disks(s, &scene, order->ends, order->sides.outranking);
    plan->decision = start_decide(&scene, wanted, plan->policy);

    /* A complete server is deferred while its lost writes are copied, and starts afterwards. */
    plan->has_data = (plan->decision.complete & (voting | in_state(s, SERVER_DEFERRED))) != 0;
}

/* Names the empty servers if the order of the starts protects the data against them. */
static void announce(struct supervisor *s, const struct start_plan *plan)
{
    const struct start_decision *decision = &plan->decision;
    const member_set empty = decision->empty & (plan->start | plan->resume | in_state(s, SERVER_UP));
    bool is_protected = plan->policy == START_KEEP_DATA && plan->has_data && !decision->refuse;
    bool has_order = decision->defer || member_count(plan->start) > 1;
    if (!empty || !is_protected || !has_order) return;

    char *receivers = names_text(s, empty), *sources = names_text(s, decision->complete);
    starts_notify_all(s, xasprintf("%s %s no data, so the data of %s take precedence", receivers,
                                   member_count(empty) == 1 ? "has" : "have", sources));
    free(receivers);
    free(sources);
}

member_set start_order_apply(struct supervisor *s, const struct start_plan *plan)
{
    announce(s, plan);

    member_set accepted = plan->resume;
    for (size_t i = 0; i < s->n; i++) {
        struct server *v = &s->servers[i];
        const char *ignored;
        enum supervise_event event = supervise_alive(v->state) ? SUPERVISE_RESTART : SUPERVISE_START;
        if (contains(plan->start, i) && server_event(v, event, &ignored)) accepted |= member_bit((int)i);
    }

    struct start_order *order = &s->start_order;
    order->resuming |= plan->resume;
    order->refused &= ~accepted;
    order->keeping = plan->policy == START_KEEP_DATA ? order->keeping | accepted : order->keeping & ~accepted;

    for (size_t i = 0; i < s->n; i++) {
        if (!contains(awaiting_choice(s, plan), i)) continue;
        leave_out(&s->servers[i],
                  "each of two histories has acknowledged writes that the other lacks; the abandoned "
                  "history is on",
                  order->sides.conflicting);
    }
    start_order_end_iteration(s);
    return accepted;
}

member_set start_order_run(struct supervisor *s, member_set servers, enum start_policy policy)
{
    struct start_plan plan = {.start = servers, .policy = policy};
    start_order_plan(s, &plan);
    return start_order_apply(s, &plan);
}

void start_order_run_equal(struct supervisor *s, member_set servers)
{
    memset(s->start_order.ends, 0, sizeof s->start_order.ends);
    s->start_order.sides = (struct lineage_sides){0};
    start_order_apply(s, &(struct start_plan){.start = servers, .policy = START_KEEP_DATA});
}

/* --- advice --- */

/* The way back to a leader with all data, from the present state. */
struct repair {
    struct lineage_sides sides;
    member_set abandoned; /* servers to rebuild first; the next fields describe the state after that */
    member_set complete;
    bool is_at_risk;   /* the other voters are a quorum */
    member_set rivals; /* running voters that elect an incomplete leader as soon as they are connected */
    bool can_win;      /* `heal --all` refuses no server, after the rivals have been stopped */
};

static struct repair find_repair(struct supervisor *s)
{
    struct repair repair = {.can_win = true};
    if (s->cluster->attached || is_united(s)) return repair;

    /* A leader replaces the data of a server with its own epoch, and may keep no copy of the lost writes. */
    repair.sides = disks_sort(s);
    repair.abandoned = repair.sides.with_lost | (is_led(s) ? repair.sides.ahead : repair.sides.outranking);
    if (is_led(s) && !repair.abandoned) return repair;

    struct history_end ends[MEMBERS_MOST] = {{0}};
    read_disks(s, ends);
    for (size_t i = 0; i < s->n; i++)
        if (contains(repair.abandoned, i)) ends[i] = (struct history_end){0};

    struct start_scene scene = scene_of(s, repair.abandoned);
    add_disks(s, &scene, ends, 0);
    repair.complete = start_decide(&scene, 0, START_KEEP_DATA).complete;
    const member_set incomplete = scene.voters & ~repair.complete, voting = scene.running | scene.loading;
    repair.is_at_risk = !is_led(s) && is_quorum(scene.quorum, incomplete);
    if (!repair.is_at_risk) return repair;

    if (is_quorum(scene.quorum, incomplete & voting)) repair.rivals = incomplete & voting;
    scene.running &= ~repair.rivals;
    scene.loading &= ~repair.rivals;

    /* `heal --all` connects all servers, and then wants each one that does not run. */
    member_set wanted = scene.voters & ~(scene.running | scene.loading);
    for (size_t i = 0; i < s->n; i++) {
        scene.reaches[i] = scene.voters;
        if (server_obstacle(&s->servers[i]) != OBSTACLE_NONE) wanted &= ~member_bit((int)i);
    }
    const struct start_decision decision = start_decide(&scene, wanted, START_KEEP_DATA);
    repair.can_win = !decision.refuse && (repair.complete & (wanted | scene.running | scene.loading));
    return repair;
}

/* Returns the id of the server with which the ensemble can return to the lost writes, or NO_SERVER. */
static int source_of(const struct supervisor *s, const struct lineage_sides *sides)
{
    for (size_t i = 0; i < s->n; i++)
        if (contains(sides->source, i)) return s->servers[i].member->id;
    return NO_SERVER;
}

static bool has_rescue(struct supervisor *s)
{
    json_t *copy = is_led(s) ? NULL : loss_find_rescue(s);
    bool is_found = copy != NULL;
    json_decref(copy);
    return is_found;
}

json_t *start_order_status(struct supervisor *s)
{
    const struct repair repair = find_repair(s);
    json_t *copy = is_led(s) ? NULL : loss_find_rescue(s);
    if (!repair.is_at_risk && !repair.abandoned && !copy) return NULL;

    json_t *all =
        OBJECT(status_newest_data, (servers, ids_json(s, repair.complete)), (rivals, ids_json(s, repair.rivals)),
               (abandoned, ids_json(s, repair.abandoned)), (can_win, repair.can_win));
    if (repair.sides.source) {
        bool is_conflict = (repair.sides.source & repair.sides.conflicting) != 0;
        FIELDS_SET(all, status_newest_data, (source, source_of(s, &repair.sides)), (conflict, is_conflict));
    }
    if (copy) FIELD_SET(all, status_newest_data, copy, copy);
    return all;
}

void start_order_offer_choice(struct op *o)
{
    struct supervisor *s = o->supervisor;
    const struct lineage_sides sides = s->start_order.sides;
    if (!sides.conflicting || !(s->start_order.refused & op_target_set(o))) return;

    json_t *status = cluster_json(s, o->status_id), *abandoned = ids_json(s, sides.with_lost | sides.outranking);
    const struct cluster_status cluster = cluster_status_of(status);
    const struct data_choice choice = {&cluster, s->cluster->call, s->zkserver};
    starts_notify_all(s, choice_keep_text(&choice, abandoned));
    if (sides.source) starts_notify_all(s, choice_return_text(&choice, source_of(s, &sides)));
    json_decref(abandoned);
    json_decref(status);
}

/* Returns the end of an error message. The caller frees it. */
static char *advice_for(struct op *o)
{
    const struct repair repair = find_repair(o->supervisor);
    bool is_simple = repair.can_win && !repair.rivals && !repair.abandoned && !has_rescue(o->supervisor);
    if (!is_simple) return xasprintf("find out how to keep the data: %s", op_advise(o, "why"));
    return xasprintf("to bring back all servers in a safe order: %s", op_advise(o, "heal --all"));
}

bool start_order_needs_why(struct supervisor *s)
{
    return (lineage_may_have_forked(&s->lineage) && find_repair(s).abandoned) || has_rescue(s);
}

char *start_order_advice(struct op *o, const struct server *v)
{
    if (data_health_obstacle(v)) return xasprintf("find out why it cannot start: %s", op_advise(o, "why"));

    struct start_plan plan = {.start = member_bit((int)server_index(v)), .policy = START_KEEP_DATA};
    start_order_plan(o->supervisor, &plan);
    if (plan.decision.refuse || start_order_needs_why(o->supervisor)) return advice_for(o);
    return xasprintf("start it: %s", op_advise(o, "restart zoo%d", v->member->id));
}

char *start_order_refusal(struct op *o, const struct start_plan *plan)
{
    if (!plan->decision.refuse || plan->has_data) return NULL;

    char *sources = names_text(o->supervisor, plan->decision.complete), *advice = advice_for(o);
    char *why = xasprintf("a quorum without %s would replace newer data. Start or resume a server with these data "
                          "first, or use `restart` to accept the loss; %s",
                          sources, advice);
    free(sources);
    free(advice);
    return why;
}

char *start_order_failure(struct op *o, const struct server *v)
{
    bool is_out = v->state == SERVER_DOWN || v->state == SERVER_PAUSED;
    if (!is_out || !contains(o->supervisor->start_order.refused, server_index(v))) return NULL;

    char *advice = advice_for(o);
    char *why =
        xasprintf("zoo%d was not %s; %s", v->member->id, v->state == SERVER_DOWN ? "started" : "resumed", advice);
    free(advice);
    return why;
}
