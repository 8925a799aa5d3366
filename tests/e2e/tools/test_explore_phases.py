"""Tests how `explore` separates the setup and the teardown of a test from the application."""
import importlib.util
import json
import os
import pathlib
import shlex
import shutil
import sys
import unittest

import explore_case
import harness
import shapes
from ensemble import NotAvailable, program

TOP = pathlib.Path(__file__).resolve().parents[3]
MOCHA = shutil.which(TOP / "linters" / "node_modules" / ".bin" / "mocha") or shutil.which("mocha")

# After a lost reply, allocate() takes its own znode for another one, and leaks it.
APPLICATION = explore_case.CLIENT + """
import itertools
from kazoo.exceptions import NodeExistsError

def allocate(zk):
    for number in itertools.count():
        try:
            return zk.retry(zk.create, f"/ids/{number}", b"owner")
        except NodeExistsError:
            pass
"""

UNITTEST = """
import unittest

class Test(unittest.TestCase):
    def setUp(self):
        self.zk = connect()
        self.addCleanup(self.zk.stop)
        self.zk.create("/ids")

    def tearDown(self):
        self.zk.delete("/ids", recursive=True)

    def test(self):
        allocate(self.zk)
"""

PYTEST = """
import pytest

@pytest.fixture
def zk():
    client = connect()
    client.create("/ids")
    yield client
    client.delete("/ids", recursive=True)
    client.stop()

def store(zk, data):
    zk.set("/ids", data)

def test_first(zk):
    store(zk, b"first")

def test_second(zk):
    assert not FAULT.startswith("set /ids:"), "the run continues after its first failure"
    allocate(zk)
"""

NODE = """
import { execFileSync } from "node:child_process";
import { afterEach, beforeEach, test } from "node:test";
const zk = (...words) => { execFileSync("zkcli", words); };
beforeEach(() => zk("create", "/a"));
afterEach(() => zk("delete", "/a"));
test("set", () => zk("set", "/a", "1"));
"""


class Case(explore_case.Case):
    def explore_in_folder(self, files, *words):
        """Writes the files, and explores the command behind `--`. Returns the exit code, the results and the gaps."""
        for name, text in files.items():
            with open(os.path.join(self.folder, name), "w") as f:
                f.write(text)
        at = words.index("--") + 1
        start = ["sh", "-c", 'cd "$0" && exec env PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 "$@"', self.folder, "PATH=%s:%s" % (os.path.dirname(program("zkcli")), self.env["PATH"])]
        status, out, err = self.pc(None, "explore", "--json", *words[:at], *start, *words[at:], timeout=600)
        self.assertTrue(out, err)
        *rows, end = map(json.loads, out.splitlines())
        return status, {row["name"]: row.get("reason", row["result"]) for row in rows}, {gap["reason"]: gap["names"] for gap in end["gaps"]}


class Marks(Case):
    def test_the_marks_of_a_script(self):
        script = """
            zkcli create /q; echo test >>$PSEUDO_CLUSTER_MARKS
            zkcli create -s /q/j || zkcli create /q/other
            echo teardown >>$PSEUDO_CLUSTER_MARKS; zkcli deleteall /q"""
        path = os.path.join(self.folder, "runs.jsonl")
        status, results, gaps = self.explore_in_folder({}, "--record", path, "--faults", "reply-lost", "--", "sh", "-c", script)
        self.assertEqual((status, results), (1, {"create /q/j#:reply lost": "wrong data"}))
        self.assertIn("create /q", gaps["setup-or-teardown"])
        self.assertIn("open-marks", gaps)
        self.assertNotIn("unmarked", gaps)

        status, out, _ = self.pc(None, "explore", "--replay", path)
        self.assertEqual((status, "/q/other exists" in out), (1, True), out)

    def test_a_test_without_marks_is_reported(self):
        script = "zkcli create /a; zkcli delete /a; echo PASS"
        status, results, gaps = self.explore_in_folder({}, "--faults", "request-lost", "--requests", "delete *", "--", "sh", "-c", script)
        self.assertEqual((status, results, "unmarked" in gaps), (1, {"delete /a:request lost": "wrong data"}, True))

    def test_a_test_without_marks_follows_a_marked_one(self):
        marked = "echo test >>$PSEUDO_CLUSTER_MARKS; zkcli create /a; echo teardown >>$PSEUDO_CLUSTER_MARKS"
        for end in ":", "echo setup >>$PSEUDO_CLUSTER_MARKS":
            script = f"{marked}; {end}; zkcli create -s /j || zkcli create -s /j"
            status, results, gaps = self.explore_in_folder({}, "--faults", "reply-lost", "--", "sh", "-c", script)
            self.assertEqual((status, results.get("create /j#:reply lost"), "open-marks" in gaps), (1, "wrong data", True), end)

    def test_a_teardown_that_has_ended_gets_no_faults(self):
        script = """
            echo test >>$PSEUDO_CLUSTER_MARKS; zkcli create /a
            echo teardown >>$PSEUDO_CLUSTER_MARKS; zkcli create /b
            echo setup >>$PSEUDO_CLUSTER_MARKS; zkcli delete /b"""
        _, results, gaps = self.explore_in_folder({}, "--faults", "reply-lost", "--", "sh", "-c", script)
        self.assertEqual((list(results), "open-marks" in gaps), (["create /a:reply lost"], False))

    def test_a_teardown_that_creates_a_znode_hides_no_data(self):
        script = """
            zkcli create /a; echo test >>$PSEUDO_CLUSTER_MARKS
            zkcli set /a 1
            echo teardown >>$PSEUDO_CLUSTER_MARKS; zkcli delete /a; zkcli create /a"""
        status, results, _ = self.explore_in_folder({}, "--faults", "request-lost", "--requests", "set *", "--", "sh", "-c", script)
        self.assertEqual((status, results), (1, {"set /a:request lost": "wrong data"}))

    def test_a_fault_precedes_the_teardown_although_the_server_is_delayed(self):
        try:
            self.preload("slow_reset.so")
        except NotAvailable as e:
            self.skipTest(str(e))
        self.env["ASAN_OPTIONS"] = "verify_asan_link_order=0"
        self.test_a_teardown_that_creates_a_znode_hides_no_data()

    @harness.slow
    def test_the_setup_of_a_killed_script_changes_the_data(self):
        script = """
            zkcli create /old; echo test >>$PSEUDO_CLUSTER_MARKS
            zkcli delete /old; zkcli create /new; zkcli set /new 1
            echo teardown >>$PSEUDO_CLUSTER_MARKS; zkcli delete /new; echo setup >>$PSEUDO_CLUSTER_MARKS"""
        _, results, gaps = self.explore_in_folder({}, "--faults", "killed", "--requests", "create *", "--", "sh", "-ec", script)
        self.assertEqual((results, "open-marks" in gaps), ({"create /new:killed": "test-killed"}, False))

    def test_a_wrong_mark_is_refused(self):
        for mark in "echo tear-down >>", "sleep 0.2; echo teardown >":
            _, _, err = self.pc(None, "explore", "--", "sh", "-c", f'"$0" create /a; {mark}$PSEUDO_CLUSTER_MARKS', program("zkcli"))
            self.assertIn("$PSEUDO_CLUSTER_MARKS", err)


@harness.slow
class Runners(Case):
    def test_unittest(self):
        status, results, gaps = self.explore_in_folder({"test_it.py": APPLICATION + UNITTEST}, "--faults", "reply-lost,request-lost", "--",
                                                       sys.executable, "-B", "-m", "unittest", "test_it")
        self.assertEqual((status, results), (1, {"create /ids/0:reply lost": "wrong data", "create /ids/0:request lost": "handled"}))
        self.assertEqual({"unmarked", "open-marks"} & set(gaps), set())

    @unittest.skipUnless(importlib.util.find_spec("pytest"), "no pytest")
    def test_pytest(self):
        _, results, _ = self.explore_in_folder({"test_it.py": APPLICATION + PYTEST}, "--faults", "reply-lost", "--",
                                               sys.executable, "-B", "-m", "pytest", "-p", "no:cacheprovider", "test_it.py")
        self.assertEqual(results, {"set /ids:reply lost": "reported", "create /ids/0:reply lost": "wrong data"})

    @unittest.skipUnless(shutil.which("node"), "no node")
    def test_node(self):
        """The marks must not change the promises of Node.js."""
        script = '"$0" -e "process.exit(Reflect.ownKeys(Promise.resolve()).length)" && exec "$0" --test it.test.mjs'
        _, results, _ = self.explore_in_folder({"it.test.mjs": NODE}, "--faults", "reply-lost", "--", "sh", "-c", script, "node")
        self.assertEqual(list(results), ["set /a:reply lost"])

    @unittest.skipUnless(MOCHA, "no mocha (`CI=1 ./bootstrap tests` installs it)")
    def test_mocha(self):
        text = NODE.replace('import { afterEach, beforeEach, test } from "node:test";', "const test = it;")
        _, results, _ = self.explore_in_folder({"it.mjs": text}, "--faults", "reply-lost", "--", MOCHA, "--no-timeout", "it.mjs")
        self.assertEqual(list(results), ["set /a:reply lost"])

    @unittest.skipUnless(shutil.which("node"), "no node")
    def test_an_unknown_version_of_a_runner_stays_unchanged(self):
        for folder in "mocha/lib", "_pytest":
            os.makedirs(os.path.join(self.folder, folder))
        files = {"mocha/lib/mocha.js": "module.exports = null;", "_pytest/__init__.py": "", "_pytest/runner.py": ""}
        script = 'node mocha/lib/mocha.js && "$0" -B -c "import _pytest.runner" && { zkcli create /a; echo PASS; }'
        status, _, gaps = self.explore_in_folder(files, "--faults", "reply-lost", "--", "sh", "-c", script, sys.executable)
        self.assertEqual((status, "unmarked" in gaps), (0, True))

    def test_the_shape_of_a_test_does_not_change_its_verdict(self):
        """tests/explore/run tries all pairs with all faults."""
        pairs = TOP / "tests" / "explore" / "pairs"
        text = (pairs / "test_config.py").read_text()
        for shape in text, shapes.in_fixture(text):
            for bug in 0, 1:
                base = (pairs / "base.py").read_text().replace("seconds=10", "seconds=4 if BUG and os.environ['PSEUDO_CLUSTER_FAULT'] else 60")
                status, results, _ = self.explore_in_folder({"base.py": base, "test_it.py": shape}, "--only", "changed /config:cut off", "--",
                                                            f"BUG={bug}", sys.executable, "-B", "-m", "unittest", "test_it")
                self.assertEqual(status, bug, (shape, results))

    def test_the_sitecustomize_of_a_project_still_runs(self):
        files = {"sitecustomize.py": "import os\nos.environ['CUSTOM'] = '1'\n", "main.py": explore_case.CLIENT + "connect().create('/' + os.environ['CUSTOM'])"}
        start = 'PYTHONPATH=$PYTHONPATH:. exec "$0" -B main.py'
        self.assertEqual(list(self.explore_in_folder(files, "--faults", "reply-lost", "--", "sh", "-c", start, sys.executable)[1]), ["create /1:reply lost"])

    def test_the_first_pass_removes_the_faults_of_the_test(self):
        text = UNITTEST.replace("allocate(self.zk)", 'self.zk.create("/ids/own")\n        self.zk.retry(lambda: self.zk.exists("/ids"))')
        path = os.path.join(self.folder, "runs.jsonl")
        _, results, _ = self.explore_in_folder({"test_it.py": APPLICATION + text}, "--record", path, "--jobs", "1", "--faults", "reply-lost,request-lost", "--",
                                               sys.executable, "-B", "-m", "unittest", "test_it")
        self.assertEqual(results["create /ids/own:reply lost"], "test-code")
        with open(path) as f:
            self.assertEqual({line["fault"].rpartition(":")[2] for line in map(json.loads, f) if line["is"] == "run"}, {"request lost"})

    def test_the_polls_of_a_test_do_not_end_the_old_session(self):
        """The service takes the znode of its old session for its own. The test connects after the kill, and ends before that session does."""
        start = explore_case.CLIENT + 'import contextlib, time\nready = os.environ["TMPDIR"] + "/ready"\n'
        service = start + """
time.sleep(1)
zk = connect()
open(ready, "w").close()
with contextlib.suppress(Exception):
    zk.create("/provider", ephemeral=True)
time.sleep(600)
"""
        test = start + """
while not os.path.exists(ready):
    time.sleep(0.05)
time.sleep(0.5)
zk = connect()
for _ in range(5):
    zk.exists("/provider")
zk.stop()
"""
        command = f"{shlex.quote(sys.executable)} {self.folder}/service.py"
        status, results, _ = self.explore_in_folder({"service.py": service, "check.py": test}, "--only", "create /provider:quick restart", "--service", command,
                                                    "--", sys.executable, "check.py")
        self.assertEqual((status, results), (1, {"create /provider:quick restart": "wrong data"}))
