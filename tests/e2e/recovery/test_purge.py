"""Tests `zkserver purge`: it must return unused space to the file system, even on a full disk."""
import contextlib
import glob
import os
import re
import shutil
import sqlite3
import subprocess

import harness
import remedies_case
from ensemble import DEADLINE, program, wait_for

EXIT_DATA_DIR = 3


class Case(remedies_case.Case):
    def filled(self, most=400, size=2000, folder=None, **options):
        """Returns a running server with a small tree. At least half of its many writes are older than its last three snapshots."""
        m = self.single(options=dict(snapCount=50, forceSync="no", **options))
        if folder:
            self.in_folder(m, folder)
        m.start()
        m.wait_serving()
        c = self.conn(m.address)
        c.create("/x", b"")
        for n in range(most):
            c.set("/x", b"%d" % n * (size // 4))

        def late_snapshots():
            c.set("/x", b"more")  # on a slow disk, a server omits the snapshots that are due while it writes one
            return sum(int(name.split(".")[-2], 16) > most // 2 for name in self.snapshots(m))
        wait_for("three late snapshots", lambda: late_snapshots() >= 3)
        c.close_session()
        return m

    def configure(self, m, line):
        with open(m.cfg, "a") as f:
            f.write(line + "\n")

    def snapshots(self, m):
        return glob.glob(os.path.join(m.folder, "snapshot.*.db"))

    def unused(self, m):
        with contextlib.closing(sqlite3.connect(os.path.join(m.folder, "log.db"))) as db:
            return db.execute("PRAGMA freelist_count").fetchone()[0]

    def purge(self, m, *args, **how):
        done = subprocess.run([program("zkserver"), "purge", m.cfg] + list(args), stdin=subprocess.DEVNULL, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=DEADLINE, **how)
        return done.returncode, done.stdout, done.stderr

    def assert_serves(self, m, value):
        m.start()
        m.wait_serving()
        self.assertEqual(self.conn(m.address).get("/x")[0], value)
        m.stop()


class Purge(Case):
    @harness.slow
    def test_after_an_automatic_purge(self):
        m = self.filled()
        m.stop()
        before = set(self.snapshots(m))
        self.configure(m, "autopurge.purgeInterval=50ms")
        m.start()
        m.wait_serving()
        log = os.path.join(m.folder, "log.db")
        wait_for("records to be removed", lambda: self.unused(m) > 20)
        value = self.conn(m.address).get("/x")[0]
        m.stop()
        with open(m.log) as f:
            logged = f.read()
        self.assertRegex(logged, r"INFO +autopurge .*transactions .*0x")
        self.assertEqual(re.findall(r"autopurge deleted (\d+) old", logged)[:1], [str(len(before) - 3)] if len(before) > 3 else [])
        self.assertGreater(self.unused(m), 0)
        size = os.path.getsize(log)
        status, out, err = self.purge(m)
        self.assertEqual(status, 0, err)
        self.assertEqual(self.unused(m), 0)
        self.assertLess(os.path.getsize(log), size)
        self.assert_serves(m, value)

    def test_the_folder_for_temporary_files_does_not_matter(self):
        m = self.filled(most=100)
        m.stop()
        env = dict(os.environ, TMPDIR="/dev/null", SQLITE_TMPDIR="/dev/null")
        status, out, err = self.purge(m, "-n", "1", env=env)
        self.assertEqual(status, 0, err)
        self.assertEqual(self.unused(m), 0)

    @harness.slow
    def test_no_room_for_a_copy(self):
        """Space that can be freed without a copy is freed. The message names the folder and a command for the rest."""
        m = self.filled()
        c = self.conn(m.address)
        value = c.get("/x")[0]
        m.stop()
        kept = len(self.snapshots(m))
        in_the_way = os.path.join(m.folder, "version-2", "log.sqlite.tmp")  # the path of the copy
        os.makedirs(os.path.join(in_the_way, "x"))
        status, out, err = self.purge(m, "-n", "1")
        self.assertEqual(status, EXIT_DATA_DIR, out + err)
        self.assertEqual([int(n) for n in re.findall(r"\d+", out)][:2], [kept - 1, 1])
        self.assertEqual(len(self.snapshots(m)), 1)
        self.assertIn("to %s: " % m.folder, err)
        self.assertGreater(self.unused(m), 0)
        self.assert_serves(m, value)
        shutil.rmtree(in_the_way)
        self.paste(self.command("then run: (.*)$", err))
        self.assertEqual(self.unused(m), 0)
        self.assert_serves(m, value)

    @harness.slow
    def test_a_full_disk(self):
        """The log cannot be opened there before a snapshot is deleted."""
        folder = os.path.join(self.single().ensemble.folder, "small")
        os.mkdir(folder)
        if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=20m", "none", folder], stderr=subprocess.DEVNULL).returncode:
            self.skipTest("a small disk is to be mounted, which needs root")
        self.addCleanup(subprocess.run, ["umount", folder], check=True)
        m = self.filled(folder=os.path.join(folder, "data"))
        value = self.conn(m.address).get("/x")[0]
        m.stop()
        filler = os.path.join(folder, "filler")
        subprocess.run(["dd", "if=/dev/zero", "of=" + filler, "bs=4k"], stderr=subprocess.DEVNULL)
        self.assertEqual(os.statvfs(folder).f_bavail, 0)
        status, out, err = self.purge(m, "-n", "1")
        self.assertIn(status, (0, EXIT_DATA_DIR), out + err)
        self.assertEqual(len(self.snapshots(m)), 1)
        self.assertGreater(os.statvfs(folder).f_bavail, 0)
        os.unlink(filler)
        status, out, err = self.purge(m, "-n", "1")
        self.assertEqual(status, 0, err)
        self.assertEqual(self.unused(m), 0)
        self.assert_serves(m, value)
