/* Ends sessions, breaks all connections, and keeps clients away for longer than their session timeout. */
#include "faults/request/session_fault.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "faults/network.h"
#include "faults/request/requests.h"
#include "net/conn.h"
#include "os/clock.h"
#include "tree/tree.h"
#include "wire/client_records.h"

enum {
    /* Before a long fault, clients are given this session timeout, because some of them give up their session by their
     * own clock. The server keeps the real timeout, so a busy machine expires no session. */
    SHORT_TIMEOUT_MS = 1500,
    /* A long fault lasts at least two such steps longer. The Java client gives up after 4/3 of the timeout. */
    LONG_STEP_US = 350 * 1000,
    WAIT_BEGINS_US = 50 * 1000,   /* a client waits if it sends nothing for this time after its reply */
    EXIT_US = 200 * 1000,         /* the connections of a killed process close within this time */
    NEW_SESSION_US = 1000 * 1000, /* a client opens a new session within this time after it has learned of the expiry */
    OTHERS_WAIT_MOST_US = 3000 * 1000,
    SHARE_OF_TIMEOUT =
        3,            /* a request waits at most for this part of its session timeout, because pings are behind it */
    LINGER_TIMES = 2, /* new sessions wait if they are silent for this multiple of settle_us */
};

/* --- the earlier sessions --- */

static struct earlier_session *earlier_find(const struct session_fault *s, int64_t id)
{
    for (size_t i = 0; i < s->n_sessions; i++)
        if (s->sessions[i].id == id) return &s->sessions[i];
    return NULL;
}

/* Returns the session of a client whose requests are recorded; 0 for other connections. */
static int64_t session_of(const struct conn *c)
{
    const struct conn_requests *r = c->kind == LINK_CLIENT ? requests_of(c) : NULL;
    return r && !r->ignored ? r->session : 0;
}

static bool session_exists(const struct session_fault *s, int64_t id)
{
    return tree_session_timeout(zab_tree(core_zab(s->net->config.core)), id) >= 0;
}

static void earlier_add(struct session_fault *s, int64_t id)
{
    if (id == 0 || earlier_find(s, id)) return;
    s->sessions = xrealloc(s->sessions, (s->n_sessions + 1) * sizeof *s->sessions);
    s->sessions[s->n_sessions++] = (struct earlier_session){.id = id, .fate = EARLIER_LIVES};
}

/* Marks a session whose client is gone, or has lost it. The timer ends it, because the core may be in a step. */
static void abandon_session(struct session_fault *s, struct earlier_session *e, bool lingers)
{
    if (!e || e->fate > EARLIER_LINGERS) return;
    e->fate = lingers ? EARLIER_LINGERS : EARLIER_MUST_END;
    if (!lingers) waiter_after(s->expiry, 0);
}

static void expire_due(void *arg)
{
    struct session_fault *s = arg;
    for (struct earlier_session *e = s->sessions; e < s->sessions + s->n_sessions; e++) {
        if (e->fate != EARLIER_MUST_END) continue;
        e->fate = EARLIER_ENDED;
        requests_note(s->net, TRACED_EXPIRED, e->id);
        net_step(s->net, &(struct event){.type = EV_EXPIRE, .id = e->id});
    }
}

static void end_lingering(void *arg)
{
    struct session_fault *s = arg;
    for (size_t i = 0; i < s->n_sessions; i++)
        if (s->sessions[i].fate == EARLIER_LINGERS) abandon_session(s, &s->sessions[i], false);
}

/* The search for a path among the ephemeral znodes of a session. */
struct search {
    struct slice path;
    bool of_parent, found;
};

static void compare_znode(void *arg, const struct znode *n)
{
    struct search *search = arg;
    struct bytes path = {0};
    znode_path(n, &path);
    search->found |= (search->of_parent ? pattern_is_parent : slice_equal)(search->path, bytes_slice(&path));
    bytes_free(&path);
}

/* Finds a lingering session whose znode an operation of this request names or lists. */
static struct sighting lingering_seen(const struct session_fault *s, struct slice frame)
{
    struct request_part part;
    for (const struct earlier_session *e = s->sessions; e < s->sessions + s->n_sessions; e++) {
        struct request_parts parts = request_parts(frame);
        while (e->fate == EARLIER_LINGERS && request_part_next(&parts, &part)) {
            struct search search = {part.path, part.op == OP_GET_CHILDREN, false};
            tree_each_ephemeral(zab_tree(core_zab(s->net->config.core)), e->id, compare_znode, &search);
            if (!search.found) continue;
            return (struct sighting){e->id,
                                     search.of_parent ? SIGHTING_LISTS
                                     : part.watches   ? SIGHTING_WATCHES
                                                      : SIGHTING_NAMES,
                                     part.op};
        }
    }
    return (struct sighting){0};
}

/* --- the phases --- */

static bool is_outage(const struct session_fault *s)
{
    return fault_has(s->fault, POINT_IS_LONG) && fault_has(s->fault, POINT_HITS_ALL);
}

/* Restarts the timeouts of the sessions during an outage, so that none expires. */
static void keep_sessions(struct session_fault *s)
{
    for (size_t i = 0; i < s->n_sessions && is_outage(s); i++)
        net_step(s->net, &(struct event){.type = EV_RENEW, .id = s->sessions[i].id});
}

static void begin_fault(struct session_fault *s)
{
    bool hits_all = fault_has(s->fault, POINT_HITS_ALL);
    s->began_us = clock_us();
    list_each_safe(l, &s->net->conns[CONN_UP]) {
        struct conn *c = list_entry(l, struct conn, of_state);
        if (session_of(c) != 0 && (hits_all || session_of(c) == s->victim)) requests_disconnect(c);
    }
    if (fault_has(s->fault, POINT_IS_LONG)) {
        s->phase = SESSION_FAULT_CUT;
        requests_note(s->net, TRACED_CUT, 0);
        waiter_after(s->step, SHORT_TIMEOUT_MS * 1000);
        return;
    }
    s->phase = SESSION_FAULT_OVER;
    s->others_wait_us = s->began_us + OTHERS_WAIT_MOST_US;
    if (!hits_all) abandon_session(s, earlier_find(s, s->victim), fault_has(s->fault, POINT_LINGERS));
}

/* An ensemble that returns gives each session a new timeout, in which its client may reconnect. */
static void end_cut(struct session_fault *s)
{
    s->phase = SESSION_FAULT_OVER;
    requests_note(s->net, TRACED_HEALED, 0);
    for (size_t i = 0; i < s->n_sessions && is_outage(s); i++) abandon_session(s, &s->sessions[i], true);
}

static void next_phase(void *arg)
{
    struct session_fault *s = arg;
    bool serves = !is_outage(s);
    keep_sessions(s);
    switch (s->phase) {
    case SESSION_FAULT_DUE: begin_fault(s); break;
    case SESSION_FAULT_KILLING: s->phase = SESSION_FAULT_OVER; break;
    case SESSION_FAULT_CUT:
        if (serves) abandon_session(s, earlier_find(s, s->victim), false);
        s->phase = SESSION_FAULT_EXPIRED;
        waiter_after(s->step, LONG_STEP_US);
        break;
    case SESSION_FAULT_EXPIRED:
        /* The containers are empty only when the end of the session is committed. */
        if (!serves || !session_exists(s, s->victim)) s->phase = SESSION_FAULT_REAPED;
        if (serves) net_step(s->net, &(struct event){.type = EV_REAP});
        waiter_after(s->step, LONG_STEP_US);
        break;
    case SESSION_FAULT_REAPED:
        if (clock_us() - s->began_us < s->outage_us)
            waiter_after(s->step, LONG_STEP_US);
        else
            end_cut(s);
        break;
    case SESSION_FAULT_AIMED:
    case SESSION_FAULT_OVER: break;
    }
}

void session_fault_hit(struct session_fault *s, int64_t victim)
{
    s->victim = victim;
    s->hits++;
    earlier_add(s, victim);
    list_each(l, &s->net->conns[CONN_UP]) earlier_add(s, session_of(list_entry(l, struct conn, of_state)));
    s->phase = fault_has(s->fault, POINT_KILLS) ? SESSION_FAULT_KILLING : SESSION_FAULT_DUE;
    if (s->phase == SESSION_FAULT_DUE) waiter_after(s->step, fault_has(s->fault, POINT_AT_WAIT) ? WAIT_BEGINS_US : 0);
}

void session_fault_name(struct session_fault *s, int64_t session, bool is_of_test)
{
    if (is_of_test) earlier_add(s, session);
    if (session > s->named) s->named = session;
}

bool session_fault_recurs(const struct session_fault *s, int64_t session)
{
    return fault_has(s->fault, POINT_RECURS) && s->hits == 1 && !earlier_find(s, session);
}

/* --- the traffic of clients --- */

/* Lets the other sessions continue after this time, unless they do so already. */
static void let_others_wait(struct session_fault *s, int64_t us)
{
    int64_t now = clock_us(), most = s->began_us + OTHERS_WAIT_MOST_US;
    if (now < s->others_wait_us) s->others_wait_us = now + us < most ? now + us : most;
}

/* The core answers a wrong password as it answers for an expired session. */
static void report_expired(struct conn *c, struct connect_request request)
{
    struct bytes frame = {0};
    request.passwd = SLICE_OF("");
    connect_request_put(&frame, &request);
    bytes_u8(&frame, false); /* not read-only */
    net_step(c->net,
             &(struct event){.type = EV_LINK_FRAME, .kind = c->kind, .id = c->id, .frame = bytes_slice(&frame)});
    bytes_free(&frame);
}

bool session_fault_connect(struct session_fault *s, struct conn *c, struct slice frame)
{
    struct cursor at = cursor_slice(frame);
    struct connect_request request;
    if (!connect_request_get(&at, &request)) return true;
    if (s->phase == SESSION_FAULT_DUE && fault_has(s->fault, POINT_OR_EVENT) && request.session_id == s->victim) {
        waiter_off(s->step);
        begin_fault(s); /* otherwise a quick reconnect would get the lost event */
    }
    if (s->phase <= SESSION_FAULT_DUE) return true;
    struct earlier_session *e = earlier_find(s, request.session_id);
    bool is_victim = request.session_id == s->victim;
    /* A new session may be that of a victim that has given up. */
    if (s->phase >= SESSION_FAULT_CUT && s->phase < SESSION_FAULT_OVER && (is_outage(s) || is_victim || !e)) {
        conn_reset(c);
        return false;
    }
    if (!e || is_victim) let_others_wait(s, e && e->fate != EARLIER_LIVES ? NEW_SESSION_US : s->settle_us);
    if (!e || e->fate == EARLIER_LIVES || e->fate == EARLIER_ENDED) return true;
    if (e->fate == EARLIER_LINGERS && fault_effect(s->fault) != LOSES_SESSION) {
        e->fate = EARLIER_LIVES;
        return true;
    }
    report_expired(c, request);
    return false;
}

bool session_fault_request(struct session_fault *s, struct conn *c, struct conn_requests *r, struct slice frame)
{
    if (s->phase == SESSION_FAULT_AIMED || request_op(frame) == OP_ERROR) return true;
    if (s->phase == SESSION_FAULT_DUE && fault_has(s->fault, POINT_AT_WAIT)) {
        waiter_off(s->step);
        begin_fault(s); /* the wait would end with this request */
        return c->state == CONN_UP;
    }
    bool is_new = !earlier_find(s, r->session);
    if (is_new || r->session == s->victim) let_others_wait(s, s->settle_us);
    if (!is_new) return true;
    waiter_after(s->patience, LINGER_TIMES * s->settle_us);
    if (r->sees.session == 0) {
        struct cursor header = cursor_slice(frame);
        r->sees = lingering_seen(s, frame);
        r->sees_xid = cursor_i32(&header);
    }
    return true;
}

bool session_fault_defers(struct session_fault *s, const struct conn *c, const struct conn_requests *r,
                          struct slice frame)
{
    enum { LOOK_US = 5000 };
    struct core_client_status status;
    bool is_earlier = earlier_find(s, r->session) != NULL;
    bool awaits_name = s->named && s->hits > 0 && !is_earlier && r->session > s->named;
    bool awaits_victim = s->others_wait_us && is_earlier && r->session != s->victim && clock_us() < s->others_wait_us;
    if (!awaits_name && !awaits_victim) return false;
    if (request_op(frame) == OP_ERROR || !core_client_status(c->net->config.core, c->id, &status)) return false;
    if (clock_us() - status.heard_us > (int64_t)status.timeout_ms * 1000 / SHARE_OF_TIMEOUT) return false;
    waiter_after(s->wake, LOOK_US);
    return true;
}

void session_fault_connected(const struct session_fault *s, uint8_t *reply, size_t len)
{
    enum { TIMEOUT_AT = 4 }; /* behind the version of the protocol */
    if (!fault_has(s->fault, POINT_IS_LONG) || s->phase > SESSION_FAULT_DUE || len < TIMEOUT_AT + 4) return;
    if (be32_get(reply + TIMEOUT_AT) > SHORT_TIMEOUT_MS) be32_put(reply + TIMEOUT_AT, SHORT_TIMEOUT_MS);
}

void session_fault_replied(struct session_fault *s, const struct conn *c, struct conn_requests *r, int32_t xid)
{
    struct sighting seen = r->sees;
    if (seen.session == 0 || xid != r->sees_xid) return;
    r->sees.session = 0;
    struct earlier_session *e = earlier_find(s, seen.session);
    if (!e) return; /* the fault was replaced meanwhile */
    requests_note(c->net, TRACED_SEEN, seen.session);
    if (seen.kind == SIGHTING_LISTS) return;
    uint64_t look = (uint64_t)1 << (seen.op & 63);
    bool polls = e->looks & look;
    e->looks |= look;
    if (seen.kind == SIGHTING_WATCHES || polls)
        abandon_session(s, e, false);
    else if (!waiter_is_on(s->grace))
        waiter_after(s->grace, LINGER_TIMES * s->settle_us); /* unlike `patience`, further requests do not extend it */
}

void session_fault_closed(struct session_fault *s, int64_t session)
{
    if (s->phase != SESSION_FAULT_KILLING) return;
    if (session == s->victim) waiter_after(s->step, EXIT_US);
    if (!session_exists(s, session)) return; /* its client has closed it */
    abandon_session(s, earlier_find(s, session), fault_has(s->fault, POINT_LINGERS));
}

/* --- begin and end --- */

static void wake_loop(void *arg)
{
    (void)arg; /* the loop offers the waiting requests again */
}

void session_fault_init(struct session_fault *s, struct net *n)
{
    *s = (struct session_fault){.net = n};
    s->step = waiter_timer(n->config.loop, next_phase, s);
    s->expiry = waiter_timer(n->config.loop, expire_due, s);
    s->patience = waiter_timer(n->config.loop, end_lingering, s);
    s->grace = waiter_timer(n->config.loop, end_lingering, s);
    s->wake = waiter_timer(n->config.loop, wake_loop, NULL);
}

void session_fault_aim(struct session_fault *s, enum point_fault fault, int64_t settle_us, int64_t outage_us)
{
    s->fault = fault;
    s->settle_us = settle_us;
    s->outage_us = outage_us;
    s->phase = SESSION_FAULT_AIMED;
    s->hits = 0;
    s->n_sessions = 0;
    s->named = 0;
    s->others_wait_us = 0;
}

void session_fault_free(struct session_fault *s)
{
    waiter_free(s->step);
    waiter_free(s->expiry);
    waiter_free(s->patience);
    waiter_free(s->grace);
    waiter_free(s->wake);
    free(s->sessions);
}
