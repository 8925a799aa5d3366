/* Follows the owners of the locks of clients, so that a fault can strike in the middle of a turn. Pure.
 *
 * A lock is an ephemeral znode, or the parent of sequential ones, of which the first is that of its owner. */
#ifndef LAUNCHER_HANDOVERS_H
#define LAUNCHER_HANDOVERS_H

#include "base/map.h"
#include "launcher/cluster/members/usage.h"

struct followed_lock;

/* Zero-initialised is valid and empty. */
struct handovers {
    struct followed_lock **locks;
    size_t n;
    struct map index; /* the hash of the path -> lock */
};

/* Takes the ephemeral znodes of the next look. */
void handovers_take(struct handovers *h, const struct usage_list *ephemerals, int64_t at_us);
void handovers_clear(struct handovers *h);

/* The turn of a session that has received a lock. */
struct lock_turn {
    int64_t session; /* 0: there is none */
    int64_t due_us;  /* a third of the usual holding time has then passed */
};

/* Returns true if a lock has received a new owner after this time. */
bool handovers_have_occurred(const struct handovers *h, int64_t after_us);
/* Returns the present turn that is due first, among those that have begun after this time. */
struct lock_turn handovers_next_turn(const struct handovers *h, int64_t after_us);

#endif
