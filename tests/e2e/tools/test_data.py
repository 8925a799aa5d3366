"""Tests the commands for data: tree, log and diff; save and reset; export and import, as JSON and in the format of Apache ZooKeeper, which
Apache itself reads and writes."""
import glob
import gzip
import json
import os
import random
import re
import shutil
import signal
import struct
import subprocess
import tempfile
import threading
import zlib

import ensemble
import harness
import load
import needs
import wire
from ensemble import DEADLINE, program, wait_for
from kazoo.client import KazooState
from kazoo.security import make_digest_acl, make_acl
from data_case import ApacheCase, CREATE_CONTAINER, CREATE_TTL, Case


class Read(Case):
    @harness.slow
    def test_tree_says_what_is_there_and_what_was(self):
        folder = self.up(3)
        zk = self.zk(folder)
        self.fill(zk)
        zk.create("/eph", b"", ephemeral=True)
        before = zk.exists("/app/config").mzxid
        zk.set("/app/config", b"x=3")
        out = self.ok(folder, "tree")
        self.assertRegex(out, r"(?m)^    config  'x=3'$")
        self.assertRegex(out, r"(?m)^    secret  's'  acl digest:joe:.*:cdrwa$")
        self.assertRegex(out, r"(?m)^    bin  0xff0001.*\(60 bytes\)$")
        self.assertRegex(out, r"(?m)^  eph  ''  .*0x[0-9a-f]+$")
        self.assertIn("'x=2\\n'", self.ok(folder, "tree", "/app", "--at", "0x%x" % before))
        self.assertNotIn("config", self.ok(folder, "tree", "/", "--at", "0x100000003").replace("/config", "")
                         .split("zookeeper")[0])
        for name in self.servers(folder):
            self.assertIn("'x=3'", self.ok(folder, "tree", "--server", name))
        self.assertIn("'x=3'", self.ok(folder, "tree", "--server", "leader"))

        rows = self.lines(folder, "tree")
        znodes = {r["path"]: r for r in rows[1:]}
        self.assertEqual((rows[0]["znodes"], rows[0]["sessions"]), (len(znodes), 1))
        told = zk.exists("/app/config")
        stat = znodes["/app/config"]["stat"]
        self.assertEqual([int(stat["czxid"], 16), int(stat["mzxid"], 16), stat["version"], stat["mtime"]],
                         [told.czxid, told.mzxid, told.version, told.mtime])
        self.assertEqual(znodes["/app/config"]["data"], "x=3")
        self.assertIn("base64", znodes["/app/bin"])
        self.assertEqual(int(znodes["/eph"]["owner"], 16), zk.client_id[0])
        for path in ("/app", "/", "/app/\u00fcml"):
            told = zk.exists(path)
            stat = znodes[path]["stat"]
            self.assertEqual([stat["cversion"], stat["children"], int(stat["pzxid"], 16)],
                             [told.cversion, told.children_count, told.pzxid], path)

        self.refused(folder, "tree", "/nowhere")
        self.refused(folder, "tree", "--at", "0x900000000")
        self.refused(folder, "tree", "--server", "9")
        self.ok(folder, "down")
        files = sorted(os.listdir(os.path.join(folder, "data", "zoo1")))
        self.assertIn("'x=3'", self.ok(folder, "tree"))
        self.assertEqual(sorted(os.listdir(os.path.join(folder, "data", "zoo1"))), files)
        self.refused(folder, "tree", "--server", "leader")

    def test_what_is_purged_is_said_to_be(self):
        folder = self.up(1)
        zk = self.zk(folder)
        zk.create("/old", b"1")
        early = zk.exists("/old").czxid
        zk.stop()
        self.ok(folder, "down")
        # After two more states, nothing of the first must be left.
        self.ok(folder, "save", "s")
        self.ok(folder, "reset", "s")
        self.refused(folder, "tree", "--at", "0x%x" % (early - 1))
        self.refused(folder, "log", "--since", "0x1")
        self.assertIn("old", self.ok(folder, "tree"))

    @harness.slow
    def test_log_tells_transactions_by_path_and_session(self):
        folder = self.up(3)
        zk = self.zk(folder)
        self.fill(zk)
        sid = zk.client_id[0]
        with zk.transaction() as t:
            t.create("/m", b"1")
            t.set_data("/m", b"2")
            t.delete("/m")
        other = self.zk(folder)
        other.create("/other", b"o", ephemeral=True)
        other.stop()
        out = self.ok(folder, "log")
        self.assertRegex(out, r"(?m)^0x1[0-9a-f]+  \d{4}-\d\d-\d\dT[\d:.]+Z  0x%x  setData /app/config 'x=2\\n' version 1$" % sid)
        self.assertRegex(out, r"multi .*\b3\n    create /m '1'\n    setData /m '2' version 1\n    delete /m\n")
        self.assertRegex(out, r"closeSession deletes /other")
        rows = self.lines(folder, "log", "--path", "/app/config")
        self.assertEqual([r["type"] for r in rows], ["create", "setData"])
        self.assertEqual({r["session"] for r in rows}, {"0x%x" % sid})
        self.assertEqual(rows[1]["data"], "x=2\n")
        self.assertEqual([r["type"] for r in self.lines(folder, "log", "--path", "/m")], ["multi"])
        self.assertEqual([r["type"] for r in self.lines(folder, "log", "--path", "/other")], ["create", "closeSession"])
        mine = self.lines(folder, "log", "--session", "0x%x" % sid)
        self.assertEqual(mine[0]["type"], "createSession")
        self.assertEqual({r["session"] for r in mine}, {"0x%x" % sid})
        since = self.lines(folder, "log", "--since", rows[1]["zxid"])
        self.assertEqual(since[0]["zxid"], rows[1]["zxid"])
        self.assertEqual(self.lines(folder, "log", "--server", "1"), self.lines(folder, "log", "--server", "3"))

    @harness.slow
    def test_log_follows(self):
        folder = self.up(3)
        zk = self.zk(folder)
        zk.create("/f", b"")
        process = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "log", "--follow", "--json", "--path", "/f"],
                                   stdout=subprocess.PIPE, text=True, env=self.env, stdin=subprocess.DEVNULL)
        self.addCleanup(process.stdout.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        self.assertEqual(json.loads(process.stdout.readline())["type"], "create")
        for i in range(50):
            zk.set("/f", b"%d" % i)
            self.assertEqual(json.loads(process.stdout.readline())["data"], "%d" % i)
        self.ok(folder, "restart", "leader")
        zk.retry(zk.set, "/f", b"after")
        self.assertEqual(json.loads(process.stdout.readline())["data"], "after")

    @harness.slow
    def test_diff_finds_what_differs_and_nothing_else(self):
        folder = self.up(3)
        zk = self.zk(folder)
        self.fill(zk)
        path = zk.create("/x", b"1")
        wait_for("all to have it", lambda: self.pc(folder, "diff", "zoo1", "zoo3")[0] == 0)
        self.ok(folder, "diff", "1", "2")
        last = next(s for s in self.servers(folder).values() if s["role"] == "follower")["name"]
        other = next(s for s in self.servers(folder) if s != last)
        zk.stop()
        wait_for("all to have it", lambda: self.pc(folder, "diff", "--common", last, other)[0] == 0)
        self.ok(folder, "stop", last)
        zk = self.zk(folder)
        zk.set("/x", b"2")
        zk.create("/y", b"")
        zk.set_acls("/app/empty", [make_acl("world", "anyone", read=True)])
        zk.delete("/app/closed")
        # Missing transactions are a lag, not a difference, unless the current states are compared.
        self.assertIn(last, self.ok(folder, "diff", last, other))
        told = self.lines(folder, "diff", other, last)[0]
        self.assertTrue(told["equal"])
        self.assertEqual((told["behind"]["server"], len(set(told["zxids"].values()))), (last, 1))
        self.assertEqual(told["behind"]["transactions"], len(self.lines(folder, "log", "--since", told["behind"]["first"], "--server", other)))
        status, out, err = self.pc(folder, "diff", last, other, "--newest")
        self.assertEqual(status, 1, out + err)
        self.assertRegex(out, r"(?m)^  /y  .*\b%s: ''$" % other)
        self.assertRegex(out, r"(?m)^  /app/closed  .*\b%s: 'c'$" % last)
        self.assertRegex(out, r"(?m)^      data      %s '1'  %s '2'$" % (last, other))
        self.assertRegex(out, r"(?m)^      acl       %s world:anyone:cdrwa  %s world:anyone:r$" % (last, other))
        self.assertRegex(out, r"(?m)^  0x%x  .*\b%s$" % (zk.client_id[0], other))
        status, out, err = self.pc(folder, "diff", last, other, "--newest", "--json")
        found = json.loads(out)
        self.assertEqual(status, 1)
        self.assertFalse(found["equal"])
        self.assertEqual({z["path"] for z in found["znodes"]}, {"/", "/x", "/y", "/app", "/app/closed", "/app/empty"})
        self.assertEqual(self.pc(folder, "diff", last, other, "--common")[0], 0)
        self.refused(folder, "diff", last, "/nowhere/at/all")
        zk.stop()
        self.ok(folder, "down")
        self.assertEqual(self.pc(folder, "diff", last, other, "--newest")[0], 1)
        self.ok(folder, "up")
        wait_for("zoo1 to follow", lambda: self.pc(folder, "diff", last, other, "--newest")[0] == 0)

    @harness.slow
    def test_diff_right_after_a_write(self):
        """A member that has not applied the latest transactions yet does not count as different."""
        folder = self.up(3)
        self.ok(folder, "slow", "follower", "--delay", "20ms")
        zk = self.zk(folder)
        for i in range(10):
            zk.create("/w%d" % i, b"")
            for a, b in (("1", "2"), ("2", "3"), ("3", "1")):
                self.ok(folder, "diff", a, b)

    @harness.slow
    def test_reading_disturbs_nobody(self):
        folder = self.up(3)
        row = self.leader(folder)
        with harness.Undisturbed(self.address(row), "/busy"):
            for _ in range(10):
                self.ok(folder, "tree")
                self.ok(folder, "log", "--path", "/busy")
                self.ok(folder, "diff", "1", "2", "--common")
                self.ok(folder, "save", "busy")


class Folders(Case):
    """Looking into a folder that somebody gave you, on a machine without a cluster."""

    def contents(self, folder):
        """Returns everything that a program could change."""
        found = {}
        for top, folders, files in os.walk(folder):
            for name in folders + files + ["."]:
                path = os.path.join(top, name)
                st = os.stat(path)
                content = b""
                if os.path.isfile(path):
                    with open(path, "rb") as f:
                        content = f.read()
                found[path] = (st.st_mode, st.st_size, st.st_mtime_ns, content)
        return found

    def run_alone(self, *args):
        """Runs the launcher where no cluster exists, as a user that does not own the folder."""
        env = {k: v for k, v in self.env.items() if k != "PSEUDO_CLUSTER_DIR"}
        empty = os.path.join(self.given, "empty")
        user = needs.without_privileges()
        launcher = os.path.join(self.given, "pseudo-cluster")
        done = subprocess.run([launcher] + list(args), env=dict(env, XDG_STATE_HOME=empty, HOME=empty, TMPDIR=empty),
                              cwd=empty, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=DEADLINE, **user)
        return done.returncode, done.stdout, done.stderr

    def give(self, source, name, files=None):
        """Copies files to a folder that others may only read."""
        to = os.path.join(self.given, name)
        shutil.copytree(source, to, ignore=lambda _, names: [n for n in names if n == "lock" or n.endswith("-shm")])
        for top, folders, files in os.walk(to, topdown=False):
            for f in files:
                os.chmod(os.path.join(top, f), 0o444)
            os.chmod(top, 0o555)
        return to

    def open_up(self):
        for top, _, _ in os.walk(self.given):
            os.chmod(top, 0o755)
        shutil.rmtree(self.given)

    @harness.slow
    def test_nothing_else_is_needed_and_nothing_is_changed(self):
        self.given = tempfile.mkdtemp(prefix="given-")
        self.addCleanup(self.open_up)
        os.chmod(self.given, 0o755)
        shutil.copy(program("pseudo-cluster"), self.given)  # the other user may not enter the build folder
        os.mkdir(os.path.join(self.given, "empty"))
        os.chmod(os.path.join(self.given, "empty"), 0o777)
        folder = self.up(1)
        zk = self.zk(folder)
        zk.create("/app", b"one")
        self.ok(folder, "save", "first")
        self.ok(folder, "export", "--apache", os.path.join(self.folder, "apache"))
        zk.create("/last", b"two")
        zk.stop()
        # A killed server leaves its last transactions in the write-ahead log.
        self.ok(folder, "kill", "1")
        self.assertGreater(os.path.getsize(os.path.join(folder, "data", "zoo1", "log.db-wal")), 0)
        killed = self.give(os.path.join(folder, "data", "zoo1"), "killed")
        self.ok(folder, "restart", "1")
        self.ok(folder, "stop", "1")
        stopped = self.give(os.path.join(folder, "data", "zoo1"), "stopped")
        save = self.give(os.path.join(folder, "saves", "first"), "save")
        apache = self.give(os.path.join(self.folder, "apache"), "apache")
        split = os.path.join(self.given, "split")
        os.makedirs(os.path.join(split, "data"))
        os.symlink(stopped, os.path.join(split, "logs"))
        with open(os.path.join(split, "zoo.cfg"), "w") as f:
            f.write("tickTime=2000\ndataDir=%s/data\ndataLogDir=%s/logs\nclientPort=2181\n" % (split, split))
        before = self.contents(self.given)
        for where, last in ((killed, True), (stopped, True), (split + "/data", True), (save, False), (apache, False), (apache + "/version-2", False)):
            status, out, err = self.run_alone("tree", "--server", where, "--json")
            self.assertEqual(status, 0, where + err)
            paths = {json.loads(line).get("path") for line in out.splitlines()}
            self.assertEqual(("/app" in paths, "/last" in paths), (True, last), where)
            status, out, err = self.run_alone("export", "-", "--server", where)
            self.assertEqual((status, "/app" in {z["path"] for z in json.loads(out)["znodes"]}), (0, True), where + err)
            if where != save:
                status, out, err = self.run_alone("log", "--server", where, "--path", "/app", "--json")
                self.assertEqual((status, [json.loads(line)["type"] for line in out.splitlines()]), (0, ["create"]), where + err)
        self.assertEqual(self.run_alone("diff", killed, stopped, "--newest", "--json")[0], 1)  # the restart has added transactions
        self.assertEqual(self.run_alone("diff", killed, killed)[0], 0)
        self.assertEqual(self.run_alone("diff", apache, apache + "/version-2")[0], 0)
        self.assertEqual(self.run_alone("diff", apache, killed, "--newest")[0], 1)
        self.assertEqual(self.contents(self.given), before)
        # A folder name without '/' is enough, unless it is a target.
        os.symlink(apache, os.path.join(self.given, "empty", "backup"))
        self.assertEqual(self.run_alone("tree", "--server", "backup")[0], 0)
        self.assertEqual(self.run_alone("tree", "--server", os.path.join(self.given, "empty"))[0], 4)
        self.assertNotEqual(self.run_alone("tree", "--server", "1")[0], 0)


class SaveAndReset(Case):
    @harness.slow
    def test_back_to_a_save_with_faults_and_sessions_gone(self):
        folder = self.up(3)
        zk = self.zk(folder)
        lost = threading.Event()
        zk.add_listener(lambda state: lost.set() if state == KazooState.LOST else None)
        self.fill(zk)
        want = self.everything(folder)
        zk.create("/gone", b"", ephemeral=True)
        saved = self.lines(folder, "save", "base")[0]
        self.assertEqual((saved["name"], saved["znodes"] > 10, saved["sessions"]), ("base", True, 1))
        before, sid = self.servers(folder), zk.client_id[0]
        epoch = self.status(folder)["epoch"]
        for i in range(200):
            zk.create("/later-%d" % i, b"x")
        zk.delete("/app/empty")
        self.ok(folder, "isolate", "1")
        self.ok(folder, "slow", "3", "--delay", "5ms")
        self.ok(folder, "stop", "2")
        self.ok(folder, "reset", "base")
        status = self.status(folder)
        self.assertGreater(status["epoch"], epoch)
        self.assertEqual(status["faults"], [])
        self.assertEqual({s["state"] for s in status["servers"]}, {"serving"})
        for s in status["servers"]:
            self.assertEqual(s["client"], before[s["name"]]["client"])
            self.assertNotEqual(s["pid"], before[s["name"]]["pid"])
        # The connected client is notified, and continues with a new session.
        self.assertTrue(lost.wait(DEADLINE))
        wait_for("the client to be back", lambda: zk.connected and zk.client_id and zk.client_id[0] != sid)
        got = self.everything(folder)
        root = want.pop("/"), got.pop("/")
        self.assertEqual(got, want)
        # /gone existed and was deleted, which adds two to cversion.
        self.assertEqual(root[1][1].cversion, root[0][1].cversion + 2)
        zk.retry(zk.create, "/new", b"n")
        self.assertEqual(zk.get("/new")[0], b"n")
        self.ok(folder, "diff", "1", "2")

    @harness.slow
    def test_nobody_is_ahead_of_the_servers(self):
        """A client that has seen the highest zxids is not rejected, neither by an ensemble nor by a standalone server."""
        for n in (1, 3):
            folder = self.up(n, "ahead%d" % n)
            self.ok(folder, "save", "empty")
            for target in ("empty", None, "empty"):
                conns = {name: self.conn(self.address(row)) for name, row in self.servers(folder).items()}
                for c in conns.values():
                    for i in range(30):
                        c.create(self.fresh(), b"")
                seen = max(c.sync().zxid for c in conns.values())
                sessions = [c.session for c in conns.values()]
                self.ok(folder, "reset", *([target] if target else []))
                for row in self.servers(folder).values():
                    c = self.conn(self.address(row), connect=False)
                    fresh = c.connect(last_zxid=seen)
                    self.assertNotEqual(fresh.id, 0)
                    old = self.conn(self.address(row), connect=False)
                    self.assertEqual(old.resume(sessions[0], last_zxid=seen).id, 0) # the session has expired, and the server reports that
                    self.assertGreater(c.ok(wire.EXISTS, wire.watched("/")).zxid, seen)

    @harness.slow
    def test_the_c_client_is_told_that_its_session_is_over(self):
        load.need_c_client(self)
        folder = self.up(3)
        self.ok(folder, "save", "s")
        held = load.CProcess("hold", self.status(folder)["connect"], "/held", 20000)
        self.addCleanup(held.end)
        held.wait_line("held /held")
        zk = self.zk(folder)
        for i in range(50):
            zk.create("/n%d" % i, b"")
        self.ok(folder, "reset", "s")
        held.wait_line("expired")
        self.assertNotIn("/held", self.everything(folder))

    @harness.slow
    def test_without_a_name_all_is_gone(self):
        folder = self.up(3)
        zk = self.zk(folder)
        self.fill(zk)
        zk.stop()
        self.ok(folder, "reset")
        self.assertEqual(list(self.everything(folder)), ["/"])
        self.write_and_read(folder)

    def test_a_cluster_that_is_down(self):
        folder = self.up(3)
        zk = self.zk(folder)
        zk.create("/kept", b"1")
        zk.stop()
        self.ok(folder, "down")
        self.ok(folder, "save", "s")
        self.ok(folder, "up")
        zk = self.zk(folder)
        zk.delete("/kept")
        zk.stop()
        self.ok(folder, "kill", "all")
        self.ok(folder, "save", "t")
        self.ok(folder, "down")
        self.ok(folder, "reset", "s")
        self.assertEqual(self.pc(folder, "status")[0], 3)
        self.ok(folder, "up")
        self.assertEqual(set(self.everything(folder)), {"/", "/kept"})
        self.ok(folder, "reset", "t")
        self.assertEqual(set(self.everything(folder)), {"/"})

    def test_list_delete_and_what_is_refused(self):
        folder = self.up(1)
        self.assertEqual(self.lines(folder, "save", "--list"), [])
        self.refused(folder, "reset", "x")
        self.ok(folder, "save", "b")
        self.ok(folder, "save", "a.1")
        self.assertTrue(self.lines(folder, "save", "b")[0]["replaced"])
        self.assertEqual([r["name"] for r in self.lines(folder, "save", "--list")], ["a.1", "b"])
        self.assertIn("a.1, b", self.refused(folder, "reset", "x"))
        self.ok(folder, "save", "--delete", "b")
        self.assertIn("a.1", self.refused(folder, "save", "--delete", "b"))
        for name in ("../x", "a/b", ".hidden", "", "x" * 65):
            self.assertEqual(self.pc(folder, "save", name)[0], 2, name)
            self.assertIn(self.pc(folder, "reset", name)[0], (2,) if name else (0,), name)
        self.assertEqual(self.pc(folder, "save")[0], 2)
        self.assertEqual(self.pc(folder, "save", "x", "--list")[0], 2)
        self.ok(folder, "down", "--clean")
        self.assertFalse(os.path.exists(os.path.join(folder, "saves")))

    @harness.slow
    def test_a_save_has_every_write_acknowledged_before(self):
        folder = self.up(3)
        stop, done = threading.Event(), []
        conns = [self.conn(self.address(row), timeout=30000) for row in self.servers(folder).values()]

        def write(c, n):
            i = 0
            while not stop.is_set():
                done.append(c.create("/w-%d-%d" % (n, i), b""))
                i += 1
        threads = [threading.Thread(target=write, args=(c, n)) for n, c in enumerate(conns)]
        for t in threads:
            t.start()
        try:
            acknowledged = {}
            for i in range(6):
                wait_for("some writes", lambda: len(done) > 40 * (i + 1))
                if i == 3:
                    self.ok(folder, "pause", "follower")
                acknowledged["s%d" % i] = list(done)
                self.ok(folder, "save", "s%d" % i)
        finally:
            for row in self.servers(folder).values():
                if row["state"] == "paused":
                    self.ok(folder, "resume", row["name"])
            stop.set()
            for t in threads:
                t.join()
        for name, paths in acknowledged.items():
            self.ok(folder, "reset", name)
            missing = set(paths) - set(self.everything(folder))
            self.assertFalse(missing, "%s lacks %d of %d" % (name, len(missing), len(paths)))

    @harness.slow
    def test_an_interrupted_reset_is_finished_by_up(self):
        folder = self.up(3)
        self.ok(folder, "save", "s")
        zk = self.zk(folder)
        zk.create("/after", b"")
        zk.stop()
        self.ok(folder, "down")
        with open(os.path.join(folder, "run", "reset"), "w") as f:
            f.write("s\n")
        for name in os.listdir(os.path.join(folder, "data", "zoo2", "version-2")):
            if name.startswith("log."):
                os.unlink(os.path.join(folder, "data", "zoo2", "version-2", name))
        self.ok(folder, "up")
        self.assertEqual(set(self.everything(folder)), {"/"})
        self.assertFalse(os.path.exists(os.path.join(folder, "run", "reset")))

    @harness.slow
    def test_a_note_of_nothing_or_that_a_loss_of_power_brings_back_takes_nothing_away(self):
        folder = self.up(3)
        self.ok(folder, "save", "s")
        epoch = json.loads(self.ok(folder, "--json", "reset", "s"))["epoch"]
        zk = self.zk(folder)
        zk.create("/after", b"")
        zk.stop()
        for note in ("", "s\n%d\n" % (epoch - 1)):  # the leader began an epoch above that of the new logs
            self.ok(folder, "down")
            with open(os.path.join(folder, "run", "reset"), "w") as f:
                f.write(note)
            self.ok(folder, "up")
            self.assertEqual(set(self.everything(folder)), {"/", "/after"})
            self.assertFalse(os.path.exists(os.path.join(folder, "run", "reset")))

    @harness.slow
    def test_a_kill_at_any_moment_leaves_the_old_state_or_the_saved_one(self):
        folder = self.up(3)
        self.ok(folder, "save", "s")
        for sign in (("run", "reset"), ("data", "zoo1", "version-2", "log.sqlite.new"), ("data", "zoo3", "version-2", "log.sqlite.new"), ("data", "zoo3", "snapshot")):
            zk = self.zk(folder)
            zk.create("/after", b"")
            zk.stop()
            process = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "reset", "s"], env=self.env, stdin=subprocess.DEVNULL,
                                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            while not glob.glob(os.path.join(folder, *sign) + "*") and process.poll() is None:
                pass  # a sleep could miss this state
            with open(os.path.join(folder, "run", "supervisor.pid")) as f:
                os.kill(int(f.read()), signal.SIGKILL)
            process.wait(DEADLINE)
            self.ok(folder, "up")
            for other in ("2", "3"):
                self.ok(folder, "diff", "1", other)
            left = set(self.everything(folder))
            self.assertIn(left, ({"/"}, {"/", "/after"}))
            self.assertFalse(os.path.exists(os.path.join(folder, "run", "reset")))
            self.ok(folder, "reset", "s")


class Json(Case):
    def options(self, folder, text):
        """Adds lines to the configurations of a stopped cluster."""
        for conf in glob.glob(os.path.join(folder, "confs", "*.cfg")):
            with open(conf) as f:
                lines = [line for line in f if not line.startswith("#")]
            with open(conf, "w") as f:
                f.writelines(lines + [text + "\n"])

    def kinds(self, folder):
        """A tree that includes containers and TTL znodes."""
        self.up(3)
        self.keep_ports(folder)
        self.ok(folder, "down")
        self.options(folder, "extendedTypesEnabled=true")
        self.ok(folder, "up")
        zk = self.zk(folder)
        self.fill(zk)
        c = self.conn(self.address(self.leader(folder)))
        entries = wire.OPEN
        c.ok(CREATE_CONTAINER, wire.create("/container", b"c", 4, entries))
        c.ok(CREATE_TTL, wire.create("/ttl", b"t", 5, entries) + wire.q(600000))
        c.create("/eph", b"e", 1)
        return zk, c

    def content(self, tree):
        """Returns the data and ACLs of all znodes, which a client can import."""
        return {path: (data, acl) for path, (data, stat, acl) in tree.items()}

    def test_there_and_back(self):
        folder = os.path.join(self.folder, "c")
        zk, c = self.kinds(folder)
        c.create("/app/closed-parent", b"", 0)
        c.create("/app/closed-parent/child", b"x", 0)
        zk.set_acls("/app/closed-parent", [make_acl("world", "anyone", read=True, admin=True)])
        want = self.content(self.everything(folder))
        file = os.path.join(self.folder, "all.json")
        self.assertEqual(self.lines(folder, "export", file)[0]["ephemerals_left_out"], 1)
        with open(file) as f:
            all = json.load(f)
        self.assertEqual([all["format"], all["version"]], ["pseudo-cluster znodes", 1])
        znodes = {z["path"]: z for z in all["znodes"]}
        self.assertEqual(znodes["/ttl"]["kind"], "ttl")
        self.assertEqual(znodes["/ttl"]["ttl"], 600000)
        self.assertEqual(znodes["/container"]["kind"], "container")
        self.assertEqual(znodes["/app/\u00fcml"]["data"], "\u00e4\u20ac")
        self.assertNotIn("/eph", znodes)
        self.assertIn("/app", self.refused(folder, "import", file))

        zk.stop()
        self.ok(folder, "reset")
        self.assertEqual(self.lines(folder, "import", file)[0]["created"], len(znodes))
        del want["/eph"]
        got = self.everything(folder)
        self.assertEqual(self.content(got), want)
        c = self.conn(self.address(self.leader(folder)))
        again = os.path.join(self.folder, "again.json")
        self.ok(folder, "export", again)
        with open(again) as f:
            second = {z["path"]: z for z in json.load(f)["znodes"]}
        for z in list(znodes.values()) + list(second.values()):
            del z["stat"]
        self.assertEqual(second, znodes)

    @harness.slow
    def test_ephemerals_one_server_and_the_past(self):
        """Tests export --ephemerals --server --at, import --ephemerals, and diff --at."""
        folder = self.up(3)
        zk = self.zk(folder)
        zk.create("/e", b"mine", ephemeral=True)
        then = zk.exists("/e").czxid
        zk.create("/later", b"x")
        zk.sync("/")
        wait_for("all to have it", lambda: self.pc(folder, "diff", "1", "2", "--at", hex(then))[0] == 0)
        file = os.path.join(self.folder, "e.json")
        self.ok(folder, "export", file, "--ephemerals", "--server", self.leader(folder)["name"], "--at", hex(then))
        with open(file) as f:
            all = json.load(f)
        self.assertEqual(int(all["zxid"], 16), then)
        self.assertEqual([z["data"] for z in all["znodes"] if z["path"] == "/e"], ["mine"])
        self.assertEqual([z for z in all["znodes"] if z["path"] == "/later"], [])
        self.assertEqual(self.lines(folder, "export", file + "2", "--server", "leader")[0]["from"], self.leader(folder)["name"])
        zk.stop()
        self.ok(folder, "reset")
        zk = self.zk(folder)
        self.assertEqual(self.lines(folder, "import", file, "--ephemerals")[0]["created"], 1)
        data, stat = zk.get("/e")
        self.assertEqual((data, stat.ephemeralOwner), (b"mine", 0))
        self.ok(folder, "reset")
        self.assertEqual(self.lines(folder, "import", file)[0]["created"], 0)

    @harness.slow
    def test_merge_and_replace(self):
        folder = self.up(3)
        zk = self.zk(folder)
        zk.create("/a", b"old")
        zk.create("/a/child", b"c")
        zk.create("/z", b"z")
        file = os.path.join(self.folder, "m.json")
        with open(file, "w") as f:
            json.dump({"format": "pseudo-cluster znodes", "version": 1, "znodes": [
                {"path": "/b/deep", "base64": "AAEC"},
                {"path": "/a", "data": "new", "acl": ["world:anyone:cdrwa", "digest:joe:x=:r"]}, {"path": "/b"}]}, f)
        self.assertIn("/a", self.refused(folder, "import", file))
        self.assertIsNone(zk.exists("/b"))
        self.assertEqual(self.lines(folder, "import", file, "--merge"), [{"created": 2, "changed": 1, "removed": 0, "left_out": 0}])
        self.assertEqual([zk.get("/a")[0], zk.get("/a/child")[0], zk.get("/z")[0], zk.get("/b/deep")[0]],
                         [b"new", b"c", b"z", b"\0\1\2"])
        self.assertEqual(len(zk.get_acls("/a")[0]), 2)
        self.assertEqual(self.lines(folder, "import", file, "--merge"), [
            {"created": 0, "changed": 2, "removed": 0, "left_out": 0}])  # /b states no field
        # A client without permission gets an error, and one with permission succeeds.
        zk.set_acls("/z", [make_digest_acl("joe", "secret", all=True)])
        with open(file, "w") as f:
            json.dump({"format": "pseudo-cluster znodes", "version": 1, "znodes": [{"path": "/z", "data": "by joe"}]}, f)
        self.assertRegex(self.refused(folder, "import", file, "--merge", code=1), r"/z \(znodes\[0\]\): NoAuth")
        self.ok(folder, "import", file, "--merge", "--auth", "digest:joe:secret")
        self.assertEqual(self.zk(folder, auth_data=[("digest", "joe:secret")]).get("/z")[0], b"by joe")
        with open(file, "w") as f:
            json.dump({"format": "pseudo-cluster znodes", "version": 1, "znodes": [
                {"path": "/b/deep", "acl": ["world:anyone:r"]}, {"path": "/a"}, {"path": "/b"}]}, f)
        told = self.lines(folder, "import", file, "--replace")[0]
        self.assertEqual((told["created"], told["removed"]), (3, 5))
        self.assertEqual(set(self.everything(folder)), {"/", "/a", "/b", "/b/deep"})

    @harness.slow
    def test_what_is_wrong_is_said_and_where(self):
        folder = self.up(1)
        file = os.path.join(self.folder, "w.json")
        good = {"format": "pseudo-cluster znodes", "version": 1}
        cases = [
            ("{", r"w\.json:1:\d+: "),
            ("[]", r"w\.json"),
            (json.dumps(dict(good, version=2, znodes=[])), r"version.*\b2\b"),
            (json.dumps(dict(good, znodes=[{"path": "/a"}, {"data": "x"}])), r"znodes\[1\].*path"),
            (json.dumps(dict(good, znodes=[{"path": "a"}])), r"znodes\[0\] a: "),
            (json.dumps(dict(good, znodes=[{"path": "/a//b"}])), r"znodes\[0\] /a//b: "),
            (json.dumps(dict(good, znodes=[{"path": "/a\u0000b"}])), r"w\.json"),
            (json.dumps(dict(good, znodes=[{"path": "/a", "data": 3}])), r"znodes\[0\] /a.*data"),
            (json.dumps(dict(good, znodes=[{"path": "/a", "base64": "A"}])), "base64"),
            (json.dumps(dict(good, znodes=[{"path": "/a", "data": "", "base64": ""}])), "data.*base64"),
            (json.dumps(dict(good, znodes=[{"path": "/a", "acl": []}])), r"znodes\[0\] /a.*acl"),
            (json.dumps(dict(good, znodes=[{"path": "/a", "acl": ["world:anyone:xyz"]}])), r"acl\[0\]"),
            (json.dumps(dict(good, znodes=[{"path": "/a", "kind": "odd"}])), "kind"),
            (json.dumps(dict(good, znodes=[{"path": "/a", "kind": "ttl"}])), "ttl"),
            (json.dumps(dict(good, znodes=[{"path": "/a", "dta": "x"}])), "dta"),
            (json.dumps(dict(good, znodes=[{"path": "/a"}, {"path": "/a"}])), r"znodes\[\d\].*/a"),
            (json.dumps(dict(good, znodes=[{"path": "/zookeeper/config"}])), "/zookeeper/config"),
        ]
        for text, pattern in cases:
            with open(file, "w") as f:
                f.write(text)
            self.assertRegex(self.refused(folder, "import", file, code=1), pattern)
        with open(file, "w") as f:
            json.dump(dict(good, znodes=[{"path": "/x/y"}]), f)
        self.assertRegex(self.refused(folder, "import", file), r"/x/y.* /x\b")
        with open(file, "w") as f:
            json.dump(dict(good, znodes=[{"path": "/ok"}, {"path": "/t", "kind": "ttl", "ttl": 5}]), f)
        self.assertIn("extendedTypesEnabled", self.refused(folder, "import", file, code=1))
        self.assertIn("/nowhere.json", self.refused(folder, "import", "/nowhere.json", code=1))
        self.ok(folder, "down")
        self.refused(folder, "import", file, code=3)

    @harness.slow
    def test_a_large_file(self):
        folder = self.up(3)
        file = os.path.join(self.folder, "l.json")
        znodes = [{"path": "/d%d" % i} for i in range(20)]
        znodes += [{"path": "/d%d/n%d" % (i % 20, i), "data": "x" * (i % 900)} for i in range(6000)]
        znodes += [{"path": "/big", "data": "b" * 900000}]
        random.Random(1).shuffle(znodes)
        with open(file, "w") as f:
            json.dump({"format": "pseudo-cluster znodes", "version": 1, "znodes": znodes}, f)
        self.assertEqual(self.lines(folder, "import", file)[0]["created"], 6021)
        got = self.everything(folder)
        self.assertEqual(len(got), 6022)
        self.assertEqual(got["/d7/n1887"][0], b"x" * (1887 % 900))


def changed_data(log, above):
    """Returns one of Apache's logs with a changed byte in the data of its last setData above this zxid."""
    at, found = 16, None
    while at + 12 < len(log) and any(log[at:at + 12]):
        size = struct.unpack_from(">i", log, at + 8)[0]
        zxid, _, kind = struct.unpack_from(">qqi", log, at + 12 + 12)
        if kind == wire.SET and zxid > above:
            path = struct.unpack_from(">i", log, at + 12 + 32)[0]
            if struct.unpack_from(">i", log, at + 12 + 36 + path)[0] > 0:
                found = at, size, at + 12 + 40 + path
        at += 12 + size + 1
    at, size, byte = found
    log = log[:byte] + bytes([log[byte] ^ 1]) + log[byte + 1:]
    return log[:at] + struct.pack(">q", zlib.adler32(log[at + 12:at + 12 + size])) + log[at + 8:]


@harness.peers
class Apache(ApacheCase):
    def test_from_apache(self):
        ens, m = self.apache(snapCount=60)
        ens.start()
        workers = self.worked(m)
        want = self.all_of(m)
        m.kill()
        snapshots = glob.glob(os.path.join(m.folder, "version-2", "snapshot.*"))
        self.assertGreater(len(snapshots), 3)
        folder = self.up(3)
        zk = self.zk(folder)
        zk.create("/mine", b"")
        zk.stop()
        self.assertIn("--replace", self.refused(folder, "import", "--apache", m.folder))
        told = self.lines(folder, "import", "--apache", m.folder, "--replace")[0]
        self.assertEqual((told["znodes"], told["sessions"] > 3), (len(want) + 1, True)) # including the config znode
        self.same(self.everything(folder, skip=("/zookeeper/config",)), want)
        self.ok(folder, "diff", "1", "3")
        found = json.loads(self.pc(folder, "diff", "zoo1", m.folder, "--json")[1])
        self.assertEqual(found["znodes"], [])
        # A session continues here with its password from Apache and with its ephemerals.
        c = self.conn(self.address(self.leader(folder)), connect=False)
        session = workers[0].conn.session
        self.assertEqual(c.resume(session).id, session.id)
        mine = [p for p, (_, stat, _) in want.items() if stat.ephemeral_owner == session.id]
        self.assertTrue(mine)
        c.close_session()
        rest = self.everything(folder)
        self.assertFalse(set(mine) & set(rest))
        self.write_and_read(folder)
        # The imported data survive a restart of the servers.
        before = self.everything(folder)
        self.ok(folder, "down")
        self.ok(folder, "up")
        self.assertEqual(self.everything(folder), before)

    def test_compressed_by_apache(self):
        folder = self.up(1)
        for method in ("gz", "snappy"):
            ens, m = self.apache(properties=("zookeeper.snapshot.compression.method=" + method,), snapCount=60)
            ens.start()
            self.worked(m, enough=200)
            want = self.all_of(m)
            m.kill()
            snapshots = glob.glob(os.path.join(m.folder, "version-2", "snapshot.*"))
            self.assertTrue(snapshots and all(s.endswith("." + method) for s in snapshots), snapshots)
            status, out, err = self.pc(folder, "import", "--apache", m.folder, "--replace")
            if method == "snappy" and "libsnappy" in err:
                self.skipTest("libsnappy is missing")
            self.assertEqual(status, 0, out + err)
            self.same(self.everything(folder, skip=("/zookeeper/config",)), want)

    def test_any_snapshot_and_the_logs_behind_it_make_the_same(self):
        """Each fuzzy snapshot, together with the later transactions, must give the final state. A torn end of the log is no loss."""
        ens, m = self.apache(snapCount=40)
        ens.start()
        self.worked(m, workers=6, enough=900)
        m.kill()
        data = os.path.join(m.folder, "version-2")
        folder = self.cluster("any")
        self.ok(folder, "up", "1")
        whole = self.lines(folder, "tree", "--server", m.folder)
        snapshots = sorted(glob.glob(os.path.join(data, "snapshot.*")), key=lambda p: int(p.rsplit(".", 1)[1], 16))
        self.assertGreater(len(snapshots), 8)
        for snapshot in reversed(snapshots[1:]):
            os.unlink(snapshot)
            self.assertEqual(self.lines(folder, "tree", "--server", m.folder), whole, snapshot)
            self.assertNotIn("digest", self.pc(folder, "tree", "--server", m.folder)[2], snapshot)
        # After a crash that tore a log, all earlier transactions must exist.
        log = max(glob.glob(os.path.join(data, "log.*")), key=lambda p: int(p.rsplit(".", 1)[1], 16))
        with open(log, "r+b") as f:
            f.truncate(len(f.read().rstrip(b"\0")) - 3)
        torn = self.lines(folder, "tree", "--server", m.folder)
        self.assertEqual(int(torn[0]["zxid"], 16), int(whole[0]["zxid"], 16) - 1)

    def test_to_apache(self):
        folder = os.path.join(self.folder, "c")
        self.up(3)
        self.keep_ports(folder)
        self.ok(folder, "down")
        Json.options(self, folder, "extendedTypesEnabled=true")
        self.ok(folder, "up")
        leader = ensemble.Member.__new__(ensemble.Member)
        leader.address = self.address(self.leader(folder))
        workers = self.worked(leader)
        want = self.everything(folder, skip=("/zookeeper/config",))
        self.ok(folder, "down")
        for quorum in (False, True):
            ens, m = self.apache(quorum=quorum)
            self.ok(folder, "export", "--apache", m.folder)
            self.assertIn(m.folder, self.refused(folder, "export", "--apache", m.folder))
            data = os.path.join(m.folder, "version-2")
            snapshot = glob.glob(os.path.join(data, "snapshot.*"))[0]
            text = self.tool("org.apache.zookeeper.server.SnapshotFormatter", snapshot)
            self.assertIn("/w0", text)
            self.assertIn("%x" % workers[0].conn.session.id, text.lower())
            text = self.tool("org.apache.zookeeper.server.persistence.TxnLogToolkit", "-d", glob.glob(os.path.join(data, "log.*"))[0])
            self.assertIn("EOF reached after", text)
            self.assertIn("create", text)
            ens.start()
            self.same(self.all_of(m), want)
            c = self.conn(m.address, connect=False)
            session = workers[1].conn.session
            self.assertEqual(c.resume(session).id, session.id)
            c.create("/new", b"n")
            m.stop()
            with open(m.log, errors="replace") as f:
                said = f.read()
            self.assertNotRegex(said, r"(?i)mismatch|not matching|corrupt|IOException: (?!Connection)")
            digest = re.search(r"The digest in the snapshot has digest version of 2, with zxid as 0x([0-9a-f]+), and digest value as (\d+)", said)
            self.assertEqual("snapshot." + digest.group(1), os.path.basename(snapshot))
            self.assertIn("highest zxid is 0x%s, digest is %s" % digest.groups(), said)

    def test_and_back_again(self):
        ens, m = self.apache(snapCount=100)
        ens.start()
        self.worked(m, enough=300)
        want = self.all_of(m)
        m.kill()
        folder = self.up(1)
        self.ok(folder, "import", "--apache", m.folder)
        other, n = self.apache()
        self.ok(folder, "export", "--apache", n.folder)
        other.start()
        self.same(self.all_of(n), want)

    def test_into_a_cluster_that_is_down(self):
        ens, m = self.apache(quorum=True)
        ens.start()
        self.worked(m, enough=100)
        want = self.all_of(m)
        m.kill()
        folder = self.up(3)
        self.ok(folder, "down")
        self.ok(folder, "import", "--apache", m.folder)
        self.assertEqual(self.pc(folder, "status")[0], 3)
        self.ok(folder, "up")
        self.same(self.everything(folder, skip=("/zookeeper/config",)), want)

    def test_what_is_damaged_is_said_to_be(self):
        ens, m = self.apache(snapCount=50)
        ens.start()
        self.worked(m, enough=200)
        last = self.conn(m.address)
        last.create("/last", b"x")
        last.set("/last", b"y")  # so that the newest log has a transaction, whenever Apache began it
        m.kill()
        data = os.path.join(m.folder, "version-2")
        folder = self.up(1)
        by_zxid = lambda name: sorted(glob.glob(os.path.join(data, name)), key=lambda p: int(p.rsplit(".", 1)[1], 16))
        snapshots, logs = by_zxid("snapshot.*"), by_zxid("log.*")
        # The snapshot that was being written when the server was killed is damaged already.
        while os.path.basename(snapshots[-1]) in self.pc(folder, "tree", "--server", m.folder)[2]:
            os.unlink(snapshots.pop())
        whole = self.lines(folder, "tree", "--server", m.folder)

        def broken(path, change):
            with open(path, "rb") as f:
                content = f.read()
            with open(path, "wb") as f:
                f.write(change(content))
            return content

        # The newest snapshot is truncated, so the previous one is used.
        content = broken(snapshots[-1], lambda b: b[:len(b) // 2])
        self.assertEqual(self.lines(folder, "tree", "--server", m.folder), whole)
        self.assertIn(os.path.basename(snapshots[-1]), self.pc(folder, "tree", "--server", m.folder)[2])
        broken(snapshots[-1], lambda b: content[:200] + bytes([content[200] ^ 1]) + content[201:])
        self.assertIn(os.path.basename(snapshots[-1]), self.pc(folder, "tree", "--server", m.folder)[2])
        os.unlink(snapshots[-1])
        zipped = snapshots[-1] + ".gz"
        with gzip.open(zipped, "wb") as f:
            f.write(content)
        self.assertEqual(self.lines(folder, "tree", "--server", m.folder), whole)
        self.assertNotIn("snapshot", self.pc(folder, "tree", "--server", m.folder)[2])
        os.unlink(zipped)
        # A changed bit in a transaction, and a missing log.
        content = broken(logs[-1], lambda b: b[:60] + bytes([b[60] ^ 4]) + b[61:])
        self.assertIn(os.path.basename(logs[-1]), self.refused(folder, "import", "--apache", m.folder, "--replace", code=1))
        # A changed transaction with a correct checksum, which only the later digests reveal.
        broken(logs[-1], lambda _: changed_data(content, int(snapshots[-2].rsplit(".", 1)[1], 16)))
        self.assertIn("digest", self.pc(folder, "tree", "--server", m.folder)[2])
        broken(logs[-1], lambda b: content)
        self.assertNotIn("digest", self.pc(folder, "tree", "--server", m.folder)[2])
        for snapshot in snapshots[1:-1]:
            os.unlink(snapshot)
        os.unlink(logs[len(logs) // 2])
        self.refused(folder, "import", "--apache", m.folder, "--replace", code=1)
        for snapshot in by_zxid("snapshot.*"):
            os.unlink(snapshot)
        self.refused(folder, "import", "--apache", m.folder, "--replace", code=1)
        self.refused(folder, "import", "--apache", "/nowhere/at/all", code=1)
