/* The control messages that influence which server is the leader. */
#include "faults/messages.h"

/* {"cmd":"stepdown","id":10}
 * Makes the leader step down; with "to":2 as soon as server 2 has its whole history. */
static void step_down(struct messages *o, struct slice line)
{
    struct core_status now;
    core_status(o->core, &now);
    if (now.state != PEER_LEADING || now.service != SERVICE_FULL || now.standalone) {
        message_refuse(o, line,
                       now.standalone ? "the server runs standalone, so no other server can become the leader"
                                      : "it is not the leader");
        return;
    }
    struct event e = {.type = EV_STEP_DOWN, .id = message_number(line, "to", -1)};
    net_step(o->net, &e);
    message_done(o, line);
}

/* {"cmd":"prefer","sid":2,"id":15}
 * In the next election, server 2 wins against others with the same history. */
static void prefer(struct messages *o, struct slice line)
{
    struct event e = {.type = EV_PREFER, .id = message_number(line, "sid", 0)};
    net_step(o->net, &e);
    message_done(o, line);
}

/* {"cmd":"hold","on":true,"id":1}
 * Makes a starting server wait before its first vote, until the same message arrives with "on":false. */
static void hold(struct messages *o, struct slice line)
{
    control_hold(o->control, message_says(line, "on", SLICE_OF("true")));
    message_done(o, line);
}

const struct message stepdown_messages[] = {
    {"stepdown", step_down, false}, {"prefer", prefer, false}, {"hold", hold, true}, {0}};
