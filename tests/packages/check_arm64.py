#!/usr/bin/env python3
"""Tests the packages on an arm64 machine, which qemu emulates: three servers, the death of their leader, an isolated
server, and the example of each README. $DIST is a folder with packages, for example of `make release-check`; without it, the test builds the
packages. The machine consists of the packages of Debian unstable, which has Python 3.15. They are downloaded once into
$PSEUDO_CLUSTER_CROSS (~/.cache/pseudo-cluster/cross)."""
from __future__ import annotations

import glob
import json
import os
import shutil
import subprocess
import sys
import unittest
from collections.abc import Callable
from pathlib import Path
from types import ModuleType
from typing import Any

import machine
import maven

BUILD = Path(os.environ.get("top_builddir", ".")).resolve()
DIST = Path(os.environ.get("DIST") or BUILD / "dist").resolve()
PROJECT = BUILD / "cross" / "project"  # prepared with this machine's npm and Go, and then used by the other one
CACHE = Path(os.environ.get("PSEUDO_CLUSTER_CROSS") or
             Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "pseudo-cluster", "cross"))
SYSTEM = CACHE / "arm64-system"
PACKAGES = ("base-files", "coreutils", "dash", "nodejs", "openjdk-25-jre-headless", "python3.15", "python3-pip")
TOOLS = {"aarch64-linux-gnu-gcc": "gcc-aarch64-linux-gnu", "qemu-aarch64-static": "qemu-user-static", "go": "golang-go", "npm": "npm"}
QEMU = shutil.which("qemu-aarch64-static")
# The kernel starts ELF programs for arm64 with qemu. This applies only to the namespace of this test.
FORMAT = (r":qemu-aarch64:M::\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00"
          r":\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff:" + f"{QEMU}:F")

SURVIVAL_TEST = """
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import pseudocluster.PseudoCluster;

class SurvivalTest {
    @RegisterExtension
    PseudoCluster zk = PseudoCluster.of(3);

    @Test
    void survivesItsLeader() {
        zk.kill(pseudocluster.Target.LEADER);
        zk.await().untilServing();
        zk.expect().leaderChanges().isEqualTo(1);
    }
}
"""


def prepare() -> None:
    """Builds the packages and the projects that use them, while there is a network."""
    import libraries
    missing = [package for tool, package in TOOLS.items() if not shutil.which(tool)]
    if missing or os.uname().machine != "x86_64":
        print("1..0 # SKIP " + ("apt-get install " + " ".join(missing) if missing else "for x86-64 machines"))
        sys.exit(77)
    try:
        if not os.environ.get("DIST"):
            machine.make("packages", "MACHINES=linux-x86_64 linux-aarch64", "PACKAGES=archives pip npm maven go cargo")
    except unittest.SkipTest as e:
        print(f"1..0 # SKIP {e}")
        sys.exit(77)
    done = Path(f"{SYSTEM}.done")
    if not done.exists() or done.read_text(encoding="utf-8") != " ".join(PACKAGES):
        got = subprocess.run([machine.TOP + "/packaging/cross/debian", "libraries", "arm64", str(SYSTEM), *PACKAGES], check=False,
                             env={**os.environ, "DEBIAN_RELEASE": "sid"})
        if got.returncode != 0:
            print("1..0 # SKIP Debian's packages for arm64 cannot be downloaded")
            sys.exit(77)
        done.write_text(" ".join(PACKAGES), encoding="utf-8")
    shutil.rmtree(PROJECT, ignore_errors=True)
    PROJECT.mkdir(parents=True)
    project = libraries.Project(PROJECT, DIST, compiles=False)
    for language in (libraries.npm, libraries.go):
        install(project, language)
    project.env["GOARCH"] = "arm64"
    project.run("go", "-C", "service", "test", "-c", "-o", "service.test", ".")
    project.write("test_example.py", libraries.client_example("pytest", "python"))
    shutil.copytree(DIST, PROJECT / "dist")
    subprocess.run([sys.executable, "-m", "pip", "download", "-q", "-d", PROJECT / "dist", "kazoo", "pytest"], check=True)
    compile_java(project)
    compile_rust(libraries)


def install(project: Any, language: Callable[[Any], list[Callable[[], object]]]) -> None:
    """Creates the project of tests/packages/libraries.py for a package. The third step would run its test."""
    for step in language(project)[:2]:
        step()


def compile_java(project: Any) -> None:
    """Compiles a test that needs only our jar. JUnit's console runs it."""
    console, = maven.jars("junit-console-6.1.3", "org.junit.platform:junit-platform-console-standalone:6.1.3")
    shutil.copy(console, PROJECT / "console.jar")
    project.write("SurvivalTest.java", SURVIVAL_TEST)
    project.run("javac", "--release", "25", "-d", "classes", "-cp", f"console.jar:{project.package('pseudo-cluster-[0-9]*.jar')}", "SurvivalTest.java")


def compile_rust(libraries: ModuleType) -> None:
    """Compiles the example of the crate, if this machine has Rust's standard library for arm64."""
    target = "aarch64-unknown-linux-gnu"
    status, folder = machine.outcome(["rustc", "--print", "target-libdir", "--target", target])
    if status != 0 or not os.path.isdir(folder.strip()):
        return
    (PROJECT / "rust").mkdir()
    project = libraries.Project(PROJECT / "rust", DIST, compiles=False)
    install(project, libraries.cargo)
    project.env["RUSTFLAGS"] = f"-Clinker=aarch64-linux-gnu-gcc -Clink-arg=--sysroot={CACHE / 'arm64'}"  # packaging/cross/build unpacks it
    project.run("cargo", "test", "--no-run", "--test", "example", "--target", target)
    programs = (PROJECT / "rust" / "target" / target / "debug" / "deps").glob("example-*")
    shutil.copy(next(path for path in programs if not path.suffix), PROJECT / "example-rust")
    shutil.rmtree(PROJECT / "rust")


if not os.environ.get(machine.MARK):
    prepare()
machine.enter(own_user=True)

import harness


class Arm64(harness.Case):
    there: machine.Machine

    @classmethod
    def setUpClass(cls) -> None:
        """Starts the machine. Its changes stay in a folder in memory."""
        formats = "/proc/sys/fs/binfmt_misc"
        if subprocess.run(["mount", "-t", "binfmt_misc", "none", formats], check=False).returncode != 0:
            raise unittest.SkipTest("this needs binfmt_misc in user namespaces (Linux 6.7)")
        with open(formats + "/register", "w") as f:
            f.write(FORMAT)
        changes = PROJECT / "changes"
        changes.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "none", str(changes)], check=True)
        for name in ("upper", "work", "root"):
            (changes / name).mkdir()
        root = str(changes / "root")
        subprocess.run(["mount", "-t", "overlay", "none", root, "-o",
                        f"lowerdir={SYSTEM},upperdir={changes}/upper,workdir={changes}/work,userxattr"], check=True)
        cls.there = machine.Machine(root)
        shutil.copytree(PROJECT, cls.there.path("project"), ignore=shutil.ignore_patterns("changes", "cache"), symlinks=True)

    def expect(self, wanted: str, *command: str, **env: str) -> None:
        """Runs a command in the project. Its output must contain this text. Prints the command and the line with the text."""
        said = self.there.run("/usr/bin/env", "-C", "/project", *command, **env)
        self.assertIn(wanted, said)
        line = next((line for line in said.splitlines() if wanted.strip() in line), "") if wanted else ""
        print(f"# {' '.join(command)}: {line.strip() or 'no error'}", flush=True)

    def test_1_pip(self) -> None:
        bundle = "/etc/ssl/certs/ca-certificates.crt"  # pip needs it even without a network, and unpacking its package does not create it
        shutil.copy(bundle, self.there.path(bundle))
        self.expect("", "python3.15", "-m", "pip", "install", "-q", "--no-compile", "--break-system-packages", "--no-index", "--find-links", "dist",
                    "kazoo", "pseudo-cluster")
        self.expect("1 passed", "python3.15", "-m", "pytest", "-q", "-p", "no:cacheprovider", "test_example.py")

    def test_2_programs(self) -> None:
        machine.boot_kill_and_write(self.there, "/usr/local/bin/")
        launcher = ["/usr/local/bin/pseudo-cluster", "-C", "/tmp/isolated", "--json"]
        self.there.run(*launcher, "up", "3")
        self.there.run(*launcher, "isolate", "leader")
        self.there.run(*launcher, "wait", "leader")
        self.there.run(*launcher, "heal")
        self.assertEqual(json.loads(self.there.run(*launcher, "status"))["running"], 3)
        self.there.run(*launcher, "down")

    def test_3_npm(self) -> None:
        self.expect("# pass 1\n", "node", "--test", "--test-reporter=tap")

    def test_4_go(self) -> None:
        """Without HOME, the programs are unpacked into a private folder in /tmp."""
        self.expect("PASS\n", "service/service.test", "-test.v", HOME="")
        self.assertEqual(os.stat(self.there.path("/tmp/pseudo-cluster-home-0")).st_mode & 0o777, 0o700)

    def test_5_maven(self) -> None:
        """A JVM for arm64 runs the example and unpacks the programs from the jar."""
        jvm = min(glob.glob(self.there.path("/usr/lib/jvm/java-*-openjdk-arm64/bin/java")))  # the folder also has a second name
        jar, = glob.glob(self.there.path("/project/dist/pseudo-cluster-?.?.?.jar"))
        self.expect(" 1 tests successful ", jvm[len(self.there.root):], "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-jar", "console.jar",
                    "execute", "--disable-banner", "--disable-ansi-colors", "-cp", f"classes:dist/{os.path.basename(jar)}", "-c", "SurvivalTest")

    def test_6_cargo(self) -> None:
        if not (PROJECT / "example-rust").exists():
            self.skipTest("no standard library of Rust for arm64: rustup target add aarch64-unknown-linux-gnu")
        archive, = glob.glob(self.there.path("/project/dist/pseudo-cluster-*-linux-aarch64.tar.gz"))
        programs = self.there.path("/opt/pseudo-cluster")
        os.makedirs(programs)
        subprocess.run(["tar", "-C", programs, "--strip-components=1", "-xzf", archive], check=True)
        self.expect(" 1 passed;", "./example-rust", PSEUDO_CLUSTER="/opt/pseudo-cluster/bin/pseudo-cluster")


if __name__ == "__main__":
    harness.main()
