/* The block that the report of a failed test has for each service: its state, its sessions, and the end of its output.
 * A block states only facts, and waits for no verdict.
 *
 *   Service a: running, pid 4711, no connection for 3.2 s.
 *     session 0x100a2b30000: lost its connection 3.2 s ago, and has expired
 *     Its output ends with:
 *     | RuntimeError: the worker gave up */
#ifndef LAUNCHER_SERVICE_BLOCK_H
#define LAUNCHER_SERVICE_BLOCK_H

#include "launcher/testing/clients/away_clients.h"

/* Appends the block of the service with this name, or the blocks of all services if name is NULL. Each line ends with a
 * line feed. Appends nothing if there is no such service, or if the cluster has stopped. */
void service_blocks_put(struct bytes *b, struct cluster_handle *ensemble, const char *name);

/* Appends one block from evidence that has been read. service: a struct status_service with its events. shows_output:
 * false if a message beside the block has the output. */
void service_block_put(struct bytes *b, const json_t *service, const struct away_clients *evidence, bool shows_output);

#endif
