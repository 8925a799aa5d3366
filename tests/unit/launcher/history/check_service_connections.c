/* Tests the events about the connections of services, and records their sentences (tests/support/recorded.py). */
#include <check.h>
#include <stdlib.h>
#include <unistd.h>

#include "control/usage_record.h"
#include "launcher/history/events/sentence.h"
#include "launcher/history/events/service_connections.h"
#include "launcher/history/incidents/incidents.h"
#include "os/files/folder.h"
#include "tests/lib/golden.h"
#include "tests/lib/unit.h"

/* The service a has the sessions 0x1 and 0x2, the latter in a child process. The session 0x3 is that of the test. */
static const struct usage_record records[] = {{USAGE_PROCESS, .session = 1, .number = 100},
                                              {USAGE_PROCESS, .session = 2, .number = 101},
                                              {USAGE_ANCESTOR, .session = 101, .number = 100},
                                              {USAGE_PROCESS, .session = 3, .number = 200}};

static char *dir;
static struct events_log events;

static void setup(void)
{
    dir = xasprintf("%s/connections-XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    char *folder = xasprintf("%s/" USAGE_FOLDER, dir), *path = xasprintf("%s/1" USAGE_COUNTS, folder);
    ck_assert_int_eq(folder_create(folder), 0);

    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    ck_assert_uint_eq(fwrite(records, sizeof records, 1, file), 1);
    fclose(file);
    free(path);
    free(folder);
    events = (struct events_log){.runs = xcalloc(1, sizeof *events.runs), .n_runs = 1};
}

static void teardown(void)
{
    events_log_free(&events);
    remove_tree(dir);
    free(dir);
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
    service_connections_insert(&events, dir, NULL);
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

UNIT("service_connections")
