"""Tests random faults under a load of both clients: any members are killed, stopped or paused at any time, including a majority at once.
Readers must never see older data than before, and at the end every server must have all acknowledged writes.

E2E_SECONDS sets the duration (6), and E2E_SEED repeats the choice of faults, although their effect also depends on the machine.

Apache 3.8.0 sometimes fails this test, alone and in ensembles with zkserver: a follower that loses its leader may apply a committed
transaction without logging it (ZOOKEEPER-4712), and lacks it after its next restart."""
import os
import random
import threading
import time

import harness
import load
import wire
from ensemble import ENGINE, wait_for
from load import CWriter, KazooWriter, check

SECONDS = float(os.environ.get("E2E_SECONDS", "6"))


class Reader:
    """Reads znodes in one session on any server. Their versions and the zxids of replies must never decrease."""

    def __init__(self, case, hosts, paths):
        self.zk, self.paths = case.kazoo(hosts, timeout=30.0), paths
        self.stopping, self.error, self.reads = threading.Event(), None, 0
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        seen = {}
        try:
            while not self.stopping.wait(0.005):
                for path in self.paths:
                    try:
                        stat = self.zk.get(path)[1]
                    except harness.UNKNOWN:
                        continue
                    before = seen.get(path, (0, 0))
                    if (stat.mzxid, stat.version) < before:
                        raise AssertionError("%s went back from %r to %r" % (path, before, (stat.mzxid, stat.version)))
                    seen[path] = (stat.mzxid, stat.version)
                    self.reads += 1
        except BaseException as e:
            self.error = e

    def stop(self):
        self.stopping.set()
        self.thread.join()
        if self.error:
            raise self.error
        return self.reads


class Chaos(harness.Case):
    def setUp(self):
        self.seed = int(os.environ.get("E2E_SEED", random.SystemRandom().randrange(1 << 31)))
        self.rnd = random.Random(self.seed)
        self.faults = []

    def run_load(self, ens, fault):
        """Runs the load and the readers, calls fault(until) meanwhile, then heals all faults and checks the result."""
        root = self.fresh("load")
        c = self.conn(ens[1].address)
        c.create(root)
        c.create(root + "/seq")
        c.close_session()
        writers = [KazooWriter(ens.hosts, root, "k%d" % n) for n in range(2)]
        if load.has_c_client():
            writers += [CWriter(ens.hosts, root, "c%d" % n) for n in range(2)]
        for w in writers:
            self.addCleanup(w.end)
            w.start()
        readers = [Reader(self, ens.hosts, ["%s/reg-%s" % (root, w.name) for w in writers]) for _ in range(2)]
        try:
            fault(time.monotonic() + SECONDS)
            self.heal(ens)
            at = {w: w.acked() for w in writers}
            for w in writers:
                wait_for("writer %s to be served in the end" % w.name, lambda: w.acked() >= at[w] + 20)
            reads = sum(r.stop() for r in readers)
            records = [w.stop() for w in writers]
            tree = self.assert_same_trees(ens.members, root)
            self.assertEqual(check(tree, root, records), [])
        except BaseException:
            print("# seed %d: %s" % (self.seed, " ".join(self.faults)), flush=True)
            raise
        print("# %d faults, %d writes acknowledged, %d unanswered, %d reads"
              % (len(self.faults), sum(r.acked for r in records),
                 sum(r.unanswered for r in records), reads), flush=True)

    def heal(self, ens):
        for m in ens.members:
            if m.paused:
                m.resume()
            if not m.running():
                m.end(9)
                m.start()
        ens.wait_serving()

    def lasting(self, seconds):
        """Lets the current state last for this time. The duration is part of the fault, not a wait for an event."""
        threading.Event().wait(seconds)

    def one_fault(self, ens):
        members = list(ens.members)
        self.rnd.shuffle(members)
        # Usually one member, sometimes a majority.
        victims = members[:self.rnd.choice((1, 1, 1, 1, len(members) // 2 + 1, len(members)))]
        kind = self.rnd.choice(("kill", "kill", "stop", "pause"))
        self.faults.append("%s %s" % (kind, ",".join(m.name for m in victims)))
        for m in victims:
            if kind == "pause":
                m.pause()
            elif kind == "kill":
                m.kill()
            else:
                m.stop()
        self.lasting(self.rnd.choice((0, 0.05, 0.3, 1.0)))
        for m in victims:
            if kind == "pause":
                m.resume()
            else:
                m.start()
            self.lasting(self.rnd.choice((0, 0, 0.1)))

    @harness.slow
    def test_any_member_at_any_time(self):
        ens = self.ensemble(3).start()

        def fault(until):
            while time.monotonic() < until:
                self.one_fault(ens)
                if self.rnd.random() < 0.7:
                    ens.wait_serving()
        self.run_load(ens, fault)

    @harness.slow
    def test_any_of_five_with_many_snapshots(self):
        ens = self.ensemble(5, options={"snapCount": 100}).start()

        def fault(until):
            while time.monotonic() < until:
                self.one_fault(ens)
                if self.rnd.random() < 0.5:
                    ens.wait_serving()
        self.run_load(ens, fault)

    @harness.slow
    def test_a_member_is_killed_again_and_again_while_it_catches_up(self):
        ens = self.ensemble(3, options={"snapCount": 200}).start()

        def fault(until):
            leader = ens.leader()
            m = ens.followers()[0]
            with wire.Conn(leader.address) as c:
                c.connect(timeout=60000)
                big = c.create(self.fresh("big"))
                n = 0
                while time.monotonic() < until:
                    m.kill()
                    for _ in range(250):
                        c.send(wire.CREATE, wire.create("%s/n-%d" % (big, n), b"x" * 500))
                        n += 1
                    for _ in range(250):
                        self.assertEqual(c.reply().err, 0)
                    m.start()
                    # At a random time during its synchronisation.
                    self.lasting(self.rnd.uniform(0, 0.06 if ENGINE == "ours" else 1.0))
                    self.faults.append("kill %s" % m.name)
                m.kill()
            m.start()
            ens.wait_serving()
            self.assert_same_trees(ens.members, big)
        self.run_load(ens, fault)
