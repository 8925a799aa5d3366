/* Decodes the parts of transactions. */
#include "launcher/znodes/txn_parts.h"

#include "wire/proto.h"

static void get_create(struct cursor *c, struct txn_part *w)
{
    jute_get_string(c, &w->path);
    jute_get_string(c, &w->data);
    jute_get_acls(c, &w->acl);
    if (w->type == OP_CREATE || w->type == OP_CREATE2) jute_get_boolean(c, &w->ephemeral);
    w->parent_cversion = cursor_left(c) > 0 ? cursor_i32(c) : -1;
    if (w->type == OP_CREATE_TTL) w->ttl = cursor_i64(c);
}

bool txn_part_get(struct cursor *c, int32_t type, struct txn_part *w)
{
    *w = (struct txn_part){.type = type, .path = SLICE_NULL, .data = SLICE_NULL, .acl = VECTOR_NULL, .version = -1};
    w->paths = w->ops = VECTOR_EMPTY;
    switch (type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_CREATE_TTL: get_create(c, w); break;
    case OP_DELETE:
    case OP_DELETE_CONTAINER: jute_get_string(c, &w->path); break;
    case OP_SET_DATA:
    case OP_RECONFIG:
        jute_get_string(c, &w->path);
        jute_get_string(c, &w->data);
        w->version = cursor_i32(c);
        break;
    case OP_SET_ACL:
        jute_get_string(c, &w->path);
        jute_get_acls(c, &w->acl);
        w->version = cursor_i32(c);
        break;
    case OP_CHECK:
        jute_get_string(c, &w->path);
        w->version = cursor_i32(c);
        break;
    case OP_CREATE_SESSION:
    case OP_ERROR: w->version = cursor_i32(c); break;
    case OP_CLOSE_SESSION:
        if (cursor_left(c) > 0) jute_get_strings(c, &w->paths);
        break;
    case OP_MULTI: jute_get_txns(c, &w->ops); break;
    default: return false;
    }
    return !c->bad;
}

bool txn_part_next(struct cursor *at, struct txn_part *w)
{
    struct slice body;
    int32_t type = cursor_i32(at);
    jute_get_string(at, &body);
    struct cursor c = cursor_slice(body);
    return !at->bad && txn_part_get(&c, type, w);
}

struct slice txn_without_digest(struct slice record)
{
    struct cursor at = cursor_slice(record);
    struct txn_header header;
    struct txn_part body;
    if (!txn_header_get(&at, &header) || !txn_part_get(&at, header.type, &body)) return record;
    return slice_of(record.p, (size_t)record.len - cursor_left(&at));
}
