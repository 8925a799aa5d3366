/* Finds the processes that have given sockets. One search serves any number of sockets, and can be interrupted after
 * each descriptor. A system without /proc/PID/fd reports no owners. */
#ifndef PROCESS_SOCKET_OWNER_H
#define PROCESS_SOCKET_OWNER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/list.h"

/* If processes have the same descriptor since a fork, the owner is their ancestor. */
struct socket_owner {
    pid_t pid;       /* 0: unknown */
    pid_t inner_pid; /* the pid that the process has in its sandbox or container; otherwise equal to pid */
    char name[32];
};

/* Describes any process in the same way, and finds its parent. Returns false if the process has exited. */
bool socket_owner_describe(pid_t pid, struct socket_owner *described, pid_t *its_parent);

/* The question for one socket. It must not be moved or freed while it is pending and its search exists. */
struct socket_query {
    bool is_pending;
    struct socket_owner owner; /* the result */

    /* For the search. */
    unsigned long inode;
    uint64_t pass; /* the first pass over the processes that begins after the query */
    struct list link;
};

struct socket_search;

struct socket_search *socket_search_new(void);
/* s may be NULL. */
void socket_search_free(struct socket_search *s);

/* Initialises *query and adds it. It can have its result at once. user: the one who has created the socket. */
void socket_search_add(struct socket_search *s, struct socket_query *query, unsigned long inode, uid_t user);
/* Searches until no query is pending, or until until_us (os/clock.h). Each call makes progress. Returns true if a query
 * is still pending. */
bool socket_search_run(struct socket_search *s, int64_t until_us);

#endif
