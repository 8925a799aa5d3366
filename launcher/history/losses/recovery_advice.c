/* Describes the plan of a recovery. This file decides nothing about the disks. */
#include "launcher/history/losses/recovery_advice.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/history/why/return.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"

static const char *const loss_names[] = {
    [RECOVERY_KEEPS_ALL] = "none", [RECOVERY_LOSES] = "known", [RECOVERY_MAY_LOSE] = "unknown"};

static bool has_loss(const json_t *recovery, enum recovery_loss loss)
{
    return strcmp(FIELD(recovery, status_recovery, loss), loss_names[loss]) == 0;
}

/* --- JSON --- */

static void add_steps(json_t *steps, const struct recovery_scene *scene, member_set servers, const char *name)
{
    for (int i = 0; i < (int)scene->n; i++) {
        if (!(servers & member_bit(i))) continue;
        bool is_managed = (scene->managed & member_bit(i)) != 0;
        json_array_append_new(steps,
                              OBJECT(status_step, (server, scene->ids[i]), (step, name), (by_hand, !is_managed)));
    }
}

json_t *recovery_json(const struct recovery_plan *plan, const struct recovery_scene *scene)
{
    json_t *steps = json_array(), *paths = json_array(), *unchecked = json_array();
    if (plan->salvages) add_steps(steps, scene, member_bit(plan->source), "salvage");
    add_steps(steps, scene, member_bit(plan->receiver), "copy");
    add_steps(steps, scene, plan->rebuilt, "rebuild");
    for (size_t i = 0; i < plan->n_paths; i++) json_array_append_new(paths, word_json(plan->paths[i]));
    for (int i = 0; i < (int)scene->n; i++)
        if (plan->unknown & member_bit(i)) json_array_append_new(unchecked, json_integer(scene->ids[i]));

    json_t *all = OBJECT(status_recovery, (steps, steps), (loss, loss_names[plan->loss]), (count, plan->lost),
                         (paths, paths), (unusable, unchecked), (possible, !plan->lacks_quorum));
    if (scene->is_led) return all;

    FIELDS_SET(all, status_recovery, (source, NULL_UNLESS(plan->source != RECOVERY_NOBODY, scene->ids[plan->source])),
               (zxid, plan->zxid));
    if (plan->rival != RECOVERY_NOBODY) FIELD_SET(all, status_recovery, rival, scene->ids[plan->rival]);
    return all;
}

/* --- sentences --- */

static void add_text(json_t *texts, struct bytes *text)
{
    json_array_append_new(texts, word_json(bytes_text(text)));
    bytes_free(text);
}

static void put_source(struct bytes *b, const json_t *recovery)
{
    const int64_t source = FIELD_SERVER(recovery, status_recovery, source);
    const char *disk = json_array_size(FIELD(recovery, status_recovery, unusable)) > 0 ? "usable disk" : "disk";
    if (source == NO_SERVER) {
        bytes_printf(b, "no %s has readable data, so the tree begins empty (`reset NAME` returns to a save instead)",
                     disk);
        return;
    }
    if (has_loss(recovery, RECOVERY_KEEPS_ALL)) {
        bytes_printf(b, "zoo%" PRId64 " has each acknowledged write", source);
        return;
    }

    if (FIELD(recovery, status_recovery, count) > 0)
        bytes_printf(b, "no %s has each acknowledged write", disk);
    else
        bytes_printf(b, "it is unknown whether a %s has each acknowledged write", disk);
    bytes_printf(b, "; zoo%" PRId64 " has the most, up to zxid %s", source,
                 FIELD_TEXT(recovery, status_recovery, zxid));
}

static void put_loss(struct bytes *b, const json_t *recovery)
{
    const int64_t count = FIELD(recovery, status_recovery, count);
    if (count == 0) {
        bytes_printf(b, "an unknown number of writes would be lost");
        return;
    }

    bytes_printf(b, "%s%" PRId64 " write%s would be lost", has_loss(recovery, RECOVERY_MAY_LOSE) ? "at least " : "",
                 count, plural((uint64_t)count));
    const json_t *paths = FIELD(recovery, status_recovery, paths);
    for (size_t i = 0; i < json_array_size(paths); i++) {
        const json_t *path = json_array_get(paths, i);
        bytes_printf(b, i ? ", " : ": ");
        line_put(b, json_string_value(path), json_string_length(path));
    }
    if (json_array_size(paths) == LEDGER_LOSS_PATHS && count > LEDGER_LOSS_PATHS) bytes_printf(b, ", ...");
}

static void put_ids(struct bytes *b, const json_t *list)
{
    int ids[MEMBERS_MOST];
    size_t n = 0;
    for (; n < json_array_size(list) && n < MEMBERS_MOST; n++)
        ids[n] = (int)json_integer_value(json_array_get(list, n));
    put_server_names(b, ids, n);
}

json_t *recovery_sentences(const json_t *recovery)
{
    json_t *texts = json_array();
    if (!FIELD_HAS(recovery, status_recovery, source)) return texts;

    struct bytes text = {0};
    const json_t *unusable = FIELD(recovery, status_recovery, unusable);
    if (!FIELD(recovery, status_recovery, possible)) {
        bytes_printf(&text, "the damaged data stay in place, because a quorum needs servers that cannot start: ");
        put_ids(&text, unusable);
        add_text(texts, &text);
        return texts;
    }

    put_source(&text, recovery);
    add_text(texts, &text);
    if (has_loss(recovery, RECOVERY_KEEPS_ALL)) return texts;

    if (json_array_size(unusable) > 0) {
        bytes_printf(&text, "more may be on the disks of servers that cannot start: ");
        put_ids(&text, unusable);
        add_text(texts, &text);
    }
    put_loss(&text, recovery);
    add_text(texts, &text);
    return texts;
}

/* --- commands --- */

/* Adds a command for each server whose folders `heal` must not change. */
static void add_steps_by_hand(struct recovery_advice *a, const struct data_choice *c, const json_t *steps)
{
    for (size_t i = 0; i < json_array_size(steps) && i < MEMBERS_MOST; i++) {
        const json_t *step = json_array_get(steps, i);
        if (!FIELD(step, status_step, by_hand)) continue;

        bool salvages = strcmp(FIELD(step, status_step, step), "salvage") == 0;
        json_t *id = json_pack("[I]", (json_int_t)FIELD(step, status_step, server));
        a->commands[a->n++] = choice_run_zkserver(c, id, salvages ? "rebuild --salvage" : "rebuild");
        json_decref(id);
    }
}

/* Returns "zoo1,zoo2" for the damaged servers. The caller frees it. */
static char *damaged_text(const struct cluster_status *cluster)
{
    struct bytes target = {0};
    servers_each(row, cluster)
        if (row->damage) bytes_printf(&target, "%szoo%" PRId64, target.len ? "," : "", row->id);
    return bytes_text(&target);
}

static bool has_other_obstacle(const struct cluster_status *cluster)
{
    servers_each(row, cluster)
        if (!row->damage && (has_obstacle(row) || row->undo || has_epoch_behind_log(row))) return true;
    return false;
}

static void add_heal(struct recovery_advice *a, const struct data_choice *c)
{
    const struct cluster_status *cluster = c->cluster;
    bool is_led = !FIELD_HAS(cluster->recovery, status_recovery, source);
    a->is_complete = !has_other_obstacle(cluster) && !(is_led && return_abandoned(cluster));

    struct advice heal = advice_new(c->call, "heal");
    if (a->can_lose) advice_add(&heal, "--accept-loss");

    /* After the steps by hand, no damage makes `heal` start the servers together with the removal of a fault. */
    if (a->n > 0 && json_array_size(cluster->broken) > 0 && !is_led) advice_add(&heal, "--all");
    if (is_led && (!a->is_complete || a->n > 0)) {
        char *target = damaged_text(cluster);
        advice_add(&heal, "%s", target);
        free(target);
    }
    a->commands[a->n++] = heal;
}

void recovery_advise(struct recovery_advice *a, const struct data_choice *c, bool has_supervisor)
{
    const json_t *recovery = c->cluster->recovery;
    *a = (struct recovery_advice){.sentences = recovery_sentences(recovery), .label = "find out how to continue"};
    if (!FIELD(recovery, status_recovery, possible)) {
        a->commands[a->n++] = advice_new(c->call, "why");
        return;
    }

    a->can_lose = !has_loss(recovery, RECOVERY_KEEPS_ALL);
    a->label = a->can_lose ? "to accept that" : "to fix";
    add_steps_by_hand(a, c, FIELD(recovery, status_recovery, steps));
    add_heal(a, c);
    if (has_supervisor) return;

    /* `heal` needs a supervisor. */
    struct advice *heal = &a->commands[a->n - 1];
    advice_free(heal);
    *heal = advice_new(c->call, "up --no-start");
    advice_then(heal, c->call, "heal");
    if (a->can_lose) advice_add(heal, "--accept-loss");
}

void recovery_advice_free(struct recovery_advice *a)
{
    json_decref(a->sentences);
    for (size_t i = 0; i < a->n; i++) advice_free(&a->commands[i]);
}

/* --- lines --- */

json_t *recovery_advice_lines(const struct recovery_advice *a)
{
    json_t *lines = json_copy(a->sentences);
    struct bytes line = {0};
    if (a->n > 1) {
        bytes_printf(&line, "`heal` changes no data outside the cluster's folder; %s:", a->label);
        add_text(lines, &line);
    }

    for (size_t i = 0; i < a->n; i++) {
        if (a->n == 1) bytes_printf(&line, "%s: ", a->label);
        bytes_printf(&line, "%s%s", a->n > 1 ? "  " : "", advice_text(&a->commands[i]));
        add_text(lines, &line);
    }
    return lines;
}
