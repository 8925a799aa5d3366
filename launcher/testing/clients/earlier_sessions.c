/* Decides from their trails which sessions without a connection belong to the current test. */
#include "launcher/testing/clients/earlier_sessions.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cli/recorded.h"
#include "launcher/history/incidents/missed_faults.h"
#include "launcher/protocol/fields.h"

bool session_history_read(struct session_history *h, struct events_log *log, struct cluster_handle *ensemble,
                          char **why)
{
    if (!recorded_read(log, ensemble, (struct recorded_query){.traffic = true}, why)) return false;
    if (log->unwritten) *why = xstrdup(log->unwritten);
    if (!log->unwritten) session_history_fold(h, log, false);
    return !log->unwritten;
}

/* Returns true if a shared setup ran at this time, and its scope has not ended. at_us may be 0. */
static bool is_in_setup(const struct events_log *log, int64_t at_us)
{
    return at_us && fault_periods_contain(FIELD(log->flushed, result_line, deferred), at_us);
}

bool session_is_of_earlier_test(const struct session_trail *trail, const struct events_log *log, int64_t test_began_us)
{
    bool is_of_test = trail->opened_us && !is_in_setup(log, trail->opened_us);
    return is_of_test && trail->last.disconnected_us && trail->last.disconnected_us <= test_began_us;
}

/* Returns true if a session of a shared setup has ended while its client was in use, so that the client may have opened
 * another one. A client that the setup itself has closed, or the probe of the supervisor, opens none. */
static bool may_be_replaced(const struct events_log *log, const struct sessions *s, const struct session_trail *trail)
{
    if (!is_in_setup(log, trail->opened_us) || usage_list_of(&s->live, trail->session).n > 0) return false;
    if (!trail->closed_us) return true; /* it has expired, or `reset` has deleted it */
    return !is_in_setup(log, trail->closed_us) && trail->has_request;
}

static void remove_by_trails(struct sessions *s, const struct events_log *log, struct session_history *trails)
{
    /* Each session after this time may replace one of a shared setup. Its process does not decide that, because `reset`
     * deletes the records of processes. A client can abandon its session before the leader expires it. */
    int64_t replacements_us = INT64_MAX;
    for (size_t i = 0; i < trails->n; i++) {
        const struct session_trail *trail = trails->all[i];
        if (may_be_replaced(log, s, trail) && trail->last.connected_us < replacements_us)
            replacements_us = trail->last.connected_us;
    }

    for (size_t i = 0; i < s->disconnected.n; i++) {
        struct usage_item *item = &s->disconnected.items[i];
        const struct session_trail *trail = session_history_get(trails, item->session);
        if (trail->opened_us <= replacements_us && session_is_of_earlier_test(trail, log, s->test_began_us))
            item->number = 0;
    }
    usage_list_merge(&s->disconnected);
}

void earlier_sessions_remove(struct sessions *s, const struct request_counts *counts, struct cluster_handle *ensemble)
{
    /* Apache ZooKeeper, which counts no requests, does not report its connections either. */
    if (!s->test_began_us || s->disconnected.n == 0 || counts->uncounted.n > 0) return;

    struct events_log log;
    struct session_history trails = {0};
    char *why = NULL;
    session_history_count(&trails, counts, NULL);
    if (session_history_read(&trails, &log, ensemble, &why)) remove_by_trails(s, &log, &trails);
    session_history_free(&trails);
    events_log_free(&log);
    free(why);
}
