/* Relays inject network faults for servers that cannot do it themselves, such as Apache ZooKeeper. Such a server is
 * configured with the address of a relay instead of that of each peer, and its clients connect to a relay. A relay
 * forwards data, or delays and blocks them according to the injected faults. The effect is the same as that of
 * zkserver's own fault injection (server/faults/network.h): a cut link stays open but carries no data in that
 * direction, new connections across it hang, and after `heal` the queued data are delivered in order. */
#ifndef LAUNCHER_RELAY_H
#define LAUNCHER_RELAY_H

#include <event2/event.h>

#include "launcher/cluster/faults/common/links.h"

/* The port to which a relay connects. Connections to a leader's quorum port are retried for a while, because it may
 * open shortly after the election. If an election port refuses the connection, its server is down, and the relay closes
 * the connection immediately. A client relay listens while its server is running and no fault refuses clients. */
enum relay_kind { RELAY_QUORUM, RELAY_ELECTION, RELAY_CLIENT };

struct relay;

/* All relays of a cluster. Zero-initialised is valid and empty. */
struct relays {
    struct relay *first;
    struct event_base *base;
    const struct links *links; /* borrowed; set by relays_start() */
};

/* Adds a relay from one server to another, by index. host and port are those of the latter. The relay listens on
 * loopback immediately. Returns its port, which replaces `port` in the configuration of `from`; 0 with errno on
 * failure. */
uint16_t relays_add(struct relays *r, enum relay_kind kind, size_t from, size_t to, const char *host, uint16_t port);
/* Returns the port of the relay between these two servers, or 0 if there is none. */
uint16_t relays_port(const struct relays *r, enum relay_kind kind, size_t from, size_t to);

/* Adds a relay for the clients of a server. The relay listens at host (see names_listen()) and port, and at
 * extra_port unless that is 0. The server itself listens at inner_port on loopback. The relay opens when the server is running. Returns false if the host is
 * unknown. */
bool relays_add_clients(struct relays *r, size_t to, const char *host, uint16_t port, uint16_t extra_port, uint16_t inner_port);

/* Makes the client relay of a server that is down listen at another host from now on. NULL: it does not listen again.
 */
void relays_move_clients(struct relays *r, size_t to, const char *host);

/* Starts forwarding. Call it again after adding relays. */
void relays_start(struct relays *r, struct event_base *base, const struct links *links);
/* Applies changed network faults. */
void relays_apply(struct relays *r);
/* Reports that a server has started or exited; its client relay opens or closes. */
void relays_watch(struct relays *r, size_t to, bool there);
/* Passes the later client connections of a server to `sessions`, which is borrowed. NULL ends that. */
struct relayed_sessions;
void relays_tap(struct relays *r, size_t to, struct relayed_sessions *sessions);
/* Returns the number of client connections of a server in this share, in percent (base/share.h). drop: resets them. */
size_t relays_clients(struct relays *r, size_t to, int64_t share, bool drop);
/* Calls fn for the client of each connection to a server. If fn returns true, the connection is reset. */
struct client_identity;
void relays_each_client(struct relays *r, size_t to, bool (*fn)(void *arg, struct client_identity *id), void *arg);
/* Resets the connections to the quorum port of a server, so that its followers lose their leader immediately. */
void relays_abandon(struct relays *r, size_t to);
/* Resets the connections between a server and the others that use a relay. Returns their number. */
size_t relays_reset(struct relays *r, size_t server);
void relays_free(struct relays *r);

#endif
