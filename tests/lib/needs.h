/* The features that unit tests need and that some machines lack, for TEST_IF(). tests/support/needs.py has those of the
 * end-to-end tests. */
#ifndef UNIT_NEEDS_H
#define UNIT_NEEDS_H

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <unistd.h>

/* Returns whether a socket can bind this IPv4 address. macOS has only 127.0.0.1 on its loopback interface. */
static inline bool machine_has_address(const char *host)
{
    struct sockaddr_in address = {.sin_family = AF_INET};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (fd < 0) return false;

    inet_pton(AF_INET, host, &address.sin_addr);
    bool bound = bind(fd, (struct sockaddr *)&address, sizeof address) == 0;
    close(fd);
    return bound;
}

/* Returns whether a port that is bound and does not listen refuses connections. macOS drops their packets. */
static inline bool machine_refuses_at_bound_port(void)
{
#ifdef __linux__
    return true;
#else
    return false;
#endif
}

#endif
