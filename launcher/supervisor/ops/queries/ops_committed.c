/* The request `committed`: waits for a leader, and asks it for a znode (control/committed_fields.h). */
#include <stdlib.h>

#include "base/xalloc.h"
#include "control/committed_fields.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/status.h"
#include "os/clock.h"

/* A server drops its answer if the channel is full. The time doubles, so that a slow server can answer. */
enum { ASK_AGAIN_US = 250 * 1000 };

struct committed_reading {
    json_t *message;
    bool waits;                 /* for a leader */
    const struct server *asked; /* NULL until there is a leader */
    int64_t served_us;          /* identifies the term of `asked` */
    int64_t again_us;           /* when it is asked again */
    json_t *answer;             /* or NULL */
};

static struct committed_reading *reading(const struct op *o)
{
    return o->state;
}

static bool has_channel(const struct server *v)
{
    return !member_kind(v->member->engine)->speak;
}

static bool begin_committed(struct op *o, const json_t *request)
{
    json_t *message = OBJECT(committed_request, (cmd, o->name));
    FIELDS_SET(message, committed_request, (path, json_incref(FIELD(request, committed_request, path))),
               (offset, FIELD_OR(request, committed_request, offset, -1)),
               (reads_all, FIELD(request, committed_request, reads_all)),
               (mzxid, FIELD(request, committed_request, mzxid)));
    *reading(o) = (struct committed_reading){message, .waits = FIELD(request, committed_request, waits)};
    return true;
}

static void take_committed(struct op *o, const json_t *answer)
{
    struct committed_reading *r = reading(o);
    bool is_for_this = FIELD_OR(answer, TRACE_ANSWER, id, -1) == o->messages.last;
    if (is_for_this && !r->answer && FIELD_HAS(answer, committed_answer, zxid)) r->answer = json_deep_copy(answer);
}

static void ask(struct op *o, struct server *leader)
{
    struct committed_reading *r = reading(o);
    json_decref(r->answer);
    r->answer = NULL;
    r->asked = leader;
    r->served_us = leader->view.served_us;
    r->again_us = clock_us() + ASK_AGAIN_US + (clock_us() - o->since_us);
    o->messages.last = server_message(leader, json_copy(r->message));
}

static char *committed_missing(const struct op *o)
{
    const struct server *leader = leader_now(o->supervisor);
    return leader ? xasprintf("zoo%d does not answer", leader->member->id) : xstrdup("there is no leader");
}

/* Returns true if the result is complete. */
static bool collect_answer(struct op *o)
{
    struct supervisor *s = o->supervisor;
    struct committed_reading *r = reading(o);
    struct server *leader = leader_now(s);
    bool is_outside = !leader && has_leader(s);
    if (is_outside || (leader && !has_channel(leader))) return true;
    if (!leader && !r->waits) {
        o->exit_code = EXIT_FAILED;
        o->error = committed_missing(o);
    }
    if (!leader) return !r->waits;

    /* The answer of a leader that has been replaced meanwhile may lack acknowledged writes. */
    bool is_same_term = leader == r->asked && leader->view.served_us == r->served_us;
    if (!is_same_term || (!r->answer && clock_us() >= r->again_us)) ask(o, leader);
    if (!r->answer) {
        op_past(o, r->again_us);
        return false;
    }

    losses_judge_if_due(s);
    FIELDS_SET(o->fields, committed_result, (answer, json_incref(r->answer)), (leader, leader->member->id),
               (epoch, leader->view.epoch), (origin_us, s->lineage->origin.at_us), (lost_us, s->lineage->broken_us));
    if (s->lineage->origin.zxid >= 0) FIELD_SET(o->fields, committed_result, origin, s->lineage->origin.zxid);
    return true;
}

static bool committed_done(struct op *o)
{
    json_object_del(o->fields, FIELD_KEY(committed_result, missing));
    if (collect_answer(o)) return true;

    char *missing = committed_missing(o);
    FIELD_SET(o->fields, committed_result, missing, missing);
    free(missing);
    return false;
}

static void committed_drop(struct op *o)
{
    json_decref(reading(o)->message);
    json_decref(reading(o)->answer);
}

const struct op_type committed_ops[] = {{"committed", begin_committed, committed_done,
                                         .flags = VERB_QUIET | VERB_ALWAYS,
                                         .state_size = sizeof(struct committed_reading), .on_answer = take_committed,
                                         .missing = committed_missing, .drop = committed_drop},
                                        {0}};
