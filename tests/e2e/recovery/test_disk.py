"""Tests disk errors of a running member: it logs one line and exits, the others continue, and it can restart. Also tests damaged files,
rebuilding a member from the others, and purging old data."""
import glob
import json
import os
import re
import shutil
import socket
import sqlite3
import subprocess
import time

import damage_trial
import harness
import wire
from ensemble import DEADLINE, ENGINE, program, wait_for, with_parent, server_command

EXIT_DATA_DIR, EXIT_DISK = 3, 16


class Supervised:
    """A member that is started like by the launcher, with the control channel connected to the test."""

    def __init__(self, case, m):
        self.member, self.buffer = m, b""
        self.ours, theirs = socket.socketpair()
        case.channels.append(self.ours)
        self.ours.settimeout(DEADLINE)
        env = dict(os.environ, PSEUDO_CLUSTER_FD=str(theirs.fileno()))
        with open(m.log, "ab") as log:
            m.process = subprocess.Popen(with_parent(server_command(m.cfg)), stdin=subprocess.DEVNULL, stdout=log,
                                         stderr=log, cwd=m.ensemble.folder, start_new_session=True, env=env,
                                         pass_fds=[theirs.fileno()])
        theirs.close()

    def line(self):
        while b"\n" not in self.buffer:
            piece = self.ours.recv(65536)
            if not piece:
                raise AssertionError("the control channel is closed")
            self.buffer += piece
        line, self.buffer = self.buffer.split(b"\n", 1)
        return json.loads(line)

    def wait(self, fact):
        while True:
            line = self.line()
            if line["fact"] == fact:
                return line

    def lose_power(self):
        """Simulates a power failure: the process ends, and data that are not on the disk are lost."""
        self.ours.sendall(b'{"cmd":"die","at":"now","power_loss":true}\n')
        self.wait("dying")
        self.member.process.wait(DEADLINE)
        self.member.process = None

    def disk(self, mode, **more):
        self.ours.sendall(json.dumps(dict(cmd="disk", mode=mode, **more)).encode() + b"\n")
        return self.wait("answer")


class DiskCase(harness.Case):
    def setUp(self):
        if ENGINE != "ours":
            self.skipTest("zkserver's own disk")
        self.channels = []
        self.addCleanup(lambda: [c.close() for c in self.channels])  # after the ensembles, because a member exits without its channel

    def zkserver(self, *args):
        done = subprocess.run([program("zkserver")] + list(args), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True, timeout=DEADLINE)
        return done.returncode, done.stdout, done.stderr

    def snapshots(self, m):
        return sorted((f for f in glob.glob(m.folder + "/version-2/snapshot.*.db")), key=lambda f: int(f.split(".")[-2], 16))

    def fill(self, m, count, root=None):
        c = self.conn(m.address)
        root = c.create(root or self.fresh("fill"))
        for n in range(count):
            c.create("%s/n%d" % (root, n), b"data %d" % n)
        c.close_session()
        return root

    def refused(self, m):
        """The start must fail. Returns the line with the error."""
        status, out, err = self.zkserver("start", m.cfg)
        self.assertEqual(status, EXIT_DATA_DIR)
        self.assertIn("FAILED TO START", out)  # like zkServer.sh
        lines = [line for line in err.splitlines() if not line.startswith("Using config")]
        self.assertEqual(len(lines), 1, err)
        return lines[0]


class FailingDisk(DiskCase):
    def check_failure(self, mode):
        """A follower's disk fails: the follower exits, and the others continue. It is synchronised when its disk works again."""
        ens = self.ensemble(3)
        supervised = {m: Supervised(self, m) for m in ens.members}
        ens.wait_serving()
        root = self.fill(ens[1], 5)
        victim = ens.followers()[0]
        other = ens.leader()
        self.assertNotIn("error", supervised[victim].disk(mode))
        c = self.conn(other.address)
        for n in range(20):
            c.create("%s/after-%d" % (root, n), b"x")
        exiting = supervised[victim].wait("exiting")
        self.assertEqual(exiting["exit"], EXIT_DISK)
        self.assertIn("log.sqlite", exiting["text"])
        self.assertEqual(victim.process.wait(DEADLINE), EXIT_DISK)
        victim.process = None
        c.create(root + "/last", b"x")
        with open(victim.log) as log:
            self.assertEqual(sum(exiting["text"] in line for line in log), 1)
        Supervised(self, victim)
        ens.wait_serving()
        self.conn(victim.address).sync()
        tree = self.assert_same_trees(ens.members, root)
        self.assertIn(root + "/last", tree)

    def test_a_full_disk(self):
        self.check_failure("full")

    def test_an_io_error(self):
        self.check_failure("eio")

    def test_what_is_acknowledged_after_an_error_outlives_the_power(self):
        """One sync fails, in a commit or while the server is idle. The server is restarted and acknowledges writes, and then there is a
        power failure."""
        ens = self.ensemble(1)
        m, root = ens[1], "/kept"
        acknowledged = {root}
        s = Supervised(self, m)
        m.wait_serving()
        self.conn(m.address).create(root)
        for n in range(3):
            c = self.conn(m.address)
            self.assertNotIn("error", s.disk("eio"))
            with self.assertRaises((OSError, wire.Closed)):
                while True:
                    c.create("%s/%d-unsure" % (root, n))
            self.assertEqual(m.process.wait(DEADLINE), EXIT_DISK)
            m.process = None
            s = Supervised(self, m)
            m.wait_serving()
            c = self.conn(m.address)
            for i in range(5):
                acknowledged.add(c.create("%s/%d-%d" % (root, n, i)))
            s.lose_power()
            s = Supervised(self, m)
            m.wait_serving()
            self.assertLessEqual(acknowledged, set(wire.read_tree(m.address, "/", ("/zookeeper",))))

    def test_a_slow_disk_is_only_slow(self):
        ens = self.ensemble(1)
        s = Supervised(self, ens[1])
        ens.wait_serving()
        c = self.conn(ens[1].address)
        answer = s.disk("slow", ms=150, id=7)
        self.assertEqual((answer["id"], answer.get("error")), (7, None))
        began = time.monotonic()
        c.create(self.fresh())
        self.assertGreaterEqual(time.monotonic() - began, 0.15)
        self.assertNotIn("error", s.disk("ok"))
        self.assertIn("error", s.disk("upside down"))
        c.create(self.fresh())


class DamagedFiles(DiskCase):
    def documented_commands(self):
        """Returns the steps for rebuilding a member from docs/reference/storage.md."""
        with open(os.path.join(os.path.dirname(__file__), "..", "..", "..", "docs", "reference", "storage.md")) as f:
            block = next(b for b in f.read().split("```")[1::2] if "zkserver rebuild" in b)
        commands = [line[2:].split() for line in block.splitlines() if line.startswith("$ ")]
        self.assertEqual([c[:2] for c in commands], [["zkserver", verb] for verb in ("stop", "rebuild", "start")])
        return [c[1:] for c in commands]

    def stopped_with_snapshots(self, ens, m, at_least=2):
        ens.start()
        root = self.fresh("fill")
        self.fill(m, 0, root)
        c = self.conn(m.address)
        n = 0
        while len(self.snapshots(m)) < at_least:
            c.create("%s/n%d" % (root, n), b"x")
            n += 1
        c.close_session()
        m.stop()
        return root

    def test_a_damaged_snapshot_is_set_aside(self):
        ens = self.ensemble(1, options={"snapCount": 10})
        m = ens[1]
        root = self.stopped_with_snapshots(ens, m)
        newest = self.snapshots(m)[-1]
        with open(newest, "r+b") as f:
            f.seek(5000)
            f.write(b"damage")
        before = os.path.getsize(m.log)
        m.start()
        m.wait_serving()
        said = open(m.log).read()[before:]
        self.assertIn(newest, said)
        self.assertTrue(os.path.exists(newest + ".damaged"))
        self.assertIn(root + "/n0", wire.read_tree(m.address, root, ()))

    @harness.slow
    def test_a_damaged_record_is_named_and_the_member_rebuilt(self):
        """Rebuilds a member with the commands in docs/reference/storage.md."""
        ens = self.ensemble(3).start()
        m = ens.followers()[0]
        root = self.fill(m, 50)
        m.stop()
        db = sqlite3.connect(m.folder + "/log.db")
        zxid, = db.execute("SELECT zxid FROM log WHERE path = ?", (root + "/n30",)).fetchone()
        db.execute("UPDATE log SET record = CAST(record || 'x' AS BLOB) WHERE zxid = ?", (zxid,))
        db.commit()
        db.close()
        line = self.refused(m)
        self.assertRegex(line, r"log\.sqlite\b.*\b0x%x\b.*docs/reference/storage\.md" % zxid)
        for command in self.documented_commands():
            status, out, err = self.zkserver(*[m.cfg if word == "zoo.cfg" else word for word in command])
            self.assertEqual(status, 0, out + err)
        self.addCleanup(self.zkserver, "stop", m.cfg)
        wait_for("%s to serve" % m, lambda: "Mode: follower" in self.zkserver("status", m.cfg)[1])
        self.assertTrue(os.path.exists(m.folder + "/damaged-1/log.db"))
        self.assertEqual(self.zkserver("rebuild", m.cfg)[0], EXIT_DATA_DIR)  # the server is running
        self.conn(m.address).sync()
        self.assertIn(root + "/n30", self.assert_same_trees(ens.members))

    @harness.slow
    def test_one_damaged_disk_loses_no_write(self):
        """tests/drivers/damage runs many more seeds."""
        outcomes = [damage_trial.run(seed) for seed in range(10)]
        self.assertEqual([outcome for outcome in outcomes if outcome.lost], [])
        self.assertTrue(any(outcome.is_refused for outcome in outcomes))

    def test_a_salvage_keeps_the_writes_before_the_damage(self):
        m = self.ensemble(1).start()[1]
        root = self.fill(m, 9)
        m.kill()
        self.assertEqual(self.zkserver("rebuild", "--salvage", m.cfg)[0], EXIT_DATA_DIR)  # nothing is damaged
        with open(m.folder + "/version-2/log.sqlite-wal", "r+b") as f:
            f.seek(f.read().index(b"data 3"))
            f.write(b"D")
        self.assertIn("--salvage", self.refused(m))
        self.assertEqual(self.zkserver("purge", m.cfg)[0], EXIT_DATA_DIR)
        self.assertEqual(self.zkserver("rebuild", m.cfg, "--salvage")[0], 0)
        m.start().wait_serving()
        self.assertEqual(sorted(self.conn(m.address).children(root)), ["n0", "n1", "n2"])
        self.assertTrue(os.path.exists(m.folder + "/damaged-1/version-2/log.sqlite-wal"))

    def test_an_earlier_log_over_a_killed_server_is_no_damage(self):
        """The copy keeps the inode, and has zeros in place of the later commits."""
        m = self.ensemble(1).start()[1]
        log, backup = m.folder + "/version-2/log.sqlite", m.ensemble.folder + "/backup"
        kept = self.fill(m, 1)
        m.kill()
        for ending in ("", "-wal"):
            shutil.copyfile(log + ending, backup + ending)
        os.truncate(backup + "-wal", 5 << 20)
        m.start().wait_serving()
        later = self.fill(m, 1)
        m.kill()
        recorded = os.stat(m.folder + "/version-2/wal.synced").st_ctime_ns
        wait_for("a later time of the copy", lambda: os.stat(shutil.copyfile(backup, log)).st_ctime_ns > recorded)
        shutil.copyfile(backup + "-wal", log + "-wal")
        m.start().wait_serving()
        self.assertEqual([bool(self.conn(m.address).exists(path)) for path in (kept, later)], [True, False])

    def test_what_rebuild_refuses(self):
        ens = self.ensemble(1).start()
        ens.wait_serving()
        status, out, err = self.zkserver("rebuild", ens[1].cfg)
        self.assertEqual(status, 1, out)
        self.assertIn(ens[1].folder, err)
        ens = self.ensemble(3)
        status, out, err = self.zkserver("rebuild", ens[1].cfg)
        self.assertEqual(status, 0, err)
        self.assertFalse(glob.glob(ens[1].folder + "/damaged*"))


class Purge(DiskCase):
    @harness.slow
    def test_purge(self):
        ens = self.ensemble(1, options={"snapCount": 10})
        m = ens[1]
        status, out, err = self.zkserver("purge", m.cfg)
        self.assertEqual(status, 0, err)
        ens.start()
        root = self.fill(m, 100)
        # While a snapshot is being written, no other one begins, however many writes there are.
        wait_for("snapshots", lambda: len(self.snapshots(m)) >= 5 or not self.fill(m, 10))
        status, out, err = self.zkserver("purge", m.cfg, "-n", "2")
        self.assertEqual(status, 1)
        self.assertIn(str(m.process.pid), err)
        self.assertIn("autopurge.purgeInterval", err)
        tree = wire.read_tree(m.address, "/", ("/zookeeper",))
        m.stop()
        there = self.snapshots(m)
        for keep, args in ((3, ()), (2, ("-n", "2")), (2, ("-n", "2"))):
            before = len(self.snapshots(m))
            status, out, err = self.zkserver("purge", *(args + (m.cfg,)))
            self.assertEqual(status, 0, err)
            self.assertEqual(self.snapshots(m), there[-keep:])
            self.assertEqual([int(n) for n in re.findall(r"\d+", out)][:2], [before - keep, keep])
        base = int(there[-2].split(".")[-2], 16)
        db = sqlite3.connect(m.folder + "/log.db")
        self.assertGreater(db.execute("SELECT min(zxid) FROM log").fetchone()[0], base)
        self.assertEqual(db.execute("PRAGMA integrity_check").fetchone()[0], "ok")
        self.assertEqual(db.execute("PRAGMA freelist_count").fetchone()[0], 0)
        db.close()
        m.start()
        m.wait_serving()
        self.assertEqual(wire.read_tree(m.address, "/", ("/zookeeper",)), tree)
        self.assertIn(root, tree)

    def test_usage(self):
        ens = self.ensemble(1)
        for args in (("-n", "0"), ("-n", "many"), ("-n",), ("-x",), (ens[1].cfg, ens[1].cfg)):
            status, out, err = self.zkserver("purge", *args)
            self.assertEqual(status, 2, args)
            self.assertIn("zkserver purge [zoo.cfg] [-n KEEP]", err)
        status, out, err = self.zkserver("--help")
        self.assertIn("purge", out)
        self.assertIn("-n KEEP", out)
