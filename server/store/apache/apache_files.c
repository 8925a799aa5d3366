/* Finds the data files of zkserver and of Apache ZooKeeper in a server's folders. */
#include "store/apache/apache_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/dir.h"
#include "store/server_files.h"

char *apache_folder(const char *dir)
{
    char *below = xasprintf("%s/version-2", dir);
    struct stat st;
    if (stat(below, &st) == 0) return below;
    free(below);
    return xstrdup(dir);
}

static int by_zxid(const void *a, const void *b)
{
    int64_t x = ((const struct apache_file *)a)->zxid, y = ((const struct apache_file *)b)->zxid;
    return x < y ? -1 : x > y;
}

/* Parses "snapshot.1a", "snapshot.1a.gz" or "snapshot.1a.snappy". */
static bool name_zxid(const char *name, const char *prefix, int64_t *zxid)
{
    size_t len = strlen(prefix);
    char *end;
    if (strncmp(name, prefix, len) != 0 || name[len] == '-') return false;
    errno = 0;
    *zxid = (int64_t)strtoull(name + len, &end, 16);
    return errno == 0 && end != name + len && (*end == '\0' || strcmp(end, ".gz") == 0 || strcmp(end, ".snappy") == 0);
}

int apache_files_find(struct apache_files *f, const char *dir, const char *prefix, char **why)
{
    *f = (struct apache_files){0};
    struct folder_list list;
    if (dir_list(dir, &list, why) != 0) return -1;

    for (size_t i = 0; i < list.n; i++) {
        int64_t zxid;
        if (!name_zxid(list.names[i], prefix, &zxid)) continue;
        f->list = xrealloc(f->list, (f->n + 1) * sizeof *f->list);
        f->list[f->n++] = (struct apache_file){zxid, xasprintf("%s/%s", dir, list.names[i])};
    }
    folder_list_free(&list);
    if (f->n > 0) qsort(f->list, f->n, sizeof *f->list, by_zxid);
    return 0;
}

int apache_files_list(struct apache_files *snapshots, struct apache_files *logs, const char *data_dir,
                      const char *log_dir, char **why)
{
    char *data = apache_folder(data_dir), *log_data = apache_folder(log_dir);
    int of_logs = apache_files_find(logs, log_data, "log.", why);
    int of_snapshots = apache_files_find(snapshots, data, "snapshot.", why);
    free(data);
    free(log_data);
    return of_logs == 0 && of_snapshots == 0 ? 0 : -1;
}

void apache_files_free(struct apache_files *f)
{
    for (size_t i = 0; i < f->n; i++) free(f->list[i].path);
    free(f->list);
    *f = (struct apache_files){0};
}

bool apache_dir_has_data(const char *data_dir, const char *log_dir)
{
    struct apache_files snapshots, logs;
    apache_files_list(&snapshots, &logs, data_dir, log_dir, NULL);
    bool has = snapshots.n > 0 || logs.n > 0;
    apache_files_free(&snapshots);
    apache_files_free(&logs);
    return has;
}

/* A folder that cannot be examined counts as data, so that an import replaces nothing. */
bool store_has_own(const char *data_dir, const char *log_dir)
{
    if (strcmp(data_dir, log_dir) == 0) return server_files_exist(data_dir, FILES_DATA);
    return server_files_exist(log_dir, FILES_LOG | FILES_WAL) || server_files_exist(data_dir, FILES_SNAPSHOT);
}

/* Returns true for an existing folder that cannot be listed, such as the private folder of Apache's user. */
static bool is_unreadable(const char *dir)
{
    struct stat st;
    if (lstat(dir, &st) != 0) return false;

    struct folder_list list = folder_list(dir);
    int error = list.error;
    folder_list_free(&list);
    return error != 0 && error != ENOENT && error != ENOTDIR;
}

/* An unreadable folder counts as data, so that a server does not start with an empty tree beside it. */
bool store_has_apache(const char *data_dir, const char *log_dir)
{
    char *data = xasprintf("%s/version-2", data_dir), *log = xasprintf("%s/version-2", log_dir);
    bool has = apache_dir_has_data(data, log) || is_unreadable(data) || is_unreadable(log);
    free(data);
    free(log);
    return has;
}

/* --- protection from Apache's purge --- */

/* The purge counts a snapshot if its name has a zxid other than -1 and its content ends with the path "/". */
#define GUARD        "snapshot.-2"
#define SNAPSHOT_END "\0\0\0\1/"
enum { END_LEN = sizeof SNAPSHOT_END - 1, PURGE_KEEPS_LEAST = 3 };
static const char guard_text[] =
    "This file is no snapshot. It prevents zkCleanup.sh from deleting the log of zkserver.\n" SNAPSHOT_END;

bool apache_snapshot_may_be_whole(const char *path)
{
    if (file_name_matches("*.gz", path) || file_name_matches("*.snappy", path)) return true;
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) return errno != ENOENT;

    struct stat st;
    char end[END_LEN];
    bool has_end = fstat(fd, &st) == 0 && pread(fd, end, END_LEN, st.st_size - END_LEN) == END_LEN;
    close(fd);
    return has_end && memcmp(end, SNAPSHOT_END, END_LEN) == 0;
}

static int write_guard(const char *folder, char **why)
{
    char *path = xasprintf("%s/" GUARD, folder);
    int rc = 0;
    if (!apache_snapshot_may_be_whole(path)) {
        const ssize_t len = sizeof guard_text - 1;
        errno = ENOSPC; /* a short write sets no errno */
        int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
        bool is_written = fd >= 0 && write(fd, guard_text, (size_t)len) == len;
        if (!is_written) rc = dir_failed(why, errno, "%s cannot be written", path);
        if (fd >= 0) close(fd);
    }
    free(path);
    return rc;
}

/* Renames snapshot.1a to snapshot.old1.1a, or to the name with the next free number. */
static int rename_old(const char *folder, const char *path, char **why)
{
    const char *zxid = strchr(strrchr(path, '/'), '.');
    for (int n = 1;; n++) {
        char *to = xasprintf("%s/snapshot.old%d%s", folder, n, zxid);
        bool is_free = access(to, F_OK) != 0;
        int rc = is_free ? dir_move(path, to, why) : 0;
        free(to);
        if (is_free) return rc;
    }
}

int apache_disable_purge(const char *data_dir, char **why)
{
    char *folder = xasprintf("%s/" VERSION_2, data_dir);
    struct apache_files snapshots;
    int rc = apache_files_find(&snapshots, folder, "snapshot.", why);
    if (rc == 0 && snapshots.n > 0) rc = write_guard(folder, why);

    /* The guard must be among the newest snapshots. */
    size_t counted = 0;
    for (size_t i = snapshots.n; i-- > 0 && rc == 0;) {
        const char *path = snapshots.list[i].path;
        if (apache_snapshot_may_be_whole(path) && ++counted >= PURGE_KEEPS_LEAST) rc = rename_old(folder, path, why);
    }

    apache_files_free(&snapshots);
    free(folder);
    return rc;
}
