/* Lists the changes of role in the log of each server. This is what the logs state if they prove no conclusion. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/system/text.h"
#include "launcher/tools/postmortem/answer/evidence.h"

/* The steps of one server in an answer. */
enum { STEPS_MOST = 200 };

/* The first row with the kind and the state of a line applies. A row without a state matches all. */
static const struct step_row {
    enum line_kind kind;
    enum logged_state state;
    const char *text;  /* NULL: the line is no step */
    bool is_recurring; /* it alternates with other such lines while the role stays the same */
} step_rows[] = {
    {LINE_START, .text = "started"},
    {LINE_STATE, LOGGED_LOOKING, .text = "began an election"},
    {LINE_ELECTION, .text = "began an election"},
    {LINE_VOTE, LOGGED_LOOKING, .text = "received votes", .is_recurring = true},
    {LINE_VOTE, .text = "received votes for an already elected leader", .is_recurring = true},
    {LINE_WAITING, .text = "timed out waiting for further votes", .is_recurring = true},
    {LINE_STATE, LOGGED_LEADING, .text = "was elected"},
    {LINE_STATE, .text = "accepted a leader"},
    {LINE_ELECTED, LOGGED_LEADING, .text = "was elected"},
    {LINE_ELECTED, .text = "accepted a leader"},
    {LINE_LEARNER, .text = "as the leader, accepted connections", .is_recurring = true},
    {LINE_QUORUM, .text = "was the leader and had a quorum"},
    {LINE_INIT_LIMIT, .text = "gave up waiting for a quorum"},
    {LINE_LEADER_STOP, .text = "gave up its role as the leader"},
    {LINE_SYNCED, .text = "began to synchronise with the leader"},
    {LINE_SERVING, LOGGED_LEADING, .text = NULL},
    {LINE_SERVING, .text = "began to serve clients"},
    {LINE_SYNC_FAILED, .text = "could not synchronise with the leader"},
    {LINE_LOST_LEADER, .text = "lost its connection to the leader"},
    {LINE_LOST_LEARNER, .text = "lost its connection to a follower"},
};

struct step {
    const struct step_row *row;
    const struct log_record *first, *last;
    bool is_sender[APACHE_SIDS]; /* of one of its votes or connections */
};

static const struct step_row *step_row_of(const struct apache_line *l)
{
    for (const struct step_row *row = step_rows; row < step_rows + sizeof step_rows / sizeof *step_rows; row++)
        if (row->kind == l->kind && (!row->state || row->state == l->state)) return row->text ? row : NULL;
    return NULL;
}

/* Returns the step that a line repeats, or NULL. */
static struct step *repeated_step(struct step *steps, size_t n, const struct step_row *row, int64_t at_us)
{
    for (size_t i = n; i-- > 0;) {
        if (strcmp(steps[i].row->text, row->text) == 0)
            return at_us - steps[i].last->at_us <= EPISODE_GAP_US ? &steps[i] : NULL;
        if (!steps[i].row->is_recurring || (!row->is_recurring && row->kind != LINE_ELECTED)) break;
    }
    return NULL;
}

static char *step_text(const struct story *s, const struct step *step)
{
    const struct log_record *r = step->first;
    const struct apache_line *last = &step->last->line;
    int senders[APACHE_SIDS];
    size_t n = 0;
    for (int id = 1; id < APACHE_SIDS; id++)
        if (step->is_sender[id]) senders[n++] = story_id(s, id);

    struct bytes b = {0};
    bytes_printf(&b, "%s", step->row->text);
    if (r->line.failure) bytes_printf(&b, ": %s", record_failure_text(r));
    if (last->kind == LINE_ELECTION && last->zxid == 0) bytes_printf(&b, " without any data (zxid 0x0)");
    if (last->kind == LINE_VOTE || last->kind == LINE_LEARNER) {
        bytes_printf(&b, " from ");
        put_server_names(&b, senders, n);
    }
    if (last->kind == LINE_VOTE && last->leader)
        bytes_printf(&b, ", most recently for zoo%d", story_id(s, last->leader));
    return bytes_text(&b);
}

/* Returns the time at which the timeline begins, or FOREVER if the answer needs none. */
static int64_t timeline_begin_us(const struct story *s)
{
    int64_t unproven_us = activity_next(&s->unproven, s->interval.from_us);
    if (unproven_us < s->interval.until_us) return later_us(s->interval.from_us, unproven_us - ELECTION_US);

    json_t *limits = limits_json(s);
    bool is_partial = !s->n_outages && json_array_size(limits) > 0;
    json_decref(limits);
    return is_partial ? s->interval.from_us : FOREVER;
}

struct log_timeline log_timeline_find(const struct story *s)
{
    /* A health check of the quorum port has the same line as a lost follower. */
    bool *is_loss = xcalloc(s->logs->n_records + 1, sizeof *is_loss);
    for (size_t i = 0; i < s->n_losses; i++) {
        const struct loss *l = &s->losses[i];
        is_loss[l->line - s->logs->records] = true;
        if (l->other_end) is_loss[l->other_end - s->logs->records] = true;
    }

    struct log_timeline all = {0};
    int64_t since_us = timeline_begin_us(s);
    for (int id = 1; id < APACHE_SIDS; id++) {
        struct record_list lines = story_lines(s, ANY_KIND, id, since_us, s->interval.until_us);
        struct step steps[STEPS_MOST];
        size_t n = 0;
        for (size_t i = 0; i < lines.n && n < STEPS_MOST; i++) {
            const struct log_record *r = lines.all[i];
            const struct step_row *row = step_row_of(&r->line);
            if (!row || (row->kind == LINE_LOST_LEARNER && !is_loss[r - s->logs->records])) continue;
            struct step *same = repeated_step(steps, n, row, r->at_us);
            if (!same) {
                same = &steps[n++];
                *same = (struct step){.row = row, .first = r};
            }
            same->last = r;
            same->is_sender[r->line.peer] = true;
        }

        for (const struct step *step = steps; step < steps + n; step++) {
            all.steps = array_room(all.steps, all.n, sizeof *all.steps);
            all.steps[all.n++] = (struct timeline_step){step->first, step->last, step_text(s, step)};
        }
    }
    free(is_loss);
    return all;
}

void log_timeline_free(struct log_timeline *t)
{
    for (size_t i = 0; i < t->n; i++) free(t->steps[i].text);
    free(t->steps);
}

json_t *timeline_json(const struct story *s, bool quotes)
{
    struct log_timeline t = log_timeline_find(s);
    json_t *all = json_array();
    for (const struct timeline_step *step = t.steps; step && step < t.steps + t.n; step++)
        json_array_append_new(all, json_pack("{s:i, s:I, s:I, s:s, s:o}", "server", step->first->author, "first",
                                             (json_int_t)step->first->at_us, "last", (json_int_t)step->last->at_us,
                                             "text", step->text, "lines",
                                             evidence_json(s, &(struct evidence){{step->first}, 1}, quotes)));
    log_timeline_free(&t);
    return all;
}
