/* Follows the state of an ensemble by its events, sends commands to it, and lets its clients write. */
#include "launcher/tools/torture/recovery/recovery_rig.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "client/zk.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/protocol/fields.h"
#include "launcher/terminal/talk.h"
#include "launcher/tools/torture/recovery/recovery_clients.h"
#include "launcher/tools/torture/torture_load.h"
#include "os/clock.h"

enum {
    /* tickTime. A short one shortens the wait for a paused leader, but a JVM needs more time for its first packets. */
    TICK_MS = 50,
    JVM_TICK_MS = 200,
    /* The longest wait, in addition to several times initLimit. It is long, so that a busy machine causes no finding.
     */
    PATIENCE_S = 30,
    JVM_PATIENCE_S = 120,
    BURST = 6,         /* number of writes that are sent at once; a DIFF needs several to have a middle */
    HURRIED_MOST = 60, /* more writes would turn a DIFF of Apache ZooKeeper into a snapshot */
};

/* --- state --- */

bool rig_runs(const struct rig *r, int id)
{
    return r->servers[id].process == SERVER_UP && !r->servers[id].isolated;
}

bool rig_serves(const struct rig *r, int id)
{
    return rig_runs(r, id) && r->servers[id].view.serving;
}

int rig_leader(const struct rig *r)
{
    int leader = 0;
    for (int id = 1; id <= r->n; id++)
        if (rig_serves(r, id) && view_leads(&r->servers[id].view, leader ? &r->servers[leader].view : NULL))
            leader = id;
    return leader;
}

bool rig_has_recovered(const struct rig *r)
{
    for (int id = 1; id <= r->n; id++)
        if (rig_runs(r, id) && !rig_serves(r, id)) return false;
    return rig_leader(r) != 0;
}

bool rig_has_short_tick(const struct rig *r)
{
    return r->tick_us < JVM_TICK_MS * INT64_C(1000);
}

int rig_crashed(const struct rig *r)
{
    for (int id = 1; id <= r->n; id++)
        if (r->servers[id].process == SERVER_CRASHED) return id;
    return 0;
}

static void take_exit(struct rig_server *v, const struct event_line *event)
{
    const char *signal = FIELD(event, TRACE_EXITED, signal), *last = FIELD(event, TRACE_EXITED, last);
    bool crashed = event_is_crash(event);
    v->process = crashed ? SERVER_CRASHED : SERVER_DOWN;
    view_reset(&v->view);
    if (!crashed) return;
    free(v->last_words);
    v->last_words = xasprintf("%s%s%s", signal, *signal && *last ? " after: " : "", last);
}

static void take_fault(struct rig *r, const struct event_line *event)
{
    const char *verb = FIELD(event, any_event, verb);
    bool isolates = strcmp(verb, "isolate") == 0 && !*FIELD(event, TRACE_FAULT, at);
    r->changed_us = event->at_us;
    for (int id = 1; id <= r->n; id++)
        if (numbers_contain(FIELD(event, TRACE_FAULT, targets), id) && (isolates || strcmp(verb, "heal") == 0))
            r->servers[id].isolated = isolates;
}

/* A learner that has reached the step `epoch-stored` or a later one must begin each later election with this epoch.
 * Only zkserver reports the epoch that it acknowledges. */
static void take_epoch(struct rig_server *v, const struct event_line *event)
{
    int64_t epoch = FIELD_OR(event, any_event, epoch, INT64_MAX);
    if (event->kind == TRACE_EPOCH_ACKED) v->offered_epoch = epoch;

    if (event->kind == TRACE_STEP) {
        bool learns = recovery_side_named(slice_str(FIELD(event, TRACE_STEP, as))) == SIDE_LEARNER;
        if (learns && recovery_step_named(slice_str(FIELD(event, TRACE_STEP, at))) >= STEP_EPOCH_STORED)
            v->stored_epoch = v->offered_epoch;
    }

    bool votes_for_itself = event->kind == TRACE_VOTE && FIELD(event, TRACE_VOTE, leader) == event->sid;
    if (votes_for_itself && epoch < v->stored_epoch) v->lost_epoch = v->stored_epoch;
}

static void measure_recovery(struct rig *r, const struct event_line *event)
{
    switch (event->kind) {
    case TRACE_KILLED:
    case TRACE_STARTED:
    case TRACE_PAUSED:
    case TRACE_RESUMED: r->changed_us = event->at_us; break;
    case TRACE_SERVING:
        if (!r->changed_us || !rig_has_recovered(r)) break;
        if (event->at_us - r->changed_us > r->slowest_us) r->slowest_us = event->at_us - r->changed_us;
        r->changed_us = 0;
        break;
    default: break;
    }
}

static void take_event(struct rig *r, json_t *line)
{
    const struct event_line event = event_line_of(line);
    if (event.kind == TRACE_FAULT) take_fault(r, &event);
    if (event.kind == TRACE_WRITES_LOST && !r->loss) r->loss = json_incref(line);
    if (event.sid < 1 || event.sid > r->n) return;
    struct rig_server *v = &r->servers[event.sid];
    view_take(&v->view, &event, false);
    take_epoch(v, &event);
    measure_recovery(r, &event);
    switch (event.kind) {
    case TRACE_STARTED:
    case TRACE_RESUMED: v->process = SERVER_UP; break;
    case TRACE_PAUSED: v->process = SERVER_PAUSED; break;
    case TRACE_EXITED: take_exit(v, &event); break;
    case TRACE_STEP:
        json_decref(r->step);
        r->step = json_incref(line);
        break;
    default: break;
    }
}

static void take_events(struct rig *r)
{
    bool timed_out = false;
    for (json_t *line; (line = cluster_handle_next(&r->events, 0, &timed_out)); json_decref(line)) take_event(r, line);
    r->is_broken |= !timed_out;
}

/* --- waiting --- */

static int shorter(int wait_ms, int other_ms)
{
    return other_ms >= 0 && other_ms < wait_ms ? other_ms : wait_ms;
}

/* Waits for the next event, reply or deadline, and processes it. trees: that are being read, or NULL. */
static void iterate(struct rig *r, struct trees *trees, int64_t until_us)
{
    enum { LONGEST_MS = 200 }; /* a signal just before poll() would not end it */
    struct pollfd fds[1 + 2 * MEMBERS_MOST * ZK_FDS] = {{.fd = r->events.control.fd, .events = POLLIN}};
    struct pollfd *of_trees = fds + 1 + r->n * ZK_FDS;
    int64_t now_us = clock_us();
    int wait_ms = trees ? shorter(LONGEST_MS, trees_polls(trees, of_trees)) : LONGEST_MS;
    for (int id = 1; id <= r->n; id++) {
        struct rig_server *v = &r->servers[id];
        struct pollfd *own = fds + 1 + (id - 1) * ZK_FDS;
        int64_t due_us = trees ? INT64_MAX : writer_drive(r, v, now_us);
        if (due_us < until_us) until_us = due_us;
        for (size_t k = 0; k < ZK_FDS; k++) own[k].fd = -1;
        if (v->zk) zk_pollfds(v->zk, own);
        if (v->zk) wait_ms = shorter(wait_ms, zk_wait_max(v->zk));
    }
    wait_ms = shorter(wait_ms, until_us > now_us ? (int)((until_us - now_us + 999) / 1000) : 0);
    if (poll(fds, (nfds_t)(of_trees - fds) + (nfds_t)(trees ? trees_fds(trees) : 0), wait_ms) < 0) return;
    for (int id = 1; id <= r->n; id++)
        if (r->servers[id].zk) zk_iterate(r->servers[id].zk, fds + 1 + (id - 1) * ZK_FDS);
    if (trees) trees_iterate(trees, of_trees);
    if (fds[0].revents) take_events(r);
}

static bool can_go_on(const struct rig *r)
{
    return !r->is_broken && !*r->o->interrupts && !rig_crashed(r);
}

bool rig_wait(struct rig *r, rig_condition *holds, int64_t arg)
{
    int64_t until_us = clock_us() + r->patience_us;
    take_events(r);
    while (can_go_on(r) && !holds(r, arg) && clock_us() < until_us) iterate(r, NULL, until_us);
    return can_go_on(r) && holds(r, arg);
}

bool rig_pass(struct rig *r, int64_t us)
{
    for (int64_t until_us = clock_us() + us; can_go_on(r) && clock_us() < until_us;) iterate(r, NULL, until_us);
    return can_go_on(r);
}

/* --- commands --- */

/* Returns the request of a verb, a new reference. */
static json_t *request_of(const char *verb, const char *target, int id, int timeout_ms)
{
    char name[16];
    json_t *request = verb_request(verb_find(verb));
    snprintf(name, sizeof name, "%d", id);
    FIELD_SET(request, target_request, target, id ? name : target);
    FIELD_SET(request, target_request, timeout_ms, timeout_ms);
    return request;
}

/* Returns the last line of the answer, a new reference; NULL if the supervisor has exited. */
static json_t *ask(struct rig *r, json_t *request)
{
    json_t *end = cluster_handle_request(&r->ensemble, request, NULL);
    r->is_broken |= !end;
    return end;
}

/* A verb acts at once, and its timeout only ends the wait for the effect. */
void rig_send(struct rig *r, const char *verb, int id)
{
    json_decref(ask(r, request_of(verb, "all", id, 1)));
}

void rig_settle(struct rig *r)
{
    json_decref(ask(r, OBJECT(any_request, (cmd, "status"))));
    take_events(r);
}

void rig_part(struct rig *r, int a, int b)
{
    json_t *request = request_of("partition", "", 0, 1);
    FIELD_SET(request, partition_request, groups, json_pack("[o, o]", json_sprintf("%d", a), json_sprintf("%d", b)));
    json_decref(ask(r, request));
    rig_settle(r);
}

static bool is_down(const struct rig *r, int64_t id)
{
    return r->servers[id].process == SERVER_DOWN;
}

static bool is_not_down(const struct rig *r, int64_t id)
{
    return !is_down(r, id);
}

bool rig_kill(struct rig *r, int id)
{
    rig_send(r, "kill", id);
    return rig_wait(r, is_down, id);
}

/* A fault at a step may kill the new process before the event of its start has been read. */
static bool has_started(const struct rig *r, int64_t id)
{
    return is_not_down(r, id) || FIELD(r->step, any_event, sid) == id;
}

bool rig_start(struct rig *r, const char *verb, int id)
{
    r->servers[id].process = SERVER_DOWN; /* also after a crash */
    if (strcmp(verb, "lose-data") == 0) r->servers[id].stored_epoch = 0;
    r->last_started = id;
    rig_send(r, verb, id);
    return rig_wait(r, has_started, id);
}

char *rig_set_trap(struct rig *r, struct step_trap trap, int id)
{
    const char *next = trap.side == SIDE_LEADER ? "next-leader" : "next-follower";
    json_t *request = request_of(step_fault_verb(trap.fault), next, id, (int)(r->patience_us / 1000));
    FIELD_SET(request, kill_request, at, recovery_step_name(trap.step));
    if (trap.fault == STRIKE_POWER_LOSS) FIELD_SET(request, kill_request, power_loss, true);
    json_decref(r->step);
    r->step = NULL;
    r->hurried = HURRIED_MOST;
    json_t *end = ask(r, request);
    char *why = FIELD(end, result_line, exit) == EXIT_REFUSED ? xstrdup(FIELD(end, result_line, error)) : NULL;
    json_decref(end);
    return why;
}

/* --- data --- */

static bool takes_writes(const struct rig *r, int64_t unused)
{
    (void)unused;
    return r->has_root && rig_leader(r) && writer_is_connected(&r->servers[rig_leader(r)]);
}

static bool has_acknowledged(const struct rig *r, int64_t n)
{
    return r->acknowledged >= (size_t)n && takes_writes(r, 0);
}

bool rig_write(struct rig *r)
{
    if (!rig_wait(r, takes_writes, 0)) return false;
    for (int i = 0; i < BURST; i++) writer_send(r, &r->servers[rig_leader(r)]);
    return rig_wait(r, has_acknowledged, (int64_t)r->acknowledged + BURST);
}

bool rig_write_in_vain(struct rig *r, int id, int64_t us)
{
    for (int i = 0; i < BURST && writer_is_connected(&r->servers[id]); i++) writer_send(r, &r->servers[id]);
    return rig_pass(r, us);
}

static size_t znodes_read(const struct client_history *h)
{
    size_t n = 0;
    for (size_t i = 0; i < h->n_trees; i++) n += h->trees[i].n;
    return n;
}

/* Returns false if the tree of a server could not be read, for example because of an election. Each znode that arrives
 * renews the deadline, because a busy machine needs longer than patience_us for large trees. */
static bool read_once(struct rig *r, struct client_history *h, int64_t until_us)
{
    const char *hosts[MEMBERS_MOST];
    int ids[MEMBERS_MOST];
    size_t n = 0;
    for (int id = 1; id <= r->n; id++) {
        hosts[n] = r->servers[id].address;
        ids[n] = id;
        n += r->servers[id].process == SERVER_UP;
    }
    struct trees *trees = trees_begin(h, r->root, hosts, ids, n, cluster_tls(&r->ensemble.cluster), RIG_SESSION_MS);
    while (can_go_on(r) && !trees_done(trees) && clock_us() < until_us) {
        size_t before = znodes_read(h);
        iterate(r, trees, until_us);
        if (znodes_read(h) > before) until_us = clock_us() + r->patience_us;
    }

    bool complete = trees_complete(trees);
    trees_free(trees);
    return complete;
}

static bool is_writing(const struct rig *r)
{
    for (int id = 1; id <= r->n; id++)
        if (r->servers[id].pending > 0) return true;
    return false;
}

/* Lets the pending writes end without sending further ones, so that the trees no longer change. */
static void stop_writing(struct rig *r, int64_t until_us)
{
    r->is_quiet = true;
    while (can_go_on(r) && is_writing(r) && clock_us() < until_us) iterate(r, NULL, until_us);
    r->is_quiet = false;
}

static bool has_replies(const struct rig *r, int64_t id)
{
    return r->servers[id].pending == 0;
}

static bool all_are_down(const struct rig *r, int64_t unused)
{
    (void)unused;
    for (int id = 1; id <= r->n; id++)
        if (!is_down(r, id)) return false;
    return true;
}

bool rig_black_out(struct rig *r, int slow)
{
    /* The delay is short enough for an election and a synchronisation within initLimit. */
    int64_t slow_us = r->tick_us / 2;
    if (!r->o->has_jvm) {
        json_t *disk = request_of("disk", "all", slow, 1);
        FIELD_SET(disk, disk_request, mode, "slow");
        FIELD_SET(disk, disk_request, slow_us, slow_us);
        json_decref(ask(r, disk));
        rig_settle(r);
    }
    if (!rig_wait(r, takes_writes, 0)) return false;
    int leader = rig_leader(r);
    stop_writing(r, clock_us() + r->patience_us);

    /* The second write arrives during the fsync of the first one. A server that acknowledges it too early loses it. */
    r->is_quiet = true;
    bool goes_on = true;
    for (int i = 0; i < 2 && goes_on && writer_is_connected(&r->servers[leader]); i++) {
        writer_send(r, &r->servers[leader]);
        goes_on = rig_pass(r, slow_us / 3);
    }
    goes_on = goes_on && rig_wait(r, has_replies, leader);
    r->is_quiet = false;
    if (!goes_on) return false;

    json_t *kill = request_of("kill", "all", 0, 1);
    FIELD_SET(kill, kill_request, power_loss, !r->o->has_jvm);
    json_decref(ask(r, kill));
    return rig_wait(r, all_are_down, 0);
}

bool rig_read(struct rig *r, struct client_history *h)
{
    int64_t until_us = clock_us() + r->patience_us;
    for (stop_writing(r, until_us); !read_once(r, h, until_us); stop_writing(r, until_us))
        if (clock_us() >= until_us || !rig_pass(r, r->tick_us)) return false;
    writes_note_read(r, h);
    return true;
}

/* --- begin and end --- */

/* Subscribes to the events, which begin with the status. */
static bool watch(struct rig *r)
{
    char *why = NULL;
    bool timed_out;
    if (cluster_handle_open_folder(&r->events, r->ensemble.cluster.dir, &why) != 0) {
        free(why);
        return false;
    }
    json_t *status = cluster_handle_send(&r->events, OBJECT(watch_request, (cmd, "watch")))
                         ? cluster_handle_next(&r->events, -1, &timed_out)
                         : NULL;
    const struct cluster_status cluster = cluster_status_of(status);
    servers_each(row, &cluster) {
        r->servers[++r->n] = (struct rig_server){
            .process = SERVER_UP,
            .address = xstrdup(row->client),
            .view = {.role = row->role, .ready = true, .serving = server_has_role(row), .epoch = row->epoch}};
    }
    /* With the usual ratios, this is one tick, and several times initLimit. */
    int64_t sync_limit_us = cluster.sync_limit_ms * 1000;
    r->tick_us = sync_limit_us / 5;
    r->patience_us = (r->o->has_jvm ? JVM_PATIENCE_S : PATIENCE_S) * INT64_C(1000000) + 10 * sync_limit_us;
    json_decref(status);
    if (r->n == 0) cluster_handle_close(&r->events);
    return r->n > 0;
}

int rig_open(struct rig *r, const struct rig_options *o, enum rig_shape shape, bool is_patient)
{
    struct cluster_handle_options e = {.n = (size_t)o->voters,
                                       .tick_ms = o->has_jvm || is_patient ? JVM_TICK_MS : TICK_MS,
                                       .engine = o->engine,
                                       .timeout_ms = (o->has_jvm ? JVM_PATIENCE_S : PATIENCE_S) * 1000L,
                                       .default_tmp = o->default_tmp,
                                       .topology = {.said = true, .observers = shape != SHAPE_VOTERS}};
    topology_set_number(&e.topology, "maxSessionTimeout", RIG_SESSION_MS, ORIGIN_DEFAULT);
    setting_map_merge(&e.topology.settings, &o->settings->settings);
    if (shape == SHAPE_CHANGING) {
        /* Without skipACL, only a super user may change the members. */
        topology_reconfigure(&e.topology);
        topology_set(&e.topology, "skipACL", "yes", ORIGIN_DEFAULT);
    }

    *r = (struct rig){.o = o, .shape = shape};
    int exit = cluster_handle_start(&r->ensemble, o->g, &e);
    if (exit || watch(r)) return exit;
    cluster_handle_close(&r->ensemble);
    return talk_fail(EXIT_NO_ENSEMBLE,
                     xstrdup("the ensemble's supervisor process exited immediately after it started"));
}

void rig_close(struct rig *r, bool keep)
{
    if (r->n == 0) return;
    for (int id = 1; id <= r->n; id++) {
        if (r->servers[id].zk) zk_abandon(r->servers[id].zk);
        free(r->servers[id].last_words);
        free(r->servers[id].address);
    }
    cluster_handle_close(&r->events);
    r->ensemble.keep = keep;
    cluster_handle_close(&r->ensemble);
    free(r->writes);
    json_decref(r->step);
    json_decref(r->loss);
    *r = (struct rig){0};
}

void rig_accept_loss(struct rig *r)
{
    json_decref(r->loss);
    r->loss = NULL;
}

void rig_begin_trial(struct rig *r)
{
    snprintf(r->root, sizeof r->root, "/recovery-%d", ++r->trials);
    r->n_writes = 0;
    r->has_root = false;
    r->acknowledged = 0;
    r->hurried = 0;
    json_decref(r->step);
    r->step = NULL;
    rig_accept_loss(r);
}
