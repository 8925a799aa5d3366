"""Tests `run --report`: the page begins with the test, and the command still has its terminal."""
import contextlib
import fcntl
import json
import os
import pty
import re
import select
import struct
import sys
import termios

import harness
import launcher_case
import needs
from ensemble import DEADLINE, program
from report_program import PAY_LINE, write_pay

SIZE = (31, 97)


# Registers itself, and exits when its session has expired.
WORKER = """import os, threading
from kazoo.client import KazooClient
client, lost = KazooClient(os.environ["ZOOKEEPER_CONNECT"], timeout=20), threading.Event()
client.add_listener(lambda state: state == "LOST" and lost.set())
client.start(60)
client.create_async("/worker", ephemeral=True)
lost.wait(60)
"""

# Sets a watch, and exits with 1 when it loses its connection.
FRAGILE = """import os, signal
from kazoo.client import KazooClient
client = KazooClient(os.environ["ZOOKEEPER_CONNECT"], timeout=20)
client.start(60)
client.add_listener(lambda _: os._exit(1))
client.exists("/", watch=print)
signal.pause()
"""


class Case(launcher_case.Case):
    def setUp(self):
        super().setUp()
        self.page = os.path.join(self.folder, "report.html")

    def reported(self):
        with open(self.page) as f:
            return json.loads(re.search(r'id="recorded">\n(.*?)</script>', f.read(), re.DOTALL).group(1))

    def reported_test(self):
        return self.reported()["test"]

    def scenario(self, text):
        path = os.path.join(self.folder, "fault.sh")
        with open(path, "w") as f:
            f.write(text)
        return path

    def in_terminal(self, script, keys=b"", after=None, piped=False):
        """Runs `run --report` with this shell script in a terminal. When the script prints `after`, presses the keys. piped: standard
        input is not the terminal. Returns the exit code and the output."""
        pid, fd = pty.fork()
        if pid == 0:
            fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("HHHH", *SIZE, 0, 0))
            if piped:
                os.dup2(os.pipe()[0], 0)
            command = ["pseudo-cluster", "run", "-q", "-n", "1", "--report", self.page, "--", "sh", "-c", script]
            os.execve(program("pseudo-cluster"), command, self.env)
        self.addCleanup(os.close, fd)
        os.set_blocking(fd, False)
        out = b""
        while any(ready := select.select([fd], [fd] if keys and after in out else [], [], DEADLINE)):
            if ready[1]:
                with contextlib.suppress(BlockingIOError):
                    keys = keys[os.write(fd, keys):]
            if not ready[0]:
                continue
            try:
                part = os.read(fd, 4096)
            except OSError:  # Linux reports the end of a terminal like this
                part = b""
            if not part:
                return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), out.decode()
            out += part
        self.fail("no output and no end: %r" % out)


class Report(Case):
    def test_it_begins_with_the_test(self):
        script = self.scenario("kill leader\nassert outage '<' 1us\n")
        command = "printf '\\033[31mred\\033[0m <b>\\n50%%\\r100%%\\n'; exit 3"
        status, out, err = self.pc(None, "run", "--report", self.page, "--faults", script, "--", "sh", "-c", command)
        self.assertEqual((status, out), (3, "\033[31mred\033[0m <b>\n50%\n100%\n"), err)  # Python reads \\r as a new line
        test = self.reported_test()
        self.assertEqual((test["exit"], test["script_exit"], test["output"]), (3, 1, "red <b>\n100%\n"))
        self.assertIn("sh -c ", test["command"])
        self.assertEqual([f["name"] for f in test["failed"]], ["outage < 1us"])

    def test_the_outputs_stay_apart(self):
        status, out, err = self.pc(None, "run", "-q", "-n", "1", "--report", self.page, "--", "sh", "-c", "echo out; echo err >&2")
        self.assertEqual((status, out, err), (0, "out\n", "err\n"))

    def test_a_process_that_stays_does_not_delay_the_end(self):
        status, out, _ = self.pc(None, "run", "-q", "-n", "1", "--report", self.page, "--", "sh", "-c", "sleep 1000 & echo $!")
        os.kill(int(out), 9)
        self.assertEqual(status, 0)

    def test_a_process_that_keeps_printing_does_not_delay_the_end(self):
        """It ends by SIGPIPE."""
        printer = "while echo more; do sleep 0.02; done &"
        self.assertEqual(self.pc(None, "run", "-q", "-n", "1", "--report", self.page, "--", "sh", "-c", printer)[0], 0)

    def test_timeline_has_no_test(self):
        folder = self.up(1)
        self.ok(folder, "timeline", "--html", self.page)
        self.assertIsNone(self.reported_test())


class Verdict(Case):
    def verdict_of(self, *words):
        self.assertEqual(self.pc(None, "run", "--report", self.page, *words)[0], 1)
        return self.reported_test()["verdict"]

    def titles(self, kind):
        """Returns the titles of the reported incidents of one kind."""
        return [incident["what"] for incident in self.reported()["incidents"] if incident["kind"] == kind]

    @harness.slow
    def test_a_repeated_write_has_its_remedy_and_its_requests(self):
        for fault, named in ((["drop-reply", "--path", "/visits"], "`drop-reply` interrupted set /visits"), (["kill", "leader", "--at", "quorum-acked"], "survived")):
            with self.subTest(fault[0]):
                verdict = self.verdict_of("--", *write_pay(self), program("pseudo-cluster"), *fault)
                self.assertIn(named, verdict["text"])
                self.assertIn("repeat", verdict["remedy"].lower())
                self.assertIn("4 instead of 3", verdict["error"])
                self.assertEqual((os.path.basename(verdict["source"]["file"]), verdict["source"]["line"]), ("pay.py", PAY_LINE))
                self.assertRegex(verdict["again"], r"pseudo-cluster run --report \S+ -- .*pay.py")
                marked = [(row["text"], row["fault"]) for row in verdict["requests"]["faulty"] if "fault" in row]
                self.assertEqual(marked, [("set /visits = 1", "reply lost"), ("set /visits = 2", "repeated")])

    @harness.slow
    def test_an_expired_session_is_named_with_the_answer_of_why(self):
        script = self.scenario("wait znode /worker\nexpire --owner /worker\nassert znode /worker\n")
        verdict = self.verdict_of("--faults", script, "--", sys.executable, "-c", WORKER)
        session = re.search(r"session (0x\w+) expired because of `expire`", verdict["text"]).group(1)
        self.assertIn("new session", verdict["remedy"])
        self.assertIn("assert znode /worker", verdict["error"])
        self.assertIn(session, self.reported_test()["why"])

    @harness.slow
    def test_a_condition_about_the_servers_gets_no_cause_or_remedy_about_a_client(self):
        for condition in "assert leader-changes = 7", "wait --timeout 100ms serving = 7", "wait --timeout 100ms role 1 observer":
            with self.subTest(condition):
                script = self.scenario(f"wait znode /worker\nexpire --owner /worker\n{condition}\n")
                verdict = self.verdict_of("-n", "1", "--faults", script, "--", sys.executable, "-c", WORKER)
                self.assertEqual((verdict["text"], verdict.get("remedy") or ""), (f"Faults: {self.titles('expire')[0]}.", ""))

    @harness.slow
    def test_lost_writes_explain_a_condition_about_the_servers(self):
        script = self.scenario("cli create /a\nlose-data all\nwait serving\nassert lost-writes = 0\n")
        verdict = self.verdict_of("-n", "1", "--faults", script)
        self.assertIn("lost", verdict["text"])
        self.assertTrue(verdict["remedy"])

    @harness.slow
    def test_the_fault_that_has_cut_a_client_is_named_although_it_never_returns(self):
        script = self.scenario("wait watches = 1\nkill leader\nwhile running; do sleep 0.05; done\nrestart 3\n")
        verdict = self.verdict_of("--faults", script, "--", sys.executable, "-c", FRAGILE)
        named, = (incident for incident in self.reported()["incidents"] if incident["incident"] == verdict["incident"])
        self.assertEqual((named["kind"], named["verdict"]["cause"]), ("kill", "lost-connection"))
        self.assertEqual(verdict["text"], f"{named['what']}: {named['verdict']['text']}.")

    def test_without_an_effect_the_faults_are_listed(self):
        verdict = self.verdict_of("--faults", self.scenario("kill 1\nkill 2\npause 3\nheal --all\nfalse\n"))
        first, second = self.titles("kill")
        self.assertEqual(verdict["text"], f"Faults: {first}; {second}; `pause 3`.")
        self.assertNotIn("incident", verdict)

    def test_the_error_of_the_script_is_named(self):
        verdict = self.verdict_of("-n", "1", "--faults", self.scenario("kil leader\n"))
        self.assertRegex(verdict["error"], r"kil: (command )?not found")
        self.assertIn("script", verdict["remedy"])
        self.assertIn("serving", self.reported_test()["why"])

    @harness.slow
    def test_explore_reports_a_command_that_fails_without_a_fault(self):
        path = os.path.join(self.folder, "broken.py")
        with open(path, "w") as f:
            f.write("import os\nos.environ['NO_DATABASE']\n")
        status, _, _ = self.pc(None, "explore", "--report", self.page, "--", sys.executable, path)
        verdict = self.reported()["verdict"]
        self.assertEqual((status, verdict["good"], verdict["source"]["line"]), (4, False, 2))
        self.assertIn("NO_DATABASE", verdict["error"])


class Terminal(Case):
    def test_its_size_and_its_exit_code(self):
        code, out = self.in_terminal("test -t 0 && test -t 1 && test -t 2 && stty size; exit 7")
        self.assertEqual((code, out), (7, "%d %d\r\n" % SIZE))

    def test_keys(self):
        code, out = self.in_terminal("echo name?; read name; echo hello $name", b"zoo\r", b"name?")
        self.assertEqual((code, out), (0, "name?\r\nzoo\r\nhello zoo\r\n"))
        self.assertEqual(self.reported_test()["output"], "name?\nzoo\nhello zoo\n")

    @needs.TERMINAL_SIGINT.required
    def test_ctrl_c(self):
        code, _ = self.in_terminal("echo ready; exec sleep 1000", b"\x03", b"ready")
        self.assertEqual(code, 130)
        code, out = self.in_terminal("trap 'echo cleaned up; exit 0' INT; echo ready; while :; do sleep 0.1; done", b"\x03", b"ready")
        self.assertEqual((code, out.endswith("cleaned up\r\n")), (0, True))

    def test_a_long_paste_arrives(self):
        code, out = self.in_terminal("echo ready; head -n 4000 | wc -c", (b"x" * 49 + b"\r") * 4000, b"ready")
        self.assertEqual((code, out.split()[-1].lstrip("x")), (0, "200000"))

    @needs.TERMINAL_SIGINT.required
    def test_ctrl_c_ends_a_command_that_does_not_read_a_paste(self):
        code, _ = self.in_terminal("echo ready; exec sleep 1000", (b"x" * 49 + b"\r") * 4000 + b"\x03", b"ready")
        self.assertEqual(code, 130)

    def test_with_piped_input_the_terminal_has_the_keys(self):
        code, out = self.in_terminal("test -t 1 && echo name?; read name </dev/tty; echo hello $name", b"zoo\r", b"name?", piped=True)
        self.assertEqual((code, out.split()[-2:]), (0, ["hello", "zoo"]))
        self.assertEqual(self.in_terminal("echo ready; exec sleep 1000", b"\x03", b"ready", piped=True)[0], 130)

    def test_ctrl_z(self):
        """The shell sees that the job has stopped, and gets its terminal back as it was."""
        shell = "sh -ic '\"%s\" run -q -n 1 --report %s -- sh -c \"echo ready; read x; echo x=\\$x\"; stty -a; fg'"
        pid, fd = pty.fork()
        if pid == 0:
            os.execve("/bin/sh", ["sh", "-c", shell % (program("pseudo-cluster"), self.page)], self.env)
        self.addCleanup(os.close, fd)
        out, steps = b"", [(b"ready", b"\x1a"), (b"\r\nspeed", b""), (b"ready; ", b"y\r")]
        while select.select([fd], [], [], DEADLINE)[0]:
            try:
                out += os.read(fd, 4096)
            except OSError:
                break
            while steps and steps[0][0] in out:
                os.write(fd, steps.pop(0)[1])
        os.waitpid(pid, 0)
        self.assertIn(b"iexten echo ", out)
        self.assertIn(b"x=y", out)
