/* Lets the test runners of Python and Node.js mark their phases (request_log.h) without a change to the tests. Both
 * runtimes load a hook that an environment variable names. The hooks are in hooks/, and are embedded in the program. */
#ifndef LAUNCHER_PHASES_H
#define LAUNCHER_PHASES_H

/* The environment variable with the file to which a test appends its marks. */
#define MARKS_VARIABLE "PSEUDO_CLUSTER_MARKS"

/* Writes the hooks into the folder of an ensemble, and sets the variables of this process, which then executes the
 * command. If a hook cannot be written, the test has no marks, which the summary reports. */
void phases_set_environment(const char *dir, const char *record);
/* Ends the phase of a killed test, whose new process begins with its setup. */
void phases_mark_setup(const char *record);

#endif
