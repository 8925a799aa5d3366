/* Runs the command of --load in a loop for each instance, and follows the statuses of its runs. */
#ifndef LAUNCHER_DRILL_LOAD_H
#define LAUNCHER_DRILL_LOAD_H

#include "launcher/tools/drill/testbed.h"

/* Starts the loops. all_variables: an array with the variables of each instance. A failure goes to testbed_fail(). */
void load_launch(struct testbed *t, const json_t *all_variables);

/* Calls testbed_fail() if the shell could start no run so far. */
void load_require_start(struct testbed *t);
/* Reports to the command whether a run has succeeded, or all have failed. It reports nothing if neither is known. */
void load_report(struct testbed *t);

#endif
