/* Tests of members that run Apache ZooKeeper: the option --engine, the output of their four-letter words, and the
 * relays between them. */
#include <arpa/inet.h>
#include <check.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/listener.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "launcher/cluster/apache/apache_expire.h"
#include "launcher/cluster/apache/apache_member.h"
#include "launcher/cluster/apache/apache_process.h"
#include "launcher/cluster/engine.h"
#include "launcher/cluster/network/detour.h"
#include "launcher/cluster/network/relay.h"
#include "launcher/cluster/network/relayed_sessions.h"
#include "launcher/system/text.h"
#include "os/clock.h"
#include "os/files/folder.h"
#include "tests/lib/unit.h"
#include "wire/peer_records.h"

/* --- --engine --- */

CASE("engine", NULL, NULL)

TEST(an_engine_is_for_all_or_for_the_last_ones)
{
    static const struct {
        const char *text;
        int apaches;
        const char *release;
    } cases[] = {{"zkserver", 0, NULL},           {"apache", ENGINE_ALL, NULL},          {"apache:0", 0, NULL},
                 {"apache:2", 2, NULL},           {"apache@3.9.6", ENGINE_ALL, "3.9.6"}, {"apache@3.8.6:1", 1, "3.8.6"},
                 {"apache:1@3.10.0", 1, "3.10.0"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        int apaches = -7;
        char *why = NULL, *release;
        ck_assert(engine_parse(cases[i].text, &apaches, &release, &why));
        ck_assert_int_eq(apaches, cases[i].apaches);
        ck_assert_pstr_eq(release, cases[i].release);
        free(release);
    }
}

TEST(other_engines_are_refused)
{
    static const char *const texts[] = {"",          "Apache",     "apache:",    "apache:x",       "apache:-1",
                                        "apache:65", "zookeeper",  "apache@",    "apache@../x",    "apache@3.9.6:x",
                                        "apache3",   "zkserver@1", "apache:1:2", "apache@3.9@3.8", "apache:1@"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        int apaches;
        char *why = NULL, *release;
        ck_assert_msg(!engine_parse(texts[i], &apaches, &release, &why), "%s", texts[i]);
        ck_assert_ptr_nonnull(strstr(why, "--engine takes"));
        free(why);
    }
}

/* --- the reason in the log --- */

/* path: a template for mkstemp(). */
static void write_log(char *path, const char *text)
{
    int fd = mkstemp(path);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    close(fd);
}

static char *reason_in(const char *text)
{
    char path[] = "/tmp/apache-log-XXXXXX";
    write_log(path, text);
    char *reason = apache_log_reason(path);
    unlink(path);
    return reason;
}

TEST(the_log_names_the_reason)
{
    static const char *const cases[][2] = {
        {"INFO starting\njava.lang.NoClassDefFoundError: io/netty/util/Timer\n\tat a.b(C.java:1)\n\t... 5 more\n",
         "the class io.netty.util.Timer is not on the class path; add its jar to $ZOOKEEPER_HOME/lib"},
        {"java.lang.RuntimeException: My id 1 not in the peer list\n\tat a.b(C.java:1)\nERROR - Exiting JVM with code "
         "1\n",
         "java.lang.RuntimeException: My id 1 not in the peer list"},
        {"java.lang.OutOfMemoryError: Java heap space\njava.io.IOException: closed\nINFO Exiting normally\n",
         "the JVM has run out of memory (java.lang.OutOfMemoryError: Java heap space). For a larger heap, run `down`, "
         "and then `up` with a higher limit, such as SERVER_JVMFLAGS=-Xmx2g"},
        {"java.lang.OutOfMemoryError: Java heap space\nINFO Reading configuration from: zoo.cfg\nINFO b\n", "INFO b"},
        {"INFO a\nINFO b\n", "INFO b"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char *reason = reason_in(cases[i][0]);
        ck_assert_pstr_eq(reason, cases[i][1]);
        free(reason);
    }
}

TEST(only_the_content_of_its_files_is_a_refusal)
{
#define LOADING "\tat org.apache.zookeeper.server.ZKDatabase.loadDataBase(ZKDatabase.java:285)\n"
    static const struct {
        const char *log;
        bool is_refusal;
    } cases[] = {
        {"java.io.EOFException\n" LOADING, true},
        {"java.lang.RuntimeException: Unable to run\n" LOADING "Caused by: java.io.IOException: CRC check failed\n",
         true},
        {"java.lang.OutOfMemoryError: x\nINFO Reading configuration from: a\njava.io.EOFException\n" LOADING, true},
        {"java.net.BindException: Address already in use\n\tat a.b(C.java:1)\n", false},
        {"Exception in thread \"main\" java.lang.OutOfMemoryError: Java heap space\n" LOADING, false},
        {"java.lang.NoClassDefFoundError: org/xerial/snappy/SnappyCodec\n" LOADING, false},
        {"java.io.FileNotFoundException: log.1 (Permission denied)\n" LOADING, false},
        {"java.io.IOException: No space\n\tat java.io.FileOutputStream.writeBytes(Native Method)\n" LOADING, false},
        {"java.io.IOException: Unreasonable length = 2000000\n" LOADING, false}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char path[] = "/tmp/apache-log-XXXXXX";
        write_log(path, cases[i].log);
        ck_assert_msg(apache_log_refused_files(path) == cases[i].is_refusal, "%s", cases[i].log);
        unlink(path);
    }
}

/* --- srvr and mntr, with the output of 3.8.0 --- */

static const char srvr[] = "Zookeeper version: 3.8.0-${mvngit.commit.id}, built on 2022-09-21\n"
                           "Latency min/avg/max: 0/0.0/0\nReceived: 12\nSent: 11\nConnections: 3\nOutstanding: 2\n"
                           "Zxid: 0x200000008\nMode: follower\nNode count: 5\n";

/* The first server may be loading the library while the second one is prepared. */
TEST(the_link_to_the_library_stays_while_it_is_right)
{
    char folder[] = "/tmp/check_launcher_engine.XXXXXX", *variables[2];
    struct stat link;
    ck_assert(mkdtemp(folder) && chdir(folder) == 0 && mkdir("run", 0700) == 0);
    for (int id = 1; id <= 3; id++) {
        setenv("PSEUDO_CLUSTER_WALLCLOCK", id < 3 ? "/dev/null" : "/dev/zero", 1);
        ck_assert(apache_clock_prepare(&(struct member){.id = id}, variables));
        free(variables[0]);
        free(variables[1]);

        /* The first link gets a second name, by which it can be recognised. */
        if (id == 1) ck_assert_int_eq(linkat(AT_FDCWD, "run/clocks/wallclock.so", AT_FDCWD, "first", 0), 0);
        ck_assert_int_eq(lstat("run/clocks/wallclock.so", &link), 0);
        ck_assert_int_eq(link.st_nlink, id < 3 ? 2 : 1);
    }
    ck_assert(remove_tree(folder));
}

TEST(srvr_tells_the_state)
{
    struct apache_status s = {.sessions = -1};
    ck_assert(apache_srvr(srvr, &s));
    ck_assert(s.serving);
    ck_assert_str_eq(s.state, "following");
    ck_assert_int_eq(s.zxid, 0x200000008);
    ck_assert_int_eq(s.znodes, 5);
    ck_assert_int_eq(s.connections, 3);
    ck_assert_int_eq(s.outstanding, 2);
    ck_assert(apache_mntr("zk_version\t3.8.0\nzk_server_state\tfollower\nzk_global_sessions\t7\n", &s));
    ck_assert_int_eq(s.sessions, 7);
}

/* If the whitelist allows only mntr. */
TEST(what_mntr_alone_tells)
{
    struct apache_status s = {.zxid = -1, .znodes = -1, .connections = -1, .outstanding = -1, .sessions = -1};
    ck_assert(apache_mntr("zk_version\t3.8.0\nzk_server_state\tleader\nzk_num_alive_connections\t3\n"
                          "zk_outstanding_requests\t2\nzk_znode_count\t5\n",
                          &s));
    ck_assert(s.serving);
    ck_assert_str_eq(s.state, "leading");
    ck_assert_int_eq(s.connections, 3);
    ck_assert_int_eq(s.outstanding, 2);
    ck_assert_int_eq(s.znodes, 5);
    ck_assert_int_eq(s.zxid, -1);
}

TEST(who_does_not_serve_is_looking)
{
    struct apache_status s = {.serving = true};
    ck_assert(apache_srvr("This ZooKeeper instance is not currently serving requests\n", &s));
    ck_assert(!s.serving);
    ck_assert_str_eq(s.state, "looking");
}

TEST(who_serves_reads_alone_is_looking_too)
{
    struct apache_status s = {.serving = true};
    ck_assert(apache_srvr("Zookeeper version: 3.8.0\nREAD-ONLY mode; serving only read-only clients\nLatency "
                          "min/avg/max: 0/0.0/0\nZxid: 0x100000002\nMode: read-only\nNode count: 6\n",
                          &s));
    ck_assert(!s.serving && s.read_only);
    ck_assert_str_eq(s.state, "looking");
    ck_assert_int_eq(s.zxid, 0x100000002);
    ck_assert(apache_srvr(srvr, &s));
    ck_assert(s.serving && !s.read_only);
}

TEST(what_is_no_answer_changes_nothing)
{
    static const char *const texts[] = {"", "\n\n", "Mode: \n", "Mode: king\nZxid: 0x1\n",
                                        "srvr is not executed because it is not in the whitelist.\n"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct apache_status s = {.zxid = -1, .sessions = -1};
        ck_assert(!apache_srvr(texts[i], &s));
        ck_assert(!apache_mntr(texts[i], &s));
        ck_assert_int_eq(s.zxid, -1);
        ck_assert_int_eq(s.sessions, -1);
    }
}

/* --- dump, with the output of 3.8.0 --- */

TEST(dump_tells_the_sessions)
{
    static const char leader[] =
        "SessionTracker dump:\nSession Sets (3)/(2):\n0 expire at Sun Nov 29 20:00:00 UTC 2026:\n"
        "1 expire at Sun Nov 29 20:00:02 UTC 2026:\n\t0x1000a5c2f3e0000\n"
        "1 expire at Sun Nov 29 20:00:04 UTC 2026:\n\t0xffff000000000001\n"
        "ephemeral nodes dump:\nSessions with Ephemerals (1):\n0x2000000000000:\n\t/0x3\n"
        "Connections dump:\n";
    static const char follower[] = "SessionTracker dump:\nGlobal Sessions(1):\n0x1000a5c2f3e0000\t4000ms\n"
                                   "ephemeral nodes dump:\nSessions with Ephemerals (0):\nConnections dump:\n";
    size_t n = 7;
    int64_t *sessions = apache_dump(leader, &n);
    ck_assert_uint_eq(n, 2);
    ck_assert_int_eq(sessions[0], 0x1000a5c2f3e0000);
    ck_assert_int_eq((int64_t)sessions[1], (int64_t)0xffff000000000001);
    free(sessions);
    sessions = apache_dump(follower, &n);
    ck_assert_uint_eq(n, 1);
    ck_assert_int_eq(sessions[0], 0x1000a5c2f3e0000);
    free(sessions);
}

TEST(what_is_no_dump_tells_none)
{
    static const char *const texts[] = {"", "ephemeral nodes dump:\nSessionTracker dump:\n",
                                        "dump is not executed because it is not in the whitelist.\n",
                                        "SessionTracker dump:\n\t0x1"};
    size_t none = 7;
    free(apache_dump("SessionTracker dump: ephemeral nodes dump:", &none));
    ck_assert_uint_eq(none, 0);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        size_t n;
        ck_assert_ptr_null(apache_dump(texts[i], &n));
    }
}

/* --- relays with real sockets: from server 0 to server 1, which echoes all bytes --- */

static struct event_base *base;
static struct relays relays;
static struct links links;
static struct evconnlistener *server;
static struct bufferevent *client, *served;
static struct evbuffer *heard;
static bool client_closed;
static int held = -1; /* reserves a port, as launcher/cluster/network/ports.c does */

static void on_server_bytes(struct bufferevent *b, void *arg)
{
    (void)arg;
    bufferevent_write_buffer(b, bufferevent_get_input(b));
}

static void on_server_event(struct bufferevent *b, short what, void *arg)
{
    (void)what;
    (void)arg;
    bufferevent_free(b);
    served = NULL;
}

static void on_accept(struct evconnlistener *l, evutil_socket_t fd, struct sockaddr *a, int len, void *arg)
{
    (void)l;
    (void)a;
    (void)len;
    (void)arg;
    struct bufferevent *b = bufferevent_socket_new(base, fd, BEV_OPT_CLOSE_ON_FREE);
    bufferevent_setcb(b, on_server_bytes, NULL, on_server_event, NULL);
    bufferevent_enable(b, EV_READ | EV_WRITE);
    served = b;
}

static void on_client_bytes(struct bufferevent *b, void *arg)
{
    (void)arg;
    evbuffer_add_buffer(heard, bufferevent_get_input(b));
    event_base_loopbreak(base);
}

static void on_client_event(struct bufferevent *b, short what, void *arg)
{
    (void)b;
    (void)arg;
    client_closed = (what & (BEV_EVENT_EOF | BEV_EVENT_ERROR)) != 0;
    if (client_closed) event_base_loopbreak(base);
}

static struct sockaddr_in loopback(uint16_t port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static uint16_t listen_somewhere(void)
{
    struct sockaddr_in a = loopback(0);
    socklen_t len = sizeof a;
    server = evconnlistener_new_bind(base, on_accept, NULL, LEV_OPT_CLOSE_ON_FREE, -1, (struct sockaddr *)&a, sizeof a);
    ck_assert_ptr_nonnull(server);
    ck_assert_int_eq(getsockname(evconnlistener_get_fd(server), (struct sockaddr *)&a, &len), 0);
    return ntohs(a.sin_port);
}

static void setup(void)
{
    base = event_base_new();
    links = (struct links){.n = 2};
    heard = evbuffer_new();
    client_closed = false;
}

static void teardown(void)
{
    if (client) bufferevent_free(client);
    relays_free(&relays);
    if (served) bufferevent_free(served);
    if (server) evconnlistener_free(server);
    client = served = NULL;
    server = NULL;
    if (held >= 0) close(held);
    held = -1;
    evbuffer_free(heard);
    event_base_loop(base, EVLOOP_NONBLOCK); /* memory is freed in the next loop iteration */
    event_base_free(base);
}

static void connect_client(enum relay_kind kind, uint16_t port)
{
    uint16_t at = relays_add(&relays, kind, 0, 1, "127.0.0.1", port);
    ck_assert_uint_ne(at, 0);
    ck_assert_uint_eq(relays_port(&relays, kind, 0, 1), at);
    ck_assert_uint_eq(relays_port(&relays, kind, 1, 0), 0);
    relays_start(&relays, base, &links);
    struct sockaddr_in a = loopback(at);
    client = bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);
    bufferevent_setcb(client, on_client_bytes, NULL, on_client_event, NULL);
    bufferevent_enable(client, EV_READ | EV_WRITE);
    ck_assert_int_eq(bufferevent_socket_connect(client, (struct sockaddr *)&a, sizeof a), 0);
}

/* Runs until this number of bytes has returned, or the connection is closed. */
static void await(size_t bytes)
{
    int64_t deadline = clock_us() + 20 * 1000 * 1000;
    while (evbuffer_get_length(heard) < bytes && !client_closed) {
        struct timeval tick = {1, 0};
        event_base_loopexit(base, &tick);
        event_base_dispatch(base);
        ck_assert_int_lt(clock_us(), deadline);
    }
}

/* Runs all due events, and continues for some time to detect unexpected ones. */
static void run_a_while(void)
{
    struct timeval tick = {0, 20 * 1000};
    event_base_loopexit(base, &tick);
    event_base_dispatch(base);
}

static void ck_heard(const char *text)
{
    await(strlen(text));
    char got[64] = "";
    evbuffer_remove(heard, got, sizeof got - 1);
    ck_assert_str_eq(got, text);
}

static struct sockaddr_in ipv4(const char *host, uint16_t port)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_port = htons(port)};
    ck_assert_int_eq(inet_pton(AF_INET, host, &a.sin_addr), 1);
    return a;
}

/* Returns the port of the relay for an IPv4 address, or 0. Java connects with the mapped IPv6 address. */
static uint16_t relay_of(const struct detour *list, size_t n, const char *host, uint16_t port)
{
    struct sockaddr_in a = ipv4(host, port), at4;
    struct sockaddr_in6 mapped = {.sin6_family = AF_INET6, .sin6_port = htons(port)}, at6;
    struct sockaddr_storage relay;
    char text[64];
    snprintf(text, sizeof text, "::ffff:%s", host);
    ck_assert_int_eq(inet_pton(AF_INET6, text, &mapped.sin6_addr), 1);
    bool found = detour_take(list, n, (struct sockaddr *)&a, &relay);
    memcpy(&at4, &relay, sizeof at4);
    ck_assert_int_eq(detour_take(list, n, (struct sockaddr *)&mapped, &relay), found);
    memcpy(&at6, &relay, sizeof at6);
    if (!found) return 0;
    ck_assert_uint_eq(ntohl(at4.sin_addr.s_addr), INADDR_LOOPBACK);
    ck_assert_str_eq(inet_ntop(AF_INET6, &at6.sin6_addr, text, sizeof text), "::ffff:127.0.0.1");
    ck_assert_uint_eq(at4.sin_port, at6.sin6_port);
    return ntohs(at4.sin_port);
}

CASE("relay", setup, teardown)

TEST(a_detour_is_for_one_address)
{
    const struct sockaddr_in a = ipv4("127.0.0.1", 2888), b = ipv4("127.0.0.2", 2888);
    struct detour list[3];
    ck_assert(detour_set(&list[0], (const struct sockaddr *)&a, 1001));
    ck_assert(detour_set(&list[1], (const struct sockaddr *)&b, 1002));
    ck_assert(detour_set(&list[2], (const struct sockaddr *)&a, 1003));
    ck_assert_uint_eq(relay_of(list, 2, "127.0.0.1", 2888), 1001);
    ck_assert_uint_eq(relay_of(list, 3, "127.0.0.1", 2888), 1003);
    ck_assert_uint_eq(relay_of(list, 3, "127.0.0.2", 2888), 1002);
    ck_assert_uint_eq(relay_of(list, 3, "127.0.0.1", 2889), 0);
    ck_assert_uint_eq(relay_of(list, 3, "192.0.2.1", 2888), 0);
    ck_assert_uint_eq(relay_of(list, 0, "127.0.0.1", 2888), 0);
}

TEST(a_relay_passes_bytes_both_ways)
{
    connect_client(RELAY_QUORUM, listen_somewhere());
    bufferevent_write(client, "hello", 5);
    ck_heard("hello");
}

/* An event loop that is never idle would use a whole processor. */
TEST(a_relay_without_traffic_rests)
{
    connect_client(RELAY_QUORUM, listen_somewhere());
    bufferevent_write(client, "hello", 5);
    ck_heard("hello");
    const struct timeval a_while = {0, 20 * 1000};
    int turns = 0;
    event_base_loopexit(base, &a_while);
    do event_base_loop(base, EVLOOP_ONCE);
    while (++turns < 1000 && !event_base_got_exit(base));
    ck_assert_int_lt(turns, 10);
}

TEST(a_cut_link_keeps_what_was_sent_until_it_heals)
{
    connect_client(RELAY_QUORUM, listen_somewhere());
    bufferevent_write(client, "one", 3);
    ck_heard("one");
    for (int ways = 1; ways <= 3; ways++) {
        links.deaf[1] = ways & 1;
        links.mute[1] = ways & 2;
        relays_apply(&relays);
        bufferevent_write(client, "two", 3);
        run_a_while();
        ck_assert_uint_eq(evbuffer_get_length(heard), 0);
        ck_assert(!client_closed);
        links.deaf[1] = links.mute[1] = false;
        relays_apply(&relays);
        ck_heard("two");
    }
}

TEST(who_connects_across_a_cut_link_waits)
{
    links.deaf[0] = links.mute[0] = true;
    connect_client(RELAY_QUORUM, listen_somewhere());
    bufferevent_write(client, "knock", 5);
    run_a_while();
    ck_assert_uint_eq(evbuffer_get_length(heard), 0);
    ck_assert(!client_closed);
    links.deaf[0] = links.mute[0] = false;
    relays_apply(&relays);
    ck_heard("knock");
}

TEST(a_slow_link_delivers_late_and_in_order)
{
    enum { DELAY_US = 30 * 1000 };
    connect_client(RELAY_QUORUM, listen_somewhere());
    bufferevent_write(client, "a", 1);
    ck_heard("a");
    links.delay_us[1] = DELAY_US;
    links.jitter_us[1] = DELAY_US / 2;
    relays_apply(&relays);
    int64_t began = clock_us();
    for (const char *p = "bcdef"; *p; p++) {
        bufferevent_write(client, p, 1);
        event_base_loop(base, EVLOOP_NONBLOCK);
    }
    ck_heard("bcdef");
    ck_assert_int_ge(clock_us() - began, DELAY_US); /* there and back, each at least half of it */
    links.delay_us[1] = INT64_C(3600000000);
    relays_apply(&relays);
    bufferevent_write(client, "late", 4);
    run_a_while();
    ck_assert_uint_eq(evbuffer_get_length(heard), 0);
    links.delay_us[1] = links.jitter_us[1] = 0;
    relays_apply(&relays);
    ck_heard("late");
}

/* Otherwise that connection would bypass every injected fault. */
TEST(who_names_its_election_port_is_called_back_through_a_relay)
{
    connect_client(RELAY_ELECTION, listen_somewhere());
    uint16_t back = relays_add(&relays, RELAY_ELECTION, 1, 0, "127.0.0.1", 3888);
    char address[32];
    snprintf(address, sizeof address, "127.0.0.1:%u", back);
    struct bytes said = {0}, expected = {0};
    election_hello_put(&said, 7, slice_str("zoo7.example.com:3888"));
    election_hello_put(&expected, 7, slice_str(address));
    bytes_put(&said, "vote", 4);
    bytes_put(&expected, "vote", 4);
    bufferevent_write(client, said.data, 25);
    run_a_while();
    bufferevent_write(client, said.data + 25, said.len - 25);
    await(expected.len);
    ck_assert_uint_eq(evbuffer_get_length(heard), expected.len);
    ck_assert_mem_eq(evbuffer_pullup(heard, -1), expected.data, expected.len);
    bytes_free(&said);
    bytes_free(&expected);
}

TEST(a_dead_election_port_is_told_at_once)
{
    uint16_t port = listen_somewhere();
    evconnlistener_free(server);
    server = NULL;
    connect_client(RELAY_ELECTION, port);
    await(1);
    ck_assert(client_closed);
}

TEST(a_quorum_port_may_open_late)
{
    uint16_t port = listen_somewhere();
    evconnlistener_free(server);
    connect_client(RELAY_QUORUM, port);
    bufferevent_write(client, "early", 5);
    run_a_while();
    ck_assert(!client_closed);
    struct sockaddr_in a = loopback(port);
    server = evconnlistener_new_bind(base, on_accept, NULL, LEV_OPT_CLOSE_ON_FREE | LEV_OPT_REUSEABLE, -1,
                                     (struct sockaddr *)&a, sizeof a);
    ck_assert_ptr_nonnull(server);
    ck_heard("early");
}

TEST(who_is_abandoned_is_left_at_once)
{
    connect_client(RELAY_QUORUM, listen_somewhere());
    bufferevent_write(client, "x", 1);
    ck_heard("x");
    relays_abandon(&relays, 0);
    run_a_while();
    ck_assert(!client_closed);
    relays_abandon(&relays, 1);
    await(1);
    ck_assert(client_closed);
}

/* --- the relay for clients of server 1 --- */

static uint16_t open_to_clients(void)
{
    struct sockaddr_in a = loopback(0);
    socklen_t len = sizeof a;
    int on = 1, fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&a, sizeof a), 0);
    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&a, &len), 0);
    held = fd;
    relays_add_clients(&relays, 1, "127.0.0.1", ntohs(a.sin_port), 0, listen_somewhere());
    relays_start(&relays, base, &links);
    return ntohs(a.sin_port);
}

static void come_in(uint16_t port)
{
    struct sockaddr_in a = loopback(port);
    if (client) bufferevent_free(client);
    client_closed = false;
    client = bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);
    bufferevent_setcb(client, on_client_bytes, NULL, on_client_event, NULL);
    bufferevent_enable(client, EV_READ | EV_WRITE);
    bufferevent_socket_connect(client, (struct sockaddr *)&a, sizeof a);
}

static void ck_nobody_there(uint16_t port)
{
    come_in(port);
    await(1);
    ck_assert(client_closed);
}

TEST(clients_find_a_member_while_it_is_there)
{
    uint16_t port = open_to_clients();
    ck_nobody_there(port);
    relays_watch(&relays, 1, true);
    come_in(port);
    bufferevent_write(client, "ruok", 4);
    ck_heard("ruok");
    ck_assert_uint_eq(relays_clients(&relays, 1, 100, false), 1);
    relays_watch(&relays, 1, false);
    bufferevent_write(client, "stay", 4);
    ck_heard("stay");
    ck_nobody_there(port);
}

TEST(clients_are_refused_or_reset)
{
    uint16_t port = open_to_clients();
    relays_watch(&relays, 1, true);
    come_in(port);
    bufferevent_write(client, "a", 1);
    ck_heard("a");
    ck_assert_uint_eq(relays_clients(&relays, 0, 100, true), 0);
    ck_assert_uint_eq(relays_clients(&relays, 1, 100, true), 1);
    await(1);
    ck_assert(client_closed);
    ck_assert_uint_eq(relays_clients(&relays, 1, 100, false), 0);
    links.refuses[1] = true;
    relays_apply(&relays);
    ck_nobody_there(port);
    links.refuses[1] = false;
    relays_apply(&relays);
    come_in(port);
    bufferevent_write(client, "b", 1);
    ck_heard("b");
}

TEST(clients_that_are_cut_off_wait)
{
    uint16_t port = open_to_clients();
    relays_watch(&relays, 1, true);
    links.cuts_clients[1] = 100;
    relays_apply(&relays);
    come_in(port);
    bufferevent_write(client, "knock", 5);
    run_a_while();
    ck_assert_uint_eq(evbuffer_get_length(heard), 0);
    ck_assert(!client_closed);
    links.cuts_clients[1] = 0;
    relays_apply(&relays);
    ck_heard("knock");
}

/* The client closes its sending side after the request, like `echo ruok | nc`. */
TEST(a_client_that_has_said_all_still_hears_the_answer)
{
    uint16_t port = open_to_clients();
    relays_watch(&relays, 1, true);
    come_in(port);
    bufferevent_write(client, "ruok", 4);
    while (evbuffer_get_length(bufferevent_get_output(client)) > 0) event_base_loop(base, EVLOOP_ONCE);
    ck_assert_int_eq(shutdown(bufferevent_getfd(client), SHUT_WR), 0);
    ck_heard("ruok");
}

static void refuse_event([[maybe_unused]] void *arg, [[maybe_unused]] json_t *event, [[maybe_unused]] int64_t at_us)
{
    ck_abort_msg("the relay has reported a session");
}

TEST(bytes_of_another_protocol_pass_the_tap_unchanged)
{
    /* A word, a record of TLS, a frame that is too short for a connect request, and a negative length. */
    const struct slice starts[] = {SLICE_OF("ruok"), SLICE_OF("\x16\3\1\0\5"), SLICE_OF("\0\0\0\2ab"),
                                   SLICE_OF("\xff\xff\xff\xff")};
    struct relayed_sessions *sessions = relayed_sessions_new(base, 1, (struct relayed_host){.send = refuse_event});
    uint16_t port = open_to_clients();
    relays_tap(&relays, 1, sessions);
    relays_watch(&relays, 1, true);

    for (size_t i = 0; i < sizeof starts / sizeof *starts; i++) {
        uint8_t sent[20000];
        for (size_t at = 0; at < sizeof sent; at++) sent[at] = (uint8_t)(at % 251);
        memcpy(sent, starts[i].p, (size_t)starts[i].len);

        come_in(port);
        bufferevent_write(client, sent, sizeof sent);
        await(sizeof sent);
        ck_assert_uint_eq(evbuffer_get_length(heard), sizeof sent);
        ck_assert_mem_eq(evbuffer_pullup(heard, -1), sent, sizeof sent);
        evbuffer_drain(heard, sizeof sent);
        bufferevent_free(served);
        served = NULL;
    }
    relayed_sessions_free(sessions);
}

UNIT("launcher engine")
