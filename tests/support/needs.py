"""The features that tests need and that some machines lack, such as a Mac or a container.

    @needs.PROC.required          skips a test, or all tests of a class, on a machine without the feature
    needs.PROC.require()          does the same inside a test
    if needs.PROC.present: ...    selects a part of a test"""
from __future__ import annotations

import dataclasses
import os
import socket
import sys
import unittest


@dataclasses.dataclass(frozen=True)
class Feature:
    name: str
    present: bool

    @property
    def required(self):
        return unittest.skipUnless(self.present, "this machine has no " + self.name)

    def require(self):
        if not self.present:
            raise unittest.SkipTest("this machine has no " + self.name)


def can_bind(family, address):
    try:
        with socket.socket(family) as s:
            s.bind((address, 0))
    except OSError:
        return False
    return True


LINUX = Feature("Linux kernel", sys.platform == "linux" and not os.environ.get("WITHOUT_LINUX"))  # set by the profile posix of tests/systems/run
REFUSALS = Feature("closed ports that refuse a connection", not os.environ.get("SILENT_PORTS"))  # set by the profile no-refusal
PROC = Feature("/proc", os.path.exists("/proc/self/status"))
DEV_FULL = Feature("/dev/full", os.path.exists("/dev/full"))
IPV6 = Feature("IPv6", can_bind(socket.AF_INET6, "::1"))
SECOND_LOOPBACK = Feature("address 127.0.0.2", can_bind(socket.AF_INET, "127.0.0.2"))
