/* Starts the recorders of the servers, sends the own request, and collects lines until the way is complete. */
#include "launcher/tools/follow/recording.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "client/hosts.h"
#include "client/zk.h"
#include "launcher/cli/recorded.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/text.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "os/clock.h"
#include "tree/acl.h"

enum {
    SESSION_MS = 30000,
    CLOSE_WITHIN_MS = 5000,
    IDLE_MS = 100, /* after this time without a line, the state of the ensemble is checked */
    /* How long the other servers may lag behind the reply, in an ensemble with and without injected faults. */
    LAG_WITH_FAULTS_US = 2 * US_PER_S,
    LAG_US = 10 * US_PER_S,
};

struct recording {
    const struct recording_plan *plan;
    struct way *way;
    struct cluster_handle lines;    /* the connection with the request `follow` */
    struct cluster_handle requests; /* for other requests in the meantime */
    json_t *status;                 /* the last answer to `status` */
    struct cluster_status cluster;  /* decoded from it */
    struct zk *zk;                  /* the client for the own request, or NULL */
    int64_t deadline_us;
    bool ready;   /* the servers record */
    bool focused; /* they have reported the past waypoints of the chosen request */
};

/* Returns the status of the cluster, valid until the next call; NULL if the supervisor has exited. */
static const struct cluster_status *status_now(struct recording *r)
{
    json_decref(r->status);
    r->status = cluster_handle_status(&r->requests);
    r->cluster = cluster_status_in(r->status);
    return r->cluster.n > 0 ? &r->cluster : NULL;
}

static int64_t lag_limit_us(const struct recording *r)
{
    return json_array_size(r->cluster.faults) > 0 ? LAG_WITH_FAULTS_US : LAG_US;
}

/* --- the own request --- */

static bool can_enter(const struct way_server *s)
{
    return s->serving && !s->silent;
}

/* Returns the server that --through names, or NULL with *why. The default is the leader if it can record. */
static const struct way_server *entry_choose(const struct way *w, const char *through, const char *call, char **why)
{
    const char *role = through ? through : can_enter(way_server(w, w->leader)) ? "leader" : "follower";
    const struct way_server *found = &w->unknown;
    long id = 0;
    if (parse_number(role + (strncmp(role, "zoo", 3) == 0 ? 3 : 0), 0, INT32_MAX, &id)) found = way_server(w, (int)id);
    for (const struct way_server *s = w->servers; s < w->servers + w->n && !can_enter(found); s++)
        if (strcmp(role, s->id == w->leader ? "leader" : s->observer ? "observer" : "follower") == 0) found = s;
    if (can_enter(found)) return found;
    if (!through)
        *why = xasprintf("no server is serving clients; run `%s why` to see the reason", call);
    else if (found->id == NO_SERVER)
        *why = xasprintf("--through %s: there is no such server; use an id, leader, follower or observer", through);
    else
        *why = xasprintf("--through %s: zoo%d %s", through, found->id,
                         found->silent ? "does not run zkserver, so it cannot record the request"
                                       : "does not serve clients now");
    return NULL;
}

static int client_connect(struct recording *r, const struct cluster_status *cluster)
{
    char *why = NULL;
    const char *malformed = NULL;
    const struct way_server *entry = entry_choose(r->way, r->plan->through, r->lines.cluster.call, &why);
    if (!entry) return talk_fail(EXIT_REFUSED, why);
    const char *address = cluster_status_server(cluster, entry->id)->client;
    const struct zk_config config = {.hosts = address, .timeout = SESSION_MS, .tls = cluster_tls(&r->lines.cluster)};
    r->zk = zk_open(&config, &malformed);
    if (!r->zk) return talk_fail(EXIT_FAILED, xasprintf("cannot connect to %s: %s", address, malformed));
    progress_begin("connecting to zoo%d", entry->id);
    while (zk_state(r->zk) == ZK_STATE_CONNECTING && !*zk_problem(r->zk) && clock_us() < r->deadline_us)
        zk_step(r->zk, IDLE_MS);
    progress_end();
    if (zk_state(r->zk) == ZK_STATE_CONNECTED) return EXIT_DONE;
    return talk_fail(*zk_problem(r->zk) ? EXIT_FAILED : EXIT_TIMEOUT,
                     xasprintf("cannot open a session on zoo%d: %s", entry->id,
                               *zk_problem(r->zk) ? zk_problem_reason(r->zk) : "timeout"));
}

static void own_request_send(struct zk *zk, const struct own_request *q, struct zk_answer *answer)
{
    struct slice data = slice_str(q->data ? q->data : "");
    int32_t mode = (q->sequential ? MODE_PERSISTENT_SEQUENTIAL : 0) | (q->ephemeral ? MODE_EPHEMERAL : 0);
    switch (q->op) {
    case OP_CREATE: zk_create(zk, q->path, data, ACL_WORLD_ALL, mode, 0, zk_answer_take, answer); break;
    case OP_SET_DATA: zk_set(zk, q->path, data, -1, zk_answer_take, answer); break;
    case OP_DELETE: zk_delete(zk, q->path, -1, zk_answer_take, answer); break;
    case OP_GET_DATA: zk_get(zk, q->path, NULL, zk_answer_take, answer); break;
    case OP_GET_CHILDREN: zk_children(zk, q->path, NULL, zk_answer_take, answer); break;
    case OP_EXISTS: zk_exists(zk, q->path, NULL, zk_answer_take, answer); break;
    default: zk_sync(zk, q->path, zk_answer_take, answer); break;
    }
}

/* Sends the own request and waits for its result. The supervisor keeps the lines in the meantime. */
static void client_send_own(struct recording *r)
{
    struct zk_answer answer = {0};
    struct way *w = r->way;
    assert(r->ready || clock_us() >= r->deadline_us);
    own_request_send(r->zk, &r->plan->own, &answer);
    w->sent_us = clock_us();
    int32_t code = zk_await_within(r->zk, &answer, (r->deadline_us - w->sent_us) / US_PER_MS + 1);
    if (answer.done) {
        w->answered_us = clock_us();
        w->lost = code == ZK_CONNECTION_LOSS || code == ZK_SESSION_EXPIRED;
        if (!w->lost) w->code = code;
        if (code == ZK_OK && r->plan->own.sequential) w->path = xasprintf("%.*s", SLICE_ARG(answer.reply.path));
    }
    zk_answer_free(&answer);
}

/* Closes a session through a server that serves. Otherwise it would expire later, as if a client had failed. */
static void session_close_elsewhere(struct recording *r, int64_t session)
{
    const char *address = "", *malformed;
    struct hosts hosts;
    struct zk_answer answer = {0};
    if (!status_now(r)) return;
    servers_each(server, &r->cluster)
        if (server->serving) address = server->client;
    if (!*address || hosts_parse(&hosts, address)) return;
    const struct zk_config config = {.host = hosts.list[0].name,
                                     .port = (uint16_t)strtol(hosts.list[0].port, NULL, 10),
                                     .session = session,
                                     .timeout = SESSION_MS,
                                     .tls = cluster_tls(&r->lines.cluster)};
    struct zk *zk = zk_open(&config, &malformed);
    zk_close_session(zk, zk_answer_take, &answer);
    zk_await_within(zk, &answer, CLOSE_WITHIN_MS);
    zk_abandon(zk);
    zk_answer_free(&answer);
    hosts_free(&hosts);
}

static void client_close(struct recording *r)
{
    if (!r->zk) return;
    int64_t session = zk_session_id(r->zk);
    if (zk_state(r->zk) == ZK_STATE_CONNECTED && !r->way->crashed_at) {
        zk_close(r->zk, CLOSE_WITHIN_MS);
        return;
    }
    zk_abandon(r->zk);
    if (session) session_close_elsewhere(r, session);
}

/* --- lines --- */

/* Takes the next line, or sets *idle if there is none for a short time. Returns 0, or the exit code after a message if
 * the supervisor has ended the recording. */
static int line_take(struct recording *r, bool *idle)
{
    json_t *line = cluster_handle_next(&r->lines, IDLE_MS, idle);
    if (*idle) return EXIT_DONE;
    if (!line || FIELD_HAS(line, result_line, end)) {
        progress_end();
        return talk_end(line);
    }
    r->ready |= FIELD(line, follow_progress, recording);
    r->focused |= FIELD(line, follow_progress, focused);
    way_take(r->way, line);
    json_decref(line);
    return EXIT_DONE;
}

/* Takes lines until a condition is true, or until this time. */
static int lines_take_until(struct recording *r, bool (*is_true)(const struct recording *r), int64_t until_us)
{
    int exit = EXIT_DONE;
    for (bool idle = false; !exit && !is_true(r) && !(idle && clock_us() >= until_us);) {
        exit = line_take(r, &idle);
        if (clock_us() >= until_us + US_PER_S) break; /* the lines do not pause */
    }
    return exit;
}

static bool servers_record(const struct recording *r)
{
    return r->ready;
}

static bool client_is_done(const struct recording *r)
{
    return r->way->kind != WAY_NONE && (way_is_answered(r->way) || way_is_interrupted(r->way));
}

static bool servers_are_done(const struct recording *r)
{
    return way_is_complete(r->way) || way_is_interrupted(r->way);
}

/* --- after an interruption --- */

/* Returns whether the ensemble has recovered, or cannot recover by itself. */
static bool has_settled(const struct cluster_status *cluster, const struct way *w, bool waits_for_all)
{
    bool has_same_leader = cluster->leader == w->leader && cluster->epoch == zxid_epoch(w->zxid);
    if (way_server(w, w->leader)->died_us && has_same_leader && w->n > 1) return false;
    if (votes_too_few_run(&cluster->votes) && !cluster->outside_voters) return true;
    if (cluster->stopped_us) return false;

    servers_each(server, cluster)
        if (waits_for_all && server->pid && !server->serving) return false;
    return true;
}

/* Takes lines until the ensemble has settled, and then those that have arrived during the last check. */
static int await_recovery(struct recording *r)
{
    int64_t since_us = clock_us();
    int exit = EXIT_DONE;
    progress_begin("waiting for the ensemble to recover");
    for (bool idle, settled = false; !exit && clock_us() < r->deadline_us;) {
        exit = line_take(r, &idle);
        if (exit || !idle) continue;
        if (settled) break;
        const struct cluster_status *cluster = status_now(r);
        bool patient = clock_us() < since_us + lag_limit_us(r);
        settled = (r->focused || !patient) && has_settled(cluster, r->way, patient);
    }
    progress_end();
    return exit;
}

static int restart_leader(struct recording *r)
{
    assert(r->plan->restart && r->way->crashed_at);
    char *target = xasprintf("%d", r->way->leader), *line = xasprintf("restart %d", r->way->leader);
    int exit = talk_end(cluster_handle_request(
        &r->requests, OBJECT(restart_request, (cmd, "restart"), (target, target), (line, line)), NULL));
    free(line);
    free(target);
    return exit ? exit : await_recovery(r);
}

static int record_aftermath(struct recording *r, const struct globals *g)
{
    struct cluster_handle ensemble;
    struct events_log log;
    int exit = await_recovery(r);
    if (!exit && r->plan->restart && r->way->crashed_at) exit = restart_leader(r);
    if (!exit) exit = recorded_open(g, &ensemble, &log, r->way->session);
    if (exit) return exit;
    way_take_log(r->way, &log);
    events_log_free(&log);
    cluster_handle_close(&ensemble);
    return EXIT_DONE;
}

/* --- the recording --- */

static int start_recording(struct recording *r)
{
    const struct recording_plan *p = r->plan;
    bool writes = p->own.op == OP_CREATE || p->own.op == OP_SET_DATA || p->own.op == OP_DELETE;
    json_t *request = OBJECT(follow_request, (cmd, "follow"), (path, p->path ? p->path : ""),
                             (session, r->zk ? zk_session_id(r->zk) : p->session), (reads, r->zk ? !writes : p->reads),
                             (kill_at, p->kill_at ? p->kill_at : ""), (unsent, p->unsent), (timeout_ms, 0),
                             (call, r->lines.cluster.call));
    if (!cluster_handle_send(&r->lines, request)) return talk_end(NULL);
    return lines_take_until(r, servers_record, r->deadline_us);
}

static int check_ensemble(const struct recording *r)
{
    const struct way *w = r->way;
    bool records = false;
    for (size_t i = 0; i < w->n; i++) records |= !w->servers[i].silent;
    if (!records)
        return talk_fail(EXIT_REFUSED,
                         xstrdup("only zkserver can record the steps of a request, and no member runs it; "
                                 "start the ensemble without --engine apache"));
    if (w->n == 1 && r->plan->kill_at && strcmp(r->plan->kill_at, crash_point_name(CRASH_COMMIT)) == 0)
        return talk_fail(
            EXIT_REFUSED,
            xstrdup("a standalone server never sends COMMIT; use --kill-at propose or --kill-at quorum-acked"));
    return EXIT_DONE;
}

/* Sends the own request, and waits until a server has reported it. */
static int await_own_request(struct recording *r)
{
    const struct way *w = r->way;
    const char *path = r->plan->own.path;
    progress_begin("waiting for the reply");
    client_send_own(r);
    progress_end();
    if (w->code && r->plan->kill_at)
        return talk_fail(EXIT_FAILED, xasprintf("the leader was not killed, because the write of %s failed: %s", path,
                                                zk_error_text(w->code)));
    int exit = lines_take_until(r, client_is_done, clock_us() + (w->answered_us ? LAG_US : 0));
    if (exit || w->kind != WAY_NONE) return exit;
    if (!w->answered_us) return talk_fail(EXIT_TIMEOUT, xstrdup("timeout: the request has no reply yet"));
    return talk_fail(
        EXIT_FAILED,
        xasprintf("no server has reported any step of the request for %s; the client received this result: %s", path,
                  zk_error_text(w->lost ? ZK_CONNECTION_LOSS : w->code)));
}

static int await_other_request(struct recording *r)
{
    const struct recording_plan *p = r->plan;
    const char *awaited = p->reads ? "read" : "write";
    progress_begin("waiting for the next %s%s%s", awaited, p->path ? " of " : "", p->path ? p->path : "");
    int exit = lines_take_until(r, client_is_done, r->deadline_us);
    progress_end();
    if (exit || r->way->kind != WAY_NONE) return exit;
    return talk_fail(
        EXIT_TIMEOUT,
        xasprintf("timeout: no client has sent a matching %s; increase --timeout to wait longer", awaited));
}

static int record_request(struct recording *r, const struct globals *g)
{
    int exit = start_recording(r);
    if (!exit) exit = r->zk ? await_own_request(r) : await_other_request(r);
    if (exit) return exit;
    if (!client_is_done(r)) return talk_fail(EXIT_TIMEOUT, xstrdup("timeout: the request has no reply yet"));
    /* A request that came late gets the whole time for its result. */
    r->deadline_us = clock_us() + r->plan->timeout_ms * US_PER_MS;
    exit = lines_take_until(r, servers_are_done, clock_us() + lag_limit_us(r));
    return !exit && way_is_interrupted(r->way) ? record_aftermath(r, g) : exit;
}

int recording_run(struct way *w, const struct globals *g, const struct recording_plan *plan)
{
    struct recording r = {.plan = plan, .way = w, .deadline_us = clock_us() + plan->timeout_ms * US_PER_MS};
    assert(w->kind == WAY_NONE);
    assert(plan->kill_at || !(plan->restart || plan->unsent));
    int exit = cluster_refuse_attached(g, "follow");
    if (exit || (exit = cluster_handle_open(&r.lines, g))) return exit;
    if ((exit = cluster_handle_open(&r.requests, g))) goto out;
    const struct cluster_status *cluster = status_now(&r);
    way_begin(w, &r.cluster);
    exit = cluster ? check_ensemble(&r) : talk_end(NULL);
    if (!exit && plan->own.op) exit = client_connect(&r, cluster);
    if (!exit) exit = record_request(&r, g);
    client_close(&r);
    json_decref(r.status);
    cluster_handle_close(&r.requests);
out:
    cluster_handle_close(&r.lines);
    return exit;
}
