/* Tests the rule for the start of servers with all cases of 3 and 5 voters.
 *
 * The checks do not use the rule's term "complete". They ask of each transaction whether it may have been acknowledged,
 * and whether the servers without it can elect a leader. */
#include <check.h>

#include "launcher/history/losses/start_rule.h"
#include "tests/lib/unit.h"

/* The value of a readable disk is its number of transactions. */
enum disk { EMPTY, OLD, NEWER, NEWEST, UNREADABLE, DISKS };
enum process { DOWN, TO_START, RUNNING, LOADING, PAUSED, TO_RESUME, PROCESSES };
enum { KINDS = (int)DISKS * (int)PROCESSES, VOTERS_MOST = 5 };

static struct quorum quorum;
static struct start_scene scene;
static int voters;
static member_set wanted, isolated, on_disk[DISKS];
static long deferrals, refusals;

/* ck_assert() writes to a file even if it succeeds, which is too slow for millions of cases. */
#define require(condition)                                                                                             \
    do {                                                                                                               \
        if (!(condition)) fail_case(#condition);                                                                       \
    } while (0)

static void fail_case(const char *condition)
{
    ck_abort_msg("%s: wanted %x, running %x, loading %x, paused %x, isolated %x, disks %x %x %x %x %x, acknowledged %x",
                 condition, (int)wanted, (int)scene.running, (int)scene.loading, (int)scene.paused, (int)isolated,
                 (int)on_disk[EMPTY], (int)on_disk[OLD], (int)on_disk[NEWER], (int)on_disk[NEWEST],
                 (int)on_disk[UNREADABLE], (int)scene.acknowledged);
}

/* --- a case --- */

static int64_t zxid_of(enum disk disk)
{
    return disk == EMPTY || disk == UNREADABLE ? 0 : 0x100000000 + disk;
}

/* weights: NULL for a majority. */
static void set_voters(int n, const int64_t *weights)
{
    struct core_peer peers[VOTERS_MOST] = {0};
    int64_t total = 0;
    for (int i = 0; i < n; i++) {
        peers[i] = (struct core_peer){.sid = i + 1, .weight = weights ? weights[i] : 1};
        total += peers[i].weight;
    }
    quorum_make(&quorum, peers, (size_t)n, weights ? &total : NULL, weights ? 1 : 0);
    voters = n;
    scene = (struct start_scene){.quorum = &quorum, .voters = quorum.voters};
}

static void set_servers(const enum disk *disks, const enum process *processes)
{
    member_set in[PROCESSES] = {0};
    for (enum disk disk = 0; disk < DISKS; disk++) on_disk[disk] = 0;
    for (int i = 0; i < voters; i++) {
        int64_t zxid = zxid_of(disks[i]);
        scene.ends[i] = (struct history_end){.epoch = zxid >> 32, .zxid = zxid, .is_unknown = disks[i] == UNREADABLE};
        on_disk[disks[i]] |= member_bit(i);
        in[processes[i]] |= member_bit(i);
    }

    scene.running = in[RUNNING];
    scene.loading = in[LOADING];
    scene.paused = in[PAUSED] | in[TO_RESUME];
    wanted = in[TO_START] | in[TO_RESUME];
}

static void set_isolated(member_set set)
{
    isolated = set;
    for (int i = 0; i < voters; i++) scene.reaches[i] = set & member_bit(i) ? member_bit(i) : scene.voters & ~set;
}

/* Returns the readable disks that have the last transaction of `disk`. */
static member_set having(enum disk disk)
{
    member_set set = 0;
    for (; disk <= NEWEST; disk++) set |= on_disk[disk];
    return set;
}

/* --- the checks of one case --- */

/* Checks that no started server helps to elect a leader without a write that may have been acknowledged. */
static void check_safety(member_set started)
{
    const member_set voting = scene.running | scene.loading | started;
    for (enum disk write = OLD; write <= NEWEST && having(write); write++) {
        member_set holders = having(write) | on_disk[UNREADABLE];
        bool may_be_acknowledged = is_quorum(&quorum, holders | on_disk[EMPTY]) || zxid_of(write) <= scene.acknowledged;
        if (!may_be_acknowledged) continue;

        if (started & ~holders & ~isolated) require(!is_quorum(&quorum, voting & ~holders & ~isolated));

        /* Without a holder, the end of a pause or of an isolation must not complete the quorum either. */
        if ((started & ~holders) && !(voting & holders))
            require(!is_quorum(&quorum, (voting | scene.paused) & ~holders));
    }
}

/* Checks that the started servers cannot elect a leader while the newest data are loading. */
static void check_order(member_set started)
{
    const member_set voting = scene.running | scene.loading | started;
    enum disk best = NEWEST;
    while (best > EMPTY && !(on_disk[best] & voting)) best--;
    if (best == EMPTY || (on_disk[best] & (scene.running | scene.paused))) return;

    member_set older = voting & ~on_disk[best] & ~on_disk[UNREADABLE] & ~isolated;
    if (started & older) require(!is_quorum(&quorum, older));
}

static void check_progress(const struct start_decision *decision, enum start_policy policy)
{
    /* A server is deferred only if an event will follow: a server has loaded its data, or there is a leader. */
    bool will_elect = policy == START_KEEP_DATA && is_quorum(&quorum, scene.running & ~isolated);
    if (decision->defer) require(scene.loading || decision->start || will_elect);

    bool is_intact =
        !on_disk[EMPTY] && !on_disk[UNREADABLE] && (!scene.acknowledged || is_quorum(&quorum, having(NEWER)));
    bool includes_all = !isolated && (wanted | scene.running | scene.loading) == scene.voters;
    if (policy == START_ACCEPT_LOSS || is_intact || includes_all) require(!decision->refuse);

    /* A server with the newest data never waits. */
    enum disk best = NEWEST;
    while (best > EMPTY && !on_disk[best]) best--;
    if (!on_disk[UNREADABLE]) require(!(wanted & on_disk[best] & ~decision->start));
}

static void check_case(enum start_policy policy)
{
    const struct start_decision decision = start_decide(&scene, wanted, policy);
    require((decision.start | decision.defer | decision.refuse) == wanted);
    require(decision.start + decision.defer + decision.refuse == wanted);

    if (policy == START_KEEP_DATA) check_safety(decision.start);
    check_order(decision.start);
    check_progress(&decision, policy);
    deferrals += decision.defer != 0;
    refusals += decision.refuse != 0;
}

/* --- all cases --- */

/* kinds: the disk and the process of each voter. */
static void check_kinds(const int *kinds, int most_isolated)
{
    enum disk disks[VOTERS_MOST] = {0};
    enum process processes[VOTERS_MOST] = {0};
    for (int i = 0; i < voters; i++) {
        disks[i] = (enum disk)(kinds[i] % DISKS);
        processes[i] = (enum process)(kinds[i] / DISKS);
    }
    set_servers(disks, processes);

    for (member_set set = 0; set <= scene.voters && wanted; set++) {
        if (member_count(set) > most_isolated) continue;
        set_isolated(set);
        scene.acknowledged = 0;
        check_case(START_ACCEPT_LOSS);
        check_case(START_KEEP_DATA);
        scene.acknowledged = zxid_of(NEWER);
        check_case(START_KEEP_DATA);
    }
}

/* Advances to the next assignment. sorted: skips those that differ only in the order of the voters. */
static bool next_kinds(int *kinds, bool sorted)
{
    int at = voters - 1;
    while (at >= 0 && kinds[at] == KINDS - 1) at--;
    if (at < 0) return false;

    kinds[at]++;
    for (int i = at + 1; i < voters; i++) kinds[i] = sorted ? kinds[at] : 0;
    return true;
}

static void check_all(int n, bool sorted, int most_isolated)
{
    int kinds[VOTERS_MOST] = {0};
    set_voters(n, NULL);
    deferrals = refusals = 0;
    do {
        check_kinds(kinds, most_isolated);
    } while (next_kinds(kinds, sorted));
    ck_assert(deferrals > 0 && refusals > 0);
}

CASE("all", NULL, NULL)

TEST(three_voters_in_each_order_with_any_isolation)
{
    check_all(3, false, 3);
}

TEST(five_voters_of_which_one_may_be_isolated)
{
    check_all(5, true, 1);
}

TEST(three_voters_with_one_cut_link)
{
    int kinds[VOTERS_MOST] = {0};
    set_voters(3, NULL);
    do {
        check_kinds(kinds, 0);
        scene.reaches[0] &= ~member_bit(1);
        scene.reaches[1] &= ~member_bit(0);

        /* Only the two servers at the ends of that link cannot elect a leader together. */
        const struct start_decision decision = start_decide(&scene, wanted, START_KEEP_DATA);
        const member_set voting = scene.running | scene.loading | decision.start;
        if (wanted && voting & member_bit(2)) check_safety(decision.start);
    } while (next_kinds(kinds, false));
}

TEST(the_neighbour_of_the_newest_data_starts_first)
{
    set_voters(3, NULL);
    set_servers((enum disk[]){OLD, EMPTY, NEWEST}, (enum process[]){TO_START, TO_START, RUNNING});
    set_isolated(0);
    scene.reaches[1] &= ~member_bit(2);
    scene.reaches[2] &= ~member_bit(1);
    const struct start_decision decision = start_decide(&scene, wanted, START_KEEP_DATA);
    ck_assert(decision.start == member_bit(0) && decision.defer == member_bit(1));
}

TEST(no_start_lets_an_abandoned_history_vote)
{
    int kinds[VOTERS_MOST] = {0};
    set_voters(3, NULL);
    do {
        scene.abandoned = 0;
        check_kinds(kinds, 0);
        for (scene.abandoned = 1; wanted && scene.abandoned < scene.voters; scene.abandoned++) {
            const struct start_decision decision = start_decide(&scene, wanted, START_KEEP_DATA);
            const member_set active = scene.running | scene.loading;
            require(decision.start + decision.defer + decision.refuse == wanted);
            require(!(decision.start & scene.abandoned));
            if (active & scene.abandoned && !is_quorum(&quorum, active))
                require(!is_quorum(&quorum, active | decision.start));
            if (decision.defer) require(scene.loading || decision.start || is_quorum(&quorum, scene.running));

            bool others_suffice = !(active & scene.abandoned) && member_count(wanted & ~scene.abandoned) == 2;
            if (others_suffice) require(!decision.refuse);
        }
    } while (next_kinds(kinds, false));
}

TEST(a_later_epoch_wins_against_a_longer_log)
{
    set_voters(3, NULL);
    set_servers((enum disk[]){NEWEST, OLD, EMPTY}, (enum process[]){TO_START, DOWN, TO_START});
    set_isolated(0);
    ck_assert_uint_eq(start_decide(&scene, wanted, START_KEEP_DATA).refuse, 0);

    scene.ends[1].epoch = 2;
    ck_assert_uint_ne(start_decide(&scene, wanted, START_KEEP_DATA).refuse, 0);
}

TEST(a_voter_that_is_a_quorum_alone_waits_only_until_the_data_are_loaded)
{
    set_voters(3, (int64_t[]){1, 3, 1});
    set_servers((enum disk[]){NEWEST, EMPTY, EMPTY}, (enum process[]){LOADING, TO_START, DOWN});
    set_isolated(0);
    ck_assert_uint_eq(start_decide(&scene, wanted, START_KEEP_DATA).defer, wanted);

    scene.running = scene.loading;
    scene.loading = 0;
    ck_assert_uint_eq(start_decide(&scene, wanted, START_KEEP_DATA).start, wanted);

    set_isolated(scene.running);
    ck_assert_uint_eq(start_decide(&scene, wanted, START_KEEP_DATA).refuse, wanted);
}

TEST(a_lagging_voter_is_a_rival_only_if_its_restart_helps)
{
    set_voters(3, NULL);
    set_servers((enum disk[]){EMPTY, OLD, NEWEST}, (enum process[]){TO_START, RUNNING, RUNNING});
    set_isolated(0);
    ck_assert_uint_eq(start_find_rivals(&scene, wanted), 0);

    scene.reaches[1] &= ~member_bit(2);
    scene.reaches[2] &= ~member_bit(1);
    ck_assert_uint_eq(start_find_rivals(&scene, wanted), member_bit(1));

    set_isolated(member_bit(2));
    ck_assert_uint_eq(start_find_rivals(&scene, wanted), 0);
}

UNIT("start_rule")
