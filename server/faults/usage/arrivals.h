/* Records who the client of each connection is: the launcher, or a process.
 *
 * A client can exit as soon as it has its session, and its socket then shows no process. So the search for the process
 * begins with the connect request, and the reply that opens a session is held until the result is in the file. The
 * launcher, reconnects, and sockets of other users or network namespaces are never held. Neither is a connection that
 * the server closes. */
#ifndef FAULTS_ARRIVALS_H
#define FAULTS_ARRIVALS_H

#include "faults/usage/count_file.h"
#include "net/net.h"
#include "os/process/socket_owner.h"

struct arrivals;

/* The result borrows the file. */
struct arrivals *arrivals_new(struct count_file *counts);
void arrivals_free(struct arrivals *all);

/* The next three functions take the events of the client link `id` after the step of the core: its start, its connect
 * request, and its first request that counts. */
void arrivals_take_link(struct arrivals *all, int64_t id);
void arrivals_take_connect(struct arrivals *all, struct net *net, int64_t id, struct slice frame);
void arrivals_take_request(struct arrivals *all, struct net *net, int64_t id);

/* Writes the records that are complete, and sends the replies that were held for them. */
void arrivals_end_iteration(struct arrivals *all, struct net *net);

/* Returns the process at the other end of a link. Its pid is 0 if it is unknown. */
struct socket_owner arrivals_owner(struct arrivals *all, int64_t id);

#endif
