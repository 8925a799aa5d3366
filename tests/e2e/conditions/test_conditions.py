"""Tests the conditions that `assert` checks and `wait` waits for."""
import json
import subprocess

import harness
import launcher_case
from ensemble import DEADLINE, program


class Conditions(launcher_case.Case):
    def check(self, folder, *words):
        """Returns whether the condition is true, and the actual value."""
        status, out, err = self.pc(folder, "--json", "assert", *words)
        self.assertIn(status, (0, 1), err)
        found = json.loads(out)
        self.assertEqual(found["holds"], status == 0)
        return found["holds"], found["is"]

    def test_null_data_are_empty(self):
        folder = self.up(1)
        self.ok(folder, "cli", "create", "/null")
        self.ok(folder, "cli", "create", "/empty", "")
        for path in "/null", "/empty":
            self.assertEqual(self.check(folder, "znode", path), (True, "''"))
            self.assertEqual(self.check(folder, "znode", path, "=", ""), (True, "''"))
            self.assertEqual(self.check(folder, "znode", path, "=", "x"), (False, "''"))
            self.assertEqual(self.check(folder, "znode", path, "!=", "x"), (True, "''"))
            self.assertEqual(self.check(folder, "children", path, "0"), (True, "0"))

    def test_an_absent_znode_has_no_number_of_children(self):
        folder = self.up(1)
        for relation in "=", "!=", "<", ">=":
            self.assertEqual(self.check(folder, "children", "/absent", relation, "1"), (False, "absent"))
        self.assertEqual(self.check(folder, "znode", "/absent", "absent"), (True, "absent"))

    @harness.slow
    def test_a_reset_begins_the_measured_time(self):
        folder = self.up(3)
        for before in "leader", "all":  # without a quorum, the reset belongs to the incident that it ends
            self.ok(folder, "kill", before)
            self.ok(folder, "reset")
            self.assertEqual([self.check(folder, what, "0")[0] for what in ("leader-changes", "outage", "last-outage")], [True] * 3)
            self.ok(folder, "kill", "leader")
            self.assertEqual(self.check(folder, "leader-changes", "1"), (True, "1"))
            self.assertTrue(self.check(folder, "outage", ">", "0")[0])

    @harness.slow
    def test_wait_for_a_condition(self):
        folder = self.up(3)
        self.assertEqual(self.pc(folder, "wait", "znode", "/workers/w1", "--timeout", "100ms")[0], 5)
        waits = subprocess.Popen([program("pseudo-cluster"), "-C", folder, "--json", "wait", "znode", "/workers/w1", "=", "x"],
                                 env=self.env, stdout=subprocess.PIPE, text=True)
        self.addCleanup(waits.wait)
        for words in ("/workers",), ("/workers/w1", "y"):
            self.ok(folder, "cli", "create", *words)
        self.ok(folder, "kill", "1,2")  # no quorum, so the znode cannot be read
        self.assertIn("/workers/w1", self.pc(folder, "wait", "znode", "/workers/w1", "--timeout", "100ms")[2])
        self.assertIsNone(waits.poll())
        self.ok(folder, "up")
        self.ok(folder, "cli", "set", "/workers/w1", "x")
        self.assertEqual(json.loads(waits.communicate(timeout=DEADLINE)[0]),
                         {"assert": "znode /workers/w1 = x", "holds": True, "is": "'x'"})
        self.ok(folder, "wait", "serving", "3")
        self.ok(folder, "wait", "children", "/workers", ">=", "1")

    def test_an_outage_that_has_not_ended_has_only_a_lower_limit(self):
        folder = self.up(3)
        self.ok(folder, "kill", "2,3")
        self.assertFalse(self.check(folder, "outage", "<", "300ms")[0])
        self.assertTrue(self.check(folder, "last-outage", ">", "400ms")[0])
        self.assertEqual(self.check(folder, "--timeout", "1ms", "outage", "<", "1h"), (False, "unknown"))
        for words in ("assert", "leader", "!=", "zoo3"), ("wait", "leader", "!=", "zoo3"), ("assert", "leader-changes", "<=", "1"):
            self.assertRegex(self.pc(folder, *words)[2], "warning: .*wait leader")

        with subprocess.Popen([program("pseudo-cluster"), "-C", folder, "assert", "outage", "<", "1h"], env=self.env, stdout=subprocess.DEVNULL) as waits:
            self.ok(folder, "restart", "2")
            self.assertEqual(waits.wait(DEADLINE), 0)
        self.assertEqual(self.pc(folder, "assert", "leader", "!=", "zoo3")[::2], (0, ""))
        self.ok(folder, "down")
        self.assertTrue(self.check(folder, "outage", "<", "1h")[0])

    def test_a_znode_with_an_acl(self):
        folder = self.up(1)
        self.ok(folder, "cli", "create", "/secret", "x", "world:anyone:c")
        self.ok(folder, "cli", "create", "/secret/child")
        self.assertEqual(self.check(folder, "znode", "/secret", "=", "x"), (True, "'x'"))
        self.assertEqual(self.check(folder, "znode", "/secret", "absent"), (False, "'x'"))
        self.assertEqual(self.check(folder, "children", "/secret", "1"), (True, "1"))

    def test_the_difference_of_long_data(self):
        folder, same = self.up(1), "x" * 300
        self.ok(folder, "cli", "create", "/long", same + "9090" + same)
        for end, shown in ("8080", "x8080'"), ("", "x'"):
            _, out, err = self.pc(folder, "--json", "assert", "znode", "/long", "=", same + end)
            self.assertRegex(json.loads(out)["expected"], f"^.{{,40}}{shown}$")
            self.assertRegex(json.loads(out)["actual"], "^.{,40}9090.{,40}$")
            self.assertIn("offset 300", err)

    def test_what_cannot_be_waited_for(self):
        folder = self.up(1)
        for words in (), ("bogus",), ("role", "1", "folower"), ("znode",), ("znode", "a"), ("children", "/a"):
            self.assertEqual(self.pc(folder, "wait", *words)[0], 2, words)
        self.assertEqual(self.pc(folder, "wait", "state", "9", "serving")[0], 4)
        self.ok(folder, "down")
        self.assertEqual(self.pc(folder, "wait", "znode", "/a")[0], 3)
