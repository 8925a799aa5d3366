/* Describes a disconnection of a client. */
#include "launcher/tools/postmortem/infer/disconnection.h"
#include "base/xalloc.h"

static bool has_expired(const struct disconnection *d)
{
    return d->end && d->end->line.kind != LINE_CLIENT_CONNECTED;
}

/* A client that runs detects a silence after two thirds of the timeout. */
static bool has_detected_late(const struct disconnection *d)
{
    return d->timeout_us && silence_before_us(d) > d->timeout_us;
}

/* A library that has lost its connection tries again at once. */
static bool may_have_closed(const struct disconnection *d)
{
    const struct apache_line *l = &d->last->line;
    return !d->end && l->number == LOSS_MAY_BE_OWN && l->failure == FAILURE_CLOSED;
}

/* Returns the line whose failure describes the disconnection, or NULL. */
static const struct log_record *reason_of(const struct disconnection *d)
{
    return d->attempt ? d->attempt : d->loss;
}

static enum line_failure failure_of(const struct log_record *r)
{
    bool is_timeout = r->line.kind == LINE_CLIENT_SILENCE || r->line.failure == FAILURE_SESSION_TIMEOUT;
    return is_timeout ? FAILURE_TIMEOUT : r->line.failure;
}

static void put_at(struct bytes *b, const struct story *s, const struct log_record *r)
{
    if (!s->logs->is_timeless) bytes_printf(b, " at %s", CLOCK(r->at_us));
}

static void put_reason(struct bytes *b, const struct story *s, const struct log_record *r)
{
    if (failure_of(r))
        bytes_printf(b, ": %s", r->line.kind == LINE_CLIENT_SILENCE ? "timeout" : QUOTE(s, QUOTE_FAILURE, r));
}

static void put_loss(struct bytes *b, const struct story *s, const struct disconnection *d)
{
    if (d->loss->line.kind == LINE_CLIENT_SUSPENDED) {
        bytes_printf(b, "reported that it had no connection");
        put_at(b, s, d->loss);
        return;
    }
    if (silence_before_us(d)) bytes_printf(b, "received nothing for %s, and then ", SPAN(silence_before_us(d)));
    bytes_printf(b, "lost its connection");
    if (d->lost_address) bytes_printf(b, " to %s", QUOTE(s, QUOTE_TEXT, d->lost_address));
    put_at(b, s, d->loss);
    if (!silence_before_us(d)) put_reason(b, s, d->loss);
}

static void put_attempts(struct bytes *b, const struct story *s, const struct disconnection *d)
{
    bytes_printf(b, "%s", d->loss ? ". It could not reconnect" : "could not connect");

    if (d->attempts > 1) bytes_printf(b, " in %zu attempts", d->attempts);
    bool has_span = d->attempts > 1 && d->last->at_us > d->first->at_us && !s->logs->is_timeless;
    if (has_span && !d->loss) bytes_printf(b, " from %s", CLOCK(d->first->at_us));
    if (has_span) bytes_printf(b, " until %s", CLOCK(d->last->at_us));
    if (d->tried_address)
        bytes_printf(b, "%s %s", d->attempts > 1 ? ", for example to" : " to", QUOTE(s, QUOTE_TEXT, d->tried_address));
    put_reason(b, s, d->attempt);
}

static void put_end(struct bytes *b, const struct story *s, const struct disconnection *d)
{
    struct bytes session = {0};
    bytes_printf(&session, "session");
    if (d->session) bytes_printf(&session, " %s", QUOTE(s, QUOTE_SESSION, d->first));
    if (has_expired(d)) {
        if (d->end != d->first) bytes_printf(b, ". It ");
        bytes_printf(b, "reported");
        put_at(b, s, d->end);
        bytes_printf(b,
                     d->end->line.kind == LINE_CLIENT_GAVE_UP ? " that it treated its %s as expired"
                                                              : " that its %s had expired",
                     bytes_text(&session));
    } else {
        bytes_printf(b, ". It was connected%s", d->loss ? " again" : "");
        struct short_text elapsed = elapsed_text(&s->logs->authors[d->end->author], d->end->at_us - d->first->at_us);
        if (!s->logs->is_timeless) bytes_printf(b, " after %s", elapsed.text);
        if (d->session && d->end->line.session == d->session)
            bytes_printf(b, ", and its %s survived", bytes_text(&session));
    }
    bytes_free(&session);
}

/* The meaning of each failure, if no log of a server explains it. The last row matches all. */
static const struct {
    enum line_failure failure;
    bool is_of_attempt;
    const char *meaning, *unknown;
} sides[] = {
    {FAILURE_REFUSED, true, NULL, NULL},
    {FAILURE_UNKNOWN_HOST, true, NULL, NULL},
    {FAILURE_NO_ROUTE, true, NULL, NULL},
    {FAILURE_CLOSED, true, "The other end closed the connection before a session began",
     "why the connection was closed. To find out, add the server's log. Check whether the server had a leader, had "
     "reached maxClientCnxns, expected TLS, or had older data than the client, and whether the port belongs to "
     "ZooKeeper"},
    {FAILURE_TIMEOUT, true, NULL,
     "whether the server received the connection attempts. To find out, add the server's log"},
    {FAILURE_NO_TIME, true, "The client's timeout had already expired before the client sent its first packet", NULL},
    {FAILURE_CLOSED, false, NULL, "why the connection was closed. To find out, add the server's log"},
    {FAILURE_TIMEOUT, false, NULL,
     "whether the client, the network or the server caused the timeout. To find out, check whether clients on other "
     "machines logged a timeout at the same time"},
    {FAILURE_NONE, false, NULL,
     "the state of the servers at that time. To find out, add their logs. Also read the client's earlier lines, "
     "including those of the level INFO"},
};

static void put_side(struct bytes *b, const struct story *s, const struct disconnection *d, struct finding *f)
{
    enum line_failure failure = f->failure == FAILURE_RESET ? FAILURE_CLOSED : f->failure;
    if (failure_is_of_resource(failure)) return; /* the line states the reason */

    /* An exception that is no failure of the network has its own meaning in the list of messages. */
    const struct meaning *stated = failure == FAILURE_OTHER ? record_meaning(reason_of(d)) : NULL;
    if (stated && stated->severity == MEANING_PROBLEM) {
        f->failure = FAILURE_NONE;
        return;
    }

    if (failure == FAILURE_TIMEOUT && d->was_accepted) {
        bytes_printf(b, ". The other end accepted the TCP connection, but the client processed no reply");
        return;
    }

    size_t i = 0;
    while (sides[i].failure && (sides[i].failure != failure || sides[i].is_of_attempt != (d->attempt != NULL))) i++;
    if (sides[i].meaning) bytes_printf(b, ". %s", sides[i].meaning);
    if (sides[i].unknown && !s->has_servers) f->unknown = xstrdup(sides[i].unknown);
    /* The advice for a closed connection is about attempts. */
    if (failure == FAILURE_CLOSED && !d->attempt) f->failure = FAILURE_NONE;
}

struct finding disconnection_finding(const struct story *s, const struct disconnection *d)
{
    const struct log_record *reason = reason_of(d);
    enum cause cause = d->loss || has_expired(d) ? CAUSE_CLIENT : CAUSE_NO_CONNECTION;
    if (d->pause || has_detected_late(d)) cause = CAUSE_CLIENT_FROZEN;
    struct finding f = {cause,
                        0,
                        d->first->at_us,
                        (d->end ? d->end : d->last)->at_us,
                        .client = d->first->author,
                        .session = d->session,
                        .has_expired = has_expired(d),
                        .amount_us = silence_before_us(d),
                        .failure = reason ? failure_of(reason) : FAILURE_NONE};
    int64_t silent_us = f.since_us - silence_before_us(d);
    if (f.cause != CAUSE_CLIENT_FROZEN)
        f.outage = story_outage_in(s, silent_us - s->timeout_us / 2, f.until_us + REACTION_US);
    struct bytes text = {0};
    bytes_printf(&text, "the client in %s ", s->logs->authors[f.client].files);
    if (d->pause)
        bytes_printf(&text, "was paused for %s, according to its own log. It ", SPAN(d->pause->line.number * 1000));
    if (d->loss) put_loss(&text, s, d);
    if (d->attempt) put_attempts(&text, s, d);
    /* The answer never denies a reconnection, because each library logs it in other words, or not at all. */
    if (d->end) put_end(&text, s, d);
    if (f.cause == CAUSE_CLIENT_FROZEN) {
        if (!d->pause)
            bytes_printf(&text, ". The client must have been frozen: it took longer than the whole session timeout to "
                                "detect that no reply had arrived");
    } else if (f.failure != FAILURE_UNKNOWN_HOST && times_overlap(&s->disturbed, silent_us, f.since_us)) {
        f.is_effect = true;
        f.failure = FAILURE_NONE;
    } else if (may_have_closed(d)) {
        bytes_printf(&text, ". The application closed its session, or the other end closed the connection. This client "
                            "library logs the same message in both cases");
        f.failure = FAILURE_NONE;
    } else {
        put_side(&text, s, d, &f);
    }
    f.text = bytes_text(&text);
    const struct log_record *const lines[] = {d->pause, d->first, d->loss, d->attempt, d->end};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) cite(&f.evidence, lines[i]);
    return f;
}
