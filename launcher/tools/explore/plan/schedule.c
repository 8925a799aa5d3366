/* The queues of runs, and the state of each point. */
#include "launcher/tools/explore/plan/schedule.h"

#include <assert.h>
#include <stdlib.h>

#include "base/xalloc.h"

/* --- the queues --- */

static void push(struct task_queue *q, const struct task *t)
{
    assert(t->n > 0 && t->n <= COMBINED_MOST);
    if ((q->n & (q->n - 1)) == 0) q->list = xrealloc(q->list, (q->n ? 2 * q->n : 1) * sizeof *q->list);
    q->list[q->n++] = *t;
}

/* Adds a task that comes before all others of the queue. */
static void push_first(struct task_queue *q, const struct task *t)
{
    if (q->first == 0) {
        push(q, t);
        memmove(q->list + 1, q->list, (q->n - 1) * sizeof *q->list);
        q->first = 1;
    }
    q->list[--q->first] = *t;
}

void schedule_init(struct schedule *s, const struct plan *plan, const struct schedule_rules *rules)
{
    *s = (struct schedule){.rules = *rules, .trials = xcalloc(plan->n + 1, sizeof *s->trials), .n = plan->n};
    size_t waiting = rules->waiting;
    for (size_t at = 0; at < plan->n;) {
        enum point_fault fault = plan->list[at].point.fault;
        struct task t = {0};
        do t.points[t.n++] = at++;
        while (at < plan->n && plan->list[at].joins);
        if (rules->waiting > 0 && fault_has(fault, POINT_OUTLASTS_RETRIES)) {
            push_first(&s->urgent, &t);
        } else if (waiting > 0 && fault_has(fault, POINT_IS_LONG)) {
            push(&s->urgent, &t);
            waiting--;
        } else {
            push(&s->usual, &t);
        }
    }
}

void schedule_free(struct schedule *s)
{
    free(s->trials);
    free(s->urgent.list);
    free(s->usual.list);
    *s = (struct schedule){0};
}

size_t schedule_due(const struct schedule *s)
{
    return s->urgent.n - s->urgent.first + s->usual.n - s->usual.first;
}

struct task schedule_next(struct schedule *s)
{
    assert(schedule_due(s) > 0);
    struct task_queue *q = s->urgent.first < s->urgent.n ? &s->urgent : &s->usual;
    struct task t = q->list[q->first++];
    if (!t.is_control) return t;
    s->control = CONTROL_RUNS;
    for (struct trial *trial = s->trials; trial < s->trials + s->n; trial++)
        if (trial->state == TRIAL_AWAITS_CONTROL) trial->state = TRIAL_IN_CONTROL;
    return t;
}

/* --- runs with several points --- */

void schedule_again(struct schedule *s, const struct task *t)
{
    if (t->n > 0) push_first(&s->usual, t);
}

/* A run usually fails soon after the fault that matters. So the parts have 1, 1, 2 and 4 points, and then the rest. */
void schedule_split(struct schedule *s, const struct task *hit, bool is_urgent)
{
    static const size_t sizes[] = {1, 1, 2, 4, COMBINED_MOST};
    assert(hit->n > 1);
    for (size_t part = 0, end = hit->n; end > 0; part++) {
        struct task t = {.n = sizes[part] < end ? sizes[part] : end};
        end -= t.n;
        memcpy(t.points, hit->points + end, t.n * sizeof *t.points);
        if (is_urgent)
            push(&s->urgent, &t);
        else
            push_first(&s->usual, &t);
    }
}

void schedule_singly(struct schedule *s, const struct task *hit)
{
    for (size_t i = hit->n; i-- > 0;) push(&s->urgent, &(struct task){.points = {hit->points[i]}, .n = 1});
}

void schedule_blame(struct schedule *s, size_t point, bool fails_again)
{
    struct trial *t = &s->trials[point];
    assert(t->state == TRIAL_DONE && t->failures == 0);
    t->runs = fails_again ? 2 : t->runs + 2;
    t->failures = fails_again ? 2 : 1;
}

/* --- runs without a fault --- */

void schedule_control(struct schedule *s, size_t point)
{
    if (s->control != CONTROL_NONE) return;
    s->control = CONTROL_DUE;
    push_first(&s->urgent, &(struct task){.points = {point}, .n = 1, .is_control = true});
}

/* A control run, which has no fault, must begin after the run that it checks, so that its timestamps are not older.
 * A trial that began to wait during this control therefore needs another one. */
void schedule_control_ended(struct schedule *s)
{
    assert(s->control == CONTROL_RUNS);
    s->control = CONTROL_NONE;
    for (size_t i = 0; i < s->n; i++)
        if (s->trials[i].state == TRIAL_AWAITS_CONTROL) schedule_control(s, i);
}

/* --- the result of a point --- */

static void conclude(struct schedule *s, size_t point, bool is_certain)
{
    s->trials[point].state = is_certain ? TRIAL_DONE : TRIAL_OPEN;
    if (is_certain)
        s->done++;
    else
        push_first(&s->urgent, &(struct task){.points = {point}, .n = 1});
}

static bool remove_point(struct task_queue *q, size_t point)
{
    for (struct task *t = q->list ? q->list + q->first : NULL; t && t < q->list + q->n; t++)
        for (size_t i = 0; i < t->n && !t->is_control && !t->repeats; i++) {
            if (t->points[i] != point) continue;
            memmove(t->points + i, t->points + i + 1, (--t->n - i) * sizeof *t->points);
            if (t->n == 0) memmove(t, t + 1, (size_t)(q->list + --q->n - t) * sizeof *t);
            return true;
        }
    return false;
}

bool schedule_drop(struct schedule *s, size_t point)
{
    const struct trial *t = &s->trials[point];
    if (t->state != TRIAL_OPEN || t->runs > 0) return false;
    if (!remove_point(&s->urgent, point) && !remove_point(&s->usual, point)) return false;
    conclude(s, point, true);
    return true;
}

static bool is_certain(const struct schedule *s, const struct trial *t, enum sample last)
{
    if (!s->rules.repeats || t->failures == 0 || t->runs >= RUNS_MOST) return true;
    return t->failures == t->runs && (t->runs > 1 || (last == SAMPLE_FAILED_AS_OTHERS && !s->rules.repeats_each));
}

bool schedule_sample(struct schedule *s, size_t point, enum sample sample)
{
    assert(point < s->n);
    struct trial *t = &s->trials[point];
    assert(t->state == TRIAL_OPEN || t->state == TRIAL_IN_CONTROL);
    bool was_checked = t->state == TRIAL_IN_CONTROL, has_failed = sample != SAMPLE_PASSED;
    if (sample == SAMPLE_MISSED) {
        conclude(s, point, t->misses++ >= (t->runs > 0 ? RUNS_MOST : s->rules.misses));
        return t->runs == 0;
    }
    if (was_checked || (t->is_doubtful && !has_failed)) t->runs = t->failures = 0; /* this sample replaces that one */
    bool is_first = t->failures == 0, needs_control = sample == SAMPLE_OTHER_DATA && is_first && !was_checked;
    t->is_doubtful = needs_control || (sample == SAMPLE_SILENT && is_first && s->rules.repeats);
    t->runs++;
    t->failures += has_failed;
    if (needs_control) {
        t->state = TRIAL_AWAITS_CONTROL;
        schedule_control(s, point);
    } else {
        conclude(s, point, is_certain(s, t, sample));
    }
    return is_first || (has_failed && sample != SAMPLE_SILENT);
}
