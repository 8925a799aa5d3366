"""Copies the folders of a server with real tools. Each copy must start with all znodes, and must leave the original unchanged."""

import glob
import itertools
import os
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import harness
from ensemble import wait_for
from folder_case import Case

PYTHON = '"$PYTHON" -S -c "import shutil; {}"'
NODE = "node -e \"require('fs').cpSync('original', 'copy', {{recursive: true, {}}})\""
GIT = "git init -q copy; cd copy; git --work-tree=../original add -f .; git {} checkout -q -- ."

# Each command copies the folder `original` to `copy`.
TOOLS = {
    "cp": ["cp -r original copy", "cp -a original copy", "cp -RL original copy"],
    "tar": [f"mkdir copy; tar -C original {flags} all.tar .; tar -C copy -xf all.tar" for flags in ("-cf", "-chf")],
    "zip": [
        "(cd original; zip -0qr ../all.zip .); unzip -q all.zip -d copy",
        "(cd original; zip -0qry ../all.zip .); unzip -q all.zip -d copy",
        "(cd original; zip -0qry ../all.zip .); " + PYTHON.format("shutil.unpack_archive('all.zip', 'copy')"),
    ],
    "rsync": [f"rsync {flags} original/ copy" for flags in ("-a", "-r", "-aL")],
    "git": [GIT.format(""), GIT.format("-c core.symlinks=false")],
    "python": [
        PYTHON.format("shutil.copytree('original', 'copy')"),
        PYTHON.format("shutil.copytree('original', 'copy', symlinks=True)"),
        PYTHON.format("shutil.unpack_archive(shutil.make_archive('all', 'zip', 'original'), 'copy')"),
    ],
    "node": [NODE.format(""), NODE.format("dereference: true")],
}


def contents(folder):
    return {path: os.readlink(path) if path.is_symlink() else path.read_bytes() for path in Path(folder).rglob("*") if not path.is_dir()}


class Copies(Case):
    def make_original(self, log_dir, end, has_snapshot):
        self.prepare(log_dir=log_dir, snapCount=2 if has_snapshot else 1000)
        self.m.start().wait_serving()
        c = self.conn(self.m.address)
        if has_snapshot:
            wait_for("a snapshot", lambda: c.set("/b", b"") and glob.glob(self.top + "/data/snapshot.*.db"))
        c.create("/c")
        self.m.kill() if "kill" in end else self.m.stop()

        if "read" in end:
            with closing(sqlite3.connect(f"{self.top}/{log_dir}/log.db")) as db:
                self.assertTrue(db.execute("select * from history where path = '/c'").fetchall())
        self.sh(f"mkdir original; mv $D original; printf 'dataDir=copy/data\\ndataLogDir=copy/{log_dir}\\n' >>\"$CFG\"")

    def check_copies(self, commands, ends=("stop", "kill", "stop and read", "kill and read")):
        for log_dir, end in itertools.product(("data", "log"), ends):
            self.make_original(log_dir, end, has_snapshot=end != "stop")
            before = contents(self.top + "/original")
            for command in commands:
                with self.subTest(command=command, end=end, log_dir=log_dir):
                    self.sh("set -e; unset GIT_DIR GIT_INDEX_FILE; rm -rf copy all.*; " + command)
                    self.assertEqual(self.run_server("/d"), "abcd", self.output)
                    self.assertNotIn("replaced-", self.output)
                    self.assertEqual(os.readlink(f"{self.top}/copy/{log_dir}/log.db"), "version-2/log.sqlite")
                    self.assertTrue(contents(self.top + "/original") == before, "the original has changed")

    def check_tool(self, tool, *others):
        for name in (tool, *others):
            if not shutil.which(name):
                self.skipTest(f"{name} is not installed")
        self.check_copies(TOOLS[tool])

    def test_cp_after_a_kill_and_a_read(self):
        self.check_copies(TOOLS["cp"], ends=["kill and read"])

    @harness.slow
    def test_cp_tar_and_python(self):
        self.check_copies(TOOLS["cp"] + TOOLS["tar"] + TOOLS["python"])

    @harness.slow
    def test_zip(self):
        self.check_tool("zip", "unzip")

    @harness.slow
    def test_rsync(self):
        self.check_tool("rsync")

    @harness.slow
    def test_git(self):
        self.check_tool("git")

    @harness.peers
    def test_node(self):
        self.check_tool("node")

    @harness.slow
    def test_hard_links(self):
        self.check_copies(["cp -a original copy; cd original; for f in */version-2/*.*; do ln -f $f ../copy/$f; done"], ends=["stop", "kill"])

    def test_a_write_during_the_copy(self):
        outer, inner = "cp data/log.db* copy", "cp -R data/version-2 copy"
        for first, second in ((outer, inner), (inner, outer)):
            self.prepare()
            self.m.start().wait_serving()
            self.sh("mkdir copy; " + first)
            self.conn(self.m.address).create("/c")
            self.sh(second)
            self.m.stop()
            self.sh("rm -r data; mv copy data")
            self.assertEqual(self.run_server(), "abc", self.output)
