"""Tests words that users carry over from one command to another: a time without a unit, `--server`, and `all`."""
import pty
import subprocess

import launcher_case
from ensemble import DEADLINE, program

NOTE = "has no unit, so it means milliseconds"


class TypedWords(launcher_case.Case):
    def on_terminal(self, folder, line):
        """Returns what a successful command has printed to a terminal as its standard error."""
        reader, terminal = pty.openpty()
        with open(reader, "rb", buffering=0) as screen, open(terminal, "wb", buffering=0) as err:
            subprocess.run([program("pseudo-cluster"), "-C", folder, *line.split()], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                           stderr=err, cwd=self.folder, env=self.env, timeout=DEADLINE, check=True)
            err.write(b"<end>")
            text = b""
            while b"<end>" not in text:
                text += screen.read(4096)
        return " ".join(text.decode().split())

    def test_a_number_that_means_milliseconds_gets_a_note_only_on_a_terminal(self):
        folder = self.up(3)
        for line in ("slow all --delay 1{}", "slow all -d 1{}", "slow-clients all --late-end 1{}", "disk all slow 1{}",
                     "assert outage < 900000{}", "up --dry-run --tick 200{}", "cli --timeout 9000{} ls /"):
            with self.subTest(line.format("")):
                self.assertEqual([self.on_terminal(folder, line.format(unit)).count(NOTE) for unit in ("", "ms")], [1, 0])
                status, _, err = self.pc(folder, *line.format("").split())
                self.assertEqual((status, err.count(NOTE)), (0, 0), err)

        for line in "slow all --delay 0", "slow all --delay 1ms --for 100 --timeout 30", "cli -timeout 9000 ls /":
            self.assertNotIn(NOTE, self.on_terminal(folder, line))

    def test_an_outage_without_a_unit_gets_the_note_in_a_script(self):
        folder = self.up(3)
        for time, notes in ("3", 1), ("3ms", 0):
            status, _, err = self.pc(folder, "kill", "leader", "--outage", time)
            self.assertEqual((status, err.count(NOTE)), (0, notes), err)
            self.ok(folder, "start", "down")

    def test_cli_selects_a_server_as_tree_does(self):
        folder = self.up(3)
        for words in ["--server", "2"], ["--server=2"], ["-r", "--server", "zoo2"], ["--server", "leader"]:
            self.assertIn("zookeeper", self.ok(folder, "cli", *words, "ls", "/"))
        self.assertEqual(self.pc(folder, "cli", "--server", "7", "ls", "/")[0], 4)

        # Only the options before the command are rewritten.
        self.ok(folder, "cli", "create", "/a", "--", "--server=2")
        self.assertEqual(self.ok(folder, "cli", "get", "/a"), "--server=2\n")

        self.ok(folder, "stop", "2")
        self.assertNotEqual(self.pc(folder, "cli", "--server", "2", "ls", "/")[0], 0)

    def test_expire_all(self):
        folder = self.up(1)
        self.kazoo(self.status(folder)["connect"])
        self.assertEqual(self.done(folder, "expire", "all")["expired"], 1)
        self.assertEqual(self.pc(folder, "expire", "all", "--owner", "/a")[0], 2)
