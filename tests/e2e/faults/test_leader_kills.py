"""Kills the leader twenty times under a load of both clients. Then every server is checked: all acknowledged writes must exist exactly
once, and only the ephemerals of open sessions may exist. The watchers must have received the final value. E2E_KILLS changes the number."""
import json
import os
import time

import harness
from ensemble import wait_for
from load import CProcess, CWriter, KazooWriter, Record, check, judge, need_c_client

KILLS = int(os.environ.get("E2E_KILLS", "20"))


class KazooWatcher:
    """Watches a znode's data with kazoo: after each event, and only then, it reads the data and sets a new watch."""

    def __init__(self, case, hosts, path):
        self.zk, self.path = case.kazoo(hosts, timeout=10.0), path
        self.seen = []  # a slow thread may add a value after a newer one
        self.arm()

    def __call__(self, event):
        # Kazoo removes its watchers when the connection is lost, and notifies them with an event. The watch is set again after that.
        self.zk.handler.spawn(self.arm)

    def arm(self):
        def armed():
            try:
                data, stat = self.zk.get(self.path, watch=self)
                self.seen.append((stat.mzxid, data.decode()))
                return True
            except harness.UNKNOWN:
                return False
        wait_for("kazoo to arm a watch", armed, interval=0.05)


class LeaderKills(harness.Case):
    def setUp(self):
        need_c_client(self)
        self.ens = self.ensemble(3).start()
        self.root = self.fresh("load")
        c = self.conn(self.ens[1].address)
        c.create(self.root)
        c.create(self.root + "/seq")
        c.create(self.root + "/watched", b"0")
        c.close_session()

    def start(self, process):
        self.addCleanup(process.end)
        return process.start()

    def kill_leader_once(self, writers):
        """Kills the leader, waits until the new one serves every writer, and restarts the old one. Returns the time in seconds until each
        writer had twenty more replies."""
        leader = self.ens.leader()
        before = {w: w.acked() for w in writers}
        leader.kill()
        began = time.monotonic()
        for w in writers:
            wait_for("writer %s to be served by a new leader" % w.name, lambda: w.acked() >= before[w] + 20)
        unavailable = time.monotonic() - began
        self.assertIsNot(self.ens.leader(), leader)
        leader.start()
        self.ens.wait_serving()
        before = {w: w.acked() for w in writers}
        for w in writers:
            wait_for("writer %s to be served by all three" % w.name, lambda: w.acked() >= before[w] + 50)
        return unavailable

    @harness.slow
    def test_nothing_acknowledged_is_lost_and_nothing_is_done_twice(self):
        ens, root = self.ens, self.root
        writers = [self.start(CWriter(ens.hosts, root, "c%d" % n)) for n in range(2)]
        writers += [self.start(KazooWriter(ens.hosts, root, "k%d" % n)) for n in range(2)]
        # The znode of every writer is watched by one client of each kind.
        registers = ["%s/reg-%s" % (root, w.name) for w in writers]
        c_watchers = {p: CProcess("watch", ens.hosts, p) for p in registers}
        for process in c_watchers.values():
            self.addCleanup(process.end)
            process.wait_line("saw")
        kazoo_watchers = {p: KazooWatcher(self, ens.hosts, p) for p in registers}
        dead = []
        times = []
        for n in range(KILLS):
            holder = CProcess("hold", ens.hosts, "%s/dead-%d" % (root, n), 4000)
            self.addCleanup(holder.end)
            dead.append(holder.wait_line("held").split(" ")[1])
            if n % 2:
                holder.kill()
                times.append(self.kill_leader_once(writers))
            else:
                times.append(self.kill_leader_once(writers))
                holder.kill()
        self.check_alive(writers)
        records = [w.stop() for w in writers]
        self.check_dead(dead)
        tree = self.assert_same_trees(ens.members, root)
        self.assertEqual(check(tree, root, records), [])
        for path in registers:
            self.check_watchers(path, tree[path][0].decode(), c_watchers[path], kazoo_watchers[path])
        print("# %d kills, %d writes acknowledged, %d unanswered; seconds until all are served again: median %.3f, max %.3f"
              % (KILLS, sum(r.acked for r in records), sum(r.unanswered for r in records),
                 sorted(times)[len(times) // 2], max(times)), flush=True)

    def check_alive(self, writers):
        """Checks that no writer has lost its session, and that every server has its ephemeral."""
        for w in writers:
            sids = set(w.record.sessions)
            if isinstance(w, KazooWriter):
                sids.add(w.zk.client_id[0])
            self.assertEqual(len(sids), 1, "writer %s had several sessions" % w.name)
            for m in self.ens.members:
                c = self.conn(m.address)
                c.sync()
                for path in w.record.held:
                    stat = c.exists(path)
                    self.assertIsNotNone(stat, "%s is gone on %s" % (path, m))
                    self.assertEqual(stat.ephemeral_owner, min(sids))
                c.close_session()

    def check_dead(self, paths):
        """Checks that the ephemerals of killed clients are deleted on every server after their timeouts."""
        for m in self.ens.members:
            c = self.conn(m.address, timeout=30000)

            def gone():
                c.sync()
                return not [p for p in paths if c.exists(p)]
            wait_for("the ephemerals of dead sessions to go on %s" % m, gone, interval=0.1)
            c.close_session()

    def check_watchers(self, path, final, c_watcher, kazoo_watcher):
        """Checks that the watchers, which only read after an event, have read the final value."""
        wait_for("the C client's watcher of %s to see %s" % (path, final),
                 lambda: "saw " + final in (x for x in [c_watcher.lines[-1]]))
        self.assertEqual([x for x in c_watcher.lines if x.startswith(("bad", "expired"))], [])
        wait_for("kazoo's watcher of %s to see %s" % (path, final), lambda: max(kazoo_watcher.seen)[1] == final)


class TheCheckItself(harness.Case):
    """Tests that check() detects violations."""

    def setUp(self):
        self.record, self.tree, self.at = Record(), {}, 0

        def stat(zxid, version=0, created=None):
            return (created or zxid, zxid, 1, 1, version, 0, 0, 0, 2, 0, created or zxid)

        def write(result, op, path, value=None, stat=None, made=None, mode=None):
            self.at += 2
            self.record.take(self.at, self.at + 1, result, op, path, value, stat, made, mode)

        write("ok", "create", "/r/node-a", "a", stat(1))
        write("ok", "create", "/r/reg-w", "0", stat(2))
        write("ok", "set", "/r/reg-w", "1", stat(3, 1, 2))
        write("ok", "set", "/r/reg-w", "2", stat(4, 2, 2))
        write("ok", "create", "/r/seq/s-", "t1", stat(5), "/r/seq/s-0000000000", "sequential")
        write("ok", "create", "/r/node-d", "d", stat(6))
        write("ok", "delete", "/r/node-d")
        write("unknown", "create", "/r/seq/s-", "t2", mode="sequential")
        write("unknown", "set", "/r/reg-w", "3")
        self.put = {"a": ("/r/node-a", stat(1)), "2": ("/r/reg-w", stat(4, 2, 2)), "t1": ("/r/seq/s-0000000000", stat(5)),
                    "d": ("/r/node-d", stat(6)), "3": ("/r/reg-w", stat(9, 3, 2)), "1": ("/r/reg-w", stat(3, 1, 2)),
                    "t2": ("/r/seq/s-0000000001", stat(8)), "t9": ("/r/seq/s-0000000001", stat(8))}

    def complaints(self, *values, **moved):
        """Returns a tree with these values at their paths, or at other paths."""
        tree = {self.put[v][0]: (v.encode(), self.put[v][1]) for v in values}
        tree.update({path: (v.encode(), self.put[v][1]) for v, path in moved.items()})
        return check(tree, "/r", [self.record])

    def test_what_is_right(self):
        self.assertEqual(self.complaints("a", "2", "t1"), [])
        self.assertEqual(self.complaints("a", "3", "t1", "t2"), [])

    def test_the_example_of_the_documentation(self):
        with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "docs", "tools", "history.md")) as f:
            lines = f.read().split("```")[1].strip().splitlines()
        self.assertEqual(judge(json.loads(line) for line in lines), [])

    def test_what_is_wrong(self):
        for what, values, moved in (("a lost create", ("2", "t1"), {}), ("a lost delete", ("a", "2", "t1", "d"), {}),
                                    ("an older value", ("a", "1", "t1"), {}), ("a lost sequential", ("a", "2"), {}),
                                    ("one done twice", ("a", "2", "t1"), {"t1": "/r/seq/s-0000000001"}),
                                    ("one under another name", ("a", "2"), {"t1": "/r/seq/s-0000000009"}),
                                    ("one that nobody sent", ("a", "2", "t1", "t9"), {})):
            with self.subTest(what):
                self.assertNotEqual(self.complaints(*values, **moved), [])
