/* Converts znodes, values and ACLs to text and JSON. */
#include "launcher/znodes/znode_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text/base64.h"
#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "wire/acl_text.h"

/* --- JSON --- */

json_t *text_json(struct slice text)
{
    struct bytes b = {0};
    utf8_put_valid(&b, text.p, text.len > 0 ? (size_t)text.len : 0);
    json_t *v = json_stringn(b.len ? (const char *)b.data : "", b.len);
    bytes_free(&b);
    return v;
}

bool text_is_utf8(struct slice text)
{
    return text.len <= 0 || !utf8_find_invalid(text.p, (size_t)text.len);
}

void data_json(json_t *object, struct slice data)
{
    if (slice_is_null(data)) {
        FIELD_SET(object, znode_object, data, json_null());
    } else if (text_is_utf8(data)) {
        FIELD_SET(object, znode_object, data, text_json(data));
    } else {
        struct bytes b = {0};
        base64_put(&b, data);
        FIELD_SET(object, znode_object, base64, json_stringn((const char *)b.data, b.len));
        bytes_free(&b);
    }
}

json_t *acl_json(struct vector acl)
{
    json_t *list = json_array();
    struct cursor at = vector_elements(acl);
    struct bytes b = {0};
    for (int32_t i = 0; i < acl.count; i++) {
        struct acl_entry e;
        jute_get_acl_entry(&at, &e);
        bytes_clear(&b);
        acl_entry_put(&b, &e);
        json_array_append_new(list, text_json(bytes_slice(&b)));
    }
    bytes_free(&b);
    return list;
}

/* Returns "persistent", "ephemeral", "container" or "ttl". */
static const char *znode_kind(const struct znode *n)
{
    if (znode_owner(n) == 0) return "persistent";
    if (znode_owner(n) == OWNER_CONTAINER) return "container";
    return znode_is_ephemeral(n) ? "ephemeral" : "ttl";
}

json_t *znode_json(const struct tree *t, const struct znode *n)
{
    struct bytes path = {0};
    struct zk_stat s;
    znode_path(n, &path);
    json_t *o = json_object();
    FIELD_SET(o, znode_object, path, text_json(bytes_slice(&path)));
    data_json(o, znode_data(n));
    FIELD_SET(o, znode_object, acl, acl_json(znode_acl(t, n)));
    FIELD_SET(o, znode_object, kind, znode_kind(n));
    if (znode_ttl(n)) FIELD_SET(o, znode_object, ttl, znode_ttl(n));
    if (znode_is_ephemeral(n)) FIELD_SET(o, znode_object, owner, znode_owner(n));
    znode_stat(n, &s);
    FIELD_SET(o, znode_object, stat,
              OBJECT(znode_stat_object, (czxid, s.czxid), (mzxid, s.mzxid), (pzxid, s.pzxid), (ctime, s.ctime),
                     (mtime, s.mtime), (version, s.version), (cversion, s.cversion), (aversion, s.aversion),
                     (children, s.num_children)));
    bytes_free(&path);
    return o;
}

/* --- traversal --- */

/* A level of the path from the top to the current znode. The traversal uses a list of levels instead of recursion,
 * because the depth of a tree is not limited. */
struct tree_level {
    const struct znode **children;
    size_t n, at;
};

static int by_name(const void *pa, const void *pb)
{
    const struct znode *a = *(const struct znode *const *)pa, *b = *(const struct znode *const *)pb;
    size_t least = a->name_len < b->name_len ? a->name_len : b->name_len;
    int c = memcmp(a->name, b->name, least);
    return c ? c : a->name_len < b->name_len ? -1 : a->name_len > b->name_len;
}

static struct tree_level level_of(const struct znode *n)
{
    struct tree_level l = {0};
    l.children = xmalloc((size_t)(znode_child_count(n) + 1) * sizeof *l.children);
    for (const struct znode *c = znode_first_child(n); c; c = c->sibling_next) l.children[l.n++] = c;
    if (l.n > 1) qsort(l.children, l.n, sizeof *l.children, by_name);
    return l;
}

void znode_walk(const struct znode *n, void (*fn)(void *arg, const struct znode *n, int depth), void *arg)
{
    struct tree_level *way = NULL;
    size_t depth = 0, room = 0;
    for (const struct znode *at = n; at;) {
        fn(arg, at, (int)depth);
        if (depth == room) way = xrealloc(way, (room = room ? 2 * room : 16) * sizeof *way);
        way[depth++] = level_of(at);
        at = NULL;
        while (depth > 0 && !at) {
            struct tree_level *l = &way[depth - 1];
            if (l->at < l->n) {
                at = l->children[l->at++];
            } else {
                free(l->children);
                depth--;
            }
        }
    }
    free(way);
}

/* --- lines of text --- */

void stored_text_put(struct bytes *b, struct slice text)
{
    if (text.len > 0) line_put(b, text.p, (size_t)text.len);
}

void stored_acl_put(struct bytes *b, struct vector acl)
{
    struct bytes text = {0};
    acl_text_put(&text, acl);
    stored_text_put(b, bytes_slice(&text));
    bytes_free(&text);
}

/* Tabs and backslashes are escaped as well, so that two different values never look equal. */
static void put_escaped(struct bytes *b, struct slice text)
{
    int32_t from = 0;
    for (int32_t i = 0; i < text.len; i++) {
        if (text.p[i] != '\t' && text.p[i] != '\\') continue;
        line_put(b, text.p + from, (size_t)(i - from));
        bytes_printf(b, text.p[i] == '\t' ? "\\t" : "\\\\");
        from = i + 1;
    }
    if (from < text.len) line_put(b, text.p + from, (size_t)(text.len - from));
}

void value_put(struct bytes *b, struct slice value, size_t most)
{
    enum { HEX_SHOWN = 16 };
    if (slice_is_null(value)) {
        bytes_printf(b, "null");
        return;
    }
    size_t len = (size_t)value.len, shown = 0;
    if (text_is_utf8(value)) {
        if (len <= most) most = len;
        /* Does not cut within a character. */
        for (size_t n; shown < most && (n = utf8_sequence(value.p + shown, len - shown)) > 0 && shown + n <= most;)
            shown += n;
        bytes_u8(b, '\'');
        put_escaped(b, slice_of(value.p, shown));
        bytes_u8(b, '\'');
    } else {
        shown = len < HEX_SHOWN ? len : HEX_SHOWN;
        for (size_t i = 0; i < shown; i++) bytes_printf(b, "%s%02x", i ? "" : "0x", value.p[i]);
    }
    if (shown < len) bytes_printf(b, "... (%zu bytes)", len);
}

void time_put(struct bytes *b, int64_t ms)
{
    time_t s = (time_t)(ms / 1000);
    struct tm tm;
    char text[48];
    if (ms < 0 || !gmtime_r(&s, &tm) || !strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &tm)) {
        bytes_printf(b, "%" PRId64, ms);
        return;
    }
    bytes_printf(b, "%s.%03dZ", text, (int)(ms % 1000));
}

int64_t znode_ttl(const struct znode *n)
{
    bool ttl = znode_owner(n) != 0 && znode_owner(n) != OWNER_CONTAINER && !znode_is_ephemeral(n);
    return ttl ? znode_owner(n) & TTL_MAX : 0;
}
