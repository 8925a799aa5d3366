/* Port reservations of a running cluster. The supervisor binds each port without listening. No other program can use
 * the port, and clients of a server that is down get "connection refused".
 *
 * So parallel clusters do not compete for ports. The sockets have SO_REUSEPORT, so that the servers can listen. On
 * other systems than Linux, a reservation also binds the UDP port with the same number, to exclude other clusters. */
#ifndef LAUNCHER_PORTS_H
#define LAUNCHER_PORTS_H

#include <stdbool.h>
#include <stdint.h>

#include "os/names/address.h"

/* Returns true if programs on this machine can connect to 127.0.0.1. Otherwise sets errno: ENETUNREACH in a new network
 * namespace, whose loopback interface is down. */
bool ports_have_loopback(void);

/* Returns true if a connection to the address succeeds in this time. A closed port may never refuse it. */
bool ports_is_accepting(const struct address *a, int within_ms);

/* The sockets of the reservations. Zero-initialised is valid and empty. */
struct ports {
    struct reservation *list;
    int count;
};

/* Reserves host:port for servers of this user that set SO_REUSEADDR and SO_REUSEPORT before bind(). host is the host in
 * the server's configuration (see names_listen()); the port is reserved at each of its addresses. Port 0 selects a free
 * port. Returns the port. On failure returns 0 with errno: EADDRINUSE if another program uses the port, ENOENT if the
 * host is unknown, EADDRNOTAVAIL if the address is not one of this machine. */
uint16_t ports_reserve(struct ports *p, const char *host, uint16_t port);

/* Allows a program that sets only SO_REUSEADDR, such as Java, to listen on the port. While that program does not
 * listen, another one can then use the port. Another cluster cannot. */
void ports_share(struct ports *p, uint16_t port);

/* Call this when all ports are reserved and before the first server starts. On systems where clients of a bound port
 * that does not listen would hang instead of being refused, such as macOS, this releases the TCP ports. Other
 * programs can then use a port while its server is down. Other clusters cannot. */
void ports_confirmed(struct ports *p);

/* Releases one port, if it is reserved. */
void ports_give_up(struct ports *p, uint16_t port);
/* Releases a port that all servers share, but only at the present and former addresses of one server (hostnames.h). */
void ports_give_up_of_server(struct ports *p, uint16_t port, int id);

/* Releases the latest reservations, so that `count` of them remain. */
void ports_release_above(struct ports *p, int count);

/* Releases all ports. */
void ports_release(struct ports *p);

#endif
