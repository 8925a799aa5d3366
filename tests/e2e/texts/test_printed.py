"""Tests the printed output of pseudo-cluster and zkcli: suggested commands must work when they are pasted, and text from users must not
contain control characters."""
import os
import re
import subprocess

import shells
import launcher_case
from ensemble import DEADLINE, program

# Control characters of a terminal: ESC, DEL, a C1 character, and one that reverses the direction of writing.
HOSTILE = "a\x1b]0;owned\x07b\x7fc\u009b2Jd\u202ee"
SPELLED = r"a\x1b]0;owned\x07b\x7fc\u009b2Jd\u202ee"


class Commands(launcher_case.Case):
    """The tests type commands into a shell in a folder where the paths of the programs and of the cluster need quotes."""

    PROGRAMS = "'the build/pseudo-cluster'", "'the build/zkcli'"

    def setUp(self):
        super().setUp()
        os.symlink(os.path.dirname(program("pseudo-cluster")), os.path.join(self.folder, "the build"))
        self.zoo = self.cluster("it's my zoo")

    def shell(self, command, timeout=60):
        """Returns (status, output)."""
        done = subprocess.run(["sh", "-c", command], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, cwd=self.folder, env=self.env, timeout=timeout)
        return done.returncode, done.stdout

    def printed(self, text):
        """Returns the commands in a text, each up to the end of the line or to the separator before the next one."""
        names = "|".join(re.escape(p) for p in self.PROGRAMS)
        return re.findall(r"(?:%s)(?: '(?:[^']|'\\'')*'| [^\s;,)]+)+" % names, text)

    def follow(self, typed, pattern, status=0):
        """Types a command, then the suggested command that matches the pattern."""
        got, out = self.shell(typed)
        self.assertEqual(got, status, "%s: %s" % (typed, out))
        advice = [c for c in self.printed(out) if re.search(pattern, c)]
        self.assertTrue(advice, "%s advises no %s:\n%s" % (typed, pattern, out))
        got, more = self.shell(advice[0])
        self.assertEqual(got, 0, "%s: %s" % (advice[0], more))
        return more

    def test_each_runs_as_it_stands(self):
        pc = r"'the build/pseudo-cluster' -C 'it'\''s my zoo' "
        out = self.follow(pc + "status", "up 3$", status=3)
        zkcli = next(c for c in self.printed(out) if "zkcli" in c)
        self.assertEqual(self.shell(zkcli + " ls /"), (0, "[zookeeper]\n"))
        self.assertEqual(len(self.printed(out)), 4, out)
        self.follow(pc + "up", "kill leader$")
        self.follow(pc + "up", "kill leader$")
        self.follow(pc + "stop all", "restart")
        self.assertEqual(self.shell(pc + "up")[0], 0)
        self.follow(pc + "disk 1 ok", "disk leader full$", status=4)
        self.assertEqual(self.shell(pc + "heal")[0], 0)
        self.follow(pc + "isolate all", "heal$")
        self.follow(pc + "clock leader reset", "clock", status=4)
        self.follow(pc + "up 5", "down$", status=1)
        self.follow(pc + "nonsense", "help$", status=2)
        self.follow(pc + "kill", "help kill$", status=2)
        self.follow("'the build/zkcli' --nonsense x", "--help$", status=2)

    def test_they_are_for_whoever_reads_them(self):
        """The supervisor was started from another folder and by another name."""
        self.ok(self.zoo, "up", "3")
        self.env["PATH"] = os.path.dirname(program("pseudo-cluster")) + ":" + self.env["PATH"]
        status, out = self.shell("cd \"it's my zoo\" && pseudo-cluster -C . isolate all && pseudo-cluster -C . heal && pseudo-cluster -C . up")
        self.assertEqual(status, 0, out)
        self.assertRegex(out, r"(?m) pseudo-cluster -C \. heal$")
        self.assertRegex(out, r"(?m) pseudo-cluster -C \. kill leader\n +pseudo-cluster -C \. ui\n +pseudo-cluster -C \. watch\n +zkcli -server [\d.:,]+$")


class Width(launcher_case.Case):
    def test_only_lines_with_a_command_are_longer_than_80_columns(self):
        folder = self.cluster()
        for words in ("up 3", "kill next-leader --at sync-sent", "status", "kill leader", "why"):
            long = [line for line in self.ok(folder, *words.split()).splitlines() if len(line.replace(folder, "FOLDER")) > 80]
            self.assertEqual([line for line in long if program("pseudo-cluster") not in line and program("zkcli") not in line], [], words)


class Text(launcher_case.Case):
    def shown(self, command):
        """Returns the output of a command on a terminal."""
        t = shells.Terminal(command, self.env)
        self.addCleanup(t.close)
        while t.read(DEADLINE):
            pass
        return t.sent.decode()

    def test_what_users_wrote_is_shown_and_not_obeyed(self):
        folder = self.up(1)
        hosts = self.status(folder)["connect"]
        zk = self.kazoo(hosts)
        zk.create("/a", HOSTILE.encode())
        zkcli = [program("zkcli"), "-server", hosts]
        self.assertEqual(self.shown(zkcli + ["get", "/a"]), SPELLED + "\r\n")
        self.assertEqual(subprocess.run(zkcli + ["get", "/a"], stdout=subprocess.PIPE).stdout, HOSTILE.encode() + b"\n")
        self.assertIn(SPELLED.encode(), subprocess.run(zkcli + ["get", "/" + HOSTILE], stderr=subprocess.PIPE).stderr)
        pc = [program("pseudo-cluster"), "-C", folder]
        self.assertIn("'%s'" % SPELLED, self.shown(pc + ["assert", "znode", "/a", "=", "x"]))
        self.assertIn("znode /a = %s" % SPELLED, self.shown(pc + ["assert", "znode", "/a", "=", HOSTILE]))
        status, _, err = self.pc(folder, "kill", HOSTILE)
        self.assertEqual(status, 2)
        self.assertIn("'%s'" % SPELLED, err)

    def test_words_that_are_no_utf8(self):
        folder = self.up(1)
        for args in (["kill", b"\xff"], ["clock", b"\xff", "+5s"], ["disk", b"\xff", "full"], ["isolate", b"\xff"], ["heal", b"\xff"],
                     ["partition", b"\xff/1"]):
            done = subprocess.run([program("pseudo-cluster"), "-C", folder] + args, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                  env=self.env, timeout=60)
            self.assertEqual(done.returncode, 2, (args, done))
            self.assertIn(rb"'\xff'", done.stderr)

    def test_last_words_that_are_no_utf8(self):
        """One server prints invalid UTF-8 and exits. `up` must print that line, with the invalid bytes escaped."""
        server = os.path.join(self.folder, "zkserver")
        with open(server, "wb") as f:
            f.write(b"#!/bin/sh\ncase $2 in *zoo1*) echo 'caf\xe9'; exit 1;; esac\nexec sleep 100\n")
        os.chmod(server, 0o755)
        self.env["PSEUDO_CLUSTER_ZKSERVER"] = server
        folder = self.cluster()
        status, _, err = self.pc(folder, "up", "3", "--timeout", "4")
        self.assertEqual(status, 5, err)
        self.assertIn(r"caf\xe9", err)
        self.assertIn(r"caf\xe9", self.servers(folder)["zoo1"]["last"])

    def test_a_folder_whose_name_is_no_utf8(self):
        folder = os.fsencode(self.folder) + b"/caf\xe9"
        self.addCleanup(subprocess.run, [program("pseudo-cluster"), "-C", folder, "down"], env=self.env, stdout=subprocess.DEVNULL)
        out = self.ok(folder, "up", "1")
        self.assertIn(r"-C $'%s/caf\351' kill leader" % self.folder, out)
        self.assertTrue(self.status(folder)["dir"].endswith(r"/caf\xe9"))
        self.ok(folder, "down")
