/* Faults at one request of a client, and `requests`: servers record what their clients send and receive. `explore` uses
 * that for its own ensembles, and `run --report` uses `record`. */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/apply.h"

static bool begin_requests(struct op *o, const json_t *request)
{
    static const char *const fields[] = {"file",     "fault",        "name",      "nth",       "until",  "until_nth",
                                         "turns_us", "second_first", "settle_us", "outage_us", "aliases"};
    struct supervisor *s = o->of;
    if (!op_begin_running(o, request)) return false;
    o->messages.first = s->message_id + 1;
    for (size_t i = 0; i < s->n; i++) {
        if (!o->target[i]) continue;
        json_t *message = json_pack("{s:s}", "cmd", "requests");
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

static json_t *record_message(const struct server *v)
{
    enum { RECORD_MOST = 64 << 20 };
    char *path = xasprintf("%s/run/requests.%d", v->of->cluster->dir, v->member->id);
    json_t *message = json_pack("{s:s, s:s, s:o, s:i}", "cmd", "requests", "fault", "", "file", text_hex_json(path),
                                "most", RECORD_MOST);
    free(path);
    return message;
}

static bool begin_record(struct op *o, const json_t *request)
{
    struct supervisor *s = o->of;
    (void)request;
    s->records = true;
    for (size_t i = 0; i < s->n; i++)
        if (can_record(&s->servers[i])) server_message(&s->servers[i], record_message(&s->servers[i]));
    return true;
}

static bool record_done(struct op *o)
{
    return messages_answered(o->of);
}

static void put_record_message(struct bytes *b, struct server *v, bool starts)
{
    if (starts && v->of->records && can_record(v)) server_put_message(b, v, record_message(v));
}

/* --- faults at one request (struct fault.at_request) --- */

static bool begin_at_request(struct op *o, const json_t *request)
{
    struct supervisor *s = o->of;
    const char *path = field_string(request, "path"), *session = field_string(request, "session");
    if (!op_begin_running(o, request) || !op_able_inside(o)) return false;
    o->messages.first = s->message_id + 1;
    for (size_t i = 0; i < s->n; i++)
        if (o->target[i])
            server_message(&s->servers[i],
                           json_pack("{s:s, s:s, s:o, s:o}", "cmd", "lose", "fault", o->fault->at_request, "path",
                                     text_hex_json(path), "session", text_hex_json(session)));
    o->messages.last = s->message_id;
    char *who = op_targets_text(o);
    op_headline(o, "%s: %s; the next %s%s%s%s%s", o->name, who, o->fault->hits, *path ? " of " : "", path,
                *session ? " of session " : "", session);
    free(who);
    return true;
}

static bool at_request_done(struct op *o)
{
    if (!o->messages.lost && !o->error) return false;
    o->outcome = "done";
    return true;
}

static char *at_request_missing(const struct op *o)
{
    return xasprintf("there was no matching %s", o->fault->hits);
}

/* Cancels the fault in the servers whose clients have not been affected. */
static void end_at_request(struct op *o)
{
    for (size_t i = 0; i < o->of->n; i++)
        if (o->target[i] && o->of->servers[i].state == SERVER_UP && !o->refused)
            server_message(&o->of->servers[i], json_pack("{s:s, s:s}", "cmd", "lose", "fault", ""));
}

const struct op_type op_at_request = {.begin = begin_at_request,
                                      .done = at_request_done,
                                      .flags = VERB_REPORT,
                                      .missing = at_request_missing,
                                      .drop = end_at_request};
const struct op_type requests_ops[] = {
    {"requests", begin_requests, op_message_done, .flags = VERB_QUIET},
    {"record", begin_record, record_done, .flags = VERB_QUIET, .put_messages = put_record_message},
    {0}};
