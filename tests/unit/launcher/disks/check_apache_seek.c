/* Tests the bounded search in the logs of Apache ZooKeeper against the list of the written transactions. */
#include "base/rnd.h"
#include "control/ledger.h"
#include "launcher/disks/apache_seek.h"
#include "tests/lib/store_folder.h"
#include "wire/apache_files.h"

enum { WRITTEN_MOST = 400000, PREALLOCATED = 64 << 20 };

static struct logged_txn written[WRITTEN_MOST];
static size_t n_written, n_listed;
static int64_t last_listed;
static struct rnd rnd = {1};
static char log_path[64];

/* Writes a log whose transactions contain up to `most` zeros, which look like its end. Returns its size. */
static size_t write_log(size_t size, size_t most)
{
    static const uint8_t zeros[1 << 20];
    struct bytes log = {0}, txn = {0};
    int64_t zxid = n_written ? written[n_written - 1].zxid + 1 : zxid_make(1, 1);
    snprintf(log_path, sizeof log_path, "log.%" PRIx64, (uint64_t)zxid);
    apache_log_begin(&log);
    while (log.len < size && n_written < WRITTEN_MOST) {
        bytes_clear(&txn);
        txn_header_put(&txn, &(struct txn_header){.zxid = zxid, .type = OP_SET_DATA});
        jute_put_string(&txn, slice_of(zeros, rnd_next(&rnd) % most));
        apache_log_put(&log, bytes_slice(&txn));
        written[n_written++] = (struct logged_txn){zxid, ledger_txn_id(bytes_slice(&txn))};
        zxid = rnd_next(&rnd) % 5000 ? zxid + 1 : zxid_make(zxid_epoch(zxid) + 1, 1);
    }

    size = log.len;
    put_file(".", log_path, bytes_slice(&log));
    bytes_free(&log);
    bytes_free(&txn);
    return size;
}

static struct apache_seek *open_logs(void)
{
    static struct apache_files listed;
    apache_files_free(&listed);
    ck_assert_int_eq(apache_files_find(&listed, ".", "log.", NULL), 0);
    return apache_seek_open(&listed, APACHE_SEEK_BUDGET);
}

static void check_find(int64_t zxid, size_t expected)
{
    struct apache_seek *s = open_logs();
    struct logged_txn found;
    ck_assert(apache_seek_find(s, zxid, &found));
    ck_assert(found.zxid == written[expected].zxid && found.id == written[expected].id);
    apache_seek_close(s);
}

static void count_listed(void *arg, int64_t zxid, struct slice txn)
{
    (void)arg;
    (void)txn;
    n_listed++;
    last_listed = zxid;
}

static bool list_tail(int64_t above)
{
    struct apache_seek *s = open_logs();
    n_listed = 0;
    last_listed = 0;
    bool is_whole = apache_seek_tail(s, above, count_listed, NULL);
    apache_seek_close(s);
    return is_whole;
}

CASE("seek", setup, teardown)

TEST_LOOP(a_log_can_be_larger_than_the_budget, 0, 4)
{
    static const size_t most[] = {200, 10000, 100000, 1000000};
    write_log(100000, most[_i]);
    write_log(APACHE_SEEK_BUDGET + APACHE_SEEK_TAIL, most[_i]);
    ck_assert(truncate(log_path, PREALLOCATED) == 0);

    check_find(INT64_MAX, n_written - 1);
    for (int i = 0; i < 20; i++) {
        size_t at = rnd_next(&rnd) % (n_written - 1);
        check_find(written[at + 1].zxid - 1, at);
    }

    ck_assert(list_tail(written[n_written - 3].zxid) && n_listed == 2);
    ck_assert(!list_tail(0) && n_listed < n_written / 4 && last_listed == written[n_written - 1].zxid);
}

TEST(the_tail_spans_files_and_omits_a_torn_record)
{
    write_log(5000, 100);
    const size_t size = write_log(5000, 100);
    ck_assert(truncate(log_path, (off_t)size - 1) == 0);
    check_find(INT64_MAX, n_written - 2);
    ck_assert(list_tail(0) && n_listed == n_written - 1);
    ck_assert(list_tail(written[4].zxid) && n_listed == n_written - 6);
}

TEST(a_damaged_byte_is_reported_or_ends_the_log)
{
    const size_t size = write_log(1500, 60);
    int fd = open(log_path, O_RDWR), reported = 0;
    for (off_t at = 16; at < (off_t)size; at++) {
        uint8_t byte;
        ck_assert(pread(fd, &byte, 1, at) == 1 && pwrite(fd, &(uint8_t){byte ^ 0x81}, 1, at) == 1);
        reported += !list_tail(0);
        ck_assert(n_listed < n_written);
        ck_assert(pwrite(fd, &byte, 1, at) == 1);
    }
    ck_assert_int_gt(reported, (int)size * 9 / 10);
    close(fd);
}

UNIT("apache_seek")
