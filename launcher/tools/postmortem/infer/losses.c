/* Finds the lost connections between a leader and its followers, from the lines of both ends. */
#include <stdlib.h>

#include "launcher/tools/postmortem/infer/story.h"

static void add_loss(struct story *s, size_t term, int server, const struct log_record *line, enum line_failure failure)
{
    const struct term *t = &s->terms[term];
    if (server == t->leader) return;

    bool is_silent = failure == FAILURE_TIMEOUT;
    int64_t since_us = later_us(t->since_us, line->at_us - (is_silent ? s->timeout_us : 0));
    s->losses = array_room(s->losses, s->n_losses, sizeof *s->losses);
    struct loss *l = &s->losses[s->n_losses++];
    *l = (struct loss){term, server, since_us, line->at_us, .is_silent = is_silent, .line = line};
    l->is_reset = failure == FAILURE_RESET;
}

/* Returns the line that states why the leader has ended this connection, or NULL. */
static const struct log_record *reason_for(const struct story *s, const struct log_record *goodbye)
{
    int64_t from_us = goodbye->at_us - REACTION_US;
    struct record_list errors = story_lines(s, LINE_HANDLER_ERROR, goodbye->author, from_us, goodbye->at_us);
    for (size_t i = errors.n; i-- > 0;) {
        int32_t connection = errors.all[i]->line.connection;
        if (!connection || connection == goodbye->line.connection) return errors.all[i];
    }
    return story_last(s, LINE_LAGGING, goodbye->author, from_us, goodbye->at_us);
}

/* Returns the follower of a connection that no line names, or 0. It is the next follower that connects from the same
 * host. A health check of the quorum port logs the same lines as a closed connection, so without a timeout the
 * follower's connection for elections must have ended at the same time. */
static int follower_by_other_lines(const struct story *s, const struct log_record *goodbye, bool is_silent)
{
    struct record_list learners = story_lines(s, LINE_LEARNER, goodbye->author, goodbye->at_us, FOREVER);
    for (size_t i = 0; i < record_list_head(learners); i++) {
        const struct apache_line *l = &learners.all[i]->line;
        if (l->connection && connection_host(l) != connection_host(&goodbye->line)) continue;
        bool is_confirmed = is_silent || story_about(s, LINE_BROKEN, l->peer, goodbye->at_us - ONE_ACTION_US,
                                                     goodbye->at_us + ONE_ACTION_US);
        return is_confirmed ? l->peer : 0;
    }
    return 0;
}

/* server: the follower that the lines of this connection name, or 0. */
static void add_goodbye(struct story *s, size_t term, int server, const struct log_record *goodbye)
{
    const struct term *t = &s->terms[term];
    const struct log_record *reason = reason_for(s, goodbye);
    if (!reason) return;

    /* A leader that gives up after a timeout closes the remaining connections itself. */
    bool is_silent = reason->line.failure == FAILURE_TIMEOUT;
    if (!is_silent && term_has_starved(t) && goodbye > t->stop) return;

    if (!server) server = follower_by_other_lines(s, goodbye, is_silent);
    int64_t margin_us = s->tick_ms * 1000;
    bool is_logged_by_follower =
        story_first(s, LINE_LOST_LEADER, ANY_AUTHOR, goodbye->at_us - margin_us, goodbye->at_us + margin_us) != NULL;
    if (!server && (!is_silent || is_logged_by_follower)) return;

    /* A leader may miss the end of a follower's process, and time out later. The connection for elections shows it.
     * The last packet precedes that end by at most half a tick. */
    int64_t since_us = goodbye->at_us - s->timeout_us;
    const struct log_record *broken =
        story_about(s, LINE_BROKEN, server, since_us, since_us + margin_us / 2 + SCHEDULING_US);
    if (is_silent && broken)
        add_loss(s, term, server, broken, FAILURE_CLOSED);
    else
        add_loss(s, term, server, goodbye, reason->line.failure);
}

static void add_losses_of_leader(struct story *s, size_t term, int64_t until_us)
{
    const struct term *t = &s->terms[term];
    struct record_list learners = story_lines(s, LINE_LEARNER, t->leader, t->since_us - SYNC_US, until_us);
    struct record_list goodbyes = story_lines(s, LINE_LOST_LEARNER, t->leader, t->since_us, until_us);
    struct map open = {0}; /* by connection: the line that names its follower */
    for (size_t i = 0, known = 0; i < goodbyes.n; i++) {
        const struct log_record *r = goodbyes.all[i];
        for (; known < learners.n && learners.all[known] < r; known++) {
            const struct apache_line *l = &learners.all[known]->line;
            if (l->connection) map_put(&open, (uint64_t)l->connection, (void *)l);
        }
        const struct apache_line *learner = map_del(&open, (uint64_t)r->line.connection);
        add_goodbye(s, term, learner ? learner->peer : r->line.peer, r);
    }
    map_free(&open);

    /* An excerpt may end before the next line. */
    const struct log_record *error = story_last(s, LINE_HANDLER_ERROR, t->leader, t->since_us, until_us);
    bool is_timeout = error && error->line.failure == FAILURE_TIMEOUT;
    if (is_timeout && !story_first(s, LINE_LOST_LEARNER, t->leader, error->at_us, FOREVER))
        add_loss(s, term, 0, error, FAILURE_TIMEOUT);
}

static int compare_losses(const void *a, const void *b)
{
    const struct loss *x = a, *y = b;
    if (x->since_us != y->since_us) return x->since_us > y->since_us ? 1 : -1;
    return x->server - y->server;
}

/* Returns the time of the next connection of a known follower to a leader, or FOREVER. */
static int64_t return_us(const struct story *s, const struct loss *l)
{
    /* The other end may log the begin of the lost connection after this loss. In one log, the order is certain. */
    int64_t sure_us = l->since_us + BOTH_ENDS_US;
    const struct log_record *quick = l->line->author == l->server
                                         ? story_last(s, LINE_SERVING, l->server, l->seen_us, sure_us)
                                         : story_about(s, LINE_LEARNER, l->server, l->seen_us, sure_us);
    if (quick && quick > l->line) return quick->at_us;

    /* Joins that follow each other closely are one interval, in which only the lines have the exact times. */
    int64_t back_us = activity_next(&s->joins[l->server], sure_us);
    if (back_us > sure_us) return back_us;
    const struct log_record *next =
        record_earlier(story_about(s, LINE_LEARNER, l->server, sure_us, sure_us + REACTION_US),
                       record_earlier(story_first(s, LINE_SYNCED, l->server, sure_us, sure_us + REACTION_US),
                                      story_first(s, LINE_SERVING, l->server, sure_us, sure_us + REACTION_US)));
    return next ? next->at_us : back_us;
}

/* Merges the sorted reports of both ends. The earlier one is right, because the other end may have been frozen. */
static void merge_losses(struct story *s, size_t first)
{
    size_t last[APACHE_SIDS] = {0}, n = first;
    for (size_t i = first; i < s->n_losses; i++) {
        struct loss l = s->losses[i], *same = last[l.server] ? &s->losses[last[l.server] - 1] : NULL;
        if (same && l.since_us < same->back_us) {
            same->seen_us = earlier_us(same->seen_us, l.seen_us);
            if (!same->other_end) same->other_end = l.line;
            continue;
        }
        /* The logs cannot show the return of an unknown follower. */
        l.back_us = l.server ? return_us(s, &l) : l.seen_us + SYNC_US;
        const struct log_record *back = story_about(s, LINE_LEARNER, l.server, l.back_us, l.back_us + REACTION_US);
        l.has_left = back && s->terms[l.term].leader && back->author != s->terms[l.term].leader;
        s->losses[n++] = l;
        last[l.server] = n;
    }
    s->n_losses = n;
}

bool story_was_quiet(const struct story *s, int server, int64_t since_us, int64_t seen_us)
{
    /* The last packet may precede a pause by half a tick. */
    int64_t from_us = since_us + s->tick_ms * 500 + ONE_ACTION_US;
    return !times_overlap(&s->logs->authors[server].activity, from_us, seen_us - REACTION_US);
}

bool loss_may_follow_pause(const struct story *s, const struct loss *l)
{
    const struct log_record *other = l->other_end ? l->other_end : l->line;
    if (!l->is_silent || llabs(other->at_us - l->line->at_us) > s->tick_ms * 1000) return false;

    /* A leader that was paused together with its follower takes part in the next election. */
    int leader = s->terms[l->term].leader;
    bool has_logged = l->line->author == leader || other->author == leader;
    if (!has_logged && !story_about(s, LINE_VOTE, leader, l->seen_us, l->seen_us + ELECTION_US)) return false;
    return story_was_quiet(s, l->line->author, l->since_us, l->seen_us) &&
           story_was_quiet(s, other->author, l->since_us, l->seen_us);
}

void story_find_losses(struct story *s, size_t term)
{
    const struct term *t = &s->terms[term];
    size_t first = s->n_losses;
    int64_t until_us = story_next_term_us(s, term);
    if (t->stop) until_us = earlier_us(until_us, t->stop->at_us + s->timeout_us + REACTION_US);

    if (t->leader) add_losses_of_leader(s, term, until_us);
    struct record_list lost = story_lines(s, LINE_LOST_LEADER, ANY_AUTHOR, t->since_us, until_us);
    for (size_t i = 0; i < lost.n; i++) add_loss(s, term, lost.all[i]->author, lost.all[i], lost.all[i]->line.failure);

    if (s->n_losses == first) return;
    qsort(s->losses + first, s->n_losses - first, sizeof *s->losses, compare_losses);
    merge_losses(s, first);
}
