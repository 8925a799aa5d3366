/* Replaces the data of a stopped server with a complete state. */
#include "store/image.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/dir.h"
#include "store/links.h"
#include "store/server_files.h"
#include "store/store_private.h"

/* The name of the new log until it replaces log.db. */
#define DRAFT VERSION_2 "/" LOG_FILE ".new"

struct forced {
    const struct image_part *part;
    pthread_t thread;
    bool apart;
    int rc;
    char *why;
};

struct image_writer {
    image_more_fn *more;
    void *arg;
    struct snapshot_writer *writer;
    atomic_bool failed;
    char **why;
};

static void make_pieces(void *arg, struct piece_relay *relay)
{
    struct image_writer *w = arg;
    for (bool some = true; some && !w->failed;) {
        some = w->more(w->arg, relay_slot(relay));
        relay_put(relay);
    }
}

static void write_piece(void *arg, struct slice elements)
{
    struct image_writer *w = arg;
    if (!w->failed && snapshot_chunk(w->writer, elements, w->why) != 0) w->failed = true;
}

int image_write(const char *dir, int64_t zxid, image_more_fn *more, void *arg, char **why)
{
    struct image_writer w = {.more = more, .arg = arg, .writer = snapshot_begin(dir, zxid, why), .why = why};
    if (!w.writer) return -1;
    if (relay_run(make_pieces, write_piece, &w, why) == 0 && !w.failed) return snapshot_end(w.writer, why);
    snapshot_abandon(w.writer);
    return -1;
}

int image_log(struct image *image, char **why)
{
    int64_t zxid = image->record_zxid;
    struct buf *record = buf_new(image->record.p, (size_t)image->record.len);
    const struct disk_op ops[] = {
        {.type = DISK_EPOCHS, .accepted_epoch = image->epoch, .current_epoch = image->epoch},
        {.type = DISK_BASE, .zxid = image->dir ? image->zxid : 0},
        {.type = DISK_APPEND, .zxid = zxid, .committed = zxid, .record = record},
    };
    bytes_clear(&image->log);
    int rc = log_make(&image->log, image->relaxed, ops, sizeof ops / sizeof *ops, why);
    buf_unref(record);
    return rc;
}

static char *draft_path(const char *log_dir)
{
    return xasprintf("%s/" DRAFT, log_dir);
}

int image_draft(const struct image *image, const char *data_dir, const char *log_dir, int *file, char **why)
{
    if (dir_make("dataDir", data_dir, why) != 0 || dir_make("dataLogDir", log_dir, why) != 0) return -1;
    if (layout_make("dataDir", data_dir, why) != 0 || layout_make("dataLogDir", log_dir, why) != 0) return -1;
    char *path = draft_path(log_dir);
    *file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    ssize_t n = *file >= 0 ? write(*file, image->log.data, image->log.len) : 0;
    int rc = *file >= 0 && n == (ssize_t)image->log.len ? 0 : -1;
    if (rc != 0) dir_failed(why, *file >= 0 && n >= 0 ? ENOSPC : errno, "%s cannot be written", path);
    if (rc != 0 && *file >= 0) close(*file);
    free(path);
    return rc;
}

void image_drop_draft(const char *log_dir)
{
    char *path = draft_path(log_dir);
    dir_unlink(path);
    free(path);
}

static void *close_it(void *fd)
{
    close((int)(intptr_t)fd);
    return NULL;
}

/* Closes the last descriptor of a deleted file. If the file is large, this happens on another thread, because the file
 * system frees its blocks then, which takes some ms. */
static void close_quarantine(int fd)
{
    enum { SMALL = 1 << 20 };
    struct stat st;
    pthread_t thread;
    if (fstat(fd, &st) != 0 || st.st_size < SMALL || store_thread(&thread, close_it, (void *)(intptr_t)fd, NULL) != 0)
        close(fd);
    else
        pthread_detach(thread);
}

/* Deletes the complete snapshots without waiting for the file system. */
static int remove_snapshots(const char *dir, char **why)
{
    int64_t *zxids;
    size_t n;
    int rc = snapshot_list(dir, &zxids, &n, why);
    for (size_t i = 0; i < n && rc == 0; i++) {
        char *path = snapshot_path(dir, zxids[i], "");
        int held = open(path, O_RDONLY | O_CLOEXEC);
        rc = dir_remove(path, why);
        if (held >= 0) close_quarantine(held);
        free(path);
    }
    free(zxids);
    return rc;
}

int image_verify(const char *dir, int64_t zxid, char **why)
{
    /* The usual remedy is for the files of a server. */
    const char *usual = db_damaged();
    store_suggest_fix("the file is damaged");
    int rc = snapshot_check(dir, zxid, why);
    store_suggest_fix(usual);
    return rc == 0 ? 0 : -1;
}

static int place_log(const char *log_dir, char **why)
{
    char *from = draft_path(log_dir), *to = xasprintf("%s/" VERSION_2 "/" LOG_FILE, log_dir);
    int rc = dir_move(from, to, why);
    free(from);
    free(to);
    return rc;
}

int image_place(const struct image *image, const char *data_dir, const char *log_dir, char **why)
{
    const unsigned former = FILES_DATA | FILES_SCRATCH | FILES_MARKER;
    char *snapshots = layout_folder(data_dir);
    struct layout_locks locks;
    int rc = layout_lock(&locks, data_dir, log_dir, why);
    if (rc == 0) rc = remove_snapshots(snapshots, why);
    if (rc == 0) rc = server_files_delete(data_dir, former, why);
    if (rc == 0 && locks.log >= 0) rc = server_files_delete(log_dir, former, why);

    if (rc == 0 && image->dir) rc = snapshot_give(image->dir, image->zxid, snapshots, why);
    if (rc == 0) rc = place_log(log_dir, why);
    if (rc == 0) links_close_log(log_dir);
    layout_unlock(&locks);
    free(snapshots);
    return rc;
}

static void *force(void *forced)
{
    struct forced *f = forced;
    const struct image_part *part = f->part;
    if (part->file < 0)
        f->rc = dir_sync(part->path, &f->why);
    else if (fsync(part->file) != 0)
        f->rc = fail_with(&f->why, "fsync of %s failed: %s; check the disk", part->path, strerror(errno));
    if (part->file >= 0) close(part->file);
    return NULL;
}

int image_force(const struct image_part *parts, size_t n, char **why)
{
    struct forced *all = xcalloc(n + 1, sizeof *all);
    int rc = 0;
    for (size_t i = 0; i < n; i++) {
        all[i].part = &parts[i];
        all[i].apart = i + 1 < n && store_thread(&all[i].thread, force, &all[i], NULL) == 0;
        if (!all[i].apart) force(&all[i]);
    }
    for (size_t i = 0; i < n; i++) {
        if (all[i].apart) pthread_join(all[i].thread, NULL);
        if (all[i].rc != 0 && rc == 0) rc = fail_with(why, "%s", all[i].why);
        free(all[i].why);
    }
    free(all);
    return rc;
}

/* Snapshots are never modified, so one file can have several names. */
int snapshot_give(const char *dir, int64_t zxid, const char *to_dir, char **why)
{
    char *from = snapshot_path(dir, zxid, ""), *to = snapshot_path(to_dir, zxid, "");
    int rc = link(from, to) == 0 ? 0 : dir_copy(from, to, why);
    if (rc == 0) links_add_snapshot(to);
    free(from);
    free(to);
    return rc;
}
