/* The tables of events.db, and the migration of earlier versions. docs/reference/events.md documents the tables. */
#ifndef LAUNCHER_EVENTS_SCHEMA_H
#define LAUNCHER_EVENTS_SCHEMA_H

#include <sqlite3.h>
#include <stdbool.h>

/* Creates missing tables in a transaction, which stays open. */
extern const char events_schema[];

/* Migrates version 1, which has no table `outage`: creates its rows from events that contain the length of an outage.
 * schema: "main" if the table exists in the file; "temp" creates it only for this connection, so that a reader does not
 * change the file. Returns false on failure; db contains the error. */
bool events_derive_outages(sqlite3 *db, const char *schema);

#endif
