#!/usr/bin/env python3
"""The tables of docs/events.md match the rows of trace_rows.h, request_rows.h declares each field that a verb sends, and FIELD() rejects a wrong key.

UPDATE=1 writes the tables anew, between the lines "NAME: generated" and "NAME: end".
"""
import ast
import json
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

TOP = Path(os.environ.get("srcdir", "."))
PROGRAM = Path(os.environ.get("top_builddir", ".")).resolve() / "pseudo-cluster"
CC = shlex.split(os.environ.get("CC", "cc"))

# The preprocessor turns the rows into Python.
AS_PYTHON = """
#define VALUE(type, name) #name,
#define KEY(type, name) #name,
#define UNPRINTED(name)
#define EVENT(kind, name, level, source, fields, meaning) (name, #source, [fields], meaning),
#define REQUEST(tag, names, fields) (names, [fields]),
[
#include "%s"
]
"""


def rows(header: str) -> list:
    done = subprocess.run([*CC, "-E", "-P", f"-I{TOP}", "-x", "c", "-"], input=AS_PYTHON % header, check=True, capture_output=True, text=True)
    return ast.literal_eval(done.stdout.strip())


def quoted(names: list[str]) -> str:
    return ", ".join(f"`{name}`" for name in names)


def table(head: str, lines: list[tuple[str, str]]) -> str:
    """Returns a table with a row for each name and its cells. Names with equal cells share a row."""
    names_of: dict[str, list[str]] = {}
    for name, cells in lines:
        names_of.setdefault(cells, []).append(name)
    rule = " | ".join("---" for _ in head.split(" | "))
    return f"| {head} |\n| {rule} |\n" + "".join(f"| {quoted(names)} | {cells} |\n" for cells, names in names_of.items())


def event_tables() -> dict[str, str]:
    by_source: dict[str, list[tuple[str, str]]] = {}
    for name, source, fields, meaning in rows("lib/control/trace_rows.h"):
        by_source.setdefault(source.lower(), []).append((name, f"{quoted(fields)} | {meaning}"))
    del by_source["internal"]
    return {source: table("event | fields | meaning", lines) for source, lines in by_source.items()}


def request_fields() -> dict[str, list[str]]:
    """Returns the fields of each request."""
    fields_of: dict[str, list[str]] = {}
    for names, fields in rows("launcher/terminal/request_rows.h"):
        for name in names.split(" "):
            fields_of.setdefault(name, []).extend(fields)
    return fields_of


def check_requests() -> list[str]:
    done = subprocess.run([PROGRAM, "--json", "help"], check=True, capture_output=True, text=True)
    verbs = [command["verb"] for command in map(json.loads, done.stdout.splitlines()) if "verb" in command]
    declared = request_fields()
    missing = [(verb["name"], key) for verb in verbs for key in verb["request"] if key not in declared.get(verb["name"], [])]
    return [f"request_rows.h lacks the field `{key}` of `{name}`" for name, key in missing] if verbs else ["the help lists no verb"]


def check_page(name: str, tables: dict[str, str]) -> list[str]:
    path = TOP / name
    old = new = path.read_text(encoding="utf8")
    for mark, text in tables.items():
        new, found = re.subn(rf"(?s)(<!-- {mark}: generated -->\n).*?(<!-- {mark}: end -->)", lambda m, text=text: m[1] + text + m[2], new)
        if not found:
            return [f"{name} lacks the line `{mark}: generated` or `{mark}: end`"]
    if new != old and os.environ.get("UPDATE"):
        path.write_text(new, encoding="utf8")
    elif new != old:
        return [f"{name} differs from the rows; run UPDATE=1 {sys.argv[0]}"]
    return []


def check_compiler() -> list[str]:
    """A declared key must compile, and a key of another kind of event must not."""

    def compiles(key: str) -> bool:
        source = f'#include "launcher/terminal/fields.h"\nint64_t f(const json_t *e) {{ return FIELD(e, TRACE_VOTE, {key}); }}\n'
        flags = subprocess.run(["pkg-config", "--cflags", "jansson"], check=False, capture_output=True, text=True).stdout.split()
        command = [*CC, "-fsyntax-only", f"-I{TOP}", f"-I{TOP}/lib", *flags, "-x", "c", "-"]
        return subprocess.run(command, input=source, check=False, capture_output=True, text=True).returncode == 0

    return [] if compiles("round") and not compiles("votes") else ["FIELD() does not check its key"]


def main() -> int:
    checks = [check_page("docs/events.md", event_tables()), check_requests(), check_compiler()]
    for problems in checks:
        for problem in problems:
            print(problem)
    failed = sum(bool(problems) for problems in checks)
    print(f"{len(checks) - failed} passed, {failed} failed")
    return 1 if failed else 0


sys.exit(main())
