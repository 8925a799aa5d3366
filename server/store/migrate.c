/* Moves the log and the snapshots into version-2. */
#include "store/migrate.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text/quote.h"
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

/* --- refusals --- */

/* Appends a word of a command. The path is absolute, because the user's shell can be in another folder. */
static void put_path(struct bytes *b, const char *path)
{
    char here[PATH_MAX];
    char *whole = *path != '/' && getcwd(here, sizeof here) ? xasprintf("%s/%s", here, path) : xstrdup(path);
    bytes_printf(b, " ");
    put_word(b, whole);
    free(whole);
}

/* Appends a command that moves the files PATH + pattern to a new folder beside the outer log. */
static void put_move_away(struct bytes *b, const struct places *db, const char *path, const char *pattern)
{
    char *dir = dir_parent(db->outer), *folder = xasprintf("%s/replaced.XXXXXX", dir);
    bytes_printf(b, "`mv");
    put_path(b, path);
    bytes_printf(b, "%s \"$(mktemp -d", pattern);
    put_path(b, folder);
    bytes_printf(b, ")\"`");
    free(dir);
    free(folder);
}

/* Returns -1 with the text in *why, and frees the text. */
static int refuse(struct bytes *text, char **why)
{
    fail_with(why, "%s", bytes_text(text));
    bytes_free(text);
    return -1;
}

/* The outer log may be a restored backup, or an old file that would replace newer data. */
static int refuse_two_logs(const struct places *db, const char *inner, char **why)
{
    struct bytes b = {0};
    bytes_printf(&b, "both %s and %s contain data, and they differ. To restore " LOG_LINK ", run ", db->outer, inner);
    put_move_away(&b, db, db->inner, "*");
    bytes_printf(&b, ". To keep the log in " VERSION_2 ", run ");
    put_move_away(&b, db, db->outer, "*");
    return refuse(&b, why);
}

/* The usual way to restore a backup deletes log.db-wal, but that is only the link. */
static int refuse_unlinked_wal(const struct log_places *log, char **why)
{
    struct bytes b = {0};
    bytes_printf(&b, "the link %s was deleted, but its file %s contains transactions. ", log->wal.outer,
                 log->wal.inner);
    bytes_printf(&b, "If you have restored " LOG_LINK " from a backup, run ");
    put_move_away(&b, &log->db, log->db.inner, "-*");
    bytes_printf(&b, ". Otherwise run `rm");
    put_path(&b, log->db.outer);
    bytes_printf(&b, "`");
    return refuse(&b, why);
}

/* The user has chosen the place of a linked log, so the server does not move it. */
static int refuse_linked_log(const struct places *db, char **why)
{
    struct stat st;
    char target[PATH_MAX];
    if (stat(db->outer, &st) != 0 || !S_ISREG(st.st_mode) || !realpath(db->outer, target))
        return fail_with(why, "%s is a folder or a broken link; put the log itself there, or move it away", db->outer);

    /* SQLite keeps the write-ahead log beside the target of the link. */
    struct bytes b = {0};
    char *wal = xasprintf("%s-wal", target), *outer_wal = xasprintf("%s-wal", db->outer);
    bytes_printf(&b, "%s is a link to %s, but the log now belongs in " VERSION_2 ". Run `", db->outer, target);
    if (access(wal, F_OK) == 0) {
        bytes_printf(&b, "mv");
        put_path(&b, wal);
        put_path(&b, outer_wal);
        bytes_printf(&b, " && ");
    }
    bytes_printf(&b, "rm");
    put_path(&b, db->outer);
    bytes_printf(&b, " && mv");
    put_path(&b, target);
    put_path(&b, db->outer);
    bytes_printf(&b, "`, and start again. To keep the log on another disk, set dataLogDir afterwards");
    free(wal);
    free(outer_wal);
    return refuse(&b, why);
}

static int refuse_both(const char *one, const char *other, char **why)
{
    return fail_with(why,
                     "both %s and %s contain data, and they differ; move away the one that you do not want, together "
                     "with the other files of its log and its snapshots",
                     one, other);
}

/* --- comparing and copying --- */

/* Returns 0 if the outer file and the inner one have the same content, 1 if they differ, or -1 with a line in *why. */
static int compare(const struct places *p, char **why)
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
    return is_same ? 0 : 1;
}

static int check_same(const struct places *p, char **why)
{
    int rc = compare(p, why);
    return rc > 0 ? refuse_both(p->outer, p->inner, why) : rc;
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
    if (db->state != OUTER_FILE) return refuse_linked_log(db, why);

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
        return wal->has_inner ? refuse_two_logs(db, wal->inner, why) : 0;
    }

    /* A write-ahead log damages any database other than its own. */
    int differs = db->has_outer ? compare(db, why) : 0;
    if (differs != 0) return differs > 0 ? refuse_two_logs(db, db->inner, why) : -1;
    if (wal->has_outer && wal->has_inner && check_same(wal, why) != 0) return -1;
    if (db->has_outer) {
        *place = LOG_IS_TWICE;
        return wal->has_inner && !wal->has_outer ? refuse_two_logs(db, wal->inner, why) : 0;
    }

    if (wal->has_outer) {
        *place = LOG_HAS_OUTER_WAL;
        bool has_its_database = db->has_inner && (db->state == OUTER_LINK || wal->has_inner);
        if (has_its_database) return 0;
        return fail_with(why,
                         "%s is missing or empty, but " LOG_LINK "-wal exists; restore " LOG_LINK ", or move %s away",
                         db->outer, wal->outer);
    }

    *place = LOG_IS_INNER;
    bool is_wal_unlinked = db->state == OUTER_LINK && wal->state == OUTER_MISSING && wal->has_inner;
    return is_wal_unlinked ? refuse_unlinked_wal(log, why) : 0;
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
