/* Measures for how long writes are not acknowledged after a kill, and how long a cold start takes.
 *
 * While the writer has no server, it tries all of them at once and uses the first that grants a session. So the
 * result is the outage of the ensemble, without the back-off of a client. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "os/clock.h"
#include "tests/bench/loadgen.h"

static const int MS = 1000000;
enum { QUIET_LIMIT = 5000 };

/* A server and the connection attempts to it. */
struct slot {
    struct load_conn conn;
    struct race *race;
    int64_t retry_at, deadline; /* in ns: time of the next attempt; deadline of the current attempt or request */
    bool busy;                  /* a request is in flight */
    int64_t first_ack;          /* boot: time in ns, 0 if there is none */
};

struct race {
    const struct settings *s;
    struct slot *slots;
    struct slot *writer; /* outage: NULL if no server has granted a session */
    bool created;        /* outage: the znode exists */
    int64_t now, begin;  /* ns */
    int64_t acks, first_ack, last_ack;
    int64_t gap, gap_from,
        gap_to; /* the longest interval between two acknowledgements; after a kill, only with a lost connection */
    int64_t killed_at, recovered_at, losses;
    bool lost; /* the connection was lost since the last acknowledgement */
};

static volatile sig_atomic_t marked;

static void race_open(struct race *r, const struct settings *s, conn_reply_fn *on_reply)
{
    *r = (struct race){.s = s, .slots = xcalloc(s->server_count, sizeof *r->slots), .begin = clock_ns()};
    r->now = r->begin;
    for (size_t i = 0; i < s->server_count; i++) {
        r->slots[i].race = r;
        r->slots[i].conn = (struct load_conn){.to = &s->servers[i], .on_reply = on_reply, .arg = &r->slots[i]};
    }
}

static void slot_iterate(struct slot *slot, bool wanted)
{
    struct race *r = slot->race;
    const struct settings *s = r->s;
    struct load_conn *c = &slot->conn;
    bool overdue = c->state != CONN_CLOSED && r->now > slot->deadline && (slot->busy || c->state != CONN_READY);
    bool idle = c->state != CONN_CLOSED && !wanted && slot != r->writer; /* another server was faster */
    if (overdue || idle) conn_close(c);
    if (c->state != CONN_CLOSED) return;
    if (slot->deadline != 0) { /* the connection was just lost */
        slot->retry_at = r->now + (int64_t)s->retry_pause * MS;
        slot->deadline = 0;
        slot->busy = false;
        if (slot == r->writer) {
            r->writer = NULL;
            r->losses++;
            r->lost = true;
            slot->retry_at = r->now;
            wanted = true;
        }
    }
    if (!wanted || r->now < slot->retry_at) return;
    conn_open(c);
    slot->deadline = r->now + (int64_t)s->reply_timeout * MS;
}

/* Waits for the network or for the next millisecond, and serves all connections. Opens closed ones if `all` is true. */
static void race_iterate(struct race *r, bool all)
{
    struct pollfd *p = xcalloc(r->s->server_count, sizeof *p);
    for (size_t i = 0; i < r->s->server_count; i++) {
        slot_iterate(&r->slots[i], all && r->slots[i].first_ack == 0);
        p[i] = conn_pollfd(&r->slots[i].conn);
    }
    int n = poll(p, (nfds_t)r->s->server_count, all ? 1 : 10);
    if (n < 0 && errno != EINTR) die("poll: %s", strerror(errno));
    r->now = clock_ns();
    for (size_t i = 0; i < r->s->server_count && n > 0; i++) conn_iterate(&r->slots[i].conn, p[i].revents);
    free(p);
}

static void race_close(struct race *r)
{
    for (size_t i = 0; i < r->s->server_count; i++) conn_close(&r->slots[i].conn);
    free(r->slots);
}

static void mark(int signal)
{
    (void)signal;
    marked = 1;
}

static void write_next(struct race *r)
{
    struct slot *w = r->writer;
    if (!w || w->busy || w->conn.state != CONN_READY) return;
    if (r->created)
        put_set(&w->conn, run_path(), SLICE_OF("outage"));
    else
        put_create(&w->conn, run_path(), SLICE_NULL);
    load_conn_flush(&w->conn);
    w->busy = true;
    w->deadline = r->now + (int64_t)r->s->reply_timeout * MS;
}

static void ack_count(struct race *r)
{
    /* A busy machine also causes delays: after a kill, only an interval with a lost connection is the outage. */
    bool counts = r->acks > 0 && (r->killed_at == 0 || r->lost);
    if (r->acks++ == 0) r->first_ack = r->now;
    if (counts && r->now - r->last_ack > r->gap) {
        r->gap_from = r->last_ack;
        r->gap_to = r->now;
        r->gap = r->gap_to - r->gap_from;
    }
    r->last_ack = r->now;
    if (r->killed_at != 0 && r->lost) r->recovered_at = r->now;
    r->lost = false;
}

static void write_answered(struct load_conn *c, int32_t err, struct slice body)
{
    struct slot *slot = c->arg;
    struct race *r = slot->race;
    slot->busy = false;
    /* An earlier create may have succeeded although its reply was lost. */
    bool fine = err == ZK_OK || (!r->created && err == ZK_NODE_EXISTS);
    if (!fine) die("%s: unexpected error %d (%s)", c->to->text, err, zk_error_name(err));
    if (r->created && body.len != 68) die("%s: a malformed response", c->to->text);
    r->created = true;
    r->now = clock_ns();
    ack_count(r);
    write_next(r);
}

/* Kills the process at its time. Returns true when writes have been acknowledged again for a while, or without a kill
 * after the given number of seconds. */
static bool outage_over(struct race *r)
{
    const struct settings *s = r->s;
    if (r->killed_at == 0) {
        bool due = s->kill_pid != 0 && r->first_ack != 0 && r->now - r->first_ack >= (int64_t)s->kill_after * MS;
        if (s->kill_pid == 0 && !marked) return r->now - r->begin >= (int64_t)(s->seconds * 1e9);
        if (!due && !marked) return false;
        r->gap = r->gap_from = r->gap_to = 0; /* only the interval of the kill is measured */
        r->losses = 0;
        r->lost = false;
        r->killed_at = clock_ns();
        if (due && kill(s->kill_pid, SIGKILL) != 0) die("kill %d: %s", (int)s->kill_pid, strerror(errno));
    }
    if (r->recovered_at != 0) return r->now - r->recovered_at >= (int64_t)s->settle * MS;
    return r->losses == 0 && r->now - r->killed_at >= (int64_t)QUIET_LIMIT * MS; /* its connection was never lost */
}

static void outage_report(const struct race *r)
{
    double gap = (double)r->gap / MS, from = (double)(r->gap_from - r->begin) / MS,
           to = (double)(r->gap_to - r->begin) / MS;
    double since_kill = r->killed_at ? (double)(r->gap_to - r->killed_at) / MS : -1;
    const char *server = r->writer ? r->writer->conn.to->text : "";
    if (r->acks < 2) die("no write was acknowledged");
    if (r->s->json) {
        printf(
            "{\"mode\": \"outage\", \"writes\": %lld, \"reconnects\": %lld, \"gap_ms\": %.3f, \"gap_from_ms\": %.3f, "
            "\"gap_to_ms\": %.3f, \"kill_to_ack_ms\": %.3f, \"server\": \"%s\"}\n",
            (long long)r->acks, (long long)r->losses, gap, from, to, since_kill, server);
        return;
    }
    printf(
        "outage: no write acknowledged for %.3f ms (from %.3f to %.3f ms; %lld writes, %lld reconnects, now at %s)\n",
        gap, from, to, (long long)r->acks, (long long)r->losses, server);
    if (r->killed_at) printf("from the kill to the first write acknowledged after it: %.3f ms\n", since_kill);
}

int outage_run(const struct settings *s)
{
    struct race r;
    struct sigaction on_mark = {.sa_handler = mark};
    sigaction(SIGUSR1, &on_mark, NULL);
    race_open(&r, s, write_answered);
    while (!outage_over(&r)) {
        race_iterate(&r, !r.writer);
        for (size_t i = 0; i < s->server_count && !r.writer; i++) {
            if (r.slots[i].conn.state == CONN_READY) r.writer = &r.slots[i];
        }
        write_next(&r);
        int64_t quiet_since = r.last_ack ? r.last_ack : r.begin;
        if (r.now - quiet_since > (int64_t)s->give_up * MS) die("no write was acknowledged for %d ms", s->give_up);
    }
    outage_report(&r);
    race_close(&r);
    return 0;
}

static void boot_write(struct slot *slot, size_t index)
{
    if (slot->conn.state != CONN_READY || slot->busy || slot->first_ack != 0) return;
    char path[64];
    snprintf(path, sizeof path, "%s-%zu", run_path(), index);
    put_create(&slot->conn, path, SLICE_NULL);
    load_conn_flush(&slot->conn);
    slot->busy = true;
    slot->deadline = slot->race->now + (int64_t)slot->race->s->reply_timeout * MS;
}

static void boot_answered(struct load_conn *c, int32_t err, struct slice body)
{
    struct slot *slot = c->arg;
    (void)body;
    if (err != ZK_OK && err != ZK_NODE_EXISTS)
        die("%s: unexpected error %d (%s)", c->to->text, err, zk_error_name(err));
    slot->busy = false;
    slot->first_ack = clock_ns();
}

static void boot_report(const struct race *r, int64_t since)
{
    int64_t last = 0;
    if (r->s->json) printf("{\"mode\": \"boot\", \"servers\": {");
    for (size_t i = 0; i < r->s->server_count; i++) {
        const struct slot *slot = &r->slots[i];
        double ms = (double)(slot->first_ack - since) / MS;
        if (slot->first_ack > last) last = slot->first_ack;
        if (r->s->json)
            printf("%s\"%s\": %.3f", i ? ", " : "", slot->conn.to->text, ms);
        else
            printf("%s: first write acknowledged after %.3f ms\n", slot->conn.to->text, ms);
    }
    if (r->s->json)
        printf("}, \"boot_ms\": %.3f}\n", (double)(last - since) / MS);
    else
        printf("boot: %.3f ms\n", (double)(last - since) / MS);
}

int boot_run(const struct settings *s)
{
    struct race r;
    int64_t wall = clock_read_ns(CLOCK_REALTIME);
    race_open(&r, s, boot_answered);
    /* The start time, converted to this process's clock. */
    int64_t since = s->since ? r.begin - (wall - s->since) : r.begin;
    for (size_t left = s->server_count; left > 0;) {
        race_iterate(&r, true);
        left = 0;
        for (size_t i = 0; i < s->server_count; i++) {
            boot_write(&r.slots[i], i);
            left += r.slots[i].first_ack == 0;
        }
        if (left > 0 && r.now - r.begin > (int64_t)s->give_up * MS)
            die("%zu servers took no write in %d ms", left, s->give_up);
    }
    boot_report(&r, since);
    race_close(&r);
    return 0;
}
