"""Tests what the verdict accepts in place of a lost session, and how a session of an earlier process affects a service."""
import os
import pathlib
import shlex
import signal
import sys

import harness
import needs
import wire
from ensemble import wait_for
from on_apache import OnApache
from service_case import IDLE, Case, is_running, sample

# usage: MAIN PROBE. Each is the work of a session. The service never replaces its main session, and then opens a brief one every 100 ms.
PROBED = """
import contextlib, os, select, sys
import sample_service, wire

WORK = {
    "nothing": lambda zk: zk.exists("/"),
    "ephemeral": lambda zk: zk.create("/a-", flags=wire.EPHEMERAL_SEQUENTIAL),
    "multi": lambda zk: zk.multi((wire.CREATE, wire.create("/a-", flags=wire.EPHEMERAL_SEQUENTIAL))),
    "watch": lambda zk: zk.exists("/absent", watch=True),
    "config": lambda zk: zk.get("/zookeeper/config", watch=True),
    "refused": lambda zk: zk.err(wire.CREATE, wire.create("/absent/a", flags=wire.EPHEMERAL)),
}
with sample_service.connect(None) as main, contextlib.suppress(OSError, wire.Closed):
    WORK[sys.argv[1]](main)
    main.create("/ready-" + sys.argv[3])
    select.select([main.sock], [], [])
while True:
    with sample_service.connect(None) as probe:
        WORK[sys.argv[2]](probe)
        select.select([], [], [], 0.1)
        probe.close_session()
"""

# usage: correct | faulty. The faulty version takes the znode of its predecessor for its own.
MEMBER = """
import select, sys
import sample_service

zk = sample_service.connect(None, int(sys.argv[2]))
while sys.argv[1] == "correct" and zk.exists("/a"):
    select.select([], [], [], 0.05)
sample_service.serve(zk, "a")
"""


@needs.SOCK_DIAG.required
class Scripted(Case):
    def spawn_script(self, name: str, script: str, arguments: tuple[str, ...], *options: str) -> None:
        self.spawn(name, (sys.executable, "-B", "-c", script, *arguments), "--env", "PYTHONPATH=" + os.path.dirname(wire.__file__), *options)


class Probes(Scripted):
    def verdicts(self, *pairs: tuple[str, str], limit: str) -> list[int]:
        """Returns the exit code of the verdict for each pair of the main session's work and the probe's work."""
        names = ["-".join(pair) for pair in pairs]
        for name, pair in zip(names, pairs, strict=False):
            self.spawn_script(name, PROBED, (*pair, name), "--ready", "znode /ready-" + name)
        self.do("expire --all")
        return [self.pc(self.at, "wait", "services", "service:" + name, "--timeout", limit)[0] for name in names]

    @harness.slow
    def test_a_probe_does_not_replace_a_session_with_a_znode_or_a_watch(self) -> None:
        pairs = ("ephemeral", "nothing"), ("multi", "config"), ("watch", "refused")
        self.assertEqual(self.verdicts(*pairs, limit="500ms"), [5, 5, 5])

    @harness.slow
    def test_a_brief_session_replaces_one_that_has_done_no_more(self) -> None:
        pairs = ("nothing", "nothing"), ("config", "nothing"), ("refused", "nothing"), ("ephemeral", "watch"), ("watch", "ephemeral")
        self.assertEqual(self.verdicts(*pairs, limit="10s"), [0] * len(pairs))

    @harness.slow
    def test_a_session_of_another_process_counts_only_after_the_exit(self) -> None:
        script = f"{shlex.join(sample('a', 'give-up'))} & echo $! >pid; read _ <go; exec {shlex.join(sample('b'))}"
        os.mkfifo(pathlib.Path(self.folder, "go"))
        self.spawn("a", ("sh", "-c", script), "--cwd", self.folder, "--ready", "znode /a")
        self.do("expire --all")
        pathlib.Path(self.folder, "go").write_text("\n")
        self.do("wait znode /b")
        self.assertIn("--lazy", self.fails(5, "wait services --timeout 1500ms"))

        os.kill(int(pathlib.Path(self.folder, "pid").read_text()), signal.SIGKILL)
        self.assert_green()


class ProbesOnApache(OnApache, Probes):
    pass


class EarlierProcesses(Scripted):
    one_reading = "200ms"  # of a znode

    def assert_ready_rejects_the_znode(self, verb: str) -> None:
        """--ready is checked only after the new process has connected. If a busy machine needs longer for that, the limit grows."""
        for limit in "1s", "4s", "12s":
            message = self.fails(5, f"{verb} service:a --timeout {limit}")
            if "is not ready" in message:
                break
            verb = "restart"
        self.assertIn("earlier process", message)

    def test_a_wait_does_not_accept_the_znode_of_the_killed_process(self) -> None:
        self.spawn_script("a", MEMBER, ("faulty", "30000"))
        self.do("wait znode /a")
        self.do("kill service:a")
        self.do("wait znode /a --timeout 10s")

        self.do("start service:a")
        self.assertIn("service a", self.fails(5, "wait znode /a --timeout", self.one_reading))
        self.do("assert znode /a")
        self.fails(5, "wait znode /a = absent --timeout 100ms")

    def test_ready_does_not_accept_it(self) -> None:
        self.spawn_script("a", MEMBER, ("faulty", "30000"), "--ready", "znode /a")
        self.assert_ready_rejects_the_znode("restart")

    def test_a_cut_that_hides_the_end_of_the_connection_changes_nothing(self) -> None:
        self.spawn_script("a", MEMBER, ("faulty", "30000"), "--ready", "znode /a")
        self.do("drop-clients --cut --owner /a")
        self.do("kill service:a")
        self.assert_ready_rejects_the_znode("start")

    def test_a_second_spawn_is_a_start(self) -> None:
        self.spawn_script("a", MEMBER, ("faulty", "30000"), "--ready", "znode /a")
        self.do("kill service:a")
        self.spawn("other", IDLE, "--ready", "znode /a")
        self.fails(5, "spawn a --timeout 500ms --ready", "znode /a", "--", *IDLE)

    def test_the_znode_of_the_new_process_ends_the_wait(self) -> None:
        self.spawn_script("a", MEMBER, ("correct", "30000"), "--ready", "znode /a")
        old = self.objects(self.at, "sessions")[0]["session"]
        self.do("restart service:a --no-wait")
        self.do("expire", old)
        self.assertEqual(self.fails(0, "wait znode /a"), "")

    @harness.slow
    def test_the_default_limit_grows_by_the_session_timeout(self) -> None:
        self.spawn_script("a", MEMBER, ("correct", "33000"))
        self.assertEqual(self.objects(self.at, "sessions")[0]["timeout_ms"], 33000)
        self.do("wait znode /a")
        self.do("restart service:a")
        self.assertEqual(self.fails(0, "wait znode /a"), "")

    @harness.slow
    def test_crashes_after_faults_count_despite_the_killed_session(self) -> None:
        self.spawn("a", ("sh", "-c", 'exec "$@" "a$$" crash', "sh", *sample("a")[:-2]), "--restart")
        self.do("restart service:a")
        for n_znodes in 2, 3, 4, 5:
            self.do(f"wait ephemerals = {n_znodes}")
            self.do("drop-clients all")
        self.await_state("a", "crashed")
        events = [event for incident in self.objects(self.at, "timeline") for event in incident["facts"]]
        self.assertFalse([event for event in events if event.get("uncounted")])


class EarlierProcessesOnApache(OnApache, EarlierProcesses):
    one_reading = "5s"  # it needs a session


@needs.SOCK_DIAG.required
class Workers(Case):
    def warning_after_kill(self, *faults: str) -> str:
        """Kills the worker of a master after these faults, and returns the warnings of a condition about its znode."""
        self.spawn("a", ("sh", "-c", f"{shlex.join(sample('a'))} & wait; exec {shlex.join(IDLE)}"), "--ready", "znode /a")
        worker = self.objects(self.at, "sessions")[0]["pid"]
        for fault in faults:
            self.do(fault)
            self.do("wait clients")
        os.kill(worker, signal.SIGKILL)
        wait_for("the exit", lambda: not is_running(worker))
        return self.fails(0, "assert znode /a")

    def test_an_exit_before_the_first_fault_gives_no_warning(self) -> None:
        self.assertEqual(self.warning_after_kill(), "")

    def test_an_exit_after_a_fault_gives_one(self) -> None:
        self.assertIn("service a", self.warning_after_kill("drop-clients all"))
