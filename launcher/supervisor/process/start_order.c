/* Defers the start of servers that could outvote newer data. */
#include "launcher/supervisor/process/start_order.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/history_end.h"
#include "launcher/supervisor/process/first_leader.h"
#include "launcher/supervisor/process/starts.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"

/* The voters, by the content of their disks. */
struct disk_survey {
    member_set empty, unknown;
    member_set newest;   /* they would win an election */
    member_set complete; /* they have the same transactions as these, but possibly an earlier epoch */
};

static bool contains(member_set set, size_t index)
{
    return (set & member_bit((int)index)) != 0;
}

/* Returns "zoo1, zoo2", which the caller frees. */
static char *names_text(const struct supervisor *s, member_set set)
{
    int ids[MEMBERS_MOST];
    size_t n = 0;
    for (size_t i = 0; i < s->n; i++)
        if (contains(set, i)) ids[n++] = s->servers[i].member->id;

    struct bytes text = {0};
    put_server_names(&text, ids, n);
    return bytes_text(&text);
}

static member_set all_voters(const struct supervisor *s)
{
    member_set set = 0;
    for (size_t i = 0; i < s->n; i++)
        if (member_can_lead(s->servers[i].member)) set |= member_bit((int)i);
    return set;
}

/* Returns the voters in this state that are not deferred. */
static member_set voters_in_state(const struct supervisor *s, enum server_state state)
{
    member_set set = 0;
    for (size_t i = 0; i < s->n; i++)
        if (s->servers[i].state == state) set |= member_bit((int)i);
    return set & all_voters(s) & ~s->start_order.deferred;
}

static member_set voters_loading(const struct supervisor *s)
{
    return voters_in_state(s, SERVER_STARTING) | voters_in_state(s, SERVER_RESTARTING);
}

/* --- the plan --- */

static struct disk_survey survey_disks(const struct supervisor *s, member_set voters)
{
    struct disk_survey found = {0};
    struct history_end newest = {0};
    int64_t zxids[MEMBERS_MOST] = {0};
    for (size_t i = 0; i < s->n; i++) {
        if (!contains(voters, i)) continue;

        struct history_end end = history_end_read(s->servers[i].member);
        zxids[i] = end.zxid;
        if (end.is_unknown) {
            found.unknown |= member_bit((int)i);
        } else if (end.zxid == 0) {
            found.empty |= member_bit((int)i);
        } else if (history_end_is_newer(end, newest)) {
            found.newest = member_bit((int)i);
            newest = end;
        } else if (!history_end_is_newer(newest, end)) {
            found.newest |= member_bit((int)i);
        }
    }

    for (size_t i = 0; i < s->n; i++)
        if (zxids[i] != 0 && zxids[i] == newest.zxid) found.complete |= member_bit((int)i);
    return found;
}

static void announce(struct supervisor *s, member_set empty, member_set sources)
{
    char *receivers = names_text(s, empty), *from = names_text(s, sources);
    starts_notify_all(s, xasprintf("%s %s no data, so the data of %s take precedence", receivers,
                                   member_count(empty) == 1 ? "has" : "have", from));
    free(receivers);
    free(from);
}

member_set start_order_begin(struct supervisor *s, const bool *starting)
{
    const struct quorum *quorum = &s->cluster->quorum;
    member_set running = voters_in_state(s, SERVER_UP) | voters_loading(s), joining = 0;
    for (size_t i = 0; i < s->n; i++) {
        if (!starting[i] || !member_can_lead(s->servers[i].member)) continue;
        if (supervise_alive(s->servers[i].state))
            running |= member_bit((int)i);
        else
            joining |= member_bit((int)i);
    }

    bool restores_quorum = joining && !has_leader(s) && is_quorum(quorum, running | joining);
    if (s->cluster->attached || s->start_order.deferred || !restores_quorum) return 0;

    /* Usually one server completes a quorum whose other members have voted. The disks need not be read then. */
    if (member_count(joining) == 1 && !voters_loading(s) && !is_quorum(quorum, running)) return 0;

    const struct disk_survey disks = survey_disks(s, running | joining);
    struct start_order plan = {.sources = disks.complete | disks.unknown, .risks_all = is_quorum(quorum, disks.empty)};
    if (!plan.sources) return disks.empty;
    if (disks.empty) announce(s, disks.empty, plan.sources);

    member_set early = running & ~plan.sources;
    for (size_t i = s->n; i-- > 0;) {
        member_set one = member_bit((int)i) & joining & ~plan.sources;
        if (is_quorum(quorum, early | one))
            plan.deferred |= one;
        else
            early |= one;
    }

    bool are_loaded = !disks.unknown && (disks.complete & voters_in_state(s, SERVER_UP));
    if (plan.risks_all || !are_loaded) s->start_order = plan;
    return disks.unknown ? 0 : disks.newest;
}

member_set start_order_first(struct supervisor *s)
{
    if (s->cluster->attached || has_leader(s)) return 0;

    const struct disk_survey disks = survey_disks(s, all_voters(s));
    return disks.complete | disks.unknown;
}

char *start_order_refusal(struct supervisor *s, const bool *starting)
{
    const struct quorum *quorum = &s->cluster->quorum;
    member_set voters = all_voters(s), joining = 0, alive = 0;
    for (size_t i = 0; i < s->n; i++) {
        if (!contains(voters, i)) continue;
        if (starting[i]) joining |= member_bit((int)i);
        if (starting[i] || supervise_alive(s->servers[i].state)) alive |= member_bit((int)i);
    }

    /* A paused server does not vote for its data now, but it can complete a quorum as soon as it is resumed. */
    member_set voting = joining | (alive & ~voters_in_state(s, SERVER_PAUSED));
    if (s->cluster->attached || has_leader(s) || !joining || voting == voters || !is_quorum(quorum, alive)) return NULL;

    const struct disk_survey disks = survey_disks(s, voters);
    member_set sources = disks.complete | disks.unknown, behind = alive & ~sources;
    if (!sources || (sources & voting) || !is_quorum(quorum, behind)) return NULL;

    /* A quorum of servers that have kept their data contains each committed transaction. */
    if (!(behind & disks.empty) || is_quorum(quorum, voting & ~disks.empty)) return NULL;

    char *names = names_text(s, sources);
    char *why = xasprintf("a quorum with empty servers would replace the newer data of %s. Start or resume a server "
                          "with these data first, or use `restart` to accept the loss",
                          names);
    free(names);
    return why;
}

/* --- the deferred starts --- */

/* Returns the servers that reach one of these sources, including the sources. */
static member_set reaching(const struct supervisor *s, member_set sources)
{
    member_set set = sources;
    for (size_t source = 0; source < s->n; source++)
        for (size_t i = 0; i < s->n; i++)
            if (contains(sources, source) && links_joined(&s->links, i, source)) set |= member_bit((int)i);
    return set;
}

static void leave_down(struct supervisor *s, struct server *v)
{
    char *sources = names_text(s, s->start_order.sources);
    starts_notify_all(s, xasprintf("zoo%d stays down, because a quorum of empty servers would replace the data of %s. "
                                   "Start it when it can reach a running server with data",
                                   v->member->id, sources));
    free(sources);
    v->state = SERVER_DOWN;
    v->begun_us = 0;
}

void start_order_end_iteration(struct supervisor *s)
{
    const struct start_order plan = s->start_order;
    if (!plan.deferred || voters_loading(s)) return;

    /* An election waits only 200 ms for the vote of a running server. The whole tree must not depend on that, so the
     * loaded servers elect their leader first if they can. */
    member_set loaded = voters_in_state(s, SERVER_UP), near_data = reaching(s, loaded & plan.sources);
    bool can_elect = is_quorum(&s->cluster->quorum, loaded & near_data);
    if (plan.risks_all && can_elect && !has_leader(s)) return;

    s->start_order.deferred = 0;
    for (size_t i = 0; i < s->n; i++) {
        /* A command can fail before it has started all its servers. */
        if (!contains(plan.deferred, i) || s->servers[i].state != SERVER_STARTING) continue;

        bool is_safe = !plan.risks_all || can_elect || contains(near_data, i);
        if (is_safe)
            server_spawn(&s->servers[i]);
        else
            leave_down(s, &s->servers[i]);
    }
}
