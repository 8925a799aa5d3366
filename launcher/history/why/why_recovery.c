/* Explains what a fault during a recovery has left behind: known defects of Apache ZooKeeper, which
 * docs/reference/recovery.md lists, and the step at which a server has failed. */
#include <inttypes.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/faults/common/at_step.h"
#include "launcher/cluster/view.h"
#include "launcher/history/why/return.h"
#include "launcher/history/why/why.h"
#include "launcher/protocol/fields.h"

/* Returns the index of the server's last fault at a step, unless it has served since; otherwise SIZE_MAX. */
static size_t open_step(const struct why_scene *s, int64_t id)
{
    size_t step = why_last(s->log, TRACE_STEP, id, SIZE_MAX), served = why_last(s->log, TRACE_SERVING, id, SIZE_MAX);
    return served == SIZE_MAX || served < step ? step : SIZE_MAX;
}

static void add_step(struct why *w, const struct event_line *step, const char *introduction)
{
    const struct step_trap trap = at_step_of(step->line);
    why_add(w, "step", step->sid, step->at_us,
            xasprintf("%s%s at step %s: %s", introduction, step_fault_done(trap.fault), recovery_step_name(trap.step),
                      recovery_step_text(trap.step)));
}

void why_add_step(struct why *w, const struct why_scene *s, int64_t id)
{
    size_t at = open_step(s, id);
    if (at != SIZE_MAX) add_step(w, &s->log->events[at], "the server has not served since it was ");
}

static bool has_happened_after(const struct why_scene *s, enum trace_kind kind, int64_t id, size_t at)
{
    size_t last = why_last(s->log, kind, id, SIZE_MAX);
    return last != SIZE_MAX && last > at;
}

bool why_gone_at_step(struct why *w, const struct why_scene *s, const struct server_status *row)
{
    int64_t id = row->id;
    size_t at = open_step(s, id);
    if (at == SIZE_MAX || has_happened_after(s, TRACE_STARTED, id, at) || has_happened_after(s, TRACE_RESUMED, id, at))
        return false;
    enum step_fault fault = at_step_of(s->log->events[at].line).fault;
    if (fault == STRIKE_ISOLATE || row->state != (fault == STRIKE_PAUSE ? SERVER_PAUSED : SERVER_DOWN)) return false;
    add_step(w, &s->log->events[at], "");
    return true;
}

void why_init_limit(struct why *w, const struct why_scene *s, int64_t id)
{
    size_t begin = why_last(s->log, TRACE_STARTED, id, SIZE_MAX);
    if (begin == SIZE_MAX) begin = 0;

    /* Both ends of a connection can time out, so each attempt counts once. */
    int64_t failures = 0, since_us = 0;
    bool is_counted = false;
    for (size_t at = begin; at < s->log->n_events; at++) {
        const struct event_line *e = &s->log->events[at];
        if (e->sid == id && e->kind == TRACE_SERVING) failures = 0;
        if (e->sid == id && e->kind == TRACE_ELECTED) is_counted = false;

        bool is_dropped = e->kind == TRACE_LOST_LEARNER && FIELD(e, TRACE_LOST_LEARNER, peer) == id;
        bool has_left = e->kind == TRACE_LOST_LEADER && e->sid == id;
        if (is_counted || !(is_dropped || has_left)) continue;
        if (strcmp(FIELD(e, any_event, reason), reason_text(REASON_INIT_LIMIT)) != 0) continue;
        if (failures++ == 0) since_us = e->at_us;
        is_counted = true;
    }
    if (failures < 2) return;

    why_add(w, "init-limit", id, since_us,
            xasprintf("the synchronisation with the leader has exceeded initLimit %" PRId64
                      " times, and begins again each time",
                      failures));
    why_add_once(&w->advice, "a server must receive and store the leader's data within initLimit * tickTime. Raise "
                             "initLimit on all servers, or use a faster disk or network");
}

/* A server may lose its data only while the others are a quorum that has all acknowledged writes. */
static void suggest_copy(struct why *w, const struct why_scene *s, int64_t id)
{
    int64_t leader = s->cluster->leader;
    if (leader != NO_SERVER && leader != id) why_remedy(w, s, "lose-data zoo%" PRId64, id);
}

void why_add_epoch_behind(struct why *w, const struct why_scene *s, const struct server_status *row)
{
    int64_t id = row->id;
    why_add(w, "epoch-behind-log", id, why_time(s, why_last(s->log, TRACE_EXITED, id, SIZE_MAX)),
            xasprintf("the server cannot start, even with `restart`. It went down during a synchronisation: it had "
                      "stored the leader's history, but had not yet updated currentEpoch. Its log says: %s",
                      row->last_words));
    if (row->damage) return; /* the plan of a recovery has the remedy */

    why_add_once(&w->advice, "this is a defect of Apache ZooKeeper. Wait until the other servers have a leader. Then "
                             "delete the version-2 folders of this server, so that it copies the leader's data");
    suggest_copy(w, s, id);
}

/* A lost write does not heal, so this cause has no time limit. Only `reset` ends it. */
void why_add_replaced(struct why *w, const struct why_scene *s, int64_t id)
{
    size_t at = why_last(s->log, TRACE_APPLIED_REPLACED, id, SIZE_MAX);
    if (at == SIZE_MAX) return;
    for (size_t later = at; later < s->log->n_events; later++)
        if (strcmp(FIELD(&s->log->events[later], any_event, verb), "reset") == 0) return;

    const struct event_line *event = &s->log->events[at];
    why_add(w, "applied-replaced", id, why_time(s, at),
            xasprintf("its applied transactions had to be replaced with a snapshot, because zoo%" PRId64
                      " truncated its history from zxid %s to %s",
                      FIELD(event, TRACE_APPLIED_REPLACED, leader), FIELD_TEXT(event, TRACE_APPLIED_REPLACED, applied),
                      FIELD_TEXT(event, TRACE_APPLIED_REPLACED, zxid)));
    why_add_once(&w->advice, "acknowledged writes may be lost. The server first copies its data to damaged-N in its "
                             "dataDir. An Apache leader can send such a TRUNC without having lost a write");
}

void why_add_mismatch(struct why *w, const struct why_scene *s, const struct server_status *row)
{
    int64_t id = row->id;
    size_t mismatch = why_last(s->log, TRACE_DIGEST_MISMATCH, id, SIZE_MAX),
           served = why_last(s->log, TRACE_SERVING, id, SIZE_MAX);
    if (mismatch == SIZE_MAX || served == SIZE_MAX || mismatch < served || !server_has_role(row)) return;
    why_add(w, "data-differ", id, why_time(s, mismatch),
            xasprintf("the server serves clients, but a digest mismatch shows that its data differ from the leader's; "
                      "`diff %" PRId64 " leader` lists the znodes that differ",
                      id));
    why_add_once(&w->advice,
                 "in Apache ZooKeeper 3.9.3, a leader can send an incomplete DIFF (ZOOKEEPER-4925). The leader omits "
                 "transactions that it received in a DIFF while it was a follower. A restart does not repair the data");
    why_add_once(&w->advice, "run `diff` before you delete data with `lose-data`, because the leader itself may lack "
                             "acknowledged writes. This can happen after a crash during a synchronisation "
                             "(ZOOKEEPER-4643: Apache ZooKeeper 3.9.0, 3.9.1, and releases up to 3.8.4)");
    suggest_copy(w, s, id);
}
