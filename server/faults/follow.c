/* Records the way of one request through this server, for `pseudo-cluster follow`. The core is not involved: the
 * waypoints are derived from its events and updates. The recorder puts itself between the stepper and its callback, so
 * a server that does not record executes none of this code.
 *
 * A proposal can arrive before the message that names the request. Therefore there are three stages:
 *
 *   record   The server keeps the waypoints of all requests in a ring.
 *   choose   The server reports the next request that matches the filter as "chosen".
 *   focus    The supervisor names the first chosen request. The server reports its waypoints, past and future. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "control/event_fields.h"
#include "control/request_trace.h"
#include "control/waypoint.h"
#include "control/write_brief.h"
#include "faults/messages.h"
#include "wire/client_records.h"
#include "wire/proto.h"
#include "wire/txn_records.h"

/* The ring lasts for about 15,000 writes. The focus follows the choice within milliseconds. */
enum { RING_SIZE = 1 << 17 };

/* DURABLE, ACK, APPLIED and REPLY cover all requests up to their ticket, zxid or cxid. */
struct waypoint {
    int64_t at_us, session, zxid;
    int64_t link;    /* REQUEST, REPLY, CLOSED: the client's connection. FORWARDED, ACK: the sid of the learner. */
    uint64_t ticket; /* PROPOSAL, DURABLE */
    int32_t cxid;
    int16_t error;  /* PROPOSAL: the code of a transaction that rejects the request, or 0 */
    int16_t leader; /* REQUEST: the sid of the leader of this server, or -1 */
    uint8_t kind;   /* enum waypoint_kind */
};

/* The request that is followed. */
struct focus {
    int64_t session; /* 0: none */
    int32_t cxid;
    int64_t connection, zxid;
    uint64_t ticket;
    bool passed[WAYPOINT_KINDS];
    bool acked[256]; /* by sid */
};

struct recorder {
    struct messages *of;
    /* The callback of the stepper that the recorder has replaced. */
    void (*stepped)(void *arg, const struct event *e, const struct update *u);
    void *arg;
    /* The filter. */
    struct bytes path; /* empty: any */
    int64_t session;   /* 0: any */
    bool reads;        /* it matches reads and syncs instead of writes */
    bool choosing;
    enum crash_point kill_at;
    bool unsent; /* the crash at `propose` comes before the proposal is sent or logged */
    bool kills;  /* the recorder has set the crash point */
    /* The part of the update that earlier steps have added. */
    uint64_t update;
    size_t n_disk, n_links, n_events;
    int64_t applied;
    struct focus focus;
    struct waypoint *ring;
    size_t n; /* number of all waypoints that were added to the ring */
};

/* --- reporting --- */

/* Returns whether a waypoint is a new one of the request. */
static bool focus_matches(const struct focus *f, const struct waypoint *w)
{
    bool named = w->session == f->session && w->cxid == f->cxid;
    bool waits = f->passed[WAYPOINT_REQUEST] && !f->passed[WAYPOINT_REPLY] && !f->passed[WAYPOINT_CLOSED];
    bool logged = f->passed[WAYPOINT_PROPOSAL];
    if (f->passed[WAYPOINT_STOPPED] && w->kind != WAYPOINT_DURABLE) return false;
    if (f->passed[w->kind] && w->kind != WAYPOINT_ACK) return false;
    switch (w->kind) {
    case WAYPOINT_DURABLE: return logged && w->ticket >= f->ticket;
    case WAYPOINT_ACK: return logged && w->zxid >= f->zxid && !f->acked[(uint8_t)w->link];
    case WAYPOINT_APPLIED: return f->zxid != 0 && w->zxid >= f->zxid;
    case WAYPOINT_REPLY: return waits && w->link == f->connection && w->cxid >= f->cxid;
    case WAYPOINT_CLOSED: return waits && w->link == f->connection;
    case WAYPOINT_STOPPED: return logged || f->passed[WAYPOINT_REQUEST] || f->passed[WAYPOINT_FORWARDED];
    default: return named;
    }
}

/* Begins a line for the supervisor. It is an answer, because the event log does not store answers. */
static struct json_writer *report_begin(struct recorder *r, const char *name, int64_t at_us)
{
    struct json_writer *line = control_begin(r->of->control, TRACE_ANSWER);
    FIELD_PUT(line, waypoint_line, waypoint, name);
    FIELD_PUT(line, waypoint_line, at_us, at_us);
    FIELD_PUT(line, waypoint_line, session, r->focus.session);
    FIELD_PUT(line, waypoint_line, cxid, r->focus.cxid);
    return line;
}

static void focus_report(struct recorder *r, const struct waypoint *w)
{
    struct focus *f = &r->focus;
    if (!focus_matches(f, w)) return;
    f->passed[w->kind] = true;
    if (w->kind == WAYPOINT_REQUEST) f->connection = w->link;
    if (w->kind == WAYPOINT_FORWARDED || w->kind == WAYPOINT_PROPOSAL || w->kind == WAYPOINT_REQUEST) f->zxid = w->zxid;
    if (w->kind == WAYPOINT_PROPOSAL) f->ticket = w->ticket;
    if (w->kind == WAYPOINT_ACK) f->acked[(uint8_t)w->link] = true;
    struct json_writer *line = report_begin(r, waypoint_name(w->kind), w->at_us);
    if (f->zxid != 0) FIELD_PUT(line, waypoint_line, zxid, f->zxid);
    if (w->kind == WAYPOINT_FORWARDED || w->kind == WAYPOINT_ACK) FIELD_PUT(line, waypoint_line, peer, w->link);
    if (w->kind == WAYPOINT_REQUEST && w->leader >= 0) FIELD_PUT(line, waypoint_line, leader, w->leader);
    if (w->error) FIELD_PUT(line, waypoint_line, code, w->error);
    control_end(line);
}

/* Follows this request from now on, and reports its waypoints in the ring from since_us on. */
static void focus_set(struct recorder *r, int64_t session, int32_t cxid, int64_t since_us)
{
    r->choosing = false;
    if (r->focus.session == session && r->focus.cxid == cxid) return;
    r->focus = (struct focus){.session = session, .cxid = cxid};
    for (size_t i = r->n > RING_SIZE ? r->n - RING_SIZE : 0; i < r->n; i++)
        if (r->ring[i % RING_SIZE].at_us >= since_us) focus_report(r, &r->ring[i % RING_SIZE]);
}

static void waypoint_add(struct recorder *r, struct waypoint w)
{
    r->ring[r->n++ % RING_SIZE] = w;
    if (r->focus.session) focus_report(r, &w);
}

/* --- choosing --- */

static bool is_below_filter(const struct recorder *r, struct slice path)
{
    struct slice top = bytes_slice(&r->path);
    return top.len <= 1 || path_is_in_subtree(path, top);
}

static bool filter_matches(const struct recorder *r, int64_t session, struct slice path)
{
    return r->choosing && (!r->session || session == r->session) && is_below_filter(r, path);
}

/* Returns the path of a request. For a multi, it prefers an operation that matches the filter. */
static struct slice filtered_path(const struct recorder *r, struct slice frame)
{
    struct slice path = request_path(frame);
    struct request_part part;
    if (!r->choosing || is_below_filter(r, path)) return path;
    for (struct request_parts parts = request_parts(frame); request_part_next(&parts, &part);)
        if (is_below_filter(r, part.path)) return part.path;
    return path;
}

/* The same for a transaction. Each operation of a multi, except an error, begins with its path. */
static struct slice filtered_txn_path(const struct recorder *r, struct slice txn)
{
    struct cursor c = cursor_slice(txn);
    struct txn_header h;
    struct multi_txn multi;
    if (!txn_header_get(&c, &h) || h.type != OP_MULTI || !multi_txn_get(&c, &multi)) return txn_path(txn);
    struct cursor each = vector_elements(multi.txns);
    for (int32_t i = 0; i < multi.txns.count; i++) {
        struct slice body, path;
        int32_t type = cursor_i32(&each);
        jute_get_buffer(&each, &body);
        struct cursor one = cursor_slice(body);
        jute_get_string(&one, &path);
        if (type != OP_ERROR && !each.bad && !one.bad && is_below_filter(r, path)) return path;
    }
    return txn_path(txn);
}

/* Offers a request to the supervisor, and follows it until the supervisor names another one. */
static void request_choose(struct recorder *r, const struct waypoint *w, int32_t type, struct slice path)
{
    int64_t since_us = w->kind == WAYPOINT_REQUEST ? w->at_us : 0;
    struct json_writer *line = control_begin(r->of->control, TRACE_ANSWER);
    FIELD_PUT(line, waypoint_line, waypoint, "chosen");
    FIELD_PUT(line, waypoint_line, since_us, since_us);
    FIELD_PUT(line, waypoint_line, session, w->session);
    FIELD_PUT(line, waypoint_line, cxid, w->cxid);
    FIELD_PUT(line, waypoint_line, type, opcode_name(type));
    FIELD_PUT(line, waypoint_line, writes, !r->reads);
    if (path.len > 0) brief_put_path(line, path);
    control_end(line);
    focus_set(r, w->session, w->cxid, since_us);
}

/* --- the waypoints in events and updates --- */

/* Returns the last proposal that a request has to wait for in the leader, or 0. Only a sync waits. */
static int64_t sync_target(const struct recorder *r, int32_t type)
{
    struct core_status now;
    if (type != OP_SYNC) return 0;
    core_status(r->of->core, &now);
    return now.state == PEER_LEADING && now.logged > now.zxid ? now.logged : 0;
}

static void observe_client(struct recorder *r, const struct event *e)
{
    struct core_client_status client;
    struct core_status now;
    struct cursor c = cursor_slice(e->frame);
    struct request_header h;
    struct slice path = filtered_path(r, e->frame);
    bool writes = request_writes(e->frame);
    if (!writes && slice_is_null(path)) return;
    if (!core_client_status(r->of->core, e->id, &client) || !client.session || !request_header_get(&c, &h)) return;
    core_status(r->of->core, &now);
    struct waypoint w = {.kind = WAYPOINT_REQUEST,
                         .leader = (int16_t)(now.standalone ? -1 : now.leader),
                         .at_us = e->now_us,
                         .session = client.session,
                         .cxid = h.xid,
                         .link = e->id,
                         .zxid = sync_target(r, h.type)};
    waypoint_add(r, w);
    if (writes != r->reads && !r->kill_at && filter_matches(r, w.session, path)) request_choose(r, &w, h.type, path);
}

static void observe_learner(struct recorder *r, const struct event *e)
{
    struct cursor c = cursor_slice(e->frame);
    struct quorum_packet q;
    struct waypoint w = {.at_us = e->now_us, .link = net_learner(r->of->net, e->id)};
    if (!quorum_packet_get(&c, &q)) return;
    if (q.type == PKT_ACK) {
        w.kind = WAYPOINT_ACK;
        w.zxid = q.zxid;
        waypoint_add(r, w);
    } else if (q.type == PKT_REQUEST) {
        struct cursor data = cursor_slice(q.data);
        w.kind = WAYPOINT_FORWARDED;
        w.session = cursor_i64(&data);
        w.cxid = cursor_i32(&data);
        w.zxid = sync_target(r, cursor_i32(&data));
        if (!data.bad) waypoint_add(r, w);
    }
}

static void observe_append(struct recorder *r, int64_t at_us, const struct disk_op *op)
{
    struct slice txn = buf_slice(op->record);
    struct cursor c = cursor_slice(txn);
    struct txn_header h;
    struct crash *crash = &r->of->crash;
    if (!txn_header_get(&c, &h)) return;
    struct waypoint w = {.kind = WAYPOINT_PROPOSAL,
                         .at_us = at_us,
                         .session = h.session,
                         .cxid = h.cxid,
                         .zxid = op->zxid,
                         .ticket = op->ticket,
                         .error = (int16_t)(h.type == OP_ERROR ? cursor_i32(&c) : 0)};
    waypoint_add(r, w);
    /* A leader with a crash point cannot wait for the focus. Errors and sessions have negative types. */
    bool crashes = r->kill_at || crash->step != CRASH_NONE;
    if (!crashes || r->reads || h.type <= 0 || !filter_matches(r, h.session, filtered_txn_path(r, txn))) return;
    request_choose(r, &w, h.type, filtered_txn_path(r, txn));
    if (!r->kill_at) return;
    crash->step = r->kill_at;
    crash->zxid = op->zxid;
    r->kills = true;
    if (r->unsent) crash_done(crash);
}

static void observe_replies(struct recorder *r, int64_t at_us, const struct update *u)
{
    const struct crash *crash = &r->of->crash;
    if (crash->zxid != 0 && r->applied >= crash->zxid) return; /* the server ends before it sends them */
    for (size_t i = 0; i < u->n_outputs; i++) {
        struct core_client_status client;
        int64_t id = u->outputs[i].id;
        if (u->outputs[i].kind != LINK_CLIENT || !core_client_status(r->of->core, id, &client)) continue;
        if (client.last_answer_us != at_us) continue;
        waypoint_add(r,
                     (struct waypoint){.kind = WAYPOINT_REPLY, .at_us = at_us, .link = id, .cxid = client.last_cxid});
    }
}

static void observe_event(struct recorder *r, const struct event *e)
{
    if (e->type == EV_LINK_FRAME && e->kind == LINK_CLIENT)
        observe_client(r, e);
    else if (e->type == EV_LINK_FRAME && e->kind == LINK_LEARNER)
        observe_learner(r, e);
    else if (e->type == EV_LINK_DOWN && e->kind == LINK_CLIENT)
        waypoint_add(r, (struct waypoint){.kind = WAYPOINT_CLOSED, .at_us = e->now_us, .link = e->id});
    else if (e->type == EV_PERSISTED)
        waypoint_add(r, (struct waypoint){.kind = WAYPOINT_DURABLE, .at_us = e->now_us, .ticket = e->ticket});
}

static void observe_update(struct recorder *r, int64_t at_us, const struct update *u)
{
    if (u->number != r->update) r->n_disk = r->n_links = r->n_events = 0;
    r->update = u->number;
    for (; r->n_disk < u->n_disk; r->n_disk++)
        if (u->disk[r->n_disk].type == DISK_APPEND) observe_append(r, at_us, &u->disk[r->n_disk]);
    for (; r->n_events < u->n_events; r->n_events++)
        if (u->events[r->n_events].kind == TRACE_NOT_SERVING)
            waypoint_add(r, (struct waypoint){.kind = WAYPOINT_STOPPED, .at_us = at_us});
    if (zab_zxid(core_zab(r->of->core)) != r->applied) {
        r->applied = zab_zxid(core_zab(r->of->core));
        waypoint_add(r, (struct waypoint){.kind = WAYPOINT_APPLIED, .at_us = at_us, .zxid = r->applied});
    }
    observe_replies(r, at_us, u);
    for (; r->n_links < u->n_links; r->n_links++) {
        const struct link_op *op = &u->links[r->n_links];
        if (op->type == LINK_CLOSE && op->kind == LINK_CLIENT)
            waypoint_add(r, (struct waypoint){.kind = WAYPOINT_CLOSED, .at_us = at_us, .link = op->id});
    }
}

static void recorder_stepped(void *arg, const struct event *e, const struct update *u)
{
    struct recorder *r = arg;
    observe_event(r, e);
    observe_update(r, e->now_us, u);
    r->stepped(r->arg, e, u);
}

/* --- control messages --- */

void recorder_end(struct messages *o)
{
    struct recorder *r = o->recorder;
    if (!r) return;
    o->stepper->stepped = r->stepped;
    o->stepper->arg = r->arg;
    if (r->kills) {
        o->crash.step = CRASH_NONE;
        o->crash.zxid = 0;
    }
    bytes_free(&r->path);
    free(r->ring);
    free(r);
    o->recorder = NULL;
}

/* {"cmd":"follow-record","path":"2f61","session":0,"reads":false,"kill_at":0,"unsent":false,"id":7}
 * kill_at: an enum crash_point, at which this server ends in the first matching write that it proposes. unsent: it
 * ends before it carries out the update with that proposal. */
static void take_record(struct messages *o, struct slice line)
{
    recorder_end(o);
    struct recorder *r = o->recorder = xcalloc(1, sizeof *r);
    *r = (struct recorder){.of = o,
                           .stepped = o->stepper->stepped,
                           .arg = o->stepper->arg,
                           .session = message_number(line, "session", 0),
                           .reads = message_says(line, "reads", SLICE_OF("true")),
                           .kill_at = (enum crash_point)message_number(line, "kill_at", CRASH_NONE),
                           .unsent = message_says(line, "unsent", SLICE_OF("true")),
                           .applied = zab_zxid(core_zab(o->core)),
                           .ring = xmalloc(RING_SIZE * sizeof *r->ring)};
    message_hex(line, "path", &r->path);
    o->stepper->stepped = recorder_stepped;
    o->stepper->arg = r;
    message_done(o, line);
}

/* {"cmd":"follow-choose","id":8} */
static void take_choose(struct messages *o, struct slice line)
{
    if (o->recorder) o->recorder->choosing = true;
    message_done(o, line);
}

/* {"cmd":"follow-focus","session":72057594037927937,"cxid":4,"since_us":0,"id":9} */
static void take_focus(struct messages *o, struct slice line)
{
    if (o->recorder)
        focus_set(o->recorder, message_number(line, "session", 0), (int32_t)message_number(line, "cxid", 0),
                  message_number(line, "since_us", 0));
    message_done(o, line);
}

/* {"cmd":"follow-end","id":10} */
static void take_end(struct messages *o, struct slice line)
{
    recorder_end(o);
    message_done(o, line);
}

const struct message follow_messages[] = {{"follow-record", take_record, false},
                                          {"follow-choose", take_choose, false},
                                          {"follow-focus", take_focus, false},
                                          {"follow-end", take_end, false},
                                          {0}};
