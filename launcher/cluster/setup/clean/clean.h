/* Carries out `down --clean`. */
#ifndef LAUNCHER_CLEAN_H
#define LAUNCHER_CLEAN_H

#include "launcher/cluster/cluster.h"

/* Arrays to which cluster_clean() appends. Each one may be NULL. */
struct clean_report {
    json_t *deleted; /* the outermost paths in which files were deleted */
    json_t *kept;    /* the configurations, data and other files that remain */
    json_t *notes;   /* sentences for the user */
};

/* Deletes the files that the launcher has recorded as its own (made.h), and nothing else. Returns false with *why on
 * failure, also if a supervisor has started in the meantime, or if a server uses the data. */
bool cluster_clean(const struct cluster *c, const struct clean_report *report, char **why);

#endif
