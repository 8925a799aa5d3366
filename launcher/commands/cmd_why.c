/* Implements `pseudo-cluster why`. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "launcher/cli/recorded.h"
#include "launcher/cluster/control_client.h"
#include "launcher/cluster/members/usage.h"
#include "launcher/cluster/view.h"
#include "launcher/history/incidents/incident_show.h"
#include "launcher/history/incidents/incident_writes.h"
#include "launcher/history/why/why.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/program.h"
#include "launcher/system/text.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/wrap.h"
#include "os/clock.h"

struct why_target {
    int64_t server, session;
    bool leader;
};

static bool is_about_server(const struct why_target *a)
{
    return a->server != NO_SERVER || a->leader;
}

/* Parses the argument: a server or a session. A number is a server if it is small enough. */
static bool parse_asked(const char *text, struct why_target *a)
{
    long id;
    if (strcmp(text, "leader") == 0) return a->leader = true;
    if (parse_number(strncmp(text, "zoo", 3) == 0 ? text + 3 : text, 0, SERVER_ID_MOST, &id)) {
        a->server = id;
        return true;
    }
    return strlen(text) >= 5 && parse_session(text, &a->session);
}

/* Returns the interrupted writes of a session, or those of the last incident that has any. */
static struct incident_writes find_writes(const struct events_log *log, int64_t session)
{
    struct incident_writes w = {.n = 0};
    for (size_t k = log->n_writes; session && k > 0; k--) {
        if (log->writes[k - 1].session != session || log->writes[k - 1].fate == FATE_LOST) continue;
        if (w.n < INCIDENT_WRITES)
            w.named[w.n++] = &log->writes[k - 1];
        else
            w.more++;
    }
    if (session) return w;
    struct incidents in;
    incidents_find(&in, log);
    for (size_t k = in.n; k > 0 && w.n == 0; k--) w = incident_writes(&in.all[k - 1], log);
    incidents_free(&in);
    return w;
}

static void print_write(void *arg, const char *sentence)
{
    struct bytes *b = arg;
    bytes_printf(b, "  ");
    put_wrapped(b, sentence, 2, 4);
}

/* The writes may be those of an incident long before the present state, so the heading says when it was. */
static void put_heading(struct bytes *b, const struct why_scene *s, const struct fate_time *since)
{
    struct bytes clock = {0};
    const struct events_run *last = &s->log->runs[s->log->n_runs - 1], *run = last;
    while (run > s->log->runs && run->id != since->run) run--;
    put_clock(&clock, events_wall_us(run, since->at_us));
    bytes_printf(b, "\ninterrupted writes (");
    if (s->cluster && run == last) {
        put_duration(b, why_age_us(s, since->at_us));
        bytes_printf(b, " ago, ");
    }
    bytes_printf(b, "at %.*s)\n", (int)sizeof "14:30:05.431" - 1, bytes_text(&clock));
    bytes_free(&clock);
}

static void print_writes(struct bytes *b, const struct why_scene *s, int64_t session)
{
    const struct incident_writes w = find_writes(s->log, session);
    if (w.n) put_heading(b, s, &w.named[0]->since);
    incident_writes_say(&w, print_write, b);
    bool printed[CLIENT_CAUSES] = {[CAUSE_NONE] = true};
    for (size_t i = 0; i < w.n; i++) {
        enum client_cause cause = fate_cause(w.named[i]);
        if (!printed[cause]) print_write(b, client_causes[cause].remedy);
        printed[cause] = true;
    }
}

static void print_text(const struct why *w, const struct why_scene *s, const struct why_target *a)
{
    struct bytes b = {0};
    why_put_causes(&b, w, s);
    if (a->session) why_put_history(&b, s, a->session);
    why_put_remedies(&b, w);
    if (!is_about_server(a)) print_writes(&b, s, a->session);
    talk_print(&b);
}

/* The fields that --json adds to the result of why_json(). */
struct why_context {
    const char *about, *stopped_cause;
    json_t *facts, *writes;
};

static void print_json(const struct why *w, const struct why_scene *s, const struct why_target *a)
{
    json_t *all = OBJECT(why_context, (about, a->session ? "session" : is_about_server(a) ? "server" : "ensemble"));
    json_t *answer = why_json(w, s);
    json_object_update(all, answer);
    enum outage_cause cause = s->cluster ? s->cluster->stopped_cause : OUTAGE_NONE;
    FIELD_SET(all, why_context, stopped_cause, NULL_UNLESS(cause != OUTAGE_NONE, outage_cause_name(cause)));
    if (a->session) FIELD_SET(all, why_context, facts, why_history_json(s, a->session));
    const struct incident_writes writes = find_writes(s->log, a->session);
    if (!is_about_server(a)) FIELD_SET(all, why_context, writes, incident_writes_json(&writes));
    talk_json(all);
    json_decref(answer);
    json_decref(all);
}

static int explain(const struct why_target *a, const struct globals *g, const struct why_scene *s)
{
    struct why w = {0};
    int64_t leader = s->cluster ? s->cluster->leader : NO_SERVER;
    bool known = true;
    if (a->session)
        known = why_session(&w, s, a->session);
    else if (a->server != NO_SERVER || (a->leader && leader != NO_SERVER))
        known = why_server(&w, s, a->server != NO_SERVER ? a->server : leader);
    else
        why_ensemble(&w, s);
    if (!known) {
        return talk_fail(EXIT_REFUSED, a->session ? xasprintf("there are no recorded events of session 0x%" PRIx64
                                                              "; list open sessions with `sessions`",
                                                              (uint64_t)a->session)
                                                  : xasprintf("there is no zoo%" PRId64, a->server));
    }
    char *gap = events_gap(s->log);
    if (gap) why_add_once(&w.unknown, gap);
    free(gap);

    if (g->json)
        print_json(&w, s, a);
    else
        print_text(&w, s, a);
    why_free(&w);
    return EXIT_DONE;
}

static int run_why(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    struct why_target a = {.server = NO_SERVER};
    if (argc - optind > 1) return command_usage(self, "too many arguments; give one server or one session");
    if (optind < argc && !parse_asked(argv[optind], &a))
        return command_usage(self, "'%s' is neither a server (2, zoo2, leader) nor a session (0x...)", argv[optind]);
    struct cluster cluster;
    struct events_log log;
    char *why = NULL;
    if (cluster_locate(&cluster, g, &why) != 0) return talk_fail(EXIT_USAGE, why);

    /* A supervisor that cannot be reached may still run its servers. */
    json_t *end = NULL;
    json_t *request = OBJECT(status_request, (cmd, "status"), (survey, true));
    if (cluster_request_if_running(&cluster, request, &end, &why) == EXIT_FAILED) {
        cluster_free(&cluster);
        return talk_fail(EXIT_FAILED, why);
    }
    json_t *status = json_incref(FIELD(end, result_line, cluster));
    json_decref(end);

    struct cluster_handle same;
    exit = recorded_open(g, &same, &log, a.session ? a.session : EVENTS_REFUSALS);
    if (exit == EXIT_FAILED && !status) exit = EXIT_NO_CLUSTER;
    if (exit == EXIT_DONE) {
        char *zkserver = program_beside("zkserver");
        const struct cluster_status running = cluster_status_of(status);
        struct request_counts counts = {0};
        if (a.session && status) request_counts_read_clients(&counts, running.dir);
        struct why_scene scene = {status ? &running : NULL,
                                  &log,
                                  cluster.call,
                                  clock_us(),
                                  zkserver ? zkserver : "zkserver",
                                  cluster_restart_voters(&cluster),
                                  .counts = status ? &counts : NULL};
        exit = log.n_runs ? explain(&a, g, &scene)
                          : talk_fail(EXIT_NO_CLUSTER, xstrdup("there are no recorded events yet"));
        request_counts_free(&counts);
        free(zkserver);
        events_log_free(&log);
        cluster_handle_close(&same);
    }
    json_decref(status);
    cluster_free(&cluster);
    return exit;
}

const struct command cmd_why = {
    .name = "why",
    .args = "[SERVER | SESSION]",
    .summary = "Explain why there is no leader, why a server does not serve, or why a session ended.",
    .help = "Prints the causes and the commands that fix the problem. Also reports whether interrupted writes have "
            "survived. SERVER is an id, a name such as zoo2, or the word `leader`. SESSION is the id of an open or "
            "ended session, in hexadecimal or decimal.\n"
            "\n"
            "Examples\n"
            "  pseudo-cluster why\n"
            "  pseudo-cluster why zoo2\n"
            "  pseudo-cluster why 0x1000ab12cd0000\n"
            "\n"
            "Exit codes: 0 done, 1 failed, 2 usage, 3 no cluster has run here, 4 there is no such server or session.\n",
    .operands = 1,
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("subject", PARAM_SERVER)),
    .run = run_why,
};
