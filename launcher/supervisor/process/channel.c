/* Receives events from servers and updates the supervisor's state. */
#include <event2/buffer.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "control/exit_code.h"
#include "launcher/cluster/changes/reconfig.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/jobs.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/starts.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"

/* Processes the last event of a server that exits because of a control message. Records a crash at a step of a write;
 * an immediate one has been recorded before. */
static void take_last_words(struct server *v, const json_t *event)
{
    const char *at = FIELD(event, TRACE_DYING, at);
    bool powerless = FIELD(event, TRACE_DYING, power_loss);
    if (leader_now(v->of) == v) outage_begin(v->of, FIELD(event, any_event, t));
    if (strcmp(at, "now") != 0) {
        char *how = xasprintf("%s, at %s of %s", powerless ? "a loss of power" : "SIGKILL", at,
                              FIELD_TEXT(event, TRACE_DYING, zxid));
        SEND_EVENT(v->of, TRACE_KILLED, FIELD(event, any_event, t), v->member->id, (signal, how),
                   (role, role_name(v->view.role)), (pid, v->pid));
        free(how);
    }
    server_report(v, SUPERVISE_DYING);
}

/* Processes a clean shutdown that the supervisor has not requested, for example after `zkserver stop`. */
static void take_outside_stop(struct server *v, int64_t at_us)
{
    bool led = leader_now(v->of) == v;
    server_report(v, SUPERVISE_QUITS);
    if (led) outage_begin(v->of, at_us);
    SEND_EVENT(v->of, TRACE_STOPPED, at_us, v->member->id, (signal, "a signal of another program"),
               (role, role_name(v->view.role)), (pid, v->pid), (outside, true));
}

/* Processes the event that a server cannot be reached. */
static void take_loss(struct server *v, json_t *event)
{
    FIELD_SET(event, TRACE_UNREACHABLE, role, role_name(v->view.role));
    view_reset(&v->view);
    free(v->last_words);
    v->last_words = xstrdup(FIELD(event, any_event, reason));
    server_report(v, SUPERVISE_LOST);
}

/* Processes a new list of members, whatever caused the change. If the list does not contain the leader, there will be
 * another one. */
static void take_members(struct server *v, const struct event_line *event)
{
    struct supervisor *s = v->of;
    char *why = NULL;
    int64_t version = (int64_t)strtoull(FIELD_TEXT(event, TRACE_RECONFIGURED, version), NULL, 16),
            leader = FIELD(event, TRACE_RECONFIGURED, leader);
    const struct server *led = leader_now(s);
    v->members_version = version;
    if (version <= s->members_version) return;
    if (members_follow(s->cluster, (size_t)(v - s->servers), version, &s->ports, &why))
        s->members_version = version;
    else
        fprintf(stderr, "cannot read the new membership of zoo%d: %s\n", v->member->id, why);
    free(why);
    bool names_leader = leader > 0 || server_by_id(s, leader);
    if (names_leader && led && led->member->id != leader) outage_begin(s, event->at_us);
}

/* A warning after the start is about the server's data, which any command may have caused to be replaced. */
static void take_warning(struct server *v, const char *text)
{
    if (v->view.ready)
        starts_notify_all(v->of, xasprintf("warning: zoo%d: %s", v->member->id, text));
    else
        start_take_warning(v, text);
}

/* Updates the supervisor's state for some kinds of events. The server's own state (view.h) has been updated before. */
static void take_event(struct server *v, const struct event_line *event)
{
    struct supervisor *s = v->of;
    switch (event->kind) {
    case TRACE_READY:
        if (v->state == SERVER_UP) faults_resend(v); /* it has restored a snapshot */
        server_report(v, SUPERVISE_READY);
        start_succeeded(v);
        relays_watch(&s->relays, (size_t)(v - s->servers), true);
        break;
    case TRACE_REACHABLE: server_report(v, SUPERVISE_READY); break;
    case TRACE_UNREACHABLE: take_loss(v, event->line); break;
    case TRACE_DYING: take_last_words(v, event->line); break;
    case TRACE_WARNING: take_warning(v, FIELD(event, TRACE_WARNING, text)); break;
    case TRACE_LOAD_FAILED: data_health_take_report(v, event->line); break;
    case TRACE_EXITING:
        if (FIELD_OR(event, TRACE_EXITING, exit, -1) == EXIT_FINISHED && supervise_running(v->state))
            take_outside_stop(v, event->at_us);
        if (!*FIELD(event, TRACE_EXITING, text)) break;
        free(v->last_words);
        v->last_words = xstrdup(FIELD(event, TRACE_EXITING, text));
        break;
    case TRACE_SERVING: setting_map_free(&v->undo); break;
    case TRACE_RECONFIGURED: take_members(v, event); break;
    case TRACE_FIRST_WRITE: outage_take_write(s, event->at_us); break;
    case TRACE_LOST_QUORUM:
        /* A former leader that was paused reports this late, when there is already a new leader. */
        if (leader_now(s) == v) outage_begin(s, event->at_us);
        break;
    default: break;
    }
}

static void take_line(struct server *v, const char *text, size_t len)
{
    struct supervisor *s = v->of;
    const struct server *led = leader_now(s);
    json_t *line = json_loadb(text, len, 0, NULL);
    if (!*FIELD(line, any_event, fact)) {
        fprintf(stderr, "zoo%d sent an invalid event: %.*s\n", v->member->id, (int)len, text);
        json_decref(line);
        return;
    }
    event_set_sid(line, v->member->id);
    const struct event_line event = event_line_of(line);
    view_take(&v->view, &event, v->member->standalone);
    if (event.kind == TRACE_STATUS) last_writes_take(v, FIELD(line, TRACE_STATUS, writes));
    take_event(v, &event);
    if (s->cluster->attached && led && leader_now(s) != led) outage_leader_replaced(s, event.at_us);
    supervisor_end_iteration_soon(s);
    if (event.kind == TRACE_ANSWER)
        s->hooks->on_answer(s, line);
    else if (event.kind != TRACE_STATUS && event.kind != TRACE_WARNING) /* these are not recorded as events */
        tell(s, &event);
    if (event.kind == TRACE_STEP) s->hooks->on_step(v, &event);
    json_decref(line);
}

static void on_lines(struct bufferevent *channel, void *arg)
{
    enum { ANSWER_MOST = 4 << 20 }; /* enough for the list of 100,000 sessions */
    struct server *v = arg;
    struct evbuffer *in = bufferevent_get_input(channel);
    size_t len;
    for (char *line; (line = evbuffer_readln(in, &len, EVBUFFER_EOL_LF)); free(line)) take_line(v, line, len);
    if (evbuffer_get_length(in) > ANSWER_MOST) evbuffer_drain(in, evbuffer_get_length(in));
}

static void on_end(struct bufferevent *channel, short what, void *arg)
{
    (void)what;
    (void)arg;
    /* Stops reading, because a closed channel is always readable. The exit itself is handled when waitpid() reports
     * it. */
    bufferevent_disable(channel, EV_READ | EV_WRITE);
}

void channel_open(struct server *v, int fd)
{
    fcntl(fd, F_SETFD, FD_CLOEXEC);
    evutil_make_socket_nonblocking(fd);
    v->channel = bufferevent_socket_new(v->of->base, fd, BEV_OPT_CLOSE_ON_FREE);
    bufferevent_setcb(v->channel, on_lines, NULL, on_end, v);
    bufferevent_enable(v->channel, EV_READ | EV_WRITE);
}

void channel_close(struct server *v)
{
    struct evbuffer *in = bufferevent_get_input(v->channel);
    evbuffer_unfreeze(in, 0);
    while (evbuffer_read(in, bufferevent_getfd(v->channel), LINE_MOST) > 0) continue;
    on_lines(v->channel, v);
    bufferevent_free(v->channel);
    v->channel = NULL;
}
