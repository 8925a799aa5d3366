/* Messages between servers. */
#include "wire/peer_records.h"

#include "wire/proto.h"
#include "wire/snap_stream.h"

PEER_RECORDS(RECORD_CODEC)

enum {
    NOTIFICATION_V2 = 2,
    NOTIFICATION_OLDEST_SIZE = 28,
    NOTIFICATION_V0_SIZE = 40,
    NOTIFICATION_V2_SIZE = 44,
};

const char *peer_state_name(enum peer_state s)
{
    static const char *const names[] = {"looking", "following", "leading", "observing"};
    return s <= PEER_OBSERVING ? names[s] : "unknown";
}

bool notification_get(struct slice message, struct notification *n)
{
    struct cursor c = cursor_slice(message);
    if (message.len < NOTIFICATION_OLDEST_SIZE) return false;
    int32_t state = cursor_i32(&c);
    if (state < PEER_LOOKING || state > PEER_OBSERVING) return false;
    *n = (struct notification){.state = (enum peer_state)state, .config = SLICE_NULL};
    n->leader = cursor_i64(&c);
    n->zxid = cursor_i64(&c);
    n->election_epoch = cursor_i64(&c);
    n->peer_epoch = zxid_epoch(n->zxid);
    if (message.len == NOTIFICATION_OLDEST_SIZE) return true;
    n->peer_epoch = cursor_i64(&c);
    if (c.bad || message.len == NOTIFICATION_V0_SIZE) return !c.bad;
    n->version = cursor_i32(&c);
    if (n->version < NOTIFICATION_V2) return !c.bad;
    int32_t config_len = cursor_i32(&c);
    if (c.bad || config_len < 0) return false;
    const uint8_t *config = cursor_take(&c, (size_t)config_len);
    if (!config) return false;
    n->config = slice_of(config, (size_t)config_len);
    return true;
}

void notification_put(struct bytes *b, const struct notification *n)
{
    int32_t config_len = n->config.len > 0 ? n->config.len : 0;
    bytes_i32(b, NOTIFICATION_V2_SIZE + config_len);
    bytes_i32(b, (int32_t)n->state);
    bytes_i64(b, n->leader);
    bytes_i64(b, n->zxid);
    bytes_i64(b, n->election_epoch);
    bytes_i64(b, n->peer_epoch);
    bytes_i32(b, NOTIFICATION_V2);
    bytes_i32(b, config_len);
    bytes_put(b, n->config.p, (size_t)config_len);
}

/* --- hello --- */

static const int64_t HELLO_ONE_ADDRESS = -65536, HELLO_MANY_ADDRESSES = -65535;

long election_hello_get(const uint8_t *p, size_t len, struct election_hello *h)
{
    if (len < 8) return 0;
    int64_t first = (int64_t)be64_get(p);
    if (first >= 0) {
        *h = (struct election_hello){first, SLICE_NULL};
        return 8;
    }
    if (first != HELLO_ONE_ADDRESS && first != HELLO_MANY_ADDRESSES) return -1;
    if (len < 20) return 0;
    int32_t n = (int32_t)be32_get(p + 16);
    if (n < 1 || n > ELECTION_ADDRESS_MAX) return -1;
    if (len - 20 < (size_t)n) return 0;
    *h = (struct election_hello){(int64_t)be64_get(p + 8), slice_of(p + 20, (size_t)n)};
    return 20 + n;
}

void election_hello_put(struct bytes *b, int64_t sid, struct slice address)
{
    bytes_i64(b, HELLO_ONE_ADDRESS);
    bytes_i64(b, sid);
    jute_put_string(b, address);
}

/* --- SASL between servers --- */

static const int64_t QUORUM_AUTH_MAGIC = 0x5f2435013501edcc;

bool quorum_auth_begins(const uint8_t *p, size_t len)
{
    return len >= QUORUM_AUTH_MAGIC_SIZE && (int64_t)be64_get(p) == QUORUM_AUTH_MAGIC;
}

long quorum_auth_next(const uint8_t *p, size_t len, struct quorum_auth_packet *a)
{
    enum { TOKEN_AT = 12, FIXED = 16 };
    if (len < QUORUM_AUTH_MAGIC_SIZE) return 0;
    if (!quorum_auth_begins(p, len)) return -1;
    if (len < FIXED) return 0;
    int32_t token = (int32_t)be32_get(p + TOKEN_AT);
    if (token < -1 || token > QUORUM_AUTH_TOKEN_MAX) return -1;
    size_t size = FIXED + (token > 0 ? (size_t)token : 0);
    if (len < size) return 0;
    struct cursor c = cursor_over(p, size);
    return quorum_auth_packet_get(&c, a) ? (long)size : -1;
}

void quorum_auth_put(struct bytes *b, enum quorum_auth_status status, struct slice token)
{
    quorum_auth_packet_put(b, &(struct quorum_auth_packet){QUORUM_AUTH_MAGIC, status, token});
}

/* --- the leader's note on a TRUNC or SNAP --- */

#define SYNC_NOTE_SCHEME "zkserver-sync"

void sync_note_put(struct bytes *b, struct quorum_packet q, struct sync_note note)
{
    struct bytes id = {0}, auth = {0};
    bytes_i32(&id, note.reason);
    bytes_i64(&id, note.shared);
    bytes_i32(&auth, 1);
    jute_put_identity(&auth, (struct identity){SLICE_OF(SYNC_NOTE_SCHEME), bytes_slice(&id)});

    q.auth = (struct vector){1, bytes_slice(&auth)};
    quorum_packet_put(b, &q);
    bytes_free(&id);
    bytes_free(&auth);
}

bool sync_note_get(const struct quorum_packet *q, struct sync_note *note)
{
    if (q->auth.count < 1) return false;
    struct cursor auth = vector_elements(q->auth);
    struct identity first;
    jute_get_identity(&auth, &first);

    struct cursor id = cursor_slice(first.id);
    note->reason = cursor_i32(&id);
    note->shared = cursor_i64(&id);
    return !id.bad && slice_equal(first.scheme, SLICE_OF(SYNC_NOTE_SCHEME));
}

/* --- the stream of the quorum port --- */

enum { PACKET_FIXED = 12, IDENTITY_MIN = 8, AUTH_MAX = PACKET_IDENTITIES_MAX };

/* Checks a packet up to its auth strings, of which each identity has two. Returns the size of that part, 0 or -1 like
 * quorum_stream_next(). */
static long packet_head(const uint8_t *p, size_t len, int64_t *strings)
{
    if (len < PACKET_FIXED + 4) return 0;
    int32_t type = (int32_t)be32_get(p);
    int32_t data = (int32_t)be32_get(p + PACKET_FIXED);
    if (type < PKT_REQUEST || type > PKT_INFORM_AND_ACTIVATE) return -1;
    if (data < -1 || data > JUTE_MAXBUFFER_PEER) return -1;
    size_t at = PACKET_FIXED + 4 + (data > 0 ? (size_t)data : 0);
    if (len < at + 4) return 0;
    int32_t identities = (int32_t)be32_get(p + at);
    if (identities < -1 || identities > AUTH_MAX / IDENTITY_MIN) return -1;
    *strings = 2 * (int64_t)identities;
    return (long)at + 4;
}

static long packet_size(struct quorum_stream *s, const uint8_t *p, size_t len)
{
    enum { PACKET_MAX = PACKET_FIXED + 8 + JUTE_MAXBUFFER_PEER + AUTH_MAX };
    if (s->seen == 0 || s->seen > len) {
        long head = packet_head(p, len, &s->strings);
        if (head <= 0) return head;
        s->seen = (size_t)head;
    }
    for (; s->strings > 0; s->strings--) {
        if (len - s->seen < 4) return 0;
        int32_t n = (int32_t)be32_get(p + s->seen);
        size_t size = 4 + (n > 0 ? (size_t)n : 0);
        if (n < -1 || n > JUTE_MAXBUFFER_PEER || s->seen + size > PACKET_MAX) return -1;
        if (len - s->seen < size) return 0;
        s->seen += size;
    }
    long whole = (long)s->seen;
    s->seen = 0;
    return whole;
}

long quorum_stream_next(struct quorum_stream *s, const uint8_t *p, size_t len)
{
    if (s->mode == STREAM_PACKETS) {
        long n = packet_size(s, p, len);
        if (n > 0 && be32_get(p) == PKT_SNAP) {
            s->mode = STREAM_SNAPSHOT;
            s->element = SNAP_SESSIONS;
        }
        return n;
    }
    enum snap_element expect = (enum snap_element)s->element, is;
    long n = snap_element_next(&expect, &is, p, len);
    s->element = (int)expect;
    if (n > 0 && is == SNAP_SIGNATURE) s->mode = STREAM_PACKETS;
    return n;
}
