/* Writes the record of a run as messages, TAP, JUnit XML and a web page. */
#include "launcher/tools/run/run_report.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cli/recorded.h"
#include "launcher/history/events/sentence.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/platform.h"
#include "launcher/system/spawn.h"
#include "launcher/system/text_file.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/wrap.h"
#include "launcher/testing/services/service_handover.h"
#include "launcher/tools/run/run_verdict.h"
#include "os/clock.h"
#include "os/files/file.h"
#include "os/process/child.h"
#include "os/process/process.h"

struct reporting {
    struct run_outcome *outcome;
    const struct run_report_options *options;
    const char *folder;    /* of the ensemble */
    struct events_log log; /* empty if it cannot be read */
    bool has_log;
};

/* --- other commands of pseudo-cluster --- */

pid_t run_start_own(char **argv, const char *file)
{
    char *own = platform_own_path(), *why = NULL;
    int out = file ? open(file, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600) : STDERR_FILENO;
    pid_t pid = spawn(&(struct spawn){.argv = argv, .program = own, .out = out, .dies_with_parent = true}, &why);
    if (pid < 0) talk_fail(EXIT_FAILED, why);
    if (out > STDERR_FILENO) close(out);
    free(own);
    return pid > 0 ? pid : 0;
}

/* The same, but waits until it has exited. Returns false if it has failed. */
static bool run_own(const char **argv, const char *file)
{
    return child_wait(run_start_own((char **)argv, file)) == 0;
}

/* --- the events --- */

/* Continues after the test has ended the supervisor of `run`. Adds the services that `down` has ended, and those of a
 * supervisor that the test has started with `up`. */
static void follow_restart(struct run_outcome *o, const struct cluster_handle *ensemble)
{
    struct service_results services = {0};
    struct cluster_handle successor;
    char *why = NULL;
    bool has_successor = cluster_handle_open_folder(&successor, ensemble->cluster.dir, &why) == 0;
    if (has_successor) {
        bool has_failed = run_outcome_exit(o) != EXIT_DONE && run_outcome_exit(o) != RUN_EXIT_UNDECIDED;
        services = services_wait(&successor, &(struct services_wait){.only_exits = has_failed, .ends = true});
        cluster_handle_close(&successor);
    }
    free(why);

    service_handover_read(&services, ensemble->owner_fd);
    run_outcome_take_services(o, &services);
    service_results_free(&services);

    if (has_successor && o->test->script)
        run_outcome_add(
            o, CHECK_EVENTS, CHECK_SKIPPED, "event log",
            xstrdup("cannot check the faults that preceded `up`, because the test had stopped the ensemble"));
}

/* Reads the event log, and adds its faults and its gap to the record. */
static void take_events(struct reporting *r, struct cluster_handle *ensemble)
{
    const struct test_result *test = r->outcome->test;

    /* A test that has passed without a fault needs no event log. Creating one would take a quarter of a short run. Only
     * a verdict needs the events of sessions, of which a long test has many. */
    bool has_passed = run_outcome_exit(r->outcome) == EXIT_DONE;
    struct recorded_query query = {.traffic = r->options->formats.html || (test->script && !has_passed),
                                   .if_disturbed = !test->script && !r->options->formats.html && has_passed};
    char *why = NULL;
    r->has_log = recorded_read(&r->log, ensemble, query, &why);

    /* The services of a later supervisor can fail the test, so the verdict may now need the events of sessions. */
    if (!r->log.flushed) {
        follow_restart(r->outcome, ensemble);
        events_log_free(&r->log);
        free(why);
        why = NULL;
        query = (struct recorded_query){.traffic = r->options->formats.html || test->script};
        r->has_log = recorded_read_aside(&r->log, &ensemble->cluster, query, &why);
    }

    test_log_omit_heal(&r->log, test->heal_us);
    const json_t *flushed = r->log.flushed;
    if (FIELD(flushed, result_line, undisturbed)) r->has_log = false;
    if (r->has_log) {
        run_outcome_take_faults(r->outcome, &r->log, FIELD(flushed, result_line, judged_us),
                                FIELD(flushed, result_line, deferred), r->options->allows_missed);
        why = events_gap(&r->log);
    }
    if (r->has_log && !flushed) {
        struct service_results crashed = {0};
        service_handover_read_log(&crashed, &r->log);
        run_outcome_take_services(r->outcome, &crashed);
        service_results_free(&crashed);
    }

    /* A plain command may delete the folder of its ensemble. */
    if (why && (r->has_log || test->script))
        run_outcome_add(r->outcome, CHECK_EVENTS, CHECK_SKIPPED, "event log",
                        xasprintf("cannot check whether all faults were triggered: %s", why));
    free(why);
}

/* Prints a sentence with the remedy for each client that a weak guarantee has affected, and at most a few of them. */
static void print_weak_guarantees(const struct events_log *log)
{
    enum { MOST = 3 };
    int affected = 0;
    for (size_t i = 0; i < log->n_events; i++) {
        const struct event_line *e = &log->events[i];
        struct bytes text = {0};
        if (e->kind != TRACE_WEAK || !trace_sentence(&text, e, false, DETAIL_TIMELINE)) continue;
        if (affected++ < MOST)
            terminal_line(stderr, "pseudo-cluster: zoo%d: %.*s", (int)e->sid, (int)text.len, (char *)text.data);
        bytes_free(&text);
    }
    if (affected > MOST)
        terminal_line(stderr,
                      "pseudo-cluster: %d more clients were affected by ZooKeeper's weak consistency guarantees",
                      affected - MOST);
}

/* Returns the verdict, a new reference. *expired becomes the session that has expired, or 0. */
static json_t *find_verdict(const struct reporting *r, int64_t *expired)
{
    bool has_traffic = r->outcome->test->command && r->options->traffic;
    struct run_record requests;
    run_record_read(&requests, r->folder, has_traffic ? r->options->traffic : 0);
    json_t *verdict = run_verdict(r->outcome, &r->log, &requests, expired);
    run_record_free(&requests);
    return verdict;
}

/* --- the formats --- */

static char *why_path(const char *folder)
{
    return xasprintf("%s/run/why.txt", folder);
}

void run_report_ask_why(const char *folder)
{
    char *file = why_path(folder);
    run_own((const char *[]){"pseudo-cluster", "why", NULL}, file);
    free(file);
}

/* Appends the answer of `why` about the ensemble, and about a session unless that is 0. Nobody can ask later, because
 * the ensemble is deleted. */
static void ask_why(struct bytes *answer, const struct reporting *r, int64_t session)
{
    char *file = why_path(r->folder), *id = xasprintf("0x%" PRIx64, (uint64_t)session), *why = NULL;
    if (session) run_own((const char *[]){"pseudo-cluster", "why", id, NULL}, file);
    if (!r->outcome->test->heal_us) run_report_ask_why(r->folder);
    if (text_file_read(answer, file, &why) != 0) bytes_printf(answer, "%s\n", why);
    free(why);
    free(id);
    free(file);
}

/* Writes the web page with `timeline`, which prints the cause of a failure. */
static void write_html(const struct reporting *r)
{
    const char *path = r->options->formats.html;
    if (r->has_log) {
        struct bytes why = {0}, services = {0};
        int64_t expired;
        json_t *verdict = find_verdict(r, &expired);
        ask_why(&why, r, expired);
        run_outcome_put_services(&services, r->outcome, "");
        test_report_write(r->folder, r->outcome->test, verdict, &why, bytes_text(&services));
        bytes_free(&services);
        json_decref(verdict);
        bytes_free(&why);
    }

    struct bytes page = {0};
    char *made = xasprintf("%s/run/report.html", r->folder), *why = NULL;
    const char *timeline[] = {"pseudo-cluster", "timeline", "--html", made, NULL};
    if (!run_own(timeline, "/dev/null") || file_read(&page, made, FILE_ANY_SIZE) != 0)
        why = xasprintf("cannot write %s", path);
    else
        why = report_write(path, &page);

    if (why) run_outcome_add(r->outcome, CHECK_REPORT, CHECK_FAILED, "--report", why);
    if (!why && !r->options->quiet && strcmp(path, "-") != 0) fprintf(stderr, "%s\n", path);
    bytes_free(&page);
    free(made);
}

static void write_junit(const struct reporting *r, const char *verdict)
{
    const struct test_result *test = r->outcome->test;
    struct bytes text = {0}, details = {0};
    bytes_printf(&details, "%s", verdict);
    run_outcome_put_services(&details, r->outcome, "");
    struct scenario_test *tests = run_outcome_tests(r->outcome, bytes_text(&details));
    scenario_junit(&text, test->script, test->engine, clock_us() - test->began_us, tests, r->outcome->n);
    char *why = report_write(r->options->formats.junit, &text);
    if (why) run_outcome_add(r->outcome, CHECK_REPORT, CHECK_FAILED, "--junit", why);
    bytes_free(&details);
    free(tests);
}

static void print_tap(const struct run_outcome *o)
{
    struct scenario_test *tests = run_outcome_tests(o, "");
    struct bytes text = {0};
    scenario_tap(&text, tests, o->n);
    if (o->test->engine) bytes_printf(&text, "# engine: %s\n", o->test->engine);
    talk_data(&text);
    bytes_free(&text);
    free(tests);
}

/* Problems are printed in spite of --quiet, because they invalidate the test. */
static void print_messages(const struct reporting *r, const char *verdict)
{
    const struct test_result *test = r->outcome->test;
    struct bytes text = {0};
    char *skipped = test->skipped ? xasprintf("the scenario %s was skipped: %s", test->script, test->skipped) : NULL;
    if (skipped && !talk_mark_warning(skipped)) terminal_line(stderr, "pseudo-cluster: %s", skipped);
    free(skipped);

    /* Users have copied fixtures that take a message for a warning, unless it begins with "pseudo-cluster: service ". */
    run_outcome_put_problems(&text, r->outcome, "pseudo-cluster: ", talk_mark_warning);
    run_outcome_put_services(&text, r->outcome, "pseudo-cluster: service states at the end of the test:\n");
    if (!r->options->quiet) {
        char *failure = test->script_exit ? run_script_failure(test) : NULL;
        if (failure) terminal_line(stderr, "pseudo-cluster: the scenario %s failed with %s", test->script, failure);
        free(failure);
        wrap_lines(&text, verdict);
    }
    if (text.len > 0) terminal_text(stderr, text.data, text.len);
    if (!r->options->quiet && run_outcome_exit(r->outcome) != EXIT_DONE) print_weak_guarantees(&r->log);
    bytes_free(&text);
}

int run_report(struct run_outcome *o, struct cluster_handle *ensemble, const struct run_report_options *options)
{
    struct reporting r = {.outcome = o, .options = options, .folder = ensemble->cluster.dir};
    take_events(&r, ensemble);

    /* The verdict explains why a command or a script has failed under its faults. */
    struct bytes verdict = {0};
    bool has_failed = o->test->exit || o->test->script_exit;
    if (r.has_log && o->test->script && has_failed) {
        int64_t expired;
        json_t *found = find_verdict(&r, &expired);
        run_verdict_put(&verdict, found);
        json_decref(found);
    }

    /* A file that cannot be written fails the run, so the files come first. The command may have set our pipes to
     * non-blocking mode. */
    process_block_output();
    if (options->formats.html) write_html(&r);
    if (options->formats.junit) write_junit(&r, bytes_text(&verdict));
    if (options->formats.tap) print_tap(o);
    print_messages(&r, bytes_text(&verdict));

    bytes_free(&verdict);
    events_log_free(&r.log);
    return run_outcome_exit(o);
}
