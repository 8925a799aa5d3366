/* Loads the data from disk when the server starts. */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "control/exit_code.h"
#include "os/clock.h"
#include "runtime/pidfile.h"
#include "runtime/server_private.h"
#include "store/check/check.h"
#include "store/server_files.h"

enum { LOOK_UP_EVERY = 1024 }; /* number of records between two calls of look_up() */

/* Handles events while the data is loaded, because loading may take long and the server may be asked to stop. Stopping
 * here loses no data. */
static void look_up(struct zkserver *s)
{
    loop_iterate(s->loop, false);
    if (!s->stopping) return;
    pidfile_drop(s->pid_path, s->pid_fd);
    _exit(EXIT_FINISHED);
}

static void load_snapshot(void *arg, int64_t zxid, struct slice elements)
{
    struct zkserver *s = arg;
    struct event e = {.type = EV_LOAD_SNAPSHOT, .zxid = zxid, .frame = elements};
    net_step(s->net, &e);
    s->admin_state.snapshot_zxid = zxid;
    s->load.snapshot = s->load.zxid = zxid;
    s->load.log_us = clock_us();
    look_up(s);
}

static void load_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    struct zkserver *s = arg;
    struct event e = {.type = EV_LOAD_RECORD, .zxid = zxid, .committed = committed, .frame = record};
    net_step(s->net, &e);
    s->load.zxid = zxid;
    if (s->load.records++ % LOOK_UP_EVERY == 0) look_up(s);
}

/* Returns the modification time of the loaded snapshot (Unix, in s), or -1. */
static int64_t snapshot_made(const struct zkserver *s)
{
    struct stat st;
    char *path = xasprintf("%s/" VERSION_2 "/snapshot.%" PRIx64 ".db", s->conf->data_dir,
                           (uint64_t)s->admin_state.snapshot_zxid);
    bool there = s->admin_state.snapshot_zxid >= 0 && stat(path, &st) == 0;
    free(path);
    return there ? (int64_t)st.st_mtime : -1;
}

static void count_load(struct zkserver *s)
{
    struct metrics *m = core_metrics(s->core);
    int64_t now = clock_us();
    summary_add(&m->dbinittime, now - s->load.from_us);
    summary_add(&m->startup_snap_load_time, s->load.log_us - s->load.from_us);
    summary_add(&m->startup_txns_load_time, now - s->load.log_us);
    summary_add(&m->startup_txns_loaded, s->load.records);
    s->admin_state.snapshot_s = snapshot_made(s);
}

static void expect(void *arg, size_t znodes)
{
    const struct zkserver *s = arg;
    core_expect(s->core, znodes);
}

int load_disk(struct zkserver *s, struct store_epochs *epochs)
{
    char *why = NULL;
    const struct store_sink sink = {s, load_snapshot, load_record, expect};
    int64_t now = clock_us();
    s->load = (struct load_progress){.from_us = now, .log_us = now, .snapshot = -1};
    int rc = store_load(s->store, &sink, epochs, &why);
    if (rc != 0) server_fail(s, EXIT_DATA_DIR, "%s", why);
    free(why);
    if (rc == 0) count_load(s);
    return rc;
}

void load_report(struct zkserver *s)
{
    iteration_report(s, &TRACE_EVENT(clock_us(), TRACE_LOADED, .snapshot = s->load.snapshot, .zxid = s->load.zxid,
                                     .transactions = s->load.records, .damaged = store_damaged_snapshots(s->store)));
}

void load_report_failure(struct zkserver *s)
{
    bool has_invalid_record = s->exit_code == EXIT_SNAPSHOT_LOAD;
    if (s->exit_code != EXIT_DATA_DIR && !has_invalid_record) return;

    /* A start with intact files can fail because the disk is full. */
    struct store_verdict verdict = {0};
    store_check(s->conf->data_dir, s->conf->data_log_dir, &verdict);
    bool is_intact = verdict.health == STORE_WHOLE || verdict.health == STORE_TORN;
    if (!is_intact || has_invalid_record) s->supervision->load_failed(s->supervision, &verdict);
    store_verdict_clear(&verdict);
}
