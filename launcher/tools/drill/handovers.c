/* Compares the owner of each lock with that of the previous look, and measures the turns. */
#include "launcher/tools/drill/handovers.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "control/znode_owner.h"

enum { FORGOTTEN_US = 4000 * 1000 }; /* a lock that is free for this time is no longer followed */

struct owner {
    int64_t session, sequence; /* session 0: the lock is free */
};

struct followed_lock {
    uint64_t key;
    struct owner owner, next; /* at the previous look, and at the present one */
    int64_t since_us;         /* the first look with this owner, or without one */
    int64_t received_us;      /* the last handover; 0 if there was none */
    int64_t usual_us;         /* the mean time of a turn, in which recent turns weigh more; 0 if none has ended */
};

static void take_znode(struct handovers *h, const struct usage_item *znode)
{
    struct slice path = znode->text;
    int64_t sequence = znode->flags & USAGE_NOT_SEQUENTIAL ? NO_SEQUENCE : znode_sequence(path, CREATED_UNKNOWN);
    while (sequence != NO_SEQUENCE && path.p[path.len - 1] != '/') path.len--;

    uint64_t key = hash_bytes(0, path.p, (size_t)path.len);
    struct followed_lock *lock = map_get(&h->index, key);
    if (!lock) {
        lock = xcalloc(1, sizeof *lock);
        lock->key = key;
        map_put(&h->index, key, lock);
        h->locks = xrealloc(h->locks, (h->n + 1) * sizeof(struct followed_lock *));
        h->locks[h->n++] = lock;
    }
    if (!lock->next.session || sequence < lock->next.sequence) lock->next = (struct owner){znode->session, sequence};
}

static void change_owner(struct followed_lock *lock, int64_t at_us)
{
    int64_t held_us = at_us - lock->since_us;
    if (lock->owner.session) lock->usual_us = lock->usual_us ? (lock->usual_us + held_us) / 2 : held_us;
    if (lock->next.session && lock->since_us) lock->received_us = at_us;
    lock->owner = lock->next;
    lock->since_us = at_us;
}

void handovers_take(struct handovers *h, const struct usage_list *ephemerals, int64_t at_us)
{
    usage_each(znode, ephemerals) take_znode(h, znode);

    for (size_t i = h->n; i-- > 0;) {
        struct followed_lock *lock = h->locks[i];
        bool is_same = lock->next.session == lock->owner.session && lock->next.sequence == lock->owner.sequence;
        if (!is_same) change_owner(lock, at_us);
        lock->next = (struct owner){0};

        /* A service can use a new name for each job. */
        if (lock->owner.session || at_us - lock->since_us < FORGOTTEN_US) continue;
        map_del(&h->index, lock->key);
        free(lock);
        h->locks[i] = h->locks[--h->n];
    }
}

void handovers_clear(struct handovers *h)
{
    while (h->n > 0) free(h->locks[--h->n]);
    free(h->locks);
    map_free(&h->index);
    *h = (struct handovers){0};
}

bool handovers_have_occurred(const struct handovers *h, int64_t after_us)
{
    for (size_t i = 0; i < h->n; i++)
        if (h->locks[i]->received_us > after_us) return true;
    return false;
}

struct lock_turn handovers_next_turn(const struct handovers *h, int64_t after_us)
{
    struct lock_turn first = {0};
    for (size_t i = 0; i < h->n; i++) {
        const struct followed_lock *lock = h->locks[i];
        const struct lock_turn turn = {lock->owner.session, lock->received_us + (lock->usual_us / 3)};
        bool is_new = turn.session && lock->received_us > after_us;
        if (is_new && (!first.session || turn.due_us < first.due_us)) first = turn;
    }
    return first;
}
