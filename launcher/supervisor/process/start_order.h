/* Lets the data decide which server leads a stopped ensemble, and not the speed of the starts.
 *
 * A server votes only after it has loaded its data. Servers with older data, or with none, can be a quorum that elects
 * a leader meanwhile. So the processes of some of them are deferred, and the rest have no quorum without the newest
 * data. This works for each engine, and changes no file. A deferred server is in the state SERVER_STARTING.
 *
 * The order covers only the servers that run or start. A `restart` of only the empty ones keeps their tree. */
#ifndef LAUNCHER_START_ORDER_H
#define LAUNCHER_START_ORDER_H

#include "launcher/supervisor/process/children.h"

/* Chooses the servers to defer, and adds a notice if only some voters have data. Call it before the servers that are
 * marked in `starting`, by index, get their event. It does nothing if there is a leader. Returns the voters with the
 * newest data, or 0 if they are unknown. */
member_set start_order_begin(struct supervisor *s, const bool *starting);

/* Returns the voters that a command must start first if it starts the servers one by one: those that have the newest
 * data, or may have them. Returns 0 if there is a leader. */
member_set start_order_first(struct supervisor *s);

/* Returns why a command must not start or resume these servers: empty servers would complete a quorum while the newest
 * data stay down or paused. Otherwise returns NULL. The caller frees the text. */
char *start_order_refusal(struct supervisor *s, const bool *starting);

/* Starts the deferred servers when they can no longer outvote the newest data. If the only servers with data have
 * failed or are cut off, the deferred ones stay down. */
void start_order_end_iteration(struct supervisor *s);

#endif
