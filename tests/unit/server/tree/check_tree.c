/* Tests of reading the tree: lookup, stats, counts, sessions and configuration. */
#include <stdio.h>

#include "base/rnd.h"
#include "tests/lib/txn_make.h"
#include "tests/lib/unit.h"

static struct tree *t;
static struct txn_maker m;

static void setup(void)
{
    t = tree_new(1);
    m = (struct txn_maker){.time = 1000};
}

static void teardown(void)
{
    tree_free(t);
    bytes_free(&m.bytes);
}

static const struct znode *at(const char *path)
{
    return tree_find(t, slice_str(path));
}

static struct zk_stat stat_at(const char *path)
{
    struct zk_stat s;
    ck_assert_ptr_nonnull(at(path));
    znode_stat(at(path), &s);
    return s;
}

CASE("tree", setup, teardown)

TEST(fresh)
{
    ck_assert_int_eq(stat_at("/").cversion, -1);
    ck_assert_int_eq(stat_at("/").num_children, 1);
    ck_assert_int_eq(stat_at("/zookeeper").cversion, -2);
    ck_assert_int_eq(stat_at("/zookeeper").num_children, 2);
    ck_assert_int_eq(stat_at("/zookeeper/quota").cversion, 0);
    ck_assert_int_eq(stat_at("/zookeeper/config").aversion, -1);
    ck_assert_int_eq(stat_at("/zookeeper/config").data_length, 0);
    ck_assert_uint_eq(tree_count(t), 5);
    ck_assert_uint_eq(tree_data_size(t), 44);
    ck_assert_uint_eq(tree_ephemeral_count(t), 0);
    ck_assert_int_eq(tree_zxid(t), 0);
    ck_assert_int_eq(tree_descendants(t, SLICE_OF("/")), 3);
    ck_assert_int_eq(tree_descendants(t, SLICE_OF("/zookeeper")), 2);
    ck_assert_int_eq(tree_descendants(t, SLICE_OF("/zookeeper/quota")), 0);
    ck_assert_int_eq(tree_descendants(t, SLICE_OF("/none")), -1);
    ck_assert(slice_equal(znode_acl(t, at("/")).raw, ACL_WORLD_ALL.raw));
    ck_assert(slice_equal(znode_acl(t, at("/zookeeper/config")).raw, ACL_WORLD_READ.raw));
    ck_assert_int_eq(znode_acl_id(t, at("/")), ACL_OPEN);
    ck_assert_int_eq(at("/")->data_len, 0);
}

TEST(literal_lookup)
{
    must_create(t, &m, "/a", "1");
    must_create(t, &m, "/a/b", "2");
    ck_assert_ptr_eq(at(""), at("/"));
    ck_assert_ptr_nonnull(at("/"));
    ck_slice_eq(znode_data(at("/a/b")), "2");
    static const char *const missing[] = {"a",  "/a/", "//", "//a",  "/a//b", "/a/b/",
                                          "/b", "a/b", "/A", "/a/c", "/ab",   " "};
    for (size_t i = 0; i < sizeof missing / sizeof *missing; i++) {
        ck_assert_msg(!at(missing[i]), "\"%s\" was found", missing[i]);
    }
    ck_assert_ptr_null(tree_find(t, SLICE_NULL));
    ck_assert_ptr_null(tree_find(t, slice_of("/a\0", 3)));
}

TEST(paths_and_children)
{
    must_create(t, &m, "/a", "");
    must_create(t, &m, "/a/b", "");
    must_create(t, &m, "/a/c", "");
    must_create(t, &m, "/a/b/long-name", "");
    struct bytes b = {0};
    znode_path(at("/a/b/long-name"), &b);
    ck_slice_eq(bytes_slice(&b), "/a/b/long-name");
    bytes_clear(&b);
    znode_path(at("/"), &b);
    ck_slice_eq(bytes_slice(&b), "/");
    bytes_clear(&b);
    znode_children_put(at("/a"), &b);
    struct cursor c = cursor_slice(bytes_slice(&b));
    struct vector names;
    jute_get_strings(&c, &names);
    ck_assert(!c.bad && cursor_left(&c) == 0);
    ck_assert_int_eq(names.count, 2);
    struct cursor each = vector_elements(names);
    bool seen_b = false, seen_c = false;
    for (int i = 0; i < 2; i++) {
        struct slice name;
        jute_get_string(&each, &name);
        seen_b |= slice_equal(name, SLICE_OF("b"));
        seen_c |= slice_equal(name, SLICE_OF("c"));
    }
    ck_assert(seen_b && seen_c);
    ck_assert_int_eq(tree_descendants(t, SLICE_OF("/a")), 3);
    ck_assert_int_eq(tree_descendants(t, SLICE_OF("/")), 7);
    ck_assert_uint_eq(tree_count(t), 9);
    ck_assert_uint_eq(tree_data_size(t), 44 + 2 + 4 + 4 + 14);
    bytes_free(&b);
}

TEST(visible_stat)
{
    must_create(t, &m, "/p", "");
    for (int i = 0; i < 3; i++) {
        char path[16];
        snprintf(path, sizeof path, "/p/%d", i);
        must_create(t, &m, path, "x");
    }
    must_apply(t, make_delete(&m, "/p/1"));
    struct zk_stat s = stat_at("/p");
    ck_assert_int_eq(znode_cversion(at("/p")), 3);
    ck_assert_int_eq(s.cversion, 4); /* three children were created, and one was deleted */
    ck_assert_int_eq(s.num_children, 2);
    ck_assert_int_eq(s.pzxid, 5);
    ck_assert_int_eq(s.czxid, 1);
    ck_assert_int_eq(s.mzxid, 1);
    ck_assert_int_eq(s.mtime, 1000);
    ck_assert_int_eq(stat_at("/p/0").data_length, 1);
}

/* The counters are 32 bits wide and wrap, as in Java. */
TEST(cversion_wraps)
{
    must_create(t, &m, "/p", "");
    must_apply(t, make_create(&m, "/p/c", SLICE_OF(""), ACL_WORLD_ALL, false, INT32_MAX));
    ck_assert_int_eq(znode_cversion(at("/p")), INT32_MAX);
    ck_assert_int_eq(stat_at("/p").cversion, -3);
    must_apply(t, make_create(&m, "/p/d", SLICE_OF(""), ACL_WORLD_ALL, false, -1));
    ck_assert_int_eq(znode_cversion(at("/p")), INT32_MAX); /* a lower or equal value has no effect */
}

TEST(null_and_empty_data)
{
    must_apply(t, make_create(&m, "/null", SLICE_NULL, ACL_WORLD_ALL, false, -1));
    must_create(t, &m, "/empty", "");
    ck_assert_int_eq(znode_data(at("/null")).len, -1);
    ck_assert_int_eq(znode_data(at("/empty")).len, 0);
    ck_assert_int_eq(stat_at("/null").data_length, 0);
    must_apply(t, make_set_data(&m, "/empty", SLICE_NULL, 1));
    ck_assert_int_eq(znode_data(at("/empty")).len, -1);
}

struct visited_paths {
    int count;
    struct bytes text;
};

static void hear(void *arg, const struct znode *n)
{
    struct visited_paths *h = arg;
    h->count++;
    znode_path(n, &h->text);
    bytes_u8(&h->text, ' ');
}

TEST(sessions_and_ephemerals)
{
    ck_assert_int_eq(tree_session_timeout(t, 5), -1);
    must_apply(t, make_create_session(&m, 5, 4000));
    must_apply(t, make_create(&m, "/b", SLICE_OF(""), ACL_WORLD_ALL, true, -1));
    must_apply(t, make_create(&m, "/a", SLICE_OF(""), ACL_WORLD_ALL, true, -1));
    must_apply(t, make_create_session(&m, -6, 9000));
    must_apply(t, make_create(&m, "/c", SLICE_OF(""), ACL_WORLD_ALL, true, -1));
    ck_assert_int_eq(tree_session_timeout(t, 5), 4000);
    ck_assert_int_eq(tree_session_timeout(t, -6), 9000);
    ck_assert_uint_eq(tree_session_count(t), 2);
    ck_assert_uint_eq(tree_ephemeral_count(t), 3);
    ck_assert_int_eq(stat_at("/c").ephemeral_owner, -6);
    struct visited_paths h = {0};
    tree_each_ephemeral(t, 5, hear, &h);
    ck_slice_eq(bytes_slice(&h.text), "/b /a ");
    tree_each_ephemeral(t, 99, hear, &h);
    ck_assert_int_eq(h.count, 2);
    bytes_free(&h.text);
    size_t i = 0;
    int64_t session, sum = 0;
    int32_t timeout;
    int count = 0;
    for (; tree_session_next(t, &i, &session, &timeout); count++) sum += session * 100000 + timeout;
    ck_assert_int_eq(count, 2);
    ck_assert_int_eq(sum, -100000 + 13000);
    must_apply(t, make_close_session(&m, 5, VECTOR_EMPTY));
    ck_assert_uint_eq(tree_session_count(t), 1);
    ck_assert_int_eq(tree_session_timeout(t, 5), -1);
    ck_assert_uint_eq(tree_ephemeral_count(t), 1);
    ck_assert_ptr_null(at("/a"));
    ck_assert_ptr_nonnull(at("/c"));
}

TEST(owner_forms)
{
    struct znode_more more = {0};
    struct znode n = {.more = &more};
    static const struct {
        int64_t owner;
        bool ephemeral;
    } cases[] = {{0, false},
                 {1, true},
                 {0x0100000000000000, true},
                 {OWNER_CONTAINER, false},
                 {OWNER_CONTAINER + 1, true},
                 {(int64_t)0xff00000000000001u, false},
                 {(int64_t)0xff0000ffffffffffu, false},
                 {(int64_t)0xff00010000000001u, true},
                 {-1, true}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        more.owner = cases[i].owner;
        struct zk_stat s;
        znode_stat(&n, &s);
        ck_assert_int_eq(znode_is_ephemeral(&n), cases[i].ephemeral);
        ck_assert_int_eq(s.ephemeral_owner, cases[i].ephemeral ? cases[i].owner : 0);
    }
}

TEST(config)
{
    uint64_t before = tree_sum(t);
    tree_set_config(t, SLICE_OF("server.1=a:1:2"), 0, 777);
    struct zk_stat s = stat_at("/zookeeper/config");
    ck_assert_int_eq(s.version, -1);
    ck_assert_int_eq(s.mzxid, 0);
    ck_assert_int_eq(s.mtime, 777);
    ck_assert_int_eq(s.data_length, 14);
    ck_assert_uint_eq(tree_data_size(t), 44 + 14);
    ck_assert(slice_equal(znode_acl(t, at("/zookeeper/config")).raw, ACL_WORLD_READ.raw));
    ck_assert_uint_eq(tree_sum(t), before);
    must_apply(t, make_delete(&m, "/zookeeper/config"));
    tree_set_config(t, SLICE_OF("x"), 0, 778);
    ck_slice_eq(znode_data(at("/zookeeper/config")), "x");
    ck_assert_int_eq(stat_at("/zookeeper/config").aversion, -1);
}

/* The digest includes everything that a client can read. */
TEST(digest_sees_changes)
{
    struct bytes b = {0};
    must_create(t, &m, "/a", "1");
    uint64_t sums[8] = {tree_sum(t)};
    size_t n = 1;
    must_apply(t, make_set_data(&m, "/a", SLICE_OF("2"), 1));
    sums[n++] = tree_sum(t);
    must_apply(t, make_set_data(&m, "/a", SLICE_OF("2"), 2));
    sums[n++] = tree_sum(t);
    must_apply(t, make_set_acl(&m, "/a", make_acl(&b, 1, "ip", "1.1.1.1"), 1));
    sums[n++] = tree_sum(t);
    must_apply(t, make_set_acl(&m, "/a", make_acl(&b, 2, "ip", "1.1.1.1"), 1));
    sums[n++] = tree_sum(t);
    must_create(t, &m, "/a/b", "");
    sums[n++] = tree_sum(t);
    must_apply(t, make_create_session(&m, 3, 4));
    sums[n++] = tree_sum(t);
    must_apply(t, make_create_session(&m, 3, 5));
    sums[n++] = tree_sum(t);
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < i; k++) ck_assert_uint_ne(sums[i], sums[k]);
    }
    bytes_free(&b);
}

/* The same znodes in another order and with another hash seed have the same digest. */
TEST(digest_ignores_order)
{
    struct bytes b = {0};
    struct tree *other = tree_new(99);
    struct vector acl = make_acl(&b, 3, "ip", "1.2.3.4");
    m.zxid = 10;
    struct txn_maker m2 = m;
    must_apply(t, make_create(&m, "/a", SLICE_OF("x"), acl, false, 9));
    m.zxid = 10;
    must_apply(t, make_create(&m, "/b", SLICE_OF("y"), ACL_WORLD_READ, false, 9));
    must_apply(other, make_create(&m2, "/b", SLICE_OF("y"), ACL_WORLD_READ, false, 9));
    m2.zxid = 10;
    must_apply(other, make_create(&m2, "/a", SLICE_OF("x"), acl, false, 9));
    ck_assert_uint_eq(tree_sum(t), tree_sum(other));
    tree_free(other);
    bytes_free(&m2.bytes);
    bytes_free(&b);
}

static void count_parent_first(void *arg, const struct znode *n)
{
    uint32_t *last = arg;
    ck_assert(!n->parent || n->parent->place < n->place);
    ck_assert(!n->parent || n->place > *last);
    *last = n->place;
}

/* The table grows while it is used. At every size, all existing znodes must be found, and no deleted ones. */
TEST_LOOP(many, 0, 4)
{
    enum { COUNT = 20000 };
    static const size_t expected[] = {0, 100, 30000, SIZE_MAX};
    static bool alive[COUNT];
    struct rnd r = {42};
    char path[32];
    must_create(t, &m, "/n", "");
    size_t live = 0;
    for (int i = 0; i < COUNT; i++) {
        if (i == 1000) tree_expect(t, expected[_i]);
        snprintf(path, sizeof path, "/n/%d", i);
        must_create(t, &m, path, path);
        alive[i] = true;
        live++;
        if (rnd_below(&r, 3) == 0) {
            int victim = (int)rnd_below(&r, (uint64_t)i + 1);
            snprintf(path, sizeof path, "/n/%d", victim);
            must_apply(t, make_delete(&m, path));
            live -= alive[victim];
            alive[victim] = false;
        }
        int probe = (int)rnd_below(&r, (uint64_t)i + 1);
        snprintf(path, sizeof path, "/n/%d", probe);
        ck_assert_int_eq(at(path) != NULL, alive[probe]);
    }
    for (int i = 0; i < COUNT; i++) {
        snprintf(path, sizeof path, "/n/%d", i);
        ck_assert_int_eq(at(path) != NULL, alive[i]);
        if (alive[i]) ck_slice_eq(znode_data(at(path)), path);
    }
    ck_assert_int_eq(stat_at("/n").num_children, (int)live);
    ck_assert_uint_eq(tree_count(t), live + 6);
    uint32_t last = 0;
    tree_each(t, count_parent_first, &last);
}

static void keep_sums(void *kept, const struct quota_sums *s)
{
    *(struct quota_sums *)kept = *s;
}

TEST(the_sums_of_quotas_stay_at_the_limits_of_their_type)
{
    static const char extreme[] = "count=9223372036854775807,bytes=-9223372036854775807";
    struct quota_sums s = {0};
    must_create(t, &m, "/zookeeper/quota/q", "");
    must_create(t, &m, "/zookeeper/quota/q/a", "");
    must_create(t, &m, "/zookeeper/quota/q/b", "");
    must_create(t, &m, "/zookeeper/quota/q/a/zookeeper_limits", extreme);
    must_create(t, &m, "/zookeeper/quota/q/b/zookeeper_limits", extreme);
    tree_each_quota_sums(t, keep_sums, &s);
    ck_assert_int_eq(s.count_limit, INT64_MAX);
    ck_assert_int_eq(s.bytes_limit, INT64_MIN);
}

UNIT("tree")
