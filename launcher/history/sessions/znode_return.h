/* Decides whether a service has created the ephemeral znodes of its expired sessions again. Pure.
 *
 * 1. A znode is back if the service has its path again, or a new znode under the same parent.
 * 2. A passing znode, such as a lock, is never missing. It is younger than STEADY_US when its connection is lost, and
 *    its session has an older znode, or has deleted one under that parent.
 * 3. A znode is missing only after the service has had a session for CREATE_WITHIN_US. It stays missing until it is
 *    back, even if further sessions expire.
 * 4. No znode is missing if other clients have taken over all missing ones. They have either the same path, or an
 *    additional sequential znode under the same parent.
 *
 * All times are by the clock of events. */
#ifndef LAUNCHER_ZNODE_RETURN_H
#define LAUNCHER_ZNODE_RETURN_H

#include <stddef.h>
#include <stdint.h>

constexpr int64_t STEADY_US = 2500000;
constexpr int64_t CREATE_WITHIN_US = 3000000;

/* An ephemeral znode in a report of the leader. Its texts are borrowed. */
struct seen_znode {
    const char *path;
    int64_t session, created_us;
    int64_t siblings;    /* the number of all children of its parent */
    const char *service; /* of its session; NULL if that has none */
    bool has_released;   /* only at an expiry: its session has deleted a znode under the same parent */
};

/* The znodes of one session at its expiry, or those under the parents of the lost znodes at a later moment. */
struct znode_reading {
    int64_t at_us;
    const struct seen_znode *znodes;
    size_t n;
    int64_t disconnected_us; /* at an expiry: when the session lost its connection; else 0 */
    bool has_session;        /* at a later moment: the service runs, and has a session */
};

enum return_state {
    RETURN_PENDING,
    RETURN_MISSING,

    /* The final states. */
    RETURN_BACK,
    RETURN_TAKEN,
    RETURN_EXCUSED, /* only passing znodes are not back, or the expiry was never committed */
    RETURN_UNKNOWN  /* the caller sets it if it cannot read the znodes */
};

struct lost_znode {
    char *path;
    int64_t session, created_us, siblings;
    bool is_passing;
    bool is_missing; /* in RETURN_MISSING and RETURN_TAKEN */
};

/* One comparison. The caller zeroes it and sets `service`, which is borrowed. */
struct znode_return {
    const char *service;
    enum return_state state;
    struct lost_znode *lost;
    size_t n_lost;
    int64_t lost_us; /* the first expiry */
    int64_t back_us; /* RETURN_BACK: when the last znode was created */

    /* RETURN_TAKEN, for the first missing znode. */
    char *taker;        /* the service that has taken it; NULL for another client */
    bool has_same_path; /* else the taker has a sequential znode under its parent */

    /* Private. */
    int64_t expired_us;      /* the last expiry */
    int64_t disconnected_us; /* only a later znode can replace one with another name */
    int64_t session_us;      /* since when the service has had a session after the last expiry; or 0 */
};

/* Applies the next reading to a comparison that is not final. Its first reading must be that of an expiry. An expiry
 * makes the comparison final if that session had all znodes again. The caller then gives it to a new comparison. */
void znode_return_step(struct znode_return *r, const struct znode_reading *reading);
void znode_return_free(struct znode_return *r);

/* Returns true if the znodes of this expiry need their field `has_released`, which is expensive to find. */
[[nodiscard]] bool znode_reading_has_young(const struct znode_reading *expiry);
/* Returns the length of the parent's path at the beginning of a path. */
[[nodiscard]] size_t znode_parent_length(const char *path);

#endif
