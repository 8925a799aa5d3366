/* Implements `pseudo-cluster sessions`. */
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "control/request_trace.h"
#include "launcher/cli/command.h"
#include "launcher/cli/table.h"
#include "launcher/cluster/members/client_processes.h"
#include "launcher/cluster/members/sessions.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/text.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/clients/earlier_sessions.h"
#include "launcher/testing/scenario/assertion.h"
#include "launcher/znodes/history_mark.h"
#include "launcher/znodes/znode_text.h"
#include "os/clock.h"

static const char *mark, *unmark;
static bool needs_all, lists_disconnected;

/* The service of each session, while the answers are printed. */
static struct map service_names;

static const char *service_of(int64_t session)
{
    return map_get(&service_names, (uint64_t)session);
}

/* --- the figures of a connection --- */

enum { UNKNOWN = -1 };

/* The items borrow from the lists of all sessions. */
struct figures {
    int64_t n_watches, n_ephemerals, n_requests; /* or UNKNOWN */
    struct usage_list watches, ephemerals, requests;
};

/* Returns the items of a connection's session that its server has listed. */
static struct usage_list listed_for(const struct usage_list *all, const struct connection *c)
{
    struct usage_list of_session = usage_list_of(all, c->session), own = {0};
    for (size_t i = 0; i < of_session.n; i++)
        if (of_session.items[i].server == c->at->server->id && own.n++ == 0) own.items = &of_session.items[i];
    return own;
}

static struct figures figures_of(const struct connection *c, const struct sessions *s,
                                 const struct request_counts *counts)
{
    struct figures f = {.watches = listed_for(&s->watches, c),
                        .ephemerals = listed_for(&s->ephemerals, c),
                        .requests = usage_list_of(&counts->requests, c->session)};
    f.n_watches = c->at->state == LISTING_COMPLETE && !c->is_restoring ? (int64_t)f.watches.n : UNKNOWN;
    f.n_ephemerals = c->at->has_ephemerals ? (int64_t)f.ephemerals.n : UNKNOWN;
    usage_each(item, &f.requests) f.n_requests += item->number;
    if (c->at->state != LISTING_COMPLETE || !connection_is_counted(c, counts)) f.n_requests = UNKNOWN;
    return f;
}

/* --- JSON --- */

static json_t *number_json(int64_t n)
{
    return n == UNKNOWN ? json_null() : json_integer(n);
}

static json_t *paths_json(const struct usage_list *l, int type)
{
    json_t *paths = json_array();
    usage_each(item, l)
        if (item->type == type) json_array_append_new(paths, word_json((const char *)item->text.p));
    return paths;
}

static json_t *watched_json(const struct connection *c, const struct figures *f)
{
    json_t *watched = json_object();
    for (enum watch_kind kind = 0; kind < WATCH_KINDS; kind++) {
        bool is_known = kind == WATCH_KIND_DATA ? c->at->has_data_watches && !c->is_restoring : f->n_watches != UNKNOWN;
        json_object_set_new(watched, watch_kind_name(kind),
                            is_known ? paths_json(&f->watches, (int)kind) : json_null());
    }
    return watched;
}

static json_t *by_type_json(const struct figures *f)
{
    if (f->n_requests == UNKNOWN) return json_null();
    json_t *types = json_object();
    usage_each(item, &f->requests) {
        const char *type = request_op_word(item->type);
        json_object_set_new(types, type, json_integer(json_integer_value(json_object_get(types, type)) + item->number));
    }
    return types;
}

/* Returns the names of the fields whose values are unknown or incomplete. */
static json_t *unknown_json(const struct figures *f)
{
    const struct {
        const char *name;
        int64_t number;
    } fields[] = {{"watches", f->n_watches}, {"watched", f->n_watches},   {"ephemerals", f->n_ephemerals},
                  {"owns", f->n_ephemerals}, {"requests", f->n_requests}, {"requests_by_type", f->n_requests}};
    json_t *names = json_array();
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        if (fields[i].number == UNKNOWN) json_array_append_new(names, json_string(fields[i].name));
    return names;
}

/* A session in the output of --json. */
struct session_object {
    struct hex session;
    int64_t server;
    const char *from;
    json_t *pid;
    const char *process, *service;
    int64_t timeout_ms;
    json_t *watches, *ephemerals, *owns, *watched, *requests, *requests_by_type;
    json_t *unknown;
};

static void print_json(const struct connection *c, const struct figures *f)
{
    json_t *line = OBJECT(session_object, (session, c->session), (server, c->at->server->id), (from, c->from),
                          (pid, number_json(c->pid ? c->pid : UNKNOWN)), (process, NULL_UNLESS(c->pid, c->process)),
                          (timeout_ms, c->timeout_ms), (watches, number_json(f->n_watches)),
                          (ephemerals, number_json(f->n_ephemerals)), (owns, paths_json(&f->ephemerals, 0)),
                          (watched, watched_json(c, f)), (requests, number_json(f->n_requests)),
                          (requests_by_type, by_type_json(f)));
    FIELD_SET(line, session_object, unknown, unknown_json(f));
    if (service_of(c->session)) FIELD_SET(line, session_object, service, service_of(c->session));
    talk_json(line);
    json_decref(line);
}

/* --- the table --- */

static char *number_cell(int64_t n)
{
    return n == UNKNOWN ? xstrdup("-") : xasprintf("%" PRId64, n);
}

/* A process chooses its own name, and an attached server can report any address. */
static char *text_cell(const char *text)
{
    struct bytes b = {0};
    line_put(&b, text, strlen(text));
    return bytes_text(&b);
}

/* The column SERVICE is the last one, so that it moves no other. It exists only if a session has a service. */
static struct text_table begin_table(const char *headings)
{
    char *all = xasprintf("%s%s", headings, service_names.count > 0 ? " SERVICE" : "");
    const struct text_table table = text_table_begin(all);
    free(all);
    return table;
}

static void add_service_cell(struct text_table *t, int64_t session)
{
    if (service_names.count > 0) text_table_add(t, xstrdup(service_of(session) ? service_of(session) : "-"));
}

static void put_table(struct bytes *b, const struct sessions *s, const struct request_counts *counts)
{
    struct text_table t = begin_table("SESSION SERVER FROM PID PROCESS TIMEOUT EPHEMERALS WATCHES REQUESTS");
    connections_each(c, s) {
        const struct figures f = figures_of(c, s, counts);
        struct bytes timeout = {0};
        put_duration(&timeout, c->timeout_ms * US_PER_MS);
        text_table_add(&t, xasprintf("0x%" PRIx64, (uint64_t)c->session));
        text_table_add(&t, xasprintf("zoo%" PRId64, c->at->server->id));
        text_table_add(&t, text_cell(c->from));
        text_table_add(&t, number_cell(c->pid ? c->pid : UNKNOWN));
        text_table_add(&t, text_cell(*c->process ? c->process : "-"));
        text_table_add(&t, bytes_text(&timeout));
        text_table_add(&t, number_cell(f.n_ephemerals));
        text_table_add(&t, number_cell(f.n_watches));
        text_table_add(&t, number_cell(f.n_requests));
        add_service_cell(&t, c->session);
    }

    text_table_end(&t, b);
}

/* --- sessions without a connection --- */

/* Returns the first known process of a session, or NULL. */
static const struct usage_item *process_of(const struct request_counts *counts, int64_t session)
{
    usage_each(process, &counts->processes)
        if (process->session == session && process->number > 0) return process;
    return NULL;
}

/* Returns the number of clients' sessions without a connection. With --exact, a client that cannot reconnect because
 * its process has exited is left out. */
static size_t count_disconnected(const struct sessions *s, const struct request_counts *counts)
{
    size_t n = 0;
    usage_each(item, &s->disconnected) {
        bool is_own = usage_list_of(&counts->own, item->session).n > 0;
        if (!is_own && !(needs_all && request_counts_has_exited(counts, process_of(counts, item->session)))) n++;
    }
    return n;
}

/* A session in the output of --disconnected --json. */
struct disconnected_object {
    struct hex session;
    json_t *pid;
    const char *process, *service;
    int64_t ephemerals;
    json_t *owns;
};

static void print_disconnected(const struct globals *g, const struct sessions *s, const struct request_counts *counts)
{
    struct text_table t = begin_table("SESSION PID PROCESS EPHEMERALS");
    usage_each(item, &s->disconnected) {
        if (usage_list_of(&counts->own, item->session).n > 0) continue;
        const struct connection at_leader = {.session = item->session, .at = sessions_of_leader(s)};
        const struct usage_list owned = listed_for(&s->ephemerals, &at_leader);
        const struct usage_item *process = process_of(counts, item->session);
        int64_t pid = process ? process->number : UNKNOWN;
        const char *name = process ? (const char *)process->text.p : "-";

        if (!g->json) {
            text_table_add(&t, xasprintf("0x%" PRIx64, (uint64_t)item->session));
            text_table_add(&t, number_cell(pid));
            text_table_add(&t, text_cell(name));
            text_table_add(&t, number_cell((int64_t)owned.n));
            add_service_cell(&t, item->session);
            continue;
        }

        json_t *line = OBJECT(disconnected_object, (session, item->session), (pid, number_json(pid)),
                              (process, NULL_UNLESS(process, name)), (ephemerals, (int64_t)owned.n),
                              (owns, paths_json(&owned, 0)));
        if (service_of(item->session)) FIELD_SET(line, disconnected_object, service, service_of(item->session));
        talk_json(line);
        json_decref(line);
    }

    struct bytes b = {0};
    if (!text_table_end(&t, &b) && !g->json) bytes_printf(&b, "each session has a connection\n");
    talk_print(&b);
}

/* --- the command --- */

/* Returns the reason why the list may lack a client, which the caller frees; NULL if there is none. */
static char *omission_text(const struct sessions *s)
{
    struct bytes b = {0};
    for (const struct server_listing *l = s->listings; l < s->listings + s->n_listings; l++)
        if (l->state == LISTING_PAUSED)
            bytes_printf(&b, "%sthe clients of %s are unknown (%s)", b.len ? "; " : "", l->server->name,
                         l->server->state_text);
    if (b.len > 0) return bytes_text(&b);

    return s->leader != NO_SERVER ? NULL : xstrdup("the list may omit live sessions, because there is no leader");
}

/* A server without a role answers, although it has no clients. */
static bool has_answer(const struct sessions *s)
{
    for (const struct server_listing *l = s->listings; l < s->listings + s->n_listings; l++) {
        bool lacks_role = l->state == LISTING_EMPTY && l->server->state >= SERVER_PROCESS_STATES;
        if (lacks_role || l->state == LISTING_WORDS || l->state == LISTING_COMPLETE) return true;
    }
    return false;
}

/* The answers of all servers at one time. It must not be moved. */
struct answers {
    json_t *end;
    struct cluster_status status;
    struct sessions sessions;
    struct request_counts counts;
    char *problem, *omission; /* an error and a warning, or NULL */
    size_t n_disconnected;
};

static void answers_read(struct answers *a, struct cluster_handle *ensemble)
{
    a->end = cluster_handle_status(ensemble);
    a->status = cluster_status_in(a->end);
    sessions_read(&a->sessions, &ensemble->cluster, &a->status);
    request_counts_read(&a->counts, ensemble->cluster.dir);
    if (needs_all && !lists_disconnected) earlier_sessions_remove(&a->sessions, &a->counts, ensemble);

    a->problem = sessions_problem(&a->sessions);
    if (!a->problem && !has_answer(&a->sessions))
        a->problem = advice_after(xstrdup("the sessions are unknown, because no server answers; see the servers"),
                                  advice_new(ensemble->cluster.call, "status"));
    a->omission = a->problem ? NULL : omission_text(&a->sessions);
    if (lists_disconnected && !a->problem && !a->omission && !sessions_of_leader(&a->sessions))
        a->problem = xstrdup("the leader did not list its sessions; Apache ZooKeeper needs `dump` in "
                             "4lw.commands.whitelist");
    a->n_disconnected = count_disconnected(&a->sessions, &a->counts);
}

static void answers_free(struct answers *a)
{
    free(a->problem);
    free(a->omission);
    request_counts_free(&a->counts);
    sessions_free(&a->sessions);
    json_decref(a->end);
}

static bool are_complete(const struct answers *a)
{
    if (a->problem || a->omission) return false;
    if (lists_disconnected) return true;

    connections_each(c, &a->sessions)
        if (c->is_restoring) return false;
    return a->n_disconnected == 0;
}

/* Asks the servers again while a session or its watches may be missing, for as long as `assert` does. */
static void await_complete(struct answers *a, struct cluster_handle *ensemble)
{
    int64_t until_us = clock_us() + (int64_t)KNOWN_WITHIN_MS * US_PER_MS;
    progress_begin("waiting for the list of all sessions");
    while (!are_complete(a) && clock_us() < until_us) {
        answers_free(a);
        poll(NULL, 0, RECHECK_PAUSE_MS);
        answers_read(a, ensemble);
    }
    progress_end();
}

static void print_answers(const struct globals *g, const struct answers *a)
{
    struct bytes b = {0};
    if (a->omission) talk_warning("sessions", "%s", a->omission);
    if (!a->omission && a->n_disconnected > 0)
        talk_warning("sessions", "the list omits %zu live %s without a connection; "
                      "--disconnected lists such sessions",
                      a->n_disconnected, a->n_disconnected == 1 ? "session" : "sessions");

    if (g->json) {
        connections_each(c, &a->sessions) {
            const struct figures f = figures_of(c, &a->sessions, &a->counts);
            print_json(c, &f);
        }
    } else if (a->sessions.n > 0) {
        put_table(&b, &a->sessions, &a->counts);
    } else if (are_complete(a)) {
        bytes_printf(&b, "no client is connected\n");
    }
    talk_print(&b);
}

static int list_sessions(const struct globals *g, struct cluster_handle *ensemble)
{
    struct answers a;
    answers_read(&a, ensemble);
    if (needs_all || lists_disconnected) await_complete(&a, ensemble);
    service_sessions_find(&service_names, &a.sessions, &a.counts);

    char *why = a.problem ? xstrdup(a.problem) : NULL;
    if (lists_disconnected && a.omission)
        why = xstrdup(a.omission);
    else if (lists_disconnected && !why)
        print_disconnected(g, &a.sessions, &a.counts);
    else if (needs_all && a.omission)
        why = xasprintf("%s. To list only the known sessions, omit --exact; in a fixture, call verb(\"sessions\")",
                        a.omission);
    else if (!lists_disconnected)
        print_answers(g, &a);
    map_free(&service_names);
    answers_free(&a);
    return why ? talk_fail(EXIT_FAILED, why) : EXIT_DONE;
}

static int change_marks(struct cluster *cluster)
{
    char *why = NULL;
    int result = unmark ? request_mark_delete(cluster->dir, unmark, &why) : 0;
    if (unmark && result == 0) result = history_mark_delete(cluster->dir, unmark, &why);
    if (mark && result == 0) result = request_mark_set(cluster->dir, mark, &why);
    if (mark && result == 0) result = history_mark_set(cluster, mark, &why);
    return result == 0 ? EXIT_DONE : talk_fail(EXIT_FAILED, why);
}

static int run_sessions(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    char *why = mark ? request_mark_check(mark) : NULL;
    if (unmark && !why) why = request_mark_check(unmark);
    if (why) {
        exit = command_usage(self, "%s", why);
        free(why);
        return exit;
    }

    struct cluster_handle ensemble;
    exit = cluster_handle_open(&ensemble, g);
    if (exit) return exit;
    exit = mark || unmark ? change_marks(&ensemble.cluster) : list_sessions(g, &ensemble);
    cluster_handle_close(&ensemble);
    return exit;
}

static const struct option_row option_rows[] = {
    OPT_FLAG("exact", &needs_all,
             "wait up to 5s for clients that reconnect, and fail if the clients of a server stay unknown"),
    OPT_FLAG("disconnected", &lists_disconnected,
             "list the live sessions without a connection instead, such as that of a killed client. Their ephemeral "
             "znodes remain until they expire"),
    OPT_TEXT("mark", "NAME", &mark, "print nothing, and set a mark. A condition with since:NAME begins there"),
    OPT_TEXT("unmark", "NAME", &unmark, "print nothing, and delete this mark"),
    {0}};

const struct command cmd_sessions = {
    .name = "sessions",
    .args = "[--exact] [--disconnected] [--mark NAME] [--unmark NAME]",
    .summary = "List client sessions with their processes, watches, ephemerals and requests.",
    .help =
        "Lists connected clients. The process of a client is shown only if it runs on this machine as your user. "
        "--json adds the paths of the watches and ephemerals, and the requests by type. `help assert` explains which "
        "requests are counted.\n"
        "\n"
        "An unknown number is shown as `-`. Apache ZooKeeper does not count requests and lists no child watches. It "
        "needs cons, wchc and dump in 4lw.commands.whitelist.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster sessions\n"
             "  pseudo-cluster kill client:4711   # kill the server that process 4711 uses\n"
             "\n"
             "Exit codes: 0 done, 1 the list is incomplete, 2 usage, 3 the cluster is not running.\n",
    .run = run_sessions,
};
