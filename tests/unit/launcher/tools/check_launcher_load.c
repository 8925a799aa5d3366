/* Tests of the samples of traffic: quantiles, errors, and their table in the event log. */
#include <check.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "client/zk.h"
#include "launcher/history/events/events.h"
#include "launcher/tools/traffic/sample.h"
#include "tests/lib/unit.h"

CASE("load", NULL, NULL)

TEST(quantiles)
{
    struct latencies l = {0}, more = {0};
    ck_assert_int_eq(latencies_quantile(&l, 500), -1);
    for (int64_t us = 1; us <= 100000; us++) latencies_add(us % 2 ? &l : &more, us);
    latencies_merge(&l, &more);
    for (int permille = 1; permille <= 1000; permille++) {
        int64_t right = permille * 100, is = latencies_quantile(&l, permille);
        ck_assert_msg(llabs(is - right) <= right * 3 / 100 + 1, "%d: %lld", permille, (long long)is);
    }
    ck_assert_int_eq(l.max_us, 100000);
    latencies_add(&l, INT64_MAX);
    ck_assert_int_gt(latencies_quantile(&l, 1000), INT64_C(86400) * 1000000);
}

TEST(errors_and_outages)
{
    struct sample s = {0}, more = {.since_us = 5, .at_us = 9, .outage = {100, 300}};
    for (int32_t err = 1; err <= SAMPLE_ERRORS_MOST + 5; err++) sample_add_error(&s, -err);
    ck_assert_uint_eq(s.n_errors, SAMPLE_ERRORS_MOST);
    ck_assert_int_eq(sample_errors(&s), SAMPLE_ERRORS_MOST + 5);
    sample_add_outage(&s, (struct client_outage){10, 20});
    sample_merge(&s, &more);
    ck_assert_int_eq(s.outage.since_us, 100);
    ck_assert_int_eq(s.at_us, 9);
}

static void add(struct events *e, json_t *line)
{
    const struct event_line event = event_line_of(line);
    events_add(e, &event);
    json_decref(line);
}

/* A limit for the size of files acts like a full disk. */
TEST(a_full_disk_loses_no_event)
{
    enum { EVENTS = 300 };
    char path[] = "/tmp/events.XXXXXX", side[64], *why = NULL;
    close(mkstemp(path));
    struct events *e = events_open(path, "c", 3);
    struct rlimit usual;
    getrlimit(RLIMIT_FSIZE, &usual);

    uint64_t missing = 0;
    for (int i = 0; i < EVENTS; i++) {
        add(e, json_pack("{s:i, s:i, s:s, s:i}", "t", i, "sid", 1, "fact", "started", "pid", i));
        if (i == 99) ck_assert_uint_eq(events_flush(e, NULL), 0);
        if (i == 99) setrlimit(RLIMIT_FSIZE, &(struct rlimit){1, usual.rlim_max});
        if (i == 149) events_flush(e, NULL);
        if (i == 199) missing = events_flush(e, &why);
        if (i == 199) setrlimit(RLIMIT_FSIZE, &usual);
    }
    ck_assert_uint_eq(missing, 100);
    ck_assert_ptr_nonnull(strstr(why, path));
    free(why);
    ck_assert_uint_eq(events_flush(e, NULL), 0);
    events_close(e, "asked to");

    struct events_log log;
    ck_assert_msg(events_read(&log, path, true, 0, &why), "%s", why);
    events_take_flush(&log, NULL);
    ck_assert_ptr_null(events_gap(&log));
    ck_assert_uint_eq(log.n_runs, 1);
    ck_assert_uint_eq(log.n_events, EVENTS);
    for (int i = 0; i < EVENTS; i++) ck_assert_int_eq(log.events[i].at_us, i);
    events_log_free(&log);
    for (const char *const *end = (const char *[]){"", "-wal", "-shm", NULL}; *end; end++) {
        snprintf(side, sizeof side, "%s%s", path, *end);
        unlink(side);
    }
}

/* A gap lasts until the next reset, because assertions measure from there. */
TEST(gaps)
{
    json_t *dropped = json_pack("{s:s, s:i}", "fact", "dropped", "lines", 7);
    json_t *reset = json_pack("{s:s, s:s}", "fact", "fault", "verb", "reset");
    struct event_line events[] = {event_line_of(dropped), event_line_of(reset)};
    struct events_log log = {.runs = &(struct events_run){.id = 1}, .n_runs = 1, .events = events};
    for (int pruned = 0; pruned < 2; pruned++) {
        log.pruned = pruned;
        for (log.n_events = 0; log.n_events <= 2; log.n_events++) {
            char *gap = events_gap(&log);
            ck_assert_int_eq(gap != NULL, log.n_events == 1 || (pruned && log.n_events == 0));
            free(gap);
        }
    }
    json_decref(dropped);
    json_decref(reset);
}

/* Many samples displace old ones, but no events. */
TEST(recorded_samples)
{
    enum { MORE = 5000 };
    char path[] = "/tmp/events.XXXXXX", side[64], *why = NULL;
    close(mkstemp(path));
    struct events *e = events_open(path, "c", 3);
    add(e, json_pack("{s:i, s:i, s:s, s:s}", "t", 1, "sid", 0, "fact", "down", "why", "x"));
    struct sample s = {.since_us = 1, .at_us = 2, .reads = 3, .outage = {7, 8}};
    sample_add_error(&s, ZK_CONNECTION_LOSS);
    latencies_add(&s.latencies, 20);
    for (int i = 0; i < EVENTS_SAMPLES_KEPT + MORE; i++) {
        add(e, sample_json(&s, 42));
        if (i % 1000 == 0) events_flush(e, NULL);
    }
    add(e, json_pack("{s:i, s:i, s:s}", "t", 3, "sid", 0, "fact", "sample")); /* a sample without fields */
    events_close(e, "asked to");
    struct events_log log;
    ck_assert_msg(events_read(&log, path, true, 0, &why), "%s", why);
    ck_assert_msg(events_read_samples(&log, path, &why), "%s", why);
    ck_assert_uint_eq(log.n_events, 1);
    ck_assert_uint_ge(log.n_samples, EVENTS_SAMPLES_KEPT);
    ck_assert_uint_lt(log.n_samples, EVENTS_SAMPLES_KEPT + MORE);
    const struct events_sample *first = &log.samples[0], *last = &log.samples[log.n_samples - 1];
    ck_assert(first->client == 42 && first->operations == 3 && first->median_us == 20 && first->outage_until_us == 8);
    ck_assert_int_eq(field_number(first->errors, "ConnectionLoss", 0), 1);
    ck_assert(last->at_us == 3 && last->max_us == -1 && last->outage_until_us == 0 && json_is_object(last->errors));
    events_log_free(&log);
    /* A file that an earlier version of the program has written has no such table. */
    sqlite3 *db;
    ck_assert_int_eq(sqlite3_open(path, &db), SQLITE_OK);
    ck_assert_int_eq(sqlite3_exec(db, "drop table sample", NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(db);
    ck_assert(events_read(&log, path, true, 0, &why) && events_read_samples(&log, path, &why));
    ck_assert_uint_eq(log.n_samples, 0);
    events_log_free(&log);
    unlink(path);
    for (const char *const *p = (const char *const[]){"-wal", "-shm", NULL}; *p; p++) {
        snprintf(side, sizeof side, "%s%s", path, *p);
        unlink(side);
    }
}

UNIT("load")
