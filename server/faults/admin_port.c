/* The control message about the port of the admin pages. */
#include "faults/messages.h"

/* {"cmd":"leave_admin_port","id":1}
 * Another member gets the default port. The supervisor sends the message before the start. */
static void leave_admin_port(struct messages *o, struct slice line)
{
    o->leaves_admin_port = true;
    message_done(o, line);
}

const struct message admin_port_messages[] = {{"leave_admin_port", leave_admin_port, true}, {0}};
