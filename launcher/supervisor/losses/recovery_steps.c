/* Salvages, copies and empties the disks of a plan.
 *
 * The steps of the source come first, and each leaves the longest history readable. So after an interruption, the next
 * plan keeps the same writes. */
#include "launcher/supervisor/losses/recovery_steps.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/file_damage.h"
#include "launcher/disks/disk_repair.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/process/data_health.h"

/* Frees the folder and the text. */
static void add_step(json_t *steps, const struct server *v, char *folder, char *text)
{
    json_array_append_new(steps, OBJECT(repair_step, (server, v->member->id), (folder, folder), (text, text)));
    free(folder);
    free(text);
}

static bool salvage(json_t *steps, const struct server *v, int64_t planned, char **why)
{
    int64_t zxid;
    char *folder;
    if (!disk_salvage(member_engine_disk(v->member), &zxid, &folder, why)) return false;

    add_step(steps, v, folder,
             xasprintf("salvaged the data of zoo%d up to zxid 0x%" PRIx64 "; the originals are in %s", v->member->id,
                       (uint64_t)zxid, folder));
    if (zxid < planned) *why = xasprintf("the files of zoo%d have changed during the salvage", v->member->id);
    return zxid >= planned;
}

/* source: the server whose files it gets, or NULL. */
static bool replace(json_t *steps, const struct server *v, const struct server *source, char **why)
{
    const struct disk_place place = member_engine_disk(v->member);
    const char *kind = server_is_damaged(v) ? "damaged data" : "data";
    char *folder;
    bool ok = source ? disk_replace(place, member_engine_disk(source->member), &folder, why)
                     : disk_set_aside(place, &folder, why);

    const int id = v->member->id;
    if (folder) add_step(steps, v, folder, xasprintf("moved the %s of zoo%d to %s", kind, id, folder));
    if (ok && source) add_step(steps, v, NULL, xasprintf("copied the data of zoo%d to zoo%d", source->member->id, id));
    return ok;
}

static bool raise_epochs(json_t *steps, const struct supervisor *s, const struct recovery_plan *plan,
                         member_set servers, char **why)
{
    const int64_t epoch = plan->epoch;
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        if (!(servers & server_bit(v))) continue;
        if (!disk_raise_epoch(member_engine_disk(v->member), epoch, why)) return false;

        /* The lines about a salvage or a rebuild already report a change of these files. */
        if (recovery_plan_changes(plan) & server_bit(v)) continue;
        add_step(steps, v, NULL,
                 xasprintf("raised the accepted epoch of zoo%d to %" PRId64 ", so that clients can reconnect",
                           v->member->id, epoch));
    }
    return true;
}

json_t *recovery_steps_run(const struct supervisor *s, const struct recovery_plan *plan, char **why)
{
    const struct server *servers = s->servers;
    json_t *steps = json_array();

    bool ok = !plan->salvages || salvage(steps, &servers[plan->source], plan->zxid, why);
    if (ok && plan->receiver != RECOVERY_NOBODY)
        ok = replace(steps, &servers[plan->receiver], &servers[plan->source], why);
    if (ok) ok = raise_epochs(steps, s, plan, plan->raised & ~plan->rebuilt, why);
    for (size_t i = 0; i < s->n && ok; i++)
        if (plan->rebuilt & member_bit((int)i)) ok = replace(steps, &servers[i], NULL, why);
    if (ok) raise_epochs(steps, s, plan, plan->raised & plan->rebuilt, why);
    return OBJECT(repair_work, (steps, steps), (error, *why));
}

void recovery_steps_record(struct supervisor *s, const struct recovery_plan *plan)
{
    /* The verdict counts only the writes that the ledger lists. */
    const bool gives_up_unknown = plan->loss == RECOVERY_MAY_LOSE && recovery_plan_changes(plan);
    if (gives_up_unknown) ledger_of(s)->verdicts.is_partial = true;

    for (struct server *v = s->servers; v < s->servers + s->n; v++) {
        if (!(recovery_plan_changes(plan) & server_bit(v))) continue;

        unfinished_read(v);
        losses_before_deletion(v);
        bool is_source = plan->source == (int)server_index(v);
        if (is_source)
            losses_after_damage(v);
        else
            losses_after_deletion(v);
        if (plan->salvages && !(plan->rebuilt & server_bit(v))) losses_after_salvage(v);
    }
}
