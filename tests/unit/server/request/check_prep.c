/* Tests of converting a client's write to a transaction: the order of checks, the numbers of sequential znodes, error
 * transactions, multi and sessions. They use a standalone core. While its disk is held, requests are checked against
 * proposals that are not applied. The quoted rules are from semantics.md unless another source is given. */
#include <stdio.h>
#include <string.h>

#include "request/core_private.h"
#include "tests/lib/core_client.h"
#include "tests/lib/core_server.h"
#include "tests/lib/unit.h"
#include "tree/tree.h"
#include "wire/counter_mark.h"

static struct driver d;
static struct bytes b; /* the ACL or multi of the current test */
static int64_t session;

/* Starts a standalone server with one client, 0. */
static void setup(void)
{
    driver_new(&d, 1, 0, 0);
    driver_boot(&d, -1, -1);
    session = client_connects(&d, 0);
    ck_assert_int_ne(session, 0);
    b = (struct bytes){0};
}

static void teardown(void)
{
    bytes_free(&b);
    driver_free(&d);
}

static int64_t zxid(void)
{
    return driver_status(&d).logged;
}

static const struct znode *node(const char *path)
{
    return tree_find(zab_tree(core_zab(d.core)), slice_str(path));
}

/* Creates a persistent znode with all permissions for all clients. */
static void make(const char *path)
{
    ask_create(&d, 0, 99, path, "data", MODE_PERSISTENT);
    ck_heard(&d, 0, "99 OK");
}

/* Creates a znode with these permissions. */
static void make_guarded(const char *path, int32_t perms)
{
    ask_create_acl(&d, 0, 99, path, MODE_PERSISTENT, acl_of(&b, perms, "world", "anyone"));
    ck_heard(&d, 0, "99 OK");
}

/* --- create: "bad flags -8, [TTL mode while extendedTypes is off -6], session, path has no / or NUL -8, ACL list fixup
 * -114, parent missing -101, CREATE on parent -102, (suffix), path syntax -8, node exists -110, parent is ephemeral
 * -108". Each request has two errors, and the first must be returned. --- */

static void create_fails(const char *path, int32_t flags, struct vector acl, const char *expected)
{
    int64_t before = zxid();
    ask_create_acl(&d, 0, 7, path, flags, acl);
    ck_heard(&d, 0, expected);
    ck_assert_int_eq(zxid(), before + 1); /* 5: "also when they fail" */
}

CASE("create", setup, teardown)

TEST(create_looks_at_flags_first)
{
    create_fails("no-slash", 7, ACL_WORLD_ALL, "7 BADARGUMENTS");
    create_fails("/a", -1, ACL_WORLD_ALL, "7 BADARGUMENTS");
    create_fails("/missing/a", 99, ACL_WORLD_ALL, "7 BADARGUMENTS");
}

TEST(create_looks_at_ttl_flags_before_the_path)
{
    create_fails("no-slash", MODE_TTL, ACL_WORLD_ALL, "7 UNIMPLEMENTED");
    create_fails("no-slash", MODE_TTL_SEQUENTIAL, ACL_WORLD_ALL, "7 UNIMPLEMENTED");
}

TEST(create_looks_at_the_slash_before_the_acl)
{
    create_fails("a", MODE_PERSISTENT, VECTOR_EMPTY, "7 BADARGUMENTS");
    ask_raw(&d, 0, 8, OP_CREATE,
            SLICE_OF("\0\0\0\3/\0a"
                     "\0\0\0\0"
                     "\0\0\0\0"
                     "\0\0\0\0")); /* NUL, no ACL */
    ck_heard(&d, 0, "8 BADARGUMENTS");
}

TEST(create_looks_at_the_acl_before_the_parent)
{
    create_fails("/missing/a", MODE_PERSISTENT, VECTOR_EMPTY, "7 INVALIDACL");
    create_fails("/missing/a", MODE_PERSISTENT, VECTOR_NULL, "7 INVALIDACL");
    create_fails("/missing/a", MODE_PERSISTENT, acl_of(&b, 31, "auth", ""), "7 INVALIDACL"); /* not authenticated */
    create_fails("/missing/a", MODE_PERSISTENT, acl_of(&b, 31, "nosuch", "x"), "7 INVALIDACL");
}

TEST(create_looks_for_the_parent_before_the_syntax)
{
    create_fails("/missing/../a", MODE_PERSISTENT, ACL_WORLD_ALL, "7 NONODE");
    create_fails("//a", MODE_PERSISTENT, ACL_WORLD_ALL, "7 BADARGUMENTS"); /* its parent "/" is also the root */
}

TEST(create_needs_create_on_the_parent_before_the_syntax)
{
    make_guarded("/shut", PERM_ALL & ~PERM_CREATE);
    create_fails("/shut/..", MODE_PERSISTENT, ACL_WORLD_ALL, "7 NOAUTH");
    make_guarded("/open", PERM_CREATE);
    create_fails("/open/..", MODE_PERSISTENT, ACL_WORLD_ALL, "7 BADARGUMENTS");
    make("/open/a"); /* the permission CREATE is sufficient */
}

TEST(create_looks_at_the_syntax_before_existence)
{
    create_fails("/.", MODE_PERSISTENT, ACL_WORLD_ALL, "7 BADARGUMENTS");
    create_fails("/a\x01", MODE_PERSISTENT, ACL_WORLD_ALL, "7 BADARGUMENTS");
    create_fails("/a\xf0\x9f\x98\x80", MODE_PERSISTENT, ACL_WORLD_ALL, "7 BADARGUMENTS"); /* supplementary */
}

TEST(create_looks_for_the_node_before_the_parents_kind)
{
    ask_create(&d, 0, 1, "/e", "", MODE_EPHEMERAL);
    ck_heard(&d, 0, "1 OK");
    create_fails("/e/child", MODE_PERSISTENT, ACL_WORLD_ALL, "7 NOCHILDRENFOREPHEMERALS");
    create_fails("/e", MODE_PERSISTENT, ACL_WORLD_ALL, "7 NODEEXISTS");
    create_fails("/", MODE_PERSISTENT, ACL_WORLD_ALL, "7 NODEEXISTS"); /* 3 */
}

/* client.md 6: "opcode 1/15 with flags 4 creates a plain persistent node". */
TEST(container_flags_alone_make_no_container)
{
    ask_create(&d, 0, 1, "/c", "", MODE_CONTAINER);
    ck_heard(&d, 0, "1 OK");
    ck_assert_int_eq(znode_owner(node("/c")), 0);
}

TEST(create_answers_with_the_path_create2_with_the_stat_too)
{
    ask_create(&d, 0, 1, "/a", "data", MODE_PERSISTENT);
    struct reply r = client_reply(&d, 0);
    struct slice path;
    jute_get_string(&r.body, &path);
    ck_slice_eq(path, "/a");
    ck_assert_uint_eq(cursor_left(&r.body), 0);
    ck_assert_int_eq(r.zxid, zxid());

    struct bytes body = {0};
    create_request_put(&body,
                       &(struct create_request){SLICE_OF("/b"), SLICE_OF("four"), ACL_WORLD_ALL, MODE_EPHEMERAL});
    ask_raw(&d, 0, 2, OP_CREATE2, bytes_slice(&body));
    bytes_free(&body);
    r = client_reply(&d, 0);
    struct zk_stat s;
    jute_get_string(&r.body, &path);
    jute_get_zk_stat(&r.body, &s);
    ck_assert(!r.body.bad && cursor_left(&r.body) == 0);
    ck_slice_eq(path, "/b");
    ck_assert_int_eq(s.czxid, zxid());
    ck_assert_int_eq(s.data_length, 4);
    ck_assert_int_eq(s.ephemeral_owner, session);
    ck_assert_int_eq(s.ctime, d.wall_ms);
}

/* --- 6: sequential znodes --- */

static void create_gives(const char *path, int32_t flags, const char *expected)
{
    ask_create(&d, 0, 1, path, "", flags);
    struct reply r = client_reply(&d, 0);
    struct slice given;
    ck_assert_int_eq(r.err, 0);
    jute_get_string(&r.body, &given);
    ck_slice_eq(given, expected);
}

/* "%010d of the parent's stored cversion ... number of children ever created, of any kind". */
TEST(sequence_numbers_count_creations)
{
    make("/s");
    create_gives("/s/n-", MODE_PERSISTENT_SEQUENTIAL, "/s/n-0000000000");
    make("/s/other");
    create_gives("/s/n-", MODE_EPHEMERAL_SEQUENTIAL, "/s/n-0000000002");
    ask_delete(&d, 0, 2, "/s/n-0000000002", -1); /* "deletes never lower it" */
    ck_heard(&d, 0, "2 OK");
    create_gives("/s/m-", MODE_PERSISTENT_SEQUENTIAL, "/s/m-0000000003");
    create_fails("/s/other", MODE_PERSISTENT, ACL_WORLD_ALL, "7 NODEEXISTS"); /* "failed creates do not advance it" */
    create_gives("/s/m-", MODE_PERSISTENT_SEQUENTIAL, "/s/m-0000000004");
}

/* "the initial tree's children do not count"; 3: "the name is validated after the sequence suffix is appended". */
TEST(sequence_numbers_begin_at_zero_everywhere)
{
    create_gives("/", MODE_PERSISTENT_SEQUENTIAL, "/0000000000");
    make("/a");
    create_gives("/a/", MODE_PERSISTENT_SEQUENTIAL, "/a/0000000000");
    create_gives("/zookeeper/x", MODE_PERSISTENT_SEQUENTIAL, "/zookeeper/x0000000000");
}

/* 4: "every already-prepared, not yet applied request is visible to the next one". */
TEST(sequence_numbers_see_what_is_outstanding)
{
    d.holds_disk = true;
    ask_create(&d, 0, 1, "/s", "", MODE_PERSISTENT);
    for (int32_t i = 2; i < 5; i++) ask_create(&d, 0, i, "/s/n", "", MODE_PERSISTENT_SEQUENTIAL);
    ck_heard(&d, 0, "");
    driver_persist(&d);
    ck_heard(&d, 0, "1 OK, 2 OK, 3 OK, 4 OK");
    ck_assert_ptr_nonnull(node("/s/n0000000002"));
}

/* Creates /aN with a different ACL of almost 1 MiB for each N. */
static void ask_create_large_acl(int32_t n)
{
    static char id[1024 * 1024 - 1024];
    char path[16];
    snprintf(path, sizeof path, "/a%d", n);
    memset(id, 'x', sizeof id - 1);
    id[snprintf(id, sizeof id, "%d", n)] = ':';
    ask_create_acl(&d, 0, n, path, MODE_PERSISTENT, acl_of(&b, PERM_ALL, "digest", id));
}

/* A snapshot cannot contain more than 256 MiB of ACLs. Pending ones count too, and deleted ones do not. */
TEST(all_acls_together_fit_into_a_snapshot)
{
    for (int32_t n = 1; n < 256; n++) {
        ask_create_large_acl(n);
        ck_assert_int_eq(client_reply(&d, 0).err, ZK_OK);
    }

    d.holds_disk = true;
    ask_create_large_acl(256);
    ask_create_large_acl(257);
    ask_create(&d, 0, 258, "/open", "", MODE_PERSISTENT);
    ask_delete(&d, 0, 259, "/a1", -1);
    d.holds_disk = false;
    driver_persist(&d);
    ck_heard(&d, 0, "256 OK, 257 INVALIDACL, 258 OK, 259 OK");

    ask_create_large_acl(260);
    ck_heard(&d, 0, "260 OK");

    /* A second znode with the same ACL takes no room. */
    ask_create_acl(&d, 0, 261, "/same", MODE_PERSISTENT, vector_trusted(bytes_slice(&b)));
    ck_heard(&d, 0, "261 OK");
}

/* --- delete: "session, path/reserved -8, parent missing -101, DELETE on parent -102, node missing -101, version -103,
 * has children -111" --- */

static void delete_fails(const char *path, int32_t version, const char *expected)
{
    int64_t before = zxid();
    ask_delete(&d, 0, 7, path, version);
    ck_heard(&d, 0, expected);
    ck_assert_int_eq(zxid(), before + 1);
}

CASE("others", setup, teardown)

TEST(delete_of_what_must_stay)
{
    static const char *const reserved[] = {"/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config", "a", ""};
    for (size_t i = 0; i < sizeof reserved / sizeof *reserved; i++) delete_fails(reserved[i], 5, "7 BADARGUMENTS");
}

TEST(delete_checks_in_order)
{
    make_guarded("/shut", PERM_ALL & ~PERM_DELETE);
    make("/shut/a");
    delete_fails("/shut/a", -1, "7 NOAUTH");
    delete_fails("/shut/missing", -1, "7 NOAUTH"); /* checked before the znode is looked up */
    delete_fails("/missing/a", -1, "7 NONODE");
    delete_fails("/missing", -1, "7 NONODE");
    delete_fails("/shut/", -1, "7 NOAUTH"); /* "a malformed path otherwise ends as NONODE", or before */
    make("/p");
    make("/p/c");
    delete_fails("/p", 3, "7 BADVERSION"); /* checked before NOTEMPTY */
    delete_fails("/p", 0, "7 NOTEMPTY");
    delete_fails("/p/", -1, "7 NONODE");
    ask_delete(&d, 0, 8, "/p/c", 0);
    ask_delete(&d, 0, 9, "/p", -1);
    ck_heard(&d, 0, "8 OK, 9 OK");
    ck_assert_ptr_null(node("/p"));
}

TEST(delete_sees_what_is_outstanding)
{
    make("/p");
    d.holds_disk = true;
    ask_create(&d, 0, 1, "/p/c", "", MODE_PERSISTENT);
    ask_delete(&d, 0, 2, "/p", -1);
    ask_delete(&d, 0, 3, "/p/c", -1);
    ask_delete(&d, 0, 4, "/p", -1);
    ask_create(&d, 0, 5, "/p/c", "", MODE_PERSISTENT);
    ask_create(&d, 0, 6, "/p", "", MODE_PERSISTENT);
    driver_persist(&d);
    ck_heard(&d, 0, "1 OK, 2 NOTEMPTY, 3 OK, 4 OK, 5 NONODE, 6 OK");
}

/* --- setData: "session, path -8, node -101, WRITE -102, version -103" --- */

static void set_fails(const char *path, int32_t version, const char *expected)
{
    int64_t before = zxid();
    ask_set(&d, 0, 7, path, "new", version);
    ck_heard(&d, 0, expected);
    ck_assert_int_eq(zxid(), before + 1);
}

TEST(set_data_checks_in_order)
{
    make_guarded("/shut", PERM_ALL & ~PERM_WRITE);
    set_fails("/shut/", 5, "7 BADARGUMENTS");
    set_fails("a", 5, "7 BADARGUMENTS");
    set_fails("/missing", 5, "7 NONODE");
    set_fails("/shut", 5, "7 NOAUTH"); /* checked before the version */
    make("/a");
    set_fails("/a", 1, "7 BADVERSION");
    set_fails("/a", -2, "7 BADVERSION"); /* "-1 = no check. There is no other wildcard." */
    ck_slice_eq(znode_data(node("/a")), "data");
}

/* 9: a member could not read other limits or another usage. */
TEST(quotas_are_checked_when_they_are_written)
{
    static const char limits[] = "/zookeeper/quota/q/zookeeper_limits";
    static const char *const wrong[] = {"x", "count", "count=", "count=x", "count= 1", ",count=1", "count=1,x", "=5"};
    static const char *const right[] = {"", "count=1", "count==1", "count=+1,", "a=1;;b=2,;c=-3=", ";,"};
    ask_create(&d, 0, 7, "/zookeeper/quota/zookeeper_limits", "count=1", MODE_PERSISTENT);
    ck_heard(&d, 0, "7 BADARGUMENTS");
    ask_create(&d, 0, 7, "/zookeeper/quota/zookeeper_stats", "count=1", MODE_PERSISTENT);
    ck_heard(&d, 0, "7 BADARGUMENTS");
    make("/zookeeper/quota/q");
    ask_create(&d, 0, 7, limits, "x", MODE_PERSISTENT);
    ck_heard(&d, 0, "7 BADARGUMENTS");
    ask_create(&d, 0, 7, limits, "count=1", MODE_PERSISTENT);
    ck_heard(&d, 0, "7 OK");
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        ask_set(&d, 0, 7, limits, wrong[i], 99); /* checked before the version */
        ck_heard(&d, 0, "7 BADARGUMENTS");
    }
    for (size_t i = 0; i < sizeof right / sizeof *right; i++) {
        ask_set(&d, 0, 7, limits, right[i], -1);
        ck_heard(&d, 0, "7 OK");
    }
}

TEST(set_data_answers_with_the_new_stat)
{
    make("/a");
    d.wall_ms += 5000;
    ask_set(&d, 0, 1, "/a", "new", 0);
    struct reply r = client_reply(&d, 0);
    struct zk_stat s;
    jute_get_zk_stat(&r.body, &s);
    ck_assert(!r.body.bad && cursor_left(&r.body) == 0);
    ck_assert_int_eq(s.version, 1);
    ck_assert_int_eq(s.mzxid, zxid());
    ck_assert_int_eq(s.mtime, d.wall_ms);
    ck_assert_int_eq(s.ctime, d.wall_ms - 5000);
    ck_assert_int_eq(s.data_length, 3);
}

TEST(versions_see_what_is_outstanding)
{
    make("/a");
    d.holds_disk = true;
    ask_set(&d, 0, 1, "/a", "1", 0);
    ask_set(&d, 0, 2, "/a", "2", 0);
    ask_set(&d, 0, 3, "/a", "3", 1);
    ask_delete(&d, 0, 4, "/a", 1);
    ask_delete(&d, 0, 5, "/a", 2);
    driver_persist(&d);
    ck_heard(&d, 0, "1 OK, 2 BADVERSION, 3 OK, 4 BADVERSION, 5 OK");
}

/* --- setACL: "session, path -8, ACL fixup -114, node -101, ADMIN -102, version (vs aversion) -103" --- */

static void set_acl_fails(const char *path, struct vector acl, int32_t version, const char *expected)
{
    int64_t before = zxid();
    ask_set_acl(&d, 0, 7, path, acl, version);
    ck_heard(&d, 0, expected);
    ck_assert_int_eq(zxid(), before + 1);
}

TEST(set_acl_checks_in_order)
{
    make_guarded("/shut", PERM_ALL & ~PERM_ADMIN);
    set_acl_fails("/missing/", VECTOR_EMPTY, 5, "7 BADARGUMENTS");
    set_acl_fails("/missing", VECTOR_EMPTY, 5, "7 INVALIDACL");
    set_acl_fails("/missing", ACL_WORLD_ALL, 5, "7 NONODE");
    set_acl_fails("/shut", ACL_WORLD_ALL, 5, "7 NOAUTH");
    make("/a");
    ask_set(&d, 0, 1, "/a", "new", 0); /* version 1, aversion 0 */
    ck_heard(&d, 0, "1 OK");
    set_acl_fails("/a", ACL_WORLD_ALL, 1, "7 BADVERSION");
    ask_set_acl(&d, 0, 2, "/a", acl_of(&b, PERM_READ, "world", "anyone"), 0);
    ck_heard(&d, 0, "2 OK");
    ck_assert_int_eq(znode_aversion(node("/a")), 1);
    set_fails("/a", -1, "7 NOAUTH"); /* the new ACL applies */
}

/* Checks use the ACL of an outstanding setACL. */
TEST(acls_see_what_is_outstanding)
{
    make("/a");
    d.holds_disk = true;
    ask_set_acl(&d, 0, 1, "/a", acl_of(&b, PERM_READ, "world", "anyone"), -1);
    ask_set(&d, 0, 2, "/a", "x", -1);
    ask_create_acl(&d, 0, 3, "/b", MODE_PERSISTENT, acl_of(&b, PERM_READ, "world", "anyone"));
    ask_create(&d, 0, 4, "/b/c", "", MODE_PERSISTENT);
    driver_persist(&d);
    ck_heard(&d, 0, "1 OK, 2 NOAUTH, 3 OK, 4 NOAUTH");
}

/* 8: "auth (id ignored): replaced by one entry per client identity". The identity belongs to the connection from its
 * auth request on. */
TEST(identities_count_from_auth_on)
{
    ask_auth(&d, 0, "digest", "user:pass");
    ck_heard(&d, 0, "-4 OK");
    ask_create_acl(&d, 0, 1, "/mine", MODE_PERSISTENT, acl_of(&b, 31, "auth", ""));
    ask_set(&d, 0, 2, "/mine", "x", -1);
    ck_heard(&d, 0, "1 OK, 2 OK");
    client_connects(&d, 1);
    ask_set(&d, 1, 1, "/mine", "y", -1);
    ask_auth(&d, 1, "digest", "user:wrong");
    ask_set(&d, 1, 2, "/mine", "y", -1);
    ask_auth(&d, 1, "digest", "user:pass");
    ask_set(&d, 1, 3, "/mine", "y", -1);
    ck_heard(&d, 1, "1 NOAUTH, -4 OK, 2 NOAUTH, -4 OK, 3 OK");
}

TEST(skip_acl_skips_checks_and_not_the_fixup)
{
    make_guarded("/shut", PERM_READ);
    d.config.skip_acl = true;
    ask_set(&d, 0, 1, "/shut", "x", -1);
    ask_create_acl(&d, 0, 2, "/a", MODE_PERSISTENT, VECTOR_EMPTY);
    ck_heard(&d, 0, "1 OK, 2 INVALIDACL");
}

/* --- 5: zxids; v39.md 2: "-5; no zxid of its own is used; a multi still uses one" --- */

CASE("zxids", setup, teardown)

TEST(the_connection_outlives_an_undecodable_write)
{
    static const int32_t writes[] = {OP_CREATE, OP_CREATE2, OP_DELETE, OP_SET_DATA, OP_SET_ACL, OP_MULTI};
    for (size_t i = 0; i < sizeof writes / sizeof *writes; i++) {
        int64_t before = zxid();
        ask_raw(&d, 0, 7, writes[i], SLICE_OF("\x7f\xff\xff\xff"));
        ck_heard(&d, 0, "7 MARSHALLINGERROR");
        ck_assert_int_eq(zxid(), before + (writes[i] == OP_MULTI));
        ask_raw(&d, 0, 8, writes[i], SLICE_NULL);
        ck_heard(&d, 0, "8 MARSHALLINGERROR");
    }
    make("/still-there");
}

TEST(reads_consume_no_zxid)
{
    make("/a");
    int64_t before = zxid();
    ask_read(&d, 0, 1, OP_GET_DATA, "/a", true);
    ask_read(&d, 0, 2, OP_EXISTS, "/none", true);
    ask_path(&d, 0, 3, OP_SYNC, "/a");
    ask_raw(&d, 0, XID_PING, OP_PING, SLICE_NULL);
    ask_auth(&d, 0, "digest", "a:b");
    ck_heard(&d, 0, "1 OK, 2 NONODE, 3 OK, -2 OK, -4 OK");
    ck_assert_int_eq(zxid(), before);
}

/* Otherwise no member could apply the transaction. */
TEST(a_ttl_without_its_flags_is_refused)
{
    struct bytes req = {0};
    create_ttl_request_put(&req, &(struct create_ttl_request){SLICE_OF("/a"), SLICE_OF(""), ACL_WORLD_ALL, 0, -1});
    ask_raw(&d, 0, 1, OP_CREATE_TTL, bytes_slice(&req));
    ck_heard(&d, 0, "1 BADARGUMENTS");
    make("/a");
    bytes_free(&req);
}

TEST(sessions_consume_zxids)
{
    int64_t before = zxid();
    client_connects(&d, 1);
    ck_assert_int_eq(zxid(), before + 1);
    ask_raw(&d, 1, 1, OP_CLOSE_SESSION, SLICE_NULL);
    ck_heard(&d, 1, "1 OK");
    ck_assert_int_eq(zxid(), before + 2);
}

/* client.md 5: "ReplyHeader.zxid = the server's last applied zxid at reply time, also for reads and errors". */
TEST(replies_carry_the_last_applied_zxid)
{
    ask_delete(&d, 0, 1, "/none", -1);
    struct reply r = client_reply(&d, 0);
    ck_assert_int_eq(r.err, ZK_NO_NODE);
    ck_assert_int_eq(r.zxid, zxid());
    d.holds_disk = true;
    int64_t before = r.zxid;
    client_connects(&d, 1); /* its transaction is in progress */
    ask_read(&d, 0, 2, OP_EXISTS, "/", false);
    ck_assert_int_eq(client_reply(&d, 0).zxid, before);
}

/* --- multi --- */

/* Returns the results of the last multi as text: "1 /a, 5 v1, 13, error -101". The outer reply must have no error. */
static const char *multi_results(int32_t xid)
{
    static char text[512];
    struct bytes out = {0};
    struct reply r = client_reply(&d, 0);
    ck_assert(r.came);
    ck_assert_int_eq(r.xid, xid);
    ck_assert_int_eq(r.err, 0); /* client.md 8: "outer ReplyHeader.err is 0" */
    struct multi_header h;
    for (;;) {
        ck_assert(multi_header_get(&r.body, &h));
        if (h.done) break;
        if (bytes_waiting(&out) > 0) bytes_printf(&out, ", ");
        struct slice path;
        struct zk_stat s;
        switch (h.type) {
        case OP_ERROR: bytes_printf(&out, "error %d", cursor_i32(&r.body)); break;
        case OP_CREATE:
            jute_get_string(&r.body, &path);
            bytes_printf(&out, "1 %.*s", SLICE_ARG(path));
            break;
        case OP_CREATE2:
            jute_get_string(&r.body, &path);
            jute_get_zk_stat(&r.body, &s);
            bytes_printf(&out, "15 %.*s v%d", SLICE_ARG(path), s.version);
            break;
        case OP_SET_DATA:
            jute_get_zk_stat(&r.body, &s);
            bytes_printf(&out, "5 v%d", s.version);
            break;
        default: bytes_printf(&out, "%d", h.type); break;
        }
        if (h.type != OP_ERROR) ck_assert_int_eq(h.err, 0);
    }
    ck_assert_int_eq(h.type, -1);
    ck_assert_int_eq(h.err, -1);
    ck_assert_uint_eq(cursor_left(&r.body), 0);
    ck_assert_uint_lt(bytes_waiting(&out), sizeof text);
    memcpy(text, bytes_slice(&out).p ? bytes_slice(&out).p : (const uint8_t *)"", bytes_waiting(&out));
    text[bytes_waiting(&out)] = 0;
    bytes_free(&out);
    return text;
}

CASE("multi", setup, teardown)

TEST(a_multi_is_one_transaction)
{
    make("/a");
    make("/del");
    int64_t before = zxid();
    multi_create(&b, "/m", OP_CREATE, MODE_PERSISTENT);
    multi_create(&b, "/m/n", OP_CREATE2, MODE_PERSISTENT);
    multi_set(&b, "/a", 0);
    multi_check(&b, "/a", 1); /* "later ops see earlier ones" */
    multi_delete(&b, "/del", -1);
    ask_multi(&d, 0, 1, &b);
    ck_assert_str_eq(multi_results(1), "1 /m, 15 /m/n v0, 5 v1, 13, 2");
    ck_assert_int_eq(zxid(), before + 1); /* "one for the whole" */
    ck_assert_int_eq(node("/m")->czxid, before + 1);
    ck_assert_int_eq(node("/a")->mzxid, before + 1);
    ck_assert_ptr_null(node("/del"));
}

/* client.md 8: "every sub-result is of type -1: ops before the failing one carry err 0, the failing one its code, all
 * later ones -2". */
TEST(a_failed_multi_changes_nothing)
{
    make("/a");
    uint64_t digest = tree_sum(zab_tree(core_zab(d.core)));
    int64_t before = zxid();
    multi_create(&b, "/m", OP_CREATE, MODE_PERSISTENT);
    multi_set(&b, "/a", 0);
    multi_check(&b, "/missing", -1);
    multi_delete(&b, "/a", -1);
    ask_multi(&d, 0, 1, &b);
    ck_assert_str_eq(multi_results(1), "error 0, error 0, error -101, error -2");
    ck_assert(tree_sum(zab_tree(core_zab(d.core))) == digest);
    ck_assert_int_eq(zxid(), before + 1);
}

/* "a failing op rolls all prepared changes back", including ACLs, for the following requests. */
TEST(a_failed_multi_is_not_seen_by_the_next)
{
    make("/a");
    d.holds_disk = true;
    ask_set(&d, 0, 1, "/a", "x", 0); /* outstanding: version 1 */
    multi_set(&b, "/a", 1);
    multi_create(&b, "/m", OP_CREATE, MODE_PERSISTENT);
    multi_create(&b, "/s-", OP_CREATE, MODE_PERSISTENT_SEQUENTIAL);
    multi_check(&b, "/missing", -1);
    ask_multi(&d, 0, 2, &b);
    ask_set(&d, 0, 3, "/a", "y", 1);
    ask_create(&d, 0, 4, "/m", "", MODE_PERSISTENT);
    ask_create(&d, 0, 5, "/s-", "", MODE_PERSISTENT_SEQUENTIAL);
    driver_persist(&d);
    ck_heard(&d, 0, "1 OK, 2 OK, 3 OK, 4 OK, 5 OK");
    ck_assert_ptr_nonnull(node("/s-0000000002")); /* after /a and /m */
}

CASE("others", setup, teardown)

/* "check: session, path -8, node -101, READ -102, version -103" */
TEST(a_check_checks_in_order)
{
    static const struct {
        const char *path;
        int32_t version;
        const char *result;
    } checks[] = {{"/a/", 5, "error -8"},  {"/missing", 5, "error -101"}, {"/shut", 5, "error -102"},
                  {"/a", 1, "error -103"}, {"/a", 0, "error -103"},       {"/a", 2, "13"},
                  {"/a", -1, "13"}};
    make_guarded("/shut", PERM_ALL & ~PERM_READ);
    make("/a");
    make("/a/b"); /* cversion 1 */
    for (int32_t i = 0; i < 2; i++) ask_set(&d, 0, 90, "/a", "x", i);
    ck_heard(&d, 0, "90 OK, 90 OK");
    bytes_clear(&b);
    for (size_t i = 0; i < sizeof checks / sizeof *checks; i++) {
        multi_check(&b, checks[i].path, checks[i].version);
        ask_multi(&d, 0, 1, &b);
        ck_assert_str_eq(multi_results(1), checks[i].result);
    }
}

CASE("multi", setup, teardown)

/* 6: "Two sequential creates in one multi see each other." */
TEST(sequence_numbers_within_a_multi)
{
    multi_create(&b, "/n", OP_CREATE, MODE_PERSISTENT_SEQUENTIAL);
    multi_create(&b, "/n", OP_CREATE, MODE_PERSISTENT_SEQUENTIAL);
    ask_multi(&d, 0, 1, &b);
    ck_assert_str_eq(multi_results(1), "1 /n0000000000, 1 /n0000000001");
}

TEST(a_multi_may_create_and_delete_the_same)
{
    multi_create(&b, "/x", OP_CREATE, MODE_EPHEMERAL);
    multi_delete(&b, "/x", 0);
    multi_create(&b, "/x", OP_CREATE, MODE_PERSISTENT);
    ask_multi(&d, 0, 1, &b);
    ck_assert_str_eq(multi_results(1), "1 /x, 2, 1 /x");
    ck_assert_int_eq(znode_owner(node("/x")), 0);
}

/* client.md 8: "An empty multi is legal: it commits an empty transaction (one zxid) and returns an empty result list."
 */
TEST(an_empty_multi)
{
    int64_t before = zxid();
    ask_multi(&d, 0, 1, &b);
    ck_assert_str_eq(multi_results(1), "");
    ck_assert_int_eq(zxid(), before + 1);
}

/* "Another type, or read and write ops mixed -> whole request MARSHALLINGERROR". */
TEST(a_multi_of_something_else)
{
    multi_create(&b, "/x", OP_CREATE, MODE_PERSISTENT);
    multi_header_put(&b, &(struct multi_header){OP_GET_DATA, false, -1});
    path_watch_request_put(&b, &(struct path_watch_request){SLICE_OF("/"), false});
    ask_multi(&d, 0, 1, &b);
    ck_heard(&d, 0, "1 MARSHALLINGERROR");
    multi_create(&b, "/x", OP_CREATE, MODE_PERSISTENT);
    ask_raw(&d, 0, 2, OP_MULTI, bytes_slice(&b)); /* without the end marker */
    ck_heard(&d, 0, "2 MARSHALLINGERROR");
    ck_assert_ptr_null(node("/x"));
}

/* A failing op returns the same error in a multi as on its own. */
TEST(the_failing_op_of_a_multi_says_why)
{
    static const char *const expected[] = {"error -110", "error -101", "error -103", "error -8"};
    make("/a");
    for (int i = 0; i < 4; i++) {
        if (i == 0) multi_create(&b, "/a", OP_CREATE, MODE_PERSISTENT);
        if (i == 1) multi_delete(&b, "/none", -1);
        if (i == 2) multi_set(&b, "/a", 9);
        if (i == 3) multi_check(&b, "bad", 9);
        ask_multi(&d, 0, 1, &b);
        ck_assert_str_eq(multi_results(1), expected[i]);
    }
}

/* v39.md 2: "create flags in a multi that mean nothing: whole request -5, header only, one zxid". */
TEST(flags_that_mean_nothing_spoil_a_multi)
{
    int64_t before = zxid();
    multi_create(&b, "/a", OP_CREATE, MODE_PERSISTENT);
    multi_create(&b, "/b", OP_CREATE, 77);
    ask_multi(&d, 0, 1, &b);
    ck_heard(&d, 0, "1 MARSHALLINGERROR");
    ck_assert_int_eq(zxid(), before + 1);
    ck_assert_ptr_null(node("/a"));
}

/* --- sessions --- */

CASE("sessions", setup, teardown)

/* 1: "closeSession: each ephemeral removed; parent pzxid = zxid of the closeSession txn"; client.md 12: "ephemerals
 * removed, watches fire, then header, then server closes the socket". */
TEST(close_session_removes_its_ephemerals)
{
    client_connects(&d, 1);
    make("/p");
    ask_create(&d, 1, 1, "/p/e", "", MODE_EPHEMERAL);
    ask_create(&d, 1, 2, "/p/s", "", MODE_EPHEMERAL_SEQUENTIAL);
    ask_create(&d, 1, 3, "/p/stays", "", MODE_PERSISTENT);
    ask_create(&d, 0, 4, "/p/others", "", MODE_EPHEMERAL);
    ck_heard(&d, 1, "1 OK, 2 OK, 3 OK");
    driver_links(&d);
    ask_raw(&d, 1, 4, OP_CLOSE_SESSION, SLICE_NULL);
    ck_heard(&d, 1, "4 OK");
    ck_links(&d, "close client 1");
    ck_assert_ptr_null(node("/p/e"));
    ck_assert_int_eq(znode_child_count(node("/p")), 2);
    ck_assert_int_eq(znode_pzxid(node("/p")), zxid());
    ck_assert_int_eq(driver_status(&d).sessions, 1);
    ck_assert_int_eq(driver_status(&d).ephemerals, 1);
}

/* Outstanding creates are included, and znodes that are about to be deleted are not. */
TEST(close_session_sees_what_is_outstanding)
{
    client_connects(&d, 1);
    ask_create(&d, 1, 1, "/old", "", MODE_EPHEMERAL);
    ask_create(&d, 1, 2, "/gone", "", MODE_EPHEMERAL);
    d.holds_disk = true;
    ask_create(&d, 1, 3, "/new", "", MODE_EPHEMERAL);
    ask_delete(&d, 1, 4, "/gone", -1);
    ask_create(&d, 0, 5, "/gone", "", MODE_EPHEMERAL); /* it belongs to another session then */
    ask_raw(&d, 1, 6, OP_CLOSE_SESSION, SLICE_NULL);
    ask_create(&d, 0, 7, "/old", "", MODE_PERSISTENT); /* the name is free again */
    ask_create(&d, 0, 8, "/new", "", MODE_PERSISTENT); /* this one as well */
    driver_persist(&d);
    ck_heard(&d, 1, "1 OK, 2 OK, 3 OK, 4 OK, 6 OK");
    ck_heard(&d, 0, "5 OK, 7 OK, 8 OK");
    ck_assert_int_eq(znode_owner(node("/new")), 0);
    ck_assert_int_eq(znode_owner(node("/gone")), session);
    ck_assert_int_eq(znode_owner(node("/old")), 0);
}

/* The following requests see the parents without these children before the transaction is applied. */
TEST(close_session_empties_its_parents)
{
    client_connects(&d, 1);
    make("/p");
    make("/q");
    ask_create(&d, 1, 1, "/p/1", "", MODE_EPHEMERAL);
    ask_create(&d, 1, 2, "/p/2", "", MODE_EPHEMERAL);
    ask_create(&d, 1, 3, "/q/3", "", MODE_EPHEMERAL);
    ask_create(&d, 1, 4, "/p/4", "", MODE_EPHEMERAL);
    d.holds_disk = true;
    ask_create(&d, 1, 5, "/q/5", "", MODE_EPHEMERAL);
    ask_delete(&d, 1, 6, "/p/2", -1);
    ask_delete(&d, 0, 7, "/p", -1);
    ask_raw(&d, 1, 8, OP_CLOSE_SESSION, SLICE_NULL);
    ask_delete(&d, 0, 9, "/p/1", -1);
    ask_delete(&d, 0, 10, "/p", -1);
    ask_delete(&d, 0, 11, "/q", -1);
    driver_persist(&d);
    ck_heard(&d, 1, "1 OK, 2 OK, 3 OK, 4 OK, 5 OK, 6 OK, 8 OK");
    ck_heard(&d, 0, "7 NOTEMPTY, 9 NONODE, 10 OK, 11 OK");
    ck_assert_ptr_null(node("/p"));
    ck_assert_ptr_null(node("/q"));
}

/* The leader removes its records of a change when the transaction is applied, and those of a session when it is
 * closed. */
TEST(what_is_applied_is_no_longer_kept)
{
    int64_t other = client_connects(&d, 1);
    ask_create(&d, 1, 1, "/e", "", MODE_EPHEMERAL);
    multi_set(&b, "/e", 0);
    multi_check(&b, "/none", 0);
    ask_multi(&d, 1, 2, &b);
    ck_assert_ptr_nonnull(tracker_find(&d.core->tracker, other));
    ask_raw(&d, 1, 3, OP_CLOSE_SESSION, SLICE_NULL);
    ck_assert_uint_eq(d.core->changes.count, 0);
    ck_assert_uint_eq(d.core->changes.by_path.count + d.core->changes.ends.count, 0);
    ck_assert_ptr_null(tracker_find(&d.core->tracker, other));
    ck_assert_ptr_nonnull(tracker_find(&d.core->tracker, session));
}

/* 12: "On expiry: session marked closing, closeSession txn (cxid 0) goes through the pipeline"; client.md 12: "each
 * server then closes the session's connection without sending anything". */
TEST(an_expired_session_is_closed)
{
    ask_create(&d, 0, 1, "/e", "", MODE_EPHEMERAL);
    ck_heard(&d, 0, "1 OK");
    int64_t before = zxid();
    driver_links(&d);
    driver_time(&d, 10 * DRIVER_TICK_US - 1);
    ck_assert_ptr_nonnull(node("/e"));
    driver_time(&d, DRIVER_TICK_US + 1); /* "timeout ... timeout + tickTime" */
    ck_assert_ptr_null(node("/e"));
    ck_assert_int_eq(zxid(), before + 1);
    ck_heard(&d, 0, "");
    ck_links(&d, "close client 0");
    ck_assert_int_eq(driver_status(&d).sessions, 0);
    ck_assert_str_ne(driver_event(&d, TRACE_SESSION_EXPIRED), "");
}

/* "Any request (ping included) touches." */
TEST(pings_keep_a_session_alive)
{
    for (int i = 0; i < 20; i++) {
        driver_time(&d, 9 * DRIVER_TICK_US);
        ask_raw(&d, 0, XID_PING, OP_PING, SLICE_NULL);
        ck_heard(&d, 0, "-2 OK");
    }
    ck_assert_int_eq(driver_status(&d).sessions, 1);
}

/* client.md 12: "TCP close by the client does not end the session; it lives until its timeout." */
TEST(a_lost_connection_does_not_end_the_session)
{
    ask_create(&d, 0, 1, "/e", "", MODE_EPHEMERAL);
    driver_down(&d, LINK_CLIENT, 0, REASON_RESET);
    driver_time(&d, 9 * DRIVER_TICK_US);
    ck_assert_ptr_nonnull(node("/e"));
    ck_assert_int_eq(driver_status(&d).sessions, 1);
    driver_time(&d, 2 * DRIVER_TICK_US);
    ck_assert_ptr_null(node("/e"));
}

/* After a restart, a standalone server has all its sessions, each with a full timeout. */
TEST(sessions_outlive_the_server)
{
    ask_create(&d, 0, 1, "/e", "", MODE_EPHEMERAL);
    driver_time(&d, 9 * DRIVER_TICK_US);
    driver_reboot(&d);
    ck_assert_int_eq(driver_status(&d).sessions, 1);
    driver_time(&d, 9 * DRIVER_TICK_US);
    ck_assert_ptr_nonnull(node("/e"));
    driver_time(&d, 2 * DRIVER_TICK_US);
    ck_assert_ptr_null(node("/e"));
}

/* --- requests that only a learner of another kind would forward --- */

static void lead(void)
{
    driver_new(&d, 3, 3, 0);
    d.config.extended_types = true;
    lead_active(&d);
    session = leader_has_client(&d, 0);
    learner_forwards(&d, 2, 7, 0, OP_CREATE_SESSION, TIMEOUT_BODY);
}

/* Returns the error in the last transaction of the log, or "OK" if it is not an error. */
static const char *last_result(void)
{
    struct cursor c = cursor_slice(buf_slice(d.log[d.n_log - 1].record));
    struct txn_header h;
    ck_assert(txn_header_get(&c, &h));
    return zk_error_name(h.type == OP_ERROR ? cursor_i32(&c) : 0);
}

CASE("forwarded", lead, teardown)

TEST(a_write_without_a_body_becomes_an_error)
{
    static const int32_t types[] = {OP_CREATE,  OP_CREATE_TTL, OP_DELETE, OP_SET_DATA,
                                    OP_SET_ACL, OP_CHECK,      OP_MULTI,  OP_CREATE_SESSION};
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        learner_forwards(&d, 2, 7, 1, types[i], SLICE_OF(""));
        ck_assert_str_eq(last_result(), "MARSHALLINGERROR");
    }
    learner_forwards(&d, 2, 7, 1, OP_EXISTS, SLICE_OF(""));
    ck_assert_str_eq(last_result(), "UNIMPLEMENTED");
    learner_forwards(&d, 2, 0, 1, OP_SET_DATA, SET_BODY); /* only the leader itself needs no session */
    ck_assert_str_eq(last_result(), "SESSIONEXPIRED");
    driver_forget(&d);
    hear(&d, LINK_LEARNER, link_of(2), PKT_REQUEST, -1);
    hear(&d, LINK_LEARNER, link_of(2), PKT_REVALIDATE, -1);
    ck_sent(&d, LINK_LEARNER, link_of(2), "");
}

static const struct {
    int64_t session;
    const char *path, *result;
} containers[] = {
    {7, "/c/c", "BADARGUMENTS"}, {0, "c", "MARSHALLINGERROR"}, {0, "/missing", "NONODE"}, {0, "/c", "NOTEMPTY"},
    {0, "/p", "BADVERSION"},     {0, "/e", "BADVERSION"},      {0, "/c/c", "OK"},
};

TEST(only_an_empty_container_is_deleted_as_one)
{
    for (int i = 0; i < 2; i++) {
        bytes_clear(&b);
        create_request_put(
            &b, &(struct create_request){slice_str(i ? "/c/c" : "/c"), SLICE_OF(""), ACL_WORLD_ALL, MODE_CONTAINER});
        ask_raw(&d, 0, 1, OP_CREATE_CONTAINER, bytes_slice(&b));
    }
    ask_create(&d, 0, 2, "/p", "", MODE_PERSISTENT);
    ask_create(&d, 0, 3, "/e", "", MODE_EPHEMERAL);
    for (size_t i = 0; i < sizeof containers / sizeof *containers; i++) {
        bytes_clear(&b);
        jute_put_string(&b, slice_str(containers[i].path));
        learner_forwards(&d, 2, containers[i].session, 0, OP_DELETE_CONTAINER, bytes_slice(&b));
        ck_assert_str_eq(last_result(), containers[i].result);
    }
}

TEST(a_session_can_be_closed_twice)
{
    ask_create(&d, 0, 1, "/e", "", MODE_EPHEMERAL);
    learner_acks(&d, 2, driver_status(&d).logged);
    for (int n = 0; n < 2; n++) learner_forwards(&d, 2, session, 2, OP_CLOSE_SESSION, SLICE_OF(""));
    ck_assert_int_eq(be32_get(d.log[d.n_log - 1].record->data + TXN_HEADER_SIZE), 0); /* no ephemerals are left */
    learner_acks(&d, 2, driver_status(&d).logged);
    ck_assert_ptr_null(node("/e"));
}

/* --- sizes --- */

CASE("sizes", setup, teardown)

/* Apache members could not read the list, so each member deletes the ephemerals that it has. */
TEST_LOOP(a_close_session_omits_too_many_paths, 0, 2)
{
    size_t len = JUTE_MAXBUFFER - TXN_HEADER_SIZE - 8 + (size_t)_i;
    char *path = calloc(len + 1, 1);
    memset(path, 'x', len);
    path[0] = '/';
    ask_create(&d, 0, 1, path, "", MODE_EPHEMERAL);
    ask_raw(&d, 0, 2, OP_CLOSE_SESSION, SLICE_NULL);
    ck_heard(&d, 0, "1 OK, 2 OK");
    ck_assert_uint_eq(d.log[d.n_log - 1].record->len, _i ? TXN_HEADER_SIZE : JUTE_MAXBUFFER + TXN_DIGEST_SIZE);
    ck_assert_ptr_null(node(path));
    free(path);
}

TEST(a_large_multi_is_undone)
{
    for (int i = 0; i < 40; i++) multi_create(&b, "/s", OP_CREATE, MODE_PERSISTENT_SEQUENTIAL);
    multi_delete(&b, "/missing", -1);
    d.holds_disk = true;
    ask_multi(&d, 0, 1, &b);
    ask_create(&d, 0, 2, "/s", "", MODE_PERSISTENT_SEQUENTIAL);
    driver_persist(&d);
    ck_assert(node("/s0000000000") && driver_status(&d).znodes == 6);
}

/* Each row: an operation in a multi, which is the only one, and the reply to the multi. */
#define OPERATION(type, body, reply)                                                                                   \
    {                                                                                                                  \
        type, body, sizeof body - 1, "1 " reply                                                                        \
    }
#define CREATE_A(acl, flags) "\0\0\0\2/a\0\0\0\0" acl "\0\0\0" flags
#define NO_ACL               "\xff\xff\xff\xff"
#define EMPTY_ACL            "\0\0\0\0"
#define A_TTL                "\0\0\0\0\0\0\0\1"
static const struct {
    int32_t type;
    const char *body;
    size_t len;
    const char *reply;
} operations[] = {
    OPERATION(OP_CREATE, CREATE_A(NO_ACL, "\0"), "MARSHALLINGERROR"),
    OPERATION(OP_CREATE2, CREATE_A(NO_ACL, "\0"), "MARSHALLINGERROR"),
    OPERATION(OP_CREATE_CONTAINER, CREATE_A(NO_ACL, "\4"), "MARSHALLINGERROR"),
    OPERATION(OP_CREATE_TTL, CREATE_A(NO_ACL, "\5") A_TTL, "MARSHALLINGERROR"),
    OPERATION(OP_CREATE, CREATE_A(EMPTY_ACL, "\0"), "OK"),
    OPERATION(OP_CREATE_TTL, CREATE_A(EMPTY_ACL, "\6") A_TTL, "OK"),
    OPERATION(OP_CREATE_TTL, CREATE_A(EMPTY_ACL, "\7") A_TTL, "OK"),
    OPERATION(OP_CREATE, CREATE_A(EMPTY_ACL, "\6"), "MARSHALLINGERROR"),
    OPERATION(OP_CHECK, "\xff\xff\xff\xff\0\0\0\0", "MARSHALLINGERROR"),
    OPERATION(OP_CHECK, "\0\0\0\x7f", "MARSHALLINGERROR"),
    OPERATION(OP_CREATE_TTL, "\0\0\0\x7f", "MARSHALLINGERROR"),
};

/* A multi that is well-formed has the reply OK, even if its operation fails. Only a null ACL costs no zxid. */
TEST_LOOP(a_malformed_operation_spoils_its_multi, 0, sizeof operations / sizeof *operations)
{
    int64_t before = zxid();
    multi_header_put(&b, &(struct multi_header){operations[_i].type, false, -1});
    bytes_put(&b, operations[_i].body, operations[_i].len);
    ask_multi(&d, 0, 1, &b);
    ck_heard(&d, 0, operations[_i].reply);
    ck_assert_int_eq(zxid() - before, _i >= 4);
}

/* --- local sessions that cannot become global --- */

TEST(a_local_session_has_no_ephemerals_without_upgrades)
{
    d.config.local_sessions = true;
    client_connects(&d, 1);
    ask_create(&d, 1, 1, "/e", "", MODE_EPHEMERAL_SEQUENTIAL);
    ask_create(&d, 1, 2, "/p", "", MODE_PERSISTENT);
    create_request_put(&b, &(struct create_request){SLICE_OF("/c"), SLICE_OF(""), ACL_WORLD_ALL, MODE_EPHEMERAL});
    ask_raw(&d, 1, 3, OP_CREATE_CONTAINER, bytes_slice(&b));
    ck_heard(&d, 1, "1 EPHEMERALONLOCALSESSION, 2 OK, 3 SESSIONEXPIRED");
    bytes_clear(&b);
    multi_create(&b, "/e", OP_CREATE, MODE_EPHEMERAL);
    ask_multi(&d, 1, 4, &b);
    ck_heard(&d, 1, "4 OK");
    ck_assert(!node("/e") && driver_status(&d).sessions == 1);
}

/* --- marks for the counter of a parent (wire/counter_mark.h) --- */

static void setup_marks(void)
{
    setup();
    d.config.counter_marks = true;
    make("/q");
}

static void multi_marked(const char *path, int32_t flags, int32_t mark)
{
    multi_header_put(&b, &(struct multi_header){OP_CREATE, false, mark});
    create_request_put(&b, &(struct create_request){slice_str(path), SLICE_OF("m"), ACL_WORLD_ALL, flags});
}

static void multi_passing(const char *path, int32_t mark)
{
    multi_marked(path, MODE_PERSISTENT, mark);
    multi_delete(&b, path, -1);
}

/* Sends the multi, and returns its results. */
static const char *ask_marked(void)
{
    multi_header_put(&b, &(struct multi_header){OP_ERROR, true, COUNTER_MARKS_PRESENT});
    ask_raw(&d, 0, 1, OP_MULTI, bytes_slice(&b));
    bytes_clear(&b);
    const char *results = multi_results(1);
    ck_assert(!d.core->astray); /* the digest of the transaction is that of the tree */
    return results;
}

CASE("counter marks", setup_marks, teardown)

TEST(a_mark_raises_the_counter_and_never_lowers_it)
{
    multi_marked("/q/a", MODE_PERSISTENT, 2000000000);
    multi_create(&b, "/q/n", OP_CREATE, MODE_PERSISTENT_SEQUENTIAL);
    multi_marked("/q/b", MODE_PERSISTENT, 5);
    ck_assert_str_eq(ask_marked(), "1 /q/a, 1 /q/n2000000000, 1 /q/b");
    ck_assert_int_eq(znode_cversion(node("/q")), 2000000002);
}

TEST(a_kept_counter_is_no_overflow)
{
    multi_passing("/q/p", COUNTER_KEEP);
    multi_marked("/q/a", MODE_PERSISTENT, COUNTER_KEEP);
    multi_create(&b, "/q/n", OP_CREATE, MODE_PERSISTENT_SEQUENTIAL);
    ck_assert_str_eq(ask_marked(), "1 /q/p, 2, 1 /q/a, 1 /q/n0000000000");
    ck_assert_int_eq(znode_cversion(node("/q")), 1);
}

TEST(a_passing_child_uses_up_no_number)
{
    multi_passing("/q/p", 7);
    multi_passing("/q/p", 7);
    multi_passing("/q/p", 3);
    ck_assert_str_eq(ask_marked(), "1 /q/p, 2, 1 /q/p, 2, 1 /q/p, 2");
    ck_assert_int_eq(znode_cversion(node("/q")), 7);
}

TEST(a_sequential_create_ignores_its_mark)
{
    multi_marked("/q/n", MODE_PERSISTENT_SEQUENTIAL, COUNTER_KEEP);
    multi_marked("/q/n", MODE_PERSISTENT_SEQUENTIAL, 50);
    ck_assert_str_eq(ask_marked(), "1 /q/n0000000000, 1 /q/n0000000001");
    ck_assert_int_eq(znode_cversion(node("/q")), 2);
}

TEST(marks_need_a_supervisor_and_the_last_header)
{
    multi_marked("/q/a", MODE_PERSISTENT, 50);
    ask_multi(&d, 0, 1, &b);
    ck_assert_str_eq(multi_results(1), "1 /q/a");

    d.config.counter_marks = false;
    bytes_clear(&b);
    multi_marked("/q/b", MODE_PERSISTENT, 50);
    ck_assert_str_eq(ask_marked(), "1 /q/b");
    ck_assert_int_eq(znode_cversion(node("/q")), 2);
}

TEST(a_mark_needs_the_permissions)
{
    make_guarded("/c", PERM_CREATE);
    make_guarded("/r", PERM_READ);
    bytes_clear(&b);
    multi_passing("/c/p", 50);
    ck_assert_str_eq(ask_marked(), "error 0, error -102");
    multi_passing("/r/p", 50);
    ck_assert_str_eq(ask_marked(), "error -102, error -2");
    ck_assert_int_eq(znode_cversion(node("/c")) + znode_cversion(node("/r")), 0);
}

TEST(an_empty_container_keeps_its_counter)
{
    multi_create(&b, "/c", OP_CREATE, MODE_CONTAINER);
    multi_passing("/c/p", 50);
    ck_assert_str_eq(ask_marked(), "15 /c v0, 1 /c/p, 2");
    ck_assert_int_eq(znode_cversion(node("/c")), 0);
}

TEST(only_a_passing_child_is_exempt_from_quotas)
{
    d.config.enforce_quota = true;
    make("/q/a");
    make("/zookeeper/quota/q");
    ask_create(&d, 0, 7, "/zookeeper/quota/q/zookeeper_limits", "countHardLimit=2", MODE_PERSISTENT);
    ask_create(&d, 0, 8, "/zookeeper/quota/q/zookeeper_stats", "count=2,bytes=8", MODE_PERSISTENT);
    ck_heard(&d, 0, "7 OK, 8 OK");

    multi_marked("/q/p", MODE_PERSISTENT, 50);
    multi_delete(&b, "/q/a", -1);
    ck_assert_str_eq(ask_marked(), "error -125, error -2");
    multi_passing("/q/p", -1);
    ck_assert_str_eq(ask_marked(), "error -125, error -2");
    multi_passing("/q/p", 50);
    ck_assert_str_eq(ask_marked(), "1 /q/p, 2");
    ck_assert_int_eq(znode_cversion(node("/q")), 50);
}

UNIT("prep")
