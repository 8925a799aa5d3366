/* Writes a complete event log at once, for events that are not recorded while they happen. */
#include <sqlite3.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/history/events/events.h"
#include "launcher/history/events/events_schema.h"
#include "launcher/protocol/fields.h"

/* Runs a statement that sqlite3_mprintf() has made, and frees it. */
static bool run_made(sqlite3 *db, char *sql)
{
    bool ok = sql && sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_OK;
    sqlite3_free(sql);
    return ok;
}

static bool store_event(sqlite3 *db, const struct event_line *event)
{
    json_t *more = json_copy(event->line);
    json_object_del(more, "t");
    json_object_del(more, "sid");
    json_object_del(more, "fact");
    char *text = json_dumps(more, JSON_COMPACT);
    long long at_us = event->at_us, sid = sid_as_written(event->sid), session = FIELD(event, any_event, session);
    bool ok = run_made(
        db, trace_is_traffic(event->kind)
                ? sqlite3_mprintf(
                      "insert into traffic (run, t, server, kind, more, session) values (1, %lld, %lld, %Q, %Q, %lld)",
                      at_us, sid, trace_name(event->kind), text, session)
                : sqlite3_mprintf("insert into fact (run, t, server, kind, more) values (1, %lld, %lld, %Q, %Q)", at_us,
                                  sid, trace_name(event->kind), text));
    free(text);
    json_decref(more);
    return ok;
}

bool events_store(const struct events_log *log, const char *path, char **why)
{
    const struct events_run *run = &log->runs[0];
    sqlite3 *db = NULL;
    bool ok = sqlite3_open(path, &db) == SQLITE_OK && sqlite3_exec(db, events_schema, NULL, NULL, NULL) == SQLITE_OK &&
              run_made(db, sqlite3_mprintf("insert into run (id, wall_us, clock_us, cluster, servers, supervisor, "
                                           "ended_us, why) values (1, %lld, %lld, '', %d, 0, %lld, %Q)",
                                           (long long)run->wall_us, (long long)run->clock_us, run->servers,
                                           (long long)run->ended_us, run->why));
    for (size_t i = 0; ok && i < log->n_events; i++) ok = store_event(db, &log->events[i]);
    for (size_t i = 0; ok && i < log->n_outages; i++) {
        const struct events_outage *o = &log->outages[i];
        ok = run_made(
            db, sqlite3_mprintf("insert into outage (run, since, until, cause) values (1, %lld, nullif(%lld, 0), %Q)",
                                (long long)o->since_us, (long long)o->until_us, outage_cause_name(o->cause)));
    }
    ok = ok && run_made(db, sqlite3_mprintf("pragma user_version = %d; commit", EVENTS_VERSION));
    if (!ok) *why = xasprintf("cannot write %s: %s", path, sqlite3_errmsg(db));
    sqlite3_close(db);
    return ok;
}
