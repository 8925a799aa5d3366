/* Tests of the model of the network: cut links, reachable servers, and their description. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "launcher/cluster/faults/common/injected.h"
#include "launcher/protocol/event_line.h"
#include "tests/lib/golden.h"
#include "tests/lib/unit.h"

static const int ids[MEMBERS_MOST] = {1, 2, 3, 4, 5, 6};
static struct injected all;
static struct links l;

/* Carries out a command for a server. Returns false if it has the fault already. */
static bool inject(size_t server, const char *line)
{
    char *why = NULL;
    json_t *request = verb_parse(line, &why);
    ck_assert_msg(request, "%s: %s", line, why);
    bool news = injected_request(&all, fault_find(field_string(request, "cmd")), server, request);
    injected_affect(&all, &l);
    json_decref(request);
    return news;
}

static bool part(const int *side)
{
    bool news = false;
    for (size_t i = 0; i < l.n; i++) {
        uint64_t others = links_beyond(side, l.n, i);
        json_t *request = json_pack("{s:I}", "parted", (json_int_t)others);
        if (others) news |= injected_request(&all, fault_find("partition"), i, request);
        json_decref(request);
    }
    injected_affect(&all, &l);
    return news;
}

static void heal(size_t server)
{
    injected_heal(&all, server, "");
    injected_affect(&all, &l);
    ck_assert(!injected_any(&all, server));
}

/* The description must have this name; NULL means that there must be none. */
static void told(const char *name)
{
    struct bytes b = {0};
    json_t *report = injected_report(&all, &l, ids), *fault;
    size_t i;
    json_array_foreach(report, i, fault)
    {
        const json_t *at = json_object_get(fault, "servers");
        if (json_array_size(at) == 1) bytes_printf(&b, "zoo%d ", (int)json_integer_value(json_array_get(at, 0)));
        bytes_printf(&b, "%s\n", field_string(fault, "what"));
    }
    json_decref(report);
    bytes_u8(&b, 0);
    if (name)
        ck_golden(name, (char *)b.data);
    else
        ck_assert_str_eq((char *)b.data, "");
    bytes_free(&b);
}

CASE("links", NULL, NULL)

TEST(a_new_network_is_whole)
{
    l.n = 5;
    for (size_t a = 0; a < l.n; a++) {
        ck_assert(!injected_any(&all, a));
        for (size_t b = 0; b < l.n; b++) ck_assert(links_joined(&l, a, b));
    }
    told(NULL);
}

TEST(an_isolated_server_reaches_itself)
{
    l.n = 5;
    ck_assert(inject(2, "isolate 3"));
    ck_assert(!inject(2, "isolate 3"));
    ck_assert(!inject(2, "isolate 3 --one-way in"));
    ck_assert(links_joined(&l, 2, 2));
    for (size_t i = 0; i < 5; i++) ck_assert_int_eq(links_joined(&l, 2, i), i == 2);
    ck_assert(links_joined(&l, 0, 4));
    told("one server isolated");
    heal(2);
    told(NULL);
}

TEST(each_isolation_heals_by_itself)
{
    l.n = 3;
    ck_assert(inject(0, "isolate 1") && inject(1, "isolate 2"));
    heal(0);
    ck_assert(links_joined(&l, 0, 2) && !links_joined(&l, 0, 1) && !links_joined(&l, 1, 2));
    ck_assert(injected_any(&all, 1));
}

TEST(one_way_is_one_way)
{
    l.n = 3;
    ck_assert(inject(0, "isolate 1 --one-way out"));
    struct link_state first = links_between(&l, 0, 1), second = links_between(&l, 1, 0);
    ck_assert(first.out_cut && !first.in_cut);
    ck_assert(second.in_cut && !second.out_cut);
    ck_assert(!links_joined(&l, 0, 1) && links_joined(&l, 1, 2));
    told("one way");
    ck_assert(inject(0, "isolate 1 --one-way in"));
    told("one way and the other");
}

TEST(a_partition_leaves_out_whom_it_does_not_name)
{
    const int sides[] = {1, 2, 2, 0, 1};
    l.n = 5;
    ck_assert(part(sides));
    ck_assert(!part(sides));
    for (size_t a = 0; a < l.n; a++)
        for (size_t b = 0; b < l.n; b++)
            ck_assert(links_joined(&l, a, b) == (sides[a] == sides[b] || !sides[a] || !sides[b]));
    told("a partition");
    heal(0);
    told("a partition, one server healed");
    heal(4);
    for (size_t a = 0; a < l.n; a++) ck_assert(!injected_any(&all, a));
}

TEST(a_partition_has_all_of_its_sides)
{
    l.n = 6;
    ck_assert(part((const int[]){1, 1, 2, 2, 3, 0}));
    told("three sides");
    heal(4);
    told("three sides, one healed");
    ck_assert(part((const int[]){0, 1, 0, 0, 2, 0}));
    told("two partitions that share servers");
}

TEST(faults_add_up_and_heal_by_server)
{
    l.n = 3;
    inject(0, "slow 1 --delay 50ms --jitter 10ms");
    inject(1, "slow 2 --delay 1ms");
    struct link_state s = links_between(&l, 0, 1);
    ck_assert_int_eq(s.delay_us, 51000);
    ck_assert_int_eq(s.jitter_us, 10000);
    ck_assert_int_eq(links_between(&l, 1, 2).delay_us, 1000);
    told("slow links");
    heal(0);
    heal(1);
    told(NULL);
}

UNIT("launcher_links")
