/* Looks up a TCP socket with sock_diag(7) of Linux. That takes microseconds, whereas each read of /proc/net/tcp scans
 * the kernel's whole table, which takes 10 ms on a machine with much memory. */
#include "os/process/platform.h"

#include <unistd.h>

#if defined __linux__ && __has_include(<linux/inet_diag.h>)
#include <netinet/in.h>
#include <string.h>

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

#include "os/names/address.h"

static void put_end(const struct address *a, __be16 *port, __be32 host[4])
{
    *port = htons(address_port(a));
    if (a->any.sa_family == AF_INET)
        memcpy(host, &a->v4.sin_addr, sizeof a->v4.sin_addr);
    else
        memcpy(host, &a->v6.sin6_addr, sizeof a->v6.sin6_addr);
}

/* Returns the socket with these addresses. Its inode is 0 if there is none. */
static struct peer_socket find_socket(int diag, const struct address *local, const struct address *remote)
{
    struct {
        struct nlmsghdr head;
        struct inet_diag_req_v2 body;
    } request = {
        .head = {.nlmsg_len = sizeof request, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST},
        .body = {.sdiag_family = (__u8)local->any.sa_family,
                 .sdiag_protocol = IPPROTO_TCP,
                 .id.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}},
    };
    struct {
        struct nlmsghdr head;
        struct inet_diag_msg body;
    } reply; /* the attributes that follow are cut off */
    const struct peer_socket none = {0};
    put_end(local, &request.body.id.idiag_sport, request.body.id.idiag_src);
    put_end(remote, &request.body.id.idiag_dport, request.body.id.idiag_dst);
    if (send(diag, &request, sizeof request, 0) != (ssize_t)sizeof request) return none;
    if (recv(diag, &reply, sizeof reply, MSG_DONTWAIT) != (ssize_t)sizeof reply) return none;
    /* Without such a connection, the kernel may report a listening socket, which has no remote port. */
    bool found = reply.head.nlmsg_type == SOCK_DIAG_BY_FAMILY && reply.body.id.idiag_dport != 0;
    return found ? (struct peer_socket){reply.body.idiag_inode, reply.body.idiag_uid} : none;
}

bool platform_peer_socket(int *diag, int fd, struct peer_socket *found)
{
    struct address peer = {.len = sizeof peer.v6}, own = {.len = sizeof own.v6};
    *found = (struct peer_socket){0};
    if (getpeername(fd, &peer.any, &peer.len) != 0 || getsockname(fd, &own.any, &own.len) != 0) return true;
    if (*diag < 0) *diag = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (*diag < 0) return false;

    /* A kernel without tcp_diag finds neither end. */
    *found = find_socket(*diag, &peer, &own);
    return found->inode != 0 || find_socket(*diag, &own, &peer).inode != 0;
}
#else
bool platform_peer_socket(int *diag, int fd, struct peer_socket *found)
{
    (void)diag;
    (void)fd;
    *found = (struct peer_socket){0};
    return false;
}
#endif

bool platform_peer_inode(int fd, unsigned long *inode)
{
    int diag = -1;
    struct peer_socket found;
    bool works = platform_peer_socket(&diag, fd, &found);
    if (diag >= 0) close(diag);
    *inode = found.inode;
    return works;
}
