/* Collects the data of the web page, which launcher/page/scripts/reports/outage.js draws. */
#include <stdlib.h>

#include "launcher/history/incidents/incident_show.h"
#include "launcher/page/report.h"
#include "launcher/protocol/fields.h"
#include "launcher/tools/postmortem/answer/answer.h"

/* Limits that keep the page of a month of logs small enough for a browser. */
enum { OUTAGES_ON_PAGE = 50, INCIDENTS_ON_PAGE = 100, CAUSES_ON_PAGE = 200, MARKS_ON_PAGE = 5000 };

/* The picture of an outage shows at least this time before and after it. */
#define MARGIN_US (60 * SECOND_US)

/* Returns how the drawn length of an outage relates to its real one. */
static const char *bound_of(const struct outage *o)
{
    if (o->until_us == FOREVER) return "end unknown";
    if (o->may_be_shorter) return o->may_begin_earlier ? "duration unknown" : "at most";
    return o->may_be_longer ? "at least" : "";
}

/* The fields of an outage or of the other problems, in addition to those of why_json(). */
struct page_part {
    int64_t more, from, until;
    const char *bound;
};

static json_t *part_json(const struct why *w, const struct why_scene *s, struct log_span span)
{
    json_t *part = why_json(w, s), *causes = json_object_get(part, "causes");
    FIELD_SET(part, page_part, more, later_us(0, (int64_t)w->n - CAUSES_ON_PAGE));
    while (json_array_size(causes) > CAUSES_ON_PAGE) json_array_remove(causes, json_array_size(causes) - 1);
    FIELD_SET(part, page_part, from, span.from_us);
    FIELD_SET(part, page_part, until, span.until_us);
    return part;
}

/* A mark in the timeline. */
struct page_mark {
    int64_t server, client, from, until;
    const char *state, *cause, *text;
    json_t *lines;
    bool absent;
};

/* Returns the mark in the timeline for a finding, a change of a server's state, or the end of a session; else NULL. */
static json_t *mark_json(const struct event_line *e, int64_t end_us)
{
    json_t *lines = FIELD(e, inferred_event, lines);
    if (!lines || e->kind == TRACE_UNAVAILABLE || (e->sid == NO_SERVER && !FIELD_HAS(e, inferred_event, finding)))
        return NULL;
    bool is_open = json_is_null(FIELD_JSON(e, inferred_event, until));
    const char *state = e->kind == TRACE_STARTED ? "starting" : FIELD(e, TRACE_SERVING, state);
    const char *cause = FIELD_HAS(e, inferred_event, blame) ? "expired" : FIELD(e, inferred_event, finding);
    return OBJECT(page_mark, (server, sid_as_written(e->sid)), (client, FIELD(e, inferred_event, client)),
                  (from, e->at_us), (until, is_open ? end_us : FIELD_OR(e, inferred_event, until, e->at_us)),
                  (state, state), (cause, cause), (text, FIELD(e, inferred_event, inferred)),
                  (lines, json_incref(lines)), (absent, FIELD_HAS(e, inferred_event, brief)));
}

/* near: the times to which the marks are limited if there are too many. */
static json_t *marks_json(const struct events_log *log, const struct log_activity *near)
{
    json_t *marks = json_array();
    for (const struct event_line *e = log->events;
         e < log->events + log->n_events && json_array_size(marks) < MARKS_ON_PAGE; e++) {
        if (log->n_events > MARKS_ON_PAGE && near->n > 0 &&
            activity_next(near, e->at_us) > FIELD_OR(e, inferred_event, until, e->at_us))
            continue;
        json_t *mark = mark_json(e, log->runs->ended_us);
        if (mark) json_array_append_new(marks, mark);
    }
    return marks;
}

/* Returns the incidents for the replay, and sets the number of the one that contains a time. */
static json_t *incidents_json(const struct story *s, const struct events_log *log, int64_t at_us, json_t **number)
{
    struct incidents in;
    json_t *shown = json_array();
    incidents_find(&in, log);
    for (size_t k = 0; k < in.n; k++) {
        int64_t end_us = k + 1 < in.n ? in.all[k + 1].at_us : FOREVER;
        bool is_opened = in.all[k].at_us <= at_us && at_us < end_us;
        bool is_wanted = story_is_asked(s, in.all[k].at_us, end_us) &&
                         (in.all[k].stopped || in.n <= INCIDENTS_ON_PAGE) && json_array_size(shown) < INCIDENTS_ON_PAGE;
        if (!is_opened && !is_wanted) continue;
        json_t *one = incident_json(&in.all[k], log, "pseudo-cluster");
        if (is_opened) *number = json_object_get(one, "incident");
        json_array_append_new(shown, one);
    }
    incidents_free(&in);
    return shown;
}

/* Returns the headline of logs without an outage. It is the conclusion that the text begins with, if there is one. */
static const char *headline_of_rest(const struct why *rest, const json_t *logs)
{
    bool has_only_lines = rest->n == 0 && !rest->well && json_array_size(FIELD(logs, TRACE_LOGS, timeline)) > 0;
    return has_only_lines ? "what the logs show" : rest->summary;
}

/* The data of the page. */
struct page_outages {
    json_t *logs, *outages, *rest, *marks, *incident;
    int64_t count, zone;
};

void answer_page(struct bytes *b, const struct story *s, const struct events_log *log, const struct question *q)
{
    const struct why_scene scene = answer_scene(log);
    const json_t *logs = why_logs_event(log)->line;
    struct why_outages all;
    struct log_activity near = {0};
    why_outages_find(&all, &scene, s->interval.from_us, s->interval.until_us);
    size_t longest[OUTAGES_ON_PAGE], n = answer_longest(s, all.n, longest, OUTAGES_ON_PAGE);
    json_t *outages = json_array(), *opened = NULL;
    for (size_t i = 0; i < n; i++) {
        const struct outage *o = answer_first_outage(s) + longest[i];
        struct log_span span = {o->since_us, o->until_us < FOREVER ? o->until_us : s->end_us};
        activity_add(&near, span.from_us - MARGIN_US, span.until_us + MARGIN_US);
        json_t *part = part_json(&all.all[longest[i]].why, &scene, span);
        FIELD_SET(part, page_part, bound, bound_of(o));
        json_array_append_new(outages, part);
    }
    activity_sort(&near);
    struct log_span whole = {later_us(log->events[0].at_us, s->interval.from_us),
                             earlier_us(log->runs->ended_us, s->interval.until_us)};
    /* Without an outage, a replay has nothing to show. */
    json_t *incidents = n ? incidents_json(s, log, all.all[longest[0]].event->at_us, &opened) : json_array();
    json_t *verdict = report_verdict_json(
        &(struct report_verdict){.is_good = !n && all.rest.well,
                                 .again = q->again,
                                 .text = answer_denies_expiry(s, q) ? NO_EXPIRY_TEXT : NULL,
                                 .headline = n ? all.all[longest[0]].why.summary : headline_of_rest(&all.rest, logs)});
    FIELD_SET(verdict, page_verdict, outage,
              OBJECT(page_outages, (logs, json_incref((json_t *)logs)), (outages, outages), (count, all.n),
                     (rest, part_json(&all.rest, &scene, whole)), (marks, marks_json(log, &near)),
                     (zone, report_zone_seconds(whole.from_us)), (incident, NULL_UNLESS(opened, json_incref(opened)))));
    report_page_put(b, &(struct report){.name = "postmortem", .verdict = verdict, .incidents = incidents});
    json_decref(verdict);
    json_decref(incidents);
    activity_free(&near);
    why_outages_free(&all);
}
