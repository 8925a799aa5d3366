/* The choice of a vote. The order of votes (vote.h) makes a server vote for the most complete history that it has
 * received, and never for less than its own. The rules here only choose among the candidates that remain. Any quorum
 * contains all committed transactions, so they cannot lose one. */
#include "zab/zab_private.h"

enum {
    PREFERRED_US = 5 * 1000 * 1000, /* duration of a preference */
    ANSWER_US = 1000 * 1000,        /* time in which a running voter answers a vote */
    SPLIT_LEAST_US = 300 * 1000,    /* lower limit of split_limit_us(), for short ticks on a busy machine */
};

/* Returns the voters that answer. This server repeats its vote once in ANSWER_US, and each running voter repeats its
 * own or answers. */
static member_set present_voters(const struct zab *z)
{
    member_set set = member_bit(z->self);
    for (int i = 0; i < (int)z->n_members; i++) {
        const struct election_member *m = &z->members[i];
        if (m->channel != CHANNEL_DEAD && m->heard_at > z->now - 2 * ANSWER_US) set |= member_bit(i);
    }
    return set & voters(z);
}

/* --- members that some voters do not list ---
 *
 * While rolling restarts add or remove a voter, some servers do not list it, so they can neither elect nor follow it.
 * It may still have the best vote, and attract votes that another candidate needs. So the servers that list it prefer
 * all other candidates while such a server answers. Each vote contains the sender's list. */

/* Returns the voters that answer and do not list this member. */
static member_set omitted_by(const struct zab *z, int index)
{
    member_set set = 0;
    for (int i = 0; i < (int)z->n_members; i++)
        if (z->members[i].omits & member_bit(index)) set |= member_bit(i);
    return set & present_voters(z);
}

/* --- members that have failed to lead ---
 *
 * A member with a slow disk, or with links to only a few servers, can win each election and never establish an epoch.
 * So a server that has elected such a member prefers all other candidates to it, until it serves again. The same
 * applies to a leader that establishes its epoch, but then commits nothing.
 *
 * A healthy member also fails while it has no healthy quorum. So a server that fails as the leader itself gives all
 * members another chance. Otherwise it could win forever, with the votes of servers that cannot follow it. */

bool others_may_agree(const struct zab *z, int index)
{
    member_set others = 0;
    for (size_t i = 0; i < z->n_members; i++)
        if ((int)i != index && z->members[i].channel != CHANNEL_DEAD) others |= member_bit((int)i);
    return is_agreed(z, others);
}

static bool is_avoided(const struct zab *z, int index)
{
    if (index < 0) return false;
    return omitted_by(z, index) != 0 || (z->members[index].failed && others_may_agree(z, index));
}

static void forget_failures(struct zab *z)
{
    for (size_t i = 0; i < z->n_members; i++) z->members[i].elected_at = TIME_NEVER;
}

static void use_plain_order(struct zab *z)
{
    forget_failures(z);
    z->election.takes_turns = false;
}

void candidate_elected(struct zab *z, int64_t sid)
{
    int index = member_index(z, sid);
    if (index >= 0 && z->members[index].elected_at == TIME_NEVER) z->members[index].elected_at = z->now;
}

void candidate_served(struct zab *z)
{
    use_plain_order(z);
}

void candidate_stalled(struct zab *z, int64_t sid)
{
    int index = member_index(z, sid);
    if (index >= 0) z->members[index].elected_at = INT64_MIN;
}

void candidate_begin_election(struct zab *z)
{
    struct election *el = &z->election;
    if (z->now >= el->preferred_until) el->preferred_until = 0;

    /* An attempt that ends quickly, for example because of a late vote, says nothing about the candidate. */
    int64_t long_ago = z->now - ticks_us(z, z->config->init_limit) / 2;
    if (z->members[z->self].elected_at <= long_ago) forget_failures(z);
    z->members[z->self].elected_at = TIME_NEVER;

    bool has_failures = false;
    for (size_t i = 0; i < z->n_members; i++) {
        z->members[i].failed = z->members[i].elected_at <= long_ago;
        has_failures |= z->members[i].failed;
    }

    bool is_plain = !has_failures && !el->takes_turns;
    el->recount_at = is_plain ? TIME_NEVER : z->now + ANSWER_US + z->config->election_wait_ms * US_PER_MS;
}

/* Returns whether too few voters answer for a quorum without the failed members. A failed member may have recovered,
 * and a voter that returns later uses the plain order. Voters that still wait for a failed member answer too. */
static bool too_few_answer(const struct zab *z)
{
    member_set answered = 0;
    for (size_t i = 0; i < z->n_members; i++) {
        const struct election_member *m = &z->members[i];
        bool answers = m->voted || m->decided;
        if (answers && (!m->failed || z->election.takes_turns)) answered |= member_bit((int)i);
    }
    return !is_agreed(z, answered & present_voters(z));
}

/* --- turns ---
 *
 * Voters can disagree about which members have failed, and then their votes stay split. They end a split by taking
 * turns, like the replicas of Viewstamped Replication. Each round belongs to one candidate, which follows from the
 * number of the round alone. A voter prefers this candidate to all others, unless its own history is more complete. A
 * round that stays split ends after a time limit. So the member of a healthy quorum that has the most complete history
 * gets the votes of that whole quorum within one cycle of rounds. */

/* Returns the time in which a vote crosses the slowest link that an ensemble can use, plus electionWait. A quorum
 * of the other voters may agree, and a new round would restart its wait. */
static int64_t split_limit_us(const struct zab *z)
{
    int64_t one_way_us = ticks_us(z, z->config->sync_limit) / 2;
    return (one_way_us > SPLIT_LEAST_US ? one_way_us : SPLIT_LEAST_US) + z->config->election_wait_ms * US_PER_MS;
}

/* A quorum must count the same candidates. So a member that some voters do not list gets turns only if the remaining
 * voters are a quorum. */
static bool gets_turns(const struct zab *z, int index)
{
    if (candidate_weight(z, index) == 0) return false;
    member_set omitting = omitted_by(z, index);
    return omitting == 0 || is_agreed(z, present_voters(z) & ~omitting);
}

/* Returns whether this round belongs to the candidate of v. The candidates take turns by descending sid. */
static bool has_turn(const struct zab *z, struct vote v)
{
    if (!z->election.takes_turns || !vote_reaches(v, z->current_epoch, z->history.logged)) return false;
    if (!gets_turns(z, member_index(z, v.leader))) return false;

    uint64_t candidates = 0, earlier = 0;
    for (size_t i = 0; i < z->n_members; i++) {
        if (!gets_turns(z, (int)i)) continue;
        candidates++;
        earlier += z->members[i].sid > v.leader;
    }
    return (uint64_t)z->election.round % candidates == earlier;
}

void candidate_note_split(struct zab *z)
{
    member_set voted = 0;
    for (size_t i = 0; i < z->n_members; i++) {
        const struct election_member *m = &z->members[i];
        if (m->voted && m->state == PEER_LOOKING && m->channel != CHANNEL_DEAD) voted |= member_bit((int)i);
    }

    /* The others ignore a vote that names no leader, so they would see no split. A server that is not a voter takes
     * part, because the others may need its vote for a proposed configuration that it has not received. */
    struct election *el = &z->election;
    bool takes_part = el->proposal.leader != INT64_MIN;

    /* A preference that only some voters have received splits the votes too, but ends by itself. */
    bool is_split = takes_part && is_agreed(z, voted) && el->preferred_until == 0;
    if (!is_split)
        el->split_ends_at = TIME_NEVER;
    else if (el->split_ends_at == TIME_NEVER)
        el->split_ends_at = z->now + split_limit_us(z);
}

/* The voter whose timer fires first begins the next round. The others have seen the same split, and join its turns. */
void candidate_leave_round(struct zab *z)
{
    if (z->election.split_ends_at > z->now + split_limit_us(z) / 2) return;
    z->election.takes_turns = true;
    candidate_begin_election(z);
}

/* --- a chosen successor --- */

void candidate_prefer(struct zab *z, int64_t sid)
{
    z->election.preferred = sid;
    z->election.preferred_until = z->now + PREFERRED_US;
}

/* Returns whether a is for the member of EV_PREFER, and b is for another one with the same history. */
static bool is_preferred(const struct zab *z, struct vote a, struct vote b)
{
    const struct election *el = &z->election;
    return el->preferred_until != 0 && a.leader == el->preferred && b.leader != a.leader && a.zxid == b.zxid &&
           a.peer_epoch == b.peer_epoch;
}

/* --- votes --- */

struct vote candidate_first_vote(const struct zab *z)
{
    bool may_lead = zab_votes(z, z->config->sid) && data_may_lead(z);
    if (!may_lead) return (struct vote){INT64_MIN, INT64_MIN, INT64_MIN};
    return (struct vote){z->config->sid, z->history.logged, z->current_epoch};
}

bool candidate_wins(const struct zab *z, struct vote a, struct vote b)
{
    /* A server with weight 0 first votes for itself, like any voter. It may keep this vote, which has no weight. */
    int index = member_index(z, a.leader);
    if (candidate_weight(z, index) == 0) return false;
    if (!data_may_support(z, a)) return false;

    /* A server that cannot lead must still vote. Otherwise the others could neither agree nor see a split. */
    if (b.leader == INT64_MIN) return true;

    bool a_has_turn = has_turn(z, a);
    if (a_has_turn != has_turn(z, b)) return a_has_turn;

    /* A server that avoids itself must still not vote for less than its own history. */
    bool yields = b.leader == z->config->sid && is_avoided(z, z->self);
    if (yields && !vote_reaches(a, z->current_epoch, z->history.logged)) return false;

    bool a_is_avoided = is_avoided(z, index);
    if (!a_has_turn && a_is_avoided != is_avoided(z, member_index(z, b.leader))) return !a_is_avoided;

    if (is_preferred(z, a, b)) return true;
    return vote_is_better(a, b) && !is_preferred(z, b, a);
}

bool candidate_rules_end(struct zab *z)
{
    struct election *el = &z->election;
    if (z->now >= el->split_ends_at) {
        el->takes_turns = true;
        return true;
    }

    if (z->now >= el->recount_at) {
        el->recount_at = z->now + ANSWER_US;
        if (too_few_answer(z)) {
            use_plain_order(z);
            return true;
        }
    }

    /* If only some members had the preference, they could not agree. */
    return el->preferred_until != 0 && z->now >= el->preferred_until;
}

int64_t candidate_deadline(const struct zab *z)
{
    const struct election *el = &z->election;
    int64_t at = el->split_ends_at < el->recount_at ? el->split_ends_at : el->recount_at;
    return el->preferred_until != 0 && el->preferred_until < at ? el->preferred_until : at;
}
