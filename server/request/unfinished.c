/* Reports writes that an outage has interrupted, for the supervisor: the events unfinished, forwarded and truncated
 * (control/trace_event.h). A server that loses its leader knows which transactions its log has above the last commit, and
 * which clients still wait. Whether a write survives is decided later, by the history of the next leader. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "control/event_fields.h"
#include "control/write_brief.h"
#include "request/core_private.h"

/* A list of writes. They are counted first, because an event names only the oldest and the newest ones. */
struct naming {
    struct json_writer w;
    size_t at, all;
    bool counting;
};

typedef void put_writes(struct core *c, struct naming *n, int64_t from);

/* Returns whether the caller must append the fields of the next write, and json_put_end(). */
static bool name_next(struct naming *n)
{
    size_t at = n->at++;
    if (n->counting || !brief_names(at, n->all)) return false;
    json_put_begin(&n->w, NULL);
    return true;
}

/* Begins a list for an event of this update, and returns its place. */
static size_t begin_list(struct core *c)
{
    if (c->unfinished_in_update != c->u->number) bytes_clear(&c->unfinished);
    c->unfinished_in_update = c->u->number;
    return c->unfinished.len;
}

/* Ends the list that began there. Returns its place and length for core_event_writes(). */
static int64_t end_list(const struct core *c, size_t begin)
{
    return (int64_t)(begin << 32 | (c->unfinished.len - begin));
}

struct write_list {
    int64_t place; /* for trace_event.list; 0 if there are no writes */
    int64_t more;  /* the number of writes that the list does not name */
    int64_t all;
};

/* Writes a list for an event of this update. */
static struct write_list unfinished_put_list(struct core *c, put_writes *put, int64_t from)
{
    struct naming n = {.counting = true};
    put(c, &n, from);
    if (n.at == 0) return (struct write_list){0};

    size_t begin = begin_list(c);
    n = (struct naming){.w = {.to = &c->unfinished, .compact = true}, .all = n.at};
    json_put_list(&n.w, NULL);
    put(c, &n, from);
    json_put_list_end(&n.w);

    int64_t more = (int64_t)n.all - BRIEF_OLDEST - BRIEF_NEWEST;
    return (struct write_list){.place = end_list(c, begin), .more = more > 0 ? more : 0, .all = (int64_t)n.all};
}

/* Adds an event with the list of writes at this place. Does nothing if there is no list. */
static void unfinished_add_event(struct core *c, int64_t place, struct trace_event event)
{
    if (place == 0) return;
    event.list = place;
    update_event(c->u, event);
}

static struct slice list_at(const struct core *c, int64_t place)
{
    if (place == 0) return SLICE_NULL;
    return slice_of(c->unfinished.data + ((uint64_t)place >> 32), (uint32_t)place);
}

struct slice core_event_writes(const struct core *c, const struct trace_event *e)
{
    return list_at(c, e->list);
}

/* --- a client is lost --- */

/* The first writes for which lost clients waited. When all of them are committed, one event reports them. */
struct lost_replies {
    struct lost_reply {
        int64_t session;
        int32_t cxid, type;
        uint8_t path_len, path[REQUEST_PATH];
        struct txn_header txn; /* zxid: 0 until it is committed */
        int32_t err;           /* the error if it was rejected */
    } all[BRIEF_OLDEST];
    size_t n, open;
    int64_t more;
};

static struct request *next_write(const struct client *cl, const struct request *after)
{
    const struct list *l = after ? &after->link : &cl->queue;
    for (l = l->next; l != &cl->queue; l = l->next) {
        struct request *r = list_entry(l, struct request, link);
        if (r->wait == WAIT_COMMIT && opcode_is_write(r->type)) return r;
    }
    return NULL;
}

void unfinished_lost_client(struct core *c, const struct client *cl)
{
    struct lost_replies *l = c->lost_replies;
    for (const struct request *r = next_write(cl, NULL); r && c->serves_all; r = next_write(cl, r)) {
        if (!l) l = c->lost_replies = xcalloc(1, sizeof *l);
        if (l->n == BRIEF_OLDEST) {
            l->more++;
            continue;
        }
        struct lost_reply *one = &l->all[l->n++];
        *one = (struct lost_reply){.session = cl->session, .cxid = r->xid, .type = r->type, .path_len = r->path_len};
        memcpy(one->path, r->path, r->path_len);
        l->open++;
    }
}

static void report_lost_replies(struct core *c)
{
    struct lost_replies *l = c->lost_replies;
    size_t begin = begin_list(c);
    struct json_writer w = {.to = &c->unfinished, .compact = true};
    json_put_list(&w, NULL);
    for (const struct lost_reply *one = l->all; one < l->all + l->n; one++) {
        json_put_begin(&w, NULL);
        if (one->txn.zxid != 0) FIELD_PUT(&w, listed_write, zxid, one->txn.zxid);
        FIELD_PUT(&w, listed_write, session, one->session);
        FIELD_PUT(&w, listed_write, cxid, one->cxid);
        FIELD_PUT(&w, listed_write, type, opcode_name(one->type));
        if (one->path_len > 0) brief_put_path(&w, slice_of(one->path, one->path_len));
        if (one->txn.type == OP_ERROR) FIELD_PUT(&w, listed_write, error, zk_error_name(one->err));
        json_put_end(&w);
    }
    json_put_list_end(&w);
    unfinished_add_event(c, end_list(c, begin), TRACE_EVENT(c->now_us, TRACE_UNANSWERED, .more = l->more));
    free(l);
    c->lost_replies = NULL;
}

void unfinished_committed(struct core *c, struct slice record)
{
    struct lost_replies *l = c->lost_replies;
    struct cursor at = cursor_slice(record);
    struct txn_header h;
    txn_header_get(&at, &h);
    for (size_t i = 0; i < l->n; i++) {
        struct lost_reply *one = &l->all[i];
        if (one->txn.zxid != 0 || one->session != h.session || one->cxid != h.cxid) continue;
        one->txn = h;
        one->err = h.type == OP_ERROR ? cursor_i32(&at) : 0;
        l->open--;
        break;
    }
    if (l->open == 0) report_lost_replies(c);
}

/* --- a server stops serving --- */

/* Returns the request of this server's client that caused the transaction, or NULL. The transactions of a session have
 * the order of its requests. */
static struct request *request_of(const struct core *c, struct slice record)
{
    struct cursor at = cursor_slice(record);
    struct txn_header h;
    if (!txn_header_get(&at, &h)) return NULL;
    struct client *cl = map_get(&c->by_session, (uint64_t)h.session);
    struct request *r = cl ? next_write(cl, cl->logged) : NULL;
    if (!r || r->xid != h.cxid) return NULL;
    cl->logged = r;
    return r;
}

static void put_request(struct json_writer *w, const struct request *r)
{
    FIELD_PUT(w, listed_write, session, r->client->session);
    FIELD_PUT(w, listed_write, cxid, r->xid);
    FIELD_PUT(w, listed_write, type, opcode_name(r->type));
    if (r->path_len > 0) brief_put_path(w, slice_of(r->path, r->path_len));
}

/* A rejected request has changed nothing, but its client does not know that. */
static void put_rejected(struct json_writer *w, const struct request *r, const struct zab_transaction *t)
{
    struct cursor at = cursor_slice(t->record);
    struct txn_header h;
    txn_header_get(&at, &h);
    FIELD_PUT(w, listed_write, zxid, t->zxid);
    put_request(w, r);
    FIELD_PUT(w, listed_write, error, zk_error_name(cursor_i32(&at)));
}

static void unfinished_put_writes(struct core *c, struct naming *n, int64_t from)
{
    (void)from;
    struct zab_transaction t;
    for (size_t id = 0; id < c->cap_clients; id++)
        if (c->clients[id]) c->clients[id]->logged = NULL;
    for (size_t back = zab_pending(c->zab); back-- > 0 && zab_recent(c->zab, back, &t);) {
        const struct request *r = request_of(c, t.record);
        bool changes = txn_is_change(t.record);
        if ((!changes && !r) || !name_next(n)) continue;
        if (changes)
            brief_put_txn(&n->w, t.record);
        else
            put_rejected(&n->w, r, &t);
        if (r) FIELD_PUT(&n->w, listed_write, waiting, true);
        json_put_end(&n->w);
    }
    /* The requests that have not come back from the leader. */
    for (size_t id = 0; id < c->cap_clients; id++) {
        const struct client *cl = client_at(c, (int64_t)id);
        for (const struct request *r = cl ? next_write(cl, cl->logged) : NULL; r; r = next_write(cl, r)) {
            if (!name_next(n)) continue;
            put_request(&n->w, r);
            FIELD_PUT(&n->w, listed_write, waiting, true);
            json_put_end(&n->w);
        }
    }
}

void unfinished_report(struct core *c)
{
    if (c->lost_replies) report_lost_replies(c);
    struct zab_transaction newest = {.zxid = 0};
    zab_recent(c->zab, 0, &newest);
    int64_t committed = zab_zxid(c->zab), logged = newest.zxid > committed ? newest.zxid : committed;
    struct write_list list = unfinished_put_list(c, unfinished_put_writes, 0);
    unfinished_add_event(
        c, list.place,
        TRACE_EVENT(c->now_us, TRACE_UNFINISHED, .committed = committed, .logged = logged, .more = list.more));
}

struct slice core_unfinished_writes(struct core *c)
{
    return list_at(c, unfinished_put_list(c, unfinished_put_writes, 0).place);
}

/* --- a weak guarantee has affected a client --- */

static bool find_applied(const struct core *c, int64_t zxid, struct zab_transaction *t)
{
    size_t back = zab_pending(c->zab);
    while (zab_recent(c->zab, back, t) && t->zxid > zxid) back++;
    return zab_recent(c->zab, back, t) && t->zxid == zxid;
}

static void put_applied(struct core *c, struct naming *n, int64_t zxid)
{
    struct zab_transaction t;
    if (!find_applied(c, zxid, &t) || !name_next(n)) return;
    brief_put_txn(&n->w, t.record);
    json_put_end(&n->w);
}

int64_t weak_write(struct core *c, enum weak behaviour, int64_t zxid, int64_t known)
{
    struct zab_transaction t;
    struct txn_header h;
    if (!find_applied(c, zxid, &t)) return 0;
    struct cursor at = cursor_slice(t.record);
    txn_header_get(&at, &h);
    if (h.session != known) {
        struct write_list list = unfinished_put_list(c, put_applied, zxid);
        unfinished_add_event(c, list.place,
                             TRACE_EVENT(c->now_us, TRACE_WEAK, .session = h.session, .behaviour = behaviour));
    }
    return h.session;
}

void weak_dropped(struct core *c, const struct client *cl, struct slice frame)
{
    struct cursor body = cursor_slice(frame);
    struct request_header h;
    if (!request_header_get(&body, &h) || !opcode_is_write(h.type)) return;
    struct request dropped = {.client = (struct client *)cl, .xid = h.xid, .type = h.type};
    request_keep_path(&dropped, h.type, body);
    size_t begin = begin_list(c);
    struct json_writer w = {.to = &c->unfinished, .compact = true};
    json_put_list(&w, NULL);
    json_put_begin(&w, NULL);
    put_request(&w, &dropped);
    json_put_end(&w);
    json_put_list_end(&w);
    unfinished_add_event(c, end_list(c, begin),
                         TRACE_EVENT(c->now_us, TRACE_WEAK, .session = cl->session, .behaviour = WEAK_LOST_REQUESTS));
}

void weak_reads(struct core *c, int64_t since_us, enum weak behaviour)
{
    for (size_t id = 0; id < c->cap_clients; id++) {
        const struct client *cl = client_at(c, (int64_t)id);
        if (!cl || cl->state != CLIENT_OPEN || cl->last_answer_us < since_us) continue;
        if (is_read(cl->last_op) && cl->last_op != OP_PING)
            CORE_EVENT(c, TRACE_WEAK, .session = cl->session, .behaviour = behaviour);
    }
}

void weak_late_commit(struct core *c, int64_t made_ms)
{
    if (made_ms <= c->continued_ms) weak_reads(c, c->continued_us, WEAK_STALE_AFTER_PAUSE);
    c->continued_us = 0;
}

/* --- a learner is lost --- */

static bool belongs_to(const struct core *c, struct slice record, int64_t serial)
{
    struct cursor at = cursor_slice(record);
    struct txn_header h;
    const struct session *s = txn_header_get(&at, &h) ? tracker_find(&c->tracker, h.session) : NULL;
    return s && s->owner == serial && txn_is_change(record);
}

/* Names the transactions for the clients of a lost learner, above the zxid that it has acknowledged. from: the index of
 * the event of its loss. */
static void put_forwarded(struct core *c, struct naming *n, int64_t from)
{
    const struct trace_event *lost = &c->u->events[from];
    int64_t acked = lost->as.TRACE_LOST_LEARNER.acked, serial = lost->as.TRACE_LOST_LEARNER.serial;
    struct zab_transaction t;
    size_t back = 0;
    while (zab_recent(c->zab, back, &t) && t.zxid > acked) back++;
    while (back-- > 0 && zab_recent(c->zab, back, &t)) {
        if (!belongs_to(c, t.record, serial) || !name_next(n)) continue;
        brief_put_txn(&n->w, t.record);
        json_put_end(&n->w);
    }
}

void unfinished_of_learners(struct core *c, size_t first_event)
{
    for (size_t i = first_event, end = c->u->n_events; i < end; i++) {
        const struct trace_event *e = &c->u->events[i];
        if (e->kind != TRACE_LOST_LEARNER) continue;
        if (e->as.TRACE_LOST_LEARNER.acked == 0) continue; /* it had not begun to serve */
        int64_t peer = e->as.TRACE_LOST_LEARNER.peer;
        struct write_list list = unfinished_put_list(c, put_forwarded, (int64_t)i);
        unfinished_add_event(c, list.place, TRACE_EVENT(c->now_us, TRACE_FORWARDED, .peer = peer, .more = list.more));
    }
}

/* --- the log is truncated --- */

static void put_truncated(struct core *c, struct naming *n, int64_t from)
{
    struct zab_transaction t;
    for (size_t back = zab_pending(c->zab); back-- > 0 && zab_recent(c->zab, back, &t);) {
        if (t.zxid <= from || !txn_is_change(t.record) || !name_next(n)) continue;
        brief_put_txn(&n->w, t.record);
        json_put_end(&n->w);
    }
}

/* Unlike the other lists, this one includes the transactions that change no znode. */
static void put_discarded(struct core *c, struct naming *n, int64_t shared)
{
    struct zab_transaction t;
    for (size_t back = zab_pending(c->zab); back-- > 0 && zab_recent(c->zab, back, &t);) {
        if (t.zxid <= shared || !name_next(n)) continue;
        brief_put_txn(&n->w, t.record);
        json_put_end(&n->w);
    }
}

void unfinished_truncated(void *arg, enum sync_mode mode, int64_t zxid, int64_t shared)
{
    struct core *c = arg;
    struct write_list list = unfinished_put_list(c, put_truncated, mode == SYNC_TRUNC ? zxid : 0);
    unfinished_add_event(c, list.place,
                         TRACE_EVENT(c->now_us, TRACE_TRUNCATED, .mode = mode, .zxid = zxid, .more = list.more));

    if (shared < 0) return;
    list = unfinished_put_list(c, put_discarded, shared);
    unfinished_add_event(
        c, list.place, TRACE_EVENT(c->now_us, TRACE_DISCARDED, .mode = mode, .zxid = shared, .transactions = list.all));
}

/* --- the last writes --- */

void core_put_last_writes(const struct core *c, struct json_writer *w, const char *key)
{
    enum { SHOWN = 3, LOOK_BACK = 200 }; /* most transactions can be those of sessions */
    size_t at[SHOWN], n = 0;
    struct zab_transaction t;
    for (size_t back = 0; back < LOOK_BACK && n < SHOWN && zab_recent(c->zab, back, &t); back++)
        if (txn_is_change(t.record)) at[n++] = back;
    json_put_list(w, key);
    while (n-- > 0 && zab_recent(c->zab, at[n], &t)) {
        json_put_begin(w, NULL);
        brief_put_txn(w, t.record);
        FIELD_PUT(w, listed_write, committed, t.committed);
        json_put_end(w);
    }
    json_put_list_end(w);
}

void unfinished_last_write(struct core *c)
{
    size_t begin = begin_list(c);
    struct json_writer w = {.to = &c->unfinished, .compact = true};
    core_put_last_writes(c, &w, NULL);
    unfinished_add_event(
        c, end_list(c, begin),
        TRACE_EVENT(c->now_us, TRACE_LAST_WRITE, .zxid = c->written_zxid, .at = c->written_us, .writes = c->writes));
}
