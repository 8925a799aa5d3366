/* Tests of checking recorded client histories: a valid one has no violations, and for each rule a violation is
 * found. */
#include <stdio.h>

#include "base/xalloc.h"
#include "launcher/tools/torture/verdict/verdict.h"
#include "tests/lib/unit.h"

static struct client_history h;
static struct verdict v;
static size_t a, b; /* sessions */

static int64_t at(int counter)
{
    return zxid_make(1, counter);
}

/* --- creating histories --- */

static size_t ask(size_t session, int32_t type, const char *path, const char *value)
{
    size_t op = history_op_add(&h, session, false, 0);
    history_part_add(&h, op, type, path, value);
    return op;
}

static size_t answer(size_t op, int32_t err, int64_t zxid)
{
    history_answer(&h, op,
                   err == ZK_CONNECTION_LOSS ? HISTORY_UNKNOWN
                   : err                     ? HISTORY_FAILED
                                             : HISTORY_OK,
                   err, zxid, 0);
    return op;
}

static size_t lose(size_t op)
{
    return answer(op, ZK_CONNECTION_LOSS, 0);
}

static struct zk_stat stat_of(int born, int written, int version, int64_t owner)
{
    return (struct zk_stat){
        .czxid = at(born), .mzxid = at(written), .pzxid = at(born), .version = version, .ephemeral_owner = owner};
}

static struct history_part *part_of(size_t op)
{
    return &h.ops[op].parts[0];
}

static void show(size_t op, struct zk_stat stat)
{
    part_of(op)->has_stat = true;
    part_of(op)->stat = stat;
}

static size_t made(size_t op, const char *path, int zxid)
{
    struct history_part *p = part_of(op);
    bool ephemeral = p->mode == MODE_EPHEMERAL || p->mode == MODE_EPHEMERAL_SEQUENTIAL;
    p->made = xstrdup(path);
    show(op, stat_of(zxid, zxid, 0, ephemeral ? h.sessions[h.ops[op].session].id : 0));
    return answer(op, 0, at(zxid));
}

static size_t create(size_t session, const char *path, const char *value, int zxid)
{
    return made(ask(session, OP_CREATE, path, value), path, zxid);
}

static size_t create_ephemeral(size_t session, const char *path, const char *value, int zxid)
{
    size_t op = ask(session, OP_CREATE, path, value);
    part_of(op)->mode = MODE_EPHEMERAL;
    return made(op, path, zxid);
}

static size_t create_sequential(size_t session, const char *value, const char *path, int zxid)
{
    size_t op = ask(session, OP_CREATE, path, value);
    *strchr(part_of(op)->path, '0') = '\0';
    part_of(op)->mode = MODE_PERSISTENT_SEQUENTIAL;
    return made(op, path, zxid);
}

static size_t set(size_t session, const char *path, const char *value, int born, int version, int zxid)
{
    size_t op = ask(session, OP_SET_DATA, path, value);
    show(op, stat_of(born, zxid, version, 0));
    return answer(op, 0, at(zxid));
}

static size_t remove_znode(size_t session, const char *path, int zxid)
{
    return answer(ask(session, OP_DELETE, path, NULL), 0, at(zxid));
}

static size_t get(size_t session, const char *path, const char *value, struct zk_stat stat, int zxid)
{
    size_t op = ask(session, OP_GET_DATA, path, value);
    show(op, stat);
    return answer(op, 0, at(zxid));
}

static size_t get_nothing(size_t session, const char *path, int zxid)
{
    return answer(ask(session, OP_EXISTS, path, NULL), ZK_NO_NODE, at(zxid));
}

/* Adds the acknowledged creates and deletes of the znode's children to its Stat. */
static struct zk_stat with_children(const char *path, struct zk_stat stat)
{
    for (const struct history_op *o = h.ops; o < h.ops + h.n_ops; o++) {
        for (const struct history_part *p = o->parts; o->outcome == HISTORY_OK && p < o->parts + o->n_parts; p++) {
            size_t len = (size_t)(strrchr(p->path, '/') - p->path);
            bool is_child = len == strlen(path) && strncmp(p->path, path, len) == 0;
            if (!is_child || (p->type != OP_CREATE && p->type != OP_DELETE)) continue;
            stat.num_children += p->type == OP_CREATE ? 1 : -1;
            stat.cversion++;
            stat.pzxid = o->zxid;
        }
    }
    return stat;
}

static size_t list(size_t session, const char *path, int born, const char *name, int zxid)
{
    size_t op = ask(session, OP_GET_CHILDREN2, path, NULL);
    struct history_part *p = part_of(op);
    show(op, with_children(path, stat_of(born, born, 0, 0)));
    p->names = xcalloc(1, sizeof *p->names);
    if (name) p->names[p->n_names++] = xstrdup(name);
    return answer(op, 0, at(zxid));
}

static size_t watch(size_t op)
{
    history_watch_add(&h, op);
    return h.n_watches - 1;
}

static void fire(size_t w)
{
    h.watches[w].fired = history_tick(&h);
    h.watches[w].event = h.watches[w].kind == HISTORY_WATCH_EXIST ? EVENT_CREATED : EVENT_DATA_CHANGED;
}

static void trees(void)
{
    history_trees_begin(&h, (int[]){1, 2}, 2);
}

static void znode_on(int tree, const char *path, const char *value, struct zk_stat stat)
{
    stat = with_children(path, stat);
    history_znode_add(&h.trees[tree], path, slice_str(value), &stat);
}

static void znode(const char *path, const char *value, struct zk_stat stat)
{
    znode_on(0, path, value, stat);
    znode_on(1, path, value, stat);
}

/* Sets the trees to the result of the operations with which every history begins. */
static void frame_trees(void)
{
    trees();
    znode("/t", "root", stat_of(1, 1, 0, 0));
    znode("/t/q", "queue", stat_of(2, 2, 0, 0));
    znode("/t/r", "first", stat_of(3, 3, 0, 0));
}

/* --- checking --- */

static void set_up(void)
{
    client_history_init(&h, "/t", 0);
    v = (struct verdict){0};
    a = history_session_add(&h, 1);
    b = history_session_add(&h, 2);
    history_session_connected(&h, a, 0xa);
    history_session_connected(&h, b, 0xb);
    create(a, "/t", "root", 1);
    create(a, "/t/q", "queue", 2);
    create(a, "/t/r", "first", 3);
}

static void tear_down(void)
{
    verdict_free(&v);
    client_history_free(&h);
}

static void judge(void)
{
    history_trees_end(&h);
    verdict_free(&v);
    verdict_give(&v, &h);
}

static void expect_clean(void)
{
    judge();
    ck_assert_msg(v.count == 0, "%s: %s", v.kept ? rule_name(v.list[0].rule) : "-", v.kept ? v.list[0].text : "-");
}

/* A violation of this rule must be found, and the printed text must contain its name. */
static void expect(enum rule rule)
{
    judge();
    bool found = false;
    for (size_t i = 0; i < v.kept; i++) found |= v.list[i].rule == rule;
    ck_assert_msg(found, "'%s' was not found out; %zu were, the first: %s", rule_name(rule), v.count,
                  v.kept ? rule_name(v.list[0].rule) : "-");
    struct bytes text = {0};
    verdict_put(&text, &v, &h);
    bytes_u8(&text, 0);
    ck_assert_ptr_nonnull(strstr((char *)text.data, rule_name(rule)));
    bytes_free(&text);
}

/* --- valid histories --- */

CASE("verdict", set_up, tear_down)

TEST(what_keeps_the_rules_is_clean)
{
    size_t w = watch(get(b, "/t/r", "first", stat_of(3, 3, 0, 0), 3));
    set(a, "/t/r", "second", 3, 1, 4);
    fire(w);
    get(b, "/t/r", "second", stat_of(3, 4, 1, 0), 4);
    create_sequential(a, "q1", "/t/q/s-0000000000", 5);
    list(a, "/t/q", 2, "s-0000000000", 5);
    create_sequential(b, "q2", "/t/q/s-0000000001", 6);
    create_ephemeral(a, "/t/e", "here", 7);
    create(b, "/t/n", "gone", 8);
    remove_znode(a, "/t/n", 9);
    get_nothing(b, "/t/n", 9);
    answer(ask(b, OP_SYNC, "/t", NULL), 0, at(9));
    trees();
    znode("/t", "root", stat_of(1, 1, 0, 0));
    znode("/t/q", "queue", stat_of(2, 2, 0, 0));
    znode("/t/r", "second", stat_of(3, 4, 1, 0));
    znode("/t/q/s-0000000000", "q1", stat_of(5, 5, 0, 0));
    znode("/t/q/s-0000000001", "q2", stat_of(6, 6, 0, 0));
    znode("/t/e", "here", stat_of(7, 7, 0, 0xa));
    expect_clean();
    ck_assert_uint_eq(v.watches, 1);
    ck_assert_uint_eq(v.writes, 9);
}

TEST(what_was_never_answered_may_have_happened_or_not)
{
    lose(ask(a, OP_SET_DATA, "/t/r", "perhaps"));
    lose(ask(a, OP_CREATE, "/t/n", "maybe"));
    frame_trees();
    expect_clean();
    trees();
    znode("/t", "root", stat_of(1, 1, 0, 0));
    znode("/t/q", "queue", stat_of(2, 2, 0, 0));
    znode("/t/r", "perhaps", stat_of(3, 9, 1, 0));
    znode("/t/n", "maybe", stat_of(10, 10, 0, 0));
    for (size_t i = 0; i < h.n_trees; i++) {
        struct zk_stat *root = &h.trees[i].znodes[0].stat;
        root->pzxid = at(10);
        root->cversion = root->num_children = 3;
    }
    expect_clean();
}

TEST(a_client_library_may_lack_the_zxids_of_replies)
{
    create(a, "/t/n", "here", 4);
    remove_znode(b, "/t/n", 5);
    create(a, "/t/n", "again", 6);
    frame_trees();
    znode("/t/n", "again", stat_of(6, 6, 0, 0));
    for (size_t i = 0; i < h.n_ops; i++) h.ops[i].zxid = 0;
    expect_clean();
}

TEST(an_unanswered_delete_explains_an_absence)
{
    create(a, "/t/n", "here", 4);
    lose(ask(a, OP_DELETE, "/t/n", NULL));
    frame_trees();
    expect_clean();
}

TEST(a_multi_may_delete_what_it_has_created)
{
    size_t op = history_op_add(&h, a, true, 0);
    history_part_add(&h, op, OP_CREATE, "/t/n", "short");
    history_part_add(&h, op, OP_DELETE, "/t/n", NULL);
    made(op, "/t/n", 4);
    get_nothing(b, "/t/n", 4);
    frame_trees();
    expect_clean();
}

TEST_LOOP(only_a_write_of_an_earlier_connection_may_be_overtaken, 0, 2)
{
    size_t first = ask(a, OP_CREATE, "/t/x", "one"), second = ask(a, OP_CREATE, "/t/y", "two");
    lose(first);
    if (_i) history_session_connected(&h, a, 0xa);
    made(second, "/t/y", 4);
    get(b, "/t/x", "one", stat_of(5, 5, 0, 0), 5);
    if (_i)
        expect_clean();
    else
        expect(RULE_SEND_ORDER);
}

TEST(a_child_watch_fires_when_its_znode_is_deleted)
{
    size_t w = watch(list(a, "/t/q", 2, NULL, 3));
    fire(w);
    h.watches[w].event = EVENT_DELETED;
    expect(RULE_WATCH_NEEDS_CHANGE);
    remove_znode(b, "/t/q", 4);
    h.watches[w].fired = history_tick(&h);
    expect_clean();
}

TEST(an_ephemeral_may_go_with_its_session)
{
    create_ephemeral(a, "/t/e", "here", 4);
    history_session_end(&h, a, HISTORY_EXPIRED, 0);
    get_nothing(b, "/t/e", 5);
    frame_trees();
    expect_clean();
}

TEST(an_ephemeral_may_go_though_its_create_was_not_answered)
{
    size_t op = ask(a, OP_CREATE, "/t/e", "here");
    part_of(op)->mode = MODE_EPHEMERAL;
    lose(op);
    size_t written = ask(a, OP_SET_DATA, "/t/e", "again");
    show(written, stat_of(4, 5, 1, 0xa));
    answer(written, 0, at(5));
    lose(ask(a, OP_SET_DATA, "/t/e", "and again"));
    get(b, "/t/e", "and again", stat_of(4, 6, 2, 0xa), 6);
    get_nothing(b, "/t/e", 7);
    expect(RULE_EPHEMERALS);
    history_session_end(&h, a, HISTORY_EXPIRED, 0);
    expect_clean();
}

TEST(an_unanswered_create_may_have_made_an_ephemeral)
{
    size_t op = ask(a, OP_CREATE, "/t/e", "lost");
    part_of(op)->mode = MODE_EPHEMERAL;
    lose(op);
    size_t both = history_op_add(&h, a, true, 0);
    history_part_add(&h, both, OP_SET_DATA, "/t/r", "seen");
    history_part_add(&h, both, OP_SET_DATA, "/t/e", "not seen");
    lose(both);
    get(b, "/t/r", "seen", stat_of(3, 5, 1, 0), 5);
    get_nothing(b, "/t/e", 6);
    expect_clean();
}

TEST(a_sequential_create_may_meet_a_znode_with_its_number)
{
    create(a, "/t/q/s-0000000001", "by hand", 4);
    size_t op = ask(a, OP_CREATE, "/t/q/s-", "by the server");
    part_of(op)->mode = MODE_PERSISTENT_SEQUENTIAL;
    answer(op, ZK_NODE_EXISTS, at(5));
    expect_clean();
}

TEST(a_sequential_znode_whose_create_was_not_answered)
{
    size_t op = ask(a, OP_CREATE, "/t/q/s-", "lost");
    part_of(op)->mode = MODE_PERSISTENT_SEQUENTIAL;
    lose(op);
    size_t seen = ask(b, OP_EXISTS, "/t/q/s-0000000000", NULL);
    show(seen, stat_of(4, 4, 0, 0));
    answer(seen, 0, at(4));
    answer(ask(b, OP_CREATE, "/t/q/s-0000000000", "mine"), ZK_NODE_EXISTS, at(5));
    remove_znode(a, "/t/q/s-0000000000", 6);
    trees();
    znode("/t", "root", stat_of(1, 1, 0, 0));
    znode("/t/q", "queue", (struct zk_stat){.czxid = at(2), .mzxid = at(2), .cversion = 1, .num_children = 1});
    znode("/t/r", "first", stat_of(3, 3, 0, 0));
    expect_clean();
    seen = ask(b, OP_EXISTS, "/t/q/t-0000000000", NULL);
    show(seen, stat_of(4, 4, 0, 0));
    answer(seen, 0, at(6));
    expect(RULE_READ_WAS_WRITTEN);
}

TEST(a_new_parent_numbers_its_children_from_0)
{
    create_sequential(a, "q1", "/t/q/s-0000000000", 4);
    remove_znode(a, "/t/q/s-0000000000", 5);
    remove_znode(a, "/t/q", 6);
    create(a, "/t/q", "new queue", 7);
    create_sequential(a, "q2", "/t/q/t-0000000000", 8);
    expect_clean();
    create_sequential(a, "q3", "/t/q/u-0000000000", 9);
    expect(RULE_SEQUENTIAL_NUMBERS);
}

/* --- one invalid history for each rule --- */

TEST(a_lost_create)
{
    create(a, "/t/n", "here", 4);
    frame_trees();
    expect(RULE_NOTHING_LOST);
}

TEST(a_lost_set)
{
    set(a, "/t/r", "second", 3, 1, 4);
    frame_trees(); /* with the first value */
    expect(RULE_NOTHING_LOST);
}

TEST(a_delete_that_came_back)
{
    create(a, "/t/n", "here", 4);
    remove_znode(b, "/t/n", 5);
    frame_trees();
    znode("/t/n", "here", stat_of(4, 4, 0, 0));
    expect(RULE_DELETED_STAYS_AWAY);
}

TEST(a_lost_part_of_a_multi)
{
    size_t op = history_op_add(&h, a, true, 0);
    history_part_add(&h, op, OP_SET_DATA, "/t/r", "both");
    history_part_add(&h, op, OP_CREATE, "/t/n", "or none");
    lose(op);
    get(b, "/t/r", "both", stat_of(3, 4, 1, 0), 4);
    trees();
    znode("/t", "root", stat_of(1, 1, 0, 0));
    znode("/t/q", "queue", stat_of(2, 2, 0, 0));
    znode("/t/r", "both", stat_of(3, 4, 1, 0));
    expect(RULE_NOTHING_LOST);
}

TEST(a_stale_read_within_its_zxid)
{
    set(a, "/t/r", "second", 3, 1, 4);
    get(b, "/t/r", "first", stat_of(3, 3, 0, 0), 4);
    expect(RULE_NOTHING_LOST);
}

TEST(one_create_done_twice)
{
    create_sequential(a, "q1", "/t/q/s-0000000000", 4);
    frame_trees();
    znode("/t/q/s-0000000000", "q1", stat_of(4, 4, 0, 0));
    znode("/t/q/s-0000000001", "q1", stat_of(5, 5, 0, 0));
    expect(RULE_DONE_ONCE);
}

TEST(one_set_done_twice)
{
    lose(ask(a, OP_SET_DATA, "/t/r", "again"));
    get(b, "/t/r", "again", stat_of(3, 4, 1, 0), 4);
    get(b, "/t/r", "again", stat_of(3, 5, 2, 0), 5);
    expect(RULE_DONE_ONCE);
}

TEST(a_create_that_finds_itself)
{
    answer(ask(a, OP_CREATE, "/t/n", "here"), ZK_NODE_EXISTS, at(4));
    expect(RULE_DONE_ONCE);
}

TEST(one_create_deleted_twice)
{
    create(a, "/t/n", "here", 4);
    size_t one = ask(a, OP_DELETE, "/t/n", NULL), two = ask(b, OP_DELETE, "/t/n", NULL);
    answer(one, 0, at(5));
    answer(two, 0, at(6));
    frame_trees();
    expect(RULE_DONE_ONCE);
}

TEST(sequential_numbers_that_repeat)
{
    create_sequential(a, "q1", "/t/q/s-0000000007", 4);
    create_sequential(a, "q2", "/t/q/s-0000000006", 5);
    expect(RULE_SEQUENTIAL_NUMBERS);
}

TEST(two_writes_with_one_zxid)
{
    create(a, "/t/n", "one", 4);
    size_t op = ask(b, OP_CREATE, "/t/m", "two");
    h.ops[op].begun = h.ops[op - 1].begun; /* sent at the same time */
    made(op, "/t/m", 4);
    expect(RULE_OWN_ZXID);
}

TEST(a_session_that_goes_back)
{
    get(a, "/t/r", "first", stat_of(3, 3, 0, 0), 9);
    get(a, "/t/r", "first", stat_of(3, 3, 0, 0), 8);
    expect(RULE_SESSION_TIME);
}

TEST(a_session_that_does_not_see_its_own_write)
{
    set(a, "/t/r", "second", 3, 1, 4);
    get(a, "/t/r", "first", stat_of(3, 3, 0, 0), 3);
    expect(RULE_OWN_WRITES);
}

TEST(a_write_answered_before_it_is_there)
{
    size_t op = ask(a, OP_SET_DATA, "/t/r", "second");
    show(op, stat_of(3, 5, 1, 0));
    answer(op, 0, at(4));
    expect(RULE_OWN_WRITES);
}

TEST(replies_out_of_order)
{
    size_t one = ask(a, OP_SYNC, "/t", NULL), two = ask(a, OP_SYNC, "/t", NULL);
    answer(two, 0, at(3));
    answer(one, 0, at(3));
    expect(RULE_REPLY_ORDER);
}

TEST(a_write_before_its_time)
{
    get(b, "/t/r", "first", stat_of(3, 3, 0, 0), 9);
    create(a, "/t/n", "here", 8);
    expect(RULE_REAL_TIME_ORDER);
}

TEST(a_sync_that_lags)
{
    set(a, "/t/r", "second", 3, 1, 4);
    answer(ask(b, OP_SYNC, "/t", NULL), 0, at(3));
    expect(RULE_SYNC_CATCHES_UP);
}

TEST(only_the_leader_of_apache_may_answer_a_sync_early)
{
    set(a, "/t/r", "second", 3, 1, 4);
    size_t sync = answer(ask(b, OP_SYNC, "/t", NULL), 0, at(3));
    h.ops[sync].server = 2;
    history_leader_add(&h, (struct history_leader){1, 2});
    expect(RULE_SYNC_CATCHES_UP);

    h.apache_servers = HISTORY_ALL_SERVERS;
    expect_clean();
    ck_assert_uint_eq(v.early_syncs, 1);

    h.ops[sync].server = 1;
    expect(RULE_SYNC_CATCHES_UP);
}

TEST(a_sync_of_a_replaced_leader)
{
    set(a, "/t/r", "second", 3, 1, 4);
    h.ops[h.n_ops - 1].zxid = zxid_make(2, 1); /* from the next leader */
    answer(ask(b, OP_SYNC, "/t", NULL), 0, at(4));
    expect(RULE_SYNC_CATCHES_UP); /* the server cannot have been connected to an old leader */
    history_fault_add(&h, "pause", "zoo1", true, 0);
    expect_clean();
    ck_assert_uint_eq(v.deposed_syncs, 1);
}

TEST(a_value_nobody_wrote)
{
    get(a, "/t/r", "invented", stat_of(3, 3, 0, 0), 3);
    expect(RULE_READ_WAS_WRITTEN);
}

TEST(a_value_of_another_znode)
{
    get(a, "/t/r", "queue", stat_of(3, 3, 0, 0), 3);
    expect(RULE_READ_WAS_WRITTEN);
}

TEST(a_znode_nobody_created)
{
    list(a, "/t/q", 2, "stranger", 3);
    expect(RULE_READ_WAS_WRITTEN);
}

TEST(a_value_that_was_refused)
{
    answer(ask(a, OP_SET_DATA, "/t/r", "no"), ZK_BAD_VERSION, at(4));
    get(a, "/t/r", "no", stat_of(3, 5, 1, 0), 5);
    expect(RULE_REFUSED_HAS_NO_EFFECT);
}

TEST(a_state_of_the_future)
{
    set(a, "/t/r", "second", 3, 1, 5);
    get(b, "/t/r", "second", stat_of(3, 5, 1, 0), 4);
    expect(RULE_READ_AT_ZXID);
}

TEST(a_list_that_lacks_a_child)
{
    create_sequential(a, "q1", "/t/q/s-0000000000", 4);
    list(b, "/t/q", 2, NULL, 4);
    expect(RULE_NOTHING_LOST);
}

TEST(a_list_with_a_dead_child)
{
    create_sequential(a, "q1", "/t/q/s-0000000000", 4);
    remove_znode(a, "/t/q/s-0000000000", 5);
    list(b, "/t/q", 2, "s-0000000000", 5);
    expect(RULE_DELETED_STAYS_AWAY);
}

TEST(a_version_that_skips)
{
    set(a, "/t/r", "second", 3, 2, 4);
    expect(RULE_VERSIONS);
}

TEST(an_error_that_cannot_be)
{
    answer(ask(a, OP_GET_DATA, "/t/r", NULL), ZK_NOT_EMPTY, at(4));
    expect(RULE_ERRORS);
}

TEST(a_write_that_finds_nothing)
{
    answer(ask(a, OP_SET_DATA, "/t/r", "second"), ZK_NO_NODE, at(4));
    expect(RULE_NOTHING_LOST);
}

/* A read of /t/q proves that the unanswered multi has written /t/r, but does not show the owner of /t/r. In run 0,
 * nobody has deleted the persistent /t/r, so the ephemeral create cannot explain its absence. */
TEST_LOOP(a_recreated_znode_can_have_another_owner, 0, 2)
{
    if (_i == 1) remove_znode(a, "/t/r", 4);
    size_t again = ask(a, OP_CREATE, "/t/r", "again");
    part_of(again)->mode = MODE_EPHEMERAL;
    lose(again);
    size_t both = history_op_add(&h, a, true, 0);
    history_part_add(&h, both, OP_SET_DATA, "/t/r", "one");
    history_part_add(&h, both, OP_SET_DATA, "/t/q", "two");
    lose(both);
    history_session_end(&h, a, HISTORY_EXPIRED, 0);

    get(b, "/t/q", "two", stat_of(2, 6, 1, 0), 7);
    get_nothing(b, "/t/r", 7);
    if (_i == 1)
        expect_clean();
    else
        expect(RULE_NOTHING_LOST);
}

TEST(an_ephemeral_that_is_gone_too_soon)
{
    create_ephemeral(a, "/t/e", "here", 4);
    get_nothing(b, "/t/e", 5);
    expect(RULE_EPHEMERALS);
}

TEST(an_ephemeral_that_goes_before_its_session_does)
{
    create_ephemeral(a, "/t/e", "here", 4);
    get_nothing(b, "/t/e", 5);
    get(a, "/t/r", "first", stat_of(3, 3, 0, 0), 6); /* it existed then */
    history_session_end(&h, a, HISTORY_EXPIRED, 0);
    expect(RULE_EPHEMERALS);
}

TEST(an_ephemeral_that_stays)
{
    create_ephemeral(a, "/t/e", "here", 4);
    history_session_end(&h, a, HISTORY_CLOSED, 0);
    frame_trees();
    znode("/t/e", "here", stat_of(4, 4, 0, 0xa));
    expect(RULE_EPHEMERALS);
}

TEST(an_ephemeral_of_another)
{
    create_ephemeral(a, "/t/e", "here", 4);
    frame_trees();
    znode("/t/e", "here", stat_of(4, 4, 0, 0xb));
    expect(RULE_EPHEMERALS);
}

TEST(a_watch_that_is_silent)
{
    watch(get(b, "/t/r", "first", stat_of(3, 3, 0, 0), 3));
    set(a, "/t/r", "second", 3, 1, 4);
    get(b, "/t/r", "second", stat_of(3, 4, 1, 0), 4);
    expect(RULE_WATCH_BEFORE_READ);
}

TEST(a_watch_that_is_late)
{
    size_t w = watch(get(b, "/t/r", "first", stat_of(3, 3, 0, 0), 3));
    set(a, "/t/r", "second", 3, 1, 4);
    get(b, "/t/r", "second", stat_of(3, 4, 1, 0), 4);
    fire(w);
    expect(RULE_WATCH_BEFORE_READ);
}

TEST(a_child_watch_that_is_silent)
{
    watch(list(b, "/t/q", 2, NULL, 3));
    create_sequential(a, "q1", "/t/q/s-0000000000", 4);
    get(b, "/t/r", "first", stat_of(3, 3, 0, 0), 4);
    expect(RULE_WATCH_BEFORE_READ);
}

TEST(a_watch_may_miss_what_came_and_went_between_servers)
{
    watch(get_nothing(b, "/t/n", 3));
    create(a, "/t/n", "short", 4);
    remove_znode(a, "/t/n", 5);
    size_t session = b;
    get(b, "/t/r", "first", stat_of(3, 3, 0, 0), 5);
    expect(RULE_WATCH_BEFORE_READ); /* it was connected all the time */
    h.ops[h.n_ops - 1].ended += 10;
    h.clock += 5;
    history_session_connected(&h, session, 0xb);
    h.sessions[session].connected[1] = h.ops[h.n_ops - 1].ended - 1;
    expect_clean();
}

TEST(a_watch_may_miss_an_ephemeral_znode_whose_session_ended)
{
    watch(get_nothing(b, "/t/n", 3));
    create_ephemeral(a, "/t/n", "short", 4);
    size_t last_of_owner = get(a, "/t/r", "first", stat_of(3, 3, 0, 0), 4);
    history_session_connected(&h, b, 0xb);
    get(b, "/t/r", "first", stat_of(3, 3, 0, 0), 5);
    expect(RULE_WATCH_BEFORE_READ); /* The session of the owner has not ended. */

    history_session_end(&h, a, HISTORY_ABANDONED, 0);
    expect_clean();

    h.ops[last_of_owner].zxid = at(5); /* The session ended only after the reply. */
    expect(RULE_WATCH_BEFORE_READ);
}

/* A new parent begins its sequential numbers with 0 again, so a deleted path can return. */
TEST(an_unanswered_sequential_create_may_fire_a_watch)
{
    const char *path = "/t/q/s-0000000000";
    create(a, path, "plain", 4);
    remove_znode(a, path, 5);
    fire(watch(get_nothing(b, path, 5)));
    expect(RULE_WATCH_NEEDS_CHANGE);

    size_t op = ask(a, OP_CREATE, "/t/q/s-", "numbered");
    part_of(op)->mode = MODE_PERSISTENT_SEQUENTIAL;
    lose(op);
    expect_clean();
}

TEST(an_event_for_nothing)
{
    fire(watch(get(b, "/t/r", "first", stat_of(3, 3, 0, 0), 3)));
    expect(RULE_WATCH_NEEDS_CHANGE);
}

TEST(trees_that_differ)
{
    frame_trees();
    expect_clean();
    h.trees[1].znodes[2].stat.pzxid++;
    expect(RULE_SAME_TREE);
    h.trees[1].znodes[2].stat.pzxid--;
    expect_clean();
    znode_on(1, "/elsewhere", "x", stat_of(1, 1, 0, 0));
    expect(RULE_SAME_TREE);
}

TEST(frames_that_make_no_sense)
{
    h.sessions[a].complaint = xstrdup("replies out of order");
    expect(RULE_PROTOCOL);
}

UNIT("torture")
