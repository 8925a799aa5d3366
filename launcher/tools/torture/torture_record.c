/* Records in the history what a client of a torture run has received. */
#include "launcher/tools/torture/torture_record.h"

#include <inttypes.h>

#include "base/xalloc.h"
#include "os/clock.h"
#include "wire/client_records.h"

/* --- connections --- */

void load_record_connect(struct client_history *h, size_t session, const struct zk *zk, int server, int64_t sent_us)
{
    struct history_session *s = &h->sessions[session];
    bool is_new = s->n_connected == 0;
    if (is_new) {
        s->timeout_us = zk_timeout(zk) * INT64_C(1000);
        s->is_local = true; /* until it owns an ephemeral znode */
    }

    if (!is_new && s->id != zk_session_id(zk))
        history_complain(h, session, "zoo%d changed the id of the session 0x%" PRIx64, server, (uint64_t)s->id);
    if (h->limits.timeout_us && h->limits.timeout_us != zk_timeout(zk) * INT64_C(1000))
        history_complain(h, session, "zoo%d granted a session timeout of %d ms, expected %" PRId64 " ms", server,
                         zk_timeout(zk), h->limits.timeout_us / 1000);

    history_session_connected(h, session, zk_session_id(zk));
    enum contact_kind kind = is_new ? CONTACT_NEW_SESSION : CONTACT_RECONNECT;
    history_contact_add(h, (struct history_contact){session, server, kind, true, sent_us, clock_us()});
}

void load_record_problem(struct client_history *h, size_t session, const struct zk *zk)
{
    enum zk_problem_kind kind = zk_problem_kind(zk);
    if (h->sessions[session].complaint || (kind != ZK_PROBLEM_PROTOCOL && kind != ZK_PROBLEM_ORDER)) return;
    history_complain(h, session, "%s", zk_problem(zk));
    h->sessions[session].is_misordered = kind == ZK_PROBLEM_ORDER;
}

/* --- replies and events --- */

static void take_stat(struct history_part *part, const struct zk_reply *r)
{
    part->has_stat = true;
    part->stat = r->stat;
}

static void take_names(struct history_part *part, struct vector names)
{
    if (names.count <= 0) return;
    struct cursor at = vector_elements(names);
    part->names = xcalloc((size_t)names.count, sizeof *part->names);
    for (int32_t i = 0; i < names.count; i++) {
        struct slice name;
        jute_get_string(&at, &name);
        part->names[part->n_names++] = xasprintf("%.*s", SLICE_ARG(name));
    }
}

static void take_part(struct history_part *part, const struct zk_reply *r)
{
    if (part->type == OP_CREATE || part->type == OP_SYNC) part->made = xasprintf("%.*s", SLICE_ARG(r->path));
    bool stat = part->type == OP_SET_DATA || part->type == OP_GET_DATA || part->type == OP_EXISTS ||
                part->type == OP_GET_CHILDREN2 || r->op == OP_CREATE2;
    if (stat) take_stat(part, r);
    if (part->type == OP_GET_DATA && r->data.len >= 0) part->value = xasprintf("%.*s", SLICE_ARG(r->data));
    if (part->type == OP_GET_CHILDREN2) take_names(part, r->names);
}

/* Stores the results of a multi. Returns the first error of its parts, or 0 if all were executed. */
static int32_t take_multi(struct client_history *h, struct history_op *op, const struct zk_reply *r)
{
    struct cursor at = zk_multi_results(r);
    struct zk_reply result;
    size_t n = 0, errors = 0, executed = 0;
    int32_t err = ZK_OK;

    for (; zk_multi_next(&at, &result); n++) {
        if (n >= op->n_parts) continue;
        struct history_part *part = &op->parts[n];
        part->err = result.err;
        if (err == ZK_OK) err = result.err;
        errors += result.op == OP_ERROR;
        if (part->type != (result.op == OP_CREATE2 ? OP_CREATE : result.op)) continue;
        executed++;
        take_part(part, &result);
    }

    bool is_complete = result.err == ZK_OK && n == op->n_parts;
    if (!is_complete || (err ? errors : executed) != n)
        history_complain(h, op->session, "the results of the multi #%td do not match its parts", op - h->ops);
    return err;
}

static enum history_outcome outcome_of(int32_t err)
{
    if (err == ZK_OK) return HISTORY_OK;
    return err == ZK_CONNECTION_LOSS || err == ZK_OPERATION_TIMEOUT ? HISTORY_UNKNOWN : HISTORY_FAILED;
}

int32_t load_record_reply(struct client_history *h, size_t op, const struct zk_reply *r, int server)
{
    struct history_op *o = &h->ops[op];
    struct history_session *s = &h->sessions[o->session];
    int32_t err = r->err;
    if (err == ZK_OK && o->multi)
        err = take_multi(h, o, r);
    else if (err == ZK_OK)
        take_part(&o->parts[0], r);
    o->server = server;
    history_answer(h, op, outcome_of(err), err, r->zxid, clock_us());
    if (err != ZK_OK) return err;

    /* The reply is also evidence for the rules of time. */
    enum contact_kind kind = history_is_write(o) ? CONTACT_WRITE : CONTACT_READ;
    history_contact_add(h, (struct history_contact){o->session, server, kind, true, o->begun_us, o->ended_us});
    if (o->parts[0].has_stat && o->parts[0].stat.ephemeral_owner == s->id) s->is_local = false;
    return err;
}

void load_record_event(struct client_history *h, size_t session, const struct watcher_event *e, int64_t zxid)
{
    if (e->state != STATE_SYNC_CONNECTED) history_complain(h, session, "a watch event has the state %d", e->state);
    if (!history_event_add(h, session, e->type, e->path, zxid)) history_stray_add(h, session, e->type, e->path);
}
