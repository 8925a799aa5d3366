/* Verifies the checksums and the sequence of the rows of a log. */
#include "store/check/rows.h"

#include <inttypes.h>
#include <stdio.h>

#include "store/check/check.h"
#include "store/store_private.h"
#include "wire/proto.h"

enum { ZXID, RECORD, SUM };

/* The counter 0 belongs to no transaction: it is the state at the beginning of an epoch. */
bool log_follows(int64_t previous, int64_t zxid)
{
    if (zxid <= previous) return false;
    return zxid - 1 == previous || zxid_epoch(zxid) > zxid_epoch(previous) || zxid_counter(previous) == 0;
}

static bool take_row(struct row_scan *s, sqlite3_stmt *st)
{
    int64_t zxid = sqlite3_column_int64(st, ZXID);
    struct slice record = db_column(st, RECORD);
    int type = sqlite3_column_type(st, SUM);
    bool needs_no_sum = type == SQLITE_NULL && (s->format == 1 || zxid <= s->unsummed);
    if (!needs_no_sum && (type != SQLITE_INTEGER || sqlite3_column_int64(st, SUM) != log_sum(zxid, record))) {
        snprintf(s->fault, sizeof s->fault, "table log, zxid 0x%" PRIx64 ": the checksum of this transaction is wrong",
                 (uint64_t)zxid);
        return false;
    }
    if (!log_follows(s->last, zxid)) {
        snprintf(s->fault, sizeof s->fault, "table log has a gap after zxid 0x%" PRIx64, (uint64_t)s->last);
        return false;
    }

    if (s->sink) s->sink->record(s->sink->arg, zxid, s->committed, record);
    s->last = zxid;
    return true;
}

int rows_scan(struct row_scan *s)
{
    const char *sql = s->format == 1 ? "SELECT zxid, record, NULL FROM log WHERE zxid > ?1 ORDER BY zxid"
                                     : "SELECT zxid, record, sum FROM log WHERE zxid > ?1 ORDER BY zxid";
    sqlite3_stmt *st = NULL;
    int rc = sqlite3_prepare_v2(s->db, sql, -1, &st, NULL);
    if (rc != SQLITE_OK) return rc;

    sqlite3_bind_int64(st, 1, s->last);
    while ((rc = sqlite3_step(st)) == SQLITE_ROW && take_row(s, st)) continue;
    sqlite3_finalize(st);
    if (rc == SQLITE_ROW) return SQLITE_CORRUPT;
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}
