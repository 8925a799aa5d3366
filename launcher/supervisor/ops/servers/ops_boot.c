/* The boot of `up`: starts all servers of a new supervisor, waits for an acknowledged write, and reports the status.
 *
 * `up` for a cluster that already runs is in ops_up.c. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/losses/recovery.h"
#include "launcher/supervisor/losses/start_order.h"
#include "launcher/supervisor/ops/damaged_servers.h"
#include "launcher/supervisor/ops/interruption.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/supervisor/ops/start_advice.h"
#include "launcher/supervisor/process/first_leader.h"
#include "launcher/supervisor/process/kdc.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/starts.h"
#include "launcher/supervisor/process/status.h"

enum boot_phase {
    BOOT_STARTING, /* the servers load their data, vote or synchronise */
    BOOT_SERVING,  /* all servers serve, and a write has been acknowledged */
    BOOT_FAILED,   /* a server has crashed or stays down, and the others cannot get any further */
};

/* --- start --- */

void op_start_all(struct op *o)
{
    struct supervisor *s = o->supervisor;
    usage_clear(s);
    for (size_t i = 0; i < s->n; i++) o->target[i] = true;

    o->awaits_plan = recovery_precedes_start(s);
    if (o->awaits_plan) {
        targets_each(v, o) start_defer(v);
        forks_end(s);
        supervisor_end_iteration_soon(s);
        return;
    }

    struct start_request start = {.start = op_target_set(o), .policy = START_KEEP_DATA, .awaits_choice = true};
    const struct start_preview preview = start_order_preview(s, &start);
    if (!s->cluster->attached) first_leader_begin(s, preview.decision.winners);
    op_submit_start(o, start);
    forks_end(s);
}

static bool begin(struct op *o, const json_t *request)
{
    (void)request;
    struct supervisor *s = o->supervisor;
    FIELD_SET(o->fields, result_line, notice, s->cluster->notice);

    /* The status costs a round trip to each server. The owner of a temporary ensemble needs only the connect string. */
    if (s->ephemeral) {
        char *connect = cluster_connect_string(s->cluster);
        FIELD_SET(o->fields, result_line, cluster, OBJECT(status_cluster, (connect, connect)));
        o->ends_with_status = false;
        free(connect);
    }

    op_start_all(o);

    /* The boot is measured like an outage: outage.c sends a test write as soon as a server serves. */
    outage_begin(s, o->since_us);
    return true;
}

/* --- wait for a write --- */

static enum boot_phase phase_now(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (op_any_target_is(o, SERVER_RESTARTING)) return BOOT_STARTING;

    bool accepts_writes = has_leader(s) && !outage_ends_soon(s);
    bool is_ready = accepts_writes && all_running_serve(s) && op_settled(o);
    bool has_failure = op_any_target_is(o, SERVER_CRASHED) || (op_target_set(o) & s->lifecycle.refused);
    if (!has_failure) return is_ready ? BOOT_SERVING : BOOT_STARTING;

    /* The report must show the final state. The others may still elect a leader, or exit for the same reason. */
    bool may_elect = !is_ready && quorum_is_possible(s);
    bool may_exit = op_any_target_is(o, SERVER_STARTING);
    return may_elect || may_exit ? BOOT_STARTING : BOOT_FAILED;
}

/* --- report --- */

/* Deletes the stored settings if a server has rejected them. Otherwise the next `up` would reuse them, and no command
 * could change them while the cluster is down. */
static void drop_rejected_settings(struct op *o)
{
    struct supervisor *s = o->supervisor;
    struct topology *t = &s->cluster->topology;
    bool rejected = false, has_settings = t->settings.n > 0;
    for (size_t i = 0; i < s->n; i++) rejected |= server_rejected_settings(&s->servers[i]);
    for (size_t i = 0; i < t->n_members; i++) has_settings |= t->members[i].changes.n > 0;
    if (!rejected || !has_settings) return;

    setting_map_free(&t->settings);
    for (size_t i = 0; i < t->n_members; i++) setting_map_free(&t->members[i].changes);

    char *why = NULL, *cause = o->error;
    json_object_del(o->fields, FIELD_KEY(result_line, error_lines));
    bool stored = topology_store(t, ".", &why);
    o->error = xasprintf("%s; %s", cause, stored ? "the next `up` will not reuse these settings" : why);
    free(cause);
    free(why);
}

bool op_boot_done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (!op_start_after_plan(o)) return false;
    if (o->error) return true;

    enum boot_phase phase = phase_now(o);
    if (phase == BOOT_STARTING) return op_finds_excluded(o);
    if (phase == BOOT_FAILED && op_targets_failed(o)) op_offer_choice(o);

    /* Servers can serve without their Kerberos KDC, but no client could then log in. */
    if (!o->error) o->error = kdc_problem(s);
    if (o->error) o->exit_code = EXIT_FAILED;
    return true;
}

/* Adds the started servers that have found data on their disks to the last line. */
static void report_recovered(struct op *o)
{
    json_t *ids = json_array();
    int64_t zxid = 0;
    targets_each(v, o) {
        if (v->view.loaded > 0) json_array_append_new(ids, json_integer(v->member->id));
        if (v->view.loaded > zxid) zxid = v->view.loaded;
    }
    FIELDS_SET(o->fields, result_line, (recovered, ids), (recovered_zxid, zxid));
}

/* A full disk can accept the test write, and fail at the next one. */
void op_boot_confirm(struct op *o)
{
    struct supervisor *s = o->supervisor;
    bool has_crash = false;
    for (size_t i = 0; i < s->n; i++) has_crash |= s->servers[i].state == SERVER_CRASHED;

    if (has_crash)
        o->error = not_serving_text(s);
    else if (!has_leader(s))
        o->error = xasprintf("the ensemble has lost its leader after the start; find out why: %s", op_advise(o, "why"));
    else if (strcmp(o->name, "up") == 0)
        report_recovered(o);
    if (o->error) o->exit_code = EXIT_FAILED;
}

/* After a failure, the other servers keep running. A supervisor without any server would only occupy the ports. */
static void end_if_none_runs(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (o->awaits_plan) return; /* `heal` is the next command */
    for (size_t i = 0; i < s->n; i++)
        if (supervise_alive(s->servers[i].state)) return;

    drop_rejected_settings(o);
    supervisor_end(s, "no server could be started");
}

static bool done(struct op *o)
{
    if (!op_boot_done(o)) return false;
    end_if_none_runs(o);
    return true;
}

static void confirm(struct op *o)
{
    op_boot_confirm(o);
    end_if_none_runs(o);
}

const struct op_type op_boot = {"up", begin, done, .flags = VERB_REPORT | VERB_STATUS, .confirm = confirm};
