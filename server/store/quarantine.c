/* Quarantine: moves or copies a member's files to a folder beside them, so that the member can get all data again from
 * the other servers. */
#include "store/quarantine.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/dir.h"
#include "store/server_files.h"
#include "store/start/survey.h"
#include "store/store_private.h"

/* Creates STEM-1, or the folder with the next free number. */
static int make_folder(const char *in, const char *stem, char **folder, char **why)
{
    for (int n = 1;; n++) {
        *folder = xasprintf("%s/%s-%d", in, stem, n);
        if (mkdir(*folder, 0755) == 0) return 0;
        if (errno != EEXIST) return dir_failed(why, errno, "%s cannot be created", *folder);
        free(*folder);
    }
}

/* Moves the data in one folder to a new subfolder, whose path the caller frees. */
static int move_data(const char *dir, char **folder, size_t *moved, char **why)
{
    /* If Apache's files stayed, the next start would require their import. */
    const unsigned kinds = FILES_DATA | FILES_SCRATCH | FILES_APACHE | FILES_MARKER | FILES_FOLDER;
    if (make_folder(dir, "damaged", folder, why) != 0 || dir_sync(dir, why) != 0) return -1;
    return server_files_move(dir, kinds, *folder, moved, why);
}

int store_quarantine(const struct store_config *config, char **folder, size_t *moved, char **why)
{
    struct layout_locks locks;
    char *log_folder = NULL;
    *folder = NULL;
    *moved = 0;

    /* The snapshots move first. A server without them refuses to start, but a server without its log would start with
     * missing transactions. */
    int rc = layout_lock(&locks, config->data_dir, config->data_log_dir, why);
    if (rc == 0) rc = move_data(config->data_dir, folder, moved, why);
    if (rc == 0 && locks.log >= 0) rc = move_data(config->data_log_dir, &log_folder, moved, why);

    /* rmdir() deletes only empty folders. */
    if (log_folder) rmdir(log_folder);
    if (*folder && *moved == 0) rmdir(*folder);
    free(log_folder);
    layout_unlock(&locks);
    return rc;
}

static int copy_snapshots(const char *from, const char *to, char **why)
{
    int64_t *zxids;
    size_t n;
    if (snapshot_list(from, &zxids, &n, why) != 0) return -1;
    int rc = 0;
    for (size_t i = 0; i < n && rc == 0; i++) rc = snapshot_give(from, zxids[i], to, why);
    free(zxids);
    return rc;
}

static int copy_log(struct log *l, const char *to, char **why)
{
    char *path = xasprintf("%s/" LOG_LINK, to);
    log_leave(l);
    sqlite3 *db = db_open(path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, why);
    int rc = db ? db_exec(db, "PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF", "make it", why) : -1;
    if (rc == 0) {
        sqlite3_backup *copy = sqlite3_backup_init(db, "main", l->db, "main");
        int copied = copy ? sqlite3_backup_step(copy, -1) : sqlite3_errcode(db);
        sqlite3_backup_finish(copy);
        if (copied != SQLITE_DONE) rc = db_error(NULL, copied, path, "copy the log to it", why);
    }
    if (rc == 0) rc = db_sync(db, why);
    sqlite3_close(db);
    free(path);
    return rc;
}

int quarantine_copy(struct store *s, char **folder, char **why)
{
    char *log_folder = NULL;
    int rc = make_folder(s->data_dir, "damaged", folder, why);
    if (rc == 0 && s->locks.log >= 0) rc = make_folder(s->log_dir, "damaged", &log_folder, why);
    const char *to = log_folder ? log_folder : *folder;
    if (rc == 0) rc = copy_snapshots(s->snapshot_dir, *folder, why);
    if (rc == 0) rc = copy_log(&s->log, to, why);
    if (rc == 0) rc = dir_sync(*folder, why);
    if (rc == 0) rc = dir_sync(s->data_dir, why);
    if (rc == 0 && log_folder) rc = dir_sync(log_folder, why);
    if (rc == 0 && log_folder) rc = dir_sync(s->log_dir, why);
    free(log_folder);
    return rc;
}

/* --- the files of a stopped server --- */

static bool has_entry(const char *dir, const char *name)
{
    struct stat st;
    char *path = xasprintf("%s/%s", dir, name);
    bool has = lstat(path, &st) == 0;
    free(path);
    return has;
}

char *quarantine_next_name(const char *data_dir, const char *log_dir)
{
    for (int n = 1;; n++) {
        char *name = xasprintf("damaged-%d", n);
        if (!has_entry(data_dir, name) && !has_entry(log_dir, name)) return name;
        free(name);
    }
}

void quarantine_drop_drafts(const char *data_dir, const char *log_dir)
{
    const char *dirs[] = {data_dir, log_dir};
    for (size_t i = 0; i < 2; i++) {
        struct stat st;
        char *draft = xasprintf("%s/" QUARANTINE_DRAFT, dirs[i]);
        bool is_folder = lstat(draft, &st) == 0 && S_ISDIR(st.st_mode);
        if (is_folder && server_files_delete(draft, FILES_ALL, NULL) == 0) rmdir(draft);
        free(draft);
    }
}

static int write_draft(const char *dir, char **why)
{
    char *draft = xasprintf("%s/" QUARANTINE_DRAFT, dir);
    int rc = mkdir(draft, 0755) == 0 ? 0 : dir_failed(why, errno, "%s cannot be created", draft);
    if (rc == 0) rc = server_files_copy(dir, FILES_DATA | FILES_APACHE, draft, why);
    free(draft);
    return rc;
}

static int name_draft(const char *dir, const char *name, char **why)
{
    char *draft = xasprintf("%s/" QUARANTINE_DRAFT, dir), *folder = xasprintf("%s/%s", dir, name);
    int rc = dir_move(draft, folder, why);
    if (rc == 0) rc = dir_sync(dir, why);
    free(draft);
    free(folder);
    return rc;
}

int quarantine_copy_stopped(const char *data_dir, const char *log_dir, const char *name, char **why)
{
    /* The lock is shared, because a reader takes an exclusive one for a running server. */
    char *path = xasprintf("%s/lock", log_dir);
    int lock = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    bool is_used = lock >= 0 && flock(lock, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    int rc = is_used ? fail_with(why, "a running server uses %s; stop it first", log_dir) : 0;
    free(path);

    /* The log gets its name last, because it is the proof that a copy has a write. */
    const char *dirs[] = {data_dir, log_dir};
    const size_t n = dir_same(data_dir, log_dir) ? 1 : 2;
    quarantine_drop_drafts(data_dir, log_dir);
    for (size_t i = 0; i < n && rc == 0; i++) rc = write_draft(dirs[i], why);
    for (size_t i = 0; i < n && rc == 0; i++) rc = name_draft(dirs[i], name, why);

    if (rc != 0) quarantine_drop_drafts(data_dir, log_dir);
    if (lock >= 0) close(lock);
    return rc;
}

void quarantine_set_copied(struct store *s, bool is_copied)
{
    s->is_copied = is_copied;
}

/* --- a log that the server does not use --- */

static int copy_into(const char *folder, const char *name, const char *from, char **why)
{
    char *to = xasprintf("%s/%s", folder, name);
    int rc = dir_copy(from, to, why);
    free(to);
    return rc;
}

/* open_log is NULL if the files of the log are copied. */
static char *keep_log(const char *data_dir, const char *log_dir, const struct log_files *log, struct log *open_log,
                      char **why)
{
    char *folder = NULL, *snapshot = folder_base_snapshot(data_dir, log);
    int rc = make_folder(log_dir, "replaced", &folder, why);
    bool is_made = rc == 0;
    if (rc == 0) rc = open_log ? copy_log(open_log, folder, why) : copy_into(folder, LOG_LINK, log->db, why);
    if (rc == 0 && log->wal) rc = copy_into(folder, LOG_LINK "-wal", log->wal, why);
    if (rc == 0 && snapshot) rc = copy_into(folder, strrchr(snapshot, '/') + 1, snapshot, why);
    if (rc == 0) rc = dir_sync(folder, why);
    if (rc == 0) rc = dir_sync(log_dir, why);
    free(snapshot);
    if (rc == 0) return folder;

    /* An incomplete copy would fill the disk further with each attempt. */
    if (is_made && server_files_delete(folder, FILES_ALL, NULL) == 0) rmdir(folder);
    free(folder);
    return NULL;
}

char *quarantine_files(const char *data_dir, const char *log_dir, const struct log_files *log, char **why)
{
    return keep_log(data_dir, log_dir, log, NULL, why);
}

char *quarantine_open_log(struct store *s, const struct log_files *range, char **why)
{
    return keep_log(s->data_dir, s->log_dir, range, &s->log, why);
}
