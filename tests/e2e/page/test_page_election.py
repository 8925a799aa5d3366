"""Tests in a browser that the first screen shows an election and explains it. The scenes are in page_election.cjs."""
import os

import browser
import harness
import own_ids
from ensemble import program, wait_for

STEPS = ["Detect", "Vote", "Elect", "Discover", "Synchronise", "First write"]


@harness.peers
class Election(browser.Browser):
    def test_one_click_plays_the_election_with_its_steps_and_its_reason(self):
        folder = self.page(3)
        seen = self.see("election")
        leader = self.leader(folder)["id"]
        self.assertEqual((seen["chart"], seen["replaysBoot"], seen["cut"]), (False, False, []))
        self.assertEqual((seen["steps"], seen["leader"], seen["headers"]), (STEPS, leader, ["Writes available"]))
        killed, = self.objects(folder, "timeline", "--last", "1")
        self.assertRegex(seen["reason"], rf"^zoo{leader} ")
        self.assertIn(killed["says"][0].partition(": ")[2], seen["reason"])
        # Two steps can end at the same time, and a busy browser omits frames.
        self.assertEqual(seen["marked"], [step for step in STEPS if step in seen["marked"]])
        self.assertGreater(len(seen["marked"]), 2)

    def test_the_automatic_replay_is_short_and_escape_leaves_the_large_view(self):
        self.ok(self.page(5), "kill", "leader")
        for length in self.see("automaticLength")["lengths"]:
            self.assertTrue(4000 < length <= 8000, length)
        self.assertEqual(self.see("leavesLargeView")["views"], [["presenting", "replaying"], ["presenting"], []])

    def test_a_leader_with_the_id_0(self):
        folder = self.cluster()
        self.ok(folder, "up", own_ids.write(folder, [0, 1, 2]))
        self.ok(folder, "stepdown", "--to", "0")
        self.open(folder)
        seen = self.see("zoo0")
        self.assertEqual((seen["title"], seen["leaderless"], seen["reason"].split()[0]), ("zoo0", 0, "zoo0"))

    def test_another_fault_ends_the_replay_and_the_verdict_names_the_lost_quorum(self):
        seen = self.see("noQuorum", program("pseudo-cluster"), "-C", self.page(3))
        self.assertIn("1 of 3", seen["verdict"])
        self.assertEqual((seen["replays"], seen["election"]), (False, False))

    def test_the_label_of_a_server_is_the_zxid_of_its_vote(self):
        """The end of a session is a transaction, so that zxid is higher than that of the last write to a znode."""
        folder = self.page(3)
        self.ok(folder, "cli", "create", "/a")
        zxid = self.leader(folder)["zxid"]
        wait_for("equal zxids", lambda: {server["zxid"] for server in self.servers(folder).values()} == {zxid})
        seen = self.see("zxids", zxid)
        killed, = self.objects(folder, "timeline", "--last", "1")
        self.assertEqual({event["zxid"] for event in killed["facts"] if event["fact"] == "vote"}, {zxid})
        self.assertEqual(seen["labels"], [f"zxid {zxid}"] * 2)
        self.assertFalse(seen["started"], "a replay has started although the user prefers reduced motion")

    def test_a_partition_is_listed_once_and_no_link_crosses_a_text(self):
        folder = self.page(5)
        leader = self.leader(folder)["id"]
        others = [str(i) for i in range(1, 6) if i != leader]
        self.ok(folder, "partition", ",".join(others[:2]), "/", ",".join([*others[2:], str(leader)]))
        wait_for("two servers without a leader", lambda: sum(not server["serving"] for server in self.servers(folder).values()) == 2)
        seen = self.see("partitioned")
        self.assertEqual((len(seen["faults"]), seen["crossed"]), (1, []), seen)

    def test_the_connect_string_is_copied_and_a_clicked_button_keeps_its_place(self):
        folder = self.page(3)
        self.ok(folder, "wait", "serving")
        seen = self.see("firstClicks")
        self.assertEqual((seen["copied"], seen["stays"]), (self.status(folder)["connect"], True))

    def test_the_report_of_run_replays_the_incident_of_its_verdict(self):
        path = os.path.join(self.folder, "report.html")
        script = '"$1" follow --kill-at quorum-acked create /paid 100; "$1" restart down; exit 1'
        self.assertEqual(self.pc(None, "run", "--report", path, "--", "sh", "-c", script, "sh", program("pseudo-cluster"))[0], 1)
        self.address = "file://" + path
        self.assertIn("SIGKILL", self.see("replayed")["incident"])
