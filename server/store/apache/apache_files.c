/* Finds the data files of zkserver and of Apache ZooKeeper in a server's folders. */
#include "store/apache/apache_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/files/file.h"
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
#define GUARD_TEXT "This file is no snapshot. It prevents zkCleanup.sh from deleting the log of zkserver.\n"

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

/* Writes a file that Apache ZooKeeper takes for a complete snapshot. */
static int write_false_snapshot(const char *path, const char *text, char **why)
{
    struct bytes b = {0};
    bytes_put(&b, text, strlen(text));
    bytes_put(&b, SNAPSHOT_END, END_LEN);

    errno = ENOSPC; /* a short write sets no errno */
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0644);
    bool is_written = fd >= 0 && write(fd, b.data, b.len) == (ssize_t)b.len;
    int rc = is_written ? 0 : dir_failed(why, errno, "%s cannot be written", path);
    if (fd >= 0) close(fd);
    bytes_free(&b);
    return rc;
}

static int write_guard(const char *folder, char **why)
{
    char *path = xasprintf("%s/" GUARD, folder);
    int rc = apache_snapshot_may_be_whole(path) ? 0 : write_false_snapshot(path, GUARD_TEXT, why);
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

void apache_guard_replace(const char *data_dir, const char *line)
{
    char *folder = xasprintf("%s/" VERSION_2, data_dir), *path = xasprintf("%s/" GUARD, folder);
    char *text = xasprintf("%s" GUARD_TEXT, line);
    struct apache_files snapshots;
    apache_files_find(&snapshots, folder, "snapshot.", NULL);

    unlink(path);
    if (snapshots.n > 0 && write_false_snapshot(path, text, NULL) != 0) unlink(path);

    apache_files_free(&snapshots);
    free(text);
    free(path);
    free(folder);
}

char *apache_guard_read(const char *data_dir)
{
    enum { GUARD_MOST = 4096 };
    struct bytes b = {0};
    char *path = xasprintf("%s/" VERSION_2 "/" GUARD, data_dir);
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    char *text = fd >= 0 && file_read_from(&b, fd, GUARD_MOST) == 0 ? xstrdup(bytes_text(&b)) : NULL;

    if (fd >= 0) close(fd);
    bytes_free(&b);
    free(path);
    return text;
}

/* --- protection from Apache's server --- */

static char *barrier_path(const char *data_dir)
{
    return xasprintf("%s/" VERSION_2 "/" APACHE_BARRIER, data_dir);
}

/* A script that keeps only the newest `snapshot.*` must keep a real snapshot. */
static void date_before_snapshots(const char *data_dir, const char *path)
{
    char *folder = xasprintf("%s/" VERSION_2, data_dir);
    struct folder_list list = folder_list(folder);
    int64_t oldest = INT64_MAX;
    for (size_t i = 0; i < list.n; i++) {
        if (server_inner_file_kind(list.names[i]) != FILES_SNAPSHOT) continue;

        struct stat st;
        char *snapshot = xasprintf("%s/%s", folder, list.names[i]);
        if (stat(snapshot, &st) == 0 && st.st_mtime < oldest) oldest = st.st_mtime;
        free(snapshot);
    }

    if (oldest < INT64_MAX) dir_set_time(path, oldest - 1);
    folder_list_free(&list);
    free(folder);
}

int apache_barrier_write(const char *data_dir, char **why)
{
    static const char text[] =
        "This file is no snapshot. It prevents Apache ZooKeeper from serving an empty tree, because this folder\n"
        "contains data of zkserver. `pseudo-cluster export --apache` converts them.\n";
    char *path = barrier_path(data_dir);
    bool is_missing = !apache_snapshot_may_be_whole(path);
    int rc = is_missing ? write_false_snapshot(path, text, why) : 0;
    if (is_missing && rc == 0) date_before_snapshots(data_dir, path);
    free(path);
    return rc;
}

int apache_barrier_delete(const char *data_dir, char **why)
{
    char *path = barrier_path(data_dir);
    int rc = access(path, F_OK) == 0 ? dir_remove(path, why) : 0;
    free(path);
    return rc;
}

bool apache_barrier_exists(const char *data_dir)
{
    char *path = barrier_path(data_dir);
    bool exists = access(path, F_OK) == 0;
    free(path);
    return exists;
}
