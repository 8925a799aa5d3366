/* Identifies the client of a connection by its connect request and by the sockets of a process. */
#include "os/process/chosen_client.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/names/address.h"
#include "os/process/platform.h"
#include "os/process/proc_folder.h"

/* --- the identity of a connection --- */

/* The offsets of the session id in the first frames, after the length, the protocol version, the client's last zxid
 * and the timeout. */
enum { SESSION_IN_REQUEST = 4 + 4 + 8 + 4, SESSION_IN_RESPONSE = 4 + 4 + 4 };

static bool take_session(struct client_identity *id, struct slice first, int32_t at)
{
    if (first.len > 0 && first.p[0] != 0) return true; /* the length of a frame begins with a zero byte */
    if (first.len < at + (int32_t)sizeof id->session) return false;
    uint64_t session = 0;
    for (size_t i = 0; i < sizeof session; i++) session = session << 8 | first.p[(size_t)at + i];
    if (session) id->session = (int64_t)session;
    return true;
}

bool client_identity_take_request(struct client_identity *id, struct slice first)
{
    return take_session(id, first, SESSION_IN_REQUEST);
}

bool client_identity_take_response(struct client_identity *id, struct slice first)
{
    return take_session(id, first, SESSION_IN_RESPONSE);
}

void client_identity_take_socket(struct client_identity *id, int fd)
{
    struct address peer = {.len = sizeof peer.v6}, own = {.len = sizeof own.v6};
    if (getpeername(fd, &peer.any, &peer.len) == 0) id->port = address_port(&peer);
    if (getsockname(fd, &own.any, &own.len) == 0) id->server_port = address_port(&own);
    id->has_inode = platform_peer_inode(fd, &id->inode);
}

/* --- the connections of a process; systems without /proc report none --- */

static int by_inode(const void *a, const void *b)
{
    const unsigned long *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

static void read_sockets(struct chosen_client *c)
{
    c->n_sockets = platform_socket_inodes(c->pid, &c->sockets);
    qsort(c->sockets, c->n_sockets, sizeof *c->sockets, by_inode);
}

static bool has_socket(const struct chosen_client *c, unsigned long inode)
{
    return bsearch(&inode, c->sockets, c->n_sockets, sizeof inode, by_inode) != NULL;
}

/* Adds the connections of the process that a table such as /proc/net/tcp lists. */
static void add_connections(struct chosen_client *c, const char *table)
{
    FILE *f = c->n_sockets > 0 ? fopen(table, "re") : NULL;
    char line[512];
    while (f && fgets(line, sizeof line, f)) {
        unsigned port, server_port;
        unsigned long inode;
        int fields =
            sscanf(line, " %*d: %*[0-9A-F]:%x %*[0-9A-F]:%x %*s %*s %*s %*s %*s %*s %lu", &port, &server_port, &inode);
        if (fields != 3 || !has_socket(c, inode)) continue;
        c->connections = xrealloc(c->connections, (c->n_connections + 1) * sizeof *c->connections);
        c->connections[c->n_connections++] = port << 16 | server_port;
    }
    if (f) fclose(f);
}

static int by_ports(const void *a, const void *b)
{
    const uint32_t *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

static void read_connections(struct chosen_client *c)
{
    c->connections = xmalloc(sizeof *c->connections);
    add_connections(c, PROC_FOLDER "/net/tcp");
    add_connections(c, PROC_FOLDER "/net/tcp6");
    qsort(c->connections, c->n_connections, sizeof *c->connections, by_ports);
}

static bool is_of_process(struct chosen_client *c, const struct client_identity *id)
{
    uint32_t ports = (uint32_t)id->port << 16 | id->server_port;
    if (!c->sockets) read_sockets(c);
    if (id->has_inode) return has_socket(c, id->inode);
    if (!c->connections) read_connections(c);
    return bsearch(&ports, c->connections, c->n_connections, sizeof ports, by_ports) != NULL;
}

/* --- the rule --- */

bool chosen_client_has(struct chosen_client *c, struct client_identity *id)
{
    if (id->session && id->session == c->session) return true;
    for (size_t i = 0; i < c->n_spared; i++)
        if (id->session == c->spared[i]) return false;
    if (c->pid && !id->pid && is_of_process(c, id)) id->pid = c->pid;
    return c->pid && id->pid == c->pid;
}

void chosen_client_clear(struct chosen_client *c)
{
    free(c->sockets);
    free(c->connections);
    c->sockets = NULL;
    c->connections = NULL;
    c->n_sockets = c->n_connections = 0;
}
