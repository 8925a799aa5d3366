/* Implements `pseudo-cluster explore`: runs a command once for each request and fault. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/topology_options.h"
#include "launcher/system/capacity.h"
#include "launcher/system/output_file.h"
#include "launcher/system/text.h"
#include "launcher/system/text_file.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/scenario/assertion.h"
#include "launcher/tools/explore/explore.h"
#include "launcher/tools/explore/recording.h"
#include "launcher/tools/explore/report/explore_output.h"

enum {
    CONDITION_WORDS = 8,
    SHARDS_MOST = 1000,
    QUICK_US = 9 * 60 * US_PER_S, /* the time limit of --quick, which leaves a minute of ten for the rest of a CI job */
};

/* The parsed command line. */
struct explore_command {
    struct explore_options explore;
    struct cluster_handle_options ensemble;
    struct topology topology;
    const char *kinds, *condition, *repeated; /* values of --faults, --until and --only */
    const char *record, *replay;              /* files */
    struct point only, with[COMBINED_MOST - 1];
    long lanes;
    bool races, steps, separately;
    struct bytes ignored; /* the values of --ignore, as lines */
    struct test_runner runner;
    struct explore_output output;
    char *until[CONDITION_WORDS + 1];
};

static struct explore_command given = {
    .output.again = {.omitted = " quick faults requests only with jobs timeout for shard separately known write-known "
                                "report tap junit record replay steps lanes engine ",
                     .joins_values = true}};

static char *take_known(const struct option_row *row, const char *value)
{
    char *why = NULL;
    (void)row;
    struct bytes text = {0};
    if (text_file_read(&text, value, &why) == 0) why = known_parse(&given.output.known, value, bytes_text(&text));
    bytes_free(&text);
    return why;
}

/* A file that is no list of findings is refused, because lines would be added to it. */
static char *take_new_known(const struct option_row *, const char *value)
{
    given.output.new_known = value;
    if (!output_file_replaces_content(value)) return NULL;

    char *why = NULL;
    struct bytes text = {0};
    known_free(&given.output.kept);
    if (text_file_read(&text, value, &why) == 0) why = known_parse(&given.output.kept, value, bytes_text(&text));
    bytes_free(&text);
    return why;
}

static char *take_ignored(const struct option_row *row, const char *value)
{
    if (*value != '/' && *value != '*')
        return xasprintf("--ignore takes the path of a znode, or a pattern such as '/epochs/*', not '%s'", value);
    (void)row;
    bytes_printf(&given.ignored, "%s\n", value);
    return NULL;
}

static char *take_with(const struct option_row *row, const char *value)
{
    struct explore_options *o = &given.explore;
    size_t size = strlen(value) + 1;
    (void)row;
    for (size_t i = 0; i < o->n_with; i++) size += strlen(given.with[i].name) + 1;
    if (o->n_with == COMBINED_MOST - 1 || size > COMBINED_SIZE_MOST)
        return xasprintf(
            "--with takes at most %d requests, and the total length of their names must not exceed %d bytes",
            COMBINED_MOST - 1, COMBINED_SIZE_MOST);
    given.with[o->n_with++] = (struct point){.name = (char *)value, .nth = 1};
    o->with = given.with;
    return NULL;
}

static char *take_shard(const struct option_row *row, const char *value)
{
    struct plan_filter *f = &given.explore.filter;
    char *copy = xstrdup(value), *total = copy, *part = strsep(&total, "/");
    bool is_valid =
        total && parse_number(total, 1, SHARDS_MOST, &f->shards) && parse_number(part, 1, f->shards, &f->shard);
    (void)row;
    free(copy);
    return is_valid ? NULL
                    : xasprintf("--shard takes I/N, such as 2/8, where I is from 1 to N and N is at most %d, not '%s'",
                                SHARDS_MOST, value);
}

/* Splits a condition into words, and checks it. */
static void take_condition(char *text, char **why)
{
    int n = 0;
    for (char *word; n < CONDITION_WORDS && (word = strsep(&text, " "));)
        if (*word) given.until[n++] = word;
    struct condition *c = condition_parse(n, given.until, (struct condition_options){0}, why);
    if (c) condition_free(c);
    given.explore.setup.until = given.until;
}

/* Checks the values of --faults, --only and --until. Returns NULL, or an error message that the caller frees. */
static char *check_values(struct explore_command *r)
{
    char *why = NULL;
    if (r->kinds) faults_parse(r->kinds, &r->explore.filter.faults, &why);
    if (!why && r->condition) take_condition((char *)r->condition, &why);
    if (!r->repeated || why) return why;
    r->explore.only = &r->only;
    return point_parse(r->repeated, &r->only)
               ? NULL
               : xasprintf("'%s' is not the name of a fault; a name looks like 'set /visits:reply lost'", r->repeated);
}

static char *take_engine(const struct option_row *row, const char *value)
{
    (void)row;
    return strcmp(value, "zkserver") == 0
               ? NULL
               : xasprintf("--engine %s is not possible: the faults are injected inside zkserver", value);
}

static char *take_impossible(const struct option_row *row, const char *value)
{
    (void)value;
    return xasprintf("--%s is not possible: `explore` starts only one server for each run", row->name);
}

static const struct option_row option_rows[] = {
    OPT_FLAG("quick", &given.explore.filter.quick,
             "inject faults at only one request of each group of similar requests. Stop after 9 minutes, unless --for "
             "sets another limit"),
    OPT_FLAG("strict", &given.explore.setup.is_strict,
             "report a finding if the command stops with a ZooKeeper error, such as ConnectionLoss"),
    OPT_TEXT("faults", "LIST", &given.kinds,
             "inject only the faults in this comma-separated list. In the list, `default` stands for the faults that "
             "are injected without this option, and `all` for every fault"),
    OPT_US("outage", &given.explore.outage_us,
           "duration of the faults `cut off` and `outage`; a number without a unit is in seconds. Use a longer time to "
           "make a client run out of retries (default and minimum: 2.2s)"),
    OPT_TEXT("service", "COMMAND", &given.explore.setup.service,
             "run this shell command in the background as the service under test; faults that kill a process then kill "
             "and restart only this service"),
    OPT_FLAG("races", &given.races,
             "reorder the requests of different sessions, and inject no other faults. Report a finding if no serial "
             "execution of the sessions could produce the final data"),
    OPT_TEXT("requests", "PATTERN", &given.explore.filter.requests,
             "inject faults only at requests with a matching name or path, for example '/locks/*'"),
    OPT_TEXT("only", "NAME", &given.repeated, "inject only this fault, and show all output of the command"),
    OPT_LIST("with", "REQUEST", take_with, NULL,
             "with --only: inject the same fault at this additional request, in the same run; can be repeated"),
    OPT_NUMBER("j,jobs", "N", &given.explore.jobs, 1, 256,
               "number of parallel runs (default: 3 for each processor; more if the running commands are mostly idle)"),
    OPT_US("timeout", &given.explore.run_us,
           "time limit of a run (default: 10 times the duration of a run without a fault, at least 1m)"),
    OPT_US("for", &given.explore.all_us, "time limit for all runs together; the time is shared among the fault types"),
    OPT_OTHER("shard", "I/N", take_shard, NULL, "divide the faults into N parts, and try only part I, for example 2/8"),
    OPT_FLAG("separately", &given.separately, "never combine several faults in one run"),
    OPT_LIST("ignore", "PATTERN", take_ignored, NULL,
             "do not compare znodes whose path matches PATTERN, such as a znode that stores an epoch; can be repeated"),
    OPT_TEXT("until", "CONDITION", &given.condition,
             "stop the command when this condition is true; use this for a command that never exits. Write the "
             "condition as for `assert`, for example 'znode /progress = 100'"),
    OPT_TYPED("known", PARAM_FILE, "FILE", take_known, NULL,
              "do not fail because of the findings that FILE lists. Each line of FILE is a pattern, or the first line "
              "of a finding as `explore` prints it. `explore` warns about lines that match no finding"),
    OPT_TYPED("write-known", PARAM_FILE, "FILE", take_new_known, NULL,
              "write a file for use with --known. It keeps its lines, and gets those of the --known file and one for "
              "each new defect, if it lacks them"),
    FAULT_REPORT_ROWS(given.output.reports, "write a web page that explains each finding and its remedy"),
    OPT_RECORDING(&given.record, "write the requests, output and data of all runs to this file"),
    OPT_FILE("replay", "FILE", &given.replay,
             "print the results from a file that --record wrote; needs no command and no server"),
    OPT_FLAG("steps", &given.steps,
             "let a test framework run the test, and exchange JSON lines with that framework; see "
             "launcher/tools/explore/README.md"),
    OPT_NUMBER("lanes", "N", &given.lanes, 1, 256,
               "with --steps: number of tests that the test framework runs in parallel (default: 1)"),
    OPT_FLAG("sandbox", &given.explore.setup.sandbox,
             "isolate each run, with a separate network, process ids and /tmp. The server of each run listens on "
             "localhost:2181 (Linux only)"),
    TOPOLOGY_ROW(&given.topology, "port", PARAM_NUMBER, "PORT",
                 "use this fixed client port, for example 2181. Parallel runs then need --sandbox"),
    SERVER_OPTIONS(&given.topology),
    /* without a help, because they are refused */
    OPT_OTHER("engine", "ENGINE", take_engine, NULL, NULL),
    OPT_OTHER("observers", "M", take_impossible, NULL, NULL),
    OPT_OTHER("ports", "BASE", take_impossible, NULL, NULL),
    OPT_TYPED("reconfig", PARAM_FLAG, NULL, take_impossible, NULL, NULL),
    OPT_OTHER("groups", "GROUPS", take_impossible, NULL, NULL),
    OPT_OTHER("weights", "WEIGHTS", take_impossible, NULL, NULL),
    {0}};

static void choose_jobs(struct explore_options *o)
{
    enum { FOR_EACH = 3, MOST = 24, SPARE = 36 };
    long jobs = FOR_EACH * processors_usable();
    o->jobs = o->idle_jobs = jobs < MOST ? jobs : MOST;
    o->spare_jobs = SPARE;
}

/* Returns the reason why the options cannot be combined, or NULL. */
static const char *find_conflict(const struct explore_command *r, const struct globals *g)
{
    const struct explore_options *o = &r->explore;
    if (r->replay) {
        bool has_runs = o->setup.command || r->steps || r->record || o->setup.service;
        bool has_choice = o->only || r->kinds || o->filter.requests || o->filter.shards || o->filter.quick || r->races;
        if (has_runs) return "--replay runs nothing; remove the command, --service, --steps and --record";
        return has_choice || o->n_with ? "--replay prints all recorded results; remove the options that choose faults"
                                       : NULL;
    }
    if (!o->setup.command && !r->steps) return "a command is missing, for example: explore -- python3 worker.py";
    if (o->setup.command && r->steps) return "--steps takes no command";
    if (r->lanes && !r->steps) return "--lanes needs --steps; to run a command in parallel, use --jobs";
    if (o->only && (o->only->fault == POINT_LATE) != r->races)
        return r->races ? "with --races, the fault in --only must be `late`, for example 'set /a:late'"
                        : "the fault `late` needs --races";
    if (o->only && o->filter.shards) return "--only selects a single fault, so it cannot be combined with --shard";
    if (o->n_with > 0 && !o->only) return "--with needs --only, which names the fault";
    if (o->n_with > 0 && (!fault_has(o->only->fault, POINT_COMBINES) || o->only->nth != 1))
        return "--with works only for the faults `reply lost`, `request lost`, `late write` and `other order`. The "
               "request in --only must be a first occurrence, without a suffix such as `, 2nd`";
    return g->dir || g->name ? "`explore` creates temporary clusters; remove -C and --name" : NULL;
}

/* Turns the options into the modes of the plan, the schedule and the output. The other files read only these. */
static void decide_modes(struct explore_command *r, const struct globals *g)
{
    struct explore_options *o = &r->explore;
    if (o->jobs == 0) choose_jobs(o);
    if (o->filter.quick && !o->all_us) o->all_us = QUICK_US;
    if (!r->kinds) o->filter.faults = faults_with(POINT_IS_DEFAULT);
    /* A fixture shows each fault as a test, and cannot run other tests while a long outage passes. */
    if (!r->kinds && r->steps) o->filter.faults &= ~faults_with(POINT_OUTLASTS_RETRIES);
    o->filter.combines = !r->steps && !r->separately;
    o->rules = (struct schedule_rules){.repeats = !o->only, .repeats_each = r->steps, .waiting = (size_t)o->idle_jobs};
    for (size_t i = 0; i < o->n_with; i++) r->with[i].fault = r->only.fault;
    o->search = r->races ? SEARCH_RACES : SEARCH_FAULTS;
    o->ignored = bytes_slice(&r->ignored);
    r->runner = steps_runner(&r->output.fixture);
    o->runner = r->steps ? &r->runner : NULL;
    r->output.format = r->steps ? FORMAT_STEPS : g->json ? FORMAT_JSON : o->only ? FORMAT_ONE_FAULT : FORMAT_TEXT;
    o->setup.shows_output = r->output.format == FORMAT_ONE_FAULT;
}

static int take_options(const struct command *self, struct globals *g, int argc, char **argv, bool *over)
{
    struct explore_command *r = &given;
    int exit = EXIT_DONE;
    *over = true;
    if (!again_parse(&r->output.again, self, g, argc, argv, &exit)) return exit;
    char *why = check_values(r);
    if (optind < argc) r->explore.setup.command = argv + optind;
    if (why || find_conflict(r, g)) {
        exit = command_usage(self, "%s", why ? why : find_conflict(r, g));
        free(why);
        return exit;
    }
    if (report_options_check(&r->output.reports) || report_check_path(r->output.new_known) ||
        report_check_path(r->record))
        return EXIT_USAGE;
    if (r->steps) r->explore.jobs = r->lanes ? r->lanes : 1;
    if ((exit = surroundings_choose(self, &r->explore, &r->topology)) != EXIT_DONE) return exit;
    decide_modes(r, g);
    *over = false;
    return EXIT_DONE;
}

/* Judges a recording. --strict and --ignore apply in addition to those with which it was made. */
static int replay(struct explore_command *r)
{
    char *why = NULL;
    struct recording recording;
    if (recording_read(&recording, r->replay, &why) != 0) {
        recording_free(&recording);
        return talk_fail(EXIT_USAGE, why);
    }

    struct baseline *usual = &recording.baseline;
    bytes_put(&r->ignored, usual->ignored.p, (size_t)usual->ignored.len);
    usual->ignored = bytes_slice(&r->ignored);
    usual->is_strict |= r->explore.setup.is_strict;
    r->explore.setup.command = recording.command;
    r->output.again.command = recording.command;
    r->explore.search = recording.is_of_races ? SEARCH_RACES : SEARCH_FAULTS;
    bytes_printf(&r->output.again.options, "%s", recording.options);
    bytes_printf(&r->output.again.masked_options, "%s", recording.options);
    r->output.is_replay = true;

    struct explore_summary summary;
    explore_output_begin(&r->output);
    int exit = explore_replay(&r->explore, &recording, &summary, &why);
    exit = explore_output_end(&r->output, &summary, exit, why);
    explore_summary_free(&summary);
    recording_free(&recording);
    bytes_free(&r->ignored);
    return exit;
}

static int run_explore(const struct command *self, struct globals *g, int argc, char **argv)
{
    bool over;
    char *why = NULL;
    struct explore_summary summary;
    int exit = take_options(self, g, argc, argv, &over);
    if (over) return exit;
    given.output.options = &given.explore;
    if (given.replay) return replay(&given);

    struct output_file recording = {0};
    if (given.record && output_file_open(&recording, given.record, OUTPUT_FOLDERS_CREATE, &why) != 0)
        return talk_fail(EXIT_USAGE, why);
    given.explore.recording = recording.stream;
    given.explore.setup.records = given.record != NULL;
    given.explore.repeated = bytes_slice(&given.output.again.masked_options);

    topology_drop_requirements(&given.topology);
    /* For the late write, a read must not wait for the disk, as on a server of an ensemble. */
    topology_set(&given.topology, "guarantees", "-reads-wait", ORIGIN_DEFAULT);
    given.ensemble = (struct cluster_handle_options){.n = 1, .topology = given.topology};
    given.explore.setup.globals = g;
    given.explore.setup.ensemble = &given.ensemble;
    explore_output_begin(&given.output);
    interrupt_note();
    exit = explore(&given.explore, &summary, &why);
    exit = explore_output_end(&given.output, &summary, exit, why);
    interrupt_release();

    why = NULL;
    if (given.record && output_file_close(&recording, &why) != 0)
        exit = talk_fail(exit == EXIT_DONE ? EXIT_FAILED : exit, why);
    point_free(&given.only);
    explore_summary_free(&summary);
    bytes_free(&given.ignored);
    return exit;
}

#define FAULT_HELP(id, name, traits, place, effect, description, story) "  " name "\t" description "\n"

const struct command cmd_explore = {
    .name = "explore",
    .args = "[--] COMMAND",
    .summary = "Test whether a command survives a fault at each of its requests.",
    .help = "Runs the command three times without a fault, and records its ZooKeeper requests. Then reruns the command "
            "to inject each fault at each request. Each run has its own server. ZOOKEEPER_CONNECT lists "
            "its address three times, so that clients reconnect without a pause; ${ZOOKEEPER_CONNECT%%,*} is one "
            "address. TMPDIR is a separate folder for each run, and PSEUDO_CLUSTER_FAULT contains "
            "the names of the run's faults.\n"
            "\n"
            "A run is broken if the command fails, hangs or loses data, or if its znodes differ from those of a run "
            "without a fault. Each fault that breaks a run is reported as a finding. `explore` examines the requests "
            "that follow the fault, and prints the client's mistake with a remedy. A run is reported as `not checked` "
            "if the command stops with a ZooKeeper error, such as ConnectionLoss, or if only the test's own "
            "code fails. The summary counts the faults as survived, broken and not checked.\n"
            "\n"
            "Faults\n" POINT_FAULTS(FAULT_HELP),
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster explore -- python3 worker.py\n"
             "  pseudo-cluster explore --quick --shard 2/8 --known known.txt -- pytest\n"
             "  pseudo-cluster explore --only 'set /visits:reply lost' -- python3 worker.py\n"
             "  pseudo-cluster explore --service 'python3 worker.py' -- pytest test_worker.py\n"
             "  pseudo-cluster explore --replay runs.jsonl --report findings.html\n"
             "\n"
             "Exit codes: 0 no finding, 1 findings, 2 usage, 4 the command fails without a fault, or no run with a "
             "fault was checked, 5 the time limit expired before all faults "
             "were tried, 125 an ensemble did not start.\n",
    .operands = OPERANDS_COMMAND,
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("command", PARAM_TEXT, .repeats = true)),
    .run = run_explore,
};
