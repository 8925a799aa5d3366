/* Creates and deletes the links to the files in version-2. Links contain no data, so injected disk faults do not apply
 * to them. */
#include "store/links.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/dir.h"
#include "store/server_files.h"

#define INNER VERSION_2 "/"

/* Node.js makes a link absolute, so that it leads into the original folder. */
static bool leads_to(const char *target, const char *inner_name)
{
    char *path = xasprintf("/%s", target), *pattern = xasprintf("*/" INNER "%s", inner_name);
    bool is_wal = strcmp(inner_name, LOG_FILE "-wal") == 0;
    bool leads = file_name_matches(pattern, path) || (is_wal && file_name_matches("*/" INNER WAL_LINK, path));
    free(path);
    free(pattern);
    return leads;
}

/* Python's zipfile, and git without core.symlinks, write the target of a link into a file. */
static enum outer_state examine_file(const char *path, off_t size, const char *inner_name)
{
    char text[512] = ""; /* no database is smaller */
    if (size == 0) return OUTER_EMPTY;
    if (size >= (off_t)sizeof text) return OUTER_FILE;

    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return OUTER_UNKNOWN;
    ssize_t len = read(fd, text, sizeof text - 1);
    close(fd);
    if (len < 0) return OUTER_UNKNOWN;

    text[strcspn(text, "\r\n")] = '\0';
    return leads_to(text, inner_name) ? OUTER_LINK : OUTER_FILE;
}

enum outer_state links_examine(const char *path, const char *inner_name)
{
    struct stat st;
    if (lstat(path, &st) != 0) return errno == ENOENT ? OUTER_MISSING : OUTER_UNKNOWN;
    if (S_ISREG(st.st_mode)) return examine_file(path, st.st_size, inner_name);
    if (!S_ISLNK(st.st_mode)) return OUTER_OTHER;

    char *target = dir_link_target(path);
    if (!target) return OUTER_UNKNOWN;
    bool is_own = leads_to(target, inner_name);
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

/* Links a name to version-2/TO. Replaces a copy of the link, or an empty file. The sqlite3 shell leaves an empty file
 * if it is called for a file that does not exist. */
static enum link_result add_link(const char *dir, const char *name, const char *inner_name, const char *to)
{
    char *path = xasprintf("%s/%s", dir, name), *target = xasprintf(INNER "%s", to);
    char *present = dir_link_target(path);
    enum link_result result = LINK_FAILED;
    bool is_present = present && strcmp(present, target) == 0;
    if (is_present) {
        result = LINK_FOUND;
    } else if (symlink(target, path) == 0) {
        result = LINK_CREATED;
    } else {
        enum outer_state state = links_examine(path, inner_name);
        bool has_no_data = state == OUTER_LINK || state == OUTER_EMPTY;
        if (has_no_data && replace(path, target)) result = state == OUTER_LINK ? LINK_FOUND : LINK_CREATED;
    }

    /* A script that keeps the newest `log.*` below dataDir must keep the files instead of the links. */
    enum { AGE_S = 120 };
    if (!is_present && result != LINK_FAILED) dir_set_time(path, time(NULL) - AGE_S);
    free(path);
    free(target);
    free(present);
    return result;
}

static void drop_link(const char *dir, const char *name, const char *inner_name)
{
    char *path = xasprintf("%s/%s", dir, name);
    if (links_examine(path, inner_name) == OUTER_LINK) unlink(path);
    free(path);
}

/* Returns the DIR of a path DIR/version-2/NAME, which the caller frees, or NULL for any other path. */
static char *outer_folder(const char *path)
{
    char *folder = dir_parent(path), *outer = file_name_matches("*/" VERSION_2, folder) ? dir_parent(folder) : NULL;
    free(folder);
    return outer;
}

/* --- the log --- */

static void drop_hard_link(const char *dir)
{
    char *path = xasprintf("%s/" INNER WAL_LINK, dir);
    unlink(path);
    free(path);
}

/* Without hard links, log.db-wal leads to the write-ahead log itself. */
static enum link_result link_wal(const char *dir)
{
    char *wal = xasprintf("%s/" INNER LOG_FILE "-wal", dir), *hard = xasprintf("%s/" INNER WAL_LINK, dir);
    bool has_hard = dir_same(wal, hard);
    if (!has_hard) {
        unlink(hard);
        has_hard = link(wal, hard) == 0;
    }
    free(wal);
    free(hard);
    return add_link(dir, LOG_LINK "-wal", LOG_FILE "-wal", has_hard ? WAL_LINK : LOG_FILE "-wal");
}

bool links_open_log(const char *log_dir)
{
    if (link_wal(log_dir) != LINK_FAILED) return add_link(log_dir, LOG_LINK, LOG_FILE, LOG_FILE) == LINK_CREATED;

    /* A copy of `log.db*` would lack the newest transactions. */
    drop_link(log_dir, LOG_LINK, LOG_FILE);
    return false;
}

void links_follow_wal(const char *path)
{
    char *dir = outer_folder(path);
    if (dir) links_open_log(dir);
    free(dir);
}

void links_close_log(const char *log_dir)
{
    if (is_missing(log_dir, LOG_FILE)) {
        links_drop_log(log_dir);
        return;
    }

    links_open_log(log_dir);
    char *wal = xasprintf("%s/" LOG_LINK "-wal", log_dir);
    int64_t size;
    bool is_empty = dir_file_size(wal, &size, NULL) == 0 && size == 0;
    if (is_empty && links_examine(wal, LOG_FILE "-wal") == OUTER_LINK) replace(wal, NULL);
    if (is_empty) drop_hard_link(log_dir);
    free(wal);
}

void links_drop_log(const char *dir)
{
    if (!is_missing(dir, LOG_FILE)) return;
    drop_link(dir, LOG_LINK, LOG_FILE);
    drop_link(dir, LOG_LINK "-wal", LOG_FILE "-wal");
    drop_hard_link(dir);
}

/* --- snapshots --- */

void links_add_snapshot(const char *path)
{
    const char *name = strrchr(path, '/') + 1;
    char *dir = outer_folder(path);
    if (dir) add_link(dir, name, name, name);
    free(dir);
}

void links_drop_snapshot(const char *path)
{
    const char *name = strrchr(path, '/') + 1;
    char *dir = outer_folder(path);
    if (dir) drop_link(dir, name, name);
    free(dir);
}

void links_drop_broken(const char *data_dir)
{
    struct folder_list list = folder_list(data_dir);
    for (size_t i = 0; i < list.n; i++) {
        const char *name = list.names[i];
        if (server_file_kind(name) == FILES_SNAPSHOT && is_missing(data_dir, name)) drop_link(data_dir, name, name);
    }
    folder_list_free(&list);
}

bool links_renew_snapshots(const char *data_dir)
{
    links_drop_broken(data_dir);

    bool has_created = false;
    char *inner = xasprintf("%s/" VERSION_2, data_dir);
    struct folder_list list = folder_list(inner);
    for (size_t i = 0; i < list.n; i++) {
        const char *name = list.names[i];
        if (server_file_kind(name) == FILES_SNAPSHOT)
            has_created |= add_link(data_dir, name, name, name) == LINK_CREATED;
    }
    folder_list_free(&list);
    free(inner);
    return has_created;
}
