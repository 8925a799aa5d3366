/* The control messages for the record of client requests, and for a fault at one of them. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/event_fields.h"
#include "faults/messages.h"
#include "faults/network.h"
#include "faults/request/requests.h"

/* Reads the field "fault". Returns false if it names none. */
static bool find_fault(struct slice line, enum point_fault *fault)
{
    struct slice quoted = control_field(line, "fault");
    *fault = quoted.len < 2 ? POINT_FAULT_COUNT : point_fault_named(slice_of(quoted.p + 1, (size_t)quoted.len - 2));
    return *fault != POINT_FAULT_COUNT;
}

#define FAULT_WRONG "unknown fault; `pseudo-cluster help explore` lists the faults"

/* {"cmd":"requests","file":"72756e2f72","fault":"reply lost","name":"736574202f61","nth":1,"id":17}
 * Records what clients send and receive, in this file from now on; "" ends the record, and "most" limits its bytes.
 * Injects the fault once, at the nth request or event with this name; without "fault", the present one stays. Several
 * names are separated by line feeds, and need a fault with POINT_COMBINES. file, name and "aliases"
 * (control/request_trace.h) are hexadecimal. For "settle_us" and "outage_us", see struct session_fault.
 *
 * With "turns_us", the sessions send one after the other: the next one continues when the present one has been silent
 * for this time. The fault "late" lets the request wait until all others are silent, or, with "until" and "until_nth",
 * until this request of another session was answered (turns.c). */
static void record_requests(struct messages *o, struct slice line)
{
    struct request_target t = {.nth = message_number(line, "nth", 1),
                               .settle_us = message_number(line, "settle_us", 0),
                               .outage_us = message_number(line, "outage_us", 0)};
    struct turns order = {.silent_us = message_number(line, "turns_us", 0),
                          .second_first = message_number(line, "second_first", 0) != 0,
                          .until_nth = message_number(line, "until_nth", 1)};
    struct bytes file = {0}, name = {0}, until = {0}, aliases = {0};
    bool aims = control_field(line, "fault").len > 0, known = !aims || find_fault(line, &t.fault);
    message_hex(line, "file", &file);
    message_hex(line, "name", &name);
    message_hex(line, "until", &until);
    message_hex(line, "aliases", &aliases);
    t.names = bytes_slice(&name);
    t.aliases = order.aliases = bytes_slice(&aliases);
    if (t.fault == POINT_LATE) {
        t.fault = POINT_NONE;
        order.held = t.names;
        order.held_nth = t.nth;
        order.until = bytes_slice(&until);
    }
    if (aims && known) requests_aim(o->net, &t);
    if (aims && known) requests_order(o->net, &order);
    if (!known)
        message_refuse(o, line, FAULT_WRONG);
    else if (!requests_record(o->net, bytes_text(&file), message_number(line, "most", INT64_MAX)))
        message_refuse(o, line, strerror(errno));
    else
        message_done(o, line);
    bytes_free(&file);
    bytes_free(&name);
    bytes_free(&until);
    bytes_free(&aliases);
}

/* Sends the second answer to "lose". It is sent at once, so that the supervisor has it before the client reacts. */
static void report_hit(void *arg, struct slice name, int64_t session)
{
    struct messages *o = arg;
    char id[24];
    snprintf(id, sizeof id, "%" PRId64, o->losing.id);
    struct json_writer *w = message_answer(o, slice_str(id));
    json_put_slice(w, FIELD_KEY(TRACE_ANSWER, lost), name);
    FIELD_PUT(w, TRACE_ANSWER, fault, fault_name(o->losing.fault));
    FIELD_PUT(w, TRACE_ANSWER, op, o->losing.op);
    FIELD_PUT(w, TRACE_ANSWER, session, session);
    control_end(w);
    control_flush(o->control);
}

/* {"cmd":"lose","fault":"reply lost","path":"2f61","session":"0x1000..","op":4,"id":18}
 * Injects the fault once, at the next request or event with this path and session, both of which are optional. Answers
 * at once, and again with {"lost":"set /a"}, "fault", "op" and "session" when it has happened. fault "" cancels it.
 * path is hexadecimal, and so is "kinds", which has the permitted kinds of request as lines. For "opened_after_us",
 * "needs_success" and "stalls", see struct request_target. */
static void lose(struct messages *o, struct slice line)
{
    struct request_target t = {.nth = 1,
                               .opened_after_us = message_number(line, "opened_after_us", 0),
                               .needs_success = message_number(line, "needs_success", 0) != 0,
                               .stalls = message_number(line, "stalls", 0) != 0,
                               .hit = report_hit,
                               .arg = o};
    struct bytes path = {0}, session = {0}, kinds = {0};
    if (!find_fault(line, &t.fault)) {
        message_refuse(o, line, FAULT_WRONG);
        return;
    }
    if (t.fault == POINT_NONE) {
        requests_cancel(o->net);
        message_done(o, line);
        return;
    }
    message_hex(line, "path", &path);
    message_hex(line, "session", &session);
    message_hex(line, "kinds", &kinds);
    t.path = bytes_slice(&path);
    t.names = bytes_slice(&kinds);
    t.by_kind = t.names.len > 0;
    t.session = (int64_t)strtoull(bytes_text(&session), NULL, 16);
    o->losing.id = message_number(line, "id", 0);
    o->losing.op = message_number(line, "op", 0);
    o->losing.fault = t.fault;
    requests_aim(o->net, &t);
    message_done(o, line);
    bytes_free(&path);
    bytes_free(&session);
    bytes_free(&kinds);
}

/* {"cmd":"client","session":72057594037927936,"of_test":1,"id":19}
 * Names the owner of a session; see session_fault_name(). */
static void name_session(struct messages *o, struct slice line)
{
    requests_name_session(o->net, message_number(line, "session", 0), message_number(line, "of_test", 0) != 0);
    message_done(o, line);
}

const struct message at_request_messages[] = {
    {"requests", record_requests, false}, {"client", name_session, false}, {"lose", lose, false}, {0}};
