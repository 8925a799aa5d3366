/* Prints the answer of `why` as text and as JSON. */
#include <inttypes.h>
#include <stdio.h>

#include "launcher/history/events/sentence.h"
#include "launcher/history/incidents/election.h"
#include "launcher/history/incidents/incident_show.h"
#include "launcher/history/why/why.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "launcher/terminal/width.h"
#include "launcher/terminal/wrap.h"

/* The logs of a day can have thousands of causes. */
enum { LOGGED_CAUSES_SHOWN = 15 };

static const struct events_run *run_of_cause(const struct why_scene *s, const struct why_cause *c)
{
    return c->run ? c->run : &s->log->runs[s->log->n_runs - 1];
}

/* Returns true if the cause belongs to the current run, whose clock can be compared with the current time. */
static bool is_now(const struct why_scene *s, const struct why_cause *c)
{
    return s->cluster && run_of_cause(s, c) == &s->log->runs[s->log->n_runs - 1] && c->since_us <= s->now_us;
}

/* Appends the time of a cause, unless its text contains it. Logs of several days need the date. */
static void put_cause_time(struct bytes *b, const struct why_scene *s, const struct why_cause *c)
{
    enum { DATE = sizeof "2026-01-31", CLOCK = sizeof "14:30:05.431" - 1 };
    const struct events_run *run = run_of_cause(s, c);
    bool needs_date = !run->supervisor && run->ended_us - run->clock_us > INT64_C(20) * 3600 * US_PER_S;
    struct bytes at = {0};
    put_date(&at, events_wall_us(run, c->since_us));
    at.data[DATE + CLOCK] = 0;
    if (needs_date || !strstr(c->text, (char *)at.data + DATE)) {
        bytes_printf(b, " (");
        if (is_now(s, c)) {
            put_duration(b, why_age_us(s, c->since_us));
            bytes_printf(b, " ago, ");
        }
        bytes_printf(b, "at %s)", (char *)at.data + (needs_date ? 0 : DATE));
    }
    bytes_free(&at);
}

void why_put_cause(struct bytes *b, const struct why_cause *c, const struct why_scene *s)
{
    struct bytes line = {0};
    bytes_printf(&line, "%s", c->text);
    if (c->since_us) put_cause_time(&line, s, c);
    if (c->server != NO_SERVER)
        bytes_printf(b, "  zoo%-3" PRId64 " ", logged_id(s->log, c->server));
    else
        bytes_printf(b, "  ");
    put_wrapped(b, bytes_text(&line), c->server != NO_SERVER ? 9 : 2, c->server != NO_SERVER ? 9 : 4);
    why_put_lines(b, c->lines, c->server != NO_SERVER ? 9 : 4);
    bytes_free(&line);
}

void why_put_causes(struct bytes *b, const struct why *w, const struct why_scene *s)
{
    size_t shown = why_logs_event(s->log) && w->n > LOGGED_CAUSES_SHOWN + 1 ? LOGGED_CAUSES_SHOWN : w->n;
    put_wrapped(b, w->summary, 0, 2);
    why_put_lines(b, w->lines, 2);
    for (size_t i = 0; i < shown; i++) why_put_cause(b, &w->causes[i], s);
    if (shown < w->n) bytes_printf(b, "  and %zu more, which --json lists\n", w->n - shown);
}

static bool is_of_session(const struct event_line *event, int64_t session)
{
    return trace_is_traffic(event->kind) && FIELD(event, any_event, session) == session;
}

void why_put_history(struct bytes *b, const struct why_scene *s, int64_t session)
{
    bytes_printf(b, "\nsession history\n");
    for (size_t i = 0; i < s->log->n_events; i++) {
        const struct event_line *f = &s->log->events[i];
        struct bytes said = {0};
        if (is_of_session(f, session) && trace_sentence(&said, f, false, DETAIL_SESSIONS)) {
            bytes_printf(b, "  ");
            put_date(b, events_wall_us(events_run_of(s->log, f), f->at_us));
            if (f->sid != NO_SERVER)
                bytes_printf(b, "  zoo%-3" PRId64 "  ", logged_id(s->log, f->sid));
            else
                bytes_printf(b, "%10s", "");
            put_wrapped(b, bytes_text(&said), 38, 38);
        }
        bytes_free(&said);
    }
}

static void put_labelled(struct bytes *b, const char *label, const json_t *texts)
{
    for (size_t i = 0; i < json_array_size(texts) && i < LOGGED_CAUSES_SHOWN; i++) {
        bytes_printf(b, "%s", label);
        put_wrapped_advice(b, json_string_value(json_array_get(texts, i)), (int)strlen(label), 2);
    }
}

void why_put_remedies(struct bytes *b, const struct why *w)
{
    put_labelled(b, "not known: ", w->unknown);
    put_labelled(b, "advice: ", w->advice);
    const char *label = w->needs_advice ? "then:   " : "to fix: ";
    for (size_t i = 0; i < w->n_remedies; i++)
        bytes_printf(b, "%s%s\n", i == 0 ? label : "        ", advice_text(&w->remedies[i]));
    if (w->alternative) bytes_printf(b, "or, %s\n", w->alternative);
}

/* An element of `causes`. */
struct why_cause_object {
    const char *cause;
    int64_t server;
    const char *text, *since;
    int64_t ago_us;
    bool guess;
    json_t *lines;
};

static json_t *cause_json(const struct why_cause *c, const struct why_scene *s)
{
    struct bytes at = {0};
    if (c->since_us) put_utc(&at, events_wall_us(run_of_cause(s, c), c->since_us));
    json_t *one = OBJECT(why_cause_object, (cause, c->code),
                         (server, NULL_UNLESS(c->server != NO_SERVER, logged_id(s->log, c->server))), (text, c->text),
                         (since, NULL_UNLESS(c->since_us, bytes_text(&at))),
                         (ago_us, NULL_UNLESS(c->since_us && is_now(s, c), why_age_us(s, c->since_us))));
    if (why_logs_event(s->log)) FIELD_SET(one, why_cause_object, guess, c->is_guess);
    if (c->lines) FIELD_SET(one, why_cause_object, lines, json_incref((json_t *)c->lines));
    bytes_free(&at);
    return one;
}

/* The output of `why --json`. */
struct why_object {
    bool well;
    const char *summary;
    json_t *causes, *remedies, *unknown, *advice, *commands;
};

json_t *why_json(const struct why *w, const struct why_scene *s)
{
    json_t *causes = json_array(), *remedies = json_array(), *commands = json_array();
    for (size_t i = 0; i < w->n; i++) json_array_append_new(causes, cause_json(&w->causes[i], s));
    for (size_t i = 0; i < w->n_remedies; i++) {
        json_array_append_new(remedies, json_string(advice_text(&w->remedies[i])));
        json_array_extend(commands, w->remedies[i].commands);
    }

    json_t *advice = w->advice ? json_copy(w->advice) : json_array();
    if (w->alternative) json_array_append_new(advice, word_json(w->alternative));
    return OBJECT(why_object, (well, w->well), (summary, w->summary), (causes, causes), (remedies, remedies),
                  (unknown, w->unknown ? json_incref(w->unknown) : json_array()), (advice, advice),
                  (commands, commands));
}

json_t *why_history_json(const struct why_scene *s, int64_t session)
{
    json_t *events = json_array();
    for (size_t i = 0; i < s->log->n_events; i++)
        if (is_of_session(&s->log->events[i], session)) json_array_append(events, s->log->events[i].line);
    return events;
}
