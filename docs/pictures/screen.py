#!/usr/bin/env python3
"""Converts the screen of a terminal to an SVG picture: tmux capture-pane -e -N -p | screen.py TITLE >PICTURE"""
from __future__ import annotations

import html
import re
import sys
from dataclasses import dataclass

from terminal import BAR, CHARACTER, COLUMNS, COMMAND, FONT, GROUND, MARGIN, ROW, TEXT, TITLE

COLOURS = {31: "#ff8a80", 32: "#6fd08c", 33: "#f0c05a", 36: "#6fd3e6"}  # by the code of the escape sequence
DIM = "#8b95a5"


@dataclass
class Look:
    """The attributes of the following characters."""

    colour: str = ""
    is_bold: bool = False
    is_dim: bool = False
    is_reversed: bool = False

    def apply(self, code: int) -> None:
        if code in (0, 39) or code in COLOURS:
            self.colour = COLOURS.get(code, "")
        self.is_bold = code == 1 or (self.is_bold and code not in (0, 22))
        self.is_dim = code == 2 or (self.is_dim and code not in (0, 22))
        self.is_reversed = code == 7 or (self.is_reversed and code not in (0, 27))

    def fill(self) -> str:
        if self.is_reversed:
            return GROUND
        if self.is_dim:
            return DIM
        return self.colour or (COMMAND if self.is_bold else TEXT)


def draw_text(text: str, column: int, top: int, look: Look) -> list[str]:
    """Each piece has its own position and length, so the columns are aligned with any font."""
    x, width = MARGIN + column * CHARACTER, len(text) * CHARACTER
    shapes = [f'<rect x="{x:.1f}" y="{top}" width="{width:.1f}" height="{ROW}" fill="{TEXT}"/>'] if look.is_reversed and text else []
    if text.strip():
        weight = ' font-weight="bold"' if look.is_bold else ""
        shapes.append(f'<text x="{x:.1f}" y="{top + FONT}" textLength="{width:.1f}" fill="{look.fill()}"{weight}>{html.escape(text)}</text>')
    return shapes


def draw(rows: list[str], title: str) -> str:
    width, height = round(COLUMNS * CHARACTER) + 2 * MARGIN, TITLE + len(rows) * ROW + MARGIN
    shapes = [f'<circle cx="{MARGIN + 5 + 18 * i}" cy="{TITLE // 2}" r="5" fill="{TEXT}" opacity=".35"/>' for i in range(3)]
    look = Look()
    for i, row in enumerate(rows):
        column = 0
        for codes, text in re.findall(r"\x1b\[([\d;]*)m|([^\x1b]+)", row):
            for code in [] if text else codes.split(";"):
                look.apply(int(code or 0))
            shapes += draw_text(text, column, TITLE + MARGIN // 2 + i * ROW, look)
            column += len(text)
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" width="{width}" height="{height}" role="img" xml:space="preserve">',
        f"<title>{html.escape(title)}</title><style>text{{font-size:{FONT}px;font-family:Menlo,'DejaVu Sans Mono',Consolas,monospace;white-space:pre}}</style>",
        f'<clipPath id="window"><rect width="{width}" height="{height}" rx="8"/></clipPath>',
        f'<g clip-path="url(#window)"><rect width="{width}" height="{height}" fill="{GROUND}"/><rect width="{width}" height="{TITLE}" fill="{BAR}"/></g>',
        *shapes, "</svg>"])


if __name__ == "__main__":
    print(draw(sys.stdin.read().splitlines(), sys.argv[1]))
