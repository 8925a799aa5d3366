/* The sweep: runs a scenario file that ends where a recovery begins, and then injects each kind of fault after each
 * step of this recovery. With two faults, it does the same after each step of the recovery from the first one. fork()
 * saves the state before a fault, so a schedule costs only the steps after its last fault.
 *
 * The sweep enumerates the places of faults, but not the orders of messages. It complements the seeds. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/sim/sim_check.h"
#include "tests/sim/sim_client.h"
#include "tests/sim/sim_fault.h"
#include "tests/sim/sim_link.h"
#include "tests/sim/sim_run.h"
#include "wire/proto.h"

enum {
    WRITES = 6,           /* client 1 writes during the recovery, so that a write can be lost */
    RECOVERY_US = 900000, /* faults strike for this long after the previous one; more than syncLimit */
    PRINTED = 3,          /* violations that are printed for each file */
};

enum sweep_fault { RESTARTS, STAYS_DOWN, OTHERS_RESTART, ISOLATED, SWEEP_FAULTS };

static const char *const fault_texts[SWEEP_FAULTS] = {
    [RESTARTS] = "restarts",
    [STAYS_DOWN] = "crashes",
    [OTHERS_RESTART] = "stays while the others restart",
    [ISOLATED] = "is isolated",
};

/* The processes of all schedules share this memory. Only one of them runs at a time. */
struct sweep_totals {
    uint64_t schedules, violations;
};

struct sweep {
    struct world *w;
    const char *file;
    struct sweep_totals *totals;
    int faults_left, writes;
    int64_t began;
    struct bytes schedule; /* the faults so far, as text */
};

/* --- faults --- */

/* The machine fails, so data in transit are lost. */
static void crash(struct sim_server *s, bool restarts)
{
    if (!s->core) return;
    links_reset_peers(s);
    server_kill(s);
    if (restarts) timer_set(s->world, &s->restart, s->world->now + MS(3));
}

static void inject(struct sim_server *s, enum sweep_fault fault)
{
    struct world *w = s->world;
    if (fault == RESTARTS || fault == STAYS_DOWN) crash(s, fault == RESTARTS);
    for (int i = 0; i < w->n_servers; i++) {
        if (i == s->index) continue;
        if (fault == OTHERS_RESTART) crash(&w->servers[i], true);
        if (fault != ISOLATED) continue;
        cut_set(w, i, s->index, true);
        cut_set(w, s->index, i, true);
    }
}

static void report(struct sweep *sw, const char *violation)
{
    if (sw->totals->violations++ < PRINTED)
        printf("%s:%.*s %s\n", sw->file, SLICE_ARG(bytes_slice(&sw->schedule)), violation);
}

/* Runs one schedule for each fault of this server. Returns true in the process of a schedule, after its fault. Returns
 * false in the calling process, when all schedules are complete. */
static bool branch(struct sweep *sw, struct sim_server *s)
{
    size_t before = sw->schedule.len;
    for (enum sweep_fault fault = 0; fault < SWEEP_FAULTS; fault++) {
        bytes_printf(&sw->schedule, " after %" PRId64 " ms, zoo%" PRId64 " %s;", (sw->w->now - sw->began) / 1000,
                     s->sid, fault_texts[fault]);
        int status = 0;
        pid_t pid = fork();
        if (pid == 0) {
            sw->faults_left--;
            inject(s, fault);
            return true;
        }
        if (pid < 0 || waitpid(pid, &status, 0) != pid || status != 0) report(sw, "the process breaks down");
        sw->schedule.len = before;
    }
    return false;
}

/* --- one schedule --- */

static void keep_writing(struct sweep *sw)
{
    struct sim_client *c = sw->w->clients[0];
    if (sw->writes == WRITES || c->state != CLIENT_READY || c->n_ops > 0) return;
    struct sim_request op = {
        .type = OP_SET_DATA, .n_subs = 1, .subs = {{.type = OP_SET_DATA, .version = -1, .path = "/a", .data = "w"}}};
    sw->writes += sim_client_request(c, op);
}

/* A server that has rejected the leader because of its own data waits for an operator. */
static bool is_settled(const struct world *w)
{
    for (int i = 0; i < w->n_servers; i++)
        if (w->servers[i].foreign && w->servers[i].refused) return true;
    return check_is_idle(w);
}

/* The servers that are still running recover first, because they may lack a write that only a crashed server has. */
static void judge(struct sweep *sw)
{
    struct world *w = sw->w;
    cuts_heal(w);
    world_run(w, w->now + MS(300));
    for (int i = 0; i < w->n_servers && !w->violation; i++) server_boot(&w->servers[i]);
    run_until(w, is_settled, patience(w), rule_name(RULE_SERVES_AGAIN));
    if (!w->violation && check_is_idle(w)) check_trees(w);
    sw->totals->schedules++;
    /* docs/reference/storage.md: a server with former data can win an election after its restart. */
    if (w->violation && strncmp(w->violation, RULE_MAJORITY_KEEPS, strlen(RULE_MAJORITY_KEEPS)) != 0)
        report(sw, w->violation);
}

static void explore(struct sweep *sw)
{
    struct world *w = sw->w;
    int64_t until = w->now + RECOVERY_US;
    for (w->moved = NULL; world_step(w, until); w->moved = NULL) {
        struct sim_server *s = w->moved;
        keep_writing(sw);
        if (s && s->core && sw->faults_left > 0 && !w->violation && branch(sw, s)) until = w->now + RECOVERY_US;
    }
    judge(sw);
}

bool sweep_run(const char *file, int faults)
{
    struct sweep sw = {.w = scenario_world(file), .file = file, .faults_left = faults};
    if (!sw.w) return false;
    sw.began = sw.w->now;
    sw.totals = mmap(NULL, sizeof *sw.totals, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANON, -1, 0);
    if (sw.totals == MAP_FAILED) abort();
    explore(&sw);
    if (sw.faults_left < faults) _exit(0);
    printf("%s: schedules %" PRIu64 ", violations %" PRIu64 "\n", file, sw.totals->schedules, sw.totals->violations);
    bool good = sw.totals->violations == 0;
    munmap(sw.totals, sizeof *sw.totals);
    bytes_free(&sw.schedule);
    world_free(sw.w);
    return good;
}
