/* Operations on the links between servers, and the line that describes a fault. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"
#include "os/clock.h"

json_t *cut_links(const struct supervisor *s)
{
    json_t *all = NULL;
    for (size_t from = 0; from < s->n; from++) {
        for (size_t to = 0; to < s->n; to++) {
            bool is_removed =
                s->servers[from].member->membership == MEMBER_GONE || s->servers[to].member->membership == MEMBER_GONE;
            if (is_removed || !links_cut(&s->links, from, to)) continue;
            if (!all) all = json_array();
            json_array_append_new(all, json_pack("[i, i]", s->servers[from].member->id, s->servers[to].member->id));
        }
    }
    return all;
}

/* Returns the field `blocked` of the event `fault`, as a new reference; NULL if no client is blocked. */
static json_t *blocked_clients(const struct supervisor *s)
{
    json_t *all = json_array();
    for (size_t i = 0; i < s->n; i++) {
        const json_t *faults = s->faults.faults[i], *clients = FIELD(faults, status_faults, blocked);
        int id = s->servers[i].member->id;
        if (FIELD(faults, status_faults, cuts_clients) || FIELD(faults, status_faults, cuts_share))
            json_array_append_new(all, json_pack("[i]", id));

        for (size_t k = 0; k < json_array_size(clients); k++) {
            json_t *client = json_array_get(clients, k);
            if (FIELD(client, status_client, cut)) json_array_append_new(all, json_pack("[i, O]", id, client));
        }
    }
    if (json_array_size(all) > 0) return all;

    json_decref(all);
    return NULL;
}

void op_headline_of_client(struct op *o, const char *text, json_t *sessions)
{
    struct supervisor *s = o->supervisor;
    json_t *event = OBJECT(TRACE_FAULT, (verb, o->name), (text, text), (targets, op_target_ids(o)), (cut, cut_links(s)),
                           (sessions, json_incref(sessions)), (blocked, blocked_clients(s)));

    if (strcmp(o->name, "slow-clients") == 0) {
        const struct client_pace pace = client_pace_of(o->request);
        FIELDS_SET(event, TRACE_FAULT, (delay_us, pace.delay_us), (silent, pace.silent));
    }

    if (op_successor(o) != NO_SERVER) FIELD_SET(event, TRACE_FAULT, successor, op_successor(o));

    bool can_be_fatal = o->fault && o->fault->fatal;
    targets_each(v, o) {
        if (can_be_fatal && o->fault->fatal(s->faults.faults[server_index(v)]))
            FIELD_SET(event, TRACE_FAULT, fatal, true);
    }
    send_own(s, TRACE_FAULT, o->since_us, NO_SERVER, event);
}

void op_headline(struct op *o, const char *format, ...)
{
    char text[1024];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    op_headline_of_client(o, text, NULL);
}

void op_report_step(struct op *o, const struct server *v, char *text)
{
    struct supervisor *s = o->supervisor;
    json_t *targets = v ? json_pack("[i]", v->member->id) : op_target_ids(o);
    SEND_EVENT(s, TRACE_FAULT, clock_us(), NO_SERVER, (verb, o->name), (text, text), (targets, targets),
               (cut, cut_links(s)), (blocked, blocked_clients(s)));
    free(text);
}

/* --- cut links --- */

/* Returns "within syncLimit (5 s)", which the caller frees: after this time, servers detect the loss of a link. */
static char *limit_text(const struct op *o)
{
    const struct member *m = &o->supervisor->cluster->members[0];
    struct bytes b = {0};
    bytes_printf(&b, "within syncLimit (");
    put_duration(&b, (int64_t)m->tick_ms * m->sync_limit * 1000);
    bytes_printf(&b, ")");
    return bytes_text(&b);
}

/* Called when all servers have cut their links. Starts measuring the outage only now, because writes may have succeeded
 * before. */
static void cut_begins(struct op *o, int ways)
{
    struct supervisor *s = o->supervisor;
    struct server *leader = leader_now(s);
    char *limit = limit_text(o);
    injecting(o)->begun = true;

    /* A leader that another program has started is not among the servers. */
    bool keeps_leader = leader ? server_reach(leader) >= voters_needed(s) : availability_now(s).cause == OUTAGE_NONE;
    enum op_impact of_leader = ways == 1 ? IMPACT_SILENCES_LEADER : IMPACT_REPLACES_LEADER;
    o->outcome = op_outcome_after(o, keeps_leader ? IMPACT_KEEPS_LEADER : of_leader);

    if (o->outcome == OUTCOME_NO_QUORUM) {
        struct bytes note = {0};
        bytes_printf(&note, "writes are unavailable: no server can reach ");
        put_votes(&note, s, voters_needed(s));
        bytes_printf(&note, "%s%s\nto fix: %s", leader ? ". The leader steps down " : "", leader ? limit : "",
                     op_advise_heal(o));
        o->note = bytes_text(&note);
        outage_begin(s, o->since_us);
    } else if (o->outcome == OUTCOME_UNTOUCHED && leader) {
        struct bytes note = {0};
        bytes_printf(&note, "writes continue: leader zoo%d has a quorum (", leader->member->id);
        put_votes(&note, s, server_reach(leader));
        bytes_printf(&note, ", %zu needed). Disconnected followers start an election %s", voters_needed(s), limit);
        o->note = bytes_text(&note);
    } else if (o->outcome == OUTCOME_UNTOUCHED) {
        o->note = xasprintf("writes continue: the leader is zoo%" PRId64
                            ", which was not started by pseudo-cluster. Disconnected followers start an election %s",
                            leader_id(s), limit);
    } else if (o->outcome == OUTCOME_PENDING) {
        o->note = xasprintf("the other servers detect the fault %s\nto see how they react: %s", limit,
                            op_advise_in(o, IN_NOTE, "watch"));
        outage_begin(s, o->since_us);
    } else {
        op_headline(o, "the other servers detect the fault %s and then start an election", limit);
        outage_begin(s, o->since_us);
    }
    free(limit);
}

/* If the leader that was cut off has its quorum again, the fault was too short for an election. */
static void warn_if_undetected(struct op *o)
{
    const struct server *leader = leader_now(o->supervisor);
    bool has_quorum = leader && server_reach(leader) >= voters_needed(o->supervisor);
    if (!has_quorum || leader->view.epoch != injecting(o)->epoch) return;

    char *limit = limit_text(o);
    char *reason =
        xasprintf("zoo%d is still the leader. Servers detect the fault %s. Let it last longer, or use a shorter --tick",
                  leader->member->id, limit);
    op_undetected(o, reason);
    free(reason);
    free(limit);
}

bool op_cut_done(struct op *o, int ways)
{
    if (!injecting(o)->begun) cut_begins(o, ways);
    if (o->outcome == OUTCOME_WRITE && !op_writes_known(o)) return false;
    warn_if_undetected(o);
    return true;
}

/* --- drop-links --- */

static bool begin_drop_links(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    if (!op_begin_running(o, request)) return false;
    if (s->n == 1) {
        op_refuse(o, EXIT_REFUSED, xstrdup("the cluster has only one server, so there are no links to other servers"));
        return false;
    }
    char *who = op_targets_text(o);
    o->messages.first = s->message_id + 1;
    for (size_t i = 0; i < s->n; i++)
        if (o->target[i]) server_message(&s->servers[i], OBJECT(control_message, (cmd, "links")));
    o->messages.last = s->message_id;
    op_headline(o, "connections reset between %s and the other servers; the servers can reconnect", who);
    free(who);
    return true;
}

/* All servers must serve again. Their status arrives after the events of the lost links. */
static bool links_done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (!messages_answered(s)) return false;
    if (!injecting(o)->begun) {
        o->status_id = ++s->status_id;
        for (size_t i = 0; i < s->n; i++) server_request_status(&s->servers[i], o->status_id);
    }
    injecting(o)->begun = true;
    for (size_t i = 0; i < s->n; i++)
        if (s->servers[i].state == SERVER_UP && s->servers[i].view.status_id < o->status_id) return false;
    if (!all_running_serve(s) || !has_leader(s) || outage_ends_soon(s)) return false;
    o->outcome = OUTCOME_DONE;
    return true;
}

const struct op_type net_ops[] = {{"drop-links", begin_drop_links, links_done, OP_INJECTING}, {0}};
