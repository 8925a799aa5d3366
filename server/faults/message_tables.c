/* The table of all control messages. NAME.c, in or below this folder, defines NAME_messages.
 * tests/repo/check_tables.py fails if an entry is missing. */
#include "faults/messages.h"

extern const struct message admin_port_messages[];
extern const struct message at_request_messages[];
extern const struct message certificate_messages[];
extern const struct message clients_messages[];
extern const struct message clock_messages[];
extern const struct message committed_messages[];
extern const struct message crash_messages[];
extern const struct message disk_mode_messages[];
extern const struct message ephemerals_messages[];
extern const struct message expire_messages[];
extern const struct message follow_messages[];
extern const struct message links_messages[];
extern const struct message members_messages[];
extern const struct message snapshot_messages[];
extern const struct message status_messages[];
extern const struct message stepdown_messages[];
extern const struct message steps_messages[];
extern const struct message term_messages[];
extern const struct message usage_messages[];

const struct message *const message_tables[] = {
    admin_port_messages, at_request_messages, certificate_messages, clients_messages,    clock_messages,
    committed_messages,  crash_messages,      disk_mode_messages,   ephemerals_messages, expire_messages,
    follow_messages,     links_messages,      members_messages,     snapshot_messages,   status_messages,
    stepdown_messages,   steps_messages,      term_messages,        usage_messages,      NULL,
};
