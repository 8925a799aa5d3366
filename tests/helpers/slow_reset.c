/* A library for LD_PRELOAD that imitates a busy machine. A process continues only 200 ms after it has reset a
 * connection, so the other end reacts first. */
#define _GNU_SOURCE
#include <stdbool.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { DELAY_US = 200000 };

int close(int fd)
{
    struct linger linger = {0};
    socklen_t size = sizeof linger;
    bool resets = getsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, &size) == 0 && linger.l_onoff && linger.l_linger == 0;

    int result = (int)syscall(SYS_close, fd);
    if (resets && result == 0) usleep(DELAY_US);
    return result;
}
