/* Scenarios: shell scripts that inject faults and check assertions, alone or while a command runs. The verbs are shell
 * functions (kill leader, wait serving, assert outage '<' 200ms). Each assertion is a test in the report.
 *
 * A failed `assert`, `wait`, `every`, `spawn` or fault fails the run, unless `try` stands before it. The command
 * records its own failure, so the result does not depend on its place in the grammar of the shell. */
#ifndef LAUNCHER_SCENARIO_H
#define LAUNCHER_SCENARIO_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "launcher/testing/output/capture.h"
#include "launcher/testing/scenario/script.h"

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

/* Adds a test to the file in $PSEUDO_CLUSTER_REPORT. Does nothing if this variable is not set, or after `try`. Called
 * by `assert`. */
void scenario_report(const char *name, bool passed, const char *is);

/* Returns the record for a failure of this process, or NULL if the script has not called it or the rule omits its
 * command. argv begins with the command. Call this before a child is started, because a child must record no failure.
 */
json_t *scenario_call_begin(char **argv);
/* States in that record that the condition of this process is about the servers alone. */
void scenario_call_mark_servers(void);
/* Adds that record to the same file if the exit code is a failure, and frees it. call may be NULL. */
void scenario_call_end(json_t *call, int exit);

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
};

/* The records of a script. Zero-initialised is valid and empty. */
struct scenario_results {
    json_t *assertions; /* an array of struct scenario_check_object */
    int exit;           /* of the first recorded failure; without one, that of the shell */
    /* The first recorded failure, such as "line 4: wait znode /a" or "kill"; NULL if there is none */
    char *failure;
    char *advice; /* a message if the script has continued after that failure, else NULL */
    bool is_about_servers; /* there are recorded failures, and each is a condition about the servers alone */
};

/* Reads the records of a script whose shell has exited with this code. */
struct scenario_results scenario_read(const struct script *script, const char *folder, int shell_exit);
void scenario_results_free(struct scenario_results *r);

/* Append the tests as TAP, or as a JUnit file. Their strings may contain any bytes. name and took_us describe the test
 * suite. Tests can overlap, so took_us is not the sum of their durations. engine: a property of the suite, or NULL. */
void scenario_tap(struct bytes *b, const struct scenario_test *tests, size_t n);
void scenario_junit(struct bytes *b, const char *name, const char *engine, int64_t took_us,
                    const struct scenario_test *tests, size_t n);

#endif
