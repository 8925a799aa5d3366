/* Tests of availability: whether clients can write, and the records of outages and of sleeps. */
#include <check.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "launcher/cluster/availability.h"
#include "launcher/history/events/events.h"
#include "launcher/system/awake.h"
#include "tests/lib/unit.h"

enum { N = 5, ALL = (1 << N) - 1 };

static struct quorum quorum;
static struct availability_server servers[N];

/* Starts with five working voters, of which zoo5 is the leader. */
static void setup(void)
{
    struct core_peer peers[N];
    for (int i = 0; i < N; i++) {
        peers[i] = (struct core_peer){.sid = i + 1, .group = -1, .weight = 1};
        servers[i] =
            (struct availability_server){.serves = true, .follows = true, .takes_clients = true, .disk_works = true};
    }
    quorum_make(&quorum, peers, N, NULL, 0);
}

static enum outage_cause cause(member_set reached)
{
    return availability_of(&quorum, servers, N, N - 1, reached, 0).cause;
}

CASE("availability", setup, NULL)

TEST(a_leader_with_a_quorum)
{
    ck_assert_int_eq(cause(ALL), OUTAGE_NONE);
    ck_assert_int_eq(cause(0x1c), OUTAGE_NONE); /* three of five, including the leader */
    ck_assert_int_eq(cause(0x18), OUTAGE_NO_QUORUM);
    servers[2].follows = false;
    ck_assert_int_eq(cause(0x1c), OUTAGE_NO_QUORUM);
}

TEST(disks_of_a_quorum)
{
    servers[0].disk_works = servers[4].disk_works = false;
    ck_assert_int_eq(cause(ALL), OUTAGE_NONE); /* the others can elect a leader */
    servers[1].disk_works = false;
    ck_assert_int_eq(cause(ALL), OUTAGE_DISK);
    /* The cause stays when the servers exit because of their disks, and without a leader. */
    servers[0].follows = servers[1].follows = servers[0].serves = servers[1].serves = false;
    ck_assert_int_eq(cause(0x1c), OUTAGE_DISK);
    ck_assert_int_eq(cause(0x10), OUTAGE_DISK);
    ck_assert_int_eq(leaderless_cause(&quorum, 0x13), OUTAGE_DISK);
    ck_assert_int_eq(leaderless_cause(&quorum, 0x11), OUTAGE_NO_LEADER);
}

/* Neither fault alone makes writes unavailable. */
TEST(a_disk_and_a_partition)
{
    servers[0].disk_works = servers[1].disk_works = false;
    ck_assert_int_eq(cause(0x1a), OUTAGE_DISK); /* three follow, and two of them can write */
    servers[1].follows = false;
    ck_assert_int_eq(cause(0x18), OUTAGE_NO_QUORUM);
    ck_assert_int_eq(leaderless_cause(&quorum, 0x03), OUTAGE_NO_LEADER);
}

TEST(a_door_for_clients)
{
    ck_assert_int_eq(availability_of(&quorum, servers, N, 4, ALL, 0).door, 4);
    for (int i = 1; i < N; i++) servers[i].takes_clients = false;
    ck_assert_int_eq(availability_of(&quorum, servers, N, 4, ALL, 0).door, 0);
    ck_assert_int_eq(cause(0x1e), OUTAGE_NO_CLIENTS); /* zoo1 is cut from the leader */
    servers[0].serves = false;
    ck_assert_int_eq(cause(ALL), OUTAGE_NO_CLIENTS);
}

TEST(names)
{
    for (enum outage_cause c = OUTAGE_NONE; c < OUTAGE_CAUSES; c++)
        ck_assert_int_eq(outage_cause_named(outage_cause_name(c)), c);
    ck_assert_int_eq(outage_cause_named("nonsense"), OUTAGE_NONE);
}

static void connect_all(member_set reached[N])
{
    for (int i = 0; i < N; i++) reached[i] = ALL;
}

static void cut(member_set reached[N], int a, int b)
{
    reached[a] &= ~member_bit(b);
    reached[b] &= ~member_bit(a);
}

TEST(voters_that_can_form_an_ensemble)
{
    member_set reached[N];
    connect_all(reached);
    ck_assert_int_eq(voters_that_can_elect(&quorum, reached, N, ALL), 5);
    /* Three servers run, and two of them are cut from each other. Only the third can reach a quorum. */
    cut(reached, 2, 3);
    ck_assert_int_eq(voters_that_can_elect(&quorum, reached, N, 0x0e), 2);
    ck_assert_int_ge(voters_that_can_elect(&quorum, reached, N, 0x0f), 3);
    /* A ring: each server reaches its two neighbours, which is a quorum. */
    connect_all(reached);
    for (int i = 0; i < N; i++) cut(reached, i, (i + 2) % N);
    ck_assert_int_eq(voters_that_can_elect(&quorum, reached, N, ALL), 3);
    ck_assert_int_eq(voters_that_can_elect(&quorum, reached, N, 0), 0);
}

/* --- sleep --- */

TEST(a_sleep_of_the_machine)
{
    const int64_t second = 1000000;
    struct awake a = awake_begin((struct awake_clocks){10 * second, 20 * second, 1000 * second});
    struct awake_change c = awake_check(&a, (struct awake_clocks){11 * second, 21 * second, 1001 * second + 500});
    ck_assert(c.slept_us == 0 && c.missed_us == 0 && c.moved_us == 0);
    /* The clock of events stops. */
    c = awake_check(&a, (struct awake_clocks){12 * second, 82 * second, 1062 * second});
    ck_assert(c.slept_us == 61 * second && c.missed_us == 60 * second && c.moved_us == 60 * second);
    /* All clocks continue, but no process does. */
    c = awake_check(&a, (struct awake_clocks){42 * second, 112 * second, 1092 * second});
    ck_assert(c.slept_us == 30 * second && c.missed_us == 0 && c.moved_us == 0);
    /* The wall clock is set. */
    c = awake_check(&a, (struct awake_clocks){43 * second, 113 * second, 93 * second});
    ck_assert(c.slept_us == 0 && c.missed_us == 0 && c.moved_us == -1000 * second);
    c = awake_check(&a, (struct awake_clocks){44 * second, 114 * second, 94 * second});
    ck_assert(c.slept_us == 0 && c.moved_us == 0);
}

/* --- events.db --- */

static const char version_1[] =
    "create table run (id integer primary key, wall_us integer not null, clock_us integer not null, cluster text not "
    "null,"
    " servers integer not null, supervisor integer not null, ended_us integer, why text);"
    "create table fact (id integer primary key, run integer not null, t integer not null, server integer not null,"
    " kind text not null, more text not null);"
    "create table traffic (id integer primary key, run integer not null, t integer not null, server integer not null,"
    " kind text not null, session integer, more text not null);"
    "insert into run values (1, 5000000, 1000000, 'c', 3, 77, 9000000, 'asked to');"
    "insert into fact (run, t, server, kind, more) values"
    " (1, 2000000, 3, 'killed', '{}'), (1, 2500000, 2, 'write', '{\"unavailable_us\":400000}'),"
    " (1, 2600000, 2, 'write', '{\"unavailable_us\":0}');"
    "pragma user_version = 1;";

static void check_log(const char *path, size_t outages)
{
    struct events_log log;
    char *why = NULL;
    ck_assert_msg(events_read(&log, path, false, 0, &why), "%s", why);
    ck_assert_uint_eq(log.n_outages, outages);
    ck_assert_int_eq(log.outages[0].since_us, 2100000);
    ck_assert_int_eq(log.outages[0].until_us, 2500000);
    ck_assert_int_eq(log.outages[0].cause, OUTAGE_NONE);
    if (outages > 1) ck_assert_int_eq(log.outages[1].cause, OUTAGE_NO_QUORUM);
    if (outages > 1) ck_assert_int_eq(log.outages[1].until_us, 3500000);
    events_log_free(&log);
}

static void add(struct events *e, const char *line)
{
    json_t *json = json_loads(line, 0, NULL);
    const struct event_line event = event_line_of(json);
    events_add(e, &event);
    json_decref(json);
}

static void remove_log(const char *path)
{
    for (const char *const *s = (const char *const[]){"", "-wal", "-shm", NULL}; *s; s++) {
        char side[64];
        snprintf(side, sizeof side, "%s%s", path, *s);
        unlink(side);
    }
}

TEST(an_outage_with_another_cause)
{
    char path[] = "/tmp/events.XXXXXX", *why = NULL;
    struct events_log log;
    close(mkstemp(path));
    struct events *e = events_open(path, "c", 3);
    add(e, "{\"t\":1000000,\"sid\":0,\"fact\":\"unavailable\",\"cause\":\"no-quorum\"}");
    add(e, "{\"t\":1500000,\"sid\":0,\"fact\":\"unavailable\",\"cause\":\"no-leader\",\"since\":1000000}");
    add(e, "{\"t\":2000000,\"sid\":3,\"fact\":\"write\",\"unavailable_us\":1000000}");
    events_close(e, "asked to");
    ck_assert_msg(events_read(&log, path, false, 0, &why), "%s", why);
    ck_assert_uint_eq(log.n_outages, 1);
    ck_assert_int_eq(log.outages[0].cause, OUTAGE_NO_LEADER);
    ck_assert(log.outages[0].since_us == 1000000 && log.outages[0].until_us == 2000000);
    events_log_free(&log);
    remove_log(path);
}

/* After a sleep, the wall time of events continues from that of the event `slept`. */
TEST(wall_time_after_a_sleep)
{
    char path[] = "/tmp/events.XXXXXX", *why = NULL;
    struct events_log log;
    sqlite3 *db;
    sqlite3_stmt *st;
    close(mkstemp(path));
    struct events *e = events_open(path, "c", 3);
    add(e, "{\"t\":5000000,\"sid\":0,\"fact\":\"slept\",\"lasted_us\":9000000,\"wall_us\":7200000000}");
    add(e, "{\"t\":6000000,\"sid\":1,\"fact\":\"started\"}");
    events_close(e, "asked to");
    ck_assert_msg(events_read(&log, path, false, 0, &why), "%s", why);
    const struct events_run *run = &log.runs[0];
    ck_assert_int_eq(events_wall_us(run, 4999999), run->wall_us + 4999999 - run->clock_us);
    ck_assert_int_eq(events_wall_us(run, 5000000), 7200000000);
    ck_assert_int_eq(events_wall_us(run, 6000000), 7201000000);
    events_log_free(&log);
    ck_assert_int_eq(sqlite3_open(path, &db), SQLITE_OK);
    ck_assert_int_eq(sqlite3_prepare_v2(db, "select at from happened where kind = 'started'", -1, &st, NULL),
                     SQLITE_OK);
    ck_assert_int_eq(sqlite3_step(st), SQLITE_ROW);
    ck_assert_str_eq((const char *)sqlite3_column_text(st, 0), "1970-01-01 02:00:01.000000");
    sqlite3_finalize(st);
    sqlite3_close(db);
    remove_log(path);
}

TEST(records_of_version_1)
{
    char path[] = "/tmp/events.XXXXXX";
    sqlite3 *db;
    close(mkstemp(path));
    ck_assert_int_eq(sqlite3_open(path, &db), SQLITE_OK);
    ck_assert_int_eq(sqlite3_exec(db, version_1, NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(db);
    check_log(path, 1); /* it can be read without a conversion */
    check_log(path, 1);
    struct events *e = events_open(path, "c", 3);
    add(e, "{\"t\":3000000,\"sid\":0,\"fact\":\"unavailable\",\"cause\":\"no-quorum\"}");
    add(e, "{\"t\":3500000,\"sid\":3,\"fact\":\"write\",\"unavailable_us\":500000}");
    events_close(e, "asked to");
    check_log(path, 2); /* it was converted once */
    events_close(events_open(path, "c", 3), "asked to");
    check_log(path, 2);
    remove_log(path);
}

UNIT("availability")
