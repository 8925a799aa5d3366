#!/usr/bin/env python3
"""Tests the workflow files of GitHub and GitLab: with actionlint, and with the schemas in check-jsonschema. test_bootstrap.py runs the
job for macOS. Missing tools and files are skipped."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parent.parent.parent
GITHUB = TOP / ".github" / "workflows" / "packages.yml"
NIGHTLY = GITHUB.with_name("nightly.yml")
GITLAB = TOP / ".gitlab-ci.yml"
# `CI=1 ./bootstrap tests` installs check-jsonschema there.
PATH = os.pathsep.join([str(TOP / "linters" / "bin"), os.environ["PATH"]])


class Workflows(unittest.TestCase):
    def setUp(self):
        if not GITHUB.exists():
            self.skipTest("only a checkout has the workflow files")

    def run_tool(self, name, install, *words):
        program = shutil.which(name, path=PATH)
        if not program:
            self.skipTest(f"no {name}: {install}")
        done = subprocess.run([program, *map(str, words)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, cwd=TOP)
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_actionlint(self):
        self.run_tool("actionlint", "go install github.com/rhysd/actionlint/cmd/actionlint@latest", GITHUB, NIGHTLY)

    def test_schemas(self):
        for schema, file in (("github-workflows", GITHUB), ("github-workflows", NIGHTLY), ("gitlab-ci", GITLAB)):
            with self.subTest(schema):
                self.run_tool("check-jsonschema", "pip install check-jsonschema", "--builtin-schema", f"vendor.{schema}", file)

    def test_the_workflow_in_the_manual(self):
        page = (TOP / "docs" / "tools" / "explore-ci.md").read_text(encoding="utf-8")
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
            file.write(re.search(r"```yaml\n(.*?)```", page, re.DOTALL)[1])
            file.flush()
            self.run_tool("check-jsonschema", "pip install check-jsonschema", "--builtin-schema", "vendor.github-workflows", file.name)


if __name__ == "__main__":
    result = unittest.main(exit=False, verbosity=2).result
    skipped = {getattr(test, "test_case", test).id() for test, _ in result.skipped}  # a test may have several skipped parts
    sys.exit(1 if not result.wasSuccessful() else 77 if len(skipped) == result.testsRun else 0)
