"""An isolated machine for tests: the program restarts itself in new namespaces, in which it is root. Its processes, mounts and network end
with it. A folder is the root of a machine without a compiler, which contains only the files of the package."""

from __future__ import annotations

import fcntl
import json
import os
import re
import shutil
import socket
import struct
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
TOP = os.path.dirname(os.path.dirname(HERE))
sys.path.insert(0, os.path.join(TOP, "tests", "support"))

MARK = "PACKAGES_INSIDE"
LIMIT_S = 1200  # for a command that hangs
CHROOT = shutil.which("chroot") or "/usr/sbin/chroot"


def enter(own_user: bool = False, target: str | None = None) -> None:
    """Restarts the program in the namespaces and returns there. If the system does not allow it, prints the reason and exits with 77. With
    own_user there is also a namespace for users, in which the kernel can start programs for other processors. `target` is made first,
    because it may need a download, and the namespaces have no network."""
    if os.environ.pop(MARK, None):
        bring_up_loopback()
        return
    os.environ.pop("MAKEFLAGS", None)  # the jobserver's descriptors are not inherited
    command = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if own_user or not shutil.which("unshare") or outcome([*command, "true"])[0] != 0:
        command.append("--map-root-user")
    status, said = outcome([*command, "true"]) if shutil.which("unshare") else (1, "there is no unshare")
    if status != 0:
        print("1..0 # SKIP no namespaces here: " + said.strip())
        sys.exit(77)

    try:
        if target:
            make(target)
    except unittest.SkipTest as reason:
        print(f"1..0 # SKIP {reason}")
        sys.exit(77)

    os.environ[MARK] = "yes"
    os.execvp(command[0], command + [sys.executable, "-B"] + sys.argv)


def outcome(command: list[str], cwd: str | None = None, seconds: int = LIMIT_S, **env: str) -> tuple[int, str]:
    """Returns the exit status and the output of a command. env replaces the environment if it is given."""
    done = subprocess.run(command, check=False, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=seconds, cwd=cwd, env=env or None)
    return done.returncode, done.stdout


def make(*arguments: str, seconds: int = LIMIT_S) -> None:
    """Runs make in the build folder, under a lock for one test at a time. A target that cannot be made skips the test."""
    builddir = os.path.abspath(os.environ.get("top_builddir", "."))
    folder = os.open(builddir, os.O_RDONLY)
    try:
        fcntl.flock(folder, fcntl.LOCK_EX)
        status, said = outcome(["make", "-s", "-C", builddir, *arguments], seconds=seconds)
    finally:
        os.close(folder)
    for reason in ("build on Debian or Ubuntu", "no static program takes sanitizers", "Failed to fetch", "apt-get could not install",
                   "Temporary failure in name resolution"):
        if status != 0 and reason in said:
            raise unittest.SkipTest(reason)
    assert status == 0, said


def bring_up_loopback() -> None:
    set_flags, up = 0x8914, 1  # SIOCSIFFLAGS, IFF_UP
    with socket.socket() as s:
        fcntl.ioctl(s, set_flags, struct.pack("16sh14x", b"lo", up))


class Machine:
    """A folder as the root of a machine, with /proc, /dev/null, /tmp and the files that a test adds."""

    def __init__(self, root: str) -> None:
        self.root = root
        for folder in ("proc", "tmp", "etc", "dev"):
            os.makedirs(self.path(folder), exist_ok=True)
        self.write("/dev/null", "")
        self.mounts = [self.path("proc"), self.path("dev/null")]
        subprocess.run(["mount", "-t", "proc", "proc", self.mounts[0]], check=True)
        subprocess.run(["mount", "--bind", "/dev/null", self.mounts[1]], check=True)

    def close(self) -> None:
        subprocess.run(["umount", "--lazy"] + self.mounts, check=True)

    def path(self, inside: str) -> str:
        return os.path.join(self.root, inside.lstrip("/"))

    def write(self, inside: str, text: str) -> None:
        with open(self.path(inside), "w") as f:
            f.write(text)

    def add_libraries(self, *programs: str) -> None:
        """Copies the shared objects that these programs need from the system."""
        for program in programs:
            found = subprocess.run(["ldd", self.path(program)], stdout=subprocess.PIPE, text=True, check=True).stdout
            for library in re.findall(r"(?m)(/\S+) \(0x", found):
                os.makedirs(os.path.dirname(self.path(library)), exist_ok=True)
                shutil.copy(library, self.path(library))

    def run(self, *command: str, status: int = 0, **env: str) -> str:
        """Returns the output of a command on the machine; its exit status must be this one."""
        env = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/tmp", **env}
        ended, said = outcome([CHROOT, self.root, *command], **env)
        assert ended == status, f"{' '.join(command)} ended with {ended}:\n{said}"
        return said


def boot_kill_and_write(machine: Machine, prefix: str = "") -> None:
    """Tests the basic function of every package: three servers start, the leader is killed, and a write succeeds."""
    launcher = [prefix + "pseudo-cluster", "-C", "/tmp/cluster"]
    assert len(json.loads(machine.run(*launcher, "--json", "up", "3"))["servers"]) == 3
    try:
        end = json.loads(machine.run(*launcher, "--json", "kill", "leader").splitlines()[-1])
        assert end["outcome"] == "write", end
        connect = json.loads(machine.run(*launcher, "--json", "env"))["ZOOKEEPER_CONNECT"]
        machine.run(prefix + "zkcli", "-server", connect, "create", "/written", "after the leader's death")
        assert "after the leader's death" in machine.run(prefix + "zkcli", "-server", connect, "get", "/written")
    finally:
        machine.run(*launcher, "down")
