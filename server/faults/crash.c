/* Crash points: ends the server on request of the supervisor, immediately or at a step of the next write, optionally
 * with a simulated power failure. The core is not involved: its updates show when a proposal is made and committed, and
 * this module decides which part of an update is still sent. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/event_fields.h"
#include "base/xalloc.h"
#include "faults/disk/power.h"
#include "faults/messages.h"
#include "os/clock.h"
#include "runtime/log.h"
#include "store/server_files.h"
#include "wire/membership.h"
#include "wire/proto.h"
#include "wire/txn_records.h"

void crash_lose_power(struct json_writer *line)
{
    struct power_loss loss = {0};
    power_lose((uint64_t)clock_us(), &loss);

    /* The event has the name under which users open the log. */
    bool is_log = file_name_matches(LOG_FILE "*", loss.torn);
    char *torn = is_log ? xasprintf(LOG_LINK "%s", loss.torn + strlen(LOG_FILE)) : xstrdup(loss.torn);

    FIELD_PUT(line, TRACE_DYING, power_loss, true);
    FIELD_PUT(line, TRACE_DYING, writes, (int64_t)loss.writes);
    FIELD_PUT(line, TRACE_DYING, bytes, (int64_t)loss.bytes);
    FIELD_PUT(line, TRACE_DYING, names, (int64_t)loss.names);
    FIELD_PUT(line, TRACE_DYING, torn, torn);
    FIELD_PUT(line, TRACE_DYING, kept, (int64_t)loss.kept);
    FIELD_PUT(line, TRACE_DYING, of, (int64_t)loss.of);
    free(torn);
}

/* Uses SIGKILL, which cannot be handled, so the end cannot be mistaken for a regular exit. */
__attribute__((noreturn)) static void die(struct crash *d)
{
    log_line(LOG_WARN_LINE, "crash requested at: %s%s", crash_point_name(d->step),
             d->power_loss ? ", with a power failure" : "");
    struct json_writer *line = control_begin(d->control, TRACE_DYING);
    FIELD_PUT(line, TRACE_DYING, at, crash_point_name(d->step));
    if (d->zxid != 0) FIELD_PUT(line, TRACE_DYING, zxid, d->zxid);
    if (d->power_loss) crash_lose_power(line);
    struct slice writes = d->core ? core_unfinished_writes(d->core) : SLICE_NULL;
    if (!slice_is_null(writes)) json_put_raw(line, FIELD_KEY(TRACE_DYING, unfinished), writes);
    control_end(line);
    control_drain(d->control);
    kill(getpid(), SIGKILL);
    _exit(128 + SIGKILL);
}

/* Sets a crash point. Returns NULL, or the reason why that is impossible.
 *
 * The write is the next transaction that the leader proposes for a client's create, delete, set or multi. Failed
 * requests and the begin and end of sessions do not count. For CRASH_RECONFIG it is the next reconfiguration. */
static const char *crash_arm(struct crash *d, enum crash_point step, bool power_loss)
{
    struct core_status now;
    d->step = CRASH_NONE;
    d->zxid = 0;
    d->power_loss = power_loss;
    if (step > CRASH_NOW) {
        if (!d->core) return "it has not started yet";
        core_status(d->core, &now);
        if (now.state != PEER_LEADING || now.service != SERVICE_FULL)
            return "the server is not the leader, and only a leader proposes transactions";
        if (now.standalone && step == CRASH_COMMIT)
            return "the server runs standalone, so it never sends a COMMIT; use the crash point `propose` or "
                   "`quorum-acked`";
        if (step == CRASH_RECONFIG && membership_version(zab_members_text(core_zab(d->core))) == 0)
            return "reconfiguration is disabled; use `pseudo-cluster up --reconfig`, or set reconfigEnabled=true in "
                   "zoo.cfg";
    }
    d->step = step;
    if (step == CRASH_NOW) die(d);
    return NULL;
}

/* Returns the zxid of the first write in the update, or 0. */
static int64_t write_in(const struct update *u, bool of_members)
{
    for (size_t i = 0; i < u->n_disk; i++) {
        if (u->disk[i].type != DISK_APPEND) continue;
        struct cursor c = cursor_slice(buf_slice(u->disk[i].record));
        struct txn_header h;
        /* Errors and transactions for sessions have negative types. */
        if (txn_header_get(&c, &h) && h.type > 0 && (!of_members || h.type == OP_RECONFIG)) return u->disk[i].zxid;
    }
    return 0;
}

static void send_one_commit(struct crash *d, const struct update *u)
{
    for (size_t i = 0; i < u->n_outputs; i++) {
        if (u->outputs[i].kind != LINK_LEARNER || !zab_votes(core_zab(d->core), net_learner(d->net, u->outputs[i].id)))
            continue;
        net_flush(d->net, LINK_LEARNER, u->outputs[i].id);
        return;
    }
}

void crash_update(struct crash *d, const struct update *u)
{
    struct core_status now;
    if (d->step == CRASH_NONE) return;
    core_status(d->core, &now);
    if (d->zxid == 0 && now.state == PEER_LEADING && now.service == SERVICE_FULL)
        d->zxid = write_in(u, d->step == CRASH_RECONFIG);
    if (d->zxid == 0 || now.zxid < d->zxid) return;
    /* The write is committed, and nothing of this update was sent. Waiting until the end of the loop iteration would be
     * too late, because a socket could become writable before and send a part of it. */
    if (d->step == CRASH_COMMIT) send_one_commit(d, u);
    if (d->step > CRASH_PROPOSE) die(d);
}

void crash_done(struct crash *d)
{
    if (d->step == CRASH_PROPOSE && d->zxid != 0) die(d);
}

/* {"cmd":"die","at":"propose","power_loss":false,"id":13}
 * Sets a crash point: also "quorum-acked", "commit", "reconfig", "now", "never" (control/crash_point.h). */
static void die_at(struct messages *o, struct slice line)
{
    struct slice at = control_field(line, "at");
    enum crash_point step = at.len > 2 ? crash_point_named(slice_of(at.p + 1, (size_t)at.len - 2)) : CRASH_STEPS;
    if (step == CRASH_STEPS) {
        message_refuse(o, line,
                       "unknown crash point; use `now`, `never`, or one of these steps of a write: " CRASH_AT_LIST);
        return;
    }
    const char *why = crash_arm(&o->crash, step, message_says(line, "power_loss", SLICE_OF("true")));
    if (why)
        message_refuse(o, line, why);
    else
        message_done(o, line);
}

const struct message crash_messages[] = {{"die", die_at, true}, {0}};
