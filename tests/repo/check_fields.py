#!/usr/bin/env python3
"""Checks the declared fields of events and requests.

The tables of docs/reference/events.md and the placeholders of sentence.c match the rows of trace_rows.h, request_rows.h declares each field that a
verb sends, and the compiler rejects a wrong key or type.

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
#define VALUE(type, name) #name: #type,
#define KEY(type, name) #name: #type,
#define UNPRINTED(name)
#define EVENT(kind, name, level, source, fields, meaning) (#kind, name, #source, {fields}, meaning),
#define REQUEST(tag, names, fields) (names, {fields}),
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
    for _, name, source, fields, meaning in rows("lib/control/trace_rows.h"):
        by_source.setdefault(source.lower(), []).append((name, f"{quoted(list(fields))} | {meaning}"))
    del by_source["internal"]
    return {source: table("event | fields | meaning", lines) for source, lines in by_source.items()}


def request_fields() -> dict[str, list[str]]:
    """Returns the fields of each request."""
    fields_of: dict[str, list[str]] = {}
    for names, fields in rows("launcher/protocol/request_rows.h"):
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
        return [f"{name} differs from the rows; run make update"]
    return []


def placeholder_fits(placeholder: str, types: dict[str, str]) -> bool:
    """{name#} needs a number, {name~} a number of microseconds, and {name} a field that is a string in JSON."""
    parts = re.fullmatch(r"\{(\w+)([#~]?)\}", placeholder)
    if not parts or parts[1] not in types:
        return False
    key, form = parts.groups()
    if not form:
        return types[key] not in ("NUMBER", "FLAG", "JSON")
    return types[key] == "NUMBER" and (form == "#" or key.endswith("_us"))


def check_sentences() -> list[str]:
    """Each placeholder in the table of sentences names a field of its own kind of event, in the form for its type."""
    inferred = {"inferred": "TEXT"}  # of struct inferred_event
    types_of = {kind: {**fields, **inferred} if source == "LOG" else fields for kind, _, source, fields, _ in rows("lib/control/trace_rows.h")}
    source = (TOP / "launcher/history/events/sentence.c").read_text(encoding="utf8")

    used = []
    for kind, row in re.findall(r"(?s)\[(TRACE_\w+)\] =(.*?)(?=\n +\[TRACE_|\n};)", source):
        text = "".join(re.findall(r'"((?:\\.|[^"\\])*)"', row))
        used += [(kind, placeholder) for placeholder in re.findall(r"\{[^{}]*\}?", text)]
    if not used:
        return ["sentence.c has no table with placeholders"]
    return [f"sentence.c: {text} does not match the row of {kind}" for kind, text in used if not placeholder_fits(text, types_of[kind])]


# A statement, the text for its %s that must compile, and those that must not.
STATEMENTS = [
    ("FIELD(e, TRACE_VOTE, %s)", "round", ["p99_us"]),
    ("FIELD_SET(e, TRACE_VOTE, %s)", "round, 1", ["p99_us, 1", 'round, "1"', "round, 1.5", "round, (bool)1", 'zxid, "0x1"']),
    ("FIELD_SET(e, status_server, pid, NULL_UNLESS(e, %s))", "1", ["e"]),
    ('OBJECT(kill_request, (cmd, "kill"), (%s))', "power_loss, true", ["if_disturbed, true", 'power_loss, "no"', "at, 0", "at, e"]),
    ("OBJECT(result_line, (targets, %s))", "e", ['"1"']),
    ("FIELD_PUT(NULL, TRACE_READY, %s)", "pid, 1", ["pids, 1", "client, 1"]),
    ("TRACE_EVENT(0, TRACE_SNAPSHOT, %s)", ".zxid = 1", [".behaviour = 1", '.zxid = "1"', ".zxid = 1.5"]),
    ("RESULT_SET(NULL, %s)", "code, 1", ["codes, 1", "stat, 1"]),
]
HEADERS = ["base/text/json_writer.h", "client/shell/zkcli_result.h", "launcher/protocol/status_fields.h"]


def check_compiler() -> list[str]:
    """A wrong key or type must be an error without any flag for warnings."""
    flags = subprocess.run(["pkg-config", "--cflags", "jansson", "libevent"], check=False, capture_output=True, text=True).stdout.split()
    command = [*CC, "-std=gnu23", "-fsyntax-only", f"-I{TOP}", f"-I{TOP}/lib", *flags, "-x", "c", "-"]

    def compiles(statement: str) -> bool:
        source = "".join(f'#include "{header}"\n' for header in HEADERS) + f"void f(json_t *e) {{ {statement}; }}\n"
        return subprocess.run(command, input=source, check=False, capture_output=True, text=True).returncode == 0

    problems = []
    for statement, right, wrong in STATEMENTS:
        if not compiles(statement % right):
            problems.append(f"{statement % right} does not compile")
        problems += [f"{statement % text} compiles" for text in wrong if compiles(statement % text)]
    return problems


def main() -> int:
    checks = [check_page("docs/reference/events.md", event_tables()), check_requests(), check_sentences(), check_compiler()]
    for problems in checks:
        for problem in problems:
            print(problem)
    failed = sum(bool(problems) for problems in checks)
    print(f"{len(checks) - failed} passed, {failed} failed")
    return 1 if failed else 0


sys.exit(main())
