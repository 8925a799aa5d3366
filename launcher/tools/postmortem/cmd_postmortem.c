/* Implements `pseudo-cluster postmortem`. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "launcher/system/output_file.h"
#include "launcher/system/text.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"

#include "launcher/terminal/typed_time.h"
#include "launcher/testing/harness/report_options.h"
#include "launcher/tools/postmortem/answer/answer.h"
#include "launcher/tools/postmortem/answer/outage_script.h"
#include "launcher/tools/postmortem/read/log_source.h"

static struct {
    const char *since, *until, *html, *into, *dates;
    bool scenario, sessions, hide;
    struct story_options story;
} given;

static const struct option_row option_rows[] = {
    OPT_TEXT("since", "TIME", &given.since,
             "skip problems that ended before this time: 14:30, 14:30:05 or '2026-01-31 14:30'"),
    OPT_TEXT("until", "TIME", &given.until, "explain only problems that began before this time"),
    OPT_FLAG("sessions", &given.sessions, "list each session that has expired"),
    OPT_FLAG("scenario", &given.scenario, "print a script for `run --faults` that reproduces the longest outage"),
    OPT_REPORT("html", &given.html,
               "write the report to FILE as a web page that includes the cited log lines; use - for standard output"),
    OPT_REPORT("report", &given.html, "the same as --html"),
    OPT_FLAG("hide", &given.hide, "replace addresses, host names, paths and session ids with aliases in all output"),
    OPT_FILE(
        "into", "DIR", &given.into,
        "extract the events from the logs and store them in DIR. You can then run `timeline` and `why` with -C DIR"),
    OPT_TEXT("dates", "ORDER", &given.dates,
             "read ambiguous dates such as 25/12/26 in this order of year, month and day: ymd, dmy or mdy (default: "
             "the first of these three that gives a valid date)"),
    {"tick", NULL, PARAM_TIME, "TIME", "tickTime of the ensemble (default: from the logs, else 2s)",
     .number = &given.story.tick_ms},
    OPT_NUMBER("sync-limit", "N", &given.story.sync_limit, 1, 100000,
               "syncLimit of the ensemble (default: from the logs, else 5)"),
    {0}};

/* The operands. */
struct log_paths {
    char **all;
    int n;
};

/* --- the interval --- */

/* Parses a time in the logs. A time of day means its first occurrence from `after_us` on, or the last one before that
 * if the logs end sooner. */
static bool parse_log_time(const char *text, int64_t after_us, int64_t end_us, int64_t *at_us)
{
    struct typed_time t;
    if (!typed_time_parse(text, after_us, &t)) return false;

    bool is_next_day = t.at_us < after_us - SECOND_US && t.day_after_us <= end_us + DAY_US / 24;
    *at_us = is_next_day ? t.day_after_us : t.at_us;
    return true;
}

/* Returns the option whose value is not a time, or NULL. */
static const char *parse_interval(int64_t begin_us, int64_t end_us, struct log_span *interval)
{
    *interval = (struct log_span){0, FOREVER};
    if (given.since && !parse_log_time(given.since, begin_us, end_us, &interval->from_us)) return given.since;
    if (given.until && !parse_log_time(given.until, later_us(begin_us, interval->from_us), end_us, &interval->until_us))
        return given.until;
    return NULL;
}

/* Returns false if --dates names no order. */
static bool parse_date_order(enum date_order *order)
{
    static const char *const names[] = {[DATES_YMD] = "ymd", [DATES_DMY] = "dmy", [DATES_MDY] = "mdy"};
    *order = DATES_ANY;
    for (enum date_order o = DATES_YMD; given.dates && o <= DATES_MDY; o++)
        if (strcasecmp(given.dates, names[o]) == 0) *order = o;
    return !given.dates || *order != DATES_ANY;
}

/* --- output --- */

static int write_html(const struct story *s, const struct events_log *log, const struct question *q)
{
    struct bytes page = {0};
    answer_page(&page, s, log, q);
    char *why = NULL;
    int result = output_file_write(given.html, OUTPUT_FOLDERS_EXIST, &page, &why);
    bytes_free(&page);
    if (result != 0) return talk_fail(EXIT_FAILED, why);
    if (strcmp(given.html, "-") == 0) return EXIT_DONE;

    bytes_printf(&page, "%s\n", given.html);
    for (size_t i = 0; i < json_array_size(s->logs->notes); i++) answer_put_note(&page, s->logs, i);
    talk_print(&page);
    return EXIT_DONE;
}

/* Returns true if the file does not exist, or if it was made from logs and has been removed. */
static bool remove_earlier_events(const char *path)
{
    struct events_log log;
    char *why = NULL;
    if (access(path, F_OK) != 0) return true;
    bool is_of_logs = events_read(&log, path, false, 0, &why) && why_logs_event(&log);
    events_log_free(&log);
    free(why);
    return is_of_logs && unlink(path) == 0;
}

static int store_events(const struct events_log *log)
{
    char *run = xasprintf("%s/run", given.into), *path = xasprintf("%s/" EVENTS_PATH, given.into), *why = NULL;
    if ((mkdir(given.into, 0777) != 0 && errno != EEXIST) || (mkdir(run, 0700) != 0 && errno != EEXIST))
        why = xasprintf("cannot create %s: %s", run, strerror(errno));
    else if (!remove_earlier_events(path))
        why = xasprintf("%s contains a cluster's event log, and --into does not overwrite such a log; choose another "
                        "folder for --into",
                        given.into);
    else
        events_store(log, path, &why);
    free(run);
    free(path);
    return why ? talk_fail(EXIT_FAILED, why) : EXIT_DONE;
}

static void put_option(struct bytes *b, const char *name, const char *value)
{
    if (!value) return;
    bytes_printf(b, " --%s ", name);
    put_word(b, value);
}

/* Appends the commands that repeat a proven outage on this machine, if there is one, with a text between them. */
static void put_again(struct bytes *b, const struct story *s, const struct log_paths *paths, const char *between)
{
    enum { PATHS_SHOWN = 8 };
    bool shows_paths = !given.hide && paths->n <= PATHS_SHOWN;
    if (!outage_script_choice(s)) return;

    bytes_printf(b, "pseudo-cluster postmortem --scenario");
    put_option(b, "since", given.since);
    put_option(b, "until", given.until);
    put_option(b, "dates", given.dates);
    if (given.story.tick_ms) bytes_printf(b, " --tick %ldms", given.story.tick_ms);
    if (given.story.sync_limit) bytes_printf(b, " --sync-limit %ld", given.story.sync_limit);
    for (int i = 0; shows_paths && i < paths->n; i++) {
        bytes_u8(b, ' ');
        put_word(b, paths->all[i]);
    }
    bytes_printf(b, "%s >outage.sh%s", shows_paths ? "" : " LOG...", between);
    outage_script_command(b, s);
}

static int print_answer(const struct globals *g, const struct story *s, const struct events_log *log,
                        const struct log_paths *paths)
{
    struct bytes b = {0}, again = {0};
    int exit = EXIT_DONE;
    put_again(&again, s, paths, given.html ? " && " : "\n  ");
    struct question q = {given.sessions, again.len > 0 ? bytes_text(&again) : NULL};
    if (given.html) {
        exit = write_html(s, log, &q);
    } else if (given.story.session) {
        if (!answer_session(&b, s, log, given.story.session, g->json))
            exit = talk_fail(EXIT_REFUSED,
                             xstrdup("the logs do not mention this session; --sessions lists the expired sessions"));
    } else if (given.scenario) {
        if (!outage_script(&b, s))
            exit = talk_fail(EXIT_REFUSED, xstrdup("the logs show no problem that a fault script can reproduce"));
    } else if (g->json) {
        json_t *answer = answer_json(s, log);
        talk_json(answer);
        json_decref(answer);
    } else {
        answer_text(&b, s, log, &q);
        if (given.sessions) answer_sessions(&b, s, log);
    }
    if (given.scenario) talk_data(&b);
    if (b.len > 0) talk_print(&b);
    bytes_free(&again);
    return exit;
}

static int answer_story(const struct globals *g, struct story *s, const struct log_paths *paths)
{
    struct events_log log;
    parse_interval(s->begin_us, s->end_us, &s->interval);
    if (s->interval.from_us > s->end_us || s->interval.until_us < s->begin_us ||
        s->interval.from_us > s->interval.until_us) {
        progress_end();
        return talk_fail(
            EXIT_REFUSED,
            s->logs->is_timeless
                ? xstrdup("--since and --until cannot be used, because the log lines have no timestamps")
                : xasprintf("no log lines lie between --since and --until: the logs begin at %s and end %s later",
                            CLOCK(s->begin_us), SPAN(s->end_us - s->begin_us)));
    }
    story_find_unexplained(s, s->interval);
    story_finish(s, &given.story.session);
    story_events(s, &log, given.html != NULL);
    progress_end();
    int exit = given.into ? store_events(&log) : EXIT_DONE;
    if (exit == EXIT_DONE) exit = print_answer(g, s, &log, paths);
    events_log_free(&log);
    return exit;
}

/* --- input --- */

static int read_logs(struct logs *logs, const struct log_paths *paths)
{
    for (int i = 0; i < paths->n; i++) {
        char *why = NULL;

        progress_begin("reading file %d of %d", i + 1, paths->n);
        if (logs_read_path(logs, paths->all[i], &why)) continue;
        progress_end();
        return talk_fail(EXIT_FAILED, why);
    }
    progress_begin("comparing the logs");
    logs_identify(logs);
    logs_align(logs);
    if (logs_have_author(logs)) return EXIT_DONE;
    progress_end();
    struct bytes why = {0};
    bytes_printf(&why, "there is nothing to explain");
    for (size_t i = 0; i < json_array_size(logs->notes); i++)
        bytes_printf(&why, "%s %s", i ? ";" : ":", field_string(json_array_get(logs->notes, i), "text"));
    return talk_fail(EXIT_FAILED, bytes_text(&why));
}

static int explain_logs(const struct globals *g, const struct log_paths *paths, enum date_order dates)
{
    struct logs logs;
    logs_begin(&logs, (struct logs_options){.hides = given.hide, .quotes = given.html && !given.hide, .dates = dates});
    int exit = read_logs(&logs, paths);
    if (exit == EXIT_DONE) {
        struct story story;
        story_find(&story, &logs, &given.story);
        exit = answer_story(g, &story, paths);
        story_free(&story);
    }
    logs_free(&logs);
    return exit;
}

static int run_postmortem(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    struct log_paths paths = {argv + optind, argc - optind};
    const char *first = paths.n ? paths.all[0] : "";
    if (strlen(first) >= 5 && access(first, F_OK) != 0 && parse_session(first, &given.story.session))
        paths = (struct log_paths){paths.all + 1, paths.n - 1};
    if (paths.n == 0 && isatty(STDIN_FILENO))
        return command_usage(self, "pass the log files as arguments, or pipe a log into the command");
    static char *standard_input[] = {(char *)"-"};
    if (paths.n == 0) paths = (struct log_paths){standard_input, 1};
    if (given.scenario + (given.html != NULL) + (g->json || given.story.session) > 1)
        return command_usage(
            self, "choose only one of --scenario, --html and --json; --scenario and --html do not accept a SESSION");
    const char *wrong = parse_interval(0, 0, &(struct log_span){0});
    if (wrong)
        return command_usage(self, "--since and --until take 14:30, 14:30:05 or '2026-01-31 14:30', not '%s'", wrong);
    enum date_order dates;
    if (!parse_date_order(&dates)) return command_usage(self, "--dates takes ymd, dmy or mdy, not '%s'", given.dates);
    return explain_logs(g, &paths, dates);
}

const struct command cmd_postmortem = {
    .name = "postmortem",
    .args = "[SESSION] LOG...",
    .summary = "Explain an outage from the log files of Apache ZooKeeper.",
    .help = "LOG is a log of a server or of a client, an export in CSV or JSON, a folder, or an archive; - is standard "
            "input. "
            "The report cites the log lines for each conclusion, and lists unexplained warnings. If you pass a SESSION "
            "id, the command explains whether the client or the ensemble caused that session to end. The command does "
            "not need a running cluster.\n",
    .options = option_rows,
    .notes =
        "Examples\n"
        "  pseudo-cluster postmortem zk1.log zk2.log.1.gz zk2.log zk3.log\n"
        "  pseudo-cluster postmortem 0x100a5c2f3e80000 *.log\n"
        "  docker compose logs | pseudo-cluster postmortem --hide --html ticket.html\n"
        "\n"
        "Exit codes: 0 done, 1 a file cannot be read or none is a log, 2 usage, 4 the logs contain no such session, "
        "time or fault.\n",
    .operands = OPERANDS_MANY,
    .operand_rows = OPERAND_ROWS(OPERAND("logs", PARAM_FILE, .repeats = true)),
    .run = run_postmortem,
};
