/* Releases of Apache ZooKeeper, downloaded once and stored in the user's cache folder. */
#ifndef LAUNCHER_RELEASE_H
#define LAUNCHER_RELEASE_H

#include <stdbool.h>

/* Returns true if the text can be a version, such as "3.9.6" or "3.9.0-SNAPSHOT". It then is also a valid file name. */
bool release_named(const char *version);

/* Returns true if members of this release understand secure client ports in the list of members, which is so from 3.10
 * on. For NULL, it is the installation in $ZOOKEEPER_HOME; false if its version is unknown. */
bool release_has_secure_ports(const char *version);

/* Returns a folder with the jars in lib/, suitable for ZOOKEEPER_HOME. The caller frees the path. Downloads the release
 * if necessary and reports this on standard error. Returns NULL with *why on failure, which the caller frees. */
char *release_home(const char *version, char **why);

#endif
