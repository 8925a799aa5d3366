/* The clients of `torture --overload`, in addition to the load. Some keep one server busy with expensive requests.
 *
 * Each server also has a slow reader. It asks for more data than the server buffers, and then receives slowly for
 * longer than its session timeout, while it sends a small request twice a second. Then it reconnects and closes its
 * session. Until the first fault, the history counts each of its small requests as served, because back pressure must
 * not hide a client (docs/reference/promises.md). A fault may close the connection without the reader detecting that.
 *
 * Single-threaded; the caller polls. */
#ifndef LAUNCHER_TORTURE_OVERLOAD_H
#define LAUNCHER_TORTURE_OVERLOAD_H

#include "launcher/tools/torture/torture_load.h"

struct overload;

/* Creates the znodes that make the requests expensive, beside the root of the history, and blocks meanwhile. Returns
 * NULL if that fails. The pointers in the options stay borrowed. */
struct overload *overload_new(const struct load_options *o);
/* Closes the connections of the clients. Do not poll afterwards. */
void overload_stop(struct overload *v);
/* Deletes the znodes, which blocks for some seconds at most, and frees the stopped clients. */
void overload_free(struct overload *v);

/* Polling, as for the load. */
size_t overload_fds(const struct overload *v);
int overload_polls(const struct overload *v, struct pollfd *fds);
void overload_iterate(struct overload *v, const struct pollfd *fds);

/* Returns true if each slow reader has closed a session, or has lost one by expiry. */
bool overload_has_read(const struct overload *v);
/* Returns the id of a server that has not answered the closeSession of a slow reader, before the first fault.
 * Returns 0 if there is none. */
int overload_silent_server(const struct overload *v);

#endif
