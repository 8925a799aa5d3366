/* Tests of zoo.cfg and related files: formats that editors and programs write, a separate list of servers, and options
 * for a JVM. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "conf/change.h"
#include "conf/client_port.h"
#include "conf/conf.h"
#include "runtime/members_files.h"
#include "tests/lib/golden.h"
#include "tests/lib/unit.h"
#include "wire/properties.h"

static char dir[] = "/tmp/check_conf_files.XXXXXX", *why;
static struct conf c;

#define SERVERS "server.1=h1:1:2;2181\nserver.2=h2:3:4:participant;[::1]:2182\nserver.3=h3:5:6:observer\n"

static const char *path_of(const char *name)
{
    static char path[2][256];
    static int i;
    i = !i;
    snprintf(path[i], sizeof path[i], "%s/%s", dir, name);
    return path[i];
}

static const char *write_file(const char *name, const void *text, size_t len)
{
    const char *path = path_of(name);
    FILE *f = fopen(path, "w");
    ck_assert_ptr_nonnull(f);
    ck_assert_uint_eq(fwrite(text, 1, len, f), len);
    fclose(f);
    return path;
}

static const char *write_text(const char *name, const char *text)
{
    return write_file(name, text, strlen(text));
}

static void make_dir(void)
{
    ck_assert_ptr_nonnull(mkdtemp(dir));
    unsetenv(CONF_SERVER_FLAGS);
    unsetenv(CONF_FLAGS);
}

static void remove_dir(void)
{
    char *command = xasprintf("rm -r %s", dir);
    ck_assert_int_eq(system(command), 0);
    free(command);
}

/* Reads a zoo.cfg whose list of servers is in a separate file. */
static int read_with(const char *name, const char *servers)
{
    char *text = xasprintf("dataDir=%s\ninitLimit=10\nsyncLimit=5\ndynamicConfigFile=%s/%s\n", dir, dir, name);
    write_text(name, servers);
    int rc = conf_read(&c, write_text("zoo.cfg", text), &why);
    free(text);
    return rc;
}

static void fails_with(const char *name, const char *servers)
{
    ck_assert_int_eq(read_with(name, servers), -1);
    ck_golden_in(dir, servers, why);
    conf_free(&c);
}

CASE("files", make_dir, remove_dir)

TEST(list_of_servers_in_its_own_file)
{
    ck_assert_msg(read_with("zoo.cfg.dynamic.10000000a", SERVERS "group.1=1\ngroup.2=2\nweight.1=3\n") == 0, "%s", why);
    ck_assert_str_eq(c.core.config_text,
                     "server.1=h1:1:2:participant;0.0.0.0:2181\nserver.2=h2:3:4:participant;[::1]:2182\n"
                     "server.3=h3:5:6:observer\ngroup.1=1\ngroup.2=2\nweight.1=3\nweight.2=1\nversion=10000000a");
    ck_assert_int_eq(conf_take_id(&c, 2, &why), 0);
    ck_assert_int_eq(c.client_port, 2182);
    ck_assert_str_eq(c.client_address, "::1");
    conf_free(&c);
    ck_assert_int_eq(read_with("members", SERVERS), 0);
    ck_assert_int_eq(c.membership.version, 0);
    conf_free(&c);
}

TEST(bad_list_of_servers)
{
    fails_with("m.dynamic", SERVERS "version=1\n");
    fails_with("m.dynamic", SERVERS "tickTime=1\n");
    fails_with("m.dynamic", "");
    fails_with("m.dynamic", "\nserver.1=a:1:1\n");
    fails_with("m.dynamic", "server.1=a:1:2:observer;2181\n");
    char *text = xasprintf("dataDir=/d\nserver.1=a:1:2\ndynamicConfigFile=%s/m.dynamic\n", dir);
    ck_assert_int_eq(conf_read(&c, write_text("zoo.cfg", text), &why), -1);
    ck_golden_in(dir, "bad list of servers", why);
    conf_free(&c);
    free(text);
    ck_assert_int_eq(conf_read(&c, write_text("zoo.cfg", "dataDir=/d\ndynamicConfigFile=/no/where\n"), &why), -1);
    ck_golden_in(dir, "bad list of servers 2", why);
    conf_free(&c);
}

/* A byte-order mark, Windows line ends and UTF-16 are accepted. */
TEST(as_editors_save_them)
{
    char *text = xasprintf("\xef\xbb\xbf"
                           "dataDir=%s\r\ninitLimit=10\r\nsyncLimit=5\r\ndynamicConfigFile=%s/list\r\n",
                           dir, dir);
    write_text("list", "\xef\xbb\xbfserver.1=h1:1:2;2181\r\nserver.2=h2:3:4;2181\r\n");
    ck_assert_msg(conf_read(&c, write_text("zoo.cfg", text), &why) == 0, "%s", why);
    ck_assert_uint_eq(c.n_warnings, 0);
    write_text("myid", "\xef\xbb\xbf"
                       "2\r\n");
    ck_assert_msg(conf_take_myid(&c, &why) == 0, "%s", why);
    ck_assert_int_eq(c.myid, 2);
    write_file("myid",
               "\xff\xfe"
               "1\0\r\0\n\0",
               8);
    ck_assert_msg(conf_take_myid(&c, &why) == 0, "%s", why);
    ck_assert_int_eq(c.myid, 1);
    conf_free(&c);
    static const char wide[] = "\0d\0a\0t\0a\0D\0i\0r\0=\0/\0\xe4\0\n\0c\0l\0i\0e\0n\0t\0P\0o\0r\0t\0=\0001";
    ck_assert_msg(conf_read(&c, write_file("zoo.cfg", wide, sizeof wide - 1), &why) == 0, "%s", why);
    ck_assert_str_eq(c.data_dir, "/\xc3\xa4");
    conf_free(&c);
    ck_assert_int_eq(conf_read(&c, write_file("zoo.cfg", "d\0a\0t\0a", 7), &why), -1);
    ck_golden_in(dir, "as editors save them 2", why);
    conf_free(&c);
    free(text);
}

TEST(what_a_jvm_is_told)
{
    const char *path = write_text("zoo.cfg", "dataDir=/d\nclientPort=1\nzookeeper.snapCount=7\n");
    setenv(CONF_SERVER_FLAGS, "-Xmx1g -Dzookeeper.snapCount=8 -Dzookeeper.maxCnxns=5 -Dzookeeper.skipACL=yes", 1);
    setenv(CONF_FLAGS,
           " -Dzookeeper.maxCnxns=6\t-Djava.security.auth.login.config=/j.conf -Djute.maxbuffer=4194304 -Dskip=1 "
           "-Dzookeeper.admin.serverPort=0 -Dzookeeper.log.dir=/l -verbose:gc -Djava.security.krb5.conf=/k.conf ",
           1);
    ck_assert_msg(conf_read(&c, path, &why) == 0, "%s", why);
    ck_assert_int_eq(c.core.snap_count, 7); /* the line in the file itself applies */
    ck_assert_int_eq(c.max_cnxns, 6);       /* the later line applies */
    ck_assert(c.core.skip_acl && c.admin_port_given);
    ck_assert_str_eq(c.jaas_file, "/j.conf");
    ck_assert_str_eq(c.krb5_conf, "/k.conf");
    ck_assert_int_eq(c.max_buffer, 4194304);
    ck_assert_uint_eq(c.n_warnings, 0);
    conf_free(&c);
    setenv(CONF_FLAGS, "-Dzookeeper.snapCont=1", 1);
    ck_assert_int_eq(conf_read(&c, path, &why), 0);
    ck_assert_uint_eq(c.n_warnings, 1);
    ck_golden_in(dir, "what a jvm is told", c.warnings[0]);
    conf_free(&c);
    setenv(CONF_FLAGS, "-Dzookeeper.maxCnxns=x", 1);
    ck_assert_int_eq(conf_read(&c, path, &why), 0);
    ck_golden_in(dir, "what a jvm is told 2", c.warnings[0]);
    conf_free(&c);
}

/* --- dynamic membership --- */

#define AS_BEGUN "server.1=a:1:2:participant\nserver.2=b:1:2:participant\nserver.3=c:1:2:participant\nversion=0"
#define GROWN                                                                                                          \
    "server.1=a:1:2:participant\nserver.2=b:1:2:participant\nserver.3=c:1:2:participant\n"                             \
    "server.4=d:1:2:participant;d:2181\nversion=100000005"
#define WITHOUT_2 "server.1=a:1:2:participant\nserver.3=c:1:2:participant\nversion=100000009"

static void start_as_2(const char *text)
{
    ck_assert_msg(conf_read(&c, text ? write_text("zoo.cfg", text) : path_of("zoo.cfg"), &why) == 0, "%s", why);
    ck_assert_msg(conf_take_id(&c, 2, &why) == 0, "%s", why);
    ck_assert_uint_eq(c.n_warnings, 0);
}

static void begin_as_2(void)
{
    char *text = xasprintf("# "
                           "mine\ntickTime=7\ndataDir=%s\ninitLimit=10\nsyncLimit=5\nreconfigEnabled=true\nclientPort="
                           "2181\npeerType=participant\n"
                           "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n",
                           dir);
    start_as_2(text);
    free(text);
}

/* Updates the files, but executes only the steps before `end`. */
static void follow(int end)
{
    for (int step = 0; step < end; step++)
        ck_assert_msg(members_file(&c, (enum members_step)step, &why) == 0, "%s", why);
}

static void crash(void)
{
    conf_free(&c);
    start_as_2(NULL);
}

static void propose(const char *text, int steps)
{
    ck_assert(conf_propose(&c, slice_str(text)));
    follow(steps);
}

static void hold(const char *text, int steps)
{
    ck_assert(conf_hold(&c, slice_str(text)));
    follow(steps);
}

static char *content(const char *name)
{
    struct bytes text;
    ck_assert_msg(text_read(&text, path_of(name), name, &why) == 0, "%s", why);
    return (char *)text.data;
}

static void expect_files(const char *now, const char *next)
{
    ck_assert_str_eq(c.core.config_text, now);
    if (!next)
        ck_assert_ptr_null(c.core.next_text);
    else
        ck_assert_str_eq(c.core.next_text, next);
    ck_assert_int_eq(c.core.tick_ms, 7);
    ck_assert_int_eq(c.client_port, 2181);
}

TEST(a_crash_between_any_two_steps)
{
    for (int steps = 0; steps <= MEMBERS_STEPS; steps++) {
        begin_as_2();
        propose(GROWN, steps);
        crash();
        expect_files(AS_BEGUN, steps == MEMBERS_STEPS ? GROWN : NULL);
        ck_assert(!c.core.next_is_active);
        follow(MEMBERS_STEPS);
        propose(GROWN, MEMBERS_STEPS);
        hold(GROWN, steps);
        crash();
        expect_files(steps > MEMBERS_NAMED ? GROWN : AS_BEGUN, steps > MEMBERS_NAMED ? NULL : GROWN);
        propose(AS_BEGUN, MEMBERS_STEPS); /* a leader without this information */
        crash();
        ck_assert_ptr_null(c.core.next_text);
        conf_free(&c);
    }
}

TEST(files_as_apache_writes_them)
{
    begin_as_2();
    propose(GROWN, MEMBERS_STEPS);
    char *text = content("zoo.cfg.dynamic.next");
    ck_assert_str_eq(text, GROWN);
    free(text);
    hold(GROWN, MEMBERS_STEPS);
    ck_assert_int_eq(access(path_of("zoo.cfg.dynamic.next"), F_OK), -1);
    text = content("zoo.cfg.dynamic.100000005");
    size_t members = (size_t)(strstr(GROWN, "\nversion") - GROWN);
    ck_assert_msg(strlen(text) == members && strncmp(text, GROWN, members) == 0, "%s", text);
    free(text);
    char *wanted =
        xasprintf("# mine\ntickTime=7\ndataDir=%s\ninitLimit=10\nsyncLimit=5\nreconfigEnabled=true\nclientPort=2181\n"
                  "dynamicConfigFile=%s/zoo.cfg.dynamic.100000005\n",
                  dir, dir);
    text = content("zoo.cfg");
    ck_assert_str_eq(text, wanted);
    free(text);
    free(wanted);
    conf_free(&c);
}

/* The server can find the others after a restart, and does not count itself as part of a quorum. */
TEST(who_is_taken_out_keeps_its_place)
{
    begin_as_2();
    hold(WITHOUT_2, MEMBERS_STEPS);
    ck_assert(!conf_is_listed(&c));
    ck_assert_str_eq(c.self->host, "b");
    ck_assert_str_eq(c.core.config_text, WITHOUT_2);
    crash();
    expect_files(AS_BEGUN, WITHOUT_2);
    ck_assert(c.core.next_is_active);
    hold(WITHOUT_2, MEMBERS_STEPS);
    propose("server.1=a:1:2:participant\nserver.2=b:1:2:participant\nversion=10000000a", MEMBERS_STEPS);
    crash();
    expect_files(AS_BEGUN, WITHOUT_2);
    hold(WITHOUT_2, MEMBERS_STEPS);
    hold("server.1=a:1:2:participant\nversion=10000000a", MEMBERS_STEPS);
    ck_assert_str_eq(c.self->host, "b");
    hold("server.1=a:1:2:participant\nserver.2=e:1:2:participant;e:2181\nversion=10000000b", MEMBERS_STEPS);
    ck_assert_str_eq(c.self->host, "e");
    crash();
    expect_files("server.1=a:1:2:participant\nserver.2=e:1:2:participant;e:2181\nversion=10000000b", NULL);
    ck_assert_str_eq(c.client_address, "e");
    conf_free(&c);
}

/* Tests the addresses for clients. A configuration that was forwarded by other servers must not add addresses, and must
 * not remove all of them. */
TEST(where_clients_are_served)
{
    const char *host;
    uint16_t port;
    char *text = xasprintf(
        "dataDir=%s\ninitLimit=10\nsyncLimit=5\nreconfigEnabled=true\nserver.1=a:1:2;2181\nserver.2=b:1:2;2181\n", dir);
    start_as_2(text);
    free(text);
    ck_assert_str_eq(c.core.config_text,
                     "server.1=a:1:2:participant;0.0.0.0:2181\nserver.2=b:1:2:participant;0.0.0.0:2181\nversion=0");
    hold("server.1=a:1:2:participant;0.0.0.0:2181\nserver.2=b:1:2:participant;0.0.0.0:2181\nversion=100000000",
         MEMBERS_STEPS);
    ck_assert(client_port_change(&c, CLIENT_PLAIN, &host, &port) == CLIENT_PORT_MOVES && port == 2181);
    ck_assert_str_eq(host, "");
    text = content("zoo.cfg.dynamic.100000000");
    ck_assert_str_eq(text, "server.1=a:1:2:participant;0.0.0.0:2181\nserver.2=b:1:2:participant;2181");
    free(text);
    crash();
    ck_assert_str_eq(c.client_address, "");
    /* A list without this information. */
    hold("server.1=a:1:2:participant\nserver.2=b:1:2:participant\nversion=100000001", MEMBERS_STEPS);
    ck_assert_int_eq(client_port_change(&c, CLIENT_PLAIN, &host, &port), CLIENT_PORT_STAYS);
    crash();
    ck_assert_int_eq(c.client_port, 2181);
    hold("server.1=a:1:2:participant\nserver.2=b:1:2:participant;h:2182\nversion=100000002", MEMBERS_STEPS);
    ck_assert(client_port_change(&c, CLIENT_PLAIN, &host, &port) == CLIENT_PORT_MOVES && port == 2182);
    crash();
    ck_assert_int_eq(c.client_port, 2182);
    ck_assert_str_eq(c.client_address, "h");
    conf_free(&c);
}

/* Returns the name of the change of a port, with the place. */
static const char *change_of(enum client_port which)
{
    static char text[100];
    const char *host;
    uint16_t number;
    enum client_port_change change = client_port_change(&c, which, &host, &number);
    if (change != CLIENT_PORT_MOVES) return change == CLIENT_PORT_STAYS ? "stays" : "closes";
    snprintf(text, sizeof text, "%s:%d", host, number);
    client_port_moved(&c, which, host, number);
    return text;
}

TEST(a_list_opens_moves_and_closes_ports)
{
    begin_as_2();
    hold("server.2=b:1:2:participant;h:2181;0.0.0.0:2281\nversion=100000001", MEMBERS_STEPS);
    ck_assert_str_eq(change_of(CLIENT_PLAIN), "h:2181");
    ck_assert_str_eq(change_of(CLIENT_SECURE), ":2281"); /* not opened to other machines */
    char *text = content("zoo.cfg.dynamic.100000001");
    ck_assert_str_eq(text, "server.2=b:1:2:participant;h:2181;2281");
    free(text);
    hold("server.2=b:1:2:participant;;h:2282\nversion=100000002", MEMBERS_STEPS);
    ck_assert_str_eq(change_of(CLIENT_SECURE), "h:2282");
    ck_assert_str_eq(change_of(CLIENT_PLAIN), "closes");
    client_port_closed(&c, CLIENT_PLAIN);
    text = content("zoo.cfg.dynamic.100000002");
    ck_assert_str_eq(text, "server.2=b:1:2:participant;;h:2282");
    free(text);
    crash();
    ck_assert(!c.serves_plain && c.serves_secure && c.secure_port == 2282 && c.knows_x509);
    /* Without any port, the last one stays and moves to zoo.cfg. */
    hold("server.2=b:1:2:participant\nversion=100000003", MEMBERS_STEPS);
    ck_assert_str_eq(change_of(CLIENT_SECURE), "stays");
    crash();
    ck_assert(!c.serves_plain && c.serves_secure && c.secure_port == 2282);
    conf_free(&c);
}

TEST(a_zoo_cfg_keeps_what_a_person_wrote)
{
    static const char text[] = "# ours\r\nserver.1=x\r\nclientPort 1\r\nclientPortListenBacklog=5\r\n! "
                               "server.2=y\r\n\r\ngroup.1 = 1:\\\r\n  2\r\na=b\\";
    struct bytes b = {0};
    begin_as_2();
    hold("server.2=b:1:2:participant;h:2182\nversion=1", 0);
    conf_put_static(&c, slice_str(text), "/a\\b", &b);
    bytes_u8(&b, 0);
    ck_assert_str_eq((char *)b.data,
                     "# ours\r\nclientPortListenBacklog=5\r\n! server.2=y\r\n\r\na=b\\\n\ndynamicConfigFile=/a\\\\b\n");
    bytes_free(&b);
    conf_free(&c);
}

TEST(files_that_cannot_be_written)
{
    begin_as_2();
    ck_assert(conf_propose(&c, slice_str(GROWN)));
    char *draft = xasprintf("%s/zoo.cfg.dynamic.next.tmp/x", dir);
    draft[strlen(draft) - 2] = '\0';
    ck_assert_int_eq(mkdir(draft, 0700), 0);
    ck_assert_int_eq(members_file(&c, MEMBERS_NEXT, &why), -1);
    ck_golden_in(dir, "files that cannot be written", why);
    free(draft);
    conf_free(&c);
    write_text("zoo.cfg.dynamic.next", "server.1=\n");
    ck_assert_int_eq(conf_read(&c, path_of("zoo.cfg"), &why), 0);
    ck_assert_uint_eq(c.n_warnings, 1);
    ck_assert_ptr_nonnull(strstr(c.warnings[0], "/zoo.cfg.dynamic.next: server.1: "));
    conf_free(&c);
}

UNIT("conf_files")
