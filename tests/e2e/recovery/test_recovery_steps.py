"""Tests `--at STEP` for the steps of a recovery, and what `timeline` and `why` say about such a fault."""
import json
import pathlib

import harness
import launcher_case
from ensemble import wait_for


class Case(launcher_case.Case):
    def state(self, folder, name):
        return self.servers(folder)[name]["state"]

    def follower(self, folder):
        return next(s["name"] for s in self.servers(folder).values() if s["role"] == "follower")

    def steps(self, folder):
        return [step for incident in self.objects(folder, "timeline") for step in incident.get("steps", ())]

    def waiting(self, folder):
        return sorted(name for name, s in self.servers(folder).items() if "at_step" in s["faults"])

    def causes(self, folder, *about):
        why = self.pc(folder, "--json", "why", *about)[1]
        return json.loads(why)

    def each_fault_strikes_a_follower(self, folder):
        """One server fails in four recoveries in succession, in another way each time, and then has all data."""
        name = self.follower(folder)
        self.ok(folder, "kill", name)
        self.ok(folder, "cli", "create", "/missed", "x")
        self.ok(folder, "kill", name, "--at", "sync-half")
        self.assertEqual(self.waiting(folder), [name])
        self.assertEqual(self.done(folder, "restart", name)["outcome"], "step")
        self.assertEqual((self.state(folder, name), self.waiting(folder)), ("down", []))
        self.assertEqual([cause["cause"] for cause in self.causes(folder, name)["causes"]], ["step"])
        self.ok(folder, "kill", name, "--at", "history-stored", "--power-loss")
        self.assertTrue(self.done(folder, "restart", name)["facts"]["step"]["power_loss"])
        self.ok(folder, "pause", name, "--at", "epoch-acked")
        self.done(folder, "restart", name)
        self.assertEqual(self.state(folder, name), "paused")
        self.assertEqual([cause["cause"] for cause in self.causes(folder, name)["causes"]], ["step"])
        self.ok(folder, "resume", name)
        self.ok(folder, "isolate", name, "--at", "sync-received")
        self.done(folder, "restart", name)
        self.assertEqual(len(self.servers(folder)[name]["faults"]["cut_out"]), 2)
        self.ok(folder, "heal")
        self.ok(folder, "wait", "serving")
        self.assertEqual(self.kazoo(self.servers(folder)[name]["client"], timeout=20.0).get("/missed")[0], b"x")
        steps = self.steps(folder)
        self.assertEqual([(s["at"], s["fault"], s["as"]) for s in steps],
                         [("sync-half", "kill", "learner"), ("history-stored", "power-loss", "learner"),
                          ("epoch-acked", "pause", "learner"), ("sync-received", "isolate", "learner")])
        self.assertEqual(steps[0]["mode"], "DIFF")
        self.assertIn("history-stored", steps[0]["next"])
        self.assertNotIn("not recovered", steps[-1]["next"])


class Steps(Case):
    def test_each_fault_strikes_a_follower(self):
        self.each_fault_strikes_a_follower(self.up())

    @harness.slow
    def test_the_next_leader_is_not_the_present_one(self):
        folder = self.up(5)
        old = self.leader(folder)
        self.ok(folder, "kill", "next-leader", "--at", "sync-sent")
        self.ok(folder, "restart", self.follower(folder))  # the present leader sends a history, too
        self.assertEqual((self.steps(folder), len(self.waiting(folder))), ([], 5))
        self.assertRegex(self.ok(folder, "kill", "leader"), r"(?s)killed.*elected.*killed.*sync-sent.*elected")  # in the order of the events
        (step,) = self.steps(folder)
        self.assertEqual((step["at"], step["as"], self.waiting(folder)), ("sync-sent", "leader", []))
        self.assertEqual({s["id"] for s in self.servers(folder).values() if s["state"] == "down"}, {old["id"], step["server"]})
        self.write_and_read(folder)

    def test_only_one_follower_is_the_next_one(self):
        folder = self.up()
        self.ok(folder, "kill", self.follower(folder))
        self.ok(folder, "pause", "next-follower", "--at", "elected")
        self.pc(folder, "drop-links", "leader", "--timeout", "1ms")
        wait_for("a follower to be paused", lambda: [s["state"] for s in self.servers(folder).values()].count("paused") == 1)
        self.assertEqual([step["as"] for step in self.steps(folder)], ["learner"])

    def test_heal_cancels_the_fault(self):
        folder = self.up()
        self.ok(folder, "isolate", "all", "--at", "voted")
        self.assertEqual([i["kind"] for i in self.objects(folder, "timeline")], ["boot"])
        self.ok(folder, "heal")
        self.ok(folder, "kill", "leader")
        self.assertEqual(self.steps(folder), [])

    def test_what_cannot_happen_is_refused(self):
        folder = self.up(1)
        self.assertEqual(self.pc(folder, "kill", "1", "--at", "elected")[0], 4)
        for wrong in ("kill next-leader", "kill next-leader --at commit", "kill next-leader --at voted", "pause next-leader --at truncated",
                      "isolate next-follower --at sync-sent", "pause 1 --at commit", "pause 1 --at voted --for 1s",
                      "isolate 1 --at voted --one-way in", "kill 1 --at voted --outage 1s"):
            self.assertEqual(self.pc(folder, *wrong.split())[0], 2, wrong)

    def test_why_gives_the_time_of_an_interrupted_write(self):
        folder = self.up()
        self.ok(folder, "kill", "leader", "--at", "quorum-acked")
        self.pc(folder, "cli", "create", "/a", "x")
        self.ok(folder, "wait", "leader")
        self.ok(folder, "kill", "leader")
        self.assertRegex(self.pc(folder, "why")[1], r"interrupted writes \([^)]* ago, at \d\d:\d\d:\d\d\.\d{3}\)")


@harness.peers
class Apache(Case):
    def up_mixed(self):
        """Returns an ensemble whose follower zoo3 runs Apache ZooKeeper."""
        self.need_apache()
        folder = self.cluster()
        self.ok(folder, "up", "3", "--engine", "apache:1")
        if self.leader(folder)["id"] == 3:
            self.ok(folder, "restart", "3")
        return folder

    def follower(self, folder):
        return "zoo3"

    def test_each_fault_strikes_a_follower(self):
        self.each_fault_strikes_a_follower(self.up_mixed())

    def assert_remedy(self, folder, cause):
        """Checks that `why` names the cause, and that its only command repairs the server."""
        for about in ((), ("zoo3",)):
            why = self.causes(folder, *about)
            self.assertIn(cause, [c["cause"] for c in why["causes"]])
            self.assertEqual([line.split()[-1] for line in why["remedies"]], ["heal"])
        self.ok(folder, "heal", "--timeout", "3m")
        self.assertTrue(self.causes(folder)["well"])

    def test_why_repairs_a_server_whose_epoch_is_behind_its_log(self):
        folder = self.up_mixed()
        self.ok(folder, "cli", "-server", self.servers(folder)["zoo3"]["client"], "create", "/old", "x")
        self.ok(folder, "kill", "3")
        pathlib.Path(folder, "data", "zoo3", "version-2", "currentEpoch").write_text("0")  # as after a kill at history-stored since 3.9
        self.assertEqual(self.pc(folder, "restart", "3", "--timeout", "3m")[0], 1)
        self.assert_remedy(folder, "epoch-behind-log")

    def test_an_empty_file_of_an_epoch_is_not_called_a_damaged_log(self):
        folder = self.up_mixed()
        self.ok(folder, "kill", "3")
        pathlib.Path(folder, "data", "zoo3", "version-2", "currentEpoch").write_text("")
        self.assertEqual(self.pc(folder, "restart", "3", "--timeout", "3m")[0], 1)
        self.assertRegex(self.servers(folder)["zoo3"]["damage"]["text"], r"file currentEpoch .*damaged")
