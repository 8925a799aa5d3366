/* Finds the ports that $PORT offers to an instance. */
#ifndef LAUNCHER_INSTANCE_PORTS_H
#define LAUNCHER_INSTANCE_PORTS_H

#include "launcher/cluster/network/ports.h"

/* Returns the first of ten free ports, or 0 if there are none. They lie below the ephemeral range, so no outgoing
 * connection takes one while its instance restarts. Adds a reservation to *locks, which keeps other drills from them.
 * `seed` selects the block at which the search begins. */
uint16_t instance_ports_take(struct ports *locks, uint64_t seed);

#endif
