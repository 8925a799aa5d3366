"""Tests the commands that give each test its own faults, verdict and report: --no-wait, `heal --armed` and `timeline --brief`."""

import json
import subprocess
import time

import harness
import launcher_case
from ensemble import program, wait_for


class Verdict(launcher_case.Case):
    def test_an_armed_fault_fails_its_own_test_and_spares_the_next(self):
        at = self.up(3)
        self.ok(at, "slow", "1", "--delay", "1ms")
        lasting = self.status(at)["faults"]
        for fault in "drop-reply --no-wait", "kill leader --at propose", "pause next-leader --at elected":
            self.ok(at, *fault.split())
            self.assertIn(fault.split()[-1], self.done(at, "heal", "--armed", code=1)["error"])
            self.assertEqual(self.status(at)["faults"], lasting)
        self.write_and_read(at)
        self.ok(at, "stepdown")
        self.ok(at, "wait", "serving", "3")
        self.ok(at, "heal", "--armed")

    def test_a_strike_in_an_earlier_test_excuses_nothing(self):
        at = self.up(1)
        self.ok(at, "drop-reply", "--no-wait")
        self.pc(at, "cli", "create", "/a")
        self.assertEqual(self.pc(at, "heal", "--armed")[::2], (0, ""))
        self.ok(at, "drop-reply", "--no-wait")
        self.assertIn("drop-reply", self.done(at, "heal", "--armed", code=1)["error"])

    def test_run_judges_only_the_later_faults(self):
        first = '"$0" drop-reply --no-wait && "$0" heal --armed --allow-missed-faults'
        for later, code in ("slow-clients all --delay 1ms", 0), ("drop-request --no-wait", 1):
            script = f'{first} && "$0" {later}'
            status, _, err = self.pc(None, "run", "-q", "-n", "1", "--", "sh", "-c", script, program("pseudo-cluster"))
            self.assertEqual((status, err.count("drop-reply")), (code, 1), err)


class NamedTests(launcher_case.Case):
    def of(self, test, at, *words):
        """Runs a command for a test, and returns its exit code and messages."""
        self.env["PSEUDO_CLUSTER_TEST"] = test
        return self.pc(at, *words)[::2]

    def test_each_fault_ends_with_its_own_test(self):
        at = self.up(3)
        faults = {"a": "drop-reply --no-wait", "b": "kill leader --at propose", "": "pause next-leader --at elected"}
        for order in ("a", "b", ""), ("", "b", "a"):
            for test, fault in faults.items():
                self.assertEqual(self.of(test, at, *fault.split()), (0, ""))
            for test in order:
                armed = self.status(at)["faults"]
                code, error = self.of(test, at, "heal", "--armed", *["--own"] * bool(test))
                self.assertEqual((code, [name for name, fault in faults.items() if fault.split()[-1] in error]), (1, [test]), error)
                self.assertNotEqual(self.status(at)["faults"], armed)
            self.assertEqual(self.status(at)["faults"], [])

    def test_a_strike_in_another_test_excuses_nothing(self):
        at = self.up(1)
        self.of("a", at, "slow-clients", "all", "--delay", "1ms")
        self.of("b", at, "drop-reply", "--no-wait")
        self.pc(at, "cli", "create", "/a")
        self.of("a", at, "drop-reply", "--no-wait")
        self.assertEqual([self.of(test, at, "heal", "--armed", "--own")[0] for test in "ba"], [0, 1])

    def test_run_judges_a_test_that_has_not_ended(self):
        script = 'PSEUDO_CLUSTER_TEST=a "$0" drop-reply --no-wait && "$0" heal --armed || exit 9'
        self.assertEqual(self.pc(None, "run", "-q", "-n", "1", "--", "sh", "-c", script, program("pseudo-cluster"))[0], 1)


class FaultReachesTheService(launcher_case.Case):
    def test_the_closing_of_a_session_is_no_request(self):
        at = self.up(1)
        host, port = self.status(at)["connect"].split(":")
        client = self.conn((host, int(port)))
        self.ok(at, "drop-request", "--no-wait")
        client.close_session()
        self.assertIn("drop-request", self.done(at, "heal", "--armed", code=1)["error"])

    def test_every_warns_if_it_is_stopped_before_its_first_fault(self):
        at = self.up(1)
        with subprocess.Popen([program("pseudo-cluster"), "-C", at, "every", "1h", "drop-reply"], env=self.env, text=True,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as every:
            try:
                wait_for("the first run", lambda: "drop-reply" in self.ok(at, "--json", "timeline"))
            finally:
                every.terminate()
            self.assertIn("every: warning: ", every.communicate()[1])


class Surprises(launcher_case.Case):
    def test_other_data_of_an_absent_znode(self):
        at = self.up(1)
        warns = {words: "warning" in self.pc(at, "assert", "znode", *words.split())[2] for words in ("/a != x", "/a = absent", "/ != x")}
        self.assertEqual(warns, {"/a != x": True, "/a = absent": False, "/ != x": False})

    def test_a_timestamp_is_no_sequence_number(self):
        at = self.up(1)
        client = self.kazoo(self.status(at)["connect"])
        client.create("/providers/a%3D1800000000123", ephemeral=True, makepath=True)
        client.create("/lock/host1", ephemeral=True, sequence=True, makepath=True)
        for command in "assert watches owner:%s = 0", "expire --owner %s":
            self.assertEqual([self.pc(at, *(command % path).split())[0] == 0 for path in ("/providers", "/lock")], [False, True])

    def test_the_session_of_a_killed_client(self):
        at = self.up(1)
        self.assertEqual(self.ok(at, "--json", "sessions", "--disconnected"), "")
        with subprocess.Popen([program("zkcli"), "-server", self.status(at)["connect"]], stdin=subprocess.PIPE, text=True,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as client:
            print("create -e /provider", file=client.stdin, flush=True)
            self.ok(at, "wait", "ephemerals", "1")
            client.kill()
        wait_for("the end of the connection", lambda: self.ok(at, "--json", "sessions", "--disconnected"))

        session, = self.objects(at, "sessions", "--disconnected")
        self.assertEqual((session["ephemerals"], session["owns"]), (1, ["/provider"]))
        self.assertIn(session["pid"], (client.pid, None))
        self.assertIn(session["session"], self.ok(at, "sessions", "--disconnected"))
        self.assertEqual(self.pc(at, "--json", "sessions", "--exact")[:2], (0, ""))


class Scopes(launcher_case.Case):
    def test_a_fault_of_a_setup_lasts_until_the_end_of_its_scope(self):
        at = self.up(3)
        faults = "drop-reply --no-wait", "kill leader --at propose", "pause next-leader --at elected"
        for of_setup, of_test in zip(faults, faults[1:] + faults[:1], strict=False):
            self.ok(at, *of_setup.split())
            armed = self.status(at)["faults"]
            self.ok(at, "heal", "--armed", "--defer", "module")
            self.ok(at, *of_test.split())
            for scope, missed, left in ("test", of_test, armed), ("module", of_setup, []):
                error = self.done(at, "heal", "--armed", "--scope", scope, code=1)["error"]
                self.assertEqual([fault for fault in faults if fault.split()[-1] in error], [missed])
                self.assertEqual(self.status(at)["faults"], left)

    def test_run_ends_all_scopes(self):
        for later, code in ("true", 1), ('! "$0" cli create /a', 0):
            script = f'"$0" drop-reply --no-wait && "$0" heal --armed --defer module && {later} && "$0" heal --armed || exit 9'
            status, _, err = self.pc(None, "run", "-q", "-n", "1", "--", "sh", "-c", script, program("pseudo-cluster"))
            self.assertEqual(status, code, err)

    @harness.slow
    def test_a_session_belongs_to_the_tests_in_which_it_was_connected(self):
        for fault in "restart", "kill", "drop-clients":
            at = self.up(3)
            self.ok(at, "heal", "--armed")
            host, port = self.status(at)["servers"][0]["client"].split(":")
            client = self.conn((host, int(port)))
            client.get("/", watch=True)
            self.ok(at, fault, "1")

            def is_known(*filters, at=at):
                return "unknown" not in json.loads(self.pc(at, "--json", "assert", "--timeout", "1ms", "watches", *filters, "0")[1])

            self.assertFalse(is_known(), "its own test")
            self.ok(at, "heal", "--armed", "--scope", "test")
            self.assertFalse(is_known(), "a shared teardown")
            self.ok(at, "heal", "--armed", "--defer", "module")
            self.assertTrue(is_known(), "the next test")
            self.assertFalse(is_known(f"session:{client.session.id:#x}"))
            self.assertEqual(self.ok(at, "--json", "sessions", "--exact"), "")

    def test_a_session_of_a_setup_belongs_to_each_test_of_its_scope(self):
        at = self.up(1)
        self.ok(at, "heal", "--armed")
        host, port = self.status(at)["connect"].split(":")
        self.conn((host, int(port))).get("/", watch=True)
        self.ok(at, "heal", "--armed", "--defer", "class")
        self.ok(at, "drop-clients", "all")
        for ended, code in ("test", 1), ("class", 0):
            self.ok(at, "heal", "--armed", "--scope", ended)
            self.ok(at, "heal", "--armed", "--defer", "module")
            self.assertEqual(self.pc(at, "assert", "--timeout", "1ms", "watches", "0")[0], code)

    def test_a_later_session_may_replace_that_of_a_setup(self):
        for end, code in ("close in the setup", 0), ("close", 1), ("expire --all", 1), ("reset", 1):
            at = self.up(1)
            host, port = self.status(at)["connect"].split(":")
            service = self.conn((host, int(port)))
            service.get("/")
            if end == "close in the setup":
                service.close_session()
            self.ok(at, "heal", "--armed", "--defer", "module")

            if end == "close":
                service.close_session()
            elif code:
                self.ok(at, *end.split())
            self.conn((host, int(port))).get("/", watch=True)
            self.ok(at, "drop-clients", "all")
            self.ok(at, "heal", "--armed", "--scope", "test")
            self.ok(at, "heal", "--armed", "--defer", "module")
            self.assertEqual(self.pc(at, "assert", "--timeout", "1ms", "watches", "0")[0], code, end)

    @harness.slow
    def test_the_exact_list_of_sessions_needs_each_server(self):
        at = self.up(3)
        self.ok(at, "pause", "follower")
        self.assertEqual([self.pc(at, "sessions", *words)[0] for words in ([], ["--exact"])], [0, 1])


class NoWait(launcher_case.Case):
    def test_a_partition_that_ends_undetected(self):
        at = self.cluster()
        self.ok(at, "up", "3", "--tick", "60s")
        self.assertEqual(self.done(at, "isolate", "leader", "--no-wait")["outcome"], "pending")
        self.ok(at, "assert", "writes", "unavailable")
        self.ok(at, "heal")
        status, _, err = self.pc(at, "heal", "--armed")
        self.assertEqual((status, err.count("warning: isolate")), (0, 1), err)
        self.assertIn("warning: ", self.pc(at, "isolate", "leader", "--for", "1ms")[2])

    @harness.slow
    def test_a_detected_partition_gives_no_warning(self):
        at = self.cluster()
        self.ok(at, "up", "3", "--tick", "200ms")
        self.assertNotIn("missed", self.done(at, "isolate", "leader")["facts"])

    def test_an_outage_outlasts_its_command(self):
        at = self.up(3)
        self.ok(at, "kill", "leader", "--outage", "1h", "--no-wait")
        self.ok(at, "assert", "running", "2")
        self.ok(at, "assert", "writes", "unavailable")
        self.assertNotEqual(self.status(at)["faults"], [])
        self.ok(at, "heal")
        self.ok(at, "heal", "--armed")

    @harness.slow
    def test_each_operation_is_completed_in_the_background(self):
        at = self.up(3)
        for command, restarted in ("lose-data 1", 1), ("restart all", 3), ("restart all --rolling", 3):
            old = {server["pid"] for server in self.status(at)["servers"]}
            self.ok(at, *command.split(), "--no-wait")

            def has_new_processes(old=old, restarted=restarted):
                return sum(server["serving"] and server["pid"] not in old for server in self.status(at)["servers"]) == restarted

            wait_for(command, has_new_processes)
            self.ok(at, "wait", "serving")
        self.ok(at, "heal", "--armed")

    @harness.slow
    def test_the_fault_has_begun_when_the_command_returns(self):
        at = self.up(3)
        self.ok(at, "pause", "1")
        for command, condition in ("resume 1", "running 3"), ("stop 1", "running 2"), ("partition 1 / 2 / 3", "writes unavailable"):
            self.ok(at, *command.split(), "--no-wait")
            self.ok(at, "assert", *condition.split())
            self.ok(at, "heal", "--all")
            self.ok(at, "wait", "serving")
        for command in "drop-links leader", "stepdown --to follower":
            epoch = self.status(at)["epoch"]
            self.ok(at, *command.split(), "--no-wait")
            self.ok(at, "wait", "epoch", ">", str(epoch))
            self.ok(at, "wait", "serving")

    @harness.slow
    def test_a_failure_in_the_background_fails_the_test(self):
        at = self.cluster()
        self.ok(at, "up", "3", "--tick", "60s")
        self.ok(at, "isolate", "leader", "--no-wait", "--timeout", "3s")
        wait_for("the timeout", lambda: self.pc(at, "heal", "--armed")[0] == 1)


class Report(launcher_case.Case):
    def test_times_and_expired_sessions_of_one_test(self):
        at = self.cluster()
        self.ok(at, "up", "1", "--tick", "100ms")
        began = time.time()
        zk = self.kazoo(self.status(at)["connect"])
        zk.create("/worker", ephemeral=True)
        session = hex(zk.client_id[0])
        self.ok(at, "drop-clients", "--cut", "--owner", "/worker")
        self.ok(at, "wait", "ephemerals", "0")

        report = self.ok(at, "timeline", "--brief", "--since", f"@{began}")
        self.ok(at, "heal")
        self.assertRegex(report, rf"(?m)^\d\d:\d\d:\d\d\.\d\d\d .*expired session {session}")
        self.assertRegex(report, r"\nnow: zoo1 .*\n$")
        self.assertNotIn("boot", report)
        self.assertIn("boot", self.ok(at, "timeline", "--brief"))
