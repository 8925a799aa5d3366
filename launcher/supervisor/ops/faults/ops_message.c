/* Operations that servers execute themselves: expire, stepdown. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"

/* The state of `stepdown`. */
struct stepping_down {
    bool done;       /* the leader has received the request */
    int64_t to;      /* --to: the next leader; NO_SERVER: any */
    int64_t epoch;   /* of the leader that steps down */
    bool is_to_lead; /* the voters prefer it */
};

static struct stepping_down *stepping_down(const struct op *o)
{
    return o->state;
}

/* Sends a control message to the leader. If there is none, refuses the operation and returns false. */
static bool message_leader(struct op *o, json_t *message)
{
    struct supervisor *s = o->supervisor;
    struct server *leader = leader_now(s);
    if (!leader) {
        int64_t outside = leader_id(s);
        if (outside != NO_SERVER) {
            op_refuse(o, EXIT_REFUSED,
                      xasprintf("the leader is zoo%" PRId64 ", which was not started by pseudo-cluster", outside));
            json_decref(message);
            return false;
        }
        char *who = not_serving_text(s);
        op_refuse(o, EXIT_REFUSED,
                  xasprintf("there is no leader now%s%s; wait for a leader: %s", *who ? ": " : "", who,
                            op_advise(o, "wait leader")));
        free(who);
        json_decref(message);
        return false;
    }
    o->target[leader - s->servers] = true;
    o->messages.first = o->messages.last = server_message(leader, message);
    return true;
}

/* --- expire --- */

/* The control message `expire`. It passes the session on as text, which the server checks. */
struct expire_message {
    const char *cmd, *session;
    bool all;
    json_t *owner;
};

static bool begin_expire(struct op *o, const json_t *request)
{
    const char *session = FIELD_TEXT(request, expire_request, session), *owner = FIELD(request, expire_request, owner);
    if (*session) return message_leader(o, OBJECT(expire_message, (cmd, "expire"), (session, session)));
    if (!*owner) return message_leader(o, OBJECT(expire_message, (cmd, "expire"), (all, true)));
    return message_leader(o, OBJECT(expire_message, (cmd, "expire"), (owner, text_hex_json(owner))));
}

/* Returns true if the server has answered or exited. */
bool op_message_done(struct op *o)
{
    if (!o->messages.answered && !messages_answered(o->supervisor)) return false;
    if (!o->messages.answered) {
        o->exit_code = EXIT_FAILED;
        o->error = xstrdup("the server exited before it answered the command");
    } else if (o->outcome == OUTCOME_NONE) {
        o->outcome = OUTCOME_DONE;
    }
    return true;
}

/* --- stepdown --- */

/* Returns the reason why the server cannot become the leader, or NULL. The caller frees it. */
static char *cannot_lead(struct supervisor *s, const struct server *v)
{
    int id = v->member->id;
    if (v == leader_now(s)) return xasprintf("zoo%d is already the leader", id);
    if (v->member->observer) return xasprintf("zoo%d is an observer and cannot lead", id);
    if (v->member->group && v->member->weight == 0) return xasprintf("zoo%d has weight 0 and cannot lead", id);
    if (!server_serves(v))
        return xasprintf("zoo%d is not serving clients, so it may be behind the leader and cannot take over", id);
    return s->cluster->unlisted
               ? xstrdup("cannot make this server the leader, because some voters were not started by pseudo-cluster")
               : NULL;
}

/* The control messages `prefer` and `stepdown`. */
struct stepdown_message {
    const char *cmd;
    int64_t sid, to;
};

/* Handles --to: all servers prefer this one in the next election. Returns false if it was refused. */
static bool name_successor(struct op *o, const char *text)
{
    struct supervisor *s = o->supervisor;
    const struct server *to = NULL;
    size_t n = 0;
    char *why = NULL;
    int refused = op_choose_members(o, text, true, &why);
    for (size_t i = 0; i < s->n; i++) {
        if (o->target[i]) to = &s->servers[i];
        n += o->target[i];
        o->target[i] = s->servers[i].state == SERVER_UP;
    }
    if (!refused && n != 1) {
        refused = EXIT_USAGE;
        why = xstrdup("--to takes one server, for example zoo2");
    } else if (!refused && (why = cannot_lead(s, to))) {
        refused = EXIT_REFUSED;
    }
    if (refused) op_refuse(o, refused, why);
    if (refused || !op_able(o, ABLE_TO_PREFER)) return false;
    stepping_down(o)->to = to->member->id;
    for (size_t i = 0; i < s->n; i++) {
        if (o->target[i])
            server_message(&s->servers[i], OBJECT(stepdown_message, (cmd, "prefer"), (sid, to->member->id)));
        o->target[i] = false;
    }
    return true;
}

int64_t op_successor(const struct op *o)
{
    return strcmp(o->name, "stepdown") == 0 ? stepping_down(o)->to : NO_SERVER;
}

static bool begin_stepdown(struct op *o, const json_t *request)
{
    struct server *leader = leader_now(o->supervisor);
    const char *to = FIELD(request, stepdown_request, to);
    stepping_down(o)->to = NO_SERVER;
    if (leader && leader->member->standalone) {
        op_refuse(o, EXIT_REFUSED, xstrdup("the ensemble has only one server, so there is no other leader to elect"));
        return false;
    }
    if (leader && *to && !name_successor(o, to)) return false;
    if (leader) o->target[leader - o->supervisor->servers] = true;
    if (!op_able(o, ABLE_TO_LOSE_LINKS)) return false;
    if (stepping_down(o)->to == NO_SERVER && !message_leader(o, OBJECT(stepdown_message, (cmd, "stepdown"))))
        return false;
    char *next = *to ? xasprintf("; zoo%" PRId64 " will be the next leader", stepping_down(o)->to) : xstrdup("");
    op_headline(o, "zoo%d (leader, epoch %" PRId64 ") steps down%s", leader->member->id, leader->view.epoch, next);
    free(next);
    stepping_down(o)->epoch = leader->view.epoch;
    return true;
}

/* Sends the request to the leader when all servers know its successor. */
static bool follow_successor(struct op *o)
{
    struct server *leader = leader_now(o->supervisor);
    if (!messages_answered(o->supervisor)) return false;
    stepping_down(o)->is_to_lead = true;
    if (leader)
        o->messages.first = o->messages.last =
            server_message(leader, OBJECT(stepdown_message, (cmd, "stepdown"), (to, (int64_t)stepping_down(o)->to)));
    return true;
}

/* With --to, the leader answers at once, but leads until its successor has all transactions. Writes that it
 * acknowledges meanwhile do not end the outage. */
static bool has_new_epoch(const struct op *o)
{
    const struct server *leader = leader_now(o->supervisor);
    return leader && leader->view.epoch > stepping_down(o)->epoch;
}

static bool stepdown_done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (!stepping_down(o)->done) {
        if (stepping_down(o)->to != NO_SERVER && !stepping_down(o)->is_to_lead && !follow_successor(o)) return false;
        if (!op_message_done(o)) return false;
        if (o->error) return true;
        stepping_down(o)->done = true;
        o->outcome = OUTCOME_NONE;
        outage_begin(s, o->since_us);
        return false;
    }
    if (!has_new_epoch(o) || !op_writes_known(o) || !all_running_serve(s)) return false;
    o->outcome = op_outcome_after(o, IMPACT_REPLACES_LEADER);
    if (stepping_down(o)->to == NO_SERVER || leader_id(s) == stepping_down(o)->to) return true;
    o->exit_code = EXIT_FAILED;
    o->error =
        xasprintf("zoo%" PRId64 " was elected instead of zoo%" PRId64
                  ", because the winner had a higher zxid or because a server restarted during the election; try again",
                  leader_id(s), stepping_down(o)->to);
    return true;
}

/* --- responses --- */

void op_on_answer(struct op *o, const json_t *answer)
{
    int64_t id = FIELD_OR(answer, TRACE_ANSWER, id, -1), n;
    if (id < o->messages.first || id > o->messages.last) return;
    o->messages.answered = true;
    const char *error = FIELD(answer, TRACE_ANSWER, error);
    if (*error && !o->error) {
        o->error = xasprintf("zoo%" PRId64 ": %s", event_sid(answer), error);
        o->exit_code = EXIT_REFUSED;
    }
    bool drops = FIELD_JSON(answer, TRACE_ANSWER, dropped);
    const char *what = drops ? "client connection" : "session";
    const char *done = drops ? "closed" : "expired";
    if ((n = FIELD_OR(answer, TRACE_ANSWER, dropped, -1)) < 0 && (n = FIELD_OR(answer, TRACE_ANSWER, expired, -1)) < 0)
        return;
    if (drops && o->verb->begin == op_begin_fault && !o->fault->act)
        return; /* no connection was closed by this request */
    if (drops) {
        n += FIELD(o->fields, result_line, dropped);
        FIELD_SET(o->fields, result_line, dropped, n);
    } else {
        FIELD_SET(o->fields, result_line, expired, n); /* only the leader answers */
    }
    free(o->note);
    if (n == 0 && !drops) {
        o->outcome = OUTCOME_NOTHING;
        o->note = xstrdup("nothing to expire: there is no session");
        op_missed(o, "there was no session");
        return;
    }
    o->note = xasprintf("%" PRId64 " %s%s %s", n, what, plural(n), done);
    if (!*FIELD(answer, TRACE_ANSWER, znode)) return;
    char *counted = o->note;
    o->note = xasprintf("%s: the owner of %s", counted, FIELD(answer, TRACE_ANSWER, znode));
    free(counted);
}

const struct op_type message_ops[] = {
    {"expire", begin_expire, op_message_done, .flags = VERB_REPORT},
    {"stepdown", begin_stepdown, stepdown_done, .flags = VERB_REPORT, .state_size = sizeof(struct stepping_down)},
    {0}};
