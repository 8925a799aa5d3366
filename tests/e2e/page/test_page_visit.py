"""Tests one long visit of the page in a browser. The scene is in page_visit.cjs. SCREENSHOTS=FOLDER saves a picture of each step."""
import json
import os
import re

import browser
import harness
from ensemble import program

# The steps in their order, each with a part of its explanation.
EXPLANATIONS = {
    "write": "/order-",
    "traffic": "Operations per second((?!Latency).)*Errors and outages",
    "kill": "SIGKILL.*Vote.*Synchronise",
    "killed": "Errors and outages",
    "start": "zoo3.*Load.*Synchronise.*(DIFF|SNAP|TRUNC)",
    "quiet": "traffic",
    "power-failure": "no quorum",
    "start-all": "Replay.*Load.*Serve",
    "damage": "log is damaged.*Heal",
    "heal": "damaged-1.*Synchronise.*Serve",
    "replay": "zoo1.*Synchronise.*Serve",
    "earlier": "Earlier.*Vote.*Synchronise",
    "isolate": r"within syncLimit \(\d+ s\) and then start an election",
}


@harness.peers
class Visit(browser.Browser):
    def check_strip(self, folder, strip, steps):
        """Checks that the strip has an entry for each of these commands, and the numbers of the last incidents of `timeline`."""
        entries = [re.fullmatch(r"(?:#(\d+)(?:–(\d+))? )?(.*)", entry).groups() for entry in strip]
        self.assertEqual([label for _, _, label in entries], [line for line, _ in steps])
        numbers = {number for first, last, _ in entries if first for number in range(int(first), int(last or first) + 1)}
        self.assertEqual(max(numbers), self.objects(folder, "timeline")[-1]["incident"], strip)
        for incident in self.objects(folder, "timeline"):
            command = next((event.get("command") for event in incident["facts"] if event["t"] == incident["t"]), None)
            if command and incident["incident"] in numbers:
                self.assertTrue(any(label == command and first and int(first) <= incident["incident"] <= int(last or first)
                                    for first, last, label in entries), (incident["incident"], command, strip))

    def test_the_rows_and_the_explanation_of_each_step_are_visible(self):
        folder = self.page(3)
        seen = self.see("longVisit", os.environ.get("SCREENSHOTS", ""), program("pseudo-cluster"), "-C", folder)
        self.assertEqual((list(seen["steps"]), seen["keepsChart"]), (list(EXPLANATIONS), True))
        for name, step in seen["steps"].items():
            with self.subTest(name):
                self.assertEqual((step["hidden"], step["scrolled"], len(step["rows"])), ([], 0, 3))
                self.assertRegex(step["text"], "(?s)" + EXPLANATIONS[name])
                self.assertEqual(step["replays"], name in ("kill", "replay"))
                self.assertEqual(step["remedies"], 0, "only `traffic` has clients")
        for name in "traffic", "killed", "start", "quiet", "start-all", "heal", "earlier":
            self.assertEqual(seen["steps"][name]["parts"], ["header", "diagram", "row"], name)
        self.assertRegex(seen["obstacle"], "^zoo1 .*no snapshot")
        self.ok(folder, "heal")
        self.ok(folder, "wait", "serving")
        self.ok(folder, "diff", "1", "2")

    def test_the_top_card_names_the_last_command(self):
        folder = self.cluster()
        self.ok(folder, "up", "3", "--reconfig")
        self.open(folder)
        steps = [("kill --outage 50ms leader", r"^zoo3 \(leader\) killed"), ("restart down", "^zoo3 .*started"), ("kill 1", "^zoo1 killed"), ("start 1", "^zoo1 started"),
                 ("lose-data 1", "^data deleted: zoo1"), ("add", "^zoo4 joined .*committed"), ("remove 4", "^zoo4 left"), ("damage 1 log", "^zoo1 damaged"),
                 ("heal", "^healed: zoo1"), ("stepdown", "stepped down")]
        strip = self.see("topCards", json.dumps(steps), program("pseudo-cluster"), "-C", folder)["strip"]
        self.check_strip(folder, strip, steps)  # the boot is older than the 12 incidents that the page reads

    def test_each_command_has_one_chip(self):
        folder = self.page(3)
        steps = [("kill 1,2", "killed"), ("restart down", "^zoo1 and zoo2 started"), ("pause --for 100ms follower", "resumed"),
                 ("kill --at commit leader", "will be killed"), ("heal", "^healed"),
                 ("restart --set maxClientCnxns=9 all", "^zoo1, zoo2 and zoo3 restarted with")]
        seen = self.see("topCards", json.dumps(steps), program("pseudo-cluster"), "-C", folder)
        self.check_strip(folder, seen["strip"], [("boot of 3 servers", ""), *steps])

    @harness.nightly
    def test_a_chip_has_the_numbers_of_timeline_when_the_page_drops_old_incidents(self):
        folder = self.page(3)
        steps = [("add", "^zoo4 joined.* restarted one by one"), ("restart --rolling all", "^4 servers restarted"),
                 ("restart --rolling all", "^4 servers restarted"), ("remove 4", "^zoo4 left.* restarted one by one")]
        strip = self.see("topCards", json.dumps(steps), program("pseudo-cluster"), "-C", folder)["strip"]
        self.check_strip(folder, strip, steps[1:])

    def test_the_result_of_a_rolling_restart_is_complete_and_in_the_past_tense(self):
        self.page(5)
        seen = self.see("rollingRestart")
        self.assertEqual((seen["strip"][1:], seen["isInBar"], seen["hidden"]), (["#2–6 restart all --rolling"], True, []))
        self.assertEqual(len(set(re.findall(r"zoo\d", seen["result"]))), 5)
        self.assertEqual([title.split()[1] for title in seen["titles"][:-1]], ["restarted"] * 5)

        # An action that has not happened stays an announcement.
        texts = ["zoo1 restarts (1 of 3)", "healing: zoo1, zoo9", "zoo1 (leader, epoch 1) steps down",
                 "zoo9 joins as a voter; the other servers restart one by one", "zoo1 leaves: the other servers commit the change"]
        self.assertEqual(self.see("unproven", json.dumps(texts))["titles"], texts)

    def test_a_lost_write_stays_on_the_top_card(self):
        folder = self.page(3)
        for line in "cli create /paid", "stop 1", "lose-data 2,3":
            self.ok(folder, *line.split())
        seen = self.see("topCards", json.dumps([("restart 2", "^zoo2 .*started")]), program("pseudo-cluster"), "-C", folder)
        self.assertRegex(seen["card"], r"earlier.* 1 acknowledged.* lost")

    def test_only_the_clients_of_the_user_get_a_remedy(self):
        folder = self.page(3)
        client = self.kazoo(self.status(folder)["connect"], timeout=20.0)
        self.assertEqual(self.see("remedies", hex(client.client_id[0]), program("pseudo-cluster"), "-C", folder)["remedies"], [0, 1])
