/* Runs the commands for faults: sends the request, prints events while they arrive, and prints the result. */
#include "launcher/cli/fault_command.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/quote.h"
#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/cli/fault_result.h"
#include "launcher/cli/fault_verdict.h"
#include "launcher/cluster/cluster.h"
#include "launcher/cluster/members/client_processes.h"
#include "launcher/cluster/view.h"
#include "launcher/history/events/sentence.h"
#include "launcher/history/events/timeline.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/services.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/sandbox.h"
#include "launcher/system/secrets.h"
#include "launcher/system/text.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/verb.h"
#include "launcher/terminal/width.h"
#include "launcher/terminal/wrap.h"
#include "os/screen.h"

struct show {
    const struct globals *g;
    const char *verb;
    bool is_brief;             /* the events of planned restarts and elections are omitted */
    struct timeline *timeline; /* NULL until the first signal */
};

/* --- targets that refer to a client --- */

/* Appends the ids of the servers to which matching clients are connected. Returns false if there are none. */
static bool put_servers(struct bytes *b, const struct sessions *sessions, struct client_word word)
{
    int64_t session = client_word_session(word, sessions);
    struct client_processes processes = client_processes_find(word, sessions, &(struct request_counts){0});
    const struct server_listing *last = NULL;
    connections_each(c, sessions) {
        bool is_selected = c->session == session || client_processes_contain(&processes, c->pid, c->process);
        if (!is_selected || c->at == last) continue;
        bytes_printf(b, "%s%" PRId64, b->len ? "," : "", c->at->server->id);
        last = c->at;
    }
    client_processes_free(&processes);
    return last != NULL;
}

static bool names_some(const char *target)
{
    bool some = false;
    for (const char *p = target; p; p = strchr(p, ',') ? strchr(p, ',') + 1 : NULL)
        some |= client_word_of(p).by != CLIENT_NONE;
    return some;
}

char *whose_server(const struct cluster *c, const char *target, char **why)
{
    if (!names_some(target)) return xstrdup(target);
    json_t *status = control_status(c);
    const struct cluster_status cluster = cluster_status_of(status);
    struct sessions sessions;
    sessions_read(&sessions, c, &cluster);

    struct bytes b = {0};
    char *copy = xstrdup(target), *rest = copy;
    for (char *word; !*why && (word = strsep(&rest, ","));) {
        const struct client_word client = client_word_of(word);
        if ((*why = client_word_problem(client, c->call))) break;
        if (client.by == CLIENT_NONE)
            bytes_printf(&b, "%s%s", b.len ? "," : "", word);
        else if (!put_servers(&b, &sessions, client) && !(*why = sessions_problem(&sessions)))
            *why = advice_after(xasprintf("no connected client matches %s; list the clients", word),
                                advice_new(c->call, "sessions"));
    }
    free(copy);
    sessions_free(&sessions);
    json_decref(status);

    if (!*why) return bytes_text(&b);
    bytes_free(&b);
    return NULL;
}

/* --- the command --- */

static void print_outcome(const struct show *show, const json_t *end, const struct cluster *c)
{
    struct bytes b = {0};
    if (show->timeline) timeline_print(show->timeline, INT64_MAX, &b);
    if (FIELD_OR(end, result_line, exit, EXIT_FAILED) == EXIT_DONE)
        fault_result_put(&b, show->verb, end, c, show->g->for_ms);
    talk_print(&b);
}

/* Returns the command line without the program's name, "kill leader --power-loss", which the caller frees. Its secrets
 * are masked. negative: an operand that argv does not contain, or NULL. */
static char *line_text(const char *verb, int argc, char **argv, const char *negative)
{
    struct bytes b = {0};
    bytes_printf(&b, "%s", verb);
    for (int i = 1; i < argc + (negative ? 1 : 0); i++) {
        bytes_u8(&b, ' ');
        secrets_put_word(&b, argv[i - 1], i < argc ? argv[i] : negative, put_word);
    }
    return bytes_text(&b);
}

static void note_operand_units(const struct verb *v, char *const *operands, int n)
{
    const struct option_row *rows = verb_operand_rows(v);
    for (int i = 0; i < n && rows[i].name; i++)
        if (option_takes_milliseconds(&rows[i])) talk_milliseconds(operands[i], NULL);
}

json_t *fault_parse(const struct command *self, struct globals *g, int argc, char **argv, int *exit)
{
    const struct verb *v = verb_find(self->name);
    verb_skip_redundant(v, &argc, argv);
    char *negative = verb_take_negative(&argc, argv);
    json_t *request = verb_request(v);
    if (!command_parse_request(self, g, argc, argv, request, exit)) {
        json_decref(request);
        return NULL;
    }
    char *why = verb_take_operands(v, request, (size_t)(argc - optind), argv + optind, negative);
    if (why) {
        json_decref(request);
        *exit = command_usage(self, "%s", why);
        free(why);
        return NULL;
    }
    note_operand_units(v, argv + optind, argc - optind);

    char *line = line_text(v->name, argc, argv, negative);
    FIELD_SET(request, any_request, line, line);
    free(line);
    const char *test = getenv("PSEUDO_CLUSTER_TEST");
    if (test && *test) json_object_set_new(request, FIELD_KEY(any_request, test), word_json(test));
    g->for_ms = FIELD(request, any_request, for_ms);
    if (FIELD(request, clients_request, pid)) FIELD_SET(request, clients_request, pid_space, sandbox_pid_space());
    return request;
}

/* Replaces targets that refer to clients by the ids of their servers, because the supervisor accepts only servers. */
static bool name_servers(const struct cluster *c, json_t *request, char **why)
{
    json_t *target = FIELD_JSON(request, target_request, target), *groups = FIELD(request, partition_request, groups);
    bool signals_service = keeper_order_named(FIELD(request, any_request, cmd)) != KEEPER_ORDERS &&
                           target_has_service(FIELD(request, target_request, target));
    if (signals_service) return true;

    char *named = json_is_string(target) ? whose_server(c, json_string_value(target), why) : NULL;
    if (named) json_string_set(target, named);
    free(named);
    for (size_t i = 0; i < json_array_size(groups) && !*why; i++) {
        json_t *side = json_array_get(groups, i);
        if ((named = whose_server(c, json_string_value(side), why))) json_string_set(side, named);
        free(named);
    }
    return !*why;
}

static bool is_signal(const struct event_line *event)
{
    return *FIELD(event, TRACE_KILLED, signal) && *FIELD(event, TRACE_KILLED, role);
}

static void quiet_time(void *arg)
{
    struct show *show = arg;
    struct bytes text = {0};
    if (show->timeline) timeline_print(show->timeline, INT64_MAX, &text);
    talk_print(&text);
}

/* Prints a line such as "zoo3 (leader, pid 12003) killed with SIGKILL". */
static void print_signal(const struct event_line *event)
{
    const char *role = FIELD(event, TRACE_KILLED, role);
    bool known = strcmp(role, "-") != 0;
    printf("zoo%" PRId64 " (%s%spid %" PRId64 ") %s with %s\n", event->sid, known ? role : "", known ? ", " : "",
           FIELD(event, TRACE_KILLED, pid), trace_name(event->kind), FIELD(event, TRACE_KILLED, signal));
    fflush(stdout);
}

/* Prints the announcement of a fault. It can contain a path of a client, so its line feeds are escaped. */
static void print_fault(const struct event_line *event)
{
    const char *text = FIELD(event, TRACE_FAULT, text);
    struct bytes line = {0}, wrapped = {0};
    line_put(&line, text, strlen(text));
    put_wrapped(&wrapped, bytes_text(&line), 0, 2);
    talk_print(&wrapped);
    bytes_free(&line);
}

static void warn_of_miss(const struct event_line *event)
{
    struct bytes sentence = {0};
    trace_sentence(&sentence, event, false, DETAIL_ALL);
    talk_warning(NULL, "%s", bytes_text(&sentence));
    bytes_free(&sentence);
}

/* Returns true for a warning or a failure that a planned restart of a server does not cause. */
static bool is_unplanned(const struct event_line *event)
{
    switch (event->kind) {
    case TRACE_STOPPED: return FIELD(event, TRACE_STOPPED, outside);
    case TRACE_LOST_LEADER:
    case TRACE_LOST_LEARNER:
    case TRACE_LOST_QUORUM: return false;
    default: return trace_severity(event) == SEVERITY_WARN || trace_severity(event) == SEVERITY_BAD;
    }
}

static void hear(void *arg, const json_t *line)
{
    struct show *show = arg;
    const struct event_line event = event_line_of(line);
    if (event.kind == TRACE_MISSED && strcmp(FIELD(&event, TRACE_MISSED, verb), show->verb) == 0) warn_of_miss(&event);
    if (show->g->json) {
        talk_json(line);
        return;
    }
    if (show->is_brief && event.kind != TRACE_FAULT && !is_unplanned(&event)) return;

    /* These lines are printed at once, so the earlier events must come first. */
    if (is_signal(&event) || event.kind == TRACE_FAULT) quiet_time(show);
    if (is_signal(&event)) print_signal(&event);
    if (event.kind == TRACE_FAULT) print_fault(&event);
    if (!show->timeline) {
        show->timeline = timeline_new(event.at_us);
        timeline_width(show->timeline, width_of_output());
    }
    timeline_add(show->timeline, &event);
}

int fault_request(const struct command *self, const struct globals *g, json_t *request, const struct service_step *step)
{
    struct cluster_handle ensemble;
    int exit = cluster_handle_open(&ensemble, g);
    if (exit) {
        json_decref(request);
        return exit;
    }
    if (json_object_get(request, FIELD_KEY(any_request, line))) client_processes_note_killed(ensemble.cluster.dir);

    char *why = NULL;
    if (!name_servers(&ensemble.cluster, request, &why)) {
        json_decref(request);
        cluster_handle_close(&ensemble);
        return talk_fail(EXIT_REFUSED, why);
    }
    if (!engine_add_home(request, &why)) {
        json_decref(request);
        cluster_handle_close(&ensemble);
        return talk_fail(EXIT_FAILED, why);
    }
    bool is_judged = FIELD(request, heal_request, armed), allows_missed = FIELD(request, heal_request, allow_missed);
    const struct verb *verb = verb_find(self->name);
    struct show show = {.g = g, .verb = self->name, .is_brief = verb && verb->group == VERBS_MEMBERS};
    struct event_listener listener = {hear, g->json ? NULL : quiet_time, &show};
    command_interruptible(self, g, ensemble.cluster.call);
    json_t *end = cluster_handle_request(&ensemble, request, &listener);
    if (is_judged && FIELD_OR(end, result_line, exit, EXIT_FAILED) == EXIT_DONE)
        fault_verdict_add(end, g, allows_missed);

    const json_t *services = FIELD(end, result_line, service_ids);
    if (step && end) step->run(step->arg, &ensemble, services, end);
    json_object_del(end, FIELD_KEY(result_line, service_ids));
    interrupt_release();

    if (g->json && end) talk_json(end);
    if (!g->json && end) print_outcome(&show, end, &ensemble.cluster);
    if (show.timeline) timeline_free(show.timeline);
    cluster_handle_close(&ensemble);
    return talk_end(end);
}
