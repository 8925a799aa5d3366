/* Sets the counters of a znode without a transaction, for a tree that is about to be written as a snapshot. */
#ifndef TREE_VERSIONS_H
#define TREE_VERSIONS_H

#include "tree/tree.h"

struct znode_versions {
    int32_t version, aversion;
    int32_t sequence; /* the number of children that were created, as in znode_cversion() */
};

/* The znode must exist. Its zxids and times stay as they are. */
void tree_set_versions(struct tree *t, struct slice path, struct znode_versions versions);

#endif
