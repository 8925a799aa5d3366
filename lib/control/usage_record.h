/* The files in which a supervised zkserver records what its clients cost: requests, watches and ephemeral znodes.
 * server/faults writes them, and launcher/cluster/members reads them. For Apache ZooKeeper, the relay of its clients
 * writes the records about sessions (launcher/cluster/network/relayed_sessions.h). Pure.
 *
 * A file is a sequence of records in the byte order of the machine. The supervisor deletes the files at `up` and
 * `reset`. A change of their format raises the launcher's PROTOCOL_NUMBER. */
#ifndef CONTROL_USAGE_RECORD_H
#define CONTROL_USAGE_RECORD_H

#include "base/bytes.h"

/* The folder of the files, in the folder of the cluster. A file's name is the id of its server and a suffix. */
#define USAGE_FOLDER "run/usage"
/* The server maps this file and counts in it, so the counts survive a SIGKILL. The next process appends to it. */
#define USAGE_COUNTS ".counts"
/* The records USAGE_OWN_SESSION. They have their own file, so that a probe does not make the server map USAGE_COUNTS.
 */
#define USAGE_OWN ".own.counts"
/* The records of a relay, with the kinds of USAGE_COUNTS. Its USAGE_REQUESTS have the number 0 and no text, so they
 * show only that a session has sent a request. */
#define USAGE_OF_RELAY ".relay.counts"
/* This file exists if the server may have received requests that it has not counted. If it is empty, sessions can be
 * missing too. Otherwise a relay has reported all of them. */
#define USAGE_UNCOUNTED ".uncounted"
/* The state of the clients when the server answered the last control message "usage". */
#define USAGE_REPORT ".report"
/* The whole name of a file that commands write. It has a record USAGE_CONNECTION for each lost connection for which a
 * condition has waited in vain. Its number is the start of that connection, by the clock of events. A record
 * USAGE_PROCESS names a process that had received SIGKILL before a fault. */
#define USAGE_AWAITED "awaited"

/* In format 0, a record ends before `successes`. */
enum { COUNTS_FORMAT = 1 };

enum usage_kind {
    USAGE_END, /* the rest of the file is unused */

    /* In USAGE_COUNTS. */
    USAGE_REQUESTS,    /* type: see request_op(); number: the count; text: see usage_part_next() */
    USAGE_OWN_SESSION, /* a session of the launcher, whose requests are left out on all servers */
    USAGE_PROCESS,     /* number: a pid of the session's client; text: the name of that process. Also in a report */

    /* In USAGE_REPORT. */
    USAGE_CONNECTION, /* number: the session timeout in ms; text: the address of the client */
    USAGE_WATCH,      /* type: enum watch_kind; text: the path */
    USAGE_EPHEMERAL,  /* text: the path */
    USAGE_SESSION,    /* a session that has not ended, with or without a connection */

    /* In USAGE_COUNTS. Marks divide the file into segments, and a request is counted only in the last segment. So a
     * mark needs no copy of the counts. */
    USAGE_MARKS,   /* the first record. type: COUNTS_FORMAT. number: of the marks; commands increment it atomically */
    USAGE_SEGMENT, /* number: of the marks that precede the following requests */

    /* In USAGE_COUNTS, for a reply that contains a new session. */
    USAGE_WITHHELD, /* number: 1 when it is delayed, -1 when it has been sent */
    USAGE_RELEASED, /* number: the end of its wait for the search of the process, by the clock of events */

    /* In USAGE_COUNTS, for the process of a client. session: its pid; number: a pid of one of its ancestors. */
    USAGE_ANCESTOR,

    /* In USAGE_COUNTS. number: when a client has sent its first request after a reconnect, by the clock of events. */
    USAGE_ACTIVE,

    /* In USAGE_COUNTS. The session has had an ephemeral znode or a watch outside /zookeeper. */
    USAGE_STATEFUL,

    USAGE_RELAYED,    /* in USAGE_OF_RELAY; number: the time of the event that has begun a connection of the session */
    USAGE_INNER_PORT, /* in the USAGE_REPORT of a relay; number: the port of the process on 127.0.0.1 */

    USAGE_KINDS
};

enum usage_flag {
    USAGE_SHORTENED = 1, /* USAGE_REQUESTS: the paths are ancestors of the real ones, to save space */

    /* For USAGE_CONNECTION. */
    USAGE_FIRST_CONNECTION = 2, /* the session has had no other connection */
    USAGE_OF_LAUNCHER = 4,
    USAGE_RESTORING = 8, /* the client has reconnected, and has not yet shown that it has restored all its watches */
    USAGE_IDLE = 16,     /* the client has sent nothing for a second */
    USAGE_SILENT = 32,   /* the client has sent no ping and no request on this connection */
    USAGE_CAPPED = 64,   /* the client has requested a longer session timeout than it has got */

    /* USAGE_WATCH: its znode exists, has no TTL and no owner, and is no empty container. It must differ from
     * USAGE_SHORTENED, because the conditions treat watches like requests. */
    USAGE_ON_PERSISTENT = 2,

    USAGE_WITHOUT_DATA = USAGE_ON_PERSISTENT, /* USAGE_EPHEMERAL; neither flag changes the order of a list */

    USAGE_LOCAL = 32, /* USAGE_SESSION: it exists only on this server */

    /* For USAGE_EPHEMERAL: the result of znode_sequence(). An item from a four-letter word has neither flag. */
    USAGE_SEQUENTIAL = 64,
    USAGE_NOT_SEQUENTIAL = 128
};

enum watch_kind { WATCH_KIND_DATA, WATCH_KIND_CHILD, WATCH_KIND_PERSISTENT, WATCH_KIND_RECURSIVE, WATCH_KINDS };

struct usage_record {
    uint8_t kind; /* it is written last and read first, because a file can grow while it is read */
    uint8_t flags;
    int16_t type;
    uint32_t len; /* of the text that follows, without its padding to a multiple of 8 bytes */
    int64_t session, number;

    /* For USAGE_REQUESTS. A request without an answer has no result. NoNode is a success of `exists`. */
    uint32_t successes; /* modulo 2^32 */
    int32_t error;      /* of the last request that was refused, or 0 */
};

/* Returns the size of a record with a text of this length, including the padding. */
size_t usage_record_size(size_t len);
/* Appends a record. Its `len` is taken from the text. */
void usage_record_put(struct bytes *b, struct usage_record r, struct slice text);
/* Removes the first record from *rest. *text points into the same memory. Returns false at USAGE_END, and if *rest
 * contains no complete record. */
bool usage_record_next(struct slice *rest, struct usage_record *r, struct slice *text);
/* Does the same for a file of this format, which a stopped cluster may have. */
bool usage_record_next_in(int format, struct slice *rest, struct usage_record *r, struct slice *text);
/* Returns the format of the file that begins with these bytes. */
int counts_format_of(struct slice start);

/* The text of USAGE_REQUESTS is the path of the request. For a multi, it contains each operation: one byte for its
 * type, its path, and a zero byte. */
struct usage_part {
    int type; /* see request_op() */
    struct slice path;
};
/* Removes the first operation from *rest, which begins as the text of a request of this type. Returns false if there is
 * none. */
bool usage_part_next(struct slice *rest, int type, struct usage_part *part);

#endif
