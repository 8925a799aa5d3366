/* Decodes client requests, and gives them names that are the same in each run of a test. */
#include "control/request_trace.h"

#include <assert.h>
#include <ctype.h>

#include "base/text/utf8.h"
#include "wire/client_records.h"
#include "wire/passwd.h"
#include "wire/proto.h"

RECORD_CODEC(traced_frame)

/* --- the operations of a request --- */

/* The operations in the words of the shell. Rows with the same word follow each other. */
static const struct operation {
    int32_t op;
    const char *word;
    bool path, writes;
} operations[] = {
    {OP_CREATE, "create", true, true},
    {OP_CREATE2, "create", true, true},
    {OP_CREATE_CONTAINER, "create", true, true},
    {OP_CREATE_TTL, "create", true, true},
    {OP_DELETE, "delete", true, true},
    {OP_DELETE_CONTAINER, "delete", true, true},
    {OP_SET_DATA, "set", true, true},
    {OP_SET_ACL, "setAcl", true, true},
    {OP_MULTI, "multi", false, true},
    {OP_RECONFIG, "reconfig", false, true},
    {OP_CLOSE_SESSION, "close", false, false},
    {OP_CHECK, "check", true, false},
    {OP_EXISTS, "exists", true, false},
    {OP_GET_DATA, "get", true, false},
    {OP_GET_CHILDREN, "list", true, false},
    {OP_GET_CHILDREN2, "list", true, false},
    {OP_GET_ACL, "getAcl", true, false},
    {OP_SYNC, "sync", true, false},
    {OP_MULTI_READ, "multiRead", false, false},
    {OP_CHECK_WATCHES, "checkWatches", true, false},
    {OP_REMOVE_WATCHES, "removeWatches", true, false},
    {OP_ADD_WATCH, "addWatch", true, false},
    {OP_GET_EPHEMERALS, "getEphemerals", true, false},
    {OP_GET_ALL_CHILDREN_NUMBER, "getAllChildrenNumber", true, false},
    {OP_WHO_AM_I, "whoAmI", false, false},
};

enum { OPERATIONS = sizeof operations / sizeof *operations };

/* Returns the first row with the word of this opcode, or NULL. */
static const struct operation *operation_find(int32_t type)
{
    const struct operation *o = operations;
    while (o < operations + OPERATIONS && o->op != type) o++;
    if (o == operations + OPERATIONS) return NULL;
    while (o > operations && strcmp(o[-1].word, o->word) == 0) o--;
    return o;
}

struct request_parts request_parts(struct slice frame)
{
    struct request_parts parts = {.body = cursor_slice(frame), .type = OP_ERROR};
    struct request_header h;
    if (request_header_get(&parts.body, &h) && h.xid >= 0) parts.type = h.type;
    return parts;
}

/* Reads the arguments behind the path. type: the opcode as it was sent. */
static void read_arguments(struct cursor *c, int32_t type, struct request_part *part)
{
    if (part->op == OP_CREATE || part->op == OP_SET_DATA) jute_get_buffer(c, &part->data);
    if (c->bad) part->data = SLICE_NULL;
    if (part->op == OP_CREATE) {
        struct vector acl;
        jute_get_acls(c, &acl);
        int32_t mode = cursor_i32(c);
        if (type == OP_CREATE_TTL) cursor_i64(c);
        part->is_ephemeral = mode == MODE_EPHEMERAL || mode == MODE_EPHEMERAL_SEQUENTIAL;
        part->is_sequential =
            mode == MODE_EPHEMERAL_SEQUENTIAL || mode == MODE_PERSISTENT_SEQUENTIAL || mode == MODE_TTL_SEQUENTIAL;
    } else if (part->op == OP_EXISTS || part->op == OP_GET_DATA || part->op == OP_GET_CHILDREN) {
        jute_get_boolean(c, &part->watches);
    } else if (part->op == OP_SET_DATA || part->op == OP_DELETE || part->op == OP_CHECK) {
        cursor_i32(c); /* the version */
    }
    part->watches |= part->op == OP_ADD_WATCH;
}

bool request_part_next(struct request_parts *parts, struct request_part *part)
{
    bool several = parts->type == OP_MULTI || parts->type == OP_MULTI_READ;
    struct multi_header next = {.type = parts->type};
    if (parts->ended || (several && (!multi_header_get(&parts->body, &next) || next.done))) return false;
    const struct operation *o = operation_find(next.type);
    parts->ended = true;
    if (!o || !o->path) return false;
    *part = (struct request_part){.op = o->op, .path = SLICE_NULL, .data = SLICE_NULL};
    jute_get_string(&parts->body, &part->path);
    if (parts->body.bad || part->path.len <= 0) return false;
    read_arguments(&parts->body, next.type, part);
    parts->ended = !several || parts->body.bad;
    return true;
}

int32_t request_op(struct slice frame)
{
    const struct operation *o = operation_find(request_parts(frame).type);
    return o ? o->op : OP_ERROR;
}

const char *request_op_word(int32_t op)
{
    const struct operation *o = operation_find(op);
    assert(o);
    return o->word;
}

int32_t request_op_at(size_t index)
{
    for (const struct operation *o = operations; o < operations + OPERATIONS; o++)
        if (operation_find(o->op) == o && index-- == 0) return o->op;
    return OP_ERROR;
}

bool request_op_writes(int32_t op)
{
    const struct operation *o = operation_find(op);
    return o && o->writes;
}

bool request_writes(struct slice frame)
{
    return request_op_writes(request_parts(frame).type);
}

bool request_waits(struct slice frame)
{
    int32_t op = request_op(frame);
    return request_writes(frame) || op == OP_SYNC || op == OP_CLOSE_SESSION;
}

/* Finds the operation that names a request. Returns false if it has none. */
static bool naming_part(struct slice frame, struct request_part *found)
{
    struct request_parts parts = request_parts(frame);
    if (!request_part_next(&parts, found)) return false;
    for (struct request_part next; found->op == OP_CHECK && request_part_next(&parts, &next);)
        if (next.op != OP_CHECK) *found = next;
    return true;
}

struct slice request_path(struct slice frame)
{
    struct request_part part;
    return naming_part(frame, &part) ? part.path : SLICE_NULL;
}

bool path_is_within(struct slice path, struct slice top)
{
    if (top.len <= 0 || path.len < top.len || memcmp(path.p, top.p, (size_t)top.len) != 0) return false;
    return path.len == top.len || top.len == 1 || path.p[top.len] == '/';
}

static struct slice without_last_slashes(struct slice path)
{
    while (path.len > 1 && path.p[path.len - 1] == '/') path.len--;
    return path;
}

bool path_is_selected(struct slice path, struct slice selection)
{
    struct slice top = selection;
    if (top.len > 1 && top.p[top.len - 2] == '/' && top.p[top.len - 1] == '*') top.len--;
    top = without_last_slashes(top);

    if (top.len == selection.len) return slice_equal(path, selection);
    return path.len > top.len && path_is_within(path, top);
}

bool path_is_in_subtree(struct slice path, struct slice selection)
{
    return path_is_within(path, without_last_slashes(selection)) || path_is_selected(path, selection);
}

bool request_has_path(struct slice frame, struct slice selection)
{
    struct request_part part;
    for (struct request_parts parts = request_parts(frame); request_part_next(&parts, &part);)
        if (path_is_selected(part.path, selection)) return true;
    return false;
}

bool connect_is_of_launcher(struct slice frame)
{
    static const uint8_t passwd[PASSWD_LEN] = PASSWD_OF_LAUNCHER;
    struct connect_request connect;
    struct cursor c = cursor_slice(frame);
    return connect_request_get(&c, &connect) && slice_equal(connect.passwd, slice_of(passwd, sizeof passwd));
}

bool request_has_succeeded(int32_t op, int32_t error)
{
    return error == ZK_OK || (error == ZK_NO_NODE && op == OP_EXISTS);
}

bool request_makes_stateful(int32_t op, struct slice frame)
{
    /* Decoding each request would double the cost. The flag for a watch and the mode of a create are its last byte. */
    if (frame.p[frame.len - 1] == 0 && op != OP_ADD_WATCH) return false;

    struct request_part part;
    for (struct request_parts parts = request_parts(frame); request_part_next(&parts, &part);)
        if ((part.is_ephemeral || part.watches) && !path_is_within(part.path, SLICE_OF("/zookeeper"))) return true;
    return false;
}

int32_t reply_error(struct slice frame, int32_t op)
{
    struct cursor c = cursor_slice(frame);
    struct reply_header h;
    if (!reply_header_get(&c, &h)) return 0;
    if (h.err != 0 || op != OP_MULTI) return h.err;

    for (struct multi_header m; multi_header_get(&c, &m) && !m.done && m.type == OP_ERROR;) {
        int32_t error = cursor_i32(&c);
        if (error != 0) return error;
    }
    return 0;
}

static bool event_read(struct slice frame, struct watcher_event *e)
{
    struct cursor c = cursor_slice(frame);
    struct reply_header h;
    return reply_header_get(&c, &h) && h.xid == XID_NOTIFICATION && watcher_event_get(&c, e);
}

struct slice event_path(struct slice frame)
{
    struct watcher_event e;
    return event_read(frame, &e) ? e.path : SLICE_NULL;
}

/* --- patterns of paths --- */

enum {
    UUID_SIZE = 36,
    SEQUENCE_DIGITS = 10, /* "%010d" of ZooKeeper */
    ID_DIGITS = 12        /* the shortest hexadecimal number that counts as an id; session ids have 15 or 16 digits */
};

static bool is_uuid(const uint8_t *p, size_t len)
{
    if (len < UUID_SIZE) return false;
    for (size_t i = 0; i < UUID_SIZE; i++) {
        bool dash = i == 8 || i == 13 || i == 18 || i == 23;
        if (dash ? p[i] != '-' : !isxdigit(p[i])) return false;
    }
    return true;
}

/* Returns the size of the number or id at p that is replaced by *with, or 0. */
static size_t variable_part(const uint8_t *p, size_t len, char *with)
{
    size_t digits = 0, hex = 0;
    bool mixed = false;
    *with = '*';
    if (is_uuid(p, len)) return UUID_SIZE;
    while (digits < len && isdigit(p[digits])) digits++;
    while (hex < len && isxdigit(p[hex])) mixed |= isdigit(p[hex++]) != 0;
    if (digits == SEQUENCE_DIGITS && hex < ID_DIGITS) {
        *with = '#';
        return digits;
    }
    return hex >= ID_DIGITS && mixed ? hex : 0;
}

static void put_without_ids(struct bytes *b, struct slice path)
{
    size_t len = path.len > 0 ? (size_t)path.len : 0;
    for (size_t i = 0; i < len;) {
        const uint8_t *p = path.p + i;
        char with;
        bool inside = i > 0 && isxdigit(p[-1]) && isxdigit(*p); /* replace only whole numbers */
        size_t part = inside ? 0 : variable_part(p, len - i, &with);
        size_t printable = part ? 0 : utf8_printable(p, len - i);
        if (part)
            bytes_u8(b, (uint8_t)with);
        else if (printable)
            bytes_put(b, p, printable);
        else
            bytes_u8(b, '?');
        i += part ? part : printable ? printable : 1;
    }
}

/* isalnum() depends on the locale, which can differ between the launcher and the server. */
static bool is_in_word(uint8_t c)
{
    return c < 0x80 && isalnum(c);
}

void path_words_put(struct bytes *b, struct slice path)
{
    size_t len = path.len > 0 ? (size_t)path.len : 0;
    for (size_t at = 0; at < len;) {
        /* A group of a UUID can consist of letters. */
        bool varies = is_uuid(path.p + at, len - at);
        size_t end = varies ? at + UUID_SIZE : at;
        for (; end < len && is_in_word(path.p[end]); end++) varies |= isdigit(path.p[end]) != 0;
        if (end == at) end++;

        if (varies)
            bytes_u8(b, '*');
        else
            bytes_put(b, path.p + at, end - at);
        at = end;
    }
}

bool wildcard_matches(struct slice pattern, struct slice text)
{
    int32_t p = 0, t = 0, star = -1, resume = 0;
    while (t < text.len) {
        if (p < pattern.len && pattern.p[p] == '*') {
            star = p++;
            resume = t;
        } else if (p < pattern.len && pattern.p[p] == text.p[t]) {
            p++;
            t++;
        } else if (star >= 0) {
            p = star + 1;
            t = ++resume;
        } else {
            return false;
        }
    }
    while (p < pattern.len && pattern.p[p] == '*') p++;
    return p >= pattern.len;
}

struct slice slice_take_line(struct slice *text)
{
    struct slice all = *text;
    const uint8_t *end = all.len > 0 ? memchr(all.p, '\n', (size_t)all.len) : NULL;
    *text = end ? slice_of(end + 1, (size_t)(all.p + all.len - end - 1)) : SLICE_OF("");
    return end ? slice_of(all.p, (size_t)(end - all.p)) : all;
}

/* Returns the start of a path with as many components as the alias; null if the path has fewer. The slashes of both
 * then correspond, so no '*' of the alias can match one. */
static struct slice leading_components(struct slice path, struct slice alias)
{
    int32_t slashes = 0, len = 0;
    for (int32_t i = 0; i < alias.len; i++) slashes += alias.p[i] == '/';
    while (len < path.len && (path.p[len] != '/' || slashes-- > 0)) len++;
    return slashes > 0 ? SLICE_NULL : slice_of(path.p, (size_t)len);
}

static void put_pattern(struct bytes *b, struct slice path, bool numbered, struct slice aliases)
{
    size_t at = bytes_waiting(b);
    put_without_ids(b, path);
    if (numbered) bytes_u8(b, '#');
    while (aliases.len > 0 && bytes_waiting(b) > at) {
        struct slice alias = slice_take_line(&aliases), own = slice_of(b->data + b->head + at, bytes_waiting(b) - at);
        struct slice start = leading_components(own, alias);
        if (start.len <= 0 || !wildcard_matches(alias, start)) continue;
        struct bytes rest = {0};
        bytes_put(&rest, own.p + start.len, (size_t)(own.len - start.len));
        b->len = b->head + at;
        bytes_put(b, alias.p, (size_t)alias.len);
        bytes_put(b, rest.data, rest.len);
        bytes_free(&rest);
        return;
    }
}

void path_pattern_put(struct bytes *b, struct slice path, struct slice aliases)
{
    put_pattern(b, path, false, aliases);
}

void part_pattern_put(struct bytes *b, const struct request_part *part, struct slice aliases)
{
    put_pattern(b, part->path, part->is_sequential, aliases);
}

/* --- names --- */

bool request_name_put(struct bytes *b, struct slice frame, struct slice aliases)
{
    struct request_part part;
    int32_t op = request_op(frame);
    if (op == OP_ERROR) return false;
    bytes_printf(b, "%s", request_op_word(op));
    if (!naming_part(frame, &part)) return true;
    bytes_u8(b, ' ');
    part_pattern_put(b, &part, aliases);
    return true;
}

bool request_kind_put(struct bytes *b, struct slice frame)
{
    int32_t op = request_op(frame);
    if (op == OP_ERROR) return false;

    struct slice path = request_path(frame);
    bytes_printf(b, "%s%s", request_op_word(op), path.len > 0 ? " " : "");
    path_words_put(b, path);
    return true;
}

bool event_name_put(struct bytes *b, struct slice frame, struct slice aliases)
{
    static const char *const names[] = {[EVENT_CREATED] = "created",
                                        [EVENT_DELETED] = "deleted",
                                        [EVENT_DATA_CHANGED] = "changed",
                                        [EVENT_CHILDREN_CHANGED] = "children"};
    struct watcher_event e;
    if (!event_read(frame, &e) || e.type < EVENT_CREATED || e.type > EVENT_CHILDREN_CHANGED) return false;
    bytes_printf(b, "%s ", names[e.type]);
    path_pattern_put(b, e.path, aliases);
    return true;
}

struct request_place request_name_parse(struct slice name)
{
    const uint8_t *blank = name.len > 0 ? memchr(name.p, ' ', (size_t)name.len) : NULL;
    struct slice word = blank ? slice_of(name.p, (size_t)(blank - name.p)) : name;
    struct request_place place = {OP_ERROR,
                                  blank ? slice_of(blank + 1, (size_t)(name.len - word.len - 1)) : SLICE_OF("")};
    for (size_t i = OPERATIONS; i-- > 0;)
        if (slice_equal(word, slice_str(operations[i].word))) place.op = operations[i].op;
    return place;
}

bool pattern_is_parent(struct slice parent, struct slice child)
{
    int32_t len = child.len - 1;
    while (len > 0 && child.p[len] != '/') len--;
    return child.len > 1 && slice_equal(parent, slice_of(child.p, len > 0 ? (size_t)len : 1));
}

bool place_changes(struct request_place write, struct request_place read)
{
    bool lists = read.op == OP_GET_CHILDREN, changes_children = write.op == OP_CREATE || write.op == OP_DELETE;
    if (write.op == OP_CHECK || (!lists && read.op != OP_GET_DATA && read.op != OP_EXISTS)) return false;
    if (slice_equal(write.pattern, read.pattern)) return !lists || changes_children;
    return lists && changes_children && pattern_is_parent(read.pattern, write.pattern);
}
