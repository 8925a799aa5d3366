"""Tests `damage`, the report of damaged data, and their repair by `heal`."""
import contextlib
import os
import shutil
import sqlite3
from pathlib import Path

import advice
import harness
import launcher_case


class Case(launcher_case.Case):
    def start(self, *options):
        self.c = self.cluster()
        self.ok(self.c, "up", *options)
        self.do("cli create /kept 1")

    def do(self, *lines):
        for line in lines:
            self.ok(self.c, *line.split())

    def row(self, sid):
        return self.servers(self.c)[f"zoo{sid}"]

    def why(self, *about):
        return self.objects(self.c, "why", *about)[0]

    def files(self, sid):
        return Path(self.c, f"data/zoo{sid}/version-2")

    def contents(self, sid):
        return {file: file.read_bytes() for file in self.files(sid).iterdir() if file.name.endswith((".sqlite", "-wal", ".db"))}

    def moved(self):
        return sorted(str(folder.relative_to(self.c)) for folder in Path(self.c).glob("data/*/damaged-*"))

    def follow(self, failure):
        line = failure["error"].rsplit(": ", 1)[1]
        return advice.follow({"remedies": [line], "commands": failure["commands"]}, self.env)

    def assert_whole(self):
        for row in self.status(self.c)["servers"]:
            self.assertTrue(row["serving"], row)
            self.assertIn("kept", self.ok(self.c, "tree", "--server", str(row["id"])))

    def assert_heals(self, sid, part):
        self.assertEqual(self.row(sid)["damage"]["part"], part)
        self.assertEqual(self.done(self.c, "heal")["moved"], self.moved()[-1:])
        self.assert_whole()


class Damage(Case):
    def test_the_log_of_the_leader(self):
        self.start("3")
        (damaged,) = self.done(self.c, "damage", "leader", "log")["damaged"]
        sid, evidence = damaged["id"], Path(self.c, damaged["file"]).read_bytes()
        self.assertEqual(self.row(sid)["damage"]["file"], damaged["file"])
        for why in self.why(), self.why(str(sid)):
            self.assertEqual(([cause["cause"] for cause in why["causes"]], [words[-1] for words in why["commands"]]), (["damaged"], ["heal"]))
        self.assertEqual(self.done(self.c, "start", str(sid), code=1)["commands"][0][-1], "heal")

        self.assert_heals(sid, "log")
        self.do("diff 1 2", "diff 2 3", "assert lost-writes = 0")
        self.assertEqual(Path(self.c, self.moved()[0], "version-2/log.sqlite-wal").read_bytes(), evidence)

    @harness.slow
    def test_a_server_that_is_down_stays_down_and_cannot_start(self):
        self.start("3", "--fast")
        for cut in [], ["--cut"]:
            for steps in ["kill 1"], ["stop 1"], ["snapshot", "stop 1"], ["kill 1 --power-loss"]:
                with self.subTest(steps=steps, cut=cut):
                    self.do("cli set /kept 2", *steps)
                    before = self.contents(1)
                    (damaged,) = self.done(self.c, "damage", "1", "log", *cut)["damaged"]
                    after, file = self.contents(1), Path(self.c, damaged["file"])
                    old, new = before.pop(file), after.pop(file)
                    self.assertEqual(before, after)
                    if cut:
                        self.assertEqual(new, old[:damaged["offset"]])
                    else:
                        self.assertEqual(bin(int.from_bytes(old, "big") ^ int.from_bytes(new, "big")).count("1"), 1)

                    self.assertEqual((self.row(1)["state"], self.row(1)["obstacle"]), ("down", "damaged"))
                    self.do("damage 1 log")  # it must not undo the first damage
                    self.done(self.c, "start", "1", code=1)
                    self.assert_heals(1, "log")

    def test_a_snapshot_that_the_log_replaces(self):
        self.start("1")
        pid = self.row(1)["pid"]
        refusal = self.done(self.c, "damage", "1", "snapshot", code=4)
        self.assertEqual(self.row(1)["pid"], pid)

        for cut in [], ["--cut"]:
            advice.follow(refusal, self.env)
            events = self.objects(self.c, "damage", "1", "snapshot", *cut)
            self.assertEqual([event["damaged"] for event in events if event.get("fact") == "loaded"], [1])
            self.assert_whole()

    def test_a_shared_snapshot_stays_intact(self):
        self.start("3", "--fast")
        self.do("save a", "reset a")
        (snapshot,) = self.files(1).glob("snapshot.*.db")
        os.link(snapshot, Path(self.folder, "backup"))
        intact = snapshot.read_bytes()
        self.do("damage 1 snapshot")
        self.assertEqual(Path(self.folder, "backup").read_bytes(), intact)
        self.assert_heals(1, "snapshot")

        self.do("damage all snapshot", "reset a")
        self.assert_whole()

    def test_data_outside_the_cluster_are_neither_damaged_nor_moved(self):
        self.start("3", "--fast")
        self.do("stop 1", "damage 1 log")
        inside = self.files(1).parent
        inside.symlink_to(shutil.move(inside, Path(self.folder, "outside")))
        self.done(self.c, "damage", "1", "log", code=4)
        failure = self.done(self.c, "heal", code=1)
        self.assertEqual(self.moved(), [])
        self.follow(failure)
        self.assert_whole()

    def test_wrong_arguments(self):
        for words in [], ["1"], ["log"], ["1", "wal"], ["1", "log", "snapshot"]:
            self.assertEqual(self.pc(self.folder, "damage", *words)[0], 2, words)


class Heal(Case):
    def test_it_starts_the_intact_servers_first(self):
        self.start("3")
        self.do("stop 1", "cli create /late", "kill 3", "damage 2 log", "start 1", "slow 1 --delay 1ms")
        self.assertEqual(self.done(self.c, "heal", "2", code=1)["commands"][0][-1], "heal")
        self.assertEqual(self.moved(), [])
        self.assert_heals(2, "log")
        self.do("cli get /late", "assert lost-writes = 0")

    def test_it_finds_the_damage_of_another_program(self):
        self.start("3", "--fast")
        self.do("stop 1")
        os.truncate(self.files(1) / "log.sqlite", 5000)
        self.assertEqual(self.done(self.c, "heal")["moved"], ["data/zoo1/damaged-1"])
        self.assert_whole()

    def test_repaired_files_stay(self):
        self.start("3", "--fast")
        self.do("stop 1")
        backup = self.contents(1)
        self.do("damage 1 log")
        for file, content in backup.items():
            file.write_bytes(content)
        self.assertNotIn("damage", self.row(1))
        self.assertNotIn("moved", self.done(self.c, "heal"))

    def test_a_newer_format_stays_and_is_not_healed(self):
        self.start("3", "--fast")
        self.do("slow 1 --delay 1ms", "stop 1")
        with contextlib.closing(sqlite3.connect(self.files(1) / "log.sqlite")) as db, db:
            db.execute("update meta set value = 99 where key = 'format'")
        for expected in 0, 1:
            status, out, _ = self.pc(self.c, "heal")
            self.assertEqual((status, "healed" in out), (expected, False), out)
        self.assertEqual((self.moved(), self.row(1)["obstacle"]), ([], "unreadable"))
        self.assertNotIn("fix:", self.pc(self.c, "why")[1])

    def choose(self, salvages):
        failure = self.done(self.c, "heal", code=1)
        self.assertEqual((self.moved(), self.why()["remedies"]), ([], []))
        self.assertEqual("--salvage" in str(failure["commands"]), salvages)
        self.follow(failure)
        self.assert_whole()

    def test_without_a_quorum_the_user_chooses(self):
        self.start("3", "--fast")
        self.do("damage followers log")
        self.choose(salvages=False)

    def test_an_empty_and_a_lagging_server_are_no_quorum(self):
        self.start("3", "--fast")
        self.do("cli -server 1 sync /kept", "stop 1", "cli create /late", "damage 3 log", "lose-data 2")
        self.choose(salvages=True)

    def test_it_advises_a_salvage_that_keeps_more_than_the_intact_voter(self):
        self.start("3", "--fast")
        self.do("cli -server 1 sync /kept", "kill 1", "cli create /late", "cli create /later", "kill 2,3", "damage 2,3 log")
        self.choose(salvages=True)
        self.do("cli get /late")

    def test_up_and_heal_give_the_same_advice(self):
        self.start("3", "--fast")
        self.do("damage followers log --cut")
        commands = self.done(self.c, "heal", code=1)["commands"]
        self.do("down")
        self.assertEqual(self.objects(self.c, "up", code=1)[-1]["commands"], commands)
        self.assertEqual(self.done(self.c, "heal", code=1)["commands"], commands)

    def test_without_any_data_it_mentions_a_save(self):
        self.start("1")
        self.do("save s", "reset s", "damage 1 snapshot")
        self.assertIn("reset NAME", self.done(self.c, "heal", code=1)["error"])

    def test_without_an_intact_voter_it_advises_a_salvage(self):
        self.start("3", "--fast")
        self.do("cli create /later", "damage all log")
        self.choose(salvages=True)

    def test_the_only_server(self):
        self.start("1")
        self.do("cli create /later", "damage 1 log", "down")
        self.assertEqual(self.pc(self.c, "up")[0], 1)
        self.assertEqual(self.why()["remedies"], [])
        self.do("up --no-start")
        self.choose(salvages=True)


class Apache(Case):
    @harness.peers
    def test_it_refuses_a_flipped_bit_and_accepts_a_cut(self):
        self.need_apache()
        self.start("3")
        self.do("restart 1 --engine apache", "cli -server 1 create /a", "damage 1 log")
        why = self.why("1")
        self.assertIn("CRC", why["causes"][0]["text"])
        self.assertEqual([words[-1] for words in why["commands"]], ["heal"])
        self.assert_heals(1, "log")

        self.do("cli -server 1 create /b", "damage 1 log --cut", "cli -server 1 get /b")
