"""Tests that a green run has had its faults, and that its exit code, TAP, JUnit and web page agree."""
import json
import os
import re
import resource
import shlex
import subprocess
import sys
import xml.etree.ElementTree as xml

import harness
import launcher_case
from ensemble import program

WRITE = "cli create /a || :\n"


class Case(launcher_case.Case):
    def outcome(self, script, *options):
        """Runs a scenario with all reports, and checks that they agree. Returns the exit code, and the tests that have not passed."""
        path, junit, page = (os.path.join(self.folder, name) for name in ("faults.sh", "report.xml", "report.html"))
        with open(path, "w") as f:
            f.write(script)
        status, tap, self.err = self.pc(None, "run", "-q", "--faults", path, "--tap", "--junit", junit, "--report", page, *options)

        results = ["failed" if line.startswith("not") else "skipped" if " # SKIP " in line else "passed"
                   for line in re.findall(r"(?m)^(?:not )?ok .*", tap)]
        cases = list(xml.parse(junit).getroot().iter("testcase"))
        self.assertEqual(results, ["failed" if c.find("failure") is not None else "skipped" if len(c) else "passed" for c in cases], tap)
        self.assertEqual(status != 0, "failed" in results, tap)
        with open(page) as f:
            verdict = json.loads(re.search(r'id="recorded">\n(.*?)</script>', f.read(), re.DOTALL)[1])["verdict"]
        self.assertEqual(verdict["good"], status == 0, verdict)
        return status, [f"{result}: {c.get('name').replace(path, 'script')}" for result, c in zip(results, cases, strict=False) if result != "passed"]


class Programs(Case):
    def test_the_command_finds_the_program_after_those_of_the_user(self):
        own = os.path.realpath(program("pseudo-cluster"))
        self.env.update(PATH="/usr/bin:/bin", PSEUDO_CLUSTER="another")
        out = self.ok(None, "run", "-n", "1", "--", "printenv", "PSEUDO_CLUSTER", "PATH")
        self.assertEqual(out.splitlines(), [own, "/usr/bin:/bin:" + os.path.dirname(own)])

    def test_the_folders_of_the_system_are_searched_without_a_path(self):
        del self.env["PATH"]
        self.ok(None, "run", "-n", "1", "--", "sh", "-c", "pseudo-cluster assert serving = 1")


class Faults(Case):
    def test_a_step_of_a_recovery_is_never_reached(self):
        self.assertEqual(self.outcome("kill --at truncated 1\nrestart 1\n"), (1, ["failed: kill --at truncated 1"]))
        self.assertRegex(self.err, "zoo1 .*`truncated`")

    def test_heal_cancels_a_fault(self):
        fault = "pause --at sync-sent next-leader"
        self.assertEqual(self.outcome(fault + "\nheal\n"), (1, ["failed: " + fault]))
        self.assertIn("cancelled", self.err)

    def test_no_client_writes(self):
        fault = "kill --at commit leader"
        self.assertEqual(self.outcome(fault + "\n"), (1, ["failed: " + fault]))

    def test_no_request_matches(self):
        self.assertEqual(self.outcome("try drop-reply --timeout 1 || :\n", "-n", "1"), (1, ["failed: drop-reply --timeout 1"]))

    def test_an_armed_fault_must_strike(self):
        fault = "drop-reply --no-wait --path /a"
        self.assertEqual(self.outcome(fault + "\n" + WRITE, "-n", "1"), (0, []))
        self.assertEqual(self.outcome(fault + "\ncli create /b\n", "-n", "1"), (1, ["failed: " + fault]))
        self.assertEqual(self.outcome(f"{fault}\n{WRITE}{fault}\nheal\n", "-n", "1"), (1, ["failed: " + fault]))

    def test_faults_without_an_effect_are_warnings(self):
        faults = ["disk all full", "expire --all", "drop-clients all"]
        # The server is stopped, because it would soon write to the full disk by itself.
        script = "drop-clients all --cut\nheal\n" + "\n".join([*faults[1:], "stop 1", faults[0]]) + "\n"
        self.assertEqual(self.outcome(script, "-n", "1"), (0, ["skipped: " + fault for fault in faults]))
        self.assertEqual(self.outcome("disk follower full\n" + WRITE + "wait running 2\n"), (0, []))

    @harness.slow
    def test_faults_that_strike(self):
        self.assertEqual(self.outcome("drop-reply --path /a | { read -r armed; cli create /a || :; cat; }\n"
                                      "kill --at quorum-acked leader\ncli create /b || :\nwait leader-changes 1\nrestart down\nwait serving 3\n"
                                      "kill --at sync-sent next-leader\nkill leader\n"), (0, []))

    def test_the_last_repetition_of_a_loop_may_miss(self):
        script = "kill --at commit leader\n" + WRITE + "wait leader-changes 1\nkill --at commit leader\n"
        self.assertEqual(self.outcome(script), (0, ["skipped: " + script.splitlines()[-1]]))

    def test_missed_faults_can_be_allowed(self):
        self.assertEqual(self.outcome("kill --at truncated 1\n", "--allow-missed-faults"), (0, ["skipped: kill --at truncated 1"]))

    @harness.slow
    def test_all_faults_come_after_the_command(self):
        late = "while running; do sleep 0.01; done\nstatus\nkill 1\n"
        status, others = self.outcome(late, "-n", "1", "--", "true")
        self.assertEqual((status, [test.split()[:2] for test in others]), (0, [["skipped:", "faults"]]))
        self.assertEqual(self.outcome(late + "assert running 0\n", "-n", "1", "--", "true"), (0, []))

    def test_a_command_without_a_script(self):
        arm = '"$0" kill --at truncated 1 >/dev/null; exit $1'
        for code, expected in (("0", 1), ("7", 7), ("99", 1)):
            status, _, err = self.pc(None, "run", "-q", "--", "sh", "-c", arm, program("pseudo-cluster"), code)
            self.assertEqual(status, expected, err)
            self.assertIn("never triggered", err)


class Script(Case):
    @harness.slow
    def test_a_fault_fails_where_the_shell_ignores_it(self):
        for script in ("kill 9 &\nwait\n", "kill 9 | cat\n", "(wait znode /a --timeout 1; kill 1) &\nwait\n", "kill 9 || :\n"):
            self.assertEqual(self.outcome(script, "-n", "1"), (1, ["failed: script"]), script)

    def test_an_assertion_after_try_is_no_test(self):
        self.assertEqual(self.outcome("if try assert serving 9; then false; fi\n", "-n", "1"), (0, []))

    def test_an_assertion_of_another_program_fails_only_with_the_script(self):
        child = "sh -c '! pseudo-cluster assert serving 9'\n"
        self.assertEqual(self.outcome(child, "-n", "1"), (0, ["skipped: serving = 9"]))
        self.assertEqual(self.outcome(child + "false\n", "-n", "1"), (1, ["failed: serving = 9", "failed: script"]))

    def test_from_a_pipe(self):
        for path in ("-", "/dev/stdin"):
            done = subprocess.run([program("pseudo-cluster"), "run", "-n", "1", "--tap", "--faults", path], input="kill 1\nassert running 0\n",
                                  capture_output=True, text=True, env=self.env, timeout=self.limit)
            self.assertEqual((done.returncode, done.stdout.splitlines()[2]), (0, "ok 1 - running = 0"), done.stderr)


class Modes(Case):
    def test_traffic_that_dies(self):
        script = 'until pid=$(cli ls / | sed -n "s/.*traffic-\\([0-9]*\\).*/\\1/p") && [ -n "$pid" ]; do :; done\n' \
                 "kill -KILL $pid\nwhile kill -0 $pid 2>/dev/null; do :; done\n"
        self.assertEqual(self.outcome(script, "-n", "1", "--traffic", "rate=10"), (1, ["failed: --traffic"]))

    def test_a_gap_in_the_events(self):
        """The lock of the script keeps the kill out of the event log."""
        with open(os.path.join(self.folder, "lock.py"), "w") as f:
            f.write("import os, sqlite3, time\nfolder = os.environ['PSEUDO_CLUSTER_DIR']\n"
                    "db = sqlite3.connect(folder + '/run/events.db', isolation_level=None)\ndb.execute('begin immediate')\n"
                    "print(flush=True)\nwhile os.path.exists(folder):\n    time.sleep(0.05)\n")
        with open(os.path.join(self.folder, "faults.sh"), "w") as f:
            f.write(f"timeline\n({shlex.quote(sys.executable)} lock.py &) | read -r locked\nkill leader\nassert leader-changes = 0\n")
        status, tap, err = self.pc(None, "run", "--tap", "--faults", "faults.sh")
        self.assertEqual(status, 1, err)
        self.assertRegex(tap, r"not ok 1 - leader-changes = 0\n(  .*\n)*not ok 2 - faults.sh\n(  .*\n)*ok 3 - event log # SKIP .*events.db")

    def test_a_report_that_cannot_be_written(self):
        path = os.path.join(self.folder, "faults.sh")
        with open(path, "w") as f:
            f.write("mkdir report.xml\n")
        status, tap, _ = self.pc(None, "run", "-n", "1", "--faults", path, "--tap", "--junit", "report.xml")
        self.assertEqual((status, re.findall(r"(?m)^not ok \d+ - (.*)", tap)), (1, ["--junit"]))

    @harness.slow
    def test_the_launcher_raises_its_limit_of_files_but_not_that_of_the_command(self):
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        done = subprocess.run([program("pseudo-cluster"), "run", "-q", "-n", "15", "--", "sh", "-c", "ulimit -Sn"], capture_output=True, text=True,
                              env=self.env, timeout=self.limit, preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (32, hard)))
        self.assertEqual((done.returncode, done.stdout), (0, "32\n"), done.stderr)
