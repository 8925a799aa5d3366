/* Moves the log and the snapshots into version-2, and moves an unused log out of the way. */
#include "store/start/migrate.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/dir.h"
#include "store/server_files.h"
#include "store/start/advice.h"
#include "store/store_private.h"

/* --- one file --- */

/* Copies a file to one of the places in version-2, completely or not at all. */
static int copy_whole(const struct file_places *p, const char *from, const char *to, char **why)
{
    char *draft = xasprintf("%s.tmp", p->inner);
    int rc = dir_copy(from, draft, why) == 0 ? dir_move(draft, to, why) : -1;
    free(draft);
    return rc;
}

/* Gives the content of the outer file a second name. */
static int duplicate(const struct file_places *p, const char *to, char **why)
{
    if (dir_remove(to, why) != 0) return -1;
    if (p->state == OUTER_FILE && link(p->outer, to) == 0) return 0;
    return copy_whole(p, p->source, to, why);
}

/* A file that the user has copied may not be synced yet. */
static int sync_inner(const struct file_places *p, char **why)
{
    if (!p->has_inner) return 0;

    int fd = open(p->inner, O_RDONLY | O_CLOEXEC);
    int rc = fd >= 0 && fsync(fd) == 0 ? 0 : dir_failed(why, errno, "%s cannot be synced", p->inner);
    if (fd >= 0) close(fd);
    return rc;
}

/* Syncs the names in DIR/version-2 and in DIR. */
static int sync_both(const char *dir, char **why)
{
    char *inner = layout_folder(dir);
    int rc = dir_sync(inner, why);
    free(inner);
    return rc == 0 ? dir_sync(dir, why) : -1;
}

/* --- the snapshots --- */

static int remove_outer_snapshot(const struct file_places *p, char **why)
{
    if (!p->is_damaged) return dir_remove(p->outer, why);

    char *damaged = xasprintf("%s.damaged", p->outer);
    int rc = dir_move(p->outer, damaged, why);
    free(damaged);
    return rc;
}

static int move_snapshots(const struct folder_survey *s, char **why)
{
    const struct file_places *end = s->snapshots + s->n_snapshots;
    bool has_outer = false;
    for (const struct file_places *p = s->snapshots; p < end; p++) {
        if (!p->source) continue;
        if ((p->has_inner ? sync_inner(p, why) : duplicate(p, p->inner, why)) != 0) return -1;
        has_outer = true;
    }
    if (!has_outer) return 0;

    if (sync_both(s->data_dir, why) != 0) return -1;
    for (const struct file_places *p = s->snapshots; p < end; p++)
        if (p->source && remove_outer_snapshot(p, why) != 0) return -1;

    /* A truncation may delete a snapshot next, and a power failure must not bring it back at its outer path. */
    return dir_sync(s->data_dir, why);
}

/* --- moving the log --- */

/* These files describe a write-ahead log at its former place. Without them, the start copies it (wal.c). */
static int remove_companions(const char *dir, char **why)
{
    static const char *const names[] = {LOG_LINK "-shm",
                                        LOG_LINK "-synced",
                                        LOG_LINK ".tmp",
                                        LOG_LINK "-wal.tmp",
                                        VERSION_2 "/" LOG_FILE "-shm",
                                        VERSION_2 "/" WAL_FAILED,
                                        VERSION_2 "/" WAL_SYNCED};
    int rc = 0;
    for (size_t i = 0; i < sizeof names / sizeof *names && rc == 0; i++) {
        char *path = xasprintf("%s/%s", dir, names[i]);
        rc = dir_remove(path, why);
        free(path);
    }
    return rc;
}

/* Steps 2 and 3 of migrate.h. */
static int finish_move(const struct folder_survey *s, bool has_wal, char **why)
{
    const struct file_places *db = &s->db, *wal = &s->wal;
    const char *dir = s->log_dir;
    if (remove_companions(dir, why) != 0) return -1;
    if (sync_both(dir, why) != 0) return -1;

    /* An outer database without its write-ahead log would look complete, so it is deleted first. */
    if (dir_remove(db->outer, why) != 0 || dir_sync(dir, why) != 0) return -1;
    if (dir_remove(wal->outer, why) != 0 || dir_sync(dir, why) != 0) return -1;

    if (has_wal && dir_move(wal->moving, wal->inner, why) != 0) return -1;
    if (sync_both(dir, why) != 0 || dir_move(db->moving, db->inner, why) != 0) return -1;
    return sync_both(dir, why);
}

static int move_outer(const struct folder_survey *s, char **why)
{
    if (server_files_delete(s->data_dir, FILES_MARKER, why) != 0) return -1;
    if (snapshot_sweep(s->data_dir, why) != 0 || sync_both(s->data_dir, why) != 0) return -1;

    /* Step 1 of migrate.h. */
    const struct file_places *db = &s->db, *wal = &s->wal;
    if (dir_remove(db->moving, why) != 0 || dir_remove(wal->moving, why) != 0) return -1;
    if (wal->source && duplicate(wal, wal->moving, why) != 0) return -1;
    if (duplicate(db, db->moving, why) != 0) return -1;
    return finish_move(s, wal->source != NULL, why);
}

/* --- two logs --- */

/* Deletes the two files of a log durably, in this order. */
static int remove_log(const char *dir, const char *first, const char *second, char **why)
{
    if (dir_remove(first, why) != 0 || sync_both(dir, why) != 0) return -1;
    return dir_remove(second, why) == 0 ? sync_both(dir, why) : -1;
}

static int drop_outer(const struct folder_survey *s, char **why)
{
    bool has_only_links = (s->found & FOUND_DETACHED_WAL) && !s->db.source;
    if (has_only_links) return dir_remove(s->wal.source, why);

    if (sync_inner(&s->db, why) != 0 || sync_inner(&s->wal, why) != 0 || sync_both(s->log_dir, why) != 0) return -1;

    /* The database alone could have transactions that its write-ahead log has truncated, so it is deleted first. */
    return remove_log(s->log_dir, s->db.outer, s->wal.outer, why);
}

static int take_wal(const struct folder_survey *s, char **why)
{
    if (remove_companions(s->log_dir, why) != 0) return -1;
    return copy_whole(&s->wal, s->wal.source, s->wal.inner, why) == 0 ? drop_outer(s, why) : -1;
}

/* Copies the log that the server will not use to a folder replaced-N. */
static int keep_unused(const struct folder_survey *s, const struct log_files *log, struct bytes *report, char **why)
{
    char *folder = quarantine_files(s->data_dir, s->log_dir, log, why);
    if (!folder) return -1;

    bool is_outer = log == &s->outer;
    const char *unused = is_outer ? s->db.outer : s->db.inner, *used = is_outer ? s->db.inner : s->db.outer;
    if (is_outer && !s->db.source && s->wal.source) unused = s->wal.source;
    if (s->found & FOUND_OUTER_DAMAGED) {
        bytes_printf(report, "%s is not a valid log, and was moved to %s. The server starts with %s", unused, folder,
                     used);
    } else {
        bytes_printf(report,
                     "the server starts with the log from %s (highest zxid 0x%" PRIx64 "). %s contained another state "
                     "(highest zxid 0x%" PRIx64 "), which is now in %s. ",
                     used, (uint64_t)(is_outer ? s->inner.last : s->outer.last), unused, (uint64_t)log->last, folder);
        advise_on_restoring(report, s->data_dir, s->log_dir, folder, log);
    }
    free(folder);
    return 0;
}

static int replace_inner(const struct folder_survey *s, char **why)
{
    /* These snapshots contain transactions that the reset has discarded. */
    char *snapshots = layout_folder(s->data_dir);
    int rc = s->found & FOUND_OUTER_RESET ? snapshot_remove(snapshots, s->outer.base, INT64_MAX, why) : 0;
    free(snapshots);
    if (rc != 0) return -1;

    if (!s->db.source) return take_wal(s, why);

    /* A start refuses a write-ahead log without its database, so that is deleted last. */
    return remove_log(s->log_dir, s->wal.inner, s->db.inner, why) == 0 ? move_outer(s, why) : -1;
}

static int place_log(const struct folder_survey *s, enum folder_action action, struct bytes *report, char **why)
{
    switch (action) {
    case FOLDER_DROP_OUTER: return drop_outer(s, why);
    case FOLDER_KEEP_OUTER: return keep_unused(s, &s->outer, report, why) == 0 ? drop_outer(s, why) : -1;
    case FOLDER_KEEP_INNER: return keep_unused(s, &s->inner, report, why) == 0 ? replace_inner(s, why) : -1;
    case FOLDER_MOVE_OUTER: return move_outer(s, why);
    case FOLDER_FINISH_MOVE: return finish_move(s, s->wal.has_moving, why);
    case FOLDER_TAKE_WAL: return take_wal(s, why);
    case FOLDER_USE_INNER:
    case FOLDER_REFUSE: break;
    }
    assert(action == FOLDER_USE_INNER);
    return 0;
}

/* --- hard links --- */

/* `cp -l` and `rsync --link-dest` share files between folders. A write to such a log would change the other folder. */
static int unshare_log(const struct folder_survey *s, char **why)
{
    char *own_link = xasprintf("%s/" VERSION_2 "/" WAL_LINK, s->log_dir);
    const struct file_places *const files[] = {&s->wal, &s->db};
    int rc = 0;
    for (size_t i = 0; i < sizeof files / sizeof files[0] && rc == 0; i++) {
        const char *path = files[i]->inner;
        struct stat st;
        if (lstat(path, &st) != 0 || !S_ISREG(st.st_mode)) continue;
        if (st.st_nlink <= (dir_same(path, own_link) ? 2u : 1u)) continue;

        rc = remove_companions(s->log_dir, why);
        if (rc == 0) rc = copy_whole(files[i], path, path, why);
    }
    free(own_link);
    return rc;
}

int migrate(const struct folder_survey *s, enum folder_action action, struct bytes *report, char **why)
{
    /* The log comes last, so that an interrupted attempt is repeated. */
    if (move_snapshots(s, why) != 0 || place_log(s, action, report, why) != 0) return -1;

    if (action == FOLDER_MOVE_OUTER || action == FOLDER_FINISH_MOVE)
        bytes_printf(report,
                     "the data files were moved into " VERSION_2 ", and %s is now only a link. If a script backs "
                     "up " LOG_LINK "* or snapshot.* with cp -a, rsync or tar, change it to copy the folder " VERSION_2
                     ", because these tools copy only the links",
                     s->db.outer);
    return unshare_log(s, why);
}
