"""Tests the verdict on lost writes: each loss is reported with its exact number, and nothing else is."""
import contextlib
import json
import os
import shutil
import signal
import sqlite3
import subprocess
import urllib.request
from pathlib import Path

import advice
import harness
import launcher_case
import needs
from ensemble import DEADLINE, program, wait_for


class Case(launcher_case.Case):
    def begin(self, *options, servers="3"):
        self.dir = self.cluster()
        self.ok(self.dir, "up", servers, "--fast", *options)
        self.create("/paid", "/later")

    def do(self, *lines):
        for line in lines:
            self.ok(self.dir, *line.split())

    def create(self, *paths):
        for path in paths:
            self.do(f"cli create {path}")

    def data(self, server):
        return Path(self.dir, f"data/zoo{server}/version-2")

    def back_up(self, *servers):
        for server in servers:
            shutil.copytree(self.data(server), Path(self.folder, f"backup{server}"))

    def empty(self, *servers):
        for server in servers:
            shutil.rmtree(self.data(server))

    def restore(self, *servers):
        self.empty(*servers)
        for server in servers:
            shutil.copytree(Path(self.folder, f"backup{server}"), self.data(server))

    def crash(self):
        os.kill(self.status(self.dir)["supervisor"], signal.SIGKILL)
        self.pc(self.dir, "down")

    def follow_why(self):
        advice.follow(self.objects(self.dir, "why")[0], self.env)

    def choose(self, choice, *options):
        """Runs `up`, which must leave a server down, and then its command for "keep" or "return"."""
        code, _, err = self.pc(self.dir, "up", *options)
        self.assertEqual(code, 1, err)
        done = advice.paste(advice.choices_of(err)[choice], self.env)
        self.assertEqual(done.returncode, 0, done.stderr)

    def run_script(self, script):
        Path(self.folder, "faults").write_text(script + "\n")
        return subprocess.run([program("pseudo-cluster"), "run", "-q", "-n", "3", "--faults", "faults"], cwd=self.folder, env=self.env,
                              capture_output=True, text=True, timeout=DEADLINE)

    def lost(self):
        return self.status(self.dir)["lost_writes"]

    def assert_lost(self, count, *paths, exact=True):
        """paths: those of the last loss."""
        lost = self.lost()
        self.assertEqual((lost["count"], lost["exact"]), (count, exact), lost)
        self.assertEqual(lost["losses"][-1]["paths"] if count else lost["losses"], list(paths))


class Reports(Case):
    def test_a_damaged_ledger_causes_a_warning(self):
        self.begin()
        os.truncate(Path(self.dir, "run/ledger"), 0)
        self.assertIn("run/ledger", self.pc(self.dir, "restart", "1")[2])

    def test_a_partial_copy_is_marked_beside_a_whole_one(self):
        self.begin(servers="5")
        self.do("stop 1", "stop 2", "cli create /a", "start 2", "stop 4", "cli create /b", "stop 5", "lose-data 2,3", "restart 1")
        self.assertRegex(self.lost()["losses"][-1]["text"], r"zoo4 \(without.*zoo5$")

    def test_no_hint_suggests_a_start_that_deletes_the_last_copy(self):
        self.begin()
        self.do("stop 1", "cli create /last", "kill 3")
        self.pc(self.dir, "lose-data", "2")
        self.assertNotRegex(self.ok(self.dir, "restart", "1"), r"start 3\n")
        self.assertEqual([s["id"] for s in self.done(self.dir, "start", "2")["servers"] if s.get("has_lost_writes")], [3])
        self.assertRegex(self.pc(self.dir, "add")[2], r" why\n")

    def test_disks_that_were_empty_at_the_exit_begin_no_new_history(self):
        self.begin()
        self.do("stop 1")
        self.back_up(1)
        self.do("start 1", "cli create /newest", "stop 1", "disk 2,3 full")
        self.pc(self.dir, "lose-data", "2,3")
        self.do("wait running = 0")
        self.restore(1)
        self.pc(self.dir, "heal", "--all", "--accept-loss")
        self.assert_lost(1, "/newest")

    def test_each_view_shows_a_loss_until_reset(self):
        self.begin()
        self.do("stop 1")
        end = self.done(self.dir, "lose-data", "2,3")
        self.assertEqual(end["facts"]["writes-lost"]["paths"], ["/paid", "/later"])
        [loss] = end["lost_writes"]["losses"]
        self.assertRegex(loss["text"], r"A copy .* zoo1")
        self.assertRegex(self.ok(self.dir, "timeline"), r"zoo2.*, zoo3.* lost data")
        self.assertEqual((loss["count"], loss["cause"], loss["copies"]), (2, "empty", [str(self.data(1).parent.resolve())]))
        self.assertEqual(self.objects(self.dir, "timeline", "--last", "1")[0]["verdict"]["cause"], "lost-disks")

        self.assertNotIn("lost_writes", self.done(self.dir, "start", "1"))
        self.do("down", "up", "assert lost-writes = 2")
        self.assertEqual([Path(folder).name for folder in self.lost()["losses"][0]["copies"]], ["damaged-1"])
        self.assertEqual(self.pc(self.dir, "assert", "lost-writes", "=", "0")[0], 1)
        self.assertIn("lost-writes", [cause["cause"] for cause in self.objects(self.dir, "why")[0]["causes"]])
        for view in "status", "why", "timeline":
            self.assertIn("/paid", self.ok(self.dir, view))

        self.do("reset", "assert lost-writes = 0")
        for view in "status", "why", "timeline":
            self.assertNotIn("/paid", self.ok(self.dir, view))

    def test_a_command_that_promises_the_data_fails(self):
        self.begin()
        for n, command in enumerate(("up", "start all", "restart all --rolling")):
            with self.subTest(command):
                self.do("stop 1")
                self.create(f"/{n}")
                self.do("stop 2,3")
                self.empty(2, 3)
                self.assertEqual(self.done(self.dir, *command.split(), code=1)["lost_writes"]["losses"][0]["cause"], "older-data")
                self.assert_lost(n + 1, f"/{n}")
                self.do("up")

    def test_a_lost_write_is_not_called_interrupted(self):
        self.begin()
        self.do("kill 1")
        self.create("/missed")
        self.do("kill 3", "lose-data 2", "restart 1")
        self.assert_lost(1, "/missed")
        self.assertIn("warning: zoo3", self.done(self.dir, "restart", "3")["notice"])
        self.assertEqual(self.objects(self.dir, "why")[0]["writes"], [])

    def test_writes_that_have_returned_are_described_so(self):
        self.begin()
        self.do("restart all", "stop 3", "lose-data 1,2")
        self.assertIn("are lost", self.lost()["losses"][0]["text"])
        self.do("down", "up", "cli get /later", "assert lost-writes = 2")
        self.assertRegex(self.lost()["losses"][0]["text"], "were lost.*again")

    def test_run_warns(self):
        done = self.run_script("cli create /paid; lose-data all; assert lost-writes = 1")
        self.assertEqual((done.returncode, "warning: writes-lost" in done.stderr), (0, True), done.stderr)


class Verdicts(Case):
    def test_a_copy_with_a_damaged_write_is_partial(self):
        self.begin()
        self.create("/last")
        self.do("stop 1")
        with contextlib.closing(sqlite3.connect(self.data(1) / "log.sqlite")) as db, db:
            self.assertEqual(db.execute("update log set sum = 1 where path = '/later'").rowcount, 1)

        self.do("lose-data 2,3")
        self.assertRegex(self.lost()["losses"][0]["text"], r"partial copy .* zoo1 \(.*damaged")

    def test_only_changes_of_znodes_count(self):
        self.begin()
        self.do("lose-data all")
        self.assert_lost(2, "/paid", "/later")
        self.assertEqual(self.lost()["losses"][0]["copies"], [])

        zk = self.kazoo(self.status(self.dir)["connect"])
        for version in 0, 7:
            multi = zk.transaction()
            multi.check("/", version)
            if version:
                multi.create("/refused")
            multi.commit()
        zk.stop()
        self.do("lose-data all")
        self.assert_lost(2, "/paid", "/later")

    def test_a_proposal_that_no_leader_has_applied_is_no_loss(self):
        self.begin()
        zk = self.kazoo(self.leader(self.dir)["client"])
        self.do("isolate leader --no-wait")
        zk.create_async("/proposed")
        wait_for("the proposal", lambda: "/proposed" in json.dumps(self.servers(self.dir)["zoo3"]["writes"]))
        self.do("kill all", "restart 1,2", "heal --all")
        self.assert_lost(0)

    def test_the_old_history_returns_with_equal_zxids(self):
        self.begin()
        self.do("stop 1", "lose-data 2,3")
        self.create("/a", "/b")
        self.do("stop 2,3", "lose-data 2", "restart 1")
        self.assert_lost(4, "/a", "/b")
        self.assertEqual(self.lost()["losses"][1]["cause"], "other-history")

    def test_a_killed_supervisor_keeps_the_knowledge(self):
        self.begin()
        self.do("stop 1")
        self.create("/last")
        self.crash()
        self.empty(2, 3)
        self.assertEqual(self.pc(self.dir, "up")[0], 1)
        self.assert_lost(1, "/last", exact=needs.BOOT_ID.present)

    @harness.slow
    def test_a_status_during_elections_keeps_the_result_exact(self):
        """The supervisor can read a term in the ledger before it receives the leader's event."""
        self.begin()
        for _ in range(10):
            self.do("kill leader --no-wait", "status", "up")
        self.assert_lost(0)

    def test_a_leader_that_is_elected_again_gets_a_verdict(self):
        """The leader keeps its clients after it has lost its quorum, for at most a tick."""
        self.begin("--set", "tickTime=60000")
        self.do("kill 1,2", "restart 1,2")
        self.assertEqual(self.status(self.dir)["leader"], 3)
        self.assert_lost(0)

    def test_without_digests(self):
        self.begin("--set", "digest.enabled=false")
        self.do("kill leader", "up", "stop 1")
        self.assert_lost(0)
        self.create("/last")
        self.do("kill 3", "lose-data 2", "restart 1")
        self.assert_lost(1, "/last", exact=False)

    def test_the_writes_of_a_snapshot_count(self):
        self.begin()
        self.do("save two", "reset two")
        self.assert_lost(0)
        self.do("lose-data all")
        self.assert_lost(2, "/paid", "/later")

    def test_data_from_before_the_ledger_give_a_lower_bound(self):
        self.begin(servers="1")
        self.do("down")
        Path(self.dir, "run/ledger").unlink()
        self.do("up", "lose-data 1", "assert lost-writes > 0")
        self.assert_lost(1, exact=False)
        self.assertEqual(self.objects(self.dir, "assert", "lost-writes", "=", "1", code=1)[0]["is"], "unknown")


class PendingVerdicts(Case):
    def assert_pending(self):
        self.assertTrue(self.lost().get("pending"))
        self.assertEqual(self.objects(self.dir, "assert", "--timeout", "50ms", "lost-writes", "=", "0", code=1)[0]["is"], "unknown")

    def test_the_result_is_unknown_until_the_next_leader(self):
        self.begin()
        self.do("partition 1 / 2 / 3", "lose-data all")
        self.assert_pending()
        self.done(self.dir, "heal", code=1)
        self.assert_pending()
        self.do("heal --accept-loss", "wait lost-writes = 2")
        self.assert_lost(2, "/paid", "/later")

    def test_a_script_does_not_pass_before_the_election(self):
        done = self.run_script("cli create /paid; lose-data all --no-wait; assert lost-writes = 0")
        self.assertEqual((done.returncode, "lost-writes" in done.stderr), (1, True), done.stderr)

    def test_the_disks_of_stopped_servers_count(self):
        self.begin()
        self.do("kill all", "assert lost-writes = 0")
        self.empty(1, 2)
        self.assert_pending()

    def test_a_minority_under_a_leader_needs_no_election(self):
        self.begin()
        self.do("isolate 1", "lose-data 1 --no-wait", "assert lost-writes = 0")
        self.do("heal", "wait serving = 3", "kill all", "assert lost-writes = 0")


class NewHistories(Case):
    def test_a_disk_that_was_only_read_or_copied_keeps_the_history(self):
        def query():
            with contextlib.closing(sqlite3.connect(self.data(3) / "log.db")) as db:
                db.execute("select count(*) from sqlite_master").fetchall()

        def copy():
            self.back_up(3)
            self.restore(3)

        self.begin()
        for name, step in {"query": query, "copy": copy, "touch": lambda: (self.data(3) / "log.db").touch()}.items():
            with self.subTest(name):
                self.do("reset")
                self.create("/paid", "/later")
                self.do("kill all")
                step()
                self.empty(1, 2)
                self.do("restart 1,2")
                self.assert_lost(2, "/paid", "/later")

    def test_one_backup_restores_all_servers(self):
        """The backup is newer than the data of zoo1, and older than those of the others."""
        self.begin()
        self.do("stop 1")
        self.create("/saved")
        self.do("stop 2,3")
        self.back_up(3)
        self.do("start 2,3")
        self.create("/after")
        self.do("down")
        self.empty(1, 2, 3)
        for server in 1, 2, 3:
            shutil.copytree(Path(self.folder, "backup3"), self.data(server))
        self.do("up", "cli get /saved")
        self.assert_lost(0)

    def test_a_loss_names_no_znode_that_an_import_has_replaced(self):
        self.begin()
        exported = os.path.join(self.folder, "tree.json")
        self.ok(self.dir, "export", exported)
        self.create("/old1", "/old2")
        self.ok(self.dir, "import", exported, "--replace")
        self.do("kill all", "up")
        self.assert_lost(0)
        self.create("/new")
        self.do("lose-data all")
        self.assert_lost(2, "/new", exact=False)

    def test_the_user_replaces_all_data(self):
        self.begin()
        self.do("down")
        self.back_up(1, 2, 3)
        self.do("up")
        self.create("/after")
        self.do("down")
        self.restore(1, 2, 3)
        self.assertIn("new history", self.pc(self.dir, "up")[2])
        self.assert_lost(0)

        self.do("lose-data all")
        self.assert_lost(2, "/paid", "/later")
        self.create("/again")
        self.do("kill all")
        self.empty(1, 2, 3)
        self.do("start all")
        self.assert_lost(0)

    def rebuild_all(self, *options):
        for server in 1, 2, 3:
            subprocess.run([program("zkserver"), "rebuild", *options, f"confs/zoo{server}.cfg"], cwd=self.dir, check=True, capture_output=True)
        self.do("restart all")

    def test_a_rebuild_of_all_servers_is_a_loss(self):
        self.begin()
        self.do("stop all")
        self.rebuild_all()
        self.assert_lost(2, "/paid", "/later")

    def test_a_salvage_of_all_servers_is_a_loss(self):
        self.begin()
        self.do("cli -server 1 sync /", "cli -server 2 sync /", "stop all")
        for server in 1, 2, 3:
            with contextlib.closing(sqlite3.connect(self.data(server) / "log.sqlite")) as db, db:
                db.execute("update log set sum = 1 where path = '/later'")
        self.rebuild_all("--salvage")
        self.assert_lost(1, "/later")
        self.assertEqual(self.lost()["losses"][0]["cause"], "salvage")

    def test_a_restore_through_the_admin_page_is_named(self):
        self.begin("--set", "admin.snapshot.enabled=true", "--set", "admin.restore.enabled=true", "--set", "skipACL=yes")
        page = self.leader(self.dir)["admin"]

        def call(command, body=None):
            headers = {"Authorization": "digest root:x", "Content-Type": "application/octet-stream"}
            with urllib.request.urlopen(urllib.request.Request(f"{page}/{command}", body, headers), timeout=DEADLINE) as answer:
                return answer.read()

        backup = call("snapshot?streaming=true")
        self.create("/after")
        call("restore", backup)
        self.do("wait lost-writes = 1")
        self.assertEqual(self.lost()["losses"][0]["cause"], "restore")

    def test_a_restore_after_a_crash_gives_a_warning(self):
        self.begin()
        self.do("down")
        self.back_up(1, 2, 3)
        self.assertNotIn("new history", self.pc(self.dir, "up")[2])
        self.create("/after")
        self.crash()
        self.restore(1, 2, 3)
        code, _, err = self.pc(self.dir, "up")
        self.assertEqual(code, 0, err)
        self.assertRegex(err, "warning: .*new history")
        self.assert_lost(0)

    def test_a_disk_that_survives_a_crash_keeps_the_history(self):
        self.begin()
        self.crash()
        self.empty(1, 2)
        self.do("up --no-start", "restart 1,2")
        self.assert_lost(2, "/paid", "/later", exact=needs.BOOT_ID.present)

    def test_import_replaces_the_tree(self):
        self.begin()
        exported = os.path.join(self.folder, "tree.json")
        self.ok(self.dir, "export", exported)
        self.do("lose-data all")
        self.ok(self.dir, "import", exported, "--replace")
        self.assert_lost(0)


class TwoHistories(Case):
    def fork(self):
        """Only zoo3 has /paid, and it would win an election. Only the others have /after."""
        self.begin()
        self.do("restart all", "kill 3", "lose-data 1,2", "cli create /after")

    def test_the_user_keeps_the_present_history(self):
        self.fork()
        self.do("down")
        self.choose("keep")
        self.do("cli get /after", "assert serving = 3")
        self.assert_lost(2, "/paid", "/later")
        self.assertTrue(self.lost()["losses"][0]["copies"])

    def test_the_user_returns_to_the_abandoned_history(self):
        self.fork()
        self.choose("return")
        self.do("cli get /paid", "assert serving = 3")
        self.assert_lost(3, "/after")
        self.assertTrue(self.lost()["losses"][1]["copies"])

    def test_no_start_of_all_servers_loses_a_second_write(self):
        self.fork()
        for command in "start all", "heal --all", "restart all":
            self.do("kill all")
            self.pc(self.dir, *command.split())
            self.do("assert znode /after != absent")

    def test_why_restores_the_lost_writes_if_no_write_has_followed(self):
        self.begin()
        self.do("kill 3", "lose-data 1,2")
        self.follow_why()
        self.do("cli get /later", "assert serving = 3")

    def test_why_restores_a_log_that_a_server_has_saved(self):
        self.begin(servers="1")
        self.empty(1)
        self.do("wait running = 0")
        self.follow_why()
        self.do("cli get /later")
        self.assert_lost(0)

    def test_why_restores_the_data_of_a_rebuilt_server(self):
        self.begin()
        self.do("save two", "reset two", "cli create /last", "kill all")
        subprocess.run([program("zkserver"), "rebuild", "confs/zoo3.cfg"], cwd=self.dir, check=True, capture_output=True)
        self.empty(1, 2)
        self.follow_why()
        self.do("cli get /paid", "cli get /last")
        self.assert_lost(0)


class LastCopy(Case):
    def lose(self):
        """Leaves zoo3 down with the only copy of /last, and writes /after on the others."""
        self.begin()
        self.do("stop 1", "cli -server 3 create /last", "kill 3", "lose-data 2", "restart 1", "cli create /after")

    def copies(self, path="/last"):
        """Returns all folders damaged-N, each of which must contain the znode."""
        folders = sorted(Path(self.dir).glob("data/*/damaged*"))
        for folder in folders:
            self.ok(self.dir, "tree", path, "--server", str(folder))
        return [f"{folder.parent.name}/{folder.name}" for folder in folders]

    def test_heal_makes_a_copy_that_only_a_deleting_command_removes(self):
        self.lose()
        code, _, err = self.pc(self.dir, "heal")
        self.assertEqual((code, err.count("zoo3/damaged-1")), (0, 1), err)
        self.do("restart 3", "remove 3", "add")
        self.assertEqual(self.ok(self.dir, "status").count("zoo3/damaged-1"), 1)
        self.assertEqual(self.copies(), ["zoo3/damaged-1"])
        self.do("down --clean")
        self.assertEqual(self.copies(), [])

    def test_two_servers_and_the_launcher_make_one_copy(self):
        self.begin(servers="5")
        self.do("cli -server 4 sync /", "cli -server 5 sync /", "stop 4,5", "lose-data 1,2,3", "start 4,5")
        self.assertEqual(self.copies("/later"), ["zoo4/damaged-1"])

    def test_a_failed_copy_changes_nothing(self):
        self.lose()
        obstacle = self.data(3).with_name("damaged.tmp")
        obstacle.touch()
        for command in "start 3", "restart 3", "heal", "restart 3 --rolling", "remove 3":
            code, _, err = self.pc(self.dir, *command.split())
            self.assertEqual((code, obstacle.name in err), (1, True), err)
        self.do("assert running = 2")

        obstacle.unlink()
        self.do("remove 3")
        self.assertEqual(self.copies(), ["zoo3/damaged-1"])

    def test_a_copy_that_hangs_does_not_block_the_supervisor(self):
        self.lose()
        os.mkfifo(self.data(3) / "updatingEpoch")
        self.pc(self.dir, "start", "3", "--timeout", "100ms")
        wait_for("the copy", self.data(3).with_name("damaged.tmp").exists)
        self.do("tree /last --server 3", "assert lost-writes = 1", "lose-data 3")
        self.assertEqual(self.copies(), [])

    def test_an_import_of_versions_makes_a_copy(self):
        self.lose()
        file = Path(self.folder, "versions.json")
        file.write_text('[{"path": "/counted", "stat": {"version": 5}}]')
        obstacle = self.data(3).with_name("damaged.tmp")
        obstacle.touch()
        code, _, err = self.pc(self.dir, "import", "--versions", str(file))
        self.assertEqual((code, obstacle.name in err), (4, True), err)
        self.do("assert running = 2", "cli delete /counted")

        obstacle.unlink()
        code, _, err = self.pc(self.dir, "import", "--versions", str(file))
        self.assertEqual((code, err.count("zoo3/damaged-1")), (0, 1), err)
        self.assertEqual(self.copies(), ["zoo3/damaged-1"])

    def test_status_finds_the_disk_of_a_former_member(self):
        self.lose()
        self.do("down", "up 2")
        self.assertIn("data/zoo3", self.ok(self.dir, "status"))

    def test_commands_read_the_present_history(self):
        self.begin()
        self.do("cli -server 3 create /last", "kill 3", "lose-data 1,2", "cli create /after")
        for step in "status", "down":
            self.do(step, "save now", "tree /after", "export - /after", "tree /last --server 3")
            self.ok(self.dir, "tree", "/after", "--server", str(Path(self.dir, "saves/now")))
            self.assertIn("/after", self.ok(self.dir, "log"))
        self.empty(1, 2)
        self.do("export - /last")

    def test_other_voters_get_the_present_history(self):
        self.begin()
        self.do("cli -server 3 create /last", "kill 3", "lose-data 1,2", "cli create /after")
        self.crash()
        for options in ["--dry-run"], []:
            self.assertEqual(self.pc(self.dir, "up", "5", *options)[0], 1)
        self.do("up 1", "cli get /after", "down", "up 3", "cli -server 3 get /after")
        self.assertEqual(self.copies(), ["zoo3/damaged-1"])


class FailedLedger(Case):
    def test_no_state_of_the_file_ends_a_process(self):
        def overwrite():
            with ledger.open("r+b") as f:
                f.seek(8)
                f.write(b"\x7f" * 20000)

        self.begin()
        ledger = Path(self.dir, "run/ledger")
        damages = {"empty": lambda: os.truncate(ledger, 0), "header only": lambda: os.truncate(ledger, 16384), "overwritten": overwrite,
                   "deleted": ledger.unlink}
        for name, damage in damages.items():
            with self.subTest(name):
                damage()
                self.do("cli create /next", "assert serving = 3", "kill leader")
                self.assert_lost(0, exact=False)
                self.do("reset")
                self.assert_lost(0)

    def test_the_logs_replace_the_file_until_down(self):
        self.begin()
        os.truncate(Path(self.dir, "run/ledger"), 0)
        self.do("status", "cli create /next", "lose-data all", "down", "up")
        self.assert_lost(3, "/paid", "/later", "/next", exact=False)

    def test_a_limit_for_the_size_of_files(self):
        """The unit of `ulimit -f` is 512 or 1024 bytes."""
        self.dir = self.cluster()
        subprocess.run(["sh", "-c", 'ulimit -f 4000 && exec "$0" -C "$1" up 3 --fast', program("pseudo-cluster"), self.dir],
                       cwd=self.folder, env=self.env, check=True, capture_output=True, timeout=DEADLINE)
        self.assert_lost(0, exact=False)
        self.do("down", "reset", "up")
        self.assert_lost(0)


class Apache(Case):
    @harness.peers
    def test_the_logs_prove_a_loss(self):
        self.need_apache()
        self.begin("--engine", "apache", "--timeout", "150s")
        self.do("kill leader --timeout 150s")
        self.assert_lost(0)
        self.create("/last")
        running = [str(server["id"]) for server in self.status(self.dir)["servers"] if server["pid"]]
        self.do(f"lose-data {','.join(running)} --timeout 150s")
        self.assert_lost(3, "/paid", "/later", "/last")

        self.do("cli create /after", "down")
        self.choose("return", "--timeout", "150s")
        self.do("cli get /paid")

        self.do("down --clean")
        self.assertFalse(Path(self.dir, "data").exists())
