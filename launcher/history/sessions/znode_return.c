/* Applies the rules of znode_return.h. The leader limits the size of a reading, so the nested loops are short. */
#include "launcher/history/sessions/znode_return.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"

/* Znodes that are created within this time belong to one step of the service, such as its start. */
constexpr int64_t TOGETHER_US = 500000;
/* The age of a znode has whole milliseconds, and its report takes a moment. */
constexpr int64_t AGE_ERROR_US = 2000;
/* A leader without a quorum can propose an expiry that is never committed. */
constexpr int64_t COMMITTED_WITHIN_US = 10000000;

size_t znode_parent_length(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash && slash > path ? (size_t)(slash - path) : 1;
}

static bool have_same_parent(const char *a, const char *b)
{
    return znode_parent_length(a) == znode_parent_length(b) && strncmp(a, b, znode_parent_length(a)) == 0;
}

static bool is_own(const struct znode_return *r, const struct seen_znode *z)
{
    return z->service && strcmp(z->service, r->service) == 0;
}

static bool is_new(const struct znode_return *r, const struct seen_znode *z)
{
    return z->created_us >= r->disconnected_us - AGE_ERROR_US;
}

/* --- pairs of a lost znode and its replacement --- */

struct pairs {
    const struct seen_znode **replacements; /* for each lost znode, or NULL */
    bool *is_used;                          /* for each znode of the reading */
    size_t n;
};

static void add_pairs(struct pairs *pairs, const struct znode_return *r, const struct znode_reading *reading,
                      bool needs_same_path, bool includes_passing)
{
    for (size_t i = 0; i < r->n_lost; i++) {
        const struct lost_znode *lost = &r->lost[i];
        if (lost->is_passing && !includes_passing) continue;

        for (size_t k = 0; k < reading->n && !pairs->replacements[i]; k++) {
            const struct seen_znode *z = &reading->znodes[k];
            if (pairs->is_used[k] || !is_own(r, z)) continue;
            if (needs_same_path ? strcmp(z->path, lost->path) != 0
                                : !is_new(r, z) || !have_same_parent(z->path, lost->path))
                continue;

            pairs->replacements[i] = z;
            pairs->is_used[k] = true;
            pairs->n++;
        }
    }
}

/* Pairs equal paths first, and passing znodes last. */
static struct pairs pairs_find(const struct znode_return *r, const struct znode_reading *reading)
{
    struct pairs pairs = {.replacements =
                              (const struct seen_znode **)xcalloc(r->n_lost + 1, sizeof(const struct seen_znode *)),
                          .is_used = xcalloc(reading->n + 1, sizeof(bool))};
    add_pairs(&pairs, r, reading, true, true);
    add_pairs(&pairs, r, reading, false, false);
    add_pairs(&pairs, r, reading, false, true);
    return pairs;
}

static void take_return(struct znode_return *r, const struct pairs *pairs)
{
    r->state = RETURN_BACK;
    r->back_us = r->lost_us;
    for (size_t i = 0; i < r->n_lost; i++)
        if (pairs->replacements[i]->created_us > r->back_us) r->back_us = pairs->replacements[i]->created_us;
}

/* --- an expiry --- */

static bool is_young(const struct znode_reading *expiry, const struct seen_znode *z)
{
    return z->created_us > expiry->disconnected_us - STEADY_US;
}

bool znode_reading_has_young(const struct znode_reading *expiry)
{
    for (size_t k = 0; k < expiry->n; k++)
        if (is_young(expiry, &expiry->znodes[k])) return true;
    return false;
}

static bool has_replaced(const struct lost_znode *lost, const struct seen_znode *z, const struct znode_reading *expiry)
{
    return lost->created_us >= expiry->disconnected_us && have_same_parent(lost->path, z->path);
}

static void take_expiry(struct znode_return *r, const struct znode_reading *expiry, const struct pairs *pairs)
{
    if (r->n_lost == 0) {
        r->lost_us = expiry->at_us;
        r->disconnected_us = expiry->disconnected_us;
    }
    r->expired_us = expiry->at_us;
    r->session_us = 0;

    /* A replacement is lost again. It remains one lost znode. */
    for (size_t i = 0; i < r->n_lost; i++)
        if (pairs->replacements[i]) r->lost[i].session = pairs->replacements[i]->session;

    int64_t oldest_us = INT64_MAX;
    for (size_t k = 0; k < expiry->n; k++)
        if (expiry->znodes[k].created_us < oldest_us) oldest_us = expiry->znodes[k].created_us;

    size_t n_earlier = r->n_lost;
    bool *is_successor = xcalloc(n_earlier + 1, sizeof *is_successor);
    r->lost = xrealloc(r->lost, (r->n_lost + expiry->n + 1) * sizeof *r->lost);
    for (size_t k = 0; k < expiry->n; k++) {
        const struct seen_znode *z = &expiry->znodes[k];
        if (pairs->is_used[k]) continue;

        /* The sessions of two processes can expire in any order, so a lost znode can have replaced this one. */
        size_t i = 0;
        while (i < n_earlier && (is_successor[i] || !has_replaced(&r->lost[i], z, expiry))) i++;
        is_successor[i] = true;
        if (i < n_earlier) continue;

        bool is_passing = is_young(expiry, z) && (z->has_released || z->created_us > oldest_us + TOGETHER_US);
        r->lost[r->n_lost++] =
            (struct lost_znode){xstrdup(z->path), z->session, z->created_us, z->siblings, is_passing, false};
    }
    free(is_successor);
}

/* --- a later moment --- */

static bool is_sequential(const char *path)
{
    constexpr size_t digits = 10;
    size_t len = strlen(path);
    return len > digits && strspn(path + len - digits, "0123456789") == digits;
}

/* Returns the znode with which another client has taken over a lost one, or NULL. A client that only registers again
 * leaves the parent with fewer children than it had. */
static const struct seen_znode *find_taker(const struct znode_return *r, const struct znode_reading *reading,
                                           const struct lost_znode *lost)
{
    const struct seen_znode *sibling = NULL;
    for (size_t k = 0; k < reading->n; k++) {
        const struct seen_znode *z = &reading->znodes[k];
        if (is_own(r, z)) continue;
        if (strcmp(z->path, lost->path) == 0) return z;

        bool is_additional = is_new(r, z) && have_same_parent(z->path, lost->path) && z->siblings >= lost->siblings;
        if (!sibling && is_additional && is_sequential(z->path) && is_sequential(lost->path)) sibling = z;
    }
    return sibling;
}

static void take_absence(struct znode_return *r, const struct znode_reading *reading, const struct pairs *pairs)
{
    const struct lost_znode *first = NULL;
    bool are_taken = true;
    for (size_t i = 0; i < r->n_lost; i++) {
        struct lost_znode *lost = &r->lost[i];
        lost->is_missing = !lost->is_passing && !pairs->replacements[i];
        if (lost->is_missing && !first) first = lost;
        if (lost->is_missing) are_taken = are_taken && find_taker(r, reading, lost);
    }

    r->state = first ? RETURN_MISSING : RETURN_EXCUSED;
    const struct seen_znode *taker = first && are_taken ? find_taker(r, reading, first) : NULL;
    if (!taker) return;

    r->state = RETURN_TAKEN;
    r->taker = taker->service ? xstrdup(taker->service) : NULL;
    r->has_same_path = strcmp(taker->path, first->path) == 0;
}

/* Returns true if the reading contains a znode of an expired session. */
static bool has_lost_session(const struct znode_return *r, const struct znode_reading *reading)
{
    for (size_t k = 0; k < reading->n; k++)
        for (size_t i = 0; i < r->n_lost; i++)
            if (reading->znodes[k].session == r->lost[i].session) return true;
    return false;
}

void znode_return_step(struct znode_return *r, const struct znode_reading *reading)
{
    bool is_expiry = reading->disconnected_us != 0, is_uncommitted = has_lost_session(r, reading);
    assert(r->state <= RETURN_MISSING && (is_expiry || r->n_lost > 0));

    struct pairs pairs = pairs_find(r, reading);
    if (r->n_lost > 0 && pairs.n == r->n_lost && !is_uncommitted) {
        take_return(r, &pairs);
    } else if (is_expiry) {
        take_expiry(r, reading, &pairs);
    } else if (is_uncommitted) {
        bool is_cancelled = reading->at_us - r->expired_us >= COMMITTED_WITHIN_US;
        if (is_cancelled && r->state == RETURN_PENDING) r->state = RETURN_EXCUSED;
    } else if (!reading->has_session) {
        r->session_us = 0;
    } else {
        if (!r->session_us) r->session_us = reading->at_us;
        if (reading->at_us - r->session_us >= CREATE_WITHIN_US) take_absence(r, reading, &pairs);
    }
    free((void *)pairs.replacements);
    free(pairs.is_used);
}

void znode_return_free(struct znode_return *r)
{
    for (size_t i = 0; i < r->n_lost; i++) free(r->lost[i].path);
    free(r->lost);
    free(r->taker);
    *r = (struct znode_return){0};
}
