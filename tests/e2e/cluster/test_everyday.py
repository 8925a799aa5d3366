"""Tests what users do first: timers, `heal`, wrong commands and the remedies of `why`."""
import contextlib
import os
import sqlite3

import harness
from ensemble import wait_for
from everyday_case import Case


class Commands(Case):
    def test_a_timer_reverts_only_what_remains(self):
        folder = self.fast()
        for fault, undo in ("kill", "restart"), ("pause", "resume"):
            self.ok(folder, fault, "1,2", "--for", "1s")
            self.pc(folder, undo, "1")
            pid = self.servers(folder)["zoo1"]["pid"]
            wait_for("the timer", lambda: self.states(folder) == ["serving"] * 3)
            self.assertEqual(self.servers(folder)["zoo1"]["pid"], pid)

    def test_a_timer_does_not_report_a_fault_that_has_ended(self):
        folder = self.fast()
        self.ok(folder, "slow", "1", "--delay", "1ms", "--for", "1s")
        self.ok(folder, "heal")
        self.ok(folder, "clock", "1", "+1s")
        self.ok(folder, "slow", "2", "--delay", "1ms", "--for", "1s")
        wait_for("the second timer", lambda: len(self.status(folder)["broken"]) == 1)
        healed = [e["targets"] for i in self.objects(folder, "timeline") for e in i["facts"] if e["fact"] == "fault" and e["verb"] == "heal"]
        self.assertEqual(healed, [[1], [2]])

    def test_heal_brings_servers_back(self):
        folder = self.fast()
        self.ok(folder, "kill", "1")
        self.ok(folder, "pause", "2")
        self.assertTrue(self.ok(folder, "status").startswith("1 of 3 servers"))
        self.ok(folder, "slow", "3", "--delay", "1ms")
        self.assertRegex(self.ok(folder, "heal"), r"(?s) start 1\n.* resume 2\n")
        self.assertEqual(self.states(folder)[:2], ["down", "paused"])
        self.assertEqual(self.done(folder, "heal")["targets"], [1, 2])
        self.assertEqual(self.states(folder), ["serving"] * 3)
        self.assertEqual(self.done(folder, "heal")["outcome"], "nothing")

    @harness.slow
    def test_faults_that_change_during_a_pause(self):
        """After the pause, a follower reads the control messages and the messages of the leader in one loop iteration."""
        folder = self.fast()
        leader = self.servers(folder)["zoo%d" % self.status(folder)["leader"]]
        follower = str(leader["id"] % 3 + 1)
        client = self.kazoo(leader["client"])
        for _ in range(12):  # the server chooses at random which connection it reads first
            self.ok(folder, "pause", follower)
            self.ok(folder, "slow", "leader", "--delay", "1ms")
            self.ok(folder, "heal")
            client.create("/n", sequence=True)
            self.ok(folder, "resume", follower)
        self.assertEqual(self.states(folder), ["serving"] * 3)

    @harness.slow
    def test_reset_after_a_server_has_replaced_a_removed_one(self):
        folder = self.cluster()
        self.ok(folder, "up", "4", "--fast", "--ports", "auto")
        for command in "remove 4", "add", "cli create /a", "reset":
            self.ok(folder, *command.split())
        self.assertEqual((self.states(folder), self.znodes(folder)), (["serving"] * 4, set()))

    def test_a_wrong_verb_names_the_right_one(self):
        folder = self.fast()
        self.ok(folder, "stop", "zoo1")
        for wrong, right in (("revive zoo1", "`start TARGET`"), ("up zoo1", "`start zoo1`"), ("resume zoo1", "restart zoo1"), ("down zoo1", "`stop`"),
                             ("stop", "`down`")):
            status, _, err = self.pc(folder, *wrong.split())
            self.assertIn(status, (2, 4))
            self.assertIn(right, err)
        self.assertEqual(self.states(folder), ["down", "serving", "serving"])

    def test_every_fails_if_no_run_has_succeeded(self):
        folder = self.fast()
        self.assertEqual([self.pc(folder, "every", "--times", "2", "100ms", "kill", target)[0] for target in ("7", "1")], [4, 0])

    @harness.slow
    def test_why_reverts_a_setting_that_keeps_a_server_out(self):
        folder = self.fast("--tls")
        self.assertEqual(self.pc(folder, "restart", "all", "--rolling", "--set", "sslQuorum=true", "--timeout", "1s")[0], 5)
        self.repair(folder)

    def test_why_restores_the_previous_value(self):
        folder = self.fast("--set", "maxClientCnxns=7")
        self.assertEqual(self.pc(folder, "restart", "1", "--set", "maxClientCnxns=8", "--set", "sslQuorum=true")[0], 1)
        self.repair(folder, "zoo1")
        self.assertEqual(self.settings(folder)["maxClientCnxns"], "7")

    def test_why_reverts_a_setting_with_which_all_servers_have_exited(self):
        folder = self.fast()
        self.assertEqual(self.pc(folder, "restart", "all", "--set", "sslQuorum=true")[0], 1)
        self.repair(folder)

    def test_settings_that_no_server_accepts_are_not_reused(self):
        folder = self.cluster()
        self.assertEqual(self.pc(folder, "up", "3", "--set", "sslQuorum=true")[0], 1)
        self.repair(folder)

    @harness.slow
    def test_tls_between_the_servers_in_three_rolling_restarts(self):
        folder = self.fast("--tls")
        for setting in "portUnification=true", "sslQuorum=true", "portUnification=false":
            self.ok(folder, "restart", "all", "--rolling", "--set", setting)
        self.ok(folder, "add")
        self.ok(folder, "certificate", "4", "renewed", "--quorum")
        self.assertEqual(self.states(folder), ["serving"] * 4)

    def test_events_wait_while_the_log_cannot_be_written(self):
        folder = self.fast()
        self.ok(folder, "timeline")
        with contextlib.closing(sqlite3.connect(os.path.join(folder, "run", "events.db"), isolation_level=None)) as db:
            db.execute("begin immediate")
            self.ok(folder, "kill", "leader")
            why = self.objects(folder, "why")[0]
            self.assertIn("events.db", why["unknown"][0])
            self.assertEqual([c["cause"] for c in why["causes"]], ["down"])
        why = wait_for("the events", lambda: [w for w in self.objects(folder, "why") if not w["unknown"]])[0]
        self.assertEqual([c["cause"] for c in why["causes"]], ["killed"])
        self.ok(folder, "assert", "leader-changes", "=", "1")
