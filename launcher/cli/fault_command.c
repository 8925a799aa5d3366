/* Runs the commands for faults: sends the request, prints events while they arrive, and prints the result. */
#include "launcher/cli/fault_command.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/quote.h"
#include "base/text/typed.h"
#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/cli/fault_verdict.h"
#include "launcher/cluster/cluster.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/cluster/members/sessions.h"
#include "launcher/cluster/status_fields.h"
#include "launcher/cluster/view.h"
#include "launcher/cluster/votes.h"
#include "launcher/history/events/sentence.h"
#include "launcher/history/events/timeline.h"
#include "launcher/history/why/return.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/sandbox.h"
#include "launcher/system/text.h"
#include "launcher/terminal/fields.h"
#include "launcher/terminal/outcome.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/verb.h"
#include "launcher/terminal/wrap.h"

struct show {
    const struct globals *g;
    const char *verb;
    struct timeline *timeline; /* NULL until the first signal */
};

/* --- targets that refer to a client --- */

/* Appends the ids of the servers to which matching clients are connected. Returns false if there are none. */
static bool put_servers(struct bytes *b, const struct sessions *sessions, struct client_word word)
{
    int64_t session = client_word_session(word, sessions);
    const struct server_listing *last = NULL;
    connections_each(c, sessions) {
        bool is_selected = c->session == session || client_word_names(word, c->pid, c->process);
        if (!is_selected || c->at == last) continue;
        bytes_printf(b, "%s%" PRId64, b->len ? "," : "", c->at->server->id);
        last = c->at;
    }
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
        if (client.by == CLIENT_NONE)
            bytes_printf(&b, "%s%s", b.len ? "," : "", word);
        else if (!put_servers(&b, &sessions, client) && !(*why = sessions_problem(&sessions)))
            *why = xasprintf("no connected client matches %s; list the clients: %s sessions", word, c->call);
    }
    free(copy);
    sessions_free(&sessions);
    json_decref(status);

    if (!*why) return bytes_text(&b);
    bytes_free(&b);
    return NULL;
}

/* --- result --- */

/* Appends the state of the targets: "zoo1 is follower, zoo2 is leader". */
static void put_targets(struct bytes *b, const json_t *end, const char *fixed)
{
    const json_t *servers = FIELD(end, result_line, servers);
    const char *comma = "";
    for (size_t i = 0; i < json_array_size(servers); i++) {
        const json_t *v = json_array_get(servers, i);
        if (!numbers_contain(FIELD(end, result_line, targets), FIELD(v, status_server, id))) continue;
        bytes_printf(b, "%szoo%" PRId64 " is %s", comma, FIELD(v, status_server, id),
                     fixed ? fixed : FIELD(v, status_server, role));
        comma = ", ";
    }
}

static void put_too_few(struct bytes *b, const json_t *end)
{
    const struct votes votes = votes_of(end);
    bytes_printf(b, "no quorum: ");
    votes_put_shortage(b, &votes);
    bytes_printf(b, ". Writes are unavailable");
}

static void put_help(struct bytes *b, const struct cluster *c, char *verb)
{
    if (verb) bytes_printf(b, "to fix: %s %s\n", c->call, verb);
    free(verb);
}

/* Appends the commands that restore the quorum. */
static void put_remedy(struct bytes *b, const json_t *end, const struct cluster *c)
{
    const struct votes votes = votes_of(end);
    if (!votes_too_few_run(&votes)) {
        put_help(b, c, xstrdup("heal"));
        return;
    }
    json_t *status = control_status(c);
    const struct cluster_status cluster = cluster_status_of(status);
    if (json_array_size(cluster.broken) > 0 && heal_returns_all(&cluster)) {
        put_help(b, c, xstrdup("heal --all"));
    } else {
        struct return_verbs back = return_of_quorum(&cluster);
        put_help(b, c, back.resume);
        put_help(b, c, back.restart);
    }
    json_decref(status);
}

static void put_no_quorum(struct bytes *b, const json_t *end, const struct cluster *c)
{
    if (FIELD(end, result_line, voters) == 1) {
        bytes_printf(b, "the only server is not running\n");
    } else {
        put_too_few(b, end);
        bytes_printf(b, " and there is no leader\n");
    }
    put_remedy(b, end, c);
}

static void put_went_on(struct bytes *b, const json_t *end, const char *tense)
{
    int64_t leader = FIELD_OR(end, result_line, leader, -1);
    if (leader < 0) return;
    bytes_printf(b, "writes %s: leader zoo%" PRId64 " has a quorum (", tense, leader);
    const struct votes votes = votes_of(end);
    votes_put(b, &votes, votes.running);
    bytes_printf(b, ", %" PRId64 " needed)\n", votes.needed);
}

static void put_unavailable(struct bytes *b, const json_t *end)
{
    int64_t us = FIELD_OR(end, result_line, unavailable_us, -1);
    if (us < 0) return;
    put_unavailable_for(b, us);
    bytes_printf(b, "\n");
}

/* The other servers may not have detected the fault yet. */
static void put_paused(struct bytes *b, const json_t *end, const struct cluster *c)
{
    enum op_outcome outcome = op_outcome_in(end);
    int64_t leader = FIELD_OR(end, result_line, leader, -1);
    if (outcome == OUTCOME_UNTOUCHED) put_went_on(b, end, "continue");
    if (outcome == OUTCOME_PENDING) {
        bytes_printf(b, "the other servers detect the loss of the leader within syncLimit (");
        put_duration(b, FIELD(end, result_line, notice_ms) * 1000);
        bytes_printf(b, ") and then start an election\nto wait for the new leader: %s wait leader\n", c->call);
    }
    if (outcome != OUTCOME_NO_QUORUM) return;
    if (leader < 0) {
        put_no_quorum(b, end, c);
        return;
    }
    put_too_few(b, end);
    bytes_printf(b, ". Leader zoo%" PRId64 " steps down within syncLimit (", leader);
    put_duration(b, FIELD(end, result_line, notice_ms) * 1000);
    bytes_printf(b, ")\n");
    put_remedy(b, end, c);
}

static void put_writes(struct bytes *b, const json_t *end, const struct cluster *c)
{
    enum op_outcome outcome = op_outcome_in(end);
    if (outcome == OUTCOME_NO_QUORUM) put_no_quorum(b, end, c);
    if (outcome == OUTCOME_UNTOUCHED) put_went_on(b, end, "were not interrupted");
}

static void put_again(struct bytes *b, const json_t *end, const struct cluster *c)
{
    bool no_quorum = op_outcome_in(end) == OUTCOME_NO_QUORUM;
    put_targets(b, end, no_quorum ? "up" : NULL);
    bytes_printf(b, "%s after ", no_quorum ? "" : " again");
    put_duration(b, FIELD(end, result_line, took_us));
    bytes_printf(b, "\n");
    if (no_quorum) put_no_quorum(b, end, c);
}

static void put_result(struct bytes *b, enum fault_result shows, const json_t *end, const struct cluster *c)
{
    switch (shows) {
    case SHOWS_NOTE: break;
    case SHOWS_WRITES: put_writes(b, end, c); break;
    case SHOWS_DETECTION: put_paused(b, end, c); break;
    case SHOWS_ROLES: put_again(b, end, c); break;
    }
}

static void put_lasts(struct bytes *b, const struct globals *g)
{
    if (!g->for_ms) return;
    bytes_printf(b, "the fault will be reverted after ");
    put_duration(b, g->for_ms * US_PER_MS);
    bytes_printf(b, "\n");
}

/* Appends the lines of a text, wrapped for a terminal. A line with a command stays whole, so that it can be copied. */
static void put_lines(struct bytes *b, char *text, const struct cluster *c)
{
    for (const char *line; (line = strsep(&text, "\n"));) {
        if (strstr(line, c->call))
            bytes_printf(b, "%s\n", line);
        else
            put_wrapped(b, line, 0, 2);
    }
}

static void print_outcome(const struct show *show, const json_t *end, const struct cluster *c)
{
    struct bytes b = {0};
    if (show->timeline) timeline_print(show->timeline, INT64_MAX, &b);
    if (FIELD_OR(end, result_line, exit, EXIT_FAILED) == EXIT_DONE) {
        const char *note = FIELD(end, result_line, note);
        const struct fault *f = fault_find(show->verb);
        struct bytes result = {0};
        if (*note)
            bytes_printf(&result, "%s", note);
        else if (f)
            put_result(&result, f->shows, end, c);
        put_lines(&b, bytes_text(&result), c);
        bytes_free(&result);
        put_unavailable(&b, end);
        put_lasts(&b, show->g);
    }
    talk_print(&b);
}

/* --- the command --- */

/* Returns the command line without the program's name, "kill leader --power-loss", which the caller frees. negative: an
 * operand that argv does not contain, or NULL. */
static char *line_text(const char *verb, int argc, char **argv, const char *negative)
{
    struct bytes b = {0};
    bytes_printf(&b, "%s", verb);
    for (int i = 1; i < argc + (negative ? 1 : 0); i++) {
        bytes_u8(&b, ' ');
        put_word(&b, i < argc ? argv[i] : negative);
    }
    return bytes_text(&b);
}

int fault_run(const struct command *self, struct globals *g, int argc, char **argv)
{
    const struct verb *v = verb_find(self->name);
    char *negative = verb_take_negative(&argc, argv);
    json_t *request = verb_request(v);
    int exit = EXIT_DONE;
    if (!command_parse_request(self, g, argc, argv, request, &exit)) {
        json_decref(request);
        return exit;
    }
    char *why = verb_take_operands(v, request, (size_t)(argc - optind), argv + optind, negative);
    if (why) {
        json_decref(request);
        exit = command_usage(self, "%s", why);
        free(why);
        return exit;
    }
    char *line = line_text(v->name, argc, argv, negative);
    FIELD_SET(request, any_request, line, line);
    free(line);
    g->for_ms = FIELD(request, any_request, for_ms);
    if (FIELD(request, clients_request, pid)) FIELD_SET(request, clients_request, pid_space, sandbox_pid_space());
    return fault_request(self, g, request);
}

/* Replaces targets that refer to clients by the ids of their servers, because the supervisor accepts only servers. */
static bool name_servers(const struct cluster *c, json_t *request, char **why)
{
    json_t *target = FIELD_JSON(request, target_request, target), *groups = FIELD(request, partition_request, groups);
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
    fprintf(stderr, "pseudo-cluster: warning: %s\n", bytes_text(&sentence));
    bytes_free(&sentence);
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
    /* These lines are printed at once, so the earlier events must come first. */
    if (is_signal(&event) || event.kind == TRACE_FAULT) quiet_time(show);
    if (is_signal(&event)) print_signal(&event);
    if (event.kind == TRACE_FAULT) print_fault(&event);
    if (!show->timeline) show->timeline = timeline_new(event.at_us);
    timeline_add(show->timeline, &event);
}

int fault_request(const struct command *self, const struct globals *g, json_t *request)
{
    struct cluster_handle ensemble;
    int exit = cluster_handle_open(&ensemble, g);
    if (exit) {
        json_decref(request);
        return exit;
    }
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
    struct show show = {.g = g, .verb = self->name};
    struct event_listener listener = {hear, g->json ? NULL : quiet_time, &show};
    command_interruptible(self, g, ensemble.cluster.call);
    json_t *end = cluster_handle_request(&ensemble, request, &listener);
    interrupt_release();
    if (is_judged && FIELD_OR(end, result_line, exit, EXIT_FAILED) == EXIT_DONE)
        fault_verdict_add(end, g, allows_missed);
    if (g->json && end) talk_json(end);
    if (!g->json && end) print_outcome(&show, end, &ensemble.cluster);
    if (show.timeline) timeline_free(show.timeline);
    cluster_handle_close(&ensemble);
    return talk_end(end);
}
