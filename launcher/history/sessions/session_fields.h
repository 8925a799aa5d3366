/* The results of session_history.h as fields for the page, which derives nothing itself. Pure. */
#ifndef LAUNCHER_SESSION_FIELDS_H
#define LAUNCHER_SESSION_FIELDS_H

#include "launcher/history/incidents/incidents.h"
#include "launcher/history/sessions/service_lines.h"

/* Applies an event, and adds `connection` or `ends_connections` to its line. */
void session_fields_take(struct service_lines *l, const struct event_line *event);
/* Adds the field `sessions` to the JSON of an incident, and deletes a private field from its events. The log must have
 * passed through session_fields_take(). */
void session_fields_add(json_t *to, const struct incident *i, const struct events_log *log,
                        const struct service_lines *l);

#endif
