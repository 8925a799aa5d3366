/* Tests of dynamic reconfiguration at the level of packets: replies and actions of a leader, and of a learner. The
 * quoted rules are from reconfig.md. */
#include <stdio.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "tests/lib/core_client.h"
#include "tests/lib/core_server.h"
#include "tests/lib/unit.h"
#include "tree/tree.h"
#include "wire/membership.h"
#include "wire/txn_records.h"

#define JOINS(sid) "server." #sid "=10.0.0." #sid ":2888:3888:participant;2181"

static struct driver d;

static void teardown(void)
{
    driver_free(&d);
}

/* --- leading: 3 is the leader, 2 follows, and 1 is down --- */

/* Starts the leader with client 0, which has write permission for /zookeeper/config or not. */
static void lead(bool may_write)
{
    driver_new(&d, 3, 3, 0);
    driver_reconfig(&d);
    d.config.skip_acl = may_write;
    lead_active(&d);
    client_connects(&d, 0);
    learner_acks(&d, 2, Z(1, 1));
    ck_assert(connect_answer(&d, 0).session != 0);
    driver_forget(&d);
}

static void ask(int32_t xid, const char *joining, const char *leaving, const char *members, int64_t version)
{
    struct bytes b = {0};
    const char *texts[] = {joining, leaving, members};
    for (int i = 0; i < 3; i++) jute_put_string(&b, texts[i] ? slice_str(texts[i]) : SLICE_NULL);
    bytes_i64(&b, version);
    ask_raw(&d, 0, xid, OP_RECONFIG, bytes_slice(&b));
    bytes_free(&b);
    learner_acks(&d, 2, driver_status(&d).logged);
}

CASE("leading", NULL, teardown)

/* 2: "first leader of an ensemble whose members have version 0: E<<32; set as last seen before NEWLEADER, current at
 * UPTODATE". */
TEST(the_first_leader_names_the_configuration)
{
    driver_new(&d, 3, 3, 0);
    driver_reconfig(&d);
    lead_elected(&d, 0, 0);
    learner_comes(&d, 2, 0, false);
    ck_lists(&d, "");
    learner_acks_epoch(&d, 2, 0, 0);
    ck_lists(&d, "proposes 1:0");
    learner_acks(&d, 2, Z(1, 0));
    ck_lists(&d, "holds 1:0");
    ck_assert_int_eq(membership_version(zab_members_text(core_zab(d.core))), Z(1, 0));
}

/* 4, in the order of the table: each request has two errors, and the first must be returned. */
TEST(refusals_come_in_their_order)
{
    lead(true);
    ask(1, "nonsense", NULL, NULL, 7);
    ck_heard(&d, 0, "1 BADVERSION");
    ask(2, "server.9=h:1:2", "1,2", NULL, Z(1, 0)); /* the client port is missing */
    ck_heard(&d, 0, "2 BADARGUMENTS");
    ask(3, NULL, "1,2", NULL, -1);
    ck_heard(&d, 0, "3 BADARGUMENTS"); /* an ensemble needs more than one voter */
    ask(4, JOINS(4) "," JOINS(5), NULL, NULL, -1);
    ck_heard(&d, 0, "4 NEWCONFIGNOQUORUM");
    ask(5, NULL, NULL, "server.2=a:1:2,server.2=b:1:2", -1);
    ck_heard(&d, 0, "5 BADARGUMENTS");
    ask(6, "server.4=127.0.0.3:2888:9:participant;1", NULL, NULL, -1); /* "loopback addresses are not compared" */
    ck_heard(&d, 0, "6 NEWCONFIGNOQUORUM");
}

/* Each vote contains the configuration, and servers reject a vote above ELECTION_MESSAGE_MAX. */
TEST(a_configuration_must_fit_into_a_vote)
{
    lead(true);
    char *line = xasprintf("server.4=10.0.0.4:2888:3888:observer;h%0*d:2181", ELECTION_MESSAGE_MAX, 0);
    ask(1, line, NULL, NULL, -1);
    ck_heard(&d, 0, "1 BADARGUMENTS");
    free(line);
}

/* Adds `count` observers, whose ids begin at `first`. */
static void ask_observers(int32_t xid, int first, int count, const char *leaving)
{
    struct bytes b = {0};
    for (int sid = first; sid < first + count; sid++)
        bytes_printf(&b, "%sserver.%d=10.0.0.%d:2888:3888:observer;2181", sid > first ? "," : "", sid, sid);
    char *joining = bytes_text(&b);
    ask(xid, joining, leaving, NULL, -1);
    free(joining);
}

/* Until the change is committed, the members of both configurations need an index. */
TEST(both_configurations_together_have_at_most_64_members)
{
    lead(true);
    ask_observers(1, 10, 60, NULL);
    ask_observers(2, 100, 2, "10,11");
    ask_observers(3, 100, 1, "10,11");
    ck_heard(&d, 0, "1 OK, 2 BADARGUMENTS, 3 OK");
}

TEST(an_address_is_one_members)
{
    lead(true);
    ask(1, "server.4=10.0.0.4:2888:3888:observer;2181", NULL, NULL, -1);
    ck_heard(&d, 0, "1 OK");
    ask(2, "5=10.0.0.4:7:2181:observer;2181", NULL, NULL, -1); /* the client port of 4 is open on all addresses */
    ck_heard(&d, 0, "2 OK");
    ask(3, "6=10.0.0.4:7:3888:observer;2181", NULL, NULL, -1);
    ck_heard(&d, 0, "3 BADARGUMENTS");
}

/* 1: "3.8 and 3.9 reject a line with two semicolons, and with it the whole text". */
TEST(a_line_may_have_a_secure_client_port)
{
    lead(true);
    d.config.no_secure_ports = true;
    ask(1, "server.4=10.0.0.4:2888:3888:observer;;127.0.0.1:2182", NULL, NULL, -1);
    ck_heard(&d, 0, "1 BADARGUMENTS");
    d.config.no_secure_ports = false;
    ask(2, "server.4=10.0.0.4:2888:3888:observer;;2182", NULL, NULL, -1);
    ck_heard(&d, 0, "2 OK");
    ask(3, "server.5=10.0.0.5:2888:3888:observer;10.0.0.5:2181;10.0.0.5:2182", NULL, NULL, -1);
    ck_heard(&d, 0, "3 OK");
    ask(4, "server.6=10.0.0.5:7:2182:observer;2181", NULL, NULL, -1); /* the secure port of 5 */
    ck_heard(&d, 0, "4 BADARGUMENTS");
    ask(5, "server.6=10.0.0.6:7:8:observer;1;2;3", NULL, NULL, -1);
    ck_heard(&d, 0, "5 BADARGUMENTS");
}

/* Members read the configuration as a text, so a host must be the same afterwards. */
TEST(a_host_is_one_word)
{
    static const char *const hosts[] = {"a\\u003bb", "a b", "a\\b", "a\n", "a;b", "a\177"};
    lead(true);
    for (size_t i = 0; i < sizeof hosts / sizeof *hosts; i++) {
        char *line = xasprintf("server.4=%s:2888:3888:observer;2181", hosts[i]);
        ask(1, line, NULL, NULL, -1);
        ck_heard(&d, 0, "1 BADARGUMENTS");
        free(line);
    }
}

TEST(without_a_right_to_write_nobody_changes_members)
{
    lead(false);
    ask(1, NULL, "1", NULL, 7);
    ck_heard(&d, 0, "1 BADVERSION"); /* "9 comes last" */
    ask(2, NULL, "1", NULL, -1);
    ck_heard(&d, 0, "2 NOAUTH");
}

TEST(it_can_be_off_and_needs_others)
{
    driver_new(&d, 1, 0, 0);
    driver_boot(&d, -1, -1);
    client_connects(&d, 0);
    ask_raw(&d, 0, 1, OP_RECONFIG, SLICE_OF("\377\377\377\377\377\377\377\377\377\377\377\377\0\0\0\0\0\0\0\0"));
    ck_heard(&d, 0, "1 RECONFIGDISABLED");
    driver_reconfig(&d);
    driver_boot(&d, -1, -1);
    client_connects(&d, 0);
    ask_raw(&d, 0, 1, OP_RECONFIG, SLICE_OF("\377\377\377\377\377\377\377\377\377\377\377\377\0\0\0\0\0\0\0\0"));
    ck_heard(&d, 0, "1 UNIMPLEMENTED");
}

/* 6: a change needs both quorums until it is committed, then COMMITANDACTIVATE names the leader. Only one change is
 * allowed at a time. */
TEST(a_change_is_agreed_on_by_both)
{
    lead(true);
    learner_joins(&d, 4, 1, Z(1, 1)); /* it is in no configuration */
    driver_forget(&d);
    struct bytes b = {0};
    jute_put_string(&b, SLICE_OF(JOINS(4)));
    jute_put_string(&b, SLICE_NULL);
    jute_put_string(&b, SLICE_NULL);
    bytes_i64(&b, -1);
    ask_raw(&d, 0, 1, OP_RECONFIG, bytes_slice(&b)); /* 2, 3 and 4 of 4 voters: three are needed */
    ask_raw(&d, 0, 2, OP_RECONFIG, bytes_slice(&b));
    bytes_free(&b);
    ck_lists(&d, "proposes 1:2");
    learner_acks(&d, 2, Z(1, 3));
    ck_heard(&d, 0, ""); /* only a quorum of the old members has it */
    learner_acks(&d, 4, Z(1, 3));
    ck_lists(&d, "holds 1:2");
    ck_heard(&d, 0, "1 OK, 2 RECONFIGINPROGRESS");
    ck_sent(&d, LINK_LEARNER, link_of(4), "PROPOSAL 1:2, PROPOSAL 1:3, COMMITANDACTIVATE 1:2, COMMIT 1:3");
    ck_assert(zab_votes(core_zab(d.core), 4));
    struct slice piece;
    int64_t named = 0;
    while (driver_take(&d, LINK_LEARNER, link_of(2), &piece)) {
        struct quorum_packet q;
        for (struct cursor c = cursor_slice(piece); quorum_packet_get(&c, &q);)
            if (q.type == PKT_COMMIT_AND_ACTIVATE && q.data.len == 8) named = (int64_t)be64_get(q.data.p);
    }
    ck_assert_int_eq(named, 3);
}

/* Server 4 replaces another one. Proposes the change as 1:2 and a write as 1:3. Server 2 acknowledges only the change.
 */
static void replace_during_a_write(const char *leaving)
{
    lead(true);
    learner_joins(&d, 4, 1, Z(1, 1));
    struct bytes b = {0};
    jute_put_string(&b, SLICE_OF(JOINS(4)));
    jute_put_string(&b, slice_str(leaving));
    jute_put_string(&b, SLICE_NULL);
    bytes_i64(&b, -1);
    ask_raw(&d, 0, 1, OP_RECONFIG, bytes_slice(&b));
    bytes_free(&b);
    ask_raw(&d, 0, 2, OP_SET_DATA, SET_BODY);
    learner_acks(&d, 2, Z(1, 2));
    learner_acks(&d, 4, Z(1, 3));
    ck_heard(&d, 0, "1 OK");
}

/* 6: "Every proposal made until activation carries both ack sets and needs a quorum of each, also if it commits after
 * activation". */
TEST_LOOP(a_write_from_before_the_activation_needs_the_former_members, 0, 2)
{
    replace_during_a_write(_i == 0 ? "1" : "2");
    learner_acks(&d, 2, Z(1, 3));
    ck_heard(&d, 0, "2 OK");
}

TEST(a_leader_steps_down_if_a_write_needs_former_members_that_have_left)
{
    replace_during_a_write("2");
    driver_down(&d, LINK_LEARNER, link_of(2), REASON_CLOSED);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
}

TEST(a_snapshot_begins_again_after_a_change)
{
    lead(true);
    d.config.snap_piece = 1;
    d.holds_pieces = true;
    learner_comes(&d, 1, 1, false);
    learner_acks_epoch(&d, 1, 1, Z(2, 0));
    ck_assert(core_more(d.core, LINK_LEARNER, link_of(1)));
    ask(1, "server.1=10.0.0.1:2888:3888:participant;2181", NULL, NULL, -1);
    ck_heard(&d, 0, "1 OK");
    driver_step(&d, (struct event){.type = EV_LINK_MORE, .kind = LINK_LEARNER, .id = link_of(1)});
    ck_assert_int_eq(driver_status(&d).learners, 1);
}

/* Server 2 has activated the change that the new leader has only proposed, or it has not. */
TEST_LOOP(a_learner_with_newer_members_does_not_count_for_the_epoch, 0, 2)
{
    driver_new(&d, 3, 3, 0);
    char *proposed = xasprintf("%.*sversion=400000000", (int)strlen(d.members) - 9, d.members);
    d.config.next_text = proposed;
    driver_reconfig(&d);
    lead_elected(&d, 4, 4);
    struct bytes info = {0};
    learner_info_put(&info, &(struct learner_info){2, LEARNER_PROTOCOL_VERSION, _i == 0 ? Z(4, 0) : 0});
    driver_up(&d, LINK_LEARNER, link_of(2));
    hear_data(&d, LINK_LEARNER, link_of(2), PKT_FOLLOWERINFO, Z(4, 0), bytes_slice(&info));
    learner_acks_epoch(&d, 2, 4, 0);
    ck_assert_int_eq(driver_status(&d).epoch, _i == 0 ? 4 : 5);
    bytes_free(&info);
    free(proposed);
}

/* 6: "self, if self votes in the new configuration with the same quorum address; else of the new voters that had acked"
 */
TEST(a_leader_that_leaves_says_who_leads)
{
    lead(true);
    learner_joins(&d, 1, 1, Z(1, 1));
    driver_forget(&d);
    ask(1, NULL, "3", NULL, -1);
    learner_acks(&d, 1, Z(1, 2));
    ck_heard(&d, 0, "1 OK");
    ck_event(&d, TRACE_RECONFIGURED, "reconfigured version=0x100000002 voters=2 observers=0 leader=1");
    ck_assert_int_eq(driver_status(&d).state, PEER_FOLLOWING);
    ck_assert_int_eq(driver_status(&d).leader, 1);
}

/* --- following: 1 follows 3 --- */

static char text[400];

/* Returns a configuration with this version, the three members, and additional lines. */
static struct slice listed(int64_t version, const char *more)
{
    snprintf(text, sizeof text, "%.*s%sversion=%llx", (int)strlen(d.members) - 9, d.members, more,
             (unsigned long long)version);
    return slice_str(text);
}

/* Runs the synchronisation up to NEWLEADER in epoch 5. */
static void follow(struct slice newleader)
{
    uint8_t version[4];
    be32_put(version, LEARNER_PROTOCOL_VERSION);
    follow_elected(&d, 4, 4);
    hear_data(&d, LINK_LEADER, 3, PKT_LEADERINFO, Z(5, 0), slice_of(version, sizeof version));
    hear(&d, LINK_LEADER, 3, PKT_DIFF, driver_status(&d).logged);
    hear_data(&d, LINK_LEADER, 3, PKT_NEWLEADER, Z(5, 0), newleader);
}

static void propose(int64_t zxid, struct slice members)
{
    struct bytes b = {0};
    txn_header_put(&b, &(struct txn_header){.session = 1, .cxid = 1, .zxid = zxid, .time = 1, .type = OP_RECONFIG});
    set_data_txn_put(&b, &(struct set_data_txn){SLICE_OF("/zookeeper/config"), members, -1});
    hear_data(&d, LINK_LEADER, 3, PKT_PROPOSAL, zxid, bytes_slice(&b));
    bytes_free(&b);
}

static void activate(int64_t zxid, int64_t leader)
{
    uint8_t who[8];
    be64_put(who, (uint64_t)leader);
    hear_data(&d, LINK_LEADER, 3, PKT_COMMIT_AND_ACTIVATE, zxid, slice_of(who, sizeof who));
}

CASE("following", NULL, teardown)

/* 7: "last seen := that text before its ACK; at UPTODATE: activate it". A proposed but uncommitted configuration waits,
 * unlike in Apache. */
TEST(newleader_says_who_the_members_are)
{
    driver_new(&d, 1, 3, 0);
    driver_reconfig(&d);
    follow(listed(Z(5, 0), ""));
    ck_lists(&d, "proposes 5:0");
    hear(&d, LINK_LEADER, 3, PKT_UPTODATE, -1);
    ck_lists(&d, "holds 5:0");
}

TEST(what_is_not_committed_does_not_hold)
{
    driver_new(&d, 1, 3, 0);
    driver_reconfig(&d);
    follow(listed(Z(4, 7), JOINS(4) "\n")); /* its transaction is missing here */
    hear(&d, LINK_LEADER, 3, PKT_UPTODATE, -1);
    ck_lists(&d, "proposes 4:7");
    ck_assert(!zab_votes(core_zab(d.core), 4));
}

TEST(a_follower_goes_where_it_is_told)
{
    driver_new(&d, 1, 3, 0);
    driver_reconfig(&d);
    follow(listed(Z(5, 0), ""));
    hear(&d, LINK_LEADER, 3, PKT_UPTODATE, -1);
    driver_forget(&d);
    propose(Z(5, 1), listed(Z(5, 1), JOINS(4) "\n"));
    ck_lists(&d, "proposes 5:1");
    activate(Z(5, 1), 3);
    ck_lists(&d, "holds 5:1");
    ck_links(&d, ""); /* "nobody is disconnected: adding a follower" */
    propose(Z(5, 2), listed(Z(5, 2), ""));
    activate(Z(5, 2), 2);
    ck_assert_int_eq(driver_status(&d).leader, 2);
    ck_assert_int_eq(driver_status(&d).state, PEER_FOLLOWING);
    propose(Z(5, 3), listed(Z(5, 3), "")); /* 3 has no open quorum port any more */
    ck_lists(&d, "proposes 5:2, holds 5:2");
}

/* Server 1 follows, so it has counted a quorum of both configurations, among them server 4. The first vote of 4 may
 * arrive later. */
TEST(a_late_vote_does_not_end_an_election_by_both)
{
    driver_new(&d, 2, 3, 0);
    driver_reconfig(&d);
    follow(listed(Z(5, 0), ""));
    hear(&d, LINK_LEADER, 3, PKT_UPTODATE, -1);
    propose(Z(5, 1), listed(Z(5, 1), JOINS(4) "\n"));
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    int64_t round = driver_status(&d).round;
    driver_up(&d, LINK_ELECTION, 1);
    driver_up(&d, LINK_ELECTION, 4);
    hear_vote(&d, 1, PEER_FOLLOWING, 2, Z(5, 1), 5, round);
    ck_assert_int_eq(driver_status(&d).state, PEER_LEADING);
    hear_vote(&d, 4, PEER_LOOKING, 1, Z(5, 1), 5, round);
    ck_assert_int_eq(driver_status(&d).state, PEER_LEADING);
}

/* 13: "keeps its own static configuration, writes no files"; 14: a leader must never send a text with a lower version
 * than its learners have. */
TEST(who_does_not_change_passes_it_on)
{
    driver_new(&d, 3, 3, 0);
    driver_boot(&d, -1, -1);
    driver_down(&d, LINK_ELECTION, 1, REASON_REFUSED);
    driver_up(&d, LINK_ELECTION, 2);
    struct bytes b = {0};
    notification_put(&b, &(struct notification){
                             .state = PEER_LOOKING, .leader = 3, .election_epoch = 1, .config = listed(Z(4, 7), "")});
    bytes_consume(&b, 4);
    driver_frame(&d, LINK_ELECTION, 2, bytes_slice(&b));
    bytes_free(&b);
    learner_comes(&d, 2, 0, false);
    learner_acks_epoch(&d, 2, 0, 0);
    struct slice piece;
    struct quorum_packet q = {0};
    while (q.type != PKT_NEWLEADER) {
        ck_assert(driver_take(&d, LINK_LEARNER, link_of(2), &piece));
        struct cursor c = cursor_slice(piece);
        ck_assert(quorum_packet_get(&c, &q));
    }
    ck_assert_int_eq(membership_version(q.data), Z(4, 7));
    ck_assert_int_eq(membership_version(zab_members_text(core_zab(d.core))), 0);
    ck_lists(&d, "");
}

/* Apache leaders send these packets during a synchronisation. */
TEST_LOOP(a_change_can_be_committed_before_uptodate, 0, 2)
{
    struct bytes b = {0};
    driver_new(&d, 1, 3, 0);
    driver_reconfig(&d);
    follow(listed(0, ""));
    struct slice members = listed(Z(5, 1), "server.4=h:1:2:observer\n");
    if (_i == 0) {
        propose(Z(5, 1), members);
        activate(Z(5, 1), 3);
    } else {
        bytes_i64(&b, 3);
        txn_header_put(&b, &(struct txn_header){.zxid = Z(5, 1), .type = OP_RECONFIG});
        set_data_txn_put(&b, &(struct set_data_txn){SLICE_OF("/zookeeper/config"), members, -1});
        hear_data(&d, LINK_LEADER, 3, PKT_INFORM_AND_ACTIVATE, Z(5, 1), bytes_slice(&b));
    }
    ck_lists(&d, "proposes 5:1");
    hear(&d, LINK_LEADER, 3, PKT_UPTODATE, -1);
    ck_lists(&d, "holds 5:1");
    ck_assert_int_eq(driver_status(&d).zxid, Z(5, 1));
    ck_event(&d, TRACE_RECONFIG, "reconfig version=0x500000001 voters=3 observers=1");
    ck_event(&d, TRACE_RECONFIGURED, "reconfigured version=0x500000001 voters=3 observers=1 leader=0");
    bytes_free(&b);
}

TEST_LOOP(a_malformed_configuration_ends_the_connection, 0, 4)
{
    struct slice bad =
        _i % 2 ? SLICE_OF("server.1=h:1:2:observer\nversion=500000001") : SLICE_OF("server.1=h\nversion=500000001");
    driver_new(&d, 1, 3, 0);
    driver_reconfig(&d);
    follow(_i < 2 ? bad : listed(0, ""));
    if (_i >= 2) propose(Z(5, 1), bad);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
    ck_assert_int_eq(driver_status(&d).logged, 0);
    ck_lists(&d, "");
}

/* Each row: the version of the proposed configuration in the files, and whether it is still proposed after a start
 * with a log that ends at 4:2. The active one has the version 4:1. */
static const struct {
    int64_t epoch, counter;
    bool stays;
    const char *lists;
} proposals[] = {{4, 1, false, ""}, {4, 2, true, ""}, {4, 3, false, "proposes 4:1"}, {5, 0, true, ""}};

TEST_LOOP(a_proposed_configuration_needs_its_transaction, 0, sizeof proposals / sizeof *proposals)
{
    driver_new(&d, 1, 3, 0);
    char *active = xstrdup((const char *)listed(Z(4, 1), "").p);
    d.config.config_text = active;
    d.config.next_text = (const char *)listed(Z(proposals[_i].epoch, proposals[_i].counter), "").p;
    driver_reconfig(&d);
    driver_load_many(&d, 4, 1, 2, Z(4, 1));
    driver_boot(&d, 4, 4);
    ck_assert(zab_changes_members(core_zab(d.core)) == proposals[_i].stays);
    ck_lists(&d, proposals[_i].lists);
    free(active);
}

TEST(a_change_in_the_log_is_proposed_again_after_a_crash)
{
    driver_new(&d, 1, 3, 0);
    driver_reconfig(&d);
    follow(listed(0, ""));
    propose(Z(5, 1), listed(Z(5, 1), ""));
    driver_forget(&d);
    driver_reboot(&d);
    ck_lists(&d, "proposes 5:1");
}

/* The table of members keeps the entry of server 1, but the events of a channel to it would go to unlisted.c. */
TEST(a_start_connects_to_an_observer_but_not_to_a_former_member)
{
    driver_new(&d, 4, 4, 0);
    d.config.next_text = "server.2=10.0.0.2:2888:3888:observer;2181\n" JOINS(3) "\n" JOINS(4) "\nversion=400000001";
    d.config.next_is_active = true;
    driver_reconfig(&d);
    driver_boot(&d, 4, 4);
    ck_links(&d, "open election 3, open election 2");
}

/* Otherwise this server could be elected, and activate a change that is in no log. */
TEST(a_truncated_change_is_withdrawn_before_the_next_election)
{
    driver_new(&d, 1, 3, 0);
    char *proposed = xstrdup((const char *)listed(Z(4, 2), "").p);
    d.config.next_text = proposed;
    driver_reconfig(&d);
    driver_load_many(&d, 4, 1, 2, Z(4, 1));
    follow_elected(&d, 4, 4);
    hear_data(&d, LINK_LEADER, 3, PKT_LEADERINFO, Z(5, 0), SLICE_OF("\0\1\0\0"));
    hear(&d, LINK_LEADER, 3, PKT_TRUNC, Z(4, 1));
    ck_assert(zab_changes_members(core_zab(d.core)));
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    ck_assert(!zab_changes_members(core_zab(d.core)));
    free(proposed);
}

/* There are 64 indexes. */
TEST(the_indexes_of_former_members_are_reused)
{
    driver_new(&d, 1, 3, 0);
    driver_reconfig(&d);
    follow(listed(0, ""));
    hear(&d, LINK_LEADER, 3, PKT_UPTODATE, -1);
    for (int i = 1; i <= 70; i++) {
        char *line = xasprintf("server.%d=h:1:2\n", 100 + i);
        propose(Z(5, i), listed(Z(5, i), line));
        ck_assert(i == 1 || zab_votes(core_zab(d.core), 99 + i));
        activate(Z(5, i), 3);
        ck_assert(zab_votes(core_zab(d.core), 100 + i) && !zab_votes(core_zab(d.core), 99 + i));
        free(line);
    }
    ck_assert(driver_status(&d).service == SERVICE_FULL && zab_votes(core_zab(d.core), 1));
}

TEST(a_configuration_without_free_indexes_is_rejected)
{
    driver_new(&d, 1, 3, 0);
    driver_reconfig(&d);
    follow(listed(0, ""));
    struct bytes many = {0};
    for (int sid = 101; sid <= 162; sid++) bytes_printf(&many, "server.%d=h:1:2\n", sid);
    bytes_printf(&many, "version=500000001");
    propose(Z(5, 1), bytes_slice(&many));
    ck_assert(driver_status(&d).state == PEER_LOOKING && driver_status(&d).logged == 0);
    bytes_free(&many);
}

/* The next leader does not have the change, so it was never committed. */
TEST(newleader_withdraws_a_proposed_configuration)
{
    driver_new(&d, 1, 3, 0);
    char *proposed = xstrdup((const char *)listed(Z(4, 0), "").p);
    d.config.next_text = proposed;
    driver_reconfig(&d);
    follow(listed(0, ""));
    ck_lists(&d, "proposes 0:0");
    ck_assert(!zab_changes_members(core_zab(d.core)));
    free(proposed);
}

/* Each row: the line of the leader in a change that was committed during the synchronisation, and whether its learner
 * stays. */
static const struct {
    const char *line;
    bool stays;
} leaders[] = {{"server.3=127.0.0.3:2888:9", true},
               {"server.3=127.0.0.3:9:3888", false},
               {"server.3=other:2888:3888", false},
               {"server.3=127.0.0.3:2888:3888:observer", false},
               {"server.4=127.0.0.3:2888:3888", false}};

TEST_LOOP(a_learner_stays_only_if_its_leader_keeps_its_address_and_its_vote, 0, sizeof leaders / sizeof *leaders)
{
    driver_new(&d, 1, 3, 0);
    driver_reconfig(&d);
    snprintf(text, sizeof text, "server.1=a:1:2\nserver.2=b:1:2\n%s\nversion=500000000", leaders[_i].line);
    follow(slice_str(text));
    hear(&d, LINK_LEADER, 3, PKT_UPTODATE, -1);
    ck_assert_int_eq(driver_status(&d).state, leaders[_i].stays ? PEER_FOLLOWING : PEER_LOOKING);
}

TEST(a_member_without_reconfiguration_passes_on_the_newest_configuration)
{
    struct slice packet;
    driver_new(&d, 1, 3, 0);
    follow(listed(Z(4, 2), ""));
    hear(&d, LINK_LEADER, 3, PKT_UPTODATE, -1);
    propose(Z(5, 1), listed(Z(5, 1), ""));
    propose(Z(5, 2), listed(Z(4, 3), ""));
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    hear_vote(&d, 3, PEER_LOOKING, 1, Z(5, 2), 5, 2);
    driver_time(&d, 200 * 1000);
    learner_comes(&d, 3, 5, false);
    learner_acks_epoch(&d, 3, 5, Z(5, 2));
    for (int n = 0; n < 3; n++) ck_assert(driver_take(&d, LINK_LEARNER, link_of(3), &packet)); /* up to NEWLEADER */
    ck_assert_int_eq(membership_version(slice_of(packet.p + 16, be32_get(packet.p + 12))), Z(5, 1));
    ck_lists(&d, "");
}

/* A client can write to /zookeeper/config, which does not change the members. */
TEST(a_configuration_that_a_client_has_set_is_ignored)
{
    struct bytes b = {0};
    driver_new(&d, 1, 3, 0);
    driver_reconfig(&d);
    follow(listed(0, ""));
    set_data_txn_put(&b, &(struct set_data_txn){SLICE_OF("/zookeeper/config"), listed(Z(5, 1), ""), 1});
    leader_proposes(&d, (struct txn_header){7, 1, Z(5, 1), 1, OP_SET_DATA}, bytes_slice(&b));
    hear(&d, LINK_LEADER, 3, PKT_COMMIT, Z(5, 1));
    hear(&d, LINK_LEADER, 3, PKT_UPTODATE, -1);
    ck_lists(&d, "");
    bytes_free(&b);
}

/* --- the text of a request --- */

CASE("texts", NULL, teardown)

#define TWO "server.2=10.0.0.2:1:2;3,server.3=127.0.0.3:2888:3888"

static const struct {
    const char *joining, *leaving, *members, *expected;
} requests[] = {
    {NULL, NULL, TWO, "OK"},
    {NULL, NULL, TWO ",version=0123456789abcdeF", "OK"},
    {NULL, NULL, TWO ",version=0123456789abcdef0", "MARSHALLINGERROR"},
    {NULL, NULL, TWO ",version=", "MARSHALLINGERROR"},
    {NULL, NULL, TWO ",version=1g", "MARSHALLINGERROR"},
    {NULL, NULL, TWO ",group.1=2:3,weight.2=1", "OK"},
    {NULL, NULL, TWO ",group.1=2:x", "MARSHALLINGERROR"},
    {NULL, NULL, TWO ",group.x=2:3", "MARSHALLINGERROR"},
    {NULL, NULL, TWO ",server.x=h:1:2,other=1", "BADARGUMENTS"},
    {NULL, NULL, TWO ",server.4=h:1:65536:observer", "MARSHALLINGERROR"},
    {NULL, NULL, TWO ",server.4=\\u12", "MARSHALLINGERROR"},
    {NULL, NULL, TWO ",server.4=h", "BADARGUMENTS"},
    {NULL, NULL, "server.3=h:1:2", "BADARGUMENTS"},
    {NULL, NULL, "server.3=h:1:2,server.2=i:1:2:observer", "MARSHALLINGERROR"},
    {NULL, NULL, TWO ",server.4=h:1:2:observer", "OK"},
    {"4=h:1:65535:observer;2", NULL, NULL, "OK"},
    {"4=h:0:1:observer;2", NULL, NULL, "BADARGUMENTS"},
    {"4=h:-1:1:observer;2", NULL, NULL, "MARSHALLINGERROR"},
    {"4=h:1:2:observer;2147483647", NULL, NULL, "MARSHALLINGERROR"},
    {"4=h:1:2:observer;2147483648", NULL, NULL, "BADARGUMENTS"},
    {"4=h:1:2:observer;-2147483648", NULL, NULL, "MARSHALLINGERROR"},
    {"4=h:1:2:observer;-2147483649", NULL, NULL, "BADARGUMENTS"},
    {"4=[1:99999:2]:1:2:observer;3", NULL, NULL, "OK"},
    {"4=[[h]:1:2:observer;3", NULL, NULL, "BADARGUMENTS"}, /* its line in the new configuration could not be parsed */
    {"4=h:1:2:observer;[[h]:3", NULL, NULL, "BADARGUMENTS"},
    {NULL, NULL, TWO ",server.4=[[h]:1:2:observer", "BADARGUMENTS"},
    {"server.4 = h:1:2:observer;3", NULL, NULL, "OK"},
    {"x=h:1:2:observer;3", NULL, NULL, "MARSHALLINGERROR"},
    {"-4=h:1:2:observer;3", NULL, NULL, "BADARGUMENTS"},
    {"9223372036854775807=h:1:2:observer;3", NULL, NULL, "BADARGUMENTS"},
    {"4=h=i:1:2:observer;3", NULL, NULL, "BADARGUMENTS"},
    {"nonsense", NULL, NULL, "BADARGUMENTS"},
    {" , 4=h:1:2:observer;3 ,, 5=i:1:2:observer;3", " 1 ,", NULL, "OK"},
    {"4=h:1:2:observer;3,5=h:3:4:observer;h:1", NULL, NULL, "BADARGUMENTS"},
    {"4=h:1:2:observer;3,5=i:1:2:observer;3;h:2", NULL, NULL, "BADARGUMENTS"},
    {"4=localhost:1:2:observer;3,5=localhost:1:2:observer;3", NULL, NULL, "OK"},
    {"4=[::1]:1:2:observer;3,5=[::1]:1:2:observer;3", NULL, NULL, "OK"},
    {"4=h:1:2:observer;3,4=h:1:2:observer;4", NULL, NULL, "OK"},
    {NULL, "x", NULL, "MARSHALLINGERROR"},
};

TEST_LOOP(each_text_gets_the_answer_of_apache, 0, sizeof requests / sizeof *requests)
{
    lead(true);
    ask(1, requests[_i].joining, requests[_i].leaving, requests[_i].members, -1);
    const char *heard = client_heard(&d, 0);
    ck_assert_str_eq(heard + strlen("1 "), requests[_i].expected);
}

TEST(members_with_groups_are_only_replaced_as_a_whole)
{
    lead(true);
    ask(1, NULL, NULL, TWO ",group.1=2:3", -1);
    ask(2, "4=h:1:2:observer;3", NULL, NULL, -1);
    ck_heard(&d, 0, "1 OK, 2 BADARGUMENTS");
}

TEST(a_single_voter_needs_a_setting)
{
    lead(true);
    d.config.lone_voter = true;
    ask(1, NULL, NULL, "server.3=h:1:2:observer", -1);
    ask(2, NULL, "1,2", NULL, -1);
    ck_heard(&d, 0, "1 MARSHALLINGERROR, 2 OK");
}

static int32_t operator_asks(int64_t version)
{
    driver_step(&d, (struct event){.type = EV_RECONFIG, .frame = SLICE_OF(TWO), .zxid = version});
    return core_members_error(d.core);
}

TEST(an_operator_needs_no_permission_but_a_leader)
{
    lead(false);
    ck_assert_int_eq(operator_asks(7), ZK_BAD_VERSION);
    ck_assert_int_eq(operator_asks(Z(1, 0)), 0);
    ck_lists(&d, "proposes 1:3");
    driver_step(&d, (struct event){.type = EV_STEP_DOWN});
    ck_assert_int_eq(operator_asks(-1), ZK_CONNECTION_LOSS);
}

TEST_LOOP(a_learner_with_a_newer_configuration_is_rejected, 0, 2)
{
    struct bytes info = {0};
    lead(true);
    learner_info_put(&info, &(struct learner_info){1, LEARNER_PROTOCOL_VERSION, Z(1, _i)});
    driver_up(&d, LINK_LEARNER, link_of(1));
    hear_data(&d, LINK_LEARNER, link_of(1), PKT_FOLLOWERINFO, Z(1, 0), bytes_slice(&info));
    ck_links(&d, _i ? "close learner 11" : "");
    bytes_free(&info);
}

UNIT("reconfig")
