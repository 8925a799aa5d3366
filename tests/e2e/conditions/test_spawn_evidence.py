"""Tests that the verdict about a service survives the deletion of its evidence by `reset` and by the event log."""
import contextlib
import os
import re
import shlex
import socket
import sqlite3
import struct
import sys

import harness
import needs
from ensemble import program, wait_for
from service_case import IDLE, Case, sample

SOON = "--timeout", "300ms"
HAS_WORK = shlex.join([program("pseudo-cluster"), "assert", "znode", "/work"])


def services_in(message: str) -> set[str]:
    """Returns the names of the services that the first sentences of a verdict are about."""
    return set(re.findall(r"\bservice (a|b|lost|back)\b", message))


class Reset(Case):
    def end_test(self, code: int) -> str:
        return self.fails(code, "heal --armed")

    @needs.SOCK_DIAG.required
    def test_a_service_needs_a_new_session(self) -> None:
        self.spawn("a", sample("a", "give-up"))
        self.do("reset")
        message = self.fails(5, "wait services", *SOON)
        self.assertEqual((services_in(message), "reset" in message), ({"a"}, True), message)
        self.do("wait clients")
        self.do("stop service:a")
        self.assert_green()

    @needs.SOCK_DIAG.required
    def test_an_import_that_restarts_the_servers(self) -> None:
        self.spawn("a", sample("a", "finish"))
        path = os.path.join(self.at, "versions.json")
        with open(path, "w") as file:
            file.write('[{"path": "/x", "stat": {"version": 7}}]')
        self.do("import --versions", path)
        self.await_state("a", "exited")
        self.assertIn("exited with 0", self.end_test(1))

    @harness.slow
    def test_a_service_that_returns_or_is_lazy_passes(self) -> None:
        self.spawn("a", sample("a"))
        self.spawn("b", sample("b", "give-up"), "--lazy", "--ready", "znode /b")
        for _ in range(2):
            self.do("reset")
            self.do("wait znode /a")
        self.assert_green()

    @needs.SOCK_DIAG.required
    def test_an_earlier_exit_still_fails(self) -> None:
        self.spawn("a", sample("a", "finish"))
        self.do("drop-clients all")
        self.await_state("a", "exited")
        self.do("reset")
        self.do("reset")
        self.assertRegex(self.end_test(1), "(?s)exited with 0.*drop-clients")

    @needs.SOCK_DIAG.required
    def test_an_exit_behind_a_block_still_fails(self) -> None:
        self.spawn("a", ("sh", "-c", '"$@"; true', "sh", *sample("a", "give-up")))
        pid = self.done(self.at, "sessions")["pid"]
        self.do("pause 1")
        os.kill(pid, 9)
        self.await_state("a", "exited")
        self.do("reset")
        self.assertIn("exited with 0", self.end_test(1))

    def test_a_final_reset_is_no_fault_of_the_test(self) -> None:
        self.spawn("a", sample("a", "finish"))
        self.do("reset")
        self.await_state("a", "exited")
        self.do("reset")
        self.end_test(0)

    def test_a_crash_after_a_final_reset_fails(self) -> None:
        self.spawn("a", sample("a", "crash"))
        self.do("reset")
        self.assertIn("exited with 3", self.end_test(1))

    @harness.slow
    def test_a_check_that_has_failed_before_a_final_reset_fails(self) -> None:
        self.spawn("a", IDLE, "--lazy", "--check", "true")
        self.do("cli create /work")
        self.spawn("b", IDLE, "--lazy", "--check", HAS_WORK)
        self.do("cli delete /work")
        self.do("reset")
        message = self.fails(1, "heal --armed", *SOON)
        self.assertIn("service b", message)
        self.assertIn("/work", message)

    def test_a_check_may_need_the_data_that_a_final_reset_deletes(self) -> None:
        for commands in ["reset"], ["reset", "reset"], ["kill 1", "reset"]:
            with self.subTest(commands):
                self.do("cli create /work")
                self.spawn("a", IDLE, "--lazy", "--check", HAS_WORK)
                for command in commands:
                    self.do(command)
                self.end_test(0)

    @needs.SOCK_DIAG.required
    def test_a_later_command_makes_the_reset_a_fault(self) -> None:
        for command in "assert ephemerals = 0", "wait znode /", "wait clients", "snapshot 1":
            with self.subTest(command):
                self.spawn("a", sample("a", "finish"))
                self.do("reset")
                self.await_state("a", "exited")
                self.do(command)
                self.assertIn("exited with 0", self.end_test(1))

    def test_a_condition_about_the_servers_leaves_a_reset_final(self) -> None:
        self.spawn("a", sample("a", "finish"))
        self.do("reset")
        self.await_state("a", "exited")
        for command in "wait serving", "wait leader", "wait role 1 standalone", "wait running = 1", "assert serving = 1":
            self.do(command)
        self.end_test(0)

    @needs.SOCK_DIAG.required
    def test_a_shared_service_must_survive_a_final_reset(self) -> None:
        self.spawn("a", sample("a", "finish"))
        self.do("heal --armed --defer module")
        self.do("reset")
        self.await_state("a", "exited")
        self.end_test(0)
        self.assertIn("exited with 0", self.fails(1, "heal --armed --scope module"))

    @harness.slow
    @needs.SOCK_DIAG.required
    def test_an_attempt_to_reconnect_suffices_before_a_final_reset(self) -> None:
        """The first service tries to resume its session after the reset, and then exits. The second one never tries."""
        self.spawn("a", sample("a", "resume"))
        self.spawn("b", sample("b", "finish"))
        self.do("kill 1")
        self.await_state("b", "exited")
        self.do("reset")
        self.await_state("a", "exited")
        message = self.end_test(1)
        self.assertEqual(re.findall(r"(\w+) exited with 0", message)[:1], ["b"])
        self.assertNotRegex(message, r"\ba\sexited with 0")


class Pruning(Case):
    def flood(self) -> None:
        """Opens and closes sessions until the event log has deleted its first events."""
        host, port = self.status(self.at)["connect"].rsplit(":", 1)
        hello, close = struct.pack(">iiqiqi16s", 44, 0, 0, 30000, 0, 16, b""), struct.pack(">iii", 8, 1, -11)
        for _ in range(540):
            batch = [socket.create_connection((host, int(port)), 30) for _ in range(50)]
            for link in batch:
                link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                link.sendall(hello)
            for link in batch:
                link.recv(99)
                link.sendall(close)
            for link in batch:
                with link:
                    link.recv(99)

    @harness.slow
    @needs.SOCK_DIAG.required
    def test_the_sessions_of_services_outlast_their_events(self) -> None:
        self.at = self.cluster("many")
        self.do("up 1 --fast --set maxClientCnxns=0")
        self.spawn("lost", sample("lost", "give-up"))
        self.spawn("back", sample("back"))
        self.do("expire --all")
        wait_for("the new session", lambda: self.pc(self.at, "assert", "znode", "/back")[0] == 0)
        self.flood()

        self.assertIn("after `expire` had cut", self.fails(5, "wait services service:lost", *SOON))
        self.fails(5, "wait clients service:lost", *SOON)
        self.do("wait services service:back")
        self.do("wait clients service:back")
        self.fails(1, "wait clients")

        self.do("reset")
        self.do("wait clients")

    @needs.SOCK_DIAG.required
    def test_a_loss_outlasts_the_events_of_its_fault(self) -> None:
        """It deletes the events as the log does, because 50,000 events about the ensemble would take minutes."""
        self.spawn("a", sample("a", "give-up"))
        self.do("restart 1")
        self.do("spawn b --lazy -- true")
        self.do("timeline")
        with contextlib.closing(sqlite3.connect(os.path.join(self.at, "run", "events.db"), timeout=30)) as db, db:
            db.execute("delete from fact where id < (select max(id) from fact)")
        self.assertEqual(services_in(self.fails(5, "wait services", *SOON)), {"a"})

    @harness.slow
    @needs.SOCK_DIAG.required
    def test_a_service_with_more_closed_sessions_than_are_kept(self) -> None:
        probes = ("import sample_service as s\nfor _ in range(2200): s.connect(None).close_session()\n"
                  "s.main('a', 'give-up')")
        self.spawn("a", (sys.executable, "-B", "-c", probes), "--ready", "znode /a", "--cwd", os.path.dirname(sample("a")[2]))
        self.do("reset")
        self.assertEqual(services_in(self.fails(5, "wait services", *SOON)), {"a"})
