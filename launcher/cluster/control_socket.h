/* The socket by which commands reach the supervisor of a cluster. The current directory of each caller is the cluster's
 * folder, because the path of a socket is limited to about 100 bytes.
 *
 * Some folders cannot contain a private socket, for example those that a virtual machine shares with its host. The
 * socket is then in the user's private folder (process/home.h), and the file run/control.sock contains its path. */
#ifndef LAUNCHER_CONTROL_SOCKET_H
#define LAUNCHER_CONTROL_SOCKET_H

#include <stdbool.h>

/* Writes the number of the protocol, creates the socket and listens. Requires the lock of the folder. Returns the
 * descriptor, or -1 with *why. */
int control_socket_listen(char **why);
/* Returns a connected descriptor, or -1 if nobody listens. */
int control_socket_connect(void);
/* Returns true if the socket was in the private folder, and has been deleted there. */
bool control_socket_is_lost(void);
/* Deletes the socket and that number. Requires the lock of the folder. */
void control_socket_remove(void);

#endif
