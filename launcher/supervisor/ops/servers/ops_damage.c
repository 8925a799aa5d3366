/* `damage`: kills servers, damages one file of each, starts them, and reports which of them serve again. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/file_damage.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/ops/damaged_servers.h"
#include "launcher/supervisor/ops/interruption.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/ops/servers/ops_restart.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/status.h"

struct damaging {
    enum store_part part;
    bool cuts;
    member_set killed;
    struct interruption at_step;
};

/* The field of the last line, and one of its elements. */
struct damage_result {
    json_t *damaged;
};

struct damaged_file {
    int64_t id, offset;
    const char *file;
};

/* The result of the job's child process. */
struct damage_work {
    json_t *files; /* a struct damaged_file for each target before the first failure */
    const char *error;
};

/* --- the job --- */

/* The supervisor still needs the intact logs for its account of the last writes. */
static bool read_intact(void *arg, char **why)
{
    (void)why;
    struct op *o = arg;
    targets_each(v, o) {
        unfinished_read(v);
        losses_before_deletion(v);
        data_health_clear(v);
    }
    return true;
}

static json_t *damage_files(const void *arg, char **why)
{
    const struct op *o = arg;
    const struct damaging *d = o->state;
    json_t *files = json_array();
    targets_each(v, o) {
        struct damage_site site;
        if (!damage_inflict(v->member, d->part, d->cuts, &site, why)) break;
        json_array_append_new(files,
                              OBJECT(damaged_file, (id, v->member->id), (file, site.path), (offset, site.offset)));
    }
    return OBJECT(damage_work, (files, files), (error, *why));
}

static bool take_damage(void *arg, const json_t *result, char **why)
{
    struct op *o = arg;
    const struct damaging *d = o->state;
    const json_t *files = FIELD(result, damage_work, files);
    FIELD_SET(o->fields, damage_result, damaged, json_deep_copy(files));

    for (size_t i = 0; i < json_array_size(files); i++) {
        const json_t *file = json_array_get(files, i);
        const char *path = FIELD(file, damaged_file, file);
        struct server *v = server_by_id(o->supervisor, FIELD(file, damaged_file, id));
        if (d->part == STORE_PART_LOG) losses_after_damage(v);
        op_report_step(o, v,
                       d->cuts ? xasprintf("cut %s to %" PRId64 " bytes", path, FIELD(file, damaged_file, offset))
                               : xasprintf("flipped one bit in %s", path));

        /* No start will report the damage of a server that stays down. */
        if (!(d->killed & server_bit(v))) data_health_check(v);
    }

    if (*FIELD(result, damage_work, error)) *why = xstrdup(FIELD(result, damage_work, error));
    return !*why;
}

/* --- check and submit --- */

/* Returns why the file of this server cannot be damaged, or NULL. The caller frees the text. */
static char *refusal_text(struct op *o, const struct server *v, enum store_part part)
{
    /* A folder elsewhere may belong to a real installation. */
    const struct member *m = v->member;
    if (!member_has_managed_data(m))
        return xasprintf("zoo%d has data in %s, but this command damages data only inside the cluster's folder, or in "
                         "a folder that pseudo-cluster has created behind a link in it",
                         m->id, made_manages(".", m->data_dir) ? m->log_dir : m->data_dir);

    if (damage_has_file(member_engine_disk(m), part)) return NULL;
    if (part == STORE_PART_LOG) return xasprintf("zoo%d has no log to damage; it creates one at its next write", m->id);
    if (!server_serves(v)) return xasprintf("zoo%d has no snapshot to damage", m->id);
    return xasprintf("zoo%d has no snapshot to damage; write one: %s", m->id, op_advise(o, "snapshot zoo%d", m->id));
}

static bool begin(struct op *o, const json_t *request)
{
    struct damaging *d = o->state;
    const char *part = FIELD(request, damage_request, part);
    if (strcmp(part, "log") != 0 && strcmp(part, "snapshot") != 0)
        return op_refuse(o, EXIT_USAGE, xstrdup("the file to damage is log or snapshot"));
    d->part = strcmp(part, "log") == 0 ? STORE_PART_LOG : STORE_PART_SNAPSHOT;
    d->cuts = FIELD(request, damage_request, cut);

    if (!op_begin_targets(o, request)) return false;
    if (!op_claim(o, op_target_set(o), SCOPE_DATA)) return true;
    targets_each(v, o) {
        char *refusal = refusal_text(o, v, d->part);
        if (refusal) return op_refuse(o, EXIT_REFUSED, refusal);
        if (!supervise_down(v->state)) d->killed |= server_bit(v);
    }

    const struct job job = {.start = {.start = d->killed, .policy = START_ACCEPT_LOSS}, .starts_after_failure = true};
    op_change_targets(o, job, &(struct job_steps){.act = read_intact, .run = damage_files, .take = take_damage});
    return true;
}

/* --- wait and report --- */

static void on_event(struct op *o, const struct event_line *event)
{
    struct damaging *d = o->state;
    interruption_take_event(&d->at_step, o, event);
}

/* Waits as `restart` does, but only for the targets that have a process. A failed start is no error here. */
static bool have_settled(struct op *o)
{
    const struct damaging *d = o->state;
    bool targets[MEMBERS_MOST];
    memcpy(targets, o->target, sizeof targets);
    targets_each(v, o) o->target[server_index(v)] = supervise_alive(v->state);

    bool is_over = op_is_interrupted(o, &d->at_step) || restart_await_service(o);
    memcpy(o->target, targets, sizeof targets);
    return is_over;
}

static void put_fate(struct bytes *note, const struct server *v)
{
    const int id = v->member->id;
    const char *reason = v->state == SERVER_CRASHED ? server_exit_reason(v, NULL) : NULL;
    bool has_own_error = member_kind(v->member->engine)->failed_to_load && reason;
    if (server_is_damaged(v) && has_own_error) bytes_printf(note, "zoo%d logs: %s\n", id, reason);

    if (server_is_damaged(v))
        damaged_server_put(note, v);
    else if (v->state == SERVER_CRASHED)
        bytes_printf(note, "zoo%d does not start: %s", id, server_exit_reason(v, "see its log"));
    else if (v->state == SERVER_DOWN)
        bytes_printf(note, "zoo%d stays down", id);
    else
        bytes_printf(note, "zoo%d %s", id, v->view.serving ? "serves again" : "has started, but does not serve");
}

static void report(struct op *o)
{
    struct bytes note = {0};
    bool has_damage = false, has_other_problem = o->outcome == OUTCOME_NO_QUORUM || o->error;
    targets_each(v, o) {
        if (note.len) bytes_printf(&note, "\n");
        put_fate(&note, v);
        has_damage |= server_is_damaged(v);
        has_other_problem |= v->state == SERVER_CRASHED;
    }
    if (o->outcome == OUTCOME_NO_QUORUM && servers_in(o->supervisor) > 1) bytes_printf(&note, "\nthere is no quorum");

    if (has_damage)
        op_put_plan(&note, o);
    else if (has_other_problem)
        bytes_printf(&note, "\nfind out how to continue: %s", op_advise_in(o, IN_NOTE, "why"));
    o->note = bytes_text(&note);

    /* The damage was done, whatever has happened to the servers since. */
    free(o->error);
    o->error = NULL;
    o->exit_code = EXIT_DONE;
}

static bool done(struct op *o)
{
    if (o->error) return true;
    if (!have_settled(o)) return false;
    if (!o->note) report(o);
    return true;
}

const struct op_type damage_ops[] = {
    {"damage", begin, done, .flags = VERB_REPORT, .state_size = sizeof(struct damaging), .on_event = on_event},
    {0},
};
