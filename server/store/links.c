/* Creates and deletes the links to the files in version-2. Links contain no data, so injected disk faults do not apply
 * to them. */
#include "store/links.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/dir.h"
#include "store/server_files.h"

#define INNER VERSION_2 "/"

enum outer_state links_examine(const char *path, const char *inner_name)
{
    struct stat st;
    if (lstat(path, &st) != 0) return errno == ENOENT ? OUTER_MISSING : OUTER_UNKNOWN;
    if (S_ISREG(st.st_mode)) return st.st_size > 0 ? OUTER_FILE : OUTER_EMPTY;
    if (!S_ISLNK(st.st_mode)) return OUTER_OTHER;

    char *target = dir_link_target(path);
    if (!target) return OUTER_UNKNOWN;
    bool is_own = strncmp(target, INNER, strlen(INNER)) == 0 && strcmp(target + strlen(INNER), inner_name) == 0;
    free(target);
    return is_own ? OUTER_LINK : OUTER_OTHER;
}

static bool is_missing(const char *dir, const char *inner_name)
{
    char *path = xasprintf("%s/" INNER "%s", dir, inner_name);
    bool is = access(path, F_OK) != 0 && errno == ENOENT;
    free(path);
    return is;
}

/* Replaces a name atomically by a link, or by an empty file if target is NULL. Returns false on failure. */
static bool replace(const char *path, const char *target)
{
    char *draft = xasprintf("%s.tmp", path);
    unlink(draft);
    int fd = target ? -1 : open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd >= 0) close(fd);

    bool is_drafted = target ? symlink(target, draft) == 0 : fd >= 0;
    bool ok = is_drafted && rename(draft, path) == 0;
    free(draft);
    return ok;
}

enum link_result { LINK_FAILED, LINK_FOUND, LINK_CREATED };

/* An empty file is replaced. The sqlite3 shell leaves one if it is called for a file that does not exist. */
static enum link_result add_link(const char *dir, const char *name, const char *inner_name)
{
    char *path = xasprintf("%s/%s", dir, name), *target = xasprintf(INNER "%s", inner_name);
    enum link_result result = LINK_CREATED;
    if (symlink(target, path) != 0) {
        enum outer_state state = links_examine(path, inner_name);
        if (state == OUTER_LINK)
            result = LINK_FOUND;
        else if (state != OUTER_EMPTY || !replace(path, target))
            result = LINK_FAILED;
    }
    free(path);
    free(target);
    return result;
}

static void drop_link(const char *dir, const char *name, const char *inner_name)
{
    char *path = xasprintf("%s/%s", dir, name);
    if (links_examine(path, inner_name) == OUTER_LINK) unlink(path);
    free(path);
}

/* --- the log --- */

bool links_open_log(const char *log_dir)
{
    if (add_link(log_dir, LOG_LINK "-wal", LOG_FILE "-wal") != LINK_FAILED)
        return add_link(log_dir, LOG_LINK, LOG_FILE) == LINK_CREATED;

    /* A copy of `log.db*` would lack the newest transactions. */
    drop_link(log_dir, LOG_LINK, LOG_FILE);
    return false;
}

void links_close_log(const char *log_dir)
{
    links_open_log(log_dir);
    char *wal = xasprintf("%s/" LOG_LINK "-wal", log_dir);
    int64_t size;
    bool is_empty = dir_file_size(wal, &size, NULL) == 0 && size == 0;
    if (is_empty && links_examine(wal, LOG_FILE "-wal") == OUTER_LINK) replace(wal, NULL);
    free(wal);
}

void links_drop_log(const char *dir)
{
    if (!is_missing(dir, LOG_FILE)) return;
    drop_link(dir, LOG_LINK, LOG_FILE);
    drop_link(dir, LOG_LINK "-wal", LOG_FILE "-wal");
}

/* --- snapshots --- */

/* Returns the DIR of a path DIR/version-2/NAME, which the caller frees, or NULL for any other path. */
static char *outer_folder(const char *path)
{
    char *folder = dir_parent(path), *outer = file_name_matches("*/" VERSION_2, folder) ? dir_parent(folder) : NULL;
    free(folder);
    return outer;
}

void links_add_snapshot(const char *path)
{
    const char *name = strrchr(path, '/') + 1;
    char *dir = outer_folder(path);
    if (dir) add_link(dir, name, name);
    free(dir);
}

void links_drop_snapshot(const char *path)
{
    const char *name = strrchr(path, '/') + 1;
    char *dir = outer_folder(path);
    if (dir) drop_link(dir, name, name);
    free(dir);
}

bool links_renew_snapshots(const char *data_dir)
{
    struct folder_list list = folder_list(data_dir);
    for (size_t i = 0; i < list.n; i++) {
        const char *name = list.names[i];
        if (server_file_kind(name) == FILES_SNAPSHOT && is_missing(data_dir, name)) drop_link(data_dir, name, name);
    }
    folder_list_free(&list);

    bool has_created = false;
    char *inner = xasprintf("%s/" VERSION_2, data_dir);
    list = folder_list(inner);
    for (size_t i = 0; i < list.n; i++) {
        const char *name = list.names[i];
        if (server_file_kind(name) == FILES_SNAPSHOT) has_created |= add_link(data_dir, name, name) == LINK_CREATED;
    }
    folder_list_free(&list);
    free(inner);
    return has_created;
}
