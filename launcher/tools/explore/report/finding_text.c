/* Makes the text of a finding from its evidence and its judgement. */
#include "launcher/tools/explore/report/finding_text.h"

#include <assert.h>
#include <string.h>

#include "base/text/quote.h"
#include "base/text/utf8.h"
#include "launcher/tools/explore/judge/aftermath.h"
#include "launcher/tools/explore/plan/races.h"
#include "launcher/znodes/znode_text.h"
#include "wire/proto.h"

enum { REQUESTS_SHOWN = 8 };

/* --- the fault --- */

static void put_path_of(struct bytes *b, const struct logged *r)
{
    struct slice path = logged_path(r);
    if (path.len > 0) line_put(b, path.p, (size_t)path.len);
}

static void put_quoted_request(struct bytes *b, const struct logged *r)
{
    bytes_u8(b, '"');
    logged_put(b, r);
    bytes_u8(b, '"');
}

/* Appends "The server set /visits to 2", or "The server answered NONODE to delete /a". */
static void put_effect(struct bytes *b, const struct logged *r)
{
    struct logged_ops ops = logged_ops(r);
    struct request_part op;
    if (logged_error(r) != 0) {
        bytes_printf(b, "The server answered %s to ", zk_error_name(logged_error(r)));
        logged_put(b, r);
    } else if (logged_succeeded(r) && (r->op == OP_CREATE || r->op == OP_DELETE)) {
        bytes_printf(b, "The server %s ", r->op == OP_CREATE ? "created" : "deleted");
        put_path_of(b, r);
    } else if (logged_succeeded(r) && r->op == OP_SET_DATA && logged_op_next(&ops, &op)) {
        bytes_printf(b, "The server set ");
        put_path_of(b, r);
        bytes_printf(b, " to ");
        data_put(b, op.data);
    } else {
        bytes_printf(b, "The server %s ", logged_succeeded(r) ? "executed" : "received");
        logged_put(b, r);
    }
}

/* Fills in the story of the fault; see control/point_fault.h. */
void finding_put_story(struct bytes *b, const struct finding *f)
{
    const struct point *point = f->evidence->point;
    const struct logged *hit = evidence_hit(f->evidence);
    struct aftermath a = aftermath_of(f->evidence, f->usual, f->judgement, hit);
    const struct logged *next = a.twin ? session_next_write(a.twin_log, a.twin) : NULL;
    for (const char *p = point_faults[point->fault].story; *p; p++) {
        if (*p != '%') {
            bytes_u8(b, (uint8_t)*p);
            continue;
        }
        assert(p[1] == 'r' || p[1] == 'e' || p[1] == 'n');
        if (*++p == 'r') put_quoted_request(b, hit);
        if (*p == 'e') put_effect(b, hit);
        if (*p != 'n' || !next) continue;
        bytes_printf(b, ", before ");
        put_quoted_request(b, next);
    }
}

/* Returns true if a request after the fault is one of the client that the fault hit, or of its successor. */
static bool is_sequel(const struct evidence *e, const struct logged *hit, const struct logged *r)
{
    const struct request_log *l = &e->log;
    if (r->is_event || r->in_fixture || r->session == 0 || r->repeats >= POLL_REPEATS || finding_is_of_library(r))
        return false;
    if (e->killed && !l->restart) return true;
    bool is_new = fault_has(e->point->fault, POINT_ENDS_SESSION) && logged_by_successor(l, hit, r);
    return is_new || logged_same_client(l, hit, r);
}

/* Appends what the client sent after the fault. */
static void put_sequel(struct bytes *b, const struct evidence *e)
{
    const char *who = !e->killed ? "client" : e->log.restart ? "new process" : "other processes";
    const struct logged *hit = evidence_hit(e);
    size_t shown = 0, more = 0;
    for (const struct logged *r = hit + 1; r < e->log.list + e->log.n; r++) {
        if (!is_sequel(e, hit, r)) continue;
        if (shown == REQUESTS_SHOWN) {
            more++;
            continue;
        }
        if (shown++ == 0) bytes_printf(b, " Then the %s sent:\n", who);
        bytes_printf(b, "    ");
        logged_put(b, r);
        logged_put_answer(b, r);
        bytes_printf(b, "\n");
    }
    if (shown == 0) bytes_printf(b, " The %s sent nothing more.\n", who);
    if (more > 0) bytes_printf(b, "    and %zu more\n", more);
}

/* Appends what the client sends after the same request without a fault. */
static void put_usual_sequel(struct bytes *b, const struct finding *f)
{
    const struct request_log *l = &f->usual->logs[0];
    const struct logged *r = request_log_find(l, f->evidence->point->name, f->evidence->point->nth);
    if (!r) return;

    r = session_next_request(l, r);
    bytes_printf(b, "  Without the fault, the client sends%s\n", r ? ":" : " nothing more.");
    size_t n = 0;
    for (; r; r = session_next_request(l, r)) {
        if (r->repeats >= POLL_REPEATS || n++ >= REQUESTS_SHOWN) continue;
        bytes_printf(b, "    ");
        logged_put(b, r);
        logged_put_answer(b, r);
        bytes_printf(b, "\n");
    }
    if (n > REQUESTS_SHOWN) bytes_printf(b, "    and %zu more\n", n - REQUESTS_SHOWN);
}

/* Names the request that the client has handled wrongly, unless the story has named it. */
static void put_mistaken_request(struct bytes *b, const struct finding *f)
{
    const struct mistake *m = &f->judgement->mistake;
    if (m->request == evidence_hit(f->evidence) || m->request == m->damaging) return;
    bytes_printf(b, "The mistake concerns ");
    put_quoted_request(b, m->request);
    bytes_printf(b, ". ");
}

/* --- what a client waits for --- */

/* Returns true if the request has created this znode. The reply to a late write contains no path, so the number of a
 * sequential znode is unknown. */
static bool has_created(const struct logged *r, struct slice path)
{
    enum { DIGITS = 10 };
    struct slice own = logged_path(r);
    if (r->op != OP_CREATE) return false;
    bool numbered = r->answer.len == 0 && logged_creates_sequential(r, false) && path.len == own.len + DIGITS;
    return slice_equal(own, numbered ? slice_of(path.p, (size_t)path.len - DIGITS) : path);
}

/* Returns the request that has created a znode, if it still exists; otherwise NULL. */
static const struct logged *creator_of(const struct request_log *l, struct slice path)
{
    const struct logged *creator = NULL;
    for (size_t i = 0; i < l->n; i++) {
        const struct logged *r = &l->list[i];
        if (r->is_event || !r->writes) continue;
        if (has_created(r, path)) creator = r;
        if (!slice_equal(logged_path(r), path)) continue;
        if (r->op == OP_DELETE) creator = NULL;
    }
    return creator;
}

void finding_put_waiting(struct bytes *b, const struct request_log *l)
{
    for (int session = 1; session <= (int)l->n_sessions; session++) {
        const struct logged *watch =
            l->sessions[session - 1].closed ? NULL : finding_open_watch(l, session, l->n, true);
        if (!watch) continue;
        const struct logged *creator = creator_of(l, logged_path(watch));
        bytes_printf(b, "  Session %d waits for a change of ", session);
        put_path_of(b, watch);
        if (!creator)
            bytes_printf(b, ".\n");
        else if (creator->session == session)
            bytes_printf(b, ", which it has created itself%s.\n",
                         creator->lost ? " (the fault was injected at the request that created this znode)" : "");
        else
            bytes_printf(b, ", which session %d has created.\n", creator->session);
    }
}

/* Appends the request that a client has repeated without an end, if there is one. */
static void put_repetition(struct bytes *b, const struct request_log *l)
{
    const struct logged *last = finding_endless_request(l);
    if (!last) return;
    bytes_printf(b, "  Session %d repeats \"", last->session);
    logged_put(b, last);
    logged_put_answer(b, last);
    bytes_printf(b, "\" without progress.\n");
}

/* --- wrong data --- */

/* Appends the data of a znode. If the other data begin with the same bytes, the text begins shortly before the first
 * difference, so that it is visible. */
static void put_data(struct bytes *b, const struct content *c, const struct content *other)
{
    enum { CONTEXT = 8 };
    struct slice data = c->is_null ? SLICE_NULL : bytes_slice(&c->data);
    size_t same = 0;
    while (other && same < c->data.len && same < other->data.len && c->data.data[same] == other->data.data[same])
        same++;
    bool is_text = text_is_utf8(data) && (!other || text_is_utf8(bytes_slice(&other->data)));
    if (same >= (is_text ? VALUE_SHOWN - CONTEXT : 2 * CONTEXT - 1)) {
        size_t from = same - CONTEXT;
        while (is_text && from > 0 && (data.p[from] & 0xc0) == 0x80) from--; /* the start of a character */
        bytes_printf(b, "...");
        data = slice_of(data.p + from, c->data.len - from);
    }
    data_put(b, data);
}

void difference_put(struct bytes *b, const struct difference *d)
{
    switch (d->kind) {
    case DIFFERS_IN_NUMBER:
        bytes_printf(b, "the number of znodes %s is %zu, not %zu", d->pattern, d->n_run, d->n_usual);
        break;
    case DIFFERS_AS_MISSING: bytes_printf(b, "%s does not exist", d->pattern); break;
    case DIFFERS_IN_ACL: bytes_printf(b, "%s has a different ACL", d->pattern); break;
    case DIFFERS_AS_EXTRA:
        bytes_printf(b, "%s exists, with the data ", d->pattern);
        put_data(b, d->run, NULL);
        break;
    case DIFFERS_IN_DATA:
        bytes_printf(b, "%s is ", d->pattern);
        put_data(b, d->run, d->usual);
        bytes_printf(b, ", not ");
        put_data(b, d->usual, d->run);
        break;
    }
}

static void put_registration(struct bytes *b, const struct registration *r)
{
    static const char *const flaws[] = {[REGISTRATION_MISSING] = "was not created again",
                                        [REGISTRATION_TWICE] = "exists twice",
                                        [REGISTRATION_EMPTY] = "was created again without its data",
                                        [REGISTRATION_NOT_DELETED] = "was not deleted"};
    assert(r->flaw != REGISTRATION_RIGHT);
    bytes_printf(b, "the ephemeral znode %s %s", r->pattern, flaws[r->flaw]);
}

static void put_damage(struct bytes *b, const struct mistake *m)
{
    static const char *const texts[] = {
        [DAMAGE_DUPLICATE] = " created a duplicate, which existed until the test's teardown",
        [DAMAGE_VALUE] = " stored a wrong value, which remained until the test's teardown",
        [DAMAGE_LOSS] = " destroyed data that a run without the fault keeps"};
    put_quoted_request(b, m->damaging);
    bytes_printf(b, "%s", texts[m->damage]);
}

static void put_wrong_data(struct bytes *b, const struct judgement *j)
{
    const struct differences *all = &j->differences;
    if (j->mistake.damage != DAMAGE_NONE) {
        bytes_printf(b, "    ");
        put_damage(b, &j->mistake);
        bytes_printf(b, "\n");
    }
    for (size_t i = 0; i < all->n && i < DIFFERENCES_KEPT; i++) {
        bytes_printf(b, "    ");
        difference_put(b, &all->first[i]);
        bytes_printf(b, "\n");
    }
    if (all->n > DIFFERENCES_KEPT) bytes_printf(b, "    and %zu more differences\n", all->n - DIFFERENCES_KEPT);
    if (!j->registration.pattern) return;
    bytes_printf(b, "    ");
    put_registration(b, &j->registration);
    bytes_printf(b, "\n");
}

/* --- the whole description --- */

/* Appends the message of an error whose first line only announces it, as AssertJ and testtools print it. */
static void put_message(struct bytes *b, const struct error_text *e)
{
    enum { LINES = 3, LONGEST = 80 };
    const uint8_t *from = e->headline.p + e->headline.len;
    if (e->trace.len <= 0 || from < e->trace.p || from > e->trace.p + e->trace.len) return;
    struct slice rest = slice_of(from, (size_t)(e->trace.p + e->trace.len - from));
    for (int n = 0; rest.len > 0 && n < LINES;) {
        struct slice line = slice_take_line(&rest);
        if (line.len > LONGEST || (line.len > 0 && *line.p == '\t')) return; /* the first frame has a tab */
        while (line.len > 0 && *line.p == ' ') line = slice_of(line.p + 1, (size_t)line.len - 1);
        if (line.len <= 0) continue;
        bytes_u8(b, ' ');
        line_put(b, line.p, (size_t)line.len);
        n++;
    }
}

static void put_error(struct bytes *b, const struct evidence *e, const struct judgement *j)
{
    enum { LONGEST = 200 };
    struct slice line = j->error.headline;
    size_t len = line.len > LONGEST ? LONGEST : line.len > 0 ? (size_t)line.len : 0;
    while (line.len > LONGEST && len > 0 && (line.p[len] & 0xc0) == 0x80) len--;
    if (len > 0)
        line_put(b, line.p, len);
    else
        bytes_printf(b, "exit code %d, without an error message", e->exit);
    if (len > 0 && len == (size_t)line.len && strchr(":[", line.p[len - 1])) put_message(b, &j->error);
}

static void put_error_line(struct bytes *b, const struct finding *f)
{
    bytes_printf(b, "    ");
    put_error(b, f->evidence, f->judgement);
    bytes_printf(b, "\n");
}

void finding_put_brief(struct bytes *b, const struct evidence *e, const struct judgement *j)
{
    if (j->differences.n > 0)
        difference_put(b, &j->differences.first[0]);
    else if (j->registration.pattern)
        put_registration(b, &j->registration);
    else if (j->mistake.damage != DAMAGE_NONE)
        put_damage(b, &j->mistake);
    else if (e->hung && !j->error.ends_main)
        bytes_printf(b, "it hangs");
    else
        put_error(b, e, j);
}

void finding_put_result(struct bytes *b, const struct finding *f, const char *subject)
{
    const struct evidence *e = f->evidence;
    enum result result = f->judgement->result;
    if (f->judgement->mistake.kind != MISTAKE_NONE) {
        bytes_printf(b, "%s", mistakes[f->judgement->mistake.kind].headline);
        return;
    }
    bool restarted = e->killed && e->log.restart && (e->of_service || !e->has_service) && result != RESULT_WRONG_DATA;
    bytes_printf(b, "%s %s%s", e->of_service ? "the service" : subject, result_title(result),
                 restarted ? " when it is started again" : "");
}

/* A long pause before a failure shows that a time limit of the test has probably expired. */
static void put_stall(struct bytes *b, const struct stall *s)
{
    if (!s->after) return;
    bytes_printf(b, "  No request came for %.0f s after ", (double)s->us / 1e6);
    put_quoted_request(b, s->after);
    bytes_printf(b, ".\n");
}

static void put_wait(struct bytes *b, const struct finding *f)
{
    if (f->judgement->result == RESULT_FAILED) put_stall(b, &f->judgement->stall);
    if (f->judgement->result != RESULT_HUNG) return;
    finding_put_waiting(b, &f->evidence->log);
    put_repetition(b, &f->evidence->log);
    if (f->judgement->error.headline.len <= 0) return;
    bytes_printf(b, "  The last exception in the output:\n");
    put_error_line(b, f);
}

void finding_put_symptom(struct bytes *b, const struct finding *f)
{
    if (f->judgement->result == RESULT_FAILED) put_error_line(b, f);
    put_wrong_data(b, f->judgement);
    put_wait(b, f);
}

static void put_other_requests(struct bytes *b, const struct finding *f, const char *before)
{
    enum { NAMED = 3 };
    if (f->n_with == 0) return;
    bytes_printf(b, "%sIn the same run, this fault was also injected at ", before);
    for (size_t i = 0; i < f->n_with && i < NAMED; i++) bytes_printf(b, "%s\"%s\"", i > 0 ? ", " : "", f->with[i]);
    if (f->n_with > NAMED) bytes_printf(b, " and %zu more", f->n_with - NAMED);
    bytes_u8(b, '.');
}

static void put_doubt(struct bytes *b, const struct finding *f, const char *before)
{
    static const char *const texts[] = {
        [DOUBT_FIXTURE] = " was sent in the test's setup or teardown. If it is not the application's request, accept "
                          "this finding: copy its first line to FILE and use --known FILE.",
        [DOUBT_UNMARKED] = " may belong to the test's setup or teardown. To mark them, append the line `test` to the "
                           "file $PSEUDO_CLUSTER_MARKS after the setup, and `teardown` before the teardown. "
                           "With JUnit 5, use @Explore."};
    enum doubt doubt = test_code_doubt(f->evidence, f->usual, f->judgement);
    if (doubt == DOUBT_NONE) return;

    bytes_printf(b, "%s", before);
    put_quoted_request(b, f->judgement->mistake.request);
    bytes_printf(b, "%s", texts[doubt]);
}

void finding_put_notes(struct bytes *b, const struct finding *f, const char *before)
{
    const struct differences *all = &f->judgement->differences;
    put_other_requests(b, f, before);
    put_doubt(b, f, before);
    if (f->failures < f->runs)
        bytes_printf(b, "%sThis happened in %d of %d runs with this fault.", before, f->failures, f->runs);
    if (f->judgement->error.is_count)
        bytes_printf(b,
                     "%sThe command's output does not show the error. Configure the test runner to print exceptions.",
                     before);
    if (f->judgement->is_unfinished) {
        bytes_printf(b,
                     "%sThe client ended without closing its session. If the client works in the background, start it "
                     "with --service. The client then has time to finish after the test ends.",
                     before);
        return;
    }
    /* An epoch or a counter of starts may have another value. A missing or an additional znode is rarely harmless. */
    if (all->n == 0 || all->first[0].kind != DIFFERS_IN_DATA) return;
    bytes_printf(b, "%sIf a different value in this znode is acceptable, add --ignore ", before);
    put_word(b, all->first[0].pattern);
}

void finding_put_body(struct bytes *b, const struct finding *f)
{
    const struct evidence *e = f->evidence;
    const struct mistake *m = &f->judgement->mistake;
    if (f->judgement->result == RESULT_FAILED) put_error_line(b, f);
    if (f->judgement->result == RESULT_HUNG && m->kind != MISTAKE_NONE) bytes_printf(b, "    the run hangs\n");
    put_wrong_data(b, f->judgement);
    bytes_printf(b, "  ");
    finding_put_story(b, f);
    if (fault_effect(e->point->fault) == DELAYS_REQUEST) {
        bytes_printf(b, " The result is different if the sessions run one after the other.\n");
        race_put(b, &e->log);
    } else {
        put_sequel(b, e);
        if (m->cause == CAUSE_NO_MISTAKE) put_usual_sequel(b, f);
    }
    put_wait(b, f);
    bytes_printf(b, "  ");
    put_mistaken_request(b, f);
    client_cause_put(b, m->cause);
    finding_put_notes(b, f, "\n  ");
    bytes_printf(b, "\n");
}
