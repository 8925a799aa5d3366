/* Reads two logs side by side, in the order of their zxids. */
#include "store/start/log_compare.h"

#include <inttypes.h>
#include <string.h>

#include "base/xalloc.h"
#include "store/sqlite/vfs_pair.h"
#include "store/store_private.h"
#include "wire/proto.h"

struct log_scan {
    struct log_files *files;
    struct db_pair pair;
    sqlite3_stmt *rows;
    int rc; /* SQLITE_ROW while there is a current row, then SQLITE_DONE or an error */
    int64_t format, accepted, current;
    int64_t zxid, previous; /* of the current row and of the row before it */
    bool is_reset;
    bool has_more; /* it has a transaction that the other log lacks */
    bool has_gap;  /* a transaction is missing before such a transaction */
};

/* --- one log --- */

static int scan_meta(struct log_scan *s)
{
    /* The log of a reset has one transaction, which begins an epoch and belongs to no session. */
    static const char sql[] = "SELECT (SELECT value FROM meta WHERE key = 'format'),"
                              " (SELECT value FROM meta WHERE key = 'base'),"
                              " (SELECT value FROM meta WHERE key = 'accepted_epoch'),"
                              " (SELECT value FROM meta WHERE key = 'current_epoch'),"
                              " (SELECT max(zxid) FROM log),"
                              " (SELECT zxid * (session = 0) FROM log ORDER BY zxid LIMIT 1)";
    sqlite3_stmt *st = NULL;
    int rc = sqlite3_prepare_v2(s->pair.db, sql, -1, &st, NULL);
    if (rc == SQLITE_OK) rc = sqlite3_step(st);
    if (rc == SQLITE_ROW) {
        int64_t base = sqlite3_column_int64(st, 1), last = sqlite3_column_int64(st, 4);
        s->format = sqlite3_column_int64(st, 0);
        s->accepted = sqlite3_column_int64(st, 2);
        s->current = sqlite3_column_int64(st, 3);
        s->is_reset = sqlite3_column_int64(st, 5) == last && zxid_counter(last) == 1;
        s->zxid = s->files->base = base;
        s->files->last = last > base ? last : base;
        rc = SQLITE_OK;
    }
    sqlite3_finalize(st);
    return rc;
}

static void scan_next(struct log_scan *s)
{
    s->rc = sqlite3_step(s->rows);
    if (s->rc != SQLITE_ROW) return;

    s->previous = s->zxid;
    s->zxid = sqlite3_column_int64(s->rows, 0);
    bool has_sum = sqlite3_column_type(s->rows, 2) != SQLITE_NULL;
    bool is_intact = !has_sum || sqlite3_column_int64(s->rows, 2) == log_sum(s->zxid, db_column(s->rows, 1));
    if (!is_intact || s->zxid <= s->previous) s->rc = SQLITE_CORRUPT;
}

static void scan_begin(struct log_scan *s, struct log_files *files)
{
    *s = (struct log_scan){.files = files};
    files->base = files->last = 0;
    s->rc = db_pair_open(&s->pair, files->db, files->wal);
    if (s->rc == SQLITE_OK) s->rc = scan_meta(s);

    const char *sql = s->format == 1 ? "SELECT zxid, record, NULL FROM log WHERE zxid > ?1 ORDER BY zxid"
                                     : "SELECT zxid, record, sum FROM log WHERE zxid > ?1 ORDER BY zxid";
    if (s->rc == SQLITE_OK) s->rc = sqlite3_prepare_v2(s->pair.db, sql, -1, &s->rows, NULL);
    if (s->rc == SQLITE_OK) s->rc = sqlite3_bind_int64(s->rows, 1, files->base);
    if (s->rc == SQLITE_OK) scan_next(s);
}

/* SQLITE_ERROR means that a table is missing. */
static bool scan_is_damaged(const struct log_scan *s)
{
    return s->rc == SQLITE_CORRUPT || s->rc == SQLITE_NOTADB || s->rc == SQLITE_ERROR;
}

/* Returns 0, or -1 with a line in *why if the history of the log is unknown for another reason than damage. */
static int scan_end(struct log_scan *s, char **why)
{
    sqlite3_finalize(s->rows);
    db_pair_close(&s->pair);
    if (s->format > LOG_FORMAT)
        return fail_with(why, "%s has the newer format %" PRId64 "; use the version that wrote the file", s->files->db,
                         s->format);

    bool is_known = s->rc == SQLITE_ROW || s->rc == SQLITE_DONE || scan_is_damaged(s);
    return is_known ? 0 : db_error(NULL, s->rc, s->files->db, "read it", why);
}

/* --- two logs --- */

/* Passes a row that the other log lacks. The transactions up to the base of that log are in its snapshot. */
static void scan_pass(struct log_scan *s, const struct log_scan *other)
{
    if (s->zxid > other->files->base) {
        bool begins_epoch = zxid_epoch(s->zxid) > zxid_epoch(s->previous) && zxid_counter(s->zxid) <= 1;
        s->has_more = true;
        s->has_gap |= s->zxid - 1 != s->previous && !begins_epoch;
    }
    scan_next(s);
}

/* Reads both logs to their ends. Returns whether they have a zxid in common. */
static bool scan_both(struct log_scan *a, struct log_scan *b)
{
    bool overlap = false;
    while (a->rc == SQLITE_ROW && b->rc == SQLITE_ROW) {
        if (a->zxid < b->zxid) {
            scan_pass(a, b);
        } else if (b->zxid < a->zxid) {
            scan_pass(b, a);
        } else {
            overlap = true;
            if (!slice_equal(db_column(a->rows, 1), db_column(b->rows, 1))) a->has_more = b->has_more = true;
            scan_next(a);
            scan_next(b);
        }
    }
    while (a->rc == SQLITE_ROW) scan_pass(a, b);
    while (b->rc == SQLITE_ROW) scan_pass(b, a);

    a->has_more |= a->files->last > b->files->last;
    b->has_more |= b->files->last > a->files->last;
    return overlap;
}

static bool has_later_epoch(const struct log_scan *a, const struct log_scan *b)
{
    return a->accepted > b->accepted || a->current > b->current;
}

static enum log_relation relate(const struct log_scan *outer, const struct log_scan *inner, bool overlap)
{
    /* A write-ahead log on top of the wrong database can give valid rows with a gap between them. */
    bool shares_db = strcmp(outer->files->db, inner->files->db) == 0;
    if (scan_is_damaged(outer)) return outer->has_more ? LOGS_DIFFER : LOGS_OUTER_DAMAGED;
    if (scan_is_damaged(inner) || (shares_db && inner->has_gap)) return LOGS_INNER_DAMAGED;

    /* A server must not lose an epoch that it has accepted. */
    if (!outer->has_more && inner->has_more) return LOGS_OUTER_OLDER;
    if (!outer->has_more) return has_later_epoch(outer, inner) ? LOGS_OUTER_NEWER : LOGS_SAME;

    int64_t epoch = zxid_epoch(outer->files->last);
    bool is_later = epoch > inner->accepted && epoch > zxid_epoch(inner->files->last);
    if (outer->is_reset && is_later) return LOGS_OUTER_RESET;

    /* Without a common transaction or base, the logs may belong to different ensembles. */
    bool is_related = overlap || outer->files->base == inner->files->base || inner->files->last == 0;
    bool lacks_something = inner->has_more || outer->has_gap || has_later_epoch(inner, outer);
    return is_related && !lacks_something ? LOGS_OUTER_NEWER : LOGS_DIFFER;
}

int log_files_compare(struct log_files *outer, struct log_files *inner, enum log_relation *relation, char **why)
{
    struct log_scan a, b;
    scan_begin(&a, outer);
    scan_begin(&b, inner);
    bool overlap = scan_both(&a, &b);
    *relation = relate(&a, &b, overlap);

    int rc = scan_end(&a, why);
    return scan_end(&b, why) == 0 ? rc : -1;
}

int log_files_measure(struct log_files *log, char **why)
{
    struct log_scan s;
    scan_begin(&s, log);
    return scan_end(&s, why);
}
