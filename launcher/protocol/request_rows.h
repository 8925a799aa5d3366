/* The requests to the supervisor, one row each. The launcher's access to the fields (fields.h) comes from these rows.
 * tests/repo/check_fields.py checks that they declare each field of the table of requests in docs/reference/json.md.
 *
 *   REQUEST(tag, the values of `cmd` that have these fields, fields)
 *
 * Each struct begins with the fields `cmd`, `timeout_ms`, `line` (the command line, for the event log) and `call` (the
 * program's name in hints).
 *
 * The file that includes this one defines the macros, so it has no include guard. */
/* clang-format off */

/* Each request can have these fields. ticket: chosen by the web page, which receives it with the answer.
 * test: the owner of a fault (ops_disarm.c). */
REQUEST(any_request, "", KEY(NUMBER, for_ms) KEY(FLAG, no_wait) KEY(TEXT, ticket) KEY(TEXT, test)
        KEY(FLAG, allow_loss))

/* --- verbs --- */

REQUEST(target_request, "stop start lose-data resume drop-links drop-name snapshot", KEY(TEXT, target))
REQUEST(add_request, "add", KEY(FLAG, observer) KEY(TEXT, engine) KEY(NUMBER, group) KEY(NUMBER, weight) KEY(TEXT, home))
REQUEST(remove_request, "remove", KEY(TEXT, target) KEY(FLAG, keep_data))
REQUEST(kill_request, "kill",
        KEY(TEXT, target) KEY(FLAG, power_loss) KEY(TEXT, at) KEY(NUMBER, outage_us) KEY(FLAG, leaderless))
REQUEST(restart_request, "restart",
        KEY(TEXT, target) KEY(FLAG, rolling) KEY(JSON, set) KEY(TEXT, engine) KEY(FLAG, new_address) KEY(TEXT, home))
REQUEST(damage_request, "damage", KEY(TEXT, target) KEY(TEXT, part) KEY(FLAG, cut))
REQUEST(pause_request, "pause", KEY(TEXT, target) KEY(TEXT, at))
REQUEST(partition_request, "partition", KEY(JSON, groups) KEY(NUMBER, parted))
REQUEST(isolate_request, "isolate", KEY(TEXT, target) KEY(TEXT, way) KEY(TEXT, at))
REQUEST(slow_request, "slow", KEY(TEXT, target) KEY(NUMBER, delay_us) KEY(NUMBER, jitter_us))
REQUEST(slow_clients_request, "slow-clients",
        KEY(TEXT, target) KEY(NUMBER, delay_us) KEY(NUMBER, jitter_us) KEY(NUMBER, rate) KEY(NUMBER, slice)
        KEY(NUMBER, gap_us) KEY(NUMBER, limit) KEY(NUMBER, end_us) KEY(FLAG, silent) KEY(FLAG, requests))
REQUEST(drop_clients_request, "drop-clients", KEY(TEXT, target) KEY(FLAG, refuse) KEY(FLAG, cut))
REQUEST(clients_request, "slow-clients drop-clients",
        KEY(NUMBER, share) KEY(HEX, session) KEY(TEXT, owner) KEY(NUMBER, pid) KEY(NUMBER, pid_space) KEY(JSON, chosen)
        KEY(TEXT, service))
REQUEST(armed_request, "drop-request drop-reply drop-event delay-write",
        KEY(TEXT, target) KEY(TEXT, path) KEY(HEX, session) KEY(FLAG, no_wait) KEY(NUMBER, op))
REQUEST(disk_request, "disk", KEY(TEXT, target) KEY(TEXT, mode) KEY(NUMBER, slow_us))
REQUEST(clock_request, "clock", KEY(TEXT, target) KEY(NUMBER, shift_ms) KEY(FLAG, reset))
REQUEST(certificate_request, "certificate", KEY(TEXT, target) KEY(TEXT, mode) KEY(FLAG, reconnect) KEY(FLAG, quorum))
REQUEST(kerberos_request, "kerberos", KEY(TEXT, mode) KEY(NUMBER, shift_ms) KEY(FLAG, reconnect))
REQUEST(expire_request, "expire", KEY(HEX, session) KEY(TEXT, owner) KEY(FLAG, all))
REQUEST(stepdown_request, "stepdown", KEY(TEXT, to))
REQUEST(heal_request, "heal",
        KEY(TEXT, target) KEY(FLAG, all) KEY(TEXT, only) KEY(TEXT, client) KEY(NUMBER, after_us) KEY(FLAG, processes)
        KEY(FLAG, armed) KEY(FLAG, allow_missed) KEY(TEXT, defer) KEY(TEXT, scope) KEY(FLAG, own)
        KEY(FLAG, accept_loss))

/* --- other commands --- */

/* survey: the answer waits for the plan of a recovery. */
REQUEST(status_request, "status", KEY(FLAG, survey))
REQUEST(up_request, "up", KEY(NUMBER, n) KEY(FLAG, engine) KEY(FLAG, topology) KEY(JSON, options))
REQUEST(attach_request, "attach", KEY(TEXT, to) KEY(FLAG, probe))
REQUEST(down_request, "down", KEY(FLAG, keep))
REQUEST(flush_request, "flush", KEY(FLAG, if_disturbed))
REQUEST(wait_request, "wait", KEY(NUMBER, id) KEY(TEXT, role))
REQUEST(watch_request, "watch", KEY(FLAG, sessions) KEY(FLAG, samples) KEY(NUMBER, every_ms))
REQUEST(reset_request, "reset", KEY(TEXT, name) KEY(FLAG, unseen) KEY(NUMBER, epoch))
REQUEST(follow_request, "follow",
        KEY(TEXT, path) KEY(NUMBER, session) KEY(FLAG, reads) KEY(TEXT, kill_at) KEY(FLAG, unsent))
REQUEST(traffic_request, "traffic", KEY(TEXT, start) KEY(FLAG, stop))
REQUEST(keep_request, "keep",
        KEY(TEXT, name) KEY(NUMBER, pid) KEY(NUMBER, pid_space) KEY(TEXT, ready) KEY(FLAG, lazy) KEY(FLAG, restart)
        KEY(NUMBER, checker) KEY(FLAG, drilled))
REQUEST(usage_request, "usage counts", KEY(JSON, omitted))
REQUEST(services_request, "services end-services reset-restarts", KEY(JSON, ids))
REQUEST(kept_sessions_request, "kept-sessions", KEY(FLAG, events))
REQUEST(mark_service_request, "mark-service", KEY(NUMBER, id) KEY(NUMBER, pid) KEY(FLAG, blocked) KEY(NUMBER, reported_us)
        KEY(JSON, lasting_failure))
REQUEST(service_expiry_request, "expire close-sessions", KEY(TEXT, service) KEY(JSON, sessions))
REQUEST(check_service_request, "check-service", KEY(NUMBER, id) KEY(NUMBER, until_us))
REQUEST(ui_request, "ui", KEY(TEXT, folder))
