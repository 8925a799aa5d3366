#!/usr/bin/env python3
"""Tests that no assertion contains a phrase of three or more words, so that an improved sentence in the product breaks only transcripts.

Assertions must use fields of --json and exit codes, or a text in tests/transcripts, which UPDATE=1 rewrites (CONTRIBUTING.md).
Do not shorten a phrase to pass this check. tests/support/recorded.py reads a whole sentence from a transcript."""

import ast
import os
import re
import sys
import tempfile
from pathlib import Path

WORD = r"[A-Za-z][A-Za-z']*"
PHRASE = re.compile(rf"(?<!\w){WORD}(?:[,;:]? {WORD}){{2,}}")
ESCAPE = re.compile(r"\\[A-Za-z]")
SQL = {"AND", "FROM", "INTO", "WHERE", "from", "table", "where"}
C_ASSERTION = re.compile(r'\bck_assert(?!_msg)\w*\((?:[^;"]|"(?:[^"\\]|\\.)*")*;')
C_STRING = re.compile(r'"((?:[^"\\]|\\.)*)"')
C_JOINED = re.compile(r'(?<!\\)"\s+"')  # between the parts of one string
C_COMMENT = re.compile(r'("(?:[^"\\\n]|\\.)*")|/\*.*?\*/', re.DOTALL)  # strings can contain /*
# Functions that wait for a text on a terminal or in a client's output.
WAITS = {"see", "hear"}

# Functions in an assertion whose arguments are compared. The arguments of other functions are input.
COMPARES = {"compile", "count", "encode", "endswith", "escape", "findall", "format", "fullmatch", "match", "search", "split", "startswith"}

# Texts of Apache ZooKeeper that clients and scripts parse: four-letter words, zkServer.sh, zkCli.sh, its tools and logs.
APACHE = (
    "Client SSL: true", "Client address: localhost", "Client port found", "Connection refused", "EOF reached after", "Error contacting service",
    "It is probably not running", "Node does not exist", "Not a read", "Read timed out", "Welcome to ZooKeeper", "already running as process", "could not find",
    "currently serving requests", "digest is", "has been deprecated", "highest zxid is", "is not executed because it is not in the whitelist",
    "mode; serving only read", "myid file is missing", "no zookeeper to stop", "not in the whitelist", "server is not initialized", "version No is not valid",
)
# Texts that the tests themselves have written, or lists of names.
OWN = {
    "check_follow.c": ("request propose", "request read reply", "logged", "none none none"),
    "check_launcher_fit.c": ("cluster kill", "kill leader"),
    "check_lint.py": ("the list of older files",),
    "check_pytest.py": ("explored: kill leader",),
    "check_rings.py": ("runs in",),
    "check_secure.c": ("B required", "D optional", "b o b"),
    "check_store.c": ("session, cxid",),
    "check_store_apache.c": ("rename to", ", sync "),
    "check_store_files.c": ("rename to", ", sync "),
    "check_store_log.c": ("rename to", ", sync ", "session, cxid"),
    "check_store_purge.c": ("rename to", ", sync "),
    "check_store_quarantine.c": ("rename to", ", sync "),
    "check_weak.c": ("BB Aa",),
    "machine.py": ("after the leader's death",),
    "test_bootstrap.py": ("apk add", "zypper install", "brew install", "libedit ncurses check", "E: no such package"),
    "test_page.py": ("cluster kill leader",),
    "test_page_reports.py": ("SNAP leader sync", "ok reply lost"),
    "test_read_only.py": ("ok get x",),
    "test_zkcli.py": ("hello world", "czxid mzxid", "apples, bread, zookeeper", "addauth digest joe"),
}


def phrases(text):
    """Returns the phrases in a string, except in SQL and in capitals."""
    for phrase in PHRASE.findall(ESCAPE.sub("\n", text)):
        words = phrase.split()
        if not SQL & set(words) and not all(word.isupper() for word in words):
            yield phrase


def compared(node):
    """Returns the compared parts of a Python assertion, without its message."""
    if isinstance(node, ast.Assert):
        return [node.test]
    if not isinstance(node, ast.Call) or not isinstance(node.func, ast.Attribute):
        return []
    name = node.func.attr
    if name == "raises":
        return [k.value for k in node.keywords if k.arg == "match"]
    if name in WAITS:
        return node.args
    one = name in ("assertTrue", "assertFalse", "assertIsNone", "assertIsNotNone")
    return node.args[: 1 if one else 2] if name.startswith("assert") else []


def strings(node):
    """Returns the string constants in an expression, without the arguments of calls that compare nothing."""
    if isinstance(node, ast.Constant) and isinstance(node.value, (str, bytes)):
        yield node.lineno, node.value if isinstance(node.value, str) else node.value.decode("latin-1")
    given = isinstance(node, ast.Call) and (not isinstance(node.func, ast.Attribute) or node.func.attr not in COMPARES)
    for child in [node.func] if given else ast.iter_child_nodes(node):
        yield from strings(child)


def in_python(text):
    """Yields (line, phrase) for each phrase in an assertion."""
    for node in ast.walk(ast.parse(text)):
        for part in compared(node):
            yield from ((line, phrase) for line, string in strings(part) for phrase in phrases(string))


def in_c(text):
    text = C_COMMENT.sub(lambda found: found[1] or "\n" * found[0].count("\n"), text)
    for assertion in C_ASSERTION.finditer(text):
        line = text.count("\n", 0, assertion.start()) + 1
        for string in C_STRING.findall(C_JOINED.sub("", assertion[0])):
            yield from ((line, phrase) for phrase in phrases(string))


def offences(top):
    for path in sorted((top / "tests").rglob("*")):
        look = {".py": in_python, ".c": in_c}.get(path.suffix)
        if look is None:
            continue
        for line, phrase in sorted(set(look(path.read_text(encoding="utf-8")))):
            if not any(allowed in phrase for allowed in (*APACHE, *OWN.get(path.name, ()))):
                yield f"{path.relative_to(top)}:{line}: {phrase}"


def main():
    found = list(offences(Path(os.environ.get("srcdir", "."))))
    print("\n".join(found))
    print(f"{len(found)} phrases in assertions; {len(APACHE) + sum(map(len, OWN.values()))} are allowed")
    with tempfile.TemporaryDirectory() as folder:
        planted = Path(folder)
        (planted / "tests").mkdir()
        (planted / "tests/a.py").write_text('self.assertIn("it is gone", out, "this is a message")\nassert x == "two words"\nt.see(r"\\bno such thing")\n')
        (planted / "tests/b.c").write_text('ck_assert_str_eq(a,\n    "this is "\n    "too long");\nck_assert(b); /* a comment is free */\n')
        seen = list(offences(planted))
    expected = ["tests/a.py:1: it is gone", "tests/a.py:3: no such thing", "tests/b.c:1: this is too long"]
    if seen != expected:
        print("planted offences were seen as", seen)
    passed = (not found) + (seen == expected)
    print(f"{passed} passed, {2 - passed} failed")
    return passed != 2


if __name__ == "__main__":
    sys.exit(main())
