/* Tests of the maintenance of the log: its order, its syncs, and its use of space. */
#include <sys/statvfs.h>

#include "tests/lib/store_folder.h"

CASE("chores", setup, teardown)

enum { LIMIT_MS = 4000, LATER = 100 };

/* Each row: the duration of the last commit, the size of the write-ahead log, and the step of an idle log. */
static const struct {
    int commit_ms, pages;
    bool has_hint;
    enum chore expected;
} rows[] = {
    {1, 999, false, CHORE_NONE},    {1, 1000, false, CHORE_MARK},   {1, 1000, true, CHORE_HINT},
    {799, 1000, false, CHORE_MARK}, {800, 1000, false, CHORE_NONE}, {800, 6399, false, CHORE_NONE},
    {800, 6400, false, CHORE_MARK}, {1333, 10, true, CHORE_HINT},   {1334, 10, true, CHORE_NONE},
    {9000, 6400, true, CHORE_MARK},
};

TEST_LOOP(a_slow_disk_postpones_maintenance, 0, sizeof rows / sizeof *rows)
{
    struct log l = {.tuning = store_usual,
                    .checkpoint_later = LATER,
                    .prefilled = true,
                    .write_limit_us = LIMIT_MS * INT64_C(1000),
                    .commit_us = rows[_i].commit_ms * INT64_C(1000),
                    .wal_pages = rows[_i].pages,
                    .committed = rows[_i].has_hint};
    ck_assert_int_eq(chore_next(&l, true), rows[_i].expected);

    /* A standalone server has no quorum to lose. */
    l.write_limit_us = 0;
    l.committed = 0;
    ck_assert_int_eq(chore_next(&l, true), l.wal_pages >= 1000 ? CHORE_MARK : CHORE_NONE);
}

/* Run 1 has a relaxed log. */
TEST_LOOP(a_write_waits_for_few_syncs_of_a_checkpoint, 0, 2)
{
    config.relaxed = _i == 1;
    fill();
    struct store *s = open_store();
    append_now(s, 9);
    ck_works(log_note_checkpoint(&s->log, CHECKPOINT_BEGUN, &why));

    record_steps();
    ck_works(log_checkpoint(&s->log, &why));
    append_now(s, 10);
    ck_assert_int_eq(counted[FAULT_SYNC], config.relaxed ? 4 : 3);
    store_close(s);
}

/* In run 0, the zeros would take a large part of the free space. In run 1, a quota ends them. */
TEST_LOOP(a_prefill_takes_no_space_that_is_scarce, 0, 2)
{
    enum { QUOTA = 256 * 1024 };
    struct statvfs disk;
    ck_assert_int_eq(statvfs(".", &disk), 0);
    fill();
    struct store *s = open_store();
    append_now(s, 9);
    off_t before = size_of("log/version-2/log.sqlite-wal");

    uint64_t quarter = (uint64_t)disk.f_bavail * disk.f_frsize / 4;
    bool is_scarce = _i == 0 && quarter < INT32_MAX;
    s->log.tuning.prefill = is_scarce ? (int)quarter : 2 * QUOTA;
    fault_set(&(struct fault_plan){.room = QUOTA, .no_sync = true, .observe = note_step});
    counted[FAULT_WRITE] = 0;
    ck_works(log_prefill(&s->log, &why));
    ck_assert_int_eq(counted[FAULT_WRITE] == 0, is_scarce);
    ck_assert_int_eq(size_of("log/version-2/log.sqlite-wal"), before);

    record_steps();
    store_close(s);
}

UNIT("store_chores")
