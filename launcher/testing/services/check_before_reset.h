/* Runs the checks of a test's services before `reset` deletes their data. The supervisor keeps each result, and rule 8
 * of service_verdict.h reads it if that reset is the last command of the test. */
#ifndef LAUNCHER_CHECK_BEFORE_RESET_H
#define LAUNCHER_CHECK_BEFORE_RESET_H

#include "launcher/supervisor/cluster_handle.h"

/* Repeats each check until it succeeds. If the service has met a fault since its last successful check, and no fault is
 * active, the check gets the time of the verdict, and its failure lasts (rule 9). Otherwise it gets at most 3 s, and a
 * shared service is omitted. So is each service whose check the verdict would omit. It prints only its progress, and
 * does nothing if the cluster is down. */
void services_check_before_reset(struct cluster_handle *ensemble);

#endif
