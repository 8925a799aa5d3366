/* Functions of the system that POSIX does not define, for all programs. launcher/system/platform.h has those of
 * the launcher. */
#ifndef PROCESS_PLATFORM_H
#define PROCESS_PLATFORM_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/types.h>

/* Flags for send(), which then returns EPIPE for a closed connection instead of raising SIGPIPE. Linux, the BSDs and
 * macOS 12 have the flag. On older systems, only sockets with the option SO_NOSIGPIPE are protected. */
#ifdef MSG_NOSIGNAL
#define SEND_FLAGS MSG_NOSIGNAL
#else
#define SEND_FLAGS 0
#endif

/* Reopens a pipe and returns the new descriptor. O_NONBLOCK belongs to the open file, which other processes share: one
 * of them may set it at any time, or need it. On Linux, opening a pipe again creates an open file with flags of its
 * own. Returns -1 for other files, for named pipes, and on other systems. */
int platform_reopen_pipe(int fd);

/* Returns the number of open descriptors of this process, or -1 if it is unknown. */
int64_t platform_files_open(void);

/* Finds the inode of the socket at the other end of a TCP connection, which /proc/PID/fd shows for its process. The
 * inode is 0 if that socket is closed or on another machine. Returns false if the system cannot look up one socket.
 * (platform_socket.c) */
bool platform_peer_inode(int fd, unsigned long *inode);

struct peer_socket {
    unsigned long inode;
    uid_t user;
};
/* Does the same, and also finds the user of that socket. *diag is -1 or the descriptor that an earlier call has opened.
 * The caller closes it. */
bool platform_peer_socket(int *diag, int fd, struct peer_socket *found);

/* Returns the number of sockets that a process has open, and their inodes in *inodes, which the caller frees. A system
 * without /proc reports none. */
size_t platform_socket_inodes(pid_t pid, unsigned long **inodes);

/* Closes all descriptors from fd on. */
void platform_close_from(int fd);

#endif
