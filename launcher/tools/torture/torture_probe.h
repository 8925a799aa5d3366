/* Clients that test the promises of time (docs/reference/promises.md). The clients of the load are never idle, and
 * select their servers themselves. A probe stays with one server, so each failed attempt is evidence about that server.
 * It also uses up its session timeout: it is silent, sends one request, disconnects, and returns shortly before the
 * timeout.
 *
 * A second probe for each server only sends syncs. A client of the load rarely tests the sync of a server that lags,
 * because its sync waits behind its own writes.
 *
 * Single-threaded; the caller polls. */
#ifndef LAUNCHER_TORTURE_PROBE_H
#define LAUNCHER_TORTURE_PROBE_H

#include "client/zk.h"
#include "launcher/tools/torture/torture_load.h"

struct probes;

/* Creates the probes. The load must have started. The pointers in the options stay borrowed. */
struct probes *probes_new(const struct load_options *o);
/* Makes each probe abandon its next session at once. A client of the load then watches and reads the session's
 * ephemeral znode. load is borrowed. */
void probes_abandon_sessions(struct probes *p, struct torture_load *load);
/* Returns true while one of these znodes exists and is not overdue. */
bool probes_await_expiry(const struct probes *p);
/* Abandons the sessions, and frees the probes. */
void probes_free(struct probes *p);

/* Polling, as for the load. */
size_t probes_fds(const struct probes *p);
int probes_polls(const struct probes *p, struct pollfd *fds);
void probes_iterate(struct probes *p, const struct pollfd *fds);

/* Connects to one server, such as "127.0.0.1:2182", with the other fields of config. The client is closed if the
 * connection fails. */
struct zk *probe_connect(const char *address, struct zk_config config);

/* Asks a server for its configuration with the word `conf`, and returns the limits that follow from it. They are all 0
 * if it does not answer. address: "127.0.0.1:2182". Blocks for some seconds at most. */
struct history_limits probe_limits(const char *address, struct tls_context *tls, int voters);

#endif
