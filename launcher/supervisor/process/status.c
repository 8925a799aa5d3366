/* Computes the state of the whole ensemble, and the description of a server for `status`. */
#include "launcher/supervisor/process/status.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "control/weak.h"
#include "launcher/cluster/network/hostnames.h"
#include "launcher/cluster/setup/conf_text.h"
#include "launcher/cluster/votes.h"
#include "launcher/disks/diagnosis.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/system/signal_name.h"
#include "launcher/system/text.h"
#include "wire/membership.h"

struct server *leader_now(struct supervisor *s)
{
    struct server *leader = NULL;
    for (size_t i = 0; i < s->n; i++) {
        struct server *v = &s->servers[i];
        if (v->state == SERVER_UP && view_leads(&v->view, leader ? &leader->view : NULL)) leader = v;
    }
    int64_t epoch;
    if (leader && leader_outside(s, &epoch) != NO_SERVER && epoch > leader->view.epoch) return NULL;
    return leader;
}

struct ensemble_now ensemble_now(struct supervisor *s)
{
    struct ensemble_now now = {.stopped_us = outage_since(s)};
    leader_outside(s, &now.epoch);
    now.leader = leader_id(s);
    for (size_t i = 0; i < s->n; i++)
        if (s->servers[i].view.epoch > now.epoch) now.epoch = s->servers[i].view.epoch;
    if (!now.stopped_us) return now;
    now.slept_us = s->outage_slept_us;
    now.cause = s->outage_cause ? s->outage_cause : OUTAGE_UNANSWERED;
    return now;
}

struct server *server_by_id(struct supervisor *s, int64_t id)
{
    for (size_t i = 0; i < s->n; i++) {
        const struct member *m = s->servers[i].member;
        if (m->id == id && m->membership != MEMBER_GONE) return &s->servers[i];
    }
    return NULL;
}

size_t servers_in(const struct supervisor *s)
{
    size_t n = 0;
    for (size_t i = 0; i < s->n; i++) n += s->servers[i].member->membership == MEMBER_IN;
    return n;
}

static bool takes_part(const struct server *v)
{
    return supervise_running(v->state) || v->state == SERVER_RESTARTING;
}

static member_set running_set(const struct supervisor *s)
{
    member_set set = 0;
    for (size_t i = 0; i < s->n; i++) set |= takes_part(&s->servers[i]) ? member_bit((int)i) : 0;
    return (set | s->cluster->unlisted) & s->cluster->quorum.voters;
}

static member_set known_running_set(const struct supervisor *s)
{
    return running_set(s) & (~s->cluster->unlisted | unlisted_connected(s));
}

size_t voters_needed(const struct supervisor *s)
{
    return (size_t)quorum_count(&s->cluster->quorum, 0).need;
}

size_t voters_running(const struct supervisor *s)
{
    return (size_t)quorum_count(&s->cluster->quorum, running_set(s)).have;
}

/* Returns the servers that exchange packets with this one, itself included, and all unlisted voters. */
static member_set reached_by(const struct server *v)
{
    const struct supervisor *s = v->of;
    member_set reached = s->cluster->unlisted;
    for (size_t i = 0; i < s->n; i++)
        if (links_joined(&s->links, (size_t)(v - s->servers), i)) reached |= member_bit((int)i);
    return reached;
}

static size_t count_reached(const struct server *v, member_set running)
{
    return (size_t)quorum_count(&v->of->cluster->quorum, reached_by(v) & running).have;
}

size_t server_reach(const struct server *v)
{
    return count_reached(v, running_set(v->of));
}

static size_t count_joined(const struct supervisor *s, member_set running)
{
    member_set reached[MEMBERS_MAX];
    /* Links to voters that another program runs cannot be cut. */
    for (int i = (int)s->n; i < MEMBERS_MAX; i++)
        reached[i] = s->cluster->unlisted & member_bit(i) ? ~(member_set)0 : 0;
    bool whole = true;
    for (size_t i = 0; i < s->n; i++) {
        reached[i] = reached_by(&s->servers[i]);
        whole &= !(running & member_bit((int)i)) || (running & ~reached[i]) == 0;
    }
    if (whole) return (size_t)quorum_count(&s->cluster->quorum, running).have;
    return (size_t)voters_that_can_elect(&s->cluster->quorum, reached, MEMBERS_MAX, running);
}

size_t voters_joined(const struct supervisor *s)
{
    return count_joined(s, running_set(s));
}

size_t voters_known_joined(const struct supervisor *s)
{
    return count_joined(s, known_running_set(s));
}

bool quorum_is_possible(struct supervisor *s)
{
    const struct server *leader = leader_now(s);
    return voters_joined(s) >= voters_needed(s) || (leader && server_reach(leader) >= voters_needed(s));
}

void member_ids(const struct supervisor *s, int ids[MEMBERS_MOST])
{
    for (size_t i = 0; i < s->n; i++)
        ids[i] = s->servers[i].member->membership == MEMBER_GONE ? NO_SERVER : s->servers[i].member->id;
}

bool server_disk_works(const struct server *v)
{
    const char *why;
    return !fault_fatal(v->of->faults.faults[v - v->of->servers], &why);
}

member_set failing_disks(const struct supervisor *s)
{
    member_set failing = 0;
    for (size_t i = 0; i < s->n; i++) failing |= server_disk_works(&s->servers[i]) ? 0 : member_bit((int)i);
    return failing;
}

static bool serves(const struct server *v)
{
    return v->state == SERVER_UP && v->view.serving;
}

/* Returns the quorum of the list of members that this server has: until it restarts, the one before a change. */
static const struct quorum *quorum_seen_by(const struct server *v)
{
    bool has_former = v->stale || v->member->membership == MEMBER_LEAVING;
    return has_former ? &v->of->former_quorum : &v->of->cluster->quorum;
}

/* Returns true if a quorum acknowledges a proposal before a client gives up its connection. A client with a session
 * timeout of 10 s does that after two thirds of it, because its pings wait behind its write. */
static bool is_quorum_in_time(const struct server *leader)
{
    enum { CLIENT_WAITS_US = 10000000 / 3 * 2 };
    const struct supervisor *s = leader->of;
    size_t own = (size_t)(leader - s->servers);
    member_set in_time = reached_by(leader);
    for (size_t i = 0; i < s->n; i++)
        if (i != own && 2 * links_between(&s->links, own, i).delay_us >= CLIENT_WAITS_US)
            in_time &= ~member_bit((int)i);
    return is_quorum(quorum_seen_by(leader), in_time);
}

struct availability availability_now(struct supervisor *s)
{
    struct availability_server servers[MEMBERS_MAX];
    const struct server *leader = leader_now(s);
    if (!leader) return availability_outside(s);
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        /* In an attached ensemble, only the client ports are polled. A leader that serves has a quorum. */
        servers[i] = (struct availability_server){
            .serves = serves(v),
            .follows = s->cluster->attached || (v->state == SERVER_UP && view_follows(&v->view, &leader->view)),
            .takes_clients = links_take_clients(&s->links, i),
            .disk_works = server_disk_works(v),
        };
    }
    struct availability a = availability_of(quorum_seen_by(leader), servers, s->n, (int)(leader - s->servers),
                                            reached_by(leader), s->cluster->unlisted);
    return a.cause != OUTAGE_NONE || is_quorum_in_time(leader) ? a : (struct availability){OUTAGE_UNANSWERED, -1};
}

bool server_serves(const struct server *v)
{
    return serves(v) && links_take_clients(&v->of->links, (size_t)(v - v->of->servers));
}

void set_votes(const struct supervisor *s, json_t *to)
{
    const struct cluster *c = s->cluster;
    member_set running = known_running_set(s);
    FIELD_SET(to, status_cluster, voters, member_count(c->quorum.voters));
    FIELD_SET(to, status_cluster, running, member_count(running));
    FIELD_SET(to, status_cluster, needed, NULL_UNLESS(!c->grouped, voters_needed(s)));
    FIELD_SET(to, status_cluster, quorum, votes_json(c, running, (int64_t)count_joined(s, running)));
}

void put_votes(struct bytes *b, const struct supervisor *s, size_t n)
{
    json_t *told = json_object();
    set_votes(s, told);
    const struct votes votes = votes_of(told);
    votes_put(b, &votes, (int64_t)n);
    json_decref(told);
}

void put_running_and_needed(struct bytes *b, const struct supervisor *s)
{
    json_t *told = json_object();
    set_votes(s, told);
    const struct votes votes = votes_of(told);
    votes_put_running(b, &votes);
    bytes_printf(b, " and ");
    votes_put_needed(b, &votes);
    json_decref(told);
}

static bool all_serve_except(const struct supervisor *s, member_set ignored)
{
    const struct server *leader = leader_now((struct supervisor *)s);
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        if (!supervise_running(v->state) || ignored & server_bit(v)) continue;
        if (leader && !links_joined(&s->links, (size_t)(leader - s->servers), i)) continue;
        /* It has not detected yet that there is a new leader */
        bool past = leader && v != leader && v->view.role == ROLE_LEADER;
        if (!serves(v) || past) return false;
    }
    return true;
}

bool all_running_serve(const struct supervisor *s)
{
    return all_serve_except(s, 0);
}

bool all_connected_serve(const struct supervisor *s)
{
    const struct server *leader = leader_now((struct supervisor *)s);
    member_set with_leader = 0, stranded = 0;
    for (const struct server *v = s->servers; leader && v < s->servers + s->n; v++)
        if (serves(v)) with_leader |= server_bit(v) & reached_by(leader);

    /* A server joins an established leader only if a quorum reports that leader. */
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        const member_set reporting = (with_leader | s->cluster->unlisted) & reached_by(v);
        if (with_leader & ~reporting && !is_quorum(&s->cluster->quorum, reporting)) stranded |= server_bit(v);
    }
    return all_serve_except(s, stranded);
}

bool none_serves(const struct supervisor *s)
{
    for (size_t i = 0; i < s->n; i++) {
        if (serves(&s->servers[i])) return false;
    }
    return true;
}

static enum server_state server_state_now(const struct server *v)
{
    if (v->state != SERVER_UP) return v->state;
    return v->view.serving && !server_serves(v) ? SERVER_CLIENTS_BLOCKED : server_state_of(&v->view);
}

/* Returns the field `state` of the status, which the caller frees. */
static char *state_field(const struct server *v)
{
    const char *name = server_state_name(server_state_now(v));
    int status = v->wait_status;
    bool crashed = v->ended && v->state == SERVER_CRASHED;
    bool failed = v->ended && v->state == SERVER_DOWN && WIFEXITED(status) && WEXITSTATUS(status);

    if (crashed && WIFSIGNALED(status)) return xasprintf("%s (%s)", name, signal_name(WTERMSIG(status)));
    return crashed || failed ? xasprintf("%s (exit %d)", name, WEXITSTATUS(status)) : xstrdup(name);
}

const char *server_state_word(const struct server *v)
{
    if (server_is_damaged(v)) return STATE_DAMAGED;
    return v->state == SERVER_KILLING ? "being killed" : server_state_name(v->state);
}

char *server_state_text(const struct server *v)
{
    return server_is_damaged(v) || v->state == SERVER_KILLING ? xstrdup(server_state_word(v)) : state_field(v);
}

const char *server_exit_reason(const struct server *v, const char *otherwise)
{
    if (!v->last_words) return otherwise;

    const char *signal = v->ended && WIFSIGNALED(v->wait_status) ? signal_name(WTERMSIG(v->wait_status)) : "";
    int exit = v->ended && WIFEXITED(v->wait_status) ? WEXITSTATUS(v->wait_status) : -1;
    const char *reason = exit_reason(v->last_words, signal, exit);
    return *reason ? reason : otherwise;
}

/* A server that reports its own damage adds advice for a server without a supervisor, so its message is omitted. */
static void put_crash_cause(struct bytes *b, const struct server *v)
{
    if (server_is_damaged(v)) {
        char *text = damage_text(v->data.reason);
        bytes_printf(b, ": %s (%s)", text, FIELD(v->data.reason, TRACE_LOAD_FAILED, file));
        free(text);
        if (!member_kind(v->member->engine)->failed_to_load) return;
    }
    const char *reason = server_exit_reason(v, NULL);
    if (reason) bytes_printf(b, ": %s", reason);
}

char *not_serving_text(const struct supervisor *s)
{
    struct bytes b = {0};
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        bool shown =
            v->state == SERVER_CRASHED || (supervise_alive(v->state) && v->state != SERVER_PAUSED && !serves(v));
        if (!shown) continue;
        char *state = server_is_damaged(v) ? xstrdup("cannot start") : server_state_text(v);
        bool crashed = v->state == SERVER_CRASHED;
        bytes_printf(&b, "%szoo%d %s%s", b.len ? "; " : "", v->member->id, crashed ? "" : "is ", state);
        if (crashed) put_crash_cause(&b, v);
        free(state);
    }
    return bytes_text(&b);
}

/* Adds the exit code or signal of the last process if none is running. */
static void set_end(json_t *row, const struct server *v)
{
    if (!v->ended || (v->state != SERVER_CRASHED && v->state != SERVER_DOWN)) return;
    if (WIFSIGNALED(v->wait_status))
        FIELD_SET(row, status_server, signal, signal_name(WTERMSIG(v->wait_status)));
    else
        FIELD_SET(row, status_server, exit, WEXITSTATUS(v->wait_status));
}

static json_t *weak_names(uint32_t set)
{
    json_t *names = json_array();
    for (int i = 0; i < WEAK_COUNT; i++)
        if (weak_has(set, (enum weak)i)) json_array_append_new(names, json_string(weak_behaviours[i].name));
    return names;
}

static void set_ports(json_t *row, const struct member *m)
{
    const char *host = *m->client_host ? m->client_host : "127.0.0.1";
    char *client = endpoint_text(host, m->client_port);
    FIELD_SET(row, status_server, client, client);
    FIELD_SET(row, status_server, quorum, NULL_UNLESS(m->quorum_port, m->quorum_port));
    FIELD_SET(row, status_server, election, NULL_UNLESS(m->election_port, m->election_port));
    free(client);
}

/* Adds the lines that revert the settings with which the server has crashed or cannot join its leader. */
static void set_undo(json_t *row, const struct server *v)
{
    const struct server *leader = leader_now(v->of);
    bool has_crashed = v->state == SERVER_CRASHED && !server_disk_failed(v);
    bool reaches_leader = leader && (reached_by(leader) & member_bit((int)(v - v->of->servers)));
    bool stays_out = v->state == SERVER_UP && v->view.role == ROLE_LOOKING && reaches_leader;
    struct setting_map undo = {0};
    if (has_crashed || stays_out) setting_map_merge(&undo, &v->undo);

    /* The values from before a change are not stored for the next `up`, so the defaults take their place. */
    if (!undo.n && server_rejected_settings(v)) conf_add_undo(&undo, slice_str(""), &v->member->changes);
    if (undo.n) FIELD_SET(row, status_server, undo, setting_map_json(&undo));
    setting_map_free(&undo);
}

json_t *server_json(const struct server *v, bool silent)
{
    const struct view *w = &v->view;
    const struct member *m = v->member;
    int ids[MEMBERS_MOST];
    bool alive = supervise_alive(v->state);
    char *state = silent ? xstrdup(server_state_name(SERVER_SILENT)) : state_field(v);
    char *name = xasprintf("zoo%d", m->id);
    json_t *row = OBJECT(status_server, (id, m->id), (name, name), (role, role_name(alive ? w->role : ROLE_NONE)),
                         (state, state), (serving, server_serves(v)), (observer, m->observer));
    bool foreign = v->of->cluster->attached != NULL;
    const char *engine = foreign ? w->engine : engine_name(m->engine);
    FIELD_SET(row, status_server, engine, NULL_UNLESS(*engine, engine));
    if (foreign) FIELD_SET(row, status_server, version, NULL_UNLESS(*w->version, w->version));
    if (!foreign) FIELD_SET(row, status_server, force_sync, !m->relaxed);
    if (!foreign) FIELD_SET(row, status_server, weak, weak_names(m->weak));
    if (m->group) FIELD_SET(row, status_server, group, m->group);
    if (m->group) FIELD_SET(row, status_server, weight, m->weight);
    if (m->membership == MEMBER_JOINING || m->membership == MEMBER_OUT) FIELD_SET(row, status_server, member, false);
    if (m->membership == MEMBER_LEAVING) FIELD_SET(row, status_server, leaving, true);
    if (m->other_ensemble) FIELD_SET(row, status_server, other_ensemble, true);
    if (v->stale) FIELD_SET(row, status_server, stale, true);
    set_ports(row, m);
    FIELD_SET(row, status_server, admin, NULL_UNLESS(*v->view.admin, v->view.admin));
    FIELD_SET(row, status_server, metrics, NULL_UNLESS(*v->view.metrics, v->view.metrics));
    FIELD_SET(row, status_server, pid, NULL_UNLESS(alive && v->pid, v->pid));
    FIELD_SET(row, status_server, epoch, w->epoch);
    FIELD_SET(row, status_server, zxid, v->disk_stamp ? v->disk_zxid : w->zxid);
    FIELD_SET(row, status_server, reach, count_reached(v, known_running_set(v->of)));
    FIELD_SET(row, status_server, leader, SERVER_OR_NULL(w->leader));
    FIELD_SET(row, status_server, vote, NULL_UNLESS(alive && w->vote != NO_SERVER, w->vote));
#define SET(name, member, help)                                                                                        \
    json_object_set_new(row, #name, w->name < 0 ? json_null() : json_integer((json_int_t)w->name));
    STATUS_NUMBERS(SET)
    if (v->state == SERVER_CRASHED) FIELD_SET(row, status_server, crashed, true);
    set_end(row, v);
    set_undo(row, v);
    enum obstacle obstacle = server_obstacle(v);
    if (obstacle) FIELD_SET(row, status_server, obstacle, obstacle_name(obstacle));
    if (obstacle == OBSTACLE_DAMAGED) FIELD_SET(row, status_server, damage, server_damage_json(v));
    bool spoke = v->state == SERVER_CRASHED || v->state == SERVER_UNREACHABLE;
    if (spoke && v->last_words) FIELD_SET(row, status_server, last, v->last_words);
    member_ids(v->of, ids);
    json_t *faults = injected_status(&v->of->faults, &v->of->links, (size_t)(v - v->of->servers), ids);
    FIELD_SET(row, status_server, faults, faults);
    FIELD_SET(row, status_server, brief, fault_briefs(faults));
    json_t *writes = last_writes(v);
    if (writes) FIELD_SET(row, status_server, writes, json_incref(writes));
    FIELD_SET(row, status_server, cfg, NULL_UNLESS(m->cfg, m->cfg));
    if (m->place.folder) FIELD_SET(row, status_server, working_folder, m->place.folder);
    FIELD_SET(row, status_server, log, NULL_UNLESS(m->log, m->log));
    free(state);
    free(name);
    return row;
}
