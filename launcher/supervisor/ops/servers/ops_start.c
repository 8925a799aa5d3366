/* `start`: starts the targets that are down, and waits until they serve or have voted. */
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/interruption.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/ops/servers/ops_restart.h"
#include "launcher/supervisor/ops/start_advice.h"
#include "launcher/supervisor/process/status.h"
#include "os/clock.h"

/* The other servers react within milliseconds, unless a fault prevents it. */
enum { REACTION_LIMIT_US = 1000 * 1000 };

struct starting {
    struct interruption at_step;
    int64_t ready_us; /* when the wait for the targets ended; 0 until then */
};

/* --- choose and start --- */

/* Marks the targets. `random` prefers a server that is down. Returns false if the operation has ended. */
static bool choose(struct op *o, const json_t *request)
{
    const struct supervisor *s = o->supervisor;
    bool eligible[MEMBERS_MOST] = {false}, any_is_down = false;
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        eligible[i] = v->member->membership != MEMBER_GONE && supervise_down(v->state);
        any_is_down |= eligible[i];
    }

    /* A script can repeat `start down` and `start all`. */
    const char *target = FIELD(request, target_request, target);
    if (!any_is_down && strcmp(target, "down") == 0) {
        op_nothing(o, xstrdup("no server is down"));
        return false;
    }
    if (!any_is_down) return op_begin_targets(o, request);

    char *why = NULL;
    int exit_code = op_choose_among(o, target, eligible, &why);
    if (exit_code) return op_refuse(o, exit_code, why);
    return true;
}

static bool begin(struct op *o, const json_t *request)
{
    if (!choose(o, request)) return false;

    struct bytes skipped = {0};
    targets_each(v, o) {
        if (supervise_down(v->state)) continue;
        o->target[server_index(v)] = false;
        bytes_printf(&skipped, "%szoo%d %s", skipped.len ? "\n" : "", v->member->id,
                     supervise_next(v->state, SUPERVISE_START).why);
    }
    if (!op_next_target(o, NULL)) {
        op_nothing(o, bytes_text(&skipped));
        return false;
    }
    bytes_free(&skipped);

    if (!op_claim(o, op_target_set(o), SCOPE_SERVERS)) return true;
    struct start_request start = {.start = op_target_set(o), .policy = START_KEEP_DATA};
    char *refusal = op_start_refusal(o, &start);
    if (refusal) return op_refuse(o, EXIT_REFUSED, refusal);

    op_start_targets(o, start);
    return true;
}

/* --- wait for the service or for the votes --- */

static void on_event(struct op *o, const struct event_line *event)
{
    struct starting *starting = o->state;
    interruption_take_event(&starting->at_step, o, event);
}

/* Returns true if all running voters vote for the same candidate. */
static bool votes_agree(const struct supervisor *s)
{
    int64_t candidate = NO_SERVER;
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        if (v->state != SERVER_UP || v->member->observer) continue;
        if (candidate == NO_SERVER) candidate = v->view.vote;
        if (v->view.vote == NO_SERVER || v->view.vote != candidate) return false;
    }
    return true;
}

static bool done(struct op *o)
{
    struct starting *starting = o->state;
    if (op_is_interrupted(o, &starting->at_step)) return true;
    if (!restart_await_service(o)) return false;

    /* The command waits further only in order to print the reaction of the other servers. */
    const struct supervisor *s = o->supervisor;
    if (!starting->ready_us) starting->ready_us = clock_us();
    bool have_reacted = o->outcome == OUTCOME_NO_QUORUM ? votes_agree(s) : all_running_serve(s);
    return have_reacted || op_past(o, starting->ready_us + REACTION_LIMIT_US);
}

const struct op_type start_ops[] = {
    {"start", begin, done, .flags = VERB_REPORT, .state_size = sizeof(struct starting), .on_event = on_event},
    {0},
};
