#!/usr/bin/env python3
"""Installs the packages for pip, npm, Maven, Go and Rust into clean environments, and runs a test with an ensemble in each.

usage: tests/packages/libraries.py [--only-packages] PACKAGES [pip | npm | maven | go | cargo | curator]...

PACKAGES is the folder that `make packages` fills. Each package is installed from its file without a compiler, and, without
--only-packages, from the git URL of this checkout's last commit, where the programs are compiled. Then the example of its README runs: three servers, whose leader is
killed. `curator` runs the same tests with Curator's curator-test and with our library, and compares the times. The registries of the
languages provide the dependencies: pytest, JUnit. The last line is "N passed, N failed"."""
from __future__ import annotations

import os
import re
import resource
import shutil
import stat
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

HERE = Path(__file__).resolve().parent
TOP = HERE.parent.parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(TOP / "tests" / "fixtures"))

from examples import client_example, example

URL = f"git+file://{TOP}"
# Time in seconds that ZooKeeper's Java client sleeps when it closes a connection (ClientCnxnSocketNIO.cleanup), with any server.
CLIENT_SLEEPS = 0.1
# This machine in the names of archives.
MACHINE = f"{'macos' if sys.platform == 'darwin' else sys.platform}-{os.uname().machine.replace('arm64', 'aarch64')}"
COMPILERS = ("cc", "gcc", "g++", "clang", "make", "autoconf", "automake")


class Failed(Exception):
    """A command failed; the message has its output."""


class Project:
    """An empty project in a separate folder, whose tools write no files elsewhere."""

    def __init__(self, folder: Path, packages: Path, compiles: bool) -> None:
        self.folder, self.packages, self.compiles = folder, packages, compiles
        self.env = {k: v for k, v in os.environ.items() if not k.startswith(("PSEUDO_CLUSTER", "MAKE", "MFLAGS"))}
        self.env.update(XDG_CACHE_HOME=str(folder / "cache"), npm_config_cache=str(folder / "cache" / "npm"), PIP_NO_CACHE_DIR="1")
        self.mark = folder / "a-compiler-ran"
        if not compiles:
            self.forbid_compilers()

    def forbid_compilers(self) -> None:
        """Replaces the compilers by programs that leave a mark and fail."""
        traps = self.folder / "traps"
        traps.mkdir()
        for name in COMPILERS:
            trap = traps / name
            trap.write_text(f'#!/bin/sh\necho "$0 $*" >>"{self.mark}"\nexit 1\n', encoding="utf-8")
            trap.chmod(trap.stat().st_mode | stat.S_IXUSR)
        self.env["PATH"] = f"{traps}:{self.env['PATH']}"

    def run(self, *command: object) -> str:
        done = subprocess.run([str(c) for c in command], cwd=self.folder, env=self.env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
        if done.returncode != 0:
            raise Failed(f"{' '.join(map(str, command))} ended with {done.returncode}\n{done.stdout}")
        if self.mark.exists():
            raise Failed(f"a compiler ran: {self.mark.read_text(encoding='utf-8')}")
        return done.stdout

    def expect(self, pattern: str, *command: object) -> None:
        said = self.run(*command)
        if not re.search(pattern, said, re.MULTILINE):
            raise Failed(f"{' '.join(map(str, command))} did not say {pattern}\n{said}")

    def write(self, name: str, text: str) -> None:
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")

    def package(self, pattern: str) -> Path:
        found = sorted(self.packages.glob(pattern))
        if not found:
            raise Failed(f"{self.packages} has no {pattern}: `make packages` makes it")
        return found[-1]

    def unpack(self, pattern: str, ending: str) -> Path:
        """Returns the folder in a package that is an archive."""
        package = self.package(pattern)
        self.run("tar", "-xzf", package)
        return self.folder / package.name[:-len(ending)]

    def clone(self) -> Path:
        self.run("git", "clone", "-q", f"file://{TOP}", "clone")
        return self.folder / "clone"


# Each function prepares an empty project, installs the package with one command, and runs the example. The duration of each step is
# printed. Further steps check other uses.

# Four tests run on two workers; each worker has one ensemble for all of its tests.
WORKERS = """
import os, pathlib, pytest

@pytest.mark.parametrize("n", range(4))
def test_one_for_each_worker(zookeeper_session, n):
    seen = pathlib.Path(os.environ["PYTEST_XDIST_WORKER"])
    assert not seen.exists() or seen.read_text() == zookeeper_session.dir
    seen.write_text(zookeeper_session.dir)
"""


def pip(project: Project) -> list[Callable[[], object]]:
    """Creates a virtual environment in which pytest finds the fixture."""
    tool = project.folder / "venv" / "bin"
    project.write("test_example.py", client_example("pytest", "python"))
    project.write("workers/test_workers.py", WORKERS)

    def install() -> None:
        project.run(tool / "pip", "install", "-q", "kazoo", "pytest")
        if project.compiles:
            project.run(tool / "pip", "install", "-q", URL)
        else:
            project.run(tool / "pip", "install", "-q", "--no-index", "--find-links", project.packages, "pseudo-cluster")

    def workers() -> None:
        project.run(tool / "pip", "install", "-q", "pytest-xdist")
        project.expect("^4 passed", tool / "pytest", "-q", "-n", "2", "workers")
        if len({path.read_text(encoding="utf-8") for path in project.folder.glob("gw?")}) != 2:
            raise Failed("two workers have not had two ensembles")

    return [lambda: project.run(sys.executable, "-m", "venv", "venv"),
            install,
            lambda: project.expect("^1 passed", tool / "pytest", "-q", "test_example.py"), workers]


def npm(project: Project) -> list[Callable[[], object]]:
    """Creates an empty project that uses node:test."""
    project.write("example.test.mjs", client_example("node", "js"))
    return [lambda: (project.run("npm", "init", "-y"), project.run("npm", "install", "-D", "node-zookeeper-client")),
            lambda: project.run("npm", "install", "-D", URL if project.compiles else project.package("pseudo-cluster-*.tgz")),
            lambda: project.expect("^. pass 1$", "node", "--test")]


def go(project: Project) -> list[Callable[[], object]]:
    """Creates a module with a test. A clone contains no programs, so they are in PATH there."""
    project.write("service/example_test.go", client_example("go", "go"))
    # The standard library is compiled once per machine, not once per project.
    cache = subprocess.run(["go", "env", "GOCACHE"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
    project.env.update(GOCACHE=cache, GOFLAGS="-mod=mod", GOWORK="off", CGO_ENABLED="0")
    module = project.folder / "pseudocluster"

    def unpack() -> None:
        if project.compiles:
            module.symlink_to(project.clone() / "fixtures" / "go")
            project.run(project.folder / "clone" / "fixtures" / "programs", "programs")
            project.env["PATH"] = f"{project.folder / 'programs' / 'bin'}:{project.env['PATH']}"
        else:
            project.run("tar", "-xzf", project.package("pseudocluster-go-*.tar.gz"))

    def get() -> None:
        unpack()
        # With a version, go does not ask the proxy for the versions of a module that is only here.
        project.run("go", "-C", "service", "mod", "edit", "-replace", "example.org/pseudocluster=../pseudocluster",
                    "-require", "example.org/pseudocluster@v0.0.0")
        project.run("go", "-C", "service", "get", "example.org/pseudocluster@v0.0.0", "github.com/go-zookeeper/zk")

    return [lambda: project.run("go", "-C", "service", "mod", "init", "example.test/service"), get,
            lambda: project.expect(r"^ok\s+example.test/service", "go", "-C", "service", "test", "-count=1", ".")]


def cargo(project: Project) -> list[Callable[[], object]]:
    """Creates a crate with a test. Our crate contains no programs, so they are in PATH."""
    project.write("tests/example.rs", client_example("rust", "rust"))
    linker = shutil.which("cc")  # every program needs it
    project.env["RUSTFLAGS"] = f"-Clinker={linker}"

    def install() -> None:
        if project.compiles:
            crate, programs = project.clone() / "fixtures" / "rust", project.folder / "programs"
            project.run(project.folder / "clone" / "fixtures" / "programs", programs)
        else:
            crate, programs = project.unpack("pseudo-cluster-*.crate", ".crate"), project.unpack(f"pseudo-cluster-*-{MACHINE}.tar.gz", ".tar.gz")
        project.env["PATH"] = f"{programs / 'bin'}:{project.env['PATH']}"
        project.run("cargo", "add", "--quiet", "--dev", "--path", crate)
        project.run("cargo", "add", "--quiet", "--dev", "smol", "zookeeper-client", "--features", "zookeeper-client/smol")

    return [lambda: project.run("cargo", "init", "--quiet", "--vcs", "none", "--lib", "--name", "service"), install,
            lambda: project.expect("^test result: ok. 1 passed", "cargo", "test", "--test", "example")]


def maven(project: Project) -> list[Callable[[], object]]:
    """Creates a project with a client, and our library as its only test dependency. Its local repository is empty at first and has Maven's plugins after
    the first step."""
    mvn = ["mvn", "-q", "-B", f"-Dmaven.repo.local={project.folder / 'repository'}"]
    pom = example("junit5", "xml")

    # The JVM lives only for seconds, and its optimizing compiler would take half of the time.
    project.write(".mvn/jvm.config", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC\n")

    def warm_up() -> None:
        project.write("pom.xml", re.sub(r"    <dependency>\s+<groupId>pseudo-cluster</groupId>.*?</dependency>\n", "", pom, flags=re.DOTALL))
        project.write("src/test/java/EmptyTest.java", "class EmptyTest { @org.junit.jupiter.api.Test void passes() {} }\n")
        project.run(*mvn, "test")
        project.run(*mvn, "org.apache.maven.plugins:maven-install-plugin:3.2.0:help")
        (project.folder / "src/test/java/EmptyTest.java").unlink()
        project.write("pom.xml", pom)
        project.write("src/test/java/SurvivalTest.java", client_example("junit5", "java"))

    def install() -> None:
        if project.compiles:
            project.run(*mvn, "-f", project.clone() / "fixtures" / "junit5", "install")
        else:
            install_jar(project, mvn)

    return [warm_up, install, lambda: project.expect("Tests run: 1, Failures: 0, Errors: 0", *[m for m in mvn if m != "-q"], "test")]


def install_jar(project: Project, mvn: list[str]) -> None:
    jar = project.package("pseudo-cluster-[0-9]*.jar")
    project.run(*mvn, "org.apache.maven.plugins:maven-install-plugin:3.2.0:install-file", f"-Dfile={jar}", "-DgroupId=pseudo-cluster",
                "-DartifactId=pseudo-cluster", f"-Dversion={jar.stem.rpartition('-')[2]}", "-Dpackaging=jar")


def curator(packages: Path, folder: Path) -> str:
    """Runs the same tests twice in one run of Maven and returns both durations. It uses the user's repository, because there is much to
    download."""
    project = Project(folder, packages, compiles=False)
    shutil.copy(HERE / "curator" / "pom.xml", folder)
    theirs = (HERE / "curator" / "ServiceTest.java").read_text(encoding="utf-8")
    ours = theirs.replace("import org.apache.curator.test.", "import pseudocluster.").replace("package service", "package changed")
    project.write("src/test/java/service/ServiceTest.java", theirs)
    project.write("src/test/java/changed/ServiceTest.java", ours)
    install_jar(project, ["mvn", "-q", "-B"])
    project.run("mvn", "-B", "test")
    lines = []
    for name in ("writesToAServer", "writesToAnEnsemble", "survivesTheDeathOfItsServer"):
        took = []
        for package in ("service", "changed"):
            report = (folder / "target" / "surefire-reports" / f"TEST-{package}.ServiceTest.xml").read_text(encoding="utf-8")
            took.append(statistics.median(float(t) for t in re.findall(rf'<testcase name="{name}[^>]* time="([\d.]+)"', report)))
        lines.append(f"     {name}, median: curator-test {took[0]:.3f} s, ours {took[1]:.3f} s, {took[0] / took[1]:.1f} times as fast; "
                     f"without the client's sleep {(took[0] - CLIENT_SLEEPS) / (took[1] - CLIENT_SLEEPS):.1f} times")
    return "\n".join(lines)


PACKAGES: dict[str, Callable[[Project], list[Callable[[], object]]]] = {"pip": pip, "npm": npm, "maven": maven, "go": go, "cargo": cargo}
TOOLS = {"pip": "python3", "npm": "npm", "maven": "mvn", "go": "go", "cargo": "cargo", "curator": "mvn"}


def check(name: str, packages: Path, compiles: bool) -> str:
    with tempfile.TemporaryDirectory(prefix=f"pseudo-cluster-{name}-") as folder:
        if name == "curator":
            return "\n" + curator(packages, Path(folder))
        times, busy = [], []
        for step in PACKAGES[name](Project(Path(folder), packages, compiles)):
            begun, used = time.monotonic(), processor_time()
            step()
            times.append(time.monotonic() - begun)
            busy.append(processor_time() - used)
        return (f"from an empty project to a passed test {sum(times[1:3]):.1f} s, {sum(busy[1:3]):.1f} s of processor time "
                f"(the project itself {times[0]:.1f} s, install {times[1]:.1f} s, test {times[2]:.1f} s)")


def processor_time() -> float:
    """Returns the processor time in seconds of all ended commands, which other load on the machine barely affects."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def main() -> int:
    arguments = [word for word in sys.argv[1:] if word != "--only-packages"]
    if not arguments or set(arguments[1:]) - set(TOOLS):
        print(__doc__, file=sys.stderr)
        return 2
    passed = failed = skipped = 0
    for name in arguments[1:] or TOOLS:
        if not shutil.which(TOOLS[name]):
            print(f"skip {name}: no {TOOLS[name]} here")
            skipped += 1
            continue
        for compiles in (False, True)[:1 if name == "curator" or "--only-packages" in sys.argv else 2]:
            what = f"{name}, from {'a git URL' if compiles else 'its package'}"
            try:
                print(f"ok   {what}: {check(name, Path(arguments[0]).resolve(), compiles)}", flush=True)
                passed += 1
            except Failed as e:
                print(f"FAIL {what}: {e}", flush=True)
                failed += 1
    print(f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else ""))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
