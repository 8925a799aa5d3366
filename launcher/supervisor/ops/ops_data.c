/* Operations on the servers' data: reset. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/first_leader.h"
#include "launcher/supervisor/process/last_copy.h"
#include "launcher/supervisor/process/losses.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/start_order.h"
#include "launcher/system/text.h"
#include "launcher/terminal/fields.h"
#include "launcher/znodes/saves.h"
#include "os/clock.h"

/* The state of `reset`. */
struct resetting {
    json_t *deferred;         /* the request, while lost writes are being copied */
    size_t secured;           /* the number of servers that need no further copy */
    struct replacement *data; /* the new data, installed when all servers have exited */
    bool starting;            /* it is installed, and the servers are starting */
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
    if (s->ending) return xstrdup("the cluster is stopping");
    if (s->resetting) return xstrdup("another reset has begun; try again when it is done");

    char *unfit = save_refusal(s->cluster, FIELD(request, reset_request, name));
    if (!unfit && FIELD(request, reset_request, unseen) && has_begun(s, FIELD(request, reset_request, epoch)))
        unfit = xstrdup("a new leader was elected while the command ran, so nothing was changed; try again");
    return unfit;
}

/* Kills all servers and removes all faults and data. Ports and configurations remain. The new data are written next to
 * the old ones while the servers exit. */
static void begin_replacement(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    const char *name = FIELD(request, reset_request, name), *why;
    int64_t epoch = 0;
    s->resetting = true;
    forks_begin(s, s->n);
    op_headline(o, "reset to %s", !*name ? "the empty state" : *name == '.' ? "the imported data" : name);
    for (size_t i = 0; i < s->n; i++) {
        o->target[i] = true;
        if (s->servers[i].view.epoch > epoch) epoch = s->servers[i].view.epoch;
        injected_heal(&s->faults, i, "");
        server_event(&s->servers[i], SUPERVISE_KILL, &why); /* the server may be down already */
    }
    injected_affect(&s->faults, &s->links); /* releases the lists of clients */
    size_t n = s->links.n;
    s->links = (struct links){.n = n};
    resetting(o)->data = replacement_begin(s->cluster, name, FIELD(request, reset_request, epoch), epoch, &o->error);
}

/* A reset that continues the history is not meant to delete anything, so lost writes are copied first. */
static bool begin_reset(struct op *o, const json_t *request)
{
    resetting(o)->continues = strcmp(FIELD(request, reset_request, name), SAVE_CONTINUED) == 0;
    if (resetting(o)->continues) {
        resetting(o)->deferred = json_deep_copy(request);
        return true;
    }

    char *obstacle = find_obstacle(o->supervisor, request);
    if (obstacle) return op_refuse(o, EXIT_REFUSED, obstacle);
    begin_replacement(o, request);
    return true;
}

/* Returns true when the replacement has begun. Otherwise the operation must wait, or has an error. */
static bool begin_after_copies(struct op *o)
{
    struct supervisor *s = o->supervisor;
    struct resetting *r = resetting(o);
    for (; r->secured < s->n && !s->ending && !s->resetting; r->secured++) {
        struct server *v = &s->servers[r->secured];
        if (supervise_alive(v->state) || v->member->membership == MEMBER_GONE) continue;

        if (last_copy_secure(v, &o->error) != LAST_COPY_SAFE) return false;
    }
    o->error = find_obstacle(s, r->deferred);
    if (o->error) return false;

    begin_replacement(o, r->deferred);
    json_decref(r->deferred);
    r->deferred = NULL;
    return true;
}

static bool all_gone(const struct supervisor *s)
{
    for (size_t i = 0; i < s->n; i++)
        if (supervise_alive(s->servers[i].state)) return false;
    return true;
}

static bool put_back(struct op *o)
{
    int64_t began_us = clock_us();
    if (!resetting(o)->data || replacement_install(resetting(o)->data, &o->error) != 0) return false;
    struct bytes b = {0};
    put_duration(&b, began_us - o->since_us);
    bytes_printf(&b, " to kill, ");
    put_duration(&b, clock_us() - began_us);
    bytes_printf(&b, " to replace the data");
    o->note = bytes_text(&b);
    return true;
}

static bool reset_done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (resetting(o)->starting) return op_boot_done(o);
    if (resetting(o)->deferred && !begin_after_copies(o)) {
        o->refused = o->error != NULL;
        if (o->refused) o->exit_code = EXIT_REFUSED;
        return o->refused;
    }
    if (!all_gone(s)) return false;
    s->resetting = false;
    if (s->ending || !put_back(o)) {
        forks_end(s);
        if (!o->error) o->error = xstrdup("the cluster was stopped meanwhile");
        o->exit_code = EXIT_FAILED;
        return true;
    }
    resetting(o)->starting = true;
    o->outcome = OUTCOME_RESET;
    first_leader_begin(s, s->cluster->quorum.voters);
    losses_after_reset(s, resetting(o)->continues ? LEDGER_DATA_CONTINUED : LEDGER_DATA_RESET);
    usage_clear(s);
    member_set members = 0;
    for (size_t i = 0; i < s->n; i++)
        if (s->servers[i].member->membership == MEMBER_IN) members |= member_bit((int)i);
    start_order_run_equal(s, members);
    forks_end(s);
    outage_begin(s, o->since_us);
    return false;
}

/* Ends the reset, even if the command was disconnected before the servers had exited. The old files are deleted after
 * the response. */
static void reset_drop(struct op *o)
{
    if (resetting(o)->deferred) {
        json_decref(resetting(o)->deferred);
        return;
    }
    if (o->refused) return;
    if (!resetting(o)->starting) {
        o->supervisor->resetting = false;
        forks_end(o->supervisor);
    }
    replacement_end(resetting(o)->data, true);
    resetting(o)->data = NULL;
}

const struct op_type data_ops[] = {{"reset", begin_reset, reset_done, .flags = VERB_STATUS | VERB_QUIET | VERB_REPORT,
                                    .state_size = sizeof(struct resetting), .confirm = op_boot_confirm,
                                    .drop = reset_drop},
                                   {0}};
