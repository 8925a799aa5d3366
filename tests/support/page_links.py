"""Finds the relative links of Markdown pages, and checks their files and headings."""

from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import Path

LINK = re.compile(r'(?:\]\(|\bsrc(?:set)?=")([^)":\s]+)[)"]')


def prose(page: Path) -> str:
    return re.sub(r"(?s)```.*?```", "", page.read_text(encoding="utf-8"))


def links(page: Path) -> list[str]:
    """Returns the targets of the links and pictures, without URLs."""
    return LINK.findall(re.sub(r"`[^`\n]*`", "x", prose(page)))


def anchors(page: Path) -> list[str]:
    """Returns the anchor that GitHub gives to each heading, beginning with the title."""
    return [re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in re.findall(r"(?m)^#+ (.*)", prose(page))]


def dead_links(pages: Iterable[Path]) -> list[tuple[Path, str]]:
    """Returns each link whose file or heading does not exist, with its page."""
    dead = []
    for page in pages:
        for link in links(page):
            name, _, anchor = link.partition("#")
            target = page.parent / name if name else page
            if not target.exists() or (anchor and anchor not in anchors(target)):
                dead.append((page, link))
    return dead
