/* Searches the event log for a TRUNC of applied transactions, and for lost writes. */
#include "launcher/tools/torture/torture_truncs.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cli/recorded.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/engine.h"
#include "launcher/cluster/members/kind.h"
#include "launcher/history/events/events.h"
#include "launcher/protocol/fields.h"
#include "launcher/tools/torture/verdict/rules.h"

/* Returns the id of the leader whose TRUNC the event reports, or 0. A learner may reconnect before it replaces its
 * data. */
static int64_t trunc_sender(const struct event_line *event)
{
    if (event->kind == TRACE_APPLIED_REPLACED) return FIELD(event, TRACE_APPLIED_REPLACED, leader);
    if (event->kind != TRACE_LOST_LEADER) return 0;
    bool is_trunc = strcmp(FIELD(event, TRACE_LOST_LEADER, reason), reason_text(REASON_TRUNC_COMMITTED)) == 0;
    return is_trunc ? FIELD(event, TRACE_LOST_LEADER, leader) : 0;
}

static void add_first(struct verdict *v, const struct events_log *log, const json_t *status, int64_t since_us)
{
    static const size_t no_operations[] = {SIZE_MAX};
    const struct cluster_status members = cluster_status_of(status);
    for (size_t i = 0; i < log->n_events; i++) {
        const struct event_line *event = &log->events[i];
        bool is_recent = event->run + 1 == log->n_runs && event->at_us >= since_us;
        if (is_recent && event->kind == TRACE_WRITES_LOST) {
            verdict_add(v, RULE_NOTHING_LOST, no_operations, "%s", FIELD(event, TRACE_WRITES_LOST, text));
            return;
        }

        int64_t sender = is_recent ? trunc_sender(event) : 0;
        if (sender == 0) continue;

        const struct server_status *leader = cluster_status_server(&members, sender);
        if (leader && member_kind(engine_named(leader->engine))->is_jvm) continue;
        verdict_add(v, RULE_PROTOCOL, no_operations,
                    "zoo%" PRId64 " sent a TRUNC of transactions that zoo%" PRId64 " had applied", sender, event->sid);
        return;
    }
}

bool truncs_check(struct verdict *v, const struct cluster *cluster, int64_t since_us, char **why)
{
    json_t *status = control_status(cluster);
    struct events_log log;
    bool is_read = recorded_read_aside(&log, cluster, (struct recorded_query){0}, why);

    if (!status || !log.flushed) {
        free(*why);
        *why = xstrdup("the supervisor does not answer");
    } else if (is_read) {
        add_first(v, &log, status, since_us);
        if (log.unwritten) *why = xstrdup(log.unwritten);
    }

    events_log_free(&log);
    json_decref(status);
    return *why == NULL;
}
