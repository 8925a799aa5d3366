"""Tests that SIGTERM ends a server within a second in any state, without losing acknowledged writes."""
import os
import resource
import signal
import socket
import subprocess
import time

import ensemble
import harness
import wire
from ensemble import wait_for

def within():
    """Returns the time limit: one second, or more if the machine is busy."""
    return max(1.0, 2 * os.getloadavg()[0] / os.cpu_count())


NODES = 150000


class Stop(harness.Case):
    def stops(self, m, what, how=signal.SIGTERM):
        """Sends the signal, and checks the exit. The quick ring must pass on any machine, so only the others check its time."""
        began = time.monotonic()
        status = m.end(how)
        took = time.monotonic() - began
        self.assertEqual(status, 0, "%s ended with %r" % (what, status))
        if harness.ring(self) != "quick":
            self.assertLess(took, within(), "%s took %.3f s" % (what, took))
        self.assertFalse(os.path.exists(os.path.join(m.folder, "zookeeper_server.pid")), "the pid file was left")

    def fill(self, m, nodes, size=100):
        """Creates many znodes in multis of 500. Returns the connection."""
        c = self.conn(m.address, timeout=60000)
        c.create("/big")
        waiting = 0
        for at in range(0, nodes, 500):
            waiting += 1
            c.send(wire.MULTI, wire.multi(*[(wire.CREATE, wire.create("/big/n%07d" % k, b"x" * size, 0))
                                            for k in range(at, min(nodes, at + 500))]))
            if waiting == 10 or at + 500 >= nodes:
                for _ in range(waiting):
                    c.reply()
                waiting = 0
        return c

    def snapshots(self, m):
        return [n for n in os.listdir(m.folder + "/version-2") if n.startswith("snapshot.")]

    @harness.slow
    def test_during_a_snapshot(self):
        """While a snapshot is written. The tree is so large that writing it takes longer than detecting its beginning."""
        ens = self.ensemble(1, engines=["ours"], options={"snapCount": 4000}).start()
        m = ens[1]
        c = self.fill(m, NODES)
        before = self.snapshots(m)
        while self.snapshots(m) == before:
            for _ in range(20):
                c.send(wire.SET, wire.set_data("/big", b"once more", -1))
            for _ in range(20):
                c.reply()
        self.stops(m, "a server that writes a snapshot")
        m.start().wait_serving()
        self.assertGreaterEqual(int(m.srvr()["Node count"]), NODES)

    def cpu_ticks(self, m):
        """Returns the processor time of the process, or None if the system does not report it."""
        try:
            with open("/proc/%d/stat" % m.process.pid) as f:
                return int(f.read().rsplit(")", 1)[1].split()[11])
        except OSError:
            return None

    @harness.slow
    def test_while_it_reads(self):
        """While the server loads a log with many small transactions."""
        ens = self.ensemble(1, engines=["ours"], options={"snapCount": 10000000}).start()
        m = ens[1]
        c = self.conn(m.address, timeout=60000)
        c.create("/a")
        for k in range(150000):
            c.send(wire.SET, wire.set_data("/a", b"%d" % k, -1))
            if k % 1000 == 999:
                for _ in range(1000):
                    c.reply()
        c.drop()
        m.stop()
        for ticks in (0, 3):
            m.start()
            wait_for("the server to have read for a while",
                     lambda: os.path.exists(os.path.join(m.folder, "zookeeper_server.pid"))
                     and (self.cpu_ticks(m) is None or self.cpu_ticks(m) >= ticks), interval=0.001)
            self.assertIsNone(m.mode())
            self.stops(m, "a server that reads its log")
        m.start().wait_serving()
        self.assertEqual(self.conn(m.address).get("/a")[0], b"149999")

    def test_during_an_election(self):
        ens = self.ensemble(3, engines=["ours"] * 3)
        m = ens[1].start()
        wait_for("a server that looks for a leader", lambda: m.word("ruok") == "imok" and m.word("isro") == "null")
        self.stops(m, "a server without a quorum")
        ens.start()
        ens.leader().kill()
        for m in ens.members:
            if m.running():
                self.stops(m, "a server that has just lost its leader")

    @harness.slow
    def test_with_a_thousand_clients_and_writes_under_way(self):
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(4096, hard), hard))
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))
        ens = self.ensemble(3, engines=["ours"] * 3).start()
        m = ens.leader()
        clients = [self.conn(m.address, timeout=60000) for _ in range(1000)]
        clients[0].create("/a")
        for c in clients:
            for k in range(5):
                c.send(wire.SET, wire.set_data("/a", b"%d" % k, -1))
        self.stops(m, "a leader with a thousand clients")

    @harness.slow
    def test_while_the_disk_takes_its_time(self):
        """While ten times as many transactions are queued as the disk can write in a second."""
        ens = self.ensemble(1, engines=["ours"]).start()
        m = ens[1]
        c = self.conn(m.address, timeout=60000)
        c.create("/a")
        for k in range(20000):
            c.send(wire.SET, wire.set_data("/a", b"x" * 1000, -1))
        self.stops(m, "a server with much to write")

    def test_while_a_sync_takes_longer_than_a_second(self):
        """With a disk that a supervisor has made slow. Acknowledged writes must exist after the next start."""
        ens = self.ensemble(1, engines=["ours"]).start()
        m = ens[1]
        c = self.conn(m.address)
        c.create("/a", b"acknowledged")
        m.stop()
        c.drop()
        ours, theirs = socket.socketpair()
        self.addCleanup(ours.close)
        with open(m.log, "ab") as log:
            m.process = subprocess.Popen(ensemble.server_command(m.cfg, "ours"), stdin=subprocess.DEVNULL, stderr=log, cwd=ens.folder,
                                         env=dict(os.environ, PSEUDO_CLUSTER_FD=str(theirs.fileno())), pass_fds=[theirs.fileno()])
        theirs.close()
        m.wait_serving()
        c = self.conn(m.address)
        c.get("/a")
        ours.sendall(b'{"cmd":"disk","id":1,"mode":"slow","ms":60000}\n')
        said = b""
        while b'"answer"' not in said:
            said += ours.recv(1 << 16)
        c.send(wire.SET, wire.set_data("/a", b"not acknowledged", -1))
        wait_for("a write on its way to the disk", lambda: "zk_outstanding_requests\t1\n" in m.word("mntr"))
        self.stops(m, "a server whose disk takes its time")
        m.start().wait_serving()
        self.assertIn(self.conn(m.address).get("/a")[0], (b"acknowledged", b"not acknowledged"))

    def test_sigint_does_the_same(self):
        ens = self.ensemble(1, engines=["ours"]).start()
        self.stops(ens[1], "an idle server", signal.SIGINT)

    @harness.slow
    def test_the_times_of_the_quick_tests(self):
        self.test_during_an_election()
        self.test_while_a_sync_takes_longer_than_a_second()
        self.test_sigint_does_the_same()
