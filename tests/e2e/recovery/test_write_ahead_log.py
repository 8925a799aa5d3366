"""Tests stops, restores and damage that involve the write-ahead log, and damage that only a running server finds."""
import contextlib
import os
import pathlib
import shutil
import sqlite3
import subprocess

import data_case
import harness
from ensemble import program, wait_for

FRAME = 24 + 4096


class Case(data_case.Case):
    def start(self, *options):
        self.c = self.cluster()
        self.files = pathlib.Path(self.c, "data/zoo1/version-2")
        self.db, self.wal = self.files / "log.sqlite", self.files / "log.sqlite-wal"
        self.ok(self.c, "up", *options)
        self.do("cli -server 1 create /saved")

    def do(self, *lines):
        for line in lines:
            self.ok(self.c, *line.split())

    def has(self, path):
        return self.pc(self.c, "cli", "get", path)[0] == 0

    def viewer(self):
        db = sqlite3.connect(f"file:{self.db}?mode=ro", uri=True, isolation_level=None)
        self.addCleanup(db.close)
        db.execute("select count(*) from log").fetchall()
        return db

    def contents(self):
        return {path.name: path.read_bytes() for path in self.files.iterdir()}

    def zero_last_commits(self):
        content = self.wal.read_bytes()
        frames = [at for at in range(32, len(content), FRAME) if content[at + 8:at + 16] == content[16:24]]
        ends = [at + FRAME for at in frames if any(content[at + 4:at + 8])]
        with open(self.wal, "r+b") as f:
            f.seek(ends[-4])
            f.write(bytes(ends[-1] - ends[-4]))


class Stops(Case):
    def test_a_restore_works_although_a_viewer_was_open(self):
        self.start("1")
        copy = os.path.join(self.folder, "copy.db")
        with contextlib.closing(sqlite3.connect(copy)) as to, contextlib.closing(self.viewer()) as source:
            source.backup(to)
            to.execute("create table padding as select zeroblob(100000)")  # the viewer's index has the size of the present file

        for is_in_transaction in False, True:
            with self.subTest(is_in_transaction=is_in_transaction), contextlib.closing(self.viewer()) as viewer:
                if is_in_transaction:
                    viewer.execute("begin")
                    viewer.execute("select count(*) from log").fetchall()
                self.do("cli create /mistake", "stop 1")
                self.assertEqual(self.wal.stat().st_size, 0)
                self.do("tree /mistake")

                shutil.copyfile(copy, self.db)
                self.do("restart 1")
                self.assertEqual((self.has("/saved"), self.has("/mistake")), (True, False))

    def test_a_viewer_follows_the_log_through_a_restart(self):
        self.start("1")
        out = pathlib.Path(self.folder, "out")
        with open(out, "w") as f, subprocess.Popen([program("pseudo-cluster"), "-C", self.c, "log", "-f"], stdout=f, env=self.env) as viewer:
            try:
                wait_for("the first write", lambda: "/saved" in out.read_text())
                self.do("stop 1", "start 1", "cli create /later")
                wait_for("the later write", lambda: "/later" in out.read_text())
            finally:
                viewer.kill()
        self.assertEqual(out.read_text().count("/saved"), 1)


class Zeros(Case):
    def test_a_new_time_from_the_server_is_no_restore(self):
        self.start("1", "--tick", "100ms")
        self.do("cli create /last")
        wait_for("the zeros after the last frame", lambda: self.wal.stat().st_size > 4 << 20)
        for _ in range(3):  # the last write of the idle log must precede the last new time
            os.utime(self.db, (0, 0))
            wait_for("a new time", lambda: self.db.stat().st_mtime > 0)
        self.do("kill 1")
        self.zero_last_commits()
        self.refused(self.c, "start", "1", code=1)

    def test_a_copy_of_a_running_server_is_named_and_can_start(self):
        self.start("1")
        wait_for("the zeros after the last frame", lambda: self.wal.stat().st_size > 4 << 20)
        self.do("pause 1")
        backup = self.contents()
        self.do("resume 1", "cli create /during", "kill 1")
        backup["wal.synced"] = self.contents()["wal.synced"]
        for name in "log.sqlite", "log.sqlite-wal", "wal.synced":
            (self.files / name).write_bytes(backup[name])

        self.assertIn("copied", self.refused(self.c, "start", "1", code=1))
        self.assertIn("version-2/wal.synced", self.ok(self.c, "logs", "1"))
        (self.files / "wal.synced").unlink()
        self.do("start 1")
        self.assertEqual((self.has("/saved"), self.has("/during")), (True, False))


class MissingFiles(Case):
    def test_a_deleted_write_ahead_log_loses_no_write(self):
        self.start("3")
        self.do("kill 2", "cli create /late", "kill 1,3")
        self.wal.unlink()
        before = self.contents()
        self.do("tree /late --server 1")
        self.assertEqual(self.contents(), before)

        self.do("restart 1,2", "cli get /late", "assert lost-writes = 0")
        self.assertEqual(list(self.files.parent.glob("replaced-*")), [])

    def test_a_reader_keeps_the_write_ahead_log_of_an_overwritten_database(self):
        self.start("1")
        for state in "pause", "kill":
            self.do(state + " 1")
            self.db.write_bytes(b"\n")
            before = self.wal.read_bytes()
            for command in ("tree",), ("log",), ("export", "-"), ("save", "s"):
                self.refused(self.c, *command, code=1)
            self.assertEqual(self.wal.read_bytes(), before)


class OldPages(Case):
    @harness.slow
    def test_heal_repairs_the_damage_that_a_purge_finds(self):
        self.start("3", "--fast")
        client = self.conn(self.address(self.servers(self.c)["zoo1"]))
        for _ in range(4):
            for _ in range(400):
                client.set("/saved", bytes(3000))
            self.do("snapshot")
        self.do("down")
        with open(self.db, "r+b") as f:
            f.seek(100 * 4096)
            f.write(bytes(4096))

        self.pc(self.c, "up", "--fast", "--set", "autopurge.purgeInterval=1")
        damage = wait_for("the report", lambda: self.servers(self.c)["zoo1"].get("damage"))
        self.assertEqual((damage["part"], os.path.basename(damage["file"])), ("log", "log.sqlite"))
        self.refused(self.c, "start", "1", code=1)
        self.do("heal", "assert serving = 3", "diff all")
        self.assertFalse((self.files / "damage.found").exists())
