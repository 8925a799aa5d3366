#!/usr/bin/env python3
"""Tests that only the listed names stand at the top of the repository, and that .gitattributes marks exactly the generated files."""
import fnmatch
import re
import subprocess
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
FOLDERS = {".ci", ".github", "client", "confs", "data", "debian", "docs", "examples", "fixtures", "launcher", "lib", "packaging", "server", "tests"}
FILES = {".clang-format", ".clang-tidy", ".editorconfig", ".gitattributes", ".gitignore", ".gitlab-ci.yml", ".tool-versions", "CHANGELOG.md",
         "CONTRIBUTING.md", "LICENSE", "Makefile.am", "README.md", "bootstrap", "configure.ac", "package.json", "pyproject.toml", "sources.sh"}
# A file that is generated as a whole states that at its beginning, except for a picture.
GENERATED = re.compile(rb"(#!.*\n)?\W*(Code generated|Generated) (by|from) ")
PICTURES = (".png", ".svg")


def committed_files():
    if (TOP / ".git").exists():
        return subprocess.check_output(["git", "-c", "safe.directory=*", "ls-files", "-z"], cwd=TOP, text=True).split("\0")[:-1]
    if (TOP / "MANIFEST").exists():
        return (TOP / "MANIFEST").read_text(encoding="utf-8").splitlines()
    raise unittest.SkipTest("only a checkout or a distribution has a list of its files")


def is_generated(name):
    with open(TOP / name, "rb") as file:
        return bool(GENERATED.match(file.read(200)))


class Top(unittest.TestCase):
    def test_only_the_listed_names_stand_at_the_top(self):
        self.assertEqual({name.partition("/")[0] for name in committed_files()}, FOLDERS | FILES)

    def test_the_generated_files_are_marked(self):
        names = [name for name in committed_files() if not name.endswith(PICTURES) and (TOP / name).is_file()]
        marked = set()
        for pattern, removed in re.findall(r"(?m)^/(\S+) (-?)linguist-generated", (TOP / ".gitattributes").read_text(encoding="utf-8")):
            matching = set(fnmatch.filter(names, pattern))
            marked = marked - matching if removed else marked | matching
        self.assertEqual(marked, set(filter(is_generated, names)))


if __name__ == "__main__":
    unittest.main(verbosity=2)
