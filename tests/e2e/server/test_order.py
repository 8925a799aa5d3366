"""Tests the order of children, ephemeral znodes and watched paths. The expected orders are those of Apache ZooKeeper 3.10.0 on Java 25."""
import re
import unittest

import harness
import wire
from ensemble import ENGINE, Member

NAMES = ["web", "db", "cache", "queue", "auth", "mail", "log", "dns", "proxy", "cron", "api", "ui", "search"]
# The numbers of added and of removed names, the order of the set, and the order of its clone.
ORDERS = ((2, 0, "db web", "db web"),
          (3, 0, "db cache web", "cache db web"),
          (6, 0, "db queue cache mail auth web", "db mail queue auth cache web"),
          (12, 0, "proxy db dns queue cache api cron mail auth ui web log", "proxy db dns queue cache api cron mail auth ui web log"),
          (13, 8, "cron proxy api ui search", "proxy ui api cron search"))


def names_in(text: str | list[str]) -> str:
    return " ".join(re.findall(r"/svc/(\w+)", str(text)))


def listed(client: wire.Conn, op: int, body: bytes) -> list[str]:
    return wire.Reader(client.ok(op, body).body).strs()


class Order(harness.Case):
    def server(self, **options: str) -> Member:
        return self.ensemble(1, options=options).start().members[0]

    def test_children_keep_their_table_until_a_restart(self) -> None:
        server = self.server()
        client = self.conn(server.address)
        client.create("/q")
        items = [client.create("/q/job-", flags=wire.SEQUENTIAL) for _ in range(12)]
        for path in items[:8]:
            client.ok(wire.DELETE, wire.versioned(path))

        expected = [f"job-{number:010d}" for number in (9, 8, 10, 11)]
        self.assertEqual(listed(client, wire.CHILDREN, wire.watched("/q")), expected)
        self.assertEqual(listed(client, wire.CHILDREN2, wire.watched("/q")), expected)
        self.assertEqual(wire.read_multi(client.ok(wire.MULTI_READ, wire.multi((wire.CHILDREN, wire.watched("/q")))).body)[0][2], expected)

        server.restart()
        server.wait_serving()
        self.assertCountEqual(self.conn(server.address).children("/q"), expected)

    def test_ephemerals_and_their_deletes_on_a_follower(self) -> None:
        ensemble = self.ensemble(3).start()
        leader = ensemble.leader()
        follower = next(member for member in ensemble.members if member is not leader)
        watcher = self.conn(follower.address)
        watcher.create("/svc")
        for added, removed, of_set, of_clone in ORDERS:
            owner = self.conn(leader.address)
            paths = [owner.create("/svc/" + name, flags=wire.EPHEMERAL) for name in NAMES[:added]]
            for path in paths[:removed]:
                owner.ok(wire.DELETE, wire.versioned(path))
            self.assertEqual(names_in(listed(owner, wire.EPHEMERALS, wire.buf("/"))), of_clone)

            watcher.sync()
            self.assertEqual(names_in(follower.word("dump", 30)), of_set)
            for path in paths[removed:]:
                watcher.exists(path, watch=True)
            owner.close_session()
            self.assertEqual(names_in([watcher.event().path for _ in paths[removed:]]), of_clone)

    def test_watched_paths(self) -> None:
        server = self.server()
        for added, removed, of_set, _ in ORDERS:
            client = self.conn(server.address)
            for name in NAMES[:added]:
                client.exists("/svc/" + name, watch=True)
            for name in NAMES[:removed]:
                client.ok(wire.REMOVE_WATCHES, wire.buf("/svc/" + name) + wire.i(3))
            self.assertEqual([names_in(server.word(word, 30)) for word in ("wchc", "wchp")], [of_set, of_set])

            for name in NAMES[removed:added]:
                client.ok(wire.REMOVE_WATCHES, wire.buf("/svc/" + name) + wire.i(3))

    @unittest.skipIf(ENGINE == "apache", "only zkserver has the setting")
    def test_without_child_order_the_age_decides(self) -> None:
        for guarantees in "strict", "apache,-child-order":
            client = self.conn(self.server(guarantees=guarantees).address)
            client.create("/svc")
            paths = [client.create("/svc/" + name, flags=wire.EPHEMERAL) for name in NAMES[:6]]
            self.assertEqual(listed(client, wire.CHILDREN, wire.watched("/svc")), NAMES[5::-1])
            self.assertEqual(listed(client, wire.EPHEMERALS, wire.buf("/")), paths)
