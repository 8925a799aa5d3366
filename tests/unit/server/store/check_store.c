/* Tests of the store: records that were reported as persisted must exist after any interruption. */
#include <check.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/rnd.h"
#include "base/xalloc.h"
#include "faults/disk/disk.h"
#include "store/reader.h"
#include "store/store.h"
#include "tests/lib/needs.h"
#include "tests/lib/unit.h"
#include "wire/proto.h"
#include "wire/snap_stream.h"
#include "wire/txn_records.h"

enum { DEADLINE_MS = 60 * 1000, CHECK_SECONDS = 120 };

/* --- a store in a separate folder, and the loaded data --- */

static char folder[64];
static char *why;
static struct store *store;
static int wakes[2];
static uint64_t next_ticket;

struct loaded {
    struct bytes snapshot;
    int64_t snapshot_zxid;
    size_t chunks, n;
    int64_t zxids[4096], committed;
    struct bytes records;
    struct store_epochs epochs;
};
static struct loaded loaded;

static void make_folder(void)
{
    strcpy(folder, "/tmp/check_store.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(folder));
    next_ticket = 1;
}

static void remove_tree(const char *path)
{
    DIR *d = opendir(path);
    if (!d) {
        unlink(path);
        return;
    }
    const struct dirent *e;
    while ((e = readdir(d))) {
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0) continue;
        char *inner = xasprintf("%s/%s", path, e->d_name);
        remove_tree(inner);
        free(inner);
    }
    closedir(d);
    rmdir(path);
}

static void remove_folder(void)
{
    store_close(store);
    store = NULL;
    remove_tree(folder);
    bytes_free(&loaded.snapshot);
    bytes_free(&loaded.records);
}

static const char *in_folder(const char *name)
{
    static char path[512];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    return path;
}

static void on_snapshot(void *arg, int64_t zxid, struct slice elements)
{
    struct loaded *l = arg;
    ck_assert_uint_eq(l->n, 0);
    l->snapshot_zxid = zxid;
    l->chunks++;
    bytes_put(&l->snapshot, elements.p, (size_t)elements.len);
}

static void on_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    struct loaded *l = arg;
    if (l->n < sizeof l->zxids / sizeof *l->zxids) l->zxids[l->n] = zxid;
    l->n++;
    l->committed = committed;
    bytes_put(&l->records, record.p, (size_t)record.len);
}

static bool relaxed; /* each test has its own process */
static const struct store_tuning *tuning;

static struct store *try_open(void)
{
    return store_open(
        &(struct store_config){.data_dir = folder, .data_log_dir = folder, .tuning = tuning, .relaxed = relaxed}, &why);
}

static int try_load(void)
{
    bytes_clear(&loaded.snapshot);
    bytes_clear(&loaded.records);
    struct bytes snapshot = loaded.snapshot, records = loaded.records;
    loaded = (struct loaded){.snapshot = snapshot, .records = records, .snapshot_zxid = -1};
    const struct store_sink sink = {.arg = &loaded, .snapshot = on_snapshot, .record = on_record};
    return store_load(store, &sink, &loaded.epochs, &why);
}

static void wake(void *arg)
{
    ck_assert_int_eq(write(*(int *)arg, "", 1), 1);
}

static void open_and_load(void)
{
    store = try_open();
    ck_assert_msg(store, "%s", why);
    ck_assert_msg(try_load() == 0, "%s", why);
}

static void start(void)
{
    open_and_load();
    ck_assert_int_eq(pipe(wakes), 0);
    store_start(store, wake, &wakes[1]);
}

static void stop(void)
{
    store_close(store);
    store = NULL;
    close(wakes[0]);
    close(wakes[1]);
}

static void restart(void)
{
    stop();
    start();
}

/* Returns the next event. The test fails if there is none. */
static struct store_event next_event(void)
{
    struct store_event e;
    while (!store_poll(store, &e)) {
        struct pollfd p = {.fd = wakes[0], .events = POLLIN};
        char drain[256];
        ck_assert_int_eq(poll(&p, 1, DEADLINE_MS), 1);
        ck_assert_int_gt(read(wakes[0], drain, sizeof drain), 0);
    }
    return e.type == STORE_PURGED ? next_event() : e; /* a purge ends at any time between the other events */
}

static void wait_persisted(uint64_t ticket)
{
    struct store_event e;
    do {
        e = next_event();
        ck_assert_msg(e.type != STORE_FAILED, "%s", e.error);
    } while (e.type != STORE_PERSISTED || e.ticket < ticket);
    ck_assert_uint_eq(e.ticket, ticket);
}

/* Checks the next event, ignoring STORE_PERSISTED. */
static struct store_event wait_event(enum store_event_type type)
{
    struct store_event e;
    do {
        e = next_event();
    } while (e.type == STORE_PERSISTED);
    ck_assert_msg(e.type == type, "event %d, not %d: %s", e.type, type, e.type == STORE_FAILED ? e.error : "");
    return e;
}

/* --- ops --- */

/* Returns a transaction that creates /n<zxid>. */
static struct buf *make_record(int64_t zxid)
{
    char path[64], data[64];
    snprintf(path, sizeof path, "/n%" PRId64, zxid);
    snprintf(data, sizeof data, "data of %" PRId64, zxid);
    struct bytes b = {0};
    txn_header_put(
        &b, &(struct txn_header){.session = 0x100, .cxid = 7, .zxid = zxid, .time = 1700000000123, .type = OP_CREATE});
    create_txn_put(&b, &(struct create_txn){.path = slice_str(path), .data = slice_str(data), .acl = VECTOR_EMPTY});
    struct buf *record = buf_new(b.data, b.len);
    bytes_free(&b);
    return record;
}

static struct disk_op op_append(int64_t zxid)
{
    return (struct disk_op){
        .type = DISK_APPEND, .ticket = next_ticket++, .zxid = zxid, .record = make_record(zxid), .committed = zxid - 1};
}

static uint64_t submit(struct disk_op op)
{
    store_submit(store, &op, 1);
    return op.ticket;
}

static uint64_t submit_simple(enum disk_op_type type, int64_t zxid)
{
    return submit((struct disk_op){.type = type, .ticket = next_ticket++, .zxid = zxid});
}

static uint64_t append_range(int64_t from, int64_t to)
{
    uint64_t last = 0;
    for (int64_t zxid = from; zxid <= to; zxid++) last = submit(op_append(zxid));
    return last;
}

static void assert_log(int64_t from, int64_t to)
{
    struct bytes want = {0};
    ck_assert_uint_eq(loaded.n, (size_t)(to - from + 1));
    for (int64_t zxid = from; zxid <= to; zxid++) {
        if (zxid - from < 4096) ck_assert_int_eq(loaded.zxids[zxid - from], zxid);
        struct buf *b = make_record(zxid);
        bytes_put(&want, b->data, b->len);
        buf_unref(b);
    }
    ck_assert(slice_equal(bytes_slice(&want), bytes_slice(&loaded.records)));
    bytes_free(&want);
}

static void sql(const char *file, const char *statement)
{
    sqlite3 *db;
    char *message = NULL;
    ck_assert_int_eq(sqlite3_open(in_folder(file), &db), SQLITE_OK);
    int rc = sqlite3_exec(db, statement, NULL, NULL, &message);
    ck_assert_msg(rc == SQLITE_OK, "%s: %s", statement, message);
    sqlite3_close(db);
}

/* Returns the first column of the first row as text in a static buffer. */
static const char *sql_text(const char *file, const char *statement)
{
    static char text[256];
    sqlite3 *db;
    sqlite3_stmt *st;
    ck_assert_int_eq(sqlite3_open_v2(in_folder(file), &db, SQLITE_OPEN_READONLY, NULL), SQLITE_OK);
    ck_assert_msg(sqlite3_prepare_v2(db, statement, -1, &st, NULL) == SQLITE_OK, "%s: %s", statement,
                  sqlite3_errmsg(db));
    ck_assert_int_eq(sqlite3_step(st), SQLITE_ROW);
    snprintf(text, sizeof text, "%s", (const char *)sqlite3_column_text(st, 0));
    sqlite3_finalize(st);
    sqlite3_close(db);
    return text;
}

static void write_file(const char *name, size_t at, const char *bytes, size_t n)
{
    int fd = open(in_folder(name), O_WRONLY | O_CREAT, 0644);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(pwrite(fd, bytes, n, (off_t)at), (ssize_t)n);
    close(fd);
}

static bool exists(const char *name)
{
    return access(in_folder(name), F_OK) == 0;
}

#define assert_error_has(word) ck_assert_msg(strstr(why, word), "no \"%s\" in: %s", word, why)

/* --- the log --- */

CASE("store", make_folder, remove_folder)

TEST(an_empty_folder_gives_nothing)
{
    start();
    ck_assert_uint_eq(loaded.n, 0);
    ck_assert_uint_eq(loaded.chunks, 0);
    ck_assert_int_eq(loaded.epochs.accepted, -1);
    ck_assert_int_eq(loaded.epochs.current, -1);
    stop();
}

TEST(what_was_appended_is_loaded)
{
    start();
    wait_persisted(append_range(1, 1000));
    wait_persisted(append_range(1001, 1001));
    restart();
    assert_log(1, 1001);
    ck_assert_int_eq(loaded.committed, 1000);
    wait_persisted(append_range(1002, 1002));
    restart();
    assert_log(1, 1002);
    stop();
}

TEST(written_at_once_or_by_the_thread)
{
    size_t now = 0;
    relaxed = true;
    start();
    for (int64_t zxid = 1; zxid <= 3000; zxid++) {
        struct disk_op op = op_append(zxid);
        if (zxid % 100 != 0 && store_is_ready(store, &op, 1)) {
            ck_assert_uint_eq(store_write_now(store, &op, 1), op.ticket);
            now++;
        } else {
            store_submit(store, &op, 1);
            if (zxid % 100 < 90) wait_persisted(op.ticket);
        }
    }
    ck_assert_uint_gt(now, 0);
    restart();
    assert_log(1, 3000);
    stop();
}

/* Other programs should not write to log.db, but a write must not stop the server, even directly after one of its
 * own. */
TEST(somebody_writes_in_between)
{
    sqlite3 *other;
    start();
    for (int64_t zxid = 1; zxid <= 50; zxid++) {
        wait_persisted(append_range(zxid, zxid));
        ck_assert_int_eq(sqlite3_open(in_folder("log.db"), &other), SQLITE_OK);
        sqlite3_busy_timeout(other, DEADLINE_MS);
        ck_assert_int_eq(sqlite3_exec(other, "REPLACE INTO meta VALUES('mine', 1)", NULL, NULL, NULL), SQLITE_OK);
        sqlite3_close(other);
    }
    restart();
    assert_log(1, 50);
    stop();
}

/* The store gets 20 ms to report a failure while the other connection has the lock. */
TEST(somebody_holds_the_write_lock_for_a_moment)
{
    sqlite3 *other;
    start();
    ck_assert_int_eq(sqlite3_open(in_folder("log.db"), &other), SQLITE_OK);
    sqlite3_busy_timeout(other, DEADLINE_MS);
    for (int64_t zxid = 1; zxid <= 6; zxid += 2) {
        wait_persisted(append_range(zxid, zxid));
        ck_assert_int_eq(sqlite3_exec(other, "BEGIN IMMEDIATE", NULL, NULL, NULL), SQLITE_OK);
        uint64_t ticket = append_range(zxid + 1, zxid + 1);
        poll(NULL, 0, 20);
        ck_assert_int_eq(sqlite3_exec(other, "ROLLBACK", NULL, NULL, NULL), SQLITE_OK);
        wait_persisted(ticket);
    }
    sqlite3_close(other);
    restart();
    assert_log(1, 6);
    stop();
}

TEST(close_waits_for_what_was_submitted)
{
    start();
    append_range(1, 3000);
    restart();
    assert_log(1, 3000);
    stop();
    /* This also works if the store was never started. */
    open_and_load();
    append_range(3001, 3010);
    store_close(store);
    open_and_load();
    assert_log(1, 3010);
}

TEST(tickets_come_in_order)
{
    start();
    uint64_t last = 0, want = append_range(1, 500);
    while (last < want) {
        struct store_event e = next_event();
        ck_assert_int_eq(e.type, STORE_PERSISTED);
        ck_assert_uint_gt(e.ticket, last);
        last = e.ticket;
    }
    ck_assert_uint_eq(last, want);
    stop();
}

TEST(trunc_drops_what_is_above)
{
    start();
    append_range(1, 50);
    submit_simple(DISK_TRUNC, 30);
    wait_persisted(submit(op_append(zxid_make(2, 1))));
    restart();
    ck_assert_uint_eq(loaded.n, 31);
    ck_assert_int_eq(loaded.zxids[29], 30);
    ck_assert_int_eq(loaded.zxids[30], zxid_make(2, 1));
    stop();
}

TEST(trunc_takes_committed_along)
{
    start();
    append_range(1, 50);
    wait_persisted(submit_simple(DISK_TRUNC, 30));
    restart();
    assert_log(1, 30);
    ck_assert_int_eq(loaded.committed, 30);
    stop();
}

TEST(epochs_are_kept)
{
    start();
    wait_persisted(submit(
        (struct disk_op){.type = DISK_EPOCHS, .ticket = next_ticket++, .accepted_epoch = 5, .current_epoch = 4}));
    restart();
    ck_assert_int_eq(loaded.epochs.accepted, 5);
    ck_assert_int_eq(loaded.epochs.current, 4);
    wait_persisted(submit(
        (struct disk_op){.type = DISK_EPOCHS, .ticket = next_ticket++, .accepted_epoch = 6, .current_epoch = -1}));
    restart();
    ck_assert_int_eq(loaded.epochs.accepted, 6);
    ck_assert_int_eq(loaded.epochs.current, -1);
    stop();
}

TEST(an_append_out_of_order_fails_the_store)
{
    start();
    wait_persisted(append_range(5, 5));
    submit(op_append(5));
    struct store_event e = next_event();
    ck_assert_int_eq(e.type, STORE_FAILED);
    ck_assert_ptr_nonnull(strstr(e.error, "0x5 after 0x5"));
    /* After a failure nothing is acknowledged. */
    append_range(6, 10);
    store_purge(store, 1);
    ck_assert(!store_poll(store, &e));
    restart();
    assert_log(5, 5);
    stop();
}

TEST(a_record_of_any_bytes_is_kept)
{
    start();
    uint8_t bytes[] = {0, 1, 0xff};
    wait_persisted(
        submit((struct disk_op){.type = DISK_APPEND, .ticket = next_ticket++, .zxid = 1, .record = buf_new(bytes, 3)}));
    restart();
    ck_assert(slice_equal(bytes_slice(&loaded.records), slice_of(bytes, 3)));
    stop();
}

TEST(rows_of_one_commit_tell_what_they_are)
{
    static const int64_t zxids[] = {1, 2, 3, 4, 5, 0x100000001, 0x100000002, 0x100000003, 0x100000004, 0x100000005};
    enum { N = sizeof zxids / sizeof *zxids, ODD = 7 };
    struct disk_op ops[N];
    start();
    for (int i = 0; i < N; i++) ops[i] = op_append(zxids[i]);
    buf_unref(ops[ODD].record);
    ops[ODD].record = buf_new("?", 1);
    store_submit(store, ops, N);
    wait_persisted(ops[N - 1].ticket);
    ck_assert_str_eq(sql_text("log.db",
                              "SELECT count(*) FROM log WHERE session = 256 AND cxid = 7 AND time = 1700000000123 AND"
                              " type = 1 AND path = '/n' || zxid AND length(record) > 32"),
                     "9");
    ck_assert_str_eq(
        sql_text("log.db",
                 "SELECT zxid || ' ' || hex(record) FROM log WHERE coalesce(session, cxid, time, type, path) IS NULL"),
        "4294967299 3F");
    restart(); /* which verifies the checksums */
    ck_assert_uint_eq(loaded.n, N);
    for (int i = 0; i < N; i++) ck_assert_int_eq(loaded.zxids[i], zxids[i]);
    ck_assert_int_eq(loaded.committed, 0x100000004);
    stop();
}

TEST(a_long_log_has_a_bounded_wal)
{
    enum { ROWS = 40, ROW = 900 * 1024, WAL_MAX = 32 * 1024 * 1024 };
    start();
    uint8_t *big = xcalloc(1, ROW);
    for (int i = 1; i <= ROWS; i++) {
        wait_persisted(submit(
            (struct disk_op){.type = DISK_APPEND, .ticket = next_ticket++, .zxid = i, .record = buf_new(big, ROW)}));
        struct stat st;
        ck_assert_int_eq(stat(in_folder("log.db-wal"), &st), 0);
        ck_assert_int_le(st.st_size, WAL_MAX);
    }
    free(big);
    restart();
    ck_assert_uint_eq(loaded.n, ROWS);
    stop();
}

TEST(readers_read_while_it_runs)
{
    start();
    wait_persisted(append_range(1, 100));
    sqlite3 *db;
    sqlite3_stmt *st;
    ck_assert_int_eq(sqlite3_open_v2(in_folder("log.db"), &db, SQLITE_OPEN_READONLY, NULL), SQLITE_OK);
    ck_assert_int_eq(sqlite3_prepare_v2(db, "SELECT * FROM log", -1, &st, NULL), SQLITE_OK);
    ck_assert_int_eq(sqlite3_step(st), SQLITE_ROW);
    /* An active reader does not delay the store. */
    wait_persisted(append_range(101, 2000));
    int rows = 1;
    while (sqlite3_step(st) == SQLITE_ROW) rows++;
    ck_assert_int_eq(rows, 100);
    sqlite3_finalize(st);
    sqlite3_close(db);
    ck_assert_str_eq(sql_text("log.db", "SELECT count(*) FROM log"), "2000");
    ck_assert_str_eq(
        sql_text("log.db", "SELECT zxid || ' ' || session || ' ' || cxid || ' ' || time || ' ' || type || ' ' || path"
                           " FROM history WHERE path = '/n20'"),
        "0x14 0x100 7 2023-11-14T22:13:20.123Z create /n20");
    restart();
    assert_log(1, 2000);
    stop();
}

/* --- failing disks --- */

/* Limits the size of this process's files. RLIM_INFINITY removes the limit. */
static void limit_file_size(rlim_t bytes)
{
    struct rlimit limit;
    signal(SIGXFSZ, SIG_IGN);
    ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &limit), 0);
    limit.rlim_cur = bytes < limit.rlim_max ? bytes : limit.rlim_max;
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &limit), 0);
}

TEST(a_failing_write_ends_all_acknowledging)
{
    enum { LIMIT = 300 * 1000 };
    start();
    limit_file_size(LIMIT);
    uint64_t persisted = 0;
    struct store_event e;
    for (int64_t zxid = 1;; zxid++) {
        submit(op_append(zxid));
        e = next_event();
        if (e.type == STORE_FAILED) break;
        persisted = e.ticket;
    }
    ck_assert_ptr_nonnull(strstr(e.error, "log.sqlite"));
    limit_file_size(RLIM_INFINITY);
    append_range((int64_t)persisted + 5, (int64_t)persisted + 10);
    stop();
    /* Each ticket was one record. Exactly these must exist, and possibly the one that failed. */
    start();
    ck_assert_uint_gt(persisted, 10);
    ck_assert(loaded.n == persisted || loaded.n == persisted + 1);
    assert_log(1, (int64_t)loaded.n);
    stop();
}

static void note_truncation(void *has_shrunk, const struct fault_step *step)
{
    if (step->op == FAULT_TRUNCATE) *(atomic_bool *)has_shrunk = true;
}

/* An idle store enlarges its write-ahead log, so that later writes are faster. It returns the space if that fails. */
TEST(a_full_disk_does_not_end_an_idle_store)
{
    enum { LIMIT = 300 * 1000 };
    atomic_bool has_shrunk = false;
    ck_assert(fault_install());
    start();
    limit_file_size(LIMIT);
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true, .observe = note_truncation, .arg = &has_shrunk});
    wait_persisted(append_range(1, 1));
    for (int ms = 0; !atomic_load(&has_shrunk); ms++) {
        ck_assert_int_lt(ms, DEADLINE_MS);
        usleep(1000);
    }
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true});
    wait_persisted(append_range(2, 20));
    limit_file_size(RLIM_INFINITY);
    restart();
    assert_log(1, 20);
    stop();
}

/* --- crashes --- */

static void child_appends(int report)
{
    next_ticket = 1;
    start();
    int64_t zxid = loaded.n > 0 ? loaded.zxids[loaded.n - 1] + 1 : 1;
    int64_t first = zxid;
    for (;;) {
        for (int i = 0; i < 8; i++) submit(op_append(zxid++));
        struct store_event e = next_event();
        if (e.type != STORE_PERSISTED) _exit(1);
        int64_t durable = first + (int64_t)e.ticket - 1;
        if (write(report, &durable, sizeof durable) != sizeof durable) _exit(1);
    }
}

/* Reads the reports of a child process, kills it at a random one, and returns that one. */
static int64_t kill_at_random(pid_t pid, int report, struct rnd *rnd)
{
    int64_t durable = 0, zxid;
    uint64_t reports = 1 + rnd_below(rnd, 40), n = 0;
    while (read(report, &zxid, sizeof zxid) == sizeof zxid) {
        durable = zxid;
        if (++n == reports) kill(pid, SIGKILL);
    }
    int status;
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
    return durable;
}

TEST(a_crash_loses_nothing_that_was_persisted)
{
    enum { CRASHES = 12 };
    struct rnd rnd = {(uint64_t)getpid()};
    for (int crash = 0; crash < CRASHES; crash++) {
        int report[2];
        ck_assert_int_eq(pipe(report), 0);
        pid_t pid = fork();
        ck_assert_int_ge(pid, 0);
        if (pid == 0) {
            close(report[0]);
            child_appends(report[1]);
        }
        close(report[1]);
        int64_t durable = kill_at_random(pid, report[0], &rnd);
        close(report[0]);
        ck_assert_int_gt(durable, 0);
        open_and_load();
        ck_assert_int_ge(loaded.n, durable);
        assert_log(1, (int64_t)loaded.n);
        store_close(store);
        store = NULL;
    }
}

TEST(the_ops_of_one_call_are_there_together_or_not_at_all)
{
    /* The last op of the call cannot be written, so the previous ones must be missing as well. */
    start();
    wait_persisted(append_range(1, 3));
    struct disk_op first = op_append(4);
    struct disk_op epochs = {.type = DISK_EPOCHS, .ticket = next_ticket++, .accepted_epoch = 9, .current_epoch = 9};
    struct disk_op ops[] = {first, epochs, op_append(2)};
    store_submit(store, ops, 3);
    wait_event(STORE_FAILED);
    restart();
    assert_log(1, 3);
    ck_assert_int_eq(loaded.epochs.accepted, -1);
    stop();
}

/* --- locks and permissions --- */

TEST(a_second_open_is_refused)
{
    start();
    ck_assert_ptr_null(try_open());
    assert_error_has(folder);
    assert_error_has("in use by another server");
    ck_assert_int_ge(fcntl(STDIN_FILENO, F_GETFD), 0);
    stop();
    open_and_load();
}

TEST(a_shared_log_folder_is_refused)
{
    char *data1 = xasprintf("%s/data1", folder), *data2 = xasprintf("%s/a/b/data2", folder),
         *log = xasprintf("%s/log", folder);
    struct store *first = store_open(&(struct store_config){.data_dir = data1, .data_log_dir = log}, &why);
    ck_assert_msg(first, "%s", why);
    ck_assert_ptr_null(store_open(&(struct store_config){.data_dir = data2, .data_log_dir = log}, &why));
    assert_error_has("dataLogDir");
    store_close(first);
    ck_assert(exists("log/log.db"));
    ck_assert(!exists("data1/log.db"));
    free(data1);
    free(data2);
    free(log);
}

TEST(a_lock_ends_with_its_process)
{
    int report[2];
    ck_assert_int_eq(pipe(report), 0);
    pid_t pid = fork();
    if (pid == 0) {
        close(report[0]);
        child_appends(report[1]);
    }
    close(report[1]);
    int64_t zxid;
    ck_assert_int_eq(read(report[0], &zxid, sizeof zxid), sizeof zxid);
    ck_assert_ptr_null(try_open());
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
    close(report[0]);
    open_and_load();
}

TEST(a_file_is_no_folder)
{
    write_file("file", 0, "x", 1);
    char *path = xasprintf("%s/file", folder), *below = xasprintf("%s/file/data", folder);
    ck_assert_ptr_null(store_open(&(struct store_config){.data_dir = path, .data_log_dir = folder}, &why));
    assert_error_has("is not a folder");
    ck_assert_ptr_null(store_open(&(struct store_config){.data_dir = folder, .data_log_dir = below}, &why));
    assert_error_has("cannot be created");
    free(path);
    free(below);
}

TEST_IF(an_unwritable_folder_is_refused, process_can_drop_privileges(), KEEPS_PRIVILEGES)
{
    uid_t user = geteuid();
    ck_assert_int_eq(chmod(folder, 0555), 0);
    ck_assert(privileges_drop());
    struct store *opened = try_open();
    ck_assert(privileges_restore(user));

    ck_assert_ptr_null(opened);
    assert_error_has("not readable and writable");
    ck_assert_int_eq(chmod(folder, 0755), 0);
}

TEST(what_is_no_database_is_refused)
{
    char junk[8192];
    memset(junk, 'x', sizeof junk);
    write_file("log.db", 0, junk, sizeof junk);
    ck_assert_ptr_null(try_open());
    assert_error_has("log.db");
    assert_error_has("not a database");
    assert_error_has("damaged");
}

TEST(someone_elses_database_is_refused)
{
    sql("log.db", "CREATE TABLE t(x)");
    ck_assert_ptr_null(try_open());
    assert_error_has("no such table");
    assert_error_has("not a database of this server");
}

TEST(a_newer_format_is_refused)
{
    open_and_load();
    store_close(store);
    store = NULL;
    sql("log.db", "UPDATE meta SET value = 99 WHERE key = 'format'");
    ck_assert_ptr_null(try_open());
    assert_error_has("format 99");
}

TEST(a_damaged_log_is_refused)
{
    start();
    wait_persisted(append_range(1, 2000));
    stop();
    char junk[4096];
    memset(junk, 'x', sizeof junk);
    struct stat st;
    ck_assert_int_eq(stat(in_folder("log.db"), &st), 0);
    /* The first pages, with the tables and meta, stay intact. */
    for (size_t at = 5 * 4096; at < (size_t)st.st_size; at += 4096) write_file("log.db", at, junk, sizeof junk);
    store = try_open();
    if (store) ck_assert_int_eq(try_load(), -1);
    assert_error_has("log.sqlite");
    assert_error_has("damaged");
    ck_assert_ptr_null(strchr(why, '\n'));
}

/* Changes a bit after the first occurrence of these words in the file. */
static void flip_bit(const char *name, const char *words)
{
    struct stat st;
    ck_assert_int_eq(stat(in_folder(name), &st), 0);
    size_t size = (size_t)st.st_size, at = 0, len = strlen(words);
    char *all = xmalloc(size);
    int fd = open(in_folder(name), O_RDONLY);
    ck_assert_int_eq(read(fd, all, size), st.st_size);
    close(fd);
    while (at + len < size && memcmp(all + at, words, len) != 0) at++;
    ck_assert_uint_lt(at + len, size);
    char flipped = (char)(all[at + len - 1] ^ 1);
    write_file(name, at + len - 1, &flipped, 1);
    free(all);
}

TEST_LOOP(a_damaged_row_is_named, 0, 6)
{
    static const char *const ways[] = {
        "UPDATE log SET record = (SELECT record FROM log WHERE zxid = 701) WHERE zxid = 700",
        "DELETE FROM log WHERE zxid = 700; UPDATE log SET zxid = 700 WHERE zxid = 1000",
        "UPDATE log SET sum = sum + 1 WHERE zxid = 700",
        "UPDATE log SET sum = NULL WHERE zxid = 700",
        "UPDATE log SET record = x'' WHERE zxid = 700",
    };
    start();
    wait_persisted(append_range(1, 1000));
    stop();
    if (_i < 5)
        sql("log.db", ways[_i]);
    else
        flip_bit("log.db", "data of 700");
    ck_assert_ptr_null(try_open());
    assert_error_has("intact zxid is 0x2bb");
    assert_error_has("log.sqlite");
    assert_error_has("table log, zxid 0x2bc");
    assert_error_has("docs/reference/storage.md");
}

/* A log without checksums, like those of older servers. */
TEST(a_log_without_sums_is_brought_up_to_date)
{
    start();
    wait_persisted(append_range(1, 100));
    stop();
    sql("log.db", "ALTER TABLE log DROP COLUMN sum; DELETE FROM meta WHERE key = 'unsummed';"
                  "UPDATE meta SET value = 1 WHERE key = 'format'");
    start();
    assert_log(1, 100);
    wait_persisted(append_range(101, 200));
    restart();
    assert_log(1, 200);
    stop();
    ck_assert_str_eq(sql_text("log.db", "SELECT value FROM meta WHERE key = 'format'"), "2");
    ck_assert_str_eq(sql_text("log.db", "SELECT count(*) FROM log WHERE sum IS NULL"), "100");
    ck_assert_str_eq(sql_text("log.db", "SELECT size FROM history WHERE path = '/n150'"),
                     sql_text("log.db", "SELECT length(record) FROM log WHERE zxid = 150"));
    sql("log.db", "UPDATE log SET sum = NULL WHERE zxid = 150");
    ck_assert_ptr_null(try_open());
    assert_error_has("zxid 0x96");
}

TEST(a_wal_without_its_log_is_refused)
{
    write_file("log.db-wal", 0, "x", 1);
    ck_assert_ptr_null(try_open());
    assert_error_has("is missing");
    write_file("log.db", 0, "", 0);
    ck_assert_ptr_null(try_open());
    assert_error_has("empty");
}

/* --- snapshots --- */

/* Returns the elements of a snapshot: sessions, ACLs, and znodes with null, empty and long data. */
static struct bytes make_snapshot(int nodes)
{
    struct bytes b = {0};
    bytes_i32(&b, 2);
    snap_session_put(&b, &(struct snap_session){.id = -5, .timeout = 4000});
    snap_session_put(&b, &(struct snap_session){.id = -9, .timeout = 6000});
    struct bytes acl = {0};
    bytes_i32(&acl, 2);
    jute_put_acl_entry(&acl, (struct acl_entry){.perms = PERM_ALL, .who = {SLICE_OF("world"), SLICE_OF("anyone")}});
    jute_put_acl_entry(&acl, (struct acl_entry){.perms = PERM_READ, .who = {SLICE_OF("digest"), SLICE_OF("bob:x")}});
    bytes_i32(&b, 2);
    snap_acl_put(&b, &(struct snap_acl){.id = 7, .acl = vector_trusted(bytes_slice(&acl))});
    snap_acl_put(&b, &(struct snap_acl){.id = 3, .acl = VECTOR_EMPTY});
    bytes_free(&acl);
    uint8_t *big = xcalloc(1, 100000);
    for (int i = 0; i < nodes; i++) {
        char path[32];
        snprintf(path, sizeof path, "/n%d", i);
        struct snap_node n = {.path = i == 0 ? SLICE_OF("") : slice_str(path), .acl = i % 2 == 0 ? ACL_OPEN : 7};
        if (i % 3 == 0) n.data = SLICE_NULL;
        if (i % 3 == 1) n.data = SLICE_OF("");
        if (i % 3 == 2) n.data = slice_of(big, i == 5 ? 100000 : 100);
        n.stat = (struct stored_stat){.czxid = i,
                                      .mzxid = i + 1,
                                      .ctime = 3,
                                      .mtime = 4,
                                      .version = -1,
                                      .cversion = 6,
                                      .aversion = 7,
                                      .ephemeral_owner = INT64_MIN,
                                      .pzxid = INT64_MAX};
        snap_node_put(&b, &n);
    }
    free(big);
    snap_end_put(&b);
    return b;
}

static void submit_snap(enum snap_op_type type, int64_t zxid, struct slice chunk)
{
    struct snap_op op = {.type = type, .zxid = zxid};
    if (type == SNAPOP_CHUNK) op.chunk = buf_new(chunk.p, (size_t)chunk.len);
    store_snapshot(store, &op, 1);
}

/* Splits the elements into chunks of at least `target` bytes, and passes each on request. */
static void write_snapshot(int64_t zxid, struct slice all, size_t target)
{
    submit_snap(SNAPOP_BEGIN, zxid, SLICE_NULL);
    size_t at = 0, from = 0, len = (size_t)all.len;
    enum snap_element expect = SNAP_SESSIONS, is;
    while (at < len) {
        long size = snap_element_next(&expect, &is, all.p + at, len - at);
        ck_assert_int_gt(size, 0);
        at += (size_t)size;
        if (at - from < target && at < len) continue;
        wait_event(STORE_SNAPSHOT_MORE);
        submit_snap(SNAPOP_CHUNK, zxid, slice_of(all.p + from, at - from));
        from = at;
    }
    wait_event(STORE_SNAPSHOT_MORE);
    submit_snap(SNAPOP_END, zxid, SLICE_NULL);
    ck_assert_int_eq(wait_event(STORE_SNAPSHOT_DONE).zxid, zxid);
}

static void write_small_snapshot(int64_t zxid)
{
    struct bytes b = make_snapshot(10);
    write_snapshot(zxid, bytes_slice(&b), 1 << 20);
    bytes_free(&b);
}

TEST_LOOP(a_snapshot_comes_back_as_it_was, 0, 3)
{
    struct bytes b = make_snapshot(5000);
    start();
    append_range(1, 20);
    write_snapshot(15, bytes_slice(&b), (size_t)1 << (_i * 8));
    restart();
    ck_assert_int_eq(loaded.snapshot_zxid, 15);
    ck_assert_uint_gt(loaded.chunks, 3);
    ck_assert(slice_equal(bytes_slice(&b), bytes_slice(&loaded.snapshot)));
    assert_log(16, 20);
    bytes_free(&b);
    ck_assert_str_eq(sql_text("snapshot.f.db", "SELECT count(*) FROM znode WHERE data IS NULL"), "1667");
    ck_assert_str_eq(sql_text("snapshot.f.db", "SELECT count(*) FROM znode WHERE data = x''"), "1667");
    ck_assert_str_eq(sql_text("snapshot.f.db", "SELECT path FROM znode WHERE n = 1"), "/");
    ck_assert_str_eq(sql_text("snapshot.f.db", "SELECT text FROM acl WHERE id = 7"),
                     "world:anyone:cdrwa,digest:bob:x:r");
    ck_assert_str_eq(sql_text("snapshot.f.db", "SELECT timeout FROM session WHERE id = -9"), "6000");
    stop();
}

/* The copy is made before a leader's snapshot replaces the data. It is a complete folder, with which a server could
 * start. */
TEST(everything_stored_can_be_quarantined)
{
    start();
    append_range(1, 5);
    write_small_snapshot(5);
    append_range(6, 8);
    wait_persisted(submit_simple(DISK_KEEP, 0));
    wait_persisted(submit_simple(DISK_TRUNC, 6));
    stop();
    ck_assert_str_eq(sql_text("damaged-1/log.db", "SELECT count(*) FROM log"), "8");
    ck_assert_str_eq(sql_text("log.db", "SELECT count(*) FROM log"), "6");
    ck_assert(exists("damaged-1/snapshot.5.db"));
}

TEST(chunk_and_end_may_come_together)
{
    struct bytes b = make_snapshot(10);
    start();
    submit_snap(SNAPOP_BEGIN, 4, SLICE_NULL);
    wait_event(STORE_SNAPSHOT_MORE);
    struct snap_op ops[] = {{.type = SNAPOP_CHUNK, .chunk = buf_new(b.data, b.len)}, {.type = SNAPOP_END, .zxid = 4}};
    store_snapshot(store, ops, 2);
    wait_event(STORE_SNAPSHOT_DONE);
    struct store_event e;
    ck_assert(!store_poll(store, &e));
    stop();
    bytes_free(&b);
}

TEST(an_unfinished_snapshot_leaves_nothing)
{
    start();
    submit_snap(SNAPOP_BEGIN, 4, SLICE_NULL);
    wait_event(STORE_SNAPSHOT_MORE);
    ck_assert(exists("version-2/snapshot.4.db.tmp"));
    /* Another snapshot begins, so the first is abandoned. */
    submit_snap(SNAPOP_BEGIN, 5, SLICE_NULL);
    wait_event(STORE_SNAPSHOT_MORE);
    ck_assert(!exists("version-2/snapshot.4.db.tmp"));
    stop();
    ck_assert(!exists("version-2/snapshot.5.db.tmp"));
    ck_assert(!exists("version-2/snapshot.5.db"));
    /* Incomplete files after a crash are deleted at the next start. */
    write_file("version-2/snapshot.9.db.tmp", 0, "x", 1);
    start();
    ck_assert(!exists("version-2/snapshot.9.db.tmp"));
    ck_assert_uint_eq(loaded.chunks, 0);
    stop();
}

TEST(a_malformed_snapshot_fails_the_store)
{
    start();
    submit_snap(SNAPOP_BEGIN, 4, SLICE_NULL);
    wait_event(STORE_SNAPSHOT_MORE);
    submit_snap(SNAPOP_CHUNK, 4, SLICE_OF("\xff\xff\xff\xfe"));
    wait_event(STORE_FAILED);
    stop();
    ck_assert(!exists("version-2/snapshot.4.db.tmp"));
}

TEST(a_snapshot_without_its_end_fails_the_store)
{
    struct bytes b = make_snapshot(10);
    start();
    submit_snap(SNAPOP_BEGIN, 4, SLICE_NULL);
    wait_event(STORE_SNAPSHOT_MORE);
    submit_snap(SNAPOP_CHUNK, 4, slice_of(b.data, b.len - 5));
    wait_event(STORE_SNAPSHOT_MORE);
    submit_snap(SNAPOP_END, 4, SLICE_NULL);
    wait_event(STORE_FAILED);
    stop();
    ck_assert(!exists("version-2/snapshot.4.db"));
    bytes_free(&b);
}

TEST(a_snapshot_that_cannot_be_written_fails_the_store)
{
    struct bytes b = make_snapshot(20000);
    start();
    limit_file_size(500 * 1000);
    submit_snap(SNAPOP_BEGIN, 4, SLICE_NULL);
    wait_event(STORE_SNAPSHOT_MORE);
    submit_snap(SNAPOP_CHUNK, 4, bytes_slice(&b));
    submit_snap(SNAPOP_END, 4, SLICE_NULL);
    struct store_event e = wait_event(STORE_FAILED);
    ck_assert_ptr_nonnull(strstr(e.error, "snapshot.4.db.tmp"));
    limit_file_size(RLIM_INFINITY);
    stop();
    ck_assert(!exists("version-2/snapshot.4.db") && !exists("version-2/snapshot.4.db.tmp"));
    bytes_free(&b);
}

/* A snapshot without a checksum of the file, as SQLite writes one, is verified by its rows. */
#define BY_ROWS "; PRAGMA user_version=0"

/* The ways to damage snapshot.5.db. */
enum { DAMAGES = 13 };
static void damage(int way)
{
    char junk[4096];
    memset(junk, 'x', sizeof junk);
    if (way == 0) write_file("version-2/snapshot.5.db", 0, junk, sizeof junk);
    if (way == 1) ck_assert_int_eq(truncate(in_folder("snapshot.5.db"), 3 * 4096), 0);
    if (way == 2) sql("snapshot.5.db", "DELETE FROM znode WHERE n = 3");
    if (way == 3) sql("snapshot.5.db", "UPDATE znode SET data = 'other' WHERE n = 3");
    if (way == 4) sql("snapshot.5.db", "DROP TABLE acl");
    if (way == 5) sql("snapshot.5.db", "UPDATE meta SET value = 6 WHERE key = 'zxid'");
    if (way == 6) ck_assert_int_eq(truncate(in_folder("snapshot.5.db"), 0), 0);
    if (way == 7) sql("snapshot.5.db", "DELETE FROM znode WHERE n = 3" BY_ROWS);
    if (way == 8) sql("snapshot.5.db", "UPDATE znode SET data = 'other' WHERE n = 3" BY_ROWS);
    if (way == 9) sql("snapshot.5.db", "UPDATE znode SET path = 5 WHERE n = 3" BY_ROWS);
    if (way == 10) sql("snapshot.5.db", "DROP TABLE znode" BY_ROWS);
    if (way == 11) sql("snapshot.5.db", "ALTER TABLE znode DROP COLUMN pzxid" BY_ROWS);
    if (way == 12) /* a view without end */
        sql("snapshot.5.db", "DROP TABLE acl; CREATE VIEW acl(id, acl, rowid) AS WITH RECURSIVE"
                             " v(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM v) SELECT i, x'', i FROM v" BY_ROWS);
}

TEST_LOOP(a_damaged_snapshot_falls_back_to_the_one_before, 0, DAMAGES)
{
    start();
    wait_persisted(append_range(1, 10));
    write_small_snapshot(3);
    write_small_snapshot(5);
    stop();
    damage(_i);
    start();
    ck_assert_int_eq(loaded.snapshot_zxid, 3);
    assert_log(4, 10);
    ck_assert(exists("version-2/snapshot.5.db.damaged"));
    ck_assert(!exists("version-2/snapshot.5.db"));
    stop();
}

TEST_LOOP(a_damaged_snapshot_falls_back_to_the_whole_log, 0, DAMAGES)
{
    start();
    wait_persisted(append_range(1, 10));
    write_small_snapshot(5);
    stop();
    damage(_i);
    start();
    ck_assert_int_eq(loaded.snapshot_zxid, -1);
    ck_assert_uint_eq(loaded.chunks, 0);
    assert_log(1, 10);
    stop();
}

TEST_LOOP(a_damaged_snapshot_is_an_error_when_the_log_does_not_reach_back, 0, DAMAGES)
{
    start();
    append_range(1, 10);
    wait_persisted(submit_simple(DISK_BASE, 4));
    write_small_snapshot(3);
    write_small_snapshot(5);
    stop();
    damage(_i);
    ck_assert_ptr_null(try_open());
    assert_error_has("snapshot.5.db");
    ck_assert(exists("version-2/snapshot.5.db"));
}

TEST(a_damaged_snapshot_is_an_error_when_the_log_is_lost)
{
    start();
    wait_persisted(append_range(1, 10));
    write_small_snapshot(3);
    write_small_snapshot(5);
    stop();
    damage(2);
    ck_assert_int_eq(unlink(in_folder("version-2/log.sqlite")), 0);
    ck_assert_ptr_null(try_open());
    assert_error_has("snapshot.5.db");
}

/* Any change of a byte must be detected, unless SQLite does not use the byte. Most changes are in the headers of
 * pages. */
TEST_LOOP(random_damage_is_detected_or_harmless, 0, 4)
{
    enum { PAGE = 4096, CHANGES = 300, FILE_SUM_AT = 60 };
    struct bytes b = make_snapshot(600);
    struct rnd rnd = {(uint64_t)_i};
    int detected = 0;
    start();
    wait_persisted(append_range(1, 10));
    write_snapshot(5, bytes_slice(&b), 1 << 20);
    stop();
    write_file("version-2/snapshot.5.db", FILE_SUM_AT, "\0\0\0\0", 4);
    int fd = open(in_folder("snapshot.5.db"), O_RDWR);
    off_t size = lseek(fd, 0, SEEK_END);
    for (int i = 0; i < CHANGES; i++) {
        uint8_t was, is = (uint8_t)rnd_next(&rnd);
        off_t at = PAGE + (off_t)(rnd_next(&rnd) % (uint64_t)(size - PAGE));
        if (i % 4 != 0) at = at / PAGE * PAGE + (off_t)(rnd_next(&rnd) % 16);
        ck_assert_int_eq(pread(fd, &was, 1, at), 1);
        ck_assert_int_eq(pwrite(fd, &is, 1, at), 1);
        struct store_reader *r = reader_open(folder, folder, &why);
        ck_assert_msg(r, "%s", why);
        bytes_clear(&loaded.snapshot);
        loaded.n = 0;
        const struct store_sink sink = {.arg = &loaded, .snapshot = on_snapshot, .record = on_record};
        ck_assert_msg(reader_load(r, 10, &sink, &why) == 0, "%s", why); /* the log alone is enough */
        bool there = loaded.snapshot.len > 0;
        ck_assert(!there || slice_equal(bytes_slice(&b), bytes_slice(&loaded.snapshot)));
        detected += !there;
        reader_close(r);
        if (i % 8 == 7) ck_assert_int_eq(pwrite(fd, &was, 1, at), 1);
    }
    ck_assert_int_gt(detected, 0);
    close(fd);
    bytes_free(&b);
}

TEST(a_newer_snapshot_format_is_refused)
{
    start();
    append_range(1, 10);
    write_small_snapshot(3);
    write_small_snapshot(5);
    stop();
    sql("snapshot.5.db", "UPDATE meta SET value = 99 WHERE key = 'format'");
    ck_assert_ptr_null(try_open());
    assert_error_has("format 99");
    ck_assert(exists("version-2/snapshot.5.db"));
}

TEST(a_log_without_its_snapshots_is_refused)
{
    start();
    append_range(1, 10);
    wait_persisted(submit_simple(DISK_BASE, 4));
    stop();
    ck_assert_ptr_null(try_open());
    assert_error_has("0x4");
}

TEST(base_drops_what_is_below)
{
    start();
    wait_persisted(append_range(1, 5000));
    write_small_snapshot(4990);
    wait_persisted(submit_simple(DISK_BASE, 4990));
    restart();
    assert_log(4991, 5000);
    wait_persisted(append_range(5001, 5001));
    stop();
    start();
    assert_log(4991, 5001);
    stop();
    ck_assert_str_eq(sql_text("log.db", "SELECT value FROM meta WHERE key = 'base'"), "4990");
}

TEST(a_snapshot_may_outrun_the_log)
{
    start();
    wait_persisted(append_range(1, 10));
    write_small_snapshot(5);
    write_small_snapshot(15);
    restart();
    ck_assert_int_eq(loaded.snapshot_zxid, 15);
    ck_assert_uint_eq(loaded.n, 0);
    wait_persisted(append_range(16, 20));
    restart();
    ck_assert_int_eq(loaded.snapshot_zxid, 15);
    assert_log(16, 20);
    stop();
    /* Without that snapshot there is a gap from 11 to 15, which must be detected. */
    ck_assert_int_eq(unlink(in_folder("version-2/snapshot.f.db")), 0);
    ck_assert_ptr_null(try_open());
    assert_error_has("0xf");
}

TEST(trunc_takes_newer_snapshots_along)
{
    start();
    append_range(1, 20);
    write_small_snapshot(5);
    write_small_snapshot(15);
    submit_simple(DISK_TRUNC, 10);
    wait_persisted(submit(op_append(zxid_make(2, 1))));
    ck_assert(!exists("version-2/snapshot.f.db"));
    restart();
    ck_assert_int_eq(loaded.snapshot_zxid, 5);
    ck_assert_uint_eq(loaded.n, 6);
    ck_assert_int_eq(loaded.zxids[5], zxid_make(2, 1));
    stop();
}

TEST(an_interrupted_trunc_is_finished_at_open)
{
    start();
    append_range(1, 20);
    write_small_snapshot(5);
    write_small_snapshot(15);
    stop();
    /* The state after a crash between the commit and the deletion. */
    sql("log.db", "DELETE FROM log WHERE zxid > 10;"
                  "REPLACE INTO meta VALUES('committed', 10), ('voided_above', 10), ('voided_upto', 15)");
    start();
    ck_assert(!exists("version-2/snapshot.f.db"));
    ck_assert_int_eq(loaded.snapshot_zxid, 5);
    assert_log(6, 10);
    stop();
    ck_assert_str_eq(sql_text("log.db", "SELECT value FROM meta WHERE key = 'voided_upto'"), "-1");
}

TEST(a_snapshot_from_a_leader_replaces_a_diverged_log)
{
    start();
    append_range(1, 20);
    write_small_snapshot(15);
    write_small_snapshot(12);
    /* All ops are in one call, which is atomic. */
    uint64_t ticket = next_ticket;
    struct disk_op ops[] = {{.type = DISK_TRUNC, .ticket = ticket, .zxid = 12},
                            {.type = DISK_BASE, .ticket = ticket + 1, .zxid = 12}};
    next_ticket += 2;
    store_submit(store, ops, 2);
    wait_persisted(submit(op_append(zxid_make(3, 1))));
    restart();
    ck_assert_int_eq(loaded.snapshot_zxid, 12);
    ck_assert_uint_eq(loaded.n, 1);
    ck_assert_int_eq(loaded.zxids[0], zxid_make(3, 1));
    stop();
}

/* The log thread starts late here, as after an fsync that stalls. A learner installs two snapshots of its leader in
 * that time. */
TEST(a_late_truncation_spares_the_snapshots_that_follow_it)
{
    struct bytes b = make_snapshot(10);
    start();
    write_small_snapshot(10);
    stop();
    open_and_load();
    submit_simple(DISK_TRUNC, 10);
    submit_simple(DISK_BASE, 10);
    submit_snap(SNAPOP_BEGIN, 20, SLICE_NULL);
    submit_snap(SNAPOP_CHUNK, 20, bytes_slice(&b));
    submit_snap(SNAPOP_END, 20, SLICE_NULL);

    /* A correct store reports nothing until its log thread runs, so the wait has to end by itself. */
    struct store_event e = {0};
    for (int ms = 0; ms < 300 && e.type != STORE_SNAPSHOT_DONE; ms++) {
        if (!store_poll(store, &e)) poll(NULL, 0, 1);
    }
    ck_assert_int_eq(pipe(wakes), 0);
    store_start(store, wake, &wakes[1]);
    while (e.type != STORE_SNAPSHOT_DONE) e = next_event();
    submit_simple(DISK_TRUNC, 20);
    wait_persisted(submit_simple(DISK_BASE, 20));
    restart();
    ck_assert_int_eq(loaded.snapshot_zxid, 20);
    stop();
    bytes_free(&b);
}

TEST(purge_keeps_the_newest)
{
    start();
    wait_persisted(append_range(1, 3000));
    for (int64_t zxid = 500; zxid <= 2500; zxid += 500) write_small_snapshot(zxid);
    store_purge(store, 2);
    stop();
    ck_assert(!exists("version-2/snapshot.1f4.db") && !exists("version-2/snapshot.3e8.db") &&
              !exists("version-2/snapshot.5dc.db"));
    ck_assert(exists("version-2/snapshot.7d0.db") && exists("version-2/snapshot.9c4.db"));
    /* This also works between loading and starting. Unneeded rows are deleted eventually. */
    open_and_load();
    store_purge(store, 1);
    ck_assert_int_eq(loaded.snapshot_zxid, 2500);
    store_close(store);
    start();
    assert_log(2501, 3000);
    for (int number = 0; number < 10; number++) wait_persisted(append_range(3001 + number, 3001 + number));
    stop();
    ck_assert_str_eq(sql_text("log.db", "SELECT min(zxid) FROM log"), "2501");
    ck_assert(!exists("version-2/snapshot.7d0.db"));
}

/* A learner can leave its leader while it writes the leader's snapshot. The next leader's TRUNC then deletes it. */
TEST_LOOP(purge_does_not_rely_on_a_snapshot_beyond_the_log, 0, 2)
{
    start();
    wait_persisted(append_range(1, 10));
    if (_i) write_small_snapshot(5);
    write_small_snapshot(20);
    store_purge(store, 1);

    /* The log thread purges after the commit of this batch at the latest, and before it takes the next one. */
    wait_persisted(append_range(11, 11));
    wait_persisted(submit_simple(DISK_TRUNC, 8));
    restart();
    ck_assert_int_eq(loaded.snapshot_zxid, _i ? 5 : -1);
    assert_log(_i ? 6 : 1, 8);
    stop();
}

/* After a majority has lost its data, the leader's snapshot can be older than all of this server. The truncation that
 * installs it deletes the others. */
TEST(purge_keeps_a_snapshot_that_is_being_installed)
{
    start();
    wait_persisted(append_range(1, 10));
    write_small_snapshot(7);
    write_small_snapshot(8);
    write_small_snapshot(3);
    store_purge(store, 1);

    wait_persisted(append_range(11, 11)); /* the purge precedes the next batch */
    wait_persisted(submit_simple(DISK_TRUNC, 3));
    wait_persisted(submit_simple(DISK_BASE, 3));
    restart();
    ck_assert_int_eq(loaded.snapshot_zxid, 3);
    stop();
}

TEST(log_and_snapshot_go_on_together)
{
    struct bytes b = make_snapshot(20000);
    start();
    submit_snap(SNAPOP_BEGIN, 1, SLICE_NULL);
    int64_t zxid = 1;
    bool done = false, given = false;
    uint64_t last = 0;
    while (!done) {
        for (int i = 0; i < 20; i++) last = submit(op_append(zxid++));
        struct store_event e = next_event();
        ck_assert_msg(e.type != STORE_FAILED, "%s", e.error);
        done = e.type == STORE_SNAPSHOT_DONE;
        if (e.type != STORE_SNAPSHOT_MORE) continue;
        if (!given)
            submit_snap(SNAPOP_CHUNK, 1, bytes_slice(&b));
        else
            submit_snap(SNAPOP_END, 1, SLICE_NULL);
        given = true;
    }
    wait_persisted(last + 1 == next_ticket ? append_range(zxid, zxid) : 0);
    restart();
    ck_assert(slice_equal(bytes_slice(&b), bytes_slice(&loaded.snapshot)));
    assert_log(2, zxid);
    stop();
    bytes_free(&b);
}

/* --- each kind of disk operation fails once --- */

/* Waits for an event of this type. Returns false if the store failed. */
static bool told(enum store_event_type type, uint64_t ticket)
{
    for (;;) {
        struct store_event e = next_event();
        if (e.type == STORE_FAILED) return false;
        if (e.type == type && e.ticket >= ticket) return true;
    }
}

/* Appends the records 1 to 8, writes a snapshot at 8, and truncates to 6. *least is the zxid up to which records must
 * exist after a failure. */
static bool small_workload(int64_t *least)
{
    struct bytes b = make_snapshot(10);
    bool good = true;
    for (int64_t zxid = 1; zxid <= 8 && good; zxid++) {
        good = told(STORE_PERSISTED, submit(op_append(zxid)));
        if (good) *least = zxid;
    }
    if (good) submit_snap(SNAPOP_BEGIN, 8, SLICE_NULL);
    good = good && told(STORE_SNAPSHOT_MORE, 0);
    if (good) submit_snap(SNAPOP_CHUNK, 8, bytes_slice(&b));
    good = good && told(STORE_SNAPSHOT_MORE, 0);
    if (good) submit_snap(SNAPOP_END, 8, SLICE_NULL);
    good = good && told(STORE_SNAPSHOT_DONE, 0);
    if (good) *least = 6;
    good = good && told(STORE_PERSISTED, submit_simple(DISK_TRUNC, 6));
    bytes_free(&b);
    return good;
}

/* Runs the workload on a disk with this fault, then opens the folder on a disk without faults. Returns true if the
 * workload had no failure. */
static bool survives(const struct fault_plan *plan)
{
    static const struct fault_plan good = {.room = -1, .no_sync = true};
    int64_t least = 0;
    ck_assert_int_eq(mkdir(in_folder("faults"), 0755), 0);
    char *path = xasprintf("%s/faults", folder);
    const struct store_config config = {.data_dir = path, .data_log_dir = path};
    const struct store_sink sink = {.arg = &loaded, .snapshot = on_snapshot, .record = on_record};
    next_ticket = 1;
    free(why);
    why = NULL;
    fault_set(plan);
    store = store_open(&config, &why);
    bool passed = store && store_load(store, &sink, &loaded.epochs, &why) == 0;
    ck_assert(passed || why);
    bool started = passed;
    if (started) {
        ck_assert_int_eq(pipe(wakes), 0);
        store_start(store, wake, &wakes[1]);
        passed = small_workload(&least);
    }
    store_close(store);
    if (started) {
        close(wakes[0]);
        close(wakes[1]);
    }
    fault_set(&good);
    loaded.n = 0;
    bytes_clear(&loaded.snapshot);
    bytes_clear(&loaded.records);
    loaded.snapshot_zxid = 0;
    store = store_open(&config, &why);
    ck_assert_msg(store, "%s", why);
    ck_assert_msg(store_load(store, &sink, &loaded.epochs, &why) == 0, "%s", why);
    int64_t last = loaded.n > 0 ? loaded.zxids[loaded.n - 1] : loaded.snapshot_zxid;
    ck_assert_msg(last >= least && last <= 8, "%" PRId64 " of %" PRId64, last, least);
    if (passed) ck_assert_int_eq(last, 6);
    store_close(store);
    store = NULL;
    remove_tree(path);
    free(path);
    return passed;
}

TEST_LOOP(any_failing_step_is_told_and_nothing_is_lost, 0, FAULT_OPS)
{
    enum { STEPS = 60 };
    int failures = 0;
    ck_assert(fault_install());
    for (int n = 1; n <= STEPS; n++) {
        for (int once = 0; once < 2; once++) {
            struct fault_plan plan = {.room = -1, .no_sync = true, .fail_once = once != 0};
            plan.fail_at[_i] = n;
            if (!survives(&plan)) failures++;
        }
    }
    /* The store does not depend on truncating or deleting files. */
    bool needed = _i != FAULT_TRUNCATE && _i != FAULT_DELETE;
    if (needed) ck_assert_int_gt(failures, 1);
}

TEST(a_disk_may_be_full_at_any_byte)
{
    enum { STEP = 3000 };
    ck_assert(fault_install());
    int failures = 0;
    for (int64_t room = 0;; room += STEP, failures++) {
        struct fault_plan plan = {.room = room, .no_sync = true};
        if (survives(&plan)) break;
    }
    ck_assert_int_gt(failures, 10);
}

static void note_largest(void *arg, const struct fault_step *step)
{
    size_t *largest = arg;
    bool of_wal = step->path && strstr(step->path, "log.sqlite-wal");
    if (step->op == FAULT_WRITE && of_wal && step->len > *largest) *largest = step->len;
}

TEST(the_pages_of_a_commit_are_written_together)
{
    enum { MANY = 2000, PAGES = 20 };
    static struct disk_op ops[MANY];
    size_t largest = 0;
    ck_assert(fault_install());
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true, .observe = note_largest, .arg = &largest});
    start();
    for (int i = 0; i < MANY; i++) ops[i] = op_append(i + 1);
    store_submit(store, ops, MANY);
    wait_persisted(ops[MANY - 1].ticket);
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true});
    ck_assert_uint_gt(largest, (size_t)PAGES * 4096);
    restart();
    assert_log(1, MANY);
    stop();
}

/* The number of pages in the write-ahead log at each restart of the log. */
struct rounds {
    int64_t upto;
    int n, longest, shortest;
};

static void note_round(void *arg, const struct fault_step *step)
{
    struct rounds *r = arg;
    if (step->op != FAULT_WRITE || !step->path || !strstr(step->path, "log.sqlite-wal")) return;
    int pages = (int)(r->upto / 4096);
    if (step->at == 0 && pages > 0) {
        if (r->n == 0 || pages < r->shortest) r->shortest = pages;
        if (r->n == 0 || pages > r->longest) r->longest = pages;
        r->n++;
        r->upto = 0;
    }
    if (step->at + (int64_t)step->len > r->upto) r->upto = step->at + (int64_t)step->len;
}

TEST(members_that_write_the_same_do_not_checkpoint_together)
{
    enum { ROUNDS = 8, LEAST = 20, SPREAD = 400, FEW = 10 };
    struct rounds r = {0};
    tuning = &(const struct store_tuning){.checkpoint_idle = 10000,
                                          .checkpoint_now = LEAST,
                                          .checkpoint_spread = SPREAD,
                                          .wal_most = 10000,
                                          .idle_ms = 10000};
    ck_assert(fault_install());
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true, .observe = note_round, .arg = &r});
    start();
    for (int64_t zxid = 1; r.n < ROUNDS; zxid++) wait_persisted(submit(op_append(zxid)));
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true});
    ck_assert_int_gt(r.longest, r.shortest + FEW);
    ck_assert_int_ge(r.shortest, LEAST);
    ck_assert_int_le(r.longest, LEAST + SPREAD + FEW);
    stop();
}

UNIT("store")
