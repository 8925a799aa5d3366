/* Ends the sessions of a service. The command has found them (testing/services/service_expiry.h).
 *
 *   expire          with service:NAME
 *   close-sessions  for a service that the end of its test has stopped. It is no fault, and no session expires
 *
 * The leader gets one session after the other, because the adapter of Apache ZooKeeper accepts no second message. */
#include <inttypes.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/control_message.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/supervisor/services/services.h"
#include "launcher/system/text.h"

struct ending_sessions {
    size_t n_sent;
    int64_t n_ended;
};

static bool names_service(const json_t *request)
{
    return FIELD_HAS(request, service_expiry_request, service);
}

static bool begin_expire(struct op *o, const json_t *request)
{
    const char *name = FIELD(request, service_expiry_request, service);
    if (!service_named(o->supervisor, name)) return op_refuse(o, EXIT_REFUSED, service_missing(o->supervisor, name));
    if (!FIELD(request, service_expiry_request, sessions))
        return op_refuse(o, EXIT_USAGE, xstrdup("only the command line can find the sessions of a service"));

    if (leader_now(o->supervisor)) return true;
    return op_refuse(o, EXIT_REFUSED,
                     xasprintf("there is no leader now; wait for a leader: %s", op_advise(o, "wait leader")));
}

static bool begin_close(struct op *o, const json_t *request)
{
    (void)o;
    (void)request;
    return true;
}

/* A session can end by itself before its turn. */
static void take_answer(struct op *o, const json_t *answer)
{
    static const char unknown[] = "unknown session";
    if (!o->messages.last || FIELD(answer, TRACE_ANSWER, id) != o->messages.last) return;

    struct ending_sessions *state = o->state;
    const char *error = FIELD(answer, TRACE_ANSWER, error);
    o->messages.answered = true;
    state->n_ended += FIELD(answer, TRACE_ANSWER, expired);
    if (!*error || o->error || strncmp(error, unknown, strlen(unknown)) == 0) return;

    o->error = xasprintf("zoo%" PRId64 ": %s", event_sid(answer), error);
    o->exit_code = EXIT_REFUSED;
}

/* Sends the next session to the leader. Returns true when all have ended, or after a failure. */
static bool end_sessions(struct op *o)
{
    struct ending_sessions *state = o->state;
    if (state->n_sent > 0 && !op_message_done(o)) return false;

    json_t *session = json_array_get(FIELD(o->request, service_expiry_request, sessions), state->n_sent);
    if (o->error || !session) return true;

    struct server *leader = leader_now(o->supervisor);
    if (!leader) {
        o->error = xstrdup("there is no leader now; try again");
        o->exit_code = EXIT_REFUSED;
        return true;
    }

    json_t *message = OBJECT(control_message, (cmd, "expire"));
    json_object_set(message, FIELD_KEY(control_message, session), session);
    if (!o->fault) FIELD_SET(message, control_message, close, true);
    state->n_sent++;
    o->target[leader - o->supervisor->servers] = true;
    o->messages.answered = false;
    o->messages.first = o->messages.last = server_message(leader, message);
    return false;
}

static bool expire_done(struct op *o)
{
    if (!end_sessions(o)) return false;
    if (o->error) return true;

    int64_t n = ((struct ending_sessions *)o->state)->n_ended;
    const char *name = FIELD(o->request, service_expiry_request, service);
    FIELD_SET(o->fields, result_line, expired, n);
    o->outcome = n ? OUTCOME_DONE : OUTCOME_NOTHING;
    o->note = n ? xasprintf("%" PRId64 " session%s of service %s expired", n, plural(n), name)
                : xasprintf("nothing to expire: no session of service %s is known", name);
    if (!n) op_missed(o, "no session of the service was known");
    return true;
}

#define OP_ENDING .state_size = sizeof(struct ending_sessions), .on_answer = take_answer
const struct op_type expire_ops[] = {
    {"expire", begin_expire, expire_done, .flags = VERB_REPORT, OP_ENDING, .takes = names_service},
    {"close-sessions", begin_close, end_sessions, .flags = VERB_QUIET | VERB_ALWAYS, OP_ENDING},
    {0}};
