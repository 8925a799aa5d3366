/* The kinds of events, one row each. The enum of kinds, the JSON of the core's events, the launcher's access to the
 * fields (launcher/protocol/fields.h) and the tables of docs/reference/events.md all come from these rows. After a
 * change, run `make update`.
 *
 *   EVENT(kind, name, level, source, fields, meaning)
 *
 * level    'i' info, 'w' warning, 'd' only for the supervisor (neither logged nor in the simulator's traces)
 * source   the table of docs/reference/events.md: SERVER, SUPERVISOR, POLL (of an attached server), LOG, TRAFFIC, or
 *          INTERNAL for an event that users do not see
 * fields   VALUE(type, name) for a member of struct trace_event, which is printed in this order. UNPRINTED(name) for a
 *          member that only the core reads. KEY(type, name) for a field that exists only in the JSON
 *
 * The file that includes this one defines the macros, so it has no include guard. The events of servers come before
 * TRACE_STARTED. */
/* clang-format off */
EVENT(TRACE_LOADED, "loaded", 'i', SERVER,
      VALUE(ZXID_OR_NULL, snapshot) VALUE(HEX, zxid) VALUE(NUMBER, transactions) VALUE(NUMBER, damaged),
      "a zkserver read its data from disk, at its start or after a restore. `snapshot` is the zxid of the snapshot, or "
      "null if it loaded none. `transactions` counts all later rows of the log, committed or not. `zxid` is the last "
      "zxid of these data. `damaged` counts the damaged snapshots that it skipped")
EVENT(TRACE_STATE, "state", 'i', SERVER, VALUE(STATE, state),
      "the server changed its state to looking, following, leading or observing")
EVENT(TRACE_VOTE, "vote", 'i', SERVER,
      VALUE(NUMBER, leader) VALUE(NUMBER, epoch) VALUE(HEX, zxid) VALUE(NUMBER, round),
      "the server votes for the candidate `leader`. `epoch` and `zxid` are those of the candidate")
EVENT(TRACE_ELECTED, "elected", 'i', SERVER,
      VALUE(NUMBER, leader) VALUE(NUMBER, votes) VALUE(NUMBER, voters) VALUE(NUMBER, round),
      "the server received the same vote from a quorum")
EVENT(TRACE_EPOCH_PROPOSED, "epoch-proposed", 'd', SERVER, VALUE(NUMBER, epoch),
      "the leader proposes a new epoch")
EVENT(TRACE_EPOCH_ACKED, "epoch-acked", 'd', SERVER, VALUE(NUMBER, epoch) VALUE(NUMBER, leader),
      "a learner accepted the new epoch")
EVENT(TRACE_EPOCH, "epoch", 'i', SERVER, VALUE(NUMBER, epoch),
      "a quorum accepted the new epoch")
EVENT(TRACE_SYNC_SENT, "sync-sent", 'i', SERVER,
      VALUE(NUMBER, peer) VALUE(SYNC_MODE, mode) VALUE(HEX, zxid) VALUE(NUMBER, transactions)
      VALUE(SNAP_REASON, reason),
      "the leader sent missing data to a learner, as DIFF, TRUNC or SNAP. Only a SNAP has a `reason`")
EVENT(TRACE_SYNCED, "synced", 'i', SERVER,
      VALUE(NUMBER, leader) VALUE(SYNC_MODE, mode) VALUE(HEX, zxid) VALUE(NUMBER, transactions)
      VALUE(SNAP_REASON, reason),
      "the learner received all missing data. `reason` is that of `sync-sent`, if both servers are zkserver")
EVENT(TRACE_DISCARDED, "discarded", 'i', SERVER,
      VALUE(SYNC_MODE, mode) VALUE(HEX, zxid) VALUE(NUMBER, transactions) KEY(JSON, writes),
      "the learner [discards](recovery.md#discarded-transactions) its `transactions` after `zxid`, because the leader "
      "lacks them. `writes` lists the first and the last ten")
EVENT(TRACE_SERVING, "serving", 'i', SERVER, VALUE(STATE, state) VALUE(NUMBER, epoch) VALUE(HEX, zxid),
      "the server started to serve clients")
EVENT(TRACE_READ_ONLY, "read-only", 'i', SERVER, VALUE(HEX, zxid),
      "the server found no leader, and serves only reads until its next `state` event. This requires "
      "`readonlymode.enabled`")
EVENT(TRACE_NOT_SERVING, "not-serving", 'i', SERVER, VALUE(REASON, reason),
      "the server stopped serving clients")
EVENT(TRACE_LOST_LEADER, "lost-leader", 'i', SERVER, VALUE(NUMBER, leader) VALUE(REASON, reason),
      "a learner lost its connection to the leader")
EVENT(TRACE_LOST_LEARNER, "lost-learner", 'i', SERVER,
      VALUE(NUMBER, peer) VALUE(REASON, reason) UNPRINTED(acked) UNPRINTED(serial),
      "the leader lost its connection to a learner")
EVENT(TRACE_LOST_QUORUM, "lost-quorum", 'i', SERVER, VALUE(NUMBER, synced) VALUE(NUMBER, needed),
      "the leader has too few followers for a quorum. `synced` and `needed` count voters by default. If voters have "
      "weights, the two fields are sums of weights. If the voters are divided into several groups, the two fields "
      "count groups")
EVENT(TRACE_FIRST_COMMIT, "first-commit", 'i', SERVER, VALUE(HEX, zxid) VALUE(NUMBER, epoch),
      "a new leader committed its first transaction")
EVENT(TRACE_SNAPSHOT, "snapshot", 'i', SERVER, VALUE(HEX, zxid),
      "a snapshot was written")
EVENT(TRACE_FIRST_WRITE, "first-write", 'd', SERVER, VALUE(HEX, zxid) VALUE(HEX, session),
      "the server acknowledged a client's write for the first time since it started to serve")
EVENT(TRACE_LAST_WRITE, "last-write", 'd', SERVER,
      VALUE(HEX, zxid) VALUE(NUMBER, at) VALUE(NUMBER, writes) KEY(JSON, last),
      "the server stopped serving, and reports its last writes. `zxid` is the last write that it applied, and `at` is "
      "the time of that write. `writes` is the number of writes that it applied while it served. `last` lists the "
      "last three writes in its log")
EVENT(TRACE_UNFINISHED, "unfinished", 'd', SERVER,
      VALUE(HEX, committed) VALUE(HEX, logged) VALUE(NUMBER, more) KEY(JSON, writes),
      "the server stopped serving or was killed. `writes` lists the writes whose outcome was not yet decided at that "
      "time. For each write, `waiting` is true if a client of this server still waits for the reply. `more` counts "
      "the writes that did not fit into the list")
EVENT(TRACE_UNANSWERED, "unanswered", 'd', SERVER, VALUE(NUMBER, more) KEY(JSON, writes),
      "the listed writes were committed or rejected after their clients had lost the connection, so the clients "
      "received no reply. A rejected write has the field `error`")
EVENT(TRACE_FORWARDED, "forwarded", 'd', SERVER, VALUE(NUMBER, peer) VALUE(NUMBER, more) KEY(JSON, writes),
      "the leader lost its connection to the learner `peer`. `writes` lists writes that this learner had forwarded to "
      "the leader. The learner may not have received the proposals for these writes")
EVENT(TRACE_TRUNCATED, "truncated", 'd', SERVER,
      VALUE(SYNC_MODE, mode) VALUE(HEX, zxid) VALUE(NUMBER, more) KEY(JSON, writes),
      "the server deletes the listed writes from its log, because the leader's history replaces them. If `mode` is "
      "SNAP, the leader's snapshot may still contain some of these writes")
EVENT(TRACE_INHERITED, "inherited", 'd', SERVER, VALUE(HEX, zxid) VALUE(NUMBER, epoch),
      "a new leader commits all transactions in its log, up to `zxid`. Any transaction of an earlier epoch that is "
      "not in that log is lost")
EVENT(TRACE_SESSION_OPENED, "session-opened", 'd', SERVER, VALUE(HEX, session) VALUE(NUMBER, timeout),
      "a client opened a session at this server")
EVENT(TRACE_SESSION_RESUMED, "session-resumed", 'd', SERVER,
      VALUE(HEX, session) VALUE(NUMBER, timeout) VALUE(RARE_REASON, reason),
      "a client reconnected to its session at this server. With a `reason`, that server is about to close all "
      "connections")
EVENT(TRACE_SESSION_REFUSED, "session-refused", 'd', SERVER, VALUE(HEX, session) VALUE(REASON, reason),
      "a client tried to reconnect to a session that does not exist")
EVENT(TRACE_CLIENT_REFUSED, "client-refused", 'd', SERVER,
      VALUE(HEX, session) VALUE(REASON, reason) VALUE(HEX, seen) VALUE(HEX, zxid),
      "the server refused a client. If the client is ahead, `seen` exceeds the server's `zxid`. Limit: 100 events per "
      "second and reason")
EVENT(TRACE_SESSION_LEFT, "session-left", 'd', SERVER, VALUE(HEX, session) VALUE(REASON, reason),
      "the session's connection to this server was closed")
EVENT(TRACE_SESSION_CLOSED, "session-closed", 'd', SERVER, VALUE(HEX, session) VALUE(RARE_REASON, reason),
      "the client closed its session. With a `reason`, the end of a test closed it")
EVENT(TRACE_SESSION_EXPIRED, "session-expired", 'i', SERVER,
      VALUE(HEX, session) VALUE(NUMBER, timeout) VALUE(REASON, reason),
      "the leader expired the session, after its timeout or because of the command `expire`")
EVENT(TRACE_PEER_REJECTED, "offender", 'w', SERVER, VALUE(LINK, link) VALUE(NUMBER, id) VALUE(REASON, reason),
      "the server rejected a connection")
EVENT(TRACE_DIGEST_MISMATCH, "digest-mismatch", 'w', SERVER,
      VALUE(HEX, zxid) VALUE(NUMBER, expected) VALUE(NUMBER, actual),
      "after the transaction `zxid`, the server's tree did not match the digest in that transaction. If several "
      "consecutive transactions have a mismatch, only the first mismatch is reported. If the member runs Apache "
      "ZooKeeper, the fields `expected` and `actual` are absent")
EVENT(TRACE_APPLIED_REPLACED, "applied-replaced", 'w', SERVER,
      VALUE(NUMBER, leader) VALUE(HEX, zxid) VALUE(HEX, applied) VALUE(REASON, reason),
      "the leader sent a TRUNC to `zxid`, below the zxid `applied`, or a SNAP in its place. The server "
      "[replaces its data](storage.md#recovery)")
EVENT(TRACE_RECONFIG, "reconfig", 'i', SERVER, VALUE(HEX, version) VALUE(NUMBER, voters) VALUE(NUMBER, observers),
      "a reconfiguration that changes the members was proposed")
EVENT(TRACE_RECONFIGURED, "reconfigured", 'i', SERVER,
      VALUE(HEX, version) VALUE(NUMBER, voters) VALUE(NUMBER, observers) VALUE(NUMBER, leader),
      "the server activated a configuration. `leader` is the server that the reconfiguration names as the next "
      "leader, or 0 if it names none (-1 if a server has the id 0). In the initial configuration, the lower 32 bits "
      "of `version` are 0, as in 0x100000000")
EVENT(TRACE_UNAUTHENTICATED, "unauthenticated", 'd', SERVER,
      VALUE(NUMBER, server) VALUE(NUMBER, to) VALUE(REASON, reason),
      "SASL authentication between two servers failed. Both servers report the failure, at most once a minute")
EVENT(TRACE_SESSION_FULL, "session-full", 'w', SERVER,
      VALUE(HEX, session) VALUE(NUMBER, bytes) VALUE(NUMBER, limit) VALUE(REASON, reason),
      "the server rejected a `create`, because the session has too many ephemeral znodes. The limit exists because "
      "Apache ZooKeeper fails when it closes a session whose ephemeral znodes exceed it")
EVENT(TRACE_WEAK, "weak", 'd', SERVER, VALUE(HEX, session) VALUE(WEAK, behaviour) KEY(JSON, writes),
      "a client was affected by a [weak guarantee](weak-guarantees.md). `behaviour` is the name of that guarantee. "
      "`writes` lists the affected writes")
EVENT(TRACE_FATAL, "fatal", 'w', SERVER, VALUE(REASON, reason) VALUE(NUMBER, exit) VALUE(HEX, zxid),
      "the server exits because of an error")
EVENT(TRACE_READY, "ready", 'd', SERVER,
      KEY(NUMBER, pid) KEY(TEXT, client) KEY(TEXT, admin) KEY(TEXT, metrics) KEY(TEXT, engine) KEY(TEXT, version),
      "the server listens on its ports, after its start or after a restore. An attached server answers for the first "
      "time, and reports only `engine` and `version`")
EVENT(TRACE_LOAD_FAILED, "load-failed", 'd', SERVER,
      KEY(TEXT, part) KEY(TEXT, file) KEY(HEX, intact) KEY(FLAG, can_salvage) KEY(FLAG, may_be_copy) KEY(TEXT, refusal),
      "the server cannot load its data, or has found damage. The [fields](json.md#damage) are present only if damage "
      "is proven. `may_be_copy`: a restored copy of a running server looks the same. `refusal`: why Apache refuses "
      "readable files")
EVENT(TRACE_EXITING, "exiting", 'd', SERVER, KEY(NUMBER, exit) KEY(TEXT, text),
      "the server is about to exit. `exit` is the exit code, and `text` is the reason")
EVENT(TRACE_DYING, "dying", 'd', SERVER,
      KEY(TEXT, at) KEY(HEX, zxid) KEY(JSON, unfinished) KEY(FLAG, power_loss) KEY(NUMBER, writes) KEY(NUMBER, bytes)
      KEY(NUMBER, names) KEY(TEXT, torn) KEY(NUMBER, kept) KEY(NUMBER, of),
      "the server is about to crash because of `kill --at` or `kill --power-loss`. After a power failure, `writes` "
      "and `bytes` count the disk writes and the bytes that were lost. `names` counts the file creations, renames and "
      "deletions that were undone. `torn` is the file whose last write reached the disk only in part. The field `of` "
      "is the size of the partial write in bytes, and `kept` says how many of these bytes reached the disk")
EVENT(TRACE_STEP, "step", 'd', SERVER,
      KEY(TEXT, at) KEY(TEXT, fault) KEY(TEXT, as) KEY(NUMBER, peer) KEY(TEXT, mode) KEY(FLAG, power_loss)
      KEY(NUMBER, writes) KEY(NUMBER, bytes) KEY(NUMBER, names) KEY(TEXT, torn) KEY(NUMBER, kept) KEY(NUMBER, of),
      "the server reached a [step of a recovery](recovery.md) for which a fault was scheduled. `as` is the server's "
      "role: leader, learner, or any (during an election). If the server is the leader, `peer` is the learner that "
      "the step concerns. `mode` is DIFF, TRUNC or SNAP if the leader has already chosen one. The remaining fields "
      "describe a simulated power failure, and have the same meaning as in the event `dying`")
EVENT(TRACE_DROPPED, "dropped", 'd', SERVER, KEY(NUMBER, lines),
      "events were lost, because the supervisor or its disk was too slow. `lines` is the number of lost events")
EVENT(TRACE_WARNING, "warning", 'd', INTERNAL, KEY(TEXT, text),
      "the server has logged a warning during its start")
EVENT(TRACE_ANSWER, "answer", 'd', INTERNAL,
      KEY(NUMBER, id) KEY(NUMBER, code) KEY(TEXT, error) KEY(HEX, session) KEY(JSON, sessions) KEY(TEXT, znode)
      KEY(NUMBER, dropped) KEY(NUMBER, expired) KEY(NUMBER, links) KEY(TEXT, lost) KEY(TEXT, fault) KEY(NUMBER, op),
      "the server answers the control message `id`")
EVENT(TRACE_STATUS, "status", 'd', INTERNAL,
      KEY(NUMBER, id) KEY(TEXT, state) KEY(FLAG, serving) KEY(FLAG, read_only) KEY(NUMBER, epoch) KEY(HEX, zxid)
      KEY(NUMBER, leader) KEY(JSON, writes),
      "the server answers the status request `id`, also with the numbers of status_numbers.h")
EVENT(TRACE_SLOW_FSYNC, "slow-fsync", 'd', LOG, KEY(NUMBER, lasted_us),
      "an fsync that ended at `t` took more than a second")
EVENT(TRACE_JVM_PAUSE, "jvm-pause", 'd', LOG, KEY(NUMBER, lasted_us),
      "a pause of the JVM ended at `t`. Apache ZooKeeper logs such pauses only with `jvm.pause.monitor=true`")
EVENT(TRACE_NO_CHANNEL, "no-channel", 'd', LOG, KEY(NUMBER, peer) KEY(TEXT, reason),
      "the server cannot connect to the election port of the server `peer`")
EVENT(TRACE_STARTED, "started", 'd', SUPERVISOR, KEY(NUMBER, pid),
      "the supervisor started a server process")
EVENT(TRACE_KILLED, "killed", 'd', SUPERVISOR, KEY(NUMBER, pid) KEY(TEXT, signal) KEY(TEXT, role),
      "the supervisor sent a signal to a server process")
EVENT(TRACE_STOPPED, "stopped", 'd', SUPERVISOR, KEY(NUMBER, pid) KEY(TEXT, signal) KEY(TEXT, role) KEY(FLAG, outside),
      "a server was asked to stop; with `outside`, by another program")
EVENT(TRACE_PAUSED, "paused", 'd', SUPERVISOR, KEY(NUMBER, pid) KEY(TEXT, signal) KEY(TEXT, role),
      "the supervisor sent a signal to a server process")
EVENT(TRACE_RESUMED, "resumed", 'd', SUPERVISOR, KEY(NUMBER, pid) KEY(TEXT, signal) KEY(TEXT, role),
      "the supervisor sent a signal to a server process")
EVENT(TRACE_EXITED, "exited", 'd', SUPERVISOR,
      KEY(TEXT, state) KEY(TEXT, signal) KEY(NUMBER, exit) KEY(TEXT, last) KEY(HEX, applied) KEY(HEX, answering)
      KEY(FLAG, damaged),
      "a server process exited. `state` is `crashed` if no command caused the exit. The server had sent its clients "
      "the replies for all transactions up to the zxid `applied`, and possibly those up to `answering`. With "
      "`damaged`, it has reported damaged data")
EVENT(TRACE_FAULT, "fault", 'd', SUPERVISOR,
      KEY(TEXT, verb) KEY(TEXT, text) KEY(JSON, targets) KEY(JSON, cut) KEY(JSON, sessions) KEY(TEXT, at) KEY(TEXT, as)
      KEY(FLAG, fatal) KEY(NUMBER, delay_us) KEY(FLAG, silent) KEY(JSON, blocked) KEY(NUMBER, successor),
      "a fault was injected or removed. Starts and signals have other events, such as "
      "`started` and `killed`. With `at`, the fault is scheduled for a step of a write or of a "
      "recovery, and `at` names that step. For a step of a recovery, `as` is the role in which the server must reach "
      "the step. `cut` lists the cut links as [from, to]. `successor` is from `stepdown --to`. For a fault of one client, "
      "`sessions` lists its sessions. `fatal` is true if the targets exit at their next write. `delay_us` and `silent` "
      "are options of `slow-clients`. `blocked` lists each `drop-clients --cut` that remains, as [server] or "
      "[server, client]")
EVENT(TRACE_HIT, "hit", 'd', SUPERVISOR, KEY(TEXT, verb) KEY(TEXT, fault) KEY(TEXT, request),
      "a command such as `drop-reply` has affected a request or a watch event. `request` describes that request or "
      "event, for example `set /visits`")
EVENT(TRACE_MISSED, "missed", 'd', SUPERVISOR, KEY(TEXT, verb) KEY(TEXT, reason) KEY(FLAG, undetected) KEY(FLAG, failed),
      "a fault found no client, ended `undetected`, or `failed` after `--no-wait`")
EVENT(TRACE_SERVICE, "service", 'd', SUPERVISOR,
      KEY(TEXT, service) KEY(TEXT, change) KEY(NUMBER, pid) KEY(TEXT, signal) KEY(NUMBER, exit) KEY(FLAG, ordered)
      KEY(FLAG, restarts) KEY(FLAG, uncounted) KEY(TEXT, output),
      "`change` is started, ready, blocked (by a fault), killed, stopped, paused, resumed, refused (that signal), "
      "exited, or lost (its keeper was killed). An exit is `ordered` if a command caused it, and `uncounted` if "
      "it uses up no restart")
EVENT(TRACE_UNAVAILABLE, "unavailable", 'd', SUPERVISOR, KEY(TEXT, cause) KEY(TEXT, text) KEY(NUMBER, since),
      "an [outage](#availability) began. If the cause of the outage changes, the event is sent again, and `since` is "
      "the time at which the outage began")
EVENT(TRACE_WRITE, "write", 'd', SUPERVISOR, KEY(NUMBER, unavailable_us) KEY(FLAG, client),
      "a write was acknowledged, which ended an outage. `client` is true if a client sent that write, and false if it "
      "was the supervisor's test write")
EVENT(TRACE_WRITES_LOST, "writes-lost", 'd', SUPERVISOR,
      KEY(NUMBER, epoch) KEY(NUMBER, count) KEY(FLAG, exact) KEY(JSON, paths) KEY(HEX, first) KEY(HEX, last)
      KEY(TEXT, cause) KEY(TEXT, text),
      "the history of this leader lacks `count` writes that an earlier leader has applied. The fields are those of a "
      "[loss](json.md#lost-writes)")
EVENT(TRACE_DOWN, "down", 'd', SUPERVISOR, KEY(TEXT, why),
      "the cluster is being stopped")
EVENT(TRACE_CLUSTER, "cluster", 'd', INTERNAL, KEY(JSON, servers),
      "the status of the cluster for `watch`, with the fields of `status --json`")
EVENT(TRACE_SLEPT, "slept", 'd', SUPERVISOR, KEY(NUMBER, lasted_us) KEY(NUMBER, missed_us) KEY(NUMBER, wall_us),
      "the machine slept or was paused, so timeouts may have expired. `missed_us` is the time for which the monotonic "
      "clock did not advance. For `wall_us`, see `clock-set`")
EVENT(TRACE_CLOCK_SET, "clock-set", 'd', SUPERVISOR, KEY(NUMBER, by_us) KEY(NUMBER, wall_us),
      "the wall clock of the machine was set forward by `by_us`, and now shows `wall_us`")
EVENT(TRACE_ATTACHED, "attached", 'd', POLL, KEY(TEXT, to),
      "monitoring has started. `to` contains the addresses that were given to `attach`")
EVENT(TRACE_REACHABLE, "reachable", 'd', POLL, KEY(TEXT, engine) KEY(TEXT, version),
      "the server answers again after it was unreachable")
EVENT(TRACE_UNREACHABLE, "unreachable", 'd', POLL, KEY(TEXT, reason) KEY(TEXT, role),
      "the server stopped answering. `role` is its last role")
EVENT(TRACE_LED, "led", 'd', POLL, KEY(NUMBER, leaderless_us),
      "the ensemble has a leader again. `leaderless_us` is how long it had none. Without `attach --probe`, the "
      "supervisor sends no test writes, so this event marks the end of an outage")
EVENT(TRACE_LOGS, "logs", 'd', LOG,
      KEY(JSON, logs) KEY(JSON, notes) KEY(TEXT, version) KEY(JSON, limits) KEY(JSON, undecided) KEY(JSON, timeline)
      KEY(JSON, unexplained) KEY(FLAG, timeless) KEY(FLAG, was_stopped) KEY(FLAG, has_open_question)
      KEY(FLAG, shows_leader) KEY(FLAG, standalone) KEY(FLAG, whole_seconds) KEY(JSON, ids) KEY(JSON, explained)
      KEY(NUMBER, omitted_groups) KEY(FLAG, has_expiry) KEY(NUMBER, voters) KEY(NUMBER, observers) KEY(NUMBER, tick_ms)
      KEY(NUMBER, sync_limit) KEY(NUMBER, begin),
      "the first event of `postmortem`. It lists the files that `postmortem` has read, and the questions that these "
      "files do not answer")
EVENT(TRACE_FINDING, "finding", 'd', LOG,
      KEY(TEXT, finding) KEY(NUMBER, until) KEY(NUMBER, outage) KEY(TEXT, unknown) KEY(JSON, advice) KEY(JSON, lines)
      KEY(NUMBER, client),
      "`postmortem` has drawn a conclusion from the logs, such as the cause of an outage. Unlike other events, this "
      "one reports no change of a server's state")
EVENT(TRACE_SAMPLE, "sample", 'd', TRAFFIC,
      KEY(NUMBER, span_us) KEY(NUMBER, client) KEY(NUMBER, operations) KEY(NUMBER, reads) KEY(NUMBER, writes)
      KEY(NUMBER, locks) KEY(NUMBER, notifications) KEY(NUMBER, median_us) KEY(NUMBER, p99_us) KEY(NUMBER, max_us)
      KEY(NUMBER, waiting_us) KEY(JSON, errors) KEY(NUMBER, outage_since) KEY(NUMBER, outage_until),
      "the results of the process `client` in the `span_us` before `t`. `operations` counts the successful `reads`, "
      "`writes` and `locks`, and the three latencies are theirs, or null. `notifications` counts watch events, and "
      "`errors` the failures of each kind. `waiting_us` is the longest time that a client has been without a "
      "successful reply at `t`. `outage_since` and `outage_until` describe the longest outage of a client that has "
      "ended in the interval, or are null. Such an outage begins with a request that fails, or has no reply for 250 ms")
