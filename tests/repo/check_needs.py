#!/usr/bin/env python3
"""Tests that the end-to-end tests select their parts with tests/support/needs.py, and that an omitted part is reported."""
import ast
import io
import re
import sys
import unittest
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.dont_write_bytecode = True
sys.path.insert(0, str(TESTS / "support"))

import harness
import needs

IDENTITY = re.compile(r"\bos\.gete?uid\(\)|\bsys\.platform\b|\bplatform\.system\(\)|\.sysname\b")
SKIPS = ("skipIf", "skipUnless")


def mistakes_in(source):
    """Yields the line and the fix for each condition that can omit a test or a part of it without a probe, or without a report."""
    if not IDENTITY.search(source) and ".present" not in source:
        return  # parsing all files would take a second

    for node in ast.walk(ast.parse(source)):
        is_skip = isinstance(node, ast.Call) and getattr(node.func, "attr", "") in SKIPS
        if not is_skip and not isinstance(node, ast.If):
            continue

        condition = ast.unparse(node.args[0] if is_skip else node.test)
        if IDENTITY.search(condition):
            yield node.lineno, "probe the feature in needs.py, instead of the user's id or the system's name"
        if not is_skip and not node.orelse and re.search(r"(?<!not )needs\.\w+\.present", condition):
            yield node.lineno, "use allows(), which reports the omitted part"


class Needs(unittest.TestCase):
    def test_each_test_probes_and_reports(self):
        files = sorted([*TESTS.glob("e2e/*/*.py"), *TESTS.glob("support/*.py")])
        self.assertGreater(len(files), 100)
        found = [f"{file}:{line}: {fix}" for file in files for line, fix in mistakes_in(file.read_text(encoding="utf-8"))]
        self.assertFalse(found, "\n" + "\n".join(found))

    def test_each_kind_of_mistake_is_found(self):
        for source in ("@unittest.skipUnless(os.getuid() == 0, 'root')\ndef test(): pass", "if sys.platform != 'linux': skip()",
                       "if needs.PROC.present: check()"):
            self.assertEqual(len(list(mistakes_in(source))), 1, source)

    def test_an_omitted_part_is_reported_as_skipped(self):
        ran = []

        def two_parts():
            for name, present in ("first", True), ("second", False):
                if needs.Feature("no_" + name, lambda present=present: present).allows(name + " part"):
                    ran.append(name)

        out = io.StringIO()
        result = harness.TapResult(out, lambda: None)
        unittest.TestSuite([unittest.FunctionTestCase(two_parts), unittest.FunctionTestCase(lambda: None)]).run(result)
        self.assertEqual((ran, result.passed, len(result.skipped)), (["first"], 2, 1))
        self.assertRegex(out.getvalue(), r"\nok 2 - two_parts .*\[second part\] # SKIP no_second\n")


if __name__ == "__main__":
    unittest.main(verbosity=2)
