#!/usr/bin/env python3
"""Builds the programs with musl, the C library of Alpine, and runs the README's commands on a machine that has no other C library."""
import json
import os
import shutil
import sys
import tempfile

import machine

if not shutil.which("musl-gcc"):
    print("1..0 # SKIP no musl-gcc (Debian: musl-tools)")
    sys.exit(77)
machine.enter(target="musl")

import harness
from ensemble import builddir

LOADER = f"/lib/ld-musl-{os.uname().machine}.so.1"


class Musl(harness.Case):
    def setUp(self):
        root = tempfile.mkdtemp(prefix="pseudo-cluster-musl-")
        self.addCleanup(shutil.rmtree, root)
        self.machine = machine.Machine(root)
        self.addCleanup(self.machine.close)
        for folder in "/bin", "/lib":
            os.mkdir(self.machine.path(folder))
        shutil.copy(LOADER, self.machine.path(LOADER))
        for name in "pseudo-cluster", "zkserver", "zkcli":
            shutil.copy(os.path.join(builddir(), "cross/musl", name), self.machine.path("/bin"))

    def launcher(self, *words):
        return self.machine.run("/bin/pseudo-cluster", "-C", "/tmp/cluster", *words)

    def roles(self):
        return sorted(server["role"] for server in json.loads(self.launcher("--json", "status"))["servers"] if server["serving"])

    def test_the_commands_of_the_readme(self):
        self.launcher("up", "3")
        self.launcher("cli", "create", "/paid", "100")
        self.launcher("kill", "leader")
        self.assertEqual(self.roles(), ["follower", "leader"])
        self.launcher("restart", "down")
        self.assertEqual(self.roles(), ["follower", "follower", "leader"])
        self.assertEqual(self.launcher("cli", "get", "/paid"), "100\n")
        self.launcher("down")

    def test_tls(self):
        self.assertIn("zookeeper", self.machine.run("/bin/pseudo-cluster", "run", "--tls=required", "--", "/bin/pseudo-cluster", "cli", "ls", "/"))


if __name__ == "__main__":
    harness.main()
