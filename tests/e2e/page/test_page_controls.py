"""Tests the buttons, the keys and the command bar of the page in a browser. The scenes are in page_controls.cjs."""
import json
import os
import sys

import browser
import harness
import needs
import page_service
import sample_service
from ensemble import program


@harness.peers
class Controls(browser.Browser):
    def launcher(self, folder: str) -> list[str]:
        return [program("pseudo-cluster"), "-C", folder]

    def test_no_command_of_a_lesson_selects_the_cluster_of_the_user(self) -> None:
        folder = self.page(3)
        seen = self.see("lessonCommands")
        self.assertRegex(seen["copied"], r" -C \S+ kill 2$")
        self.assertRegex(seen["commands"][-1], " stop zoo2$", "the last command, in the large view")
        self.assertTrue(any(" why" in command for command in seen["commands"]), seen)
        for command in seen["copied"], *seen["commands"]:
            self.assertRegex(command, r"pseudo-cluster -C \S+/pseudo-cluster-")
            self.assertNotIn(folder + " ", command)

    def test_the_button_heal_resumes_services_and_the_command_does_not(self) -> None:
        folder = self.page(3)
        for name in "a", "b":
            self.ok(folder, "spawn", name, "--lazy", "--", "sleep", "600")
        seen = self.see("healService", *self.launcher(folder))
        self.check_recorded("paused-services", [*seen["before"], seen["commands"]])
        self.assertEqual([service["state"] for service in self.status(folder)["services"]], ["running", "running"])

        self.ok(folder, "pause", "service:a")
        self.ok(folder, "heal")
        self.assertEqual(self.status(folder)["services"][0]["state"], "paused")

    def test_a_click_at_the_same_place_counts_after_another_selection(self) -> None:
        self.page(5)
        self.assertEqual(self.see("killTwo")["outcomes"], ["kill 1: done", "kill 2: done"])

    def test_an_observer_has_no_vote(self) -> None:
        folder = self.cluster()
        self.ok(folder, "up", "5", "--observers", "1")
        self.ok(folder, "kill", "leader")
        self.ok(folder, "wait", "serving", "=", "5")
        self.open(folder)
        seen = self.see("ballots")
        self.assertNotIn(6, seen["voters"])
        self.assertGreaterEqual(len(seen["voters"]), 3)
        self.check_recorded("observer", seen["card"][1:])

    def test_the_card_names_the_choice_of_stepdown(self) -> None:
        folder = self.page(3)
        self.ok(folder, "stepdown", "--to", "1")
        chosen = self.see("ballots")["card"]
        self.ok(folder, "stepdown")
        result, rule = self.see("ballots")["card"]
        self.assertNotIn("stepdown", result)
        self.check_recorded("stepdown", [*chosen, rule])

    def test_an_incident_has_the_number_of_timeline(self) -> None:
        folder = self.page(3)
        seen = self.see("numbers", *self.launcher(folder))
        number = self.objects(folder, "timeline")[-1]["incident"]
        self.assertEqual((seen["strip"][1:], seen["listed"]), (["traffic started", f"#{number} kill leader"], str(number)))

    @needs.SOCK_DIAG.required
    def test_the_data_drop_the_znode_of_an_expired_session_without_a_reading(self) -> None:
        folder = self.page(1)
        for name in "a", "b":
            self.ok(folder, "spawn", name, "--", sys.executable, "-B", sample_service.__file__, name, "give-up")
        self.assertIn("/b", self.see("dropsZnode", *self.launcher(folder))["paths"])

    def test_the_data_drop_the_znode_of_a_killed_service_under_load(self) -> None:
        folder = self.cluster()
        self.ok(folder, "up", "1", "--tick", "200ms")  # limits a session to 4 s
        self.open(folder)
        self.ok(folder, "spawn", "a", "--ready", "znode /a", "--", sys.executable, "-B", page_service.__file__, "/a", "careful")
        paths = self.see("dropsZnodeUnderLoad", *self.launcher(folder))["paths"]
        self.assertEqual(("/zookeeper" in paths, "/a" in paths), (True, False))

    def test_a_report_without_a_diagram_ignores_p_and_has_no_backticks(self) -> None:
        path = os.path.join(self.folder, "report.html")
        service = [sys.executable, "-B", sample_service.__file__, "a", "crash"]
        self.objects(None, "drill", "--only", "leader-dies", "--within", "1s", "--report", path, "--", *service, code=1)
        self.address = "file://" + path
        seen = self.see("pressP")
        self.assertTrue(seen["isVisible"])
        self.assertNotIn("`", seen["text"])
        self.assertGreater(seen["commands"], 0, seen)

    def test_the_bar_names_the_terminal_for_its_commands(self) -> None:
        self.page(3)
        steps = [("Kill the leader", "status"), ("Write a znode", "timeline --last 1"), ("Kill the leader", "statuss")]
        self.check_recorded("typed-commands", self.see("typed", json.dumps(steps))["outcomes"])

    def test_a_pasted_command_runs_unless_it_selects_another_cluster(self) -> None:
        self.env["XDG_STATE_HOME"] = self.folder
        self.addCleanup(self.pc, None, "--name", "own", "down")
        self.ok(None, "--name", "own", "up", "3")
        folder = os.path.join(self.folder, "pseudo-cluster", "own")
        self.open(folder)
        accepted = [("", "pseudo-cluster slow 1 --delay 10ms", "slow 1 --delay 10ms"), ("Heal", f"$ ./pseudo-cluster -C '{folder}/' heal 1", "heal 1"),
                    ("Kill the leader", "pseudo-cluster slow 2 --name=own --delay 1ms", "slow 2 --delay 1ms")]
        refused = [("", f"pseudo-cluster {option} kill 1") for option in ("--name other", f"-C {self.folder}", "-C .")]
        outcomes = self.see("typed", json.dumps(accepted + refused))["outcomes"]
        self.check_recorded("other-clusters", [outcome.replace(self.folder, "FOLDER") for outcome in outcomes[len(accepted):]])
        self.assertEqual([incident["kind"] for incident in self.objects(folder, "timeline")], ["boot", "slow", "heal", "slow"])

    def test_the_advice_of_a_write_without_a_quorum_selects_the_cluster(self) -> None:
        folder = self.page(3)
        self.assertRegex(self.see("writeWithoutQuorum", *self.launcher(folder))["outcome"], r"pseudo-cluster -C \S+ why")

    def test_all_events_show_commands_without_backticks(self) -> None:
        folder = self.page(1)
        client = self.kazoo(self.status(folder)["connect"])
        self.ok(folder, "expire", hex(client.client_id[0]))
        seen = self.see("allEvents")
        self.assertGreater(seen["commands"], 0, seen)
        self.assertEqual([line for line in seen["lines"] if "`" in line], [])
