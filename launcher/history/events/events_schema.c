/* Defines the tables of events.db, and migrates files of earlier versions. */
#include "launcher/history/events/events_schema.h"

#include <jansson.h>
#include <stdint.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/history/events/fates_table.h"
#include "launcher/protocol/fields.h"

#define OUTAGE_COLUMNS                                                                                                 \
    "(id integer primary key, run integer not null, since integer not null, until integer, cause text not null)"

const char events_schema[] =
    "pragma synchronous = off;"
    "begin immediate;"
    "create table if not exists run (id integer primary key, wall_us integer not null, clock_us integer not null,"
    " cluster text not null, servers integer not null, supervisor integer not null, ended_us integer, why text);"
    "create table if not exists fact (id integer primary key, run integer not null, t integer not null,"
    " server integer not null, kind text not null, more text not null);"
    "create table if not exists traffic (id integer primary key, run integer not null, t integer not null,"
    " server integer not null, kind text not null, session integer, more text not null);"
    "create index if not exists traffic_session on traffic (session);"
    "create table if not exists outage " OUTAGE_COLUMNS ";"
    "create table if not exists sample (id integer primary key, run integer not null, t integer not null,"
    " span_us integer, client integer, operations integer, median_us integer, p99_us integer, max_us integer,"
    " waiting_us integer, outage_since integer, outage_until integer, errors text);"
    "create table if not exists clock (run integer not null, t integer not null, wall_us integer not null);"
    "drop view if exists happened;"
    "create view happened (at, run, server, kind, more) as"
    " select strftime('%Y-%m-%d %H:%M:%S', wall / 1000000, 'unixepoch') || printf('.%06d', wall % 1000000),"
    " run, case when server <> 0 or instr(more, '\"of_server\":true') then server end, kind, more from"
    " (select coalesce((select c.wall_us - c.t from clock c where c.run = e.run and c.t <= e.t order by c.t desc"
    " limit 1), r.wall_us - r.clock_us) + e.t as wall, e.run as run, server, kind, more from"
    " (select run, t, server, kind, more from fact union all select run, t, server, kind, more from traffic) e"
    " join run r on r.id = e.run) order by wall;" FATES_SCHEMA;

/* Adds the outage that this event has ended, if any. */
static bool add_outage(sqlite3_stmt *events, sqlite3_stmt *outages)
{
    json_t *more = json_loads((const char *)sqlite3_column_text(events, 2), 0, NULL);
    int64_t until_us = sqlite3_column_int64(events, 1), lasted_us = FIELD(more, TRACE_WRITE, unavailable_us);
    json_decref(more);
    if (lasted_us <= 0) return true;
    sqlite3_bind_int64(outages, 1, sqlite3_column_int64(events, 0));
    sqlite3_bind_int64(outages, 2, until_us - lasted_us);
    sqlite3_bind_int64(outages, 3, until_us);
    bool ok = sqlite3_step(outages) == SQLITE_DONE;
    sqlite3_reset(outages);
    return ok;
}

bool events_derive_outages(sqlite3 *db, const char *schema)
{
    sqlite3_stmt *events = NULL, *outages = NULL;
    char *create = xasprintf("create table if not exists %s.outage " OUTAGE_COLUMNS, schema);
    char *insert = xasprintf("insert into %s.outage (run, since, until, cause) values (?1, ?2, ?3, 'unknown')", schema);
    bool ok = sqlite3_exec(db, create, NULL, NULL, NULL) == SQLITE_OK &&
              sqlite3_prepare_v2(db, "select run, t, more from fact where kind = 'write' order by id", -1, &events,
                                 NULL) == SQLITE_OK &&
              sqlite3_prepare_v2(db, insert, -1, &outages, NULL) == SQLITE_OK;
    int rc = SQLITE_DONE;
    while (ok && (rc = sqlite3_step(events)) == SQLITE_ROW) ok = add_outage(events, outages);
    sqlite3_finalize(events);
    sqlite3_finalize(outages);
    free(create);
    free(insert);
    return ok && rc == SQLITE_DONE;
}
