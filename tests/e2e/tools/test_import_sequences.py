"""Tests that a queue works after `export` and `import`: each new sequential child sorts after the imported ones."""
import json
import os

import data_case
import harness
from kazoo.security import make_acl, make_digest_acl


def queue(path, counter, numbers, **fields):
    """Returns the rows of a parent that has created `counter` children, of which these remain."""
    stat = {"cversion": 2 * counter - len(numbers), "children": len(numbers)}
    return [dict(path=path, stat=stat, **fields)] + [{"path": "%s/job-%010d" % (path, n)} for n in numbers]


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
        self.assertEqual([zk.exists(path).cversion for path in ("/ids", "/plain", "/lock")], [2, 1, 0])

    def test_a_merge_raises_a_counter_and_never_lowers_it(self):
        folder = self.up(1)
        self.ok(folder, "import", self.file(queue("/low", 3, [2]) + queue("/high", 50, [49])))
        self.ok(folder, "import", "--merge", self.file(queue("/low", 30, [2, 20]) + queue("/high", 30, [20])))
        zk = self.zk(folder)
        self.assertEqual((self.next_number(zk, "/low"), self.next_number(zk, "/high")), (21, 51))

    def test_replace_does_not_restart_for_a_counter(self):
        folder = self.up(1)
        pids, zk = self.pids(folder), self.zk(folder)
        for last in 5, 4000:
            self.assertEqual(self.lines(folder, "import", "--replace", self.file(queue("/q", last + 9, [1, last])))[0]["created"], 3)
            if last == 5:
                self.assertEqual(zk.exists("/q").pzxid, zk.exists("/q").czxid)  # one transaction
            self.assertEqual(self.next_number(zk, "/q"), last + 1)
        self.assertEqual(self.pids(folder), pids)

    def test_a_parent_that_forbids_to_delete(self):
        folder = self.up(1)
        pids, zk = self.pids(folder), self.zk(folder)
        for path, options in ("/replaced", ["--replace"]), ("/new", []):
            self.ok(folder, "import", *options, self.file(queue(path, 9, [7], acl=["world:anyone:cr"])))
            self.assertEqual(zk.get_acls(path)[0], [make_acl("world", "anyone", create=True, read=True)])
            self.assertEqual(self.next_number(zk, path), 8)
        self.assertEqual(self.pids(folder), pids)

        zk.create("/owned", acl=[make_acl("world", "anyone", create=True, read=True), make_digest_acl("joe", "secret", all=True)])
        merge = ["import", "--merge", self.file([{"path": "/first"}] + queue("/owned", 9, [7]))]
        self.assertIn("--auth", self.refused(folder, *merge, code=1))
        self.assertIsNone(zk.exists("/first"))
        self.ok(folder, *merge, "--auth", "digest:joe:secret")
        self.assertEqual(self.next_number(zk, "/owned"), 8)

        zk.create("/nobody", acl=[make_acl("world", "anyone", create=True, read=True, write=True, admin=True)])
        merge = ["import", "--merge", self.file(queue("/nobody", 9, [7]))]
        self.assertIn("--versions", self.refused(folder, *merge, code=1))
        self.ok(folder, *merge, "--versions")
        self.assertGreaterEqual(self.next_number(self.zk(folder), "/nobody"), 8)

    def test_too_many_missing_numbers(self):
        folder = self.up(1)
        path = self.file([{"path": "/first"}] + queue("/q", 2000000, [1000001]))
        for options in [], ["--merge"], ["--replace"]:
            self.assertRegex(self.refused(folder, "import", path, *options), "/q .*--versions.*--apache")
        self.assertEqual(self.zk(folder).get_children("/"), ["zookeeper"])

        self.ok(folder, "import", path, "--versions")
        self.assertEqual(self.next_number(self.zk(folder), "/q"), 2000000)

    def test_the_limit_applies_to_all_parents_together(self):
        path = self.file(queue("/a", 700000, [600000]) + queue("/b", 700000, [500000]))
        self.assertRegex(self.refused(self.up(1), "import", path), "/a .* 1100000 ")

    def test_a_backup_of_zoocreeper(self):
        folder = self.up(1)
        row = {"data": None, "acls": [], "czxid": 5, "cversion": 0}
        self.ok(folder, "import", self.file({"/q": dict(row, cversion=11), "/q/job-0000000005": row}))
        self.assertEqual(self.next_number(self.zk(folder), "/q"), 6)

    def test_a_twin(self):
        folder, conf = self.cluster(), os.path.join(self.folder, "zoo.cfg")
        with open(conf, "w") as f:
            f.write("dataDir=/data\nclientPort=2181\n")
        self.ok(folder, "up", "--like", conf, "--data-from", self.file(queue("/q", 3000000, [2000000])))
        self.assertEqual(self.next_number(self.zk(folder), "/q"), 2000001)

    @harness.slow
    def test_a_large_replace(self):
        folder = self.up(3)
        self.ok(folder, "import", "--replace", self.file(queue("/q", 20000, range(10000, 16000))))
        self.assertEqual(self.next_number(self.zk(folder), "/q"), 16000)

    @harness.slow
    def test_apache(self):
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "1", "--engine", "apache")
        zk = self.zk(folder)
        for path, last, options in ("/a", 5, ["--replace"]), ("/b", 4000, ["--replace"]), ("/c", 4000, []):
            self.ok(folder, "import", *options, self.file(queue(path, last + 9, [1, last])))
            self.assertEqual(self.next_number(zk, path), last + 1)
