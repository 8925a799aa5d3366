#!/usr/bin/env python3
"""Runs tests/interop/check_diff.py with the previous release of Apache ZooKeeper, for make check-nightly."""
import os
import sys

sys.dont_write_bytecode = True
os.environ["APACHE"] = "previous"
os.execv(sys.executable, [sys.executable, "-B", os.path.join(os.path.dirname(os.path.abspath(__file__)), "check_diff.py")])
