/* Separates the test's own code from the application. A mark shows when a request was sent, and not whose it is,
 * because a fixture may start the application. Only a stack trace shows that the test has called the client itself. The
 * first runs lose one request each to get these traces. Pure. */
#include "launcher/testing/output/test_output.h"
#include "launcher/tools/explore/judge/aftermath.h"
#include "wire/proto.h"

/* --- the requests of a teardown --- */

static void unmark_end(struct request_log *l)
{
    for (size_t i = l->last_mark; i < l->n && l->tests_ended > 0; i++) l->list[i].in_fixture = false;
}

void baseline_read_marks(struct baseline *usual)
{
    const struct request_log *l = &usual->logs[0];
    for (size_t i = l->last_mark; i < l->n; i++)
        usual->has_unmarked_end |= l->list[i].in_fixture && l->list[i].op == OP_CREATE;
    for (size_t i = 0; i < usual->n_logs && usual->has_unmarked_end; i++) unmark_end(&usual->logs[i]);
}

/* Returns true if the teardown has got the state of a znode or of an ancestor before this write: from a read, or from
 * the rejection of a write. An overdue request may be the teardown's own if the teardown usually sends it. */
static bool follows_check(const struct request_log *l, const struct logged *write, const struct request_log *usual)
{
    for (const struct logged *r = l->list; r < write; r++) {
        const struct logged *same = r->is_overdue ? request_log_find(usual, r->name, r->nth) : r;
        if (!same || !same->in_fixture || r->tests_ended != write->tests_ended) continue;

        bool shows_state = r->writes ? logged_error(r) != 0 : !r->is_event;
        if (shows_state && (logged_changes(write, r) || path_is_within(logged_path(write), logged_path(r))))
            return true;
    }
    return false;
}

void evidence_read_marks(struct evidence *e, const struct baseline *usual)
{
    struct request_log *l = &e->log;
    if (usual->has_unmarked_end) unmark_end(l);
    request_log_find_overdue(l, &usual->logs[0]);

    /* A cleanup can resemble a retry. A retry needs no check, and needs a new session only if the old one has ended. */
    for (struct logged *r = l->list; r && r < l->list + l->n; r++) {
        if (!r->is_overdue) continue;
        bool is_new = r->session > 0 && l->sessions[r->session - 1].is_new;
        bool is_other_client = is_new && !fault_has(e->point->fault, POINT_ENDS_SESSION);
        r->in_fixture = is_other_client || (r->writes && follows_check(l, r, &usual->logs[0]));
        r->is_overdue = !r->in_fixture;
    }
}

/* --- a lost `close` --- */

/* Returns true if the fault has kept a session from closing. It had sent its last request, or that request was `close`.
 */
static bool has_lost_close(const struct request_log *l, const struct logged_session *s, const struct request_log *usual)
{
    if (s->closed) return false;
    const struct logged *last = &l->list[s->last - 1], *same = request_log_find(usual, last->name, last->nth);
    return last->op == OP_CLOSE_SESSION || (same && usual->list[same->next].op == OP_CLOSE_SESSION);
}

/* Returns true if a request has found an ephemeral znode that is usually gone, and that only a lost `close` has kept.
 * No client can repeat that request, so a test must wait for the session timeout. */
static bool finds_unclosed_znode(const struct request_log *l, const struct baseline *usual)
{
    for (const struct logged_ephemeral *x = l->ephemerals; x && x < l->ephemerals + l->n_ephemerals; x++) {
        if (x->released || !has_lost_close(l, &l->sessions[x->session - 1], &usual->logs[0])) continue;
        for (const struct logged *r = l->list + l->hit; r < l->list + l->n; r++) {
            const struct logged *same = request_log_find(&usual->logs[0], r->name, r->nth);
            if (logged_concerns(r, x->pattern) && same && logged_error(same) == ZK_NO_NODE) return true;
        }
    }
    return false;
}

/* --- the requests of the test, by stack traces --- */

static uint64_t request_key(const char *name, int64_t nth)
{
    return hash_u64(request_name_key(name) + (uint64_t)nth);
}

/* Returns true if the call that has raised an error needs no faults. Marks keep the faults away from a fixture, so its
 * error then follows from a request of the application. */
static bool needs_no_faults(const struct baseline *usual, enum error_origin origin)
{
    return origin == ORIGIN_TEST || (origin == ORIGIN_FIXTURE && usual->logs[0].phase < PHASE_TEST);
}

bool baseline_learn(struct baseline *usual, const struct evidence *e)
{
    const struct logged *hit = evidence_hit(e);
    if (!usual->is_test || !hit || e->exit == 0 || e->of_service) return false;
    if (!fault_has(e->point->fault, POINT_COMBINES)) return false; /* other faults fail a later request */

    struct error_text error = error_text_find(bytes_slice(&e->output));
    enum error_origin origin = test_output_origin(error.trace);
    if (!error.reported || !needs_no_faults(usual, origin)) return false;
    map_put(&usual->test_requests, request_key(hit->name, hit->nth), (void *)(uintptr_t)origin);
    return true;
}

bool baseline_excludes(const struct baseline *usual, const struct point *p)
{
    return !fault_has(p->fault, POINT_HITS_ALL) && map_get(&usual->test_requests, request_key(p->name, p->nth));
}

static enum error_origin origin_of_request(const struct baseline *usual, const struct logged *r, int64_t nth)
{
    if (r->in_fixture) return ORIGIN_FIXTURE;
    return (enum error_origin)(uintptr_t)map_get(&usual->test_requests, request_key(r->name, nth));
}

/* --- a killed test --- */

/* Returns true if the restarted test has reached the application, and has not changed persistent znodes before. */
static bool resumes_on_old_data(const struct request_log *l, const struct baseline *usual)
{
    bool has_changed = false, resumes = false;
    for (const struct logged *r = l->list + l->restart; r < l->list + l->n; r++) {
        const struct logged *before = r->op == OP_SET_DATA ? request_log_find(l, r->name, r->nth - 1) : NULL;
        bool keeps_data = first_operation(r).is_ephemeral || (before && logged_is_same(before, r));

        /* The numbers of the requests continue after a restart, so the first one with this name decides. */
        if (origin_of_request(usual, r, 1) >= ORIGIN_TEST)
            has_changed |= r->writes && logged_succeeded(r) && !keeps_data;
        else if (finding_is_of_program(r))
            resumes = !has_changed;
    }
    return resumes;
}

/* Returns true if the repetition of the test explains a finding. Production repeats only the application. */
static bool is_due_to_repetition(const struct evidence *e, const struct baseline *usual, const struct judgement *j,
                                 enum error_origin crash)
{
    const struct mistake *m = &j->mistake;
    bool is_proven = m->damage == DAMAGE_LOSS || (m->kind == MISTAKE_OLD_SESSION && crash != ORIGIN_TEST);
    if (is_proven) return false;
    if (needs_no_faults(usual, crash) || !resumes_on_old_data(&e->log, usual)) return true;

    /* The test function expects an empty server as well: it may create its znodes, or count from zero. */
    bool may_expect_empty = m->kind == MISTAKE_NONE || m->cause == CAUSE_LEFT_BEHIND;
    return e->exit != 0 && crash != ORIGIN_APPLICATION && may_expect_empty;
}

/* --- the decision --- */

/* Returns true if the mistake concerns a request that the test function has sent itself. An error that the application
 * has swallowed is left out: the next call of the test may have failed instead. */
static bool is_mistake_of_test(const struct mistake *m, const struct baseline *usual)
{
    bool is_swallowed = m->kind == MISTAKE_IGNORED_WRITE || m->kind == MISTAKE_IGNORED_READ;
    if (m->kind == MISTAKE_NONE || is_swallowed) return false;
    return origin_of_request(usual, m->request, m->request->nth) == ORIGIN_TEST;
}

enum gap test_code_gap(const struct evidence *e, const struct baseline *usual, const struct judgement *j)
{
    if (!usual->is_test || e->of_service) return GAP_NONE;
    const struct mistake *m = &j->mistake;
    enum error_origin origin = test_output_origin(j->error.trace), crash = j->error.is_crash ? origin : ORIGIN_UNKNOWN;
    if (j->result == RESULT_REPORTED || m->cause == CAUSE_NOT_CAUGHT)
        return origin >= ORIGIN_TEST ? GAP_TEST_CODE : GAP_NONE;

    if (e->log.restart && !e->has_service && is_due_to_repetition(e, usual, j, crash)) return GAP_TEST_KILLED;
    if (crash == ORIGIN_APPLICATION) return GAP_NONE;

    if (m->kind == MISTAKE_OWN_WRITE && needs_no_faults(usual, crash)) return GAP_TEST_CODE;
    if (is_mistake_of_test(m, usual)) return GAP_TEST_CODE;
    if (m->kind == MISTAKE_NONE && finds_unclosed_znode(&e->log, usual)) return GAP_TEST_CODE;

    /* A fault that raises no error concerns only the code that has received the reply. */
    bool raises_error = fault_has(e->point->fault, POINT_DISCONNECTS);
    return !raises_error && baseline_excludes(usual, e->point) ? GAP_TEST_CODE : GAP_NONE;
}

enum doubt test_code_doubt(const struct evidence *e, const struct baseline *usual, const struct judgement *j)
{
    const struct logged *hit = evidence_hit(e), *mistaken = j->mistake.request;
    if (origin_of_request(usual, mistaken, mistaken->nth) == ORIGIN_FIXTURE) return DOUBT_FIXTURE;

    bool is_after_marks = usual->has_unmarked_end && hit->tests_ended == usual->logs[0].tests_ended;
    bool is_unmarked = is_after_marks || (usual->is_test && usual->logs[0].phase < PHASE_TEST);
    bool hits_service = hit->session > 0 && e->log.sessions[hit->session - 1].client == CLIENT_SERVICE;
    return is_unmarked && !hits_service && !e->of_service ? DOUBT_UNMARKED : DOUBT_NONE;
}
