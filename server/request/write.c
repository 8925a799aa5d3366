/* Writes on their way to the leader. A learner checks them before it forwards them, because Apache's leader trusts its
 * learners, and servers exit if they cannot decode or apply a transaction. Source: FollowerRequestProcessor.java,
 * PrepRequestProcessor.java (3.8.0); docs/apache/client.md 11. */
#include "request/core_private.h"

/* --- multis --- */

/* Returns the transaction type of a create in a multi. It depends on the flags, not on the opcode, except for
 * containers. create2 becomes create, which servers of 3.8.0 can apply. TTL flags also require the opcode createTTL,
 * which has the time to live. Invalid flags make the whole multi fail; with createTTL, only that operation fails.
 * Source: Op.java, CreateMode.java, MultiOperationRecord.java (3.9.6). */
static int32_t create_in_multi(int32_t opcode, int32_t flags)
{
    if (flags < MODE_PERSISTENT || flags > MODE_TTL_SEQUENTIAL) return opcode == OP_CREATE_TTL ? opcode : OP_ERROR;
    bool mortal = flags == MODE_TTL || flags == MODE_TTL_SEQUENTIAL;
    if (mortal) return opcode == OP_CREATE_TTL ? OP_CREATE_TTL : OP_ERROR;
    if (opcode == OP_CREATE_CONTAINER) return OP_CREATE_CONTAINER;
    return flags == MODE_CONTAINER ? OP_CREATE_CONTAINER : OP_CREATE;
}

bool multi_skip_write(int32_t *type, struct cursor *body, struct slice *path)
{
    struct create_request create;
    struct create_ttl_request create_ttl;
    struct delete_request delete;
    struct set_data_request set;
    struct check_request check;
    *path = SLICE_NULL;
    switch (*type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
        if (!create_request_get(body, &create)) return false;
        *type = create_in_multi(*type, create.flags);
        *path = create.path;
        return true;
    case OP_CREATE_TTL:
        if (!create_ttl_request_get(body, &create_ttl)) return false;
        *type = create_in_multi(*type, create_ttl.flags);
        *path = create_ttl.path;
        return true;
    case OP_DELETE:
        if (!delete_request_get(body, &delete)) return false;
        *path = delete.path;
        return true;
    case OP_SET_DATA:
        if (!set_data_request_get(body, &set)) return false;
        *path = set.path;
        return true;
    case OP_CHECK:
        if (!check_request_get(body, &check)) return false;
        *path = check.path;
        return true;
    default: return false;
    }
}

bool multi_lacks_acl(struct cursor body)
{
    struct slice path;
    for (struct multi_header h; multi_header_get(&body, &h) && !h.done;) {
        struct cursor op = body;
        struct create_request create;
        int32_t type = h.type;
        if (!multi_skip_write(&type, &body, &path)) return false;
        bool creates =
            h.type == OP_CREATE || h.type == OP_CREATE2 || h.type == OP_CREATE_CONTAINER || h.type == OP_CREATE_TTL;
        if (creates && create_request_get(&op, &create) && create.acl.count < 0) return true;
    }
    return false;
}

bool multi_asks_stat(struct cursor body)
{
    struct slice path;
    for (struct multi_header h; multi_header_get(&body, &h) && !h.done;) {
        if (h.type == OP_CREATE2) return true;
        if (!multi_skip_write(&h.type, &body, &path)) return false;
    }
    return false;
}

static bool multi_holds(struct cursor body, bool with_any_flags)
{
    struct multi_header h;
    while (multi_header_get(&body, &h)) {
        struct slice path;
        if (h.done) return true;
        if (!multi_skip_write(&h.type, &body, &path) || slice_is_null(path)) return false;
        if (h.type == OP_ERROR && !with_any_flags) return false;
    }
    return false;
}

bool multi_is_valid(struct cursor body)
{
    return multi_holds(body, false);
}

/* Accepts invalid flags, because the leader rejects them, which costs a zxid. */
static bool multi_is_readable(struct cursor body)
{
    return multi_holds(body, true);
}

/* --- all writes --- */

/* Without TTL flags and a time to live, Apache's leader would create a transaction that makes every server exit. */
static int32_t create_ttl_fault(struct cursor body)
{
    struct create_ttl_request req;
    if (!create_ttl_request_get(&body, &req)) return ZK_MARSHALLING_ERROR;
    bool plain = req.flags >= MODE_PERSISTENT && req.flags <= MODE_CONTAINER;
    return plain && req.ttl < 0 ? ZK_BAD_ARGUMENTS : 0;
}

/* The fields are: joining servers, leaving servers, new members, and the version of the current configuration. */
static bool reconfig_is_valid(struct cursor body)
{
    struct slice text;
    for (int i = 0; i < 3; i++) jute_get_string(&body, &text);
    cursor_i64(&body);
    return !body.bad;
}

int32_t write_fault(const struct core *c, int32_t type, struct slice body)
{
    bool leads = zab_leading(c->zab);
    struct cursor at = cursor_slice(body);
    struct slice path;
    bool sound = true;
    switch (type) {
    case OP_CREATE:
    case OP_CREATE2:
    case OP_CREATE_CONTAINER:
    case OP_DELETE:
    case OP_SET_DATA: sound = multi_skip_write(&type, &at, &path); break;
    case OP_CREATE_TTL:
        if (!leads) return create_ttl_fault(at);
        sound = create_ttl_request_get(&at, &(struct create_ttl_request){0});
        break;
    case OP_SET_ACL: sound = set_acl_request_get(&at, &(struct set_acl_request){0}); break;
    /* The leader uses a zxid for a malformed multi. */
    case OP_MULTI: sound = !multi_lacks_acl(at) && (leads || multi_is_readable(at)); break;
    case OP_RECONFIG: sound = reconfig_is_valid(at); break;
    case OP_CREATE_SESSION: sound = leads || create_session_txn_get(&at, &(struct create_session_txn){0}); break;
    default: break;
    }
    return sound ? 0 : ZK_MARSHALLING_ERROR;
}

void write_submit(struct core *c, int64_t session, int32_t cxid, int32_t type, struct slice body, struct vector ids)
{
    struct session *local = tracker_find(&c->locals, session);
    if (local) local->writes++;
    if (zab_leading(c->zab))
        prep_submit(c, session, cxid, type, body, ids, OWNER_SELF);
    else
        learner_forward(c, session, cxid, type, body, ids);
}
