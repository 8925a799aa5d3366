"""Tests what `sessions` and the conditions `watches`, `ephemerals` and `requests` report about clients."""
import os
import shutil
import signal
import socket
import struct
import subprocess
import sys

import harness
import launcher_case
import needs
from ensemble import program, wait_for

ADD_WATCH, PERSISTENT, RECURSIVE = 106, 0, 1
CHECK_WATCHES, ANY_WATCH = 17, 3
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


class CheckWatches(AddWatch):
    type = CHECK_WATCHES


def add_watch(zk, path, mode, request=AddWatch):
    result = zk.handler.async_result()
    zk._call(request(path, mode), result)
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
        return self.objects(self.at, "assert", "--exact", *words, ">=", "0")[0]["count"]

    def actual(self, *words):
        """Returns what a false condition reports."""
        return self.objects(self.at, "assert", *words, code=1)[0]["is"]

    def assert_unknown(self, *words):
        """Neither the condition nor its opposite may be true."""
        for relation in "=", "!=":
            [result] = self.objects(self.at, "assert", "--timeout", "1ms", *words[:-1], relation, words[-1], code=1)
            self.assertEqual((result["holds"], result["is"]), (False, "unknown"))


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
        self.ok(self.at, "assert", "watches", "/a/other", "=", "0")

        zk.set("/a", b"fires")
        self.assertEqual(self.count("watches", "type:data"), 1)
        zk.stop()
        self.ok(self.at, "wait", "watches", *([me()] if needs.SOCK_DIAG.allows("the filter for a process") else []), "0")

    def test_a_paused_server_is_not_counted_as_empty(self):
        self.start().exists("/a", watch=ignore)
        self.ok(self.at, "pause", "1")
        self.assert_unknown("watches", "0")
        self.assert_unknown("ephemerals", "0")
        self.assert_unknown("sessions", "1", "0")
        self.assertEqual(self.count("requests"), 1)
        self.ok(self.at, "resume", "1")

    def check_between_two_connections(self, *settings):
        self.at = self.cluster()
        self.ok(self.at, "up", "3", *settings)
        address = self.status(self.at)["servers"][0]["client"]
        other = self.kazoo(self.status(self.at)["servers"][1]["client"])
        with subprocess.Popen([program("zkcli"), "-server", address], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL, bufsize=0) as client:
            try:
                client.stdin.write(b"stat -w /a\n")
                self.ok(self.at, "wait", "watches", "1")
                client.send_signal(signal.SIGSTOP)
                self.ok(self.at, "drop-clients", "1")
                self.assert_unknown("watches", "0")
                self.assert_unknown("sessions", "1", "0")
                self.assertIn("warning: ", self.pc(self.at, "--json", "sessions")[2])
                self.assertEqual(self.count("watches", "session:%#x" % other.client_id[0]), 0)
                client.send_signal(signal.SIGCONT)
                self.assertEqual(self.count("--timeout", "30s", "watches"), 1)
            finally:
                client.kill()

    def test_a_client_between_two_connections(self):
        self.check_between_two_connections()

    def test_a_local_session_between_two_connections(self):
        self.check_between_two_connections("--set", "localSessionsEnabled=true")

    def test_a_client_that_has_not_restored_its_watches(self):
        self.at = self.up(1)
        host, port = self.status(self.at)["connect"].split(":")
        self.ok(self.at, "slow-clients", "all", "--delay", "1ms")  # so that silence is no evidence, however long it lasts
        session, password = 0, bytes(16)
        for _ in range(2):
            link = socket.create_connection((host, port), self.limit)
            self.addCleanup(link.close)
            link.sendall(struct.pack(">iiqiqi16s", 44, 0, 0, 20000, session, 16, password))
            with link.makefile("rb") as reply:
                session, password = struct.unpack(">12xq4x16s", reply.read(40))
        self.assert_unknown("watches", "0")
        link.sendall(struct.pack(">iii", 8, -2, 11))  # a ping
        self.assertEqual(self.count("watches"), 0)

    def test_sessions_survive_while_all_servers_are_down(self):
        self.start().exists("/a", watch=ignore)
        self.ok(self.at, "kill", "all")
        self.assert_unknown("watches", "0")
        self.assert_unknown("epoch", "0")

    def test_the_failure_names_a_removal_that_leaves_the_watch(self):
        zk = self.start()
        for path in "/removed", "/leaked":
            zk.exists(path, watch=ignore)
        add_watch(zk, "/removed", ANY_WATCH, CheckWatches)
        for path in "/removed", "/leaked":
            done = subprocess.run([program("pseudo-cluster"), "-C", self.at, "assert", "watches", path, "0"], env=self.env, capture_output=True)
            self.assertEqual((done.returncode, b"removeAllWatches" in done.stderr), (1, path == "/removed"))


class Servers(Case):
    def test_sessions_of_one_server(self):
        self.at = self.up(3)
        self.kazoo(self.status(self.at)["servers"][0]["client"]).create("/a")
        self.assertEqual([self.count("sessions", server) for server in "123"], [1, 0, 0])
        self.ok(self.at, "kill", "all")
        self.assertEqual(self.count("sessions", "1"), 0)

    def test_an_incomplete_list_of_sessions(self):
        self.at = self.up(3)
        self.assertEqual(self.pc(self.at, "--json", "sessions"), (0, "", ""))
        self.ok(self.at, "kill", "1,2")
        self.ok(self.at, "wait", "leader", "=", "none")
        status, out, err = self.pc(self.at, "--json", "sessions")
        self.assertEqual((status, out, "warning: " in err), (0, "", True))
        self.ok(self.at, "kill", "3")
        self.assertEqual(self.pc(self.at, "--json", "sessions")[:2], (1, ""))

    @harness.slow
    def test_a_server_that_does_not_answer(self):
        self.at = self.up(1)
        pid = self.status(self.at)["servers"][0]["pid"]
        os.kill(pid, signal.SIGSTOP)
        self.addCleanup(os.kill, pid, signal.SIGCONT)
        for condition in "serving 1", "writes available", "role 1 standalone":
            self.objects(self.at, "assert", "--timeout", "1ms", *condition.split(), code=1)

    def test_the_name_of_a_process_stays_text(self):
        needs.LINUX.require()
        self.at = self.up(1)
        name = os.path.join(self.at, "\x1b[31ma\rb")
        os.symlink(program("zkcli"), name)
        with subprocess.Popen([name, "-server", self.status(self.at)["connect"]], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL):
            self.ok(self.at, "wait", "sessions", "1", "1")
            self.assertIn(r"\x1b[31ma\rb", self.ok(self.at, "sessions"))


class Data(Case):
    def test_any_bytes_from_a_file(self):
        zk = self.start()
        zk.create("/a")
        file = os.path.join(self.at, "expected")
        for data in b"", b"absent", bytes(range(256)) * 4000:
            with open(file, "wb") as expected:
                expected.write(data)
            zk.set("/a", data)
            self.ok(self.at, "wait", "--file", "znode", "/a", "=", file)
            self.objects(self.at, "assert", "--file", "znode", "/a", "!=", file, code=1)
            self.objects(self.at, "assert", "--file", "znode", "/none", "=", file, code=1)
            zk.set("/a", data + b"\0")
            self.objects(self.at, "assert", "--file", "znode", "/a", "=", file, code=1)
        self.objects(self.at, "assert", "--file", "children", "/a", "=", file, code=2)
        self.objects(self.at, "assert", "--file", "znode", "/a", "!=", file + ".none", code=2)


class Ephemerals(Case):
    @needs.LINUX.required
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

    def test_the_operations_of_a_multi(self):
        zk = self.start()
        with zk.transaction() as multi:
            multi.check("/", -1)
            multi.create("/a")
            multi.delete("/a")
            multi.create("/b")
        filters = ["type:delete"], ["/a", "type:delete"], ["/b", "type:delete"], ["type:create,multi"], ["type:set"], ["type:read"]
        self.assertEqual([self.count("requests", *f) for f in filters], [1, 1, 0, 1, 0, 0])

    def test_import_is_no_client(self):
        self.at = self.up(1)
        subprocess.run([program("pseudo-cluster"), "-C", self.at, "import", "-"], input=b'{"/a": 1}', env=self.env, capture_output=True, check=True)
        self.assertEqual(self.count("requests"), 0)

    def test_marks_overlap_and_survive_a_restart(self):
        zk = self.start()
        for mark in "first", "second":
            self.ok(self.at, "sessions", "--mark", mark)
            zk.exists("/a")
        zk.stop()
        self.ok(self.at, "kill", "1")
        self.ok(self.at, "sessions", "--mark", "down")
        self.ok(self.at, "restart", "1")
        self.kazoo(self.connect).exists("/a")
        self.assertEqual([self.count("requests", "since:" + mark) for mark in ("first", "second", "down")], [3, 2, 1])
        self.ok(self.at, "sessions", "--unmark", "first")
        self.objects(self.at, "assert", "requests", "since:first", "3", code=4)

    def test_deleted_counts_are_unknown(self):
        self.start().exists("/a")
        shutil.rmtree(os.path.join(self.at, "run", "usage"))
        self.assert_unknown("requests", "0")
        self.objects(self.at, "assert", "--exact", "requests", ">=", "0", code=1)

    def test_no_count_is_lost_or_added_by_killed_servers(self):
        zk = self.start(3)
        session = "session:%#x" % zk.client_id[0]
        zk.exists("/a", watch=ignore)
        waiting = subprocess.Popen([program("pseudo-cluster"), "-C", self.at, "wait", "znode", "/end"], env=self.env, stdout=subprocess.DEVNULL)
        self.addCleanup(waiting.kill)

        self.ok(self.at, "kill", "all")
        wait_for("the disconnect", lambda: not zk.connected)
        self.assertEqual(self.count("requests"), 1)
        self.ok(self.at, "heal")
        wait_for("the reconnect", lambda: zk.connected)
        zk.create("/end")
        self.assertEqual(waiting.wait(self.limit), 0)
        self.assertEqual([self.count("requests"), self.count("requests", session)], [2, 2])

    def test_equal_requests_of_two_sessions(self):
        first, second = self.start(), self.kazoo(self.connect)
        for zk in first, second, first, second, second:
            zk.exists("/a")
        self.assertEqual([self.count("requests", "session:%#x" % zk.client_id[0]) for zk in (first, second)], [2, 3])

    def test_a_process_that_has_exited(self):
        needs.LINUX.require()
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

        self.ok(self.at, "sessions", "--mark", "later")
        zk.exists("/config/a")
        self.assertEqual(self.count("requests", "since:later", "/config/a"), 1)
        self.assertLess(os.path.getsize(os.path.join(self.at, "run", "usage", "later.mark")), 100)

    def test_a_server_that_cannot_write_its_counts(self):
        self.at = self.up(1)
        os.makedirs(os.path.join(self.at, "run", "usage", "1.counts"))
        zk = self.kazoo(self.status(self.at)["connect"])
        zk.exists("/a")
        self.assert_unknown("requests", "0")
        self.assertIsNone(self.objects(self.at, "sessions")[0]["requests"])


class Mistakes(Case):
    @harness.slow
    def test_a_filter_that_could_select_nothing(self):
        self.start()
        for words in ("watches type:get", "requests type:", "ephemerals type:data", "watches since:a", "requests since:../a", "watches /a/",
                      "watches /a /b", "watches session:x", "watches owner:a", "watches client:", "watches pid:1", "watches a",
                      "requests type:close"):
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
