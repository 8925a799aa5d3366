/* Passes the calls of process/ to the losses and the operations (process/hooks.h). */
#include <stdlib.h>

#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/losses/start_order.h"
#include "launcher/supervisor/ops/faults/ops_step.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/supervisor/process/starts.h"
#include "launcher/supervisor/services/kept_sessions.h"
#include "launcher/supervisor/services/lost_znodes.h"
#include "launcher/system/secrets.h"
#include "os/files/text.h"

static struct op *op_at(const struct list *link)
{
    /* NOLINTNEXTLINE(bugprone-casting-through-void): the cast of an intrusive list */
    return list_entry(link, struct op, link);
}

/* --- commands --- */

static void sign(const struct op *o, json_t *event)
{
    FIELD_SET(event, any_event, op, o->serial);
    FIELD_SET(event, any_event, verb, o->name);
    char *line = secrets_masked(o->line ? o->line : "");
    if (*line) FIELD_SET(event, any_event, command, line);
    free(line);
    if (o->test) FIELD_SET(event, any_event, test, o->test);

    /* The boot is the first operation. */
    o->supervisor->is_disturbed |= o->serial > 1;
}

/* Adds lines to the result of a command. A line that several servers cause appears once. */
static void add_notice(struct op *o, struct slice lines)
{
    struct bytes all = {0};
    bytes_printf(&all, "%s", FIELD(o->fields, result_line, notice));
    for (struct slice line; text_line(&lines, &line);)
        if (!notice_has_line(bytes_slice(&all), line)) bytes_printf(&all, "%.*s\n", SLICE_ARG(line));

    FIELD_SET(o->fields, result_line, notice, bytes_text(&all));
    bytes_free(&all);
}

static void notify(struct supervisor *s, const struct server *v, struct slice lines)
{
    list_each(link, &s->ops) {
        struct op *o = op_at(link);
        if (o->phase == PHASE_AWAITING_OWNER) continue;
        if (!v || o == s->acting || o->target[server_index(v)]) add_notice(o, lines);
    }
}

/* --- servers --- */

static void on_event(struct supervisor *s, const struct event_line *event)
{
    losses_take_event(s, event);
    kept_sessions_take_event(s, event);
    list_each(link, &s->ops) {
        struct op *o = op_at(link);
        if (o->verb->on_event && o->phase != PHASE_AWAITING_OWNER) o->verb->on_event(o, event);
    }
}

static void on_answer(struct supervisor *s, const json_t *answer)
{
    if (lost_znodes_take_answer(s, answer)) return;

    at_request_take_answer(s, answer);
    list_each(link, &s->ops) {
        struct op *o = op_at(link);
        if (o->phase != PHASE_AWAITING_OWNER) (o->verb->on_answer ? o->verb->on_answer : op_on_answer)(o, answer);
    }
}

static void on_spawn(struct server *v)
{
    losses_server_starts(v);
    endings_server_starts(v);
    hostnames_publish(v->of);
}

/* --- faults --- */

static void apply_faults(struct supervisor *s)
{
    op_types_each(t)
    {
        if (t->apply) t->apply(s);
    }
}

static void put_messages(struct bytes *b, struct server *v, bool starts)
{
    op_types_each(t)
    {
        if (t->put_messages) t->put_messages(b, v, starts);
    }
    if (starts) losses_put_message(b, v);
}

const struct supervisor_hooks op_hooks = {.begin = op_begin,
                                          .leave = op_drop,
                                          .sign = sign,
                                          .notify = notify,
                                          .on_event = on_event,
                                          .on_answer = on_answer,
                                          .on_step = step_strike,
                                          .on_spawn = on_spawn,
                                          .ensemble = start_order_ensemble,
                                          .execute = start_order_execute,
                                          .apply_faults = apply_faults,
                                          .put_messages = put_messages,
                                          .will_revive = ops_will_revive};
