/* The end of a run: completes its record from the events, and writes the record in each requested format. */
#ifndef LAUNCHER_RUN_REPORT_H
#define LAUNCHER_RUN_REPORT_H

#include "launcher/supervisor/cluster_handle.h"
#include "launcher/testing/harness/report_options.h"
#include "launcher/tools/run/run_outcome.h"

struct run_report_options {
    struct report_options formats;
    bool quiet;
    bool allows_missed; /* a fault that has not struck does not fail the run */
    pid_t traffic;      /* the process of --traffic, also after it has exited; or 0 */
};

/* Adds the faults, the gaps of the event log and unwritten files to the record. Writes the reports, and prints the
 * problems and the verdict to standard error. Returns the exit code of `run`. */
int run_report(struct run_outcome *o, struct cluster_handle *ensemble, const struct run_report_options *options);

/* Starts this program with other arguments. Its output goes to a file, or to standard error if that is NULL, because
 * standard output belongs to the command. Returns the pid; 0 if there is no process, which has been reported. */
pid_t run_start_own(char **argv, const char *file);

/* Stores the answer of `why` for the web page. Call this before the `heal` that the reports omit. */
void run_report_ask_why(const char *folder);

#endif
