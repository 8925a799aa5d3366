/* A failed sync must not lose acknowledged transactions. After an error in any sync, the store is restarted and
 * continues, and then there is a power failure. The tests also check that long-running readers of log.db do not make it
 * grow without limit, and keep their data. */
#include <poll.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "faults/disk/disk.h"
#include "os/files/folder.h"
#include "store/faults.h"
#include "store/reader.h"
#include "store/store.h"
#include "tests/lib/disk_model.h"
#include "tests/lib/unit.h"

enum { DEADLINE_MS = 60 * 1000, CHECK_SECONDS = 120, ROW = 2000, PAGE = 4096 };

static const struct store_tuning tuning = {.checkpoint_idle = 40,
                                           .checkpoint_now = 60,
                                           .checkpoint_retry = 20,
                                           .wal_most = 100,
                                           .idle_ms = 1,
                                           .prefill = 64 * 1024};
static char data_dir[64], folder[80] /* its version-2 */, *why, *remark;
static struct journal journal;
static struct store *store;
static int wakes[2];
static uint64_t next_ticket;
static int64_t last, loaded; /* zxids */
static bool relaxed;         /* each test has its own process */

static void plan(const char *only, int64_t nth_sync)
{
    struct fault_plan p = {.room = -1, .no_sync = true, .fail_once = true, .only = only};
    p.fail_at[FAULT_SYNC] = nth_sync;
    p.observe = journal_observe;
    p.arg = &journal;
    fault_set(&p);
}

static void make_folder(void)
{
    strcpy(data_dir, access("/dev/shm", W_OK) == 0 ? "/dev/shm/disk_error.XXXXXX" : "/tmp/disk_error.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(data_dir));
    snprintf(folder, sizeof folder, "%s/version-2", data_dir);
    ck_assert(fault_install());
    ck_assert_int_eq(pipe(wakes), 0);
    next_ticket = 1;
    last = 0;
    plan(NULL, 0);
}

static void remove_folder(void)
{
    store_close(store);
    store = NULL;
    remove_tree(data_dir);
    journal_free(&journal);
}

static void on_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    (void)arg;
    (void)committed;
    ck_assert_int_eq(record.len, ROW);
    ck_assert_int_eq(zxid, loaded + 1);
    loaded = zxid;
}

static void wake(void *arg)
{
    (void)arg;
    ck_assert_int_eq(write(wakes[1], "", 1), 1);
}

/* Starts the store. All records that were reported as persisted must exist, without a gap. */
static void start(void)
{
    const struct store_sink sink = {.record = on_record};
    struct store_epochs epochs;
    store = store_open(
        &(struct store_config){.data_dir = data_dir, .data_log_dir = data_dir, .tuning = &tuning, .relaxed = relaxed},
        &why);
    ck_assert_msg(store, "%s", why);
    loaded = 0;
    ck_assert_msg(store_load(store, &sink, &epochs, &why) == 0, "%s", why);
    ck_assert_int_ge(loaded, last);
    last = loaded;
    store_start(store, wake, NULL);
}

static void stop(void)
{
    store_close(store);
    store = NULL;
}

/* Waits until the ticket is persisted. Returns false if the store fails. UINT64_MAX means that it must fail. */
static bool persisted(uint64_t ticket)
{
    for (;;) {
        for (struct store_event e; store_poll(store, &e);) {
            char **to = e.type == STORE_REMARK ? &remark : e.type == STORE_FAILED ? &why : NULL;
            if (to) fail_with(to, "%s", e.error);
            if (e.type == STORE_FAILED) return false;
            if (e.type == STORE_PERSISTED && e.ticket >= ticket) return true;
        }
        struct pollfd p = {.fd = wakes[0], .events = POLLIN};
        char drain[256];
        ck_assert_msg(poll(&p, 1, DEADLINE_MS) == 1, "the store says nothing");
        ck_assert_int_gt(read(wakes[0], drain, sizeof drain), 0);
    }
}

static bool append(int64_t n)
{
    static const uint8_t row[ROW];
    for (; n > 0; n--) {
        uint64_t ticket = next_ticket++;
        struct disk_op op = {.type = DISK_APPEND, .ticket = ticket, .zxid = last + 1, .record = buf_new(row, ROW)};
        store_submit(store, &op, 1);
        if (!persisted(ticket)) return false;
        last++;
    }
    return true;
}

/* Simulates a power failure after the process has ended: only the data on the disk remain. */
static void lose_power(void)
{
    struct disk_model *m = disk_model_new();
    struct rnd rnd = {1};
    size_t until = journal_length(&journal);
    stop();
    for (size_t i = 0; i < until; i++) disk_model_apply(m, &journal.steps[i]);
    disk_model_lose_power(m, LOSS_ALL, &rnd, folder);
    disk_model_free(m);
}

static int64_t size_of(const char *name)
{
    struct stat st;
    char *path = xasprintf("%s/%s", folder, name);
    int64_t size = stat(path, &st) == 0 ? st.st_size : -1;
    free(path);
    return size;
}

/* --- failed syncs --- */

/* Restarts the store after an error, appends n records, and simulates a power failure. start() then checks for lost
 * records. */
static void go_on_and_lose_power(int64_t n)
{
    stop();
    start();
    ck_assert(append(n));
    lose_power();
    start();
}

CASE("disk_error", make_folder, remove_folder)

TEST(in_a_commit)
{
    start();
    ck_assert(append(5));
    plan("log.sqlite-wal", 1);
    ck_assert(!append(1));
    ck_assert_ptr_nonnull(strstr(why, "log.sqlite"));
    go_on_and_lose_power(3);
}

TEST(while_the_log_is_made_larger)
{
    start();
    /* The first two syncs belong to the commit: header and frames. */
    plan("log.sqlite-wal", 3);
    bool went_well = append(1) && persisted(UINT64_MAX);
    ck_assert(!went_well);
    ck_assert_ptr_nonnull(strstr(why, "log.sqlite"));
    go_on_and_lose_power(22);
}

TEST_LOOP(in_a_checkpoint, 0, 50)
{
    start();
    plan("log.sqlite", 1);
    while (append(1)) continue;
    ck_assert_ptr_nonnull(strstr(why, "cannot checkpoint"));
    /* The result must be the same after any further operations and restarts. */
    for (int again = 0; again < 3; again++) {
        stop();
        start();
        ck_assert(append(_i));
    }
    lose_power();
    start();
    ck_assert(append(100));
}

TEST_LOOP(at_the_close, 0, 3)
{
    start();
    ck_assert(append(10));
    plan("log.sqlite", 1);
    stop();
    ck_assert_int_gt(size_of("log.sqlite-wal"), 0);
    start();
    ck_assert(append(_i));
    lose_power();
    start();
}

/* Fails the sync of a commit, which a relaxed store skips, or the one that it makes when the write-ahead log starts
 * again. */
TEST_LOOP(of_a_store_that_forgoes_most_syncs, 0, 40)
{
    relaxed = true;
    start();
    plan("log.sqlite-wal", 1 + _i);
    while (append(1)) continue;
    go_on_and_lose_power(3);
}

TEST(and_then_the_disk_is_full)
{
    start();
    ck_assert(append(20));
    plan("log.sqlite-wal", 1);
    ck_assert(!append(1));
    stop();
    fault_set(&(struct fault_plan){.room = PAGE, .no_sync = true, .observe = journal_observe, .arg = &journal});
    ck_assert_ptr_null(
        store_open(&(struct store_config){.data_dir = data_dir, .data_log_dir = data_dir, .tuning = &tuning}, &why));
    ck_assert_msg(strstr(why, "the disk is full: free space"), "%s", why);
    plan(NULL, 0);
    start();
    ck_assert(append(1));
    lose_power();
    start();
}

/* Opens log.db like the sqlite3 shell, which moves the write-ahead log into log.db if it closes last. */
static sqlite3 *open_shell(void)
{
    sqlite3 *db;
    char *path = xasprintf("%s/log.sqlite", folder);
    ck_assert_int_eq(sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, disk_vfs()), SQLITE_OK);
    free(path);
    return db;
}

static int count(sqlite3 *db)
{
    sqlite3_stmt *st;
    ck_assert_msg(sqlite3_prepare_v2(db, "SELECT count(*) FROM log", -1, &st, NULL) == SQLITE_OK, "%s",
                  sqlite3_errmsg(db));
    ck_assert_int_eq(sqlite3_step(st), SQLITE_ROW);
    int n = sqlite3_column_int(st, 0);
    sqlite3_finalize(st);
    return n;
}

TEST_LOOP(and_then_someone_looks, 0, 2)
{
    start();
    plan(_i == 0 ? "log.sqlite" : "log.sqlite-wal", _i == 0 ? 1 : 9);
    while (append(1)) continue;
    stop();
    sqlite3 *shell = open_shell();
    ck_assert_int_ge(count(shell), (int)last);
    sqlite3_close(shell);
    ck_assert_int_eq(size_of("log.sqlite-wal"), -1);
    start();
    ck_assert(append(3));
    lose_power();
    start();
    ck_assert(append(100));
}

/* --- long-running readers --- */

TEST(a_reader_that_stays_does_not_let_the_log_grow)
{
    enum { ROWS = 2000 };
    start();
    ck_assert(append(10));
    sqlite3 *shell = open_shell();
    ck_assert_int_eq(sqlite3_exec(shell, "BEGIN", NULL, NULL, NULL), SQLITE_OK);
    ck_assert_int_eq(count(shell), 10);
    struct store_reader *follower = reader_open(data_dir, data_dir, &why);
    ck_assert_msg(follower, "%s", why);
    reader_rest(follower);
    int64_t most = 0;
    for (int i = 0; i < ROWS; i++) {
        ck_assert(append(1));
        if (size_of("log.sqlite-wal") > most) most = size_of("log.sqlite-wal");
    }
    ck_assert_msg(strstr(remark, "long-running read"), "%s", remark);
    ck_assert_int_lt(most, 400 * PAGE);
    /* The old reader keeps its data, and a new reader sees all of them. */
    ck_assert_int_eq(count(shell), 10);
    sqlite3 *other = open_shell();
    ck_assert_int_eq(count(other), ROWS + 10);
    sqlite3_close(other);
    ck_assert_int_eq(reader_refresh(follower, &why), 0);
    ck_assert_int_eq(reader_extent(follower)->last, ROWS + 10);
    reader_close(follower);
    ck_assert_int_eq(sqlite3_exec(shell, "END", NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(shell);
    ck_assert(append(1));
    lose_power();
    start();
    ck_assert(append(1));
}

TEST_LOOP(a_shell_that_outlives_the_store_takes_nothing_away, 0, 2)
{
    int ready[2];
    char byte;
    ck_assert_int_eq(pipe(ready), 0);
    pid_t pid = fork();
    if (pid == 0) {
        start();
        if (!append(30) || write(ready[1], "", 1) != 1) _exit(1);
        for (;;) append(1);
    }
    ck_assert_int_eq(read(ready[0], &byte, 1), 1);
    sqlite3 *shell = open_shell();
    ck_assert_int_ge(count(shell), 30);
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
    last = 30;
    start();
    ck_assert(append(5));
    /* The reader closes before or after the store. Closing last would also delete the write-ahead log. */
    if (_i == 0) sqlite3_close(shell);
    ck_assert(append(5));
    stop();
    if (_i == 1) sqlite3_close(shell);
    start();
    close(ready[0]);
    close(ready[1]);
}

UNIT("disk_error")
