"""Tests in a browser that the page can be read at a glance, and that one click heals. The scenes are in page_design.cjs."""
import json
import urllib.request

import browser
import harness
from ensemble import DEADLINE, program


@harness.peers
class Design(browser.Browser):
    def test_colour_means_state_and_form_means_role(self):
        folder = self.page(3)
        seen = self.see("leaders", program("pseudo-cluster"), "-C", folder)
        healthy, = {server["colour"] for servers in seen["healthy"] for server in servers}
        for leader, servers in enumerate(seen["healthy"]):
            self.assertEqual([(server["filled"], server["crown"]) for server in servers], [(i == leader,) * 2 for i in range(3)])
        self.assertEqual([server["colour"] == healthy for server in seen["killed"]], [False, True, True])
        czxid = self.kazoo(self.status(folder)["connect"]).exists("/a").czxid
        self.assertEqual(seen["epoch"], f"epoch {czxid >> 32}")

    def test_diagram_verdict_and_chart_fit_into_the_window(self):
        self.page(5)
        for screen in self.see("glance")["screens"]:
            self.assertEqual((screen["cut"], screen["results"]), ([], 1))
            self.assertLess(screen["unused"], 40)
            self.assertEqual([title.split()[0] for title in screen["panels"]], ["Operations", "Errors"])

    def test_half_a_screen_shows_the_diagram_first(self):
        self.page(3)
        self.assertEqual(self.see("halves")["screens"], [["stage", True]] * 3)

    def test_the_usual_actions_come_first_and_all_come_from_the_verbs(self):
        leader = self.leader(self.page(3))["id"]
        seen = self.see("actions", "Disk slow")
        self.assertEqual(seen["first"], ["Kill", "Restart", "Pause", "Isolate"])
        self.assertEqual((seen["copies"], len(seen["colours"])), (["Copy"], 1))
        self.assertEqual((seen["focused"], seen["found"], seen["pointed"]), (f"pause {leader}", ["Slow disk"], f"disk {leader} slow 50ms"))
        with urllib.request.urlopen(self.address + "verbs", timeout=DEADLINE) as answer:
            verbs = json.load(answer)
        alive, not_paused, is_leader, peers = 1, 8, 16, 32  # enum page_button_when
        offered = [f"{verb['name']} {button['words']}".replace("$", str(leader)).strip() for verb in verbs for button in verb["buttons"]
                   if not button["when"] & ~(alive | not_paused | is_leader | peers)]
        self.assertEqual(sorted(seen["all"]), sorted(offered))

    def test_one_click_heals_any_fault(self):
        folder = self.page(3)
        for faults in ([], ["kill leader"], ["stop all"], ["pause all"], ["kill leader --at quorum-acked", "clock 1 +30s"],
                       ["slow 1 --delay 20ms", "kill 2", "pause 3", "isolate 1"], ["disk 1 full", "cli create /a", "slow-clients 2 --silent"]):
            with self.subTest(faults):
                for fault in faults:
                    status, out, err = self.pc(folder, *fault.split())
                    is_cut_off = "ConnectionLoss" in err  # The write stops zoo1, which may be the client's server or the leader.
                    self.assertTrue(status == 0 or is_cut_off, f"{fault}: {out}{err}")
                seen = self.see("healOnce")
                self.assertEqual((seen["message"], seen["covered"]), ("Heal: done", 0))
                status = self.status(folder)
                self.assertEqual(([server["state"] for server in status["servers"]], status["broken"]), (["serving"] * 3, []))
                self.ok(folder, "assert", "writes", "=", "available")
