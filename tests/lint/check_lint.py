#!/usr/bin/env python3
"""Tests that each check of `make lint` finds a mistake in a new file, and that only the list of older files exempts a file."""
from __future__ import annotations

import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
LIST = "tests/lint/older_files.txt"
UNQUOTED = "#!/bin/sh\nrm $1\n"
UNTYPED = "def same(value):\n    return value\n"
# For each check: a file with a mistake, and the name of the rule that must report it.
MISTAKES = {
    "clang_format": ("layout.h", "int  one;\n", "clang-format-violations"),
    "clang_tidy": ("tests/null.c", "int main(void)\n{\n    int *p = 0;\n    return *p;\n}\n", "core.NullDereference"),
    "ruff": ("tests/unused.py", "import os\n", "F401"),
    "mypy": ("untyped.py", UNTYPED, "no-untyped-def"),
    "shellcheck": ("script", UNQUOTED, "SC2086"),
    "eslint": ("tests/undefined.mjs", "missing();\n", "no-undef"),
    "tsc": ("untyped.mjs", "export const same = (value) => value;\n", "TS7006"),
    "go_vet": ("go/same.go", "package same\n\nfunc Same(a int) { a = a }\n", "self-assignment"),
    "rustfmt": ("rust/tests/layout.rs", "#[test]\nfn  layout() {}\n", "layout.rs"),
    "clippy": ("rust/src/lib.rs", "pub fn one() -> u8 {\n    return 1;\n}\n", "unneeded `return`"),
    "javac": ("java/Raw.java", "class Raw { java.util.List all; }\n", "rawtypes"),
}


class Lint(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        for name in ".clang-format", ".clang-tidy":
            shutil.copy(TOP / name, self.folder)
        self.write("old.sh", UNQUOTED)
        self.write(LIST, "old.sh\n")
        self.git("init")
        self.commit()

    def write(self, name: str, text: str) -> None:
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text, encoding="utf-8")

    def git(self, *words: str) -> None:
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *words], cwd=self.folder, capture_output=True, check=True)

    def commit(self) -> None:
        self.git("add", ".")
        self.git("commit", "--no-gpg-sign", "-m", "Change the files")

    def lint(self) -> dict[str, str]:
        """Returns the findings of each check that has failed."""
        done = subprocess.run([sys.executable, TOP / "tests/lint/run"], cwd=self.folder, capture_output=True, text=True, check=False)
        results = re.findall(r"(?ms)(.*?)^(PASS|FAIL): ([\w ]*\w)", done.stdout)
        failed = {name: found for found, result, name in results if result == "FAIL"}
        self.assertEqual(done.returncode, 1 if failed else 0, done.stdout + done.stderr)
        return failed

    def test_each_check_finds_a_mistake(self) -> None:
        self.write("go/go.mod", "module example.org/same\n\ngo 1.27\n")
        self.write("rust/Cargo.toml", '[package]\nname = "one"\nversion = "0.1.0"\n')
        for name, text, _ in MISTAKES.values():
            self.write(name, text)
        failed = self.lint()
        self.assertEqual(set(failed), set(MISTAKES))
        for check, (_, _, rule) in MISTAKES.items():
            self.assertIn(rule, failed[check])

    def test_an_older_file_and_a_test_without_types_pass(self) -> None:
        self.write("tests/untyped.py", UNTYPED)
        self.assertEqual(self.lint(), {})

    def test_the_list_cannot_grow(self) -> None:
        self.write("new.sh", UNQUOTED)
        self.write(LIST, "new.sh\nold.sh\n")
        self.assertIn("new.sh", self.lint()["the list of older files"])
        self.commit()
        self.assertIn("new.sh", self.lint()["the list of older files"])

    def test_a_renamed_file_keeps_its_exemption(self) -> None:
        for old, new in ("old.sh", "moved.sh"), ("moved.sh", "tests/moved.sh"):
            self.git("mv", old, new)
            self.write(LIST, f"{new}\n")
            self.assertEqual(self.lint(), {})
            self.commit()
            self.assertEqual(self.lint(), {})

    def test_a_rename_gives_no_exemption(self) -> None:
        self.write("new.sh", UNQUOTED)
        self.commit()
        for old, new in ("new.sh", "moved.sh"), ("moved.sh", "again.sh"):
            self.git("mv", old, new)
            self.write(LIST, f"{new}\nold.sh\n")
            self.commit()
            self.assertIn(new, self.lint()["the list of older files"])

    def test_a_deleted_file_must_leave_the_list(self) -> None:
        (self.folder / "old.sh").unlink()
        self.assertIn("old.sh", self.lint()["the list of older files"])
        self.write(LIST, "")
        self.assertEqual(self.lint(), {})


if __name__ == "__main__":
    if not (TOP / "linters/eslint").exists():
        print("no linters (`./bootstrap lint` installs them)")
        sys.exit(77)
    unittest.main(verbosity=2)
