/* Events of servers and ensembles. The core emits them, the server logs them and sends them to its supervisor, which
 * adds its own. The simulator prints them, and tests compare them. trace_rows.h defines all kinds. */
#ifndef CONTROL_TRACE_EVENT_H
#define CONTROL_TRACE_EVENT_H

#include <stdint.h>

#include "base/bytes.h"

/* The format of a field: a decimal number, a hexadecimal zxid or session id, or the name of an enum value. */
enum trace_field {
    FIELD_NONE,
    FIELD_NUMBER,
    FIELD_HEX,
    FIELD_ZXID_OR_NULL, /* -1 is null in JSON, and "none" in text */
    FIELD_STATE,
    FIELD_SYNC_MODE,
    FIELD_RARE_REASON, /* omitted if it is REASON_NONE */
    FIELD_SNAP_REASON, /* omitted if it is SNAP_REASON_NONE */
    FIELD_REASON,
    FIELD_LINK,
    FIELD_WEAK
};

enum trace_kind {
#define EVENT(kind, ...) kind,
#include "control/trace_rows.h"
#undef EVENT
    TRACE_KINDS
};

enum sync_mode { SYNC_DIFF, SYNC_TRUNC, SYNC_SNAP };

/* Why a leader has chosen SNAP. Servers exchange these numbers, so a new reason belongs at the end. */
enum snap_reason {
    SNAP_REASON_NONE, /* the mode is not SNAP, or the leader has sent no reason */
    SNAP_REASON_EXTRA,
    SNAP_REASON_BEHIND,
    SNAP_REASON_EMPTY,
    SNAP_REASON_EPOCH,
    SNAP_REASON_DIFFERS,
    SNAP_REASON_FORCED,
    SNAP_REASONS
};

/* The reasons why a link ended, a server stopped serving, or a peer was rejected. */
#define REASONS(R)                                                                                                     \
    R(REASON_NONE, "none")                                                                                             \
    R(REASON_CLOSED, "connection closed")                                                                              \
    R(REASON_RESET, "connection reset")                                                                                \
    R(REASON_REFUSED, "connection refused")                                                                            \
    R(REASON_TIMEOUT, "timeout")                                                                                       \
    R(REASON_MALFORMED, "malformed data")                                                                              \
    R(REASON_TOO_LONG, "frame longer than jute.maxbuffer")                                                             \
    R(REASON_OUTPUT_LIMIT, "client receives too slowly: more than 64 MB of unsent output")                             \
    R(REASON_NOT_CONNECTED, "request before session setup")                                                            \
    R(REASON_UNKNOWN_OPCODE, "unknown opcode")                                                                         \
    R(REASON_STRANGER, "not a member of this ensemble")                                                                \
    R(REASON_UNEXPECTED, "unexpected packet")                                                                          \
    R(REASON_AHEAD, "epoch, zxid or configuration is ahead of the leader")                                             \
    R(REASON_EPOCH_OLD, "proposed epoch is older than an accepted epoch")                                              \
    R(REASON_OTHER_HISTORY, "epoch of the leader is older than the local data")                                        \
    R(REASON_DIFFERS, "local data differs from the leader")                                                            \
    R(REASON_NO_QUORUM, "no quorum")                                                                                   \
    R(REASON_OWN_DISK, "own disk exceeded syncLimit")                                                                  \
    R(REASON_ELECTION, "new election")                                                                                 \
    R(REASON_RECONFIG, "membership changed")                                                                           \
    R(REASON_SHUTDOWN, "shutting down")                                                                                \
    R(REASON_INIT_LIMIT, "initLimit exceeded")                                                                         \
    R(REASON_COUNTER_FULL, "zxid counter of the epoch exhausted")                                                      \
    R(REASON_ASKED, "step-down requested")                                                                             \
    R(REASON_ORDERED, "ordered")                                                                                       \
    R(REASON_SERVICE_STOPPED, "the end of a test has stopped its service")                                             \
    R(REASON_SESSION_GONE, "session has expired or was closed")                                                        \
    R(REASON_PASSWORD, "wrong password")                                                                               \
    R(REASON_COMMIT_MISMATCH, "received a COMMIT without its PROPOSAL")                                                \
    R(REASON_TRUNC_COMMITTED, "received a TRUNC of committed transactions")                                            \
    R(REASON_SASL_FAILED, "SASL authentication failed")                                                                \
    R(REASON_SASL_MISSING, "no SASL authentication, which the other server requires")                                  \
    R(REASON_SASL_UNKNOWN, "the other server does not support SASL authentication")                                    \
    R(REASON_CLIENT_AHEAD, "the client has seen a higher zxid than the server")                                        \
    R(REASON_NOT_SERVING, "the server is not serving")                                                                 \
    R(REASON_READ_ONLY, "the server is read-only")                                                                     \
    R(REASON_THROTTLED, "connection_throttle_tokens exceeded")                                                         \
    R(REASON_HOST_LIMIT, "maxClientCnxns exceeded")                                                                    \
    R(REASON_CLIENT_LIMIT, "maxCnxns exceeded")                                                                        \
    R(REASON_HANDSHAKE_LIMIT, "too many TLS handshakes")                                                               \
    R(REASON_TLS_FAILED, "TLS handshake failed")                                                                       \
    R(REASON_TLS_UNEXPECTED, "TLS on a port without TLS")                                                              \
    R(REASON_AUTH_FAILED, "authentication failed")                                                                     \
    R(REASON_AUTH_MISSING, "authentication is required")                                                               \
    R(REASON_SESSION_FULL, "too many ephemeral znodes; Apache ZooKeeper could not close the session (ZOOKEEPER-4306)")

#define REASON_ENUM(reason, text) reason,
enum reason { REASONS(REASON_ENUM) REASON_COUNT };

/* The four kinds of connections of a server; see request/core.h. */
enum link_kind { LINK_CLIENT, LINK_ELECTION, LINK_LEARNER, LINK_LEADER };

/* The values of an event, with one member for each kind: e->as.TRACE_VOTE.leader. */
union trace_values {
    /* clang-format off */
#define VALUE(type, name) int64_t name;
#define UNPRINTED(name)   int64_t name;
#define KEY(type, name)
#define EVENT(kind, name, level, source, fields, meaning) struct { fields } kind;
/* clang-format on */
#include "control/trace_rows.h"
#undef VALUE
#undef UNPRINTED
#undef KEY
#undef EVENT
};

struct trace_event {
    int64_t at_us; /* monotonic clock */
    enum trace_kind kind;
    union trace_values as;
    int64_t list; /* the place where core_event_writes() finds its list of writes; 0 if it has none */
};

/* Returns an event: TRACE_EVENT(now_us, TRACE_SNAPSHOT, .zxid = zxid). The values that are not named are 0. */
#define TRACE_EVENT(now_us, tag, ...) ((struct trace_event){.at_us = (now_us), .kind = (tag), .as.tag = {__VA_ARGS__}})

/* A pointer or a fraction must not compile as a value, whatever the flags of the build are. */
#pragma GCC diagnostic error "-Wint-conversion"
#pragma GCC diagnostic error "-Wfloat-conversion"
#ifdef __clang__
#pragma GCC diagnostic error "-Wliteral-conversion"
#endif

const char *trace_name(enum trace_kind kind);
/* Returns TRACE_KINDS if no event has this name. */
enum trace_kind trace_kind_named(const char *name);
char trace_level(enum trace_kind kind);
const char *reason_text(enum reason r);
const char *sync_mode_name(enum sync_mode m);
const char *link_kind_name(enum link_kind k);

/* Appends {"t":<us>,"sid":<sid>,"fact":"vote","leader":3,"epoch":1,"zxid":"0x100000004","round":2} and a newline. Zxids
 * and session ids are hexadecimal strings; states, modes, reasons and links are their names. writes: the value of the
 * field `writes` (of last-write: `last`), a JSON list; null if the event has none. */
void trace_json(struct bytes *b, int64_t sid, const struct trace_event *f, struct slice writes);
/* Begins an event with its first three fields. The caller adds others, json_put_end() and a newline. */
struct json_writer;
void trace_json_begin(struct json_writer *w, int64_t at_us, int64_t sid, const char *name);
/* Appends "vote leader=3 epoch=1 zxid=0x100000004 round=2" without a newline. */
void trace_text(struct bytes *b, const struct trace_event *f);

#endif
