/* `kill --outage TIME`: kills the leader, and prevents an election for that time.
 *
 * The links between the survivors are cut first. Writes continue, because followers exchange packets only with the
 * leader. After the kill, the survivors detect the loss at once, but their votes wait in the cut links. This also works
 * for Apache members, because their links go through relays. */
#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/servers/ops_kill.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"

enum outage_phase {
    CHECKING,      /* the request can still be refused, and no link is cut */
    CUTTING_LINKS, /* the leader lives until each survivor has confirmed the cut */
    LEADERLESS,    /* the leader has been killed, and no vote arrives */
    ELECTING,      /* the links are open again */
};

struct planned_outage {
    enum outage_phase phase;
    enum supervise_event event; /* for the targets */
    int64_t length_us;
};

/* --- the links --- */

/* Adds the server to those that cannot reach each other. It takes effect with faults_apply(). */
static void block_votes(const struct op *o, size_t server)
{
    json_t *fault = OBJECT(kill_request, (leaderless, true));
    injected_request(&o->supervisor->faults, o->fault, server, fault);
    json_decref(fault);
}

static size_t count_blocked(const struct supervisor *s)
{
    size_t n = 0;
    for (size_t i = 0; i < s->n; i++) n += s->links.leaderless[i];
    return n;
}

/* Opens the links, unless `heal` has done so. */
static void unblock_votes(const struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (count_blocked(s) == 0) return;

    /* Healing one server ends this fault for all. */
    injected_heal(&s->faults, 0, o->name);
    faults_apply(s);
}

/* --- the phases --- */

/* Refuses the request and returns false if a leader could survive or be elected. */
static bool check_request(struct op *o)
{
    struct supervisor *s = o->supervisor;
    const struct server *leader = leader_now(s);
    char *why = NULL;
    if (!leader)
        why = xstrdup("--outage needs the leader as a target; there is no leader now");
    else if (!op_targets_leader(o))
        why = xasprintf("--outage needs the leader as a target; the leader is zoo%d", leader->member->id);
    else if (s->cluster->unlisted)
        why = xstrdup("--outage cannot prevent an election, because some voters were not started by pseudo-cluster");
    if (why) return op_refuse(o, EXIT_REFUSED, why);

    /* A link that is redirected to a relay can be cut only if the engine supports the redirection. */
    bool redirected[MEMBERS_MOST] = {false};
    for (size_t i = 0; i < s->n; i++) redirected[i] = !o->target[i] && s->servers[i].member->n_detours > 0;
    return op_servers_able(o, redirected, ABLE_TO_LOSE_LINKS);
}

static bool begin(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    struct planned_outage *outage = o->state;
    outage->event = kill_event(request);
    outage->length_us = FIELD(request, kill_request, outage_us);
    if (!op_choose_for_signal(o, request, outage->event) || !check_request(o)) return false;

    for (size_t i = 0; i < s->n; i++)
        if (!o->target[i]) block_votes(o, i);
    faults_apply(s);
    outage->phase = CUTTING_LINKS;
    return true;
}

static void kill_after_cut(struct op *o, struct planned_outage *outage)
{
    struct supervisor *s = o->supervisor;
    if (!messages_answered(s)) return;

    struct bytes headline = {0};
    op_put_targets(&headline, o);
    bytes_printf(&headline, " killed, and no leader is elected for ");
    put_duration(&headline, outage->length_us);
    op_headline(o, "%s", bytes_text(&headline));
    bytes_free(&headline);

    op_signal_targets(o, outage->event);
    outage->phase = LEADERLESS;
}

static void prevent_election(struct op *o, struct planned_outage *outage)
{
    struct supervisor *s = o->supervisor;

    /* The wait has no purpose after `heal`, or if the survivors are no quorum. */
    bool has_effect = count_blocked(s) > 0 && quorum_is_possible(s);
    if (!has_effect || op_past(o, o->since_us + outage->length_us)) {
        unblock_votes(o);
        outage->phase = ELECTING;
        return;
    }

    /* Another command may restart a killed server, whose vote must not arrive either. Its links are cut only after the
     * survivors have detected its exit, because a cut link would hide it. */
    if (none_serves(s) && count_blocked(s) < s->n) {
        for (size_t i = 0; i < s->n; i++) block_votes(o, i);
        faults_apply(s);
    }
}

static bool done(struct op *o)
{
    struct planned_outage *outage = o->state;
    if (outage->phase == CUTTING_LINKS)
        kill_after_cut(o, outage);
    else if (outage->phase == LEADERLESS)
        prevent_election(o, outage);
    return outage->phase == ELECTING && kill_await_write(o);
}

/* Ctrl-C or a timeout must not leave the ensemble without a leader. */
static void drop(struct op *o)
{
    const struct planned_outage *outage = o->state;
    if (outage->phase == CUTTING_LINKS || outage->phase == LEADERLESS) unblock_votes(o);
}

static bool has_outage(const json_t *request)
{
    return FIELD(request, kill_request, outage_us) != 0;
}

const struct op_type kill_outage_ops[] = {
    {"kill", begin, done, .takes = has_outage, .flags = VERB_REPORT, .state_size = sizeof(struct planned_outage),
     .drop = drop},
    {0},
};
