/* Tests of the tree's digest against a real Apache ZooKeeper 3.8.0. It wrote apache-log.bin and apache-snapshot.bin for
 * a session that creates and changes each kind of znode, with a quota, successful and failed multis, errors, names that
 * are not ASCII, and an emptied container. */
#include <stdio.h>

#include "tests/lib/txn_make.h"
#include "tests/lib/unit.h"
#include "tree/digest.h"
#include "wire/apache_files.h"

/* The digests in Apache's log after its first start without data, and after a restart. */
#define DIGEST_FRESH UINT64_C(1371985504)
#define DIGEST_LAST  UINT64_C(20569851371)
enum { ZXID_LAST = 0x26, SIZE_MAX_READ = 64 * 1024 };

static struct tree *tree;
static struct txn_maker m;
static struct apply_result result;

static void setup(void)
{
    tree = tree_new(1);
    m = (struct txn_maker){0};
}

static void teardown(void)
{
    tree_free(tree);
    bytes_free(&m.bytes);
    apply_result_free(&result);
}

static struct bytes read_file(const char *name)
{
    struct bytes b = {0};
    char path[4096];
    snprintf(path, sizeof path, "%s/server/tree/%s", UNIT_DIR, name);
    FILE *f = fopen(path, "rb");
    ck_assert_msg(f, "%s cannot be read", path);
    bytes_grew(&b, fread(bytes_room(&b, SIZE_MAX_READ), 1, SIZE_MAX_READ, f));
    fclose(f);
    return b;
}

/* Returns the digest of a tree that is loaded from a snapshot of this one. It is computed at once and not
 * incrementally. */
static uint64_t made_anew(const struct tree *t)
{
    struct bytes b = {0};
    struct tree *again = tree_new(2);
    struct tree_snapshot *s = tree_snapshot_begin((struct tree *)t);
    while (tree_snapshot_chunk(s, &b, SIZE_MAX_READ)) continue;
    tree_snapshot_end(s);
    ck_assert_int_eq(tree_load(again, bytes_slice(&b), 1), 1);
    uint64_t digest = tree_digest(again);
    tree_free(again);
    bytes_free(&b);
    return digest;
}

CASE("digest", setup, teardown)

TEST(fresh)
{
    ck_assert_uint_eq(tree_digest(tree), DIGEST_FRESH);
    ck_assert_uint_eq(made_anew(tree), DIGEST_FRESH);
}

TEST(each_transaction_of_apache)
{
    struct bytes file = read_file("apache-log.bin");
    struct apache_log log;
    struct slice txn;
    int said = 0, unsaid = 0;
    ck_assert(apache_log_open(&log, file.data, file.len));
    while (apache_log_next(&log, &txn)) {
        ck_assert(tree_apply(tree, txn, &result, NULL, NULL));
        long long zxid = tree_zxid(tree);
        ck_assert_msg(result.digest != DIGEST_DIFFERS, "0x%llx: %llu, and Apache says %llu", zxid,
                      (unsigned long long)tree_digest(tree), (unsigned long long)result.digest_said);
        if (result.digest == DIGEST_EQUAL)
            said++;
        else
            unsaid++;
        ck_assert_uint_eq(made_anew(tree), tree_digest(tree));
    }
    ck_assert(!log.problem && !log.torn);
    ck_assert_int_eq(tree_zxid(tree), ZXID_LAST);
    ck_assert_int_eq(said, ZXID_LAST - 2);
    ck_assert_int_eq(unsaid, 2); /* the two error transactions have no digest */
    ck_assert_uint_eq(tree_digest(tree), DIGEST_LAST);
    bytes_free(&file);
}

TEST(snapshot_of_apache)
{
    struct bytes file = read_file("apache-snapshot.bin");
    const uint8_t *elements;
    size_t len;
    struct zxid_digest digest;
    ck_assert_ptr_eq(apache_snapshot_get(file.data, file.len, &elements, &len, &digest), NULL);
    ck_assert_int_eq(digest.zxid, ZXID_LAST);
    ck_assert_int_eq(digest.version, DIGEST_VERSION);
    ck_assert_uint_eq((uint64_t)digest.digest, DIGEST_LAST);
    ck_assert_int_eq(tree_load(tree, slice_of(elements, len), ZXID_LAST), 1);
    ck_assert_uint_eq(tree_digest(tree), DIGEST_LAST);

    /* The new file differs from the original only in the order of unordered elements, so its length and digest are the
     * same. */
    struct bytes b = {0};
    apache_snapshot_begin(&b);
    struct tree_snapshot *s = tree_snapshot_begin(tree);
    while (tree_snapshot_chunk(s, &b, SIZE_MAX_READ)) continue;
    tree_snapshot_end(s);
    apache_snapshot_end(&b, 0, &digest);
    ck_assert_uint_eq(b.len, file.len);
    struct zxid_digest again;
    ck_assert_ptr_eq(apache_snapshot_get(b.data, b.len, &elements, &len, &again), NULL);
    ck_assert_int_eq(again.digest, digest.digest);
    b.data[b.len - 14 - 4]++; /* in the digest */
    ck_assert_ptr_nonnull(strstr(apache_snapshot_get(b.data, b.len, &elements, &len, &again), "digest"));
    bytes_free(&b);
    bytes_free(&file);
}

static struct slice with_digest(struct slice txn, int32_t version, uint64_t digest)
{
    (void)txn; /* the bytes are in m.bytes */
    txn_digest_put(&m.bytes, &(struct txn_digest){version, (int64_t)digest});
    return bytes_slice(&m.bytes);
}

TEST(verdicts)
{
    struct tree *other = tree_new(2);
    must_apply(other, make_create(&m, "/a", SLICE_OF("x"), ACL_WORLD_ALL, false, 1));
    m.zxid--;
    uint64_t right = tree_digest(other);
    struct slice txn = make_create(&m, "/a", SLICE_OF("x"), ACL_WORLD_ALL, false, 1);
    ck_assert(tree_apply(tree, with_digest(txn, DIGEST_VERSION, right), &result, NULL, NULL));
    ck_assert_int_eq(result.digest, DIGEST_EQUAL);
    ck_assert(tree_apply(tree, make_set_data(&m, "/a", SLICE_OF("y"), 1), &result, NULL, NULL));
    ck_assert_int_eq(result.digest, DIGEST_UNSAID);
    txn = make_error(&m, ZK_NO_NODE);
    ck_assert(tree_apply(tree, with_digest(txn, DIGEST_VERSION, right), &result, NULL, NULL));
    ck_assert_int_eq(result.digest, DIGEST_DIFFERS);
    ck_assert_uint_eq(result.digest_said, right);
    txn = make_error(&m, ZK_NO_NODE);
    ck_assert(tree_apply(tree, with_digest(txn, DIGEST_VERSION + 1, right), &result, NULL, NULL));
    ck_assert_int_eq(result.digest, DIGEST_UNSAID);
    tree_free(other);
}

TEST(off)
{
    tree_digest_off(tree);
    must_create(tree, &m, "/a", "x");
    ck_assert_uint_eq(tree_digest(tree), 0);
    struct slice txn = make_set_data(&m, "/a", SLICE_OF("y"), 1);
    ck_assert(tree_apply(tree, with_digest(txn, DIGEST_VERSION, 77), &result, NULL, NULL));
    ck_assert_int_eq(result.digest, DIGEST_UNSAID);
    ck_assert(!tree_digests(tree));
}

/* DataTree.java: the digest does not include the znodes of quotas, which each member has for itself, or the ACLs. */
TEST(what_counts)
{
    uint64_t fresh = tree_digest(tree);
    must_create(tree, &m, "/zookeeper/quota/a", "x");
    ck_assert_uint_eq(tree_digest(tree), fresh);
    must_create(tree, &m, "/zookeeper/own", "x"); /* this changes /zookeeper, which the digest includes */
    ck_assert_uint_ne(tree_digest(tree), fresh);
    must_create(tree, &m, "/zookeeperx", "x");
    uint64_t before = tree_digest(tree);
    must_apply(tree, make_set_acl(&m, "/zookeeperx", ACL_WORLD_READ, 0));
    ck_assert_uint_eq(tree_digest(tree), before);
    must_apply(tree, make_set_acl(&m, "/zookeeperx", ACL_WORLD_READ, 1));
    ck_assert_uint_ne(tree_digest(tree), before);
    before = tree_digest(tree);
    must_apply(tree, make_create_session(&m, 5, 1000));
    ck_assert_uint_eq(tree_digest(tree), before);
    tree_set_config(tree, SLICE_OF("server.1=..."), 0, 7);
    ck_assert_uint_eq(tree_digest(tree), before);
    ck_assert_uint_eq(digest_part(digest_head(SLICE_OF("/"), SLICE_NULL), &(struct stored_stat){0}),
                      digest_part(digest_head(SLICE_OF(""), SLICE_OF("")), &(struct stored_stat){0}));
}

/* In a replay over a fuzzy snapshot, a deletion can also delete children. */
TEST(deletion_of_many)
{
    must_create(tree, &m, "/a", "x");
    must_create(tree, &m, "/a/b", "y");
    must_create(tree, &m, "/a/b/c", "z");
    must_create(tree, &m, "/a/d", "z");
    must_apply(tree, make_delete(&m, "/a"));
    ck_assert_uint_eq(made_anew(tree), tree_digest(tree));
    ck_assert_uint_eq(tree_count(tree), 5);
}

TEST(log)
{
    enum { EVERY = 128, LIMIT = 1024, MORE = 3 };
    ck_assert_ptr_eq(tree_digest_log(tree, 0), NULL);
    uint64_t fresh = tree_digest(tree);
    must_create(tree, &m, "/a", "x");
    uint64_t then = tree_digest(tree);
    while (m.zxid < (LIMIT + MORE) * EVERY) must_apply(tree, make_error(&m, ZK_NO_NODE));
    ck_assert_uint_ne(fresh, then);
    for (size_t i = 0; i < LIMIT; i++) {
        const struct zxid_digest *d = tree_digest_log(tree, i);
        ck_assert_int_eq(d->zxid, (int64_t)(i + MORE + 1) * EVERY);
        ck_assert_int_eq(d->version, DIGEST_VERSION);
        ck_assert_uint_eq((uint64_t)d->digest, then);
    }
    ck_assert_ptr_eq(tree_digest_log(tree, LIMIT), NULL);
}

UNIT("digest")
