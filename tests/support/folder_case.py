"""A standalone server whose folders a test changes with shell commands."""

import os
import re
import subprocess
import sys

import harness
import wire
from ensemble import program, wait_for

REFUSES = None

# Puts the files where layouts 1 and 2 have them.
OLD_LAYOUT = "for d in $D; do cp -RL $d old; rm -r $d old/version-2; mv old $d; done; "


class Case(harness.Case):
    def prepare(self, engine="ours", log_dir="data", is_killed=False, **options):
        """Runs the server twice, and creates /a and /b. backup/ is a copy of the folders between the runs. In a script, $D is the list
        of the folders."""
        self.m = self.ensemble(1, engines=[engine], options={"preAllocSize": 16, "forceSync": "no", **options})[1]
        self.top, self.is_killed = self.m.ensemble.folder, is_killed
        self.variables = {"D": " ".join(sorted({"data", log_dir})), "CFG": self.m.cfg, "ZKSERVER": program("zkserver"), "PYTHON": sys.executable}
        self.sh(f"printf 'dataDir=data\\ndataLogDir={log_dir}\\n' >>$CFG")
        self.assertEqual(self.run_server("/a"), "a")
        self.sh("mkdir backup; cp -RP $D backup")
        self.assertEqual(self.run_server("/b"), "ab")
        self.sh("tar cf .prepared.tar *")

    def sh(self, script):
        done = subprocess.run(["sh", "-c", script], cwd=self.top, env={**os.environ, **self.variables}, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def run_server(self, create=None):
        """Returns the names of the znodes, or REFUSES. self.output is the log of this run."""
        m, names = self.m, REFUSES
        open(m.log, "w").close()
        m.start()
        wait_for("the start or its failure", lambda: not m.running() or "Mode: " in (m.word("srvr") or ""))
        if m.running():
            if create:
                self.conn(m.address).create(create)
            names = "".join(path[1:] for path in sorted(wire.read_tree(m.address)))
        m.kill() if self.is_killed else m.stop()
        self.read_output()
        return names

    def read_output(self):
        with open(self.m.log) as f:
            self.output = f.read()
        return self.output

    def after(self, habit):
        self.sh("rm -rf ./*; tar xf .prepared.tar")
        for i, script in enumerate(habit.split(" START ")):
            if i > 0:
                self.run_server("/c")
            self.sh(script)
        return self.run_server()

    def check(self, habit, znodes, words=None):
        with self.subTest(habit=habit):
            self.assertEqual(self.after(habit), znodes, self.output[-600:])
            if words and self.m.engine == "ours":
                self.assertIn(words, self.output)
            if znodes is REFUSES and self.m.engine == "ours":
                self.assertIs(self.run_server(), REFUSES)

    def commands(self):
        """Returns the commands in the last output, each prepared to run in another folder."""
        return ["cd backup; " + command for command in re.findall(r"`(\(cd .*?)`", self.output)]

    def follow(self, habit, *results, first=REFUSES):
        """Runs each command that the first start prints, and compares the znodes of the next start."""
        for i, znodes in enumerate(results):
            with self.subTest(habit=habit, command=i):
                self.assertEqual(self.after(habit), first, self.output)
                self.assertEqual(len(self.commands()), len(results), self.output)
                self.sh(self.commands()[i])
                self.assertEqual(self.run_server(), znodes, self.output)
