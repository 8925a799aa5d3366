/* Tests of containers and TTL znodes: how they are created, and how the leader deletes them. They use a standalone core
 * that checks every 10 s. The quoted rules are from semantics.md 7 (3.8.0) unless another source is given. */
#include "tests/lib/core_client.h"
#include "tests/lib/txn_make.h"
#include "tests/lib/unit.h"
#include "tree/tree.h"

enum { PERIOD_US = 10 * 1000 * 1000 };

static struct driver d;

static void setup(void)
{
    driver_new(&d, 1, 0, 0);
    d.config.extended_types = true;
    d.config.container_check_ms = PERIOD_US / 1000;
    d.config.max_session_ms = 1000 * 1000 * 1000;
    driver_boot(&d, -1, -1);
    driver_up(&d, LINK_CLIENT, 0);
    connect_request(&d, 0, 0, INT32_MAX, 0, NULL, 0);
    ck_assert_int_ne(connect_answer(&d, 0).session, 0);
}

static void teardown(void)
{
    driver_free(&d);
}

static const struct znode *node(const char *path)
{
    return tree_find(zab_tree(core_zab(d.core)), slice_str(path));
}

static void ask_container(int32_t xid, const char *path, int32_t flags)
{
    struct bytes b = {0};
    create_request_put(&b, &(struct create_request){slice_str(path), SLICE_OF(""), ACL_WORLD_ALL, flags});
    ask_raw(&d, 0, xid, OP_CREATE_CONTAINER, bytes_slice(&b));
    bytes_free(&b);
}

static void ask_ttl(int32_t xid, const char *path, int32_t flags, int64_t ttl)
{
    struct bytes b = {0};
    create_ttl_request_put(&b, &(struct create_ttl_request){slice_str(path), SLICE_OF(""), ACL_WORLD_ALL, flags, ttl});
    ask_raw(&d, 0, xid, OP_CREATE_TTL, bytes_slice(&b));
    bytes_free(&b);
}

static void create(const char *path)
{
    ask_create(&d, 0, 50, path, "", MODE_PERSISTENT);
    ck_heard(&d, 0, "50 OK");
}

static void erase(const char *path)
{
    ask_delete(&d, 0, 50, path, -1);
    ck_heard(&d, 0, "50 OK");
}

/* --- creating --- */

CASE("creating", setup, teardown)

/* "container: stored owner 0x8000000000000000, may have children"; client.md 6: "opcode 19 creates a container whatever
 * the flags", "always return path+Stat"; semantics.md 1: "containers and TTL nodes show 0". */
TEST(a_container)
{
    ask_container(1, "/c", MODE_CONTAINER);
    struct reply r = client_reply(&d, 0);
    struct slice path;
    struct zk_stat s;
    ck_assert_int_eq(r.err, 0);
    jute_get_string(&r.body, &path);
    jute_get_zk_stat(&r.body, &s);
    ck_assert(!r.body.bad && cursor_left(&r.body) == 0);
    ck_slice_eq(path, "/c");
    ck_assert_int_eq(s.ephemeral_owner, 0);
    ck_assert_int_eq(znode_owner(node("/c")), OWNER_CONTAINER);
    ask_container(2, "/plain", MODE_PERSISTENT);
    ck_heard(&d, 0, "2 OK");
    ck_assert_int_eq(znode_owner(node("/plain")), OWNER_CONTAINER);
    create("/c/child");
}

/* "TTL: 0xFF00_0000_0000_0000 | ttl". Children are allowed. */
TEST(a_ttl_znode)
{
    ask_ttl(1, "/t", MODE_TTL, 5000);
    ask_ttl(2, "/s", MODE_TTL_SEQUENTIAL, 1);
    struct reply r = client_reply(&d, 0);
    struct slice path;
    struct zk_stat s;
    jute_get_string(&r.body, &path);
    jute_get_zk_stat(&r.body, &s);
    ck_assert(!r.body.bad && cursor_left(&r.body) == 0);
    ck_assert_int_eq(s.ephemeral_owner, 0);
    ck_assert_int_eq(znode_owner(node("/t")), (int64_t)0xff00000000001388u);
    ck_heard(&d, 0, "2 OK");
    ck_assert_ptr_nonnull(node("/s0000000001"));
    create("/t/child");
}

/* 4: "ttl must be 1..2^40-1; a ttl >= 0 with a non-TTL mode is illegal too"; client.md 6: "TTL flags with opcode 1/15
 * are an error". */
TEST(bad_ttls)
{
    ask_ttl(1, "/t", MODE_TTL, 0);
    ask_ttl(2, "/t", MODE_TTL, -1);
    ask_ttl(3, "/t", MODE_TTL, 0x10000000000);
    ask_ttl(4, "/t", MODE_PERSISTENT, 5);
    ask_ttl(5, "/t", MODE_EPHEMERAL, 0);
    ask_ttl(6, "/t", 7, 5);
    ask_create(&d, 0, 7, "/t", "", MODE_TTL);
    ck_heard(&d, 0,
             "1 BADARGUMENTS, 2 BADARGUMENTS, 3 BADARGUMENTS, 4 BADARGUMENTS, 5 BADARGUMENTS, 6 BADARGUMENTS, 7 "
             "BADARGUMENTS");
    ask_ttl(8, "/t", MODE_TTL, 0xffffffffff);
    ck_heard(&d, 0, "8 OK");
}

/* 4: "TTL mode while extendedTypes off -6", checked before the ttl. */
TEST(without_extended_types_there_is_no_ttl)
{
    d.config.extended_types = false;
    ask_ttl(1, "/t", MODE_TTL, 0);
    ck_heard(&d, 0, "1 UNIMPLEMENTED");
}

/* client.md 8: both are allowed in a multi, and their results are of type 15 with path and Stat. */
TEST(both_in_a_multi)
{
    struct bytes b = {0};
    multi_create(&b, "/c", OP_CREATE_CONTAINER, MODE_CONTAINER);
    multi_header_put(&b, &(struct multi_header){OP_CREATE_TTL, false, -1});
    create_ttl_request_put(&b, &(struct create_ttl_request){SLICE_OF("/t"), SLICE_OF(""), ACL_WORLD_ALL, MODE_TTL, 9});
    ask_multi(&d, 0, 1, &b);
    struct reply r = client_reply(&d, 0);
    ck_assert_int_eq(r.err, 0);
    for (int i = 0; i < 2; i++) {
        struct multi_header h;
        struct slice path;
        struct zk_stat s;
        ck_assert(multi_header_get(&r.body, &h));
        ck_assert_int_eq(h.type, OP_CREATE2);
        jute_get_string(&r.body, &path);
        jute_get_zk_stat(&r.body, &s);
        ck_slice_eq(path, i == 0 ? "/c" : "/t");
    }
    ck_assert_int_eq(znode_owner(node("/c")), OWNER_CONTAINER);
}

/* --- deleting --- */

CASE("removing", setup, teardown)

/* "Candidates: containers with no children and stored cversion > 0"; "The deletion is a normal txn of type 20". */
TEST(a_container_goes_when_it_was_used_and_is_empty)
{
    ask_container(1, "/c", MODE_CONTAINER);
    ck_heard(&d, 0, "1 OK");
    driver_time(&d, 3 * PERIOD_US);
    ck_assert_ptr_nonnull(node("/c")); /* it never had a child */
    create("/c/child");
    int64_t before = driver_status(&d).logged;
    driver_time(&d, 3 * PERIOD_US);
    ck_assert_ptr_nonnull(node("/c")); /* it has a child, so there was no attempt to delete it */
    ck_assert_int_eq(driver_status(&d).logged, before);
    erase("/c/child");
    before = driver_status(&d).logged;
    driver_time(&d, PERIOD_US);
    ck_assert_ptr_null(node("/c"));
    ck_assert_int_eq(driver_status(&d).logged, before + 1);
    struct cursor c = cursor_slice(buf_slice(d.log[d.n_log - 1].record));
    struct txn_header h;
    ck_assert(txn_header_get(&c, &h));
    ck_assert_int_eq(h.type, OP_DELETE_CONTAINER);
}

/* "TTL nodes with no children and now - mtime > ttl", "setData on a TTL node restarts its clock". */
TEST(a_ttl_znode_goes_after_its_time)
{
    ask_ttl(1, "/t", MODE_TTL, 15000);
    ck_heard(&d, 0, "1 OK");
    driver_time(&d, PERIOD_US);
    ck_assert_ptr_nonnull(node("/t"));
    ask_set(&d, 0, 2, "/t", "again", -1);
    ck_heard(&d, 0, "2 OK");
    driver_time(&d, PERIOD_US);
    ck_assert_ptr_nonnull(node("/t"));
    driver_time(&d, PERIOD_US);
    ck_assert_ptr_null(node("/t"));
}

/* Apache checks only applied transactions, and would delete the znode with its new data. */
TEST(new_data_under_way_save_a_ttl_znode)
{
    ask_ttl(1, "/t", MODE_TTL, 15000);
    ck_heard(&d, 0, "1 OK");
    driver_time(&d, PERIOD_US);
    d.holds_disk = true;
    ask_set(&d, 0, 2, "/t", "again", -1);
    driver_time(&d, PERIOD_US);
    d.holds_disk = false;
    driver_persist(&d);
    ck_heard(&d, 0, "2 OK");
    ck_assert_ptr_nonnull(node("/t"));
}

TEST(a_ttl_znode_with_children_stays)
{
    ask_ttl(1, "/t", MODE_TTL, 1);
    ck_heard(&d, 0, "1 OK");
    create("/t/child");
    driver_time(&d, 3 * PERIOD_US);
    ck_assert_ptr_nonnull(node("/t"));
    erase("/t/child");
    driver_time(&d, PERIOD_US);
    ck_assert_ptr_null(node("/t"));
}

/* Other znodes are never deleted. */
TEST(other_znodes_stay)
{
    create("/p");
    create("/p/c");
    erase("/p/c");
    ask_create(&d, 0, 1, "/e", "", MODE_EPHEMERAL);
    ck_heard(&d, 0, "1 OK");
    int64_t before = driver_status(&d).logged;
    driver_time(&d, 5 * PERIOD_US);
    ck_assert_ptr_nonnull(node("/p"));
    ck_assert_ptr_nonnull(node("/e"));
    ck_assert_int_eq(driver_status(&d).logged, before);
}

/* "it re-checks emptiness": an outstanding create of a child counts. */
TEST(a_child_under_way_saves_its_container)
{
    ask_container(1, "/c", MODE_CONTAINER);
    ck_heard(&d, 0, "1 OK");
    create("/c/one");
    erase("/c/one");
    d.holds_disk = true;
    ask_create(&d, 0, 2, "/c/two", "", MODE_PERSISTENT);
    driver_time(&d, PERIOD_US);
    driver_persist(&d);
    ck_heard(&d, 0, "2 OK");
    ck_assert_ptr_nonnull(node("/c/two"));
}

/* The deletion triggers watches like any other. */
TEST(the_end_of_a_container_is_announced)
{
    ask_container(1, "/c", MODE_CONTAINER);
    ck_heard(&d, 0, "1 OK");
    create("/c/one");
    erase("/c/one");
    ask_read(&d, 0, 2, OP_EXISTS, "/c", true);
    driver_time(&d, PERIOD_US);
    ck_heard(&d, 0, "2 OK, event deleted /c");
}

TEST(a_container_without_any_child_can_have_a_time_limit)
{
    d.config.container_unused_ms = 5;
    ask_container(1, "/c", MODE_CONTAINER);
    for (int ms = 1; ms <= 6; ms++) {
        driver_time(&d, 1000);
        driver_step(&d, (struct event){.type = EV_REAP});
        driver_time(&d, 0);
        ck_assert_int_eq(node("/c") != NULL, ms <= 5);
    }
}

TEST(a_ttl_includes_its_last_millisecond_and_needs_checks)
{
    ask_ttl(1, "/t", MODE_TTL, 5);
    for (int ms = 1; ms <= 7; ms++) {
        d.config.container_check_ms = ms == 6 ? 0 : 1000;
        driver_time(&d, 1000);
        driver_step(&d, (struct event){.type = EV_REAP});
        driver_time(&d, 0);
        ck_assert_int_eq(node("/t") != NULL, ms <= 6);
    }
}

/* --- unusual owners and counters --- */

static struct txn_maker maker;

static void setup_unbooted(void)
{
    driver_new(&d, 1, 0, 0);
    maker = (struct txn_maker){0};
}

static void teardown_unbooted(void)
{
    bytes_free(&maker.bytes);
    driver_free(&d);
}

static void load(struct slice txn)
{
    driver_step(&d, (struct event){.type = EV_LOAD_RECORD, .zxid = maker.zxid, .committed = maker.zxid, .frame = txn});
}

CASE("unusual data", setup_unbooted, teardown_unbooted)

/* ZooKeeperServer.loadData() deletes such znodes. They come from imported or restored data. */
TEST(an_ephemeral_without_a_session_is_deleted)
{
    load(make_create_session(&maker, 7, 4000));
    maker.session = 7;
    load(make_create(&maker, "/owned", SLICE_OF(""), ACL_WORLD_ALL, true, 1));
    maker.session = 8;
    load(make_create(&maker, "/orphan", SLICE_OF(""), ACL_WORLD_ALL, true, 2));
    driver_boot(&d, -1, -1);
    driver_time(&d, 1);
    ck_assert(node("/owned") && !node("/orphan"));
    ck_assert_int_eq(driver_status(&d).zxid, 4);
}

/* In the first 4.6 hours after a boot, the session ids of server 255 have the bits of a TTL. */
TEST_LOOP(the_ephemerals_of_server_255_end_with_their_session, 0, 2)
{
    d.config.sid = 255;
    d.config.extended_types = _i;
    driver_boot(&d, -1, -1);
    int64_t session = client_connects(&d, 0);
    ck_assert(!owner_is_session(session));
    ask_create(&d, 0, 1, "/lock", "", MODE_EPHEMERAL);
    ask_create(&d, 0, 2, "/lock/child", "", MODE_PERSISTENT);
    ck_heard(&d, 0, "1 OK, 2 NOCHILDRENFOREPHEMERALS");
    struct zk_stat s;
    znode_stat(node("/lock"), &s);
    ck_assert_int_eq(s.ephemeral_owner, session);
    ask_raw(&d, 0, 3, OP_CLOSE_SESSION, SLICE_NULL);
    ck_assert_ptr_null(node("/lock"));
}

/* The counter in the tree never decreases, so the digest that the leader predicts must not contain the overflow. */
TEST(the_counter_of_children_reaches_its_limit)
{
    load(make_create(&maker, "/q", SLICE_OF(""), ACL_WORLD_ALL, false, 1));
    load(make_create(&maker, "/q/first", SLICE_OF(""), ACL_WORLD_ALL, false, INT32_MAX));
    driver_boot(&d, -1, -1);
    client_connects(&d, 0);
    ask_create(&d, 0, 1, "/q/n", "", MODE_PERSISTENT_SEQUENTIAL);
    ask_create(&d, 0, 2, "/q/plain", "", MODE_PERSISTENT);
    ck_heard(&d, 0, "1 OK, 2 OK");
    ck_assert(node("/q/n2147483647") && node("/q/plain"));
    ck_event(&d, TRACE_DIGEST_MISMATCH, "");
}

UNIT("reaper")
