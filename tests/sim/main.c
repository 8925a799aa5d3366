/* The simulator's command line.
 *
 * `sim --seed S --trace` prints all events of one seed, which are the same each time. `tests/sim/run --seeds N [--first
 * S]` runs any range, with one process for each core. Each violation prints its seed, and the first one its last lines.
 * A failed assertion is a violation and ends only its own run. `make check` runs 60 seeds, `make check-slow` 1,940
 * others. `sim --sweep N FILE` injects each combination of N faults into a recovery (sim_sweep.c). `sim --search
 * CHANGE` tries all deliveries and survivors during a change of the members (sim_search.c). */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/sim/sim_many.h"
#include "tests/sim/sim_restarts.h"
#include "tests/sim/sim_run.h"

/* Exit codes. */
enum { ALL_WELL = 0, BROKEN = 1, USAGE = 2, INTERRUPTED = 130 };

struct arguments {
    const char *program;
    uint64_t seed, first, count;
    uint64_t sweep; /* the number of faults in each schedule; 0: no sweep */
    bool have_seed, scenario, rewrite;
    uint64_t restarted_voters; /* of --sweep-restarts, or 0 */
    const char *search; /* the name of a change of the members, or NULL */
    bool no_late_members;
    char **files;
    int n_files;
    struct many many;
};

/* --- many --- */

struct story {
    bool have;
    uint64_t first_broken;
    bool broke_down;
};

static void report(void *arg, const struct run_report *r)
{
    struct story *s = arg;
    if (r->broken[0] == '\0') return;
    printf("seed %" PRIu64 ": %s\n", r->seed, r->broken);
    if (s->have) return;
    s->have = true;
    s->first_broken = r->seed;
    s->broke_down = r->totals.events == 0;
}

/* Prints the result. Runs without a trace are faster and otherwise equal, so the first failed seed is run again with a
 * trace. */
static void tell(const struct story *s, const struct arguments *a)
{
    struct run_report again;
    struct run_options options = a->many.run;
    options.trace = TRACE_KEEP;
    if (!s->have) return;
    if (!s->broke_down) {
        printf("the end of seed %" PRIu64 ":\n", s->first_broken);
        run_seed(s->first_broken, &options, &again);
    }
    printf("all of it: %s --seed %" PRIu64 " --trace%s%s%s%s%s\n", a->program, s->first_broken,
           options.members ? " --members" : "", options.lasting ? " --lasting" : "",
           options.rolling ? " --rolling" : "", options.restarts ? " --restarts" : "",
           options.no_tap ? " --no-tap" : "");
}

static int many_seeds(const struct arguments *a)
{
    struct run_totals t = {0};
    struct story story = {0};
    struct many m = a->many;
    m.report = report;
    m.arg = &story;
    m.run.trace = TRACE_OFF;
    double from = seconds_now();
    enum many_end end = many_run(&m, &t);
    double took = seconds_now() - from;
    if (end != MANY_INTERRUPTED) tell(&story, a);
    printf("%.0f s simulated in %.1f s (%.0fx): %" PRIu64 " events, %" PRIu64 " transactions, %" PRIu64
           " acknowledged, %" PRIu64 " reads, %" PRIu64 " faults\n",
           (double)t.simulated_us / 1e6, took, (double)t.simulated_us / 1e6 / (took > 0 ? took : 1), t.events,
           t.transactions, t.acknowledged, t.reads, t.faults);
    if (end == MANY_INTERRUPTED) printf("interrupted\n");
    printf("runs %" PRIu64 ", violations %" PRIu64 "\n", t.runs, t.violations);
    return t.violations > 0 ? BROKEN : end == MANY_INTERRUPTED ? INTERRUPTED : ALL_WELL;
}

/* --- one --- */

static char crash_note[128];

static void on_crash(int sig)
{
    fflush(stdout);
    ssize_t n = write(2, crash_note, strlen(crash_note));
    (void)n;
    signal(sig, SIG_DFL);
    raise(sig);
}

static int one_seed(const struct arguments *a)
{
    struct run_report r;
    struct run_options options = a->many.run;
    if (options.trace == TRACE_OFF) options.trace = TRACE_KEEP;
    snprintf(crash_note, sizeof crash_note, "the process broke down in seed %" PRIu64 "\n", a->seed);
    signal(SIGABRT, on_crash);
    signal(SIGSEGV, on_crash);
    bool good = run_seed(a->seed, &options, &r);
    printf("seed %" PRIu64 ": %s\n", a->seed, good ? "no rule broke" : r.broken);
    return good ? ALL_WELL : BROKEN;
}

/* --- main --- */

static bool read_number(const char *word, uint64_t *n)
{
    char *end;
    *n = strtoull(word, &end, 0);
    return *word >= '0' && *word <= '9' && *end == '\0';
}

static bool read_arguments(struct arguments *a, int argc, char **argv)
{
    uint64_t jobs = 1;
    a->files = argv;
    for (int i = 1; i < argc; i++) {
        const char *word = argv[i], *value = i + 1 < argc ? argv[i + 1] : "";
        bool number = true, taken = true;
        if (strcmp(word, "--seed") == 0)
            a->have_seed = number = read_number(value, &a->seed);
        else if (strcmp(word, "--seeds") == 0)
            number = read_number(value, &a->count);
        else if (strcmp(word, "--first") == 0)
            number = read_number(value, &a->first);
        else if (strcmp(word, "--jobs") == 0)
            number = read_number(value, &jobs) && jobs > 0;
        else if (strcmp(word, "--sweep") == 0)
            a->scenario = number = read_number(value, &a->sweep) && a->sweep >= 1 && a->sweep <= 3;
        else if (strcmp(word, "--sweep-restarts") == 0)
            number = read_number(value, &a->restarted_voters) && a->restarted_voters >= 3 && a->restarted_voters <= 7;
        else if (strcmp(word, "--search") == 0)
            a->search = value;
        else
            taken = false;
        if (!number) return false;
        i += taken;
        if (taken) continue;
        if (strcmp(word, "--trace") == 0)
            a->many.run.trace = TRACE_PRINT;
        else if (strcmp(word, "--no-tap") == 0)
            a->many.run.no_tap = true;
        else if (strcmp(word, "--members") == 0)
            a->many.run.members = true;
        else if (strcmp(word, "--lasting") == 0)
            a->many.run.lasting = true;
        else if (strcmp(word, "--rolling") == 0)
            a->many.run.rolling = true;
        else if (strcmp(word, "--restarts") == 0)
            a->many.run.restarts = true;
        else if (strcmp(word, "--no-late-members") == 0)
            a->no_late_members = true;
        else if (strcmp(word, "--keep-going") == 0)
            a->many.keep_going = true;
        else if (strcmp(word, "--scenario") == 0)
            a->scenario = true;
        else if (strcmp(word, "--rewrite") == 0)
            a->rewrite = true;
        else if (a->scenario && word[0] != '-')
            a->files[a->n_files++] = argv[i];
        else
            return false;
    }
    a->many.jobs = (int)(jobs < 64 ? jobs : 64);
    return a->scenario ? a->n_files > 0 : a->have_seed || a->count > 0 || a->search || a->restarted_voters;
}

static int scenarios(const struct arguments *a)
{
    int failed = 0;
    for (int i = 0; i < a->n_files; i++)
        failed += a->sweep > 0 ? !sweep_run(a->files[i], (int)a->sweep) : !scenario_run(a->files[i], a->rewrite);
    return failed > 0 ? BROKEN : ALL_WELL;
}

int main(int argc, char **argv)
{
    struct arguments a = {.program = argv[0], .first = 1, .many = {.jobs = 1}};
    if (!read_arguments(&a, argc, argv)) {
        fputs("usage: sim --seed S [--trace] [KIND] [--no-tap]\n"
              "       sim --seeds N [--first S] [--jobs J] [--keep-going] [KIND] [--no-tap]\n"
              "       sim --scenario FILE... [--rewrite]\n"
              "       sim --search CHANGE|all [--no-late-members]\n"
              "       sim --sweep 1|2|3 FILE...\n"
              "       sim --sweep-restarts VOTERS\n"
              "KIND: --members, --lasting, --rolling or --restarts\n"
              "Exit codes: 0 no rule broke, 1 one did, 2 wrong arguments, 130 interrupted\n",
              stderr);
        return USAGE;
    }
    setvbuf(stdout, NULL, _IOLBF, 0);
    a.many.first = a.first;
    a.many.count = a.count;
    if (a.search) {
        int failed = search_run(a.search, !a.no_late_members);
        if (failed < 0) return USAGE;
        return failed > 0 ? BROKEN : ALL_WELL;
    }
    if (a.restarted_voters) return restarts_sweep((int)a.restarted_voters) ? ALL_WELL : BROKEN;
    if (a.scenario) return scenarios(&a);
    return a.count > 0 ? many_seeds(&a) : one_seed(&a);
}
