/* The intervals within which two lines are taken to be about the same event, each with its reason. In microseconds.
 * Intervals that depend on tickTime or syncLimit are in struct story. */
#ifndef LAUNCHER_WINDOWS_H
#define LAUNCHER_WINDOWS_H

#include <stdint.h>

#define SECOND_US INT64_C(1000000)
#define DAY_US    (86400 * SECOND_US)

/* --- one process --- */

/* The lines about one action follow each other in this time. */
#define ONE_ACTION_US (SECOND_US / 10)
/* A process that runs may still log this much later than another one, because its threads wait for a processor. */
#define SCHEDULING_US (SECOND_US / 4)
/* A process that is stopped logs its last lines in this time. */
#define LAST_LINES_US (SECOND_US * 6 / 10)
/* Equal warnings in this time share one record. */
#define FLOOD_US SECOND_US
/* A shorter pause of a client is usual, and does not endanger a session. */
#define HARMFUL_PAUSE_US SECOND_US
/* A JVM may log its first lines this long before "Reading configuration". */
#define JVM_START_US (2 * SECOND_US)
/* A process exits this long after a fatal error or a signal, at most. */
#define EXIT_US (5 * SECOND_US)
/* A start takes at most this time from its first line to its last one. */
#define START_US (30 * SECOND_US)
/* A process without memory or disk may keep its connections for this time. */
#define DECAY_US (30 * SECOND_US)
/* Threads log out of order by less than this. A larger step back is the beginning of another log. */
#define REORDERED_US (60 * SECOND_US)
/* A longer pause of a process is not searched for. */
#define LONGEST_PAUSE_US (600 * SECOND_US)

/* --- two processes --- */

/* Both ends of a connection log its beginning and its end within this time. */
#define BOTH_ENDS_US (SECOND_US / 20)
/* Aligned clocks still differ by up to this. */
#define CLOCK_ERROR_US (SECOND_US / 2)
/* All processes that detect an event at once have logged it after this time. */
#define REACTION_US SECOND_US
/* A vote that a server logs this much later than another one has waited in its socket. */
#define STALE_VOTE_US (SECOND_US * 3 / 2)
/* A leader checks its quorum once in each tick, which is 2 s by default. */
#define QUORUM_CHECK_US (2 * SECOND_US)
/* A leader and its first followers log that they serve within this time. */
#define FIRST_QUORUM_US (3 * SECOND_US)
/* Servers that are stopped together end their logs within this time. */
#define STOPPED_TOGETHER_US (3 * SECOND_US)
/* An election with its synchronisation takes less than this, unless something disturbs it. */
#define ELECTION_US (5 * SECOND_US)
/* After the first leader, the other servers of a new ensemble may start this much later. */
#define LATE_START_US (10 * SECOND_US)
/* Clients have reconnected and threads have ended this long after a loss. */
#define AFTERMATH_US (15 * SECOND_US)
/* Followers may need this long for a snapshot, before their leader has its quorum. */
#define SYNC_US (60 * SECOND_US)
/* An ensemble whose servers are started by hand or one by one may have no leader for this time. */
#define BOOT_US (60 * SECOND_US)
/* A session expires at most this long after its client's last packet: the default limit is 40 s. */
#define SESSION_US (60 * SECOND_US)

/* --- the answer --- */

/* A disk whose fsync takes this long has stalled. A shorter fsync causes slow writes, but no outage. */
#define STALLED_DISK_US (5 * SECOND_US)
/* Lines of one kind belong to one finding if they are at most this far apart. */
#define EPISODE_GAP_US (120 * SECOND_US)
/* Reconnections of a client that has a problem are at most this far apart. */
#define RECONNECT_GAP_US (60 * SECOND_US)
/* Starts belong to one crash loop if they are at most this far apart. Kubernetes waits up to 5 minutes. */
#define CRASH_LOOP_US (600 * SECOND_US)
/* The answer asks for a missing log from this long before an event until this long after it. */
#define ASKED_BEFORE_US (60 * SECOND_US)
#define ASKED_AFTER_US  (120 * SECOND_US)
/* Two files of one server that overlap for a shorter time may be the ends of a rotation. */
#define ROTATION_US (2 * SECOND_US)
/* A longer gap between two files of one server gets a note. */
#define OTHER_DAY_US (DAY_US / 2)

#endif
