/* Describes a fault that waits for a step of a recovery. */
#include "launcher/cluster/faults/common/at_step.h"

#include <string.h>

#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"

#define STORED_AS FIELD_KEY(status_faults, at_step)

/* --- requests --- */

static enum recovery_side side_of_target(const char *target)
{
    return strcmp(target, "next-leader") == 0     ? SIDE_LEADER
           : strcmp(target, "next-follower") == 0 ? SIDE_LEARNER
                                                  : SIDE_ANY;
}

struct step_trap at_step_requested(const json_t *request)
{
    bool loses_power = FIELD(request, kill_request, power_loss);
    enum step_fault fault = step_fault_named(slice_str(FIELD(request, any_request, cmd)));
    return (struct step_trap){.step = recovery_step_named(slice_str(FIELD(request, kill_request, at))),
                              .fault = fault == STRIKE_KILL && loses_power ? STRIKE_POWER_LOSS : fault,
                              .side = side_of_target(FIELD(request, kill_request, target))};
}

const char *at_step_check(json_t *request)
{
    const struct step_trap trap = at_step_requested(request);
    const char *way = FIELD(request, isolate_request, way);
    if (*FIELD(request, kill_request, at) && FIELD(request, any_request, for_ms))
        return "--for cannot be combined with --at, because it is not known when the fault will begin";
    if (trap.step == STEP_NONE)
        return trap.side == SIDE_ANY ? NULL
                                     : "the targets next-leader and next-follower need --at STEP, for example --at "
                                       "elected; `help kill` lists the steps of a recovery";
    if (*way && strcmp(way, "both") != 0) return "--one-way cannot be combined with --at";
    if (trap.side == SIDE_ANY) return NULL;
    struct recovery_trigger trigger = recovery_step_trigger(trap.step, trap.side);
    if (trap.step == STEP_VOTED)
        return "at the step `voted`, no server is a leader or a follower yet; select the server by its id, or use --at "
               "elected";
    if (trigger.timing != TIMING_NEVER) return NULL;
    return trap.side == SIDE_LEADER ? "only a follower or an observer reaches this step; use next-follower"
                                    : "only a leader reaches this step; use next-leader";
}

/* --- what is stored --- */

json_t *at_step_json(struct step_trap trap)
{
    return OBJECT(status_at_step, (at, recovery_step_name(trap.step)), (fault, step_fault_name(trap.fault)),
                  (as, recovery_side_name(trap.side)), (after_vote, trap.after_vote));
}

struct step_trap at_step_of(const json_t *fields)
{
    const struct step_trap trap = {.step = recovery_step_named(slice_str(FIELD(fields, status_at_step, at))),
                                   .fault = step_fault_named(slice_str(FIELD(fields, status_at_step, fault))),
                                   .side = recovery_side_named(slice_str(FIELD(fields, status_at_step, as))),
                                   .after_vote = FIELD(fields, status_at_step, after_vote)};
    return trap.step != STEP_NONE && trap.fault != STRIKE_COUNT ? trap : (struct step_trap){0};
}

struct step_trap at_step_stored(const json_t *faults)
{
    return at_step_of(json_object_get(faults, STORED_AS));
}

static void store(json_t *faults, const json_t *request)
{
    const struct step_trap trap = at_step_of(request);
    json_object_del(faults, STORED_AS);
    if (trap.step != STEP_NONE) json_object_set_new(faults, STORED_AS, at_step_json(trap));
}

static void put(json_t *message, const json_t *faults)
{
    json_t *fields = at_step_json(at_step_stored(faults));
    json_object_update(message, fields);
    json_decref(fields);
}

/* --- what people read --- */

void at_step_put(struct bytes *b, struct step_trap trap)
{
    bytes_printf(b, "will be %s at step `%s` of its next recovery", step_fault_done(trap.fault),
                 recovery_step_name(trap.step));
}

static void describe(json_t *lines, const json_t *faults)
{
    const struct step_trap trap = at_step_stored(faults);
    struct bytes b = {0};
    at_step_put(&b, trap);
    if (trap.side == SIDE_LEADER) bytes_printf(&b, " if it is the next leader");
    if (trap.side == SIDE_LEARNER) bytes_printf(&b, " if it is the first follower to reach this step");
    fault_line_take(lines, "at-step", &b);
    fault_brief(lines, "%s at %s", step_fault_name(trap.fault), recovery_step_name(trap.step));
    FIELD_SET(json_array_get(lines, json_array_size(lines) - 1), status_broken, verb, step_fault_verb(trap.fault));
}

const struct fault fault_at_step = {.verb = {.name = "at-step", .examples = ""},
                                    .fields = STORED_AS,
                                    .store = store,
                                    .describe = describe,
                                    .message = "step",
                                    .put = put};
