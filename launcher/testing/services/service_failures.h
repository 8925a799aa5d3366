/* The services that have failed by an exit, for a `wait` or an `assert` about something else. */
#ifndef LAUNCHER_SERVICE_FAILURES_H
#define LAUNCHER_SERVICE_FAILURES_H

#include "launcher/testing/services/service_wait.h"

/* Completes a `wait` or an `assert` that has this exit code. It records that the test has continued after an earlier
 * `reset` (rule 8 of service_verdict.h). After a failure, it prints a line for each such service to standard error, and
 * these failures count as reported. printed: the results that the command has printed already, or NULL. */
void services_after_condition(const struct globals *g, int exit, const struct service_results *printed);
/* Does the same for a condition about the servers alone, which leaves a final `reset` final. */
void services_after_server_condition(const struct globals *g, int exit);

/* The state between the calls of service_failure_decides(). Zero-initialised is valid. */
struct failure_lookout {
    int64_t next_us; /* an earlier call asks nothing */
    size_t n_events; /* of the services at the last verdict */
};

/* Returns true if the test of this process fails anyway: its ensemble is temporary, one of its own services has failed,
 * and no command has reported that. A wait can call it after each check. */
bool service_failure_decides(struct failure_lookout *lookout, const struct globals *g);

#endif
