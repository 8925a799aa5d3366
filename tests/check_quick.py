#!/usr/bin/env python3
"""The tests of the ring quick that are written with tests/support/harness.py: tests/run --ring quick."""
import os
import sys

sys.dont_write_bytecode = True
run = os.path.join(os.path.dirname(os.path.abspath(__file__)), "run")
os.execv(sys.executable, [sys.executable, "-B", run, "--ring", "quick"])
