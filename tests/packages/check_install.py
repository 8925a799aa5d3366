#!/usr/bin/env python3
"""Tests `make install` and `make uninstall` with DESTDIR and a prefix: the installed programs run there, and no files remain."""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import machine

machine.enter()

import harness
from page_links import dead_links, links

PREFIX = "/opt/ensembles"
PROGRAMS = [PREFIX + "/bin/" + name for name in ("pseudo-cluster", "zkserver", "zkcli")]
BESIDE = ["share/man/man1/pseudo-cluster.1", "share/man/man5/zoo.cfg.5", "share/bash-completion/completions/pseudo-cluster",
          "share/zsh/site-functions/_pseudo-cluster", "share/fish/vendor_completions.d/pseudo-cluster.fish",
          "share/pseudo-cluster/bin/zkServer.sh", "share/pseudo-cluster/bin/zkCli.sh", "share/doc/pseudo-cluster/LICENSE", "share/doc/pseudo-cluster/confs/zoo1.cfg",
          "share/pseudo-cluster/bin/zookeeper-server-start.sh", "share/pseudo-cluster/bin/zookeeper-server-stop.sh",
          "share/pseudo-cluster/bin/zookeeper-shell.sh",
          "share/pseudo-cluster/fixtures/pytest/pytest_pseudo_cluster.py"]


def files_under(folder: str) -> list[str]:
    return [os.path.join(at, name) for at, _, names in os.walk(folder) for name in names]


class Install(harness.Case):
    def setUp(self) -> None:
        self.root = tempfile.mkdtemp(prefix="pseudo-cluster-install-")
        self.addCleanup(shutil.rmtree, self.root)

    def test_installed_programs_run_and_uninstall_leaves_nothing(self) -> None:
        machine.make("install", "DESTDIR=" + self.root, "prefix=" + PREFIX)
        installed = files_under(self.root)
        self.assertEqual([f for f in BESIDE if os.path.join(self.root + PREFIX, f) not in installed], [])
        there = machine.Machine(self.root)
        there.add_libraries(*PROGRAMS)
        machine.boot_kill_and_write(there, PREFIX + "/bin/")
        there.close()
        machine.make("uninstall", "DESTDIR=" + self.root, "prefix=" + PREFIX)
        self.assertEqual(files_under(self.root + PREFIX), [])
        self.assertEqual([at for at, _, _ in os.walk(self.root) if os.path.basename(at) == "pseudo-cluster"], [])

    def test_each_link_of_the_installed_manual_has_a_target(self) -> None:
        machine.make("install", "DESTDIR=" + self.root, "prefix=" + PREFIX)
        pages = list(Path(self.root).rglob("*.md"))
        self.assertGreater(sum(len(links(page)) for page in pages), 100)
        self.assertEqual(dead_links(pages), [])

    def test_libraries_with_the_lgpl_are_shared_or_have_their_notices(self) -> None:
        machine.make("install", "DESTDIR=" + self.root, "prefix=" + PREFIX)
        symbols = subprocess.run(["nm", "--defined-only", self.root + PREFIX + "/bin/zkserver"], stdout=subprocess.PIPE, text=True, check=True)
        licences = Path(self.root + PREFIX, "share/doc/pseudo-cluster/licences")
        self.assertEqual(licences.exists(), "gsasl_init" in symbols.stdout.split())
        if licences.exists():
            with_lgpl = {line.split()[0] for line in (licences / "LIBRARIES").read_text().splitlines() if "LGPL" in line}
            self.assertLessEqual({"gsasl", "libidn"}, with_lgpl)
            self.assertIn("GNU LESSER GENERAL PUBLIC LICENSE", (licences / "LGPL-2.1").read_text())

    def test_the_scripts_run_in_any_shell_and_find_their_deployment(self) -> None:
        machine.make("install", "DESTDIR=" + self.root, "prefix=" + PREFIX)
        scripts, deployment = self.root + PREFIX + "/share/pseudo-cluster/bin", os.path.join(self.root, "my deployment")
        os.makedirs(deployment + "/conf")
        os.mkdir(deployment + "/bin")
        os.symlink(scripts + "/zkServer.sh", deployment + "/bin/zkServer.sh")
        with open(deployment + "/conf/zoo.cfg", "w") as f:
            f.write("dataDir=data\nclientPort=0\n")

        for shell in ([], ["sh"], ["bash"]):
            def output(script: str, *words: str, shell: list[str] = shell) -> str:
                return subprocess.run([*shell, script, *words], cwd=self.root, stdout=subprocess.PIPE, text=True, check=False).stdout
            self.assertIn("my deployment/conf/zoo.cfg", output("my deployment/bin/zkServer.sh", "print-cmd"), shell)
            for name in ("zookeeper-server-start.sh", "zookeeper-shell.sh"):
                self.assertTrue(output(f"{scripts}/{name}").startswith(f"USAGE: {scripts}/{name} "), (shell, name))


if __name__ == "__main__":
    harness.main()
