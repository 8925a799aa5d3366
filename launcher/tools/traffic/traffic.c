/* Reads and writes of the clients of `traffic`, and their results. */
#include "launcher/tools/traffic/traffic.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/testing/workload/traffic_options.h"
#include "launcher/tools/traffic/traffic_private.h"
#include "os/clock.h"

enum {
    CLOSE_WITHIN_MS = 100,
    CLEAN_WITHIN_MS = 500,
    DATA_SIZE = 100,
    /* A client that waits longer than this for a response has an outage, even if no request fails. The supervisor has
     * the same limit for writes. */
    UNANSWERED_US = 250000,
    AWAKE_EVERY_US = 1000, /* The check for a sleep reads several clocks, which is too slow for each operation. */
};

/* --- time --- */

static void skip_time(struct traffic *t, int64_t us)
{
    t->now.since_us += us;
    for (size_t i = 0; i < t->o.sessions; i++) {
        struct traffic_client *c = &t->list[i];
        c->begun_us += us;
        if (c->trying_us) c->trying_us += us;
    }
}

int64_t traffic_clock_us(struct traffic *t)
{
    int64_t previous_us = t->clock_us;
    t->clock_us = clock_us();
    if (t->clock_us - t->awake.last.event_us < AWAKE_EVERY_US) return t->clock_us;

    const struct awake_clocks now = awake_clocks();
    const struct awake_change change = awake_check(&t->awake, now);
    t->clock_us = now.event_us;
    t->slept_us += change.slept_us;

    /* One microsecond remains, because a sample without a length has no rate. */
    if (change.slept_us) skip_time(t, t->clock_us - previous_us - 1);
    return t->clock_us;
}

int64_t traffic_slept_us(const struct traffic *t)
{
    return t->slept_us;
}

/* --- sessions --- */

static void begin_session(void *arg, size_t i)
{
    struct traffic *t = arg;
    struct traffic_client *c = &t->list[i];
    c->of = t;
    c->i = i;
    c->prepared = false;
    if (t->o.lock)
        c->path[0] = '\0';
    else
        snprintf(c->path, sizeof c->path, "%s/%zu", t->root, i + 1);
}

static bool end_session(void *arg, size_t i, bool expired)
{
    struct traffic *t = arg;
    (void)expired;
    /* A client that waits for a watch has no pending request that would fail. */
    if (t->list[i].busy) traffic_end(&t->list[i], ZK_SESSION_EXPIRED, NULL);
    return true;
}

/* --- operations --- */

static bool is_outage(const struct traffic_client *c, int64_t now)
{
    if (!c->trying_us) return false;
    return c->failed || (!c->of->o.lock && now - c->trying_us >= UNANSWERED_US);
}

void traffic_end(struct traffic_client *c, int32_t err, int64_t *counter)
{
    struct sample *s = &c->of->now;
    int64_t now = traffic_clock_us(c->of);
    c->busy = false;
    clients_answered(c->of->clients, c->i);
    if (err) {
        sample_add_error(s, err);
        c->failed = true;
        return;
    }
    latencies_add(&s->latencies, now - c->begun_us);
    (*counter)++;
    if (is_outage(c, now)) sample_add_outage(s, (struct client_outage){c->trying_us, now});
    c->trying_us = 0;
    c->failed = false;
}

static void on_read(void *arg, const struct zk_reply *r)
{
    struct traffic_client *c = arg;
    if (r->err) c->prepared = false;
    if (c->busy) traffic_end(c, r->err, &c->of->now.reads);
}

static void on_written(void *arg, const struct zk_reply *r)
{
    struct traffic_client *c = arg;
    if (r->err) c->prepared = false;
    if (c->busy) traffic_end(c, r->err, &c->of->now.writes);
}

static void on_watch(void *arg, int32_t type, const char *path)
{
    struct traffic *t = arg;
    (void)type;
    (void)path;
    t->now.notifications++;
}

void traffic_prepare(struct traffic_client *c)
{
    struct zk *zk = clients_zk(c->of->clients, c->i);
    c->prepared = true;
    zk_create(zk, c->of->root, SLICE_NULL, ACL_WORLD_ALL, MODE_CONTAINER, 0, NULL, NULL);
    if (!c->of->o.lock) zk_create(zk, c->path, SLICE_OF(""), ACL_WORLD_ALL, MODE_EPHEMERAL, 0, NULL, NULL);
}

static void act(void *arg, size_t i)
{
    static const uint8_t data[DATA_SIZE];
    struct traffic *t = arg;
    struct traffic_client *c = &t->list[i];
    struct zk *zk = clients_zk(t->clients, i);
    const struct zk_watcher watcher = {on_watch, t};
    clients_sent(t->clients, i);
    c->busy = true;
    c->begun_us = traffic_clock_us(t);
    if (!c->trying_us) c->trying_us = c->begun_us;
    if (!c->prepared) traffic_prepare(c);
    if (t->o.lock)
        traffic_lock(c);
    else if ((int)rnd_below(clients_rnd(t->clients, i), 100) < t->o.reads)
        zk_get(zk, c->path, t->o.watch ? &watcher : NULL, on_read, c);
    else
        zk_set(zk, c->path, slice_of(data, sizeof data), -1, on_written, c);
}

/* --- results --- */

size_t traffic_unconnected(const struct traffic *t, const char **problem)
{
    size_t n = 0;
    *problem = "";
    for (size_t i = t->o.sessions; i-- > 0;) {
        const struct zk *zk = clients_zk(t->clients, i);
        if (zk_state(zk) == ZK_STATE_CONNECTED) continue;
        *problem = zk_problem(zk);
        n++;
    }
    return n;
}

struct client_outage traffic_open_outage(const struct traffic *t, int64_t now_us)
{
    struct client_outage longest = {0};
    for (size_t i = 0; i < t->o.sessions; i++) {
        const struct traffic_client *c = &t->list[i];
        if (is_outage(c, now_us) && (!longest.until_us || c->trying_us < longest.since_us))
            longest = (struct client_outage){c->trying_us, now_us};
    }
    return longest;
}

struct sample traffic_sample(struct traffic *t, int64_t now_us)
{
    struct sample s = t->now;
    s.at_us = now_us;
    for (size_t i = 0; i < t->o.sessions; i++) {
        struct traffic_client *c = &t->list[i];
        int64_t waiting_us = c->trying_us ? now_us - c->trying_us : 0;
        if (waiting_us > s.waiting_us) s.waiting_us = waiting_us;

        /* A long wait for the lock is normal, but only with a connection. */
        if (waiting_us >= UNANSWERED_US && zk_state(clients_zk(t->clients, i)) != ZK_STATE_CONNECTED) c->failed = true;
    }
    t->now = (struct sample){.since_us = now_us};
    return s;
}

/* --- the load --- */

static const struct clients_workload workload = {
    .begin_session = begin_session, .act = act, .end_session = end_session};

struct traffic *traffic_new(const struct traffic_options *o)
{
    struct traffic *t = xcalloc(1, sizeof *t);
    t->o = *o;
    t->awake = awake_begin(awake_clocks());
    t->now.since_us = t->clock_us = t->awake.last.event_us;
    t->list = xcalloc(o->sessions, sizeof *t->list);
    snprintf(t->root, sizeof t->root, TRAFFIC_ROOT, (long)getpid());
    const struct clients_options clients = {.workload = &workload,
                                            .arg = t,
                                            .connect = o->connect,
                                            .tls = o->tls,
                                            .timeout_ms = o->timeout_ms,
                                            .n = o->sessions,
                                            .pending_most = 1,
                                            .rate = o->rate,
                                            .seed = (uint64_t)getpid()};
    t->clients = clients_new(&clients);
    clients_run(t->clients, true);
    return t;
}

/* Deletes the container. It is empty when the sessions have been closed. */
static void clean(const struct traffic *t)
{
    const char *why;
    struct zk_config config = {.hosts = t->o.connect, .tls = t->o.tls, .timeout = t->o.timeout_ms};
    struct zk_answer a = {0};
    struct zk *zk = zk_open(&config, &why);
    if (!zk) return;
    zk_delete(zk, t->root, -1, zk_answer_take, &a);
    zk_await_within(zk, &a, CLEAN_WITHIN_MS);
    zk_close(zk, CLOSE_WITHIN_MS);
    zk_answer_free(&a);
}

void traffic_free(struct traffic *t)
{
    bool connected = clients_connected(t->clients);
    clients_free(t->clients, connected ? CLOSE_WITHIN_MS : 0);
    if (connected) clean(t);
    free(t->list);
    free(t);
}

size_t traffic_fds(const struct traffic *t)
{
    return clients_fds(t->clients);
}

int traffic_polls(const struct traffic *t, struct pollfd *fds)
{
    return clients_polls(t->clients, fds);
}

void traffic_iterate(struct traffic *t, const struct pollfd *fds)
{
    clients_iterate(t->clients, fds);
}
