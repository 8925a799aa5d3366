/* Implements `pseudo-cluster timeline`. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "launcher/cli/recorded.h"
#include "launcher/history/cards/card.h"
#include "launcher/history/incidents/incident_brief.h"
#include "launcher/history/incidents/incident_owners.h"
#include "launcher/history/incidents/incident_show.h"
#include "launcher/history/incidents/incident_znodes.h"
#include "launcher/history/losses/loss_text.h"
#include "launcher/history/sessions/session_fields.h"
#include "launcher/page/lessons.h"
#include "launcher/page/report.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/output_file.h"
#include "launcher/system/text.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/typed_time.h"
#include "launcher/terminal/width.h"
#include "launcher/testing/harness/report_options.h"
#include "launcher/testing/scenario/test_report.h"
#include "launcher/testing/services/service_block.h"
#include "launcher/testing/services/service_wait.h"
#include "os/clock.h"

struct wish {
    long last, incident;
    const char *html;
    bool brief;
    int64_t since_us;   /* Unix time; 0: not given */
    int64_t samples_us; /* the same for the samples of `traffic` */
};

static struct wish given;
static struct service_lines sessions;
static json_t *listing; /* the answer to the request `services`, or NULL */

/* Parses the value of --since: a duration, @ and a Unix time, a date, or a time of day, which means the last such time
 * in the past. */
static bool parse_since(const char *text, int64_t *since_us)
{
    int64_t ago_us;
    const int64_t now_us = clock_read_us(CLOCK_REALTIME);
    if (parse_duration(text, US_PER_S, &ago_us)) {
        *since_us = now_us - now_us % US_PER_S - ago_us;
        return true;
    }

    struct typed_time t;
    if (!typed_time_parse(text, now_us, &t)) return false;
    *since_us = t.at_us > now_us ? t.day_before_us : t.at_us;
    return true;
}

static char *take_since(const struct option_row *row, const char *value)
{
    return parse_since(value, row->to)
               ? NULL
               : xasprintf("--%s takes 10m, 14:30 or '2026-01-31 14:30:05', not '%s'", row->name, value);
}

static const struct option_row option_rows[] = {
    OPT_NUMBER("last", "N", &given.last, 1, 1000000, "print the details of the last N incidents"),
    OPT_NUMBER("incident", "N", &given.incident, 1, 1000000, "the same as INCIDENT"),
    {"since", NULL, PARAM_TIME, "TIME",
     "print the incidents since this time: 10m (ago), 14:30, '2026-01-31 14:30:05' or @UNIX_TIME",
     .bare_is_seconds = true, .take = take_since, .to = &given.since_us},
    OPT_FLAG("brief", &given.brief,
             "print one line for each incident, triggered fault and expired session, and then the state of the servers "
             "and services"),
    OPT_REPORT("html", &given.html,
               "write a web page that replays each incident; if FILE is -, write it to standard output"),
    OPT_SHOWN("json", NULL, "print one object per incident"),
    {"samples", NULL, PARAM_TIME, "TIME",
     "instead of incidents, print the throughput and latency that the `traffic` command has measured since "
     "TIME; needs --json",
     .bare_is_seconds = true, .take = take_since, .to = &given.samples_us},
    {0}};

/* Returns false after an error message. */
static bool check_options(const struct command *self, const struct globals *g)
{
    const struct wish *w = &given;
    const char *wrong = NULL;
    if ((w->last != 0) + (w->incident != 0) + (w->since_us != 0) + (w->samples_us != 0) > 1)
        wrong = "--last, --incident, --since and --samples cannot be combined";
    else if (w->brief && (w->last || w->incident || w->html || g->json))
        wrong = "--brief can be combined only with --since";
    else if (w->samples_us && !g->json)
        wrong = "--samples needs --json";
    else if (w->html && g->json)
        wrong = "--html and --json cannot be combined";
    if (wrong) command_usage(self, "%s", wrong);
    return !wrong;
}

/* Selects the incidents to show, [first, end). */
static void choose(const struct wish *w, const struct incidents *in, size_t *first, size_t *end)
{
    *first = 0;
    *end = in->n;
    size_t most = w->html || !w->last ? 50 : (size_t)w->last;
    if (w->last) most = (size_t)w->last;
    if (w->incident) {
        *first = (size_t)w->incident - 1;
        *end = *first + 1;
    } else if (w->since_us) {
        while (*first < *end && events_wall_us(in->all[*first].run, in->all[*first].at_us) < w->since_us) ++*first;
    } else if (in->n > most) {
        *first = in->n - most;
    }
}

/* Returns the samples from shortly before the first of these incidents until some time after the last one, as the chart
 * of an incident shows them. */
static json_t *samples_near(const struct events_log *log, const struct incidents *in, size_t first, size_t end)
{
    const int64_t before_us = 10 * INT64_C(1000000), after_us = 50 * INT64_C(1000000);
    if (first == end) return json_array();
    const struct incident *from = &in->all[first], *to = &in->all[end - 1];
    int64_t outage_us = incident_outage_us(to) > 0 ? incident_outage_us(to) : 0;
    return report_samples(log, events_wall_us(from->run, from->at_us) - before_us,
                          events_wall_us(to->run, to->at_us) + outage_us + after_us, true);
}

static int write_page(const char *path, struct bytes *page)
{
    char *why = NULL;
    int result = output_file_write(path, OUTPUT_FOLDERS_EXIST, page, &why);
    bytes_free(page);
    if (result != 0) return talk_fail(EXIT_FAILED, why);
    if (strcmp(path, "-") != 0) printf("%s\n", path);
    return EXIT_DONE;
}

/* Appends the losses since the last reset, whose incidents may be too old for the table. */
static void put_losses(struct bytes *b, const struct cluster *cluster, const struct events_log *log)
{
    /* A status waits for servers that do not answer, so it is requested only if it can have a loss. */
    bool has_loss = false;
    for (size_t i = 0; i < log->n_events; i++) has_loss |= log->events[i].kind == TRACE_WRITES_LOST;
    if (!has_loss) return;

    json_t *status = control_status(cluster);
    const struct cluster_status now = cluster_status_of(status);
    losses_put(b, &now);
    if (now.lost.count > 0) bytes_printf(b, "\n");
    json_decref(status);
}

/* Adds the sessions and the ephemeral znodes that the page and a report describe. */
static void add_clients(json_t *to, const struct incident *i, const struct events_log *log)
{
    session_fields_add(to, i, log, &sessions);
    incident_znodes_add(to, i, log, FIELD(listing, result_line, services));
}

static int show(const struct wish *w, const struct globals *g, const struct events_log *log, const struct incidents *in,
                const struct cluster *cluster)
{
    enum { TABLE_ROWS = 10 };
    if (in->n == 0) return talk_fail(EXIT_FAILED, xstrdup("there are no recorded incidents yet"));
    if (w->incident > (long)in->n)
        return talk_fail(EXIT_REFUSED, xasprintf("there is no incident %ld; the last one is %zu", w->incident, in->n));
    size_t first, end;
    struct bytes b = {0};
    choose(w, in, &first, &end);
    if (w->html) {
        const char *slash = strrchr(cluster->name, '/');
        /* A command from the file of a lesson would address the user's cluster. */
        const char *call = lessons_are_for(cluster->dir) ? NULL : "pseudo-cluster";
        json_t *all = json_array();
        for (size_t i = first; i < end; i++) {
            json_t *one = incident_json(&in->all[i], log, call);
            add_clients(one, &in->all[i], log);
            json_array_append_new(all, one);
        }
        json_t *samples = samples_near(log, in, first, end);
        json_t *test = test_report_read(cluster->dir);
        report_page_put(&b, &(struct report){.name = slash && slash[1] ? slash + 1 : cluster->name,
                                             .verdict = json_object_get(test, "verdict"),
                                             .incidents = all,
                                             .samples = samples,
                                             .test = test});
        json_decref(test);
        json_decref(samples);
        json_decref(all);
        return write_page(w->html, &b);
    }
    bool chosen = w->last || w->incident || w->since_us;
    if (!chosen && !g->json) {
        size_t rows = in->n < TABLE_ROWS ? in->n : TABLE_ROWS;
        bytes_printf(&b, "%zu incident%s", in->n, plural(in->n));
        if (rows < in->n) bytes_printf(&b, ", the last %zu of them", rows);
        bytes_printf(&b, "; times in ms\n\n");
        incidents_table(&b, in->all + in->n - rows, rows, width_of_output());
        bytes_printf(&b, "\n");
        put_losses(&b, cluster, log);
        first = in->n - 1;
    }
    if (first == end && !g->json) bytes_printf(&b, "there have been no incidents since that time\n");
    bool has_cards = getenv(CARDS_VARIABLE) != NULL;
    struct client_owners owners = client_owners_of(log, &sessions.history);
    for (size_t i = first; i < end; i++) {
        if (g->json) {
            json_t *one = incident_json(&in->all[i], log, cluster->call);
            if (has_cards) card_add_json(one, &in->all[i], &in->all[first], &in->all[end - 1], log);
            if (has_cards) add_clients(one, &in->all[i], log);
            if (has_cards) client_owners_add(one, &in->all[i], log, &owners);
            talk_json(one);
            json_decref(one);
        } else {
            if (i > first) bytes_printf(&b, "\n");
            incident_text(&b, &in->all[i], log, cluster->call, width_of_output());
        }
    }
    client_owners_free(&owners);
    talk_print(&b);
    return EXIT_DONE;
}

static int show_incidents(const struct wish *w, const struct globals *g, const struct events_log *log,
                          const struct cluster *cluster)
{
    struct incidents in;
    incidents_find(&in, log);
    int exit = show(w, g, log, &in, cluster);
    incidents_free(&in);
    return exit;
}

/* Adds when the services have lost their connections, and the fields of the page. A user's JSON has neither. */
static void follow_sessions(struct events_log *log, struct request_counts *counts, struct cluster_handle *ensemble,
                            bool is_for_page)
{
    bool has_service = false;
    for (size_t i = 0; i < log->n_events; i++) has_service |= log->events[i].kind == TRACE_SERVICE;
    if (has_service || log->n_samples > 0) {
        listing = services_list(ensemble, NULL);
        request_counts_read_clients(counts, ensemble->cluster.dir);
        session_history_count(&sessions.history, counts, FIELD(listing, result_line, services));
    }

    for (const struct event_line *event = log->events; event < log->events + log->n_events; event++) {
        if (is_for_page)
            session_fields_take(&sessions, event);
        else if (has_service && event->run + 1 == log->n_runs)
            service_lines_take(&sessions, event);
    }
    service_lines_insert(&sessions, log);
}

static void print_brief(const struct events_log *log, struct cluster_handle *ensemble, int64_t since_us)
{
    struct bytes b = {0};
    struct incidents in;
    json_t *status = cluster_handle_status(ensemble);
    const struct cluster_status now = cluster_status_in(status);
    incidents_find(&in, log);
    incidents_put_brief(&b, &in, log, since_us, &now);
    talk_print(&b);
    if (now.services) service_blocks_put(&b, ensemble, NULL);
    talk_data(&b);
    incidents_free(&in);
    json_decref(status);
}

/* Prints the samples since this Unix time as events, one object per line. */
static void print_samples(const struct events_log *log, int64_t since_us)
{
    size_t i;
    json_t *sample, *all = report_samples(log, since_us, INT64_MAX, false);
    json_array_foreach(all, i, sample)
    {
        FIELD_SET(sample, any_event, fact, trace_name(TRACE_SAMPLE));
        talk_json(sample);
    }
    json_decref(all);
}

/* Returns an exit code. */
static int read_samples(struct events_log *log, const struct cluster *cluster)
{
    char *path = cluster_path(cluster, EVENTS_PATH), *why = NULL;
    bool ok = events_read_samples(log, path, &why);
    free(path);
    return ok ? EXIT_DONE : talk_fail(EXIT_FAILED, why);
}

static int run_timeline(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    if (optind < argc && (given.incident || !parse_number(argv[optind], 1, 1000000, &given.incident)))
        return command_usage(self, "unexpected argument '%s'", argv[optind]);
    if (!check_options(self, g)) return EXIT_USAGE;
    struct cluster_handle ensemble;
    struct events_log log;
    exit = recorded_open(g, &ensemble, &log, 0);
    if (exit) return exit;

    ensemble.cluster.only_displays = true;
    char *gap = events_gap(&log);
    if (gap) talk_warning("timeline", "%s", gap);
    free(gap);

    struct request_counts counts = {0};
    bool is_for_page = given.html || (g->json && !given.samples_us && getenv(CARDS_VARIABLE));
    if (is_for_page || given.samples_us) exit = read_samples(&log, &ensemble.cluster);
    if (given.html) test_report_omit_heal(&log, ensemble.cluster.dir);
    if (is_for_page || !g->json) follow_sessions(&log, &counts, &ensemble, is_for_page);
    if (!exit && given.samples_us)
        print_samples(&log, given.samples_us);
    else if (given.brief)
        print_brief(&log, &ensemble, given.since_us);
    else if (!exit)
        exit = show_incidents(&given, g, &log, &ensemble.cluster);
    service_lines_free(&sessions);
    json_decref(listing);
    request_counts_free(&counts);
    events_log_free(&log);
    cluster_handle_close(&ensemble);
    return exit;
}

const struct command cmd_timeline = {
    .name = "timeline",
    .args = "[INCIDENT | --last N | --since TIME] [--html FILE | --json]",
    .summary = "Show recorded incidents, the phases of elections, and outages.",
    .help = "An incident consists of a cause (a command, a crash or a lost connection) and the reaction of the "
            "ensemble. By default, `timeline` lists the last ten incidents and prints the details of the last one. To "
            "print another incident, give its number as INCIDENT. The records remain after `down`.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster timeline\n"
             "  pseudo-cluster timeline 3\n"
             "  pseudo-cluster timeline --since 1h --html incidents.html\n"
             "\n"
             "Phases\n"
             "  detect        until the first server detects the failure\n"
             "  vote          until the last vote for the next leader\n"
             "  elect         until the leader is elected\n"
             "  discover      until a quorum accepts the new epoch\n"
             "  synchronise   until a quorum has the same history\n"
             "  first write   until a write is acknowledged\n"
             "\n"
             "pseudo-cluster sends a write of its own to measure the last phase. If a client's write is acknowledged "
             "sooner, that write ends the phase.\n"
             "\n"
             "Exit codes: 0 done, 1 there are no readable records, 2 usage, 4 there is no such incident.\n",
    .operands = 1,
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("incident", PARAM_NUMBER)),
    .run = run_timeline,
};
