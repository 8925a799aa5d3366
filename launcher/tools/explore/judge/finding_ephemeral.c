/* Checks the ephemeral znodes of a run: the registrations that the command keeps until its end, and the locks that it
 * releases. They are deleted with their sessions, so the requests are the evidence. Pure. */
#include "launcher/tools/explore/judge/finding.h"
#include "wire/proto.h"

enum { REACTION_US = 300 * 1000 }; /* a client needs this time to act on a new session */

bool finding_creates_ephemeral(const struct request_log *l, const struct logged *r, bool only_lasting)
{
    for (const struct logged_ephemeral *x = l->ephemerals; x && x < l->ephemerals + l->n_ephemerals; x++)
        if (&l->list[x->at] == r && !(only_lasting && x->released)) return true;
    return false;
}

/* --- a missing znode --- */

/* Returns true if the last process of a run keeps this znode until the end. */
static bool is_kept(const struct request_log *l, const struct logged_ephemeral *x)
{
    return !x->released && x->at >= l->restart && !l->sessions[x->session - 1].expired;
}

/* Returns a kept znode with this pattern, or NULL. */
static const struct logged_ephemeral *find_kept(const struct request_log *l, const char *pattern)
{
    for (const struct logged_ephemeral *x = l->ephemerals; x && x < l->ephemerals + l->n_ephemerals; x++)
        if (is_kept(l, x) && strcmp(x->pattern, pattern) == 0) return x;
    return NULL;
}

/* Returns true if the session of a znode has expired, or must expire because the whole command was started again. */
static bool is_orphan(const struct request_log *l, const struct logged_ephemeral *x, bool has_run_again)
{
    return l->sessions[x->session - 1].expired || (has_run_again && x->at < l->restart);
}

/* Returns true if all such znodes end with their sessions. */
static bool has_lost_ephemeral(const struct request_log *l, const char *pattern, bool has_run_again)
{
    for (const struct logged_ephemeral *x = l->ephemerals; x && x < l->ephemerals + l->n_ephemerals; x++)
        if ((x->released || !is_orphan(l, x, has_run_again)) && strcmp(x->pattern, pattern) == 0) return false;
    return true;
}

/* Returns true if the owner of a znode, or its successor, has sent several requests for it since this index. */
static bool looks_repeatedly(const struct request_log *l, const struct logged_ephemeral *x, size_t from)
{
    enum { LOOKS = 3 };
    size_t looks = 0;
    for (const struct logged *r = l->list + from; r < l->list + l->n && looks < LOOKS; r++)
        if (!r->is_event && logged_concerns(r, x->pattern))
            looks += r->session == x->session || logged_by_successor(l, &l->list[x->at], r);
    return looks == LOOKS;
}

bool finding_has_new_session(const struct request_log *l)
{
    for (const struct logged_session *s = l->sessions; s && s < l->sessions + l->n_sessions; s++)
        if (s->is_new && !s->expired) return true;
    return false;
}

/* Returns true if the command keeps such a znode without a fault, but has none at the end of this run. A client that
 * checks its znode regularly would create it again at one of its next checks. */
static bool is_missing(const struct request_log *l, const struct logged_ephemeral *x, const struct baseline *usual,
                       bool has_run_again)
{
    if (!has_lost_ephemeral(l, x->pattern, has_run_again)) return false;
    bool may_check = !has_run_again && finding_has_new_session(l) && !looks_repeatedly(l, x, l->hit);
    for (const struct request_log *u = usual->logs; u < usual->logs + usual->n_logs; u++) {
        const struct logged_ephemeral *kept = find_kept(u, x->pattern);
        if (!kept || (may_check && looks_repeatedly(u, kept, 0))) return false;
    }
    return !baseline_ignores(usual, x->pattern) && (!has_run_again || find_kept(&usual->twice->log, x->pattern));
}

/* Returns true if each run without a fault has a pause, in which the command could create its znodes again. */
static bool has_pause(const struct baseline *usual)
{
    for (const struct request_log *u = usual->logs; u < usual->logs + usual->n_logs; u++) {
        bool pauses = false;
        for (size_t i = 0; i < u->n && !pauses; i++) pauses = logged_pauses(u, &u->list[i]);
        if (!pauses) return false;
    }
    return true;
}

/* Returns true if a client has had the time to act on its new session, or to open one after the server has rejected
 * the old one. */
static bool has_time_to_react(const struct request_log *l)
{
    enum { NEW_SESSION_US = 2000 * 1000 };
    if (!finding_has_new_session(l)) return l->attempt_us && l->ended_us - l->attempt_us >= NEW_SESSION_US;
    for (const struct logged_session *s = l->sessions; s < l->sessions + l->n_sessions; s++) {
        int64_t lasted_us = (s->closed_us ? s->closed_us : l->ended_us) - s->opened_us;
        if (s->is_new && !s->expired && lasted_us >= REACTION_US) return true;
    }
    return false;
}

/* Returns true if the session of the point usually ends directly after its request, so that it needs no znode. */
static bool is_at_end(const struct point *p, const struct request_log *usual)
{
    const struct logged *r = request_log_find(usual, p->name, p->nth);
    return r && !logged_pauses(usual, r) && (!r->next || usual->list[r->next].op == OP_CLOSE_SESSION);
}

static struct registration check_missing(const struct evidence *e, const struct baseline *usual)
{
    const struct request_log *l = &e->log;
    bool has_run_again = l->restart && usual->twice;
    for (const struct logged_ephemeral *x = l->ephemerals; x && x < l->ephemerals + l->n_ephemerals; x++) {
        if (!is_missing(l, x, usual, has_run_again)) continue;
        bool is_service = l->sessions[x->session - 1].client == CLIENT_SERVICE;
        if (!is_service && !e->killed && is_at_end(e->point, &usual->logs[0])) continue;
        if (!has_run_again && !is_service && !has_pause(usual)) return (struct registration){.uncompared = x->pattern};
        if (has_run_again || has_time_to_react(l))
            return (struct registration){.flaw = REGISTRATION_MISSING, .pattern = x->pattern};
        return (struct registration){.gap = e->killed ? GAP_NONE : GAP_NOT_REGISTERED};
    }
    return (struct registration){0};
}

/* --- a wrong znode --- */

/* Returns the number of kept znodes with this pattern, of one session or, if that is 0, of all. */
static size_t count_kept(const struct request_log *l, const char *pattern, int session)
{
    size_t n = 0;
    for (const struct logged_ephemeral *x = l->ephemerals; x && x < l->ephemerals + l->n_ephemerals; x++)
        n += is_kept(l, x) && (session == 0 || x->session == session) && strcmp(x->pattern, pattern) == 0;
    return n;
}

/* Returns true if the client has lost the reply for this znode, and has created a further one. */
static bool is_duplicate(const struct request_log *l, const struct logged_ephemeral *x, const struct baseline *usual)
{
    bool is_extra = l->list[x->at].lost && count_kept(l, x->pattern, x->session) > 1;
    for (const struct request_log *u = usual->logs; u < usual->logs + usual->n_logs && is_extra; u++)
        is_extra = count_kept(u, x->pattern, 0) > 0 && count_kept(u, x->pattern, 0) < count_kept(l, x->pattern, 0);
    return is_extra;
}

/* Returns true if a request has given the znode data. */
static bool gets_data(const struct request_log *l, const struct logged_ephemeral *x)
{
    struct request_part op;
    for (const struct logged *r = l->list + x->at; r < l->list + l->n; r++)
        for (struct logged_ops ops = logged_ops(r); r->writes && logged_op_next(&ops, &op);)
            if (op.data.len > 0 && slice_equal(op.path, slice_str(x->path))) return true;
    return false;
}

/* Returns true if the client has created a znode again, and has left it without its usual data although it had the
 * time. Other data are no flaw, because they often contain a process id or a time. */
static bool is_left_empty(const struct request_log *l, const struct logged_ephemeral *x, const struct baseline *usual)
{
    const struct logged_session *s = &l->sessions[x->session - 1];
    bool had_time = s->closed_us || l->ended_us - l->list[x->at].at_us >= REACTION_US;
    if (!s->is_new || !had_time || gets_data(l, x)) return false;
    const struct logged_ephemeral *kept = find_kept(&usual->logs[0], x->pattern);
    return kept && gets_data(&usual->logs[0], kept);
}

static struct registration check_kept(const struct evidence *e, const struct baseline *usual)
{
    const struct request_log *l = &e->log;
    for (const struct logged_ephemeral *x = l->ephemerals; x && x < l->ephemerals + l->n_ephemerals; x++) {
        if (!is_kept(l, x) || baseline_ignores(usual, x->pattern)) continue;
        if (is_duplicate(l, x, usual)) return (struct registration){.flaw = REGISTRATION_TWICE, .pattern = x->pattern};
        if (is_left_empty(l, x, usual)) return (struct registration){.flaw = REGISTRATION_EMPTY, .pattern = x->pattern};
    }
    return (struct registration){0};
}

/* --- a znode that is not deleted --- */

/* Returns the longest time for which a znode with this pattern exists without a fault. Returns -1 unless those runs
 * create such znodes and delete all of them. */
static int64_t usual_lifetime_us(const struct baseline *usual, const char *pattern)
{
    int64_t longest = -1;
    for (const struct request_log *u = usual->logs; u < usual->logs + usual->n_logs; u++)
        for (const struct logged_ephemeral *x = u->ephemerals; x && x < u->ephemerals + u->n_ephemerals; x++) {
            if (strcmp(x->pattern, pattern) != 0) continue;
            if (!x->released) return -1;
            int64_t us = u->list[x->released].at_us - u->list[x->at].at_us;
            if (us > longest) longest = us;
        }
    return longest;
}

/* Returns true if the server has received a delete of this znode. */
static bool is_deleted(const struct evidence *e, const struct logged_ephemeral *x)
{
    const struct request_log *l = &e->log;
    struct request_part op;
    for (const struct logged *r = l->list + x->released; x->released && r < l->list + l->n; r++) {
        if (r->lost && fault_effect(e->point->fault) == LOSES_REQUEST) continue;
        for (struct logged_ops ops = logged_ops(r); logged_op_next(&ops, &op);)
            if (op.op == OP_DELETE && slice_equal(op.path, slice_str(x->path))) return true;
    }
    return false;
}

/* Returns true if the session of a znode has lost its connection while it owned the znode, and has reconnected. */
static bool has_survived_fault(const struct request_log *l, const struct logged_ephemeral *x)
{
    const struct logged_session *s = &l->sessions[x->session - 1];
    return x->at >= l->restart && !s->expired && s->connected_us > l->list[x->at].at_us;
}

/* Returns the time for which a session has worked after its reconnect, or -1 if its only request was `close`. A service
 * works until the end of the run, even without a request. */
static int64_t work_after_reconnect_us(const struct request_log *l, int session)
{
    const struct logged_session *s = &l->sessions[session - 1];
    if (!s->closed && s->client == CLIENT_SERVICE) return l->ended_us - s->connected_us;
    for (size_t at = s->last; at-- > 0 && l->list[at].at_us >= s->connected_us;) {
        const struct logged *r = &l->list[at];
        if (r->session == session && finding_is_of_program(r)) return r->at_us - s->connected_us;
    }
    return s->closed ? -1 : 0;
}

/* Searches for a znode that the command usually deletes, but has kept since the fault. A client may repeat its delete
 * in the background. If it has not sent the delete yet, it also gets the time to repeat its work under the lock. */
static struct registration check_deletes(const struct evidence *e, const struct baseline *usual)
{
    enum { RETRY_US = 1000 * 1000, LIFETIMES = 3 };
    const struct request_log *l = &e->log;
    struct registration found = {0};
    for (const struct logged_ephemeral *x = l->ephemerals; x && x < l->ephemerals + l->n_ephemerals; x++) {
        if (!has_survived_fault(l, x) || is_deleted(e, x) || baseline_ignores(usual, x->pattern)) continue;
        int64_t lifetime_us = usual_lifetime_us(usual, x->pattern), work_us = work_after_reconnect_us(l, x->session);
        if (lifetime_us < 0 || work_us < 0) continue;
        if (work_us >= RETRY_US + (x->released ? 0 : LIFETIMES * lifetime_us))
            return (struct registration){.flaw = REGISTRATION_NOT_DELETED, .pattern = x->pattern};
        found.gap = GAP_STILL_HELD;
    }
    return found;
}

/* --- all znodes --- */

struct registration registration_check(const struct evidence *e, const struct baseline *usual)
{
    static struct registration (*const checks[])(const struct evidence *,
                                                 const struct baseline *) = {check_missing, check_kept, check_deletes};
    struct registration found = {0};
    for (size_t i = 0; i < sizeof checks / sizeof *checks; i++) {
        struct registration one = checks[i](e, usual);
        if (one.pattern) return one;
        if (found.gap == GAP_NONE) found.gap = one.gap;
        if (!found.uncompared) found.uncompared = one.uncompared;
    }
    return found;
}
