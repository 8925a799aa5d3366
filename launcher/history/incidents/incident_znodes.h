/* Adds to an incident of the page what has become of the ephemeral znodes of the services. Pure. */
#ifndef LAUNCHER_INCIDENT_ZNODES_H
#define LAUNCHER_INCIDENT_ZNODES_H

#include "launcher/history/incidents/incidents.h"

/* Adds the field `lost_znodes` to the result of incident_json(): for each service, the last struct lost_znodes that
 * applies to the incident, with the fields `service` and `remedy`. services: the answer to the request `services`, or
 * NULL. */
void incident_znodes_add(json_t *to, const struct incident *i, const struct events_log *log, const json_t *services);

#endif
