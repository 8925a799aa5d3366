/* The second half of `heal --armed`: judges the faults of one test on a shared ensemble, as `run` does at its end. */
#ifndef LAUNCHER_FAULT_VERDICT_H
#define LAUNCHER_FAULT_VERDICT_H

#include <jansson.h>

#include "launcher/terminal/globals.h"

/* Prints the warnings, and adds the verdict to `end`, the last line of the supervisor's successful answer.
 * allows_missed: a fault that was never triggered is a warning instead of an error. */
void fault_verdict_add(json_t *end, const struct globals *g, bool allows_missed);

#endif
