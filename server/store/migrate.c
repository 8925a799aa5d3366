/* Moves the log and the snapshots into version-2. */
#include "store/migrate.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/dir.h"
#include "store/links.h"
#include "store/server_files.h"
#include "store/store_private.h"

/* The places of one file. */
struct places {
    char *outer, *inner, *moving;
    enum outer_state state;
    bool has_outer, has_inner, has_moving; /* the path contains data */
};

struct log_places {
    struct places db, wal;
};

/* --- one file --- */

/* The caller calls places_free(), also after a failure. */
static int places_examine(struct places *p, const char *dir, const char *name, const char *inner_name, char **why)
{
    *p = (struct places){.outer = xasprintf("%s/%s", dir, name),
                         .inner = xasprintf("%s/" VERSION_2 "/%s", dir, inner_name),
                         .moving = xasprintf("%s/" VERSION_2 "/%s.moving", dir, inner_name)};
    p->state = links_examine(p->outer, inner_name);
    if (p->state == OUTER_UNKNOWN) return dir_failed(why, errno, "%s cannot be examined", p->outer);

    int64_t inner, moving;
    if (dir_file_size(p->inner, &inner, why) != 0 || dir_file_size(p->moving, &moving, why) != 0) return -1;
    p->has_outer = p->state == OUTER_FILE || p->state == OUTER_OTHER;
    p->has_inner = inner > 0;
    p->has_moving = moving > 0;
    return 0;
}

static void places_free(struct places *p)
{
    free(p->outer);
    free(p->inner);
    free(p->moving);
}

static int refuse_both(const char *one, const char *other, char **why)
{
    return fail_with(why,
                     "both %s and %s contain data, and they differ; move away the one that you do not want, together "
                     "with the other files of its log and its snapshots",
                     one, other);
}

/* Fails unless the outer file and the inner one have the same content. */
static int check_same(const struct places *p, char **why)
{
    enum { PIECE = 64 * 1024 };
    int outer = open(p->outer, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    int inner = outer < 0 ? -1 : open(p->inner, O_RDONLY | O_CLOEXEC);
    int error = inner < 0 ? errno : 0;

    char *a = xmalloc(PIECE), *b = xmalloc(PIECE);
    bool is_same = true;
    for (ssize_t len = 1; len > 0 && is_same && error == 0;) {
        len = read(outer, a, PIECE);
        ssize_t other = len < 0 ? -1 : read(inner, b, PIECE);
        if (other < 0) error = errno;
        is_same = other >= 0 && len == other && memcmp(a, b, (size_t)len) == 0;
    }
    free(a);
    free(b);
    if (outer >= 0) close(outer);
    if (inner >= 0) close(inner);

    if (error != 0) return dir_failed(why, error, "%s cannot be compared with %s", p->outer, p->inner);
    return is_same ? 0 : refuse_both(p->outer, p->inner, why);
}

/* Gives the content of the outer file a second name, completely or not at all. */
static int duplicate(const struct places *p, const char *to, char **why)
{
    if (dir_remove(to, why) != 0) return -1;
    if (p->state == OUTER_FILE && link(p->outer, to) == 0) return 0;

    char *draft = xasprintf("%s.tmp", p->inner);
    int rc = dir_copy(p->outer, draft, why) == 0 ? dir_move(draft, to, why) : -1;
    free(draft);
    return rc;
}

/* Makes sure that version-2 has the content of the outer file. An existing copy by the user may not be synced yet. */
static int take_in(const struct places *p, char **why)
{
    if (!p->has_outer) return 0;
    if (!p->has_inner) return duplicate(p, p->inner, why);

    int fd = open(p->inner, O_RDONLY | O_CLOEXEC);
    int rc = fd >= 0 && fsync(fd) == 0 ? 0 : dir_failed(why, errno, "%s cannot be synced", p->inner);
    if (fd >= 0) close(fd);
    return rc;
}

/* Syncs the names in DIR/version-2 and in DIR. */
static int sync_both(const char *dir, char **why)
{
    char *inner = xasprintf("%s/" VERSION_2, dir);
    int rc = dir_sync(inner, why);
    free(inner);
    return rc == 0 ? dir_sync(dir, why) : -1;
}

/* --- finding the log --- */

/* A file that is no database stays where the user has put it. */
static int check_movable(const struct places *db, char **why)
{
    if (db->state != OUTER_FILE)
        return fail_with(why, "%s is a folder or a link to another place; put the log itself there, or move it away",
                         db->outer);

    static const char magic[] = "SQLite format 3";
    char start[sizeof magic] = "";
    int fd = open(db->outer, O_RDONLY | O_CLOEXEC);
    int error = fd >= 0 && read(fd, start, sizeof start) >= 0 ? 0 : errno;
    if (fd >= 0) close(fd);
    if (error != 0) return dir_failed(why, error, "%s cannot be read", db->outer);
    return memcmp(start, magic, sizeof magic) == 0 ? 0 : db_error(NULL, SQLITE_NOTADB, db->outer, "read it", why);
}

static int classify(const struct log_places *log, enum log_place *place, char **why)
{
    const struct places *db = &log->db, *wal = &log->wal;
    if (db->has_moving && db->has_inner) return refuse_both(db->moving, db->inner, why);
    if (db->has_moving && !db->has_outer) {
        *place = LOG_IS_MOVING;
        return 0;
    }

    if (db->has_outer && !db->has_inner) {
        *place = LOG_IS_OUTER;
        return wal->has_inner ? refuse_both(db->outer, wal->inner, why) : 0;
    }

    /* A write-ahead log damages any database other than its own. */
    if (db->has_outer && check_same(db, why) != 0) return -1;
    if (wal->has_outer && wal->has_inner && check_same(wal, why) != 0) return -1;
    if (db->has_outer) {
        *place = LOG_IS_TWICE;
        return wal->has_inner && !wal->has_outer ? refuse_both(db->outer, wal->inner, why) : 0;
    }

    if (wal->has_outer) {
        *place = LOG_HAS_OUTER_WAL;
        bool has_its_database = db->has_inner && (db->state == OUTER_LINK || wal->has_inner);
        if (has_its_database) return 0;
        return fail_with(why,
                         "%s is missing or empty, but " LOG_LINK "-wal exists; restore " LOG_LINK ", or move %s away",
                         db->outer, wal->outer);
    }

    /* The usual way to restore a backup deletes log.db-wal, but that is only the link. */
    *place = LOG_IS_INNER;
    if (db->state != OUTER_LINK || wal->state != OUTER_MISSING || !wal->has_inner) return 0;
    return fail_with(why,
                     "the link %s was deleted, but its file %s contains transactions; if you have restored " LOG_LINK
                     " from a backup, delete that file. Otherwise delete the link %s",
                     wal->outer, wal->inner, db->outer);
}

/* The caller frees both places, also after a failure. */
static int examine_log(struct log_places *log, const char *dir, enum log_place *place, char **why)
{
    *log = (struct log_places){0};
    if (places_examine(&log->db, dir, LOG_LINK, LOG_FILE, why) != 0) return -1;
    if (places_examine(&log->wal, dir, LOG_LINK "-wal", LOG_FILE "-wal", why) != 0) return -1;
    return classify(log, place, why);
}

/* --- moving the log --- */

/* These files describe a write-ahead log at its former place. Without them, the start copies it (wal.c). */
static int remove_companions(const char *db, char **why)
{
    static const char *const suffixes[] = {"-shm", "-synced", ".tmp", "-wal.tmp"};
    int rc = 0;
    for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes && rc == 0; i++) {
        char *path = xasprintf("%s%s", db, suffixes[i]);
        rc = dir_remove(path, why);
        free(path);
    }
    return rc;
}

/* Step 1 of migrate.h. */
static int stage_log(struct log_places *log, char **why)
{
    struct places *db = &log->db, *wal = &log->wal;
    if (dir_remove(db->moving, why) != 0 || dir_remove(wal->moving, why) != 0) return -1;
    if (wal->has_outer && duplicate(wal, wal->moving, why) != 0) return -1;

    wal->has_moving = wal->has_outer;
    db->has_moving = true;
    return duplicate(db, db->moving, why);
}

static int move_log(struct log_places *log, const char *dir, enum log_place place, char **why)
{
    const struct places *db = &log->db, *wal = &log->wal;
    if (remove_companions(db->outer, why) != 0 || remove_companions(db->inner, why) != 0) return -1;
    if (place == LOG_IS_OUTER && stage_log(log, why) != 0) return -1;
    if (db->has_inner && (take_in(db, why) != 0 || take_in(wal, why) != 0)) return -1;
    if (sync_both(dir, why) != 0) return -1;

    /* Step 2. An outer database without its write-ahead log would look complete, so it is deleted first. */
    if (dir_remove(db->outer, why) != 0 || dir_sync(dir, why) != 0) return -1;

    /* Step 3. */
    if (dir_remove(wal->outer, why) != 0 || dir_sync(dir, why) != 0) return -1;
    if (!db->has_moving) return 0;
    if (wal->has_moving && dir_move(wal->moving, wal->inner, why) != 0) return -1;
    if (sync_both(dir, why) != 0 || dir_move(db->moving, db->inner, why) != 0) return -1;
    return sync_both(dir, why);
}

/* --- moving the snapshots --- */

static int move_snapshots(const char *dir, bool *has_moved, char **why)
{
    struct folder_list list;
    if (dir_list(dir, &list, why) != 0) return -1;

    struct places *all = xcalloc(list.n + 1, sizeof *all);
    int rc = 0;
    bool has_outer = false;
    for (size_t i = 0; i < list.n && rc == 0; i++) {
        if (server_file_kind(list.names[i]) != FILES_SNAPSHOT) continue;
        rc = places_examine(&all[i], dir, list.names[i], list.names[i], why);
        if (rc == 0 && all[i].has_outer && all[i].has_inner) rc = check_same(&all[i], why);
        has_outer |= all[i].has_outer;
    }

    for (size_t i = 0; i < list.n && rc == 0; i++) rc = take_in(&all[i], why);
    if (rc == 0 && has_outer) rc = sync_both(dir, why);
    for (size_t i = 0; i < list.n && rc == 0; i++)
        if (all[i].has_outer) rc = dir_remove(all[i].outer, why);

    /* A truncation may delete a snapshot next, and a power failure must not bring it back at its outer path. */
    if (rc == 0 && has_outer) rc = dir_sync(dir, why);
    *has_moved |= has_outer;

    for (size_t i = 0; i < list.n; i++) places_free(&all[i]);
    free(all);
    folder_list_free(&list);
    return rc;
}

/* --- public functions --- */

int migrate_find_log(const char *log_dir, enum log_place *place, char **why)
{
    struct log_places log;
    int rc = examine_log(&log, log_dir, place, why);
    places_free(&log.db);
    places_free(&log.wal);
    return rc;
}

int migrate(const char *data_dir, const char *log_dir, bool *has_moved, char **why)
{
    /* Nothing moves unless the log can. */
    struct log_places log;
    enum log_place place = LOG_IS_INNER;
    int rc = examine_log(&log, log_dir, &place, why);
    if (rc == 0 && place == LOG_IS_OUTER) rc = check_movable(&log.db, why);
    if (rc == 0) rc = move_snapshots(data_dir, has_moved, why);

    /* The log comes last, so that an interrupted attempt is repeated. A start refuses a log in version-2 unless
     * dataDir has its version-2, so that name is synced first. */
    if (rc == 0 && place != LOG_IS_INNER) {
        *has_moved = true;
        rc = server_files_delete(data_dir, FILES_MARKER, why);
        if (rc == 0) rc = snapshot_sweep(data_dir, why);
        if (rc == 0) rc = sync_both(data_dir, why);
        if (rc == 0) rc = move_log(&log, log_dir, place, why);
    }
    places_free(&log.db);
    places_free(&log.wal);
    return rc;
}
