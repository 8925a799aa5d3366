/* Reads the event log. */
#include <errno.h>
#include <inttypes.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/history/events/events.h"
#include "launcher/history/events/events_schema.h"
#include "launcher/history/events/fates_table.h"
#include "launcher/protocol/fields.h"
#include "os/files/remedy.h"

/* --- events --- */

/* Returns the index of a run in the log; SIZE_MAX if the run has been deleted. */
static size_t run_index(const struct events_log *log, int64_t id)
{
    size_t at = log->n_runs;
    while (at > 0 && log->runs[at - 1].id != id) at--;
    return at - 1;
}

/* Adds an event, unless its run has been deleted. */
static void add_event(struct events_log *log, size_t *room, sqlite3_stmt *st)
{
    size_t run = run_index(log, sqlite3_column_int64(st, 0));
    json_t *event = json_loads((const char *)sqlite3_column_text(st, 4), 0, NULL);
    if (run == SIZE_MAX || !json_is_object(event)) {
        json_decref(event);
        return;
    }
    FIELD_SET(event, any_event, t, sqlite3_column_int64(st, 1));
    FIELD_SET(event, any_event, sid, sqlite3_column_int64(st, 2));
    FIELD_SET(event, any_event, fact, (const char *)sqlite3_column_text(st, 3));
    if (log->n_events == *room) {
        *room = *room ? *room * 2 : 256;
        log->events = xrealloc(log->events, *room * sizeof *log->events);
    }
    log->events[log->n_events] = event_line_of(event);
    log->events[log->n_events++].run = run;
}

static bool read_events(struct events_log *log, sqlite3 *db, bool traffic, int64_t session)
{
    static const char events[] = "select run, t, server, kind, more, 0 as class, id from fact";
    static const char more[] = "select run, t, server, kind, more, 1 as class, id from traffic";
    const char *filter = " where session = ?1";
    if (session == EVENTS_REFUSALS) filter = " where kind = 'client-refused'";
    if (session == EVENTS_EXPIRIES)
        filter = " where session in (select session from traffic where kind = 'session-expired')";
    char *sql = xasprintf("%s%s%s%s%s order by run, t, class, id", events, traffic ? " union all " : "",
                          traffic ? more : "", traffic && session ? filter : "", "");
    sqlite3_stmt *st;
    int rc = sqlite3_prepare_v2(db, sql, -1, &st, NULL);
    size_t room = 0;
    free(sql);
    if (rc != SQLITE_OK) return false;
    if (sqlite3_bind_parameter_count(st)) sqlite3_bind_int64(st, 1, session);
    while ((rc = sqlite3_step(st)) == SQLITE_ROW) add_event(log, &room, st);
    sqlite3_finalize(st);
    return rc == SQLITE_DONE;
}

/* --- the event log --- */

static bool read_runs(struct events_log *log, sqlite3 *db)
{
    sqlite3_stmt *st;
    int rc;
    if (sqlite3_prepare_v2(db, "select id, wall_us, clock_us, ended_us, why, servers, supervisor from run order by id",
                           -1, &st, NULL) != SQLITE_OK)
        return false;
    while ((rc = sqlite3_step(st)) == SQLITE_ROW) {
        const char *why = (const char *)sqlite3_column_text(st, 4);
        log->runs = xrealloc(log->runs, (log->n_runs + 1) * sizeof *log->runs);
        log->runs[log->n_runs++] = (struct events_run){.id = sqlite3_column_int64(st, 0),
                                                       .wall_us = sqlite3_column_int64(st, 1),
                                                       .clock_us = sqlite3_column_int64(st, 2),
                                                       .ended_us = sqlite3_column_int64(st, 3),
                                                       .why = why ? xstrdup(why) : NULL,
                                                       .is_taken_down = why && strcmp(why, EVENTS_END_REQUESTED) == 0,
                                                       .servers = sqlite3_column_int(st, 5),
                                                       .supervisor = sqlite3_column_int64(st, 6)};
    }
    sqlite3_finalize(st);
    return rc == SQLITE_DONE;
}

/* Returns whether the file has this table. Files of earlier versions lack some. */
static bool has_table(sqlite3 *db, const char *name)
{
    sqlite3_stmt *st;
    if (sqlite3_prepare_v2(db, "select 1 from sqlite_master where type = 'table' and name = ?1", -1, &st, NULL) !=
        SQLITE_OK)
        return false;
    sqlite3_bind_text(st, 1, name, -1, SQLITE_STATIC);
    bool there = sqlite3_step(st) == SQLITE_ROW;
    sqlite3_finalize(st);
    return there;
}

static bool read_clocks(struct events_log *log, sqlite3 *db)
{
    sqlite3_stmt *st;
    int rc;
    if (!has_table(db, "clock")) return true;
    if (sqlite3_prepare_v2(db, "select run, t, wall_us from clock order by run, t", -1, &st, NULL) != SQLITE_OK)
        return false;
    while ((rc = sqlite3_step(st)) == SQLITE_ROW) {
        size_t at = run_index(log, sqlite3_column_int64(st, 0));
        if (at == SIZE_MAX) continue;
        struct events_run *run = &log->runs[at];
        run->clocks = xrealloc(run->clocks, (run->n_clocks + 1) * sizeof *run->clocks);
        run->clocks[run->n_clocks++] =
            (struct events_clock){.wall_us = sqlite3_column_int64(st, 2), .clock_us = sqlite3_column_int64(st, 1)};
    }
    sqlite3_finalize(st);
    return rc == SQLITE_DONE;
}

static bool read_outages(struct events_log *log, sqlite3 *db)
{
    sqlite3_stmt *st;
    size_t room = 0;
    int rc;
    if (sqlite3_prepare_v2(db, "select run, since, until, cause from outage order by id", -1, &st, NULL) != SQLITE_OK)
        return false;
    while ((rc = sqlite3_step(st)) == SQLITE_ROW) {
        size_t run = run_index(log, sqlite3_column_int64(st, 0));
        if (run == SIZE_MAX) continue;
        if (log->n_outages == room) {
            room = room ? room * 2 : 64;
            log->outages = xrealloc(log->outages, room * sizeof *log->outages);
        }
        log->outages[log->n_outages++] =
            (struct events_outage){.run = run,
                                   .since_us = sqlite3_column_int64(st, 1),
                                   .until_us = sqlite3_column_int64(st, 2),
                                   .cause = outage_cause_named((const char *)sqlite3_column_text(st, 3))};
    }
    sqlite3_finalize(st);
    return rc == SQLITE_DONE;
}

/* Events are deleted in the order of their ids, which begin at 1. */
static bool read_pruned(struct events_log *log, sqlite3 *db)
{
    sqlite3_stmt *st;
    if (sqlite3_prepare_v2(db, "select id > 1 and run = (select max(id) from run) from fact order by id limit 1", -1,
                           &st, NULL) != SQLITE_OK)
        return false;
    log->pruned = sqlite3_step(st) == SQLITE_ROW && sqlite3_column_int(st, 0);
    if (sqlite3_finalize(st) != SQLITE_OK) return false;

    static const char oldest[] =
        "select t, id > 1 and run = (select max(id) from run) from traffic order by id limit 1";
    if (sqlite3_prepare_v2(db, oldest, -1, &st, NULL) != SQLITE_OK) return false;
    if (sqlite3_step(st) == SQLITE_ROW && sqlite3_column_int(st, 1))
        log->traffic_pruned_us = sqlite3_column_int64(st, 0);
    return sqlite3_finalize(st) == SQLITE_OK;
}

/* Returns the message for the last error, which the caller frees. Even a reader needs space, for the file -shm. */
static char *unreadable_text(sqlite3 *db, const char *path)
{
    int code = sqlite3_errcode(db) & 0xff;
    int error = code == SQLITE_IOERR || code == SQLITE_CANTOPEN ? sqlite3_system_errno(db) : 0;

    /* The database exists, so ENOENT belongs to a file that SQLite could not create beside it. */
    if (error == ENOENT) error = access(path, W_OK) == 0 ? 0 : errno;
    if (error) return xasprintf("cannot read %s: %s; %s", path, strerror(error), file_remedy(error));
    return xasprintf("cannot read %s: %s", path, sqlite3_errmsg(db));
}

bool events_read(struct events_log *log, const char *path, bool traffic, int64_t session, char **why)
{
    enum { BUSY_MS = 2000 };
    *log = (struct events_log){0};
    sqlite3 *db = NULL;
    if (access(path, R_OK) != 0) {
        if (errno == ENOENT)
            *why = xasprintf("there are no recorded events: %s: %s; recording begins with the first `up`", path,
                             strerror(errno));
        else
            *why = xasprintf("cannot read %s: %s; %s", path, strerror(errno), file_remedy(errno));
        return false;
    }
    bool ok = sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL) == SQLITE_OK;
    sqlite3_busy_timeout(db, BUSY_MS);
    sqlite3_stmt *st = NULL;
    int version = -1;
    ok = ok && sqlite3_prepare_v2(db, "pragma user_version", -1, &st, NULL) == SQLITE_OK;
    if (ok && sqlite3_step(st) == SQLITE_ROW) version = sqlite3_column_int(st, 0);
    sqlite3_finalize(st);
    if (ok && version > EVENTS_VERSION) {
        *why = xasprintf("%s was written by a newer version of pseudo-cluster (format %d, this version supports up to "
                         "%d); use the newer version",
                         path, version, EVENTS_VERSION);
        ok = false;
    } else {
        ok = ok && sqlite3_exec(db, "begin", NULL, NULL, NULL) == SQLITE_OK && read_runs(log, db) &&
             read_clocks(log, db) && (version >= 2 || events_derive_outages(db, "temp")) && read_outages(log, db) &&
             (!has_table(db, "fate") || fates_read(log, db)) && read_events(log, db, traffic, session) &&
             read_pruned(log, db);
        if (!ok) *why = unreadable_text(db, path);
    }
    sqlite3_close(db);
    if (!ok) events_log_free(log);
    return ok;
}

void events_log_free(struct events_log *log)
{
    for (size_t i = 0; i < log->n_runs; i++) {
        free(log->runs[i].why);
        free(log->runs[i].clocks);
    }
    for (size_t i = 0; i < log->n_samples; i++) json_decref(log->samples[i].errors);
    free(log->samples);
    for (size_t i = 0; i < log->n_writes; i++) fate_free(&log->writes[i]);
    free(log->writes);
    for (size_t i = 0; i < log->n_events; i++) json_decref(log->events[i].line);
    free(log->runs);
    free(log->outages);
    free(log->events);
    free(log->unwritten);
    json_decref(log->flushed);
    *log = (struct events_log){0};
}

void events_log_cut(struct events_log *log, int64_t at_us)
{
    while (log->n_events > 0 && log->events[log->n_events - 1].at_us >= at_us)
        json_decref(log->events[--log->n_events].line);
    while (log->n_samples > 0 && log->samples[log->n_samples - 1].at_us >= at_us)
        json_decref(log->samples[--log->n_samples].errors);
    while (log->n_writes > 0 && log->writes[log->n_writes - 1].since.at_us >= at_us)
        fate_free(&log->writes[--log->n_writes]);

    while (log->n_outages > 0 && log->outages[log->n_outages - 1].since_us >= at_us) log->n_outages--;
    struct events_outage *last = log->n_outages > 0 ? &log->outages[log->n_outages - 1] : NULL;
    if (last && last->until_us >= at_us) last->until_us = 0;
}

void events_take_flush(struct events_log *log, json_t *reply)
{
    log->flushed = reply;
    const struct events_run *run = log->n_runs ? &log->runs[log->n_runs - 1] : NULL;
    int64_t n = FIELD(reply, result_line, unwritten);
    bool cut_off = !reply && run && run->supervisor && !run->ended_us;
    if (n > 0)
        log->unwritten = xasprintf("%" PRId64 " event%s not recorded yet: %s", n, n == 1 ? " is" : "s are",
                                   FIELD(reply, result_line, write_error));
    else if (cut_off)
        log->unwritten = xstrdup("the last events may be missing: the supervisor was killed, or its disk was full");
}

char *events_gap(const struct events_log *log)
{
    if (log->unwritten) return xstrdup(log->unwritten);

    int64_t dropped = 0;
    bool was_reset = false;
    for (size_t at = log->n_events; !was_reset && at > 0 && log->events[at - 1].run == log->n_runs - 1; at--) {
        const struct event_line *event = &log->events[at - 1];
        if (event->kind == TRACE_DROPPED) dropped += FIELD(event, TRACE_DROPPED, lines);
        was_reset = strcmp(FIELD(event, any_event, verb), "reset") == 0;
    }

    if (dropped > 0)
        return xasprintf("%" PRId64 " event%s lost, because the disk or the supervisor was too slow", dropped,
                         dropped == 1 ? " was" : "s were");
    if (log->pruned && !was_reset)
        return xasprintf("the oldest events since `up` were deleted, because the event log keeps only the last %d",
                         EVENTS_KEPT);
    return NULL;
}

const struct events_run *events_run_of(const struct events_log *log, const struct event_line *event)
{
    return &log->runs[event->run];
}

int64_t events_wall_us(const struct events_run *run, int64_t at_us)
{
    size_t after = run->n_clocks;
    while (after > 0 && run->clocks[after - 1].clock_us > at_us) after--;
    const struct events_clock start = {run->wall_us, run->clock_us}, *from = after ? &run->clocks[after - 1] : &start;
    return from->wall_us + at_us - from->clock_us;
}

/* --- samples --- */

static int64_t number_or(sqlite3_stmt *st, int column, int64_t missing)
{
    return sqlite3_column_type(st, column) == SQLITE_NULL ? missing : sqlite3_column_int64(st, column);
}

static bool add_samples(struct events_log *log, sqlite3 *db)
{
    sqlite3_stmt *st;
    size_t room = 0;
    int rc;
    if (sqlite3_prepare_v2(db,
                           "select run, t, span_us, client, operations, median_us, p99_us, max_us, waiting_us, "
                           "outage_since, outage_until, errors from sample order by id",
                           -1, &st, NULL) != SQLITE_OK)
        return false;
    while ((rc = sqlite3_step(st)) == SQLITE_ROW) {
        size_t run = run_index(log, sqlite3_column_int64(st, 0));
        if (run == SIZE_MAX) continue;
        if (log->n_samples == room) {
            room = room ? room * 2 : 256;
            log->samples = xrealloc(log->samples, room * sizeof *log->samples);
        }
        json_t *errors = json_loads((const char *)sqlite3_column_text(st, 11), 0, NULL);
        log->samples[log->n_samples++] = (struct events_sample){.run = run,
                                                                .at_us = sqlite3_column_int64(st, 1),
                                                                .span_us = sqlite3_column_int64(st, 2),
                                                                .client = sqlite3_column_int64(st, 3),
                                                                .operations = sqlite3_column_int64(st, 4),
                                                                .median_us = number_or(st, 5, -1),
                                                                .p99_us = number_or(st, 6, -1),
                                                                .max_us = number_or(st, 7, -1),
                                                                .waiting_us = sqlite3_column_int64(st, 8),
                                                                .outage_since_us = number_or(st, 9, 0),
                                                                .outage_until_us = number_or(st, 10, 0),
                                                                .errors = errors ? errors : json_object()};
    }
    sqlite3_finalize(st);
    return rc == SQLITE_DONE;
}

bool events_read_samples(struct events_log *log, const char *path, char **why)
{
    enum { BUSY_MS = 2000 };
    sqlite3 *db = NULL;
    bool ok = sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL) == SQLITE_OK;
    sqlite3_busy_timeout(db, BUSY_MS);
    if (ok && has_table(db, "sample")) ok = add_samples(log, db);
    if (!ok) *why = unreadable_text(db, path);
    sqlite3_close(db);
    return ok;
}
