/* Reads the rows of a log in order, and verifies each one. */
#ifndef STORE_ROWS_H
#define STORE_ROWS_H

#include <sqlite3.h>

#include "store/store.h"

struct row_scan {
    sqlite3 *db;
    int64_t format, unsummed, committed; /* from the table meta */
    const struct store_sink *sink;       /* receives each intact record; may be NULL */
    int64_t last;                        /* the scan begins above this zxid, and sets it to that of each intact row */
    char fault[96];                      /* describes a row that is invalid or missing; otherwise empty */
};

/* Returns SQLITE_OK at the end of the log, SQLITE_CORRUPT with s->fault, or an error of SQLite. */
int rows_scan(struct row_scan *s);

#endif
