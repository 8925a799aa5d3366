/* Finds the outages. An outage lies between the end of one leader's quorum and the start of the next. Leaders log both,
 * and each new epoch proves one. The lost connections only show how long before that end the writes have stopped. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/postmortem/infer/claims.h"

/* Returns true if the leaders have logged that no other quorum existed during the outage. */
static bool is_between_quorums(const struct story *s, const struct outage *o)
{
    if (o->term == NO_TERM || o->term + 1 == s->n_terms) return false;
    const struct term *t = &s->terms[o->term], *next = t + 1;
    bool has_all_logs = s->complete_us <= o->since_us && story_logs_cover(s, 0, o->until_us);
    return next->supporters && (next->epoch == t->epoch + 1 || (has_all_logs && (t->stop || o->may_be_shorter)));
}

/* Returns a loss whose timeout was running at the begin of the outage, or NULL. */
static const struct loss *first_timeout(const struct story *s, const struct outage *o)
{
    for (size_t i = s->n_losses; i-- > o->first_loss;) {
        const struct loss *l = &s->losses[i];
        if (l->is_silent && l->since_us <= o->since_us && l->seen_us > o->since_us) return l;
    }
    return NULL;
}

/* Returns true if the leader has dropped a follower because of an unacknowledged write, and that write was waiting
 * before the outage. Writes may have stopped with it. */
static bool begins_with_drop(const struct story *s, const struct outage *o)
{
    int64_t until_us = earlier_us(o->until_us, o->since_us + s->timeout_us - s->tick_ms * 1000);
    return story_first(s, LINE_LAGGING, ANY_AUTHOR, o->since_us - REACTION_US, until_us) != NULL;
}

/* Each running server logs the end of a term. Returns true if a server has logged nothing at that time, and has
 * continued later without a restart. */
static bool has_silent_server(const struct story *s, const struct outage *o)
{
    if (o->until_us < story_next_term_us(s, o->term)) return false;

    for (int id = 1; id < APACHE_SIDS; id++) {
        if (!story_log_covers(s, id, o->since_us)) continue;

        int64_t next_us = activity_next(&s->logs->authors[id].activity, o->since_us - REACTION_US);
        bool is_late = next_us > o->since_us + (s->tick_ms * 1000) + REACTION_US;
        if (is_late && !story_first(s, LINE_START, id, o->since_us, next_us + JVM_START_US)) return true;
    }
    return false;
}

/* The kernel resets a connection if a process exits with unread data, as a paused one does. A busy server can also do
 * that. A reset therefore indicates a pause only if its server and another one are both silent. */
static bool begins_with_pause(const struct story *s, const struct outage *o)
{
    for (size_t i = o->first_loss; i < s->n_losses; i++) {
        const struct loss *l = &s->losses[i];
        if (!l->is_reset || llabs(l->seen_us - o->since_us) > REACTION_US) continue;

        int exited = l->line->author == l->server ? s->terms[l->term].leader : l->server;
        if (!times_overlap(&s->logs->authors[exited].activity, l->seen_us - REACTION_US, l->seen_us))
            return has_silent_server(s, o);
    }
    return false;
}

/* A leader logs each vote that it receives. Returns true if it has logged nothing since a server began to search for
 * it, some time before the outage. It may have been paused before its end. */
static bool begins_with_silence(const struct story *s, const struct outage *o)
{
    int leader = o->term == NO_TERM ? 0 : s->terms[o->term].leader;
    if (!story_log_covers(s, leader, o->since_us)) return false;

    int64_t last_us = activity_last(&s->logs->authors[leader].activity, o->since_us + ONE_ACTION_US);
    int64_t from_us = later_us(last_us, s->terms[o->term].since_us) + ONE_ACTION_US;
    const struct log_record *search = story_last(s, LINE_ELECTION, ANY_AUTHOR, from_us, o->since_us - REACTION_US);
    return search && !times_overlap(&s->joins[search->author], search->at_us, o->since_us);
}

/* Adds the outage if its claim passes the rules, and else an open question. */
static void add_outage(struct story *s, struct outage o)
{
    if (s->n_outages) o.since_us = later_us(o.since_us, s->outages[s->n_outages - 1].until_us);
    if (o.since_us >= o.until_us) return;
    o.sure_us = later_us(o.sure_us, o.since_us);

    /* A timeout that ends after a pause does not show when that pause began. */
    const struct loss *timeout = first_timeout(s, &o);
    o.assumes_timeout = timeout && !s->has_sync_limit;
    o.may_begin_earlier |= timeout && loss_may_follow_pause(s, timeout);
    o.may_begin_earlier |= begins_with_drop(s, &o) || begins_with_pause(s, &o) || begins_with_silence(s, &o);
    o.may_be_longer |= o.may_begin_earlier;

    struct claim claim = claim_of_outage(s, &o);
    if (!is_between_quorums(s, &o)) claim.type |= CLAIM_NO_LEADER;
    const struct claim_rule *rule = claim_check(s, &claim);
    if (rule) {
        story_add_undecided(s, &claim, rule);
        activity_add(&s->unproven, o.since_us, o.until_us);
        return;
    }
    s->outages = array_room(s->outages, s->n_outages, sizeof *s->outages);
    s->outages[s->n_outages++] = o;
}

/* Returns the line with which the leader admits a follower at this time, or NULL. A follower that connects in the last
 * tick before the leader gives up has not restored the quorum. */
static const struct log_record *admission_at(const struct story *s, size_t term, int64_t at_us)
{
    const struct term *t = &s->terms[term];
    int64_t end_us = t->stop ? t->stop->at_us : FOREVER, next_us = story_next_term_us(s, term);
    if (term_has_starved(t)) end_us -= s->tick_ms * 1000;

    /* If the log of a re-elected leader lacks the end of this term, its admissions may belong to the next one. */
    bool lacks_end = end_us > next_us && story_leader_at(s, next_us) == t->leader;
    if (!t->leader || lacks_end || at_us >= earlier_us(end_us, next_us)) return NULL;
    return story_first(s, LINE_LEARNER, t->leader, at_us, earlier_us(end_us, at_us + REACTION_US));
}

/* Returns true if a follower has logged the loss, and the leader has not within a tick. It was dead or frozen then. */
static bool is_unanswered(const struct story *s, const struct loss *l)
{
    const struct term *t = &s->terms[l->term];
    const struct log_record *answer = l->other_end;
    if (!answer && t->leader && !t->supporters) /* its log does not name the followers */
        answer = story_first(s, LINE_LOST_LEARNER, t->leader, l->seen_us - CLOCK_ERROR_US, FOREVER);
    return l->line->author != t->leader && (!answer || answer->at_us >= l->seen_us + s->tick_ms * 1000);
}

/* A leader logs no end of its quorum if a follower returns before the leader has detected the loss. Adds these outages,
 * in which it had fewer supporters than it logged for its first quorum. Returns the begin of the one that has not
 * ended, or FOREVER. If its log lacks that number, the majority of the known voters counts. After a `reconfig`, the
 * number is unknown, and only a frozen leader is found. */
static int64_t find_stalls(struct story *s, size_t term, size_t first_loss)
{
    const struct term *t = &s->terms[term];
    const struct log_record *elected = story_last(s, LINE_ELECTED, t->leader, 0, t->since_us);
    bool counts_voters = !t->quorum && story_has_log(s, t->leader) && s->voters >= 3 &&
                         !story_first(s, LINE_RECONFIG, ANY_AUTHOR, 0, FOREVER);
    int needed = counts_voters ? story_majority(s, t->since_us) : t->quorum;

    int64_t connected_us[APACHE_SIDS];
    for (int id = 1; id < APACHE_SIDS; id++) {
        int64_t joined_us = elected ? activity_next(&s->joins[id], elected->at_us) : 0;
        connected_us[id] = needed && s->is_member[id] && story_may_vote(s, id, t->since_us) ? joined_us : FOREVER;
    }
    connected_us[t->leader] = 0;

    for (size_t i = first_loss; i < s->n_losses; i++) {
        const struct loss *l = &s->losses[i];
        if (story_first(s, LINE_RECONFIG, t->leader, t->since_us, l->since_us)) needed = 0;
        if (!story_may_vote(s, l->server, t->since_us)) continue;
        connected_us[l->server] = l->has_left ? FOREVER : l->back_us;

        /* A frozen leader commits nothing until it continues, even if enough followers are connected. */
        bool was_frozen = l->is_silent && l->other_end && is_unanswered(s, l) &&
                          story_was_quiet(s, t->leader, l->since_us, l->other_end->at_us);
        int64_t running_us = was_frozen ? l->other_end->at_us : l->since_us;
        int64_t again_us = quorum_from(connected_us, needed, running_us);
        if (again_us == l->since_us) continue;
        const struct log_record *back = admission_at(s, term, again_us);

        /* The votes of an election name all running voters. Without one, further voters may have kept the quorum. */
        bool is_proven =
            !counts_voters || was_frozen || story_first(s, LINE_ELECTION, ANY_AUTHOR, t->since_us, again_us);
        if (!back) return is_proven ? l->since_us : FOREVER;

        /* A leader that has kept its role for longer had a quorum. */
        if (again_us > story_detected_us(s, running_us)) continue;

        /* A follower that was paused with its leader loses the connection when both resume, which prolongs the outage.
         */
        struct outage *last = s->n_outages ? &s->outages[s->n_outages - 1] : NULL;
        if (last && last->term == term && l->since_us <= last->until_us && is_proven) {
            if (again_us > last->until_us) last->evidence.lines[1] = back;
            last->until_us = later_us(last->until_us, again_us);
            continue;
        }
        add_outage(s,
                   (struct outage){l->since_us, again_us, term, first_loss, .has_lost_quorum = is_proven,
                                   .may_begin_earlier = !elected && s->voters > 3, .evidence = {{l->line, back}, 2}});
    }
    return FOREVER;
}

/* Returns true if the follower is a voter, and has not returned to the leader before the outage. */
static bool is_open(const struct story *s, const struct outage *o, const struct loss *l)
{
    /* A follower joins the next leader shortly before that one has its quorum. */
    const struct term *t = &s->terms[o->term];
    int64_t end_us = earlier_us(o->until_us, t->stop ? t->stop->at_us : FOREVER) - ELECTION_US;
    bool is_back = !l->has_left && (l->back_us < end_us || admission_at(s, o->term, l->back_us));
    return !is_back && story_may_vote(s, l->server, l->since_us);
}

/* A leader that is dead or frozen cannot log the end of its quorum. Returns when a follower has logged a loss that the
 * leader has not, or FOREVER. The first such loss is enough only if the leader's log names its followers. */
static int64_t leader_missed_us(const struct story *s, const struct outage *o, int64_t until_us)
{
    const struct term *t = &s->terms[o->term];
    int64_t alive_us = story_last_line_us(s, t->leader, until_us - s->timeout_us - ELECTION_US), missed_us = FOREVER;
    for (size_t i = o->first_loss; i < s->n_losses; i++) {
        const struct loss *l = &s->losses[i];
        if (!is_open(s, o, l) || !is_unanswered(s, l)) continue;
        if (l->seen_us > until_us || l->seen_us < alive_us - EXIT_US) continue;
        missed_us = t->supporters ? earlier_us(missed_us, l->seen_us) : l->seen_us;
    }
    return missed_us;
}

/* Bounds the begin of an outage that no server has logged, as after a power failure. led_us: the last time at which the
 * leader is known to have had its quorum, or 0. */
static void bound_begin(const struct story *s, struct outage *o, int64_t led_us, int64_t sure_us)
{
    /* A new session is a write. It may be one of the next leader, unless that leader has logged its quorum. */
    int64_t from_us = later_us(led_us, s->terms[o->term].since_us), until_us = sure_us - FIRST_QUORUM_US;
    const struct log_record *write = story_last(s, LINE_COMMITTED, ANY_AUTHOR, from_us, until_us);
    if (!write) write = story_last(s, LINE_ESTABLISHED, ANY_AUTHOR, from_us, until_us);
    if (o->until_us == FOREVER || !s->terms[o->term + 1].supporters) write = NULL;

    o->since_us = write ? write->at_us : later_us(from_us, s->begin_us);
    o->sure_us = sure_us;
    o->may_be_shorter = o->has_lost_quorum = true;
    o->is_unbounded = !write && !led_us;
}

/* Returns the line with which the election of the next leader has ended, or NULL if the logs lack that election. A
 * majority has voted in it, so the leader of this term had no quorum then. */
static const struct log_record *next_election(const struct story *s, size_t term)
{
    if (term + 1 == s->n_terms || s->terms[term + 1].is_late) return NULL;

    const struct term *t = &s->terms[term], *next = t + 1;
    return story_last(s, LINE_ELECTED, next->begun->author, t->since_us + 1, next->since_us);
}

/* Sets the begin of the outage at the end of a term, or leaves it at FOREVER if no line shows that end. stalled_us: the
 * result of find_stalls(). */
static void find_begin(const struct story *s, struct outage *o, int64_t stalled_us)
{
    const struct term *t = &s->terms[o->term];
    int64_t ended_us = earlier_us(o->until_us, t->stop ? t->stop->at_us : FOREVER);
    int64_t missed_us = leader_missed_us(s, o, ended_us);
    bool has_stepped_down = t->stop && t->stop->line.kind != LINE_START;
    bool is_logged = has_stepped_down || missed_us < FOREVER;
    int64_t detected_us = earlier_us(missed_us, ended_us);
    if (!is_logged) detected_us = story_last_line_us(s, t->leader, ended_us - JVM_START_US);

    /* A leader checks its quorum in each tick. So the outage has begun with a loss that was detected after the last
     * check, or with a later one. */
    int64_t earliest_us = detected_us, latest_us = 0;
    int lost = 0;
    for (size_t i = o->first_loss; i < s->n_losses; i++) {
        const struct loss *l = &s->losses[i];
        if (!is_open(s, o, l) || l->since_us > ended_us || l->since_us > missed_us + CLOCK_ERROR_US) continue;
        latest_us = l->since_us;

        /* If the logs end in the term, a leader that has continued after a pause has just detected earlier losses. */
        int64_t seen_us = l->other_end && ended_us == FOREVER ? l->other_end->at_us : l->seen_us;
        if (seen_us <= detected_us - s->tick_ms * 1000 - REACTION_US) continue;
        earliest_us = earlier_us(earliest_us, l->since_us);
        lost++;
    }

    /* One follower may have been lost long before the end of a leader whose log is missing. */
    const struct log_record *elected = next_election(s, o->term);
    bool has_ended_soon = earlier_us(ended_us, elected ? elected->at_us : FOREVER) < story_detected_us(s, detected_us);
    bool has_own_log = ended_us < FOREVER && (s->complete_us <= detected_us || (t->stop && t->supporters));
    bool has_exited = story_refusal(s, t->leader, detected_us, story_detected_us(s, detected_us)) != NULL;
    bool has_lost_all = lost > 0 && lost + 1 >= story_voters(s);
    o->has_lost_quorum = has_ended_soon || has_own_log || has_exited || has_lost_all;

    bool has_own_reason = !term_has_starved(t) && missed_us == FOREVER;
    if (stalled_us >= earliest_us && stalled_us <= latest_us) {
        o->since_us = stalled_us;
        o->has_lost_quorum |= story_log_covers(s, t->leader, stalled_us);
    } else if (is_logged && (has_own_reason || latest_us < earliest_us)) {
        o->since_us = earlier_us(detected_us, o->until_us - 1);
        o->may_begin_earlier = !has_own_reason || earlier_us(earliest_us, stalled_us) < detected_us - REACTION_US;
        o->is_unbounded = detected_us == o->until_us;
    } else if (is_logged || (has_lost_all && ended_us == FOREVER)) {
        o->since_us = latest_us;
        o->may_begin_earlier = earliest_us < latest_us - REACTION_US;
    } else if (ended_us < FOREVER) {
        /* The lines of a server prove that it was the leader only if its log shows its election. */
        bound_begin(s, o, t->supporters || s->quorum == 1 ? later_us(earliest_us, t->since_us) : 0, ended_us);
    } else if (!story_log_covers(s, t->leader, story_detected_us(s, stalled_us))) {
        /* The leader's log ends before it could confirm the stall, which remains an open question. */
        o->since_us = stalled_us;
        o->has_lost_quorum = false;
    }
}

/* Returns true if all servers have a log, and all logs end where the outage begins. */
static bool is_end_of_logs(const struct story *s, int64_t seen_us)
{
    for (int id = 1; id < APACHE_SIDS; id++)
        if (s->is_member[id] && (!story_has_log(s, id) || activity_last(&s->logs->authors[id].activity, FOREVER) >
                                                              seen_us + STOPPED_TOGETHER_US))
            return false;
    return s->voters >= 3;
}

static void find_outages_of_term(struct story *s, size_t term)
{
    const struct term *t = &s->terms[term], *next = term + 1 < s->n_terms ? t + 1 : NULL;
    struct outage o = {FOREVER, story_next_term_us(s, term), term, .first_loss = s->n_losses};
    story_find_losses(s, term);
    find_begin(s, &o, find_stalls(s, term, o.first_loss));
    if (o.since_us == FOREVER) return;
    o.since_us = later_us(o.since_us, t->since_us + 1);

    const struct loss *lost = s->n_losses > o.first_loss ? &s->losses[s->n_losses - 1] : NULL;
    if (!next && lost && !lost->is_silent && is_end_of_logs(s, lost->seen_us)) {
        s->was_stopped = true;
        logs_note(
            s->logs, "end",
            xasprintf(
                "a connection to the leader was lost at about %s, and no log continues for more than %s after that. "
                "Either the servers were stopped, or the later lines are missing",
                CLOCK(lost->seen_us), SPAN(STOPPED_TOGETHER_US)));
        for (size_t i = s->n_losses; i-- > 0 && s->losses[i].seen_us > lost->seen_us - STOPPED_TOGETHER_US;)
            s->losses[i].is_explained = true;
        return;
    }

    /* A log that begins with the end of the role does not show whether the leader had a quorum until then. */
    bool shows_role = story_log_begins_by(s, t->leader, o.since_us - ONE_ACTION_US);
    bool has_unseen_begin = !first_timeout(s, &o) && !o.may_be_shorter && !shows_role &&
                            !story_refusal(s, t->leader, o.since_us, o.since_us + REACTION_US);
    /* A follower logs the begin of a snapshot, whose transfer may take much longer. */
    bool has_unseen_end = !next || (!next->is_late && next->begun->line.number == SYNC_SNAP);
    o.may_begin_earlier |= has_unseen_begin;
    o.may_be_longer = has_unseen_end;
    o.may_be_shorter |= next && next->is_late;
    o.is_unbounded |= o.may_be_shorter && o.may_begin_earlier;

    for (size_t i = o.first_loss; i < s->n_losses && !o.evidence.n; i++)
        if (s->losses[i].since_us >= o.since_us) cite(&o.evidence, s->losses[i].line);
    if (!o.evidence.n) cite(&o.evidence, t->stop);
    if (next) cite(&o.evidence, next->begun);
    add_outage(s, o);

    /* If the begin remains an open question, the new epoch still proves an outage since its election. */
    const struct log_record *elected = next_election(s, term);
    bool lacks_begin = !o.has_lost_quorum || o.is_unbounded;
    if (next && elected && lacks_begin && !times_overlap(&s->gaps, o.since_us, o.until_us))
        add_outage(s, (struct outage){elected->at_us, o.until_us, term, s->n_losses, .has_lost_quorum = true,
                                      .may_begin_earlier = true, .evidence = {{elected, next->begun}, 2}});
}

/* Returns the first line up to a time that shows that a server has no leader, or NULL. */
static const struct log_record *first_search(const struct story *s, int author, int64_t until_us)
{
    struct record_list votes = story_lines(s, LINE_VOTE, author, 0, until_us);
    const struct log_record *vote = NULL;
    for (size_t i = 0; i < votes.n && !vote; i++)
        if (votes.all[i]->line.peer == author) vote = votes.all[i];
    return record_earlier(vote, record_earlier(story_first(s, LINE_ELECTION, author, 0, until_us),
                                               story_first(s, LINE_WAITING, author, 0, until_us)));
}

/* Adds the time before the first leader, unless it is the usual start of an ensemble. */
static void find_first_outage(struct story *s)
{
    const struct log_record *looks = NULL;
    for (int id = 1; id < APACHE_SIDS; id++) looks = record_earlier(looks, first_search(s, id, FOREVER));
    int64_t until_us = s->n_terms ? s->terms[0].since_us : FOREVER;
    /* If the logs begin at the end of an election, the first quorum is its only sign. */
    looks = record_earlier(looks, story_first(s, LINE_QUORUM, ANY_AUTHOR, 0, FOREVER));
    if (!looks || looks->at_us > until_us) return;

    int looking = 0, started = 0, searching = 0;
    for (int id = 1; id < APACHE_SIDS; id++) {
        const struct log_record *own = first_search(s, id, until_us);
        if (!own) continue;
        /* A server may have had a leader before its log begins, unless it was started then. */
        bool has_started = story_first(s, LINE_START, id, 0, own->at_us) != NULL;
        looking += has_started || story_log_begins_by(s, id, looks->at_us + ELECTION_US);
        started += has_started;
        searching++;
    }
    bool has_failure = story_first(s, LINE_INIT_LIMIT, ANY_AUTHOR, 0, until_us) ||
                       story_first(s, LINE_LOST_LEADER, ANY_AUTHOR, 0, until_us);
    bool is_usual = started > 0 && started == searching && !has_failure;
    if (is_usual && earlier_us(until_us, s->end_us) - looks->at_us < BOOT_US) return;

    /* Two servers in an election may belong to an ensemble of any size. */
    bool knows_voters = s->voters >= 3;
    struct outage o = {earlier_us(looks->at_us, until_us - 1),
                       until_us,
                       NO_TERM,
                       .may_begin_earlier = true,
                       .is_unbounded = s->n_terms && s->terms[0].is_late,
                       .has_lost_quorum = knows_voters && s->voters - looking < s->quorum};
    cite(&o.evidence, looks);
    if (s->n_terms) cite(&o.evidence, s->terms[0].begun);
    add_outage(s, o);
}

/* Returns true if the server that begins an election was the leader until its connection to its successor timed out at
 * both ends together. Then the network between them has failed, so the successor cannot receive its votes. */
static bool is_cut_off_leader(const struct story *s, const struct log_record *election, int successor)
{
    const struct log_record *lost =
        story_last(s, LINE_LOST_LEADER, successor, election->at_us - s->timeout_us, election->at_us);
    if (!lost || lost->line.failure != FAILURE_TIMEOUT) return false;

    int64_t since_us = lost->at_us - (s->tick_ms * 1000), until_us = lost->at_us + (s->tick_ms * 1000);
    const struct log_record *error = story_first(s, LINE_HANDLER_ERROR, election->author, since_us, until_us);
    return error && error->line.failure == FAILURE_TIMEOUT;
}

/* A leader logs each vote that it receives, and each timeout of a follower. If it logs neither while a server searches
 * for it, it may have been paused. It keeps its role if enough followers were paused with it, and then no line shows
 * the outage. Adds that time to `silences`, and as an open question. */
static void find_silent_leader(struct story *s, const struct log_record *election, struct log_activity *silences)
{
    int64_t at_us = election->at_us, tick_us = s->tick_ms * 1000;
    int leader = story_leader_at(s, at_us);
    if (leader == election->author || !story_log_covers(s, leader, at_us)) return;
    if (is_cut_off_leader(s, election, leader)) return;

    const struct log_record *lost = story_last(s, LINE_LOST_LEADER, election->author, at_us - ELECTION_US, at_us);
    bool has_timed_out = lost && lost->line.failure == FAILURE_TIMEOUT;
    int64_t since_us = has_timed_out ? lost->at_us - s->timeout_us : at_us;
    int64_t quiet_us = has_timed_out ? since_us + tick_us / 2 + ONE_ACTION_US : at_us - ONE_ACTION_US;
    int64_t answered_us = activity_next(&s->logs->authors[leader].activity, quiet_us);
    if (answered_us == FOREVER) return;

    /* If only the network has failed, both ends time out together, and the leader receives no vote. */
    bool is_late = answered_us > at_us + (has_timed_out ? tick_us : QUORUM_CHECK_US);
    const struct log_record *vote = story_about(s, LINE_VOTE, election->author, answered_us, answered_us + REACTION_US);
    bool has_just_resumed = has_timed_out && answered_us > lost->at_us + SCHEDULING_US && vote &&
                            story_first(s, LINE_VOTE, leader, answered_us, answered_us + REACTION_US);
    if (!is_late && !has_just_resumed) return;

    int64_t until_us = answered_us - REACTION_US;
    bool has_served = times_overlap(&s->serves[election->author], at_us, until_us) ||
                      story_first(s, LINE_COMMITTED, ANY_AUTHOR, quiet_us, until_us) ||
                      story_first(s, LINE_ESTABLISHED, ANY_AUTHOR, quiet_us, until_us);
    bool is_known = story_outage_in(s, since_us, answered_us) || times_overlap(&s->unproven, since_us, answered_us) ||
                    times_overlap(silences, since_us, answered_us);

    /* A server joins an established leader only after it has received that leader's own vote. */
    const struct log_record *result = story_first(s, LINE_ELECTED, election->author, at_us, until_us);
    bool has_found_leader = result && result->line.state == LOGGED_FOLLOWING;
    if (has_served || has_found_leader || is_known) return;

    struct outage o = {since_us, answered_us, NO_TERM, .has_silent_leader = true};
    cite(&o.evidence, has_timed_out ? lost : election);
    struct claim claim = claim_of_outage(s, &o);
    claim.server = leader;
    story_add_undecided(s, &claim, claim_check(s, &claim));
    activity_add(silences, since_us, answered_us);
}

static void find_silent_leaders(struct story *s)
{
    struct log_activity silences = {0};
    struct record_list elections = story_lines(s, LINE_ELECTION, ANY_AUTHOR, 0, FOREVER);
    activity_sort(&s->unproven);
    for (size_t i = 0; i < elections.n; i++) find_silent_leader(s, elections.all[i], &silences);

    for (size_t i = 0; i < silences.n; i++)
        activity_add(&s->unproven, silences.spans[i].from_us, silences.spans[i].until_us);
    activity_free(&silences);
}

static void collect_times(struct story *s)
{
    for (size_t i = 0; i < s->n_losses; i++) {
        const struct loss *l = &s->losses[i];
        activity_add(&s->away[l->server], l->since_us, earlier_us(l->back_us, story_next_term_us(s, l->term)));
        activity_add(&s->disturbed, l->since_us - QUORUM_CHECK_US, l->seen_us + AFTERMATH_US);
    }
    for (size_t i = 0; i < s->n_outages; i++) {
        const struct outage *o = &s->outages[i];
        const struct term *t = o->term == NO_TERM ? NULL : &s->terms[o->term];
        activity_add(&s->unavailable, o->since_us, o->until_us);
        activity_add(&s->disturbed, o->since_us - QUORUM_CHECK_US, o->until_us + AFTERMATH_US);
        if (!t || o->may_be_shorter || o->until_us < story_next_term_us(s, o->term)) continue;
        activity_add(&s->deposed[t->leader], o->since_us,
                     t->stop ? t->stop->at_us + BOTH_ENDS_US : o->until_us + AFTERMATH_US);
    }
    activity_sort(&s->unproven);
    activity_sort(&s->disturbed);
    for (int id = 0; id < APACHE_SIDS; id++) activity_sort(&s->away[id]);
}

void story_find_outages(struct story *s)
{
    find_first_outage(s);
    for (size_t term = 0; term < s->n_terms; term++) find_outages_of_term(s, term);
    find_silent_leaders(s);
    collect_times(s);
}
