/* The host names of the servers, for `up --hostnames`.
 *
 * Server N is zooN.pseudo-cluster.test, and listens for clients at 127.1.0.N. After `restart --new-address`, it listens
 * at 127.1.1.N, then at 127.1.2.N, and so on. Linux accepts all of 127.0.0.0/8 without a configuration.
 *
 * The name HOSTNAMES_ALL has the addresses of all servers that run, like a headless Service of Kubernetes. A client
 * uses one port for all addresses of a name, so each server also listens at the client port of the first one.
 *
 * Only root can change /etc/hosts or the name servers. So the supervisor writes the names to HOSTNAMES_FILE, and `run`
 * and `env` preload resolver.so (resolver.c) into the clients. The library answers all lookups in HOSTNAMES_DOMAIN from
 * that file, and passes none of them to the system. The top-level domain `test` is reserved (RFC 6761).
 *
 * The servers among themselves, and the launcher's own clients, use addresses. */
#ifndef LAUNCHER_HOSTNAMES_H
#define LAUNCHER_HOSTNAMES_H

#include <stdbool.h>

#define HOSTNAMES_DOMAIN ".pseudo-cluster.test"
#define HOSTNAMES_ALL    "zoo" HOSTNAMES_DOMAIN
/* In the cluster's folder. Each line is "ADDRESS NAME". */
#define HOSTNAMES_FILE "run/hosts"
/* In the cluster's folder. It contains HOSTNAMES_ALL with its port. */
#define HOSTNAMES_HEADLESS_FILE "run/headless"
/* The second byte of the servers' addresses. 127.0 is left to the system, which uses it for its own names. */
enum { HOSTNAMES_NETWORK = 1 };

/* Returns false with *why if resolver.so is missing. */
bool hostnames_are_possible(char **why);
/* Returns the path of resolver.so for LD_PRELOAD, which the caller frees; NULL if the library is missing. */
char *hostnames_library(void);

/* Return the first address of a server, and the one that follows an address. The caller frees the text. */
char *hostnames_first_address(int id);
char *hostnames_next_address(const char *address);
/* Returns the id of the server to which an address belongs; NO_SERVER for other addresses. A port may follow the
 * address. */
int hostnames_id(const char *address);
/* Returns a connect string with the names of the servers instead of their addresses. The caller frees it. */
char *hostnames_connect(const char *connect);
/* Returns the line in HOSTNAMES_HEADLESS_FILE of this cluster's folder, which the caller frees; NULL if there is none.
 */
char *hostnames_read_headless(const char *dir);

#endif
