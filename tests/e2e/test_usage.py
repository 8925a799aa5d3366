"""Tests what `sessions` and the conditions `watches`, `ephemerals` and `requests` report about clients."""
import os
import struct
import subprocess
import sys

import harness
import launcher_case
from ensemble import program, wait_for

ADD_WATCH, PERSISTENT, RECURSIVE = 106, 0, 1
OTHER_PROCESS = """
import sys
from kazoo.client import KazooClient
zk = KazooClient(sys.argv[1])
zk.start()
for _ in range(4):
    zk.exists("/other")
zk.stop()
"""


class AddWatch:
    """The request addWatch, which kazoo lacks."""
    type = ADD_WATCH

    def __init__(self, path, mode):
        self.path, self.mode = path, mode

    def serialize(self):
        return struct.pack(">i", len(self.path)) + self.path.encode() + struct.pack(">i", self.mode)

    @classmethod
    def deserialize(cls, data, offset):
        return None


def add_watch(zk, path, mode):
    result = zk.handler.async_result()
    zk._call(AddWatch(path, mode), result)
    result.get()


def me():
    return "client:%d" % os.getpid()


def ignore(event):
    pass


class Case(launcher_case.Case):
    def start(self, n=1):
        self.at = self.up(n)
        self.connect = self.status(self.at)["connect"]
        return self.kazoo(self.connect)

    def count(self, *words):
        return self.objects(self.at, "assert", *words, ">=", "0")[0]["count"]

    def actual(self, *words):
        """Returns what a false condition reports."""
        return self.objects(self.at, "assert", *words, code=1)[0]["is"]

    def assert_unknown(self, *words):
        """Neither the condition nor its opposite may be true."""
        for relation in "=", "!=":
            self.assertEqual(self.objects(self.at, "assert", *words[:-1], relation, words[-1], code=1), [])


class Watches(Case):
    def test_each_kind(self):
        zk = self.start()
        zk.create("/a/b", makepath=True)
        zk.get("/a", watch=ignore)
        zk.exists("/ab", watch=ignore)
        zk.get_children("/a", watch=ignore)
        add_watch(zk, "/p", PERSISTENT)
        add_watch(zk, "/a/b", RECURSIVE)

        [row] = self.objects(self.at, "sessions")
        self.assertEqual(row["watched"], {"data": ["/a", "/ab"], "child": ["/a"], "persistent": ["/p"], "recursive": ["/a/b"]})
        self.assertEqual(row["watches"], 5)
        self.assertEqual([self.count("watches", *f) for f in ([], ["/"], ["/a"], ["/a", "type:child,recursive"], ["/x"])], [5, 5, 3, 2, 0])
        self.assertEqual(self.actual("watches", "/a", "=", "0"), "3 (child /a, data /a, recursive /a/b)")

        zk.set("/a", b"fires")
        self.assertEqual(self.count("watches", "type:data"), 1)
        zk.stop()
        self.ok(self.at, "wait", "watches", me(), "0")

    def test_a_paused_server_is_not_counted_as_empty(self):
        self.start().exists("/a", watch=ignore)
        self.ok(self.at, "pause", "1")
        self.assert_unknown("watches", "0")
        self.assert_unknown("ephemerals", "0")
        self.assertEqual(self.count("requests"), 1)
        self.ok(self.at, "resume", "1")


class Ephemerals(Case):
    def test_by_client_and_path(self):
        first = self.start(3)
        second = self.kazoo(self.connect)
        first.create("/lock/n-", ephemeral=True, sequence=True, makepath=True)
        first.create("/first", ephemeral=True)
        second.create("/lock/n-", ephemeral=True, sequence=True)
        filters = [], ["/lock"], ["owner:/lock"], ["session:%#x" % second.client_id[0]], [me(), "/first"]
        self.assertEqual([self.count("ephemerals", *f) for f in filters], [3, 2, 2, 1, 1])
        self.assertEqual(self.actual("ephemerals", "owner:/first", "0"), "2 (/first, /lock/n-0000000000)")

        self.ok(self.at, "drop-clients", "all", "--refuse")
        self.assertEqual(self.count("ephemerals", me()), 3)
        self.ok(self.at, "heal")


class Requests(Case):
    def test_types_paths_and_marks(self):
        zk = self.start()
        zk.create("/a")
        self.ok(self.at, "sessions", "--mark", "block")
        for _ in range(3):
            zk.get("/a")
        multi = zk.transaction()
        multi.create("/b")
        multi.create("/a/c")
        multi.commit()
        self.ok(self.at, "assert", "znode", "/a")  # the launcher's own requests

        [row] = self.objects(self.at, "sessions")
        self.assertEqual((row["requests"], row["requests_by_type"]), (5, {"create": 1, "get": 3, "multi": 1}))
        filters = [], ["since:block"], ["type:write"], ["type:read"], ["/a/c"], ["/b"], ["/a", "type:create,multi", "since:block"]
        self.assertEqual([self.count("requests", *f) for f in filters], [5, 4, 2, 3, 1, 1, 1])
        self.assertEqual(self.actual("requests", "since:block", "<", "4"), "4 (get /a: 3, multi /b: 1)")

        zk.stop()
        self.ok(self.at, "reset")
        self.assertEqual(self.count("requests"), 0)
        self.objects(self.at, "assert", "requests", "since:block", "0", code=4)

    def test_no_count_is_lost_or_added_by_killed_servers(self):
        zk = self.start(3)
        session = "session:%#x" % zk.client_id[0]
        zk.exists("/a", watch=ignore)
        waiting = subprocess.Popen([program("pseudo-cluster"), "-C", self.at, "wait", "znode", "/end"], env=self.env, stdout=subprocess.DEVNULL)
        self.addCleanup(waiting.kill)
        wait_for("the session of `wait`", lambda: len(self.objects(self.at, "sessions")) == 2)

        self.ok(self.at, "kill", "all")
        wait_for("the disconnect", lambda: not zk.connected)
        self.assertEqual(self.count("requests"), 1)
        self.ok(self.at, "heal")
        wait_for("the reconnect", lambda: zk.connected)
        zk.create("/end")
        self.assertEqual(waiting.wait(self.limit), 0)
        self.assertEqual([self.count("requests"), self.count("requests", session)], [2, 2])

    def test_a_process_that_has_exited(self):
        if sys.platform != "linux":
            self.skipTest("only Linux reports the process of a connection")
        self.start().exists("/mine")
        other = subprocess.Popen([sys.executable, "-c", OTHER_PROCESS, self.connect])
        self.assertEqual(other.wait(self.limit), 0)
        self.assertEqual([self.count("requests", "client:%d" % other.pid), self.count("requests", me())], [4, 1])

    @harness.slow
    def test_more_paths_than_the_file_holds(self):
        zk = self.start()
        self.ok(self.at, "sessions", "--mark", "all")
        for i in range(3000):
            zk.exists("/many/%d-%s" % (i, "x" * 2000))
        zk.exists("/config/a")
        self.assertEqual([self.count("requests", *f) for f in (["since:all"], ["/many"], ["/config"], ["/none"])], [3001, 3000, 1, 0])
        self.assert_unknown("requests", "/config/a", "1")

    def test_a_server_that_cannot_write_its_counts(self):
        zk = self.start()
        os.makedirs(os.path.join(self.at, "run", "usage", "1.counts"))
        zk.exists("/a")
        self.assert_unknown("requests", "0")
        self.assertIsNone(self.objects(self.at, "sessions")[0]["requests"])


class Mistakes(Case):
    @harness.slow
    def test_a_filter_that_could_select_nothing(self):
        self.start()
        for words in ("watches type:get", "requests type:", "ephemerals type:data", "watches since:a", "requests since:../a", "watches /a/",
                      "watches /a /b", "watches session:x", "watches owner:a", "watches client:", "watches pid:1", "watches a"):
            self.objects(self.at, "assert", *words.split(), "=", "0", code=2)
        self.objects(self.at, "sessions", "--mark", "../a", code=2)
        for word in "session:0x1", "client:1", "owner:/nobody":
            self.assert_unknown("watches", word, "0")


@harness.peers
class Apache(Case):
    def test_unknown_is_not_zero(self):
        self.need_apache()
        self.at = self.cluster()
        self.ok(self.at, "up", "1", "--engine", "apache")
        zk = self.kazoo(self.status(self.at)["connect"])
        zk.create("/e", ephemeral=True)
        zk.get("/e", watch=ignore)
        zk.get_children("/", watch=ignore)

        [row] = [row for row in self.objects(self.at, "sessions") if row["session"] == hex(zk.client_id[0])]
        self.assertEqual((row["watches"], row["requests"], row["requests_by_type"], row["owns"]), (None, None, None, ["/e"]))
        self.assertEqual(row["watched"], {"data": ["/e"], "child": None, "persistent": None, "recursive": None})
        self.assert_unknown("watches", "1")
        self.assert_unknown("requests", "0")
        self.assertEqual(self.count("ephemerals"), 1)
