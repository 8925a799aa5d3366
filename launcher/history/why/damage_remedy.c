/* Builds the commands that bring back damaged servers, from the safest to the last resort. */
#include "launcher/history/why/damage_remedy.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/status_fields.h"
#include "launcher/history/why/return.h"
#include "launcher/system/text.h"

/* The disks of an ensemble. The arrays contain ids. */
struct damage_scene {
    json_t *damaged, *salvageable, *unsalvageable;
    int64_t salvaged_zxid; /* the newest transaction that a salvage keeps */
    int intact[MEMBERS_MOST];
    size_t n_intact;     /* voters that have data, and no damage */
    int64_t intact_zxid; /* the newest transaction of these voters */
    bool can_copy, can_move;
    bool has_other_obstacle;
};

static bool can_lead(const struct server_status *row)
{
    return row->is_member && !row->observer && (!row->group || row->weight > 0);
}

static void add_damaged(struct damage_scene *scene, const struct server_status *row)
{
    bool is_salvageable = can_lead(row) && FIELD(row->damage, status_damage, can_salvage);
    const int64_t intact = FIELD(row->damage, status_damage, intact);
    json_array_append_new(scene->damaged, json_integer(row->id));
    json_array_append_new(is_salvageable ? scene->salvageable : scene->unsalvageable, json_integer(row->id));
    if (is_salvageable && intact > scene->salvaged_zxid) scene->salvaged_zxid = intact;

    scene->can_copy &= FIELD(row->damage, status_damage, can_copy);
    scene->can_move &= FIELD(row->damage, status_damage, can_move);
}

static void add_intact_voter(struct damage_scene *scene, const struct server_status *row)
{
    const int64_t last = row->logged_zxid > row->zxid ? row->logged_zxid : row->zxid;
    if (last > scene->intact_zxid) scene->intact_zxid = last;

    /* Apache ZooKeeper reports no zxid without a leader. */
    if (last > 0 || strcmp(row->engine, "apache") == 0) scene->intact[scene->n_intact++] = (int)row->id;
}

static struct damage_scene scene_of(const struct cluster_status *cluster)
{
    struct damage_scene scene = {json_array(), json_array(), json_array(), .can_copy = true, .can_move = true};
    servers_each(row, cluster) {
        if (row->damage) {
            add_damaged(&scene, row);
            continue;
        }

        if (can_lead(row)) add_intact_voter(&scene, row);
        scene.has_other_obstacle |= has_obstacle(row) || row->undo || has_epoch_behind_log(row);
    }

    /* The rule for starts refuses a quorum that lacks the newer data of a damaged disk. */
    if (cluster->newest_data) scene.can_copy &= FIELD(cluster->newest_data, status_newest_data, can_win);
    return scene;
}

static struct damage_remedy copy_from_leader(const struct data_choice *c, const struct damage_scene *scene)
{
    struct bytes target = {0};
    servers_each(row, c->cluster)
        if (row->damage) bytes_printf(&target, "%szoo%" PRId64, target.len ? "," : "", row->id);

    struct advice commands = {0};
    if (!scene->can_move) commands = choice_run_zkserver(c, scene->damaged, "rebuild");
    advice_then(&commands, c->call, "heal %s", bytes_text(&target));
    bytes_free(&target);
    return (struct damage_remedy){REMEDY_COPY, commands, xstrdup("to fix")};
}

static struct damage_remedy continue_with_rest(const struct data_choice *c, const struct damage_scene *scene)
{
    struct bytes effect = {0};
    struct advice commands = {0};
    if (scene->n_intact > 0 && scene->intact_zxid >= scene->salvaged_zxid) {
        bytes_printf(&effect, "to continue with the data of ");
        put_server_names(&effect, scene->intact, scene->n_intact);
        bytes_printf(&effect, ", and lose each write that only the damaged disks have");
        commands = choice_rebuild(c, scene->damaged, NULL);
    } else if (json_array_size(scene->salvageable) > 0) {
        bytes_printf(&effect, "to keep the data up to zxid 0x%" PRIx64 ", and lose each later write",
                     (uint64_t)scene->salvaged_zxid);
        commands = choice_rebuild(c, scene->unsalvageable, scene->salvageable);
    } else {
        bytes_printf(&effect,
                     "to delete all data, and begin with an empty tree (`reset NAME` returns to a save instead)");
        commands = advice_new(c->call, "reset");
    }
    return (struct damage_remedy){REMEDY_SALVAGE, commands, bytes_text(&effect)};
}

static struct damage_remedy choose(const struct data_choice *c, const struct damage_scene *scene)
{
    const struct cluster_status *cluster = c->cluster;
    const struct damage_remedy none = {.kind = REMEDY_NONE};
    if (json_array_size(scene->damaged) == 0) return none;

    bool has_rivals = json_array_size(FIELD(cluster->newest_data, status_newest_data, rivals)) > 0;
    bool needs_more = scene->has_other_obstacle || return_abandoned(cluster) || return_restores(cluster);
    if (scene->can_copy && scene->can_move && !needs_more && !has_rivals)
        return (struct damage_remedy){REMEDY_HEAL, advice_new(c->call, "heal"), xstrdup("to fix")};

    if (cluster->leader != NO_SERVER && cluster->stopped_cause == OUTAGE_NONE) return copy_from_leader(c, scene);
    return scene->can_copy || needs_more ? none : continue_with_rest(c, scene);
}

struct damage_remedy damage_remedy_of(const struct data_choice *c)
{
    const struct damage_scene scene = scene_of(c->cluster);
    const struct damage_remedy remedy = choose(c, &scene);
    json_decref(scene.damaged);
    json_decref(scene.salvageable);
    json_decref(scene.unsalvageable);
    return remedy;
}

void damage_remedy_free(struct damage_remedy *remedy)
{
    advice_free(&remedy->commands);
    free(remedy->effect);
}

bool damage_remedy_put(struct bytes *b, const struct cluster_status *cluster, const char *call)
{
    bool has_damage = false;
    servers_each(row, cluster) has_damage |= row->damage != NULL;
    if (!has_damage) return false;

    struct damage_remedy remedy = damage_remedy_of(&(struct data_choice){cluster, call, "zkserver"});
    if (remedy.kind == REMEDY_HEAL)
        advice_put_line(b, "to fix", advice_new(call, "heal"));
    else
        advice_put_line(b, "find out how to continue", advice_new(call, "why"));
    damage_remedy_free(&remedy);
    return true;
}
