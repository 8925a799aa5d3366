/* Receives or finds the reason why a server cannot load its data. */
#include "launcher/supervisor/process/data_health.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/file_damage.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/disks/data_files.h"
#include "launcher/disks/diagnosis.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/jobs.h"
#include "os/clock.h"

/* --- the check --- */

static json_t *run_check(const void *server, char **why)
{
    (void)why;
    const struct server *v = server;
    const struct member_kind *kind = member_kind(v->member->engine);

    /* Only a failed start leaves a reason before the check. */
    const bool is_refused = v->data.reason && kind->refused_files && kind->refused_files(v->member->log);
    return (is_refused ? damage_diagnose_refused : damage_diagnose)(member_engine_disk(v->member));
}

static bool proves_damage(const json_t *reason)
{
    return FIELD_HAS(reason, TRACE_LOAD_FAILED, part);
}

static bool take_check(void *server, const json_t *result, char **why)
{
    (void)why;
    struct server *v = server;
    if (!proves_damage(result)) return true;

    json_decref(v->data.reason);
    v->data.reason = json_deep_copy(result);
    return true;
}

static void end_check(void *server, const struct job *job, char *why)
{
    struct server *v = server;
    v->data.check = NULL;
    if (why) fprintf(stderr, "cannot check the files of zoo%d: %s\n", v->member->id, why);
    if (v->data.reason && job->result != JOB_CANCELLED)
        send_own(v->of, TRACE_LOAD_FAILED, clock_us(), v->member->id, json_copy(v->data.reason));
    free(why);
}

void data_health_check(struct server *v)
{
    static const struct job_steps steps = {.run = run_check, .take = take_check};
    v->data.stamp = data_files_stamp(DISK_OF(v->member));
    if (v->data.check) return;

    v->data.check = job_new(v->of, (struct job){.kind = JOB_READ, .servers = server_bit(v)}, &steps, end_check, v);
    job_submit(v->data.check);
}

/* --- the reason --- */

void data_health_clear(struct server *v)
{
    json_decref(v->data.reason);
    v->data.reason = NULL;
}

void data_health_take_report(struct server *v, const json_t *event)
{
    data_health_clear(v);
    v->data.reason = json_deep_copy(event);
    v->data.stamp = data_files_stamp(DISK_OF(v->member));
}

void data_health_take_finding(struct server *v, const json_t *fields)
{
    if (!proves_damage(fields)) return;
    data_health_take_report(v, fields);
    send_own(v->of, TRACE_LOAD_FAILED, clock_us(), v->member->id, json_copy(v->data.reason));
}

void data_health_take_crash(struct server *v)
{
    const struct member_kind *kind = member_kind(v->member->engine);
    if (!kind->failed_to_load || !kind->failed_to_load(v->member->log)) return;

    data_health_clear(v);
    v->data.reason = json_object();
    data_health_check(v);
}

enum obstacle data_health_obstacle(const struct server *v)
{
    bool has_reason = v->data.reason && !supervise_alive(v->state) && v->member->membership != MEMBER_GONE;
    if (!has_reason || v->data.stamp != data_files_stamp(DISK_OF(v->member))) return OBSTACLE_NONE;
    return proves_damage(v->data.reason) ? OBSTACLE_DAMAGED : OBSTACLE_UNREADABLE;
}

bool server_is_damaged(const struct server *v)
{
    return data_health_obstacle(v) == OBSTACLE_DAMAGED;
}

static bool has_undamaged_quorum(const struct supervisor *s)
{
    member_set undamaged = s->cluster->unlisted;
    for (size_t i = 0; i < s->n; i++)
        if (!server_is_damaged(&s->servers[i])) undamaged |= member_bit((int)i);
    return is_quorum(&s->cluster->quorum, undamaged);
}

json_t *server_damage_json(const struct server *v)
{
    if (!server_is_damaged(v)) return NULL;

    const json_t *reason = v->data.reason;
    char *text = damage_text(reason);
    json_t *damage = OBJECT(
        status_damage, (part, FIELD(reason, TRACE_LOAD_FAILED, part)), (file, FIELD(reason, TRACE_LOAD_FAILED, file)),
        (intact, FIELD(reason, TRACE_LOAD_FAILED, intact)), (text, text), (can_copy, has_undamaged_quorum(v->of)),
        (can_move, member_has_managed_data(v->member)), (can_salvage, FIELD(reason, TRACE_LOAD_FAILED, can_salvage)));
    free(text);
    return damage;
}
