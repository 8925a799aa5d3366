/* Decodes the status of a cluster. launcher/supervisor/process/status.c encodes it. */
#include "launcher/cluster/cluster_status.h"

#include <stdio.h>

#include "base/bytes.h"
#include "launcher/protocol/status_fields.h"

const char *obstacle_name(enum obstacle obstacle)
{
    static const char *const names[OBSTACLES] = {
        [OBSTACLE_NONE] = "",           [OBSTACLE_SETTINGS] = "settings",    [OBSTACLE_LOCKED] = "locked",
        [OBSTACLE_FOLDER] = "folder",   [OBSTACLE_DAMAGED] = "damaged",      [OBSTACLE_MISSING] = "missing",
        [OBSTACLE_PROGRAM] = "program", [OBSTACLE_UNREADABLE] = "unreadable"};
    return names[obstacle];
}

static enum obstacle obstacle_named(const char *name)
{
    for (enum obstacle o = OBSTACLE_NONE; o < OBSTACLES; o++)
        if (strcmp(obstacle_name(o), name) == 0) return o;
    return OBSTACLE_NONE;
}

static struct server_status server_status_of(const json_t *row)
{
    struct server_status s = {
        .id = FIELD(row, status_server, id),
        .name = FIELD(row, status_server, name),
        .engine = FIELD(row, status_server, engine),
        .version = FIELD(row, status_server, version),
        .cfg = FIELD(row, status_server, cfg),
        .working_folder = FIELD(row, status_server, working_folder),
        .observer = FIELD(row, status_server, observer),
        .is_member = !json_is_false(FIELD_JSON(row, status_server, member)),
        .is_leaving = FIELD(row, status_server, leaving),
        .is_stale = FIELD(row, status_server, stale),
        .other_ensemble = FIELD(row, status_server, other_ensemble),
        .skips_fsync = json_is_false(FIELD_JSON(row, status_server, force_sync)),
        .group = FIELD(row, status_server, group),
        .weight = FIELD(row, status_server, weight),

        .client = FIELD(row, status_server, client),
        .quorum_port = FIELD(row, status_server, quorum),
        .election_port = FIELD(row, status_server, election),
        .admin = FIELD(row, status_server, admin),
        .metrics = FIELD(row, status_server, metrics),

        .state = server_state_parse(FIELD(row, status_server, state)),
        .state_field = FIELD(row, status_server, state),
        .role = role_parse(FIELD(row, status_server, role)),
        .serving = FIELD(row, status_server, serving),
        .pid = FIELD(row, status_server, pid),
        .leader = FIELD_SERVER(row, status_server, leader),
        .vote = FIELD_SERVER(row, status_server, vote),
        .epoch = FIELD(row, status_server, epoch),
        .zxid = FIELD(row, status_server, zxid),
        .reach = FIELD(row, status_server, reach),

        .exit = (int)FIELD_OR(row, status_server, exit, -1),
        .signal = FIELD(row, status_server, signal),
        .obstacle = obstacle_named(FIELD(row, status_server, obstacle)),
        .damage = FIELD(row, status_server, damage),

        .faults = FIELD(row, status_server, faults),
        .weak = FIELD(row, status_server, weak),
        .undo = FIELD(row, status_server, undo),
    };
    s.state_text = s.damage ? STATE_DAMAGED : s.state_field;
    s.last_words = exit_reason(FIELD(row, status_server, last), s.signal, s.exit);
#define READ(name, member, help) s.name = field_number(row, #name, -1);
    STATUS_NUMBERS(READ)
    return s;
}

/* Returns the exact path of the cluster's folder. A status only borrows its texts, so a decoded path is kept until the
 * process exits, once for each folder. */
static const char *folder_of(const json_t *object)
{
    static json_t *decoded;
    const char *hex = json_string_value(FIELD(object, status_cluster, dir_hex));
    if (!hex) return FIELD(object, status_cluster, dir);

    if (!decoded) decoded = json_object();
    if (!json_object_get(decoded, hex)) {
        struct bytes path = {0};
        unsigned char byte;
        for (const char *p = hex; p[0] && p[1] && sscanf(p, "%2hhx", &byte) == 1; p += 2) bytes_u8(&path, byte);
        json_object_set_new(decoded, hex, json_string_nocheck(bytes_text(&path)));
        bytes_free(&path);
    }
    return json_string_value(json_object_get(decoded, hex));
}

struct cluster_status cluster_status_of(const json_t *object)
{
    struct cluster_status s = {
        .name = FIELD(object, status_cluster, name),
        .dir = folder_of(object),
        .connect = FIELD(object, status_cluster, connect),
        .headless = FIELD(object, status_cluster, headless),
        .tls = FIELD(object, status_cluster, tls),
        .authenticates = FIELD(object, status_cluster, sasl) || FIELD(object, status_cluster, kerberos),
        .attached = FIELD_HAS(object, status_cluster, attached),
        .probes = FIELD(object, status_cluster, probe),
        .services = FIELD(object, status_cluster, services),
        .supervisor = FIELD(object, status_cluster, supervisor),
        .sync_limit_ms = FIELD(object, status_cluster, sync_limit_ms),

        .leader = FIELD_SERVER(object, status_cluster, leader),
        .epoch = FIELD(object, status_cluster, epoch),
        .leader_outside = FIELD(object, status_cluster, leader_outside),
        .voters = FIELD(object, status_cluster, voters),
        .running = FIELD(object, status_cluster, running),
        .votes = votes_of(object),
        .stopped_us = FIELD(object, status_cluster, stopped_us),
        .stopped_slept_us = FIELD(object, status_cluster, stopped_slept_us),
        .stopped_cause = outage_cause_named(FIELD(object, status_cluster, stopped_cause)),

        .faults = FIELD(object, status_cluster, faults),
        .broken = FIELD(object, status_cluster, broken),
        .outside_voters = FIELD(object, status_cluster, outside_voters),
        .newest_data = FIELD(object, status_cluster, newest_data),
        .recovery = FIELD(object, status_cluster, recovery),
    };

    const json_t *lost = FIELD(object, status_cluster, lost_writes);
    s.lost.count = FIELD(lost, status_losses, count);
    s.lost.is_exact = FIELD(lost, status_losses, exact);
    s.lost.is_pending = FIELD(lost, status_losses, pending);
    s.lost.losses = FIELD(lost, status_losses, losses);

    const json_t *rows = FIELD(object, status_cluster, servers);
    for (; s.n < json_array_size(rows) && s.n < MEMBERS_MOST; s.n++)
        s.servers[s.n] = server_status_of(json_array_get(rows, s.n));
    return s;
}

struct cluster_status cluster_status_in(const json_t *end)
{
    return cluster_status_of(FIELD(end, result_line, cluster));
}

const struct server_status *cluster_status_server(const struct cluster_status *s, int64_t id)
{
    servers_each(server, s)
        if (server->id == id) return server;
    return NULL;
}

bool server_has_role(const struct server_status *server)
{
    return server->serving || server->state == SERVER_CLIENTS_BLOCKED;
}

bool server_is_down(const struct server_status *server)
{
    return server->state == SERVER_DOWN || server->state == SERVER_CRASHED;
}

bool server_is_gone(const struct server_status *server)
{
    switch (server->state) {
    case SERVER_DOWN:
    case SERVER_CRASHED:
    case SERVER_UNREACHABLE:
    case SERVER_STOPPING:
    case SERVER_PAUSED: return true;
    default: return false;
    }
}

bool server_has_further_error(const struct server_status *server)
{
    return *server->last_words && (!server->damage || strcmp(server->engine, "apache") == 0);
}

bool cluster_follows_another(const struct cluster_status *s)
{
    bool served = false;
    servers_each(server, s) served |= server_has_role(server);
    return served && s->attached && s->leader == NO_SERVER;
}
