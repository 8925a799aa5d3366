"""Tests how the sessions of a service end and return, and what the commands for a service report."""
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import sys
import unittest
from typing import Any

import harness
import needs
import recorded
import wire
from ensemble import program, wait_for
from on_apache import OnApache
from service_case import IDLE, Case, sample

RESET_RESTARTS = """
import socket
s = socket.socket(socket.AF_UNIX)
s.connect("control.sock")
s.sendall(b'{"cmd":"reset-restarts"}\\n')
s.makefile().read()
"""

TWO_CLIENTS = """
import multiprocessing, os, select, signal, sys, threading
import sample_service, wire

def client(name, address, timeout_ms):
    while name == "later" and not os.path.exists("go"):
        select.select([], [], [], 0.01)
    if name == "later" and sys.argv[4] == "late":
        select.select([], [], [], 4.1)  # over a third of the first client's session timeout
    host, _, port = address.rpartition(":")
    zk = wire.Conn((host, int(port)))
    zk.connect(timeout=timeout_ms)
    sample_service.serve(zk, name)

kind = threading.Thread if sys.argv[1] == "thread" else multiprocessing.get_context("fork").Process
kind(target=client, args=("later", sys.argv[3], 30000)).start()
client("a", sys.argv[2], 12000 if sys.argv[4] == "late" else 30000)
signal.pause()
"""


def together(*commands: tuple[str, ...]) -> tuple[str, ...]:
    """Returns a start script that runs several processes, and replaces none of them."""
    return "sh", "-c", "".join(shlex.join(command) + " & " for command in commands) + "wait"


@needs.SOCK_DIAG.required
class Returns(Case):
    servers = 3

    def test_abandoned_sessions_need_no_successor_of_their_own(self) -> None:
        self.spawn("a", sample("a", "renew"))
        self.do("restart all --rolling")
        self.assert_green()

        connected = {row["session"] for row in self.objects(self.at, "sessions")}
        opened = {event["session"] for incident in self.objects(self.at, "timeline") for event in incident["facts"] if event["fact"] == "session-opened"}
        for session in opened - connected:
            self.pc(self.at, "expire", session)
        self.do("assert expirations service:a >= 1")
        self.assert_green()

    def test_a_session_that_a_leader_without_a_quorum_has_resumed_is_lost_with_that_quorum(self) -> None:
        self.do("down --clean")
        self.do("up 3")  # the leader keeps its clients for up to one tick
        servers = sorted(self.status(self.at)["servers"], key=lambda server: server["role"] == "leader")
        self.spawn("a", sample("a", "tires"), "--env", "ZOOKEEPER_CONNECT=" + ",".join(server["client"] for server in servers[1:]))
        first = self.objects(self.at, "sessions")[0]["session"]
        self.do("kill followers")
        self.do("start down")
        self.assert_green()

        self.do("expire", first)
        self.assertEqual(self.fails(0, "wait services --timeout 10s"), "")

    def test_a_former_leader_that_answers_an_old_attempt_does_not_take_the_session(self) -> None:
        self.do("down --clean")
        self.do("up 3 --fast --tick 200ms --set maxSessionTimeout=60000")
        _, follower, leader = sorted(self.status(self.at)["servers"], key=lambda server: server["role"] == "leader")

        def connect(server: dict[str, Any]) -> wire.Conn:
            host, _, port = server["client"].rpartition(":")
            return wire.Conn((host, int(port)))

        with connect(follower) as zk:
            session = zk.connect(timeout=30000)
            zk.exists("/")
            self.do("pause leader")
            self.do("wait epoch >", str(leader["epoch"]))
            self.do("wait serving = 2")

        with connect(follower) as zk, connect(leader) as attempt:
            zk.resume(session)
            attempt.sock.settimeout(0.01)
            self.assertRaises(AssertionError, attempt.resume, session)  # the paused server does not answer
            self.do("resume", leader["name"])
            self.do("wait serving = 3")
            self.do("wait clients --timeout 10s")

    def test_the_new_session_of_one_worker_does_not_hide_the_exit_of_another(self) -> None:
        self.spawn("a", together(sample("fragile", "crash"), sample("sound")), "--ready", "ephemerals = 2", "--check", "sleep 0.1")
        self.assertEqual(self.done(self.at, "expire", "service:a")["expired"], 2)
        self.do("wait znode /sound")
        self.fails(5, "wait services --timeout 500ms")


class ReturnsOnApache(OnApache, Returns, without=("test_abandoned_sessions_need_no_successor_of_their_own",
                                                  "test_the_new_session_of_one_worker_does_not_hide_the_exit_of_another")):
    """`expirations` and `expire service:NAME` need zkserver."""


@needs.SOCK_DIAG.required
class HiddenLosses(Case):
    """A paused server, or one that blocks a client, does not detect that this client has left."""
    servers = 3

    def setUp(self) -> None:
        super().setUp()
        followers = [server for server in self.status(self.at)["servers"] if server["role"] == "follower"]
        self.first, self.second = (server["name"] for server in followers)
        self.addresses = [server["client"] for server in followers]

    def assert_replaced(self, before: list[str], after: list[str]) -> None:
        """A correct service opens its next session between these commands."""
        self.spawn("a", sample("a", "impatient"), "--env", "ZOOKEEPER_CONNECT=" + ",".join(self.addresses))
        for command in before:
            self.do(command)
        self.do("wait sessions", self.second, ">=", "1")
        for command in after:
            self.do(command)
        self.assertEqual(self.fails(0, "wait services --timeout 10s"), "")

    def assert_not_replaced(self, before: list[str], after: list[str], where: str = "thread", when: str = "late") -> None:
        """A second client opens its session between these commands. The first client never reconnects."""
        command = sys.executable, "-B", "-c", TWO_CLIENTS, where, *self.addresses, when
        self.spawn("a", command, "--cwd", self.folder, "--env", "PYTHONPATH=" + os.path.dirname(wire.__file__))
        for line in before:
            self.do(line)
        pathlib.Path(self.folder, "go").touch()
        self.do("wait znode /later")
        for line in after:
            self.do(line)
        self.fails(5, "wait services --timeout 1s")

    def test_a_session_that_was_abandoned_at_a_paused_server_was_lost_at_that_pause(self) -> None:
        self.assert_replaced([f"pause {self.first}"], [f"kill {self.first}"])

    def test_the_end_of_another_fault_does_not_end_a_block(self) -> None:
        block = [f"drop-clients {self.first} --cut", f"slow {self.second} --delay 1ms", f"heal {self.second}"]
        self.assert_replaced(block, [f"kill {self.first}"])

    def test_a_block_of_one_client_hides_its_loss(self) -> None:
        self.assert_replaced([f"drop-clients {self.first} --cut --owner /a"], [f"kill {self.first}"])

    def test_a_delay_hides_nothing(self) -> None:
        self.assert_not_replaced(["slow all --delay 5ms"], ["expire --owner /a"])

    def test_missing_replies_hide_nothing(self) -> None:
        self.assert_not_replaced([f"slow-clients {self.first} --silent"], [f"kill {self.first}"])

    def test_a_resumed_server_hides_nothing(self) -> None:
        self.assert_not_replaced([f"pause {self.first}"], [f"resume {self.first}", "expire --owner /a"])

    def test_a_healed_block_hides_nothing(self) -> None:
        self.assert_not_replaced([f"drop-clients {self.first} --cut"], ["heal", "expire --owner /a"])

    def test_no_client_leaves_at_the_beginning_of_a_pause(self) -> None:
        self.assert_not_replaced([f"pause {self.first}"], [f"kill {self.first}"], when="at once")

    def test_the_session_of_another_process_does_not_show_that_a_client_has_left(self) -> None:
        self.assert_not_replaced([f"pause {self.first}"], [f"kill {self.first}"], where="process")


class HiddenLossesOnApache(OnApache, HiddenLosses):
    pass


@needs.SOCK_DIAG.required
class Ends(Case):
    servers = 3

    def test_expire_selects_only_the_sessions_of_the_service(self) -> None:
        self.spawn("a", sample("a", "give-up"))
        self.spawn("b", sample("b"))
        self.assertEqual(self.done(self.at, "expire", "service:a")["expired"], 1)
        self.do("assert expirations service:a = 1")
        self.do("assert expirations service:b = 0")

        self.assertEqual(self.done(self.at, "expire", "service:a")["outcome"], "nothing")
        self.fails(4, "expire service:c")
        self.fails(2, "expire service:a/b")

    def test_the_end_of_a_test_closes_them_without_a_fault(self) -> None:
        self.spawn("shared", sample("shared"))
        self.do("heal --armed --defer class")
        self.spawn("a", sample("a"))
        session = next(row["session"] for row in self.objects(self.at, "sessions") if "/a" in row["owns"])
        self.do("heal --armed")

        self.assertIn("test", self.do("why", session))
        self.do("wait znode /a = absent --timeout 5s")
        self.do("assert znode /shared")
        self.do("assert expirations = 0")
        self.assertNotIn("expire", [incident["kind"] for incident in self.objects(self.at, "timeline")])
        self.assertEqual(self.done(self.at, "heal", "--armed")["outcome"], "nothing")

    def test_without_a_leader_they_remain_without_a_warning(self) -> None:
        self.spawn("a", sample("a"))
        self.do("kill service:a")
        self.do("kill 1,2")
        self.assertEqual(self.fails(0, "heal --armed"), "")
        self.do("start down")
        self.do("assert ephemerals = 1")

    @harness.peers
    def test_with_an_apache_leader_only_known_sessions_end(self) -> None:
        self.need_apache()
        self.at = self.cluster("mixed")
        self.do("up 3 --engine apache:2")
        if self.status(self.at)["leader"] == 1:
            self.do("kill 1")
            self.do("start 1")
        self.spawn("a", sample("a"))  # it connects to the first server
        self.assertIn("--owner", self.fails(4, "expire service:a"))

        self.do("heal --armed")
        self.do("wait znode /a = absent --timeout 5s")
        self.assertNotIn("expire", [incident["kind"] for incident in self.objects(self.at, "timeline")])

    def test_a_timeout_reports_the_missing_session(self) -> None:
        self.assertIn(recorded.service_text("no session"), self.fails(5, "spawn a --timeout 300ms -- sleep 600"))

    @harness.peers
    def test_a_server_that_lists_no_clients_disproves_no_session(self) -> None:
        self.need_apache()
        self.at = self.cluster("unlisted")
        self.do("up 1 --engine apache --set 4lw.commands.whitelist=srvr")
        err = self.fails(5, "spawn a --timeout 2s --", *IDLE)
        self.assertEqual(("4lw.commands.whitelist" in err, recorded.service_text("no session") in err), (True, False), err)
        self.spawn("b", sample("b"), "--ready", "znode /b")


class Restarts(Case):
    @harness.slow
    def test_failed_starts_do_not_count_while_the_killed_session_is_alive(self) -> None:
        self.spawn("a", sample("a", "unique"), "--restart")
        self.do("kill service:a")
        self.do("start service:a")
        self.assert_green()
        self.assertGreater(self.services()["a"]["restarts"], 3)

    @harness.slow
    def test_a_request_gives_a_service_its_restarts_again(self) -> None:
        self.spawn("a", IDLE, "--lazy", "--restart")
        for restarts in 1, 2, 3, 4:
            if restarts == 4:
                subprocess.run([sys.executable, "-c", RESET_RESTARTS], cwd=os.path.join(self.at, "run"), check=True, timeout=30)
            os.kill(self.await_state("a", "running")["pid"], signal.SIGKILL)
            wait_for("the restart", lambda n=restarts: self.services()["a"]["restarts"] == n)

    def test_a_second_spawn_keeps_a_crash_that_no_command_has_reported(self) -> None:
        command = ("sh", "-c", "test -e lock && exit 7; touch lock; exec " + shlex.join(IDLE))
        self.spawn("a", command, "--lazy", "--check", "test -e lock")
        self.do("kill service:a --for 10ms")
        self.await_state("a", "crashed")
        self.spawn("a", IDLE, "--lazy")
        self.fails(1, "wait services")

    def test_a_second_spawn_excuses_a_crash_that_restart_has_reported(self) -> None:
        self.spawn("a", ("sh", "-c", 'mkdir lock && exec "$@"', "sh", *sample("a")))
        self.fails(1, "restart service:a")
        self.spawn("a", IDLE, "--lazy")
        self.assert_green()


class Notes(Case):
    @harness.slow
    def test_stop_and_restart_report_their_sigkill(self) -> None:
        for name in "a", "b":
            self.spawn(name, ("sh", "-c", f'trap "" TERM; touch {name}; exec ' + shlex.join(IDLE)), "--lazy", "--check", f"test -e {name}")
        self.assertIn("SIGKILL", self.done(self.at, "stop", "service:a")["note"])
        self.assertIn("SIGKILL", self.done(self.at, "restart", "service:b")["note"])
        self.assertNotIn("SIGKILL", self.done(self.at, "start", "service:a")["note"])

    @harness.slow
    @needs.PROC.required
    @needs.OTHER_USER.required
    @unittest.skipUnless(shutil.which("setpriv"), "needs root and setpriv")
    def test_a_refused_signal_fails_the_command(self) -> None:
        spawn = [program("pseudo-cluster"), "-C", self.at, "spawn", "a", "--lazy", "--", "setpriv", "--reuid", "65534", *IDLE]
        subprocess.run(["setpriv", "--bounding-set", "-kill", *spawn], env=self.env, check=True, capture_output=True)
        pid = self.services()["a"]["pid"]
        self.addCleanup(os.kill, pid, signal.SIGKILL)
        wait_for("the change of the user", lambda: pathlib.Path(f"/proc/{pid}/comm").read_text() == "tail\n")

        for command in "pause", "kill":
            self.fails(1, f"{command} service:a")
            self.assertEqual(self.services()["a"]["state"], "running")

    @harness.slow
    @needs.SOCK_DIAG.required
    def test_a_timeout_names_the_process_of_a_foreign_session(self) -> None:
        os.mkfifo(pathlib.Path(self.folder, "order"))
        env = {**self.env, "ZOOKEEPER_CONNECT": self.status(self.at)["connect"]}
        with subprocess.Popen(["sh", "-c", 'read _ <order && exec "$@"', "sh", *sample("a")], cwd=self.folder, env=env) as daemon:
            try:
                message = self.fails(5, "spawn a --timeout 3s -- sh -c", "echo >order; exec " + shlex.join(IDLE))
            finally:
                daemon.kill()
        self.assertIn(f"process {daemon.pid} ", message)

    def test_a_condition_that_is_too_long_is_a_wrong_usage(self) -> None:
        self.fails(2, "spawn a --ready", "znode /a = " + "x" * 100000, "--", *IDLE)
