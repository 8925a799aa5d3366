"""Tests in a browser that the rows of the logs and the steps explain a recovery. The scenes are in page_logs.cjs."""
import contextlib
import sqlite3
import subprocess

import browser
import harness
from ensemble import DEADLINE, program, wait_for

MARKUP = "/<i>&lt;"


def row(server, part):
    return f'[data-log="{server}"] {part}'


def cells(rows):
    return [one["cells"] for one in rows]


@harness.peers
class Logs(browser.Browser):
    def change(self, folder, before, lines, after):
        seen = self.see("logRows", before, lines, after, program("pseudo-cluster"), "-C", folder)
        self.assertEqual(seen["markup"], 0)
        return seen

    def wait_until_logged(self, folder, path, servers):
        wait_for(f"{path} in the logs", lambda: [t["servers"] for t in self.objects(folder, "log", "--server", "all", "--path", path)] == [servers])

    def with_uncommitted_write(self):
        """Returns a cluster whose servers are down. All logs have /a, and only that of zoo3 has MARKUP."""
        folder = self.page(3)
        self.assertEqual(self.leader(folder)["id"], 3)
        client = self.kazoo(self.leader(folder)["client"])
        client.create("/a")
        self.wait_until_logged(folder, "/a", [1, 2, 3])
        self.ok(folder, "pause", "1,2")
        client.create_async(MARKUP)
        self.wait_until_logged(folder, MARKUP, [3])
        self.ok(folder, "kill", "all")
        return folder

    def test_diff(self):
        folder = self.page(3)
        for line in ("cli create /a", "snapshot", "kill 3", f"cli create {MARKUP}", "cli set /a 1"):
            self.ok(folder, *line.split())
        seen = self.change(folder, row(3, ".missing"), "start 3", row(3, ".received"))
        whole = ["/a", "S", MARKUP, "set /a"]
        self.assertEqual(cells(seen["before"]), [whole, whole, ["/a", "S"]])
        self.assertEqual(cells(seen["after"]), [whole, whole, ["/a", "S", f"{MARKUP} received", "set /a received"]])
        self.assertRegex("\n".join(seen["steps"]), r"^Load.*zoo3.* snapshot 0x1.*\nFind.*zoo[12].*\nSynchronise.*DIFF.*\nServe.*follower")
        self.assertEqual((seen["alarms"], seen["redOutages"]), ([], 0))

    def test_trunc(self):
        """A leader sends TRUNC only if it has no transaction of a later epoch, so the first new leader is killed before it serves."""
        folder = self.with_uncommitted_write()
        self.ok(folder, "kill", "next-leader", "--at", "quorum-synced")
        self.ok(folder, "restart", "1,2")
        seen = self.change(folder, row(3, ".uncommitted"), "restart 3", row(3, ".discarded"))
        self.assertEqual(cells(seen["before"]), [["/a"], ["/a"], ["/a", f"{MARKUP} uncommitted"]])
        self.assertEqual(cells(seen["after"]), [["/a"], ["/a"], ["/a", f"{MARKUP} discarded"]])
        self.assertRegex(seen["after"][2]["note"], f"^TRUNC .*{MARKUP}")

    def test_snap(self):
        folder = self.with_uncommitted_write()
        self.ok(folder, "restart", "1,2")
        self.ok(folder, "cli", "create", "/b")
        seen = self.change(folder, row(3, ".uncommitted"), "restart 3", row(3, ".discarded"))
        self.assertEqual(cells(seen["before"]), [["/a", "/b"], ["/a", "/b"], ["/a", f"{MARKUP} uncommitted"]])
        self.assertEqual(cells(seen["after"]), [["/a", "/b"], ["/a", "/b"], [f"{MARKUP} discarded", "S"]])
        self.assertRegex(seen["after"][2]["note"], f"^SNAP .*{MARKUP}")
        synced, = [event for event in self.objects(folder, "timeline", "--last", "1")[0]["facts"] if event["fact"] == "synced"]
        self.assertIn(synced["reason"], seen["steps"][2])

    def test_lost_write(self):
        folder = self.page(3)
        self.ok(folder, "cli", "create", MARKUP)
        self.wait_until_logged(folder, MARKUP, [1, 2, 3])
        seen = self.change(folder, row(1, ".change"), "stop 1; lose-data 2,3; cli create /new",
                           'body:has(.with-loss):has(#log-rows .lost):has([data-log="2"] .change) ' + row(3, ".change:not(.uncommitted)"))
        self.assertEqual(cells(seen["before"]), [[MARKUP]] * 3)
        self.assertEqual(cells(seen["after"]), [[f"{MARKUP} lost"], ["/new"], ["/new"]])
        self.assertEqual(([text.split()[0] for text in seen["alarms"]], seen["redOutages"]), (["1", "1"], 0))

    def test_snap_discards_an_acknowledged_write(self):
        """A server lists the write only if it has not stored that the write was committed. So zoo1 is killed before the commit."""
        folder = self.page(5)
        leader = self.leader(folder)
        others = ",".join(str(sid) for sid in range(2, 6) if sid != leader["id"])
        client = self.kazoo(leader["client"])
        self.ok(folder, "pause", others)
        created = client.create_async(MARKUP)
        self.wait_until_logged(folder, MARKUP, [1, leader["id"]])
        self.ok(folder, "kill", "1")
        self.ok(folder, "resume", others)
        self.assertEqual(created.get(timeout=DEADLINE), MARKUP)
        client.stop()
        for line in ("lose-data 2,3,4,5", "cli create /new"):
            self.ok(folder, *line.split())
        seen = self.change(folder, row(1, ".lost"), "restart 1", row(1, ".discarded"))
        self.assertIn(f"{MARKUP} discarded", seen["after"][0]["cells"])
        self.assertRegex(seen["after"][0]["note"], f"^SNAP .*create {MARKUP}")
        self.assertRegex("\n".join(seen["steps"]), f"Synchronise.*zoo1 discarded .*{MARKUP}.*SNAP")

    def test_the_advice_that_loses_a_write_can_only_be_copied(self):
        folder = self.page(3)
        for line in ("cli create /a", "cli create /lost", "stop all"):
            self.ok(folder, *line.split())
        for sid in 1, 2, 3:
            with contextlib.closing(sqlite3.connect(f"{folder}/data/zoo{sid}/log.db")) as db, db:
                db.execute("update log set sum = 1 where path = '/lost'")
        self.assertEqual(self.pc(folder, "heal")[0], 1)
        seen = self.see("advice")
        self.assertEqual(seen["buttons"], 0)
        subprocess.run(["sh", "-c", seen["command"]], env=self.env, capture_output=True, timeout=DEADLINE, check=True)
        self.ok(folder, "cli", "get", "/a")

    def test_a_standalone_server_is_not_called_leader(self):
        seen = self.change(self.page(1), row(1, "th"), "restart 1", '#election li:has-text("left recovery mode")')
        self.assertIn("standalone", seen["steps"][-1])

    def test_the_snapshot_button_omits_apache(self):
        self.need_apache()
        folder = self.cluster("c")
        self.ok(folder, "up", "3", "--engine", "apache:1")
        self.open(folder)
        self.assertEqual(self.see("snapshotButton")["words"], "snapshot 1,2")

    def test_seven_servers_and_the_start_button_fit_a_laptop(self):
        self.ok(self.page(7), "kill", "leader")
        seen = self.see("laptop")
        self.assertEqual((seen["rows"], seen["unreadable"], seen["isConnectStringCut"]), (7, [], False))

    def test_the_znodes_without_a_quorum_are_not_called_the_present(self):
        seen = self.see("dataWithoutQuorum", program("pseudo-cluster"), "-C", self.page(3))
        self.assertEqual(("now" in seen["before"], "now" in seen["after"]), (True, False))
