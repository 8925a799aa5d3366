/* The request `follow`: servers record the way of one request of a client, in the stages of server/faults/follow.c.
 *
 *   {"cmd":"follow","path":"/orders","session":"0x100000f3a5d0000","reads":false,"kill_at":"propose","unsent":false}
 *
 * All fields are optional. The command receives {"recording":true} when the servers are ready, then the waypoints and
 * the events. {"focused":true} follows the waypoints that the servers had passed before the choice. The command ends
 * the recording by closing its connection. */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "control/crash_point.h"
#include "control/waypoint.h"
#include "launcher/cluster/members/kind.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/status.h"

/* A server that does not answer within this time does not delay the others. */
enum { ANSWER_WITHIN_US = 5 * 1000 * 1000 };

/* The state of the operation. */
struct following {
    enum { FOLLOW_RECORD, FOLLOW_CHOOSE, FOLLOW_WAIT, FOLLOW_FOCUS, FOLLOW_REPORT } stage;
    json_t *record;           /* the control message that starts a recording */
    pid_t pids[MEMBERS_MOST]; /* by index: the processes that have received it */
    struct server *killed;    /* --kill-at: the leader, which chooses the write; else NULL */
    int64_t session, cxid;    /* of the chosen request */
};

/* A server with an adapter has no recorder. */
static bool can_record(const struct server *v)
{
    return v->state == SERVER_UP && !member_kind(v->member->engine)->speak;
}

/* Sends a control message to all servers that record. Steals the reference. */
static void message_recorders(struct op *o, json_t *message)
{
    struct following *f = o->state;
    for (size_t i = 0; i < o->supervisor->n; i++) {
        struct server *v = &o->supervisor->servers[i];
        if (v->pid && v->pid == f->pids[i]) server_message(v, json_copy(message));
    }
    json_decref(message);
}

/* The control messages of server/faults/follow.c. */
struct follow_message {
    const char *cmd;
    json_t *path;
    int64_t session;
    bool reads;
    int64_t kill_at;
    bool unsent;
    int64_t cxid, since_us;
};

/* Starts the recording in the servers that have started since the last call. */
static void start_recorders(struct op *o)
{
    struct following *f = o->state;
    for (size_t i = 0; i < o->supervisor->n; i++) {
        struct server *v = &o->supervisor->servers[i];
        if (!can_record(v) || v->pid == f->pids[i]) continue;
        f->pids[i] = v->pid;
        server_message(v, json_copy(f->record));
        if (f->stage != FOLLOW_RECORD && !f->killed) server_message(v, OBJECT(follow_message, (cmd, "follow-choose")));
    }
}

static json_t *record_message(const json_t *request)
{
    return OBJECT(follow_message, (cmd, "follow-record"), (path, text_hex_json(FIELD(request, follow_request, path))),
                  (session, FIELD(request, follow_request, session)), (reads, FIELD(request, follow_request, reads)));
}

static bool begin_follow(struct op *o, const json_t *request)
{
    struct following *f = o->state;
    struct supervisor *s = o->supervisor;
    enum crash_point kill_at = crash_point_named(slice_str(FIELD(request, follow_request, kill_at)));
    struct server *killed = kill_at == CRASH_STEPS ? NULL : leader_now(s);
    if (kill_at != CRASH_STEPS && (!killed || !can_record(killed))) {
        op_refuse(o, EXIT_REFUSED, xstrdup("--kill-at needs a leader, and the leader must be a zkserver process"));
        return false;
    }
    /* A server has one recorder. */
    list_each_safe(l, &s->ops) {
        struct op *other = list_entry(l, struct op, link);
        if (other != o && other->verb == o->verb)
            op_refuse(other, EXIT_REFUSED,
                      xstrdup("stopped, because another `follow` command has started; only one can run at a time"));
    }
    f->record = record_message(request);
    f->killed = killed;
    if (killed) {
        json_t *message = json_copy(f->record);
        FIELD_SET(message, follow_message, kill_at, kill_at);
        FIELD_SET(message, follow_message, unsent, FIELD(request, follow_request, unsent));
        server_message(killed, message);
        f->pids[killed - s->servers] = killed->pid;
    }
    start_recorders(o);
    return true;
}

/* Reports to the command that the servers record and wait for a request. */
static void report_recording(struct op *o)
{
    struct following *f = o->state;
    f->stage = FOLLOW_WAIT;
    client_send(o->client, OBJECT(follow_progress, (recording, true)));
}

/* Begins the next stage when the servers have answered. The operation is never complete. */
static bool advance_follow(struct op *o)
{
    struct following *f = o->state;
    if (f->stage == FOLLOW_FOCUS && messages_answered(o->supervisor)) {
        f->stage = FOLLOW_REPORT;
        client_send(o->client, OBJECT(follow_progress, (focused, true)));
    }
    if (f->stage >= FOLLOW_FOCUS) return false;
    start_recorders(o);
    if (f->stage == FOLLOW_WAIT) return false;
    if (!messages_answered(o->supervisor) && !op_past(o, o->since_us + ANSWER_WITHIN_US)) return false;
    if (f->stage == FOLLOW_CHOOSE) {
        report_recording(o);
        return false;
    }
    f->stage = FOLLOW_CHOOSE;
    if (f->killed)
        server_message(f->killed, OBJECT(follow_message, (cmd, "follow-choose")));
    else
        message_recorders(o, OBJECT(follow_message, (cmd, "follow-choose")));
    supervisor_end_iteration_soon(o->supervisor);
    return false;
}

/* Passes the waypoints of the first chosen request to the command. */
static void take_waypoint(struct op *o, const json_t *answer)
{
    struct following *f = o->state;
    const char *name = field_string(answer, "waypoint");
    int64_t session = field_number(answer, "session", 0), cxid = field_number(answer, "cxid", 0);
    if (!*name || f->stage == FOLLOW_RECORD) return; /* a line for an earlier operation */
    if (strcmp(name, "chosen") == 0) {
        if (f->stage >= FOLLOW_FOCUS) return;

        /* A busy server chooses a request before the other servers have answered. */
        if (f->stage == FOLLOW_CHOOSE) report_recording(o);
        f->stage = FOLLOW_FOCUS;
        f->session = session;
        f->cxid = cxid;
        message_recorders(o, OBJECT(follow_message, (cmd, "follow-focus"), (session, session), (cxid, cxid),
                                    (since_us, field_number(answer, "since_us", 0))));
    }
    if (session == f->session && cxid == f->cxid) client_send(o->client, json_deep_copy(answer));
}

static void end_follow(struct op *o)
{
    struct following *f = o->state;
    message_recorders(o, OBJECT(follow_message, (cmd, "follow-end")));
    json_decref(f->record);
}

const struct op_type follow_ops[] = {{"follow", begin_follow, advance_follow, .drop = end_follow,
                                      .state_size = sizeof(struct following), .on_answer = take_waypoint},
                                     {0}};
