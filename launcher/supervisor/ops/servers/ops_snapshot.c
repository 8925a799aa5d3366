/* The request `snapshot`.
 *
 * A server applies a write before it acknowledges it, but the other servers may apply it later. So the operation first
 * asks the serving servers for their zxids. Each target then writes a snapshot that reaches the highest one. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "control/snapshot_fields.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"
#include "os/clock.h"

/* The pause before a server that could not begin its snapshot is asked again. */
enum { ASK_AGAIN_US = 20 * 1000 };

enum snapshot_phase { SNAPSHOT_DUE, SNAPSHOT_REQUESTED, SNAPSHOT_WRITING, SNAPSHOT_WRITTEN };

struct snapshot_target {
    enum snapshot_phase phase;
    int64_t message;      /* the id of the last control message */
    int64_t zxid, znodes; /* from SNAPSHOT_WRITING on */
};

struct snapshotting {
    const struct server *leader;
    int64_t needed; /* the zxid that each snapshot must reach; -1 until the servers have reported theirs */
    int64_t ask_us; /* the earliest time for the next control messages */
    struct snapshot_target targets[MEMBERS_MOST]; /* by index */
};

/* The further field of the last line, and its elements. */
struct snapshot_result {
    json_t *snapshots;
};
struct written_snapshot {
    int64_t id;
    struct hex zxid;
    int64_t znodes;
};

static struct snapshotting *snapshotting(const struct op *o)
{
    return o->state;
}

static struct snapshot_target *target_of(const struct op *o, const struct server *v)
{
    return &snapshotting(o)->targets[server_index(v)];
}

/* A fault of the client connections does not prevent a snapshot, so this differs from server_serves(). */
static bool is_serving(const struct server *v)
{
    return v->state == SERVER_UP && v->view.serving;
}

/* --- begin --- */

/* Returns why the server cannot write a snapshot, which the caller frees. Returns NULL if it can. */
static char *obstacle_text(struct op *o, const struct server *v)
{
    int id = v->member->id;
    const char *fault;
    if (member_kind(v->member->engine)->is_jvm)
        return xasprintf("zoo%d runs Apache ZooKeeper; select only servers that run zkserver, or set a small snapCount",
                         id);
    if (fault_fatal(v->of->faults.faults[server_index(v)], &fault))
        return xasprintf("zoo%d cannot write a snapshot, because %s; remove the fault: %s", id, fault,
                         op_advise(o, "heal %d", id));
    if (is_serving(v)) return NULL;

    const char *state = v->state == SERVER_UP ? "not serving" : server_state_word(v);
    return xasprintf("zoo%d is %s, and only a serving server can write a snapshot; find out why: %s", id, state,
                     op_advise(o, "why zoo%d", id));
}

static bool begin_snapshot(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    const struct server *leader = leader_now(s);
    if (!has_leader(s))
        return op_refuse(
            o, EXIT_REFUSED,
            xasprintf("a snapshot needs a leader, and there is none; find out why: %s", op_advise(o, "why")));
    if (!leader)
        return op_refuse(o, EXIT_REFUSED,
                         xstrdup("the leader was not started by pseudo-cluster, so its last write is unknown"));

    char *why = NULL;
    bool serving[MEMBERS_MOST] = {false};
    for (size_t i = 0; i < s->n; i++) serving[i] = is_serving(&s->servers[i]);
    int exit_code = op_choose_among(o, FIELD_OR(request, target_request, target, "all"), serving, &why);
    if (exit_code) return op_refuse(o, exit_code, why);

    targets_each(v, o) {
        why = obstacle_text(o, v);
        if (why) return op_refuse(o, EXIT_REFUSED, why);
    }

    *snapshotting(o) = (struct snapshotting){.leader = leader, .needed = -1};
    o->status_id = ++s->status_id;
    for (size_t i = 0; i < s->n; i++)
        if (serving[i]) server_request_status(&s->servers[i], o->status_id);
    return true;
}

/* --- answers and events --- */

static void take_answer(struct op *o, const json_t *answer)
{
    targets_each(v, o) {
        struct snapshot_target *t = target_of(o, v);
        if (t->phase != SNAPSHOT_REQUESTED || t->message != FIELD(answer, TRACE_ANSWER, id)) continue;

        t->phase = FIELD_HAS(answer, snapshot_answer, zxid) ? SNAPSHOT_WRITING : SNAPSHOT_DUE;
        t->zxid = FIELD(answer, snapshot_answer, zxid);
        t->znodes = FIELD(answer, snapshot_answer, znodes);
    }
}

static void take_event(struct op *o, const struct event_line *event)
{
    const struct server *v = server_by_id(o->supervisor, event->sid);
    struct snapshot_target *t = v ? target_of(o, v) : NULL;
    if (!t || t->phase != SNAPSHOT_WRITING) return;

    if (event->kind == TRACE_SNAPSHOT && t->zxid == FIELD(event, TRACE_SNAPSHOT, zxid)) t->phase = SNAPSHOT_WRITTEN;
    if (event->kind == TRACE_EXITING && !o->error)
        o->error = xasprintf("zoo%d exited during its snapshot: %s", v->member->id, FIELD(event, TRACE_EXITING, text));
}

/* --- the result --- */

/* Appends one line for each group of targets whose snapshots have the same zxid. */
static void put_snapshots(struct bytes *b, const struct op *o)
{
    bool is_listed[MEMBERS_MOST] = {false};
    targets_each(first, o) {
        if (is_listed[server_index(first)]) continue;

        const struct snapshot_target *t = target_of(o, first);
        int ids[MEMBERS_MOST];
        size_t n = 0;
        targets_each(v, o) {
            if (target_of(o, v)->zxid != t->zxid || target_of(o, v)->znodes != t->znodes) continue;
            is_listed[server_index(v)] = true;
            ids[n++] = v->member->id;
        }

        if (b->len > 0) bytes_u8(b, '\n');
        put_server_names(b, ids, n);
        bytes_printf(b, " wrote a snapshot at zxid 0x%" PRIx64 ", %" PRId64 " znodes", (uint64_t)t->zxid, t->znodes);
    }
}

static void report_snapshots(struct op *o)
{
    json_t *snapshots = json_array();
    targets_each(v, o) {
        const struct snapshot_target *t = target_of(o, v);
        json_array_append_new(snapshots,
                              OBJECT(written_snapshot, (id, v->member->id), (zxid, t->zxid), (znodes, t->znodes)));
    }
    FIELD_SET(o->fields, snapshot_result, snapshots, snapshots);

    struct bytes note = {0};
    put_snapshots(&note, o);
    o->note = bytes_text(&note);
    o->outcome = OUTCOME_DONE;
}

/* --- waiting --- */

static bool has_served_throughout(const struct op *o, const struct server *v)
{
    return is_serving(v) && v->view.served_us <= o->since_us;
}

/* Returns the highest zxid of the servers that were asked, or -1 while an answer is missing. */
static int64_t highest_zxid(const struct op *o)
{
    int64_t highest = 0;
    for (size_t i = 0; i < o->supervisor->n; i++) {
        const struct server *v = &o->supervisor->servers[i];
        if (!has_served_throughout(o, v)) continue;
        if (v->view.status_id < o->status_id) return -1;
        if (v->view.zxid > highest) highest = v->view.zxid;
    }
    return highest;
}

/* Returns a server that the operation still needs, but that has stopped serving. Returns NULL if there is none. */
static const struct server *lost_server(const struct op *o)
{
    const struct snapshotting *state = snapshotting(o);
    if (state->needed < 0 && !has_served_throughout(o, state->leader)) return state->leader;

    targets_each(v, o) {
        if (target_of(o, v)->phase != SNAPSHOT_WRITTEN && !has_served_throughout(o, v)) return v;
    }
    return NULL;
}

static void request_due_snapshots(struct op *o)
{
    struct snapshotting *state = snapshotting(o);
    int64_t ask_us = state->ask_us;
    targets_each(v, o) {
        struct snapshot_target *t = target_of(o, v);
        if (t->phase != SNAPSHOT_DUE || !op_past(o, ask_us)) continue;

        t->message = server_message(v, OBJECT(snapshot_message, (cmd, "snapshot"), (zxid, state->needed)));
        t->phase = SNAPSHOT_REQUESTED;
        state->ask_us = clock_us() + ASK_AGAIN_US;
    }
}

static const struct server *first_unwritten(const struct op *o)
{
    targets_each(v, o) {
        if (target_of(o, v)->phase != SNAPSHOT_WRITTEN) return v;
    }
    return NULL;
}

static bool snapshot_done(struct op *o)
{
    const struct server *lost = lost_server(o);
    if (lost && !o->error)
        o->error = xasprintf("zoo%d stopped serving before the snapshot was complete; find out why: %s",
                             lost->member->id, op_advise(o, "timeline"));
    if (o->error) {
        o->exit_code = EXIT_FAILED;
        return true;
    }

    struct snapshotting *state = snapshotting(o);
    if (state->needed < 0) state->needed = highest_zxid(o);
    if (state->needed < 0) return false;

    request_due_snapshots(o);
    if (first_unwritten(o)) return false;

    report_snapshots(o);
    return true;
}

static char *snapshot_missing(const struct op *o)
{
    const struct server *v = first_unwritten(o);
    int64_t needed = snapshotting(o)->needed;
    if (!v) return NULL;
    if (needed < 0) return xstrdup("a server has not reported its last zxid");
    if (target_of(o, v)->phase == SNAPSHOT_WRITING) return xasprintf("zoo%d is writing its snapshot", v->member->id);
    return xasprintf("zoo%d has not applied zxid 0x%" PRIx64 " yet, or is writing an older snapshot", v->member->id,
                     (uint64_t)needed);
}

const struct op_type snapshot_ops[] = {{"snapshot", begin_snapshot, snapshot_done, .flags = VERB_REPORT,
                                        .state_size = sizeof(struct snapshotting), .on_event = take_event,
                                        .on_answer = take_answer, .missing = snapshot_missing},
                                       {0}};
