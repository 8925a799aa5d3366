/* Tests that the checker judges each field of a complete history, in both directions. Each test changes one field of a
 * correct history, or appends a few operations. */
#include <stddef.h>

#include "base/xalloc.h"
#include "launcher/tools/torture/verdict/verdict.h"
#include "tests/lib/unit.h"

enum { OWNER, READER }; /* sessions */
enum { OWNER_ID = 0xa, READER_ID = 0xb, NONE = RULE_COUNT };

static struct client_history h;

/* --- creating histories --- */

/* Adds a part to the last operation. Each written value has 3 bytes. */
static struct history_part *part(int32_t type, const char *path)
{
    size_t op = h.n_ops - 1;
    char *value = type == OP_CREATE || type == OP_SET_DATA ? xasprintf("%02zu%zu", op, h.ops[op].n_parts) : NULL;
    struct history_part *p = history_part_add(&h, op, type, path, value);
    h.ops[op].multi = h.ops[op].n_parts > 1 || type == OP_CHECK;
    free(value);
    return p;
}

static struct history_part *ask(size_t session, int32_t type, const char *path)
{
    history_op_add(&h, session, false, 0);
    return part(type, path);
}

static void reply(int32_t err, int64_t zxid)
{
    struct history_op *o = &h.ops[h.n_ops - 1];
    if (o->multi && o->n_parts == 1) o->parts[0].err = err;
    history_answer(&h, h.n_ops - 1, err ? HISTORY_FAILED : HISTORY_OK, err, zxid, 0);
}

static void succeeds(size_t session, int32_t type, const char *path, int64_t zxid)
{
    ask(session, type, path);
    reply(ZK_OK, zxid);
}

static void reads(const char *path, int32_t err, int64_t zxid)
{
    ask(READER, OP_EXISTS, path);
    reply(err, zxid);
}

/* Reads the correct Stat of /t after setup(). */
static struct history_part *reads_root(int32_t type, int64_t zxid)
{
    struct history_part *p = ask(READER, type, "/t");
    p->has_stat = true;
    p->stat = (struct zk_stat){
        .czxid = 1, .mzxid = 2, .version = 1, .data_length = 3, .pzxid = 5, .cversion = 3, .num_children = 3};
    reply(ZK_OK, zxid);
    return p;
}

static void watches(int32_t type, const char *path, int32_t err)
{
    ask(READER, type, path);
    reply(err, 5);
    history_watch_add(&h, h.n_ops - 1);
}

static void event(int32_t type, const char *path, int64_t zxid)
{
    if (!history_event_add(&h, READER, type, slice_str(path), zxid))
        history_stray_add(&h, READER, type, slice_str(path));
}

/* At zxid 5, /t has version 1, the persistent child p, and the ephemeral children e and f. */
static void setup(void)
{
    client_history_init(&h, "/t", 0);
    h.has_all_fields = true;
    history_session_connected(&h, history_session_add(&h, 1), OWNER_ID);
    history_session_connected(&h, history_session_add(&h, 2), READER_ID);

    succeeds(OWNER, OP_CREATE, "/t", 1);
    succeeds(OWNER, OP_SET_DATA, "/t", 2);
    succeeds(OWNER, OP_CREATE, "/t/p", 3);
    ask(OWNER, OP_CREATE, "/t/e")->mode = MODE_EPHEMERAL;
    reply(ZK_OK, 4);
    ask(OWNER, OP_CREATE, "/t/f")->mode = MODE_EPHEMERAL;
    reply(ZK_OK, 5);
}

static void teardown(void)
{
    client_history_free(&h);
}

/* Returns the first violated rule, or NONE. */
static int violated(void)
{
    struct verdict v = {0};
    verdict_give(&v, &h);
    int rule = v.count ? (int)v.list[0].rule : NONE;
    verdict_free(&v);
    return rule;
}

static size_t occasions(enum rule rule)
{
    struct verdict v = {0};
    verdict_give(&v, &h);
    size_t n = v.occasions[rule];
    verdict_free(&v);
    return n;
}

CASE("replies", setup, teardown)

/* In run 1, writes with an unknown result may lie between the two reads. */
TEST_LOOP(no_field_of_a_stat_can_be_higher_or_lower, 0, 2)
{
    reads_root(OP_EXISTS, 5);
    if (_i) {
        ask(OWNER, OP_SET_DATA, "/t");
        ask(OWNER, OP_CREATE, "/t/x");
        ask(OWNER, OP_DELETE, "/t/p");
    }
    struct zk_stat *s = &reads_root(OP_EXISTS, 9)->stat;
    int64_t *wide[] = {&s->czxid, &s->mzxid, &s->pzxid, &s->ctime, &s->mtime, &s->ephemeral_owner};
    int32_t *narrow[] = {&s->version, &s->cversion, &s->aversion, &s->data_length, &s->num_children};

    for (int by = -1; by <= 1; by++) {
        for (size_t k = 0; k < sizeof wide / sizeof *wide; k++) {
            *wide[k] += by;
            ck_assert_msg((violated() == NONE) == (by == 0), "wide field %zu, changed by %d", k, by);
            *wide[k] -= by;
        }
        for (size_t k = 0; k < sizeof narrow / sizeof *narrow; k++) {
            *narrow[k] += by;
            ck_assert_msg((violated() == NONE) == (by == 0), "narrow field %zu, changed by %d", k, by);
            *narrow[k] -= by;
        }
    }
}

TEST(a_delete_changes_the_stat_of_the_parent)
{
    succeeds(OWNER, OP_DELETE, "/t/p", 6);
    struct zk_stat *s = &reads_root(OP_EXISTS, 6)->stat;
    s->num_children--;
    s->cversion++;
    ck_assert_int_eq(violated(), RULE_STAT);
    s->pzxid = 6;
    ck_assert_int_eq(violated(), NONE);
}

TEST(a_read_without_data_is_wrong)
{
    struct history_part *p = reads_root(OP_GET_DATA, 5);
    ck_assert_int_eq(violated(), RULE_READ_AT_ZXID);
    p->value = xstrdup(h.ops[1].parts[0].value);
    ck_assert_int_eq(violated(), NONE);
}

TEST(each_write_has_exactly_one_correct_result)
{
    static const struct {
        const char *path;
        int32_t type, version, result;
    } writes[] = {
        {"/t/x", OP_CREATE, -1, ZK_OK},        {"/t/p", OP_CREATE, -1, ZK_NODE_EXISTS},
        {"/t/x/c", OP_CREATE, -1, ZK_NO_NODE}, {"/t/e/c", OP_CREATE, -1, ZK_NO_CHILDREN_FOR_EPHEMERALS},
        {"/t", OP_SET_DATA, -1, ZK_OK},        {"/t", OP_SET_DATA, 0, ZK_BAD_VERSION},
        {"/t", OP_SET_DATA, 1, ZK_OK},         {"/t", OP_SET_DATA, 2, ZK_BAD_VERSION},
        {"/t/x", OP_SET_DATA, 0, ZK_NO_NODE},  {"/t/p", OP_DELETE, 0, ZK_OK},
        {"/t", OP_DELETE, 0, ZK_BAD_VERSION},  {"/t", OP_DELETE, 1, ZK_NOT_EMPTY},
        {"/t/x", OP_DELETE, -1, ZK_NO_NODE},   {"/t", OP_CHECK, 1, ZK_OK},
        {"/t", OP_CHECK, 0, ZK_BAD_VERSION},   {"/t/x", OP_CHECK, -1, ZK_NO_NODE},
    };
    static const int32_t results[] = {ZK_OK,        ZK_NO_NODE, ZK_NODE_EXISTS,   ZK_BAD_VERSION,
                                      ZK_NOT_EMPTY, ZK_NO_AUTH, ZK_SESSION_MOVED, ZK_NO_CHILDREN_FOR_EPHEMERALS};

    for (size_t i = 0; i < sizeof writes / sizeof *writes; i++) {
        for (size_t k = 0; k < sizeof results / sizeof *results; k++) {
            ask(READER, writes[i].type, writes[i].path)->version = writes[i].version;
            reply(results[k], 6);
            ck_assert_msg((violated() == NONE) == (results[k] == writes[i].result), "write %zu, result %zu", i, k);
            teardown();
            setup();
        }
    }
}

TEST_LOOP(an_unknown_write_explains_a_version_only_if_a_zxid_is_free, 0, 2)
{
    ask(OWNER, OP_SET_DATA, "/t");
    ask(READER, OP_SET_DATA, "/t")->version = 2;
    reply(ZK_OK, 6 + _i);
    ck_assert_int_eq(violated(), _i ? NONE : RULE_EXPECTED_VERSION);
    ck_assert_uint_eq(occasions(RULE_EXPECTED_VERSION), _i ? 0 : 1);
}

TEST(a_history_without_versions_has_no_evidence_for_them)
{
    h.has_all_fields = false;
    ask(READER, OP_SET_DATA, "/t");
    reply(ZK_BAD_VERSION, 6);
    ck_assert_int_eq(violated(), NONE);
    ck_assert_uint_eq(occasions(RULE_EXPECTED_VERSION), 0);
}

/* Only the second create fails. */
TEST_LOOP(a_rejected_multi_names_the_part_that_fails, 0, 3)
{
    ask(READER, OP_CREATE, "/t/x");
    part(OP_CREATE, "/t/x");
    part(OP_CREATE, "/t/x");
    struct history_part *parts = h.ops[h.n_ops - 1].parts;
    for (int k = _i; k < 3; k++) parts[k].err = k == _i ? ZK_NODE_EXISTS : ZK_RUNTIME_INCONSISTENCY;
    reply(ZK_NODE_EXISTS, 6);
    reads("/t/x", ZK_NO_NODE, 6);
    ck_assert_int_eq(violated() == NONE, _i == 1);

    parts[2].err = ZK_OK;
    ck_assert_int_ne(violated(), NONE);
}

TEST_LOOP(a_sequential_number_counts_the_created_children, 2, 5)
{
    struct history_part *p = ask(READER, OP_CREATE, "/t/s-");
    p->mode = MODE_PERSISTENT_SEQUENTIAL;
    p->made = xasprintf("/t/s-%010d", _i);
    reply(ZK_OK, 6);
    ck_assert_int_eq(violated(), _i == 3 ? NONE : RULE_SEQUENTIAL_NUMBERS);
}

TEST_LOOP(a_reply_has_the_path_of_its_request, 0, 2)
{
    ask(READER, _i ? OP_SYNC : OP_CREATE, "/t/x")->made = xstrdup("/t");
    reply(ZK_OK, 6);
    ck_assert_int_eq(violated(), RULE_PROTOCOL);
}

TEST(an_expired_session_cannot_write_again)
{
    ask(READER, OP_SET_DATA, "/t");
    reply(ZK_SESSION_EXPIRED, 6);
    ck_assert_int_eq(violated(), NONE);
    succeeds(READER, OP_SET_DATA, "/t", 7);
    ck_assert_int_eq(violated(), RULE_ERRORS);
}

/* The close is acknowledged in run 0. In run 1, the absence of the other znode proves the end. */
TEST_LOOP(the_end_of_a_session_deletes_all_its_ephemerals, 0, 2)
{
    if (_i == 0) succeeds(OWNER, OP_CLOSE_SESSION, "", 6);
    if (_i == 1) reads("/t/f", ZK_NO_NODE, 6);
    history_session_end(&h, OWNER, HISTORY_CLOSED, 0);
    ck_assert_int_eq(violated(), NONE);
    reads("/t/e", ZK_OK, 6);
    ck_assert_int_eq(violated(), RULE_EPHEMERALS);
}

CASE("watches", setup, teardown)

/* The type 0 stands for no event. */
TEST(each_change_has_exactly_one_correct_event)
{
    static const struct {
        const char *watched, *changed;
        int32_t read, err, write, event;
    } changes[] = {
        {"/t/x", "/t/x", OP_EXISTS, ZK_NO_NODE, OP_CREATE, EVENT_CREATED},
        {"/t/x", "/t/x", OP_GET_DATA, ZK_NO_NODE, OP_CREATE, 0},
        {"/t/p", "/t/p", OP_EXISTS, ZK_OK, OP_SET_DATA, EVENT_DATA_CHANGED},
        {"/t/p", "/t/p", OP_EXISTS, ZK_OK, OP_DELETE, EVENT_DELETED},
        {"/t/p", "/t/p", OP_EXISTS, ZK_OK, OP_CHECK, 0},
        {"/t", "/t/x", OP_EXISTS, ZK_OK, OP_CREATE, 0},
        {"/t", "/t/x", OP_GET_CHILDREN, ZK_OK, OP_CREATE, EVENT_CHILDREN_CHANGED},
        {"/t", "/t/p", OP_GET_CHILDREN, ZK_OK, OP_DELETE, EVENT_CHILDREN_CHANGED},
        {"/t", "/t/p", OP_GET_CHILDREN, ZK_OK, OP_SET_DATA, 0},
        {"/t/p", "/t/p", OP_GET_CHILDREN, ZK_OK, OP_DELETE, EVENT_DELETED},
        {"/t/e", "", OP_EXISTS, ZK_OK, OP_CLOSE_SESSION, EVENT_DELETED},
        {"/t", "", OP_GET_CHILDREN, ZK_OK, OP_CLOSE_SESSION, EVENT_CHILDREN_CHANGED},
    };
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        for (int32_t type = 0; type <= EVENT_CHILDREN_CHANGED; type++) {
            watches(changes[i].read, changes[i].watched, changes[i].err);
            succeeds(OWNER, changes[i].write, changes[i].changed, 6);
            history_session_end(&h, OWNER, HISTORY_CLOSED, 0);
            if (type) event(type, changes[i].watched, 6);
            succeeds(READER, OP_SYNC, "/t", 6);
            ck_assert_msg((violated() == NONE) == (type == changes[i].event), "change %zu, event %d", i, type);
            teardown();
            setup();
        }
    }
}

TEST_LOOP(an_expiry_triggers_a_watch, 0, 2)
{
    watches(OP_EXISTS, "/t/e", ZK_OK);
    history_session_end(&h, OWNER, HISTORY_ABANDONED, 0);
    if (_i) event(EVENT_DELETED, "/t/e", -1);
    reads("/t/f", ZK_NO_NODE, 9);
    ck_assert_int_eq(violated(), _i ? NONE : RULE_WATCH_BEFORE_READ);
}

TEST(a_later_write_is_no_cause)
{
    watches(OP_EXISTS, "/t/p", ZK_OK);
    event(EVENT_DATA_CHANGED, "/t/p", -1);
    succeeds(OWNER, OP_SET_DATA, "/t/p", 6);
    ck_assert_int_eq(violated(), RULE_WATCH_NEEDS_CHANGE);
}

TEST_LOOP(an_event_has_the_zxid_of_the_first_change, 5, 8)
{
    watches(OP_EXISTS, "/t/p", ZK_OK);
    succeeds(OWNER, OP_SET_DATA, "/t/p", 6);
    succeeds(OWNER, OP_SET_DATA, "/t/p", 7);
    event(EVENT_DATA_CHANGED, "/t/p", _i);
    ck_assert_int_eq(violated(), _i == 6 ? NONE : RULE_WATCH_NEEDS_CHANGE);
}

TEST_LOOP(only_set_watches_reports_a_new_znode_as_changed, 0, 2)
{
    watches(OP_EXISTS, "/t/p", ZK_OK);
    succeeds(OWNER, OP_DELETE, "/t/p", 6);
    succeeds(OWNER, OP_CREATE, "/t/p", 7);
    if (_i) history_session_connected(&h, READER, READER_ID);
    event(EVENT_DATA_CHANGED, "/t/p", -1);
    ck_assert_int_eq(violated(), _i ? NONE : RULE_WATCH_NEEDS_CHANGE);
}

TEST_LOOP(only_set_watches_reports_a_deletion_twice, 0, 2)
{
    watches(OP_EXISTS, "/t/p", ZK_OK);
    watches(OP_GET_CHILDREN, "/t/p", ZK_OK);
    succeeds(OWNER, OP_DELETE, "/t/p", 6);
    if (_i) history_session_connected(&h, READER, READER_ID);
    for (int k = 0; k <= _i; k++) event(EVENT_DELETED, "/t/p", -1);
    ck_assert_int_eq(violated(), NONE);
    event(EVENT_DELETED, "/t/p", -1);
    ck_assert_int_eq(violated(), RULE_WATCH_ONCE);
}

UNIT("fields of a history")
