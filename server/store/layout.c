/* Creates, locks and checks the folders of a server, and finds the data in them. */
#include "store/layout.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/files/lock.h"
#include "store/dir.h"
#include "store/links.h"
#include "store/migrate.h"
#include "store/server_files.h"
#include "store/store_private.h"

/* The state of the folders before a start changes them. */
struct survey {
    bool has_version_2; /* in dataDir */
    bool has_inner_log;
    bool has_log_link;
    bool has_outer_names; /* files or links at the outer paths, or the marker of layout 2 */
};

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

bool layout_has_log(const char *log_dir)
{
    return has_file(log_dir, VERSION_2 "/" LOG_FILE) || has_file(log_dir, LOG_FILE) ||
           server_files_exist(log_dir, FILES_LOG | FILES_WAL);
}

char *layout_find_log(const char *log_dir, char **why)
{
    enum log_place place;
    if (migrate_find_log(log_dir, &place, why) != 0) return NULL;

    if (place == LOG_IS_OUTER || place == LOG_IS_TWICE) return xasprintf("%s/" LOG_LINK, log_dir);
    if (place != LOG_IS_INNER) {
        fail_with(why, "a part of the log in %s is not yet at its place in " VERSION_2 "; start the server once",
                  log_dir);
        return NULL;
    }
    bool is_version_2 = has_file(log_dir, LOG_FILE) && !has_file(log_dir, VERSION_2 "/" LOG_FILE);
    return xasprintf("%s/%s" LOG_FILE, log_dir, is_version_2 ? "" : VERSION_2 "/");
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

/* --- a start --- */

static bool has_log_link(const char *log_dir)
{
    char *path = xasprintf("%s/" LOG_LINK, log_dir);
    bool has = links_examine(path, LOG_FILE) == OUTER_LINK;
    free(path);
    return has;
}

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

static int survey_folder(struct survey *s, const char *dir, bool *has_version_2, char **why)
{
    struct folder_list list;
    if (dir_list(dir, &list, why) != 0) return -1;

    for (size_t i = 0; i < list.n; i++) {
        unsigned kind = server_file_kind(list.names[i]);
        *has_version_2 |= kind == FILES_FOLDER;
        s->has_outer_names |= (kind & (FILES_DATA | FILES_MARKER)) != 0;
    }
    folder_list_free(&list);
    return 0;
}

/* Refuses separate folders whose content does not fit the configuration, as Apache ZooKeeper does. */
static int check_separate(const char *data_dir, const char *log_dir, const struct survey *s, char **why)
{
    char *snapshots = layout_folder(data_dir), *log = layout_folder(log_dir);
    bool is_shared = dir_same(snapshots, log);
    free(snapshots);
    free(log);
    if (is_shared) return 0;

    /* Layouts 1 and 2 have tolerated the files of an earlier configuration, so these matter only if they are alone. */
    bool has_inner = has_file(data_dir, VERSION_2 "/" LOG_FILE);
    if (has_inner || (layout_has_log(data_dir) && !layout_has_log(log_dir))) {
        const char *below = has_inner ? "/" VERSION_2 : "", *name = has_inner ? LOG_FILE : LOG_LINK;
        if (layout_has_log(log_dir))
            return fail_with(why,
                             "both dataDir %s and dataLogDir %s contain a transaction log; keep the right " VERSION_2
                             "/" LOG_FILE "* in dataLogDir, and move the other away",
                             data_dir, log_dir);
        return fail_with(why,
                         "dataLogDir is %s, but the transaction log is in dataDir; move %s%s/%s* to the folder %s%s, "
                         "or remove dataLogDir from the configuration",
                         log_dir, data_dir, below, name, log_dir, below);
    }

    if (s->has_inner_log && server_files_exist(log_dir, FILES_SNAPSHOT) &&
        !server_files_exist(data_dir, FILES_SNAPSHOT))
        return fail_with(why,
                         "dataDir is %s, but the snapshots are in dataLogDir; move %s/" VERSION_2
                         "/snapshot.* to the folder %s/" VERSION_2,
                         data_dir, log_dir, data_dir);

    if (s->has_inner_log && !s->has_version_2)
        return fail_with(why,
                         "%s/" VERSION_2 " is missing, but %s/" VERSION_2 " contains a transaction log; to keep the "
                         "znodes, restore or create the first folder. To start empty, delete the second",
                         data_dir, log_dir);
    return 0;
}

/* Returns a line about data that are missing, or that the user may believe to be deleted, or NULL. */
static char *warn_of_missing(const struct store_config *c, const struct survey *s, bool has_restored_links)
{
    if (s->has_inner_log && has_restored_links)
        return xasprintf(LOG_LINK " or a snapshot was missing beside " VERSION_2 ". These names are only links, so the "
                                  "server starts with all data in %s/" VERSION_2,
                         c->data_dir);

    bool was_used = s->has_version_2 || s->has_outer_names;
    if (!was_used || s->has_inner_log || layout_has_log(c->data_log_dir)) return NULL;

    const char *dir = c->data_log_dir;
    bool has_snapshot = server_files_exist(c->data_dir, FILES_SNAPSHOT);
    const char *result = has_snapshot ? "without the writes after its newest snapshot" : "without data";
    if (!s->has_log_link)
        return xasprintf("%s/" VERSION_2 " contains no transaction log, so the server starts %s", dir, result);

    /* A copy of the link alone cannot be distinguished from a deleted version-2, which must give an empty server. */
    return xasprintf("%s/" VERSION_2 " contains no transaction log, so the server starts %s. %s/" LOG_LINK
                     " is only a link into that folder, and a copy of the link has no data. To restore a backup, stop "
                     "the server, move " VERSION_2 " and " LOG_LINK "* away, and copy the backup with its " VERSION_2,
                     dir, result, dir);
}

/* Layout 2 has emptied a server whose version-2 was deleted, so the user may not expect these data. */
static char *report_move(const char *log_dir)
{
    return xasprintf("the data files beside " VERSION_2 " were moved into that folder, and the server starts with "
                     "them; %s/" LOG_LINK " is now only a link, so a backup must contain " VERSION_2,
                     log_dir);
}

int layout_open(const struct store_config *config, struct layout_locks *locks, char **warning, char **why)
{
    const char *data_dir = config->data_dir, *log_dir = config->data_log_dir;
    *locks = (struct layout_locks){-1, -1, -1};
    *warning = NULL;
    if (dir_make("dataDir", data_dir, why) != 0) return -1;
    if (strcmp(data_dir, log_dir) != 0 && dir_make("dataLogDir", log_dir, why) != 0) return -1;
    if (layout_lock(locks, data_dir, log_dir, why) != 0) return -1;

    /* A refusal comes before version-2 is created. Otherwise the next start would not find the same state. */
    bool are_separate = locks->log >= 0, has_log_folder = false;
    struct survey s = {.has_inner_log = has_file(log_dir, VERSION_2 "/" LOG_FILE),
                       .has_log_link = has_log_link(log_dir)};
    if (survey_folder(&s, data_dir, &s.has_version_2, why) != 0) return -1;
    if (are_separate && survey_folder(&s, log_dir, &has_log_folder, why) != 0) return -1;
    if (are_separate && check_separate(data_dir, log_dir, &s, why) != 0) return -1;

    if (layout_make("dataDir", data_dir, why) != 0) return -1;
    if (are_separate && layout_make("dataLogDir", log_dir, why) != 0) return -1;
    if (lock_version_2(locks, log_dir, why) != 0) return -1;

    /* A new server has nothing to move, and no snapshots to link. */
    bool is_new = !s.has_version_2 && !has_log_folder && !s.has_outer_names, has_moved = false;
    if (!is_new && migrate(data_dir, log_dir, &has_moved, why) != 0) return -1;
    bool has_linked = links_open_log(log_dir);
    if (!is_new) has_linked |= links_renew_snapshots(data_dir);
    if (!is_new && are_separate) links_drop_log(data_dir);
    *warning = warn_of_missing(config, &s, has_linked && !has_moved);
    if (!*warning && has_moved) *warning = report_move(log_dir);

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
    free(db);
    free(wal);
}
