/* The signs of how far a server has come, for both engines. They can lie beyond a damage. */
#ifndef LAUNCHER_DISK_TRACES_H
#define LAUNCHER_DISK_TRACES_H

#include "launcher/disks/disk_choice.h"

/* A zero-initialised value describes a disk without any sign. */
struct disk_traces {
    struct history_end end; /* of the summary */
    int64_t zxid;           /* the highest one that the logs and the snapshots show */
    int64_t answered;       /* the last zxid whose results zkserver has sent under a supervisor, or 0 */
    int64_t current_epoch, accepted_epoch;
    uint32_t commits; /* an odd number that changes with each commit of zkserver, but not with a damage; or 0 */
};

/* Reads only the ends of the files, and changes none. */
struct disk_traces disk_traces_read(struct disk_place place);
/* Returns only the field `commits`. */
uint32_t disk_commit_stamp(struct disk_place place);

#endif
