/* Reads the data folder of an Apache ZooKeeper server. */
#include "store/apache/apache_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/files/file.h"
#include "store/apache/apache_files.h"
#include "store/apache/unpack.h"
#include "store/sqlite/db.h"
#include "wire/apache_files.h"

struct apache_dir_reader {
    const struct apache_reading *how;
    struct apache_state *s;
    int64_t exact_at; /* the snapshot may contain changes of transactions up to this zxid, which the logs repeat */
    int64_t logged;   /* the highest zxid in a log */
    bool doubted;     /* a difference of the digests was reported */
    bool from_logs;   /* there is no snapshot, and the logs contain all transactions */
    struct apply_result result;
    char **why;
};

/* --- snapshots --- */

__attribute__((format(printf, 2, 3))) static void remark(const struct apache_dir_reader *r, const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    char *raw = xvasprintf(format, ap), *text = NULL;
    va_end(ap);
    fail_with(&text, "%s", raw); /* makes it one line */
    if (r->how->remark) r->how->remark(r->how->arg, text);
    free(raw);
    free(text);
}

static const char *load_snapshot(struct tree *t, const struct bytes *file, int64_t zxid, struct zxid_digest *digest)
{
    const uint8_t *p;
    size_t left;
    const char *problem = apache_snapshot_get(file->data, file->len, &p, &left, digest);
    enum snap_element expect = SNAP_SESSIONS, is;
    for (long n; !problem && left > 0; p += n, left -= (size_t)n) {
        n = snap_element_next(&expect, &is, p, left);
        if (n <= 0 || tree_load(t, slice_of(p, (size_t)n), zxid) < 0) problem = "contains inconsistent znodes";
    }
    return problem;
}

static void note_newest(void *newest, const struct znode *n)
{
    int64_t *zxid = newest;
    const struct stored_stat stat = znode_stored_stat(n);
    if (stat.czxid > *zxid) *zxid = stat.czxid;
    if (stat.mzxid > *zxid) *zxid = stat.mzxid;
    if (stat.pzxid > *zxid) *zxid = stat.pzxid;
}

/* Returns the highest zxid whose changes the snapshot may contain. Apache 3.6 and later store it; the zxids of the
 * znodes give it otherwise. */
static int64_t fuzzy_up_to(const struct tree *t, const struct zxid_digest *digest)
{
    int64_t newest = digest->zxid;
    tree_each(t, note_newest, &newest);
    return newest;
}

/* Returns whether the logs begin with the first transaction of an epoch. If it is the first epoch with transactions,
 * they contain all data. take() detects if earlier data is missing. */
static bool begins_an_epoch(const struct apache_files *logs)
{
    return logs->n > 0 && (logs->list[0].zxid & UINT32_MAX) == 1;
}

/* Returns false if the file has data after the offset, or cannot be read. */
static bool is_unused_from(int fd, size_t offset)
{
    enum { STEP = 256 << 10 };
    uint8_t *part = xmalloc(STEP);
    ssize_t n;
    while ((n = pread(fd, part, STEP, (off_t)offset)) > 0 && apache_log_is_unused(part, (size_t)n)) offset += (size_t)n;
    free(part);
    return n == 0;
}

/* Reads a file in growing steps, and omits the preallocated space of a log, which is up to 64 MiB by default. Returns 0
 * or an errno. */
static int read_used_part(struct bytes *b, const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return errno;

    size_t most = 64 << 10;
    int error = file_read_from(b, fd, most);
    while (error == EFBIG && most < FILE_ANY_SIZE / 2) {
        most *= 2;
        error = apache_log_ends_within(b->data, b->len) ? 0 : file_read_from(b, fd, most);
    }
    if (error == 0 && !is_unused_from(fd, b->len)) error = file_read_from(b, fd, FILE_ANY_SIZE);
    close(fd);
    return error;
}

/* Reads a file, which may be compressed. Returns NULL, or an error message that follows the path. *unsupported is set
 * if the file may be intact, but a library is missing or the content is too large; it may be NULL. */
static const char *read_content(const char *path, struct bytes *b, bool *unsupported)
{
    const uint64_t unpacked_most = UINT64_C(4) << 30; /* a few megabytes can expand to more than the memory */
    const char *problem = NULL;
    bytes_clear(b);
    int error = read_used_part(b, path);
    if (error != 0) return strerror(error);
    enum unpacked result = unpack(b, unpacked_most, &problem);
    if (unsupported) *unsupported = result == UNPACK_MISSING || result == UNPACK_TOO_LARGE;
    return problem;
}

/* Returns the offset of a hole in the log whose content is in b, or 0. A running server can append while its log is
 * read, so a second reading must confirm the hole. */
static size_t find_hole(const char *path, struct bytes *b)
{
    size_t hole = apache_log_find_hole(b->data, b->len);
    if (hole == 0 || read_content(path, b, NULL)) return hole;
    return apache_log_find_hole(b->data, b->len) == hole ? hole : 0;
}

/* Loads the newest complete snapshot. An incomplete one was interrupted while it was written; the previous snapshot and
 * the logs have the same data. */
static int load_newest(struct apache_dir_reader *r, const struct apache_files *snapshots,
                       const struct apache_files *logs)
{
    struct apache_state *s = r->s;
    int64_t at = r->how->at;
    struct bytes b = {0};
    struct zxid_digest digest = {0};
    char *first = NULL; /* what is wrong with the newest one */
    bool found = false;
    for (size_t i = snapshots->n; i-- > 0 && !found;) {
        const struct apache_file *f = &snapshots->list[i];
        if (at != APACHE_NEWEST && f->zxid > at) continue;
        bool unsupported = false;
        const char *problem = read_content(f->path, &b, &unsupported);
        if (!problem) problem = load_snapshot(s->tree, &b, f->zxid, &digest);

        /* A log cannot undo changes. If the snapshot contains changes after `at`, an older one is needed. */
        int64_t end = problem ? 0 : fuzzy_up_to(s->tree, &digest);
        bool too_new = at != APACHE_NEWEST && end > at;
        found = !problem && (!too_new || i == 0);
        if (found) {
            s->zxid = s->base = s->last = f->zxid;
            if (first) remark(r, "%s; using %s instead", first, f->path);
            if (too_new)
                remark(r,
                       "using %s, because there is no older snapshot; the result may contain changes made after the "
                       "requested zxid, up to 0x%" PRIx64,
                       f->path, (uint64_t)end);
            r->exact_at = end;
            break;
        }
        if (problem && !first) fail_with(&first, "%s %s", f->path, problem);
        if (unsupported) break;
        tree_free(s->tree);
        s->tree = tree_new((uint64_t)getpid());
    }
    bytes_free(&b);
    if (!found && first) fail_with(r->why, "%s", first);
    bool damaged = first != NULL;
    free(first);
    if (found) return 0;
    if (damaged) return -1;
    r->from_logs = begins_an_epoch(logs);
    if (r->from_logs) return 0;
    if (logs->n > 0)
        return fail_with(
            r->why,
            "there is no snapshot%s, and the logs begin with 0x%" PRIx64
            ": all earlier transactions are missing; copy the snapshots from dataDir together with the logs",
            at == APACHE_NEWEST ? "" : " up to that zxid", (uint64_t)logs->list[0].zxid);
    if (at == APACHE_NEWEST)
        return fail_with(r->why,
                         "there is no snapshot, although Apache ZooKeeper writes a snapshot at its first start");
    return fail_with(r->why, "there is no snapshot at or before zxid 0x%" PRIx64 ": older data has been purged",
                     (uint64_t)at);
}

/* --- logs --- */

/* Reports the first difference between digests. Up to exact_at the snapshot may already contain later changes, so the
 * digests of those transactions are not comparable. */
static void compare_digests(struct apache_dir_reader *r, const char *path, int64_t zxid)
{
    if (r->result.digest != DIGEST_DIFFERS || zxid <= r->exact_at || r->doubted) return;
    r->doubted = true;
    remark(r,
           "%s: the znodes at 0x%" PRIx64 " do not match their digest: data was lost or changed on this disk. "
           "Compare this data with another member's dataDir",
           path, (uint64_t)zxid);
}

/* Returns whether a znode that the transaction needs does not exist. */
static bool lacks_znode(const struct apply_result *result)
{
    for (size_t i = 0; i < result->count; i++)
        if (result->ops[i].type != OP_ERROR && result->ops[i].err == ZK_NO_NODE) return true;
    return false;
}

static int take(struct apache_dir_reader *r, const char *path, const struct txn_header *h, struct slice txn)
{
    struct apache_state *s = r->s;
    /* Within an epoch the zxids have no gaps, and each epoch begins with the counter 1. */
    bool begins_epoch = zxid_epoch(h->zxid) != zxid_epoch(s->last) && zxid_counter(h->zxid) <= 1;
    if (h->zxid != s->last + 1 && !begins_epoch)
        return fail_with(r->why,
                         "%s begins at 0x%" PRIx64 ", but the previous log ends at 0x%" PRIx64
                         ": a log is missing; copy the complete dataLogDir",
                         path, (uint64_t)h->zxid, (uint64_t)s->last);
    if (r->how->record && h->zxid > r->exact_at && !r->from_logs) {
        r->how->record(r->how->arg, h->zxid, txn);
        s->last = h->zxid;
        return 0;
    }
    if (!tree_apply(s->tree, txn, &r->result, NULL, NULL))
        return fail_with(r->why, "%s: the transaction 0x%" PRIx64 " (%s) is invalid", path, (uint64_t)h->zxid,
                         opcode_name(h->type));
    if (r->from_logs && lacks_znode(&r->result))
        return fail_with(r->why,
                         "%s: the transaction 0x%" PRIx64
                         " changes a znode, but no log contains the creation of that znode, and there is no snapshot. "
                         "Copy all logs and all snapshots",
                         path, (uint64_t)h->zxid);
    compare_digests(r, path, h->zxid);
    s->zxid = s->last = h->zxid;
    if (r->how->progress) r->how->progress(r->how->arg, tree_count(s->tree));
    return 0;
}

/* Damage after the requested zxid does not matter. */
static bool has_reached_goal(const struct apache_dir_reader *r)
{
    return r->how->at != APACHE_NEWEST && r->logged >= r->how->at;
}

static int replay_file(struct apache_dir_reader *r, const struct apache_file *f)
{
    struct apache_state *s = r->s;
    struct bytes b = {0};
    struct apache_log log;
    struct slice txn;
    struct txn_header h;
    int rc = 0;
    const char *problem = read_content(f->path, &b, NULL);
    if (problem) {
        bytes_free(&b);
        return fail_with(r->why, "%s %s", f->path, problem);
    }
    apache_log_open(&log, b.data, b.len);
    while (rc == 0 && !has_reached_goal(r) && apache_log_next(&log, &txn)) {
        struct cursor c = cursor_slice(txn);
        if (!txn_header_get(&c, &h)) {
            rc = fail_with(r->why, "%s contains an invalid transaction after 0x%" PRIx64, f->path, (uint64_t)s->last);
            break;
        }
        if (h.zxid > r->logged) r->logged = h.zxid;
        if (h.zxid <= s->last) continue;
        if (r->how->at != APACHE_NEWEST && h.zxid > r->how->at) break;
        rc = take(r, f->path, &h, txn);
    }
    if (rc == 0 && log.problem)
        rc = fail_with(r->why,
                       "%s %s, after zxid 0x%" PRIx64
                       "; restore the file from a backup, or import another member's dataDir",
                       f->path, log.problem, (uint64_t)s->last);

    bool needs_more = rc == 0 && !has_reached_goal(r);
    size_t hole = needs_more ? find_hole(f->path, &b) : 0;
    if (hole > 0)
        rc = fail_with(r->why,
                       "%s continues after a damaged transaction, which follows zxid 0x%" PRIx64
                       ". Restore the file from a backup, or import another member's dataDir. To use only the earlier "
                       "transactions, truncate the file to %zu bytes in a copy of the folder",
                       f->path, (uint64_t)r->logged, hole);
    bytes_free(&b);
    return rc;
}

/* Applies the last log that begins at or before the next transaction, and all logs after it. */
static int replay(struct apache_dir_reader *r, const struct apache_files *logs)
{
    const struct apache_state *s = r->s;
    size_t from = 0;
    for (size_t i = 0; i < logs->n; i++) {
        if (logs->list[i].zxid <= s->zxid + 1) from = i;
    }
    for (size_t i = from; i < logs->n && !has_reached_goal(r); i++)
        if (replay_file(r, &logs->list[i]) != 0) return -1;
    /* The last log may have been created but not written; then the log before it is needed. */
    bool short_of = from > 0 && r->logged < s->last;
    return short_of ? replay_file(r, &logs->list[from - 1]) : 0;
}

/* --- the whole folder --- */

int apache_dir_read(struct apache_state *s, const struct apache_reading *how, char **why)
{
    struct apache_files snapshots = {0}, logs = {0};
    struct apache_dir_reader r = {.how = how, .s = s, .why = why};
    *s = (struct apache_state){.tree = tree_new((uint64_t)getpid())};
    int rc = apache_files_list(&snapshots, &logs, how->data_dir, how->log_dir, why);
    if (rc == 0) rc = load_newest(&r, &snapshots, &logs);
    if (rc == 0) rc = replay(&r, &logs);

    /* The empty snapshot of a first start contains no transaction, but each later write is only in a log. */
    int64_t end = s->base > r.exact_at ? s->base : r.exact_at, needed = end > 0 ? end : 1;
    s->unlogged = r.logged < needed && (how->at == APACHE_NEWEST || how->at >= needed);
    if (rc == 0 && s->unlogged) s->zxid = s->last = end;
    s->unreadable_epoch = apache_dir_epochs(how->data_dir, &s->accepted_epoch, &s->current_epoch);
    apply_result_free(&r.result);
    apache_files_free(&snapshots);
    apache_files_free(&logs);
    if (rc != 0) apache_state_free(s);
    return rc;
}

void apache_state_free(struct apache_state *s)
{
    if (s->tree) tree_free(s->tree);
    *s = (struct apache_state){0};
}

/* Returns the epoch in a file, or -1. Sets *unreadable to the name if the file exists and contains no valid epoch. */
static int64_t read_epoch(const char *dir, const char *name, const char **unreadable)
{
    char *path = xasprintf("%s/%s", dir, name);
    FILE *f = fopen(path, "r");
    bool missing = !f && errno == ENOENT;
    int64_t epoch = -1;
    if (f && fscanf(f, "%" SCNd64, &epoch) != 1) epoch = -1;
    if (f) fclose(f);
    free(path);

    bool valid = epoch >= 0 && epoch <= INT32_MAX;
    if (!valid && !missing) *unreadable = name;
    return valid ? epoch : -1;
}

const char *apache_dir_epochs(const char *data_dir, int64_t *accepted, int64_t *current)
{
    char *data = apache_folder(data_dir);
    const char *unreadable = NULL;
    *accepted = read_epoch(data, "acceptedEpoch", &unreadable);
    *current = read_epoch(data, "currentEpoch", &unreadable);
    free(data);
    return unreadable;
}

/* --- the logs alone --- */

struct apache_records {
    struct apache_files logs; /* borrowed */
    size_t file;  /* the index of the log at the cursor */
    bool is_open; /* `content` and `log` belong to that file */
    struct bytes content;
    struct apache_log log;
    int64_t above; /* the last transaction that was returned */
};

/* Reads the next transaction of the current file. Returns false at its end, or with r->log.problem on failure. */
static bool next_in_file(struct apache_records *r, struct slice *txn)
{
    if (!r->is_open) {
        r->log.problem = read_content(r->logs.list[r->file].path, &r->content, NULL);
        if (r->log.problem) return false;
        apache_log_open(&r->log, r->content.data, r->content.len);
        r->is_open = true;
    }

    while (apache_log_next(&r->log, txn)) {
        struct cursor c = cursor_slice(*txn);
        struct txn_header h;
        if (!txn_header_get(&c, &h)) {
            r->log.problem = "contains an invalid transaction";
            return false;
        }
        if (h.zxid <= r->above) continue;
        r->above = h.zxid;
        return true;
    }
    if (!r->log.problem && find_hole(r->logs.list[r->file].path, &r->content) > 0)
        r->log.problem = "continues after a damaged transaction";
    return false;
}

struct apache_records *apache_records_new(const struct apache_files *logs)
{
    struct apache_records *r = xcalloc(1, sizeof *r);
    r->logs = *logs;
    return r;
}

void apache_records_free(struct apache_records *r)
{
    if (!r) return;
    bytes_free(&r->content);
    free(r);
}

void apache_records_seek(struct apache_records *r, int64_t above)
{
    r->above = above;
    r->is_open = false;
    r->file = 0;
    while (r->file + 1 < r->logs.n && r->logs.list[r->file + 1].zxid - 1 <= above) r->file++;
}

int apache_records_next(struct apache_records *r, int64_t *zxid, struct slice *txn, char **why)
{
    for (; r->file < r->logs.n; r->file++) {
        if (next_in_file(r, txn)) {
            *zxid = r->above;
            return 1;
        }
        const char *path = r->logs.list[r->file].path;
        if (r->log.problem) return fail_with(why, "%s %s, behind 0x%" PRIx64, path, r->log.problem, (uint64_t)r->above);
        r->is_open = false;
    }
    return 0;
}
