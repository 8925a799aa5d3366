#!/usr/bin/env python3
"""Tests that each test belongs to exactly one ring: every test program is in one list of tests/rings.mk or is run by tests/run. Each
command of the launcher must occur in a quick test."""
import collections
import contextlib
import glob
import inspect
import io
import json
import os
import pathlib
import re
import runpy
import subprocess
import sys
import types
import unittest

sys.dont_write_bytecode = True
TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path.insert(0, os.path.join(TESTS, "support"))
import harness

RUNNER = runpy.run_path(os.path.join(TESTS, "run"))
MODULES = RUNNER["modules"](None)
BUILD = os.environ.get("top_builddir", ".")
RINGS = ("quick", "peers", "slow", "nightly")
# Files that look like test programs but are run by another one.
RUN_BY = {"tests/fixtures/test_zookeeper.py": "tests/fixtures/check_pytest.py"}


def program(path):
    """Returns the test program for a file below tests/, which may be compiled to it, or None for other files."""
    folder, name = os.path.split(path)
    if path in RUN_BY:
        return None
    if re.fullmatch(r"(check|test)_\w+\.(py|sh)", name):
        return path
    match = re.fullmatch(r"check_(\w+)\.c|fuzz_(\w+)\.c", name)
    return match and ("check_" + match[1] if match[1] else "corpus_" + match[2])


def wrong(files, rings):
    """Returns the errors in the rings as lines. `files` are paths; `rings` are pairs of a ring and a test."""
    members = collections.defaultdict(list)
    for ring, test in rings:
        members[test].append(ring)
    lines = ["%s runs in no ring: add it to tests/rings.mk" % p for p in sorted(filter(None, map(program, files))) if p not in members]
    return lines + ["%s runs in more than one ring: %s" % (test, " ".join(found)) for test, found in members.items() if len(found) > 1]


def output(*command):
    env = {k: v for k, v in os.environ.items() if not k.startswith("MAKE")}
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, env=env).stdout.splitlines()


def strings(code):
    """Yields the string constants of a function's code."""
    for constant in code.co_consts if isinstance(code, types.CodeType) else code:
        if isinstance(constant, str):
            yield constant
        elif isinstance(constant, (types.CodeType, tuple)):
            yield from strings(constant)


def commands_of(test):
    """Returns the words that may be commands in a test: the first of each string, and those after `pseudo-cluster` in a transcript."""
    name = test.id().rpartition(".test_")[2]
    if test.id().startswith("test_transcripts."):
        return set(re.findall(r"(?m)^\$ pseudo-cluster ([\w-]+)", pathlib.Path(TESTS, "transcripts", name + ".txt").read_text()))
    return {text.partition(" ")[0] for text in strings(inspect.unwrap(getattr(test, test._testMethodName)).__code__)}


class Rings(unittest.TestCase):
    def test_each_program_runs_in_one_ring(self):
        files = ["tests/" + os.path.relpath(f, TESTS) for f in glob.glob(TESTS + "/*/*")]
        files += ["tests/" + os.path.relpath(f, TESTS) for top in ("e2e", "unit") for f in pathlib.Path(TESTS, top).glob("*/**/*")]
        marked = ["tests/" + os.path.relpath(f, TESTS) for f in RUNNER["files"]()]
        rings = [line.split() for line in output("make", "-s", "--no-print-directory", "-C", BUILD, "rings")]
        if ["quick", "tests/lib/without_check.sh"] in rings:
            files = [f for f in files if not f.endswith(".c")]
        self.assertEqual({ring for ring, _ in rings}, set(RINGS))
        self.assertEqual(wrong(files, rings + [("marks", f) for f in marked]), [])

    def test_each_test_of_the_harness_runs_in_one_ring(self):
        tests = [[t.id() for t in harness.chosen(MODULES, (), [ring])] for ring in RINGS]
        self.assertEqual(sorted(sum(tests, [])), sorted(t.id() for t in harness.chosen(MODULES)))
        self.assertTrue(all(tests))

    def test_each_command_and_fault_is_in_a_quick_test(self):
        commands = {json.loads(line)["name"] for line in output(os.path.join(BUILD, "pseudo-cluster"), "help", "--json")}
        self.assertLessEqual({"up", "kill"}, commands)
        self.assertEqual(commands.difference(*map(commands_of, harness.chosen(MODULES, (), ["quick"]))), set())

    def test_each_name_must_select_a_test(self):
        slow = harness.chosen(MODULES, (), ["slow"])[0].id()
        for name, cause in ("test_timelnie", "did you mean test_timeline?"), (slow, "another ring: slow"):
            with contextlib.redirect_stderr(io.StringIO()) as printed, self.assertRaises(SystemExit) as end:
                harness.chosen_or_exit(MODULES, ["test_help", name], ["quick"])
            self.assertEqual(end.exception.code, 2)
            self.assertIn(cause, printed.getvalue())

    def test_no_two_files_have_the_same_name(self):
        """The name of a file becomes that of a module or a program, so one file would hide the other."""
        files = [*RUNNER["files"](), *pathlib.Path(TESTS, "unit").rglob("check_*.c")]
        self.assertEqual([name for name, count in collections.Counter(map(os.path.basename, files)).items() if count > 1], [])

    def test_no_file_imports_a_test(self):
        importing = re.compile(r"^(import|from) (test|check)_", re.MULTILINE)
        self.assertEqual([str(f) for f in pathlib.Path(TESTS).glob("*/**/*.py") if importing.search(f.read_text())], [])

    def test_a_forgotten_program_is_found(self):
        rings = [("quick", "check_a"), ("quick", "tests/e2e/check_b.py"), ("slow", "tests/e2e/check_b.py")]
        files = ["tests/unit/check_a.c", "tests/unit/check_c.c", "tests/fuzz/fuzz_d.c", "tests/e2e/check_b.py", "tests/e2e/test_e.py", "tests/e2e/f.py"]
        self.assertEqual([line.split(":")[0] for line in wrong(files, rings)],
                         ["check_c runs in no ring", "corpus_d runs in no ring", "tests/e2e/test_e.py runs in no ring",
                          "tests/e2e/check_b.py runs in more than one ring"])


if __name__ == "__main__":
    unittest.main()
