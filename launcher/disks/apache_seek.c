/* Searches the logs of Apache ZooKeeper (wire/apache_files.h), which have no index and end in preallocated zeros.
 *
 * A walk from record to record gives each result. Jumps only shorten that walk: a jump reads a block further on, and
 * looks for a record with a fitting zxid and a correct checksum. A block without a record proves nothing, because it
 * can lie inside the data of a large znode. */
#include "launcher/disks/apache_seek.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "control/ledger.h"
#include "wire/apache_files.h"
#include "wire/proto.h"
#include "wire/txn_records.h"

enum {
    FILE_HEADER = 16,
    RECORD_HEADER = 12, /* the checksum and the size */
    RECORD_HEAD = RECORD_HEADER + TXN_HEADER_SIZE,
    READ_AHEAD = 4 << 10,
    CALL_COST = 512, /* each system call counts as this number of bytes */
    BLOCK = 64 << 10,
    WALK_BETWEEN_JUMPS = 2 * BLOCK, /* in bytes that are read */
    REMEMBERED = 1024,
};

struct log_record {
    int64_t begin, end; /* offsets */
    struct logged_txn txn;
};

/* A search ends at the last record that exceeds neither limit. */
struct seek_limit {
    int64_t zxid, begin;
};

struct apache_seek {
    struct apache_files logs; /* borrowed */
    int64_t budget;
    bool has_failed;

    int fd; /* of the file that is being read, or -1 */
    uint8_t *window;
    int64_t window_begin, window_end;

    /* The verdict asks for many neighbouring zxids. */
    struct logged_txn passed[REMEMBERED]; /* by zxid */
    struct logged_txn answer;             /* the result for each zxid from its own up to `asked` */
    int64_t asked;
};

/* --- records --- */

/* Returns the bytes at an offset, which are fewer at the end of the file. They are valid until the next call. */
static struct cursor read_at(struct apache_seek *s, int64_t offset, int64_t len)
{
    if (offset < s->window_begin || offset + len > s->window_end) {
        /* Reading ahead helps only while the records are small. */
        const int64_t least = offset > s->window_end + READ_AHEAD ? RECORD_HEAD + 1 : READ_AHEAD;
        const int64_t wanted = len < least ? least : len;
        ssize_t got = -1;
        s->budget -= wanted + CALL_COST;
        if (s->budget >= 0) {
            s->window = xrealloc(s->window, (size_t)wanted);
            got = pread(s->fd, s->window, (size_t)wanted, (off_t)offset);
        }
        s->has_failed |= got < 0;
        s->window_begin = offset;
        s->window_end = got < 0 ? offset : offset + got;
    }

    const int64_t left = s->window_end - offset;
    return cursor_over(s->window + (offset - s->window_begin), (size_t)(len < left ? len : left));
}

/* Returns the place before the first record. */
static struct log_record open_log(struct apache_seek *s, size_t index)
{
    if (s->fd >= 0) close(s->fd);
    s->fd = open(s->logs.list[index].path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    s->window_begin = s->window_end = 0;

    struct apache_log log;
    const struct cursor header = read_at(s, 0, FILE_HEADER);
    s->has_failed |= !apache_log_open(&log, header.p, cursor_left(&header));
    return (struct log_record){.begin = FILE_HEADER, .end = FILE_HEADER};
}

enum head { HEAD_VALID, HEAD_ABSENT, HEAD_INVALID };

static enum head read_head(struct apache_seek *s, int64_t offset, struct log_record *r)
{
    struct cursor c = read_at(s, offset, RECORD_HEAD);
    if (cursor_left(&c) < RECORD_HEAD) return HEAD_ABSENT;

    const uint64_t sum = (uint64_t)cursor_i64(&c);
    const int32_t size = cursor_i32(&c);
    if (size == 0) return HEAD_ABSENT;
    if (sum > UINT32_MAX || size < TXN_HEADER_SIZE || size > JUTE_MAXBUFFER_PEER) return HEAD_INVALID;

    struct txn_header header = {0};
    const uint64_t id = ledger_txn_id(slice_of(c.p, TXN_HEADER_SIZE));
    txn_header_get(&c, &header);
    *r = (struct log_record){offset, offset + RECORD_HEADER + size + 1, {header.zxid, id}};
    return HEAD_VALID;
}

/* The last byte of a record is 'B'. It is missing while the server writes the record. */
static bool is_whole(struct apache_seek *s, const struct log_record *r)
{
    struct cursor c = read_at(s, r->end - 1, 1);
    return cursor_u8(&c) == 'B';
}

/* Returns false if the checksum is wrong. */
static bool read_txn(struct apache_seek *s, const struct log_record *r, struct slice *txn)
{
    struct apache_log log = {.at = read_at(s, r->begin, r->end - r->begin)};
    return apache_log_next(&log, txn);
}

/* --- the search in one file --- */

/* Advances to the next record. Returns false at the limit, at the end, and after a failure. */
static bool step(struct apache_seek *s, struct log_record *at, struct seek_limit limit)
{
    struct log_record next = {0};
    const enum head head = read_head(s, at->end, &next);
    s->has_failed |= head == HEAD_INVALID;
    if (s->has_failed || head != HEAD_VALID) return false;
    if (next.txn.zxid > limit.zxid || next.begin > limit.begin || !is_whole(s, &next)) return false;

    s->passed[(uint64_t)next.txn.zxid % REMEMBERED] = next.txn;
    *at = next;
    return true;
}

/* The zxids of an epoch are consecutive, so the records in between need space. A jump never crosses many epochs. */
static bool may_follow(const struct log_record *at, const struct log_record *later)
{
    enum { EPOCHS_MOST = 1000 };
    if (later->txn.zxid <= at->txn.zxid) return false;

    const int64_t epochs = zxid_epoch(later->txn.zxid) - zxid_epoch(at->txn.zxid);
    const int64_t records = epochs ? (int64_t)zxid_counter(later->txn.zxid) : later->txn.zxid - at->txn.zxid;
    return epochs <= EPOCHS_MOST && records > 0 && records <= (later->begin - at->begin) / RECORD_HEAD;
}

/* Advances to the first record in the block at an offset. Returns false if there is none within the limit. */
static bool jump(struct apache_seek *s, struct log_record *at, int64_t offset, struct seek_limit limit)
{
    if (offset > limit.begin) return false;
    const struct cursor block = read_at(s, offset, BLOCK + RECORD_HEAD);
    const int64_t len = (int64_t)cursor_left(&block) - RECORD_HEAD;
    bool is_uniform = len <= 0 || memcmp(block.p, block.p + 1, (size_t)len) == 0;
    if (is_uniform) return false;

    for (int64_t i = 0; i < len; i++) {
        struct log_record r = {0};
        if (block.p[i] != 0 || read_head(s, offset + i, &r) != HEAD_VALID || !may_follow(at, &r)) continue;

        /* The next read replaces the block, so only this candidate is tried. */
        struct slice txn;
        if (r.txn.zxid > limit.zxid || r.begin > limit.begin || !is_whole(s, &r) || !read_txn(s, &r, &txn)) break;
        *at = r;
        return true;
    }
    return false;
}

static struct log_record seek(struct apache_seek *s, size_t index, struct seek_limit limit)
{
    struct log_record at = open_log(s, index);
    for (;;) {
        for (int64_t until = s->budget - WALK_BETWEEN_JUMPS; s->budget > until;)
            if (!step(s, &at, limit)) return at;

        /* A step costs one small read, so it is cheaper than a jump if the records are very large. */
        if (at.end - at.begin > BLOCK) continue;

        int64_t distance = BLOCK;
        while (jump(s, &at, at.end + distance, limit)) distance *= 4;
        for (distance /= 2; distance >= BLOCK; distance /= 2) jump(s, &at, at.end + distance, limit);
    }
}

/* --- public functions --- */

void apache_seek_close(struct apache_seek *s)
{
    if (!s) return;
    if (s->fd >= 0) close(s->fd);
    free(s->window);
    free(s);
}

struct apache_seek *apache_seek_open(const struct apache_files *logs, int64_t budget)
{
    struct apache_seek *s = xcalloc(1, sizeof *s);
    s->logs = *logs;
    s->budget = budget;
    s->fd = -1;
    return s;
}

bool apache_seek_is_cut_short(const struct apache_seek *s)
{
    return !s->has_failed || s->budget < 0;
}

bool apache_seek_find(struct apache_seek *s, int64_t zxid, struct logged_txn *found)
{
    *found = s->passed[(uint64_t)zxid % REMEMBERED];
    if (found->zxid == zxid) return true;

    if (zxid < s->answer.zxid || zxid > s->asked) {
        s->asked = zxid;
        s->answer = (struct logged_txn){0};
        for (size_t i = s->logs.n; i-- > 0 && !s->answer.zxid && !s->has_failed;) {
            if (s->logs.list[i].zxid > zxid) continue;
            const struct log_record at = seek(s, i, (struct seek_limit){zxid, INT64_MAX});
            s->answer = at.txn;

            /* The last zxid decides which server may start, so its checksum is verified. */
            struct slice txn;
            if (zxid == INT64_MAX && at.end > at.begin && !read_txn(s, &at, &txn)) s->has_failed = true;
        }
    }
    *found = s->answer;
    return !s->has_failed;
}

bool apache_seek_tail(struct apache_seek *s, int64_t above, reader_record_fn *each, void *arg)
{
    const struct seek_limit none = {INT64_MAX, INT64_MAX};

    /* The tail begins after `above`, unless more bytes than its size follow that place. */
    size_t first = s->logs.n;
    int64_t begin = FILE_HEADER, room = APACHE_SEEK_TAIL;
    while (first > 0 && !s->has_failed) {
        first--;
        const int64_t end = seek(s, first, none).end;
        begin = seek(s, first, (struct seek_limit){above, INT64_MAX}).end;
        if (end - begin > room) begin = seek(s, first, (struct seek_limit){INT64_MAX, end - room}).begin;
        room -= end - begin;
        if (room <= 0 || s->logs.list[first].zxid <= above) break;
    }

    for (size_t i = first; i < s->logs.n && !s->has_failed; i++) {
        struct log_record at = open_log(s, i);
        if (i == first) at.end = begin;
        while (step(s, &at, none)) {
            struct slice txn;
            if (!read_txn(s, &at, &txn)) s->has_failed = true;
            if (s->has_failed) return false;
            if (at.txn.zxid <= above) continue;
            above = at.txn.zxid;
            each(arg, above, txn);
        }
    }
    return room > 0 && !s->has_failed;
}
