/* The servers of an ensemble that another program started: their addresses, ids and roles. The sources are the
 * addresses that the user gives, each server's response to `conf`, and the membership in that response or in
 * /zookeeper/config. Pure. */
#ifndef LAUNCHER_ROSTER_H
#define LAUNCHER_ROSTER_H

#include "launcher/cluster/member.h"
#include "wire/membership.h"

enum { ROSTER_MOST = 64 };

/* The source of an id, the most reliable first: the server itself, the membership, or the order on the command line. */
enum roster_source { ROSTER_OF_ITSELF, ROSTER_OF_MEMBERSHIP, ROSTER_OF_ORDER };

struct roster_server {
    struct member member; /* id, role and client address; `problem` if it did not answer */
    enum roster_source from;
    bool named;               /* the user gave its address; otherwise only the membership contains it */
    struct membership listed; /* the servers in its own response to `conf` */
};

/* Zero-initialised is valid and empty. */
struct roster {
    struct roster_server list[ROSTER_MOST];
    size_t n;
    struct membership membership;
};

/* Adds a server that the user named. Returns false if there are too many. */
bool roster_name(struct roster *r, const char *host, uint16_t port);
/* Reads the response of a named server to `conf`: its id, and the membership if the response contains it (since 3.5)
 * and none is known yet. Returns false if the text is not such a response. */
bool roster_take_conf(struct roster *r, size_t at, const char *text);
/* Reads a membership in the format of /zookeeper/config. */
void roster_take_membership(struct roster *r, const char *text);
/* Completes the list: assigns missing ids, adds servers of the membership whose client address is known, removes
 * duplicates and sorts by id. *twice lists the duplicates, or is NULL; the caller frees it. */
void roster_complete(struct roster *r, char **twice);
/* Returns the servers of the membership whose client port is unknown, "zoo4 (host4)". The caller frees the text.
 * Returns NULL if there are none. */
char *roster_unknown(const struct roster *r);
void roster_free(struct roster *r);

/* --- identification of the servers (member_probe.c) --- */

/* Queries the servers from index `from` on in parallel, with `srvr`, `stat`, `mntr` and `conf`; each word has a timeout
 * of two seconds. Stores their versions, roles, ids and the membership, or the problem if a server does not answer. No
 * session is created. Returns the number of servers that answered. */
size_t member_probe(struct roster *r, size_t from);

#endif
