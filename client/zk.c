/* The client's state and its requests. */
#include "client/zk.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/zk_inner.h"
#include "os/clock.h"
#include "os/names/names.h"
#include "os/names/services.h"
#include "wire/client_records.h"

/* Parses a connection string. "dns-srv://NAME/chroot" stands for the servers in the SRV records of the name, which are
 * looked up once. */
static const char *find_hosts(struct hosts *hosts, const char *text)
{
    static const char scheme[] = "dns-srv://";
    if (strncmp(text, scheme, sizeof scheme - 1) != 0) return hosts_parse(hosts, text);
    text += sizeof scheme - 1;
    size_t len = strcspn(text, "/");
    char *name = xasprintf("%.*s", (int)len, text);
    struct bytes list = {0};
    int error = services_find(&list, name, NULL);
    bytes_printf(&list, "%s", text + len);
    const char *why = error != 0 ? services_problem(error) : hosts_parse(hosts, bytes_text(&list));
    bytes_free(&list);
    free(name);
    return why;
}

static struct hosts single_host(const char *name, uint16_t port)
{
    struct hosts h = {.list = xcalloc(1, sizeof *h.list), .count = 1, .chroot = xstrdup("")};
    *h.list = (struct host){xstrdup(name), xasprintf("%u", port)};
    return h;
}

struct zk *zk_open(const struct zk_config *config, const char **why)
{
    struct hosts hosts;
    *why = NULL;
    if (config->host)
        hosts = single_host(config->host, config->port);
    else
        *why = find_hosts(&hosts, config->hosts);
    if (*why) return NULL;
    struct zk *zk = xcalloc(1, sizeof *zk);
    zk->hosts = hosts;
    if (config->down) hosts_parse(&zk->down, config->down); /* a malformed list stays empty */
    zk->on_state = config->on_state;
    zk->on_state_arg = config->arg;
    zk->wanted_timeout = config->timeout;
    zk->read_only = config->read_only;
    zk->patient = config->patient;
    zk->own = config->own;
    zk->tls_context = config->tls;
    zk->sasl = config->sasl;
    zk->once = config->host != NULL;
    zk->word = config->word;
    if (config->session != 0) {
        zk->taken_over = zk->seen_writable = true;
        zk->session_id = config->session;
        session_passwd(config->session, zk->passwd);
    }
    zk->fd = -1;
    zk->seek.at = INT64_MAX;
    zk->lost_at = clock_ms();
    list_init(&zk->waiting);
    list_init(&zk->sent);
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    zk->rnd.state = hash_u64((uint64_t)now.tv_nsec ^ (uint64_t)now.tv_sec << 32 ^ (uint64_t)getpid() << 20);
    /* Each client shuffles its list, so that the clients spread over the servers. */
    for (size_t i = zk->hosts.count; i > 1; i--) {
        size_t k = (size_t)rnd_below(&zk->rnd, i);
        struct host swap = zk->hosts.list[i - 1];
        zk->hosts.list[i - 1] = zk->hosts.list[k];
        zk->hosts.list[k] = swap;
    }
    return zk;
}

static void zk_free(struct zk *zk)
{
    zk_move(zk, ZK_STATE_CLOSED);
    zk_conn_close(zk);
    requests_fail(zk, &zk->sent, ZK_CONNECTION_LOSS);
    while (!list_empty(&zk->waiting)) requests_fail(zk, &zk->waiting, ZK_CONNECTION_LOSS);
    while (zk->credentials) {
        struct credential *c = zk->credentials;
        zk->credentials = c->next;
        struct zk_reply reply = {.op = OP_AUTH, .err = ZK_CONNECTION_LOSS};
        if (c->done) c->done(c->arg, &reply);
        free(c->scheme);
        bytes_free(&c->auth);
        free(c);
    }
    watch_free_all(zk);
    hosts_free(&zk->hosts);
    hosts_free(&zk->down);
    free(zk->addresses);
    free(zk->server);
    free(zk->problem);
    bytes_free(&zk->answer);
    free(zk);
}

void zk_close(struct zk *zk, int wait)
{
    if (zk->conn == CONN_READY && !state_final(zk->state)) {
        struct zk_answer closed = {0};
        zk_close_session(zk, zk_answer_take, &closed);
        zk_step(zk, 0); /* sends the request even if there is no time to wait */
        zk_await_within(zk, &closed, wait);
        zk_answer_free(&closed);
    }
    zk_free(zk);
}

void zk_abandon(struct zk *zk)
{
    zk_free(zk);
}

void zk_reconnect(struct zk *zk, int pause)
{
    if (zk->conn != CONN_READY) return;
    conn_drop(zk, ZK_PROBLEM_CONNECTION, "the client has closed the connection");
    zk->retry_at += pause;
}

void zk_step(struct zk *zk, int wait)
{
    zk_iterate(zk, NULL);
    struct pollfd p[ZK_FDS];
    zk_pollfds(zk, p);
    int most = zk_wait_max(zk);
    if (most < 0 || (wait >= 0 && wait < most)) most = wait;
    int n = poll(p, ZK_FDS, most);
    zk_iterate(zk, n > 0 ? p : NULL);
}

void zk_pollfds(const struct zk *zk, struct pollfd *p)
{
    p[0] = conn_pollfd(zk);
    p[1] = zk->seek.probe ? conn_pollfd(zk->seek.probe) : (struct pollfd){.fd = -1};
}

int zk_wait_max(const struct zk *zk)
{
    if (state_final(zk->state)) return list_empty(&zk->waiting) ? -1 : 0;
    int64_t at = conn_deadline(zk);
    if (at == INT64_MAX) return -1;
    int64_t left = at - clock_ms();
    return left < 0 ? 0 : left > 1 << 30 ? 1 << 30 : (int)left;
}

void zk_iterate(struct zk *zk, const struct pollfd *p)
{
    if (!state_final(zk->state)) conn_iterate(zk, p ? p[0].revents : 0);
    if (zk->state == ZK_STATE_CONNECTED_READ_ONLY) seek_iterate(zk, p ? &p[1] : NULL);
    if (!state_final(zk->state)) return;
    requests_fail(zk, &zk->waiting,
                  zk->state == ZK_STATE_EXPIRED       ? ZK_SESSION_EXPIRED
                  : zk->state == ZK_STATE_AUTH_FAILED ? ZK_AUTH_FAILED
                                                      : ZK_CONNECTION_LOSS);
}

enum zk_state zk_state(const struct zk *zk)
{
    return zk->state;
}

bool zk_is_idle(const struct zk *zk)
{
    bool answered = list_empty(&zk->waiting) && list_empty(&zk->sent);
    return state_final(zk->state) || (zk->state == ZK_STATE_CONNECTED && answered);
}

int64_t zk_session_id(const struct zk *zk)
{
    return zk->session_id;
}

int32_t zk_timeout(const struct zk *zk)
{
    return zk->timeout;
}

const char *zk_server(const struct zk *zk)
{
    return zk->conn == CONN_READY && zk->server ? zk->server : "";
}

const char *zk_problem(const struct zk *zk)
{
    return zk->problem ? zk->problem : "";
}

enum zk_problem_kind zk_problem_kind(const struct zk *zk)
{
    return zk->problem_kind;
}

void zk_observe_events(struct zk *zk, zk_event_fn *fn, void *arg)
{
    zk->on_event = fn;
    zk->event_arg = arg;
}

const char *zk_problem_reason(const struct zk *zk)
{
    return zk->problem ? zk->problem + zk->reason : "";
}

const char *zk_word_answer(const struct zk *zk)
{
    return (const char *)zk->answer.data;
}

int64_t zk_event_zxid(const struct zk *zk)
{
    return zk->event_zxid > 0 ? zk->event_zxid : -1;
}

static struct zk_request *request_new(struct zk *zk, int32_t op, zk_reply_fn *done, void *arg)
{
    struct zk_request *r = xcalloc(1, sizeof *r);
    r->xid = zk->last_xid = zk->last_xid == INT32_MAX ? 1 : zk->last_xid + 1;
    r->op = op;
    r->done = done;
    r->arg = arg;
    list_init(&r->link);
    frame_begin(&r->frame, r->xid, op);
    return r;
}

static void request_watch(struct zk_request *r, enum watch_kind kind, const char *path, const struct zk_watcher *watch)
{
    if (!watch) return;
    r->path = xstrdup(path);
    r->watch_kind = kind;
    r->watch = *watch;
}

static void request_put(struct zk *zk, struct zk_request *r)
{
    zk_frame_end(&r->frame, 0);
    list_append(&zk->waiting, &r->link);
}

/* Returns the path with the chroot. It is valid until the caller frees *keep. */
static struct slice path_put(struct zk *zk, const char *path, char **keep)
{
    *keep = path_join(zk->hosts.chroot, path);
    return slice_str(*keep);
}

static void path_watch_request(struct zk *zk, int32_t op, enum watch_kind kind, const char *path,
                               const struct zk_watcher *watch, zk_reply_fn *done, void *arg)
{
    struct zk_request *r = request_new(zk, op, done, arg);
    char *full;
    struct path_watch_request p = {path_put(zk, path, &full), watch != NULL};
    path_watch_request_put(&r->frame, &p);
    free(full);
    request_watch(r, kind, path, watch);
    request_put(zk, r);
}

void zk_get(struct zk *zk, const char *path, const struct zk_watcher *watch, zk_reply_fn *done, void *arg)
{
    path_watch_request(zk, OP_GET_DATA, WATCH_DATA, path, watch, done, arg);
}

void zk_get_unrooted(struct zk *zk, const char *path, const struct zk_watcher *watch, zk_reply_fn *done, void *arg)
{
    struct zk_request *r = request_new(zk, OP_GET_DATA, done, arg);
    struct path_watch_request p = {slice_str(path), watch != NULL};
    path_watch_request_put(&r->frame, &p);
    request_watch(r, WATCH_DATA, path, watch);
    request_put(zk, r);
}

void zk_exists(struct zk *zk, const char *path, const struct zk_watcher *watch, zk_reply_fn *done, void *arg)
{
    path_watch_request(zk, OP_EXISTS, WATCH_DATA, path, watch, done, arg);
}

void zk_children(struct zk *zk, const char *path, const struct zk_watcher *watch, zk_reply_fn *done, void *arg)
{
    path_watch_request(zk, OP_GET_CHILDREN2, WATCH_CHILD, path, watch, done, arg);
}

static void path_request(struct zk *zk, int32_t op, const char *path, zk_reply_fn *done, void *arg)
{
    struct zk_request *r = request_new(zk, op, done, arg);
    char *full;
    struct path_request p = {path_put(zk, path, &full)};
    path_request_put(&r->frame, &p);
    free(full);
    request_put(zk, r);
}

void zk_get_acl(struct zk *zk, const char *path, zk_reply_fn *done, void *arg)
{
    path_request(zk, OP_GET_ACL, path, done, arg);
}

void zk_sync(struct zk *zk, const char *path, zk_reply_fn *done, void *arg)
{
    path_request(zk, OP_SYNC, path, done, arg);
}

void zk_all_children_number(struct zk *zk, const char *path, zk_reply_fn *done, void *arg)
{
    path_request(zk, OP_GET_ALL_CHILDREN_NUMBER, path, done, arg);
}

void zk_ephemerals(struct zk *zk, const char *prefix, zk_reply_fn *done, void *arg)
{
    path_request(zk, OP_GET_EPHEMERALS, prefix, done, arg);
}

void zk_whoami(struct zk *zk, zk_reply_fn *done, void *arg)
{
    request_put(zk, request_new(zk, OP_WHO_AM_I, done, arg));
}

void zk_create(struct zk *zk, const char *path, struct slice data, struct vector acl, int32_t mode, int64_t ttl,
               zk_reply_fn *done, void *arg)
{
    bool with_ttl = mode == MODE_TTL || mode == MODE_TTL_SEQUENTIAL;
    /* The opcode depends on the kind of znode. All three have the response of create2. */
    int32_t op = with_ttl ? OP_CREATE_TTL : mode == MODE_CONTAINER ? OP_CREATE_CONTAINER : OP_CREATE2;
    struct zk_request *r = request_new(zk, op, done, arg);
    char *full;
    struct create_ttl_request c = {path_put(zk, path, &full), data, acl, mode, ttl};
    struct create_request plain = {c.path, data, acl, mode};
    if (with_ttl)
        create_ttl_request_put(&r->frame, &c);
    else
        create_request_put(&r->frame, &plain);
    free(full);
    request_put(zk, r);
}

void zk_set(struct zk *zk, const char *path, struct slice data, int32_t version, zk_reply_fn *done, void *arg)
{
    struct zk_request *r = request_new(zk, OP_SET_DATA, done, arg);
    char *full;
    struct set_data_request s = {path_put(zk, path, &full), data, version};
    set_data_request_put(&r->frame, &s);
    free(full);
    request_put(zk, r);
}

void zk_delete(struct zk *zk, const char *path, int32_t version, zk_reply_fn *done, void *arg)
{
    struct zk_request *r = request_new(zk, OP_DELETE, done, arg);
    char *full;
    struct delete_request d = {path_put(zk, path, &full), version};
    delete_request_put(&r->frame, &d);
    free(full);
    request_put(zk, r);
}

void zk_set_acl(struct zk *zk, const char *path, struct vector acl, int32_t version, zk_reply_fn *done, void *arg)
{
    struct zk_request *r = request_new(zk, OP_SET_ACL, done, arg);
    char *full;
    struct set_acl_request s = {path_put(zk, path, &full), acl, version};
    set_acl_request_put(&r->frame, &s);
    free(full);
    request_put(zk, r);
}

void zk_add_watch(struct zk *zk, const char *path, bool recursive, const struct zk_watcher *watch, zk_reply_fn *done,
                  void *arg)
{
    struct zk_request *r = request_new(zk, OP_ADD_WATCH, done, arg);
    char *full;
    struct path_type_request p = {path_put(zk, path, &full), recursive ? 1 : 0};
    path_type_request_put(&r->frame, &p);
    free(full);
    request_watch(r, recursive ? WATCH_RECURSIVE : WATCH_PERSISTENT, path, watch);
    request_put(zk, r);
}

void zk_remove_watches(struct zk *zk, const char *path, int32_t type, bool local, zk_reply_fn *done, void *arg)
{
    struct zk_request *r = request_new(zk, OP_REMOVE_WATCHES, done, arg);
    char *full;
    struct path_type_request p = {path_put(zk, path, &full), type};
    path_type_request_put(&r->frame, &p);
    free(full);
    r->path = xstrdup(path);
    r->remove_type = type;
    r->remove_local = local;
    request_put(zk, r);
}

void zk_reconfig(struct zk *zk, struct slice joining, struct slice leaving, struct slice members, int64_t config,
                 zk_reply_fn *done, void *arg)
{
    struct zk_request *r = request_new(zk, OP_RECONFIG, done, arg);
    jute_put_string(&r->frame, joining);
    jute_put_string(&r->frame, leaving);
    jute_put_string(&r->frame, members);
    bytes_i64(&r->frame, config);
    request_put(zk, r);
}

void zk_auth(struct zk *zk, const char *scheme, struct slice credential, zk_reply_fn *done, void *arg)
{
    struct credential *c = xcalloc(1, sizeof *c), **end = &zk->credentials;
    c->scheme = xstrdup(scheme);
    if (credential.len > 0) bytes_put(&c->auth, credential.p, (size_t)credential.len);
    c->done = done;
    c->arg = arg;
    while (*end) end = &(*end)->next;
    *end = c;
    if (zk->conn == CONN_READY) credential_put(zk, c);
}

void zk_close_session(struct zk *zk, zk_reply_fn *done, void *arg)
{
    request_put(zk, request_new(zk, OP_CLOSE_SESSION, done, arg));
}

static void op_put(struct zk *zk, struct bytes *b, const struct zk_op *op)
{
    multi_header_put(b, &(struct multi_header){op->type, false, op->counter ? op->counter : -1});
    char *full;
    struct slice path = path_put(zk, op->path, &full);
    switch (op->type) {
    case OP_CREATE: create_request_put(b, &(struct create_request){path, op->data, op->acl, op->mode}); break;
    case OP_CREATE_TTL:
        create_ttl_request_put(b, &(struct create_ttl_request){path, op->data, op->acl, op->mode, op->ttl});
        break;
    case OP_SET_DATA: set_data_request_put(b, &(struct set_data_request){path, op->data, op->version}); break;
    case OP_DELETE: delete_request_put(b, &(struct delete_request){path, op->version}); break;
    default: check_request_put(b, &(struct check_request){path, op->version}); break;
    }
    free(full);
}

void zk_multi(struct zk *zk, const struct zk_op *ops, size_t count, zk_reply_fn *done, void *arg)
{
    struct zk_request *r = request_new(zk, OP_MULTI, done, arg);
    bool has_marks = false;
    for (size_t i = 0; i < count; i++) {
        op_put(zk, &r->frame, &ops[i]);
        has_marks |= ops[i].counter != COUNTER_UNMARKED;
    }
    multi_header_put(&r->frame, &(struct multi_header){OP_ERROR, true, has_marks ? COUNTER_MARKS_PRESENT : -1});
    request_put(zk, r);
}

void zk_drop_callbacks(struct zk *zk, const void *arg)
{
    struct list *lists[] = {&zk->waiting, &zk->sent};
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        list_each(l, lists[i]) {
            struct zk_request *r = list_entry(l, struct zk_request, link);
            if (r->arg == arg) r->done = NULL;
        }
    }
    for (struct credential *c = zk->credentials; c; c = c->next) {
        if (c->arg == arg) c->done = NULL;
    }
}

struct slice zk_path_strip(const struct zk *zk, struct slice path)
{
    path_strip(&path, zk->hosts.chroot);
    return path;
}

void zk_move(struct zk *zk, enum zk_state state)
{
    if (zk->state == state || state_final(zk->state)) return;
    zk->state = state;
    if (zk->on_state) zk->on_state(zk->on_state_arg, state);
}

void requests_fail(struct zk *zk, struct list *list, int32_t err)
{
    struct list failed; /* a separate list, because callbacks may submit new requests */
    list_init(&failed);
    while (!list_empty(list)) {
        struct list *l = list->next;
        list_remove(l);
        list_append(&failed, l);
    }
    while (!list_empty(&failed)) {
        struct zk_request *r = list_first(&failed, struct zk_request, link);
        struct zk_reply reply = {.op = r->op, .err = err, .unknown = list == &zk->sent && err == ZK_CONNECTION_LOSS};
        request_answer(zk, r, &reply);
    }
}

/* A successful request sets its watch. exists also sets one if the znode does not exist. */
static void request_end_watches(struct zk *zk, struct zk_request *r, int32_t err)
{
    if (!r->path) return;
    if (r->watch.fn && err == ZK_OK) zk_watch_add(zk, r->watch_kind, r->path, r->watch);
    if (r->watch.fn && err == ZK_NO_NODE && r->op == OP_EXISTS) zk_watch_add(zk, WATCH_EXIST, r->path, r->watch);
    if (r->op == OP_REMOVE_WATCHES && (err == ZK_OK || r->remove_local)) watch_release(zk, r->path, r->remove_type);
}

void request_answer(struct zk *zk, struct zk_request *r, const struct zk_reply *reply)
{
    list_remove(&r->link);
    request_end_watches(zk, r, reply->err);
    if (r->done) r->done(r->arg, reply);
    bytes_free(&r->frame);
    free(r->path);
    free(r);
}

bool state_final(enum zk_state state)
{
    return state >= ZK_STATE_EXPIRED;
}
