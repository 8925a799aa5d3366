"""Tests injected faults during the admin page `restore`, which replaces the core and the network of a running server."""
import concurrent.futures
import os
import urllib.request

import harness
import launcher_case
from ensemble import DEADLINE, wait_for


class RestoreWithFaults(launcher_case.Case):
    def setUp(self):
        super().setUp()
        self.zoo = self.up(3)
        self.server = self.servers(self.zoo)["zoo1"]
        self.snapshot = self.ask("snapshot")

    def ask(self, name, body=None):
        headers = {"Authorization": "ip", "Content-Type": "application/octet-stream"}
        with urllib.request.urlopen(urllib.request.Request("%s/%s" % (self.server["admin"], name), body, headers), timeout=DEADLINE) as reply:
            return reply.read()

    def log(self):
        with open(os.path.join(self.zoo, "logs", "zoo1.log")) as f:
            return f.read()

    def refuses_clients(self):
        host, port = self.server["client"].rsplit(":", 1)
        return harness.port_is_closed((host, int(port)))

    def test_a_fault_that_arrives_during_the_restore(self):
        self.ok(self.zoo, "disk", "1", "slow", "50ms")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            restored = pool.submit(self.ask, "restore", self.snapshot)
            wait_for("the restore to begin", lambda: "restoring a snapshot" in self.log())
            self.ok(self.zoo, "slow-clients", "1", "--delay", "1ms")
            restored.result()
        self.assertEqual(self.servers(self.zoo)["zoo1"]["pid"], self.server["pid"])

    def test_a_fault_lasts_beyond_the_restore(self):
        self.ok(self.zoo, "drop-clients", "1", "--refuse")
        self.ask("restore", self.snapshot)
        wait_for("the client port to be closed again", self.refuses_clients)

    def test_a_server_whose_disk_fails_exits_with_its_exit_code(self):
        self.ok(self.zoo, "disk", "1", "eio")
        with self.assertRaises(OSError):
            self.ask("restore", self.snapshot)
        state = wait_for("the server to exit", lambda: (s := self.servers(self.zoo)["zoo1"]["state"]).startswith("crashed") and s)
        self.assertRegex(state, r"exit \d+")
