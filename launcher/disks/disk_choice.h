/* Compares the disks of several servers. All functions are pure. A member_set contains indexes of the given array. */
#ifndef LAUNCHER_DISK_CHOICE_H
#define LAUNCHER_DISK_CHOICE_H

#include "launcher/disks/disk_reader.h"
#include "zab/quorum.h"

/* The end of the history in a server's files, as an election compares it. */
struct history_end {
    int64_t epoch, zxid; /* zeros if the server has no data, or if their end is unknown */
    int64_t committed;   /* the highest zxid that the files prove to be committed */
    bool is_unknown;     /* the server has data, but their end cannot be read */
};

struct history_end history_end_of(const struct disk_summary *s);
bool history_end_is_newer(struct history_end a, struct history_end b);

/* Returns the index of the newest history, the lowest of several equal ones, or -1 if no end in the set is known. */
int disk_choose_newest(const struct history_end *ends, member_set among);

/* Returns true if a disk has the tree at `from`, and all later transactions up to `upto`. */
bool disk_covers(const struct disk_summary *s, int64_t from, int64_t upto);

/* As the beginning of a range: the caller needs no tree, but as many transactions as possible. */
enum { DISK_WHOLE_LOG = -1 };

/* Returns the index of the newest disk that covers the range. If each disk that
 * reaches `upto` begins too late, returns the one with the longest log. Returns -1 if no disk reaches `upto`. */
int disk_choose_covering(const struct disk_summary *disks, member_set among, int64_t from, int64_t upto);

#endif
