/* Servers that run Apache ZooKeeper. Their adapter executes control messages from outside the process: a client expires
 * sessions, relays inject faults for clients, the leader loses its followers by relays, and a file changes the clock.
 * Other control messages are answered with an error.
 *
 * The adapter polls the process with four-letter words and reports changes as the same events as zkserver. Links
 * between two Apache members go through relays (network/relay.h), whose addresses are in their configurations, or
 * through detours (network/detour.h) if they share one list of members. A link with a zkserver is cut at the end of the
 * zkserver. Clients connect through a relay on the configured port, and the process gets a copy of the configuration
 * with another port (cluster/apache/apache_conf.h). The relay adds about 0.1 ms to a round trip. It reports the
 * sessions (network/relayed_sessions.h), unless clients can use TLS.
 *
 * `stepdown` separates the leader from its followers (server_depose()). It is isolated, so that no server finds it
 * leading, and its followers lose their connections. The isolation ends when another server leads or the leader starts
 * an election. */
#ifndef LAUNCHER_APACHE_MEMBER_H
#define LAUNCHER_APACHE_MEMBER_H

#include "launcher/cluster/members/kind.h"

extern const struct member_kind apache_member;

/* The state from the responses to `srvr` and `mntr`. Unknown numbers are -1. Pure. */
struct apache_status {
    bool serving, read_only;
    const char *state; /* as in events: "leading", "following", "observing"; "looking" if it does not serve */
    int64_t zxid, znodes, connections, outstanding, sessions;
    /* The epoch in the files of a learner, or 0. Until the first write of an epoch, its zxid has an older one. */
    int64_t stored_epoch;
    int64_t mismatches; /* number of transactions after which the digest of its tree differed from the leader's */
};

/* Update *s from the zero-terminated response to `srvr` or `mntr`. Return false if the text is not such a response. */
bool apache_srvr(const char *text, struct apache_status *s);
bool apache_mntr(const char *text, struct apache_status *s);

#endif
