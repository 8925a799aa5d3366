/* The test of a `run`, for its report: written to the temporary cluster's folder, and read by `timeline --html`. */
#ifndef LAUNCHER_TEST_REPORT_H
#define LAUNCHER_TEST_REPORT_H

#include <jansson.h>
#include <stdint.h>

#include "base/bytes.h"

struct test_result {
    char **command; /* NULL: only a script ran */
    int exit;
    int64_t began_us, took_us;
    const char *script; /* of --faults, or NULL */
    int script_exit;
    const char *script_end; /* the command that has ended a failed script, unless an assertion has */
    const char *skipped;                        /* why the script has skipped itself, or NULL */
    const char *engine;                         /* the value of --engine; NULL if all servers run zkserver */
    const json_t *assertions;                   /* as scenario_read() returns them, or NULL */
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

#endif
