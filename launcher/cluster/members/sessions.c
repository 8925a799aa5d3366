/* Combines the reports of all servers into a list of sessions, and finds the processes of their clients. */
#include "launcher/cluster/members/sessions.h"

#include <event2/event.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/text/typed.h"
#include "base/xalloc.h"
#include "control/committed_fields.h"
#include "control/request_trace.h"
#include "control/znode_owner.h"
#include "launcher/cluster/control_client.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/cluster/members/fourletter.h"
#include "launcher/cluster/network/dial.h"
#include "launcher/cluster/security/security.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/services.h"
#include "launcher/system/exits.h"
#include "launcher/system/platform.h"
#include "launcher/terminal/advice.h"

enum { WITHIN_MS = 3000 };

static uint16_t port_of(const char *address)
{
    const char *colon = strrchr(address, ':');
    return (uint16_t)(colon ? strtol(colon + 1, NULL, 10) : 0);
}

static void add_connection(struct sessions *s, struct connection c)
{
    s->connections = xrealloc(s->connections, (s->n + 1) * sizeof *s->connections);
    s->connections[s->n++] = c;
}

/* --- the reports of zkserver --- */

/* The status has already waited for a silent server. */
static bool is_omitted(const struct cluster *cluster, const struct server_status *server)
{
    return cluster->only_displays && server->state == SERVER_SILENT;
}

/* Sends the request `usage` or `counts`. Returns the last line of the answer, a new reference; NULL on failure. */
static json_t *ask_servers(const struct cluster *cluster, const struct cluster_status *status, const char *cmd)
{
    struct control control;
    char *why = NULL;
    if (control_open(&control, cluster, &why) != 0) {
        free(why);
        return NULL;
    }

    json_t *omitted = json_array();
    servers_each(server, status)
        if (is_omitted(cluster, server)) json_array_append_new(omitted, json_integer(server->id));

    json_t *request = OBJECT(usage_request, (cmd, cmd), (timeout_ms, WITHIN_MS), (omitted, omitted));
    json_t *end = control_run(&control, request, NULL);
    control_close(&control);
    return end;
}

const struct server_status *sessions_find_unconfirmed(const struct cluster *cluster,
                                                      const struct cluster_status *status)
{
    json_t *end = status->attached ? NULL : ask_servers(cluster, status, "counts");
    const struct server_status *unconfirmed = NULL;
    servers_each(server, status) {
        bool is_asked = server_has_role(server) || server->state == SERVER_SILENT;
        if (is_asked && !numbers_contain(FIELD(end, result_line, reported), server->id)) unconfirmed = server;
    }
    json_decref(end);
    return unconfirmed;
}

/* A client without watches sends nothing after a reconnect, until its next ping. Its silence is accepted only if no
 * fault can have delayed the handshake. */
static bool is_restoring(const struct usage_item *connection, const struct server_status *server)
{
    if (!(connection->flags & USAGE_RESTORING)) return false;
    return !(connection->flags & USAGE_IDLE) || fault_is_in(fault_find("slow-clients"), server->faults) ||
           fault_is_in(fault_find("drop-clients"), server->faults);
}

/* Names the processes that a server has found for the connections from `first` on. Both have the same order. A process
 * that has exited after a fork, or has changed its name, needs a new search. */
static void take_processes(struct sessions *s, size_t first, const struct usage_list *processes)
{
    struct map existing = {0}; /* the hashes of pid and name */
    size_t at = first;
    usage_each(process, processes) {
        while (at < s->n && s->connections[at].session != process->session) at++;
        if (at == s->n) break;

        const char *name = (const char *)process->text.p;
        uint64_t key = hash_bytes(hash_u64((uint64_t)process->number), name, strlen(name));
        if (!map_get(&existing, key) && !platform_process_exists((pid_t)process->number, name)) continue;
        map_put(&existing, key, s);
        s->connections[at].pid = (pid_t)process->number;
        snprintf(s->connections[at].process, sizeof s->connections[at].process, "%s", name);
    }
    map_free(&existing);
}

/* Returns the port of the process if the report is that of a relay; otherwise 0. */
static uint16_t read_report(struct sessions *s, struct server_listing *l, const char *dir)
{
    struct usage_list connections = {0}, processes = {0}, ports = {0};
    struct usage_list *const lists[USAGE_KINDS] = {
        [USAGE_CONNECTION] = &connections,  [USAGE_PROCESS] = &processes, [USAGE_WATCH] = &s->watches,
        [USAGE_EPHEMERAL] = &s->ephemerals, [USAGE_SESSION] = &s->live,   [USAGE_INNER_PORT] = &ports};
    char *name = xasprintf("%" PRId64 USAGE_REPORT, l->server->id);
    if (usage_file_read(dir, name, l->server->id, lists) == 0)
        *l = (struct server_listing){l->server, LISTING_COMPLETE, .has_data_watches = true, .has_ephemerals = true};
    free(name);

    uint16_t inner_port = ports.n > 0 ? (uint16_t)ports.items->number : 0;
    if (inner_port) *l = (struct server_listing){l->server, LISTING_WORDS, .is_of_relay = true};
    usage_list_free(&ports);

    usage_each(item, &connections)
        add_connection(s, (struct connection){.session = item->session,
                                              .timeout_ms = item->number,
                                              .at = l,
                                              .from = xstrdup((const char *)item->text.p),
                                              .is_first = item->flags & USAGE_FIRST_CONNECTION,
                                              .is_own = item->flags & USAGE_OF_LAUNCHER,
                                              .is_silent = item->flags & USAGE_SILENT,
                                              .is_shortened = item->flags & USAGE_CAPPED,
                                              .is_restoring = is_restoring(item, l->server)});
    take_processes(s, s->n - connections.n, &processes);
    usage_list_free(&processes);
    usage_list_free(&connections);
    return inner_port;
}

/* --- four-letter words --- */

/* Reads the response to `wchc`, or a part of that to `dump`. Both print a session on a line of its own, followed by its
 * paths, each after a tab. */
static void read_paths(struct usage_list *to, const struct server_listing *l, const char *text)
{
    int64_t session = 0;
    for (struct slice rest = slice_str(text); rest.len > 0;) {
        struct slice line = slice_take_line(&rest);
        const char *begin = (const char *)line.p;
        if (*begin != '\t')
            session = strncmp(begin, "0x", 2) == 0 ? (int64_t)strtoull(begin, NULL, 16) : 0;
        else if (session)
            usage_list_add(to, (struct usage_item){l->server->id, session, .number = 1,
                                                   .text = slice_of(begin + 1, (size_t)line.len - 1)});
    }
}

/* Reads the response to `cons`, whose lines are like this:
 * /127.0.0.1:58402[1](queued=0,recved=3,sent=3,sid=0x100006de0800000,lop=GETD,est=1797563716710,to=30000,... */
static void read_connections(struct sessions *s, const struct server_listing *l, const char *text)
{
    for (struct slice rest = slice_str(text); rest.len > 0;) {
        struct slice one = slice_take_line(&rest);
        char *line = xasprintf("%.*s", SLICE_ARG(one));
        const char *from = strchr(line, '/'), *end = from ? strrchr(from, '[') : NULL;
        const char *sid = strstr(line, ",sid="), *timeout = strstr(line, ",to=");
        bool has_only_connected = strstr(line, ",recved=1,") != NULL;
        if (end && sid)
            add_connection(s,
                           (struct connection){.session = (int64_t)strtoull(sid + strlen(",sid="), NULL, 16),
                                               .timeout_ms = timeout ? strtoll(timeout + strlen(",to="), NULL, 10) : 0,
                                               .at = l,
                                               .is_silent = has_only_connected,
                                               .from = xasprintf("%.*s", (int)(end - from - 1), from + 1)});
        free(line);
    }
}

/* Reads the first part of a leader's response to `dump`, which has each session on a line of its own, after a tab. */
static void read_live(struct sessions *s, const struct server_listing *l, const char *text, const char *end)
{
    for (const char *at = text; (at = strstr(at, "\n\t0x")) && at < end; at++)
        usage_list_add(&s->live, (struct usage_item){l->server->id, (int64_t)strtoull(at, NULL, 16), .number = 1});
}

enum session_word { WORD_CONS, WORD_WCHC, WORD_DUMP, WORDS };

/* The responses of one server. */
struct word_replies {
    char *host;
    char *text[WORDS]; /* NULL if there was no response */
};

static void on_answer(void *text, const struct fourletter_answer *answer)
{
    if (answer->text && !answer->not_allowed) *(char **)text = xstrdup(answer->text);
}

static void send_words(struct event_base *base, struct tls_context *tls, const char *address, struct word_replies *r)
{
    static const char *const words[WORDS] = {"cons", "wchc", "dump"};
    const char *colon = strrchr(address, ':');
    if (!colon) return;

    bool is_bracketed = *address == '[';
    char *host = xasprintf("%.*s", (int)(colon - address) - 2 * is_bracketed, address + is_bracketed);
    r->host = xstrdup(reachable_host(host));
    free(host);
    for (enum session_word w = WORD_CONS; w < WORDS; w++)
        fourletter_send(base, tls, r->host, port_of(address), words[w], WITHIN_MS, on_answer, &r->text[w]);
}

/* text: the response, or NULL. */
static void read_dump(struct sessions *s, struct server_listing *l, const char *text)
{
    const char *ephemerals = text ? strstr(text, "ephemeral nodes dump:") : NULL;
    l->has_ephemerals = ephemerals != NULL;
    if (ephemerals) read_paths(&s->ephemerals, l, ephemerals);
    if (ephemerals) read_live(s, l, text, ephemerals);
}

static void read_replies(struct sessions *s, struct server_listing *l, const struct word_replies *r)
{
    *l = (struct server_listing){l->server, r->text[WORD_CONS] ? LISTING_WORDS : LISTING_FAILED,
                                 .has_data_watches = r->text[WORD_WCHC] != NULL};
    if (r->text[WORD_CONS]) read_connections(s, l, r->text[WORD_CONS]);
    if (r->text[WORD_WCHC]) read_paths(&s->watches, l, r->text[WORD_WCHC]);
    read_dump(s, l, r->text[WORD_DUMP]);
}

/* Sends `dump` to the processes behind relays. inner_ports: by the index of the listing; 0 if it has no relay. */
static void read_inner_dumps(struct sessions *s, const uint16_t inner_ports[MEMBERS_MOST])
{
    struct event_base *base = event_base_new();
    char *texts[MEMBERS_MOST] = {0};
    for (size_t i = 0; i < s->n_listings; i++) {
        if (inner_ports[i] && server_has_role(s->listings[i].server))
            fourletter_send(base, NULL, "127.0.0.1", inner_ports[i], "dump", WITHIN_MS, on_answer, &texts[i]);
    }
    event_base_dispatch(base);
    event_base_free(base);

    for (size_t i = 0; i < s->n_listings; i++) {
        if (inner_ports[i]) read_dump(s, &s->listings[i], texts[i]);
        free(texts[i]);
    }
}

/* --- processes --- */

static int by_ports(const void *a, const void *b)
{
    const struct tcp_client *x = a, *y = b;
    return x->port != y->port ? x->port - y->port : x->server_port - y->server_port;
}

static struct tcp_client ports_of(const struct connection *c)
{
    return (struct tcp_client){.port = port_of(c->from), .server_port = port_of(c->at->server->client)};
}

/* Searches for the processes that no server has reported, and removes the sessions of the launcher. */
static void name_processes(struct sessions *s, int64_t supervisor)
{
    size_t kept = 0, n = 0;
    if (s->n == 0) return;
    struct tcp_client *clients = xcalloc(s->n, sizeof *clients);
    connections_each(c, s)
        if (!c->pid && !c->is_own) clients[n++] = ports_of(c);
    if (n > 0) platform_name_clients(clients, n);
    qsort(clients, n, sizeof *clients, by_ports);

    for (struct connection *c = s->connections; c < s->connections + s->n; c++) {
        const struct tcp_client ports = ports_of(c), *named = bsearch(&ports, clients, n, sizeof ports, by_ports);
        if (named && named->pid) {
            c->pid = named->pid;
            snprintf(c->process, sizeof c->process, "%s", named->name);
        }
        if (c->is_own || (c->pid && c->pid == supervisor))
            free(c->from);
        else
            s->connections[kept++] = *c;
    }
    s->n = kept;
    free(clients);
}

/* --- the list --- */

/* Only the leader is sure to have applied the end of a global session. */
static void find_disconnected(struct sessions *s)
{
    struct map connected = {0};
    connections_each(c, s) map_put(&connected, (uint64_t)c->session, s);

    usage_each(item, &s->live) {
        bool is_live = (item->flags & USAGE_LOCAL) || item->server == s->leader;
        if (is_live && !map_get(&connected, (uint64_t)item->session))
            usage_list_add(&s->disconnected, (struct usage_item){.session = item->session, .number = 1});
    }
    usage_list_merge(&s->disconnected);
    map_free(&connected);
}

static bool has_report(const json_t *end, const struct server_status *server, bool uses_relays)
{
    return numbers_contain(FIELD(end, result_line, reported), server->id) ||
           (uses_relays && numbers_contain(FIELD(end, relayed_result, relayed), server->id));
}

static void read_sessions(struct sessions *s, const struct cluster *cluster, const struct cluster_status *status,
                          bool uses_relays)
{
    *s = (struct sessions){.n_listings = status->n, .services = status->services, .leader = status->leader};
    json_t *end = status->attached ? NULL : ask_servers(cluster, status, "usage");
    s->test_began_us = FIELD(end, result_line, test_began_us);
    s->origin_us = FIELD(end, committed_result, origin_us);

    /* The servers without a report are asked in parallel. */
    struct event_base *base = event_base_new();
    struct word_replies replies[MEMBERS_MOST] = {0};
    for (size_t i = 0; i < status->n; i++) {
        const struct server_status *server = &status->servers[i];
        bool serves = server_has_role(server) || server->state == SERVER_READ_ONLY;
        bool is_reported = has_report(end, server, uses_relays);
        if (serves && !is_reported && !is_omitted(cluster, server))
            send_words(base, security_monitor(status->dir), server->client, &replies[i]);
    }
    event_base_dispatch(base);
    event_base_free(base);

    uint16_t inner_ports[MEMBERS_MOST] = {0};
    bool has_relay = false;
    for (size_t i = 0; i < status->n; i++) {
        const struct server_status *server = &status->servers[i];
        struct server_listing *l = &s->listings[i];
        bool is_reported = has_report(end, server, uses_relays);
        bool may_have_clients = server->state == SERVER_PAUSED || server->state == SERVER_SILENT;
        *l = (struct server_listing){server, .state = may_have_clients ? LISTING_PAUSED : LISTING_EMPTY};
        if (is_reported) {
            l->state = LISTING_FAILED;
            inner_ports[i] = read_report(s, l, status->dir);
            has_relay |= l->is_of_relay;
        } else if (replies[i].host) {
            read_replies(s, l, &replies[i]);
        } else if (server_has_role(server) && is_omitted(cluster, server)) {
            l->state = LISTING_FAILED;
        }
        for (enum session_word w = WORD_CONS; w < WORDS; w++) free(replies[i].text[w]);
        free(replies[i].host);
    }
    json_decref(end);

    /* The second request makes the supervisor read the expiry of each session that `dump` has omitted. */
    if (has_relay) {
        read_inner_dumps(s, inner_ports);
        json_decref(ask_servers(cluster, status, "counts"));
    }

    usage_list_merge(&s->watches);
    usage_list_merge(&s->ephemerals);
    usage_list_merge(&s->live);
    find_disconnected(s);
    name_processes(s, status->supervisor);
}

void sessions_read(struct sessions *s, const struct cluster *cluster, const struct cluster_status *status)
{
    read_sessions(s, cluster, status, false);
}

void sessions_read_with_relays(struct sessions *s, const struct cluster *cluster, const struct cluster_status *status)
{
    read_sessions(s, cluster, status, true);
}

void sessions_free(struct sessions *s)
{
    for (size_t i = 0; i < s->n; i++) free(s->connections[i].from);
    free(s->connections);
    usage_list_free(&s->watches);
    usage_list_free(&s->ephemerals);
    usage_list_free(&s->live);
    usage_list_free(&s->disconnected);
}

char *sessions_problem(const struct sessions *s)
{
    struct bytes b = {0};
    bool has_silent = false;
    for (const struct server_listing *l = s->listings; l < s->listings + s->n_listings; l++) {
        if (l->state != LISTING_FAILED) continue;
        bytes_printf(&b, "%szoo%" PRId64, b.len ? ", " : "", l->server->id);
        has_silent |= l->server->state == SERVER_SILENT;
    }
    if (b.len == 0) return NULL;

    bytes_printf(&b, " did not list client connections. %s",
                 has_silent ? "A server does not answer; `status` shows it"
                            : "If you have injected a client fault, run `heal`. Otherwise, set "
                              "4lw.commands.whitelist=* in the configuration and restart the servers");
    return bytes_text(&b);
}

const struct server_listing *sessions_of_leader(const struct sessions *s)
{
    for (const struct server_listing *l = s->listings; l < s->listings + s->n_listings; l++)
        if (l->server->id == s->leader && l->has_ephemerals) return l;
    return NULL;
}

bool sessions_have_live(const struct sessions *s, int64_t session)
{
    const struct usage_list live = usage_list_of(&s->live, session);
    usage_each(item, &live)
        if (item->server == s->leader || (item->flags & USAGE_LOCAL)) return true;
    return false;
}

bool connection_is_counted(const struct connection *c, const struct request_counts *counts)
{
    usage_each(gap, &counts->uncounted)
        if (!c->is_first || gap->server == NO_SERVER || gap->server == c->at->server->id) return false;
    return true;
}

/* --- words that select clients --- */

static const char *const prefixes[] = {[CLIENT_BY_SESSION] = "session:",
                                       [CLIENT_BY_OWNER] = "owner:",
                                       [CLIENT_BY_PROCESS] = "client:",
                                       [CLIENT_BY_SERVICE] = SERVICE_PREFIX};

struct client_word client_word_of(const char *word)
{
    for (struct client_word w = {.by = CLIENT_BY_SESSION}; w.by <= CLIENT_BY_SERVICE; w.by++)
        if (strncmp(word, prefixes[w.by], strlen(prefixes[w.by])) == 0)
            return (struct client_word){w.by, word + strlen(prefixes[w.by])};
    return (struct client_word){.by = CLIENT_NONE};
}

bool client_word_is_of_process(struct client_word w)
{
    return w.by == CLIENT_BY_PROCESS || w.by == CLIENT_BY_SERVICE;
}

int64_t client_word_session(struct client_word w, const struct sessions *s)
{
    int64_t session;
    if (w.by == CLIENT_BY_SESSION) return parse_session(w.value, &session) ? session : 0;
    if (w.by != CLIENT_BY_OWNER) return 0;

    /* A follower may not have applied the last change of the owner yet. */
    const struct server_listing *source = sessions_of_leader(s);
    struct owner_search search = {.path = slice_str(w.value)};
    usage_each(item, &s->ephemerals) {
        if (source && item->server != source->server->id) continue;

        /* zkserver has compared the name with the counter of the parent. These limits repeat its decision. */
        int32_t created = CREATED_UNKNOWN;
        if (item->flags & USAGE_SEQUENTIAL) created = INT32_MAX;
        if (item->flags & USAGE_NOT_SEQUENTIAL) created = 0;
        owner_search_add(&search, item->text, item->session, created);
    }
    owner_search_free(&search);
    return search.session;
}

char *client_word_problem(struct client_word w, const char *call)
{
    const char *problem = client_word_is_of_process(w) ? platform_clients_problem() : NULL;
    if (!problem) return NULL;
    return advice_after(
        xasprintf("cannot use %s%s: %s; use session:ID, and list the sessions", prefixes[w.by], w.value, problem),
        advice_new(call, "sessions"));
}

bool client_word_names(struct client_word w, int64_t pid, const char *process)
{
    char number[24];
    snprintf(number, sizeof number, "%" PRId64, pid);
    return w.by == CLIENT_BY_PROCESS && pid && (strcmp(number, w.value) == 0 || strcmp(process, w.value) == 0);
}
