"""Tests the limits of a server at a small size: each case of limits.py must give correct results with one and with three servers.
tests/bench/limits runs them at full size."""
import os
import select
import unittest

import ensemble  # noqa: E402
import harness  # noqa: E402
import limits  # noqa: E402
import wire  # noqa: E402
import needs
from ensemble import wait_for  # noqa: E402


@unittest.skipUnless(ensemble.ENGINE == "ours" and os.path.exists("/proc/self/status"), "needs zkserver's figures and Linux's /proc")
class Limits(harness.Case):

    def every_case(self, members):
        ens = self.ensemble(members, options=limits.OPTIONS).start()
        for name, case in limits.cases(limits.SMALL):
            figures = list(case(ens))
            for what, figure, unit in figures:
                self.assertGreaterEqual(figure, 0, what)
            self.assertTrue(figures or members == 1, name)

    @harness.slow
    def test_every_case_with_one_server(self):
        self.every_case(1)

    @harness.slow
    def test_every_case_with_three_servers(self):
        self.every_case(3)

    def test_turns_are_measured_and_forgotten(self):
        m = self.ensemble(1).start()[1]
        c = self.conn(m.address)
        for _ in range(200):  # more turns than the timers cause on a slow machine
            c.ping()
        first = limits.metrics(m)
        self.assertGreater(int(first["loop_turns"]), 0)
        self.assertGreater(int(first["loop_turn_max_us"]), 0)
        self.assertGreater(int(first["loop_turn_max_cpu_us"]), 0)
        m.word("srst")
        self.assertLess(int(limits.metrics(m)["loop_turns"]), int(first["loop_turns"]))

    @harness.slow
    def test_a_new_client_is_served_during_a_steady_backlog_of_writes(self):
        m = self.ensemble(1, options={"maxClientCnxns": 0}).start()[1]
        writers = [self.conn(m.address) for _ in range(40)]
        path = writers[0].create(self.fresh())
        expensive = wire.multi(*[(wire.SET, wire.set_data(path, b"x"))] * 3000)
        for writer in writers:
            writer.send(wire.MULTI, expensive)

        def write_until_reply(conn):
            """Keeps one write of each writer in progress. Returns False if `conn` has no reply after 2,000 writes."""
            writes = 0
            while writes < 2000 and not select.select([conn.sock], [], [], 0)[0]:
                ready = select.select([writer.sock for writer in writers], [], [], ensemble.DEADLINE)[0]
                self.assertTrue(ready)
                for writer in (writer for writer in writers if writer.sock in ready):
                    writer.reply()
                    writer.send(wire.MULTI, expensive)
                    writes += 1
            return writes < 2000

        for _ in range(5):  # the backlog sometimes becomes empty by chance
            new = self.conn(m.address, connect=False)
            new.send_frame(wire.i(0) + wire.q(0) + wire.i(10000) + wire.q(0) + wire.buf(bytes(16)) + wire.b(False))
            self.assertTrue(write_until_reply(new))
            new.read_session()
            new.send(wire.PING, xid=-2)
            self.assertTrue(write_until_reply(new))
            self.assertEqual(new.reply().err, 0)

    def test_too_many_connections_are_told_of(self):
        """maxClientCnxns is enforced, and the log names the limit. The soft limit of open files is raised to the hard limit."""
        m = self.ensemble(1, options={"maxClientCnxns": 3}).start()[1]
        conns = [self.conn(m.address) for _ in range(3)]
        with self.assertRaises((wire.Closed, OSError)):
            self.conn(m.address)
        wait_for("a word in the log", lambda: "maxClientCnxns=3" in open(m.log).read())
        self.assertEqual([c.exists("/zookeeper") is not None for c in conns], [True] * 3)
        if needs.PROC_LIMITS.allows("the limit of open files"):
            with open("/proc/%d/limits" % m.process.pid) as f:
                soft, hard = next(line.split()[3:5] for line in f if line.startswith("Max open files"))
            self.assertEqual(soft, hard)

    @harness.slow
    def test_a_member_dies_while_it_gets_a_snapshot(self):
        """A member is killed repeatedly while it receives a snapshot. The sender must continue, and the member gets the
        snapshot after its last start."""
        ens = self.ensemble(3, options=limits.OPTIONS).start()
        list(limits.znodes(ens, 20000))
        m = ens.followers()[0]
        for _ in range(3):
            m.kill()
            for name in os.listdir(m.folder):
                path = os.path.join(m.folder, name)
                if name != "myid" and os.path.isfile(path):
                    os.unlink(path)
            m.start()
            wait_for("the snapshot to be on its way", lambda: any("mode=SNAP" in open(x.log).read() or "snap" in open(x.log).read().lower()
                                                                  for x in ens.members if x is not m))
        m.wait_serving()
        ens.wait_serving()
        limits.settled(ens)
        self.assertEqual(len({limits.metrics(x)["znode_count"] for x in ens.members}), 1)
