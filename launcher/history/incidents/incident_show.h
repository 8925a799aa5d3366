/* Prints incidents as text with 80 columns, or as JSON. Pure. */
#ifndef LAUNCHER_INCIDENT_SHOW_H
#define LAUNCHER_INCIDENT_SHOW_H

#include <jansson.h>

#include "base/bytes.h"
#include "launcher/history/events/events.h"
#include "launcher/history/incidents/incidents.h"

/* Appends a table with a row for each incident. width: of the terminal, or 0. */
void incidents_table(struct bytes *b, const struct incident *all, size_t n, size_t width);

/* Appends an incident: its events, the length of each phase, and the effect on clients. call: the command line prefix
 * for suggested commands.
 * width: of the lines of events; 0 keeps each event on one line. */
void incident_text(struct bytes *b, const struct incident *i, const struct events_log *log, const char *call,
                   size_t width);

/* Returns an incident with its events; a new reference. docs/reference/json.md documents the fields. If `call`
 * is NULL, its sentences suggest no command. */
json_t *incident_json(const struct incident *i, const struct events_log *log, const char *call);

/* Append a local time, "16:38:14.431144"; put_date() adds the date before it. */
void put_clock(struct bytes *b, int64_t wall_us);
void put_date(struct bytes *b, int64_t wall_us);
/* Appends a UTC time for JSON: "2026-01-31T14:30:05.431144Z". */
void put_utc(struct bytes *b, int64_t wall_us);

#endif
