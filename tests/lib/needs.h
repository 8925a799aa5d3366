/* The features that unit tests need and that some machines lack, for TEST_IF(). tests/support/needs.py has those of the
 * end-to-end tests. */
#ifndef UNIT_NEEDS_H
#define UNIT_NEEDS_H

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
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
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int bound = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM, 0);
    bool refuses = false;

    if (bound >= 0 && client >= 0 && bind(bound, (struct sockaddr *)&address, sizeof address) == 0) {
        getsockname(bound, (struct sockaddr *)&address, &(socklen_t){sizeof address});
        fcntl(client, F_SETFL, O_NONBLOCK);
        refuses = connect(client, (struct sockaddr *)&address, sizeof address) != 0 && errno == ECONNREFUSED;
        if (!refuses) refuses = poll(&(struct pollfd){.fd = client, .events = POLLOUT}, 1, 1000) == 1;
    }
    close(client);
    close(bound);
    return refuses;
}
#define NO_REFUSAL "a bound port of this machine does not refuse a connection"

/* Returns whether the programs contain the code for Linux. */
static inline bool build_has_linux_code(void)
{
#ifdef __linux__
    return true;
#else
    return false;
#endif
}

/* Returns whether this process is denied access to a file without permissions. Root usually is not. */
static inline bool process_obeys_permissions(void)
{
    char path[] = "/tmp/needs.XXXXXX";
    int made = mkstemp(path);
    if (made < 0) return false;

    fchmod(made, 0);
    int opened = open(path, O_RDONLY);
    if (opened >= 0) close(opened);
    close(made);
    unlink(path);
    return opened < 0;
}

/* Makes this process obey the permissions of files, if necessary as the user nobody. Returns false if that is not
 * possible. privileges_restore() undoes it. */
static inline bool privileges_drop(void)
{
    enum { NOBODY = 65534 };
    return process_obeys_permissions() || (setreuid(NOBODY, geteuid()) == 0 && seteuid(NOBODY) == 0);
}

/* `user` is the result of geteuid() before privileges_drop(). Returns false on failure. */
static inline bool privileges_restore(uid_t user)
{
    return seteuid(user) == 0 && setuid(user) == 0;
}

static inline bool process_can_drop_privileges(void)
{
    uid_t user = geteuid();
    return privileges_drop() && privileges_restore(user);
}
#define KEEPS_PRIVILEGES "this user ignores the permissions of files like root, but cannot act as another user"

#endif
