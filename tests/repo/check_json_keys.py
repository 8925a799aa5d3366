#!/usr/bin/env python3
"""Counts the writes of JSON that name a key in a string, which the compiler cannot check. --list prints each of them.

These count as one write each:

- a call of jansson or json_writer.h that has a string as a key;
- such a call of a wrapper, which is a function or a macro that passes a parameter on as a key, at any depth;
- a line with JSON in a string, as for printf().

A key that is computed, such as a path or an entry of a table, has no name at the call. Those calls are counted apart.
"""

import os
import re
import sys
from collections import Counter
from pathlib import Path
from typing import NamedTuple

TOP = Path(os.environ.get("srcdir", "."))
NAMED_MOST = 250

LITERAL = r""""(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'"""
PUNCTUATION = re.compile(LITERAL + r"|[][(){},]")
CALL = re.compile(LITERAL + r"|\b(\w+)\(")
DEFINITION = re.compile(r"^(?:#define (\w+)(?=\()(?:.*\\\n)*.*|\w[^\n(;=]*?(\w+)\([^;{]*\n\{\n(?:.*\n)*?\})", re.MULTILINE)
# The second argument of these functions is a key.
WRITER = re.compile(r"json_object_set\w*|json_put_\w+")


class Call(NamedTuple):
    file: str
    line: int
    name: str
    arguments: list[str]
    caller: tuple[str, str]  # the file to which the caller is private, or "", and its name
    parameters: list[str]  # of the caller


def arguments_at(text, start):
    """Returns the arguments in the parentheses that open at start."""
    arguments, depth = [], 0
    for token in PUNCTUATION.finditer(text, start):
        depth += (token[0] in "([{") - (token[0] in ")]}")
        if depth == 0 or (depth == 1 and token[0] == ","):
            arguments.append(text[start + 1 : token.start()].strip())
            start = token.start()
        if depth == 0:
            break
    return arguments


def without_comments(text):
    return re.sub(rf"(?s)({LITERAL})|/\*.*?\*/", lambda m: m[1] or "\n" * m[0].count("\n"), text)


def calls_in(file, text):
    for definition in DEFINITION.finditer(text):
        start = definition.end(definition.lastindex)
        is_private = file.endswith(".c") and definition[0].startswith(("static", "#"))
        caller = (file if is_private else "", definition[definition.lastindex])
        parameters = [re.split(r"\W", parameter)[-1] for parameter in arguments_at(text, start)]
        for call in CALL.finditer(text, start, definition.end()):
            if call[1]:
                line = text.count("\n", 0, call.start()) + 1
                yield Call(file, line, call[1], arguments_at(text, call.end() - 1), caller, parameters)


def keys_of(call, wrappers):
    """Returns the arguments that are keys. For json_pack(), a format with a key stands for all its keys."""
    if call.name.startswith("json_pack"):
        return [argument for argument in call.arguments if re.match(r'"[^"]*\{\s*s', argument)]
    if WRITER.fullmatch(call.name):
        return call.arguments[1:2]
    places = wrappers.get((call.file, call.name)) or wrappers.get(("", call.name), ())
    return [argument for place, argument in enumerate(call.arguments) if place in places]


def find_wrappers(calls):
    """Returns the positions of the keys among the parameters of each wrapper."""
    wrappers = {}
    while True:
        found = {}
        for call in calls:
            for key in set(keys_of(call, wrappers)) & set(call.parameters):
                found.setdefault(call.caller, set()).add(call.parameters.index(key))
        if found == wrappers:
            return wrappers
        wrappers = found


def find_writes(sources):
    """Returns the places of the writes with a named key, and those with a computed key."""
    texts = {file: without_comments(text) for file, text in sources.items()}
    calls = [call for file, text in texts.items() for call in calls_in(file, text)]
    wrappers = find_wrappers(calls)

    named, computed = [], []
    for call in calls:
        keys = [key for key in keys_of(call, wrappers) if key not in call.parameters and not key.startswith(("NULL", "FIELD_KEY("))]
        if keys:
            (named if any('"' in key for key in keys) else computed).append((call.file, call.line))
    for file, text in texts.items():
        named += [(file, number) for number, line in enumerate(text.split("\n"), 1) if re.search(r'\\"\w+\\" ?:', line)]
    return sorted(named), sorted(computed)


EXAMPLE = r"""
#define OUTER(name) inner(1, name)
static void inner(int n, const char *key)
{
    json_put_int(w, key, n);
}
void example(void)
{
    OUTER("a"); /* named */
    json_object_set_new(f(1, ")"), ok ? "a" : "b", v); /* named */
    json_pack("[{s:i}]", "a", 1); /* named */
    printf("{\"a\":1}"); /* named */
    inner(1, path); /* computed */
    inner(1, FIELD_KEY(tag, a));
    json_put_text(w, NULL, "a");
    json_pack("[s]", "a"); /* inner(1, "a") */
}
"""


def finds_the_example():
    def marked(mark):
        return [("example.c", number) for number, line in enumerate(EXAMPLE.split("\n"), 1) if mark in line]

    return find_writes({"example.c": EXAMPLE}) == (marked("named"), marked("computed"))


def main():
    paths = [path for folder in ("lib", "server", "client", "launcher") for path in (TOP / folder).rglob("*.[ch]")]
    named, computed = find_writes({str(path.relative_to(TOP)): path.read_text(encoding="utf8") for path in paths})
    if "--list" in sys.argv:
        for file, line in named:
            print(f"{file}:{line}")
    for folder, count in Counter(Path(file).parent for file, _ in named).most_common():
        print(f"{count:4} {folder}")
    print(f"{len(named)} writes name a key in a string, and {len(computed)} compute their key")

    problems = []
    if not finds_the_example():
        problems.append("the check miscounts its own example")
    if not paths:
        problems.append(f"{TOP} contains no sources")
    elif len(named) > NAMED_MOST:
        problems.append(f"the limit is {NAMED_MOST}; declare the fields of new objects, as launcher/terminal/fields.h describes")
    print(*problems, f"{2 - len(problems)} passed, {len(problems)} failed", sep="\n")
    return 1 if problems else 0


sys.exit(main())
