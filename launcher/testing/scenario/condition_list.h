/* The conditions of `assert` and `wait`, one row for each. The file that includes this list defines two macros:
 *
 *   CONDITION(ID, check, NAME, EXAMPLE, TYPE, ...)                 a condition
 *   LASTING_CONDITION(ID, check, judge, NAME, EXAMPLE, TYPE, ...)  a condition that `always` can precede
 *
 * `check` and `judge` are functions in assertion.c, so a row without code does not compile. `check` finds the present
 * value. `judge` compares the value after one transaction. The other arguments are the members of struct condition_row.
 * The file has no include guard. */
#ifdef CONDITION
/* clang-format off */
CONDITION(LEADER_CHANGES, check_leader_changes, "leader-changes", "= 1", VALUE_NUMBER, .needs_only_events = true,
          .is_about_servers = true, .help = "leader changes since `up` or `reset`")
CONDITION(OUTAGE, check_longest_outage, "outage", "'<' 200ms", VALUE_DURATION, .needs_only_events = true,
          .is_about_servers = true, .help = "longest write outage since `up` or `reset`, or 0")
CONDITION(LAST_OUTAGE, check_last_outage, "last-outage", "'<' 200ms", VALUE_DURATION, .needs_only_events = true,
          .is_about_servers = true, .help = "latest outage")
CONDITION(WRITES, check_writes, "writes", "= available", VALUE_WRITES,
          .is_about_servers = true, .help = "whether writes are available or unavailable")
CONDITION(LOST_WRITES, check_lost_writes, "lost-writes", "= 0", VALUE_NUMBER,
          .is_about_servers = true,
          .help = "number of acknowledged writes that a later leader lacked, since `reset`")
CONDITION(SERVING, check_serving, "serving", "= 3", VALUE_NUMBER,
          .is_about_servers = true, .help = "number of servers that serve clients")
CONDITION(RUNNING, check_running, "running", "= 3", VALUE_NUMBER, .is_always_known = true,
          .is_about_servers = true,
          .help = "number of running servers that are not paused; after `attach`, number of servers that answer")
CONDITION(LEADER, check_leader, "leader", "= zoo2", VALUE_LEADER,
          .is_about_servers = true, .help = "name of the leader, or none")
CONDITION(EPOCH, check_epoch, "epoch", "'>' 1", VALUE_NUMBER,
          .is_about_servers = true, .help = "epoch of the leader")
CONDITION(STATE, check_state, "state", "zoo1 = serving", VALUE_STATE, SUBJECT_SERVER, .is_always_known = true,
          .is_about_servers = true, .help = "state in `status`; `crashed` matches any exit code or signal")
CONDITION(ROLE, check_role, "role", "zoo1 = follower", VALUE_ROLE, SUBJECT_SERVER,
          .is_about_servers = true, .help = "role of a server")
CONDITION(SESSIONS, check_sessions, "sessions", "zoo1 = 2", VALUE_NUMBER, SUBJECT_SERVER,
          .help = "number of sessions on a server")
LASTING_CONDITION(ZNODE, check_znode, judge_past_znode, "znode", "/a = x", VALUE_DATA, SUBJECT_ZNODE,
          .help = "data of a znode. `znode /a` checks that it exists, and `znode /a = absent` that it does not")
LASTING_CONDITION(CHILDREN, check_znode, judge_past_znode, "children", "/a = 3", VALUE_NUMBER, SUBJECT_ZNODE,
          .help = "number of children")
CONDITION(WATCHES, check_usage, "watches", "= 0", VALUE_NUMBER, .counts = USAGE_WATCH,
          .filters = USAGE_FILTERS | FILTER_BIT(FILTER_TYPE),
          .help = "number of watches of the live sessions")
LASTING_CONDITION(EPHEMERALS, check_usage, judge_past_count, "ephemerals", "= 0", VALUE_NUMBER,
          .counts = USAGE_EPHEMERAL, .filters = USAGE_FILTERS,
          .help = "number of ephemeral znodes")
CONDITION(REQUESTS, check_usage, "requests", "'<' 100", VALUE_NUMBER, .counts = USAGE_REQUESTS,
          .filters = USAGE_FILTERS | FILTER_BIT(FILTER_TYPE) | FILTER_BIT(FILTER_SINCE),
          .help = "number of requests since `up` or `reset`")
CONDITION(EXPIRATIONS, check_expirations, "expirations", "= 0", VALUE_NUMBER, .is_about_past = true,
          .filters = CLIENT_FILTERS | FILTER_BIT(FILTER_SINCE),
          .help = "number of sessions of clients that have expired since `up` or `reset`")
CONDITION(WRITES_WITHOUT_LOCK, check_unlocked_writes, "writes-without-lock", "/a lock:/b = 0", VALUE_NUMBER,
          SUBJECT_ZNODE, .is_about_past = true, .has_descendants = true,
          .filters = FILTER_BIT(FILTER_LOCK) | FILTER_BIT(FILTER_SINCE),
          .help = "number of writes to a znode and its descendants since `up` or `reset`, by sessions that did not "
                  "own the lock")
/* clang-format on */

#undef CONDITION
#undef LASTING_CONDITION
#endif
