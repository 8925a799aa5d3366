/* Finds the leaders. A leader logs when it has a quorum. If its log is missing, the votes of a follower show whom that
 * one has joined. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/postmortem/infer/story.h"

/* The votes in the log of a server since it last had a leader. */
struct joining {
    bool has_joined;
    int64_t alone_us;                  /* since when it has had no leader; 0: since before its log */
    const struct apache_line *first;   /* its first vote, which contains its own epoch */
    const struct apache_line *last;    /* its last vote */
    const struct apache_line *settled; /* the last notification of a server that already has a leader */
    bool is_disputed;                  /* such notifications have named different leaders */
};

struct term_search {
    struct story *story;
    struct joining servers[APACHE_SIDS];
    bool had_leader;       /* there was one before the first election in the logs */
    int64_t first_join_us; /* when a server first joined a leader that seemed to be older than the logs; 0: never */
    struct term first_known;
};

static struct term *last_term(const struct story *s)
{
    return s->n_terms ? &s->terms[s->n_terms - 1] : NULL;
}

static void add_term(struct story *s, struct term t)
{
    /* With whole seconds, the loss of the previous leader may have the same timestamp. */
    if (!s->has_fractions) t.since_us++;
    if (s->n_terms) t.since_us = later_us(t.since_us, last_term(s)->since_us + 1);
    s->terms = array_room(s->terms, s->n_terms, sizeof *s->terms);
    s->terms[s->n_terms++] = t;
}

static void take_quorum(struct story *s, const struct log_record *r)
{
    const struct log_record *serves = story_first(s, LINE_SERVING, r->author, r->at_us, r->at_us + FIRST_QUORUM_US);
    struct term *last = last_term(s);

    /* In 3.4, a follower logs its last line about the synchronisation before the leader does. The votes that the
     * follower has received may name a server that was elected, but never had a quorum. */
    bool names_other = last && last->leader && last->leader != r->author;
    if (last && !last->supporters && r->at_us - last->since_us < (names_other ? REACTION_US : SYNC_US / 2) &&
        !story_first(s, LINE_ELECTION, last->begun->author, last->since_us + 1, r->at_us) &&
        !story_first(s, LINE_LOST_LEADER, last->begun->author, last->since_us, r->at_us))
        s->n_terms--;

    int quorum = 0;
    for (char *rest = (char *)record_text(r); strtol(rest, &rest, 10) > 0;) quorum++;
    add_term(s, (struct term){.leader = r->author,
                              .epoch = (int32_t)(r->line.zxid >> 32 & INT32_MAX),
                              .since_us = serves ? serves->at_us : r->at_us,
                              .supporters = record_text(r),
                              .quorum = quorum,
                              .begun = r});
}

/* Sets *t to the term that a server has joined. Returns false if that may have existed before the server was lost. */
static bool joined_term(const struct story *s, const struct joining *j, const struct log_record *r, struct term *t)
{
    *t = (struct term){.since_us = r->at_us, .begun = r, .is_late = true};
    if (j->settled) {
        t->leader = j->is_disputed ? 0 : j->settled->leader;
        t->epoch = j->settled->epoch;
        return j->first && t->epoch > j->first->epoch;
    }
    if (j->last) {
        *t = (struct term){.leader = j->last->leader, .epoch = j->last->epoch + 1, .since_us = r->at_us, .begun = r};
        return true;
    }
    return s->n_terms == 0;
}

static void take_join(struct term_search *x, const struct log_record *r)
{
    struct story *s = x->story;
    struct joining *j = &x->servers[r->author];
    struct term t, *last = last_term(s);
    if (j->has_joined) return;
    j->has_joined = true;
    activity_add(&s->joins[r->author], r->at_us, r->at_us);

    /* A leader that admits a server without another election is still in its term, whatever the votes suggest. */
    const struct log_record *election = story_last(s, LINE_ELECTION, r->author, 0, r->at_us);
    const struct log_record *admitted =
        election ? story_about(s, LINE_LEARNER, r->author, election->at_us, r->at_us) : NULL;
    bool is_by_last = admitted && last && last->supporters && admitted->author == last->leader;
    if (is_by_last && !story_first(s, LINE_ELECTION, last->leader, last->since_us, r->at_us)) return;

    bool is_new = joined_term(s, j, r, &t);
    if (t.leader == r->author) t.leader = 0; /* its later votes are not in the log */
    if (is_new && (!last || (last->epoch ? t.epoch > last->epoch : last->since_us < j->alone_us))) {
        add_term(s, t);
        return;
    }
    struct term *same = last ? last : &x->first_known;
    if (!last && !x->first_join_us) x->first_join_us = r->at_us;
    if (!same->leader) same->leader = t.leader;
    if (!same->epoch) same->epoch = t.epoch;
}

/* Returns true if the synchronisation to which a line belongs has failed. */
static bool fails_to_sync(const struct story *s, const struct log_record *r)
{
    const struct log_record *failure = story_first(s, LINE_SYNC_FAILED, r->author, r->at_us, FOREVER);
    return failure && !story_first(s, LINE_ELECTION, r->author, r->at_us + 1, failure->at_us - 1);
}

bool story_sync_is_join(const struct story *s, const struct log_record *sync)
{
    enum { LOGS_SERVING_FROM = 30600 };
    return s->release < LOGS_SERVING_FROM && !story_first(s, LINE_SERVING, sync->author, 0, FOREVER) &&
           !fails_to_sync(s, sync);
}

static void take_vote_line(struct joining *j, const struct log_record *r)
{
    const struct apache_line *l = &r->line;
    if (l->peer == r->author && l->state == LOGGED_LOOKING) {
        j->last = l;
        if (!j->first) j->first = l;
    } else if (l->state != LOGGED_LOOKING) {
        j->is_disputed |= j->settled && j->settled->leader != l->leader;
        j->settled = l;
    } else if (j->settled && l->peer == j->settled->leader && l->round > j->settled->round) {
        /* The named leader has begun another election since. */
        j->settled = NULL;
    }
}

/* A server logs these lines only if there is a leader. */
static const bool shows_leader[LINE_KINDS] = {
    [LINE_LOST_LEADER] = true, [LINE_LOST_LEARNER] = true, [LINE_HANDLER_ERROR] = true, [LINE_LEADER_STOP] = true,
    [LINE_COMMITTED] = true,   [LINE_ESTABLISHED] = true,  [LINE_CLOSED] = true,        [LINE_EXPIRED] = true};

static void take_term_line(struct term_search *x, const struct log_record *r)
{
    struct story *s = x->story;
    struct joining *j = &x->servers[r->author];
    const struct apache_line *l = &r->line;
    if (l->kind == LINE_SERVING || l->kind == LINE_SYNCED || l->kind == LINE_QUORUM || l->kind == LINE_STANDALONE)
        activity_add(&s->serves[r->author], r->at_us, r->at_us);
    if (shows_leader[l->kind] && !s->n_terms && !j->alone_us && !j->first) x->had_leader = true;
    switch (l->kind) {
    case LINE_START:
    case LINE_ELECTION:
    case LINE_LOST_LEADER:
    case LINE_LEADER_STOP:
    case LINE_INIT_LIMIT:
    case LINE_SYNC_FAILED:
    case LINE_OLD_EPOCH:
        *j = (struct joining){.alone_us = j->has_joined || !j->alone_us ? r->at_us : j->alone_us};
        break;
    case LINE_VOTE: take_vote_line(j, r); break;
    case LINE_LEARNER: activity_add(&s->joins[l->peer], r->at_us, r->at_us); break;
    case LINE_QUORUM:
        j->has_joined = true;
        take_quorum(s, r);
        break;
    case LINE_STANDALONE:
        if (s->quorum == 1 && !story_start_error(s, r))
            add_term(s, (struct term){.leader = r->author, .since_us = r->at_us, .begun = r});
        break;
    case LINE_SYNCED:
        if (story_sync_is_join(s, r)) take_join(x, r);
        break;
    case LINE_SERVING:
        if (l->state != LOGGED_LEADING)
            take_join(x, r);
        else if (!j->has_joined)
            add_term(s, (struct term){.leader = r->author, .since_us = r->at_us, .begun = r});
        break;
    default: break;
    }
}

/* --- leaders whose election is not in the logs --- */

/* Returns the first server that logs what only a leader logs, without having begun an election. */
static int leader_by_own_lines(const struct story *s, size_t term)
{
    static const enum line_kind kinds[] = {LINE_LEADER_STOP, LINE_LOST_LEARNER, LINE_HANDLER_ERROR, LINE_LEARNER,
                                           LINE_EXPIRED};
    const struct term *t = &s->terms[term];
    int64_t since_us = t->since_us + (t->is_first_known ? 0 : 2 * s->timeout_us);
    const struct log_record *first = NULL;
    for (int id = 1; id < APACHE_SIDS; id++) {
        const struct log_record *own = NULL;
        for (size_t k = 0; k < sizeof kinds / sizeof *kinds; k++)
            own = record_earlier(
                own, story_first(s, kinds[k], id, since_us, story_next_term_us(s, term) + LONGEST_PAUSE_US));
        /* The log of the next leader may begin after its election. */
        if (!own || story_leader_at(s, own->at_us + REACTION_US) == id) continue;
        const struct log_record *quorum = story_first(s, LINE_QUORUM, id, own->at_us, FOREVER);
        if (quorum && !story_first(s, LINE_ELECTION, id, own->at_us, quorum->at_us)) continue;
        if (!story_first(s, LINE_ELECTION, id, t->since_us, own->at_us)) first = record_earlier(first, own);
    }
    struct record_list commits =
        story_lines(s, LINE_COMMITTED, ANY_AUTHOR, t->since_us, story_next_term_us(s, term) - REACTION_US);
    for (size_t i = 0; !first && i < commits.n; i++)
        if (commits.all[i]->line.state == LOGGED_LEADING) first = commits.all[i];
    return first ? first->author : 0;
}

static void complete_term(struct story *s, size_t term)
{
    struct term *t = &s->terms[term];
    if (!t->leader) t->leader = leader_by_own_lines(s, term);
    if (!t->leader) return;
    t->stop =
        record_earlier(story_first(s, LINE_LEADER_STOP, t->leader, t->since_us + 1, FOREVER),
                       record_earlier(story_first(s, LINE_START, t->leader, t->since_us + CLOCK_ERROR_US, FOREVER),
                                      story_first(s, LINE_ELECTION, t->leader, t->since_us + 1, FOREVER)));
}

void story_find_terms(struct story *s)
{
    struct term_search *x = xcalloc(1, sizeof *x);
    x->story = s;
    x->first_known = (struct term){.since_us = s->begin_us - s->timeout_us - REACTION_US, .is_first_known = true};
    for (size_t i = 0; i < s->logs->n_records; i++)
        if (!is_of_client(&s->logs->records[i])) take_term_line(x, &s->logs->records[i]);
    /* A server that votes late in the first election seems to join an old leader. Another log shows that it is new. */
    bool is_first_election = s->n_terms && s->terms[0].since_us - x->first_join_us < ELECTION_US;
    if (x->had_leader || (x->first_join_us && !is_first_election)) {
        s->terms = array_room(s->terms, s->n_terms, sizeof *s->terms);
        memmove(s->terms + 1, s->terms, s->n_terms++ * sizeof *s->terms);
        s->terms[0] = x->first_known;
    }
    for (size_t term = 0; term < s->n_terms; term++) complete_term(s, term);
    free(x);
}
