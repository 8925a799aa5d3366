"""Tests commands that overlap or are interrupted. tests/sim/supervisor tries the rules in all orders."""
import contextlib
import os
import pathlib
import signal
import subprocess

import launcher_case
import needs
from ensemble import DEADLINE, program, wait_for
from overlap_sequences import late_exit
from sequence_base import FAILED, NOT_RUNNING, REFUSED, events_of


class Case(launcher_case.Case):
    def begin(self, *options):
        self.dir = self.cluster()
        self.ok(self.dir, "up", "3", "--fast", *options)
        self.ok(self.dir, "cli", "create", "/a")

    def spawn(self, *args):
        process = subprocess.Popen([program("pseudo-cluster"), "-C", self.dir, *args], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, text=True, cwd=self.folder, env=self.env)
        self.addCleanup(process.stdout.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def spawn_until(self, text, *args):
        process = self.spawn(*args)
        self.assertTrue(any(text in line for line in process.stdout), f"`{args[0]}` has ended before it printed {text}")
        return process

    def interrupt(self, process):
        process.send_signal(signal.SIGINT)
        process.wait(DEADLINE)

    def events(self, kind):
        self.ok(self.dir, "timeline")
        return [event for event in events_of(self.dir) if event["kind"] == kind]

    def states(self):
        return [server["state"] for server in self.status(self.dir)["servers"]]


class LateExit(Case):
    def setUp(self):
        super().setUp()
        needs.LINUX.require()
        self.begin()
        self.log = pathlib.Path(self.dir, "data/zoo2/version-2/log.sqlite").open("rb")
        self.addCleanup(self.log.close)

    @contextlib.contextmanager
    def while_zoo2_exits(self, *args):
        with late_exit(self.servers(self.dir)["zoo2"]["pid"]) as is_late:
            if not is_late:
                self.skipTest("ptrace is not permitted")
            process = self.spawn(*args)
            wait_for("the signal", lambda: self.events("killed") or self.events("stopped"))
            yield process

    def is_deleted(self):
        return os.fstat(self.log.fileno()).st_nlink == 0

    def deletions(self):
        return [event for event in self.events("fault") if event["text"].startswith("data deleted")]

    def test_a_start_waits_for_the_owner_and_names_it(self):
        with self.while_zoo2_exits("lose-data", "2") as owner:
            for command in ["start", "2"], ["restart", "2"], ["heal"], ["lose-data", "2"], ["damage", "2", "log"], ["reset"], ["remove", "2"]:
                code, _, err = self.pc(self.dir, *command, "--timeout", "50ms")
                self.assertEqual((code, "`lose-data 2`" in err), (REFUSED, True), (command, err))
            self.assertEqual((self.deletions(), self.is_deleted()), ([], False))
            waiter = self.spawn("heal")
        self.assertEqual((owner.wait(DEADLINE), waiter.wait(DEADLINE), self.is_deleted()), (0, 0, True))
        self.assertEqual([event["verb"] for event in self.events("started") if event["server"] == 2], ["up", "lose-data"])

    def test_a_waiting_command_prints_no_event_of_the_owner(self):
        with self.while_zoo2_exits("lose-data", "2"):
            waiter = self.spawn("--json", "start", "2", "--timeout", "500ms")
            self.ok(self.dir, "restart", "1")
            self.assertEqual((waiter.wait(DEADLINE), '"fact"' in waiter.stdout.read()), (REFUSED, False))

    def test_other_servers_and_the_status_do_not_wait(self):
        with self.while_zoo2_exits("lose-data", "2") as owner:
            self.ok(self.dir, "restart", "1")
            self.ok(self.dir, "status")
        self.assertEqual(owner.wait(DEADLINE), 0)

    def test_a_job_is_completed_after_ctrl_c(self):
        with self.while_zoo2_exits("lose-data", "2") as owner:
            self.interrupt(owner)
            self.assertEqual(self.deletions(), [])
        self.ok(self.dir, "wait", "state", "2", "=", "serving")
        self.assertEqual((len(self.deletions()), self.is_deleted()), (1, True))

    def test_a_change_of_a_setting_is_completed_after_ctrl_c(self):
        with self.while_zoo2_exits("restart", "2", "--set", "maxClientCnxns=77") as owner:
            self.interrupt(owner)
        wait_for("the start", lambda: len(self.events("started")) == 4)
        self.assertIn("maxClientCnxns=77", pathlib.Path(self.dir, self.servers(self.dir)["zoo2"]["cfg"]).read_text())

    def test_down_completes_the_change_and_starts_no_server(self):
        with self.while_zoo2_exits("lose-data", "2") as owner:
            down = self.spawn("down")
            wait_for("the end", lambda: "the supervisor exits" in pathlib.Path(self.dir, "logs/supervisor.log").read_text())
        self.assertEqual((down.wait(DEADLINE), owner.wait(DEADLINE), self.is_deleted()), (0, FAILED, True))
        self.assertEqual(len(self.events("started")), 3)

    def test_a_reset_is_completed_after_ctrl_c_and_other_commands_wait_for_it(self):
        with self.while_zoo2_exits("reset") as owner:
            self.interrupt(owner)
            self.assertIn("`reset`", self.pc(self.dir, "isolate", "1", "--timeout", "50ms")[2])
            waiter = self.spawn("up")
        self.assertEqual(waiter.wait(DEADLINE), 0)
        self.ok(self.dir, "assert", "znode", "/a", "=", "absent")

    def test_the_end_of_a_fault_does_not_restart_the_server_of_an_owner(self):
        with self.while_zoo2_exits("kill", "2", "--for", "500ms"):
            owner = self.spawn_until("deleting", "lose-data", "2")
            self.assertEqual(self.pc(self.dir, "start", "2", "--timeout", "600ms")[0], REFUSED)
        self.assertEqual(owner.wait(DEADLINE), 0)
        self.assertEqual([event["verb"] for event in self.events("started") if event["server"] == 2], ["up", "lose-data"])


class SlowStarts(Case):
    def setUp(self):
        super().setUp()
        self.begin("--set", "startWait=400")

    def test_reset_waits_for_a_removal(self):
        remove = self.spawn_until("(1 of", "remove", "3")
        self.ok(self.dir, "reset")
        self.assertEqual((remove.wait(DEADLINE), self.states()), (0, ["serving"] * 2))
        self.ok(self.dir, "assert", "znode", "/a", "=", "absent")

    def test_reset_removes_the_faults_that_keep_an_addition_from_finishing(self):
        add = self.spawn_until("joins", "add")
        self.ok(self.dir, "isolate", "1", "--no-wait")
        self.ok(self.dir, "pause", "2")
        self.ok(self.dir, "kill", "3", "--no-wait")
        self.assertEqual(self.pc(self.dir, "reset", "no-such-save")[0], REFUSED)
        self.assertTrue(self.status(self.dir)["faults"])

        self.ok(self.dir, "reset", "--timeout", "20s")
        self.assertEqual((add.wait(DEADLINE), self.states()), (0, ["serving"] * 4))
        self.ok(self.dir, "assert", "znode", "/a", "=", "absent")

    def test_lose_data_waits_for_a_change_of_the_members(self):
        add = self.spawn_until("joins", "add")
        self.ok(self.dir, "lose-data", "3")
        self.assertEqual(add.wait(DEADLINE), 0)
        self.assertEqual([event["verb"] for event in self.events("started")][3:], ["add"] * 4 + ["lose-data"])

    def test_a_second_reset_waits_until_the_first_one_has_served(self):
        first = self.spawn("reset")
        wait_for("the starts", lambda: len(self.events("started")) == 6)
        self.ok(self.dir, "reset")
        self.assertEqual((first.wait(DEADLINE), [event["state"] for event in self.events("serving")].count("leading")), (0, 3))

    def test_reset_ends_a_rolling_restart(self):
        rolling = self.spawn_until("restarts", "restart", "all", "--rolling", "--set", "startWait=1500")
        self.ok(self.dir, "reset")
        self.assertEqual(rolling.wait(DEADLINE), FAILED)
        self.assertEqual(self.states(), ["serving"] * 3)

    def test_up_completes_an_addition_after_a_restart(self):
        self.interrupt(self.spawn_until("joins", "add"))
        self.pc(self.dir, "restart", "follower", "--timeout", "1s")
        self.ok(self.dir, "up")
        self.assertEqual(self.states(), ["serving"] * 4)

    def test_heal_starts_a_killed_server_during_a_rolling_restart(self):
        rolling = self.spawn_until("(2 of 3)", "restart", "all", "--rolling")
        self.ok(self.dir, "kill", "1", "--no-wait")
        self.ok(self.dir, "heal", "--all")
        rolling.wait(DEADLINE)
        self.ok(self.dir, "wait", "state", "1", "=", "serving")


class Starts(Case):
    def test_each_start_names_its_command(self):
        self.begin()
        for command in "restart 1", "lose-data 1", "restart 1 --rolling", "reset", "add":
            self.ok(self.dir, *command.split())
        verbs = [event.get("verb") for event in self.events("started") if event["server"] == 1]
        self.assertEqual(verbs, ["up", "restart", "lose-data", "restart", "reset", "add"])

    def test_each_step_of_a_change_of_the_members_is_an_incident(self):
        self.begin()
        self.ok(self.dir, "add")
        self.assertEqual(len({event["op"] for event in self.events("started") if event["verb"] == "add"}), 4)

    def test_no_signal_leaves_the_servers_of_the_foreground_running(self):
        self.dir = self.cluster()
        for awaited in "logs/zoo3.log", None, None, None:
            up = self.spawn("up", "3", "--fast", "--foreground")
            if awaited:
                wait_for("the boot", pathlib.Path(self.dir, awaited).exists)
            else:
                up.stdout.readline()
            up.terminate()
            up.wait(DEADLINE)
            wait_for("the end of the cluster", lambda: self.pc(self.dir, "status")[0] == NOT_RUNNING)
            self.ok(self.dir, "down")
