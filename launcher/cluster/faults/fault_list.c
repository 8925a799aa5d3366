/* The tables of all faults and of their commands. NAME.c in this folder defines fault_NAME.
 * tests/repo/check_tables.py fails if an entry is missing. */
#include "launcher/cluster/faults/fault.h"

extern const struct fault fault_kill;
extern const struct fault fault_stop;
extern const struct fault fault_start;
extern const struct fault fault_restart;
extern const struct fault fault_lose_data;
extern const struct fault fault_damage;
extern const struct fault fault_pause;
extern const struct fault fault_resume;
extern const struct fault fault_partition;
extern const struct fault fault_isolate;
extern const struct fault fault_slow;
extern const struct fault fault_slow_clients;
extern const struct fault fault_drop_clients;
extern const struct fault fault_drop_links;
extern const struct fault fault_drop_name;
extern const struct fault fault_drop_request;
extern const struct fault fault_drop_reply;
extern const struct fault fault_drop_event;
extern const struct fault fault_delay_write;
extern const struct fault fault_disk;
extern const struct fault fault_clock;
extern const struct fault fault_certificate;
extern const struct fault fault_kerberos;
extern const struct fault fault_expire;
extern const struct fault fault_stepdown;
extern const struct fault fault_heal;
extern const struct fault fault_at_step;

/* The order is that of verb_table. */
const struct fault *const fault_list[] = {
    &fault_kill,
    &fault_stop,
    &fault_start,
    &fault_restart,
    &fault_lose_data,
    &fault_damage,
    &fault_pause,
    &fault_resume,
    &fault_partition,
    &fault_isolate,
    &fault_slow,
    &fault_slow_clients,
    &fault_drop_clients,
    &fault_drop_links,
    &fault_drop_name,
    &fault_drop_request,
    &fault_drop_reply,
    &fault_drop_event,
    &fault_delay_write,
    &fault_disk,
    &fault_clock,
    &fault_certificate,
    &fault_kerberos,
    &fault_expire,
    &fault_stepdown,
    &fault_heal,
    &fault_at_step, /* This fault has no command. */
    NULL,
};

/* The help lists the commands in this order. */
const struct verb *const verb_table[] = {
    &fault_kill.verb,
    &fault_stop.verb,
    &fault_start.verb,
    &fault_restart.verb,
    &fault_lose_data.verb,
    &fault_damage.verb,
    &fault_pause.verb,
    &fault_resume.verb,
    &fault_partition.verb,
    &fault_isolate.verb,
    &fault_slow.verb,
    &fault_slow_clients.verb,
    &fault_drop_clients.verb,
    &fault_drop_links.verb,
    &fault_drop_name.verb,
    &fault_drop_request.verb,
    &fault_drop_reply.verb,
    &fault_drop_event.verb,
    &fault_delay_write.verb,
    &fault_disk.verb,
    &fault_clock.verb,
    &fault_certificate.verb,
    &fault_kerberos.verb,
    &fault_expire.verb,
    &fault_stepdown.verb,
    &fault_heal.verb,
    &verb_add,
    &verb_remove,
    &verb_snapshot,
    NULL,
};
