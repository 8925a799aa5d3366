/* Reports damaged servers, and the plan of their recovery. */
#include "launcher/supervisor/ops/damaged_servers.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/file_damage.h"
#include "launcher/disks/diagnosis.h"
#include "launcher/disks/disk_repair.h"
#include "launcher/history/losses/recovery_advice.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/losses/recovery.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"

void damaged_server_put(struct bytes *b, const struct server *v)
{
    char *text = damage_text(v->data.reason);
    bytes_printf(b, "zoo%d %s: %s", v->member->id, v->state == SERVER_DOWN ? "stays down" : "does not start", text);
    free(text);
}

member_set op_damaged_targets(const struct op *o)
{
    member_set damaged = 0;
    targets_each(v, o) {
        if (server_is_damaged(v)) damaged |= server_bit(v);
    }
    return damaged;
}

bool op_awaits_survey(const struct op *o)
{
    return op_damaged_targets(o) && recovery_prepare(o->supervisor) == RECOVERY_SURVEYS;
}

/* The caller frees the advice. */
static void find_advice(struct recovery_advice *advice, struct op *o)
{
    /* A supervisor exits if its boot has started no server. */
    struct supervisor *s = o->supervisor;
    bool has_supervisor = o->verb != &op_boot || o->awaits_plan;
    targets_each(v, o) has_supervisor |= supervise_alive(v->state);

    json_t *status = cluster_json(s, 0);
    const struct cluster_status cluster = cluster_status_of(status);
    recovery_advise(advice, &(struct data_choice){&cluster, s->cluster->call, s->zkserver}, has_supervisor);
    json_decref(status);
}

void op_put_plan(struct bytes *note, struct op *o)
{
    struct recovery_advice advice;
    find_advice(&advice, o);
    json_t *lines = recovery_advice_lines(&advice);
    for (size_t i = 0; i < json_array_size(lines); i++)
        bytes_printf(note, "\n%s", json_string_value(json_array_get(lines, i)));
    json_decref(lines);
    recovery_advice_free(&advice);
}

void op_fail_with_plan(struct op *o)
{
    struct recovery_advice advice;
    find_advice(&advice, o);
    json_t *lines = recovery_advice_lines(&advice);
    if (o->error) json_array_insert_new(lines, 0, word_json(o->error));
    FIELD_SET(o->fields, result_line, error_lines, lines);

    /* Programs get the same as one line. */
    struct bytes error = {0};
    if (o->error) bytes_printf(&error, "%s; ", o->error);
    for (size_t i = 0; i < json_array_size(advice.sentences); i++)
        bytes_printf(&error, "%s; ", json_string_value(json_array_get(advice.sentences, i)));
    bytes_printf(&error, "%s: ", advice.label);
    for (size_t i = 0; i < advice.n; i++) {
        bytes_printf(&error, "%s%s", i ? " && " : "", op_suggest(o, advice.commands[i]));
        advice.commands[i] = (struct advice){0};
    }

    free(o->error);
    o->error = bytes_text(&error);
    o->exit_code = EXIT_FAILED;
    recovery_advice_free(&advice);
}

static json_t *raise_epochs(const void *arg, char **why)
{
    const struct op *o = arg;
    const struct losses *losses = o->supervisor->losses;
    targets_each(v, o) {
        const bool is_raised = (losses->raised & server_bit(v)) != 0;
        if (is_raised && !disk_raise_epoch(member_engine_disk(v->member), losses->raised_epoch, why)) return NULL;
    }
    return json_object();
}

bool op_start_after_plan(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (!o->awaits_plan) return true;
    const enum recovery_stage stage = recovery_prepare(s);
    if (stage == RECOVERY_SURVEYS) return false;

    struct recovery_plan plan = {0};
    json_t *described = stage == RECOVERY_HAS_FACTS ? recovery_decide(s, &plan) : NULL;
    const bool is_led = !FIELD_HAS(described, status_recovery, source);
    json_decref(described);

    /* A loss by emptied disks is reported after the start. The rule for starts handles an abandoned history. */
    const bool observer_has_more = plan.receiver != RECOVERY_NOBODY || plan.rebuilt & ~s->cluster->quorum.voters;
    if (!is_led && (recovery_damaged(s) || observer_has_more || (plan.lost > 0 && plan.unknown))) {
        o->error = xstrdup("no server was started, because the disks need a recovery first");
        op_fail_with_plan(o);
        return true;
    }

    o->awaits_plan = false;
    s->losses->raised = plan.raised & ~plan.rebuilt & op_target_set(o);
    s->losses->raised_epoch = plan.epoch;
    const struct start_request start = {.start = op_target_set(o), .policy = START_KEEP_DATA, .awaits_choice = true};
    if (s->losses->raised)
        op_submit(
            o, (struct job){.kind = JOB_CHANGE, .servers = s->losses->raised, .signal = SUPERVISE_STOP, .start = start},
            &(struct job_steps){.run = raise_epochs});
    else
        op_submit_start(o, start);
    return false;
}
