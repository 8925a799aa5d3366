/* Tests of grouping events into incidents, and of their descriptions. */
#include <check.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/view.h"
#include "launcher/history/incidents/election.h"
#include "launcher/history/incidents/incident_show.h"
#include "launcher/history/incidents/incident_verdict.h"
#include "launcher/history/incidents/incidents.h"
#include "launcher/history/why/why.h"
#include "launcher/page/report.h"
#include "tests/lib/golden.h"
#include "tests/lib/unit.h"

static struct events_log events;
static struct incidents in;

static void setup(void)
{
    setenv("TZ", "UTC", 1);
    memset(&events, 0, sizeof events);
    memset(&in, 0, sizeof in);
}

static void teardown(void)
{
    incidents_free(&in);
    events_log_free(&events);
}

static void begin_run(void)
{
    events.runs = xrealloc(events.runs, (events.n_runs + 1) * sizeof *events.runs);
    events.runs[events.n_runs] = (struct events_run){.id = (int64_t)events.n_runs + 1, .servers = 3};
    events.n_runs++;
}

/* Adds an event with this time in ms, server, kind and additional fields. */
static void event(double ms, int sid, const char *kind, const char *more)
{
    json_t *f = json_loads(more, 0, NULL);
    ck_assert_msg(f, "%s", more);
    json_object_set_new(f, "t", json_integer((json_int_t)(ms * 1000)));
    json_object_set_new(f, "sid", json_integer(sid));
    json_object_set_new(f, "fact", json_string(kind));
    events.events = xrealloc(events.events, (events.n_events + 1) * sizeof *events.events);
    events.events[events.n_events] = event_line_of(f);
    events.events[events.n_events++].run = events.n_runs - 1;
}

static void leads(double ms, int sid)
{
    event(ms, sid, "elected",
          sid == 3 ? "{\"leader\":3,\"votes\":2,\"voters\":3}" : "{\"leader\":2,\"votes\":2,\"voters\":3}");
    event(ms + 1, sid, "epoch", "{\"epoch\":1}");
    event(ms + 2, sid, "serving", "{\"state\":\"leading\",\"epoch\":1,\"zxid\":\"0x100000000\"}");
}

/* zoo3 becomes leader at 12 ms, and writes are acknowledged from 13 ms on. */
static void boot(void)
{
    begin_run();
    for (int i = 1; i <= 3; i++) event(i, i, "started", "{\"pid\":1,\"op\":1,\"verb\":\"up\"}");
    leads(10, 3);
    event(13, 3, "write", "{\"unavailable_us\":12000}");
}

static const struct incident *at(size_t i)
{
    ck_assert_uint_gt(in.n, i);
    return &in.all[i];
}

/* Appends the sentences about an incident, each with a newline and a NUL at the end. */
static void put_sentences(struct bytes *b, const struct incident *i)
{
    json_t *all = incident_json(i, &events, "pc"), *says = json_object_get(all, "says");
    for (size_t k = 0; k < json_array_size(says); k++)
        bytes_printf(b, "%s\n", json_string_value(json_array_get(says, k)));
    bytes_u8(b, 0);
    json_decref(all);
}

CASE("incidents", setup, teardown)

TEST(a_boot_is_one)
{
    boot();
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 1);
    ck_assert_str_eq(at(0)->kind, "boot");
    ck_golden("a boot is one", at(0)->what);
    ck_assert_int_eq(incident_outage_us(at(0)), 12000);
    ck_assert_int_eq(incident_phase(at(0), MARK_DETECTED), -1);
    ck_assert_int_eq(incident_phase(at(0), MARK_ELECTED), 9000);
    ck_assert_int_eq(incident_phase(at(0), MARK_WRITTEN), 1000);
}

/* The leader is isolated at 100 ms, and zoo2 leads from 104 ms on. */
static void isolate_leader(void)
{
    boot();
    event(100, 0, "fault", "{\"op\":2,\"verb\":\"isolate\",\"text\":\"isolated\",\"targets\":[3]}");
    event(100, 0, "unavailable", "{\"cause\":\"no-quorum\"}");
    event(101, 1, "last-write", "{\"zxid\":\"0x100000001\",\"at\":89000}");
}

static void expect_sentences(const char *name, const struct incident *i)
{
    struct bytes b = {0};
    put_sentences(&b, i);
    ck_golden(name, (char *)b.data);
    bytes_free(&b);
}

TEST(the_next_write_of_a_client_can_belong_to_a_later_incident)
{
    isolate_leader();
    leads(102, 2);
    event(105, 2, "write", "{\"unavailable_us\":5000}");
    event(200, 0, "fault", "{\"op\":3,\"verb\":\"heal\",\"text\":\"healed\"}");
    incidents_find(&in, &events);
    expect_sentences("no write of a client after an outage", at(1));
    incidents_free(&in);
    event(300, 1, "first-write", "{\"zxid\":\"0x200000001\",\"session\":\"0x1\"}");
    incidents_find(&in, &events);
    ck_assert_int_eq(at(1)->client_first_us, 300000);
    expect_sentences("a write of a client in a later incident", at(1));
    ck_assert_int_eq(incident_outage_us(at(1)), 5000);
}

TEST(a_leader_that_kept_serving_reports_no_next_write)
{
    isolate_leader();
    event(150, 0, "fault", "{\"op\":3,\"verb\":\"heal\",\"text\":\"healed\"}");
    event(151, 3, "write", "{\"unavailable_us\":51000}");
    incidents_find(&in, &events);
    expect_sentences("a leader that kept serving", at(1));
}

TEST(expire_is_one_for_all_its_sessions)
{
    boot();
    event(50, 3, "session-expired", "{\"session\":\"0x1\",\"reason\":\"timeout\"}");
    for (int ms = 100; ms <= 280; ms += 90)
        event(ms, 3, "session-expired", "{\"session\":\"0x2\",\"reason\":\"ordered\"}");
    event(900, 3, "session-expired", "{\"session\":\"0x3\",\"reason\":\"ordered\"}");
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 3);
    ck_assert_str_eq(at(1)->kind, "expire");
    ck_golden("expire", at(1)->what);
    ck_assert_int_eq(incident_verdict(at(0), &events, NULL).effect, EFFECT_NONE);
    struct incident_verdict v = incident_verdict(at(2), &events, NULL);
    ck_assert_int_eq(v.cause, CAUSE_LOST_SESSION);
    ck_assert_int_eq(v.session, 3);
    free(v.text);
}

TEST(phases_add_up_to_the_outage)
{
    boot();
    event(100, 3, "killed", "{\"signal\":\"SIGKILL\",\"op\":2,\"verb\":\"kill\"}");
    event(100.5, 1, "lost-leader", "{\"leader\":3,\"reason\":\"connection closed\"}");
    event(101, 2, "vote", "{\"leader\":2,\"epoch\":1,\"zxid\":\"0x1\"}");
    event(101.5, 1, "vote", "{\"leader\":2,\"epoch\":1,\"zxid\":\"0x1\"}");
    leads(102, 2);
    event(105, 2, "write", "{\"unavailable_us\":5000}");
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 2);
    ck_golden("phases add up to the outage", at(1)->what);
    static const int64_t phases[INCIDENT_MARKS] = {500, 1000, 500, 1000, 1000, 1000};
    for (enum incident_mark m = 0; m < INCIDENT_MARKS; m++) ck_assert_int_eq(incident_phase(at(1), m), phases[m]);
    ck_assert_int_eq(incident_outage_us(at(1)), 5000);
    ck_assert_int_eq(at(1)->leader_before, 3);
    ck_assert_int_eq(at(1)->leader_after, 2);
}

static void outage(double since_ms, double until_ms, enum outage_cause cause)
{
    events.outages = xrealloc(events.outages, (events.n_outages + 1) * sizeof *events.outages);
    events.outages[events.n_outages++] = (struct events_outage){.run = events.n_runs - 1,
                                                                .since_us = (int64_t)(since_ms * 1000),
                                                                .until_us = (int64_t)(until_ms * 1000),
                                                                .cause = cause};
}

/* The leader is isolated for less than syncLimit: no server detects it, but no write is acknowledged. */
TEST(an_outage_without_an_election)
{
    boot();
    event(100, 0, "fault", "{\"verb\":\"isolate\",\"text\":\"isolated: zoo3\",\"op\":2}");
    event(100, 0, "unavailable", "{\"cause\":\"no-quorum\"}");
    event(3100, 0, "fault", "{\"verb\":\"heal\",\"text\":\"healed: zoo3\",\"op\":3}");
    event(3105, 3, "write", "{\"unavailable_us\":3005000}");
    outage(100, 3105, OUTAGE_NO_QUORUM);
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 2); /* the healing belongs to the outage */
    ck_assert_int_eq(incident_outage_us(at(1)), 3005000);
    ck_assert(at(1)->stopped && at(1)->over);
    ck_assert_int_eq(at(1)->leader_before, 3);
    ck_assert_int_eq(at(1)->leader_after, 3);
}

TEST(an_outage_that_is_not_over)
{
    boot();
    event(100, 1, "paused", "{\"signal\":\"SIGSTOP\",\"op\":2,\"verb\":\"pause\"}");
    event(100, 2, "paused", "{\"signal\":\"SIGSTOP\",\"op\":2,\"verb\":\"pause\"}");
    event(100, 0, "unavailable", "{\"cause\":\"no-quorum\"}");
    outage(100, 0, OUTAGE_NO_QUORUM);
    incidents_find(&in, &events);
    ck_assert_int_eq(incident_outage_us(at(1)), -1);
    ck_assert_int_eq(incident_unavailable_us(at(1), 400000), 300000);
    ck_assert(!at(1)->over);
}

/* After a sleep, servers lose the leader because of their timeouts. The sleep is the cause. */
TEST(the_machine_slept)
{
    boot();
    event(30000, 0, "slept", "{\"lasted_us\":20000000,\"missed_us\":0}");
    event(30900, 1, "lost-leader", "{\"leader\":3,\"reason\":\"timeout\"}");
    event(30901, 0, "unavailable", "{\"cause\":\"no-leader\"}");
    event(30910, 1, "session-expired", "{\"session\":\"0x1\"}");
    leads(30920, 2);
    event(30925, 2, "write", "{\"unavailable_us\":24000}");
    outage(30901, 30925, OUTAGE_NO_LEADER);
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 2);
    ck_assert_str_eq(at(1)->kind, "sleep");
    ck_assert_int_eq(incident_outage_us(at(1)), 24000);
}

/* --- an attached ensemble, polled once a second --- */

static void asked(double ms, int sid, const char *state, int epoch, int within_ms)
{
    char more[128];
    snprintf(more, sizeof more, "{\"state\":\"%s\",\"epoch\":%d,\"within_us\":%d}", state, epoch, within_ms * 1000);
    event(ms, sid, "serving", more);
}

static void attach(void)
{
    begin_run();
    event(0, 0, "attached", "{\"to\":\"a,b,c\"}");
    asked(5, 1, "following", 1, 0);
    asked(6, 3, "leading", 1, 0);
    event(7, 3, "led", "{\"leaderless_us\":7000}");
}

TEST(a_leader_that_cannot_be_reached)
{
    attach();
    event(1000, 3, "unreachable", "{\"reason\":\"connection refused\",\"role\":\"leader\",\"within_us\":900000}");
    event(1100, 2, "not-serving", "{\"reason\":\"it says so\",\"within_us\":100000}");
    asked(1300, 2, "leading", 2, 100);
    event(1300.1, 2, "led", "{\"leaderless_us\":300100}");
    event(3000, 3, "reachable", "{\"within_us\":1000000}");
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 3);
    ck_golden("a leader that cannot be reached", at(0)->what);
    ck_assert(!at(0)->stopped);
    ck_assert_str_eq(at(1)->kind, "unreachable");
    ck_golden("a leader that cannot be reached 2", at(1)->what);
    ck_assert(at(1)->stopped && at(1)->over && at(1)->asked);
    ck_assert_int_eq(at(1)->leaderless_us, 300100);
    ck_assert_int_eq(at(1)->within_us, 900000);
    ck_assert_int_eq(incident_outage_us(at(1)), -1);
    ck_assert_int_eq(incident_phase(at(1), MARK_SYNCHRONISED), 200000);
    ck_assert_int_eq(at(1)->leader_after, 2);
    ck_assert_str_eq(at(2)->kind, "reachable");
    struct bytes b = {0};
    put_sentences(&b, at(1));
    ck_golden("a leader that cannot be reached, to clients", (char *)b.data);
    bytes_free(&b);
}

/* The other servers are polled first, so the consequences are observed before the cause. */
TEST(a_leader_that_is_missed_late)
{
    attach();
    asked(1000, 2, "leading", 2, 900);
    event(1000.1, 2, "led", "{\"leaderless_us\":0}");
    event(1050, 3, "unreachable", "{\"reason\":\"connection refused\",\"role\":\"leader\",\"within_us\":900000}");
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 2);
    ck_assert_str_eq(at(1)->kind, "unreachable");
    ck_golden("a leader that is missed late", at(1)->what);
    ck_assert_int_eq(at(1)->leader_before, 3);
    ck_assert_int_eq(at(1)->leader_after, 2);
}

/* A former leader that can be reached again still reports its role until it detects the new leader. */
TEST(an_old_leader_that_still_reports_its_role)
{
    attach();
    event(1000, 3, "unreachable", "{\"reason\":\"timeout\",\"role\":\"leader\",\"within_us\":900000}");
    asked(1300, 2, "leading", 2, 100);
    event(1300.1, 2, "led", "{\"leaderless_us\":300100}");
    event(3000, 3, "reachable", "{\"within_us\":1000000}");
    asked(3001, 3, "leading", 1, 100);
    asked(4001, 3, "following", 2, 100);
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 3);
    ck_assert_str_eq(at(2)->kind, "reachable");
    ck_assert(!at(2)->stopped && at(2)->over);
}

TEST(a_leader_that_changes_between_two_questions)
{
    attach();
    asked(1000, 2, "leading", 2, 900);
    event(1000.1, 2, "led", "{\"leaderless_us\":0}");
    /* A later, unrelated event. */
    event(9000, 3, "unreachable", "{\"reason\":\"connection refused\",\"role\":\"follower\",\"within_us\":900000}");
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 3);
    ck_assert_str_eq(at(1)->kind, "lost");
    ck_golden("a leader that changes between two questions", at(1)->what);
    ck_assert(at(1)->over);
    ck_golden("a leader that changes between two questions 2", at(2)->what);
    ck_assert(!at(2)->stopped);
}

/* The crash was not requested, and the other servers report it first. */
TEST(a_death_that_the_others_notice_first)
{
    boot();
    event(100.5, 1, "lost-leader", "{\"leader\":3,\"reason\":\"connection closed\"}");
    event(100.6, 2, "lost-leader", "{\"leader\":3,\"reason\":\"connection closed\"}");
    event(101, 3, "exited", "{\"state\":\"crashed\",\"signal\":\"SIGSEGV\"}");
    leads(102, 2);
    event(105, 2, "write", "{\"unavailable_us\":4000}");
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 2);
    ck_assert_str_eq(at(1)->kind, "crash");
    ck_golden("a death that the others notice first", at(1)->what);
    ck_assert_int_eq(at(1)->at_us, 100500);
    ck_assert_int_eq(incident_outage_us(at(1)), 4500);
    events_log_free(&events);
    incidents_free(&in);

    boot();
    event(100.5, 1, "lost-leader", "{\"leader\":3,\"reason\":\"connection closed\"}");
    leads(102, 2);
    event(104.5, 3, "exited", "{\"state\":\"crashed\",\"exit\":16}");
    event(105, 2, "write", "{\"unavailable_us\":4000}");
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 2);
    ck_golden("a death that the others notice first 2", at(1)->what);
}

/* Timeouts are detected late but still belong to their fault. Events after the outage do not. */
TEST(a_fault_explains_one_loss)
{
    boot();
    event(100, 0, "fault", "{\"text\":\"isolated: zoo3\",\"op\":2,\"verb\":\"isolate\",\"targets\":[3]}");
    event(10100, 1, "lost-leader", "{\"leader\":3,\"reason\":\"timeout\"}");
    leads(10300, 2);
    event(10303, 2, "write", "{\"unavailable_us\":10203000}");
    event(10400, 3, "lost-quorum", "{\"synced\":1,\"needed\":2}");
    event(20000, 2, "lost-quorum", "{\"synced\":1,\"needed\":2}");
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 3);
    ck_assert_str_eq(at(1)->kind, "isolate");
    ck_assert_int_eq(incident_phase(at(1), MARK_DETECTED), 10000000);
    ck_assert_int_eq(at(1)->leader_after, 2);
    ck_golden("a fault explains one loss", at(2)->what);
    ck_assert(at(2)->stopped && !at(2)->over);
}

/* A follower that loses the leader, or a former leader that reconnects, does not interrupt writes. */
TEST(what_stops_no_write)
{
    boot();
    event(100, 1, "paused", "{\"signal\":\"SIGSTOP\",\"op\":2,\"verb\":\"pause\"}");
    event(5000, 3, "lost-learner", "{\"peer\":1,\"reason\":\"timeout\"}");
    event(6000, 1, "resumed", "{\"signal\":\"SIGCONT\",\"op\":3,\"verb\":\"resume\"}");
    event(6001, 1, "lost-leader", "{\"leader\":3,\"reason\":\"connection closed\"}");
    event(6002, 1, "elected", "{\"leader\":3,\"votes\":2,\"voters\":3}");
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 3);
    for (size_t i = 1; i < 3; i++) ck_assert(!at(i)->stopped && at(i)->over);
    ck_assert_str_eq(at(2)->what, "zoo1 resumed");
}

/* A former leader that reads old votes elects itself. This interrupts no writes while another server leads. */
TEST(an_old_leader_that_reads_old_votes)
{
    boot();
    event(100, 3, "paused", "{\"signal\":\"SIGSTOP\",\"op\":2,\"verb\":\"pause\"}");
    event(4100, 1, "lost-leader", "{\"leader\":3,\"reason\":\"timeout\"}");
    event(4102, 2, "elected", "{\"leader\":2,\"votes\":2,\"voters\":3}");
    event(4103, 2, "epoch", "{\"epoch\":2}");
    event(4104, 2, "serving", "{\"state\":\"leading\",\"epoch\":2,\"zxid\":\"0x200000000\"}");
    event(4105, 2, "write", "{\"unavailable_us\":4005000}");
    event(6000, 3, "resumed", "{\"signal\":\"SIGCONT\",\"op\":3,\"verb\":\"resume\"}");
    event(6001, 3, "lost-quorum", "{\"synced\":1,\"needed\":2}");
    event(6002, 3, "elected", "{\"leader\":3,\"votes\":2,\"voters\":3}");
    event(6003, 3, "lost-quorum", "{\"synced\":1,\"needed\":2}");
    event(6004, 3, "elected", "{\"leader\":2,\"votes\":2,\"voters\":3}");
    event(6005, 3, "serving", "{\"state\":\"following\",\"epoch\":2,\"zxid\":\"0x200000000\"}");
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 3);
    ck_assert_int_eq(incident_outage_us(at(1)), 4005000);
    ck_assert_int_eq(at(1)->leader_after, 2);
    ck_assert_str_eq(at(2)->kind, "resume");
    ck_assert(!at(2)->stopped && at(2)->over);
    ck_assert_int_eq(at(2)->leader_after, 2);
}

TEST(how_clients_saw_it)
{
    boot();
    event(50, 1, "first-write", "{\"zxid\":\"0x100000003\",\"session\":\"0x1\"}");
    event(100, 3, "killed", "{\"signal\":\"SIGKILL\",\"op\":2,\"verb\":\"kill\"}");
    event(100.5, 1, "lost-leader", "{\"leader\":3,\"reason\":\"connection closed\"}");
    event(100.5, 1, "last-write", "{\"zxid\":\"0x100000009\",\"at\":98000,\"writes\":7}");
    event(100.6, 2, "last-write", "{\"zxid\":\"0x100000009\",\"at\":98100,\"writes\":7}");
    leads(102, 2);
    event(106, 1, "session-resumed", "{\"session\":\"0x1\",\"timeout\":4000}");
    event(107, 1, "first-write", "{\"zxid\":\"0x200000003\",\"session\":\"0x1\"}");
    event(108, 2, "write", "{\"unavailable_us\":8000}");
    incidents_find(&in, &events);
    const struct incident *i = at(1);
    ck_assert_int_eq(i->client_last_us, 98100);
    ck_assert_int_eq(i->client_first_us, 107000);
    ck_assert_int_eq(incident_outage_us(i), 7000); /* the client's write was earlier than the probe's */
    struct bytes b = {0};
    put_sentences(&b, i);
    ck_golden("how clients saw it", (char *)b.data);
    bytes_free(&b);
}

/* A vote of a server for itself, as the first one of each server in an election is. */
struct own_vote {
    double ms;
    int sid, epoch;
    const char *zxid;
};

/* Adds an election with these votes, which ends at 102 ms and which zoo2 wins. The reason in its description must have
 * this name; NULL means that there must be none. */
static void expect_reason(const struct own_vote *votes, size_t n, const char *name)
{
    setup();
    boot();
    event(100, 3, "killed", "{\"signal\":\"SIGKILL\",\"op\":2,\"verb\":\"kill\"}");
    event(100.5, 3, "exited", "{\"state\":\"down\",\"signal\":\"SIGKILL\"}");
    event(101, 1, "lost-leader", "{\"leader\":3,\"reason\":\"connection closed\"}");
    bool elected = false;
    for (size_t i = 0; i < n; i++) {
        char more[96];
        snprintf(more, sizeof more, "{\"leader\":%d,\"epoch\":%d,\"zxid\":\"%s\",\"round\":2}", votes[i].sid,
                 votes[i].epoch, votes[i].zxid);
        if (!elected && votes[i].ms > 102) event(102, 2, "elected", "{\"leader\":2,\"votes\":2,\"voters\":3}");
        elected = elected || votes[i].ms > 102;
        event(votes[i].ms, votes[i].sid, "vote", more);
    }
    if (!elected) event(102, 2, "elected", "{\"leader\":2,\"votes\":2,\"voters\":3}");
    event(106, 2, "epoch", "{\"epoch\":9}");
    event(107, 2, "serving", "{\"state\":\"leading\",\"epoch\":9,\"zxid\":\"0x900000000\"}");
    event(108, 2, "write", "{\"unavailable_us\":8000}");
    incidents_find(&in, &events);
    struct bytes b = {0};
    ck_assert(election_reason(&b, at(1), &events) == (name != NULL));
    bytes_u8(&b, 0);
    if (name) ck_golden(name, (char *)b.data);
    bytes_free(&b);
    teardown();
}
#define EXPECT_REASON(name, ...)                                                                                       \
    expect_reason((const struct own_vote[]){__VA_ARGS__},                                                              \
                  sizeof((const struct own_vote[]){__VA_ARGS__}) / sizeof(struct own_vote), name)

TEST(why_somebody_was_elected)
{
    EXPECT_REASON("elected by its history", {101, 1, 1, "0x100000004"}, {101, 2, 1, "0x100000005"});
    EXPECT_REASON("elected by its id", {101, 1, 1, "0x100000005"}, {101, 2, 1, "0x100000005"});
    /* The epoch is compared first. */
    EXPECT_REASON("elected by its epoch", {101, 1, 1, "0x100000009"}, {101, 2, 2, "0x100000005"});
    EXPECT_REASON("elected by its epoch and zxid", {101, 1, 2, "0x100000004"}, {101, 2, 2, "0x100000005"},
                  {101, 4, 1, "0x100000009"});
    EXPECT_REASON("elected by its epoch, zxid and id", {101, 1, 2, "0x100000005"}, {101, 2, 2, "0x100000005"},
                  {101, 4, 1, "0x100000009"});
    /* The events do not explain the result, so no reason is given. */
    EXPECT_REASON(NULL, {101, 1, 1, "0x100000006"}, {101, 2, 1, "0x100000005"});
    setup();
}

/* A server that would have won started too late. */
TEST(why_a_higher_id_was_not_elected)
{
    EXPECT_REASON("elected before a higher id voted", {101, 1, 1, "0x100000005"}, {101, 2, 1, "0x100000005"},
                  {103, 3, 1, "0x100000005"});
    EXPECT_REASON("elected before newer histories voted", {101, 1, 1, "0x100000004"}, {101, 2, 1, "0x100000005"},
                  {103, 3, 1, "0x100000006"}, {103, 4, 2, "0x100000001"});
    /* A late vote that would not have won is no criterion. */
    EXPECT_REASON("elected by its id", {101, 1, 1, "0x100000005"}, {101, 2, 1, "0x100000005"}, {103, 3, 0, "0x0"});
    /* A later vote with the epoch of the new leader belongs to another election. */
    EXPECT_REASON("elected by its id", {101, 1, 1, "0x100000005"}, {101, 2, 1, "0x100000005"},
                  {107.5, 3, 9, "0x900000001"});
    setup();
}

TEST(the_end_of_a_run_is_no_incident)
{
    boot();
    event(100, 0, "down", "{\"why\":\"asked to\"}");
    event(101, 3, "stopped", "{\"signal\":\"SIGTERM\",\"op\":2,\"verb\":\"down\"}");
    event(102, 1, "lost-leader", "{\"leader\":3,\"reason\":\"connection closed\"}");
    boot();
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 2);
    ck_assert_str_eq(at(1)->kind, "boot");
    ck_assert_int_eq(at(1)->number, 2);
    ck_assert_ptr_eq(at(1)->run, &events.runs[1]);
}

/* A change of members is reported once, even if several servers report it. It is not reported if it is the result of
 * `add`, or if the first leader sets the configuration. */
TEST(members_that_a_client_changed)
{
    boot();
    event(50, 3, "reconfig", "{\"version\":\"0x100000000\",\"voters\":3,\"observers\":0}");
    event(100, 0, "fault", "{\"text\":\"zoo4 comes\",\"op\":2,\"verb\":\"add\",\"targets\":[4]}");
    event(110, 3, "reconfig", "{\"version\":\"0x100000003\",\"voters\":4,\"observers\":0}");
    event(900, 3, "reconfig", "{\"version\":\"0x100000009\",\"voters\":3,\"observers\":1}");
    event(2000, 2, "reconfig", "{\"version\":\"0x100000009\",\"voters\":3,\"observers\":1}");
    incidents_find(&in, &events);
    ck_assert_uint_eq(in.n, 3);
    ck_assert_str_eq(at(1)->kind, "add");
    ck_assert_str_eq(at(2)->kind, "reconfig");
    ck_golden("members that a client changed", at(2)->what);
}

/* Random events in any order must be handled without an error. */
TEST(nonsense)
{
    static const char *const kinds[] = {"started",     "killed",      "paused",      "resumed", "exited", "fault",
                                        "lost-leader", "lost-quorum", "elected",     "serving", "write",  "last-write",
                                        "first-write", "down",        "not-serving", "vote",    "epoch",  ""};
    unsigned seed = 7;
    for (int round = 0; round < 12; round++) {
        begin_run();
        for (int k = 0; k < 40; k++) {
            seed = seed * 1103515245 + 12345;
            event(k * (seed >> 24 & 15), (int)(seed >> 16 & 3), kinds[(seed >> 8) % (sizeof kinds / sizeof *kinds)],
                  seed & 64 ? "{\"leader\":2,\"state\":\"leading\",\"op\":3}"
                            : "{\"unavailable_us\":5,\"state\":\"crashed\",\"at\":77}");
        }
    }
    incidents_find(&in, &events);
    ck_assert_uint_gt(in.n, 0);
    struct bytes b = {0};
    incidents_table(&b, in.all, in.n, 0);
    for (size_t i = 0; i < in.n; i++) {
        incident_text(&b, &in.all[i], &events, "pseudo-cluster", 80);
        json_decref(incident_json(&in.all[i], &events, "pseudo-cluster"));
    }
    json_t *all = json_array();
    for (size_t i = 0; i < in.n; i++) json_array_append_new(all, incident_json(&in.all[i], &events, "pseudo-cluster"));
    report_page_put(&b, &(struct report){.name = "<c>", .incidents = all, .samples = all});
    json_decref(all);
    bytes_u8(&b, 0);
    ck_assert_ptr_null(strstr((char *)b.data, "<c>"));
    bytes_free(&b);
}

/* Returns the number of times that a text occurs in the report. */
static int count_in_report(const struct bytes *report, const char *text)
{
    int n = 0;
    for (const char *at = (char *)report->data; (at = strstr(at, text)); at++) n++;
    return n;
}

/* The text of an event can come from users, for example the name of a file. It must not end the element of the data. */
TEST(no_text_ends_the_data_of_a_report)
{
    static const char evil[] = "</script><img src=x onerror=alert(1)><!--";
    struct bytes plain = {0}, hostile = {0};
    json_t *none = json_array(), *some = json_pack("[{s:s}]", "what", evil), *test = json_pack("{s:s}", "output", evil);
    report_page_put(&plain, &(struct report){.name = "demo", .incidents = none, .samples = none});
    report_page_put(&hostile, &(struct report){.name = evil, .test = test, .incidents = some, .samples = none});
    bytes_u8(&plain, 0);
    bytes_u8(&hostile, 0);
    ck_assert_int_eq(count_in_report(&hostile, "</script"), count_in_report(&plain, "</script"));
    ck_assert_int_eq(count_in_report(&hostile, "<!--"), 0);
    ck_assert_int_eq(count_in_report(&hostile, "<img"), 0);
    ck_assert_int_eq(count_in_report(&hostile, "onerror=alert(1)"), 3);
    json_decref(test);
    json_decref(none);
    json_decref(some);
    bytes_free(&plain);
    bytes_free(&hostile);
}

/* Returns the state after the last event. */
static struct moment last_moment(void)
{
    incidents_free(&in);
    incidents_find(&in, &events);
    return in.moments[events.n_events - 1];
}

TEST(the_state_after_each_event)
{
    boot();
    struct moment now = last_moment();
    ck_assert(now.ensemble.leader == 3 && now.ensemble.epoch == 1 && now.ensemble.stopped_us == 0);
    event(100, 3, "paused", "{\"signal\":\"SIGSTOP\",\"op\":2,\"verb\":\"pause\"}");
    now = last_moment();
    ck_assert(now.server.state == SERVER_PAUSED && now.ensemble.leader == NO_SERVER && now.ensemble.epoch == 1);
    event(100, 0, "unavailable", "{\"cause\":\"no-leader\"}");
    now = last_moment();
    ck_assert(now.ensemble.stopped_us == 100000 && now.ensemble.cause == OUTAGE_NO_LEADER);
    event(5000, 1, "vote", "{\"leader\":2,\"epoch\":1,\"zxid\":\"0x1\"}");
    ck_assert_int_eq(last_moment().server.vote, 2);
    event(5001, 2, "elected", "{\"leader\":2,\"votes\":2,\"voters\":3}");
    event(5002, 2, "serving", "{\"state\":\"leading\",\"epoch\":2,\"zxid\":\"0x200000000\"}");
    now = last_moment();
    ck_assert(server_now_leads(&now.server) && now.server.zxid == 0x200000000 && now.server.leader == 2);
    event(5003, 2, "write", "{\"unavailable_us\":4903000}");
    /* It still reports that it leads, but the epoch of the other one is later. */
    event(6000, 3, "resumed", "{\"signal\":\"SIGCONT\",\"op\":3,\"verb\":\"resume\"}");
    now = last_moment();
    ck_assert(server_now_leads(&now.server) && now.ensemble.leader == 2 && now.ensemble.stopped_us == 0);
}

/* The oldest events are deleted first, so the log can begin while servers are running. */
TEST(a_log_without_its_beginning)
{
    begin_run();
    event(100, 3, "serving", "{\"state\":\"leading\",\"epoch\":4,\"zxid\":\"0x400000000\"}");
    ck_assert_int_eq(last_moment().ensemble.leader, 3);
    event(200, 3, "killed", "{\"signal\":\"SIGKILL\",\"op\":2,\"verb\":\"kill\"}");
    event(201, 3, "exited", "{\"state\":\"down\",\"signal\":\"SIGKILL\"}");
    event(202, 3, "snapshot", "{\"zxid\":\"0x400000001\"}");
    struct moment now = last_moment();
    ck_assert(now.server.state == SERVER_DOWN && now.ensemble.leader == NO_SERVER);
}

/* The replay of an incident begins with the state before it. */
TEST(an_incident_contains_the_state_before_it)
{
    boot();
    event(50, 0, "fault", "{\"verb\":\"partition\",\"text\":\"partition\",\"op\":2,\"cut\":[[1,2]]}");
    event(100, 3, "killed", "{\"signal\":\"SIGKILL\",\"op\":3,\"verb\":\"kill\"}");
    incidents_find(&in, &events);
    json_t *all = incident_json(at(in.n - 1), &events, "pseudo-cluster"), *before = json_object_get(all, "before");
    json_t *servers = json_object_get(before, "servers");
    ck_assert_uint_eq(json_array_size(servers), 3);
    ck_assert_str_eq(field_string(json_array_get(servers, 2), "role"), "leader");
    ck_assert_str_eq(field_string(json_array_get(servers, 0), "state"), "starting");
    ck_assert_int_eq(field_number(json_object_get(before, "ensemble"), "leader", 0), 3);
    ck_assert_uint_eq(json_array_size(json_object_get(before, "cut")), 1);
    json_decref(all);
}

TEST(why_a_session_expired)
{
    boot();
    event(100, 1, "session-opened", "{\"session\":\"0xab\",\"timeout\":4000}");
    event(200, 1, "paused", "{\"signal\":\"SIGSTOP\",\"op\":2,\"verb\":\"pause\"}");
    event(300, 1, "resumed", "{\"signal\":\"SIGCONT\",\"op\":3,\"verb\":\"resume\"}");
    event(400, 1, "session-left", "{\"session\":\"0xab\",\"reason\":\"connection closed\"}");
    event(5000, 3, "session-expired", "{\"session\":\"0xab\",\"timeout\":4000,\"reason\":\"timeout\"}");
    struct why_scene scene = {NULL, &events, "pseudo-cluster", 6000000, "zkserver", 0, NULL};
    struct why w;
    ck_assert(why_session(&w, &scene, 0xab));
    ck_assert_str_eq(w.causes[0].code, "client-gone"); /* a pause shorter than the timeout is not the cause */
    why_free(&w);
    ck_assert(!why_session(&w, &scene, 0xac));
}

/* Returns the first cause in `why` of a session that opened at 100 ms on zoo1 and expired at 60 s. */
static const char *cause_of_expiry(void)
{
    static char code[32];
    event(60000, 3, "session-expired", "{\"session\":\"0xab\",\"timeout\":4000,\"reason\":\"timeout\"}");
    struct why_scene scene = {NULL, &events, "pseudo-cluster", 70000000, "zkserver", 0, NULL};
    struct why w;
    ck_assert(why_session(&w, &scene, 0xab));
    snprintf(code, sizeof code, "%s", w.causes[0].code);
    why_free(&w);
    return code;
}

/* Adds `isolate zoo1` from 1 s until this time. */
static void isolated_until(double ms)
{
    boot();
    event(100, 1, "session-opened", "{\"session\":\"0xab\",\"timeout\":4000}");
    event(1000, 0, "fault", "{\"verb\":\"isolate\",\"targets\":[1]}");
    event(ms, 0, "fault", "{\"verb\":\"heal\",\"targets\":[1]}");
}

TEST(a_healed_fault_expires_no_session)
{
    isolated_until(59000);
    ck_assert_str_eq(cause_of_expiry(), "server-cut");
    teardown();
    setup();
    isolated_until(20000); /* long before the client's last ping */
    ck_assert_str_eq(cause_of_expiry(), "client-silent");
    teardown();
    setup();
    boot();
    event(100, 1, "session-opened", "{\"session\":\"0xab\",\"timeout\":4000}");
    event(1000, 0, "fault", "{\"verb\":\"drop-clients\",\"targets\":[1]}"); /* affects another connection */
    event(50000, 1, "session-left", "{\"session\":\"0xab\",\"reason\":\"connection closed\"}");
    ck_assert_str_eq(cause_of_expiry(), "client-gone");
}

TEST(a_long_pause_of_its_server_expires_a_session)
{
    boot();
    event(100, 1, "session-opened", "{\"session\":\"0xab\",\"timeout\":4000}");
    event(2000, 1, "jvm-pause", "{\"lasted_us\":5000000}");  /* long before the client's last ping */
    event(58000, 1, "jvm-pause", "{\"lasted_us\":1000000}"); /* too short */
    event(59000, 1, "slow-fsync", "{\"lasted_us\":3500000}");
    ck_assert_str_eq(cause_of_expiry(), "slow-fsync");
}

UNIT("incidents")
