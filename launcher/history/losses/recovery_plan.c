/* The rule for a recovery: the longest readable history continues.
 *
 * The source. Each disk that can be read is a candidate, even a damaged one or that of an observer. The source lacks
 * the fewest acknowledged writes of the present history. Among equal ones, it has the newest end, because the ledger
 * lists no sessions, and may lack the writes of a run without the supervisor. Among equal ends, it needs the fewest
 * steps. The plan never combines the transactions of several disks.
 *
 * The steps. The source must win the next election. So a damaged source is salvaged, and a source that cannot lead
 * gives its files to a voter. Each other damaged disk is emptied, and so is each disk that would outvote the source.
 * The rule for starts then keeps the empty servers from electing one of their own. All former files stay in damaged-N.
 *
 * The epoch. A leader chooses an epoch above those that its quorum has accepted. The emptied disks no longer show
 * theirs, so each possible leader first accepts the highest epoch that a disk or the ledger has.
 *
 * The loss. It consists of the writes in the ledger that the source lacks. Unless the ledger is proven complete,
 * only a quorum of whole disks proves that nothing else is lost: each acknowledged write is on one of them. */
#include "launcher/history/losses/recovery_plan.h"

#include <assert.h>
#include <string.h>

#include "wire/proto.h"

static bool contains(member_set set, int index)
{
    return (set & member_bit(index)) != 0;
}

static member_set in_state(const struct recovery_scene *scene, enum survey_state state)
{
    member_set set = 0;
    for (size_t i = 0; i < scene->n; i++)
        if (scene->disks[i].state == state) set |= member_bit((int)i);
    return set & scene->members;
}

/* --- the writes on a disk --- */

static enum presence survey_contains(void *disks, size_t i, int64_t zxid, uint64_t txn)
{
    return disk_survey_find((const struct disk_survey *)disks + i, zxid, txn);
}

/* The acknowledged writes that a disk lacks. */
struct shortfall {
    int64_t count;
    bool is_lower_bound;
    int64_t first; /* the number of the newest entry that the disk has, or 0 */
};

/* Returns true if the entry stands for writes that the ledger does not list. */
static bool hides_writes(struct ledger *l, const struct ledger_entry *e)
{
    bool is_root = e->kind == LEDGER_BASE && !ledger_entry(l, e->parent);
    return e->flags & LEDGER_AFTER_GAP || (is_root && e->flags & LEDGER_HAS_ZNODES);
}

/* i: RECOVERY_NOBODY stands for an empty disk. */
static struct shortfall find_shortfall(const struct recovery_scene *scene, const struct lineage_disks *disks, int i)
{
    struct ledger *l = scene->lineage->ledger;
    struct shortfall s = {0};
    struct ledger_walk w = ledger_walk_from(l, l->verdicts.tip);
    for (; w.entry; ledger_walk_back(&w)) {
        const struct ledger_entry *e = w.entry;
        if (e->kind != LEDGER_WRITE && !hides_writes(l, e)) continue;

        enum presence presence = PRESENCE_NO;
        if (i != RECOVERY_NOBODY && e->zxid <= disks->ends[i].zxid)
            presence = e->txn ? lineage_has_write(scene->lineage, disks, (size_t)i, e) : PRESENCE_UNKNOWN;

        /* Until a loss has begun a second history, a zxid identifies its transaction. */
        bool has_one_history = l->verdicts.lost == 0 && !contains(scene->changed, i);
        if (presence != PRESENCE_NO) {
            s.is_lower_bound |= presence == PRESENCE_UNKNOWN && !has_one_history;
            s.first = w.number;
            return s;
        }

        s.count += e->kind == LEDGER_WRITE;
        s.is_lower_bound |= hides_writes(l, e) || (e->txn && e->txn == l->verdicts.imported);
    }

    s.is_lower_bound |= w.number != 0; /* the ring has overwritten the earlier writes */
    return s;
}

/* --- the source --- */

/* Returns the voter that gets the files of a source which cannot lead, or RECOVERY_NOBODY. A damaged one comes first,
 * because its files move in any case. */
static int choose_receiver(const struct recovery_scene *scene, int source)
{
    const member_set same_engine = contains(scene->apache, source) ? scene->apache : ~scene->apache;
    const member_set possible = scene->voters & scene->managed & same_engine & ~in_state(scene, SURVEY_UNKNOWN);
    const member_set damaged = possible & in_state(scene, SURVEY_DAMAGED);
    return possible ? __builtin_ctzll(damaged ? damaged : possible) : RECOVERY_NOBODY;
}

static int effort_of(const struct recovery_scene *scene, int source)
{
    bool is_damaged = scene->disks[source].state == SURVEY_DAMAGED;
    return 4 * !contains(scene->voters, source) + is_damaged + (is_damaged && !contains(scene->managed, source));
}

struct candidate {
    int index;
    struct shortfall lacks;
};

static bool is_better(const struct recovery_scene *scene, struct candidate a, struct candidate b)
{
    if (b.index == RECOVERY_NOBODY) return true;
    if (a.lacks.count != b.lacks.count) return a.lacks.count < b.lacks.count;
    if (a.lacks.is_lower_bound != b.lacks.is_lower_bound) return b.lacks.is_lower_bound;

    const struct history_end own = scene->disks[a.index].end, other = scene->disks[b.index].end;
    if (own.zxid != other.zxid) return history_end_is_newer(own, other);

    const int saved = effort_of(scene, b.index) - effort_of(scene, a.index);
    return saved != 0 ? saved > 0 : own.epoch > other.epoch;
}

static struct candidate choose_source(const struct recovery_scene *scene, const struct lineage_disks *disks)
{
    struct candidate best = {RECOVERY_NOBODY, find_shortfall(scene, disks, RECOVERY_NOBODY)};
    for (int i = 0; i < (int)scene->n; i++) {
        if (!contains(scene->members, i) || scene->disks[i].end.zxid == 0) continue;
        if (!contains(scene->voters, i) && choose_receiver(scene, i) == RECOVERY_NOBODY) continue;

        const struct candidate next = {i, find_shortfall(scene, disks, i)};
        if (is_better(scene, next, best)) best = next;
    }
    return best;
}

/* --- the steps --- */

static void choose_steps(struct recovery_plan *plan, const struct recovery_scene *scene)
{
    struct history_end end = {0};
    if (plan->source != RECOVERY_NOBODY) {
        end = scene->disks[plan->source].end;
        plan->zxid = end.zxid;
        plan->salvages = scene->disks[plan->source].state == SURVEY_DAMAGED;
        if (!contains(scene->voters, plan->source)) plan->receiver = choose_receiver(scene, plan->source);
    }

    /* A disk with the same transactions can lead instead of the source, whatever its epoch is. */
    for (int i = 0; i < (int)scene->n; i++) {
        const struct history_end own = scene->disks[i].end;
        bool outvotes = own.zxid != 0 && own.zxid != end.zxid && history_end_is_newer(own, end);
        if (outvotes) plan->rebuilt |= member_bit(i) & scene->members;
    }
    plan->rebuilt &= ~(member_bit(plan->source) | member_bit(plan->receiver));
}

/* Empties the whole disks that have the last zxid of the source, but belong to another history. */
static void exclude_lookalikes(struct recovery_plan *plan, const struct recovery_scene *scene,
                               const struct lineage_disks *disks, struct shortfall of_source)
{
    for (int i = 0; i < (int)scene->n; i++) {
        bool has_same_zxid = plan->zxid != 0 && scene->disks[i].end.zxid == plan->zxid;
        if (!has_same_zxid || i == plan->receiver || !contains(scene->members, i)) continue;
        if (find_shortfall(scene, disks, i).count > of_source.count) plan->rebuilt |= member_bit(i);
    }
}

/* --- the epoch --- */

/* A damaged file can contain any number, and a leader needs room above it. */
enum { DAMAGED_EPOCH_MOST = 1 << 30 };

static int64_t find_highest_epoch(const struct recovery_scene *scene)
{
    int64_t highest = lineage_highest_epoch(scene->lineage);
    for (size_t i = 0; i < scene->n; i++) {
        const struct disk_traces *t = &scene->evidence->traces[i];
        const int64_t most = scene->disks[i].state == SURVEY_WHOLE ? INT32_MAX : DAMAGED_EPOCH_MOST;
        const int64_t epochs[] = {t->accepted_epoch, t->current_epoch, zxid_epoch(t->zxid), scene->disks[i].end.epoch};
        for (size_t k = 0; k < sizeof epochs / sizeof *epochs; k++)
            if (epochs[k] > highest && epochs[k] < most) highest = epochs[k];
    }
    return highest;
}

static void choose_epoch(struct recovery_plan *plan, const struct recovery_scene *scene)
{
    if (scene->is_standalone) {
        plan->repeats_zxids = recovery_plan_changes(plan) && plan->zxid < scene->lineage->ledger->applied;
        return;
    }

    plan->epoch = find_highest_epoch(scene);
    for (int i = 0; i < (int)scene->n; i++) {
        if (!contains(scene->voters & ~in_state(scene, SURVEY_UNKNOWN), i)) continue;

        /* The state of the disk after the other steps. */
        const int origin = i == plan->receiver ? plan->source : i;
        const bool is_emptied = contains(plan->rebuilt, i);
        const int64_t zxid = is_emptied ? 0 : scene->disks[origin].end.zxid;
        int64_t accepted = zxid_epoch(zxid);
        const int64_t stored = scene->evidence->traces[origin].accepted_epoch;
        if (!is_emptied && scene->disks[origin].state == SURVEY_WHOLE && stored > accepted) accepted = stored;
        if (zxid == plan->zxid && accepted < plan->epoch) plan->raised |= member_bit(i);
    }

    plan->repeats_zxids = (plan->raised & ~scene->managed) && zxid_epoch(plan->zxid) < plan->epoch;
    plan->raised &= scene->managed;
}

/* --- the loss --- */

static bool has_whole_quorum(const struct recovery_scene *scene)
{
    member_set with_data = 0;
    for (size_t i = 0; i < scene->n; i++)
        if (scene->disks[i].end.zxid != 0) with_data |= member_bit((int)i);
    return is_quorum(scene->quorum, with_data & in_state(scene, SURVEY_WHOLE) & ~scene->reduced);
}

/* The walk goes backwards, so each distinct path moves to the front of the list. */
static void list_paths(struct recovery_plan *plan, struct ledger *l, int64_t kept)
{
    struct ledger_walk w = ledger_walk_from(l, l->verdicts.tip);
    for (; w.entry && w.number != kept; ledger_walk_back(&w)) {
        if (w.entry->kind != LEDGER_WRITE || w.entry->txn == l->verdicts.imported) continue;

        size_t at = 0;
        while (at < plan->n_paths && strncmp(plan->paths[at], w.entry->path, LEDGER_PATH_SIZE - 1) != 0) at++;
        if (at == LEDGER_LOSS_PATHS) at--;
        if (at == plan->n_paths) plan->n_paths++;
        memmove(plan->paths[1], plan->paths[0], at * sizeof *plan->paths);
        memcpy(plan->paths[0], w.entry->path, LEDGER_PATH_SIZE - 1);
    }
}

static void judge_loss(struct recovery_plan *plan, const struct recovery_scene *scene, struct shortfall lacks,
                       bool has_complete_ledger)
{
    bool is_exact = !lacks.is_lower_bound && has_complete_ledger;
    if (lacks.count == 0 && has_whole_quorum(scene)) is_exact = true;

    plan->lost = lacks.count;
    if (lacks.count > 0) plan->loss = RECOVERY_LOSES;
    if (!is_exact) plan->loss = RECOVERY_MAY_LOSE;
    list_paths(plan, scene->lineage->ledger, lacks.first);
}

/* --- the servers that run --- */

static void find_unfit(struct recovery_plan *plan, const struct recovery_scene *scene,
                       const struct lineage_disks *disks, struct shortfall of_source, bool has_complete_ledger)
{
    for (int i = 0; i < (int)scene->n; i++) {
        if (!contains(scene->voting, i)) continue;

        const struct shortfall lacks = find_shortfall(scene, disks, scene->disks[i].end.zxid ? i : RECOVERY_NOBODY);
        const bool is_proven = has_complete_ledger && !lacks.is_lower_bound;
        const bool may_lack_more = !is_proven && scene->disks[i].end.zxid != plan->zxid;
        const bool repeats_epoch = !scene->is_standalone && scene->evidence->traces[i].accepted_epoch < plan->epoch;
        if (lacks.count > of_source.count || may_lack_more || repeats_epoch) plan->unfit |= member_bit(i);
    }
}

/* --- the whole plan --- */

void recovery_plan_make(struct recovery_plan *plan, const struct recovery_scene *scene)
{
    assert(scene->n <= MEMBERS_MAX && scene->lineage->ledger);
    *plan = (struct recovery_plan){.source = RECOVERY_NOBODY,
                                   .receiver = RECOVERY_NOBODY,
                                   .rebuilt = in_state(scene, SURVEY_DAMAGED),
                                   .rival = RECOVERY_NOBODY};
    if (scene->is_led) return;

    struct lineage_disks disks = {.n = scene->n,
                                  .voters = scene->voters & in_state(scene, SURVEY_WHOLE),
                                  .changed = scene->changed,
                                  .arg = (void *)scene->disks,
                                  .contains = survey_contains};
    for (size_t i = 0; i < scene->n; i++) {
        disks.ids[i] = scene->ids[i];
        disks.ends[i] = scene->disks[i].end;
    }

    const struct candidate source = choose_source(scene, &disks);
    plan->source = source.index;
    choose_steps(plan, scene);
    exclude_lookalikes(plan, scene, &disks, source.lacks);
    choose_epoch(plan, scene);

    const bool has_complete_ledger = lineage_cover(scene->lineage, scene->evidence) == COVER_COMPLETE;
    judge_loss(plan, scene, source.lacks, has_complete_ledger);
    find_unfit(plan, scene, &disks, source.lacks, has_complete_ledger);

    plan->unknown = in_state(scene, SURVEY_UNKNOWN);
    plan->was_only_emptied = !in_state(scene, SURVEY_DAMAGED) && !plan->unknown && !plan->rebuilt;
    plan->lacks_quorum = !is_quorum(scene->quorum, (scene->members & ~plan->unknown) | scene->elsewhere);

    const member_set rival = lineage_sort(scene->lineage, &disks).source & ~member_bit(plan->source);
    if (rival) plan->rival = __builtin_ctzll(rival);
}

member_set recovery_plan_changes(const struct recovery_plan *plan)
{
    return plan->rebuilt | member_bit(plan->receiver) | (plan->salvages ? member_bit(plan->source) : 0);
}

/* --- the end of faults --- */

/* Returns the servers of `among` and those elsewhere that are connected to the leader; 0 if they are no quorum. */
static member_set quorum_around(const struct electorate *e, int leader, member_set among)
{
    const member_set connected = (among | e->elsewhere) & ~e->apart[leader];
    return contains(connected, leader) && is_quorum(e->quorum, connected) ? connected : 0;
}

member_set recovery_electors(const struct electorate *e)
{
    member_set electors = 0;
    for (int leader = 0; leader < MEMBERS_MAX; leader++) electors |= quorum_around(e, leader, e->voting);
    return electors;
}

/* Returns the servers of `voting` that can spoil the plan while the other ones are down. */
static member_set spoilers_among(const struct recovery_plan *plan, const struct electorate *e, member_set voting)
{
    member_set spoilers = 0;
    for (int leader = 0; leader < MEMBERS_MAX; leader++) {
        /* A fit voter follows no unfit leader. But a disk that the plan empties can win with any votes. */
        spoilers |= quorum_around(e, leader, voting & plan->unfit);
        if (contains(plan->rebuilt, leader) && quorum_around(e, leader, voting)) spoilers |= member_bit(leader);
    }
    return spoilers & voting;
}

member_set recovery_spoilers(const struct recovery_plan *plan, const struct electorate *e, member_set busy)
{
    const member_set all = spoilers_among(plan, e, e->voting), idle = all & ~busy;
    return spoilers_among(plan, e, e->voting & ~idle) ? all : idle;
}

/* --- the starts --- */

/* Returns the zxid that a complete voter must reach, as far as one disk proves it. Apache's logs mark no commit. But a
 * quorum stores an epoch before its first transaction, so a quorum with earlier epochs contains a restored disk. */
static int64_t proven_zxid(const struct quorum *quorum, const struct history_end *ends, struct history_end proof)
{
    const int64_t beginning = zxid_make(zxid_epoch(proof.zxid), 0);
    if (beginning <= proof.committed) return proof.committed;

    member_set earlier = 0;
    for (int i = 0; i < MEMBERS_MAX; i++)
        if (ends[i].zxid > 0 && ends[i].epoch < zxid_epoch(proof.zxid)) earlier |= member_bit(i);
    return is_quorum(quorum, earlier) ? beginning : proof.committed;
}

int64_t recovery_acknowledged(const struct lineage *lineage, const struct quorum *quorum,
                              const struct history_end *ends, member_set abandoned)
{
    int64_t marked = 0;
    for (int i = 0; i < MEMBERS_MAX; i++) {
        const int64_t proven = contains(abandoned, i) ? 0 : proven_zxid(quorum, ends, ends[i]);
        if (proven > marked) marked = proven;
    }
    return lineage_acknowledged(lineage, marked);
}

/* A leader replaces the data of a server with its own epoch, and may keep no copy of the lost writes. */
static member_set find_abandoned(const struct repair_scene *scene)
{
    return scene->sides.with_lost | (scene->is_led ? scene->sides.ahead : scene->sides.outranking);
}

bool recovery_needs_ends(const struct repair_scene *scene)
{
    return !scene->is_led || find_abandoned(scene);
}

struct start_repair recovery_plan_starts(const struct repair_scene *scene)
{
    struct start_repair repair = {.sides = scene->sides, .abandoned = find_abandoned(scene), .can_win = true};
    if (!recovery_needs_ends(scene)) return repair;

    /* The state after the rebuild of the abandoned disks. */
    struct start_scene after = scene->servers;
    after.running &= ~repair.abandoned;
    after.loading &= ~repair.abandoned;
    for (int i = 0; i < MEMBERS_MAX; i++)
        if (contains(repair.abandoned, i)) after.ends[i] = (struct history_end){0};
    after.acknowledged = recovery_acknowledged(scene->lineage, after.quorum, after.ends, 0);

    repair.complete = start_decide(&after, 0, START_KEEP_DATA).complete;
    const member_set incomplete = after.voters & ~repair.complete, voting = after.running | after.loading;
    repair.is_at_risk = !scene->is_led && is_quorum(after.quorum, incomplete);
    if (!repair.is_at_risk) return repair;

    if (is_quorum(after.quorum, incomplete & voting)) repair.rivals = incomplete & voting;
    after.running &= ~repair.rivals;
    after.loading &= ~repair.rivals;

    /* `heal --all` connects all servers, and then wants each one that does not run. */
    const member_set wanted = after.voters & ~(after.running | after.loading | scene->blocked);
    for (int i = 0; i < MEMBERS_MAX; i++) after.reaches[i] = after.voters;
    const struct start_decision decision = start_decide(&after, wanted, START_KEEP_DATA);
    repair.can_win = !decision.refuse && (repair.complete & (wanted | after.running | after.loading));
    return repair;
}
