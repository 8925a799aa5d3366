"""Tests that the report of a failed test, `timeline --brief`, names each fault in the table of docs/faults.md."""

import pathlib
import re
import shlex
import time

import harness
import launcher_case
from kerberos_setup import lacks_kerberos
from transcript_player import TOP


def table_of_faults():
    """Returns the command, its end and its needs for each row. The last two are commands, or empty."""
    page = pathlib.Path(TOP, "docs", "faults.md").read_text(encoding="utf-8")
    rows = [line.split("|") for line in page.splitlines() if line.startswith("| `")]
    return [["".join(re.findall("`(.*?)`", row[column])[:1]) for column in (1, 3, 4)] for row in rows]


class Names(launcher_case.Case):
    def do(self, command):
        return self.ok(self.at, *shlex.split(command))

    def report(self, command):
        """Runs a command, and returns the lines that it adds to the report."""
        since = f"@{time.time():.6f}"
        self.do(command)
        return self.do(f"timeline --brief --since {since}").rpartition("now:")[0]

    def check_rows(self, rows, *options):
        self.at = self.cluster()
        self.ok(self.at, "up", "3", "--tick", "200ms", *options)
        self.assertTrue(rows)
        for command, end, need in rows:
            verb = command.split()[0]
            with self.subTest(command):
                self.do("cli create -s /write-")
                if need == "snapshot":
                    self.do(need)
                if verb == "expire" or "--owner" in command:
                    host, _, port = self.leader(self.at)["client"].rpartition(":")
                    client = self.conn((host, int(port)))
                    client.create("/owned" + verb, flags=1)
                    command = command.replace("/locks/a", "/owned" + verb)

                is_armed = "--path" in command
                self.assertIn(verb, self.report(command + " --no-wait" * is_armed))
                if is_armed:
                    self.do("heal --armed --allow-missed-faults")
                if end:
                    self.do(end)
                self.do("wait serving 3")

    @harness.slow
    def test_each_fault(self):
        self.check_rows([row for row in table_of_faults() if "kerberos" not in row[2]], "--hostnames", "--tls")

    @harness.peers
    def test_each_fault_of_kerberos(self):
        if lacks_kerberos():
            self.skipTest(lacks_kerberos())
        self.check_rows([row for row in table_of_faults() if "kerberos" in row[2]], "--kerberos")

    def test_damage_explains_the_crash_and_an_outage_hides_no_fault(self):
        self.at = self.up(3)
        self.do("cli create /a")
        self.assertRegex(self.report("damage 1 log"), r"(?s)^\S+ zoo1 damaged\n.*flipped.*zoo1 .*damaged.*cannot start")

        self.do("kill 2")
        for command in "slow 3 --delay 1ms", "pause 3", "resume 3 --no-wait", "stop 3", "damage 3 log":
            self.assertIn(command.split()[0], self.report(command))
