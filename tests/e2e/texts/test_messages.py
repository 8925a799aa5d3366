"""Tests messages: text from users must not begin a new line, and the commands in a message must be correct for the given arguments, shell
and servers."""
import re
import subprocess

import harness
import launcher_case
from ensemble import DEADLINE, program

HOSTILE = "a\nnot ok 9 - b"
# Each command is run with the hostile word as its last argument.
VERBS = """
nonsense
assert
assert znode
attach
clock 1
completion
disk 1
env --shell
every 1s
expire
export
help
import
isolate
kill
log --path
logs
partition
remove
reset
run --faults
run
save
sessions
slow-clients 1 --rate
timeline
tree
up
wait
why
""".strip().splitlines()
ZKCLI = ["", "get", "create /x y", "setAcl /m", "addauth", "set /m x -v", "-timeout", "-client-configuration", "-server", "create /y @"]


class Tables(launcher_case.Case):
    def test_the_name_of_a_folder_stays_in_its_cell(self):
        self.up(1, "a\nb\x1b[2J")
        _, row = self.ok(None, "ps").splitlines()
        self.assertTrue(row.endswith(r"a\nb\x1b[2J"), row)


class Messages(launcher_case.Case):
    def printed(self, name, *args):
        done = subprocess.run([program(name), *args], cwd=self.folder, env=self.env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=DEADLINE)
        return done.returncode, done.stdout.decode(errors="replace")

    def test_a_wrong_value_is_shown_with_its_option_and_the_limits(self):
        for line, option, limit in (("traffic --sessions 2000", "--sessions", "500"), ("traffic --for x", "--for", "24h"),
                                    ("traffic --reads 101", "--reads", "100"), ("torture --seconds x", "--seconds", "24h"),
                                    ("torture --clients 0", "--clients", "100"), ("torture -n 65", "-n", "64"),
                                    ("slow zoo2 --delay -5ms", "--delay", "10s"), ("run --traffic rate=0 -- true", "--rate", "1000000")):
            status, shown = self.printed("pseudo-cluster", *line.split())
            self.assertEqual(status, 2, shown)
            self.assertIn(option, shown.splitlines()[0])
            self.assertIn(limit, shown.splitlines()[0])

    @harness.slow
    def test_users_text_begins_no_line(self):
        folder = self.up(1)
        connect = self.status(folder)["connect"]
        self.ok(folder, "cli", "create", "/m", HOSTILE)
        self.assertEqual(self.pc(folder, "assert", "znode", "/m", "=", "a")[0], 1)
        calls = [("pseudo-cluster", "-C", folder, *verb.split(), HOSTILE) for verb in VERBS]
        calls += [("zkcli", "-server", connect, *verb.split(), HOSTILE) for verb in ZKCLI]
        calls += [("pseudo-cluster", "-C", folder, *verb.split()) for verb in ("assert znode /m = a", "tree /", "log", "logs", "timeline")]
        for call in calls:
            with self.subTest(call[3:]):
                self.assertNotRegex(self.printed(*call)[1], r"(?m)^not ok")

    def test_targets_with_a_blank_between_them(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--tick", "100ms")
        self.assertEqual(self.pc(folder, "partition", "1", "2", "/", "3")[0], 2)
        self.assertEqual(self.status(folder)["faults"], [])
        self.ok(folder, "partition", "1", ",", "2", "/3")
        self.assertEqual(len(self.status(folder)["faults"]), 1)

    def test_shells_that_read_other_lines(self):
        folder = self.up(1)
        for shell, code in (("csh", 2), ("/bin/tcsh", 2), ("", 2), ("bash", 0), ("/usr/bin/zsh", 0), ("fish", 0)):
            self.assertEqual(self.pc(folder, "env", "--shell", shell)[0], code, shell)

    def test_brackets_of_the_help_hold_defaults(self):
        folder = self.up(1)
        with open(folder + "/confs/zoo1.cfg") as f:
            tick = re.search(r"(?m)^tickTime=(\d+)", f.read()).group(1)
        line = next(line for line in self.ok(None, "help", "up").splitlines() if "--tick" in line)
        self.assertEqual(re.search(r"\(default: (\d+)ms\)", line).group(1), tick)

    def test_a_lost_answer_is_no_dead_ensemble(self):
        folder = self.up(3)
        connect = self.status(folder)["connect"]
        leader = self.leader(folder)["client"]
        first = ",".join([leader] + [a for a in connect.split(",") if a != leader])
        self.ok(folder, "cli", "create", "/q")
        self.ok(folder, "kill", "leader", "--at", "quorum-acked")
        status, out = self.printed("zkcli", "-server", first, "set", "/q", "1")
        self.assertEqual(status, 3, out)
        self.assertNotIn(connect, out)
        status, out = self.printed("zkcli", "-server", leader, "-timeout", "100", "get", "/q")
        self.assertEqual(status, 3, out)
        self.assertIn(leader, out)
