/* Implements `pseudo-cluster traffic`: runs clients against the ensemble and reports what they experience. */
#include <inttypes.h>
#include <langinfo.h>
#include <locale.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/fit.h"
#include "base/text/typed.h"
#include "base/xalloc.h"
#include "client/zk.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/availability.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/text.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/workload/traffic_options.h"
#include "launcher/tools/traffic/traffic.h"
#include "os/clock.h"
#include "os/screen.h"

enum { SESSIONS_MOST = 500, RATE_MOST = 1000000, ROW_SAMPLES = 10 };

struct traffic_settings {
    struct traffic_options load;
    long reads, rate, sessions, timeout_ms; /* reads: -1 if the option was not given */
    int64_t for_us;                         /* 0: until Ctrl-C */
    bool quiet;
};

static struct traffic_settings given = {.reads = -1, .sessions = 4, .timeout_ms = 10000};

static const struct option_row option_rows[] = {
    OPT_NUMBER("reads", "PERCENT", &given.reads, 0, 100,
               "percentage of operations that are reads; the others are writes (default: 50)"),
    OPT_FLAG("lock", &given.load.lock,
             "instead of reading and writing, all clients compete for one lock; the reported latency is the time to "
             "acquire and release the lock"),
    OPT_FLAG("watch", &given.load.watch, "set a watch with each read"),
    OPT_NUMBER("rate", "N", &given.rate, 1, RATE_MOST,
               "operations per second of all clients together (default: as fast as possible)"),
    OPT_NUMBER("sessions", "N", &given.sessions, 1, SESSIONS_MOST, "number of clients (default: 4)"),
    OPT_MS("session-timeout", &given.timeout_ms,
           "session timeout; a client reconnects if it gets no reply for two thirds of this time (default: 10s)"),
    OPT_US("for", &given.for_us, "stop after this time (default: run until Ctrl-C)"),
    OPT_FLAG("q,quiet", &given.quiet, "print only the summary"),
    {0}};

/* The longest time in which the ensemble acknowledged no writes. */
struct ensemble_outage {
    int64_t open_us; /* start of the present one, or 0 */
    int64_t since_us, lasted_us;
    enum outage_cause cause, open_cause;
};

struct traffic_report {
    const struct globals *g;
    const struct traffic_settings *o;
    struct traffic *load;
    struct cluster_handle target; /* receives the samples, and sends events */
    bool gone;                    /* the supervisor has exited */
    bool live;                    /* lines are updated on a terminal */
    bool ascii;
    int64_t began_us;
    struct sample total;
    struct ensemble_outage ensemble;
    /* The line that is being updated: */
    struct sample row;
    int64_t counts[ROW_SAMPLES]; /* operations of its samples */
    size_t n_counts;
    int64_t most; /* the highest number of operations in a sample so far */
};

/* --- the outages of the ensemble --- */

static void end_outage(struct ensemble_outage *e, int64_t at_us)
{
    int64_t since_us = e->open_us;
    if (since_us && at_us - since_us > e->lasted_us) {
        e->since_us = since_us;
        e->lasted_us = at_us - since_us;
        e->cause = e->open_cause;
    }
    e->open_us = 0;
}

static void hear(struct traffic_report *r)
{
    bool timed_out = false;
    json_t *line;
    while ((line = cluster_handle_next(&r->target, 0, &timed_out))) {
        struct event_line event = event_line_of(line);
        if (event.kind == TRACE_UNAVAILABLE) {
            r->ensemble.open_us = FIELD_OR(line, TRACE_UNAVAILABLE, since, event.at_us);
            r->ensemble.open_cause = outage_cause_named(FIELD(line, TRACE_UNAVAILABLE, cause));
        }
        if (event.kind == TRACE_WRITE) end_outage(&r->ensemble, event.at_us);
        json_decref(line);
    }
    r->gone |= !timed_out;
}

/* --- samples --- */

/* Appends a latency, or "-" if there is none. width: of a column. */
static void put_latency(struct bytes *b, const char *name, int64_t us, int width)
{
    struct bytes text = {0};
    if (us < 0)
        bytes_printf(&text, "-");
    else
        put_duration(&text, us);
    bytes_printf(b, "%s %-*.*s", name, width, SLICE_ARG(bytes_slice(&text)));
    bytes_free(&text);
}

static void put_errors(struct bytes *b, const struct sample *s)
{
    for (size_t i = 0; i < s->n_errors; i++)
        bytes_printf(b, "%s%s %" PRId64, i ? ", " : "", zk_error_text(s->errors[i].err), s->errors[i].n);
}

static void put_sample(struct bytes *b, const struct sample *s)
{
    enum { COLUMN = 8 };
    int64_t span_us = s->at_us - s->since_us;
    put_local_time(b, s->since_us, 1);
    bytes_printf(b, "  %7" PRId64 "/s", span_us > 0 ? sample_operations(s) * US_PER_S / span_us : 0);
    put_latency(b, "  median", latencies_quantile(&s->latencies, 500), COLUMN);
    put_latency(b, "  99 %", latencies_quantile(&s->latencies, 990), COLUMN);
    /* While no client gets a response, the longest latency is not known yet. */
    int64_t longest_us = s->latencies.n ? s->latencies.max_us : -1;
    put_latency(b, "  max", s->waiting_us > longest_us ? s->waiting_us : longest_us, s->n_errors ? COLUMN + 2 : 0);
    put_errors(b, s);
}

static void put_bars(struct bytes *b, const struct traffic_report *r)
{
    static const char *const bars[] = {"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"}, *const ascii[] = {".", ":", "|"};
    size_t levels = r->ascii ? sizeof ascii / sizeof *ascii : sizeof bars / sizeof *bars;
    for (size_t i = 0; i < ROW_SAMPLES; i++) {
        bool any = i < r->n_counts && r->counts[i] > 0;
        size_t level = any ? (size_t)(r->counts[i] * (int64_t)(levels - 1) / r->most) : 0;
        bytes_printf(b, "%s", !any ? " " : r->ascii ? ascii[level] : bars[level]);
    }
    bytes_printf(b, "  ");
}

/* Updates the line of the present second. */
static void show_row(struct traffic_report *r, const struct sample *s)
{
    struct bytes b = {0};
    sample_merge(&r->row, s);
    r->counts[r->n_counts++] = sample_operations(s);
    if (sample_operations(s) > r->most) r->most = sample_operations(s);
    bool full = r->n_counts == ROW_SAMPLES;
    put_bars(&b, r);
    put_sample(&b, &r->row);

    /* A line that is updated must not wrap in a narrow terminal. */
    const char *row = bytes_text(&b);
    printf("\r\033[K");
    if (full)
        screen_print(stdout, "%s\n", row);
    else
        printf("%.*s", (int)fit_beginning(row, screen_width(stdout) - 1), row);
    fflush(stdout);
    bytes_free(&b);
    if (!full) return;
    r->row = (struct sample){0};
    r->n_counts = 0;
}

static void take_sample(struct traffic_report *r, int64_t now)
{
    struct sample s = traffic_sample(r->load, now);
    json_t *line = sample_json(&s, getpid());
    sample_merge(&r->total, &s);
    if (r->g->json && !r->o->quiet) talk_json(line);
    if (r->gone)
        json_decref(line);
    else
        r->gone = !cluster_handle_send(&r->target, line);
    if (r->live) {
        show_row(r, &s);
    } else if (!r->g->json && !r->o->quiet) {
        struct bytes b = {0};
        put_sample(&b, &s);
        bytes_u8(&b, '\n');
        talk_print(&b);
    }
}

/* Reports the rest of an interval, unless it is too short for a rate. */
static void take_last_sample(struct traffic_report *r)
{
    int64_t now = traffic_clock_us(r->load);
    if (now - r->total.at_us >= SAMPLE_EVERY_US / 2) {
        take_sample(r, now);
    } else {
        struct sample s = traffic_sample(r->load, now);
        sample_merge(&r->total, &s);
    }
}

/* --- the summary --- */

/* The longest outage of a client or of the ensemble. */
struct traffic_outage {
    int64_t since, lasted_us;
    bool over;
    const char *cause;
};

static json_t *outage_json(int64_t since_us, int64_t lasted_us, bool over)
{
    return lasted_us ? OBJECT(traffic_outage, (since, since_us), (lasted_us, lasted_us), (over, over)) : json_null();
}

/* The fields that the last line of --json adds to a sample. */
struct traffic_summary {
    const char *fact;
    json_t *client_outage, *ensemble_outage;
    int64_t slept_us;
};

static void print_summary_json(const struct traffic_report *r, struct client_outage client, bool client_over,
                               const struct ensemble_outage *e, bool over)
{
    json_t *line = sample_json(&r->total, getpid());
    static const char *const omitted[] = {"sid", "waiting_us", "outage_since", "outage_until"};
    for (size_t i = 0; i < sizeof omitted / sizeof *omitted; i++) json_object_del(line, omitted[i]);
    FIELD_SET(line, traffic_summary, fact, "traffic");
    FIELD_SET(line, traffic_summary, client_outage,
              outage_json(client.since_us, client.until_us - client.since_us, client_over));
    json_t *ensemble = outage_json(e->since_us, e->lasted_us, over);
    if (e->lasted_us) FIELD_SET(ensemble, traffic_outage, cause, outage_cause_name(e->cause));
    FIELD_SET(line, traffic_summary, ensemble_outage, ensemble);
    FIELD_SET(line, traffic_summary, slept_us, traffic_slept_us(r->load));
    talk_json(line);
    json_decref(line);
}

static void put_outage(struct bytes *b, const char *of, int64_t lasted_us, bool over)
{
    bytes_printf(b, "%s ", of);
    if (lasted_us)
        put_duration(b, lasted_us);
    else
        bytes_printf(b, "none");
    if (!over) bytes_printf(b, " so far");
}

static void print_summary(const struct traffic_report *r)
{
    const struct sample *s = &r->total;
    struct ensemble_outage e = r->ensemble;
    struct client_outage client = s->outage, open = traffic_open_outage(r->load, s->at_us);
    bool client_over = open.until_us - open.since_us <= client.until_us - client.since_us;
    if (!client_over) client = open;
    end_outage(&e, s->at_us);
    bool over = !r->ensemble.open_us || e.since_us != r->ensemble.open_us;
    if (r->g->json) {
        print_summary_json(r, client, client_over, &e, over);
        return;
    }
    struct bytes b = {0};
    if (r->live && r->n_counts) bytes_printf(&b, "\n");
    bytes_printf(&b, "%" PRId64 " operations in ", sample_operations(s));
    put_duration(&b, s->at_us - s->since_us);
    put_latency(&b, "; latency: median", latencies_quantile(&s->latencies, 500), 0);
    put_latency(&b, ", 99 %", latencies_quantile(&s->latencies, 990), 0);
    put_latency(&b, ", max", s->latencies.n ? s->latencies.max_us : -1, 0);
    bytes_printf(&b, "\nerrors: %s", s->n_errors ? "" : "none");
    put_errors(&b, s);
    bytes_printf(&b, "\nlongest outage: ");
    put_outage(&b, "of a client", client.until_us - client.since_us, client_over);
    put_outage(&b, ", of the ensemble", e.lasted_us, over);
    if (e.lasted_us) bytes_printf(&b, " (%s)", outage_cause_text(e.cause));
    if (traffic_slept_us(r->load)) {
        bytes_printf(&b, "\nthe machine slept or was paused for ");
        put_duration(&b, traffic_slept_us(r->load));
        bytes_printf(&b, "; this time is not included in the latencies and outages");
    }
    const char *problem;
    size_t unconnected = traffic_unconnected(r->load, &problem);
    if (unconnected)
        bytes_printf(&b, "\nnot connected at the end: %zu of %zu clients%s%s", unconnected, r->o->load.sessions,
                     *problem ? ": " : "", problem);
    bytes_u8(&b, '\n');
    talk_print(&b);
}

/* --- the command --- */

/* Returns false if the command must return *exit. */
static bool take_options(const struct command *self, struct globals *g, int argc, char **argv, int *exit)
{
    struct traffic_options *load = &given.load;
    if (!command_parse(self, g, argc, argv, exit)) return false;
    if (load->lock && (given.reads >= 0 || load->watch)) {
        *exit = command_usage(self, "--lock cannot be combined with --reads or --watch");
        return false;
    }
    load->reads = given.reads < 0 ? 50 : (int)given.reads;
    load->rate = given.rate;
    load->sessions = (size_t)given.sessions;
    load->timeout_ms = (int)given.timeout_ms;
    return true;
}

/* Starts the request that records the samples. Its first line is the state of the cluster. Returns an exit code. */
static int begin(struct traffic_report *r, char **connect)
{
    bool timed_out = false;
    json_t *line = cluster_handle_send(&r->target, OBJECT(traffic_request, (cmd, "traffic")))
                       ? cluster_handle_next(&r->target, -1, &timed_out)
                       : NULL;
    if (!line || FIELD_HAS(line, result_line, end)) return talk_end(line);
    *connect = xstrdup(FIELD(line, status_cluster, connect));
    r->ensemble.open_us = FIELD(line, status_cluster, stopped_us);
    r->ensemble.open_cause = outage_cause_named(FIELD(line, status_cluster, stopped_cause));
    json_decref(line);
    return 0;
}

static void run_load(struct traffic_report *r)
{
    r->began_us = clock_us();
    r->load = traffic_new(&r->o->load);
    size_t n = traffic_fds(r->load);
    struct pollfd *fds = xcalloc(n + 1, sizeof *fds);
    int64_t due = r->began_us + SAMPLE_EVERY_US, until = r->o->for_us ? r->began_us + r->o->for_us : INT64_MAX;
    for (int64_t now = r->began_us; !interrupted() && !r->gone && now < until; now = traffic_clock_us(r->load)) {
        int wait = traffic_polls(r->load, fds);
        int64_t left = (due < until ? due : until) - now;
        int most = left > 0 ? (int)((left + 999) / 1000) : 0;
        fds[n] = (struct pollfd){.fd = r->target.control.fd, .events = POLLIN};
        if (poll(fds, (nfds_t)n + 1, wait < most ? wait : most) < 0) {
            for (size_t i = 0; i <= n; i++) fds[i].revents = 0;
        }
        traffic_iterate(r->load, fds);
        if (fds[n].revents) hear(r);
        now = traffic_clock_us(r->load);
        if (now >= due) take_sample(r, now);
        while (due <= now) due += SAMPLE_EVERY_US;
    }
    take_last_sample(r);
    free(fds);
}

static int run_traffic(const struct command *self, struct globals *g, int argc, char **argv)
{
    struct traffic_report r = {.g = g, .o = &given};
    char *connect = NULL;
    int exit = EXIT_DONE;
    if (!take_options(self, g, argc, argv, &exit)) return exit;
    exit = cluster_handle_open(&r.target, g);
    if (exit) return exit;
    exit = begin(&r, &connect);
    if (!exit) {
        setlocale(LC_ALL, "");
        r.ascii = strcmp(nl_langinfo(CODESET), "UTF-8") != 0;
        r.live = !g->json && !given.quiet && isatty(STDOUT_FILENO);
        given.load.connect = connect;
        given.load.tls = cluster_tls(&r.target.cluster);
        interrupt_note();
        run_load(&r);
        print_summary(&r);
        traffic_free(r.load);
        interrupt_release();
        exit = sample_operations(&r.total) ? EXIT_DONE : EXIT_FAILED;
    }
    free(connect);
    cluster_handle_close(&r.target);
    return exit;
}

const struct command cmd_traffic = {
    .name = "traffic",
    .args = "[--reads PERCENT | --lock] [--rate N] [--sessions N] [--for TIME]",
    .summary = "Run clients and report their throughput, latency and errors.",
    .help = "Each client has a session and an ephemeral znode below /traffic-PID, and sends one request at a time. On "
            "a terminal, one line is printed per second. The summary shows the longest outage of a single client and "
            "the longest outage of the whole ensemble.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster traffic --reads 90 --rate 500\n"
             "  pseudo-cluster traffic --for 10s --json | jq .max_us\n"
             "\n"
             "Exit codes: 0 done, 1 no operation was successful, 2 usage, 3 the cluster is not running, 4 refused.\n",
    .run = run_traffic,
};

char **traffic_command(const char *list, struct globals *g, int *exit)
{
    char *rest = xstrdup(list), **argv = xcalloc(strlen(list) + 4, sizeof *argv);
    int argc = 0;
    argv[argc++] = xstrdup("pseudo-cluster");
    argv[argc++] = xstrdup(cmd_traffic.name);
    argv[argc++] = xstrdup("--quiet");
    for (const char *word; (word = strsep(&rest, ","));)
        if (*word) argv[argc++] = xasprintf("--%s", word);
    command_restart_options();
    return take_options(&cmd_traffic, g, argc - 1, argv + 1, exit) ? argv : NULL;
}
