/* The table of all requests that the supervisor executes. ops_NAME.c, in or below this folder, defines NAME_ops.
 * tests/repo/check_tables.py fails if an entry is missing. */
#include "launcher/supervisor/ops/ops.h"

extern const struct op_type certificate_ops[];
extern const struct op_type client_ops[];
extern const struct op_type cluster_ops[];
extern const struct op_type committed_ops[];
extern const struct op_type damage_ops[];
extern const struct op_type data_ops[];
extern const struct op_type disarm_ops[];
extern const struct op_type expire_ops[];
extern const struct op_type follow_ops[];
extern const struct op_type inject_ops[];
extern const struct op_type kerberos_ops[];
extern const struct op_type kill_ops[];
extern const struct op_type kill_in_write_ops[];
extern const struct op_type kill_outage_ops[];
extern const struct op_type lose_data_ops[];
extern const struct op_type members_ops[];
extern const struct op_type message_ops[];
extern const struct op_type name_ops[];
extern const struct op_type net_ops[];
extern const struct op_type partition_ops[];
extern const struct op_type pause_ops[];
extern const struct op_type requests_ops[];
extern const struct op_type restart_ops[];
extern const struct op_type rolling_ops[];
extern const struct op_type service_ops[];
extern const struct op_type snapshot_ops[];
extern const struct op_type start_ops[];
extern const struct op_type step_ops[];
extern const struct op_type traffic_ops[];
extern const struct op_type up_ops[];
extern const struct op_type usage_ops[];

const struct op_type *const op_tables[] = {
    /* This entry is first, because its variants take each request whose target is a service. */
    service_ops,     certificate_ops, client_ops,  cluster_ops, committed_ops, damage_ops, data_ops,
    disarm_ops,      expire_ops,      follow_ops,  inject_ops,  kerberos_ops,  kill_ops,   kill_in_write_ops,
    kill_outage_ops, lose_data_ops,   members_ops, message_ops, name_ops,      net_ops,    partition_ops,
    pause_ops,       requests_ops,    restart_ops, rolling_ops, snapshot_ops,  start_ops,  step_ops,
    traffic_ops,     up_ops,          usage_ops,   NULL,
};
