/* Long answers about connections, watches and sessions. */
#include "admin/report_private.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/cursor.h"
#include "base/map.h"
#include "base/xalloc.h"
#include "os/clock.h"
#include "request/core.h"
#include "tree/tree.h"
#include "tree/watch.h"

enum { PIECE_BYTES = 512 * 1024 };

/* --- connections --- */

static int64_t wall_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

int64_t report_wall_of(int64_t monotonic_us)
{
    return wall_ms() - (clock_us() - monotonic_us) / 1000;
}

struct shown_client {
    char from[ADDRESS_TEXT_MAX];
    int ops;
    int64_t established_ms;
    struct core_client_status s;
};

static void look(const struct admin_report *r, const struct net_client *c, struct shown_client *shown)
{
    *shown = (struct shown_client){.ops = (c->reading ? 1 : 0) | (c->writing ? 4 : 0),
                                   .established_ms = report_wall_of(c->since_us)};
    address_text(c->from, shown->from);
    if (c->id < 0 || !core_client_status(r->v->core, c->id, &shown->s)) shown->s.received = c->asks;
}

static void connection_line(void *arg, const struct net_client *c)
{
    struct admin_report *r = arg;
    struct shown_client shown;
    look(r, c, &shown);
    const struct core_client_status *s = &shown.s;
    struct bytes *b = r->out;
    bytes_printf(b, " /%s[%x](queued=%" PRId64 ",recved=%" PRId64 ",sent=%" PRId64, shown.from, shown.ops, s->queued,
                 s->received, s->sent);
    if (r->full && s->session != 0) {
        bytes_printf(b, ",sid=0x%" PRIx64 ",lop=%s,est=%" PRId64 ",to=%" PRId32, (uint64_t)s->session,
                     op_name(s->last_op), shown.established_ms, s->timeout_ms);
        if (s->last_cxid >= 0) bytes_printf(b, ",lcxid=0x%" PRIx32, (uint32_t)s->last_cxid);
        bytes_printf(b, ",lzxid=0x%" PRIx64 ",lresp=%" PRId64 ",llat=%" PRId64, (uint64_t)s->last_zxid,
                     s->last_answer_us / 1000, s->last_latency_us / 1000);
        bytes_printf(b, ",minlat=%" PRId64 ",avglat=%" PRId64 ",maxlat=%" PRId64, s->min_latency_us / 1000,
                     s->answers > 0 ? s->total_latency_us / s->answers / 1000 : 0, s->max_latency_us / 1000);
    }
    bytes_printf(b, ")\n");
}

static void connection_fields(void *arg, const struct net_client *c)
{
    struct admin_report *r = arg;
    struct shown_client shown;
    look(r, c, &shown);
    const struct core_client_status *s = &shown.s;
    json_put_begin(r->p, NULL);
    json_put_text(r->p, "remote_socket_address", shown.from);
    json_put_int(r->p, "interest_ops", shown.ops);
    json_put_int(r->p, "outstanding_requests", s->queued);
    json_put_int(r->p, "packets_received", s->received);
    json_put_int(r->p, "packets_sent", s->sent);
    if (r->full) {
        json_put_int(r->p, "session_id", s->session);
        if (s->last_op == OP_ERROR)
            json_put_null(r->p, "last_operation");
        else
            json_put_text(r->p, "last_operation", op_name(s->last_op));
        json_put_int(r->p, "established", shown.established_ms);
        json_put_int(r->p, "session_timeout", s->timeout_ms);
        json_put_int(r->p, "last_cxid", s->last_cxid);
        json_put_int(r->p, "last_zxid", s->last_zxid);
        json_put_int(r->p, "last_response_time", s->last_answer_us / 1000);
        json_put_int(r->p, "last_latency", s->last_latency_us / 1000);
        json_put_int(r->p, "min_latency", s->min_latency_us / 1000);
        json_put_int(r->p, "avg_latency", s->answers > 0 ? s->total_latency_us / s->answers / 1000 : 0);
        json_put_int(r->p, "max_latency", s->max_latency_us / 1000);
    }
    json_put_end(r->p);
}

static bool connections(struct admin_report *r, struct bytes *out)
{
    if (report_begin_stage(r) && r->p) json_put_list(r->p, "connections");
    bool more =
        r->v->net && net_each_client(r->v->net, &r->at, REPORT_PIECE, r->p ? connection_fields : connection_line, r);
    if (more) return true;
    if (!r->p) {
        bytes_u8(out, '\n');
        return false;
    }
    json_put_list_end(r->p);
    json_put_list(r->p, "secure_connections");
    json_put_list_end(r->p);
    return false;
}

/* --- watches --- */

static int64_t session_of(const struct admin_report *r, int64_t client)
{
    struct core_client_status s = {0};
    return core_client_status(r->v->core, client, &s) ? s.session : 0;
}

static void add_watched(struct watched_paths *g, struct slice path, struct watch_place place)
{
    jute_put_string(&g->paths.text, path);
    g->paths.n++;
    bytes_put(&g->serials, &place.serial, sizeof place.serial);
    g->bits = place.bits;
}

static void sort_watched(const struct admin_report *r, struct watched_paths *g)
{
    path_list_index(&g->paths, (const uint32_t *)(const void *)g->serials.data);
    report_sort_paths(r, &g->paths, g->bits);
}

static void clear_watched(struct watched_paths *g)
{
    path_list_free(&g->paths);
    bytes_free(&g->serials);
}

/* Called for all clients of a path in a row. */
static void watch_of_path(void *arg, const struct watch_seen *watch)
{
    struct admin_report *r = arg;
    if (r->path.p != watch->path.p) add_watched(&r->all_paths, watch->path, watch->in_server);
    r->path = watch->path;
}

static bool gather_paths(struct admin_report *r, struct bytes *out)
{
    (void)out;
    return watch_scan(core_watches(r->v->core), WATCH_DATA, &r->watch_at, REPORT_PIECE, watch_of_path, r);
}

/* The watches of one path, which may have fired since the path was collected. */
struct watches_of_path {
    struct admin_report *r;
    size_t n;
};

static void put_watch(void *arg, const struct watch_seen *watch)
{
    struct watches_of_path *of = arg;
    struct admin_report *r = of->r;
    bool is_first = of->n++ == 0;
    if (r->p) {
        if (is_first) json_put_list_of(r->p, watch->path);
        json_put_int(r->p, NULL, session_of(r, watch->client));
        return;
    }
    if (is_first) report_put_slice(r->out, watch->path);
    bytes_put(r->out, is_first ? "\n\t" : "\t", is_first ? 2 : 1);
    report_put_hex(r->out, session_of(r, watch->client));
    bytes_u8(r->out, '\n');
}

static bool watches_by_path(struct admin_report *r, struct bytes *out)
{
    struct watched_paths *g = &r->all_paths;
    if (report_begin_stage(r)) {
        sort_watched(r, g);
        if (r->p) json_put_begin(r->p, "path_to_session_ids");
    }

    for (size_t n = 0; g->written < g->paths.n && n < REPORT_PIECE; g->written++) {
        struct watches_of_path of = {r, 0};
        struct slice path = java_key_text(&g->paths.keys[g->written]);
        watch_each_of_path(core_watches(r->v->core), WATCH_DATA, path, put_watch, &of);
        if (r->p && of.n > 0) json_put_list_end(r->p);
        n += of.n > 0 ? of.n : 1;
    }
    if (g->written < g->paths.n) return true;

    if (r->p)
        json_put_end(r->p);
    else
        bytes_u8(out, '\n');
    return false;
}

static struct watched_paths *session_made(struct admin_report *r, int64_t client)
{
    struct watched_paths *g = map_get(&r->by_client, (uint64_t)client);
    if (g) return g;
    g = xcalloc(1, sizeof *g);
    g->session = session_of(r, client);
    map_put(&r->by_client, (uint64_t)client, g);
    if (r->n_sessions == r->cap_sessions) {
        r->cap_sessions = r->cap_sessions > 0 ? 2 * r->cap_sessions : 64;
        r->sessions = xrealloc(r->sessions, r->cap_sessions * sizeof(struct watched_paths *));
    }
    r->sessions[r->n_sessions++] = g;
    return g;
}

static void watch_of_session(void *arg, const struct watch_seen *watch)
{
    add_watched(session_made(arg, watch->client), watch->path, watch->in_client);
}

static bool gather_watches(struct admin_report *r, struct bytes *out)
{
    const struct watches *w = core_watches(r->v->core);
    (void)out;
    return watch_scan(w, WATCH_DATA, &r->watch_at, REPORT_PIECE, watch_of_session, r);
}

/* Writes the paths of a session, as many as one step may handle. Returns true if more are left. */
static bool put_paths(struct admin_report *r, struct watched_paths *g)
{
    for (int n = 0; g->written < g->paths.n && n < REPORT_PIECE; n++)
        report_put_path(r, java_key_text(&g->paths.keys[g->written++]));
    return g->written < g->paths.n;
}

static void remove_session(struct watched_paths *g)
{
    clear_watched(g);
    free(g);
}

static bool watches_by_session(struct admin_report *r, struct bytes *out)
{
    if (report_begin_stage(r) && r->p) json_put_begin(r->p, "session_id_to_watched_paths");
    for (size_t from = bytes_waiting(out); r->at < r->n_sessions && bytes_waiting(out) - from < PIECE_BYTES;) {
        struct watched_paths *g = r->sessions[r->at];
        char key[24];
        snprintf(key, sizeof key, "%" PRId64, g->session);
        if (g->written == 0) {
            sort_watched(r, g);
            if (r->p) {
                json_put_list(r->p, key);
            } else {
                report_put_hex(out, g->session);
                bytes_u8(out, '\n');
            }
        }
        if (put_paths(r, g)) return true;
        if (r->p) json_put_list_end(r->p);
        remove_session(g);
        r->sessions[r->at++] = NULL;
    }
    if (r->at < r->n_sessions) return true;
    if (r->p)
        json_put_end(r->p);
    else
        bytes_u8(out, '\n');
    return false;
}

/* --- reports in steps --- */

struct admin_report *report_new(const struct admin_state *v, enum report_kind kind, struct json_writer *p)
{
    static report_stage_fn *const of_connections[] = {connections, NULL};
    static report_stage_fn *const of_sessions[] = {gather_watches, watches_by_session, NULL};
    static report_stage_fn *const of_paths[] = {gather_paths, watches_by_path, NULL};
    static report_stage_fn *const of_dump[] = {report_expiring_sessions,    report_gather_owners,
                                               report_ephemerals,           report_gather_connections,
                                               report_expiring_connections, NULL};
    static report_stage_fn *const *const all[] = {[REPORT_CONNECTIONS] = of_connections,
                                                  [REPORT_CONNECTIONS_FULL] = of_connections,
                                                  [REPORT_WATCHES_BY_SESSION] = of_sessions,
                                                  [REPORT_WATCHES_BY_PATH] = of_paths,
                                                  [REPORT_DUMP] = of_dump};
    struct admin_report *r = xcalloc(1, sizeof *r);
    r->v = v;
    r->p = p;
    r->stages = all[kind];
    r->full = kind == REPORT_CONNECTIONS_FULL;
    return r;
}

bool report_step(struct admin_report *r, struct bytes *out)
{
    r->out = out;
    r->path = SLICE_NULL;
    if (r->p) r->p->to = out;
    if (!(*r->stages)(r, out)) {
        r->stages++;
        r->begun = false;
        r->at = 0;
    }
    return *r->stages != NULL;
}

void report_free(struct admin_report *r)
{
    if (!r) return;
    for (size_t i = 0; i < r->n_sessions; i++)
        if (r->sessions[i]) remove_session(r->sessions[i]);
    free(r->sessions);
    clear_watched(&r->all_paths);
    free(r->owners);
    report_drop_expiring(r);
    map_free(&r->by_client);
    free(r);
}

bool report_begin_stage(struct admin_report *r)
{
    bool first = !r->begun;
    r->begun = true;
    return first;
}

/* Ten times faster than printf, because there may be 200,000 sessions. */
void report_put_hex(struct bytes *b, int64_t session)
{
    static const char digits[] = "0123456789abcdef";
    char text[18];
    size_t at = sizeof text;
    uint64_t v = (uint64_t)session;
    do text[--at] = digits[v & 15];
    while ((v >>= 4) != 0);
    text[--at] = 'x';
    text[--at] = '0';
    bytes_put(b, text + at, sizeof text - at);
}

void report_put_slice(struct bytes *b, struct slice s)
{
    bytes_put(b, s.p, s.len > 0 ? (size_t)s.len : 0);
}

/* An admin page lists a copy of the set. */
void report_sort_paths(const struct admin_report *r, struct path_list *paths, uint8_t bits)
{
    java_keys_sort(paths->keys, paths->n, bits);
    if (r->p) java_keys_sort(paths->keys, paths->n, java_bits_grown(JAVA_BITS_DEFAULT, paths->n));
}

void report_put_path(struct admin_report *r, struct slice path)
{
    if (r->p) {
        json_put_slice(r->p, NULL, path);
        return;
    }
    bytes_u8(r->out, '\t');
    report_put_slice(r->out, path);
    bytes_u8(r->out, '\n');
}
