#!/usr/bin/env python3
"""Checks that pseudo-cluster(1) describes each command like the program's help. UPDATE=1 rewrites those parts of the page.

The help of a command is complete. The manual has each part once that several commands share: the syntax of a TARGET, options with the same
text, and exit codes with their usual meaning."""

import collections
import json
import os
import re
import subprocess
import sys
import textwrap
from pathlib import Path

PROGRAM = os.path.join(os.environ.get("top_builddir", "."), "pseudo-cluster")
PAGE = Path(os.environ.get("srcdir", ".")) / "docs/pseudo-cluster.1"
WIDTH = 80
TARGET = "TARGET is an id"
USUAL_EXITS = {
    "0 done",
    "1 failed",
    "2 usage",
    "3 the cluster is not running",
    "4 there is no such target, or its state does not allow this",
    "5 timeout",
}
# A row of a list of options, with the lines that continue it.
OPTION = re.compile(r"^  (-\S+(?: \S+)*) {2,}(.*(?:\n {3,}.*)*)\n?", re.MULTILINE)


def printed(*arguments):
    return subprocess.run([PROGRAM, *arguments], check=True, capture_output=True, text=True).stdout


def escaped(text):
    """Returns lines that troff prints unchanged."""
    lines = (line.replace("\\", "\\e").replace("-", "\\-") for line in text.splitlines())
    return "".join(("\\&" + line if line[:1] in (".", "'") else line) + "\n" for line in lines)


def one_line(text):
    return " ".join(text.split())


def wrapped(text):
    return textwrap.fill(text, WIDTH, break_on_hyphens=False)


def read_helps():
    """Returns the paragraphs of each command's help, without the options that all commands have."""
    common = printed("help", "version").split("\n\n")[-1]
    names = [json.loads(line)["name"] for line in printed("help", "--json").splitlines()]
    helps = [printed(name, "--help").split("\n\n") for name in names]
    return [paragraphs[: paragraphs.index(common)] for paragraphs in helps]


def shared_options(helps):
    """Returns {option: text} for the options that several commands describe with the same text. The most frequent text wins."""
    rows = collections.Counter(
        (option, one_line(text)) for paragraphs in helps for p in paragraphs if p.startswith("Options") for option, text in OPTION.findall(p)
    )
    shared = {}
    for (option, text), count in rows.most_common():
        if count > 1:
            shared.setdefault(option, text)
    return dict(sorted(shared.items()))


def own_options(paragraph, shared):
    """Returns a list of options in which the shared ones are only named."""
    names = []

    def without_shared(row):
        if shared.get(row[1]) != one_line(row[2]):
            return row[0]
        names.append(re.search(r"--[\w-]+|$", row[1])[0] or row[1])
        return ""

    own = OPTION.sub(without_shared, paragraph).rstrip("\n")
    lines = [own] if "\n" in own else []
    return "\n".join(lines + [wrapped("Shared options: " + ", ".join(names))] * bool(names))


def own_exits(paragraph):
    """Returns the exit codes that have a special meaning for the command, or "" if there are none."""
    codes = re.split(r", (?=\d+ )", one_line(paragraph).removeprefix("Exit codes: ").removesuffix("."))
    special = [code for code in codes if code not in USUAL_EXITS]
    return wrapped(f"Exit codes: {', '.join(special)}.") if special else ""


def own_part(paragraph, shared):
    if paragraph.startswith("Options"):
        return own_options(paragraph, shared)
    if paragraph.startswith("Exit codes: "):
        return own_exits(paragraph)
    return "" if paragraph.startswith(TARGET) else paragraph


def command_section(paragraphs, shared):
    usage, summary, *rest = paragraphs
    usage = one_line(usage.removeprefix("usage: pseudo-cluster "))
    body = escaped("\n\n".join(filter(None, (own_part(p, shared) for p in rest))))
    return f'.SS "{escaped(usage).strip()}"\n{escaped(summary)}.PP\n.nf\n{body}.fi\n'


def tagged(rows):
    return "".join(f".TP\n{escaped(tag)}{escaped(wrapped(text))}" for tag, text in rows)


def generated(page, helps):
    """Returns the page with new text between each pair of comments."""
    shared = shared_options(helps)
    (target,) = {p for paragraphs in helps for p in paragraphs if p.startswith(TARGET)}
    codes = re.sub(r"\n +(?=[^ \d])", " ", printed("--help").split("\n\n")[-1]).splitlines()[1:]  # joins wrapped lines
    parts = {
        "target": escaped(target),
        "shared options": tagged(shared.items()),
        "commands": "".join(command_section(paragraphs, shared) for paragraphs in helps),
        "exit codes": tagged(line.split(None, 1) for line in codes),
    }
    for name, text in parts.items():
        begin, end = f'.\\" generated: {name}\n', '.\\" end\n'
        before, rest = page.split(begin)
        page = before + begin + text + end + rest.split(end, 1)[1]
    return page


def wrapped_examples(helps):
    """Returns the lines of examples that contain no command, because the comment before them is too long for a line."""
    examples = [p for paragraphs in helps for p in paragraphs if p.startswith("Examples\n")]
    return [line for p in examples for line in p.splitlines()[1:] if "pseudo-cluster" not in line]


def main():
    page, helps = PAGE.read_text(encoding="utf-8"), read_helps()
    right = generated(page, helps)
    if os.environ.get("UPDATE"):
        PAGE.write_text(right, encoding="utf-8")
    elif right != page:
        print(f"{PAGE} differs from the program; run `make update`")
        print("0 passed, 1 failed")
        return 1
    if too_long := wrapped_examples(helps):
        print("these examples need a shorter comment:", *too_long, sep="\n")
        print("0 passed, 1 failed")
        return 1
    print("1 passed, 0 failed")
    return 0


if __name__ == "__main__":
    sys.exit(main())
