/* The test of a `run`, for its report: written to the temporary cluster's folder, and read by `timeline --html`. */
#ifndef LAUNCHER_TEST_REPORT_H
#define LAUNCHER_TEST_REPORT_H

#include <jansson.h>
#include <stdint.h>

#include "base/bytes.h"
#include "launcher/history/events/events.h"

struct test_result {
    char **command; /* NULL: only a script ran */
    int exit;
    int64_t began_us, took_us;
    const char *script; /* of --faults, or NULL */
    int script_exit;    /* `exit` of struct scenario_results */
    const char *script_failure, *script_advice; /* `failure` and `advice` of that struct */
    bool script_is_about_servers;               /* `is_about_servers` of that struct */
    int64_t heal_us;                            /* when `run` has healed after a failed script; 0 if it has not */
    const char *skipped;                        /* why the script has skipped itself, or NULL */
    const char *engine;                         /* the value of --engine; NULL if all servers run zkserver */
    const json_t *assertions;                   /* of struct scenario_results, or NULL */
    const struct bytes *output, *script_output; /* their last output, as it was written */
    const char *again;                          /* the command line of `run` */
};

/* Appends the words of a command for a report: quoted for a shell, and with their secrets masked. */
void test_command_put(struct bytes *b, char *const *command);

/* Writes the result, with its verdict (page/report.h), the answer of `why`, and the blocks of the services. A failure
 * is reported on standard error. */
void test_report_write(const char *folder, const struct test_result *r, json_t *verdict, const struct bytes *why,
                       const char *services);
/* Returns {"command", "exit", "took_us", "script", "script_exit", "failed", "output", "script_output", "why",
 * "verdict", "engine", "services"}; NULL if the cluster is not that of a `run --report`. failed: the assertions that
 * have failed the script, each with `name` and `is`. A new reference. */
json_t *test_report_read(const char *folder);

/* Ends the log before the `heal` that `run` has started at this time, because that is no part of the test. Does nothing
 * if heal_us is 0, or if that command has changed nothing. */
void test_log_omit_heal(struct events_log *log, int64_t heal_us);
/* Does the same with the time in the result that test_report_write() has stored, if there is one. */
void test_report_omit_heal(struct events_log *log, const char *folder);

#endif
