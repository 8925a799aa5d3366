/* Tests of the quarantine, which moves or copies a member's files. */
#include "tests/lib/store_folder.h"

CASE("quarantine", setup, teardown)

static const char *const moved[] = {
    "data/damaged-1/earlier data/damaged-2/version-2/log.1 data/damaged-2/version-2/log.sqlite "
    "data/damaged-2/version-2/log.sqlite-wal data/damaged-2/version-2/snapshot.1 "
    "data/damaged-2/version-2/snapshot.6.db data/myid data/version-2/snapshot.png",
    "data/damaged-1/earlier data/damaged-2/version-2/snapshot.1 data/damaged-2/version-2/snapshot.6.db data/myid "
    "data/version-2/snapshot.png log/damaged-1/version-2/log.1 log/damaged-1/version-2/log.sqlite "
    "log/damaged-1/version-2/log.sqlite-wal",
};

TEST_LOOP(quarantine_moves_all_data_and_nothing_else, 0, 2)
{
    use_folders(_i);
    fill_with_other_files();
    put_file(data_2, "snapshot.png", SLICE_OF("mine"));
    record_steps();
    ck_works(quarantine());
    ck_assert_str_eq(take_said(), "10 to data/damaged-2:");
    ck_assert_str_eq(files(), moved[_i]);

    /* A new name is durable before the old one is gone. The snapshots move first, and the write-ahead log last. */
    const char *log =
        strstr(steps_from("snapshot.6.db, sync data/damaged-2/version-2/., sync data/version-2/."), "log.sqlite,");
    ck_assert(log && strstr(log, "log.sqlite-wal,"));
}

TEST(quarantine_of_nothing_leaves_no_folder)
{
    put_file(data, "myid", SLICE_OF("1"));
    put_file(logs, "other", SLICE_OF(""));
    ck_works(quarantine());
    ck_assert_str_eq(files(), "0 to data/damaged-1: data/myid log/other");
}

TEST(a_failed_quarantine_is_reported)
{
    fail_each(FAULT_RENAME, fill_with_other_files, quarantine, nothing);
    fail_each(FAULT_SYNC_DIR, fill_with_other_files, quarantine, nothing);
}

static int copy_store(void)
{
    char *to = NULL;
    struct store *s = store_open(&config, &why);
    int rc = s ? quarantine_copy(s, &to, &why) : -1;
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true});
    store_close(s);
    free(to);
    return rc;
}

static const char *const copies[] = {
    "sync data/damaged-1/log.db, sync data/damaged-1/., sync data/.",
    "sync log/damaged-1/log.db, sync data/damaged-1/., sync data/., sync log/damaged-1/., sync log/.",
};

TEST_LOOP(a_server_can_start_from_a_copy, 0, 2)
{
    use_folders(_i);
    fill();
    record_steps();
    ck_works(copy_store());
    ck_assert_str_eq(steps_from(_i ? "sync log/damaged" : "sync data/damaged"), copies[_i]);
    config =
        (struct store_config){.data_dir = "data/damaged-1", .data_log_dir = _i ? "log/damaged-1" : "data/damaged-1"};
    is_filled();
}

TEST(a_failed_copy_is_reported)
{
    fail_each(FAULT_WRITE, fill, copy_store, is_filled);
    fail_each(FAULT_SYNC, fill, copy_store, is_filled);
    fail_each(FAULT_SYNC_DIR, fill, copy_store, is_filled);
}

UNIT("store_quarantine")
