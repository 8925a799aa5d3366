/* Collects the facts of an incident, and assembles its card for a terminal. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/cards/card_private.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"

/* A server that the quorum has not needed can join this long after the first write, in microseconds. */
enum { LATE_US = 1000 * 1000 };

/* The page counts the servers if there are more. */
enum { NAMES_MOST = 4 };

/* --- the facts --- */

bool card_is_of_server(const struct event_line *event)
{
    return event->sid >= 0 && event->sid < MODEL_SIDS;
}

/* Sets the servers with an event of this kind. Returns their number. */
static size_t find_servers(struct server_set *set, const struct card_story *s, enum trace_kind kind)
{
    size_t n = 0;
    for (const struct event_line *e = s->first; e < s->end; e++) {
        if (e->kind != kind || !card_is_of_server(e) || set->has[e->sid]) continue;
        set->has[e->sid] = true;
        n++;
    }
    return n;
}

struct card_story card_story_of(enum card_form form, const struct incident *i, const struct events_log *log)
{
    struct card_story s = {.form = form, .log = log, .incident = i, .last = i};
    s.first = &log->events[i->first];
    s.end = &log->events[i->end];
    bool has_vote = false, has_data = false;
    for (const struct event_line *e = s.first; e < s.end; e++) {
        has_vote |= e->kind == TRACE_VOTE;
        has_data |= e->kind == TRACE_LOADED && FIELD(e, TRACE_LOADED, zxid) != 0;
    }

    /* Only a terminal shows an election that has no result yet. */
    s.is_elected = i->rounds > 0 && i->marks[MARK_ELECTED];
    s.has_election = form == FORM_PAGE ? i->rounds > 0 : s.is_elected || (has_vote && !i->over);
    s.until_us = s.is_elected && i->marks[MARK_WRITTEN] ? i->marks[MARK_WRITTEN] + LATE_US : INT64_MAX;
    s.is_first_boot = strcmp(i->kind, "boot") == 0 && !has_data;
    if (s.is_first_boot) return s;

    /* Without a start or an election, a server recovers if it joins its leader again. */
    s.recovery_sign = TRACE_STARTED;
    s.n_recovering = find_servers(&s.recovering, &s, s.recovery_sign);
    if (s.n_recovering > 0 || s.has_election) return s;

    s.recovery_sign = TRACE_SYNCED;
    s.n_recovering = find_servers(&s.recovering, &s, s.recovery_sign);
    return s;
}

bool card_is_recovery(const struct card_story *s)
{
    return s->n_recovering > 0 && !s->has_election;
}

const struct event_line *card_first_event(struct event_range range, int64_t sid, enum trace_kind kind)
{
    for (const struct event_line *e = range.first; e < range.end; e++)
        if (e->sid == sid && e->kind == kind) return e;
    return NULL;
}

const struct event_line *card_last_event(struct event_range range, int64_t sid, enum trace_kind kind)
{
    for (const struct event_line *e = range.end; e > range.first; e--)
        if (e[-1].sid == sid && e[-1].kind == kind) return e - 1;
    return NULL;
}

/* --- lines --- */

void card_put_names(struct bytes *b, enum card_form form, const struct server_set *set)
{
    int ids[MODEL_SIDS];
    size_t n = 0;
    for (int sid = 0; sid < MODEL_SIDS; sid++)
        if (set->has[sid]) ids[n++] = sid;

    if (form == FORM_TERMINAL || n < 2) {
        put_server_names(b, ids, n);
    } else if (n > NAMES_MOST) {
        bytes_printf(b, "%zu servers", n);
    } else {
        put_server_names(b, ids, n - 1);
        bytes_printf(b, " and zoo%d", ids[n - 1]);
    }
}

void card_add_line(struct card *c, enum card_form form, const char *label, struct card_line line)
{
    snprintf(line.label, sizeof line.label, "%s", label);
    c->lines = xrealloc(c->lines, (c->n + 1) * sizeof *c->lines);
    size_t at = c->n++;
    for (; form == FORM_TERMINAL && at > 0 && c->lines[at - 1].at_us > line.at_us; at--)
        c->lines[at] = c->lines[at - 1];
    c->lines[at] = line;
}

/* --- the card for a terminal --- */

bool card_is_major(const struct incident *i, const struct events_log *log)
{
    return i->epoch > 0 || !i->over || card_story_of(FORM_TERMINAL, i, log).n_recovering > 0;
}

enum severity card_put_result(struct bytes *b, const struct incident *i, const struct events_log *log)
{
    const struct card_story s = card_story_of(FORM_TERMINAL, i, log);
    for (const struct event_line *e = s.first; e < s.end; e++) {
        if (e->kind != TRACE_WRITES_LOST) continue;
        bytes_printf(b, "acknowledged writes are lost");
        return SEVERITY_BAD;
    }
    if (!i->over) {
        bytes_printf(b, i->asked ? "no leader yet" : "writes are unavailable");
        return SEVERITY_BAD;
    }

    /* The time before the first write of a new cluster is no outage. */
    int64_t outage_us = strcmp(i->kind, "boot") == 0 ? -1 : incident_outage_us(i);
    if (i->epoch > 0) bytes_printf(b, "zoo%" PRId64 " leads epoch %" PRId64, i->leader_after, i->epoch);
    if (outage_us > 0) {
        bytes_printf(b, "%soutage ", i->epoch > 0 ? ", " : "");
        put_duration(b, outage_us);
    }
    if (i->epoch > 0) return SEVERITY_LEAD;
    if (outage_us > 0 || !card_is_recovery(&s)) return SEVERITY_WARN;

    int64_t took_us = card_recovery_us(&s);
    bytes_printf(b, took_us < 0 ? "recovery incomplete" : "recovered in ");
    if (took_us >= 0) put_duration(b, took_us);
    return took_us < 0 ? SEVERITY_WARN : SEVERITY_GOOD;
}

/* Returns the summary, which the caller frees, or NULL. */
static char *summary_of(const struct card_story *s)
{
    if (!s->has_election && !card_is_recovery(s)) return NULL;
    if (s->has_election && !s->is_elected) return xstrdup("Election: a candidate needs the votes of a quorum.");

    struct bytes b = {0};
    if (s->is_elected) {
        card_put_election_title(&b, s);
        bytes_printf(&b, ": ");
        card_put_winner(&b, s);
        return bytes_text(&b);
    }

    card_put_recovery_title(&b, s);
    bytes_printf(&b, ": ");
    card_put_recovery_result(&b, s);
    int64_t took_us = card_recovery_us(s);
    if (took_us >= 0) {
        put_duration(&b, took_us);
        bytes_u8(&b, '.');
    }
    return bytes_text(&b);
}

struct card card_of(const struct incident *i, const struct events_log *log, const char *key, const char *arrow)
{
    const struct card_story s = card_story_of(FORM_TERMINAL, i, log);
    struct card c = {.summary = summary_of(&s)};
    if (key) card_add_line(&c, s.form, "", (struct card_line){CARD_KEY, i->at_us, "", xstrdup(key), SEVERITY_MINOR});

    /* Lines with the same time keep this order. */
    if (s.has_election) card_add_detection(&c, &s);
    card_add_recovery_steps(&c, &s, CARD_LOAD, CARD_FIND_LEADER);
    if (s.has_election || s.n_recovering > 0) card_add_votes(&c, &s, arrow);
    if (s.is_elected) card_add_election_result(&c, &s);
    if (card_is_recovery(&s)) card_add_recovery_steps(&c, &s, CARD_FIND_LEADER, CARD_RECOVERY_STEPS);
    card_add_events(&c, &s);
    return c;
}

void card_free(struct card *c)
{
    for (size_t i = 0; i < c->n; i++) free(c->lines[i].text);
    free(c->lines);
    free(c->summary);
    *c = (struct card){0};
}
