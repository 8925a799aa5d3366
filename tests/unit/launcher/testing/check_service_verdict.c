/* Tests of the verdict about a service, with given times in ms. */
#include <check.h>

#include "base/text/typed.h"
#include "launcher/protocol/services.h"
#include "launcher/testing/services/service_verdict.h"
#include "tests/lib/unit.h"

enum { SESSIONS_MOST = 8, FAULT_MS = 1000, WAIT_MS = 2000 };

static json_t *service;
static struct service_session sessions[SESSIONS_MOST];
static struct service_facts facts;
static struct service_watch watch;
static char fault_name[] = "`kill leader`";
static struct test_fault fault = {(int64_t)FAULT_MS * US_PER_MS, .name = fault_name};
static const struct test_faults faults = {&fault, 1};

static int64_t us(int64_t ms)
{
    return ms * US_PER_MS;
}

static json_t *add_event(enum service_change change, int64_t at_ms, enum service_state state)
{
    json_t *event = OBJECT(TRACE_SERVICE, (t, us(at_ms)), (change, service_change_name(change)));
    json_array_append_new(FIELD(service, status_service, events), event);
    FIELD_SET(service, status_service, state, service_state_name(state));
    return event;
}

static json_t *add_exit(int64_t at_ms, int status)
{
    json_t *event = add_event(CHANGE_EXITED, at_ms, status ? SERVICE_CRASHED : SERVICE_EXITED);
    return FIELD_SET(event, TRACE_SERVICE, exit, status);
}

static struct service_session *add_session(int64_t opened_ms)
{
    struct service_session *one = &sessions[facts.n_sessions++];
    *one = (struct service_session){.opened_us = us(opened_ms), .connected_us = us(opened_ms), .is_used = true};
    return one;
}

static void cut(struct service_session *one, bool has_exited)
{
    one->state = has_exited ? SESSION_ORPHANED : SESSION_CUT;
    one->cut_us = one->lost_us = fault.at_us;
}

/* The service is ready, and has one session. */
static void setup(void)
{
    service = OBJECT(status_service, (name, "a"), (events, json_array()));
    facts =
        (struct service_facts){.service = service, .faults = &faults, .knows_processes = true, .sessions = sessions};
    watch = (struct service_watch){.since_us = us(WAIT_MS)};
    add_event(CHANGE_STARTED, 10, SERVICE_RUNNING);
    add_session(20);
    add_event(CHANGE_READY, 320, SERVICE_RUNNING);
}

static void teardown(void)
{
    json_decref(service);
}

static struct service_verdict judge_at(int64_t at_ms)
{
    facts.at_us = us(at_ms);
    return service_judge(&facts, &watch);
}

#define assert_verdict(at_ms, expected, final)                                                                         \
    do {                                                                                                               \
        const struct service_verdict verdict = judge_at(at_ms);                                                        \
        ck_assert_int_eq(verdict.finding, expected);                                                                   \
        ck_assert_int_eq(verdict.is_final, final);                                                                     \
    } while (0)

CASE("exits", setup, teardown)

TEST(an_undisturbed_service_passes_at_once)
{
    assert_verdict(WAIT_MS, FINDING_PASSED, true);
}

TEST(each_combination_of_an_exit)
{
    enum { FAILS = 1, CUT = 2, ORDERED = 4, RESTARTS = 8, LAZY = 16, UNKNOWN = 32, ALL = 64 };
    for (int c = 0; c < ALL; c++) {
        teardown();
        setup();
        FIELD_SET(service, status_service, lazy, (c & LAZY) != 0);
        facts.knows_processes = !(c & UNKNOWN);
        if (c & CUT) cut(sessions, true);
        FIELDS_SET(add_exit(1100, c & FAILS), TRACE_SERVICE, (ordered, (c & ORDERED) != 0),
                   (restarts, (c & RESTARTS) != 0));

        bool is_excused = c & (ORDERED | RESTARTS), is_cut = (c & CUT) && !(c & (LAZY | UNKNOWN));
        const struct service_verdict verdict = judge_at(WAIT_MS);
        ck_assert_msg(service_verdict_fails(&verdict) == (!is_excused && ((c & FAILS) || is_cut)), "combination %d", c);
    }
}

TEST(a_fault_after_the_exit_has_not_cut_it)
{
    cut(sessions, true);
    add_exit(FAULT_MS - 1, 0);
    assert_verdict(WAIT_MS, FINDING_PASSED, true);
}

TEST(a_session_of_the_next_process_does_not_excuse_an_exit)
{
    cut(sessions, true);
    add_exit(1100, 0);
    add_event(CHANGE_STARTED, 1200, SERVICE_RUNNING);
    add_session(1300);
    assert_verdict(WAIT_MS, FINDING_EXITED_CUT, true);
}

TEST(a_service_that_was_blocked_cannot_finish_without_a_session)
{
    facts.n_sessions = 0;
    add_event(CHANGE_BLOCKED, 330, SERVICE_RUNNING);
    add_exit(1100, 0);
    assert_verdict(WAIT_MS, FINDING_EXITED_BLOCKED, true);
}

TEST(a_second_spawn_excuses_only_a_reported_exit)
{
    json_t *exit = add_exit(1100, 1);
    for (int c = 0; c < 4; c++) {
        FIELD_SET(exit, listed_exit, reported, (c & 1) != 0);
        FIELD_SET(service, status_service, replaced, (c & 2) != 0);
        assert_verdict(WAIT_MS, c == 3 ? FINDING_PASSED : FINDING_CRASHED, true);
    }
}

TEST(restarts_do_not_count_while_a_killed_session_is_alive)
{
    struct restart_count count = {.killed_us = us(FAULT_MS)};
    const json_t *exit = add_exit(1500, 1);
    sessions->is_alive = true;
    for (int i = 0; i < 10; i++)
        ck_assert_int_eq(service_plan_restart(&facts, us(1100), exit, &count), i < 2 ? 500 << i : 2000);

    /* The session of a failed start is no such session. */
    sessions->is_alive = false;
    add_session(1200)->is_alive = true;
    const int64_t pauses_ms[] = {2000, 2000, 2000, 0};
    for (size_t i = 0; i < sizeof pauses_ms / sizeof *pauses_ms; i++)
        ck_assert_int_eq(service_plan_restart(&facts, us(1100), exit, &count), pauses_ms[i]);
}

TEST(despite_a_killed_session_an_exit_counts_after_a_cut_or_without_a_leader)
{
    enum { UNTOUCHED, LOST, RESUMED, NO_LEADER, CUT_AFTER_EXIT, KINDS };
    for (int kind = 0; kind < KINDS; kind++) {
        teardown();
        setup();
        sessions->is_alive = true;
        struct service_session *own = add_session(600);
        if (kind == LOST || kind == CUT_AFTER_EXIT) cut(own, true);
        if (kind == RESUMED) own->connected_us = us(1100);
        facts.lacks_leader = kind == NO_LEADER;

        struct restart_count count = {SERVICE_RESTARTS_MOST, .killed_us = us(400)};
        const json_t *exit = add_exit(kind == CUT_AFTER_EXIT ? FAULT_MS - 1 : 1500, 1);
        bool restarts = service_plan_restart(&facts, us(500), exit, &count) > 0;
        ck_assert_msg(restarts == (kind == UNTOUCHED || kind == CUT_AFTER_EXIT), "kind %d", kind);
    }
}

CASE("checks", setup, teardown)

TEST(the_check_follows_the_watch_and_has_the_limit_of_a_session)
{
    FIELD_SET(service, status_service, can_check, true);
    facts.back_us = us(1500);
    assert_verdict(2499, FINDING_WATCHING, false);
    assert_verdict(2500, FINDING_CHECKING, false);
    ck_assert_int_eq(judge_at(2500).check_until_us, us(WAIT_MS + BACK_WITHIN_MS));

    facts.check = HEALTH_FAILED;
    assert_verdict(WAIT_MS + BACK_WITHIN_MS, FINDING_CHECK_FAILED, true);
    facts.check = HEALTH_PASSED;
    assert_verdict(3000, FINDING_PASSED, true);
}

CASE("returns", setup, teardown)

TEST(a_session_gets_30_seconds_or_its_timeout)
{
    cut(sessions, false);
    assert_verdict(WAIT_MS + 29999, FINDING_NOT_BACK, false);
    assert_verdict(WAIT_MS + 30000, FINDING_NOT_BACK, true);
    sessions->timeout_ms = 40000;
    assert_verdict(WAIT_MS + 39999, FINDING_NOT_BACK, false);
}

TEST(a_session_gets_twice_the_last_outage_up_to_2_minutes)
{
    const int64_t outage_and_time_ms[][2] = {{10000, 30000}, {40000, 80000}, {600000, 120000}};
    cut(sessions, false);
    for (size_t i = 0; i < sizeof outage_and_time_ms / sizeof *outage_and_time_ms; i++) {
        facts.outage_us = us(outage_and_time_ms[i][0]);
        assert_verdict(WAIT_MS + outage_and_time_ms[i][1] - 1, FINDING_NOT_BACK, false);
        assert_verdict(WAIT_MS + outage_and_time_ms[i][1], FINDING_NOT_BACK, true);
    }

    watch.until_us = us(3000);
    ck_assert(judge_at(3000).has_timed_out);
}

TEST(the_watch_lasts_a_second_and_no_later_fault_prolongs_it)
{
    facts.back_us = us(1500);
    assert_verdict(2499, FINDING_WATCHING, false);
    cut(sessions, false);
    assert_verdict(2500, FINDING_PASSED, true);
}

TEST(a_later_session_counts_when_it_is_used)
{
    cut(sessions, false);
    struct service_session *later = add_session(1500);
    later->is_used = false;
    assert_verdict(WAIT_MS, FINDING_NOT_BACK, false);
    later->is_used = true;
    assert_verdict(WAIT_MS, FINDING_WATCHING, false);
}

TEST(a_running_process_needs_a_successor_for_each_session)
{
    cut(sessions, false);
    cut(add_session(30), false);
    add_session(1500);
    assert_verdict(5000, FINDING_NOT_BACK, false);

    cut(&sessions[0], true);
    cut(&sessions[1], true);
    assert_verdict(5000, FINDING_PASSED, true);
}

TEST(the_new_session_of_one_worker_does_not_hide_another_that_has_exited)
{
    cut(sessions, true);
    cut(add_session(30), false);
    sessions[1].seems_replaced = true;
    add_session(1500);
    ck_assert_ptr_eq(judge_at(5000).session, sessions);
    assert_verdict(5000, FINDING_NOT_BACK, false);

    add_session(1600);
    assert_verdict(5000, FINDING_PASSED, true);
}

TEST(a_session_that_was_closed_before_the_fault_replaces_none)
{
    add_session(500);
    cut(sessions, false);
    assert_verdict(5000, FINDING_NOT_BACK, false);
}

TEST(a_session_from_just_before_a_command_replaces_none)
{
    add_session(FAULT_MS - 1);
    cut(sessions, false);
    assert_verdict(5000, FINDING_NOT_BACK, false);
}

TEST(an_earlier_fault_explains_a_loss_only_if_it_has_hidden_that)
{
    static struct test_fault both[2];
    static const struct test_faults two = {both, 2};
    both[0] = (struct test_fault){.at_us = us(400)};
    both[1] = fault;
    facts.faults = &two;
    add_session(500);
    cut(sessions, false);
    assert_verdict(5000, FINDING_NOT_BACK, false);

    sessions->lost_us = both[0].at_us;
    assert_verdict(5000, FINDING_PASSED, true);
}

TEST(after_many_restarts_a_process_must_outlive_its_predecessor)
{
    for (int64_t at_ms = 4010; at_ms < 20000; at_ms += 5000) {
        FIELDS_SET(add_exit(at_ms, 1), TRACE_SERVICE, (restarts, true), (uncounted, true));
        add_event(CHANGE_STARTED, at_ms + 1000, SERVICE_RUNNING);
    }
    add_session(20100);
    assert_verdict(24010 + WATCH_MS - 1, FINDING_UNPROVEN, false);
    assert_verdict(24010 + WATCH_MS, FINDING_PASSED, true);
}

TEST(a_lasting_fault_excuses_only_the_sessions_that_it_blocks)
{
    cut(sessions, false);
    sessions->access = ACCESS_BLOCKED;
    assert_verdict(WAIT_MS, FINDING_WATCHING, false);
    assert_verdict(WAIT_MS + WATCH_MS, FINDING_BLOCKED, true);

    cut(add_session(30), false);
    assert_verdict(WAIT_MS + WATCH_MS, FINDING_NOT_BACK, false);
}

TEST(a_process_for_which_no_command_has_waited_needs_a_session)
{
    FIELD_SET(add_exit(1100, 1), TRACE_SERVICE, restarts, true);
    add_event(CHANGE_STARTED, 1600, SERVICE_RUNNING);
    assert_verdict(WAIT_MS, FINDING_NO_SESSION, false);
    add_session(2100);
    assert_verdict(3099, FINDING_WATCHING, false);
    assert_verdict(3100, FINDING_PASSED, true);
}

TEST(without_processes_it_watches_until_no_session_is_disconnected)
{
    facts.knows_processes = false;
    facts.has_disconnected = true;
    assert_verdict(4000, FINDING_WATCHING, false);
    facts.has_disconnected = false;
    assert_verdict(4100, FINDING_WATCHING, false);
    assert_verdict(5100, FINDING_PASSED, true);
}

CASE("probes", setup, teardown)

TEST(each_combination_of_a_lost_session_and_a_new_one)
{
    enum { ORPHANED = 1, HAD_STATE = 2, OTHER_PROCESS = 4, GIVEN_UP = 8, HAS_STATE = 16, ALL = 32 };
    for (int c = 0; c < ALL; c++) {
        teardown();
        setup();
        cut(sessions, c & ORPHANED);
        sessions->pid = 7;
        sessions->is_stateful = c & HAD_STATE;

        struct service_session *later = add_session(1500);
        later->pid = c & OTHER_PROCESS ? 8 : 7;
        later->is_given_up = c & GIVEN_UP;
        later->is_stateful = c & HAS_STATE;

        bool is_foreign = (c & OTHER_PROCESS) && !(c & ORPHANED);
        bool is_probe = (c & HAD_STATE) && (c & GIVEN_UP) && !(c & HAS_STATE);
        const struct service_verdict verdict = judge_at(5000);
        ck_assert_msg((verdict.finding == FINDING_NOT_BACK) == (is_foreign || is_probe), "combination %d", c);
        ck_assert_int_eq(verdict.has_unfit_sessions, is_foreign || is_probe);
    }
}

TEST(a_session_of_an_unknown_process_counts_for_each_process)
{
    cut(sessions, false);
    sessions->pid = 7;
    add_session(1500);
    assert_verdict(5000, FINDING_PASSED, true);
}

TEST(a_probe_that_is_open_at_the_first_count_fails_the_second)
{
    cut(sessions, false);
    sessions->is_stateful = true;
    struct service_session *probe = add_session(1900);
    assert_verdict(WAIT_MS, FINDING_WATCHING, false);
    probe->is_given_up = true;
    assert_verdict(2900, FINDING_NOT_BACK, false);

    add_session(3000);
    assert_verdict(3999, FINDING_WATCHING, false);
    assert_verdict(4000, FINDING_PASSED, true);
}

TEST(probes_that_overlap_get_one_watch_after_the_limit)
{
    cut(sessions, false);
    sessions->is_stateful = true;
    watch.until_us = us(3500);
    struct service_session *probe = add_session(WAIT_MS);
    for (int64_t at_ms = WAIT_MS; at_ms < 5000; at_ms += WATCH_MS) {
        assert_verdict(at_ms, FINDING_WATCHING, false);
        probe->is_given_up = true;
        probe = add_session(at_ms + WATCH_MS);
    }
    ck_assert(judge_at(5000).has_timed_out);
}

TEST(a_fault_during_the_watch_does_not_fail_the_second_count)
{
    static struct test_fault both[2];
    static const struct test_faults two = {both, 2};
    both[0] = fault;
    both[1] = (struct test_fault){.at_us = us(2500)};
    cut(sessions, false);
    sessions->is_stateful = true;
    struct service_session *later = add_session(1900);
    assert_verdict(WAIT_MS, FINDING_WATCHING, false);

    facts.faults = &two;
    later->state = SESSION_CUT;
    later->cut_us = later->lost_us = both[1].at_us;
    later->is_given_up = true;
    assert_verdict(2900, FINDING_PASSED, true);
}

UNIT("service_verdict")
