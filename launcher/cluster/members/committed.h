/* Reads the committed state of a running cluster from its leader, without a session (control/committed_fields.h). */
#ifndef LAUNCHER_COMMITTED_H
#define LAUNCHER_COMMITTED_H

#include "base/bytes.h"
#include "launcher/cluster/cluster.h"

/* The properties of a znode that conditions compare. */
struct znode_value {
    bool exists;
    int64_t n_children;
    struct bytes data;
    int64_t unread_size; /* the size of the data if they were not read; else 0 */
    int64_t owner;       /* the session of an ephemeral znode, if a zkserver has reported it; else 0 */
};

enum data_need {
    NEEDS_NO_DATA,
    NEEDS_SHORT_DATA, /* only if they fit into the first answer */
    NEEDS_ALL_DATA
};

struct committed_query {
    const char *path;
    enum data_need needs;
    bool waits_for_leader;
    int64_t until_us; /* by the clock of events */
};

/* The state of the leader at one moment. */
struct committed {
    int64_t leader, epoch;
    int64_t zxid; /* of the last committed transaction */
    struct znode_value znode;

    /* The last `up` or `reset`. */
    bool has_origin;
    int64_t origin_zxid, origin_us;
    int64_t lost_us; /* when a leader has last lacked committed transactions since then; 0: never */
};

enum committed_outcome {
    COMMITTED_READ,
    COMMITTED_UNSUPPORTED, /* the leader is no zkserver of this cluster */
    COMMITTED_FAILED
};

/* Asks the leader. Unless the result is COMMITTED_READ, *why is the reason: "there is no leader". In each case, the
 * caller frees c->znode.data. */
enum committed_outcome committed_read(struct committed *c, const struct cluster *cluster, struct committed_query query,
                                      char **why);

#endif
