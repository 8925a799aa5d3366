/* `up` for a cluster that already runs: starts the servers that are down, and completes an interrupted `add` or
 * `remove`. It then waits like the boot (ops_boot.c). */
#include <inttypes.h>

#include "base/xalloc.h"
#include "launcher/cluster/topology_options.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/losses/recovery.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/ops/servers/ops_members.h"
#include "launcher/supervisor/ops/start_advice.h"
#include "launcher/supervisor/process/kdc.h"
#include "launcher/supervisor/process/starts.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"

/* Returns true if the servers run with exactly these options, so that a script can repeat its `up`. */
static bool has_options(const struct cluster *c, const json_t *options)
{
    for (size_t i = 0; i < c->n; i++)
        if (c->members[i].changes.n) return false;

    json_t *own = topology_options_json(&c->topology);
    bool same = json_equal(own, options);
    json_decref(own);
    return same;
}

/* Returns how the request differs from the running cluster, or NULL if it does not. The caller frees the text. */
static char *difference_text(struct op *o, const json_t *request)
{
    const struct supervisor *s = o->supervisor;

    /* Users count the servers with or without the observers. */
    int64_t wanted = FIELD(request, up_request, n);
    size_t members = servers_in(s);
    bool has_size = wanted == member_count(s->cluster->quorum.voters) || (size_t)wanted == members;
    if (wanted && !has_size)
        return xasprintf("the cluster is already running with %zu server%s, not %" PRId64
                         "; use `add` or `remove`, or stop it first: %s",
                         members, plural(members), wanted, op_advise(o, "down"));

    if (FIELD(request, up_request, engine))
        return xasprintf("`up --engine` cannot change a running cluster; use `restart all --rolling --engine ENGINE`, "
                         "or stop the cluster first: %s",
                         op_advise(o, "down"));

    bool gives_options = FIELD(request, up_request, topology);
    if (gives_options && !has_options(s->cluster, FIELD(request, up_request, options)))
        return xasprintf("the options of `up` cannot change a running cluster; change a setting with "
                         "`restart all --rolling --set KEY=VALUE`, or stop the cluster first: %s",
                         op_advise(o, "down"));
    return NULL;
}

static bool begin(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    char *difference = difference_text(o, request);
    if (difference) return op_refuse(o, EXIT_FAILED, difference);

    /* `up` restarts no running server, so it names the edits that these servers lack. */
    starts_report_pending(s);

    for (size_t i = 0; i < s->n; i++)
        o->target[i] = s->servers[i].member->membership == MEMBER_IN && supervise_down(s->servers[i].state);

    if (!op_claim(o, op_target_set(o), SCOPE_SERVERS)) return true;
    struct start_request start = {.start = op_target_set(o), .policy = START_KEEP_DATA, .awaits_choice = o->keeps_data};
    char *refusal = op_start_refusal(o, &start);
    if (refusal) return op_refuse(o, EXIT_FAILED, refusal);

    bool may_elect = o->keeps_data && start.start && !quorum_is_possible(s) && !members_are_changing(s);
    o->awaits_plan = may_elect && recovery_precedes_start(s);
    if (!o->awaits_plan) op_submit_start(o, start);
    kdc_start(s);
    if (o->outcome != OUTCOME_STARTED) o->outcome = start.start ? OUTCOME_STARTED : OUTCOME_ALREADY_UP;

    /* The servers are started first, because an `add` or `remove` that is still running may need them. */
    if (members_are_changing(s)) {
        if (!op_claim(o, 0, SCOPE_MEMBERS)) return true;
        op_begin_finish(o);
    }
    if (!o->hint) o->hint = xasprintf("find out why: %s", op_advise_in(o, IN_HINT, "why"));
    return true;
}

static bool done(struct op *o)
{
    return changing(o)->active ? op_change_done(o) : op_boot_done(o);
}

const struct op_type up_ops[] = {{"up", begin, done, OP_CHANGING(VERB_STATUS), .confirm = op_boot_confirm}, {0}};
