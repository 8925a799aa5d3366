/* The simulated world: clock, servers and trace. */
#include "tests/sim/sim_world.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "control/exit_code.h"
#include "tests/sim/sim_check.h"
#include "tests/sim/sim_client.h"
#include "tests/sim/sim_expiry.h"
#include "tests/sim/sim_fault.h"
#include "tests/sim/sim_history.h"
#include "tests/sim/sim_link.h"
#include "tests/sim/sim_loss.h"
#include "tests/sim/sim_members.h"
#include "tests/sim/sim_recovery.h"
#include "tests/sim/sim_session_order.h"

enum { WALL_START_S = 1700000000, EVENTS_AT_ONCE_MAX = 100000 };

/* --- violations and traces --- */

static void broken(struct world *w, const char *rule, const char *format, va_list ap)
{
    char text[1024];
    if (w->violation) return;
    vsnprintf(text, sizeof text, format, ap);
    w->violation = xasprintf("%s: %s", rule, text);
    trace_line(w, "VIOLATION", "%s", w->violation);
}

void violation(struct world *w, const char *rule, const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    if (!w->adrift) broken(w, rule, format, ap);
    va_end(ap);
}

void unconditional(struct world *w, const char *rule, const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    broken(w, rule, format, ap);
    va_end(ap);
}

static void trace_put(struct world *w, const char *who, const char *text)
{
    struct trace *t = &w->trace;
    char *line = xasprintf("%10" PRId64 ".%03d ms  %-9s %s", w->now / 1000, (int)(w->now % 1000), who, text);
    if (t->mode != TRACE_KEEP) {
        if (t->mode == TRACE_SINK)
            bytes_printf(t->sink, "%s\n", line);
        else
            puts(line);
        free(line);
        return;
    }
    char **slot = &t->lines[t->count++ % TRACE_LINES];
    free(*slot);
    *slot = line;
}

void trace_line(struct world *w, const char *who, const char *format, ...)
{
    if (!tracing(w)) return;
    char text[1024];
    va_list ap;
    va_start(ap, format);
    vsnprintf(text, sizeof text, format, ap);
    va_end(ap);
    trace_put(w, who, text);
}

void trace_server(struct sim_server *s, const char *format, ...)
{
    if (!tracing(s->world)) return;
    char text[1024], who[16];
    va_list ap;
    va_start(ap, format);
    vsnprintf(text, sizeof text, format, ap);
    va_end(ap);
    snprintf(who, sizeof who, "zoo%" PRId64, s->sid);
    trace_put(s->world, who, text);
}

static void trace_events(struct sim_server *s)
{
    if (!tracing(s->world)) return;
    struct bytes b = {0};
    for (size_t i = s->seen_events; i < s->update.n_events; i++) {
        if (trace_level(s->update.events[i].kind) == 'd') continue;
        bytes_clear(&b);
        trace_text(&b, &s->update.events[i]);
        trace_server(s, "* %.*s", (int)b.len, (const char *)b.data);
    }
    bytes_free(&b);
}

void trace_free(struct trace *t)
{
    for (size_t i = 0; i < TRACE_LINES; i++) free(t->lines[i]);
    *t = (struct trace){0};
}

/* --- servers --- */

static void deadline_fire(struct world *w, struct timer *t)
{
    struct sim_server *s = timer_entry(t, struct sim_server, deadline);
    if (!s->core) return;
    if (server_is_paused(s)) {
        timer_set(w, t, s->paused_until + world_below(w, 100));
        return;
    }
    server_step(s, &(struct event){.type = EV_TIME});
    server_end_iteration(s);
}

static void restart_fire(struct world *w, struct timer *t)
{
    (void)w;
    server_boot(timer_entry(t, struct sim_server, restart));
}

static void make_servers(struct world *w)
{
    const struct sim_plan *p = &w->plan;
    w->n_servers = p->voters + p->observers + p->spares;
    for (int i = 0; i < w->n_servers; i++) {
        struct sim_server *s = &w->servers[i];
        s->world = w;
        s->index = i;
        s->sid = i + 1;
        s->observer = i >= p->voters;
        s->deadline.fire = deadline_fire;
        s->restart.fire = restart_fire;
        s->clock.own_us = SECONDS(10) + world_below(w, SECONDS(100000));
        s->clock.rate_ppm = world_below(w, 2 * p->drift_ppm + 1) - (p->chance ? p->drift_ppm : 0);
        s->members = members_first_text(s);
        s->config = (struct core_config){
            .sid = s->sid,
            .standalone = p->standalone,
            .config_text = s->members,
            .reconfig = p->changes,
            .lone_voter = true,
            .observer_masters =
                p->chance ? hash_u64(w->seed ^ 0x6f62) % 2 == 0 : p->masters, /* no random number is drawn */
            .auth.x509_super = p->changes ? OPERATOR_SUBJECT : NULL,
            .election_wait_ms = p->wait_ms,
            .join_wait_ms = p->wait_ms,
            .observer_wait_ms = p->wait_ms,
            .weak = p->old_leaders ? 1u << WEAK_OLD_LEADER : 0,
            .tick_ms = p->tick_ms,
            .init_limit = p->init_limit,
            .sync_limit = p->sync_limit,
            .min_session_ms = 2 * p->tick_ms,
            .max_session_ms = 20 * p->tick_ms,
            .snap_piece = p->chance ? 1 + (int32_t)(hash_u64(w->seed) % 4000)
                                    : 0, /* no random number is drawn, so that the rest of the run does not change */
            .snap_count = p->snap_count,
            .window_max = p->window_max,
            .requests = p->requests,
            .asked = p->asked,
            .extended_types = true,
            .container_check_ms = p->reap_ms,
            .read_only = p->read_only,
            .local_sessions = p->local,
            .local_sessions_upgrade = p->local,
        };
        disk_init(s);
    }
    if (p->changes) members_apply(w, 0, slice_str(w->servers[0].members));
}

void server_boot(struct sim_server *s)
{
    struct world *w = s->world;
    timer_clear(w, &s->restart);
    if (s->core) return;
    s->boots++;
    s->candidacies = 0;
    s->config.seed = hash_u64(w->seed * 1000 + (uint64_t)s->sid * 100 + (uint64_t)s->boots);
    trace_server(s, "boots");
    if (disk_driver && !disk_driver->boot(s)) return;
    members_boot(s);
    s->core = core_new(&s->config);
    check_boot(s);
    disk_load(s);
    server_end_iteration(s);
    if (s->core) check_booted(s);
}

void server_kill(struct sim_server *s)
{
    struct world *w = s->world;
    if (!s->core) return;
    trace_server(s, "killed");
    check_killed(s);
    links_crash(s);
    disk_crash(s);
    timer_clear(w, &s->deadline);
    for (size_t i = 0; i < s->update.n_disk; i++) buf_unref(s->update.disk[i].record);
    for (size_t i = 0; i < s->update.n_snap; i++) buf_unref(s->update.snap[i].chunk);
    for (size_t i = 0; i < s->update.n_members; i++) buf_unref(s->update.members[i].text);
    update_clear(&s->update);
    s->update.exit_code = 0;
    s->seen_disk = s->seen_events = 0;
    core_free(s->core);
    s->core = NULL;
    s->paused_until = 0;
    s->stepped = false;
    s->crash_in = 0;
    s->got_gap = s->differs = false;
}

void server_exit(struct sim_server *s, int code)
{
    trace_server(s, "exits with %d", code);
    server_kill(s);
    /* Follows the instruction of the server's error message. */
    if (s->world->adrift && code == EXIT_QUORUM_PACKET) disk_wipe(s);
    s->refused = s->foreign && code == EXIT_QUORUM_PACKET;
    if (s->refused) return;
    timer_set(s->world, &s->restart, s->world->now + MS(10) + world_below(s->world, SECONDS(1)));
}

void server_kill_midway(struct sim_server *s, int after, int64_t down_us)
{
    s->crash_in = after;
    s->down_us = down_us;
}

void server_pause(struct sim_server *s, int64_t until)
{
    s->paused_until = until;
}

bool server_is_paused(const struct sim_server *s)
{
    return s->core && s->paused_until > s->world->now;
}

int64_t server_clock(const struct sim_server *s)
{
    return clock_own(&s->clock, s->world->now);
}

/* Sets the timer for the next deadline of the core. */
static void set_deadline(struct sim_server *s)
{
    s->deadline_own_us = s->update.deadline_us;
    if (s->deadline_own_us == INT64_MAX)
        timer_clear(s->world, &s->deadline);
    else
        timer_set(s->world, &s->deadline, clock_true(&s->clock, s->deadline_own_us));
}

void server_clock_changed(struct sim_server *s)
{
    if (s->core) set_deadline(s);
}

int64_t server_wall_ms(const struct sim_server *s)
{
    int64_t now = s->world->now;
    return (int64_t)WALL_START_S * 1000 + (now + clock_wall_error_us(&s->clock, now)) / 1000;
}

static void note_events(const struct sim_server *s)
{
    struct world *w = s->world;
    for (size_t i = s->seen_events; i < s->update.n_events; i++) {
        enum trace_kind kind = s->update.events[i].kind;
        if (kind == TRACE_SERVING) work_burst(w);
        if (kind == TRACE_SERVING && zab_leading(core_zab(s->core))) recovery_leads(s);
        if (kind == TRACE_LOST_QUORUM && w->plan.old_leaders && s->disk.current_epoch > w->kept_epoch)
            w->kept_epoch = s->disk.current_epoch;
    }
}

void server_step(struct sim_server *s, struct event *e)
{
    struct world *w = s->world;
    if (!s->core || w->violation) return;
    e->now_us = server_clock(s);
    e->wall_ms = server_wall_ms(s);
    record_control(s, e);
    core_step(s->core, e, &s->update);
    if (s->update.exit_code == 0) core_check(s->core);
    s->stepped = true;
    if (e->type == EV_PERSISTED || s->seen_disk < s->update.n_disk || s->seen_events < s->update.n_events) w->moved = s;
    note_events(s);
    trace_events(s);
    check_step(s, e);
    if (s->update.n_links > 0 || !world_once_in(w, 3)) server_end_iteration(s);
}

/* A point in carrying out an update at which the process may crash. Returns true if it did. */
static bool crashes_here(struct sim_server *s)
{
    if (s->crash_in == 0 || --s->crash_in > 0) return false;
    trace_server(s, "dies midway");
    server_kill(s);
    timer_set(s->world, &s->restart, s->world->now + s->down_us);
    return true;
}

/* A crash between the new configuration files and the log, which does not have their reason yet. */
static bool crashes_between(struct sim_server *s)
{
    return s->world->plan.changes && crashes_here(s);
}

static void carry_links(struct sim_server *s)
{
    struct update *u = &s->update;
    for (size_t i = 0; i < u->n_links; i++) {
        if (crashes_here(s)) return;
        const struct link_op *op = &u->links[i];
        struct end *e = server_end(s, op->kind, op->id);
        if (op->type == LINK_OPEN)
            link_open(s, op->kind, op->id);
        else if (e) {
            if (e->told && !e->target) link_flush(e, true);
            if (tracing_all(s->world)) trace_server(s, "closes %s %" PRId64, link_kind_name(op->kind), op->id);
            link_close(e);
        }
    }
}

static void carry_outputs(struct sim_server *s)
{
    struct update *u = &s->update;
    for (size_t i = 0; i < u->n_outputs; i++) {
        if (crashes_here(s)) return;
        const struct link_ref *ref = &u->outputs[i];
        struct end *e = server_end(s, ref->kind, ref->id);
        struct bytes *out = core_output(s->core, ref->kind, ref->id);
        if (e && e->told && !e->target)
            link_flush(e, false);
        else if (out) /* the channel is closed, but the core has not been notified */
            bytes_consume(out, bytes_waiting(out));
    }
}

void server_send(struct sim_server *s)
{
    carry_outputs(s);
    if (s->core) carry_links(s);
    if (!s->core) return;
    if (s->deadline.node.slot == 0 || s->update.deadline_us != s->deadline_own_us) set_deadline(s);
}

void server_end_iteration(struct sim_server *s)
{
    struct world *w = s->world;
    struct update *u = &s->update;
    if (!s->core || !s->stepped || w->violation) return;
    if (disk_driver) {
        disk_driver->end_iteration(s);
        return;
    }
    if (crashes_here(s)) return;
    members_carry_out(s);
    if (crashes_between(s)) return;
    disk_submit(s, u->disk, u->n_disk);
    u->n_disk = 0;
    disk_snapshot(s, u->snap, u->n_snap);
    u->n_snap = 0;
    server_send(s);
    if (!s->core) return;
    s->stepped = false;
    int exit_code = u->exit_code;
    update_clear(u);
    s->seen_disk = s->seen_events = 0;
    if (exit_code != 0) {
        server_exit(s, exit_code);
        return;
    }
    if (s->blocked > 0) links_unblock(s);
}

/* --- the world --- */

struct world *world_new(uint64_t seed, const struct sim_plan *plan, struct trace trace)
{
    struct world *w = xcalloc(1, sizeof *w);
    w->seed = seed;
    w->plan = *plan;
    w->rnd.state = seed;
    w->trace = trace;
    w->kept_epoch = -1;
    list_init(&w->graveyard);
    w->check = check_new(w);
    w->expiry = expiry_new();
    w->session_order = session_order_new();
    w->agreement = agreement_new();
    make_servers(w);
    for (int i = 0; i < plan->clients + plan->changes; i++) w->clients[w->n_clients++] = sim_client_new(w, i);
    return w;
}

static void bury(struct world *w)
{
    list_each_safe(l, &w->graveyard) {
        struct end *e = list_entry(l, struct end, buried);
        list_remove(l);
        end_free(e);
    }
}

void world_free(struct world *w)
{
    for (int i = 0; i < w->n_clients; i++) sim_client_free(w->clients[i]);
    for (int i = 0; i < w->n_servers; i++) {
        struct sim_server *s = &w->servers[i];
        if (s->core) server_kill(s);
        if (disk_driver) disk_driver->free(s);
        disk_free(s);
        update_free(&s->update);
        map_free(&s->ends);
        members_forget(s);
    }
    bury(w);
    check_free(w->check);
    expiry_free(w->expiry);
    session_order_free(w->session_order);
    agreement_free(w->agreement);
    heap_free(&w->timers);
    free(w->lineups);
    free(w->violation);
    free(w);
}

void world_begin_anew(struct world *w)
{
    history_judge(w);
    check_free(w->check);
    expiry_free(w->expiry);
    session_order_free(w->session_order);
    w->check = check_new(w);
    w->expiry = expiry_new();
    w->session_order = session_order_new();
    w->acked_zxid = 0;
    w->kept_epoch = -1;
    for (int i = 0; i < w->n_clients; i++) sim_client_restart(w->clients[i]);
}

bool world_step(struct world *w, int64_t limit)
{
    struct heap_node *first = heap_min(&w->timers);
    if (!first || first->key > limit || w->violation) return false;
    struct timer *t = timer_entry(first, struct timer, node);
    heap_remove(&w->timers, first);
    w->events++;
    w->events_at_now++;
    if (first->key > w->now) {
        w->now = first->key;
        w->events_at_now = 0;
        recovery_time(w);
    }
    if (w->events_at_now > EVENTS_AT_ONCE_MAX)
        violation(w, "time goes on", "%d events and it is still now", EVENTS_AT_ONCE_MAX);
    t->fire(w, t);
    bury(w);
    return true;
}

void world_run(struct world *w, int64_t until)
{
    while (world_step(w, until)) continue;
    if (!w->violation && w->now < until) w->now = until;
}

void timer_set(struct world *w, struct timer *t, int64_t at)
{
    heap_set(&w->timers, &t->node, at > w->now ? at : w->now);
}

void timer_clear(struct world *w, struct timer *t)
{
    heap_remove(&w->timers, &t->node);
}

struct sim_server *world_server(struct world *w, int64_t sid)
{
    for (int i = 0; i < w->n_servers; i++)
        if (w->servers[i].sid == sid) return &w->servers[i];
    return NULL;
}
