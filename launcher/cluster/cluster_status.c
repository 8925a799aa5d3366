/* Decodes the status of a cluster. launcher/supervisor/process/status.c encodes it. */
#include "launcher/cluster/cluster_status.h"

static bool field_true(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

const char *obstacle_name(enum obstacle obstacle)
{
    static const char *const names[OBSTACLES] = {[OBSTACLE_NONE] = "",
                                                 [OBSTACLE_SETTINGS] = "settings",
                                                 [OBSTACLE_LOCKED] = "locked",
                                                 [OBSTACLE_FOLDER] = "folder",
                                                 [OBSTACLE_DAMAGED] = "damaged"};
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
        .id = field_number(row, "id", 0),
        .name = field_string(row, "name"),
        .engine = field_string(row, "engine"),
        .version = field_string(row, "version"),
        .cfg = field_string(row, "cfg"),
        .observer = field_true(row, "observer"),
        .is_member = !json_is_false(json_object_get(row, "member")),
        .is_stale = field_true(row, "stale"),
        .other_ensemble = field_true(row, "other_ensemble"),
        .skips_fsync = json_is_false(json_object_get(row, "force_sync")),
        .group = field_number(row, "group", 0),
        .weight = field_number(row, "weight", 0),

        .client = field_string(row, "client"),
        .quorum_port = field_number(row, "quorum", 0),
        .election_port = field_number(row, "election", 0),
        .admin = field_string(row, "admin"),
        .metrics = field_string(row, "metrics"),

        .state = server_state_parse(field_string(row, "state")),
        .state_text = field_string(row, "state"),
        .role = role_parse(field_string(row, "role")),
        .serving = field_true(row, "serving"),
        .pid = field_number(row, "pid", 0),
        .leader = field_number(row, "leader", 0),
        .epoch = field_number(row, "epoch", 0),
        .zxid = field_number(row, "zxid", 0),
        .reach = field_number(row, "reach", 0),

        .exit = (int)field_number(row, "exit", -1),
        .signal = field_string(row, "signal"),
        .last_words = field_string(row, "last"),
        .obstacle = obstacle_named(field_string(row, "obstacle")),

        .faults = json_object_get(row, "faults"),
        .weak = json_object_get(row, "weak"),
        .undo = json_object_get(row, "undo"),
    };
#define READ(name, member, help) s.name = field_number(row, #name, -1);
    STATUS_NUMBERS(READ)
    return s;
}

struct cluster_status cluster_status_of(const json_t *object)
{
    struct cluster_status s = {
        .name = field_string(object, "name"),
        .dir = field_string(object, "dir"),
        .connect = field_string(object, "connect"),
        .headless = field_string(object, "headless"),
        .tls = field_string(object, "tls"),
        .authenticates = field_true(object, "sasl") || field_true(object, "kerberos"),
        .attached = json_object_get(object, "attached") != NULL,
        .probes = field_true(object, "probe"),
        .supervisor = field_number(object, "supervisor", 0),
        .sync_limit_ms = field_number(object, "sync_limit_ms", 0),

        .leader = field_number(object, "leader", 0),
        .epoch = field_number(object, "epoch", 0),
        .leader_outside = field_true(object, "leader_outside"),
        .voters = field_number(object, "voters", 0),
        .running = field_number(object, "running", 0),
        .votes = votes_of(object),
        .stopped_us = field_number(object, "stopped_us", 0),
        .stopped_cause = outage_cause_named(field_string(object, "stopped_cause")),

        .faults = json_object_get(object, "faults"),
        .broken = json_object_get(object, "broken"),
    };

    const json_t *rows = json_object_get(object, "servers");
    for (; s.n < json_array_size(rows) && s.n < MEMBERS_MOST; s.n++)
        s.servers[s.n] = server_status_of(json_array_get(rows, s.n));
    return s;
}

struct cluster_status cluster_status_in(const json_t *end)
{
    return cluster_status_of(json_object_get(end, "cluster"));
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

bool cluster_follows_another(const struct cluster_status *s)
{
    bool served = false;
    servers_each(server, s) served |= server_has_role(server);
    return served && s->attached && s->leader == 0;
}
