"""Checks that the pages show the current output of the programs: runs the commands of each page and compares the output. UPDATE=1 rewrites
the output.

In a fenced block, "$ COMMAND" is typed into a shell, "> MORE" is its next line, and the lines up to the next command are its output.
A line "..." omits a part of the output, or the rest. Blocks without such a command are not run. The following comments are not visible to
readers:

    <!-- % COMMAND -->        a command that must exit with 0. On the front pages, it only waits or checks
    <!-- file: NAME -->       the next block is the content of this file. A program without a folder is also a file in examples/
    <!-- not run: REASON -->  excludes the next block

The commands of a page run in succession in a folder like a fresh checkout, with confs/ and data/, like those of a transcript (test_transcripts.py). The ports of
the page are replaced by free ones. Rewritten lines keep their times, ports and process ids; UPDATE=times, on an idle machine, updates
the times."""
import difflib
import glob
import importlib.util
import os
import pathlib
import re

import harness
import transcript_player
from doc_pages import read_page, write_page
from page_player import PagePlayer
from transcript_player import TOP

PROGRAMS = (".py", ".sh", ".java", ".js", ".go", ".c")
# The slow pages run `explore` or many commands.
SLOW_PAGES = ("docs/tools/drill", "docs/tools/explore", "docs/tools/torture", "docs/testing-your-service", "docs/guide", "docs/reference/recipes")
APACHE_PAGES = ("docs/everyday", "docs/moving-to-apache")
HOME = "/home/me"  # the path that the pages show for the folder
TIME = r"\b\d+(?:\.\d+)? (?:us|ms|s|min|h)\b"
RENEW = os.environ.get("UPDATE") == "times"
KEPT = re.compile(("" if RENEW else TIME + "|") + r"(?<!\.)\b\d{4,}\b")
SOURCE = re.compile(r"\b(from|of) zoo\d+")  # the server whose files are read can change between runs
WINNER = re.compile(r"(zoo\d+) +(?:elected by|leads epoch) ")  # the masks of a timeline hide all names, but the pages explain this one
# On a busy machine, a client pauses more often. Each pause gets faults, which `explore` either tries or lists as left out.
RUNS = re.compile(r"\d+ faults in \d+(?= runs, about)|(?<=Left out by --faults \()\d+\): killed; session expired; [^;]+(?=; and more)")
PURGED = re.compile(r"\d+(?= log records)")  # the supervisor repeats its test write on a busy machine


def line_mask(line):
    """Masks times, numbers that differ between runs, the source of data, and the widths of columns."""
    line = RUNS.sub("N", SOURCE.sub(r"\1 zooN", line))
    for pattern, mask in transcript_player.MASKS:
        line = re.sub(pattern, mask, line)
    return re.sub(r"  +", "  ", re.sub(r"\d{4,}", "N", line)).strip()


def cut(lines, expected):
    """Returns the parts of the output that the page shows. If the lines around a "..." are not found, nothing is omitted there."""
    if "..." not in expected:
        return lines
    gap = expected.index("...")
    masks = [line_mask(line) for line in lines]
    try:
        end = masks.index(line_mask(expected[gap - 1])) + 1 if gap else 0
        begin = masks.index(line_mask(expected[gap + 1]), end) if expected[gap + 1:] else len(lines)
    except ValueError:
        return lines
    return lines[:end] + ["..."] + cut(lines[begin:], expected[gap + 1:])


def keep_numbers(expected, lines):
    """Returns the new lines with the times, ports and process ids of the expected ones, because times are not meaningful while other
    programs run."""
    kept = list(lines)
    matcher = difflib.SequenceMatcher(None, [line_mask(line) for line in expected], [line_mask(line) for line in lines], False)
    for _, a, a_end, b, b_end in matcher.get_opcodes():
        if a_end - a == b_end - b:
            kept[b:b_end] = map(with_numbers_of, expected[a:a_end], lines[b:b_end], strict=False)
    return kept


def with_numbers_of(old, new):
    if line_mask(old) == line_mask(new) and not (RENEW and re.search(TIME + r"|\d:\d\d:\d\d", new)):
        return old
    numbers = KEPT.findall(old)
    return KEPT.sub(lambda m: numbers.pop(0), new) if len(numbers) == len(KEPT.findall(new)) else new


class Docs(PagePlayer):
    def step(self, sign, command, expected):
        if sign and "-m pytest" in command and not importlib.util.find_spec("pytest"):
            self.skipTest("the page needs pytest")
        if sign != "file":
            return super().step(sign, command, expected)
        self.check_example(expected[0], command + "\n")
        self.save(expected[0], command + "\n")
        return expected

    def check_example(self, name, text):
        example = pathlib.Path(TOP, "examples", name)
        if example.suffix not in PROGRAMS or "/" in name:
            return
        sign = "#" if example.suffix in (".py", ".sh") else "//"
        text = f"{sign} Generated from the manual by `make update`.\n{text}"
        if os.environ.get("UPDATE"):
            example.write_text(text, encoding="utf-8")
        self.assertEqual(example.read_text(encoding="utf-8"), text, "examples/%s differs from the page; run `make update`" % name)

    def test_the_readme_is_short(self):
        self.assertLessEqual(len(pathlib.Path(TOP, "README.md").read_text(encoding="utf-8").split()), 800)

    def test_the_front_takes_an_hour(self):
        words = {page.name: len(page.read_text(encoding="utf-8").split()) for page in pathlib.Path(TOP, "docs").glob("*.md")}
        self.assertLessEqual(words["guide.md"], 4000)
        self.assertLessEqual(sum(words.values()) - words["design.md"], 8300)

    def shell(self, command):
        status, out = super().shell(self.with_free_ports(command))
        for port, free in self.free_ports.items():
            out = re.sub(r"\b%s\b" % free, port, out)
        out = out.replace(self.env["XDG_STATE_HOME"] + "/pseudo-cluster/", "~/.local/state/pseudo-cluster/")
        return status, out.replace(self.place, HOME)

    def compare(self, command, expected, status, out):
        # The masks recognise a process id by its length. The kernel starts again at 300 when it has used all ids.
        out = re.sub(r"\b\d{3}\b(?! (us|ms|s)\b)", lambda m: "1" + m[0] if self.numbers.get(m[0]) == "PID" else m[0], out)
        lines = out.rstrip("\n").split("\n") if out.strip() else []
        if not lines:
            self.assertEqual(status, 0, "%s: exit code %d" % (command, status))
        blank = len(expected) - len("\n".join(expected).rstrip("\n").split("\n")) if any(expected) else len(expected)
        shown = expected[:len(expected) - blank]
        lines = cut(lines, shown)
        if self.comparable(command, lines) == self.comparable(command, shown) and not RENEW:
            return expected
        return keep_numbers(shown, lines) + [""] * blank

    def comparable(self, command, lines):
        """Masks values that differ between runs."""
        text = re.sub(r"\b\d+\.\d+s\b", "TIME", "\n".join(self.masked(command, "\n".join(lines))))
        text = PURGED.sub("N", RUNS.sub("N", SOURCE.sub(r"\1 zooN", text)))
        winners = WINNER.findall("\n".join(lines))
        return transcript_player.without_order(re.sub(r"\b(PORT\d?|PID|\d{4,})\b", "N", text).split("\n")) + winners


def play_page(path, needs_apache):
    def test(self):
        if needs_apache:
            self.need_apache()
        self.play_file(path, read_page, write_page)
    return harness.peers(test) if needs_apache else test


for pattern in ("*.md", "docs/*.md", "docs/*/*.md", "fixtures/*.md", "fixtures/*/*.md"):
    for file in sorted(glob.glob(os.path.join(TOP, pattern))):
        with open(file, encoding="utf-8") as page:
            if any(sign for sign, _, _ in read_page(page.read())):
                name = os.path.relpath(file, TOP)[:-3]
                test = play_page(file, name in APACHE_PAGES)
                setattr(Docs, "test_" + re.sub(r"\W", "_", name), harness.slow(test) if name in SLOW_PAGES else test)
