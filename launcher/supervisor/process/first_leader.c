/* Holds servers back until the others have voted for the highest id. */
#include "launcher/supervisor/process/first_leader.h"

#include "launcher/cluster/members/kind.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/process/apply.h"

bool member_can_lead(const struct member *m)
{
    bool votes = m->membership == MEMBER_IN && !m->observer && !m->standalone;
    return votes && (!m->group || m->weight > 0);
}

void first_leader_begin(struct supervisor *s, member_set newest)
{
    struct first_leader plan = {.id = NO_SERVER};
    member_set voters = 0;
    for (size_t i = 0; i < s->n; i++) {
        const struct member *m = s->servers[i].member;
        if (member_kind(m->engine)->speak) return;
        if (!member_can_lead(m)) continue;
        voters |= member_bit((int)i);
        bool is_better = (newest & member_bit((int)i)) && m->id > plan.id;
        if (is_better) plan = (struct first_leader){.id = m->id, .awaited = member_bit((int)i)};
    }
    if (!plan.awaited) return;

    /* The others begin at once, as long as they have no quorum without the intended leader. */
    const member_set leader = plan.awaited;
    for (size_t i = s->n; i-- > 0;) {
        member_set one = member_bit((int)i) & voters & ~leader;
        if (is_quorum(&s->cluster->quorum, (plan.awaited & ~leader) | one))
            plan.held |= one;
        else
            plan.awaited |= one;
    }
    s->first_leader = plan;
}

static json_t *hold_message(bool on)
{
    return OBJECT(control_message, (cmd, "hold"), (on, on));
}

void first_leader_put_message(struct bytes *b, struct server *v)
{
    if (v->of->first_leader.held & member_bit((int)(v - v->of->servers))) server_put_message(b, v, hold_message(true));
}

void first_leader_end_iteration(struct supervisor *s)
{
    const struct first_leader plan = s->first_leader;
    if (!plan.held) return;

    bool all_run = true, all_voted = true;
    for (size_t i = 0; i < s->n; i++) {
        if (!(plan.awaited & member_bit((int)i))) continue;
        all_run &= s->servers[i].state == SERVER_STARTING || s->servers[i].state == SERVER_UP;
        all_voted &= s->servers[i].view.vote == plan.id;
    }
    if (all_run && !all_voted) return;

    s->first_leader.held = 0;
    for (size_t i = 0; i < s->n; i++)
        if (plan.held & member_bit((int)i)) server_message(&s->servers[i], hold_message(false));
}
