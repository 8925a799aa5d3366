/* Finds the process at the other end of one TCP connection, in short steps. Only Linux supports this. */
#ifndef PROCESS_SOCKET_OWNER_H
#define PROCESS_SOCKET_OWNER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct socket_owner {
    pid_t pid;
    pid_t inner_pid; /* the pid that the process has in its sandbox or container; otherwise equal to pid */
    char name[32];
};

/* Zero-initialised for the first step. */
struct socket_search {
    pid_t below;     /* the processes from this one on were examined; 0: none was */
    bool has_ended;  /* another step would not find the owner */
    int64_t took_us; /* the processor time of the last step */
};

/* Searches for the owner of the peer of the socket fd, for about 2 ms of processor time. The search begins with
 * owner->pid unless it is 0, and continues with the newest processes. If processes share the socket since a fork, the
 * owner is their ancestor. Returns false and leaves *owner unchanged if this step has not found it. */
bool socket_search_step(struct socket_search *s, int fd, struct socket_owner *owner);

#endif
