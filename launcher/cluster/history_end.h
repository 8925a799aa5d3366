/* The end of the history in a server's files, as an election compares it. */
#ifndef LAUNCHER_HISTORY_END_H
#define LAUNCHER_HISTORY_END_H

#include "launcher/cluster/member.h"

struct history_end {
    int64_t epoch, zxid; /* zeros if the server has no data, or if their end is unknown */
    int64_t committed;   /* the highest zxid that the files mark as committed */
    bool is_unknown;     /* the server has data that are damaged, or in the format of Apache ZooKeeper */
};

/* Reads the files without changing them. The cluster's folder must be the current directory. */
struct history_end history_end_read(const struct member *m);

bool history_end_is_newer(struct history_end a, struct history_end b);

#endif
