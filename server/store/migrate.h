/* Moves the data from the outer paths (layout.h) into version-2. They come from an older layout, from a restored
 * backup, or from a copy that has followed the links.
 *
 * A rename is not enough: version-2 can be on another disk, and the log consists of two files. So each file first gets
 * a hard link or a copy in version-2, and loses its outer name when that is durable. The log moves in three steps:
 *
 *   1. Both files appear in version-2 as NAME.moving. The outer files are still the log, so a new attempt begins again.
 *   2. The outer log.db is deleted. From here on, the files in version-2 are the log, and a new attempt continues.
 *   3. The outer log.db-wal is deleted, and the files get their final names, the database last.
 *
 * Each step is synced before the next, also with forceSync=no. A file in version-2 is never replaced. If it differs
 * from the outer file, the user must choose.
 *
 * The functions return 0, or -1 with a line in *why. */
#ifndef STORE_MIGRATE_H
#define STORE_MIGRATE_H

#include <stdbool.h>

enum log_place {
    LOG_IS_INNER, /* in version-2, or nowhere */
    LOG_IS_OUTER,
    LOG_IS_MOVING,    /* step 2 is complete */
    LOG_IS_TWICE,     /* both places have the same database */
    LOG_HAS_OUTER_WAL /* a backup of `log.db*` was copied back, and only the database went through a link */
};

/* Finds the log, and changes nothing. Fails if the files do not form one log. */
int migrate_find_log(const char *log_dir, enum log_place *place, char **why);

/* Moves the data, and deletes the marker of layout 2. The folders version-2 must exist, and the caller must hold the
 * locks. *has_moved is set if an outer path contained data. */
int migrate(const char *data_dir, const char *log_dir, bool *has_moved, char **why);

#endif
