/* The rules for a client that misreads the result of one request. See aftermath.h. Pure. */
#include "launcher/testing/output/client_error.h"
#include "launcher/tools/explore/judge/aftermath.h"
#include "wire/proto.h"

/* --- questions about requests --- */

static bool have_same_path(const struct logged *a, const struct logged *b)
{
    return slice_equal(logged_path(a), logged_path(b));
}

/* Returns the client's first write after the fault that has changed the data, or NULL. */
static const struct logged *first_applied_write(const struct aftermath *a)
{
    const struct logged *r = aftermath_next(a, a->hit);
    while (r && !aftermath_applied(a, r)) r = aftermath_next(a, r);
    return r;
}

/* Returns the last `get` of a session before this request that has returned data, or NULL. */
static const struct logged *last_get(const struct request_log *l, int session, const struct logged *before)
{
    for (const struct logged *r = before; r-- > l->list;)
        if (r->session == session && r->op == OP_GET_DATA && logged_succeeded(r)) return r;
    return NULL;
}

static size_t count_applied(const struct request_log *l, const struct logged *like)
{
    size_t n = 0;
    for (const struct logged *r = l->list; r < l->list + l->n; r++)
        n += requests_are_alike(r, like) && logged_succeeded(r);
    return n;
}

/* Returns true if this request deletes an ephemeral znode. */
static bool is_release(const struct request_log *l, const struct logged *r)
{
    for (const struct logged_ephemeral *x = l->ephemerals; x && x < l->ephemerals + l->n_ephemerals; x++)
        if (l->list + x->released == r) return true;
    return false;
}

/* Returns true if the client has read what its late write would change, before that write was committed. */
static bool has_read_too_early(const struct aftermath *a)
{
    const struct logged *commit = a->log->list + a->log->late_commit;
    for (const struct logged *r = aftermath_next(a, a->hit); r && r < commit; r = aftermath_next(a, r))
        if (logged_changes(a->failed, r)) return true;
    return false;
}

/* A client that has checked the result of its write only lacks a `sync`. */
static enum client_cause cause_of_applied_write(const struct aftermath *a, const struct logged *again)
{
    return has_read_too_early(a) ? CAUSE_LATE_WRITE : client_cause_of_repetition(a->failed, again);
}

/* --- a write that was applied --- */

/* Returns the write that has applied the failed one a second time, or NULL. Setting the same data again is harmless. */
static const struct logged *second_write(const struct aftermath *a)
{
    const struct logged *again = a->is_applied ? first_applied_write(a) : NULL;
    if (!again || !requests_are_alike(again, a->failed)) return NULL;
    return logged_creates_sequential(again, false) == logged_is_same(again, a->failed) ? again : NULL;
}

/* The next write is a second sequential create with the same data, or a second update of the same znode. */
bool rule_double_write(const struct aftermath *a, struct mistake *m)
{
    const struct logged *again = second_write(a);
    if (!again) return false;

    /* A client that reads its own update and applies it again has not looked for it, so `sync` would not help. */
    m->cause = again->op == OP_CREATE ? cause_of_applied_write(a, again) : client_cause_of_repetition(a->failed, again);
    return true;
}

/* Returns true if the client sends no request like `usual` after `from`. Returns false if `usual` is NULL. */
static bool omits(const struct aftermath *a, const struct logged *from, const struct logged *usual)
{
    if (!usual) return false;
    for (const struct logged *r = aftermath_next(a, from); r; r = aftermath_next(a, r))
        if (requests_are_alike(r, usual)) return false;
    return true;
}

/* Returns true if the client omits what follows the failed write in a run without a fault: the next request, the next
 * write, or the next `set` of the same znode. The first two may come from another thread. */
static bool gives_up_after(const struct aftermath *a, const struct logged *from)
{
    const struct logged *next = a->twin ? session_next_request(a->twin_log, a->twin) : NULL;
    if (!next) return false;

    const struct logged *write = session_next_write(a->twin_log, a->twin), *set = write;
    while (set && !(set->op == OP_SET_DATA && have_same_path(set, a->twin))) set = session_next_write(a->twin_log, set);
    return omits(a, from, next) || omits(a, from, write) || omits(a, from, set);
}

/* Returns true if the client has not found out whose write has caused a rejection. Only a read shows that, unless the
 * write has stored nothing that another client could have stored differently. */
static bool omits_check(const struct aftermath *a, const struct logged *rejected)
{
    struct request_part op = first_operation(rejected);
    if (op.data.len <= 0 && !op.is_ephemeral) return false;
    const struct logged *next = aftermath_next(a, rejected);
    return !next || !logged_changes(rejected, next);
}

/* The server rejects the repetition with NodeExists, NoNode or BadVersion. A correct client gets the same reply, so the
 * client must also fail with that error, give up its work, or omit the check. */
bool rule_own_write(const struct aftermath *a, struct mistake *m)
{
    const struct logged *again = a->is_applied ? aftermath_repetition(a) : NULL;
    if (!again || logged_error(again) == 0) return false;

    m->cause = cause_of_applied_write(a, again);
    bool is_raised = client_error_is_rejection(a->judgement->error.trace, logged_error(again));

    /* No read shows who has deleted a znode, so a client that drops its claim sends the requests of a correct one. */
    bool is_claim = again->op == OP_DELETE && again == aftermath_next(a, a->hit) && !is_release(a->log, a->failed);
    if (is_claim && a->judgement->result == RESULT_FAILED) return true;
    return is_raised || gives_up_after(a, again) || omits_check(a, again);
}

/* The client neither repeats the write nor continues as usual. A client that continues after an additional read
 * has found out that its write was applied. */
bool rule_denied_write(const struct aftermath *a, struct mistake *m)
{
    const struct logged *next = aftermath_next(a, a->hit);
    if (!a->is_applied || !next || aftermath_repetition(a)) return false;

    /* If the usual next request comes, the reason for a missing write is unknown. It may be that of another thread. */
    bool usually_writes = a->twin && session_next_write(a->twin_log, a->twin);
    if (usually_writes && requests_are_alike(next, session_next_request(a->twin_log, a->twin))) return false;

    m->cause = cause_of_applied_write(a, NULL);
    bool is_additional = request_log_count(a->log, next->name) > request_log_count(&a->usual->logs[0], next->name);
    bool checks = is_additional && !next->writes;
    return !checks || gives_up_after(a, a->hit);
}

/* --- a write that was not applied --- */

/* Returns true if the client never makes the failed write. A later write with its name may be the next one of a loop.
 */
static bool is_never_made(const struct aftermath *a)
{
    const struct logged *again = aftermath_repetition(a);
    if (!again) return true;
    if (a->evidence->exit == 0) return count_applied(a->log, again) < count_applied(a->twin_log, again);
    const struct logged *usual_next = request_log_find(a->twin_log, a->twin->name, a->twin->nth + 1);
    return usual_next && logged_is_same(again, usual_next) && !logged_is_same(again, a->failed);
}

/* Returns true if the client sends a request that follows the failed one in a run without a fault. */
static bool continues_as_usual(const struct aftermath *a)
{
    const struct logged *next = aftermath_next(a, a->hit);
    for (const struct logged *r = a->twin + 1; next && r < a->twin_log->list + a->twin_log->n; r++)
        if (requests_are_alike(r, next)) return true;
    return false;
}

/* The failed write begins a series, such as the parents of a znode, and the client continues behind that series. */
bool rule_skipped_writes(const struct aftermath *a, struct mistake *m)
{
    if (!a->is_received || !a->failed->writes || !a->twin) return false;
    const struct logged *usual = session_next_request(a->twin_log, a->twin), *next = aftermath_next(a, a->hit);
    if (!usual || !usual->writes || !next) return false;
    while (usual && usual->writes) usual = session_next_request(a->twin_log, usual);

    /* A client that begins the whole operation again opens a new session, or repeats the request before the series. */
    bool repeats = a->failed > a->log->list && requests_are_alike(next, a->failed - 1);
    bool begins_again = repeats || next->session != a->failed->session;
    m->cause = CAUSE_LOST_WRITE;
    return usual && requests_are_alike(next, usual) && !begins_again;
}

/* Returns true if the run has continued as usual, and has read the znode before a late write was committed. */
static bool continues_before_commit(const struct aftermath *a)
{
    const struct logged *next = a->hit + 1, *usual = a->twin + 1;
    if (next >= a->log->list + a->log->late_commit || usual == a->twin_log->list + a->twin_log->n) return false;
    if (!requests_are_alike(next, usual) || aftermath_repetition(a)) return false;
    while (next < a->log->list + a->log->late_commit && !logged_changes(a->failed, next)) next++;
    return next < a->log->list + a->log->late_commit;
}

/* A write is missing, and the client continues as if it had been applied. */
bool rule_ignored_write(const struct aftermath *a, struct mistake *m)
{
    if (!a->twin || !a->failed || !a->failed->writes || !logged_succeeded(a->twin)) return false;
    if (fault_effect(a->fault) == LOSES_SESSION && is_release(a->twin_log, a->twin)) return false; /* it is gone */

    m->cause = CAUSE_LOST_WRITE;
    if (a->is_applied) return continues_before_commit(a);
    return is_never_made(a) && (a->evidence->exit == 0 || continues_as_usual(a));
}

/* The delete of an item has failed, and the client gets the item again before it repeats the delete. */
bool rule_double_work(const struct aftermath *a, struct mistake *m)
{
    if (!a->failed || a->failed->op != OP_DELETE) return false;
    const struct logged *first = last_get(a->log, a->hit->session, a->hit + 1);
    if (!first || !logged_concerns(a->failed, logged_place(first))) return false;

    const struct logged *r = aftermath_next(a, a->hit);
    while (r && !r->writes && !(r->op == OP_GET_DATA && have_same_path(r, first))) r = aftermath_next(a, r);
    m->cause = CAUSE_REPEATED_WORK;
    return r && !r->writes && logged_succeeded(r) && aftermath_repetition(a);
}

/* --- a failed read --- */

/* Names hide ids and sequence numbers, so the read of the next item in a loop has the name of the failed read. */
static bool repeats_read(const struct aftermath *a, const struct logged *r)
{
    return requests_are_alike(r, a->failed) && (!a->is_received || have_same_path(r, a->failed));
}

/* Returns true if the failed request is a read that the client does not repeat before its next write. *write is then
 * that write, or NULL. A client that begins its whole operation again may repeat a rejected write before the read. */
static bool drops_read(const struct aftermath *a, const struct logged **write)
{
    if (!a->failed || a->failed->writes || a->failed->op == OP_CLOSE_SESSION) return false;
    const struct logged *r = aftermath_next(a, a->hit);
    while (r && !r->writes && !repeats_read(a, r)) r = aftermath_next(a, r);
    *write = r;
    return !r || (r->writes && (logged_error(r) == 0 || !aftermath_repetition(a)));
}

/* Returns true if this write never follows the failed read without a fault. Its data count only if all runs without a
 * fault agree on them. */
static bool is_unusual_write(const struct aftermath *a, const struct logged *write)
{
    const struct logged *usual = a->twin;
    while (usual && !requests_are_alike(write, usual)) usual = session_next_write(a->twin_log, usual);
    return !usual || (!logged_is_same(write, usual) && baseline_is_steady(a->usual, usual));
}

/* The client does not repeat the read, and acts on a default value. An ephemeral znode is no such act, because each new
 * session must create it. */
bool rule_ignored_read(const struct aftermath *a, struct mistake *m)
{
    const struct logged *write;
    if (!drops_read(a, &write)) return false;
    m->cause = CAUSE_FAILED_READ;
    if (write && !first_operation(write).is_ephemeral && is_unusual_write(a, write)) {
        bool deletes_znode = write->op == OP_DELETE && logged_succeeded(write) && have_same_path(write, a->failed);
        m->damage = deletes_znode ? DAMAGE_LOSS : DAMAGE_NONE;
        m->damaging = deletes_znode ? write : NULL;
        return true;
    }

    /* Without such a write, the client must have sent the read, and must have returned a result to its caller. */
    const struct error_text *error = &a->judgement->error;
    bool has_failed_check = error->is_exception && !error->is_crash;
    return a->is_received && (has_failed_check || a->evidence->exit == 0);
}

/* --- an update without a version --- */

/* Returns true if another session has got a newer version of the znode than this read, before this write. */
static bool is_overtaken(const struct request_log *l, const struct logged *read, const struct logged *write)
{
    for (const struct logged *r = l->list; r < write; r++)
        if (r->session != write->session && have_same_path(r, write) && logged_version(r) > logged_version(read))
            return true;
    return false;
}

/* A client reads a znode, and overwrites what another session has written since. */
bool rule_blind_update(const struct aftermath *a, struct mistake *m)
{
    for (const struct logged *r = a->hit; r < a->end; r++) {
        if (!logged_sets_any_version(r) || !logged_succeeded(r)) continue;
        const struct logged *read = last_get(a->log, r->session, r);
        if (!read || !have_same_path(read, r) || !is_overtaken(a->log, read, r)) continue;
        m->cause = CAUSE_NO_VERSION;
        m->request = r;
        return true;
    }
    return false;
}

/* --- two writes that belong together --- */

static struct slice last_component(struct slice path)
{
    int32_t begin = path.len;
    while (begin > 0 && path.p[begin - 1] != '/') begin--;
    return slice_of(path.p + begin, (size_t)(path.len - begin));
}

static struct slice data_of(const struct logged *get)
{
    struct slice data = SLICE_NULL;
    logged_data(get, &data);
    return data;
}

/* Returns true if a write stores what a `get` has returned: the same data, or any data under the same name. */
static bool stores_item(const struct logged *write, const struct logged *get)
{
    struct request_part op;
    for (struct logged_ops ops = logged_ops(write); logged_op_next(&ops, &op);) {
        bool has_name = slice_equal(last_component(op.path), last_component(logged_path(get)));
        if (op.data.len > 0 && (has_name || slice_equal(op.data, data_of(get)))) return true;
    }
    return false;
}

/* Returns the `get` whose znode this request deletes, if that znode has data that the session has not stored since. */
static const struct logged *item_of_delete(const struct request_log *l, const struct logged *removal)
{
    const struct logged *get = removal->op == OP_DELETE ? last_get(l, removal->session, removal) : NULL;
    if (!get || !have_same_path(get, removal) || data_of(get).len <= 0) return NULL;
    for (const struct logged *r = get; r < removal; r++)
        if (first_operation(r).data.len > 0) return NULL;
    return get;
}

/* Returns true if a run without a fault stores the item directly after this delete. Only requests that prepare the new
 * znode may lie between both. A check that the old znode is gone shows that the delete is an operation of its own. */
static bool usually_moves(const struct request_log *usual, const struct logged *removal)
{
    const struct logged *r = request_log_find(usual, removal->name, removal->nth);
    const struct logged *get = r ? item_of_delete(usual, r) : NULL;
    while (get && (r = session_next_request(usual, r))) {
        if (stores_item(r, get)) return true;
        bool prepares = r->op == OP_EXISTS || r->op == OP_CREATE;
        if (!prepares || have_same_path(r, get)) return false;
    }
    return false;
}

/* The client has deleted a znode, and has stopped before it stored the data again. */
bool rule_lost_data(const struct aftermath *a, struct mistake *m)
{
    const struct logged *removal = a->hit;
    while (removal > a->log->list && !(removal->session == a->hit->session && removal->op == OP_DELETE)) removal--;
    const struct logged *get = aftermath_applied(a, removal) ? item_of_delete(a->log, removal) : NULL;
    if (!get) return false;

    for (size_t i = 0; i < a->usual->n_logs; i++)
        if (!usually_moves(&a->usual->logs[i], removal)) return false;
    for (const struct logged *r = removal + 1; r < a->end; r++)
        if (!r->in_fixture && aftermath_applied(a, r) && stores_item(r, get)) return false;

    m->cause = CAUSE_LOST_DATA;
    m->damage = DAMAGE_LOSS;
    m->request = m->damaging = removal;
    return true;
}

/* Returns the client's own write that has changed the result of a request since the client sent it before the fault, or
 * NULL. The request is a read, or the rejected repetition of that write. */
static const struct logged *own_write_found_by(const struct aftermath *a, const struct logged *again)
{
    const struct logged *found = NULL;
    for (const struct logged *r = a->hit + 1; r-- > a->log->list;) {
        if (r->session != a->hit->session) continue;

        bool is_first_attempt = requests_are_alike(r, again);
        bool changes_result = again->writes ? is_first_attempt : logged_changes(r, again);
        if (aftermath_applied(a, r) && changes_result) found = r;
        if (is_first_attempt && found) return found;
    }
    return NULL;
}

/* Returns true if the run has passed, or has read further data before a check has failed. */
static bool run_continues_after(const struct aftermath *a, const struct logged *from)
{
    if (a->evidence->exit == 0) return true;

    for (const struct logged *r = from + 1; r < a->end && !r->in_fixture && !r->writes; r++)
        if (finding_is_of_program(r)) return !a->judgement->error.is_crash;
    return false;
}

/* The client begins an operation again, finds its own first write, and skips the remaining ones. An ephemeral znode
 * ends with its session, so its creation is no half of a change. */
bool rule_half_retried(const struct aftermath *a, struct mistake *m)
{
    if (!a->failed || !a->twin || aftermath_repetition(a)) return false;

    /* If the fault has hit the last write of the operation, the client continues with its usual next request. */
    bool has_written = a->failed->writes && a->is_applied;
    const struct logged *next = has_written ? session_next_request(a->twin_log, a->twin) : a->twin;
    if (!omits(a, a->hit, next)) return false;
    if (!next->writes && !omits(a, a->hit, session_next_write(a->twin_log, next))) return false;

    m->cause = CAUSE_HALF_WRITTEN;
    for (const struct logged *r = aftermath_next(a, a->hit); r && !aftermath_applied(a, r); r = aftermath_next(a, r)) {
        /* The requests of a retry are additional ones, and precede the teardown. */
        bool is_additional = request_log_count(a->log, r->name) > request_log_count(a->twin_log, r->name);
        if (!is_additional || r->tests_ended != a->hit->tests_ended) return false;

        m->request = own_write_found_by(a, r);
        if (!m->request) continue;

        /* A client that rejects the result of its interrupted write would reject that of a `multi`. */
        bool denies_write = m->request == a->failed && !run_continues_after(a, r);
        return !denies_write && !first_operation(m->request).is_ephemeral;
    }
    return false;
}

/* --- damage that a teardown hides --- */

/* Returns the request that has deleted the znode of this write, or NULL. */
static const struct logged *delete_of(const struct aftermath *a, const struct logged *write)
{
    struct slice path = first_operation(write).path;
    struct request_part op;
    for (const struct logged *r = write + 1; r < a->end; r++)
        for (struct logged_ops ops = logged_ops(r); logged_op_next(&ops, &op);)
            if (op.op == OP_DELETE && slice_equal(op.path, path)) return r;
    return NULL;
}

/* A job exists twice until both znodes are deleted together. A program that reads the first one, or deletes only one
 * of them, handles duplicates. An ephemeral duplicate ends with its session, and has its own check. */
bool rule_hidden_duplicate(const struct aftermath *a, struct mistake *m)
{
    const struct logged *again = second_write(a);
    if (!again || !a->twin || !logged_creates_sequential(again, false) || logged_creates_sequential(again, true))
        return false;
    if (count_applied(a->log, again) <= count_applied(a->twin_log, again)) return false;

    const struct logged *one = delete_of(a, a->failed), *other = delete_of(a, again);
    if (!one || !other || one->in_fixture != other->in_fixture) return false;
    for (const struct logged *r = a->failed; r < one; r++)
        if (r->op == OP_GET_DATA && have_same_path(r, a->failed)) return false;
    for (const struct logged *r = one < other ? one : other; r < one || r < other; r++)
        if (r->op == OP_GET_DATA || (r->writes && r->op != OP_DELETE)) return false;

    m->cause = CAUSE_SEQUENTIAL;
    m->damage = DAMAGE_DUPLICATE;
    m->damaging = again;
    return true;
}

static const struct logged *last_applied(const struct request_log *l, const struct logged *like)
{
    for (const struct logged *r = l->list + l->n; r-- > l->list;)
        if (requests_are_alike(r, like) && logged_succeeded(r)) return r;
    return NULL;
}

/* A counter is too high until it is deleted. The failed write must have had its usual data, which excludes times. */
bool rule_hidden_increment(const struct aftermath *a, struct mistake *m)
{
    const struct logged *again = second_write(a);
    if (!again || again->op != OP_SET_DATA || !a->twin || !logged_is_same(a->failed, a->twin)) return false;

    const struct logged *last = last_applied(a->log, again), *usual = last_applied(a->twin_log, again);
    if (!usual || logged_is_same(last, usual) || !baseline_is_steady(a->usual, usual)) return false;

    m->cause = CAUSE_REPEATED_WRITE;
    m->damage = DAMAGE_VALUE;
    m->damaging = last;
    return delete_of(a, last) != NULL;
}

/* The client deletes a znode that it could not read, and only then makes its usual next write. If it creates the znode
 * again, the delete was a rollback. With marks, the comparison of the data shows such a loss. */
bool rule_hidden_delete(const struct aftermath *a, struct mistake *m)
{
    const struct logged *write, *work = a->twin ? session_next_write(a->twin_log, a->twin) : NULL;
    if (a->log->phase >= PHASE_TEST || !work || !drops_read(a, &write) || !write) return false;

    bool deletes_znode = write->op == OP_DELETE && logged_succeeded(write) && have_same_path(write, a->failed);
    bool is_usual = work->op == OP_DELETE && have_same_path(work, a->twin);
    if (!deletes_znode || is_usual || omits(a, write, work)) return false;
    for (const struct logged *r = write + 1; r < a->end; r++)
        if (r->op == OP_CREATE && logged_concerns(r, logged_place(write))) return false;

    m->cause = CAUSE_FAILED_READ;
    m->damage = DAMAGE_LOSS;
    m->damaging = write;
    return !is_release(a->log, write);
}
