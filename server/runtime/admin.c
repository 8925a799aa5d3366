/* The HTTP servers for admin pages and metrics, and long answers to pages and four-letter words, which are produced in
 * steps. If a port cannot be opened, the server runs without these pages and logs this. */
#include <stdlib.h>
#include <string.h>

#include "admin/admin_commands.h"
#include "admin/metrics.h"
#include "admin/words.h"
#include "base/list.h"
#include "base/xalloc.h"
#include "os/clock.h"
#include "os/names/names.h"
#include "runtime/actions.h"
#include "runtime/log.h"
#include "runtime/security.h"
#include "runtime/server_private.h"
#include "secure/tls.h"

enum { TURN_US = 2000 };

static const char prometheus[] = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";

struct admin {
    struct admin_state *v;
    struct net *net;
    struct loop *loop;
    struct http *pages, *metrics, *secure_metrics;
    struct actions *actions;
    char *pages_url, *metrics_url; /* NULL if there are none */
    struct address pages_at;
    struct tls_context *tls, *metrics_tls; /* for HTTPS; NULL without it */
    struct list jobs;                      /* struct pending_answer; the next one is first */
    struct waiter *next;
};

/* An incomplete answer, either to a page (request) or to a four-letter word (asker). */
struct pending_answer {
    struct list link;
    struct http_request *request;
    struct admin_answer page;
    int64_t asker;
    struct words_answer word;
    struct bytes answer;
};

/* --- answers --- */

static void begin(struct admin *a, struct pending_answer *j)
{
    list_append(&a->jobs, &j->link);
    if (!waiter_is_on(a->next)) waiter_after(a->next, 0);
}

static void job_free(struct pending_answer *j)
{
    list_remove(&j->link);
    admin_answer_free(&j->page);
    report_free(j->word.report);
    bytes_free(&j->answer);
    free(j);
}

/* Continues an answer for the time that one loop iteration allows. Returns true if it is incomplete. */
static bool job_step(struct admin *a, struct pending_answer *j)
{
    int64_t until = clock_us() + TURN_US;
    bool more = true;
    while (more && clock_us() < until)
        more = j->request ? admin_step(&j->page) : words_step(a->v, &j->word, &j->answer);
    return more;
}

static void page_on_request(void *arg, struct http_request *q, const char *path, const char *query)
{
    struct admin *a = arg;
    const char *name = admin_on_request(a->v, path);
    if (name && actions_take(a->actions, q, name, query, false)) return;
    struct pending_answer *j = xcalloc(1, sizeof *j);
    list_init(&j->link);
    j->request = q;
    bool more = admin_request(a->v, path, query, &j->page);
    if (more) more = job_step(a, j);
    if (more) {
        begin(a, j);
        return;
    }
    http_answer(q, j->page.found ? HTTP_STATUS_OK : HTTP_STATUS_NOT_FOUND, j->page.type, &j->page.body);
    job_free(j);
}

/* POST is not allowed for read-only commands. Like in Apache, an unknown command gives 404 for any method. */
static void page_posted(void *arg, struct http_request *q, const char *path, const char *query)
{
    struct admin *a = arg;
    const char *name = admin_on_request(a->v, path);
    if (name && actions_take(a->actions, q, name, query, true)) return;
    if (name && *name != '\0' && !admin_command_find(name))
        page_on_request(arg, q, path, query);
    else
        http_answer(q, HTTP_STATUS_NO_METHOD, NULL, &(struct bytes){0});
}

static void metrics_on_request(void *arg, struct http_request *q, const char *path, const char *query)
{
    (void)query;
    struct admin *a = arg;
    struct bytes body = {0};
    bool found = strcmp(path, "/metrics") == 0;
    if (found) metrics_put_prometheus(a->v, &body);
    http_answer(q, found ? HTTP_STATUS_OK : HTTP_STATUS_NOT_FOUND,
                found ? "text/plain; version=0.0.4; charset=utf-8" : NULL, &body);
}

enum net_word admin_word(struct admin *a, int64_t asker, struct slice bytes, struct bytes *answer)
{
    struct words_answer word = {0};
    enum net_word said = words_request(a->v, bytes, answer, &word);
    if (said != WORD_LATER) return said;
    struct pending_answer *j = xcalloc(1, sizeof *j);
    list_init(&j->link);
    j->asker = asker;
    j->word = word;
    j->answer = *answer;
    *answer = (struct bytes){0};
    if (job_step(a, j)) {
        begin(a, j);
        return WORD_LATER;
    }
    *answer = j->answer;
    j->answer = (struct bytes){0};
    job_free(j);
    return WORD_ANSWERED;
}

static void http_client_gone(void *arg, struct http_request *q)
{
    struct admin *a = arg;
    actions_gone(a->actions, q);
    list_each_safe(l, &a->jobs) {
        struct pending_answer *j = list_entry(l, struct pending_answer, link);
        if (j->request == q) job_free(j);
    }
}

/* Continues one answer, then returns to the event loop. */
static void go_on(void *arg)
{
    struct admin *a = arg;
    if (list_empty(&a->jobs)) return;
    struct pending_answer *j = list_first(&a->jobs, struct pending_answer, link);
    list_remove(&j->link);
    bool gone = !j->request && !net_awaits_answer(a->net, j->asker);
    if (!gone && job_step(a, j)) {
        list_append(&a->jobs, &j->link);
    } else {
        if (j->request)
            http_answer(j->request, HTTP_STATUS_OK, j->page.type, &j->page.body);
        else if (!gone)
            net_answer(a->net, j->asker, &j->answer);
        job_free(j);
    }
    if (!list_empty(&a->jobs)) waiter_after(a->next, 0);
}

/* --- ports --- */

static void trouble(void *arg, const char *text)
{
    (void)arg;
    log_line(LOG_WARN_LINE, "%s", text);
}

static struct http *listen_at(struct admin *a, const char *host, int port, struct http_tls tls, http_request_fn *asked,
                              struct address *at, char **why)
{
    enum { SNAPSHOT_MAX = 1 << 30, METRICS_IDLE_MS = 30000 };
    bool pages = asked == page_on_request;
    const struct http_config config = {.loop = a->loop,
                                       .idle_ms = pages ? a->v->conf->admin_idle_ms : METRICS_IDLE_MS,
                                       .posted_max = pages && a->v->conf->admin_restore ? SNAPSHOT_MAX : 0,
                                       .tls = tls,
                                       .arg = a,
                                       .asked = asked,
                                       .posted = pages ? page_posted : NULL,
                                       .gone = http_client_gone,
                                       .trouble = trouble};
    struct addresses found;
    int problem = names_find(&found, *host ? host : "127.0.0.1", (uint16_t)port);
    if (problem != 0) {
        fail_with(why, "%s: %s", host, names_problem(problem));
        return NULL;
    }
    struct http *h = http_new(&config, &found.list[0], why);
    if (h) *at = found.list[0];
    return h;
}

/* Returns false if HTTPS is configured but not possible. */
static bool open_tls(struct admin *a)
{
    const struct conf *c = a->v->conf;
    char *why = NULL;
    if (!c->admin_unified && !c->admin_https) return true;
    a->tls = security_admin_tls(c, &why);
    if (a->tls) return true;
    log_line(LOG_WARN_LINE, "the admin pages are disabled, because HTTPS is not possible: %s", why);
    free(why);
    return false;
}

/* If the default port is in use, any free port is used, because many programs have the same default. */
static void open_pages(struct admin *a)
{
    const struct conf *c = a->v->conf;
    char *why = NULL, at[ADDRESS_TEXT_MAX];
    if (!open_tls(a)) return;
    const struct http_tls tls = {a->tls, c->admin_https};
    if (c->admin_port_given || !a->v->leaves_default_port)
        a->pages = listen_at(a, c->admin_address, c->admin_port, tls, page_on_request, &a->pages_at, &why);
    if (!a->pages && !c->admin_port_given)
        a->pages = listen_at(a, c->admin_address, 0, tls, page_on_request, &a->pages_at, &why);
    if (!a->pages) {
        log_line(LOG_WARN_LINE,
                 "the admin pages are disabled: %s; set admin.serverPort=0 to use any free port, or set "
                 "admin.enableServer=false",
                 why);
        free(why);
        return;
    }
    free(why);
    a->pages_url =
        xasprintf("%s://%s%s", c->admin_https ? "https" : "http", address_text(&a->pages_at, at), c->admin_url);
    log_line(LOG_INFO_LINE, "admin pages are at %s", a->pages_url);
}

static struct http *serve_metrics(struct admin *a, int port, struct http_tls tls)
{
    char *why = NULL, at[ADDRESS_TEXT_MAX];
    struct address bound;
    struct http *h = listen_at(a, a->v->conf->metrics_host, port, tls, metrics_on_request, &bound, &why);
    if (!h) {
        log_line(LOG_WARN_LINE, "the metrics page is disabled: %s; set metricsProvider.%s=0 to use any free port", why,
                 tls.required ? "httpsPort" : "httpPort");
        free(why);
        return NULL;
    }
    char *url = xasprintf("%s://%s/metrics", tls.required ? "https" : "http", address_text(&bound, at));
    log_line(LOG_INFO_LINE, "metrics are at %s", url);
    if (!a->metrics_url)
        a->metrics_url = url;
    else
        free(url);
    return h;
}

static void open_metrics(struct admin *a)
{
    const struct conf *c = a->v->conf;
    char *why = NULL;
    bool https = c->metrics_https_port >= 0, plain = !https || c->metrics_port_given;
    bool shared = https && plain && c->metrics_port == c->metrics_https_port && c->metrics_port != 0;
    if (https) a->metrics_tls = security_metrics_tls(c, &why);
    if (https && !a->metrics_tls) log_line(LOG_WARN_LINE, "the metrics page is not available with HTTPS: %s", why);
    free(why);
    if (plain) a->metrics = serve_metrics(a, c->metrics_port, (struct http_tls){shared ? a->metrics_tls : NULL, false});
    if (a->metrics_tls && !shared)
        a->secure_metrics = serve_metrics(a, c->metrics_https_port, (struct http_tls){a->metrics_tls, true});
}

/* --- creation and deletion --- */

struct admin *admin_new(struct loop *l, struct admin_state *v, struct net *n)
{
    struct admin *a = xcalloc(1, sizeof *a);
    a->v = v;
    a->net = n;
    a->loop = l;
    list_init(&a->jobs);
    a->next = waiter_timer(l, go_on, a);
    a->actions = actions_new(l, v, n);
    if (v->conf->admin_enabled) open_pages(a);
    if (strcmp(v->conf->metrics_provider, prometheus) == 0) open_metrics(a);
    return a;
}

struct actions *admin_actions(struct admin *a)
{
    return a->actions;
}

void admin_pause(struct admin *a)
{
    list_each_safe(l, &a->jobs) {
        struct pending_answer *j = list_entry(l, struct pending_answer, link);
        if (j->request) http_answer(j->request, HTTP_STATUS_OFF, NULL, &(struct bytes){0});
        job_free(j);
    }
}

void admin_use(struct admin *a, struct net *n)
{
    a->net = n;
    actions_use(a->actions, n);
}

void admin_free(struct admin *a)
{
    if (!a) return;
    http_free(a->pages);
    http_free(a->metrics);
    http_free(a->secure_metrics);
    actions_free(a->actions);
    list_each_safe(l, &a->jobs) job_free(list_entry(l, struct pending_answer, link));
    waiter_free(a->next);
    tls_context_free(a->tls);
    tls_context_free(a->metrics_tls);
    free(a->pages_url);
    free(a->metrics_url);
    free(a);
}

const char *admin_pages_url(const struct admin *a)
{
    return a->pages_url ? a->pages_url : "";
}

const char *admin_metrics_url(const struct admin *a)
{
    return a->metrics_url ? a->metrics_url : "";
}

const struct address *admin_pages_address(const struct admin *a)
{
    return &a->pages_at;
}
