"""Tests which state survives the restart of servers, and which data win when a stopped ensemble starts."""
import contextlib
import fcntl
import glob
import json
import os
import re
import shlex
import shutil
import signal
import socket
import sqlite3
import subprocess
import sys
from pathlib import Path

import advice
import harness
import launcher_case
import needs
import wire
from ensemble import DEADLINE, Ensemble, program, wait_for


class Case(launcher_case.Case):
    def with_znode(self, *options):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--fast", *options)
        self.ok(folder, "cli", "create", "/paid", "1")
        self.ok(folder, "cli", "create", "/later", "1")
        return folder

    def empty(self, folder, *ids):
        for i in ids:
            shutil.rmtree(Path(folder, f"data/zoo{i}/version-2"))

    def write(self, folder, count):
        host, _, port = self.leader(folder)["client"].rpartition(":")
        with wire.Conn((host, int(port))) as client:
            client.connect()
            for _ in range(count):
                client.set("/paid", b"x")


class DataWin(Case):
    def with_slow_zoo1(self):
        folder = self.with_znode()
        self.ok(folder, "restart", "1", "--set", "startWait=300")
        return folder

    def assert_zoo1_wins(self, folder, *command):
        code, _, err = self.pc(folder, *command)
        self.assertEqual(code, 0, err)
        self.assertRegex(err, "zoo2, zoo3 .* zoo1")
        self.assertEqual(self.status(folder)["leader"], 1)
        self.ok(folder, "cli", "get", "/paid")

    def test_empty_servers_wait_for_a_slow_one(self):
        folder = self.with_slow_zoo1()
        self.ok(folder, "down")
        self.empty(folder, 2, 3)
        self.assert_zoo1_wins(folder, "up")

    @harness.slow
    def test_each_command_that_starts_servers(self):
        folder = self.with_slow_zoo1()
        for stop, start in ("stop all", "restart all"), ("kill all", "heal"), ("stop all", "up"), ("stop all", "restart all --set snapCount=999"):
            self.ok(folder, *stop.split())
            self.empty(folder, 2, 3)
            self.assert_zoo1_wins(folder, *start.split())

    def test_a_rolling_restart_begins_with_the_data(self):
        folder = self.with_znode()
        self.ok(folder, "stop", "all")
        self.empty(folder, 1, 2)
        steps = self.done(folder, "restart", "all", "--rolling")["steps"]
        self.ok(folder, "cli", "get", "/paid")
        self.assertEqual([step["id"] for step in steps], [3, 1, 2])

    def test_older_data_wait_for_a_slow_server(self):
        folder = self.with_slow_zoo1()
        self.ok(folder, "stop", "2")
        self.ok(folder, "cli", "create", "/newest", "1")
        self.ok(folder, "stop", "all")
        self.empty(folder, 3)
        self.ok(folder, "restart", "all")
        self.ok(folder, "cli", "get", "/newest")

    def test_no_empty_quorum_if_the_only_data_cannot_be_loaded(self):
        folder = self.with_znode()
        self.ok(folder, "down")
        self.empty(folder, 2, 3)
        log = Path(folder, "data/zoo1/version-2/log.sqlite")
        intact = log.read_bytes()
        log.write_bytes(b"x" * len(intact))
        for _ in range(2):
            self.assertEqual(self.pc(folder, "up")[0], 1)
            self.assertEqual(json.loads(self.pc(folder, "status", "--json")[1])["running"], 1)

        log.write_bytes(intact)
        self.assert_zoo1_wins(folder, "up")

    def test_an_isolated_empty_server_does_not_block_the_others(self):
        folder = self.with_znode()
        self.ok(folder, "kill", "all")
        self.ok(folder, "isolate", "3")
        self.empty(folder, 2, 3)
        self.assert_zoo1_wins(folder, "start", "all")

    def test_no_empty_quorum_if_the_only_data_are_cut_off(self):
        folder = self.with_znode()
        self.ok(folder, "stop", "all")
        self.ok(folder, "isolate", "1")
        self.empty(folder, 2, 3)
        code, _, err = self.pc(folder, "restart", "all")
        self.assertEqual((code, "zoo2 stays down" in err), (1, True), err)
        self.ok(folder, "heal", "--all")
        self.ok(folder, "cli", "get", "/paid")

    def assert_refused_until(self, folder, refused, remedy):
        for command in refused:
            code, _, err = self.pc(folder, *command.split())
            self.assertEqual((code, "zoo3" in err), (1 if command == "up" else 4, True), (command, err))
        for command in *remedy, "cli get /paid":
            self.ok(folder, *command.split())

    def test_no_empty_quorum_while_the_only_data_are_paused(self):
        folder = self.with_znode()
        self.ok(folder, "stop", "1,2")
        self.ok(folder, "pause", "3")
        self.empty(folder, 1, 2)
        self.assert_refused_until(folder, ["start 1,2", "up", "heal 1,2"], ["resume 3", "start 1,2"])

    def test_a_paused_empty_server_can_complete_an_empty_quorum(self):
        folder = self.with_znode()
        self.ok(folder, "kill", "all")
        self.empty(folder, 1, 2)
        self.ok(folder, "start", "1")
        self.ok(folder, "pause", "1")
        self.assert_refused_until(folder, ["start 2"], ["start 2,3", "resume 1"])

    def test_an_empty_server_does_not_elect_older_data(self):
        folder = self.with_znode()
        for command in "kill 1", "cli create /newest 1", "kill all":
            self.ok(folder, *command.split())
        self.empty(folder, 2)
        self.assert_refused_until(folder, ["start 1,2"], ["start 3", "start 1,2", "cli get /newest"])

    def test_a_deferred_server_can_be_killed(self):
        folder = self.with_slow_zoo1()
        self.ok(folder, "stop", "all")
        self.empty(folder, 2, 3)
        self.ok(folder, "restart", "all", "--no-wait")
        self.ok(folder, "kill", "2")
        self.ok(folder, "wait", "leader")
        self.assertEqual(self.servers(folder)["zoo2"]["state"], "down")

    @harness.peers
    def test_apache(self):
        self.need_apache()
        folder = self.with_znode("--engine", "apache")
        self.ok(folder, "down")
        self.empty(folder, 2, 3)
        self.assert_zoo1_wins(folder, "up", "--engine", "apache", "--timeout", "150s")


class SafeAdvice(Case):
    """Each test ends with the advice of `why` or of a failed command, after which /paid must exist."""

    def prepare(self, *commands, empty=(1, 2)):
        folder = self.with_znode()
        for command in commands:
            self.ok(folder, *command.split())
        self.empty(folder, *empty)
        return folder

    def follow(self, folder, message):
        advice.follow(message, self.env)
        self.ok(folder, "cli", "get", "/paid")
        self.assertTrue(all(server["serving"] for server in self.servers(folder).values()))

    def why(self, folder, *server):
        return self.objects(folder, "why", *server)[0]

    def failure(self, folder, exit_code, *command):
        code, out, _ = self.pc(folder, "--json", *command, "--timeout", "20s")
        self.assertEqual(code, exit_code, out)
        return json.loads(out.splitlines()[-1])

    def test_why_starts_the_server_with_the_data(self):
        folder = self.prepare("stop all")
        self.ok(folder, "restart", "1")
        self.assertEqual(self.status(folder)["newest_data"], {"servers": [3], "rivals": [], "abandoned": [], "can_win": True})
        self.assertEqual(self.why(folder, "2")["commands"], self.why(folder)["commands"])
        self.follow(folder, self.why(folder))

    def test_why_stops_empty_servers_before_it_connects_them(self):
        folder = self.prepare("kill all", "isolate 1")
        self.ok(folder, "restart", "1,2")
        self.follow(folder, self.why(folder))

    def test_heal_resumes_an_empty_server_after_the_election(self):
        folder = self.prepare("restart 3 --set startWait=300", "kill all")
        for command in "start 1", "pause 1", "restart 2":
            self.ok(folder, *command.split())
        self.follow(folder, self.failure(folder, 4, "heal", "1"))

    def test_why_keeps_the_writes_after_a_loss(self):
        """zoo1 has a later epoch than the new history, and would win an election."""
        for absent in "stop 1", "pause 1":
            folder = self.cluster()
            for command in "up 3 --fast", "restart all", absent, "lose-data 2,3", "cli create /paid 1", "kill 2":
                self.ok(folder, *command.split())
            self.follow(folder, self.why(folder))
            self.assertTrue(Path(folder, "data/zoo1/damaged-1").exists())

    def test_why_keeps_the_writes_after_a_loss_without_a_ledger(self):
        folder = self.cluster()
        for command in "up 3 --fast", "down":
            self.ok(folder, *command.split())
        Path(folder, "run/ledger").unlink()
        Path(folder, "run/ledger").mkdir()
        for command in "up", "restart all", "stop 1", "lose-data 2,3", "cli create /paid 1", "kill 2":
            self.ok(folder, *command.split())
        self.follow(folder, self.why(folder))

    def test_a_restored_server_is_not_complete(self):
        folder = self.cluster()
        data, backup = Path(folder, "data/zoo2/version-2"), Path(folder, "backup")
        self.ok(folder, "up", "3", "--fast")
        self.ok(folder, "stop", "1,2")
        shutil.copytree(data, backup, symlinks=True)
        for command in "start 2", "cli create /paid 1", "kill all":
            self.ok(folder, *command.split())
        shutil.rmtree(data)
        backup.rename(data)
        self.follow(folder, self.failure(folder, 4, "start", "1,2"))

    def test_up_does_not_wait_for_a_server_that_it_leaves_down(self):
        folder = self.prepare("kill 1,2", "isolate 3")
        code, _, err = self.pc(folder, "up")
        self.assertEqual(code, 1, err)
        self.follow(folder, err)

    def test_an_isolated_leader_does_not_count_as_a_leader(self):
        folder = self.prepare("isolate 3 --no-wait", "kill 1,2 --no-wait")
        self.follow(folder, self.failure(folder, 1, "start", "1,2"))

    def test_a_rolling_restart_reports_a_crash_of_an_earlier_step(self):
        folder = self.prepare("kill all", "disk 3 full")
        self.assertIn("zoo3", self.failure(folder, 1, "restart", "all", "--rolling")["error"])
        self.follow(folder, self.why(folder))

    def test_resume_does_not_suggest_the_start_of_an_empty_quorum(self):
        folder = self.prepare("kill all")
        self.ok(folder, "start", "1")
        self.follow(folder, self.failure(folder, 4, "resume", "2"))

    def test_a_rolling_restart_refuses_an_empty_quorum(self):
        folder = self.prepare("kill all")
        self.follow(folder, self.failure(folder, 4, "restart", "1,2", "--rolling"))


class SmallDisk(Case):
    @harness.slow
    def test_up_succeeds_only_if_its_status_is_healthy(self):
        """Some of these disks have room for the test write, but not for the end of its session."""
        def on_disk(size_kb, script):
            mount = needs.MOUNTS.command("sh", "-c", f"mount -t tmpfs -o size={size_kb}k small {folder} && {script}")
            return subprocess.run([*mount, program("pseudo-cluster")], env=self.env, capture_output=True, text=True, timeout=DEADLINE, check=False)

        folder = shlex.quote(self.cluster())
        exit_codes = set()
        for size_kb in *range(260, 460, 8), 4000:
            done = on_disk(size_kb, f'"$0" -C {folder} --json up 3 --ports auto --timeout 2s; code=$?; "$0" -C {folder} down >&2; exit $code')
            exit_codes.add(done.returncode)
            if done.returncode == 0:
                self.assertNotIn("crashed", done.stdout.splitlines()[-1], size_kb)
        self.assertLessEqual({0, 1}, exit_codes)


class DamagedSave(Case):
    def test_reset_changes_nothing(self):
        folder = self.with_znode()
        self.ok(folder, "save", "base")
        self.ok(folder, "cli", "create", "/newest", "1")
        with contextlib.closing(sqlite3.connect(next(Path(folder, "saves/base").glob("snapshot.*.db")))) as db, db:
            db.execute("update znode set cversion = 7 where path = '/paid'")

        pids = [server["pid"] for server in self.servers(folder).values()]
        self.assertEqual(self.pc(folder, "reset", "base")[0], 4)
        self.assertEqual([server["pid"] for server in self.servers(folder).values()], pids)

        self.ok(folder, "down")
        self.assertEqual(self.pc(folder, "reset", "base")[0], 4)

        interrupted = Path(folder, "run/reset")
        interrupted.write_text("base\n")
        self.assertEqual(self.pc(folder, "up")[0], 1)
        interrupted.unlink()
        self.ok(folder, "up")
        self.ok(folder, "cli", "get", "/newest")

    def test_reset_changes_no_server_if_the_folder_of_one_is_locked(self):
        folder = self.with_znode()
        self.ok(folder, "down")
        log = Path(folder, "data/zoo1/version-2/log.sqlite")
        before = log.read_bytes()

        locked = os.open(Path(folder, "data/zoo3/version-2"), os.O_RDONLY)
        self.addCleanup(os.close, locked)
        fcntl.flock(locked, fcntl.LOCK_EX)
        self.assertEqual(self.pc(folder, "reset")[0], 1)
        self.assertEqual(log.read_bytes(), before)


class LostMajority(Case):
    def return_after_loss(self, folder, verb):
        """Returns the messages of the command that starts zoo1 with the lost writes."""
        self.ok(folder, verb, "1")
        self.ok(folder, "lose-data", "2,3")
        code, _, err = self.pc(folder, "restart", "1")
        self.assertEqual(code, 0, err)
        self.assertNotEqual(self.pc(folder, "cli", "get", "/paid")[0], 0)

        # A stopped server gets a SNAP. A killed one gets a TRUNC, unless it had time to store that the write was committed.
        self.assertRegex(err, "warning: zoo1.* copy")
        return err

    def test_the_command_names_the_copy(self):
        err = self.return_after_loss(self.with_znode(), "stop")
        self.assertTrue(Path(re.search(r"zoo1.* is in (/.*damaged-1)", err)[1], "log.db").exists())

    def test_an_acknowledged_write_was_not_on_one_server_only(self):
        folder = self.with_znode()
        copy = re.search(r"zoo1.* copy.* (/.*damaged-1)", self.return_after_loss(folder, "kill"))[1]
        self.assertIn("paid", self.ok(folder, "log", "--server", copy))
        self.assertNotRegex(" ".join(self.ok(folder, "why").split()), r"/paid \S+ (was|is) on zoo1 only")

    def test_stepdown_in_an_earlier_epoch(self):
        folder = self.with_znode()
        for command in "stepdown", "lose-data all", "stepdown":
            self.ok(folder, *command.split())


class Restarts(Case):
    def test_replayed_transactions_count_towards_a_snapshot(self):
        folder = self.with_znode("--set", "snapCount=100")
        for _ in range(4):
            self.ok(folder, "restart", "all")
            self.write(folder, 35)
        wait_for("a snapshot", lambda: glob.glob(glob.escape(folder) + "/data/zoo3/version-2/snapshot.[1-9]*.db"))

    def test_an_exiting_server_counts_as_down(self):
        def thaw(pid):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)

        folder = self.with_znode()
        for command in "restart down", "start 1", "heal", "up":
            pid = self.servers(folder)["zoo1"]["pid"]
            os.kill(pid, signal.SIGSTOP)
            self.pc(folder, "stop", "1", "--timeout", "10ms")
            self.pc(folder, *command.split(), "--timeout", "10ms")
            thaw(pid)
            wait_for("zoo1 to serve after " + command, lambda: self.servers(folder)["zoo1"]["serving"])

    def test_an_observer_whose_request_to_connect_back_was_lost(self):
        ensemble = Ensemble(4, options={"cnxTimeout": 600000})
        self.addCleanup(ensemble.close)
        observer, killed = ensemble[1], ensemble[4]
        observer.observer = True
        for member in ensemble.members:
            ensemble.write_cfg(member)

        # No kill can be timed between the request and the connection, so the test receives the request in place of zoo4.
        with socket.create_server(("127.0.0.1", killed.election_port)) as listener:
            listener.settimeout(DEADLINE)
            observer.start()
            with listener.accept()[0] as request, request.makefile("rb") as hello:
                request.settimeout(DEADLINE)
                self.assertTrue(hello.read())

        ensemble[3].start()
        killed.start()
        observer.wait_serving()
        self.assertEqual(observer.mode(), "observer")

    @harness.slow
    def test_the_benchmark_measures_recoveries(self):
        script = Path(__file__).resolve().parents[2] / "bench/recovery"
        out = subprocess.check_output([sys.executable, script, "--actions", "40"], cwd=Path(program("pseudo-cluster")).parent, env=self.env,
                                      text=True, timeout=300)
        self.assertRegex(out, r"40 actions, .* [1-9]\d* recoveries")
