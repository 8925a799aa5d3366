/* Finds out why sessions have ended. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/postmortem/infer/claims.h"

/* With more lines about sessions than this, only sessions with a problem become events. */
enum { ALL_SESSIONS_UP_TO = 20000 };

/* Returns true if the line is of a former leader that had lost its quorum. It cannot commit an expiry. */
static bool is_void(const struct story *s, const struct log_record *r)
{
    return !is_of_client(r) && times_overlap(&s->deposed[r->author], r->at_us, r->at_us);
}

/* Returns the last line of this kind in an interval, or NULL. of_deposed: only a void line, else only another one. */
static const struct log_record *last_line_of(const struct story *s, const struct session_verdict *f,
                                             enum line_kind kind, struct log_span in, bool of_deposed)
{
    for (size_t i = f->lines.n; i-- > 0;) {
        const struct log_record *r = f->lines.all[i];
        if (r->line.kind == kind && r->at_us >= in.from_us && r->at_us <= in.until_us && is_void(s, r) == of_deposed)
            return r;
    }
    return NULL;
}

static const struct log_record *first_line_of(const struct story *s, const struct session_verdict *f,
                                              enum line_kind kind)
{
    for (size_t i = 0; i < f->lines.n; i++)
        if (f->lines.all[i]->line.kind == kind && !is_void(s, f->lines.all[i])) return f->lines.all[i];
    return NULL;
}

/* Sets the verdict and takes ownership of the text. Returns true. */
static bool give_verdict(struct session_verdict *f, enum cause cause, enum blame blame, char *text)
{
    f->cause = cause;
    f->blame = blame;
    f->text = text;
    return true;
}

/* Returns the last finding from the log of the session's client, or NULL. */
static const struct finding *last_disconnection_of(const struct story *s, const struct session_verdict *f)
{
    size_t number = (size_t)(uintptr_t)map_get(&s->last_disconnections, (uint64_t)f->id);
    return number ? &s->findings[number - 1] : NULL;
}

static bool blames_frozen_client(const struct story *s, struct session_verdict *f)
{
    const struct finding *lost = last_disconnection_of(s, f);
    if (!lost || lost->cause != CAUSE_CLIENT_FROZEN || lost->until_us < f->end->at_us - SESSION_US) return false;
    for (size_t i = 0; i < lost->evidence.n; i++) cite(&f->evidence, lost->evidence.lines[i]);
    return give_verdict(f, CAUSE_CLIENT_FROZEN, BLAME_CLIENT, xstrdup("the client was frozen, as its own log shows"));
}

/* Replaces a verdict that the rules reject. since_us: the begin of the time in which the session was lost. */
static void check_verdict(struct story *s, struct session_verdict *f, int server, int64_t since_us)
{
    /* An expiry without a known cause may be the only sign of an outage. */
    bool is_open = f->cause == CAUSE_UNKNOWN && f->end->line.kind == LINE_EXPIRED && !s->logs->is_timeless;
    struct claim claim = {.type = cause_row(f->cause)->rests_on_absence || is_open ? CLAIM_BLAME : CLAIM_STATED,
                          .cause = f->cause,
                          .server = server,
                          .since_us = since_us,
                          .until_us = f->end->at_us,
                          .line = f->end};
    const struct finding *lost = last_disconnection_of(s, f);
    if (lost && llabs(lost->since_us - f->end->at_us) <= AFTERMATH_US) claim.client_frozen_us = lost->amount_us;
    const struct claim_rule *rule = claim_check(s, &claim);
    if (!rule) return;

    story_add_undecided(s, &claim, rule);
    free(f->text);
    const char *stated = f->end->line.kind == LINE_EXPIRED
                             ? "the server processed no request or ping of the client within the session timeout. The"
                             : "the";
    struct bytes text = {0};
    bytes_printf(&text, "%s cause is not known, because ", stated);
    claim_put_reason(&text, s, rule, f->end->at_us);
    give_verdict(f, CAUSE_UNKNOWN, BLAME_UNKNOWN, bytes_text(&text));
}

/* --- expired sessions --- */

/* The time before an expiry. */
struct expiry {
    int64_t timeout_us;
    struct log_span silence; /* in which the leader has received nothing from the client */
    int64_t late_us; /* a server that resumes after a pause may log from this time on, before it expires sessions */
    int server;      /* to which the client was connected last; 0: unknown */
    int64_t connected_us; /* since when; 0: unknown */
};

static bool blames_own_log(const struct story *s, struct session_verdict *f, const struct expiry *e)
{
    /* The next leader begins the timeout again, so the rejection may be much older. */
    const struct log_record *told = last_line_of(s, f, LINE_INVALID, (struct log_span){0, e->silence.until_us}, true);
    cite(&f->evidence, told);
    if (told)
        return give_verdict(
            f, CAUSE_TOLD_EXPIRED, BLAME_ENSEMBLE,
            xasprintf(
                "zoo%d had lost its quorum but still acted as the leader, and reported the session as expired. "
                "The client then discarded the session, although the session was still valid on the other servers",
                story_id(s, told->author)));
    return blames_frozen_client(s, f);
}

static bool had_long_delay(const struct story *s, int server, const struct expiry *e)
{
    for (int k = 0; server && k < 2; k++) {
        /* A delay is logged at its end, which may be after the expiry. */
        struct record_list delays = story_lines(s, k ? LINE_FSYNC : LINE_PAUSE, server, e->silence.from_us,
                                                e->silence.until_us + LONGEST_PAUSE_US);
        for (size_t i = 0; i < delays.n; i++) {
            int64_t lasted_us = delays.all[i]->line.number * 1000;
            if (lasted_us >= e->timeout_us * 2 / 3 && delays.all[i]->at_us - lasted_us < e->silence.until_us)
                return true;
        }
    }
    return false;
}

static bool blame_outage(struct session_verdict *f)
{
    return give_verdict(f, CAUSE_OUTAGE, BLAME_ENSEMBLE,
                        xstrdup("the session's last timeout period began during or shortly after an outage, and "
                                "the leader received nothing from the client in that period"));
}

static bool blames_ensemble(const struct story *s, struct session_verdict *f, const struct expiry *e)
{
    int64_t from_us = e->silence.from_us - s->tick_ms * 1000, until_us = e->silence.from_us + e->timeout_us / 2;
    size_t number = story_outage_in(s, from_us - REACTION_US, until_us);
    const struct outage *outage = number ? &s->outages[number - 1] : NULL;
    if (outage && outage->until_us <= f->end->at_us) return blame_outage(f);

    if (e->server && times_overlap(&s->away[e->server], from_us, until_us))
        return give_verdict(f, CAUSE_SERVER_LOST, BLAME_ENSEMBLE,
                            xasprintf("the client's last known server was zoo%d. That server had lost its connection "
                                      "to the leader, and the leader received nothing from the client in time",
                                      story_id(s, e->server)));

    int slow = had_long_delay(s, e->server, e) ? e->server : f->end->author;
    if (had_long_delay(s, slow, e))
        return give_verdict(
            f, CAUSE_SERVER_SLOW, BLAME_ENSEMBLE,
            xasprintf("zoo%d logged a pause or a slow fsync that lasted for most of the session timeout",
                      story_id(s, slow)));

    /* An expiry needs a leader, so it is not a part of an outage of which only the bounds are known. */
    if (outage && !outage->may_be_shorter && outage->since_us <= e->silence.from_us + s->tick_ms * 1000)
        return blame_outage(f);

    if (e->connected_us > until_us)
        return give_verdict(
            f, CAUSE_SLOW, BLAME_UNKNOWN,
            xstrdup("the client tried to reconnect during the session timeout, but the session was not renewed"));
    return false;
}

/* A server without jvm.pause.monitor logs no pause. It has run if it has lines during the silence, or if its followers
 * would have left it during a pause of this length. */
static bool has_run_during(const struct story *s, int server, const struct expiry *e)
{
    if (s->quorum > 1 && e->timeout_us * 2 / 3 > s->timeout_us) return true;
    return times_overlap(&s->logs->authors[server].activity, e->silence.from_us + e->timeout_us / 3, e->late_us);
}

/* Gives no verdict unless a line shows the cause. */
static void judge_expiry(const struct story *s, struct session_verdict *f, const struct expiry *e)
{
    if (s->logs->is_timeless || blames_own_log(s, f, e) || blames_ensemble(s, f, e)) return;

    struct log_span since_connected = {later_us(e->connected_us, e->silence.from_us - e->timeout_us), e->late_us};
    const struct log_record *error = last_line_of(s, f, LINE_CONNECTION_ERROR, since_connected, false);
    const struct log_record *left = last_line_of(s, f, LINE_LEFT, since_connected, false);
    cite(&f->evidence, left ? left : error);
    if (left)
        give_verdict(
            f, CAUSE_CLIENT_GONE, BLAME_CLIENT,
            xstrdup("the client or a proxy closed the connection without closing the session, which then timed out"));
    else if (error && error->line.failure == FAILURE_RESET)
        give_verdict(f, CAUSE_CLIENT_GONE, BLAME_UNKNOWN,
                     xstrdup("the client's connection was reset, and the session then timed out"));
    else if (has_run_during(s, f->end->author, e))
        give_verdict(f, CAUSE_CLIENT_SILENT, BLAME_CLIENT,
                     xstrdup("the server that expired the session was running, but received nothing from the client"));
}

static void explain_expiry(struct story *s, struct session_verdict *f)
{
    struct expiry e = {.timeout_us = f->end->line.number * 1000,
                       .server = s->quorum == 1 ? f->end->author : f->end->line.peer};
    e.silence = (struct log_span){f->end->at_us - e.timeout_us, f->end->at_us};
    e.late_us = f->end->at_us - later_us(e.timeout_us / 3, REACTION_US);
    for (size_t i = 0; f->lines.all[i] < f->end; i++) {
        const struct log_record *r = f->lines.all[i];
        if (r->line.kind != LINE_RENEWED && r->line.kind != LINE_ESTABLISHED) continue;
        e.server = r->author;
        e.connected_us = r->at_us;
    }

    cite(&f->evidence, f->end);
    /* The expiry may be the last line before the next outage, and then is the bound of its begin. */
    f->outage = story_outage_in(s, e.silence.from_us - s->tick_ms * 1000 - REACTION_US, e.silence.until_us - 1);
    judge_expiry(s, f, &e);
    if (!f->text)
        give_verdict(f, CAUSE_UNKNOWN, BLAME_UNKNOWN,
                     xstrdup("the server processed no request or ping of the client within the session timeout"));
    check_verdict(s, f, e.server, e.silence.from_us);
}

/* Returns the line with which the session has expired, or NULL. A leader without a quorum still writes an expiry to its
 * transaction log. That expiry is committed in the next epoch, if the next leader has it. */
static const struct log_record *effective_expiry(const struct story *s, const struct session_verdict *f)
{
    const struct log_record *committed = first_line_of(s, f, LINE_EXPIRED);
    const struct log_record *proposed = last_line_of(s, f, LINE_EXPIRED, (struct log_span){0, FOREVER}, true);
    size_t outage = proposed ? story_outage_in(s, proposed->at_us, proposed->at_us) : 0;
    if (committed || !outage) return committed;

    /* The next leader logs it if a session that has survived ends later. */
    struct log_span later = {s->outages[outage - 1].until_us, FOREVER};
    int leader = story_leader_at(s, later.from_us);
    if (!story_log_covers(s, leader, later.from_us) || last_line_of(s, f, LINE_CLOSED, later, false)) return NULL;
    if (last_line_of(s, f, LINE_ESTABLISHED, later, false) || last_line_of(s, f, LINE_CLIENT_CONNECTED, later, false))
        return NULL;

    if (last_line_of(s, f, LINE_INVALID, later, false)) return proposed;
    return leader == proposed->author && !last_line_of(s, f, LINE_RENEWED, later, false) ? proposed : NULL;
}

/* Returns the text for a session whose end no line shows. The caller frees it. */
static char *unknown_end_text(const struct story *s, const struct session_verdict *f)
{
    /* Earlier lines cannot help if the logs of all servers cover a time at which the session existed. */
    const struct log_record *alive =
        record_earlier(first_line_of(s, f, LINE_COMMITTED), first_line_of(s, f, LINE_ESTABLISHED));
    bool has_all_lines = alive && alive->at_us >= s->complete_us;
    return xasprintf("these logs do not show when or why the session ended%s",
                     has_all_lines ? "" : ". To find out, add the earlier part of the leader's log");
}

/* Explains a session that a client has tried to continue, although no leader in the logs has expired it. */
static void explain_rejection(struct story *s, struct session_verdict *f, const struct log_record *rejected)
{
    const struct log_record *closed = first_line_of(s, f, LINE_CLOSED);
    f->end = closed && closed->at_us <= rejected->at_us + REACTION_US ? closed : rejected;
    f->outage = story_outage_in(s, f->end->at_us - SESSION_US, f->end->at_us);
    cite(&f->evidence, f->end);
    cite(&f->evidence, rejected);
    cite(&f->evidence, last_line_of(s, f, LINE_EXPIRED, (struct log_span){0, f->end->at_us}, true));

    if (f->end == closed)
        give_verdict(f, CAUSE_CLOSED_BY_OTHER, BLAME_CLIENT,
                     xstrdup("a client closed the session, and later the same or another client tried to resume it"));
    else if (!blames_frozen_client(s, f))
        give_verdict(f, CAUSE_UNKNOWN, BLAME_UNKNOWN, unknown_end_text(s, f));
    check_verdict(s, f, 0, f->end->at_us - SESSION_US);
}

/* --- all sessions --- */

static bool names_session(const struct apache_line *l)
{
    return l->has_session && l->session != 0;
}

/* Returns true if a line shows a problem of its session. */
static bool is_notable(const struct log_record *r)
{
    return r->line.kind == LINE_EXPIRED || r->line.kind == LINE_INVALID || is_of_client(r);
}

static void collect_sessions(struct story *s, int64_t wanted)
{
    const struct logs *logs = s->logs;
    size_t n = 0;
    for (size_t i = 0; i < logs->n_records; i++) n += names_session(&logs->records[i].line);
    for (size_t i = 0; i < logs->n_records; i++) {
        const struct apache_line *l = &logs->records[i].line;
        bool is_kept = n <= ALL_SESSIONS_UP_TO || is_notable(&logs->records[i]) || l->session == wanted;
        if (!names_session(l) || !is_kept || map_get(&s->sessions, (uint64_t)l->session)) continue;
        struct session_verdict *f = xcalloc(1, sizeof *f);
        f->id = l->session;
        map_put(&s->sessions, (uint64_t)f->id, f);
    }
    for (size_t i = 0; i < logs->n_records; i++) {
        const struct log_record *r = &logs->records[i];
        struct session_verdict *f = names_session(&r->line) ? map_get(&s->sessions, (uint64_t)r->line.session) : NULL;
        if (f) record_list_add(&f->lines, r);
    }
}

void story_find_sessions(struct story *s, int64_t wanted)
{
    size_t at = 0;
    collect_sessions(s, wanted);
    for (struct map_slot *slot; (slot = map_next(&s->sessions, &at));) {
        struct session_verdict *f = slot->value;
        const struct log_record *rejected =
            record_earlier(first_line_of(s, f, LINE_INVALID), record_earlier(first_line_of(s, f, LINE_CLIENT_EXPIRED),
                                                                             first_line_of(s, f, LINE_CLIENT_GAVE_UP)));
        f->end = effective_expiry(s, f);
        if (f->end)
            explain_expiry(s, f);
        else if (rejected)
            explain_rejection(s, f, rejected);
    }
}
