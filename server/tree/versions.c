/* Sets the counters of a znode without a transaction. */
#include "tree/versions.h"

#include <assert.h>

#include "tree/tree_private.h"

void tree_set_versions(struct tree *t, struct slice path, struct znode_versions versions)
{
    struct znode *n = tree_get(t, path);
    assert(n);
    znode_touch(t, n);
    digest_stat_changes(t, path, n);

    /* Most znodes have only a data version, and need no memory for the other counters. */
    n->version = versions.version;
    if (versions.aversion != znode_aversion(n)) znode_more(n)->aversion = versions.aversion;
    if (versions.sequence != znode_cversion(n)) znode_more(n)->cversion = versions.sequence;
}
