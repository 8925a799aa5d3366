/* Compares two states: znodes, sessions, and transaction logs. */
#include "launcher/tools/data/differences.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/xalloc.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/terminal/progress.h"
#include "launcher/tools/data/txn_text.h"
#include "launcher/znodes/txn_parts.h"
#include "launcher/znodes/znode_text.h"
#include "wire/acl_text.h"

struct comparison {
    const struct side *a, *b; /* a is compared with b */
    bool second;              /* second pass, with the sides swapped: reports only znodes that exist on one side */
    size_t seen;
    json_t *znodes;
};

/* --- znodes --- */

static void note(json_t *row, const char *field, json_t *one, json_t *other)
{
    if (!json_object_get(row, "differs")) {
        FIELD_SET(row, diff_znode, differs, json_array());
        FIELD_SET(row, diff_znode, values, json_object());
    }
    json_array_append_new(json_object_get(row, "differs"), json_string(field));
    json_object_set_new(json_object_get(row, "values"), field, json_pack("[o, o]", one, other));
}

static json_t *value_json(struct slice value)
{
    struct bytes b = {0};
    value_put(&b, value, VALUE_SHOWN);
    json_t *v = text_json(bytes_slice(&b));
    bytes_free(&b);
    return v;
}

static json_t *list_json(struct vector acl)
{
    struct bytes b = {0};
    acl_text_put(&b, acl);
    json_t *v = text_json(bytes_slice(&b));
    bytes_free(&b);
    return v;
}

static void compare_stats(json_t *row, const struct stored_stat *x, const struct stored_stat *y)
{
    const struct {
        const char *name;
        int64_t x, y;
        bool hex;
    } all[] = {{"czxid", x->czxid, y->czxid, true},
               {"mzxid", x->mzxid, y->mzxid, true},
               {"pzxid", x->pzxid, y->pzxid, true},
               {"ctime", x->ctime, y->ctime, false},
               {"mtime", x->mtime, y->mtime, false},
               {"version", x->version, y->version, false},
               {"cversion", x->cversion, y->cversion, false},
               {"aversion", x->aversion, y->aversion, false},
               {"owner", x->ephemeral_owner, y->ephemeral_owner, true}};
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        if (all[i].x == all[i].y) continue;
        note(row, all[i].name, all[i].hex ? hex_json(all[i].x) : json_integer(all[i].x),
             all[i].hex ? hex_json(all[i].y) : json_integer(all[i].y));
    }
}

static void compare_znode(void *arg, const struct znode *n, int depth)
{
    struct comparison *c = arg;
    struct bytes path = {0};
    (void)depth;
    progress_at(++c->seen, state_znodes(&c->a->state));
    znode_path(n, &path);
    const struct znode *other = tree_find(c->b->state.tree, bytes_slice(&path));
    if (!slice_equal(bytes_slice(&path), SLICE_OF("/zookeeper/config")) && (!other || !c->second)) {
        json_t *row = json_object();
        FIELD_SET(row, diff_znode, path, text_json(bytes_slice(&path)));
        if (!other) {
            FIELD_SET(row, diff_znode, only, c->a->name);
            FIELD_SET(row, diff_znode, value, value_json(znode_data(n)));
        } else {
            struct vector x = znode_acl(c->a->state.tree, n), y = znode_acl(c->b->state.tree, other);
            if (!slice_equal(znode_data(n), znode_data(other)))
                note(row, "data", value_json(znode_data(n)), value_json(znode_data(other)));
            if (!slice_equal(x.raw, y.raw)) note(row, "acl", list_json(x), list_json(y));
            struct stored_stat is = znode_stored_stat(n), there = znode_stored_stat(other);
            compare_stats(row, &is, &there);
        }
        if (json_object_size(row) > 1)
            json_array_append_new(c->znodes, row);
        else
            json_decref(row);
    }
    bytes_free(&path);
}

/* --- sessions --- */

static void only_in(json_t *rows, const struct side *a, const struct side *b, bool both)
{
    int64_t session;
    int32_t timeout;
    for (size_t at = 0; tree_session_next(a->state.tree, &at, &session, &timeout);) {
        int32_t other = tree_session_timeout(b->state.tree, session);
        if (other < 0)
            json_array_append_new(rows, OBJECT(diff_session, (session, session), (only, a->name), (timeout, timeout)));
        else if (both && other != timeout)
            json_array_append_new(
                rows, OBJECT(diff_session, (session, session), (timeouts, json_pack("[i, i]", timeout, other))));
    }
}

static json_t *compare_sessions(const struct side *a, const struct side *b)
{
    json_t *rows = json_array();
    only_in(rows, a, b, true);
    only_in(rows, b, a, false);
    return rows;
}

/* --- histories --- */

/* A transaction: its zxid and a hash of its content. */
struct txn_mark {
    int64_t zxid;
    uint64_t hash;
};
struct marks {
    struct txn_mark *list;
    size_t n, room;
};

static void add_mark(void *arg, int64_t zxid, struct slice record)
{
    struct marks *m = arg;
    record = txn_without_digest(record);
    if (m->n == m->room) m->list = xrealloc(m->list, (m->room = m->room ? 2 * m->room : 256) * sizeof *m->list);
    m->list[m->n++] = (struct txn_mark){zxid, hash_bytes(1, record.p, record.len > 0 ? (size_t)record.len : 0)};
}

static void keep_json(void *arg, int64_t zxid, struct slice record)
{
    (void)zxid;
    *(json_t **)arg = txn_json(record);
}

static json_t *record_at(const struct side *s, int64_t zxid)
{
    json_t *found = NULL;
    if (disk_records(&s->state.disk, zxid - 1, zxid, keep_json, &found, NULL) != DISK_OK || !found) return json_null();
    return found;
}

static void missing(json_t *history, const char *in, const struct marks *m, size_t from)
{
    if (from == m->n) return;
    if (!json_object_get(history, "missing")) FIELD_SET(history, diff_history, missing, json_array());
    json_array_append_new(json_object_get(history, "missing"),
                          OBJECT(diff_missing, (in, in), (first, m->list[from].zxid), (last, m->list[m->n - 1].zxid),
                                 (count, m->n - from)));
}

/* Returns the zxid up to which a side's log proves nothing. Apache ZooKeeper keeps its old log when it receives a
 * snapshot, and a purge can delete that snapshot. If the gap ends at the beginning of an epoch, it is invisible. */
static int64_t find_unproven(const struct side *s)
{
    size_t n = 0;
    int64_t *zxids = s->state.disk.summary.format == DISK_APACHE ? disk_snapshots(&s->state.disk, &n) : NULL;
    const int64_t oldest = n > 0 ? zxids[0] : 0;
    free(zxids);
    return oldest;
}

/* Returns whether a side that has not logged a transaction may have it in a snapshot. Apache ZooKeeper writes a
 * snapshot while the tree changes, so it can contain more than the log and than its name. */
static bool is_in_snapshot(const struct side *s, int64_t zxid, int64_t unproven)
{
    return zxid <= s->state.zxid && (zxid <= unproven || zxid > s->state.extent.last);
}

/* Compares the logs in the range that both contain, and finds the first different transaction. */
static json_t *compare_histories(const struct side *a, const struct side *b, char **why)
{
    json_t *history = json_object();
    struct marks x = {0}, y = {0};
    if (a->state.remote || b->state.remote) return history;
    int64_t from = a->state.disk.summary.covered;
    if (b->state.disk.summary.covered > from) from = b->state.disk.summary.covered;
    if (disk_records(&a->state.disk, from, a->state.zxid, add_mark, &x, why) != DISK_OK ||
        disk_records(&b->state.disk, from, b->state.zxid, add_mark, &y, why) != DISK_OK) {
        json_decref(history);
        history = NULL;
    } else {
        const int64_t of_a = find_unproven(a), of_b = find_unproven(b), unproven = of_a > of_b ? of_a : of_b;
        size_t i = 0, k = 0;
        for (;;) {
            const int64_t in_a = i < x.n ? x.list[i].zxid : INT64_MAX, in_b = k < y.n ? y.list[k].zxid : INT64_MAX;
            bool is_same = i < x.n && in_a == in_b && x.list[i].hash == y.list[k].hash;
            bool passes_a = is_same || (in_a < in_b && is_in_snapshot(b, in_a, unproven));
            bool passes_b = is_same || (in_b < in_a && is_in_snapshot(a, in_b, unproven));
            if (!passes_a && !passes_b) break;
            i += passes_a;
            k += passes_b;
        }

        if (i < x.n && k < y.n) {
            FIELD_SET(history, diff_history, parts_at,
                      OBJECT(diff_parting, (zxid, x.list[i].zxid),
                             (transactions,
                              json_pack("[o, o]", record_at(a, x.list[i].zxid), record_at(b, y.list[k].zxid)))));
        }
        missing(history, b->name, &x, i);
        missing(history, a->name, &y, k);
    }
    free(x.list);
    free(y.list);
    return history;
}

/* --- text output --- */

static void put_scalar(struct bytes *b, const json_t *v)
{
    if (json_is_integer(v))
        bytes_printf(b, "%" JSON_INTEGER_FORMAT, json_integer_value(v));
    else
        stored_text_put(b, slice_str(json_is_string(v) ? json_string_value(v) : "-"));
}

static void put_znode(struct bytes *out, const json_t *row, const char *a, const char *b)
{
    bytes_printf(out, "  ");
    put_scalar(out, json_object_get(row, "path"));
    if (*field_string(row, "only")) {
        bytes_printf(out, "  only in %s: %s\n", field_string(row, "only"), field_string(row, "value"));
        return;
    }
    const json_t *fields = json_object_get(row, "differs"), *values = json_object_get(row, "values");
    bytes_u8(out, '\n');
    for (size_t i = 0; i < json_array_size(fields); i++) {
        const char *field = json_string_value(json_array_get(fields, i));
        const json_t *pair = json_object_get(values, field);
        bytes_printf(out, "      %-8s  %s ", field, a);
        put_scalar(out, json_array_get(pair, 0));
        bytes_printf(out, "  %s ", b);
        put_scalar(out, json_array_get(pair, 1));
        bytes_u8(out, '\n');
    }
}

static void put_session(struct bytes *out, const json_t *row, const char *a, const char *b)
{
    const json_t *timeouts = json_object_get(row, "timeouts");
    bytes_printf(out, "  %s  ", field_string(row, "session"));
    if (*field_string(row, "only"))
        bytes_printf(out, "only in %s\n", field_string(row, "only"));
    else
        bytes_printf(out, "timeout  %s %d ms  %s %d ms\n", a, (int)json_integer_value(json_array_get(timeouts, 0)), b,
                     (int)json_integer_value(json_array_get(timeouts, 1)));
}

void differences_put(struct bytes *out, const json_t *all, const char *a, const char *b)
{
    const json_t *znodes = json_object_get(all, "znodes"), *sessions = json_object_get(all, "sessions"),
                 *history = json_object_get(all, "history"), *gaps = json_object_get(history, "missing"),
                 *parts = json_object_get(history, "parts_at");
    if (json_array_size(znodes)) bytes_printf(out, "znodes\n");
    for (size_t i = 0; i < json_array_size(znodes); i++) put_znode(out, json_array_get(znodes, i), a, b);
    if (json_array_size(sessions)) bytes_printf(out, "sessions\n");
    for (size_t i = 0; i < json_array_size(sessions); i++) put_session(out, json_array_get(sessions, i), a, b);
    if (gaps || parts) bytes_printf(out, "history\n");
    if (parts) bytes_printf(out, "  the logs diverge at %s\n", field_string(parts, "zxid"));
    for (size_t i = 0; i < json_array_size(gaps); i++) {
        const json_t *gap = json_array_get(gaps, i);
        int64_t n = field_number(gap, "count", 0);
        bytes_printf(out, "  %s lacks %" PRId64 " transaction%s: %s to %s\n", field_string(gap, "in"), n, plural(n),
                     field_string(gap, "first"), field_string(gap, "last"));
    }
}

/* --- comparison --- */

json_t *differences(const struct side *a, const struct side *b, char **why)
{
    struct comparison c = {.a = a, .b = b, .znodes = json_array()},
                      back = {.a = b, .b = a, .second = true, .znodes = c.znodes};
    progress_begin("comparing %s and %s", a->name, b->name);
    znode_walk(tree_find(a->state.tree, SLICE_OF("/")), compare_znode, &c);
    znode_walk(tree_find(b->state.tree, SLICE_OF("/")), compare_znode, &back);
    /* Servers do not list their sessions to clients, and the two sides were read at different times. So sessions and
     * zxids are not compared. */
    bool told = a->state.remote || b->state.remote;
    json_t *sessions = told ? json_array() : compare_sessions(a, b), *history = compare_histories(a, b, why);
    progress_end();
    if (!history) {
        json_decref(c.znodes);
        json_decref(sessions);
        return NULL;
    }
    bool equal = !json_array_size(c.znodes) && !json_array_size(sessions) && !json_object_size(history) &&
                 (told || a->state.zxid == b->state.zxid);
    return OBJECT(diff_object, (equal, equal), (znodes, c.znodes), (sessions, sessions), (history, history));
}
