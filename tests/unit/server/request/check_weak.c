/* Tests of the weak behaviours: the values of `guarantees`, the documentation, and the experience of a client with each
 * behaviour on and off. */
#include <inttypes.h>
#include <stdio.h>

#include "request/core_private.h"

#include "launcher/history/requests/client_cause.h"
#include "tests/lib/core_client.h"
#include "tests/lib/core_server.h"
#include "tests/lib/unit.h"
#include "wire/passwd.h"

static struct driver d;

static void setup(void)
{
    driver_new(&d, 1, 0, 0);
    driver_boot(&d, -1, -1);
}

static void teardown(void)
{
    driver_free(&d);
}

static void turn_on(enum weak behaviour)
{
    d.config.weak |= UINT32_C(1) << behaviour;
}

/* --- the setting --- */

static uint32_t usual(void)
{
    uint32_t set = 0;
    for (int i = 0; i < WEAK_COUNT; i++) set |= (uint32_t)weak_behaviours[i].usual << i;
    return set;
}

CASE("setting", NULL, NULL)

TEST(the_values_of_guarantees)
{
    const uint32_t renewal = UINT32_C(1) << WEAK_EARLY_RENEWAL;
    const struct {
        const char *text;
        uint32_t set;
    } rows[] = {
        {"apache", usual()},
        {"strict", 0},
        {"early-renewal", renewal},
        {"strict, early-renewal", renewal},
        {" apache , -early-renewal ", usual() & ~renewal},
        {"-early-renewal", usual() & ~renewal},
        {"apache,-early-renewal,early-renewal", usual()},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        uint32_t set = 7;
        struct slice wrong;
        ck_assert_msg(weak_parse(slice_str(rows[i].text), &set, &wrong) && set == rows[i].set, "%s: %x", rows[i].text,
                      set);
    }
}

TEST(unknown_words_are_named)
{
    static const char *const texts[][2] = {
        {"", ""}, {"apache,", ""}, {"apache, Strict", "Strict"}, {"-apache", "-apache"}, {"late,apache", "late"}};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        uint32_t set;
        struct slice wrong;
        ck_assert(!weak_parse(slice_str(texts[i][0]), &set, &wrong));
        ck_slice_eq(wrong, texts[i][1]);
    }
}

TEST(a_set_is_written_as_it_is_read)
{
    for (uint32_t bits = 0; bits < 64; bits++) {
        uint32_t set = bits & ((UINT32_C(1) << WEAK_COUNT) - 1), read;
        struct bytes text = {0};
        struct slice wrong;
        weak_put(&text, set);
        if (set != 0) ck_assert(weak_parse(bytes_slice(&text), &read, &wrong) && read == set);
        bytes_free(&text);
    }
}

/* --- the documentation --- */

static void put_table(struct bytes *b, const char *title, bool under_faults)
{
    bytes_printf(b,
                 "\n## %s\n\n| name | what a client sees | cause in Apache ZooKeeper | affected programs | remedy |\n",
                 title);
    bytes_printf(b, "| --- | --- | --- | --- | --- |\n");
    for (int i = 0; i < WEAK_COUNT; i++) {
        const struct weak_behaviour *w = &weak_behaviours[i];
        const char *remedy = client_causes[client_cause_of_weak((enum weak)i)].remedy;
        ck_assert_msg(*remedy, "%s has no cause", w->name);
        bool needs_fault = w->usual && i != WEAK_CHILD_ORDER;
        if (needs_fault == under_faults)
            bytes_printf(b, "| `%s` | %s | %s | %s | %.*s |\n", w->name, w->experience, w->origin, w->reveals,
                         (int)strlen(remedy) - 1, remedy);
    }
}

/* The tables of the page must match the table of the code. `make update` rewrites them. */
TEST(the_page_has_the_table)
{
    static const char path[] = CONFS_DIR "/../docs/reference/weak-guarantees.md";
    static const char mark[] = "<!-- from lib/control/weak.h: -->\n";
    struct bytes table = {0}, text = {0};
    put_table(&table, "Behaviours under faults", true);
    put_table(&table, "Behaviours that appear at any time", false);
    bytes_u8(&table, 0);
    FILE *f = fopen(path, "r");
    ck_assert_ptr_nonnull(f);
    for (int c; (c = fgetc(f)) != EOF;) bytes_u8(&text, (uint8_t)c);
    fclose(f);
    bytes_u8(&text, 0);
    char *begin = strstr((char *)text.data, mark);
    ck_assert_ptr_nonnull(begin);
    begin += strlen(mark);
    if (getenv("UPDATE")) {
        *begin = '\0';
        f = fopen(path, "w");
        ck_assert_ptr_nonnull(f);
        fprintf(f, "%s%s", (char *)text.data, (char *)table.data);
        fclose(f);
    } else {
        ck_assert_msg(strcmp(begin, (char *)table.data) == 0,
                      "docs/reference/weak-guarantees.md differs from the tables of the code; run `make update`");
    }
    bytes_free(&table);
    bytes_free(&text);
}

/* --- the behaviours --- */

static struct connect_answer renewed(int64_t client, const struct connect_answer *a)
{
    driver_up(&d, LINK_CLIENT, client);
    connect_request(&d, client, 0, 10000, a->session, a->passwd, 0);
    return connect_answer(&d, client);
}

CASE("behaviours", setup, teardown)

/* The core is server 3, which leads with server 2. */
TEST(a_session_moves_before_its_write_is_committed)
{
    for (int weak = 0; weak < 2; weak++) {
        driver_free(&d);
        driver_new(&d, 3, 3, 0);
        if (weak) turn_on(WEAK_EARLY_RENEWAL);
        lead_active(&d);
        driver_up(&d, LINK_CLIENT, 0);
        connect_request(&d, 0, 0, 10000, 0, NULL, 0);
        learner_acks(&d, 2, Z(1, 1));
        uint8_t ask[12];
        be64_put(ask, (uint64_t)connect_answer(&d, 0).session);
        be32_put(ask + 8, 10000);
        ask_create(&d, 0, 1, "/x", "", MODE_PERSISTENT);
        driver_forget(&d);
        hear_data(&d, LINK_LEARNER, link_of(2), PKT_REVALIDATE, -1, slice_of(ask, 12));
        ck_sent(&d, LINK_LEARNER, link_of(2), weak ? "REVALIDATE -1 valid 1" : "");
    }
}

TEST(a_session_that_stays_sees_its_own_write)
{
    turn_on(WEAK_EARLY_RENEWAL);
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 10000, 0, NULL, 0);
    struct connect_answer a = connect_answer(&d, 0);
    d.holds_disk = true;
    ask_create(&d, 0, 41, "/x", "", MODE_PERSISTENT);
    ck_assert(!renewed(1, &a).came);
    driver_persist(&d);
    ck_assert_int_eq(connect_answer(&d, 1).session, a.session);
    ask_read(&d, 1, 42, OP_EXISTS, "/x", false);
    ck_heard(&d, 1, "42 OK");
}

/* The client of a late write reconnects as if to another server, as client 1. */
static void reconnect_before_commit(int32_t xid)
{
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, 10000, 0, NULL, 0);
    struct connect_answer a = connect_answer(&d, 0);
    driver_step(&d, (struct event){.type = EV_HOLD_COMMITS, .id = 1});
    ask_create(&d, 0, xid, "/x", "", MODE_PERSISTENT);
    ck_assert_int_eq(renewed(1, &a).session, a.session);
}

/* This is so with all guarantees. */
TEST(a_late_write_is_not_seen_after_a_reconnect)
{
    reconnect_before_commit(41);
    ask_read(&d, 1, 42, OP_EXISTS, "/x", false);
    ck_heard(&d, 1, "42 NONODE");
}

/* The client uses the number of its earlier write again. */
TEST(a_new_write_gets_the_reply_to_an_earlier_one)
{
    for (int weak = 0; weak < 2; weak++) {
        teardown();
        setup();
        if (weak) turn_on(WEAK_WRONG_REPLY);
        reconnect_before_commit(1);
        ask_create(&d, 1, 1, "/x", "", MODE_PERSISTENT);
        driver_step(&d, (struct event){.type = EV_HOLD_COMMITS});
        ck_heard(&d, 1, weak ? "1 OK" : "1 NODEEXISTS");
    }
}

static void lead_with_local_sessions(bool weak)
{
    driver_free(&d);
    driver_new(&d, 3, 3, 0);
    d.config.local_sessions = d.config.local_sessions_upgrade = true;
    if (weak) turn_on(WEAK_LATE_UPGRADE);
    lead_active(&d);
}

/* The core is server 3, which leads with server 2. A local session of server 2 becomes a global one, and its client
 * moves to the leader before that is committed. */
TEST(a_session_moves_while_it_becomes_global)
{
    uint8_t request[20] = {2};
    be32_put(request + 12, (uint32_t)OP_CREATE_SESSION);
    be32_put(request + 16, 10000);
    struct connect_answer a = {.session = (int64_t)be64_get(request)};
    session_passwd(a.session, a.passwd);
    for (int weak = 0; weak < 2; weak++) {
        lead_with_local_sessions(weak);
        hear_data(&d, LINK_LEARNER, link_of(2), PKT_REQUEST, -1, slice_of(request, sizeof request));
        int refused = 0; /* the others wait */
        for (int64_t client = 1; client <= 20; client++) refused += renewed(client, &a).came;
        ck_assert_int_eq(refused > 0, weak);
        learner_acks(&d, 2, Z(1, 1));
        ck_assert_int_eq(renewed(0, &a).session, a.session);
    }
}

/* The core is server 3, which leads with server 2. A local session of server 2 becomes a global one after its client
 * has tried to renew it elsewhere. */
TEST(a_session_begins_after_it_was_reported_as_expired)
{
    uint8_t renewal[12] = {2}, request[20] = {2};
    be32_put(renewal + 8, 10000);
    be32_put(request + 12, (uint32_t)OP_CREATE_SESSION);
    be32_put(request + 16, 10000);
    for (int weak = 0; weak < 2; weak++) {
        lead_with_local_sessions(weak);
        hear_data(&d, LINK_LEARNER, link_of(2), PKT_REVALIDATE, -1, slice_of(renewal, sizeof renewal));
        ck_sent(&d, LINK_LEARNER, link_of(2), "REVALIDATE -1 valid 0");
        hear_data(&d, LINK_LEARNER, link_of(2), PKT_REQUEST, -1, slice_of(request, sizeof request));
        learner_acks(&d, 2, Z(1, 1));
        driver_forget(&d);
        hear_data(&d, LINK_LEARNER, link_of(2), PKT_REVALIDATE, -1, slice_of(renewal, sizeof renewal));
        ck_sent(&d, LINK_LEARNER, link_of(2), weak ? "REVALIDATE -1 valid 1" : "REVALIDATE -1 valid 0");
    }
}

/* The fault of a late write holds the commits of a leader, while reads and renewals continue. */
TEST(commits_are_held)
{
    ck_assert_int_ne(client_connects(&d, 0), 0);
    driver_step(&d, (struct event){.type = EV_HOLD_COMMITS, .id = 1});
    ask_create(&d, 0, 1, "/x", "", MODE_PERSISTENT);
    driver_time(&d, DRIVER_TICK_US);
    ck_heard(&d, 0, "");
    driver_step(&d, (struct event){.type = EV_HOLD_COMMITS});
    ck_heard(&d, 0, "1 OK");
}

/* The core is server 3, which leads with server 2 and loses it. Client 0 waits for a write, and client 1 for nothing.
 */
static struct connect_answer idle;

static void lose_quorum(void)
{
    driver_free(&d);
    driver_new(&d, 3, 3, 0);
    turn_on(WEAK_OLD_LEADER);
    lead_active(&d);
    for (int client = 0; client < 2; client++) {
        driver_up(&d, LINK_CLIENT, client);
        connect_request(&d, client, 0, 10000, 0, NULL, 0);
        learner_acks(&d, 2, Z(1, 1 + client));
        idle = connect_answer(&d, client);
        ck_assert(idle.came);
    }
    ask_create(&d, 0, 1, "/x", "", MODE_PERSISTENT); /* not committed */
    driver_links(&d);
    driver_down(&d, LINK_LEARNER, link_of(2), REASON_RESET);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
}

static bool is_closed(int client)
{
    char text[32];
    snprintf(text, sizeof text, "close client %d", client);
    return strstr(driver_links(&d), text) != NULL;
}

TEST(a_leader_without_a_quorum_answers_for_a_tick)
{
    lose_quorum();
    const char *links = driver_links(&d);
    ck_assert_ptr_nonnull(strstr(links, "close client 0"));
    ck_assert_ptr_null(strstr(links, "close client 1"));
    ask_path(&d, 1, 2, OP_SYNC, "/");
    ask_read(&d, 1, 3, OP_EXISTS, "/x", false);
    ck_heard(&d, 1, "2 OK, 3 NONODE");
    struct connect_answer a = renewed(2, &idle);
    ck_assert_int_eq(a.session, idle.session);
    ask_read(&d, 2, 1, OP_EXISTS, "/", false);
    ck_heard(&d, 2, "1 OK");
    driver_links(&d);
    driver_time(&d, DRIVER_TICK_US);
    ck_assert(is_closed(2));
}

/* Otherwise, these clients would wait for a tick although another leader may serve. */
TEST(a_deposed_leader_sends_writers_and_new_clients_away)
{
    lose_quorum();
    driver_links(&d);
    driver_up(&d, LINK_CLIENT, 2);
    connect_request(&d, 2, 0, 10000, 0, NULL, 0);
    ck_assert(is_closed(2));
    ask_create(&d, 1, 2, "/y", "", MODE_PERSISTENT);
    ck_assert(is_closed(1));
}

static bool is_left(int64_t sid)
{
    char text[32];
    snprintf(text, sizeof text, "close learner %" PRId64, link_of(sid));
    return strstr(driver_links(&d), text) != NULL;
}

/* The clients of an observer experience the same as those of the leader. */
TEST(an_observer_follows_a_deposed_leader_for_a_tick)
{
    driver_free(&d);
    driver_new(&d, 3, 3, 1);
    turn_on(WEAK_OLD_LEADER);
    lead_active(&d);
    learner_comes(&d, 4, 0, true);
    learner_acks_epoch(&d, 4, 0, 0);
    learner_acks(&d, 4, Z(1, 0));
    driver_up(&d, LINK_ELECTION, 4);
    driver_forget(&d);
    driver_down(&d, LINK_LEARNER, link_of(2), REASON_RESET);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
    ck_sent(&d, LINK_ELECTION, 4, "looking 3 0:0 epoch 1 round 2");
    ck_assert(!is_left(4));
    uint8_t sync[16] = {0};
    be32_put(sync + 12, OP_SYNC);
    hear_data(&d, LINK_LEARNER, link_of(4), PKT_REQUEST, -1, slice_of(sync, sizeof sync));
    ck_sent(&d, LINK_LEARNER, link_of(4), "SYNC 0:0");
    driver_time(&d, DRIVER_TICK_US);
    ck_assert(is_left(4));
}

/* The core follows server 3, which is deposed. Only client 0 reads after that. */
TEST(a_learner_reports_reads_during_the_time_of_an_old_leader)
{
    driver_free(&d);
    driver_new(&d, 2, 3, 0);
    turn_on(WEAK_OLD_LEADER);
    d.config.local_sessions = true;
    follow_active(&d, 1);
    struct connect_answer a[2];
    for (int client = 0; client < 2; client++) {
        driver_up(&d, LINK_CLIENT, client);
        connect_request(&d, client, 0, 10000, 0, NULL, 0);
        a[client] = connect_answer(&d, client);
        ask_read(&d, client, 1, OP_EXISTS, "/", false);
        ck_heard(&d, client, "1 OK");
    }
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(1, 0), 1, driver_status(&d).round + 1);
    driver_time(&d, 1);
    ask_read(&d, 0, 2, OP_EXISTS, "/", false);
    ck_heard(&d, 0, "2 OK");
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    char text[80];
    snprintf(text, sizeof text, "weak session=0x%" PRIx64 " behaviour=old-leader", (uint64_t)a[0].session);
    ck_event(&d, TRACE_WEAK, text);
    ck_event(&d, TRACE_WEAK, "");
}

/* The core is server 3 of 5, and leads with the servers 2 and 4. It loses server 2. */
TEST(a_follower_leaves_a_deposed_leader_for_an_election)
{
    driver_free(&d);
    driver_new(&d, 3, 5, 0);
    turn_on(WEAK_OLD_LEADER);
    driver_boot(&d, 0, 0);
    for (int64_t sid = 1; sid <= 5; sid += 4) driver_down(&d, LINK_ELECTION, sid, REASON_REFUSED);
    for (int64_t sid = 2; sid <= 4; sid += 2) {
        driver_up(&d, LINK_ELECTION, sid);
        hear_vote(&d, sid, PEER_LOOKING, 3, 0, 0, 1);
    }
    for (int64_t sid = 2; sid <= 4; sid += 2) learner_comes(&d, sid, 0, false);
    for (int64_t sid = 2; sid <= 4; sid += 2) learner_acks_epoch(&d, sid, 0, 0);
    for (int64_t sid = 2; sid <= 4; sid += 2) learner_acks(&d, sid, Z(1, 0));
    ck_assert_int_eq(driver_status(&d).service, SERVICE_FULL);
    driver_links(&d);
    driver_down(&d, LINK_LEARNER, link_of(2), REASON_RESET);
    ck_assert_int_eq(driver_status(&d).state, PEER_LOOKING);
    hear_vote(&d, 4, PEER_FOLLOWING, 3, 0, 1, 1);
    ck_assert(!is_left(4));
    hear_vote(&d, 2, PEER_LOOKING, 2, 0, 1, 2);
    ck_assert(is_left(4));
}

/* It votes and synchronises as without clients, and serves when the next leader does. */
TEST(a_deposed_leader_follows_at_once)
{
    lose_quorum();
    driver_up(&d, LINK_ELECTION, 2);
    hear_vote(&d, 2, PEER_LEADING, 2, Z(1, 5), 1, 2);
    hear_vote(&d, 1, PEER_FOLLOWING, 2, Z(1, 5), 1, 2);
    ck_assert_int_eq(driver_status(&d).state, PEER_FOLLOWING);
    driver_up(&d, LINK_LEADER, 2);
    uint8_t version[4];
    be32_put(version, LEARNER_PROTOCOL_VERSION);
    hear_data(&d, LINK_LEADER, 2, PKT_LEADERINFO, Z(2, 0), slice_of(version, sizeof version));
    hear(&d, LINK_LEADER, 2, PKT_TRUNC, Z(1, 2));
    hear(&d, LINK_LEADER, 2, PKT_NEWLEADER, Z(2, 0));
    ask_read(&d, 1, 2, OP_EXISTS, "/", false);
    ck_heard(&d, 1, "2 OK");
    driver_links(&d);
    hear(&d, LINK_LEADER, 2, PKT_UPTODATE, -1);
    ck_assert(is_closed(1));
    ck_assert_int_eq(driver_status(&d).service, SERVICE_FULL);
    hear_record(&d, 2, PKT_PROPOSAL, Z(2, 1));
    hear(&d, LINK_LEADER, 2, PKT_COMMIT, Z(2, 1));
    ck_assert_int_eq(driver_status(&d).zxid, Z(2, 1));
}

/* Its old clients must not see the commits of the next epoch. */
TEST(a_deposed_leader_that_is_elected_again_first_closes_its_clients)
{
    lose_quorum();
    ask_read(&d, 1, 2, OP_EXISTS, "/x", true);
    ck_heard(&d, 1, "2 NONODE");
    hear_vote(&d, 2, PEER_LOOKING, 3, Z(1, 3), 1, 2);
    driver_time(&d, 200 * 1000);
    learner_joins(&d, 2, 1, Z(1, 3));
    ck_heard(&d, 1, "");
    ck_assert(is_closed(1));
}

/* --- behaviours of one server; each test runs without the behaviour (0) and with it (1) --- */

CASE("single", setup, teardown)

#define ck_weak(text) ck_assert_str_eq(weak_events(), _i ? text : "")

/* Returns the names of the reported behaviours. */
static const char *weak_events(void)
{
    static char names[200];
    names[0] = '\0';
    for (const char *e; *(e = driver_event(&d, TRACE_WEAK));)
        snprintf(names + strlen(names), sizeof names - strlen(names), "%s%s", *names ? " " : "", strrchr(e, '=') + 1);
    return names;
}

TEST_LOOP(reads_wait_for_a_slow_disk, 0, 2)
{
    if (_i) turn_on(WEAK_READS_WAIT);
    for (int64_t id = 0; id < 3; id++) client_connects(&d, id);
    d.holds_disk = true;
    ask_create(&d, 0, 1, "/a", "", 0);
    driver_time(&d, 19 * 1000);
    ask_create(&d, 0, 2, "/b", "", 0);
    ask_read(&d, 1, 1, OP_EXISTS, "/b", false);
    ck_heard(&d, 1, "1 NONODE");
    driver_time(&d, 1000);
    ask_read(&d, 2, 1, OP_EXISTS, "/b", false);
    driver_down(&d, LINK_CLIENT, 2, REASON_RESET);
    ask_read(&d, 1, 2, OP_EXISTS, "/b", false);
    driver_persist_some(&d, 1);
    ck_heard(&d, 1, _i ? "" : "2 NONODE");
    /* The last transaction was slow, so the next read waits at once. */
    ask_read(&d, 1, 3, OP_EXISTS, "/a", false);
    driver_persist(&d);
    ck_heard(&d, 1, _i ? "2 OK, 3 OK" : "3 OK");
    for (int32_t slow = 0; slow <= 1; slow++) {
        ask_set(&d, 0, 3, "/a", "", -1);
        driver_time(&d, (19 + slow) * 1000);
        driver_persist(&d);
        ask_read(&d, 1, 4, OP_EXISTS, "/a", false);
        ck_heard(&d, 1, "4 OK");
        ask_set(&d, 0, 4, "/a", "", -1);
        ask_read(&d, 1, 5, OP_EXISTS, "/a", false);
        ck_heard(&d, 1, _i && slow ? "" : "5 OK");
        driver_persist(&d);
    }
}

static const char *children(const char *path)
{
    static char names[200];
    struct vector list;
    struct slice name;
    client_heard(&d, 0);
    ask_read(&d, 0, 1, OP_GET_CHILDREN, path, false);
    struct reply r = client_reply(&d, 0);
    jute_get_strings(&r.body, &list);
    struct cursor at = vector_elements(list);
    names[0] = '\0';
    for (int32_t i = 0; i < list.count; i++) {
        jute_get_string(&at, &name);
        snprintf(names + strlen(names), sizeof names - strlen(names), "%.*s ", SLICE_ARG(name));
    }
    return names;
}

/* The hash of a letter is its code, and "Aa" and "BB" have the same one. A set grows from 8 to 16 buckets with its
 * seventh element. */
TEST(children_have_the_order_of_a_hash_set)
{
    static const char *const paths[] = {"/p", "/p/i", "/p/BB", "/p/b", "/p/a", "/p/Aa", "/p/g"};
    turn_on(WEAK_CHILD_ORDER);
    client_connects(&d, 0);
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) ask_create(&d, 0, 1, paths[i], "", 0);
    ck_assert_str_eq(children("/p"), "BB Aa i a b g ");
    ask_create(&d, 0, 1, "/p/h", "", 0);
    ck_assert_str_eq(children("/p"), "BB Aa a b g h i ");
    ck_assert_str_eq(children("/p/h"), "");
}

/* "/BB" and "/Aa" have the same hash, and "/a" has an earlier bucket. The first _i znodes are applied. */
TEST_LOOP(the_end_of_a_session_sorts_its_pending_ephemerals_with_the_others, 0, 4)
{
    static const char *const paths[] = {"/BB", "/a", "/Aa"};
    turn_on(WEAK_CHILD_ORDER);
    client_connects(&d, 0);
    client_connects(&d, 1);
    ask_raw(&d, 1, 1, OP_ADD_WATCH, SLICE_OF("\0\0\0\1/\0\0\0\1"));
    for (int i = 0; i < 3; i++) {
        d.holds_disk = i >= _i;
        ask_create(&d, 0, i + 1, paths[i], "", MODE_EPHEMERAL);
    }
    ask_raw(&d, 0, 4, OP_CLOSE_SESSION, SLICE_NULL);
    driver_persist(&d);
    ck_heard(&d, 1,
             "1 OK, event created /BB, event created /a, event created /Aa, "
             "event deleted /a, event deleted /BB, event deleted /Aa");
}

TEST_LOOP(a_parent_is_not_empty_until_the_end_of_a_session_is_applied, 0, 2)
{
    if (_i) turn_on(WEAK_LATE_CLOSE);
    client_connects(&d, 0);
    client_connects(&d, 1);
    ask_create(&d, 0, 1, "/p", "", 0);
    ask_create(&d, 0, 2, "/q", "", 0);
    ask_create(&d, 0, 3, "/q/x", "", 0);
    ask_create(&d, 1, 1, "/p/e", "", MODE_EPHEMERAL);
    client_heard(&d, 0);
    d.holds_disk = true;
    ask_raw(&d, 1, 2, OP_CLOSE_SESSION, SLICE_NULL);
    ask_delete(&d, 0, 4, "/p", -1);
    ask_delete(&d, 0, 5, "/q/x", -1);
    ask_delete(&d, 0, 6, "/q", -1);
    ask_create(&d, 0, 7, "/r", "", 0);
    ask_delete(&d, 0, 8, "/r", -1);
    driver_persist(&d);
    ck_heard(&d, 0, _i ? "4 NOTEMPTY, 5 OK, 6 OK, 7 OK, 8 OK" : "4 OK, 5 OK, 6 OK, 7 OK, 8 OK");
}

/* A path of two bytes needs six. */
TEST_LOOP(the_ephemerals_of_a_session_have_a_maximal_size, 0, 2)
{
    if (_i) turn_on(WEAK_LARGE_SESSION);
    d.config.ephemerals_max = 18;
    client_connects(&d, 0);
    client_connects(&d, 1);
    ask_create(&d, 0, 1, "/a", "", MODE_EPHEMERAL);
    ask_create(&d, 0, 2, "/b", "", MODE_EPHEMERAL);
    ask_delete(&d, 0, 3, "/b", -1);
    d.holds_disk = true;
    ask_create(&d, 1, 1, "/other", "", MODE_EPHEMERAL);
    ask_create(&d, 0, 4, "/c", "", MODE_EPHEMERAL);
    ask_create(&d, 0, 5, "/dd", "", MODE_EPHEMERAL);
    ask_create(&d, 0, 6, "/ee", "", MODE_EPHEMERAL);
    ask_create(&d, 0, 7, "/f", "", MODE_EPHEMERAL);
    ask_create(&d, 0, 8, "/g", "", MODE_EPHEMERAL);
    ask_create(&d, 0, 9, "/h", "", MODE_PERSISTENT);
    driver_persist(&d);
    ck_heard(&d, 0,
             _i ? "1 OK, 2 OK, 3 OK, 4 OK, 5 BADARGUMENTS, 6 BADARGUMENTS, 7 OK, 8 BADARGUMENTS, 9 OK"
                : "1 OK, 2 OK, 3 OK, 4 OK, 5 OK, 6 OK, 7 OK, 8 OK, 9 OK");
    if (_i) ck_assert_ptr_nonnull(strstr(driver_event(&d, TRACE_SESSION_FULL), " bytes=12 "));
    if (_i) ck_assert_ptr_nonnull(strstr(driver_event(&d, TRACE_SESSION_FULL), " bytes=18 "));
    ck_event(&d, TRACE_SESSION_FULL, "");
}

static void create_ttl(const char *path)
{
    struct bytes b = {0};
    create_ttl_request_put(&b,
                           &(struct create_ttl_request){slice_str(path), SLICE_OF(""), ACL_WORLD_ALL, MODE_TTL, 50});
    ask_raw(&d, 0, 1, OP_CREATE_TTL, bytes_slice(&b));
    bytes_free(&b);
}

static int64_t user_znodes(void)
{
    return driver_status(&d).znodes - 5;
}

TEST_LOOP(expired_ttl_znodes_are_deleted_one_by_one_even_after_a_write, 0, 2)
{
    static const char *const paths[] = {"/a", "/b", "/c", "/d"};
    if (_i) turn_on(WEAK_EXPIRED_TTL);
    d.config.extended_types = true;
    d.config.container_check_ms = 1000;
    client_connects(&d, 0);
    for (int round = 0; round < 2; round++) {
        for (int i = 0; i < 4; i++) create_ttl(paths[i]);
        driver_time(&d, 51 * 1000);
        driver_step(&d, (struct event){.type = EV_REAP});
        driver_time(&d, 0);
        ck_assert_int_eq(user_znodes(), _i ? 3 : 0);
        driver_time(&d, 5999);
        ck_assert_int_eq(user_znodes(), _i ? 3 : 0);
        driver_time(&d, 1);
        ck_assert_int_eq(user_znodes(), _i ? 2 : 0);
        ck_assert_str_eq(weak_events(), "");
        for (int i = 0; i < 4; i++) ask_set(&d, 0, 2, paths[i], "", -1);
        driver_time(&d, 12 * 1000);
        ck_assert_int_eq(user_znodes(), 0);
        ck_assert_int_eq(strstr(driver_writes(&d), "type:setData") != NULL, _i);
        ck_weak("expired-ttl");
    }
}

TEST_LOOP(a_session_expires_while_its_pings_wait, 0, 2)
{
    if (_i) turn_on(WEAK_LATE_HEARTBEATS);
    d.config.requests = (struct request_limits){.max = 1, .stall_ms = 100};
    client_connects(&d, 0);
    client_connects(&d, 1);
    d.holds_disk = true;
    ask_create(&d, 0, 1, "/a", "", 0);
    ask_create(&d, 0, 2, "/b", "", 0);
    for (int i = 0; i < 4; i++) {
        driver_time(&d, 3 * DRIVER_TICK_US);
        ask_raw(&d, 0, XID_PING, OP_PING, SLICE_NULL);
        ask_raw(&d, 1, XID_PING, OP_PING, SLICE_NULL);
        driver_step(&d, (struct event){.type = EV_CLIENT_ALIVE, .id = 1});
        if (i == 2) driver_step(&d, (struct event){.type = EV_RENEW, .id = d.core->clients[0]->session});
    }
    ck_assert_int_eq(*driver_event(&d, TRACE_SESSION_EXPIRED) != '\0', _i);
    driver_persist(&d);
    ck_weak("late-heartbeats");
}

TEST(a_dropped_write_is_reported)
{
    for (int64_t id = 0; id < 2; id++) {
        struct bytes frame = {0};
        client_connects(&d, id);
        request_header_put(&frame, &(struct request_header){7, id == 0 ? OP_GET_DATA : OP_SET_DATA});
        bytes_put(&frame, SET_BODY.p, (size_t)SET_BODY.len);
        driver_step(&d,
                    (struct event){.type = EV_LINK_DOWN, .kind = LINK_CLIENT, .id = id, .frame = bytes_slice(&frame)});
        bytes_free(&frame);
    }
    ck_writes(&d, "weak session=0x100000f42400001 behaviour=lost-requests "
                  "[{session:0x100000f42400001,cxid:7,type:setData,path:/zookeeper}]");
}

/* --- behaviours of an ensemble --- */

CASE("ensemble", NULL, teardown)

/* In run 1, the first transaction after the pause was created before its end. */
TEST_LOOP(reads_after_a_pause_are_reported_if_they_missed_a_write, 0, 2)
{
    driver_new(&d, 1, 3, 0);
    follow_active(&d, 1);
    for (int64_t id = 0; id < 4; id++) follower_has_client(&d, id);
    ask_read(&d, 0, 1, OP_EXISTS, "/", false);
    driver_time(&d, 1000);
    ask_read(&d, 1, 1, OP_EXISTS, "/", false);
    ask_raw(&d, 2, XID_PING, OP_PING, SLICE_NULL);
    follower_has_client(&d, 4);
    driver_step(&d, (struct event){.type = EV_CONTINUED, .id = d.now_us});
    for (int64_t zxid = Z(1, 6); zxid <= Z(1, 7); zxid++) {
        int64_t made_ms = d.wall_ms + (zxid == Z(1, 6) && !_i);
        leader_proposes(&d, (struct txn_header){7, 1, zxid, made_ms, OP_SET_DATA}, SET_BODY);
        hear(&d, LINK_LEADER, 3, PKT_COMMIT, zxid);
    }
    ck_weak("stale-after-pause");
}

TEST_LOOP(a_session_is_expired_before_its_end_is_committed, 0, 2)
{
    driver_new(&d, 3, 3, 0);
    if (_i) turn_on(WEAK_EARLY_EXPIRY);
    lead_active(&d);
    int64_t session = leader_has_client(&d, 0);
    driver_step(&d, (struct event){.type = EV_EXPIRE, .id = session});
    driver_forget(&d);
    learner_renews(&d, 2, session);
    learner_renews(&d, 2, 7); /* this session has never existed */
    ck_sent(&d, LINK_LEARNER, link_of(2), _i ? "REVALIDATE -1 valid 0, REVALIDATE -1 valid 0" : "");
    ck_weak("early-expiry");
}

TEST_LOOP(the_leader_refuses_its_own_client_like_that_of_a_learner, 0, 2)
{
    uint8_t passwd[PASSWD_LEN];
    driver_new(&d, 3, 3, 0);
    if (_i) turn_on(WEAK_EARLY_EXPIRY);
    lead_active(&d);
    int64_t session = leader_has_client(&d, 0);
    driver_down(&d, LINK_CLIENT, 0, REASON_CLOSED);
    driver_step(&d, (struct event){.type = EV_EXPIRE, .id = session});
    driver_forget(&d);

    session_passwd(session, passwd);
    driver_up(&d, LINK_CLIENT, 1);
    connect_request(&d, 1, 0, 10000, session, passwd, 0);
    ck_assert_int_eq(connect_answer(&d, 1).came, _i);
    ck_weak("early-expiry");
}

/* Both connections send their frames in one iteration. */
TEST_LOOP(a_renewal_overtakes_a_write_of_its_session, 0, 2)
{
    struct bytes frames[2] = {{0}, {0}};
    uint8_t passwd[PASSWD_LEN], valid[9] = {[8] = 1};
    driver_new(&d, 1, 3, 0);
    if (_i) turn_on(WEAK_OLD_WRITE);
    follow_active(&d, 1);
    int64_t session = follower_has_client(&d, 0);
    session_passwd(session, passwd);
    request_header_put(&frames[0], &(struct request_header){1, OP_SET_DATA});
    bytes_put(&frames[0], SET_BODY.p, (size_t)SET_BODY.len);
    connect_request_put(&frames[1], &(struct connect_request){0, 0, 10000, session, slice_of(passwd, sizeof passwd)});
    driver_up(&d, LINK_CLIENT, 1);
    struct event e = {EV_LINK_FRAME, d.now_us, d.wall_ms, LINK_CLIENT, .frame = bytes_slice(&frames[0])};
    core_step(d.core, &e, &d.u);
    ck_assert(zab_sends_later(d.core->zab, session) == _i && !zab_sends_later(d.core->zab, 7));
    driver_frame(&d, LINK_CLIENT, 1, bytes_slice(&frames[1]));
    ck_sent(&d, LINK_LEADER, 3, _i ? "REVALIDATE -1, REQUEST -1" : "REQUEST -1, REVALIDATE -1");
    be64_put(valid, (uint64_t)session);
    hear_data(&d, LINK_LEADER, 3, PKT_REVALIDATE, -1, slice_of(valid, sizeof valid));
    leader_proposes(&d, (struct txn_header){session, 1, Z(1, 2), 1, OP_SET_DATA}, SET_BODY);
    hear(&d, LINK_LEADER, 3, PKT_COMMIT, Z(1, 2));
    ck_sent(&d, LINK_LEADER, 3, "ACK 1:2");
    ck_weak("old-write");
    for (int i = 0; i < 2; i++) bytes_free(&frames[i]);
}

static void serve_read_only_with_a_proposal(bool weak)
{
    driver_new(&d, 1, 3, 0);
    if (weak) turn_on(WEAK_UNCOMMITTED);
    d.config.read_only = true;
    d.config.snap_piece = 1;
    follow_active(&d, 1);
    leader_proposes(&d, (struct txn_header){7, 0, Z(1, 1), 1, OP_CREATE_SESSION}, TIMEOUT_BODY);
    hear(&d, LINK_LEADER, 3, PKT_COMMIT, Z(1, 1));
    leader_proposes(&d, (struct txn_header){8, 0, Z(1, 2), 1, OP_CREATE_SESSION}, TIMEOUT_BODY);
    driver_down(&d, LINK_LEADER, 3, REASON_RESET);
    driver_time(&d, 2 * DRIVER_TICK_US);
}

/* The sanitizers report a copy that remains. */
TEST(the_copy_with_uncommitted_writes_is_freed_with_the_server)
{
    serve_read_only_with_a_proposal(true);
}

TEST_LOOP(read_only_mode_shows_uncommitted_writes, 0, 2)
{
    serve_read_only_with_a_proposal(_i);
    struct core_status s = driver_status(&d);
    ck_assert(s.service == SERVICE_READ_ONLY && s.sessions == 1 + _i && s.zxid == Z(1, 1 + _i) && s.znodes == 5);
    hear_vote(&d, 3, PEER_LOOKING, 3, Z(1, 2), 1, 2);
    driver_time(&d, 200 * 1000);
    s = driver_status(&d);
    ck_assert(s.state == PEER_FOLLOWING && s.sessions == 1 && s.zxid == Z(1, 1));
    ck_assert(!zab_untidy(d.core->zab));
}

/* Each row: a LOOKING server and its round, after the election of server 3 in round 1, and whether the leader has left.
 */
static const struct {
    int64_t sid, round;
    bool left;
} lookers[] = {{3, 2, true}, {3, 1, false}, {2, 2, false}};

TEST_LOOP(a_learner_notes_the_first_later_vote_of_its_leader, 0, sizeof lookers / sizeof *lookers)
{
    driver_new(&d, 1, 3, 0);
    turn_on(WEAK_OLD_LEADER);
    follow_active(&d, 1);
    driver_up(&d, LINK_ELECTION, 2);
    int64_t first_us = d.now_us;
    for (int n = 0; n < 2; n++, driver_time(&d, 1))
        hear_vote(&d, lookers[_i].sid, PEER_LOOKING, 3, 0, 1, lookers[_i].round);
    ck_assert_int_eq(zab_leader_left_us(d.core->zab), lookers[_i].left ? first_us : 0);
}

TEST_LOOP(a_deposed_leader_sends_one_vote_to_each_connected_observer, 0, 2)
{
    driver_new(&d, 3, 3, 2);
    if (_i) turn_on(WEAK_OLD_LEADER);
    lead_active(&d);
    driver_up(&d, LINK_ELECTION, 4);
    learner_comes(&d, 1, 1, false); /* it is not synchronised, so it does not stay */
    driver_down(&d, LINK_LEARNER, link_of(2), REASON_RESET);
    ck_links(&d, "close learner 11, open election 1");
    ck_sent(&d, LINK_ELECTION, 2, "looking 3 0:0 epoch 1 round 2");
    ck_sent(&d, LINK_ELECTION, 4, _i ? "looking 3 0:0 epoch 1 round 2" : "");
    ck_sent(&d, LINK_ELECTION, 5, "");
}

UNIT("weak")
