#!/usr/bin/env python3
"""Tests the workflow files of GitHub and GitLab: with actionlint, with the schemas in check-jsonschema, and that the job on macOS installs the
packages that ./bootstrap requires. Missing tools and files are skipped."""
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
        page = (TOP / "docs" / "explore-ci.md").read_text(encoding="utf-8")
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
            file.write(re.search(r"```yaml\n(.*?)```", page, re.DOTALL)[1])
            file.flush()
            self.run_tool("check-jsonschema", "pip install check-jsonschema", "--builtin-schema", "vendor.github-workflows", file.name)

    def test_macos_gets_the_packages_of_bootstrap(self):
        tables = re.findall(r"(?ms)^(?:test_)?needs\(\) \{\n.*?'END'\n(.*?)^END", (TOP / "bootstrap").read_text(encoding="utf-8"))
        formulas = {row.split()[2] for row in "".join(tables).splitlines()} - {"-", "python"}  # the machine has Python
        self.assertLessEqual({"libevent", "pip:kazoo"}, formulas)
        text = GITHUB.read_text(encoding="utf-8")
        installed = set(re.search(r"brew install (.*)", text)[1].split())
        installed |= {"pip:" + name for name in re.search(r"pip install .*?packages (.*)", text)[1].split()}
        self.assertEqual(formulas - installed, set())


if __name__ == "__main__":
    result = unittest.main(exit=False, verbosity=2).result
    skipped = {getattr(test, "test_case", test).id() for test, _ in result.skipped}  # a test may have several skipped parts
    sys.exit(1 if not result.wasSuccessful() else 77 if len(skipped) == result.testsRun else 0)
