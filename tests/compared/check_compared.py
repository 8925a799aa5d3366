"""Tests the statements of docs/reference/compared.md about pseudo-cluster: its column, and the faults of Toxiproxy. The other columns are in
tests/compared/others.py."""
import glob
import os
import re
import sys

sys.path[:0] = [os.path.dirname(os.path.abspath(__file__)), os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "support")]

import page  # noqa: E402
from page import cell  # noqa: E402
import harness  # noqa: E402
import launcher_case  # noqa: E402
import needs
from ensemble import program  # noqa: E402


class PseudoCluster(page.Column, launcher_case.Case):
    heading = "pseudo-cluster"

    def up(self, n=3):
        folder = self.cluster()
        self.assertEqual(len(self.objects(folder, "up", str(n))[0]["servers"]), n)
        return folder

    @cell("start three servers", "`up 3`")
    @cell("kill a server with SIGKILL", "`kill zoo2`")
    @cell("disk faults, power failure", "`disk`, `kill --power-loss`")
    def test_ends(self):
        folder = self.up()
        self.assertEqual(self.done(folder, "kill", "zoo2")["facts"]["killed"]["signal"], "SIGKILL")
        self.ok(folder, "restart", "zoo2")
        self.ok(folder, "disk", "zoo2", "full")
        self.assertEqual(self.servers(folder)["zoo2"]["faults"], {"disk": "full"})
        self.ok(folder, "kill", "zoo1", "--power-loss")

    @cell("cut the link between two servers", "`partition 1 / 2`")
    @cell("slow, block or reset client connections", "`slow-clients`, `drop-clients`")
    @cell("expire a session", "`expire`")
    @cell("diagnosis", "`timeline`, `why`, web page: `ui`")
    def test_faults(self):
        folder = self.up()
        self.kazoo(self.status(folder)["connect"], timeout=20.0)
        self.assertEqual(self.done(folder, "expire", "--all")["expired"], 1)
        for words, fault in ((("partition", "1", "/", "2"), "cut"), (("slow-clients", "3", "--delay", "1ms"), "slow-clients"),
                             (("drop-clients", "3", "--refuse"), "refuses-clients")):
            self.ok(folder, *words)
            self.assertIn(fault, [b["cause"] for b in self.status(folder)["broken"]])
        self.assertIn("partition", [i["kind"] for i in self.objects(folder, "timeline")])
        self.assertIn("cut", [c["cause"] for c in self.objects(folder, "why")[0]["causes"]])
        self.assertRegex(self.ok(folder, "ui", "--no-browser"), r"^http://127\.0\.0\.1:\d+/\w+/$")

    @cell("server implementation", "`zkserver`, or Apache's with `--engine`")
    @cell("requirements", "a C compiler to build it; no JVM")
    @cell("processor time until the first write", "0.04 s")
    @cell("debug a server from the test", "no")
    def test_processes(self):
        self.env.update(PATH="/nowhere", COMPARED=self.folder)
        before = page.ended()
        folder = self.up()
        print("# processor time to a first write: %.2f s" % (page.running("COMPARED=" + self.folder) + page.ended() - before))
        for server in self.status(folder)["servers"] if needs.PROC.allows("the programs of the servers") else ():
            name = os.path.basename(os.readlink("/proc/%d/exe" % server["pid"]))
            self.assertIn(name, ("zkserver", "pseudo-cluster"))
        self.assertIn("apache", self.ok(None, "completion", "--values", "pseudo-cluster up --engine "))

    @cell("test fixtures", "pytest, node:test, Go, JUnit 5, Rust")
    def test_fixtures(self):
        there = {os.path.basename(folder) for folder in glob.glob(os.path.join(page.TOP, "fixtures", "*")) if os.path.exists(folder + "/README.md")}
        self.assertEqual(there, {"pytest", "node", "go", "junit5", "rust"})

    @harness.slow
    @cell("a fault at each request of a test", "`explore`")
    def test_each_request(self):
        result = self.objects(None, "explore", "--", program("zkcli"), "create", "/a", "1")[-1]
        self.assertGreaterEqual(result["faults"], 2)

    @cell("check each committed transaction of a test", "`always`, `writes-without-lock`")
    def test_each_transaction(self):
        folder = self.up(1)
        self.ok(folder, "cli", "create", "/a")
        self.ok(folder, "cli", "delete", "/a")
        self.assertEqual(self.objects(folder, "assert", "always", "znode", "/a", "=", "absent", code=1)[0]["violation"]["operation"], "create /a")
        self.objects(folder, "assert", "writes-without-lock", "/a", "lock:/b", "=", "2")

    @cell("faults for other services", "no")
    def test_its_own_servers_alone(self):
        self.assertEqual(self.pc(self.up(1), "slow-clients", "127.0.0.1:1", "--delay", "1ms")[0], 2)


class Toxics(launcher_case.Case):
    """Tests the table of README.md: each command runs and injects a fault that `status` shows, unless it only resets connections."""

    @harness.slow
    def test_each_fault_of_toxiproxy(self):
        folder = self.cluster()
        self.ok(folder, "up", "1")
        for toxic, commands, _ in page.tables(page.NOTES)[1][1:]:
            for command in re.findall("`([^`]+)`", commands):
                self.ok(folder, *command.split())
                self.assertEqual(bool(self.status(folder)["broken"]), command != "drop-clients all" or toxic == "`timeout`", command)
            self.ok(folder, "heal")
