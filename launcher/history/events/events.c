/* Writes the event log: a queue, and a thread that writes it to the database. */
#include "launcher/history/events/events.h"

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/list.h"
#include "base/xalloc.h"
#include "launcher/history/events/events_schema.h"
#include "launcher/history/events/fates_table.h"
#include "launcher/history/events/model.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/fork_guard.h"
#include "launcher/system/text.h"
#include "os/clock.h"
#include "os/files/mapped.h"

enum {
    GATHER_MS = 100, /* events arrive in bursts, for example when the servers start */
    RETRY_MS = 1000, /* between two attempts to write after an error */
    /* Maximum number of waiting events if the disk hangs or is full; further events are lost, and their number is
     * recorded */
    QUEUE_MOST = 100000,
    PRUNE_EVERY = 2000, /* number of events between two deletions of old ones */
    FLUSH_WITHIN_S = 3,
    RUNS_KEPT = 1000,
};

struct queued_event {
    struct list link;
    int64_t at_us, server, session;
    bool sample;
    int64_t wall_us; /* Unix time of the event if the clocks have moved against each other before it; else 0 */
    enum outage_change outage;
    char *cause;    /* OUTAGE_BEGINS: the reason; else NULL */
    bool continues; /* OUTAGE_BEGINS: it is another cause of the present outage */
    enum trace_kind id;
    char *kind, *more;
    bool traffic;
    bool tried; /* it was part of a transaction, so the fates include it */
};

struct events {
    pthread_t thread;
    pthread_mutex_t lock;
    /* Signalled for queue, hurry and over, for which the thread waits, and for written, for which events_flush()
     * waits */
    pthread_cond_t changed;
    struct list queue;
    size_t waiting, unwritten; /* lengths of queue and pending */
    uint64_t added, written, lost;
    char *error; /* why the last attempt to write has failed; NULL if it has succeeded */
    bool hurry, over, broken;
    bool has_thread;
    /* used only by the thread */
    char *path, *cluster, *why;
    size_t servers;
    int64_t wall_us, clock_us, ended_us, run;
    sqlite3 *db;
    sqlite3_stmt *event, *traffic, *outage, *outage_cause, *outage_end, *clock, *sample;
    int since_prune;
    struct fates *fates;
    bool has_fates;      /* those of earlier runs have been loaded */
    struct list pending; /* the events of the present attempt, or of failed ones */
    int copies;          /* mapped_copies() when the file was opened */
    int64_t failed_rows; /* count_rows() inside the last transaction if its commit has failed; else 0 */
};

/* --- the thread --- */

static struct timespec from_now(long ms)
{
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    t.tv_sec += ms / 1000;
    t.tv_nsec += ms % 1000 * 1000000;
    if (t.tv_nsec >= 1000000000) {
        t.tv_sec++;
        t.tv_nsec -= 1000000000;
    }
    return t;
}

static void free_entry(struct queued_event *n)
{
    free(n->cause);
    free(n->kind);
    free(n->more);
    free(n);
}

static void free_entries(struct list *all)
{
    list_each_safe(l, all) {
        struct queued_event *n = list_entry(l, struct queued_event, link);
        list_remove(l);
        free_entry(n);
    }
}

static void list_move(struct list *to, struct list *from)
{
    list_each_safe(l, from) {
        list_remove(l);
        list_append(to, l);
    }
}

static void close_file(struct events *e)
{
    sqlite3_finalize(e->event);
    sqlite3_finalize(e->traffic);
    sqlite3_finalize(e->outage);
    sqlite3_finalize(e->outage_cause);
    sqlite3_finalize(e->outage_end);
    sqlite3_finalize(e->clock);
    sqlite3_finalize(e->sample);
    sqlite3_close(e->db);
    e->event = e->traffic = e->outage = e->outage_cause = e->outage_end = e->clock = e->sample = NULL;
    e->db = NULL;
}

/* Sets the result of an attempt to write, and logs a change. Takes ownership of the text; NULL: success. */
static void set_error(struct events *e, char *error)
{
    if (error && !e->error) fprintf(stderr, "%s\n", error);
    if (!error && e->error) fprintf(stderr, "events are recorded again\n");
    pthread_mutex_lock(&e->lock);
    free(e->error);
    e->error = error;
    pthread_mutex_unlock(&e->lock);
}

/* Closes the file, which rolls the transaction back. The next attempt opens it again. Returns false. */
static bool fail(struct events *e, const char *doing)
{
    const char *cause = e->db ? sqlite3_errmsg(e->db) : "out of memory";
    if (mapped_copies() > e->copies) cause = sqlite3_errstr(SQLITE_FULL);
    set_error(e, xasprintf("cannot %s %s: %s", doing, e->path, cause));
    close_file(e);
    return false;
}

/* Readers and writer do not block each other with a write-ahead log, which needs shared memory. On a file system
 * without it, such as a folder shared by a virtual machine, the file gets a rollback journal. */
static const char *journal_sql(const char *path)
{
    int fd = open(path, O_RDWR | O_CLOEXEC);
    bool shared = fd < 0 || file_is_mappable(fd);
    if (fd >= 0) close(fd);
    return shared ? "pragma journal_mode = wal; pragma journal_size_limit = 1048576;"
                  : "pragma locking_mode = exclusive; pragma journal_mode = delete; pragma locking_mode = normal;";
}

static bool prepare(struct events *e, const char *sql, sqlite3_stmt **st)
{
    return sqlite3_prepare_v2(e->db, sql, -1, st, NULL) == SQLITE_OK;
}

static bool begin_run(struct events *e)
{
    sqlite3_stmt *st;
    if (!prepare(e,
                 "insert or ignore into run (id, wall_us, clock_us, cluster, servers, supervisor) "
                 "values (?1, ?2, ?3, ?4, ?5, ?6)",
                 &st))
        return false;
    sqlite3_bind_int64(st, 1, e->run);
    sqlite3_bind_int64(st, 2, e->wall_us);
    sqlite3_bind_int64(st, 3, e->clock_us);
    sqlite3_bind_text(st, 4, e->cluster, -1, SQLITE_STATIC);
    sqlite3_bind_int64(st, 5, (sqlite3_int64)e->servers);
    sqlite3_bind_int64(st, 6, getpid());
    bool ok = sqlite3_step(st) == SQLITE_DONE;
    sqlite3_finalize(st);
    return ok;
}

static bool run_sql(struct events *e, const char *sql)
{
    return sqlite3_exec(e->db, sql, NULL, NULL, NULL) == SQLITE_OK;
}

static int64_t number(struct events *e, const char *sql)
{
    sqlite3_stmt *st;
    int64_t n = 0;
    if (!prepare(e, sql, &st)) return 0;
    if (sqlite3_step(st) == SQLITE_ROW) n = sqlite3_column_int64(st, 0);
    sqlite3_finalize(st);
    return n;
}

/* Returns a number that grows with each event in the file. */
static int64_t count_rows(struct events *e)
{
    return number(e, "select (select coalesce(max(id), 0) from fact) + (select coalesce(max(id), 0) from traffic) + "
                     "(select coalesce(max(id), 0) from sample)");
}

/* Prepares the repetition of a failed transaction. A commit can take effect although it has failed, because the index
 * of the write-ahead log is written last. Its events must then not be written twice. */
static void rewind_to_file(struct events *e)
{
    bool committed = e->failed_rows && count_rows(e) == e->failed_rows;
    e->failed_rows = 0;
    list_each_safe(l, &e->pending) {
        struct queued_event *n = list_entry(l, struct queued_event, link);
        if (!committed || !n->tried) break;
        list_remove(l);
        free_entry(n);
    }

    fates_rewind(e->fates, number(e, "select coalesce(max(id), 0) from fate"));
}

static bool open_file(struct events *e)
{
    enum { BUSY_MS = 1000 };
    char sql[512];
    if (e->broken) return false;
    e->copies = mapped_copies();
    if (sqlite3_open_v2(e->path, &e->db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, NULL) !=
        SQLITE_OK)
        return fail(e, "open");
    sqlite3_busy_timeout(e->db, BUSY_MS);

    /* journal_sql() closes a descriptor of the file, which would release the locks that a statement has taken. */
    const char *journal = journal_sql(e->path);
    /* A change of the journal mode writes to the file, so the syncs are switched off first. */
    if (!run_sql(e, "pragma synchronous = off") || !run_sql(e, journal)) return fail(e, "prepare");
    int64_t version = number(e, "pragma user_version");
    if (version > EVENTS_VERSION) {
        set_error(e, xasprintf("%s has format %d, but this version of pseudo-cluster supports formats up to %d: events "
                               "are not recorded",
                               e->path, (int)version, EVENTS_VERSION));
        close_file(e);
        pthread_mutex_lock(&e->lock);
        e->broken = true;
        pthread_mutex_unlock(&e->lock);
        return false;
    }
    if (!run_sql(e, events_schema)) return fail(e, "prepare");
    if (version == 1 && !events_derive_outages(e->db, "main")) return fail(e, "convert");
    if (!e->run) e->run = number(e, "select coalesce(max(id), 0) + 1 from run");
    long long last_deleted = (long long)e->run - RUNS_KEPT;
    snprintf(sql, sizeof sql,
             "pragma user_version = %d; delete from run where id <= %lld; delete from clock where run <= %lld; commit;",
             EVENTS_VERSION, last_deleted, last_deleted);
    if (!run_sql(e, sql) || !begin_run(e)) return fail(e, "prepare");

    if (e->has_fates) {
        rewind_to_file(e);
    } else {
        e->has_fates = true;
        fates_begin(e->fates, e->run);
        if (!fates_load(e->fates, e->db)) return fail(e, "prepare");
    }

    e->since_prune = PRUNE_EVERY; /* the previous supervisor may have exited before its next deletion */
    bool ok = prepare(e, "insert into fact (run, t, server, kind, more) values (?1, ?2, ?3, ?4, ?5)", &e->event) &&
              prepare(e, "insert into traffic (run, t, server, kind, more, session) values (?1, ?2, ?3, ?4, ?5, ?6)",
                      &e->traffic) &&
              prepare(e, "insert into outage (run, since, cause) values (?1, ?2, ?3)", &e->outage) &&
              prepare(e, "update outage set cause = ?3 where run = ?1 and until is null", &e->outage_cause) &&
              prepare(e, "update outage set until = ?2 where run = ?1 and until is null", &e->outage_end) &&
              prepare(e, "insert into clock (run, t, wall_us) values (?1, ?2, ?3)", &e->clock) &&
              prepare(e,
                      "insert into sample (run, t, span_us, client, operations, median_us, p99_us, max_us, waiting_us, "
                      "outage_since, outage_until, errors) values (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12)",
                      &e->sample);
    return ok ? true : fail(e, "prepare");
}

static void end_run(struct events *e)
{
    sqlite3_stmt *st;
    if (!prepare(e, "update run set ended_us = ?2, why = ?3 where id = ?1", &st)) return;
    sqlite3_bind_int64(st, 1, e->run);
    sqlite3_bind_int64(st, 2, e->ended_us);
    sqlite3_bind_text(st, 3, e->why, -1, SQLITE_STATIC);
    if (sqlite3_step(st) != SQLITE_DONE) fail(e, "write to");
    sqlite3_finalize(st);
}

/* Updates the table of outages if the event begins or ends one, or reports another cause. */
static bool write_outage(struct events *e, const struct queued_event *n)
{
    sqlite3_stmt *st = n->outage == OUTAGE_ENDS ? e->outage_end : n->continues ? e->outage_cause : e->outage;
    if (n->outage == OUTAGE_UNCHANGED) return true;
    sqlite3_bind_int64(st, 1, e->run);
    if (st != e->outage_cause) sqlite3_bind_int64(st, 2, n->at_us);
    if (n->cause) sqlite3_bind_text(st, 3, n->cause, -1, SQLITE_STATIC);
    bool ok = sqlite3_step(st) == SQLITE_DONE;
    sqlite3_reset(st);
    sqlite3_clear_bindings(st);
    return ok;
}

/* Adds a row to the table of clocks if the event contains one. */
static bool write_clock(struct events *e, const struct queued_event *n)
{
    if (!n->wall_us) return true;
    sqlite3_bind_int64(e->clock, 1, e->run);
    sqlite3_bind_int64(e->clock, 2, n->at_us);
    sqlite3_bind_int64(e->clock, 3, n->wall_us);
    bool ok = sqlite3_step(e->clock) == SQLITE_DONE;
    sqlite3_reset(e->clock);
    return ok;
}

static bool write_sample(struct events *e, const struct queued_event *n)
{
    /* In the order of the statement's parameters, from ?3 on. */
    static const char *const numbers[] = {"span_us", "client",     "operations",   "median_us",   "p99_us",
                                          "max_us",  "waiting_us", "outage_since", "outage_until"};
    enum { FIRST = 3, NUMBERS = sizeof numbers / sizeof *numbers };
    json_t *more = json_loads(n->more, 0, NULL);
    char *errors = json_dumps(FIELD(more, TRACE_SAMPLE, errors), JSON_COMPACT);
    sqlite3_bind_int64(e->sample, 1, e->run);
    sqlite3_bind_int64(e->sample, 2, n->at_us);
    for (int i = 0; i < NUMBERS; i++) {
        const json_t *number = json_object_get(more, numbers[i]);
        if (json_is_integer(number)) sqlite3_bind_int64(e->sample, FIRST + i, json_integer_value(number));
    }
    sqlite3_bind_text(e->sample, FIRST + NUMBERS, errors ? errors : "{}", -1, SQLITE_STATIC);
    bool ok = sqlite3_step(e->sample) == SQLITE_DONE;
    sqlite3_reset(e->sample);
    sqlite3_clear_bindings(e->sample);
    free(errors);
    json_decref(more);
    return ok;
}

/* Updates the interrupted writes, once for each event. */
static void take_fates(struct events *e, struct queued_event *n)
{
    bool is_new = !n->tried;
    n->tried = true;
    if (!is_new || !fates_uses(n->id)) return;
    json_t *more = json_loads(n->more, 0, NULL);
    fates_take(e->fates, &(struct event_line){.kind = n->id, .at_us = n->at_us, .sid = n->server, .line = more});
    json_decref(more);
}

static bool write_one(struct events *e, const struct queued_event *n)
{
    if (n->sample) {
        e->since_prune++;
        return write_sample(e, n);
    }
    sqlite3_stmt *st = n->traffic ? e->traffic : e->event;
    sqlite3_bind_int64(st, 1, e->run);
    sqlite3_bind_int64(st, 2, n->at_us);
    sqlite3_bind_int64(st, 3, sid_as_written(n->server));
    sqlite3_bind_text(st, 4, n->kind, -1, SQLITE_STATIC);
    sqlite3_bind_text(st, 5, n->more, -1, SQLITE_STATIC);
    if (n->traffic && n->session) sqlite3_bind_int64(st, 6, n->session);
    bool ok = sqlite3_step(st) == SQLITE_DONE;
    sqlite3_reset(st);
    sqlite3_clear_bindings(st);
    e->since_prune++;
    return ok && write_outage(e, n) && write_clock(e, n);
}

/* Records that this number of events did not fit into the queue. */
static bool write_gap(struct events *e, uint64_t lost)
{
    char more[48];
    snprintf(more, sizeof more, "{\"lines\":%llu}", (unsigned long long)lost);
    return write_one(
        e, &(struct queued_event){.at_us = clock_us(), .kind = (char *)trace_name(TRACE_DROPPED), .more = more});
}

/* Writes the pending events in one transaction. Returns false if they must be written again. */
static bool write_pending(struct events *e, uint64_t lost)
{
    if (!e->db && !open_file(e)) return false;
    if (!run_sql(e, "begin")) return fail(e, "write to");
    list_each(l, &e->pending) {
        struct queued_event *n = list_entry(l, struct queued_event, link);
        take_fates(e, n);
        if (!write_one(e, n)) return fail(e, "write to");
    }
    if (lost > 0 && !write_gap(e, lost)) return fail(e, "write to");

    if (e->since_prune >= PRUNE_EVERY) {
        char sql[512];
        snprintf(sql, sizeof sql,
                 "delete from fact where id <= (select max(id) from fact) - %d;"
                 "delete from traffic where id <= (select max(id) from traffic) - %d;"
                 "delete from outage where id <= (select max(id) from outage) - %d;"
                 "delete from sample where id <= (select max(id) from sample) - %d;"
                 "delete from fate where id <= (select max(id) from fate) - %d;",
                 EVENTS_KEPT, EVENTS_TRAFFIC_KEPT, EVENTS_OUTAGES_KEPT, EVENTS_SAMPLES_KEPT, FATES_KEPT);
        run_sql(e, sql);
        e->since_prune = 0;
    }
    if (!fates_store(e->fates, e->db)) return fail(e, "write to");

    e->failed_rows = count_rows(e);
    if (!run_sql(e, "commit") || mapped_copies() > e->copies) return fail(e, "write to");
    e->failed_rows = 0;
    set_error(e, NULL);
    return true;
}

/* Takes the whole queue at once, so that it holds the lock only briefly. */
static void *run_thread(void *arg)
{
    struct events *e = arg;
    pthread_mutex_lock(&e->lock);
    for (bool over = false; !over;) {
        bool retries = e->error && !e->broken;
        while (list_empty(&e->queue) && !retries && !e->over) pthread_cond_wait(&e->changed, &e->lock);
        struct timespec until = from_now(retries ? RETRY_MS : GATHER_MS);
        while (!e->hurry && !e->over && pthread_cond_timedwait(&e->changed, &e->lock, &until) == 0) continue;

        list_move(&e->pending, &e->queue);
        over = e->over;
        e->hurry = false;
        e->unwritten += e->waiting;
        e->waiting = 0;
        uint64_t upto = e->added, lost = e->lost;
        pthread_mutex_unlock(&e->lock);

        fork_guard_enter();
        bool wanted = !over || e->why;
        bool ok = wanted && write_pending(e, lost);
        if (ok) free_entries(&e->pending);
        if (ok && over) end_run(e);
        fork_guard_leave();

        pthread_mutex_lock(&e->lock);
        if (ok) e->unwritten = 0;
        if (ok) e->lost -= lost;
        e->written = upto;
        pthread_cond_broadcast(&e->changed);
    }
    pthread_mutex_unlock(&e->lock);
    free_entries(&e->pending);
    close_file(e);
    return NULL;
}

/* --- public functions --- */

struct events *events_open(const char *path, const char *cluster, size_t servers)
{
    struct events *e = xcalloc(1, sizeof *e);
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    e->wall_us = (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
    e->clock_us = clock_us();
    e->path = xstrdup(path);
    e->cluster = xstrdup(cluster);
    e->servers = servers;
    e->fates = fates_new();
    list_init(&e->queue);
    list_init(&e->pending);
    pthread_mutex_init(&e->lock, NULL);
    pthread_cond_init(&e->changed, NULL);
    /* The main thread handles all signals, except that of a full disk (files/mapped.h). */
    sigset_t all, before;
    sigfillset(&all);
    sigdelset(&all, SIGBUS);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    e->has_thread = pthread_create(&e->thread, NULL, run_thread, e) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    e->broken = !e->has_thread;
    if (e->broken) set_error(e, xstrdup("cannot start a thread: events are not recorded"));
    return e;
}

bool trace_is_traffic(enum trace_kind kind)
{
    switch (kind) {
    case TRACE_SESSION_OPENED:
    case TRACE_SESSION_RESUMED:
    case TRACE_SESSION_REFUSED:
    case TRACE_CLIENT_REFUSED:
    case TRACE_SESSION_LEFT:
    case TRACE_SESSION_CLOSED:
    case TRACE_SESSION_EXPIRED:
    case TRACE_UNANSWERED:
    case TRACE_PEER_REJECTED:
    case TRACE_SAMPLE: return true;
    default: return false;
    }
}

void events_add(struct events *e, const struct event_line *event)
{
    struct queued_event *n = xcalloc(1, sizeof *n);
    json_t *more = json_copy(event->line);
    n->at_us = event->at_us;
    n->server = event->sid;
    n->session = FIELD(event, any_event, session);
    n->id = event->kind;
    n->kind = xstrdup(FIELD(event, any_event, fact));
    n->wall_us = FIELD(event, TRACE_CLOCK_SET, wall_us);
    n->outage = outage_change_by(event);
    n->sample = event->kind == TRACE_SAMPLE;
    if (n->outage == OUTAGE_BEGINS) n->cause = xstrdup(FIELD(event, TRACE_UNAVAILABLE, cause));
    n->continues = FIELD(event, TRACE_UNAVAILABLE, since) != 0;
    n->traffic = trace_is_traffic(event->kind);
    json_object_del(more, "t");
    json_object_del(more, "sid");
    json_object_del(more, "fact");
    n->more = json_dumps(more, JSON_COMPACT);
    json_decref(more);
    pthread_mutex_lock(&e->lock);
    bool room = !e->broken && e->waiting + e->unwritten < QUEUE_MOST, wakes = e->waiting == 0;
    if (room) {
        list_append(&e->queue, &n->link);
        e->waiting++;
        e->added++;
    } else {
        e->lost++;
    }
    if (room && wakes) pthread_cond_broadcast(&e->changed);
    pthread_mutex_unlock(&e->lock);
    if (!room) free_entry(n);
}

void events_commit_now(struct events *e)
{
    pthread_mutex_lock(&e->lock);
    e->hurry = !list_empty(&e->queue);
    if (e->hurry) pthread_cond_broadcast(&e->changed);
    pthread_mutex_unlock(&e->lock);
}

uint64_t events_flush(struct events *e, char **why)
{
    struct timespec until = from_now(FLUSH_WITHIN_S * 1000);
    pthread_mutex_lock(&e->lock);

    /* After an error, only an attempt that begins after this call shows whether the disk works again. */
    if (e->error) e->added++;
    uint64_t goal = e->added;
    e->hurry = true;
    pthread_cond_broadcast(&e->changed);
    while (e->written < goal && !e->broken && pthread_cond_timedwait(&e->changed, &e->lock, &until) == 0) continue;

    uint64_t missing = e->waiting + e->unwritten + e->lost;
    if (missing && why) *why = e->error ? xstrdup(e->error) : xasprintf("%s is being written slowly", e->path);
    pthread_mutex_unlock(&e->lock);
    return missing;
}

void events_close(struct events *e, const char *why)
{
    if (!e) return;
    pthread_mutex_lock(&e->lock);
    e->over = true;
    e->why = why ? xstrdup(why) : NULL;
    e->ended_us = clock_us();
    pthread_cond_broadcast(&e->changed);
    pthread_mutex_unlock(&e->lock);
    if (e->has_thread) pthread_join(e->thread, NULL);
    free_entries(&e->queue);
    pthread_mutex_destroy(&e->lock);
    pthread_cond_destroy(&e->changed);
    fates_free(e->fates);
    free(e->path);
    free(e->cluster);
    free(e->why);
    free(e->error);
    free(e);
}
