/* Runs a round of a torture run. */
#include "launcher/tools/torture/torture_round.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/zk.h"
#include "launcher/system/text.h"
#include "launcher/terminal/progress.h"
#include "launcher/tools/torture/torture_overload.h"
#include "launcher/tools/torture/torture_probe.h"
#include "launcher/tools/torture/torture_truncs.h"
#include "os/clock.h"

enum {
    SESSION_MS = 4000,
    CALM_S = 2,
    EXPIRE_WITHIN_S = 15,
    CLOCK_STEP_US = 100 * 1000, /* a larger change of the time of day prevents the check of timestamps */
    START_WITHIN_S = 30,
    HEAL_WITHIN_S = 60,
    SETTLE_WITHIN_S = 30,
    FDS_MOST = 1024, /* 100 clients, and the probes and slow readers of 64 servers */
};

/* The state of a running round. */
struct running_round {
    struct round *r;
    const struct round_config *c;
    struct torture_load *load;
    struct random_faults *faults;
    struct probes *probes; /* NULL after the faults */
    struct overload *overload; /* NULL without --overload, and after its znodes were deleted */
    int silent_server;         /* see overload_silent_server() */
    struct trees *trees;   /* NULL unless the trees are being read */
    int64_t shown_us;
};

/* --- progress line --- */

static void show(struct running_round *t)
{
    int64_t now = clock_us();
    const struct tally *before = t->c->before;
    if (!before || !isatty(STDERR_FILENO) || now - t->shown_us < 1000000) return;
    t->shown_us = now;
    char *broken = t->faults ? faults_now(t->faults) : xstrdup("");
    progress_show("%.0f s  %zu operations, %zu faults  %s", (double)(before->faulty_us + now - t->r->began_us) / 1e6,
                  before->operations + t->r->history.n_answers, tally_faults(before) + t->r->history.n_faults, broken);
    free(broken);
}

/* --- phases --- */

static bool has_started(const struct running_round *t)
{
    return load_started(t->load);
}

static bool has_read_slowly(const struct running_round *t)
{
    return overload_has_read(t->overload);
}

static bool has_seen_expiry(const struct running_round *t)
{
    return !probes_await_expiry(t->probes);
}

static bool is_false(const struct running_round *t)
{
    (void)t;
    return false;
}

static bool is_healed(const struct running_round *t)
{
    return faults_healed(t->faults) && load_idle(t->load) && load_connected(t->load);
}

static bool is_complete(const struct running_round *t)
{
    return load_idle(t->load);
}

/* Processes events until done() returns true. Returns false after the timeout in seconds, after an interrupt, or if the
 * supervisor has exited. */
static bool go_on(struct running_round *t, bool (*done)(const struct running_round *t), int64_t seconds)
{
    int64_t until = clock_us() + seconds * 1000000;
    struct pollfd fds[FDS_MOST];
    while (!done(t)) {
        int64_t now = clock_us();
        bool broken = t->faults && faults_broken(t->faults);
        if (now >= until || *t->c->interrupts || broken) return false;
        size_t loads = load_fds(t->load), breaks = t->faults ? faults_fds(t->faults) : 0;
        int wait = load_polls(t->load, fds), left = (int)((until - now + 999) / 1000);
        int other = t->faults ? faults_polls(t->faults, fds + loads) : wait;
        if (other < wait) wait = other;
        size_t n = loads + breaks;
        other = t->trees ? trees_polls(t->trees, fds + n) : wait;
        if (t->trees) n += trees_fds(t->trees);
        if (other < wait) wait = other;
        struct pollfd *of_probes = fds + n;
        other = t->probes ? probes_polls(t->probes, of_probes) : wait;
        if (t->probes) n += probes_fds(t->probes);
        if (other < wait) wait = other;
        struct pollfd *of_overload = fds + n;
        bool overloads = t->overload && t->probes;
        other = overloads ? overload_polls(t->overload, of_overload) : wait;
        if (overloads) n += overload_fds(t->overload);
        if (other < wait) wait = other;
        if (left < wait) wait = left;
        if (poll(fds, (nfds_t)n, wait) < 0) {
            for (size_t i = 0; i < n; i++) fds[i].revents = 0;
        }
        load_iterate(t->load, fds);
        if (t->faults) faults_iterate(t->faults, fds + loads);
        if (t->trees) trees_iterate(t->trees, fds + loads + breaks);
        if (t->probes) probes_iterate(t->probes, of_probes);
        if (overloads) overload_iterate(t->overload, of_overload);
        show(t);
    }
    return true;
}

/* Waits until every client has a session. The first interrupt only skips the fault injection; the second one ends the
 * round. */
static bool begin(struct running_round *t)
{
    volatile sig_atomic_t *interrupts = t->c->interrupts;
    if (go_on(t, has_started, START_WITHIN_S)) return true;
    if (*interrupts != 1) return false;
    *interrupts = 0;
    bool begun = go_on(t, has_started, START_WITHIN_S);
    *interrupts = *interrupts + 1;
    return begun;
}

static bool trees_are_complete(const struct running_round *t)
{
    return trees_done(t->trees);
}

/* Returns true if the trees satisfy the rules. They do not yet if, for example, an ephemeral znode remains because its
 * session has not timed out. */
static bool is_settled(const struct running_round *t)
{
    struct verdict v = {0};
    verdict_trees(&v, &t->r->history);
    bool settled = v.count == 0;
    verdict_free(&v);
    return settled;
}

/* Reads the trees repeatedly until they satisfy the rules. If that takes too long, keeps the last ones, and the checker
 * reports the differences. */
static const char *read_trees_until_settled(struct running_round *t)
{
    const struct round_config *c = t->c;
    int64_t until = clock_us() + SETTLE_WITHIN_S * INT64_C(1000000);
    bool complete = false, settled = false;
    while (!settled && clock_us() < until && !*c->interrupts) {
        const char *top = c->guest ? t->r->history.root : "/";
        t->trees = trees_begin(&t->r->history, top, c->hosts, c->members, c->n, cluster_tls(c->cluster), SESSION_MS);
        go_on(t, trees_are_complete, SETTLE_WITHIN_S);
        complete = trees_complete(t->trees);
        trees_free(t->trees);
        t->trees = NULL;
        settled = complete && is_settled(t);
        if (!settled) go_on(t, is_false, 1);
    }
    if (*c->interrupts) return "interrupted";
    return complete ? NULL : "the znodes of one server could not be read";
}

/* Deletes the znodes of --overload, if they exist. */
static void end_overload(struct running_round *t)
{
    if (!t->overload) return;
    t->silent_server = overload_silent_server(t->overload);
    overload_stop(t->overload);
    overload_free(t->overload);
    t->overload = NULL;
}

static int64_t wall_offset_us(void)
{
    return clock_read_us(CLOCK_REALTIME) - clock_us();
}

/* Runs all phases before the check. Returns NULL, or the reason why the round cannot be checked. */
static const char *inject_faults(struct running_round *t)
{
    const struct round_config *c = t->c;
    struct load_options load = {.history = &t->r->history,
                                .connect = c->connect,
                                .hosts = c->hosts,
                                .members = c->members,
                                .servers = c->n,
                                .tls = cluster_tls(c->cluster),
                                .seed = c->seed,
                                .clients = c->clients,
                                .rate = c->rate,
                                .timeout_ms = SESSION_MS};
    t->load = load_new(&load);
    t->r->began_us = t->r->ended_us = clock_us();
    if (!begin(t)) return *c->interrupts ? "interrupted" : "the clients could not connect";

    if (c->overload) t->overload = overload_new(&load);
    if (c->overload && !t->overload) return "the znodes for --overload could not be created";

    /* A request near a fault guarantees no timeout, so the probes send their first ones before the faults. That is of
     * no use in a round that ends before they return. */
    t->probes = probes_new(&load);
    if (c->seconds * 1000 >= SESSION_MS) {
        /* Each election restarts the timeouts, so only this phase shows when an abandoned session ends. */
        if (c->limits.expire_us && !c->limits.has_earlier_faults) probes_abandon_sessions(t->probes, t->load);
        go_on(t, is_false, CALM_S);
        go_on(t, has_seen_expiry, EXPIRE_WITHIN_S);
    }
    if (t->overload) go_on(t, has_read_slowly, START_WITHIN_S);

    t->faults = faults_new(c->cluster, c->faults, c->seed, &t->r->history);
    t->r->began_us = clock_us();
    go_on(t, is_false, c->seconds);
    probes_free(t->probes);
    t->probes = NULL;
    if (t->overload) overload_stop(t->overload);
    t->r->ended_us = clock_us();
    load_stop(t->load);
    faults_heal(t->faults);
    if (faults_broken(t->faults)) return faults_broken(t->faults);
    *c->interrupts = *c->interrupts > 1;
    if (!go_on(t, is_healed, HEAL_WITHIN_S))
        return *c->interrupts ? "interrupted"
                              : "the ensemble did not serve all clients within a minute after the faults were removed";
    load_last_words(t->load);
    if (!go_on(t, is_complete, HEAL_WITHIN_S)) return "the last requests of the clients were not answered";
    end_overload(t);
    return read_trees_until_settled(t);
}

/* Checks the history and adds violations that the run itself has detected. stuck: why the ensemble did not recover, or
 * NULL; in that case the trees are not checked. */
static void judge(struct running_round *t, const char *stuck)
{
    static const size_t none[] = {SIZE_MAX};
    const char *crash = faults_crash(t->faults);
    struct verdict *v = &t->r->verdict;
    if (stuck) history_trees_begin(&t->r->history, NULL, 0);
    verdict_give(v, &t->r->history);
    for (size_t i = 0; i < t->r->history.n_faults; i++)
        v->occasions[RULE_SERVES_AGAIN] += !t->r->history.faults[i].refused;
    v->occasions[RULE_NO_CRASH] += t->c->n;
    if (stuck) verdict_add(v, RULE_SERVES_AGAIN, none, "%s", stuck);
    if (crash) verdict_add(v, RULE_NO_CRASH, none, "%s", crash);
    if (t->silent_server)
        verdict_add(v, RULE_PROTOCOL, none, "zoo%d did not answer closeSession under overload", t->silent_server);
}

/* --- public functions --- */

void round_run(struct round *r, const struct round_config *c)
{
    struct running_round t = {.r = r, .c = c};
    char *root = xasprintf("/torture-%" PRIu64 "-%ld", c->seed, (long)getpid());
    *r = (struct round){0};
    int64_t since_us = clock_us();
    client_history_init(&r->history, root, since_us);
    free(root);
    r->history.old_leaders = c->old_leaders;
    r->history.apache_servers = c->apache_servers;
    r->history.limits = c->limits;
    r->history.limits.timeout_us = c->guest ? 0 : SESSION_MS * INT64_C(1000);
    r->history.has_all_fields = true;

    int64_t offset_us = wall_offset_us();
    const char *stuck = inject_faults(&t);
    if (llabs(wall_offset_us() - offset_us) < CLOCK_STEP_US) r->history.wall_offset_us = offset_us;
    end_overload(&t);
    if (!stuck || (t.faults && !*c->interrupts && !faults_broken(t.faults))) {
        judge(&t, stuck);
        /* Without the events, a round can fail, but cannot pass. */
        r->judged = truncs_check(&r->verdict, c->cluster, since_us, &r->why_not) || r->verdict.count > 0;
    } else {
        r->why_not = xstrdup(stuck);
    }
    progress_hide();
    if (t.load) load_free(t.load);
    if (t.faults) faults_free(t.faults);
}

void round_free(struct round *r)
{
    verdict_free(&r->verdict);
    client_history_free(&r->history);
    free(r->why_not);
    *r = (struct round){0};
}

void round_remove_data(const struct round *r, const struct round_config *c)
{
    const char *why;
    size_t len = strlen(r->history.root);
    struct zk_config config = {.hosts = c->connect, .tls = cluster_tls(c->cluster), .timeout = SESSION_MS};
    struct zk *zk = r->history.n_trees ? zk_open(&config, &why) : NULL;
    if (!zk) return;
    const struct history_tree *tree = &r->history.trees[0];
    /* Deletes in reverse order, because children follow their parents in the sorted list. */
    for (size_t i = tree->n; i-- > 0;) {
        struct zk_answer a = {0};
        if (strncmp(tree->znodes[i].path, r->history.root, len) != 0) continue;
        zk_delete(zk, tree->znodes[i].path, -1, zk_answer_take, &a);
        zk_await(zk, &a);
        zk_answer_free(&a);
    }
    zk_close(zk, SESSION_MS);
}
