/* Selects servers to bring back, and the verb for each. */
#include "launcher/history/why/return.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/cluster/status_fields.h"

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

void return_put_undo(struct bytes *b, const struct server_status *server)
{
    const json_t *lines = server->undo;
    for (size_t i = 0; i < json_array_size(lines); i++) {
        struct bytes option = {0};
        bytes_printf(&option, " --set ");
        put_word(&option, json_string_value(json_array_get(lines, i)));
        bytes_u8(&option, ' ');

        /* Several servers usually have the same lines. */
        char *text = bytes_text(&option), *so_far = xasprintf("%.*s ", SLICE_ARG(bytes_slice(b)));
        if (!strstr(so_far, text)) bytes_printf(b, "%.*s", (int)strlen(text) - 1, text);
        free(so_far);
        free(text);
    }
}

bool heal_returns_all(const struct cluster_status *cluster)
{
    servers_each(server, cluster)
        if (server->undo || has_epoch_behind_log(server)) return false;
    return true;
}

static bool needs_return(const struct server_status *server)
{
    return server_is_gone(server) || server->undo;
}

static bool is_voter_gone(const struct server_status *server)
{
    return !server->observer && server_is_gone(server) && !has_epoch_behind_log(server) && !has_obstacle(server);
}

/* Returns "resume 1,2" for paused servers, or "restart 3" for the others. Omits servers that `heal` restarts, and
 * those that cannot start. The caller frees the text. */
static char *verb_for(const struct cluster_status *cluster, const bool *chosen, bool paused)
{
    struct bytes who = {0}, undo = {0};
    servers_each(server, cluster) {
        int64_t id = server->id;
        if (!chosen[id] || (server->state == SERVER_PAUSED) != paused || is_ended_by_fault(server)) continue;
        if (has_epoch_behind_log(server) || has_obstacle(server)) continue;
        bytes_printf(&who, "%s%" PRId64, who.len ? "," : paused ? "resume " : "restart ", id);
        return_put_undo(&undo, server);
    }
    if (undo.len) bytes_put(&who, undo.data, undo.len);
    bytes_free(&undo);
    if (who.len) bytes_u8(&who, 0);
    return (char *)who.data;
}

static struct return_verbs verbs_for(const struct cluster_status *cluster, const bool *chosen)
{
    return (struct return_verbs){verb_for(cluster, chosen, true), verb_for(cluster, chosen, false)};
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

struct return_verbs return_of_all(const struct cluster_status *cluster)
{
    bool chosen[SERVER_IDS] = {false};
    choose(cluster, needs_return, false, MEMBERS_MOST, chosen);
    return verbs_for(cluster, chosen);
}

struct return_verbs return_of_quorum(const struct cluster_status *cluster)
{
    bool chosen[SERVER_IDS] = {false};
    int64_t running = cluster->votes.running, missing = cluster->votes.needed - running;
    if (running == 0) return return_of_all(cluster);
    if (cluster->votes.groups) {
        choose_groups(cluster, chosen);
    } else {
        missing -= choose(cluster, is_voter_gone, true, missing, chosen);
        choose(cluster, is_voter_gone, false, missing, chosen);
    }
    return verbs_for(cluster, chosen);
}
