/* Configuration files for processes that run Apache ZooKeeper. They differ from the server's zoo.cfg in the client
 * port: a relay listens on that port, and the process listens on another one. */
#ifndef LAUNCHER_APACHE_CONF_H
#define LAUNCHER_APACHE_CONF_H

#include "launcher/cluster/cluster.h"

/* Adds a relay for the clients of each server that runs Apache ZooKeeper: reserves a port for the process and writes
 * run/confs/zooN.apache.cfg. Does nothing if the cluster has no relays, and skips servers that already have one.
 * Returns -1 with *why on failure. */
int apache_confs(struct cluster *c, struct ports *ports, char **why);

/* Writes these files again after the list of servers has changed. Returns false with *why on failure. */
bool apache_confs_again(const struct cluster *c, char **why);
/* Does the same for one member that has a run_cfg. */
bool apache_conf_again(const struct member *m, char **why);

/* Writes the file of a member again if the server has replaced its list by one that does not contain it, because Apache
 * ZooKeeper does not start with such a list. This happens if it exits while it joins. Does nothing for a server that
 * has been removed. Returns false with *why on failure. */
bool apache_conf_rejoins(const struct member *m, char **why);

#endif
