"""Tests that a queue works after `export` and `import`: each new sequential child sorts after the imported ones."""
import json
import os
import re

import data_case
import harness
from ensemble import wait_for
from kazoo.security import make_acl, make_digest_acl


def queue(path, counter, numbers, **fields):
    """Returns the rows of a parent that has created `counter` children, of which these remain."""
    stat = {"cversion": (2 * counter - len(numbers) + 2**31) % 2**32 - 2**31, "children": len(numbers)}
    return [dict(path=path, stat=stat, **fields)] + [{"path": "%s/job-%010d" % (path, n)} for n in numbers]


def zk_shell(*paths):
    """Returns a backup without counters."""
    return {path: {"content": "", "acls": []} for path in paths}


class Case(data_case.Case):
    def file(self, znodes):
        path = os.path.join(self.folder, "znodes.json")
        with open(path, "w") as f:
            json.dump(znodes, f)
        return path

    def next_number(self, zk, parent):
        return int(zk.create(parent + "/job-", sequence=True)[-10:])

    def pids(self, folder):
        return [server["pid"] for server in self.status(folder)["servers"]]


class Sequences(Case):
    def test_an_export_with_a_queue_and_a_queue_in_the_root(self):
        source, target = self.up(1, "source"), self.up(1, "target")
        zk = self.zk(source)
        for parent in "/queue", "":
            jobs = [zk.create(parent + "/job-", sequence=True, makepath=True) for _ in range(6)]
            for job in jobs[:4]:
                zk.delete(job)
        self.ok(source, "export", "all.json")

        pids, zk = self.pids(target), self.zk(target)
        zk.set("/", b"kept")
        result = self.lines(target, "import", "all.json")[0]
        self.assertEqual((result["created"], result["changed"], result["removed"]), (5, 0, 0))
        self.assertEqual(sorted(zk.get_children("/queue")), ["job-0000000004", "job-0000000005"])
        self.assertEqual((self.next_number(zk, "/queue"), self.next_number(zk, ""), zk.get("/")[0]), (6, 7, b"kept"))
        self.assertEqual(self.pids(target), pids)

    def test_names_that_are_not_sequential(self):
        folder = self.up(1)
        rows = queue("/ids", 3, [3, 1700000000]) + [{"path": "/plain/0000000900"}] + queue("/lock", 9, [])
        self.ok(folder, "import", self.file(rows + [{"path": "/lock/0000000008", "kind": "ephemeral"}]))
        zk = self.zk(folder)
        self.assertEqual([zk.exists(path).cversion for path in ("/ids", "/plain", "/lock")], [4, 1, 18])

    def test_a_merge_raises_a_counter_and_never_lowers_it(self):
        folder = self.up(1)
        self.ok(folder, "import", self.file(queue("/low", 3, [2]) + queue("/high", 50, [49])))
        self.ok(folder, "import", "--merge", self.file(queue("/low", 30, [2, 20]) + queue("/high", 30, [20])))
        zk = self.zk(folder)
        self.assertEqual((self.next_number(zk, "/low"), self.next_number(zk, "/high")), (30, 51))

    def test_replace_does_not_restart_for_a_counter(self):
        folder = self.up(1)
        pids, zk = self.pids(folder), self.zk(folder)
        for last in 5, 4000:
            self.assertEqual(self.lines(folder, "import", "--replace", self.file(queue("/q", last + 9, [1, last])))[0]["created"], 3)
            self.assertEqual(zk.exists("/q").pzxid, zk.exists("/q").czxid)  # one transaction
            self.assertEqual(self.next_number(zk, "/q"), last + 9)
        self.assertEqual(self.pids(folder), pids)

    def test_a_parent_that_forbids_to_delete(self):
        folder = self.up(1)
        pids, zk = self.pids(folder), self.zk(folder)
        for path, options in ("/replaced", ["--replace"]), ("/new", []):
            self.ok(folder, "import", *options, self.file(queue(path, 9, [7], acl=["world:anyone:cr"])))
            self.assertEqual(zk.get_acls(path)[0], [make_acl("world", "anyone", create=True, read=True)])
            self.assertEqual(self.next_number(zk, path), 9)
        self.assertEqual(self.pids(folder), pids)

    def test_an_acl_that_forbids_the_passing_child(self):
        folder = self.up(1)
        zk = self.zk(folder, auth_data=[("digest", "joe:secret")])
        joe = make_digest_acl("joe", "secret", all=True)
        zk.create("/owned", acl=[make_acl("world", "anyone", read=True), joe])
        zk.create("/hidden", acl=[joe])
        zk.create("/unreadable", acl=[make_acl("world", "anyone", create=True, delete=True), joe])
        rows = [row for path in ("/owned", "/hidden", "/unreadable", "/open") for row in queue(path, 9, [])]
        merge = ["import", "--merge", self.file(rows + queue("/new", 9, [], acl=["world:anyone:r"]))]

        self.assertEqual(self.lines(folder, *merge)[0]["lower_counters"], 3)
        self.assertEqual([zk.exists(row["path"]).cversion for row in rows], [0, 0, 18, 18])
        self.assertRegex(self.ok(folder, "import", "--merge", self.file(rows), "--auth", "digest:joe:secret"), r"^[^\n]*\n$")
        self.assertEqual([zk.exists(row["path"]).cversion for row in rows], [18] * 4)

    def test_a_passing_child_is_used_at_most_once(self):
        folder = self.up(1)
        path = self.file(queue("/q", 2000000000, [1999999990]) + queue("/ids", 2000000000, []))
        for options in [], ["--merge"]:
            self.ok(folder, "import", path, *options)
        self.assertEqual(re.findall(r"(/\w*)/import-", self.ok(folder, "log", "--json")), ["/ids"] * 2)  # create and delete
        zk = self.zk(folder)
        self.assertEqual([self.next_number(zk, parent) for parent in ("/q", "/ids")], [2000000000] * 2)

    def test_a_root_whose_children_were_deleted(self):
        source = self.up(1, "source")
        zk = self.zk(source)
        for _ in range(3):
            zk.delete(zk.create("/id-", sequence=True))
        self.ok(source, "export", "all.json")
        for i, options in enumerate(([], ["--replace"])):
            target = self.up(1, "target%d" % i)
            self.ok(target, "import", "all.json", *options)
            self.assertEqual(self.next_number(self.zk(target), ""), 3)

    def test_empty_containers_stay(self):
        folder = self.cluster()
        self.ok(folder, "up", "1", "--set", "znode.container.checkIntervalMs=10")
        self.ok(folder, "cli", "create", "-c", "/undeclared")
        rows = queue("/undeclared", 9, []) + queue("/new", 9, [], kind="container") + queue("/used", 9, [3], kind="container")
        self.assertEqual(self.lines(folder, "import", "--merge", self.file(rows))[0]["lower_counters"], 2)

        zk = self.zk(folder)
        zk.delete("/used/job-0000000003")
        wait_for("a check of the containers", lambda: not zk.exists("/used"))
        self.assertEqual(sorted(zk.get_children("/")), ["new", "undeclared", "zookeeper"])

    def test_each_multi_leaves_a_working_queue(self):
        folder = self.up(1)
        zk = self.zk(folder)
        zk.create("/q")
        zk.create("/q/job-0000007500x", acl=[make_acl("world", "anyone", read=True)])

        # The forbidden child makes the second multi fail.
        rows = queue("/q", 9000, range(7000, 7600)) + [{"path": "/q/job-0000007500x/forbidden"}]
        self.refused(folder, "import", "--merge", self.file(rows), code=1)
        highest = max(int(name[-10:]) for name in zk.get_children("/q") if name[-1] != "x")
        self.assertEqual((highest < 7500, self.next_number(zk, "/q")), (True, highest + 1))

    def test_a_counter_that_cannot_be_read(self):
        folder = self.up(1)
        for field, value in ("cversion", "8"), ("cversion", 8.0), ("children", None), ("children", -1), ("sequence", 2**31):
            self.assertRegex(self.refused(folder, "import", self.file([{"path": "/q", "stat": {field: value}}]), code=1), "/q: .*" + field)
        export = {"format": "pseudo-cluster znodes", "version": 1, "znodes": [{"path": "/q"}]}
        for value in "8", 8.0, -1:
            self.assertIn("root_sequence", self.refused(folder, "import", self.file(dict(export, root_sequence=value)), code=1))
        for value in "8", 8.5, 2**31:
            backup = {"/q": {"data": None, "acls": [], "czxid": 5, "cversion": value}}
            self.assertRegex(self.refused(folder, "import", self.file(backup), code=1), "/q: .*cversion")
        self.assertIsNone(self.zk(folder).exists("/q"))

        self.ok(folder, "import", self.file([{"path": "/q", "stat": {"version": "1", "aversion": 1.0, "size": [], "sequence": 8}}]))
        self.assertEqual(self.next_number(self.zk(folder), "/q"), 8)

    def test_a_backup_without_counters(self):
        folder = self.up(1)
        self.ok(folder, "import", self.file(zk_shell("/q", "/q/job-0999999998", "/times/1700000000", "/job-0000000050")))
        self.ok(folder, "import", self.file({"/plain/job-0000000050": "text"}))
        zk = self.zk(folder)
        self.assertEqual([self.next_number(zk, path) for path in ("/q", "/times", "/plain", "")], [999999999, 1, 1, 52])

    def test_a_backup_of_zoocreeper(self):
        folder = self.up(1)
        row = {"data": None, "acls": [], "czxid": 5, "cversion": 0}
        self.ok(folder, "import", self.file({"/": dict(row, cversion=0), "/q": dict(row, cversion=11), "/q/job-0000000005": row}))
        self.assertEqual([self.next_number(self.zk(folder), path) for path in ("/q", "")], [6, 1])

    def test_a_twin(self):
        folder, conf = self.cluster(), os.path.join(self.folder, "zoo.cfg")
        with open(conf, "w") as f:
            f.write("dataDir=/data\nclientPort=2181\n")
        self.ok(folder, "up", "--like", conf, "--data-from", self.file(queue("/q", 3000000, [2000000])))
        self.assertEqual(self.next_number(self.zk(folder), "/q"), 3000000)

    @harness.slow
    def test_a_large_replace(self):
        folder = self.up(3)
        rows = queue("/q", 3000000, range(2000000, 2006000)) + queue("/ids", 7, []) + queue("/lock", 7, [], kind="container")
        self.assertEqual(self.lines(folder, "import", "--replace", self.file(rows))[0]["lower_counters"], 1)
        zk = self.zk(folder)
        self.assertEqual([self.next_number(zk, path) for path in ("/q", "/ids", "/lock", "")], [3000000, 7, 0, 3])

    @harness.slow
    def test_apache(self):
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "1", "--engine", "apache")
        zk = self.zk(folder)
        for path, last, options in ("/a", 5, ["--replace"]), ("/b", 4000, ["--replace"]), ("/c", 4000, []):
            result = self.lines(folder, "import", *options, self.file(queue(path, last + 9, [1, last])))[0]
            self.assertEqual((self.next_number(zk, path), result["lower_counters"]), (last + 1, 1))

        # The limit applies to all parents together, but not to the numbers that are guessed from names.
        path = self.file([{"path": "/first"}] + queue("/x", 700000, [600000]) + queue("/y", 700000, [500000]))
        for options in [], ["--merge"], ["--replace"]:
            self.assertRegex(self.refused(folder, "import", path, *options), "/x .* 1100000 ")
        self.assertIsNone(zk.exists("/first"))
        result = self.lines(folder, "import", self.file(zk_shell("/near/job-0000000007", "/far/job-0900000000")))[0]
        self.assertEqual((self.next_number(zk, "/near"), result["lower_counters"]), (8, 1))

        self.ok(folder, "import", "--replace", self.file(queue("/closed", 8, [7], acl=["world:anyone:cr"])))
        self.assertEqual((self.next_number(zk, "/closed"), zk.get_acls("/closed")[0][0].perms), (8, 5))

        # The passing children of a new parent are the last writes, so a failure leaves its counter too low.
        zk.create("/shut", acl=[make_acl("world", "anyone", read=True, admin=True)])
        path = self.file(queue("/jobs", 1600, range(1000, 1600)) + [{"path": "/shut/n%d" % n} for n in range(6000)])
        self.assertRegex(self.refused(folder, "import", path, code=1), r"`import --merge`.* /jobs\n")
        zk.set_acls("/shut", [make_acl("world", "anyone", all=True)])
        self.ok(folder, "import", "--merge", path)
        self.assertEqual(self.next_number(zk, "/jobs"), 1600)
