/* Carries out the action of cases.h, after which all data are in version-2. Data at the outer paths (layout.h) come
 * from an older layout, from a restored backup, or from a copy that has followed the links.
 *
 * A rename is not enough: version-2 can be on another disk, and the log consists of two files. So each file first gets
 * a hard link or a copy in version-2, and loses its outer name when that is durable. The log moves in three steps:
 *
 *   1. Both files appear in version-2 as NAME.moving. The outer files are still the log, so a new attempt begins again.
 *   2. The outer log.db is deleted. From here on, the files in version-2 are the log, and a new attempt continues.
 *   3. The outer log.db-wal is deleted, and the files get their final names, the database last.
 *
 * Each step is synced before the next, also with forceSync=no. If one of two different logs is not used, a durable copy
 * of it is first made in a folder replaced-N. */
#ifndef STORE_MIGRATE_H
#define STORE_MIGRATE_H

#include "base/bytes.h"
#include "store/start/cases.h"

/* The folders version-2 must exist, and the caller must hold the locks. Appends a line to `report` if the user must be
 * informed of the change. Returns 0, or -1 with a line in *why. */
int migrate(const struct folder_survey *s, enum folder_action action, struct bytes *report, char **why);

#endif
