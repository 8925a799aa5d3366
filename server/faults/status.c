/* The control message that asks for the status. */
#include "control/event_fields.h"
#include "control/status_numbers.h"
#include "faults/messages.h"

/* {"cmd":"status","id":5}
 * Sends "status" {...}; ignored until the server has started. */
static void send_status(struct messages *o, struct slice line)
{
    struct core_status st;
    struct slice id = control_field(line, "id");
    if (!o->core) return;
    core_status(o->core, &st);
    st.connections = (int64_t)net_client_count(o->net);
    struct json_writer *w = control_begin(o->control, TRACE_STATUS);
    FIELD_PUT(w, TRACE_STATUS, state, peer_state_name(st.state));
    FIELD_PUT(w, TRACE_STATUS, serving, st.service == SERVICE_FULL);
    FIELD_PUT(w, TRACE_STATUS, read_only, st.service == SERVICE_READ_ONLY);
    FIELD_PUT(w, TRACE_STATUS, epoch, st.epoch);
    FIELD_PUT(w, TRACE_STATUS, zxid, st.zxid);
    FIELD_PUT(w, TRACE_STATUS, leader, st.leader);
#define PUT(name, member, help) json_put_int(w, #name, st.member);
    STATUS_NUMBERS(PUT)
    core_put_last_writes(o->core, w, FIELD_KEY(TRACE_STATUS, writes));
    if (id.len > 0) json_put_raw(w, FIELD_KEY(TRACE_STATUS, id), id);
    control_end(w);
}

const struct message status_messages[] = {{"status", send_status, true}, {0}};
