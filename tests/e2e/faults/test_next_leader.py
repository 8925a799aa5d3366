"""Tests the faults that concern the next leader: `kill --outage`, which delays its election, and `stepdown --to`, which chooses it."""
import json
import os
import signal
import statistics
import subprocess
import sys
import threading
import time

import harness
import timeline_case
from ensemble import class_path, program, wait_for

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), os.pardir, os.pardir, "bench"))
import ensembles  # noqa: E402


class Case(timeline_case.Case):
    def start(self, folder, *args):
        """Starts a command, and returns its process."""
        p = subprocess.Popen([program("pseudo-cluster"), "-C", folder, *args], env=self.env, stdin=subprocess.DEVNULL,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(p.stdout.close)
        self.addCleanup(lambda: p.poll() is None and p.kill())
        return p


class Outage(Case):
    def lasts(self, folder):
        """Kills the leader for two seconds. The command, the timeline and the status agree on the outage."""
        before = self.leader(folder)
        end = self.done(folder, "kill", "leader", "--outage", "2s")
        self.assertEqual((end["targets"], end["outcome"]), ([before["id"]], "write"))
        self.assertGreaterEqual(end["unavailable_us"], 2000000)
        self.assertNotEqual(end["leader"], before["id"])
        incident = self.last(folder)
        self.assertEqual((incident["kind"], incident["outage_us"]), ("kill", end["unavailable_us"]))
        self.assert_faults(folder)

    def test_no_leader_for_that_time(self):
        folder = self.up(3)
        self.lasts(folder)

    @harness.peers
    def test_no_leader_among_apaches(self):
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "3", "--engine", "apache:2")
        self.lasts(folder)

    @harness.peers
    def test_one_outage_if_a_late_follower_is_an_apache(self):
        """The leader has already committed a write when the follower that its quorum needs is seen to follow."""
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "3", "--engine", "apache:1")
        self.ok(folder, "add")
        self.ok(folder, "kill", "1")
        for _ in range(5):
            self.done(folder, "stepdown")
        self.assertEqual([i["kind"] for i in self.incidents(folder, "--last", "5")], ["stepdown"] * 5)

    def during(self, folder):
        """Kills the leader for a minute, and returns the command after all other servers have lost it."""
        p = self.start(folder, "kill", "leader", "--outage", "1m")
        wait_for("the outage", lambda: self.status(folder)["stopped_cause"] == "no-leader" and
                 all(r["state"] != "serving" for r in self.servers(folder).values()))
        return p

    @harness.slow
    def test_why_names_it_and_heal_ends_it(self):
        folder = self.up(3)
        name = self.leader(folder)["name"]
        p = self.during(folder)
        self.assert_faults(folder, "outage zoo1,zoo2,zoo3")
        told = json.loads(self.ok(folder, "why", "--json"))
        self.assertIn("outage", {c["cause"] for c in told["causes"]})
        self.assertIn("--outage", told["summary"])
        again = self.start(folder, "restart", name)  # it must not complete a quorum
        wait_for("the killed server to vote", lambda: self.servers(folder)[name]["state"] == "electing")
        self.assertEqual(self.status(folder)["stopped_cause"], "no-leader")
        self.ok(folder, "heal")
        self.assertEqual(again.wait(60), 0)
        self.assertEqual(p.wait(60), 0)
        self.assert_faults(folder)
        self.write_and_read(folder)

    def test_an_interrupt_ends_it(self):
        folder = self.up(3)
        p = self.during(folder)
        p.send_signal(signal.SIGINT)
        p.wait(60)
        self.ok(folder, "wait", "leader")
        self.assert_faults(folder)

    def test_what_cannot_be_prevented(self):
        folder = self.up(3)
        follower = self.others(folder, self.leader(folder)["name"])[0]
        self.refused(folder, "kill", follower, "--outage", "2s")
        self.refused(folder, "kill", "leader", "--outage", "2s", "--at", "commit", code=2)
        self.refused(folder, "kill", "leader", "--outage", "0", code=2)


class Successor(Case):
    @harness.slow
    def test_each_server_in_turn(self):
        """Under load, the chosen server becomes the leader each time, and no acknowledged write is lost."""
        folder = self.up(3)
        zk = self.kazoo(self.status(folder)["connect"])
        zk.create("/n", b"0")
        written, stop = [0], threading.Event()

        def write():
            while not stop.is_set():
                try:
                    zk.set("/n", b"%d" % (written[0] + 1))
                    written[0] += 1
                except Exception:  # noqa: BLE001  the connection is lost in each election
                    time.sleep(0.01)
        writer = threading.Thread(target=write, daemon=True)
        writer.start()
        for name in ("zoo1", "zoo2", "zoo3", "zoo1"):
            if self.leader(folder)["name"] == name:
                continue
            end = self.done(folder, "stepdown", "--to", name)
            self.assertEqual((end["outcome"], end["leader"]), ("write", int(name[3:])))
        stop.set()
        writer.join()
        self.assertGreaterEqual(int(wait_for("the client", lambda: zk.connected and zk.get("/n"))[0]), written[0])

    def test_who_cannot_lead(self):
        folder = self.up(3)
        name = self.leader(folder)["name"]
        self.refused(folder, "stepdown", "--to", name)
        self.refused(folder, "stepdown", "--to", "follower,leader", code=2)
        other = self.others(folder, name)[0]
        self.ok(folder, "kill", other)
        self.refused(folder, "stepdown", "--to", other)


class Observers(Case):
    def test_an_observer_returns_after_the_followers(self):
        """As with Apache ZooKeeper, whose observers first try to connect to the former leader."""
        folder = self.cluster()
        self.ok(folder, "up", "3", "--observers", "1", "--pace", "apache")
        self.ok(folder, "kill", "leader")

        def served():
            serving = [f["state"] for f in self.last(folder)["facts"] if f["fact"] == "serving"]
            return len(serving) == 3 and serving
        self.assertEqual(wait_for("all servers", served)[-1], "observing")


class TemporaryEnsembles(Case):
    @harness.slow
    def test_run_and_drill_take_the_pace_of_apache(self):
        copy = os.path.join(self.folder, "zoo1.cfg")
        record = f'cp "$PSEUDO_CLUSTER_DIR"/confs/zoo1.cfg {copy}; false'
        for words, code in ((["run", "--", "sh", "-c", record], 1), (["drill", "--setup", record, "--", "true"], 4)):
            self.assertEqual(self.pc(None, words[0], "--pace", "slow", *words[1:])[0], 2)
            self.assertEqual(self.pc(None, words[0], "-n", "1", "--set", "startWait=0", "--pace", "apache", *words[1:])[0], code)
            with open(copy) as file:
                self.assertLessEqual({"electionWait=480", "joinWait=300", "observerWait=850", "startWait=0"}, set(file.read().split()))
            os.remove(copy)


def put_ahead(pid):
    """Gives a session priority over the other load of the machine, which would slow down a JVM. Returns whether the system allows it."""
    try:
        with open("/proc/%d/autogroup" % pid, "w") as f:
            f.write("-19")
        return True
    except OSError:
        return False


class Ahead(ensembles.Ensemble):
    def start(self, member):
        super().start(member)
        self.is_ahead = put_ahead(self.processes[member].pid)


class Pace(Case):
    """Compares the outage after a killed leader between Apache ZooKeeper and `up --pace apache`, in one run."""
    KILLS = 20

    @harness.nightly
    def test_elections_take_as_long_as_those_of_apache(self):
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "3", "--pace", "apache")
        with open(os.path.join(folder, self.servers(folder)["zoo1"]["cfg"]), encoding="utf8") as f:
            more = "".join(line for line in f if line.startswith("electionWait="))
        self.assertNotEqual(more, "")
        self.ok(folder, "down")
        java = ["java", "-Xmx1000m", "-cp", class_path(), "org.apache.zookeeper.server.quorum.QuorumPeerMain"]  # like zkServer.sh
        sides = {"apache": Ahead("apache", lambda cfg: [*java, cfg], self.folder),
                 "pace": Ahead("pace", lambda cfg: [program("zkserver"), "start-foreground", cfg], self.folder, more)}
        for e in sides.values():
            self.addCleanup(e.stop)
            e.prepare()
            e.start_all()
        outages = {name: [] for name in sides}
        for _ in range(self.KILLS):  # in turn, so that the load of the machine is the same
            for name, e in sides.items():
                outages[name].append(self.outage(e))
        median = {name: statistics.median(ms) for name, ms in outages.items()}
        print("# median outage of %d leader kills: Apache ZooKeeper %.0f ms, up --pace apache %.0f ms" %
              (self.KILLS, median["apache"], median["pace"]), flush=True)
        if os.getloadavg()[0] > os.cpu_count() and not sides["apache"].is_ahead:
            self.skipTest("the machine is busy, which makes a JVM slower")
        # Apache ZooKeeper waits for 300 ms. The rest is the work of the JVM, which took 120 to 330 ms on the same machine.
        ratio = median["pace"] / median["apache"]
        self.assertLess(max(ratio, 1 / ratio), 1.5)

    def outage(self, ensemble):
        """Kills the leader, and returns the time without acknowledged writes in ms."""
        leader = ensemble.leader_when_whole()
        process = ensemble.processes[leader]
        with subprocess.Popen([program("tests/bench/loadgen"), "outage", "--servers", ensemble.servers(), "--json", "--kill", str(process.pid)],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, start_new_session=True) as writer:
            put_ahead(writer.pid)
            told = json.load(writer.stdout)
        process.wait()
        ensemble.start(leader)
        return told["gap_ms"]
