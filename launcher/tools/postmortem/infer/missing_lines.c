/* Finds the times at which a log is no evidence for the absence of a line. There are two degrees.
 *
 * A gap is proven: a line lacks the one that the same thread always logs before it. Somebody has filtered or cut that
 * log, so no conclusion about that time is safe.
 *
 * Any other order of steps may be complete, because an exception can end each step. Such an order is
 * unknown. It puts in doubt only the state of that server between the two steps. */
#include "launcher/tools/postmortem/infer/story.h"

/* The last step that a server has logged. The values are bits. */
enum phase {
    PHASE_SAME = 0,
    STARTED = 1 << 0,
    LOOKING = 1 << 1,
    VOTING = 1 << 2,
    WILL_LEAD = 1 << 3,
    GATHERS = 1 << 4,
    LEADS = 1 << 5,
    WILL_FOLLOW = 1 << 6,
    JOINS = 1 << 7,
    FOLLOWS = 1 << 8,
    LEFT = 1 << 9,
    ANY_PHASE = (1 << 10) - 1,
    /* A server logs its next step within ELECTION_US after any other phase. */
    LASTING = STARTED | VOTING | GATHERS | LEADS | WILL_FOLLOW | JOINS | FOLLOWS
};

/* The first row with the kind and the state of a line applies. A row without a state matches all. */
static const struct step {
    enum line_kind kind;
    enum logged_state state;
    unsigned after; /* the phases in which a server is known to log it */
    enum phase next;
    unsigned never; /* of the other phases, those from which Apache's code cannot reach it without a further step */
} steps[] = {
    {LINE_START, LOGGED_UNKNOWN, ANY_PHASE, STARTED, 0},
    {LINE_STATE, LOGGED_LOOKING, STARTED | VOTING | LEFT, LOOKING, 0},
    {LINE_ELECTION, LOGGED_UNKNOWN, LOOKING, VOTING, ANY_PHASE},
    {LINE_WAITING, LOGGED_UNKNOWN, VOTING, VOTING, ANY_PHASE},
    {LINE_STATE, LOGGED_LEADING, VOTING | LEFT, WILL_LEAD, STARTED | LOOKING | LEADS | FOLLOWS},
    {LINE_ELECTED, LOGGED_LEADING, WILL_LEAD, GATHERS, ANY_PHASE},
    {LINE_QUORUM, LOGGED_UNKNOWN, GATHERS, LEADS, ANY_PHASE},
    {LINE_SERVING, LOGGED_LEADING, LEADS, LEADS, ANY_PHASE},
    {LINE_LEADER_STOP, LOGGED_UNKNOWN, GATHERS | LEADS | LEFT, LEFT, 0},
    {LINE_INIT_LIMIT, LOGGED_UNKNOWN, GATHERS | LEFT, LEFT, 0},
    {LINE_STATE, LOGGED_FOLLOWING, VOTING | LEFT, WILL_FOLLOW, STARTED | LOOKING | LEADS | FOLLOWS},
    {LINE_STATE, LOGGED_OBSERVING, VOTING | LEFT, JOINS, STARTED | LOOKING | LEADS | FOLLOWS},
    {LINE_ELECTED, LOGGED_FOLLOWING, WILL_FOLLOW, JOINS, ANY_PHASE},
    {LINE_SYNCED, LOGGED_UNKNOWN, JOINS, FOLLOWS, ANY_PHASE},
    {LINE_SERVING, LOGGED_UNKNOWN, FOLLOWS, FOLLOWS, ANY_PHASE},
    {LINE_FIRST_PROPOSAL, LOGGED_UNKNOWN, FOLLOWS, FOLLOWS, ANY_PHASE & ~STARTED},
    {LINE_LOST_LEADER, LOGGED_UNKNOWN, FOLLOWS, LEFT, 0},
    {LINE_NOT_JOINED, LOGGED_UNKNOWN, JOINS | LEFT, LEFT, 0},
    {LINE_SYNC_FAILED, LOGGED_UNKNOWN, JOINS | FOLLOWS, LEFT, 0},
    {LINE_OLD_EPOCH, LOGGED_UNKNOWN, JOINS | LEFT, LEFT, 0},
    {LINE_LEARNER, LOGGED_UNKNOWN, GATHERS | LEADS | LEFT, PHASE_SAME, 0},
    {LINE_EXPIRED, LOGGED_UNKNOWN, STARTED | LEADS | LEFT, PHASE_SAME, 0},
    {LINE_COMMITTED, LOGGED_UNKNOWN, ANY_PHASE & ~VOTING, PHASE_SAME, VOTING},
};

static const struct step *step_of(const struct apache_line *l)
{
    for (const struct step *step = steps; step < steps + sizeof steps / sizeof *steps; step++)
        if (step->kind == l->kind && (!step->state || step->state == l->state)) return step;
    return NULL;
}

/* Returns true if the line lacks the exception that distinguishes a timeout from a closed connection. */
static bool lacks_exception(const struct apache_line *l)
{
    return (l->kind == LINE_LOST_LEADER || l->kind == LINE_HANDLER_ERROR) && l->failure == FAILURE_NONE;
}

/* The state between two lines of one server. */
struct hole_search {
    struct story *story;
    int id;
    enum phase phase; /* PHASE_SAME before its first step */
    int64_t last_us;  /* the time of that step, or the begin of the log */
    size_t n_steps, n_gaps;
};

static void add_hole(struct hole_search *x, bool is_gap, const struct log_record *r, int64_t from_us)
{
    if (is_gap && x->n_gaps++ == 0) x->story->first_gap[x->id] = r;
    activity_add(is_gap ? &x->story->gaps : &x->story->doubts[x->id], from_us, r->at_us);
}

static void take_step(struct hole_search *x, const struct log_record *r, const struct step *step)
{
    /* The first step of a log lacks the one before it only if that one usually precedes it directly. */
    bool is_soon = r->at_us - x->last_us < ELECTION_US;
    bool follows_at_once = step->next == LOOKING || !(step->after & LASTING);
    bool is_in_order = x->phase ? step->after & x->phase : !follows_at_once || is_soon;
    /* A new configuration restarts an election when the first votes arrive. The lines about the end of one role follow
     * each other directly. */
    bool is_repeated = (x->phase == VOTING && step->next == LOOKING) || (x->phase == LEFT && step->next == LEFT);
    /* A thread of the last role may still log shortly after its end. */
    bool is_late_thread = step->next == PHASE_SAME && is_soon;
    bool is_gap = !is_in_order && !is_late_thread && step->never & (x->phase ? x->phase : STARTED);
    if (!is_in_order || (is_repeated && !is_soon)) add_hole(x, is_gap, r, x->last_us);
    if (step->next == PHASE_SAME) return;
    x->phase = step->next;
    x->last_us = r->at_us;
    x->n_steps++;
}

/* A server receives its own vote directly after it has begun an election, or has waited for votes in vain. As the first
 * step of a log, such a vote shows the phase. */
static void take_first_vote(struct hole_search *x, const struct log_record *r)
{
    bool is_repeated = story_first(x->story, LINE_WAITING, r->author, r->at_us, r->at_us + REACTION_US) != NULL;
    if (!is_repeated && r->at_us - x->last_us >= ELECTION_US) add_hole(x, true, r, x->last_us);
    x->phase = VOTING;
    x->last_us = r->at_us;
}

static void find_holes(struct story *s, int id)
{
    /* With fewer steps for each gap, the log is a sample, and may lack lines anywhere. */
    enum { STEPS_PER_GAP = 50 };
    const struct log_author *a = &s->logs->authors[id];
    struct hole_search x = {s, id, .last_us = activity_next(&a->activity, 0)};
    struct record_list lines = story_lines(s, ANY_KIND, id, 0, FOREVER);
    for (size_t i = 0; i < lines.n; i++) {
        const struct log_record *r = lines.all[i];
        const struct step *step = step_of(&r->line);
        if (step) take_step(&x, r, step);
        if (!x.phase && r->line.kind == LINE_VOTE && r->line.peer == id) take_first_vote(&x, r);
        if (lacks_exception(&r->line)) add_hole(&x, true, r, r->at_us - s->timeout_us);
    }
    int64_t end_us = activity_last(&a->activity, FOREVER);
    if (x.phase && !(x.phase & LASTING) && end_us - x.last_us > ELECTION_US)
        activity_add(&s->doubts[id], x.last_us, end_us);

    bool is_sample = x.n_gaps * STEPS_PER_GAP > x.n_steps;
    if (is_sample || author_lacks_info(a) || a->is_wrapped) activity_add(&s->gaps, 0, FOREVER - 1);
    activity_sort(&s->doubts[id]);
}

void story_find_holes(struct story *s)
{
    if (s->logs->has_conflict) activity_add(&s->gaps, 0, FOREVER - 1);
    for (int id = 1; id < APACHE_SIDS; id++) find_holes(s, id);
    activity_sort(&s->gaps);

    s->complete_us = s->voters >= 3 && s->gaps.n == 0 ? 0 : FOREVER;
    for (int id = 1; id < APACHE_SIDS; id++)
        if (s->is_member[id])
            s->complete_us = later_us(s->complete_us, activity_next(&s->logs->authors[id].activity, 0));
}
