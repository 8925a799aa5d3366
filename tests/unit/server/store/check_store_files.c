/* Tests of the folders, locks and snapshot files of the store. */
#include <fcntl.h>
#include <pthread.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <time.h>

#include "tests/lib/store_folder.h"

CASE("folders", setup, teardown)

TEST(missing_folders_are_made_durably)
{
    ck_works(dir_make("dataDir", "a/b/c//", &why));
    ck_assert_str_eq(files(), "a/b/c");
    ck_assert_str_eq(steps_from("sync"), "sync a/../., sync a/b/../., sync a/b/c///../.");
    put_file("a", "file", SLICE_OF(""));
    ck_fails(dir_make("dataDir", "a/file", &why) == -1, "dataDir");
    ck_fails(dir_make("dataDir", "a/file/below", &why) == -1, "below");
    ck_fails(dir_sync("missing", &why) == -1, "missing");
    ck_fails(dir_lock("dataDir", "missing", &why) == -1, "missing/lock");
    ck_assert(dir_same("a", "a/b/..") && !dir_same("a", "a/b") && !dir_same("a", "x") && !dir_same("x", "x"));
}

/* A process has created the folders, and was killed before it synced them. */
TEST(an_empty_folder_is_made_durable)
{
    ck_assert(mkdir("a", 0755) == 0 && mkdir("b", 0755) == 0);
    ck_works(dir_make("dataDir", "a", &why) || dir_make("dataDir", "b/c", &why) || dir_make("dataDir", "b", &why));
    ck_assert_str_eq(steps_from("sync"), "sync a/../., sync b/../., sync b/c/../.");
}

static int make_deep_folder(void)
{
    return dir_make("dataDir", "a/b/c", &why);
}

TEST(a_folder_that_is_not_durable_is_an_error)
{
    fail_each(FAULT_SYNC_DIR, nothing, make_deep_folder, nothing);
}

TEST(the_remedy_follows_the_error)
{
    ck_fails(dir_failed(&why, ENOSPC, "%s", "lock") == -1, "lock: No space left on device; free space");
    ck_fails(dir_failed(&why, EACCES, "%s", "lock") == -1, "writable");
    ck_works(dir_make("dataDir", "data/lock", &why));
    ck_fails(dir_lock("dataDir", "data", &why) == -1, "rename that folder");

    plan(FAULT_RENAME, 1);
    ck_fails(dir_move("data/lock", "data/other", &why) == -1, "check the disk");
}

TEST(a_lock_names_its_process)
{
    char pid[32], found[64] = "";
    put_file(data, "lock", SLICE_OF("a former, longer content\n"));
    int lock = dir_lock("dataDir", data, &why);
    ck_assert_int_gt(pread(lock, found, sizeof found - 1, 0), 0);
    snprintf(pid, sizeof pid, "%ld\n", (long)getpid());
    ck_assert_str_eq(found, pid);

    /* The number in the file could come from another PID namespace. */
    ck_fails(dir_lock("dataDir", data, &why) == -1, "another server;");
    close(lock);
}

static void *close_soon(void *fd)
{
    nanosleep(&(struct timespec){.tv_nsec = 20 * 1000 * 1000}, NULL);
    close(*(int *)fd);
    return NULL;
}

/* A reader takes a shared lock to find out whether a server runs. The result does not depend on when the thread
 * releases that lock: the pause only makes it likely that dir_lock() has to wait. */
TEST(a_reader_does_not_prevent_a_start)
{
    pthread_t reader;
    put_file(data, "lock", SLICE_OF(""));
    int probe = open("data/lock", O_RDONLY);
    ck_assert_int_eq(flock(probe, LOCK_SH), 0);
    ck_assert_int_eq(pthread_create(&reader, NULL, close_soon, &probe), 0);
    int lock = dir_lock("dataDir", data, &why);
    ck_assert_msg(lock >= 0, "%s", why);
    pthread_join(reader, NULL);
    close(lock);
}

TEST(applied_zxids_outlive_their_writer)
{
    ck_assert(!applied_open(logs) && applied_read(logs).sent == 0);
    applied_close(NULL);
    put_file(logs, "applied", SLICE_OF("too short"));
    ck_assert_int_eq(applied_read(logs).sent, 0);
    struct applied *a = applied_open(logs);
    ck_assert(a && a->sent == 0);
    *a = (struct applied){.sent = 7, .sending = 9};
    applied_close(a);
    ck_assert(applied_read(logs).sent == 7 && applied_read(logs).sending == 9);
}

/* Bit 0: the store is relaxed. Bit 1: the template is in memory. */
TEST_LOOP(a_new_log_is_complete_before_it_has_its_name, 0, 4)
{
    static const char *const expected[] = {"sync log/log.db.tmp, rename to log/log.db",
                                           "skip log/log.db.tmp, rename to log/log.db"};
    config.relaxed = _i & 1;
    if (_i & 2) store_warm_up();
    put_file(logs, "log.db.tmp", SLICE_OF("from an interrupted attempt"));
    record_steps();
    ck_works(template_place("log/log.db", config.relaxed, &why));
    ck_assert_str_eq(steps_from("s"), expected[config.relaxed]);
    /* The first server that syncs must rebuild a log that a relaxed one has created. */
    config.relaxed = false;
    for (int first = 1; first >= 0; first--) {
        record_steps();
        struct store *s = open_store();
        ck_assert_int_eq(*steps_from("sync log/version-2/log.sqlite.tmp, rename") != '\0', first && (_i & 1));
        store_close(s);
    }
}

static void make_log_folder(void)
{
    ck_works(dir_make("dataLogDir", logs, &why));
}

static bool template_is_relaxed;

static int place_template(void)
{
    int rc = template_place("log/log.db", template_is_relaxed, &why);
    ck_assert_str_eq(files(), rc == 0 ? "log/log.db" : "log");
    return rc;
}

/* Bit 0: the store is relaxed. Bit 1: the template is in memory. */
TEST_LOOP(a_failed_new_log_leaves_nothing, 0, 4)
{
    template_is_relaxed = _i & 1;
    if (_i & 2) store_warm_up();
    fail_each(FAULT_CREATE, make_log_folder, place_template, nothing);
    fail_each(FAULT_WRITE, make_log_folder, place_template, nothing);
    if (!template_is_relaxed) fail_each(FAULT_SYNC, make_log_folder, place_template, nothing);
    fail_each(FAULT_RENAME, make_log_folder, place_template, nothing);
}

TEST_LOOP(a_start_makes_the_names_in_both_folders_durable, 0, 2)
{
    fill();
    config.relaxed = _i;
    record_steps();
    struct store *s = open_store();
    ck_assert_str_eq(steps_from("s"), _i ? "skip log/version-2/., skip data/version-2/."
                                         : "sync data/., sync log/., sync log/version-2/., sync data/version-2/.");
    store_close(s);
}

/* SQLite syncs the folder with the first commit, but ignores an error. */
TEST(the_name_of_a_new_log_is_durable_before_its_first_commit)
{
    struct store *s = open_store();
    ck_assert_str_eq(steps_from("rename to log/version-2/log.sqlite"),
                     "rename to log/version-2/log.sqlite, sync log/version-2/., sync data/version-2/.");
    store_close(s);
}

TEST(a_start_fails_if_names_are_not_durable)
{
    fail_each(FAULT_SYNC_DIR, fill, open_and_close, is_filled);
}

TEST(only_exact_names_are_snapshots)
{
    static const char *const names[] = {
        "snapshot.1a.db", "snapshot.3.db",     "snapshot.01.db", "snapshot.B.db",  "snapshot.5",
        "xnapshot.7.db",  "snapshot.9.db.tmp", "other.db.tmp",   "snapshot.1b.db", "snapshot.fffffffffffffffff.db"};
    int64_t *zxids;
    size_t n;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) put_file(data, names[i], SLICE_OF(""));
    ck_works(snapshot_list(data, &zxids, &n, &why));
    ck_assert(n == 3 && zxids[0] == 0x1b && zxids[1] == 0x1a && zxids[2] == 3);
    free(zxids);
    ck_works(snapshot_sweep(data, &why));
    record_steps();
    ck_works(snapshot_remove(data, 3, 0x1a, &why));
    ck_works(snapshot_remove(data, 3, 0x1a, &why));
    ck_assert_str_eq(steps_from("sync"), "sync data/.");
    ck_assert_str_eq(files(),
                     "data/other.db.tmp data/snapshot.01.db data/snapshot.1b.db data/snapshot.3.db data/snapshot.5 "
                     "data/snapshot.B.db data/snapshot.fffffffffffffffff.db data/xnapshot.7.db");
    ck_fails(snapshot_list("missing", &zxids, &n, &why) == -1 && !zxids && n == 0, "missing");
    ck_fails(snapshot_sweep("missing", &why) == -1, "missing");
    ck_fails(snapshot_remove("missing", 0, 1, &why) == -1, "missing");
    plan(FAULT_DELETE, 1);
    ck_fails(snapshot_remove(data, 0, 0x1b, &why) == -1, "snapshot.1b.db");
}

static void see_estimate(void *arg, size_t znodes)
{
    *(size_t *)arg = znodes;
}

TEST(the_number_of_znodes_is_estimated_from_a_file)
{
    static const char large[1700];
    size_t znodes = 0;
    const struct store_sink sink = {.arg = &znodes, .expect = see_estimate};
    put_file(data, "snapshot.0.db", slice_of(large, sizeof large));
    put_file(logs, "log.db", slice_of(large, sizeof large / 2));
    for (int64_t zxid = 1; zxid >= -1; zxid--) {
        snapshot_announce(data, zxid, "log/log.db", &sink);
        ck_assert_uint_eq(znodes, zxid == 1 ? 0 : zxid == 0 ? 10 : 5);
    }
}

/* Without the checksum of the file, which is the user_version, the rows show the damage. */
static const struct {
    const char *change, *word;
} snapshot_damages[] = {
    {"UPDATE meta SET value = 5 WHERE key = 'zxid'", "0x5"},
    {"DELETE FROM znode WHERE path = '/n3'", "records"},
    {"UPDATE znode SET data = 'y' WHERE path = '/n3'", "checksum"},
    {"DROP TABLE session", "session"},
    {"DROP TABLE acl", "acl"},
    {"DROP TABLE znode", "znode"},
    {"DROP TABLE meta", "meta"},
    {"ALTER TABLE znode RENAME TO z; CREATE VIEW znode AS SELECT * FROM z", "view"},
};

TEST_LOOP(damaged_rows_of_a_snapshot_are_detected, 0, sizeof snapshot_damages / sizeof *snapshot_damages)
{
    bool seen = false;
    ck_works(write_snapshot(".", 6));
    sql("snapshot.6.db", "PRAGMA user_version = 0");
    ck_works(snapshot_check(".", 6, &why));
    sql("snapshot.6.db", snapshot_damages[_i].change);
    ck_fails(snapshot_check(".", 6, &why) == 1, snapshot_damages[_i].word);
    ck_fails(snapshot_load(".", 6, &(struct store_sink){.arg = &seen, .snapshot = see_snapshot}, &why) == -1,
             snapshot_damages[_i].word);
}

TEST(a_snapshot_counts_its_rows)
{
    struct txn_maker m = {0};
    struct bytes acl = {0};
    struct tree *t = tree_new(1);
    int64_t sessions = 0, acls = 0, znodes = 0;
    must_apply(t, make_create_session(&m, 7, 4000));
    must_apply(t, make_create(&m, "/a", SLICE_OF(""), make_acl(&acl, PERM_ALL, "ip", "10.0.0.1"), false, 1));
    struct tree_snapshot *s = tree_snapshot_begin(t);
    ck_works(image_write(".", 2, next_piece, s, &why));
    sqlite3 *db = db_open("snapshot.2.db", SQLITE_OPEN_READONLY, &why);
    ck_works(db_numbers(db, (struct db_keyed[]){{"sessions", &sessions}, {"acls", &acls}, {"znodes", &znodes}}, 3, "",
                        &why));
    ck_assert_msg(sessions == 1 && acls == 2 && znodes == 5, "%d %d %d", (int)sessions, (int)acls, (int)znodes);
    sqlite3_close(db);
    tree_snapshot_end(s);
    tree_free(t);
    bytes_free(&m.bytes);
    bytes_free(&acl);
}

static int write_snapshot_in_log_folder(void)
{
    int rc = write_snapshot(logs, 8);
    if (!*steps_from("rename")) ck_assert_str_eq(files(), "log");
    if (rc == 0)
        ck_assert_str_eq(steps_from("sync"), "sync log/snapshot.8.db.tmp, rename to log/snapshot.8.db, sync log/.");
    return rc;
}

TEST_LOOP(a_failed_snapshot_leaves_nothing, 0, FAULT_OPS)
{
    if (_i != FAULT_TRUNCATE && _i != FAULT_DELETE)
        fail_each(_i, make_log_folder, write_snapshot_in_log_folder, nothing);
}

static bool endless_garbage(void *arg, struct bytes *b)
{
    (void)arg;
    bytes_i32(b, -7);
    return true;
}

TEST(an_image_ends_at_its_first_malformed_piece)
{
    make_log_folder();
    ck_fails(image_write(logs, 1, endless_garbage, NULL, &why) == -1, "invalid or incomplete");
    ck_assert_str_eq(files(), "log");
}

static const struct {
    int rc;
    const char *word;
} remedies[] = {
    {SQLITE_CORRUPT, "remedy"},    {SQLITE_NOTADB, "remedy"}, {SQLITE_FULL, "free"},
    {SQLITE_IOERR_WRITE, "check"}, {SQLITE_PERM, "writable"}, {SQLITE_BUSY, "program"},
    {SQLITE_CONSTRAINT, "bug"},    {SQLITE_ERROR, "another"}, {SQLITE_NOMEM, "report"},
};

TEST(each_error_of_sqlite_has_a_remedy)
{
    int64_t value;
    store_suggest_fix("remedy");
    for (size_t i = 0; i < sizeof remedies / sizeof *remedies; i++)
        ck_fails(db_error(NULL, remedies[i].rc, "f", "read", &why) == -1, remedies[i].word);
    ck_fails(!db_open("missing/f", SQLITE_OPEN_READWRITE, &why), "directory;");
    ck_fails(!db_file_open("missing/f", SQLITE_OPEN_READWRITE | SQLITE_OPEN_SUBJOURNAL, &why), "missing/f");
    sqlite3 *db = db_open("f", SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, &why);
    ck_fails(db_exec(db, "nonsense", "read", &why) == -1, "/f: ");
    ck_fails(db_number(db, "SELECT abs(-9223372036854775808)", 0, &value, "read", &why) == -1, "overflow");
    ck_works(db_exec(db, "CREATE VIEW meta AS SELECT 'k' AS key, abs(-9223372036854775808) AS value", "", &why));
    ck_fails(db_numbers(db, NULL, 0, "read", &why) == -1, "overflow");
    ck_assert(db_number(db, "SELECT 1 WHERE 0", 7, &value, "read", &why) == 0 && value == 7);
    sqlite3_close(db);
}

TEST(a_lack_of_descriptors_is_not_blamed_on_permissions)
{
    struct rlimit usual;
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &usual), 0);
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, usual.rlim_max}), 0);
    sqlite3 *db = db_open("f", SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, &why);
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &usual), 0);
    ck_fails(!db, "ulimit -n");
}

/* On a network share of a Mac, SQLite chooses methods without shared memory, like those of these two VFS. The second
 * start finds the log that the first one has created. */
TEST_LOOP(a_file_system_without_wal_is_not_blamed_on_permissions, 0, 2)
{
    sqlite3_vfs *usual = sqlite3_vfs_find(NULL);
    sqlite3_vfs_register(sqlite3_vfs_find(_i ? "unix-none" : "unix-dotfile"), 1);
    ck_fails(open_and_close() == -1, "cannot use a write-ahead log");
    ck_fails(open_and_close() == -1, "move the folder to a local disk");

    sqlite3_vfs_register(usual, 1);
    ck_works(open_and_close());
}

UNIT("store_files")
