/* The services that have failed by an exit, for a `wait` or an `assert` about something else. */
#ifndef LAUNCHER_SERVICE_FAILURES_H
#define LAUNCHER_SERVICE_FAILURES_H

#include "launcher/testing/services/service_wait.h"

/* Prints a line for each such service to standard error. printed: the results that the command has printed already, or
 * NULL. All these failures then count as reported. */
void service_failures_print(const struct globals *g, const struct service_results *printed);

/* The state between the calls of service_failure_decides(). Zero-initialised is valid. */
struct failure_lookout {
    int64_t next_us; /* an earlier call asks nothing */
    size_t n_events; /* of the services at the last verdict */
};

/* Returns true if the test of this process fails anyway: its ensemble is temporary, one of its own services has failed,
 * and no command has reported that. A wait can call it after each check. */
bool service_failure_decides(struct failure_lookout *lookout, const struct globals *g);

#endif
