/* Explains why a server does not serve, and lists its faults. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "control/exit_code.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/cluster/strays.h"
#include "launcher/cluster/view.h"
#include "launcher/history/why/return.h"
#include "launcher/history/why/why.h"
#include "launcher/history/why/why_damage.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"

static const json_t *faults_of(const struct why_scene *s, int64_t id)
{
    return why_row(s, id) ? why_row(s, id)->faults : NULL;
}

/* Returns the leader that the server follows if it is paused, stopped or dead, otherwise NULL. */
static const struct server_status *gone_leader(const struct why_scene *s, const struct server_status *row)
{
    const struct server_status *leader = server_has_role(row) ? why_row(s, row->leader) : NULL;
    return leader && server_is_gone(leader) ? leader : NULL;
}

/* Returns the sentence about a server that does not serve, which the caller frees. gone: the leader that it follows, or
 * NULL. */
static char *unserving_text(const struct server_status *row, const struct server_status *gone)
{
    int64_t id = row->id;
    if (row->state == SERVER_READ_ONLY)
        return xasprintf("zoo%" PRId64 " answers only reads because it finds no leader", id);
    if (gone)
        return xasprintf("zoo%" PRId64 " answers only reads because its leader, zoo%" PRId64 ", is %s", id, gone->id,
                         gone->state_text);
    bool has_crashed = row->state == SERVER_CRASHED && !row->damage;
    return xasprintf("zoo%" PRId64 " does not serve: it %s %s", id, has_crashed ? "has" : "is", row->state_text);
}

/* Adds the server's own cause, followed by those of the ensemble. */
static void explain_leaderless(struct why *w, const struct why_scene *s, int64_t id)
{
    struct why all = {0};
    why_leaderless(&all, s);
    size_t lost = why_last(s->log, TRACE_LOST_LEADER, id, SIZE_MAX);
    if (lost == SIZE_MAX) lost = why_last(s->log, TRACE_LOST_QUORUM, id, SIZE_MAX);
    why_add(w, "no-leader", id, why_time(s, lost), xstrdup(all.summary));
    for (size_t i = 0; i < all.n; i++) {
        const struct why_cause *c = &all.causes[i];
        why_add(w, c->code, c->server, c->since_us, xstrdup(c->text));
    }
    for (size_t i = 0; i < json_array_size(all.advice); i++)
        why_add_once(&w->advice, json_string_value(json_array_get(all.advice, i)));
    w->remedies = all.remedies;
    w->n_remedies = all.n_remedies;
    all.remedies = NULL;
    all.n_remedies = 0;
    why_free(&all);
}

/* Describes a server that serves. A fault may still prevent its clients from using it. */
static void explain_service(struct why *w, const struct why_scene *s, const struct server_status *row)
{
    int64_t id = row->id;
    bool shut = row->state == SERVER_CLIENTS_BLOCKED;
    struct bytes text = {0};
    bytes_printf(&text, "zoo%" PRId64 " has been serving as %s", id, role_name(row->role));
    why_put_since(&text, s, id);
    if (shut) bytes_printf(&text, ", but it accepts no clients");
    why_broken(w, s, id);
    if (numbers_contain(return_abandoned(s->cluster), id))
        why_bring_back(w, s, RETURN_ALL);
    else if (w->n)
        why_remedy(w, s, "heal zoo%" PRId64, id);
    why_add_mismatch(w, s, row);
    why_print(w, w->n == 0, bytes_text(&text));
}

/* Suggests commands. `heal` also restarts a server that has exited because of an injected disk fault. */
static void help(struct why *w, const struct why_scene *s, const struct server_status *row)
{
    int64_t id = row->id, leader = s->cluster->leader;
    bool can_copy = leader != NO_SERVER || !return_risks_data(s->cluster);
    if (can_copy && !return_restores(s->cluster) && why_has_other_data(s, row)) {
        why_zkserver_remedy(w, s, row, "rebuild");
        return;
    }
    if (row->damage || return_risks_data(s->cluster)) {
        why_bring_back(w, s, RETURN_ALL);
        return;
    }
    bool paused = row->state == SERVER_PAUSED, broken = json_object_size(row->faults) > 0;
    if (paused) why_remedy(w, s, "resume zoo%" PRId64, id);
    if (broken) why_remedy(w, s, "heal zoo%" PRId64, id);
    if (why_remove_obstacle(w, s, row)) return;
    if (row->undo) {
        struct advice restart = advice_new(s->call, "restart zoo%" PRId64, id);
        return_add_undo(&restart, row->undo);
        why_suggest(w, s, restart);
        return;
    }
    if (elects_with_other_members(s->cluster, row)) {
        why_remedy(w, s, "up");
        return;
    }
    if (server_is_gone(row)) {
        if (!paused && !is_ended_by_fault(row) && !has_epoch_behind_log(row))
            why_remedy(w, s, "restart zoo%" PRId64, id);
        return;
    }
    struct bytes what = {0};
    if (links_put_latency(&what, NULL, faults_of(s, leader), leader)) why_remedy(w, s, "heal zoo%" PRId64, leader);
    bytes_free(&what);
    if (row->state == SERVER_SILENT) return;
    bool observer = row->observer;
    why_remedy(w, s, "wait role %" PRId64 " %s", id, observer ? "observer" : "follower");
}

bool why_server(struct why *w, const struct why_scene *s, int64_t id)
{
    *w = (struct why){0};
    if (why_logs_event(s->log)) return why_logged_server(w, s, id);
    if (!s->cluster) {
        why_ensemble(w, s);
        return true;
    }
    const struct server_status *row = why_row(s, id);
    if (!row) return false;
    int64_t leader = s->cluster->leader;
    if (stray_evidence(s->cluster, row) || (id == leader && s->cluster->stopped_cause != OUTAGE_NONE)) {
        why_ensemble(w, s); /* the cause of the outage is usually another server */
        return true;
    }
    const struct server_status *gone = leader != NO_SERVER ? NULL : gone_leader(s, row);
    if (server_has_role(row) && !gone && row->state != SERVER_SILENT) {
        explain_service(w, s, row);
        why_delays(w, s, id);
        why_refusals(w, s, id);
        return true;
    }
    if (leader == NO_SERVER && !server_is_gone(row) && row->state != SERVER_SILENT) {
        explain_leaderless(w, s, id);
    } else {
        why_not_serving(w, s, row);
        why_broken(w, s, id);
        help(w, s, row);
    }
    why_delays(w, s, id);
    why_print(w, false, unserving_text(row, gone));
    return true;
}

/* --- servers that do not serve --- */

/* Returns the verb that has injected a fault with this cause into the server, or "". */
static const char *verb_of(const struct why_scene *s, const char *cause, int64_t server)
{
    size_t i;
    json_t *fault;
    json_array_foreach(s->cluster->broken, i, fault)
    {
        if (strcmp(FIELD(fault, status_broken, cause), cause) == 0 &&
            numbers_contain(FIELD(fault, status_broken, servers), server))
            return FIELD(fault, status_broken, verb);
    }
    return "";
}

/* Adds what a fault does to the packets between the server and the leader. cause, what: as links.h returns them. Frees
 * what. Returns false if there is no such fault. */
static bool add_link(struct why *w, const struct why_scene *s, int64_t id, int64_t leader, const char *cause,
                     struct bytes *what)
{
    if (!cause) return false;
    int64_t at = *verb_of(s, cause, id) ? id : leader;
    const char *verb = verb_of(s, cause, at);
    if (*verb) bytes_printf(what, " because of `%s`", verb);
    why_add(w, cause, id, why_time(s, *verb ? why_last_fault(s->log, verb, at) : SIZE_MAX),
            xasprintf("%.*s", SLICE_ARG(bytes_slice(what))));
    bytes_free(what);
    return true;
}

static bool add_cut(struct why *w, const struct why_scene *s, int64_t id, int64_t leader)
{
    struct bytes what = {0};
    return add_link(w, s, id, leader, links_put_cut(&what, faults_of(s, id), leader), &what);
}

static void add_latency(struct why *w, const struct why_scene *s, int64_t id, int64_t leader)
{
    struct bytes what = {0};
    add_link(w, s, id, leader, links_put_latency(&what, faults_of(s, id), faults_of(s, leader), leader), &what);
}

/* Describes a server that is starting or synchronising. */
static void add_progress(struct why *w, const struct why_scene *s, const struct server_status *row, int64_t leader)
{
    int64_t id = row->id;
    size_t lost = why_last(s->log, TRACE_LOST_LEADER, id, SIZE_MAX);
    if (row->state == SERVER_STARTING)
        why_add(w, "starting", id, why_time(s, why_last(s->log, TRACE_STARTED, id, SIZE_MAX)),
                xstrdup("the server is loading its snapshot and its log"));
    else if (why_has_other_data(s, row))
        why_add_other_data(w, s, row);
    else if (row->undo)
        why_add(w, "settings", id, why_time(s, why_last(s->log, TRACE_STARTED, id, SIZE_MAX)),
                xasprintf("the server has not joined the leader, zoo%" PRId64
                          ", since `restart --set` changed its settings",
                          leader));
    else if (elects_with_other_members(s->cluster, row))
        why_add(w, "old-members", id, why_time(s, lost),
                xasprintf("the %s still uses the old list of members, because `add` or `remove` is not complete",
                          row->is_stale ? "server" : "leader"));
    else if (row->state == SERVER_SYNCHRONISING)
        why_add(w, "synchronising", id, why_time(s, why_last(s->log, TRACE_STATE, id, SIZE_MAX)),
                xasprintf("the server is receiving missing transactions from zoo%" PRId64, leader));
    else if (lost == SIZE_MAX)
        why_add(w, "electing", id, 0, xasprintf("the server has not yet found the leader, zoo%" PRId64, leader));
    else
        why_add(w, "electing", id, why_time(s, lost),
                xasprintf("the server lost its leader (%s) and has not joined the new one, zoo%" PRId64,
                          FIELD(&s->log->events[lost], any_event, reason), leader));
    add_latency(w, s, id, leader);
}

void why_not_serving(struct why *w, const struct why_scene *s, const struct server_status *row)
{
    int64_t id = row->id, leader = s->cluster->leader;
    if (why_gone(w, s, row)) return;
    if (row->state == SERVER_SILENT) {
        why_add(w, "silent", id, 0,
                xasprintf("the process (pid %" PRId64 ") runs but does not answer: it is overloaded, its disk hangs, "
                          "or another program stopped it with SIGSTOP",
                          row->pid));
    } else if (!add_cut(w, s, id, leader) && !why_unauthenticated(w, s, id)) {
        why_init_limit(w, s, id);
        add_progress(w, s, row, leader);
    }
    why_add_step(w, s, id);
}

static const char *crash_cause(int code)
{
    if (server_exit_is_disk(code)) return "disk";
    return code == EXIT_PEER_PORT || code == EXIT_CLIENT_PORT ? "port" : "exit";
}

/* Describes the exit after an injected fault. The server's log suggests freeing disk space, which does not help here.
 */
static char *fatal_text(const struct server_status *row)
{
    const char *why = "";
    const struct fault *f = fault_fatal(row->faults, &why);
    return xasprintf("%s because of `%s`, so the server exited with code %d", why, f->verb.name, row->exit);
}

/* Explains an unexpected exit. The cause may be an injected disk fault. */
static void add_crash(struct why *w, const struct why_scene *s, const struct server_status *row)
{
    int64_t id = row->id, since = why_time(s, why_last(s->log, TRACE_EXITED, id, SIZE_MAX));
    const char *signal = row->signal, *last = row->last_words;
    int code = row->exit;
    if (*signal) {
        bool killed = strcmp(signal, "SIGKILL") == 0;
        why_add(w, "signal", id, since,
                xasprintf("killed by %s, which pseudo-cluster did not send%s", signal,
                          killed ? ": another program sent it, or the system ran out of memory"
                                 : "; its log may show the reason"));
    } else if (code < 0) {
        why_add(w, "exit", id, since, xasprintf("it could not be started: %s", last));
    } else if (code == EXIT_UNEXPECTED && row->obstacle == OBSTACLE_UNREADABLE) {
        why_add(w, "exit", id, since,
                xasprintf("exited while it loaded its data%s%s", *last ? ". Its log says: " : "", last));
    } else if (code == 0) {
        /* Apache ZooKeeper can exit with 0 after a fatal error. */
        why_add(w, "exit", id, since, xasprintf("exited unexpectedly with code 0%s%s", *last ? ": " : "", last));
    } else {
        why_add(w, crash_cause(code), id, since,
                is_ended_by_fault(row) && server_exit_is_disk(code)
                    ? fatal_text(row)
                    : xasprintf("exited with code %d: %s%s%s", code, server_exit_text(code), *last ? ": " : "", last));
    }
}

/* Explains the exit of a server that was stopped or killed, or reports that it has never been started. */
static void add_end(struct why *w, const struct why_scene *s, const struct server_status *row)
{
    int64_t id = row->id;
    size_t exited = why_last(s->log, TRACE_EXITED, id, SIZE_MAX), started = why_last(s->log, TRACE_STARTED, id, exited);
    size_t killed = why_last(s->log, TRACE_KILLED, id, exited), stopped = why_last(s->log, TRACE_STOPPED, id, exited);
    bool by_kill = killed != SIZE_MAX && (started == SIZE_MAX || killed > started);
    bool by_stop = stopped != SIZE_MAX && (started == SIZE_MAX || stopped > started);
    bool has_run = *row->signal || row->exit >= 0;
    if (has_run && (exited == SIZE_MAX || s->log->unwritten))
        why_add(w, "down", id, 0,
                xstrdup("a command has stopped the server, but the recorded events do not show which command"));
    else if (exited == SIZE_MAX)
        why_add(w, "not-started", id, 0, xstrdup("it has not been started"));
    else if (by_kill && by_stop)
        why_add(w, "killed", id, why_time(s, exited),
                xstrdup("the server did not exit in time after SIGTERM, and was killed"));
    else if (by_kill)
        why_add(w, "killed", id, why_time(s, killed),
                xasprintf("killed with `kill` (%s)", FIELD(&s->log->events[killed], TRACE_KILLED, signal)));
    else if (by_stop && FIELD(&s->log->events[stopped], TRACE_STOPPED, outside))
        why_add(w, "stopped", id, why_time(s, stopped), xstrdup("stopped by another program, such as `zkserver stop`"));
    else if (by_stop)
        why_add(w, "stopped", id, why_time(s, stopped), xstrdup("stopped with `stop` (SIGTERM)"));
    else
        why_add(w, "down", id, why_time(s, exited), xasprintf("exited with code %d", row->exit < 0 ? 0 : row->exit));
}

bool why_gone(struct why *w, const struct why_scene *s, const struct server_status *row)
{
    int64_t id = row->id;
    if (why_gone_at_step(w, s, row)) return true;
    if (row->state == SERVER_UNREACHABLE)
        why_add(w, "unreachable", id, why_time(s, why_last(s->log, TRACE_UNREACHABLE, id, SIZE_MAX)),
                xasprintf("unreachable: %s", row->last_words));
    else if (row->state == SERVER_PAUSED)
        why_add(w, "paused", id, why_time(s, why_last(s->log, TRACE_PAUSED, id, SIZE_MAX)),
                xstrdup("paused with `pause` (SIGSTOP)"));
    else if (row->state == SERVER_STOPPING)
        why_add(w, "stopping", id, why_time(s, why_last(s->log, TRACE_STOPPED, id, SIZE_MAX)),
                xstrdup("the server received SIGTERM and has not exited yet"));
    else if (row->obstacle == OBSTACLE_LOCKED)
        why_add_locked(w, row);
    else if (has_epoch_behind_log(row))
        why_add_epoch_behind(w, s, row);
    else if (row->damage)
        why_add_damage(w, s, row);
    else if (row->state == SERVER_CRASHED)
        add_crash(w, s, row);
    else if (row->state == SERVER_DOWN)
        add_end(w, s, row);
    else
        return false;
    why_add_step(w, s, id);
    return true;
}

bool why_unauthenticated(struct why *w, const struct why_scene *s, int64_t id)
{
    size_t served = why_last(s->log, TRACE_SERVING, id, SIZE_MAX), at = SIZE_MAX;
    while ((at = why_last(s->log, TRACE_UNAUTHENTICATED, NO_SERVER, at)) != SIZE_MAX) {
        const struct event_line *e = &s->log->events[at];
        if (served != SIZE_MAX && at < served) return false;
        if (FIELD(e, TRACE_UNAUTHENTICATED, server) != id) continue;
        why_add(w, "sasl", id, e->at_us,
                xasprintf("the server cannot authenticate to zoo%" PRId64
                          ": %s; see the logs of both servers for the settings to check",
                          FIELD(e, TRACE_UNAUTHENTICATED, to), FIELD(e, TRACE_UNAUTHENTICATED, reason)));
        return true;
    }
    return false;
}

/* --- faults --- */

static bool is_reported(const struct why *w, const char *cause, int64_t server)
{
    for (size_t i = 0; server && i < w->n; i++)
        if (w->causes[i].server == server && strcmp(w->causes[i].code, cause) == 0) return true;
    return false;
}

void why_broken(struct why *w, const struct why_scene *s, int64_t server)
{
    size_t i;
    json_t *fault;
    json_array_foreach(s->cluster->broken, i, fault)
    {
        const json_t *at = FIELD(fault, status_broken, servers);
        const char *cause = FIELD(fault, status_broken, cause), *verb = FIELD(fault, status_broken, verb);
        int64_t first = json_array_size(at) > 0 ? json_integer_value(json_array_get(at, 0)) : NO_SERVER;
        int64_t one = json_array_size(at) == 1 ? first : NO_SERVER;
        if ((server != NO_SERVER && !numbers_contain(at, server)) || is_reported(w, cause, one)) continue;
        why_add(w, cause, one, why_time(s, why_last_fault(s->log, verb, server != NO_SERVER ? server : first)),
                *verb ? xasprintf("%s; injected with `%s`", FIELD(fault, status_broken, what), verb)
                      : xstrdup(FIELD(fault, status_broken, what)));
    }
}
