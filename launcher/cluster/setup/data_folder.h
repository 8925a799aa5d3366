/* Deletes and moves the data of servers, by the names in store/server_files.h. The folders and their myid stay.
 * Nothing changes before each folder is locked, so a server that was started with `zkserver start` keeps
 * its files.
 *
 * The functions that return an int return 0, or -1 with *why. A folder that does not exist is no error. */
#ifndef LAUNCHER_DATA_FOLDER_H
#define LAUNCHER_DATA_FOLDER_H

#include <stdbool.h>
#include <stddef.h>

struct data_locks {
    int *fds;
    size_t n;
};

/* Adds the lock of a dataDir or dataLogDir. Fails if a server uses the folder. The caller calls data_locks_release() in
 * both cases. */
int data_locks_take(struct data_locks *l, const char *folder, char **why);
void data_locks_release(struct data_locks *l);

/* Deletes the files of a server in these folders. A folder may lie inside another one. */
int data_folders_delete(const char *const *paths, size_t n, char **why);
/* Moves the files of a server from each folder to the one that data_folder_previous() names, where they replace the
 * files of an earlier move. */
int data_folders_move_aside(const char *const *paths, size_t n, char **why);
/* Returns "DIR.previous", which the caller frees. */
char *data_folder_previous(const char *path);

/* Returns true if commands may delete or move the data in this folder: it is inside the cluster's folder, or the
 * launcher has created it (made.h). Returns false if version-2 is a link to another place outside. The current
 * directory must be the cluster's folder. */
bool data_folder_is_managed(const char *path);

/* Returns the process id of the server that uses this dataDir or dataLogDir; 0 if none does, and -1 if its id is not
 * known. */
long data_folder_user(const char *path);

#endif
