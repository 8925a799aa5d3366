/* Describes a counterexample with the processes of its sessions and with the event log. */
#include "launcher/testing/past/counterexample.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/members/client_processes.h"
#include "launcher/cluster/members/sessions.h"
#include "launcher/history/incidents/incidents.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "launcher/testing/past/expirations.h"
#include "launcher/znodes/znode_text.h"
#include "os/clock.h"
#include "wire/proto.h"

/* --- the transaction --- */

static void put_operation(struct bytes *b, const struct txn_part *op)
{
    bytes_printf(b, "%s", txn_type_creates(op->type) ? "create" : opcode_name(op->type));
    if (op->path.len > 0) bytes_u8(b, ' ');
    stored_text_put(b, op->path);
}

static void put_multi(struct bytes *b, struct vector ops)
{
    enum { SHOWN = 3 };
    struct txn_part op;
    struct cursor at = vector_elements(ops);
    bytes_printf(b, "multi with ");
    for (int32_t i = 0; i < ops.count && i < SHOWN && txn_part_next(&at, &op); i++) {
        if (i > 0) bytes_printf(b, ", ");
        put_operation(b, &op);
    }
    if (ops.count > SHOWN) bytes_printf(b, " and %" PRId32 " more", ops.count - SHOWN);
}

void counterexample_take(struct counterexample *v, const struct replayed *txn, const struct txn_part *op)
{
    struct bytes b = {0};
    bool is_multi = txn->header.type == OP_MULTI;
    if (is_multi && !op) {
        put_multi(&b, txn->body.ops);
    } else {
        put_operation(&b, op ? op : &txn->body);
        if (is_multi) bytes_printf(&b, " in a multi");
    }

    free(v->operation);
    v->operation = bytes_text(&b);
    v->zxid = txn->header.zxid;
    v->time_ms = txn->header.time;
    v->session = txn->header.session;
}

void counterexample_free(struct counterexample *v)
{
    free(v->operation);
    free(v->owner_znode);
    *v = (struct counterexample){0};
}

/* --- its circumstances --- */

struct process {
    int64_t pid; /* 0: unknown */
    char *name;
    const char *service; /* borrowed from the status, or NULL */
};

struct circumstances {
    struct process writer, owner;
    bool has_expired;      /* the transaction closes a session that has expired */
    bool is_clock_shifted; /* `clock` may have changed the time of transactions */
    bool are_faults_known; /* the event log is complete, and its times can be compared with the leader's */
    char *fault;           /* the last one before the transaction, or NULL */
    int64_t fault_ago_us;
};

static struct process process_of(const struct request_counts *counts, const struct map *services, int64_t session)
{
    const char *service = map_get(services, (uint64_t)session);
    usage_each(item, &counts->processes)
        if (item->session == session)
            return (struct process){item->number, xstrdup((const char *)item->text.p), service};
    return (struct process){0};
}

/* Finds the last fault since `up` or `reset` that began before the end of the transaction's millisecond. */
static void find_fault(struct circumstances *c, const struct events_log *log, int64_t time_ms)
{
    struct incidents in;
    incidents_find(&in, log);
    const struct incident *last = NULL;
    for (const struct incident *i = in.all; i && i < in.all + in.n; i++) {
        if (i->run != &log->runs[log->n_runs - 1]) continue;
        if (events_wall_us(i->run, i->at_us) >= (time_ms + 1) * US_PER_MS) break;
        if (strcmp(i->kind, "reset") == 0) last = NULL;
        if (incident_is_fault(i)) last = i;
    }

    if (last) {
        int64_t ago_us = time_ms * US_PER_MS - events_wall_us(last->run, last->at_us);
        c->fault = xstrdup(last->what);
        c->fault_ago_us = ago_us > 0 ? ago_us : 0;
    }
    incidents_free(&in);
}

static void take_events(struct circumstances *c, const struct counterexample *v, const struct events_log *log)
{
    for (const struct event_line *event = log->events; event < log->events + log->n_events; event++) {
        if (event->run + 1 != log->n_runs) continue;
        const char *verb = FIELD(event, any_event, verb);
        if (strcmp(verb, "reset") == 0) c->is_clock_shifted = false;
        if (strcmp(verb, "clock") == 0) c->is_clock_shifted = true;
        c->has_expired |= event->kind == TRACE_SESSION_EXPIRED && FIELD(event, any_event, session) == v->session;
    }
    c->has_expired &= v->kind == COUNTEREXAMPLE_CHANGE && strcmp(v->operation, opcode_name(OP_CLOSE_SESSION)) == 0;

    char *gap = events_gap(log);
    c->are_faults_known = !gap && (!c->is_clock_shifted || v->kind == COUNTEREXAMPLE_EXPIRY);
    free(gap);
    if (c->are_faults_known) find_fault(c, log, v->time_ms);
}

static struct circumstances circumstances_of(const struct counterexample *v, const struct past *past)
{
    struct circumstances c = {0};
    if (v->kind == COUNTEREXAMPLE_AT_MARK) return c;

    struct request_counts counts;
    request_counts_read_clients(&counts, past->status->dir);
    struct map services = {0};
    service_sessions_find(&services, &(struct sessions){.services = past->status->services}, &counts);
    c.writer = process_of(&counts, &services, v->session);
    c.owner = process_of(&counts, &services, v->owner);
    map_free(&services);
    request_counts_free(&counts);

    struct events_log log;
    char *why = NULL;
    if (expiries_read(&log, past->ensemble, &why) && log.n_events > 0) take_events(&c, v, &log);
    events_log_free(&log);
    free(why);
    return c;
}

/* --- the story --- */

static void put_session(struct bytes *b, int64_t session, const struct process *process)
{
    bytes_printf(b, "session 0x%" PRIx64, (uint64_t)session);
    if (process->pid)
        bytes_printf(b, " of process %" PRId64 " (%s)", process->pid, process->name);
    else
        bytes_printf(b, " of an unknown process");
    if (process->service) bytes_printf(b, " of service %s", process->service);
}

static void put_transaction(struct bytes *b, const struct counterexample *v, const struct circumstances *c)
{
    if (v->zxid) bytes_printf(b, "zxid 0x%" PRIx64 ", ", (uint64_t)v->zxid);
    time_put(b, v->time_ms);
    if (v->kind == COUNTEREXAMPLE_EXPIRY || c->has_expired) {
        bytes_printf(b, ": ");
        put_session(b, v->session, &c->writer);
        bytes_printf(b, " expired%s%s", c->has_expired ? "" : " ", c->has_expired ? "" : v->operation);
    } else if (v->session) {
        bytes_printf(b, ": %s by ", v->operation);
        put_session(b, v->session, &c->writer);
    } else {
        bytes_printf(b, ": %s by the leader", v->operation);
    }
}

static void put_owner(struct bytes *b, const struct counterexample *v, const struct circumstances *c)
{
    if (!v->owner) {
        bytes_printf(b, ". No session owned the lock");
        return;
    }
    bytes_printf(b, ". The owner of the lock was ");
    put_session(b, v->owner, &c->owner);
    bytes_printf(b, ", with ");
    stored_text_put(b, slice_str(v->owner_znode));
}

/* Returns for how long the condition was false after the transaction, or has been until now. */
static int64_t false_ms(const struct counterexample *v)
{
    int64_t until_ms = v->until_zxid ? v->until_ms : clock_read_us(CLOCK_REALTIME) / US_PER_MS;
    return until_ms > v->time_ms ? until_ms - v->time_ms : 0;
}

static void put_length(struct bytes *b, const struct counterexample *v, const struct circumstances *c)
{
    if (v->kind == COUNTEREXAMPLE_CHANGE) {
        bytes_printf(b, ". It %s false for ", v->until_zxid ? "was" : "has been");
        if (c->is_clock_shifted)
            bytes_printf(b, "a time that is unknown because of `clock`");
        else if (false_ms(v) > 0)
            put_duration(b, false_ms(v) * US_PER_MS);
        else
            bytes_printf(b, "less than 1 ms");
    }
    if (v->until_zxid)
        bytes_printf(b, ", until zxid 0x%" PRIx64, (uint64_t)v->until_zxid);
    else if (v->kind == COUNTEREXAMPLE_AT_MARK)
        bytes_printf(b, ", and has not been true since");
    if (v->times > 1) bytes_printf(b, ". It was false %" PRId64 " times in total", v->times);
}

static void put_fault(struct bytes *b, const struct circumstances *c)
{
    if (!c->are_faults_known) {
        bytes_printf(b, ". The fault before it is unknown; see `timeline`");
    } else if (!c->fault) {
        bytes_printf(b, ". No fault preceded it");
    } else if (c->fault_ago_us < US_PER_MS) {
        bytes_printf(b, ". The last fault began in the same millisecond: %s", c->fault);
    } else {
        bytes_printf(b, ". The last fault began ");
        put_duration(b, c->fault_ago_us);
        bytes_printf(b, " earlier: %s", c->fault);
    }
}

static char *story_text(const struct counterexample *v, const struct circumstances *c, const char *mark)
{
    static const char *const beginnings[] = {[COUNTEREXAMPLE_CHANGE] = "The condition became false at ",
                                             [COUNTEREXAMPLE_WRITE] = "The first such write was at ",
                                             [COUNTEREXAMPLE_EXPIRY] = "The first expiry was at "};
    struct bytes b = {0};
    if (v->kind == COUNTEREXAMPLE_AT_MARK) {
        bytes_printf(&b, "The condition was false at %s", mark ? "the mark" : "the last `up` or `reset`");
        put_length(&b, v, c);
        if (!mark) bytes_printf(&b, ". To begin later, set a mark with `sessions --mark NAME`, and add since:NAME");
        return bytes_text(&b);
    }

    bytes_printf(&b, "%s", beginnings[v->kind]);
    put_transaction(&b, v, c);
    if (v->kind == COUNTEREXAMPLE_CHANGE) put_length(&b, v, c);
    if (v->kind == COUNTEREXAMPLE_WRITE) put_owner(&b, v, c);
    put_fault(&b, c);
    return bytes_text(&b);
}

/* The field `violation` in the output of `assert --json`. */
struct violation_object {
    struct hex zxid;
    int64_t time;
    struct hex session;
    int64_t pid;
    const char *process, *operation, *fault;
    int64_t false_ms;
    struct hex until, owner;
    const char *owner_znode;
};

static json_t *violation_json(const struct counterexample *v, const struct circumstances *c)
{
    bool has_length = v->kind == COUNTEREXAMPLE_CHANGE && !c->is_clock_shifted;
    bool has_time = v->kind != COUNTEREXAMPLE_AT_MARK;
    const char *operation = v->kind == COUNTEREXAMPLE_EXPIRY ? opcode_name(OP_CLOSE_SESSION) : v->operation;
    return OBJECT(violation_object, (zxid, NULL_UNLESS(v->zxid, v->zxid)), (time, NULL_UNLESS(has_time, v->time_ms)),
                  (session, NULL_UNLESS(v->session, v->session)), (pid, NULL_UNLESS(c->writer.pid, c->writer.pid)),
                  (process, NULL_UNLESS(c->writer.pid, c->writer.name)), (operation, NULL_UNLESS(operation, operation)),
                  (fault, NULL_UNLESS(c->fault, c->fault)), (false_ms, NULL_UNLESS(has_length, false_ms(v))),
                  (until, NULL_UNLESS(v->until_zxid, v->until_zxid)), (owner, NULL_UNLESS(v->owner, v->owner)),
                  (owner_znode, NULL_UNLESS(v->owner, v->owner_znode)));
}

char *counterexample_story(const struct counterexample *v, const struct past *past, json_t **json)
{
    struct circumstances c = circumstances_of(v, past);
    char *story = story_text(v, &c, past->mark);
    *json = violation_json(v, &c);
    free(c.writer.name);
    free(c.owner.name);
    free(c.fault);
    return story;
}
