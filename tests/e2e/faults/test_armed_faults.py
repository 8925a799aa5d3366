"""Tests the faults at one request with --no-wait, and `heal --all`."""
import queue

import launcher_case
from ensemble import DEADLINE, wait_for
from kazoo.exceptions import ConnectionLoss


class Armed(launcher_case.Case):
    def start(self, n):
        self.at = self.up(n)
        self.zk = self.kazoo(self.status(self.at)["connect"])
        self.zk.create("/orders")

    def arm(self, *words):
        self.assertEqual(self.done(self.at, *words, "--no-wait")["outcome"], "pending")

    def assert_lost(self, call, *args, **options):
        self.assertRaises(ConnectionLoss, call, *args, **options)
        wait_for("the reconnect", lambda: self.zk.connected)

    def test_it_strikes_once_and_only_the_descendants(self):
        self.start(3)
        self.arm("drop-reply", "--path", "/orders/*")
        self.assertEqual(len(self.status(self.at)["faults"]), 3)
        self.zk.set("/orders", b"")
        self.zk.create("/orders2")
        self.assert_lost(self.zk.create, "/orders/o-", sequence=True)
        self.assertEqual(self.status(self.at)["faults"], [])
        self.zk.create("/orders/o-", sequence=True)
        self.assertEqual(len(self.zk.get_children("/orders")), 2)

    def test_the_other_three(self):
        self.start(1)
        self.arm("drop-request", "--path", "/orders")
        self.assert_lost(self.zk.set, "/orders", b"lost")
        self.assertEqual(self.zk.get("/orders")[0], b"")

        self.arm("delay-write")
        self.assert_lost(self.zk.set, "/orders", b"late")
        wait_for("the late write", lambda: self.zk.get("/orders")[0] == b"late")

        states = queue.Queue()
        self.zk.add_listener(states.put)
        self.zk.exists("/orders/a", watch=lambda event: None)
        self.arm("drop-event", "--path", "/orders/*")
        self.ok(self.at, "cli", "create", "/orders/a")
        self.assertEqual(states.get(timeout=DEADLINE), "SUSPENDED")

    def test_it_survives_a_restart_but_not_heal(self):
        self.start(1)
        self.arm("drop-reply")
        self.arm("drop-reply")
        for other in ["drop-request", "--no-wait"], ["drop-reply", "--no-wait", "--path", "/a"], ["drop-reply"]:
            self.done(self.at, *other, code=4)
        self.ok(self.at, "heal")
        self.zk.set("/orders", b"")

        self.zk.stop()
        self.arm("drop-reply", "--path", "/orders")
        self.ok(self.at, "restart", "1")
        self.zk.start()
        self.assert_lost(self.zk.set, "/orders", b"")

    def test_the_timeout_names_the_option(self):
        self.assertIn("--no-wait", self.done(self.up(1), "drop-reply", "--timeout", "10ms", code=5)["error"])


class HealAll(launcher_case.Case):
    def test_it_is_the_remedy_for_faults_and_dead_servers(self):
        folder = self.up(3)
        self.ok(folder, "kill", "1")
        self.assertRegex(self.ok(folder, "isolate", "2"), r"(?m)^to fix: .* heal --all$")
        self.ok(folder, "pause", "3")
        [remedy] = self.objects(folder, "why")[0]["remedies"]
        self.ok(folder, *remedy.split()[-2:])
        self.assertEqual(([s["state"] for s in self.status(folder)["servers"]], self.status(folder)["faults"]), (["serving"] * 3, []))

    def test_with_a_target(self):
        folder = self.up(5)
        self.ok(folder, "slow", "1", "--delay", "1ms")
        self.ok(folder, "kill", "1,2")
        self.ok(folder, "heal", "--all", "1")
        self.assertEqual([s["state"] for s in self.status(folder)["servers"][:2]], ["serving", "down"])
