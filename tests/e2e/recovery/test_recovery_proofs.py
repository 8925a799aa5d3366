"""Tests that a recovery claims only what it can prove, plans before it acts, and continues the whole state."""
import contextlib
import os
import re
import shutil
import signal
import struct
import subprocess
from pathlib import Path

import advice
import harness
import launcher_case
from ensemble import DEADLINE, program, wait_for

# The offsets of fields in run/ledger.
FORMAT_AT, FORMAT_2_AT, BOOT_AT, HEADER = 0, 16040, 16056, 16384


class Case(launcher_case.Case):
    def start(self, *options):
        self.c = self.cluster()
        self.ok(self.c, "up", *options)
        self.do("cli create /kept")

    def do(self, *lines):
        for line in lines:
            self.ok(self.c, *line.split())

    def files(self, sid):
        return Path(self.c, f"data/zoo{sid}/version-2")

    def create(self, *paths):
        """Returns when each serving member has the writes."""
        self.do(*(f"cli create {path}" for path in paths))
        self.do(*(f"cli -server {row['id']} sync /" for row in self.status(self.c)["servers"] if row["serving"]))

    def spoil(self, mark, *sids, pattern="log.sqlite-wal"):
        """Changes the first byte of a text in the log."""
        for sid in sids:
            (log,) = [file for file in self.files(sid).glob(pattern) if mark in file.read_bytes()]
            with log.open("r+b") as file:
                os.pwrite(file.fileno(), b".", log.read_bytes().index(mark))

    def crash(self):
        status = self.status(self.c)
        for pid in [status["supervisor"]] + [row["pid"] for row in status["servers"] if row["pid"]]:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        self.pc(self.c, "down")

    def patch_ledger(self, offset, content):
        with Path(self.c, "run/ledger").open("r+b") as file:
            os.pwrite(file.fileno(), content, offset)

    def reboot(self):
        self.patch_ledger(BOOT_AT, struct.pack("=Q", 1))

    def verdict(self):
        lost = self.status(self.c)["lost_writes"]
        return lost["count"], lost["exact"]

    def assert_unknown_loss(self):
        self.do("up --no-start")
        self.done(self.c, "heal", code=1)
        self.assertEqual(self.status(self.c)["recovery"]["loss"], "unknown")
        self.do("heal --accept-loss", "cli get /kept", "down", "up")
        self.assertFalse(self.verdict()[1])


class Ledger(Case):
    def run_by_hand(self, *paths):
        address = self.status(self.c)["connect"]
        self.keep_ports(self.c)
        self.do("down")
        servers = [subprocess.Popen([program("zkserver"), "start-foreground", f"confs/zoo{sid}.cfg"], cwd=self.c, env=self.env,
                                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) for sid in (1, 2, 3)]
        try:
            zk = self.kazoo(address)
            for path in paths:
                zk.create(path)
            wait_for("the logs", lambda: all(paths[-1].encode() in (self.files(sid) / "log.sqlite-wal").read_bytes() for sid in (1, 2, 3)))
            zk.stop()
        finally:
            for server in servers:
                server.kill()
                server.wait(DEADLINE)

    def test_a_plain_up_after_a_reboot_makes_it_complete_again(self):
        self.start("3")
        self.crash()
        self.reboot()
        self.do("up", "assert lost-writes = 0")
        self.create("/late")
        self.do("damage 1,2 log", "heal", "assert lost-writes = 0")

    def test_a_single_server_and_a_new_size_need_no_ledger_either(self):
        self.start("1", "--fast")
        for size in "1", "3":
            self.crash()
            self.reboot()
            self.do(f"up {size}", "cli get /kept", "assert lost-writes = 0")

    def test_after_a_reboot_only_a_quorum_of_whole_disks_is_a_proof(self):
        self.start("3")
        self.create("/late")
        self.crash()
        self.reboot()
        self.spoil(b"/late", 1)
        self.do("up --no-start", "heal", "assert lost-writes = 0")

        self.create("/later")
        self.crash()
        self.reboot()
        self.spoil(b"/later", 1, 2)
        self.assert_unknown_loss()

        # The election has ended the doubt, although the verdict stays unknown.
        self.create("/last")
        self.do("damage 1,2 log", "heal")

    def test_a_clean_down_outlasts_a_reboot(self):
        self.start("3")
        self.create("/late")
        self.do("damage 1,2 log", "down")
        self.reboot()
        self.do("up --no-start", "heal", "assert lost-writes = 0")

    def test_an_election_with_emptied_disks_after_a_reboot_proves_nothing(self):
        self.start("3", "--fast")
        self.create("/late")
        self.crash()
        self.reboot()
        for sid in 1, 2:
            shutil.rmtree(self.files(sid))
        self.do("up", "cli get /late")
        self.assertEqual(self.verdict(), (0, False))

    def test_a_file_that_lacks_its_last_changes(self):
        self.start("3")
        earlier = Path(self.c, "run/ledger").read_bytes()
        self.create("/late")
        self.crash()
        self.patch_ledger(0, earlier)
        self.spoil(b"/late", 1, 2, 3)
        self.assert_unknown_loss()

    def test_a_run_by_hand(self):
        self.start("3")
        self.run_by_hand("/first")
        self.spoil(b"/first", 1)
        self.do("up --no-start", "heal", "assert lost-writes = 0")

        # The damage hides the whole run.
        self.run_by_hand("/second")
        for sid in 1, 2, 3:
            with (self.files(sid) / "log.sqlite-wal").open("r+b") as file:
                os.pwrite(file.fileno(), b"XXXXXXXX", 100)
        self.assert_unknown_loss()

    def test_format_1(self):
        self.start("3")
        self.create("/late")
        self.do("damage 1,2 log", "down")
        self.patch_ledger(FORMAT_AT, struct.pack("=q", 1))
        self.patch_ledger(FORMAT_2_AT, bytes(HEADER - FORMAT_2_AT))
        self.do("up --no-start", "heal", "assert lost-writes = 0", "lose-data all")
        self.assertEqual(self.verdict(), (2, True))
        self.assertEqual(struct.unpack_from("=q", Path(self.c, "run/ledger").read_bytes(), FORMAT_AT), (2,))


class Isolating(Case):
    def isolate_and_write(self, *options):
        """Only zoo2 and zoo3 have /paid."""
        self.start("3", *options)
        self.do("cli -server 1 sync /", "isolate 1", "cli -server 3 create /paid", "cli -server 3 ls /")


class HealTarget(Isolating):
    def pids(self):
        return [row["pid"] for row in self.status(self.c)["servers"]]

    def test_it_recovers_a_disk_that_the_target_needs(self):
        self.isolate_and_write("--fast")
        self.do("damage 3 log", "lose-data 2", "heal 1", "assert serving = 3", "cli get /paid", "assert lost-writes = 0")

    def test_it_stops_no_server_if_the_emptied_one_stays_isolated(self):
        self.isolate_and_write("--fast", "--tick", "100ms")
        self.do("isolate 2", "lose-data 2")
        before = self.pids()
        self.do("heal 1", "cli -server 1 get /paid", "assert lost-writes = 0")
        self.assertEqual(self.pids(), before)

    def test_it_refuses_only_a_repair_that_allows_the_loss(self):
        self.isolate_and_write("--fast")
        self.do("kill 3", "lose-data 2", "slow-clients 2 --delay 1ms")
        self.spoil(b"/paid", 3)
        self.do("heal 2")
        self.assertEqual(self.done(self.c, "heal", "1", code=1)["commands"][0][-1], "--accept-loss")
        self.assertEqual(self.status(self.c)["servers"][0]["faults"]["cut_in"], [2, 3])
        self.do("heal 1 --accept-loss", "assert serving = 2", "assert lost-writes = 1")

    def test_a_server_stays_down_while_the_data_are_isolated(self):
        self.isolate_and_write("--fast", "--tick", "100ms")
        self.do("isolate 3", "lose-data 2")
        printed = self.ok(self.c, "heal", "1")
        self.assertEqual(sum(map(bool, self.pids())), 2)
        (line,) = advice.lines_of(printed)
        self.assertEqual(advice.paste(line, self.env).returncode, 0)
        self.do("assert serving = 3", "cli get /paid", "assert lost-writes = 0")

    def test_it_neither_awaits_nor_stops_a_loading_server(self):
        self.isolate_and_write("--tick", "100ms")
        self.do("disk 2 slow 60s", "lose-data 2 --no-wait")
        loading = self.pids()[1]
        command = [program("pseudo-cluster"), "-C", self.c, "heal", "1"]
        with subprocess.Popen(command, env=self.env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as heal:
            try:
                wait_for("the end of the isolation", lambda: not self.status(self.c)["servers"][0].get("faults"))
                self.assertEqual(self.pids()[1], loading)
                self.do("assert state 2 = starting")
            finally:
                self.do("kill 2")
            self.assertEqual(heal.wait(DEADLINE), 0)
        self.do("cli -server 1 get /paid")

    def test_it_does_not_await_a_server_that_reaches_only_the_leader(self):
        self.start("5", "--fast", "--tick", "100ms")
        self.do("assert leader = zoo5", "partition 1 / 2,3,4,5", "wait state 1 = electing", "heal 5", "assert serving = 4")


class PlanFirst(Isolating):
    def test_a_damaged_disk_has_the_last_write(self):
        self.isolate_and_write()
        self.do("damage 3 log", "lose-data 2")
        self.do("heal", "assert serving = 3", "cli get /paid", "assert lost-writes = 0")

    def test_a_stopped_server_has_the_last_write(self):
        self.isolate_and_write()
        self.do("kill 3", "lose-data 2", "heal", "assert serving = 3", "cli get /paid", "assert lost-writes = 0")

    def test_the_faults_stay_without_consent(self):
        self.isolate_and_write()
        self.do("kill 3", "lose-data 2")
        self.spoil(b"/paid", 3)
        self.assertEqual(self.done(self.c, "heal", code=1)["commands"][0][-1], "--accept-loss")
        self.assertTrue(self.status(self.c)["faults"])
        self.do("heal --accept-loss", "assert serving = 3", "assert lost-writes = 1")

    def test_up_consults_a_damaged_observer(self):
        for has_ledger in True, False:
            with self.subTest(has_ledger=has_ledger):
                self.start("3", "--observers", "1")
                self.create("/late")
                self.do("cli -server 4 ls /", "damage 4 log", "down")
                for sid in 1, 2, 3:
                    shutil.rmtree(self.files(sid))
                if not has_ledger:
                    Path(self.c, "run/ledger").unlink()
                self.assertIn("heal", self.objects(self.c, "up", code=1)[-1]["commands"][0])
                self.do("heal" if has_ledger else "heal --accept-loss", "cli get /late", "down --clean")

    def test_up_consults_an_observer_that_has_only_some_of_the_missing_writes(self):
        self.start("3", "--observers", "1", "--fast")
        self.do("cli -server 1 sync /", "stop 1")
        self.create("/late")
        self.do("stop 4", "cli create /lost", "down")
        for sid in 2, 3:
            shutil.rmtree(self.files(sid))
        self.assertEqual(self.objects(self.c, "up", code=1)[-1]["commands"][0][-1], "--accept-loss")
        self.do("heal --accept-loss", "cli get /late", "assert lost-writes = 1")


class WholeState(Case):
    def miss_elections(self):
        """zoo1 misses two elections, but no write. Returns the last epoch."""
        self.do("cli -server 1 sync /", "stop 1", "restart leader --timeout 90s", "restart leader --timeout 90s")
        return self.status(self.c)["epoch"]

    def test_a_client_reconnects_after_the_recovery(self):
        self.start("3", "--fast")
        self.do("save s", "reset s")
        epoch = self.miss_elections()
        zk = self.kazoo(self.status(self.c)["connect"])
        zk.exists("/kept")
        self.do("damage 2,3 snapshot", "heal")
        self.assertGreater(self.status(self.c)["epoch"], epoch)
        wait_for("the client", lambda: zk.connected)

    def test_the_epoch_rises_after_emptied_disks(self):
        self.start("3", "--fast")
        epoch = self.miss_elections()
        self.do("stop 2,3")
        for sid in 2, 3:
            shutil.rmtree(self.files(sid))
        self.do("heal", "assert lost-writes = 0")
        self.assertEqual(self.status(self.c)["epoch"], epoch + 1)

        self.do("partition 1 / 2 / 3", "lose-data all", "heal --accept-loss")
        self.assertEqual(self.status(self.c)["epoch"], epoch + 2)

    def test_up_raises_the_epoch_after_emptied_disks(self):
        self.start("3", "--fast")
        epoch = self.miss_elections()
        self.do("down")
        for sid in 2, 3:
            shutil.rmtree(self.files(sid))
        self.do("up", "cli get /kept", "assert lost-writes = 0")
        self.assertEqual(self.status(self.c)["epoch"], epoch + 1)

    def assert_config_follows(self, *options):
        self.start("3", "--reconfig", *options)
        self.do(*(f"{line} --timeout 90s" for line in ("add", "stop 1", "add", "remove 2", "remove 3", "kill 4,5")))
        for sid in 4, 5:
            shutil.rmtree(self.files(sid))
        self.do("heal --timeout 90s")
        for sid in 1, 4, 5:
            self.do(f"cli -server {sid} sync /")
            self.assertEqual(re.findall(r"(?m)^server\.(\d+)", self.ok(self.c, "cli", "-server", str(sid), "config")), ["1", "4", "5"])

    def test_the_config_lists_the_present_members(self):
        self.assert_config_follows("--fast")

    @harness.nightly
    def test_the_config_of_apache(self):
        self.need_apache()
        self.assert_config_follows("--engine", "apache", "--timeout", "90s")


class Apache(Case):
    def begin(self, servers):
        self.need_apache()
        self.start(servers, "--engine", "apache", "--set", "preAllocSize=64", "--timeout", "90s")

    def next_log(self, sid):
        zxid = int(self.servers(self.c)[f"zoo{sid}"]["zxid"], 16)
        return self.files(sid) / f"log.{zxid + 1:x}"

    def assert_cause(self, sid, cause):
        self.assertRegex(self.servers(self.c)[f"zoo{sid}"]["damage"]["text"], cause)
        self.assertRegex(" ".join(self.ok(self.c, "why", str(sid)).split()), cause)

    def assert_heals(self, sid, cause):
        """A release that accepts the files needs no repair."""
        if self.pc(self.c, "start", str(sid), "--timeout", "90s")[0] != 0:
            self.assert_cause(sid, cause)
            self.assertRegex(" ".join(self.ok(self.c, "timeline").split()), cause)
            self.do("heal --timeout 90s")
        self.do(f"cli -server {sid} get /kept", "assert lost-writes = 0")

    @harness.peers
    def test_files_that_have_the_whole_history(self):
        self.begin("1")
        self.do("kill 1 --no-wait", "wait running = 0")
        (self.files(1) / "snapshot.0").unlink()
        self.assert_heals(1, "snapshot")

        self.do("cli create /second", "kill 1 --no-wait", "wait running = 0")
        self.next_log(1).touch()
        self.assert_heals(1, "empty")

        self.do("cli create /third", "kill 1 --no-wait", "wait running = 0")
        self.spoil(b"/second", 1, pattern="log.*")
        self.assert_heals(1, "older log")
        self.do("cli get /second", "cli get /third")

    @harness.peers
    def test_epochs_that_are_missing_or_too_low(self):
        self.begin("3")
        self.create("/late")
        self.do("stop 1", "restart leader --timeout 90s", "kill all")
        epoch = int((self.files(2) / "currentEpoch").read_text())
        (self.files(1) / "currentEpoch").write_text("0")
        (self.files(2) / "acceptedEpoch").write_text("0")
        (self.files(3) / "acceptedEpoch").write_text("0")
        (self.files(3) / "currentEpoch").unlink()
        self.pc(self.c, "start", "all", "--timeout", "90s")
        for sid, cause in (1, "currentEpoch"), (2, "acceptedEpoch"), (3, "acceptedEpoch"):
            self.pc(self.c, "restart", str(sid), "--timeout", "90s")
            self.assert_cause(sid, cause)
        self.do("heal --timeout 90s", "assert serving = 3", "cli get /late", "assert lost-writes = 0")
        self.assertGreater(self.status(self.c)["epoch"], epoch)

    @harness.peers
    def test_a_term_that_nobody_has_recorded(self):
        self.begin("1")
        self.crash()
        self.do("up --timeout 90s", "assert lost-writes = 0", "cli create /late")
        self.crash()
        self.spoil(b"/late", 1, pattern="log.*")
        self.assert_unknown_loss()
