/* Rebuilds log.db as a new file while the log stays in use. This is needed if the pages of the old file cannot be
 * trusted, or if another program stays in a transaction on it; that program then keeps the old file.
 *
 * SQLite's backup API copies the pages in portions and repeats concurrent writes in the copy. The complete copy is
 * synced and renamed to log.db. A write-ahead log that still exists then does no harm, because its pages are equal
 * to those of the copy. That does not hold for a part of it, so it is synced first, nor for the compact copy of
 * log_shrink(), so it is emptied first.
 *
 * The log continues meanwhile: the backup copies the pages in portions of at least 1 MB between commits. */
#include <assert.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "store/dir.h"
#include "store/links.h"
#include "store/store_private.h"

enum { ALL = -1, SYNC_EVERY = 16 };

struct renewal {
    char *path;
    sqlite3 *to;
    sqlite3_backup *copy;
    int steps;
};

int log_rebuild_begin(struct log *l, char **why)
{
    assert(!l->renewal && !l->staying);
    struct renewal *r = l->renewal = xcalloc(1, sizeof *r);
    r->path = xasprintf("%s.tmp", l->path);
    if (dir_remove(r->path, why) == 0) r->to = db_open(r->path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, why);
    static const char *const sql = "PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF; PRAGMA cache_size=-400;";
    if (r->to && db_exec(r->to, sql, "make it", why) == 0) {
        r->copy = sqlite3_backup_init(r->to, "main", l->db, "main");
        if (r->copy) return 0;
        db_error(r->to, sqlite3_errcode(r->to), NULL, "write it", why);
    }
    log_rebuild_abandon(l);
    return -1;
}

static int put_in_place(struct log *l, const char *path, char **why)
{
    assert(!l->renewal); /* it would copy from the connection that is about to be closed */
    static const char *const beside[] = {"-wal", "-shm"};
    synced_begin_change(l);
    int moved = dir_move(path, l->path, why);
    synced_end_change(l);
    if (moved != 0) return -1;

    for (size_t i = 0; i < 2; i++) {
        char *old = xasprintf("%s%s", l->path, beside[i]);
        int rc = dir_remove(old, why);
        free(old);
        if (rc != 0) return -1;
    }
    if (log_reconnect(l, why) != 0) return -1;

    links_follow_wal(l->path);
    log_watch_begin(l, l->watch.period_ms);
    return 0;
}

int log_rebuild_step(struct log *l, int pages, char **why)
{
    struct renewal *r = l->renewal;
    assert(r && r->copy && !l->staying);
    int rc = sqlite3_backup_step(r->copy, pages);
    bool done = rc == SQLITE_DONE;
    if (!done && rc != SQLITE_OK) {
        db_error(NULL, rc, r->path, "copy the log to it", why);
        log_rebuild_abandon(l);
        return -1;
    }
    if (done) sqlite3_backup_finish(r->copy);
    if (done) r->copy = NULL;
    /* Periodic syncs keep the last one short, so that it does not delay commits. */
    if ((done || ++r->steps % SYNC_EVERY == 0) && db_sync(r->to, why) != 0) {
        log_rebuild_abandon(l);
        return -1;
    }
    if (!done) return 0;
    if (l->relaxed && wal_sync(l, why) != 0) {
        log_rebuild_abandon(l);
        return -1;
    }

    char *path = r->path;
    sqlite3_close(r->to);
    free(r);
    l->renewal = NULL;
    rc = put_in_place(l, path, why);
    if (rc != 0) l->sound = false;
    free(path);
    return rc;
}

int log_rebuild(struct log *l, char **why)
{
    if (!l->renewal && log_rebuild_begin(l, why) != 0) return -1;
    return log_rebuild_step(l, ALL, why);
}

void log_rebuild_abandon(struct log *l)
{
    struct renewal *r = l->renewal;
    if (!r) return;
    sqlite3_backup_finish(r->copy);
    sqlite3_close(r->to);
    dir_unlink(r->path);
    free(r->path);
    free(r);
    l->renewal = NULL;
}

/* Writes a copy without unused pages. A plain VACUUM would copy everything to a temporary folder, and back through the
 * write-ahead log. */
static int copy_used(struct log *l, const char *path, char **why)
{
    sqlite3_stmt *st = db_prepare(l->db, "VACUUM INTO ?1", "copy it", why);
    if (!st) return -1;
    sqlite3_bind_text(st, 1, path, -1, SQLITE_STATIC);
    int rc = sqlite3_step(st);
    if (rc != SQLITE_DONE) fail_with(why, "%s", sqlite3_errmsg(l->db));
    sqlite3_finalize(st);
    sqlite3 *copy = rc == SQLITE_DONE ? db_open(path, SQLITE_OPEN_READWRITE, why) : NULL;
    int synced = copy ? db_sync(copy, why) : -1;
    sqlite3_close(copy);
    return synced;
}

int log_shrink(struct log *l, char **why)
{
    int emptied = log_prepare_close(l, why) == 0 ? wal_empty(l, why) : -1;
    if (emptied != 0) return emptied;

    char *path = xasprintf("%s.tmp", l->path);
    int rc = dir_remove(path, why) == 0 && copy_used(l, path, why) == 0 ? 0 : 1;
    if (rc == 0)
        rc = put_in_place(l, path, why);
    else
        dir_unlink(path);
    free(path);
    return rc;
}
