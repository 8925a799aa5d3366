/* The clients of a torture run. */
#include "launcher/tools/torture/torture_load.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/system/text.h"
#include "launcher/testing/workload/clients.h"
#include "os/clock.h"

enum {
    REGISTERS = 10,        /* number of znodes that all clients write and none deletes */
    NODES = 30,            /* number of paths that are created, written and deleted continuously */
    EPHEMERALS = 4,        /* number of ephemeral znodes for each client */
    OUTSTANDING = 4,       /* maximum number of pending operations of a client */
    OWN_QUEUED = 12,       /* maximum number of sequential znodes of a client that it has not deleted yet */
    SESSION_LASTS = 700,   /* average number of operations in a session */
    CLOSE_WITHIN_MS = 300, /* of each session at the end */
    PATH_MOST = 160,
};

struct torture_client {
    struct torture_load *of;
    int index;
    size_t session;
    int server;               /* id of the server to which it has connected last; 0 if its address is unknown */
    int64_t searches_us;      /* when it began to look for a server */
    char *queued[OWN_QUEUED]; /* sequential znodes that this client created, oldest first */
    size_t n_queued;
    int32_t versions[REGISTERS]; /* versions that this client read last; -1 if unknown */
};

/* Argument of callbacks: an operation, and its watch if there is one. */
struct pending_op {
    struct torture_client *worker;
    size_t op, watch;
    bool watched;
};
struct armed {
    struct armed *next;
    struct torture_load *of;
    size_t watch;
};

struct torture_load {
    struct load_options options;
    struct client_history *history;
    struct clients *clients;
    struct torture_client *workers;
    size_t n;
    struct armed *armed;
    size_t setting_up; /* number of initial znodes that have not been created yet */
};

/* --- responses --- */

static struct zk *zk_of(const struct torture_client *w)
{
    return clients_zk(w->of->clients, (size_t)w->index - 1);
}

void load_record_connect(struct client_history *h, size_t session, const struct zk *zk, int server, int64_t sent_us)
{
    struct history_session *s = &h->sessions[session];
    bool is_new = s->n_connected == 0;
    if (is_new) {
        s->timeout_us = zk_timeout(zk) * INT64_C(1000);
        s->is_local = true; /* until it owns an ephemeral znode */
    }
    history_session_connected(h, session, zk_session_id(zk));
    enum contact_kind kind = is_new ? CONTACT_NEW_SESSION : CONTACT_RECONNECT;
    history_contact_add(h, (struct history_contact){session, server, kind, true, sent_us, clock_us()});
}

static int server_at(const struct load_options *o, const char *address)
{
    for (size_t i = 0; i < o->servers; i++)
        if (strcmp(o->hosts[i], address) == 0) return o->members[i];
    return 0;
}

static void on_state(void *arg, size_t i, enum zk_state state)
{
    struct torture_load *l = arg;
    struct torture_client *w = &l->workers[i];
    struct client_history *h = l->history;
    struct history_session *s = &h->sessions[w->session];
    if (state == ZK_STATE_CONNECTED) {
        w->server = server_at(&l->options, zk_server(zk_of(w)));
        load_record_connect(h, w->session, zk_of(w), w->server, w->searches_us);
    }
    if (state == ZK_STATE_CONNECTING) w->searches_us = clock_us();
    enum zk_problem_kind kind = zk_problem_kind(zk_of(w));
    if ((kind == ZK_PROBLEM_PROTOCOL || kind == ZK_PROBLEM_ORDER) && !s->complaint)
        s->complaint = xstrdup(zk_problem(zk_of(w)));
}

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
    if (part->type == OP_CREATE && r->path.len > 0) part->made = xasprintf("%.*s", SLICE_ARG(r->path));
    bool stat = part->type == OP_SET_DATA || part->type == OP_GET_DATA || part->type == OP_EXISTS ||
                part->type == OP_GET_CHILDREN2 || r->op == OP_CREATE2;
    if (stat) take_stat(part, r);
    if (part->type == OP_GET_DATA && r->data.len >= 0) part->value = xasprintf("%.*s", SLICE_ARG(r->data));
    if (part->type == OP_GET_CHILDREN2) take_names(part, r->names);
}

/* Returns the first error of a multi's parts; 0 if all were executed. Stores the results only in the latter case. */
static int32_t take_multi(struct history_op *op, const struct zk_reply *r)
{
    struct cursor at = zk_multi_results(r);
    struct zk_reply part;
    size_t i = 0;
    for (; zk_multi_next(&at, &part); i++) {
        if (part.op == OP_ERROR && part.err != 0) return part.err;
        if (i < op->n_parts) take_part(&op->parts[i], &part);
    }
    return part.err ? part.err : i == op->n_parts ? 0 : ZK_MARSHALLING_ERROR;
}

static enum history_outcome outcome_of(int32_t err)
{
    if (err == ZK_OK) return HISTORY_OK;
    return err == ZK_CONNECTION_LOSS || err == ZK_OPERATION_TIMEOUT ? HISTORY_UNKNOWN : HISTORY_FAILED;
}

/* Stores results that the client needs for later requests. */
static void remember(struct torture_client *w, const struct history_op *op)
{
    const struct history_part *part = &op->parts[0];
    const char *root = w->of->history->root, *name = part->path + strlen(root);
    bool queued = part->type == OP_CREATE && part->mode == MODE_PERSISTENT_SEQUENTIAL && part->made;
    if (queued && w->n_queued < OWN_QUEUED) w->queued[w->n_queued++] = xstrdup(part->made);
    if (!part->has_stat || name[0] != '/' || name[1] != 'r') return;
    unsigned long r = strtoul(name + 2, NULL, 10);
    if (r < REGISTERS) w->versions[r] = part->stat.version;
}

int32_t load_record_reply(struct client_history *h, size_t op, const struct zk_reply *r, int server)
{
    struct history_op *o = &h->ops[op];
    struct history_session *s = &h->sessions[o->session];
    int32_t err = r->err;
    if (err == ZK_OK && o->multi)
        err = take_multi(o, r);
    else if (err == ZK_OK)
        take_part(&o->parts[0], r);
    history_answer(h, op, outcome_of(err), err, r->zxid, clock_us());
    if (err != ZK_OK) return err;

    /* The reply is also evidence for the rules of time. */
    int32_t type = o->parts[0].type;
    bool writes = type == OP_CREATE || type == OP_SET_DATA || type == OP_DELETE;
    enum contact_kind kind = writes ? CONTACT_WRITE : CONTACT_READ;
    history_contact_add(h, (struct history_contact){o->session, server, kind, true, o->begun_us, o->ended_us});
    if (o->parts[0].has_stat && o->parts[0].stat.ephemeral_owner == s->id) s->is_local = false;
    return err;
}

static void on_answer(void *arg, const struct zk_reply *r)
{
    struct pending_op *p = arg;
    struct torture_client *w = p->worker;
    struct client_history *h = w->of->history;
    struct history_op *op = &h->ops[p->op];
    int32_t err = load_record_reply(h, p->op, r, w->server);
    bool absent = p->watched && op->parts[0].type == OP_EXISTS && err == ZK_NO_NODE;
    if (p->watched && (err == ZK_OK || absent)) h->watches[p->watch].armed = op->ended;
    if (absent) h->watches[p->watch].kind = HISTORY_WATCH_EXIST;
    if (err == ZK_OK && !op->multi) remember(w, op);
    if (w->of->setting_up > 0 && err == ZK_OK && --w->of->setting_up == 0) clients_run(w->of->clients, true);
    clients_answered(w->of->clients, (size_t)w->index - 1);
    free(p);
}

static void on_watch(void *arg, int32_t type, const char *path)
{
    (void)path;
    const struct armed *a = arg;
    struct client_history *h = a->of->history;
    struct history_watch *w = &h->watches[a->watch];
    if (w->fired) return;
    w->fired = history_tick(h);
    w->event = type;
}

/* --- requests --- */

struct vector load_open_acl(void)
{
    static const uint8_t raw[] = {0,   0,   0,   1, 0, 0, 0, PERM_ALL, 0,   0,   0,   5,   'w', 'o',
                                  'r', 'l', 'd', 0, 0, 0, 6, 'a',      'n', 'y', 'o', 'n', 'e'};
    return vector_trusted(slice_of(raw, sizeof raw));
}

static struct pending_op *op_new(struct torture_client *w, bool multi)
{
    struct pending_op *p = xcalloc(1, sizeof *p);
    p->worker = w;
    p->op = history_op_add(w->of->history, w->session, multi, clock_us());
    clients_sent(w->of->clients, (size_t)w->index - 1);
    return p;
}

/* Adds a part to an operation. The value that it writes contains the index of the operation and of the part, so it is
 * unique. */
static struct history_part *part_new(struct pending_op *p, int32_t type, const char *path)
{
    struct client_history *h = p->worker->of->history;
    bool writes = type == OP_CREATE || type == OP_SET_DATA;
    char value[48];
    snprintf(value, sizeof value, "%zu.%zu", p->op, h->ops[p->op].n_parts);
    return history_part_add(h, p->op, type, path, writes ? value : NULL);
}

static const struct zk_watcher *watcher_new(struct pending_op *p, enum history_watch_kind kind, struct zk_watcher *to)
{
    struct torture_load *l = p->worker->of;
    p->watched = true;
    p->watch = history_watch_add(l->history, p->op, kind);
    struct armed *a = xcalloc(1, sizeof *a);
    *a = (struct armed){.next = l->armed, .of = l, .watch = p->watch};
    l->armed = a;
    *to = (struct zk_watcher){on_watch, a};
    return to;
}

static void ask_create(struct torture_client *w, const char *path, int32_t mode)
{
    struct pending_op *p = op_new(w, false);
    struct history_part *part = part_new(p, OP_CREATE, path);
    part->mode = mode;
    zk_create(zk_of(w), path, slice_str(part->value), load_open_acl(), mode, 0, on_answer, p);
}

static void ask_set(struct torture_client *w, const char *path, int32_t version)
{
    struct pending_op *p = op_new(w, false);
    struct history_part *part = part_new(p, OP_SET_DATA, path);
    part->version = version;
    zk_set(zk_of(w), path, slice_str(part->value), version, on_answer, p);
}

static void ask_delete(struct torture_client *w, const char *path)
{
    struct pending_op *p = op_new(w, false);
    part_new(p, OP_DELETE, path);
    zk_delete(zk_of(w), path, -1, on_answer, p);
}

static void ask_get(struct torture_client *w, const char *path, bool watch)
{
    struct pending_op *p = op_new(w, false);
    struct zk_watcher to;
    part_new(p, OP_GET_DATA, path);
    zk_get(zk_of(w), path, watch ? watcher_new(p, HISTORY_WATCH_DATA, &to) : NULL, on_answer, p);
}

static void ask_exists(struct torture_client *w, const char *path, bool watch)
{
    struct pending_op *p = op_new(w, false);
    struct zk_watcher to;
    part_new(p, OP_EXISTS, path);
    zk_exists(zk_of(w), path, watch ? watcher_new(p, HISTORY_WATCH_DATA, &to) : NULL, on_answer, p);
}

static void ask_children(struct torture_client *w, const char *path, bool watch)
{
    struct pending_op *p = op_new(w, false);
    struct zk_watcher to;
    part_new(p, OP_GET_CHILDREN2, path);
    zk_children(zk_of(w), path, watch ? watcher_new(p, HISTORY_WATCH_CHILD, &to) : NULL, on_answer, p);
}

static void ask_sync(struct torture_client *w)
{
    struct pending_op *p = op_new(w, false);
    part_new(p, OP_SYNC, w->of->history->root);
    zk_sync(zk_of(w), w->of->history->root, on_answer, p);
}

/* --- random choices --- */

static const char *below(const struct torture_client *w, char *path, const char *format, uint64_t a, uint64_t b)
{
    int n = snprintf(path, PATH_MOST, "%s/", w->of->history->root);
    snprintf(path + n, (size_t)(PATH_MOST - n), format, (unsigned long long)a, (unsigned long long)b);
    return path;
}

static uint64_t chance(struct torture_client *w, uint64_t n)
{
    return rnd_below(clients_rnd(w->of->clients, (size_t)w->index - 1), n);
}

static const char *any_register(struct torture_client *w, char *path)
{
    return below(w, path, "r%llu", chance(w, REGISTERS), 0);
}

static const char *any_node(struct torture_client *w, char *path)
{
    return below(w, path, "n/%llu", chance(w, NODES), 0);
}

/* Sends a multi that writes two registers and creates, deletes, checks or writes a third znode. */
static void ask_multi(struct torture_client *w)
{
    char path[3][PATH_MOST];
    uint64_t first = chance(w, REGISTERS), second = (first + 1 + chance(w, REGISTERS - 1)) % REGISTERS;
    below(w, path[0], "r%llu", first, 0);
    below(w, path[1], "r%llu", second, 0);
    any_node(w, path[2]);
    static const int32_t lasts[] = {OP_CREATE, OP_DELETE, OP_CHECK, OP_SET_DATA};
    int32_t types[3] = {OP_SET_DATA, OP_SET_DATA, lasts[chance(w, 4)]};
    struct pending_op *p = op_new(w, true);
    struct zk_op ops[3];
    for (int i = 0; i < 3; i++) part_new(p, types[i], path[i]);
    for (int i = 0; i < 3; i++) {
        const char *value = w->of->history->ops[p->op].parts[i].value;
        ops[i] = (struct zk_op){.type = types[i],
                                .path = path[i],
                                .data = value ? slice_str(value) : SLICE_NULL,
                                .acl = load_open_acl(),
                                .mode = MODE_PERSISTENT,
                                .version = -1};
    }
    zk_multi(zk_of(w), ops, 3, on_answer, p);
}

static void act_on_queue(struct torture_client *w, bool make)
{
    char path[PATH_MOST];
    if (make && w->n_queued + clients_pending(w->of->clients, (size_t)w->index - 1) < OWN_QUEUED) {
        ask_create(w, below(w, path, "q/s-", 0, 0), MODE_PERSISTENT_SEQUENTIAL);
    } else if (w->n_queued > 0) {
        ask_delete(w, w->queued[0]);
        free(w->queued[0]);
        memmove(w->queued, w->queued + 1, --w->n_queued * sizeof *w->queued);
    }
}

static void act_on_register(struct torture_client *w, bool conditional)
{
    char path[PATH_MOST];
    uint64_t r = chance(w, REGISTERS);
    ask_set(w, below(w, path, "r%llu", r, 0), conditional ? w->versions[r] : -1);
}

static void act_on_ephemeral(struct torture_client *w, bool make)
{
    char path[PATH_MOST];
    below(w, path, "e/%llu-%llu", (uint64_t)w->index, chance(w, EPHEMERALS));
    if (make)
        ask_create(w, path, chance(w, 4) ? MODE_EPHEMERAL : MODE_EPHEMERAL_SEQUENTIAL);
    else
        ask_delete(w, path);
}

static void act_on_children(struct torture_client *w)
{
    static const char *const folders[] = {"n", "q", "e"};
    char path[PATH_MOST];
    ask_children(w, below(w, path, folders[chance(w, 3)], 0, 0), chance(w, 2) == 0);
}

static void act_at_random(struct torture_client *w)
{
    char path[PATH_MOST];
    uint64_t x = chance(w, 100);
    if (x < 18)
        ask_get(w, any_register(w, path), chance(w, 5) == 0);
    else if (x < 36)
        act_on_register(w, chance(w, 3) == 0);
    else if (x < 47)
        ask_create(w, any_node(w, path), MODE_PERSISTENT);
    else if (x < 52)
        ask_set(w, any_node(w, path), -1);
    else if (x < 60)
        ask_delete(w, any_node(w, path));
    else if (x < 71)
        act_on_queue(w, x < 66);
    else if (x < 78)
        act_on_ephemeral(w, x < 76);
    else if (x < 86)
        ask_multi(w);
    else if (x < 90) {
        ask_sync(w);
        ask_get(w, any_register(w, path), false);
    } else if (x < 94)
        act_on_children(w);
    else if (x < 97)
        ask_get(w, any_node(w, path), chance(w, 2) == 0);
    else
        ask_exists(w, any_node(w, path), chance(w, 2) == 0);
}

/* --- sessions --- */

static void set_up(struct torture_load *l)
{
    static const char *const folders[] = {"n", "q", "e"};
    struct torture_client *w = &l->workers[0];
    char path[PATH_MOST];
    ask_create(w, l->history->root, MODE_PERSISTENT);
    for (size_t i = 0; i < 3; i++) ask_create(w, below(w, path, folders[i], 0, 0), MODE_PERSISTENT);
    for (uint64_t i = 0; i < REGISTERS; i++) ask_create(w, below(w, path, "r%llu", i, 0), MODE_PERSISTENT);
    l->setting_up = 4 + REGISTERS;
}

static void begin_session(void *arg, size_t i)
{
    struct torture_load *l = arg;
    l->workers[i].session = history_session_add(l->history, l->workers[i].index);
    l->workers[i].searches_us = clock_us();
}

/* A session that has not expired is closed or abandoned at random. */
static bool end_session(void *arg, size_t i, bool expired)
{
    struct torture_load *l = arg;
    struct torture_client *w = &l->workers[i];
    bool closes = !expired && chance(w, 2);
    history_session_end(l->history, w->session,
                        expired  ? HISTORY_EXPIRED
                        : closes ? HISTORY_CLOSED
                                 : HISTORY_ABANDONED,
                        clock_us());
    return closes;
}

static void act(void *arg, size_t i)
{
    struct torture_load *l = arg;
    struct torture_client *w = &l->workers[i];
    act_at_random(w);
    if (chance(w, SESSION_LASTS) == 0 && zk_state(zk_of(w)) == ZK_STATE_CONNECTED) clients_renew(l->clients, i);
}

void load_last_words(struct torture_load *l)
{
    for (size_t i = 0; i < l->n; i++) {
        ask_sync(&l->workers[i]);
        ask_get(&l->workers[i], l->history->root, false);
    }
}

/* --- the load --- */

static const struct clients_workload workload = {begin_session, on_state, act, end_session};

struct torture_load *load_new(const struct load_options *o)
{
    struct torture_load *l = xcalloc(1, sizeof *l);
    l->options = *o;
    l->history = o->history;
    l->n = o->clients;
    l->workers = xcalloc(l->n, sizeof *l->workers);
    for (size_t i = 0; i < l->n; i++) {
        l->workers[i] = (struct torture_client){.of = l, .index = (int)i + 1};
        for (size_t k = 0; k < REGISTERS; k++) l->workers[i].versions[k] = -1;
    }
    const struct clients_options clients = {.workload = &workload,
                                            .arg = l,
                                            .connect = o->connect,
                                            .tls = o->tls,
                                            .timeout_ms = o->timeout_ms,
                                            .n = l->n,
                                            .pending_most = OUTSTANDING,
                                            .rate = o->rate,
                                            .random = true,
                                            .seed = o->seed};
    l->clients = clients_new(&clients);
    set_up(l);
    return l;
}

void load_free(struct torture_load *l)
{
    clients_free(l->clients, CLOSE_WITHIN_MS);
    for (size_t i = 0; i < l->n; i++) {
        struct torture_client *w = &l->workers[i];
        for (size_t k = 0; k < w->n_queued; k++) free(w->queued[k]);
    }
    for (struct armed *a = l->armed, *next; a; a = next) {
        next = a->next;
        free(a);
    }
    free(l->workers);
    free(l);
}

size_t load_fds(const struct torture_load *l)
{
    return clients_fds(l->clients);
}

int load_polls(const struct torture_load *l, struct pollfd *fds)
{
    return clients_polls(l->clients, fds);
}

void load_iterate(struct torture_load *l, const struct pollfd *fds)
{
    clients_iterate(l->clients, fds);
}

bool load_started(const struct torture_load *l)
{
    return l->setting_up == 0;
}

void load_stop(struct torture_load *l)
{
    clients_run(l->clients, false);
}

bool load_idle(const struct torture_load *l)
{
    return clients_idle(l->clients);
}

bool load_connected(const struct torture_load *l)
{
    return clients_connected(l->clients);
}
