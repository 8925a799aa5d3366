/* Finds bytes that the next start of a server needs, for the command `damage`. The place must name its format. */
#ifndef LAUNCHER_DAMAGE_SITE_H
#define LAUNCHER_DAMAGE_SITE_H

#include "launcher/disks/disk_reader.h"
#include "store/check/check.h"

struct damage_site {
    char *path;
    int64_t offset; /* of the byte to change, or of the new end of the file */
    uint8_t byte;   /* at this offset; never 0 */
    bool is_wal;
};

/* Returns true if the disk has such a file. Its server may be running. */
bool damage_has_file(struct disk_place place, enum store_part part);

/* The server must be stopped. Returns false with *why. The caller frees site->path in both cases. */
bool damage_find_site(struct disk_place place, enum store_part part, bool cuts, struct damage_site *site, char **why);

#endif
