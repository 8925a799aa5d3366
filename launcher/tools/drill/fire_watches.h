/* Fires the watches of other clients with writes that leave the data and the children as they are. */
#ifndef LAUNCHER_FIRE_WATCHES_H
#define LAUNCHER_FIRE_WATCHES_H

#include "launcher/cluster/members/usage.h"

struct tls_context;

/* Opens a session of the launcher. For a watch on children, it creates and deletes a child in one multi. That keeps the
 * parent's counter, so the leader must run zkserver. For any other watch, it writes the same data, which increments
 * their version. Removes the watches whose writes have failed. tls may be NULL. */
void watches_fire(struct usage_list *watches, const char *connect, struct tls_context *tls);

#endif
