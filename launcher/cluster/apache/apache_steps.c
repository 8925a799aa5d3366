/* Writes the waiting fault to the file that Apache ZooKeeper has mapped, and polls the file for the report. */
#include "launcher/cluster/apache/apache_steps.h"

#include <fcntl.h>
#include <stddef.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/apache/apache_process.h"
#include "launcher/cluster/apache/wallclock.h"
#include "launcher/cluster/faults/common/at_step.h"
#include "launcher/cluster/members/adapter.h"
#include "launcher/protocol/fields.h"

/* The process has stopped itself at the step, so this interval does not change where the fault strikes. */
enum { POLL_US = 10 * 1000 };

struct apache_steps {
    struct bufferevent *channel;
    int fd;           /* the mapped file, or -1 */
    int64_t serial;   /* of the last request */
    int64_t reported; /* the serial of the last request whose step was reported */
    struct event *poll;
};

static void report(struct apache_steps *s, const struct wallclock_reached *r)
{
    json_t *event = EVENT_OBJECT(TRACE_STEP, (at, recovery_step_name(r->trap.step)),
                                 (fault, step_fault_name(r->trap.fault)), (as, recovery_side_name(r->seen.side)),
                                 (mode, r->seen.has_mode ? sync_mode_name(r->seen.mode) : NULL));
    if (r->seen.side == SIDE_LEADER) FIELD_SET(event, TRACE_STEP, peer, r->seen.learner);
    if (r->trap.fault == STRIKE_POWER_LOSS) {
        FIELD_SET(event, TRACE_STEP, power_loss, true);
        FIELD_SET(event, TRACE_STEP, bytes, r->lost_bytes);
    }
    adapter_event(s->channel, event);
}

static bool read_report(const struct apache_steps *s, struct wallclock_reached *r)
{
    return pread(s->fd, r, sizeof *r, offsetof(struct wallclock, reached)) == (ssize_t)sizeof *r;
}

static void on_poll(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct apache_steps *s = arg;
    struct wallclock_reached r;
    /* The second reading is complete, because the process writes the serial last. */
    if (!read_report(s, &r) || r.serial == s->reported || !read_report(s, &r)) return;
    s->reported = r.serial;
    if (r.trap.step < STEP_COUNT && r.trap.fault < STRIKE_COUNT && r.seen.side < SIDE_COUNT && r.seen.mode <= SYNC_SNAP)
        report(s, &r);
}

struct apache_steps *apache_steps_new(struct event_base *base, struct bufferevent *channel, int id)
{
    struct apache_steps *s = xcalloc(1, sizeof *s);
    char *path = apache_clock_path(id);
    *s = (struct apache_steps){.channel = channel, .fd = open(path, O_RDWR | O_CLOEXEC)};
    s->poll = event_new(base, -1, EV_PERSIST, on_poll, s);
    free(path);
    return s;
}

void apache_steps_free(struct apache_steps *s)
{
    if (s->fd >= 0) close(s->fd);
    event_free(s->poll);
    free(s);
}

bool apache_steps_set(struct apache_steps *s, const json_t *message)
{
    const struct step_trap trap = at_step_of(message);
    s->serial++;
    /* Polling continues after the fault was removed, because the process may just have reached the step. */
    event_add(s->poll, &(struct timeval){.tv_usec = trap.step != STEP_NONE ? POLL_US : 20 * POLL_US});
    return pwrite(s->fd, &trap, sizeof trap, offsetof(struct wallclock, step.trap)) == (ssize_t)sizeof trap &&
           pwrite(s->fd, &s->serial, sizeof s->serial, offsetof(struct wallclock, step.serial)) ==
               (ssize_t)sizeof s->serial;
}

const char *apache_steps_problem(const struct member *m, const char *path)
{
    struct conf conf;
    bool encrypted = start_place_read(&m->place, &conf, path, NULL) == 0 && conf.ssl_quorum;
    conf_free(&conf);
    if (encrypted)
        return "with sslQuorum=true the server's packets are encrypted, so the steps of a recovery cannot be detected";
    return apache_clock_there(m->id)
               ? NULL
               : "the steps of a recovery cannot be detected: the library wallclock.so is not in the folder of "
                 "pseudo-cluster, or does not work with this Java; build the library (run make on Linux), then restart "
                 "the server";
}
