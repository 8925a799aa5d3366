/* The record of a run: a list of checks. The exit code, TAP, JUnit, the web page and the messages are all computed from
 * this list, so they agree. The fixtures get the result through the exit code. */
#ifndef LAUNCHER_RUN_OUTCOME_H
#define LAUNCHER_RUN_OUTCOME_H

#include "launcher/history/events/events.h"
#include "launcher/testing/scenario/scenario.h"
#include "launcher/testing/scenario/test_report.h"
#include "launcher/testing/services/service_wait.h"

/* Exit codes with which a fixture ends its command. */
enum {
    RUN_EXIT_REPORTED = 98, /* its test has failed, and it has printed the blocks of the services */
    RUN_EXIT_UNDECIDED = 99 /* it does not know whether its test has passed */
};

enum check_kind {
    CHECK_ASSERTION,
    CHECK_SCRIPT,
    CHECK_COMMAND,
    CHECK_SERVICE, /* of `spawn`; its reason names it */
    /* The following checks are listed only if they have not passed. */
    CHECK_FAULT,   /* a fault has not struck, or too late */
    CHECK_EVENTS,  /* the event log is incomplete */
    CHECK_TRAFFIC, /* the clients of --traffic have not run */
    CHECK_SANDBOX, /* a file of the command was discarded */
    CHECK_REPORT   /* a file was not written */
};

enum check_result {
    CHECK_PASSED,
    CHECK_FAILED,
    CHECK_SKIPPED /* the check does not fail the run, but shows nothing either */
};

struct run_check {
    enum check_kind kind;
    enum check_result result;
    char *name;
    char *reason; /* NULL if it has passed */
    char *block;  /* of a service (service_block.h), or NULL */
    int64_t took_us;
};

/* Zero-initialised is valid and empty. */
struct run_outcome {
    const struct test_result *test; /* borrowed */
    struct run_check *checks;
    size_t n;
};

/* Begins the record with the assertions, the script and the command. script_began_us: 0 if the script has not run. */
void run_outcome_begin(struct run_outcome *o, const struct test_result *test, int64_t script_began_us,
                       int64_t script_took_us);
/* Adds the faults of missed_faults_find(). allows_missed: they are skipped and do not fail the run. */
void run_outcome_take_faults(struct run_outcome *o, const struct events_log *log, int64_t since_us,
                             const json_t *deferred, bool allows_missed);
void run_outcome_take_services(struct run_outcome *o, const struct service_results *services);
/* Adds a check. Copies the name, and takes ownership of the reason. */
void run_outcome_add(struct run_outcome *o, enum check_kind kind, enum check_result result, const char *name,
                     char *reason);
void run_outcome_free(struct run_outcome *o);

/* Returns "exit code 5 (line 4: wait znode /a)" for a failed script, which the caller frees. */
char *run_script_failure(const struct test_result *test);
/* Returns the exit code of `run`: that of the command if it has failed, else EXIT_FAILED if another check has. */
int run_outcome_exit(const struct run_outcome *o);
/* Returns the first check after the command that has failed, or NULL. */
const struct run_check *run_outcome_problem(const struct run_outcome *o);
/* Appends a line for each check after the command. Omits a warning for which take_warning, which may be NULL, returns
 * true. */
void run_outcome_put_problems(struct bytes *b, const struct run_outcome *o, const char *prefix,
                              bool (*take_warning)(const char *text));
/* Appends the heading and the block of each service, if the run has failed and no fixture has printed them. */
void run_outcome_put_services(struct bytes *b, const struct run_outcome *o, const char *heading);
/* Returns the checks as o->n tests for TAP and JUnit. The caller frees the array, which borrows its strings. details:
 * for the last test that has failed, or "". */
struct scenario_test *run_outcome_tests(const struct run_outcome *o, const char *details);

#endif
