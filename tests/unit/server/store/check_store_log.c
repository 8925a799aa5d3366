/* Tests of log.db and its write-ahead log. */
#include "tests/lib/store_folder.h"

CASE("log", setup, teardown)

#define META(key) "SELECT value FROM meta WHERE key = '" key "'"

static int write_op(struct store *s, enum disk_op_type type, int64_t zxid, int64_t committed)
{
    return log_write(&s->log, data_2, &(struct disk_op){.type = type, .zxid = zxid, .committed = committed}, 1, &why);
}

/* Closes the store like a process that is killed. */
static void crash(struct store *s)
{
    s->log.sound = false;
    store_close(s);
    bytes_clear(&said);
}

TEST(the_committed_zxid_is_stored_now_and_then)
{
    struct store *s = open_store();
    for (int64_t zxid = 1; zxid <= 128; zxid++) append_now(s, zxid);
    for (int64_t committed = 63; committed <= 65; committed++) {
        ck_works(write_op(s, DISK_KEEP, 0, committed));
        ck_assert_int_eq(query(s, META("committed")), committed < 64 ? 0 : 64);
    }
    store_close(s);
    s = open_store();
    ck_works(write_op(s, DISK_KEEP, 0, 128));
    ck_assert_int_eq(query(s, META("committed")), 65);
    store_close(s);
}

/* Each row: the zxid of a truncation after the base has moved to 4, and the data after a crash. */
static const struct {
    int64_t zxid, base, committed;
    const char *expected;
} truncations[] = {
    {7, 4, 7, "snapshot 6 7 epochs 3/2"},
    {6, 4, 6, "snapshot 6 epochs 3/2"},
    {5, 4, 5, "snapshot 4 5 epochs 3/2"},
    {4, 4, 4, "snapshot 4 epochs 3/2"},
    {3, 3, 3, NULL},
    {2, 2, 2, "snapshot 2 epochs 3/2"},
};

TEST_LOOP(a_truncation_takes_the_base_and_the_snapshots_along, 0, sizeof truncations / sizeof *truncations)
{
    fill();
    struct store *s = open_store();
    ck_works(write_op(s, DISK_BASE, 4, 0));
    ck_works(write_op(s, DISK_BASE, 3, 0));
    ck_works(write_op(s, DISK_TRUNC, truncations[_i].zxid, 0));
    ck_assert(s->log.base == truncations[_i].base && query(s, META("base")) == s->log.base);
    ck_assert_int_eq(query(s, META("committed")), truncations[_i].committed);
    ck_assert_int_eq(query(s, META("voided_upto")), -1);
    ck_assert_int_eq(query(s, META("voided_above")), truncations[_i].zxid < 6 ? truncations[_i].zxid : -1);
    crash(s);
    if (truncations[_i].expected) ck_assert_str_eq(stored(), truncations[_i].expected);
}

TEST(a_relaxed_log_is_synced_before_it_deletes_snapshots)
{
    config.relaxed = true;
    fill();
    struct store *s = open_store();
    record_steps();
    ck_works(write_op(s, DISK_TRUNC, 5, 0));
    ck_assert_ptr_nonnull(strstr(steps_from("sync log/version-2/log.sqlite-wal"), "sync data/version-2/."));
    plan(FAULT_SYNC, 1);
    ck_fails(wal_sync(&s->log, &why) == -1, "sync");
    record_steps();
    ck_works(log_force(&s->log, &why));
    ck_assert_str_eq(steps_from("sync"),
                     "sync log/version-2/log.sqlite, sync log/version-2/log.sqlite-wal, sync log/version-2/.");
    for (int n = 1; n <= 2; n++) {
        plan(FAULT_SYNC, n);
        ck_fails(log_force(&s->log, &why) == -1, n == 1 ? "log.sqlite:" : "log.sqlite-wal:");
    }
    crash(s);
}

/* A relaxed log simulates its sync in a hook. If the hook fails, sqlite3_step() does not return the cause. */
TEST_LOOP(a_failed_sync_of_a_commit_blames_the_disk, 0, 2)
{
    config.relaxed = _i == 1;
    fill();
    struct store *s = open_store();
    append_now(s, 9);
    plan(FAULT_SYNC, 1);
    ck_fails(write_op(s, DISK_TRUNC, 8, 0) == -1, "check the disk");
    crash(s);
}

/* Each row: the state of the files after a crash, and whether the next start copies the write-ahead log. */
enum crash_state { NOTED, NOT_NOTED, WRITTEN_SINCE, GROWN_SINCE, OTHER_FILE, SHORT_NOTE, CRASH_STATES };

TEST_LOOP(a_write_ahead_log_is_copied_unless_it_is_known_to_be_synced, 0, 2 * CRASH_STATES)
{
    static const struct store_tuning small = {.prefill = 128 * 1024};
    enum crash_state state = _i % CRASH_STATES;
    config.relaxed = _i >= CRASH_STATES;
    config.tuning = &small;
    fill();
    struct store *s = open_store();
    append_now(s, 9);
    if (state != GROWN_SINCE) ck_works(log_prefill(&s->log, &why));
    if (state != NOT_NOTED) synced_note(&s->log);
    if (state == WRITTEN_SINCE) append_now(s, 10);
    if (state == GROWN_SINCE) ck_works(log_prefill(&s->log, &why));
    ck_assert_int_eq(size_of("log/version-2/log.sqlite-wal") >= small.prefill, !config.relaxed);
    ck_assert_int_lt(size_of("log/version-2/log.sqlite-wal"), 2 * small.prefill);
    if (state == SHORT_NOTE) ck_assert_int_eq(truncate("log/version-2/wal.synced", 8), 0);
    if (state == OTHER_FILE) put_file(logs_2, "wal.synced", SLICE_OF("This is the note about some other file..."));
    bool known = config.relaxed ? state != NOT_NOTED && state < OTHER_FILE : state == NOTED;
    ck_assert_int_eq(synced_to_end(&s->log, "log/version-2/log.sqlite-wal"), known);
    known &= !config.relaxed; /* it renames its note after a failure */
    crash(s);
    record_steps();
    s = open_store();
    ck_assert_int_eq(
        *steps_from("sync log/version-2/log.sqlite-wal.tmp, rename to log/version-2/log.sqlite-wal") == '\0', known);
    ck_assert(synced_to_end(&s->log, "log/version-2/log.sqlite-wal"));
    ck_assert_int_eq(s->log.last, state == WRITTEN_SINCE ? 10 : 9);
    /* The copy has no zeros. */
    ck_assert_int_eq(size_of("log/version-2/log.sqlite-wal") >= small.prefill, known);
    store_close(s);
}

static void fill_and_crash(void)
{
    fill();
    struct store *s = open_store();
    append_now(s, 9);
    crash(s);
}

static void has_the_last_transaction(void)
{
    ck_assert_str_eq(stored(), "snapshot 6 7 8? 9? epochs 3/2");
}

TEST(a_failed_copy_of_the_write_ahead_log_loses_nothing)
{
    fail_each(FAULT_WRITE, fill_and_crash, open_and_close, has_the_last_transaction);
    fail_each(FAULT_SYNC, fill_and_crash, open_and_close, has_the_last_transaction);
    fail_each(FAULT_RENAME, fill_and_crash, open_and_close, has_the_last_transaction);
}

/* SQLite ignores a write-ahead log without a valid header. */
TEST_LOOP(a_write_ahead_log_without_frames_is_harmless, 0, 3)
{
    static const char zeros[WAL_HEADER + 1];
    fill();
    put_file(logs_2, "log.sqlite-wal", slice_of(zeros, WAL_HEADER - 1 + (size_t)_i));
    is_filled();
}

static struct store *rebuilt;

static void open_filled(void)
{
    fill();
    rebuilt = open_store();
    append_now(rebuilt, 9);
    put_file(logs_2, "log.sqlite.tmp", SLICE_OF("from an interrupted attempt"));
}

static int rebuild_in_steps(void)
{
    struct log *l = &rebuilt->log;
    int rc = log_rebuild_begin(l, &why);
    while (rc == 0 && l->renewal) rc = log_rebuild_step(l, 1, &why);
    ck_assert(!l->renewal && (access("log/version-2/log.sqlite.tmp", F_OK) != 0 || !l->sound));
    /* Only the old log.db is safe to use after a failure. */
    ck_assert_int_eq(l->sound, rc == 0 || strstr(why, "log.sqlite.tmp:") != NULL);
    return rc;
}

static void close_rebuilt(void)
{
    store_close(rebuilt);
    has_the_last_transaction();
}

TEST_LOOP(a_failed_rebuild_loses_nothing, 0, FAULT_OPS)
{
    if (_i != FAULT_TRUNCATE && _i != FAULT_DELETE && _i != FAULT_CREATE)
        fail_each(_i, open_filled, rebuild_in_steps, close_rebuilt);
}

TEST(a_rebuild_ends_with_the_store)
{
    open_filled();
    plan(FAULT_CREATE, 1);
    ck_fails(log_rebuild(&rebuilt->log, &why) == -1 && !rebuilt->log.renewal, "log.sqlite.tmp");
    ck_works(log_rebuild_begin(&rebuilt->log, &why));
    ck_works(log_rebuild_step(&rebuilt->log, 1, &why));
    close_rebuilt();
    ck_assert_int_ne(access("log/version-2/log.sqlite.tmp", F_OK), 0);
}

/* Each row: the mark of a checkpoint, whether its write-ahead log still exists, and whether log.db is rebuilt at the
 * start or at the end. */
static const struct {
    int64_t mark;
    bool crashed, at_start, at_end;
} marks[] = {
    {CHECKPOINT_NONE, true, false, false},  {CHECKPOINT_BEGUN, true, false, true},
    {CHECKPOINT_LAST, true, false, true},   {CHECKPOINT_BEGUN, false, true, false},
    {CHECKPOINT_LAST, false, false, false},
};

TEST_LOOP(a_log_is_rebuilt_after_an_interrupted_checkpoint, 0, sizeof marks / sizeof *marks)
{
    fill();
    struct store *s = open_store();
    append_now(s, 9);
    ck_works(log_note_checkpoint(&s->log, marks[_i].mark, &why));
    crash(s);
    if (!marks[_i].crashed) sql("log/version-2/log.sqlite", "SELECT * FROM meta");
    record_steps();
    s = open_store();
    ck_assert_int_eq(*steps_from("rename to log/version-2/log.sqlite,") != '\0', marks[_i].at_start);
    append_now(s, 10);
    ck_assert_int_eq(query(s, META("checkpoint")) > 0, marks[_i].at_end);
    record_steps();
    store_close(s);
    ck_assert_int_eq(*steps_from("rename to log/version-2/log.sqlite,") != '\0', marks[_i].at_end);
}

TEST(a_checkpoint_is_complete_only_without_readers)
{
    static const struct store_tuning small = {.checkpoint_retry = 7, .wal_most = 2};
    config.tuning = &small;
    fill();
    struct store *s = open_store();
    struct log *l = &s->log;
    append_now(s, 9);
    struct store_reader *r = reader_open(data, logs, &why);
    for (int64_t zxid = 10; zxid < 20; zxid++) {
        append_now(s, zxid);
        ck_works(log_checkpoint(l, &why));
        ck_assert(!l->folded && l->checkpoint_at == l->wal_pages + 7);
        ck_assert_int_eq(log_is_held_up(l), l->wal_pages >= size_of("log/version-2/log.sqlite") / LOG_PAGE);
    }
    l->tuning.wal_most = l->wal_pages;
    ck_assert(log_is_held_up(l));
    l->tuning.wal_most++;
    ck_assert(!log_is_held_up(l));
    l->tuning.wal_most = 0;
    reader_rest(r);
    ck_works(log_checkpoint(l, &why));
    ck_assert(l->folded && !log_is_held_up(l) && query(s, META("checkpoint")) == CHECKPOINT_BEGUN);
    append_now(s, 20);
    ck_assert(l->checkpoint_at == 0 && query(s, META("checkpoint")) == CHECKPOINT_NONE);
    reader_close(r);
    store_close(s);
}

/* Rows are inserted in another way if at least three follow the first one of a commit. */
TEST_LOOP(the_columns_describe_the_record, 1, 6)
{
    struct disk_op ops[6];
    struct slice txn = txn_at(1);
    struct store *s = open_store();
    for (int round = 0; round < 2; round++) {
        for (int i = 0; i < _i; i++) {
            int64_t zxid = 1 + round * _i + i;
            txn = round == 0 ? txn_at(zxid) : SLICE_OF("");
            ops[i] = (struct disk_op){DISK_APPEND, .zxid = zxid, .record = buf_new(txn.p, (size_t)txn.len),
                                      .committed = zxid};
        }
        ck_works(log_write(&s->log, data_2, ops, (size_t)_i, &why));
        ck_assert_int_eq(s->log.committed, (round + 1) * _i);
        ck_fails(log_write(&s->log, data_2, ops + _i - 1, 1, &why) == -1, "after");
        ck_works(db_exec(s->log.db, "ROLLBACK", "", &why));
        for (int i = 0; i < _i; i++) buf_unref(ops[i].record);
    }
    ck_assert_int_eq(query(s, "SELECT count(*) FROM log WHERE session = 0 AND cxid = 7 AND time = 0 AND type = 1 AND "
                              "path = '/n' || zxid"),
                     _i);
    ck_assert_int_eq(
        query(s, "SELECT count(*) FROM log WHERE coalesce(session, cxid, time, type, path) IS NULL AND record = x''"),
        _i);
    store_close(s);
}

/* The writes are buffered, but no later access to the file can tell. */
TEST(the_gathering_vfs_keeps_the_order_of_accesses)
{
    static const char large[100 * 1000];
    char read[4] = "";
    sqlite3_int64 size;
    fill();
    struct store *s = open_store();
    append_now(s, 9);
    sqlite3_file *f = wal_file(&s->log);
    ck_assert_int_eq(f->pMethods->xFileSize(f, &size), SQLITE_OK);
    const sqlite3_io_methods *io = f->pMethods;
    record_steps();
    io->xWrite(f, "a", 1, size);
    io->xWrite(f, "b", 1, size + 1);
    ck_assert_int_eq(counted[FAULT_WRITE], 0);
    io->xWrite(f, "c", 1, size);
    ck_assert(io->xRead(f, read, 2, size) == SQLITE_OK && strcmp(read, "cb") == 0 && counted[FAULT_WRITE] == 2);
    io->xWrite(f, large, sizeof large, size);
    ck_assert_int_eq(counted[FAULT_WRITE], 3);
    io->xWrite(f, "d", 1, size);
    ck_assert(io->xTruncate(f, size) == SQLITE_OK && size_of("log/version-2/log.sqlite-wal") == size &&
              counted[FAULT_WRITE] == 4);
    plan(FAULT_WRITE, 1);
    io->xWrite(f, "e", 1, size);
    ck_assert_int_ne(io->xWrite(f, "f", 1, size + 2), SQLITE_OK);
    store_close(s);
}

TEST_LOOP(a_snapshot_of_a_relaxed_store_waits_for_the_log, 0, 2)
{
    struct bytes elements = {0};
    struct tree *t = tree_at(1);
    struct tree_snapshot *from = tree_snapshot_begin(t);
    config.relaxed = _i;
    struct store *s = open_store();
    append_now(s, 1);
    while (tree_snapshot_chunk(from, &elements, 1000)) continue;
    snap_signature_put(&elements); /* as from a leader */
    const struct snap_op ops[] = {
        {SNAPOP_BEGIN, 1, NULL}, {SNAPOP_CHUNK, 1, buf_new(elements.data, elements.len)}, {SNAPOP_END, 1, NULL}};
    record_steps();
    store_snapshot(s, ops, 3);
    crash(s);
    ck_assert_int_eq(
        *steps_from("sync log/version-2/log.sqlite-wal, sync log/version-2/., sync data/version-2/snapshot.1.db.tmp") !=
            '\0',
        _i);
    ck_assert_str_eq(stored(), "snapshot 1 epochs -1/-1");
    tree_snapshot_end(from);
    tree_free(t);
    bytes_free(&elements);
}

TEST(a_damaged_snapshot_is_renamed_durably)
{
    fill();
    put_file(data_2, "snapshot.8.db", SLICE_OF("This file is not a database at all."));
    put_file(data_2, "snapshot.6.db", SLICE_OF("This file is not a database at all."));
    sql("log/version-2/log.sqlite", "REPLACE INTO meta VALUES('base', 4)");
    plan(FAULT_RENAME, 1);
    ck_fails(!store_open(&config, &why), "snapshot.8.db");
    record_steps();
    ck_assert_str_eq(stored(), "snapshot 4 5 6 7 8? epochs 3/2");
    ck_assert(*steps_from("rename to data/version-2/snapshot.8.db.damaged, rename to "
                          "data/version-2/snapshot.6.db.damaged, sync data/version-2/."));
}

UNIT("store_log")
