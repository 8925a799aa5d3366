"""Tests `wait clients`, and the wait of the conditions since a mark for the clients that are away."""

import contextlib
import os
import re
import shlex
import signal
import subprocess
import sys

import harness
import launcher_case
import needs
import wire
from ensemble import program, wait_for
from on_apache import OnApache

REGISTERED = ("always", "znode", "/a", "since:m")
CONDITIONS = (REGISTERED, ("expirations", "0"), ("writes-without-lock", "/a", "lock:/a", "since:m", "0"))
SERVICE = """
import sys, wire
zk = wire.Conn((sys.argv[1], int(sys.argv[2])))
zk.connect(timeout=30000)
zk.create("/service")
sys.stdin.read()
"""


class Case(launcher_case.Case):
    def start(self, n=1, *options, timeout=30000):
        self.at = self.cluster()
        self.ok(self.at, "up", str(n), *options)
        zk = self.client(timeout)
        zk.create("/a", flags=wire.EPHEMERAL)
        self.do("sessions --mark m")
        zk.set("/a", b"x")
        return zk

    def do(self, command):
        return self.ok(self.at, *command.split())

    def address(self):
        status = self.status(self.at)
        host, _, port = next(s["client"] for s in status["servers"] if s["id"] == status["leader"]).rpartition(":")
        return host, int(port)

    def client(self, timeout=30000):
        zk = self.conn(self.address(), connect=False)
        zk.connect(timeout=timeout)
        return zk

    def reconnect(self, old):
        zk = self.conn(self.address(), connect=False)
        zk.resume(old.session)
        return zk

    def expire_and_refuse(self, zk):
        self.do(f"expire {zk.session.id:#x}")
        self.assertEqual(self.reconnect(zk).session.id, 0)

    @contextlib.contextmanager
    def service(self):
        """Yields the pid of a connected process, which exits at the end of the block without closing its session."""
        command = [sys.executable, "-c", SERVICE, *map(str, self.address())]
        with subprocess.Popen(command, stdin=subprocess.PIPE, cwd=os.path.dirname(wire.__file__)) as service:
            self.do("wait znode /service")
            yield service.pid

    def assert_away(self, clients, *filters):
        status, _, err = self.pc(self.at, "wait", "clients", "--timeout", "300ms", *filters)
        self.assertEqual((status, set(re.findall(r"Session (0x\w+)", err))), (5, {hex(zk.session.id) for zk in clients}), err)
        return err

    def warning(self, *words):
        status, _, err = self.pc(self.at, "assert", *words)
        self.assertEqual(status, 0, err)
        return err


@needs.SOCK_DIAG.required
class Processes(Case):
    def is_recorded(self, zk):
        with open(os.path.join(self.status(self.at)["dir"], "run/usage/1.counts"), "rb") as counts:
            return zk.session.id.to_bytes(8, sys.byteorder) + os.getpid().to_bytes(8, sys.byteorder) in counts.read()

    def test_the_process_is_known_before_the_reply(self):
        for is_local in "false", "true":
            self.at = self.cluster(is_local)
            self.do(f"up 3 --set localSessionsEnabled={is_local}")
            address = self.address()
            for _ in range(20):
                zk = self.conn(address, connect=False)
                zk.connect(timeout=30000)
                zk.exists("/")
                zk.drop()
            self.do(f"assert requests client:{os.getpid()} = 20")

    def test_the_search_continues_after_the_limit_of_the_wait(self):
        """The limit is a part of the requested timeout."""
        zk = self.start(1, "--set", "minSessionTimeout=30000", timeout=1)
        wait_for("the process", lambda: self.is_recorded(zk))


class Advice(Case):
    def test_a_false_condition_names_wait_while_a_client_recovers(self):
        def hints():
            conditions = "znode /b", "children /a 1", "ephemerals 2", "always znode /b", "serving 2"
            return ["`wait`" in self.pc(self.at, "assert", *words.split())[2] for words in conditions]

        self.start()
        self.assertEqual(hints(), [False] * 5)
        self.do("drop-clients all")
        self.assertEqual(hints(), [True, True, True, False, False])

    def test_the_example_for_a_missing_server_works(self):
        self.start().close_session()
        without_relation = "assert sessions 0", "assert state serving"
        for words in (*without_relation, "assert sessions = 0", "wait sessions < 3", "assert role != observer"):
            status, _, err = self.pc(self.at, *words.split())
            self.assertEqual(status, 2 if words in without_relation else 4, err)
            self.ok(self.at, *shlex.split(re.search("for example: (.*)", err)[1]))

    def test_options_can_follow_the_condition(self):
        self.start().create("/b", b"--exact")
        for words in "znode /a --timeout 9s", "znode /a --timeout=9s --json", "ephemerals --exact 1", "znode /b = --exact --timeout 9s":
            self.do("assert " + words)
        for words, code in ("znode /a -5", 1), ("-- znode /a --exact", 1), ("znode /a --timeout", 2), ("znode /a = x --bad", 2):
            self.assertEqual(self.pc(self.at, "assert", *words.split())[0], code, words)


class WaitClients(Case):
    def test_a_client_is_back_after_its_reconnect(self):
        zk, other = self.start(3), self.client()
        self.client().close_session()
        self.do("wait clients --timeout 1ms")
        leader = self.leader(self.at)["name"]
        self.do("kill leader")
        self.assertRegex(self.assert_away([zk, other]), f"server was {leader}.*killed.*closed while")

        self.reconnect(zk)
        self.do(f"wait clients session:{zk.session.id:#x}")
        self.assert_away([other])
        self.reconnect(other)
        self.assertEqual(self.objects(self.at, "wait", "clients")[0]["running"], 2)

    @needs.SOCK_DIAG.required
    def test_a_closed_session_after_the_refusal_is_the_return(self):
        zk = self.start()
        self.expire_and_refuse(zk)
        self.assert_away([zk])
        self.client().close_session()
        self.do("wait clients --timeout 1ms")

    @needs.SOCK_DIAG.required
    def test_a_new_session_replaces_one_ended_session(self):
        first, second, _older_than_the_loss = self.start(), self.client(), self.client()
        for zk in first, second:
            self.do(f"expire {zk.session.id:#x}")
        self.assertIn("`expire`", self.assert_away([first, second], f"client:{os.getpid()}"))
        if not isinstance(self, OnApache):  # `expirations` needs zkserver
            self.assertEqual(self.warning("expirations", "2"), "")

        self.client()
        self.assert_away([first])
        replacement = self.client()
        self.do("wait clients")
        self.do("drop-clients all")
        self.assertIn("clients disconnected", self.assert_away([replacement], f"session:{first.session.id:#x}"))

    @needs.SOCK_DIAG.required
    def test_a_process_that_has_exited_is_not_away(self):
        self.start().close_session()
        with self.service() as pid:
            session = self.objects(self.at, "sessions")[0]["session"]
            self.do("drop-clients all")
            self.assertEqual(self.pc(self.at, "wait", "clients", "--timeout", "1ms")[0], 5)
            os.kill(pid, signal.SIGKILL)  # it stays a zombie until the end of the block
            self.do("wait clients --timeout 10s")

        self.do(f"wait clients client:{os.getpid()}")
        for selected in f"client:{pid}", f"session:{session}":
            status, _, err = self.pc(self.at, "wait", "clients", selected)
            self.assertEqual((status, "exited" in err), (1, True), err)

    @needs.SOCK_DIAG.required
    def test_an_exit_without_a_fault_only_warns(self):
        self.start().close_session()
        with self.service() as pid:
            pass
        wait_for("the end of the connection", lambda: "warning" in self.pc(self.at, "wait", "clients", f"client:{pid}")[2])
        self.do(f"wait clients client:{pid}")

    def test_a_close_needs_no_reply(self):
        zk = self.start(3)
        self.do("pause followers")
        zk.send(wire.CLOSE)
        wait_for("the proposal", lambda: "closeSession" in self.do(f"log --server leader --session {zk.session.id:#x}"))
        zk.drop()
        self.do("resume all")
        self.do("wait clients --timeout 10s")

    def test_a_blocked_connection_is_lost(self):
        zk, _spared = self.start(), self.client()
        self.do("drop-clients --cut --owner /a")
        self.assert_away([zk])
        self.do("heal")
        self.do("wait clients")

    def test_earlier_tests_do_not_count(self):
        of_setup = self.start()
        self.do("heal --armed --defer class")
        of_test = self.client()
        of_test.exists("/")
        self.do("drop-clients all")
        self.assert_away([of_setup, of_test])
        self.do("heal --armed")
        self.assert_away([of_setup])
        self.do("reset")
        self.do("wait clients --timeout 1ms")

    def test_errors(self):
        self.start()
        for word, code in ("session:0x123", 1), ("client:nobody", 1), ("/a", 2), ("since:m", 2), ("3", 2):
            self.assertEqual(self.pc(self.at, "wait", "clients", word)[0], code, word)

        attached = self.cluster("attached")
        self.ok(attached, "attach", self.status(self.at)["connect"])
        self.assertEqual(self.pc(attached, "wait", "clients")[0], 1)


class WaitClientsOnApache(OnApache, WaitClients, without=("test_earlier_tests_do_not_count",)):
    """`reset` needs zkserver."""


class Verdicts(Case):
    def test_the_reaction_to_a_reconnect_counts(self):
        zk = self.start(3)
        self.do("kill leader")
        report = os.path.join(self.status(self.at)["dir"], f"run/usage/{self.leader(self.at)['id']}.report")
        command = [program("pseudo-cluster"), "-C", self.at, "assert", *REGISTERED]
        self.assertFalse(os.path.exists(report))
        with subprocess.Popen(command, env=self.env, stderr=subprocess.PIPE, text=True) as check:
            wait_for("the end of the first check", lambda: os.path.exists(report))
            self.reconnect(zk).ok(wire.DELETE, wire.versioned("/a"))
            self.assertIn("delete /a", check.communicate()[1])
        self.assertEqual(check.returncode, 1)

    def test_each_condition_warns_about_a_client_that_stays_away(self):
        zk = self.start()
        self.assertEqual([self.warning(*words) for words in CONDITIONS], [""] * 3)
        self.do("drop-clients all")
        for words in CONDITIONS:
            self.assertIn(hex(zk.session.id), self.warning(*words))

    def test_no_warning_about_a_client_that_was_told_of_its_expiry(self):
        self.start()
        told, silent = self.client(), self.client()
        silent.exists("/")
        self.expire_and_refuse(told)
        self.do(f"expire {silent.session.id:#x}")
        self.assertEqual(re.findall(r"Session (0x\w+)", self.warning(*REGISTERED)), [hex(silent.session.id)])

    @harness.slow
    def test_one_wait_for_each_lost_connection(self):
        """Four waits would let the session expire."""
        zk = self.start(1, "--tick", "500ms", timeout=10000)
        self.do("drop-clients all")
        for words in CONDITIONS * 2:
            self.assertIn(hex(zk.session.id), self.warning(*words))

    def test_a_fault_that_keeps_the_client_away(self):
        zk = self.start()
        for fault in "drop-clients --cut --owner /a", "drop-clients all --refuse":
            self.do(fault)
            self.assertEqual(self.warning(*REGISTERED), "", fault)
            self.do("heal")
            self.do(fault + " --for 60s")
            self.assertRegex(self.warning(*REGISTERED), f"{zk.session.id:#x}.*--for")
            self.do("heal")

    def test_a_lost_quorum_keeps_the_client_away(self):
        self.start(3)
        self.do("kill leader")
        self.do("kill leader")
        self.assertEqual(self.warning("expirations", "0"), "")
        self.do("start down")
        self.do("kill 1,2 --for 60s")
        self.assertIn("--for", self.warning("expirations", "0"))
