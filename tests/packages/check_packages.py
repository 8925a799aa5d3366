#!/usr/bin/env python3
"""Runs `make packages` for the default machines, and packaging/release_check.py for the result. Each package must contain each program for
each of its machines, and the programs for macOS may need only libSystem."""

from __future__ import annotations

import os
import sys
import unittest

import machine

# check_arm64.py uses dist/ meanwhile.
FOLDER = os.path.join(os.path.abspath(os.environ.get("top_builddir", ".")), "cross", "packages")
FIRST_BUILD_S = 3600  # it compiles the libraries for macOS


def main() -> int:
    os.environ.pop("MAKEFLAGS", None)  # the jobserver's descriptors are not passed on
    os.nice(10)  # other tests have deadlines
    try:
        machine.make("packages", "PACKAGES_DIR=" + FOLDER, seconds=FIRST_BUILD_S)
    except unittest.SkipTest as e:
        print(f"1..0 # SKIP {e}")
        return 77

    status, said = machine.outcome([sys.executable, machine.TOP + "/packaging/release_check.py", FOLDER])
    print(said, end="")
    return status


if __name__ == "__main__":
    sys.exit(main())
