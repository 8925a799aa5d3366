/* Records what the clients send and receive, and has it judged by the checker of `torture`
 * (launcher/tools/torture/verdict/verdict.h). This also tests the checker: it must accept the history of a correct
 * ensemble. The other checks of the simulator know more than clients do: the transactions and the ACLs. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/torture/verdict/verdict_rules.h"
#include "tests/sim/sim_check.h"
#include "tests/sim/sim_client.h"
#include "tests/sim/sim_history.h"
#include "tests/sim/sim_recovery.h"
#include "tests/sim/sim_rules.h"

/* Returns NULL if the run records no history. */
static struct client_history *history_of(const struct sim_client *c)
{
    return c->world->history ? &c->world->history->recorded : NULL;
}

/* Returns the hash of a path without the number of a sequential znode. */
static uint64_t name_hash(const char *path)
{
    return hash_bytes(0, path, strcspn(path, "0123456789"));
}

void history_begin(struct world *w)
{
    const struct sim_plan *p = &w->plan;
    int64_t tick = MS(p->tick_ms);
    w->history = xcalloc(1, sizeof *w->history);
    struct client_history *h = &w->history->recorded;

    client_history_init(h, "", 0);
    h->old_leaders = true; /* a fault can leave one at any time */
    h->has_all_fields = h->has_acls = true;
    h->limits = (struct history_limits){
        .report_us = tick,
        .detect_us = (p->sync_limit + 2) * tick,
        .expire_us = 3 * tick,
        .recover_us = impaired_bound_us(w),
        .drift_ppm = p->drift_ppm,
        .tolerated = w->n_servers, /* a fault that leaves no quorum is recorded for all possible servers */
    };
    record_faults(w);
}

void history_judge(struct world *w)
{
    struct verdict v = {0};
    if (!w->history) return;
    struct client_history *h = &w->history->recorded;

    /* A session may have expired although its client does not know it yet. */
    for (size_t i = 0; i < h->n_sessions; i++) history_session_end(h, i, HISTORY_ABANDONED, w->now);

    /* A client receives no event for a znode that it may not read, and the checker does not know ACLs. */
    for (struct history_watch *watch = h->watches; watch < h->watches + h->n_watches; watch++)
        if (map_get(&w->history->hidden, name_hash(h->ops[watch->op].parts[0].path))) watch->armed = 0;

    if (!w->violation) verdict_give(&v, h);
    if (v.count > 0) {
        struct bytes proof = {0};
        verdict_put(&proof, &v, h);
        trace_line(w, "world", "the clients' history breaks a rule:\n%.*s", SLICE_ARG(bytes_slice(&proof)));
        violation(w, rule_name(v.list[0].rule), "%s", v.list[0].text);
        bytes_free(&proof);
    }

    verdict_free(&v);
    client_history_free(h);
    map_free(&w->history->hidden);
    timer_clear(w, &w->history->sample);
    free(w->history);
    w->history = NULL;
}

/* --- sessions --- */

void record_contact(struct sim_client *c, enum contact_kind kind, bool served, int64_t sent_at)
{
    struct client_history *h = history_of(c);
    if (!h) return;

    /* A server that limits the rate of connections may refuse any of them. */
    bool connects = kind == CONTACT_NEW_SESSION || kind == CONTACT_RECONNECT;
    if (connects && !served && c->world->plan.asked.tokens > 0) return;
    history_contact_add(
        h, (struct history_contact){c->recorded, (int)c->server->sid, kind, served, sent_at, c->world->now});
}

void record_session(struct sim_client *c, bool is_new)
{
    struct client_history *h = history_of(c);
    if (!h) return;
    if (is_new) {
        c->recorded = history_session_add(h, c->index + 1);
        h->sessions[c->recorded].is_local = c->world->plan.local;
        h->sessions[c->recorded].timeout_us = MS(c->timeout_ms);
    }
    history_session_connected(h, c->recorded, c->session);
    record_contact(c, is_new ? CONTACT_NEW_SESSION : CONTACT_RECONNECT, true, c->sent_at);
}

void record_session_end(struct sim_client *c, enum history_end end)
{
    struct client_history *h = history_of(c);
    if (!h || c->session == 0) return;

    /* Only the server that has created a local session can renew it. */
    bool is_elsewhere = h->sessions[c->recorded].is_local && c->server->sid != c->session >> 56;
    history_session_end(h, c->recorded, is_elsewhere ? HISTORY_ABANDONED : end, c->world->now);
}

/* --- requests --- */

/* The checker knows neither ACLs nor the kinds of create. */
static int32_t recorded_type(int32_t type)
{
    if (rules_create(type)) return OP_CREATE;
    return type == OP_GET_ACL || type == OP_SET_ACL ? OP_EXISTS : type;
}

/* The leader may delete a container or a TTL znode at any time. */
static void may_vanish(struct sim_client *c, int32_t type, const char *path)
{
    if (type != OP_CREATE_CONTAINER && type != OP_CREATE_TTL) return;
    size_t end = history_op_add(history_of(c), c->recorded, false, c->world->now);
    history_part_add(history_of(c), end, OP_DELETE, path, NULL);
}

size_t record_request(struct sim_client *c, const struct sim_request *op)
{
    struct client_history *h = history_of(c);
    if (!h) return 0;
    size_t at = history_op_add(h, c->recorded, op->type == OP_MULTI, c->world->now);
    for (int i = 0; i == 0 || i < op->n_subs; i++) {
        const struct sub *s = &op->subs[i];
        int32_t type = op->type == OP_MULTI ? s->type : op->type;
        bool writes = (rules_create(type) || type == OP_SET_DATA) && s->data[0] != '\0';
        struct history_part *p = history_part_add(h, at, recorded_type(type), s->path, writes ? s->data : NULL);
        p->version = s->version;
        if (type == OP_CREATE) p->mode = s->flags;

        bool sets_acl = rules_create(type) || type == OP_SET_ACL;
        if (sets_acl && !(s->rights.anyone & PERM_READ)) map_put(&c->world->history->hidden, name_hash(s->path), c);
    }
    may_vanish(c, op->type, op->subs[0].path);
    if (op->type == OP_RECONFIG) record_fault(c->world, "reconfig");
    return at;
}

/* --- replies --- */

static void take_names(struct history_part *p, struct cursor *body)
{
    struct vector list;
    struct slice name;
    jute_get_strings(body, &list);
    struct cursor at = vector_elements(list);
    p->names = xcalloc((size_t)list.count + 1, sizeof *p->names);
    while (p->n_names < (size_t)list.count) {
        jute_get_string(&at, &name);
        p->names[p->n_names++] = xasprintf("%.*s", SLICE_ARG(name));
    }
}

static bool has_stat(int32_t type)
{
    bool reads = type == OP_EXISTS || type == OP_GET_DATA || type == OP_GET_ACL || type == OP_GET_CHILDREN2;
    return reads || type == OP_SET_DATA || type == OP_SET_ACL || (rules_create(type) && type != OP_CREATE);
}

static void take_result(struct history_part *p, int32_t type, struct cursor *body)
{
    struct slice text;
    struct vector acl;
    if (rules_create(type) || type == OP_GET_DATA) {
        jute_get_string(body, &text);
        *(type == OP_GET_DATA ? &p->value : &p->made) = xasprintf("%.*s", SLICE_ARG(text));
    } else if (type == OP_GET_ACL) {
        jute_get_acls(body, &acl);
    } else if (type == OP_GET_CHILDREN2) {
        take_names(p, body);
    }
    p->has_stat = has_stat(type);
    if (p->has_stat) jute_get_zk_stat(body, &p->stat);
}

/* Returns the error of the multi. */
static int32_t take_results(struct history_op *o, struct cursor *body)
{
    struct multi_header h;
    int32_t err = 0;
    for (size_t i = 0; i < o->n_parts && multi_header_get(body, &h) && !h.done; i++) {
        if (h.type == OP_ERROR) o->parts[i].err = cursor_i32(body);
        if (err == 0) err = o->parts[i].err;
        if (h.type != OP_ERROR) take_result(&o->parts[i], h.type, body);
    }
    return err;
}

/* Returns an error that the checker accepts at any time in place of those that it cannot judge: errors because of ACLs
 * and limits. */
static int32_t recorded_error(const struct sim_request *op, int32_t err)
{
    return err != 0 && (!error_is_of_znode(err) || op->type == OP_SET_ACL) ? ZK_NO_AUTH : err;
}

/* An event without a recorded watch can belong to a persistent one. sim_watch.c checks these. */
void record_event(struct sim_client *c, const struct watcher_event *e)
{
    struct client_history *h = history_of(c);
    if (h) history_event_add(h, c->recorded, e->type, e->path, -1);
}

void record_reply(struct sim_client *c, const struct sim_request *op, const struct reply_header *h, struct cursor body)
{
    struct client_history *history = history_of(c);
    if (!history) return;
    struct history_op *o = &history->ops[op->recorded];
    int32_t err = h->err;
    if (err == 0 && op->type == OP_MULTI)
        err = take_results(o, &body);
    else if (err == 0)
        take_result(&o->parts[0], op->type, &body);
    if (err == 0 && rules_sequential(&op->subs[0])) may_vanish(c, op->type, o->parts[0].made);

    /* Only a global session can own an ephemeral znode. */
    bool owns = err == 0 && part_is_ephemeral(&o->parts[0]);
    if (owns) history->sessions[c->recorded].is_local = false;

    /* A server rejects these requests by itself. */
    bool is_rejected = err == ZK_NOT_READONLY || err == ZK_THROTTLED_OP;
    bool writes = rules_write(op->type) && op->type != OP_CLOSE_SESSION && !is_rejected;
    if (err != ZK_SESSION_EXPIRED) record_contact(c, writes ? CONTACT_WRITE : CONTACT_READ, true, op->invoked_at);

    err = recorded_error(op, err);
    history_answer(history, op->recorded, err == 0 ? HISTORY_OK : HISTORY_FAILED, err, h->zxid, c->world->now);

    /* A server that may reject setWatches sends the missed events only after later replies. */
    if (op->watch && c->world->plan.requests.op_wait_ms <= 0) history_watch_add(history, op->recorded);
}
