/* Merges the lines about roles and connections of all servers. The answer prints them if they prove no conclusion. */
#include <stdlib.h>

#include "launcher/protocol/fields.h"
#include "launcher/tools/postmortem/answer/evidence.h"

/* The steps of one server in an answer. */
enum { STEPS_MOST = 200 };

static const bool is_step[LINE_KINDS] = {
    [LINE_START] = true,       [LINE_STATE] = true,        [LINE_ELECTION] = true, [LINE_VOTE] = true,
    [LINE_WAITING] = true,     [LINE_LEARNER] = true,      [LINE_QUORUM] = true,   [LINE_INIT_LIMIT] = true,
    [LINE_LEADER_STOP] = true, [LINE_SYNCED] = true,       [LINE_SERVING] = true,  [LINE_SYNC_FAILED] = true,
    [LINE_LOST_LEADER] = true, [LINE_LOST_LEARNER] = true, [LINE_RECONFIG] = true, [LINE_ELECTED] = true};

/* Returns the step that a line repeats, or NULL. Votes and their timeouts alternate until an election ends. */
static struct timeline_step *repeated_step(struct timeline_step *steps, size_t n, const struct log_record *r)
{
    const struct apache_line *l = &r->line;
    for (size_t i = n; i-- > 0 && r->at_us - steps[i].last->at_us <= EPISODE_GAP_US;) {
        const struct apache_line *earlier = &steps[i].first->line;
        bool has_same_peer =
            earlier->peer == l->peer && earlier->leader == l->leader && earlier->connection == l->connection;
        if (earlier->kind == l->kind && earlier->state == l->state && has_same_peer) return &steps[i];
        if (earlier->kind != LINE_VOTE && earlier->kind != LINE_WAITING) break;
    }
    return NULL;
}

static char *step_text(const struct story *s, const struct log_record *r)
{
    struct bytes b = {0};
    record_put(&b, s->logs, r);
    if (r->reason) bytes_printf(&b, ": %s", r->reason);
    return bytes_text(&b);
}

/* Returns the time at which the timeline begins, or FOREVER if the answer needs none. */
static int64_t timeline_begin_us(const struct story *s)
{
    for (const struct undecided *u = s->undecided; u && u < s->undecided + s->n_undecided; u++)
        if (u->kind == ABOUT_OUTAGE && u->logged_us >= s->interval.from_us) return u->logged_us - ELECTION_US;
    for (const struct finding *f = s->findings; f && f < s->findings + s->n_findings; f++)
        if (cause_row(f->cause)->is_symptom && f->since_us >= s->interval.from_us) return f->since_us - REACTION_US;

    json_t *limits = limits_json(s);
    bool is_partial = !s->n_outages && json_array_size(limits) > 0;
    json_decref(limits);
    return is_partial ? s->interval.from_us : FOREVER;
}

struct log_timeline log_timeline_find(const struct story *s)
{
    struct log_timeline all = {0};
    int64_t since_us = later_us(s->interval.from_us, timeline_begin_us(s));
    for (int id = 1; id < APACHE_SIDS; id++) {
        struct record_list lines = story_lines(s, ANY_KIND, id, since_us, s->interval.until_us);
        size_t first = all.n;
        for (size_t i = 0; i < lines.n && all.n - first < STEPS_MOST; i++) {
            const struct log_record *r = lines.all[i];
            /* A health check of the quorum port has the same line as a lost follower. */
            bool is_check = r->line.kind == LINE_LOST_LEARNER && !times_overlap(&s->disturbed, r->at_us, r->at_us);
            if (!is_step[r->line.kind] || is_check) continue;

            all.steps = array_room(all.steps, all.n, sizeof *all.steps);
            struct timeline_step *same = repeated_step(all.steps + first, all.n - first, r);
            if (same)
                same->last = r;
            else
                all.steps[all.n++] = (struct timeline_step){r, r, step_text(s, r)};
        }
    }
    if (all.n) qsort(all.steps, all.n, sizeof *all.steps, compare_by_line);
    return all;
}

void log_timeline_free(struct log_timeline *t)
{
    for (size_t i = 0; i < t->n; i++) free(t->steps[i].text);
    free(t->steps);
}

/* An element of `timeline`. */
struct timeline_step_fields {
    int64_t server, first, last;
    const char *text;
    json_t *lines;
};

json_t *timeline_json(const struct story *s, bool quotes)
{
    struct log_timeline t = log_timeline_find(s);
    json_t *all = json_array();
    for (const struct timeline_step *step = t.steps; step && step < t.steps + t.n; step++)
        json_array_append_new(all, OBJECT(timeline_step_fields, (server, step->first->author),
                                          (first, step->first->at_us), (last, step->last->at_us), (text, step->text),
                                          (lines, evidence_json(s, &(struct evidence){{step->first}, 1}, quotes))));
    log_timeline_free(&t);
    return all;
}
