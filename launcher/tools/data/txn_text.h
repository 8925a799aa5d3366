/* Transactions as text and as JSON. */
#ifndef LAUNCHER_TXN_TEXT_H
#define LAUNCHER_TXN_TEXT_H

#include <jansson.h>

#include "wire/txn_records.h"

/* Selects transactions. Zero-initialised: all. */
struct txn_filter {
    const char *path; /* only those that affect this znode or its descendants; NULL: any */
    int64_t session;  /* only those of this session; 0: any */
};
bool txn_matches(const struct txn_filter *f, struct slice txn);

/* Appends a line with zxid, time, session, type, path and value. A multi has another, indented line for each part. */
void txn_put(struct bytes *b, struct slice txn);
/* Appends the same without zxid, time and session. column: the length of the line so far, for the parts of a multi. */
void txn_put_operation(struct bytes *b, struct slice txn, int column);

/* Returns {"zxid", "epoch", "time" (ms), "session", "cxid", "type"} and the fields of the type: "path", "data" or
 * "base64", "acl", "version", "ttl", "ephemeral", "timeout", "error", "paths", "ops". A new reference. */
json_t *txn_json(struct slice txn);

#endif
