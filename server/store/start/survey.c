/* Collects the findings about the log, the snapshots and the two folders. */
#include "store/start/survey.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/dir.h"
#include "store/server_files.h"
#include "store/store_private.h"

/* --- one file --- */

/* Returns the real path of a regular file, which the caller frees, or NULL. */
static char *real_file(const char *path)
{
    struct stat st;
    char real[PATH_MAX];
    return stat(path, &st) == 0 && S_ISREG(st.st_mode) && realpath(path, real) ? xstrdup(real) : NULL;
}

/* The caller calls places_free(), also after a failure. */
static int places_examine(struct file_places *p, const char *dir, const char *name, const char *inner_name, char **why)
{
    *p = (struct file_places){.outer = xasprintf("%s/%s", dir, name),
                              .inner = xasprintf("%s/" VERSION_2 "/%s", dir, inner_name),
                              .moving = xasprintf("%s/" VERSION_2 "/%s.moving", dir, inner_name)};
    p->state = links_examine(p->outer, inner_name);
    if (p->state == OUTER_UNKNOWN) return dir_failed(why, errno, "%s cannot be examined", p->outer);
    if (p->state == OUTER_FILE) p->source = xstrdup(p->outer);
    if (p->state == OUTER_OTHER) p->source = real_file(p->outer);

    int64_t inner, moving;
    if (dir_file_size(p->inner, &inner, why) != 0 || dir_file_size(p->moving, &moving, why) != 0) return -1;
    p->has_inner = inner > 0;
    p->has_moving = moving > 0;
    return 0;
}

static void places_free(struct file_places *p)
{
    free(p->outer);
    free(p->inner);
    free(p->moving);
    free(p->source);
}

/* A broken link may lead to a disk that is not mounted. */
static void find_unusable(struct folder_survey *s, const struct file_places *p)
{
    struct stat st;
    bool is_inner_broken = !p->has_inner && lstat(p->inner, &st) == 0 && S_ISLNK(st.st_mode);
    if (is_inner_broken) s->unusable = p->inner;
    if (p->state == OUTER_OTHER && !p->source) s->unusable = p->outer;
    if (s->unusable) s->found |= FOUND_UNUSABLE;
}

/* --- the log --- */

static int read_outer_db(struct folder_survey *s, char **why)
{
    static const char magic[] = "SQLite format 3";
    char start[sizeof magic] = "";
    int fd = open(s->db.source, O_RDONLY | O_CLOEXEC);
    int error = fd >= 0 && read(fd, start, sizeof start) >= 0 ? 0 : errno;
    if (memcmp(start, magic, sizeof magic) != 0) s->found |= FOUND_NO_DATABASE;

    /* A connection in WAL mode has a shared lock from its first query until it is closed. */
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    if (error == 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK) {
        s->found |= FOUND_OPEN_DB;
        s->user = lock.l_pid > 0 ? lock.l_pid : 0;
    }

    if (fd >= 0) close(fd);
    return error == 0 ? 0 : dir_failed(why, error, "%s cannot be read", s->db.outer);
}

/* Returns 0 if both paths are NULL or have the same content, 1 if they differ, or -1 with a line in *why. */
static int compare_optional(const char *a, const char *b, char **why)
{
    return a && b ? dir_compare(a, b, why) : a != b;
}

/* A copy that has followed the links must start with the same data as its original. */
static int find_copied_wal_link(struct folder_survey *s, char **why)
{
    if (!s->db.source || !s->wal.source) return 0;

    char *path = xasprintf("%s/" VERSION_2 "/" WAL_LINK, s->log_dir);
    int differs = access(path, F_OK) == 0 ? dir_compare(s->wal.source, path, why) : 1;
    if (differs == 0) differs = dir_compare(s->db.source, s->db.inner, why);
    if (differs == 0) s->found |= FOUND_DETACHED_WAL;
    free(path);
    return differs < 0 ? -1 : 0;
}

/* Most copies have the same bytes, which is faster to check than the rows. */
static int compare_logs(struct folder_survey *s, char **why)
{
    s->outer = (struct log_files){.db = s->db.source ? s->db.source : s->db.inner, .wal = s->wal.source};
    int differs = compare_optional(s->outer.wal, s->inner.wal, why);
    if (differs == 0) differs = dir_compare(s->outer.db, s->inner.db, why);
    if (differs < 0) return -1;

    enum log_relation relation = LOGS_SAME;
    if (differs && log_files_compare(&s->outer, &s->inner, &relation, why) != 0) return -1;
    s->found |= 1u << relation;
    return relation == LOGS_SAME ? 0 : find_copied_wal_link(s, why);
}

int folder_survey_log(struct folder_survey *s, const char *log_dir, char **why)
{
    *s = (struct folder_survey){.log_dir = log_dir};
    struct file_places *db = &s->db, *wal = &s->wal;
    if (places_examine(db, log_dir, LOG_LINK, LOG_FILE, why) != 0) return -1;
    if (places_examine(wal, log_dir, LOG_LINK "-wal", LOG_FILE "-wal", why) != 0) return -1;
    s->inner = (struct log_files){.db = db->inner, .wal = wal->has_inner ? wal->inner : NULL};

    /* SQLite keeps the write-ahead log beside the target of a link. */
    find_unusable(s, db);
    if (db->state == OUTER_OTHER && db->source) {
        char *beside = xasprintf("%s-wal", db->source);
        if (!wal->source) wal->source = real_file(beside);
        free(beside);
        s->found |= FOUND_USERS_LINK;
    } else {
        find_unusable(s, wal);
    }

    if (db->has_inner) s->found |= FOUND_INNER_DB;
    if (wal->has_inner) s->found |= FOUND_INNER_WAL;
    if (db->source) s->found |= FOUND_OUTER_DB;
    if (wal->source) s->found |= FOUND_OUTER_WAL;
    if (db->has_moving) s->found |= FOUND_MOVING_DB;
    if (db->state == OUTER_LINK) s->found |= FOUND_OWN_LINK;

    /* The usual way to restore a backup deletes log.db-wal, but that is only the link. */
    bool is_wal_unlinked = db->state == OUTER_LINK && wal->state == OUTER_MISSING && wal->has_inner;
    bool has_outer_log = db->source || wal->source || is_wal_unlinked;
    return db->has_inner && has_outer_log ? compare_logs(s, why) : 0;
}

/* A restore through the link log.db-wal may have written to wal.link. */
static int survey_wal_link(struct folder_survey *s, char **why)
{
    bool has_only_links = s->db.state == OUTER_LINK && s->wal.state == OUTER_LINK;
    if (!has_only_links || !s->db.has_inner) return 0;

    int64_t size;
    char *path = xasprintf("%s/" VERSION_2 "/" WAL_LINK, s->log_dir);
    int rc = dir_file_size(path, &size, why);
    if (size == 0 || dir_same(path, s->wal.inner)) {
        free(path);
        return rc;
    }

    s->wal.source = path;
    s->found |= FOUND_DETACHED_WAL;
    return compare_logs(s, why);
}

/* --- snapshots --- */

static int survey_snapshot(struct folder_survey *s, struct file_places *p, int64_t zxid, char **why)
{
    char *path = snapshot_path(s->data_dir, zxid, "");
    const char *name = strrchr(path, '/') + 1;
    int rc = places_examine(p, s->data_dir, name, name, why);
    free(path);
    if (rc != 0) return -1;
    if (!p->has_inner) find_unusable(s, p);

    int differs = p->source && p->has_inner ? dir_compare(p->source, p->inner, why) : 0;
    if (differs <= 0) return differs;

    p->is_damaged = snapshot_check(s->data_dir, zxid, NULL) > 0;
    if (!p->is_damaged) {
        s->rival = p;
        s->found |= FOUND_RIVAL_SNAPSHOT;
    }
    return 0;
}

static int survey_snapshots(struct folder_survey *s, char **why)
{
    int64_t *zxids;
    int rc = snapshot_list(s->data_dir, &zxids, &s->n_snapshots, why);
    s->snapshots = xcalloc(s->n_snapshots + 1, sizeof *s->snapshots);
    for (size_t i = 0; i < s->n_snapshots && rc == 0; i++) rc = survey_snapshot(s, &s->snapshots[i], zxids[i], why);
    free(zxids);
    return rc;
}

char *folder_base_snapshot(const char *data_dir, const struct log_files *log)
{
    if (log->base == 0) return NULL;

    char *inner = layout_folder(data_dir), *best = NULL;
    const char *const folders[] = {data_dir, inner};
    int64_t upto = log->last;
    for (size_t f = 0; f < sizeof folders / sizeof *folders; f++) {
        int64_t *zxids;
        size_t n;
        snapshot_list(folders[f], &zxids, &n, NULL);
        for (size_t i = 0; i < n && zxids[i] >= log->base; i++) {
            char *path = snapshot_path(folders[f], zxids[i], "");
            if (zxids[i] <= upto && links_examine(path, strrchr(path, '/') + 1) == OUTER_FILE) {
                free(best);
                best = xstrdup(path);
                upto = zxids[i] - 1;
            }
            free(path);
        }
        free(zxids);
    }
    free(inner);
    return best;
}

static bool lacks_base_snapshot(const char *data_dir, const struct log_files *log)
{
    char *snapshot = folder_base_snapshot(data_dir, log);
    bool lacks = log->base > 0 && !snapshot;
    free(snapshot);
    return lacks;
}

/* --- two folders --- */

static int survey_separate(struct folder_survey *s, char **why)
{
    char *snapshots = layout_folder(s->data_dir), *log = layout_folder(s->log_dir);
    bool is_shared = strcmp(snapshots, log) == 0 || dir_same(s->data_dir, s->log_dir) || dir_same(snapshots, log);
    bool lacks_folder = access(snapshots, F_OK) != 0;
    free(snapshots);
    free(log);
    if (is_shared) return 0;

    /* Layouts 1 and 2 have tolerated the files of an earlier configuration, so these matter only if they are alone. */
    bool has_log = layout_has_log(s->log_dir);
    if (has_log) s->found |= FOUND_ANY_LOG;
    if (has_log ? layout_has_inner_log(s->data_dir) : layout_has_log(s->data_dir)) s->found |= FOUND_LOG_IN_DATA_DIR;

    if (server_files_exist(s->data_dir, FILES_SNAPSHOT)) return 0;
    if (server_files_exist(s->log_dir, FILES_SNAPSHOT)) s->found |= FOUND_SNAPSHOTS_IN_LOG_DIR;
    if (!lacks_folder || !s->db.has_inner) return 0;

    if (log_files_measure(&s->inner, why) != 0) return -1;
    if (s->inner.base > 0) s->found |= FOUND_SNAPSHOTS_MISSING;
    return 0;
}

int folder_survey_all(struct folder_survey *s, const char *data_dir, const char *log_dir, char **why)
{
    if (folder_survey_log(s, log_dir, why) != 0 || survey_wal_link(s, why) != 0) return -1;
    if (s->db.source && read_outer_db(s, why) != 0) return -1;

    s->data_dir = data_dir;
    if (lacks_base_snapshot(data_dir, &s->outer)) s->found |= FOUND_OUTER_BASELESS;
    return survey_snapshots(s, why) == 0 ? survey_separate(s, why) : -1;
}

void folder_survey_free(struct folder_survey *s)
{
    places_free(&s->db);
    places_free(&s->wal);
    for (size_t i = 0; i < s->n_snapshots; i++) places_free(&s->snapshots[i]);
    free(s->snapshots);
}
