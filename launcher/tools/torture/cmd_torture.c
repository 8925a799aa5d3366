/* Implements `pseudo-cluster torture`: runs clients, injects random faults and checks the responses for consistency
 * violations. */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/map.h"
#include "base/xalloc.h"
#include "control/weak.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/members/kind.h"
#include "launcher/cluster/topology_options.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/capacity.h"
#include "launcher/system/output_file.h"
#include "launcher/system/text.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/harness/worker.h"
#include "launcher/tools/torture/recovery/recovery_run.h"
#include "launcher/tools/torture/torture_faults.h"
#include "launcher/tools/torture/torture_probe.h"
#include "launcher/tools/torture/torture_report.h"
#include "launcher/tools/torture/torture_round.h"
#include "launcher/tools/torture/verdict/history_read.h"
#include "os/screen.h"

struct torture_options {
    long seconds_ms, round_ms, n, clients, rate, seed;
    long seconds, round; /* the same times in seconds */
    bool here, keep, lasting, overload;
    const char *kinds; /* names of the faults; NULL: all */
    const char *judge; /* file with a recorded history; NULL: runs an ensemble */
    struct fault_choice faults;
    /* --recovery, and the options that need it */
    bool recovery;
    const char *only, *engine;
    struct report_options reports;
    long jobs;
    struct topology settings;
};

/* The defaults of options that --recovery refuses, or for which it has another one. */
enum { SECONDS_MS = 30000, PAIRS_MS = 300000, ROUND_MS = 120000, CLIENTS = 6, RATE = 800 };

static struct torture_options given = {.n = 3, .seed = -1};
static struct again again = {.start = "pseudo-cluster torture --recovery",
                             .omitted = " recovery only faults seconds seed keep jobs junit report "};

static const struct option_row option_rows[] = {
    {.name = "seconds",
     .value = "N",
     .type = PARAM_TIME,
     .bare_is_seconds = true,
     .number = &given.seconds_ms,
     .least = US_PER_S,
     .most = 0,
     .help = "duration of the run, in seconds or with a unit, such as 10m (default: 30)"},
    OPT_TEXT("faults", "LIST", &given.kinds,
             "faults to inject, separated by commas, such as kill,power-loss,kill-at. If you pass an unknown name, the "
             "error message lists all valid names (default: all)"),
    OPT_FLAG("lasting", &given.lasting,
             "inject faults only into a minority of the servers, and keep the faults active for a whole round "
             "(--round). The other servers must keep accepting writes"),
    OPT_FLAG("overload", &given.overload,
             "add clients that keep one server busy with expensive requests, and clients that receive their replies "
             "slowly. Each round takes about 7 s longer"),
    OPT_NUMBER("seed", "S", &given.seed, 0, 999999999,
               "seed for the random faults and the load. Pass the seed of an earlier run to repeat its faults and load "
               "(default: a random seed)"),
    OPT_NUMBER("n", "N", &given.n, 1, MEMBERS_MOST, "number of servers (default: 3)"),
    OPT_NUMBER("clients", "N", &given.clients, 1, 100, "number of clients (default: 6)"),
    OPT_NUMBER("rate", "N", &given.rate, 1, 100000, "operations per second of all clients together (default: 800)"),
    {.name = "round",
     .value = "N",
     .type = PARAM_TIME,
     .bare_is_seconds = true,
     .number = &given.round_ms,
     .least = US_PER_S,
     .most = INT64_C(3600) * US_PER_S,
     .help = "split a long run into rounds of N seconds, each with its own seed. The run stops after the first round "
             "that fails a check (default: 120)"},
    OPT_FLAG("here", &given.here, "test the running cluster instead of a temporary one"),
    OPT_FILE("judge", "FILE", &given.judge,
             "start no servers, and only check a recorded history for consistency. FILE contains the requests and "
             "replies of your own test (- for standard input)"),
    OPT_FLAG("k,keep", &given.keep, "keep the recorded requests and the logs, even if no violation is found"),
    OPT_HEADING("Recovery"),
    OPT_FLAG(
        "recovery", &given.recovery,
        "instead of random faults, inject a fault at each step of leader election and synchronisation. Each fault is "
        "tested separately, in a trial. With --faults 2, each trial injects two faults. In that mode, --seconds limits "
        "the run (default: 5m), and --seed sets the order of the trials. --keep keeps the folders of failed trials"),
    OPT_TEXT("only", "WORDS", &given.only,
             "run only the trials that match these words, such as 'DIFF follower kill'. A word names a kind of "
             "recovery (DIFF), a server role (follower), a recovery step (voted) or a fault to inject (default: all)"),
    OPT_TEXT("engine", "ENGINE", &given.engine,
             "the server implementation to test: zkserver (built in), apache (Apache ZooKeeper), or a release such as "
             "apache@3.10.0; see `up` (default: zkserver)"),
    TOPOLOGY_ROW(&given.settings, "set", PARAM_TEXT, "KEY=VALUE",
                 "add this line to the zoo.cfg of every server; can be repeated", .repeats = true),
    OPT_NUMBER("jobs", "N", &given.jobs, 1, WORKERS_MOST,
               "number of ensembles that run in parallel (default: depends on the number of processors)"),
    OPT_JUNIT(&given.reports.junit, "write a JUnit XML file with a test for each trial"),
    OPT_REPORT("report", &given.reports.html, "write a web page with the table of results and a replay of each trial"),
    {0}};

enum {
    /* TickTime of the ephemeral ensemble; shorter than the default, so that failures are detected sooner */
    TICK_MS = 200,
};

struct torture {
    const struct torture_options *o;
    const struct globals *g;
    struct cluster_handle ensemble;
    char *connect;
    char *hosts[MEMBERS_MOST];
    int members[MEMBERS_MOST];
    size_t n;
    bool old_leaders; /* a server has the weak guarantee `old-leader` */
    uint64_t apache_servers;
    struct history_limits limits;
    struct round round; /* the last round */
    struct tally tally;
    uint64_t last_seed;
    volatile sig_atomic_t *interrupts;
};

/* --- options --- */

/* Returns NULL, or why the options do not fit --recovery or its absence. The caller frees the text. */
static char *check_recovery_options(const struct globals *g)
{
    const char *needs = given.only                  ? "--only"
                        : given.engine              ? "--engine"
                        : given.settings.settings.n ? "--set"
                        : given.jobs                ? "--jobs"
                        : given.reports.junit       ? "--junit"
                        : given.reports.html        ? "--report"
                                                    : NULL;
    if (!given.recovery) return needs ? xasprintf("%s needs --recovery", needs) : NULL;
    if (given.here || given.judge || g->dir || g->name)
        return xstrdup("--recovery creates temporary ensembles; remove --here, --judge, -C and --name");
    if (given.round_ms || given.clients || given.rate || given.lasting || given.overload)
        return xstrdup("--recovery does not use the options for random faults; remove --clients, --rate, --round, "
                       "--lasting and --overload");
    if (given.n < 3 || given.n == MEMBERS_MOST)
        return xasprintf("--recovery needs from 3 to %d servers, so that a quorum remains when one server fails",
                         MEMBERS_MOST - 1);
    if (given.kinds && strcmp(given.kinds, "1") != 0 && strcmp(given.kinds, "2") != 0)
        return xasprintf("with --recovery, --faults is the number of faults per trial and must be 1 or 2; to select "
                         "kinds of faults, use --only %s",
                         given.kinds);
    return NULL;
}

/* Returns false if the command must return *exit. */
static bool read_options(const struct command *self, struct globals *g, int argc, char **argv, int *exit)
{
    struct timespec now;
    if (!again_parse(&again, self, g, argc, argv, exit)) return false;
    char *why = check_recovery_options(g);
    if (!why && !given.here && (g->dir || g->name))
        why = xstrdup("-C and --name need --here. Without --here, `torture` creates a temporary cluster");
    if (!why && !given.recovery) faults_choose(given.kinds, given.lasting, &given.faults, &why);
    if (why) {
        *exit = command_usage(self, "%s", why);
        free(why);
        return false;
    }
    given.seconds = (given.seconds_ms ? given.seconds_ms : SECONDS_MS) / 1000;
    given.round = (given.round_ms ? given.round_ms : ROUND_MS) / 1000;
    if (!given.clients) given.clients = CLIENTS;
    if (!given.rate) given.rate = RATE;
    clock_gettime(CLOCK_REALTIME, &now);
    if (given.seed < 0) given.seed = (long)(hash_u64((uint64_t)now.tv_nsec ^ (uint64_t)now.tv_sec << 30) % 1000000);
    return true;
}

/* --- the ensemble --- */

static bool has_name(const json_t *names, const char *name)
{
    for (size_t i = 0; i < json_array_size(names); i++)
        if (strcmp(json_string_value(json_array_get(names, i)), name) == 0) return true;
    return false;
}

static int read_member_list(struct torture *t)
{
    json_t *end = cluster_handle_status(&t->ensemble);
    const struct cluster_status cluster = cluster_status_in(end);
    t->connect = xstrdup(cluster.connect);
    servers_each(server, &cluster) {
        t->members[t->n] = (int)server->id;
        t->hosts[t->n++] = xstrdup(server->client);
        t->old_leaders |= has_name(server->weak, weak_behaviours[WEAK_OLD_LEADER].name);
        if (member_kind(engine_named(server->engine))->is_jvm) t->apache_servers |= history_server_bit((int)server->id);
    }
    int voters = (int)cluster.voters;
    bool is_healthy = cluster.running >= voters && json_array_size(cluster.faults) == 0;
    json_decref(end);
    if (t->n == 0) return talk_fail(EXIT_FAILED, xstrdup("the cluster has no servers"));

    for (size_t i = 0; i < t->n && t->limits.recover_us == 0; i++)
        t->limits = probe_limits(t->hosts[i], cluster_tls(&t->ensemble.cluster), voters);
    if (t->limits.recover_us == 0)
        screen_print(stderr, "pseudo-cluster: no server answers `conf`, so timeouts and outages are not checked; add "
                             "`conf` to 4lw.commands.whitelist\n");

    /* The history lacks the faults from before the run, so any further one may cost the quorum. */
    if (!is_healthy) t->limits.tolerated = 0;
    t->limits.has_earlier_faults = !is_healthy;
    if (t->o->lasting && t->limits.tolerated == 0)
        return talk_fail(EXIT_FAILED,
                         xstrdup("--lasting needs at least 3 voters, and all must be running. The cluster must have no "
                                 "quorum groups and no active faults. 4lw.commands.whitelist must contain `conf`"));
    return EXIT_DONE;
}

static int start_ensemble(struct torture *t, struct globals *g)
{
    struct cluster_handle_options o = {.n = (size_t)t->o->n, .tick_ms = TICK_MS};

    /* Creates snapshots frequently and deletes old ones at each start, so that servers that were down need a snapshot
     * from the leader. */
    topology_set(&o.topology, "snapCount", "1000", ORIGIN_DEFAULT);
    topology_set(&o.topology, "autopurge.purgeInterval", "1", ORIGIN_DEFAULT);
    topology_set(&o.topology, "autopurge.snapRetainCount", "3", ORIGIN_DEFAULT);
    return cluster_handle_start(&t->ensemble, g, &o);
}

static int open_ensemble(struct torture *t, struct globals *g)
{
    int exit = t->o->here ? cluster_refuse_attached(g, "torture") : 0;
    if (exit) return exit;
    exit = t->o->here ? cluster_handle_open(&t->ensemble, g) : start_ensemble(t, g);
    if (exit) return exit;
    exit = read_member_list(t);
    if (exit) cluster_handle_close(&t->ensemble);
    return exit;
}

/* --- rounds --- */

/* The line of --json after each round. */
struct torture_round_line {
    const char *fact;
    int64_t round, of, seed, operations, faults;
    const char *verdict;
};

static void print_round(const struct torture *t, size_t of)
{
    const struct round *r = &t->round;
    const char *verdict = !r->judged ? "none" : r->verdict.count ? "violated" : "clean";
    if (t->g->json) {
        json_t *line = OBJECT(torture_round_line, (fact, "torture-round"), (round, t->tally.rounds), (of, of),
                              (seed, t->last_seed), (operations, r->history.n_ops), (faults, r->history.n_faults),
                              (verdict, verdict));
        talk_json(line);
        json_decref(line);
        return;
    }
    screen_print(stderr, "pseudo-cluster: round %zu of %zu, seed %" PRIu64 ": %zu operations, %zu faults: %s\n",
                 t->tally.rounds, of, t->last_seed, r->history.n_ops, r->history.n_faults, verdict);
}

/* Checks each round separately and then frees its history, so that memory and the time for the check do not depend on
 * the length of the run. The ensemble continues with its logs and epochs. The seed increases by 1, so that each round
 * can be repeated alone. */
static void run_rounds(struct torture *t)
{
    const struct torture_options *o = t->o;
    size_t rounds = (size_t)((o->seconds + o->round - 1) / o->round);
    struct round_config c = {.cluster = &t->ensemble.cluster,
                             .faults = &o->faults,
                             .connect = t->connect,
                             .hosts = (const char *const *)t->hosts,
                             .members = t->members,
                             .n = t->n,
                             .clients = (size_t)o->clients,
                             .rate = (int)o->rate,
                             .overload = o->overload,
                             .guest = o->here,
                             .limits = t->limits,
                             .old_leaders = t->old_leaders,
                             .apache_servers = t->apache_servers,
                             .before = t->g->json ? NULL : &t->tally,
                             .interrupts = t->interrupts};
    if (!t->g->json)
        screen_print(stderr, "pseudo-cluster: %zu servers under load for %ld s, seed %" PRIu64 ": %s\n", t->n,
                     o->seconds, (uint64_t)o->seed, t->connect);
    for (size_t i = 0; i < rounds; i++) {
        long left = o->seconds - (long)i * o->round;
        c.seed = t->last_seed = (uint64_t)o->seed + i;
        c.seconds = left < o->round ? left : o->round;
        round_free(&t->round);
        round_run(&t->round, &c);
        bool cut_short = t->round.ended_us - t->round.began_us < c.seconds * INT64_C(1000000);
        tally_add(&t->tally, &t->round.history, t->round.judged ? &t->round.verdict : NULL, t->round.began_us,
                  t->round.ended_us);
        if (rounds > 1) print_round(t, rounds);
        bool last = i + 1 == rounds || cut_short || !t->round.judged || t->round.verdict.count > 0;
        if (o->here || !last) round_remove_data(&t->round, &c);
        if (last) break;
    }
}

/* Writes the history to the cluster's folder. Returns the path of the folder, which the caller frees. */
static char *keep_history(const struct torture *t)
{
    char *path = xasprintf("%s/torture-%" PRIu64 ".history", t->ensemble.cluster.dir, t->last_seed);
    struct bytes b = {0};
    history_put(&b, &t->round.history);
    char *why = NULL;
    if (output_file_write(path, OUTPUT_FOLDERS_EXIST, &b, &why) != 0) talk_fail(EXIT_FAILED, why);
    bytes_free(&b);
    free(path);
    return xstrdup(t->ensemble.cluster.dir);
}

/* --- the command --- */

static void print_report(const struct globals *g, const struct torture_report *r)
{
    struct bytes text = {0};
    if (g->json) {
        json_t *json = report_json(r);
        talk_json(json);
        json_decref(json);
    } else {
        report_put(&text, r);
        if (r->kept) bytes_printf(&text, "  kept        %s\n", r->kept);
    }
    talk_print(&text);
}

/* Computes the time of the first request and of the last response, in microseconds; 0 if the file contains no times. */
static void span_of(const struct client_history *h, int64_t *from, int64_t *to)
{
    *from = h->n_ops ? h->ops[0].begun_us : 0;
    *to = *from;
    for (size_t i = 0; i < h->n_ops; i++)
        if (h->ops[i].ended_us > *to) *to = h->ops[i].ended_us;
}

/* Checks a history that another program has recorded. */
static int judge_file(const struct globals *g, const char *file)
{
    struct client_history h;
    struct verdict v = {0};
    struct tally tally = {0};
    char *why = NULL;
    int64_t from = 0, to = 0;
    bool read = history_read(&h, file, &why);
    if (read) verdict_give(&v, &h);
    if (read) span_of(&h, &from, &to);
    if (read) tally_add(&tally, &h, &v, from, to);
    const struct torture_report r = {.tally = &tally,
                                     .history = &h,
                                     .verdict = read ? &v : NULL,
                                     .no_verdict = why,
                                     .servers = tally.trees,
                                     .file = file};
    if (read || g->json) print_report(g, &r);
    bool good = read && tally.violations == 0;
    if (!read) talk_fail(EXIT_FAILED, why); /* frees why */
    verdict_free(&v);
    tally_free(&tally);
    client_history_free(&h);
    return good ? EXIT_DONE : EXIT_FAILED;
}

/* Returns a folder in memory for the trials, or NULL if they must use a disk. Memory saves the time of fsync. But
 * Apache preallocates 64 MB for each log, and the data of --keep would occupy memory after the command has ended. */
static const char *recovery_memory_folder(bool has_jvm)
{
    enum { RECOVERY_ROOM = 1024 * 1024 * 1024 };
    return has_jvm || given.keep ? NULL : memory_folder(RECOVERY_ROOM);
}

static int run_recovery(const struct command *self, const struct globals *g)
{
    char *why = NULL, *release = NULL;
    if (report_options_check(&given.reports)) return EXIT_USAGE;

    struct recovery_options o = {
        .rig = {.g = g, .engine = given.engine, .voters = (int)given.n, .settings = &given.settings},
        .seed = (uint64_t)given.seed,
        .jobs = given.jobs,
        .keep = given.keep,
        .reports = given.reports,
        .again = &again};
    int apaches = 0, exit = EXIT_DONE;
    bool ok = !given.engine || engine_parse(given.engine, &apaches, &release, &why);
    o.rig.has_jvm = apaches != 0;
    o.rig.default_tmp = recovery_memory_folder(o.rig.has_jvm);
    const struct cell_choice choice = {given.only, given.kinds && strcmp(given.kinds, "2") == 0, o.seed, o.rig.has_jvm};
    if (!ok || !cells_choose(&o.cells, choice, &why))
        exit = command_usage(self, "%s", why);
    else if (release && !engine_use_release(release, &why)) /* downloads it before several workers need it */
        exit = talk_fail(EXIT_NO_ENSEMBLE, xstrdup(why));
    if (exit == EXIT_DONE) {
        o.limit_us = (given.seconds_ms ? given.seconds_ms : o.cells.all[0].second.step ? PAIRS_MS : 0) * US_PER_MS;
        command_doubt_settings(self, &given.settings, given.engine);
        exit = recovery_run(&o);
    }
    free(o.cells.all);
    free(release);
    free(why);
    topology_free(&given.settings);
    return exit;
}

static int run_torture(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!read_options(self, g, argc, argv, &exit)) return exit;
    if (given.judge) return judge_file(g, given.judge);

    signal(SIGINT, SIG_DFL); /* a script can interrupt a run in its background, where shells ignore that signal */
    if (given.recovery) return run_recovery(self, g);
    struct torture t = {.o = &given, .g = g};
    exit = open_ensemble(&t, g);
    if (exit) return exit;
    t.interrupts = interrupts_catch();
    run_rounds(&t);
    bool bad = !t.round.judged || t.tally.violations > 0, keep = bad || given.keep;
    char *kept = keep ? keep_history(&t) : NULL;
    struct torture_report r = {.tally = &t.tally,
                               .history = &t.round.history,
                               .verdict = t.round.judged ? &t.round.verdict : NULL,
                               .no_verdict = t.round.why_not,
                               .kept = kept,
                               .seed = (uint64_t)given.seed,
                               .last_seed = t.last_seed,
                               .servers = t.n};
    print_report(g, &r);
    t.ensemble.keep = keep;
    cluster_handle_close(&t.ensemble);
    for (size_t i = 0; i < t.n; i++) free(t.hosts[i]);
    free(kept);
    free(t.connect);
    round_free(&t.round);
    tally_free(&t.tally);
    interrupts_release();
    return bad ? EXIT_FAILED : EXIT_DONE;
}

const struct command cmd_torture = {
    .name = "torture",
    .args = "[OPTION]...",
    .summary = "Inject random faults under load and check data consistency.",
    .help = "Starts a temporary ensemble, and injects faults while clients write, read and set watches. Afterwards, "
            "`torture` checks the recorded requests and replies, and the znodes of all servers. It looks for lost or "
            "repeated writes, wrong reads, zxids or events out of order, sessions that end too early or too late, and "
            "outages. docs/reference/promises.md describes each check.\n"
            "\n"
            "With --recovery, `torture` makes a server fail at one step of a recovery (an election or a "
            "synchronisation). Afterwards every server must start, serve clients, and have all acknowledged writes. "
            "docs/tools/torture.md lists the kinds of recovery.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster torture --seconds 5m\n"
             "  pseudo-cluster torture --faults kill,power-loss --seed 42\n"
             "  pseudo-cluster torture -n 5 --lasting --seconds 10m --round 60\n"
             "  pseudo-cluster torture --judge my-test.jsonl --json\n"
             "  pseudo-cluster torture --recovery --engine apache@3.10.0\n"
             "\n"
             "The first Ctrl-C ends the load and starts the check. A second Ctrl-C exits at once.\n"
             "\n"
             "Exit codes: 0 no violation, 1 a violation or no result, 2 usage, 3 the cluster is not running (--here), "
             "125 the ensemble did not start.\n",
    .run = run_torture,
};
