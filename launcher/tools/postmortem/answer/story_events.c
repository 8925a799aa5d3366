/* Turns a story into events. An event that is a conclusion, or lacks fields of its kind, has its sentence in the field
 * `inferred`. docs/reference/events.md lists the other fields. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/tools/postmortem/answer/evidence.h"
#include "launcher/tools/postmortem/answer/message_list.h"

struct event_maker {
    const struct story *story;
    struct events_log *log;
    struct apache_events *servers[APACHE_SIDS];
    const struct log_record *sync[APACHE_SIDS], *start[APACHE_SIDS]; /* by server: its last line of that kind */
    size_t terms_begun;
    bool quotes;
    char text[128];                      /* the last result of format() */
    json_t *advice[CAUSES][FAILURES][2]; /* shared by the events; the last index: a log states the delay */
};

/* Steals the reference to the fields. Until the events are sorted, `run` is the position of each. */
static void emit(struct event_maker *m, enum trace_kind kind, int64_t at_us, int server, json_t *fields)
{
    struct events_log *log = m->log;
    if (kind < TRACE_KINDS) FIELD_SET(fields, any_event, fact, trace_name(kind));
    FIELD_SET(fields, any_event, t, at_us);
    FIELD_SET(fields, any_event, sid, server);
    log->events = array_room(log->events, log->n_events, sizeof *log->events);
    log->events[log->n_events] = event_line_of(fields);
    log->events[log->n_events].run = log->n_events;
    log->n_events++;
}

/* Returns a short text, which is valid until the next call. */
__attribute__((format(printf, 2, 3))) static const char *format(struct event_maker *m, const char *pattern, ...)
{
    va_list values;
    va_start(values, pattern);
    vsnprintf(m->text, sizeof m->text, pattern, values);
    va_end(values);
    return m->text;
}

static json_t *line_json(const struct event_maker *m, const struct log_record *r)
{
    return evidence_json(m->story, &(struct evidence){{r}, r != NULL}, m->quotes);
}

/* Adds the line of an event that is no conclusion. Only a page shows it. Returns the fields. */
static json_t *with_line(const struct event_maker *m, json_t *fields, const struct log_record *r)
{
    if (m->quotes && r) FIELD_SET(fields, inferred_event, lines, line_json(m, r));
    return fields;
}

static void add_advice(struct event_maker *m, json_t *fields, enum cause cause, enum line_failure failure,
                       bool is_measured)
{
    json_t **advice = &m->advice[cause][failure][is_measured];
    if (!*advice)
        *advice =
            cause_advice(cause, &(struct advice_case){failure, m->story->release, m->story->quorum == 1, is_measured});
    FIELD_SET(fields, inferred_event, advice, json_incref(*advice));
}

/* --- the logs --- */

static void emit_logs(struct event_maker *m, int64_t at_us)
{
    const struct story *s = m->story;
    json_t *files = json_array(), *ids = json_array();
    for (int id = 1; id < s->logs->n_authors; id++) {
        const struct log_author *a = &s->logs->authors[id];
        if (!is_listed_author(s, id)) continue;
        json_t *one = OBJECT(listed_log, (server, NULL_UNLESS(id < FIRST_CLIENT, id)));
        if (id >= FIRST_CLIENT) FIELD_SET(one, listed_log, client, id - FIRST_CLIENT + 1);
        FIELD_SET(one, listed_log, files, NULL_UNLESS(a->files, a->files));
        if (m->quotes && a->files)
            FIELDS_SET(one, listed_log, (from, activity_next(&a->activity, 0)),
                       (until, activity_last(&a->activity, FOREVER)));
        json_array_append_new(files, one);
    }
    for (int id = 0; id < APACHE_SIDS; id++)
        if (story_id(s, id) != id) json_array_append_new(ids, json_pack("[i, i]", id, story_id(s, id)));
    struct slice release = release_text(s);
    json_t *fields = OBJECT(inferred_event, (inferred, "the logs begin"), (brief, "the logs begin"));
    FIELDS_SET(fields, TRACE_LOGS, (version, format(m, "%.*s", SLICE_ARG(release))), (voters, s->voters),
               (observers, s->observers), (tick_ms, s->tick_ms), (sync_limit, s->sync_limit), (begin, s->begin_us),
               (logs, files), (notes, json_incref(s->logs->notes)));
    FIELDS_SET(fields, TRACE_LOGS, (standalone, s->quorum == 1), (limits, limits_json(s)),
               (timeless, s->logs->is_timeless), (has_expiry, shows_expiry(s)));
    FIELD_SET(fields, TRACE_LOGS, was_stopped, s->was_stopped);
    FIELD_SET(fields, TRACE_LOGS, has_open_question, leaves_question_open(s));
    FIELD_SET(fields, TRACE_LOGS, shows_leader, shows_leader_throughout(s));
    message_list_add(fields, s, m->quotes);
    FIELDS_SET(fields, TRACE_LOGS, (undecided, undecided_json(s, m->quotes)), (timeline, timeline_json(s, m->quotes)),
               (ids, ids), (whole_seconds, !s->has_fractions));
    emit(m, TRACE_LOGS, at_us, 0, fields);
}

/* --- terms and outages --- */

static void emit_serving(struct event_maker *m, const struct term *t, int server, int64_t at_us,
                         const struct log_record *line)
{
    const char *state = server == t->leader ? "leading" : m->story->is_observer[server] ? "observing" : "following";
    json_t *fields =
        OBJECT(inferred_event, (state, state), (epoch, t->epoch), (inferred, format(m, "serves: %s", state)));
    if (t->leader && server != t->leader && t->is_first_known)
        emit(m, TRACE_ELECTED, at_us, server,
             OBJECT(inferred_event, (leader, t->leader),
                    (inferred, format(m, "follows zoo%d", story_id(m->story, t->leader)))));
    emit(m, TRACE_SERVING, at_us, server, with_line(m, fields, line));
}

static void emit_term(struct event_maker *m, const struct term *t, int64_t first_us)
{
    const struct story *s = m->story;
    int64_t at_us = later_us(t->since_us, first_us);
    if (t->leader && t->epoch && !t->supporters)
        emit(m, TRACE_EPOCH, at_us, t->leader, OBJECT(TRACE_EPOCH, (epoch, t->epoch)));
    if (t->leader) emit_serving(m, t, t->leader, at_us, t->begun);
    for (int id = 1; t->is_first_known && id < APACHE_SIDS; id++) {
        bool begins_with_start =
            story_first(s, LINE_START, id, 0, activity_next(&s->logs->authors[id].activity, 0) + JVM_START_US);
        if (s->is_member[id] && id != t->leader && !begins_with_start) emit_serving(m, t, id, at_us, NULL);
    }
}

/* fields: those of an outage, or an empty object for the time before the first leader, which is no outage. */
static void emit_unavailable(struct event_maker *m, const struct outage *o, json_t *fields)
{
    bool is_boot = !FIELD_HAS(fields, inferred_event, outage);
    const struct story *s = m->story;
    const struct term *t = o->term == NO_TERM ? NULL : &s->terms[o->term];
    bool leader_ran = t && ((t->stop && t->stop->line.kind == LINE_LEADER_STOP && t->stop->at_us < o->until_us) ||
                            o->until_us < story_next_term_us(s, o->term));
    enum outage_cause cause = leader_ran ? OUTAGE_NO_QUORUM : OUTAGE_NO_LEADER;
    FIELDS_SET(fields, inferred_event, (cause, outage_cause_name(cause)), (text, outage_cause_text(cause)));
    emit(m, TRACE_UNAVAILABLE, o->since_us, 0, fields);
    struct events_log *log = m->log;
    if (!is_boot) {
        log->outages = array_room(log->outages, log->n_outages, sizeof *log->outages);
        log->outages[log->n_outages++] =
            (struct events_outage){0, o->since_us, o->until_us < FOREVER ? o->until_us : 0, cause};
    }
    if (o->until_us == FOREVER) return;
    emit(m, TRACE_WRITE, o->until_us, story_leader_at(s, o->until_us),
         OBJECT(inferred_event, (unavailable_us, o->until_us - o->since_us), (inferred, "writes are available")));
}

/* Returns the line that shows the leader after an outage, or NULL. */
static const struct log_record *line_of_leader_after(const struct story *s, const struct outage *o)
{
    size_t next = o->term == NO_TERM ? 0 : o->term + 1;
    if (next < s->n_terms && s->terms[next].since_us == o->until_us) return s->terms[next].begun;

    /* The leader has kept its role. It has admitted a follower, or the outage has ended with an fsync. */
    for (size_t i = 0; i < o->evidence.n; i++)
        if (o->evidence.lines[i]->line.kind == LINE_LEARNER) return o->evidence.lines[i];
    return o->term == NO_TERM ? NULL : s->terms[o->term].begun;
}

static void emit_outages(struct event_maker *m, int64_t first_us)
{
    const struct story *s = m->story;
    bool is_boot = s->n_terms && !s->terms[0].is_first_known && !s->terms[0].is_late &&
                   !times_overlap(&s->unproven, 0, s->terms[0].since_us) &&
                   (!s->n_outages || s->outages[0].term != NO_TERM);
    if (is_boot)
        emit_unavailable(m, &(struct outage){first_us, s->terms[0].since_us, NO_TERM, .first_loss = 0}, json_object());
    for (size_t i = 0; i < s->n_outages; i++) {
        const struct outage *o = &s->outages[i];
        json_t *fields = OBJECT(
            inferred_event, (outage, (int64_t)i + 1), (until, NULL_UNLESS(o->until_us < FOREVER, o->until_us)),
            (certain, true), (may_be_shorter, o->may_be_shorter), (may_be_longer, o->may_be_longer),
            (leader_before, o->term == NO_TERM ? 0 : s->terms[o->term].leader), (leader, story_leader_after(s, o)));
        FIELD_SET(fields, inferred_event, may_begin_earlier, o->may_begin_earlier);
        FIELDS_SET(fields, inferred_event, (lines, evidence_json(s, &o->evidence, m->quotes)),
                   (leader_lines, line_json(m, line_of_leader_after(s, o))));
        FIELDS_SET(fields, inferred_event, (guess, false),
                   (assumed_timeout_us, NULL_UNLESS(o->assumes_timeout, s->timeout_us)));
        emit_unavailable(m, o, fields);
    }
}

/* --- findings --- */

/* Findings that change the state of a server are events of the kinds that the supervisor writes for it. */
static const struct absence_event {
    enum trace_kind begins, ends;
    const char *end, *end_of_all;
} absence_events[] = {
    [IS_PRESENT] = {TRACE_FINDING, TRACE_KINDS, NULL, NULL},
    [IS_ENDED] = {TRACE_KILLED, TRACE_KINDS, NULL, NULL},
    [IS_PAUSED] = {TRACE_PAUSED, TRACE_RESUMED, "continues", "continues"},
    [IS_CUT_OFF] = {TRACE_FAULT, TRACE_FAULT, "is connected again", "the servers are connected again"},
    [IS_UNREACHABLE] = {TRACE_UNREACHABLE, TRACE_REACHABLE, "is connected again", "is connected again"},
};

/* Returns the links of a server, or all links, as an array of [from, to]. */
static json_t *links_of(const struct story *s, int server)
{
    json_t *links = json_array();
    for (int from = 1; from < APACHE_SIDS; from++)
        for (int to = 1; s->is_member[from] && to < APACHE_SIDS; to++)
            if (s->is_member[to] && from != to && (!server || from == server || to == server))
                json_array_append_new(links, json_pack("[i, i]", from, to));
    return links;
}

static json_t *finding_fields(struct event_maker *m, const struct finding *f)
{
    const struct cause_row *row = cause_row(f->cause);
    json_t *fields = OBJECT(inferred_event, (inferred, f->text), (finding, row->code),
                            (until, NULL_UNLESS(f->until_us < FOREVER, f->until_us)), (outage, f->outage),
                            (was_leader, f->was_leader), (guess, false), (unknown, f->unknown),
                            (detail, f->failure && !f->client ? line_failure_text(f->failure) : NULL),
                            (lines, evidence_json(m->story, &f->evidence, m->quotes)));
    if (!f->is_effect) add_advice(m, fields, f->cause, f->failure, f->amount_us != 0);
    if (f->amount_us) FIELD_SET(fields, inferred_event, lasted_us, f->amount_us);
    if (f->session) FIELD_SET(fields, any_event, session, f->session);
    if (f->client) FIELD_SET(fields, inferred_event, client, f->client - FIRST_CLIENT + 1);
    if (!row->brief) return fields;
    const char *role = row->absence == IS_CUT_OFF ? "" : f->was_leader ? "leader " : "follower ";
    const char *mark = f->was_leader && m->story->quorum > 1 ? " (leader)" : "";
    FIELD_SET(fields, inferred_event, brief,
              f->server ? format(m, "zoo%d%s %s", story_id(m->story, f->server), mark, row->brief)
                        : format(m, "%s%s", role, row->brief));
    if (row->absence == IS_CUT_OFF)
        FIELDS_SET(fields, TRACE_FAULT, (verb, f->server ? "isolate" : "partition"),
                   (cut, links_of(m->story, f->server)));
    return fields;
}

static void emit_finding(struct event_maker *m, const struct finding *f, int64_t first_us)
{
    enum absence absence = cause_row(f->cause)->absence;
    const struct absence_event *e = &absence_events[absence];
    /* The loss of a leader precedes its outage. The time of a restart is that of the last line before it. */
    bool begins_outage = f->outage && absence && f->was_leader && !f->may_be_shorter;
    int64_t at_us = earlier_us(f->since_us, begins_outage ? m->story->outages[f->outage - 1].since_us : FOREVER);
    emit(m, e->begins, later_us(at_us, first_us), f->server, finding_fields(m, f));
    if (!e->end || f->until_us == FOREVER) return;
    const char *end = f->server ? e->end : e->end_of_all;
    json_t *fields = OBJECT(inferred_event, (inferred, end), (verb, e->ends == TRACE_FAULT ? "heal" : NULL),
                            (brief, f->server ? format(m, "zoo%d %s", story_id(m->story, f->server), end) : end));
    emit(m, e->ends, later_us(f->until_us - 1, at_us + 1), f->server, fields);
}

/* --- lines --- */

static void emit_joined(struct event_maker *m, const struct log_record *r)
{
    const struct log_record *sync = m->sync[r->author];
    const struct story *s = m->story;
    if (!sync || !s->n_terms) return;
    m->sync[r->author] = NULL;
    size_t term = m->terms_begun < s->n_terms && s->terms[m->terms_begun].since_us < r->at_us + FIRST_QUORUM_US
                      ? m->terms_begun
                  : m->terms_begun ? m->terms_begun - 1
                                   : 0;
    emit(m, TRACE_SYNCED, r->at_us, r->author,
         OBJECT(TRACE_SYNCED, (leader, s->terms[term].leader),
                (mode, sync_mode_name((enum sync_mode)sync->line.number)), (zxid, sync->line.zxid)));
    emit_serving(m, &s->terms[term], r->author, r->at_us, r);
}

static void emit_server_line(struct event_maker *m, const struct log_record *r)
{
    const struct story *s = m->story;
    const struct apache_line *l = &r->line;
    int id = r->author;
    if (!m->servers[id]) {
        m->servers[id] = xcalloc(1, sizeof *m->servers[id]);
        *m->servers[id] = (struct apache_events){.id = id, .voters = s->voters};
    }
    json_t *event = apache_events_take(m->servers[id], l);
    if (event) emit(m, TRACE_KINDS, r->at_us, id, event);
    switch (l->kind) {
    case LINE_START:
        if (!m->start[id] || !story_is_same_start(s, m->start[id], r))
            emit(m, TRACE_STARTED, r->at_us, id, with_line(m, OBJECT(inferred_event, (inferred, "started")), r));
        m->start[id] = r;
        break;
    case LINE_STATE:
        emit(m, TRACE_STATE, r->at_us, id,
             with_line(m, OBJECT(TRACE_STATE, (state, logged_state_name(l->state))),
                       l->state == LOGGED_LOOKING ? r : NULL));
        break;
    case LINE_QUORUM:
        emit(m, TRACE_EPOCH, r->at_us, id, OBJECT(TRACE_EPOCH, (epoch, l->zxid >> 32 & INT32_MAX)));
        break;
    case LINE_LOST_LEADER:
        emit(m, TRACE_LOST_LEADER, r->at_us, id, OBJECT(TRACE_LOST_LEADER, (reason, line_failure_text(l->failure))));
        break;
    case LINE_LEADER_STOP:
        if (l->text.len > 0 || l->number == STOP_NO_QUORUM)
            emit(m, TRACE_NOT_SERVING, r->at_us, id,
                 OBJECT(TRACE_NOT_SERVING,
                        (reason, l->text.len > 0 ? record_text(r) : "Not sufficient followers synced")));
        break;
    case LINE_SYNCED:
        m->sync[id] = r;
        if (story_sync_is_join(s, r)) emit_joined(m, r);
        break;
    case LINE_SERVING: emit_joined(m, r); break;
    default: break;
    }
}

static void emit_losses(struct event_maker *m)
{
    const struct story *s = m->story;
    for (size_t i = 0; i < s->n_losses; i++) {
        const struct loss *l = &s->losses[i];
        int leader = s->terms[l->term].leader;
        const struct log_record *r =
            leader ? story_first(s, LINE_LOST_LEARNER, leader, l->seen_us, l->seen_us + REACTION_US) : NULL;
        if (r && l->server)
            emit(m, TRACE_LOST_LEARNER, r->at_us, leader,
                 OBJECT(TRACE_LOST_LEARNER, (peer, l->server),
                        (reason, line_failure_text(l->is_silent ? FAILURE_TIMEOUT : FAILURE_CLOSED))));
    }
}

/* --- sessions --- */

/* Returns the kind of event for a line about a session, and sets its sentence. Returns TRACE_KINDS if it has none. */
static enum trace_kind session_event_of(const struct story *s, const struct session_verdict *f,
                                        const struct log_record *r, const char **says)
{
    bool is_deposed = !is_of_client(r) && times_overlap(&s->deposed[r->author], r->at_us, r->at_us);
    bool has_expired = f->end && f->end->line.kind == LINE_EXPIRED;
    switch (r->line.kind) {
    case LINE_COMMITTED: *says = "committed"; return r == f->lines.all[0] ? TRACE_SESSION_OPENED : TRACE_KINDS;
    case LINE_ESTABLISHED: *says = "established"; return r == f->lines.all[0] ? TRACE_SESSION_OPENED : TRACE_KINDS;
    case LINE_RENEWED: *says = "was asked to resume"; return TRACE_SESSION_RESUMED;
    case LINE_LEFT:
    case LINE_CONNECTION_ERROR: *says = "lost the connection of"; return TRACE_SESSION_LEFT;
    case LINE_CLOSED:
        *says = "received a request to close";
        return is_deposed || has_expired ? TRACE_KINDS : TRACE_SESSION_CLOSED;
    case LINE_EXPIRED: *says = "expired"; return r == f->end ? TRACE_SESSION_EXPIRED : TRACE_KINDS;
    case LINE_INVALID: *says = "rejected as expired"; return TRACE_SESSION_REFUSED;
    case LINE_CLIENT_CONNECTED:
        *says = "a client logged that it had established";
        return r == f->lines.all[0] ? TRACE_SESSION_OPENED : TRACE_KINDS;
    case LINE_CLIENT_EXPIRED:
    case LINE_CLIENT_GAVE_UP:
        *says = "a client logged the expiry of";
        return r == f->end ? TRACE_SESSION_REFUSED : TRACE_KINDS;
    default: return TRACE_KINDS;
    }
}

static void emit_session_line(struct event_maker *m, const struct log_record *r)
{
    const struct session_verdict *f = map_get(&m->story->sessions, (uint64_t)r->line.session);
    const char *says = NULL;
    enum trace_kind kind = f ? session_event_of(m->story, f, r, &says) : TRACE_KINDS;
    if (kind == TRACE_KINDS) return;
    json_t *fields =
        OBJECT(inferred_event, (session, f->id), (inferred, format(m, "%s session 0x%" PRIx64, says, (uint64_t)f->id)));
    if (r->line.number && r->line.kind != LINE_CLIENT_GAVE_UP)
        FIELD_SET(fields, inferred_event, timeout, r->line.number);
    if (r == f->end) {
        static const char *const blames[] = {
            [BLAME_UNKNOWN] = "unknown", [BLAME_CLIENT] = "client", [BLAME_ENSEMBLE] = "ensemble"};
        FIELDS_SET(fields, inferred_event, (cause, cause_row(f->cause)->code), (blame, blames[f->blame]),
                   (text, f->text), (outage, f->outage), (lines, evidence_json(m->story, &f->evidence, m->quotes)));
        add_advice(m, fields, f->cause, FAILURE_NONE, false);
    }
    emit(m, kind, r->at_us, is_of_client(r) ? 0 : r->author, fields);
}

/* --- all --- */

static int compare_made_events(const void *a, const void *b)
{
    const struct event_line *x = a, *y = b;
    if (x->at_us != y->at_us) return x->at_us > y->at_us ? 1 : -1;
    return (x->run > y->run) - (x->run < y->run);
}

void story_events(const struct story *s, struct events_log *log, bool quotes)
{
    struct event_maker m = {.story = s, .log = log, .quotes = quotes};
    int64_t first_us = s->begin_us;
    for (size_t i = 0; i < s->n_findings; i++) first_us = earlier_us(first_us, s->findings[i].since_us);
    if (s->n_outages) first_us = earlier_us(first_us, s->outages[0].since_us);
    first_us -= 1;
    *log = (struct events_log){.runs = xcalloc(1, sizeof *log->runs), .n_runs = 1};
    log->runs[0] = (struct events_run){.id = 1,
                                       .wall_us = first_us,
                                       .clock_us = first_us,
                                       .ended_us = s->end_us,
                                       .why = xstrdup("the logs end"),
                                       .servers = s->quorum > 1 && s->voters < 2 ? 2 : s->voters};
    emit_logs(&m, first_us);
    for (size_t i = 0; i < s->n_findings; i++) emit_finding(&m, &s->findings[i], first_us);
    for (size_t i = 0; i < s->logs->n_records; i++) {
        const struct log_record *r = &s->logs->records[i];
        while (m.terms_begun < s->n_terms && s->terms[m.terms_begun].since_us <= r->at_us) m.terms_begun++;
        if (r->line.has_session)
            emit_session_line(&m, r);
        else if (!is_of_client(r))
            emit_server_line(&m, r);
    }
    emit_losses(&m);
    for (size_t i = 0; i < s->n_terms; i++) emit_term(&m, &s->terms[i], first_us);
    emit_outages(&m, first_us);
    qsort(log->events, log->n_events, sizeof *log->events, compare_made_events);
    for (size_t i = 0; i < log->n_events; i++) log->events[i].run = 0;
    for (int id = 0; id < APACHE_SIDS; id++) free(m.servers[id]);
    for (int cause = 0; cause < CAUSES; cause++)
        for (int i = 0; i < 2 * FAILURES; i++) json_decref(m.advice[cause][i / 2][i % 2]);
}
