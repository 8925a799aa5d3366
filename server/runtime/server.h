/* Runs one server from its configuration to its end.
 *
 * SIGTERM ends a server within a second, even while it reads its files. It waits at most 0.5 s for the disk, because
 * unfinished writes were not acknowledged. */
#ifndef SERVER_SERVER_H
#define SERVER_SERVER_H

#include "conf/conf.h"
#include "runtime/supervision.h"

/* Runs until SIGTERM, SIGINT, SIGHUP unless it is ignored, or a fatal error, and returns the exit code
 * (control/exit_code.h). If ready_fd is not -1, SERVER_READY is written to it when the data is loaded and all ports are
 * open, or one line with the error if the start fails; then it is closed. If the environment variable PSEUDO_CLUSTER_FD
 * exists, it contains the descriptor of the control channel to the supervisor. */
int server_run(struct conf *conf, int ready_fd);

/* Sets the function that opens the control channel. Without it, servers run without a supervisor. */
void server_supervise_by(supervision_open *open);

#define SERVER_READY "READY"
/* Lines with this prefix can precede SERVER_READY or the error. */
#define SERVER_WARNING "warning: "

#endif
