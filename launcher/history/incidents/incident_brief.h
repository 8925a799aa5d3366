/* The short list of events that the fixtures print under a failed test. Pure. */
#ifndef LAUNCHER_INCIDENT_BRIEF_H
#define LAUNCHER_INCIDENT_BRIEF_H

#include "launcher/cluster/cluster_status.h"
#include "launcher/history/incidents/incidents.h"

/* Appends a line with the time of day for each incident, triggered fault and expired session. since_us: Unix time of
 * the first one. A last line has the state of the servers, unless `now` has none. */
void incidents_put_brief(struct bytes *b, const struct incidents *in, const struct events_log *log, int64_t since_us,
                         const struct cluster_status *now);

#endif
