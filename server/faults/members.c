/* The control message that changes the members. */
#include "control/event_fields.h"
#include "faults/messages.h"
#include "wire/proto.h"

/* {"cmd":"reconfig","members":"server.1=..,server.2=..","version":4294967296,"id":14}
 * Replaces the members of that version. The answer follows after the proposal. If it failed, the answer has "error", a
 * text for users, and "code" (wire/proto.h), by which the supervisor decides whether to retry. */
static void reconfigure(struct messages *o, struct slice line)
{
    struct slice members = control_field(line, "members");
    if (members.len > 2) members = slice_of(members.p + 1, (size_t)members.len - 2);
    struct event e = {.type = EV_RECONFIG, .frame = members, .zxid = message_number(line, "version", -1)};
    net_step(o->net, &e);
    int32_t err = core_members_error(o->core);
    const char *why = err == ZK_RECONFIG_DISABLED      ? "reconfigEnabled=true is missing in the server's zoo.cfg"
                      : err == ZK_RECONFIG_IN_PROGRESS ? "another reconfiguration is in progress"
                      : err == ZK_NEW_CONFIG_NO_QUORUM
                          ? "too few members of the new configuration are connected to the leader"
                      : err == ZK_BAD_VERSION     ? "another reconfiguration has changed the members in the meantime"
                      : err == ZK_CONNECTION_LOSS ? "it is not the leader"
                                                  : "invalid list of members";
    if (err == 0) {
        message_done(o, line);
        return;
    }
    struct json_writer *w = message_answer(o, message_id(line));
    FIELD_PUT(w, TRACE_ANSWER, error, why);
    FIELD_PUT(w, TRACE_ANSWER, code, err);
    control_end(w);
}

const struct message members_messages[] = {{"reconfig", reconfigure, false}, {0}};
