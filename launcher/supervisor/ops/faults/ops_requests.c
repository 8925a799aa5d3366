/* Faults at one request of a client, and `requests`: servers record what their clients send and receive. `explore` uses
 * that for its own ensembles, and `run --report` uses `record`. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/faults/common/at_request.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/supervisor/process/apply.h"

static bool begin_requests(struct op *o, const json_t *request)
{
    static const char *const fields[] = {"file",      "fault",    "name",         "nth",       "until",
                                         "until_nth", "turns_us", "second_first", "settle_us", "outage_us",
                                         "aliases",   "session",  "of_test"};
    struct supervisor *s = o->supervisor;
    if (!op_begin_running(o, request)) return false;
    o->messages.first = s->message_id + 1;
    for (size_t i = 0; i < s->n; i++) {
        if (!o->target[i]) continue;
        json_t *message = OBJECT(control_message, (cmd, o->name));
        for (size_t f = 0; f < sizeof fields / sizeof *fields; f++)
            json_object_set(message, fields[f], json_object_get(request, fields[f]));
        server_message(&s->servers[i], message);
    }
    o->messages.last = s->message_id;
    return true;
}

/* --- `record`: each zkserver records in run/requests.ID, also after a restart --- */

static bool can_record(const struct server *v)
{
    return !member_kind(v->member->engine)->is_jvm;
}

/* The control message that makes a server record the requests of its clients. */
struct requests_message {
    const char *cmd;
    json_t *file;
    int64_t most;
};

static json_t *record_message(const struct server *v)
{
    enum { RECORD_MOST = 64 << 20 };
    char *path = xasprintf("%s/run/requests.%d", v->of->cluster->dir, v->member->id);
    json_t *message = OBJECT(requests_message, (cmd, "requests"), (file, text_hex_json(path)), (most, RECORD_MOST));
    free(path);
    return message;
}

static bool begin_record(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    (void)request;
    s->records = true;
    for (size_t i = 0; i < s->n; i++)
        if (can_record(&s->servers[i])) server_message(&s->servers[i], record_message(&s->servers[i]));
    return true;
}

static bool record_done(struct op *o)
{
    return messages_answered(o->supervisor);
}

static void put_record_message(struct bytes *b, struct server *v, bool starts)
{
    if (starts && v->of->records && can_record(v)) server_put_message(b, v, record_message(v));
}

/* --- faults at one request (struct fault.at_request) --- */

struct aiming {
    bool waits;  /* the command waits until the fault is triggered */
    bool is_hit; /* it was triggered */
};

static struct aiming *aiming(const struct op *o)
{
    return o->state;
}

/* Returns the fault that this one would replace in a server, or NULL. A command may repeat the fault that is armed. */
static const struct fault *fault_in_the_way(const struct op *o, size_t server, const json_t *request)
{
    const json_t *faults = o->supervisor->faults.faults[server];
    const struct fault *armed = at_request_armed(faults);
    if (armed) {
        const json_t *stored = json_object_get(faults, armed->verb.name);
        bool is_same_aim =
            strcmp(FIELD(stored, armed_request, path), FIELD(request, armed_request, path)) == 0 &&
            strcmp(FIELD_TEXT(stored, armed_request, session), FIELD_TEXT(request, armed_request, session)) == 0;
        return armed == o->fault && is_same_aim && !aiming(o)->waits ? NULL : armed;
    }

    list_each(l, &o->supervisor->ops) {
        const struct op *other = list_entry(l, struct op, link);
        bool is_waiting = other->verb == &op_at_request && aiming(other)->waits && !aiming(other)->is_hit;
        if (!aiming(o)->waits && is_waiting && other->target[server]) return other->fault;
    }
    return NULL;
}

/* Refuses the operation and returns false if a target waits for another fault. */
static bool targets_are_free(struct op *o, const json_t *request)
{
    for (size_t i = 0; i < o->supervisor->n; i++) {
        const struct fault *other = o->target[i] ? fault_in_the_way(o, i, request) : NULL;
        if (!other) continue;
        op_refuse(o, EXIT_REFUSED,
                  xasprintf("`%s` is still armed in zoo%d, and a server can wait for only one such fault; trigger that "
                            "fault first, or cancel it: %s",
                            other->verb.name, o->supervisor->servers[i].member->id, op_advise(o, "heal")));
        return false;
    }
    return true;
}

static void send_aim(struct server *v, const struct fault *f, const json_t *request)
{
    json_t *message = OBJECT(control_message, (cmd, "lose"));
    at_request_aim(message, f, request);
    server_message(v, message);
}

static bool begin_at_request(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    aiming(o)->waits = !FIELD(request, armed_request, no_wait);
    if (!op_begin_running(o, request) || !op_able_inside(o) || !targets_are_free(o, request)) return false;

    json_t *numbered = json_copy((json_t *)request);
    FIELD_SET(numbered, armed_request, op, o->serial);
    o->messages.first = s->message_id + 1;
    if (aiming(o)->waits) {
        for (size_t i = 0; i < s->n; i++)
            if (o->target[i]) send_aim(&s->servers[i], o->fault, numbered);
        o->hint = xstrdup("if this script or test sends it later, use --no-wait (wait=False in a fixture)");
    } else {
        op_inject(o, numbered);
        targets_each(v, o) v->armed.request_us = o->since_us;
        faults_apply(s);
    }
    o->messages.last = s->message_id;
    json_decref(numbered);

    struct bytes aim = {0};
    char *who = op_targets_text(o);
    at_request_put_aim(&aim, o->fault, request);
    op_headline(o, "%s: %s; %s", o->name, who, bytes_text(&aim));
    bytes_free(&aim);
    free(who);
    return true;
}

static const struct fault *fault_with_point(const char *point)
{
    for (size_t i = 0; fault_list[i]; i++)
        if (fault_list[i]->at_request && strcmp(fault_list[i]->at_request, point) == 0) return fault_list[i];
    return NULL;
}

void at_request_take_answer(struct supervisor *s, const json_t *answer)
{
    const char *lost = FIELD(answer, TRACE_ANSWER, lost);
    const struct fault *f = *lost ? fault_with_point(FIELD(answer, TRACE_ANSWER, fault)) : NULL;
    int64_t op = FIELD(answer, any_event, op), sid = event_sid(answer);
    if (!f) return;

    /* The fault is triggered once, so the other targets must drop it before the client reconnects. */
    for (size_t i = 0; i < s->n; i++)
        if (FIELD_OR(json_object_get(s->faults.faults[i], f->verb.name), armed_request, op, -1) == op)
            injected_heal(&s->faults, i, f->verb.name);
    faults_apply(s);
    SEND_EVENT(s, TRACE_HIT, FIELD(answer, any_event, t), sid, (verb, f->verb.name), (fault, f->at_request),
               (request, lost));

    list_each(l, &s->ops) {
        struct op *o = list_entry(l, struct op, link);
        if (o->serial != op || o->verb != &op_at_request || aiming(o)->is_hit) continue;
        aiming(o)->is_hit = true;
        o->note = xasprintf("the fault affected %s on zoo%" PRId64, lost, sid);
        if (FIELD_HAS(o->request, exact_request, kinds))
            FIELD_SET(o->fields, result_line, sessions, json_pack("[s]", FIELD_TEXT(answer, TRACE_ANSWER, session)));
    }
}

static bool at_request_done(struct op *o)
{
    bool has_ended = aiming(o)->is_hit || o->error;
    if (!has_ended && (aiming(o)->waits || !messages_answered(o->supervisor))) return false;
    o->outcome = has_ended ? OUTCOME_DONE : OUTCOME_PENDING;
    if (!has_ended) o->note = xasprintf("the fault is armed\nto cancel: %s", op_advise_in(o, IN_NOTE, "heal"));
    return true;
}

static char *at_request_missing(const struct op *o)
{
    return aiming(o)->waits ? xasprintf("there was no matching %s", o->fault->hits) : NULL;
}

/* Cancels the fault of a waiting command in the servers whose clients have not been affected. */
static void end_at_request(struct op *o)
{
    for (size_t i = 0; i < o->supervisor->n && aiming(o)->waits && !o->refused; i++) {
        bool is_replaced = at_request_armed(o->supervisor->faults.faults[i]) != NULL;
        if (o->target[i] && o->supervisor->servers[i].state == SERVER_UP && !is_replaced)
            send_aim(&o->supervisor->servers[i], NULL, NULL);
    }
}

const struct op_type op_at_request = {.begin = begin_at_request,
                                      .done = at_request_done,
                                      .flags = VERB_REPORT,
                                      .state_size = sizeof(struct aiming),
                                      .missing = at_request_missing,
                                      .drop = end_at_request};
const struct op_type requests_ops[] = {
    {"requests", begin_requests, op_message_done, .flags = VERB_QUIET},
    {"client", begin_requests, op_message_done, .flags = VERB_QUIET},
    {"record", begin_record, record_done, .flags = VERB_QUIET, .put_messages = put_record_message},
    {0}};
