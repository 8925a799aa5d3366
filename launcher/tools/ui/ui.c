/* The HTTP server of the web page: checks access and answers requests. */
#include "launcher/tools/ui/ui.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/http.h>
#include <event2/keyvalq_struct.h>
#include <event2/util.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/cluster.h"
#include "launcher/page/lessons.h"
#include "launcher/page/pages.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/http_server.h"
#include "launcher/terminal/verb.h"
#include "launcher/tools/ui/ui_private.h"
#include "os/clock.h"
#include "store/dir.h"

enum { TOKEN_BYTES = 16, VISITS_MOST = 64, HOST_MOST = 32 };

struct ui {
    struct extension_host host;
    struct evhttp *server;
    char token[2 * TOKEN_BYTES + 1];
    char hosts[2][HOST_MOST]; /* accepted values of the Host header */
    char *address, *call;
    struct rejoin rejoin;
    char *redirect; /* path of the file of ui_redirect(), or NULL */
    struct visits visits;
    int64_t loading_us; /* when a window has requested the page, until it has received an event; else 0 */
};

/* Only the page's own scripts and styles are allowed. Other pages cannot embed or read this one, nor learn its
 * address. */
static const char *const headers[][2] = {
    {"Content-Security-Policy",
     "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; "
     "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"},
    {"X-Content-Type-Options", "nosniff"},
    {"X-Frame-Options", "DENY"},
    {"Referrer-Policy", "no-referrer"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
    {"Cross-Origin-Opener-Policy", "same-origin"},
    {"Cache-Control", "no-store"},
};

/* Deletes the file of ui_redirect(), if there still is one. */
static void ui_end_redirect(struct ui *ui)
{
    if (ui->redirect) unlink(ui->redirect);
    free(ui->redirect);
    ui->redirect = NULL;
}

/* --- access control --- */

static void answer_text(struct evhttp_request *req, int status, const char *reason, const char *text)
{
    struct evbuffer *out = evbuffer_new();
    evhttp_add_header(evhttp_request_get_output_headers(req), "Content-Type", "text/plain; charset=utf-8");
    evbuffer_add_printf(out, "%s\n", text);
    http_server_reply(req, status, reason, out);
    evbuffer_free(out);
}

/* Returns the path after the token; NULL if the token is missing or wrong. The comparison takes the same time for all
 * wrong tokens. */
static const char *behind_token(const struct ui *ui, const char *path)
{
    size_t len = strlen(ui->token);
    unsigned wrong = 0;
    if (!path || strlen(path) < len + 1 || *path != '/') return NULL;
    for (size_t i = 0; i < len; i++) wrong |= (unsigned)(path[i + 1] ^ ui->token[i]);
    return wrong || path[len + 1] != '/' ? NULL : path + len + 2;
}

/* Returns the Host header if it is one of ui->hosts, else NULL. Another name for this address could give a foreign page
 * access (DNS rebinding). */
static const char *own_host(const struct ui *ui, struct evhttp_request *req)
{
    const char *host = evhttp_find_header(evhttp_request_get_input_headers(req), "Host");
    for (size_t i = 0; host && i < sizeof ui->hosts / sizeof *ui->hosts; i++)
        if (strcasecmp(host, ui->hosts[i]) == 0) return ui->hosts[i];
    return NULL;
}

/* Returns true if the request comes from this page. needed: the Origin header is required, as browsers always send it
 * with POST. */
static bool own_origin(const char *host, struct evhttp_request *req, bool needed)
{
    const char *origin = evhttp_find_header(evhttp_request_get_input_headers(req), "Origin");
    if (!origin) return !needed;
    return strncmp(origin, "http://", 7) == 0 && strcasecmp(origin + 7, host) == 0;
}

/* --- responses --- */

static void answer_page(struct evhttp_request *req, const char *name)
{
    const struct page *p = pages;
    while (p->name && strcmp(p->name, *name ? name : "index.html") != 0) p++;
    if (!p->name) {
        answer_text(req, HTTP_NOTFOUND, "Not Found", "there is no such page here");
        return;
    }
    struct evbuffer *out = evbuffer_new();
    evbuffer_add_reference(out, p->data, p->len, NULL, NULL);
    evhttp_add_header(evhttp_request_get_output_headers(req), "Content-Type", p->type);
    evhttp_send_reply(req, HTTP_OK, "OK", out);
    evbuffer_free(out);
}

/* Sends a request to the supervisor and forwards the response to the browser. Steals the reference. */
static void run_command(struct ui *ui, struct evhttp_request *req, enum visit_kind kind, const char *type,
                        json_t *request)
{
    int fd = ui->host.connect(ui->host.arg);
    if (fd < 0) {
        json_decref(request);
        answer_text(req, HTTP_SERVUNAVAIL, "Service Unavailable", strerror(errno));
        return;
    }
    FIELD_SET(request, any_request, call, ui->call);
    evhttp_add_header(evhttp_request_get_output_headers(req), "Content-Type", type);
    visit_begin(ui->host.base, req, kind, fd, request, &ui->visits);
}

static void answer_events(struct ui *ui, struct evhttp_request *req)
{
    enum { EVERY_MS = 400 };
    run_command(ui, req, VISIT_EVENTS, "text/event-stream",
                OBJECT(watch_request, (cmd, "watch"), (sessions, true), (samples, true), (every_ms, EVERY_MS)));
}

static void answer_read(struct ui *ui, struct evhttp_request *req)
{
    const char *query = evhttp_uri_get_query(evhttp_request_get_evhttp_uri(req));
    struct evkeyvalq asked_for = {0};
    char *why = NULL;
    struct ui_command command = {0};
    int result = -1;
    if (!query || evhttp_parse_query_str(query, &asked_for) != 0)
        why = xstrdup("the query is missing or invalid; it needs the parameter `of`");
    else
        result = reader_start(&command, &asked_for, ui->host.dir, ui->call, &why);
    evhttp_clear_headers(&asked_for);
    if (result != 0) {
        answer_text(req, HTTP_BADREQUEST, "Bad Request", why);
        free(why);
        return;
    }
    evhttp_add_header(evhttp_request_get_output_headers(req), "Content-Type", "application/x-ndjson");
    ui_relay_begin(ui->host.base, req, command, &ui->visits);
}

/* Answers with the file of `timeline --html`. */
static void answer_report(struct ui *ui, struct evhttp_request *req)
{
    const char *words[] = {"pseudo-cluster", "-C", ui->host.dir, "timeline", "--html", "-", NULL};
    char *why = NULL;
    struct ui_command command;
    int result = reader_run(&command, (char **)words, ui->call, &why);
    if (result != 0) {
        answer_text(req, HTTP_SERVUNAVAIL, "Service Unavailable", why);
        free(why);
        return;
    }
    evhttp_add_header(evhttp_request_get_output_headers(req), "Content-Type", "text/plain; charset=utf-8");
    ui_relay_begin(ui->host.base, req, command, &ui->visits);
}

/* Answers with the response of a server's AdminServer. name: server id and command, such as "3/connections". */
static void answer_server(struct ui *ui, struct evhttp_request *req, const char *name)
{
    static const char *const allowed[] = {"connections", "watches_by_path"};
    char *rest;
    long id = strtol(name, &rest, 10);
    for (size_t i = 0; *rest == '/' && i < sizeof allowed / sizeof *allowed; i++) {
        if (strcmp(rest + 1, allowed[i]) != 0) continue;
        const char *url = ui->host.admin(ui->host.arg, id);
        /* The server may have died since the page has drawn it, which is no error of the page. */
        if (!*url || !ui_admin_request(ui->host.base, req, url, allowed[i], &ui->visits.n))
            evhttp_send_reply(req, HTTP_NOCONTENT, "No Content", NULL);
        return;
    }
    answer_text(req, HTTP_NOTFOUND, "Not Found", "no server provides this information");
}

static void answer_json(struct evhttp_request *req, const json_t *answer)
{
    char *text = json_dumps(answer, JSON_COMPACT);
    struct evbuffer *out = evbuffer_new();
    evbuffer_add(out, text, strlen(text));
    evhttp_add_header(evhttp_request_get_output_headers(req), "Content-Type", "application/json");
    evhttp_send_reply(req, HTTP_OK, "OK", out);
    evbuffer_free(out);
    free(text);
}

/* Answers a tab of an earlier run. */
static void answer_rejoin(struct ui *ui, struct evhttp_request *req)
{
    const char *query = evhttp_uri_get_query(evhttp_request_get_evhttp_uri(req));
    struct evkeyvalq asked_for = {0};
    const char *nonce = NULL;
    if (query && evhttp_parse_query_str(query, &asked_for) == 0) nonce = evhttp_find_header(&asked_for, "nonce");
    if (nonce && rejoin_fits(nonce)) {
        json_t *answer = rejoin_answer(&ui->rejoin, nonce, ui->token);
        answer_json(req, answer);
        json_decref(answer);
    } else {
        answer_text(req, HTTP_BADREQUEST, "Bad Request", "the nonce must have 32 hexadecimal digits");
    }
    evhttp_clear_headers(&asked_for);
}

/* Returns true if the value of -C or --name selects the cluster of the page. Either may be NULL. */
static bool is_own_cluster(const struct ui *ui, const char *dir, const char *name)
{
    /* The current folder of the user's terminal is unknown. */
    if (dir ? *dir != '/' : !name) return false;

    struct cluster named;
    char *why = NULL;
    const struct globals options = {.dir = dir, .name = name, .accepts_any_protocol = true};
    bool is_found = cluster_locate(&named, &options, &why) == 0, is_own = is_found && dir_same(named.dir, ui->host.dir);
    if (is_found) cluster_free(&named);
    free(why);
    return is_own;
}

/* Answers whether the parameter `dir` or `name` selects the cluster of the page. */
static void answer_selects(struct ui *ui, struct evhttp_request *req)
{
    const char *query = evhttp_uri_get_query(evhttp_request_get_evhttp_uri(req));
    struct evkeyvalq given = {0};
    bool is_own = query && evhttp_parse_query_str(query, &given) == 0 &&
                  is_own_cluster(ui, evhttp_find_header(&given, "dir"), evhttp_find_header(&given, "name"));
    evhttp_clear_headers(&given);
    answer_text(req, HTTP_OK, "OK", is_own ? "true" : "false");
}

/* Answers with the verbs that have buttons on the page. */
static void answer_verbs(struct evhttp_request *req)
{
    json_t *all = json_array();
    for (size_t i = 0; verb_table[i]; i++)
        if (!(verb_table[i]->not_in & IN_PAGE)) json_array_append_new(all, verb_json(verb_table[i]));
    answer_json(req, all);
    json_decref(all);
}

/* Returns the body of a request if it is JSON, as its header must say; else NULL. */
static json_t *body_of(struct evhttp_request *req)
{
    struct evbuffer *in = evhttp_request_get_input_buffer(req);
    const char *type = evhttp_find_header(evhttp_request_get_input_headers(req), "Content-Type");
    size_t len = evbuffer_get_length(in);
    bool json = type && strncasecmp(type, "application/json", 16) == 0;
    return json && len ? json_loadb((char *)evbuffer_pullup(in, -1), len, JSON_REJECT_DUPLICATES, NULL) : NULL;
}

/* Starts or stops `traffic` in the background. The body is {"start": "rate=200"}, with a list of options as in
 * `run --traffic`, or {"stop": true}. */
static void answer_traffic(struct ui *ui, struct evhttp_request *req)
{
    json_t *body = body_of(req), *request = NULL;
    const char *options = json_string_value(json_object_get(body, "start"));
    if (options && options[strspn(options, "abcdefghijklmnopqrstuvwxyz0123456789-=,")] == '\0')
        request = OBJECT(traffic_request, (cmd, "traffic"), (start, options));
    else if (json_is_true(json_object_get(body, "stop")))
        request = OBJECT(traffic_request, (cmd, "traffic"), (stop, true));
    json_decref(body);
    if (request)
        run_command(ui, req, VISIT_ASK, "application/json", request);
    else
        answer_text(req, HTTP_BADREQUEST, "Bad Request",
                    "the request body must contain either the field `start` (with options for the command `traffic`) "
                    "or the field `stop`");
}

/* The reply that lists the lessons. */
struct lessons_reply {
    bool here;
    json_t *lessons;
};

/* Answers with the lessons, and whether this cluster is for them. */
static void answer_lessons(struct ui *ui, struct evhttp_request *req)
{
    json_t *answer = OBJECT(lessons_reply, (here, lessons_are_for(ui->host.dir)), (lessons, lessons()));
    answer_json(req, answer);
    json_decref(answer);
}

/* Answers with the output of the command that the body describes. start: a function of reader.c. */
static void answer_tool(struct ui *ui, struct evhttp_request *req,
                        int (*start)(struct ui_command *started, const json_t *request, const char *dir,
                                     const char *call, char **why))
{
    json_t *body = body_of(req);
    char *why = NULL;
    struct ui_command command;
    int result = start(&command, body, ui->host.dir, ui->call, &why);
    json_decref(body);
    if (result != 0) {
        answer_text(req, HTTP_BADREQUEST, "Bad Request", why);
        free(why);
        return;
    }
    evhttp_add_header(evhttp_request_get_output_headers(req), "Content-Type", "application/x-ndjson");
    ui_relay_begin(ui->host.base, req, command, &ui->visits);
}

/* Returns the error message if a command line begins with a command that the page does not offer, or NULL. The caller
 * frees it. */
static char *terminal_only_text(const char *line)
{
    line += strspn(line, " ");
    char *name = xasprintf("%.*s", (int)strcspn(line, " "), line), *text = NULL;
    const struct verb *v = verb_find(name);
    if (v ? v->not_in & IN_PAGE : command_find(name) != NULL)
        text = xasprintf("`%s` needs the terminal; copy the command, and run it there", name);
    free(name);
    return text;
}

/* Executes a verb. The body is {"words": "isolate 2 --one-way in"}; only verbs that the page offers are allowed. */
static void answer_verb(struct ui *ui, struct evhttp_request *req)
{
    json_t *body = body_of(req);
    char *why = terminal_only_text(field_string(body, "words"));
    json_t *request = why ? NULL : verb_parse(field_string(body, "words"), &why);
    const struct verb *v = request ? verb_find(FIELD(request, any_request, cmd)) : NULL;
    bool later = *field_string(body, "ticket") != '\0';
    if (request && later) FIELD_SET(request, any_request, ticket, field_string(body, "ticket"));
    if (request) FIELD_SET(request, any_request, line, field_string(body, "words"));
    json_decref(body);

    /* The supervisor cannot find the sessions of a service, so a command must do that. */
    if (v && strcmp(v->name, "expire") == 0 && FIELD_HAS(request, service_expiry_request, service)) {
        json_decref(request);
        answer_tool(ui, req, reader_start_verb);
        return;
    }
    if (v && !(v->not_in & IN_PAGE)) {
        run_command(ui, req, later ? VISIT_LATER : VISIT_ASK, "application/json", request);
        return;
    }
    json_decref(request);
    answer_text(req, HTTP_BADREQUEST, "Bad Request", why ? why : "this command cannot be run from the web page");
    free(why);
}

/* Answers a request according to its path. Only POST requests may change anything. */
static void route(struct ui *ui, struct evhttp_request *req, const char *name)
{
    bool posted = evhttp_request_get_command(req) == EVHTTP_REQ_POST,
         acts = strcmp(name, "do") == 0 || strcmp(name, "traffic") == 0 || strcmp(name, "learn") == 0 ||
                strcmp(name, "follow") == 0;
    if (posted != acts || (!posted && evhttp_request_get_command(req) != EVHTTP_REQ_GET)) {
        evhttp_add_header(evhttp_request_get_output_headers(req), "Allow", acts ? "POST" : "GET");
        answer_text(req, HTTP_BADMETHOD, "Method Not Allowed", acts ? "this takes POST" : "this takes GET");
    } else if (ui->visits.n >= VISITS_MOST) {
        answer_text(req, HTTP_SERVUNAVAIL, "Service Unavailable",
                    "this page is open in too many browser tabs; close some of them");
    } else if (strcmp(name, "traffic") == 0) {
        answer_traffic(ui, req);
    } else if (strcmp(name, "learn") == 0) {
        answer_tool(ui, req, reader_start_lesson);
    } else if (strcmp(name, "follow") == 0) {
        answer_tool(ui, req, reader_start_follow);
    } else if (acts) {
        answer_verb(ui, req);
    } else if (strcmp(name, "call") == 0) {
        answer_text(req, HTTP_OK, "OK", ui->call);
    } else if (strcmp(name, "secret") == 0) {
        answer_text(req, HTTP_OK, "OK", ui->rejoin.secret);
    } else if (strcmp(name, "selects") == 0) {
        answer_selects(ui, req);
    } else if (strcmp(name, "loaded") == 0) {
        ui->loading_us = 0;
        answer_text(req, HTTP_OK, "OK", "");
    } else if (strcmp(name, "verbs") == 0) {
        answer_verbs(req);
    } else if (strcmp(name, "lessons") == 0) {
        answer_lessons(ui, req);
    } else if (strcmp(name, "events") == 0) {
        answer_events(ui, req);
    } else if (strcmp(name, "read") == 0) {
        answer_read(ui, req);
    } else if (strcmp(name, "report") == 0) {
        answer_report(ui, req);
    } else if (strncmp(name, "server/", 7) == 0) {
        answer_server(ui, req, name + 7);
    } else {
        if (!*name) ui_end_redirect(ui);
        if (!*name) ui->loading_us = clock_us();
        answer_page(req, name);
    }
}

static void asked(struct evhttp_request *req, void *arg)
{
    struct ui *ui = arg;
    const struct evhttp_uri *uri = evhttp_request_get_evhttp_uri(req);
    const char *path = uri ? evhttp_uri_get_path(uri) : NULL;
    const char *name = behind_token(ui, path), *host = own_host(ui, req);
    bool rejoins = path && strcmp(path, "/rejoin") == 0 && evhttp_request_get_command(req) == EVHTTP_REQ_GET;
    for (size_t i = 0; i < sizeof headers / sizeof *headers; i++)
        evhttp_add_header(evhttp_request_get_output_headers(req), headers[i][0], headers[i][1]);
    if (!host)
        answer_text(req, 403, "Forbidden", "wrong host name; open the exact URL that `pseudo-cluster ui` prints");
    else if (rejoins && own_origin(host, req, false))
        answer_rejoin(ui, req);
    else if (!name)
        answer_text(req, HTTP_NOTFOUND, "Not Found",
                    "this URL is incomplete, or it is out of date because the cluster has been restarted; "
                    "`pseudo-cluster ui` prints the current URL");
    else if (!own_origin(host, req, evhttp_request_get_command(req) == EVHTTP_REQ_POST))
        answer_text(req, 403, "Forbidden", "requests from other web pages are rejected");
    else
        route(ui, req, name);
}

/* --- public functions --- */

/* Returns the port; 0 with errno on failure. port: 0 for any free port. */
static int listen_on_loopback(struct ui *ui, int port)
{
    struct sockaddr_in a;
    socklen_t len = sizeof a;
    struct evhttp_bound_socket *bound = evhttp_bind_socket_with_handle(ui->server, "127.0.0.1", (uint16_t)port);
    if (!bound || getsockname(evhttp_bound_socket_get_fd(bound), (struct sockaddr *)&a, &len) != 0) return 0;
    return ntohs(a.sin_port);
}

static void make_secret(char hex[2 * TOKEN_BYTES + 1])
{
    unsigned char chance[TOKEN_BYTES];
    evutil_secure_rng_get_bytes(chance, sizeof chance);
    for (size_t i = 0; i < sizeof chance; i++) snprintf(hex + 2 * i, 3, "%02x", chance[i]);
}

/* Opens the page until the process exits, on the port of the previous run if it is free. Returns NULL with *why on
 * failure, which the caller frees. */
static struct ui *ui_open(const struct extension_host *host, char **why)
{
    struct ui *ui = xcalloc(1, sizeof *ui);
    ui->host = *host;
    list_init(&ui->visits.streams);
    list_init(&ui->visits.relays);
    ui->server = http_server_new(host->base);
    bool known = rejoin_read(&ui->rejoin, host->dir);
    int port = ui->server ? listen_on_loopback(ui, ui->rejoin.port) : 0;
    if (port == 0 && ui->server && known) port = listen_on_loopback(ui, 0);
    if (port == 0) {
        *why = xasprintf("cannot listen on 127.0.0.1 for the page: %s", strerror(errno));
        if (ui->server) evhttp_free(ui->server);
        free(ui);
        return NULL;
    }
    make_secret(ui->token);
    if (!known) make_secret(ui->rejoin.secret);
    ui->rejoin.port = port;
    if (!rejoin_write(&ui->rejoin, host->dir))
        fprintf(stderr, "cannot write run/ui.json: %s; open browser tabs will not reconnect after `down` and `up`\n",
                strerror(errno));
    snprintf(ui->hosts[0], HOST_MOST, "127.0.0.1:%d", port);
    snprintf(ui->hosts[1], HOST_MOST, "localhost:%d", port);
    ui->address = xasprintf("http://%s/%s/", ui->hosts[0], ui->token);
    evhttp_set_allowed_methods(ui->server, UINT16_MAX);
    evhttp_set_gencb(ui->server, asked, ui);
    return ui;
}

/* Creates a file in this folder that leads a browser to the page, so that other users do not see the address in a
 * command line. Returns its path, which the page owns, or NULL with errno. The file is deleted when the page is opened.
 */
static const char *ui_redirect(struct ui *ui, const char *folder)
{
    uint64_t chance;
    ui_end_redirect(ui);
    evutil_secure_rng_get_bytes(&chance, sizeof chance);
    char *path = xasprintf("%s/pseudo-cluster-%016" PRIx64 ".html", folder, chance);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        free(path);
        return NULL;
    }
    ui->redirect = path;
    bool ok = dprintf(fd, "<!doctype html><meta http-equiv=refresh content=\"0;url=%s\">\n", ui->address) > 0;
    close(fd);
    if (!ok) ui_end_redirect(ui);
    return ui->redirect;
}

/* Returns the number of windows that show the page, or are loading it. A window can be closed while it is loading. */
static size_t ui_visitors(const struct ui *ui)
{
    constexpr int64_t loads_within_us = 120 * US_PER_S;
    size_t n = ui->loading_us && clock_us() - ui->loading_us < loads_within_us;
    for (const struct list *l = ui->visits.streams.next; l != &ui->visits.streams; l = l->next) n++;
    return n;
}

/* --- the extension of the supervisor --- */

static struct ui *served; /* NULL until the page is opened */

/* Opens the page if it is not open. Returns false with *why on failure. */
static bool serve(const struct extension_host *host, char **why)
{
    if (!served) served = ui_open(host, why);
    if (!served) return false;
    free(served->call);
    served->call = xstrdup(host->call);
    return true;
}

/* Opens the page if an earlier run has opened it, because tabs may wait for it. */
static void serve_again(const struct extension_host *host)
{
    struct rejoin earlier;
    char *why = NULL;
    if (rejoin_read(&earlier, host->dir) && !serve(host, &why)) fprintf(stderr, "%s\n", why);
    free(why);
}

/* The fields of the last line after the request `ui`. */
struct address_reply {
    const char *address;
    int64_t visitors;
    const char *file;
};

static json_t *answer_address(const struct extension_host *host, const json_t *request, char **why)
{
    if (!serve(host, why)) return NULL;
    json_t *answer = OBJECT(address_reply, (address, served->address), (visitors, ui_visitors(served)));
    const char *folder = FIELD(request, ui_request, folder), *file = NULL;
    if (*folder == '/') file = ui_redirect(served, folder);
    if (*folder && !file) file = ui_redirect(served, host->dir);
    if (file) FIELD_SET(answer, address_reply, file, file);
    return answer;
}

static void serve_reap(pid_t pid, int wait_status)
{
    if (served) ui_relay_reap(&served->visits, pid, wait_status);
}

static void serve_end(void)
{
    if (served) ui_end_redirect(served);
}

const struct extension ui_extension = {"ui", serve_again, answer_address, serve_reap, serve_end};
