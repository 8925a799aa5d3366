/* Implements `pseudo-cluster follow`: the command line, and the writes of past incidents. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "control/request_trace.h"
#include "launcher/cli/command.h"
#include "launcher/cli/path_operand.h"
#include "launcher/cli/recorded.h"
#include "launcher/history/incidents/incident_writes.h"
#include "launcher/system/text.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/talk.h"
#include "launcher/tools/follow/recording.h"
#include "wire/proto.h"

static struct recording_plan plan = {.timeout_ms = 60000};
static const char *session_text, *incident_text;

static const struct option_row option_rows[] = {
    OPT_SERVER("through", "SERVER", &plan.through,
               "send the request to this server: an id, leader, follower or observer (default: leader)"),
    OPT_FLAG("s,sequential", &plan.own.sequential, "with the request `create`: append a sequence number to the name"),
    OPT_FLAG("e,ephemeral", &plan.own.ephemeral,
             "with the request `create`: make the znode ephemeral, so that it is deleted when the command exits"),
    {"path", NULL, PARAM_PATH, "PATH", "follow the next request for this znode or for one of its descendants",
     .text = &plan.path},
    OPT_TEXT("session", "ID", &session_text, "follow the next request of this session; `sessions` lists the ids"),
    OPT_FLAG("reads", &plan.reads, "follow the next read or sync instead of a write"),
    OPT_TEXT("kill-at", "STEP", &plan.kill_at,
             "kill the leader when the write reaches STEP: propose, quorum-acked or commit. These are the steps of "
             "`kill --at`"),
    OPT_FLAG("unsent", &plan.unsent,
             "with --kill-at propose: kill the leader before it sends the proposal, so that the write is lost"),
    OPT_FLAG("restart", &plan.restart, "restart the killed leader after the election"),
    OPT_TEXT("incident", "N", &incident_text,
             "show the write that was interrupted by incident N (a fault or a crash, as numbered by `timeline`). Use "
             "`last` for the most recent interrupted write"),
    OPT_MS("timeout", &plan.timeout_ms, "wait at most this time for the request and its result (default: 60s)"),
    {0}};

/* --- the command line --- */

static const struct request_word {
    const char *word;
    int32_t op;
    bool writes;
    int least, most; /* operands after the word */
} request_words[] = {{"create", OP_CREATE, true, 1, 2},    {"set", OP_SET_DATA, true, 2, 2},
                     {"delete", OP_DELETE, true, 1, 1},    {"get", OP_GET_DATA, false, 1, 1},
                     {"ls", OP_GET_CHILDREN, false, 1, 1}, {"stat", OP_EXISTS, false, 1, 1},
                     {"sync", OP_SYNC, false, 1, 1},       {0}};

/* Sets plan.own from the operands. Returns 0, or the exit code after a message. */
static int parse_request(const struct command *self, int n, char **words)
{
    const struct request_word *r = request_words;
    while (r->word && strcmp(r->word, words[0]) != 0) r++;
    if (!r->word)
        return command_usage(self, "REQUEST is create, set, delete, get, ls, stat or sync, not '%s'", words[0]);
    if (n - 1 < r->least || n - 1 > r->most)
        return command_usage(self, "%s takes PATH%s", r->word, r->least == 2 ? " DATA" : r->most == 2 ? " [DATA]" : "");
    if (!operand_is_path(self, words[1])) return EXIT_USAGE;
    if (plan.path || session_text || plan.reads || incident_text)
        return command_usage(self, "--path, --session, --reads and --incident cannot be combined with a REQUEST");
    if (plan.kill_at && !r->writes) return command_usage(self, "--kill-at needs a write, not %s", r->word);
    plan.own.op = r->op;
    plan.own.path = words[1];
    plan.own.data = n > 2 ? words[2] : NULL;
    return EXIT_DONE;
}

/* Returns 0, or the exit code after a message. */
static int check_plan(const struct command *self)
{
    enum crash_point step = plan.kill_at ? crash_point_named(slice_str(plan.kill_at)) : CRASH_PROPOSE;
    char *end = NULL;
    errno = 0;
    if (session_text) plan.session = (int64_t)strtoull(session_text, &end, 0);
    if (session_text && (errno || *end || !plan.session))
        return command_usage(self, "--session takes an id such as 0x100000f3a5d0000, not '%s'", session_text);
    if (step < CRASH_PROPOSE || step > CRASH_COMMIT)
        return command_usage(self, "--kill-at is propose, quorum-acked or commit, not '%s'", plan.kill_at);
    if (plan.restart && !plan.kill_at) return command_usage(self, "--restart needs --kill-at");
    if (plan.unsent && !(plan.kill_at && step == CRASH_PROPOSE))
        return command_usage(self, "--unsent needs --kill-at propose");
    if (plan.through && !plan.own.op) return command_usage(self, "--through needs a REQUEST");
    if ((plan.own.sequential || plan.own.ephemeral) && plan.own.op != OP_CREATE)
        return command_usage(self, "-s and -e are options of create");
    if (plan.kill_at && plan.reads) return command_usage(self, "--kill-at cannot be combined with --reads");
    if (incident_text && (plan.kill_at || plan.reads))
        return command_usage(self, "--incident cannot be combined with --kill-at or --reads");
    return EXIT_DONE;
}

/* --- a write of an incident --- */

static bool fate_matches(const struct write_fate *f)
{
    if (plan.session && f->session != plan.session) return false;
    return !plan.path || path_is_in_subtree(slice_str(f->path), slice_str(plan.path));
}

/* Returns the first matching write of an incident, or NULL. */
static const struct write_fate *write_of_incident(const struct incident *i, const struct events_log *log)
{
    struct incident_writes writes = incident_writes(i, log);
    for (size_t k = 0; k < writes.n; k++)
        if (fate_matches(writes.named[k])) return writes.named[k];
    return NULL;
}

/* Returns the beginning of the incident that has interrupted a write. A later one may have decided its fate. */
static int64_t interruption_us(const struct incidents *in, const struct write_fate *f)
{
    int64_t at_us = f->since.at_us;
    for (size_t i = 0; i < in->n; i++)
        if (in->all[i].run->id == f->since.run && in->all[i].at_us <= f->since.at_us) at_us = in->all[i].at_us;
    return at_us;
}

static int read_incident(struct way *w, const struct command *self, const struct globals *g)
{
    struct cluster_handle ensemble;
    struct events_log log;
    struct incidents in;
    const struct write_fate *f = NULL;
    long number = 0;
    if (strcmp(incident_text, "last") != 0 && !parse_number(incident_text, 1, INT32_MAX, &number))
        return command_usage(self, "--incident takes a number or `last`, not '%s'", incident_text);
    int exit = recorded_open(g, &ensemble, &log, 0);
    if (exit) return exit;
    incidents_find(&in, &log);
    for (size_t i = in.n; i > 0 && !f; i--)
        if (!number || in.all[i - 1].number == number) f = write_of_incident(&in.all[i - 1], &log);
    if (f)
        way_of_fate(w, &log, f, interruption_us(&in, f));
    else
        exit = talk_fail(EXIT_REFUSED,
                         advice_after(xasprintf("no %swrite was interrupted by %s%s; list the incidents",
                                                plan.path || plan.session ? "such " : "",
                                                number ? "incident " : "an incident", number ? incident_text : ""),
                                      advice_new(ensemble.cluster.call, "timeline")));
    incidents_free(&in);
    events_log_free(&log);
    cluster_handle_close(&ensemble);
    return exit;
}

/* --- the command --- */

static void print_way(const struct way *w, bool json)
{
    struct bytes text = {0};
    json_t *way = way_json(w);
    if (json)
        talk_json(way);
    else
        way_put_text(&text, way);
    talk_print(&text);
    bytes_free(&text);
    json_decref(way);
}

static int run_follow(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    if (optind < argc) exit = parse_request(self, argc - optind, argv + optind);
    if (exit || (exit = check_plan(self))) return exit;
    struct way *w = xcalloc(1, sizeof *w);
    exit = incident_text ? read_incident(w, self, g) : recording_run(w, g, &plan);
    if (w->kind != WAY_NONE && (exit == EXIT_DONE || exit == EXIT_TIMEOUT)) print_way(w, g->json);
    way_free(w);
    free(w);
    return exit;
}

const struct command cmd_follow = {
    .name = "follow",
    .args = "[OPTION]... [REQUEST]",
    .summary = "Show each step of one write or read, with its timing.",
    .help = "REQUEST is `create PATH [DATA]`, `set PATH DATA`, or delete, get, ls, stat or sync with a PATH. Without "
            "REQUEST, the command follows the next write of any client. If the client does not wait for a step, the "
            "step's time is shown in parentheses. Members that do not run zkserver report no steps.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster follow create /paid 100\n"
             "  pseudo-cluster follow --kill-at quorum-acked set /paid 200\n"
             "  pseudo-cluster follow --path /orders     # the next write of your service\n"
             "\n"
             "--json prints one object; docs/tools/follow.md lists its fields.\n"
             "\n"
             "Exit codes: 0 the steps are shown, even if the request has failed, 1 failed, 2 usage, 3 the cluster is "
             "not running, 4 there is no such server or write, 5 timeout.\n",
    .operands = 3,
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("request", PARAM_TEXT, .repeats = true)),
    .run = run_follow,
};
