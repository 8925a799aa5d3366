/* Tests of `up --like` without files: YAML, and the settings that a twin takes over. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "launcher/twin/read/yaml.h"
#include "launcher/twin/twin.h"
#include "tests/lib/golden.h"
#include "tests/lib/unit.h"

/* --- YAML --- */

static const struct {
    const char *text, *json; /* json: NULL if the text is malformed */
} documents[] = {
    {"", "[]"},
    {"# nothing\n---\n", "[null]"},
    {"a: 1", "[{\"a\":\"1\"}]"},
    {"a: b: c", NULL},
    {"a:\n  b: 1\n  c:\n  - x\n  - y\nd: ~\n", "[{\"a\":{\"b\":\"1\",\"c\":[\"x\",\"y\"]},\"d\":null}]"},
    {"a:\r\n- b: 1\r\n  c: 2\r\n- - d\r\n  - e\r\n", "[{\"a\":[{\"b\":\"1\",\"c\":\"2\"},[\"d\",\"e\"]]}]"},
    {"- server.1=a:1:2;3 # first\n- \"# not\"\n- 'it''s'\n", "[[\"server.1=a:1:2;3\",\"# not\",\"it's\"]]"},
    {"a: \"x\\ty\\u00e9\\\n   z\"\n", "[{\"a\":\"x\\ty\\u00E9z\"}]"},
    {"a: \"\\x4\"", NULL},
    {"a: long\n  text\nb: 2\n", "[{\"a\":\"long text\",\"b\":\"2\"}]"},
    {"a: |\n  # kept\n    x\n\n  y\nb: |-\n  z\n", "[{\"a\":\"# kept\\n  x\\n\\ny\\n\",\"b\":\"z\"}]"},
    {"a: >\n  x\n  y\n", "[{\"a\":\"x y\\n\"}]"},
    {"a: {b: 1, \"c\": [x, 'y, z'],\n  d: null} # end\n", "[{\"a\":{\"b\":\"1\",\"c\":[\"x\",\"y, z\"],\"d\":null}}]"},
    {"{\"a\": [1, {\"b\": \"# :\"}]}", "[{\"a\":[\"1\",{\"b\":\"# :\"}]}]"},
    {"a: &x\n  b: 1\nc:\n  <<: *x\n  d: 2\ne: *x\n",
     "[{\"a\":{\"b\":\"1\"},\"c\":{\"d\":\"2\",\"b\":\"1\"},\"e\":{\"b\":\"1\"}}]"},
    {"a: !tag &x v\nb: *x\n--- \nc: 1\n...\n", "[{\"a\":\"v\",\"b\":\"v\"},{\"c\":\"1\"}]"},
    {"a: {b: !reset x, c: !override [y], d: ''}\n",
     "[{\"a\":{\"c\":[\"y\"],\"d\":\"\"},\"!resets\":{\"a\":{\"b\":true,\"c\":true}}}]"},
    {"a: &x\n- *x\n", NULL},
    {"a: 1\n b: 2\n", NULL},
    {"a: 1\nb\n", NULL},
    {"a: [1, 2\n", NULL},
    {"a: {b: 1\n", NULL},
    {"a: \"open\nb: 1\n", NULL},
    {"a: *none\n", NULL},
    {"a: {{ template }}\n", NULL},
    {"a: \xff\n", NULL},
};

static struct original o;
static struct twin twin;
static struct topology topology;
static char *why;

static void set_up(void)
{
    o = (struct original){0};
    twin = (struct twin){0};
    topology = (struct topology){0};
    why = NULL;
}

static void tear_down(void)
{
    original_free(&o);
    twin_free(&twin);
    topology_free(&topology);
    free(why);
}

CASE("all", set_up, tear_down)

TEST_LOOP(yaml_is_read, 0, sizeof documents / sizeof *documents)
{
    char *problem = NULL;
    json_t *all = yaml_read(slice_str(documents[_i].text), &problem);
    char *got = all ? json_dumps(all, JSON_COMPACT | JSON_ENSURE_ASCII) : NULL;
    if (documents[_i].json)
        ck_assert_msg(got && strcmp(got, documents[_i].json) == 0, "%s: %s %s", documents[_i].text, got, problem);
    else
        ck_assert_msg(!all && strncmp(problem, "line ", 5) == 0, "%s: %s", documents[_i].text, got);
    json_decref(all);
    free(got);
    free(problem);
}

TEST(deep_yaml_is_refused)
{
    struct bytes b = {0};
    char *problem = NULL;
    for (int i = 0; i < 10000; i++) bytes_printf(&b, "- ");
    ck_assert_ptr_null(yaml_read(bytes_slice(&b), &problem));
    free(problem);
    problem = NULL;
    bytes_clear(&b);
    for (int i = 0; i < 10000; i++) bytes_printf(&b, "[");
    ck_assert_ptr_null(yaml_read(bytes_slice(&b), &problem));
    free(problem);
    bytes_free(&b);
}

/* --- settings --- */

static void put(const char *text)
{
    ck_assert(original_put_text(original_add(&o), slice_str(text), "zoo.cfg", true, &why));
}

static void ck_twin(const char *name)
{
    struct bytes b = {0};
    ck_assert_msg(twin_plan(&twin, &o, &topology, &why), "%s", why);
    for (size_t i = 0; i < topology.n_members; i++) {
        const struct member *m = &topology.members[i];
        bytes_printf(&b, "zoo%d%s group %d weight %d\n", m->id, m->observer ? " observer" : "", (int)m->group,
                     (int)m->weight);
    }
    setting_map_put(&b, &topology.settings);
    for (size_t i = 0; i < twin.n; i++)
        bytes_printf(&b, "%s | %s | %s | %s\n", twin.rows[i].place, twin.rows[i].line, twin.rows[i].twin,
                     twin.rows[i].reason);
    bytes_u8(&b, 0);
    ck_golden(name, (char *)b.data);
    bytes_free(&b);
}

#define THREE "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2:observer;2181\n"

TEST(settings_are_taken_over)
{
    put(THREE
        "tickTime=1000\nzookeeper.snapCount=500\nmaxClientCnxns='7'\npath\\:x=a\\\\b\ninitLimit=none\n"
        "sslQuorum=true\nauthProvider.1=x.SASLAuthenticationProvider\nsome.password=p\nenforce.auth.enabled=true\n"
        "enforce.auth.schemes=sasl\nmetricsProvider.className=x\nquorumListenOnAllIPs=true\nversion=100\n");
    ck_twin("settings are taken over");
}

/* Lines are valid together, although one of them alone would be rejected. */
TEST(settings_that_belong_together)
{
    put(THREE "tickTime=1000\nminSessionTimeout=70000\nmaxSessionTimeout=90000\nenforce.auth.enabled=true\n"
              "enforce.auth.schemes=digest\nssl.crl=false\nelectionAlg=1\n");
    ck_twin("settings that belong together");
}

TEST(options_take_precedence)
{
    put(THREE "tickTime=1000\nforceSync=yes\nsnapCount=500\n");
    topology_drop_requirements(&topology);
    topology.tick_ms = 100;
    ck_twin("options take precedence");
}

TEST(servers_can_differ)
{
    put(THREE "snapCount=500\nclientPort=2181\n");
    put(THREE "snapCount=600\nclientPort=2182\nmaxCnxns=5\n");
    ck_twin("servers can differ");
}

TEST(ids_and_groups)
{
    put("server.0=a:1:2\nserver.100=b:1:2\nserver.7=c:1:2\ngroup.5=0:7\ngroup.9=100\nweight.7=0\n");
    ck_twin("ids and groups");
}

TEST(one_server)
{
    put("server.1=a:1:2\nclientPort=2181\n");
    ck_twin("one server");
    ck_assert_uint_eq(twin.servers, 1);
    ck_assert_uint_eq(topology.n_members, 0); /* it is standalone */
}

TEST(no_ensemble)
{
    put("clientPort=2181\n");
    put("clientPort=2182\n");
    ck_assert(!twin_plan(&twin, &o, &topology, &why));
    free(why);
    why = NULL;
    original_free(&o);
    put(THREE);
    put("server.1=a:1:2\nserver.2=b:1:2\n");
    ck_assert(!twin_plan(&twin, &o, &topology, &why));
}

UNIT("like")
