/* Tests the messages that the supervisor writes to a channel before the server starts. */
#include <check.h>
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "launcher/system/spawn.h"
#include "tests/lib/unit.h"

CASE("preload", NULL, NULL)

TEST(a_small_buffer_is_enlarged)
{
    enum { SMALL = 4096, LEN = 16 * SMALL };
    static char data[LEN];
    int pair[2];
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
    ck_assert_int_eq(setsockopt(pair[0], SOL_SOCKET, SO_SNDBUF, &(int){SMALL}, sizeof(int)), 0);

    ck_assert(spawn_preload(pair[0], data, LEN));
    ck_assert_int_eq(recv(pair[1], data, LEN, MSG_WAITALL), LEN);
    close(pair[0]);
    close(pair[1]);
}

TEST(a_full_buffer_is_an_error_and_does_not_block)
{
    static const char data[4096];
    int pair[2];
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);

    while (spawn_preload(pair[0], data, sizeof data)) continue;
    ck_assert(errno == EAGAIN || errno == ENOBUFS);
    close(pair[0]);
    close(pair[1]);
}

UNIT("spawn")
