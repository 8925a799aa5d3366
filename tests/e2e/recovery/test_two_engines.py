"""Tests data folders that both engines use: neither zkserver nor Apache ZooKeeper may serve an empty or an older tree."""

from __future__ import annotations

import json
import os
import re
import shutil
from pathlib import Path

import advice
import folder_case
import harness
import launcher_case
from ensemble import ports
from folder_case import REFUSES
from zkserver_case import zkserver

BARRIER = "snapshot.-2.data-of-zkserver--convert-with--pseudo-cluster-export--apache"
EXIT_DATA_DIR = 3


class Barrier(folder_case.Case):
    def barrier(self) -> Path:
        return Path(self.top, "data/version-2", BARRIER)

    def test_a_start_writes_it_if_it_is_missing_or_incomplete(self) -> None:
        self.prepare(log_dir="log")
        whole = self.barrier().read_bytes()
        self.assertTrue(whole.endswith(b"\0\0\0\1/"))
        self.assertEqual(list(Path(self.top, "log").rglob("snapshot.*")), [])  # Apache rejects a snapshot in dataLogDir
        for habit in "rm", ": >":
            self.check(f"{habit} data/version-2/{BARRIER}", "ab")
            self.assertEqual(self.barrier().read_bytes(), whole)

    def test_a_failure_is_only_logged(self) -> None:
        self.prepare()
        self.check(f"cd data/version-2; rm {BARRIER}; mkdir {BARRIER}", "ab", BARRIER)

    def test_it_is_never_the_newest_snapshot(self) -> None:
        self.prepare(snapCount=2, tickTime=60000)
        self.check(f"rm data/version-2/{BARRIER}; touch -t 200001010000 data/version-2/snapshot.*", "ab")
        oldest = min(self.barrier().parent.glob("snapshot.*"), key=os.path.getmtime)
        self.assertEqual(oldest, self.barrier())

    @harness.peers
    def test_apache_exits_and_logs_its_name(self) -> None:
        for log_dir, options in ("data", {}), ("log", {}), ("data", {"snapCount": 2}):
            self.prepare(log_dir=log_dir, **options)
            self.m.engine = "apache"
            self.assertIs(self.run_server(), REFUSES)
            self.assertIn(BARRIER, self.output)
            self.m.engine = "ours"
            self.assertEqual(self.run_server(), "ab")


class Case(launcher_case.Case):
    """One server with the user's zoo.cfg. `export --apache` writes the files of Apache ZooKeeper."""

    def configure(self, log_dir: str = "my data") -> None:
        self.at = self.cluster()
        self.data, self.log = Path(self.at, "my data"), Path(self.at, log_dir)
        self.cfg = str(Path(self.at, "zoo.cfg"))
        settings = f"dataDir={self.data}\ndataLogDir={self.log}\nclientPort={ports.take()}\nadmin.enableServer=false\nforceSync=no\n"
        Path(self.cfg).write_text(settings + "tickTime=200\npreAllocSize=16\nextendedTypesEnabled=true\n")
        self.addCleanup(zkserver, "stop", self.cfg)

    def place_apache_files(self, source: str) -> None:
        """Adds the present state of a cluster to the files of Apache ZooKeeper."""
        exported = Path(self.folder, "exported")
        self.ok(source, "export", "--apache", str(exported))
        for file in exported.glob("version-2/*"):
            folder = (self.log if file.name.startswith("log.") else self.data) / "version-2"
            folder.mkdir(parents=True, exist_ok=True)
            shutil.copy(file, folder)
        shutil.rmtree(exported)

    def imported(self, log_dir: str = "my data") -> str:
        """Imports /a and an ephemeral child. Returns the cluster that stands for Apache ZooKeeper."""
        self.configure(log_dir)
        source = self.up(1, "source")
        self.owner = self.kazoo(self.status(source)["connect"])
        self.owner.create("/a/ephemeral", ephemeral=True, makepath=True)
        self.place_apache_files(source)
        self.assertEqual(zkserver("import", self.cfg)[0], 0)
        return source

    def forget_the_import(self) -> None:
        """Leaves the file as an import without a record writes it."""
        guard = self.data / "version-2/snapshot.-2"
        record, text = guard.read_bytes().split(b"\n", 1)
        self.assertRegex(record, rb"^import 1 zxid=\w+ znodes=\w+ files=\w+$")
        guard.write_bytes(text)

    def serve(self, *commands: str, engine: str = "zkserver") -> str:
        """Runs the server and the commands of `cli`. Returns the names of the znodes below /."""
        self.ok(self.at, "up", self.cfg, "--engine", engine, "--timeout", "2m")
        for command in commands:
            self.ok(self.at, "cli", *command.split())
        names = re.findall(r"\w+", self.ok(self.at, "cli", "ls", "/"))
        self.ok(self.at, "down")
        return "".join(sorted(name for name in names if name != "zookeeper"))

    def refusal(self, engine: str) -> str:
        """Returns the message with which `up` refuses the engine, or "". A dry run starts no Java."""
        status, _, err = self.pc(self.at, "up", self.cfg, "--engine", engine, "--dry-run")
        self.assertIn(status, (0, 1), err)
        return err if status else ""

    def paste(self, command: str) -> None:
        done = advice.paste(command, cwd=self.folder)
        self.assertEqual(done.returncode, 0, command + done.stdout + done.stderr)

    def advises_deletion(self) -> bool:
        """Examines the server's warning about the files of Apache ZooKeeper."""
        [warning] = [line for line in Path(self.at, "logs/zoo1.log").read_text().splitlines() if "log.<zxid>" in line]
        return "delete" in warning


def moves(message: str) -> list[str]:
    return re.findall(r"`(\(cd .*?)`", message)


class NewerApache(Case):
    def with_both_changed(self, log_dir: str = "my data") -> None:
        source = self.imported(log_dir)
        self.assertEqual(self.serve("create /o"), "ao")
        self.ok(source, "cli", "create", "/n")
        self.place_apache_files(source)

    def test_up_refuses_and_names_the_way_to_apaches_data(self) -> None:
        self.with_both_changed()
        self.paste(moves(self.refusal("zkserver"))[0])
        self.assertEqual(self.serve(), "an")
        [kept] = self.data.glob("zkserver.*")
        self.assertIn("/o", self.ok(None, "export", "-", "--server", str(kept)))

    @harness.slow
    def test_up_refuses_and_names_the_way_to_our_data(self) -> None:
        self.with_both_changed()
        self.paste(moves(self.refusal("zkserver"))[1])
        self.assertEqual(self.serve(), "ao")
        [kept] = self.data.glob("apache.*")
        self.assertIn("/n", self.ok(None, "export", "-", "--server", str(kept)))
        self.assertTrue((self.data / "version-2" / BARRIER).exists())

    def check_start_by_hand(self, choice: int, znodes: str) -> None:
        self.with_both_changed("my log")
        status, _, err = zkserver("start", self.cfg)
        self.assertEqual(status, EXIT_DATA_DIR, err)
        self.paste(moves(err)[choice])
        self.assertEqual(self.serve(), znodes)

    @harness.slow
    def test_zkserver_refuses_and_names_the_way_to_apaches_data(self) -> None:
        self.check_start_by_hand(0, "an")

    def test_zkserver_refuses_and_names_the_way_to_our_data(self) -> None:
        self.check_start_by_hand(1, "ao")

    def test_a_backup_has_the_writes_of_apache(self) -> None:
        source = self.imported()
        self.assertEqual(self.serve(), "a")
        self.ok(source, "cli", "create", "/newer")
        self.place_apache_files(source)
        for command in ["export", "-"], ["export", "-", "--server", str(self.data)], ["tree"], ["log"]:
            self.assertIn("newer", self.ok(self.at, *command), command)

    def test_sessions_and_a_copy_are_no_change(self) -> None:
        source = self.imported()
        harness.end_kazoo(self.owner)
        self.place_apache_files(source)
        self.assertEqual(self.serve(), "a")
        self.assertTrue(self.advises_deletion())

    def test_a_reset_is_no_change_of_apache(self) -> None:
        self.imported()
        self.ok(self.at, "up", self.cfg)
        self.ok(self.at, "reset")
        self.ok(self.at, "down")
        self.assertEqual(self.serve(), "")

    def test_files_that_a_cleanup_has_left_are_no_refusal(self) -> None:
        self.imported()
        for file in self.data.glob("version-2/snapshot.[0-9]*"):
            if file.suffix != ".db":
                file.write_text("damaged")
        self.assertEqual(self.serve(), "a")
        self.assertFalse(self.advises_deletion())

    def test_without_a_record(self) -> None:
        source = self.imported()
        self.forget_the_import()
        self.assertEqual(self.serve("create /o"), "ao")
        self.assertFalse(self.advises_deletion())

        for _ in range(10):  # Apache's zxid passes ours
            self.owner.set("/a", b"newer")
        self.place_apache_files(source)
        self.assertEqual(len(moves(self.refusal("zkserver"))), 2)


class NewerOwn(Case):
    @harness.slow
    def test_each_change_of_a_znode_is_a_refusal(self) -> None:
        self.imported()
        shutil.copytree(self.data, Path(self.folder, "backup"), symlinks=True)
        for command in "create /b", "set /a text", "setAcl /a world:anyone:r", "deleteall /a":
            with self.subTest(command):
                shutil.rmtree(self.data)
                shutil.copytree(Path(self.folder, "backup"), self.data, symlinks=True)
                self.serve(command)
                self.assertEqual(len(moves(self.refusal("apache"))), 1)

    def test_sessions_are_no_change(self) -> None:
        self.imported()
        self.ok(self.at, "up", self.cfg)
        self.ok(self.at, "expire", "--owner", "/a/ephemeral")
        self.ok(self.at, "wait", "znode", "/a/ephemeral", "=", "absent")
        self.ok(self.at, "snapshot")
        self.ok(self.at, "down")
        self.assertEqual(self.refusal("apache"), "")
        self.forget_the_import()
        self.assertEqual(self.refusal("apache"), "")

    @harness.slow
    def test_the_ways_out(self) -> None:
        self.imported()
        self.serve("create /o")
        message = self.refusal("apache")
        self.forget_the_import()
        self.assertEqual(self.refusal("apache"), message)

        self.paste(message.split("moving-to-apache.md): ")[1])
        self.assertIn("/o", self.ok(None, "export", "-", "--server", f"{self.data}.apache"))
        self.paste(moves(message)[0])
        self.assertEqual(self.refusal("apache"), "")

    def test_unreadable_data_are_a_refusal(self) -> None:
        self.imported()
        (self.data / "version-2/log.sqlite").write_text("damaged")
        message = self.refusal("apache")
        self.paste(moves(message)[0])
        self.assertEqual(self.refusal("apache"), "")


class OnlyOwn(Case):
    def test_the_refusal_names_the_export(self) -> None:
        self.configure()
        self.serve("create /o")
        self.paste(self.refusal("apache").split("docs/moving-to-apache.md): ")[1])
        self.assertIn("/o", self.ok(None, "export", "-", "--server", f"{self.data}.apache"))

    def test_an_export_refuses_our_folders(self) -> None:
        self.configure("my log")
        self.serve("create /o")
        Path(self.cfg).rename(Path(self.at, "other.cfg"))  # no zoo.cfg leads from the dataDir to the log
        source = self.up(1, "source")
        for target in self.data, self.log, self.log / "version-2":
            before = sorted(target.rglob("*"))
            self.assertEqual(self.pc(source, "export", "--apache", str(target))[0], 4)
            self.assertEqual(sorted(target.rglob("*")), before)

    def test_an_export_names_the_setting_for_ttl_znodes(self) -> None:
        self.configure()
        self.ok(self.at, "up", self.cfg)
        for kind, is_named in (["-c"], False), (["-t", "600000"], True):
            self.ok(self.at, "cli", "create", *kind, f"/{is_named}")
            status, out, err = self.pc(self.at, "--json", "export", "--apache", f"new-{is_named}")
            self.assertEqual((status, "extendedTypesEnabled=true" in err), (0, is_named), err)
            self.assertIn("zxid", json.loads(out))

    def test_the_barrier_alone_is_no_data(self) -> None:
        self.configure("my log")
        self.serve("create /o")
        status, _, err = self.pc(None, "import", str(self.data), "-C", self.up(1, "other"))
        self.assertNotEqual(status, 0)
        self.assertIn("--data-from", err)  # the advice for zkserver's files


@harness.peers
class WithApache(Case):
    def setUp(self) -> None:
        super().setUp()
        self.need_apache()

    def test_up_deletes_the_barrier_of_deleted_data(self) -> None:
        self.configure()
        self.serve("create /o")
        for file in self.data.glob("version-2/log.*"):
            file.unlink()
        self.assertEqual(self.serve("create /n", engine="apache"), "n")

    def test_apache_continues_after_a_trial_without_writes(self) -> None:
        self.imported()
        self.assertEqual(self.serve(), "a")
        self.assertEqual(self.serve(engine="apache"), "a")
        self.assertEqual(self.serve(), "a")

        self.assertEqual(self.serve("create /n", engine="apache"), "an")
        self.assertEqual(self.serve(engine="apache"), "an")
        self.paste(moves(self.refusal("zkserver"))[0])
        self.assertEqual(self.serve(), "an")

    def test_the_recipe_for_real_hosts_with_a_data_log_dir(self) -> None:
        """docs/moving-to-apache.md shows these steps."""
        self.configure("my log")
        self.ok(self.at, "up", self.cfg)
        for command in "cli create /a", "snapshot", "cli create -t 600000 /t", "down":
            self.ok(self.at, *command.split())
        self.ok(self.at, "export", "--apache", "new", "--server", "1")

        self.paste("cd c; rm -r 'my data' 'my log'; mv ../new 'my data'; mkdir -p 'my log/version-2'; mv 'my data'/*/log.* 'my log/version-2'")
        self.assertEqual(self.serve(engine="apache"), "at")
