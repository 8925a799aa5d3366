"""Tests scenarios: run --faults, assert, and reports as TAP and JUnit, which an independent XML parser must accept."""
import glob
import os
import shlex
import shutil
import subprocess
import sys
import xml.etree.ElementTree as xml

import harness
import launcher_case
import wire
from ensemble import program


class Case(launcher_case.Case):
    def script(self, text, name="scenario.sh"):
        path = os.path.join(self.folder, name)
        with open(path, "w") as f:
            f.write(text)
        return path

    def run_script(self, text, *args, command=()):
        return self.pc(None, "run", "-q", "--faults", self.script(text), *args, *command)


class Scenario(Case):
    def test_each_assertion_is_a_test(self):
        junit = os.path.join(self.folder, "reports", "today", "report.xml")
        status, out, err = self.run_script(
            "assert leader-changes 0\nkill leader\nwait leader\nassert leader-changes = 1\nassert outage '>' 1us\n"
            "assert running 2\nassert znode '/a & <b>' = absent\n", "--tap", "--junit", junit)
        self.assertEqual(status, 0, err)
        self.assertEqual(out.splitlines()[:3], ["TAP version 13", "1..6", "ok 1 - leader-changes = 0"])
        self.assertNotIn("not ok", out)
        self.assertIn("SIGKILL", err)
        suite = xml.parse(junit).getroot().find("testsuite")
        self.assertEqual((suite.get("tests"), suite.get("failures")), ("6", "0"))
        self.assertEqual([c.get("name") for c in suite][4], "znode /a & <b> = absent")

    def test_what_does_not_hold_ends_it(self):
        junit = os.path.join(self.folder, "report.xml")
        status, out, err = self.run_script("kill follower\nassert serving 3\nassert serving 2\n", "--tap", "--junit", junit)
        self.assertEqual(status, 1)
        self.assertRegex(out, r'not ok 1 - serving = 3\n  ---\n  message: ".*\b2"\n  severity: fail\n  \.\.\.\n')
        self.assertIn("1..2\n", out)
        self.assertRegex(err, r"serving = 3.*\b2\b")
        suite = xml.parse(junit).getroot().find("testsuite")
        self.assertEqual(suite.get("failures"), "2")
        message = suite[0].find("failure").get("message")
        self.assertRegex(message, r"\b2$")
        self.assertEqual(suite[0].find("failure").text, "serving = 3\n" + message)
        self.assertEqual(suite[1].find("failure").get("message"), "exit code 1 (line 2: assert serving 3)")

    @harness.slow
    def test_any_data(self):
        """Names with line ends, invalid UTF-8, zeros and characters that XML does not allow must give one test each."""
        junit = os.path.join(self.folder, "report.xml")
        data = [b"a\nnot ok 9 - x\nBail out!", b"\xff\xfe", b"a\0b", "\ufffe\x1b[31m".encode(), b"]]>&amp;"]
        script = os.path.join(self.folder, "write.py")
        with open(script, "w") as f:
            f.write("import os, sys\nsys.path.insert(0, %r)\nimport wire\nhost, port = os.environ['ZOOKEEPER_CONNECT'].split(',')[0].rsplit(':', 1)\n"
                    "c = wire.Conn((host, int(port)))\nc.connect()\nfor i, d in enumerate(%r):\n    c.create('/d%%d' %% i, d)\n" % (os.path.dirname(wire.__file__), data))
        asserted = "".join("assert znode /d%d = x || :\n" % i for i in range(len(data)))
        status, out, err = self.run_script("%s %s\n%sassert znode /d1 \"$(printf '\\377\\376')\" >/dev/null\nfalse\n" % (shlex.quote(sys.executable), script, asserted),
                                           "--tap", "--junit", junit)
        self.assertEqual(status, 1, err)
        lines = out.splitlines()
        self.assertEqual(lines[1], "1..7")
        self.assertEqual([line.split(" - ")[0] for line in lines if line[0] != " "][2:],
                         ["not ok %d" % i for i in range(1, 6)] + ["ok 6", "not ok 7"])
        found = [c.find("failure") for c in xml.parse(junit).getroot().iter("testcase")]
        self.assertEqual([f.get("message").split("'", 1)[1] for f in found[:5]],
                         ["a\nnot ok 9 - x\nBail out!'", r"\xff\xfe'", r"a\x00b'", r"\ufffe\x1b[31m'", "]]>&amp;'"])
        self.assertIsNone(found[5])

    def test_names_with_hyphens(self):
        """Both spellings must work, because the manual has the first and functions of a shell need the second."""
        status, _, err = self.run_script("if slow-clients all --delay 1ms; then slow_clients all; fi\nlose-data 1\n")
        self.assertEqual(status, 0, err)

    def test_each_command_is_a_function(self):
        data = self.script('{"/imported": "x"}\n', "znodes.json")
        status, out, err = self.run_script("export A=1; [ \"$(env | grep ^A=)\" = A=1 ]\ncli create /made x\nimport %s\nassert znode /made = x\n"
                                           "log >/dev/null; tree / >/dev/null\nassert znode /imported = x\n" % data)
        self.assertEqual(status, 0, out + err)

    def test_beside_a_command(self):
        """The script continues while the command runs. Standard output belongs to the command."""
        command = ["sh", "-c", 'while [ ! -e "$PSEUDO_CLUSTER_DIR/go" ]; do :; done; echo done; exit 3']
        status, out, err = self.run_script(
            'running\ntouch "$PSEUDO_CLUSTER_DIR/go"\nwhile running; do :; done\nassert serving 3\n', command=["--"] + command)
        self.assertEqual((status, out), (3, "done\n"), err)

    def test_mistakes(self):
        """They must be found before the ensemble starts and the command runs."""
        blocked = os.path.join(self.folder, "blocked")
        with open(blocked, "w"):
            pass
        path = os.path.join(blocked, "report")
        for args, said in ((("--faults", self.script("true\n"), "--junit", path, "--", "echo", "ran"), path),
                           (("--report", path, "--", "echo", "ran"), path),
                           (("--faults", "/nowhere/x.sh"), "/nowhere/x.sh"), (("--tap", "--", "true"), "--faults"), ((), "run")):
            status, out, err = self.pc(None, "run", *args)
            self.assertEqual((status, out), (2, ""), args)
            self.assertIn(said, err)


class Shell(Case):
    """What people write in shell scripts must work in a scenario, or be rejected."""

    SHELLS = ("", "#!/bin/sh\n", "#!/bin/dash\n", "#!/usr/bin/env bash\n", "#!/usr/bin/env -S bash -u\r\n", "#!/bin/zsh\n")

    def each_shell(self, text, expected, shells=SHELLS):
        for first in shells:
            with self.subTest(first.strip()):
                for name in ("bash", "dash", "zsh"):
                    if name in first and not shutil.which(name):
                        self.skipTest(name + " is not installed")
                status, _, err = self.run_script(first + text, "-n", "1")
                self.assertEqual(status, expected, err)

    def test_only_cr_as_line_ends(self):
        for text in "#!/bin/sh\r# why\rassert running 1\rassert running 2\r", "assert running 1\r\rassert running 2\r\n":
            status, out, err = self.run_script(text, "-n", "1", "--tap")
            self.assertEqual(status, 1, err)
            self.assertRegex(out, r"\nok 1 - running = 1\nnot ok 2 - running = 2\n")

    def test_cr_as_data(self):
        for text in "# 10%\r20%\nassert running 1\n", "cat <<END\n# a\rb\nEND\n", 'test "$(printf "a\\rb")" = "a\rb"\n':
            status, _, err = self.run_script(text, "-n", "1")
            self.assertEqual(status, 0, err)

    def test_bytes_that_would_hide_commands(self):
        for text, said in (("\0assert running 2\n", "scenario.sh:1: .*NUL"), ("true\n# \0\nassert running 2\n", "scenario.sh:2: .*NUL"),
                           ("#\0 why\ntrue\n", "scenario.sh:1: .*NUL"), ("true\n # why\rassert running 2\n", "scenario.sh:2: .*CR"),
                           ("#!/bin/sh\n# why\r./check\r", "scenario.sh: .*CR")):
            status, _, err = self.run_script(text, "-n", "1")
            self.assertEqual(status, 2, err)
            self.assertRegex(err, said)

    @harness.slow
    def test_the_language_of_bash(self):
        shells = [first for first in self.SHELLS if "dash" not in first]
        self.each_shell("n=0; for i in {1..3}; do n=$((n + 1)); done\nif [[ $n == 3 ]]; then assert serving = 9; fi\n", 1, shells)

    @harness.slow
    def test_jobs(self):
        self.each_shell("sleep 600 &\nkill $!\nwait $! || :\nsleep 600 &\nkill -KILL $!\nwait\nwait serving\nslow-clients 1 --delay 1ms\n"
                        "kill 1\nassert running 0\n", 0)

    @harness.slow
    def test_kill_ends_a_command_in_the_background(self):
        """cat ends when the last process has closed the pipe."""
        self.each_shell('mkfifo "$PSEUDO_CLUSTER_DIR/pipe"\nevery 100ms status >"$PSEUDO_CLUSTER_DIR/pipe" &\n'
                        '{ read -r line; kill $!; cat >/dev/null; } <"$PSEUDO_CLUSTER_DIR/pipe"\n', 0)

    @harness.slow
    def test_an_assertion_that_the_shell_ignores(self):
        self.each_shell("assert serving 9 &\nwait\n", 1)
        self.each_shell("assert serving 9 | cat\n", 1)
        self.each_shell("if try assert serving 9; then false; fi\n! try assert serving 8\ntry assert serving 7 || :\n", 0)

    @harness.slow
    def test_the_script_has_its_own_name(self):
        self.script("assert serving 1\n", "library.sh")
        self.each_shell('[ $# = 0 ]\n. "$(dirname "$0")/library.sh"\ndiff "$0" "$0"\n', 0, self.SHELLS[:4])

    def test_rejected_before_the_start(self):
        for text, said in (("", "no command"), ("#!/bin/sh\n  # kill leader\n\n", "no command"), ("#!/usr/bin/env python3\nx = 1\n", "python3")):
            status, out, err = self.run_script(text, command=("--", "echo", "ran"))
            self.assertEqual((status, out), (2, ""))
            self.assertIn(said, err)


class Times(Case):
    def test_each_test_has_its_time(self):
        junit = os.path.join(self.folder, "report.xml")
        status, out, err = self.run_script("assert serving 3\nsleep 0.2\nassert serving 3\nsleep 0.1\n", "--junit", junit,
                                           command=("--", "sleep", "0.5"))
        self.assertEqual(status, 0, err)
        suite = xml.parse(junit).getroot().find("testsuite")
        times = [float(c.get("time")) for c in suite]
        self.assertEqual([c.get("name") for c in suite][3], "sleep")
        for took, least in zip(times, (0.001, 0.2, 0.3, 0.5), strict=False):
            self.assertGreaterEqual(took, least, times)
        self.assertGreaterEqual(float(suite.get("time")), max(times))


class Assert(Case):
    def holds(self, folder, *words):
        return self.pc(folder, "assert", *words)[0]

    @harness.slow
    def test_of_a_cluster(self):
        folder = self.up(3)
        zk = self.kazoo(self.status(folder)["connect"])
        zk.create("/a", b"x y")
        zk.create("/a/b")
        leader = self.leader(folder)["name"]
        for words in (["serving", "3"], ["serving", ">=", "3"], ["leader", leader], ["leader", "!=", "none"], ["leader", "=", leader[3:]], ["epoch", "=", "1"],
                      ["znode", "/a"], ["znode", "/a", "=", "x y"], ["znode", "/a", "!=", "absent"], ["znode", "/b", "absent"],
                      ["children", "/a", "1"], ["role", leader, "leader"], ["state", leader, "serving"], ["outage", "=", "0"],
                      ["leader-changes", "0"], ["last-outage", "<", "1ms"]):
            self.assertEqual(self.holds(folder, *words), 0, words)
        for words in (["serving", "2"], ["leader", "none"], ["znode", "/b"], ["znode", "/a", "x"], ["children", "/a", "<", "1"],
                      ["children", "/b", "0"], ["epoch", "!=", "1"]):
            self.assertEqual(self.holds(folder, *words), 1, words)
        self.ok(folder, "stop", leader)
        self.assertEqual(self.holds(folder, "leader-changes", "1"), 0)
        self.assertEqual(self.holds(folder, "state", leader, "down"), 0)
        self.assertEqual(self.holds(folder, "znode", "/a", "x y"), 0)
        out = self.ok(folder, "--json", "assert", "serving", "2")
        self.assertEqual(out, '{"assert":"serving = 2","holds":true,"is":"2"}\n')
        status, out, err = self.pc(folder, "--json", "assert", "serving", "3")
        self.assertEqual((status, out), (1, '{"assert":"serving = 3","holds":false,"is":"2"}\n'))
        self.assertRegex(err, r"serving = 3.*\b2\n$")

    def test_values_are_compared_instead_of_their_text(self):
        folder = self.up(1)
        self.ok(folder, "cli", "create", "/a", "absent")
        self.assertEqual([self.holds(folder, "znode", "/a", relation, "absent") for relation in ("=", "!=")], [1, 0])
        self.assertEqual([self.holds(folder, "leader", relation, "zoo7") for relation in ("=", "!=")], [1, 4])
        os.kill(self.servers(folder)["zoo1"]["pid"], 9)
        self.ok(folder, "wait", "state", "1", "crashed")
        values = "crashed", "crashed (SIGKILL)", "crashed (SIGSEGV)", "crashed (exit 9)", "down"
        self.assertEqual([self.holds(folder, "state", "1", "!=", value) for value in values], [1, 1, 0, 0, 0])

    def test_a_word_that_no_value_has(self):
        for *words, value in (("state", "1", "dead"), ("state", "1", "up"), ("state", "1", "serving (exit 1)"), ("state", "1", "crashed (kill)"),
                              ("writes", "unavailble"), ("role", "1", "Looking"), ("leader", "null"), ("leader", "zoo0"), ("leader", "")):
            for command in "assert", "wait":
                status, _, err = self.pc(self.folder, command, *words, "!=", value)
                self.assertEqual((status, f"'{value}'" in err), (2, True), err)
        self.assertEqual(self.holds(self.folder, "znode", "/a/", "absent"), 2)

    def test_usage(self):
        folder = self.cluster()
        for words, said in (([], ""), (["outtage", "1"], "outage"), (["outage", "<"], "outage <"), (["outage", "5x"], "5x"), (["serving", "x"], "'x'"),
                            (["leader", "<", "zoo1"], "leader"), (["znode"], "znode"),
                            (["znode", "a"], "'a'"), (["serving"], "serving"), (["znode", "/a", "=", "x", "y"], "")):
            status, out, err = self.pc(folder, "assert", *words)
            self.assertEqual((status, out), (2, ""), words)
            self.assertIn(said, err)
        self.assertEqual(self.holds(folder, "serving", "1"), 3)
        self.assertEqual(self.holds(self.up(1, "d"), "role", "zoo7", "leader"), 4)


def working_folder(process):
    """Returns the working folder of a process in /proc, or "" if the process has ended."""
    try:
        return os.readlink(process + "/cwd")
    except OSError:
        return ""


class Crowd(Case):
    @harness.slow
    def test_twenty_at_once(self):
        """Starts 20 runs in parallel. All must succeed, and leave no process or file."""
        before = set(os.listdir(self.folder))
        command = "echo $PSEUDO_CLUSTER_DIR $ZOOKEEPER_CONNECT; read end"
        all_ = [subprocess.Popen([program("pseudo-cluster"), "run", "-q", "-n", "3", "--", "sh", "-c", command], stdin=subprocess.PIPE,
                                 stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=self.env)
                for _ in range(20)]
        folders, ports = set(), []
        places = [p.stdout.readline() for p in all_]  # now all of them run
        for p, place in zip(all_, places, strict=False):
            err = p.communicate("end\n", timeout=120)[1]
            self.assertEqual(p.returncode, 0, err)
            folder, connect = place.split()
            folders.add(folder)
            ports.extend(int(address.rsplit(":", 1)[1]) for address in connect.split(","))
        self.assertEqual(len(folders), 20)
        self.assertEqual(len(set(ports)), 60)
        self.assertEqual([f for f in folders if os.path.exists(f)], [])
        self.assertEqual(set(os.listdir(self.folder)), before)
        left = subprocess.run(["ps", "-eo", "args"], stdout=subprocess.PIPE, text=True).stdout
        self.assertEqual([line for line in left.splitlines() if any(f in line for f in folders)], [])
        # Each server runs in its cluster's folder. Another test may use its port already.
        self.assertEqual([f for f in map(working_folder, glob.glob("/proc/[0-9]*")) if f.startswith(tuple(folders))], [])
