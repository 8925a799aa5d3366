#!/usr/bin/env python3
"""Tests that a figure or a name that stands in several files has the same value in all of them."""

import os
import re
import sys
import tempfile
from pathlib import Path

MANUAL = "docs/pseudo-cluster.1"
PERFORMANCE = "docs/reference/performance.md"

# For each figure, its places: (file, pattern). The group of the pattern is the value. Each run of white space in a file counts as one space.
FIGURES = {
    "time of the quick tests": [
        ("README.md", r"take (\d+) minutes"),
        ("CONTRIBUTING.md", r"quick tests \((\d+) minutes"),
        ("tests/README.md", r"each command and fault \| (\d+) minutes"),
        ("bootstrap", r"quick tests, in about (\d+) minutes"),
    ],
    "up 3 with Apache ZooKeeper": [(PERFORMANCE, r"(\d+) times as long"), ("README.md", r"(\d+) times as long")],
    "electionWait of --pace apache": [
        ("launcher/cluster/topology.c", r"ELECTION_MS = (\d+)"),
        (MANUAL, r"electionWait=(\d+)"),
        ("confs/zoo_sample.cfg", r"agreed on a leader. Apache ZooKeeper needs about (\d+)"),
    ],
    "startWait of --pace apache": [("launcher/cluster/topology.c", r"START_MS = (\d+)"), (MANUAL, r"startWait=(\d+)")],
    "joinWait of --pace apache": [("launcher/cluster/topology.c", r"JOIN_MS = (\d+)"), (MANUAL, r"joinWait=(\d+)")],
    "observerWait of --pace apache": [("launcher/cluster/topology.c", r"OBSERVER_MS = (\d+)"), (MANUAL, r"observerWait=(\d+)")],
    "release of --pace apache": [
        ("server/zab/pace.c", r"with Apache ZooKeeper (3\.\d+\.\d+)"),
        (MANUAL, r"to the speed of\s+Apache ZooKeeper (3\.\d+\.\d+)"),
    ],
    "reference release": [
        ("tests/support/releases.py", r'REFERENCE = "(3\.\d+)'),
        ("docs/reference/differences.md", r"reference is a running Apache ZooKeeper (3\.\d+)"),
        ("docs/apache/protocol.md", r"reference is a running Apache ZooKeeper (3\.\d+)"),
        ("docs/zoo.cfg.5", r"of Apache ZooKeeper (3\.\d+) or earlier"),
        (MANUAL, r"3\.4 to (3\.\d+)"),
    ],
    "version": [("configure.ac", r"AC_INIT\(\[pseudo-cluster\], \[([\d.]+)\]"), ("docs/install.md", r"(?:cluster|zkserver)[-:](\d+\.\d+\.\d+)")],
    "format of log.db": [("server/store/store_private.h", r"LOG_FORMAT = (\d+)"), ("docs/reference/storage.md", r"\| `format` \| (\d+)")],
    "format of events.db": [("launcher/history/events/events.h", r"EVENTS_VERSION = (\d+)"), ("docs/reference/events.md", r"user_version` is (\d+)")],
    "events in the log": [("launcher/history/events/events.h", r"EVENTS(?:_TRAFFIC)?_KEPT = (\d+)"), ("docs/reference/events.md", r"last (\d+) events")],
    "znodes of one atomic import": [
        ("launcher/znodes/replace.c", r"ONCE_OPS = (\d+)"),
        ("docs/reference/import.md", r"at most (\d+) znodes in total"),
        (MANUAL, r"more than (\d+) znodes"),
    ],
    "znodes of one multi": [("launcher/znodes/writer.c", r"BATCH_OPS = (\d+)"), ("docs/reference/import.md", r"up to (\d+) znodes per")],
    "maxClientCnxns": [("docs/zoo.cfg.5", r"maxClientCnxns = (\d+)"), ("docs/troubleshooting.md", r"accepts (\d+) connections")],
    "password of the key stores": [
        ("launcher/cluster/security/security.h", r'STORE_PASSWORD "(\w+)"'),
        ("docs/reference/secure-clients.md", r"`.jks` files is `(\w+)`"),
    ],
    "Kerberos realm": [
        ("launcher/cluster/security/kerberos.h", r'KERBEROS_REALM "([A-Z.-]+)"'),
        ("docs/reference/secure-clients.md", r"client@([A-Z.-]*[A-Z])"),
        (MANUAL, r"client@([A-Z.-]*[A-Z])"),
    ],
}


def values(path, pattern):
    text = " ".join(path.read_text(encoding="utf-8").replace("\\-", "-").split())
    return sorted(set(re.findall(pattern, text)))


def offences(top, figures):
    """Yields a line for each figure that has several values, or that is missing in one of its places."""
    for name, places in figures.items():
        found = [(file, values(top / file, pattern)) for file, pattern in places]
        if any(len(there) != 1 or there != found[0][1] for _, there in found):
            yield f"{name}: " + "; ".join(f"{file} has {' and '.join(there) or 'nothing'}" for file, there in found)


def main():
    found = list(offences(Path(os.environ.get("srcdir", ".")), FIGURES))
    print("\n".join(found))
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "a.c").write_text("BOOT = 20, STOP = 5, KEPT = 3")
        Path(folder, "a.txt").write_text("It boots in\n20 ms, and stops in 7 ms.")
        seeded = {
            "equal": [("a.c", r"BOOT = (\d+)"), ("a.txt", r"boots in (\d+)")],
            "different": [("a.c", r"STOP = (\d+)"), ("a.txt", r"stops in (\d+)")],
            "missing": [("a.c", r"KEPT = (\d+)"), ("a.txt", r"keeps (\d+)")],
        }
        seen = list(offences(Path(folder), seeded))
    expected = ["different: a.c has 5; a.txt has 7", "missing: a.c has 3; a.txt has nothing"]
    if seen != expected:
        print("the seeded offences were reported as", seen)
    passed = (not found) + (seen == expected)
    print(f"{passed} passed, {2 - passed} failed")
    return passed != 2


if __name__ == "__main__":
    sys.exit(main())
