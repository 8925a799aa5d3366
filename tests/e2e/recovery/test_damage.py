"""Tests `damage`, the report of damaged data, and their repair by `heal`."""
import contextlib
import json
import os
import shutil
import sqlite3
from pathlib import Path

import advice
import harness
import lagging_trial
import launcher_case
import recovery_trial
import target_trial
from ensemble import wait_for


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

    def test_each_view_shows_the_damage_and_no_crash(self):
        self.start("3")
        self.do("damage 1 log")
        for command in "status", "why", "why 1", "timeline", "timeline --brief", "start 1", "kill 1", "snapshot 1", "restart 2":
            with self.subTest(command):
                text = "".join(self.pc(self.c, *command.split())[1:])
                self.assertNotIn("crashed", text)
                self.assertTrue("damaged" in text or command == "restart 2", text)
        self.assertRegex(self.ok(self.c, "status"), r"(?m)^ *1 +- +damaged ")

        self.assertEqual((self.row(1)["state"], self.row(1)["crashed"]), ("crashed (exit 3)", True))
        self.do("assert state 1 = crashed")

    def test_a_damaged_snapshot_keeps_the_zxid_of_the_log(self):
        self.start("3")
        self.do("save s", "reset s", "cli create /later", "stop 1")
        before = self.row(1)["zxid"]
        self.do("damage 1 snapshot")
        self.pc(self.c, "start", "1")
        self.assertEqual((self.row(1)["damage"]["part"], self.row(1)["zxid"]), ("snapshot", before))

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


class Plan(Case):
    def steps(self):
        """`status` does not wait for the check of the disks, which begins again when a running server has changed its files."""
        plan = wait_for("the plan", lambda: self.status(self.c).get("recovery"))
        return [(step["server"], step["step"]) for step in plan["steps"]]

    def assert_no_loss(self, *steps):
        self.assertEqual(([words[-1] for words in self.why()["commands"]], self.steps()), (["heal"], list(steps)))
        self.do("heal", "assert lost-writes = 0")
        self.assert_whole()

    def spoil(self, path, *sids):
        for sid in sids:
            with contextlib.closing(sqlite3.connect(self.files(sid) / "log.sqlite")) as db, db:
                self.assertEqual(db.execute("update log set sum = 1 where path = ?", [path]).rowcount, 1)

    def accept_loss(self, *paths, is_damaged=True):
        """After damage, the variable of the fixtures is no consent."""
        before = self.contents(1)
        self.env["PSEUDO_CLUSTER_ALLOW_LOSS"] = str(int(is_damaged))
        failure = self.done(self.c, "heal", code=1)
        del self.env["PSEUDO_CLUSTER_ALLOW_LOSS"]
        self.assertEqual((self.moved(), self.why()["remedies"], self.contents(1)), ([], [], before))
        self.assertEqual(self.status(self.c)["recovery"]["paths"], list(paths))
        self.assertEqual(failure["commands"][-1][-1], "--accept-loss")

        self.follow(failure)
        self.assert_whole()
        self.assertEqual(self.status(self.c)["lost_writes"]["losses"][0]["paths"], list(paths))

    def test_one_intact_voter_is_enough(self):
        self.start("3", "--fast")
        self.do("cli -server 3 sync /kept", "damage 1,2 log")
        self.assert_no_loss((1, "rebuild"), (2, "rebuild"))

    def test_a_salvage_keeps_more_than_an_empty_and_a_lagging_server(self):
        self.start("3", "--fast")
        self.do("cli -server 1 sync /kept", "stop 1", "cli create /late", "cli ls /", "damage 3 log", "lose-data 2")
        self.assert_no_loss((3, "salvage"))
        self.do("cli get /late")

    def test_only_the_observer_has_each_write(self):
        self.start("3", "--observers", "1", "--fast")
        self.do("cli create /late", *(f"cli -server {sid} sync /" for sid in (1, 2, 4)), "stop 1,2,3")
        self.spoil("/late", 1, 2, 3)
        self.done(self.c, "start", "1", code=1)
        self.assert_no_loss((1, "copy"), (2, "rebuild"), (3, "rebuild"))
        self.do("cli get /late")

    def test_up_does_not_elect_empty_voters_beside_an_observer_with_each_write(self):
        self.start("3", "--observers", "1", "--fast")
        self.do("cli -server 4 sync /", "down")
        for sid in 1, 2, 3:
            shutil.rmtree(self.files(sid))
        for _ in "the boot", "the running cluster":
            self.assertEqual(self.objects(self.c, "up", code=1)[-1]["commands"][0][-1], "heal")
        self.assert_no_loss((1, "copy"))

    def test_a_damaged_present_history_keeps_both_choices(self):
        self.start("3", "--fast")
        self.do("cli -server 1 sync /kept", "stop 1", "cli create /paid", "kill 3", "lose-data 2", "restart 1", "cli create /after", "cli ls /", "damage 1,2 log")
        self.assertEqual(self.status(self.c)["recovery"]["rival"], 3)
        self.assertIn("return", advice.choices_of(self.ok(self.c, "why")))
        self.do("heal", "cli get /after", "assert lost-writes = 1")

    def test_a_loss_needs_consent(self):
        self.start("3", "--fast")
        self.do("cli create /second", "cli create /third", "cli -server 1 sync /", "cli -server 2 sync /", "stop all")
        self.spoil("/second", 1, 3)
        self.spoil("/third", 2)
        self.accept_loss("/third")
        self.assertEqual(self.status(self.c)["lost_writes"]["losses"][0]["cause"], "salvage")

    def test_a_loss_by_emptied_disks_needs_consent(self):
        self.start("3", "--fast")
        self.do("cli -server 1 sync /kept", "stop 1", "cli create /late", "stop 2,3")
        for sid in 2, 3:
            shutil.rmtree(self.files(sid))
        self.assertEqual(self.why()["remedies"], [])
        self.accept_loss("/late", is_damaged=False)

    def test_the_variable_of_the_fixtures_accepts_a_loss_by_emptied_disks(self):
        self.start("3", "--fast")
        self.env["PSEUDO_CLUSTER_ALLOW_LOSS"] = "1"
        self.do("cli -server 3 sync /kept", "kill 3", "cli create /late", "kill 1,2", "lose-data 1", "kill 1", "lose-data 2")
        self.do("heal --all", "assert serving = 3", "assert lost-writes = 1")

        # The writes of an import are not listed, so their number is unknown.
        self.ok(self.c, "export", os.path.join(self.folder, "tree.json"))
        self.ok(self.c, "import", os.path.join(self.folder, "tree.json"), "--replace")
        self.do("partition 1 / 2 / 3", "lose-data all", "heal", "assert serving = 3", "assert lost-writes >= 1")

    def test_a_new_history_needs_no_consent(self):
        self.start("3", "--fast")
        self.do("stop all")
        for sid in 1, 2, 3:
            shutil.rmtree(self.files(sid))
        self.do("heal", "assert lost-writes = 0")

    def test_why_does_not_advise_the_start_of_empty_voters_beside_an_observer(self):
        self.start("3", "--observers", "1", "--fast")
        self.do("cli -server 4 sync /", "stop all")
        for sid in 1, 2, 3:
            shutil.rmtree(self.files(sid))
        advice.follow(self.why(), self.env, self.folder)
        self.do("cli get /kept", "assert lost-writes = 0")

    def test_no_server_starts_before_the_survey_if_each_voter_lacks_a_write(self):
        self.start("3", "--fast")
        self.do("cli -server 1 sync /kept", "stop 1", "cli create /late", "kill all")
        shutil.rmtree(self.files(2))
        wal = self.files(3) / "log.sqlite-wal"
        with wal.open("r+b") as file:
            os.pwrite(file.fileno(), b".", wal.read_bytes().index(b"/kept"))
        self.accept_loss("/late")

    def test_a_disk_that_cannot_be_checked_is_not_intact(self):
        self.start("3", "--fast")
        self.do("cli create /late", "cli -server 1 sync /", "cli -server 2 sync /", "stop all")
        self.spoil("/late", 1, 2)
        with contextlib.closing(sqlite3.connect(self.files(3) / "log.sqlite")) as db, db:
            db.execute("update meta set value = 99 where key = 'format'")
        self.done(self.c, "heal", code=1)
        plan = self.status(self.c)["recovery"]
        self.assertEqual((self.moved(), plan["unusable"], plan["count"]), ([], [3], 1))

        before = self.contents(3)
        self.done(self.c, "heal", "--accept-loss", code=1)
        self.do("assert serving = 2", "cli get /kept")
        self.assertEqual(self.contents(3), before)

    def test_folders_outside_the_cluster_get_their_own_commands(self):
        self.start("3", "--fast")
        self.do("cli create /late", "cli -server 1 sync /", "cli -server 2 sync /", "stop all")
        self.spoil("/late", 1, 2, 3)
        for sid in 1, 2, 3:
            inside = self.files(sid).parent
            inside.symlink_to(shutil.move(inside, Path(self.folder, f"outside{sid}")))
        code, _, err = self.pc(self.c, "heal", "--accept-loss")
        lines = [line for line in err.splitlines() if line.startswith("  ")]
        self.assertEqual((code, self.moved(), len(lines)), (1, [], 4), err)

        self.assertIn("\n".join(lines), self.ok(self.c, "why"))
        for line in lines:
            self.assertEqual(advice.paste(line, self.env).returncode, 0, line)
        self.assert_whole()
        self.do("assert lost-writes = 1")

    def test_up_and_heal_give_the_same_advice(self):
        self.start("3", "--fast")
        self.do("cli -server 3 sync /kept", "damage 1,2 log --cut", "down")
        self.assertEqual(self.objects(self.c, "up", code=1)[-1]["commands"], self.why()["commands"])
        self.assert_no_loss((1, "rebuild"), (2, "rebuild"))

    def test_without_any_data_it_mentions_a_save(self):
        self.start("1")
        self.do("save s", "reset s", "damage 1 snapshot")
        self.assertIn("reset NAME", self.done(self.c, "heal", code=1)["error"])

    def test_the_only_server(self):
        self.start("1")
        self.do("cli create /later", "damage 1 log", "down")
        code, out, err = self.pc(self.c, "--json", "up")
        self.assertEqual((code, self.why()["remedies"]), (1, []))
        self.assertEqual([words[3] for words in json.loads(out)["commands"]], ["up", "heal"])
        advice.follow(err, self.env)
        self.assert_whole()

    def test_why_does_not_repeat_an_up_that_has_failed(self):
        self.start("1")
        self.do("down")
        conf = Path(self.c, "confs/zoo1.cfg")
        conf.write_text(conf.read_text().split("\n", 1)[1] + f"dataLogDir={self.folder}/txn\n")
        self.assertEqual(self.pc(self.c, "up")[0], 1)
        self.assertNotIn("fix:", self.ok(self.c, "why"))

    @harness.slow
    def test_random_damage_of_several_disks(self):
        self.assertEqual({recovery_trial.run(seed).lost > 0 for seed in range(8)}, {False, True})

    @harness.slow
    def test_random_repairs_with_a_target(self):
        for seed in range(3):
            target_trial.run(seed)

    @harness.slow
    def test_random_repairs_with_lagging_voters(self):
        for seed in range(4):
            lagging_trial.run(seed)

    def damage_beside_a_lagging_voter(self):
        self.start("3", "--fast", "--tick", "100ms")
        self.do("assert leader = zoo3", "partition 2 / 1,3", "cli --server 3 create /paid 100")
        self.pc(self.c, "damage", "1", "log")
        self.do("wait leader = none")

    def test_a_lagging_voter_restarts_with_the_target(self):
        self.damage_beside_a_lagging_voter()
        self.do("heal 1")
        self.assertEqual(self.ok(self.c, "cli", "--server", "1", "get", "/paid").strip(), "100")
        self.assertTrue(self.row(2)["pid"])

    def test_a_target_that_cannot_start_keeps_its_files(self):
        self.damage_beside_a_lagging_voter()
        self.do("isolate 3")
        failure = self.done(self.c, "heal", "1", code=1)
        self.assertEqual(self.moved(), [])
        self.follow(failure)
        self.assert_whole()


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
