/* Explains an event log that carries its own conclusions, because its events are derived from log files. An event with
 * the field `finding` is a cause with its advice and its lines, and the last event of a session has the verdict. This
 * file only arranges them. docs/reference/events.md lists the fields. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/incidents/election.h"
#include "launcher/history/incidents/incident_show.h"
#include "launcher/history/why/why.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "launcher/terminal/wrap.h"

const struct event_line *why_logs_event(const struct events_log *log)
{
    return log->n_runs == 1 && log->n_events > 0 && log->events[0].kind == TRACE_LOGS ? &log->events[0] : NULL;
}

static bool is_finding(const struct event_line *event)
{
    return FIELD_HAS(event, inferred_event, finding);
}

static bool has_verdict(const struct event_line *event)
{
    return FIELD_HAS(event, inferred_event, blame);
}

void why_put_lines(struct bytes *b, const json_t *lines, int indent)
{
    struct bytes text = {0};
    for (size_t i = 0; i < json_array_size(lines); i++)
        bytes_printf(&text, "%s%s:%" PRId64, i ? ", " : "lines: ", field_string(json_array_get(lines, i), "file"),
                     field_number(json_array_get(lines, i), "line", 0));
    if (text.len > 0) bytes_printf(b, "%*s", indent, "");
    put_wrapped(b, bytes_text(&text), indent, indent + 2);
    bytes_free(&text);
}

/* Adds a cause with the lines and the advice of an event. Takes ownership of the text. */
static struct why_cause *add_conclusion(struct why *w, const struct why_scene *s, const char *code, int64_t server,
                                        const struct event_line *event, char *text)
{
    const json_t *advice = FIELD(event, inferred_event, advice);
    for (size_t i = 0; i < json_array_size(advice); i++)
        if (json_is_string(json_array_get(advice, i)))
            why_add_once(&w->advice, json_string_value(json_array_get(advice, i)));
    struct why_cause *c =
        why_add(w, code, server, FIELD(why_logs_event(s->log), TRACE_LOGS, timeless) ? 0 : event->at_us, text);
    c->lines = FIELD(event, inferred_event, lines);
    c->event = event;
    return c;
}

static void add_finding(struct why *w, const struct why_scene *s, const struct event_line *event)
{
    add_conclusion(w, s, FIELD(event, inferred_event, finding), event->sid, event,
                   xstrdup(FIELD(event, inferred_event, inferred)))
        ->is_guess = FIELD(event, inferred_event, guess);
    if (*FIELD(event, inferred_event, unknown)) why_add_once(&w->unknown, FIELD(event, inferred_event, unknown));
}

/* Returns the number of groups of warnings that no finding explains: those of a server, or all (0). */
static size_t count_unexplained(const struct why_scene *s, int64_t server)
{
    const json_t *all = FIELD(why_logs_event(s->log), TRACE_LOGS, unexplained);
    size_t n = 0;
    for (size_t i = 0; i < json_array_size(all); i++)
        n += server == NO_SERVER || field_number(json_array_get(all, i), "server", 0) == server;
    return n;
}

/* --- outages --- */

/* Appends a time, with its date if the logs cover most of a day or more. */
static void put_milliseconds(struct bytes *b, int64_t at_us, const struct events_run *run)
{
    const int64_t most_us = INT64_C(20) * 3600 * US_PER_S;
    if (run->ended_us - run->clock_us > most_us)
        put_date(b, at_us);
    else
        put_clock(b, at_us);
    b->len -= 3;
}

void why_put_elapsed(struct bytes *b, int64_t us, bool has_fractions)
{
    if (has_fractions) {
        put_duration(b, us);
        return;
    }
    int64_t seconds = (us + US_PER_S / 2) / US_PER_S;
    bytes_printf(b, seconds ? "about " : "less than ");
    put_duration(b, (seconds ? seconds : 1) * US_PER_S);
}

void why_put_length(struct bytes *b, int64_t us, bool may_be_shorter, bool may_be_longer, bool has_fractions)
{
    /* The difference of two timestamps in whole seconds is wrong by less than a second. */
    int64_t seconds = (us + US_PER_S / 2) / US_PER_S + (may_be_shorter ? 1 : -1);
    if (!may_be_shorter && !may_be_longer) {
        why_put_elapsed(b, us, has_fractions);
    } else if (!has_fractions && seconds <= 0) {
        bytes_printf(b, "an unknown time");
    } else {
        bytes_printf(b, may_be_shorter ? "at most " : "at least ");
        put_duration(b, has_fractions ? us : seconds * US_PER_S);
    }
}

static char *outage_summary(const struct event_line *event, const struct events_log *log)
{
    const struct events_run *run = log->runs;
    int64_t until_us = FIELD(event, inferred_event, until);
    bool is_shorter = FIELD(event, inferred_event, may_be_shorter),
         is_longer = FIELD(event, inferred_event, may_be_longer);
    struct bytes b = {0};
    if (FIELD(event, inferred_event, guess)) bytes_printf(&b, "possibly, ");
    bytes_printf(&b, FIELD(event, inferred_event, certain) ? "writes were unavailable "
                                                           : "the servers that wrote these logs had no leader ");
    bool is_unbounded = is_shorter && FIELD(event, inferred_event, may_begin_earlier);
    if (until_us && is_unbounded) {
        bytes_printf(&b, "for an unknown time, including some time ");
    } else if (until_us) {
        bytes_printf(&b, "for ");
        why_put_length(&b, until_us - event->at_us, is_shorter, is_longer,
                       !FIELD(why_logs_event(log), TRACE_LOGS, whole_seconds));
        bytes_printf(&b, ", ");
    }
    bytes_printf(&b, is_shorter && until_us ? "between " : is_shorter ? "from some time after " : "from ");
    put_milliseconds(&b, event->at_us, run);
    if (!until_us && !is_shorter && FIELD(event, inferred_event, may_begin_earlier)) bytes_printf(&b, " or earlier");
    bytes_printf(&b, !until_us ? ". The logs end at " : is_shorter ? " and " : " to ");
    put_milliseconds(&b, until_us ? until_us : run->ended_us, run);
    bool may_end_later = is_longer && !is_shorter && !FIELD(event, inferred_event, leader);
    if (until_us && may_end_later) bytes_printf(&b, " or later");
    if (!until_us) bytes_printf(&b, ", and do not show a new leader");
    if (FIELD(event, inferred_event, assumed_timeout_us)) {
        bytes_printf(&b, ". The start of the outage is calculated on the assumption that syncLimit * tickTime is ");
        put_duration(&b, FIELD(event, inferred_event, assumed_timeout_us));
    }
    if (FIELD(event, inferred_event, guess))
        bytes_printf(&b, ". This is a guess, because %s", FIELD(event, inferred_event, doubt));
    return bytes_text(&b);
}

static void begin_outage(struct why_outage *o, const struct why_scene *s, const struct event_line *event)
{
    *o = (struct why_outage){.event = event};
    why_print(&o->why, false, outage_summary(event, s->log));
    o->why.lines = FIELD(event, inferred_event, lines);
    if (!FIELD(event, inferred_event, certain))
        why_add_once(&o->why.unknown, "whether the other servers had a leader. To find out, add their logs");
}

/* Adds why the leader has won, as `timeline` explains it. */
static void add_election(struct why_outage *o, const struct why_scene *s, const struct incident *i)
{
    int64_t leader = FIELD(o->event, inferred_event, leader), until_us = FIELD(o->event, inferred_event, until);
    struct bytes text = {0};
    if (!leader) return;
    bool is_guess = FIELD(o->event, inferred_event, lacks_lines);
    if (!is_guess && i && i->leader_after == leader && i->marks[MARK_SYNCHRONISED] == until_us &&
        election_reason(&text, i, s->log))
        why_add(&o->why, "elected", NO_SERVER, 0, xasprintf("%.*s", SLICE_ARG(bytes_slice(&text))));
    else
        why_add(&o->why, "elected", NO_SERVER, 0,
                xasprintf("zoo%" PRId64 " was %sthe leader afterwards", logged_id(s->log, leader),
                          is_guess ? "probably " : ""));
    o->why.causes[o->why.n - 1].is_guess = is_guess;
    o->why.causes[o->why.n - 1].lines = FIELD(o->event, inferred_event, leader_lines);
    bytes_free(&text);
}

static void add_elections(struct why_outages *all, const struct why_scene *s)
{
    struct incidents in;
    incidents_find(&in, s->log);
    for (size_t k = 0, n = 0; k < all->n; k++) {
        while (n < in.n && in.all[n].at_us <= all->all[k].event->at_us) n++;
        add_election(&all->all[k], s, n ? &in.all[n - 1] : NULL);
    }
    incidents_free(&in);
}

/* Counts an ended session in the groups of one answer: by text, [the first event's index, their number]. */
static void count_session(json_t **groups, const struct event_line *event, size_t index)
{
    if (!*groups) *groups = json_object();
    json_t *group = json_object_get(*groups, FIELD(event, inferred_event, text));
    if (group)
        json_integer_set(json_array_get(group, 1), json_integer_value(json_array_get(group, 1)) + 1);
    else
        json_object_set_new(*groups, FIELD(event, inferred_event, text), json_pack("[I, i]", (json_int_t)index, 1));
}

static void add_sessions(struct why *w, const struct why_scene *s, json_t *groups)
{
    const char *text;
    json_t *group;
    json_object_foreach(groups, text, group)
    {
        const struct event_line *first = &s->log->events[json_integer_value(json_array_get(group, 0))];
        const char *id = FIELD_TEXT(first, any_event, session),
                   *verb = first->kind == TRACE_SESSION_EXPIRED ? "expired" : "ended";
        int64_t n = json_integer_value(json_array_get(group, 1));
        add_conclusion(w, s, "sessions", NO_SERVER, first,
                       n == 1 ? xasprintf("session %s %s: %s", id, verb, text)
                              : xasprintf("%" PRId64 " sessions %s, first %s: %s", n, verb, id, text));
    }
    json_decref(groups);
}

/* The selection of outages. */
struct outage_search {
    struct why_outages *found;
    int64_t since_us, until_us;
    int64_t first; /* number of the first outage that is found */
};

static bool is_selected(const struct outage_search *x, const struct event_line *event)
{
    int64_t end_us = json_is_null(FIELD_JSON(event, inferred_event, until))
                         ? INT64_MAX
                         : FIELD_OR(event, inferred_event, until, event->at_us);
    return event->at_us <= x->until_us && end_us >= x->since_us;
}

/* Returns the index of the outage that an event belongs to, found->n for the rest, or SIZE_MAX for neither. */
static size_t place_of(const struct outage_search *x, const struct event_line *event)
{
    int64_t number = FIELD(event, inferred_event, outage);
    if (number >= x->first && number - x->first < (int64_t)x->found->n) return (size_t)(number - x->first);
    return is_selected(x, event) ? x->found->n : SIZE_MAX;
}

static struct why *answer_at(struct why_outages *o, size_t place)
{
    return place < o->n ? &o->all[place].why : &o->rest;
}

/* Adds the findings about servers, or those from the logs of clients. */
static void add_findings(struct outage_search *x, const struct why_scene *s, bool of_clients)
{
    for (const struct event_line *event = s->log->events; event < s->log->events + s->log->n_events; event++) {
        if (!is_finding(event) ||
            (FIELD_HAS(event, inferred_event, client) || FIELD_HAS(event, any_event, session)) != of_clients)
            continue;
        size_t place = place_of(x, event);
        if (place == SIZE_MAX) continue;
        add_finding(answer_at(x->found, place), s, event);
        struct why_outage *o = place < x->found->n && !of_clients ? &x->found->all[place] : NULL;
        if (o && (!o->cause || llabs(event->at_us - o->event->at_us) < llabs(o->cause->at_us - o->event->at_us)))
            o->cause = event;
    }
}

static void add_all_sessions(struct outage_search *x, const struct why_scene *s)
{
    json_t **groups = xcalloc(x->found->n + 1, sizeof(json_t *));
    for (size_t i = 0; i < s->log->n_events; i++) {
        /* The finding about a client already says what only that client has logged. */
        const struct event_line *event = &s->log->events[i];
        size_t place = has_verdict(event) && event->sid != NO_SERVER ? place_of(x, event) : SIZE_MAX;
        if (place != SIZE_MAX) count_session(&groups[place], event, i);
    }
    for (size_t place = 0; place <= x->found->n; place++) add_sessions(answer_at(x->found, place), s, groups[place]);
    free(groups);
}

/* Returns the heading of the problems that belong to no outage. */
static const char *heading_of_rest(const struct why_outages *o, const struct event_line *logs, bool is_partial)
{
    if (o->n) return "other problems";

    bool may_deny = !is_partial && !FIELD(logs, TRACE_LOGS, standalone) && FIELD(logs, TRACE_LOGS, shows_leader);
    return may_deny ? "the logs show no loss of the leader or its quorum, but:" : "the logs show:";
}

/* Denies an outage only if the logs could show one. Denies a problem only if each warning is explained, and if no
 * question is open. */
static void summarise_rest(struct why_outages *o, const struct why_scene *s)
{
    const struct event_line *logs = why_logs_event(s->log);
    bool is_partial = json_array_size(FIELD(logs, TRACE_LOGS, limits)) > 0;
    bool has_warnings = count_unexplained(s, NO_SERVER) > 0;
    bool is_open = o->n == 0 && FIELD(logs, TRACE_LOGS, has_open_question);
    bool is_well = o->rest.n == 0 && !has_warnings && !is_open;

    const char *summary = "the logs show no outage and no other problem";
    if (o->rest.n)
        summary = heading_of_rest(o, logs, is_partial);
    else if (has_warnings)
        summary = "the logs have warnings or errors whose cause is not known";
    else if (is_open)
        summary = "these logs are not sufficient to show whether there was a problem";
    else if (o->n)
        summary = "the logs show no other problem";
    else if (is_partial)
        summary = "these logs have no warning or error, or only routine ones";

    bool omits_end = FIELD(logs, TRACE_LOGS, was_stopped) && o->n == 0 && (o->rest.n || !has_warnings);
    why_print(&o->rest, is_well,
              xasprintf("%s%s", omits_end ? "apart from the lost connections in the last log lines, " : "", summary));
    if (o->n == 0 && o->rest.well)
        why_add_once(&o->rest.unknown, "whether there were slow replies, or pauses shorter than syncLimit * tickTime. "
                                       "Servers do not log such delays, so check the latency metrics of the clients");
}

void why_outages_find(struct why_outages *o, const struct why_scene *s, int64_t since_us, int64_t until_us)
{
    struct outage_search x = {o, since_us, until_us, 1};
    *o = (struct why_outages){.all = xcalloc(s->log->n_outages + 1, sizeof *o->all)};
    for (size_t i = 0; i < s->log->n_events && o->n < s->log->n_outages; i++) {
        const struct event_line *event = &s->log->events[i];
        if (event->kind != TRACE_UNAVAILABLE || !FIELD(event, inferred_event, outage) || !is_selected(&x, event))
            continue;
        if (o->n == 0) x.first = FIELD(event, inferred_event, outage);
        begin_outage(&o->all[o->n++], s, event);
    }
    add_findings(&x, s, false);
    if (o->n && !FIELD(why_logs_event(s->log), TRACE_LOGS, standalone)) add_elections(o, s);
    add_all_sessions(&x, s);
    add_findings(&x, s, true);
    summarise_rest(o, s);
}

void why_outages_free(struct why_outages *o)
{
    for (size_t i = 0; i < o->n; i++) why_free(&o->all[i].why);
    why_free(&o->rest);
    free(o->all);
}

/* --- the questions of `why` --- */

void why_logged_ensemble(struct why *w, const struct why_scene *s)
{
    struct why_outages o;
    why_outages_find(&o, s, 0, INT64_MAX);
    struct why *last = answer_at(&o, o.n ? o.n - 1 : 0);
    *w = *last;
    *last = (struct why){0};
    why_outages_free(&o);
}

bool why_logged_server(struct why *w, const struct why_scene *s, int64_t id)
{
    const json_t *logs = FIELD(why_logs_event(s->log), TRACE_LOGS, logs), *own = NULL;
    for (size_t i = 0; i < json_array_size(logs); i++)
        if (field_number(json_array_get(logs, i), "server", 0) == id) own = json_array_get(logs, i);
    if (!own || id == 0) return false; /* `postmortem` numbers the servers from 1, and the logs of clients have 0 */
    for (size_t i = 0; i < s->log->n_events; i++)
        if (s->log->events[i].sid == id && is_finding(&s->log->events[i])) add_finding(w, s, &s->log->events[i]);
    if (!*field_string(own, "files"))
        why_add_once(&w->unknown, "what this server logged, because its log file is missing");
    bool has_warnings = count_unexplained(s, id) > 0;
    why_print(w, w->n == 0 && !has_warnings,
              xasprintf("the logs show %s of zoo%" PRId64,
                        w->n           ? "these problems"
                        : has_warnings ? "only unexplained warnings"
                                       : "no problem",
                        id));
    return true;
}

static void explain_verdict(struct why *w, const struct why_scene *s, const struct event_line *end)
{
    const char *blame = FIELD(end, inferred_event, blame), *cause = FIELD(end, inferred_event, cause);
    int64_t outage = FIELD(end, inferred_event, outage);
    why_print(w, false,
              xasprintf("session %s has %s%s", FIELD_TEXT(end, any_event, session),
                        end->kind == TRACE_SESSION_EXPIRED ? "expired" : "ended",
                        strcmp(blame, "client") == 0 ? ". The cause was on the client's side"
                        : strcmp(blame, "ensemble") == 0
                            ? ". The cause was in the ensemble"
                            : ". The logs do not show whether the client or the ensemble was the cause"));
    add_conclusion(w, s, cause, NO_SERVER, end, xstrdup(FIELD(end, inferred_event, text)));

    for (size_t i = 0; outage && strcmp(blame, "ensemble") == 0 && i < s->log->n_events; i++) {
        const struct event_line *event = &s->log->events[i];
        if (is_finding(event) && FIELD(event, inferred_event, outage) == outage &&
            !FIELD_HAS(event, any_event, session))
            add_finding(w, s, event);
    }
}

bool why_logged_session(struct why *w, const struct why_scene *s, int64_t session)
{
    const struct event_line *end = NULL, *last = NULL, *closed = NULL, *all = s->log->events;
    for (const struct event_line *event = all; event < all + s->log->n_events; event++) {
        if (FIELD(event, any_event, session) != session) continue;
        last = event;
        if (has_verdict(event)) end = event;
        if (event->kind == TRACE_SESSION_CLOSED) closed = event;
    }
    if (!last) return false;
    if (end)
        explain_verdict(w, s, end);
    else
        why_print(w, true,
                  xasprintf(closed ? "session 0x%" PRIx64
                                     " ended with a closeSession request, and the logs show no expiry"
                                   : "these logs do not show that session 0x%" PRIx64 " expired or was closed",
                            (uint64_t)session));
    for (const struct event_line *event = all; event < all + s->log->n_events; event++)
        if (is_finding(event) && FIELD(event, any_event, session) == session) add_finding(w, s, event);
    return true;
}
