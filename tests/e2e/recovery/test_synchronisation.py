"""Tests the explanation of a synchronisation: its reason, the discarded transactions, and its timeouts."""
import contextlib
import fcntl
import os
import pathlib
import pty
import select
import sqlite3
import struct
import subprocess
import termios

import harness
import launcher_case
import needs
from ensemble import DEADLINE, program, wait_for
from transcript_player import TOP


def history(folder, server):
    """Returns the zxid, type and path of each transaction in a log, without the launcher's readers."""
    log = pathlib.Path(folder, "data", f"zoo{server}", "log.db")
    with contextlib.closing(sqlite3.connect(log.as_uri() + "?mode=ro", uri=True)) as db:
        return db.execute("select zxid, type, path from history order by length(zxid), zxid").fetchall()


class Discards(launcher_case.Case):
    def with_uncommitted(self, count, *options):
        """Returns a cluster that is down. The log of zoo3 ends with a rejected request and `count` writes, which the others lack."""
        folder = self.cluster()
        self.ok(folder, "up", "3", *options)
        self.assertEqual(self.leader(folder)["id"], 3)
        client = self.kazoo(self.leader(folder)["client"])
        client.create("/kept")
        wait_for("equal logs", lambda: history(folder, 1) == history(folder, 2) == history(folder, 3))
        self.ok(folder, "pause", "1,2")
        client.create_async("/kept")
        for n in range(count):
            client.create_async(f"/paid{n}")
        wait_for("the last write", lambda: history(folder, 3)[-1][2] == f"/paid{count - 1}")
        self.ok(folder, "kill", "all")
        client.stop()
        return folder

    def restart_and_compare(self, folder):
        """Starts zoo3, and compares its event with the files from before the start. Returns the events by their kinds."""
        kept = set(history(folder, 1))
        extra = [row for row in history(folder, 3) if row not in kept]
        events = self.done(folder, "restart", "3")["facts"]
        listed = [(write["zxid"], write["type"], write.get("path")) for write in events["discarded"]["writes"]]
        self.assertEqual(events["discarded"]["transactions"], len(extra))
        self.assertEqual(listed, extra[:10] + extra[10:][-10:])
        wait_for("their deletion, which follows a SNAP in the background", lambda: not set(extra) & set(history(folder, 3)))
        return events

    def test_trunc(self):
        folder = self.with_uncommitted(1)
        self.ok(folder, "kill", "next-leader", "--at", "quorum-synced")
        self.ok(folder, "restart", "1,2")
        synced = self.restart_and_compare(folder)["synced"]
        self.assertEqual((synced["mode"], synced.get("reason")), ("TRUNC", None))
        self.assertIn("failed request", self.ok(folder, "timeline", "--last", "3"))

    def test_snap(self):
        folder = self.with_uncommitted(30)
        self.ok(folder, "restart", "1,2")
        self.assertIn("leader lacks", self.restart_and_compare(folder)["synced"]["reason"])
        self.assertRegex(self.ok(folder, "timeline", "--last", "3"), "synchronised: SNAP .* leader lacks")  # one line in a pipe

    @harness.slow
    def test_far_behind_with_other_members(self):
        folder = self.with_uncommitted(2, "--reconfig")
        self.ok(folder, "restart", "1,2")
        self.ok(folder, "add", "--observer")
        client = self.kazoo(self.leader(folder)["client"])
        for _ in range(6):
            for reply in [client.set_async("/kept", b"x" * 9000) for _ in range(100)]:
                reply.get(DEADLINE)
        self.assertIn("in memory", self.restart_and_compare(folder)["synced"]["reason"])

    def test_a_forced_snapshot_discards_no_committed_write(self):
        """A killed server has not stored that its last transactions are committed."""
        folder = self.cluster()
        self.ok(folder, "up", "3", "--set", "forceSnapshotSync=true")
        self.ok(folder, "cli", "-server", "1", "create", "/kept")
        self.ok(folder, "kill", "1")
        events = self.done(folder, "restart", "1")["facts"]
        self.assertEqual(events["synced"]["mode"], "SNAP")
        self.assertIn("forceSnapshotSync", events["synced"]["reason"])
        self.assertNotIn("discarded", events)

    def test_a_lost_write_is_not_called_uncommitted(self):
        folder = self.up(3)
        for line in ("stop 1", "cli create /paid", "kill 3", "lose-data 2", "restart 1"):
            self.ok(folder, *line.split())
        out = self.ok(folder, "restart", "3")
        self.assertNotIn("uncommitted", out)
        self.assertRegex(out, r"create /paid \(acknowledged\)|replaces applied")  # the second if zoo3 had stored the commit

    @needs.TERMINAL_END.required
    def test_the_lines_wrap_in_their_column_on_a_terminal(self):
        folder = self.with_uncommitted(4)
        self.ok(folder, "restart", "1,2")
        master, slave = pty.openpty()
        self.addCleanup(os.close, master)
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("4H", 24, 60, 0, 0))
        shown = b""
        with subprocess.Popen([program("pseudo-cluster"), "-C", folder, "restart", "3"], stdout=slave, stderr=subprocess.DEVNULL, env=self.env):
            os.close(slave)
            with contextlib.suppress(OSError):
                while piece := os.read(master, 4096):
                    shown += piece
        text = shown.decode()
        self.assertLessEqual(max(len(line) for line in text.splitlines() if line.startswith(" ")), 60)
        self.assertRegex(text.replace("\r\n" + " " * 25, " "), "discarded 5 .*: create /paid0, create /paid1, create /paid2, and 2 more")


class Explanations(launcher_case.Case):
    @harness.slow
    def test_why_names_the_init_limit(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--tick", "100ms", "--set", "forceSnapshotSync=true")
        self.ok(folder, "kill", "1")
        self.ok(folder, "disk", "1", "slow", "1200ms")
        self.pc(folder, "restart", "1", "--timeout", "100ms")
        wait_for("the cause", lambda: '"init-limit"' in self.pc(folder, "why", "1", "--json")[1])
        self.ok(folder, "heal")
        self.ok(folder, "wait", "serving")
        self.assertNotIn("init-limit", self.pc(folder, "why", "1", "--json")[1])

    def first_warning(self, folder, *words):
        with subprocess.Popen([program("pseudo-cluster"), "-C", folder, "cli", *words], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                              stderr=subprocess.PIPE, text=True, env=self.env) as cli:
            select.select([cli.stderr], [], [], DEADLINE)
            cli.kill()
            return cli.stderr.readline()

    def test_cli_reports_a_missing_quorum(self):
        folder = self.up(3)
        self.ok(folder, "isolate", "1", "--no-wait")
        self.assertEqual(self.pc(folder, "cli", "-server", "2", "ls", "/")[2], "")
        self.assertRegex(self.first_warning(folder, "-server", "1", "ls", "/"), "zoo1 .*quorum")
        self.ok(folder, "kill", "1,2")
        self.assertIn("no quorum", self.first_warning(folder, "ls", "/"))

    def test_the_first_example_of_the_manual_reaches_both_steps(self):
        folder = self.up(3)
        block = pathlib.Path(TOP, "docs/reference/recovery.md").read_text(encoding="utf-8").split("```")[1]
        commands = [line.split("#")[0].split()[1:] for line in block.splitlines() if line]
        events = [event for words in commands for event in self.objects(folder, *words)]
        self.assertEqual([event["at"] for event in events if event.get("fact") == "step"], ["epoch-accepted", "sync-sent"])
