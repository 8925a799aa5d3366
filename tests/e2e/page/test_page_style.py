"""Tests that the style sheets of the page follow launcher/page/styles/design.css. Needs no browser."""
import pathlib
import re
import unittest

PAGE = pathlib.Path(__file__).resolve().parents[3] / "launcher" / "page"
DESIGN = PAGE / "styles" / "design.css"
LEAST_CONTRAST = 4.5  # WCAG 2, level AA


def own_values(sheet):
    """Returns the colours and the type sizes that a style sheet defines itself."""
    bodies = " ".join(re.findall(r"\{([^{}]*)\}", re.sub(r"(?s)/\*.*?\*/", "", sheet)))
    return re.findall(r"#[0-9a-fA-F]{3,8}\b|\b(?:rgb|hsl|oklch)a?\(|\bfont(?:-size)?:[^;/]*\dpx", bodies)


def luminance(colour):
    parts = [int(colour[i:i + 2], 16) / 255 for i in (0, 2, 4)]
    return sum(weight * (part / 12.92 if part <= 0.04045 else ((part + 0.055) / 1.055) ** 2.4) for weight, part in zip((0.2126, 0.7152, 0.0722), parts, strict=False))


class Style(unittest.TestCase):
    def test_only_the_design_defines_colours_and_type_sizes(self):
        self.assertEqual(len(own_values("#bad { color: #f00; fill: rgb(1 2 3); font: 600 13px/2 serif; font-size: var(--text-s); }")), 3)
        for path in set(PAGE.rglob("*.css")) - {DESIGN}:
            self.assertEqual(own_values(path.read_text()), [], path.name)

    def test_each_variable_is_defined(self):
        text = "".join(path.read_text() for pattern in ("*.css", "*.js") for path in PAGE.rglob(pattern))
        self.assertEqual(set(re.findall(r"var\((--[\w-]+)\)", text)) - set(re.findall(r"(--[\w-]+)[:\"]", text)), set())

    def test_text_is_readable_in_both_themes(self):
        themes = [dict(re.findall(r"--([\w-]+): #([0-9a-f]{6});", part)) for part in DESIGN.read_text().split("prefers-color-scheme: dark")]
        self.assertEqual(themes[0].keys(), themes[1].keys())
        for theme in themes:
            for text in theme.keys() - {"ground", "card", "faint", "line"}:
                for behind in ("ground", "card"):
                    dark, light = sorted(luminance(theme[name]) for name in (text, behind))
                    self.assertGreaterEqual((light + 0.05) / (dark + 0.05), LEAST_CONTRAST, (text, theme[behind]))
