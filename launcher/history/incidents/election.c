/* Explains the result of an election: of the servers whose votes arrive in time, the one with the newest history wins.
 * Votes compare the epoch, then the zxid, then the id. */
#include "launcher/history/incidents/election.h"

#include <inttypes.h>

#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"

enum { SIDS = 256 };

/* The epoch and zxid that a server announces when it votes for itself, as each server does at first. */
struct position_in_election {
    bool stands, late; /* late: after the result */
    int64_t epoch, zxid;
};

/* The servers that the winner is compared with: all, those with its epoch, and those that also have its zxid. */
struct rivals {
    int all, same_epoch, same_zxid;
};

/* Returns a positive number if a has a newer history than b, 0 if they are equal. */
static int compare(const struct position_in_election *a, const struct position_in_election *b)
{
    if (a->epoch != b->epoch) return a->epoch > b->epoch ? 1 : -1;
    return a->zxid == b->zxid ? 0 : a->zxid > b->zxid ? 1 : -1;
}

/* Stores the position of each server in the incident's last election. A server that votes after the result has a
 * position, too, unless it already has the history of the new leader. */
static void find_positions(struct position_in_election all[SIDS], const struct incident *i,
                           const struct events_log *log)
{
    for (size_t k = i->first; k < i->end; k++) {
        const struct event_line *event = &log->events[k];
        if (event->sid < 0 || event->sid >= SIDS) continue;
        struct position_in_election *own = &all[event->sid];
        bool in_time = event->at_us <= i->marks[MARK_ELECTED];
        if (event->kind == TRACE_EXITED && in_time) own->stands = false;
        if (event->kind != TRACE_VOTE || FIELD_OR(event, TRACE_VOTE, leader, -1) != event->sid) continue;
        int64_t epoch = FIELD(event, TRACE_VOTE, epoch);
        if (in_time || (!own->stands && epoch < i->epoch))
            *own = (struct position_in_election){true, !in_time, epoch, FIELD(event, TRACE_VOTE, zxid)};
    }
}

/* Appends the criterion that decided: the epoch, the zxid, or the id. */
static void put_criterion(struct bytes *b, const struct position_in_election *winner, const struct rivals *n)
{
    uint64_t zxid = (uint64_t)winner->zxid;
    if (n->same_epoch == n->all) {
        bytes_printf(b, "zxid (0x%" PRIx64 ")", zxid);
        if (n->same_zxid) bytes_printf(b, " and, of the %d servers with that zxid, the highest id", n->same_zxid + 1);
        return;
    }
    bytes_printf(b, "epoch (%" PRId64 ")", winner->epoch);
    if (n->same_zxid)
        bytes_printf(b, ". In that epoch, %d servers have the highest zxid (0x%" PRIx64 "), and the highest id wins",
                     n->same_zxid + 1, zxid);
    else if (n->same_epoch)
        bytes_printf(b, ". Among the %d servers with that epoch, it has the highest zxid (0x%" PRIx64 ")",
                     n->same_epoch + 1, zxid);
}

int64_t logged_id(const struct events_log *log, int64_t sid)
{
    const json_t *pairs =
        log->n_events && log->events[0].kind == TRACE_LOGS ? FIELD(log->events[0].line, TRACE_LOGS, ids) : NULL;
    for (size_t i = 0; i < json_array_size(pairs); i++) {
        const json_t *pair = json_array_get(pairs, i);
        if (json_integer_value(json_array_get(pair, 0)) == sid) return json_integer_value(json_array_get(pair, 1));
    }
    return sid;
}

bool election_is_chosen(const struct incident *i, const struct events_log *log)
{
    const struct event_line *cause = &log->events[i->cause];
    if (cause->kind != TRACE_FAULT || i->leader_after == NO_SERVER) return false;
    return FIELD_OR(cause, TRACE_FAULT, successor, NO_SERVER) == i->leader_after;
}

bool election_reason(struct bytes *b, const struct incident *i, const struct events_log *log)
{
    struct position_in_election all[SIDS] = {{0}};
    int64_t winner = i->leader_after;
    if (!i->rounds || i->asked || winner < 0 || winner >= SIDS || !i->marks[MARK_ELECTED]) return false;
    if (election_is_chosen(i, log)) {
        bytes_printf(b, "zoo%" PRId64 " was elected: `stepdown --to` chose it", winner);
        return true;
    }

    find_positions(all, i, log);
    struct rivals n = {0};
    int late[SIDS]; /* servers whose votes would have changed the result */
    size_t n_late = 0;
    for (int id = 0; id < SIDS; id++) {
        if (id == winner || !all[id].stands) continue;
        int newer = compare(&all[id], &all[winner]);
        if (newer > 0 || (newer == 0 && logged_id(log, id) > logged_id(log, winner))) {
            late[n_late++] = (int)logged_id(log, id);
            continue;
        }
        if (all[id].late) continue;
        n.all++;
        n.same_epoch += all[id].epoch == all[winner].epoch;
        n.same_zxid += newer == 0;
    }

    /* The events show when a vote was sent, and not whether it was late, lost or discarded. */
    bool explained = all[winner].stands && n.all > 0;
    if (explained) {
        bytes_printf(b, "zoo%" PRId64 " was elected", logged_id(log, winner));
        if (n_late) {
            bytes_printf(b, " without the vote%s of ", plural(n_late));
            put_server_names(b, late, n_late);
        }
        bytes_printf(b, n_late ? ": among the remaining servers, it has the highest " : ": it has the highest ");
        put_criterion(b, &all[winner], &n);
    }
    return explained;
}
