/* The rules for a client that does not renew or release the state of its session or process. See aftermath.h. Pure. */
#include "launcher/tools/explore/judge/aftermath.h"
#include "wire/proto.h"

static size_t index_of(const struct request_log *l, const struct logged *r)
{
    return (size_t)(r - l->list);
}

/* Returns true if a session has created this znode until the request with this index, and has not deleted it. */
static bool exists_at(const struct logged_ephemeral *x, size_t at)
{
    return x->at <= at && (!x->released || x->released > at);
}

/* --- locks --- */

static struct slice parent_of(const char *path)
{
    return slice_of(path, (size_t)(strrchr(path, '/') ? strrchr(path, '/') - path : 0));
}

/* Returns true if a session has joined the queue of a lock with this znode: the znode is sequential, and the session
 * has then listed its parent. */
static bool is_in_queue(const struct request_log *l, const struct logged_ephemeral *x)
{
    if (!logged_creates_sequential(&l->list[x->at], true)) return false;
    for (size_t at = l->list[x->at].next; at; at = l->list[at].next)
        if (l->list[at].op == OP_GET_CHILDREN && pattern_is_parent(logged_path(&l->list[at]), slice_str(x->path)))
            return true;
    return false;
}

/* Returns true if another session has succeeded the owner of this znode. It has created the same znode, or it was in
 * the same queue after the fault. A new session is probably that of the owner, unless it joins the queue while the
 * owner may still be cut off. */
static bool is_taken_over(const struct aftermath *a, const struct logged_ephemeral *lock)
{
    const struct request_log *l = a->log;
    size_t hit = index_of(l, a->hit);
    for (const struct logged_ephemeral *x = l->ephemerals; x < l->ephemerals + l->n_ephemerals; x++) {
        bool is_new = l->sessions[x->session - 1].is_new;
        if (x->session == lock->session || (x->released && x->released <= hit)) continue;
        if (x->at > hit && strcmp(x->path, lock->path) == 0 && !is_new) return true;
        if (is_new && !fault_has(a->fault, POINT_IS_LONG)) continue;
        bool is_behind = x->at > lock->at && slice_equal(parent_of(x->path), parent_of(lock->path));
        if (is_behind && l->sessions[x->session - 1].last > hit && is_in_queue(l, lock) && is_in_queue(l, x))
            return true;
    }
    return false;
}

/* The client owned a lock when its session expired, and another client has got that lock. */
bool rule_two_owners(const struct aftermath *a, struct mistake *m)
{
    const struct request_log *l = a->log;
    bool has_worked_on = a->judgement->result == RESULT_FAILED || a->judgement->differences.n > 0;
    if (fault_effect(a->fault) != LOSES_SESSION || !has_worked_on) return false;

    size_t at = index_of(l, a->hit);
    const struct logged *watch = finding_open_watch(l, a->hit->session, at + 1, true);
    m->cause = CAUSE_TWO_OWNERS;
    for (const struct logged_ephemeral *x = l->ephemerals; x && x < l->ephemerals + l->n_ephemerals; x++) {
        if (x->session != a->hit->session || !exists_at(x, at)) continue;
        bool is_queued = watch && !slice_equal(logged_path(watch), slice_str(x->path)) &&
                         pattern_is_parent(parent_of(x->path), logged_path(watch));
        m->request = &l->list[x->at];
        if (!is_queued && is_taken_over(a, x)) return true;
    }
    return false;
}

/* The fault has hit the work under a lock, and its session now waits for the znode of that lock. */
bool rule_own_lock(const struct aftermath *a, struct mistake *m)
{
    const struct request_log *l = a->log;
    const struct logged *watch = finding_open_watch(l, a->hit->session, l->n, true);
    if (a->judgement->result != RESULT_HUNG || !watch) return false;

    m->cause = CAUSE_OWN_LOCK;
    for (const struct logged_ephemeral *x = l->ephemerals; x && x < l->ephemerals + l->n_ephemerals; x++) {
        bool is_own = x->session == a->hit->session && !x->released;
        if (!is_own || !slice_equal(logged_path(watch), slice_str(x->path))) continue;
        struct slice queue = parent_of(x->path), path = logged_path(a->hit);
        bool is_of_lock = slice_equal(queue, path) || pattern_is_parent(queue, path);
        return x->at < index_of(l, a->hit) && !is_of_lock && is_in_queue(l, x);
    }
    return false;
}

/* The client has not deleted an ephemeral znode, although it has received the reply to its create. */
bool rule_kept_lock(const struct aftermath *a, struct mistake *m)
{
    const struct judgement *j = a->judgement;
    if (j->registration.flaw != REGISTRATION_NOT_DELETED) return false;
    m->cause = CAUSE_KEPT_LOCK;
    return a->hit->op != OP_CREATE || !logged_concerns(a->hit, j->registration.pattern);
}

/* The delete of an ephemeral znode has failed and is not repeated, and another session then finds that znode. */
bool rule_dropped_release(const struct aftermath *a, struct mistake *m)
{
    const struct request_log *l = a->log;
    if (!a->failed || a->failed->op != OP_DELETE || a->is_applied || aftermath_repetition(a)) return false;

    m->cause = CAUSE_KEPT_LOCK;
    for (const struct logged_ephemeral *x = l->ephemerals; x && x < l->ephemerals + l->n_ephemerals; x++) {
        bool is_kept = x->session == a->hit->session && !l->sessions[x->session - 1].expired;
        if (!is_kept || !logged_concerns(a->failed, x->pattern)) continue;
        for (const struct logged *r = a->hit + 1; r < a->end; r++)
            if (r->session != x->session && logged_concerns(r, x->pattern)) return true;
    }
    return false;
}

/* --- ephemeral znodes --- */

/* Returns the client's last request after the fault, or NULL. */
static const struct logged *last_request(const struct aftermath *a)
{
    const struct logged *last = NULL;
    for (const struct logged *r = aftermath_next(a, a->hit); r; r = aftermath_next(a, r)) last = r;
    return last;
}

/* Returns true if the client's last request concerns this znode, or lists it. */
static bool stops_at(const struct aftermath *a, const struct logged_ephemeral *x)
{
    const struct logged *last = last_request(a);
    if (!last) return false;
    return logged_concerns(last, x->pattern) || pattern_is_parent(slice_str(logged_place(last)), slice_str(x->pattern));
}

static bool is_created_after(const struct request_log *l, const char *pattern, size_t at)
{
    for (const struct logged_ephemeral *x = l->ephemerals; x < l->ephemerals + l->n_ephemerals; x++)
        if (x->at > at && strcmp(x->pattern, pattern) == 0) return true;
    return false;
}

/* A new session has seen a znode of the old one, and has not replaced it after the end of that session. A new process
 * that stops at another znode has another problem. */
bool rule_old_ephemeral(const struct aftermath *a, struct mistake *m)
{
    const struct request_log *l = a->log;
    size_t at = index_of(l, a->hit);
    if (!l->has_seen || a->judgement->differences.n > 0) return false;

    m->cause = CAUSE_OLD_EPHEMERAL;
    if (a->judgement->registration.pattern) return true;
    for (const struct logged_ephemeral *x = l->ephemerals; x && x < l->ephemerals + l->n_ephemerals; x++) {
        bool is_replaced = !l->lingers && is_created_after(l, x->pattern, at);
        if (exists_at(x, at) && !is_replaced && (!a->evidence->killed || stops_at(a, x))) return true;
    }
    return false;
}

/* A session has ended with its ephemeral znode, and no session creates that znode again with its data. */
bool rule_lost_ephemeral(const struct aftermath *a, struct mistake *m)
{
    const struct request_log *l = a->log;
    const struct registration *checked = &a->judgement->registration;
    bool is_flawed = checked->flaw == REGISTRATION_MISSING || checked->flaw == REGISTRATION_EMPTY;
    size_t at = index_of(l, a->hit);
    if (!fault_has(a->fault, POINT_ENDS_SESSION)) return false;

    m->cause = CAUSE_LOST_SESSION;
    for (const struct logged_ephemeral *x = l->ephemerals; x && x < l->ephemerals + l->n_ephemerals; x++) {
        m->request = &l->list[x->at];
        if (is_flawed && strcmp(x->pattern, checked->pattern) == 0) return true;

        /* After an outage, the server still has the session that its client has given up. */
        bool is_given_up = fault_has(a->fault, POINT_HITS_ALL) && finding_has_new_session(l);
        bool has_ended = l->sessions[x->session - 1].expired || is_given_up;
        bool is_lost = has_ended && exists_at(x, at) && !is_created_after(l, x->pattern, at);
        if (is_lost && a->evidence->exit != 0 && !a->evidence->killed) return true;
    }
    return false;
}

/* The lost znode is a lock, and no registration: without a fault, the program competes for it and releases it. */
bool rule_expired_lock(const struct aftermath *a, struct mistake *m)
{
    const struct request_log *usual = &a->usual->logs[0];
    if (a->judgement->result != RESULT_FAILED || !rule_lost_ephemeral(a, m)) return false;

    /* If its last request lists the queue, the client has not continued its work. It waits without a znode. */
    const struct logged *last = last_request(a);
    if (last && last->op == OP_GET_CHILDREN && pattern_is_parent(logged_path(last), logged_path(m->request)))
        return false;

    bool competes = false, releases = false;
    for (const struct logged *r = usual->list; r < usual->list + usual->n; r++) {
        if (!finding_is_of_program(r) || !logged_concerns(r, logged_place(m->request))) continue;
        bool joins_queue = logged_creates_sequential(r, true) && usual->list[r->next].op == OP_GET_CHILDREN;
        competes |= joins_queue || logged_error(r) == ZK_NODE_EXISTS;
        releases |= r->op == OP_DELETE;
    }
    m->cause = CAUSE_EXPIRED_LOCK;
    return competes && releases;
}

/* --- watches --- */

/* Returns true if the server has applied a write since the fault that the watch of this read would report. */
static bool misses_change(const struct aftermath *a, const struct logged *watch)
{
    for (const struct logged *r = a->hit; r < a->end; r++)
        if (logged_succeeded(r) && logged_changes(r, watch)) return true;
    return false;
}

/* Returns true if a client watches the znode again after the fault. If the server had this watch, the client's library
 * may have renewed it, which only its event shows. */
static bool is_renewed(const struct aftermath *a, const struct logged *watch, bool was_open)
{
    int session = was_open ? watch->session : a->hit->session; /* a failed read may be that of another run */
    for (const struct logged *r = a->hit + 1; r < a->end; r++) {
        if (r->session != session && !logged_by_successor(a->log, a->hit, r)) continue;
        bool shows_watch = r->is_event ? was_open : logged_watches(r, false);
        if (shows_watch && logged_concerns(r, logged_place(watch))) return true;
    }
    return false;
}

/* Returns true if this read has set a watch that had not fired when the fault began. */
static bool is_open_at_fault(const struct aftermath *a, const struct logged *r)
{
    bool is_affected = r->session == a->hit->session || fault_has(a->fault, POINT_HITS_ALL);
    if (!is_affected || !logged_watches(r, false) || finding_is_of_library(r)) return false;
    for (size_t at = r->next; at && a->log->list + at < a->hit; at = a->log->list[at].next)
        if (a->log->list[at].is_event && logged_concerns(&a->log->list[at], logged_place(r))) return false;
    return true;
}

/* Returns the read that has failed to set a watch, or NULL. If the event for a write arrives and its reply is lost, the
 * read that usually follows the event fails as well. */
static const struct logged *failed_watch(const struct aftermath *a)
{
    bool is_behind_event = a->is_applied && a->twin && a->log->list[a->hit->next].is_event;
    const struct logged *read = is_behind_event ? session_next_request(a->twin_log, a->twin) : a->failed;
    return read && logged_watches(read, false) ? read : NULL;
}

/* A watch was open at the fault, or its read has failed. Its znode changes, and the client gets no event. */
bool rule_lost_watch(const struct aftermath *a, struct mistake *m)
{
    if (!fault_has(a->fault, POINT_DISCONNECTS)) return false;
    bool has_expired = fault_effect(a->fault) == LOSES_SESSION;
    m->cause = has_expired ? CAUSE_LOST_SESSION : CAUSE_LOST_WATCH;

    for (const struct logged *r = a->hit + 1; r-- > a->log->list;) {
        if (!is_open_at_fault(a, r)) continue;
        bool has_lost_event = a->hit->is_event && logged_concerns(a->hit, logged_place(r));
        m->request = r;
        if ((has_lost_event || misses_change(a, r)) && !is_renewed(a, r, true)) return true;
    }

    /* The read that sets or renews a watch has failed. If the server has not received it, only a change shows that. */
    const struct logged *read = failed_watch(a);
    if (!read) return false;
    m->request = read;
    return (a->is_received || misses_change(a, read)) && !is_renewed(a, read, false);
}

/* --- connections --- */

/* The client has paused for long directly after its connection broke. */
bool rule_slow_reconnect(const struct aftermath *a, struct mistake *m)
{
    const struct stall *s = &a->judgement->stall;
    m->cause = CAUSE_SLOW_RECONNECT;
    return s->is_disconnected && (s->after->back_us || !fault_has(a->fault, POINT_ENDS_SESSION));
}

/* The client sends nothing after an outage that is longer than its retries. */
bool rule_gave_up(const struct aftermath *a, struct mistake *m)
{
    m->cause = CAUSE_GAVE_UP;
    return fault_has(a->fault, POINT_OUTLASTS_RETRIES) && !aftermath_next(a, a->hit);
}

/* The session has expired, and the client waits without opening a new one. */
bool rule_no_new_session(const struct aftermath *a, struct mistake *m)
{
    bool waits = a->judgement->result == RESULT_HUNG || a->judgement->stall.after;
    if (fault_effect(a->fault) != LOSES_SESSION || !waits) return false;

    /* A new session counts even if it has expired since then, because its client has left it. */
    m->cause = CAUSE_NO_NEW_SESSION;
    for (size_t i = 0; i < a->log->n_sessions; i++)
        if (a->log->sessions[i].is_new && a->log->sessions[i].opened_us > a->hit->at_us) return false;
    return true;
}

/* --- a killed process --- */

/* Returns the write that the killed process would have made next, or NULL. */
static const struct logged *write_after_kill(const struct aftermath *a)
{
    return a->evidence->killed && a->twin ? session_next_write(a->twin_log, a->twin) : NULL;
}

static bool is_made_after_kill(const struct aftermath *a, const struct logged *write)
{
    for (const struct logged *r = a->hit + 1; r < a->end; r++)
        if (requests_are_alike(r, write) && logged_succeeded(r)) return true;
    return false;
}

/* The other processes of the command have continued without the killed one. */
bool rule_no_takeover(const struct aftermath *a, struct mistake *m)
{
    m->cause = CAUSE_NO_TAKEOVER;
    return a->evidence->killed && !a->log->restart;
}

/* The new process has completed the work, and the test that called the service has failed. */
bool rule_repeated_call(const struct aftermath *a, struct mistake *m)
{
    const struct evidence *e = a->evidence;
    const struct logged *next = write_after_kill(a);
    bool has_failed_caller = a->judgement->result == RESULT_FAILED && e->has_service && !e->of_service;
    m->cause = CAUSE_REPEATED_CALL;
    return has_failed_caller && !a->judgement->stall.after && next && is_made_after_kill(a, next);
}

/* The last request of the new process is a write that fails because the killed one has made it. */
bool rule_left_behind(const struct aftermath *a, struct mistake *m)
{
    const struct logged *last = last_request(a);
    if (!a->evidence->killed || !last || !last->writes || logged_error(last) == 0) return false;

    m->cause = CAUSE_LEFT_BEHIND;
    m->request = last;
    for (const struct logged *r = a->log->list; r <= a->hit; r++)
        if (requests_are_alike(r, last) && logged_succeeded(r)) return true;
    return false;
}

/* The process was killed between two writes. The new one skips the second, or makes both again and changes the data.
 * An ephemeral znode ends with its session, so its creation is no half of a change. */
bool rule_half_written(const struct aftermath *a, struct mistake *m)
{
    const struct logged *next = write_after_kill(a);
    m->cause = CAUSE_HALF_WRITTEN;
    if (!next || (a->hit->op == OP_CREATE && finding_creates_ephemeral(a->log, a->hit, false))) return false;
    return !is_made_after_kill(a, next) || (is_made_after_kill(a, a->hit) && a->judgement->differences.n > 0);
}
