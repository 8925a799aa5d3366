"""Tests `log` with several servers, and the ends of the logs that the page reads."""
import contextlib
import itertools
import os
import pty
import re
import shutil
import sqlite3
import subprocess

import data_case
from ensemble import DEADLINE, program


class Columns(data_case.Case):
    def after(self, *lines):
        """Returns a cluster of three servers in which these commands have run."""
        folder = self.up(3)
        for line in lines:
            self.ok(folder, *line.split())
        return folder

    def signs(self, folder, code=0):
        """Returns the columns of the table for each path."""
        status, out, err = self.pc(folder, "log", "--server", "all", "--path", "/")
        self.assertEqual(status, code, err)
        return {words[5]: "".join(words[1:4]) for words in map(str.split, out.splitlines()) if words[0].startswith("0x") and words[-1] != "(snapshot)"}

    def on_terminal(self, folder, *words):
        """Returns the output of a command, which must fit into the buffer of a terminal."""
        master, slave = pty.openpty()
        self.addCleanup(os.close, master)
        self.addCleanup(os.close, slave)
        subprocess.run([program("pseudo-cluster"), "-C", folder, *words], stdout=slave, env=self.env, timeout=DEADLINE, check=True)
        os.write(slave, b"END")
        shown = b""
        while not shown.endswith(b"END"):
            shown += os.read(master, 4096)
        return shown.decode()

    def ends(self, folder, count):
        return self.lines(folder, "log", "--server", "all", "--ends", str(count))[0]

    def test_a_server_that_is_behind(self):
        folder = self.after("cli -server 1 create /all", "stop 1", "cli create /two", "cli create /three")
        self.assertEqual(self.signs(folder), {"/all": "+++", "/two": "-++", "/three": "-++"})
        two, = self.lines(folder, "log", "--server", "1,leader", "--path", "/two")
        self.assertEqual(two["servers"], [self.leader(folder)["id"]])
        self.assertEqual(self.lines(folder, "log", "--server", "all", "--since", two["zxid"])[0]["path"], "/two")
        self.assertIn("--follow", self.refused(folder, "log", "--server", "all", "--follow", code=2))
        self.refused(folder, "log", "--server", "1,4")

        self.assertEqual([(c["path"], c["gap"], c["committed"], c["cells"][0]) for c in self.ends(folder, 2)["columns"]],
                         [("/all", True, True, "logged"), ("", False, True, "logged"), ("/three", True, True, "missing"), ("", False, True, "missing")])

    def test_each_snapshot_is_at_its_place(self):
        folder = self.after("cli create /a", "snapshot", "cli create /b", "snapshot 3", "cli create /c", "down")

        def shown(*words):
            return ",".join(re.findall(r"/[abc]|\bS\b|snapshot", self.ok(folder, "log", *words).removesuffix("S snapshot\n")))
        self.assertEqual(shown("all"), "/a,S,S,S,snapshot,/b,S,snapshot,/c")
        self.assertEqual(shown("1", "3", "--path", "/b"), "S,S,snapshot,/b,S,snapshot")
        self.assertEqual(shown("all", "-n", "2"), "S,S,snapshot,S,snapshot,/c")
        self.assertEqual(shown("3"), "/a,snapshot,/b,snapshot,/c")
        self.assertEqual((shown("3", "--path", "/b"), shown("3", "-n", "2")), ("/b", "/c"))
        self.assertEqual(self.on_terminal(folder, "log", "3", "--path", "/b").count("(snapshot)"), 2)
        self.assertIn("S snapshot", self.ok(folder, "log", "all").splitlines()[-1])
        for nothing in ("--path", "/never"), ("--session", "0x1"), ("--since", "0x900000000"), ("--tail", "0"):
            self.assertEqual((self.ok(folder, "log", *nothing), shown("all", *nothing)), ("", ""))

        self.ok(folder, "up")
        self.ok(folder, "save", "s")
        self.ok(folder, "reset", "s")
        self.assertEqual(shown("all"), "S,S,S,snapshot")

    def test_the_last_transactions(self):
        folder = self.after("cli create /a", "stop 1", "cli create /b", "cli create /c", "down")
        for target, selection in itertools.product(("3", "all"), ((), ("--path", "/"))):
            whole = self.lines(folder, "log", "--server", target, *selection)
            for limit, expected in (("-n2", whole[-2:]), ("--lines=0", whole), ("--tail=99", whole), ("--tail=0", [])):
                self.assertEqual(self.lines(folder, "log", target, limit, *selection), expected)
        self.refused(folder, "log", "1", "--server", "2", code=2)
        self.assertIn("--path", self.refused(folder, "log", "/no/such/folder", code=2))

    def test_two_histories_with_the_same_zxids(self):
        folder = self.after("cli -server 1 create /old", "stop 1", "lose-data 2,3", "cli create /new")
        old, new = self.lines(folder, "log", "--server", "all", "--path", "/")
        self.assertEqual((old["zxid"], old["servers"], new["servers"]), (new["zxid"], [1], [2, 3]))
        self.assertEqual(self.signs(folder), {"/old": "+!!", "/new": "!++"})

    def test_a_damaged_log_is_unknown_and_a_deleted_one_is_empty(self):
        folder = self.after("cli -server 1 create /a", "cli -server 1 create /b", "down")
        with contextlib.closing(sqlite3.connect(os.path.join(folder, "data/zoo1/log.db"))) as db, db:
            db.execute("update log set sum = 1 where path = '/b'")
        shutil.rmtree(os.path.join(folder, "data/zoo2/version-2"))
        self.assertEqual(self.signs(folder, code=1), {"/a": "+-+", "/b": "?-+"})
        self.assertEqual([t["servers"] for t in self.objects(folder, "log", "all", "--path", "/", "-n", "2", code=1)], [[1, 3], [3]])
        self.assertEqual([t["unreadable"] for t in self.objects(folder, "log", "--server", "all", "--path", "/", code=1)], [[], [1]])

    def test_only_the_terminal_reads_a_log_of_apache(self):
        folder = self.after("stop 1", "cli create /a")
        shutil.rmtree(os.path.join(folder, "data/zoo1"))
        data_case.write_old_log(os.path.join(folder, "data/zoo1"), first=0x200000001)
        self.assertEqual(self.signs(folder), {"/a": "<++", "/app": "+--", "/app/conf": "+--"})
        self.assertEqual(self.ends(folder, 1)["columns"][0]["cells"], ["unknown", "logged", "logged"])
