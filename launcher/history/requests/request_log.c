/* Reads the server's record of requests. */
#include "launcher/history/requests/request_log.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "wire/client_records.h"
#include "wire/proto.h"

/* --- sessions --- */

/* Returns the number of a session, from 1; 0 if it has no id yet. */
static int session_number(struct request_log *l, const struct traced_frame *f)
{
    int64_t id = f->session;
    if (id == 0) return 0;
    for (size_t i = 0; i < l->n_sessions; i++)
        if (l->sessions[i].id == id) return (int)i + 1;
    bool is_new = l->hit > 0 && !map_get(&l->early, (uint64_t)id);
    l->sessions = xrealloc(l->sessions, (l->n_sessions + 1) * sizeof *l->sessions);
    l->sessions[l->n_sessions++] = (struct logged_session){.id = id, .opened_us = f->at_us, .is_new = is_new};
    return (int)l->n_sessions;
}

static void note_ports(struct request_log *l, const struct traced_frame *f)
{
    struct cursor c = cursor_slice(f->frame);
    uint16_t port = (uint16_t)cursor_i32(&c), server_port = (uint16_t)cursor_i32(&c);
    map_put(&l->ports, (uint64_t)f->conn + 1, (void *)((uintptr_t)port << 16 | server_port | !port));
}

/* Counts the connections of each session. Before the fault, a session gets its number with its first request. */
static void note_connection(struct request_log *l, const struct traced_frame *f)
{
    enum { RECONNECTS = 12 }; /* so many attempts to reconnect are progress */
    int number = f->kind == TRACED_OPENED && !l->hit ? 0 : session_number(l, f);
    uint64_t key = (uint64_t)f->conn + 1;
    if (f->kind == TRACED_OPENED && !l->hit) map_put(&l->early, (uint64_t)f->session, l);
    if (f->kind == TRACED_OPENED && l->hit && !l->list[l->hit - 1].back_us) l->list[l->hit - 1].back_us = f->at_us;
    if (f->kind == TRACED_PORTS) note_ports(l, f);
    if (f->kind == TRACED_CONNECT) map_put(&l->connects, key, (void *)(uintptr_t)(l->n + 1));
    if (f->kind == TRACED_CONNECT && l->hit && !l->is_cut && l->reconnects++ < RECONNECTS) l->active_us = f->at_us;
    if (f->kind == TRACED_CONNECT && l->hit && !l->is_cut) l->attempt_us = f->at_us;
    if (f->kind == TRACED_CLOSED) {
        uintptr_t of = (uintptr_t)map_del(&l->connections, key);
        if (of > 0 && --l->sessions[of - 1].open == 0) l->sessions[of - 1].disconnected_us = f->at_us;
    } else if (number > 0 && !map_put(&l->connections, key, (void *)(uintptr_t)number)) {
        struct logged_session *s = &l->sessions[number - 1];
        uintptr_t from = (uintptr_t)map_get(&l->connects, key), ports = (uintptr_t)map_get(&l->ports, key);
        if (s->open++ == 0 && s->from == 0 && from > 0) s->from = from - 1;
        s->connected_us = f->at_us;
        s->port = (uint16_t)(ports >> 16);
        s->server_port = (uint16_t)ports;
    }
}

static void close_session(struct request_log *l, struct logged_session *s)
{
    for (size_t i = 0; i < l->n_ephemerals && !s->closed; i++)
        l->n_owned -= l->ephemerals[i].session == s - l->sessions + 1 && !l->ephemerals[i].released && l->n_owned > 0;
    s->closed = true;
}

void request_log_expire(struct request_log *l, struct logged_session *s)
{
    close_session(l, s);
    s->expired = true;
}

struct logged_session *request_log_orphan(struct request_log *l)
{
    struct logged_session *first = NULL;
    for (size_t i = 0; i < l->n_sessions; i++) {
        struct logged_session *s = &l->sessions[i];
        if (s->open > 0 || s->closed) continue;
        if (!first || s->disconnected_us < first->disconnected_us) first = s;
    }
    return first;
}

/* --- ephemeral znodes --- */

static uint64_t path_key(struct slice path)
{
    return hash_bytes(1, path.p, (size_t)path.len);
}

/* A delete counts when it is sent, because clients often close their session without waiting for its reply. */
static void note_deletes(struct request_log *l, const struct logged *r)
{
    struct request_part op;
    for (struct logged_ops ops = logged_ops(r); logged_op_next(&ops, &op);) {
        uintptr_t at = op.op == OP_DELETE && op.path.len > 0 ? (uintptr_t)map_del(&l->owned, path_key(op.path)) : 0;
        if (at == 0) continue;
        l->ephemerals[at - 1].released = (size_t)(r - l->list);
        l->n_owned -= !l->sessions[l->ephemerals[at - 1].session - 1].closed && l->n_owned > 0;
    }
}

static void note_creates(struct request_log *l, struct logged *r)
{
    struct request_part op;
    for (struct logged_ops ops = logged_ops(r); logged_op_next(&ops, &op);) {
        struct bytes pattern = {0};
        if (!op.is_ephemeral || op.path.len <= 0 || r->session == 0) continue;
        path_pattern_put(&pattern, op.path, l->aliases);
        l->ephemerals = xrealloc(l->ephemerals, (l->n_ephemerals + 1) * sizeof *l->ephemerals);
        l->ephemerals[l->n_ephemerals++] = (struct logged_ephemeral){
            xasprintf("%.*s", SLICE_ARG(op.path)), bytes_text(&pattern), r->session, (size_t)(r - l->list), 0};
        map_put(&l->owned, path_key(op.path), (void *)(uintptr_t)l->n_ephemerals);
        l->n_owned++;
    }
    r->has_ephemerals = l->n_owned > 0;
}

/* --- the marks of a test --- */

static bool is_of_service(const struct request_log *l, const struct logged *r)
{
    return r->session > 0 && l->sessions[r->session - 1].client == CLIENT_SERVICE;
}

void request_log_name_client(struct request_log *l, struct logged_session *s, enum logged_client client)
{
    s->client = client;
    for (size_t i = 0; i < l->n; i++) l->list[i].in_fixture &= !is_of_service(l, &l->list[i]);
}

void request_log_ignore_marks(struct request_log *l)
{
    l->phase = PHASE_IGNORED;
    l->tests_ended = 0;
    for (size_t i = 0; i < l->n; i++) {
        l->list[i].in_fixture = false;
        l->list[i].tests_ended = 0;
    }
}

/* Returns false if the word is no mark. */
static bool add_mark(struct request_log *l, struct slice word)
{
    bool is_test = slice_equal(word, SLICE_OF("test")), is_teardown = slice_equal(word, SLICE_OF("teardown"));
    if (!is_test && !is_teardown && !slice_equal(word, SLICE_OF("setup"))) return word.len == 0;
    if (is_test && l->phase == PHASE_TEST) request_log_ignore_marks(l);
    if (l->phase == PHASE_IGNORED) return true;

    if (l->phase == PHASE_UNMARKED && is_teardown) l->phase = PHASE_TEST;
    for (size_t i = 0; i < l->n && l->phase == PHASE_UNMARKED; i++)
        l->list[i].in_fixture = !is_of_service(l, &l->list[i]);
    if (l->phase == PHASE_TEST) {
        l->tests_ended++;
        l->test_ended_in_cut = l->is_cut;
    }
    l->phase = is_teardown ? PHASE_TEARDOWN : PHASE_SETUP;
    l->last_mark = l->n;
    if (is_test) {
        l->phase = PHASE_TEST;
        l->test_ended_us = 0;
    }
    return true;
}

const struct logged *request_log_write_after(const struct request_log *l, size_t test)
{
    for (const struct logged *r = l->list; r && r < l->list + l->n; r++)
        if (r->writes && logged_succeeded(r) && r->tests_ended >= test + is_of_service(l, r)) return r;
    return NULL;
}

/* --- requests and events --- */

uint64_t request_name_key(const char *name)
{
    return hash_bytes(1, name, strlen(name));
}

static int64_t count(struct request_log *l, const char *name)
{
    uint64_t key = request_name_key(name);
    uintptr_t n = (uintptr_t)map_get(&l->counts, key) + 1;
    map_put(&l->counts, key, (void *)n);
    return (int64_t)n;
}

/* Updates the times of progress. A client that waits by repeating a read, or a write that fails, makes none. */
static void note_activity(struct request_log *l, struct logged *r)
{
    static char yes;
    uint64_t key = hash_bytes(hash_u64((uint64_t)r->session), r->name, strlen(r->name));
    if (r->is_event) {
        map_free(&l->since_change);
    } else if (!r->writes || map_get(&l->since_change, key)) { /* a write is counted from its first failure on */
        r->repeats = (int)(uintptr_t)map_get(&l->since_change, key);
        map_put(&l->since_change, key, (void *)(uintptr_t)(r->repeats + 1));
        if (r->repeats >= POLL_REPEATS) map_put(&l->polled, key, &yes);
        r->polls = map_get(&l->polled, key) != NULL;
    }
    if (r->repeats > 0 || (l->nth_most > 0 && r->nth > l->nth_most)) return;
    if (l->active_us && r->at_us - l->active_us > l->gap_us) l->gap_us = r->at_us - l->active_us;
    l->active_us = r->at_us;
}

static void note_answer(struct request_log *l, struct logged *r, const struct traced_frame *f)
{
    uint64_t key = hash_bytes(hash_u64((uint64_t)r->session), r->name, strlen(r->name));
    bytes_put(&r->answer, f->frame.p, (size_t)f->frame.len);
    r->answered_us = f->at_us;
    if (r->writes && logged_succeeded(r)) {
        map_free(&l->since_change);
        note_creates(l, r);
    } else if (r->writes && !map_get(&l->since_change, key)) {
        map_put(&l->since_change, key, (void *)1);
    }
}

static void add_place(struct logged *r, int32_t op, struct bytes *pattern)
{
    r->places = xrealloc(r->places, (r->n_places + 1) * sizeof *r->places);
    r->places[r->n_places++] = (struct logged_place){op, xstrdup(bytes_text(pattern))};
    bytes_clear(pattern);
}

/* Sets the name, the number and the places of a request or event. */
static void name_request(struct request_log *l, struct logged *r)
{
    struct slice frame = bytes_slice(&r->frame);
    struct bytes text = {0};
    struct request_part part;
    bool is_named = (r->is_event ? event_name_put : request_name_put)(&text, frame, l->aliases);
    assert(is_named);
    r->name = xstrdup(bytes_text(&text));
    r->nth = count(l, r->name);
    bytes_clear(&text);
    if (r->is_event) {
        path_pattern_put(&text, event_path(frame), l->aliases);
        add_place(r, OP_ERROR, &text);
    }
    for (struct request_parts parts = request_parts(frame); request_part_next(&parts, &part);) {
        part_pattern_put(&text, &part, l->aliases);
        add_place(r, part.op, &text);
    }
    bytes_free(&text);
}

static void free_names(struct logged *r)
{
    while (r->n_places > 0) free(r->places[--r->n_places].pattern);
    free(r->places);
    free(r->name);
    r->places = NULL;
}

static struct logged *append(struct request_log *l, const struct traced_frame *f, bool is_event)
{
    if (l->n == l->cap) l->list = xrealloc(l->list, (l->cap = l->cap ? 2 * l->cap : 32) * sizeof *l->list);
    struct logged *r = &l->list[l->n++];
    *r = (struct logged){.at_us = f->at_us, .conn = f->conn, .op = request_op(f->frame), .is_event = is_event};
    r->session = session_number(l, f);
    if (r->session > 0) {
        struct logged_session *s = &l->sessions[r->session - 1];
        if (s->last > 0) l->list[s->last - 1].next = l->n - 1;
        s->last = l->n;
    }
    r->writes = !r->is_event && request_writes(f->frame);
    r->in_fixture = l->phase > PHASE_TEST && !is_of_service(l, r);
    r->tests_ended = l->tests_ended;
    if (l->phase == PHASE_TEARDOWN && !l->test_ended_us) l->test_ended_us = f->at_us;
    bytes_put(&r->frame, f->frame.p, (size_t)f->frame.len);
    name_request(l, r);
    note_activity(l, r);
    return r;
}

static int32_t xid_of(struct slice frame)
{
    struct cursor c = cursor_slice(frame);
    return cursor_i32(&c);
}

/* Returns the last request of a connection with this xid, or NULL. */
static struct logged *request_of(struct request_log *l, int32_t conn, int32_t xid)
{
    for (size_t i = l->n; i-- > 0;) {
        struct logged *r = &l->list[i];
        if (!r->is_event && r->conn == conn && xid_of(bytes_slice(&r->frame)) == xid) return r;
    }
    return NULL;
}

static void note_fault(struct request_log *l, struct logged *r)
{
    r->lost = true;
    l->reconnects = 0;
    l->attempt_us = 0;
    l->hit = (size_t)(r - l->list) + 1;
    if (r->session > 0) l->sessions[r->session - 1].closed = false;
}

/* Adds what the server sent, or would have sent without the fault. */
static void add_sent(struct request_log *l, const struct traced_frame *f)
{
    struct bytes name = {0};
    bool is_event = event_name_put(&name, f->frame, l->aliases);
    struct logged *r = is_event ? append(l, f, true) : request_of(l, f->conn, xid_of(f->frame));
    bytes_free(&name);
    if (r && f->kind == TRACED_LOST)
        note_fault(l, r);
    else if (r && !r->is_event && r->answer.len == 0)
        note_answer(l, r, f);
}

static void add_request(struct request_log *l, const struct traced_frame *f)
{
    if (request_op(f->frame) == OP_ERROR) return;
    struct logged *r = append(l, f, false);
    r->late = l->next_is_late;
    l->next_is_late = false;
    note_deletes(l, r);
    if (r->session == 0 || r->op != OP_CLOSE_SESSION) return;
    close_session(l, &l->sessions[r->session - 1]);
    l->sessions[r->session - 1].closed_us = f->at_us;
}

static void add_frame(struct request_log *l, const struct traced_frame *f)
{
    if (f->conn >= 0) note_connection(l, f);
    switch (f->kind) {
    case TRACED_LATE: l->next_is_late = true; break;
    case TRACED_REQUEST: add_request(l, f); break;
    case TRACED_REPLY:
    case TRACED_LOST: add_sent(l, f); break;
    case TRACED_COMMITTED: l->late_commit = l->n; break;
    case TRACED_SEEN: l->has_seen = l->lingers = true; break;
    case TRACED_CUT:
    case TRACED_HEALED:
        l->is_cut = f->kind == TRACED_CUT;
        l->healed_us = l->is_cut ? 0 : f->at_us;
        l->active_us = f->at_us;
        break;
    case TRACED_EXPIRED:
        l->lingers = false;
        for (size_t i = 0; i < l->n_sessions; i++)
            if (l->sessions[i].id == f->session) request_log_expire(l, &l->sessions[i]);
        l->active_us = f->at_us;
        break;
    default: break;
    }
}

const struct logged *request_log_lost(const struct request_log *l)
{
    return l->hit ? &l->list[l->hit - 1] : NULL;
}

const struct logged *request_log_find(const struct request_log *l, const char *name, int64_t nth)
{
    for (size_t i = 0; i < l->n; i++)
        if (l->list[i].nth == nth && strcmp(l->list[i].name, name) == 0) return &l->list[i];
    return NULL;
}

const struct logged *request_log_hit(const struct request_log *l, const char *name)
{
    const struct logged *r = request_log_find(l, name, 1);
    return r && r->lost ? r : NULL;
}

size_t request_log_count(const struct request_log *l, const char *name)
{
    return (uintptr_t)map_get(&l->counts, request_name_key(name));
}

bool request_log_is_silent(const struct request_log *l, size_t from)
{
    while (from < l->n && l->list[from].session > 0 && l->sessions[l->list[from].session - 1].client == CLIENT_TEST)
        from++;
    return from == l->n;
}

size_t request_log_requests(const struct request_log *l)
{
    size_t n = 0;
    for (size_t i = 0; i < l->n; i++) n += !l->list[i].is_event && l->list[i].repeats < POLL_REPEATS;
    return n;
}

/* --- waits --- */

bool logged_pauses(const struct request_log *l, const struct logged *r)
{
    enum { PAUSE_US = 250 * 1000 }; /* longer than a busy machine delays a process */
    if (r->answer.len == 0 || r->op == OP_CLOSE_SESSION) return false;
    const struct logged *last = r;
    while (last->next && l->list[last->next].is_event) last = &l->list[last->next];
    return (last->next ? l->list[last->next].at_us : l->ended_us) - r->answered_us >= PAUSE_US;
}

bool logged_waits(const struct request_log *l, const struct logged *r)
{
    if (r->is_event || r->answer.len == 0 || r->op == OP_CLOSE_SESSION) return false;
    const struct logged *next = &l->list[r->next];
    return !r->next || logged_pauses(l, r) || (next->is_event && logged_by_other(l, next));
}

/* --- requests that concern each other --- */

const char *logged_place(const struct logged *r)
{
    for (size_t i = 0; i < r->n_places; i++)
        if (r->places[i].op != OP_CHECK) return r->places[i].pattern;
    return r->n_places > 0 ? r->places[0].pattern : "";
}

bool logged_concerns(const struct logged *r, const char *pattern)
{
    for (size_t i = 0; i < r->n_places; i++)
        if (strcmp(r->places[i].pattern, pattern) == 0) return true;
    return false;
}

bool logged_by_successor(const struct request_log *l, const struct logged *earlier, const struct logged *later)
{
    if (later->session == 0 || !l->sessions[later->session - 1].is_new) return false;
    int before = earlier->session > 0 ? (int)l->sessions[earlier->session - 1].client : CLIENT_UNKNOWN;
    int after = (int)l->sessions[later->session - 1].client;
    return before == after || before < CLIENT_TEST || after < CLIENT_TEST;
}

bool logged_same_client(const struct request_log *l, const struct logged *earlier, const struct logged *later)
{
    bool has_left = !earlier->next || l->list[earlier->next].op == OP_CLOSE_SESSION;
    return later->session == earlier->session || (has_left && logged_by_successor(l, earlier, later));
}

const struct logged *logged_repetition(const struct request_log *l, const struct logged *r)
{
    for (const struct logged *later = r + 1; later < l->list + l->n; later++)
        if (strcmp(later->name, r->name) == 0 && logged_same_client(l, r, later)) return later;
    return NULL;
}

static bool place_writes(const struct logged_place *p)
{
    return p->op == OP_CREATE || p->op == OP_DELETE || p->op == OP_SET_DATA || p->op == OP_SET_ACL;
}

static bool is_parent(const struct logged_place *parent, const struct logged_place *child)
{
    return pattern_is_parent(slice_str(parent->pattern), slice_str(child->pattern));
}

static bool changes_children(const struct logged_place *p)
{
    return p->op == OP_CREATE || p->op == OP_DELETE;
}

static bool depends_on_child(const struct logged_place *parent, const struct logged_place *child)
{
    return (parent->op == OP_GET_CHILDREN || changes_children(parent)) && changes_children(child) &&
           is_parent(parent, child);
}

static bool places_conflict(const struct logged_place *a, const struct logged_place *b)
{
    if (strcmp(a->pattern, b->pattern) == 0) return place_writes(a) || place_writes(b);
    return depends_on_child(a, b) || depends_on_child(b, a);
}

static bool changes_reply(const struct logged_place *write, const struct logged_place *read)
{
    return place_changes((struct request_place){write->op, slice_str(write->pattern)},
                         (struct request_place){read->op, slice_str(read->pattern)});
}

static bool causes_event(const struct logged_place *write, const struct logged_place *event)
{
    return place_writes(write) && (strcmp(write->pattern, event->pattern) == 0 || is_parent(event, write));
}

/* Returns true if the relation holds between any operation of the first request and any of the second one. */
static bool any_pair(const struct logged *a, const struct logged *b,
                     bool (*relation)(const struct logged_place *, const struct logged_place *))
{
    for (size_t i = 0; i < a->n_places; i++)
        for (size_t j = 0; j < b->n_places; j++)
            if (relation(&a->places[i], &b->places[j])) return true;
    return false;
}

bool logged_conflict(const struct logged *a, const struct logged *b)
{
    return a->session != b->session && !a->is_event && !b->is_event && any_pair(a, b, places_conflict);
}

bool logged_changes(const struct logged *write, const struct logged *read)
{
    return write->writes && any_pair(write, read, changes_reply);
}

bool logged_can_be_old(const struct request_log *l, const struct logged *read)
{
    int64_t seen = -1; /* the last zxid that the session has got before the read */
    if (read->is_event || read->writes || read->session == 0) return false;
    for (size_t i = (size_t)(read - l->list), from = l->sessions[read->session - 1].from; i-- > from;) {
        const struct logged *r = &l->list[i];
        struct cursor rest;
        struct reply_header h;
        bool own = r->session == read->session;
        if (own && r->is_event) return false;
        if (!logged_answer(r, &h, &rest)) continue;
        if (r->writes && h.err == 0 && logged_changes(r, read)) return !own && h.zxid > seen;
        if (own && h.zxid > seen) seen = h.zxid;
    }
    return false;
}

bool logged_by_other(const struct request_log *l, const struct logged *event)
{
    for (size_t i = (size_t)(event - l->list); i-- > 0;)
        if (any_pair(&l->list[i], event, causes_event)) return l->list[i].session != event->session;
    return true;
}

/* --- the log --- */

bool request_log_add(struct request_log *l, struct slice more)
{
    if (more.len > 0) bytes_put(&l->rest, more.p, (size_t)more.len);
    for (;;) {
        struct slice left = bytes_slice(&l->rest);
        if (left.len > 0 && *left.p != 0) { /* the size of a frame begins with a zero byte */
            enum { MARK_MOST = 16 };
            int32_t len = 0;
            while (len < left.len && left.p[len] >= ' ' && left.p[len] <= 'z') len++;
            if (len == left.len) return len < MARK_MOST;
            if (left.p[len] >= ' ' || !add_mark(l, slice_of(left.p, (size_t)len))) return false;
            bytes_consume(&l->rest, (size_t)len + (left.p[len] != 0));
            continue;
        }

        if (left.len < 4) return true;
        uint32_t size = be32_get(left.p);
        if (size > TRACED_MOST + 64) return false;
        if ((uint32_t)left.len - 4 < size) return true;
        struct cursor c = cursor_over(left.p + 4, size);
        struct traced_frame f;
        if (!traced_frame_get(&c, &f)) return false;
        add_frame(l, &f);
        bytes_consume(&l->rest, 4 + size);
    }
}

void request_log_rename(struct request_log *l, struct slice aliases)
{
    l->aliases = aliases;
    map_free(&l->counts);
    for (size_t i = 0; i < l->n; i++) {
        free_names(&l->list[i]);
        name_request(l, &l->list[i]);
    }
    for (size_t i = 0; i < l->n_ephemerals; i++) {
        struct bytes pattern = {0};
        path_pattern_put(&pattern, slice_str(l->ephemerals[i].path), aliases);
        free(l->ephemerals[i].pattern);
        l->ephemerals[i].pattern = bytes_text(&pattern);
    }
}

void request_log_free(struct request_log *l)
{
    for (size_t i = 0; i < l->n; i++) {
        free_names(&l->list[i]);
        bytes_free(&l->list[i].frame);
        bytes_free(&l->list[i].answer);
    }
    free(l->list);
    free(l->sessions);
    for (size_t i = 0; i < l->n_ephemerals; i++) {
        free(l->ephemerals[i].path);
        free(l->ephemerals[i].pattern);
    }
    free(l->ephemerals);
    map_free(&l->owned);
    map_free(&l->polled);
    map_free(&l->ports);
    map_free(&l->early);
    bytes_free(&l->rest);
    map_free(&l->counts);
    map_free(&l->connections);
    map_free(&l->connects);
    map_free(&l->since_change);
    *l = (struct request_log){0};
}
