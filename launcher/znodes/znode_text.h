/* Znodes, values and ACLs as text and as JSON. */
#ifndef LAUNCHER_ZNODE_TEXT_H
#define LAUNCHER_ZNODE_TEXT_H

#include <jansson.h>

#include "control/field_types.h"
#include "tree/tree.h"

/* Maximum length in bytes of a value in a line of text. */
enum { VALUE_SHOWN = 40 };

/* Append a path, a name or an ACL from a server's data. line_put() escapes it, also if the output is a pipe. */
void stored_text_put(struct bytes *b, struct slice text);
void stored_acl_put(struct bytes *b, struct vector acl);

/* Appends a value in single quotes, with C escapes. Binary data are printed in hexadecimal, and null as "null". A value
 * that is longer than `most` bytes is truncated, and its length is added. */
void value_put(struct bytes *b, struct slice value, size_t most);
/* Appends a time such as "2026-11-20T14:28:33.886Z". */
void time_put(struct bytes *b, int64_t ms);

/* Returns the TTL of a znode in milliseconds; 0 if it has none. */
int64_t znode_ttl(const struct znode *n);

/* Returns a text as a JSON string; a new reference. Invalid UTF-8 is replaced by U+FFFD. */
json_t *text_json(struct slice text);
bool text_is_utf8(struct slice text);
/* Sets "data" to the text or null. Binary data are stored in "base64" instead. */
void data_json(json_t *object, struct slice data);
/* Returns a list such as ["world:anyone:cdrwa"]; a new reference. */
json_t *acl_json(struct vector acl);

/* Returns {"path", "data" or "base64", "acl", "kind", "ttl" or "owner" if it has one, "stat": {...}}, as in `tree
 * --json` and in an export. A new reference. */
json_t *znode_json(const struct tree *t, const struct znode *n);

/* Calls fn for a znode and its descendants: parents before children, siblings sorted by name. depth: 0 for n itself. */
void znode_walk(const struct znode *n, void (*fn)(void *arg, const struct znode *n, int depth), void *arg);

/* A znode in JSON. */
struct znode_object {
    json_t *data, *base64, *path, *acl;
    const char *kind;
    int64_t ttl;
    struct hex owner;
    json_t *stat;
};

/* Its field `stat`. */
struct znode_stat_object {
    struct hex czxid, mzxid, pzxid;
    int64_t ctime, mtime, version, cversion, aversion, children;
};

#endif
