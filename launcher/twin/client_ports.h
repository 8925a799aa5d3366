/* The client ports in the server lines of a twin. Clients such as Curator read them from /zookeeper/config, and replace
 * their connect string. */
#ifndef LAUNCHER_TWIN_CLIENT_PORTS_H
#define LAUNCHER_TWIN_CLIENT_PORTS_H

#include "launcher/twin/twin.h"

/* Gives the server lines of the twin the form that they have in the original, or adds a row for the difference. Call it
 * after twin_plan(). engine: the value of --engine, or NULL. */
void twin_plan_client_ports(struct twin *t, const struct original *o, struct topology *topology, const char *engine);

#endif
