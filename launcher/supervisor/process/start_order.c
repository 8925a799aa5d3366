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
    member_set empty, unknown, newest;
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

/* Returns the voters in this state that are not deferred. */
static member_set voters_in_state(const struct supervisor *s, enum server_state state)
{
    member_set set = 0;
    for (size_t i = 0; i < s->n; i++)
        if (member_can_lead(s->servers[i].member) && s->servers[i].state == state) set |= member_bit((int)i);
    return set & ~s->start_order.deferred;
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
    for (size_t i = 0; i < s->n; i++) {
        if (!contains(voters, i)) continue;

        struct history_end end = history_end_read(s->servers[i].member);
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
    return found;
}

static void announce(struct supervisor *s, member_set empty, member_set sources)
{
    char *receivers = names_text(s, empty), *from = names_text(s, sources);
    starts_notify_all(s, xasprintf("%s %s no data, so the ensemble starts with the data of %s", receivers,
                                   member_count(empty) == 1 ? "has" : "have", from));
    free(receivers);
    free(from);
}

member_set start_order_begin(struct supervisor *s, const bool *starting)
{
    const struct quorum *quorum = &s->cluster->quorum;
    member_set loaded = voters_in_state(s, SERVER_UP), running = loaded | voters_loading(s), joining = 0;
    for (size_t i = 0; i < s->n; i++) {
        if (!starting[i] || !member_can_lead(s->servers[i].member)) continue;
        if (supervise_alive(s->servers[i].state))
            running |= member_bit((int)i);
        else
            joining |= member_bit((int)i);
    }

    bool is_race = joining && member_count((running | joining) & ~loaded) > 1;
    bool restores_quorum = !is_quorum(quorum, loaded) && is_quorum(quorum, running | joining);
    if (s->cluster->attached || s->start_order.deferred || !restores_quorum || !is_race) return 0;

    const struct disk_survey disks = survey_disks(s, running | joining);
    struct start_order plan = {.sources = disks.newest | disks.unknown, .risks_all = is_quorum(quorum, disks.empty)};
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
    s->start_order = plan;
    return disks.unknown ? 0 : disks.newest;
}

/* --- the deferred starts --- */

/* Returns why an empty server stays down, which the caller frees. */
static char *refusal_text(const struct supervisor *s)
{
    char *sources = names_text(s, s->start_order.sources);
    char *text = xasprintf("it was not started, because a quorum of empty servers would replace the data of %s; start "
                           "%s first",
                           sources, sources);
    free(sources);
    return text;
}

void start_order_end_iteration(struct supervisor *s)
{
    const struct start_order plan = s->start_order;
    if (!plan.deferred || voters_loading(s)) return;

    /* An election waits only 200 ms for the vote of a running server. The whole tree must not depend on that. */
    member_set loaded = voters_in_state(s, SERVER_UP);
    if (plan.risks_all && is_quorum(&s->cluster->quorum, loaded) && !leader_id(s)) return;

    bool would_lose_all = plan.risks_all && !(loaded & plan.sources);
    s->start_order.deferred = 0;
    for (size_t i = 0; i < s->n; i++) {
        /* A command can fail before it has started all its servers. */
        if (!contains(plan.deferred, i) || s->servers[i].state != SERVER_STARTING) continue;
        if (would_lose_all)
            server_fail_start(&s->servers[i], refusal_text(s));
        else
            server_spawn(&s->servers[i]);
    }
}
