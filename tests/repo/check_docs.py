#!/usr/bin/env python3
"""Tests that each page that a source file or another page cites exists, and that it has the cited section."""

import os
import re
import sys
import tempfile
from pathlib import Path

CITED = re.compile(r"(?<![\w./-])((?:[\w.-]+/)*[\w-]+\.md)(?!\w)(?:#[\w-]+)?(?:\)?,? (?:§|section )?(\d+)(?![\w.]))?")
SOURCES = {".c", ".h", ".md", ".py", ".sh", ".mk"}
# Apache's references may be cited by the name of the page only.
PLACES = ("", "docs", "docs/tools", "docs/reference", "docs/apache")
FOLDERS = ("lib", "server", "client", "launcher", "fixtures", "tests", "docs")


def pages_cited(path):
    """Yields (line, page, section or None) for each citation in a file."""
    text = path.read_text(encoding="utf-8", errors="replace")
    for number, line in enumerate(text.splitlines(), 1):
        if line.startswith("source: "):  # files of Apache ZooKeeper
            continue
        for found in CITED.finditer(line):
            yield number, found[1], found[2]


def find_page(top, path, page):
    for place in (path.parent, *(top / p for p in PLACES)):
        if (place / page).is_file():
            return place / page
    return None


def offences(top):
    files = [top / "README.md", top / "CONTRIBUTING.md"]
    for folder in FOLDERS:
        files += sorted(f for f in (top / folder).rglob("*") if f.suffix in SOURCES and f.name != "check_docs.py")
    for path in files:
        for line, page, section in pages_cited(path):
            where = f"{path.relative_to(top)}:{line}"
            found = find_page(top, path, page)
            if not found:
                yield f"{where}: {page} is not there"
            elif section and found.parent.name == "apache" and f"\n## {section}. " not in found.read_text(encoding="utf-8"):
                yield f"{where}: {page} has no section {section}"


def main():
    top = Path(os.environ.get("srcdir", ".")).resolve()
    found = list(offences(top))
    print("\n".join(found))
    with tempfile.TemporaryDirectory() as folder:
        planted = Path(folder)
        (planted / "docs/apache").mkdir(parents=True)
        (planted / "lib").mkdir()
        (planted / "docs/apache/client.md").write_text("# Client\n\n## 1. Framing\n")
        for name in ("README.md", "CONTRIBUTING.md"):
            (planted / name).write_text("See docs/nowhere.md.\n")
        (planted / "lib/a.c").write_text("/* client.md 1, docs/apache/client.md 9 */\n")
        seen = list(offences(planted))
    expected = [
        "README.md:1: docs/nowhere.md is not there",
        "CONTRIBUTING.md:1: docs/nowhere.md is not there",
        "lib/a.c:1: docs/apache/client.md has no section 9",
    ]
    if seen != expected:
        print("planted offences were seen as", seen)
    passed = (not found) + (seen == expected)
    print(f"{passed} passed, {2 - passed} failed")
    return passed != 2


if __name__ == "__main__":
    sys.exit(main())
