/* Finds the data files of zkserver and of Apache ZooKeeper in a server's folders. */
#ifndef STORE_APACHE_FILES_H
#define STORE_APACHE_FILES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A file with the name snapshot.<zxid> or log.<zxid>. */
struct apache_file {
    int64_t zxid;
    char *path;
};
struct apache_files {
    struct apache_file *list;
    size_t n;
};

/* Lists the files of a folder whose names consist of the prefix ("snapshot." or "log.") and a zxid, sorted by zxid.
 * Returns 0, or -1 with a line in *why. */
int apache_files_find(struct apache_files *f, const char *dir, const char *prefix, char **why);
/* Lists the snapshots and the logs of a server in this way. The caller frees both lists, also after a failure. */
int apache_files_list(struct apache_files *snapshots, struct apache_files *logs, const char *data_dir,
                      const char *log_dir, char **why);
void apache_files_free(struct apache_files *f);
/* Returns false if a snapshot lacks its last bytes. A compressed or unreadable file is assumed to have them. */
bool apache_snapshot_may_be_whole(const char *path);
/* Returns DIR/version-2 if it exists, otherwise DIR, which may be such a folder itself. The caller frees the path. */
char *apache_folder(const char *dir);
/* Returns whether data_dir has a snapshot or log_dir has a log. The content of the files is not checked. */
bool apache_dir_has_data(const char *data_dir, const char *log_dir);

/* Return whether the folders of a server have a log or snapshots of zkserver, and of Apache ZooKeeper (version-2). */
bool store_has_own(const char *data_dir, const char *log_dir);
bool store_has_apache(const char *data_dir, const char *log_dir);

/* Prevents Apache's zkCleanup.sh from deleting the log of zkserver (server/store/README.md). Adds a file to version-2,
 * and renames all but the two newest snapshots of Apache ZooKeeper. Nothing is synced, because each start repeats the
 * call. Returns 0, or -1 with a line in *why. */
int apache_disable_purge(const char *data_dir, char **why);
/* Writes that added file, the *guard*, anew with a first line. Without a snapshot of Apache ZooKeeper, the guard would
 * prevent Apache's start. The function then only deletes it, as it does on failure. */
void apache_guard_replace(const char *data_dir, const char *line);
/* Returns the text of the guard, which the caller frees, or NULL. */
char *apache_guard_read(const char *data_dir);

/* Apache ZooKeeper ignores the files of zkserver, and would serve an empty tree. The *barrier* (APACHE_BARRIER) looks
 * like its only snapshot and cannot be loaded, so Apache exits instead. The first two functions write the barrier if it
 * is missing, without a sync, and delete it. They return 0, or -1 with a line in *why. */
int apache_barrier_write(const char *data_dir, char **why);
int apache_barrier_delete(const char *data_dir, char **why);
bool apache_barrier_exists(const char *data_dir);

#endif
