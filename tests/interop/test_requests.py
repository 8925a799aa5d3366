"""Sends random requests with random data to a zkserver that leads members of Apache ZooKeeper. Whatever the leader accepts, each member must
apply: afterwards all serve, also after a restart, and have the same znodes."""
import contextlib
import os
import struct

import mixed
import ensemble  # noqa: E402
import harness  # noqa: E402
import wire  # noqa: E402
from diff_make import Maker  # noqa: E402
from diff_steps import encode  # noqa: E402

# A voter can only be added if it runs, so the servers that a random reconfiguration adds are observers.
HOSTS = ("127.0.0.1", "localhost", "[::1]", "::1", "127.0.0.1|127.0.0.1", "127.0.0.1\\u003b", "127.0.0.1\n", "127.0.0.1 ", "[127.0.0.1]", "")
CLIENTS = ("%d", ";%d", ";127.0.0.1:%d", "127.0.0.1:%d", "127.0.0.1:%d;%d", "%d;%d", "[::1]:%d", "127.0.0.1\\u003b:%d", ":%d", "", "%d;")


class Wild(Maker):
    """Prefers znodes and operations that have an effect on servers themselves."""

    def path(self, odd=0.06):
        if self.chance(0.2):
            return "/zookeeper/" + self.one("quota", "quota/a", "quota/a/b", "quotas", "config", "x") + self.one(
                "", "/zookeeper_limits", "/zookeeper_stats", "/zookeeper_limits", "/zookeeper_stats/x")
        return super().path(odd)

    def data(self):
        if self.chance(0.3):
            return self.one("count=1", "count=-1,bytes=7=;byteHardLimit=9", "count=", "=1", ";", "bytes=9223372036854775807", "count=x", "x=y=z",
                            "count=1,", ",count=1", "version=5", "server.1=h:1:2;3", "count=%d" % self.rnd.randrange(1 << 70))
        return super().data()

    def reconfig(self):
        port = self.rnd.randrange(1024, 65000)
        clients = self.one(*CLIENTS)
        line = "server.%d=%s:%d:%d%s;%s" % (self.one(7, 8, 1 << 40, -1), self.one(*HOSTS), port, port + self.one(0, 1, 1, 1),
                                            self.one(":observer", ":observer", ":OBSERVER", " : observer", ":observer:"),
                                            clients % ((port + 2,) * clients.count("%d")))
        return ["reconfig", line, self.one(None, "7", "8", "7,8", "9", "x"), None, self.one(-1, -1, -1, 5)]

    def request(self):
        kind = self.rnd.randrange(100)
        if kind < 3:
            return ["auth", *self.one(["digest", "ann:1"], ["digest", "bob:2"], ["digest", "\u00e9:\udcff"])]
        op = self.reconfig() if kind < 8 else self.alone() if kind < 12 else self.read() if kind < 20 else self.write()
        return self.hostile(op) if self.chance(0.05) else op


class Client:
    """Sends requests and ignores the replies. If the server closes the connection, it gets a new session."""

    def __init__(self, address):
        self.address, self.conn = address, None

    def send(self, op):
        if self.conn is None:
            self.conn = wire.Conn(self.address)
            self.conn.connect(timeout=5000)
        payload = encode(op, 1, 0)[2]
        try:
            self.conn.sock.sendall(wire.i(len(payload)) + payload)
            # A request that cannot be parsed may have no reply, but the next ping has one or the connection ends.
            self.conn.send(wire.PING, xid=wire.PING_XID)
            while self.conn.reply().xid != wire.PING_XID:
                pass
        except (AssertionError, OSError, struct.error, wire.Closed):
            self.close()

    def close(self):
        if self.conn is not None:
            with contextlib.suppress(OSError):
                self.conn.sock.close()
        self.conn = None


class Requests(mixed.MixedCase):
    REQUESTS = int(os.environ.get("REQUESTS", "1500"))

    def check(self, word, first, seed):
        ens = self.mixed(word, first, {"reconfigEnabled": "true", "skipACL": "yes", "extendedTypesEnabled": "true"})
        maker, clients = Wild(seed, 3), [Client(m.address) for m in ens.of("ours")]
        for n in range(self.REQUESTS):
            op = maker.request()
            clients[n % len(clients)].send(op)
            ended = [m for m in ens.members if not m.running()]
            self.assertEqual(ended, [], "%s ended after request %d of seed %d: %r" % (ended, n, seed, op))
        for c in clients:
            c.close()
        self.serves(ens, "after seed %d" % seed)
        for m in ens.of("apache"):
            m.restart()
        self.serves(ens, "after seed %d and a restart of the Apache members" % seed)

    def serves(self, ens, when):
        ens.wait_serving()
        for m, c in self.conns(ens).items():
            self.sync(m, c)
            c.ok(wire.CREATE, wire.create(self.fresh(), when.encode()))
            c.close_session()
        self.wait_equal_trees(ens)
        self.assert_quiet(ens)

    def wait_equal_trees(self, ens):
        """Repeats the comparison, because sessions of closed connections expire meanwhile, and their znodes are deleted."""
        differences = []

        def equal():
            try:
                self.assert_equal_trees(ens)
            except AssertionError as e:
                differences[:] = [e]
                return False
            return True
        try:
            ensemble.wait_for("equal trees", equal)
        except ensemble.Timeout:
            raise differences[0] from None

    def test_a_short_request_makes_no_transaction_that_members_cannot_read(self):
        """Each entry with the scheme auth is replaced by all identities of the client, so a request can grow a hundredfold."""
        ens = self.mixed("aao", 3)
        c, path = self.conn(ens[3].address), self.fresh()
        for n in range(60):
            self.auth(c, "user%d:secret" % n)
        c.create(path)
        entries = [(perms, "auth", "") for perms in range(256, 556)]
        results = c.multi(*((wire.CREATE, wire.create("%s/%d" % (path, n), entries=entries)) for n in range(4)))
        self.assertIn(wire.INVALID_ACL, [r[1] for r in results])
        self.serves(ens, "after large ACLs")

    def test_a_session_with_many_ephemerals_ends(self):
        """The transaction lists the ephemerals, and a member of Apache ZooKeeper reads 2 MiB."""
        ens = self.mixed("aao", 3)
        c, path = self.conn(ens[3].address, timeout=30000), self.fresh()
        c.create(path)
        for first in range(0, 12000, 500):
            c.multi(*((wire.CREATE, wire.create("%s/%s%d" % (path, "n" * 200, n), flags=wire.EPHEMERAL)) for n in range(first, first + 500)))
        c.close_session()
        self.serves(ens, "after a session with many ephemerals")
        self.assertEqual(self.conn(ens[1].address).children(path), [])

    def test_members_apply_what_the_leader_accepts(self):
        self.check("aao", 3, 1)

    @harness.nightly
    def test_members_apply_what_the_leader_accepts_by_other_seeds(self):
        for seed in (2, 3, 4):
            with self.subTest(seed=seed):
                self.check("aoo", 3, seed)
