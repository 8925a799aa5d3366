/* Sessions, pace and polling of the clients of a workload. */
#include "launcher/testing/workload/clients.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/map.h"
#include "base/text/typed.h"
#include "base/xalloc.h"
#include "os/clock.h"
#include "os/screen.h"

enum {
    WAIT_MOST_MS = 1000,
    CLOSE_WITHIN_MS = 300, /* of a session that is replaced */
    /* A client that is late sends its requests without a pause until it has caught up. Requests that it could not send
     * for longer than this are omitted. */
    LATE_MOST_US = 10000,
};

struct client_slot {
    struct clients *of;
    size_t i;
    struct zk *zk;
    struct rnd rnd;
    size_t pending;
    int64_t next_us; /* time of the next request */
    bool renew;
};

struct clients {
    struct clients_options o;
    struct client_slot *slots;
    int64_t mean_us; /* between two requests of a client */
    bool running;
};

/* --- sessions --- */

static void on_state(void *arg, enum zk_state state)
{
    const struct client_slot *s = arg;
    const struct clients_options *o = &s->of->o;
    if (o->workload->on_state) o->workload->on_state(o->arg, s->i, state);
}

static void open_session(struct client_slot *s)
{
    const struct clients_options *o = &s->of->o;
    struct zk_config config = {
        .hosts = o->connect, .tls = o->tls, .timeout = o->timeout_ms, .patient = true, .on_state = on_state, .arg = s};
    const char *why;
    s->renew = false;
    o->workload->begin_session(o->arg, s->i);
    s->zk = zk_open(&config, &why); /* the connect string comes from the supervisor, so it is valid */
    if (!s->zk) {
        screen_print(stderr, "pseudo-cluster: %s: %s\n", o->connect, why);
        abort();
    }
}

static void replace_session(struct client_slot *s)
{
    const struct clients_options *o = &s->of->o;
    bool expired = zk_state(s->zk) == ZK_STATE_EXPIRED;
    if (o->workload->end_session(o->arg, s->i, expired) && !expired)
        zk_close(s->zk, CLOSE_WITHIN_MS);
    else
        zk_abandon(s->zk);
    s->zk = NULL;
    open_session(s);
}

/* --- pace --- */

static bool may_act(const struct client_slot *s)
{
    return s->of->running && !s->renew && s->pending < s->of->o.pending_most;
}

static void act_if_due(struct client_slot *s)
{
    const struct clients *c = s->of;
    int64_t now = clock_us();
    if (!may_act(s) || now < s->next_us) return;
    if (c->o.random)
        s->next_us = now + (int64_t)rnd_below(&s->rnd, (uint64_t)(2 * c->mean_us) + 1);
    else
        s->next_us = (s->next_us < now - LATE_MOST_US ? now : s->next_us) + c->mean_us;
    c->o.workload->act(c->o.arg, s->i);
}

/* --- public functions --- */

struct clients *clients_new(const struct clients_options *o)
{
    struct clients *c = xcalloc(1, sizeof *c);
    assert(o->n > 0 && o->pending_most > 0 && o->rate >= 0);
    c->o = *o;
    c->mean_us = o->rate ? US_PER_S * (int64_t)o->n / o->rate : 0;
    c->slots = xcalloc(o->n, sizeof *c->slots);
    for (size_t i = 0; i < o->n; i++) {
        c->slots[i] = (struct client_slot){.of = c, .i = i, .rnd = {hash_u64(o->seed * 1000 + i)}};
        /* Distributes the requests of different clients evenly. */
        if (!o->random) c->slots[i].next_us = clock_us() + c->mean_us * (int64_t)i / (int64_t)o->n;
        open_session(&c->slots[i]);
    }
    return c;
}

void clients_free(struct clients *c, int wait_ms)
{
    c->running = false;
    for (size_t i = 0; i < c->o.n; i++) zk_close(c->slots[i].zk, wait_ms);
    free(c->slots);
    free(c);
}

size_t clients_fds(const struct clients *c)
{
    return c->o.n * ZK_FDS;
}

int clients_polls(const struct clients *c, struct pollfd *fds)
{
    int64_t now = clock_us();
    int wait = WAIT_MOST_MS;
    for (size_t i = 0; i < c->o.n; i++) {
        const struct client_slot *s = &c->slots[i];
        zk_pollfds(s->zk, &fds[i * ZK_FDS]);
        int most = zk_wait_max(s->zk);
        int until = s->next_us > now ? (int)((s->next_us - now + 999) / 1000) : 0;
        if (may_act(s) && (most < 0 || until < most)) most = until;
        if (most >= 0 && most < wait) wait = most;
    }
    return wait;
}

void clients_iterate(struct clients *c, const struct pollfd *fds)
{
    for (size_t i = 0; i < c->o.n; i++) {
        struct client_slot *s = &c->slots[i];
        zk_iterate(s->zk, &fds[i * ZK_FDS]);
        if (zk_state(s->zk) == ZK_STATE_EXPIRED) s->renew = true;
        if (s->renew) replace_session(s);
        act_if_due(s);
    }
}

void clients_run(struct clients *c, bool run)
{
    c->running = run;
}

bool clients_idle(const struct clients *c)
{
    for (size_t i = 0; i < c->o.n; i++)
        if (c->slots[i].pending > 0) return false;
    return true;
}

bool clients_connected(const struct clients *c)
{
    for (size_t i = 0; i < c->o.n; i++)
        if (zk_state(c->slots[i].zk) != ZK_STATE_CONNECTED) return false;
    return true;
}

struct zk *clients_zk(const struct clients *c, size_t i)
{
    return c->slots[i].zk;
}

struct rnd *clients_rnd(struct clients *c, size_t i)
{
    return &c->slots[i].rnd;
}

void clients_sent(struct clients *c, size_t i)
{
    c->slots[i].pending++;
}

void clients_answered(struct clients *c, size_t i)
{
    assert(c->slots[i].pending > 0);
    c->slots[i].pending--;
}

size_t clients_pending(const struct clients *c, size_t i)
{
    return c->slots[i].pending;
}

void clients_renew(struct clients *c, size_t i)
{
    c->slots[i].renew = true;
}
