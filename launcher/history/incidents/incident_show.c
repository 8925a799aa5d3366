/* Prints incidents as text and JSON. */
#include "launcher/history/incidents/incident_show.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/xalloc.h"
#include "launcher/cluster/view.h"
#include "launcher/history/events/timeline.h"
#include "launcher/history/incidents/election.h"
#include "launcher/history/incidents/incident_step.h"
#include "launcher/history/incidents/incident_verdict.h"
#include "launcher/history/incidents/incident_writes.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/services.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/wrap.h"

enum { TEXT_COLUMN = 25 };

/* The output for sentences about an incident: text or a JSON array. */
struct event_writer {
    void (*say)(const struct event_writer *t, const char *sentence);
    struct bytes *text;
    const char *indent;
    json_t *list;
};

/* --- times --- */

void put_clock(struct bytes *b, int64_t wall_us)
{
    time_t s = (time_t)(wall_us / 1000000);
    struct tm tm;
    localtime_r(&s, &tm);
    bytes_printf(b, "%02d:%02d:%02d.%06d", tm.tm_hour, tm.tm_min, tm.tm_sec, (int)(wall_us % 1000000));
}

void put_date(struct bytes *b, int64_t wall_us)
{
    time_t s = (time_t)(wall_us / 1000000);
    struct tm tm;
    localtime_r(&s, &tm);
    bytes_printf(b, "%04d-%02d-%02d ", tm.tm_year + 1900, tm.tm_mon + 1, tm.tm_mday);
    put_clock(b, wall_us);
}

void put_utc(struct bytes *b, int64_t wall_us)
{
    char at[48];
    time_t s = (time_t)(wall_us / 1000000);
    struct tm tm;
    gmtime_r(&s, &tm);
    strftime(at, sizeof at, "%Y-%m-%dT%H:%M:%S", &tm);
    bytes_printf(b, "%s.%06dZ", at, (int)(wall_us % 1000000));
}

/* --- table --- */

/* Appends the event and its servers: "slow: zoo1" for "slow: zoo1; each way 50 ms". If this is too long, shortens the
 * event: "clock: zoo1, +5 s" for "clock of transactions: zoo1, +5 s". Returns false if what contains no servers. */
static bool put_servers(struct bytes *b, const char *what, int room)
{
    const char *who = strstr(what, ": zoo");
    if (!who) return false;
    int first = (int)(who - what), servers = (int)strcspn(who, ";");
    if (first + servers > room) first = (int)strcspn(what, " :");
    int all = first + servers;
    bytes_printf(b, "%.*s%.*s", first, what, all > room ? room - 2 - first : servers, who);
    bytes_printf(b, "%s%*s", all > room ? ".." : "", all > room ? 1 : room - all + 1, "");
    return true;
}

/* Appends a description that fits the column. Removes the signal or the reason first, then truncates it. */
static void put_brief(struct bytes *b, const char *what)
{
    enum { ROOM = 23 };
    if (put_servers(b, what, ROOM)) return;
    const char *with = strstr(what, " with ") ? strstr(what, " with ") : strstr(what, ": ");
    int len = with ? (int)(with - what) : (int)strlen(what);
    if (len > ROOM)
        bytes_printf(b, "%.*s.. ", ROOM - 2, what);
    else
        bytes_printf(b, "%-*.*s ", ROOM, len, what);
}

/* Appends a duration in milliseconds, or in seconds if it is long. */
static void put_cell(struct bytes *b, int width, int64_t us)
{
    char text[24] = "-";
    if (us >= 9999500)
        snprintf(text, sizeof text, "%.1fs", (double)us / 1e6);
    else if (us >= 99950)
        snprintf(text, sizeof text, "%.0f", (double)us / 1e3);
    else if (us >= 0)
        snprintf(text, sizeof text, "%.1f", (double)us / 1e3);
    bytes_printf(b, "%*s", width, text);
}

/* Appends a line about the services that have crashed during the incident, if there are any. */
static void put_crashes(struct bytes *b, const struct incident *i, int indent)
{
    if (i->n_crashes == 0) return;
    bytes_printf(b, "%*sthen ", indent, "");
    service_put_event(b, i->first_crash);
    if (i->n_crashes > 1) bytes_printf(b, " (%d crashes in total)", i->n_crashes);
    bytes_printf(b, "\n");
}

/* The numbers are widths in columns. */
struct table_layout {
    const char *headings;
    int number, gap, outage, phases[INCIDENT_MARKS];
};

void incidents_table(struct bytes *b, const struct incident *all, size_t n, size_t width)
{
    static const struct table_layout wide = {
        .headings = "    #  AT        WHAT                     OUTAGE DETECT  VOTE ELECT   DISC  SYNC WRITE",
        .number = 5,
        .gap = 2,
        .outage = 8,
        .phases = {7, 6, 6, 7, 6, 6},
    };
    static const struct table_layout narrow = {
        .headings = "  # AT       WHAT                    OUTAGE DETECT  VOTE ELECT  DISC  SYNC WRITE",
        .number = 3,
        .gap = 1,
        .outage = 6,
        .phases = {7, 6, 6, 6, 6, 6},
    };
    const struct table_layout *t = width > 0 && width < strlen(wide.headings) ? &narrow : &wide;

    bytes_printf(b, "%s\n", t->headings);
    for (size_t k = 0; k < n; k++) {
        const struct incident *i = &all[k];
        struct bytes clock = {0};
        put_clock(&clock, events_wall_us(i->run, i->at_us));
        bytes_printf(b, "%*d%*s%.8s%*s", t->number, i->number, t->gap, "", (char *)clock.data, t->gap, "");
        bytes_free(&clock);
        put_brief(b, i->what);
        if (i->stopped && !i->over)
            bytes_printf(b, "%*s", t->outage, "no end");
        else if (!i->stopped)
            bytes_printf(b, "%*s", t->outage, "none");
        else
            put_cell(b, t->outage, incident_outage_us(i));
        for (enum incident_mark m = 0; m < INCIDENT_MARKS && i->stopped; m++)
            put_cell(b, t->phases[m], incident_phase(i, m));
        bytes_printf(b, "\n");
        put_crashes(b, i, (int)(strstr(t->headings, "WHAT") - t->headings));
    }
}

/* --- a single incident --- */

struct event_lines {
    struct bytes *b;
    int64_t zero_us;
    size_t width;
};

static void put_line(void *arg, int64_t at_us, const char *names, const char *text, enum severity severity)
{
    (void)severity;
    const struct event_lines *l = arg;
    char when[32];
    int64_t us = at_us - l->zero_us;
    if (us < 99999950 && us > -99999950)
        snprintf(when, sizeof when, "%+.1f ms", (double)us / 1e3);
    else
        snprintf(when, sizeof when, "%+.1f s", (double)us / 1e6);
    bytes_printf(l->b, "%11s  %-*s  ", when, NAMES_COLUMN, names);
    wrap_in_column(l->b, text, TEXT_COLUMN, l->width);
}

static void put_phases(struct bytes *b, const struct incident *i)
{
    bytes_printf(b, "\n ");
    for (enum incident_mark m = 0; m < INCIDENT_MARKS; m++) bytes_printf(b, " %-11s", incident_phase_name(m));
    bytes_printf(b, "\n ");
    for (enum incident_mark m = 0; m < INCIDENT_MARKS; m++) {
        struct bytes text = {0};
        int64_t us = incident_phase(i, m);
        if (us >= 0)
            put_duration(&text, us);
        else
            bytes_printf(&text, "-");
        bool last = m + 1 == INCIDENT_MARKS;
        bytes_printf(b, last ? " %.*s" : " %-11.*s", (int)text.len, (char *)text.data);
        bytes_free(&text);
    }
    bytes_printf(b, "\n\n");
}

static void say(const struct event_writer *t, struct bytes *s)
{
    bytes_u8(s, 0);
    if (*(char *)s->data) t->say(t, (char *)s->data);
    bytes_clear(s);
}

static void print_election(const struct event_writer *t, const struct incident *i, const struct events_log *log)
{
    struct bytes s = {0};
    election_reason(&s, i, log);
    say(t, &s);
    bytes_free(&s);
}

static void print_steps(const struct event_writer *t, const struct incident *i, const struct events_log *log)
{
    struct bytes s = {0};
    for (size_t at = i->first; at < i->end; at++) {
        if (log->events[at].kind != TRACE_STEP) continue;
        step_put_state(&s, &log->events[at]);
        say(t, &s);
        step_put_sequel(&s, log, at);
        say(t, &s);
    }
    bytes_free(&s);
}

/* Appends a time relative to the beginning of the incident: "at -0.8 ms". */
static void put_at(struct bytes *s, const struct incident *i, int64_t at_us)
{
    int64_t us = at_us - i->at_us;
    bytes_printf(s, "at %s", us < 0 ? "-" : "+");
    put_duration(s, us < 0 ? -us : us);
}

/* Appends the times of client writes; nothing if none was reported. A server reports its last write only when it stops
 * serving, and its first one only after it has begun to serve. So a missing time does not always prove that there was
 * no write, and the text then leaves this open. */
static void put_client_times(struct bytes *s, const struct incident *i, const struct events_log *log)
{
    if (i->client_last_us) {
        bytes_printf(s, "client writes: last one ");
        put_at(s, i, i->client_last_us);
        if (i->client_first_us) bytes_printf(s, ", next one acknowledged ");
    } else if (i->client_first_us) {
        bytes_printf(s, "client writes: first one acknowledged ");
    }
    if (!i->client_first_us) {
        bool is_certain = (i->marks[MARK_SYNCHRONISED] || !i->over) && !incident_writes_unknown(i, log);
        if (i->client_last_us && is_certain)
            bytes_printf(s, i->run->ended_us ? ", no further write before the cluster was stopped" : ", none since");
        return;
    }
    put_at(s, i, i->client_first_us);
    if (!i->client_last_us) return;
    bytes_printf(s, ": ");
    put_duration(s, i->client_first_us - i->client_last_us);
    bytes_printf(s, " between them");
}

static void put_why_advice(struct bytes *s, const char *call)
{
    if (!call) return;
    bytes_printf(s, "; find out why: ");
    advice_put(s, advice_new(call, "why"));
}

/* Appends the length of the outage, according to the events of the servers. */
static void put_outage(struct bytes *s, const struct incident *i, const char *call)
{
    int64_t outage = incident_outage_us(i);
    if (!i->stopped) {
        bytes_printf(s, i->run->supervisor ? "writes were not interrupted"
                                           : "the logs do not prove that there was an outage");
    } else if (outage < 0 && !i->run->supervisor) {
        bytes_printf(s, "the logs do not show when writes became available again");
    } else if (outage < 0 && i->run->ended_us) {
        bytes_printf(s, "writes were still unavailable when the cluster was stopped");
    } else if (outage < 0) {
        bytes_printf(s, "no write has been acknowledged since then");
        put_why_advice(s, call);
    } else {
        put_unavailable_for(s, outage);
    }
}

/* The same for an attached ensemble, according to polling and probes. */
static void put_asked(struct bytes *s, const struct incident *i, const char *call)
{
    int64_t outage = incident_outage_us(i);
    if (!i->stopped) {
        if (i->leader_after != NO_SERVER) bytes_printf(s, "every poll found a leader");
    } else if (outage >= 0) {
        bytes_printf(s, "a probe's write was acknowledged ");
        put_duration(s, outage);
        bytes_printf(s, " after the failure was detected");
    } else if (!i->over && i->run->ended_us) {
        bytes_printf(s, "the servers still reported no leader when the monitoring ended");
    } else if (!i->over) {
        bytes_printf(s, "no server has reported a leader since then");
        put_why_advice(s, call);
    } else {
        bytes_printf(s, i->leaderless_us > 0 ? "there was no leader for "
                                             : "the leader changed between two polls of the servers");
        if (i->leaderless_us > 0) put_duration(s, i->leaderless_us);
        bytes_printf(s, "; the write outage was not measured (to measure it, use `attach --probe`)");
    }
}

static void print_clients(const struct event_writer *t, const struct incident *i, const struct events_log *log,
                          const char *call)
{
    struct bytes s = {0};
    if (i->asked)
        put_asked(&s, i, call);
    else
        put_outage(&s, i, call);
    say(t, &s);
    if (i->within_us) {
        bytes_printf(&s, "observed by polling: events may have happened up to ");
        put_duration(&s, i->within_us);
        bytes_printf(&s, " earlier than shown");
    }
    put_client_times(&s, i, log);
    say(t, &s);
    const struct {
        int n;
        const char *text;
    } counts[] = {
        {i->sessions_left, "disconnected"}, {i->sessions_resumed, "reconnected"}, {i->sessions_expired, "expired"}};
    for (size_t k = 0; k < sizeof counts / sizeof *counts; k++) {
        if (counts[k].n) bytes_printf(&s, "%s%d %s", s.len ? ", " : "sessions: ", counts[k].n, counts[k].text);
        if (counts[k].n && k == 1) bytes_printf(&s, ", the last one after ");
        if (counts[k].n && k == 1) put_duration(&s, i->resumed_us - i->at_us);
    }
    say(t, &s);
    bytes_free(&s);
}

static void print_write(void *arg, const char *sentence)
{
    const struct event_writer *t = arg;
    t->say(t, sentence);
}

static void print_writes(const struct event_writer *t, const struct incident *i, const struct events_log *log)
{
    const struct incident_writes w = incident_writes(i, log);
    incident_writes_say(&w, print_write, (void *)t);
}

static void print_losses(const struct event_writer *t, const struct incident *i, const struct events_log *log)
{
    for (size_t at = i->first; at < i->end; at++)
        if (log->events[at].kind == TRACE_WRITES_LOST) t->say(t, FIELD(&log->events[at], TRACE_WRITES_LOST, text));
}

static void print_silence(const struct event_writer *t, const struct incident *i, const struct events_log *log)
{
    if (incident_writes(i, log).n == 0 && incident_writes_unknown(i, log))
        t->say(t, i->asked
                      ? "it is unknown whether interrupted writes survived: an attached ensemble does not report this"
                      : "it is unknown whether interrupted writes survived: Apache ZooKeeper does not report this");
}

static void put_sentence(const struct event_writer *t, const char *sentence)
{
    bytes_printf(t->text, "%s", t->indent);
    put_wrapped(t->text, sentence, (int)strlen(t->indent), (int)strlen(t->indent) + 2);
}

void incident_text(struct bytes *b, const struct incident *i, const struct events_log *log, const char *call,
                   size_t width)
{
    struct bytes head = {0};
    bytes_printf(&head, "incident %d, ", i->number);
    put_date(&head, events_wall_us(i->run, i->at_us));
    bytes_printf(&head, ": %s", i->what);
    put_wrapped(b, bytes_text(&head), 0, 4);
    bytes_free(&head);

    struct timeline *t = timeline_new(i->at_us);
    timeline_detail(t, DETAIL_INCIDENT);
    for (size_t at = i->first; at < i->end; at++) timeline_add(t, &log->events[at]);
    struct event_lines lines = {b, i->at_us, width};
    timeline_lines(t, INT64_MAX, put_line, &lines);
    timeline_free(t);
    if (i->stopped)
        put_phases(b, i);
    else
        bytes_printf(b, "\n");
    const struct event_writer end = {.say = put_sentence, .text = b, .indent = "  "};
    print_steps(&end, i, log);
    print_election(&end, i, log);
    print_clients(&end, i, log, call);
    print_losses(&end, i, log);
    print_writes(&end, i, log);
    print_silence(&end, i, log);
}

/* --- JSON --- */

static json_t *micros(int64_t us)
{
    return us < 0 ? json_null() : json_integer((json_int_t)us);
}

static json_t *since(const struct incident *i, int64_t at_us)
{
    return at_us ? json_integer((json_int_t)(at_us - i->at_us)) : json_null();
}

static void list_sentence(const struct event_writer *t, const char *sentence)
{
    json_array_append_new(t->list, word_json(sentence));
}

/* Returns the state of an event's server after it; a new reference. */
static json_t *now_json(const struct moment *m)
{
    json_t *now = server_now_json(&m->server);
    FIELD_SET(now, status_server, writes, last_writes_json(&m->writes));
    return now;
}

/* Returns the events of the incident, each with its sentence if it has one. A new reference. */
static json_t *events_json(const struct incident *i, const struct events_log *log)
{
    bool leading[SENTENCE_SIDS] = {false};
    json_t *all = json_array();
    for (size_t k = i->first; k < i->end; k++) {
        json_t *one = json_copy(log->events[k].line);
        if (log->events[k].sid != NO_SERVER) FIELD_SET(one, any_event, now, now_json(&i->moments[k]));
        FIELD_SET(one, any_event, ensemble, ensemble_now_json(&i->moments[k].ensemble));
        trace_explain(one, leading);
        json_array_append_new(all, one);
    }
    return all;
}

/* The field `before` of an incident. */
struct incident_before {
    json_t *servers, *ensemble, *cut;
};

/* Returns the state of the ensemble before the first event: the servers that the run has had until the end of the
 * incident, and the links that were cut. A new reference. */
static json_t *before_json(const struct incident *i, const struct events_log *log)
{
    const struct moment *moments[MODEL_SIDS] = {NULL};
    static const struct moment unknown = {.server = {.leader = NO_SERVER, .vote = NO_SERVER}};
    bool seen[MODEL_SIDS] = {false};
    const struct event_line *fault = NULL; /* the last one before the incident */
    struct last_writes committed = {0};
    size_t first = i->first, at = i->end;
    for (; at > 0 && events_run_of(log, &log->events[at - 1]) == i->run; at--) {
        const struct event_line *event = &log->events[at - 1];
        bool is_before = at <= first, is_server = event->sid >= 0 && event->sid < MODEL_SIDS;
        if (is_server) seen[event->sid] = true;
        if (is_server && is_before && !moments[event->sid]) moments[event->sid] = &i->moments[at - 1];
        if (is_before && !fault && event->kind == TRACE_FAULT) fault = event;
        /* A server reports its last writes only when it stops serving. Until then, all had the committed ones. */
        if (!is_before && event->kind == TRACE_LAST_WRITE)
            committed = last_writes_committed(&i->moments[at - 1].writes);
    }
    const json_t *cut = fault ? FIELD(fault, TRACE_FAULT, cut) : NULL;
    json_t *servers = json_array();
    for (int id = 0; id < MODEL_SIDS; id++) {
        if (!seen[id]) continue;
        struct moment before = moments[id] ? *moments[id] : unknown;
        if (before.writes.n == 0 && moments[id]) before.writes = committed;
        json_t *one = now_json(&before);
        FIELD_SET(one, status_server, id, id);
        json_array_append_new(servers, one);
    }
    const struct moment *ensemble = first > at ? &i->moments[first - 1] : &unknown;
    return OBJECT(incident_before, (servers, servers), (ensemble, ensemble_now_json(&ensemble->ensemble)),
                  (cut, cut ? json_incref((json_t *)cut) : json_array()));
}

/* An incident in the output of --json. docs/reference/json.md describes its fields. */
struct incident_object {
    json_t *steps;
    int64_t incident;
    const char *at;
    int64_t t, run;
    const char *kind, *what;
    bool writes_stopped, over;
    json_t *outage_us, *probe_us;
    int64_t within_us;
    json_t *leaderless_us;
    int64_t leader_before, leader, epoch, elections;
    json_t *outages, *phases, *marks, *clients, *says, *verdict;
    json_t *writes;
    int64_t more_writes;
    json_t *before, *facts;
};

/* Adds the field `steps` if a fault has struck at a step of a recovery. */
static void add_steps(json_t *incident, const struct incident *i, const struct events_log *log)
{
    json_t *all = json_array();
    for (size_t at = i->first; at < i->end; at++)
        if (log->events[at].kind == TRACE_STEP) json_array_append_new(all, step_json(log, at));
    if (json_array_size(all) > 0) FIELD_SET(incident, incident_object, steps, json_incref(all));
    json_decref(all);
}

/* An element of `outages`. */
struct incident_outage {
    int64_t since_us;
    json_t *lasted_us;
    const char *cause, *text;
};

/* The field `clients`. */
struct incident_clients {
    bool wrote;
    json_t *last_write_us, *first_write_us;
    int64_t gap_us, sessions_left, sessions_resumed, sessions_expired;
};

json_t *incident_json(const struct incident *i, const struct events_log *log, const char *call)
{
    struct bytes at = {0};
    put_utc(&at, events_wall_us(i->run, i->at_us));
    json_t *phases = json_object(), *marks = json_object();
    const struct event_writer says = {.say = list_sentence, .list = json_array()};
    print_steps(&says, i, log);
    print_election(&says, i, log);
    print_clients(&says, i, log, call);
    print_losses(&says, i, log);
    print_silence(&says, i, log);
    for (enum incident_mark m = 0; m < INCIDENT_MARKS; m++) {
        char key[32];
        snprintf(key, sizeof key, "%s_us", m == MARK_WRITTEN ? "first_write" : incident_phase_name(m));
        json_object_set_new(phases, key, i->stopped ? micros(incident_phase(i, m)) : json_null());
        snprintf(key, sizeof key, "%s_us", incident_mark_name(m));
        json_object_set_new(marks, key, since(i, i->marks[m]));
    }
    bool both = i->client_first_us && i->client_last_us;
    json_t *outages = json_array();
    for (size_t k = 0; k < i->n_outages; k++) {
        const struct events_outage *o = &log->outages[i->first_outage + k];
        json_array_append_new(outages, OBJECT(incident_outage, (since_us, o->since_us - i->at_us),
                                              (lasted_us, NULL_UNLESS(o->until_us, micros(o->until_us - o->since_us))),
                                              (cause, o->cause ? outage_cause_name(o->cause) : "unknown"),
                                              (text, outage_cause_text(o->cause))));
    }
    json_t *clients =
        OBJECT(incident_clients, (wrote, i->client_first_us || i->client_last_us),
               (last_write_us, since(i, i->client_last_us)), (first_write_us, since(i, i->client_first_us)),
               (gap_us, NULL_UNLESS(both, i->client_first_us - i->client_last_us)), (sessions_left, i->sessions_left),
               (sessions_resumed, i->sessions_resumed), (sessions_expired, i->sessions_expired));
    json_t *all =
        OBJECT(incident_object, (incident, i->number), (at, bytes_text(&at)), (t, i->at_us), (run, i->run->id),
               (kind, i->kind), (what, i->what), (writes_stopped, i->stopped), (over, i->over),
               (outage_us, micros(incident_outage_us(i))), (probe_us, since(i, i->probe_us)));
    bytes_free(&at);
    if (i->asked) {
        FIELD_SET(all, incident_object, within_us, i->within_us);
        FIELD_SET(all, incident_object, leaderless_us, micros(i->leaderless_us));
    }
    FIELD_SET(all, incident_object, leader_before, SERVER_OR_NULL(i->leader_before));
    FIELD_SET(all, incident_object, leader, SERVER_OR_NULL(i->leader_after));
    FIELD_SET(all, incident_object, epoch, NULL_UNLESS(i->epoch > 0, i->epoch));
    FIELD_SET(all, incident_object, elections, i->rounds);
    FIELD_SET(all, incident_object, outages, outages);
    add_steps(all, i, log);
    FIELD_SET(all, incident_object, phases, phases);
    FIELD_SET(all, incident_object, marks, marks);
    FIELD_SET(all, incident_object, clients, clients);
    FIELD_SET(all, incident_object, says, says.list);
    FIELD_SET(all, incident_object, verdict, incident_verdict_json(i, log, NULL));
    const struct incident_writes writes = incident_writes(i, log);
    FIELD_SET(all, incident_object, writes, incident_writes_json(&writes));
    FIELD_SET(all, incident_object, more_writes, writes.more);
    FIELD_SET(all, incident_object, before, before_json(i, log));
    FIELD_SET(all, incident_object, facts, events_json(i, log));
    return all;
}
