/* Tests of the search for the owners of sockets, with real processes. */
#include <check.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "os/process/socket_owner.h"
#include "tests/lib/unit.h"

#define PROC_TEST(title) TEST_IF(title, access("/proc/self/fd", R_OK) == 0, "this machine has no /proc")

static struct socket_search *search;

static void setup(void)
{
    search = socket_search_new();
}

static void teardown(void)
{
    socket_search_free(search);
}

static int new_socket(void)
{
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    ck_assert_int_ge(fd, 0);
    return fd;
}

static void ask(struct socket_query *query, int fd)
{
    struct stat st;
    ck_assert_int_eq(fstat(fd, &st), 0);
    socket_search_add(search, query, st.st_ino, geteuid());
}

/* Ends the search in the shortest steps, and returns their number. */
static int count_steps(void)
{
    int steps = 1;
    while (socket_search_run(search, 0)) steps++;
    return steps;
}

CASE("socket owner", setup, teardown)

PROC_TEST(one_search_finds_several_owners_and_prefers_the_ancestor)
{
    struct socket_query of_both, of_child, closed;
    int shared = new_socket(), passed = new_socket(), gone = new_socket(), ends[2];
    ask(&closed, gone);
    ask(&of_both, shared);
    ask(&of_child, passed);
    close(gone);

    ck_assert_int_eq(pipe(ends), 0);
    pid_t child = fork();
    if (child == 0) {
        close(ends[1]);
        _exit((int)read(ends[0], &(char){0}, 1));
    }
    close(passed);
    count_steps();
    close(ends[1]);
    ck_assert_int_eq(waitpid(child, NULL, 0), child);

    ck_assert_int_eq(of_both.owner.pid, getpid());
    ck_assert_int_eq(of_child.owner.pid, child);
    ck_assert(!closed.is_pending && closed.owner.pid == 0);
}

PROC_TEST(a_query_during_a_pass_gets_a_whole_pass)
{
    struct socket_query closed, early, late;
    int lowest = new_socket();
    ask(&closed, lowest);
    ask(&early, new_socket());
    close(lowest);
    while (early.is_pending) socket_search_run(search, 0);

    /* The pass is already beyond this descriptor. */
    ck_assert(closed.is_pending);
    ask(&late, new_socket());
    count_steps();
    ck_assert_int_eq(late.owner.pid, getpid());
}

PROC_TEST(further_sockets_of_an_owner_need_few_steps)
{
    struct socket_query query;
    int skipped = new_socket();
    ask(&query, new_socket());
    count_steps();

    for (int i = 0; i < 100; i++) {
        ask(&query, new_socket());
        ck_assert_int_le(count_steps(), 16);
        ck_assert_int_eq(query.owner.pid, getpid());
    }
    ask(&query, skipped);
    count_steps();
    ck_assert_int_eq(query.owner.pid, getpid());
}

TEST(a_socket_that_cannot_be_found_needs_no_search)
{
    struct socket_query elsewhere, of_other_user;
    socket_search_add(search, &elsewhere, 0, geteuid());
    socket_search_add(search, &of_other_user, 1, geteuid() + 1);
    ck_assert(!elsewhere.is_pending);
    ck_assert(of_other_user.is_pending == (geteuid() == 0));
}

UNIT("socket_owner")
