/* Collects the checks of a run, and derives its exit code and the tests of its reports. */
#include "launcher/tools/run/run_outcome.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/incidents/missed_faults.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/exits.h"

void run_outcome_add(struct run_outcome *o, enum check_kind kind, enum check_result result, const char *name,
                     char *reason)
{
    o->checks = xrealloc(o->checks, (o->n + 1) * sizeof *o->checks);
    o->checks[o->n++] = (struct run_check){.kind = kind, .result = result, .name = xstrdup(name), .reason = reason};
}

void run_outcome_free(struct run_outcome *o)
{
    for (size_t i = 0; i < o->n; i++) {
        free(o->checks[i].name);
        free(o->checks[i].reason);
        free(o->checks[i].block);
    }
    free(o->checks);
    *o = (struct run_outcome){0};
}

/* --- the script and the command --- */

/* The duration of an assertion is the time since the previous one, or since the script began. */
static void add_assertions(struct run_outcome *o, int64_t before_us)
{
    for (size_t i = 0; i < json_array_size(o->test->assertions); i++) {
        const json_t *one = json_array_get(o->test->assertions, i);
        const char *name = field_string(one, "name"), *is = field_string(one, "is");

        /* If the script has succeeded, a false assertion is that of another program, which has handled it. */
        if (json_is_true(json_object_get(one, "passed")))
            run_outcome_add(o, CHECK_ASSERTION, CHECK_PASSED, name, NULL);
        else if (o->test->script_exit == EXIT_DONE)
            run_outcome_add(
                o, CHECK_ASSERTION, CHECK_SKIPPED, name,
                xasprintf("the assertion failed (the actual value is %s), but the fault script continued and succeeded",
                          is));
        else
            run_outcome_add(o, CHECK_ASSERTION, CHECK_FAILED, name, xasprintf("it is %s", is));

        int64_t at_us = field_number(one, "t", 0);
        o->checks[o->n - 1].took_us = at_us - before_us;
        before_us = at_us;
    }
}

char *run_script_failure(const struct test_result *test)
{
    if (!test->script_failure) return xasprintf("exit code %d", test->script_exit);
    return xasprintf("exit code %d (%s)", test->script_exit, test->script_failure);
}

static void add_process(struct run_outcome *o, enum check_kind kind, const char *name, int exit, int64_t took_us)
{
    char *reason = NULL;
    if (exit) reason = kind == CHECK_SCRIPT ? run_script_failure(o->test) : xasprintf("exit code %d", exit);
    run_outcome_add(o, kind, exit ? CHECK_FAILED : CHECK_PASSED, name, reason);
    o->checks[o->n - 1].took_us = took_us;
}

void run_outcome_begin(struct run_outcome *o, const struct test_result *test, int64_t script_began_us,
                       int64_t script_took_us)
{
    *o = (struct run_outcome){.test = test};
    add_assertions(o, script_began_us);
    if (test->skipped)
        run_outcome_add(o, CHECK_SCRIPT, CHECK_SKIPPED, test->script, xstrdup(test->skipped));
    else if (test->script && script_began_us)
        add_process(o, CHECK_SCRIPT, test->script, test->script_exit, script_took_us);
    else if (test->script)
        run_outcome_add(o, CHECK_SCRIPT, CHECK_SKIPPED, test->script, xstrdup("the command has not started"));
    if (test->command) add_process(o, CHECK_COMMAND, test->command[0], test->exit, test->took_us);
}

/* --- faults --- */

/* Returns true if nothing was tested after the first fault, because the command had exited and no assertion follows. */
static bool are_faults_late(const struct test_result *test, int64_t first_strike_us)
{
    if (!test->command || !test->script || first_strike_us <= test->began_us + test->took_us) return false;
    const json_t *last = json_array_get(test->assertions, json_array_size(test->assertions) - 1);
    return field_number(last, "t", 0) < first_strike_us;
}

/* A loss or a replacement is no failure, because the script may have deleted the data on purpose. */
static void add_losses(struct run_outcome *o, const struct events_log *log, int64_t since_us, const json_t *deferred)
{
    for (size_t i = 0; i < log->n_events; i++) {
        const struct event_line *event = &log->events[i];
        bool has_no_verdict = event->at_us >= since_us || fault_periods_contain(deferred, event->at_us);
        bool is_of_this_test = event->run + 1 == log->n_runs && has_no_verdict;
        if (event->kind == TRACE_WRITES_LOST && is_of_this_test)
            run_outcome_add(o, CHECK_FAULT, CHECK_SKIPPED, trace_name(event->kind),
                            xstrdup(FIELD(event, TRACE_WRITES_LOST, text)));
        if (event->kind != TRACE_APPLIED_REPLACED || !is_of_this_test) continue;
        run_outcome_add(o, CHECK_FAULT, CHECK_SKIPPED, trace_name(event->kind),
                        xasprintf("zoo%" PRId64 " had applied transactions that its leader lacked, so acknowledged "
                                  "writes may be lost",
                                  event->sid));
    }
}

void run_outcome_take_faults(struct run_outcome *o, const struct events_log *log, int64_t since_us,
                             const json_t *deferred, bool allows_missed)
{
    struct missed_faults faults = missed_faults_find(log, since_us, deferred);
    for (size_t i = 0; i < faults.n; i++) {
        const struct missed_fault *f = &faults.all[i];
        run_outcome_add(o, CHECK_FAULT, f->fails && !allows_missed ? CHECK_FAILED : CHECK_SKIPPED, f->name,
                        xstrdup(f->reason));
    }

    if (are_faults_late(o->test, faults.first_strike_us))
        run_outcome_add(o, CHECK_FAULT, CHECK_SKIPPED, "faults during the command",
                        xstrdup("the command exited before the first fault was injected, so no fault was tested"));
    missed_faults_free(&faults);
    add_losses(o, log, since_us, deferred);
}

/* --- services --- */

void run_outcome_take_services(struct run_outcome *o, const struct service_results *services)
{
    for (size_t i = 0; i < services->n; i++) {
        const struct service_result *one = &services->all[i];
        enum check_result result = one->text ? CHECK_SKIPPED : CHECK_PASSED;
        char *name = xasprintf("service:%s", one->name);
        run_outcome_add(o, CHECK_SERVICE, one->exit ? CHECK_FAILED : result, name,
                        one->text ? xstrdup(one->text) : NULL);
        if (one->block) o->checks[o->n - 1].block = xstrdup(one->block);
        free(name);
    }
}

/* --- results --- */

const struct run_check *run_outcome_problem(const struct run_outcome *o)
{
    for (size_t i = 0; i < o->n; i++)
        if (o->checks[i].kind > CHECK_COMMAND && o->checks[i].result == CHECK_FAILED) return &o->checks[i];
    return NULL;
}

int run_outcome_exit(const struct run_outcome *o)
{
    bool others_failed = false;
    for (size_t i = 0; i < o->n; i++)
        others_failed |= o->checks[i].kind != CHECK_COMMAND && o->checks[i].result == CHECK_FAILED;

    bool command_decides = o->test->exit != EXIT_DONE && o->test->exit != RUN_EXIT_UNDECIDED;
    return others_failed && !command_decides ? EXIT_FAILED : o->test->exit;
}

void run_outcome_put_problems(struct bytes *b, const struct run_outcome *o, const char *prefix,
                              bool (*take_warning)(const char *text))
{
    for (size_t i = 0; i < o->n; i++) {
        const struct run_check *c = &o->checks[i];
        if (c->kind <= CHECK_COMMAND || c->result == CHECK_PASSED) continue;

        char *text = c->kind == CHECK_SERVICE ? xstrdup(c->reason) : xasprintf("%s: %s", c->name, c->reason);
        bool is_warning = c->result == CHECK_SKIPPED;
        if (!is_warning || !take_warning || !take_warning(text))
            bytes_printf(b, "%s%s%s\n", prefix, is_warning ? "warning: " : "", text);
        free(text);
    }
}

/* Returns true for the command of a fixture, which exits with the code that it reads. */
static bool is_of_fixture(char *const *command)
{
    return command && command[1] && command[2] && strstr(command[2], "read -r code; exit \"${code:-1}\"");
}

void run_outcome_put_services(struct bytes *b, const struct run_outcome *o, const char *heading)
{
    int exit = run_outcome_exit(o);
    bool is_signal_of_fixture = exit == RUN_EXIT_REPORTED || exit == RUN_EXIT_UNDECIDED;
    if (exit == EXIT_DONE || (is_signal_of_fixture && is_of_fixture(o->test->command))) return;

    for (size_t i = 0; i < o->n; i++) {
        if (!o->checks[i].block) continue;
        bytes_printf(b, "%s%s", heading, o->checks[i].block);
        heading = "";
    }
}

struct scenario_test *run_outcome_tests(const struct run_outcome *o, const char *details)
{
    struct scenario_test *tests = xcalloc(o->n + 1, sizeof *tests), *last_failed = NULL;
    for (size_t i = 0; i < o->n; i++) {
        const struct run_check *c = &o->checks[i];
        tests[i] = (struct scenario_test){.name = c->name,
                                          .passed = c->result != CHECK_FAILED,
                                          .is = "",
                                          .why = c->reason,
                                          .skipped = c->result == CHECK_SKIPPED ? c->reason : NULL,
                                          .took_us = c->took_us};
        if (c->result == CHECK_FAILED) last_failed = &tests[i];
    }
    if (last_failed && *details) last_failed->details = details;
    return tests;
}
