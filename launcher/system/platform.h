/* System functions that POSIX does not define. Linux has its own implementation; other systems use a fallback. */
#ifndef LAUNCHER_PLATFORM_H
#define LAUNCHER_PLATFORM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Makes the kernel kill this process when its parent exits, even while this process is stopped. Call it in the child
 * between fork and exec; it is async-signal-safe. parent is the pid of the parent. On systems without this function, a
 * server exits when the supervisor's end of its channel is closed. */
void platform_die_with_parent(pid_t parent);

/* Starts a watcher: a small process that kills this one when the parent has exited. Does nothing on Linux. Call it
 * after platform_die_with_parent() for a program that cannot detect the exit of its parent, such as Java. */
void platform_watch_parent(pid_t parent);

/* Makes this process the parent of all orphaned descendants. Returns false if the system does not support this. */
bool platform_adopt_orphans(void);

/* Returns the parent of a process; 0 if the system does not provide it. */
pid_t platform_parent_of(pid_t pid);
/* Returns true if the second process is known to be an ancestor of the first one. */
bool platform_descends_from(pid_t pid, pid_t ancestor);

/* Returns true if the process exists. On Linux, it must be no zombie, and must have this name unless that is NULL. */
bool platform_process_exists(pid_t pid, const char *name);
/* Returns true if the process has received SIGKILL, and has not been reaped; false if this is unknown. */
bool platform_process_is_killed(pid_t pid);

/* Returns the number of descendants of a process, and their pids in *pids, which the caller frees. The number is 0 if
 * the system does not provide them. */
size_t platform_descendants(pid_t root, pid_t **pids);

/* Returns the number of processors on which this process may run; 0 if it is unknown. */
long platform_processors(void);

/* Stores the time that all processors have worked since the boot, and the bytes of memory that are available without
 * swapping. Returns false if the system does not provide them. */
bool platform_load(int64_t *busy_us, int64_t *memory);

/* Returns the path of the running program, which the caller frees; NULL if the system does not provide it. */
char *platform_own_path(void);

/* Returns a path that executes the running program, even if its file has been replaced since the start. The caller
 * frees it. Returns NULL if the system does not provide it. */
char *platform_own_program(void);

/* A TCP connection on this machine, seen from its client. pid and name are those of the client process; pid is 0 if the
 * system does not provide it. */
struct tcp_client {
    uint16_t port, server_port;
    pid_t pid;
    char name[32];
};
/* Returns the process at the other end of an accepted connection; 0 if the system does not provide it. */
pid_t platform_peer_process(int fd);
/* Returns NULL if this system reports the process of a connection. Otherwise returns the reason, a literal. */
const char *platform_clients_problem(void);
/* Fills in pid and name of n connections. If processes share a socket since a fork, the client is their ancestor. */
void platform_name_clients(struct tcp_client *all, size_t n);
/* The same for connections in the network of another process. */
void platform_name_clients_of(pid_t member, struct tcp_client *all, size_t n);

/* Stores the TCP ports on which these processes listen in the network of this process, at most `most`. Returns their
 * number; 0 if the system does not provide them. */
size_t platform_listening_ports(const pid_t *pids, size_t n, uint16_t *ports, size_t most);

/* Returns a process that listens on this TCP port, and stores its name. Returns 0 if the system shows none. */
pid_t platform_listener(uint16_t port, char *name, size_t size);

/* Returns the last argument of a process as a path for the caller, which frees it. NULL if the system shows none. */
char *platform_last_argument_path(pid_t pid);

/* Wait until a file in a folder changes, at most timeout_ms. platform_folder_watch() returns the handle for
 * platform_folder_wait(). The handle is -1 if the system cannot report changes; platform_folder_wait() then waits 100
 * ms. */
int platform_folder_watch(const char *dir);
void platform_folder_wait(int watch, int timeout_ms);

#endif
