/* Checks and salvages the files of Apache ZooKeeper.
 *
 * Apache loads the newest valid snapshot, and then each log that can have a later transaction. It takes a cut for the
 * end of a log. It also refuses some files from which the whole history can be read (find_refusal()).
 * Source: FileSnap.java, FileTxnLog.java, FileTxnSnapLog.java (3.8.0). */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/files/file.h"
#include "store/apache/apache_dir.h"
#include "store/apache/unpack.h"
#include "store/check/salvage.h"
#include "store/dir.h"
#include "store/layout.h"
#include "store/sqlite/db.h"
#include "wire/apache_files.h"

enum { MAGIC_SIZE = 4, KNOWN_VERSION = 2, UNPACKED_MOST = 1 << 30 };

enum strictness {
    ONLY_DAMAGE,
    KNOWN_REFUSALS, /* files are damaged if any release refuses them for a known reason */
    WAS_REFUSED,    /* the files are damaged in any case */
};

struct apache_inspection {
    const char *data_dir, *log_dir;
    enum strictness strictness;
    reader_record_fn *fn;
    void *arg;

    struct apache_files snapshots, logs;
    struct store_verdict verdict;
    size_t usable_snapshots; /* the number of snapshots up to the one that a start loads */
    size_t usable_logs;      /* the number of logs before the damage */
    size_t usable_bytes;     /* the intact transactions of the next log end here; 0 if it has none */
    int64_t loaded;          /* the zxid of the snapshot that a start loads */

    const char *refusal; /* why Apache refuses files without any other damage, or NULL */
    size_t spoilt_logs;  /* the number of logs up to a damaged one that the snapshot covers */
    bool needs_rewrite;  /* the reason for the refusal is unknown */
};

/* --- the check --- */

static void note_damage(struct apache_inspection *in, enum store_part part, const char *file)
{
    if (in->verdict.health != STORE_WHOLE) return;
    in->verdict.health = STORE_DAMAGED;
    in->verdict.part = part;
    in->verdict.file = xstrdup(file);
    in->verdict.line = xasprintf("%s is damaged", file);
}

static void note_unknown(struct apache_inspection *in, const char *file)
{
    in->verdict.health = STORE_UNKNOWN;
    fail_with(&in->verdict.line, "%s cannot be read, or has an unknown format", file);
}

static bool has_other_version(struct cursor c, const char *magic)
{
    const uint8_t *found = cursor_take(&c, MAGIC_SIZE);
    const int32_t version = cursor_i32(&c);
    return !c.bad && memcmp(found, magic, MAGIC_SIZE) == 0 && version != KNOWN_VERSION;
}

static enum store_health check_snapshot(const char *path)
{
    struct bytes file = {0};
    const char *problem = NULL;
    bool is_read = file_read(&file, path, FILE_ANY_SIZE) == 0;
    const enum unpacked unpacked = is_read ? unpack(&file, UNPACKED_MOST, &problem) : UNPACK_MISSING;

    enum store_health health = unpacked == UNPACK_DAMAGED ? STORE_DAMAGED : STORE_UNKNOWN;
    if (unpacked == UNPACK_DONE && !has_other_version(cursor_over(file.data, file.len), "ZKSN")) {
        const uint8_t *elements;
        size_t length;
        struct zxid_digest digest;
        health = apache_snapshot_get(file.data, file.len, &elements, &length, &digest) ? STORE_DAMAGED : STORE_WHOLE;
    }
    bytes_free(&file);
    return health;
}

/* Returns false if there is no state from which the logs can be replayed. */
static bool choose_snapshot(struct apache_inspection *in)
{
    const struct apache_file *list = in->snapshots.list;
    for (size_t i = in->snapshots.n; i-- > 0;) {
        const enum store_health health = check_snapshot(list[i].path);
        if (health == STORE_DAMAGED) continue;
        if (health == STORE_UNKNOWN) note_unknown(in, list[i].path);
        in->usable_snapshots = i + 1;
        in->verdict.intact_zxid = list[i].zxid > 0 ? list[i].zxid : 0;
        return health == STORE_WHOLE;
    }

    char *folder = apache_folder(in->data_dir);
    note_damage(in, STORE_PART_SNAPSHOT, in->snapshots.n ? list[in->snapshots.n - 1].path : folder);
    free(folder);

    /* The snapshot of the first start contains an empty tree, so a salvage can write it again. */
    const int64_t first = in->logs.n > 0 ? in->logs.list[0].zxid : 0;
    return (in->snapshots.n > 0 && list[0].zxid == 0) || first == 1 || first == zxid_make(1, 1);
}

/* Raises the intact zxid. Returns false if the history ends at a damage or at a gap. */
static bool replay_log(struct apache_inspection *in, const uint8_t *p, size_t len)
{
    int64_t *intact = &in->verdict.intact_zxid;
    struct apache_log log;
    struct slice txn;
    apache_log_open(&log, p, len);
    in->usable_bytes = 0;
    while (apache_log_next(&log, &txn)) {
        struct cursor c = cursor_slice(txn);
        struct txn_header h;
        if (!txn_header_get(&c, &h)) return false;

        bool begins_epoch = zxid_epoch(h.zxid) > zxid_epoch(*intact) && zxid_counter(h.zxid) <= 1;
        if (h.zxid > *intact && h.zxid - 1 != *intact && !begins_epoch) return false;
        if (h.zxid > *intact) *intact = h.zxid;
        if (in->fn) in->fn(in->arg, h.zxid, txn);
        in->usable_bytes = len - cursor_left(&log.at);
    }
    return !log.problem && apache_log_find_hole(p, len) == 0;
}

/* Returns false if no later log can be used. */
static bool check_log(struct apache_inspection *in, const char *path)
{
    int64_t size = 0;
    if (dir_file_size(path, &size, NULL) == 0 && size == 0) return true;

    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    uint8_t *p = mmap(NULL, (size_t)size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (fd >= 0) close(fd);

    bool is_known = p != MAP_FAILED && !has_other_version(cursor_over(p, (size_t)size), "ZKLG");
    bool is_intact = is_known && replay_log(in, p, (size_t)size);
    if (!is_known) note_unknown(in, path);
    if (!is_intact) note_damage(in, STORE_PART_LOG, path);
    if (p != MAP_FAILED) munmap(p, (size_t)size);
    return is_intact;
}

static void check_history(struct apache_inspection *in)
{
    const int64_t loaded = in->loaded = in->verdict.intact_zxid;
    for (size_t i = 0; i < in->logs.n; in->usable_logs = ++i) {
        bool is_covered = i + 1 < in->logs.n && in->logs.list[i + 1].zxid - 1 <= loaded;
        if (!is_covered && !check_log(in, in->logs.list[i].path)) return;
    }

    /* The logs do not replace a skipped snapshot that the server has received from a leader. A snapshot whose zxid
     * only begins an epoch may contain nothing new. */
    const struct apache_file *newest = in->snapshots.n > 0 ? &in->snapshots.list[in->snapshots.n - 1] : NULL;
    if (newest && newest->zxid > in->verdict.intact_zxid && zxid_counter(newest->zxid) > 0)
        note_damage(in, STORE_PART_SNAPSHOT, newest->path);
}

static void check_epochs(struct apache_inspection *in)
{
    int64_t accepted, current;
    const char *name = apache_dir_epochs(in->data_dir, &accepted, &current);
    if (!name) return;

    char *path = xasprintf("%s/version-2/%s", in->data_dir, name);
    if (access(path, R_OK) != 0) note_unknown(in, path);
    note_damage(in, STORE_PART_LOG, path);
    free(path);
}

static bool is_empty_file(const char *path)
{
    int64_t size = 0;
    return dir_file_size(path, &size, NULL) == 0 && size == 0;
}

static void note_refusal(struct apache_inspection *in, const char *file, const char *cause)
{
    if (in->verdict.health == STORE_WHOLE) in->refusal = cause;
    note_damage(in, STORE_PART_LOG, file);
}

/* Apache begins to read in the last log that starts at or before its snapshot, even if the snapshot covers that log. */
static void check_covered_log(struct apache_inspection *in)
{
    size_t n = 0;
    while (n < in->logs.n && in->logs.list[n].zxid <= in->loaded) n++;
    if (n == 0 || n == in->logs.n || in->logs.list[n].zxid - 1 > in->loaded) return;

    struct apache_inspection covered = {.verdict.intact_zxid = in->loaded};
    check_log(&covered, in->logs.list[n - 1].path);
    if (covered.verdict.health == STORE_DAMAGED) {
        in->spoilt_logs = n;
        note_refusal(in, in->logs.list[n - 1].path, "an older log is damaged");
    }
    store_verdict_clear(&covered.verdict);
}

/* Source: ZOOKEEPER-2332, QuorumPeer.java (loadDataBase). A missing file stands for the epoch of the last zxid. */
static void find_refusal(struct apache_inspection *in)
{
    for (size_t i = in->logs.n; i-- > 0;)
        if (is_empty_file(in->logs.list[i].path)) note_refusal(in, in->logs.list[i].path, "one of its logs is empty");
    check_covered_log(in);

    int64_t accepted, current;
    const int64_t last = zxid_epoch(in->verdict.intact_zxid);
    apache_dir_epochs(in->data_dir, &accepted, &current);
    if (current < 0) current = last;

    char *folder = apache_folder(in->data_dir);
    if (current < last) note_refusal(in, folder, "its file currentEpoch is older than its last zxid");
    if ((accepted < 0 ? last : accepted) < current)
        note_refusal(in, folder, "its file acceptedEpoch is missing, or older than currentEpoch");

    in->needs_rewrite = in->strictness == WAS_REFUSED && in->verdict.health == STORE_WHOLE;
    if (in->needs_rewrite) note_refusal(in, folder, "Apache ZooKeeper refuses its files");
    free(folder);
}

/* The caller frees the lists and the verdict. */
static void inspect(struct apache_inspection *in)
{
    struct store_verdict *v = &in->verdict;
    if (apache_files_list(&in->snapshots, &in->logs, in->data_dir, in->log_dir, &v->line) != 0) {
        v->health = STORE_UNKNOWN;
        return;
    }

    if (in->snapshots.n + in->logs.n > 0 && choose_snapshot(in)) check_history(in);
    check_epochs(in);
    if (in->strictness != ONLY_DAMAGE) find_refusal(in);
    v->can_salvage = v->health == STORE_DAMAGED && v->intact_zxid > 0;
}

/* --- the salvage --- */

/* Replaces a file in dataDir atomically. */
static int write_file(const char *data_dir, const char *name, const struct bytes *content, char **why)
{
    char *folder = apache_folder(data_dir), *path = xasprintf("%s/%s", folder, name),
         *draft = xasprintf("%s.tmp", path);
    const int fd = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    errno = fd < 0 ? errno : ENOSPC;
    bool is_written = fd >= 0 && write(fd, content->data, content->len) == (ssize_t)content->len && fsync(fd) == 0;
    int rc = is_written ? 0 : dir_failed(why, errno, "%s cannot be written", draft);
    if (fd >= 0) close(fd);

    if (rc == 0) rc = dir_move(draft, path, why);
    if (rc == 0) rc = dir_sync(folder, why);
    if (rc != 0) dir_unlink(draft);
    free(folder);
    free(path);
    free(draft);
    return rc;
}

static int write_epoch(const char *data_dir, const char *name, int64_t epoch, char **why)
{
    struct bytes text = {0};
    bytes_printf(&text, "%" PRId64, epoch);
    const int rc = write_file(data_dir, name, &text, why);
    bytes_free(&text);
    return rc;
}

/* Sets the epochs as the salvage of zkserver does. A standalone server has none. */
static int write_epochs(const struct apache_inspection *in, char **why)
{
    int64_t accepted, current;
    bool is_damaged = apache_dir_epochs(in->data_dir, &accepted, &current) != NULL;
    if (!is_damaged && accepted < 0 && current < 0) return 0;

    const int64_t last = zxid_epoch(in->verdict.intact_zxid), highest = current > last ? current : last;
    if (accepted < highest && write_epoch(in->data_dir, "acceptedEpoch", highest, why) != 0) return -1;
    return write_epoch(in->data_dir, "currentEpoch", last, why);
}

static int write_snapshot(const char *data_dir, struct tree *tree, int64_t zxid, char **why)
{
    struct tree_snapshot *elements = tree_snapshot_begin(tree);
    struct bytes file = {0};
    apache_snapshot_begin(&file);
    while (tree_snapshot_chunk(elements, &file, UNPACKED_MOST)) continue;
    apache_snapshot_end(&file, 0, NULL);
    tree_snapshot_end(elements);

    char *name = xasprintf("snapshot.%" PRIx64, (uint64_t)zxid);
    const int rc = write_file(data_dir, name, &file, why);
    free(name);
    bytes_free(&file);
    return rc;
}

static int write_empty_snapshot(const char *data_dir, char **why)
{
    struct tree *empty = tree_new(1);
    const int rc = write_snapshot(data_dir, empty, 0, why);
    tree_free(empty);
    return rc;
}

static int remove_file(const char *path, char **why)
{
    char *folder = dir_parent(path);
    int rc = dir_remove(path, why);
    if (rc == 0) rc = dir_sync(folder, why);
    free(folder);
    return rc;
}

/* Deletes the files from an index on, the newest first. */
static int remove_from(const struct apache_files *files, size_t first, char **why)
{
    int rc = 0;
    for (size_t i = files->n; i-- > first && rc == 0;) rc = remove_file(files->list[i].path, why);
    return rc;
}

/* Deletes the files before an index, the oldest first. */
static int remove_before(const struct apache_files *files, size_t end, char **why)
{
    int rc = 0;
    for (size_t i = 0; i < end && rc == 0; i++) rc = remove_file(files->list[i].path, why);
    return rc;
}

static int cut_log(const char *path, size_t size, char **why)
{
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    bool is_cut = fd >= 0 && ftruncate(fd, (off_t)size) == 0 && fsync(fd) == 0;
    const int rc = is_cut ? 0 : dir_failed(why, errno, "%s cannot be truncated", path);
    if (fd >= 0) close(fd);
    return rc;
}

/* Deletes the logs that add nothing to the history, but make Apache refuse it. The older snapshots need them. */
static int drop_refused(const struct apache_inspection *in, char **why)
{
    int rc = in->spoilt_logs > 0 ? remove_before(&in->snapshots, in->usable_snapshots - 1, why) : 0;
    if (rc == 0) rc = remove_before(&in->logs, in->spoilt_logs, why);
    for (size_t i = in->spoilt_logs; i < in->usable_logs && rc == 0; i++)
        if (is_empty_file(in->logs.list[i].path)) rc = remove_file(in->logs.list[i].path, why);
    return rc;
}

/* The damaged log changes last, because it keeps the server from a start until then. */
static int drop_unusable(const struct apache_inspection *in, char **why)
{
    const bool has_first_snapshot = in->snapshots.n > 0 && in->snapshots.list[0].zxid == 0;
    const size_t kept_snapshots = in->usable_snapshots > 0 ? in->usable_snapshots : has_first_snapshot;
    int rc = in->usable_snapshots == 0 ? write_empty_snapshot(in->data_dir, why) : 0;
    if (rc == 0) rc = write_epochs(in, why);
    if (rc == 0) rc = remove_from(&in->snapshots, kept_snapshots, why);
    if (rc == 0) rc = drop_refused(in, why);

    bool keeps_part = in->usable_logs < in->logs.n && in->usable_bytes > 0;
    if (rc == 0) rc = remove_from(&in->logs, in->usable_logs + keeps_part, why);
    if (rc == 0 && keeps_part) rc = cut_log(in->logs.list[in->usable_logs].path, in->usable_bytes, why);
    return rc;
}

/* Replaces all snapshots and logs by one snapshot of the whole history. */
static int rewrite(const struct apache_inspection *in, char **why)
{
    const struct apache_reading how = {.data_dir = in->data_dir, .log_dir = in->log_dir, .at = APACHE_NEWEST};
    struct apache_state state;
    if (apache_dir_read(&state, &how, why) != 0) return -1;

    int rc = write_snapshot(in->data_dir, state.tree, state.zxid, why);
    for (size_t i = 0; i < in->snapshots.n && rc == 0; i++) {
        const char *path = in->snapshots.list[i].path;
        const bool is_new =
            in->snapshots.list[i].zxid == state.zxid && !strchr(strrchr(path, '/') + sizeof "/snapshot", '.');
        if (!is_new) rc = remove_file(path, why);
    }
    if (rc == 0) rc = write_epochs(in, why);
    if (rc == 0) rc = remove_before(&in->logs, in->logs.n, why);
    apache_state_free(&state);
    return rc;
}

static void check(struct apache_inspection *in, struct store_verdict *v)
{
    inspect(in);
    *v = in->verdict;
    apache_files_free(&in->snapshots);
    apache_files_free(&in->logs);
}

static int salvage(struct apache_inspection *in, int64_t *zxid, char **folder, char **why)
{
    inspect(in);
    *zxid = in->verdict.intact_zxid;

    int rc = salvage_keep_originals(in->data_dir, in->log_dir, &in->verdict, folder, why);
    if (rc == 0) rc = in->needs_rewrite ? rewrite(in, why) : drop_unusable(in, why);
    if (rc != 0 && *folder && why) fail_with(why, "%s. The original files are in %s", *why, *folder);

    store_verdict_clear(&in->verdict);
    apache_files_free(&in->snapshots);
    apache_files_free(&in->logs);
    return rc;
}

/* --- public functions --- */

void apache_check(const char *data_dir, const char *log_dir, reader_record_fn *fn, void *arg, struct store_verdict *v)
{
    check(&(struct apache_inspection){.data_dir = data_dir, .log_dir = log_dir, .fn = fn, .arg = arg}, v);
}

const char *apache_check_refused(const char *data_dir, const char *log_dir, struct store_verdict *v)
{
    struct apache_inspection in = {.data_dir = data_dir, .log_dir = log_dir, .strictness = WAS_REFUSED};
    check(&in, v);
    return in.refusal;
}

int apache_salvage(const char *data_dir, const char *log_dir, int64_t *zxid, char **folder, char **why)
{
    struct apache_inspection in = {.data_dir = data_dir, .log_dir = log_dir, .strictness = KNOWN_REFUSALS};
    return salvage(&in, zxid, folder, why);
}

int apache_salvage_refused(const char *data_dir, const char *log_dir, int64_t *zxid, char **folder, char **why)
{
    struct apache_inspection in = {.data_dir = data_dir, .log_dir = log_dir, .strictness = WAS_REFUSED};
    return salvage(&in, zxid, folder, why);
}

int apache_raise_epoch(const char *data_dir, int64_t epoch, char **why)
{
    char *folder = layout_folder(data_dir);
    int rc = dir_make("folder", folder, why);
    free(folder);

    int64_t accepted, current;
    apache_dir_epochs(data_dir, &accepted, &current);
    if (rc == 0 && accepted < epoch) rc = write_epoch(data_dir, "acceptedEpoch", epoch, why);
    return rc;
}
