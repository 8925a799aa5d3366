/* Quarantine: moves or copies a member's files to a folder beside them, so that the member can get all data again from
 * the other servers. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/apache/apache_files.h"
#include "store/dir.h"
#include "store/store_private.h"

/* Creates "damaged-1" or "removed-1", or the folder with the next free number. */
static int make_folder(const char *in, enum quarantine_reason reason, char **folder, char **why)
{
    for (int n = 1;; n++) {
        *folder = xasprintf("%s/%s-%d", in, reason == QUARANTINE_DAMAGED ? "damaged" : "removed", n);
        if (mkdir(*folder, 0755) == 0) return 0;
        if (errno != EEXIST) return dir_failed(why, errno, "%s cannot be created", *folder);
        free(*folder);
    }
}

static int move_one(const char *from, const char *to, const char *name, size_t *moved, char **why)
{
    char *old = xasprintf("%s/%s", from, name), *new = xasprintf("%s/%s", to, name);
    int rc = 0;
    if (dir_rename(old, new) == 0)
        ++*moved;
    else if (errno != ENOENT)
        rc = dir_failed(why, errno, "%s cannot be moved to %s", old, new);
    free(old);
    free(new);
    return rc;
}

static int move_snapshots(const char *from, const char *to, size_t *moved, char **why)
{
    struct folder_list list;
    int rc = dir_list(from, &list, why);
    for (size_t i = 0; i < list.n && rc == 0; i++) {
        if (strncmp(list.names[i], "snapshot.", 9) == 0) rc = move_one(from, to, list.names[i], moved, why);
    }
    folder_list_free(&list);
    return rc;
}

/* log.db is moved before its write-ahead log. If the move is interrupted, a server without log.db does not start, but a
 * server without the write-ahead log would start with missing transactions. */
int quarantine_move(const struct store_config *config, enum quarantine_reason reason, char **folder, size_t *moved,
                    char **why)
{
    static const char *const log[] = {"log.db", "log.db-wal", "log.db-shm", "log.db-synced"};
    int data_lock = dir_lock("dataDir", config->data_dir, why), log_lock = -1;
    bool one = dir_same(config->data_dir, config->data_log_dir);
    char *log_folder = NULL;
    *folder = NULL;
    *moved = 0;
    if (data_lock >= 0 && !one) log_lock = dir_lock("dataLogDir", config->data_log_dir, why);
    int rc = data_lock < 0 || (!one && log_lock < 0) ? -1 : make_folder(config->data_dir, reason, folder, why);
    if (rc == 0 && !one) rc = make_folder(config->data_log_dir, reason, &log_folder, why);
    if (rc == 0) rc = move_snapshots(config->data_dir, *folder, moved, why);
    for (size_t i = 0; i < sizeof log / sizeof *log && rc == 0; i++)
        rc = move_one(config->data_log_dir, one ? *folder : log_folder, log[i], moved, why);
    /* Without this move, the next start would require an import of Apache's files. */
    bool apache = rc == 0 && reason == QUARANTINE_DAMAGED && store_has_apache(config->data_dir, config->data_log_dir);
    if (apache) rc = move_one(config->data_dir, *folder, "version-2", moved, why);
    if (apache && rc == 0 && !one) rc = move_one(config->data_log_dir, log_folder, "version-2", moved, why);
    /* The new names become durable first, so that each file has a name after a power failure. */
    if (rc == 0) rc = dir_sync(*folder, why);
    if (rc == 0 && !one) rc = dir_sync(log_folder, why);
    if (rc == 0) rc = dir_sync(config->data_log_dir, why);
    if (rc == 0 && !one) rc = dir_sync(config->data_dir, why);
    /* rmdir() deletes only empty folders. */
    if (log_folder) rmdir(log_folder);
    if (*folder && *moved == 0) rmdir(*folder);
    free(log_folder);
    if (data_lock >= 0) close(data_lock);
    if (log_lock >= 0) close(log_lock);
    return rc;
}

int store_quarantine(const struct store_config *config, char **folder, size_t *moved, char **why)
{
    return quarantine_move(config, QUARANTINE_DAMAGED, folder, moved, why);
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
    char *path = xasprintf("%s/log.db", to);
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
    int rc = make_folder(s->data_dir, QUARANTINE_DAMAGED, folder, why);
    if (rc == 0 && s->log_lock >= 0) rc = make_folder(s->log_dir, QUARANTINE_DAMAGED, &log_folder, why);
    const char *to = log_folder ? log_folder : *folder;
    if (rc == 0) rc = copy_snapshots(s->data_dir, *folder, why);
    if (rc == 0) rc = copy_log(&s->log, to, why);
    if (rc == 0) rc = dir_sync(*folder, why);
    if (rc == 0) rc = dir_sync(s->data_dir, why);
    if (rc == 0 && log_folder) rc = dir_sync(log_folder, why);
    if (rc == 0 && log_folder) rc = dir_sync(s->log_dir, why);
    free(log_folder);
    return rc;
}
