/* Apache ZooKeeper's snapshot and log files. */
#include "wire/apache_files.h"

#include <zlib.h>

#include "wire/jute.h"
#include "wire/proto.h"

enum { MAGIC_SNAPSHOT = 0x5a4b534e, MAGIC_LOG = 0x5a4b4c47, FILE_VERSION = 2, HEADER_SIZE = 16, END_OF_RECORD = 'B' };
enum { SEAL_SIZE = 8 + 4 + 1, DIGEST_SIZE = 8 + 4 + 8, DIGEST_KNOWN = 2 };

/* --- helpers --- */

static uint32_t checksum(const uint8_t *p, size_t n)
{
    return (uint32_t)adler32_z(1, p, n);
}

static const char *header_problem(struct cursor *c, int32_t magic, const char *none)
{
    int32_t is = cursor_i32(c), version = cursor_i32(c);
    cursor_i64(c);
    if (c->bad || is != magic) return none;
    return version == FILE_VERSION ? NULL : "has an unknown format";
}

/* Checks the seal at c. Its checksum covers all preceding bytes. */
static bool seal_holds(struct cursor *c, const uint8_t *from)
{
    uint32_t right = checksum(from, (size_t)(c->p - from));
    int64_t sum = cursor_i64(c);
    struct slice end;
    jute_get_string(c, &end);
    return !c->bad && sum == right && slice_equal(end, SLICE_OF("/"));
}

/* --- snapshots --- */

/* Elements that later versions append are ignored; all znodes precede them. */
static bool digest_holds(struct cursor *c, const uint8_t *from, struct zxid_digest *digest)
{
    struct zxid_digest is;
    if (cursor_left(c) < DIGEST_SIZE + SEAL_SIZE) return true;
    if (!zxid_digest_get(c, &is) || is.version != DIGEST_KNOWN) return true;
    *digest = is;
    return seal_holds(c, from);
}

const char *apache_snapshot_get(const uint8_t *p, size_t len, const uint8_t **elements, size_t *elements_len,
                                struct zxid_digest *digest)
{
    struct cursor c = cursor_over(p, len);
    const char *problem = header_problem(&c, MAGIC_SNAPSHOT, "is not a snapshot of Apache ZooKeeper");
    if (problem) return problem;
    enum snap_element expect = SNAP_SESSIONS, is = SNAP_SESSIONS;
    *elements = c.p;
    *digest = (struct zxid_digest){0};
    while (is != SNAP_END) {
        long n = snap_element_next(&expect, &is, c.p, cursor_left(&c));
        if (n == 0) return "is truncated";
        if (n < 0) return "contains an invalid znode";
        cursor_take(&c, (size_t)n);
    }
    *elements_len = (size_t)(c.p - *elements);
    if (cursor_left(&c) < SEAL_SIZE) return "is truncated before its checksum";
    if (!seal_holds(&c, p)) return "has a wrong checksum";
    return digest_holds(&c, p, digest) ? NULL : "has a wrong checksum after its digest";
}

int64_t apache_snapshot_zxid(const uint8_t *p, size_t len, const uint8_t *end)
{
    enum { ZXID_SIZE = 8 };
    size_t left = len - (size_t)(end - p), last = ZXID_SIZE + SEAL_SIZE;
    if (left != SEAL_SIZE + last && left != SEAL_SIZE + DIGEST_SIZE + SEAL_SIZE + last) return -1;
    struct cursor c = cursor_over(p + len - last, last);
    int64_t zxid = cursor_i64(&c);
    return seal_holds(&c, p) && zxid >= 0 ? zxid : -1;
}

void apache_snapshot_begin(struct bytes *b)
{
    bytes_i32(b, MAGIC_SNAPSHOT);
    bytes_i32(b, FILE_VERSION);
    bytes_i64(b, -1);
}

static void put_seal(struct bytes *b, size_t begin)
{
    apache_seal_put(b, checksum(b->data + begin, b->len - begin));
}

void apache_snapshot_end(struct bytes *b, size_t begin, const struct zxid_digest *digest)
{
    put_seal(b, begin);
    if (!digest) return;
    zxid_digest_put(b, digest);
    put_seal(b, begin);
}

void apache_seal_put(struct bytes *b, uint32_t sum)
{
    bytes_i64(b, sum);
    jute_put_string(b, SLICE_OF("/"));
}

/* --- logs --- */

bool apache_log_open(struct apache_log *log, const uint8_t *p, size_t len)
{
    *log = (struct apache_log){.at = cursor_over(p, len)};
    if (len == 0) return true;
    log->problem = header_problem(&log->at, MAGIC_LOG, "is not a transaction log of Apache ZooKeeper");
    return !log->problem;
}

bool apache_log_next(struct apache_log *log, struct slice *txn)
{
    struct cursor *c = &log->at;
    if (log->problem || log->torn || cursor_left(c) == 0) return false;
    int64_t sum = cursor_i64(c);
    int32_t size = cursor_i32(c);
    /* Zeros are space that was preallocated for further transactions. */
    if (!c->bad && size == 0) return false;
    if (!c->bad && (size < 0 || size > JUTE_MAXBUFFER_PEER)) {
        log->problem = "contains a transaction with an invalid size";
        return false;
    }
    const uint8_t *p = c->bad ? NULL : cursor_take(c, (size_t)size);
    if (cursor_u8(c) != END_OF_RECORD || c->bad) {
        log->torn = true;
        return false;
    }
    if (sum != checksum(p, (size_t)size)) {
        log->problem = "has a wrong checksum";
        return false;
    }
    *txn = slice_of(p, (size_t)size);
    return true;
}

bool apache_log_ends_within(const uint8_t *p, size_t len)
{
    struct apache_log log;
    if (!apache_log_open(&log, p, len)) return false;

    for (struct cursor *c = &log.at;;) {
        cursor_i64(c);
        int32_t size = cursor_i32(c);
        if (c->bad || size <= 0) return !c->bad && size == 0;
        cursor_take(c, (size_t)size + 1); /* with END_OF_RECORD */
    }
}

bool apache_log_is_unused(const uint8_t *p, size_t len)
{
    return len == 0 || (p[0] == 0 && memcmp(p, p + 1, len - 1) == 0);
}

/* Returns true if a whole transaction with this checksum begins at the cursor, whatever size its header states. */
static bool is_whole(struct cursor c, int64_t sum)
{
    uLong so_far = adler32(0, NULL, 0);
    for (size_t i = 0; i < cursor_left(&c) && i <= JUTE_MAXBUFFER_PEER; i++) {
        if (c.p[i] == END_OF_RECORD && (int64_t)so_far == sum) return true;
        so_far = adler32(so_far, c.p + i, 1);
    }
    return false;
}

size_t apache_log_find_hole(const uint8_t *p, size_t len)
{
    struct apache_log log;
    if (!apache_log_open(&log, p, len)) return 0;

    for (struct cursor *c = &log.at;;) {
        size_t offset = len - cursor_left(c);
        int64_t sum = cursor_i64(c);
        int32_t size = cursor_i32(c);
        if (c->bad || size < 0) return 0;

        const struct cursor body = *c;
        cursor_take(c, (size_t)size);
        if (size > 0 && cursor_u8(c) == END_OF_RECORD) continue;

        /* A damaged size can include all later transactions. */
        bool has_data_behind = !c->bad && !apache_log_is_unused(c->p, cursor_left(c));
        return has_data_behind || (size > 0 && is_whole(body, sum)) ? offset : 0;
    }
}

void apache_log_begin(struct bytes *b)
{
    bytes_i32(b, MAGIC_LOG);
    bytes_i32(b, FILE_VERSION);
    bytes_i64(b, 0);
}

void apache_log_put(struct bytes *b, struct slice txn)
{
    bytes_i64(b, checksum(txn.p, (size_t)txn.len));
    jute_put_string(b, txn);
    bytes_u8(b, END_OF_RECORD);
}
