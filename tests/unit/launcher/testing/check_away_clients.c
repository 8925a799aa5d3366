/* Tests of the definition of a client that is away, with given times in ms. */
#include <check.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/system/text.h"
#include "launcher/testing/clients/away_clients.h"
#include "tests/lib/unit.h"

enum { SERVER = 1, SESSIONS_MOST = 8, NOBODY = 0, EXITED_PID = INT32_MAX };

static struct away_clients away;
static pid_t process; /* of the next sessions */

static void setup(void)
{
    away = (struct away_clients){.status = {.n = 1, .leader = SERVER}, .sessions = {.n_listings = 1, .leader = SERVER}};
    away.status.servers[0] = (struct server_status){.id = SERVER};
    away.sessions.listings[0] = (struct server_listing){away.status.servers, LISTING_COMPLETE, .has_ephemerals = true};
    away.sessions.connections = xcalloc(SESSIONS_MOST, sizeof(struct connection));
    process = getpid();
}

static void teardown(void)
{
    away_clients_free(&away);
}

static int64_t us(int64_t ms)
{
    return ms * US_PER_MS;
}

static struct session_trail *opened(int64_t at_ms)
{
    struct session_trail *trail = session_history_get(&away.trails, (int64_t)away.trails.n + 1);
    trail->last.server = SERVER;
    trail->opened_us = trail->last.connected_us = us(at_ms);
    usage_list_add(&away.counts.processes, (struct usage_item){.session = trail->session, .number = process});
    return trail;
}

/* The next three functions add a session, and return its id. refused_ms is 0 if its client has not tried to return. */
static int64_t expired(int64_t at_ms, int64_t refused_ms)
{
    struct session_trail *trail = opened(1);
    trail->expired_us = us(at_ms);
    trail->refused_us = us(refused_ms);
    return trail->session;
}

static int64_t closed(int64_t opened_ms, int64_t closed_ms)
{
    struct session_trail *trail = opened(opened_ms);
    trail->closed_us = us(closed_ms);
    return trail->session;
}

static int64_t connected(int64_t opened_ms)
{
    int64_t session = opened(opened_ms)->session;
    usage_list_add(&away.sessions.live, (struct usage_item){SERVER, session, .number = 1});
    away.sessions.connections[away.sessions.n++] = (struct connection){session, .at = away.sessions.listings};
    return session;
}

/* Returns the session of the one client that is away, or NOBODY. */
static int64_t away_at(int64_t at_ms)
{
    away.at_us = us(at_ms);
    ck_assert(away_clients_find(&away, (struct client_word){.by = CLIENT_NONE}));
    ck_assert_uint_le(away.n, 1);
    return away.n ? away.all->trail->session : NOBODY;
}

CASE("away clients", setup, teardown)

TEST(a_brief_session_replaces_none)
{
    int64_t old = expired(1000, 0);
    closed(2000, 2199);
    ck_assert_int_eq(away_at(3000), old);
    closed(4000, 4200);
    ck_assert_int_eq(away_at(5000), NOBODY);
}

TEST(a_brief_session_after_the_refusal_is_the_return)
{
    int64_t old = expired(1000, 2000);
    closed(1999, 2001);
    ck_assert_int_eq(away_at(3000), old);
    closed(4000, 4001);
    ck_assert_int_eq(away_at(4002), NOBODY);
    ck_assert_int_eq(away.last_back_us, us(4001));
}

TEST(a_condition_waits_beyond_a_brief_session_without_a_request)
{
    away.brief_return = BRIEF_RETURN_WITH_REQUEST;
    int64_t old = expired(1000, 1500);
    closed(1501, 1502);
    ck_assert_int_eq(away_at(2000), old);
    usage_list_add(&away.counts.requests, (struct usage_item){.session = closed(2500, 2501), .number = 1});
    ck_assert_int_eq(away_at(2502), NOBODY);
}

TEST(an_open_session_must_last_even_after_the_refusal)
{
    expired(1000, 1500);
    int64_t next = connected(2000);
    ck_assert_int_eq(away_at(2199), next);
    ck_assert_int_eq(away_at(2200), NOBODY);
}

TEST(the_wait_for_the_search_is_not_part_of_that_time)
{
    expired(1000, 1500);
    int64_t next = connected(2000);
    usage_list_add(&away.counts.released, (struct usage_item){.session = next, .number = us(2500)});
    ck_assert_int_eq(away_at(2699), next);
    ck_assert_int_eq(away_at(2700), NOBODY);
}

TEST(the_refused_client_is_replaced_first_and_only_once)
{
    expired(1000, 1500);
    int64_t silent = expired(1200, 0);
    connected(2000);
    closed(2500, 2501);
    ck_assert_int_eq(away_at(3000), silent);
    connected(4000);
    ck_assert_int_eq(away_at(5000), NOBODY);
}

TEST(another_process_replaces_none)
{
    int64_t old = expired(1000, 1500);
    process = EXITED_PID;
    closed(2000, 2500);
    ck_assert_int_eq(away_at(3000), old);
}

TEST(a_process_can_exit_before_or_after_it_is_back)
{
    process = EXITED_PID;
    expired(1000, 1500);
    struct session_trail *next = opened(2000);
    next->last.has_socket_end = true;
    next->expired_us = us(4000);
    for (int64_t exit_ms = 2199; exit_ms <= 2200; exit_ms++) {
        next->last.disconnected_us = us(exit_ms);
        ck_assert_int_eq(away_at(5000), NOBODY);
        ck_assert_uint_eq(away.n_exited, 1);
        ck_assert(away.exited->was_back == (exit_ms == 2200));
        ck_assert_int_eq(away.exited->earlier_us, exit_ms == 2200 ? 0 : us(1));
    }
}

UNIT("away_clients")
