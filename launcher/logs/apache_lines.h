/* Recognises the lines in the logs of Apache ZooKeeper 3.4 to 3.10 and of its clients. Only the fixed wording of a
 * message is matched, so the layout around it does not matter. wordings.c has one row for each wording. */
#ifndef LAUNCHER_APACHE_LINES_H
#define LAUNCHER_APACHE_LINES_H

#include "base/bytes.h"
#include "launcher/logs/log_entry.h"

/* The comments name the fields that a line has. No code depends on the order. */
enum line_kind {
    LINE_OTHER,
    LINE_WARNING, /* a warning or an error without a known wording; only the caller of the parser sets this kind */
    LINE_ROUTINE, /* a warning that a healthy process logs */
    LINE_EFFECT,  /* a warning that follows the loss of any server or connection */
    /* the process */
    LINE_START,
    LINE_BLOCKED_START, /* a start that has found its port in use; only the caller of the parser sets this kind */
    LINE_VERSION,       /* text */
    LINE_TICK,          /* number: tickTime in ms */
    LINE_SYNC_LIMIT,    /* number */
    LINE_STANDALONE,
    LINE_FSYNC,   /* number: duration in ms */
    LINE_PAUSE,   /* number: duration in ms */
    LINE_FATAL,   /* text: the error; failure. The process may continue nevertheless */
    LINE_DIGEST,  /* the digest of its data is not that in a transaction */
    LINE_SAME_ID, /* another server has the id of this one */
    /* elections */
    LINE_STATE,      /* state */
    LINE_ELECTION,   /* zxid */
    LINE_VOTE,       /* peer: the sender; state: the sender's; leader, epoch, zxid, round */
    LINE_WAITING,    /* no vote has arrived in time */
    LINE_ELECTED,    /* state */
    LINE_BROKEN,     /* peer: the connection for elections has ended */
    LINE_NO_CHANNEL, /* peer, unless a name cannot be resolved; text: its address; failure */
    /* the leader */
    LINE_QUORUM,        /* text: the ids of its supporters; zxid */
    LINE_LEARNER,       /* peer, connection; state: LOGGED_OBSERVING for an observer */
    LINE_HANDLER_ERROR, /* connection, failure */
    LINE_LOST_LEARNER,  /* connection; peer since 3.10 */
    LINE_LAGGING,
    LINE_LEADER_STOP, /* text: the reason; number: an enum stop_reason */
    LINE_INIT_LIMIT,  /* it was elected, but has not got a quorum */
    LINE_ROLLOVER,
    LINE_RECONFIG,
    /* learners */
    LINE_SYNCED,         /* number: an enum sync_mode; zxid */
    LINE_FIRST_PROPOSAL, /* zxid */
    LINE_LOST_LEADER,    /* failure */
    LINE_NO_LEADER_PORT, /* text: the address of the leader; failure */
    LINE_NOT_JOINED,     /* the server failed to join the elected leader; an earlier line has the reason */
    LINE_SYNC_FAILED,    /* failure */
    LINE_OLD_EPOCH,      /* epoch: the leader's; number: its own */
    LINE_SERVING,        /* state; also of the leader */
    LINE_STALE_PHASE,    /* it has the wording of LINE_SERVING, but precedes a role; only the caller sets this kind */
    /* rejected connections */
    LINE_TOO_MANY,     /* text: the address; number: maxClientCnxns */
    LINE_OVERSIZE,     /* number: bytes */
    LINE_TLS,          /* text */
    LINE_SASL,         /* text */
    LINE_CLIENT_AHEAD, /* text: the address; zxid: the client's; number: the zxid of the server */
    LINE_NOT_SERVING,
    /* sessions */
    LINE_COMMITTED,   /* all servers log it; state: LOGGED_LEADING if the line shows that the leader has logged it */
    LINE_ESTABLISHED, /* number: timeout in ms */
    LINE_RENEWED,
    LINE_LEFT,
    LINE_CONNECTION_ERROR, /* failure */
    LINE_CLOSED,
    LINE_EXPIRED, /* number: timeout in ms */
    LINE_INVALID,
    /* the log of a client. A text is the address of a server. Not all clients log their session */
    LINE_CLIENT_TRIES,     /* text; number: 1 if the TCP connection is open */
    LINE_CLIENT_CONNECTED, /* text; number: timeout in ms */
    LINE_CLIENT_SILENCE,   /* number: ms without a reply, or 0 */
    LINE_CLIENT_LOST,      /* a connection or an attempt has failed. text, failure; number: an enum client_loss */
    LINE_CLIENT_SUSPENDED, /* a library or the application reports that there is no connection */
    LINE_CLIENT_EXPIRED,
    LINE_CLIENT_GAVE_UP, /* it has ended its session without a reply of a server */
    LINE_KINDS
};

enum logged_state { LOGGED_UNKNOWN, LOGGED_LOOKING, LOGGED_FOLLOWING, LOGGED_LEADING, LOGGED_OBSERVING };
enum stop_reason { STOP_OTHER, STOP_NO_QUORUM };
enum client_loss {
    LOSS_ANY,
    LOSS_OF_ATTEMPT, /* the client had no session on this connection yet */
    LOSS_MAY_BE_OWN, /* the library logs the same when the application closes its session */
    LOSS_MAY_EXPIRE  /* since 3.9.3, the Java client ends its session after FAILURE_SESSION_TIMEOUT */
};

/* The program that logs a wording. BY_ANY: the wording does not show that a log is one of ZooKeeper or of a client.
 * BY_SOME_CLIENT: likewise, and it has a meaning only in the log of a client. */
enum line_writer { BY_ANY, BY_SERVER, BY_CLIENT, BY_SOME_CLIENT };

/* Decides how the text of a line is hidden. */
enum text_privacy { TEXT_PRIVATE, TEXT_ADDRESS, TEXT_PUBLIC };

enum { NO_ID = -1 };

/* A gigabyte of logs has millions of these, so the enums are stored in bytes. */
struct apache_line {
    uint8_t kind, state, failure, writer, privacy;
    uint8_t wording;      /* 1 + the index of its row; 0: none */
    bool has_session;     /* the wording contains one. It is 0 while a client has none */
    bool is_reason;       /* it explains the message before it, and replaces that one */
    int32_t peer, leader; /* ids of servers, or NO_ID */
    int32_t connection;   /* of a learner: a hash of its host in the high bits, and its port; 0 if it is unknown */
    int32_t epoch, round;
    union {
        int64_t zxid, session;
    };
    int64_t number;
    struct slice text; /* borrowed from the line */
};

enum { CONNECTION_PORT_BITS = 16 };

/* Returns a number that is equal for connections from the same host. */
static inline int32_t connection_host(const struct apache_line *line)
{
    return line->connection >> CONNECTION_PORT_BITS;
}

/* The server that has written a line. */
struct line_author {
    int32_t id;   /* NO_ID if the line does not contain it */
    bool is_sure; /* false if it is a number in the name of a thread, which a layout can confuse with a line number */
};

/* Parses a line, which need not end with a zero. Returns false, with the kind LINE_OTHER, if the message is not of
 * interest. Sets *author in both cases. */
bool apache_line_parse(struct slice text, struct apache_line *line, struct line_author *author);

/* Returns true if the line lacks the exception that follows its message. */
bool apache_line_awaits_failure(const struct apache_line *line);
/* Sets the failure of a line if `next`, a line after it, names an exception. A known failure replaces an earlier one,
 * because the innermost cause of a stack trace is the last one. */
void apache_line_add_failure(struct apache_line *line, struct slice next);

/* Appends the wording of a line with the present values of its fields, and with nothing else of the original. */
void apache_line_put(struct bytes *b, const struct apache_line *line);

/* Returns "looking", "following", ... */
const char *logged_state_name(enum logged_state state);

#endif
