/* Tests of images, which replace the data of stopped servers. */
#include "tests/lib/store_folder.h"

CASE("image", setup, teardown)

static const char *const installed[] = {
    "data/damaged-1/earlier data/myid data/other.db data/snapshot.9 data/version-2/log.1 data/version-2/log.sqlite "
    "data/version-2/snapshot.1 data/version-2/snapshot.4.db snapshot.4.db",
    "data/damaged-1/earlier data/myid data/other.db data/snapshot.9 data/version-2/snapshot.1 "
    "data/version-2/snapshot.4.db log/version-2/log.1 log/version-2/log.sqlite snapshot.4.db",
};

TEST_LOOP(an_image_replaces_all_data_and_nothing_else, 0, 2)
{
    use_folders(_i);
    fill_with_other_files();
    put_file(data, "snapshot.9.db.tmp", SLICE_OF(""));
    put_file(data, "snapshot.9", SLICE_OF(""));
    put_file(data, "other.db", SLICE_OF(""));
    ck_works(write_snapshot(".", 4));
    record_steps();
    ck_works(install("."));
    ck_assert_int_eq(counted[FAULT_SYNC_DIR], 2);
    ck_assert_str_eq(files(), installed[_i]);
    ck_assert_str_eq(stored(), "snapshot 4 5 epochs 9/9");
    ck_works(install(NULL));
    ck_assert_str_eq(stored(), "5 epochs 9/9");
}

static int install_without_snapshot(void)
{
    return install(NULL);
}

static void can_be_repeated(void)
{
    ck_works(install(NULL));
    ck_assert_str_eq(stored(), "5 epochs 9/9");
}

TEST(a_failed_installation_can_be_repeated)
{
    fail_each(FAULT_RENAME, fill, install_without_snapshot, can_be_repeated);
    fail_each(FAULT_SYNC_DIR, nothing, install_without_snapshot, can_be_repeated);
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true, .only = "log.sqlite", .fail_at[FAULT_DELETE] = 1});
    ck_fails(install(NULL) == -1, "log/version-2/log.sqlite ");
    record_steps();
    ck_fails(install("missing") == -1, "missing/snapshot.4.db");
    image_drop_draft(logs);
    ck_assert_ptr_null(strstr(files(), "log.sqlite"));
    ck_assert_int_eq(mkdir("log/version-2/log.sqlite.new", 0755), 0);
    ck_fails(install(NULL) == -1, "directory");
}

TEST(each_part_is_synced_and_closed_even_after_a_failure)
{
    int ends[2];
    ck_assert_int_eq(pipe(ends), 0);
    const struct image_part parts[] = {{"the-pipe", ends[0]}, {"missing", -1}, {".", -1}, {"other", ends[1]}};
    ck_fails(image_force(parts, 4, &why) == -1, "the-pipe");
    ck_assert_int_eq(counted[FAULT_SYNC_DIR], 1);
}

TEST(a_relaxed_image_is_rebuilt_by_the_first_server_that_syncs)
{
    for (int relaxed = 0; relaxed <= 1; relaxed++) {
        struct image image = {.record = txn_at(1), .record_zxid = 1, .relaxed = relaxed};
        ck_works(image_log(&image, &why));
        put_file(logs, "log.db", bytes_slice(&image.log));
        record_steps();
        struct store *s = open_store();
        ck_assert_int_eq(*steps_from("sync log/version-2/log.sqlite.tmp, rename") != '\0', relaxed);
        store_close(s);
        bytes_free(&image.log);
    }
}

/* An existing name prevents a link, like another file system. */
TEST(a_snapshot_is_copied_if_it_cannot_be_linked)
{
    ck_works(write_snapshot(".", 4));
    put_file(data, "snapshot.4.db", SLICE_OF("former"));
    ck_works(snapshot_give(".", 4, data, &why));
    ck_works(snapshot_check(data, 4, &why));
    ck_fails(snapshot_give(".", 4, "missing", &why) == -1, "directory");
}

UNIT("store_image")
