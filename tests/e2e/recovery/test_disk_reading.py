"""Tests the commands that choose, read or copy a server's disk, when that disk is short, damaged or changing."""
import contextlib
import os
import pathlib
import shutil
import sqlite3
import subprocess

import data_case
import harness
from ensemble import DEADLINE, program


def version_2(folder, server):
    return pathlib.Path(folder, "data", f"zoo{server}", "version-2")


def content(folder, server):
    return {path.name: path.read_bytes() for path in version_2(folder, server).iterdir()}


def damage_wal(folder, server):
    """Damages the frame with the path /last, which SQLite then drops without an error."""
    with open(version_2(folder, server) / "log.sqlite-wal", "r+b") as f:
        f.seek(f.read().index(b"/last"))
        f.write(b"?")


def delete_row(folder, server, path):
    with contextlib.closing(sqlite3.connect(version_2(folder, server) / "log.sqlite")) as db, db:
        db.execute("delete from log where path = ?", (path,))


class Case(data_case.Case):
    def after(self, *lines, servers=3):
        folder = self.up(servers)
        for line in lines:
            self.ok(folder, *line.split())
        return folder

    def paths(self, folder, *options):
        return [txn["path"] for txn in self.lines(folder, "log", "--path", "/", *options)]

    def convert(self, folder, server, *options):
        """Replaces the files of a server by those of Apache ZooKeeper."""
        exported = os.path.join(folder, "exported")
        self.ok(folder, "export", "--apache", exported, "--server", str(server), *options)
        data = version_2(folder, server).parent
        os.rename(data / "myid", os.path.join(exported, "myid"))
        shutil.rmtree(data)
        os.rename(exported, data)


class Choice(Case):
    def test_the_history_comes_from_a_server_that_has_it(self):
        folder = self.after("cli create /a 1", "cli -server 1 set /a 2", "snapshot 1", "down")
        first, second = (txn["zxid"] for txn in self.lines(folder, "log", "--path", "/a"))
        with contextlib.closing(sqlite3.connect(version_2(folder, 1) / "log.sqlite")) as db, db:
            db.execute("replace into meta values('base', ?)", (int(second, 16),))

        for converted in ((), (1, 2, 3)):
            for server in converted:
                self.convert(folder, server)
            self.refused(folder, "tree", "--at", first, "--server", "1")
            heading, znode = self.lines(folder, "tree", "/a", "--at", first)
            self.assertEqual((heading["zxid"], znode["data"]), (first, "1"))
            self.ok(folder, "export", "-", "--at", first)
            self.assertEqual(self.paths(folder), ["/a", "/a"])
            self.assertEqual(self.pc(folder, "log", "--since", "1")[::2], (0, ""))

    @harness.peers
    def test_apache_servers_with_an_older_backup_get_no_quorum(self):
        self.need_apache()
        folder = self.after("cli create /old", "down", "up", "cli -server 1 create /new", "down")
        old = self.lines(folder, "log", "--path", "/old")[0]["zxid"]
        self.convert(folder, 1)
        restored = self.cluster("restored")
        self.ok(restored, "up", "3", "--no-start", "--engine", "apache")
        for server in (2, 3):
            self.convert(folder, server, "--at", old)
        for server in (1, 2, 3):
            shutil.copytree(version_2(folder, server), version_2(restored, server))
        self.assertIn("zoo1", self.refused(restored, "start", "2,3"))

        # Without a snapshot, only the epochs prove the restore.
        next(version_2(restored, 1).glob("snapshot.*")).unlink()
        for server in (2, 3):
            (version_2(restored, server) / "currentEpoch").write_text("1")
        self.assertIn("zoo1", self.refused(restored, "start", "2,3"))


class Copies(Case):
    def test_missing_files_replace_no_earlier_copy(self):
        folder = self.after("save empty", "cli create /kept", "snapshot", "save base", "down", servers=1)
        file = pathlib.Path(folder, "kept.json")
        self.ok(folder, "export", str(file))
        shutil.rmtree(version_2(folder, 1))
        for command in (("save", "base"), ("export", str(file)), ("export", str(file), "--server", "1")):
            self.refused(folder, *command, code=1)
        self.assertIn("/kept", file.read_text())
        self.ok(folder, "tree", "/kept", "--server", os.path.join(folder, "saves", "base"))

    def test_a_damaged_disk_is_not_a_shorter_one(self):
        folder = self.after("cli -server 1 create /first", "stop 1", "cli create /last", "kill 2,3", "down")
        damage_wal(folder, 2)
        self.assertEqual(self.lines(folder, "save", "whole")[0]["from"], "zoo3")

        damage_wal(folder, 3)
        before = content(folder, 3)
        named = str(version_2(folder, 3).parent)
        for command in (("save", "short"), ("export", "-"), ("export", "-", "--server", named), ("log", "--server", "3"),
                        ("tree", "--server", "3"), ("up", "1")):
            self.assertIn("log.sqlite-wal", self.refused(folder, *command, code=1))
        self.assertEqual(content(folder, 3), before)

    def test_a_gap_below_a_snapshot_reaches_no_other_server(self):
        folder = self.after("cli create /first", "cli create /last", "snapshot all", "down")
        delete_row(folder, 1, "/first")
        self.refused(folder, "log", "--server", "1", code=1)
        self.refused(folder, "export", "--server", "1", "--apache", os.path.join(folder, "copy"), code=1)
        self.assertEqual(os.listdir(os.path.join(folder, "copy", "version-2")), [])
        self.ok(folder, "export", "-", "--server", "1")

        self.ok(folder, "up", "5")
        for server in (1, 4, 5):
            self.assertEqual(self.paths(folder, "--server", str(server)), ["/first", "/last"])


class Changes(Case):
    def test_a_server_starts_while_a_pager_waits(self):
        folder = self.after(servers=1)
        client = self.conn(self.address(self.servers(folder)["zoo1"]))
        for i in range(150):
            client.create(f"/{i:01800}")
        self.ok(folder, "kill", "1")

        command = [program("pseudo-cluster"), "-C", folder, "log", "--path", "/"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0, env=self.env) as pager:
            first = pager.stdout.read(1)
            self.ok(folder, "start", "1")
            client = self.conn(self.address(self.servers(folder)["zoo1"]))
            for _ in range(20):
                client.set("/", bytes(900000))
            out, err = pager.communicate(timeout=DEADLINE)
        if pager.returncode == 0:
            self.assertEqual((first + out).count(b"\n"), 150)
        else:
            self.assertIn(b"changed", err)
