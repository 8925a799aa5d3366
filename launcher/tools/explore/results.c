/* Counts the result of each fault and passes it on, for an exploration and for its replay. */
#include <stdlib.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/system/exits.h"
#include "launcher/tools/explore/exploration.h"
#include "os/clock.h"

/* --- one result --- */

void summary_note_uncompared(struct explore_summary *s, const struct judgement *j)
{
    if (j->differences.time) gaps_add(&s->gaps, GAP_TIME, j->differences.time);
    if (j->differences.renumbered) gaps_add(&s->gaps, GAP_RENUMBERED, j->differences.renumbered);
    if (j->differences.parent) gaps_add(&s->gaps, GAP_PARENT, j->differences.parent);
    if (j->registration.uncompared) gaps_add(&s->gaps, GAP_NO_PAUSE, j->registration.uncompared);
    if (j->result != RESULT_REPORTED || j->error.doubtful.len <= 0) return;

    struct bytes place = {0};
    line_put(&place, j->error.doubtful.p, (size_t)j->error.doubtful.len);
    gaps_add(&s->gaps, GAP_GO_MESSAGE, bytes_text(&place));
    bytes_free(&place);
}

static void note_gap(struct explore_summary *s, const struct explored *x)
{
    const struct judgement *j = x->finding.judgement;
    struct bytes name = {0};
    bytes_printf(&name, "%s", j->gap == GAP_NO_TIME ? fault_name(x->point->fault) : x->name);
    if (j->error.headline.len > 0) {
        bytes_printf(&name, " (");
        finding_put_brief(&name, x->finding.evidence, j);
        bytes_printf(&name, ")");
    }
    gaps_add(&s->gaps, j->gap, bytes_text(&name));
    bytes_free(&name);
}

void result_pass_on(const struct explore_options *o, struct explore_summary *s, const struct point *p,
                    const struct recorded_fault *fault, const struct finding *run)
{
    /* The judge sees one run, so it cannot know what the other runs of the fault have shown. */
    struct judgement j = *run->judgement;
    if (fault->needs_several && result_is_finding(j.result)) judgement_note_several(&j);
    struct finding f = {run->evidence, run->usual, &j, fault->runs, fault->failures, .n_with = fault->n_with};
    memcpy(f.with, fault->with, sizeof f.with);
    struct explored x = {p, point_text(p), f, fault->took_us};

    bool is_same_error = s->reported && j.reported && strcmp(s->reported, j.reported) == 0;
    bool is_first_error = s->results[RESULT_REPORTED] == 0;
    if (j.result == RESULT_REPORTED) s->reported = is_first_error || is_same_error ? j.reported : NULL;
    s->results[j.result]++;
    if (j.gap != GAP_NONE) note_gap(s, &x);

    bool counts = o->to.result(o->to.arg, &x);
    if (result_is_finding(j.result)) *(counts ? &s->findings : &s->accepted) += 1;
    free(x.name);
}

/* --- all results --- */

/* Exit code 0 needs at least one run that was checked. The exceptions are a shard, whose part may be small, and
 * sessions that never overlap, for which no other order exists. */
int summary_exit(const struct explore_options *o, const struct explore_summary *s, char **why)
{
    if (s->findings > 0) return EXIT_FAILED;
    if (s->results[RESULT_NOT_TRIED] > 0) return EXIT_TIMEOUT;

    /* A command that stops with the client's error has skipped the rest of its work. That result is still an answer for
     * a user who asks about one fault, and a fixture reports it for each run itself. */
    size_t stopped = s->is_one_fault || s->is_stepped ? 0 : s->results[RESULT_REPORTED];
    size_t unchecked = s->results[RESULT_NOT_REACHED] + s->results[RESULT_NOT_JUDGED] + stopped;
    bool is_part = o->filter.shards > 1 || s->gaps.of[GAP_OTHER_SHARD].n > 0;
    bool is_expected = s->faults == 0 || is_part || (s->has_one_order && !o->only);
    bool is_incomplete = o->n_with > 0 && s->gaps.of[GAP_NOT_SENT].n > 0;
    if ((unchecked < s->faults || is_expected) && !is_incomplete) return EXIT_DONE;

    if (stopped > 0)
        *why = xstrdup("no run with a fault could be checked, because the command stops with the client's error; let "
                       "it retry, or add --strict to treat these runs as findings");
    else if (s->results[RESULT_NOT_JUDGED] > 0)
        *why = xstrdup("no run with a fault could be checked");
    else if (is_incomplete)
        *why = xstrdup("the command did not send all of the requests that you selected with --only and --with");
    else if (s->faults > 1)
        *why = xstrdup("no fault was injected, because no run reached the request that was chosen for the fault");
    else
        *why = xstrdup("the command did not send the selected request, or the fault does not apply to that request");
    return EXIT_REFUSED;
}

int explore_replay(const struct explore_options *o, struct recording *r, struct explore_summary *s, char **why)
{
    int64_t began_us = clock_us();
    *s = r->summary;
    r->summary = (struct explore_summary){0};
    s->requests = r->plan.requests;
    s->faults = r->plan.n;
    s->runs = r->n_runs;
    s->has_run = true;
    s->is_stepped = !r->command;

    if (r->command) baseline_read_marks(&r->baseline);
    for (struct recorded_run *run = r->runs; run && run < r->runs + r->n_runs; run++) {
        run->evidence.point = &run->point;
        evidence_read_marks(&run->evidence, &r->baseline);
        baseline_learn(&r->baseline, &run->evidence);
    }

    o->to.planned(o->to.arg, &r->plan, 0, SLICE_OF(""));
    for (size_t i = 0; i < r->plan.n; i++) {
        const struct recorded_fault *fault = &r->faults[i];
        struct evidence *e = fault->run ? &r->runs[fault->run - 1].evidence : NULL;
        struct judgement j = {.result = RESULT_NOT_TRIED, .gap = GAP_NO_TIME};
        if (baseline_excludes(&r->baseline, &r->plan.list[i].point))
            j = (struct judgement){.result = RESULT_NOT_JUDGED, .gap = GAP_TEST_CODE};

        /* A run with several faults is judged as that of its last one. */
        if (e) e->point = fault->is_shared ? &r->runs[fault->run - 1].point : &r->plan.list[i].point;
        if (e) j = judge(e, &r->baseline);
        summary_note_uncompared(s, &j);
        result_pass_on(o, s, &r->plan.list[i].point, fault, &(struct finding){e, &r->baseline, .judgement = &j});
    }

    baseline_add_gaps(&r->baseline, &s->gaps);
    s->took_us = clock_us() - began_us;
    return summary_exit(o, s, why);
}
