/* SRV records: the hosts and ports of a service. Source: DnsSrvHostProvider.java (3.10). */
#ifndef NAMES_SERVICES_H
#define NAMES_SERVICES_H

#include <stdbool.h>

#include "base/bytes.h"

struct sockaddr_in;

/* Returns whether the resolver can select a name server and uses the search domains. That of musl does neither. */
bool services_have_full_resolver(void);

/* Appends the servers of a service as "host:port,host:port". Asks the name server `from`, or those of the system if it
 * is NULL. A short name is completed with the search domains, like a host name. Blocks until one answers. Returns 0, or
 * an error for services_problem(). Without a full resolver, `name` must be complete and `from` NULL. In a build without
 * resolv.h, each call fails. */
int services_find(struct bytes *list, const char *name, const struct sockaddr_in *from);

/* Returns the cause and the fix for an error of services_find(), as static text. */
const char *services_problem(int error);

#endif
