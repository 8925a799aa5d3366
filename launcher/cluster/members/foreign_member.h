/* Servers that another program started. The launcher only monitors them. Each event contains within_us, the maximum
 * time between the change and its detection. The adapter reports these additional events:
 *
 *   ready        with engine and version: the server has answered for the first time
 *   unreachable  with reason: the server does not answer
 *   reachable    with the fields of ready: the server answers again
 *
 * Monitoring is read-only: the four-letter words have no effect, and no session is created. Control messages other than
 * status requests are answered with an error.
 *
 * These servers have no process that the supervisor could start or stop. It starts and stops their monitoring instead
 * (supervisor/core/supervise.h, AWAY). */
#ifndef LAUNCHER_FOREIGN_MEMBER_H
#define LAUNCHER_FOREIGN_MEMBER_H

#include "launcher/cluster/members/kind.h"

extern const struct member_kind foreign_member;

/* Reasons why a server that can be reached cannot be monitored. */
#define FOREIGN_NO_WORD   "srvr, stat and mntr are not whitelisted; add srvr to 4lw.commands.whitelist"
#define FOREIGN_NO_ANSWER "the reply does not come from a ZooKeeper server"

/* Polling intervals in milliseconds: normally, and after a change. */
enum { FOREIGN_EVERY_MS = 1000, FOREIGN_SOON_MS = 100 };

/* Returns "apache" or "zkserver", according to a response to `srvr`, `stat` or `mntr`. */
const char *foreign_engine(const char *text);
/* Extracts the version from a response to `srvr`, `stat` or `mntr`: "3.8.0" from "Zookeeper version: 3.8.0-<commit>,
 * built on ...". It is "" if there is none. For zkserver it is zkserver's own version, not that of the protocol. */
void foreign_version(const char *text, char version[64]);

#endif
