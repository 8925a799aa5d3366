/* Stores and prints the recorded history of a workload. */
#include "launcher/tools/torture/verdict/history.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/torture/verdict/spans.h"

/* --- questions --- */

bool history_covers(const struct client_history *h, const char *path)
{
    size_t len = strlen(h->root);
    return strncmp(path, h->root, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

bool history_is_write(const struct history_op *o)
{
    int32_t type = o->parts[0].type;
    return o->multi || type == OP_CREATE || type == OP_SET_DATA || type == OP_DELETE;
}

bool history_is_answered(const struct history_op *o)
{
    return (o->outcome == HISTORY_OK || o->outcome == HISTORY_FAILED) && o->zxid > 0;
}

bool history_reconnected(const struct history_session *s, int64_t from, int64_t to)
{
    const struct sorted ticks = {s->connected, s->n_connected};
    return sorted_upto(&ticks, to - 1) > sorted_upto(&ticks, from);
}

/* --- printing --- */

const char *history_event_name(int32_t event)
{
    switch (event) {
    case EVENT_CREATED: return "NodeCreated";
    case EVENT_DELETED: return "NodeDeleted";
    case EVENT_DATA_CHANGED: return "NodeDataChanged";
    case EVENT_CHILDREN_CHANGED: return "NodeChildrenChanged";
    default: return "of an unknown type";
    }
}

static void stat_put(struct bytes *b, const struct zk_stat *s)
{
    bytes_printf(b,
                 " [version=%d czxid=0x%" PRIx64 " mzxid=0x%" PRIx64 " pzxid=0x%" PRIx64 " cversion=%d numChildren=%d",
                 s->version, (uint64_t)s->czxid, (uint64_t)s->mzxid, (uint64_t)s->pzxid, s->cversion, s->num_children);
    if (s->ephemeral_owner) bytes_printf(b, " ephemeralOwner=0x%" PRIx64, (uint64_t)s->ephemeral_owner);
    bytes_printf(b, "]");
}

static void part_put(struct bytes *b, const struct history_op *o, const struct history_part *p)
{
    bytes_printf(b, " %s %s", opcode_name(p->type), p->path);
    if (p->type == OP_CREATE && p->mode) bytes_printf(b, " mode %d", p->mode);
    if (p->version >= 0) bytes_printf(b, " if version %d", p->version);
    if (p->value) bytes_printf(b, " '%s'", p->value);
    if (p->made && strcmp(p->made, p->path) != 0) bytes_printf(b, " made %s", p->made);
    if (p->err) bytes_printf(b, " %s", zk_error_name(p->err));
    if (p->has_stat) stat_put(b, &p->stat);
    if (p->n_names) bytes_printf(b, " %zu children:", p->n_names);
    for (size_t i = 0; i < p->n_names; i++) bytes_printf(b, " %s", p->names[i]);
    if (o->n_parts > 1) bytes_printf(b, ";");
}

static double seconds(const struct client_history *h, int64_t us)
{
    return (double)(us - h->zero_us) / 1e6;
}

void history_op_put(struct bytes *b, const struct client_history *h, size_t op)
{
    static const char *const outcomes[] = {"no answer", "ok", "refused", "unknown"};
    const struct history_op *o = &h->ops[op];
    const struct history_session *s = &h->sessions[o->session];
    bytes_printf(b, "%10.6f  c%d 0x%" PRIx64 " #%zu", seconds(h, o->begun_us), s->client, (uint64_t)s->id, op);
    if (o->multi) bytes_printf(b, " multi");
    for (size_t i = 0; i < o->n_parts; i++) part_put(b, o, &o->parts[i]);
    bytes_printf(b, " -> %s", outcomes[o->outcome]);
    if (o->err) bytes_printf(b, " %s", zk_error_name(o->err));
    if (o->zxid) bytes_printf(b, " with zxid 0x%" PRIx64, (uint64_t)o->zxid);
    if (o->server && o->zxid) bytes_printf(b, " from zoo%d", o->server);
    if (o->ended) bytes_printf(b, " at %.6f", seconds(h, o->ended_us));
    bytes_printf(b, " (%" PRId64 "-%" PRId64 ")\n", o->begun, o->ended);
}

void history_znode_put(struct bytes *b, const struct history_tree *t, const struct history_znode *z)
{
    bytes_printf(b, "       end  zoo%d %s %.100s", t->member, z->path, z->value ? z->value : "(null)");
    stat_put(b, &z->stat);
    bytes_printf(b, "\n");
}

static void session_put(struct bytes *b, const struct client_history *h, size_t i)
{
    static const char *const ends[] = {"lives", "expired", "closed", "abandoned"};
    const struct history_session *s = &h->sessions[i];
    bytes_printf(b, "   session  c%d 0x%" PRIx64 " %s (%" PRId64 "-%" PRId64 ")", s->client, (uint64_t)s->id,
                 ends[s->end], s->begun, s->ended);
    for (size_t k = 0; k < s->n_connected; k++) bytes_printf(b, "%s%" PRId64, k ? " " : " connected ", s->connected[k]);
    if (s->complaint) bytes_printf(b, " complaint: %s", s->complaint);
    bytes_printf(b, "\n");
}

/* Appends nothing for a served read or write, because it has a line as an operation. */
static void contact_put(struct bytes *b, const struct client_history *h, const struct history_contact *c)
{
    static const char *const kinds[] = {"new session", "reconnect", "read", "write"};
    if (c->served && (c->kind == CONTACT_READ || c->kind == CONTACT_WRITE)) return;
    bytes_printf(b, "%10.6f  %s at zoo%d -> ", seconds(h, c->sent_us), kinds[c->kind], c->server);
    if (c->served)
        bytes_printf(b, "0x%" PRIx64, (uint64_t)h->sessions[c->session].id);
    else
        bytes_printf(b, "no answer");
    bytes_printf(b, " at %.6f\n", seconds(h, c->ended_us));
}

void history_put(struct bytes *b, const struct client_history *h)
{
    for (size_t i = 0; i < h->n_sessions; i++) session_put(b, h, i);
    for (size_t i = 0; i < h->n_faults; i++) {
        const struct history_fault *f = &h->faults[i];
        bytes_printf(b, "%10.6f  fault %s %s%s until %.6f\n", seconds(h, f->begun_us), f->kind, f->target,
                     f->refused ? " (refused)" : "", f->ended_us ? seconds(h, f->ended_us) : 0.0);
    }
    for (size_t i = 0; i < h->n_ops; i++) history_op_put(b, h, i);
    for (size_t i = 0; i < h->n_contacts; i++) contact_put(b, h, &h->contacts[i]);
    for (size_t i = 0; i < h->n_watches; i++) {
        const struct history_watch *w = &h->watches[i];
        if (w->armed)
            bytes_printf(b,
                         "     watch  of operation #%zu: set at position %" PRId64 ", fired at position %" PRId64
                         ", event type %d\n",
                         w->op, w->armed, w->fired, w->event);
    }
    for (size_t i = 0; i < h->n_trees; i++) {
        for (size_t k = 0; k < h->trees[i].n; k++) history_znode_put(b, &h->trees[i], &h->trees[i].znodes[k]);
    }
}

/* --- memory --- */

static void part_free(struct history_part *p)
{
    for (size_t i = 0; i < p->n_names; i++) free(p->names[i]);
    free(p->names);
    free(p->path);
    free(p->value);
    free(p->made);
}

static void tree_free(struct history_tree *t)
{
    for (size_t i = 0; i < t->n; i++) {
        free(t->znodes[i].path);
        free(t->znodes[i].value);
    }
    free(t->znodes);
}

static int by_path(const void *a, const void *b)
{
    return strcmp(((const struct history_znode *)a)->path, ((const struct history_znode *)b)->path);
}

/* --- recording --- */

void client_history_init(struct client_history *h, const char *root, int64_t zero_us)
{
    *h = (struct client_history){.zero_us = zero_us, .root = xstrdup(root)};
}

void client_history_free(struct client_history *h)
{
    for (size_t i = 0; i < h->n_ops; i++) {
        for (size_t k = 0; k < h->ops[i].n_parts; k++) part_free(&h->ops[i].parts[k]);
        free(h->ops[i].parts);
    }
    for (size_t i = 0; i < h->n_sessions; i++) {
        free(h->sessions[i].connected);
        free(h->sessions[i].watching);
        free(h->sessions[i].complaint);
    }
    for (size_t i = 0; i < h->n_faults; i++) free(h->faults[i].target);
    for (size_t i = 0; i < h->n_trees; i++) tree_free(&h->trees[i]);
    for (size_t i = 0; i < h->n_strays; i++) free(h->strays[i].path);
    free(h->strays);
    free(h->leaders);
    free(h->ops);
    free(h->answers);
    free(h->contacts);
    free(h->sessions);
    free(h->watches);
    free(h->faults);
    free(h->trees);
    free(h->root);
    *h = (struct client_history){0};
}

int64_t history_tick(struct client_history *h)
{
    return ++h->clock;
}

size_t history_session_add(struct client_history *h, int client)
{
    h->sessions = xrealloc(h->sessions, (h->n_sessions + 1) * sizeof *h->sessions);
    h->sessions[h->n_sessions] = (struct history_session){.client = client, .begun = history_tick(h)};
    return h->n_sessions++;
}

size_t history_op_add(struct client_history *h, size_t session, bool multi, int64_t now_us)
{
    h->ops = room_for_next(h->ops, h->n_ops, sizeof *h->ops);
    h->ops[h->n_ops] =
        (struct history_op){.session = session, .begun = history_tick(h), .begun_us = now_us, .multi = multi};
    return h->n_ops++;
}

void history_watch_add(struct client_history *h, size_t op)
{
    const struct history_op *o = &h->ops[op];
    int32_t type = o->parts[0].type;
    bool is_absent = type == OP_EXISTS && o->err == ZK_NO_NODE;
    if (o->outcome != HISTORY_OK && !is_absent) return;

    struct history_session *s = &h->sessions[o->session];
    s->watching = room_for_next(s->watching, s->n_watching, sizeof *s->watching);
    s->watching[s->n_watching++] = h->n_watches;

    enum history_watch_kind kind = is_absent ? HISTORY_WATCH_EXIST : HISTORY_WATCH_DATA;
    if (type == OP_GET_CHILDREN || type == OP_GET_CHILDREN2) kind = HISTORY_WATCH_CHILD;
    h->watches = room_for_next(h->watches, h->n_watches, sizeof *h->watches);
    h->watches[h->n_watches++] = (struct history_watch){.op = op, .kind = kind, .armed = o->ended};
}

bool history_event_add(struct client_history *h, size_t session, int32_t event, struct slice path, int64_t zxid)
{
    struct history_session *s = &h->sessions[session];
    int64_t tick = history_tick(h);
    bool has_matched = false;
    size_t kept = 0;

    for (size_t i = 0; i < s->n_watching; i++) {
        struct history_watch *w = &h->watches[s->watching[i]];
        bool of_children = w->kind == HISTORY_WATCH_CHILD;
        bool fits = event == EVENT_DELETED || (!w->fired && of_children == (event == EVENT_CHILDREN_CHANGED));
        bool matches = fits && slice_equal(path, slice_str(h->ops[w->op].parts[0].path));
        bool fires = matches && !w->fired;
        if (fires) *w = (struct history_watch){w->op, w->kind, w->armed, tick, event, zxid};
        has_matched |= matches;

        /* setWatches reports a deletion once for the data watch, and once more for the child watch. */
        bool may_repeat = fires && of_children && event == EVENT_DELETED && history_reconnected(s, w->armed, tick);
        if (!matches || may_repeat) s->watching[kept++] = s->watching[i];
    }
    s->n_watching = kept;
    return has_matched;
}

void history_stray_add(struct client_history *h, size_t session, int32_t event, struct slice path)
{
    h->strays = room_for_next(h->strays, h->n_strays, sizeof *h->strays);
    h->strays[h->n_strays++] = (struct history_stray){session, h->clock, event, xasprintf("%.*s", SLICE_ARG(path))};
}

void history_complain(struct client_history *h, size_t session, const char *format, ...)
{
    if (h->sessions[session].complaint) return;
    va_list ap;
    va_start(ap, format);
    h->sessions[session].complaint = xvasprintf(format, ap);
    va_end(ap);
}

size_t history_fault_add(struct client_history *h, const char *kind, const char *target, bool deposes, int64_t now_us)
{
    h->faults = xrealloc(h->faults, (h->n_faults + 1) * sizeof *h->faults);
    h->faults[h->n_faults] = (struct history_fault){.kind = kind,
                                                    .target = xstrdup(target),
                                                    .deposes = deposes,
                                                    .begun_us = now_us,
                                                    .servers = HISTORY_ALL_SERVERS};
    return h->n_faults++;
}

struct history_part *history_part_add(struct client_history *h, size_t op, int32_t type, const char *path,
                                      const char *value)
{
    struct history_op *o = &h->ops[op];
    o->parts = xrealloc(o->parts, (o->n_parts + 1) * sizeof *o->parts);
    struct history_part *p = &o->parts[o->n_parts++];
    *p = (struct history_part){
        .type = type, .path = xstrdup(path), .version = -1, .value = value ? xstrdup(value) : NULL};
    return p;
}

void history_answer(struct client_history *h, size_t op, enum history_outcome outcome, int32_t err, int64_t zxid,
                    int64_t now_us)
{
    struct history_op *o = &h->ops[op];
    o->ended = history_tick(h);
    o->ended_us = now_us;
    o->outcome = outcome;
    o->err = err;
    o->zxid = zxid;
    h->answers = room_for_next(h->answers, h->n_answers, sizeof *h->answers);
    h->answers[h->n_answers++] = op;
}

void history_leader_add(struct client_history *h, struct history_leader leader)
{
    const struct history_leader *last = h->n_leaders ? &h->leaders[h->n_leaders - 1] : NULL;
    if (last && last->epoch == leader.epoch && last->server == leader.server) return;
    h->leaders = room_for_next(h->leaders, h->n_leaders, sizeof *h->leaders);
    h->leaders[h->n_leaders++] = leader;
}

void history_contact_add(struct client_history *h, struct history_contact contact)
{
    h->contacts = room_for_next(h->contacts, h->n_contacts, sizeof *h->contacts);
    h->contacts[h->n_contacts++] = contact;
}

void history_session_connected(struct client_history *h, size_t session, int64_t id)
{
    struct history_session *s = &h->sessions[session];
    s->id = id;
    s->connected = xrealloc(s->connected, (s->n_connected + 1) * sizeof *s->connected);
    s->connected[s->n_connected++] = history_tick(h);
}

const struct history_session *history_session_find(const struct client_history *h, int64_t id)
{
    for (size_t i = 0; id != 0 && i < h->n_sessions; i++) {
        if (h->sessions[i].id == id) return &h->sessions[i];
    }
    return NULL;
}

void history_session_end(struct client_history *h, size_t session, enum history_end end, int64_t now_us)
{
    struct history_session *s = &h->sessions[session];
    if (s->end != HISTORY_LIVES) return;
    s->end = end;
    s->ended = history_tick(h);
    s->ended_us = now_us;
}

void history_trees_begin(struct client_history *h, const int *members, size_t n)
{
    for (size_t i = 0; i < h->n_trees; i++) tree_free(&h->trees[i]);
    free(h->trees);
    h->trees = xcalloc(n, sizeof *h->trees);
    h->n_trees = n;
    for (size_t i = 0; i < n; i++) h->trees[i] = (struct history_tree){.member = members[i], .begun = history_tick(h)};
}

void history_znode_add(struct history_tree *t, const char *path, struct slice value, const struct zk_stat *stat)
{
    t->znodes = room_for_next(t->znodes, t->n, sizeof *t->znodes);
    char *text = slice_is_null(value) ? NULL : xasprintf("%.*s", SLICE_ARG(value));
    t->znodes[t->n++] = (struct history_znode){xstrdup(path), text, *stat};
}

void history_trees_end(struct client_history *h)
{
    for (size_t i = 0; i < h->n_trees; i++) {
        if (h->trees[i].n) qsort(h->trees[i].znodes, h->trees[i].n, sizeof *h->trees[i].znodes, by_path);
    }
}
