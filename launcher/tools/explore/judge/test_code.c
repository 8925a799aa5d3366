/* Separates the test's own code from the application. Its setup, assertions and teardown use ZooKeeper as well, and
 * need not survive a fault. The requests of a marked setup or teardown are not in the plan. The first runs lose one
 * request each, and their stack traces show the other requests of the test. A fault at a request of the application can
 * still fail a later call of the test, which this file detects. Pure. */
#include "launcher/testing/output/test_output.h"
#include "launcher/tools/explore/judge/aftermath.h"
#include "wire/proto.h"

/* --- the end of a test --- */

static bool can_be_teardown(const struct logged *r)
{
    for (size_t i = 0; i < r->n_places && !r->is_event; i++) {
        int32_t op = r->places[i].op;
        if (op != OP_DELETE && op != OP_GET_CHILDREN && op != OP_EXISTS) return false;
    }
    return true;
}

bool teardown_spans(const struct logged *first, const struct logged *last)
{
    while (first <= last && can_be_teardown(first)) first++;
    return first > last;
}

bool teardown_contains(const struct request_log *l, const struct logged *r)
{
    bool is_marked = l->phase >= PHASE_TEST && r < l->list + l->n;
    return is_marked ? r->is_of_test : teardown_spans(r, l->list + l->n - 1);
}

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

bool baseline_learn(struct baseline *usual, const struct evidence *e)
{
    static char yes;
    const struct logged *hit = evidence_hit(e);
    if (!usual->is_test || !hit || e->exit == 0 || e->of_service) return false;
    if (!fault_has(e->point->fault, POINT_COMBINES)) return false; /* other faults fail a later request */

    struct error_text error = error_text_find(bytes_slice(&e->output));
    enum error_origin origin = error.reported ? test_output_origin(error.trace) : ORIGIN_UNKNOWN;

    /* The application may have swallowed the error, after which the teardown has failed on the same connection. */
    bool is_of_test = origin == ORIGIN_TEST || (origin == ORIGIN_FIXTURE && usual->logs[0].phase < PHASE_TEST);
    if (is_of_test) map_put(&usual->test_requests, request_key(hit->name, hit->nth), &yes);
    return is_of_test;
}

bool baseline_excludes(const struct baseline *usual, const struct point *p)
{
    return !fault_has(p->fault, POINT_HITS_ALL) && map_get(&usual->test_requests, request_key(p->name, p->nth));
}

static bool is_request_of_test(const struct baseline *usual, const struct logged *r)
{
    return r->is_of_test || map_get(&usual->test_requests, request_key(r->name, r->nth));
}

/* --- the decision --- */

/* Returns true if the mistake concerns a znode, a watch or a reply that belongs to the test. An error that the
 * application has swallowed is left out: the next call of the test may have failed instead. */
static bool is_mistake_of_test(const struct mistake *m, const struct baseline *usual)
{
    bool is_swallowed = m->kind == MISTAKE_IGNORED_WRITE || m->kind == MISTAKE_IGNORED_READ;
    return m->kind != MISTAKE_NONE && !is_swallowed && is_request_of_test(usual, m->request);
}

enum gap test_code_gap(const struct evidence *e, const struct baseline *usual, const struct judgement *j)
{
    if (!usual->is_test || e->of_service) return GAP_NONE;
    const struct logged *hit = evidence_hit(e);
    enum mistake_kind kind = j->mistake.kind;
    enum error_origin origin = j->error.is_crash ? test_output_origin(j->error.trace) : ORIGIN_UNKNOWN;
    if (j->result == RESULT_REPORTED)
        return test_output_origin(j->error.trace) >= ORIGIN_TEST ? GAP_TEST_CODE : GAP_NONE;

    /* A test that starts again repeats its setup on the old data, so its assertions prove nothing. */
    if (e->log.restart && !e->has_service) {
        if (is_request_of_test(usual, hit)) return GAP_TEST_KILLED;
        bool is_of_application = origin == ORIGIN_APPLICATION || kind == MISTAKE_OLD_SESSION;
        if (e->exit != 0 && (!is_of_application || origin >= ORIGIN_TEST)) return GAP_TEST_KILLED;
    }
    bool has_wrong_data = j->differences.n > 0 && e->exit != 0; /* before the teardown that has failed */
    if (origin == ORIGIN_APPLICATION || has_wrong_data) return GAP_NONE;

    /* The call that has raised the error is in the test. Any other exception there may be a failed check. */
    bool is_at_call = kind == MISTAKE_OWN_WRITE || kind == MISTAKE_UNHANDLED_ERROR;
    if (origin >= ORIGIN_TEST && is_at_call) return GAP_TEST_CODE;
    if (origin == ORIGIN_FIXTURE && kind == MISTAKE_NONE) return GAP_TEST_CODE;
    if (is_mistake_of_test(&j->mistake, usual)) return GAP_TEST_CODE;
    if (kind == MISTAKE_NONE && finds_unclosed_znode(&e->log, usual)) return GAP_TEST_CODE;

    /* If the test has received the old or reordered reply, or no work follows it, only an assertion has used it. */
    enum point_effect effect = fault_effect(e->point->fault);
    bool is_reordered = effect == DELAYS_EVENT || effect == DELAYS_DATA || effect == REORDERS_CHILDREN;
    if (is_reordered && is_request_of_test(usual, hit)) return GAP_TEST_CODE;
    if (is_reordered && j->result == RESULT_FAILED && teardown_contains(&e->log, hit + 1)) return GAP_TEST_CODE;

    /* Without marks, the requests cannot show whether the last deletes are a teardown or the application's work. */
    struct aftermath a = aftermath_of(e, usual, j, hit);
    bool is_at_end = usual->logs[0].phase < PHASE_TEST && a.twin && teardown_contains(a.twin_log, a.twin);
    bool is_left_over = j->differences.n > 0 && j->differences.first[0].n_run > j->differences.first[0].n_usual;
    return is_at_end && (is_left_over || j->error.is_crash) ? GAP_MAYBE_TEARDOWN : GAP_NONE;
}
