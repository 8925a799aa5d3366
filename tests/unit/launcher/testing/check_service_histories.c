/* Gives the verdict about a service random histories, in which each server and the supervisor have their own delay of
 * up to TIMES_APART_MS. The service has up to four clients, and each has its own reaction to a lost connection. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/rnd.h"
#include "base/text/typed.h"
#include "launcher/testing/services/service_returns.h"
#include "tests/lib/unit.h"

/* Times are in ms. */
enum {
    SEEDS = 3000,
    SERVERS = 3,
    CLIENTS_MOST = 4,
    FAULTS_MOST = 6,
    SESSIONS_MOST = 256,
    STARTED_MS = 1000,
    READY_MS = 1500,
    TIMEOUT_MS = 8000,
    POLL_MS = 300
};

enum habit {
    HABIT_RESUMES,   /* its session, unless that has expired */
    HABIT_RENEWS,    /* it abandons its session and opens a new one, as ClickHouse does */
    HABIT_WORKER,    /* its process exits, and a master starts another one */
    HABIT_CLOSES,    /* it resumes its session only to close it */
    HABIT_ON_DEMAND, /* it abandons its session, and opens a brief one for its next request */
    HABITS
};

/* What has really happened to a session, and when the log reports it. */
struct true_session {
    int server;
    int64_t opened_ms, connected_ms;
    int64_t reported_lost_ms; /* by the clock of the reporting process; 0 unless it is lost for good */
    int64_t hidden_ms;        /* since when a fault has hidden the loss from its server; 0 if none has */
    int64_t pid;
    bool is_orphaned, is_used, is_stateful, is_closed;
};

struct client {
    enum habit habit;
    int64_t pid;
    bool is_stateful;             /* each of its used sessions has an ephemeral znode or a watch */
    struct true_session *session; /* NULL if it has no open session */
};

static struct {
    struct rnd rnd;
    int64_t delays_ms[SERVERS + 1]; /* the last one is that of the supervisor */
    struct test_fault faults[FAULTS_MOST + 1];
    size_t n_faults;
    struct true_session sessions[SESSIONS_MOST];
    size_t n_sessions;
    struct client clients[CLIENTS_MOST];
    size_t n_clients;
    int64_t last_pid;
    int64_t calm_ms; /* when each client has reacted to the last fault */
} h;

/* --- a history --- */

static int64_t below(int64_t n)
{
    return (int64_t)rnd_below(&h.rnd, (uint64_t)n);
}

/* Half of the times are within the delays, because they can change the order of events. */
static int64_t some_time(int64_t most_ms)
{
    return 1 + below(below(2) ? 10 : most_ms);
}

static struct true_session *open_session(const struct client *c, int64_t at_ms)
{
    ck_assert_uint_lt(h.n_sessions, SESSIONS_MOST);
    struct true_session *one = &h.sessions[h.n_sessions++];
    *one = (struct true_session){(int)below(SERVERS), at_ms, at_ms, .pid = c->pid, .is_used = true};
    one->is_stateful = c->is_stateful;
    if (at_ms > h.calm_ms) h.calm_ms = at_ms;
    return one;
}

static void close_session(struct client *c)
{
    c->session->is_closed = true;
    c->session = NULL;
}

/* Ends the connection of a client. hidden_ms: how much later its server detects that. */
static void cut(struct client *c, int64_t at_ms, int64_t hidden_ms, bool expires)
{
    struct true_session *old = c->session;
    int64_t back_ms = at_ms + some_time(2000);
    if (!expires && (c->habit == HABIT_RESUMES || c->habit == HABIT_CLOSES)) {
        old->connected_ms = back_ms;
        if (back_ms > h.calm_ms) h.calm_ms = back_ms;
        if (c->habit == HABIT_CLOSES) close_session(c);
        return;
    }

    /* The supervisor reports the exit of a server, and the leader reports an expiry. */
    old->reported_lost_ms = at_ms + hidden_ms + h.delays_ms[below(SERVERS + 1)];
    old->hidden_ms = hidden_ms ? at_ms : 0;
    for (struct true_session *one = h.sessions; one < h.sessions + h.n_sessions; one++)
        one->is_orphaned |= c->habit == HABIT_WORKER && one->pid == c->pid;
    if (c->habit == HABIT_WORKER) c->pid = ++h.last_pid;
    c->session = open_session(c, back_ms);
    if (c->habit == HABIT_ON_DEMAND && below(2)) close_session(c);

    /* A server can answer an attempt that the client has already abandoned. */
    if (below(8) == 0) {
        struct true_session *late = open_session(c, back_ms + some_time(500));
        late->is_used = late->is_stateful = false;
        late->reported_lost_ms = late->opened_ms + h.delays_ms[late->server];
    }
}

/* A command records its fault before the effect. Each other fault has the delay of the supervisor. */
static void add_fault(int64_t at_ms)
{
    bool is_detected = below(2);
    int64_t recorded_ms = at_ms + (is_detected ? h.delays_ms[SERVERS] : 0);
    int64_t previous_us = h.n_faults ? h.faults[h.n_faults - 1].at_us : 0;
    if (recorded_ms * US_PER_MS < previous_us) {
        is_detected = true;
        recorded_ms = at_ms + h.delays_ms[SERVERS];
    }

    h.faults[h.n_faults++] = (struct test_fault){recorded_ms * US_PER_MS, .is_detected = is_detected};
    h.calm_ms = at_ms;
}

/* A fault can strike several times, as a rolling restart does. */
static void inject_fault(void)
{
    bool hides = below(3) == 0, expires = !hides && below(4) == 0;
    int64_t at_ms = h.calm_ms + some_time(3000);
    add_fault(at_ms);

    for (int64_t strikes = hides ? 1 : 1 + below(3); strikes > 0; strikes--) {
        for (struct client *c = h.clients; c < h.clients + h.n_clients; c++)
            if (c->session && below(3)) cut(c, at_ms, hides ? below(TIMEOUT_MS) : 0, expires);
        at_ms = h.calm_ms + some_time(1000);
    }
}

/* In a plain history, each client keeps one session, and no loss is reported before its fault. */
static void make_history(uint64_t seed, bool is_plain)
{
    memset(&h, 0, sizeof h);
    h.rnd.state = seed;
    for (size_t i = 0; i <= SERVERS; i++)
        h.delays_ms[i] = below(2) ? below(TIMES_APART_MS + 1) : TIMES_APART_MS * below(2);

    if (is_plain) h.delays_ms[SERVERS] = 0;

    int habits = is_plain ? HABIT_RENEWS + 1 : HABITS;
    h.n_clients = 1 + (size_t)below(CLIENTS_MOST);
    h.last_pid = 2;
    for (struct client *c = h.clients; c < h.clients + h.n_clients; c++) {
        c->habit = (enum habit)below(habits);
        c->pid = c->habit == HABIT_WORKER ? ++h.last_pid : 1 + below(2);
        c->is_stateful = below(2);
        c->session = open_session(c, STARTED_MS + below(200));
    }
    h.calm_ms = READY_MS;
    for (int64_t n = 1 + below(FAULTS_MOST); n > 0; n--) inject_fault();
}

/* --- its verdict --- */

static int by_opening(const void *a, const void *b)
{
    const struct service_session *x = a, *y = b;
    return (x->opened_us > y->opened_us) - (x->opened_us < y->opened_us);
}

/* Describes the sessions as service_evidence.c does: the cause of a loss is the last fault before its report. */
static void list_sessions(struct service_session *all, const struct test_faults *faults, int64_t at_ms)
{
    for (size_t i = 0; i < h.n_sessions; i++) {
        const struct true_session *real = &h.sessions[i];
        all[i] = (struct service_session){.timeout_ms = TIMEOUT_MS,
                                          .opened_us = (real->opened_ms + h.delays_ms[real->server]) * US_PER_MS,
                                          .connected_us = (real->connected_ms + h.delays_ms[real->server]) * US_PER_MS,
                                          .pid = real->pid,
                                          .is_used = real->is_used,
                                          .is_stateful = real->is_stateful,
                                          .is_given_up = real->is_closed};
        int64_t lost_ms = real->reported_lost_ms < at_ms ? real->reported_lost_ms : at_ms;
        const struct test_fault *fault = test_fault_before(faults, lost_ms * US_PER_MS);
        if (!fault) continue;

        all[i].state = real->is_orphaned ? SESSION_ORPHANED : SESSION_CUT;
        all[i].cut_us = fault->at_us;
        all[i].lost_us = real->reported_lost_ms > at_ms ? INT64_MAX : (lost_ms - TIMES_APART_MS) * US_PER_MS;
        if (real->hidden_ms && real->hidden_ms * US_PER_MS < all[i].lost_us)
            all[i].lost_us = real->hidden_ms * US_PER_MS;
    }
    qsort(all, h.n_sessions, sizeof *all, by_opening);
}

/* Returns the result of `wait services` that begins at this time. */
static enum service_finding wait_from(int64_t since_ms)
{
    json_t *events = json_pack(
        "[oo]",
        OBJECT(TRACE_SERVICE, (t, (int64_t)STARTED_MS * US_PER_MS), (change, service_change_name(CHANGE_STARTED))),
        OBJECT(TRACE_SERVICE, (t, (int64_t)READY_MS * US_PER_MS), (change, service_change_name(CHANGE_READY))));
    json_t *service = OBJECT(status_service, (state, service_state_name(SERVICE_RUNNING)), (events, events));
    const struct test_faults faults = {h.faults, h.n_faults};
    struct service_session sessions[SESSIONS_MOST];
    struct service_facts facts = {.service = service,
                                  .faults = &faults,
                                  .knows_processes = true,
                                  .sessions = sessions,
                                  .n_sessions = h.n_sessions};

    struct service_watch watch = {.since_us = since_ms * US_PER_MS};
    struct service_verdict v = {0};
    for (int64_t at_ms = since_ms; !v.is_final; at_ms += POLL_MS) {
        facts.at_us = at_ms * US_PER_MS;
        list_sessions(sessions, &faults, at_ms);
        v = service_judge(&facts, &watch);
    }
    json_decref(service);
    return v.finding;
}

CASE("histories", NULL, NULL)

TEST(a_correct_service_is_green_at_each_later_moment)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        make_history(seed, false);
        int64_t first_ms = h.calm_ms + TIMES_APART_MS;
        for (int64_t later_ms = 0; later_ms < (int64_t)4 * TIMEOUT_MS; later_ms = (2 * later_ms) + 100)
            if (wait_from(first_ms + later_ms) != FINDING_PASSED) ck_abort_msg("seed %d", (int)seed);
    }
}

TEST(a_client_that_gives_up_at_the_last_fault_is_red)
{
    for (uint64_t seed = 1; seed <= SEEDS / 10; seed++) {
        make_history(seed, true);
        int64_t at_ms = h.calm_ms + TIMEOUT_MS;
        add_fault(at_ms);
        h.clients[0].session->reported_lost_ms = at_ms + TIMES_APART_MS;
        h.clients[0].session->is_orphaned = below(2);
        for (size_t i = 1; i < h.n_clients; i++) cut(&h.clients[i], at_ms + TIMES_APART_MS, 0, true);
        if (wait_from(h.calm_ms + ((int64_t)2 * TIMES_APART_MS)) != FINDING_NOT_BACK)
            ck_abort_msg("seed %d", (int)seed);
    }
}

TEST(probes_do_not_hide_a_client_that_gives_up)
{
    for (uint64_t seed = 1; seed <= SEEDS / 10; seed++) {
        make_history(seed, true);
        int64_t at_ms = h.calm_ms + TIMEOUT_MS;
        add_fault(at_ms);
        struct true_session *lost = h.clients[0].session;
        lost->reported_lost_ms = at_ms + TIMES_APART_MS;

        /* A probe of another process may stay connected. */
        struct client probe = {.pid = below(2) ? lost->pid : ++h.last_pid};
        lost->is_stateful |= probe.pid == lost->pid;
        for (int i = 1; i <= 10; i++) {
            probe.session = open_session(&probe, at_ms + ((int64_t)i * WATCH_MS));
            if (probe.pid == lost->pid || below(2)) close_session(&probe);
        }
        if (wait_from(h.calm_ms + ((int64_t)2 * TIMES_APART_MS)) != FINDING_NOT_BACK)
            ck_abort_msg("seed %d", (int)seed);
    }
}

UNIT("service_histories")
