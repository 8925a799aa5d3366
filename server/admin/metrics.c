/* One table of metrics, and three output formats. */
#include "admin/metrics.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/version.h"
#include "base/xalloc.h"
#include "os/clock.h"
#include "os/process/platform.h"
#include "tree/tree.h"
#include "tree/watch.h"
#include "zab/metrics.h"

enum metric_kind { GAUGE, COUNTER, SUMMARY, DETAIL };
enum unit { PLAIN, US };

struct metric {
    const char *name, *help;
    struct slice of; /* a znode of the root, if the metric has a value for each; p is NULL otherwise */
    bool again;      /* the previous value had the same name */
    enum metric_kind kind;
    enum unit unit;
    int64_t n;                  /* for GAUGE and COUNTER */
    const char *text;           /* for GAUGE: a value that is not an integer, or NULL */
    const struct summary *many; /* for SUMMARY and DETAIL */
};

/* Metrics of Apache for events that cannot happen here; they are always 0. */
#define NEVER(F)                                                                                                       \
    F(dead_watchers_queued, "always 0: watches of a closed connection are deleted immediately")                        \
    F(dead_watchers_cleared, "always 0: watches of a closed connection are deleted immediately")                       \
    F(add_dead_watcher_stall_time, "always 0: watches of a closed connection are deleted immediately")                 \
    F(response_packet_cache_hits, "always 0: zkserver has no response cache")                                          \
    F(response_packet_cache_misses, "always 0: zkserver has no response cache")                                        \
    F(response_packet_get_children_cache_hits, "always 0: zkserver has no response cache")                             \
    F(response_packet_get_children_cache_misses, "always 0: zkserver has no response cache")                           \
    F(requests_not_forwarded_to_commit_processor, "there is one request queue")                                        \
    F(skip_learner_request_to_next_processor_count, "there is one request queue")                                      \
    F(ensemble_auth_success, "ensembles have no names")                                                                \
    F(ensemble_auth_fail, "ensembles have no names")                                                                   \
    F(ensemble_auth_skip, "ensembles have no names")                                                                   \
    F(insecure_admin_count, "always 0: the admin pages use only plain HTTP")

typedef void metric_fn(void *arg, const struct metric *m);

/* --- quotas, with a value for each znode of the root that has some --- */

struct quotas {
    struct quota_sums *all;
    size_t n;
};

static void add_quota(void *arg, const struct quota_sums *s)
{
    struct quotas *q = arg;
    q->all = xrealloc(q->all, (q->n + 1) * sizeof *q->all);
    q->all[q->n++] = *s;
}

static void each_quota(const struct admin_state *v, metric_fn *fn, void *arg)
{
    static const struct {
        const char *name, *help;
        size_t offset;
        bool limit;
    } gauges[] = {
        {"quota_count_limit_per_namespace", "quota for the number of znodes", offsetof(struct quota_sums, count_limit),
         true},
        {"quota_bytes_limit_per_namespace", "quota for the data size in bytes",
         offsetof(struct quota_sums, bytes_limit), true},
        {"quota_count_usage_per_namespace", "znodes with a quota", offsetof(struct quota_sums, count), false},
        {"quota_bytes_usage_per_namespace", "bytes of data below a znode that has a quota",
         offsetof(struct quota_sums, bytes), false},
    };
    struct quotas q = {0};
    tree_each_quota_sums(zab_tree(core_zab(v->core)), add_quota, &q);
    for (size_t i = 0; i < sizeof gauges / sizeof *gauges; i++) {
        struct metric m = {.name = gauges[i].name, .help = gauges[i].help};
        for (size_t k = 0; k < q.n; k++) {
            if (!(gauges[i].limit ? q.all[k].limited : q.all[k].used)) continue;
            m.of = q.all[k].name;
            m.n = *(const int64_t *)(const void *)((const char *)&q.all[k] + gauges[i].offset);
            fn(arg, &m);
            m.again = true;
        }
    }
    free(q.all);
    struct metric m = {
        .name = "quota_exceeded_error_per_namespace", .help = "writes rejected because of a quota", .kind = COUNTER};
    for (const struct name_count *c = core_metrics(v->core)->quota_exceeded; c; c = c->next) {
        m.of = slice_of(c->name, c->len);
        m.n = c->n;
        fn(arg, &m);
        m.again = true;
    }
}

/* --- table --- */

/* Formats a number like Java's double. */
static void put_chance(char *text, size_t size, double chance)
{
    int n = snprintf(text, size, "%.10g", chance);
    if (!strchr(text, '.') && !strchr(text, 'e')) snprintf(text + n, size - (size_t)n, ".0");
}

static void each_gauge(const struct admin_state *v, const struct figures *f, metric_fn *fn, void *arg)
{
    struct bytes avg = {0};
    const struct core_status *s = &f->s;
    struct loop_load load = {0};
    if (v->loop) loop_load(v->loop, &load);
    put_average(&avg, s->latency_total_us, s->latency_count);
    char chance[32];
    int64_t handshakes = v->net ? (int64_t)net_handshakes(v->net) : 0;
    int64_t failed_handshakes = core_metrics(v->core)->unsuccessful_handshake; /* Apache does not count SASL here */
    put_chance(chance, sizeof chance, s->drop_chance);
    const struct metric gauges[] = {
        {.name = "avg_latency", .help = "average request latency in ms", .text = bytes_text(&avg)},
        {.name = "max_latency", .help = "maximum request latency in ms", .n = s->latency_max_us / 1000},
        {.name = "min_latency", .help = "minimum request latency in ms", .n = s->latency_min_us / 1000},
        {.name = "packets_received", .help = "received requests and four-letter words", .n = f->received},
        {.name = "packets_sent", .help = "sent replies and watch events", .n = f->sent},
        {.name = "num_alive_connections", .help = "client connections", .n = f->connections},
        {.name = "outstanding_requests", .help = "requests waiting for a commit", .n = s->outstanding},
        {.name = "uptime", .help = "uptime in ms", .n = (clock_us() - v->started_us) / 1000},
        {.name = "znode_count", .help = "znodes", .n = s->znodes},
        {.name = "watch_count", .help = "number of watches that clients have set on this server", .n = s->watches},
        {.name = "ephemerals_count", .help = "ephemeral znodes", .n = s->ephemerals},
        {.name = "approximate_data_size", .help = "approximate size of paths and data in bytes", .n = s->data_size},
        {.name = "global_sessions", .help = "global sessions in the ensemble", .n = s->sessions},
        {.name = "local_sessions", .help = "local sessions of this server", .n = s->local_sessions},
        {.name = "open_file_descriptor_count", .help = "open file descriptors", .n = platform_files_open()},
        {.name = "max_file_descriptor_count", .help = "maximum number of open file descriptors", .n = files_max()},
        {.name = "connection_drop_probability", .help = "probability that a new connection is dropped", .text = chance},
        {.name = "last_client_response_size", .help = "size of the last reply in bytes", .n = s->reply_last},
        {.name = "max_client_response_size", .help = "size of the largest reply in bytes", .n = s->reply_max},
        {.name = "min_client_response_size", .help = "size of the smallest reply in bytes", .n = s->reply_min},
        {.name = "loop_turns", .help = "event loop iterations", .n = load.iterations},
        {.name = "loop_turn_max_us", .help = "longest event loop iteration in microseconds", .n = load.longest_us},
        {.name = "loop_turn_max_cpu_us",
         .help = "highest CPU time of one event loop iteration, in microseconds",
         .n = load.longest_cpu_us},
        {.name = "outstanding_tls_handshake", .help = "TLS handshakes in progress", .n = handshakes},
        {.name = "auth_failed_count", .help = "failed TLS handshakes of clients", .n = failed_handshakes},
        {.name = "non_mtls_remote_conn_count", .help = "remote connections without a client certificate", .n = 0},
        {.name = "non_mtls_local_conn_count", .help = "local connections without a client certificate", .n = 0},
    };
    for (size_t i = 0; i < sizeof gauges / sizeof *gauges; i++) fn(arg, &gauges[i]);
    bytes_free(&avg);
}

static void each_gauge_of_ensemble(const struct admin_state *v, const struct figures *f, metric_fn *fn, void *arg)
{
    const struct core_status *s = &f->s;
    int64_t leads_ms = v->leading_us != 0 ? (clock_us() - v->leading_us) / 1000 : 0;
    const struct metric leads[] = {
        {.name = "learners", .help = "connected followers and observers", .n = s->learners},
        {.name = "synced_followers", .help = "synchronised followers", .n = s->synced_followers},
        {.name = "synced_non_voting_followers", .help = "non-voting followers", .n = s->synced_non_voters},
        {.name = "synced_observers", .help = "synchronised observers", .n = s->synced_observers},
        {.name = "pending_syncs",
         .help = "learners that are synchronising",
         .n = s->learners - s->synced_followers - s->synced_observers},
        {.name = "leader_uptime", .help = "ms since this server became leader", .n = leads_ms},
        {.name = "last_proposal_size", .help = "size of the last proposal in bytes", .n = s->proposal_last},
        {.name = "max_proposal_size", .help = "size of the largest proposal in bytes", .n = s->proposal_max},
        {.name = "min_proposal_size", .help = "size of the smallest proposal in bytes", .n = s->proposal_min},
    };
    fn(arg, &(struct metric){
                .name = "quorum_size", .help = "voters", .n = (int64_t)membership_voters(&v->conf->membership)});
    if (zab_hosts_observers(core_zab(v->core)))
        fn(arg,
           &(struct metric){.name = "synced_observers", .help = "synchronised observers", .n = s->synced_observers});
    if (s->state != PEER_LEADING) return;
    for (size_t i = 0; i < sizeof leads / sizeof *leads; i++) fn(arg, &leads[i]);
}

static void each(const struct admin_state *v, metric_fn *fn, void *arg)
{
    struct figures f;
    struct metrics *m = core_metrics(v->core);
    admin_state_figures(v, &f);
    if (v->store) store_figures(v->store, &m->fsynctime, &m->sync_processor_batch_size, false);
    each_gauge(v, &f, fn, arg);
    if (admin_state_shows_ensemble(&f.s)) each_gauge_of_ensemble(v, &f, fn, arg);
    /* Apache's leader counts reads as well. */
    int64_t prepared = m->requests_prepared + (f.s.state == PEER_LEADING ? m->readlatency.count : 0);
    fn(arg, &(struct metric){.name = "prep_processor_request_queued",
                             .help = "requests that the leader received",
                             .kind = COUNTER,
                             .n = prepared});
    /* A standalone Apache server counts all requests here. */
    fn(arg, &(struct metric){.name = "sync_processor_request_queued",
                             .help = "transactions written to the log; on a standalone server, the number of requests",
                             .kind = COUNTER,
                             .n = f.s.standalone ? prepared : m->logged});
    fn(arg, &(struct metric){.name = "snapshot_error_count",
                             .help = "failed requests to the admin command `snapshot`",
                             .kind = COUNTER,
                             .n = v->snapshots.failed});
    fn(arg, &(struct metric){.name = "snapshot_rate_limited_count",
                             .help = "requests to the admin command `snapshot` that were rejected by the rate limit",
                             .kind = COUNTER,
                             .n = v->snapshots.too_soon});
    fn(arg, &(struct metric){.name = "restore_error_count",
                             .help = "failed requests to the admin command `restore`",
                             .kind = COUNTER,
                             .n = v->restores.failed});
    fn(arg, &(struct metric){.name = "restore_rate_limited_count",
                             .help = "requests to the admin command `restore` that were rejected by the rate limit",
                             .kind = COUNTER,
                             .n = v->restores.too_soon});
    fn(arg, &(struct metric){
                .name = "restore_time", .help = "restoring", .kind = SUMMARY, .unit = US, .many = &v->restore_time});
#define SHOW_COUNTER(key, about) fn(arg, &(struct metric){.name = #key, .help = about, .kind = COUNTER, .n = m->key});
#define SHOW_SUMMARY(key, in, about)                                                                                   \
    fn(arg, &(struct metric){.name = #key, .help = about, .kind = SUMMARY, .unit = in, .many = &m->key});
#define SHOW_DETAIL(key, in, about)                                                                                    \
    fn(arg, &(struct metric){.name = #key, .help = about, .kind = DETAIL, .unit = in, .many = &m->key});
#define SHOW_NEVER(key, about) fn(arg, &(struct metric){.name = #key, .help = about, .kind = COUNTER});
    fn(arg, &(struct metric){.name = "outstanding_changes_queued",
                             .help = "znode changes proposed while leading",
                             .kind = COUNTER,
                             .n = m->outstanding_changes_removed + f.s.changes});
    each_quota(v, fn, arg);
    METRICS(SHOW_COUNTER, SHOW_SUMMARY, SHOW_DETAIL)
    NEVER(SHOW_NEVER)
}

/* --- Apache's expansion of a summary to several values --- */

static int64_t value_to_print(const struct metric *m, int64_t v)
{
    return m->unit == US ? v / 1000 : v;
}

/* Calls put for avg_, min_, max_, cnt_, sum_ and, for a DETAIL, four quantiles. text is NULL for integers. */
static void expand(const struct metric *m, void (*put)(void *arg, const char *name, int64_t n, const char *text),
                   void *arg)
{
    static const struct {
        const char *prefix;
        double part;
    } quantiles[] = {{"p50_", 0.5}, {"p95_", 0.95}, {"p99_", 0.99}, {"p999_", 0.999}};
    const struct summary *s = m->many;
    char name[128];
    struct bytes avg = {0};
    put_average(&avg, m->unit == US ? s->sum : s->sum * 1000, s->count);
    const struct {
        const char *prefix;
        int64_t n;
        const char *text;
    } rows[] = {{"avg_", 0, bytes_text(&avg)},
                {"min_", value_to_print(m, s->min), NULL},
                {"max_", value_to_print(m, s->max), NULL},
                {"cnt_", s->count, NULL},
                {"sum_", value_to_print(m, s->sum), NULL}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        snprintf(name, sizeof name, "%s%s", rows[i].prefix, m->name);
        put(arg, name, rows[i].n, rows[i].text);
    }
    for (size_t i = 0; m->kind == DETAIL && i < sizeof quantiles / sizeof *quantiles; i++) {
        snprintf(name, sizeof name, "%s%s", quantiles[i].prefix, m->name);
        put(arg, name, value_to_print(m, summary_quantile(s, quantiles[i].part)), NULL);
    }
    bytes_free(&avg);
}

static void put_line_of(void *arg, const char *name, int64_t n, const char *text)
{
    if (text)
        bytes_printf(arg, "zk_%s\t%s\n", name, text);
    else
        bytes_printf(arg, "zk_%s\t%" PRId64 "\n", name, n);
}

static void put_field_of(void *arg, const char *name, int64_t n, const char *text)
{
    if (text)
        json_put_raw(arg, name, slice_str(text));
    else
        json_put_int(arg, name, n);
}

/* Calls put for each value of a metric. */
static void put_values(const struct metric *m, void (*put)(void *arg, const char *name, int64_t n, const char *text),
                       void *arg)
{
    char *name = m->of.p ? xasprintf("%.*s_%s", SLICE_ARG(m->of), m->name) : NULL;
    if (m->many)
        expand(m, put, arg);
    else
        put(arg, name ? name : m->name, m->n, m->text);
    free(name);
}

static void put_line(void *arg, const struct metric *m)
{
    put_values(m, put_line_of, arg);
}

static void put_field(void *arg, const struct metric *m)
{
    put_values(m, put_field_of, arg);
}

/* --- Prometheus --- */

static void put_number(struct bytes *b, const struct metric *m, int64_t v)
{
    if (m->unit == US)
        bytes_printf(b, "%" PRId64 ".%03d\n", v / 1000, (int)(v % 1000));
    else
        bytes_printf(b, "%" PRId64 ".0\n", v);
}

/* Without observations the value is NaN, as in Prometheus' client libraries. */
static void put_quantile(struct bytes *b, const struct metric *m, const char *part, double value)
{
    bytes_printf(b, "%s{quantile=\"%s\"} ", m->name, part);
    if (m->many->count == 0)
        bytes_printf(b, "NaN\n");
    else
        put_number(b, m, summary_quantile(m->many, value));
}

static void put_label(struct bytes *b, struct slice text)
{
    for (int32_t i = 0; i < text.len; i++) {
        if (text.p[i] == '"' || text.p[i] == '\\') bytes_u8(b, '\\');
        bytes_u8(b, text.p[i]);
    }
}

static void put_prometheus(void *arg, const struct metric *m)
{
    static const char *const types[] = {"gauge", "counter", "summary", "summary"};
    struct bytes *b = arg;
    if (!m->again) bytes_printf(b, "# HELP %s %s\n# TYPE %s %s\n", m->name, m->help, m->name, types[m->kind]);
    if (m->of.p) {
        bytes_printf(b, "%s{key=\"", m->name);
        put_label(b, m->of);
        bytes_printf(b, "\"} %" PRId64 ".0\n", m->n);
        return;
    }
    if (!m->many) {
        if (m->text)
            bytes_printf(b, "%s %s\n", m->name, m->text);
        else
            bytes_printf(b, "%s %" PRId64 ".0\n", m->name, m->n);
        return;
    }
    put_quantile(b, m, "0.5", 0.5);
    if (m->kind == DETAIL) {
        put_quantile(b, m, "0.9", 0.9); /* up to 3.9 */
        put_quantile(b, m, "0.95", 0.95);
        put_quantile(b, m, "0.99", 0.99);
    }
    bytes_printf(b, "%s_count %" PRId64 ".0\n%s_sum ", m->name, m->many->count, m->name);
    put_number(b, m, m->many->sum);
}

static void put_total(void *arg, const struct metric *m)
{
    static const char end[] = "_total";
    size_t len = strlen(m->name);
    if (m->kind != COUNTER || (len >= sizeof end && strcmp(m->name + len - strlen(end), end) == 0)) return;
    struct metric total = *m;
    char *name = xasprintf("%s%s", m->name, end);
    total.name = name;
    put_prometheus(arg, &total);
    free(name);
}

/* --- public functions --- */

void metrics_put_lines(const struct admin_state *v, struct bytes *b)
{
    struct figures f;
    admin_state_figures(v, &f);
    bytes_printf(b, "zk_version\t%s\nzk_server_state\t%s\n", version_text(), f.mode);
    if (admin_state_shows_ensemble(&f.s)) {
        bytes_printf(b, "zk_peer_state\t");
        admin_state_peer_state(v, &f.s, b);
        bytes_u8(b, '\n');
    }
    each(v, put_line, b);
}

void metrics_put_fields(const struct admin_state *v, struct json_writer *p)
{
    struct figures f;
    struct bytes state = {0};
    admin_state_figures(v, &f);
    json_put_text(p, "version", version_text());
    json_put_text(p, "server_state", f.mode);
    admin_state_peer_state(v, &f.s, &state);
    if (admin_state_shows_ensemble(&f.s)) json_put_slice(p, "peer_state", bytes_slice(&state));
    bytes_free(&state);
    each(v, put_field, p);
}

/* Up to 3.9, counters have the names of the metrics. From 3.10 on, all end with _total. */
void metrics_put_prometheus(const struct admin_state *v, struct bytes *b)
{
    each(v, put_prometheus, b);
    each(v, put_total, b);
}

void metrics_event(struct metrics_clock *c, struct metrics *m, const struct trace_event *f)
{
    switch (f->kind) {
    case TRACE_STATE:
        c->leads = f->as.TRACE_STATE.state == PEER_LEADING;
        if (f->as.TRACE_STATE.state == PEER_LOOKING) m->looking_count++;
        if (f->as.TRACE_STATE.state == PEER_LOOKING) c->looking_us = f->at_us;
        if (c->idle_us == 0) c->idle_us = f->at_us;
        break;
    case TRACE_ELECTED:
        if (c->looking_us != 0) summary_add(&m->election_time, f->at_us - c->looking_us);
        c->looking_us = 0;
        break;
    case TRACE_SERVING:
        if (c->idle_us != 0)
            summary_add(c->leads ? &m->leader_unavailable_time : &m->unavailable_time, f->at_us - c->idle_us);
        c->idle_us = 0;
        break;
    case TRACE_NOT_SERVING: c->idle_us = f->at_us; break;
    case TRACE_SYNC_SENT:
        if (f->as.TRACE_SYNC_SENT.mode == SYNC_SNAP)
            m->snap_count++;
        else
            m->diff_count++;
        break;
    case TRACE_SESSION_EXPIRED: m->stale_sessions_expired++; break;
    case TRACE_FATAL: m->unrecoverable_error_count++; break;
    case TRACE_PEER_REJECTED:
        if (f->as.TRACE_PEER_REJECTED.reason == REASON_TOO_LONG) m->large_requests_rejected++;
        break;
    default: break;
    }
}
