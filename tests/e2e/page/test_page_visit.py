"""Tests one long visit of the page in a browser. The scene is in page_visit.cjs. SCREENSHOTS=FOLDER saves a picture of each step."""
import os

import browser
import harness
from ensemble import program

# The steps in their order, each with a part of its explanation.
EXPLANATIONS = {
    "write": "/order-",
    "traffic": "Latency",
    "kill": "SIGKILL.*Vote.*Synchronise",
    "start": "zoo3.*Load.*Synchronise.*(DIFF|SNAP|TRUNC)",
    "power-failure": "no quorum",
    "start-all": "Replay.*Load.*Serve",
    "damage": "log is damaged.*Heal",
    "heal": "damaged-1.*Synchronise.*Serve",
    "replay": "zoo1.*Synchronise.*Serve",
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
        self.ok(folder, "diff", "1", "2")
