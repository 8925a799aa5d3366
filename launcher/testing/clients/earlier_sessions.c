/* Decides from their trails which sessions without a connection belong to the current test. */
#include "launcher/testing/clients/earlier_sessions.h"

#include <stdlib.h>

#include "launcher/testing/clients/session_trails.h"

/* Returns true if a session of a shared setup has ended while its client was in use, so that the client may have opened
 * another one. A client that the setup itself has closed, or the probe of the supervisor, opens none. */
static bool may_be_replaced(const struct session_trails *trails, const struct sessions *s,
                            const struct request_counts *counts, const struct session_trail *trail)
{
    if (!trail->is_of_setup || usage_list_of(&s->live, trail->session).n > 0) return false;
    if (!trail->closed_us) return true; /* it has expired, or `reset` has deleted it */
    return !session_trails_in_setup(trails, trail->closed_us) && usage_list_of(&counts->requests, trail->session).n > 0;
}

static void remove_by_trails(struct sessions *s, const struct request_counts *counts, struct session_trails *trails)
{
    /* Each session after this time may replace one of a shared setup. Its process does not decide that, because `reset`
     * deletes the records of processes. A client can abandon its session before the leader expires it. */
    int64_t replacements_us = INT64_MAX;
    for (size_t i = 0; i < trails->n; i++) {
        const struct session_trail *trail = trails->all[i];
        if (may_be_replaced(trails, s, counts, trail) && trail->connected_us < replacements_us)
            replacements_us = trail->connected_us;
    }

    for (size_t i = 0; i < s->disconnected.n; i++) {
        struct usage_item *item = &s->disconnected.items[i];
        const struct session_trail *trail = session_trails_get(trails, item->session);
        if (trail->opened_us <= replacements_us && session_trail_is_of_earlier_test(trail, s->test_began_us))
            item->number = 0;
    }
    usage_list_merge(&s->disconnected);
}

void earlier_sessions_remove(struct sessions *s, const struct request_counts *counts, struct cluster_handle *ensemble)
{
    /* Apache ZooKeeper, which counts no requests, does not report its connections either. */
    if (!s->test_began_us || s->disconnected.n == 0 || counts->uncounted.n > 0) return;

    struct session_trails trails;
    char *why = NULL;
    if (session_trails_read(&trails, ensemble, &why)) remove_by_trails(s, counts, &trails);
    session_trails_free(&trails);
    free(why);
}
