/* Chooses the server that gets the default port of the admin pages. Configurations without admin.serverPort all have
 * the same port, and without this choice the fastest server would get it. */
#ifndef LAUNCHER_ADMIN_PORT_H
#define LAUNCHER_ADMIN_PORT_H

#include "launcher/cluster/cluster.h"

/* Returns true if a member must leave the default port to another one: to a member that sets this port, or else to the
 * first member that has the default. The members of `preferred`, by index, come first, and then the lower ids. Reads
 * the configurations. */
bool admin_port_is_of_other(const struct cluster *c, const struct member *m, member_set preferred);

#endif
