/* The places of a server's data:
 *
 *   dataLogDir/version-2/log.sqlite, log.sqlite-wal
 *   dataDir/version-2/snapshot.<zxid>.db
 *
 * Apache ZooKeeper uses the same folders. So a script that deletes, moves, copies or mounts version-2 has the same
 * effect on both servers. This is layout 3. Layouts 1 and 2 have the data in dataLogDir and dataDir themselves, at the
 * *outer* paths. These paths are now links (links.h), and start/cases.c decides about files at these paths.
 *
 * The functions that return an int return 0, or -1 with a line in *why. */
#ifndef STORE_LAYOUT_H
#define STORE_LAYOUT_H

#include "store/store.h"

/* Locked descriptors, or -1. */
struct layout_locks {
    int data;
    int log;       /* -1 if both folders are the same */
    int version_2; /* the folder of the log, to which the links and mounts of several servers can lead */
};

/* Returns DIR/version-2, which the caller frees. */
char *layout_folder(const char *dir);

/* Locks the existing folders of a server. The caller calls layout_unlock(), also after a failure. */
int layout_lock(struct layout_locks *locks, const char *data_dir, const char *log_dir, char **why);
void layout_unlock(struct layout_locks *locks);
/* Returns whether a server has the folder of a log open. */
bool layout_is_used(const char *log_dir);

/* Creates DIR/version-2 if it is missing, without a sync. `what` is the user's name for DIR. */
int layout_make(const char *what, const char *dir, char **why);

/* Prepares the folders for a start: creates and locks them, moves the files of an older layout, and creates the links.
 * Fails if the start would ignore data. *warning is NULL, or a line about missing files that the caller
 * frees. The caller calls layout_unlock(), also after a failure. */
int layout_open(const struct store_config *config, struct layout_locks *locks, char **warning, char **why);
/* Prepares the folder of a log that has been closed for the copies that users make. */
void layout_close(const char *log_dir);

/* These functions find the data in any layout, and change nothing. The folder can also be a version-2 or a save. The
 * caller frees the result. */

/* Returns the folder that contains the snapshots. */
char *layout_find_snapshots(const char *data_dir);
/* Returns the path of the log, which need not exist. Returns NULL with a line in *why if no single file is the log. */
char *layout_find_log(const char *log_dir, char **why);
/* Returns whether the folder has a log. A file that cannot be examined counts as present. */
bool layout_has_log(const char *log_dir);
/* Does the same, but only for the folder's version-2. */
bool layout_has_inner_log(const char *log_dir);

#endif
