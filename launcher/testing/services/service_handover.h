/* Passes the results of services from `down` to the `run` that owns the ensemble.
 *
 * `down` ends the services of a temporary ensemble and deletes its folder. So it appends their results to the file that
 * `run` keeps open (cluster/running.h), and `run` reads them after the test. */
#ifndef LAUNCHER_SERVICE_HANDOVER_H
#define LAUNCHER_SERVICE_HANDOVER_H

#include "launcher/history/events/events.h"
#include "launcher/testing/services/service_wait.h"

/* Judges the exits of the services, ends them, and stores the results. Does nothing unless the ensemble in this folder
 * is temporary and running. */
void service_handover_write(const char *dir);
/* Adds the stored results. owner_fd: of the handle that has started the ensemble. */
void service_handover_read(struct service_results *results, int owner_fd);
/* Adds a failure for each service that has crashed according to the event log, and has not started again. This is for
 * an ensemble that `up` has started in place of the temporary one: its `down` stores no results, but keeps the log. */
void service_handover_read_log(struct service_results *results, const struct events_log *log);

#endif
