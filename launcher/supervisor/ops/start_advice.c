/* Words the refusals of the rule for starts, and suggests the commands that keep the data. */
#include "launcher/supervisor/ops/start_advice.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/history/losses/data_choice.h"
#include "launcher/supervisor/losses/start_order.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/starts.h"
#include "launcher/supervisor/process/status.h"

void op_offer_choice(struct op *o)
{
    struct supervisor *s = o->supervisor;
    const struct lineage_sides sides = *s->sides;
    if (!sides.conflicting || !(s->lifecycle.refused & op_target_set(o))) return;

    json_t *status = cluster_json(s, o->status_id), *abandoned = servers_json(s, sides.with_lost | sides.outranking);
    const struct cluster_status cluster = cluster_status_of(status);
    const struct data_choice choice = {&cluster, s->cluster->call, s->zkserver};
    starts_notify_all(s, choice_keep_text(&choice, abandoned));
    if (sides.source) starts_notify_all(s, choice_return_text(&choice, start_order_source(s, &sides)));
    json_decref(abandoned);
    json_decref(status);
}

/* Returns the end of an error message. The caller frees it. */
static char *advice_for(struct op *o)
{
    const struct start_repair repair = start_order_repair(o->supervisor);
    bool is_simple = repair.can_win && !repair.rivals && !repair.abandoned && !start_order_has_rescue(o->supervisor);
    if (!is_simple) return xasprintf("find out how to keep the data: %s", op_advise(o, "why"));
    return xasprintf("to bring back all servers in a safe order: %s", op_advise(o, "heal --all"));
}

char *op_advise_start(struct op *o, const struct server *v)
{
    if (data_health_obstacle(v)) return xasprintf("find out why it cannot start: %s", op_advise(o, "why"));

    struct start_request request = {.start = server_bit(v), .policy = START_KEEP_DATA};
    const struct start_preview preview = start_order_preview(o->supervisor, &request);
    if (preview.decision.refuse || start_order_needs_why(o->supervisor)) return advice_for(o);
    return xasprintf("start it: %s", op_advise(o, "restart zoo%d", v->member->id));
}

char *op_start_refusal(struct op *o, struct start_request *request)
{
    const struct start_preview preview = start_order_preview(o->supervisor, request);
    if (!preview.decision.refuse || preview.has_data) return NULL;

    char *sources = servers_text(o->supervisor, preview.decision.complete), *advice = advice_for(o);
    char *why = xasprintf("a quorum without %s would replace newer data. Start or resume a server with these data "
                          "first, or use `restart` to accept the loss; %s",
                          sources, advice);
    free(sources);
    free(advice);
    return why;
}

char *op_start_failure(struct op *o, const struct server *v)
{
    bool is_out = v->state == SERVER_DOWN || v->state == SERVER_PAUSED;
    if (!is_out || !(o->supervisor->lifecycle.refused & server_bit(v))) return NULL;

    char *advice = advice_for(o);
    char *why =
        xasprintf("zoo%d was not %s; %s", v->member->id, v->state == SERVER_DOWN ? "started" : "resumed", advice);
    free(advice);
    return why;
}
