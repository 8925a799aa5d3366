/* Describes an incident as the steps of its election or recovery, and its other events. */
#include "launcher/tools/watch/watch_card.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/events/timeline.h"
#include "launcher/history/incidents/election.h"
#include "launcher/system/text.h"
#include "launcher/terminal/fields.h"

/* A server that the quorum has not needed can join this long after the first write, in microseconds. */
enum { LATE_US = 1000 * 1000 };

/* Thousands of sessions can expire in one incident, and the screen is drawn several times in a second. */
enum { EVENTS_LISTED = 200 };

/* The votes of a server in one round. Each vote is better than the previous one, so there are few. */
enum { VOTES_MOST = 8 };

struct server_set {
    bool has[MODEL_SIDS];
};

/* The facts about an incident from which the card is written. */
struct story {
    const struct incident *incident;
    const struct event_line *first, *end; /* its events */
    bool is_elected;                      /* it has an election with a result */
    bool has_election;                    /* with or without a result */
    bool is_first_boot;                   /* the servers start without data, so they recover nothing */
    struct server_set recovering;
    size_t n_recovering;
    int64_t until_us; /* later events are no steps of the election */
};

/* --- the facts --- */

static bool is_of_server(const struct event_line *event)
{
    return event->sid >= 0 && event->sid < MODEL_SIDS;
}

/* Sets the servers with an event of this kind. Returns their number. */
static size_t find_servers(struct server_set *set, const struct story *s, enum trace_kind kind)
{
    size_t n = 0;
    for (const struct event_line *e = s->first; e < s->end; e++) {
        if (e->kind != kind || !is_of_server(e) || set->has[e->sid]) continue;
        set->has[e->sid] = true;
        n++;
    }
    return n;
}

static struct story story_of(const struct incident *i, const struct events_log *log)
{
    struct story s = {.incident = i, .first = &log->events[i->first], .end = &log->events[i->end]};
    bool has_vote = false, has_data = false;
    for (const struct event_line *e = s.first; e < s.end; e++) {
        has_vote |= e->kind == TRACE_VOTE;
        has_data |= e->kind == TRACE_LOADED && FIELD(e, TRACE_LOADED, zxid) != 0;
    }

    s.is_elected = i->rounds > 0 && i->marks[MARK_ELECTED];
    s.has_election = s.is_elected || (has_vote && !i->over);
    s.until_us = s.is_elected && i->marks[MARK_WRITTEN] ? i->marks[MARK_WRITTEN] + LATE_US : INT64_MAX;
    s.is_first_boot = strcmp(i->kind, "boot") == 0 && !has_data;
    if (s.is_first_boot) return s;

    /* Without a start or an election, a server recovers if it joins its leader again. */
    s.n_recovering = find_servers(&s.recovering, &s, TRACE_STARTED);
    if (s.n_recovering == 0 && !s.has_election) s.n_recovering = find_servers(&s.recovering, &s, TRACE_SYNCED);
    return s;
}

/* Returns true if the card has the steps of a recovery instead of those of an election. */
static bool is_recovery(const struct story *s)
{
    return s->n_recovering > 0 && !s->has_election;
}

/* Returns the last event of a kind since the server's last start, or NULL. */
static const struct event_line *last_event(const struct story *s, int64_t sid, enum trace_kind kind)
{
    for (const struct event_line *e = s->end; e-- > s->first;) {
        if (e->sid != sid) continue;
        if (e->kind == kind) return e;
        if (e->kind == TRACE_STARTED) break;
    }
    return NULL;
}

/* Returns the time from the first start, or else from the cause, until all recovering servers have served clients.
 * Returns -1 if one has not. */
static int64_t recovery_us(const struct story *s)
{
    int64_t end_us = 0;
    for (int sid = 0; sid < MODEL_SIDS; sid++) {
        if (!s->recovering.has[sid]) continue;
        const struct event_line *serving = last_event(s, sid, TRACE_SERVING);
        if (!serving) return -1;
        if (serving->at_us > end_us) end_us = serving->at_us;
    }

    for (const struct event_line *e = s->first; e < s->end; e++)
        if (e->kind == TRACE_STARTED) return end_us - e->at_us;
    return end_us - s->incident->at_us;
}

/* --- lines --- */

static void put_names(struct bytes *b, const struct server_set *set)
{
    int ids[MODEL_SIDS];
    size_t n = 0;
    for (int sid = 0; sid < MODEL_SIDS; sid++)
        if (set->has[sid]) ids[n++] = sid;
    put_server_names(b, ids, n);
}

/* Inserts a line behind those that are not later. Takes ownership of its text. */
static void add_line(struct card *c, const char *label, struct card_line line)
{
    snprintf(line.label, sizeof line.label, "%s", label);
    c->lines = xrealloc(c->lines, (c->n + 1) * sizeof *c->lines);
    size_t at = c->n++;
    for (; at > 0 && c->lines[at - 1].at_us > line.at_us; at--) c->lines[at] = c->lines[at - 1];
    c->lines[at] = line;
}

/* Adds a step if it has a time. Takes ownership of the text. */
static void add_step(struct card *c, const char *name, int64_t at_us, char *text)
{
    if (at_us)
        add_line(c, name, (struct card_line){.kind = CARD_STEP, .at_us = at_us, .text = text});
    else
        free(text);
}

/* --- votes --- */

/* The votes of one server since it has last voted for itself. */
struct ballot {
    const struct event_line *own, *last; /* own: its vote for itself, or NULL */
    int64_t candidates[VOTES_MOST];
    size_t n;
    bool is_closed; /* the server serves, so a further vote belongs to another election */
};

static void take_vote(struct ballot *b, const struct event_line *vote)
{
    int64_t candidate = FIELD(vote, TRACE_VOTE, leader);
    if (candidate == vote->sid) *b = (struct ballot){.own = vote};
    if (b->n > 0 && b->candidates[b->n - 1] == candidate) return;

    if (b->n == VOTES_MOST) b->n--;
    b->candidates[b->n++] = candidate;
    b->last = vote;
}

static void find_ballots(struct ballot all[MODEL_SIDS], const struct story *s)
{
    int64_t elected_us = s->is_elected ? s->incident->marks[MARK_ELECTED] : INT64_MAX;
    for (const struct event_line *e = s->first; e < s->end && e->at_us <= s->until_us; e++) {
        if (!is_of_server(e) || !(s->has_election || s->recovering.has[e->sid])) continue;
        struct ballot *b = &all[e->sid];
        if (e->kind == TRACE_VOTE && !b->is_closed) take_vote(b, e);
        if (e->kind == TRACE_SERVING && e->at_us >= elected_us) b->is_closed = true;
        if (e->kind == TRACE_EXITED && e->at_us < elected_us) *b = (struct ballot){0};
    }
}

static void put_candidates(struct bytes *text, const struct ballot *b, const char *prefix, const char *between)
{
    for (size_t k = 0; k < b->n; k++) bytes_printf(text, "%s%s%" PRId64, k ? between : "", prefix, b->candidates[k]);
}

/* Returns true if the epochs of the candidates differ. Otherwise the epoch cannot decide, and is omitted. */
static bool has_several_epochs(const struct ballot all[MODEL_SIDS])
{
    const struct event_line *first = NULL;
    for (const struct ballot *b = all; b < all + MODEL_SIDS; b++) {
        if (!first) first = b->own;
        if (b->own && FIELD(b->own, TRACE_VOTE, epoch) != FIELD(first, TRACE_VOTE, epoch)) return true;
    }
    return false;
}

static void add_votes(struct card *c, const struct story *s, const char *arrow)
{
    struct ballot *all = xcalloc(MODEL_SIDS, sizeof *all);
    find_ballots(all, s);
    bool needs_epoch = has_several_epochs(all);
    char *wide_arrow = xasprintf(" %s ", arrow);

    struct bytes brief = {0};
    int64_t last_us = 0;
    for (int sid = 0; sid < MODEL_SIDS; sid++) {
        const struct ballot *b = &all[sid];
        if (b->n == 0) continue;
        struct bytes text = {0};
        bytes_printf(&text, "zoo%d ", sid);
        if (b->own) {
            bytes_u8(&text, '(');
            if (needs_epoch) bytes_printf(&text, "epoch %" PRId64 ", ", FIELD(b->own, TRACE_VOTE, epoch));
            bytes_printf(&text, "zxid %s) ", FIELD_TEXT(b->own, TRACE_VOTE, zxid));
        }
        bytes_printf(&text, "votes for ");
        put_candidates(&text, b, "zoo", wide_arrow);
        add_line(c, "Vote", (struct card_line){.kind = CARD_VOTES, .at_us = b->last->at_us, .text = bytes_text(&text)});

        bytes_printf(&brief, brief.len ? ", zoo%d for " : "zoo%d votes for ", sid);
        put_candidates(&brief, b, "", arrow);
        if (b->last->at_us > last_us) last_us = b->last->at_us;
    }

    int64_t voted_us = s->incident->marks[MARK_VOTED] ? s->incident->marks[MARK_VOTED] : last_us;
    if (brief.len)
        add_line(c, "Vote", (struct card_line){.kind = CARD_ALL_VOTES, .at_us = voted_us, .text = bytes_text(&brief)});
    free(wide_arrow);
    free(all);
}

/* --- an election --- */

static char *detection_text(const struct story *s)
{
    int64_t detected_us = s->incident->marks[MARK_DETECTED];
    for (const struct event_line *e = s->first; e < s->end; e++) {
        bool is_loss = e->kind == TRACE_LOST_LEADER || e->kind == TRACE_LOST_QUORUM || e->kind == TRACE_NOT_SERVING;
        if (!is_loss || e->at_us != detected_us) continue;
        struct bytes b = {0};
        bytes_printf(&b, "zoo%" PRId64 " ", e->sid);
        trace_sentence(&b, e, false, DETAIL_ALL);
        return bytes_text(&b);
    }
    return xstrdup("a server detects the failure");
}

static char *quorum_text(const struct story *s)
{
    const struct incident *i = s->incident;
    struct server_set voters = {0};
    bool has_others = false;
    voters.has[i->leader_after] = true;
    for (const struct event_line *e = s->first; e < s->end && e->at_us <= i->marks[MARK_ELECTED]; e++) {
        if (e->kind != TRACE_VOTE || !is_of_server(e) || e->sid == i->leader_after) continue;
        if (FIELD(e, TRACE_VOTE, leader) == i->leader_after) voters.has[e->sid] = has_others = true;
    }

    struct bytes b = {0};
    bytes_printf(&b, "a quorum votes for zoo%" PRId64 "%s", i->leader_after, has_others ? ": " : "");
    if (has_others) put_names(&b, &voters);
    return bytes_text(&b);
}

static char *synchronisation_text(const struct story *s)
{
    static const char *const modes[] = {"DIFF", "TRUNC", "SNAP"};
    const struct incident *i = s->incident;
    struct bytes b = {0};
    for (size_t m = 0; m < sizeof modes / sizeof *modes; m++) {
        struct server_set peers = {0};
        bool has_peer = false;
        for (const struct event_line *e = s->first; e < s->end && e->at_us <= s->until_us; e++) {
            if (e->kind != TRACE_SYNC_SENT || e->sid != i->leader_after || e->at_us < i->marks[MARK_ELECTED]) continue;
            int64_t peer = FIELD(e, TRACE_SYNC_SENT, peer);
            bool has_mode = strcmp(FIELD(e, TRACE_SYNC_SENT, mode), modes[m]) == 0;
            if (has_mode && peer >= 0 && peer < MODEL_SIDS) peers.has[peer] = has_peer = true;
        }
        if (!has_peer) continue;

        if (b.len)
            bytes_printf(&b, ", and %s to ", modes[m]);
        else
            bytes_printf(&b, "zoo%" PRId64 " sends %s to ", i->leader_after, modes[m]);
        put_names(&b, &peers);
    }
    if (!b.len) bytes_printf(&b, "a quorum has the history of zoo%" PRId64, i->leader_after);
    return bytes_text(&b);
}

static char *election_summary(const struct story *s, const struct events_log *log)
{
    static const char elected[] = " was elected: ";
    const struct incident *i = s->incident;
    if (!s->is_elected) return xstrdup("Election: a candidate needs the votes of a quorum.");

    struct bytes b = {0};
    if (!election_reason(&b, i, log)) bytes_printf(&b, "zoo%" PRId64 " was elected", i->leader_after);
    const char *reason = bytes_text(&b), *verb = strstr(reason, elected);
    char *summary = verb ? xasprintf("Election of epoch %" PRId64 ": %.*s won because %s.", i->epoch,
                                     (int)(verb - reason), reason, verb + strlen(elected))
                         : xasprintf("Election of epoch %" PRId64 ": %s.", i->epoch, reason);
    bytes_free(&b);
    return summary;
}

static void add_result(struct card *c, const struct story *s)
{
    const struct incident *i = s->incident;
    add_step(c, "Elect", i->marks[MARK_ELECTED], quorum_text(s));
    add_step(
        c, "Discover", i->marks[MARK_ESTABLISHED],
        xasprintf("zoo%" PRId64 " proposes epoch %" PRId64 ", and a quorum accepts it", i->leader_after, i->epoch));
    add_step(c, "Synchronise", i->marks[MARK_SYNCHRONISED], synchronisation_text(s));
    add_step(c, "First write", i->marks[MARK_WRITTEN], xasprintf("zoo%" PRId64 " commits a write", i->leader_after));
}

/* --- a recovery --- */

/* Returns the sentence of a step without its server, which the caller frees. It suits one server and several. */
static char *recovery_predicate(const struct event_line *e)
{
    if (e->kind == TRACE_ELECTED)
        return xasprintf("found a quorum that votes for zoo%" PRId64, FIELD(e, TRACE_ELECTED, leader));
    if (e->kind == TRACE_SERVING) return xstrdup("left recovery mode");

    struct bytes b = {0};
    trace_sentence(&b, e, false, DETAIL_ALL);
    return bytes_text(&b);
}

/* Adds the step that ends with an event of this kind. Servers with the same sentence share a line. */
static void add_recovery_step(struct card *c, const struct story *s, const char *name, enum trace_kind kind)
{
    char *predicates[MODEL_SIDS] = {NULL};
    int64_t times_us[MODEL_SIDS] = {0};
    for (int sid = 0; sid < MODEL_SIDS; sid++) {
        const struct event_line *e = s->recovering.has[sid] ? last_event(s, sid, kind) : NULL;
        if (!e) continue;
        predicates[sid] = recovery_predicate(e);
        times_us[sid] = e->at_us;
    }

    struct server_set listed = {0};
    for (int sid = 0; sid < MODEL_SIDS; sid++) {
        if (!predicates[sid] || listed.has[sid]) continue;
        struct server_set alike = {0};
        int64_t end_us = 0;
        for (int other = sid; other < MODEL_SIDS; other++) {
            if (!predicates[other] || strcmp(predicates[other], predicates[sid]) != 0) continue;
            alike.has[other] = listed.has[other] = true;
            if (times_us[other] > end_us) end_us = times_us[other];
        }

        struct bytes b = {0};
        put_names(&b, &alike);
        bytes_printf(&b, " %s", predicates[sid]);
        enum card_line_kind importance = is_recovery(s) ? CARD_STEP : CARD_EVENT;
        add_line(c, name, (struct card_line){.kind = importance, .at_us = end_us, .text = bytes_text(&b)});
    }
    for (int sid = 0; sid < MODEL_SIDS; sid++) free(predicates[sid]);
}

static char *recovery_summary(const struct story *s)
{
    struct bytes b = {0};
    int64_t took_us = recovery_us(s);
    bytes_printf(&b, "Recovery of ");
    put_names(&b, &s->recovering);
    if (took_us < 0) {
        bytes_printf(&b, ": a server accepts clients only after its recovery.");
        return bytes_text(&b);
    }

    bytes_printf(&b, ": %s started to serve clients after ", s->n_recovering > 1 ? "they" : "it");
    put_duration(&b, took_us);
    bytes_u8(&b, '.');
    return bytes_text(&b);
}

/* --- other events --- */

/* Returns true if the steps of the election describe the event. A truncation, a snapshot, a crash and the result of an
 * earlier attempt keep their own lines. */
static bool is_step_of_election(const struct story *s, const struct event_line *e)
{
    if (e->at_us > s->until_us) return false;

    bool is_after_result = s->is_elected && e->at_us >= s->incident->marks[MARK_ELECTED];
    switch (e->kind) {
    case TRACE_LOST_LEADER:
    case TRACE_LOST_LEARNER:
    case TRACE_LOST_QUORUM:
    case TRACE_VOTE: return true;
    case TRACE_UNAVAILABLE: return s->incident->over;
    case TRACE_ELECTED:
    case TRACE_EPOCH:
    case TRACE_SERVING:
    case TRACE_WRITE:
    case TRACE_FIRST_WRITE: return is_after_result;
    case TRACE_SYNCED: return is_after_result && strcmp(FIELD(e, TRACE_SYNCED, mode), "DIFF") == 0;
    default: return false;
    }
}

/* Returns true if the event is a step of a recovery, as the last one of its kind. */
static bool is_step_of_recovery(const struct story *s, const struct event_line *e)
{
    if (!is_of_server(e) || !s->recovering.has[e->sid]) return false;
    if (e->kind == TRACE_VOTE) return true;

    bool ends_step =
        e->kind == TRACE_LOADED || (is_recovery(s) && (e->kind == TRACE_SYNCED || e->kind == TRACE_SERVING));
    return ends_step && e == last_event(s, e->sid, e->kind);
}

static bool needs_own_line(const struct story *s, const struct event_line *e, const struct event_line *cause)
{
    if (e->kind == TRACE_EPOCH_PROPOSED || e->kind == TRACE_EPOCH_ACKED) return false;
    if (!s->has_election && s->n_recovering == 0) return true;

    /* The title of the incident describes its cause. */
    bool is_routine_exit = e->kind == TRACE_EXITED && !event_is_crash(e);
    bool is_routine_start = e->kind == TRACE_STARTED || (e->kind == TRACE_LOADED && s->is_first_boot);
    bool is_like_cause = e->kind == cause->kind && FIELD(e, any_event, op) == FIELD(cause, any_event, op);
    bool is_signal = e->kind == TRACE_KILLED || e->kind == TRACE_STOPPED || e->kind == TRACE_PAUSED;
    if (is_routine_exit || (is_like_cause && is_signal)) return false;
    if (is_routine_start && (is_like_cause || s->is_first_boot || is_recovery(s))) return false;
    if (e == cause && e->kind == TRACE_FAULT) return false;

    /* A fault such as `isolate` announces the election in a second event. */
    bool is_same_verb = strcmp(FIELD(e, any_event, verb), FIELD(cause, any_event, verb)) == 0;
    bool is_announcement = is_like_cause && is_same_verb && e->kind == TRACE_FAULT && incident_is_fault(s->incident);
    if (is_announcement && s->has_election) return false;

    return !(s->has_election && is_step_of_election(s, e)) && !is_step_of_recovery(s, e);
}

static void add_event_line(void *card, int64_t at_us, const char *names, const char *text, enum severity severity)
{
    add_line(card, names,
             (struct card_line){.kind = CARD_EVENT, .at_us = at_us, .text = xstrdup(text), .severity = severity});
}

static void add_events(struct card *c, const struct story *s, const struct event_line *cause)
{
    size_t n = 0;
    for (const struct event_line *e = s->first; e < s->end; e++) n += needs_own_line(s, e, cause);
    c->n_unlisted = n > EVENTS_LISTED ? n - EVENTS_LISTED : 0;

    struct timeline *t = timeline_new(0);
    timeline_detail(t, DETAIL_INCIDENT);
    size_t skipped = 0;
    for (const struct event_line *e = s->first; e < s->end; e++)
        if (needs_own_line(s, e, cause) && skipped++ >= c->n_unlisted) timeline_add(t, e);
    timeline_lines(t, INT64_MAX, add_event_line, c);
    timeline_free(t);
}

/* --- public functions --- */

bool card_is_major(const struct incident *i, const struct events_log *log)
{
    return i->epoch > 0 || !i->over || story_of(i, log).n_recovering > 0;
}

enum severity card_put_result(struct bytes *b, const struct incident *i, const struct events_log *log)
{
    const struct story s = story_of(i, log);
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
    if (outage_us > 0 || !is_recovery(&s)) return SEVERITY_WARN;

    int64_t took_us = recovery_us(&s);
    bytes_printf(b, took_us < 0 ? "recovery incomplete" : "recovered in ");
    if (took_us >= 0) put_duration(b, took_us);
    return took_us < 0 ? SEVERITY_WARN : SEVERITY_GOOD;
}

struct card card_of(const struct watch_entry *entry, const struct events_log *log, const char *arrow)
{
    const struct incident *i = entry->incident;
    const struct story s = story_of(i, log);
    struct card c = {0};
    if (entry->note)
        add_line(&c, "", (struct card_line){CARD_KEY, i->at_us, "", xstrdup(entry->note->text), SEVERITY_MINOR});

    /* Lines with the same time keep this order. */
    if (s.has_election) add_step(&c, "Detect", i->marks[MARK_DETECTED], detection_text(&s));
    add_recovery_step(&c, &s, "Load", TRACE_LOADED);
    if (s.has_election || s.n_recovering > 0) add_votes(&c, &s, arrow);
    if (s.is_elected) add_result(&c, &s);
    if (is_recovery(&s)) {
        add_recovery_step(&c, &s, "Find leader", TRACE_ELECTED);
        add_recovery_step(&c, &s, "Synchronise", TRACE_SYNCED);
        add_recovery_step(&c, &s, "Serve", TRACE_SERVING);
    }
    add_events(&c, &s, &log->events[i->cause]);

    if (s.has_election) c.summary = election_summary(&s, log);
    if (is_recovery(&s)) c.summary = recovery_summary(&s);
    return c;
}

void card_free(struct card *c)
{
    for (size_t i = 0; i < c->n; i++) free(c->lines[i].text);
    free(c->lines);
    free(c->summary);
    *c = (struct card){0};
}
