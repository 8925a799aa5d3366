"""Tests one long visit of the page in a browser. The scene is in page_visit.cjs. SCREENSHOTS=FOLDER saves a picture of each step."""
import json
import os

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
                 ("lose-data 1", "^data deleted: zoo1"), ("add", "^zoo4 joins"), ("remove 4", "^zoo4 leaves"), ("damage 1 log", "^zoo1 damaged")]
        strip = self.see("topCards", json.dumps(steps), program("pseudo-cluster"), "-C", folder)["strip"]
        self.assertEqual([entry.partition(" ")[2] for entry in strip[1:]], [line for line, _ in steps])
        self.assertNotIn("kill", strip[0])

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
