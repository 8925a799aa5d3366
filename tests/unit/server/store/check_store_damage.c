/* Damages the files of a small disk, and compares the next start with that of the intact disk. */
#include "base/cursor.h"
#include "os/files/file.h"
#include "store/check/salvage.h"
#include "store/server_files.h"
#include "tests/lib/store_folder.h"

enum { SECTOR = 512, PAGE = 4096, FRAME = 24 + PAGE, ROWS_PER_EPOCH = 40, LATE_ROWS = 3 };
enum ending { STOPPED, KILLED, KILLED_RELAXED, ENDINGS };
enum { DB, WAL, OLD_SNAPSHOT, SNAPSHOT, NOTE, FILES };

static const char *const paths[FILES] = {"data/version-2/log.sqlite", "data/version-2/log.sqlite-wal",
                                         "data/version-2/snapshot.100000004.db", "data/version-2/snapshot.100000008.db",
                                         "data/version-2/wal.synced"};
static const int64_t last_zxid = INT64_C(0x200000000) + ROWS_PER_EPOCH + LATE_ROWS;
static struct bytes original[FILES];

CASE("damage", setup, teardown)

/* --- the disk --- */

/* Fills `original` with two epochs of rows. After a kill, the last rows are only in the write-ahead log. */
static void make_disk(enum ending ending)
{
    use_folders(false);
    config.relaxed = ending == KILLED_RELAXED;
    struct store *s = open_store();
    submit(s, (struct disk_op){.type = DISK_EPOCHS, .accepted_epoch = 3, .current_epoch = 2});
    for (int epoch = 1; epoch <= 2; epoch++)
        for (int n = 1; n <= ROWS_PER_EPOCH; n++)
            submit(s, (struct disk_op){.type = DISK_APPEND, .zxid = zxid_make(epoch, n)});
    store_close(s);
    ck_works(write_snapshot(data_2, zxid_make(1, 4)));
    ck_works(write_snapshot(data_2, zxid_make(1, 8)));

    s = open_store();
    for (int64_t zxid = last_zxid - LATE_ROWS + 1; zxid <= last_zxid; zxid++) append_now(s, zxid);
    synced_note(&s->log);
    if (ending == STOPPED) store_close(s);
    for (int f = 0; f < FILES; f++) {
        bytes_clear(&original[f]);
        file_read(&original[f], paths[f], FILE_ANY_SIZE);
    }
    if (ending != STOPPED) store_close(s);
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true});
}

static void overwrite(int file, size_t at, const void *bytes, size_t len)
{
    int fd = open(paths[file], O_WRONLY | O_CREAT, 0644);
    ck_assert_int_eq(pwrite(fd, bytes, len, (off_t)at), len);
    close(fd);
}

/* wal.synced begins with the inode of the write-ahead log, which is new. */
static void restore_disk(void)
{
    walk(data, delete_one);
    ck_assert(mkdir(data, 0755) == 0 && mkdir(data_2, 0755) == 0);
    for (int f = 0; f < FILES; f++)
        if (original[f].len > 0) overwrite(f, 0, original[f].data, original[f].len);

    struct stat st;
    if (stat(paths[WAL], &st) != 0) return;
    uint64_t inode = config.relaxed ? ~(uint64_t)st.st_ino : st.st_ino;
    overwrite(NOTE, 0, &inode, sizeof inode);
    ck_assert_int_eq(link(paths[WAL], "data/version-2/wal.link"), 0);
}

static void flip(int file, size_t at, unsigned bit)
{
    uint8_t byte = original[file].data[at] ^ (uint8_t)(1U << bit);
    overwrite(file, at, &byte, 1);
}

static uint64_t sum_of_files(void)
{
    struct bytes all = {0};
    for (int f = 0; f < FILES; f++) file_read(&all, paths[f], FILE_ANY_SIZE);
    uint64_t sum = db_sum(DB_SUM_START, all.data, all.len);
    bytes_free(&all);
    return sum;
}

/* --- a start --- */

struct started {
    bool is_refused;
    bool is_wrong; /* the tree or a transaction differs from the history, or one is missing in between */
    int64_t snapshot, last, committed;
    struct bytes tree;
    struct store_epochs epochs;
};

static void take_snapshot(void *arg, int64_t zxid, struct slice elements)
{
    struct started *s = arg;
    s->snapshot = s->last = zxid;
    bytes_put(&s->tree, elements.p, (size_t)elements.len);
}

static void take_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    struct started *s = arg;
    bool ends_epoch = s->last == 0 || s->last == zxid_make(1, ROWS_PER_EPOCH);
    int64_t expected = ends_epoch ? zxid_make(zxid_epoch(s->last) + 1, 1) : s->last + 1;
    s->is_wrong |= zxid != expected || !slice_equal(record, txn_at(zxid));
    s->last = zxid;
    s->committed = committed;
}

static bool is_tree_at(int64_t zxid, struct slice elements)
{
    struct bytes expected = {0};
    struct tree *t = tree_at(zxid);
    struct tree_snapshot *snapshot = tree_snapshot_begin(t);
    while (next_piece(snapshot, &expected)) continue;
    tree_snapshot_end(snapshot);
    tree_free(t);

    bool is = expected.data && elements.p && slice_equal(bytes_slice(&expected), elements);
    bytes_free(&expected);
    return is;
}

/* A store that starts must also accept the next write. */
static struct started start(void)
{
    struct started result = {0};
    struct store *s = store_open(&config, NULL);
    result.is_refused = !s;
    if (!s) return result;

    ck_works(store_load(s, &(struct store_sink){&result, take_snapshot, take_record, NULL}, &result.epochs, &why));
    append_now(s, result.last + 1);
    store_close(s);
    if (result.snapshot > 0) result.is_wrong |= !is_tree_at(result.snapshot, bytes_slice(&result.tree));
    bytes_free(&result.tree);
    return result;
}

static enum store_health health(void)
{
    struct store_verdict v;
    store_check(data, logs, &v);
    enum store_health found = v.health;
    store_verdict_clear(&v);
    return found;
}

/* --- all places --- */

static struct {
    int same, refused, undetectable;
} counts;
static struct started intact;

/* The kinds of damage that docs/reference/storage.md calls undetectable. */
enum excuse { NO_EXCUSE, EARLIER_STATE, PLAUSIBLE_NUMBER };

/* Judges the start of the damaged disk, and restores the disk. */
static void judge(const char *kind, int file, size_t at, enum excuse excuse)
{
    uint64_t before = sum_of_files();
    enum store_health verdict = health();
    struct started s = start();
    ck_assert_msg(s.is_refused == (verdict == STORE_DAMAGED || verdict == STORE_UNKNOWN),
                  "%s at %zu of %s: the check and the start disagree", kind, at, paths[file]);

    bool has_numbers = s.epochs.accepted == 3 && s.epochs.current == 2 && s.committed <= intact.committed;
    if (s.is_refused) {
        ck_assert_msg(sum_of_files() == before, "%s at %zu of %s: the files have changed", kind, at, paths[file]);
        counts.refused++;
    } else if (!s.is_wrong && s.last == last_zxid && has_numbers) {
        counts.same++;
    } else {
        bool is_excused = excuse == EARLIER_STATE || (excuse == PLAUSIBLE_NUMBER && s.last == last_zxid);
        ck_assert_msg(is_excused && !s.is_wrong, "%s at %zu of %s is not detected", kind, at, paths[file]);
        counts.undetectable++;
    }
    restore_disk();
}

static void damage_sectors(int file)
{
    static const uint8_t zeros[SECTOR];
    for (size_t at = 0; at < original[file].len; at += SECTOR) {
        size_t len = original[file].len - at < SECTOR ? original[file].len - at : SECTOR;
        overwrite(file, at, zeros, len);
        judge("zeros", file, at, NO_EXCUSE);
        flip(file, at + len / 2, at / SECTOR % 8);
        judge("a bit", file, at + len / 2, NO_EXCUSE);
        ck_assert_int_eq(truncate(paths[file], (off_t)at), 0);
        judge("a cut", file, at, at == 0 && file <= WAL ? EARLIER_STATE : NO_EXCUSE);
    }
}

/* Flips `bits` bits of each byte, one at a time. */
static void damage_bytes(int file, size_t from, size_t len, unsigned bits, enum excuse excuse)
{
    for (size_t at = from; at < from + len && at < original[file].len; at++) {
        for (unsigned bit = 0; bit < bits; bit++) {
            flip(file, at, (at + bit) % 8);
            judge("a bit", file, at, excuse);
        }
    }
}

static void damage_headers(void)
{
    enum { FILE_HEADER = 100, PAGE_HEADER = 12 };
    damage_bytes(DB, 0, FILE_HEADER + PAGE_HEADER, 1, NO_EXCUSE);
    for (size_t at = PAGE; at < original[DB].len; at += PAGE) damage_bytes(DB, at, PAGE_HEADER, 8, NO_EXCUSE);
    damage_bytes(SNAPSHOT, 0, FILE_HEADER, 1, NO_EXCUSE);
    damage_bytes(NOTE, 0, original[NOTE].len, 1, NO_EXCUSE);

    damage_bytes(WAL, 0, WAL_HEADER, 1, NO_EXCUSE);
    for (size_t at = WAL_HEADER; at < original[WAL].len; at += FRAME) {
        damage_bytes(WAL, at, WAL_FRAME, 1, NO_EXCUSE);
        bool is_after_commit = at > WAL_HEADER && be32_get(original[WAL].data + at - FRAME + 4) != 0;
        ck_assert_int_eq(truncate(paths[WAL], (off_t)at), 0);
        judge("a cut", WAL, at, is_after_commit ? EARLIER_STATE : NO_EXCUSE);
    }
}

/* The table meta is page 3. After a kill, the start reads the last frame with that page. */
static void damage_meta(void)
{
    int file = DB;
    size_t page = (size_t)2 * PAGE;
    for (size_t at = WAL_HEADER; at < original[WAL].len; at += FRAME) {
        if (be32_get(original[WAL].data + at) != 3) continue;
        file = WAL;
        page = at + WAL_FRAME;
    }

    uint32_t fields = be32_get(original[file].data + page + 3);
    size_t cells = fields >> 16, content = fields & 0xffff;
    ck_assert_uint_ge(cells, 5);
    damage_bytes(file, page + 8, 2 * cells, 8, NO_EXCUSE);
    damage_bytes(file, page + content, PAGE - content, 8, file == DB ? PLAUSIBLE_NUMBER : NO_EXCUSE);
}

TEST_LOOP(each_damage_is_harmless_or_refused_or_documented, STOPPED, KILLED + 1)
{
    make_disk(_i);
    restore_disk();
    intact = start();
    ck_assert(!intact.is_refused && !intact.is_wrong && intact.last == last_zxid);
    restore_disk();

    memset(&counts, 0, sizeof counts);
    for (int file = 0; file < FILES; file++) damage_sectors(file);
    damage_headers();
    damage_meta();
    fprintf(stderr, "# after a %s: %d same, %d refused, %d undetectable\n", _i == STOPPED ? "stop" : "kill",
            counts.same, counts.refused, counts.undetectable);
    ck_assert(counts.same > 0 && counts.refused > 0);
}

/* --- single cases --- */

static void damage_last_commit(enum ending ending)
{
    make_disk(ending);
    restore_disk();
    flip(WAL, original[WAL].len - 1, 0);
}

TEST_LOOP(a_refusal_survives_the_sqlite3_shell_and_a_purge, KILLED, ENDINGS)
{
    damage_last_commit(_i);
    ck_fails(!store_open(&config, &why), "log.sqlite-wal");
    ck_assert_uint_eq(store_make_room(&config, 1), 0);

    sql(paths[DB], "SELECT count(*) FROM log");
    ck_assert_int_ne(access(paths[WAL], F_OK), 0);
    ck_fails(!store_open(&config, &why), "wal.link");
    ck_fails(!store_open(&config, &why), "0x20000002a");

    unlink(paths[DB]);
    ck_assert_int_eq(start().last, zxid_make(1, 8));
}

static void change_note(int64_t fewer_frames, uint64_t later_boot)
{
    struct synced note;
    ck_assert(synced_read(data_2, WAL_SYNCED, &note));
    note.frames -= fewer_frames;
    note.boot += later_boot;
    note.sum = db_sum(DB_SUM_START, (const uint8_t *)&note + 8, sizeof note - 16);
    overwrite(NOTE, 0, &note, sizeof note);
    ck_assert(synced_read(data_2, WAL_SYNCED, &note));
}

TEST(an_invalid_frame_beyond_the_record_is_a_torn_end)
{
    damage_last_commit(KILLED);
    change_note(1, 0);
    ck_assert_int_eq(health(), STORE_TORN);
    ck_assert_int_eq(start().last, last_zxid - 1);
}

TEST_LOOP(only_a_synced_record_applies_after_a_boot, KILLED, ENDINGS)
{
    damage_last_commit(_i);
    change_note(0, 1);
    ck_assert_int_eq(start().is_refused, _i == KILLED);
}

TEST_LOOP(a_record_of_format_1_applies_if_it_is_synced, KILLED, ENDINGS)
{
    damage_last_commit(_i);
    ck_assert_int_eq(truncate(paths[NOTE], 40), 0);
    ck_assert_int_eq(start().is_refused, _i == KILLED);
}

TEST_LOOP(a_copied_write_ahead_log_is_protected_also_after_a_failure, KILLED, ENDINGS)
{
    make_disk(_i);
    restore_disk();
    unlink(paths[NOTE]);
    struct store *s = open_store();
    ck_assert_int_eq(health(), STORE_UNKNOWN);
    s->log.sound = false;
    store_close(s);

    flip(WAL, original[WAL].len - 1, 0);
    ck_assert_int_eq(health(), STORE_DAMAGED);
}

TEST_LOOP(an_invalid_header_is_torn_only_after_a_checkpoint, 0, 2)
{
    make_disk(STOPPED);
    struct store *s = open_store();
    append_now(s, last_zxid + 1);
    if (_i == 1) ck_works(log_checkpoint(&s->log, &why));
    synced_note(&s->log);
    s->log.sound = false;
    store_close(s);

    overwrite(WAL, 12, "torn", 4);
    ck_assert_int_eq(health(), _i == 1 ? STORE_TORN : STORE_DAMAGED);
    ck_assert_int_eq(start().last, _i == 1 ? last_zxid + 1 : 0);
}

TEST(a_write_ahead_log_without_its_database_is_damage)
{
    make_disk(KILLED);
    restore_disk();
    unlink(paths[DB]);
    ck_assert(health() == STORE_DAMAGED && start().is_refused);
}

TEST(a_zeroed_last_commit_is_damage)
{
    static const uint8_t zeros[FRAME];
    make_disk(KILLED);
    restore_disk();
    overwrite(WAL, original[WAL].len - FRAME, zeros, FRAME);
    ck_assert_int_eq(health(), STORE_DAMAGED);
}

/* Gives the write-ahead log the valid header of a round that is this many rounds later. */
static void shift_header(int32_t rounds)
{
    uint8_t header[WAL_HEADER];
    int fd = open(paths[WAL], O_RDONLY);
    ck_assert_int_eq(read(fd, header, sizeof header), sizeof header);
    close(fd);
    be32_put(header + 16, be32_get(header + 16) + (uint32_t)rounds);
    header[20] ^= 1;

    uint32_t words[6], a = 0, b = 0;
    memcpy(words, header, sizeof words);
    for (int i = 0; i < 6; i += 2) {
        a += words[i] + b;
        b += words[i + 1] + a;
    }
    be32_put(header + 24, a);
    be32_put(header + 28, b);
    overwrite(WAL, 0, header, sizeof header);
}

/* Returns a store whose last three commits are only in the write-ahead log. */
static struct store *open_and_write(void)
{
    make_disk(STOPPED);
    struct store *s = open_store();
    for (int i = 1; i <= 3; i++) append_now(s, last_zxid + i);
    synced_note(&s->log);
    return s;
}

static void kill_store(struct store *s)
{
    s->log.sound = false;
    store_close(s);
}

static const struct {
    int32_t rounds;
    bool has_checkpoint;
    enum store_health health;
} headers[] = {
    {-1, false, STORE_DAMAGED},      {1, false, STORE_DAMAGED}, {2, false, STORE_DAMAGED},
    {1 << 30, false, STORE_DAMAGED}, {1, true, STORE_WHOLE},
};

TEST_LOOP(the_header_of_another_round_hides_no_recorded_frames, 0, sizeof headers / sizeof *headers)
{
    struct store *s = open_and_write();
    if (headers[_i].has_checkpoint) ck_works(log_checkpoint(&s->log, &why));
    synced_note(&s->log);
    kill_store(s);

    shift_header(headers[_i].rounds);
    ck_assert_int_eq(health(), headers[_i].health);
    ck_assert_int_eq(start().last, headers[_i].has_checkpoint ? last_zxid + 3 : 0);
}

/* Changes the times of the database, until they differ from those of the record on a file system with a coarse clock.
 */
static void touch_database(void)
{
    struct stat db, note;
    do {
        ck_assert(utimensat(AT_FDCWD, paths[DB], NULL, 0) == 0);
        ck_assert(stat(paths[DB], &db) == 0 && stat(paths[NOTE], &note) == 0);
#ifdef __APPLE__
    } while (db.st_ctime == note.st_ctime && db.st_ctimespec.tv_nsec == note.st_ctimespec.tv_nsec);
#else
    } while (db.st_ctime == note.st_ctime && db.st_ctim.tv_nsec == note.st_ctim.tv_nsec);
#endif
}

enum toucher { BY_SERVER, BY_KILLED_SERVER, BY_RESTORE, TOUCHERS };

/* Leaves the files of a killed server, whose database has changed after its last commit. Returns the size of the
 * write-ahead log. */
static off_t kill_after_touch(enum toucher toucher)
{
    struct store *s = open_and_write();
    if (toucher != BY_RESTORE) synced_begin_change(&s->log);
    touch_database();
    if (toucher == BY_SERVER) synced_end_change(&s->log);
    kill_store(s);
    return size_of(paths[WAL]);
}

TEST_LOOP(zeros_are_an_earlier_state_only_after_a_restore, 0, TOUCHERS)
{
    static const uint8_t zeros[FRAME];
    overwrite(WAL, (size_t)kill_after_touch(_i) - FRAME, zeros, FRAME);
    ck_assert_int_eq(start().last, _i == BY_RESTORE ? last_zxid + 2 : 0);
}

TEST_LOOP(wal_link_is_ignored_only_after_a_restore, 0, TOUCHERS)
{
    kill_after_touch(_i);
    unlink(paths[WAL]);
    if (_i == BY_KILLED_SERVER) {
        ck_fails(!store_open(&config, &why), "rename it to log.sqlite-wal");
        ck_assert_int_eq(rename("data/version-2/wal.link", paths[WAL]), 0);
    }
    ck_assert_int_eq(start().last, _i == BY_RESTORE ? last_zxid : last_zxid + 3);
}

TEST_LOOP(a_copy_or_a_move_keeps_a_write_ahead_log_without_its_name, 0, 2)
{
    kill_after_touch(BY_SERVER);
    unlink(paths[WAL]);
    size_t moved = 0;
    ck_works(_i ? server_files_move(data, FILES_DATA, "other", &moved, &why)
                : server_files_copy(data, FILES_DATA, "other", &why));
    ck_assert(rename(data, "original") == 0 && rename("other", data) == 0);
    ck_assert_int_eq(start().last, last_zxid + 3);
}

TEST_LOOP(the_record_outlasts_a_close_whose_checkpoint_fails, 0, 2)
{
    struct store *s = open_and_write();
    ck_works(log_prepare_close(&s->log, &why));
    sqlite3_db_config(s->log.db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
    store_close(s);

    if (_i == 1) overwrite(WAL, WAL_HEADER + 100, "damage", 6);
    ck_assert_int_eq(start().last, _i == 1 ? 0 : last_zxid + 3);
}

TEST(the_whole_log_is_checked_after_a_server_has_found_damage)
{
    make_disk(STOPPED);
    put_file(data_2, DAMAGE_FOUND, SLICE_OF(""));
    ck_assert(!start().is_refused && access("data/version-2/" DAMAGE_FOUND, F_OK) != 0);

    sql(paths[DB], "UPDATE log SET sum = 1 WHERE zxid = 0x100000002");
    ck_assert_int_eq(health(), STORE_WHOLE);
    put_file(data_2, DAMAGE_FOUND, SLICE_OF(""));
    ck_assert_int_eq(health(), STORE_DAMAGED);
}

static const struct {
    const char *change;
    enum store_health health;
    int64_t intact;
} edits[] = {
    {"DELETE FROM log WHERE zxid = 0x100000009", STORE_DAMAGED, 0x100000008},
    {"DELETE FROM log WHERE zxid = 0x200000005", STORE_DAMAGED, 0x200000004},
    {"DELETE FROM log WHERE zxid > 0x200000010", STORE_DAMAGED, 0x200000010},
    {"DELETE FROM log WHERE zxid = 0x100000006", STORE_WHOLE, 0},
    {"DROP TABLE log", STORE_DAMAGED, 0x100000008},
    {"UPDATE meta SET value = 6 WHERE key = 'current_epoch'", STORE_DAMAGED, 0x20000002b},
    {"UPDATE meta SET value = 3 WHERE key = 'format'; DROP TABLE log", STORE_UNKNOWN, 0},
};

TEST_LOOP(a_salvage_keeps_the_history_before_proven_damage, 0, sizeof edits / sizeof *edits)
{
    make_disk(STOPPED);
    sql(paths[DB], edits[_i].change);
    ck_assert_int_eq(health(), edits[_i].health);

    char *originals;
    int64_t zxid;
    uint64_t before = sum_of_files();
    int rc = store_salvage(data, logs, &zxid, &originals, NULL);
    if (edits[_i].health != STORE_DAMAGED) {
        ck_assert(rc == -1 && !originals && sum_of_files() == before);
        return;
    }

    ck_assert(rc == 0 && zxid == edits[_i].intact);
    struct started s = start();
    ck_assert(!s.is_wrong && s.last == zxid && s.epochs.accepted == 3 && s.epochs.current == zxid_epoch(zxid));
    ck_assert(rename(originals, "originals") == 0 && rename(data, "new") == 0 && rename("originals", data) == 0);
    ck_assert(sum_of_files() == before);
    free(originals);
}

TEST(an_older_snapshot_needs_all_rows_above_it)
{
    make_disk(STOPPED);
    sql(paths[DB], "DELETE FROM log WHERE zxid = 0x100000006");
    flip(SNAPSHOT, PAGE, 0);
    ck_assert(start().is_refused && access(paths[SNAPSHOT], F_OK) == 0);
}

TEST(an_epoch_can_begin_with_any_counter)
{
    ck_assert(log_follows(0x100000005, 0x100000006) && log_follows(0x100000005, 0x3fffffff0));
    ck_assert(log_follows(0x300000000, 0x3fffffff0));
    ck_assert(!log_follows(0x100000005, 0x100000007) && !log_follows(0x200000000, 0x100000001));
}

UNIT("store_damage")
