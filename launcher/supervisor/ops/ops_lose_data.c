/* `lose-data`: kills servers, deletes their data, starts them empty, and waits until they serve. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/clean/clean.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/write/write.h"
#include "launcher/supervisor/ops/interruption.h"
#include "launcher/supervisor/ops/ops_restart.h"
#include "launcher/supervisor/process/losses.h"
#include "launcher/supervisor/process/start_order.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"
#include "os/clock.h"

enum loss_phase {
    KILLING,   /* a target may still write to its files */
    REJOINING, /* the data are deleted, and the targets have been started */
};

struct data_loss {
    enum loss_phase phase;
    struct interruption at_step;
};

static bool begin(struct op *o, const json_t *request)
{
    if (!op_begin_targets(o, request)) return false;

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
    op_headline(o, "data deleted: %s", names);
    free(names);
    targets_each(v, o) losses_expect_deletion(v);
    op_signal_targets(o, SUPERVISE_KILL);
    return true;
}

static void on_event(struct op *o, const struct event_line *event)
{
    struct data_loss *loss = o->state;
    interruption_take_event(&loss->at_step, o, event);
}

/* Deletes the data of the targets, which are down, and starts them. Returns false with o->error. */
static bool start_empty(struct op *o)
{
    targets_each(v, o) {
        losses_before_deletion(v);
        struct failure f = failure_new();
        bool is_deleted = member_drop_data(o->supervisor->cluster, v->member, &f);
        losses_after_deletion(v);
        if (is_deleted && write_folders(v->member, &f)) continue;

        o->error = failure_take_message(&f);
        return false;
    }
    start_order_run(o->supervisor, op_target_set(o), START_ACCEPT_LOSS);
    return true;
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
    struct data_loss *loss = o->state;
    if (loss->phase == KILLING) {
        targets_each(v, o) {
            if (supervise_alive(v->state)) return false;
        }
        if (!start_empty(o)) {
            o->exit_code = EXIT_FAILED;
            return true;
        }
        loss->phase = REJOINING;
    }

    if (op_is_interrupted(o, &loss->at_step)) return true;
    if (!restart_await_service(o)) return false;
    o->note = report_text(o);
    return true;
}

const struct op_type lose_data_ops[] = {
    {"lose-data", begin, done, .flags = VERB_REPORT, .state_size = sizeof(struct data_loss), .on_event = on_event},
    {0},
};
