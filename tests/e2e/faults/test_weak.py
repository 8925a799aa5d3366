"""Tests that clients experience each behaviour of docs/reference/weak-guarantees.md, on zkserver and on Apache ZooKeeper.

Each test repeats an attempt until it has seen the behaviour once. With RATES=1, it makes all attempts, and prints how many have seen it."""
import concurrent.futures
import ctypes
import glob
import os
import pathlib
import re
import signal
import socket
import sys
import time

import harness
import launcher_case
import wire
from ensemble import DEADLINE, wait_for

RATES = bool(os.environ.get("RATES"))


class Disturbed(Exception):
    """The machine was too slow for the preparation of an attempt."""


class Ensemble(launcher_case.Case):
    """An ensemble with the usual settings, and its clients."""

    engine = "zkserver"

    def begin(self, *settings, n=3, observers=0):
        """Starts the ensemble. settings: lines of zoo.cfg; n: number of voters."""
        self.folder = self.cluster()
        sets = [word for line in settings for word in ("--set", line)]
        self.ok(self.folder, "up", str(n), "--observers", str(observers), "--engine", self.engine, "--timeout", "55s", *sets)
        self.root = self.client(self.roles()[0]).create(self.fresh("weak"))

    def roles(self):
        """Returns the leader and the others."""
        servers = sorted(self.servers(self.folder).values(), key=lambda s: s["role"] not in ("leader", "standalone"))
        return servers

    def address(self, server):
        host, port = server["client"].rsplit(":", 1)
        return host, int(port)

    def client(self, server, **kw):
        return self.conn(self.address(server), **kw)

    def resumed(self, server, session, **kw):
        c = self.conn(self.address(server), connect=False)
        c.resume(session, **kw)
        return c

    def word(self, server, word):
        with socket.create_connection(self.address(server), DEADLINE) as s:
            s.sendall(word.encode())
            return b"".join(iter(lambda: s.recv(4096), b"")).decode()

    def received(self, server, client):
        """Returns the number of packets that the server has read from this client, or None if the connection is closed."""
        found = re.search(r"recved=(\d+).*\bsid=0x%x\b" % client.session.id, self.word(server, "cons"))
        return found and int(found[1])

    def deliver(self, server, client, *request, **kw):
        """Sends a request, and waits until the server has read it."""
        before = self.received(server, client)
        client.send(*request, **kw)
        wait_for("the server to read the request", lambda: self.received(server, client) > before, interval=0.001)

    def see(self, attempt, most):
        """Calls attempt() until it returns True, at most so many times. An attempt that raises Disturbed is no result."""
        seen = tried = disturbed = 0
        while tried < most and (RATES or not seen):
            try:
                seen += attempt()
                tried += 1
            except Disturbed as cause:
                disturbed += 1
                self.assertLess(disturbed, most, "the machine has disturbed too many attempts: %s" % cause)
        if RATES:
            print("# %-8s %s: %d of %d" % (self.engine, self._testMethodName, seen, tried), flush=True)
        self.assertGreater(seen, 0, "not seen in %d attempts" % tried)

    def told(self, behaviour, servers=1):
        """Waits until so many servers of ours have reported that a client has experienced this, and checks that `why` explains it."""
        if self.engine != "zkserver":
            return
        def event():
            facts = [f for i in self.objects(self.folder, "timeline") for f in i["facts"]]
            sessions = {f["sid"]: f["session"] for f in facts if f.get("behaviour") == behaviour}
            return len(sessions) >= servers and sessions.values()
        for session in wait_for("the events of " + behaviour, event):
            causes = self.objects(self.folder, "why", session)[0]["causes"]
            self.assertIn("weak", [c["cause"] for c in causes])

    def read_after_pause(self, observer=False):
        """Returns a function that reads from a server that was stopped during a write, and returns whether the data were old."""
        _, *others = self.roles()
        hangs, other = sorted(others, key=lambda s: s["observer"] != observer)[:2]
        reader, writer = self.client(hangs), self.client(other)
        path = writer.create(self.root + "/x", b"0")
        reader.sync()

        def attempt():
            value = b"%d" % time.monotonic_ns()
            self.pause(hangs)
            try:
                writer.set(path, value)
                reader.send(wire.GET, wire.watched(path))
                writer.sync()  # then the leader has sent the commit to all
            finally:
                self.go_on(hangs)
            stale = wire.Reader(reader.reply().body).buf() != value
            reader.sync()
            self.assertEqual(reader.get(path)[0], value)
            return stale
        return attempt

    def see_stale_reads(self, attempt, most):
        """Causes three stale reads and requires a report of at least one, because the server misses a stale read in rare cases."""
        for _ in range(3 if self.engine == "zkserver" else 1):
            self.see(attempt, most)
        self.told("stale-after-pause")

    LOCAL = "localSessionsEnabled=true", "localSessionsUpgradingEnabled=true"

    def create_and_reconnect(self, one, other):
        """Returns a function that creates an ephemeral znode with a local session of one server, and connects to the other one without
        waiting for the reply. It returns whether the session has been reported as expired and still owns the znode."""
        reader = self.client(one)

        def attempt():
            lock = reader.create(self.root + "/lock-", b"", wire.SEQUENTIAL)
            first = self.client(one, timeout=4000)
            first.sync()
            first.send(wire.CREATE, wire.create(lock + "/own", b"", wire.EPHEMERAL))
            first.drop()
            try:
                second = self.resumed(other, first.session)
            except wire.Closed:
                return False
            second.drop()
            reader.sync()
            return second.session.id == 0 and reader.exists(lock + "/own") is not None
        return attempt

    def pause(self, server):
        """Returns when all threads have stopped, because until then, the server may answer. Without /proc, it does not wait."""
        def stopped():
            states = []
            for name in glob.glob("/proc/%d/task/*/stat" % server["pid"]):
                with open(name) as f:
                    states.append(f.read().rsplit(") ", 1)[1][0])
            return set(states) <= {"T"}
        os.kill(server["pid"], signal.SIGSTOP)
        wait_for("the server to stop", stopped, interval=0.0005)

    def go_on(self, server):
        os.kill(server["pid"], signal.SIGCONT)


class Faults(Ensemble):
    """The behaviours that need a fault, which are on by default."""

    def test_old_write(self):
        self.begin()
        _, hangs, other = self.roles()
        reader = self.client(other)

        def attempt():
            path = reader.create(self.root + "/x-", b"0", wire.SEQUENTIAL)
            first = self.client(hangs)
            first.sync()
            self.pause(hangs)
            try:
                first.send(wire.SET, wire.set_data(path, b"old"))
                second = self.resumed(other, first.session)
                last = second.call(wire.SET, wire.set_data(path, b"new")).zxid
                second.drop()
                third = self.conn(self.address(hangs), connect=False)
                third.send_frame(wire.i(0) + wire.q(last) + wire.i(10000) + wire.q(first.session.id) + wire.buf(first.session.passwd) + b"\0")
                reader.sync()  # meanwhile, a relay passes the data of both connections on
            finally:
                self.go_on(hangs)
            try:
                third.read_session()
            except wire.Closed:
                pass  # the server has not yet seen the client's last transaction
            behind = self.client(hangs)  # its session is committed after the old write, if the server has forwarded that
            behind.close_session()
            reader.sync()
            for c in (first, third, behind):
                c.drop()
            return reader.get(path)[0] == b"old"
        self.see(attempt, 200)
        self.told("old-write")

    def test_stale_after_pause(self):
        self.begin()
        self.see_stale_reads(self.read_after_pause(), 100)

    def test_stale_after_pause_of_an_observer(self):
        self.begin(observers=1)
        self.see_stale_reads(self.read_after_pause(observer=True), 100)

    def unseen_write(self, one, other):
        """Returns a function that sends a create to one server and reads from the other one, and returns whether the read did not see it."""
        def attempt():
            first = self.client(one)
            lock = first.create(self.root + "/lock-", b"", wire.SEQUENTIAL)
            first.sync()
            self.deliver(one, first, wire.CREATE, wire.create(lock + "/own-", b"", wire.EPHEMERAL_SEQUENTIAL))
            first.drop()
            second = self.resumed(other, first.session)
            seen = second.children(lock)
            second.sync()
            late = not seen and bool(second.children(lock))
            second.close_session()
            return late
        return attempt

    @harness.slow
    def test_early_renewal(self):
        self.begin()
        _, one, other = self.roles()
        self.see(self.unseen_write(one, other), 400)

    @harness.slow
    def test_renewal_on_the_same_server(self):
        self.begin()
        _, one, other = self.roles()
        # A commit takes four delays, and a renewal two. So the client reads before the commit.
        self.ok(self.folder, "slow", "all", "--delay", "50ms")
        self.see(self.unseen_write(one, other), 20)
        attempt = self.unseen_write(one, one)
        with concurrent.futures.ThreadPoolExecutor(10) as threads:
            self.assertEqual(list(threads.map(lambda _: attempt(), range(10))), [False] * 10)

    def test_wrong_reply(self):
        self.begin()
        _, one, other = self.roles()
        self.ok(self.folder, "slow", "all", "--delay", "50ms")

        def attempt():
            first = self.client(one)
            first.sync()
            self.deliver(one, first, wire.CREATE, wire.create(self.root + "/old-", b"", wire.SEQUENTIAL), xid=1)
            first.drop()
            second = self.resumed(other, first.session)
            try:
                reply = second.ok(wire.CREATE, wire.create(self.root + "/new-", b"", wire.SEQUENTIAL), xid=1)
            except wire.Closed:  # the renewal overtook the old write, whose SessionMoved then closed the new connection
                return False
            return wire.Reader(reply.body).buf().startswith(self.root.encode() + b"/old-")
        self.see(attempt, 20)
        self.told("wrong-reply")

    @harness.slow
    def test_early_expiry(self):
        reader_timeout_ms = 120000  # the readers send no pings, and their sessions must outlast an attempt
        self.begin("tickTime=500", f"maxSessionTimeout={reader_timeout_ms}")
        _, one, _ = self.roles()

        def leave_znodes(count):
            """Returns clients that have just left, and their ephemeral znodes. The servers are slow afterwards."""
            began = time.monotonic()
            try:
                owners = [self.client(one, timeout=4000) for _ in range(count)]
                paths = [c.create(self.root + "/own-", b"", wire.EPHEMERAL_SEQUENTIAL) for c in owners]
                self.ok(self.folder, "slow", "all", "--delay", "100ms")
                for c in owners:
                    c.ping()
                    c.drop()
            except wire.Closed:
                if time.monotonic() - began < 3.5:  # the timeout less one tick: no session can have expired
                    raise
                self.ok(self.folder, "heal")
                raise Disturbed("a session has expired before its client left") from None
            return owners, paths

        def attempt():
            readers = [self.client(one, timeout=reader_timeout_ms) for _ in range(20)]
            try:
                owners, paths = leave_znodes(len(readers))
            except Disturbed:
                for c in readers:
                    c.drop()
                raise

            def come_back(n):
                time.sleep(3.7 + 0.09 * n)  # the absence is the fault; one client returns when it has just expired
                try:
                    expired = self.resumed(one, owners[n].session).session.id == 0
                except wire.Closed:  # it expired during the renewal
                    return False
                return expired and readers[n].exists(paths[n]) is not None
            with concurrent.futures.ThreadPoolExecutor(len(owners)) as threads:
                seen = sum(threads.map(come_back, range(len(owners))))
            self.ok(self.folder, "heal")
            for c in readers:
                c.drop()
            if RATES:
                print("# %s: %d of %d sessions had expired, and still owned their znode" % (self.engine, seen, len(owners)), flush=True)
            return seen > 0
        self.see(attempt, 8)
        self.told("early-expiry")

    def until_closed(self, clients, ask):
        """Calls ask() with each client in turn, until a server closes a connection. Returns how many seconds this took."""
        def closed():
            try:
                for c in clients:
                    ask(c)
            except wire.Closed:
                return True
            return False
        began = time.monotonic()
        wait_for("the end of the connections", closed, interval=0.002)
        return time.monotonic() - began

    def lose_quorum(self):
        """Returns a function that kills most of the voters, and returns whether the leader and its remaining followers and observers have
        still answered reads and `sync`. Without an old leader, they close their clients much earlier."""
        def ask(c):
            c.sync()
            self.assertIsNotNone(c.exists(self.root))

        def attempt():
            leader, *others = self.roles()
            voters = [s for s in others if not s["observer"]]
            lost = voters[:len(voters) // 2 + 1]
            moves = self.client(lost[0])
            clients = [self.client(s) for s in others if s not in lost]
            for s in lost:
                os.kill(s["pid"], signal.SIGKILL)
            try:
                seconds = self.until_closed(clients + [self.resumed(leader, moves.session)], ask)
            except wire.Closed:
                seconds = 0
            if RATES:
                print("# %s: %d servers answered for %.2f s without a quorum" % (self.engine, len(clients) + 1, seconds), flush=True)
            self.ok(self.folder, "restart", ",".join(str(s["id"]) for s in lost))
            self.ok(self.folder, "wait", "serving")
            return seconds > 0.2
        return attempt

    @harness.slow
    def test_old_leader(self):
        self.begin()
        self.see(self.lose_quorum(), 5)
        self.told("old-leader")

    @harness.slow
    def test_learners_of_an_old_leader(self):
        self.begin(n=5, observers=1)
        self.see(self.lose_quorum(), 5)
        self.told("old-leader", servers=3)  # the leader, a follower and the observer

    def lose_leader(self, how):
        """Sends the signal to the leader. Returns for how many seconds the followers and the observer answer reads."""
        leader, *others = self.roles()
        clients = [self.client(s) for s in others]
        for c in clients:
            c.sync()
        began = time.monotonic()
        os.kill(leader["pid"], how)
        try:
            self.until_closed(clients, lambda c: self.assertIsNotNone(c.exists(self.root)))
            return time.monotonic() - began
        finally:
            if how == signal.SIGSTOP:
                self.go_on(leader)

    def test_reads_end_with_the_leader(self):
        self.begin("syncLimit=100", observers=1)
        self.assertLess(self.lose_leader(signal.SIGKILL), 200)  # syncLimit

    def test_reads_while_the_leader_hangs(self):
        self.begin("tickTime=500", "syncLimit=4", observers=1)
        self.assertGreater(self.lose_leader(signal.SIGSTOP), 1)

    def test_lost_requests(self):
        self.begin()
        _, one, other = self.roles()
        reader = self.client(other)

        def attempt():
            parent = reader.create(self.root + "/p-", b"", wire.SEQUENTIAL)
            c = self.client(one)
            c.sync()
            for n in range(200):
                c.send(wire.CREATE, wire.create("%s/%d" % (parent, n)))
            c.drop()
            wait_for("the server to close the connection", lambda: self.received(one, c) is None)
            self.client(one).sync()
            reader.sync()
            applied = len(reader.children(parent))
            if RATES:
                print("# %s: %d of 200 asynchronous writes were applied" % (self.engine, applied), flush=True)
            return applied < 200
        self.see(attempt, 20)
        self.told("lost-requests")

    def test_uncommitted_reads(self):
        self.begin("readonlymode.enabled=true", "localSessionsEnabled=true")
        leader, *others = self.roles()
        writer = self.client(leader)
        for s in others:
            self.pause(s)
        writer.send(wire.CREATE, wire.create(self.root + "/uncommitted"))
        data = pathlib.Path(self.folder, "data", leader["name"])
        wait_for("the write in the leader's log", lambda: any(b"/uncommitted" in f.read_bytes() for f in data.rglob("log.*")))
        for s in others:
            os.kill(s["pid"], signal.SIGKILL)

        def read_only():
            try:
                c = self.client(leader, read_only=True)
                return c.session.read_only and c
            except (wire.Closed, ConnectionError):
                return None
        self.assertIsNotNone(wait_for("read-only service", read_only).exists(self.root + "/uncommitted"))

    def test_late_heartbeats(self):
        self.begin("request_throttle_max_requests=1", "tickTime=500", "syncLimit=40")
        leader, *others = self.roles()
        writer, c = self.client(leader), self.client(leader, timeout=1000)
        c.create(self.root + "/own", b"", wire.EPHEMERAL)
        for s in others:
            self.pause(s)
        writer.send(wire.CREATE, wire.create(self.root + "/x"))
        for _ in range(30):  # heartbeats for three times the session timeout
            c.send(wire.PING, xid=wire.PING_XID)
            time.sleep(0.1)
        for s in others:
            self.go_on(s)
        self.assertEqual(writer.reply().err, 0)
        wait_for("the session to end", lambda: writer.exists(self.root + "/own") is None)
        self.told("late-heartbeats")

    @harness.slow
    def test_late_upgrade(self):
        self.begin(*self.LOCAL)
        _, one, other = self.roles()
        self.see(self.create_and_reconnect(one, other), 100)
        self.see(self.create_and_reconnect(one, one), 100)
        self.told("late-upgrade")

    @harness.slow
    def test_expired_ttl(self):
        self.begin("extendedTypesEnabled=true", "znode.container.checkIntervalMs=500")
        c = self.client(self.roles()[0])

        def attempt():
            parent = c.create(self.root + "/p-", b"", wire.SEQUENTIAL)
            names = ["%s/%03d" % (parent, n) for n in range(400)]
            # Created together, they expire together, also on a slow machine.
            made = c.multi(*((wire.CREATE_TTL, wire.create(name, b"", wire.TTL) + wire.q(2000)) for name in names))
            self.assertEqual({err for _, err, *_ in made}, {0})
            wait_for("the first deletion", lambda: len(c.children(parent)) < len(names), interval=0.002)
            ends = time.monotonic() + 1.9  # before this time, no renewed znode has expired
            for name in names:  # without waiting for replies, so that the renewals arrive during the deletions
                c.send(wire.SET, wire.set_data(name, b"renewed"))
            written, lost = {name for name in names if c.reply().err == 0}, set()

            def watch_deletions():
                there = {parent + "/" + child for child in c.children(parent)}
                if time.monotonic() >= ends:
                    return True
                lost.update(written - there)
                return lost and not RATES
            wait_for("a deletion or the end of the time to live", watch_deletions)
            if RATES:
                print("# %s: %d of %d renewed znodes were deleted" % (self.engine, len(lost), len(written)), flush=True)
            return bool(lost)
        self.see(attempt, 10)
        self.told("expired-ttl")


class NoFaults(Ensemble):
    """The behaviours that appear at any time. zkserver has them only if they are named, except for `child-order`."""

    names = "late-close,old-reads,late-events"

    def begin(self, n=3):
        super().begin("guarantees=apache," + self.names, n=n)

    def test_late_close(self):
        self.begin()
        _, one, other = self.roles()
        c = self.client(one)

        def attempt():
            parent = c.create(self.root + "/p-", b"", wire.SEQUENTIAL)
            owner = self.client(other)
            owner.create(parent + "/own", b"", wire.EPHEMERAL)
            c.sync()
            owner.send(wire.CLOSE)
            c.ping()  # meanwhile, the leader receives the request
            err = c.err(wire.DELETE, wire.versioned(parent))
            owner.reply()
            owner.drop()
            return err == wire.NOT_EMPTY and c.sync() and c.children(parent) == []
        self.see(attempt, 300)

    @harness.slow
    def test_old_reads(self):
        self.begin(5)
        leader, *others = self.roles()
        writer, readers = self.client(leader), [self.client(s) for s in others]
        path = writer.create(self.root + "/x", b"0")
        for c in readers:
            c.sync()

        def attempt():
            value = b"%d" % time.monotonic_ns()
            writer.set(path, value)
            readers.append(readers.pop(0))
            return readers[0].get(path)[0] != value
        self.see(attempt, 3000)

    @harness.slow
    def test_late_events(self):
        self.begin()
        _, one, _ = self.roles()
        writer, watcher = self.client(one), self.client(one)
        path = writer.create(self.root + "/x", b"0")
        watcher.sync()

        def attempt():
            watcher.get(path, watch=True)
            writer.set(path, b"1")
            watcher.sock.setblocking(False)
            try:
                watcher.pending += watcher.sock.recv(65536)
            except BlockingIOError:
                return True
            finally:
                watcher.sock.setblocking(True)
                watcher.sock.settimeout(15)
                watcher.event()
            return False
        self.see(attempt, 1000)

    def test_child_order(self):
        self.begin()
        c = self.client(self.roles()[0])
        made = ["lock-%010d" % n for n in range(20)] + ["z\u00fcrich", "\u4e2d", "a"]
        for name in made:
            c.create("%s/%s" % (self.root, name))
        listed = wire.Reader(c.ok(wire.CHILDREN, wire.watched(self.root)).body).strs()
        self.assertEqual(sorted(listed), sorted(made))
        # As returned by Apache ZooKeeper 3.9.6.
        self.assertEqual([made.index(name) for name in listed], self.order)

    order = [22, 21, 9, 8, 19, 7, 18, 6, 17, 1, 12, 0, 11, 10, 5, 16, 4, 15, 20, 3, 14, 2, 13]


class OnlyOurs(Ensemble):
    """What Apache ZooKeeper does not survive or cannot do, or needs a fault that the launcher cannot inject there."""

    @harness.slow
    def test_strict_reads_after_a_pause(self):
        self.begin("guarantees=strict")
        attempt = self.read_after_pause()
        self.assertEqual([n for n in range(60) if attempt()], [])
        self.assertRegex(self.ok(self.folder, "status"), r"(?m)^weak +none$")

    @harness.slow
    def test_strict_reads_after_a_pause_with_much_work(self):
        """The writes are so few that TCP delivers them to the paused server. Their watch events take longer than one iteration of the event loop."""
        self.begin("guarantees=strict", "maxClientCnxns=0")
        _, hangs, other = self.roles()
        reader, writer = self.client(hangs), self.client(other)
        path = writer.create(self.root + "/x")
        for _ in range(150):
            self.client(hangs).ok(wire.ADD_WATCH, wire.buf(path) + wire.i(0))
        reader.sync()

        self.pause(hangs)
        try:
            writer.send_batch((wire.SET, wire.set_data(path, b"%d" % n)) for n in range(100))
            self.assertEqual({writer.reply().err for _ in range(100)}, {0})
            reader.send(wire.GET, wire.watched(path))
            writer.sync()
        finally:
            self.go_on(hangs)
        self.assertEqual(wire.Reader(reader.reply().body).buf(), b"99")

    @harness.slow
    def test_no_late_upgrade(self):
        self.begin("guarantees=strict", *self.LOCAL)
        attempt = self.create_and_reconnect(*self.roles()[1:])
        self.assertEqual([n for n in range(100) if attempt()], [])

    def test_only_the_json_of_status_lists_the_default_order(self):
        for guarantees, is_on, text in (("apache", True, []), ("apache,-child-order", False, []), ("child-order", True, ["child-order"]),
                                        ("old-write,child-order", True, ["old-write"])):
            self.begin("guarantees=" + guarantees, n=1)
            self.assertEqual("child-order" in self.roles()[0]["weak"], is_on)
            self.assertEqual(re.findall(r"^weak +(.*)", self.ok(self.folder, "status"), re.M), text)

    @harness.slow
    def test_production(self):
        self.folder = self.cluster()
        self.ok(self.folder, "up", "1", "--production")
        server = self.roles()[0]

        self.assertIn("Mode: standalone", self.word(server, "srvr"))
        self.assertIn("not in the whitelist", self.word(server, "ruok"))
        self.client(server)
        self.assertEqual(len(self.objects(self.folder, "sessions")), 1)
        command = ("import os, socket; s = socket.create_connection(os.environ['ZOOKEEPER_CONNECT'].split(':')); s.sendall(b'ruok'); "
                   "print(s.recv(99))")
        self.assertIn("not in the whitelist", self.ok(None, "run", "-n", "1", "--production", "--", sys.executable, "-c", command))

    @harness.slow
    def test_large_session(self):
        self.begin("jute.maxbuffer=20000")
        c = self.client(self.roles()[1])
        errors = [c.err(wire.CREATE, wire.create("%s/%0200d" % (self.root, n), b"", wire.EPHEMERAL)) for n in range(250)]
        room = errors.index(wire.BAD_ARGUMENTS)
        self.assertEqual(room, 40000 // (4 + len(self.root) + 201))
        c.ok(wire.DELETE, wire.versioned("%s/%0200d" % (self.root, 0)))
        self.assertEqual(c.err(wire.CREATE, wire.create("%s/%0200d" % (self.root, 0), b"", wire.EPHEMERAL)), 0)
        self.assertIn("ZOOKEEPER-4306", self.ok(self.folder, "logs", "leader"))

    def assert_lost_and_reported(self, server, c, path):
        wait_for("the server to close the connection", lambda: self.received(server, c) is None)
        self.assertIsNone(self.client(server).exists(path))
        self.told("lost-requests")
        self.assertIn(path, self.ok(self.folder, "why", "0x%x" % c.session.id))

    @harness.slow
    def test_lost_write_behind_unread_replies(self):
        """The replies fill all buffers, so the server stops reading, and detects the reset when it sends."""
        self.begin(n=1)
        server = self.roles()[0]
        c = self.client(server)
        large = c.create(self.root + "/large", bytes(1000000))
        c.send_batch([(wire.GET, wire.watched(large))] * 100)
        c.reply()
        c.send(wire.CREATE, wire.create(self.root + "/lost"))
        c.drop()
        self.assert_lost_and_reported(server, c, self.root + "/lost")

    def test_lost_write_behind_reads(self):
        self.begin(n=1)
        server = self.roles()[0]
        c = self.client(server)
        self.pause(server)
        try:
            c.send_batch([(wire.GET, wire.watched(self.root))] * 20 + [(wire.CREATE, wire.create(self.root + "/lost"))])
            c.drop()
        finally:
            self.go_on(server)
        self.assert_lost_and_reported(server, c, self.root + "/lost")

    def test_reads_wait(self):
        self.begin(n=1)
        server = self.roles()[0]
        writer, reader = self.client(server), self.client(server)
        self.ok(self.folder, "disk", "all", "slow", "200ms")
        path = writer.create(self.root + "/x", b"0")
        xid = writer.send(wire.SET, wire.set_data(path, b"1"))
        wait_for("the read to see the write", lambda: reader.get(path)[0] == b"1", interval=0.001)
        self.assertEqual(writer.reply().xid, xid)
        self.ok(self.folder, "heal")


class Frozen(Ensemble):
    """A pause without SIGSTOP and SIGCONT, like that of `docker pause`. Here, ptrace stops the thread of the event loop."""

    SEIZE, INTERRUPT, DETACH = 0x4206, 0x4207, 17

    def ptrace(self, request, server):
        return ctypes.CDLL(None).ptrace(ctypes.c_long(request), ctypes.c_long(server["pid"]), None, None) == 0

    def pause(self, server):
        if not self.ptrace(self.SEIZE, server):
            self.skipTest("ptrace is not permitted")
        self.assertTrue(self.ptrace(self.INTERRUPT, server))
        os.waitpid(server["pid"], 0)

    def go_on(self, server):
        time.sleep(1.05)  # the length of the pause; a server detects one of a second
        self.assertTrue(self.ptrace(self.DETACH, server))

    def test_stale_after_a_pause_without_a_signal(self):
        self.begin("syncLimit=100")
        self.see_stale_reads(self.read_after_pause(), 60)


@harness.peers
class FaultsOfApache(Faults):
    engine = "apache"

    def setUp(self):
        super().setUp()
        self.need_apache()
        self.env["SERVER_JVMFLAGS"] += " -Dznode.container.checkIntervalMs=500 -Dreadonlymode.enabled=true"


@harness.peers
class NoFaultsOfApache(NoFaults):
    engine = "apache"

    def setUp(self):
        super().setUp()
        self.need_apache()
        self.env["SERVER_JVMFLAGS"] += " -Dznode.container.checkIntervalMs=500"
