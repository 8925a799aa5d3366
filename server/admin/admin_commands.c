/* The commands of the admin pages. */
#include "admin/admin_commands.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/metrics.h"
#include "admin/version.h"
#include "net/http.h"
#include "os/clock.h"
#include "tree/tree.h"
#include "tree/watch.h"

const char admin_not_serving[] = "This ZooKeeper instance is not currently serving requests";
static const char json[] = "application/json";

enum { NO_REPORT = -1 };

struct admin_command {
    const char *name, *alias[2];
    bool unserved; /* also answered without a quorum */
    admin_put_fn *put;
    int report; /* follows the fields; or NO_REPORT */
};

/* --- simple commands --- */

const char *admin_put_nothing(struct admin_state *v, const char *query, struct json_writer *p, char why[ADMIN_WHY_MAX])
{
    (void)v;
    (void)query;
    (void)p;
    (void)why;
    return NULL;
}

static const char *put_connection_reset(struct admin_state *v, const char *query, struct json_writer *p,
                                        char why[ADMIN_WHY_MAX])
{
    admin_state_reset_connections(v);
    return admin_put_nothing(v, query, p, why);
}

static const char *put_stat_reset(struct admin_state *v, const char *query, struct json_writer *p,
                                  char why[ADMIN_WHY_MAX])
{
    admin_state_reset(v);
    return admin_put_nothing(v, query, p, why);
}

static const char *put_dirs(struct admin_state *v, const char *query, struct json_writer *p, char why[ADMIN_WHY_MAX])
{
    json_put_int(p, "datadir_size", dir_size(v->conf->data_dir));
    json_put_int(p, "logdir_size", dir_size(v->conf->data_log_dir));
    return admin_put_nothing(v, query, p, why);
}

static const char *put_trace_mask(struct admin_state *v, const char *query, struct json_writer *p,
                                  char why[ADMIN_WHY_MAX])
{
    json_put_int(p, "tracemask", v->trace_mask);
    return admin_put_nothing(v, query, p, why);
}

static const char *set_trace_mask(struct admin_state *v, const char *query, struct json_writer *p,
                                  char why[ADMIN_WHY_MAX])
{
    struct bytes text = {0};
    bool given = http_query_get(query, "traceMask", &text);
    bytes_u8(&text, 0);
    char *rest;
    errno = 0;
    long long mask = strtoll((const char *)text.data, &rest, 10);
    bool good = given && text.len > 1 && *rest == '\0' && errno == 0 && text.data[0] > ' ';
    if (!given)
        snprintf(why, ADMIN_WHY_MAX, "setTraceMask requires long traceMask argument");
    else if (!good)
        snprintf(why, ADMIN_WHY_MAX, "setTraceMask requires long traceMask argument, got %s", (const char *)text.data);
    bytes_free(&text);
    if (!good) return why;
    v->trace_mask = mask;
    return put_trace_mask(v, query, p, why);
}

static const char *put_hash(struct admin_state *v, const char *query, struct json_writer *p, char why[ADMIN_WHY_MAX])
{
    const struct tree *t = zab_tree(core_zab(v->core));
    const struct zxid_digest *d;
    json_put_list(p, "digests");
    for (size_t i = 0; (d = tree_digest_log(t, i)); i++) {
        json_put_begin(p, NULL);
        json_put_int(p, "zxid", d->zxid);
        json_put_int(p, "digest", d->digest);
        json_put_int(p, "digest_version", d->version);
        json_put_end(p);
    }
    json_put_list_end(p);
    return admin_put_nothing(v, query, p, why);
}

static bool is_read_only(const struct admin_state *v)
{
    struct core_status s;
    core_status(v->core, &s);
    return s.service == SERVICE_READ_ONLY;
}

static const char *put_read_only(struct admin_state *v, const char *query, struct json_writer *p,
                                 char why[ADMIN_WHY_MAX])
{
    json_put_bool(p, "read_only", is_read_only(v));
    return admin_put_nothing(v, query, p, why);
}

static const char *put_last_snapshot(struct admin_state *v, const char *query, struct json_writer *p,
                                     char why[ADMIN_WHY_MAX])
{
    char zxid[24];
    snprintf(zxid, sizeof zxid, "%" PRIx64, (uint64_t)v->snapshot_zxid);
    json_put_text(p, "zxid", zxid);
    json_put_int(p, "timestamp", v->snapshot_s);
    return admin_put_nothing(v, query, p, why);
}

static const char *put_monitor(struct admin_state *v, const char *query, struct json_writer *p, char why[ADMIN_WHY_MAX])
{
    metrics_put_fields(v, p);
    return admin_put_nothing(v, query, p, why);
}

static const char *put_watch_summary(struct admin_state *v, const char *query, struct json_writer *p,
                                     char why[ADMIN_WHY_MAX])
{
    const struct watches *w = core_watches(v->core);
    json_put_int(p, "num_connections", (int64_t)watch_client_count(w, WATCH_DATA));
    json_put_int(p, "num_paths", (int64_t)watch_path_count(w, WATCH_DATA));
    json_put_int(p, "num_total_watches", (int64_t)watch_table_count(w, WATCH_DATA));
    return admin_put_nothing(v, query, p, why);
}

/* --- configuration --- */

static void put_path(struct json_writer *p, const char *key, const char *path)
{
    struct bytes full = {0};
    put_full_path(&full, path);
    json_put_slice(p, key, bytes_slice(&full));
    bytes_free(&full);
}

static const char *put_configuration(struct admin_state *v, const char *query, struct json_writer *p,
                                     char why[ADMIN_WHY_MAX])
{
    const struct conf *c = v->conf;
    json_put_int(p, "client_port", c->client_port);
    put_path(p, "data_dir", c->data_dir);
    put_path(p, "data_log_dir", c->data_log_dir);
    json_put_int(p, "tick_time", c->core.tick_ms);
    json_put_int(p, "max_client_cnxns", c->max_client_cnxns);
    json_put_int(p, "min_session_timeout", c->core.min_session_ms);
    json_put_int(p, "max_session_timeout", c->core.max_session_ms);
    json_put_int(p, "server_id", c->core.standalone ? 0 : c->myid);
    json_put_int(p, "client_port_listen_backlog", -1);
    return admin_put_nothing(v, query, p, why);
}

static const char *put_initial_configuration(struct admin_state *v, const char *query, struct json_writer *p,
                                             char why[ADMIN_WHY_MAX])
{
    json_put_text(p, "initial_configuration", v->conf->text);
    return admin_put_nothing(v, query, p, why);
}

static void put_variable(void *arg, const char *key, const char *value)
{
    json_put_text(arg, key, value);
}

static const char *put_environment(struct admin_state *v, const char *query, struct json_writer *p,
                                   char why[ADMIN_WHY_MAX])
{
    environment_each(put_variable, p);
    return admin_put_nothing(v, query, p, why);
}

/* Writes the Java system properties that Apache would have: all options that can be given as properties, with their
 * values. */
static const char *put_system_properties(struct admin_state *v, const char *query, struct json_writer *p,
                                         char why[ADMIN_WHY_MAX])
{
    size_t n;
    const struct conf_option *options = conf_options(&n);
    struct bytes value = {0};
    environment_each(put_variable, p);
    for (size_t i = 0; i < n; i++) {
        char key[128];
        bytes_clear(&value);
        if ((options[i].flags & CONF_PROPERTY) == 0 || !conf_value(v->conf, options[i].key, &value)) continue;
        snprintf(key, sizeof key, "zookeeper.%s", options[i].key);
        json_put_slice(p, key, bytes_slice(&value));
    }
    bytes_free(&value);
    return admin_put_nothing(v, query, p, why);
}

/* --- statistics --- */

static void put_sizes(struct json_writer *p, const char *key, int64_t last, int64_t min, int64_t max)
{
    json_put_begin(p, key);
    json_put_int(p, "last_buffer_size", last);
    json_put_int(p, "min_buffer_size", min);
    json_put_int(p, "max_buffer_size", max);
    json_put_end(p);
}

static void put_figures(const struct admin_state *v, const struct figures *f, struct json_writer *p)
{
    const struct core_status *s = &f->s;
    struct bytes avg = {0};
    put_average(&avg, s->latency_total_us, s->latency_count);
    json_put_begin(p, "server_stats");
    json_put_int(p, "packets_sent", f->sent);
    json_put_int(p, "packets_received", f->received);
    json_put_int(p, "fsync_threshold_exceed_count", v->slow_syncs);
    put_sizes(p, "client_response_stats", s->reply_last, s->reply_min, s->reply_max);
    json_put_int(p, "data_dir_size", dir_size(v->conf->data_dir));
    json_put_int(p, "log_dir_size", dir_size(v->conf->data_log_dir));
    json_put_bool(p, "provider_null", false);
    json_put_text(p, "server_state", f->mode);
    json_put_int(p, "last_processed_zxid", s->zxid);
    json_put_int(p, "outstanding_requests", s->outstanding);
    json_put_raw(p, "avg_latency", slice_str(bytes_text(&avg)));
    json_put_int(p, "max_latency", s->latency_max_us / 1000);
    json_put_int(p, "min_latency", s->latency_min_us / 1000);
    json_put_int(p, "num_alive_client_connections", f->connections);
    json_put_int(p, "uptime", (clock_us() - v->started_us) / 1000);
    json_put_int(p, "auth_failed_count", core_metrics(v->core)->unsuccessful_handshake);
    json_put_int(p, "non_mtlsremote_conn_count", 0);
    json_put_int(p, "non_mtlslocal_conn_count", 0);
    json_put_end(p);
    bytes_free(&avg);
}

static const char *put_server_stats(struct admin_state *v, const char *query, struct json_writer *p,
                                    char why[ADMIN_WHY_MAX])
{
    struct figures f;
    admin_state_figures(v, &f);
    json_put_text(p, "version", version_text());
    json_put_bool(p, "read_only", f.s.service == SERVICE_READ_ONLY);
    put_figures(v, &f, p);
    put_sizes(p, "client_response", f.s.reply_last, f.s.reply_min, f.s.reply_max);
    if (!f.s.standalone && f.s.state == PEER_LEADING)
        put_sizes(p, "proposal_stats", f.s.proposal_last, f.s.proposal_min, f.s.proposal_max);
    json_put_int(p, "node_count", f.s.znodes);
    return admin_put_nothing(v, query, p, why);
}

/* --- the commands --- */

/* In the order of the list of commands. */
static const struct admin_command commands[] = {
    {"configuration", {"conf", "config"}, false, put_configuration, NO_REPORT},
    {"connection_stat_reset", {"crst"}, false, put_connection_reset, NO_REPORT},
    {"connections", {"cons"}, false, admin_put_nothing, REPORT_CONNECTIONS_FULL},
    {"dirs", {NULL}, false, put_dirs, NO_REPORT},
    {"dump", {NULL}, false, admin_put_nothing, REPORT_DUMP},
    {"environment", {"env", "envi"}, true, put_environment, NO_REPORT},
    {"get_trace_mask", {"gtmk"}, true, put_trace_mask, NO_REPORT},
    {"hash", {NULL}, false, put_hash, NO_REPORT},
    {"initial_configuration", {"icfg"}, false, put_initial_configuration, NO_REPORT},
    {"is_read_only", {"isro"}, false, put_read_only, NO_REPORT},
    {"last_snapshot", {"lsnp"}, false, put_last_snapshot, NO_REPORT},
    {"leader", {"lead"}, false, admin_put_leader, NO_REPORT},
    {"monitor", {"mntr"}, false, put_monitor, NO_REPORT},
    {"observer_connection_stat_reset", {"orst"}, false, admin_put_nothing, NO_REPORT},
    {"observers", {"obsr"}, false, admin_put_observers, NO_REPORT},
    {"restore",
     {"rest"},
     false,
     admin_put_nothing,
     NO_REPORT}, /* server/runtime/actions.c implements this one and two others */
    {"ruok", {NULL}, false, admin_put_nothing, NO_REPORT},
    {"server_stats", {"srvr"}, false, put_server_stats, NO_REPORT},
    {"set_trace_mask", {"stmk"}, true, set_trace_mask, NO_REPORT},
    {"shed_connections", {"shed"}, false, admin_put_nothing, NO_REPORT},
    {"snapshot", {"snap"}, false, admin_put_nothing, NO_REPORT},
    {"stat_reset", {"srst"}, false, put_stat_reset, NO_REPORT},
    {"stats", {"stat"}, false, put_server_stats, REPORT_CONNECTIONS},
    {"system_properties", {"sysp"}, true, put_system_properties, NO_REPORT},
    {"voting_view", {NULL}, false, admin_put_voting_view, NO_REPORT},
    {"watch_summary", {"wchs"}, false, put_watch_summary, NO_REPORT},
    {"watches", {"wchc"}, false, admin_put_nothing, REPORT_WATCHES_BY_SESSION},
    {"watches_by_path", {"wchp"}, false, admin_put_nothing, REPORT_WATCHES_BY_PATH},
    {"zabstate", {NULL}, true, admin_put_zab_state, NO_REPORT},
};
enum { N_COMMANDS = sizeof commands / sizeof *commands };

const char *admin_command_name(size_t i)
{
    return i < N_COMMANDS ? commands[i].name : NULL;
}

static const struct admin_command *find(const char *name)
{
    for (size_t i = 0; i < N_COMMANDS; i++) {
        const struct admin_command *c = &commands[i];
        if (strcmp(c->name, name) == 0) return c;
        for (size_t j = 0; j < 2; j++)
            if (c->alias[j] && strcmp(c->alias[j], name) == 0) return c;
    }
    return NULL;
}

const char *admin_command_find(const char *asked)
{
    const struct admin_command *c = find(asked);
    return c ? c->name : NULL;
}

const char *admin_on_request(const struct admin_state *v, const char *path)
{
    const char *url = v->conf->admin_url;
    size_t len = strlen(url);
    while (len > 1 && url[len - 1] == '/') len--;
    if (len == 1) len = 0;
    if (strncmp(path, url, len) != 0 || (path[len] != '\0' && path[len] != '/')) return NULL;
    return path[len] == '/' ? path + len + 1 : "";
}

static void list(const struct admin_state *v, struct admin_answer *a)
{
    const char *url = v->conf->admin_url;
    size_t len = strlen(url);
    while (len > 0 && url[len - 1] == '/') len--;
    a->type = "text/html;charset=utf-8";
    for (size_t i = 0; i < N_COMMANDS; i++)
        bytes_printf(&a->body, "<a href=\"%.*s/%s\">%s</a>\n<br/>\n", (int)len, url, commands[i].name,
                     commands[i].name);
}

static bool run_command(struct admin_state *v, const char *name, const char *query, struct admin_answer *a)
{
    const struct admin_command *c = find(name);
    struct core_status s;
    char why[ADMIN_WHY_MAX];
    a->type = json;
    a->page = (struct json_writer){.to = &a->body};
    json_put_begin(&a->page, NULL);
    core_status(v->core, &s);
    if (!c) {
        struct bytes unknown = {0};
        bytes_printf(&unknown, "Unknown command: %s", name);
        admin_end(&a->page, name, bytes_text(&unknown));
        bytes_free(&unknown);
        return false;
    }
    if (!c->unserved && s.service == SERVICE_NONE) {
        admin_end(&a->page, c->name, admin_not_serving);
        return false;
    }
    const char *error = c->put(v, query, &a->page, why);
    if (error) {
        json_put_text(&a->page, "error", error);
        json_put_text(&a->page, "command", c->name);
        json_put_end(&a->page);
        return false;
    }
    if (c->report == NO_REPORT) {
        admin_end(&a->page, c->name, NULL);
        return false;
    }
    a->command = c->name;
    a->report = report_new(v, (enum report_kind)c->report, &a->page);
    return true;
}

bool admin_request(struct admin_state *v, const char *path, const char *query, struct admin_answer *a)
{
    const char *name = admin_on_request(v, path);
    a->found = name != NULL;
    if (!a->found) return false;
    if (*name != '\0') return run_command(v, name, query, a);
    list(v, a);
    return false;
}

bool admin_step(struct admin_answer *a)
{
    if (report_step(a->report, &a->body)) return true;
    report_free(a->report);
    a->report = NULL;
    admin_end(&a->page, a->command, NULL);
    return false;
}

void admin_answer_free(struct admin_answer *a)
{
    report_free(a->report);
    bytes_free(&a->body);
    *a = (struct admin_answer){0};
}

/* The order is Apache's: "command" first, then "error". */
void admin_end(struct json_writer *p, const char *command, const char *error)
{
    json_put_text(p, "command", command);
    if (error)
        json_put_text(p, "error", error);
    else
        json_put_null(p, "error");
    json_put_end(p);
}
