/* Finds problems that no single line states and that need not cost a connection between servers: restarts, lost data,
 * slow replies, and servers that are still absent when an outage begins. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/postmortem/infer/story.h"

/* Lines that belong to one finding. */
struct line_run {
    const struct log_record *first, *last;
    size_t n;
};

/* --- restarts that no other server has logged --- */

/* Returns false if a server that logged nothing from an outage until its restart may have been cut off or paused. */
static bool was_down(const struct story *s, const struct finding *f, const struct outage *o)
{
    if (story_refusal(s, f->server, f->since_us, o->until_us + REACTION_US)) return true;

    /* The exit of a paused process resets its connections for elections. */
    const struct log_record *broken = story_about(s, LINE_BROKEN, f->server, o->until_us, f->until_us);
    if (broken && broken->line.failure == FAILURE_RESET) return false;

    /* A follower that is cut off logs nothing until its timeout. */
    return o->term == NO_TERM || s->terms[o->term].leader == f->server || f->until_us > o->sure_us + s->timeout_us;
}

/* Returns the number of the outage during which a restarted server was down, or 0. */
static size_t outage_of_restart(const struct story *s, const struct finding *f)
{
    size_t number = story_outage_in(s, earlier_us(f->since_us + REACTION_US, f->until_us), f->until_us);
    const struct outage *o = number ? &s->outages[number - 1] : NULL;
    if (!o || f->until_us <= o->until_us) return number;

    /* A later start belongs to the outage only if the server has missed its election. */
    bool has_election = o->term == NO_TERM || o->until_us >= story_next_term_us(s, o->term);
    return has_election && f->since_us <= o->sure_us + LAST_LINES_US && was_down(s, f, o) ? number : 0;
}

static void add_restarts(struct story *s, int id, const struct line_run *e)
{
    const struct log_author *author = &s->logs->authors[id];
    struct finding f = {CAUSE_DIED,
                        id,
                        story_last_line_before_start(s, e->first),
                        .until_us = e->first->at_us,
                        .is_stated = true,
                        .may_be_shorter = true};
    struct bytes text = {0};
    bytes_printf(&text, "was started again at %s", CLOCK(e->first->at_us));
    if (e->n > 1) bytes_printf(&text, " (%zu times until %s)", e->n, CLOCK(e->last->at_us));
    bool has_later_line = times_overlap(&author->activity, f.since_us + 1, f.until_us - 1);
    if (f.since_us)
        bytes_printf(&text, ". The previous process logged its last line %s%s before the restart",
                     has_later_line ? "at most " : "", elapsed_text(author, f.until_us - f.since_us).text);
    if (!f.since_us) f.since_us = f.until_us;
    f.text = bytes_text(&text);
    cite(&f.evidence, e->first);
    cite(&f.evidence, e->last);
    /* The error before the start is the finding that has the advice. */
    f.is_effect = story_last(s, LINE_FATAL, id, f.since_us - EXIT_US, f.until_us) != NULL;
    f.outage = outage_of_restart(s, &f);
    f.was_leader = story_leader_at(s, f.since_us) == id;
    story_add(s, f);
}

static bool has_served(const struct story *s, int id, int64_t since_us, int64_t until_us)
{
    if (s->quorum > 1) return times_overlap(&s->joins[id], since_us, until_us);
    return story_outage_in(s, since_us, since_us) != story_outage_in(s, until_us, until_us);
}

static void find_restarts(struct story *s, int id)
{
    struct record_list starts = story_lines(s, LINE_START, id, 0, FOREVER);
    int64_t first_line_us = activity_next(&s->logs->authors[id].activity, 0);
    struct line_run e = {0};
    for (size_t i = 0; i < starts.n; i++) {
        const struct log_record *r = starts.all[i], *before = i ? starts.all[i - 1] : NULL;
        if (r->at_us < first_line_us + JVM_START_US || (before && story_is_same_start(s, before, r))) continue;
        if (e.n && r->at_us - e.last->at_us < CRASH_LOOP_US && !has_served(s, id, e.last->at_us, r->at_us)) {
            e.last = r;
            e.n++;
        } else if (!story_is_reported(s, CAUSE_DIED, id, r->at_us, r->at_us) &&
                   !story_is_reported(s, CAUSE_CRASHED, id, r->at_us, r->at_us)) {
            if (e.n) add_restarts(s, id, &e);
            e = (struct line_run){r, r, 1};
        }
    }
    if (e.n) add_restarts(s, id, &e);
}

/* Adds a server that takes part in an election without any data, although it has had some before. */
static void find_lost_data(struct story *s, int id)
{
    struct record_list elections = story_lines(s, LINE_ELECTION, id, 0, FOREVER);
    for (size_t i = 1; i < elections.n; i++) {
        const struct log_record *r = elections.all[i], *before = elections.all[i - 1];

        /* A server without a vote proposes a negative zxid, whatever data it has. */
        bool had_data = before->line.zxid > 0 || story_first(s, LINE_COMMITTED, id, before->at_us, r->at_us);
        if (r->line.zxid != 0 || !had_data) continue;
        story_add_trouble(
            s, (struct finding){
                   CAUSE_NO_DATA, id, r->at_us, r->at_us, .evidence = {{before, r}, 2},
                   .text = xstrdup("began an election with zxid 0x0, although earlier lines of its log show data")});
    }
}

void story_find_restarts(struct story *s)
{
    story_index_findings(s);
    for (int id = 1; id < APACHE_SIDS; id++) {
        find_restarts(s, id);
        find_lost_data(s, id);
    }
}

/* --- servers that are still absent --- */

/* Adds a server to each later outage that begins before it has returned. next_us: its next loss, which proves a return.
 */
static void add_absences(struct story *s, struct finding cause, int64_t next_us)
{
    int64_t after_us = cause.since_us + REACTION_US;
    int64_t back_us =
        earlier_us(earlier_us(cause.until_us, next_us), earlier_us(activity_next(&s->joins[cause.server], after_us),
                                                                   activity_next(&s->serves[cause.server], after_us)));
    for (size_t n = story_outage_in(s, cause.since_us, back_us - 1); n > cause.outage; n--) {
        const struct outage *o = &s->outages[n - 1];
        if (o->since_us < cause.since_us) break;
        struct finding f = {
            CAUSE_AWAY, cause.server, o->since_us, earlier_us(back_us, o->until_us), n, .evidence = cause.evidence};
        f.text = xasprintf(
            "had been out of the ensemble since %s (%s), and the logs do not show that it rejoined before this outage",
            CLOCK(cause.since_us), cause_row(cause.cause)->brief);
        story_add(s, f);
    }
}

void story_find_absent(struct story *s)
{
    struct log_activity losses[APACHE_SIDS] = {{0}};
    size_t n = s->n_findings;
    for (size_t i = 0; i < n; i++) {
        const struct finding *f = &s->findings[i];
        if (cause_row(f->cause)->absence) activity_add(&losses[f->server], f->since_us, f->since_us);
    }
    for (int id = 0; id < APACHE_SIDS; id++) activity_sort(&losses[id]);
    for (size_t i = 0; i < n; i++) {
        struct finding f = s->findings[i];
        bool has_known_begin = cause_row(f.cause)->absence && !f.may_be_shorter;
        if (f.server && has_known_begin) add_absences(s, f, activity_next(&losses[f.server], f.since_us + REACTION_US));
    }
    for (int id = 0; id < APACHE_SIDS; id++) activity_free(&losses[id]);
}

/* --- clients that move although no server was lost --- */

static void add_moves(struct story *s, const struct line_run *e, size_t sessions)
{
    if (sessions == 0 || story_is_reported(s, CAUSE_DISK, 0, e->first->at_us, e->last->at_us) ||
        story_is_reported(s, CAUSE_JVM_PAUSE, 0, e->first->at_us, e->last->at_us))
        return;
    struct finding f = {CAUSE_SLOW, .since_us = e->first->at_us, .until_us = e->last->at_us};
    cite(&f.evidence, e->first);
    cite(&f.evidence, e->last);
    f.text = xasprintf("%zu client%s reconnected repeatedly until %s, although the logs show no server failure",
                       sessions, plural(sessions), CLOCK(f.until_us));
    story_add_trouble(s, f);
}

void story_find_moves(struct story *s)
{
    enum { AGAIN_AND_AGAIN = 3 };
    struct record_list lines = story_lines(s, LINE_RENEWED, ANY_AUTHOR, 0, FOREVER);
    struct line_run e = {0};
    struct map moves = {0}, last = {0}; /* by session: their number in this episode, and the last one */
    size_t restless = 0;
    for (size_t i = 0; i <= lines.n; i++) {
        const struct log_record *r = i < lines.n ? lines.all[i] : NULL;
        if (r && times_overlap(&s->disturbed, r->at_us, r->at_us)) continue;
        if (e.first && (!r || r->at_us - e.last->at_us > RECONNECT_GAP_US)) {
            add_moves(s, &e, restless);
            map_free(&moves);
            e.first = NULL;
            restless = 0;
        }
        if (!r) break;
        if (!e.first) e.first = r;
        e.last = r;
        /* Some releases log two lines for one move. */
        const struct log_record *before = map_put(&last, (uint64_t)r->line.session, (void *)r);
        if (before && r->at_us - before->at_us < ONE_ACTION_US) continue;
        uintptr_t n = (uintptr_t)map_get(&moves, (uint64_t)r->line.session) + 1;
        map_put(&moves, (uint64_t)r->line.session, (void *)n);
        restless += n == AGAIN_AND_AGAIN;
    }
    map_free(&last);
}
