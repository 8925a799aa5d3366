/* Tests the lookup of SRV records with a name server of this program's own, on loopback. */
#include <arpa/inet.h>
#include <check.h>
#include <netdb.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "os/names/services.h"
#include "tests/lib/unit.h"

enum { HEAD = 12, RECORD_HEAD = 12 };

struct record {
    uint16_t port;
    const char *host; /* encoded as in the protocol, without the last byte */
};

static const struct record *records;                      /* the last one has no host */
static const char known[] = "\3_zk\4_tcp\7example\4test"; /* the only name with records */
static int fd;
static struct sockaddr_in place;

static void put_number(unsigned char *p, unsigned v)
{
    p[0] = (unsigned char)(v >> 8);
    p[1] = (unsigned char)v;
}

/* Answers one query. Returns false after an empty datagram, which ends the name server. */
static bool answer_one(void)
{
    unsigned char m[512] = {0};
    struct sockaddr_in from;
    socklen_t size = sizeof from;
    ssize_t len = recvfrom(fd, m, sizeof m, 0, (struct sockaddr *)&from, &size);
    if (len == 0) return false;
    ck_assert_int_gt(len, HEAD);
    size_t end = HEAD;
    while (m[end] != 0) end += m[end] + 1u;
    end += 5; /* the end of the name, type and class; further sections are dropped */
    uint16_t n = 0;
    bool is_known = strcmp((char *)m + HEAD, known) == 0;
    for (const struct record *r = records; is_known && r->host; r++, n++) {
        size_t host = strlen(r->host) + 1;
        const unsigned char head[RECORD_HEAD] = {0xc0, HEAD, 0, 33, 0, 1, 0, 0, 0, 0, 0, (unsigned char)(6 + host)};
        memcpy(m + end, head, sizeof head);
        memset(m + end + RECORD_HEAD, 0, 4);
        put_number(m + end + RECORD_HEAD + 4, r->port);
        memcpy(m + end + RECORD_HEAD + 6, r->host, host);
        end += RECORD_HEAD + 6 + host;
    }
    put_number(m + 2, n > 0 ? 0x8180 : 0x8183);
    put_number(m + 6, n);
    put_number(m + 10, 0);
    ck_assert_int_eq(sendto(fd, m, end, 0, (struct sockaddr *)&from, size), (ssize_t)end);
    return true;
}

static void *answer_all(void *arg)
{
    while (answer_one()) continue;
    return arg;
}

static void serve(void)
{
    socklen_t size = sizeof place;
    fd = socket(AF_INET, SOCK_DGRAM, 0);
    place = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&place, sizeof place), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&place, &size), 0);
}

static void stop(void)
{
    close(fd);
}

static int find(struct bytes *list, const char *name, const struct record *with)
{
    pthread_t server;
    records = with;
    ck_assert_int_eq(pthread_create(&server, NULL, answer_all, NULL), 0);
    int error = services_find(list, name, &place);
    ck_assert_int_eq(sendto(fd, "", 0, 0, (struct sockaddr *)&place, sizeof place), 0);
    pthread_join(server, NULL);
    bytes_u8(list, 0);
    return error;
}

#define NO_RESOLVER "this resolver cannot select a name server"

CASE("SRV", serve, stop)

TEST_IF(servers_of_a_service, services_have_full_resolver(), NO_RESOLVER)
{
    static const struct record some[] = {{2181, "\3zk1\7example"}, {0, "\3zk2"}, {2182, "\3zk3"}, {0, NULL}};
    struct bytes list = {0};
    ck_assert_int_eq(find(&list, "_zk._tcp.example.test", some), 0);
    ck_assert_str_eq((char *)list.data, "zk1.example:2181,zk3:2182");
    bytes_free(&list);
}

TEST_IF(a_name_without_records, services_have_full_resolver(), NO_RESOLVER)
{
    static const struct record none[] = {{0, NULL}};
    struct bytes list = {0};
    ck_assert_int_eq(find(&list, "_zk._tcp.example.test", none), EAI_NONAME);
    bytes_free(&list);
}

/* As in a pod of Kubernetes. LOCALDOMAIN replaces the line `search` of resolv.conf. */
TEST_IF(a_short_name_is_found_in_the_search_domains, services_have_full_resolver(), NO_RESOLVER)
{
    static const struct record some[] = {{2181, "\3zk1"}, {0, NULL}};
    struct bytes list = {0};
    setenv("LOCALDOMAIN", "other.test example.test", 1);
    ck_assert_int_eq(find(&list, "_zk._tcp", some), 0);
    ck_assert_str_eq((char *)list.data, "zk1:2181");
    bytes_free(&list);
}

UNIT("services")
