/* Tests of name lookups. The linker redirects the system calls of this program, so that the test chooses their
 * results. */
#include "config.h" /* EAI_NODATA */

#include <arpa/inet.h>
#include <check.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "os/names/names.h"
#include "tests/lib/unit.h"

static const char *const *answer; /* string constants, terminated by NULL */
static int error, asked;
static pthread_mutex_t silent = PTHREAD_MUTEX_INITIALIZER; /* while it is locked, no name server responds */

struct one {
    struct addrinfo info;
    struct address at;
};

int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **found)
{
    (void)host;
    (void)service;
    (void)hints;
    pthread_mutex_lock(&silent);
    asked++;
    pthread_mutex_unlock(&silent);
    struct addrinfo **next = found;
    *found = NULL;
    for (size_t i = 0; error == 0 && answer[i]; i++) {
        struct one *o = calloc(1, sizeof *o);
        ck_assert(address_literal(&o->at, answer[i], 0));
        o->info = (struct addrinfo){.ai_family = o->at.any.sa_family,
                                    .ai_addr = &o->at.any,
                                    .ai_addrlen = o->at.len,
                                    .ai_socktype = SOCK_STREAM};
        *next = &o->info;
        next = &o->info.ai_next;
    }
    return error;
}

void freeaddrinfo(struct addrinfo *list)
{
    for (struct addrinfo *next; list; list = next) {
        next = list->ai_next;
        free(list);
    }
}

static void setup(void)
{
    static const char *const both[] = {"::1", "127.0.0.1", "::1", "127.0.0.2", NULL};
    answer = both;
    error = asked = 0;
}

static void are(const struct addresses *a, const char *expected)
{
    char all[512] = "", text[ADDRESS_TEXT_MAX];
    for (size_t i = 0; i < a->n; i++) {
        strcat(all, i > 0 ? " " : "");
        strcat(all, address_text(&a->list[i], text));
    }
    ck_assert_str_eq(all, expected);
}

CASE("names", setup, NULL)

TEST(ipv4_first_and_each_once)
{
    struct addresses a;
    ck_assert_int_eq(names_find(&a, "localhost", 2181), 0);
    are(&a, "127.0.0.1:2181 127.0.0.2:2181 [::1]:2181");
}

TEST(literals_are_not_looked_up)
{
    static const struct {
        const char *host, *find, *listen;
    } hosts[] = {{"10.0.0.7", "10.0.0.7:1", "10.0.0.7:1"},
                 {"::1", "[::1]:1", "[::1]:1"},
                 {"0.0.0.0", "0.0.0.0:1", "0.0.0.0:1 [::]:1"},
                 {"::", "[::]:1", "0.0.0.0:1 [::]:1"}};
    struct addresses a;
    for (size_t i = 0; i < sizeof hosts / sizeof *hosts; i++) {
        ck_assert_int_eq(names_find(&a, hosts[i].host, 1), 0);
        are(&a, hosts[i].find);
        ck_assert_int_eq(names_listen(&a, hosts[i].host, 1), 0);
        are(&a, hosts[i].listen);
    }
    ck_assert_int_eq(names_listen(&a, "", 1), 0);
    are(&a, "127.0.0.1:1 [::1]:1");
    ck_assert_int_eq(asked, 0);
}

TEST(problems_name_their_cause)
{
    static const char *const nothing[] = {NULL};
    struct addresses a;
    answer = nothing;
    char *unknown = strdup(names_problem(names_find(&a, "x", 1)));
    error = EAI_AGAIN;
    ck_assert_str_ne(names_problem(names_find(&a, "x", 1)), unknown);
    free(unknown);
#ifdef EAI_NODATA
    error = EAI_NODATA;
    ck_assert_int_eq(names_find(&a, "x", 1), EAI_NONAME);
#endif
    error = EAI_FAIL;
    ck_assert_str_eq(names_problem(names_find(&a, "x", 1)), gai_strerror(EAI_FAIL));
}

TEST(more_addresses_than_room)
{
    static const char *many[ADDRESSES_MAX + 9];
    static char texts[ADDRESSES_MAX + 8][16];
    struct addresses a;
    for (int i = 0; i < ADDRESSES_MAX + 8; i++) {
        snprintf(texts[i], sizeof texts[i], "127.0.1.%d", i);
        many[i] = texts[i];
    }
    answer = many;
    ck_assert_int_eq(names_find(&a, "many", 1), 0);
    ck_assert_uint_eq(a.n, ADDRESSES_MAX);
}

static bool is_over(const struct lookup *l, int ms)
{
    struct pollfd p = {.fd = lookup_fd(l), .events = POLLIN};
    return poll(&p, 1, ms) == 1;
}

TEST(on_a_thread)
{
    enum { LIMIT_MS = 60000 };
    struct addresses a;
    pthread_mutex_lock(&silent);
    struct lookup *l = lookup_start("localhost", 7), *given_up = lookup_start("localhost", 7);
    ck_assert(!is_over(l, 0));
    lookup_cancel(given_up);
    pthread_mutex_unlock(&silent);
    ck_assert(is_over(l, LIMIT_MS));
    ck_assert_int_eq(lookup_end(l, &a), 0);
    are(&a, "127.0.0.1:7 127.0.0.2:7 [::1]:7");
    l = lookup_start("127.0.0.9", 7);
    ck_assert(is_over(l, 0));
    ck_assert_int_eq(lookup_end(l, &a), 0);
    are(&a, "127.0.0.9:7");
}

UNIT("names")
