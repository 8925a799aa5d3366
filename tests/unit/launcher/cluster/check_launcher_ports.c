/* Tests the reservation of ports with the rules of bind() on macOS and the BSDs. */
#include "config.h"

#include <arpa/inet.h>
#include <check.h>
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/lib/unit.h"

#ifdef __linux__
#include <sys/syscall.h>

/* Replaces the function of the C library. On those systems, SO_REUSEADDR allows a bind to one address beside a listener
 * at all addresses. Linux allows it if both sockets have SO_REUSEPORT. The symbol is named directly, because the C
 * libraries declare the function with different types. */
int bind_like_bsd(int fd, const struct sockaddr *address, socklen_t len) __asm__("bind");
int bind_like_bsd(int fd, const struct sockaddr *address, socklen_t len)
{
    int reuses = 0;
    socklen_t size = sizeof reuses;
    getsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuses, &size);
    setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &reuses, sizeof reuses);
    return (int)syscall(SYS_bind, fd, address, len);
}
#endif

/* Compiles the branches for those systems. */
#undef __linux__
#include "launcher/cluster/network/ports.c" // NOLINT(bugprone-suspicious-include)

/* Returns a socket that listens at all addresses, and its address on loopback. */
static int listen_everywhere(struct sockaddr_in *at)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    socklen_t len = sizeof *at;
    *at = (struct sockaddr_in){.sin_family = AF_INET};
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)at, len), 0);
    ck_assert_int_eq(listen(fd, 4), 0);
    getsockname(fd, (struct sockaddr *)at, &len);
    at->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    return fd;
}

CASE("all", NULL, NULL)

TEST(a_listener_at_all_addresses_uses_the_port)
{
    struct sockaddr_in at;
    struct ports ports = {0};
    int listener = listen_everywhere(&at);
    ck_assert_uint_eq(ports_reserve(&ports, "127.0.0.1", ntohs(at.sin_port)), 0);
    ck_assert_int_eq(errno, EADDRINUSE);
    ports_release(&ports);
    close(listener);
}

TEST(a_closed_connection_does_not)
{
    struct sockaddr_in at;
    struct ports ports = {0};
    int listener = listen_everywhere(&at), client = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(connect(client, (struct sockaddr *)&at, sizeof at), 0);
    close(accept(listener, NULL, NULL));
    close(client);
    close(listener);
    ck_assert_uint_eq(ports_reserve(&ports, "127.0.0.1", ntohs(at.sin_port)), ntohs(at.sin_port));
    ports_release(&ports);
}

TEST(a_port_without_a_holder_excludes_other_clusters)
{
    struct ports ports = {0}, other = {0};
    uint16_t port = ports_reserve(&ports, "127.0.0.1", 0);
    ports_confirmed(&ports);
    ck_assert_uint_eq(ports_reserve(&other, "127.0.0.1", port), 0);
    ck_assert_int_eq(errno, EADDRINUSE);
    ck_assert_uint_eq(ports_reserve(&other, "0.0.0.0", port), 0);
    ck_assert_int_eq(errno, EADDRINUSE);
    ports_release(&ports);
}

UNIT("ports")
