/* Tests of a log whose files another program changes while it is open. */
#include "os/files/file.h"
#include "tests/lib/store_folder.h"

CASE("watch", setup, teardown)

static const char *const paths[WATCHED_FILES] = {"log/version-2/log.sqlite", "log/version-2/log.sqlite-wal",
                                                 "log/version-2/log.sqlite-shm"};

struct backup {
    struct bytes files[WATCHED_FILES];
};

static struct backup backup_take(void)
{
    struct backup b = {0};
    for (int f = 0; f < WATCHED_FILES; f++) ck_assert_int_eq(file_read(&b.files[f], paths[f], FILE_ANY_SIZE), 0);
    return b;
}

/* Writes into the existing files of a set, as `cp` does, and frees the backup. */
static void backup_restore(struct backup *b, unsigned set)
{
    for (unsigned f = 0; f < WATCHED_FILES; f++) {
        if (set & 1U << f) put_file(logs_2, strrchr(paths[f], '/') + 1, bytes_slice(&b->files[f]));
        bytes_free(&b->files[f]);
    }
}

/* Returns a store with the transactions 1 to 9, of which the last one is in the write-ahead log. */
static struct store *watched_store(void)
{
    fill();
    config.tick_ms = 1;
    struct store *s = open_store();
    append_now(s, 9);
    ck_works(log_watch_check(s, true, &why));
    return s;
}

static void close_after_failure(struct store *s)
{
    s->log.sound = false;
    store_close(s);
}

static int try_append(struct store *s, int64_t zxid)
{
    struct slice txn = txn_at(zxid);
    struct disk_op op = {.type = DISK_APPEND, .zxid = zxid, .record = buf_new(txn.p, (size_t)txn.len)};
    int rc = log_write(&s->log, data_2, &op, 1, &why);
    buf_unref(op.record);
    return rc;
}

enum { ALL_FILES = (1 << WATCHED_FILES) - 1, WITH_CHECKPOINT = 1 << WATCHED_FILES, WITH_DELETION = 2 << WATCHED_FILES };

/* The bits of _i are the overwritten files and the two further conditions. */
TEST_LOOP(an_overwritten_log_fails_or_has_all_transactions, 0, 2 * WITH_DELETION)
{
    struct store *s = watched_store();
    struct backup backup = backup_take();
    append_now(s, 10);
    if (_i & WITH_CHECKPOINT) ck_works(log_checkpoint(&s->log, &why));
    append_now(s, 11);
    log_watch_note(&s->log);
    log_stay(&s->log);

    backup_restore(&backup, _i & ALL_FILES);
    if (_i & WITH_DELETION) ck_assert_int_eq(unlink(paths[WATCHED_WAL]), 0);
    int rc = log_watch_check(s, true, &why);

    /* Without a checkpoint, the backup has the same database. */
    int changed = _i & ALL_FILES & (_i & WITH_CHECKPOINT ? ALL_FILES : ~(1 << WATCHED_DB));
    ck_assert_int_eq(rc < 0, changed != 0);
    if (rc < 0) {
        ck_fails(true, "log.sqlite");
        close_after_failure(s);
        return;
    }

    if (_i & WITH_DELETION) ck_fails(rc == 1, "lost no transaction");
    store_close(s);
    ck_assert_str_eq(stored(), "snapshot 6 7 8? 9? a? b? epochs 3/2");
}

/* No periodic check runs between the copy and the commit. The copy precedes log_stay() in run 1, and follows it in
 * run 2. */
TEST_LOOP(a_commit_leaves_no_gap_after_an_older_copy, 0, 3)
{
    struct store *s = watched_store();
    struct backup backup = backup_take();
    append_now(s, 10);

    if (_i == 2) log_stay(&s->log);
    backup_restore(&backup, ALL_FILES);
    if (_i == 1) log_stay(&s->log);

    ck_fails(try_append(s, 11) == -1, "was replaced");
    close_after_failure(s);
    ck_assert_str_eq(stored(), "snapshot 6 7 8? 9? epochs 3/2");
}

TEST(a_copy_with_an_older_epoch_is_detected)
{
    struct store *s = watched_store();
    struct backup backup = backup_take();
    const struct disk_op epoch = {.type = DISK_EPOCHS, .accepted_epoch = 4, .current_epoch = 2};
    ck_works(log_write(&s->log, data_2, &epoch, 1, &why));

    backup_restore(&backup, ALL_FILES);
    ck_fails(log_watch_check(s, true, &why) == -1, "was replaced");
    close_after_failure(s);
}

TEST(a_commit_does_not_hide_an_older_write_ahead_log)
{
    struct store *s = watched_store();
    struct backup backup = backup_take();
    append_now(s, 10);
    ck_works(log_watch_check(s, true, &why));

    backup_restore(&backup, 1 << WATCHED_WAL);
    append_now(s, 11);
    ck_fails(log_watch_check(s, true, &why) == -1, "was replaced");
    close_after_failure(s);
}

/* `cp -a` deletes a file with two names before it writes it. A rebuild would delete the new file during the copy. */
TEST(a_copied_write_ahead_log_stays)
{
    struct store *s = watched_store();
    struct backup backup = backup_take();
    append_now(s, 10);

    ck_assert_int_eq(unlink(paths[WATCHED_WAL]), 0);
    backup_restore(&backup, 1 << WATCHED_WAL);
    ck_fails(log_watch_check(s, true, &why) == -1, "replaced-1");
    close_after_failure(s);
    ck_assert_str_eq(stored(), "snapshot 6 7 8? 9? epochs 3/2");
}

/* Each row: a damage in the middle of the log, and a word of the error. */
static const char *const damages[][2] = {{"DELETE FROM log WHERE zxid = 4", "gap after zxid 0x3"},
                                         {"UPDATE log SET record = x'00' WHERE zxid = 4", "checksum"}};

TEST_LOOP(a_damaged_log_is_not_written_again, 0, 2)
{
    struct store *s = watched_store();
    ck_works(db_exec(s->log.db, damages[_i][0], "damage it", &why));
    ck_assert_int_eq(unlink(paths[WATCHED_SHM]), 0);
    ck_fails(log_watch_check(s, true, &why) == -1, damages[_i][1]);
    close_after_failure(s);
}

UNIT("store_watch")
