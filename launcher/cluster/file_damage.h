/* Damages a file of a member, for both engines. The cluster's folder must be the current directory. */
#ifndef LAUNCHER_FILE_DAMAGE_H
#define LAUNCHER_FILE_DAMAGE_H

#include "launcher/cluster/member.h"
#include "launcher/disks/damage_site.h"

/* Returns the files that the member's engine reads. A folder can contain those of both engines. */
struct disk_place member_engine_disk(const struct member *m);

/* Flips one bit in a file of a stopped member, or cuts the file. A second call never undoes the first one. Returns
 * false with *why. The caller frees site->path in both cases. */
bool damage_inflict(const struct member *m, enum store_part part, bool cuts, struct damage_site *site, char **why);

#endif
