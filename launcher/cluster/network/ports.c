/* Reserves ports. Each socket of a reservation gets its options before bind(), as socket(7) requires.
 *
 * The holder excludes other programs. It is a TCP socket with SO_REUSEPORT, so only a process of the same user that
 * sets this option can listen there. Such a process may be there already, so an exclusive bind() tests the port first.
 * That test also detects the holder of another cluster. On Linux, a lock makes the test and the bind() one step.
 *
 * The holder cannot exclude other clusters if it has SO_REUSEADDR, or if the system has no such lock. The claim then
 * excludes them. On Linux, it is an abstract socket that is named after the address and the port. Other systems have a
 * UDP socket at the same address and port, without options, so they grant it only once. */
#include "launcher/cluster/network/ports.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/map.h"
#include "base/rnd.h"
#include "base/xalloc.h"
#include "launcher/cluster/network/hostnames.h"
#include "os/clock.h"
#include "os/names/names.h"

/* Connecting a UDP socket sends nothing and only looks for a route. */
bool ports_have_loopback(void)
{
    const struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_port = htons(1), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    bool has = fd >= 0 && connect(fd, (const struct sockaddr *)&to, sizeof to) == 0;
    int error = errno;
    if (fd >= 0) close(fd);
    errno = error;
    return has;
}

/* --- sockets --- */

struct reservation {
    struct address at;
    int claim, holder; /* -1: released */
};

enum { EXCLUSIVE = 0, REUSE_ADDRESS = 1, REUSE_PORT = 2 };

static bool set_flag(int fd, int option, int value)
{
    return setsockopt(fd, SOL_SOCKET, option, &value, sizeof value) == 0;
}

/* Closes a socket unless it is -1, and keeps errno. */
static void release(int *fd)
{
    int error = errno;
    if (*fd >= 0) close(*fd);
    *fd = -1;
    errno = error;
}

/* Returns a bound socket, or -1 with errno. reuse: EXCLUSIVE, or a sum of the REUSE_ values. */
static int bind_socket(const struct address *a, int type, int reuse)
{
    int fd = socket(a->any.sa_family, type, 0);
    if (fd < 0) return -1;
    fcntl(fd, F_SETFD, FD_CLOEXEC);
    if (a->any.sa_family == AF_INET6) setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){1}, sizeof(int));

    bool ok = !(reuse & REUSE_ADDRESS) || set_flag(fd, SO_REUSEADDR, 1);
    ok = ok && (!(reuse & REUSE_PORT) || set_flag(fd, SO_REUSEPORT, 1));
    if (!ok || bind(fd, &a->any, a->len) != 0) release(&fd);
    return fd;
}

/* --- one address --- */

bool ports_is_accepting(const struct address *a, int within_ms)
{
    int fd = socket(a->any.sa_family, SOCK_STREAM, 0);
    if (fd < 0) return false;
    fcntl(fd, F_SETFL, O_NONBLOCK);
    int error = connect(fd, &a->any, a->len) == 0 ? 0 : errno;

    struct pollfd answer = {.fd = fd, .events = POLLOUT};
    socklen_t len = sizeof error;
    if (error == EINPROGRESS && poll(&answer, 1, within_ms) == 1) getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len);
    close(fd);
    return error == 0;
}

/* Returns true if a program listens at this address, although bind() with SO_REUSEADDR has succeeded there. macOS and
 * the BSDs allow that for 127.0.0.1 beside a listener at 0.0.0.0, which would get the clients of a server that is down.
 * Linux does not allow it (socket(7)). */
static bool has_other_listener(const struct address *a)
{
#ifdef __linux__
    (void)a;
    return false;
#else
    enum { ANSWER_WITHIN_MS = 200 };
    return ports_is_accepting(a, ANSWER_WITHIN_MS);
#endif
}

/* Tests whether the TCP port is free, and replaces port 0 by a free one. Returns the value of `reuse` that a bind()
 * there needs, or -1 with errno. */
static int test_port(struct address *a)
{
    int reuse = EXCLUSIVE, fd = bind_socket(a, SOCK_STREAM, reuse);

    /* The port may only have connections of a previous server in TIME_WAIT. */
    if (fd < 0 && errno == EADDRINUSE) {
        reuse = REUSE_ADDRESS;
        fd = bind_socket(a, SOCK_STREAM, reuse);
    }
    bool is_bound = fd >= 0 && getsockname(fd, &a->any, &a->len) == 0;
    release(&fd); /* it would hide another listener */
    if (!is_bound) return -1;
    if (reuse == EXCLUSIVE || !has_other_listener(a)) return reuse;
    errno = EADDRINUSE;
    return -1;
}

/* Returns a socket with an abstract name (unix(7)), which has the same scope as a port. Returns -1 with errno, which is
 * EADDRINUSE if another socket has the name. */
static int bind_name(uint16_t port, const char *host)
{
#ifdef __linux__
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    snprintf(name.sun_path + 1, sizeof name.sun_path - 1, "pseudo-cluster port %u%s%s", port, *host ? " at " : "",
             host);

    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && bind(fd, (const struct sockaddr *)&name, sizeof name) != 0) release(&fd);
    return fd;
#else
    (void)port;
    (void)host;
    errno = ENOSYS;
    return -1;
#endif
}

/* Takes the claim unless the reservation has it. Returns false with errno. */
static bool claim(struct reservation *r)
{
    if (r->claim >= 0) return true;

    const struct address *a = &r->at;
    bool is_v6 = a->any.sa_family == AF_INET6;
    bool is_wildcard = is_v6 ? IN6_IS_ADDR_UNSPECIFIED(&a->v6.sin6_addr) : a->v4.sin_addr.s_addr == htonl(INADDR_ANY);

    /* The wildcard address includes the loopback address, which most other clusters use. So both have one name. */
    char host[ADDRESS_TEXT_MAX];
    const char *loopback = is_v6 ? "::1" : "127.0.0.1";
    r->claim = bind_name(address_port(a), is_wildcard ? loopback : address_host(a, host));
    if (r->claim >= 0 || errno == EADDRINUSE) return r->claim >= 0;

    r->claim = bind_socket(a, SOCK_DGRAM, EXCLUSIVE);
    if (r->claim < 0) return false;

    /* A socket that is connected to itself refuses datagrams, as a closed port does. Otherwise a Kerberos client waits
     * for a KDC that is down. At a wildcard address, connect() would narrow the claim to one address. */
    if (!is_wildcard) (void)connect(r->claim, &a->any, a->len);
    return true;
}

/* Locks a port number against other clusters, and waits up to a second for that. Returns the socket of the lock, or -1
 * with errno if the system has not granted it. */
static int lock_number(uint16_t port)
{
    enum { TRIES = 1000, PAUSE_MS = 1 };
    for (int tries = 1;; tries++) {
        int fd = bind_name(port, "");
        if (fd >= 0 || errno != EADDRINUSE || tries == TRIES) return fd;
        poll(NULL, 0, PAUSE_MS);
    }
}

/* Tests the port and binds the holder, while the caller has the lock or the claim. Returns false with errno. */
static bool hold(struct reservation *r, bool is_locked)
{
    /* A port that needs SO_REUSEADDR may have the holder of another cluster, which then has the claim. */
    int reuse = test_port(&r->at);
    if (reuse < 0 || (reuse == REUSE_ADDRESS && !claim(r))) return false;

    r->holder = bind_socket(&r->at, SOCK_STREAM, REUSE_PORT);
    if (r->holder >= 0 && is_locked) release(&r->claim);
    if (r->holder >= 0 || reuse == EXCLUSIVE) return r->holder >= 0;

    /* SO_REUSEADDR would admit other programs while no server listens. A system may ignore its late removal. */
    r->holder = bind_socket(&r->at, SOCK_STREAM, REUSE_ADDRESS | REUSE_PORT);
    if (r->holder >= 0) set_flag(r->holder, SO_REUSEADDR, 0);
    return r->holder >= 0;
}

/* Opens the sockets of a reservation at r->at. Returns false with errno, and then leaves none open. */
static bool reserve_address(struct reservation *r)
{
    r->claim = r->holder = -1;
    if (address_port(&r->at) == 0 && test_port(&r->at) < 0) return false;

    int lock = lock_number(address_port(&r->at));
    if (lock < 0 && errno == EADDRINUSE) return false;

    bool is_held = (lock >= 0 || claim(r)) && hold(r, lock >= 0);
    if (!is_held) release(&r->claim);
    release(&lock);
    return is_held;
}

static void reservation_end(struct reservation *r)
{
    release(&r->holder);
    release(&r->claim);
}

/* --- all addresses of a host --- */

/* Reserves the port at all addresses. Returns the port, or 0 with errno if nothing was reserved. */
static uint16_t reserve_all(struct ports *p, const struct addresses *at, uint16_t port)
{
    int before = p->count;
    int error = 0;
    for (size_t i = 0; i < at->n; i++) {
        struct reservation r = {.at = at->list[i]};
        address_set_port(&r.at, port);
        if (!reserve_address(&r)) {
            error = errno;
            if (error == EADDRNOTAVAIL || error == EAFNOSUPPORT) continue;
            ports_release_above(p, before);
            break;
        }
        p->list = xrealloc(p->list, sizeof *p->list * (size_t)(p->count + 1));
        p->list[p->count++] = r;
        port = address_port(&r.at);
    }
    errno = error;
    return p->count > before ? port : 0;
}

/* Returns the next port to try for a server without a fixed one; 0 lets the system choose. Without a holder, the system
 * could assign the port to any other socket, so it is then taken from below the ephemeral ports of macOS. */
static uint16_t propose_port(void)
{
#ifdef __linux__
    return 0;
#else
    enum { FIRST = 22000, END = 32768 };
    static struct rnd rnd;
    if (!rnd.state) rnd.state = hash_u64((uint64_t)clock_us() ^ (uint64_t)getpid() << 32);
    return (uint16_t)(FIRST + rnd_below(&rnd, END - FIRST));
#endif
}

/* A server listens at each address of its host (names/names.h), so all of them are reserved. An address that this
 * machine does not have is ignored if there is another one. */
uint16_t ports_reserve(struct ports *p, const char *host, uint16_t port)
{
    enum { TRIES = 16 };
    struct addresses at;
    if (names_listen(&at, host, port) != 0) {
        errno = ENOENT;
        return 0;
    }
    uint16_t got = 0;
    /* With port 0, a port that is free at one address may be used at another. */
    for (int tries = 0; got == 0 && tries < (port == 0 ? TRIES : 1); tries++)
        got = reserve_all(p, &at, port ? port : propose_port());
    return got;
}

void ports_share(struct ports *p, uint16_t port)
{
    for (int i = 0; i < p->count; i++) {
        struct reservation *r = &p->list[i];
        if (r->holder < 0 || address_port(&r->at) != port) continue;

        /* The claim fails only if another socket has it, which also excludes other clusters. */
        int lock = lock_number(port);
        claim(r);
        release(&lock);

        /* Only on Linux does SO_REUSEADDR allow a second bind(). On other systems, the port has no holder. */
        int shared = -1;
#ifdef __linux__
        shared = bind_socket(&r->at, SOCK_STREAM, REUSE_ADDRESS | REUSE_PORT);
#endif
        release(&r->holder);
        r->holder = shared;
    }
}

void ports_confirmed(struct ports *p)
{
#ifdef __linux__
    (void)p;
#else
    for (int i = 0; i < p->count; i++) release(&p->list[i].holder);
#endif
}

void ports_give_up(struct ports *p, uint16_t port)
{
    for (int i = 0; i < p->count; i++)
        if (address_port(&p->list[i].at) == port) reservation_end(&p->list[i]);
}

void ports_give_up_of_server(struct ports *p, uint16_t port, int id)
{
    for (int i = 0; i < p->count; i++) {
        char host[ADDRESS_TEXT_MAX];
        struct reservation *r = &p->list[i];
        if (address_port(&r->at) == port && hostnames_id(address_host(&r->at, host)) == id) reservation_end(r);
    }
}

void ports_release_above(struct ports *p, int count)
{
    while (p->count > count) reservation_end(&p->list[--p->count]);
}

void ports_release(struct ports *p)
{
    ports_release_above(p, 0);
    free(p->list);
    *p = (struct ports){0};
}
