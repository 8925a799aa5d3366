#!/usr/bin/env python3
"""Tests that each source file and each C function that a comment or a page names exists."""

import os
import re
import sys
import tempfile
from pathlib import Path

FOLDERS = ("lib", "server", "client", "launcher", "fixtures", "tests", "docs", "packaging", "examples")
SOURCES = {".c", ".h", ".py", ".sh", ".js", ".mjs", ".cjs", ".mk"}
FILE = re.compile(r"(?<![\w.*/<-])((?:[\w.-]+/)*[\w-]+\.(?:c|h|py|sh|[mc]?js|mk))(?![\w*(])")
C_COMMENT = re.compile(r"/\*.*?\*/", re.DOTALL)
C_STRING = re.compile(r'"(?:[^"\\\n]|\\.)*"')
CODE_BLOCK = re.compile(r"```.*?```", re.DOTALL)
FUNCTION = re.compile(r"(?<![\w.:>$])([a-z]\w*_\w+)\(\)")
WORD = re.compile(r"\b[a-z]\w*_\w+\b")
# Files of Apache ZooKeeper, SQLite and of users; files that make generates; examples of names.
ELSEWHERE = {
    "zookeeper-server-start.sh", "zookeeper-server-stop.sh", "zookeeper-shell.sh",
    "zkServer.sh", "zkCli.sh", "zkEnv.sh", "zkCleanup.sh", "zookeeper-env.sh", "docker-entrypoint.sh", "os_unix.c", "pages.c", "Node.js",
    "conftest.py",
}  # fmt: skip
# Functions of libraries that a page explains, and examples of names.
EXTERNAL = {"ckd_add", "noun_verb", "sasl_server_init"}


def texts(path):
    """Yields (line, text) for each comment of a C file, or for a page. Code blocks of pages contain files of users."""
    text = path.read_text(encoding="utf-8", errors="replace")
    if path.suffix == ".md":
        yield 1, CODE_BLOCK.sub(lambda block: "\n" * block[0].count("\n"), text)
        return
    without_strings = C_STRING.sub(lambda found: '"' + " " * (len(found[0]) - 2) + '"', text)
    for found in C_COMMENT.finditer(without_strings):
        yield text.count("\n", 0, found.start()) + 1, text[found.start() : found.end()]


def offences(top):
    files = [f for folder in FOLDERS for f in sorted((top / folder).rglob("*")) if f.suffix in SOURCES | {".md"}]
    files += [top / "README.md", top / "CONTRIBUTING.md"]
    paths = [f"/{f.relative_to(top)}" for f in files]
    names = {f.name for f in files} | ELSEWHERE
    words = set(EXTERNAL)
    for path in files:
        if path.suffix != ".md":
            words.update(WORD.findall(C_COMMENT.sub(" ", path.read_text(encoding="utf-8", errors="replace"))))

    def exists(file, path):
        # A page may name files of users. Those have no folder, except for the project of the guide.
        if file.startswith("shop/"):
            return f"<!-- file: {file} -->" in path.read_text(encoding="utf-8")
        if "/" not in file:
            return file in names or (path.suffix == ".md" and not file.endswith((".c", ".h")))
        return Path(file).name in ELSEWHERE or any(p.endswith("/" + file) for p in paths)

    for path in files:
        if path.suffix not in {".c", ".h", ".md"}:
            continue
        # The pages about Apache ZooKeeper also name its files and functions.
        apache = "apache" in path.relative_to(top).parts
        for line, text in texts(path):
            where = f"{path.relative_to(top)}:{{}}: {{}} does not exist"
            for found in FILE.finditer(text):
                foreign = "NAME" in found[1] or (apache and found[1].split("/")[0] not in FOLDERS)
                if not foreign and not exists(found[1], path):
                    yield where.format(line + text.count("\n", 0, found.start()), found[1])
            for found in FUNCTION.finditer(text):
                if not apache and found[1] not in words:
                    yield where.format(line + text.count("\n", 0, found.start()), found[1] + "()")


def main():
    found = list(offences(Path(os.environ.get("srcdir", ".")).resolve()))
    print("\n".join(found))
    with tempfile.TemporaryDirectory() as folder:
        planted = Path(folder)
        (planted / "lib").mkdir()
        (planted / "README.md").write_text("Your `test.py` calls `here_it_is()`.\n```\nsee gone.c\n```\nSee lib/b.c and `is_gone()`.\n")
        (planted / "CONTRIBUTING.md").write_text("See lib/a.c.\n")
        (planted / "lib/a.c").write_text(
            '/* For a.c,\n * not gone.c. */\nint here_it_is(void) { return "/* gone.c */"; } /* was_here() */\n'
        )
        seen = list(offences(planted))
    expected = [
        "lib/a.c:2: gone.c does not exist",
        "lib/a.c:3: was_here() does not exist",
        "README.md:5: lib/b.c does not exist",
        "README.md:5: is_gone() does not exist",
    ]
    if seen != expected:
        print("planted mentions were seen as", seen)
    passed = (not found) + (seen == expected)
    print(f"{passed} passed, {2 - passed} failed")
    return passed != 2


if __name__ == "__main__":
    sys.exit(main())
