/* Relative symbolic links from the outer paths (layout.h) to the files in version-2, for the programs of users. The
 * server never opens a link, and runs without links where it cannot create them. So no function here can fail.
 *
 * SQLite follows the link log.db, and finds the write-ahead log by itself. The link log.db-wal is for scripts that copy
 * `log.db*`. Many tools fail at a broken link, and the sqlite3 shell deletes the write-ahead log of a killed server. So
 * log.db-wal leads to version-2/wal.link, a hard link to the write-ahead log. After a clean stop, log.db-wal is an
 * empty file. The link log.db never exists without the name log.db-wal, unless the user has deleted that. */
#ifndef STORE_LINKS_H
#define STORE_LINKS_H

#include <stdbool.h>

/* Links the log of a server that starts. The outer paths must contain no data. Returns true if log.db was created. */
bool links_open_log(const char *log_dir);
/* Links the present write-ahead log of the log at this path, if that is in a folder version-2. */
void links_follow_wal(const char *path);
/* Links the log of a server that does not run. Changes no file that contains data. */
void links_close_log(const char *log_dir);
/* Deletes the links in a folder whose log has been moved elsewhere. */
void links_drop_log(const char *dir);

/* These functions create and delete the link to the snapshot at this path, if that is in a folder version-2. */
void links_add_snapshot(const char *path);
void links_drop_snapshot(const char *path);
/* Deletes the links to snapshots that do not exist. */
void links_drop_broken(const char *data_dir);
/* Does the same, and links each snapshot. Returns true if a link was created. */
bool links_renew_snapshots(const char *data_dir);

/* The states of an outer path. */
enum outer_state {
    OUTER_UNKNOWN, /* it cannot be examined; errno has the reason */
    OUTER_MISSING,
    OUTER_EMPTY,
    OUTER_LINK, /* our link, or a copy of it: an absolute link, or a file that contains the target */
    OUTER_FILE,
    OUTER_OTHER /* another link, or a folder */
};
/* Examines an outer path. inner_name is the name of the corresponding file in version-2. */
enum outer_state links_examine(const char *path, const char *inner_name);

#endif
