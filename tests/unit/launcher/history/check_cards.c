/* Records the cards of the page. check_launcher_watch.c records those of a terminal. */
#include <check.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/history/cards/card.h"
#include "tests/lib/golden.h"
#include "tests/lib/unit.h"

static struct events_run run = {.id = 1, .servers = 3};
static struct events_log events;

static void teardown(void)
{
    for (size_t k = 0; k < events.n_events; k++) json_decref(events.events[k].line);
    free(events.events);
}

/* Adds an event. `fields` is JSON with single quotes and without the braces. */
static void add(int ms, int sid, const char *kind, const char *fields)
{
    char *text = xasprintf("{'t':%d000,'sid':%d,'fact':'%s'%s%s}", ms, sid, kind, *fields ? "," : "", fields);
    for (char *c = text; *c; c++)
        if (*c == '\'') *c = '"';
    json_t *line = json_loads(text, 0, NULL);
    ck_assert_msg(line, "%s", text);
    free(text);

    events.events = xrealloc(events.events, (events.n_events + 1) * sizeof *events.events);
    events.events[events.n_events++] = event_line_of(line);
}

/* zoo3 leads epoch 1. */
static void setup(void)
{
    events = (struct events_log){.runs = &run, .n_runs = 1};
    for (int sid = 1; sid <= 3; sid++) add(sid, sid, "started", "'op':1,'verb':'up'");
    add(10, 3, "elected", "'leader':3");
    add(12, 3, "serving", "'state':'leading','epoch':1");
    add(13, 3, "write", "");
}

/* Compares the fields that the page gets for each incident after the boot. */
static void ck_cards(const char *name)
{
    struct incidents in;
    struct bytes b = {0};
    incidents_find(&in, &events);
    for (size_t k = 1; k < in.n; k++) {
        json_t *fields = json_object(), *value;
        const char *key;
        card_add_json(fields, &in.all[k], &in.all[1], &in.all[in.n - 1], &events);
        json_object_foreach(fields, key, value)
        {
            char *text = json_dumps(value, JSON_COMPACT);
            bytes_printf(&b, "incident %zu, %s: %s\n", k + 1, key, text);
            free(text);
        }
        json_decref(fields);
    }

    ck_golden(name, bytes_text(&b));
    bytes_free(&b);
    incidents_free(&in);
}

CASE("page", setup, teardown)

TEST(an_election_has_its_steps_and_its_reason)
{
    add(100, 3, "killed", "'op':2,'verb':'kill','signal':'SIGKILL'");
    add(101, 1, "lost-leader", "'leader':3,'reason':'connection closed'");
    add(102, 1, "vote", "'leader':1,'epoch':1,'zxid':'0x100000001'");
    add(102, 2, "vote", "'leader':2,'epoch':1,'zxid':'0x100000002'");
    add(103, 1, "vote", "'leader':2,'epoch':1,'zxid':'0x100000002'");
    add(104, 2, "elected", "'leader':2");
    add(105, 2, "epoch", "'epoch':2");
    add(106, 2, "sync-sent", "'peer':1,'mode':'DIFF'");
    add(107, 2, "serving", "'state':'leading','epoch':2");
    add(108, 2, "write", "");
    ck_cards("an election");
}

TEST(only_the_live_card_follows_a_recovery_into_a_later_incident)
{
    add(5000, 1, "started", "'op':2,'verb':'start'");
    add(5001, 1, "loaded", "'zxid':'0x100000001','transactions':1");
    add(9000, 0, "fault", "'op':3,'verb':'heal','text':'removed all faults'");
    add(9001, 1, "elected", "'leader':3");
    add(9002, 1, "discarded",
        "'mode':'TRUNC','transactions':1203,'writes':[{'type':'closeSession'},{'type':'setData','path':'/a'}]");
    add(9003, 1, "synced", "'mode':'TRUNC','zxid':'0x100000001','transactions':2");
    add(9004, 1, "serving", "'state':'following','epoch':1");
    ck_cards("a recovery in two incidents");
}

TEST(a_snapshot_discards_only_the_writes_that_are_proven_lost)
{
    add(5000, 1, "started", "'op':2,'verb':'start'");
    add(5001, 1, "truncated",
        "'mode':'SNAP','writes':[{'type':'create','path':'/kept'},{'type':'create2','path':'/lost','lost':true}]");
    add(5002, 1, "synced", "'mode':'SNAP','zxid':'0x100000009'");
    ck_cards("a snapshot");
}

TEST(an_exit_ends_a_recovery)
{
    add(5000, 1, "started", "'op':2,'verb':'start'");
    add(5001, 1, "exited", "'state':'crashed'");
    ck_cards("an exit");
}

UNIT("cards")
