/* Compares two states: znodes, sessions, and transaction logs. */
#ifndef LAUNCHER_DIFFERENCES_H
#define LAUNCHER_DIFFERENCES_H

#include <jansson.h>

#include "base/bytes.h"
#include "control/field_types.h"
#include "launcher/znodes/state.h"

/* A state with the name that the output uses for it. */
struct side {
    const char *name;
    struct state state;
};

/* Returns the differences; a new reference, or NULL with *why:
 *
 *   {"equal",
 *    "znodes": [{"path", "only" (name) | "differs": [field, ...], "values": {field: [first, second]}}, ...],
 *    "sessions": [{"session", "only" | "timeouts": [ms, ms]}],
 *    "history": {"missing": [{"in" (name), "first", "last", "count"}],
 *                "parts_at": {"zxid", "transactions": [..., ...]}}}
 *
 * /zookeeper/config is ignored, because each server has its own. */
json_t *differences(const struct side *a, const struct side *b, char **why);

/* Appends the differences as text; nothing if there are none. */
void differences_put(struct bytes *out, const json_t *all, const char *a, const char *b);

/* The output of `diff --json`. */
struct diff_object {
    bool equal;
    json_t *znodes, *sessions, *history;
    int64_t settled;
    json_t *unreadable, *zxids, *behind;
};

/* An element of `znodes`. */
struct diff_znode {
    json_t *differs, *values, *path;
    const char *only;
    json_t *value;
};

/* An element of `sessions`. */
struct diff_session {
    struct hex session;
    const char *only;
    int64_t timeout;
    json_t *timeouts;
};

/* The field `history`. */
struct diff_history {
    json_t *missing, *parts_at;
};

/* The field `missing` of the history. */
struct diff_missing {
    const char *in;
    struct hex first, last;
    int64_t count;
};

/* The field `parts_at` of the history. */
struct diff_parting {
    struct hex zxid;
    json_t *transactions;
};

#endif
