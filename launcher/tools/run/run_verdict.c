/* Judges a run by its result, its incidents, and the requests of its client. */
#include "launcher/tools/run/run_verdict.h"

#include <stdlib.h>
#include <string.h>

#include "launcher/cluster/faults/fault.h"
#include "launcher/history/requests/request_rows.h"
#include "launcher/page/report.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/exits.h"
#include "launcher/testing/output/capture.h"
#include "launcher/testing/output/error_text.h"
#include "wire/proto.h"

/* --- the fault --- */

struct test_clients {
    const struct test_result *test;
    const struct run_record *record;
};

/* Effects after the end of the command cannot have caused its result. Servers detect an effect a little late. */
static bool is_test_client(void *arg, int64_t session, int64_t at_us)
{
    enum { LATE_US = 500000 };
    const struct test_clients *c = arg;
    if (at_us > c->test->began_us + c->test->took_us + LATE_US) return false;
    return session == 0 || run_record_is_of_test(c->record, session);
}

/* Finds the most serious effect on a client of the test, and of several such effects the last one. Returns its
 * incident, or NULL if no effect is recorded. */
static const struct incident *find_effect(struct incident_verdict *worst, const struct incidents *in,
                                          const struct events_log *log, struct test_clients *clients)
{
    const struct incident *found = NULL;
    *worst = (struct incident_verdict){0};
    for (size_t i = 0; i < in->n; i++) {
        struct incident_verdict v =
            incident_verdict(&in->all[i], log, &(struct client_filter){is_test_client, clients});
        if (v.effect < worst->effect || v.effect == EFFECT_NONE) {
            free(v.text);
            continue;
        }
        free(worst->text);
        *worst = v;
        found = &in->all[i];
    }
    return found;
}

/* Returns the next write of the client after the interrupted one, if it repeats that; otherwise NULL. */
static const struct logged *repetition_of(const struct run_excerpt *x)
{
    if (!x->hit || !x->hit->writes) return NULL;
    for (const struct logged *r = x->hit + 1; r < x->log.list + x->log.n; r++)
        if (r->writes) return strcmp(r->name, x->hit->name) == 0 ? r : NULL;
    return NULL;
}

static bool was_applied(enum client_cause cause)
{
    return cause == CAUSE_UNKNOWN_RESULT || cause == CAUSE_NO_NODE;
}

/* Returns true if the client has read what its late write changes before it has sent another write. */
static bool has_read_next(const struct run_excerpt *x)
{
    for (const struct logged *r = x->hit + 1; r < x->log.list + x->log.n && !r->writes && r->op != OP_SYNC; r++)
        if (logged_changes(x->hit, r)) return true;
    return false;
}

/* Returns the cause that the requests show. It differs from that of the fault if the server has rejected the write, or
 * if the client has repeated it. */
static enum client_cause exact_cause(const struct run_excerpt *x, enum client_cause cause)
{
    if (!x->hit || !x->hit->writes) return cause;
    if (!was_applied(cause) && (cause != CAUSE_LATE_WRITE || has_read_next(x))) return cause;
    return logged_error(x->hit) != 0 ? CAUSE_LOST_CONNECTION : client_cause_of_repetition(x->hit, repetition_of(x));
}

/* Appends the interrupted request. */
static void add_hit(json_t *rows, const struct run_excerpt *x, const struct incident_verdict *v)
{
    const struct logged *hit = x->hit;
    bool applied = was_applied(v->cause);
    json_t *after = rows_add_logged(rows, &x->log, hit);
    if (applied && hit->answer.len == 0) json_object_set_new(after, "answer", json_string("ok"));
    if (hit->is_event)
        row_mark_hit(after, "event lost", "event");
    else if (applied)
        row_mark_hit(after, "reply lost", "reply");
    else
        row_mark_hit(after, "connection lost", v->cause == CAUSE_LOST_WRITE ? "request" : NULL);
}

/* Returns the recorded requests around the fault; NULL if the record does not contain them. */
static json_t *requests_json(const struct run_excerpt *x, const struct incident_verdict *v)
{
    if (x->log.n == 0) return NULL;
    json_t *faulty = json_array();
    size_t next = x->at + (x->hit != NULL);
    rows_add_before(faulty, &x->log, x->at);
    if (x->hit) add_hit(faulty, x, v);
    if (v->cause == CAUSE_LOST_SESSION) rows_add_text(faulty, "note", "the session expires");
    if (v->has_reconnected) rows_add_text(faulty, "note", "the client reconnects");
    for (size_t i = next; i < next + ROWS_AFTER / 2 && i < x->log.n; i++) {
        json_t *row = rows_add_logged(faulty, &x->log, &x->log.list[i]);
        if (was_applied(v->cause) && &x->log.list[i] == repetition_of(x)) row_mark_hit(row, "repeated", NULL);
    }
    rows_add_text(faulty, "gap", next + ROWS_AFTER / 2 < x->log.n ? "later requests" : "no further request");
    return json_pack("{s:s, s:o}", "faulty_title", "Recorded requests", "faulty", faulty);
}

static void put_fault(struct bytes *b, const struct incident *i, const struct incident_verdict *v)
{
    bool names_fault = v->effect == EFFECT_HIT || strcmp(i->kind, "expire") == 0 || strcmp(i->kind, "boot") == 0;
    if (names_fault)
        bytes_printf(b, "%s.", v->text);
    else
        bytes_printf(b, "%s: %s.", i->what, v->text);
}

/* Appends a list of the faults, which calls none of them a cause. */
static void put_faults(struct bytes *b, const struct incidents *in, const struct events_log *log)
{
    constexpr size_t most = 10;
    size_t n = 0;
    for (const struct incident *i = in->all; i < in->all + in->n; i++) {
        if (incident_is_fault(i) && n++ < most) bytes_printf(b, "%s%s", n == 1 ? "Faults: " : "; ", i->what);

        /* A fault during an outage has no incident of its own, and neither has one that waits for a request. */
        int64_t last_op = FIELD(&log->events[i->cause], any_event, op);
        for (const struct event_line *event = &log->events[i->cause]; event < &log->events[i->end]; event++) {
            const char *verb = FIELD(event, any_event, verb), *command = FIELD(event, any_event, command);
            bool is_fault = *command && fault_find(verb) && incident_kind_is_fault(verb);
            if (!is_fault || FIELD(event, any_event, op) <= last_op) continue;
            last_op = FIELD(event, any_event, op);
            if (n++ < most) bytes_printf(b, "%s`%s`", n == 1 ? "Faults: " : "; ", command);
        }
    }

    if (n > most) bytes_printf(b, "; and %zu more", n - most);
    bytes_printf(b, n > 0 ? "." : "No fault was injected.");
}

/* Returns true if the sentence of put_fault() already states this cause. */
static bool states_cause(const struct incident_verdict *v, enum client_cause cause)
{
    if (v->effect == EFFECT_WRITE) return cause == v->cause || cause == CAUSE_UNKNOWN_RESULT;
    return v->cause == CAUSE_LOST_SESSION;
}

/* --- the result --- */

/* Returns true if the script has failed because of a mistake in it: a wrong word, or wrong syntax. */
static bool is_script_broken(const struct test_result *t)
{
    return t->script_exit == EXIT_USAGE || t->script_exit == EXIT_NO_EXEC || t->script_exit == EXIT_NO_COMMAND;
}

static void put_headline(struct bytes *b, const struct run_outcome *o)
{
    static const char *const problems[] = {
        [CHECK_SERVICE] = "a service failed",           [CHECK_FAULT] = "a fault was never triggered",
        [CHECK_EVENTS] = "the event log is incomplete", [CHECK_TRAFFIC] = "the clients of `--traffic` failed",
        [CHECK_SANDBOX] = "a file was discarded",       [CHECK_REPORT] = "a report was not written"};
    const struct test_result *t = o->test;
    const struct run_check *problem = run_outcome_problem(o);
    if (t->script_exit != 0 && t->exit == 0) {
        char *failure = run_script_failure(t);
        bytes_printf(b, "The fault script `%s` failed: %s", t->script, failure);
        free(failure);
        return;
    }
    if (t->skipped && run_outcome_exit(o) == EXIT_DONE) {
        bytes_printf(b, "The fault script `%s` was skipped: %s", t->script, t->skipped);
        return;
    }
    bytes_u8(b, '`');
    if (t->command) test_command_put(b, t->command);
    bytes_printf(b, "%s` %s", t->command ? "" : t->script, t->exit ? "failed" : "passed");
    if (t->exit) bytes_printf(b, ": exit code %d", t->exit);
    if (!t->exit && problem) bytes_printf(b, ", but %s", problems[problem->kind]);
}

/* Appends the last line of a script. Before the number of a wrong line, dash names the file of the verbs instead of the
 * script, which is left out. */
static void put_last_line(struct bytes *b, const struct bytes *output)
{
    static const char verbs[] = "/run/verbs.sh: ";
    struct bytes line = {0};
    capture_plain(&line, output, 1);
    const char *text = bytes_text(&line), *found = strstr(text, verbs);

    /* That message belongs to an assertion that the script has handled, or that the report names already. */
    if (!strstr(text, "pseudo-cluster: does not hold: "))
        bytes_printf(b, "%s%s", found ? "line " : "", found ? found + strlen(verbs) : text);
    bytes_free(&line);
}

/* Appends the assertions that have failed, or else the last line of the script. */
static void put_script_errors(struct bytes *b, const struct test_result *t)
{
    size_t i, failed = 0;
    const json_t *one;
    json_array_foreach(t->assertions, i, one)
    {
        if (FIELD(one, scenario_check_object, passed)) continue;
        const char *name = field_string(one, "name"), *is = field_string(one, "is");
        bytes_printf(b, "assert %s: %s%s\n", name, *is ? "it is " : "failed", is);
        failed++;
    }

    /* If the command has passed, the headline names the failure of the script. */
    if (t->script_failure && t->exit) bytes_printf(b, "the script failed at %s\n", t->script_failure);
    if (t->script_advice)
        bytes_printf(b, "%s\n", t->script_advice);
    else if (failed == 0 || is_script_broken(t))
        put_last_line(b, t->script_output);
}

/* Appends the errors of the command and of the script. */
static void put_errors(struct bytes *b, const struct test_result *t, struct slice output)
{
    enum { LONGEST = 400 };
    struct slice error = t->exit ? error_text_find(output).headline : SLICE_NULL;
    if (error.len > 0) bytes_printf(b, "%.*s\n", error.len < LONGEST ? error.len : LONGEST, (const char *)error.p);
    if (t->script_exit != 0) put_script_errors(b, t);
}

/* Returns true if an effect can explain the failure of the command or of the script. Lost writes are the only effect
 * that can explain a condition about the servers. */
static bool can_explain(const struct test_result *t, enum client_effect effect)
{
    if (t->exit != 0) return true;
    if (t->script_exit == 0 || is_script_broken(t)) return false;
    return !t->script_is_about_servers || effect == EFFECT_LOST;
}

json_t *run_verdict(const struct run_outcome *outcome, const struct events_log *log, const struct run_record *record,
                    int64_t *session)
{
    enum { TRACE_LINES = 2000 };
    const struct test_result *test = outcome->test;
    struct bytes headline = {0}, text = {0}, error = {0}, output = {0};
    struct incidents in;
    struct incident_verdict v;
    struct run_excerpt excerpt;
    incidents_find(&in, log);
    const struct incident *incident = find_effect(&v, &in, log, &(struct test_clients){test, record});
    bool explains = can_explain(test, v.effect);

    /* Beside a failure of the servers alone, an effect on a client would read as its cause. */
    const struct run_check *problem = run_outcome_problem(outcome);
    bool has_failed_service = problem && problem->kind == CHECK_SERVICE;
    if (test->script_is_about_servers && !explains && !has_failed_service) {
        free(v.text);
        v = (struct incident_verdict){0};
        incident = NULL;
    }

    run_record_excerpt(&excerpt, record, &v);
    if (test->exit) capture_plain(&output, test->output, TRACE_LINES);
    put_headline(&headline, outcome);
    put_errors(&error, test, bytes_slice(&output));
    run_outcome_put_problems(&error, outcome, "", NULL);

    /* The remedy for a lost connection is to repeat a request, so it needs one that was interrupted. */
    bool was_interrupted =
        v.effect != EFFECT_DISCONNECTED || excerpt.hit || error_text_find(bytes_slice(&output)).reported;
    enum client_cause exact = explains && was_interrupted ? exact_cause(&excerpt, v.cause) : CAUSE_NONE;
    const struct client_cause_text *cause = &client_causes[exact];
    if (incident)
        put_fault(&text, incident, &v);
    else
        put_faults(&text, &in, log);
    if (*cause->cause && !states_cause(&v, exact)) bytes_printf(&text, " %s", cause->cause);
    const char *remedy = cause->remedy;
    if (!*remedy && is_script_broken(test))
        remedy = "Correct the script. `pseudo-cluster help` lists the commands that a script can use.";
    json_t *verdict = report_verdict_json(&(struct report_verdict){.is_good = run_outcome_exit(outcome) == EXIT_DONE,
                                                                   .headline = bytes_text(&headline),
                                                                   .text = bytes_text(&text),
                                                                   .remedy = remedy,
                                                                   .error = bytes_text(&error),
                                                                   .output = bytes_slice(&output),
                                                                   .again = test->again,
                                                                   .incident = incident ? incident->number : 0,
                                                                   .requests = requests_json(&excerpt, &v)});
    *session = v.cause == CAUSE_LOST_SESSION ? v.session : 0;
    struct bytes *all[] = {&headline, &text, &error, &output};
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) bytes_free(all[i]);
    request_log_free(&excerpt.log);
    free(v.text);
    incidents_free(&in);
    return verdict;
}

void run_verdict_put(struct bytes *b, const json_t *verdict)
{
    const char *remedy = field_string(verdict, "remedy");
    bytes_printf(b, "verdict: %s\n  %s\n", field_string(verdict, "headline"), field_string(verdict, "text"));
    if (*remedy) bytes_printf(b, "  to fix: %s\n", remedy);
}
