/* Scenarios: shell scripts that inject faults and check assertions, alone or while a command runs. The verbs are shell
 * functions (kill leader, wait serving, assert outage '<' 200ms). Each assertion is a test in the report. */
#ifndef LAUNCHER_SCENARIO_H
#define LAUNCHER_SCENARIO_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "launcher/testing/output/capture.h"
#include "launcher/testing/scenario/script_end.h"

/* A test in a report. Strings are borrowed. */
struct scenario_test {
    const char *name;
    bool passed;
    const char *is;  /* the actual value of an assertion, or "" */
    int exit;        /* the exit code of a script or command that failed, otherwise 0 */
    const char *why; /* the reason of a failure, or NULL: it follows from `is` and `exit` */
    int64_t took_us;
    const char *details; /* JUnit only: lines that follow the reason of a failure; or NULL */
    const char *skipped; /* why a test that has not failed shows nothing; or NULL */
    const char *notes;   /* lines that follow the test, as comments in TAP and as its output in JUnit; or NULL */
};

/* Adds a test to the file in $PSEUDO_CLUSTER_REPORT; does nothing if this variable is not set. Called by `assert`.
 * words: its arguments, for assertion_is_only_condition(). */
void scenario_report(const char *name, bool passed, const char *is, const char *words);

/* Writes the files that the script needs to the folder, and starts the script. pid_of_command: for the function
 * `running`; 0 if there is no command. outputs: receive what it prints, or NULL. Returns the pid; -1 with *why on
 * failure. Also sets $PSEUDO_CLUSTER_REPORT for this process. The caller must have set $PSEUDO_CLUSTER. */
pid_t scenario_start(const struct script *script, const char *folder, pid_t pid_of_command,
                     const struct capture *outputs, char **why);

/* An assertion of a scenario in a report. */
struct scenario_check_object {
    const char *name;
    bool passed;
    const char *is;
    int64_t t;
    const char *words; /* they can be secret, so scenario_read() removes them */
    bool handled;      /* it has failed, and the script has tested that result, as in `if assert ...` */
};

/* Returns the results as a new array of struct scenario_check_object. failed_script: NULL if it has succeeded. */
json_t *scenario_read(const char *folder, const struct script *failed_script);
/* Returns true if an element of that array has failed, and the script has not tested that. It accepts NULL. */
bool scenario_is_unhandled(const json_t *assertion);

/* Append the tests as TAP, or as a JUnit file. Their strings may contain any bytes. name and took_us describe the test
 * suite. Tests can overlap, so took_us is not the sum of their durations. engine: a property of the suite, or NULL. */
void scenario_tap(struct bytes *b, const struct scenario_test *tests, size_t n);
void scenario_junit(struct bytes *b, const char *name, const char *engine, int64_t took_us,
                    const struct scenario_test *tests, size_t n);

#endif
