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
#include "launcher/protocol/fields.h"
#include "launcher/system/exits.h"
#include "launcher/system/text.h"
#include "launcher/testing/clients/selected_clients.h"
#include "wire/proto.h"

/* What the event log shows about a session. */
struct session_fate {
    const struct event_line *expiry; /* the last one in the present run, or NULL */
    bool was_opened;
    bool was_presented; /* by its client, to reconnect */
    bool was_closed;
};

struct expiry_counting {
    const struct past *past;
    int64_t since_us;
    int64_t leading_us; /* when the present leader began to serve */
    struct events_log log;
    struct map fates; /* session -> struct session_fate */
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

static void take_event(struct expiry_counting *c, const struct event_line *event)
{
    if (event->kind == TRACE_SERVING && event->sid == c->sessions.leader) c->leading_us = event->at_us;

    int64_t session = FIELD(event, any_event, session);
    if (!session || !trace_is_traffic(event->kind)) return;

    struct session_fate *fate = map_get(&c->fates, (uint64_t)session);
    if (!fate) {
        fate = xcalloc(1, sizeof *fate);
        map_put(&c->fates, (uint64_t)session, fate);
    }
    if (event->kind == TRACE_SESSION_EXPIRED && event->run + 1 == c->log.n_runs) fate->expiry = event;
    fate->was_opened |= event->kind == TRACE_SESSION_OPENED;
    fate->was_presented |= event->kind == TRACE_SESSION_RESUMED || event->kind == TRACE_SESSION_REFUSED;
    fate->was_closed |= event->kind == TRACE_SESSION_CLOSED;
}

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
    const struct session_fate *fate = map_get(&c->fates, (uint64_t)session);
    enum match match = selected_clients_match(&c->clients, session);
    bool is_own = usage_list_of(&c->counts.own, session).n > 0;
    if (!fate || fate->expiry != expiry || fate->was_closed || is_own || match == MATCH_NO) return;

    /* The counts outlive the events of a session, and also a server that was killed before it sent its event. */
    bool was_used = fate->was_presented || usage_list_of(&c->counts.requests, session).n > 0;
    bool was_withheld = usage_list_of(&c->counts.withheld, session).n > 0;
    bool may_lack_events = c->log.traffic_pruned_us != 0;
    if (!was_used && (was_withheld || (!fate->was_opened && !may_lack_events))) return;

    bool is_alive = sessions_have_live(&c->sessions, session);
    if (!was_used && !fate->was_opened) {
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
    for (size_t i = 0; i < c->log.n_events; i++) take_event(c, &c->log.events[i]);
    bool exists = !client.by || selected_clients_find(&c->clients, client, &c->sessions, &c->counts);
    if (!exists && !map_get(&c->fates, (uint64_t)c->clients.session)) {
        *why = selected_clients_missing(client, c->past->ensemble->cluster.call, !c->counts.uncounted.n);
        return EXIT_FAILED;
    }

    for (const struct event_line *event = c->log.events; event < c->log.events + c->log.n_events; event++)
        if (event->kind == TRACE_SESSION_EXPIRED && event->at_us > c->since_us) count_expiry(c, event);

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
        *why = xstrdup("another release of pseudo-cluster has started the cluster; restart it with `down` and `up`");
    } else if (expiries_read(&c.log, past->ensemble, why)) {
        request_counts_read_clients(&c.counts, past->status->dir);
        exit = count_all(&c, client, why);
    }

    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(&c.fates, &at));) free(slot->value);
    map_free(&c.fates);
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
