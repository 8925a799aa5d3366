/* Gives imported znodes the counters of the file, for `import --versions`. No client can set a counter, so the servers
 * load a new state, as in a reset (saves.h). */
#ifndef LAUNCHER_VERSIONS_H
#define LAUNCHER_VERSIONS_H

#include "launcher/znodes/import.h"

/* Returns NULL if the file has counters and all are valid. Otherwise returns a message, which the caller frees. */
char *versions_problem(const struct znode_file *f);

struct versions_result {
    size_t n;                        /* the number of znodes whose counters were set */
    const struct file_znode *parent; /* the one with the highest sequence number above 0, or NULL */
    int32_t sequence;                /* that number */
};

/* Sets the counters in a state that contains the imported znodes. Znodes that it lacks are skipped. */
struct versions_result versions_set(struct state *s, const struct znode_file *f, const struct import *im);

#endif
