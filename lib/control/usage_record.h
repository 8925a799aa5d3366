/* The files in which a supervised zkserver records what its clients cost: requests, watches and ephemeral znodes.
 * server/faults writes them, and launcher/cluster/members reads them. Pure.
 *
 * A file is a sequence of records in the byte order of the machine. The supervisor deletes the files at `up` and
 * `reset`, so no other version of the program reads them. */
#ifndef CONTROL_USAGE_RECORD_H
#define CONTROL_USAGE_RECORD_H

#include "base/bytes.h"

/* The folder of the files, in the folder of the cluster. A file's name is the id of its server and a suffix. */
#define USAGE_FOLDER "run/usage"
/* The server maps this file and counts in it, so the counts survive a SIGKILL. The next process appends to it. */
#define USAGE_COUNTS ".counts"
/* This empty file exists if the server may have received requests that it has not counted. */
#define USAGE_UNCOUNTED ".uncounted"
/* The state of the clients when the server answered the last control message "usage". */
#define USAGE_REPORT ".report"

enum usage_kind {
    USAGE_END, /* the rest of the file is unused */

    /* In USAGE_COUNTS. */
    USAGE_REQUESTS,    /* type: see request_op(); number: the count; text: the paths, separated by zero bytes */
    USAGE_OWN_SESSION, /* a session of the launcher, whose requests are left out on all servers */
    USAGE_PROCESS,     /* number: a pid of the session's client; text: the name of that process */

    /* In USAGE_REPORT. */
    USAGE_CONNECTION, /* number: the session timeout in ms; text: the address of the client */
    USAGE_WATCH,      /* type: enum watch_kind; text: the path */
    USAGE_EPHEMERAL,  /* text: the path */
};

enum usage_flag {
    USAGE_SHORTENED = 1,       /* USAGE_REQUESTS: the paths are ancestors of the real ones, to save space */
    USAGE_FIRST_CONNECTION = 2 /* USAGE_CONNECTION: the session has had no other connection */
};

enum watch_kind { WATCH_KIND_DATA, WATCH_KIND_CHILD, WATCH_KIND_PERSISTENT, WATCH_KIND_RECURSIVE, WATCH_KINDS };

struct usage_record {
    uint8_t kind; /* it is written last and read first, because a file can grow while it is read */
    uint8_t flags;
    int16_t type;
    uint32_t len; /* of the text that follows, without its padding to a multiple of 8 bytes */
    int64_t session, number;
};

/* Returns the size of a record with a text of this length, including the padding. */
size_t usage_record_size(size_t len);
/* Appends a record. Its `len` is taken from the text. */
void usage_record_put(struct bytes *b, struct usage_record r, struct slice text);
/* Removes the first record from *rest. *text points into the same memory. Returns false at USAGE_END, and if *rest
 * contains no complete record. */
bool usage_record_next(struct slice *rest, struct usage_record *r, struct slice *text);

#endif
