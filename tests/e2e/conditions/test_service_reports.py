"""Tests that the commands and the reports of a failed test show the services of `spawn`."""
from __future__ import annotations

import json
import os
import pathlib
import re
import shlex
import signal
import struct
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import harness
import launcher_case
import needs
import recorded
import sample_service
from ensemble import program, wait_for

POOL_LOST = recorded.pool_count("pool lost")
POOL_RECONNECTED = recorded.pool_count("pool reconnected")


def sample(name: str, mode: str = "return") -> tuple[str, ...]:
    return sys.executable, "-B", sample_service.__file__, name, mode


class Case(launcher_case.Case):
    def setUp(self) -> None:
        super().setUp()
        self.at = self.cluster()
        self.do("up 1 --fast")

    def do(self, command: str, *more: str) -> str:
        return self.ok(self.at, *command.split(), *more)

    def follow(self, *words: str) -> pathlib.Path:
        """Runs a command until the end of the test. Returns the file with its output and its messages."""
        path = pathlib.Path(self.folder, "followed")
        with path.open("w") as output:
            process = subprocess.Popen([program("pseudo-cluster"), "-C", self.at, *words], stdout=output, stderr=output, env=self.env)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return path


class Output(Case):
    def test_a_buffered_output_is_not_called_empty(self) -> None:
        command = (sys.executable, "-c", "import os; print('the cause'); os._exit(1)")
        self.assertIn("PYTHONUNBUFFERED", self.pc(self.at, "spawn", "a", "--", *command)[2])
        self.assertIn("| the cause", self.pc(self.at, "spawn", "a", "--env", "PYTHONUNBUFFERED=1", "--", *command)[2])

    def test_a_reader_reports_the_lines_that_it_skips(self) -> None:
        log = pathlib.Path(self.done(self.at, "spawn", "a", "--lazy", "--", "echo", "first")["service"]["log"])
        followed = self.follow("logs", "service:a", "-f")
        wait_for("the first line", lambda: "first" in followed.read_text())

        # The keeper shortens a log in place, and the file can be longer again when the reader looks.
        with log.open("r+b", buffering=0) as file:
            file.write(b"moved\n" * 20000)
            wait_for("the note", lambda: "note: " in followed.read_text())
            file.write(b"last\n")
        wait_for("the next line", lambda: followed.read_text().endswith("last\n"))


@needs.SOCK_DIAG.required
class Names(Case):
    def test_a_session_has_its_service(self) -> None:
        self.do("sessions --mark start")
        self.do("spawn a --", "sh", "-c", '"$@" | cat', "sh", *sample("a", "give-up"))
        session, = self.objects(self.at, "sessions")
        self.assertEqual(session["service"], "a")
        headings, row = (line.split() for line in self.do("sessions").splitlines())
        self.assertEqual((headings[-1], row[-1], row[4:6]), ("SERVICE", "a", [session["process"], "30"]))
        self.assertIn("service a", self.done(self.at, "why", session["session"])["summary"])
        self.assertIn("service a", self.pc(self.at, "assert", "writes-without-lock", "/a", "lock:/lock", "since:start", "=", "0")[2])

        self.do("drop-clients all")
        self.assertEqual([row["service"] for row in self.objects(self.at, "sessions", "--disconnected")], ["a"])
        self.assertEqual(self.do("sessions --disconnected").splitlines()[1].split()[2:], [session["process"], "1", "a"])

    def test_why_names_a_crashed_service(self) -> None:
        self.do("spawn a --", *sample("a", "crash"))
        self.assertEqual(self.done(self.at, "why")["causes"], [])
        self.do("expire --all")
        self.assertEqual(self.pc(self.at, "wait", "services")[0], 1)
        cause, = self.done(self.at, "why")["causes"]
        self.assertEqual(cause["cause"], "service-crashed")
        self.assertIn("last words", self.do(cause["text"].split("`")[1]))


@needs.SOCK_DIAG.required
class Connections(Case):
    def test_a_timeline_reads_counts_of_format_0(self) -> None:
        self.ok(self.at, "spawn", "a", "--", *sample("a"))
        for command in "drop-clients all", "wait services", "down":
            self.do(command)
        expected = self.pc(self.at, "timeline")[1]
        self.assertRegex(expected, recorded.connection_changes("lost"))

        counts = pathlib.Path(self.at, "run/usage/1.counts")
        rest, converted = counts.read_bytes(), bytearray()
        while rest and rest[0]:
            size = 32 + (struct.unpack_from("I", rest, 4)[0] + 7) // 8 * 8
            converted += rest[:24] + rest[32:size]
            rest = rest[size:]
        struct.pack_into("h", converted, 2, 0)
        counts.write_bytes(converted)
        self.assertEqual(self.pc(self.at, "timeline")[1], expected)

    STORY = "(?s)" + recorded.connection_changes("lost", "reconnected", "lost", "new session")

    def test_watch_shows_each_loss_and_return(self) -> None:
        self.do("spawn a --", *sample("a"))
        followed = self.follow("watch", "--lines")
        wait_for("the first line", followed.read_text)
        self.do("cli ls /")  # this session belongs to no service
        self.do("restart 1")
        self.do("wait clients")
        self.do("expire --all")
        wait_for("the new session", lambda: re.search(self.STORY, followed.read_text()))
        self.assertEqual(followed.read_text().count("service a "), 4)

        # The timeline has the same lines, also after the end of the service. Its JSON has only the recorded events.
        self.do("down")
        for options in "--last 3", "--brief":
            self.assertRegex(self.do("timeline " + options), self.STORY)
        incidents = self.objects(self.at, "timeline")
        self.assertEqual([incident["kind"] for incident in incidents][:4], ["boot", "service", "restart", "expire"])
        self.assertEqual([event for incident in incidents for event in incident["facts"] if "inferred" in event], [])

    def test_the_sessions_of_a_service_share_a_line(self) -> None:
        self.do("spawn a --ready", "ephemerals = 3", "--", "sh", "-c", 'for n in x y z; do "$@" $n return & done; wait', "sh", *sample("", "")[:3])
        followed = self.follow("watch", "--lines")
        wait_for("the first line", followed.read_text)
        self.do("restart 1")

        # No further event follows the last reconnect.
        wait_for("the line of the reconnects", lambda: "reconnected" in followed.read_text())
        self.do("wait clients")
        for text in followed.read_text(), self.do("timeline"):
            self.assertEqual(re.findall(POOL_LOST, text), ["3"], text)
        self.assertEqual(re.findall(POOL_RECONNECTED, self.do("timeline")), ["3"])


class Waits(Case):
    def test_a_failed_check_names_each_failed_service(self) -> None:
        for name, status in ("a", 3), ("b", 3), ("c", 0):
            self.do(f"spawn {name} --lazy -- sh -c", f"exit {status}")
        wait_for("the exits", lambda: not any(service["pid"] for service in self.status(self.at)["services"]))

        # Outside of a test, a wait keeps its time.
        for command, code in (("assert znode /none", 1), ("wait znode /none --timeout 200ms", 5), ("wait role 1 follower --timeout 10ms", 5),
                              ("wait services service:a", 1)):
            status, _, err = self.pc(self.at, *command.split())
            self.assertEqual((status, [err.count(recorded.crash_of(name)) for name in "ab"], "service c" in err), (code, [1, 1], False), err)


class Run(launcher_case.Case):
    CRASH = "pseudo-cluster spawn a --lazy -- sh -c 'exit 3' >&2"

    def run_script(self, script: str, *options: str) -> tuple[int, str, str]:
        return self.pc(None, "run", "-q", "-n", "1", *options, "--", "sh", "-c", script)

    def test_a_wait_ends_only_at_an_unreported_exit_of_its_own_test(self) -> None:
        long, short = "pseudo-cluster wait znode /none --timeout 10s; echo $?", "pseudo-cluster wait znode /none --timeout 300ms; echo $?"
        for steps, codes in (([self.CRASH, long, short], "1 5"),
                             ([self.CRASH.replace("--lazy", ""), short], "5"),
                             ([self.CRASH + " && pseudo-cluster heal --armed --defer class >&2", short], "5"),
                             (["PSEUDO_CLUSTER_TEST=one " + self.CRASH, "PSEUDO_CLUSTER_TEST=two " + short], "5"),
                             (["export PSEUDO_CLUSTER_TEST=one", self.CRASH, long], "1")):
            with self.subTest(steps=steps):
                status, out, err = self.run_script("\n".join(steps))
                self.assertEqual((status, out.split()), (1, codes.split()), err)

    def test_each_report_of_a_failure_has_the_block_of_each_service(self) -> None:
        script = pathlib.Path(self.folder, "faults.sh")
        spawn = "spawn b --lazy -- sh -c 'echo b-$0; exec tail -f /dev/null' works\nuntil logs service:b | grep -q works; do :; done\n"
        for end, status in (("exit 99", 1), ("drop-reply --no-wait", 1), (self.CRASH, 1), ("down; false", 1), ("true", 0)):
            with self.subTest(end=end):
                script.write_text(spawn + end + "\n")
                page = () if "down" in end else ("--report", "result.html")  # `down` deletes the events
                code, _, err = self.pc(None, "run", "-q", "-n", "1", "--faults", str(script), "--junit", "result.xml", *page)
                self.assertEqual(code, status, err)
                for text in err, *(pathlib.Path(self.folder, name).read_text() for name in ("result.xml", *page[1:])):
                    self.assertEqual((recorded.block_of("b") in text, "| b-works" in text), (status == 1,) * 2, text[-2000:])

    def test_only_a_fixture_can_omit_the_blocks(self) -> None:
        for status in 98, 99:
            code, _, err = self.run_script(f"pseudo-cluster spawn b --lazy -- tail -f /dev/null; exit {status}")
            self.assertEqual((code, recorded.block_of("b") in err), (status, True), err)

    @needs.SOCK_DIAG.required
    def test_a_block_has_the_time_since_a_lost_connection(self) -> None:
        spawns = "".join(f"pseudo-cluster spawn {name} -- {shlex.join(sample(name, mode))}\n" for name, mode in (("a", "give-up"), ("b", "return")))
        _, out, err = self.run_script(spawns + "pseudo-cluster drop-clients all; pseudo-cluster wait clients service:b; pseudo-cluster --json sessions; false")
        session = json.loads(out.splitlines()[-1])["session"]
        self.assertRegex(err, r"Service a: .*\d m?s\.\n  session 0x\w+: .*\d m?s ago\n")
        self.assertRegex(err, rf"Service b: .* 1 connected .*\n  session {session}: .*zoo1.* 1 ephemeral")

    def test_down_does_not_erase_a_crash(self) -> None:
        crash = self.CRASH + "; until pseudo-cluster status | grep -q crashed; do :; done; "
        again = "pseudo-cluster down; pseudo-cluster up 1; " + crash
        for script in crash + "pseudo-cluster down", crash + "pseudo-cluster down --clean", again + "true", again + "pseudo-cluster down":
            status, _, err = self.run_script(f"exec 2>/dev/null; {script}")
            self.assertEqual((status, err.count(recorded.crash_of("a"))), (1, 1), err)

    def test_down_and_up_cause_no_warning(self) -> None:
        self.assertEqual(self.run_script("pseudo-cluster down >/dev/null && pseudo-cluster up 1 >/dev/null 2>&1"), (0, "", ""))

    @needs.SOCK_DIAG.required
    def test_the_report_advises_no_repetition_without_an_interrupted_request(self) -> None:
        script = f"pseudo-cluster spawn a -- {shlex.join(sample('a'))}; pseudo-cluster drop-clients all; pseudo-cluster wait clients; false"
        self.run_script(script, "--report", "result.html")
        recorded_data = pathlib.Path(self.folder, "result.html").read_text().split('id="recorded">')[1].split("</script>")[0]
        verdict = json.loads(recorded_data)["test"]["verdict"]
        self.assertEqual(("reconnected" in verdict["text"], verdict.get("remedy") or ""), (True, ""), verdict)

    def test_an_accepted_exit_does_not_end_a_wait(self) -> None:
        script = "pseudo-cluster spawn a --lazy -- true && pseudo-cluster wait znode /none --timeout 300ms"
        self.assertEqual(self.run_script(script)[0], 5)


class Frozen(Case):
    """Each of these requests would wait for the frozen process until a timeout of several seconds."""

    def freeze(self, pid: int) -> None:
        os.kill(pid, signal.SIGSTOP)
        self.addCleanup(os.kill, pid, signal.SIGCONT)

    @harness.slow
    def test_timeline_shows_the_service_of_a_frozen_keeper(self) -> None:
        self.freeze(self.done(self.at, "spawn", "a", "--", *sample("a"))["service"]["keeper"])
        self.assertIn(recorded.block_of("a"), self.do("timeline --brief"))

    @harness.slow
    def test_sessions_waits_for_a_server_that_stalls_longer_than_a_status(self) -> None:
        self.do("spawn a --", *sample("a"))
        pid = self.done(self.at, "status")["servers"][0]["pid"]
        self.freeze(pid)
        with ThreadPoolExecutor() as pool:
            listing = pool.submit(self.objects, self.at, "sessions")
            for _ in range(2):  # each one waits for the server for a second
                self.assertEqual(self.done(self.at, "status")["servers"][0]["state"], "silent")
            os.kill(pid, signal.SIGCONT)
            self.assertEqual([session["service"] for session in listing.result()], ["a"])

    @harness.slow
    def test_sessions_fails_beside_a_frozen_server(self) -> None:
        at = self.up(3, "three")
        self.freeze(self.done(at, "status")["servers"][0]["pid"])
        code, _, err = self.pc(at, "sessions")
        self.assertEqual(code, 1, err)
        self.assertIn(recorded.service_text("silent server"), err)

    @harness.slow
    def test_timeline_asks_a_frozen_server_only_for_its_status(self) -> None:
        self.do("spawn a --", *sample("a"))
        report = pathlib.Path(self.at, "run", "usage", "1.report")
        pid = self.done(self.at, "status")["servers"][0]["pid"]
        report.unlink(missing_ok=True)
        self.freeze(pid)
        self.assertIn(recorded.block_of("a"), self.do("timeline --brief"))

        # The server answers its messages in order, and a request for its sessions would make it write the report.
        os.kill(pid, signal.SIGCONT)
        wait_for("an answer", lambda: self.done(self.at, "status")["servers"][0]["state"] == "serving")
        self.assertFalse(report.exists())
