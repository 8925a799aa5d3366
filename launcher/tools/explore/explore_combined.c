/* Draws the conclusions from a run with several faults.
 *
 * If the run passes, each fault whose request had its usual result is handled. If it fails, the schedule splits it. If
 * no part repeats a finding, the whole run is repeated. A pass shows a failure that depends on chance, and a second
 * failure shows one that needs several faults. Both are findings of the fault that was hit last, but a second failure
 * is a gap if a time limit of the test can explain it.
 *
 * A run that was stopped as a hang is repeated with patience, because a client pauses longer after each further fault.
 * It is a gap unless the repetition passes after such a pause. */
#include <assert.h>

#include "base/xalloc.h"
#include "launcher/system/capacity.h"
#include "launcher/tools/explore/exploration.h"

/* --- dividing the points --- */

/* Returns the index in the log up to which a fault has had a visible effect. If the client has repeated the write, that
 * is the repetition. A rejected repetition is more suspect than all other requests. */
static size_t suspicion_of(const struct request_log *l, const struct logged *hit)
{
    const struct logged *again = hit->writes ? logged_repetition(l, hit) : NULL;
    bool is_rejected = again && logged_error(again) != 0 && logged_error(hit) == 0;
    return (size_t)((again ? again : hit) - l->list) + (is_rejected ? l->n : 0);
}

/* Divides the points of a task into those that were hit, with the most suspect one last, and the others. */
static void divide_points(const struct exploration *w, const struct task *all, const struct request_log *l,
                          struct task *hit, struct task *missed)
{
    size_t suspicions[COMBINED_MOST];
    for (size_t i = 0; i < all->n; i++) {
        const struct logged *r = request_log_hit(l, w->plan.list[all->points[i]].point.name);
        if (!r) {
            missed->points[missed->n++] = all->points[i];
            continue;
        }
        size_t at = hit->n++, suspicion = suspicion_of(l, r);
        for (; at > 0 && suspicions[at - 1] > suspicion; at--) {
            suspicions[at] = suspicions[at - 1];
            hit->points[at] = hit->points[at - 1];
        }
        suspicions[at] = suspicion;
        hit->points[at] = all->points[i];
    }
}

static bool has_free_jobs(const struct exploration *w)
{
    return w->pool.jobs > 1 && schedule_due(&w->schedule) < (size_t)w->pool.jobs;
}

/* Each further run with several points may last as long as the one that has failed. If the command mostly waits, the
 * processors finish a run for each point in less time. */
static bool single_runs_are_faster(const struct exploration *w, const struct task *t, int64_t took_us)
{
    return (int64_t)t->n * w->usual.cpu_us / processors_usable() < took_us;
}

/* Gives all these points the result of a run that was no finding. */
static void share_result(struct exploration *w, const struct task *t, const struct judgement *j,
                         const struct evidence *e)
{
    for (size_t i = 0; i < t->n; i++)
        if (schedule_sample(&w->schedule, t->points[i], j->result == RESULT_HANDLED ? SAMPLE_PASSED : SAMPLE_MISSED))
            w->outcomes[t->points[i]] = (struct outcome){.judgement = {.result = j->result, .gap = j->gap},
                                                         .took_us = e->took_us / (int64_t)t->n,
                                                         .is_shared = true,
                                                         .run = e->number};
}

/* Returns true if a write is not the one that the plan means by its name. It has other data than in all runs without a
 * fault, or the client has sent more such writes than its one repetition explains. */
static bool is_other_write(const struct request_log *l, const struct logged *r, const struct baseline *usual)
{
    const struct logged *first = request_log_find(&usual->logs[0], r->name, 1);
    if (first && baseline_is_steady(usual, first)) return !logged_is_same(first, r);
    return request_log_count(l, r->name) > request_log_count(&usual->logs[0], r->name) + 1;
}

/* Takes a run that has passed. An earlier fault can change a later request: a create fails because its parent is
 * missing, or the recovery sends a write with the same name. The planned request has then had no fault, so such points
 * get another run. */
static void take_pass(struct exploration *w, const struct task *hit, const struct judgement *j,
                      const struct evidence *e)
{
    struct task usual = {0}, changed = {0};
    for (size_t i = 0; i < hit->n; i++) {
        const struct planned *x = &w->plan.list[hit->points[i]];
        const struct logged *r = request_log_find(&e->log, x->point.name, 1);
        bool is_changed = (r->answer.len > 0 && logged_error(r) != x->error) ||
                          (r->writes && is_other_write(&e->log, r, &w->usual.baseline));
        struct task *part = is_changed ? &changed : &usual;
        part->points[part->n++] = hit->points[i];
    }
    share_result(w, &usual, j, e);
    if (usual.n > 0)
        schedule_again(&w->schedule, &changed);
    else
        schedule_split(&w->schedule, &changed, false);
}

/* --- failures --- */

static void open_failure(struct exploration *w, const struct task *hit, struct evidence e)
{
    struct combined_failure c = {.evidence = e, .hit = *hit, .last = hit->points[0], .state = COMBINED_IS_SPLIT};
    for (size_t i = 0; i < hit->n; i++)
        if (strcmp(w->plan.list[hit->points[i]].point.name, evidence_hit(&e)->name) == 0) c.last = hit->points[i];
    c.evidence.point = &w->plan.list[c.last].point;
    w->combined = xrealloc(w->combined, (w->n_combined + 1) * sizeof *w->combined);
    w->combined[w->n_combined++] = c;
}

/* Returns true if a part has failed, if another run with several faults is a finding with this symptom, or if later
 * runs without a fault have shown that the data may differ. */
static bool is_explained(const struct exploration *w, const struct combined_failure *c)
{
    for (size_t i = 0; i < c->hit.n; i++) {
        const struct trial *t = &w->schedule.trials[c->hit.points[i]];
        if (t->failures > 0 && (!t->is_doubtful || t->state == TRIAL_DONE)) return true;
    }
    struct judgement j = judge(&c->evidence, &w->usual.baseline);
    for (const struct combined_failure *other = w->combined; other < w->combined + w->n_combined; other++)
        if (j.symptom && other->finding_symptom == j.symptom) return true;
    return !result_is_finding(j.result);
}

static void close_failure(struct combined_failure *c)
{
    assert(c->state != COMBINED_CLOSED);
    evidence_free(&c->evidence);
    c->state = COMBINED_CLOSED;
}

/* Closes a failure, and names it as a gap unless it is explained. */
static void give_up(struct exploration *w, struct combined_failure *c)
{
    if (!is_explained(w, c)) {
        struct judgement j = judge(&c->evidence, &w->usual.baseline);
        struct bytes name = {0};
        bytes_printf(&name, "%s at \"%s\" and %zu other request%s (", fault_name(c->evidence.point->fault),
                     c->evidence.point->name, c->hit.n - 1, plural(c->hit.n - 1));
        finding_put_brief(&name, &c->evidence, &j);
        bytes_u8(&name, ')');
        gaps_add(&w->summary->gaps, GAP_ONLY_COMBINED, bytes_text(&name));
        bytes_free(&name);
    }
    close_failure(c);
}

/* Closes a failure as a finding of its last point. */
static void blame(struct exploration *w, struct combined_failure *c, const struct judgement *j, bool fails_again)
{
    struct outcome *o = &w->outcomes[c->last];
    evidence_free(&o->evidence);
    *o = (struct outcome){
        c->evidence, *j, c->evidence.took_us, c->hit, .needs_several = fails_again, .run = c->evidence.number};
    c->state = COMBINED_CLOSED;
    c->finding_symptom = j->symptom;
    if (fails_again) judgement_note_several(&o->judgement);
    schedule_blame(&w->schedule, c->last, fails_again);
    w->o->to.found(w->o->to.arg, o->evidence.point, &o->judgement);
}

/* Takes the repetition of a run that has failed. */
static void take_repetition(struct exploration *w, struct combined_failure *c, const struct evidence *e)
{
    assert(c->state == COMBINED_IS_REPEATED);
    const struct baseline *usual = &w->usual.baseline;
    struct judgement first = judge(&c->evidence, usual);
    bool fails_again = result_is_finding(judge(e, usual).result);
    if (c->evidence.hung && !fails_again && e->log.gap_us > w->usual.limits.silent_us)
        close_failure(c);
    else if (c->evidence.hung || is_explained(w, c) || (fails_again && judgement_may_be_timeout(&first, usual)))
        give_up(w, c);
    else
        blame(w, c, &first, fails_again);
}

/* Returns true if a failure is a part of a larger, open failure. The larger failure is judged first, because its points
 * do not depend on the splitting. --known needs the same name in each exploration. */
static bool is_part_of_open(const struct exploration *w, const struct combined_failure *part)
{
    for (const struct combined_failure *c = w->combined; c < part; c++)
        for (size_t i = 0; i < c->hit.n && c->state != COMBINED_CLOSED; i++)
            if (c->hit.points[i] == part->last) return true;
    return false;
}

void combined_advance(struct exploration *w)
{
    for (struct combined_failure *c = w->combined; c && c < w->combined + w->n_combined; c++) {
        bool is_due = c->state == COMBINED_IS_SPLIT;
        for (size_t i = 0; i < c->hit.n && is_due; i++)
            is_due = w->schedule.trials[c->hit.points[i]].state == TRIAL_DONE;
        if (!is_due || is_part_of_open(w, c)) continue;
        if (is_explained(w, c)) {
            close_failure(c);
            continue;
        }
        c->state = COMBINED_IS_REPEATED;
        c->hit.repeats = (size_t)(c - w->combined) + 1;
        schedule_again(&w->schedule, &c->hit);
    }
}

bool combined_holds(const struct exploration *w, size_t at)
{
    for (size_t i = 0; i < w->n_combined; i++)
        if (w->combined[i].state != COMBINED_CLOSED && w->combined[i].last == at) return true;
    return false;
}

void combined_end(struct exploration *w)
{
    for (size_t i = 0; i < w->n_combined; i++)
        if (w->combined[i].state != COMBINED_CLOSED) give_up(w, &w->combined[i]);
}

/* --- a run that is over --- */

void combined_take(struct exploration *w, const struct task *all, struct evidence e)
{
    struct task hit = {0}, missed = {0};
    if (all->repeats) {
        take_repetition(w, &w->combined[all->repeats - 1], &e);
        evidence_free(&e);
        return;
    }
    divide_points(w, all, &e.log, &hit, &missed);
    bool is_idle = has_free_jobs(w);
    if (hit.n > 0) {
        e.point = &w->plan.list[hit.points[hit.n - 1]].point;
        if (is_idle && e.exit != 0 && single_runs_are_faster(w, &missed, e.took_us))
            schedule_singly(&w->schedule, &missed);
        else
            schedule_again(&w->schedule, &missed);
    }
    if (hit.n == 1) {
        exploration_take_sample(w, hit.points[0], e, false);
        return;
    }
    struct judgement j = judge(&e, &w->usual.baseline);
    if (hit.n == 0)
        share_result(w, &missed, &j, &e);
    else if (j.result == RESULT_HANDLED)
        take_pass(w, &hit, &j, &e);
    else if (is_idle && single_runs_are_faster(w, &hit, e.took_us))
        schedule_singly(&w->schedule, &hit);
    else
        schedule_split(&w->schedule, &hit, result_is_finding(j.result));
    summary_note_uncompared(w->summary, &j);
    if (j.differences.n > 0) schedule_control(&w->schedule, hit.points[0]);
    if (j.result == RESULT_FAILED && !j.stall.after) exploration_note_symptom(w, &j);
    if (result_is_finding(j.result) && hit.n > 0)
        open_failure(w, &hit, e);
    else
        evidence_free(&e);
}
