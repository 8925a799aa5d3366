/* The changes of a recovery to the files of stopped servers, for both engines. No function deletes the only copy of a
 * file, even if it is interrupted.
 *
 * Each function returns false with a line in *why. *folder is the new damaged-N with the former files, or NULL. The
 * caller frees both. */
#ifndef LAUNCHER_DISK_REPAIR_H
#define LAUNCHER_DISK_REPAIR_H

#include "launcher/disks/disk_reader.h"

/* Empties a disk. */
bool disk_set_aside(struct disk_place place, char **folder, char **why);
/* Keeps the history up to the damage, which ends at *zxid (store/check/salvage.h). If Apache's files show no damage,
 * their server must have refused them. */
bool disk_salvage(struct disk_place place, int64_t *zxid, char **folder, char **why);
/* Sets the accepted epoch of a whole or empty disk, unless it is higher. */
bool disk_raise_epoch(struct disk_place place, int64_t epoch, char **why);
/* Gives a disk the files of another one, whose server has the same engine. */
bool disk_replace(struct disk_place place, struct disk_place source, char **folder, char **why);

/* Returns an odd number that changes if the server gets a new damaged-N, or 0 if it has none. */
uint32_t disk_set_aside_stamp(struct disk_place place);

#endif
