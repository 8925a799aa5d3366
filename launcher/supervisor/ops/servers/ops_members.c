/* Operations that change the members: add, remove, and the completion of an interrupted change.
 *
 * First all configurations are written. Then the servers are restarted one after the other, each when the previous one
 * serves again, and the leader last. In the meantime, some servers use the old list and some the new one. This is safe
 * for two reasons. The lists differ in only one server, whose weight is at most 1, so any two quorums of these lists
 * have a common voter (see below). And the next change cannot begin before all servers use the new list.
 *
 * A new server starts first: it can synchronise with a leader that does not list it yet, and the servers that restart
 * after it find a settled quorum of the new list. For the same reason, a leaving server is stopped last, unless it is
 * an observer or only two servers remain.
 *
 * An election can stall while the lists differ, if some servers vote for a voter that the others do not list. So if a
 * restart causes an election, that voter must not run: a new one starts last, and a leaving one is stopped first.
 *
 * With reconfigEnabled=true, no server restarts: ops_reconfig.c continues after begin_change().
 *
 * Why any two quorums share a voter: quorums of only two lists exist at any time, C and C', which differ in one voter v
 * of weight w <= 1.
 *
 * - Two quorums of the same list share a voter by the rule in zab/quorum.h.
 * - Let Q be a quorum of C and Q' one of C' = C + v. If v's group has the weight W in C, it has W + w in C'. Q and Q'
 *   both win more than half of the groups of their list, so they share a group. This is also true if v is a group of
 *   its own: k/2 and (k+1)/2, each rounded down and plus one, are together k + 2, and there are k + 1 groups.
 * - If the shared group is not v's, both won it by the same rule. If it is, Q has at least (W/2 rounded down) + 1 of
 *   its weight, and Q' at least ((W + w)/2 rounded down) + 1. For w <= 1, that is together at least W + w + 1, and the
 *   group has W + w.
 * - With w = 2 this fails (W = 3: 2 and 3 are 5 of 5), so a server with a higher weight is refused.
 * - Removal is the same with C and C' exchanged. An observer changes no quorum.
 *
 * The next change would be between C' and C''. When all running servers have C', a leader with a quorum of C' has all
 * transactions that were ever acknowledged. A server that is down finds C' when it starts. Before the first server
 * restarts, run/topology.json contains the change, so that `up` or another supervisor completes it and never returns to
 * C.
 *
 * A server that joins looks for a leader that a quorum of the other servers follows. So a leader that leaves is first
 * deposed by a stop and a start. The exception is an ensemble of two, in which neither server could find a quorum in
 * the other. Servers are identified by their index, so the place of a removed server stays empty while the supervisor
 * runs. */
#include "launcher/supervisor/ops/servers/ops_members.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/changes/member_change.h"
#include "launcher/cluster/changes/membership.h"
#include "launcher/cluster/setup/clean/clean.h"
#include "launcher/cluster/setup/records/conf_files.h"
#include "launcher/cluster/targets.h"
#include "launcher/cluster/votes.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/losses/start_order.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"
#include "os/clock.h"
#include "store/server_files.h"

struct changing *changing(const struct op *o)
{
    assert(o->verb->flags & VERB_CHANGES);
    return o->state;
}

static member_set running_members(const struct supervisor *s)
{
    member_set set = 0;
    for (size_t i = 0; i < s->n; i++)
        if (supervise_running(s->servers[i].state)) set |= member_bit((int)i);
    return set;
}

static bool is_moving(const struct member *m)
{
    return m->membership == MEMBER_LEAVING || m->membership == MEMBER_JOINING || m->dismissed;
}

bool members_are_changing(const struct supervisor *s)
{
    for (size_t i = 0; i < s->n; i++)
        if (s->servers[i].stale || is_moving(s->servers[i].member)) return true;
    return false;
}

/* --- add --- */

/* Returns the reason why the leader does not support changes without restarts, or NULL. The caller frees it. */
static char *unable(const struct member *leader)
{
    const struct member_kind *kind = member_kind(leader->engine);
    const char *why = kind->cannot ? kind->cannot(leader, ABLE_TO_CHANGE_MEMBERS) : NULL;
    return why ? xasprintf("zoo%d (%s): %s", leader->id, kind->title, why) : NULL;
}

/* Returns the reason why the members cannot be changed at the moment, or NULL. The caller frees it. The same conditions
 * must hold before each restart. */
static char *unready(struct op *o)
{
    const struct supervisor *s = o->supervisor;
    struct server *leader = leader_now((struct supervisor *)s);
    int64_t outside = leader ? NO_SERVER : leader_id((struct supervisor *)s);
    /* The user's own configurations can have other dataDirs, so `up 3` might start without the data. */
    if (s->cluster->members[0].standalone && cluster_replaces_users_confs(s->cluster))
        return xstrdup("a standalone server has no membership to change; start an ensemble instead");
    if (s->cluster->members[0].standalone) {
        struct advice again = advice_new(s->cluster->call, "down");
        advice_then(&again, s->cluster->call, "up 3");
        return xasprintf("a standalone server has no membership to change; start an ensemble instead: %s",
                         op_suggest(o, again));
    }
    if (members_are_changing(s))
        return xasprintf("an earlier membership change was not completed; to complete it: %s", op_advise(o, "up"));
    if (outside != NO_SERVER)
        return xasprintf("cannot change the membership, because pseudo-cluster did not start the leader, zoo%" PRId64
                         "; restart that server, so that another server becomes leader",
                         outside);
    if (!leader || outage_ends_soon((struct supervisor *)s))
        return xasprintf("writes are unavailable; find out why: %s", op_advise(o, "why"));
    if (s->cluster->reconfigures) return unable(leader->member);
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        int id = v->member->id;
        if (v->state == SERVER_PAUSED)
            return xasprintf("zoo%d is paused and would keep the old membership; resume it first: %s", id,
                             op_advise(o, "resume %d", id));
        if (supervise_alive(v->state) && !links_joined(&s->links, (size_t)(leader - s->servers), i))
            return xasprintf("zoo%d is disconnected from the leader and would be unable to rejoin after the change; "
                             "heal the network first: %s",
                             id, op_advise(o, "heal"));
        if (!server_disk_works(v))
            return xasprintf("zoo%d has a disk fault; remove the fault first: %s", id, op_advise(o, "heal %d", id));
    }
    if (!all_running_serve(s)) return not_serving_text(s);
    struct quorum q;
    members_quorum(&q, s->cluster->members, s->cluster->n);
    for (size_t g = 0; g < q.n_groups; g++)
        if (q.groups[g].weight != s->cluster->quorum.groups[g].weight)
            return xstrdup("a quorum group in the configuration files contains servers that are not voters; remove "
                           "these servers from the group first");
    return NULL;
}

/* Returns the reason why the group or weight is invalid, or NULL. The caller frees it. With a weight above 1, the old
 * and the new list could have quorums without a common server. */
static char *unfit(const struct supervisor *s, const struct member *wanted, bool grouped)
{
    const struct cluster *c = s->cluster;
    if (!c->grouped)
        return grouped ? xstrdup("--group and --weight need an ensemble with groups (`up --groups`)") : NULL;
    if (wanted->observer)
        return grouped ? xstrdup("an observer has no group and no weight; leave out --group and --weight") : NULL;
    bool known = false;
    for (size_t i = 0; i < c->n; i++) known |= c->members[i].group == wanted->group && c->members[i].group != 0;
    if (!known) return xstrdup("this ensemble has quorum groups; choose the group of the new server with --group");
    if (wanted->weight > 1 && !c->reconfigures)
        return xasprintf("a new server with a weight of %" PRId64
                         " could allow two quorums that do not overlap; use a weight of 0 or 1",
                         wanted->weight);
    return NULL;
}

/* Returns the command that starts the missing servers, or `why` if the user must choose a history first. */
static const char *advise_starts(struct op *o)
{
    return op_advise(o, "%s", start_order_needs_why(o->supervisor) ? "why" : "up");
}

/* Returns the reason why the server cannot be added, or NULL. The caller frees it. The running servers must be a quorum
 * of the new list without the new server, because it synchronises with them. A single voter is an exception: it
 * restarts together with the new server, and writes are unavailable during the election. */
static char *no_newcomer(struct op *o, const struct member *wanted)
{
    const struct supervisor *s = o->supervisor;
    char *missing = member_kind_missing(wanted->engine, wanted->home);
    if (missing) return missing;
    if (s->cluster->reconfigures) return NULL; /* a quorum that includes it will decide */
    if (wanted->observer) return NULL;
    const struct cluster *c = s->cluster;
    if (c->n == MEMBERS_MOST) return NULL; /* membership_add() reports this */
    struct member members[MEMBERS_MOST];
    struct quorum after;
    memcpy(members, c->members, c->n * sizeof *members);
    members[c->n] = (struct member){.group = wanted->group, .weight = wanted->weight};
    members_quorum(&after, members, c->n + 1);
    bool all_run = (c->quorum.voters & ~running_members(s)) == 0;
    if (all_run || is_quorum(&after, running_members(s))) return NULL;
    return xasprintf(
        "with one more voter, the running servers would not be a quorum; start the servers that are down first: %s",
        advise_starts(o));
}

/* Returns true if the restart of a running voter would leave too few running voters for this quorum. */
static bool restart_breaks_quorum(const struct supervisor *s, const struct quorum *q)
{
    member_set running = running_members(s) & q->voters;
    for (size_t i = 0; i < s->n; i++)
        if ((running & member_bit((int)i)) && !is_quorum(q, running & ~member_bit((int)i))) return true;
    return false;
}

/* Returns true if the new server must start after the restarts, because they cause elections. A single voter is an
 * exception, because it needs the new server for a quorum of the new list. */
static bool newcomer_goes_last(const struct supervisor *s, const struct member *wanted)
{
    if (wanted->observer || s->cluster->reconfigures) return false;
    return restart_breaks_quorum(s, &s->former_quorum) && is_quorum(&s->cluster->quorum, running_members(s));
}

static void begin_change(struct op *o, size_t at, bool leaves)
{
    struct supervisor *s = o->supervisor;
    changing(o)->active = true;
    changing(o)->at = (int)at;
    changing(o)->leaves = leaves;
    o->target[at] = true;
    for (size_t i = 0; i < s->n; i++) {
        struct server *v = &s->servers[i];
        bool takes_over = !s->cluster->reconfigures && v->member->membership == MEMBER_IN && supervise_alive(v->state);
        v->stale = takes_over && i != at;
        changing(o)->total += v->stale;
    }
    o->hint = xasprintf("the membership change is not complete; to complete it: %s", op_advise_in(o, IN_HINT, "up"));
}

static void announce_move(void *arg)
{
    struct op *o = arg;
    struct changing *c = changing(o);
    op_report_step(o, NULL, xstrdup(c->headline));
    if (leader_now(o->supervisor) == c->moving) outage_begin(o->supervisor, clock_us());
}

/* Starts, stops or restarts a server. Takes ownership of the headline. */
static void move_server(struct op *o, struct server *v, enum supervise_event e, char *headline)
{
    free(changing(o)->headline);
    changing(o)->headline = headline;
    changing(o)->moving = v;

    /* The servers of a change must start, because the change cannot be reverted. */
    const struct start_request start = {
        .start = server_bit(v), .restarts = e == SUPERVISE_RESTART, .policy = START_ACCEPT_LOSS};
    const struct job job = e == SUPERVISE_STOP ? (struct job){.kind = JOB_SIGNAL, .servers = server_bit(v), .signal = e}
                                               : (struct job){.kind = JOB_START, .start = start};
    op_submit(o, job, &(struct job_steps){.begin = announce_move});
}

static bool begin_add(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    struct cluster *c = s->cluster;
    if (!op_claim(o, 0, SCOPE_MEMBERS)) return true;

    struct member_change program;
    char *why = NULL;
    if (!member_change_read(&program, request, &why)) {
        member_change_free(&program);
        op_refuse(o, EXIT_USAGE, why);
        return false;
    }

    bool grouped = FIELD(request, add_request, group) != 0 || FIELD_OR(request, add_request, weight, -1) >= 0;
    struct member wanted = {.observer = FIELD(request, add_request, observer),
                            .engine = program.engine,
                            .home = program.has_release ? program.home : NULL,
                            .group = FIELD(request, add_request, group),
                            .weight = FIELD_OR(request, add_request, weight, 1)};
    int exit = EXIT_REFUSED;
    why = unready(o);
    if (!why) why = unfit(s, &wanted, grouped);
    if (!why) why = no_newcomer(o, &wanted);
    if (!why) s->former_quorum = c->quorum;
    struct failure f = failure_new();
    if (!why && !membership_add(c, &wanted, &s->ports, &f)) {
        why = failure_take_message(&f);
        exit = f.exit;
    }
    member_change_free(&program);
    ports_confirmed(&s->ports);
    size_t at = c->n - 1;
    if (c->n > s->n) {
        s->servers[at].of = s;
        s->servers[at].member = &c->members[at];
        view_reset(&s->servers[at].view);
        s->n = s->links.n = c->n;
        relays_start(&s->relays, s->base, &s->links);
    }
    if (why) {
        op_refuse(o, exit, why);
        return false;
    }
    begin_change(o, at, false);
    changing(o)->starts_last = newcomer_goes_last(s, &wanted);
    if (changing(o)->starts_last) {
        op_claim(o, member_bit((int)at), SCOPE_MEMBERS); /* a new server has no owner */
        op_headline(o, "zoo%d joins as a voter, after the other servers have restarted with the new membership",
                    c->members[at].id);
        return true;
    }
    move_server(o, &s->servers[at], SUPERVISE_START,
                xasprintf("zoo%d joins as %s; the other servers %s", c->members[at].id,
                          wanted.observer ? "an observer" : "a voter",
                          c->reconfigures ? "commit the change and keep running"
                                          : "restart one by one with the new membership"));
    return true;
}

/* --- remove --- */

static struct quorum quorum_without(const struct cluster *c, size_t leaver)
{
    struct member members[MEMBERS_MOST];
    struct quorum q;
    memcpy(members, c->members, c->n * sizeof *members);
    members[leaver].membership = MEMBER_GONE;
    members_quorum(&q, members, c->n);
    return q;
}

static char *irremovable(struct op *o, size_t at)
{
    const struct supervisor *s = o->supervisor;
    const struct cluster *c = s->cluster;
    const struct member *m = &c->members[at];
    if (m->observer) return NULL;
    if (m->group != 0 && m->weight > 1 && !c->reconfigures)
        return xasprintf("zoo%d has a weight of %" PRId64
                         ", so its removal could allow two quorums that do not overlap; only voters "
                         "with a weight of 0 or 1 can be removed",
                         m->id, m->weight);
    struct quorum without = quorum_without(c, at);
    if (without.voters == 0)
        return xasprintf("zoo%d is the only voter; add another voter first, or use `down` to stop the cluster", m->id);
    if (without.n_groups == 0)
        return xasprintf("all voters except zoo%d have a weight of 0; add a voter with a weight of 1 first", m->id);
    if (is_quorum(&without, running_members(s))) return NULL;
    return xasprintf(
        "without zoo%d, the running servers would not be a quorum; start the servers that are down first: %s", m->id,
        advise_starts(o));
}

/* Returns true if the leaving server must be stopped first. A restarting server needs a settled quorum of the other
 * servers. If only two servers remain, there is none, as long as the leaving server supports the leader. So the leaving
 * server is stopped first, and writes are unavailable during an election. */
static bool leaver_goes_first(const struct supervisor *s, size_t at)
{
    if (s->cluster->members[at].observer || !supervise_alive(s->servers[at].state)) return true;
    struct quorum without = quorum_without(s->cluster, at);
    return restart_breaks_quorum(s, &without);
}

/* Returns why the server cannot be removed now, or NULL. The caller frees the text. */
static char *removal_refusal(struct op *o, size_t at)
{
    const struct member *m = &o->supervisor->cluster->members[at];
    if (m->membership == MEMBER_GONE) return xasprintf("zoo%d has already been removed", m->id);
    if (m->membership != MEMBER_IN && m->membership != MEMBER_LEAVING) return NULL;

    char *why = unready(o);
    return why ? why : irremovable(o, at);
}

/* Begins the change. Returns 0, or an exit code with *why. */
static int try_removal(struct op *o, char **why)
{
    struct supervisor *s = o->supervisor;
    struct cluster *c = s->cluster;
    const size_t at = (size_t)changing(o)->at;
    if ((*why = removal_refusal(o, at))) return EXIT_REFUSED;

    bool first = leaver_goes_first(s, at);
    s->former_quorum = c->quorum;
    bool out = c->members[at].membership != MEMBER_IN; /* the other servers do not list it */
    c->members[at].membership = out ? MEMBER_OUT : MEMBER_LEAVING;
    c->topology.leaving_keeps_data = changing(o)->keep_data;
    if (!(c->reconfigures ? membership_store(c, why) : membership_write(c, at, changing(o)->keep_data, why))) {
        c->members[at].membership = MEMBER_IN;
        return EXIT_FAILED;
    }
    struct server *v = &s->servers[at];
    begin_change(o, at, true);
    op_headline(o, "zoo%d leaves%s", v->member->id,
                out               ? ""
                : c->reconfigures ? ": the other servers commit the change and keep running"
                                  : ": the other servers restart one by one with the new membership");
    if (c->reconfigures) return 0;
    changing(o)->deposing = !first && leader_now(s) == v;
    if (supervise_alive(v->state) && (first || changing(o)->deposing))
        move_server(o, v, SUPERVISE_STOP,
                    xasprintf("zoo%d stops%s", v->member->id, first ? "" : ", so that another server becomes leader"));
    return 0;
}

static bool begin_remove(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    char *why = NULL;
    int exit = op_choose_members(o, FIELD(request, remove_request, target), false, &why);
    size_t at = 0, chosen = 0;
    for (size_t i = 0; !why && i < s->n; i++) {
        if (o->target[i]) at = i;
        chosen += o->target[i];
    }
    if (!why && chosen != 1) {
        exit = EXIT_USAGE;
        why =
            xstrdup("only one server can be removed at a time; otherwise the old and the new quorum might not overlap");
    }
    if (why) return op_refuse(o, exit, why);

    if (!op_claim(o, member_bit((int)at), SCOPE_MEMBERS)) return true;
    if ((why = removal_refusal(o, at))) return op_refuse(o, EXIT_REFUSED, why);
    changing(o)->at = (int)at;
    changing(o)->keep_data = FIELD(request, remove_request, keep_data);

    /* If the lost writes of a stopped server cannot be copied, nothing must have changed. */
    op_submit(o, (struct job){.kind = JOB_COPY, .servers = member_bit((int)at)}, NULL);
    if (o->n_jobs || o->error) return true;
    exit = try_removal(o, &why);
    return exit ? op_refuse(o, exit, why) : true;
}

static bool remove_done(struct op *o)
{
    if (!changing(o)->active && !o->error) o->exit_code = try_removal(o, &o->error);
    return changing(o)->active ? op_change_done(o) : true;
}

/* --- applying the change to one server after the other --- */

void op_begin_finish(struct op *o)
{
    struct supervisor *s = o->supervisor;
    changing(o)->active = true;
    changing(o)->at = -1;
    o->hint = xasprintf("the membership change is not complete; to complete it: %s", op_advise_in(o, IN_HINT, "up"));
    for (size_t i = 0; i < s->n; i++) {
        changing(o)->total += s->servers[i].stale;
        if (!is_moving(s->servers[i].member)) continue;
        changing(o)->at = (int)i;
        changing(o)->leaves = s->servers[i].member->membership != MEMBER_JOINING;
        if (!changing(o)->leaves)
            op_submit_start(o, (struct start_request){.start = member_bit((int)i), .policy = START_ACCEPT_LOSS});
        changing(o)->keep_data = s->cluster->topology.leaving_keeps_data;
    }
    op_headline(o, "completing an interrupted membership change");
}

static member_set with_list(const struct supervisor *s, bool former)
{
    member_set set = 0;
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        bool has_former = v->stale || v->member->membership == MEMBER_LEAVING;
        if (has_former == former) set |= member_bit((int)i);
    }
    return set & running_members(s);
}

/* Returns true if the votes may stay split until more servers have restarted: both lists are in use, and the voter in
 * which they differ may be running. That takes a failure of the leader during the change, or an interrupted change. */
static bool election_may_stall(const struct op *o)
{
    const struct supervisor *s = o->supervisor;
    int at = changing(o)->at;
    if (at >= 0 && (s->servers[at].member->observer || !supervise_alive(s->servers[at].state))) return false;
    return (with_list(s, true) & ~member_bit(at)) && (with_list(s, false) & ~member_bit(at));
}

/* Returns true if there is a leader or one can be elected: by the servers with either list, or by those that are in
 * both. The next step then waits until writes are acknowledged. With two servers, a restart during an election would
 * leave a leader without a quorum, and it would give up only after initLimit. */
static bool expects_leader(const struct op *o)
{
    const struct supervisor *s = o->supervisor;
    const struct quorum *before = &s->former_quorum, *after = &s->cluster->quorum;
    if (has_leader((struct supervisor *)s)) return true;
    if (election_may_stall(o)) return false;

    member_set both = running_members(s) & before->voters & after->voters;
    return is_quorum(before, with_list(s, true)) || is_quorum(after, with_list(s, false)) ||
           (is_quorum(before, both) && is_quorum(after, both));
}

static member_set serving_but(const struct supervisor *s, const struct server *v)
{
    member_set set = 0;
    for (size_t i = 0; i < s->n; i++) {
        const struct server *k = &s->servers[i];
        if (k != v && k->state == SERVER_UP && k->view.serving) set |= member_bit((int)i);
    }
    return set;
}

/* Returns true if the server serves, or if it cannot serve yet because the others that serve are not a quorum of its
 * list. */
static bool is_serving_again(const struct supervisor *s, const struct server *v)
{
    member_set others = serving_but(s, v);
    if (v->state != SERVER_UP) return false;
    return v->view.serving || (v->member->membership == MEMBER_IN && !is_quorum(&s->cluster->quorum, others));
}

/* Returns true if this server is needed for a quorum at the moment, but another one that is about to serve will replace
 * it. */
static bool quorum_is_coming(const struct op *o, const struct server *v)
{
    const struct supervisor *s = o->supervisor;
    member_set stay = serving_but(s, v);
    if (is_quorum(&s->cluster->quorum, stay) || is_quorum(&s->former_quorum, stay)) return false;
    for (size_t i = 0; i < s->n; i++) {
        const struct server *k = &s->servers[i];
        bool still_starting =
            k != v && supervise_running(k->state) && k->member->membership == MEMBER_IN && !is_serving_again(s, k);
        if (still_starting && has_leader((struct supervisor *)s)) return true;
    }
    return false;
}

/* Returns true if the current step is complete: the stopped server has exited, the started one serves, and so do all
 * others with the new list. */
static bool step_over(struct op *o)
{
    struct supervisor *s = o->supervisor;
    struct server *v = changing(o)->moving;
    if (op_change_crashed(o, v)) return false;
    if (supervise_alive(v->state) && !is_serving_again(s, v)) return false;
    if (changing(o)->deposing && !supervise_alive(v->state)) {
        if (outage_ends_soon(s)) return false;
        changing(o)->deposing = false;
        op_begin_incident(o);
        move_server(o, v, SUPERVISE_START,
                    xasprintf("zoo%d restarts as a follower, and will be removed at the end of the membership change",
                              v->member->id));
        return false;
    }
    for (size_t i = 0; i < s->n; i++) {
        const struct server *k = &s->servers[i];
        bool counts = supervise_running(k->state) && !k->stale && k->member->membership == MEMBER_IN;
        if (counts && !is_serving_again(s, k)) return false;
    }
    changing(o)->moving = NULL;
    return true;
}

/* Returns the next server to restart. The leader is the last one. */
static struct server *next_stale(struct supervisor *s, size_t *left)
{
    struct server *next = NULL, *leader = leader_now(s);
    *left = 0;
    for (size_t i = 0; i < s->n; i++) {
        struct server *v = &s->servers[i];
        if (!v->stale) continue;
        ++*left;
        if (!next || next == leader) next = v;
    }
    return next;
}

bool op_change_done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (o->n_jobs || o->has_failed) return o->has_failed;
    if (s->cluster->reconfigures) return op_reconfig_done(o);
    if (changing(o)->moving && !step_over(o)) return o->exit_code != 0;
    if (outage_ends_soon(s) && expects_leader(o)) return false;
    size_t left;
    struct server *v = next_stale(s, &left);
    if (v && quorum_is_coming(o, v)) return false;
    if (v) {
        op_begin_incident(o);
        move_server(o, v, SUPERVISE_RESTART,
                    xasprintf("zoo%d restarts with the new membership (%zu of %zu)", v->member->id,
                              changing(o)->total - left + 1, changing(o)->total));
        return false;
    }
    if (changing(o)->leaves && !op_change_leave(o)) return false;
    if (changing(o)->starts_last) {
        struct server *newcomer = &s->servers[changing(o)->at];
        changing(o)->starts_last = false;
        op_begin_incident(o);
        move_server(o, newcomer, SUPERVISE_START, xasprintf("zoo%d starts", newcomer->member->id));
        return false;
    }
    return !outage_ends_soon(s) && has_leader(s) && all_running_serve(s) && op_change_ends(o);
}

bool op_change_crashed(struct op *o, const struct server *v)
{
    if (v->state != SERVER_CRASHED) return false;
    o->exit_code = EXIT_FAILED;
    op_fail_with_hint(o, xasprintf("zoo%d exited: %s", v->member->id, server_exit_reason(v, "see its log")));
    return true;
}

static void announce_leave(void *arg)
{
    struct op *o = arg;
    struct supervisor *s = o->supervisor;
    const struct server *v = &s->servers[changing(o)->at];
    if (!supervise_down(v->state)) op_report_step(o, NULL, xasprintf("zoo%d stops", v->member->id));
    if (leader_now(s) == v) outage_begin(s, clock_us());
}

static bool drop_leaver(void *arg, char **why)
{
    struct op *o = arg;
    struct supervisor *s = o->supervisor;
    struct member *m = &s->cluster->members[changing(o)->at];
    injected_heal(&s->faults, (size_t)changing(o)->at, "");
    if (m->client_port != s->cluster->common_port) ports_give_up(&s->ports, m->client_port);
    if (s->cluster->common_port) ports_give_up_of_server(&s->ports, s->cluster->common_port, m->id);
    ports_give_up(&s->ports, m->quorum_port);
    ports_give_up(&s->ports, m->election_port);
    if (m->inner_port) ports_give_up(&s->ports, m->inner_port);
    m->membership = MEMBER_GONE;
    m->dismissed = false;
    struct failure f = failure_new();
    bool ok = member_drop_files(s->cluster, m, changing(o)->keep_data, &f) && membership_update(s->cluster, &f.text);
    if (!ok) *why = failure_take_message(&f);
    faults_apply(s);
    return ok;
}

bool op_change_leave(struct op *o)
{
    const struct server *v = &o->supervisor->servers[changing(o)->at];
    if (v->member->membership == MEMBER_GONE) return true;

    const struct job job = {
        .kind = JOB_CHANGE, .servers = server_bit(v), .signal = SUPERVISE_STOP, .copies_first = true, .removes = true};
    op_begin_incident(o);
    op_submit(o, job, &(struct job_steps){.begin = announce_leave, .act = drop_leaver});
    return false;
}

void op_change_drop(struct op *o)
{
    free(changing(o)->headline);
}

/* Appends a line that reports whether the data of the removed server were deleted. */
static void put_data_fate(struct bytes *b, const struct op *o)
{
    const struct member *m = o->supervisor->servers[changing(o)->at].member;
    bool is_kept = server_files_exist(m->data_dir, FILES_DATA | FILES_APACHE | FILES_PROCESS);
    bytes_printf(b, "\n%s%s", is_kept ? "kept     " : "deleted  ", m->data_dir);
    bool has_copies = server_files_exist(m->data_dir, FILES_QUARANTINED);
    if (!is_kept && access(m->data_dir, F_OK) == 0)
        bytes_printf(b, has_copies ? " (except for the data that were set aside)" : " (only the files of the server)");

    /* With reconfigEnabled=true, the user's files do not list the removed server until `down --clean`. */
    const struct cluster *c = o->supervisor->cluster;
    bool is_listed = !c->reconfigures && cluster_has_users_conf(c, m->id);
    char *warning = is_listed && !is_kept ? empty_servers_warning(c) : NULL;
    if (warning) bytes_printf(b, "\n%s", warning);
    free(warning);
}

bool op_change_ends(struct op *o)
{
    struct supervisor *s = o->supervisor;
    struct bytes note = {0};
    char *connect = cluster_connect_string(s->cluster);
    size_t n = servers_in(s);
    if (changing(o)->at >= 0)
        bytes_printf(&note, "zoo%d %s: ", s->servers[changing(o)->at].member->id,
                     changing(o)->leaves ? "was removed" : "was added");
    bytes_printf(&note, "%zu server%s; ", n, plural(n));
    put_running_and_needed(&note, s);
    if (changing(o)->leaves) put_data_fate(&note, o);
    bytes_printf(&note, "\nconnect  %s", connect);
    if (changing(o)->at < 0)
        o->outcome = OUTCOME_FINISHED;
    else
        o->outcome = changing(o)->leaves ? OUTCOME_REMOVED : OUTCOME_ADDED;
    o->note = bytes_text(&note);
    free(connect);
    return true;
}

const struct op_type members_ops[] = {
    {"add", begin_add, op_change_done, OP_CHANGING(0)}, {"remove", begin_remove, remove_done, OP_CHANGING(0)}, {0}};
