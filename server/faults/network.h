/* Injected network faults, set by the supervisor. They act on this server's sockets like a broken network. A cut link
 * stays open but transmits nothing in that direction; connection attempts time out; after healing, queued and delayed
 * data arrives in order. Without a supervisor there are no faults.
 *
 * Both servers of a link get the fault. Each stops its own sending and reading, and delays its connection attempts. So
 * neither has to guess which server an unidentified connection comes from.
 *
 * The end of a connection, even of a killed process, is not visible across a cut link. */
#ifndef FAULTS_NETWORK_H
#define FAULTS_NETWORK_H

#include "base/delay.h"
#include "net/net.h"
#include "os/process/chosen_client.h"

struct conn;

/* The faults between this server and one peer, or its clients. */
struct net_fault {
    bool in_cut, out_cut;
    bool in_slow;                /* clients: received data has the same delay */
    int64_t delay_us, jitter_us; /* delay of sent data: delay_us plus or minus a random part of jitter_us */
    struct pace pace;            /* bandwidth limit and fragmentation of sent data */
    int64_t limit;               /* reset the connection after this number of sent bytes; 0: never */
    int64_t end_us;              /* delay between closing a connection and the other side seeing this */
};

/* A fault that follows one client. */
struct client_choice {
    struct chosen_client client;
    enum { CHOICE_CUT, CHOICE_REFUSE, CHOICE_SLOW } effect;
    struct net_fault slow; /* for CHOICE_SLOW; it replaces the fault of net_slow_clients() */
};
enum { CHOICES_MOST = 2 * CHOSEN_MOST }; /* of `drop-clients` and `slow-clients` */

/* Returns what a connection needs for the record of its requests. */
struct conn_requests *net_requests_of(struct conn *c);

/* Makes server/net use the functions of network.c. The functions below do this themselves. */
void net_use_faults(struct net *n);

/* Sets the faults of a peer. Returns false if there can be no such peer. */
bool net_set_fault(struct net *n, int64_t sid, const struct net_fault *f);

/* Resets the connection to this peer if it is the leader we follow. */
void net_abandon(struct net *n, int64_t sid);

/* Resets a connection. The other side sees a reset, not an orderly close. */
void conn_reset(struct conn *c);

/* The following functions affect a share of the client connections, in percent. It depends on the number of the
 * connection (base/share.h), so each connection stays in the share or outside until it is closed. */

/* Resets connections that were accepted until this time, and returns their number. The clients may reconnect. */
size_t net_drop_clients(struct net *n, int64_t share, int64_t until_us);
/* Cuts existing and future connections: they stay open but transmit nothing, and closes are not visible. share 0 heals
 * them. Returns the number of cut connections. */
size_t net_cut_clients(struct net *n, int64_t share);
/* Sets the other faults of existing and future connections. With out_cut, requests are executed but not answered. */
void net_slow_clients(struct net *n, const struct net_fault *f, int64_t share);

/* Replaces the faults that follow single clients, for existing and future connections. */
void net_choose_clients(struct net *n, const struct client_choice *choices, size_t count);
/* Resets the connections of one client that were accepted until this time. */
void net_drop_client(struct net *n, struct chosen_client *client, int64_t until_us);
/* Calls fn for each connection that has a session. port: that of the client's end. */
void net_each_session(struct net *n, void (*fn)(void *arg, int64_t session, uint16_t port), void *arg);

#endif
