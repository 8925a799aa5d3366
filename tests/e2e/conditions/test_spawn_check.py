"""Tests the options --check and --stdin of `spawn`."""
import os
import pathlib
import shlex
import signal
import subprocess
import sys

import harness
import needs
from ensemble import program, wait_for
from service_case import IDLE, Case, is_running, sample

WORKS = "test -e works || { echo no file; exit 7; }"


class Check(Case):
    def setUp(self) -> None:
        super().setUp()
        self.works = pathlib.Path(self.folder, "works")

    def test_the_start_repeats_it_with_the_folder_and_the_variables_of_the_service(self) -> None:
        check = 'echo "$MORE $ZOOKEEPER_CONNECT" >>checks; test "$(wc -l <checks)" -ge 2'
        self.spawn("a", IDLE, "--lazy", "--cwd", self.at, "--env", "MORE=x", "--check", check)
        checks = pathlib.Path(self.at, "checks")
        self.assertEqual(checks.read_text().splitlines(), ["x " + self.status(self.at)["connect"]] * 2)

        checks.unlink()
        self.do("restart service:a")
        self.assertEqual(len(checks.read_text().splitlines()), 2)
        self.fails(2, "spawn b --check", " ", "--", "true")

    def test_a_failure_shows_its_status_and_its_output(self) -> None:
        at_start = self.fails(5, "spawn a --lazy --timeout 300ms --check", WORKS, "--", *IDLE)
        self.works.touch()
        self.spawn("a", IDLE, "--lazy", "--check", WORKS)
        self.assert_green()

        self.works.unlink()
        for message in at_start, self.fails(5, "wait services --timeout 300ms"):
            self.assertIn("exited with 7", message)
            self.assertIn("| no file", message)

    def test_it_decides_whether_an_exit_with_0_was_intended(self) -> None:
        self.assertIn("| no file", self.fails(1, "spawn a --lazy --check", WORKS, "--", "true"))
        self.spawn("a", ("touch", "works"), "--lazy", "--check", WORKS)
        self.await_state("a", "exited")
        self.assert_green()
        self.works.unlink()
        self.assertIn("exited with 0", self.fails(5, "wait services --timeout 100ms"))

    def test_the_verdict_omits_it_for_a_service_that_the_test_has_disabled(self) -> None:
        self.works.touch()
        self.spawn("a", IDLE, "--lazy", "--check", WORKS)
        self.works.unlink()
        self.do("pause service:a")
        self.assertIn("paused", self.fails(0, "wait services"))
        self.do("kill service:a")
        self.assert_green()

        self.do("drop-clients all --cut")
        self.do("start service:a")
        self.assertIn("heal --all", self.fails(0, "wait services"))

    @needs.LINUX.required
    def test_no_process_of_a_check_outlasts_its_limit_or_its_command(self) -> None:
        leaves_group = shlex.join([sys.executable, "-c", "import os, signal; os.setsid(); os.mkdir(str(os.getpid())); signal.pause()"])
        self.works.touch()
        service = self.spawn("a", IDLE, "--lazy", "--check", f"test -e works || {{ echo waiting; {leaves_group} & wait; }}")
        self.works.unlink()

        def children() -> list[int]:
            return [int(path.name) for path in pathlib.Path(self.folder).iterdir() if path.name.isdigit()]

        with subprocess.Popen([program("pseudo-cluster"), "-C", self.at, "wait", "services"], env=self.env) as waiting:
            child = wait_for("the child of the check", children)[0]
            waiting.kill()
        wait_for("the end of the child", lambda: not is_running(child))

        self.assertIn("| waiting", self.fails(5, "wait services --timeout 100ms"))
        self.assertEqual([pid for pid in children() if is_running(pid)], [])
        self.do("down")
        self.assertFalse(is_running(service["checker"]))

    def test_a_killed_checker_is_a_failure(self) -> None:
        os.kill(self.spawn("a", IDLE, "--lazy", "--check", "true")["checker"], signal.SIGKILL)
        self.assertIn("no result", self.fails(1, "wait services"))

    @needs.SOCK_DIAG.required
    def test_its_sessions_are_not_those_of_the_service(self) -> None:
        check = shlex.join(sample("of-check")) + f" & {shlex.quote(program('pseudo-cluster'))} wait znode /of-check"
        service = self.spawn("a", sample("a"), "--check", check)
        self.do("assert ephemerals = 2")
        self.do("assert ephemerals service:a = 1")
        self.do(f"assert ephemerals client:{service['checker']} = 1")

    @harness.slow
    def test_the_end_of_a_test_gives_it_30_seconds(self) -> None:
        self.works.touch()
        self.spawn("a", IDLE, "--lazy", "--check", WORKS)
        self.works.unlink()
        self.assertIn("exited with 7", self.fails(1, "heal --armed"))


class BeforeReset(Case):
    """In each test, the check fails before `reset`, and succeeds after it."""

    def setUp(self) -> None:
        super().setUp()
        self.works = pathlib.Path(self.folder, "works")
        self.works.touch()
        self.spawn("a", IDLE, "--lazy", "--check", WORKS)

    def repair_by_reset(self) -> None:
        self.works.unlink()
        self.do("reset")
        self.works.touch()

    @harness.slow
    def test_a_failure_after_a_fault_stays(self) -> None:
        self.do("heal --armed --defer module")
        self.do("heal --armed")
        self.spawn("b", IDLE, "--lazy", "--check", WORKS)
        self.do("restart 1")
        self.repair_by_reset()
        self.do("reset")
        self.assertRegex(self.fails(1, "heal --armed"), r"(?s)service b .*`restart 1`.*\| no file")
        self.assertRegex(self.fails(1, "wait services"), r"(?s)service a .*`restart 1`.*\| no file")

    @harness.slow
    def test_a_failure_without_such_a_fault_does_not_stay(self) -> None:
        for commands in [], ["restart 1", "wait services"], ["slow-clients 1 --delay 1ms"], ["lose-data 1"]:
            with self.subTest(commands):
                for command in commands:
                    self.do(command)
                self.repair_by_reset()
                self.assert_green()

    def test_a_fault_before_an_earlier_reset_is_ignored(self) -> None:
        self.do("kill 1")
        self.do("reset")
        self.repair_by_reset()
        self.assert_green()


class Input(Case):
    def test_only_the_option_keeps_it_open(self) -> None:
        script = "import select; print(len(select.select([0], [], [], 0)[0]))"
        for name, options, readable in ("a", (), "1\n"), ("b", ("--stdin",), "0\n"):
            self.spawn(name, (sys.executable, "-c", script), "--lazy", *options)
            self.await_state(name, "exited")
            self.assertEqual(self.do(f"logs service:{name}"), readable)
