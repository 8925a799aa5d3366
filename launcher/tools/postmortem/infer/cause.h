/* The causes that `postmortem` reports. Each one is a row in cause_table.c, and has a recording in tests/outages. Pure.
 */
#ifndef LAUNCHER_CAUSE_H
#define LAUNCHER_CAUSE_H

#include <jansson.h>

#include "launcher/logs/apache_lines.h"

enum cause {
    /* inferred from the logs of several servers: causes.c, troubles.c */
    CAUSE_DIED,
    CAUSE_CRASHED,
    CAUSE_FROZEN,
    CAUSE_CUT,
    CAUSE_PARTITION,
    CAUSE_SILENT,
    CAUSE_GONE,
    CAUSE_CLOSED,
    CAUSE_STEPDOWN,
    CAUSE_NO_QUORUM,
    CAUSE_NO_VOTES,
    CAUSE_AWAY,
    CAUSE_NO_DATA,
    CAUSE_SLOW,
    CAUSE_UNKNOWN,
    /* stated by the lines of one kind: episodes.c */
    CAUSE_DISK,
    CAUSE_JVM_PAUSE,
    CAUSE_ERROR,
    CAUSE_SAME_MYID,
    CAUSE_DIGEST,
    CAUSE_INIT_LIMIT,
    CAUSE_SYNC_FAILED,
    CAUSE_OLD_EPOCH,
    CAUSE_NO_LEADER_PORT,
    CAUSE_TLS,
    CAUSE_SASL,
    CAUSE_TOO_MANY,
    CAUSE_OVERSIZE,
    CAUSE_CLIENT_AHEAD,
    CAUSE_LAGGING,
    CAUSE_RESET,
    CAUSE_NO_CHANNEL,
    CAUSE_NOT_SERVING,
    /* from the log of a client: clients.c */
    CAUSE_CLIENT,
    CAUSE_NO_CONNECTION,
    CAUSE_CLIENT_FROZEN,
    /* of the end of a session: session_ends.c */
    CAUSE_TOLD_EXPIRED,
    CAUSE_OUTAGE,
    CAUSE_SERVER_LOST,
    CAUSE_SERVER_SLOW,
    CAUSE_CLIENT_GONE,
    CAUSE_CLIENT_SILENT,
    CAUSE_CLOSED_BY_OTHER,
    CAUSES
};

/* The command of a scenario that has the same effect. */
enum cause_fault {
    REPEAT_NOTHING,
    REPEAT_KILL,
    REPEAT_PAUSE,       /* for longer than syncLimit */
    REPEAT_SHORT_PAUSE, /* for the logged time */
    REPEAT_ISOLATE,
    REPEAT_PARTITION,
    REPEAT_DROP_LINKS, /* a leader steps down instead */
    REPEAT_SLOW_DISK,
    REPEAT_SLOW_LINKS,
    REPEAT_DROP_CLIENTS,
    REPEAT_FOR_CLIENT /* what the client has experienced, if no log of a server shows the cause */
};

/* The state of a server during a finding. */
enum absence { IS_PRESENT, IS_ENDED, IS_PAUSED, IS_CUT_OFF, IS_UNREACHABLE };

/* Releases are numbers such as 30508 for 3.5.8. */
struct cause_advice {
    const char *text;
    enum line_failure failure; /* it applies only to this one; FAILURE_NONE: to all */
    int from;                  /* it does not apply to a release that is known to be older */
    int fixed_in;              /* it applies only to a release that is known to be older; 0: no limit */
    bool needs_ensemble;       /* it does not apply to a standalone server */
    bool needs_unmeasured;     /* it does not apply if a log states the length of the delay */
};

struct cause_row {
    const char *code; /* in --json */
    /* A stated cause has the kind of its lines and its sentence. In the sentence, %t is the text of the line, %n its
     * number, %d the number as a duration, %z and %Z the zxids, %e the epoch, %f the failure, and %q the line with its
     * exception. */
    enum line_kind evidence;
    const char *sentence;
    bool is_of_clients;    /* the logs of clients are searched, in addition to those of servers */
    bool follows_any_loss; /* its lines are only an effect while a server is lost or starts */
    bool rests_on_absence; /* it is concluded from lines that are not in the logs, so it needs complete logs */
    bool is_symptom;       /* it names no cause, so the answer adds the lines of all servers from that time */
    bool ends_with_line;   /* the server works as before after the last line, and does not have to rejoin */
    const char *brief;     /* for the list of outages, if the server is absent */
    const char *listed;    /* for that list, if the server is present and the code alone would claim too much */
    enum absence absence;
    bool is_own_fault; /* the server has failed by itself, and not because it has lost others */
    enum cause_fault fault;
    const struct cause_advice *advice; /* ends with an element without a text; or NULL */
};

const struct cause_row *cause_row(enum cause cause);

/* Returns the words for the cause with this code in the list of outages. */
const char *cause_listed(const char *code);

/* The facts that select advice. */
struct advice_case {
    enum line_failure failure;
    int release; /* 0: unknown */
    bool is_standalone, is_measured;
};

/* Returns the texts of the advice that applies, as an array; a new reference. */
json_t *cause_advice(enum cause cause, const struct advice_case *c);

#endif
