/* Reads a history that another program has recorded: one JSON object on each line, in the order of the events. */
#include "launcher/tools/torture/verdict/history_read.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/system/text_file.h"
#include "os/files/text.h"

enum { FORMAT = 1, PATH_MOST = 4096, DEPTH_MOST = 128, DIGITS = 10, STAT_FIELDS = 11, MEMBER_MOST = 255 };

struct history_reader {
    struct client_history *h;
    const json_t *line;
    size_t row;
    bool begun, ended;
    const char *file;
    char **why;
};

/* Sets the error message, unless there is one. Always returns false. */
__attribute__((format(printf, 2, 3))) static bool wrong(struct history_reader *r, const char *format, ...)
{
    char text[300];
    va_list ap;
    va_start(ap, format);
    vsnprintf(text, sizeof text, format, ap);
    va_end(ap);
    if (!*r->why) *r->why = xasprintf("%s:%zu: %s", r->file, r->row, text);
    return false;
}

/* --- fields --- */

static bool only(struct history_reader *r, const char *const *keys)
{
    const char *key;
    json_t *value;
    json_object_foreach((json_t *)r->line, key, value)
    {
        size_t i = 0;
        while (keys[i] && strcmp(keys[i], key) != 0) i++;
        if (!keys[i]) return wrong(r, "the field '%.40s' is not allowed in this kind of line", key);
    }
    return true;
}

/* Reads an integer from least to most. missing: the value if the field is absent; INT64_MIN: the field is required. */
static bool number(struct history_reader *r, const char *key, int64_t least, int64_t most, int64_t missing, int64_t *v)
{
    const json_t *field = json_object_get(r->line, key);
    *v = field ? json_integer_value(field) : missing;
    if (!field && missing != INT64_MIN) return true;
    if (json_is_integer(field) && *v >= least && *v <= most) return true;
    return wrong(r, "'%s' must be a whole number from %" PRId64 " to %" PRId64, key, least, most);
}

static bool is_path(const char *path)
{
    size_t depth = 0;
    if (*path != '/' || strlen(path) > PATH_MOST || strstr(path, "//")) return false;
    for (const char *p = path; *p; p++) depth += *p == '/';
    return depth <= DEPTH_MOST && (!path[1] || path[strlen(path) - 1] != '/');
}

/* Returns a field that must be a path; NULL with *why if it is not. */
static const char *path_of(struct history_reader *r, const char *key)
{
    const char *path = json_string_value(json_object_get(r->line, key));
    if (path && is_path(path)) return path;
    wrong(r, "'%s' must be the path of a znode, of up to %d bytes and %d levels", key, PATH_MOST, DEPTH_MOST);
    return NULL;
}

static bool stat_of(struct history_reader *r, struct zk_stat *s)
{
    const json_t *list = json_object_get(r->line, "stat");
    int64_t v[STAT_FIELDS];
    bool ok = json_array_size(list) == STAT_FIELDS;
    for (size_t i = 0; ok && i < STAT_FIELDS; i++) {
        const json_t *one = json_array_get(list, i);
        bool narrow = (i >= 4 && i <= 6) || i == 8 || i == 9;
        v[i] = json_integer_value(one);
        ok = json_is_integer(one) && (i == 7 || v[i] >= 0 || narrow) &&
             (!narrow || (v[i] >= INT32_MIN && v[i] <= INT32_MAX));
    }
    if (!ok)
        return wrong(r, "'stat' must be a list of the %d numbers in a znode's Stat, in ZooKeeper's order", STAT_FIELDS);
    *s = (struct zk_stat){.czxid = v[0],
                          .mzxid = v[1],
                          .ctime = v[2],
                          .mtime = v[3],
                          .version = (int32_t)v[4],
                          .cversion = (int32_t)v[5],
                          .aversion = (int32_t)v[6],
                          .ephemeral_owner = v[7],
                          .data_length = (int32_t)v[8],
                          .num_children = (int32_t)v[9],
                          .pzxid = v[10]};
    return true;
}

/* Returns the index of the field's value in names; -1 with *why if it is not there. */
static int choice(struct history_reader *r, const char *key, const char *const *names, size_t n)
{
    const char *name = json_string_value(json_object_get(r->line, key));
    for (size_t i = 0; name && i < n; i++)
        if (strcmp(names[i], name) == 0) return (int)i;
    struct bytes all = {0};
    for (size_t i = 0; i < n; i++) bytes_printf(&all, "%s%s", i ? ", " : "", names[i]);
    wrong(r, "'%s' must be one of: %.*s", key, (int)all.len, (const char *)all.data);
    bytes_free(&all);
    return -1;
}

/* --- lines --- */

static bool take_header(struct history_reader *r)
{
    static const char *const keys[] = {"history", "root", "complete", NULL};
    int64_t version;
    if (!json_object_get(r->line, "history"))
        return wrong(r, "the first line must be {\"history\": %d, \"root\": PATH}", FORMAT);
    if (!number(r, "history", 1, INT32_MAX, INT64_MIN, &version) || !only(r, keys)) return false;
    if (version != FORMAT)
        return wrong(r, "this program reads only version %d of the history format, but the file has version %" PRId64,
                     FORMAT, version);
    const char *root = path_of(r, "root");
    if (!root) return false;
    const json_t *complete = json_object_get(r->line, "complete");
    if (complete && !json_is_boolean(complete)) return wrong(r, "'complete' must be true or false");

    client_history_init(r->h, strcmp(root, "/") == 0 ? "" : root, 0);
    r->h->is_partial = !json_is_true(complete);
    r->begun = true;
    return true;
}

static bool take_connected(struct history_reader *r)
{
    static const char *const keys[] = {"connected", "id", NULL};
    struct client_history *h = r->h;
    int64_t session, id;
    if (!only(r, keys) || !number(r, "connected", 0, (int64_t)h->n_sessions, INT64_MIN, &session) ||
        !number(r, "id", INT64_MIN, INT64_MAX, INT64_MIN, &id))
        return false;
    if (session == (int64_t)h->n_sessions) history_session_add(h, (int)session);
    const struct history_session *s = &h->sessions[session];
    if (s->id && s->id != id) return wrong(r, "session %" PRId64 " had a different id in an earlier line", session);
    if (s->end != HISTORY_LIVES) return wrong(r, "session %" PRId64 " has ended", session);
    history_session_connected(h, (size_t)session, id);
    return true;
}

static bool take_ended(struct history_reader *r)
{
    static const char *const keys[] = {"ended", "how", NULL}, *const ways[] = {"expired", "closed", "abandoned"};
    int64_t session;
    if (!only(r, keys) || !number(r, "ended", 0, (int64_t)r->h->n_sessions - 1, INT64_MIN, &session)) return false;
    int how = choice(r, "how", ways, 3);
    if (how < 0) return false;
    history_session_end(r->h, (size_t)session, (enum history_end)(HISTORY_EXPIRED + how), 0);
    return true;
}

static bool take_ask(struct history_reader *r)
{
    static const char *const keys[] = {"ask", "session", "op", "path", "value", "mode", "us", NULL};
    static const char *const ops[] = {"create", "set", "delete", "get", "exists", "sync"};
    static const int32_t types[] = {OP_CREATE, OP_SET_DATA, OP_DELETE, OP_GET_DATA, OP_EXISTS, OP_SYNC};
    static const char *const modes[] = {"persistent", "ephemeral", "sequential", "ephemeral-sequential"};
    struct client_history *h = r->h;
    int64_t op, session, us;
    if (!only(r, keys) || !number(r, "ask", (int64_t)h->n_ops, (int64_t)h->n_ops, INT64_MIN, &op) ||
        !number(r, "session", 0, (int64_t)h->n_sessions - 1, INT64_MIN, &session) ||
        !number(r, "us", 0, INT64_MAX, 0, &us))
        return false;
    int kind = choice(r, "op", ops, sizeof ops / sizeof *ops);
    const char *path = kind < 0 ? NULL : path_of(r, "path");
    if (!path) return false;
    const char *value = json_string_value(json_object_get(r->line, "value"));
    bool writes = types[kind] == OP_CREATE || types[kind] == OP_SET_DATA;
    if (writes && (!value || !*value))
        return wrong(r, "a %s operation must have a 'value' that is not empty and is unique in the history", ops[kind]);
    if (!writes && json_object_get(r->line, "value"))
        return wrong(r, "a %s operation must not have a 'value'", ops[kind]);
    bool has_mode = json_object_get(r->line, "mode") != NULL;
    int mode = has_mode ? choice(r, "mode", modes, 4) : 0;
    if (mode < 0 || (has_mode && types[kind] != OP_CREATE)) return wrong(r, "only a create can have a 'mode'");
    history_op_add(h, (size_t)session, false, us);
    history_part_add(h, (size_t)op, types[kind], path, value)->mode = mode;
    return true;
}

/* Returns the error code with this name in the protocol, or 0 if there is none. */
static int32_t error_named(const char *name)
{
    enum { LEAST = -200 };
    for (int32_t e = -1; e >= LEAST; e--) {
        const char *known = zk_error_name(e);
        if (known && strcmp(known, name) == 0) return e;
    }
    return ZK_OK;
}

static bool is_made_from(const struct history_part *p, const char *made)
{
    size_t len = strlen(p->path);
    bool numbered = p->mode == MODE_PERSISTENT_SEQUENTIAL || p->mode == MODE_EPHEMERAL_SEQUENTIAL;
    if (!numbered) return strcmp(p->path, made) == 0;
    return strncmp(p->path, made, len) == 0 && strlen(made) == len + DIGITS &&
           strspn(made + len, "0123456789") == DIGITS;
}

/* Reads the fields that an acknowledged operation must have. */
static bool take_result(struct history_reader *r, struct history_part *p)
{
    bool shows = p->type != OP_DELETE && p->type != OP_SYNC;
    if (shows && !stat_of(r, &p->stat)) return false;
    p->has_stat = shows;
    if (p->type == OP_CREATE) {
        const char *made = json_object_get(r->line, "made") ? path_of(r, "made") : p->path;
        if (!made) return false;
        if (!is_made_from(p, made))
            return wrong(r, "the field 'made' (the path of the created znode) does not match the requested path %.200s",
                         p->path);
        p->made = xstrdup(made);
    }
    const char *value = json_string_value(json_object_get(r->line, "value"));
    if (p->type == OP_GET_DATA && !value) return wrong(r, "the answer to a successful get must have a 'value'");
    if (p->type == OP_GET_DATA) p->value = xstrdup(value);
    return true;
}

static bool take_answer(struct history_reader *r)
{
    static const char *const keys[] = {"answer", "result", "zxid", "made", "value", "stat", "us", NULL};
    struct client_history *h = r->h;
    int64_t op, zxid, us;
    if (!only(r, keys) || !number(r, "answer", 0, (int64_t)h->n_ops - 1, INT64_MIN, &op) ||
        !number(r, "zxid", 0, INT64_MAX, 0, &zxid) || !number(r, "us", 0, INT64_MAX, 0, &us))
        return false;
    if (h->ops[op].ended) return wrong(r, "operation %" PRId64 " has an answer already", op);
    const char *result = json_string_value(json_object_get(r->line, "result"));
    bool ok = result && strcmp(result, "ok") == 0, unknown = result && strcmp(result, "unknown") == 0;
    int32_t err = ok ? ZK_OK : unknown ? ZK_CONNECTION_LOSS : result ? error_named(result) : ZK_OK;
    if (!ok && !err) return wrong(r, "'result' must be ok, unknown, or an error of the protocol such as NONODE");
    if (ok && !take_result(r, h->ops[op].parts)) return false;
    history_answer(h, (size_t)op, ok ? HISTORY_OK : unknown ? HISTORY_UNKNOWN : HISTORY_FAILED, err, zxid, us);
    return true;
}

static bool take_fault(struct history_reader *r)
{
    static const char *const keys[] = {"fault", "deposes", "us", NULL};
    const char *text = json_string_value(json_object_get(r->line, "fault"));
    int64_t us;
    if (!only(r, keys) || !number(r, "us", 0, INT64_MAX, 0, &us)) return false;
    if (!text) return wrong(r, "'fault' must be a string with the fault and its target");
    history_fault_add(r->h, "fault", text, json_is_true(json_object_get(r->line, "deposes")), us);
    return true;
}

static bool take_tree(struct history_reader *r)
{
    static const char *const keys[] = {"tree", "path", "value", "stat", NULL};
    struct client_history *h = r->h;
    int64_t member;
    if (!only(r, keys) || !number(r, "tree", 0, MEMBER_MOST, INT64_MIN, &member)) return false;
    struct history_tree *t = h->n_trees ? &h->trees[h->n_trees - 1] : NULL;
    if (!t || t->member != member) {
        for (size_t i = 0; i < h->n_trees; i++)
            if (h->trees[i].member == member)
                return wrong(r, "the 'tree' lines of server %" PRId64 " must be consecutive", member);
        h->trees = xrealloc(h->trees, (h->n_trees + 1) * sizeof *h->trees);
        t = &h->trees[h->n_trees++];
        *t = (struct history_tree){.member = (int)member, .begun = history_tick(h)};
    }
    const json_t *value = json_object_get(r->line, "value");
    struct zk_stat stat;
    const char *path = path_of(r, "path");
    if (!path || !stat_of(r, &stat)) return false;
    if (!json_is_string(value) && !json_is_null(value)) return wrong(r, "'value' must be a string or null");
    history_znode_add(t, path, json_is_null(value) ? SLICE_NULL : slice_str(json_string_value(value)), &stat);
    return true;
}

static bool take_end(struct history_reader *r)
{
    static const char *const keys[] = {"end", NULL};
    r->ended = only(r, keys);
    return r->ended;
}

static bool take_line(struct history_reader *r)
{
    static const struct {
        const char *key;
        bool (*take)(struct history_reader *r);
    } kinds[] = {{"connected", take_connected}, {"ended", take_ended}, {"ask", take_ask}, {"answer", take_answer},
                 {"fault", take_fault},         {"tree", take_tree},   {"end", take_end}};
    if (r->ended) return wrong(r, "the line {\"end\": true} must be the last line");
    if (!r->begun) return take_header(r);
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (!json_object_get(r->line, kinds[i].key)) continue;
        bool late = r->h->n_trees && kinds[i].take != take_tree && kinds[i].take != take_end;
        return late ? wrong(r, "move this line before the first 'tree' line; only 'tree' and 'end' lines may follow a "
                               "'tree' line")
                    : kinds[i].take(r);
    }
    return wrong(r, "unknown kind of line; each line must have one of these fields: connected, ended, ask, answer, "
                    "fault, tree, end");
}

static bool read_line(struct history_reader *r, struct slice text)
{
    json_error_t error;
    json_t *line = json_loadb((const char *)text.p, (size_t)text.len, JSON_REJECT_DUPLICATES, &error);
    bool ok = json_is_object(line);
    r->line = line;
    ok = ok ? take_line(r) : wrong(r, "this line is not a JSON object: %.100s", line ? "another value" : error.text);
    json_decref(line);
    return ok;
}

/* Checks that no tree contains a path twice. Requires trees sorted by history_trees_end(). */
static bool check_trees(struct history_reader *r)
{
    for (size_t i = 0; i < r->h->n_trees; i++) {
        const struct history_tree *t = &r->h->trees[i];
        for (size_t k = 1; k < t->n; k++)
            if (strcmp(t->znodes[k - 1].path, t->znodes[k].path) == 0)
                return wrong(r, "the tree of server %d contains %.200s twice", t->member, t->znodes[k].path);
    }
    return true;
}

bool history_read(struct client_history *h, const char *file, char **why)
{
    struct history_reader r = {.h = h, .file = strcmp(file, "-") == 0 ? "standard input" : file, .why = why};
    struct bytes text = {0};
    *h = (struct client_history){0};
    *why = NULL;
    if (text_file_read(&text, file, why) != 0) return false;
    bool ok = bytes_waiting(&text) <= INT32_MAX;
    if (!ok) wrong(&r, "the file is larger than 2 GB; record a shorter history");
    struct slice rest = ok ? bytes_slice(&text) : SLICE_NULL, line;
    while (ok && text_line(&rest, &line)) {
        r.row++;
        if (line.len > 0) ok = read_line(&r, line);
    }
    if (ok && !r.ended) ok = wrong(&r, "the file ends without the line {\"end\": true}, so it is incomplete");
    if (ok) history_trees_end(h);
    ok = ok && check_trees(&r);
    bytes_free(&text);
    if (!ok) client_history_free(h);
    return ok;
}
