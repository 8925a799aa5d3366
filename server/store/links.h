/* Relative symbolic links from the outer paths (layout.h) to the files in version-2, for the programs of users. The
 * server never opens a link, and runs without links where it cannot create them. So no function here can fail.
 *
 * SQLite follows the link log.db, and finds the write-ahead log by itself. The link log.db-wal is for scripts that copy
 * `log.db*`. After a clean stop, that name is an empty file, because the sqlite3 shell deletes the write-ahead log, and
 * such a copy would fail at a link without a target. So the link log.db never exists without the name log.db-wal,
 * unless the user has deleted that. */
#ifndef STORE_LINKS_H
#define STORE_LINKS_H

#include <stdbool.h>

/* Links the log of a server that starts. The outer paths must contain no data. Returns true if log.db was created. */
bool links_open_log(const char *log_dir);
/* Links the log of a server that does not run. Changes no file that contains data. */
void links_close_log(const char *log_dir);
/* Deletes the links in a folder whose log has been moved elsewhere. */
void links_drop_log(const char *dir);

/* These functions create and delete the link to the snapshot at this path, if that is in a folder version-2. */
void links_add_snapshot(const char *path);
void links_drop_snapshot(const char *path);
/* Links each snapshot, and deletes the links to snapshots that no longer exist. Returns true if a link was created. */
bool links_renew_snapshots(const char *data_dir);

/* The states of an outer path. */
enum outer_state {
    OUTER_UNKNOWN, /* it cannot be examined; errno has the reason */
    OUTER_MISSING,
    OUTER_EMPTY,
    OUTER_LINK, /* the link that this module creates */
    OUTER_FILE,
    OUTER_OTHER /* another link, or a folder */
};
/* Examines an outer path. inner_name is the name of the corresponding file in version-2. */
enum outer_state links_examine(const char *path, const char *inner_name);

#endif
