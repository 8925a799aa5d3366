/* Compares the number of lost sessions with the number of new ones. */
#include "launcher/testing/services/service_returns.h"

#include <stdlib.h>

#include "base/text/typed.h"
#include "base/xalloc.h"

enum { APART_US = TIMES_APART_MS * US_PER_MS };

struct lost_session {
    const struct service_session *session;
    int64_t held_us; /* the service has certainly had it until this time, if it was opened earlier */
};

struct counting {
    const struct service_facts *facts;
    int64_t exited_us;
    struct lost_session *lost;
    size_t n_lost;
};

/* The sessions that one count compares. */
struct subset {
    int64_t pid; /* 0: those of all processes */
    bool only_stateful;
};

bool service_session_is_of_start(const struct service_session *session, int64_t started_us, int64_t exited_us)
{
    return session->connected_us >= started_us && session->opened_us <= exited_us;
}

static bool is_lost(const struct service_session *one, int64_t exited_us)
{
    return (one->state == SESSION_CUT || one->state == SESSION_ORPHANED) && one->cut_us <= exited_us;
}

static int64_t earliest_effect_us(const struct test_fault *fault)
{
    return fault->at_us - (fault->is_detected ? APART_US : 0);
}

/* Returns the time until which the service has certainly had a session. Its cut_us is only the last fault that can have
 * cut it, and no loss precedes the first one. */
static int64_t held_until_us(const struct test_faults *faults, const struct service_session *one)
{
    int64_t first_us = earliest_effect_us(faults->all);
    int64_t last_us = earliest_effect_us(test_fault_before(faults, one->cut_us));
    int64_t lost_us = one->lost_us > first_us ? one->lost_us : first_us;
    return lost_us < last_us ? lost_us : last_us;
}

/* Returns true if the first session explains a deficit better than the second, which is older or NULL. */
static bool is_more_likely(const struct service_session *one, const struct service_session *other)
{
    return !other || other->seems_replaced || !one->seems_replaced;
}

static bool can_replace(const struct service_session *one, struct subset subset)
{
    bool is_probe = one->state == SESSION_SETTLED && one->is_given_up && !one->is_stateful;
    bool is_of_other_process = subset.pid && one->pid && one->pid != subset.pid;
    return one->is_used && !is_of_other_process && !(subset.only_stateful && is_probe);
}

/* Compares the sessions that the service had at a moment, and has lost, with those that it has opened since. */
static struct service_returns count_at(const struct counting *c, int64_t at_us, struct subset subset)
{
    const struct service_session *accepted = NULL, *blocked = NULL;
    size_t n_needed = 0, n_blocked = 0;
    bool has_orphan = false;
    for (const struct lost_session *lost = c->lost; lost < c->lost + c->n_lost; lost++) {
        const struct service_session *one = lost->session;
        bool is_older = one->opened_us < at_us;
        if ((is_older && lost->held_us < at_us) || (subset.pid && one->pid != subset.pid)) continue;

        /* A blocked session can be a successor that a fault has cut before its first znode or watch. */
        n_blocked += one->access == ACCESS_BLOCKED;
        if (one->access == ACCESS_BLOCKED) blocked = one;
        if (subset.only_stateful && !one->is_stateful) continue;

        n_needed += is_older && one->state == SESSION_CUT;
        has_orphan |= is_older && one->state == SESSION_ORPHANED;
        if (one->access != ACCESS_BLOCKED && is_more_likely(one, accepted)) accepted = one;
    }
    n_needed += has_orphan || n_needed == 0;

    size_t n_new = 0;
    for (const struct service_session *one = c->facts->sessions; one < c->facts->sessions + c->facts->n_sessions;
         one++) {
        bool is_new = one->opened_us >= at_us && one->opened_us <= c->exited_us;
        if (is_new && can_replace(one, subset) && !is_lost(one, c->exited_us) && ++n_new == n_needed)
            return (struct service_returns){.back_us = one->opened_us};
    }
    return (struct service_returns){.missing = n_new + n_blocked >= n_needed ? blocked : accepted};
}

static void add_count(struct service_returns *all, struct service_returns one)
{
    if (one.back_us > all->back_us) all->back_us = one.back_us;
    if (one.missing && (!all->missing || all->missing->access == ACCESS_BLOCKED)) all->missing = one.missing;
}

struct service_returns service_count_returns(const struct service_facts *facts, int64_t started_us, int64_t exited_us)
{
    struct counting c = {facts, exited_us, .lost = xcalloc(facts->n_sessions + 1, sizeof *c.lost)};
    for (size_t i = 0; i < facts->n_sessions; i++) {
        const struct service_session *one = &facts->sessions[i];
        if (is_lost(one, exited_us) && service_session_is_of_start(one, started_us, exited_us))
            c.lost[c.n_lost++] = (struct lost_session){one, held_until_us(facts->faults, one)};
    }

    struct service_returns all = {0}, subsets = {0};
    int64_t counted_us = INT64_MIN;
    struct subset counted = {0};
    for (const struct lost_session *lost = c.lost; lost < c.lost + c.n_lost; lost++) {
        /* A lasting fault also cuts later sessions. If such a session is unused, it can be the late answer to an
         * abandoned attempt, so each other session replaces it. */
        const struct service_session *one = lost->session;
        int64_t at_us = one->opened_us - APART_US > lost->held_us ? one->opened_us - APART_US : lost->held_us;
        if (!one->is_used && one->opened_us >= lost->held_us) at_us = started_us;

        /* The sessions of a pool need only one count. */
        const struct subset own = {one->state == SESSION_CUT ? one->pid : 0, one->is_stateful};
        if (at_us == counted_us && own.pid == counted.pid && own.only_stateful == counted.only_stateful) continue;

        if (at_us != counted_us) add_count(&all, count_at(&c, at_us, (struct subset){0}));
        if (own.pid) add_count(&subsets, count_at(&c, at_us, (struct subset){.pid = own.pid}));
        if (own.only_stateful) add_count(&subsets, count_at(&c, at_us, own));
        counted_us = at_us;
        counted = own;
    }

    all.has_unfit_sessions = subsets.missing && !all.missing;
    add_count(&all, subsets);
    free(c.lost);
    return all;
}
