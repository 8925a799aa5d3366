/* The web page of `explore --report`: a verdict for each finding, with its requests beside those of a run without a
 * fault. */
#include <string.h>

#include "launcher/history/requests/request_rows.h"
#include "launcher/page/report.h"
#include "launcher/protocol/fields.h"
#include "launcher/tools/explore/report/explore_output.h"

struct explore_page_fields {
    const char *summary;
    const char *unchecked; /* the lines about the gaps, if the page has no verdict that lists them */
    json_t *findings, *results, *gaps;
};

struct explore_row_fields {
    const char *name, *result;
    int64_t finding;
};

/* --- the requests --- */

/* Returns the index of the point's request in a run; the end of the run if it has not sent that. */
static size_t index_of_point(const struct request_log *l, const struct point *p)
{
    const struct logged *r = request_log_find(l, p->name, p->nth);
    return r ? (size_t)(r - l->list) : l->n;
}

/* Returns what did not arrive because of a fault; see row_mark_hit(). */
static const char *broken_by(enum point_fault fault)
{
    switch (fault_effect(fault)) {
    case LOSES_REQUEST: return "request";
    case LOSES_REPLY: return "reply";
    case LOSES_EVENT: return "event";
    default: return NULL;
    }
}

/* Appends the steps of the fault that precede the request with this index. */
static void add_steps(json_t *rows, const struct request_log *l, size_t at)
{
    if (l->restart == at) rows_add_text(rows, "note", "the process starts again");
    if (l->late_commit == at) rows_add_text(rows, "commit", "the late write is committed");
}

/* Returns true if a client polls with this request, and has sent it since an earlier one. */
static bool repeats_poll(const struct logged *r, const struct logged *since)
{
    for (const struct logged *other = since + 1; other < r && r->repeats >= POLL_REPEATS; other++)
        if (other->session == r->session && strcmp(other->name, r->name) == 0) return true;
    return false;
}

/* Returns the rows of a run around an index. hit: the request at this index if the run has the fault; otherwise NULL.
 */
static json_t *rows_around(const struct request_log *l, size_t at, const struct logged *hit, enum point_fault fault)
{
    json_t *rows = json_array();
    size_t shown = 0, next = at;
    rows_add_before(rows, l, at);
    for (; next < l->n && shown <= ROWS_AFTER; next++) {
        const struct logged *r = &l->list[next];
        if (hit && next > at) add_steps(rows, l, next);
        if (repeats_poll(r, &l->list[at])) continue;
        json_t *row = rows_add_logged(rows, l, r);
        if (r == hit) row_mark_hit(row, fault_name(fault), broken_by(fault));
        shown++;
    }
    if (hit) add_steps(rows, l, next);
    rows_add_text(rows, "gap", next < l->n ? "later requests" : "no further request");
    return rows;
}

static json_t *finding_requests(const struct explored *x)
{
    enum point_fault fault = x->point->fault;
    bool is_race = fault_effect(fault) == DELAYS_REQUEST;
    const struct request_log *log = &x->finding.evidence->log, *usual_log = &x->finding.usual->logs[0];
    const struct logged *hit = evidence_hit(x->finding.evidence);
    json_t *usual = rows_around(usual_log, index_of_point(usual_log, x->point), NULL, fault);
    json_t *faulty = rows_around(log, (size_t)(hit - log->list), hit, fault);
    return is_race ? rows_side_by_side("In the usual order", usual, "In the other order", faulty)
                   : rows_side_by_side("Without the fault", usual, "With the fault", faulty);
}

/* --- the page --- */

static void report_begin(struct explore_report *r)
{
    if (!r->results) *r = (struct explore_report){json_array(), json_array()};
}

size_t explore_report_finding(struct explore_report *r, const struct explored *x, const char *again)
{
    const struct judgement *j = x->finding.judgement;
    struct bytes headline = {0}, text = {0}, symptom = {0};
    point_put_title(&headline, x->point);
    bytes_printf(&headline, ": ");
    finding_put_result(&headline, &x->finding, "the command");
    finding_put_story(&text, &x->finding);
    bytes_printf(&text, " %s", client_causes[j->mistake.cause].cause);
    finding_put_notes(&text, &x->finding, " ");
    finding_put_symptom(&symptom, &x->finding);
    report_begin(r);
    json_array_append_new(r->findings,
                          report_verdict_json(&(struct report_verdict){.headline = bytes_text(&headline),
                                                                       .text = bytes_text(&text),
                                                                       .remedy = client_causes[j->mistake.cause].remedy,
                                                                       .error = bytes_text(&symptom),
                                                                       .output = j->error.trace,
                                                                       .again = again,
                                                                       .requests = finding_requests(x)}));
    bytes_free(&headline);
    bytes_free(&text);
    bytes_free(&symptom);
    return json_array_size(r->findings);
}

void explore_report_result(struct explore_report *r, const struct explored *x, size_t finding)
{
    const struct judgement *j = x->finding.judgement;

    /* The table has the three words of the summary. */
    struct bytes result = {0};
    if (j->result == RESULT_HANDLED)
        bytes_printf(&result, "survived");
    else if (result_is_finding(j->result))
        bytes_printf(&result, "broken: the command %s", result_title(j->result));
    else if (j->reported)
        bytes_printf(&result, "not checked: the command stopped with %s", j->reported);
    else
        bytes_printf(&result, "not checked: the fault %s", gap_rows[j->gap].words);

    report_begin(r);
    json_array_append_new(
        r->results, OBJECT(explore_row_fields, (name, x->name), (result, bytes_text(&result)), (finding, finding)));
    bytes_free(&result);
}

/* Returns the verdict with which the page begins; NULL if it begins with the first finding. gaps: their lines, or
 * NULL. */
static json_t *overall_verdict(const struct explore_ending *e, const char *gaps)
{
    const struct explore_summary *s = e->summary;
    if (e->why)
        return report_verdict_json(&(struct report_verdict){
            .headline = s->failure ? "The command fails even without a fault" : "The exploration has stopped",
            .error = e->why,
            .output = slice_str(s->failure ? s->failure : ""),
            .remedy =
                s->failure ? "Make the command pass with `pseudo-cluster run -n 1`, then explore it again." : NULL});
    if (s->findings > 0) return NULL;
    return report_verdict_json(&(struct report_verdict){
        .is_good = e->exit == EXIT_DONE,
        .headline = e->exit == EXIT_DONE ? "No defect was found" : "No defect was found, but not all faults were tried",
        .text = s->faults > 0 ? e->counts : NULL,
        .details = gaps});
}

void explore_report_end(struct bytes *page, struct explore_report *r, const struct explore_ending *e)
{
    report_begin(r);
    struct bytes lines = {0};
    summary_put_gaps(&lines, e->summary);
    const char *gaps = lines.len > 0 ? bytes_text(&lines) + 1 : NULL; /* without the first newline */
    const char *unchecked = gaps && e->summary->findings > 0 ? gaps : "";

    json_t *verdict = overall_verdict(e, gaps);
    json_t *explored =
        OBJECT(explore_page_fields, (summary, e->summary->faults > 0 ? e->counts : ""), (unchecked, unchecked),
               (findings, r->findings), (results, r->results), (gaps, gaps_json(&e->summary->gaps)));
    report_page_put(page, &(struct report){.name = e->command, .verdict = verdict, .explored = explored});
    json_decref(verdict);
    json_decref(explored);
    bytes_free(&lines);
    *r = (struct explore_report){0};
}
