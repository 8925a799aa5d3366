/* Tests of the HTTP server for administration: it must free all memory of a request, whatever the client does. */
#include <arpa/inet.h>
#include <check.h>
#include <errno.h>
#include <event2/event.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/http.h"
#include "os/names/names.h"
#include "secure/authority.h"
#include "secure/tls.h"
#include "tests/lib/unit.h"

/* --- counting libevent's allocations --- */

static long blocks; /* allocated blocks, without the path of each request, which http.c frees itself */

static void *count_malloc(size_t size)
{
    void *p = malloc(size);
    blocks += p != NULL;
    return p;
}

static void *count_realloc(void *old, size_t size)
{
    blocks += !old;
    return realloc(old, size);
}

static void count_free(void *p)
{
    blocks -= p != NULL;
    free(p);
}

/* --- a server that answers on demand --- */

enum { POSTED_MAX = 1 << 20 };
static struct tls_context *tls; /* NULL: without HTTPS */

static struct {
    struct loop *loop;
    struct http *http;
    struct address at;
    struct http_request *waits; /* the request that waits for an answer */
    int asked, gone;
} it;

static void on_asked(void *arg, struct http_request *q, const char *path, const char *query)
{
    (void)arg;
    (void)query;
    it.asked++;
    blocks--;
    if (strcmp(path, "/now") == 0)
        http_answer(q, HTTP_STATUS_OK, NULL, &(struct bytes){0});
    else
        it.waits = q;
}

static void on_gone(void *arg, struct http_request *q)
{
    (void)arg;
    ck_assert_ptr_eq(q, it.waits);
    it.waits = NULL;
    it.gone++;
}

static void on_trouble(void *arg, const char *text)
{
    (void)arg;
    ck_abort_msg("%s", text);
}

static void begin(void)
{
    char *why = NULL;
    memset(&it, 0, sizeof it);
    it.loop = loop_new();
    struct addresses found;
    ck_assert_int_eq(names_find(&found, "127.0.0.1", 0), 0);
    it.at = found.list[0];
    const struct http_config config = {.loop = it.loop,
                                       .idle_ms = 10000,
                                       .posted_max = POSTED_MAX,
                                       .tls = {tls, false},
                                       .asked = on_asked,
                                       .posted = on_asked,
                                       .gone = on_gone,
                                       .trouble = on_trouble};
    it.http = http_new(&config, &it.at, &why);
    ck_assert_msg(it.http, "%s", why);
}

static void end(void)
{
    http_free(it.http);
    loop_free(it.loop);
}

static void answer(size_t len)
{
    struct bytes body = {0};
    memset(bytes_room(&body, len), 'x', len);
    bytes_grew(&body, len);
    http_answer(it.waits, HTTP_STATUS_OK, "text/plain", &body);
    it.waits = NULL;
}

/* Connects a client that sends this request, and waits until the server has received it. */
static int client(const char *request)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(address_port(&it.at))};
    int fd = socket(AF_INET, SOCK_STREAM, 0), before = it.asked;
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
    ck_assert_int_eq(write(fd, request, strlen(request)), (ssize_t)strlen(request));
    while (it.asked == before) loop_iterate(it.loop, true);
    return fd;
}

enum leaving { CLOSES, RESETS, HALF_CLOSES, STAYS, WAYS };

static void leave(int fd, enum leaving how)
{
    const struct linger reset = {.l_onoff = 1};
    if (how == RESETS) setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    if (how == HALF_CLOSES) shutdown(fd, SHUT_WR);
    if (how == CLOSES || how == RESETS) close(fd);
}

static void iterate(int times)
{
    for (int i = 0; i < times; i++) loop_iterate(it.loop, false);
}

static const char *const requests[] = {
    "GET /later HTTP/1.1\r\nHost: x\r\n\r\n", "GET /later HTTP/1.0\r\n\r\n",
    "POST /later HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\n12345",
    "GET /later HTTP/1.1\r\nHost: x\r\n\r\nGET /later HTTP/1.1\r\nHost: x\r\n\r\n", /* the next follows directly */
};
enum { REQUESTS = sizeof requests / sizeof *requests };

/* Sends one request, after which the client disconnects. Then sends the answer, if there is one, and stops the
 * server. */
static void one(const char *request, enum leaving how, size_t len)
{
    begin();
    int fd = client(request);
    leave(fd, how);
    iterate(10);
    if (len > 0 && it.waits) answer(len);
    iterate(10);
    end();
    ck_assert_ptr_null(it.waits);
    if (how == HALF_CLOSES || how == STAYS) close(fd);
}

static struct tls_context *make_tls(void)
{
    char *why = NULL, path[] = "/tmp/check_http-XXXXXX";
    const struct certificate wanted = {.name = "localhost", .hosts = "DNS:localhost", .days = 1};
    const struct tls_config config = {.server = true,
                                      .key = {"test.keyStore", path, "", "", ""},
                                      .trust = {"test.trustStore", "", "", "", ""},
                                      .key_file = "",
                                      .protocol = "TLS",
                                      .protocols = "",
                                      .ciphers = "",
                                      .client_auth = TLS_AUTH_NONE};
    struct issued i;
    struct authority *a = authority_new("test", 1, &why);
    ck_assert(a && authority_issue(a, &wanted, "password", &i, &why) == 0);
    int fd = mkstemp(path);
    ck_assert_int_eq(write(fd, i.key.data, i.key.len), (ssize_t)i.key.len);
    ck_assert_int_eq(write(fd, i.cert.data, i.cert.len), (ssize_t)i.cert.len);
    close(fd);
    struct tls_context *context = tls_context_new(&config, &why);
    ck_assert_msg(context, "%s", why);
    unlink(path);
    issued_free(&i);
    authority_free(a);
    return context;
}

CASE("leaving", NULL, NULL)

/* Clients without TLS, first alone and then on a port that also accepts HTTPS. */
TEST_LOOP(nothing_stays, 0, 2)
{
    tls = _i == 0 ? NULL : make_tls();
    static const size_t answers[] = {0, 10, 8 << 20}; /* none; one that fits into the socket buffer; a larger one */
    one(requests[0], STAYS, 10);
    long before = blocks;
    for (size_t r = 0; r < REQUESTS; r++)
        for (int how = 0; how < WAYS; how++)
            for (size_t a = 0; a < 3; a++) {
                one(requests[r], (enum leaving)how, answers[a]);
                ck_assert_msg(blocks == before, "request %zu, leaving %d, answer %zu: %ld blocks are left", r, how, a,
                              blocks - before);
            }
    tls_context_free(tls);
    tls = NULL;
}

/* The same while the server continues to run. */
TEST(nothing_gathers)
{
    enum { CLIENTS = 50, TURNS = 100000 };
    long before = 0; /* value after the first client, because the event loop keeps some memory for reuse */
    begin();
    for (int how = 0; how < HALF_CLOSES; how++)
        for (int i = 0; i < CLIENTS; i++) {
            leave(client(requests[0]), (enum leaving)how);
            iterate(3);
            if (it.waits) answer(10);
            for (int n = 0; n < TURNS && blocks != before; n++) iterate(1);
            if (how == 0 && i == 0) before = blocks;
            ck_assert_msg(blocks == before, "leaving %d, client %d: %ld blocks are left", how, i, blocks - before);
        }
    end();
}

CASE("queries", NULL, NULL)

TEST(each_parameter_stands_alone)
{
    static const char *const rows[][2] = {{"a=1&x", "1"},   {"x&a=1", "1"}, {"&&=&a=%32+", "2 "}, {"a", ""},
                                          {"a=1&a=2", "1"}, {"", NULL},     {"b=a&aa", NULL}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct bytes value = {0};
        ck_assert_int_eq(http_query_get(rows[i][0], "a", &value), rows[i][1] != NULL);
        if (rows[i][1]) ck_assert_str_eq(bytes_text(&value), rows[i][1]);
        bytes_free(&value);
    }
}

CASE("limits", NULL, NULL)

#define POST    "POST /later HTTP/1.1\r\nHost: x\r\n"
#define CHUNKED "Transfer-Encoding: chunked\r\n"

/* Sends a text and then n digits. Returns false if the server has closed the connection. */
static bool send_digits(int fd, const char *text, size_t n)
{
    char piece[4096];
    memset(piece, '0', sizeof piece);
    ck_assert_int_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    while (n > 0) {
        ssize_t sent = send(fd, piece, n < sizeof piece ? n : sizeof piece, MSG_DONTWAIT);
        if (sent < 0 && errno != EAGAIN) return false;
        if (sent > 0) n -= (size_t)sent;
        iterate(2);
    }
    return true;
}

/* evhttp has no limit for the input after these texts. Some of them announce a body that evhttp does not wait for. */
static const char *const unlimited[] = {
    POST CHUNKED "\r\n",
    POST CHUNKED "\r\n1\r\nx\r\n",
    POST "Content-Length: 99999999\r\n" CHUNKED "\r\n",
    POST CHUNKED "Content-Length: 99999999\r\n\r\n",
    POST CHUNKED "\r\n9\r\n\r\nfffffff\r\n",
};
enum { UNLIMITED = sizeof unlimited / sizeof *unlimited };

/* The client writes until the server closes the connection, so the result does not depend on timing. */
TEST_LOOP(endless_input_closes_the_connection, 0, 2)
{
    tls = _i == 0 ? NULL : make_tls();
    begin();
    for (size_t i = 0; i < UNLIMITED; i++) {
        int fd = client("GET /now HTTP/1.1\r\nHost: x\r\n\r\n");
        ck_assert_msg(!send_digits(fd, unlimited[i], 8 << 20), "the connection is open after %s", unlimited[i]);
        close(fd);
    }
    close(client("GET /now HTTP/1.1\r\nHost: x\r\n\r\n"));
    end();
    tls_context_free(tls);
    tls = NULL;
}

static void answer_largest_body(void)
{
    while (!it.waits) loop_iterate(it.loop, true);
    ck_assert_uint_eq(http_posted(it.waits).len, POSTED_MAX);
    answer(10);
}

/* The bodies have the same bytes as an endless line. */
TEST_LOOP(a_body_has_its_own_limit, 0, 2)
{
    tls = _i == 0 ? NULL : make_tls();
    begin();
    int fd = client("GET /now HTTP/1.1\r\nHost: x\r\n\r\n");
    ck_assert(send_digits(fd, POST CHUNKED "\r\n80000\r\n", POSTED_MAX / 2));
    ck_assert(send_digits(fd, "\r\n80000\r\n", POSTED_MAX / 2));
    ck_assert(send_digits(fd, "\r\n0\r\n\r\n", 0));
    answer_largest_body();
    ck_assert(send_digits(fd, POST "Expect: 100-continue\r\ncontent-length: 1048576\r\n\r\n", POSTED_MAX));
    answer_largest_body();
    ck_assert(!send_digits(fd, POST CHUNKED "\r\n", 8 << 20));

    close(fd);
    end();
    tls_context_free(tls);
    tls = NULL;
}

int main(void)
{
    event_set_mem_functions(count_malloc, count_realloc, count_free);
    signal(SIGPIPE, SIG_IGN);
    return unit_run("http");
}
