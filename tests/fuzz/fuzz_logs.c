/* Fuzzes `postmortem`, from the lines of logs to each kind of output. A form feed begins the next file. */
#include <assert.h>
#include <stdlib.h>

#include "base/text/utf8.h"
#include "launcher/tools/postmortem/answer/answer.h"
#include "launcher/tools/postmortem/answer/outage_script.h"
#include "launcher/tools/postmortem/read/log_export.h"
#include "tests/fuzz/fuzz.h"

static void read_lines(struct logs *logs, struct slice text)
{
    uint32_t number = 1;
    for (int32_t at = 0, end; at < text.len; at = end + 1, number++) {
        for (end = at; end < text.len && text.p[end] != '\n';) end++;
        struct slice line = exact_copy(slice_of(text.p + at, (size_t)(end - at)));
        if (line.len > 0) logs_line(logs, line, number);
        exact_free(line);
    }
}

static void read_input(struct logs *logs, const uint8_t *data, size_t size)
{
    for (size_t at = 0, end; at < size; at = end + 1) {
        for (end = at; end < size && data[end] != '\f';) end++;
        if (end == at) continue;
        struct slice text = exact_copy(slice_of(data + at, end - at));
        enum log_export export = log_export_of(text, DATES_ANY);
        logs_file_begin(logs, at ? "b.log" : "a.log");
        if (export == EXPORT_NONE)
            read_lines(logs, text);
        else
            log_export_read(logs, export, text);
        logs_file_end(logs, end < size ? LOG_FILE_OPEN_LINE : LOG_FILE_COMPLETE);
        exact_free(text);
    }
}

static void explain(struct logs *logs)
{
    const struct question q = {.lists_sessions = true};
    struct story story;
    struct events_log log;
    struct bytes out = {0};
    story_find(&story, logs, &(struct story_options){0});
    bool is_for_page = logs->options.hides || logs->options.quotes;
    story_find_unexplained(&story, story.interval);
    story_finish(&story, &(int64_t){0});
    story_events(&story, &log, is_for_page);
    for (size_t i = 0; i < story.n_outages; i++) assert(story.outages[i].since_us < story.outages[i].until_us);
    answer_text(&out, &story, &log, &q);
    answer_sessions(&out, &story, &log);
    answer_session(&out, &story, &log, 0x100000000000001, false);
    outage_script(&out, &story);
    for (size_t at = 0, n; at < out.len; at += n) {
        n = out.data[at] == '\n' || out.data[at] == '\t' ? 1 : utf8_printable(out.data + at, out.len - at);
        assert(n > 0);
    }
    json_t *answer = answer_json(&story, &log);
    assert(answer);
    json_decref(answer);
    if (is_for_page) answer_page(&out, &story, &log, &q); /* it is slow */
    bytes_free(&out);
    events_log_free(&log);
    story_free(&story);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct logs logs;
    logs_begin(&logs, (struct logs_options){.hides = size % 4 == 0, .quotes = size % 4 == 1});
    read_input(&logs, data, size);
    logs_identify(&logs);
    logs_align(&logs);
    if (logs_have_author(&logs)) explain(&logs);
    logs_free(&logs);
    return 0;
}

#define AT(second, id) "2026-01-31 14:30:" second ",000 [myid:" id "] - INFO "
#define VOTE(from, state, leader)                                                                                      \
    "Notification: my state:LOOKING; n.sid:" from ", n.state:" state ", n.leader:" leader                              \
    ", n.round:0x2, n.peerEpoch:0x1, n.zxid:0x100000004,\n"

void fuzz_seeds(seed_fn *add, void *arg)
{
    /* clang-format off */
    static const char *const seeds[][2] = {
        {"election",
         AT("01", "1") "Committing global session 0x100000000000001\n"
         AT("20", "1") "Exception when following the leader\njava.net.SocketTimeoutException: Read timed out\n"
         AT("20", "1") "New election. My id = 1, proposed zxid=0x100000004\n"
         AT("20", "1") VOTE("1", "LOOKING", "1") AT("21", "1") VOTE("2", "LOOKING", "2") AT("21", "1") "LEADING\n"
         AT("22", "1") "Have quorum of supporters, sids: [[1, 2]]; starting up and setting last processed zxid: 0x200000000\n"
         AT("40", "1") "Expiring session 0x100000000000001, timeout of 4000ms exceeded\n\f"
         AT("01", "3") "[LearnerHandler-/10.0.0.1:40000] Follower sid: 1 : info\n"
         AT("30", "3") VOTE("1", "LOOKING", "1") AT("30", "3") "******* GOODBYE /10.0.0.1:40000 ********\n"
         AT("31", "3") "Shutdown called. For the reason Not sufficient followers synced\n"
         AT("32", "3") VOTE("1", "LEADING", "1") AT("33", "3") "Getting a diff from the leader 0x200000000\n"
         AT("50", "3") "Reading configuration from: zoo.cfg\n"},
        {"troubles",
         AT("01", "0") "fsync-ing the write ahead log in SyncThread:0 took 6000ms\n"
         AT("02", "0") "Cannot open channel to 700 at election address a/1.2.3.4:3888\njava.net.UnknownHostException: a\n"
         AT("03", "0") "Too many connections from /1.2.3.4 - max is 60 " AT("04", "0") "No space left on device\n"
         AT("05", "0") "Session establishment complete on server a:1, sessionid = 0x100000000000001, negotiated timeout = 4000\n"
         AT("15", "0") "have not heard from server in 9000ms for sessionid 0x100000000000001\n"
         AT("16", "0") "Unable to reconnect to ZooKeeper service, session 0x100000000000001 has expired\n"},
        {"clients",
         "25/12/26 02:30:01 PM WARN Session 0x0 for server a/1.2.3.4:1, Closing socket connection\njava.net.ConnectException: x\n"
         "25/12/26 02:30:02 PM INFO Opening socket connection to server a:1.\n"
         "25/12/26 02:30:03 PM authenticated: id=72057594037927937, timeout=4000\n"
         "25/12/26 02:30:04 PM INFO State change: SUSPENDED\n25/12/26 02:30:04 PM ZOO_WARN Exceeded deadline by 9000ms\n"
         "25/12/26 02:30:05 PM WARN Session 0x2 for server b:1, Closing socket connection\n"
         "25/12/26 02:30:09 PM WARN Session has expired\n25/12/26 02:30:09 PM ERROR odd\na.BException: c\nCaused by: d.EError\n"},
        {"timeless", "ERROR Unable to load database on disk\njava.io.EOFException\nExpiring session 0x1, timeout of 4ms\n"},
        {"exports",
         "time,pod,message\n\"Jan 31, 2026 @ 14:30:02.000\",a,\"myid=1 WARN \"\"x\"\"\nb.CException\"\n20260131143001000,a,LOOKING\n\f"
         "[{\"stream\":{\"pod\":\"b\"},\"values\":[[\"1769869800000000000\",\"myid=2 LOOKING\"]]},[{\"field\":\"@message\",\"value\":\"x\"}]]\f"
         AT("09", "3") "LEADING\n" AT("08", "3") "LOOKING\n" AT("07", "3") "Starting quorum peer\n"},
        {"forms",
         "\x1b[36mzoo1-1  |\x1b[0m 2026-01-31T14:30:00.123456789Z " AT("01", "1") "LOOKING\n"
         "[pod/zk-0/zk] 31 Jan 2026 14:30:02.5 +01:00 myid=2 LOOKING\n"
         "Jan 31 14:30:03 host java[7]: 1234 [main] INFO Starting quorum peer, myid=3\n"
         "{\"log\":\"LOOKING\\n\\u003c\",\"timeMillis\":1769869800000,\"nanoOfSecond\":5,\"pod\":\"a\",\"myid\":\"4\"}\n"}};
    /* clang-format on */
    for (size_t i = 0; i < sizeof seeds / sizeof *seeds; i++) {
        struct bytes input = {0};
        bytes_printf(&input, "%s", seeds[i][1]);
        add(arg, seeds[i][0], &input);
        bytes_free(&input);
    }
}
