/* Tests of the purging of snapshots and transactions. */
#include "tests/lib/store_folder.h"

CASE("purge", setup, teardown)

TEST_LOOP(a_purge_counts_what_it_deletes, 1, 5)
{
    struct store_purged done;
    fill();
    struct store *s = open_store();
    ck_works(store_purge_now(s, _i, &done, &why));
    size_t kept = _i < 3 ? (size_t)_i : 3;
    ck_assert(done.kept == kept && done.removed == 3 - kept && done.unused == 0);
    ck_assert_int_eq(done.records, 8 - 2 * (int64_t)kept);
    store_close(s);
    is_filled();
    ck_assert_ptr_null(strstr(files(), "log.sqlite-"));
}

/* The snapshot thread may have renamed the newest snapshot without having synced the folder. */
TEST(a_purge_syncs_the_folder_of_the_snapshots_before_it_shortens_the_log)
{
    struct store_purged done;
    fill();
    struct store *s = open_store();
    bytes_clear(&steps);
    ck_works(store_purge_now(s, 3, &done, &why));
    ck_assert_ptr_eq(steps_from("sync"), steps_from("sync data/version-2/., sync log/version-2/log.sqlite-wal"));
    ck_assert_str_ne(steps_from("sync"), "");
    store_close(s);
}

/* Adds many pages of records that the snapshot at 6 replaces. */
static void fill_with_garbage(void)
{
    fill();
    sql("log/version-2/log.sqlite", "UPDATE log SET record = zeroblob(20000) WHERE zxid < 6");
}

TEST_LOOP(a_purge_returns_unused_space_if_it_can, 0, 2)
{
    struct store_purged done;
    fill_with_garbage();
    struct store *s = open_store();
    put_file(logs_2, "log.sqlite.tmp", SLICE_OF("from an interrupted attempt"));
    if (_i == 1)
        fault_set(
            &(struct fault_plan){.room = -1, .no_sync = true, .only = "log.sqlite.tmp", .fail_at[FAULT_SYNC] = 1});
    ck_assert_int_eq(store_purge_now(s, 1, &done, &why), 0);
    if (_i == 1) ck_fails(done.unused > 50000, "");
    if (_i == 0)
        ck_assert(done.unused == 0 &&
                  *steps_from("sync log/version-2/log.sqlite.tmp, rename to log/version-2/log.sqlite, "));
    store_close(s);
    ck_assert_int_eq(size_of("log/version-2/log.sqlite") > 50000, _i);
    ck_assert_int_ne(access("log/version-2/log.sqlite.tmp", F_OK), 0);
    is_filled();
}

/* A crash can leave the former write-ahead log beside the new log.db, in which the pages have other numbers. */
TEST(a_purge_survives_a_crash_before_the_write_ahead_log_is_deleted)
{
    struct store_purged done;
    fill_with_garbage();
    struct store *s = open_store();
    ck_assert_int_eq(link("log/version-2/log.sqlite-wal", "former-wal"), 0);
    ck_works(store_purge_now(s, 1, &done, &why));
    store_close(s);
    ck_assert_int_lt(size_of("log/version-2/log.sqlite"), 50000);

    ck_assert_int_eq(size_of("former-wal"), 0);
    ck_assert_int_eq(rename("former-wal", "log/version-2/log.sqlite-wal"), 0);
    is_filled();
}

static int purge(void)
{
    struct store_purged done;
    struct store *s = store_open(&config, &why);
    int rc = s ? store_purge_now(s, 1, &done, &why) : -1;
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true});
    store_close(s);
    return rc;
}

TEST(a_failed_purge_loses_nothing)
{
    fail_each(FAULT_RENAME, fill_with_garbage, purge, is_filled);
    fail_each(FAULT_SYNC_DIR, fill, purge, is_filled);
}

TEST(room_is_made_only_if_the_newest_snapshot_is_enough)
{
    ck_assert_uint_eq(store_make_room(&config, 1), 0);
    fill();
    ck_assert_uint_eq(store_make_room(&config, 3), 0);
    struct store *s = open_store();
    ck_assert_uint_eq(store_make_room(&config, 2), 0);
    store_close(s);
    ck_assert_uint_eq(store_make_room(&config, 2), 1);
    put_file(data_2, "snapshot.7.db", SLICE_OF("This file is not a database at all."));
    ck_assert_uint_eq(store_make_room(&config, 1), 0);
    unlink("data/version-2/snapshot.7.db");
    sql("log/version-2/log.sqlite", "UPDATE log SET sum = 1 WHERE zxid = 8");
    ck_assert_uint_eq(store_make_room(&config, 1), 0);
    bytes_clear(&said);
    ck_assert_str_eq(files(), "data/version-2/snapshot.4.db data/version-2/snapshot.6.db log/version-2/log.sqlite");
}

UNIT("store_purge")
