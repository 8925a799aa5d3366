/* Tests of the log thread of the store. */
#include "store/apache/apache_files.h"
#include "tests/lib/store_folder.h"

/* --- the work of the log thread, which a store that was never started does when it is closed --- */

CASE("work", setup, teardown)

static const char *events(struct store *s)
{
    static const char *const names[] = {"persisted", "more", "done", "purged", "remark", "failed"};
    bytes_clear(&said);
    for (struct store_event e; store_poll(s, &e);)
        bytes_printf(&said, " %s %s%" PRId64, names[e.type], e.error ? e.error : "", (int64_t)e.ticket + e.zxid);
    return take_said();
}

TEST(only_the_newest_event_of_a_kind_is_reported_and_the_first_failure)
{
    struct store *s = open_store();
    for (int n = 1; n <= 2; n++) {
        for (enum store_event_type type = STORE_PERSISTED; type <= STORE_REMARK; type++)
            store_notify(s, &(struct store_event){type, (uint64_t)n, n, 1, .error = n == 1 ? "a" : "b"});
    }
    ck_assert_str_eq(events(s), "persisted 2 remark b0 done 2 more 0 purged 2");
    store_notify(s, &(struct store_event){.type = STORE_REMARK, .error = "c"});
    ck_assert_str_eq(events(s), "remark c0");
    store_notify(s, &(struct store_event){.type = STORE_FAILED, .error = "d"});
    store_notify(s, &(struct store_event){.type = STORE_FAILED, .error = "e"});
    store_notify(s, &(struct store_event){.type = STORE_REMARK, .error = "f"});
    ck_assert_str_eq(events(s), "failed d0");
    submit(s, (struct disk_op){.type = DISK_APPEND, .zxid = 1});
    store_close(s);
    ck_assert_str_eq(stored(), "epochs -1/-1");
}

TEST(a_copy_of_differing_data_is_reported)
{
    struct store_event e = {0};
    fill();
    struct store *s = open_store();
    store_start(s, NULL, NULL);
    submit(s, (struct disk_op){.type = DISK_KEEP});
    for (int ms = 0; !store_poll(s, &e) || e.type != STORE_REMARK; ms++) {
        ck_assert_msg(e.type != STORE_FAILED, "%s", e.error);
        ck_assert_int_lt(ms, 60 * 1000);
        poll(NULL, 0, 1);
    }
    ck_assert_ptr_nonnull(strstr(e.error, data));
    store_close(s);
}

TEST(a_purge_keeps_at_least_one_snapshot_and_a_failed_store_purges_nothing)
{
    fill();
    for (int failed = 1; failed >= 0; failed--) {
        struct store *s = open_store();
        if (failed) store_notify(s, &(struct store_event){.type = STORE_FAILED, .error = ""});
        store_purge(s, 0);
        store_close(s);
        ck_assert_int_eq(access("data/version-2/snapshot.4.db", F_OK) == 0, failed);
    }
    is_filled();
}

TEST(a_failure_of_the_last_ops_is_reported)
{
    fill();
    struct store *s = open_store();
    submit(s, (struct disk_op){.type = DISK_APPEND, .zxid = 9});
    plan(FAULT_SYNC, 1);
    ck_fails(store_finish(s, &why) == -1, "log.sqlite");
}

/* A link to itself makes stat() fail without ENOENT, like a disk error. */
TEST_LOOP(a_file_that_cannot_be_examined_is_not_taken_for_missing, 0, 2)
{
    const char *name = _i ? "log.sqlite-wal" : "log.sqlite";
    char *path = xasprintf("log/version-2/%s", name), target[32] = "";
    fill();
    unlink(path);
    ck_assert_int_eq(symlink(name, path), 0);
    ck_assert(store_has_own(".", logs));
    ck_fails(!store_open(&config, &why), path);
    ck_assert_int_gt(readlink(path, target, sizeof target - 1), 0);
    free(path);
}

/* Each row: the number of ops, the size of each record, the type of the last op, and whether the caller may write. */
static const struct {
    size_t n, bytes;
    enum disk_op_type last;
    bool ready;
} batches[] = {
    {8, 2048, DISK_APPEND, true}, {8, 2049, DISK_APPEND, false}, {9, 1, DISK_APPEND, false},
    {2, 1, DISK_EPOCHS, true},    {8, 1, DISK_TRUNC, false},
};

TEST_LOOP(the_caller_writes_only_small_batches_of_an_idle_relaxed_log, 0, sizeof batches / sizeof *batches)
{
    static const char zeros[4096];
    struct disk_op ops[9];
    struct summary commits, sizes;
    size_t n = batches[_i].n;
    config.relaxed = true;
    struct store *s = open_store();
    for (size_t i = 0; i < n; i++) {
        ops[i] = (struct disk_op){i + 1 < n ? DISK_APPEND : batches[_i].last, i + 1, .zxid = (int64_t)i + 1};
        if (ops[i].type == DISK_APPEND) ops[i].record = buf_new(zeros, batches[_i].bytes);
    }
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true});
    ck_assert(!store_is_ready(s, ops, n));
    s->log_waits = true;
    bool *obstacles[] = {&s->closing, &s->failed, &s->log.relaxed};
    for (int i = 0; i < 3; i++) {
        *obstacles[i] ^= true;
        ck_assert(!store_is_ready(s, ops, n));
        *obstacles[i] ^= true;
    }
    ck_assert_int_eq(store_is_ready(s, ops, n), batches[_i].ready);
    if (batches[_i].ready) {
        ck_assert_uint_eq(store_write_now(s, ops, n), n);
        ck_assert(!s->log_lent && s->log.staying && access("log/version-2/wal.synced", F_OK) == 0);
        for (int forget = 0; forget < 3; forget++) {
            store_figures(s, &commits, &sizes, forget == 1);
            ck_assert(commits.count == (forget < 2) && sizes.sum == (forget < 2 ? (int64_t)n : 0));
        }
        ck_assert(store_is_ready(s, ops, 0));
        ck_assert_uint_eq(store_write_now(s, &(struct disk_op){DISK_APPEND, 10, 1, .record = buf_new("", 0)}, 1), 0);
        ck_assert(strstr(events(s), "failed") && access("log/version-2/wal.synced", F_OK) != 0);
    } else {
        store_submit(s, ops, n);
        ck_assert(!store_is_ready(s, ops, 1));
    }
    store_close(s);
}

/* --- the log thread --- */

CASE("thread", setup, teardown)

static struct store *started(const struct store_tuning *tuning)
{
    config.tuning = tuning;
    struct store *s = open_store();
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true});
    store_start(s, NULL, NULL);
    return s;
}

/* Waits until the log thread has written the ops up to `last` and waits for more: with a timeout if `naps` is true,
 * and otherwise without. The store has no event for that. The caller must unlock the mutex. */
static void lock_when_idle(struct store *s, int64_t last, bool naps)
{
    for (int ms = 0;; ms++) {
        ck_assert_int_lt(ms, 60 * 1000);
        pthread_mutex_lock(&s->mutex);
        if (s->log_waits && s->disk.n == 0 && s->purge_keep == 0 && s->log_naps == naps && s->log.last == last) return;
        pthread_mutex_unlock(&s->mutex);
        poll(NULL, 0, 1);
    }
}

/* In run 1, the write-ahead log is long enough for a checkpoint. */
TEST_LOOP(an_idle_log_completes_its_work_and_then_rests, 0, 2)
{
    const struct store_tuning tuning = {.checkpoint_idle = _i ? 2 : 1000,
                                        .checkpoint_now = 1000,
                                        .checkpoint_retry = 1000,
                                        .wal_most = 1000,
                                        .idle_ms = 1,
                                        .prefill = 256 * 1024};
    fill();
    struct store *s = started(&tuning);
    lock_when_idle(s, 8, false);
    ck_assert(!s->log.prefilled);
    pthread_mutex_unlock(&s->mutex);
    for (int64_t zxid = 9; zxid <= 10; zxid++) {
        submit(s, (struct disk_op){.type = DISK_APPEND, .zxid = zxid});
        lock_when_idle(s, zxid, false);
        ck_assert(s->log.hinted == zxid - 1 && s->log.synced.frames == s->log.wal_pages && !s->log.staying);
        ck_assert_int_ge(size_of("log/version-2/log.sqlite-wal"), tuning.prefill);
        ck_assert_int_eq(s->log.checkpoint, CHECKPOINT_NONE);
        sqlite3 *file =
            db_open("file:log/version-2/log.sqlite?immutable=1", SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, &why);
        int64_t last;
        ck_works(db_number(file, "SELECT max(zxid) FROM log", 0, &last, "", &why));
        ck_assert_int_eq(last, _i ? zxid : 8);
        sqlite3_close(file);
        pthread_mutex_unlock(&s->mutex);
    }
    store_purge(s, 1);
    lock_when_idle(s, 10, false);
    ck_assert_int_eq(query(s, "SELECT min(zxid) FROM log"), 7);
    pthread_mutex_unlock(&s->mutex);
    store_close(s);
}

/* The log is never idle for long enough. In run 1, the caller writes. */
TEST_LOOP(a_busy_log_only_makes_the_checkpoints_that_it_must, 0, 2)
{
    enum { MOST = 6 };
    const struct store_tuning tuning = {.checkpoint_idle = 2,
                                        .checkpoint_now = MOST,
                                        .checkpoint_retry = 1,
                                        .wal_most = 1000,
                                        .idle_ms = 1000 * 1000,
                                        .prefill = 256 * 1024};
    int longest = 0;
    config.relaxed = _i;
    struct store *s = started(&tuning);
    lock_when_idle(s, 0, false);
    pthread_mutex_unlock(&s->mutex);
    for (int64_t zxid = 1; zxid <= 4 * MOST; zxid++) {
        struct disk_op op = {DISK_APPEND, (uint64_t)zxid, zxid, buf_new("", 0), .committed = zxid};
        if (store_is_ready(s, &op, 1))
            store_write_now(s, &op, 1);
        else
            store_submit(s, &op, 1);
        for (bool due = true; due; pthread_mutex_unlock(&s->mutex)) {
            lock_when_idle(s, zxid, true);
            due = s->log.wal_pages >= MOST && !s->log.folded;
            ck_assert(!s->log.prefilled && s->log.hinted == 0 && (due || s->log.staying == !s->log.folded));
            if (s->log.wal_pages > longest) longest = s->log.wal_pages;
        }
    }
    ck_assert(longest >= MOST && longest <= MOST + 1);
    store_close(s);
}

/* A reader keeps the write-ahead log from ending. In run 1, the disk has no space for a second log.db. */
TEST_LOOP(a_log_that_a_reader_holds_up_is_rebuilt, 0, 2)
{
    static const struct store_tuning tuning = {
        .checkpoint_idle = 1000, .checkpoint_now = 4, .checkpoint_retry = 1, .wal_most = 12, .idle_ms = 1};
    struct store_event e = {0};
    fill();
    struct store *s = started(&tuning);
    if (_i == 1)
        fault_set(
            &(struct fault_plan){.room = -1, .no_sync = true, .only = "log.sqlite.tmp", .fail_at[FAULT_SYNC] = 1});
    submit(s, (struct disk_op){.type = DISK_APPEND, .zxid = 9});
    lock_when_idle(s, 9, false);
    pthread_mutex_unlock(&s->mutex);
    struct store_reader *r = reader_open(data, logs, &why);
    for (int64_t zxid = 10; e.type != STORE_REMARK; zxid++) {
        ck_assert_int_lt(zxid, 30);
        submit(s, (struct disk_op){.type = DISK_APPEND, .zxid = zxid});
        lock_when_idle(s, zxid, false);
        pthread_mutex_unlock(&s->mutex);
        while (store_poll(s, &e) && e.type != STORE_REMARK) ck_assert_int_eq(e.type, STORE_PERSISTED);
    }
    ck_assert_ptr_nonnull(strstr(e.error, _i == 0 ? "rebuilding" : "growing"));
    ck_assert(!s->log.renewal && (_i == 0 ? s->log.wal_pages < 12 : s->log.checkpoint_at > s->log.wal_pages + 10));
    reader_close(r);
    store_close(s);
}

TEST(a_failed_log_rests)
{
    static const struct store_tuning tuning = {.checkpoint_idle = 1, .checkpoint_now = 1000, .idle_ms = 1000 * 1000};
    struct store *s = started(&tuning);
    submit(s, (struct disk_op){.type = DISK_APPEND, .zxid = 2});
    lock_when_idle(s, 2, true);
    pthread_mutex_unlock(&s->mutex);
    submit(s, (struct disk_op){.type = DISK_APPEND, .zxid = 1});
    lock_when_idle(s, 2, false);
    ck_assert(s->failed);
    pthread_mutex_unlock(&s->mutex);
    store_close(s);
}

/* A relaxed log syncs only where log.db would otherwise be inconsistent after a power failure. */
TEST(a_relaxed_log_syncs_around_a_checkpoint)
{
    config.relaxed = true;
    fill();
    for (int closes = 0; closes <= 1; closes++) {
        struct store *s = open_store();
        record_steps();
        append_now(s, 9 + closes);
        ck_assert_str_eq(steps_from("sync"), "");
        if (!closes) ck_works(log_checkpoint(&s->log, &why));
        if (closes) store_close(s);
        ck_assert_ptr_nonnull(
            strstr(steps_from("sync log/version-2/log.sqlite-wal") + 1, "sync log/version-2/log.sqlite"));
        if (!closes) store_close(s);
    }
}

UNIT("store_log_thread")
