/* Creates, locks, lists and syncs folders, and examines, renames and deletes their entries. */
#ifndef STORE_DIR_H
#define STORE_DIR_H

#include <stdint.h>

#include "os/files/folder.h"

/* Puts a line in *why for a change of a folder that has failed: the formatted text, the errno value `error` in words,
 * and the remedy for that error. Returns -1. */
int dir_failed(char **why, int error, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* Creates path and its missing parents, durably. `what` is the user's name for the folder ("dataDir"). Returns 0, or -1
 * with a line in *why, also if path exists but is not a writable folder. */
int dir_make(const char *what, const char *path, char **why);

/* Locks the folder for this process. The kernel releases the lock when the process ends for any reason. Returns the
 * file descriptor, which the caller closes to unlock the folder, or -1 with a line in *why. */
int dir_lock(const char *what, const char *path, char **why);

/* Returns the process id of the server that runs in this dataDir, or 0 if it is not known. The id comes from the lock
 * on the pid file. A number in a file could belong to another PID namespace. */
long dir_server_pid(const char *path);

/* These work like rename(2) and unlink(2). The changes are durable after dir_sync(). */
int dir_rename(const char *from, const char *to);
int dir_unlink(const char *path);

/* Renames a file. Returns 0, or -1 with a line in *why. */
int dir_move(const char *from, const char *to, char **why);
/* Deletes a file if it exists. Returns 0, or -1 with a line in *why. */
int dir_remove(const char *path, char **why);

/* Copies a file with its mode, and syncs the copy. Replaces an existing file. Returns 0, or -1 with a line in *why. */
int dir_copy(const char *from, const char *to, char **why);

/* Returns 0 if two files have the same content, 1 if they differ, or -1 with a line in *why. */
int dir_compare(const char *one, const char *other, char **why);

/* Sets the modification time of a file, or of a link itself, in seconds since 1970. Ignores a failure. */
void dir_set_time(const char *path, int64_t seconds);

/* Returns the part of a path before its last slash, which must exist. The caller frees it. */
char *dir_parent(const char *path);
/* Returns the text of a symbolic link, which the caller frees, or NULL with errno. */
char *dir_link_target(const char *path);

/* Sets *size to the size of a file in bytes, or to 0 if it does not exist. Returns 0, or -1 with a line in *why: a file
 * that cannot be examined may exist. */
int dir_file_size(const char *path, int64_t *size, char **why);

/* Calls folder_list(). Returns 0 with a list that the caller frees, or -1 with a line in *why and an empty list that
 * need not be freed. */
int dir_list(const char *path, struct folder_list *list, char **why);

/* Syncs the entries of the folder. Returns 0, or -1 with a line in *why. */
int dir_sync(const char *path, char **why);
/* The variant of dir_sync() for a relaxed store, which does not sync. */
int dir_disable_sync(const char *path, char **why);

/* Returns whether both paths lead to the same folder or file. */
int dir_same(const char *a, const char *b);

#endif
