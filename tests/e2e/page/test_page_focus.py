"""Tests the keyboard focus of the page, and its column of actions on a small screen. The scenes are in page_focus.cjs."""
import sys

import browser
import harness
import needs
import page_service
from ensemble import program


@harness.peers
class Focus(browser.Browser):
    def test_a_visible_element_has_the_focus_after_each_button(self) -> None:
        folder = self.cluster()
        self.ok(folder, "up", "3", "--tick", "200ms")
        self.ok(folder, "spawn", "worker", "--lazy", "--", "sleep", "3600")
        self.open(folder)
        seen = self.see("pressEachButton", program("pseudo-cluster"), "-C", folder)
        self.assertEqual(seen["lost"], [])
        sections = {name.split(":")[0] for name in seen["pressed"]}
        self.assertGreaterEqual(sections, {"", "chosen", "connect", "logs", "latest", "why", "stage", "services", "strip", "happened", "bar", "way", "follow"})

    def test_the_focus_stays_or_moves_to_a_neighbour(self) -> None:
        folder = self.page(3)
        seen = self.see("focusPlaces", program("pseudo-cluster"), "-C", folder)
        self.check_recorded("focus-places", [f"{step}: {seen[step]}" for step in ("killLeader", "start", "live", "kill", "restart", "traffic")])
        for before, after in seen["lists"]:
            self.assertEqual(after, before)
        self.assertEqual(seen["click"], "#", "after a click, Space scrolls the page")

    @needs.SOCK_DIAG.required
    def test_two_services_and_their_remedy_fit_a_small_screen(self) -> None:
        folder = self.page(3)
        for name, mode in ("worker", "careless"), ("member", "careful"):
            self.ok(folder, "spawn", name, "--ready", f"znode /{name}", "--", sys.executable, "-B", page_service.__file__, f"/{name}", mode)
        self.ok(folder, "expire", "--all")
        self.ok(folder, "kill", "leader")
        seen = self.see("sideColumn")
        self.assertEqual((len(seen["rows"]), seen["hidden"]), (2, []))
        self.check_recorded("row-of-a-service", seen["rows"][:1])
