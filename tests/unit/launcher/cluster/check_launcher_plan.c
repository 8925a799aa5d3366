/* Tests of the plan of a cluster. The configurations in its folder are given as data. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/plan/plan.h"
#include "tests/lib/golden.h"
#include "tests/lib/unit.h"

static struct cluster c;
static struct plan p;
static struct failure f;

static void set_up(void)
{
    c = (struct cluster){.dir = xstrdup("/zoo"), .name = xstrdup("zoo"), .call = xstrdup("pseudo-cluster")};
    p = (struct plan){.site = {.client_host = xstrdup("")}};
    f = failure_new();
}

static void tear_down(void)
{
    plan_free(&p);
    cluster_free(&c);
    failure_clear(&f);
}

/* Adds a configuration to the folder. The ports are base + id, + 100 and + 200. */
static void put_conf(struct member *in, const char *dir, int id, bool ours, int base)
{
    in[id] = (struct member){.id = id,
                             .ours = ours,
                             .cfg = xasprintf("%s/zoo%d.cfg", dir, id),
                             .data_dir = xasprintf("data/zoo%d", id),
                             .log_dir = xasprintf("data/zoo%d", id),
                             .log = xasprintf("logs/zoo%d.log", id),
                             .client_host = xstrdup(""),
                             .quorum_host = xstrdup("127.0.0.1"),
                             .client_port = (uint16_t)(base + id),
                             .quorum_port = (uint16_t)(base + 100 + id),
                             .election_port = (uint16_t)(base + 200 + id),
                             .tick_ms = 500,
                             .init_limit = 7,
                             .sync_limit = 3};
}

static void put_confs(int n, bool ours)
{
    for (int id = 1; id <= n; id++) put_conf(p.site.own, OWN_CONFS, id, ours, 5000);
    p.site.listed = (size_t)n;
}

/* Compares the plan with the expected text, one line for each server, file and setting. */
static void ck_plan(const char *name)
{
    struct plan_outline outline = plan_outline_new(&p, &c);
    json_t *plan = plan_outline_json(&outline), *rows, *row, *value;
    struct bytes b = {0};
    const char *key, *cell;
    size_t i;
    json_object_foreach(plan, key, rows)
    {
        json_array_foreach(rows, i, row)
        {
            bytes_printf(&b, "%s:", key);
            json_object_foreach(row, cell, value)
            {
                char *text = json_dumps(value, JSON_ENCODE_ANY);
                bytes_printf(&b, " %s=%s", cell, text);
                free(text);
            }
            bytes_u8(&b, '\n');
        }
    }
    bytes_u8(&b, 0);
    ck_golden(name, (char *)b.data);
    bytes_free(&b);
    json_decref(plan);
    plan_outline_free(&outline);
}

static void plans(size_t n)
{
    ck_assert_msg(plan_members(&p, &c, n, &f), "%s", f.text);
    ck_assert_uint_eq(c.n, n);
}

CASE("all", set_up, tear_down)

TEST(an_empty_folder)
{
    c.topology.observers = 1;
    topology_drop_requirements(&c.topology);
    plans(4);
    ck_plan("an empty folder");
    ck_assert(!c.members[0].exact_ports);
}

TEST(fixed_ports)
{
    c.fixed = true;
    plans(2);
    ck_assert_uint_eq(c.members[1].client_port, 2183);
    ck_assert_uint_eq(c.members[1].quorum_port, 2667);
    ck_assert_uint_eq(c.members[1].election_port, 3667);
    ck_assert(c.members[1].exact_ports && c.members[1].ports == PLAN_PORTS_SCHEME);
}

TEST(a_standalone_server)
{
    c.topology.port_base = 7000;
    plans(1);
    ck_plan("a standalone server");
    ck_assert(c.members[0].standalone);
}

/* The ports of the previous start are used again only for the same number of servers. */
TEST(the_previous_start)
{
    put_confs(3, true);
    plans(3);
    ck_assert_uint_eq(c.members[2].client_port, 5003);
    ck_assert(!c.members[2].exact_ports && c.members[2].ports == PLAN_PORTS_FORMER);
    ck_assert_int_eq(c.members[2].tick_ms, 2000); /* settings come from the options */
    for (size_t i = 0; i < c.n; i++) member_free(&c.members[i]);
    free(c.members);
    plans(2);
    ck_plan("fewer servers than before");
    ck_assert(plan_drops_conf(&p, &c, 3));
    ck_assert_uint_eq(c.members[0].client_port, 0);
}

TEST(the_users_configurations)
{
    put_confs(3, false);
    plans(3);
    ck_plan("the user's configurations");
    ck_assert_uint_eq(c.members[0].tick_ms, 500);
}

TEST(options_go_into_copies)
{
    put_confs(3, false);
    c.topology = (struct topology){.said = true, .tick_ms = 200, .observers = 1, .port_base = 7000};
    topology_drop_requirements(&c.topology);
    plans(4);
    ck_plan("options go into copies");
    ck_assert_int_eq(c.members[3].sync_limit, 3);
}

TEST(another_number_than_the_user_has_configured)
{
    put_confs(3, false);
    plans(5);
    ck_assert_str_eq(c.members[0].cfg, "run/confs/zoo1.cfg");
    ck_assert_uint_eq(c.members[0].client_port, 2182);
}

TEST(a_broken_configuration_is_not_replaced)
{
    put_confs(1, false);
    p.site.own[1].problem = xstrdup("confs/zoo1.cfg:3: broken");
    ck_assert(!plan_members(&p, &c, 3, &f));
    ck_assert_str_eq(f.text, p.site.own[1].problem);
}

static void list_members(int n, const int *ids)
{
    struct topology *t = &c.topology;
    t->members = xcalloc((size_t)n, sizeof *t->members);
    for (int i = 0; i < n; i++) t->members[t->n_members++] = (struct member){.id = ids[i], .weight = 1};
}

/* After `add` and `remove`, the topology contains the members, and a removal may be incomplete. */
TEST(members_that_have_changed)
{
    put_confs(4, true);
    list_members(3, (int[]){1, 3, 9});
    c.topology.members[2].observer = true;
    c.topology.has_leaving = true;
    c.topology.leaving = 4;
    plans(3);
    ck_plan("members that have changed");
    ck_assert_int_eq(c.members[1].tick_ms, 500);
    ck_assert(!c.topology.has_leaving);
}

TEST(a_newcomer)
{
    put_confs(3, false);
    plans(3);
    ck_assert(plan_newcomer(&p, &c, &(struct member){.weight = 1}, &f));
    ck_assert_uint_eq(p.first, 3);
    ck_assert_int_eq(c.members[3].id, 4);
    ck_assert_int_eq(c.members[3].tick_ms, 500);
    ck_assert_uint_eq(c.members[3].client_port, 0);
    plan_lists(&p, &c);
    ck_plan("a newcomer");
    ck_assert_str_eq(c.members[0].own, "confs/zoo1.cfg");
    c.members[3].id = MEMBERS_MOST;
    ck_assert(!plan_newcomer(&p, &c, &(struct member){.weight = 1}, &f));
}

TEST(options_or_the_previous_ones)
{
    static const struct {
        size_t voters, configured, users, members;
        long observers, former_observers;
        bool said, engine;
        size_t n;
    } rows[] = {
        {.n = 3},
        {.voters = 5, .n = 5},
        {.configured = 5, .n = 5},
        {.configured = 5, .former_observers = 2, .n = 5},
        {.configured = 5, .former_observers = 2, .said = true, .n = 3},
        {.voters = 2, .configured = 5, .former_observers = 2, .n = 4},
        {.voters = 1, .configured = 5, .former_observers = 2, .n = 1},
        {.configured = 3, .said = true, .observers = 1, .n = 4},
        {.users = 3, .members = 4, .n = 4},
        {.voters = 4, .users = 3, .members = 4, .n = 4},
        {.voters = 3, .users = 3, .members = 4, .n = 3},
        {.users = 3, .members = 4, .engine = true, .n = 3},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        c.topology = (struct topology){.said = rows[i].said, .observers = rows[i].observers};
        struct topology former = {.observers = rows[i].former_observers, .n_members = rows[i].members};
        former.members = xcalloc(rows[i].members + 1, sizeof *former.members);
        struct plan_request request = {rows[i].voters, rows[i].engine, rows[i].users, rows[i].configured, 0, ""};
        size_t n = 0;
        ck_assert(plan_options(&c, &former, &request, &n, &f));
        ck_assert_msg(n == rows[i].n, "row %zu: %zu", i, n);
        topology_free(&c.topology);
    }
}

UNIT("plan")
