/* Tests of the reading and the import of the files of Apache ZooKeeper. */
#include "store/apache/apache_dir.h"
#include "store/apache/apache_files.h"
#include "tests/lib/store_folder.h"
#include "wire/apache_files.h"

CASE("apache", setup, teardown)

static int64_t in_epoch_1(int counter)
{
    return zxid_make(1, counter);
}

static void put_apache_file(const char *dir, const char *kind, int counter, struct bytes *b)
{
    char *below = xasprintf("%s/version-2", dir), *name = xasprintf("%s.%" PRIx64, kind, in_epoch_1(counter));
    put_file(below, name, bytes_slice(b));
    bytes_free(b);
    free(below);
    free(name);
}

static void put_apache_snapshot(int named, int upto, char mark)
{
    struct bytes b = {0};
    struct tree *t = tree_at(in_epoch_1(upto));
    struct tree_snapshot *s = tree_snapshot_begin(t);
    apache_snapshot_begin(&b);
    while (tree_snapshot_chunk(s, &b, 1000)) continue;
    apache_snapshot_end(&b, 0, NULL);
    if (mark == '!') b.len /= 2;
    put_apache_file(data, "snapshot", named, &b);
    tree_snapshot_end(s);
    tree_free(t);
}

static void put_apache_log(int from, int to, char mark)
{
    struct bytes b = {0}, txn = {0};
    struct txn_maker m = {.zxid = in_epoch_1(to)};
    apache_log_begin(&b);
    for (int at = from; at <= to; at++) {
        struct slice plain = txn_at(in_epoch_1(at));
        bytes_clear(&txn);
        bytes_put(&txn, plain.p, (size_t)plain.len);
        if (mark == 'd') txn_digest_put(&txn, &(struct txn_digest){2, 1});
        apache_log_put(&b, bytes_slice(&txn));
    }
    if (mark == 'h') apache_log_put(&b, SLICE_OF("short"));
    if (mark == 'n') apache_log_put(&b, make_set_data(&m, "/missing", SLICE_OF(""), 1));
    if (mark == 'b') make_header(&m, OP_CREATE);
    if (mark == 'b') apache_log_put(&b, bytes_slice(&m.bytes));
    if (mark == '!') b.data[0] = 'x';
    put_apache_file(logs, "log", from, &b);
    bytes_free(&txn);
    bytes_free(&m.bytes);
}

/* Creates the files in a list of words. "s3-5" is a snapshot with the name 1:3 and the changes up to 1:5, and "l1-4" a
 * log with 1:1 to 1:4. A mark may follow: "!" for a damaged file, and "d" for wrong digests. A log ends with a
 * transaction without a header after "h", without a body after "b", and for a missing znode after "n". */
static void put_apache(const char *words)
{
    ck_works(dir_make("dataDir", "data/version-2", &why) || dir_make("dataLogDir", logs, &why));
    for (; *words != '\0'; words += strcspn(words, " "), words += strspn(words, " "))
        (words[0] == 's' ? put_apache_snapshot : put_apache_log)(words[1] - '0', words[3] - '0', words[4]);
}

static void see_remark(const char *text)
{
    if (strstr(text, "after the requested zxid")) text = "later";
    bytes_printf(&said, " (%s)", strstr(text, "digest") ? "digest" : strstr(text, "instead") ? "older" : text);
}

static void see_remark_of_reading(void *arg, const char *text)
{
    (void)arg;
    see_remark(text);
}

static void see_later(void *arg, int64_t zxid, struct slice txn)
{
    (void)arg;
    (void)txn;
    bytes_printf(&said, " +%d", (int)zxid_counter(zxid));
}

static int list_above(int64_t zxid)
{
    struct apache_files all;
    if (apache_files_find(&all, logs_2, "log.", &why) != 0) return -1;

    struct apache_records *r = apache_records_new(&all);
    struct slice txn;
    int rc;
    apache_records_seek(r, zxid);
    while ((rc = apache_records_next(r, &zxid, &txn, &why)) == 1) see_later(NULL, zxid, txn);
    apache_records_free(r);
    apache_files_free(&all);
    return rc;
}

static void see_progress(void *progress, size_t znodes)
{
    *(size_t *)progress = znodes;
}

/* Each row: the files, the counter of the zxid to read (0: the newest), whether transactions after the snapshot are
 * passed on, and the result or a word of the error. */
static const struct {
    const char *files;
    int at;
    bool passes;
    const char *expected;
} apache_readings[] = {
    {"s2-2 s4-4 l1-3 l4-6", 0, false, "base 4 tree 6 last 6 znodes 6"},
    {"s2-2 s4-4 l1-3 l4-6", 0, true, "+5 +6 base 4 tree 4 last 6 znodes 4"},
    {"s2-2 s4-4 l1-3 l4-6", 3, false, "base 2 tree 3 last 3 znodes 3"},
    {"s2-2 s4-4 l1-3 l4-6", 4, false, "base 4 tree 4 last 4 znodes 4"},
    {"s2-4 l1-6", 0, true, "+5 +6 base 2 tree 4 last 6 znodes 4"},
    {"s2-2 s4-4! s5-5! l1-6", 0, true, "(older) +3 +4 +5 +6 base 2 tree 2 last 6 znodes 2"},
    {"s4-4 l1-2! l3-4 l5-6", 0, false, "base 4 tree 6 last 6 znodes 6"},
    {"s4-4 l1-4! l5-6", 0, false, "base 4 tree 6 last 6 znodes 6"},
    {"s4-4 l1-4 l5-0", 0, false, "base 4 tree 4 last 4 znodes 4"},
    {"s4-4 l1-3", 0, false, "base 4 tree 4 last 4 znodes 4 unlogged"},
    {"s2-4 l1-3", 0, false, "base 2 tree 4 last 4 znodes 4 unlogged"},
    {"s2-4 l1-3", 3, false, "(later) base 2 tree 3 last 3 znodes 4"},
    {"s1-1 s2-4 l1-6", 3, false, "base 1 tree 3 last 3 znodes 3"},
    {"s1-1 s2-4 l1-6", 4, false, "base 2 tree 4 last 4 znodes 4"},
    {"s2-4 l1-3", 4, false, "base 2 tree 4 last 4 znodes 4 unlogged"},
    {"s2-2 l1-5d", 0, false, "(digest) base 2 tree 5 last 5 znodes 5"},
    {"s2-4 l1-4d", 0, false, "base 2 tree 4 last 4 znodes 4"},
    {"s2-2 l1-3n", 0, false, "base 2 tree 4 last 4 znodes 3"},
    {"l1-3 l4-5", 0, true, "base 0 tree 5 last 5 znodes 5"},
    {"", 0, false, "first"},
    {"s4-4", 3, false, "purged"},
    {"l2-3", 0, false, "snapshot, and"},
    {"s4-4 l2-5", 3, false, "that zxid"},
    {"s2-2! s4-4! l1-5", 0, false, "snapshot.100000004"},
    {"s2-2 l1-3 l5-6", 0, false, "0x100000005"},
    {"s2-2 l1-3!", 0, false, "backup"},
    {"s2-2 l1-3h", 0, false, "invalid"},
    {"s2-2 l1-3b", 0, false, "(create)"},
    {"l1-3n", 0, false, "no log contains the creation"},
};

TEST_LOOP(apache_files_are_read_like_at_its_start, 0, sizeof apache_readings / sizeof *apache_readings)
{
    struct apache_state s;
    size_t progress = 0;
    int at = apache_readings[_i].at;
    const struct apache_reading how = {.data_dir = data,
                                       .log_dir = logs,
                                       .at = at > 0 ? in_epoch_1(at) : APACHE_NEWEST,
                                       .arg = &progress,
                                       .remark = see_remark_of_reading,
                                       .progress = see_progress,
                                       .record = apache_readings[_i].passes ? see_later : NULL};
    put_apache(apache_readings[_i].files);
    if (apache_dir_read(&s, &how, &why) != 0) {
        ck_fails(!s.tree, apache_readings[_i].expected);
        return;
    }
    bytes_printf(&said, " base %d tree %d last %d znodes %zu%s", (int)s.base, (int)s.zxid, (int)s.last,
                 tree_count(s.tree) - 5, s.unlogged ? " unlogged" : "");
    ck_assert_str_eq(take_said(), apache_readings[_i].expected);
    ck_assert(!why && progress == (s.zxid > s.base && !(s.unlogged && progress == 0) ? tree_count(s.tree) : 0));
    apache_state_free(&s);
}

TEST_LOOP(an_unreadable_apache_file_is_named, 0, 2)
{
    struct apache_state s;
    const char *path = _i ? "log/version-2/log.100000004" : "data/version-2/snapshot.100000004";
    put_apache(_i ? "s2-2 l1-3" : "l1-3");
    ck_assert_int_eq(mkdir(path, 0755), 0);
    ck_fails(apache_dir_read(&s, &(struct apache_reading){data, logs, APACHE_NEWEST, NULL, NULL, NULL, NULL}, &why) ==
                 -1,
             strerror(EISDIR));
}

/* The log is longer than the first steps in which it is read. */
TEST(an_apache_log_is_read_up_to_its_preallocated_space)
{
    enum { COUNT = 9000, RECORD_HEADER = 12 };
    struct bytes b = {0};
    apache_log_begin(&b);
    for (int at = 1; at <= COUNT; at++) apache_log_put(&b, txn_at(in_epoch_1(at)));
    size_t used = b.len;
    ck_assert_uint_gt(used, 256 << 10);
    for (int i = 0; i < 1 << 20; i++) bytes_u8(&b, 0);

    for (size_t len = used - 200; len < used + 200; len++)
        ck_assert(apache_log_ends_within(b.data, len) == (len >= used + RECORD_HEADER));

    put_apache("");
    put_apache_file(logs, "log", 1, &b);
    ck_works(list_above(in_epoch_1(COUNT - 2)));
    ck_assert_str_eq(take_said(), "+8999 +9000");
}

/* The last hole is longer than the first steps in which a log is read. */
TEST_LOOP(a_hole_in_an_apache_log_is_not_its_end, 0, 5)
{
    static const struct {
        size_t from, len;
        uint8_t value;
    } damage[] = {{0, 12, 0}, {20, 512, 0}, {10, 1, 0xff}, {9, 1, 0x0f}, {0, 200 << 10, 0}};
    struct bytes b = {0};
    size_t fourth = 0;
    apache_log_begin(&b);
    for (int at = 1; at <= 9000; at++) {
        if (at == 4) fourth = b.len;
        apache_log_put(&b, txn_at(in_epoch_1(at)));
    }
    memset(b.data + fourth + damage[_i].from, damage[_i].value, damage[_i].len);
    ck_assert_uint_eq(apache_log_find_hole(b.data, b.len), fourth);
    put_apache("s2-2");
    put_apache_file(logs, "log", 1, &b);

    struct apache_state s;
    struct apache_reading how = {.data_dir = data, .log_dir = logs, .at = APACHE_NEWEST};
    ck_fails(apache_dir_read(&s, &how, &why) == -1, "0x100000003");
    ck_fails(list_above(in_epoch_1(3)) == -1, "0x100000003");
    how.at = in_epoch_1(3);
    ck_works(apache_dir_read(&s, &how, &why));
    apache_state_free(&s);
}

TEST(an_interrupted_append_is_no_hole)
{
    struct bytes b = {0};
    apache_log_begin(&b);
    for (int at = 1; at <= 3; at++) apache_log_put(&b, txn_at(in_epoch_1(at)));
    for (size_t written = b.len; written-- > 0;) {
        b.data[written] = 0;
        ck_assert_uint_eq(apache_log_find_hole(b.data, b.len), 0);
        ck_assert_uint_eq(apache_log_find_hole(b.data, written), 0);
    }
    bytes_free(&b);
}

TEST(apache_logs_are_listed_from_a_zxid)
{
    ck_fails(list_above(0) == -1, "log");
    put_apache("l2-3! l4-6 l6-7");
    ck_works(list_above(in_epoch_1(3)));
    ck_assert_str_eq(take_said(), "+4 +5 +6 +7");
    ck_fails(list_above(in_epoch_1(2)) == -1, "log.100000002");
    put_apache("l8-8h");
    ck_fails(list_above(in_epoch_1(7)) == -1, "0x100000008");
    ck_assert_str_eq(take_said(), "+8");
}

TEST(only_apache_names_are_found)
{
    static const char *const names[] = {"log.b.gz",  "log.a", "log.c.snappy",         "log.",
                                        "log.d.txt", "xog.1", "log.fffffffffffffffff"};
    struct apache_files found;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) put_file(logs, names[i], SLICE_OF(""));
    ck_works(apache_files_find(&found, logs, "log.", &why));
    ck_assert(found.n == 3 && found.list[0].zxid == 0xa && found.list[1].zxid == 0xb && found.list[2].zxid == 0xc);
    apache_files_free(&found);
    ck_assert(apache_dir_has_data(data, logs) && !store_has_apache(data, logs));
}

static const struct {
    const char *dir, *name, *content;
    bool own, apache;
} owners[] = {
    {"log", "log.db", "x", true, false},          {"log", "log.db", "", false, false},
    {"log", "log.db-wal", "x", true, false},      {"data", "snapshot.1.db", "x", true, false},
    {"data", "myid", "x", false, false},          {"data/version-2", "snapshot.1", "x", false, true},
    {"log/version-2", "log.1", "x", false, true},
};

TEST_LOOP(one_file_shows_whose_data_a_folder_has, 0, sizeof owners / sizeof *owners)
{
    put_file(owners[_i].dir, owners[_i].name, slice_str(owners[_i].content));
    ck_assert(store_has_own(data, logs) == owners[_i].own && store_has_apache(data, logs) == owners[_i].apache);
}

/* A link to itself cannot be listed by any user, like the private folder of another user. */
TEST_LOOP(a_folder_of_apache_that_cannot_be_listed_counts_as_data, 0, 2)
{
    const char *dir = _i ? logs : data, *name = _i ? "log/version-2" : "data/version-2";
    put_file(dir, "version-2", SLICE_OF("no folder"));
    ck_assert(!store_has_apache(data, logs));
    ck_assert(unlink(name) == 0 && symlink("version-2", name) == 0);
    ck_assert(store_has_apache(data, logs));
}

static struct takeover takeover;

static int take_over(void)
{
    takeover = (struct takeover){.data_dir = data,
                                 .log_dir = logs,
                                 .member = takeover.member,
                                 .no_logs = takeover.no_logs,
                                 .remark = see_remark};
    return store_take_over(&takeover, &why);
}

/* Each row: whether the server is a member, the content of acceptedEpoch and currentEpoch, and the stored epochs. */
static const struct {
    bool member;
    const char *accepted, *current, *expected;
} epochs[] = {
    {true, "5", "4", "5/4"},
    {true, NULL, NULL, "1/1"},
    {false, NULL, NULL, "-1/-1"},
    {false, "0", "0", "0/0"},
    {true, "2", "3", "3/3"},
    {false, "x", "-5", "-1/-1"},
    {false, "2147483647", "2147483648", "2147483647/-1"},
};

TEST_LOOP(an_import_keeps_the_history_and_the_epochs, 0, sizeof epochs / sizeof *epochs)
{
    use_folders(_i % 2);
    put_apache("s2-3 s4-4! l1-5");
    if (epochs[_i].accepted) put_file("data/version-2", "acceptedEpoch", slice_str(epochs[_i].accepted));
    if (epochs[_i].current) put_file("data/version-2", "currentEpoch", slice_str(epochs[_i].current));
    put_file("data/version-2/takeover.tmp", "snapshot.1ffffffff.db", SLICE_OF("from an interrupted attempt"));
    takeover.member = epochs[_i].member;
    ck_works(take_over());
    ck_assert_str_eq(take_said(), "(older)");
    ck_assert(takeover.zxid == in_epoch_1(5) && takeover.znodes == 9 && takeover.sessions == 0 && !takeover.unlogged);
    if (_i % 2 == 1)
        ck_assert_str_eq(steps_from("rename to log/version-2/log.sqlite"),
                         "rename to log/version-2/log.sqlite, sync log/version-2/., rename to "
                         "data/version-2/snapshot.100000003.db, sync data/version-2/.");
    ck_assert_ptr_null(strstr(files(), "takeover"));
    char *expected = xasprintf("snapshot 100000003 100000004? 100000005? epochs %s", epochs[_i].expected);
    ck_assert_str_eq(stored(), expected);
    struct store_reader *r = reader_open(data, logs, &why);
    ck_assert(reader_extent(r)->base == in_epoch_1(3) && reader_extent(r)->committed == in_epoch_1(3));
    reader_close(r);
    ck_fails(take_over() == -1, "already");
    free(expected);
}

TEST(an_import_without_logs_needs_a_permission)
{
    put_apache("s4-4");
    ck_fails(take_over() == -1 && takeover.unlogged, "0x100000004");
    ck_assert_str_eq(files(), "data/version-2/snapshot.100000004 log/version-2");
    takeover.no_logs = true;
    ck_works(take_over());
    ck_assert_str_eq(stored(), "snapshot 100000004 epochs -1/-1");
}

static void put_usual_apache(void)
{
    put_apache("s2-2 l1-3");
}

static void is_imported_again(void)
{
    if (access("data/version-2/snapshot.100000002.db", F_OK) != 0) ck_works(take_over());
    ck_assert_str_eq(stored(), "snapshot 100000002 100000003? epochs -1/-1");
}

TEST(a_failed_import_can_be_repeated)
{
    fail_each(FAULT_RENAME, put_usual_apache, take_over, is_imported_again);
    fail_each(FAULT_SYNC_DIR, put_usual_apache, take_over, is_imported_again);
}

TEST_LOOP(an_import_reports_each_failed_write_and_sync, 0, 2)
{
    fail_each(_i ? FAULT_SYNC : FAULT_WRITE, put_usual_apache, take_over, is_imported_again);
}

TEST(an_import_counts_the_sessions_in_the_log)
{
    struct bytes b = {0};
    struct txn_maker m = {.zxid = in_epoch_1(2)};
    put_apache("s2-2 l1-2");
    apache_log_begin(&b);
    apache_log_put(&b, make_create_session(&m, 7, 4000));
    put_apache_file(logs, "log", 3, &b);
    ck_works(take_over());
    ck_assert(takeover.sessions == 1 && takeover.znodes == 6);
    bytes_free(&m.bytes);
}

/* The log of epoch 2 begins with the counter _i. */
TEST_LOOP(an_import_detects_a_missing_log_at_the_start_of_an_epoch, 1, 3)
{
    struct bytes b = {0};
    char *name = xasprintf("log.20000000%d", _i);
    put_usual_apache();
    apache_log_begin(&b);
    apache_log_put(&b, txn_at(zxid_make(2, _i)));
    put_file("log/version-2", name, bytes_slice(&b));
    if (_i == 1)
        ck_works(take_over());
    else
        ck_fails(take_over() == -1, "missing");
    bytes_free(&b);
    free(name);
}

TEST(an_import_reports_a_wrong_digest_once)
{
    put_apache("s2-2 l1-5d");
    ck_works(take_over());
    ck_assert_str_eq(take_said(), "(digest)");
}

TEST(an_import_rejects_a_transaction_with_which_the_server_cannot_start)
{
    put_apache("s2-2 l1-3b");
    ck_fails(take_over() == -1, "0x100000004");
    ck_assert(!store_has_own(data, logs));
}

TEST(an_import_rejects_a_member_with_an_unreadable_epoch)
{
    put_usual_apache();
    put_file("data/version-2", "acceptedEpoch", SLICE_OF(""));
    takeover.member = true;
    ck_fails(take_over() == -1, "acceptedEpoch");
}

TEST_LOOP(the_folders_of_a_running_server_are_not_changed, 0, 2)
{
    const char *locked = _i ? "dataLogDir" : "dataDir";
    fill();
    put_usual_apache();
    int lock = dir_lock(locked, _i ? logs : data, &why);
    ck_fails(quarantine() == -1, locked);
    ck_fails(install(NULL) == -1, locked);
    ck_fails(take_over() == -1, locked);
    close(lock);
    is_filled();
}

UNIT("store_apache")
