"""Tests the lessons of the page in a browser. The scenes are in page_lessons.cjs."""
import re

import browser
import harness


@harness.peers
class Lessons(browser.Browser):
    def setUp(self) -> None:
        super().setUp()
        self.open_lessons()

    def test_no_action_is_offered_during_a_question(self) -> None:
        seen = self.see("lessonActions")
        self.assertEqual(seen["during"], [])
        self.assertIn("command", seen["after"])
        self.assertEqual((seen["card"]["marks"][5], seen["card"]["alerts"]), ("right", []))

    def test_a_reload_keeps_the_lesson_and_the_marks(self) -> None:
        seen = self.see("lessonReloads")
        cards = [seen[step] for step in ("result", "question", "interrupted")]
        self.assertEqual([(card["place"], card["marks"][:4], card["alerts"]) for card in cards],
                         [("Lesson 2 of 7", ["", "wrong", "", ""], []), ("Lesson 4 of 7", ["", "wrong", "", "current"], []),
                          ("Lesson 4 of 7", ["", "wrong", "", "right"], [])])
        self.assertEqual(seen["menu"], ["", "wrong", "", "right", "", "", ""])

    def test_the_replay_of_lesson_4_includes_the_heal_and_the_discarded_write(self) -> None:
        seen = self.see("lessonReplay")
        self.assertRegex("\n".join(seen["captions"]), "(?s)leads epoch.*healed: zoo3.*discarded")
        self.check_recorded("discarded-write", [re.sub(r"0x\w+", "ZXID", text) for text in seen["captions"] if "discarded" in text])
        self.assertRegex(seen["captions"][-1], "create /lost .* discarded")
        self.assertEqual(seen["cut"], 0)

    def test_a_lesson_and_its_saved_file_suggest_no_command(self) -> None:
        seen = self.see("savedLesson")
        self.assertIn("no quorum", seen["output"])
        self.assertNotIn("to fix", seen["output"])
        self.assertIn("stop zoo2", seen["incidents"])
        self.assertNotRegex(seen["incidents"], "pseudo-cluster |to fix")
