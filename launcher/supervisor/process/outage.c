/* Measures outages: when writes become unavailable, and when a write is acknowledged again. */
#include "launcher/supervisor/process/outage.h"

#include <stdio.h>

#include "launcher/cluster/network/dial.h"
#include "launcher/cluster/network/zk_run.h"
#include "launcher/cluster/security/security.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"
#include "os/clock.h"

/* Delay before a failed probe is repeated, in milliseconds. It doubles after each failure. */
enum { AGAIN_FIRST_MS = 5, AGAIN_MOST_MS = 1000 };
/* If a probe is not acknowledged within this time, there is an outage, even if the state of the ensemble shows no
 * reason. */
enum { UNANSWERED_US = 250 * 1000 };
/* If only some of the client connections are blocked, a probe without an answer is repeated after this time. */
enum { BLOCKED_MS = 200 };
/* The timeout of a probe's session. */
enum { SESSION_TIMEOUT_MS = 10000 };
/* Interval and timeout of the periodic probes of an attached ensemble. */
enum { CHECKUP_EVERY_S = 10, CHECKUP_WITHIN_S = 2 };

/* Cancels the current probe. The next one starts without a delay. */
static void stop_probe(struct supervisor *s)
{
    zk_run_cancel(s->probe);
    if (s->probe_again) evtimer_del(s->probe_again);
    s->probe = NULL;
    s->probed = NULL;
    s->probe_failures = 0;
}

void outage_begin(struct supervisor *s, int64_t since_us)
{
    stop_probe(s);
    s->measuring = true;
    if (s->outage_us == 0) s->outage_us = since_us;
    supervisor_end_iteration_soon(s);
}

/* Returns false for an attached ensemble if its outages cannot be detected: without probes, or before a leader was
 * seen. */
static bool is_measurable(const struct supervisor *s)
{
    return !s->cluster->attached || (s->cluster->probes && (!s->measuring || s->outage_us));
}

/* Sends the cause of the outage. since_us: begin of the outage if this is not its first cause, else 0. */
static void send_cause(struct supervisor *s, enum outage_cause cause, int64_t at_us, int64_t since_us)
{
    json_t *more = OBJECT(TRACE_UNAVAILABLE, (cause, outage_cause_name(cause)), (text, outage_cause_text(cause)));
    if (since_us) FIELD_SET(more, TRACE_UNAVAILABLE, since, since_us);
    send_own(s, TRACE_UNAVAILABLE, at_us, NO_SERVER, more);
}

/* Returns true if the present outage has got another cause. The cause of an outage stays until the end of the election
 * that ends it, although there is no leader at that time. This includes the restart of servers by `heal`. */
static bool is_replaced_by(struct supervisor *s, enum outage_cause cause)
{
    if (s->outage_cause == OUTAGE_NONE || cause == OUTAGE_NONE || cause == s->outage_cause || s->ending) return false;
    if (cause == OUTAGE_DISK || cause == OUTAGE_NO_CLIENTS) return true;
    return !quorum_is_possible(s) && !s->hooks->will_revive(s);
}

static void begin_with(struct supervisor *s, enum outage_cause cause, int64_t at_us)
{
    if (s->ending || cause == OUTAGE_NONE || s->outage_cause != OUTAGE_NONE || !is_measurable(s)) return;
    outage_begin(s, at_us);
    s->outage_cause = cause;
    s->outage_us = at_us;
    s->outage_slept_us = 0;
    send_cause(s, cause, at_us, 0);
}

void outage_observe(struct supervisor *s, int64_t at_us)
{
    enum outage_cause cause = availability_now(s).cause;
    if (is_replaced_by(s, cause)) {
        s->outage_cause = cause;
        send_cause(s, cause, at_us, s->outage_us);
    } else {
        begin_with(s, cause, at_us);
    }
}

void outage_leader_replaced(struct supervisor *s, int64_t at_us)
{
    begin_with(s, OUTAGE_NO_LEADER, at_us);
    outage_begin(s, at_us);
}

bool outage_ends_soon(struct supervisor *s)
{
    enum outage_cause cause = availability_now(s).cause;
    return s->measuring && cause != OUTAGE_NO_CLIENTS && cause != OUTAGE_DISK;
}

/* Returns true if probes are allowed. An attached ensemble needs the user's permission. */
static bool may_write(const struct supervisor *s)
{
    return !s->cluster->attached || s->cluster->probes;
}

int64_t outage_since(const struct supervisor *s)
{
    if (!s->measuring || s->outage_us == 0) return 0;
    bool lasts = s->outage_cause != OUTAGE_NONE || !may_write(s) || clock_us() - s->outage_us > UNANSWERED_US;
    return lasts ? s->outage_us : 0;
}

/* Tests whether writes are acknowledged. A probe opens and closes a session, because this is a transaction that needs a
 * quorum. */
static struct zk_run *probe_server(struct supervisor *s, const struct server *v, zk_run_done *answered)
{
    const struct member *m = v->member;
    bool secure = s->cluster->topology.tls == TLS_MODE_REQUIRED;
    struct zk_config config = {.host = reachable_host(m->client_host),
                               .port = m->client_port,
                               .timeout = SESSION_TIMEOUT_MS,
                               .tls = secure ? security_monitor(s->cluster->dir) : NULL,
                               .own = true};
    const char *why;
    return zk_run_start(s->base, zk_open(&config, &why), answered, s);
}

static void on_again(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct supervisor *s = arg;
    if (s->probe) stop_probe(s); /* its connection is blocked */
    outage_look(s);
}

static void probe_again_in(struct supervisor *s, int ms)
{
    struct timeval again = {ms / 1000, ms % 1000 * 1000};
    if (!s->probe_again) s->probe_again = evtimer_new(s->base, on_again, s);
    evtimer_add(s->probe_again, &again);
}

/* Without probes, an outage ends when there is a leader. */
static void look_for_leader(struct supervisor *s)
{
    const struct server *leader = leader_now(s);
    if (!leader && !leader_is_unattached(s)) return;
    int64_t now_us = clock_us(), lasted_us = s->outage_us ? now_us - s->outage_us : 0;
    s->outage_us = s->outage_slept_us = 0;
    s->outage_cause = OUTAGE_NONE;
    s->measuring = false;
    if (leader) SEND_EVENT(s, TRACE_LED, now_us, leader->member->id, (leaderless_us, lasted_us));
}

static void end_outage(struct supervisor *s, int64_t at_us, bool by_client)
{
    int64_t lasted_us = outage_since(s) ? at_us - s->outage_us : 0;
    if (lasted_us > 0 && s->outage_cause == OUTAGE_NONE) send_cause(s, OUTAGE_UNANSWERED, s->outage_us, 0);
    s->write_us = at_us;
    s->unavailable_us += lasted_us;
    s->outage_us = s->outage_slept_us = 0;
    s->outage_cause = OUTAGE_NONE;
    s->measuring = false;
    json_t *more = OBJECT(TRACE_WRITE, (unavailable_us, lasted_us));
    if (by_client) FIELD_SET(more, TRACE_WRITE, client, true);
    send_own(s, TRACE_WRITE, at_us, leader_id(s), more);
}

static void on_probe_closed(void *arg, const struct zk_reply *reply)
{
    (void)reply;
    struct supervisor *s = arg;
    s->probe_is_closing = false;
    supervisor_end_iteration_soon(s);
}

static void on_answer(void *arg, struct zk *zk)
{
    struct supervisor *s = arg;
    s->probe = NULL;
    supervisor_end_iteration_soon(s);
    if (zk_state(zk) == ZK_STATE_CONNECTED) {
        s->probed = NULL;
        if (s->measuring) end_outage(s, clock_us(), false);
        s->probe_is_closing = true;
        zk_close_session(zk, on_probe_closed, s);
        return;
    }
    int ms = AGAIN_FIRST_MS << (s->probe_failures < 8 ? s->probe_failures++ : 8);
    if (ms > AGAIN_MOST_MS) ms = AGAIN_MOST_MS;
    probe_again_in(s, ms);
}

void outage_look(struct supervisor *s)
{
    if (!s->measuring || s->ending) return;
    if (!may_write(s)) {
        look_for_leader(s);
        return;
    }
    struct availability a = availability_now(s);
    struct server *v = a.door >= 0 ? &s->servers[a.door] : NULL;
    /* The server of the current probe may never answer, because it is cut off or is not part of the ensemble any
     * longer. */
    if (v != s->probed) stop_probe(s);
    if (!v || s->probe || (s->probe_again && evtimer_pending(s->probe_again, NULL))) return;
    s->probed = v;
    s->probe = probe_server(s, v, on_answer);
    if (links_block_some(&s->links, (size_t)a.door)) probe_again_in(s, BLOCKED_MS);
}

void outage_take_write(struct supervisor *s, int64_t at_us)
{
    if (!s->measuring || !may_write(s) || at_us <= s->outage_us || availability_now(s).cause != OUTAGE_NONE) return;
    end_outage(s, at_us, true);
}

/* --- periodic probes of an attached ensemble --- */

static void availability_check_due(struct supervisor *s, int in_s)
{
    struct timeval in = {in_s, 0};
    evtimer_add(s->availability_check.due, &in);
}

/* Processes the result of a periodic probe; zk is NULL after a timeout. A failure may mean that the leader has just
 * been lost, so measuring starts. */
static void on_checked(void *arg, struct zk *zk)
{
    struct supervisor *s = arg;
    s->availability_check.probe = NULL;
    availability_check_due(s, CHECKUP_EVERY_S);
    if (zk && zk_state(zk) == ZK_STATE_CONNECTED)
        s->write_us = clock_us();
    else if (!s->measuring)
        outage_begin(s, s->availability_check.since_us);
}

/* Starts the next probe, or handles the timeout of the current one. */
static void on_availability_check(evutil_socket_t fd, short what, void *arg)
{
    struct supervisor *s = arg;
    struct availability_check *c = &s->availability_check;
    (void)fd;
    (void)what;
    if (c->probe) {
        zk_run_cancel(c->probe);
        on_checked(s, NULL);
        return;
    }
    int door = s->measuring || s->ending ? -1 : availability_now(s).door;
    struct server *v = door >= 0 ? &s->servers[door] : NULL;
    c->since_us = clock_us();
    if (v) c->probe = probe_server(s, v, on_checked);
    availability_check_due(s, v ? CHECKUP_WITHIN_S : CHECKUP_EVERY_S);
}

void outage_check_up(struct supervisor *s)
{
    if (!s->cluster->attached || !s->cluster->probes) return;
    s->availability_check.due = evtimer_new(s->base, on_availability_check, s);
    availability_check_due(s, CHECKUP_EVERY_S);
}
