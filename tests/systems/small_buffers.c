/* A library for LD_PRELOAD that gives each Unix socket the send buffer of macOS. Linux has no such setting for a
 * namespace. tests/systems/run compiles it. */
#define _GNU_SOURCE
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Linux doubles the value, which results in 8 KiB. Unlike macOS, it counts hundreds of bytes for each write. That would
 * block kazoo, which writes single bytes, so Python keeps its buffers. */
static void shrink(int fd)
{
    if (strncmp(program_invocation_short_name, "python", strlen("python")) == 0) return;
    setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &(int){4096}, sizeof(int));
}

int socket(int domain, int type, int protocol)
{
    int fd = (int)syscall(SYS_socket, domain, type, protocol);
    if (fd >= 0 && domain == AF_UNIX) shrink(fd);
    return fd;
}

int socketpair(int domain, int type, int protocol, int fds[2])
{
    if (syscall(SYS_socketpair, domain, type, protocol, fds) != 0) return -1;
    shrink(fds[0]);
    shrink(fds[1]);
    return 0;
}

/* The symbol is named directly, because the C libraries declare the function with different types. */
int accept_and_shrink(int listener, struct sockaddr *from, socklen_t *len) __asm__("accept");
int accept_and_shrink(int listener, struct sockaddr *from, socklen_t *len)
{
    int fd = (int)syscall(SYS_accept4, listener, from, len, 0), domain = 0;
    if (fd >= 0) getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &(socklen_t){sizeof domain});
    if (domain == AF_UNIX) shrink(fd);
    return fd;
}
