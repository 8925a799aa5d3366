/* Compares the account of sessions with the truth of generated clients, whose servers report late, twice or not at all.
 */
#include <check.h>
#include <inttypes.h>

#include "base/rnd.h"
#include "launcher/history/sessions/session_history.h"
#include "launcher/protocol/fields.h"
#include "tests/lib/unit.h"

enum { SEEDS = 200, STEPS = 300, SERVERS = 4, SERVICE_PID = 100, CHILD_PID = 101, OTHER_PID = 200 };

struct true_client {
    int64_t session, pid;
    int64_t server;      /* NO_SERVER while it has no connection */
    int64_t late_server; /* has not detected yet that the client has left, or NO_SERVER */
    enum session_end end;
    struct {
        int64_t server, began_us, lost_us;
    } connections[STEPS];
    size_t n;
};

static struct world {
    struct rnd rnd;
    int64_t now_us, epoch, epochs[SERVERS]; /* a server with a lower epoch is a former leader */
    size_t run;
    struct true_client clients[STEPS];
    size_t n;
    struct request_counts counts;
    struct session_history history;
} world;

static int64_t draw(int64_t below)
{
    return (int64_t)rnd_below(&world.rnd, (uint64_t)below);
}

/* Steals the reference. */
static void report(int64_t server, json_t *line)
{
    event_set_sid(line, server);
    FIELD_SET(line, any_event, t, ++world.now_us);
    struct event_line event = event_line_of(line);
    event.run = world.run;
    session_history_take(&world.history, &event);
    json_decref(line);
}

static void report_session(int64_t server, enum trace_kind kind, const struct true_client *c, enum reason reason)
{
    report(server, OBJECT(any_event, (fact, trace_name(kind)), (session, c->session),
                          (reason, reason == REASON_NONE ? NULL : reason_text(reason))));
}

static void serve(int64_t server, int64_t epoch)
{
    world.epochs[server] = epoch;
    report(server, EVENT_OBJECT(TRACE_SERVING, (epoch, epoch)));
}

static void begin_run(void)
{
    for (int64_t server = 0; server < SERVERS; server++) serve(server, world.epoch);
    report(NO_SERVER, EVENT_OBJECT(TRACE_SERVICE, (service, "a"), (change, "started"), (pid, SERVICE_PID)));
}

/* The client loses its connection at the time of the last event. */
static void lose(struct true_client *c)
{
    if (c->server != NO_SERVER) c->connections[c->n - 1].lost_us = world.now_us;
    c->server = NO_SERVER;
}

static void report_late(struct true_client *c)
{
    if (c->late_server != NO_SERVER) report_session(c->late_server, TRACE_SESSION_LEFT, c, REASON_CLOSED);
    c->late_server = NO_SERVER;
}

static void connect_to(struct true_client *c, int64_t server, enum reason reason)
{
    if (server == c->server || world.epochs[server] < world.epoch) return;

    report_late(c);
    report_session(server, c->n ? TRACE_SESSION_RESUMED : TRACE_SESSION_OPENED, c, reason);
    c->late_server = c->server;
    c->server = server;
    c->connections[c->n].server = server;
    c->connections[c->n++].began_us = world.now_us;
    if (reason != REASON_NONE) lose(c);
}

static void open_session(int64_t server)
{
    if (world.epochs[server] < world.epoch) return;

    struct true_client *c = &world.clients[world.n++];
    const int64_t pids[] = {SERVICE_PID, CHILD_PID, OTHER_PID};
    *c = (struct true_client){(int64_t)world.n, pids[draw(3)], NO_SERVER, .late_server = NO_SERVER};

    /* The record of the process can follow the opening. */
    connect_to(c, server, REASON_NONE);
    usage_list_add(&world.counts.processes, (struct usage_item){.session = c->session, .number = c->pid});
    session_history_count(&world.history, &world.counts, NULL);
}

static void stop_server(int64_t server, enum trace_kind kind)
{
    report(server, OBJECT(any_event, (fact, trace_name(kind))));
    for (struct true_client *c = world.clients; c < world.clients + world.n; c++) {
        if (c->server == server) lose(c);
        if (c->late_server == server) c->late_server = NO_SERVER;
    }
    if (kind == TRACE_KILLED) report(server, OBJECT(any_event, (fact, trace_name(TRACE_EXITED))));
    serve(server, world.epoch);
}

static void change_ensemble(int64_t server)
{
    const enum trace_kind stops[] = {TRACE_KILLED, TRACE_EXITED, TRACE_NOT_SERVING};
    int64_t action = draw(10);
    if (action < 6) {
        stop_server(server, stops[action % 3]);
    } else if (action < 9) {
        /* This server is paused, and misses an election. */
        world.epoch++;
        for (int64_t other = 0; other < SERVERS; other++)
            if (other != server) stop_server(other, TRACE_NOT_SERVING);
    } else {
        for (struct true_client *c = world.clients; c < world.clients + world.n; c++) {
            lose(c);
            c->late_server = NO_SERVER;
        }
        world.run++;
        begin_run();
    }
}

static void change_client(struct true_client *c, int64_t server)
{
    int64_t action = draw(12);
    bool is_connected = c->server != NO_SERVER;
    if (action < 2 || c->end) {
        report_late(c);
    } else if (action < 6) {
        connect_to(c, server, action == 2 ? REASON_CLOSED : REASON_NONE);
    } else if (action == 6 && is_connected) {
        report_session(c->server, TRACE_SESSION_LEFT, c, REASON_RESET);
        lose(c);
    } else if (action <= 8 && is_connected && world.epochs[server] < world.epochs[c->server]) {
        report_session(server, TRACE_SESSION_RESUMED, c, REASON_NONE);
        report_session(server, TRACE_SESSION_LEFT, c, REASON_CLOSED);
    } else if (action == 9 && !is_connected && world.epochs[server] == world.epoch) {
        /* No quorum commits this expiry. */
        report_session(server, TRACE_SESSION_EXPIRED, c, REASON_NONE);
        connect_to(c, server, REASON_NONE);
    } else if (action == 10 && is_connected) {
        report_session(c->server, TRACE_SESSION_CLOSED, c, REASON_NONE);
        report_session(c->server, TRACE_SESSION_LEFT, c, REASON_CLOSED);
        if (draw(2)) report_session(server, TRACE_SESSION_EXPIRED, c, REASON_NONE); /* by a former leader */
        c->server = NO_SERVER;
        c->end = SESSION_END_CLOSED;
    } else if (action == 11) {
        c->end = draw(2) ? SESSION_END_ORDERED : SESSION_END_TIMEOUT;
        report_session(server, TRACE_SESSION_EXPIRED, c, c->end == SESSION_END_ORDERED ? REASON_ORDERED : REASON_NONE);
        lose(c);
        if (draw(2)) return;

        /* A follower accepts the session before it has applied the expiry. */
        report_late(c);
        connect_to(c, server, REASON_NONE);
        if (c->server != NO_SERVER) report_session(server, TRACE_SESSION_LEFT, c, REASON_CLOSED);
        lose(c);
        report_session(server, TRACE_SESSION_REFUSED, c, REASON_SESSION_GONE);
    }
}

/* Returns the name of the first wrong fact, or NULL. */
static const char *difference(const struct true_client *c, const struct session_trail *trail)
{
    if ((session_is_connected(trail) ? trail->last.server : NO_SERVER) != c->server) return "server";
    if (session_end_of(trail) != c->end) return "end";
    if (!trail->process || trail->process->number != c->pid) return "process";
    if ((trail->service != NULL) != (c->pid != OTHER_PID)) return "service";
    if (trail->n_earlier + 1 != c->n) return "number of connections";

    for (size_t i = 0; i < c->n; i++) {
        const struct session_connection *one = i < trail->n_earlier ? &trail->earlier[i] : &trail->last;
        if (one->server != c->connections[i].server || one->connected_us != c->connections[i].began_us) return "start";

        /* A connection that ends at once keeps the loss before it. */
        bool ends_at_once = c->connections[i].lost_us == c->connections[i].began_us;
        if ((ends_at_once ? one->disconnected_us : one->lost_us) != c->connections[i].lost_us) return "loss";
    }
    return NULL;
}

static void setup(void)
{
    memset(&world, 0, sizeof world);
    usage_list_add(&world.counts.ancestors, (struct usage_item){.session = CHILD_PID, .number = SERVICE_PID});
    usage_list_add(&world.counts.ancestors, (struct usage_item){.session = OTHER_PID, .number = 2});
    begin_run();
}

static void teardown(void)
{
    session_history_free(&world.history);
    request_counts_free(&world.counts);
}

CASE("the account of sessions", setup, teardown)

TEST(each_trail_is_true_after_each_step)
{
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        teardown();
        setup();
        world.rnd.state = seed;
        for (int step = 0; step < STEPS; step++) {
            int64_t kind = draw(10), server = draw(SERVERS);
            if (kind == 0 || world.n == 0)
                open_session(server);
            else if (kind == 1)
                change_ensemble(server);
            else
                change_client(&world.clients[draw((int64_t)world.n)], server);

            for (const struct true_client *c = world.clients; c < world.clients + world.n; c++) {
                const char *wrong = difference(c, session_history_get(&world.history, c->session));
                if (wrong)
                    ck_abort_msg("seed %" PRIu64 ", step %d, session %" PRId64 ": %s", seed, step, c->session, wrong);
            }
        }
    }
}

TEST(an_endless_history_deletes_only_ended_sessions)
{
    enum { SESSIONS = 10000 };
    world.history.is_endless = true;
    for (struct true_client c = {.session = 1}; c.session <= SESSIONS; c.session++) {
        report_session(1, TRACE_SESSION_OPENED, &c, REASON_NONE);
        if (c.session > 1) report_session(1, TRACE_SESSION_CLOSED, &c, REASON_NONE);
    }
    ck_assert_uint_lt(world.history.n, SESSIONS / 4);
    ck_assert(session_is_connected(session_history_get(&world.history, 1)));
}

UNIT("session_history")
