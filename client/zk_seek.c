/* The return from a read-only server. The client probes the other servers with `isro`, one at a time and with growing
 * intervals, and moves to the first that replies rw. Source: ClientCnxn.java (pingRwServer, 3.8.0). */
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "client/zk_inner.h"
#include "os/clock.h"

enum { SEEK_FIRST = 100, SEEK_LAST = 60 * 1000 };

/* With TLS there is no probe, because Apache's client sends four-letter words as plain text only. */
void seek_begin(struct zk *zk)
{
    struct seek *s = &zk->seek;
    s->from = s->address = (zk->address_next - 1) % zk->address_count;
    s->wait = SEEK_FIRST;
    bool possible = !zk->tls_context && zk->address_count > 1;
    s->at = possible ? clock_ms() + s->wait : INT64_MAX;
}

static void hang_up(struct seek *s)
{
    if (s->probe) zk_abandon(s->probe);
    s->probe = NULL;
}

void seek_end(struct zk *zk)
{
    hang_up(&zk->seek);
    zk->seek.at = INT64_MAX;
    zk->seek.found = false;
}

/* Drops a probe that was not answered, and probes the next server. */
static void ask_next(struct zk *zk)
{
    struct seek *s = &zk->seek;
    const char *why;
    hang_up(s);
    s->wait = s->wait * 2 > SEEK_LAST ? SEEK_LAST : s->wait * 2;
    s->at = clock_ms() + s->wait;
    if (s->found) return;
    do s->address = (s->address + 1) % zk->address_count;
    while (s->address == s->from);
    const struct host *h = &zk->hosts.list[zk->addresses[s->address].host];
    uint16_t port = (uint16_t)atoi(h->port);
    s->probe = zk_open(&(struct zk_config){.host = h->name, .port = port, .word = "isro", .timeout = s->wait}, &why);
    zk_iterate(s->probe, NULL);
}

void seek_iterate(struct zk *zk, const struct pollfd *p)
{
    struct seek *s = &zk->seek;
    if (s->probe) zk_iterate(s->probe, p);
    const char *answer = s->probe ? zk_word_answer(s->probe) : NULL; /* rw, ro or null */
    if (answer) {
        s->found = strcmp(answer, "rw") == 0;
        hang_up(s);
    }
    if (clock_ms() >= s->at) ask_next(zk);
    /* Move only when no request is in flight, so that none is lost. */
    if (!s->found || !list_empty(&zk->sent)) return;
    const struct host *h = &zk->hosts.list[zk->addresses[s->address].host];
    zk->address_next = s->address;
    conn_drop(zk, ZK_PROBLEM_CONNECTION,
              "the server is read-only, so the client switches to %s:%s, which accepts writes", h->name, h->port);
}
