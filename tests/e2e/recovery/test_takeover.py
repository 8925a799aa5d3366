"""Tests a zoo.cfg and a dataDir that Apache ZooKeeper has used: `zkserver start` refuses them, and the command that its message suggests
imports the data."""
import gzip
import os
import shutil
import sqlite3

import ensemble
import harness
import data_case
import remedies_case
import wire
from ensemble import wait_for
from zkserver_case import zkserver

EXIT_DATA_DIR = 3


class Case(remedies_case.Case):
    def import_command(self, m, verb="start"):
        """Returns the message of the failed start."""
        status, out, err = zkserver(verb, m.cfg)
        self.assertEqual(status, EXIT_DATA_DIR, out + err)
        self.assertFalse(os.path.exists(os.path.join(m.folder, "log.db")))
        return self.command("`([^`]* import[^`]*)`", err)

    def started(self, m):
        self.addCleanup(self.end, m)
        status, out, err = zkserver("start", m.cfg)
        self.assertEqual(status, 0, out + err)
        wait_for("%s to serve" % m, lambda: "Mode: " in self.word(m))

    def tree(self, m):
        return wire.read_tree(m.address, "/", ("/zookeeper",))

    def assert_no_leftovers(self, m, folder=None):
        self.assertEqual([n for _, dirs, files in os.walk(folder or m.folder) for n in dirs + files if "tmp" in n], [])


class Exported(Case):
    """Tests with folders from `pseudo-cluster export --apache`, which Apache ZooKeeper can use."""

    def setUp(self):
        super().setUp()
        self.launcher = data_case.Case()
        self.launcher.setUp()
        self.addCleanup(self.launcher.doCleanups)

    def exported(self, *members):
        folder = self.launcher.up(1)
        zk = self.launcher.zk(folder)
        for n in range(20):
            zk.create("/app/n%d" % n, b"%d" % n, makepath=True)
        zk.create("/mine", b"e", ephemeral=True)
        want = wire.read_tree(self.launcher.address(self.launcher.servers(folder)["zoo1"]), "/", ("/zookeeper",))
        for m in members:
            self.launcher.ok(folder, "export", "--apache", m.folder)
        self.assertGreater(len(want), 5)
        return want

    @harness.slow
    def test_start_refuses_and_import_mends_it(self):
        m = self.single(options={"extendedTypesEnabled": "true"})
        want = self.exported(m)
        before = {n: os.stat(os.path.join(m.folder, "version-2", n)).st_mtime_ns for n in os.listdir(m.folder + "/version-2")}
        command = self.import_command(m)
        self.assertEqual(self.import_command(m, "start-foreground"), command)
        start = self.command("Start the server: (.*)$", self.paste(command))
        self.assertEqual(before, {n: os.stat(os.path.join(m.folder, "version-2", n)).st_mtime_ns for n in before})
        self.assert_no_leftovers(m)
        self.addCleanup(self.end, m)
        self.paste(start)
        wait_for("the server to serve", lambda: "Mode: standalone" in self.word(m))
        self.assertEqual(self.tree(m), want)
        self.conn(m.address).create("/new", b"")
        status, out, err = zkserver("import", m.cfg)
        self.assertEqual(status, EXIT_DATA_DIR, out)  # the server is running
        self.assertEqual(zkserver("restart", m.cfg)[0], 0)  # with data of both servers
        self.assertIn("/new", self.tree(m))
        self.assertEqual(zkserver("stop", m.cfg)[0], 0)
        status, out, err = zkserver("import", m.cfg)
        self.assertEqual(status, EXIT_DATA_DIR, out)
        self.assertIn("already", err)

    @harness.slow
    def test_a_compressed_snapshot_and_a_log_without_one(self):
        m = self.single(options={"extendedTypesEnabled": "true"})
        want = self.exported(m)
        data = os.path.join(m.folder, "version-2")
        name, = [n for n in os.listdir(data) if n.startswith("snapshot.")]
        with open(os.path.join(data, name), "rb") as f, gzip.open(os.path.join(data, name + ".gz"), "wb") as to:
            to.write(f.read())
        os.unlink(os.path.join(data, name))
        self.assertEqual(zkserver("import", m.cfg)[0], 0)
        self.started(m)
        self.assertEqual(self.tree(m), want)
        old = self.single()
        data_case.write_old_log(old.folder)
        self.assertEqual(zkserver("import", old.cfg)[0], 0)
        self.started(old)
        self.assertEqual(set(self.tree(old)), {"/", "/app", "/app/conf"})
        self.conn(old.address).create("/new", b"")
        self.assertEqual(zkserver("restart", old.cfg)[0], 0)
        self.assertIn("/new", self.tree(old))

    def test_a_folder_that_was_only_touched(self):
        m = self.single()
        os.mkdir(os.path.join(m.folder, "version-2"))
        with open(os.path.join(m.folder, "version-2", "acceptedEpoch"), "w") as f:
            f.write("1")
        self.assertEqual(zkserver("import", m.cfg)[0], EXIT_DATA_DIR)
        self.started(m)

    @harness.slow
    def test_a_member_can_get_everything_from_the_others(self):
        ens = self.ensemble(3)
        m = ens[3]
        self.exported(m)
        for other in ens.members[:2]:
            other.start()
        wait_for("a leader", lambda: ens.leader())
        self.conn(ens[1].address).create("/theirs", b"")
        status, out, err = zkserver("start", m.cfg)
        self.assertEqual(status, EXIT_DATA_DIR)
        rebuilt = self.paste(self.command("`([^`]* rebuild[^`]*)`", err))
        self.assertTrue(os.listdir(os.path.join(m.folder, "damaged-1", "version-2")))
        self.addCleanup(self.end, m)
        self.paste(self.command(r": ([^:]* start .*)$", rebuilt))
        wait_for("the member to follow", lambda: "Mode: follower" in self.word(m))
        self.conn(m.address).sync()
        self.assertEqual(set(self.tree(m)), {"/", "/theirs"})

    def test_a_data_log_dir_and_an_interruption(self):
        m = self.single(options={"extendedTypesEnabled": "true"})
        logs = os.path.join(m.ensemble.folder, "logs")
        with open(m.cfg, "a") as f:
            f.write("dataLogDir=%s\n" % logs)
        want = self.exported(m)
        os.makedirs(os.path.join(logs, "version-2"))
        for name in os.listdir(os.path.join(m.folder, "version-2")):
            if name.startswith("log."):
                shutil.move(os.path.join(m.folder, "version-2", name), os.path.join(logs, "version-2"))
        # The state after an interruption between the last two steps: the log is installed, and the snapshot is not.
        command = self.import_command(m)
        self.paste(command)
        drafts = os.path.join(m.folder, "version-2", "takeover.tmp")
        os.mkdir(drafts)
        snapshot, = [n for n in os.listdir(m.folder) if n.startswith("snapshot.")]
        os.rename(os.path.join(m.folder, "version-2", snapshot), os.path.join(drafts, snapshot))
        self.assertEqual(zkserver("start", m.cfg)[0], EXIT_DATA_DIR)
        self.paste(command)
        self.assert_no_leftovers(m)
        self.assert_no_leftovers(m, logs)
        self.started(m)
        self.assertEqual(self.tree(m), want)

    @harness.slow
    def test_a_cluster_of_the_launcher(self):
        m = self.single(options={"extendedTypesEnabled": "true"})
        want = self.exported(m)
        folder = self.launcher.cluster("taken")
        self.launcher.ok(folder, "up", "1")
        self.launcher.ok(folder, "down")
        data = os.path.join(folder, "data", "zoo1")
        for name in os.listdir(data):
            if name.startswith(("log.db", "snapshot.")):
                os.unlink(os.path.join(data, name))
        shutil.rmtree(os.path.join(data, "version-2"))
        os.mkdir(os.path.join(data, "version-2"))
        self.launcher.ok(folder, "up", "1")  # the new cluster is empty
        self.launcher.ok(folder, "down")
        os.unlink(os.path.join(data, "log.db"))
        shutil.rmtree(os.path.join(data, "version-2"))
        shutil.copytree(os.path.join(m.folder, "version-2"), os.path.join(data, "version-2"))
        self.paste(self.command(r".*: (.* import .*)$", self.launcher.refused(folder, "up", "1", code=1)))
        self.launcher.ok(folder, "up", "1")
        self.assertEqual(wire.read_tree(self.launcher.address(self.launcher.servers(folder)["zoo1"]), "/", ("/zookeeper",)), want)
        self.launcher.ok(folder, "save", "taken")
        self.launcher.ok(folder, "reset", "taken")

    def test_without_the_logs(self):
        m = self.single(options={"extendedTypesEnabled": "true"})
        self.exported(m)
        data = os.path.join(m.folder, "version-2")
        for name in os.listdir(data):
            if name.startswith("log."):
                os.unlink(os.path.join(data, name))
        status, out, err = zkserver("import", m.cfg)
        self.assertEqual(status, EXIT_DATA_DIR, out)
        self.assertFalse(os.path.exists(os.path.join(m.folder, "log.db")))
        self.assert_no_leftovers(m)
        self.paste(self.command(r": ([^:]* import --no-logs .*)$", err))
        self.started(m)

    def test_the_first_snapshot_without_its_log(self):
        m = self.single()
        data_case.write_first_snapshot(m.folder)
        status, out, err = zkserver("import", m.cfg)
        self.assertEqual(status, EXIT_DATA_DIR, out)
        self.assert_no_leftovers(m)
        self.paste(self.command(r": ([^:]* import --no-logs .*)$", err))
        self.started(m)

    def test_files_that_are_none(self):
        m = self.single()
        os.mkdir(os.path.join(m.folder, "version-2"))
        for name in ("snapshot.0", "log.1"):
            open(os.path.join(m.folder, "version-2", name), "w").close()
        command = self.import_command(m)
        self.assertIn(" import ", command)
        status, out, err = zkserver("import", m.cfg)
        self.assertEqual(status, EXIT_DATA_DIR)
        self.assertIn("snapshot.0", err)
        self.import_command(m)


@harness.peers
class Apache(Case):
    PROPERTIES = data_case.ApacheCase.PROPERTIES
    apache, worked, all_of, same = (getattr(data_case.ApacheCase, name) for name in ("apache", "worked", "all_of", "same"))

    def setUp(self):
        super().setUp()
        try:
            ensemble.apache_command("zoo.cfg")
        except ensemble.NotAvailable as e:
            self.skipTest(str(e))

    def ours(self, m):
        m.engine = "ours"
        self.paste(self.import_command(m))
        m.start()

    def assert_no_digest_differs(self, m):
        with open(m.log, errors="replace") as f:
            self.assertNotRegex(f.read(), "(?i)digest")

    def is_logged(self, m, text):
        data = os.path.join(m.folder, "version-2")
        return any(text in open(os.path.join(data, n), "rb").read() for n in os.listdir(data) if n.startswith("log."))

    def test_a_server_goes_on_with_apaches_data(self):
        ens, m = self.apache(snapCount=60)
        ens.start()
        workers = self.worked(m)
        want = self.all_of(m)
        m.kill()
        os.truncate(m.log, 0)
        self.ours(m)
        m.wait_serving()
        self.same(self.all_of(m), want)
        c = self.conn(m.address, connect=False)
        session = workers[0].conn.session
        self.assertEqual(c.resume(session).id, session.id)
        c.create("/new", b"")
        m.stop()
        m.start()
        m.wait_serving()
        self.assertIn("/new", self.all_of(m))
        self.assert_no_digest_differs(m)

    def test_an_ensemble_changes_one_by_one(self):
        """Each member continues with its own data, together with members that still run Apache ZooKeeper."""
        ens = ensemble.Ensemble(3, options={"preAllocSize": 1024, "extendedTypesEnabled": "true", "snapCount": 100},
                                engines=["apache"] * 3, properties=self.PROPERTIES)
        self.addCleanup(ens.close)
        ens.start()
        self.worked(ens.leader(), enough=300)
        for n, m in enumerate(ens.members):
            m.kill()
            os.truncate(m.log, 0)
            c = self.conn(ens.leader().address)
            c.create("/while-%d-was-down" % n, b"")
            self.ours(m)
            ens.wait_serving()
            self.conn(m.address).sync()
            self.assertIn("/while-%d-was-down" % n, self.all_of(m))
            with sqlite3.connect(os.path.join(m.folder, "log.db")) as db:
                self.assertGreater(db.execute("SELECT count(*) FROM log").fetchone()[0], 0)
            db.close()
        trees = [self.all_of(m) for m in ens.members]
        self.same(trees[1], trees[0])
        self.same(trees[2], trees[0])
        for m in ens.members:
            self.assert_no_digest_differs(m)

    def test_an_ensemble_that_was_stopped(self):
        """The newest transactions of a member may be only on its own disk. The import keeps them as transactions, so that the ensemble can
        truncate them."""
        ens = ensemble.Ensemble(3, options={"preAllocSize": 1024, "extendedTypesEnabled": "true"}, engines=["apache"] * 3,
                                properties=self.PROPERTIES)
        self.addCleanup(ens.close)
        ens.start()
        self.worked(ens.leader(), enough=200)
        leader = ens.leader()
        others = ens.followers()
        want = self.all_of(leader)
        c = self.conn(leader.address)
        for m in others:
            m.pause()
        c.send(wire.CREATE, wire.create("/unsure"))
        wait_for("the leader to log it", lambda: self.is_logged(leader, b"/unsure"))
        for m in ens.members:
            m.kill()
        for m in others:
            self.ours(m)
        wait_for("two to serve", lambda: all(m.mode() in ("leader", "follower") for m in others))
        self.conn(others[0].address).create("/after", b"")
        leader.engine = "ours"
        self.paste(self.import_command(leader))
        with sqlite3.connect(os.path.join(leader.folder, "log.db")) as db:
            self.assertEqual(db.execute("SELECT count(*) FROM log WHERE path = '/unsure'").fetchone()[0], 1)
        db.close()
        leader.start()
        ens.wait_serving()
        self.conn(leader.address).sync()
        got = self.all_of(leader)
        self.assertIn("/after", got)
        self.assertNotIn("/unsure", got)
        self.assertLessEqual({p for p in want if not want[p][1].ephemeral_owner}, set(got))
        self.same(got, self.all_of(others[0]))
