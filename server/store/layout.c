/* Creates, locks and checks the folders of a server, and finds the data in them. */
#include "store/layout.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/files/lock.h"
#include "store/check/check_private.h"
#include "store/check/wal_check.h"
#include "store/dir.h"
#include "store/links.h"
#include "store/server_files.h"
#include "store/start/migrate.h"
#include "store/store_private.h"

char *layout_folder(const char *dir)
{
    return xasprintf("%s/" VERSION_2, dir);
}

/* --- finding the data --- */

/* A file that cannot be examined counts as present. */
static bool has_file(const char *dir, const char *name)
{
    struct stat st;
    char *path = xasprintf("%s/%s", dir, name);
    bool has = stat(path, &st) == 0 ? st.st_size > 0 : errno != ENOENT && errno != ENOTDIR;
    free(path);
    return has;
}

bool layout_has_inner_log(const char *log_dir)
{
    return has_file(log_dir, VERSION_2 "/" LOG_FILE);
}

bool layout_has_log(const char *log_dir)
{
    return layout_has_inner_log(log_dir) || has_file(log_dir, LOG_FILE) ||
           server_files_exist(log_dir, FILES_LOG | FILES_WAL);
}

/* Returns the database with which a start would continue, or NULL with a line in *why. */
static const char *chosen_log(const struct folder_survey *s, char **why)
{
    /* A reader moves nothing, so it can read a lone outer log that a start would refuse to move. */
    if (s->db.source && !s->db.has_inner) return s->db.outer;

    switch (folder_decide(s, why)) {
    case FOLDER_REFUSE: return NULL;
    case FOLDER_USE_INNER:
    case FOLDER_DROP_OUTER:
    case FOLDER_KEEP_OUTER: return s->db.inner;
    default: break;
    }
    if (s->db.source) return s->db.outer;

    fail_with(why, "a part of the log in %s is not yet at its place in " VERSION_2 "; start the server once",
              s->log_dir);
    return NULL;
}

char *layout_find_log(const char *log_dir, char **why)
{
    bool is_version_2 = has_file(log_dir, LOG_FILE) && !layout_has_inner_log(log_dir);
    if (is_version_2) return xasprintf("%s/" LOG_FILE, log_dir);

    struct folder_survey s;
    const char *chosen = folder_survey_log(&s, log_dir, why) == 0 ? chosen_log(&s, why) : NULL;
    char *path = chosen ? xstrdup(chosen) : NULL;
    folder_survey_free(&s);
    return path;
}

/* A migration deletes the first outer snapshot when version-2 has them all. So one of the folders is complete. */
char *layout_find_snapshots(const char *data_dir)
{
    char *inner = layout_folder(data_dir);
    bool is_complete = access(inner, F_OK) == 0;

    struct folder_list outer = is_complete ? folder_list(data_dir) : (struct folder_list){0};
    for (size_t i = 0; i < outer.n && is_complete; i++) {
        const char *name = outer.names[i];
        if (server_file_kind(name) == FILES_SNAPSHOT) is_complete = has_file(inner, name) || !has_file(data_dir, name);
    }
    folder_list_free(&outer);

    if (is_complete) return inner;
    free(inner);
    return xstrdup(data_dir);
}

/* --- locks --- */

/* Some file systems cannot lock a folder, so only an existing lock is a failure. */
static int lock_version_2(struct layout_locks *locks, const char *log_dir, char **why)
{
    if (locks->version_2 >= 0) return 0;

    char *folder = layout_folder(log_dir);
    locks->version_2 = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_used = locks->version_2 >= 0 && !lock_exclusively(locks->version_2) && errno == EWOULDBLOCK;
    if (is_used) fail_with(why, "%s is in use by another server; stop that server, or choose another folder", folder);
    free(folder);
    return is_used ? -1 : 0;
}

int layout_lock(struct layout_locks *locks, const char *data_dir, const char *log_dir, char **why)
{
    *locks = (struct layout_locks){.data = dir_lock("dataDir", data_dir, why), .log = -1, .version_2 = -1};
    if (locks->data < 0) return -1;

    if (strcmp(data_dir, log_dir) != 0 && !dir_same(data_dir, log_dir)) {
        locks->log = dir_lock("dataLogDir", log_dir, why);
        if (locks->log < 0) return -1;
    }
    return lock_version_2(locks, log_dir, why);
}

void layout_unlock(struct layout_locks *locks)
{
    if (locks->version_2 >= 0) close(locks->version_2);
    if (locks->log >= 0) close(locks->log);
    if (locks->data >= 0) close(locks->data);
    *locks = (struct layout_locks){-1, -1, -1};
}

/* If log_dir is a version-2, the server has locked that folder itself. */
bool layout_is_used(const char *log_dir)
{
    char *lock = xasprintf("%s/lock", log_dir);
    int fd = open(lock, O_RDONLY | O_CLOEXEC);
    bool used = fd >= 0 ? flock(fd, LOCK_SH | LOCK_NB) != 0 : errno == EACCES;
    if (fd < 0 && !used) {
        fd = open(log_dir, O_RDONLY | O_CLOEXEC);
        used = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    }
    if (fd >= 0) close(fd);
    free(lock);
    return used;
}

/* --- a start --- */

static int check_existing(const char *what, const char *folder, char **why)
{
    struct stat st;
    if (stat(folder, &st) != 0) {
        if (errno != ENOENT) return dir_failed(why, errno, "%s cannot be examined", folder);
        return fail_with(why, "%s is a link to a folder that does not exist; mount its disk, or create that folder",
                         folder);
    }
    if (!S_ISDIR(st.st_mode))
        return fail_with(why, "%s is not a folder; move it away, or choose another %s", folder, what);
    return access(folder, R_OK | W_OK | X_OK) == 0 ? 0 : dir_failed(why, errno, "%s cannot be written", folder);
}

int layout_make(const char *what, const char *dir, char **why)
{
    char *folder = layout_folder(dir);
    int rc = mkdir(folder, 0755);
    if (rc != 0 && errno == EEXIST)
        rc = check_existing(what, folder, why);
    else if (rc != 0)
        dir_failed(why, errno, "%s cannot be created", folder);
    free(folder);
    return rc;
}

/* Sets *kinds to the kinds of the names in a folder. Fails if its version-2 exists, but cannot be used. */
static int examine_folder(const char *what, const char *dir, unsigned *kinds, char **why)
{
    struct folder_list list;
    if (dir_list(dir, &list, why) != 0) return -1;
    for (size_t i = 0; i < list.n; i++) *kinds |= server_file_kind(list.names[i]);
    folder_list_free(&list);

    char *folder = layout_folder(dir);
    int rc = *kinds & FILES_FOLDER ? check_existing(what, folder, why) : 0;
    free(folder);
    return rc;
}

static bool has_saved_log(const char *log_dir)
{
    return has_file(log_dir, "replaced-1/" LOG_LINK);
}

static char *warn_of_missing_log(const struct folder_survey *s)
{
    const char *dir = s->log_dir;
    bool has_snapshot = server_files_exist(s->data_dir, FILES_SNAPSHOT);
    const char *result = has_snapshot ? "without the writes after its newest snapshot" : "without data";
    if (has_saved_log(dir))
        return xasprintf("%s/" VERSION_2 " contains no transaction log, so the server starts %s. An earlier run has "
                         "saved a log in %s/replaced-*, and has logged how to restore it",
                         dir, result, dir);
    if (s->db.state != OUTER_LINK)
        return xasprintf("%s/" VERSION_2 " contains no transaction log, so the server starts %s", dir, result);

    /* A copy of the link alone cannot be distinguished from a deleted version-2, which must give an empty server. */
    return xasprintf("%s/" VERSION_2 " contains no transaction log, so the server starts %s. %s/" LOG_LINK
                     " is only a link into that folder, and a copy of the link has no data. To restore a backup, stop "
                     "the server, move " VERSION_2 " and " LOG_LINK "* away, and copy the backup with its " VERSION_2,
                     dir, result, dir);
}

/* Creates the links. Returns a line about data that are missing, or that the user may believe to be deleted, or NULL.
 * in_data and in_log are the kinds of names that the folders had before the start. */
static char *link_and_warn(const struct folder_survey *s, enum folder_action action, unsigned in_data, unsigned in_log)
{
    bool has_linked = links_open_log(s->log_dir);
    has_linked |= links_renew_snapshots(s->data_dir);

    if (s->db.has_inner && !(in_data & FILES_FOLDER))
        return xasprintf("%s/" VERSION_2 " was missing. The server starts with all data, because it has the log in "
                         "%s/" VERSION_2,
                         s->data_dir, s->log_dir);
    if (action != FOLDER_USE_INNER) return NULL;
    if (s->db.has_inner && has_linked)
        return xasprintf(LOG_LINK " or a snapshot was missing beside " VERSION_2 ". These names are only links, so the "
                                  "server starts with all data in %s/" VERSION_2,
                         s->data_dir);

    if (s->db.has_inner) return NULL;

    bool was_used = (in_data & FILES_FOLDER) || ((in_data | in_log) & (FILES_DATA | FILES_MARKER));
    return was_used || has_saved_log(s->log_dir) ? warn_of_missing_log(s) : NULL;
}

/* Creates and locks the folders version-2, and moves the data into them. */
static int arrange(const struct folder_survey *s, enum folder_action action, struct layout_locks *locks,
                   const struct store_listener *listener, char **why)
{
    bool are_separate = locks->log >= 0;
    if (layout_make("dataDir", s->data_dir, why) != 0) return -1;
    if (are_separate && layout_make("dataLogDir", s->log_dir, why) != 0) return -1;
    if (lock_version_2(locks, s->log_dir, why) != 0) return -1;

    struct bytes report = {0};
    int rc = migrate(s, action, &report, why);
    if (report.len > 0 && listener->report) listener->report(listener->arg, bytes_text(&report));
    bytes_free(&report);

    /* These links remain if the user has moved files from one folder to the other. */
    if (are_separate) links_drop_log(s->data_dir);
    if (are_separate) links_drop_broken(s->log_dir);
    return rc;
}

/* Gives a deleted write-ahead log its name again. A reader may have created an empty file and an index meanwhile. */
static int relink_wal(const char *log_dir, const struct store_listener *listener, char **why)
{
    char *folder = layout_folder(log_dir);
    if (!wal_is_unlinked(folder)) {
        free(folder);
        return 0;
    }

    char *second = xasprintf("%s/" WAL_LINK, folder), *wal = xasprintf("%s/" LOG_FILE "-wal", folder);
    char *index = xasprintf("%s/" LOG_FILE "-shm", folder);
    int rc = dir_remove(index, why) == 0 ? dir_move(second, wal, why) : -1;
    if (rc == 0) links_open_log(log_dir);

    char *line = xasprintf("%s was missing. The server has restored it from " WAL_LINK, wal);
    if (rc == 0 && listener->report) listener->report(listener->arg, line);
    free(line);
    free(index);
    free(wal);
    free(second);
    free(folder);
    return rc;
}

int layout_open(const struct store_config *config, struct layout_locks *locks, char **warning, char **why)
{
    const char *data_dir = config->data_dir, *log_dir = config->data_log_dir;
    *locks = (struct layout_locks){-1, -1, -1};
    *warning = NULL;
    if (dir_make("dataDir", data_dir, why) != 0) return -1;
    if (strcmp(data_dir, log_dir) != 0 && dir_make("dataLogDir", log_dir, why) != 0) return -1;
    if (layout_lock(locks, data_dir, log_dir, why) != 0) return -1;

    bool are_separate = locks->log >= 0;
    unsigned in_data = 0, in_log = 0;
    if (examine_folder("dataDir", data_dir, &in_data, why) != 0) return -1;
    if (are_separate && examine_folder("dataLogDir", log_dir, &in_log, why) != 0) return -1;
    if (inspection_guard(data_dir, log_dir, why) != 0) return -1;
    if (relink_wal(log_dir, &config->listener, why) != 0) return -1;

    /* A refusal comes before version-2 is created. Otherwise the next start would not find the same state. */
    struct folder_survey s;
    int rc = folder_survey_all(&s, data_dir, log_dir, why);
    enum folder_action action = rc == 0 ? folder_decide(&s, why) : FOLDER_REFUSE;
    rc = action == FOLDER_REFUSE ? -1 : arrange(&s, action, locks, &config->listener, why);
    if (rc == 0) *warning = link_and_warn(&s, action, in_data, in_log);
    folder_survey_free(&s);
    if (rc != 0) return -1;

    /* The names version-2 are durable before they lead to acknowledged data. */
    if (config->relaxed) return 0;
    if (dir_sync(data_dir, why) != 0) return -1;
    return are_separate ? dir_sync(log_dir, why) : 0;
}

/* A copy of version-2 may later be written over the files of a killed server, whose write-ahead log would damage the
 * older database. An empty write-ahead log in the copy replaces it. */
void layout_close(const char *log_dir)
{
    links_close_log(log_dir);

    /* A file of another user, such as root, would prevent the next start. */
    struct stat st;
    char *db = xasprintf("%s/" VERSION_2 "/" LOG_FILE, log_dir), *wal = xasprintf("%s-wal", db);
    bool is_owner = stat(db, &st) == 0 && st.st_uid == geteuid();
    int fd = is_owner ? open(wal, O_WRONLY | O_CREAT | O_CLOEXEC, (st.st_mode & 0666) | S_IRUSR | S_IWUSR) : -1;
    if (fd >= 0) close(fd);

    /* A script that keeps only the newest `log.*` must keep the database. */
    if (fd >= 0 && !has_file(log_dir, VERSION_2 "/" LOG_FILE "-wal")) dir_set_time(wal, st.st_mtime - 1);
    free(db);
    free(wal);
}
