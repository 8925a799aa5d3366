/* Makes the servers record what their clients cost (control/usage_record.h). The commands read the files themselves. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "control/committed_fields.h"
#include "control/usage_record.h"
#include "launcher/cluster/members/sessions.h"
#include "launcher/cluster/setup/clean/clean.h"
#include "launcher/history/losses/lineage.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/status.h"
#include "os/clock.h"

static bool can_count(const struct server *v)
{
    return !member_kind(v->member->engine)->speak;
}

static bool can_answer(const struct server *v)
{
    return can_count(v) || member_kind(v->member->engine)->relays_sessions;
}

void usage_clear(struct supervisor *s)
{
    lineage_begin(s->lineage, clock_us());
    struct failure ignored = failure_new();
    clean_folder(".", USAGE_FOLDER, &ignored);
    failure_clear(&ignored);
}

/* The control message that makes a server count requests. */
struct count_message {
    const char *cmd;
    json_t *prefix;
};

/* Makes a new process count its requests, or records that it cannot. */
static void put_count_message(struct bytes *b, struct server *v, bool starts)
{
    if (!starts) return;
    if (!can_count(v)) {
        const struct member_kind *kind = member_kind(v->member->engine);
        usage_mark_uncounted(v->member->id, kind->relays_sessions && kind->relays_sessions(v->member));
        return;
    }

    char *prefix = xasprintf("%s/" USAGE_FOLDER "/%d", v->of->cluster->dir, v->member->id);
    server_put_message(b, v, OBJECT(count_message, (cmd, "count"), (prefix, text_hex_json(prefix))));
    free(prefix);
}

/* --- `usage` renews the reports, and `counts` confirms the counts. "reported" lists the servers that have done so ---
 */

/* A request can omit servers that have just failed to answer. */
static bool is_asked(const struct op *o, const struct server *v)
{
    return v->state == SERVER_UP && !numbers_contain(FIELD(o->request, usage_request, omitted), v->member->id);
}

static bool begin_usage(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    (void)request;
    FIELDS_SET(o->fields, result_line, (reported, json_array()), (test_began_us, s->test_began_us));
    FIELD_SET(o->fields, committed_result, origin_us, s->lineage->origin.at_us);
    FIELD_SET(o->fields, relayed_result, relayed, json_array());
    o->messages.first = s->message_id + 1;
    for (size_t i = 0; i < s->n; i++)
        if (is_asked(o, &s->servers[i]) && can_answer(&s->servers[i]))
            server_message(&s->servers[i], OBJECT(control_message, (cmd, o->name)));
    o->messages.last = s->message_id;
    return true;
}

static void take_answer(struct op *o, const json_t *answer)
{
    int64_t id = FIELD_OR(answer, TRACE_ANSWER, id, -1);
    if (id < o->messages.first || id > o->messages.last || *FIELD(answer, TRACE_ANSWER, error)) return;

    const struct server *v = server_by_id(o->supervisor, event_sid(answer));
    json_t *list =
        v && can_count(v) ? FIELD(o->fields, result_line, reported) : FIELD(o->fields, relayed_result, relayed);
    json_array_append(list, FIELD_JSON(answer, any_event, sid));
}

static bool usage_done(struct op *o)
{
    for (size_t i = 0; i < o->supervisor->n; i++) {
        const struct server *v = &o->supervisor->servers[i];
        if (is_asked(o, v) && v->view.answered < v->last_message) return false;
    }
    return true;
}

const struct op_type usage_ops[] = {{"usage", begin_usage, usage_done, .flags = VERB_QUIET, .on_answer = take_answer,
                                     .put_messages = put_count_message},
                                    {"counts", begin_usage, usage_done, .flags = VERB_QUIET, .on_answer = take_answer},
                                    {0}};
