"""Tests the launcher's faults of disks and power, and crashes at single steps, with real clients: `disk`, `kill --power-loss` and `kill
--at`."""
import contextlib
import glob
import json
import os
import sqlite3
import time

import harness
import network_case
import wire
from ensemble import program, wait_for
from zkserver_case import alive


def address(server):
    host, port = server["client"].rsplit(":", 1)
    return host, int(port)


class Case(network_case.Case):
    def trees(self, folder):
        """Returns the data of every member, which must be equal."""
        trees = [wire.read_tree(address(s), "/", ("/zookeeper",)) for s in self.servers(folder).values()]
        for tree in trees[1:]:
            self.assertEqual(tree, trees[0])
        return trees[0]

    def connected(self, folder):
        return self.kazoo(self.status(folder)["connect"], timeout=20.0)

    def assert_ended_by_its_disk(self, folder, name):
        wait_for("%s to end" % name, lambda: self.servers(folder)[name]["pid"] is None)
        row = self.servers(folder)[name]
        self.assertEqual((row["crashed"], row["exit"]), (True, 16))
        causes = self.objects(folder, "why", name)[0]["causes"]
        self.assertEqual([c["cause"] for c in causes if c["server"] == row["id"]], ["disk"])


class Disks(Case):
    def wait_idle(self, folder, name):
        """Waits until a server has written the highest committed zxid, which it stores some time after the last transaction."""
        def idle():
            with contextlib.closing(sqlite3.connect(os.path.join(folder, "data", name, "log.db"))) as db:
                return db.execute("SELECT value >= (SELECT max(zxid) FROM log) - 1 FROM meta WHERE key = 'committed'").fetchone()[0]
        wait_for("%s to be idle" % name, idle)

    def took(self, zk):
        since = time.monotonic()
        zk.set("/s", b"x")
        return time.monotonic() - since

    @harness.slow
    def test_slow_disks_make_writes_slow_when_a_quorum_has_them(self):
        folder = self.up(3)
        leader = self.leader(folder)["name"]
        a, b = self.others(folder, leader)
        zk = self.at(folder, leader)
        zk.create("/s")
        self.ok(folder, "disk", a, "slow", "150ms")
        self.assert_faults(folder, "disk-slow " + a)
        wait_for("a write without the delay", lambda: self.took(zk) < 0.15)  # the other two servers are a quorum
        self.ok(folder, "disk", b, "slow", "150ms")
        self.assertEqual(self.servers(folder)[b]["faults"], {"disk": "slow", "disk_slow_us": 150000})
        self.assertGreaterEqual(self.took(zk), 0.15)
        self.ok(folder, "restart", b)
        self.assert_faults(folder, *("disk-slow " + name for name in sorted((a, b))))
        self.assertGreaterEqual(self.took(zk), 0.15)
        self.ok(folder, "heal", a)
        self.assert_faults(folder, "disk-slow " + b)
        wait_for("a write without the delay", lambda: self.took(zk) < 0.15)
        self.ok(folder, "disk", b, "ok")
        self.assert_faults(folder)

    @harness.slow
    def test_a_full_disk_ends_a_follower_which_comes_back_when_there_is_room(self):
        folder = self.up(3)
        leader = self.leader(folder)
        name = self.others(folder, leader["name"])[0]
        there, other = self.at(folder, name), self.at(folder, leader["name"])
        there.create("/before")
        self.wait_idle(folder, name)
        self.ok(folder, "disk", name, "full")
        self.assert_faults(folder, "disk " + name)
        self.assertIsNotNone(there.exists("/before"))
        for n in range(20):
            other.create("/n%d" % n, b"x")
        self.assert_ended_by_its_disk(folder, name)
        self.assertFalse(there.connected)
        self.assertEqual(self.leader(folder)["epoch"], leader["epoch"])
        self.refused(folder, "restart", name, code=1)
        self.assert_faults(folder, "disk " + name)
        self.ok(folder, "disk", name, "ok")
        self.assert_faults(folder)
        self.assertEqual(self.servers(folder)[name]["state"], "serving")
        wait_for("the client of %s" % name, lambda: there.connected)
        self.assertIn("/n19", self.trees(folder))

    @harness.slow
    def test_an_io_error_ends_a_leader_and_heal_brings_it_back(self):
        folder = self.up(3)
        old = self.leader(folder)
        zk = self.connected(folder)
        zk.create("/kept")
        self.ok(folder, "disk", "leader", "eio")
        self.assert_faults(folder, "disk " + old["name"])
        with contextlib.suppress(Exception):  # the leader may close the client's connection
            zk.create_async("/more").get(timeout=10)
        self.assert_ended_by_its_disk(folder, old["name"])
        self.ok(folder, "wait", "leader")
        self.assertGreater(self.leader(folder)["epoch"], old["epoch"])
        self.assertEqual(self.pc(folder, "restart", old["name"])[0], 1)
        self.assertEqual(self.done(folder, "heal")["joined"], 3)
        self.assertEqual({s["state"] for s in self.servers(folder).values()}, {"serving"})
        wait_for("the client to come back", lambda: zk.connected)
        zk.ensure_path("/more")
        self.assertEqual({"/kept", "/more"} - set(self.trees(folder)), set())

    @harness.slow
    def test_full_disks_of_all_lose_nothing_acknowledged(self):
        folder = self.up(3)
        zk = self.connected(folder)
        acknowledged = [zk.create("/a%d" % n) for n in range(50)]
        self.ok(folder, "disk", "all", "full")
        with self.assertRaises(Exception):
            zk.create_async("/never").get(timeout=10)  # kazoo keeps it without a limit if no server is left
        wait_for("no quorum", lambda: self.status(folder)["leader"] is None)
        self.assertEqual(self.done(folder, "disk", "all", "ok")["targets"], [1, 2, 3])
        wait_for("all to serve", lambda: {s["state"] for s in self.servers(folder).values()} == {"serving"})
        self.assertEqual(set(acknowledged) - set(self.trees(folder)), set())

    @harness.slow
    def test_beside_other_faults(self):
        folder = self.up(5)
        leader = self.leader(folder)["name"]
        a, b, c, _ = self.others(folder, leader)
        zk = self.at(folder, leader)
        zk.create("/n")
        self.ok(folder, "disk", a, "full")
        self.ok(folder, "isolate", b)
        self.ok(folder, "clock", c, "+10s")
        self.ok(folder, "slow", c, "--delay", "5ms")
        zk.set("/n", b"1")
        self.assert_ended_by_its_disk(folder, a)
        self.assertEqual(len(self.status(folder)["faults"]), 4)
        self.ok(folder, "heal", a)
        self.assertEqual(len(self.status(folder)["faults"]), 3)
        self.assertEqual(self.servers(folder)[a]["state"], "serving")
        self.ok(folder, "heal")
        self.assert_faults(folder)
        self.assertEqual(self.trees(folder)["/n"][0], b"1")

    def test_what_makes_no_sense(self):
        folder = self.up(1)
        for args in (("zoo1",), ("zoo1", "broken"), ("zoo1", "slow"), ("zoo1", "slow", "soon"), ("zoo1", "slow", "2min"),
                     ("zoo1", "full", "200ms"), (), ("nobody", "full")):
            self.refused(folder, "disk", *args, code=2)
        self.refused(folder, "disk", "zoo2", "full")
        self.refused(folder, "disk", "zoo1", "ok")
        self.assert_faults(folder)


class PowerLoss(Case):
    def on_disk(self, folder, text):
        """Checks that the system has the write, synced or not."""
        for path in glob.glob(os.path.join(folder, "data", "zoo1", "log.db*")):
            with open(path, "rb") as f:
                if text in f.read():
                    return True
        return False

    def stored_commit(self, folder):
        with contextlib.closing(sqlite3.connect("file:%s/data/zoo1/log.db?mode=ro" % folder, uri=True)) as db:
            return db.execute("select value from meta where key = 'committed'").fetchone()[0]

    def half_written(self, folder):
        """Starts a write that waits for its sync."""
        zk = self.connected(folder)
        zk.create("/before")
        zxid = zk.exists("/before").czxid
        wait_for("the idle log, which syncs the last commit that it knows", lambda: self.stored_commit(folder) >= zxid - 1)
        self.ok(folder, "disk", "zoo1", "slow", "60s")
        zk.create_async("/half-written")
        wait_for("the write", lambda: self.on_disk(folder, b"/half-written"))

    @harness.slow
    def test_a_kill_keeps_what_a_loss_of_power_takes(self):
        for args, there in (((), True), (("--power-loss",), False)):
            folder = self.up(1, "c%d" % there)
            self.half_written(folder)
            pid = self.servers(folder)["zoo1"]["pid"]
            facts = self.done(folder, "kill", "zoo1", *args)["facts"]
            self.assertFalse(alive(pid))
            self.assertEqual("dying" in facts, not there)
            if not there:
                lost = facts["dying"]
                self.assertEqual((lost["power_loss"], lost["torn"]), (True, "log.db-wal"))
                there = lost["writes"] == 1 and lost["kept"] == lost["of"]  # sometimes the whole unsynced write has reached the disk
            self.ok(folder, "heal")
            self.ok(folder, "restart", "zoo1")
            zk = self.connected(folder)
            self.assertIsNotNone(zk.exists("/before"))
            self.assertEqual(zk.exists("/half-written") is not None, there)

    def test_all_at_once_under_load(self):
        folder = self.up(3)
        acknowledged = []
        for n in range(3):
            zk = self.connected(folder)
            writes = []
            for k in range(200):
                writes.append(zk.create_async("/n%d-%d" % (n, k), b"x" * 500))
            writes[n * 20].get(timeout=30)
            facts = self.objects(folder, "kill", "all", "--power-loss")
            self.assertEqual(len([f for f in facts if f.get("fact") == "dying" and f["power_loss"]]), 3)
            self.assertEqual({s["state"] for s in self.servers(folder).values()}, {"down"})
            wait_for("the client to notice", lambda: not zk.connected)
            acknowledged += [w.get_nowait() for w in writes if w.successful()]
            harness.end_kazoo(zk)
            self.ok(folder, "restart", "all")
            self.ok(folder, "wait", "serving")
            self.assertEqual(set(acknowledged) - set(self.trees(folder)), set())
        self.assertGreater(len(acknowledged), 3)

    @harness.slow
    def test_a_paused_one_and_an_isolated_one(self):
        folder = self.up(3)
        leader = self.leader(folder)["name"]
        a, b = self.others(folder, leader)
        self.ok(folder, "pause", a)
        self.ok(folder, "kill", a, "--power-loss")
        self.assertEqual(self.servers(folder)[a]["state"], "down")
        self.refused(folder, "kill", a, "--power-loss")
        self.ok(folder, "restart", a)
        self.ok(folder, "isolate", b)
        self.assertEqual(self.done(folder, "kill", b, "--power-loss")["outcome"], "untouched")
        self.ok(folder, "restart", b)
        self.ok(folder, "heal")
        self.write_and_read(folder)
        self.trees(folder)


class PowerLossWithoutSyncs(PowerLoss):
    """Tests that a relaxed server loses the same data as one that syncs."""
    more_conf = ["forceSync=no"]

    @harness.slow
    def test_who_goes_without(self):
        folder = self.cluster("fast")
        for args, force in (((), False), (("--set", "forceSync=yes"), True)):
            self.ok(folder, "up", "3", "--fast", *args)
            self.assertEqual({s["force_sync"] for s in self.servers(folder).values()}, {force})
            self.ok(folder, "down")
        for args, force in (((), False), (("--set", "forceSync=yes"), True)):
            out = self.ok(None, "run", "-q", "-n", "1", *args, "--", program("pseudo-cluster"), "status", "--json")
            self.assertEqual(json.loads(out)["servers"][0]["force_sync"], force)


class Steps(Case):
    def die_at(self, step, *power):
        """Kills the leader at this step of a client's write. Returns whether the write exists afterwards, which must be the same on all
        servers."""
        folder = self.up(3)
        old = self.leader(folder)
        zk = self.at(folder, old["name"])
        zk.create("/before")
        self.assertEqual(self.done(folder, "kill", "leader", "--at", step, *power)["targets"], [old["id"]])
        self.assert_faults(folder, "dies " + old["name"])
        self.assertEqual(self.leader(folder)["faults"]["dies_at"], step)
        self.at(folder, self.others(folder, old["name"])[0])  # creating a session does not count as a write
        self.assertTrue(alive(old["pid"]))
        write = zk.create_async("/written", b"x")
        with self.assertRaises(Exception):
            write.get(timeout=30)
        wait_for("%s to be gone" % old["name"], lambda: self.servers(folder)[old["name"]]["state"] == "down")
        self.assertFalse(alive(old["pid"]))
        self.ok(folder, "wait", "leader")
        self.assertEqual(self.leader(folder)["epoch"], old["epoch"] + 1)
        self.assert_faults(folder)
        why = self.objects(folder, "why", old["name"])[0]
        self.assertEqual([c["cause"] for c in why["causes"]], ["killed"])
        self.assertRegex(why["causes"][0]["text"], r"\b%s\b.*\b0x[0-9a-f]{9}" % step)
        self.ok(folder, "restart", old["name"])
        tree = self.trees(folder)
        self.assertIn("/before", tree)
        return "/written" in tree

    @harness.slow
    def test_propose(self):
        self.die_at("propose")  # no server has acknowledged the proposal, so only the agreement of the servers can be checked

    @harness.slow
    def test_a_quorum_has_it(self):
        self.assertTrue(self.die_at("quorum-acked"))

    @harness.slow
    def test_one_has_committed_it(self):
        self.assertTrue(self.die_at("commit"))

    @harness.slow
    def test_without_power(self):
        self.assertTrue(self.die_at("commit", "--power-loss"))
        self.ok(os.path.join(self.folder, "c"), "down")

    @harness.slow
    def test_a_proposal_that_reached_nobody_is_gone(self):
        folder = self.up(3)
        old = self.leader(folder)["name"]
        zk = self.at(folder, old)
        self.ok(folder, "isolate", old, "--one-way", "out")
        self.ok(folder, "disk", old, "slow", "60s")
        self.ok(folder, "kill", old, "--at", "propose", "--power-loss")
        with self.assertRaises(Exception):
            zk.create_async("/written").get(timeout=30)
        wait_for("another leader", lambda: [s for s in self.servers(folder).values()
                                            if s["role"] == "leader" and s["name"] != old and s["state"] == "serving"])
        self.ok(folder, "heal")
        self.ok(folder, "restart", old)
        self.assertNotIn("/written", self.trees(folder))

    @harness.slow
    def test_alone(self):
        for step, power, there in (("propose", "--power-loss", False), ("quorum-acked", "--power-loss", True)):
            folder = self.up(1, step)
            zk = self.connected(folder)
            self.refused(folder, "kill", "leader", "--at", "commit")
            self.assert_faults(folder)
            if not there:
                self.ok(folder, "disk", "zoo1", "slow", "60s")
            self.ok(folder, "kill", "leader", "--at", step, power)
            with self.assertRaises(Exception):
                zk.create_async("/written").get(timeout=30)
            wait_for("its end to be known", lambda: self.servers(folder)["zoo1"]["state"] == "down")
            if not there:
                self.ok(folder, "heal")
            self.ok(folder, "restart", "zoo1")
            self.assertEqual(self.connected(folder).exists("/written") is not None, there)

    @harness.slow
    def test_taken_back(self):
        folder = self.up(3)
        old = self.leader(folder)
        self.ok(folder, "kill", "leader", "--at", "commit")
        self.ok(folder, "heal")
        self.assert_faults(folder)
        self.write_and_read(folder)
        self.ok(folder, "kill", "leader", "--at", "commit")
        self.ok(folder, "restart", old["name"])
        self.assert_faults(folder)
        self.write_and_read(folder)

    @harness.slow
    def test_what_makes_no_sense(self):
        folder = self.up(3)
        follower = self.others(folder, self.leader(folder)["name"])[0]
        self.assertIn(self.leader(folder)["name"], self.refused(folder, "kill", follower, "--at", "commit"))
        self.refused(folder, "kill", "leader", "--at", "last", code=2)
        self.refused(folder, "kill", "leader", "--at", code=2)
        self.refused(folder, "kill", "--power-loss", code=2)
        self.ok(folder, "kill", "all")
        self.refused(folder, "kill", "leader", "--at", "commit")
        self.refused(folder, "kill", "leader", "--power-loss")
        self.assert_faults(folder)
