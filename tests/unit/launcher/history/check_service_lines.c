/* Tests the events about the connections of services, and records their sentences (tests/support/recorded.py). */
#include <check.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/history/events/sentence.h"
#include "launcher/history/incidents/incident_show.h"
#include "launcher/history/incidents/incidents.h"
#include "launcher/history/sessions/session_fields.h"
#include "tests/lib/golden.h"
#include "tests/lib/unit.h"

/* The service a has the session 0x1, and 0x2 and 0x4 in a child process. The session 0x3 is that of the test. */
static const struct usage_item processes[] = {{.session = 1, .number = 100},
                                              {.session = 2, .number = 101},
                                              {.session = 3, .number = 200},
                                              {.session = 4, .number = 101}};

static struct request_counts counts;
static struct service_lines lines;
static struct events_log events;

static void setup(void)
{
    counts = (struct request_counts){0};
    for (size_t i = 0; i < sizeof processes / sizeof *processes; i++) usage_list_add(&counts.processes, processes[i]);
    usage_list_add(&counts.ancestors, (struct usage_item){.session = 101, .number = 100});
    lines = (struct service_lines){0};
    session_history_count(&lines.history, &counts, NULL);
    events = (struct events_log){.runs = xcalloc(1, sizeof *events.runs), .n_runs = 1};
}

static void teardown(void)
{
    events_log_free(&events);
    service_lines_free(&lines);
    request_counts_free(&counts);
}

/* Appends an event, 10 ms after the previous one. Steals the reference. */
static void add(json_t *line)
{
    json_object_set_new(line, "t", json_integer(10000 * ((json_int_t)events.n_events + 1)));
    events.events = xrealloc(events.events, (events.n_events + 1) * sizeof *events.events);
    events.events[events.n_events++] = event_line_of(line);
}

static void add_at(int server, const char *fact, const char *session)
{
    add(json_pack("{s:s, s:i, s:s}", "fact", fact, "sid", server, "session", session));
}

static void add_start(void)
{
    add(json_pack("{s:s, s:i}", "fact", "started", "sid", 1));
    add(json_pack("{s:s, s:s, s:s, s:i}", "fact", "service", "service", "a", "change", "started", "pid", 100));
    add_at(1, "session-opened", "0x1");
    add_at(1, "session-opened", "0x3");
}

static size_t count_incidents(void)
{
    struct incidents in;
    incidents_find(&in, &events);
    size_t n = in.n;
    incidents_free(&in);
    return n;
}

/* Inserts the derived events, and compares their sentences with the recorded ones of these names, which end with NULL.
 */
static void expect_changes(const char *const *names)
{
    size_t n_incidents = count_incidents();
    for (size_t i = 0; i < events.n_events; i++) session_fields_take(&lines, &events.events[i]);
    service_lines_insert(&lines, &events);
    ck_assert_uint_eq(count_incidents(), n_incidents);

    for (size_t i = 1; i < events.n_events; i++) {
        ck_assert_int_ge(events.events[i].at_us, events.events[i - 1].at_us);
        if (!json_object_get(events.events[i].line, "inferred")) continue;

        struct bytes sentence = {0};
        trace_sentence(&sentence, &events.events[i], false, DETAIL_INCIDENT);
        ck_assert_msg(*names != NULL, "%s", bytes_text(&sentence));
        ck_golden(*names, bytes_text(&sentence));
        bytes_free(&sentence);
        names++;
    }
    ck_assert_ptr_null(*names);
}

CASE("connections of services", setup, teardown)

TEST(the_end_of_a_server_is_one_loss)
{
    add_start();
    add_at(1, "killed", "0x0");
    add_at(1, "exited", "0x0");
    add_at(1, "session-resumed", "0x1");
    add_at(1, "session-resumed", "0x3");
    add(json_pack("{s:s, s:s}", "fact", "fault", "verb", "heal"));
    expect_changes((const char *[]){"lost", "reconnected", NULL});
}

TEST(a_new_session_follows_an_expiry)
{
    add_start();
    add_at(3, "session-expired", "0x1");
    add_at(1, "session-left", "0x1");
    add_at(1, "session-opened", "0x2");
    expect_changes((const char *[]){"lost", "new session", NULL});
}

TEST(a_move_has_no_known_loss)
{
    add_start();
    add_at(2, "session-resumed", "0x1");
    add_at(1, "session-left", "0x1");
    expect_changes((const char *[]){"moved", NULL});
}

TEST(a_session_that_the_service_closes_is_no_loss)
{
    add_start();
    add_at(1, "session-closed", "0x1");
    add_at(1, "session-left", "0x1");
    add_at(1, "session-opened", "0x2");
    expect_changes((const char *[]){NULL});
}

TEST(the_sessions_of_a_service_share_a_line)
{
    add_start();
    add_at(2, "session-opened", "0x2");
    add_at(1, "session-opened", "0x4");
    add_at(1, "killed", "0x0");
    add_at(2, "not-serving", "0x0");
    add_at(3, "session-resumed", "0x1");
    add_at(2, "session-resumed", "0x4");
    add_at(2, "session-resumed", "0x2");
    expect_changes((const char *[]){"pool lost", "pool reconnected", NULL});
}

TEST(a_second_loss_ends_the_line_of_a_return)
{
    add_start();
    add_at(2, "session-opened", "0x2");
    add_at(2, "session-resumed", "0x1");
    add_at(2, "session-left", "0x1");
    add_at(1, "session-resumed", "0x1");
    expect_changes((const char *[]){"moved", "lost again", "reconnected again", NULL});
}

TEST(a_line_of_a_pool_ends_after_a_pause)
{
    add_start();
    add_at(2, "session-opened", "0x2");
    add_at(1, "session-left", "0x1");
    for (size_t i = 0; i < events.n_events; i++) service_lines_take(&lines, &events.events[i]);

    int64_t lost_us = events.events[events.n_events - 1].at_us;
    for (size_t n = 0; n <= 1; n++) {
        json_t *finished = service_lines_finish(&lines, lost_us + ((int64_t)n * 200000));
        ck_assert_uint_eq(json_array_size(finished), n);
        json_decref(finished);
    }
}

TEST(an_incident_lists_its_sessions_for_the_page)
{
    add_start();
    add_at(1, "killed", "0x0");
    add_at(2, "session-resumed", "0x3");
    add_at(3, "session-expired", "0x1");
    add_at(2, "session-opened", "0x2");
    expect_changes((const char *[]){"lost", "new session elsewhere", NULL});

    struct incidents in;
    incidents_find(&in, &events);
    json_t *incident = incident_json(&in.all[in.n - 1], &events, "pseudo-cluster");
    session_fields_add(incident, &in.all[in.n - 1], &events, &lines);
    char *text = json_dumps(json_object_get(incident, "sessions"), JSON_COMPACT);
    ck_golden("sessions", text);
    free(text);
    json_decref(incident);
    incidents_free(&in);
}

UNIT("service_lines")
