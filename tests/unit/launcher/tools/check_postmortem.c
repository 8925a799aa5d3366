/* Tests of the wordings of Apache ZooKeeper's releases, and of the conclusions from small logs. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>

#include "launcher/history/why/why.h"
#include "launcher/logs/wordings.h"
#include "launcher/tools/postmortem/answer/answer.h"
#include "launcher/tools/postmortem/infer/story.h"
#include "tests/lib/unit.h"

static struct logs logs;
static struct bytes result;
static uint32_t lines;

static void setup(void)
{
    logs_begin(&logs, (struct logs_options){0});
    logs_file_begin(&logs, "all");
}

static void teardown(void)
{
    logs_free(&logs);
    bytes_free(&result);
}

/* Adds a line of a server at a time in milliseconds, and an exception if it is not NULL. */
static void logged(int server, int ms, const char *message, const char *exception)
{
    struct bytes b = {0};
    bytes_printf(&b, "zk%d | 2026-01-31 14:%02d:%02d,%03d [myid:%d] - INFO  [main:Class@12] - %s", server, ms / 60000,
                 ms / 1000 % 60, ms % 1000, server, message);
    logs_line(&logs, bytes_slice(&b), ++lines);
    bytes_clear(&b);
    if (exception) bytes_printf(&b, "zk%d | %s", server, exception);
    if (exception) logs_line(&logs, bytes_slice(&b), ++lines);
    bytes_free(&b);
}

#define TIMEOUT "java.net.SocketTimeoutException: Read timed out"
#define CLOSED  "java.io.EOFException"
#define LOST    "Exception when following the leader"

static void put_causes(const json_t *answer)
{
    const json_t *causes = json_object_get(answer, "causes");
    for (size_t i = 0; i < json_array_size(causes); i++) {
        const json_t *c = json_array_get(causes, i);
        if (strcmp(field_string(c, "cause"), "elected") == 0) continue;
        bytes_printf(&result, " %s:%d", field_string(c, "cause"), (int)field_number(c, "server", 0));
    }
}

/* Returns each outage as its length in ms and its causes, then the other causes, and the first rule that has
 * rejected a claim: "1200 died:3; disk:1 (late-log)". */
static const char *explained(void)
{
    struct story story;
    struct events_log log;
    logs_file_end(&logs, LOG_FILE_COMPLETE);
    logs_identify(&logs);
    logs_align(&logs);
    story_find(&story, &logs, &(struct story_options){0});
    story_finish(&story, &(int64_t){0});
    story_events(&story, &log, false);
    json_t *answer = answer_json(&story, &log);
    for (size_t i = 0; i < json_array_size(json_object_get(answer, "outages")); i++) {
        const json_t *o = json_array_get(json_object_get(answer, "outages"), i);
        bytes_printf(&result, "%d", (int)(field_number(o, "lasted_us", -1000) / 1000));
        put_causes(o);
        bytes_printf(&result, ";");
    }
    put_causes(json_object_get(answer, "rest"));
    const json_t *first = json_array_get(json_object_get(answer, "undecided"), 0);
    if (first) bytes_printf(&result, " (%s)", field_string(first, "rule"));
    bytes_u8(&result, 0);
    json_decref(answer);
    events_log_free(&log);
    story_free(&story);
    return (char *)result.data;
}

/* Logs the steps of an election that ends with this role. */
static void elects(int server, int ms, const char *role)
{
    char took[60];
    snprintf(took, sizeof took, "%s - LEADER ELECTION TOOK - 200", role);
    logged(server, ms - 200, "LOOKING", NULL);
    char election[60];
    snprintf(election, sizeof election, "New election. My id = %d, proposed zxid=0x4", server);
    logged(server, ms - 200, election, NULL);
    logged(server, ms, role, NULL);
    logged(server, ms, took, NULL);
}

/* The first minute of an ensemble of 3.4, which zoo3 leads. */
static void boot(void)
{
    for (int id = 1; id <= 3; id++) {
        logged(id, 0, "Reading configuration from: zoo.cfg", NULL);
        elects(id, 900, id == 3 ? "LEADING" : "FOLLOWING");
    }
    logged(3, 1000, "[LearnerHandler-/10.0.0.1:40001] Follower sid: 1 : info : QuorumServer@7", NULL);
    logged(3, 1000, "[LearnerHandler-/10.0.0.2:40002] Follower sid: 2 : info : QuorumServer@8", NULL);
    logged(1, 1010, "Getting a diff from the leader 0x0", NULL);
    logged(2, 1010, "Getting a diff from the leader 0x0", NULL);
    logged(3, 1020,
           "Have quorum of supporters, sids: [ 1,3 ]; starting up and setting last processed zxid: 0x100000000", NULL);
}

static void zoo2_is_elected(int ms)
{
    elects(1, ms - 50, "FOLLOWING");
    elects(2, ms - 50, "LEADING");
    logged(1, ms - 10, "Getting a diff from the leader 0x100000004", NULL);
    logged(2, ms, "Have quorum of supporters, sids: [ 1,2 ]; starting up and setting last processed zxid: 0x200000000",
           NULL);
    logged(2, ms + 60000, "Processing ruok command", NULL);
}

static void leader_loses(int ms, const char *goodbye, const char *exception)
{
    logged(3, ms, "Unexpected exception causing shutdown while sock still open", exception);
    logged(3, ms, goodbye, NULL);
}

CASE("logs", setup, teardown)

TEST(a_killed_leader)
{
    boot();
    for (int id = 1; id <= 2; id++) logged(id, 60000, LOST, CLOSED);
    zoo2_is_elected(61200);
    logged(3, 90000, "Reading configuration from: zoo.cfg", NULL);
    ck_assert_str_eq(explained(), "1200 died:3;");
}

TEST(a_leader_that_is_cut_off_expires_no_session)
{
    boot();
    for (int id = 1; id <= 2; id++) logged(id, 60000, LOST, TIMEOUT);
    logged(3, 58000, "Expiring session 0x100000000000001, timeout of 6000ms exceeded", NULL);
    leader_loses(60010, "******* GOODBYE /10.0.0.1:40001 ********", TIMEOUT);
    logged(3, 61000, "Shutdown called",
           "java.lang.Exception: shutdown Leader! reason: Not sufficient followers synced");
    elects(3, 61300, "FOLLOWING");
    zoo2_is_elected(60500);
    ck_assert_str_eq(explained(), "10500 cut:3;");
}

TEST(a_full_disk)
{
    boot();
    logged(3, 60000, "Severe unrecoverable error, exiting", "java.io.IOException: No space left on device");
    for (int id = 1; id <= 2; id++) logged(id, 60300, LOST, CLOSED);
    zoo2_is_elected(61000);
    ck_assert_str_eq(explained(), "1000 crashed:3;");
}

TEST(the_second_lost_follower_ends_the_quorum)
{
    boot();
    leader_loses(30000, "******* GOODBYE /10.0.0.1:40001 ********", CLOSED);
    leader_loses(60000, "******* GOODBYE /10.0.0.2:40002 ********", CLOSED);
    logged(3, 62000, "Shutdown called",
           "java.lang.Exception: shutdown Leader! reason: Not sufficient followers synced");
    logged(3, 62010, "LOOKING", NULL);
    logged(3, 62010, "New election. My id = 3, proposed zxid=0x4", NULL);
    for (int id = 1; id <= 2; id++) logged(id, 80000, "Reading configuration from: zoo.cfg", NULL);
    zoo2_is_elected(83000);
    ck_assert_str_eq(explained(), "23000 died:1 died:2 no-quorum:3;");
}

TEST(a_lost_follower_is_no_outage)
{
    boot();
    leader_loses(60000, "******* GOODBYE /10.0.0.1:40001 ********", TIMEOUT);
    logged(1, 75000, "Detected pause in JVM or host machine (eg GC): pause of approximately 25000 ms", NULL);
    logged(1, 75010, LOST, CLOSED);
    logged(3, 76000, "Follower sid: 1 : info", NULL);
    ck_assert_str_eq(explained(), " frozen:1");
}

TEST(warnings_without_the_steps_between_them_prove_no_outage)
{
    for (int id = 1; id <= 2; id++) logged(id, 60000, LOST, TIMEOUT);
    leader_loses(60000, "******* GOODBYE /10.0.0.1:40001 ********", TIMEOUT);
    logged(1, 61000, "Got zxid 0x200000001 expected 0x1", NULL);
    ck_assert_str_eq(explained(), " (missing-lines)");
}

TEST(one_follower_proves_no_outage)
{
    logged(1, 60000, LOST, CLOSED);
    logged(1, 61000, "Cannot open channel to 2 at election address zk2:3888", "java.net.UnknownHostException: zk2");
    ck_assert_str_eq(explained(), " no-channel:2 (too-few-witnesses)");
}

TEST(a_dropped_follower_does_not_end_the_quorum)
{
    logged(3, 60000, "Closing connection to peer due to transaction timeout.", NULL);
    logged(3, 60000, "******* GOODBYE /10.0.0.1:40001 ********", NULL);
    logged(1, 60000, LOST, CLOSED);
    ck_assert_str_eq(explained(), " lagging:1");
}

/* Returns true if the advice for a cause contains a word. */
static bool advises(enum cause cause, struct advice_case c, const char *word)
{
    json_t *texts = cause_advice(cause, &c);
    bool is_found = false;
    for (size_t i = 0; i < json_array_size(texts); i++)
        is_found |= strstr(json_string_value(json_array_get(texts, i)), word) != NULL;
    json_decref(texts);
    return is_found;
}

TEST(advice_fits_the_release_and_the_error)
{
    static const struct {
        int release;
        bool has_bug;
    } releases[] = {{0, false}, {30414, false}, {30507, true}, {30508, false}, {30600, true}, {30601, false}};
    for (size_t i = 0; i < sizeof releases / sizeof *releases; i++)
        ck_assert(advises(CAUSE_NO_VOTES, (struct advice_case){.release = releases[i].release}, "2164") ==
                  releases[i].has_bug);
    ck_assert(advises(CAUSE_ERROR, (struct advice_case){.failure = FAILURE_NO_MEMORY}, "-Xmx"));
    ck_assert(!advises(CAUSE_ERROR, (struct advice_case){.failure = FAILURE_NO_SPACE}, "-Xmx"));
    ck_assert(!advises(CAUSE_DISK, (struct advice_case){.release = 30414}, "fsynctime"));
    ck_assert(!advises(CAUSE_DIED, (struct advice_case){.is_standalone = true}, "leader"));
}

/* A wording with values in its fields must be parsed as its own kind. So no row is hidden by an earlier one. */
TEST(each_wording_is_recognised_in_its_own_text)
{
    for (size_t row = 0; row < n_wordings; row++) {
        struct apache_line parsed, written = {.wording = (uint8_t)(row + 1),
                                              .state = LOGGED_LOOKING,
                                              .peer = 1,
                                              .leader = 2,
                                              .session = 7,
                                              .text = SLICE_OF("3")};
        if (!wordings[row].kind || strstr(wordings[row].pattern, "%i") || strstr(wordings[row].pattern, "%j")) continue;
        bytes_clear(&result);
        apache_line_put(&result, &written);
        apache_line_parse(bytes_slice(&result), &parsed, &(struct line_author){0});
        ck_assert_msg(parsed.kind == wordings[row].kind, "%s", bytes_text(&result));
    }
}

TEST(the_wordings_of_votes)
{
    static const char *const votes[] = {
        "Notification: 3 (n.leader), 0x100000004 (n.zxid), 0x2 (n.round), LOOKING (n.state), 1 (n.sid), 0x1 "
        "(n.peerEPoch), LEADING (my state)",
        "Notification: 1 (message format version), 3 (n.leader), 0x100000004 (n.zxid), 0x2 (n.round), LOOKING "
        "(n.state), 1 (n.sid), 0x1 (n.peerEpoch) LEADING (my state)",
        "Notification: my state:LEADING; n.sid:1, n.state:LOOKING, n.leader:3, n.round:0x2, n.peerEpoch:0x1, "
        "n.zxid:0x100000004, message format version:0x2"};
    for (size_t i = 0; i < sizeof votes / sizeof *votes; i++) {
        struct apache_line l;
        struct line_author by;
        ck_assert(apache_line_parse(slice_str(votes[i]), &l, &by));
        ck_assert(l.kind == LINE_VOTE && l.state == LOGGED_LOOKING && l.peer == 1 && l.leader == 3);
        ck_assert(l.round == 2 && l.epoch == 1 && l.zxid == 0x100000004);
    }
}

/* Adds the event of a line in the log of a running member. */
static void add_member_event(struct events_log *log, int server, const char *text)
{
    struct apache_events member = {.id = server, .voters = 3};
    struct apache_line line;
    struct line_author by;
    ck_assert(apache_line_parse(slice_str(text), &line, &by));
    json_t *event = apache_events_take(&member, &line);
    json_object_set_new(event, "sid", json_integer(server));
    json_object_set_new(event, "t", json_integer(100 * SECOND_US));
    log->events[log->n_events++] = event_line_of(event);
}

TEST(why_uses_the_events_of_running_members)
{
    struct event_line events[3];
    struct events_log log = {.runs = &(struct events_run){.supervisor = 1}, .n_runs = 1, .events = events};
    add_member_event(&log, 1, "fsync-ing the write ahead log in SyncThread:1 took 4000ms which will adversely effect");
    add_member_event(&log, 1, "Detected pause in JVM or host machine (eg GC): pause of approximately 3000 ms");
    add_member_event(&log, 1, "Cannot open channel to 2 at election address zk2:3888 java.net.UnknownHostException");
    json_t *cluster = json_pack("{s:i, s:i, s:[{s:i, s:s, s:s}]}", "voters", 3, "needed", 2, "servers", "id", 1, "role",
                                "looking", "state", "electing");
    const struct cluster_status status = cluster_status_of(cluster);
    for (int minutes = 0; minutes < 4; minutes += 3) {
        struct why w;
        why_ensemble(
            &w, &(struct why_scene){&status, &log, "pseudo-cluster", (100 + 60 * minutes) * SECOND_US, "", 0, NULL});
        for (size_t i = 0; i < w.n; i++) bytes_printf(&result, "%s ", w.causes[i].code);
        ck_assert_uint_gt(json_array_size(w.advice), 0);
        why_free(&w);
    }
    bytes_u8(&result, 0);
    ck_assert_str_eq((char *)result.data, "slow-fsync jvm-pause no-channel no-channel ");
    for (size_t i = 0; i < log.n_events; i++) json_decref(events[i].line);
    json_decref(cluster);
}

TEST(no_meaning_guesses_a_cause_or_refers_to_a_part_of_its_message)
{
    static const char *const guesses[] = {"sually", "usual cause", "ften ", "robably", "likely", "ypically"};
    const struct meaning *const tables[] = {server_meanings, client_meanings, common_meanings};

    for (size_t t = 0; t < sizeof tables / sizeof *tables; t++) {
        for (const struct meaning *m = tables[t]; m->code; m++) {
            for (size_t i = 0; i < sizeof guesses / sizeof *guesses; i++)
                ck_assert_msg(!strstr(m->text, guesses[i]), "%s guesses", m->code);

            bool refers = strstr(m->text, "in the message") || (m->check && strstr(m->check, "in the message"));
            ck_assert_msg(!refers, "%s refers to a part of its message", m->code);
        }
    }
}

UNIT("postmortem")
