"""Tests the conditions about the time since a mark: `always`, `expirations` and `writes-without-lock`."""
import json
import os
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import harness
import launcher_case
import needs
import wire
from ensemble import program, wait_for

PASSWD_OF_LAUNCHER = b"pseudo-cluster\0\0"
CONNECT = wire.i(0) + wire.q(0) + wire.i(10000) + wire.q(0) + wire.buf(bytes(16))
ANY_PROVIDER = ("always", "children", "/providers", ">=", "1", "since:m")
NO_STALE_WRITE = ("writes-without-lock", "/orders", "lock:/lock", "=", "0")
# A child inherits the peak memory of its parent, so a small process starts the command.
MEASURE = """
import os, sys
_, status, used = os.wait4(os.posix_spawn(sys.argv[1], sys.argv[1:], os.environ), 0)
print(os.WEXITSTATUS(status), round(used.ru_utime + used.ru_stime, 2), used.ru_maxrss)
"""


class Case(launcher_case.Case):
    def start(self, n=1, *options):
        self.at = self.cluster()
        self.ok(self.at, "up", str(n), *options)
        return self.client()

    def client(self, server=None, **kw):
        """Returns a session at this server, or at the leader."""
        status = self.status(self.at)
        address = next(s["client"] for s in status["servers"] if s["id"] == (server or status["leader"]))
        host, _, port = address.rpartition(":")
        return self.conn((host, int(port)), **kw)

    def mark(self):
        self.ok(self.at, "sessions", "--mark", "m")

    def holds(self, *words):
        return self.objects(self.at, "assert", *words)[0]

    def fails(self, *words):
        result = self.objects(self.at, "assert", *words, code=1)[0]
        self.assertNotEqual(result["is"], "unknown", result)
        return result

    def unknown(self, *words):
        result = self.objects(self.at, "assert", *words, code=1)[0]
        self.assertEqual(result["is"], "unknown", result)
        return result["unknown"]

    def provide(self, zk):
        zk.create("/providers")
        zk.create("/providers/a")
        self.mark()


class Marks(Case):
    @harness.slow
    def test_several_processes_set_the_same_mark(self):
        self.start().create("/providers")
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(lambda _: self.mark(), range(200)))
        self.holds("always", "children", "/providers", "=", "0", "since:m")
        self.holds("requests", "/providers", "since:m", "=", "0")


class LongData(Case):
    def test_a_busy_znode_is_read_at_one_moment(self):
        zk, size = self.start(), 900_000
        zk.create("/a", b"0" * size)
        self.assertEqual(self.holds("znode", "/a")["is"], f"present with {size} bytes")
        with ThreadPoolExecutor(2) as pool:
            checks = [pool.submit(self.holds, "znode", "/a", "!=", "x") for _ in range(2)]
            version = 0
            while not all(check.done() for check in checks):
                version = zk.set("/a", b"%d" % (version % 10) * size).version
        for data in (check.result()["is"].strip("'") for check in checks):
            self.assertEqual((len(data), len(set(data))), (size, 1))


class Always(Case):
    def test_a_failure_has_its_story(self):
        self.provide(self.start(3))
        self.ok(self.at, "kill", "leader")
        self.holds(*ANY_PROVIDER)

        zk = self.client()
        pid = os.getpid() if needs.SOCK_DIAG.allows("the pid") else None
        if pid:
            wait_for("the process", lambda: self.pc(self.at, "assert", "requests", f"client:{pid}", ">=", "0")[0] == 0)
        deleted = zk.ok(wire.DELETE, wire.versioned("/providers/a")).zxid
        created = zk.ok(wire.CREATE, wire.create("/providers/a")).zxid
        result = self.fails(*ANY_PROVIDER)
        found = result["violation"]
        self.assertEqual((result["is"], found["zxid"], found["until"], found["session"], found.get("pid"), found["operation"]),
                         ("0", hex(deleted), hex(created), hex(zk.session.id), pid, "delete /providers/a"))
        self.assertIn("killed", found["fault"])
        self.assertEqual(found["time"] + found["false_ms"], zk.exists("/providers/a").ctime)

        status, _, err = self.pc(self.at, "wait", "--timeout", "0", *ANY_PROVIDER)
        self.assertEqual(status, 1)
        self.assertIn(result["story"], err)
        self.mark()
        self.holds(*ANY_PROVIDER)

    def test_a_shifted_clock_gives_no_false_times(self):
        zk = self.start()
        self.provide(zk)
        self.ok(self.at, "clock", "all", "+1h")
        zk.ok(wire.DELETE, wire.versioned("/providers/a"))
        found = self.fails(*ANY_PROVIDER)["violation"]
        self.assertEqual((found["false_ms"], found["fault"]), (None, None))

    def test_a_multi_is_one_step_and_a_failed_one_is_none(self):
        zk = self.start()
        self.provide(zk)
        delete = (wire.DELETE, wire.versioned("/providers/a"))
        zk.multi(delete, (wire.CREATE, wire.create("/providers/a")))
        zk.multi(delete, (wire.CHECK, wire.versioned("/missing")))
        self.holds(*ANY_PROVIDER)

    def test_without_a_mark_it_begins_at_up_or_reset(self):
        zk = self.start(3)
        self.holds("always", "znode", "/a", "=", "absent")
        self.holds("always", "children", "/zookeeper", "=", "2")
        zk.create("/a", b"x")
        self.assertIn("warning", self.pc(self.at, "assert", "always", "znode", "/a", "!=", "y")[2])
        self.assertIsNone(self.fails("always", "znode", "/a")["violation"]["zxid"])
        self.ok(self.at, "save", "with-a")
        zk.set("/a", b"y")

        self.mark()
        self.ok(self.at, "reset", "with-a")
        self.holds("always", "znode", "/a", "=", "x")
        self.assertEqual(self.pc(self.at, "assert", "always", "znode", "/a", "since:m")[0], 4)

    def test_ephemerals_of_a_client(self):
        zk, other = self.start(), self.client()
        zk.create("/e", flags=wire.EPHEMERAL)
        other.create("/f", flags=wire.EPHEMERAL)
        self.mark()
        other.close_session()
        for selected in ("/e", "owner:/e", f"session:{zk.session.id:#x}"):
            self.holds("always", "ephemerals", selected, "since:m", "=", "1")
        self.assertEqual(self.fails("always", "ephemerals", "since:m", "=", "2")["violation"]["operation"], "closeSession")
        self.unknown("always", "ephemerals", "owner:/none", "since:m", "=", "0")
        self.unknown("always", "ephemerals", "session:0x123", "since:m", "=", "0")

    def test_a_proposal_without_a_quorum_does_not_count(self):
        zk = self.start(3)
        self.provide(zk)
        self.ok(self.at, "pause", "followers")
        zk.send(wire.DELETE, wire.versioned("/providers/a"))
        wait_for("the proposal", lambda: "delete" in self.ok(self.at, "log", "--server", "leader"))
        self.holds(*ANY_PROVIDER)
        self.ok(self.at, "resume", "all")
        zk.reply()
        self.fails(*ANY_PROVIDER)

    def test_a_mark_while_all_servers_are_down(self):
        zk = self.start(3)
        zk.create("/providers")
        zk.create("/providers/a")
        self.ok(self.at, "kill", "all")
        self.mark()
        self.assertIn("no leader", self.unknown("--timeout", "300ms", *ANY_PROVIDER))
        self.ok(self.at, "start", "all")
        self.holds(*ANY_PROVIDER)

    def test_the_history_comes_from_a_server_that_has_all_of_it(self):
        zk = self.start(3)
        self.provide(zk)
        deleted = zk.ok(wire.DELETE, wire.versioned("/providers/a")).zxid
        zk.create("/providers/a")
        for _ in range(600):  # more than the leader keeps for a DIFF
            zk.send(wire.SET, wire.set_data("/providers", bytes(8000)))
        for _ in range(600):
            zk.reply()

        for server in "1", "2":
            self.ok(self.at, "lose-data", server)
            self.ok(self.at, "wait", "serving")
        self.assertEqual(self.fails(*ANY_PROVIDER)["violation"]["zxid"], hex(deleted))
        status, out, err = self.pc(self.at, "log")
        self.assertEqual((status, hex(deleted) in out, err), (0, True, ""))

        self.ok(self.at, "lose-data", "3")
        self.ok(self.at, "wait", "serving")
        self.assertIn("snapshot", self.unknown(*ANY_PROVIDER))
        self.unknown(*NO_STALE_WRITE)
        self.assertRegex(self.pc(self.at, "log")[2], r"zxid 0x[0-9a-f]+")
        self.mark()
        self.holds(*ANY_PROVIDER)

    def test_a_new_history_does_not_continue_the_mark(self):
        for n in 1, 3:
            self.at = self.cluster(f"of{n}")
            self.ok(self.at, "up", str(n))
            self.mark()
            self.pc(self.at, "lose-data", "all")
            self.ok(self.at, "wait", "serving")
            zk = self.client()
            for _ in range(5):
                zk.set("/", b"")
            self.assertIn("lost", self.unknown("always", "znode", "/", "since:m"))
            self.mark()
            self.holds("always", "znode", "/", "since:m")

    def test_a_lost_violation_is_not_forgotten(self):
        zk = self.start(3)
        self.provide(zk)
        self.client(1).sync()
        self.ok(self.at, "stop", "1")
        self.client().ok(wire.DELETE, wire.versioned("/providers/a"))
        for command in "kill 3", "lose-data 2", "restart 1", "wait leader":
            self.pc(self.at, *command.split())
        self.holds("children", "/providers", "=", "1")
        self.assertIn("lost", self.unknown(*ANY_PROVIDER))

    def test_the_report_of_a_run_has_the_story(self):
        with open(os.path.join(self.folder, "s.sh"), "w") as script:
            script.write("cli create /a\nsessions --mark m\ncli delete /a\ncli create /a\nassert always znode /a since:m\n")
        self.assertEqual(self.pc(None, "run", "-n", "1", "--faults", "s.sh", "--report", "r.html", "--junit", "r.xml")[0], 1)
        for name in "r.html", "r.xml":
            with open(os.path.join(self.folder, name)) as report:
                self.assertRegex(report.read(), r"0x[0-9a-f]+,.{20,30}:.delete.\\?/a")

    def test_an_absent_parent_gets_a_form_that_works(self):
        zk = self.start()
        self.mark()
        zk.create("/masters")
        zk.create("/masters/a", flags=wire.EPHEMERAL)
        err = self.pc(self.at, "assert", "always", "children", "/masters", "<=", "1", "since:m")[2]
        self.assertEqual(self.holds(*shlex.split(err.rpartition(": ")[2]))["count"], 1)

    def test_each_condition_names_a_filter_that_it_rejects(self):
        [rows] = [row["conditions"] for row in self.objects(None, "help") if row["name"] == "assert"]
        for row in rows:
            subject = [{"znode": "/a", "server": "1"}[row["subject"]["type"]]] if row["subject"] else []
            accepted = [one["name"] for one in row["filters"]]
            word = "lock:/b" if "lock" not in accepted and "since" in accepted else "client:1" if "lock" in accepted else "since:m"
            for rest in [word, "=", "0"], ["=", "0", word]:
                status, _, err = self.pc(None, "assert", row["name"], *subject, *["lock:/b"] * ("lock" in accepted), *rest)
                self.assertEqual((status, f"filter '{word}'" in err), (2, True), err)

    def test_malformed_conditions(self):
        for words in (["always"], ["always", "watches", "=", "0"], ["always", "always", "znode", "/a"], ["children", "/a", "since:m", "1"],
                      ["always", "children", "/a", "since:m", "1", "since:n"], ["always", "children", "/a", "client:1", "1"],
                      ["writes-without-lock", "/a/*", "lock:/b", "0"],
                      ["expirations", "/a", "0"], ["writes-without-lock", "/a", "0"], ["writes-without-lock", "/a", "lock:b", "0"]):
            self.assertEqual(self.pc(None, "assert", *words)[0], 2, words)


class WritesWithoutLock(Case):
    def contend(self, zk):
        return zk.create("/lock/c-", flags=wire.EPHEMERAL_SEQUENTIAL)

    def start(self):
        zk = super().start()
        zk.create("/lock")
        self.held = self.contend(zk)
        zk.create("/orders")
        return zk

    def test_a_contender_is_not_the_owner(self):
        owner, waiter = self.start(), self.client()
        self.contend(waiter)
        self.holds(*NO_STALE_WRITE)
        written = waiter.set("/orders", b"x").mzxid
        owner.close_session()
        waiter.create("/orders/1")

        result = self.fails(*NO_STALE_WRITE)
        found = result["violation"]
        self.assertEqual((result["count"], found["zxid"], found["session"], found["owner"], found["owner_znode"]),
                         (1, hex(written), hex(waiter.session.id), hex(owner.session.id), self.held))

    def test_writes_that_are_right(self):
        owner, other = self.start(), self.client()
        write = (wire.SET, wire.set_data("/orders", b"x"))
        other.multi((wire.CHECK, wire.versioned(self.held)), write)
        other.multi(write, (wire.CHECK, wire.versioned("/missing")))
        owner.create("/orders/e", flags=wire.EPHEMERAL)
        owner.multi((wire.DELETE, wire.versioned(self.held)), write)
        owner.close_session()
        other.multi(write, (wire.CREATE, wire.create("/lock/c-", flags=wire.EPHEMERAL_SEQUENTIAL)))
        self.holds(*NO_STALE_WRITE)

        # The lock can lie below the data.
        self.contend(self.client())
        self.holds("writes-without-lock", "/", "lock:/lock", "=", "0")

    def test_a_check_of_a_fixed_name_is_no_fence(self):
        owner, former = self.start(), self.client()
        owner.create("/e", flags=wire.EPHEMERAL)
        ops = (wire.CHECK, wire.versioned("/e")), (wire.SET, wire.set_data("/orders", b"x"))
        condition = "writes-without-lock", "/orders", "lock:/e", "since:m", "=", "0"
        self.mark()
        owner.multi(*ops)
        self.holds(*condition)

        former.multi(*ops)
        found = self.fails(*condition)["violation"]
        self.assertEqual((found["session"], found["owner"]), (hex(former.session.id), hex(owner.session.id)))

    def test_a_lock_whose_children_are_not_sequential(self):
        zk = self.start()
        zk.ok(wire.DELETE, wire.versioned(self.held))
        zk.create("/lock/owner", flags=wire.EPHEMERAL)
        zk.create("/lock/port-0000008080", flags=wire.EPHEMERAL)  # the counter of the lock has not reached this number
        self.mark()
        zk.set("/orders", b"x")
        self.assertIn("sequential", self.unknown(*NO_STALE_WRITE))
        self.holds("writes-without-lock", "/orders", "lock:/lock/owner", "since:m", "=", "0")

    def test_a_path_behind_a_chroot_is_unknown(self):
        zk = self.start()
        condition = "writes-without-lock", "/jobs", "lock:/locks/jobs", "=", "0"
        for path in "/locks", "/locks/jobs", "/app", "/app/jobs2", "/app/locks", "/app/locks/jobs", "/app/locks/jobs/c":
            zk.create(path)
        self.holds(*condition)

        zk.create("/app/jobs")
        self.mark()
        zk.create("/app/jobs/1")
        self.assertIn("/app/jobs.", self.unknown(*condition, "since:m"))

    def test_the_owner_of_a_lock_has_no_chroot_that_excludes_the_lock(self):
        zk = self.start()
        zk.create("/metrics")
        zk.create("/metrics/lock", flags=wire.EPHEMERAL)
        zk.create("/metrics/jobs")
        self.holds("writes-without-lock", "/jobs", "lock:/lock", "=", "0")
        self.unknown("writes-without-lock", "/jobs", "lock:/metrics/lock", "=", "0")

    def test_only_a_write_before_the_first_owner_gets_the_advice_of_a_mark(self):
        zk = self.start()
        zk.ok(wire.DELETE, wire.versioned(self.held))
        zk.set("/orders", b"x")
        self.assertNotIn("--mark", self.pc(self.at, "assert", *NO_STALE_WRITE)[2])
        self.assertIn("--mark", self.pc(self.at, "assert", "writes-without-lock", "/orders", "lock:/untaken", "0")[2])

    def test_a_path_without_writes_causes_a_warning(self):
        self.start()
        status, _, err = self.pc(self.at, "assert", "writes-without-lock", "/ordres", "lock:/lock", "=", "0")
        self.assertEqual((status, "warning" in err), (0, True))


class Expirations(Case):
    def test_by_timeout_and_by_command(self):
        closing = self.start(1, "--tick", "50ms", "--set", "maxSessionTimeout=30000")
        closing.close_session()
        silent = self.client(connect=False)
        silent.connect(timeout=1)  # it gets two ticks
        self.ok(self.at, "wait", "expirations", "=", "1")
        found = self.fails("expirations", "=", "0")["violation"]
        ends = [t["zxid"] for t in self.objects(self.at, "log", "--session", found["session"]) if t["type"] == "closeSession"]
        self.assertEqual((found["session"], [found["zxid"]], found["fault"]), (hex(silent.session.id), ends, None))

        self.mark()
        self.holds("expirations", "since:m", "=", "0")
        self.holds("expirations", f"session:{silent.session.id:#x}", "=", "1")
        self.ok(self.at, "reset")
        self.holds("expirations", "=", "0")

    @needs.LINUX.required
    def test_the_process_of_a_session_without_requests(self):
        self.start()
        me = f"client:{os.getpid()}"
        self.holds("expirations", me, "=", "0")
        self.ok(self.at, "expire", "--all")
        self.assertIn("expire", self.fails("expirations", me, "=", "0")["violation"]["fault"])
        self.unknown("expirations", "client:nobody", "=", "0")

    def test_a_session_of_the_launcher_does_not_count(self):
        self.start().close_session()
        self.client(connect=False).connect(passwd=PASSWD_OF_LAUNCHER)
        self.assertEqual(self.done(self.at, "expire", "--all")["expired"], 1)
        self.holds("expirations", "=", "0")

    def test_a_session_that_its_client_never_received_does_not_count(self):
        self.start(3).close_session()
        self.ok(self.at, "pause", "followers")
        unanswered = self.client(connect=False)
        before = self.ok(self.at, "log", "--server", "leader")
        unanswered.send_frame(CONNECT)
        wait_for("the proposal", lambda: self.ok(self.at, "log", "--server", "leader") != before)
        self.ok(self.at, "drop-clients", "leader")
        self.ok(self.at, "resume", "all")

        self.assertEqual(self.done(self.at, "expire", "--all")["expired"], 1)
        self.holds("expirations", "=", "0")

    def test_a_session_counts_when_a_delayed_reply_has_been_sent(self):
        self.start().close_session()
        self.ok(self.at, "slow-clients", "all", "--delay", "50ms")
        self.client()
        self.ok(self.at, "slow-clients", "all", "--silent")
        self.client(connect=False).send_frame(CONNECT)
        wait_for("the second session", lambda: len(self.objects(self.at, "sessions")) == 2)
        self.assertEqual(self.done(self.at, "expire", "--all")["expired"], 2)
        self.holds("expirations", "=", "1")

    def test_an_expiry_without_a_quorum_does_not_count(self):
        zk = self.start(3)
        old = self.leader(self.at)["name"]
        self.ok(self.at, "isolate", old, "--no-wait")
        self.assertEqual(self.pc(self.at, "expire", "--timeout", "100ms", hex(zk.session.id))[0], 5)
        self.unknown("--timeout", "300ms", "expirations", "=", "0")
        self.ok(self.at, "kill", old, "--no-wait")
        self.ok(self.at, "restart", ",".join(sorted({"zoo1", "zoo2", "zoo3"} - {old})))
        self.holds("expirations", "=", "0")


class Reading(Case):
    def test_no_fault_for_clients_affects_a_condition(self):
        zk = self.start(3)
        data = bytes(range(256)) * 300
        zk.create("/a", data)
        with open(os.path.join(self.folder, "data"), "wb") as file:
            file.write(data)
        self.ok(self.at, "drop-clients", "all", "--refuse")
        self.holds("--file", "znode", "/a", "=", "data")
        self.holds("children", "/", "=", "2")

    def test_a_wait_has_no_session_and_outlasts_an_election(self):
        self.start(3).close_session()
        waiting = subprocess.Popen([program("pseudo-cluster"), "-C", self.at, "--json", "wait", "znode", "/ready"], env=self.env,
                                   stdout=subprocess.PIPE)
        self.addCleanup(waiting.communicate)
        self.addCleanup(waiting.kill)
        self.ok(self.at, "kill", "leader")
        self.assertEqual(self.objects(self.at, "sessions"), [])
        self.client().create("/ready", b"x")
        self.assertEqual(json.loads(waiting.stdout.readline())["is"], "'x'")


class Cost(Case):
    def write(self, zk, numbers):
        """Sends two transactions for each number. The znodes remain, so that the tree grows with the log."""
        for first in range(0, len(numbers), 500):
            for number in numbers[first:first + 500]:
                zk.send(wire.CREATE, wire.create(f"/providers/{number}", b"x"))
                zk.send(wire.SET, wire.set_data("/providers", b"x"))
            self.assertEqual({zk.reply().err for _ in range(1000)}, {0})

    def measure(self, words, code):
        """Returns the processor time in seconds, and the peak memory in kB."""
        done = subprocess.run([sys.executable, "-S", "-c", MEASURE, program("pseudo-cluster"), "-C", self.at, "--json", "assert", *words],
                              env=self.env, capture_output=True, text=True, check=True)
        result, used = done.stdout.splitlines()
        status, seconds, peak = used.split()
        self.assertEqual((int(status), json.loads(result).get("unknown")), (code, None), result)
        return float(seconds), int(peak)

    @harness.slow
    @needs.LINUX.required
    def test_100000_transactions(self):
        conditions = {ANY_PROVIDER: 0, ("always", "ephemerals", "=", "0"): 0, ("always", "znode", "/providers", "!=", "x"): 1,
                      ("writes-without-lock", "/providers", "lock:/lock", "=", "0"): 1, ("expirations", "=", "0"): 1}
        self.start(1, "--fast", "--set", "snapCount=60000")
        self.ok(self.at, "expire", "--all")
        zk = self.client()
        self.provide(zk)
        self.write(zk, range(10000))
        before = {words: self.measure(words, code) for words, code in conditions.items()}

        self.write(zk, range(10000, 50000))
        self.ok(self.at, "sessions", "--mark", "late")
        conditions[(*ANY_PROVIDER[:-1], "since:late")] = 0  # begins with a snapshot
        for words, code in conditions.items():
            seconds, peak = self.measure(words, code)
            print(f"# {' '.join(words)}: {seconds:.2f} s, {peak} kB; after 20,000 transactions: {before.get(words)}")
            self.assertLess(seconds, 1, words)
            if words in before:
                self.assertLess(peak, before[words][1] + 2000, words)
