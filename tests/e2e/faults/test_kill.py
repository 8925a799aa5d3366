"""Tests `kill`. test_power.py has the power failures, test_next_leader.py has --outage, and test_recovery_steps.py has --at."""
import re

from launcher_case import Case
from zkserver_case import alive


class Kill(Case):
    def test_the_followers_elect_a_new_leader(self):
        folder = self.up(3)
        self.ok(folder, "cli", "create", "/paid", "100")

        result = self.done(folder, "kill", "leader")

        killed, elected = result["facts"]["killed"], result["facts"]["elected"]
        self.assertFalse(alive(killed["pid"]))
        self.assertNotEqual(elected["leader"], killed["sid"])
        self.assertEqual(self.leader(folder)["id"], elected["leader"])
        self.assertEqual(result["outcome"], "write")  # the new leader has acknowledged a write
        self.assertEqual(self.ok(folder, "cli", "get", "/paid"), "100\n")

    def test_kill_leader_tells_what_happened_and_a_new_leader_serves(self):
        folder = self.up(3)
        old = self.leader(folder)
        end = self.done(folder, "kill", "leader")
        killed, facts = end["facts"]["killed"], end["facts"]
        self.assertEqual((killed["sid"], killed["role"], killed["pid"], killed["signal"]), (old["id"], "leader", old["pid"], "SIGKILL"))
        self.assertEqual(facts["lost-leader"]["leader"], old["id"])
        self.assertEqual((facts["elected"]["votes"], facts["elected"]["voters"]), (2, 3))
        self.assertEqual((end["outcome"], end["unavailable_us"]), ("write", facts["write"]["unavailable_us"]))
        self.assertFalse(alive(old["pid"]))
        new = self.leader(folder)
        self.assertNotEqual(new["id"], old["id"])
        self.assertEqual(new["epoch"], old["epoch"] + 1)
        self.write_and_read(folder)
        self.ok(folder, "restart", old["name"])
        self.assertEqual(self.servers(folder)[old["name"]]["role"], "follower")
        times = [float(t) for t in re.findall(r"(?m)^ +\+(\d+\.\d) ms", self.ok(folder, "stepdown"))]
        self.assertGreater(len(times), 2)
        self.assertEqual(times, sorted(times))
        self.assertEqual(len(self.kazoo(self.status(folder)["connect"]).get_children("/")), 2)

    def test_kill_a_follower(self):
        folder = self.up(3)
        leader = self.leader(folder)
        self.ok(folder, "kill", "follower")
        now = self.leader(folder)
        self.assertEqual([now[k] for k in ("id", "pid", "epoch")], [leader[k] for k in ("id", "pid", "epoch")])
        states = [s["state"] for s in self.servers(folder).values()]
        self.assertEqual(states.count("serving"), 2)
        self.write_and_read(folder)

    def test_targets_that_are_none(self):
        folder = self.up(3)
        for target in ("zoo9", "observer"):
            status, out, err = self.pc(folder, "kill", target)
            self.assertIn(status, (2, 4), "%s: %s%s" % (target, out, err))
            self.assertNotEqual(err.strip(), "")
        self.assertEqual({s["state"] for s in self.servers(folder).values()}, {"serving"})

    def test_kill_waits_for_a_survivor_that_the_quorum_does_not_need(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--fast", "--observers", "1", "--set", "observerWait=500")
        end = self.done(folder, "kill", "leader")
        self.assertEqual([s["role"] for s in end["servers"] if s["id"] == 4], ["observer"])

    def test_an_outage_can_begin_with_a_power_failure(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--fast")
        self.ok(folder, "cli", "create", "/paid", "1")
        end = self.done(folder, "kill", "leader", "--outage", "100ms", "--power-loss")
        self.assertIs(end["facts"]["dying"]["power_loss"], True)
