"""Tests `snapshot`, the event `loaded` and the columns of `log --server all`. The judge is Python's sqlite3, which reads the servers' files.

SEEDS=50 FIRST_SEED=100 runs other sequences."""
import contextlib
import os
import random
import shutil
import sqlite3
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import harness
import launcher_case
from ensemble import wait_for

IDS = (1, 2, 3)


def query(file, sql):
    with contextlib.closing(sqlite3.connect(file.as_uri() + "?mode=ro", uri=True)) as db:
        return db.execute(sql).fetchall()


class Case(launcher_case.Case):
    def start(self, *options, name="c"):
        self.c = self.cluster(name)
        return self.ok(self.c, "up", *options)

    def files(self, sid):
        return Path(self.c, f"data/zoo{sid}/version-2")

    def snapshots(self, sid):
        return {int(file.name.split(".")[1], 16): file for file in self.files(sid).glob("snapshot.*.db")}

    def log(self, sid, is_down):
        """Returns the zxid after which the log begins, and its records by zxid. A copy keeps the files of a crash untouched."""
        with tempfile.TemporaryDirectory(dir=self.folder) as scratch:
            folder = shutil.copytree(self.files(sid), Path(scratch, "copy")) if is_down else self.files(sid)
            meta = dict(query(folder / "log.sqlite", "select key, value from meta"))
            return meta.get("base", 0), dict(query(folder / "log.sqlite", "select zxid, record from log"))

    def on_disk(self, sid):
        """Returns the fields of `loaded` that follow from the files of a server that is down."""
        snapshot = max(self.snapshots(sid), default=None)
        later = [zxid for zxid in self.log(sid, True)[1] if zxid > (snapshot or 0)]
        return {"snapshot": None if snapshot is None else hex(snapshot), "zxid": hex(max(later, default=snapshot or 0)),
                "transactions": len(later), "damaged": 0}

    def loaded(self, *command):
        events = [event for event in self.objects(self.c, *command) if event.get("fact") == "loaded"]
        return {event["sid"]: {key: event[key] for key in ("snapshot", "zxid", "transactions", "damaged")} for event in events}

    def check_restart(self, ids):
        expected = {sid: self.on_disk(sid) for sid in ids}
        self.assertEqual(self.loaded("restart", ",".join(map(str, ids))), expected)

    def check_snapshot(self, ids, paths, *target):
        written = self.done(self.c, "snapshot", *target)["snapshots"]
        self.assertEqual([snapshot["id"] for snapshot in written], list(ids))
        for snapshot in written:
            file = self.snapshots(snapshot["id"])[int(snapshot["zxid"], 16)]
            stored = {path for path, in query(file, "select path from znode")}
            self.assertLessEqual(set(paths), stored)
            self.assertEqual(snapshot["znodes"], len(stored))


class Snapshot(Case):
    def refused(self, cause, *target):
        self.assertIn(cause, self.done(self.c, "snapshot", *target, code=4)["error"])

    def test_it_waits_for_a_server_that_is_behind(self):
        self.start("3", "--observers", "1")
        self.ok(self.c, "slow", "1,4", "--delay", "500ms")
        self.ok(self.c, "cli", "-server", "3", "create", "/late")
        self.check_snapshot((1, 2, 3, 4), ["/late"])

    def test_commands_overlap_with_each_other_and_with_snap_count(self):
        self.start("1", "--set", "snapCount=2")
        self.ok(self.c, "disk", "1", "slow", "20ms")

        def write_and_check(path):
            self.ok(self.c, "cli", "create", path)
            self.check_snapshot([1], [path])

        with ThreadPoolExecutor(3) as pool:
            list(pool.map(write_and_check, [f"/n{i}" for i in range(6)]))

    def test_a_server_that_misses_a_write_does_not_succeed(self):
        self.start("3")
        self.ok(self.c, "isolate", "1", "--no-wait")
        self.ok(self.c, "cli", "-server", "3", "create", "/missed")
        self.done(self.c, "snapshot", "1", "--timeout", "200ms", code=5)
        self.assertEqual(self.snapshots(1), {})

    def test_refusals_name_the_cause_and_change_nothing(self):
        self.start("3")
        self.ok(self.c, "pause", "1")
        self.refused("paused", "1,2")
        self.ok(self.c, "kill", "1")
        self.refused("down", "1")
        self.ok(self.c, "disk", "2", "full")
        self.refused("full")
        self.ok(self.c, "kill", "3", "--no-wait")
        self.refused("leader")
        self.assertEqual([self.snapshots(sid) for sid in IDS], [{}, {}, {}])

    def test_a_failed_write_is_an_error(self):
        self.start("1")
        zxid = self.done(self.c, "snapshot")["snapshots"][0]["zxid"]
        obstacle = self.files(1) / f"snapshot.{zxid[2:]}.db.tmp"
        obstacle.mkdir()
        self.assertIn(obstacle.name, self.done(self.c, "snapshot", code=1)["error"])

    @harness.nightly
    def test_beside_apache(self):
        self.need_apache()
        self.start("3")
        self.ok(self.c, "restart", "1", "--engine", "apache")
        self.ok(self.c, "cli", "-server", "1", "create", "/mixed")
        self.refused("Apache")
        self.check_snapshot((2, 3), ["/mixed"], "2,3")


class Loaded(Case):
    def test_a_damaged_snapshot_is_skipped(self):
        self.start("1")
        for path in "/a", "/b":
            self.ok(self.c, "cli", "create", path)
            self.ok(self.c, "snapshot")
        self.ok(self.c, "kill", "1")
        older, newer = sorted(self.snapshots(1))
        self.snapshots(1)[newer].write_bytes(b"damaged")

        expected = {"snapshot": hex(older), "zxid": hex(newer), "transactions": newer - older, "damaged": 1}
        self.assertEqual(self.loaded("restart", "1"), {1: expected})
        self.assertIn("skipped 1 damaged snapshot", " ".join(self.ok(self.c, "timeline").split()))
        self.assertIn(f"loaded snapshot={older:#x} zxid={newer:#x}", self.ok(self.c, "logs", "1"))

    def test_an_uncommitted_transaction_is_counted(self):
        self.start("3")
        zk = self.kazoo(self.leader(self.c)["client"])
        self.ok(self.c, "snapshot")
        self.ok(self.c, "pause", "1,2")
        zk.create_async("/uncommitted")
        wait_for("the proposal", lambda: query(self.files(3) / "log.sqlite", "select 1 from log where path = '/uncommitted'"))
        self.ok(self.c, "kill", "all")
        self.assertEqual([self.on_disk(sid)["transactions"] for sid in IDS], [0, 0, 1])
        self.check_restart(IDS)

    def test_up_reports_recovered_data_and_fits_on_a_screen(self):
        self.assertNotIn("recovered", self.start("7"))
        self.ok(self.c, "down")
        zxid = max(int(self.on_disk(sid)["zxid"], 16) for sid in range(1, 8))

        lines = self.ok(self.c, "up").replace(self.c, "c").splitlines()
        self.assertRegex(lines[1], f"^7 servers recovered .* {zxid:#x}$")
        self.assertLess(sum(1 + len(line) // 81 for line in lines), 24)
        self.assertNotIn("recovered", self.ok(self.c, "up"))


class Sequences(Case):
    def check_columns(self, down):
        def stable_reading():
            """A follower may still be writing, so the files must be the same before and after the command."""
            logs = {sid: self.log(sid, sid in down) for sid in IDS}
            lines = self.objects(self.c, "log", "--server", "all")
            return logs == {sid: self.log(sid, sid in down) for sid in IDS} and (logs, lines)

        logs, lines = wait_for("logs that do not change", stable_reading)
        transactions = {row for _, rows in logs.values() for row in rows.items()}
        expected = [(zxid, [sid for sid in IDS if logs[sid][1].get(zxid) == record], [sid for sid in IDS if zxid <= logs[sid][0]])
                    for zxid, record in transactions]
        self.assertCountEqual([(int(line["zxid"], 16), line["servers"], line["begins_later"]) for line in lines], expected)

    def play(self, seed, rounds):
        """Each round has all actions in a random order. At most one server is down between two actions, so no write is lost."""
        rnd = random.Random(seed)
        self.start("3", "--set", f"snapCount={rnd.choice([10, 100000])}", name=f"seed{seed}")
        paths, down = [], []
        actions = ["write", "write", "snapshot", "snapshot one", "kill", "kill", "blackout", "empty"]
        for action in [action for _ in range(rounds) for action in rnd.sample(actions, len(actions))]:
            if down and action in ("kill", "empty"):
                self.check_restart([down.pop()])
            running = [sid for sid in IDS if sid not in down]
            sid = rnd.choice(running)

            if action == "write":
                paths.append(f"/n{len(paths)}")
                self.ok(self.c, "cli", "-server", str(sid), "create", paths[-1])
            elif action == "snapshot":
                self.check_snapshot(running, paths)
            elif action == "snapshot one":
                self.check_snapshot([sid], paths, str(sid))
            elif action == "kill":
                self.ok(self.c, "kill", str(sid), *rnd.choice([[], ["--power-loss"]]))
                down = [sid]
            elif action == "blackout":
                self.ok(self.c, "kill", "all", "--power-loss")
                self.check_columns(IDS)
                self.check_restart(IDS)
                down = []
            else:
                self.assertEqual(self.loaded("lose-data", str(sid)), {sid: {"snapshot": None, "zxid": "0x0", "transactions": 0, "damaged": 0}})
            self.ok(self.c, "wait", "serving")
            self.check_columns(down)
        self.ok(self.c, "down")

    @harness.slow
    def test_one_sequence(self):
        self.play(1, rounds=2)

    @harness.nightly
    def test_many_sequences(self):
        first = int(os.environ.get("FIRST_SEED", "2"))
        for seed in range(first, first + int(os.environ.get("SEEDS", "10"))):
            with self.subTest(seed=seed):
                self.play(seed, rounds=4)
