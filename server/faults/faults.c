/* Connects the control channel, the control messages and the crash points with a server. */
#include "faults/faults.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "control/event_fields.h"
#include "control/exit_code.h"
#include "faults/control.h"
#include "faults/disk/disk.h"
#include "faults/disk/power.h"
#include "faults/messages.h"
#include "store/applied.h"
#include "store/check/check.h"

struct faults {
    struct supervision of_server; /* must be the first member */
    struct control_channel *control;
    struct messages messages;
    struct applied *applied; /* for the supervisor, after this process was killed; or NULL */
};

static struct faults *faults_of(struct supervision *s)
{
    return (struct faults *)(void *)s;
}

static void begin(struct supervision *s, struct net *net, struct security *security, const struct conf *conf)
{
    struct messages *m = &faults_of(s)->messages;
    m->security = security;
    m->conf = conf;
    messages_begin(m, net);
    faults_of(s)->applied = applied_open(conf->data_log_dir);
    control_await_release(faults_of(s)->control);
    term_begin(m);
    usage_begin(m);
    s->has_copy = m->has_copy;
    m->has_copy = false; /* a restore begins again with other data */
}

static void suspend(struct supervision *s)
{
    struct faults *f = faults_of(s);
    messages_suspend(&f->messages);
    applied_close(f->applied);
    f->applied = NULL;
}

static void ready(struct supervision *s, const char *client, const char *admin, const char *metrics)
{
    struct json_writer *line = control_begin(faults_of(s)->control, TRACE_READY);
    FIELD_PUT(line, TRACE_READY, pid, getpid());
    FIELD_PUT(line, TRACE_READY, client, client);
    FIELD_PUT(line, TRACE_READY, admin, admin);
    FIELD_PUT(line, TRACE_READY, metrics, metrics);
    control_end(line);
    control_flush(faults_of(s)->control);
}

static void event(struct supervision *s, const struct trace_event *e)
{
    const struct core *core = faults_of(s)->messages.core;
    control_event(faults_of(s)->control, e, core ? core_event_writes(core, e) : SLICE_NULL);
}

static void stepped(struct supervision *s, const struct event *e, const struct update *u)
{
    struct faults *f = faults_of(s);
    if (!f->messages.core) return; /* the data are being loaded */
    usage_take_event(&f->messages, e);
    ephemerals_report_expiries(&f->messages, u);
    term_update(&f->messages);
    crash_update(&f->messages.crash, u);
    steps_update(&f->messages, e, u);
    if (f->applied) f->applied->sending = zab_zxid(core_zab(f->messages.core));
}

static void carried_out(struct supervision *s)
{
    struct faults *f = faults_of(s);
    if (f->applied) f->applied->sent = zab_zxid(core_zab(f->messages.core));
    crash_done(&f->messages.crash);
}

static void end_iteration(struct supervision *s)
{
    messages_end_iteration(&faults_of(s)->messages);
    control_flush(faults_of(s)->control);
}

static void warning(struct supervision *s, const char *text)
{
    struct json_writer *line = control_begin(faults_of(s)->control, TRACE_WARNING);
    FIELD_PUT(line, TRACE_WARNING, text, text);
    control_end(line);
}

static void exiting(struct supervision *s, int exit_code, const char *text)
{
    struct json_writer *line = control_begin(faults_of(s)->control, TRACE_EXITING);
    FIELD_PUT(line, TRACE_EXITING, exit, exit_code);
    FIELD_PUT(line, TRACE_EXITING, text, text);
    control_end(line);
    control_flush(faults_of(s)->control);
}

static void load_failed(struct supervision *s, const struct store_verdict *v)
{
    struct json_writer *line = control_begin(faults_of(s)->control, TRACE_LOAD_FAILED);
    if (v->health == STORE_DAMAGED) {
        FIELD_PUT(line, TRACE_LOAD_FAILED, part, v->part == STORE_PART_LOG ? "log" : "snapshot");
        FIELD_PUT(line, TRACE_LOAD_FAILED, file, v->file);
        FIELD_PUT(line, TRACE_LOAD_FAILED, intact, v->intact_zxid > 0 ? v->intact_zxid : 0);
        FIELD_PUT(line, TRACE_LOAD_FAILED, can_salvage, v->can_salvage);
        if (v->may_be_copy) FIELD_PUT(line, TRACE_LOAD_FAILED, may_be_copy, true);
    }
    control_end(line);
    control_flush(faults_of(s)->control);
}

static void close_all(struct supervision *s)
{
    messages_free(&faults_of(s)->messages);
    steps_free(&faults_of(s)->messages);
    control_free(faults_of(s)->control);
    applied_close(faults_of(s)->applied);
    free(faults_of(s));
}

static void take(void *arg, struct slice line)
{
    messages_take(&((struct faults *)arg)->messages, line);
}

static void supervisor_gone(void *arg)
{
    (void)arg;
    _exit(EXIT_ORPHAN);
}

struct supervision *faults_open(struct loop *l, int fd, int64_t sid)
{
    struct faults *f = xcalloc(1, sizeof *f);
    f->of_server = (struct supervision){begin,         suspend, ready,   event,       stepped,   carried_out,
                                        end_iteration, warning, exiting, load_failed, close_all, .has_copy = false};
    f->control = control_new(l, fd, sid, &(struct control_user){f, take, supervisor_gone});
    fault_install();
    power_watch();
    messages_init(&f->messages, f->control);
    control_poll(f->control);
    f->of_server.leaves_admin_port = f->messages.leaves_admin_port;
    return &f->of_server;
}
