/* The rule for the start of servers: incomplete voters never get a quorum of their own.
 *
 * A voter is complete if it has each acknowledged write that any disk has. That is true for the voter with the newest
 * history. It is also true for a voter whose history is the newest in a quorum of voters with data, because each
 * acknowledged write is on a quorum. The vote of an empty disk proves nothing, so it is not part of such a quorum. A
 * restored disk looks intact, so a voter that lacks a zxid which is known to be committed is incomplete in any case.
 * Data that cannot be read may be the newest, so their voter is treated as complete.
 *
 * Safety. If the incomplete voters that run are no quorum, each quorum contains a complete voter. A voter follows only
 * a leader whose history is at least as new as its own (zab/discovery.c). So the leader is complete, however slow a
 * link or a disk is. A server that would give the incomplete voters a quorum is deferred until there is a leader. It is
 * refused if the other servers cannot elect one.
 *
 * Progress. The newest voter of a quorum of intact disks is complete. So no server is refused while all disks are
 * intact. Otherwise the incomplete voters start until one more would be a quorum, and a complete voter takes the place
 * of that one. With weights, it may be too light for that. The others then start as soon as they can receive its vote,
 * if no link among them is cut. A vote that arrives only through another server gives its candidate no follower.
 *
 * Order. A server votes only after it has loaded its data, and an election waits only 200 ms for a better vote. So the
 * voters with older data get no quorum while the newest data are still loading. START_ACCEPT_LOSS applies only this
 * part of the rule.
 *
 * Two histories. The vote of an abandoned history (lineage.c) can be the best one, although it lacks
 * acknowledged writes. So START_KEEP_DATA decides without these voters, and defers them until there is a leader. They
 * are refused if the others cannot elect one. If one of them already runs, no start may complete a quorum.
 *
 * The rule cannot foresee everything: servers that already run can elect a leader without any start. */
#include "launcher/history/losses/start_rule.h"

#include <assert.h>
#include <limits.h>

/* Returns the highest index in the set that is below `limit`, or -1. */
static int highest_below(member_set set, int limit)
{
    if (limit < MEMBERS_MAX) set &= member_bit(limit) - 1;
    return set ? (int)sizeof set * CHAR_BIT - 1 - __builtin_clzll(set) : -1;
}

/* The highest index comes first, because the highest id wins among equal data. */
#define members_each(i, set) for (int i = highest_below(set, MEMBERS_MAX); (i) >= 0; (i) = highest_below(set, i))

/* --- the disks --- */

/* Some voters, by the content of their disks. */
struct disks {
    member_set unknown, with_data;
    member_set winners; /* their history is the newest */
    member_set newest;  /* they have the same transactions as the winners, but possibly an earlier epoch */
};

static struct disks compare_disks(const struct start_scene *scene, member_set voters)
{
    struct disks disks = {0};
    members_each(i, voters) {
        if (scene->ends[i].is_unknown) disks.unknown |= member_bit(i);
        if (scene->ends[i].zxid != 0) disks.with_data |= member_bit(i);
    }

    const int newest = disk_choose_newest(scene->ends, disks.with_data);
    const struct history_end best = newest < 0 ? (struct history_end){0} : scene->ends[newest];
    members_each(i, disks.with_data) {
        if (scene->ends[i].zxid == best.zxid) disks.newest |= member_bit(i);
        if (!history_end_is_newer(best, scene->ends[i])) disks.winners |= member_bit(i);
    }

    /* The voters of a new ensemble are equal. */
    if (!disks.with_data && !disks.unknown) disks.winners = disks.newest = voters;
    return disks;
}

static member_set complete_voters(const struct start_scene *scene, const struct disks *disks)
{
    member_set complete = disks->newest | disks->unknown;
    members_each(i, disks->with_data) {
        member_set supporters = 0;
        members_each(other, disks->with_data) {
            if (!history_end_is_newer(scene->ends[other], scene->ends[i])) supporters |= member_bit(other);
        }
        if (is_quorum(scene->quorum, supporters) && scene->ends[i].zxid >= scene->acknowledged)
            complete |= member_bit(i);
    }
    return complete;
}

/* --- the network --- */

/* Returns the servers of `among` to which votes can travel from `from`, directly or through servers of `among`. */
static member_set connected_to(const struct start_scene *scene, member_set from, member_set among)
{
    member_set found = from & among, before = 0;
    while (found != before) {
        before = found;
        members_each(i, before) found |= scene->reaches[i] & among;
    }
    return found;
}

/* Returns true if each server of the set reaches each other one. */
static bool is_mesh(const struct start_scene *scene, member_set set)
{
    members_each(i, set) {
        if (set & ~scene->reaches[i]) return false;
    }
    return true;
}

/* Returns true if a voter of `sources` can lead a quorum of `voting`. A voter follows only after it has received the
 * votes of a quorum. */
static bool can_elect(const struct start_scene *scene, member_set sources, member_set voting)
{
    member_set deciding = 0;
    members_each(i, voting) {
        if (is_quorum(scene->quorum, scene->reaches[i] & voting)) deciding |= member_bit(i);
    }
    members_each(i, sources & deciding) {
        if (is_quorum(scene->quorum, scene->reaches[i] & deciding)) return true;
    }
    return false;
}

/* --- the decision --- */

/* Returns the wanted voters that would complete a quorum without `sources`. active: the voters that run or load. */
static member_set hold_back(const struct start_scene *scene, member_set sources, member_set active, member_set wanted)
{
    const member_set voting = active | wanted, near = connected_to(scene, sources, voting);
    member_set held = 0, admitted = active & ~sources;

    /* The servers that can receive the vote of a source come first, because it needs them for its quorum. They adopt
     * that vote before a paused or separated server returns. */
    member_set direct = 0;
    members_each(i, sources & voting) direct |= scene->reaches[i];
    const member_set rounds[] = {near & direct, near & ~direct};
    for (size_t round = 0; round < sizeof rounds / sizeof *rounds; round++) {
        members_each(i, wanted & ~sources & rounds[round]) {
            member_set rivals = (admitted | member_bit(i)) & connected_to(scene, member_bit(i), voting);
            if (is_quorum(scene->quorum, rivals))
                held |= member_bit(i);
            else
                admitted |= member_bit(i);
        }
    }

    /* Any other server joins the paused and separated ones when their fault ends, which needs no start. */
    admitted |= scene->paused & scene->voters & ~sources;
    members_each(i, wanted & ~sources & ~near) {
        if (is_quorum(scene->quorum, admitted | member_bit(i)))
            held |= member_bit(i);
        else
            admitted |= member_bit(i);
    }
    return held;
}

static struct start_decision decide_in_one_history(const struct start_scene *scene, member_set wanted,
                                                   enum start_policy policy)
{
    const struct disks all = compare_disks(scene, scene->voters);
    struct start_decision decision = {.complete = complete_voters(scene, &all),
                                      .empty = scene->voters & ~(all.with_data | all.unknown | all.newest),
                                      .winners = all.unknown ? 0 : all.winners};
    const member_set active = (scene->running | scene->loading) & scene->voters;
    member_set joining = wanted & scene->voters;

    /* Safety and progress. */
    if (policy == START_KEEP_DATA) {
        member_set held = hold_back(scene, decision.complete, active, joining);
        const member_set near = connected_to(scene, decision.complete, active | joining);
        if (can_elect(scene, decision.complete, active | (joining & ~held)))
            decision.defer = held;
        else
            decision.refuse = is_mesh(scene, near) ? held & ~near : held;
        joining &= ~(decision.defer | decision.refuse);
    }

    /* Order. A paused server has loaded its data. */
    const struct disks present = compare_disks(scene, active | joining);
    const member_set loaded = scene->running | scene->paused;
    bool is_loading = (present.unknown & ~loaded) || (present.newest && !(present.newest & loaded));
    if (is_loading) decision.defer |= hold_back(scene, present.newest | present.unknown, active, joining);

    decision.start = wanted & ~(decision.defer | decision.refuse);
    return decision;
}

struct start_decision start_decide(const struct start_scene *scene, member_set wanted, enum start_policy policy)
{
    assert(!(wanted & (scene->running | scene->loading)));
    if (!scene->abandoned || policy == START_ACCEPT_LOSS) return decide_in_one_history(scene, wanted, policy);

    struct start_scene present = *scene;
    present.voters &= ~scene->abandoned;
    struct start_decision decision = decide_in_one_history(&present, wanted & ~scene->abandoned, policy);

    const member_set active = (scene->running | scene->loading) & scene->voters;
    const member_set joining = (decision.start | decision.defer) & scene->voters;
    bool completes_quorum = is_quorum(scene->quorum, active | joining) && !is_quorum(scene->quorum, active);
    if (completes_quorum && scene->running & scene->abandoned) decision.contested = joining;

    /* A loading server may be exiting for its restart. It is then wanted in the next decision. */
    if (scene->loading & scene->abandoned) decision.defer |= joining;

    const member_set electing = (active | joining) & present.voters & ~decision.contested;
    if (can_elect(scene, decision.complete, electing))
        decision.defer |= wanted & scene->abandoned;
    else
        decision.contested |= wanted & scene->abandoned;

    decision.refuse |= decision.contested;
    decision.defer &= ~decision.refuse;
    decision.start = wanted & ~(decision.defer | decision.refuse);
    return decision;
}

static bool refuses_after_stop(const struct start_scene *scene, member_set wanted, member_set stopped)
{
    struct start_scene after = *scene;
    after.running &= ~stopped;
    return start_decide(&after, wanted | stopped, START_KEEP_DATA).refuse != 0;
}

member_set start_find_rivals(const struct start_scene *scene, member_set wanted)
{
    const struct start_decision decision = start_decide(scene, wanted, START_KEEP_DATA);
    member_set rivals = scene->running & scene->voters & ~decision.complete;
    if (!decision.refuse || refuses_after_stop(scene, wanted, rivals)) return 0;

    /* Each server whose stop is not needed keeps running. */
    members_each(i, rivals) {
        if (!refuses_after_stop(scene, wanted, rivals & ~member_bit(i))) rivals &= ~member_bit(i);
    }
    return rivals;
}
