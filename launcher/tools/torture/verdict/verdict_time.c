/* Rules that depend on time: the lifetime of sessions, and the service during and after faults. They use only the
 * contacts of the clients, the injected faults and the configured limits. docs/reference/promises.md states them. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/torture/verdict/verdict_rules.h"

static const size_t no_ops[] = {SIZE_MAX};

/* --- faults --- */

static bool is_in_effect(const struct history_fault *f, int64_t from_us, int64_t to_us)
{
    bool has_ended = f->ended_us != 0 && f->ended_us < from_us;
    return !f->refused && f->begun_us <= to_us && !has_ended;
}

/* Returns the servers that have had a fault at any time from from_us to to_us. */
static uint64_t impaired(const struct client_history *h, int64_t from_us, int64_t to_us)
{
    uint64_t servers = 0;
    for (size_t i = 0; i < h->n_faults; i++)
        if (is_in_effect(&h->faults[i], from_us, to_us)) servers |= h->faults[i].servers;
    return servers;
}

/* --- sessions --- */

/* The requests of one session, as far as they concern its timeout. */
struct activity {
    const struct history_contact *guarantee; /* the last request whose reply guarantees a full timeout, or NULL */
    int64_t covered_us, proven_us;
    bool has_zxid, has_close;
};

struct timing {
    const struct lines *lines;
    struct spans faults;       /* the times of the faults that affect a server */
    struct activity *sessions; /* for each session */
};

static bool has_fault(const struct timing *t, int64_t from_us, int64_t to_us)
{
    return spans_count(&t->faults, (struct span){from_us - 1, to_us}) > 0;
}

/* Finds the guarantee of each session.
 *
 * A server replies without asking the other servers. So the reply guarantees nothing if a fault may have isolated the
 * server before, or stops it before it can report the request. Only the reply that creates a session needs no report.
 */
static void find_activity(struct timing *t)
{
    const struct client_history *h = t->lines->h;
    const struct history_limits *l = &h->limits;
    for (size_t i = 0; i < h->n_ops; i++) {
        const struct history_op *o = &h->ops[i];
        t->sessions[o->session].has_close |= o->parts[0].type == OP_CLOSE_SESSION;
        t->sessions[o->session].has_zxid |= o->zxid > 0;
    }

    for (size_t i = 0; i < h->n_contacts; i++) {
        const struct history_contact *c = &h->contacts[i];
        if (!c->served) continue;
        struct activity *a = &t->sessions[c->session];

        /* The server could have reported the session as expired. */
        bool is_covered = a->guarantee && c->ended_us < a->guarantee->sent_us + h->sessions[c->session].timeout_us;
        t->lines->v->occasions[RULE_SESSION_LASTS] += c->kind == CONTACT_RECONNECT && is_covered;

        bool creates = c->kind == CONTACT_NEW_SESSION;
        if (!creates && has_fault(t, c->sent_us - l->detect_us, c->ended_us + l->report_us)) continue;

        /* The report of a request at the very end of the timeout can arrive too late. The connection then closes, so
         * a later reply proves that it has arrived in time. The reply to a connect request is such a proof itself. */
        if (creates || c->kind == CONTACT_RECONNECT)
            a->proven_us = 0;
        else if (c->ended_us + l->report_us > a->covered_us)
            a->proven_us = c->ended_us + 2 * l->report_us;

        a->covered_us = c->sent_us + h->sessions[c->session].timeout_us;
        if (c->sent_us >= a->proven_us) a->guarantee = c;
    }
}

/* Returns whether the client or a fault may have ended the session between its guarantee and ended_us. */
static bool may_be_cut_short(const struct timing *t, size_t session, int64_t ended_us)
{
    const struct client_history *h = t->lines->h;
    const struct history_session *s = &h->sessions[session];
    const struct activity *a = &t->sessions[session];
    int64_t from_us = a->guarantee->sent_us;
    if (a->has_close || s->end == HISTORY_CLOSED) return true; /* the reply to a close can be lost */

    /* A former leader reports a newer session as expired, unless the client's zxid shows that it is behind. */
    if (!a->has_zxid && has_fault(t, ended_us - h->limits.detect_us, ended_us)) return true;

    for (size_t i = 0; i < h->n_faults; i++) {
        const struct history_fault *f = &h->faults[i];
        if (f->expires == s->id && !f->refused) return true;
        if (f->hastens_time && is_in_effect(f, from_us, ended_us)) return true;
    }

    /* A server drops its local sessions in each election, also in one that follows a fault after some time. */
    return s->is_local && has_fault(t, from_us - h->limits.recover_us, ended_us);
}

/* Checks a session that has ended. Its own client can detect that, or a client that reads its ephemeral znodes. */
static void judge_expiry(const struct timing *t, size_t session)
{
    const struct client_history *h = t->lines->h;
    const struct history_session *s = &h->sessions[session];
    const struct lifetime *life = &t->lines->lifetimes[session];
    struct verdict *v = t->lines->v;

    bool is_observed = life->gone && !h->limits.has_earlier_faults && history_is_answered(&h->ops[life->gone_op]);
    int64_t ended_us = is_observed ? h->ops[life->gone_op].ended_us : INT64_MAX;
    if (s->end == HISTORY_EXPIRED) ended_us = lower_of(ended_us, s->ended_us);
    const struct history_contact *last = t->sessions[session].guarantee;
    if (ended_us == INT64_MAX || !last || may_be_cut_short(t, session, ended_us)) return;

    /* judge_leftover() would have reported the znode if it had stayed. */
    bool is_calm = !has_fault(t, s->ended_us - h->limits.recover_us, ended_us);
    v->occasions[RULE_SESSION_ENDS] += s->end == HISTORY_ABANDONED && is_calm;

    int64_t lasted_us = ended_us - last->sent_us;
    int64_t least_us = s->timeout_us - s->timeout_us * h->limits.drift_ppm / 1000000;
    if (!verdict_fails(v, RULE_SESSION_LASTS, lasted_us >= least_us)) return;
    verdict_add(v, RULE_SESSION_LASTS, (size_t[]){is_observed ? life->gone_op : NO_OP, NO_OP},
                "the session 0x%" PRIx64 " of c%d has a timeout of %" PRId64 " ms, but expired only %" PRId64
                " ms after the client sent a request (which zoo%d answered)",
                (uint64_t)s->id, s->client, s->timeout_us / 1000, lasted_us / 1000, last->server);
}

/* Checks a read that has returned an ephemeral znode. Each new leader restarts the timeout of a session, so the time
 * begins again after each fault and in each epoch. */
static void judge_leftover(const struct timing *t, size_t op)
{
    const struct client_history *h = t->lines->h;
    const struct history_op *o = &h->ops[op];
    const struct history_part *p = &o->parts[0];
    const struct history_session *owner = lines_session(t->lines, p->stat.ephemeral_owner);
    if (!owner || owner->end == HISTORY_LIVES || owner->timeout_us == 0) return;

    const struct history_limits *l = &h->limits;
    int64_t latest_us = owner->timeout_us + owner->timeout_us * 2 * l->drift_ppm / 1000000 + l->expire_us;
    int64_t since_us = o->begun_us - latest_us;
    if (owner->ended_us > since_us || has_fault(t, since_us - l->recover_us, o->ended_us)) return;

    size_t first_of_epoch = sorted_upto(&t->lines->floors, zxid_make(zxid_epoch(o->zxid), 0) - 1);
    if (h->ops[h->answers[first_of_epoch]].ended_us > since_us) return;
    verdict_add(t->lines->v, RULE_SESSION_ENDS, (size_t[]){op, SIZE_MAX},
                "%s still exists %" PRId64
                " ms after the client that owns it abandoned its session; the session timeout is %" PRId64 " ms",
                p->path, (o->begun_us - owner->ended_us) / 1000, owner->timeout_us / 1000);
}

/* --- timestamps --- */

/* Checks an acknowledged write before the first fault, which may change a server's time of day. */
static void judge_timestamps(struct verdict *v, const struct client_history *h, size_t op)
{
    /* A busy server may read its clock some time before it reads the request. */
    enum { EARLY_MS = 2000, LATE_MS = 200 };
    const struct history_op *o = &h->ops[op];
    if (h->wall_offset_us == 0 || (h->n_faults > 0 && h->faults[0].begun_us <= o->ended_us)) return;

    int64_t sent_ms = (o->begun_us + h->wall_offset_us) / 1000, ended_ms = (o->ended_us + h->wall_offset_us) / 1000;
    struct range allowed = {sent_ms - EARLY_MS, ended_ms + LATE_MS};
    for (const struct history_part *p = o->parts; p < o->parts + o->n_parts; p++) {
        if (p->has_stat && verdict_fails(v, RULE_TIMESTAMPS, range_contains(allowed, p->stat.mtime)))
            verdict_add(v, RULE_TIMESTAMPS, (size_t[]){op, NO_OP},
                        "%s has mtime %" PRId64 ", but was written between %" PRId64 " and %" PRId64, p->path,
                        p->stat.mtime, sent_ms, ended_ms);
    }
}

/* --- service --- */

enum { WHOLE_ENSEMBLE = -1, PARTS = 4 };

/* An outage is a violation if it lasts for PARTS times this duration. */
static int64_t outage_part_us(const struct client_history *h)
{
    return h->limits.recover_us / (PARTS - 1) + 1;
}

/* Returns whether a client has waited in vain for one of these servers, at some time from from_us to to_us. */
static bool has_failed_contact(const struct client_history *h, uint64_t servers, int64_t from_us, int64_t to_us)
{
    for (size_t i = 0; i < h->n_contacts; i++) {
        const struct history_contact *c = &h->contacts[i];
        bool overlaps = c->ended_us >= from_us && c->sent_us <= to_us;
        if (overlaps && !c->served && (servers & history_server_bit(c->server))) return true;
    }
    return false;
}

/* Checks a period without service. The period is a violation if the faults do not explain it, and if clients have kept
 * trying: in each third of the time that a recovery may take, and once more after that time. */
static bool judge_outage(struct verdict *v, const struct client_history *h, int server, int64_t from_us, int64_t to_us)
{
    const struct history_limits *l = &h->limits;
    int64_t part_us = outage_part_us(h);
    bool whole = server == WHOLE_ENSEMBLE;

    for (int64_t at_us = from_us; at_us + PARTS * part_us <= to_us; at_us += part_us) {
        /* One server can depend on a faulty one, for example an observer on its follower. */
        uint64_t faulty = impaired(h, at_us, at_us + PARTS * part_us);
        if (__builtin_popcountll(faulty) > (whole ? l->tolerated : 0)) continue;

        uint64_t asked = whole ? ~faulty : history_server_bit(server);
        int tried = 0;
        while (tried < PARTS && has_failed_contact(h, asked, at_us + tried * part_us, at_us + (tried + 1) * part_us))
            tried++;
        if (tried < PARTS) continue;

        double began = (double)(at_us - h->zero_us) / 1e6, lasted = (double)(to_us - at_us) / 1e6;
        if (whole)
            verdict_add(
                v, RULE_MAJORITY_SERVES, no_ops,
                "no write succeeded for %.1f s, starting at %.1f s, although faults affected only %d of the servers",
                lasted, began, __builtin_popcountll(faulty));
        else
            verdict_add(v, RULE_SERVES_AGAIN, no_ops, "zoo%d served no client for %.1f s, starting at %.1f s", server,
                        lasted, began);
        return true;
    }
    return false;
}

/* Checks the periods between the replies of one server, or between the acknowledged writes of the whole ensemble.
 * Returns true after the first violation. */
static bool judge_service(struct verdict *v, const struct client_history *h, int server)
{
    int64_t since_us = h->contacts[0].sent_us;
    for (size_t i = 0; i < h->n_contacts; i++) {
        const struct history_contact *c = &h->contacts[i];
        bool counts = server == WHOLE_ENSEMBLE ? c->kind == CONTACT_WRITE : c->server == server;
        if (!c->served || !counts) continue;
        if (judge_outage(v, h, server, since_us, c->ended_us)) return true;
        since_us = c->ended_us;
    }
    return judge_outage(v, h, server, since_us, h->contacts[h->n_contacts - 1].ended_us);
}

/* Counts the periods in which judge_outage() would have reported an outage of the ensemble beside a faulty minority. */
static void count_lasting_faults(struct verdict *v, const struct client_history *h)
{
    int64_t part_us = outage_part_us(h), end_us = h->contacts[h->n_contacts - 1].ended_us;
    for (int64_t at_us = h->contacts[0].sent_us; at_us + PARTS * part_us <= end_us; at_us += part_us) {
        int faulty = __builtin_popcountll(impaired(h, at_us, at_us + PARTS * part_us));
        v->occasions[RULE_MAJORITY_SERVES] += faulty > 0 && faulty <= h->limits.tolerated;
    }
}

void judge_times(const struct lines *l)
{
    const struct client_history *h = l->h;
    struct verdict *v = l->v;
    if (h->limits.recover_us == 0 || h->n_contacts == 0) return;

    struct timing t = {.lines = l, .sessions = xcalloc(h->n_sessions + 1, sizeof *t.sessions)};
    for (size_t i = 0; i < h->n_faults; i++) {
        const struct history_fault *f = &h->faults[i];
        if (f->servers && !f->refused)
            spans_add(&t.faults, (struct span){f->begun_us - 1, f->ended_us ? f->ended_us : INT64_MAX});
    }
    spans_sort(&t.faults);
    find_activity(&t);

    for (size_t i = 0; i < h->n_sessions; i++) judge_expiry(&t, i);
    for (size_t i = 0; i < h->n_ops && !h->limits.has_earlier_faults; i++) {
        const struct history_op *o = &h->ops[i];
        if (o->outcome != HISTORY_OK || o->zxid <= 0) continue;
        if (o->n_parts == 1 && o->parts[0].has_stat) judge_leftover(&t, i);
        if (history_is_write(o)) judge_timestamps(v, h, i);
    }
    spans_free(&t.faults);
    free(t.sessions);

    count_lasting_faults(v, h);
    /* An outage of the ensemble is one of each server, and is reported once. */
    if (judge_service(v, h, WHOLE_ENSEMBLE)) return;
    uint64_t judged = 0;
    for (size_t i = 0; i < h->n_contacts; i++) {
        const struct history_contact *c = &h->contacts[i];
        if (c->served || (judged & history_server_bit(c->server))) continue;
        judged |= history_server_bit(c->server);
        judge_service(v, h, c->server);
    }
}
