/* Selects the outages of an answer, and prints the answer as JSON, the list of sessions, and one session. */
#include "launcher/tools/postmortem/answer/answer.h"

#include <stdlib.h>

#include "launcher/history/incidents/incident_show.h"
#include "launcher/protocol/fields.h"
#include "launcher/tools/postmortem/answer/evidence.h"

struct why_scene answer_scene(const struct events_log *log)
{
    return (struct why_scene){.log = log, .call = "pseudo-cluster"};
}

static bool has_asked_verdict(const struct story *s, const struct event_line *event)
{
    return FIELD_HAS(event, inferred_event, blame) && story_is_asked(s, event->at_us, event->at_us);
}

const struct outage *answer_first_outage(const struct story *s)
{
    size_t i = 0;
    while (i < s->n_outages && s->outages[i].until_us < s->interval.from_us) i++;
    return i < s->n_outages ? &s->outages[i] : NULL;
}

size_t answer_longest(const struct story *s, size_t n_outages, size_t *indexes, size_t most)
{
    const struct outage *all = answer_first_outage(s);
    size_t n = 0;
    for (size_t k = 0; k < n_outages; k++) {
        size_t at = n < most ? n++ : n;
        for (; at > 0 && outage_length_us(s, &all[indexes[at - 1]]) < outage_length_us(s, &all[k]); at--)
            if (at < most) indexes[at] = indexes[at - 1];
        if (at < most) indexes[at] = k;
    }
    return n;
}

void answer_sessions(struct bytes *b, const struct story *s, const struct events_log *log)
{
    size_t n = 0;
    for (const struct event_line *event = log->events; event < log->events + log->n_events; event++) {
        if (!has_asked_verdict(s, event)) continue;
        if (n++ == 0) bytes_printf(b, "\nSESSION             ENDED                FAULT OF  CAUSE\n");
        bytes_printf(b, "%-18s  ", FIELD_TEXT(event, any_event, session));
        bytes_printf(b, "%-19s", s->logs->is_timeless ? "unknown" : DATE(event->at_us));
        bytes_printf(b, "  %-8s  %s\n", FIELD(event, inferred_event, blame), FIELD(event, inferred_event, cause));
    }
}

/* --- JSON --- */

static json_t *utc_json(int64_t at_us)
{
    struct bytes text = {0};
    if (!at_us) return json_null();
    put_utc(&text, at_us);
    json_t *time = json_stringn((char *)text.data, text.len);
    bytes_free(&text);
    return time;
}

/* The fields of an outage in addition to those of why_json(). */
struct outage_fields {
    json_t *since, *until, *lines;
    int64_t lasted_us, leader_before, leader, assumed_timeout_us;
    bool certain, guess, may_be_shorter, may_be_longer;
};

static json_t *outage_json(const struct story *story, const struct outage *o, const struct why *w,
                           const struct why_scene *s)
{
    bool has_end = o->until_us < FOREVER;
    int before = o->term == NO_TERM ? 0 : story->terms[o->term].leader;
    int after = story_leader_after(story, o);
    json_t *one = OBJECT(outage_fields, (since, utc_json(o->since_us)), (until, utc_json(has_end ? o->until_us : 0)),
                         (lasted_us, NULL_UNLESS(has_end, o->until_us - o->since_us)),
                         (leader_before, NULL_UNLESS(before, story_id(story, before))),
                         (leader, NULL_UNLESS(after, story_id(story, after))), (certain, true), (guess, false),
                         (may_be_shorter, o->may_be_shorter), (may_be_longer, o->may_be_longer),
                         (assumed_timeout_us, NULL_UNLESS(o->assumes_timeout, story->timeout_us)));
    json_t *answer = why_json(w, s);
    json_object_update(one, answer);
    FIELD_SET(one, outage_fields, lines, json_incref((json_t *)w->lines));
    json_decref(answer);
    return one;
}

/* Returns a copy of an array in the event `logs`, with times in UTC, the ids of the logs, and null for an unknown
 * author. */
static json_t *list_json(const struct story *s, const json_t *list)
{
    static const char *const times[] = {"first", "last", "at"};
    json_t *all = json_deep_copy(list);
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *one = json_array_get(all, i);
        for (size_t k = 0; k < sizeof times / sizeof *times; k++)
            if (json_object_get(one, times[k]))
                json_object_set_new(one, times[k], utc_json(s->logs->is_timeless ? 0 : field_number(one, times[k], 0)));
        if (FIELD_OR(one, listed_log, client, -1) == 0) FIELD_SET(one, listed_log, client, NULL_UNLESS(false, 0));
        int server = (int)FIELD(one, listed_log, server);
        FIELD_SET(one, listed_log, server, NULL_UNLESS(server, story_id(s, server)));
    }
    return all;
}

/* An element of `sessions`. */
struct session_end_fields {
    const char *session, *blame, *cause, *text;
    json_t *at, *lines;
};

/* The answer, apart from the fields of the event `logs`. Only the answer about a session has `facts`. */
struct postmortem_fields {
    json_t *outages, *rest, *sessions, *facts, *notes;
};

json_t *answer_json(const struct story *s, const struct events_log *log)
{
    const struct event_line *logs = why_logs_event(log);
    const struct why_scene scene = answer_scene(log);
    struct why_outages all;
    json_t *outages = json_array(), *sessions = json_array();
    why_outages_find(&all, &scene, s->interval.from_us, s->interval.until_us);
    const struct outage *first = answer_first_outage(s);
    for (size_t k = 0; k < all.n; k++)
        json_array_append_new(outages, outage_json(s, first + k, &all.all[k].why, &scene));
    for (const struct event_line *e = log->events; e < log->events + log->n_events; e++)
        if (has_asked_verdict(s, e))
            json_array_append_new(sessions, OBJECT(session_end_fields, (session, FIELD_TEXT(e, any_event, session)),
                                                   (at, utc_json(s->logs->is_timeless ? 0 : e->at_us)),
                                                   (blame, FIELD(e, inferred_event, blame)),
                                                   (cause, FIELD(e, inferred_event, cause)),
                                                   (text, FIELD(e, inferred_event, text)),
                                                   (lines, json_incref(FIELD(e, inferred_event, lines)))));
    json_t *answer =
        OBJECT(postmortem_fields, (outages, outages), (rest, why_json(&all.rest, &scene)), (sessions, sessions));
    FIELDS_SET(answer, TRACE_LOGS, (unexplained, list_json(s, FIELD(logs, TRACE_LOGS, unexplained))),
               (explained, list_json(s, FIELD(logs, TRACE_LOGS, explained))),
               (omitted_groups, FIELD(logs, TRACE_LOGS, omitted_groups)),
               (undecided, list_json(s, FIELD(logs, TRACE_LOGS, undecided))),
               (timeline, list_json(s, FIELD(logs, TRACE_LOGS, timeline))),
               (logs, list_json(s, FIELD(logs, TRACE_LOGS, logs))));
    FIELDS_SET(answer, TRACE_LOGS, (version, FIELD(logs, TRACE_LOGS, version)), (voters, s->voters),
               (observers, FIELD(logs, TRACE_LOGS, observers)), (tick_ms, s->tick_ms), (sync_limit, s->sync_limit),
               (notes, json_incref(s->logs->notes)), (limits, json_incref(FIELD(logs, TRACE_LOGS, limits))));
    why_outages_free(&all);
    return answer;
}

/* --- one session --- */

bool answer_session(struct bytes *b, const struct story *s, const struct events_log *log, int64_t session, bool json)
{
    const struct why_scene scene = answer_scene(log);
    struct why w;
    if (!why_session(&w, &scene, session)) return false;
    if (json) {
        json_t *answer = why_json(&w, &scene);
        FIELD_SET(answer, postmortem_fields, facts, why_history_json(&scene, session));
        FIELD_SET(answer, postmortem_fields, notes, json_incref(s->logs->notes));
        char *line = json_dumps(answer, JSON_COMPACT);
        bytes_printf(b, "%s\n", line);
        free(line);
        json_decref(answer);
    } else {
        why_put_causes(b, &w, &scene);
        if (!s->logs->is_timeless) why_put_history(b, &scene, session);
        why_put_remedies(b, &w);
        for (size_t i = 0; i < json_array_size(s->logs->notes); i++) answer_put_note(b, s->logs, i);
    }
    why_free(&w);
    return true;
}
