/* Selects servers to bring back, and the verb for each. */
#include "launcher/history/why/return.h"

#include <inttypes.h>
#include <string.h>

#include "base/bytes.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/protocol/status_fields.h"

bool is_ended_by_fault(const struct server_status *server)
{
    const char *why;
    return server->state == SERVER_CRASHED && fault_fatal(server->faults, &why);
}

bool elects_with_other_members(const struct cluster_status *cluster, const struct server_status *server)
{
    const struct server_status *leader = cluster_status_server(cluster, cluster->leader);
    bool elects = server->state == SERVER_ELECTING || server->state == SERVER_READ_ONLY;
    return elects && leader && leader->is_stale != server->is_stale;
}

/* Apache ZooKeeper has no exit code for this, so the exception in its log is the only evidence. */
bool has_epoch_behind_log(const struct server_status *server)
{
    return server->state == SERVER_CRASHED && strstr(server->last_words, "is older than the last zxid");
}

bool has_obstacle(const struct server_status *server)
{
    bool has_other_remedy = is_ended_by_fault(server) || server->undo || has_epoch_behind_log(server);
    return server->obstacle == OBSTACLE_LOCKED || (server->obstacle != OBSTACLE_NONE && !has_other_remedy);
}

const json_t *return_abandoned(const struct cluster_status *cluster)
{
    const json_t *ids = FIELD(cluster->newest_data, status_newest_data, abandoned);
    return json_array_size(ids) > 0 ? ids : NULL;
}

bool return_restores(const struct cluster_status *cluster)
{
    const json_t *data = cluster->newest_data;
    if (FIELD(data, status_newest_data, copy)) return true;
    return FIELD_HAS(data, status_newest_data, source) && !FIELD(data, status_newest_data, conflict);
}

bool return_risks_data(const struct cluster_status *cluster)
{
    if (!cluster->newest_data) return false;
    if (return_abandoned(cluster) || return_restores(cluster)) return true;

    /* Without faults, a running server with the newest data is part of the next quorum. */
    const json_t *complete = FIELD(cluster->newest_data, status_newest_data, servers);
    bool data_run = false;
    servers_each(server, cluster) data_run |= numbers_contain(complete, server->id) && !server_is_gone(server);
    return !data_run || json_array_size(cluster->broken) > 0;
}

/* --- the choice of servers --- */

static bool needs_return(const struct server_status *server)
{
    return server_is_gone(server) || server->undo;
}

static bool is_voter_gone(const struct server_status *server)
{
    return !server->observer && server_is_gone(server) && !has_epoch_behind_log(server) && !has_obstacle(server);
}

/* Marks up to `most` servers for which holds() returns true. Returns their number. */
static int64_t choose(const struct cluster_status *cluster, bool (*holds)(const struct server_status *server),
                      bool paused_only, int64_t most, bool *chosen)
{
    int64_t n = 0;
    servers_each(server, cluster) {
        int64_t id = server->id;
        if (n == most || id < 0 || id > SERVER_ID_MOST || chosen[id] || !holds(server)) continue;
        if (paused_only && server->state != SERVER_PAUSED) continue;
        chosen[id] = true;
        n++;
    }
    return n;
}

/* Marks voters of a group until more than half of its weight would be running. Returns their number; 0 if that is
 * impossible. */
static int choose_in_group(const struct cluster_status *cluster, const json_t *group, bool *ids)
{
    int64_t number = FIELD(group, status_group, group), running = FIELD(group, status_group, running);
    int chosen = 0;
    while (running <= FIELD(group, status_group, weight) / 2) {
        const struct server_status *best = NULL;
        servers_each(server, cluster) {
            if (server->id < 0 || server->id > SERVER_ID_MOST || ids[server->id]) continue;
            bool fits = server->group == number && is_voter_gone(server);
            if (fits && server->weight > (best ? best->weight : 0)) best = server;
        }
        if (!best) return 0;

        ids[best->id] = true;
        running += best->weight;
        chosen++;
    }
    return chosen;
}

/* Marks the voters that a quorum of groups needs. Prefers the groups that need the fewest, and in them the highest
 * weights. */
static void choose_groups(const struct cluster_status *cluster, bool ids[SERVER_IDS])
{
    const json_t *groups = cluster->votes.groups;
    int64_t missing = cluster->votes.needed - cluster->votes.running;
    if (json_array_size(groups) == 1) missing = 1;
    for (; missing > 0; missing--) {
        bool best[SERVER_IDS], tried[SERVER_IDS];
        int fewest = 0;
        for (size_t g = 0; g < json_array_size(groups); g++) {
            memcpy(tried, ids, sizeof tried);
            int n = choose_in_group(cluster, json_array_get(groups, g), tried);
            if (n == 0 || (fewest != 0 && n >= fewest)) continue;
            fewest = n;
            memcpy(best, tried, sizeof best);
        }
        if (fewest == 0) return;
        memcpy(ids, best, sizeof best);
    }
}

static void choose_scope(const struct cluster_status *cluster, enum return_scope scope, bool chosen[SERVER_IDS])
{
    if (scope == RETURN_NONE) return;

    int64_t running = cluster->votes.running, missing = cluster->votes.needed - running;
    if (scope == RETURN_ALL || running == 0) {
        choose(cluster, needs_return, false, MEMBERS_MOST, chosen);
    } else if (cluster->votes.groups) {
        choose_groups(cluster, chosen);
    } else {
        missing -= choose(cluster, is_voter_gone, true, missing, chosen);
        choose(cluster, is_voter_gone, false, missing, chosen);
    }
}

/* --- the commands --- */

void return_add_undo(struct advice *restart, const json_t *lines)
{
    for (size_t i = 0; i < json_array_size(lines); i++) {
        /* Several servers usually have the same lines. */
        const json_t *line = json_array_get(lines, i);
        bool is_repeated = false;
        for (size_t k = 0; k < i; k++) is_repeated |= json_equal(json_array_get(lines, k), line);
        if (!is_repeated) advice_add(restart, "--set %s", json_string_value(line));
    }
}

/* Returns `resume 1,2` for the paused servers, or `restart 3` for the others; nothing if there is no such server. Omits
 * servers that `heal` restarts, and those that cannot start. */
static struct advice command_for(const struct cluster_status *cluster, const char *call, const bool *chosen,
                                 bool paused)
{
    struct bytes who = {0};
    json_t *undo = json_array();
    servers_each(server, cluster) {
        if (!chosen[server->id] || (server->state == SERVER_PAUSED) != paused || is_ended_by_fault(server)) continue;
        if (has_epoch_behind_log(server) || has_obstacle(server)) continue;
        bytes_printf(&who, "%s%" PRId64, who.len ? "," : "", server->id);
        json_array_extend(undo, (json_t *)server->undo);
    }

    struct advice command = {0};
    if (who.len) command = advice_new(call, "%s %s", paused ? "resume" : "restart", bytes_text(&who));
    return_add_undo(&command, undo);
    json_decref(undo);
    bytes_free(&who);
    return command;
}

static void add_step(struct return_steps *all, struct advice step)
{
    if (step.commands) all->steps[all->n++] = step;
}

/* `heal --all` starts and resumes servers in a safe order, but it cannot hold back servers that already run. */
static struct return_steps steps_for_data(const struct cluster_status *cluster, const char *call)
{
    const json_t *complete = FIELD(cluster->newest_data, status_newest_data, servers);
    const json_t *rivals = FIELD(cluster->newest_data, status_newest_data, rivals);
    bool needs_undo[SERVER_IDS] = {false};
    struct bytes who = {0};
    servers_each(server, cluster) {
        needs_undo[server->id] = server->undo && numbers_contain(complete, server->id);
        if (numbers_contain(rivals, server->id)) bytes_printf(&who, "%s%" PRId64, who.len ? "," : "", server->id);
    }

    struct return_steps all = {0};
    bool can_win = FIELD(cluster->newest_data, status_newest_data, can_win);
    if (can_win && who.len) add_step(&all, advice_new(call, "stop %s", bytes_text(&who)));
    add_step(&all, command_for(cluster, call, needs_undo, false));
    if (can_win) add_step(&all, advice_new(call, "heal --all"));
    bytes_free(&who);
    return all;
}

/* Returns true if `heal --all` brings back all servers, because none of them needs another setting or other data. */
static bool heal_returns_all(const struct cluster_status *cluster)
{
    servers_each(server, cluster)
        if (server->undo || has_epoch_behind_log(server)) return false;
    return true;
}

struct return_steps return_advise(const struct cluster_status *cluster, const char *call, enum return_scope scope)
{
    if (return_risks_data(cluster)) return steps_for_data(cluster, call);

    /* After a loss, a server with the old data may have stopped voting, so a bare quorum is not enough. */
    const bool needs_all = cluster->lost.count > 0 && cluster->leader == NO_SERVER;
    bool chosen[SERVER_IDS] = {false};
    choose_scope(cluster, needs_all ? RETURN_ALL : scope, chosen);
    struct advice resume = command_for(cluster, call, chosen, true),
                  restart = command_for(cluster, call, chosen, false);

    struct return_steps all = {0};
    bool has_faults = json_array_size(cluster->broken) > 0;
    if ((has_faults || needs_all) && (resume.commands || restart.commands) && heal_returns_all(cluster)) {
        add_step(&all, advice_new(call, "heal --all"));
        advice_free(&resume);
        advice_free(&restart);
        return all;
    }

    /* Resumed servers are available immediately. Servers start after the faults have been removed. */
    add_step(&all, resume);
    if (has_faults) add_step(&all, advice_new(call, "heal"));
    add_step(&all, restart);
    return all;
}
