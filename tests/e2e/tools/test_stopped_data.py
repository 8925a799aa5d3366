"""Tests which disk the commands read while servers are down, and `diff all`."""
import contextlib
import pathlib
import shutil
import sqlite3
import subprocess

import advice
import data_case
import harness
from ensemble import program, wait_for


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

    def test_an_import_as_a_client_names_the_command_that_starts_the_servers(self):
        self.after("up 3 --no-start")
        seed = pathlib.Path(self.folder, "seed.json")
        seed.write_text('{"/app": "seeded"}')
        for options in ("--merge", "--auth", "digest:joe:secret"), ():
            error = self.refused(self.c, "import", str(seed), *options, code=1)
            self.assertEqual([line.split()[-2:] for line in advice.lines_of(error)], [["start", "all"]])
        advice.follow(error, self.env)
        self.do(f"import {seed}", "kill all")
        self.assertIn("no leader", advice.follow(self.refused(self.c, "import", str(seed), "--merge", code=1), self.env))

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


class DamagedMajority(Case):
    READERS = ("tree",), ("tree", "/b"), ("log", "--path", "/b"), ("export", "-"), ("save", "s")

    def damage(self, *options):
        """Leaves /b only on the damaged disks of zoo2 and zoo3."""
        self.after(" ".join(("up 3", *options)), "cli -server 1 create /a", "stop 1", "cli create /b", "kill 2,3", "damage 2,3 log")

    def refusal(self, *further):
        """Returns the error of the last reader. All readers must fail with the same advice."""
        errors = [self.refused(self.c, *command, code=1) for command in self.READERS + further]
        self.assertEqual(len({tuple(advice.lines_of(error)) for error in errors}), 1, errors)
        self.assertNotIn("rebuild", "".join(errors))
        return errors[-1]

    def test_an_older_disk_is_no_substitute_and_the_advice_works(self):
        self.damage()
        self.assertRegex(self.refusal(), r"would lose: [^&]* heal\n")
        self.do("down", "tree /a --server 1", "tree /a --at " + self.lines(self.c, "log", "1", "--path", "/a")[0]["zxid"])
        advice.follow(self.refusal(("tree", "--server", "2"), ("log", "2")), self.env)
        self.assertEqual(self.shows("/b"), [True] * 3)

    def test_disks_whose_end_is_unknown(self):
        self.after("up 3", "cli -server 1 create /a", "stop 1", "cli create /b", "down")
        for server in 2, 3:
            (self.files(server) / "log.sqlite").write_text("nonsense")
        self.refusal()
        pathlib.Path(self.c, "run/ledger").unlink()
        self.refusal()

    @harness.peers
    def test_the_files_of_apache(self):
        self.need_apache()
        self.damage("--engine apache --timeout 90s")
        self.refusal()

    def test_damaged_disks_without_newer_writes_block_nothing(self):
        self.after("up 3", "cli -server 1 create /a", "down")
        for server in 2, 3:
            (self.files(server) / "log.sqlite").write_text("nonsense")
        self.do("tree /a", "log")

    def test_an_intact_quorum_needs_no_ledger(self):
        self.after("up 3", "cli create /a", "down")
        (self.files(3) / "log.sqlite").write_text("nonsense")
        pathlib.Path(self.c, "run/ledger").unlink()
        self.do("tree /a", "log")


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

    def test_the_leader_is_not_behind_a_write_that_will_be_discarded(self):
        self.after("up 3 --set localSessionsEnabled=true", "cli create /a", "pause 1,2")
        with subprocess.Popen([program("zkcli"), "-server", self.servers(self.c)["zoo3"]["client"], "create", "/paid"], stderr=subprocess.DEVNULL) as client:
            wait_for("the proposal", lambda: "/paid" in self.ok(self.c, "log", "--server", "3"))
            client.kill()
        self.do("kill all", "start 1,2")

        for operands in ("leader", "3"), ("3", "leader"):
            [result] = self.objects(self.c, "diff", *operands, code=1)
            self.assertEqual((result["behind"], [znode["only"] for znode in result["znodes"] if znode["path"] == "/paid"]), (None, ["zoo3"]))
        self.assertRegex(self.pc(self.c, "diff", "all")[1], r"zoo3 has 1 .* leader zoo[12] lacks")

        # After a write in the new epoch, each log has a transaction that the other one lacks.
        self.do("cli create /later")
        [result] = self.objects(self.c, "diff", "leader", "3", code=1)
        self.assertEqual(result["behind"]["server"], "zoo3")
        self.assertRegex(self.pc(self.c, "diff", "leader", "3")[1], r"zoo3 has 1 .* leader zoo[12] lacks")
        self.do("start 3", "diff all")

    def test_a_server_without_data_is_not_equal(self):
        self.after("up 3", "cli create /a", "down")
        shutil.rmtree(self.files(1))
        self.assertRegex(self.refused(self.c, "diff", "all"), r": zoo1 .*no data")
        self.assertEqual([set(row) for row in self.compared(code=4)], [{"zoo2", "zoo3", True}])
        self.do("diff 1 2")

    def test_a_different_or_unreadable_server_is_no_success(self):
        self.after("up 3", "cli -server 3 create /old", "kill 3", "lose-data 1,2", "cli create /new", "down")
        self.assertEqual(self.compared(code=1), [("zoo1", "zoo2", True), ("zoo1", "zoo3", False)])
        self.assertIn("zoo3 differs from zoo1", self.pc(self.c, "diff", "all")[1])

        (self.files(2) / "log.sqlite").write_text("nonsense")
        self.assertIn("zoo2", self.refused(self.c, "diff", "all", code=1))
        shutil.rmtree(self.files(3))
        self.refused(self.c, "diff", "all")
