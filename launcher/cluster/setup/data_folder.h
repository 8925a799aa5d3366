/* Deletes and moves folders that can contain the data of servers. No other code does this in a folder that the user can
 * see. The functions first take the lock of each dataDir and dataLogDir in the folders. So they change nothing if a
 * server uses one of them, for example a server that was started with `zkserver start`.
 *
 * They return 0, or -1 with *why. A path that does not exist is no error. */
#ifndef LAUNCHER_DATA_FOLDER_H
#define LAUNCHER_DATA_FOLDER_H

#include <stddef.h>

/* Deletes these folders or files in their order. A path may lie inside another one. */
int data_folders_delete(const char *const *paths, size_t n, char **why);
/* Renames a folder, and replaces an existing folder with the new name. */
int data_folder_move(const char *from, const char *to, char **why);

/* Returns the process id of the server that uses this dataDir or dataLogDir; 0 if none does, and -1 if its id is not
 * known. */
long data_folder_user(const char *path);

#endif
