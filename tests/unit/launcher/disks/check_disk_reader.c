/* Tests the reader of disks. Each row of the table runs on the files of both engines, and expects the same answers. */
#include "control/ledger.h"
#include "launcher/disks/disk_repair.h"
#include "launcher/disks/disk_survey.h"
#include "os/files/file.h"
#include "store/check/salvage.h"
#include "tests/lib/store_folder.h"
#include "wire/apache_files.h"

#define OWN_LOG "log/version-2/log.sqlite"

enum { FORMATS = 2 };

/* A disk with the transactions above `base` and up to `last`. For the other fields, 0 means none. */
struct content {
    int base, last, snapshot;
    int missing, flipped; /* the zxid of a deleted transaction, and of one with a wrong checksum */
};

static void write_own(struct content c)
{
    struct store *s = open_store();
    submit(s, (struct disk_op){.type = DISK_EPOCHS, .accepted_epoch = 3, .current_epoch = 2});
    for (int zxid = 1; zxid <= c.last; zxid++) submit(s, (struct disk_op){.type = DISK_APPEND, .zxid = zxid});
    store_close(s);
    if (c.snapshot) ck_works(write_snapshot(data_2, c.snapshot));

    char *change = xasprintf("REPLACE INTO meta VALUES('base', %d); DELETE FROM log WHERE zxid <= %d OR zxid = %d;"
                             "UPDATE log SET sum = 1 WHERE zxid = %d",
                             c.base, c.base, c.missing, c.flipped);
    sql(OWN_LOG, change);
    free(change);
}

static void put_apache_file(const char *dir, const char *kind, int zxid, struct bytes *b)
{
    char *name = xasprintf("%s.%x", kind, zxid);
    put_file(dir, name, bytes_slice(b));
    bytes_free(b);
    free(name);
}

static void write_apache_snapshot(int zxid)
{
    struct bytes b = {0};
    struct tree *t = tree_at(zxid);
    struct tree_snapshot *s = tree_snapshot_begin(t);
    apache_snapshot_begin(&b);
    while (tree_snapshot_chunk(s, &b, 1000)) continue;
    apache_snapshot_end(&b, 0, NULL);
    put_apache_file(data_2, "snapshot", zxid, &b);
    tree_snapshot_end(s);
    tree_free(t);
}

static void write_apache_log(struct content c, int above, int upto)
{
    struct bytes b = {0};
    apache_log_begin(&b);
    for (int zxid = above + 1; zxid <= upto; zxid++) {
        if (zxid != c.missing) apache_log_put(&b, txn_at(zxid));
        if (zxid == c.flipped) b.data[b.len - 2] ^= 1;
    }
    put_apache_file(logs_2, "log", above + 1, &b);
}

/* Apache ZooKeeper begins a new log at each snapshot. */
static void write_apache(struct content c)
{
    put_file(data_2, "acceptedEpoch", SLICE_OF("3"));
    put_file(data_2, "currentEpoch", SLICE_OF("2"));
    if (c.base == 0) write_apache_snapshot(0);
    write_apache_snapshot(c.snapshot);
    if (c.snapshot > c.base) write_apache_log(c, c.base, c.snapshot);
    write_apache_log(c, c.snapshot, c.last);
}

static void write_disk(int loop, struct content c)
{
    (loop % FORMATS ? write_apache : write_own)(c);
    bytes_clear(&said);
}

static struct disk_place here(void)
{
    return (struct disk_place){data, logs, DISK_ANY_FORMAT};
}

static struct bytes all_bytes;

static void add_bytes(const char *path, bool is_empty_folder)
{
    (void)is_empty_folder;
    bytes_printf(&all_bytes, "%s", path);
    int fd = open(path, O_RDONLY);
    if (fd < 0) return;
    file_read_from(&all_bytes, fd, FILE_ANY_SIZE);
    close(fd);
}

static uint64_t sum_of_files(void)
{
    bytes_clear(&all_bytes);
    walk(".", add_bytes);
    return db_sum(DB_SUM_START, all_bytes.data, all_bytes.len);
}

/* Each failure, and only a failure, must have a line. */
static void say_status(enum disk_status status)
{
    static const char *const names[] = {"OK", "EMPTY", "DAMAGED", "CHANGED", "TOO LARGE", "UNREADABLE"};
    bytes_printf(&said, " %s", names[status]);
    ck_assert_msg((status != DISK_OK) == (why != NULL), "%s: %s", bytes_text(&said), why);
    free(why);
    why = NULL;
}

static const char *read_range(const struct disk_reader *d, int64_t above, int64_t upto)
{
    say_status(disk_records(d, above, upto, see_txn, NULL, &why));
    return take_said();
}

/* Returns the zxids of the tree at 5 and of the newest one, and the results of the two checks for a copy. */
static const char *read_whole(const struct disk_reader *d)
{
    static const int64_t zxids[] = {5, DISK_NEWEST};
    for (size_t i = 0; i < sizeof zxids / sizeof *zxids; i++) {
        struct disk_tree read;
        const enum disk_status status = disk_read_tree(d, zxids[i], NULL, &read, &why);
        if (status != DISK_OK) {
            say_status(status);
            continue;
        }

        struct tree *expected = tree_at(read.zxid);
        ck_assert_uint_eq(tree_count(read.tree), tree_count(expected));
        bytes_printf(&said, " %" PRId64, read.zxid);
        tree_free(expected);
        tree_free(read.tree);
    }
    say_status(disk_check(here(), DISK_TO_COPY_TREE, &why));
    say_status(disk_check(here(), DISK_TO_COPY_LOG, &why));
    return take_said();
}

CASE("both engines", setup, teardown)

static const struct {
    struct content content;
    const char *all, *above_4_upto_6, *whole;
} rows[] = {
    {{.last = 8}, "1 2 3 4 5 6 7 8 OK", "5 6 OK", "5 8 OK OK"},
    {{.last = 8, .snapshot = 6}, "1 2 3 4 5 6 7 8 OK", "5 6 OK", "5 8 OK OK"},
    {{.base = 2, .last = 8, .snapshot = 4}, "3 4 5 6 7 8 OK", "5 6 OK", "5 8 OK OK"},
    {{.base = 5, .last = 5, .snapshot = 5}, "OK", "OK", "5 5 OK OK"},
    {{.last = 8, .snapshot = 4, .missing = 2}, "1 DAMAGED", "5 6 OK", "5 8 OK DAMAGED"},
    {{.last = 8, .snapshot = 4, .missing = 5}, "1 2 3 4 DAMAGED", "DAMAGED", "DAMAGED DAMAGED DAMAGED DAMAGED"},
    {{.last = 8, .snapshot = 4, .missing = 6}, "1 2 3 4 5 DAMAGED", "5 DAMAGED", "5 DAMAGED DAMAGED DAMAGED"},
    {{.last = 8, .snapshot = 4, .missing = 7}, "1 2 3 4 5 6 DAMAGED", "5 6 OK", "5 DAMAGED DAMAGED DAMAGED"},
    {{.last = 8, .snapshot = 4, .flipped = 2}, "1 DAMAGED", "5 6 OK", "5 8 OK DAMAGED"},
    {{.last = 8, .snapshot = 4, .flipped = 6}, "1 2 3 4 5 DAMAGED", "5 DAMAGED", "5 DAMAGED DAMAGED DAMAGED"},
};

TEST_LOOP(each_engine_gives_the_same_answers, 0, FORMATS * sizeof rows / sizeof *rows)
{
    const struct content c = rows[_i / FORMATS].content;
    write_disk(_i, c);
    const uint64_t before = sum_of_files();

    struct disk_reader d;
    ck_assert(disk_open(&d, here(), DISK_UNBOUNDED, &why));
    const struct store_extent *e = &d.summary.extent;
    ck_assert(d.summary.status == DISK_OK && d.summary.format == (_i % FORMATS ? DISK_APACHE : DISK_SQLITE));
    ck_assert(e->base == c.base && d.summary.covered == c.base && e->last == c.last);
    ck_assert(e->oldest == (c.base ? c.snapshot : 0) && (!c.snapshot || e->snapshot == c.snapshot));
    ck_assert(e->accepted_epoch == 3 && e->current_epoch == 2);

    ck_assert_str_eq(read_range(&d, -1, INT64_MAX), rows[_i / FORMATS].all);
    ck_assert_str_eq(read_range(&d, 4, 6), rows[_i / FORMATS].above_4_upto_6);
    ck_assert_str_eq(read_whole(&d), rows[_i / FORMATS].whole);
    disk_close(&d);
    ck_assert(sum_of_files() == before);
}

TEST_LOOP(a_bounded_reader_finds_transactions, 0, FORMATS)
{
    struct disk_reader d;
    ck_assert(disk_open(&d, here(), DISK_BOUNDED, &why) && d.summary.status == DISK_EMPTY);
    ck_assert_int_eq(disk_find(&d, 6, ledger_txn_id(txn_at(6))), PRESENCE_NO);

    write_disk(_i, (struct content){.base = 4, .last = 8, .snapshot = 4});
    ck_assert(disk_refresh(&d, &why));
    ck_assert_int_eq(disk_find(&d, 3, ledger_txn_id(txn_at(3))), PRESENCE_UNKNOWN);
    ck_assert_int_eq(disk_find(&d, 6, ledger_txn_id(txn_at(6))), PRESENCE_YES);
    ck_assert_int_eq(disk_find(&d, 6, ledger_txn_id(txn_at(7))), PRESENCE_NO);
    ck_assert_int_eq(disk_find(&d, 9, ledger_txn_id(txn_at(9))), PRESENCE_NO);
    ck_assert(disk_last_txn(&d) == ledger_txn_id(txn_at(8)));
    ck_assert_int_eq(disk_tail(&d, 6, see_txn, NULL), DISK_OK);
    ck_assert_str_eq(take_said(), "7 8");
    disk_close(&d);
}

TEST_LOOP(a_long_tail_is_too_large, 0, FORMATS)
{
    struct disk_reader d;
    write_disk(_i, (struct content){.last = _i ? 30000 : 300});
    ck_assert(disk_open(&d, here(), DISK_BOUNDED, &why));
    ck_assert_int_eq(disk_tail(&d, 0, see_txn, NULL), DISK_TOO_LARGE);
    disk_close(&d);
}

TEST_LOOP(a_log_that_is_truncated_during_the_read_is_not_damaged, 0, FORMATS)
{
    struct disk_reader d;
    write_disk(_i, (struct content){.last = 600});
    ck_assert(disk_open(&d, here(), DISK_UNBOUNDED, &why));
    if (_i)
        write_apache((struct content){.last = 3});
    else
        sql(OWN_LOG, "DELETE FROM log WHERE zxid > 3; VACUUM");

    ck_fails(disk_records(&d, 0, INT64_MAX, NULL, NULL, &why) == DISK_CHANGED, "changed");
    ck_assert(disk_refresh(&d, &why));
    ck_assert_str_eq(read_range(&d, 0, INT64_MAX), "1 2 3 OK");
    disk_close(&d);
}

TEST_LOOP(a_log_without_a_header_has_no_end, 0, FORMATS)
{
    write_disk(_i, (struct content){.last = 8});
    put_file(logs_2, _i ? "log.1" : "log.sqlite", SLICE_OF("This file is not the log of any server."));
    const struct disk_summary s = disk_summarize(here());
    ck_assert(s.status == DISK_DAMAGED && history_end_of(&s).is_unknown);
}

CASE("recovery", setup, teardown)

/* The survey passes through JSON, as it does in the supervisor. */
static void assert_survey(struct disk_place place, enum survey_state state, int64_t end)
{
    struct disk_survey survey;
    disk_survey_take(&survey, place, false);
    json_t *sent = disk_survey_json(&survey);
    disk_survey_read(&survey, sent);
    json_decref(sent);

    ck_assert_int_eq(survey.state, state);
    ck_assert_int_eq(survey.end.zxid, end);
    ck_assert_int_eq(disk_survey_find(&survey, end + 1, ledger_txn_id(txn_at(end + 1))), PRESENCE_NO);
    if (survey.n_tail == 0 || survey.tail[survey.n_tail - 1].zxid != end) return;
    ck_assert_int_eq(disk_survey_find(&survey, end, ledger_txn_id(txn_at(end))), PRESENCE_YES);
    ck_assert_int_eq(disk_survey_find(&survey, end, 1), PRESENCE_NO);
}

static const struct {
    struct content content;
    int readable;
} damages[] = {
    {{.last = 9, .snapshot = 3, .flipped = 9}, 8},
    {{.last = 9, .snapshot = 3, .flipped = 4}, 3},
    {{.last = 9, .snapshot = 3, .missing = 6}, 5},
    {{.base = 3, .last = 9, .snapshot = 3, .flipped = 7}, 6},
};

TEST_LOOP(a_salvage_keeps_what_the_survey_has_found, 0, FORMATS * sizeof damages / sizeof *damages)
{
    const int readable = damages[_i / FORMATS].readable;
    write_disk(_i, damages[_i / FORMATS].content);
    assert_survey(here(), SURVEY_DAMAGED, readable);
    ck_assert_uint_eq(disk_set_aside_stamp(here()), 0);

    int64_t zxid;
    char *originals;
    ck_assert_msg(disk_salvage(here(), &zxid, &originals, &why), "%s", why);
    ck_assert_int_eq(zxid, readable);
    ck_assert_uint_ne(disk_set_aside_stamp(here()), 0);
    assert_survey(here(), SURVEY_WHOLE, readable);
    assert_survey((struct disk_place){originals, "log/damaged-1", DISK_ANY_FORMAT}, SURVEY_DAMAGED, readable);
    ck_assert_int_eq(disk_check(here(), DISK_TO_COPY_LOG, &why), DISK_OK);
    free(originals);
}

TEST_LOOP(an_interrupted_salvage_can_be_repeated_or_completed, 0, 2 * FORMATS * FAULT_OPS)
{
    const int op = _i / FORMATS % FAULT_OPS;
    bool completes = _i >= FORMATS * FAULT_OPS, has_failed = true;
    for (int64_t n = 1; has_failed; n++) {
        write_disk(_i, damages[0].content);
        struct fault_plan plan = {.room = -1, .no_sync = true};
        plan.fail_at[op] = n;
        fault_set(&plan);
        int64_t zxid;
        char *originals;
        has_failed = !disk_salvage(here(), &zxid, &originals, NULL);
        free(originals);

        fault_set(&(struct fault_plan){.room = -1, .no_sync = true});
        if (completes) ck_works(store_salvage_complete(data, logs, &why));
        struct disk_survey survey;
        disk_survey_take(&survey, here(), false);
        if (survey.state == SURVEY_DAMAGED) {
            ck_assert_msg(disk_salvage(here(), &zxid, &originals, &why), "%s", why);
            free(originals);
        }
        assert_survey(here(), SURVEY_WHOLE, damages[0].readable);

        teardown();
        setup();
    }
}

TEST(the_empty_first_snapshot_of_apache_is_written_again)
{
    write_apache((struct content){.last = 9});
    put_file(data_2, "snapshot.0", SLICE_OF("damaged"));
    assert_survey(here(), SURVEY_DAMAGED, 9);

    int64_t zxid;
    char *originals;
    ck_assert_msg(disk_salvage(here(), &zxid, &originals, &why), "%s", why);
    assert_survey(here(), SURVEY_WHOLE, 9);
    ck_assert_int_eq(disk_check(here(), DISK_TO_COPY_LOG, &why), DISK_OK);
    free(originals);
}

TEST_LOOP(logs_from_the_first_transaction_need_no_snapshot, 0, 2)
{
    const bool is_purged = _i;
    put_file(data_2, "currentEpoch", SLICE_OF("0"));
    write_apache_log((struct content){0}, is_purged ? 3 : 0, 9);
    assert_survey(here(), SURVEY_DAMAGED, is_purged ? 0 : 9);

    int64_t zxid;
    char *originals;
    ck_assert_int_eq(disk_salvage(here(), &zxid, &originals, &why), !is_purged);
    if (!is_purged) assert_survey(here(), SURVEY_WHOLE, 9);
    free(originals);
}

static const char *refusal(void)
{
    struct store_verdict v;
    const char *cause = apache_check_refused(data, logs, &v);
    ck_assert(v.health == STORE_DAMAGED && v.can_salvage && v.intact_zxid == 9);
    store_verdict_clear(&v);
    return cause;
}

TEST_LOOP(a_salvage_removes_the_reason_of_a_refusal_by_apache, 0, 5)
{
    static const char *const causes[] = {"older log", "is empty", "acceptedEpoch", "acceptedEpoch", "refuses"};
    write_apache((struct content){.last = 9, .snapshot = 3, .flipped = _i == 0 ? 2 : 0});
    if (_i == 1) put_file(logs_2, "log.a", SLICE_OF(""));
    if (_i == 2) put_file(data_2, "acceptedEpoch", SLICE_OF("1"));
    if (_i == 3) ck_assert_int_eq(unlink("data/version-2/acceptedEpoch"), 0);
    assert_survey(here(), SURVEY_WHOLE, 9);
    ck_assert_ptr_nonnull(strstr(refusal(), causes[_i]));

    int64_t zxid;
    char *originals;
    ck_assert_msg(disk_salvage(here(), &zxid, &originals, &why), "%s", why);
    assert_survey(here(), SURVEY_WHOLE, 9);
    ck_assert_int_eq(disk_check(here(), DISK_TO_COPY_TREE, &why), DISK_OK);
    ck_assert_ptr_nonnull(strstr(refusal(), "refuses"));

    /* Only an unknown reason costs the newest log. */
    ck_assert_int_eq(access("log/version-2/log.4", F_OK) == 0, _i < 4);
    free(originals);
}

TEST_LOOP(only_the_accepted_epoch_is_raised, 0, FORMATS)
{
    write_disk(_i, (struct content){.last = 9, .snapshot = 3});
    ck_assert_msg(disk_raise_epoch(here(), 7, &why), "%s", why);
    ck_assert_msg(disk_raise_epoch(here(), 5, &why), "%s", why);
    const struct store_extent e = disk_summarize(here()).extent;
    ck_assert(e.accepted_epoch == 7 && e.current_epoch == 2 && e.last == 9);
}

TEST_LOOP(a_server_with_one_folder_gets_the_files_of_two, 0, FORMATS)
{
    write_disk(_i, (struct content){.base = 3, .last = 9, .snapshot = 3});
    ck_assert_int_eq(mkdir("other", 0755), 0);
    const struct disk_place other = {"other", "other", _i ? DISK_APACHE : DISK_SQLITE};
    assert_survey(other, SURVEY_WHOLE, 0);

    char *originals;
    ck_assert_msg(disk_replace(other, here(), &originals, &why), "%s", why);
    ck_assert_ptr_null(originals);
    assert_survey(other, SURVEY_WHOLE, 9);
}

CASE("one engine", setup, teardown)

/* The offsets lie in the header and in the first frame. */
TEST_LOOP(a_damaged_write_ahead_log_is_reported_and_kept, 0, 2)
{
    fill();
    struct store *s = open_store();
    append_now(s, 9);
    synced_note(&s->log);
    s->log.sound = false;
    store_close(s);
    bytes_clear(&said);
    int fd = open(OWN_LOG "-wal", O_WRONLY);
    ck_assert_int_eq(pwrite(fd, "damage", 6, _i ? 100 : 0), 6);
    close(fd);
    const uint64_t before = sum_of_files();

    struct disk_reader d;
    ck_assert(disk_open(&d, here(), DISK_UNBOUNDED, &why) && d.summary.status == DISK_DAMAGED);
    ck_assert_int_eq(disk_find(&d, 9, ledger_txn_id(txn_at(9))), PRESENCE_UNKNOWN);
    ck_assert_str_eq(read_range(&d, 6, INT64_MAX), "7 8 DAMAGED");
    ck_assert_str_eq(read_whole(&d), "5 DAMAGED DAMAGED DAMAGED");
    disk_close(&d);
    ck_assert(sum_of_files() == before);
}

TEST(a_snapshot_transfer_leaves_a_gap_in_the_logs_of_apache)
{
    write_apache((struct content){.last = 2});
    write_apache((struct content){.base = 6, .last = 8, .snapshot = 6});
    struct disk_reader d;
    ck_assert(disk_open(&d, here(), DISK_UNBOUNDED, &why) && d.summary.covered == 6);
    ck_assert_str_eq(read_range(&d, 0, INT64_MAX), "1 2 7 8 OK");
    disk_close(&d);
}

/* The purge of Apache ZooKeeper may have deleted the snapshot of a transfer. zkserver deletes the earlier rows instead.
 */
TEST_LOOP(a_gap_before_the_oldest_snapshot_is_damage_only_in_our_log, 0, FORMATS)
{
    write_disk(_i, (struct content){.base = 1, .last = 8, .snapshot = 4, .missing = 2});
    struct disk_reader d;
    ck_assert(disk_open(&d, here(), DISK_UNBOUNDED, &why) && d.summary.covered == (_i ? 2 : 1));
    ck_assert_str_eq(read_range(&d, -1, INT64_MAX), _i ? "3 4 5 6 7 8 OK" : "DAMAGED");
    ck_assert_str_eq(read_range(&d, 4, 6), "5 6 OK");
    ck_assert_str_eq(read_whole(&d), _i ? "5 8 OK OK" : "5 8 OK DAMAGED");
    disk_close(&d);
}

TEST(the_files_of_apache_prove_only_some_commits_and_ends)
{
    write_apache((struct content){.last = 8, .snapshot = 4});
    write_apache_snapshot(8);
    struct disk_summary s = disk_summarize(here());
    ck_assert(s.extent.committed == 4 && !s.has_uncertain_end);

    put_file(data_2, "snapshot.9", SLICE_OF("ZKSN, interrupted"));
    s = disk_summarize(here());
    ck_assert(s.extent.last == 8 && s.has_uncertain_end);

    write_apache_log((struct content){.flipped = 8}, 4, 8);
    ck_assert_int_eq(disk_summarize(here()).status, DISK_DAMAGED);
}

TEST(the_choice_among_disks)
{
    const struct disk_summary disks[] = {
        {.extent = {.oldest = 6, .last = 8, .current_epoch = 2}, .covered = 6},
        {.extent = {.oldest = 0, .last = 8, .current_epoch = 2}, .covered = 5},
        {.extent = {.oldest = 3, .last = 9, .current_epoch = 1}, .covered = 2},
        {.status = DISK_DAMAGED, .extent = {.last = 20, .current_epoch = 3}},
    };
    struct history_end ends[4];
    for (int i = 0; i < 4; i++) ends[i] = history_end_of(&disks[i]);
    ck_assert_int_eq(disk_choose_newest(ends, 0xf), 0);
    ck_assert_int_eq(disk_choose_newest(ends, 0x8), -1);

    static const int chosen[] = {1, 1, 1, 2, 2, 1, 0, 0, 0, 2, -1};
    for (int at = 0; at <= 10; at++) ck_assert_int_eq(disk_choose_covering(disks, 0xf, at, at), chosen[at]);
    ck_assert_int_eq(disk_choose_covering(disks, 0xf, DISK_WHOLE_LOG, 8), 2);
    ck_assert_int_eq(disk_choose_covering(disks, 0xf, DISK_WHOLE_LOG, zxid_make(2, 0)), 1);
}

UNIT("disk_reader")
