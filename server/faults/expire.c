/* The control messages that find the owner of a znode and expire sessions. The answer to an expiry waits until the
 * transactions are committed. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "control/event_fields.h"
#include "control/znode_owner.h"
#include "faults/messages.h"
#include "tree/tree.h"

/* The sessions of one control message that are not closed yet. */
struct expiry {
    struct list link;
    char id[24]; /* id of the message */
    int64_t *sessions;
    size_t n, expired;
    struct bytes znode; /* the ephemeral znode by which the session was found; empty if there is none */
};

static void expiry_free(struct expiry *x)
{
    list_remove(&x->link);
    free(x->sessions);
    bytes_free(&x->znode);
    free(x);
}

static void expiry_add(struct expiry *x, int64_t session)
{
    x->sessions = xrealloc(x->sessions, (x->n + 1) * sizeof *x->sessions);
    x->sessions[x->n++] = session;
}

static void add_all(struct expiry *x, const struct tree *t)
{
    size_t at = 0;
    int64_t session;
    int32_t timeout_ms;
    while (tree_session_next(t, &at, &session, &timeout_ms)) expiry_add(x, session);
}

int64_t message_session(struct slice quoted)
{
    char text[24] = "";
    if (quoted.len < 3 || (size_t)quoted.len > sizeof text) return 0;
    memcpy(text, quoted.p + 1, (size_t)quoted.len - 2);
    return (int64_t)strtoull(text, NULL, 16);
}

/* Rejects an unknown session and lists existing ones. */
static void refuse_unknown(struct messages *o, struct slice line, const struct tree *t, const char *what)
{
    enum { SHOWN = 8 };
    struct bytes why = {0};
    size_t at = 0, n = 0;
    int64_t session;
    int32_t timeout_ms;
    bytes_printf(&why, "%s", what);
    while (tree_session_next(t, &at, &session, &timeout_ms) && n++ < SHOWN)
        bytes_printf(&why, "%s0x%" PRIx64, n == 1 ? "; open sessions: " : ", ", (uint64_t)session);
    bytes_printf(&why, "%s", n == 0 ? "; no session is open" : n > SHOWN ? " and more" : "");
    message_refuse(o, line, bytes_text(&why));
    bytes_free(&why);
}

static void add_ephemeral(void *search, const struct znode *n)
{
    struct bytes path = {0};
    znode_path(n, &path);
    owner_search_add(search, bytes_slice(&path), znode_owner(n), znode_cversion(n->parent));
    bytes_free(&path);
}

/* Returns the session that owns the path in the field "owner", and appends the path of its ephemeral znode. If there is
 * no owner, refuses the message and returns 0. */
static int64_t find_owner(struct messages *o, struct slice line, struct bytes *znode)
{
    const struct tree *t = zab_tree(core_zab(o->core));
    struct bytes path = {0};
    message_hex(line, "owner", &path);
    struct owner_search search = {.path = bytes_slice(&path)};
    int64_t session;
    int32_t timeout_ms;
    for (size_t at = 0; tree_session_next(t, &at, &session, &timeout_ms);)
        tree_each_ephemeral(t, session, add_ephemeral, &search);
    char *problem = search.session ? NULL : owner_search_problem(&search);
    if (!problem)
        bytes_put(znode, search.znode.data, search.znode.len);
    else if (search.n_others > 0)
        message_refuse(o, line, problem);
    else
        refuse_unknown(o, line, t, problem);
    free(problem);
    owner_search_free(&search);
    bytes_free(&path);
    return search.session;
}

/* {"cmd":"owner","owner":"2f61","id":9}, with a path in hexadecimal
 * The answer has the owner of the path and its ephemeral znode: {"session":"0x1f","znode":"/a"}. */
static void report_owner(struct messages *o, struct slice line)
{
    struct bytes znode = {0};
    int64_t session = find_owner(o, line, &znode);
    if (!session) return;
    struct json_writer *w = message_answer(o, message_id(line));
    FIELD_PUT(w, TRACE_ANSWER, session, session);
    json_put_slice(w, FIELD_KEY(TRACE_ANSWER, znode), bytes_slice(&znode));
    control_end(w);
    bytes_free(&znode);
}

/* Adds the sessions that a message selects. If it selects an unknown one, refuses the message and returns false. */
static bool add_selected(struct expiry *x, struct messages *o, struct slice line)
{
    const struct tree *t = zab_tree(core_zab(o->core));
    struct slice named = control_field(line, "session");
    bool by_owner = control_field(line, "owner").len > 0;
    if (!by_owner && named.len <= 0) {
        add_all(x, t);
        return true;
    }
    int64_t session = by_owner ? find_owner(o, line, &x->znode) : message_session(named);
    bool found = session != 0 && tree_session_timeout(t, session) >= 0;
    if (found) expiry_add(x, session);
    if (!found && !by_owner) refuse_unknown(o, line, t, "unknown session");
    return found;
}

/* Returns true if all sessions are closed and the answer was sent. */
static bool expiry_end_iteration(struct messages *o, struct expiry *x)
{
    struct core_status now;
    core_status(o->core, &now);
    for (size_t i = 0; i < x->n;) {
        if (tree_session_timeout(zab_tree(core_zab(o->core)), x->sessions[i]) >= 0) {
            i++;
            continue;
        }
        x->sessions[i] = x->sessions[--x->n];
        x->expired++;
    }
    if (x->n == 0) {
        struct json_writer *w = message_answer(o, slice_str(x->id));
        FIELD_PUT(w, TRACE_ANSWER, expired, (int64_t)x->expired);
        if (x->znode.len) json_put_slice(w, FIELD_KEY(TRACE_ANSWER, znode), bytes_slice(&x->znode));
        control_end(w);
    } else if (now.state != PEER_LEADING || now.service != SERVICE_FULL) {
        struct json_writer *w = message_answer(o, slice_str(x->id));
        FIELD_PUT(w, TRACE_ANSWER, error, "the leader stepped down before the expiry was committed; try again");
        control_end(w);
    } else {
        return false;
    }
    return true;
}

/* {"cmd":"expire","session":"0x1000..","id":9}, or "owner":"2f61" (a path in hexadecimal), or "all":true
 * Expires sessions; the answer has {"expired":1} and follows after the commit. With "close":true, the events
 * report them as closed. */
static void expire(struct messages *o, struct slice line)
{
    struct core_status now;
    core_status(o->core, &now);
    if (now.state != PEER_LEADING || now.service != SERVICE_FULL) {
        message_refuse(o, line, "it is not the leader");
        return;
    }
    struct expiry *x = xcalloc(1, sizeof *x);
    struct slice id = message_id(line);
    snprintf(x->id, sizeof x->id, "%.*s", SLICE_ARG(id));
    list_init(&x->link);
    if (!add_selected(x, o, line)) {
        expiry_free(x);
        return;
    }
    list_append(&o->expiring, &x->link);
    enum reason reason = control_field(line, "close").len > 0 ? REASON_SERVICE_STOPPED : REASON_ORDERED;
    for (size_t i = 0; i < x->n; i++) {
        struct event e = {.type = EV_EXPIRE, .id = x->sessions[i], .reason = reason};
        net_step(o->net, &e);
    }
    if (x->n == 0 && expiry_end_iteration(o, x)) expiry_free(x);
}

void expiries_end_iteration(struct messages *o)
{
    list_each_safe(l, &o->expiring) {
        struct expiry *x = list_entry(l, struct expiry, link);
        if (expiry_end_iteration(o, x)) expiry_free(x);
    }
}

void expiries_free(struct messages *o)
{
    list_each_safe(l, &o->expiring) expiry_free(list_entry(l, struct expiry, link));
}

const struct message expire_messages[] = {{"expire", expire, false}, {"owner", report_owner, false}, {0}};
