/* The clients of a torture run. */
#include "launcher/tools/torture/torture_load.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/system/text.h"
#include "launcher/testing/workload/clients.h"
#include "launcher/tools/torture/torture_record.h"
#include "os/clock.h"

enum {
    REGISTERS = 10,        /* number of znodes that all clients write and none deletes */
    NODES = 30,            /* number of paths that are created, written and deleted continuously */
    PARENTS = 6,           /* number of these paths that can have a child */
    EPHEMERALS = 4,        /* number of ephemeral znodes for each client */
    OUTSTANDING = 4,       /* maximum number of pending operations of a client */
    OWN_QUEUED = 12,       /* maximum number of sequential znodes of a client that it has not deleted yet */
    SESSION_LASTS = 700,   /* average number of operations in a session */
    MOVE_EVERY = 50,       /* average number of operations between two reconnects before the first fault */
    MOVE_PAUSE_MS = 80,    /* before half of these, so that the client misses events */
    CLOSE_WITHIN_MS = 300, /* of each session at the end */
    PATH_MOST = 160,
};

/* The parents of those paths, of the sequential znodes, of the ephemeral znodes, and of the lock's queue. */
static const char *const folders[] = {"n", "q", "e", "l"};
enum { FOLDERS = sizeof folders / sizeof *folders };

enum lock_phase { LOCK_IDLE, LOCK_ASKING, LOCK_QUEUED, LOCK_BEHIND, LOCK_HELD };

struct torture_client {
    struct torture_load *of;
    int index;
    size_t session;
    int server;               /* id of the server to which it has connected last; 0 if its address is unknown */
    int64_t searches_us;      /* when it began to look for a server */
    char *queued[OWN_QUEUED]; /* sequential znodes that this client created, oldest first */
    size_t n_queued;
    int32_t versions[REGISTERS]; /* versions that this client read last; -1 if unknown */
    bool is_closing;             /* it has sent closeSession */
    bool is_moving;              /* it reconnects as soon as its requests are answered */
    enum lock_phase lock;
    char ticket[PATH_MOST], predecessor[PATH_MOST]; /* its znode in the queue of the lock, and the previous one */
};

/* The argument of on_answer(). */
struct pending_op {
    struct torture_client *worker;
    size_t op;
    bool watched, is_for_lock;
};

struct torture_load {
    struct load_options options;
    struct client_history *history;
    struct clients *clients;
    struct torture_client *workers;
    size_t n;
    size_t setting_up; /* number of initial znodes that have not been created yet */
};

/* --- responses --- */

static struct zk *zk_of(const struct torture_client *w)
{
    return clients_zk(w->of->clients, (size_t)w->index - 1);
}

static int server_at(const struct load_options *o, const char *address)
{
    for (size_t i = 0; i < o->servers; i++)
        if (strcmp(o->hosts[i], address) == 0) return o->members[i];
    return 0;
}

static void on_event(void *arg, const struct watcher_event *e)
{
    struct torture_client *w = arg;
    load_record_event(w->of->history, w->session, e, zk_event_zxid(zk_of(w)));
}

static void on_state(void *arg, size_t i, enum zk_state state)
{
    struct torture_load *l = arg;
    struct torture_client *w = &l->workers[i];
    if (state == ZK_STATE_CONNECTED) {
        w->server = server_at(&l->options, zk_server(zk_of(w)));
        load_record_connect(l->history, w->session, zk_of(w), w->server, w->searches_us);
        zk_observe_events(zk_of(w), on_event, w);
    }
    if (state == ZK_STATE_CONNECTING) w->searches_us = clock_us();
    load_record_problem(l->history, w->session, zk_of(w));
}

/* Takes the next step of the lock recipe from a reply. */
static void follow_lock(struct torture_client *w, const struct history_op *op)
{
    const struct history_part *part = &op->parts[0];
    if (part->type == OP_CREATE) {
        snprintf(w->ticket, sizeof w->ticket, "%s", part->made ? part->made : "");
        w->lock = strchr(w->ticket, '/') ? LOCK_QUEUED : LOCK_IDLE;
        return;
    }

    w->lock = LOCK_QUEUED;
    if (op->outcome != HISTORY_OK) return;
    const char *own = strrchr(w->ticket, '/') + 1, *before = "";
    for (size_t i = 0; i < part->n_names; i++)
        if (strcmp(part->names[i], own) < 0 && strcmp(part->names[i], before) > 0) before = part->names[i];
    snprintf(w->predecessor, sizeof w->predecessor, "%s/%s", part->path, before);
    w->lock = *before ? LOCK_BEHIND : LOCK_HELD;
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

static void on_answer(void *arg, const struct zk_reply *r)
{
    struct pending_op *p = arg;
    struct torture_client *w = p->worker;
    struct client_history *h = w->of->history;
    struct history_op *op = &h->ops[p->op];
    int32_t err = load_record_reply(h, p->op, r, w->server);
    if (p->watched) history_watch_add(h, p->op);
    if (p->is_for_lock) follow_lock(w, op);
    if (op->parts[0].type == OP_CLOSE_SESSION)
        clients_renew(w->of->clients, (size_t)w->index - 1);
    else if (err == ZK_OK && !op->multi)
        remember(w, op);
    if (w->of->setting_up > 0 && err == ZK_OK && --w->of->setting_up == 0) clients_run(w->of->clients, true);
    clients_answered(w->of->clients, (size_t)w->index - 1);
    free(p);
}

/* on_event() records all events. This watcher only makes the client library set its watches again after a reconnect. */
static void on_watch(void *arg, int32_t type, const char *path)
{
    (void)arg;
    (void)type;
    (void)path;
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

static struct pending_op *ask_create(struct torture_client *w, const char *path, int32_t mode)
{
    struct pending_op *p = op_new(w, false);
    struct history_part *part = part_new(p, OP_CREATE, path);
    part->mode = mode;
    zk_create(zk_of(w), path, slice_str(part->value), load_open_acl(), mode, 0, on_answer, p);
    return p;
}

static void ask_set(struct torture_client *w, const char *path, int32_t version)
{
    struct pending_op *p = op_new(w, false);
    struct history_part *part = part_new(p, OP_SET_DATA, path);
    part->version = version;
    zk_set(zk_of(w), path, slice_str(part->value), version, on_answer, p);
}

static void ask_delete(struct torture_client *w, const char *path, int32_t version)
{
    struct pending_op *p = op_new(w, false);
    part_new(p, OP_DELETE, path)->version = version;
    zk_delete(zk_of(w), path, version, on_answer, p);
}

/* type: OP_GET_DATA, OP_EXISTS or OP_GET_CHILDREN2. */
static struct pending_op *ask_read(struct torture_client *w, int32_t type, const char *path, bool watch)
{
    static const struct zk_watcher watcher = {on_watch, NULL};
    const struct zk_watcher *to = watch ? &watcher : NULL;
    struct pending_op *p = op_new(w, false);
    p->watched = watch;
    part_new(p, type, path);

    if (type == OP_GET_DATA)
        zk_get(zk_of(w), path, to, on_answer, p);
    else if (type == OP_EXISTS)
        zk_exists(zk_of(w), path, to, on_answer, p);
    else
        zk_children(zk_of(w), path, to, on_answer, p);
    return p;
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

/* Some of these znodes have a child, so that a create can lack its parent and a delete can find a child. */
static const char *any_node(struct torture_client *w, char *path)
{
    if (chance(w, 8) == 0) return below(w, path, "n/%llu/c", chance(w, PARENTS), 0);
    return below(w, path, "n/%llu", chance(w, NODES), 0);
}

/* Returns an expected version for any_node(). These znodes are young, so it can be too low, correct or too high. */
static int32_t any_version(struct torture_client *w)
{
    return chance(w, 3) ? -1 : (int32_t)chance(w, 3);
}

static int32_t any_read(struct torture_client *w)
{
    static const int32_t types[] = {OP_GET_DATA, OP_GET_DATA, OP_EXISTS, OP_EXISTS, OP_GET_CHILDREN2};
    return types[chance(w, sizeof types / sizeof *types)];
}

/* Sends a multi whose parts write registers, or create, delete, check or write other znodes. Each part can fail, and
 * can depend on an earlier one. */
static void ask_multi(struct torture_client *w)
{
    enum { PARTS = 3 };
    static const int32_t types[] = {OP_CREATE, OP_DELETE, OP_CHECK, OP_SET_DATA};
    struct pending_op *p = op_new(w, true);
    struct zk_op ops[PARTS];
    char path[PATH_MOST], node[PATH_MOST];

    for (int i = 0; i < PARTS; i++) {
        if (i == 0 || chance(w, 3) == 0) any_node(w, node);
        uint64_t x = chance(w, 100);
        struct history_part *part;
        if (x < 55) {
            part = part_new(p, OP_SET_DATA, any_register(w, path));
        } else if (x < 58) {
            part = part_new(p, OP_CREATE, below(w, path, "e/m-", 0, 0));
            part->mode = MODE_EPHEMERAL_SEQUENTIAL;
        } else {
            part = part_new(p, types[chance(w, sizeof types / sizeof *types)], node);
            if (part->type != OP_CREATE) part->version = any_version(w);
        }
        ops[i] = (struct zk_op){.type = part->type,
                                .path = part->path,
                                .data = part->value ? slice_str(part->value) : SLICE_NULL,
                                .acl = load_open_acl(),
                                .mode = part->mode,
                                .version = part->version};
    }
    zk_multi(zk_of(w), ops, PARTS, on_answer, p);
}

static void act_on_queue(struct torture_client *w, bool make)
{
    char path[PATH_MOST];
    if (make && w->n_queued + clients_pending(w->of->clients, (size_t)w->index - 1) < OWN_QUEUED) {
        ask_create(w, below(w, path, "q/s-", 0, 0), MODE_PERSISTENT_SEQUENTIAL);
    } else if (w->n_queued > 0) {
        ask_delete(w, w->queued[0], -1);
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

/* A client writes its own ephemeral znodes, and watches those of any client. */
static void act_on_ephemeral(struct torture_client *w)
{
    char own[PATH_MOST], path[PATH_MOST];
    uint64_t number = chance(w, EPHEMERALS), x = chance(w, 20);
    below(w, own, "e/%llu-%llu", (uint64_t)w->index, number);
    if (x < 10)
        ask_create(w, own, chance(w, 4) ? MODE_EPHEMERAL : MODE_EPHEMERAL_SEQUENTIAL);
    else if (x < 14)
        ask_delete(w, own, -1);
    else if (x < 15)
        ask_set(w, own, -1);
    else if (x < 16) /* must fail */
        ask_create(w, below(w, path, "e/%llu-%llu/c", (uint64_t)w->index, number), MODE_PERSISTENT);
    else
        ask_read(w, any_read(w), below(w, path, "e/%llu-%llu", 1 + chance(w, w->of->n), number), true);
}

/* Follows ZooKeeper's lock recipe. A waiting client also lists the queue again, which reveals a missing event. */
static void act_on_lock(struct torture_client *w)
{
    char path[PATH_MOST];
    switch (w->lock) {
    case LOCK_IDLE:
        ask_create(w, below(w, path, "l/lock-", 0, 0), MODE_EPHEMERAL_SEQUENTIAL)->is_for_lock = true;
        w->lock = LOCK_ASKING;
        break;
    case LOCK_QUEUED:
        ask_read(w, OP_GET_CHILDREN2, below(w, path, "l", 0, 0), false)->is_for_lock = true;
        w->lock = LOCK_ASKING;
        break;
    case LOCK_BEHIND:
        ask_read(w, chance(w, 2) ? OP_EXISTS : OP_GET_DATA, w->predecessor, true);
        w->lock = LOCK_QUEUED;
        break;
    case LOCK_HELD:
        ask_delete(w, w->ticket, -1);
        w->lock = LOCK_IDLE;
        break;
    case LOCK_ASKING: break;
    }
}

static void act_at_random(struct torture_client *w)
{
    char path[PATH_MOST];
    uint64_t x = chance(w, 100);
    if (x < 14)
        ask_read(w, OP_GET_DATA, any_register(w, path), chance(w, 5) == 0);
    else if (x < 28)
        act_on_register(w, chance(w, 3) == 0);
    else if (x < 37)
        ask_create(w, any_node(w, path), MODE_PERSISTENT);
    else if (x < 42)
        ask_set(w, any_node(w, path), any_version(w));
    else if (x < 50)
        ask_delete(w, any_node(w, path), any_version(w));
    else if (x < 59)
        act_on_queue(w, x < 55);
    else if (x < 68)
        act_on_ephemeral(w);
    else if (x < 73)
        act_on_lock(w);
    else if (x < 83)
        ask_multi(w);
    else if (x < 87) {
        ask_sync(w);
        ask_read(w, OP_GET_DATA, any_register(w, path), false);
    } else if (x < 91)
        ask_read(w, OP_GET_CHILDREN2, below(w, path, folders[chance(w, FOLDERS)], 0, 0), chance(w, 2) == 0);
    else
        ask_read(w, any_read(w), any_node(w, path), chance(w, 2) == 0);
}

/* --- sessions --- */

static void set_up(struct torture_load *l)
{
    struct torture_client *w = &l->workers[0];
    char path[PATH_MOST];
    ask_create(w, l->history->root, MODE_PERSISTENT);
    for (size_t i = 0; i < FOLDERS; i++) ask_create(w, below(w, path, folders[i], 0, 0), MODE_PERSISTENT);
    for (uint64_t i = 0; i < REGISTERS; i++) ask_create(w, below(w, path, "r%llu", i, 0), MODE_PERSISTENT);
    l->setting_up = 1 + FOLDERS + REGISTERS;
}

static void begin_session(void *arg, size_t i)
{
    struct torture_load *l = arg;
    l->workers[i].session = history_session_add(l->history, l->workers[i].index);
    l->workers[i].searches_us = clock_us();
    l->workers[i].is_closing = l->workers[i].is_moving = false;
    l->workers[i].lock = LOCK_IDLE;
}

/* act() has already sent the close, if the session gets one. */
static bool end_session(void *arg, size_t i, bool expired)
{
    struct torture_load *l = arg;
    struct torture_client *w = &l->workers[i];
    enum history_end end = w->is_closing ? HISTORY_CLOSED : HISTORY_ABANDONED;
    history_session_end(l->history, w->session, expired ? HISTORY_EXPIRED : end, clock_us());
    return false;
}

/* Watches a change of its own, and then reconnects. This tests setWatches at its limit: the change usually has the
 * last zxid that the client has received. */
static void begin_move(struct torture_client *w)
{
    char path[PATH_MOST];
    if (chance(w, 2)) {
        ask_set(w, any_register(w, path), -1);
        ask_read(w, OP_GET_DATA, path, true);
    } else {
        act_on_queue(w, w->n_queued == 0);
        ask_read(w, OP_GET_CHILDREN2, below(w, path, "q", 0, 0), true);
    }
    w->is_moving = true;
}

static void act(void *arg, size_t i)
{
    struct torture_load *l = arg;
    struct torture_client *w = &l->workers[i];
    if (w->is_moving && clients_pending(l->clients, i) == 0) {
        w->is_moving = false;
        zk_reconnect(zk_of(w), chance(w, 2) ? MOVE_PAUSE_MS : 0);
    }
    if (w->is_closing || w->is_moving) return;

    /* A move to a faulty server would look like an outage, and a local session cannot move. */
    const struct client_history *h = l->history;
    bool may_move = h->n_faults == 0 && !h->limits.has_earlier_faults && !h->sessions[w->session].is_local;
    if (may_move && chance(w, MOVE_EVERY) == 0) {
        begin_move(w);
        return;
    }

    act_at_random(w);
    if (chance(w, SESSION_LASTS) != 0 || zk_state(zk_of(w)) != ZK_STATE_CONNECTED) return;

    /* The session is closed or abandoned at random. */
    w->is_closing = chance(w, 2);
    if (w->is_closing) {
        struct pending_op *p = op_new(w, false);
        part_new(p, OP_CLOSE_SESSION, "");
        zk_close_session(zk_of(w), on_answer, p);
    } else {
        clients_renew(l->clients, i);
    }
}

size_t load_ask_exists(struct torture_load *l, const char *path)
{
    for (size_t i = 0; i < l->n; i++)
        if (!l->workers[i].is_closing) return ask_read(&l->workers[i], OP_EXISTS, path, true)->op;
    return SIZE_MAX;
}

void load_last_words(struct torture_load *l)
{
    for (size_t i = 0; i < l->n; i++) {
        ask_sync(&l->workers[i]);
        ask_read(&l->workers[i], OP_GET_DATA, l->history->root, false);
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
