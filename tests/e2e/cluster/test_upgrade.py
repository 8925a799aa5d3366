"""Tests a cluster whose programs are replaced while it runs."""

import os
import pathlib
import re
import shutil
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

    def test_a_supervisor_with_another_protocol(self):
        folder = self.up(1)
        self.ok(folder, "cli", "create", "/kept")
        record = pathlib.Path(folder, "run", "protocol")
        number, pid = map(int, record.read_text().split())

        # A released supervisor writes no record, and may find that of a killed one.
        for text in (f"{number + 1} {pid}\n", f"{number} {pid + 1}\n", ""):
            record.write_text(text)
            for words in (["status"], ["up"], ["ps"]):
                self.ok(folder, *words)
            for words in (["kill", "1"], ["snapshot"], ["reset"], ["cli", "delete", "/kept"], ["assert", "znode", "/kept"], ["timeline"]):
                code, _, err = self.pc(folder, *words)
                self.assertEqual(code, 2, words)
                self.assertRegex(err, r"another version.* down && .* up\n")

        self.sh(err.rpartition(": ")[2], folder)
        self.ok(folder, "cli", "get", "/kept")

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
