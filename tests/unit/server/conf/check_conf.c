/* Tests of zoo.cfg: syntax, every kind of invalid value, the server list and myid. The files in confs/ must match the
 * table of options. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "conf/conf.h"
#include "tests/lib/golden.h"
#include "tests/lib/needs.h"
#include "tests/lib/unit.h"
#include "wire/properties.h"

static char *why;
static struct conf c;

#define LEAST "dataDir=/d\nclientPort=2181\n"
#define THREE "initLimit=10\nsyncLimit=5\nserver.1=h1:1:2\nserver.2=h2:3:4\nserver.3=h3:5:6\n"

static int parse(const char *text)
{
    return conf_parse(&c, "zoo.cfg", text, strlen(text), &why);
}

static void rejects(const char *text)
{
    ck_assert_msg(parse(text) == -1, "accepted: %s", text);
    ck_golden(text, why);
    conf_free(&c);
}

CASE("conf", NULL, NULL)

TEST(properties_syntax)
{
    static const char text[] =
        "# comment\n  ! another\n\na=1\nb : 2\nc 3\n d\t=\t4 5 \r\ne=one\\\n   two\\\\\nf\\ g\\==x\\:\\t.\\u00e9\n"
        "h\na=9\n#x\\\ni=z\\";
    static const char *const expect[][2] = {{"a", "9"},   {"b", "2"},        {"c", "3"},
                                            {"d", "4 5"}, {"e", "onetwo\\"}, {"f g=", "x:\t.\xc3\xa9"},
                                            {"h", ""},    {"i", "z"}};
    struct properties p = {0};
    ck_assert_int_eq(properties_parse(&p, text, sizeof text - 1), 0);
    ck_assert_uint_eq(p.count, sizeof expect / sizeof expect[0]);
    for (size_t i = 0; i < p.count; i++) {
        ck_assert_str_eq(p.items[i].key, expect[i][0]);
        ck_assert_str_eq(p.items[i].value, expect[i][1]);
    }
    ck_assert_int_eq(p.items[0].line, 12); /* the last duplicate */
    ck_assert_int_eq(p.items[5].line, 10);
    properties_free(&p);
    ck_assert_int_eq(properties_parse(&p, "a=1\nb=\\u12", 10), 2);
    properties_free(&p);
}

TEST(defaults)
{
    ck_assert_int_eq(parse(LEAST), 0);
    ck_assert_int_eq(c.core.tick_ms, 3000);
    ck_assert_int_eq(c.core.min_session_ms, 6000);
    ck_assert_int_eq(c.core.max_session_ms, 60000);
    ck_assert_str_eq(c.data_log_dir, "/d");
    ck_assert_str_eq(c.whitelist, "srvr");
    ck_assert_int_eq(c.max_client_cnxns, 60);
    ck_assert_int_eq(c.core.snap_count, 100000);
    ck_assert(c.core.standalone && c.standalone_enabled && !c.core.skip_acl);
    ck_assert_str_eq(c.core.config_text, "");
    ck_assert_uint_eq(c.n_warnings, 0);
    ck_assert(c.serves_plain && !c.serves_secure);
    ck_assert_str_eq(c.tls.protocol, "TLS");
    ck_assert_int_eq(conf_take_id(&c, 7, &why), 0);
    ck_assert_int_eq(c.myid, 7);
    conf_free(&c);
}

TEST(a_comment_behind_a_number_is_named)
{
    ck_assert_int_eq(parse(LEAST "tickTime=2000 # ms\n"), -1);
    ck_assert_ptr_nonnull(strstr(why, "comment"));
    conf_free(&c);
    ck_assert_int_eq(parse(LEAST "tickTime=x\n"), -1);
    ck_assert_ptr_null(strstr(why, "comment"));
    conf_free(&c);
}

TEST(prefix_and_yes)
{
    ck_assert_int_eq(
        parse(LEAST "zookeeper.skipACL=yes\nzookeeper.DigestAuthenticationProvider.superDigest=super:x=\n"), 0);
    ck_assert(c.core.skip_acl);
    ck_assert_str_eq(c.super_digest, "super:x=");
    conf_free(&c);
    ck_assert_int_eq(parse(LEAST "skipACL=true\n"), 0);
    ck_assert(!c.core.skip_acl);
    ck_golden("prefix and yes", c.warnings[0]);
    conf_free(&c);
    ck_assert_int_eq(parse(LEAST "zookeeper.forceSync=no\n"), 0);
    ck_assert(!c.force_sync && c.n_warnings == 0);
    conf_free(&c);
    ck_assert_int_eq(parse(LEAST "forceSync=No\n"), 0);
    ck_assert(c.force_sync);
    ck_golden("prefix and yes 2", c.warnings[0]);
    conf_free(&c);
}

TEST(warnings)
{
    ck_assert_int_eq(
        parse(LEAST "tcpKeepAlive=true\nreconfigEnabled=FALSE\ntickTim=5\nzookeeper.largeRequestThreshold=5\n"), 0);
    ck_assert_uint_eq(c.n_warnings, 3);
    ck_golden("warnings", c.warnings[0]);
    ck_golden("warnings 2", c.warnings[1]);
    ck_golden("warnings 3", c.warnings[2]);
    ck_assert_uint_eq(c.n_notes, 0);
    conf_free(&c);
}

/* A wrong key must not weaken the security without a message. */
TEST(misspelt_security)
{
    static const char *const wrong[] = {"ssl.clientHostnameVerificaton", "ssl.quorum.keystore.location",
                                        "admin.needClientauth", "quorum.auth.serverRequiresSasl"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        char text[256];
        snprintf(text, sizeof text, LEAST "%s=true\n", wrong[i]);
        ck_assert_int_eq(parse(text), 0);
        ck_assert_uint_eq(c.n_warnings, 1);
        conf_free(&c);
    }
}

TEST(apaches_own_keys_are_noted)
{
    ck_assert_int_eq(parse(LEAST "zookeeper.serverCnxnFactory=x\njvm.pause.monitor=true\n"), 0);
    ck_assert_uint_eq(c.n_warnings, 0);
    ck_assert_uint_eq(c.n_notes, 2);
    ck_golden("apaches own keys are noted", c.notes[0]);
    conf_free(&c);
}

/* A key that is a Java property in Apache is accepted with its prefix. A value that is equal to the built-in behaviour
 * causes no warning. */
TEST(every_option_as_apache_writes_it)
{
    size_t n;
    const struct conf_option *options = conf_options(&n);
    for (size_t i = 0; i < n; i++) {
        const struct conf_option *o = &options[i];
        int len = (int)strcspn(o->key, "*");
        bool pattern = o->key[len] == '*', property = o->flags & CONF_PROPERTY;
        const char *value = o->type == CONF_INT && !*o->fallback ? "7" : o->fallback;
        if (strcmp(o->key, "dataDir") == 0) value = "/d";
        for (int prefixed = 0; prefixed <= property; prefixed++) {
            struct bytes text = {0};
            bytes_printf(&text, LEAST "%s%.*s%s=%s\n", prefixed ? "zookeeper." : "", len, o->key, pattern ? "x" : "",
                         value);
            ck_assert_msg(conf_parse(&c, "zoo.cfg", (char *)text.data, text.len, &why) == 0, "%s", why);
            ck_assert_msg(c.n_warnings == 0, "%s", c.warnings[0]);
            ck_assert_uint_eq(c.n_notes, o->type == CONF_APACHE);
            conf_free(&c);
            bytes_free(&text);
        }
    }
}

TEST(values_and_secrets)
{
    static const char text[] = LEAST "# plain\nsnapCount=7\nskipACL=yes\nadmin.enableServer=False\n";
    struct bytes b = {0};
    ck_assert_int_eq(parse(text), 0);
    ck_assert_str_eq(c.text, text);
    static const char *const shown[][2] = {
        {"snapCount", "7"}, {"zookeeper.skipACL", "yes"}, {"admin.enableServer", "false"},
        {"dataDir", "/d"},  {"peerType", "participant"},  {"admin.serverPort", "8080"}};
    for (size_t i = 0; i < sizeof shown / sizeof *shown; i++) {
        bytes_clear(&b);
        ck_assert(conf_value(&c, shown[i][0], &b));
        ck_assert(slice_equal(bytes_slice(&b), slice_str(shown[i][1])));
    }
    ck_assert(!conf_value(&c, "tcpKeepAlive", &b));
    ck_assert(!conf_value(&c, "nonsense", &b));
    conf_free(&c);
#define DIGEST "DigestAuthenticationProvider.superDigest"
    static const char *const hidden[] = {
        LEAST "a=b\nzookeeper." DIGEST "=super:secret\n", LEAST "#" DIGEST "=super:secret\n",
        LEAST DIGEST "=super:secret\n" DIGEST "=super:other\n",
        LEAST "Digest\\u0041uthenticationProvider.superDigest=super:secret\n", LEAST DIGEST "=super:\\\n secret\n",
        /* Settings that zkserver ignores, and a misspelt one. */
        LEAST "ssl.client.keyStore.password=secret\n", LEAST "javax.net.ssl.trustStorePassword=secret\n",
        LEAST "ssl.keystore.password=secret\n", LEAST "#ssl.client.keyStore.password=secret\n"};
    for (size_t i = 0; i < sizeof hidden / sizeof *hidden; i++) {
        ck_assert_int_eq(parse(hidden[i]), 0);
        ck_assert_msg(!strstr(c.text, "secret") && !strstr(c.text, "other"), "%s", c.text);
        bytes_clear(&b);
        ck_assert(conf_value(&c, DIGEST, &b));
        if (*c.super_digest) ck_assert(slice_equal(bytes_slice(&b), SLICE_OF("***")));
        conf_free(&c);
    }
    bytes_free(&b);
}

TEST(times)
{
    static const struct {
        const char *text;
        int64_t ms;
    } times[] = {{"2", 7200000}, {"30m", 1800000}, {"12h", 43200000}, {"1d", 86400000},
                 {"10s", 10000}, {"500ms", 500},   {"-1", 0}};
    for (size_t i = 0; i < sizeof times / sizeof *times; i++) {
        char text[128];
        snprintf(text, sizeof text, LEAST "autopurge.purgeInterval=%s\n", times[i].text);
        ck_assert_int_eq(parse(text), 0);
        ck_assert_int_eq(c.purge_ms, times[i].ms);
        conf_free(&c);
    }
    ck_assert_int_eq(parse(LEAST "autopurge.purgeInterval=1w\n"), -1);
    ck_golden("times", why);
    conf_free(&c);
}

TEST(bad_values)
{
    rejects("clientPort=2181\n");
    rejects("dataDir=/d\n");
    rejects(LEAST "tickTime=0\n");
    rejects("dataDir=/d\nclientPort=70000\n");
    rejects(LEAST "tickTime=2s\n");
    rejects(LEAST "connection_throttle_tokens=-1\n");
    rejects(LEAST "admin.serverPort=70000\n");
    rejects("datadir=/d\nclientPort=2181\n");
    rejects("dataDir=/d\nclientport=2181\n");
    rejects(LEAST "connection_throttle_decrease_ratio=a\n");
    rejects(LEAST "electionAlg=1\n");
    rejects(LEAST "standaloneEnabled=yes\n");
    rejects(LEAST "peerType=part\n");
    rejects(LEAST "minSessionTimeout=90000\n");
    rejects(LEAST "a=\\u00g0\n");

    char dir[] = "/tmp/check_conf.XXXXXX", path[64];
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/missing/zoo.cfg", dir);
    ck_assert_int_eq(conf_read(&c, path, &why), -1);
    rmdir(dir);
    ck_golden_in(dir, "bad values", why);
    conf_free(&c);
}

/* Apache starts with these values. The comments say which ones it uses. */
TEST(values_of_properties)
{
    static const struct {
        const char *line;
        size_t field;
        int32_t value;
    } lines[] = {
        {"jute.maxbuffer=0x9fffff", offsetof(struct conf, max_buffer), 0x9fffff},
        {"jute.maxbuffer=50000000", offsetof(struct conf, max_buffer), 50000000},
        {"jute.maxbuffer=2000000000", offsetof(struct conf, max_buffer), 128 << 20}, /* the largest value here */
        {"jute.maxbuffer=100", offsetof(struct conf, max_buffer), 100},
        {"jute.maxbuffer=4g", offsetof(struct conf, max_buffer), 0xfffff}, /* the default */
        {"snapCount=0", offsetof(struct conf, core.snap_count), 2},        /* 2 */
        {"snapCount=010", offsetof(struct conf, core.snap_count), 8},      /* an octal number */
        {"snapCount=#10", offsetof(struct conf, core.snap_count), 16},     /* a hexadecimal number */
        {"snapCount=-0x1", offsetof(struct conf, core.snap_count), 2},
        {"snapCount=1 000", offsetof(struct conf, core.snap_count), 100000}, /* the default */
        {"maxCnxns=-1", offsetof(struct conf, max_cnxns), 0},                /* no limit */
        {"globalOutstandingLimit=0", offsetof(struct conf, outstanding_max), 1},
        {"znode.container.checkIntervalMs=-1", offsetof(struct conf, core.container_check_ms), 0},
        {"cnxTimeout=0", offsetof(struct conf, connect_ms), INT32_MAX}, /* no limit */
        {"maxClientCnxns=-1", offsetof(struct conf, max_client_cnxns), -1},
    };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        char text[128];
        snprintf(text, sizeof text, LEAST "%s\n", lines[i].line);
        ck_assert_msg(parse(text) == 0, "%s", why);
        int32_t value = *(int32_t *)(void *)((char *)&c + lines[i].field);
        ck_assert_msg(value == lines[i].value, "%s: %d", lines[i].line, value);
        ck_golden(lines[i].line, c.n_warnings > 0 ? c.warnings[0] : "no warning");
        conf_free(&c);
    }
    ck_assert_int_eq(parse(LEAST "enforceQuota=yes\nadmin.enableServer=no\n"), 0);
    ck_assert(!c.core.enforce_quota && c.admin_enabled && c.n_warnings == 2);
    conf_free(&c);
}

/* A path that only a shell or Windows understands is relative here. */
TEST(mistaken_folders)
{
    static const char *const folders[] = {"~/zk", "${HOME}/zk", "\"/var/zk\"", "'/var/zk'", "D:/zk", "/var/zk # data"};
    char *here = getcwd(NULL, 0);
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++) {
        char text[128];
        snprintf(text, sizeof text, "clientPort=2181\ndataDir=%s\n", folders[i]);
        ck_assert_int_eq(parse(text), 0);
        ck_assert_uint_eq(c.n_warnings, 1);
        ck_golden_in(here, folders[i], c.warnings[0]);
        conf_free(&c);
    }
    free(here);
    ck_assert_int_eq(parse("clientPort=2181\ndataDir=data/zk\ndataLogDir=./log\n"), 0);
    ck_assert_uint_eq(c.n_warnings, 0);
    conf_free(&c);
}

TEST(servers)
{
    ck_assert_int_eq(parse(LEAST "initLimit=10\nsyncLimit=5\nserver.10=[::1]:1:2:OBSERVER\nserver.2=b:3:4;2190\n"
                                 "server.1=a:5:6:participant;[fe80::1]:2191\nserver.3=c:1:2:;"),
                     0);
    ck_assert(!c.core.standalone);
    ck_assert_uint_eq(c.membership.n_servers, 4);
    ck_assert_uint_eq(membership_voters(&c.membership), 3);
    ck_assert_str_eq(c.core.config_text,
                     "server.1=a:5:6:participant;[fe80::1]:2191\nserver.2=b:3:4:participant;0.0.0.0:2190\n"
                     "server.3=c:1:2:participant\nserver.10=[::1]:1:2:observer\nversion=0");
    ck_assert_str_eq(membership_find(&c.membership, 10)->host, "::1");
    ck_assert_ptr_null(membership_find(&c.membership, 4));
    ck_assert_int_eq(conf_take_id(&c, 4, &why), -1);
    ck_golden("servers", why);
    ck_assert_int_eq(conf_take_id(&c, 2, &why), -1);
    ck_golden("servers 2", why);
    ck_assert_int_eq(conf_take_id(&c, 3, &why), 0);
    ck_assert_int_eq(c.self->quorum_port, 1);
    conf_free(&c);
    ck_assert_int_eq(parse("dataDir=/d\ninitLimit=10\nsyncLimit=5\nserver.1=a:1:2;x:7\nserver.2=b:1:2;8\n"), 0);
    ck_assert_int_eq(conf_take_id(&c, 1, &why), 0);
    ck_assert_int_eq(c.client_port, 7);
    ck_assert_str_eq(c.client_address, "x");
    conf_free(&c);
    static const struct {
        const char *address;
        int result;
    } said[] = {{"0.0.0.0", 0}, {"[::]", 0}, {"localhost", 0}, {"10.0.0.7", 0}, {"10.0.0.8", -1}, {"::1", -1}};
    for (size_t i = 0; i < sizeof said / sizeof *said; i++) {
        char text[128];
        snprintf(text, sizeof text, LEAST "server.1=a:1:2;10.0.0.7:2181\nclientPortAddress=%s\n", said[i].address);
        ck_assert_int_eq(parse(text), 0);
        ck_assert_int_eq(conf_take_id(&c, 1, &why), said[i].result);
        if (said[i].result == 0) ck_assert_str_eq(c.client_address, "10.0.0.7");
        conf_free(&c);
    }
}

/* The environment sets the address to listen on only if the file does not. */
TEST(listening_as_the_environment_says)
{
    setenv(CONF_LISTEN, "0.0.0.0", 1);
    ck_assert_int_eq(parse(LEAST "metricsProvider.httpHost=::1\n"), 0);
    ck_assert_int_eq(conf_take_id(&c, 1, &why), 0);
    ck_assert_str_eq(c.client_address, "0.0.0.0");
    ck_assert_str_eq(c.admin_address, "0.0.0.0");
    ck_assert_str_eq(c.metrics_host, "::1");
    conf_free(&c);
    setenv(CONF_LISTEN, "[::]", 1);
    ck_assert_int_eq(parse(LEAST "admin.serverAddress=[::1]\n"), 0);
    ck_assert_int_eq(conf_take_id(&c, 1, &why), 0);
    ck_assert_str_eq(c.client_address, "::");
    ck_assert_str_eq(c.admin_address, "::1");
    conf_free(&c);
    ck_assert_int_eq(parse("dataDir=/d\ninitLimit=10\nsyncLimit=5\nserver.1=a:1:2;x:7\nserver.2=b:1:2;8\n"), 0);
    ck_assert_int_eq(conf_take_id(&c, 1, &why), 0);
    ck_assert_str_eq(c.client_address, "x");
    conf_free(&c);
    unsetenv(CONF_LISTEN);
    ck_assert_int_eq(parse(LEAST), 0);
    ck_assert_int_eq(conf_take_id(&c, 1, &why), 0);
    ck_assert_str_eq(c.client_address, "");
    conf_free(&c);
}

TEST(bad_servers)
{
    static const char *const malformed[] = {"a",     "a:1",      "a:1:",     ":1:2",   "a:1:70000", "a:1:2:;x",
                                            "a:0:2", "[::1:1:2", "a:1:2;h:", "a:1:-2", "[]:1:2",    "a:1:2;h:1:2"};
    for (size_t i = 0; i < sizeof malformed / sizeof malformed[0]; i++) {
        char text[256];
        snprintf(text, sizeof text, LEAST "server.1=%s\n", malformed[i]);
        rejects(text);
    }
    rejects(LEAST "server.x=a:1:2\n");
    rejects(LEAST "server.1=a:1:2\nserver.01=a:1:3\n");
    rejects(LEAST "server.1=a:1:1\n");
    rejects(LEAST "server.1=a:1:2:boss\n");
    rejects(LEAST "server.1=a:1:2|b:1:2\n");
    rejects(LEAST "server.1=a:1:2:observer\n");
    rejects(LEAST "server.1=a:1:2\nserver.2=b:1:2:observer\n");
    rejects(LEAST "server.1=a:1:2\nserver.2=a:1:3\n");
    rejects(LEAST "initLimit=1\nserver.1=a:1:2\nserver.2=a:1:3\n");
}

/* The output of Apache for such a configuration: the groups, then the weight of each voter and of each server with an
 * explicit weight. */
TEST(groups)
{
    ck_assert_int_eq(parse(LEAST THREE "weight.2=0\ngroup.2=2\ngroup.1=3:1\nserver.4=h:7:8:observer\n"), 0);
    ck_assert_str_eq(c.core.config_text,
                     "server.1=h1:1:2:participant\nserver.2=h2:3:4:participant\nserver.3=h3:5:6:participant\n"
                     "server.4=h:7:8:observer\ngroup.1=1:3\ngroup.2=2\nweight.1=1\nweight.2=0\nweight.3=1\nversion=0");
    const struct membership *m = &c.membership;
    ck_assert_int_eq(m->groups[0].weight, 2);
    ck_assert_int_eq(m->groups[1].weight, 0);
    ck_assert_int_eq(m->servers[1].group, 1);
    ck_assert_int_eq(m->servers[1].weight, 0);
    ck_assert_int_eq(m->servers[2].group, 0);
    ck_assert_int_eq(m->servers[3].group, -1);
    ck_assert_uint_eq(c.n_warnings, 0);
    conf_free(&c);
}

/* A server without a vote still has a weight in its group if one is configured. */
TEST(groups_of_non_voters)
{
    ck_assert_int_eq(parse(LEAST THREE "group.1=1:2:3:9\nweight.9=5\nweight.1=7\n"), 0);
    ck_assert_int_eq(c.membership.groups[0].weight, 14);
    ck_assert_uint_eq(c.n_warnings, 1);
    ck_golden("groups of non voters", c.warnings[0]);
    ck_assert_ptr_nonnull(
        strstr(c.core.config_text, "group.1=1:2:3:9\nweight.1=7\nweight.2=1\nweight.3=1\nweight.9=5\n"));
    conf_free(&c);
    ck_assert_int_eq(parse(LEAST THREE), 0);
    ck_assert_uint_eq(c.membership.n_groups, 0);
    conf_free(&c);
}

TEST(bad_digest)
{
    rejects(LEAST "DigestAuthenticationProvider.digestAlg=MD2\n");
    rejects(LEAST
            "DigestAuthenticationProvider.enabled=false\nenforce.auth.enabled=true\nenforce.auth.schemes=digest\n");
    static const char class[] = "authProvider.1=org.apache.zookeeper.server.auth.DigestAuthenticationProvider\n";
    char *text = xasprintf(LEAST "DigestAuthenticationProvider.enabled=false\n%s", class);
    ck_assert_int_eq(parse(text), 0);
    ck_assert(c.knows_digest);
    conf_free(&c);
    free(text);
}

TEST(bad_groups)
{
    rejects(LEAST THREE "group.1=1:2\n");
    rejects(LEAST THREE "weight.1=2\n");
    rejects(LEAST THREE "group.1=1:2\ngroup.2=2:3\n");
    rejects(LEAST THREE "group.1=1:2:1\n");
    rejects(LEAST THREE "group.1=1:2:3:4\n");
    rejects(LEAST THREE "server.4=h:1:2:observer\ngroup.1=1:2:3:4\n");
    rejects(LEAST "group.1=1\n");
    rejects(LEAST THREE "group.1=1:2:3\ngroup.01=1\n");
    rejects(LEAST THREE "group.1=1::2\n");
    rejects(LEAST THREE "group.1=\n");
    rejects(LEAST THREE "group.1=1:2:\n");
    rejects(LEAST THREE "group.a=1:2:3\n");
    rejects(LEAST THREE "group.1=1:2:3\nweight.1=-1\n");
    rejects(LEAST THREE "group.1=1:2:3\nweight.1=x\n");
    rejects(LEAST THREE "group.1=1:2:3\nweight.1=1\nweight.01=1\n");
    rejects(LEAST THREE "group.1=1:2:3\nweight.1=0\nweight.2=0\nweight.3=0\n");
}

TEST(single_server)
{
    ck_assert_int_eq(parse(LEAST "server.5=a:1:2\n"), 0);
    ck_assert(c.core.standalone);
    conf_free(&c);
    ck_assert_int_eq(parse(LEAST "standaloneEnabled=false\ninitLimit=1\nsyncLimit=1\nserver.5=a:1:2\n"), 0);
    ck_assert(!c.core.standalone);
    ck_assert_str_eq(c.core.config_text, "server.5=a:1:2:participant\nversion=0");
    conf_free(&c);
}

static void write_file(const char *path, const char *text)
{
    FILE *f = fopen(path, "w");
    ck_assert_ptr_nonnull(f);
    fputs(text, f);
    fclose(f);
}

TEST(myid)
{
    char dir[] = "/tmp/check_conf.XXXXXX", text[512], path[64];
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(text, sizeof text, "dataDir=%s\nclientPort=2181\n" THREE, dir);
    snprintf(path, sizeof path, "%s/myid", dir);
    ck_assert_int_eq(parse(text), 0);
    ck_assert_int_eq(conf_take_myid(&c, &why), -1);
    ck_golden_in(dir, "myid", why);
    write_file(path, "two\n");
    ck_assert_int_eq(conf_take_myid(&c, &why), -1);
    ck_golden_in(dir, "myid 2", why);
    write_file(path, "1 2\n");
    ck_assert_int_eq(conf_take_myid(&c, &why), -1);
    write_file(path, "");
    ck_assert_int_eq(conf_take_myid(&c, &why), -1);
    write_file(path, "-1\n");
    ck_assert_int_eq(conf_take_myid(&c, &why), -1);
    write_file(path, "4\n");
    ck_assert_int_eq(conf_take_myid(&c, &why), -1);
    ck_golden_in(dir, "myid 3", why);
    write_file(path, " 2 \n");
    ck_assert_int_eq(conf_take_myid(&c, &why), 0);
    ck_assert_int_eq(c.myid, 2);
    ck_assert_str_eq(c.self->host, "h2");
    write_file(path, "+3\r\n# written by hand\r\n"); /* only the first line counts, as in Apache */
    ck_assert_int_eq(conf_take_myid(&c, &why), 0);
    ck_assert_int_eq(c.myid, 3);
    conf_free(&c);
    write_file(path, "-1\n");
    snprintf(text, sizeof text, "dataDir=%s\nclientPort=2181\n", dir);
    ck_assert_int_eq(parse(text), 0);
    ck_assert_int_eq(conf_take_myid(&c, &why), 0);
    ck_assert_int_eq(c.myid, 1);
    conf_free(&c);
    snprintf(text, sizeof text, "dataDir=%s\nclientPort=2181\n" THREE, path);
    ck_assert_int_eq(parse(text), 0);
    ck_assert_int_eq(conf_take_myid(&c, &why), -1);
    ck_golden_in(dir, "myid 4", why);
    conf_free(&c);
    ck_assert_int_eq(unlink(path), 0);
    ck_assert_int_eq(rmdir(dir), 0);
}

TEST_IF(unreadable_myid, process_can_drop_privileges(), KEEPS_PRIVILEGES)
{
    char dir[] = "/tmp/check_conf.XXXXXX", text[512], path[64];
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(text, sizeof text, "dataDir=%s\nclientPort=2181\n" THREE, dir);
    snprintf(path, sizeof path, "%s/myid", dir);
    ck_assert_int_eq(parse(text), 0);
    write_file(path, "2\n");
    ck_assert_int_eq(chmod(path, 0), 0);

    uid_t user = geteuid();
    ck_assert(privileges_drop());
    int rc = conf_take_myid(&c, &why);
    ck_assert(privileges_restore(user));

    ck_assert_int_eq(rc, -1);
    ck_assert_ptr_nonnull(strstr(why, path));
    conf_free(&c);
    ck_assert_int_eq(unlink(path), 0);
    ck_assert_int_eq(rmdir(dir), 0);
}

static char *read_text(const char *path)
{
    static char text[1 << 17];
    FILE *f = fopen(path, "r");
    ck_assert_msg(f, "%s cannot be read", path);
    text[fread(text, 1, sizeof text - 1, f)] = '\0';
    fclose(f);
    return text;
}

/* The sample contains each option, set or commented out. A commented option shows the table's default if that is a
 * plain value. */
TEST(sample_has_every_option)
{
    ck_assert_int_eq(conf_read(&c, CONFS_DIR "/zoo_sample.cfg", &why), 0);
    ck_assert_uint_eq(c.n_warnings, 0);
    conf_free(&c);
    const char *text = read_text(CONFS_DIR "/zoo_sample.cfg");
    size_t n;
    const struct conf_option *options = conf_options(&n);
    for (size_t i = 0; i < n; i++) {
        char set[128], shown[128];
        if (options[i].type >= CONF_UNUSED) continue;
        snprintf(set, sizeof set, "\n%s=", options[i].key);
        snprintf(shown, sizeof shown, "\n#%s=%s%s", options[i].key, options[i].fallback,
                 *options[i].fallback ? "\n" : "");
        ck_assert_msg(strstr(text, set) || strstr(text, shown), "confs/zoo_sample.cfg lacks %s or its default",
                      options[i].key);
    }
}

/* Apache ZooKeeper 3.10 has ignored or rejected each line of the first list, and has applied those of the second. */
TEST(lines_that_apache_treats_differently_get_a_note)
{
    static const char *const different[] = {"zookeeper.skipACL=yes",
                                            "zookeeper.superUser.1=a",
                                            "zookeeper.jute.maxbuffer=5000",
                                            "znode.container.checkIntervalMs=1",
                                            "standaloneEnabled=false",
                                            "syncEnabled=1",
                                            "clientPortListenBacklog=many",
                                            "dataLogDir=",
                                            "groupName=a"};
    static const char *const same[] = {"skipACL=yes",
                                       "zookeeper.skipACL=yes\nskipACL=yes",
                                       "zookeeper.tickTime=5",
                                       "zookeeper.preAllocSize=1",
                                       "syncEnabled=FALSE",
                                       "clientPortAddress=127.0.0.1",
                                       THREE "standaloneEnabled=false\ngroup.1=1:2:3"};
    enum { DIFFERENT = sizeof different / sizeof *different, SAME = sizeof same / sizeof *same };
    for (size_t i = 0; i < DIFFERENT + SAME; i++) {
        char *text = xasprintf(LEAST "%s\n", i < DIFFERENT ? different[i] : same[i - DIFFERENT]);
        ck_assert_int_eq(parse(text), 0);
        ck_assert_msg(c.n_differences == (i < DIFFERENT), "%zu notes for %s", c.n_differences, text);
        if (c.n_differences) ck_assert_int_eq(c.differences[0].line, 3);
        conf_free(&c);
        free(text);
    }

    ck_assert_int_eq(parse("dataDir=/d\nclientPortAddress=127.0.0.1\nserver.1=h:1:2;2181\n"), 0);
    ck_assert_uint_eq(c.n_differences, 1);
    conf_free(&c);
}

TEST(each_option_is_listed_once)
{
    size_t n;
    const struct conf_option *options = conf_options(&n);
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; j < i; j++)
            ck_assert_msg(strcmp(options[i].key, options[j].key) != 0, "%s is listed twice", options[i].key);
}

static void put_roff(struct bytes *b, const char *text)
{
    for (; *text; text++) bytes_printf(b, *text == '-' ? "\\-" : *text == '\\' ? "\\e" : "%c", *text);
}

static void put_section(struct bytes *b, const char *title, enum conf_type first, enum conf_type last)
{
    size_t n;
    const struct conf_option *o = conf_options(&n);
    bytes_printf(b, ".SH %s\n", title);
    for (size_t i = 0; i < n; i++) {
        if (o[i].type < first || o[i].type > last) continue;
        bytes_printf(b, ".TP\n.B ");
        put_roff(b, o[i].key);
        if (*o[i].fallback) bytes_printf(b, " = ");
        put_roff(b, o[i].fallback);
        bytes_printf(b, "\n");
        put_roff(b, o[i].help);
        bytes_printf(b, "\n");
    }
}

/* The lists of the manual must match the table. `make update` rewrites them. */
TEST(manual_has_the_table)
{
    static const char path[] = CONFS_DIR "/../docs/zoo.cfg.5", begin[] = ".\\\" from the option table:\n",
                      end[] = ".SH FILES\n";
    struct bytes table = {0};
    put_section(&table, "OPTIONS", CONF_INT, CONF_LIST);
    put_section(&table, "OPTIONS WITHOUT EFFECT", CONF_UNUSED, CONF_UNUSED);
    put_section(&table, "UNSUPPORTED OPTIONS", CONF_REFUSED, CONF_REFUSED);
    put_section(&table, "OPTIONS OF APACHE'S IMPLEMENTATION", CONF_APACHE, CONF_APACHE);
    bytes_u8(&table, 0);
    char *text = read_text(path), *from = strstr(text, begin), *to = strstr(text, end);
    ck_assert(from && to && from < to);
    from += strlen(begin);
    if (getenv("UPDATE")) {
        FILE *f = fopen(path, "w");
        ck_assert_ptr_nonnull(f);
        fprintf(f, "%.*s%s%s", (int)(from - text), text, (char *)table.data, to);
        fclose(f);
    } else {
        *to = '\0';
        ck_assert_msg(strcmp(from, (char *)table.data) == 0,
                      "docs/zoo.cfg.5 differs from the option table; run `make update`");
    }
    bytes_free(&table);
}

TEST(confs_make_one_ensemble)
{
    char *text = NULL;
    for (int i = 1; i <= 3; i++) {
        char path[512], dir[32];
        snprintf(path, sizeof path, CONFS_DIR "/zoo%d.cfg", i);
        snprintf(dir, sizeof dir, "data/zoo%d", i);
        ck_assert_msg(conf_read(&c, path, &why) == 0, "%s", why);
        ck_assert_uint_eq(c.n_warnings, 0);
        ck_assert_int_eq(c.client_port, 2181 + i);
        ck_assert_str_eq(c.data_dir, dir);
        ck_assert_int_eq(conf_take_id(&c, i, &why), 0);
        ck_assert_int_eq(c.self->quorum_port, 2665 + i);
        ck_assert_int_eq(c.self->election_port, 3665 + i);
        ck_assert_str_eq(c.whitelist, "*");
        if (text) ck_assert_str_eq(c.core.config_text, text);
        free(text);
        text = strdup(c.core.config_text);
        conf_free(&c);
    }
    free(text);
}

UNIT("conf")
