"""Tests a cluster whose programs are replaced while it runs."""

import os
import re
import shutil
import socket
import subprocess

import harness
import launcher_case
import needs
from ensemble import DEADLINE, program


class Upgrade(launcher_case.Case):
    def sh(self, script, folder):
        env = {**self.env, "PATH": self.folder + "/bin:" + os.environ["PATH"]}
        env.pop("PSEUDO_CLUSTER_ZKSERVER", None)
        done = subprocess.run(["sh", "-ec", script], cwd=folder, env=env, capture_output=True, text=True, timeout=DEADLINE, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stderr

    def install(self, name, ending=b""):
        os.makedirs(self.folder + "/bin", exist_ok=True)
        draft = shutil.copy(program(name), self.folder + "/draft")
        with open(draft, "ab") as f:
            f.write(ending)
        os.rename(draft, f"{self.folder}/bin/{name}")

    @harness.slow
    def test_up_and_status_report_older_programs(self):
        needs.PROC.require()
        folder = self.cluster()
        os.makedirs(folder, exist_ok=True)
        for name in ("pseudo-cluster", "zkserver"):
            self.install(name)
        self.sh("pseudo-cluster -C . up 1 --fast", folder)
        self.ok(folder, "cli", "create", "/kept")

        for name in ("pseudo-cluster", "zkserver"):
            self.install(name)
            self.assertEqual(self.sh("pseudo-cluster -C . status", folder), "")

            self.install(name, b"another build")
            self.assertIn("older programs", self.sh("pseudo-cluster -C . up", folder))
            remedy, = re.findall("`(.*)`", self.sh("pseudo-cluster -C . status --json", folder))
            self.assertNotIn("older programs", self.sh(remedy, folder))
            self.ok(folder, "cli", "get", "/kept")

    def test_a_command_that_the_supervisor_lacks(self):
        """The socket gives the answer of a released supervisor."""
        os.mkdir(self.folder + "/run", 0o700)
        with socket.socket(socket.AF_UNIX) as older:
            self.addCleanup(os.chdir, os.getcwd())
            command = [os.path.abspath(program("pseudo-cluster")), "-C", self.folder, "snapshot"]
            os.chdir(self.folder)  # the whole path can be too long for a socket
            older.bind("run/control.sock")
            older.listen()
            older.settimeout(DEADLINE)
            with subprocess.Popen(command, env=self.env, stderr=subprocess.PIPE, text=True) as asking, older.accept()[0] as link:
                link.recv(4096)
                link.sendall(b'{"end":"snapshot","exit":2,"error":"there is no such command"}\n')
                self.assertRegex(asking.communicate(timeout=DEADLINE)[1], r"older supervisor.* down && .* up\n")

    def test_a_reset_by_a_supervisor_with_an_older_layout(self):
        """Such a supervisor writes the log and the snapshot beside version-2."""
        folder = self.up(1)
        data = folder + "/data/zoo1"
        self.ok(folder, "cli", "create", "/saved")
        self.ok(folder, "save", "s")
        self.ok(folder, "cli", "create", "/later")
        self.ok(folder, "down")
        self.sh("cp -R version-2 ../before", data)
        self.ok(folder, "reset", "s")
        self.sh("mv version-2 after; rm log.db* snapshot.*; mv after/log.sqlite log.db; mv after/snapshot.* .; mv ../before version-2", data)

        self.assertIn("replaced-1", self.pc(folder, "up")[2])
        tree = self.ok(folder, "tree")
        self.assertIn("saved", tree)
        self.assertNotIn("later", tree)
