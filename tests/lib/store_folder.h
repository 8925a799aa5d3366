/* The fixture for tests of the parts of the store. Each test runs in an empty folder, and must leave no file open. */
#ifndef UNIT_STORE_FOLDER_H
#define UNIT_STORE_FOLDER_H

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "faults/disk/disk.h"
#include "store/applied.h"
#include "store/dir.h"
#include "store/image.h"
#include "store/reader.h"
#include "store/store_private.h"
#include "tests/lib/txn_make.h"
#include "tests/lib/unit.h"

__attribute__((unused)) static char folder[64], *why;
__attribute__((unused)) static const char *data, *logs; /* dataDir and dataLogDir */
__attribute__((unused)) static const char *data_2, *logs_2; /* their folders version-2 */
__attribute__((unused)) static struct store_config config;
__attribute__((unused)) static struct bytes said, steps;
__attribute__((unused)) static int descriptors, counted[FAULT_OPS];

/* --- files --- */

static inline int open_descriptors(void)
{
    int n = 0;
    for (int fd = 0; fd < 64; fd++) n += fcntl(fd, F_GETFD) >= 0;
    return n;
}

static inline int is_visible(const struct dirent *e)
{
    return e->d_name[0] != '.';
}

/* Calls fn for each file and folder below dir, in the order of their names. A folder follows its content. */
static inline void walk(const char *dir, void (*fn)(const char *path, bool is_empty_folder))
{
    struct dirent **names;
    int n = scandir(dir, &names, is_visible, alphasort);
    for (int i = 0; i < n; i++) {
        char *path = xasprintf("%s/%s", dir, names[i]->d_name);
        walk(path, fn);
        free(path);
        free(names[i]);
    }
    if (n >= 0) free(names);
    fn(dir, n == 0);
}

static inline void delete_one(const char *path, bool is_empty_folder)
{
    (void)is_empty_folder;
    remove(path);
}

static inline void list_one(const char *path, bool is_empty_folder)
{
    struct stat st;
    bool is_file = lstat(path, &st) == 0 && S_ISREG(st.st_mode);
    if (is_file && st.st_size == 0 && strstr(path, "-wal")) return;
    if ((is_file || is_empty_folder) && !strstr(path, "/lock")) bytes_printf(&said, " %s", path + 2);
}

/* Returns the text in `said` without its first blank, and clears it. */
static inline const char *take_said(void)
{
    static char text[2000];
    snprintf(text, sizeof text, "%s", said.len > 0 ? bytes_text(&said) + 1 : "");
    bytes_clear(&said);
    return text;
}

/* Returns all files except locks, links and empty write-ahead logs, and all empty folders. */
static inline const char *files(void)
{
    walk(".", list_one);
    return take_said();
}

static inline void put_file(const char *dir, const char *name, struct slice content)
{
    char *path = xasprintf("%s/%s", dir, name);
    ck_assert_int_eq(dir_make("folder", dir, &why), 0);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0644);
    ck_assert_int_eq(write(fd, content.p, (size_t)content.len), content.len);
    close(fd);
    free(path);
}

static inline void sql(const char *path, const char *statement)
{
    sqlite3 *db;
    ck_assert_int_eq(sqlite3_open(path, &db), SQLITE_OK);
    ck_assert_int_eq(sqlite3_exec(db, statement, NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(db);
}

/* Checks that a call has failed, with a reason that contains this word. */
#define ck_fails(failed, word)                                                                                         \
    do {                                                                                                               \
        ck_assert(failed);                                                                                             \
        ck_assert_msg(why &&strstr(why, word), "no \"%s\" in: %s", word, why);                                         \
        free(why);                                                                                                     \
        why = NULL;                                                                                                    \
    } while (0)
#define ck_works(rc) ck_assert_msg((rc) == 0 && !why, "%s", why)

/* --- the disk --- */

static inline const char *relative(const char *path)
{
    const char *name = strrchr(folder, '/'), *below = strstr(path, name);
    return below && below[strlen(name)] == '/' ? below + strlen(name) + 1 : path;
}

static inline void note_step(void *arg, const struct fault_step *step)
{
    (void)arg;
    bool can_fail = step->op != FAULT_WRITE || !strstr(step->path, "wal.synced"); /* SQLite does not write that file */
    counted[step->op] += can_fail;
    if (step->op == FAULT_RENAME) bytes_printf(&steps, ", rename to %s", relative(step->to));
    if (step->op == FAULT_SYNC || step->op == FAULT_SYNC_DIR)
        bytes_printf(&steps, ", %s %s", step->forgone ? "skip" : "sync", relative(step->path));
}

/* Lets the n-th operation of this kind fail, or none if n is 0, and begins to record the steps. */
static inline void plan(enum fault_op op, int n)
{
    struct fault_plan p = {.room = -1, .no_sync = true, .fail_once = true, .observe = note_step};
    p.fail_at[op] = n;
    fault_set(&p);
    bytes_clear(&steps);
    memset(counted, 0, sizeof counted);
}

static inline void record_steps(void)
{
    plan(FAULT_SYNC, 0);
}

/* Returns the renames and syncs since plan(), from the first one that begins with this text. */
static inline const char *steps_from(const char *first)
{
    const char *at = strstr(bytes_text(&steps), first);
    return at ? at : "";
}

static inline void use_folders(bool two)
{
    walk(".", delete_one);
    data = "data";
    logs = two ? "log" : "data";
    data_2 = "data/version-2";
    logs_2 = two ? "log/version-2" : data_2;
    config = (struct store_config){.data_dir = data, .data_log_dir = logs};
}

/* Runs `action` after `prepare`, once for each of its operations of this kind, which then fails. The action must report
 * that. `verify` is called after each attempt, on a disk that works again. */
static inline void fail_each(enum fault_op op, void (*prepare)(void), int (*action)(void), void (*verify)(void))
{
    for (int n = 0, all = 0; n <= all; n++) {
        record_steps();
        use_folders(true);
        prepare();
        plan(op, n);
        int rc = action();
        if (n == 0) all = counted[op];
        ck_assert_msg(all > 0 && (rc != 0) == (n > 0) && (why != NULL) == (n > 0), "operation %d of %d: %s", n, all,
                      why);
        free(why);
        why = NULL;
        record_steps();
        verify();
    }
}

static inline void setup(void)
{
    strcpy(folder, access("/dev/shm", W_OK) == 0 ? "/dev/shm/folders.XXXXXX" : "/tmp/folders.XXXXXX");
    ck_assert(mkdtemp(folder) && chdir(folder) == 0 && fault_install());
    record_steps();
    use_folders(true);
    descriptors = open_descriptors();
}

static inline void teardown(void)
{
    walk(folder, delete_one);
    ck_assert_int_eq(open_descriptors(), descriptors);
}

/* --- a history in which each transaction creates a znode --- */

static inline struct slice txn_at(int64_t zxid)
{
    static struct txn_maker m;
    char path[32];
    snprintf(path, sizeof path, "/n%" PRIx64, zxid);
    m.zxid = zxid - 1;
    return make_create(&m, path, SLICE_OF("x"), ACL_WORLD_ALL, false, (int32_t)zxid_counter(zxid));
}

static inline struct tree *tree_at(int64_t zxid)
{
    struct tree *t = tree_new(1);
    for (int64_t at = zxid_make(zxid_epoch(zxid), 1); at <= zxid; at++) must_apply(t, txn_at(at));
    return t;
}

static inline bool next_piece(void *snapshot, struct bytes *b)
{
    return tree_snapshot_chunk(snapshot, b, 1); /* more pieces than the relay has slots */
}

static inline int write_snapshot(const char *dir, int64_t zxid)
{
    struct tree *t = tree_at(zxid);
    struct tree_snapshot *s = tree_snapshot_begin(t);
    int rc = image_write(dir, zxid, next_piece, s, &why);
    tree_snapshot_end(s);
    tree_free(t);
    return rc;
}

static inline void see_snapshot(void *seen, int64_t zxid, struct slice elements)
{
    (void)elements;
    if (!*(bool *)seen) bytes_printf(&said, " snapshot %" PRIx64, zxid);
    *(bool *)seen = true;
}

static inline void see_txn(void *arg, int64_t zxid, struct slice record)
{
    (void)arg;
    ck_assert(slice_equal(record, txn_at(zxid)));
    bytes_printf(&said, " %" PRIx64, zxid);
}

static inline void see_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    see_txn(arg, zxid, record);
    if (zxid > committed) bytes_printf(&said, "?");
}

/* Opens and loads the store. `said` has its content, with "?" after a transaction that is not known to be committed. */
static inline struct store *open_store(void)
{
    bool seen = false;
    struct store_epochs epochs;
    struct store *s = store_open(&config, &why);
    ck_assert_msg(s, "%s", why);
    bytes_clear(&said);
    ck_works(store_load(s, &(struct store_sink){&seen, see_snapshot, see_record, NULL}, &epochs, &why));
    bytes_printf(&said, " epochs %" PRId64 "/%" PRId64, epochs.accepted, epochs.current);
    return s;
}

static inline const char *stored(void)
{
    store_close(open_store());
    return take_said();
}

static inline void submit(struct store *s, struct disk_op op)
{
    static uint64_t ticket;
    op.ticket = ++ticket;
    if (op.type == DISK_APPEND) {
        struct slice txn = txn_at(op.zxid);
        op.record = buf_new(txn.p, (size_t)txn.len);
        op.committed = op.zxid - 1;
    }
    store_submit(s, &op, 1);
}

/* Creates the folders of a stopped server with the transactions 1 to 8, and snapshots at 2, 4 and 6. */
static inline void fill(void)
{
    struct store *s = open_store();
    submit(s, (struct disk_op){.type = DISK_EPOCHS, .accepted_epoch = 3, .current_epoch = 2});
    for (int64_t zxid = 1; zxid <= 8; zxid++) submit(s, (struct disk_op){.type = DISK_APPEND, .zxid = zxid});
    store_close(s);
    for (int64_t zxid = 2; zxid <= 6; zxid += 2) ck_works(write_snapshot(data_2, zxid));
    bytes_clear(&said);
}

static inline void is_filled(void)
{
    ck_assert_str_eq(stored(), "snapshot 6 7 8? epochs 3/2");
}

static inline void nothing(void)
{
}

/* --- an open store --- */

static inline int open_and_close(void)
{
    struct store *s = store_open(&config, &why);
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true});
    store_close(s);
    return s ? 0 : -1;
}

static inline void append_now(struct store *s, int64_t zxid)
{
    struct slice txn = txn_at(zxid);
    struct disk_op op = {.type = DISK_APPEND, .zxid = zxid, .record = buf_new(txn.p, (size_t)txn.len)};
    ck_works(log_write(&s->log, data_2, &op, 1, &why));
    buf_unref(op.record);
}

/* Returns the first column of the result as a number. */
static inline int64_t query(const struct store *s, const char *statement)
{
    int64_t value;
    ck_works(db_number(s->log.db, statement, -1, &value, "read it", &why));
    return value;
}

static inline off_t size_of(const char *path)
{
    struct stat st;
    ck_assert_int_eq(stat(path, &st), 0);
    return st.st_size;
}

static inline int quarantine(void)
{
    char *to;
    size_t moved;
    int rc = store_quarantine(&config, &to, &moved, &why);
    if (rc == 0) bytes_printf(&said, " %zu to %s:", moved, to);
    free(to);
    return rc;
}

static inline void fill_with_other_files(void)
{
    fill();
    put_file("data/version-2", "snapshot.1", SLICE_OF(""));
    put_file(logs_2, "log.1", SLICE_OF(""));
    put_file(logs_2, "log.sqlite-wal", SLICE_OF("x"));
    put_file("data/damaged-1", "earlier", SLICE_OF(""));
    put_file(data, "myid", SLICE_OF("1"));
    unlink("data/version-2/snapshot.2.db");
    unlink("data/version-2/snapshot.4.db");
}

/* Installs the transaction 5 in epoch 9, after the snapshot at 4 in this folder unless it is NULL. */
static inline int install(const char *dir)
{
    struct image image = {.dir = dir, .zxid = 4, .record = txn_at(5), .record_zxid = 5, .epoch = 9};
    struct image_part parts[] = {{"log.db.new", -1}, {data, -1}, {logs, -1}};
    int rc = image_log(&image, &why);
    if (rc == 0) rc = image_draft(&image, data, logs, &parts[0].file, &why);
    if (rc == 0) rc = image_force(parts, 3, &why);
    if (rc == 0) rc = image_place(&image, data, logs, &why);
    bytes_free(&image.log);
    return rc;
}

#endif
