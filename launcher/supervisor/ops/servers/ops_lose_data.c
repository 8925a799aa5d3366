/* `lose-data`: kills servers, deletes their data, starts them empty, and waits until they serve. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/clean/clean.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/write/write.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/ops/interruption.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/ops/servers/ops_restart.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"
#include "os/clock.h"

/* --- the job --- */

static bool delete_data(void *arg, char **why)
{
    struct op *o = arg;
    targets_each(v, o) {
        losses_before_deletion(v);
        struct failure f = failure_new();
        bool is_deleted = member_drop_data(o->supervisor->cluster, v->member, &f);
        losses_after_deletion(v);
        if (is_deleted && write_folders(v->member, &f)) continue;

        *why = failure_take_message(&f);
        return false;
    }

    char *names = op_targets_text(o);
    op_report_step(o, NULL, xasprintf("data deleted: %s", names));
    free(names);
    return true;
}

static bool begin(struct op *o, const json_t *request)
{
    if (!op_begin_targets(o, request)) return false;
    if (!op_claim(o, op_target_set(o), SCOPE_DATA)) return true;

    /* A folder elsewhere may belong to a real installation. */
    targets_each(v, o) {
        if (member_has_managed_data(v->member)) continue;
        const struct member *m = v->member;
        const char *outside = made_manages(".", m->data_dir) ? m->log_dir : m->data_dir;
        char *why = xasprintf(
            "zoo%d has data in %s, but this command deletes data only inside the cluster's folder, or in a folder "
            "that pseudo-cluster has created behind a link in it; instead, stop the server, move its data away "
            "yourself, and start the server again",
            m->id, outside);
        return op_refuse(o, EXIT_REFUSED, why);
    }

    char *names = op_targets_text(o);
    op_headline(o, "deleting data: %s", names);
    free(names);
    targets_each(v, o) losses_expect_deletion(v);

    const struct start_request start = {.start = op_target_set(o), .policy = START_ACCEPT_LOSS};
    op_change_targets(o, (struct job){.start = start}, &(struct job_steps){.act = delete_data});
    return true;
}

/* --- wait for the service, and report --- */

static void on_event(struct op *o, const struct event_line *event)
{
    interruption_take_event(o->state, o, event);
}

/* Returns "zoo2 serves again after 71 ms", which the caller frees. */
static char *report_text(const struct op *o)
{
    size_t n = 0;
    targets_each(v, o) n++;
    bool has_quorum = quorum_is_possible(o->supervisor);
    const char *serves = n == 1 ? "serves again" : "serve again";

    struct bytes text = {0};
    op_put_targets(&text, o);
    bytes_printf(&text, " %s after ", has_quorum ? serves : "started");
    put_duration(&text, clock_us() - o->since_us);
    if (!has_quorum) bytes_printf(&text, "; there is no quorum");
    return bytes_text(&text);
}

static bool done(struct op *o)
{
    if (op_is_interrupted(o, o->state)) return true;
    if (!restart_await_service(o)) return false;
    o->note = report_text(o);
    return true;
}

const struct op_type lose_data_ops[] = {
    {"lose-data", begin, done, .flags = VERB_REPORT, .state_size = sizeof(struct interruption), .on_event = on_event},
    {0},
};
