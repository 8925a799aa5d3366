"""Tests recoveries that need a decision: a majority has lost its data and a member returns with them, or the leader is killed while the
voters change."""
import glob
import json
import os
import shutil
import subprocess

import advice
import harness
import launcher_case
from ensemble import DEADLINE, program, wait_for


class Case(launcher_case.Case):
    def create(self, folder, *paths):
        zk = self.kazoo(self.status(folder)["connect"])
        for path in paths:
            zk.create(path, b"x")
        zk.stop()

    def lose(self, folder, *ids):
        """Stops all servers, deletes the data of these, and starts only these again."""
        self.ok(folder, "stop", "all")
        for i in ids:
            for path in glob.glob(os.path.join(folder, "data", "zoo%d" % i, "*")):
                if os.path.basename(path) != "myid":
                    shutil.rmtree(path) if os.path.isdir(path) else os.unlink(path)
        self.ok(folder, "restart", ",".join(map(str, ids)))

    def why(self, folder, name):
        return self.objects(folder, "why", name)[0]

    def facts(self, folder):
        """Returns the kinds of all events of the newest incidents, each with its server. On a busy machine, a restart can cause several."""
        return {(f["fact"], f["sid"]) for incident in self.objects(folder, "timeline", "--last", "3") for f in incident["facts"]}

    def follow(self, folder, why):
        """Runs the command that `why` suggests for zoo3. It then has the data of the others, and its own are saved."""
        advice.follow(why, self.env, cwd="/")
        self.assert_replaced(folder)

    def assert_replaced(self, folder):
        self.ok(folder, "wait", "serving")
        self.assertEqual(self.pc(folder, "diff", "2", "3")[0], 0)
        self.assertTrue(os.path.exists(os.path.join(folder, "data", "zoo3", "damaged-1", "log.db")))


class OldMember(Case):
    @harness.slow
    def test_the_majority_keeps_what_it_acknowledged(self):
        """zoo3 has a later epoch than zoo1 and zoo2 have reached since, and would win an election."""
        folder = self.up(3)
        self.create(folder, "/old")
        self.ok(folder, "kill", "leader")
        self.ok(folder, "restart", "all")
        self.lose(folder, 1, 2)
        self.create(folder, "/new")
        self.assertEqual(self.done(folder, "restart", "3", code=1)["commands"][0][-1], "why")
        self.assertFalse(self.servers(folder)["zoo3"]["serving"])
        why = self.why(folder, "zoo3")
        self.assertEqual([c["cause"] for c in why["causes"]], ["other-data"])
        rebuilds = [command for command in self.objects(folder, "why")[0]["commands"] if command[0] == "sh"]
        self.assertEqual(rebuilds, [command for command in why["commands"] if command[0] == "sh"])
        zk = self.kazoo(self.status(folder)["connect"])
        self.assertEqual(zk.get("/new")[0], b"x")
        self.follow(folder, why)
        self.assertIsNotNone(zk.exists("/new"))

    @harness.slow
    def test_a_member_that_would_have_to_drop_committed_data(self):
        """zoo3 has no later epoch, but more transactions in this one than the others."""
        folder = self.up(3)
        self.create(folder, *["/old%d" % i for i in range(200)])
        self.lose(folder, 1, 2)
        self.create(folder, "/new")
        self.ok(folder, "restart", "3")
        self.assert_replaced(folder)
        for why in self.why(folder, "zoo3"), self.objects(folder, "why")[0]:
            self.assertIn("applied-replaced", [c["cause"] for c in why["causes"]])
        self.assertRegex(self.pc(folder, "logs", "3", "-n", "200")[1], "WARN.*applied-replaced")

    @harness.slow
    def test_a_snapshot_that_stands_for_a_trunc_is_reported(self):
        """The majority has reached its next epoch, so its leader sends no TRUNC."""
        script = """for i in 1 2 3 4 5; do cli create /old$i; done
                    stop 1; lose-data 2,3; cli create /new; restart leader; cli create /newer; restart 1
                    why 1 --json >why; ls "$PSEUDO_CLUSTER_DIR/data/zoo1" >files"""
        with open(os.path.join(self.folder, "faults"), "w") as f:
            f.write(script)
        done = subprocess.run([program("pseudo-cluster"), "run", "-q", "-n", "3", "--faults", "faults"], cwd=self.folder, env=self.env,
                              capture_output=True, text=True, timeout=DEADLINE)
        self.assertEqual((done.returncode, "warning: applied-replaced" in done.stderr), (0, True), done.stderr)
        with open(os.path.join(self.folder, "why")) as why, open(os.path.join(self.folder, "files")) as files:
            self.assertIn("applied-replaced", [c["cause"] for c in json.load(why)["causes"]])
            self.assertIn("damaged-1", files.read().split())

    @harness.slow
    def test_data_that_differ_are_replaced_by_the_leaders(self):
        """zoo3 has no later epoch, and its zxids are compatible, but they belong to other transactions."""
        folder = self.up(3)
        self.create(folder, "/old")
        self.lose(folder, 1, 2)
        self.create(folder, *["/new%d" % i for i in range(40)])
        self.ok(folder, "restart", "3")
        self.assert_replaced(folder)
        zk = self.kazoo(self.servers(folder)["zoo3"]["client"])
        self.assertIsNone(zk.exists("/old"))
        self.assertIn(("digest-mismatch", 3), self.facts(folder))


    @harness.peers
    def test_a_member_that_runs_apache_is_only_reported(self):
        """Both members serve, and the timeline reports that their data differ."""
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "3", "--engine", "apache:1")
        self.create(folder, "/old")
        self.lose(folder, 1, 2)
        self.create(folder, *["/new%d" % i for i in range(40)])
        self.ok(folder, "restart", "3")
        self.ok(folder, "wait", "serving")
        zk = self.kazoo(self.servers(folder)["zoo1"]["client"])

        def reported():
            zk.set("/new1", b"y")
            return ("digest-mismatch", 3) in self.facts(folder)
        wait_for("the difference to be reported", reported)
        self.assertNotEqual(self.pc(folder, "diff", "2", "3")[0], 0)
        self.assertRegex(self.pc(folder, "--json", "why")[1], r'"data-differ".*lose-data zoo3')

    @harness.peers
    def test_an_apache_leader_replaces_data_that_differ(self):
        """zoo3 runs Apache ZooKeeper, which sends no checksum. Only its digests show that the data of zoo1 differ."""
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "3", "--engine", "apache:1")
        self.create(folder, "/old")
        self.lose(folder, 2, 3)
        self.assertEqual(self.status(folder)["leader"], 3)
        self.create(folder, *["/new%d" % i for i in range(40)])
        self.ok(folder, "restart", "1")
        zk = self.kazoo(self.servers(folder)["zoo1"]["client"])
        self.assertIsNone(zk.exists("/old"))
        self.assertIsNotNone(zk.exists("/new0"))
        self.assertTrue(os.path.exists(os.path.join(folder, "data", "zoo1", "damaged-1", "log.db")))


class Promotion(Case):
    def test_the_leader_dies_while_an_observer_becomes_a_voter(self):
        """zoo4 replaces a voter. A quorum of the old voters is running, and one of the new voters."""
        folder = self.cluster()
        self.ok(folder, "up", "3", "--observers", "1", "--reconfig", "--set", "skipACL=yes")
        status = self.status(folder)
        leader = status["leader"]
        leaves = next(i for i in (1, 2, 3) if i != leader)
        zk = self.kazoo(status["connect"])
        config = zk.get("/zookeeper/config")[0].decode().splitlines()
        joins = next(line for line in config if line.startswith("server.4=")).replace("observer", "participant")
        self.ok(folder, "kill", "leader", "--at", "reconfig")
        with self.assertRaises(Exception):
            zk.reconfig(joining=joins, leaving=str(leaves), new_members=None)
        self.ok(folder, "wait", "leader", "--timeout", "20s")
        self.assertNotEqual(self.status(folder)["leader"], leader)
