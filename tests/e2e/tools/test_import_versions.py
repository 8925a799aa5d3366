"""Tests `import --versions`, and what follows the overflow of each counter. Apache ZooKeeper is the judge of the overflows."""
import contextlib
import json
import os
import threading

import data_case
import harness
import wire
from releases import REFERENCE

MOST, LEAST = 2**31 - 1, -2**31

NEAR_OVERFLOW = [
    {"path": "/single", "stat": {"sequence": MOST - 1}},
    {"path": "/multi", "stat": {"sequence": MOST - 1}},
    {"path": "/children", "stat": {"cversion": MOST - 1}},
    {"path": "/high", "stat": {"version": MOST - 1, "aversion": MOST - 1}},
    {"path": "/low", "stat": {"version": -3, "aversion": -3}},
]

AFTER_OVERFLOW = {
    "/single": ["/single/n2147483646", "/single/n2147483647", wire.NODE_EXISTS, "/single/other2147483647"],
    "/multi": ["/multi/n2147483646", "/multi/n2147483647", "/multi/n-2147483648", "/multi/n-2147483647", "/multi/other2147483647"],
    "/children": [MOST, LEAST, LEAST + 1],
    "/high": [(MOST, MOST), (LEAST, LEAST), (LEAST + 1, LEAST + 1)],
    "/low": [(-2, -2), (0, 0), (1, 1)],
    "cversions": [-5, -7],
}


def create_sequential(c, path):
    reply = c.call(wire.CREATE, wire.create(path, flags=wire.SEQUENTIAL))
    return reply.err or wire.Reader(reply.body).str()


def raise_versions(c, path):
    """Writes the data and the ACL, each with its present version as the condition."""
    before = c.exists(path)
    c.set(path, b"", before.version)
    c.ok(wire.SET_ACL, wire.buf(path) + wire.vec(wire.acl(wire.OPEN)) + wire.i(before.aversion))
    after = c.exists(path)
    return after.version, after.aversion


def overflow(c):
    """Takes each counter of NEAR_OVERFLOW beyond its end. Returns what the client has received."""
    seen = {"/single": [create_sequential(c, "/single/" + name) for name in ("n", "n", "n", "other")]}

    in_multi = c.multi(*[(wire.CREATE, wire.create("/multi/n", flags=wire.SEQUENTIAL))] * 4)
    seen["/multi"] = [path for _, _, path in in_multi] + [create_sequential(c, "/multi/other")]

    seen["/children"] = [c.create("/children/" + name) and c.exists("/children").cversion for name in "abc"]
    seen.update({path: [raise_versions(c, path) for _ in range(3)] for path in ("/high", "/low")})
    seen["cversions"] = [c.exists(path).cversion for path in ("/single", "/multi")]
    return seen


class Case(data_case.Case):
    def file(self, znodes):
        path = os.path.join(self.folder, "znodes.json")
        with open(path, "w") as f:
            json.dump(znodes, f)
        return path

    def client(self, folder):
        c = wire.Conn(self.address(self.status(folder)["servers"][0]))
        self.addCleanup(c.drop)
        c.connect()
        return c


class Versions(Case):
    def test_the_counters_overflow_and_the_members_agree(self):
        folder = self.up(3)
        self.assertEqual(self.lines(folder, "import", "--versions", self.file(NEAR_OVERFLOW))[0]["versions"], len(NEAR_OVERFLOW))
        self.assertEqual(overflow(self.client(folder)), AFTER_OVERFLOW)
        self.ok(folder, "diff", "1", "2", "--common")
        self.assertNotRegex(self.ok(folder, "logs", "-n", "0"), "differs|mismatch")

    def test_other_znodes_and_sessions_stay(self):
        folder = self.up(1)
        zk = self.zk(folder)
        zk.create("/mine", ephemeral=True)
        zk.create("/old/child", makepath=True)
        zk.set("/old", b"x")

        self.ok(folder, "import", "--versions", "--merge", self.file([{"path": "/old", "stat": {"aversion": 7, "cversion": 21}}]))
        c = self.client(folder)
        stat = c.exists("/old")
        self.assertEqual((stat.version, stat.aversion, stat.cversion, stat.num_children), (1, 7, 21, 1))
        self.assertEqual(zk.retry(zk.exists, "/mine").ephemeralOwner, zk.client_id[0])

    def test_concurrent_writes_stay(self):
        folder = self.up(3)
        for number in range(3):
            writer, acknowledged = self.client(folder), []
            parent = writer.create(f"/w{number}")

            def write_until_disconnected(writer=writer, parent=parent, acknowledged=acknowledged):
                with contextlib.suppress(OSError, wire.Closed):
                    while True:
                        acknowledged.append(create_sequential(writer, parent + "/n"))

            thread = threading.Thread(target=write_until_disconnected, daemon=True)
            thread.start()
            self.ok(folder, "import", "--versions", self.file([{"path": f"/q{number}", "stat": {"version": 5}}]))
            thread.join()
            self.ok(folder, "assert", "znode", [path for path in acknowledged if isinstance(path, str)][-1])
        self.ok(folder, "assert", "lost-writes", "=", "0")

    def test_only_replace_resets_the_count_of_lost_writes(self):
        folder, file = self.up(1), self.file(NEAR_OVERFLOW)
        self.client(folder).create("/paid")
        self.ok(folder, "lose-data", "all")
        self.ok(folder, "sessions", "--mark", "m")

        self.assertRegex(self.ok(folder, "import", "--versions", file), "marks.*except.lost-writes")
        self.ok(folder, "assert", "lost-writes", "=", "1")
        self.assertIn("`import`", self.pc(folder, "assert", "expirations", "since:m", "=", "0")[2])

        self.assertNotIn("except", self.ok(folder, "import", "--versions", "--replace", file))
        self.ok(folder, "assert", "lost-writes", "=", "0")

    def test_the_servers_continue_after_a_failure(self):
        folder = self.up(3)
        self.ok(folder, "kill", "3")
        with open(os.path.join(self.status(folder)["dir"], "saves"), "w"):  # a file prevents the temporary save
            pass
        self.assertIn("counters", self.refused(folder, "import", "--versions", self.file(NEAR_OVERFLOW), code=1))
        self.ok(folder, "assert", "serving", "=", "2")
        self.assertEqual(self.client(folder).exists("/high").version, 0)

    def test_an_export_keeps_its_counters(self):
        folder, exported = self.up(1), os.path.join(self.folder, "exported.json")
        self.ok(folder, "import", "--versions", self.file([*NEAR_OVERFLOW, {"path": "/multi/child"}]))
        self.ok(folder, "export", exported)

        self.ok(folder, "import", "--replace", exported)
        self.assertEqual(self.client(folder).exists("/high").version, 0)

        self.ok(folder, "import", "--replace", "--versions", exported)
        c = self.client(folder)
        self.assertEqual(create_sequential(c, "/multi/n"), "/multi/n2147483646")
        self.assertEqual(raise_versions(c, "/high"), (MOST, MOST))

    def test_a_wrong_counter_changes_nothing(self):
        folder = self.up(1)
        for stat, word in (({"version": MOST + 1}, "stat.version"), ({"sequence": -1}, "stat.sequence"), ({"aversion": "1"}, "stat.aversion"),
                           ({"cVersion": 1}, "cVersion"), (5, "not an object"), ({}, "needs a znode")):
            path = self.file([{"path": "/a", "stat": stat}])
            self.assertIn(word, self.refused(folder, "import", "--versions", path, code=1))
        self.assertIsNone(self.client(folder).exists("/a"))

        self.ok(folder, "import", self.file([{"path": "/a", "stat": 5}]))


@harness.peers
class WithApache(Case, data_case.ApacheCase):
    def test_the_counters_overflow_in_the_same_way(self):
        folder = self.up(1)
        self.ok(folder, "import", "--versions", self.file(NEAR_OVERFLOW))
        ensemble, member = self.apache()
        member.release = REFERENCE
        self.ok(folder, "export", "--apache", member.folder)
        ensemble.start()

        self.assertEqual(overflow(self.conn(member.address)), overflow(self.client(folder)))
