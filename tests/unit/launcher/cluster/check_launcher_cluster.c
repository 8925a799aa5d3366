/* Tests of the cluster's folder: finding it, configurations, ports, and deleting only files of the launcher. Each test
 * has its own folder. */
#include <arpa/inet.h>
#include <check.h>
#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "launcher/cluster/cluster.h"
#include "launcher/cluster/network/ports.h"
#include "launcher/cluster/setup/clean/clean.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/setup.h"
#include "launcher/cluster/topology_options.h"
#include "launcher/cluster/votes.h"
#include "launcher/history/disks/member_disks.h"
#include "launcher/system/program.h"
#include "launcher/system/text.h"
#include "os/process/home.h"
#include "tests/lib/golden.h"
#include "tests/lib/needs.h"
#include "tests/lib/unit.h"

static char folder[64];
static char *why;

static void set_up(void)
{
    strcpy(folder, "/tmp/check_launcher-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(folder));
    ck_assert_int_eq(chdir(folder), 0);
    char state[80];
    snprintf(state, sizeof state, "%s/state", folder);
    setenv("XDG_STATE_HOME", state, 1);
    unsetenv("PSEUDO_CLUSTER_DIR");
    why = NULL;
}

static void tear_down(void)
{
    ck_assert_int_eq(chdir("/"), 0);
    ck_assert(remove_tree(folder));
    free(why);
}

static void put_file(const char *path, const char *text)
{
    FILE *f = fopen(path, "w");
    ck_assert_ptr_nonnull(f);
    fputs(text, f);
    fclose(f);
}

/* --- finding --- */

CASE("all", set_up, tear_down)

TEST(the_nearest_folder_with_confs_is_it)
{
    struct cluster c;
    struct globals g = {0};
    ck_assert_int_eq(mkdir("confs", 0777) | mkdir("a", 0777) | mkdir("a/b", 0777), 0);
    put_file("confs/zoo1.cfg", "");
    ck_assert_int_eq(chdir("a/b"), 0);
    ck_assert_int_eq(cluster_locate(&c, &g, &why), 0);
    ck_assert_str_eq(c.dir, folder);
    ck_assert(c.fixed && !c.made);
    cluster_free(&c);
}

TEST(names_and_options_choose)
{
    struct cluster c;
    struct globals g = {0};
    char expected[128];
    ck_assert_int_eq(cluster_locate(&c, &g, &why), 0);
    snprintf(expected, sizeof expected, "%s/state/pseudo-cluster/default", folder);
    ck_assert_str_eq(c.dir, expected);
    ck_assert(c.fixed && c.made);
    cluster_free(&c);

    setenv("PSEUDO_CLUSTER_DIR", "/somewhere/else", 1);
    ck_assert_int_eq(cluster_locate(&c, &g, &why), 0);
    ck_assert_str_eq(c.dir, "/somewhere/else");
    cluster_free(&c);

    g.name = "two";
    ck_assert_int_eq(cluster_locate(&c, &g, &why), 0);
    snprintf(expected, sizeof expected, "%s/state/pseudo-cluster/two", folder);
    ck_assert_str_eq(c.dir, expected);
    ck_assert(!c.fixed);
    char *program = program_call("pseudo-cluster");
    snprintf(expected, sizeof expected, "%s --name two", program);
    ck_assert_str_eq(c.call, expected);
    cluster_free(&c);

    g.dir = "x";
    ck_assert_int_eq(cluster_locate(&c, &g, &why), -1);
    free(why);
    why = NULL;
    g.name = NULL;
    ck_assert_int_eq(cluster_locate(&c, &g, &why), 0);
    snprintf(expected, sizeof expected, "%s/x", folder);
    ck_assert_str_eq(c.dir, expected);
    cluster_free(&c);

    g.dir = "my zoo";
    ck_assert_int_eq(cluster_locate(&c, &g, &why), 0);
    snprintf(expected, sizeof expected, "%s -C 'my zoo'", program);
    ck_assert_str_eq(c.call, expected);
    cluster_free(&c);
    free(program);

    static const char *const bad[] = {"", "../up", "a/b", ".hidden"};
    g.dir = NULL;
    for (size_t i = 0; i < 4; i++) {
        g.name = bad[i];
        ck_assert_int_eq(cluster_locate(&c, &g, &why), -1);
        free(why);
        why = NULL;
    }
}

/* --- preparing --- */

static struct cluster here(void)
{
    ck_assert_int_eq(mkdir("run", 0700) == 0 || errno == EEXIST, 1);
    return (struct cluster){
        .dir = xstrdup(folder), .name = xstrdup("here"), .call = xstrdup("pseudo-cluster"), .made = false};
}

/* $TMPDIR replaces a home folder that does not exist. Its folder must be private. */
TEST(without_home_there_is_a_folder)
{
    struct passwd *user = getpwuid(geteuid());
    char expected[128];
    unsetenv("HOME");
    setenv("TMPDIR", folder, 1);
    char *home = home_folder();
    snprintf(expected, sizeof expected, "%s/pseudo-cluster-home-%d", folder, (int)geteuid());
    ck_assert_str_eq(home, user && access(user->pw_dir, W_OK) == 0 ? user->pw_dir : expected);
    free(home);
    home = home_private();
    ck_assert_str_eq(home, expected);
    free(home);
    ck_assert_int_eq(chmod(expected, 0755), 0);
    ck_assert_ptr_null(home_private());
    ck_assert_int_eq(rmdir(expected) | symlink("/", expected), 0);
    ck_assert_ptr_null(home_private());
}

TEST(confs_are_written_and_kept_and_taken_away)
{
    struct cluster c = here();
    struct ports ports = {0};
    struct failure failure = failure_new();
    put_file("mine", "stays\n");
    ck_assert(cluster_prepare(&c, 3, cluster_find_abandoned, &ports, &failure));
    ck_assert_uint_eq(c.n, 3);
    uint16_t first = c.members[0].client_port;
    for (int id = 1; id <= 3; id++) {
        struct member m;
        ck_assert_msg(member_read(&m, c.members[id - 1].cfg, id, &c.members[id - 1].place, &failure), "%s",
                      failure.text);
        ck_assert_uint_eq(m.client_port, c.members[id - 1].client_port);
        ck_assert_uint_eq(m.quorum_port, c.members[id - 1].quorum_port);
        ck_assert_uint_eq(m.election_port, c.members[id - 1].election_port);
        ck_assert_str_eq(m.client_host, ""); /* only on this machine */
        ck_assert(m.client_port != m.quorum_port && m.quorum_port != m.election_port);
        member_free(&m);
        char path[64], line[16] = "";
        snprintf(path, sizeof path, "data/zoo%d/myid", id);
        FILE *f = fopen(path, "r");
        ck_assert_ptr_nonnull(f);
        ck_assert_ptr_nonnull(fgets(line, sizeof line, f));
        fclose(f);
        ck_assert_int_eq(atoi(line), id);
    }
    ports_release(&ports);
    cluster_free(&c);

    /* The same ports are used again while they are free. Otherwise other ports are chosen. Fewer servers can be
     * requested. */
    c = here();
    ck_assert(cluster_prepare(&c, 3, cluster_find_abandoned, &ports, &failure));
    ck_assert_uint_eq(c.members[0].client_port, first);
    struct cluster second = here();
    struct ports more = {0};
    ck_assert(cluster_prepare(&second, 3, cluster_find_abandoned, &more, &failure));
    ck_assert_uint_ne(second.members[0].client_port, first);
    ports_release(&more);
    cluster_free(&second);
    second = here();
    ck_assert(cluster_prepare(&second, 1, cluster_find_abandoned, &more, &failure));
    ck_assert(second.members[0].standalone && second.members[0].quorum_port == 0);
    ck_assert_int_eq(access("confs/zoo2.cfg", F_OK), -1);
    ports_release(&more);
    cluster_free(&second);
    ports_release(&ports);

    ck_assert_msg(cluster_clean(&c, &(struct clean_report){0}, &failure), "%s", failure.text);
    ck_assert_int_eq(access("data", F_OK), -1);
    ck_assert_int_eq(access("confs", F_OK), -1);
    ck_assert_int_eq(access("run", F_OK), -1);
    ck_assert_int_eq(access("mine", F_OK), 0);
    cluster_free(&c);
}

TEST(somebodys_confs_are_used_or_left_alone)
{
    struct ports probe = {0};
    uint16_t port = ports_reserve(&probe, "127.0.0.1", 0);
    ports_release(&probe);
    char text[256];
    snprintf(text, sizeof text, "tickTime=500\ndataDir=data/own\nclientPort=%u\n", port);
    ck_assert_int_eq(mkdir("confs", 0777), 0);
    put_file("confs/zoo1.cfg", text);
    struct cluster c = here();
    struct ports ports = {0};
    struct failure failure = failure_new();
    ck_assert_msg(cluster_prepare(&c, 1, cluster_find_abandoned, &ports, &failure), "%s", failure.text);
    ck_assert_uint_eq(c.members[0].client_port, port);
    ck_assert_str_eq(c.members[0].data_dir, "data/own");
    ck_assert_int_eq(c.members[0].tick_ms, 500);

    /* The port stays reserved as long as the reservation exists. The error of a second reservation gives the port and
     * its owner. */
    struct cluster second = here();
    struct ports more = {0};
    ck_assert(!cluster_prepare(&second, 1, cluster_find_abandoned, &more, &failure));
    ck_assert_int_eq(failure.exit, EXIT_PORT_BUSY);
    char number[8];
    snprintf(number, sizeof number, "%u", port);
    ck_assert_ptr_nonnull(strstr(failure.text, number));
    ck_assert_ptr_nonnull(strstr(failure.text, "confs/zoo1.cfg"));
    failure_clear(&failure);
    cluster_free(&second);
    cluster_free(&c);
    ports_release(&ports);
    ports_release(&more);

    struct bytes now = {0};
    FILE *f = fopen("confs/zoo1.cfg", "r");
    bytes_grew(&now, fread(bytes_room(&now, 256), 1, 256, f));
    fclose(f);
    ck_assert_uint_eq(now.len, strlen(text));
    ck_assert_int_eq(memcmp(now.data, text, now.len), 0);
    bytes_free(&now);
}

TEST(anothers_data_is_not_touched)
{
    ck_assert_int_eq(mkdir("data", 0777) | mkdir("data/zoo1", 0777), 0);
    put_file("data/zoo1/myid", "7\n");
    struct cluster c = here();
    struct ports ports = {0};
    struct failure failure = failure_new();
    ck_assert(!cluster_prepare(&c, 1, cluster_find_abandoned, &ports, &failure));
    ck_assert_ptr_nonnull(strstr(failure.text, "data/zoo1/myid"));
    failure_clear(&failure);
    ports_release(&ports);
    cluster_free(&c);
}

TEST(the_list_of_what_was_made_cannot_lead_outside)
{
    struct cluster c = here();
    ck_assert_int_eq(mkdir("victim", 0777), 0);
    char list[256];
    snprintf(list, sizeof list, "../%s/victim\n%s/victim\n.\n\nvictim/../victim\n", strrchr(folder, '/') + 1, folder);
    put_file(MADE_LIST, list);
    struct failure failure = failure_new();
    ck_assert(cluster_clean(&c, &(struct clean_report){0}, &failure));
    ck_assert_int_eq(access("victim", F_OK), 0);
    cluster_free(&c);
}

/* --- ports --- */

static int listener(uint16_t port, bool shared)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (shared) setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
    if (bind(fd, (struct sockaddr *)&a, sizeof a) == 0 && listen(fd, 8) == 0) return fd;
    close(fd);
    return -1;
}

static int connected(uint16_t port)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    if (connect(fd, (struct sockaddr *)&a, sizeof a) == 0) return fd;
    ck_assert_int_eq(errno, ECONNREFUSED);
    close(fd);
    return -1;
}

TEST(a_reserved_port_is_its_servers_alone)
{
    struct ports ports = {0};
    uint16_t port = ports_reserve(&ports, "127.0.0.1", 0);
    ck_assert_uint_ne(port, 0);
    ck_assert_int_eq(connected(port), -1); /* a reserved port does not accept connections */
    for (int round = 0; round < 3; round++) {
        int server = listener(port, true);
        ck_assert_int_ge(server, 0);
        int client = connected(port);
        ck_assert_int_ge(client, 0);
        int accepted = accept(server, NULL, NULL);
        ck_assert_int_ge(accepted, 0);
        close(accepted); /* the server closes first, so that TIME_WAIT stays on its port */
        close(client);
        close(server);
        ck_assert_int_eq(connected(port), -1); /* it refuses connections like a stopped server */
    }
    ck_assert_int_eq(listener(port, false), -1); /* another program */
    struct ports other = {0};
    ck_assert_uint_eq(ports_reserve(&other, "127.0.0.1", port), 0); /* another cluster */
    ck_assert_int_eq(errno, EADDRINUSE);
    ports_release(&ports);
    ck_assert_uint_eq(ports_reserve(&other, "127.0.0.1", port),
                      port); /* connections in TIME_WAIT do not prevent a reservation */
    ports_release(&other);
}

TEST(a_port_that_is_shared_with_java_excludes_other_clusters)
{
    struct ports ports = {0}, other = {0};
    uint16_t port = ports_reserve(&ports, "127.0.0.1", 0);
    ports_share(&ports, port);
    ck_assert_uint_eq(ports_reserve(&other, "127.0.0.1", port), 0);
    ck_assert_int_eq(errno, EADDRINUSE);

    int java = listener(port, false);
    ck_assert_int_ge(java, 0);
    close(java);
    ports_release(&ports);
}

static int datagram_socket(uint16_t port)
{
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    if (bind(fd, (struct sockaddr *)&a, sizeof a) == 0) return fd;
    close(fd);
    return -1;
}

/* Where the holder excludes other clusters, a reservation needs one descriptor, and the UDP port stays free. */
TEST(only_other_systems_than_linux_claim_the_udp_port)
{
    struct ports ports = {0};
    uint16_t port = 0;
    int other = -1;

    /* Another program may have this UDP port by chance. */
    for (int tries = 0; tries < 5 && other < 0; tries++) {
        ports_release(&ports);
        port = ports_reserve(&ports, "127.0.0.1", 0);
        other = datagram_socket(port);
    }
    ck_assert_int_eq(other >= 0, build_has_linux_code());
    ports_release(&ports);

    if (other < 0) other = datagram_socket(port);
    ck_assert_int_ge(other, 0);
    ck_assert_uint_eq(ports_reserve(&ports, "127.0.0.1", port), build_has_linux_code() ? port : 0);
    ports_release(&ports);
    close(other);
}

/* The holder of a port in TIME_WAIT, or of one that is shared with Java, cannot exclude other clusters by itself. */
TEST_IF(a_udp_port_neither_blocks_nor_weakens_a_claim, machine_refuses_at_bound_port(), "this needs Linux")
{
    struct ports ports = {0}, other = {0};
    uint16_t port = 0;
    int udp = -1;
    for (int tries = 0; tries < 5 && udp < 0; tries++) {
        ports_release(&ports);
        port = ports_reserve(&ports, "127.0.0.1", 0);
        udp = datagram_socket(port);
    }
    ck_assert_int_ge(udp, 0);

    int server = listener(port, true), client = connected(port);
    close(accept(server, NULL, NULL)); /* the server closes first, so that TIME_WAIT stays on its port */
    close(client);
    close(server);
    ports_release(&ports);
    ck_assert_uint_eq(ports_reserve(&ports, "127.0.0.1", port), port);

    ports_share(&ports, port);
    close(udp);
    ck_assert_uint_eq(ports_reserve(&other, "127.0.0.1", port), 0);
    ck_assert_uint_eq(ports_reserve(&other, "0.0.0.0", port), 0);
    ports_release(&ports);
}

/* The processes keep their reservations until all have reported. A socket in the role of a closed connection keeps the
 * port from other tests. */
TEST_LOOP(one_cluster_wins_a_race_for_a_port, 0, 20)
{
    enum { CLUSTERS = 4 };
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int kept = socket(AF_INET, SOCK_STREAM, 0), begin[2], end[2], results[2], winners = 0;
    setsockopt(kept, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    ck_assert_int_eq(bind(kept, (struct sockaddr *)&a, sizeof a), 0);
    getsockname(kept, (struct sockaddr *)&a, &(socklen_t){sizeof a});
    if (!build_has_linux_code()) close(kept);
    ck_assert(pipe(begin) == 0 && pipe(end) == 0 && pipe(results) == 0);

    char won = 0;
    for (int i = 0; i < CLUSTERS; i++) {
        if (fork() != 0) continue;
        struct ports ports = {0};
        close(begin[1]);
        close(end[1]);
        won = read(begin[0], &won, 1) == 0 && ports_reserve(&ports, "127.0.0.1", ntohs(a.sin_port));
        _exit(write(results[1], &won, 1) != 1 || read(end[0], &won, 1) != 0);
    }

    close(begin[1]);
    for (int i = 0; i < CLUSTERS && read(results[0], &won, 1) == 1; i++) winners += won;
    close(end[1]);
    ck_assert_int_eq(winners, 1);
}

/* A server without a configured address listens on both addresses of localhost. */
TEST(a_port_is_reserved_wherever_its_server_listens)
{
    static const char *const hosts[] = {"127.0.0.1", "::1"};
    struct ports ports = {0}, other = {0};
    uint16_t port = ports_reserve(&ports, "", 0);
    ck_assert_uint_ne(port, 0);
    for (size_t i = 0; i < 2; i++) {
        ck_assert_uint_eq(ports_reserve(&other, hosts[i], port), 0);
        if (errno != EADDRNOTAVAIL && errno != EAFNOSUPPORT) ck_assert_int_eq(errno, EADDRINUSE);
    }
    ports_give_up(&ports, port);
    ck_assert_uint_eq(ports_reserve(&other, "", port), port);
    /* If one of two addresses is in use, neither is reserved. */
    ck_assert_uint_eq(ports_reserve(&ports, "0.0.0.0", port), 0);
    ck_assert_int_eq(errno, EADDRINUSE);
    ports_release(&ports);
    ports_release(&other);
}

TEST(a_port_in_use_cannot_be_reserved)
{
    struct ports ports = {0};
    uint16_t port = ports_reserve(&ports, "127.0.0.1", 0);
    ports_release(&ports);
    int server = listener(port, true);
    ck_assert_int_ge(server, 0);
    ck_assert_uint_eq(ports_reserve(&ports, "127.0.0.1", port), 0);
    ck_assert_int_eq(errno, EADDRINUSE);
    close(server);
}

/* --- small text functions --- */

TEST(near_misses)
{
    static const char *const verbs[] = {"up",    "status", "kill", "stop", "restart",
                                        "pause", "resume", "run",  "down", NULL};
    ck_assert_str_eq(nearest_word("stauts", verbs), "status");
    ck_assert_str_eq(nearest_word("kil", verbs), "kill");
    ck_assert_str_eq(nearest_word("rest", verbs), "restart");
    ck_assert_str_eq(nearest_word("donw", verbs), "down");
    ck_assert_ptr_null(nearest_word("completely", verbs));
    ck_assert_ptr_null(nearest_word("x", verbs));
}

TEST(durations)
{
    static const struct {
        int64_t us;
        const char *text;
    } rows[] = {{400, "0.4 ms"},    {9300, "9.3 ms"},     {41000, "41 ms"},          {999600, "1.0 s"},
                {10000000, "10 s"}, {12340000, "12.3 s"}, {200000000, "3 min 20 s"}, {48599000000, "13 h 30 min"},
                {-5, "0.0 ms"}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct bytes b = {0};
        put_duration(&b, rows[i].us);
        bytes_u8(&b, 0);
        ck_assert_str_eq((char *)b.data, rows[i].text);
        bytes_free(&b);
    }
}

TEST(names_of_many_servers_are_short)
{
    static const struct {
        int ids[9];
        size_t n;
        const char *text;
    } rows[] = {{{0}, 0, ""},
                {{1, 3}, 2, "zoo1, zoo3"},
                {{1, 2, 3, 4, 5}, 5, "zoo1, zoo2, zoo3, zoo4, zoo5"},
                {{1, 2, 3, 4, 5, 6}, 6, "zoo1-6"},
                {{1, 3, 4, 5, 6, 7, 8, 9, 11}, 9, "zoo1, zoo3-9, zoo11"}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct bytes b = {0};
        put_server_names(&b, rows[i].ids, rows[i].n);
        bytes_u8(&b, 0);
        ck_assert_str_eq((char *)b.data, rows[i].text);
        bytes_free(&b);
    }
}

TEST(typed_durations)
{
    static const struct {
        const char *text;
        int64_t bare_us, us; /* us -1: invalid */
    } rows[] = {{"500ms", US_PER_S, 500000},
                {"5s", US_PER_MS, 5000000},
                {"2m", US_PER_S, 120000000},
                {"2min", US_PER_S, 120000000},
                {"1h", US_PER_S, INT64_C(3600000000)},
                {"1.5s", US_PER_S, 1500000},
                {"200us", US_PER_S, 200},
                {"50", US_PER_MS, 50000},
                {"5", US_PER_S, 5000000},
                {"0", US_PER_S, 0},
                {"24h", US_PER_S, INT64_C(86400000000)},
                {"25h", US_PER_S, -1},
                {"5x", US_PER_S, -1},
                {"5 s", US_PER_S, -1},
                {"-5s", US_PER_S, -1},
                {"0x10", US_PER_S, -1},
                {"s", US_PER_S, -1},
                {"", US_PER_S, -1}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        int64_t us = -1;
        ck_assert_msg(parse_duration(rows[i].text, rows[i].bare_us, &us) == (rows[i].us >= 0), "%s", rows[i].text);
        if (rows[i].us >= 0) ck_assert_int_eq(us, rows[i].us);
    }
}

TEST(a_session_id_is_hexadecimal_or_decimal)
{
    static const struct {
        const char *text;
        int64_t id;
    } rows[] = {{"0x10000094b550000", 0x10000094b550000},
                {"10000094b550000", 0x10000094b550000},
                {"72057633956495360", 0x10000094b550000},
                {"0100000000000000", 0x100000000000000},
                {"0xff00000000000001", (int64_t)0xff00000000000001},
                {"18374686479671623681", (int64_t)0xff00000000000001},
                {"99999999999999999999", 0},
                {"0x100000000000000000", 0},
                {"0x0", 0},
                {"-5", 0},
                {" 5", 0},
                {"0x5 ", 0},
                {"zoo1", 0},
                {"", 0}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        int64_t id = 0;
        ck_assert_msg(parse_session(rows[i].text, &id) == (rows[i].id != 0), "%s", rows[i].text);
        ck_assert_msg(id == rows[i].id, "%s: 0x%llx", rows[i].text, (unsigned long long)id);
    }
}

/* --- groups and weights --- */

static bool takes(struct topology *t, const char *option, const char *value)
{
    free(why);
    why = topology_take(&(struct option_row){.to = t, .name = option}, value);
    return !why;
}

static void ck_vote(const struct topology *t, int id, int64_t group, int64_t weight)
{
    int64_t g, w;
    topology_vote(t, id, &g, &w);
    ck_assert_msg(g == group && w == weight, "zoo%d: group %d weight %d", id, (int)g, (int)w);
}

TEST(groups_and_weights_are_read)
{
    struct topology t = {0};
    ck_vote(&t, 2, 0, 1);
    ck_assert(topology_fits(&t, 3, &why));
    ck_assert(takes(&t, "weights", "3,0,5=2"));
    ck_vote(&t, 1, 1, 3);
    ck_vote(&t, 2, 1, 0);
    ck_vote(&t, 3, 1, 1);
    ck_vote(&t, 5, 1, 2);
    ck_assert(topology_fits(&t, 5, &why));
    ck_assert(!topology_fits(&t, 4, &why));
    ck_golden("groups and weights are read", why);
    ck_assert(takes(&t, "groups", "1:4,2:3:5"));
    ck_vote(&t, 4, 1, 1);
    ck_vote(&t, 5, 2, 2);
    ck_assert(topology_fits(&t, 5, &why));
    free(why);
    ck_assert(!topology_fits(&t, 6, &why));
    ck_golden("groups and weights are read 2", why);
    ck_assert(takes(&t, "groups", "1:2,2:3"));
    ck_assert(!topology_fits(&t, 3, &why));
    ck_golden("groups and weights are read 3", why);
    ck_assert(takes(&t, "groups", "1:2,3") && takes(&t, "weights", "0,0,3=0"));
    free(why);
    ck_assert(!topology_fits(&t, 3, &why));
    static const char *const bad[] = {"", "1:", ":1", "1,,2", "a", "256:1", "1:2,", "1;2", "1:99999"};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) ck_assert_msg(!takes(&t, "groups", bad[i]), "%s", bad[i]);
    static const char *const heavy[] = {"", "1,", "=1", "1=", "1=2=3", "-1", "1:2", "99999999"};
    for (size_t i = 0; i < sizeof heavy / sizeof *heavy; i++)
        ck_assert_msg(!takes(&t, "weights", heavy[i]), "%s", heavy[i]);
    ck_assert(!takes(&t, "set", "group.1=1") && !takes(&t, "set", "weight.1=1"));
    topology_free(&t);
}

/* Each given option is stored, loaded, and printed as it was typed. */
TEST(each_option_survives_its_file)
{
    static const char *const given[][3] = {{"observers", "2", " 2"},         {"port", "3000", " 3000"},
                                           {"port-step", "5", " 5"},         {"tick", "2s", " 2000ms"},
                                           {"groups", "1:2,3", " 1:2,3"},    {"listen", "127.0.0.1", " 127.0.0.1"},
                                           {"tls", "required", "=required"}, {"kerberos", NULL, ""}};
    struct topology t = {0}, again = {0};
    for (size_t i = 0; i < sizeof given / sizeof *given; i++) ck_assert(takes(&t, given[i][0], given[i][1]));
    json_t *stored = topology_options_json(&t);
    ck_assert(topology_options_load(&again, stored));

    json_t *typed = topology_options_typed(&again);
    ck_assert_uint_eq(json_object_size(typed), sizeof given / sizeof *given);
    for (size_t i = 0; i < sizeof given / sizeof *given; i++) {
        char *name = xasprintf("--%s", given[i][0]);
        ck_assert_pstr_eq(json_string_value(json_object_get(typed, name)), given[i][2]);
        free(name);
    }

    json_object_set_new(stored, "port_step", json_integer(65536));
    ck_assert(!topology_options_load(&(struct topology){0}, stored));
    json_decref(typed);
    json_decref(stored);
    topology_free(&again);
    topology_free(&t);
}

/* The stored groups, weights and changes of members can be read again. */
TEST(a_topology_is_remembered)
{
    struct topology t = {0}, again;
    ck_assert_int_eq(mkdir("run", 0700), 0);
    ck_assert(takes(&t, "groups", "1:2,3") && takes(&t, "weights", "3=2") && takes(&t, "tls", "required") &&
              takes(&t, "sasl", NULL));
    t.members = xcalloc(2, sizeof *t.members);
    t.members[0] = (struct member){.id = 1, .group = 1, .weight = 1};
    t.members[1] = (struct member){.id = 7, .observer = true, .engine = ENGINE_APACHE, .weight = 1};
    t.n_members = 2;
    t.has_leaving = true;
    t.leaving = 3;
    t.leaving_keeps_data = true;
    ck_assert(topology_store(&t, ".", &why));
    topology_load(&again, ".");
    ck_vote(&again, 1, 1, 1);
    ck_vote(&again, 2, 1, 1);
    ck_vote(&again, 3, 2, 2);
    ck_assert(again.tls == TLS_MODE_REQUIRED && again.sasl);
    ck_assert_uint_eq(again.n_members, 2);
    ck_assert_int_eq(again.members[1].id, 7);
    ck_assert(again.members[1].observer && again.members[1].engine == ENGINE_APACHE);
    ck_assert_int_eq(again.members[0].group, 1);
    ck_assert(again.leaving == 3 && again.leaving_keeps_data);
    topology_free(&t);
    topology_free(&again);
}

TEST(ipv6_addresses_have_brackets)
{
    char host[] = "::1";
    struct member m = {.id = 1, .quorum_host = host, .client_host = host, .quorum_port = 5, .election_port = 6};
    struct cluster c = {.members = &m, .n = 1, .reconfigures = true};
    struct bytes b = {0};
    m.client_port = 7;
    conf_put_servers(&b, &c, 0);
    ck_slice_eq(bytes_slice(&b), "server.1=[::1]:5:6;[::1]:7\n");
    bytes_free(&b);
}

TEST(what_counts_is_told)
{
    struct cluster c = {.members = xcalloc(4, sizeof *c.members), .n = 4, .grouped = true};
    for (int i = 0; i < 4; i++)
        c.members[i] = (struct member){.id = i + 1, .group = i < 2 ? 1 : 2, .weight = i == 0 ? 2 : 1};
    c.members[3].membership = MEMBER_GONE;
    members_quorum(&c.quorum, c.members, c.n);
    json_t *told = votes_json(&c, member_bit(1) | member_bit(2), 1);
    struct votes votes = votes_of(told);
    struct bytes b = {0};
    votes_put_running(&b, &votes);
    bytes_printf(&b, "; ");
    votes_put_needed(&b, &votes);
    bytes_printf(&b, "\n");
    votes_put_groups(&b, &votes, "- ");
    bytes_u8(&b, 0);
    ck_golden("what counts is told", (char *)b.data);
    json_decref(told);
    for (int i = 0; i < 4; i++) c.members[i].group = 1;
    members_quorum(&c.quorum, c.members, c.n);
    told = votes_json(&c, member_bit(1) | member_bit(2), 2);
    votes = votes_of(told);
    bytes_clear(&b);
    votes_put_running(&b, &votes);
    bytes_printf(&b, "; ");
    votes_put_needed(&b, &votes);
    bytes_u8(&b, 0);
    ck_golden("what counts is told 2", (char *)b.data);
    json_decref(told);
    bytes_free(&b);
    free(c.members);
}

TEST(last_lines)
{
    ck_assert_ptr_null(last_line("nothing"));
    put_file("empty", "");
    ck_assert_ptr_null(last_line("empty"));
    put_file("log", "first\nsecond\n\n");
    char *line = last_line("log");
    ck_assert_str_eq(line, "second");
    free(line);
}

UNIT("cluster")
