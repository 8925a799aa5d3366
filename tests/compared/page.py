"""Reads the tables of docs/reference/compared.md, and compares each cell with the test that proves it."""
from __future__ import annotations

import contextlib
import glob
import os
import re
import resource
import sys
from collections.abc import Callable, Iterator
from typing import TypeVar

sys.dont_write_bytecode = True
TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
PAGE = os.path.join(TOP, "docs", "reference", "compared.md")
NOTES = os.path.join(TOP, "tests", "compared", "README.md")

Test = TypeVar("Test", bound=Callable[..., object])


def cell(row: str, text: str) -> Callable[[Test], Test]:
    """Marks a test with the cell that it proves: the beginning of the row's first cell, and the text in the test's column."""
    def mark(test: Test) -> Test:
        test.cells = {**getattr(test, "cells", {}), row: text}  # type: ignore[attr-defined]
        return test
    return mark


def tables(path: str = PAGE) -> list[list[list[str]]]:
    """Returns the tables of a page as rows of cells, without the line below the headings."""
    with open(path, encoding="utf-8") as f:
        blocks = re.findall(r"(?:^\|.*\|\n)+", f.read(), re.MULTILINE)
    return [[[c.strip() for c in line.strip("|").split(" | ")] for line in block.splitlines() if not line.startswith("| ---")] for block in blocks]


def column(heading: str) -> dict[str, str]:
    """Returns the cells below a heading of the first table, by the first cell of the row."""
    headings, *rows = tables()[0]
    at = headings.index(heading)
    return {row[0]: row[at] for row in rows}


def marked(mark: str) -> Iterator[int]:
    """Returns the processes whose environment contains this text."""
    for environ in glob.glob("/proc/[0-9]*/environ"):
        with contextlib.suppress(OSError), open(environ, "rb") as f:
            if mark.encode() in f.read():
                yield int(environ.split("/")[2])


def running(mark: str) -> float:
    """Returns the processor time of these processes in seconds."""
    total = 0
    for pid in marked(mark):
        for thread in glob.glob(f"/proc/{pid}/task/*/schedstat"):
            with contextlib.suppress(OSError), open(thread, encoding="ascii") as f:
                total += int(f.read().split()[0])
    return total / 1e9


def ended() -> float:
    """Returns the processor time of ended child processes in seconds."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


class Column:
    """Base class for the tests of a launcher's column; the tests are marked with the cells that they prove."""

    heading = ""

    def test_the_page_says_what_is_shown_here(self) -> None:
        if not self.heading:
            self.skipTest("a base class")  # type: ignore[attr-defined]
        shown: dict[str, str] = {}
        for name in dir(self):
            shown.update(getattr(getattr(self, name), "cells", {}))
        self.assertEqual(column(self.heading), shown)  # type: ignore[attr-defined]
