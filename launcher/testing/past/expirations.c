/* Counts expired sessions. A leader reports an expiry when it proposes the end of the session. A leader without a
 * quorum cannot commit that proposal, so the event counts only if the session is gone and its client has not closed it.
 */
#include "launcher/testing/past/expirations.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cli/recorded.h"
#include "launcher/cluster/members/committed.h"
#include "launcher/history/sessions/session_history.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/exits.h"
#include "launcher/system/text.h"
#include "launcher/testing/clients/selected_clients.h"
#include "wire/proto.h"

struct expiry_counting {
    const struct past *past;
    int64_t since_us;
    int64_t leading_us; /* when the present leader began to serve */
    struct events_log log;
    struct session_history trails;
    struct sessions sessions;
    struct request_counts counts;
    struct selected_clients clients;
    struct usage_count *count;
    struct counterexample *first;
};

bool expiries_read(struct events_log *log, struct cluster_handle *ensemble, char **why)
{
    return recorded_read(log, ensemble, (struct recorded_query){.traffic = true, .session = EVENTS_EXPIRIES}, why);
}

/* --- the events --- */

/* Returns the reason why an expiry may be missing in the event log, which the caller frees; NULL if there is none. */
static char *gap_text(const struct expiry_counting *c)
{
    const struct cluster_status *status = c->past->status;
    if (status->attached || status->voters > (int64_t)status->n)
        return xstrdup("servers that pseudo-cluster has not started do not report expiries");
    if (c->counts.uncounted.n > 0)
        return xstrdup("a server has run Apache ZooKeeper, which does not report expiries, or could not write "
                       "to " USAGE_FOLDER);
    if (c->log.unwritten) return xstrdup(c->log.unwritten);
    if (c->log.traffic_pruned_us > c->since_us)
        return xasprintf("the event log keeps only the last %d events about sessions; count from a later mark",
                         EVENTS_TRAFFIC_KEPT);

    /* The oldest events about the ensemble may have reported a gap. */
    bool has_gap = false, reaches_mark = !c->log.pruned;
    for (const struct event_line *event = c->log.events; event < c->log.events + c->log.n_events; event++) {
        if (event->run + 1 != c->log.n_runs || trace_is_traffic(event->kind)) continue;
        has_gap |= event->kind == TRACE_DROPPED && event->at_us > c->since_us;
        reaches_mark |= event->at_us <= c->since_us;
    }
    return has_gap || !reaches_mark ? xstrdup("the event log lacks events since the mark") : NULL;
}

/* --- counting --- */

/* Adds a session that may have expired. Takes ownership of the reason. */
static void doubt(struct usage_count *count, char *reason, bool is_transient)
{
    count->most++;
    count->is_transient = is_transient && (!count->doubt || count->is_transient);
    if (count->doubt && is_transient) {
        free(reason);
        return;
    }
    free(count->doubt);
    count->doubt = reason;
}

/* Returns true if the server that has reported the expiry has led since then, so that it may still commit it. */
static bool is_pending(const struct expiry_counting *c, const struct event_line *expiry)
{
    return expiry->sid == c->sessions.leader && expiry->at_us >= c->leading_us;
}

static void keep_first(struct expiry_counting *c, const struct event_line *expiry)
{
    bool is_ordered = strcmp(FIELD(expiry, TRACE_SESSION_EXPIRED, reason), reason_text(REASON_ORDERED)) == 0;
    *c->first =
        (struct counterexample){.kind = COUNTEREXAMPLE_EXPIRY,
                                .time_ms = events_wall_us(events_run_of(&c->log, expiry), expiry->at_us) / US_PER_MS,
                                .session = FIELD(expiry, TRACE_SESSION_EXPIRED, session),
                                .operation = is_ordered ? xstrdup("because of `expire`")
                                                        : xasprintf("after its timeout of %" PRId64 " ms",
                                                                    FIELD(expiry, TRACE_SESSION_EXPIRED, timeout))};
}

static void count_expiry(struct expiry_counting *c, const struct event_line *expiry)
{
    int64_t session = FIELD(expiry, TRACE_SESSION_EXPIRED, session);
    const struct session_trail *trail = session_history_get(&c->trails, session);
    enum match match = selected_clients_match(&c->clients, session);
    bool is_last = trail->expiry_event == (size_t)(expiry - c->log.events);
    if (!is_last || trail->closed_us || trail->is_own || match == MATCH_NO) return;

    /* The counts outlive the events of a session, and also a server that was killed before it sent its event. */
    bool was_used = trail->was_presented || trail->has_request;
    bool may_lack_events = c->log.traffic_pruned_us != 0;
    if (!was_used && (trail->is_withheld || (!trail->opened_us && !may_lack_events))) return;

    bool is_alive = sessions_have_live(&c->sessions, session);
    if (!was_used && !trail->opened_us) {
        doubt(c->count, xasprintf("the first events of the session 0x%" PRIx64 " were deleted", (uint64_t)session),
              false);
    } else if (!sessions_of_leader(&c->sessions) || (is_alive && is_pending(c, expiry))) {
        doubt(c->count,
              xasprintf("no leader has confirmed the expiry of the session 0x%" PRIx64 " yet", (uint64_t)session),
              true);
    } else if (is_alive) {
        return;
    } else if (match == MATCH_MAYBE) {
        doubt(c->count, selected_clients_doubt(session), false);
    } else {
        c->count->most++;
        if (c->count->least++ == 0) keep_first(c, expiry);
    }
}

static int count_all(struct expiry_counting *c, struct client_word client, char **why)
{
    session_history_count(&c->trails, &c->counts, NULL);
    session_history_fold(&c->trails, &c->log, true);
    bool exists = !client.by || selected_clients_find(&c->clients, client, &c->sessions, &c->counts);
    if (!exists && !map_get(&c->trails.by_session, (uint64_t)c->clients.session)) {
        *why = selected_clients_missing(client, c->past->ensemble->cluster.call, !c->counts.uncounted.n);
        return EXIT_FAILED;
    }

    const struct event_line *end = c->log.events + c->log.n_events;
    for (const struct event_line *event = c->log.events; event < end; event++)
        if (event->kind == TRACE_SERVING && event->sid == c->sessions.leader) c->leading_us = event->at_us;
    for (const struct event_line *event = c->log.events; event < end; event++) {
        bool is_recent = event->run + 1 == c->log.n_runs && event->at_us > c->since_us;
        if (event->kind == TRACE_SESSION_EXPIRED && is_recent) count_expiry(c, event);
    }

    char *gap = gap_text(c);
    if (gap) doubt(c->count, gap, false);
    if (gap) c->count->most = INT64_MAX;
    return EXIT_DONE;
}

int expirations_count(struct usage_count *count, struct counterexample *first, const struct past *past,
                      struct client_word client, char **why)
{
    struct expiry_counting c = {.past = past, .count = count, .first = first};
    struct history_mark mark = {0};
    *count = (struct usage_count){0};
    *first = (struct counterexample){0};
    if (past->mark && history_mark_read(&mark, past->status->dir, past->mark, why) != 0) return EXIT_REFUSED;

    /* The servers answer after their earlier events. A session that ends later is alive in this list, and pending. */
    sessions_read(&c.sessions, &past->ensemble->cluster, past->status);
    c.since_us = past->mark ? mark.at_us : c.sessions.origin_us;
    int exit = EXIT_FAILED;
    if (!past->status->attached && !c.sessions.origin_us) {
        *why = xstrdup("the cluster is being reset or stopped");
    } else if (expiries_read(&c.log, past->ensemble, why)) {
        request_counts_read_clients(&c.counts, past->status->dir);
        exit = count_all(&c, client, why);
    }

    session_history_free(&c.trails);
    selected_clients_free(&c.clients);
    request_counts_free(&c.counts);
    sessions_free(&c.sessions);
    events_log_free(&c.log);
    return exit;
}

/* --- the transaction --- */

static void take_transaction(void *counterexample, const struct replayed *txn)
{
    struct counterexample *expiry = counterexample;
    bool ends_it = txn->header.type == OP_CLOSE_SESSION && txn->header.session == expiry->session;
    if (ends_it && !expiry->zxid) expiry->zxid = txn->header.zxid;
}

void expiry_find_zxid(struct counterexample *expiry, const struct past *past)
{
    /* The story does not wait for a leader or a log. */
    struct past now = *past;
    now.until_us = 0;

    struct excerpt unused = {.path = SLICE_OF("/zookeeper"), .top = SLICE_OF("/zookeeper")};
    char *why = NULL;
    excerpt_begin(&unused);
    replay_since_mark(&now, &unused, &(struct replay_observer){expiry, .after_transaction = take_transaction}, &why);
    excerpt_free(&unused);
    free(why);
}
