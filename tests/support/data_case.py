"""The base classes of tests of the commands for data."""
import json
import os
import random
import struct
import subprocess
import threading
import zlib

import ensemble
import launcher_case
import wire
from ensemble import DEADLINE, wait_for
from kazoo.security import make_digest_acl, make_acl

import mixed

AUTH = ("joe:secret", "ann:secret")
CREATE_TTL, CREATE_CONTAINER = 21, 19


def write_old_log(folder, first=1, znodes=((b"/app", b"one"), (b"/app/conf", b"two"))):
    """Creates the dataDir of a ZooKeeper 3.4 that has a log and no snapshot. Returns the folder."""
    def text(s):
        return struct.pack(">i", len(s)) + s

    def entry(zxid, kind, body):
        txn = struct.pack(">qiqqi", 0x15f0a1b2c3d0000, zxid & 0xffff, zxid, 1500000000000, kind) + body
        return struct.pack(">qi", zlib.adler32(txn), len(txn)) + txn + b"B"
    acl = struct.pack(">ii", 1, 31) + text(b"world") + text(b"anyone")
    log = b"ZKLG" + struct.pack(">iq", 2, 0) + entry(first, -10, struct.pack(">i", 30000))
    for i, (path, data) in enumerate(znodes):
        log += entry(first + 1 + i, 1, text(path) + text(data) + acl + struct.pack(">?i", False, 1))
    log += entry(first + 1 + len(znodes), -11, b"")
    os.makedirs(os.path.join(folder, "version-2"))
    with open(os.path.join(folder, "version-2", "log.%x" % first), "wb") as f:
        f.write(log.ljust(65536, b"\0"))
    return folder


def write_first_snapshot(folder):
    """Writes the empty snapshot.0 of a server that has started once. Returns the folder."""
    def text(s):
        return struct.pack(">i", len(s)) + s

    body = b"ZKSN" + struct.pack(">iqii", 2, -1, 0, 0)
    for path in b"", b"/zookeeper", b"/zookeeper/config", b"/zookeeper/quota":
        body += text(path) + text(b"") + struct.pack(">q", -1) + bytes(60)
    body += text(b"/")
    os.makedirs(os.path.join(folder, "version-2"), exist_ok=True)
    with open(os.path.join(folder, "version-2", "snapshot.0"), "wb") as f:
        f.write(body + struct.pack(">q", zlib.adler32(body)) + text(b"/"))
    return folder


class Case(launcher_case.Case):
    def zk(self, folder, **kw):
        zk = self.kazoo(self.status(folder)["connect"], timeout=20.0, **kw)
        return zk

    def refused(self, folder, *args, code=4):
        status, out, err = self.pc(folder, *args)
        self.assertEqual(status, code, "%s: %s%s" % (args, out, err))
        self.assertNotEqual(err.strip(), "")
        return err

    def lines(self, folder, *args):
        return [json.loads(line) for line in self.ok(folder, *args, "--json").splitlines()]

    def address(self, row):
        host, port = row["client"].rsplit(":", 1)
        return host, int(port)

    def everything(self, folder, skip=("/zookeeper",)):
        """Returns data, stat and ACL of all znodes from every server, which must be equal."""
        trees = {name: mixed.read_all(self.address(row), AUTH, skip=skip) for name, row in self.servers(folder).items()}
        first = min(trees)
        for name, tree in trees.items():
            self.assertEqual(tree, trees[first], "%s and %s differ" % (name, first))
        return trees[first]

    def fill(self, zk):
        """Creates an example of everything that a tree can contain."""
        zk.create("/app/config", b"x=1\n", makepath=True)
        zk.set("/app/config", b"x=2\n")
        zk.create("/app/bin", b"\xff\x00\x01" * 20)
        zk.create("/app/empty", b"")
        zk.create("/app/\u00fcml", "\u00e4\u20ac".encode())
        zk.create("/app/secret", b"s", acl=[make_digest_acl("joe", "secret", all=True)])
        zk.create("/app/closed", b"c", acl=[make_acl("world", "anyone", read=True)])
        for i in range(3):
            zk.create("/app/seq-", b"%d" % i, sequence=True)
        zk.delete("/app/seq-0000000001") if zk.exists("/app/seq-0000000001") else None


class Worker:
    """A client of Apache that sends all kinds of requests on its own connection until it is stopped."""

    def __init__(self, address, n):
        self.conn = wire.Conn(address)
        self.conn.connect(timeout=40000)
        self.rnd, self.n, self.error = random.Random(n), n, None
        self.stop = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.done = 0

    def begin(self):
        for digest in AUTH:
            self.conn.ok(wire.AUTH, wire.i(0) + wire.buf("digest") + wire.buf(digest), xid=wire.AUTH_XID)
        self.conn.create("/w%d" % self.n)
        self.thread.start()

    def acl(self):
        """Returns a new ACL each time, so that some are created while a snapshot is written."""
        return [(31, "auth", ""), (self.rnd.randrange(1, 32), "ip", "10.%d.%d.%d" % tuple(self.rnd.randrange(256) for _ in range(3)))]

    def run(self):
        try:
            paths = []
            while not self.stop.is_set():
                self.one(paths)
                self.done += 1
        except BaseException as e:
            self.error = e

    def one(self, paths):
        c, what = self.conn, self.rnd.randrange(12)
        path = "/w%d/n%d" % (self.n, self.done)
        data = os.urandom(self.rnd.randrange(200))
        entries = self.acl() if self.rnd.randrange(3) == 0 else wire.OPEN
        if what < 4 or not paths:
            c.create(path, data, self.rnd.choice((0, 0, 0, 1)), entries)
            paths.append(path)
        elif what == 4:
            c.ok(CREATE_TTL, wire.create(path, data, 5, entries) + wire.q(10000000))
        elif what == 5:
            c.ok(CREATE_CONTAINER, wire.create(path, data, 4, entries))
        elif what == 6:
            c.ok(wire.DELETE, wire.versioned(paths.pop(self.rnd.randrange(len(paths)))))
        elif what == 7:
            c.ok(wire.SET_ACL, wire.buf(self.rnd.choice(paths)) + wire.vec(wire.acl(self.acl())) + wire.i(-1))
        elif what == 8:
            c.multi((wire.CREATE, wire.create(path, data, 0, entries)), (wire.SET, wire.set_data(self.rnd.choice(paths), b"m")))
        elif what == 9:
            c.create("/w%d/seq-" % self.n, data, 2)
        else:
            c.set(self.rnd.choice(paths), data)


class ApacheCase(Case):
    """Tests that need data which Apache ZooKeeper has written."""

    PROPERTIES = ("zookeeper.extendedTypesEnabled=true", "znode.container.checkIntervalMs=3600000")

    def setUp(self):
        super().setUp()
        self.need_apache()

    def apache(self, quorum=False, properties=(), **options):
        """Returns one Apache ZooKeeper server that has not been started."""
        ens = ensemble.Ensemble(1, quorum=quorum, options=dict({"preAllocSize": 1024, "extendedTypesEnabled": "true"}, **options),
                                engines=["apache"], properties=self.PROPERTIES + properties)
        self.addCleanup(ens.close)
        return ens, ens[1]

    def worked(self, m, workers=4, enough=600):
        """Lets several clients send requests. They stay connected, so that their ephemerals exist."""
        all = [Worker(m.address, n) for n in range(workers)]
        for w in all:
            self.addCleanup(w.conn.drop)
            self.addCleanup(w.stop.set)
            w.begin()
        wait_for("%d operations" % enough, lambda: sum(w.done for w in all) >= enough or any(w.error for w in all), 120)
        for w in all:
            w.stop.set()
        for w in all:
            w.thread.join(DEADLINE)
            self.assertIsNone(w.error)
        return all

    def tool(self, name, *args):
        command = ensemble.apache_command("x")
        at = command.index("org.apache.zookeeper.server.quorum.QuorumPeerMain")
        done = subprocess.run(command[:at] + [name] + list(args), stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=120)
        self.assertEqual(done.returncode, 0, done.stdout[-2000:] + done.stderr[-2000:])
        return done.stdout + done.stderr

    def all_of(self, m):
        return mixed.read_all(m.address, AUTH, skip=("/zookeeper/config",))

    def same(self, got, want):
        """Compares the trees except for the root of /zookeeper, whose children differ between servers."""
        paths = [p for p in sorted(set(got) | set(want)) if got.get(p) != want.get(p)]
        self.assertFalse(paths, "".join("\n%s:\n  %r\n  %r" % (p, got.get(p), want.get(p)) for p in paths[:5]))
