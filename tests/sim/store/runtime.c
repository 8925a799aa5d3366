/* Runs server/runtime/iteration.c. This file takes the place of the network, the event loop and the other parts of a
 * server that iteration.c calls. It also passes the ops and the reports of the store to durable.c. */
#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "control/exit_code.h"
#include "runtime/log.h"
#include "store/store_private.h"
#include "tests/sim/sim_link.h"
#include "tests/sim/sim_members.h"
#include "tests/sim/store/machine.h"

/* The build renames these functions in iteration.c (tests/local.mk). */
#define members_carry_out sim_members_carry_out
#include "runtime/server_private.h"
#undef members_carry_out
bool sim_store_poll(struct store *store, struct store_event *e);
uint64_t sim_store_write_now(struct store *store, const struct disk_op *ops, size_t n);

struct runtime {
    struct zkserver server;
    struct conf conf;
    waiter_fn *on_wake; /* reads the reports of the store */
    bool iterating;
    bool has_time; /* net_has_time() has returned true, and no step has followed yet */
};

static struct machine *current_machine(void)
{
    return current->server->disk.machine;
}

/* --- the reports of the store --- */

/* A missing snapshot would show at the next start, but the next snapshot usually comes first and hides that. */
static void expect_snapshot(const struct machine *m)
{
    struct sim_server *s = m->process.server;
    const struct inode *folder = fs_find(m->process.fs, MACHINE_SNAPSHOTS);
    int64_t needed = durable_snapshot(m->durable);
    if (needed < 0) return;

    const char *name;
    for (size_t i = 0; (name = inode_name(folder, i)); i++) {
        char *end = NULL;
        int64_t zxid = strncmp(name, "snapshot.", 9) == 0 ? strtoll(name + 9, &end, 16) : -1;
        if (zxid >= needed && strcmp(end, ".db") == 0) return;
    }
    unconditional(s->world, "the newest snapshot is not deleted", "zoo%" PRId64 " has lost 0x%" PRIx64, s->sid,
                  (uint64_t)needed);
}

static void note_persisted(struct machine *m, uint64_t ticket)
{
    struct sim_server *s = m->process.server;
    if (tracing_all(s->world)) trace_server(s, "persisted up to ticket %" PRIu64, ticket);
    durable_persisted(m->durable, ticket);
}

bool sim_store_poll(struct store *store, struct store_event *e)
{
    struct machine *m = current_machine();
    struct sim_server *s = current->server;
    if (current->dead || !store_poll(store, e)) return false;
    if (e->type == STORE_PURGED) return true;

    if (e->type == STORE_PERSISTED) {
        note_persisted(m, e->ticket);
        expect_snapshot(m);
    } else if (e->type == STORE_SNAPSHOT_DONE) {
        durable_snapshot_done(m->durable, e->zxid);
        gap_snapshot_stored(s);
    } else if (e->type == STORE_FAILED && current->failures == 0) {
        unconditional(s->world, "the store fails only if its disk does", "zoo%" PRId64 ": %s", s->sid, e->error);
    }

    /* A server purges at intervals, which have no relation to its snapshots. */
    if (world_once_in(s->world, e->type == STORE_SNAPSHOT_DONE ? 4 : 100)) {
        if (tracing_all(s->world)) trace_server(s, "purges all but %d snapshots", m->purge_keep);
        store_purge(store, m->purge_keep);
    }
    return true;
}

uint64_t sim_store_write_now(struct store *store, const struct disk_op *ops, size_t n)
{
    uint64_t ticket = store_write_now(store, ops, n);
    if (ticket > 0 && !current->dead) note_persisted(current_machine(), ticket);
    return ticket;
}

/* --- the network --- */

void net_step(struct net *n, struct event *e)
{
    (void)n;
    struct runtime *r = current_machine()->runtime;
    if (e->type == EV_PERSISTED && !r->has_time)
        unconditional(current->server->world, "a backlog of writes does not block the event loop", "zoo%" PRId64,
                      current->server->sid);
    r->has_time = false;
    if (!current->dead) server_step(current->server, e);
}

struct update *net_take_update(struct net *n)
{
    (void)n;
    struct sim_server *s = current->server;
    if (!s->stepped || s->world->violation || process_dies_here()) return NULL;
    s->stepped = false;
    durable_submitted(current_machine()->durable, &s->update);
    return &s->update;
}

void net_carry_out(struct net *n, const struct update *u)
{
    (void)n;
    struct sim_server *s = current->server;
    assert(u == &s->update);
    s->seen_disk = s->seen_events = 0; /* iteration.c clears the update next */
    if (process_dies_here()) return;

    /* A crash in server_send() would free the core, which iteration.c still uses. */
    int crash_in = s->crash_in;
    s->crash_in = 0;
    server_send(s);
    s->crash_in = crash_in;
}

void net_go_on(struct net *n)
{
    (void)n;
    if (current->server->blocked > 0) links_unblock(current->server);
}

/* An iteration that has taken too long leaves the rest of its work to the next one. */
bool net_has_time(struct net *n, enum postponed kind)
{
    (void)n;
    (void)kind;
    bool is_late = world_once_in(current->server->world, 8);
    current_machine()->runtime->has_time = !is_late;
    if (is_late) process_wake();
    return !is_late;
}

/* --- the event loop --- */

struct waiter *waiter_read(struct loop *l, int fd, waiter_fn *fn, void *arg)
{
    (void)l;
    (void)fd;
    assert(arg == &current_machine()->runtime->server);
    current_machine()->runtime->on_wake = fn;
    return NULL;
}

void waiter_on(struct waiter *w)
{
    (void)w;
}

void waiter_free(struct waiter *w)
{
    (void)w;
}

/* The world is the loop, so iteration_repeat() does not run, and nothing calls these four functions. */
void loop_load_reset(struct loop *l)
{
    (void)l;
    abort();
}

void loop_iterate(struct loop *l, bool block)
{
    (void)l;
    (void)block;
    abort();
}

void loop_iteration_end(struct loop *l)
{
    (void)l;
    abort();
}

void restore_install(struct zkserver *s)
{
    (void)s;
    abort();
}

/* --- the other parts of a server --- */

int server_fail(struct zkserver *s, int exit_code, const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    char *text = xvasprintf(format, ap);
    va_end(ap);
    trace_server(current->server, "fails: %s", text);
    free(text);
    if (!current->dead && !s->stopping) s->exit_code = exit_code;
    s->stopping = true;
    return -1;
}

void sim_members_carry_out(struct zkserver *s, const struct update *u)
{
    (void)s;
    (void)u;
    members_carry_out(current->server);
    process_dies_here();
}

/* sim_link.c decides which servers accept observers. */
void members_host_observers(struct zkserver *s)
{
    (void)s;
}

/* The simulator has its own trace of the events. */
void log_line(enum log_level level, const char *format, ...)
{
    (void)level;
    (void)format;
}

bool log_is_awaited(void)
{
    return false;
}

void refusal_report(struct zkserver *s, const struct trace_event *e)
{
    (void)s;
    (void)e;
}

void metrics_event(struct metrics_clock *c, struct metrics *m, const struct trace_event *f)
{
    (void)c;
    (void)m;
    (void)f;
}

/* --- iterations --- */

static void iterate(struct machine *m, bool woken)
{
    struct runtime *r = m->runtime;
    struct process *outer = current;
    if (r->iterating) return;

    current = &m->process;
    r->iterating = true;
    r->server.core = current->server->core;
    if (woken) r->on_wake(&r->server);
    iteration_end(&r->server);
    r->iterating = false;
    current = outer;

    if (r->server.exit_code != 0)
        server_exit(m->process.server, r->server.exit_code);
    else if (m->process.dead)
        m->process.on_death(&m->process);
}

static void woken_fire(struct world *w, struct timer *t)
{
    struct machine *m = timer_entry(t, struct machine, process.woken);
    const struct sim_server *s = m->process.server;
    if (server_is_paused(s))
        timer_set(w, t, s->paused_until + world_below(w, 100));
    else
        iterate(m, true);
}

void runtime_open(struct machine *m, struct store *store)
{
    struct runtime *r = m->runtime = xcalloc(1, sizeof *r);
    r->server = (struct zkserver){.conf = &r->conf, .store = store};
    m->process.woken.fire = woken_fire;
    iteration_open(&r->server);
}

void runtime_iterate(struct machine *m)
{
    iterate(m, false);
}

void runtime_close(struct machine *m)
{
    struct runtime *r = m->runtime;
    assert(m->process.dead && !r->iterating);
    store_close(r->server.store);
    iteration_close(&r->server);
    timer_clear(m->process.server->world, &m->process.woken);
    bytes_free(&r->server.text);
    free(r);
    m->runtime = NULL;
}
