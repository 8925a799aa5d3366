/* The loop of a server. At the end of each iteration, it carries out the core's updates, first on disk. It also reports
 * the results of the disk to the core. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "control/exit_code.h"
#include "os/clock.h"
#include "os/mark.h"
#include "runtime/log.h"
#include "runtime/server_private.h"
#include "store/check/check.h"
#include "store/quarantine.h"

void iteration_report(struct zkserver *s, const struct trace_event *f)
{
    if (f->kind == TRACE_CLIENT_REFUSED) {
        refusal_report(s, f);
        return;
    }
    if (s->supervision) s->supervision->event(s->supervision, f);
    metrics_event(&s->clock, core_metrics(s->core), f);
    if (trace_level(f->kind) == 'd') return;
    bytes_clear(&s->text);
    trace_text(&s->text, f);
    log_line(trace_level(f->kind) == 'w' ? LOG_WARN_LINE : LOG_INFO_LINE, "%.*s", SLICE_ARG(bytes_slice(&s->text)));
    /* Test suites wait for this line of ReadOnlyZooKeeperServer.java. */
    if (f->kind == TRACE_READ_ONLY && log_is_awaited()) log_line(LOG_INFO_LINE, "Read-only server started");
    if (f->kind == TRACE_SERVING) s->admin_state.leading_us = f->as.TRACE_SERVING.state == PEER_LEADING ? f->at_us : 0;
    if (f->kind == TRACE_NOT_SERVING) s->admin_state.leading_us = 0;
}

/* Updates the metrics for data that is about to be written. */
static void count_disk(struct zkserver *s, const struct update *u)
{
    int64_t appends = 0;
    for (size_t i = 0; i < u->n_disk; i++) appends += u->disk[i].type == DISK_APPEND;
    core_metrics(s->core)->logged += appends;
    if (appends > 0 && s->flushing == 0) {
        s->flushing = u->disk[u->n_disk - 1].ticket;
        s->flushing_us = clock_us();
    }
    for (size_t i = 0; i < u->n_snap; i++)
        if (u->snap[i].type == SNAPOP_BEGIN) s->snapping_us = clock_us();
}

static void count_snapshot(struct zkserver *s, int64_t zxid)
{
    summary_add(&core_metrics(s->core)->snapshottime, clock_us() - s->snapping_us);
    s->admin_state.snapshot_zxid = zxid;
    s->admin_state.snapshot_s = time(NULL);
}

/* Reports transactions on disk to the core, which applies them. One fsync can complete thousands, so they are reported
 * in small portions, and the loop can handle other events in between. */
static void report_persisted(struct zkserver *s)
{
    enum { PORTION = 4 };
    while (s->told_persisted < s->persisted && net_has_time(s->net, POSTPONED_PERSISTED)) {
        uint64_t left = s->persisted - s->told_persisted;
        s->told_persisted += left < PORTION ? left : PORTION;
        struct event step = {.type = EV_PERSISTED, .ticket = s->told_persisted};
        net_step(s->net, &step);
    }
}

/* Notes that the disk operations up to this ticket are durable. */
static void note_persisted(struct zkserver *s, uint64_t ticket)
{
    if (ticket <= s->persisted) return;
    s->persisted = ticket;
    if (s->flushing == 0 || ticket < s->flushing) return;
    summary_add(&core_metrics(s->core)->sync_processor_queue_and_flush_time_ms, clock_us() - s->flushing_us);
    s->flushing = 0;
}

/* The supervisor's copy stands for the server's own copy until the server serves, and so receives further writes. */
static void rely_on_copy(struct zkserver *s)
{
    s->supervision->has_copy = !zab_serving(core_zab(s->core));
    quarantine_set_copied(s->store, s->supervision->has_copy);
}

void iteration_end(struct zkserver *s)
{
    report_persisted(s);
    net_go_on(s->net);
    for (struct update *u; !s->stopping && (u = net_take_update(s->net)); net_go_on(s->net)) {
        if (u->n_disk > 0 || u->n_snap > 0) count_disk(s, u);
        /* The files must be written before the log. Otherwise a reconfiguration in the log would have no effect after a
         * restart. */
        if (u->n_members > 0) members_carry_out(s, u);
        if (s->supervision && s->supervision->has_copy) rely_on_copy(s);
        bool now = u->n_disk > 0 && store_is_ready(s->store, u->disk, u->n_disk);
        if (u->n_disk > 0 && !now) store_submit(s->store, u->disk, u->n_disk);
        if (u->n_snap > 0) store_snapshot(s->store, u->snap, u->n_snap);
        net_carry_out(s->net, u);
        if (now) note_persisted(s, store_write_now(s->store, u->disk, u->n_disk));
        for (size_t i = 0; i < u->n_events; i++) iteration_report(s, &u->events[i]);
        if (s->supervision) s->supervision->carried_out(s->supervision);
        int exit_code = u->exit_code;
        update_clear(u);
        if (exit_code != 0) server_fail(s, exit_code, "exiting because of the fatal error above");
        if (now && !s->stopping) report_persisted(s);
    }
    if (s->conf->core.observer_masters) members_host_observers(s);
    if (s->supervision) s->supervision->end_iteration(s->supervision);
}

void iteration_repeat(struct zkserver *s)
{
    loop_load_reset(s->loop); /* loading the data is not part of a loop iteration */
    while (!s->stopping) {
        loop_iterate(s->loop, true);
        iteration_end(s);
        if (s->admin_state.restore_waits && !s->stopping) restore_install(s);
        loop_iteration_end(s->loop);
    }
}

/* --- results of the disk threads --- */

static void disk_failed(struct zkserver *s, const char *error)
{
    server_fail(s, EXIT_DISK, "%s", error);

    struct store_verdict verdict = {0};
    if (s->supervision && store_explain_failure(s->store, &verdict))
        s->supervision->load_failed(s->supervision, &verdict);
    store_verdict_clear(&verdict);
    _exit(EXIT_DISK); /* nothing more may be acknowledged, and no data can be saved */
}

static void on_disk_event(void *arg)
{
    struct zkserver *s = arg;
    char drain[256];
    while (read(s->wake_pipe[0], drain, sizeof drain) == sizeof drain) continue;
    for (struct store_event e; store_poll(s->store, &e);) {
        struct event step = {.ticket = e.ticket, .zxid = e.zxid};
        switch (e.type) {
        case STORE_PERSISTED:
            mark_step(MARK_TOLD, 0);
            note_persisted(s, e.ticket);
            report_persisted(s);
            continue;
        case STORE_SNAPSHOT_MORE: step.type = EV_SNAPSHOT_MORE; break;
        case STORE_SNAPSHOT_DONE:
            step.type = EV_SNAPSHOT_DONE;
            count_snapshot(s, e.zxid);
            break;
        case STORE_PURGED:
            if (e.snapshots > 0)
                log_line(LOG_INFO_LINE, "autopurge deleted %zu old snapshot%s", e.snapshots,
                         e.snapshots == 1 ? "" : "s");
            if (e.zxid > 0)
                log_line(LOG_INFO_LINE, "autopurge deleted the transactions up to zxid 0x%" PRIx64 " from the log",
                         (uint64_t)e.zxid);
            continue;
        case STORE_REMARK:
            log_line(LOG_WARN_LINE, "%s", e.error);
            if (s->supervision) s->supervision->warning(s->supervision, e.error);
            continue;
        case STORE_SLOW_SYNC:
            /* Alerts search for this text, so it is that of Apache ZooKeeper, including its mistakes. */
            log_line(LOG_WARN_LINE,
                     "fsync-ing the write ahead log in SyncThread:%" PRId64 " took %" PRId64 "ms which will adversely "
                     "effect operation latency.File size is %" PRId64 " bytes. See the ZooKeeper troubleshooting guide",
                     s->conf->core.standalone ? 0 : s->conf->myid, e.took_ms, e.file_bytes);
            s->admin_state.slow_syncs += e.syncs;
            continue;
        case STORE_FAILED: disk_failed(s, e.error); break;
        }

        /* The event may overtake results of the log, as it does if the log thread is slow. */
        net_step(s->net, &step);
    }
}

/* Called on the disk threads. If the pipe is full, the loop wakes in any case. */
static void wake_from_disk_thread(void *arg)
{
    struct zkserver *s = arg;
    if (write(s->wake_pipe[1], "", 1) < 0) return;
}

int iteration_open(struct zkserver *s)
{
    if (pipe(s->wake_pipe) != 0)
        return server_fail(s, EXIT_UNEXPECTED, "cannot create a pipe: %s; increase the limit of open files",
                           strerror(errno));
    for (int i = 0; i < 2; i++) {
        fcntl(s->wake_pipe[i], F_SETFL, O_NONBLOCK);
        fcntl(s->wake_pipe[i], F_SETFD, FD_CLOEXEC);
    }
    s->woken = waiter_read(s->loop, s->wake_pipe[0], on_disk_event, s);
    waiter_on(s->woken);
    store_start(s->store, wake_from_disk_thread, s);
    return 0;
}

void iteration_close(struct zkserver *s)
{
    waiter_free(s->woken);
    s->woken = NULL;
    for (int i = 0; i < 2; i++) {
        if (s->wake_pipe[i] >= 0) close(s->wake_pipe[i]);
        s->wake_pipe[i] = -1;
    }
}
