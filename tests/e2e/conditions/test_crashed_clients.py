"""Tests the warning about a service that has exited after a fault, and the selection of a service by the pid of its start script."""

import glob
import os
import re
import shlex
import signal
import subprocess
import sys
import time

import harness
import launcher_case
import needs
import wire
from ensemble import wait_for

CHECKS = (
    "wait clients",
    "assert always znode /base since:m",
    "assert expirations since:m = 0",
    "assert writes-without-lock /base lock:/base since:m = 0",
)

# Prints its pid and session, and executes one statement for each line of its input.
SERVICE = """
import os, sys, wire
def connect():
    return wire.Conn((sys.argv[1], int(sys.argv[2])))
zk = connect()
zk.connect(timeout=30000)
zk.create(sys.argv[3], flags=int(sys.argv[4]))
print(os.getpid(), hex(zk.session.id), flush=True)
for line in sys.stdin:
    try:
        exec(line)
    except (wire.Closed, OSError):
        pass
    print(flush=True)
"""
RESUME = "old, zk = zk, connect(); zk.resume(old.session)"
WRAPPER = ["sh", "-c", 'sh -c \'"$@"; :\' sh "$@"; :', "sh"]


class Service:
    def __init__(self, case, server, path, flags, wrapper):
        address = case.servers(case.at)[server]["client"].rsplit(":", 1)
        command = [*wrapper, sys.executable, "-c", SERVICE, *address, path, str(flags)]
        folder = os.path.dirname(wire.__file__)
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, cwd=folder)
        case.addCleanup(self.exit)
        self.pid, self.session = self.process.stdout.readline().split()

    def execute(self, statement):
        print(statement, file=self.process.stdin, flush=True)
        self.process.stdout.readline()

    def exit(self):
        """Lets the process exit without closing its session."""
        if self.process.returncode is None:
            self.process.communicate()


@needs.LINUX.required
class Case(launcher_case.Case):
    def start(self, n=1):
        self.at = self.up(n)
        self.do("cli create /base")
        self.do("sessions --mark m")

    def do(self, command):
        return self.ok(self.at, *command.split())

    def service(self, server="zoo1", path="/service", flags=wire.EPHEMERAL, wrapper=()):
        return Service(self, server, path, flags, wrapper)

    def warnings(self, command):
        """Returns the warnings of a successful command about processes that have exited."""
        status, _, err = self.pc(self.at, *command.split())
        self.assertEqual(status, 0, err)
        return "\n".join(re.findall("warning: .*exited.*", err))

    def assert_crashed(self, service, fault, checks=CHECKS[:2]):
        for command in checks:
            self.assertRegex(self.warnings(command), rf"{service.pid} .*{fault}.*/service .*{service.session}", command)

    def assert_no_warning(self):
        wait_for("the end of the connections", lambda: not self.objects(self.at, "sessions"))
        self.assertEqual([self.warnings(command) for command in CHECKS[:2]], ["", ""])


@needs.SOCK_DIAG.required
class OwnExits(Case):
    # Registers an ephemeral znode, and exits with the given status when the znode /base/NAME appears.
    WAITING = """
import os, select, sys, wire
host, port = os.environ["ZOOKEEPER_CONNECT"].split(":")
zk = wire.Conn((host, int(port)))
zk.connect(timeout=30000)
if zk.exists("/" + sys.argv[1]):
    select.select([], [], [])
zk.create("/" + sys.argv[1], flags=wire.EPHEMERAL)
while not zk.exists("/base/" + sys.argv[1]):
    select.select([], [], [], 0.02)
os._exit(int(sys.argv[2]))
"""

    def spawn(self, name, status=0, options=(), wrapper=()):
        self.env["PYTHONPATH"] = os.path.dirname(wire.__file__)
        self.ok(self.at, "spawn", name, *options, "--", *wrapper, sys.executable, "-c", self.WAITING, name, str(status))
        self.do(f"wait znode /{name}")

    def described(self, name):
        return next(service for service in self.status(self.at)["services"] if service["name"] == name)

    def end(self, name):
        """Returns when the process has exited, and when only a restarted one is connected."""
        self.do(f"cli create /base/{name}")
        wait_for("the exit", lambda: self.described(name)["state"] in ("exited", "crashed") or self.described(name).get("restarts"))
        wait_for("the end of its connection", lambda: len(self.objects(self.at, "sessions")) == self.described(name).get("restarts", 0))

    def test_an_exit_before_any_fault_names_stdin(self):
        self.start()
        self.spawn("a")
        self.assertEqual(self.warnings("assert znode /a"), "")
        self.end("a")
        self.assertRegex(self.warnings("assert znode /a"), r"service a .*--stdin.* /a ")
        self.assertEqual(self.warnings("assert children / >= 1"), "")

    def test_a_start_script_hides_no_crash_after_a_fault(self):
        self.start()
        self.spawn("a", 3, wrapper=WRAPPER)
        other = self.service()
        self.do(f"expire {other.session}")
        other.exit()
        self.end("a")
        warning = self.warnings("wait znode /a")
        self.assertRegex(warning, r"service a .* /a ")
        self.assertNotIn("--stdin", warning)

    def test_a_kill_and_a_restart_cause_no_warning(self):
        self.start()
        self.spawn("a")
        self.do("kill service:a")
        self.spawn("b", 3, options=["--restart"])
        self.end("b")
        self.assertEqual(self.warnings("assert ephemerals = 2"), "")


class BesideApache(Case):
    @harness.peers
    def test_a_true_condition_does_not_ask_a_blocked_member(self):
        self.need_apache()
        self.at = self.cluster()
        self.do("up 3 --fast --engine apache:1 --timeout 180s")
        self.do("cli -server 1 create /a")
        self.do("slow-clients 3 --silent")

        def is_prompt():
            began = time.monotonic()
            self.do("assert znode /a")
            return time.monotonic() - began < 2

        # A request to the blocked member takes 3 s each time, and a busy machine delays only some attempts.
        self.assertTrue(any(is_prompt() for _ in range(3)))


@needs.SOCK_DIAG.required
class Crashes(Case):
    def test_each_check_warns_until_the_session_has_ended(self):
        self.start()
        self.do("drop-reply --no-wait --path /base")
        service = self.service()
        service.execute("zk.set('/base', b'')")
        service.exit()
        self.assert_crashed(service, "drop-reply", CHECKS[:3])

        self.do(f"expire {service.session}")
        self.assert_no_warning()

    @harness.slow
    def test_each_fault_that_cuts_a_connection(self):
        self.start(3)
        faults = (
            ("kill 1", "killed", "start 1"),
            ("drop-clients 1", "disconnected", ""),
            ("drop-clients --cut --owner /service", "blocked", "heal"),
            ("slow-clients 1 --silent", "slow", "heal"),
            ("restart 1", "restarted", ""),
        )
        for fault, name, repair in faults:
            with self.subTest(fault):
                service = self.service()
                self.do(fault)
                service.exit()
                self.assert_crashed(service, name, ("wait clients", CHECKS[3]))
                if repair:
                    self.do(repair)
                self.do("wait serving")
                self.do(f"expire {service.session}")

    def test_an_exit_after_a_reconnect_warns_only_if_a_request_has_failed(self):
        self.start()
        service = self.service()
        self.do("drop-clients all")
        service.execute(RESUME + "; zk.drop()")
        service.exit()
        self.assert_no_warning()
        self.do(f"expire {service.session}")

        service = self.service()
        self.do("drop-reply --no-wait --path /base")
        service.execute("zk.set('/base', b'')")
        service.execute(RESUME + "; zk.drop()")
        service.exit()
        self.assert_crashed(service, "drop-reply")

    def test_a_condition_warns_if_it_needs_a_znode_of_the_crashed_service(self):
        self.start()
        self.do("cli create /base/deep")
        crashed, alive = self.service(path="/base/a"), self.service(path="/base/b")
        crashed.execute("zk.create('/base/deep/c', flags=wire.EPHEMERAL)")
        self.do(f"drop-clients --client {crashed.pid}")
        self.assertEqual(self.warnings("assert znode /base/a"), "")
        crashed.exit()

        needing = ("znode /base/a", "znode /base/a != absent", "children /base 3", "children /base != 2", "ephemerals > 1",
                   "ephemerals /base/deep 1", f"ephemerals client:{crashed.pid} 2")
        for command in *(f"assert {words}" for words in needing), "wait znode /base/a":
            self.assertRegex(self.warnings(command), rf"{crashed.pid} .*disconnected.*`spawn`", command)

        others = ("znode /base", "znode /base/b", "znode /base/a != old", "children /base >= 2", "children /base < 9", "children / 2",
                  "ephemerals >= 1", f"ephemerals client:{alive.pid} 1", "serving 1")
        self.assertEqual([words for words in others if self.warnings(f"assert {words}")], [])

    def test_a_true_condition_does_not_wait_for_the_report_of_a_frozen_server(self):
        def is_report_requested():
            pattern = os.path.join(self.at, "run", "usage", "*.report")
            for path in glob.glob(pattern):
                os.remove(path)
            self.do("assert znode /base")
            return bool(glob.glob(pattern))

        self.start(3)
        self.service().exit()
        self.assertTrue(is_report_requested())

        pid = next(server["pid"] for server in self.status(self.at)["servers"] if server["role"] == "follower")
        os.kill(pid, signal.SIGSTOP)
        self.addCleanup(os.kill, pid, signal.SIGCONT)
        self.assertFalse(is_report_requested())

    def test_a_condition_does_not_warn_about_an_exit_without_a_fault(self):
        self.start()
        self.service().exit()
        wait_for("the end of the connection", lambda: not self.objects(self.at, "sessions"))
        self.assertEqual(self.warnings("assert znode /service"), "")

    @harness.slow
    def test_a_slow_exit_after_a_failed_request(self):
        self.start()
        for sign_of_life in None, "request", "wait":
            service = self.service()
            self.do("drop-reply --no-wait --path /base")
            service.execute("zk.set('/base', b'')")
            service.execute(RESUME + "; import time; time.sleep(0.25)")  # the client is back after 200 ms
            if sign_of_life == "request":
                service.execute("zk.exists('/base')")
            if sign_of_life == "wait":
                self.do("wait clients")
            service.exit()

            if sign_of_life:
                self.assert_no_warning()
            else:
                wait_for("the end of the connection", lambda: not self.objects(self.at, "sessions"))
                self.assert_crashed(service, "drop-reply")
            self.do(f"expire {service.session}")

    def test_a_wait_does_not_return_before_a_slow_exit(self):
        self.start()
        service = self.service()
        self.do("drop-reply --no-wait --path /base")
        service.execute("zk.set('/base', b'')")
        service.execute(RESUME + "; import threading; threading.Timer(0.7, os._exit, [1]).start()")
        self.assert_crashed(service, "drop-reply")

    def test_a_request_after_the_reconnect_shows_that_the_service_has_survived(self):
        self.start()
        service = self.service()
        self.do("drop-clients all")
        service.execute(RESUME + "; zk.create('/done'); zk.drop()")
        service.exit()
        self.assert_no_warning()

    def test_a_fault_that_the_connection_has_outlasted(self):
        self.start()
        for fault, repair in ("pause all", "resume all"), ("drop-clients --cut --owner /service", "heal"):
            service = self.service()
            self.do(fault)
            self.do(repair)
            service.exit()
            self.assert_no_warning()
            self.do(f"expire {service.session}")

    def test_a_killed_process_whose_socket_outlasts_the_start_of_a_fault(self):
        self.start()
        service = self.service()
        service.execute("os.fork() or (os.read(0, 1), os._exit(0))")  # the child keeps the socket open
        os.kill(int(service.pid), signal.SIGKILL)
        self.do("drop-clients all")
        service.exit()
        self.assert_no_warning()

    def test_a_process_with_many_sessions_is_named_once(self):
        self.start()
        service = self.service()
        service.execute("other = connect(); other.connect(timeout=30000); other.create('/other', flags=wire.EPHEMERAL)")
        self.do("drop-clients all")
        service.exit()
        warning = self.warnings("wait clients")
        self.assertEqual((warning.count("has exited"), "2 sessions" in warning), (1, True), warning)

    def test_a_service_that_is_ended_while_it_is_connected(self):
        self.start(3)
        follower = next(name for name, server in self.servers(self.at).items() if server["role"] == "follower")
        leader = self.leader(self.at)["name"]
        spared, returned = self.service(leader), self.service(leader, "/other")
        self.do(f"kill {follower}")
        self.do(f"drop-clients --client {returned.pid}")
        returned.execute(RESUME)
        self.do("wait clients")
        self.do("slow-clients all --delay 1ms")

        os.kill(int(spared.pid), signal.SIGKILL)
        spared.exit()
        returned.exit()
        self.assert_no_warning()
        self.do("drop-clients all")
        self.assert_no_warning()

    def test_a_service_without_znodes_or_with_an_expired_session(self):
        self.start()
        plain, expired = self.service(path="/plain", flags=0), self.service()
        self.do("drop-clients all")
        self.do(f"expire {expired.session}")
        expired.execute(RESUME)
        plain.exit()
        expired.exit()
        self.assert_no_warning()


class Wrappers(Case):
    @needs.SOCK_DIAG.required
    def test_the_pid_of_a_script_selects_its_descendants(self):
        self.start()
        self.service(path="/bystander")
        service = self.service(wrapper=WRAPPER)
        selected = f"client:{service.process.pid}"
        self.do(f"wait clients {selected}")
        self.do(f"assert ephemerals {selected} = 1")
        self.do(f"assert ephemerals client:{os.getpid()} = 2")
        self.assertEqual(self.objects(self.at, "status", selected)[0]["servers"][0]["id"], 1)

        status, _, err = self.pc(self.at, "drop-clients", "--client", str(os.getpid()))
        self.assertEqual((status, service.pid in err), (4, True), err)
        self.assertEqual(self.done(self.at, "drop-clients", "--client", str(service.process.pid))["sessions"], [service.session])

        service.exit()
        status, _, err = self.pc(self.at, "wait", "clients", selected)
        self.assertEqual((status, service.session in err), (1, True), err)

    def test_a_process_with_a_session_selects_only_itself(self):
        self.start()
        self.service()
        host, port = self.status(self.at)["connect"].rsplit(":", 1)
        self.conn((host, int(port))).exists("/")
        self.do(f"assert ephemerals client:{os.getpid()} = 0")

    def test_the_advice_for_an_unknown_process_waits_for_its_session(self):
        self.at = self.up(1)
        status, _, err = self.pc(self.at, "wait", "clients", f"client:{os.getpid()}")
        self.assertEqual(status, 1, err)
        advice = shlex.split(re.search(" (wait requests .*)", err)[1])
        status, _, err = self.pc(self.at, *advice, "--timeout", "50ms")
        self.assertEqual((status, "wait requests" in err), (5, False), err)
        self.service()
        self.ok(self.at, *advice)
