"""Tests the faults of `explore` that end a process or a session: kills, restarts, expiries and outages."""
import os
import shlex
import sys

import harness
import explore_case
from ensemble import program

CONNECT = explore_case.CLIENT + """
import subprocess, sys, threading, time
from kazoo.exceptions import NodeExistsError

def await_true(condition):
    while not condition():
        time.sleep(0.01)

zk = connect()
"""

FILLS_IN_STEPS = """
if not zk.exists("/config"):
    zk.create("/config")
    zk.create("/config/db", b"postgres")
zk.get("/config/db")
"""
FILLS_AT_ONCE = """
if not zk.exists("/config"):
    both = zk.transaction()
    both.create("/config")
    both.create("/config/db", b"postgres")
    both.commit()
zk.get("/config/db")
"""
ACCEPTS_ANY_ZNODE = """
try:
    zk.create("/api", ephemeral=True)
except NodeExistsError:
    pass
"""
AWAITS_ITS_OWN_ZNODE = """
while True:
    try:
        zk.create("/api", ephemeral=True)
        break
    except NodeExistsError:
        await_true(lambda: not zk.exists("/api"))
"""
WITHOUT_A_LIBRARY = """
import os, sys, time
sys.path.insert(0, %r)
import wire
host, port = os.environ["ZOOKEEPER_CONNECT"].split(",")[0].split(":")
c = wire.Conn((host, int(port)))
c.connect()
""" % os.path.dirname(harness.__file__)
REGISTERS_WITHOUT_A_LIBRARY = WITHOUT_A_LIBRARY + """
c.create("/me", flags=1)
time.sleep(0.4)  # the work
if os.environ["PSEUDO_CLUSTER_FAULT"]:
    c.sock.recv(1)
"""
STOP = "zk.stop()\n"


class Case(explore_case.Case):
    def only(self, text, name, *options):
        """Returns the result of one fault."""
        _, results, _ = self.results(text, "--only", name, *options)
        return results[name]

    def assert_finding(self, row, result, cause):
        self.assertEqual((row["result"], row.get("cause", {}).get("key")), (result, cause), row)

    def assert_handled(self, row):
        self.assertEqual(row["result"], "handled", row)

    def with_service(self, service, test, *options):
        path = os.path.join(self.folder, "service.py")
        with open(path, "w") as f:
            f.write(CONNECT + service + "threading.Event().wait()\n")
        return self.results(CONNECT + test + STOP, *options, "--service", shlex.join([sys.executable, path]))


class Kills(Case):
    @harness.slow
    def test_half_of_the_data(self):
        status, results, _ = self.results(CONNECT + FILLS_IN_STEPS + STOP, "--faults", "killed,quick-restart")
        self.assertEqual((status, list(results)), (1, ["create /config:killed", "create /config/db:killed"]))
        self.assert_finding(results["create /config:killed"], "failed", "half-written")
        self.assertIn("NoNodeError", results["create /config:killed"]["error"])
        self.assert_handled(results["create /config/db:killed"])
        self.assert_handled(self.only(CONNECT + FILLS_AT_ONCE + STOP, "multi /config:killed"))

    @harness.slow
    def test_the_znode_of_the_old_session(self):
        self.assert_finding(self.only(CONNECT + ACCEPTS_ANY_ZNODE + STOP, "create /api:quick restart"), "wrong data", "old-ephemeral")
        self.assert_handled(self.only(CONNECT + AWAITS_ITS_OWN_ZNODE + STOP, "create /api:quick restart"))

    @harness.slow
    def test_the_old_session_outlasts_a_look(self):
        """Like Kafka, the process lists the members, creates its znode, and asks for the owner after NodeExists. The pause
        without a fault keeps the old session for 6 s."""
        text = CONNECT + """
zk.get_children("/")
try:
    zk.create("/api", ephemeral=True)
except NodeExistsError:
    owner = zk.exists("/api")
    assert not owner or owner.ephemeralOwner == zk.client_id[0], "registered twice"
    zk.create("/api", ephemeral=True)
time.sleep(0 if FAULT else 2)
""" + STOP
        self.assert_finding(self.only(text, "create /api:quick restart"), "failed", "old-ephemeral")

    @harness.slow
    def test_a_second_start_may_count(self):
        counts = CONNECT + 'zk.ensure_path("/n")\nzk.set("/n", zk.get("/n")[0] + b"1")\n' + STOP
        self.assert_handled(self.only(counts, "set /n:killed"))

    @harness.slow
    def test_another_process_takes_over(self):
        """The command starts a worker, and finishes the job itself if the worker has not marked it as taken."""
        text = CONNECT + """
if len(sys.argv) == 1:
    zk.delete("/job", recursive=True)
    zk.create("/job")
    subprocess.run([sys.executable, __file__, "worker"])
    await_true(lambda: not zk.exists("/job/taken") or not EPHEMERAL)
if not zk.exists("/job/taken") and not zk.get("/job")[0]:
    zk.create("/job/taken", ephemeral=EPHEMERAL)
    zk.set("/job", b"done")
""" + STOP
        self.assert_finding(self.only(text.replace("EPHEMERAL", "False"), "create /job/taken:killed"), "wrong data", "no-takeover")
        self.assert_handled(self.only(text.replace("EPHEMERAL", "True"), "create /job/taken:killed"))

    @harness.slow
    def test_a_service_beside_its_test(self):
        """The test cannot be started twice, and is never killed."""
        test = 'zk.create("/test")\nawait_true(lambda: zk.exists("/config/db"))\n'
        status, results, _ = self.with_service(FILLS_IN_STEPS, test, "--faults", "killed")
        self.assertEqual(status, 1, results)
        self.assert_finding(results["create /config:killed"], "failed", "half-written")
        self.assertIn("--service", results["create /config:killed"]["again"])
        self.assert_handled(results["create /config/db:killed"])
        self.assertEqual(results.get("create /test:killed", {"result": "not reached"})["result"], "not reached")

    def test_a_command_that_cannot_be_started_twice(self):
        status, _, err = self.pc(None, "explore", "--faults", "killed", "--", program("zkcli"), "create", "/a")
        self.assertEqual(status, 4)
        self.assertIn("--service", err)


class FalseAlarms(Case):
    @harness.slow
    def test_a_service_finishes_its_work_after_the_test(self):
        """The pause stands for the backoff of a client, and is longer than a service gets if its data are right. The test ends
        after the first attempt of the service."""
        service = """
from kazoo.exceptions import ConnectionLoss
try:
    zk.create("/done")
    os.mkdir(os.environ["TMPDIR"] + "/tried")
except ConnectionLoss:
    os.mkdir(os.environ["TMPDIR"] + "/tried")
    threading.Event().wait(2)
    zk.retry(zk.create, "/done")
"""
        test = 'await_true(lambda: os.path.isdir(os.environ["TMPDIR"] + "/tried"))\n'
        _, results, _ = self.with_service(service, test, "--faults", "request-lost", "--requests", "create /done")
        self.assert_handled(results["create /done:request lost"])

    @harness.slow
    def test_the_unfinished_work_of_a_killed_client_is_one_entry(self):
        _, results, end = self.results(CONNECT + """
zk.create("/a")
zk.create("/b")
for path in "/a", "/b":
    try:
        zk.set(path, b"done")
    except Exception:
        break
os._exit(0)
""", "--faults", "request-lost", "--requests", "set *")
        self.assertEqual((end["findings"], end["defects"]), (2, 1))
        self.assertIn("--service", results["set /a:request lost"]["text"])

    @harness.slow
    def test_a_registration_of_a_killed_client_is_unfinished_work(self):
        row = self.only(CONNECT + ACCEPTS_ANY_ZNODE + "os._exit(0)\n", "create /api:quick restart")
        self.assert_finding(row, "wrong data", "old-ephemeral")
        self.assertIn("--service", row["text"])

    @harness.slow
    def test_a_killed_test_cannot_delete_its_folder(self):
        folder = 'import uuid\nfolder = zk.create("/test-" + uuid.uuid4().hex)\nzk.delete(folder)\n'
        status, results, _ = self.results(CONNECT + folder + STOP, "--faults", "killed")
        self.assertEqual((status, results["create /test-*:killed"]["reason"]), (0, "leftover"))

    @harness.slow
    def test_the_epoch_of_a_leader_may_differ(self):
        _, results, end = self.results(CONNECT + """
zk.create("/epoch")
both = zk.transaction()
both.create("/leader", ephemeral=True)
both.set_data("/epoch", b"2" if FAULT else b"1")
both.commit()
zk.retry(zk.exists, "/a")
""" + STOP, "--faults", "request-lost", "--requests", "/a")
        self.assert_handled(results["exists /a:request lost"])
        self.assertIn({"reason": "epoch", "count": 1, "names": ["/epoch"]}, end["gaps"])

    @harness.slow
    def test_a_znode_with_further_writes_is_no_epoch(self):
        _, results, _ = self.results(CONNECT + """
zk.create("/n")
both = zk.transaction()
both.create("/leader", ephemeral=True)
both.set_data("/n", b"0")
both.commit()
zk.retry(lambda: zk.set("/n", b"%d" % (int(zk.get("/n")[0]) + 1)))
""" + STOP, "--faults", "reply-lost", "--requests", "set /n")
        self.assert_finding(results["set /n:reply lost"], "wrong data", "repeated-write")

    @harness.slow
    def test_a_znode_that_is_named_after_a_sequence_number(self):
        _, results, end = self.results(CONNECT + """
block = zk.retry(zk.create, "/block-", ephemeral=True, sequence=True)
number = int(block[-10:])
for name in zk.get_children("/"):
    if name.startswith("block-"):
        zk.delete("/" + name)
zk.create(f"/part_{number}")
zk.create("/last", b"part_%d" % number)
""" + STOP, "--only", "create /block-#:reply lost")
        self.assert_handled(results["create /block-#:reply lost"])
        self.assertIn("renumbered", [gap["reason"] for gap in end["gaps"]])

    @harness.slow
    def test_an_additional_parent_may_remain(self):
        text = CONNECT + 'zk.retry(zk.exists, "/a")\nif FAULT:\n    zk.create("/failover/items/1", makepath=True)\n'
        self.assert_handled(self.only(text + '    zk.delete("/failover/items/1")\n' + STOP, "exists /a:request lost"))
        self.assert_finding(self.only(text + STOP, "exists /a:request lost"), "wrong data", "unknown")

    @harness.slow
    def test_a_lost_event_for_an_own_write_loses_its_reply(self):
        _, results, _ = self.results(CONNECT + 'zk.exists("/a", watch=print)\nzk.retry(zk.create, "/a")\n' + STOP, "--faults", "event-lost")
        self.assert_finding(results["created /a:event lost"], "failed", "node-exists")


class Sessions(Case):
    """Each command asserts what the fault has done."""

    @harness.slow
    def test_an_early_expiry(self):
        self.assert_handled(self.only(CONNECT + """
first = zk.client_id[0]
zk.create("/me", ephemeral=True)
if FAULT:
    await_true(lambda: (zk.client_id or [first])[0] != first)
    assert zk.retry(zk.exists, "/me").ephemeralOwner == first
    await_true(lambda: not zk.exists("/me"))
    zk.create("/me", ephemeral=True)
""" + STOP, "create /me:early expiry"))

    @harness.slow
    def test_an_expiry_closes_the_connection_without_a_reset(self):
        self.assert_handled(self.only(WITHOUT_A_LIBRARY + """
c.exists("/a")
assert not os.environ["PSEUDO_CLUSTER_FAULT"] or c.sock.recv(1) == b""
""", "exists /a:session expired"))

    @harness.slow
    def test_a_lost_registration(self):
        text = CONNECT + """
states = states_of(zk)
zk.create("/me", ephemeral=True)
await_true(lambda: not FAULT or "LOST" in states and zk.connected)
time.sleep(0.4)
"""
        self.assert_finding(self.only(text + STOP, "create /me:session expired"), "wrong data", "lost-session")
        self.assert_handled(self.only(text + 'FAULT and zk.create("/me", ephemeral=True)\n' + STOP, "create /me:session expired"))

    @harness.slow
    def test_a_client_that_opens_no_new_session(self):
        """Like the Java client, it reconnects, learns of the expiry, and leaves the rest to its program."""
        text = REGISTERS_WITHOUT_A_LIBRARY + """
    wire.Conn((host, int(port))).connect(sid=c.session.id, passwd=c.session.passwd)
    time.sleep(3)  # more work
"""
        self.assert_finding(self.only(text, "create /me:session expired"), "wrong data", "lost-session")

    @harness.slow
    def test_requests_for_a_lost_registration_do_not_excuse_it(self):
        """In the first program, another client polls the znode. In the second one, its owner ignores that it is missing."""
        text = CONNECT + """
other, states = connect(), states_of(zk)
zk.create("/me", ephemeral=True)
await_true(lambda: not FAULT or "LOST" in states and zk.connected)
for _ in range(4):
    %s.exists("/me")
time.sleep(0.4)  # the work
other.stop()
""" + STOP
        for client in "other", "zk":
            self.assert_finding(self.only(text % client, "create /me:session expired"), "wrong data", "lost-session")

    @harness.slow
    def test_a_service_gets_time_to_register_again(self):
        """The test ends when the service has its new session, and does not check the znode."""
        path = os.path.join(self.folder, "service.py")
        test = 'import os, time\nwhile not os.path.isdir(os.environ["TMPDIR"] + "/ready"):\n    time.sleep(0.01)\n'
        for registers, result in (True, "handled"), (False, "wrong data"):
            with open(path, "w") as f:
                f.write(CONNECT + """
states = states_of(zk)
zk.create("/me", ephemeral=True)
await_true(lambda: not FAULT or "LOST" in states and zk.connected)
os.mkdir(os.environ["TMPDIR"] + "/ready")
time.sleep(1)  # other work
FAULT and %s and zk.create("/me", ephemeral=True)
threading.Event().wait()
""" % registers)
            row = self.only(test, "create /me:session expired", "--service", shlex.join([sys.executable, path]))
            self.assertEqual(row["result"], result, row)

    @harness.slow
    def test_a_run_that_ends_before_the_registration(self):
        row = self.only(REGISTERS_WITHOUT_A_LIBRARY, "create /me:session expired")
        self.assertEqual((row["result"], row["reason"]), ("not judged", "not-registered"))

    @harness.slow
    def test_a_registration_of_a_command_without_a_pause(self):
        """One run without a pause is enough. With one job, a stall of the machine cannot pause all three."""
        _, _, end = self.results(CONNECT + """
states = states_of(zk)
zk.create("/me", ephemeral=True)
await_true(lambda: not FAULT or "LOST" in states)
zk.retry(zk.exists, "/a")
""" + STOP, "--only", "create /me:session expired", "--jobs", "1")
        self.assertIn({"reason": "no-pause", "count": 1, "names": ["/me"]}, end["gaps"])

    @harness.slow
    def test_a_handler_that_works_only_once(self):
        text = CONNECT + """
states, expiries = states_of(zk), {"": 0, "create /me:session expired": 1, "create /me:second expiry": 2}[FAULT]
zk.create("/me", ephemeral=True)
for n in range(1, expiries + 1):
    await_true(lambda: states.count("LOST") >= n)
    zk.retry(zk.create, "/me", ephemeral=True) if n <= %d else zk.retry(zk.exists, "/")
time.sleep(0.4)  # the work
""" + STOP
        self.assert_handled(self.only(text % 1, "create /me:session expired"))
        self.assert_finding(self.only(text % 1, "create /me:second expiry"), "wrong data", "lost-session")
        self.assert_handled(self.only(text % 2, "create /me:second expiry"))
        once = self.only(CONNECT + 'zk.create("/me", ephemeral=True)\n' + STOP, "create /me:second expiry")
        self.assertEqual((once["result"], once["reason"]), ("not reached", "not-sent"))

    def test_a_second_registration(self):
        row = self.only(CONNECT + 'zk.retry(zk.create, "/member-", ephemeral=True, sequence=True)\n' + STOP, "create /member-#:reply lost")
        self.assert_finding(row, "wrong data", "sequential-znode")

    @harness.slow
    def test_a_registration_without_its_data(self):
        text = CONNECT + """
zk.create("/api", ephemeral=True)
states = states_of(zk)
zk.set("/api", b"host:80")
if FAULT:
    await_true(lambda: "LOST" in states)
    zk.retry(zk.create, "/api", ephemeral=True)
"""
        self.assert_finding(self.only(text + STOP, "set /api:session expired"), "wrong data", "lost-session")
        self.assert_handled(self.only(text + '    zk.set("/api", b"host:81")\n' + STOP, "set /api:session expired"))

    @harness.slow
    def test_all_connections_break(self):
        self.assert_handled(self.only(CONNECT + """
other = connect()
other.exists("/")
states = states_of(zk), states_of(other)
zk.exists("/a")
await_true(lambda: not FAULT or all(s[:2] == ["SUSPENDED", "CONNECTED"] for s in states))
other.stop()
""" + STOP, "exists /a:connections lost"))

    @harness.slow
    def test_an_outage_keeps_the_session(self):
        self.assert_handled(self.only(CONNECT + """
first = zk.client_id
zk.retry(zk.exists, "/a")
states = states_of(zk)
await_true(lambda: not FAULT or "CONNECTED" in states or not zk.connected)
zk.retry(zk.exists, "/b")
assert zk.client_id == first
""" + STOP, "exists /a:outage"))

    @harness.slow
    def test_an_outage_that_is_longer_than_the_real_timeout(self):
        """The session has a timeout of 4 s, and survives. The command fails on purpose, for its line `again:`."""
        text = CONNECT.replace("zk = connect()", "zk = connect(timeout=4)") + """
first, states = zk.client_id, states_of(zk)
began = time.monotonic()
zk.retry(zk.exists, "/a")
await_true(lambda: not FAULT or "CONNECTED" in states)
assert not FAULT, "long=%s same_session=%s" % (time.monotonic() - began >= 8, zk.client_id == first)
"""
        status, out, err = self.explore(text, "--faults", "outage", "--outage", "8s")
        self.assertEqual(status, 1, out + err)
        self.assertIn("long=True same_session=True", out)
        self.assertRegex(out, "again: .* --outage=8s ")

    @harness.slow
    def test_a_client_that_is_cut_off_loses_its_container(self):
        text = CONNECT + """
subprocess.run([ZKCLI, "create", "-c", "/election"])
states = states_of(zk)
zk.retry(zk.create, "/election/me-", ephemeral=True, sequence=True)
await_true(lambda: not FAULT or "LOST" in states)
await_true(lambda: not FAULT or not zk.retry(zk.exists, "/election"))
zk.get_children("/election")
""".replace("ZKCLI", repr(program("zkcli"))) + STOP
        row = self.only(text, "create /election/me-#:cut off")
        self.assert_finding(row, "failed", "lost-session")
        self.assertIn("NoNodeError", row["error"])

    @harness.slow
    def test_a_change_while_the_session_is_expired(self):
        """Like Traefik, the client reads often before it waits, and reads nothing in its new session."""
        text = CONNECT + """
writer, changed, states = connect(), threading.Event(), states_of(zk)
for _ in range(4):
    zk.exists("/route", watch=lambda event: changed.set() if event.type == "CREATED" else None)
writer.create("/route")
await_true(lambda: changed.is_set() or "LOST" in states)
assert changed.is_set(), "old route"
writer.stop()
""" + STOP
        _, results, _ = self.results(text, "--faults", "cut-off", "--requests", "created *")
        self.assert_finding(results["created /route:cut off"], "failed", "lost-session")

    @harness.slow
    def test_a_hang_does_not_turn_a_slow_retry_into_one(self):
        """With two jobs, both runs that hang end before the slow one begins."""
        _, results, _ = self.results(CONNECT + """
for path in "/a", "/b", "/slow":
    try:
        zk.exists(path)
    except Exception:
        threading.Event().wait(8 if path == "/slow" else None)
""" + STOP, "--faults", "request-lost", "--requests", "exists *", "--jobs", "2")
        self.assertEqual([row["result"] for row in results.values()], ["hung", "hung", "handled"])

    @harness.slow
    def test_a_time_limit_of_the_command_is_awaited(self):
        """The command is silent for longer than a hang, and then fails with its own error."""
        text = CONNECT + 'zk.exists("/a")\nassert not FAULT or threading.Event().wait(5), "too late"\n' + STOP
        row = self.only(text, "exists /a:session expired")
        self.assert_finding(row, "failed", "unknown")
        self.assertIn("too late", row["text"])

    @harness.slow
    def test_a_silent_client_keeps_its_session_while_it_reconnects(self):
        """The client is silent for longer than a hang, and is then disconnected for a moment, as it is during its exit."""
        self.assert_handled(self.only(WITHOUT_A_LIBRARY + """
c.exists("/a")
if os.environ["PSEUDO_CLUSTER_FAULT"]:
    c.sock.recv(1)
    c = wire.Conn((host, int(port)))
    c.connect()
    time.sleep(4)
    c.drop()
    time.sleep(0.1)
    again = wire.Conn((host, int(port)))
    again.connect(sid=c.session.id, passwd=c.session.passwd)
    assert again.session.id == c.session.id
""", "exists /a:session expired"))
