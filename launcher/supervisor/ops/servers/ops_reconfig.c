/* Changes of the members without restarts (reconfigEnabled=true): the leader gets a request, and the ensemble agrees on
 * it.
 *
 * The request is a control message, so it needs no permission or password. A new server first follows the leader
 * without being listed. A leaving server is stopped when the others have agreed on a list without it. The result is
 * always taken from the servers' events (members_follow()), so changes by other clients are handled in the same way. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/changes/reconfig.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/ops/servers/ops_members.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"
#include "os/clock.h"
#include "wire/proto.h"

/* Processes an error. Ignores temporary ones, after which the request is repeated, and all errors if the change has
 * been made in the meantime. open: the change has not been made yet. */
static void hear(struct op *o, bool open)
{
    enum { AGAIN_US = 50 * 1000 };
    int64_t code = changing(o)->refusal;
    bool passes = code == ZK_RECONFIG_IN_PROGRESS || code == ZK_NEW_CONFIG_NO_QUORUM || code == ZK_BAD_VERSION ||
                  code == ZK_CONNECTION_LOSS;
    if (!o->error || (open && !passes)) return;
    free(o->hint);
    o->hint = xasprintf("%s; complete the change: %s", o->error, op_advise_in(o, IN_HINT, "up"));
    free(o->error);
    o->error = NULL;
    o->exit_code = 0;
    changing(o)->asked = NULL;
    changing(o)->again_us = clock_us() + AGAIN_US;
}

/* Sends the request to the leader, only once for each epoch: a new leader either completes the proposal of the previous
 * one or has never received it. */
static void ask(struct op *o, bool joins)
{
    struct supervisor *s = o->supervisor;
    struct changing *c = changing(o);
    struct server *leader = leader_now(s);
    int64_t version;
    if (!leader || (c->asked == leader && c->asked_epoch == leader->view.epoch) || !op_past(o, c->again_us)) return;
    char *list = members_requested_list(s->cluster, (size_t)c->at, joins, &version, &o->error);
    if (!list) {
        o->exit_code = EXIT_FAILED;
        return;
    }
    c->asked = leader;
    c->asked_epoch = leader->view.epoch;
    o->messages.answered = false;
    o->messages.first = o->messages.last = server_message(
        leader, OBJECT(control_message, (cmd, "reconfig"), (members, list), (version, version ? version : -1)));
    free(list);
}

bool op_reconfig_done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    struct server *v = changing(o)->at < 0 ? NULL : &s->servers[changing(o)->at], *leader = leader_now(s);
    enum member_stay stay = v ? v->member->membership : MEMBER_IN;
    if (stay == MEMBER_JOINING && op_change_crashed(o, v)) return true;
    bool open = stay == MEMBER_JOINING || stay == MEMBER_LEAVING;
    hear(o, open);
    if (open) {
        if (o->exit_code == 0 && (stay == MEMBER_LEAVING || v->view.serving)) ask(o, stay == MEMBER_JOINING);
        return o->exit_code != 0;
    }
    if (!leader || outage_ends_soon(s)) return false;
    if (stay == MEMBER_OUT && (leader == v || !op_change_leave(o))) return false;
    /* A new observer reconnects to the leader when it receives the new list, so this is waited for. */
    bool knows = !v || changing(o)->leaves || v->members_version >= s->members_version;
    return knows && all_running_serve(s) && op_change_ends(o);
}

void op_reconfig_on_answer(struct op *o, const json_t *answer)
{
    if (FIELD_OR(answer, TRACE_ANSWER, id, -1) == o->messages.last)
        changing(o)->refusal = FIELD(answer, TRACE_ANSWER, code);
    op_on_answer(o, answer);
}
