"""Tests which disk the commands read while servers are down, and `diff all`."""
import contextlib
import pathlib
import shutil
import sqlite3

import data_case


class Case(data_case.Case):
    def after(self, *lines):
        self.c = self.cluster()
        self.do(*lines)

    def do(self, *lines):
        for line in lines:
            self.ok(self.c, *line.split())

    def files(self, server):
        return pathlib.Path(self.c, f"data/zoo{server}/version-2")

    def shows(self, path):
        """Returns whether `tree`, `export` and a save have a znode."""
        self.do("save s")
        outputs = self.ok(self.c, "tree"), self.ok(self.c, "export", "-"), self.ok(self.c, "tree", "--server", self.c + "/saves/s")
        return [path[1:] in output for output in outputs]


class NewCluster(Case):
    def test_it_is_empty_and_can_be_seeded(self):
        self.after("up 3 --no-start", "save empty", "export -", "export - --server 2")
        seed = pathlib.Path(self.folder, "seed.json")
        seed.write_text('{"/app": "seeded"}')
        self.do(f"import {seed} --replace", "start all", "wait znode /app = seeded")

    def test_deleted_folders_are_not_a_new_cluster(self):
        self.after("up 1", "cli create /kept", "save s", "down")
        shutil.rmtree(self.files(1).parent)
        self.do("up --no-start")
        self.refused(self.c, "save", "s", code=1)


class StoppedCluster(Case):
    def test_lost_writes_that_up_serves_again(self):
        self.after("up 3", "cli create /paid", "wait serving", "kill 3", "lose-data 1,2")
        self.assertEqual(self.shows("/paid"), [False] * 3)
        self.assertIn("skipped zoo3", self.pc(self.c, "save", "s")[2])
        self.do("down")
        self.assertEqual(self.shows("/paid"), [True] * 3)
        self.do("up", "cli get /paid")

    def test_an_abandoned_history_with_a_higher_zxid(self):
        self.after("up 3", "cli create /a", "cli -server 3 create /paid", "kill 3", "lose-data 1,2", "cli create /second", "down")
        self.assertEqual(self.shows("/second") + self.shows("/paid"), [True] * 3 + [False] * 3)

    def test_an_observer_with_newer_data(self):
        self.after("up 2 --observers 1", "down")
        backup = shutil.copytree(self.files(1), pathlib.Path(self.folder, "backup"))
        self.do("up", "cli -server 3 create /later", "down")
        for voter in 1, 2:
            shutil.copytree(backup, self.files(voter), dirs_exist_ok=True)
        self.assertEqual(self.shows("/later"), [False] * 3)

    def test_a_disk_that_cannot_start(self):
        self.after("up 3", "cli -server 1 create /a", "cli -server 1 create /kept", "down")
        with contextlib.closing(sqlite3.connect(self.files(1) / "log.sqlite")) as db, db:
            db.execute("update log set sum = 1 where path = '/a'")
        self.assertEqual(self.shows("/kept"), [True] * 3)

    def test_the_zxid_of_a_server_that_is_down_follows_its_files(self):
        def zxid():
            return self.servers(self.c)["zoo1"]["zxid"]

        self.after("up 3", "cli -server 1 create /a", "stop 1")
        old, backup = zxid(), shutil.copytree(self.files(1), pathlib.Path(self.folder, "backup"))
        self.do("start 1", "cli -server 1 create /b", "stop 1")
        self.assertEqual(zxid(), self.lines(self.c, "log", "1")[-1]["zxid"])
        self.do("damage 1 log")
        self.assertEqual(zxid(), self.lines(self.c, "status")[0]["servers"][0]["damage"]["intact"])
        shutil.rmtree(self.files(1))
        self.assertEqual(zxid(), "0x0")
        shutil.copytree(backup, self.files(1))
        self.assertEqual(zxid(), old)


class DiffAll(Case):
    def compared(self, *options, code=0):
        return [(*result["zxids"], result["equal"]) for result in self.objects(self.c, "diff", "all", *options, code=code)]

    def test_the_reference_is_the_leader_or_the_newest_disk(self):
        self.after("up 3", "stop 1", "cli create /a")
        leader = self.leader(self.c)["name"]
        self.assertEqual(self.compared(), [(leader, name, True) for name in ("zoo1", "zoo2", "zoo3") if name != leader])
        self.assertIn("zoo1 is behind", self.ok(self.c, "diff", "all"))
        self.do("down")
        self.assertEqual(self.compared("--newest", code=1), [("zoo2", "zoo1", False), ("zoo2", "zoo3", True)])

    def test_a_different_or_unreadable_server_is_no_success(self):
        self.after("up 3", "cli -server 3 create /old", "kill 3", "lose-data 1,2", "cli create /new", "down")
        self.assertEqual(self.compared(code=1), [("zoo1", "zoo2", True), ("zoo1", "zoo3", False)])
        self.assertIn("zoo3 differs from zoo1", self.pc(self.c, "diff", "all")[1])

        (self.files(2) / "log.sqlite").write_text("nonsense")
        self.assertIn("zoo2", self.refused(self.c, "diff", "all", code=1))
        shutil.rmtree(self.files(3))
        self.refused(self.c, "diff", "all")
