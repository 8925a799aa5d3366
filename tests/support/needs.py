"""The features that tests need and that some machines lack, such as a Mac or a container. Each probe tries its feature, because neither the
user's id nor the system's name proves it: root in a container cannot create a namespace, and gVisor calls itself Linux.

    @needs.PROC.required                   skips a test, or all tests of a class, on a machine without the feature
    needs.PROC.require()                   does the same inside a test
    if needs.PROC.allows("the pid"): ...   selects a part of a test, and reports that part as skipped without the feature
    a if needs.PROC.present else b         selects between two expectations, so that the test omits nothing"""
from __future__ import annotations

import contextlib
import functools
import os
import select
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ensemble import built_with

# The arguments of subprocess.run() for a process of the user nobody.
AS_NOBODY: dict[str, Any] = {"user": 65534, "group": 65534, "extra_groups": []}

# No user can create this folder, although its parent exists.
IMPOSSIBLE_FOLDER = "/dev/fd/none"

# The parts that the running test has omitted, with the reason for each. harness.py reports and deletes them.
omitted: dict[str, str] = {}


class Feature:
    """`reason` is printed for a skipped test. The probe runs once, at the first use. An OSError in it means that the feature is missing."""

    def __init__(self, reason: str, probe: Callable[[], object]) -> None:
        self.reason, self.probe = reason, probe

    @functools.cached_property
    def present(self) -> bool:
        try:
            return bool(self.probe())
        except OSError:
            return False

    @property
    def required(self) -> Callable[[Any], Any]:
        return unittest.skipUnless(self.present, self.reason)

    def require(self) -> None:
        if not self.present:
            raise unittest.SkipTest(self.reason)

    def allows(self, part: str) -> bool:
        if not self.present:
            omitted[part] = self.reason
        return self.present


class Namespace(Feature):
    """A feature of new namespaces. `commands` are the ways to create them. One of them must be able to run the command `trial`."""

    def __init__(self, reason: str, trial: list[str], *commands: str) -> None:
        super().__init__(reason, lambda: self.working)
        self.trial, self.commands = trial, commands

    @functools.cached_property
    def working(self) -> list[str]:
        return next((command.split() for command in self.commands if succeeds([*command.split(), *self.trial])), [])

    @property
    def maps_root(self) -> bool:
        """Returns whether the command also creates a user namespace, in which this user is root."""
        return "--map-root-user" in self.working

    def command(self, *words: str) -> list[str]:
        """Returns the command that runs these words in the namespaces. Skips the test if this machine cannot create them."""
        self.require()
        return [*self.working, *words]


def program(name: str) -> Feature:
    return Feature(name + " is not installed", lambda: shutil.which(name))


def without_privileges() -> dict[str, Any]:
    """Returns the arguments of subprocess.run() for a process that must obey the permissions of files. Skips the test if there are none."""
    if PERMISSIONS.present:
        return {}
    OTHER_USER.require()
    return AS_NOBODY


# -- probes ------------------------------------------------------------------------------------------------------------

def succeeds(command: list[str], **options: Any) -> bool:
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, check=False, cwd="/", **options).returncode == 0


def python(script: str) -> list[str]:
    """Returns the command for a probe that changes its process."""
    return [sys.executable, "-I", "-S", "-c", script]


def can_bind(family: int, address: str) -> bool:
    with socket.socket(family) as s:
        s.bind((address, 0))
    return True


def closed_port_refuses() -> bool:
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        closed = s.getsockname()

    try:
        socket.create_connection(closed, 1).close()
    except ConnectionError:
        return True
    except socket.timeout:
        return False
    return closed_port_refuses()  # another program has taken the port


def obeys_permissions() -> bool:
    with tempfile.NamedTemporaryFile() as file:
        os.chmod(file.name, 0)
        with contextlib.suppress(PermissionError), open(file.name, "w"):
            return False
    return True


def mkdir_reports_enoent() -> bool:
    try:
        os.mkdir(IMPOSSIBLE_FOLDER)
    except FileNotFoundError:
        return True
    os.rmdir(IMPOSSIBLE_FOLDER)
    return False


def lists_tcp_sockets() -> bool:
    """Requests an empty list with sock_diag(7), which must end without an error."""
    sock_diag, by_family, dump_request, done = 4, 20, 0x301, 3
    if not hasattr(socket, "AF_NETLINK"):
        return False

    with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, sock_diag) as s:
        s.send(struct.pack("=IHH8xBB54x", 72, by_family, dump_request, socket.AF_INET, socket.IPPROTO_TCP))
        return struct.unpack_from("=4xH10xi", s.recv(4096)) == (done, 0)


def terminal_reports_its_end() -> bool:
    master, slave = os.openpty()
    os.close(slave)
    readable = select.select([master], [], [], 1)[0]
    os.close(master)
    return bool(readable)


# A terminal handles its input in order, so the signal is pending when the line arrives.
CTRL_C = """
import fcntl, os, signal, sys, termios
master, slave = os.openpty()
os.setsid()
fcntl.ioctl(slave, termios.TIOCSCTTY, 0)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT, signal.SIGHUP])
os.write(master, b"\\x03line\\n")
os.read(slave, 100)
sys.exit(signal.SIGINT not in signal.sigpending())
"""

ACCEPT_AFTER_EMFILE = """
import contextlib, resource, select, socket
listener = socket.create_server(("127.0.0.1", 0))
client = socket.create_connection(listener.getsockname())
select.select([listener], [], [])
listener.setblocking(False)
limits = resource.getrlimit(resource.RLIMIT_NOFILE)
resource.setrlimit(resource.RLIMIT_NOFILE, (client.fileno() + 1, limits[1]))
with contextlib.suppress(OSError):
    listener.accept()
resource.setrlimit(resource.RLIMIT_NOFILE, limits)
listener.accept()
"""

LOOPBACK_IS_DOWN = """
import socket, sys
sys.exit(socket.socket(type=socket.SOCK_DGRAM).connect_ex(("127.0.0.1", 9)) == 0)
"""

# -- features ----------------------------------------------------------------------------------------------------------

# The programs have this code on Linux, unless they are configured with --disable-linux.
LINUX = Feature("this build omits the code for Linux", lambda: built_with("LINUX_CODE"))
SASL = Feature("this build has no GNU SASL", lambda: built_with("GSASL"))

PROC = Feature("this machine has no /proc", lambda: os.path.exists("/proc/self/status"))
BOOT_ID = Feature("this machine has no boot id", lambda: os.path.exists("/proc/sys/kernel/random/boot_id") or succeeds(["sysctl", "kern.bootsessionuuid"]))
PROC_LIMITS = Feature("this machine has no /proc/PID/limits", lambda: os.path.exists("/proc/self/limits"))
PROC_SIGNALS = Feature("this machine has no signal masks in /proc", lambda: b"SigCgt:" in Path("/proc/self/status").read_bytes())
DEV_FULL = Feature("this machine has no /dev/full", lambda: os.path.exists("/dev/full"))
ENOENT_FOR_MKDIR = Feature("mkdir() in /dev/fd of this machine does not fail with ENOENT", mkdir_reports_enoent)

IPV6 = Feature("this machine has no IPv6", lambda: can_bind(socket.AF_INET6, "::1"))
SECOND_LOOPBACK = Feature("this machine has no address 127.0.0.2", lambda: can_bind(socket.AF_INET, "127.0.0.2"))
REFUSALS = Feature("closed ports of this machine do not refuse a connection", closed_port_refuses)
SOCK_DIAG = Feature("a server needs sock_diag(7) of Linux to find the process of a session", lambda: LINUX.present and lists_tcp_sockets())
PATIENT_ACCEPT = Feature("accept() of this machine drops the connection if no descriptor is free", lambda: succeeds(python(ACCEPT_AFTER_EMFILE)))

TERMINAL_SIGINT = Feature("a terminal of this machine sends no SIGINT for Ctrl-C", lambda: succeeds(python(CTRL_C)))
TERMINAL_END = Feature("a terminal of this machine does not report that its other end is closed", terminal_reports_its_end)

PERMISSIONS = Feature("this user can ignore the permissions of files", obeys_permissions)
OTHER_USER = Feature("this user cannot act as another user, as root can", lambda: succeeds(["true"], **AS_NOBODY))

MOUNTS = Namespace("this user cannot mount a file system in a namespace", ["mount", "-t", "tmpfs", "small", "/tmp"],
                   "unshare --mount", "unshare --mount --map-root-user")
HIDDEN_PROC = Namespace("this user cannot unmount /proc in a namespace", ["umount", "-l", "/proc"], "unshare --mount")
PID_NAMESPACE = Namespace("this user cannot create a PID namespace", ["true"], "unshare --pid --fork --mount-proc --kill-child")
NO_LOOPBACK = Namespace("this user cannot create a network namespace whose loopback interface is down", python(LOOPBACK_IS_DOWN), "unshare --net")
NETWORK = Namespace("this user cannot create a network namespace with its own mounts", ["true"],
                    "unshare --mount --net", "unshare --mount --net --map-root-user")
