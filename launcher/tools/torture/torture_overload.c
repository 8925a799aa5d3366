/* Busy clients and slow readers for a torture run. */
#include "launcher/tools/torture/torture_overload.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/testing/workload/clients.h"
#include "launcher/tools/torture/torture_probe.h"
#include "launcher/tools/torture/torture_record.h"
#include "os/clock.h"

enum {
    CHILDREN = 10000, /* getAllChildrenNumber visits each, but has a short reply. So the server is the bottleneck. */
    PER_MULTI = 500,
    BUSY_CLIENTS = 4,
    BUSY_PENDING = 20000, /* seconds of work, so the server stays busy while this process waits for a processor */
    VALUE_BYTES = 32 * 1024,
    READS = 600, /* 19 MB, which exceeds the output limit of zkserver and the buffers of both sockets */
    BEAT_US = 500 * 1000,
    REPLY_WITHIN_MS = 10 * 1000,
    WAIT_MOST_MS = 100,
};

/* The phases of one session of a slow reader, in their order. */
enum reader_phase { READER_IDLE, READER_OPENING, READER_READING, READER_RETURNING, READER_CLOSING };

struct slow_reader {
    size_t server; /* index in the options */
    enum reader_phase phase;
    struct zk *zk;    /* NULL in the phase IDLE */
    size_t session;   /* index in the history */
    int64_t began_us; /* of the phase */
    int64_t beat_us;  /* when it has last received and sent, in the phase READING */
    int32_t close_error;
    bool has_ended_session;
};

struct busy_client {
    struct overload *of;
    size_t i;
};

struct overload {
    struct load_options o;
    char *path; /* has the large value and the children */
    struct clients *busy;
    struct busy_client busy_clients[BUSY_CLIENTS];
    struct slow_reader *readers; /* one for each server */
    int silent_server;
};

/* --- the znodes --- */

/* Creates or deletes the children from number `first` on, with one multi. Returns its error. */
static int32_t change_children(struct zk *zk, const char *parent, int32_t type, int first)
{
    struct zk_op ops[PER_MULTI];
    char *paths[PER_MULTI];
    for (int i = 0; i < PER_MULTI; i++) {
        paths[i] = xasprintf("%s/%d", parent, first + i);
        ops[i] = (struct zk_op){type, paths[i], SLICE_OF(""), load_open_acl(), MODE_PERSISTENT, .version = -1};
    }

    struct zk_answer answer = {0};
    zk_multi(zk, ops, PER_MULTI, zk_answer_take, &answer);
    int32_t err = zk_await_within(zk, &answer, REPLY_WITHIN_MS);
    struct zk_reply part;
    if (err == ZK_OK) {
        struct cursor at = zk_multi_results(&answer.reply);
        while (err == ZK_OK && zk_multi_next(&at, &part)) err = part.op == OP_ERROR ? part.err : ZK_OK;
    }

    zk_answer_free(&answer);
    for (int i = 0; i < PER_MULTI; i++) free(paths[i]);
    return err;
}

/* type: OP_CREATE or OP_DELETE. Returns the first error. */
static int32_t change_znodes(const struct overload *v, int32_t type)
{
    static const uint8_t value[VALUE_BYTES];
    const char *why;
    struct zk *zk =
        zk_open(&(struct zk_config){.hosts = v->o.connect, .tls = v->o.tls, .timeout = v->o.timeout_ms}, &why);
    if (!zk) return ZK_CONNECTION_LOSS;

    /* The requests of a connection keep their order, and the children depend on their parent. */
    if (type == OP_CREATE)
        zk_create(zk, v->path, slice_of(value, sizeof value), load_open_acl(), MODE_PERSISTENT, 0, NULL, NULL);
    int32_t err = ZK_OK;
    for (int first = 0; first < CHILDREN && err == ZK_OK; first += PER_MULTI)
        err = change_children(zk, v->path, type, first);
    if (type == OP_DELETE) zk_delete(zk, v->path, -1, NULL, NULL);

    zk_close(zk, v->o.timeout_ms);
    return err;
}

/* --- busy clients --- */

static void on_number(void *arg, const struct zk_reply *reply)
{
    (void)reply;
    const struct busy_client *b = arg;
    clients_answered(b->of->busy, b->i);
}

static void keep_busy(void *arg, size_t i)
{
    struct overload *v = arg;
    for (size_t n = clients_pending(v->busy, i); n < BUSY_PENDING; n++) {
        clients_sent(v->busy, i);
        zk_all_children_number(clients_zk(v->busy, i), v->path, on_number, &v->busy_clients[i]);
    }
}

/* The sessions of the busy clients are not part of the history. */
static void begin_busy_session(void *arg, size_t i)
{
    (void)arg;
    (void)i;
}

static bool end_busy_session(void *arg, size_t i, bool expired)
{
    begin_busy_session(arg, i);
    return !expired;
}

/* --- slow readers --- */

static void enter(struct slow_reader *r, enum reader_phase phase)
{
    r->phase = phase;
    r->began_us = r->beat_us = clock_us();
}

static void reader_connect(struct overload *v, struct slow_reader *r, enum reader_phase phase, int64_t session)
{
    if (r->zk) zk_abandon(r->zk);
    enter(r, phase);
    r->zk = probe_connect(v->o.hosts[r->server],
                          (struct zk_config){.session = session, .timeout = v->o.timeout_ms, .tls = v->o.tls});
}

static void reader_end(struct overload *v, struct slow_reader *r)
{
    bool has_expired = r->zk && zk_state(r->zk) == ZK_STATE_EXPIRED;
    if (r->phase == READER_READING || r->phase == READER_RETURNING)
        history_session_end(v->o.history, r->session, has_expired ? HISTORY_EXPIRED : HISTORY_ABANDONED, clock_us());

    /* A reader that could not reconnect has tested neither the timeout nor the close, so it begins again. */
    r->has_ended_session |= has_expired || r->phase == READER_CLOSING;

    if (r->zk) zk_abandon(r->zk);
    r->zk = NULL;
    enter(r, READER_IDLE);
}

static bool is_beat_due(const struct slow_reader *r)
{
    return clock_us() - r->beat_us >= BEAT_US;
}

/* A request is recorded only with the next one, so that a fault in between excuses it. */
static void reader_beat(struct overload *v, struct slow_reader *r)
{
    struct client_history *h = v->o.history;
    const struct history_contact last = {r->session, v->o.members[r->server], CONTACT_READ, true, r->beat_us,
                                         clock_us()};
    if (h->n_faults == 0) history_contact_add(h, last);
    r->beat_us = clock_us();
    zk_exists(r->zk, v->path, NULL, NULL, NULL);
}

static void on_closed(void *arg, const struct zk_reply *reply)
{
    struct slow_reader *r = arg;
    r->close_error = reply->err;
}

/* may_beat: the reader has just been allowed to receive. */
static void reader_advance(struct overload *v, struct slow_reader *r, bool may_beat)
{
    struct client_history *h = v->o.history;
    int server = v->o.members[r->server];
    int64_t lasted_us = clock_us() - r->began_us;
    bool is_connected = r->zk && zk_state(r->zk) == ZK_STATE_CONNECTED;
    bool has_ended = r->zk && zk_state(r->zk) >= ZK_STATE_EXPIRED;

    switch (r->phase) {
    case READER_IDLE:
        if (lasted_us >= BEAT_US) reader_connect(v, r, READER_OPENING, 0);
        break;
    case READER_OPENING:
        if (has_ended) reader_end(v, r);
        if (!is_connected) break;
        r->session = history_session_add(h, (int)(v->o.clients + v->o.servers + 1 + r->server));
        load_record_connect(h, r->session, r->zk, server, r->began_us);
        for (int i = 0; i < READS; i++) zk_get(r->zk, v->path, NULL, NULL, NULL);
        enter(r, READER_READING);
        break;
    case READER_READING:
        if (has_ended || lasted_us > h->sessions[r->session].timeout_us * 3 / 2)
            reader_connect(v, r, READER_RETURNING, h->sessions[r->session].id);
        else if (may_beat)
            reader_beat(v, r);
        break;
    case READER_RETURNING:
        if (has_ended) reader_end(v, r);
        if (!is_connected) break;
        load_record_connect(h, r->session, r->zk, server, r->began_us);
        history_session_end(h, r->session, HISTORY_CLOSED, clock_us());
        r->close_error = ZK_CONNECTION_LOSS;
        zk_close_session(r->zk, on_closed, r);
        enter(r, READER_CLOSING);
        break;
    case READER_CLOSING:
        if (!has_ended) break;
        if (r->close_error == ZK_CONNECTION_LOSS && h->n_faults == 0) v->silent_server = server;
        reader_end(v, r);
        break;
    }
}

/* --- public functions --- */

struct overload *overload_new(const struct load_options *o)
{
    static const struct clients_workload busy = {begin_busy_session, NULL, keep_busy, end_busy_session};
    struct overload *v = xcalloc(1, sizeof *v);
    v->o = *o;
    v->path = xasprintf("%s-overload", o->history->root);
    if (change_znodes(v, OP_CREATE) != ZK_OK) {
        overload_free(v);
        return NULL;
    }

    v->readers = xcalloc(o->servers, sizeof *v->readers);
    for (size_t i = 0; i < o->servers; i++) v->readers[i].server = i;
    for (size_t i = 0; i < BUSY_CLIENTS; i++) v->busy_clients[i] = (struct busy_client){v, i};
    v->busy = clients_new(&(struct clients_options){.workload = &busy,
                                                    .arg = v,
                                                    .connect = o->hosts[o->seed % o->servers],
                                                    .tls = o->tls,
                                                    .timeout_ms = o->timeout_ms,
                                                    .n = BUSY_CLIENTS,
                                                    .pending_most = BUSY_PENDING});
    clients_run(v->busy, true);
    return v;
}

void overload_stop(struct overload *v)
{
    if (!v->busy) return;
    for (size_t i = 0; i < v->o.servers; i++) reader_end(v, &v->readers[i]);
    clients_free(v->busy, 0);
    v->busy = NULL;
}

void overload_free(struct overload *v)
{
    change_znodes(v, OP_DELETE);
    free(v->readers);
    free(v->path);
    free(v);
}

size_t overload_fds(const struct overload *v)
{
    return v->o.servers * ZK_FDS + clients_fds(v->busy);
}

int overload_polls(const struct overload *v, struct pollfd *fds)
{
    for (size_t i = 0; i < v->o.servers; i++) {
        const struct slow_reader *r = &v->readers[i];
        struct pollfd *own = &fds[i * ZK_FDS];
        for (size_t k = 0; k < ZK_FDS; k++) own[k] = (struct pollfd){.fd = -1};
        if (r->zk) zk_pollfds(r->zk, own);
        if (r->phase == READER_READING) own->events &= ~POLLIN;
    }

    int wait_ms = clients_polls(v->busy, fds + v->o.servers * ZK_FDS);
    return wait_ms < WAIT_MOST_MS ? wait_ms : WAIT_MOST_MS;
}

void overload_iterate(struct overload *v, const struct pollfd *fds)
{
    for (size_t i = 0; i < v->o.servers; i++) {
        struct slow_reader *r = &v->readers[i];
        struct pollfd own[ZK_FDS] = {fds[i * ZK_FDS], fds[i * ZK_FDS + 1]};

        /* The client library receives one piece for each POLLIN. */
        bool may_beat = r->phase == READER_READING && is_beat_due(r);
        if (may_beat) own->revents |= POLLIN;
        if (r->zk) zk_iterate(r->zk, own);
        reader_advance(v, r, may_beat);
    }
    clients_iterate(v->busy, fds + v->o.servers * ZK_FDS);
}

bool overload_has_read(const struct overload *v)
{
    for (size_t i = 0; i < v->o.servers; i++)
        if (!v->readers[i].has_ended_session) return false;
    return true;
}

int overload_silent_server(const struct overload *v)
{
    return v->silent_server;
}
