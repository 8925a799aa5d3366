/* Messages between servers: packets between leader and learner, election notifications, and how to split both streams
 * into messages. Source: zookeeper.jute, LearnerHandler.java, QuorumCnxManager.java, FastLeaderElection.java
 * (3.8.0). */
#ifndef WIRE_PEER_RECORDS_H
#define WIRE_PEER_RECORDS_H

#include "wire/record.h"

#define FIELDS_quorum_packet(F) F(int32, type) F(int64, zxid) F(buffer, data) F(identities, auth)
#define FIELDS_learner_info(F)  F(int64, sid) F(int32, protocol_version) F(int64, config_version)

#define FIELDS_quorum_auth_packet(F) F(int64, magic) F(int32, status) F(buffer, token)

#define PEER_RECORDS(R) R(quorum_packet) R(learner_info) R(quorum_auth_packet)

PEER_RECORDS(RECORD_STRUCT)
PEER_RECORDS(RECORD_PROTOTYPES)

enum { LEARNER_PROTOCOL_VERSION = 0x10000 };
/* An int that may follow the epoch in ACKEPOCH: the learner asks for a snapshot, whatever its last zxid is. This is an
 * extension; Apache's servers neither send nor read it. */
enum { ACKEPOCH_SNAPSHOT = 0x534e4150 };
/* A long follows this int: a hash of the learner's last transaction, or 0. If the leader has another transaction with
 * the same zxid, it replies with a SNAP packet that contains this int and the hash of its own transaction. No snapshot
 * follows. A learner that asks for a snapshot appends a second long, its real last zxid. */
enum { SNAP_DIFFERS = 0x44494646 };
/* The data of DIFF, TRUNC or SNAP may be this int and the text of the leader's active configuration, which the learner
 * activates before it receives any transaction. This is an extension, too. */
enum { SYNC_MEMBERS = 0x4d454d42 };
/* The data of a SNAP that stands for a TRUNC may instead be this int and the zxid of that TRUNC. */
enum { SNAP_TRUNCATES = 0x54524e43 };
/* An int that may follow the LearnerInfo in FOLLOWERINFO: an operator has restored a snapshot on this learner, and its
 * data must replace the leader's. This is an extension, too. */
enum { LEARNER_RESTORED = 0x52455354 };
/* An int that may follow the version in LEADERINFO, for a learner that has accepted a later epoch: a quorum still
 * followed the leader after this learner had connected. A long with the leader's last zxid follows it. This is an
 * extension, too. */
enum { LEADERINFO_CONFIRMED = 0x434f4e46 };

/* The state of a server in a notification. */
enum peer_state { PEER_LOOKING = 0, PEER_FOLLOWING = 1, PEER_LEADING = 2, PEER_OBSERVING = 3 };

const char *peer_state_name(enum peer_state s); /* "looking", ... */

/* A vote with the state and the election round of its sender. version is 2 if the message contains a config; config
 * points into the message. */
struct notification {
    enum peer_state state;
    int64_t leader, zxid, election_epoch, peer_epoch;
    int32_t version;
    struct slice config;
};

/* Parses the body of an election message, without its length word. Accepts the forms of 28 and 40 bytes and the
 * versioned form. Returns false if it is malformed. */
bool notification_get(struct slice message, struct notification *n);
/* Appends a length word and a body of version 2. */
void notification_put(struct bytes *b, const struct notification *n);

/* --- the leader's note on a TRUNC or SNAP --- */

/* The note is an extension that only affects the learner's events. It travels as an identity in the packet's `auth`,
 * which other learners ignore. The packet's data have no place for it, because SYNC_MEMBERS extends to their end. */
struct sync_note {
    int32_t reason; /* an enum snap_reason */
    int64_t shared; /* the leader lacks the learner's transactions above this zxid; -1: unknown */
};

/* Appends the packet with the note as its `auth`. */
void sync_note_put(struct bytes *b, struct quorum_packet q, struct sync_note note);
/* Reads the note of a parsed packet. Returns false if it has none. */
bool sync_note_get(const struct quorum_packet *q, struct sync_note *note);

/* --- the hello message, which the connecting side sends first on an election connection --- */

enum { ELECTION_ADDRESS_MAX = 2048, ELECTION_MESSAGE_MAX = 524288 };

struct election_hello {
    int64_t sid;
    struct slice address; /* "host:port", several separated by '|'; null from a 3.4 server */
};

/* Parses a hello message. Returns its size, 0 if more bytes are needed, or -1 if it is malformed. */
long election_hello_get(const uint8_t *p, size_t len, struct election_hello *h);
void election_hello_put(struct bytes *b, int64_t sid, struct slice address);

/* --- SASL between servers --- */

/* The server that connects and the other one exchange a quorum_auth_packet in turn: on an election connection after the
 * hello message, on the quorum port first. Source: QuorumAuth.java (3.9.6). */
enum quorum_auth_status { QUORUM_AUTH_ERROR = -1, QUORUM_AUTH_IN_PROGRESS = 0, QUORUM_AUTH_SUCCESS = 1 };

enum { QUORUM_AUTH_MAGIC_SIZE = 8, QUORUM_AUTH_TOKEN_MAX = 65536 };

/* Returns true if these bytes begin a quorum_auth_packet. No other message between servers begins like this. */
bool quorum_auth_begins(const uint8_t *p, size_t len);
/* Parses a packet, whose token points into p. Returns its size, 0 if more bytes are needed, or -1 if it is malformed or
 * its token is too long. */
long quorum_auth_next(const uint8_t *p, size_t len, struct quorum_auth_packet *a);
/* Appends a packet. */
void quorum_auth_put(struct bytes *b, enum quorum_auth_status status, struct slice token);

/* --- splitting the quorum port's stream into packets --- */

/* After a SNAP packet the learner reads a snapshot up to its signature; the rest of the stream is packets. */
enum stream_mode { STREAM_PACKETS, STREAM_SNAPSHOT };

struct quorum_stream {
    enum stream_mode mode;
    int element; /* in a snapshot: the enum snap_element that comes next */
    /* Progress in an incomplete packet: the number of bytes checked, and the number of auth strings that are
     * missing. */
    size_t seen;
    int64_t strings;
};

/* Returns the size of the next complete piece at p: a packet, or one element of a snapshot (snap_stream.h). Returns 0
 * if more bytes are needed, -1 if the bytes are malformed or the piece would exceed its limit. The caller must consume
 * a returned piece, because s has moved on. After 0, call it again with the same bytes and more; it continues where it
 * stopped. */
long quorum_stream_next(struct quorum_stream *s, const uint8_t *p, size_t len);

#endif
