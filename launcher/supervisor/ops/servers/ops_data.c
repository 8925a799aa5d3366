/* Operations on the servers' data: reset. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/first_leader.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/services/services.h"
#include "launcher/system/text.h"
#include "launcher/znodes/saves.h"
#include "os/clock.h"

/* The state of `reset`. */
struct resetting {
    enum { RESET_COPYING, RESET_KILLING, RESET_DRAFTED, RESET_STARTING } phase;
    struct replacement *data; /* the new data, installed when all servers have exited; NULL after a failure */
    char *why;                /* of that failure */
    int64_t epoch;            /* the highest one that a server has reported */
    bool continues;           /* the new data contain all writes of the last leader */
};

static struct resetting *resetting(const struct op *o)
{
    return o->state;
}

/* Returns true if a server has begun this epoch. Clients may then have seen zxids of the new state, and would not
 * detect its changes. */
static bool has_begun(const struct supervisor *s, int64_t epoch)
{
    for (size_t i = 0; i < s->n; i++)
        if (s->servers[i].view.epoch >= epoch) return true;
    return false;
}

/* Returns the reason why the data cannot be replaced now, which the caller frees, or NULL. */
static char *find_obstacle(const struct supervisor *s, const json_t *request)
{
    char *unfit = save_refusal(s->cluster, FIELD(request, reset_request, name));
    if (!unfit && FIELD(request, reset_request, unseen) && has_begun(s, FIELD(request, reset_request, epoch)))
        unfit = xstrdup("a new leader was elected while the command ran, so nothing was changed; try again");
    return unfit;
}

static member_set servers_with(const struct supervisor *s, bool only_members)
{
    member_set set = 0;
    for (size_t i = 0; i < s->n; i++) {
        const enum member_stay stay = s->servers[i].member->membership;
        if (only_members ? stay == MEMBER_IN : stay != MEMBER_GONE) set |= member_bit((int)i);
    }
    return set;
}

/* --- the job --- */

/* Writes the new data next to the old ones, unless that has been done. */
static void draft(struct op *o)
{
    struct resetting *r = resetting(o);
    if (r->phase == RESET_DRAFTED) return;
    r->phase = RESET_DRAFTED;
    r->data = replacement_begin(o->supervisor->cluster, FIELD(o->request, reset_request, name),
                                FIELD(o->request, reset_request, epoch), r->epoch, &r->why);
}

static bool install(void *arg, char **why)
{
    struct op *o = arg;
    struct supervisor *s = o->supervisor;
    struct resetting *r = resetting(o);
    draft(o);
    int64_t began_us = clock_us();
    if (!r->data || replacement_install(r->data, &r->why) != 0) {
        *why = r->why;
        return false;
    }

    struct bytes b = {0};
    put_duration(&b, began_us - o->since_us);
    bytes_printf(&b, " to kill, ");
    put_duration(&b, clock_us() - began_us);
    bytes_printf(&b, " to replace the data");
    o->note = bytes_text(&b);
    o->outcome = OUTCOME_RESET;

    first_leader_begin(s, s->cluster->quorum.voters);
    losses_after_reset(s, r->continues ? LEDGER_DATA_CONTINUED : LEDGER_DATA_RESET);
    kept_sessions_save_counts(s);
    usage_clear(s);
    *s->sides = (struct lineage_sides){0};
    outage_begin(s, o->since_us);
    return true;
}

/* Kills all servers and removes all faults and data. Ports and configurations remain. */
static void replace_data(struct op *o)
{
    struct supervisor *s = o->supervisor;
    struct resetting *r = resetting(o);
    const char *name = FIELD(o->request, reset_request, name);
    r->phase = RESET_KILLING;
    o->since_us = clock_us();
    services_set_final_reset(s, *name == '.' ? 0 : o->since_us);
    forks_begin(s, s->n);
    op_headline(o, "reset to %s", !*name ? "the empty state" : *name == '.' ? "the imported data" : name);
    for (size_t i = 0; i < s->n; i++) {
        o->target[i] = true;
        if (s->servers[i].view.epoch > r->epoch) r->epoch = s->servers[i].view.epoch;
        injected_heal(&s->faults, i, "");
    }
    injected_affect(&s->faults, &s->links); /* releases the lists of clients */
    size_t n = s->links.n;
    s->links = (struct links){.n = n};

    const struct job job = {.kind = JOB_CHANGE,
                            .servers = op_target_set(o),
                            .scope = SCOPE_CLUSTER,
                            .signal = SUPERVISE_KILL,
                            .start = {.start = servers_with(s, true), .disks = DISKS_ALL_EQUAL}};
    op_submit(o, job, &(struct job_steps){.act = install});

    /* The servers exit in the meantime. */
    draft(o);
}

/* --- the operation --- */

/* An owner such as `add` may be unable to finish while a fault is active or a server is away. `heal --all` runs as an
 * operation of its own, because events in the name of `reset` would mean that the data have been replaced. */
static void heal_for_owner(struct supervisor *s)
{
    struct command_client *c = client_add_own(s);
    if (!c) return;

    json_t *request = OBJECT(heal_request, (cmd, "heal"), (all, true), (processes, true));
    const struct op *former = supervisor_act_for(s, NULL);
    op_begin(c, request);
    supervisor_act_for(s, former);
    json_decref(request);
}

static bool begin_reset(struct op *o, const json_t *request)
{
    /* The claim ends a rolling restart, so a refusal comes first. */
    struct supervisor *s = o->supervisor;
    char *obstacle = find_obstacle(s, request);
    if (obstacle) return op_refuse(o, EXIT_REFUSED, obstacle);
    if (!op_claim(o, 0, SCOPE_CLUSTER)) {
        if (op_awaits_owner(o)) heal_for_owner(s);
        return true;
    }

    /* A reset that continues the history is not meant to delete anything, so lost writes are copied first. */
    resetting(o)->continues = strcmp(FIELD(request, reset_request, name), SAVE_CONTINUED) == 0;
    if (resetting(o)->continues)
        op_submit(o, (struct job){.kind = JOB_COPY, .servers = servers_with(s, false)}, NULL);
    else
        replace_data(o);
    return true;
}

static bool reset_done(struct op *o)
{
    /* Other commands may start servers again. But the data must not change before the command has seen them served. */
    if (resetting(o)->phase == RESET_DRAFTED && !o->error && op_claim(o, 0, SCOPE_MEMBERS))
        resetting(o)->phase = RESET_STARTING;
    if (resetting(o)->phase != RESET_COPYING) return op_boot_done(o);

    if (!o->error) o->error = find_obstacle(o->supervisor, o->request);
    o->refused = o->error != NULL;
    if (o->refused)
        o->exit_code = EXIT_REFUSED;
    else
        replace_data(o);
    return o->refused;
}

/* The old files are deleted after the response. After a failure, no server has used the fork server. */
static void reset_drop(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (resetting(o)->phase == RESET_COPYING) return;
    if (!lifecycle_is_resetting(&s->lifecycle)) forks_end(s);
    replacement_end(resetting(o)->data, true);
}

const struct op_type data_ops[] = {{"reset", begin_reset, reset_done, .flags = VERB_STATUS | VERB_QUIET | VERB_REPORT,
                                    .state_size = sizeof(struct resetting), .confirm = op_boot_confirm,
                                    .drop = reset_drop},
                                   {0}};
