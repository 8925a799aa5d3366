/* Verifies the frames of a write-ahead log: https://www.sqlite.org/fileformat2.html#walformat. */
#include "store/check/wal_check.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cursor.h"
#include "base/map.h"
#include "base/xalloc.h"
#include "os/process/boot_id.h"
#include "store/dir.h"
#include "store/server_files.h"
#include "store/store_private.h"

enum {
    WAL_MAGIC = 0x377f0682, /* the lowest bit is set if the checksums read big-endian words */
    HEADER_SALTS_AT = 16,
    HEADER_SUM_AT = 24,
    FRAME_COMMIT_AT = 4,
    FRAME_SUM_AT = 16
};

struct wal_scan {
    int fd;
    int error; /* the errno value of a failed call */
    uint8_t header[WAL_HEADER];
    size_t frame_size; /* 0: the header is invalid */
    uint8_t *frame;
    uint32_t sum[2];
    int64_t valid, committed; /* the number of valid frames, and of those up to the last commit */
};

/* --- frames --- */

/* Returns whether the file has these bytes. Missing bytes are read as zeros. */
static bool read_at(struct wal_scan *s, uint8_t *to, size_t len, int64_t at)
{
    size_t done = 0;
    while (done < len && s->error == 0) {
        ssize_t n = pread(s->fd, to + done, len - done, at + (int64_t)done);
        if (n == 0) break;
        if (n < 0 && errno != EINTR) s->error = errno;
        if (n > 0) done += (size_t)n;
    }
    memset(to + done, 0, len - done);
    return done == len;
}

static int64_t frame_offset(size_t frame_size, int64_t index)
{
    return WAL_HEADER + index * (int64_t)frame_size;
}

static bool read_frame(struct wal_scan *s, int64_t index)
{
    return read_at(s, s->frame, s->frame_size, frame_offset(s->frame_size, index));
}

static uint32_t word_at(const uint8_t *p, bool is_big_endian)
{
    return is_big_endian ? be32_get(p) : p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
}

static void add_to_sum(struct wal_scan *s, const uint8_t *p, size_t len)
{
    bool is_big_endian = be32_get(s->header) & 1;
    uint32_t a = s->sum[0], b = s->sum[1];
    for (size_t at = 0; at < len; at += 8) {
        a += word_at(p + at, is_big_endian) + b;
        b += word_at(p + at + 4, is_big_endian) + a;
    }
    s->sum[0] = a;
    s->sum[1] = b;
}

static bool has_sum(const struct wal_scan *s, const uint8_t *stored)
{
    return be32_get(stored) == s->sum[0] && be32_get(stored + 4) == s->sum[1];
}

static bool is_of_round(const struct wal_scan *s)
{
    return memcmp(s->frame + WAL_FRAME_SALTS_AT, s->header + HEADER_SALTS_AT, WAL_SALTS) == 0;
}

/* round: the part of a header that wal.synced stores. Returns false if its page size is invalid. */
static bool take_page_size(struct wal_scan *s, const uint8_t *round)
{
    uint32_t page = be32_get(round);
    if (page < WAL_PAGE_LEAST || page > WAL_PAGE_MOST || (page & (page - 1)) != 0) return false;

    s->frame_size = WAL_FRAME + page;
    s->frame = xmalloc(s->frame_size);
    return true;
}

static bool read_header(struct wal_scan *s)
{
    if (!read_at(s, s->header, WAL_HEADER, 0)) return false;

    add_to_sum(s, s->header, HEADER_SUM_AT);
    return (be32_get(s->header) & ~1U) == WAL_MAGIC && has_sum(s, s->header + HEADER_SUM_AT) &&
           take_page_size(s, s->header + WAL_ROUND_AT);
}

static void count_frame(struct wal_scan *s)
{
    s->valid++;
    if (be32_get(s->frame + FRAME_COMMIT_AT) != 0) s->committed = s->valid;
}

/* Adds the frame to the running checksum, and returns whether the frame has stored the same result. */
static bool continues_sum(struct wal_scan *s)
{
    add_to_sum(s, s->frame, WAL_FRAME_SALTS_AT);
    add_to_sum(s, s->frame + WAL_FRAME, s->frame_size - WAL_FRAME);
    return has_sum(s, s->frame + FRAME_SUM_AT);
}

/* Reads up to the first invalid frame, which stays in s->frame. */
static void scan_frames(struct wal_scan *s)
{
    while (read_frame(s, s->valid) && is_of_round(s) && continues_sum(s)) count_frame(s);
}

static void scan_open(struct wal_scan *s, const char *path)
{
    *s = (struct wal_scan){.fd = open(path, O_RDONLY | O_CLOEXEC)};
    if (s->fd < 0) s->error = errno;
    if (s->fd >= 0 && read_header(s)) scan_frames(s);
}

static void scan_close(struct wal_scan *s)
{
    if (s->fd >= 0) close(s->fd);
    free(s->frame);
}

/* --- a torn header --- */

/* Returns whether the database has the newest version of each page in the frames from <= index < end. */
static bool is_in_database(struct wal_scan *s, const char *folder, int64_t from, int64_t end)
{
    const size_t size = s->frame_size - WAL_FRAME;
    char *path = xasprintf("%s/" LOG_FILE, folder);
    struct wal_scan db = {.fd = open(path, O_RDONLY | O_CLOEXEC), .frame = xmalloc(size)};
    struct map seen = {0};

    bool is = true;
    for (int64_t i = end - 1; i >= from && is; i--) {
        int64_t page = read_frame(s, i) ? be32_get(s->frame) : 0;
        if (page > 0 && map_put(&seen, (uint64_t)page, s)) continue;
        is = page > 0 && read_at(&db, db.frame, size, (page - 1) * (int64_t)size) &&
             memcmp(db.frame, s->frame + WAL_FRAME, size) == 0;
    }

    map_free(&seen);
    scan_close(&db);
    free(path);
    return is;
}

/* A new round overwrites the header, and a failed write can tear it. That happens only after a complete checkpoint, and
 * before any frame changes. The first frame then supplies the salts and the checksum of the finished round. */
static bool is_finished_round(struct wal_scan *s, const char *folder, const struct synced *record)
{
    if (!take_page_size(s, record->round) || !read_frame(s, 0)) return false;

    memcpy(s->header + HEADER_SALTS_AT, s->frame + WAL_FRAME_SALTS_AT, WAL_SALTS);
    s->sum[0] = be32_get(s->frame + FRAME_SUM_AT);
    s->sum[1] = be32_get(s->frame + FRAME_SUM_AT + 4);
    count_frame(s);
    scan_frames(s);

    /* A power failure can leave the record of an earlier round. */
    bool is_recorded = memcmp(s->header + HEADER_SALTS_AT, record->round + WAL_ROUND - WAL_SALTS, WAL_SALTS) == 0;
    return s->committed >= (is_recorded ? record->frames : 1) && is_in_database(s, folder, 0, s->committed);
}

/* --- the header of another round --- */

/* Returns how many rounds lie between two pairs of salts, or 0 if `later` does not follow `earlier`. Each round
 * increments the first salt, and chooses the second one at random. */
static uint32_t rounds_between(const uint8_t *earlier, const uint8_t *later)
{
    enum { ROUNDS = 1 << 16 };
    const uint32_t age = be32_get(later) - be32_get(earlier);
    return age < ROUNDS && be32_get(earlier + 4) != be32_get(later + 4) ? age : 0;
}

static const uint8_t *salts_of(const struct synced *record)
{
    return record->round + WAL_ROUND - WAL_SALTS;
}

/* Reads a frame, and returns whether it belongs to the recorded round. */
static bool read_recorded(struct wal_scan *s, const struct synced *record, int64_t index)
{
    return read_frame(s, index) && memcmp(s->frame + WAL_FRAME_SALTS_AT, salts_of(record), WAL_SALTS) == 0;
}

/* Returns true if the recorded round provably ends with a page that no checkpoint has moved to the database. */
static bool lacks_checkpoint(struct wal_scan *s, const char *folder, const struct synced *record)
{
    /* The record can be older than the end of its round, whose later frames replace the page. */
    const int64_t last = record->frames - 1;
    if (last == 0 || read_recorded(s, record, last + 1) || is_of_round(s)) return false;

    /* The next round can have torn the frame. Its checksum continues that of its predecessor. */
    if (!read_recorded(s, record, last - 1)) return false;
    s->sum[0] = be32_get(s->frame + FRAME_SUM_AT);
    s->sum[1] = be32_get(s->frame + FRAME_SUM_AT + 4);
    if (!read_recorded(s, record, last) || !continues_sum(s)) return false;

    return !is_in_database(s, folder, last, last + 1);
}

/* Returns true if a valid header of another round hides recorded frames. A restore leaves no such frames. A later round
 * does, but it begins only after a complete checkpoint, and overwrites the first frame. */
static bool hides_recorded_frames(struct wal_scan *s, const char *folder, const struct synced *record, int64_t size)
{
    const uint32_t age = rounds_between(salts_of(record), s->header + HEADER_SALTS_AT);
    if (age > 1) return read_recorded(s, record, 0);
    if (age == 1) return s->committed == 0 && lacks_checkpoint(s, folder, record);

    for (int64_t i = 0; i < record->frames && frame_offset(s->frame_size, i) < size; i++)
        if (read_recorded(s, record, i)) return true;
    return false;
}

/* --- a backup that was copied over the files --- */

static bool is_zero(const uint8_t *p, size_t len)
{
    return p[0] == 0 && memcmp(p, p + 1, len - 1) == 0;
}

/* Returns whether the frame has only the zeros of log_prefill(), or belongs to an earlier round. */
static bool is_unwritten(const struct wal_scan *s)
{
    return rounds_between(s->frame + WAL_FRAME_SALTS_AT, s->header + HEADER_SALTS_AT) > 0 ||
           is_zero(s->frame, s->frame_size);
}

/* Returns whether the first invalid frame looks like one that the server had not yet written completely. */
static bool ends_like_copy(struct wal_scan *s)
{
    enum { END = 16 };
    read_frame(s, s->valid);
    return is_unwritten(s) || is_zero(s->frame + s->frame_size - END, END);
}

static int stat_in(const char *folder, const char *name, struct stat *st)
{
    char *path = xasprintf("%s/%s", folder, name);
    int rc = stat(path, st);
    free(path);
    return rc;
}

#ifdef __APPLE__
#define CHANGED_NS(st)  ((st).st_ctime * INT64_C(1000000000) + (st).st_ctimespec.tv_nsec)
#define MODIFIED_NS(st) ((st).st_mtime * INT64_C(1000000000) + (st).st_mtimespec.tv_nsec)
#else
#define CHANGED_NS(st)  ((st).st_ctime * INT64_C(1000000000) + (st).st_ctim.tv_nsec)
#define MODIFIED_NS(st) ((st).st_mtime * INT64_C(1000000000) + (st).st_mtim.tv_nsec)
#endif

/* The changes of the database since the server's last one, after which the server has set the time of the record. */
enum later_change {
    CHANGE_NONE,
    CHANGE_OF_BOTH,     /* a command such as `chown -R` has changed the record afterwards */
    CHANGE_OF_DATABASE, /* another program has changed only the database */
    CHANGE_UNKNOWN      /* for example, the server was killed during a checkpoint */
};

static enum later_change find_later_change(const char *folder, const char *record_name)
{
    struct stat db, record;
    if (stat_in(folder, LOG_FILE, &db) != 0 || stat_in(folder, record_name, &record) != 0) return CHANGE_UNKNOWN;
    if (record.st_mtime == SYNCED_CHANGING_S) return CHANGE_UNKNOWN;

    if (CHANGED_NS(db) <= MODIFIED_NS(record)) return CHANGE_NONE;
    return CHANGED_NS(db) <= CHANGED_NS(record) ? CHANGE_OF_BOTH : CHANGE_OF_DATABASE;
}

/* `cp` keeps the inode, so wal.synced seems to describe a restored file. An earlier state of the file ends at a commit,
 * or has only unused space after it. Zeros can be damage, so they count only if the database was overwritten too. */
static bool is_earlier_state(struct wal_scan *s, enum later_change change, int64_t size, int64_t recorded)
{
    if (s->committed == 0 || s->valid != s->committed) return false;
    if (size == frame_offset(s->frame_size, s->committed)) return true;
    if (change != CHANGE_OF_DATABASE) return false;

    for (int64_t i = s->committed; i < recorded && frame_offset(s->frame_size, i) < size; i++) {
        bool is_cut = !read_frame(s, i) && i == s->committed;
        if (is_cut || !is_unwritten(s)) return false;
    }
    return true;
}

/* --- the verdict --- */

/* A record and the file that it describes. */
struct recorded_wal {
    struct synced record;
    const char *record_name, *name;
    int64_t size;
    bool is_relaxed;
    bool is_alone; /* the file is wal.link, and no other write-ahead log exists */
};

/* Returns false if there is no record, or no file with its inode. The sqlite3 shell moves the valid frames into the
 * database and deletes the write-ahead log, but leaves its second name. */
static bool find_recorded(struct recorded_wal *r, const char *folder)
{
    *r = (struct recorded_wal){.record_name = WAL_SYNCED};
    if (!synced_read(folder, WAL_SYNCED, &r->record)) {
        r->record_name = WAL_FAILED;
        if (!synced_read(folder, WAL_FAILED, &r->record)) return false;
    }

    struct stat st;
    if (stat_in(folder, LOG_FILE, &st) != 0) return false;

    static const char *const names[] = {LOG_FILE "-wal", WAL_LINK};
    bool has_other = false;
    for (size_t i = 0; i < sizeof names / sizeof *names && !r->name; i++) {
        int rc = stat_in(folder, names[i], &st);
        if (rc != 0 ? errno == ENOENT : st.st_size == 0) continue;

        if (rc == 0 && (st.st_ino == r->record.inode || st.st_ino == ~r->record.inode)) {
            r->name = names[i];
            r->size = st.st_size;
            r->is_alone = i > 0 && !has_other;
            r->is_relaxed = st.st_ino != r->record.inode;
        }
        has_other = true;
    }
    return r->name != NULL;
}

struct wal_finding wal_check(const char *folder)
{
    /* The record of a relaxed log describes only the cache of the system, so it ends with the boot. */
    struct recorded_wal r;
    const struct synced *record = &r.record;
    if (!find_recorded(&r, folder)) return (struct wal_finding){0};
    if (r.is_relaxed && (record->boot == 0 || record->boot != boot_id())) return (struct wal_finding){0};

    struct wal_scan s;
    char *path = xasprintf("%s/%s", folder, r.name);
    scan_open(&s, path);
    free(path);

    struct wal_finding found = {.name = r.name, .record_name = r.record_name};
    const enum later_change change = find_later_change(folder, r.record_name);
    if (s.frame_size == 0) {
        found.health = is_finished_round(&s, folder, record) ? STORE_TORN : STORE_DAMAGED;
    } else if (memcmp(s.header + WAL_ROUND_AT, record->round, WAL_ROUND) != 0) {
        if (hides_recorded_frames(&s, folder, record, r.size)) found.health = STORE_DAMAGED;
    } else {
        found.valid_end = frame_offset(s.frame_size, s.valid);
        found.durable_end = frame_offset(s.frame_size, record->frames);
        if (s.valid > s.committed || is_of_round(&s)) found.health = STORE_TORN;
        if (s.committed < record->frames && !is_earlier_state(&s, change, r.size, record->frames)) {
            found.health = STORE_DAMAGED;
            found.may_be_copy = ends_like_copy(&s);
        }
    }

    /* Without a known time, a deleted write-ahead log cannot be distinguished from a restored database. */
    bool is_ambiguous = r.is_alone && change == CHANGE_UNKNOWN && found.health != STORE_DAMAGED;
    found.is_unlinked = is_ambiguous && !is_in_database(&s, folder, 0, s.committed);
    if (found.is_unlinked) found.health = STORE_DAMAGED;

    found.error = s.error;
    if (s.error != 0) found.health = STORE_UNKNOWN;
    scan_close(&s);
    return found;
}

bool wal_is_unlinked(const char *folder)
{
    struct recorded_wal r;
    return find_recorded(&r, folder) && r.is_alone && find_later_change(folder, r.record_name) == CHANGE_NONE;
}

char *wal_locate(const char *path)
{
    char *folder = file_name_matches("*/" LOG_FILE, path) ? dir_parent(path) : NULL;
    char *wal = folder && wal_is_unlinked(folder) ? xasprintf("%s/" WAL_LINK, folder) : xasprintf("%s-wal", path);
    free(folder);
    return wal;
}

int64_t wal_committed_frames(const char *path)
{
    struct wal_scan s;
    scan_open(&s, path);
    scan_close(&s);
    return s.error == 0 ? s.committed : 0;
}
