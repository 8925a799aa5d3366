/* Tests of the reader, with which other processes read the files of a server. */
#include "tests/lib/store_folder.h"

CASE("reader", setup, teardown)

/* Adds the extent to `said`, and the states at these zxids, which end with 0. */
static const char *read_states(struct store_reader *r, const int64_t *at)
{
    const struct store_extent *e = reader_extent(r);
    bytes_printf(&said,
                 " base %" PRId64 " oldest %" PRId64 " last %" PRId64 " committed %" PRId64 " epochs %" PRId64
                 "/%" PRId64,
                 e->base, e->oldest, e->last, e->committed, e->accepted_epoch, e->current_epoch);
    for (; *at != 0; at++) {
        bool seen = false;
        bytes_printf(&said, ";");
        if (reader_load(r, *at, &(struct store_sink){&seen, see_snapshot, see_record, NULL}, &why) != 0)
            bytes_printf(&said, " %s", strstr(why, "purged") ? "purged" : strstr(why, "damaged") ? "damaged" : why);
        free(why);
        why = NULL;
    }
    return take_said();
}

/* Each row: a change of log.db, files that are deleted, a snapshot that is damaged, and the states at 1, 4, 5 and 8. */
static const struct {
    const char *change, *deleted, *damaged, *expected;
} readings[] = {
    {"", NULL, NULL, "base 0 oldest 0 last 8 committed 7 epochs 3/2; 1; snapshot 4; snapshot 4 5; snapshot 6 7 8?"},
    {"", NULL, "snapshot.4.db",
     "base 0 oldest 0 last 8 committed 7 epochs 3/2; 1; snapshot 2 3 4; snapshot 2 3 4 5; snapshot 6 7 8?"},
    {"", "log/version-2/log.sqlite", NULL,
     "base 2 oldest 2 last 6 committed 2 epochs -1/-1; purged; snapshot 4; snapshot 4; snapshot 6"},
    {"REPLACE INTO meta VALUES('base', 3)", NULL, NULL,
     "base 3 oldest 4 last 8 committed 7 epochs 3/2; purged; snapshot 4; snapshot 4 5; snapshot 6 7 8?"},
    {"REPLACE INTO meta VALUES('base', 4)", NULL, "snapshot.4.db",
     "base 4 oldest 4 last 8 committed 7 epochs 3/2; purged; damaged; damaged; snapshot 6 7 8?"},
    {"REPLACE INTO meta VALUES('voided_above', 2), ('voided_upto', 4)", NULL, NULL,
     "base 0 oldest 0 last 8 committed 7 epochs 3/2; 1; snapshot 2 3 4; snapshot 2 3 4 5; snapshot 6 7 8?"},
    {"DELETE FROM log WHERE zxid > 3", NULL, NULL,
     "base 0 oldest 0 last 6 committed 7 epochs 3/2; 1; snapshot 4; snapshot 4; snapshot 6"},
    {"DELETE FROM log; REPLACE INTO meta VALUES('base', 9)", NULL, NULL,
     "base 9 oldest 9 last 9 committed 9 epochs 3/2; purged; purged; purged; purged"},
    {"UPDATE log SET sum = NULL WHERE zxid = 7", NULL, NULL,
     "base 0 oldest 0 last 8 committed 7 epochs 3/2; 1; snapshot 4; snapshot 4 5; snapshot 6 damaged"},
    {"UPDATE log SET sum = NULL WHERE zxid = 7; REPLACE INTO meta VALUES('unsummed', 7)", NULL, NULL,
     "base 0 oldest 0 last 8 committed 7 epochs 3/2; 1; snapshot 4; snapshot 4 5; snapshot 6 7 8?"},
    {"UPDATE log SET sum = 1 WHERE zxid = 7; REPLACE INTO meta VALUES('unsummed', 7)", NULL, NULL,
     "base 0 oldest 0 last 8 committed 7 epochs 3/2; 1; snapshot 4; snapshot 4 5; snapshot 6 damaged"},
    {"UPDATE log SET sum = 1; REPLACE INTO meta VALUES('format', 1)", NULL, NULL,
     "base 0 oldest 0 last 8 committed 7 epochs 3/2; 1; snapshot 4; snapshot 4 5; snapshot 6 7 8?"},
};

TEST_LOOP(each_state_in_the_files_can_be_read, 0, sizeof readings / sizeof *readings)
{
    fill();
    sql("log/version-2/log.sqlite", readings[_i].change);
    if (readings[_i].deleted) unlink(readings[_i].deleted);
    if (readings[_i].damaged) put_file(data_2, readings[_i].damaged, SLICE_OF("This file is not a database at all."));
    char *before = xstrdup(files());
    struct store_reader *r = reader_open(data, logs, &why);
    ck_assert_str_eq(read_states(r, (int64_t[]){1, 4, 5, 8, 0}), readings[_i].expected);
    ck_assert_str_eq(files(), before);
    reader_close(r);
    free(before);
}

TEST(records_up_to_the_base_are_not_read)
{
    fill();
    sql("log/version-2/log.sqlite", "REPLACE INTO meta VALUES('base', 4)");
    ck_assert_int_eq(rename("log", "l?#%41"), 0); /* these characters have a meaning in a URI */
    struct store_reader *r = reader_open(data, "l?#%41", &why);
    ck_works(reader_records(r, 0, 7, see_txn, NULL, &why));
    ck_assert_str_eq(take_said(), "5 6 7");
    reader_close(r);
}

TEST(a_server_that_never_ran_has_an_empty_extent)
{
    put_file(logs_2, "log.sqlite", SLICE_OF(""));
    ck_fails(!reader_open(data, logs, &why), "dataDir");
    ck_fails(!reader_open("log/version-2/log.sqlite", logs, &why), "dataDir");
    struct store_reader *r = reader_open(logs, logs, &why);
    ck_assert_str_eq(read_states(r, (int64_t[]){1, 0}), "base 0 oldest 0 last 0 committed 0 epochs -1/-1;");
    ck_works(reader_refresh(r, &why));
    reader_close(r);
}

static const struct {
    const char *change, *word;
} unreadable[] = {
    {"REPLACE INTO meta VALUES('format', 3)", "format 3"},
    {"DELETE FROM meta WHERE key = 'format'", "format"},
    {"DROP TABLE meta", "meta"},
    {"DROP TABLE log", "table"},
};

TEST_LOOP(an_unknown_log_is_not_read, 0, sizeof unreadable / sizeof *unreadable)
{
    fill();
    sql("log/version-2/log.sqlite", unreadable[_i].change);
    ck_fails(!reader_open(data, logs, &why), unreadable[_i].word);
    ck_fails(!store_open(&config, &why), unreadable[_i].word);
}

/* The server starts after the reader, writes, and then replaces log.db. */
TEST(a_refresh_finds_the_present_log)
{
    fill();
    struct store_reader *r = reader_open(data, logs, &why);
    struct store *s = open_store();
    for (int64_t zxid = 9; zxid <= 11; zxid++) {
        if (zxid == 11) ck_works(log_rebuild(&s->log, &why));
        append_now(s, zxid);
        ck_works(reader_records(r, zxid - 1, zxid, see_txn, NULL, &why));
        ck_assert_str_eq(take_said(), zxid == 9 ? "snapshot 6 7 8? epochs 3/2" : "");
        ck_works(reader_refresh(r, &why));
        ck_assert_int_eq(reader_extent(r)->last, zxid);
    }
    reader_close(r);
    store_close(s);
}

TEST(a_refresh_finds_the_first_log_of_a_server)
{
    put_file(data, "myid", SLICE_OF("1"));
    struct store_reader *r = reader_open(data, logs, &why);
    fill();
    ck_works(reader_refresh(r, &why));
    ck_assert_int_eq(reader_extent(r)->last, 8);
    reader_close(r);
}

TEST(a_refresh_finds_the_writes_of_a_server_that_has_stopped_again)
{
    fill();
    struct store_reader *r = reader_open(data, logs, &why);
    struct store *s = open_store();
    append_now(s, 9);
    store_close(s);
    ck_works(reader_refresh(r, &why));
    ck_assert_int_eq(reader_extent(r)->last, 9);
    reader_close(r);
}

TEST(the_log_of_a_failed_server_is_read_without_new_files)
{
    fill();
    struct store *s = open_store();
    append_now(s, 9);
    s->log.sound = false;
    store_close(s);
    unlink("log/version-2/log.sqlite-shm");
    bytes_clear(&said);
    struct store_reader *r = reader_open(data, logs, &why);
    ck_assert_int_eq(reader_extent(r)->last, 9);
    ck_assert_str_eq(files(), "data/version-2/snapshot.2.db data/version-2/snapshot.4.db data/version-2/snapshot.6.db "
                              "log/version-2/log.sqlite log/version-2/log.sqlite-wal log/version-2/wal.link");
    reader_close(r);
}

/* stat() fails for a link to itself, as it does on a failing disk. */
TEST_LOOP(a_log_that_cannot_be_examined_is_an_error, 0, 2)
{
    const char *path = _i ? "log/version-2/log.sqlite-wal" : "log/version-2/log.sqlite";
    fill();
    unlink(path);
    ck_assert_int_eq(symlink(path + strlen("log/version-2/"), path), 0);
    ck_fails(!reader_open(data, logs, &why), "cannot be examined");
}

UNIT("store_reader")
