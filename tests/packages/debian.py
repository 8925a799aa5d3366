#!/usr/bin/env python3
"""Tests Debian's package: dpkg-buildpackage, lintian, and apt install on a Debian system without a compiler. It is part of make
check-packages, needs root, debhelper, lintian, debootstrap and a mirror, and takes minutes."""

from __future__ import annotations

import glob
import os
import shutil
import subprocess
import sys
import tempfile

import machine

INSTALLED = "PACKAGES_DEBIAN"  # the folder with the installed package, for the second half, which has no network
TOOLS = {"dh": "debhelper", "lintian": "lintian", "debootstrap": "debootstrap"}


def main() -> int:
    root = os.environ.get(INSTALLED)
    if root:
        machine.enter()
        there = machine.Machine(root)
        machine.boot_kill_and_write(there)
        there.close()
        return 0
    missing = [package for tool, package in TOOLS.items() if not shutil.which(tool)]
    if missing or machine.outcome(["unshare", "--mount", "--pid", "--fork", "chroot", "/", "true"])[0] != 0:
        print("Debian's package is not tried: %s" % ("apt-get install " + " ".join(missing) if missing else "it needs the right to create namespaces, as root has"))
        return 77
    with tempfile.TemporaryDirectory(prefix="pseudo-cluster-debian-") as work:
        package = build(work)
        root = install(work, package)
        for compiler in ("cc", "gcc", "make"):
            assert not os.path.exists(root + "/usr/bin/" + compiler), "a compiler is there"
        done("three servers, and the death of their leader", [sys.executable, "-B", __file__], env={**os.environ, INSTALLED: root})
    print("Debian's package: passed")
    return 0


def done(what: str, command: list[str], cwd: str | None = None, env: dict[str, str] | None = None) -> str:
    """Returns the output of a command. Ends the program if the command fails."""
    print("Debian's package: " + what, flush=True)
    ended = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                           check=False, cwd=cwd, env=env)
    if ended.returncode != 0:
        print(*ended.stdout.splitlines()[-40:], sep="\n")
        sys.exit(f"{' '.join(command)} ended with {ended.returncode}")
    return ended.stdout


def build(work: str) -> str:
    """Builds the package from the distribution and checks it with lintian."""
    builddir = os.path.abspath(os.environ.get("top_builddir", "."))
    sources = os.path.join(work, "sources")
    done("make distdir", ["make", "-s", "-C", builddir, "distdir", "distdir=" + sources])
    done("dpkg-buildpackage", ["dpkg-buildpackage", "-us", "-uc", "-b"], cwd=sources)
    changes, = glob.glob(work + "/*.changes")
    found = done("lintian", ["lintian", "--allow-root", "--fail-on", "error", changes])
    print(found, end="")
    package, = glob.glob(work + "/pseudo-cluster_*.deb")
    return package


def install(work: str, package: str) -> str:
    root = os.path.join(work, "root")
    release = done("release", ["sh", "-c", ". /etc/os-release && echo $VERSION_CODENAME"]).strip()
    done("debootstrap " + release, ["debootstrap", "--variant=minbase", release, root])
    shutil.copy("/etc/resolv.conf", root + "/etc/resolv.conf")
    shutil.copy(package, root + "/tmp")
    inside = "/tmp/" + os.path.basename(package)
    done("apt install", ["unshare", "--mount", "--pid", "--fork", "--kill-child", "chroot", root, "sh", "-c",
                         "mount -t proc proc /proc && apt-get update -qq && apt-get install -y --no-install-recommends " + inside],
         env={**os.environ, "DEBIAN_FRONTEND": "noninteractive", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"})
    return root


if __name__ == "__main__":
    sys.exit(main())
