"""Tests the way of a write and the menu of lessons in a browser. The scenes are in page_follow.cjs."""

import harness
import browser
from ensemble import program

WORDS_PER_SECOND = 3  # a slow reader


@harness.peers
class Following(browser.Browser):
    def serving(self, n):
        folder = self.page(n)
        self.ok(folder, "wait", "serving")
        return folder

    def test_a_newcomer_learns_in_30_seconds_what_happens_if_the_leader_dies(self):
        """Two clicks without scrolling. The time is that of reading, so it does not depend on the load of the machine."""
        folder = self.serving(3)
        seen = self.see("leaderDies")
        self.assertEqual(seen["hidden"], [])
        self.assertLess(len(" ".join(seen["read"]).split()) / WORDS_PER_SECOND, 30)
        write, = [write for incident in self.objects(folder, "timeline", "--last", "9") for write in incident["writes"]]
        self.assertEqual((write["fate"], write["client"]), ("survived", "connection-loss"))
        self.assertIn(write["says"], seen["read"])
        self.assertEqual(self.status(folder)["running"], 3)

    def test_the_replay_stops_at_each_step_and_the_leader_dies_at_four(self):
        folder = self.serving(5)
        seen = self.see("writeSteps")
        self.assertEqual((len(seen["forwards"]), seen["backwards"]), (7, seen["forwards"][::-1]))
        self.assertEqual([kill["fate"] for kill in seen["kills"]], ["lost", "survived", "survived", "survived"])
        for kill in seen["kills"]:  # the diagram shows the interrupted write, at the step that decides its fate
            self.assertIn(kill["fate"], kill["title"])
            self.assertRegex(kill["opened"], "is lost" if kill["fate"] == "lost" else "write survives")
        self.assertEqual(len({kill["title"] for kill in seen["kills"]}), 4)
        self.assertEqual(len({kill["crash"].split("dies")[1] for kill in seen["kills"]}), 3)
        self.assertEqual([kill["table"].count("committed") for kill in seen["kills"]], [0, 5, 5, 6])
        self.assertEqual(seen["healthy"], {"first": seen["forwards"][0], "tables": 0})
        self.assertTrue(seen["live"])
        killed = [str(incident["incident"]) for incident in self.objects(folder, "timeline", "--last", "20") if incident["writes"]]
        self.assertIn(seen["past"], [[step["says"] for step in self.objects(folder, "follow", "--incident", n)[0]["steps"]] for n in killed])

    def test_a_fault_or_a_recovery_returns_to_the_live_view(self):
        folder = self.serving(3)
        self.assertTrue(self.see("faultAfterWrite", program("pseudo-cluster"), "-C", folder)["live"])

    def test_many_servers_and_a_hostile_name_on_a_phone(self):
        self.serving(13)
        path = "/<img src=x onerror=alert(1)>`" + "x" * 80
        seen = self.see("writeOnPhone", path)
        self.assertIn(path, seen["title"])
        self.assertEqual((seen["lanes"], seen["overflow"]), (13, 0))
        self.assertLess(seen["rows"], 8)

    @harness.nightly
    def test_the_lessons_outlast_a_slow_reload_and_explain_their_recoveries(self) -> None:
        self.open_lessons()
        seen = self.see("lateLessons", 8000)
        self.assertIn("learn --page", seen["loading"])
        self.assertRegex(seen["isolated"], r"(?s)SNAP, because.*TRUNC.*synchronised: SNAP")
        self.assertEqual((seen["replays"], seen["isReplaying"]), (1, True))

    def test_lessons_are_chosen_from_a_menu_and_begin_their_results_with_the_replay(self):
        self.open_lessons()
        seen = self.see("lessonMenu")
        self.assertEqual(len(seen["menu"]), 7)
        self.assertIn("SIGKILL", seen["election"])
        self.assertRegex(" ".join(seen["sentences"]), r"/paid.*quorum.*dies.*ConnectionLoss.*survives")
