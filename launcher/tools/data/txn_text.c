/* Converts transactions to text and JSON. */
#include "launcher/tools/data/txn_text.h"

#include <inttypes.h>

#include "control/request_trace.h"
#include "launcher/protocol/fields.h"
#include "launcher/znodes/txn_parts.h"
#include "launcher/znodes/znode_text.h"
#include "wire/proto.h"

/* --- selection --- */

static bool touches(const struct txn_part *w, struct slice path)
{
    struct txn_part part;
    if (path_is_in_subtree(w->path, path)) return true;
    struct cursor at = vector_elements(w->ops);
    for (int32_t i = 0; i < w->ops.count && txn_part_next(&at, &part); i++)
        if (path_is_in_subtree(part.path, path)) return true;
    at = vector_elements(w->paths);
    for (int32_t i = 0; i < w->paths.count; i++) {
        struct slice gone;
        jute_get_string(&at, &gone);
        if (path_is_in_subtree(gone, path)) return true;
    }
    return false;
}

/* --- text and JSON --- */

static void what_put(struct bytes *b, const struct txn_part *w)
{
    bytes_printf(b, "%s", opcode_name(w->type));
    if (!slice_is_null(w->path)) {
        bytes_u8(b, ' ');
        stored_text_put(b, w->path);
    }
    switch (w->type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        bytes_u8(b, ' ');
        value_put(b, w->data, VALUE_SHOWN);
        if (w->ephemeral) bytes_printf(b, " ephemeral");
        if (w->ttl) bytes_printf(b, " for %" PRId64 " ms", w->ttl);
        break;
    case OP_SET_DATA:
    case OP_RECONFIG:
        bytes_u8(b, ' ');
        value_put(b, w->data, VALUE_SHOWN);
        bytes_printf(b, " version %d", w->version);
        break;
    case OP_SET_ACL:
        bytes_u8(b, ' ');
        stored_acl_put(b, w->acl);
        break;
    case OP_CHECK: bytes_printf(b, " version %d", w->version); break;
    case OP_CREATE_SESSION: bytes_printf(b, " timeout %d ms", w->version); break;
    case OP_ERROR: bytes_printf(b, " %s", w->version ? zk_error_name(w->version) : "none, no change"); break;
    case OP_CLOSE_SESSION: {
        struct cursor at = vector_elements(w->paths);
        for (int32_t i = 0; i < w->paths.count; i++) {
            struct slice gone;
            jute_get_string(&at, &gone);
            bytes_printf(b, i ? ", " : " deletes ");
            stored_text_put(b, gone);
        }
        break;
    }
    case OP_MULTI: bytes_printf(b, " of %d", w->ops.count); break;
    default: break;
    }
}

/* A transaction, or an operation of a multi, in the output of `log --json`. */
struct txn_object {
    json_t *path, *acl;
    bool ephemeral;
    int64_t ttl, version, timeout, error;
    json_t *paths;
    struct hex zxid;
    int64_t epoch, time;
    struct hex session;
    int64_t cxid;
    const char *type;
    json_t *ops;
};

static void what_json(json_t *o, const struct txn_part *w)
{
    if (!slice_is_null(w->path)) FIELD_SET(o, txn_object, path, text_json(w->path));
    switch (w->type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL:
        data_json(o, w->data);
        FIELD_SET(o, txn_object, acl, acl_json(w->acl));
        if (w->type == OP_CREATE || w->type == OP_CREATE2) FIELD_SET(o, txn_object, ephemeral, w->ephemeral);
        if (w->type == OP_CREATE_TTL) FIELD_SET(o, txn_object, ttl, w->ttl);
        break;
    case OP_SET_DATA:
    case OP_RECONFIG:
        data_json(o, w->data);
        FIELD_SET(o, txn_object, version, w->version);
        break;
    case OP_SET_ACL:
        FIELD_SET(o, txn_object, acl, acl_json(w->acl));
        FIELD_SET(o, txn_object, version, w->version);
        break;
    case OP_CHECK: FIELD_SET(o, txn_object, version, w->version); break;
    case OP_CREATE_SESSION: FIELD_SET(o, txn_object, timeout, w->version); break;
    case OP_ERROR: FIELD_SET(o, txn_object, error, w->version); break;
    case OP_CLOSE_SESSION: {
        json_t *paths = json_array();
        struct cursor at = vector_elements(w->paths);
        for (int32_t i = 0; i < w->paths.count; i++) {
            struct slice gone;
            jute_get_string(&at, &gone);
            json_array_append_new(paths, text_json(gone));
        }
        FIELD_SET(o, txn_object, paths, paths);
        break;
    }
    default: break;
    }
}

/* --- public functions --- */

bool txn_matches(const struct txn_filter *f, struct slice txn)
{
    struct cursor c = cursor_slice(txn);
    struct txn_header h;
    struct txn_part w;
    if (!txn_header_get(&c, &h) || (f->session && h.session != f->session)) return false;
    if (!f->path) return true;
    return txn_part_get(&c, h.type, &w) && touches(&w, slice_str(f->path));
}

void txn_put_operation(struct bytes *b, struct slice txn, int column)
{
    struct cursor c = cursor_slice(txn);
    struct txn_header h;
    struct txn_part w, part;
    if (!txn_header_get(&c, &h)) {
        bytes_printf(b, "%d bytes that are not a valid transaction\n", (int)txn.len);
        return;
    }
    if (!txn_part_get(&c, h.type, &w)) {
        bytes_printf(b, "%s (%d), %d bytes\n", opcode_name(h.type), h.type, (int)txn.len);
        return;
    }
    what_put(b, &w);
    bytes_u8(b, '\n');
    if (h.type != OP_MULTI) return;
    struct cursor at = vector_elements(w.ops);
    for (int32_t i = 0; i < w.ops.count && txn_part_next(&at, &part); i++) {
        bytes_printf(b, "%*s", column + 4, "");
        what_put(b, &part);
        bytes_u8(b, '\n');
    }
}

void txn_put(struct bytes *b, struct slice txn)
{
    struct cursor c = cursor_slice(txn);
    struct txn_header h;
    if (txn_header_get(&c, &h)) {
        bytes_printf(b, "0x%" PRIx64 "  ", (uint64_t)h.zxid);
        time_put(b, h.time);
        bytes_printf(b, "  0x%" PRIx64 "  ", (uint64_t)h.session);
    }
    txn_put_operation(b, txn, 0);
}

json_t *txn_json(struct slice txn)
{
    struct cursor c = cursor_slice(txn);
    struct txn_header h;
    struct txn_part w, part;
    json_t *o = json_object();
    if (!txn_header_get(&c, &h)) return o;
    FIELD_SET(o, txn_object, zxid, h.zxid);
    FIELD_SET(o, txn_object, epoch, zxid_epoch(h.zxid));
    FIELD_SET(o, txn_object, time, h.time);
    FIELD_SET(o, txn_object, session, h.session);
    FIELD_SET(o, txn_object, cxid, h.cxid);
    FIELD_SET(o, txn_object, type, opcode_name(h.type));
    if (!txn_part_get(&c, h.type, &w)) return o;
    what_json(o, &w);
    if (h.type != OP_MULTI) return o;
    json_t *ops = json_array();
    struct cursor at = vector_elements(w.ops);
    for (int32_t i = 0; i < w.ops.count && txn_part_next(&at, &part); i++) {
        json_t *one = OBJECT(txn_object, (type, opcode_name(part.type)));
        what_json(one, &part);
        json_array_append_new(ops, one);
    }
    FIELD_SET(o, txn_object, ops, ops);
    return o;
}
