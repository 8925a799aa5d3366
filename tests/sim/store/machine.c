/* Starts the real store of a simulated server, and crashes it. */
#include "tests/sim/store/machine.h"

#include <assert.h>
#include <inttypes.h>
#include <sqlite3.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "store/image.h"
#include "store/layout.h"
#include "tests/sim/sim_fault.h"

/* --- settings --- */

static int between(struct world *w, int from, int to)
{
    return from + (int)world_below(w, to - from + 1);
}

/* One of four runs has only faults of disks, and crashes. Its timeouts are short and its clients are busy, so a server
 * goes through several recoveries during one stall, while the others keep their leader. */
static void machine_choose(struct sim_plan *p, uint64_t seed)
{
    struct rnd r = {hash_u64(seed ^ 0x73746f7265)};
    if (rnd_below(&r, 4) != 0 || p->hermits || p->read_only) return;

    p->faults = 1u << FAULT_SLOW_DISK;
    if (rnd_below(&r, 2) == 0) p->faults |= 1u << FAULT_CRASH;
    if (rnd_below(&r, 2) == 0) p->faults |= 1u << FAULT_BAD_DISK;
    p->fault_every_us = MS(100 + rnd_below(&r, 400));
    p->fault_to_us = p->fault_from_us + SECONDS(10);
    p->session_ms = p->session_ms / p->tick_ms * 100;
    p->tick_ms = 100;
    p->init_limit = 5;
    p->sync_limit = 3;
    p->think_us = MS(10);
}

static void restart_after_death(struct process *p)
{
    struct sim_server *s = p->server;
    server_kill(s);
    timer_set(s->world, &s->restart, s->world->now + s->down_us);
}

/* Returns the machine of a server, which gets an empty file system and its settings at the first call. */
static struct machine *machine_of(struct sim_server *s)
{
    struct world *w = s->world;
    if (s->disk.machine) return s->disk.machine;

    struct machine *m = s->disk.machine = xcalloc(1, sizeof *m);
    m->process = (struct process){.server = s, .fs = fs_new(), .on_death = restart_after_death};
    list_init(&m->process.threads);
    m->durable = durable_new(s);
    m->data_dir = MACHINE_DATA;
    m->process.lacks_hard_links = world_once_in(w, 3);
    m->process.lacks_symlinks = world_once_in(w, 4);
    m->log_dir = world_once_in(w, 2) ? "/log" : m->data_dir;
    m->habit = world_once_in(w, 4) ? (enum sync_habit)between(w, SYNCS_NEVER, SYNCS_SOMETIMES) : SYNCS_ALWAYS;
    m->purge_keep = between(w, 1, 3);

    /* A run has a few hundred transactions. Small limits give it checkpoints, and learners that need a snapshot. */
    m->tuning.checkpoint_idle = between(w, 5, 100);
    m->tuning.checkpoint_now = between(w, 10, 150);
    m->tuning.checkpoint_spread = between(w, 0, 20);
    m->tuning.checkpoint_retry = between(w, 1, 20);
    m->tuning.wal_most = 1000;
    m->tuning.idle_ms = between(w, 1, 100);
    m->tuning.prefill = between(w, 0, 2) * 64 * 1024;
    if (!world_once_in(w, 3)) s->config.window_max = between(w, 1, 8);
    return m;
}

/* Makes the machine's process the current one, as a new process. Returns the former current process. */
static struct process *process_begin(struct machine *m)
{
    static const int64_t odds[] = {1, 4, 20, 100};
    struct process *outer = current, *p = &m->process;
    assert(!m->runtime && list_empty(&p->threads));
    current = p;
    p->dead = false;
    p->failures = p->fail_in = 0;
    p->fail_odds = odds[world_below(p->server->world, sizeof odds / sizeof *odds)];
    sqlite3_randomness(0, NULL); /* SQLite's generator gets a new seed from vfs.c */
    return outer;
}

/* --- crashes --- */

/* The process has ended. Its machine may have lost power. */
static void process_ended(struct machine *m)
{
    struct sim_server *s = m->process.server;
    for (int fd = 0; fd < DESCRIPTORS_MAX; fd++) assert(!m->process.descriptors[fd].inode);
    s->disk.stalled_until = 0;
    if (m->unforced || world_once_in(s->world, 3)) return;
    if (tracing_all(s->world)) trace_server(s, "loses its page cache");
    fs_lose_power(m->process.fs, &s->world->rnd);
}

static void machine_crash(struct sim_server *s)
{
    struct machine *m = s->disk.machine;
    struct process *outer = current;
    current = &m->process;
    current->dead = true;
    runtime_close(m);
    current = outer;
    process_ended(m);
}

/* --- starts --- */

static void load_snapshot(void *arg, int64_t zxid, struct slice elements)
{
    struct loaded *l = arg;
    l->snapshot.zxid = zxid;
    bytes_put(&l->snapshot.elements, elements.p, (size_t)elements.len);
}

static void load_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    struct loaded *l = arg;
    struct buf *copy = buf_new(record.p, (size_t)record.len);
    l->committed = committed;
    log_push(&l->log, zxid, copy);
    buf_unref(copy);
}

/* A start takes no time, so the faults of the world would never strike during a recovery. */
static void plan_start_fault(struct sim_server *s)
{
    struct world *w = s->world;
    if (w->now >= w->plan.fault_to_us || !world_once_in(w, 3)) return;
    if (world_once_in(w, 2) && (w->plan.faults & 1u << FAULT_CRASH))
        s->crash_in = between(w, 1, 30);
    else if (w->plan.faults & 1u << FAULT_BAD_DISK)
        current->fail_in = between(w, 1, 150);
}

/* Gives the server an older layout or a copied log, and interrupts several attempts to migrate it. The next start must
 * have all data.
 */
static void interrupt_migration(struct machine *m)
{
    struct sim_server *s = m->process.server;
    struct world *w = s->world;
    bool is_copy = world_once_in(w, 4);
    trace_server(s, "has %s", is_copy ? "copies instead of links" : "an older layout");
    (is_copy ? outer_copy : outer_arrange)(m);

    for (int attempts = between(w, 0, 6); attempts > 0; attempts--) {
        struct process *outer = process_begin(m);
        if (world_once_in(w, 4))
            current->fail_in = between(w, 1, 180);
        else
            s->crash_in = between(w, 1, 60);

        const struct store_config config = {
            .data_dir = m->data_dir, .data_log_dir = m->log_dir, .tuning = &m->tuning, .relaxed = world_once_in(w, 2)};
        struct layout_locks locks;
        char *warning;
        layout_open(&config, &locks, &warning, NULL);
        layout_unlock(&locks);
        free(warning);
        s->crash_in = 0;
        current = outer;
        process_ended(m);
    }
}

static bool machine_boot(struct sim_server *s)
{
    struct world *w = s->world;
    struct machine *m = machine_of(s);
    if (m->has_started && world_once_in(w, 4)) interrupt_migration(m);

    struct process *outer = process_begin(m), *p = current;
    bool relaxed = m->habit == SYNCS_NEVER || (m->habit == SYNCS_SOMETIMES && world_once_in(w, 2));
    const struct store_config config = {.data_dir = m->data_dir,
                                        .data_log_dir = m->log_dir,
                                        .tuning = &m->tuning,
                                        .relaxed = relaxed,
                                        .write_limit_ms = (int64_t)w->plan.sync_limit * w->plan.tick_ms};
    if (relaxed && tracing_all(w)) trace_server(s, "has forceSync=no");
    m->unforced |= relaxed;

    char *why = NULL;
    struct loaded l = {.snapshot.zxid = -1};
    const struct store_sink sink = {.arg = &l, .snapshot = load_snapshot, .record = load_record};
    plan_start_fault(s);
    struct store *store = store_open(&config, &why);
    bool started = store && store_load(store, &sink, &l.epochs, &why) == 0 && !p->dead;
    s->crash_in = p->fail_in = 0;
    m->has_started = started;

    if (started) {
        m->unforced = relaxed;
        durable_loaded(m->durable, &l);
        runtime_open(m, store);
    } else {
        trace_server(s, "cannot start: %s", p->dead ? "it has died" : why);
        if (!p->dead && p->failures == 0)
            unconditional(w, "a server starts after each crash", "zoo%" PRId64 ": %s", s->sid, why);
        store_close(store);
        process_ended(m);
        timer_set(w, &s->restart, w->now + MS(1) + world_below(w, MS(200)));
    }
    current = outer;
    bytes_free(&l.snapshot.elements);
    log_free(&l.log);
    free(why);
    return started;
}

/* --- files that an operator replaces --- */

static bool whole_snapshot(void *snapshot, struct bytes *b)
{
    const struct bytes *elements = &((const struct sim_snapshot *)snapshot)->elements;
    bytes_put(b, elements->data, elements->len);
    return false;
}

/* Writes the durable part of struct disk into empty folders, with the store itself. */
static void write_files(struct machine *m, struct disk *d)
{
    const struct store_config config = {
        .data_dir = m->data_dir, .data_log_dir = m->log_dir, .tuning = &m->tuning, .relaxed = false};
    int64_t base = d->n_images > 0 ? d->images[0].zxid : 0;
    struct store *store = store_open(&config, NULL);
    assert(store);
    int rc = d->n_images > 0 ? image_write(MACHINE_SNAPSHOTS, base, whole_snapshot, &d->images[0], NULL) : 0;
    assert(rc == 0);

    const struct disk_op first[] = {
        {.type = DISK_EPOCHS, .ticket = 1, .accepted_epoch = d->accepted_epoch, .current_epoch = d->current_epoch},
        {.type = DISK_BASE, .ticket = 2, .zxid = base, .committed = d->committed},
    };
    store_submit(store, first, 2);
    for (size_t i = log_above(&d->log, base); i < d->log.n; i++) {
        const struct stored *t = &d->log.at[i];
        const struct disk_op op = {.type = DISK_APPEND, .ticket = 3 + i, .zxid = t->zxid, .record = buf_ref(t->record)};
        store_submit(store, &op, 1);
    }
    rc = store_finish(store, NULL);
    assert(rc == 0);
}

static void machine_rewrite(struct sim_server *s)
{
    struct machine *m = machine_of(s);
    struct disk *d = &s->disk;
    durable_free(m->durable);
    m->durable = durable_new(s);
    fs_free(m->process.fs);
    m->process.fs = fs_new();
    m->unforced = m->has_started = false;
    if (d->n_images == 0 && d->log.n == 0 && d->accepted_epoch < 0) return;

    struct process *outer = process_begin(m);
    current->faultless = true;
    write_files(m, d);
    current->faultless = false;
    current = outer;
}

/* --- the driver --- */

static void machine_end_iteration(struct sim_server *s)
{
    runtime_iterate(s->disk.machine);
}

static void machine_free(struct sim_server *s)
{
    struct machine *m = s->disk.machine;
    if (!m) return;
    assert(!m->runtime);
    durable_free(m->durable);
    fs_free(m->process.fs);
    free(m);
    s->disk.machine = NULL;
}

/* Runs before the main() that this program shares with sim. */
__attribute__((constructor)) static void machine_install(void)
{
    static const struct disk_driver driver = {.choose = machine_choose,
                                              .boot = machine_boot,
                                              .end_iteration = machine_end_iteration,
                                              .crash = machine_crash,
                                              .rewrite = machine_rewrite,
                                              .free = machine_free};
    vfs_install();
    disk_driver = &driver;
}
