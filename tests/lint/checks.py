"""The linters and type checkers. Each function takes files of one language, and returns its findings as text, or "" if there are none."""
from __future__ import annotations

import os
import re
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from files import Language, is_test

# Other releases lay out code differently. ./bootstrap installs this one.
LLVM_RELEASE = 22
TOP = Path(__file__).resolve().parents[2]
INSTALLED = TOP / "linters"
PATH = os.pathsep.join([*(str(INSTALLED / folder) for folder in ("bin", "node_modules/.bin", "eslint/node_modules/.bin")), os.environ["PATH"]])
JARS = Path(os.environ.get("ZOOKEEPER_JARS", "/usr/share/java"))
JAVA_LIBRARIES = ("junit-platform-console-standalone", "junit4", "testng", "hamcrest", "zookeeper", "zookeeper-jute", "slf4j-api", "guava",
                  "curator-client", "curator-framework", "curator-recipes")


class MissingProgram(Exception):
    """The files could not be checked. The argument is the name of the program."""


def run(name: str, *words: object, folder: Path | None = None, stdin: str = "", **env: str) -> subprocess.CompletedProcess[str]:
    program = shutil.which(name, path=PATH)
    if not program:
        raise MissingProgram(name)
    return subprocess.run([program, *map(str, words)], input=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
                          cwd=folder, env={**os.environ, **env})


def findings(done: subprocess.CompletedProcess[str]) -> str:
    if done.returncode == 0:
        return ""
    return done.stdout or f"{done.args[0]} exited with code {done.returncode}\n"


def warnings_about(done: subprocess.CompletedProcess[str], files: list[Path]) -> str:
    """For a compiler, which also reads older files: returns all output after an error, else the warnings about these files."""
    place = re.compile(rf"(.*/)?({'|'.join(re.escape(file.name) for file in files)}):\d")
    return findings(done) or "".join(line for line in done.stdout.splitlines(keepends=True) if place.match(line))


def clang_format(files: list[Path]) -> str:
    return findings(run(f"clang-format-{LLVM_RELEASE}", "--dry-run", "--Werror", *files))


def clang_tidy(files: list[Path]) -> str:
    """The flags come from make, and their paths are relative to the build folder."""
    flags = shlex.split(os.environ.get("LINT_CFLAGS", ""))
    build = Path(os.environ.get("top_builddir", "."))

    def check(file: Path) -> str:
        # With huge pages, the analyzer needs a tenth less time.
        return findings(run(f"clang-tidy-{LLVM_RELEASE}", "--quiet", file.resolve(), "--", "-xc", *flags, folder=build,
                            GLIBC_TUNABLES="glibc.malloc.hugetlb=1"))

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return "".join(pool.map(check, files))


def ruff(files: list[Path]) -> str:
    """Tests have their own style, so they are checked only for mistakes."""
    command = ("check", "--no-cache", "--output-format", "concise", "--config", TOP / "pyproject.toml")
    tests = [file for file in files if is_test(file)]
    sources = [file for file in files if not is_test(file)]
    found = findings(run("ruff", *command, *sources)) if sources else ""
    if tests:
        found += findings(run("ruff", *command, "--select", "E4,E7,E9,F,B", "--ignore", "E402", *tests))
    return found


def mypy(files: list[Path]) -> str:
    return findings(run("mypy", "--config-file", TOP / "pyproject.toml", "--cache-dir", os.devnull, "--scripts-are-modules",
                        "--follow-imports", "silent", *files))


def shellcheck(files: list[Path]) -> str:
    """Checks a script without a first line `#!` for sh, which runs the fault scripts."""
    sourced = [file for file in files if not file.read_bytes().startswith(b"#!")]
    groups = [([], [file for file in files if file not in sourced]), (["--shell", "sh"], sourced)]
    return "".join(findings(run("shellcheck", "--external-sources", "--format", "gcc", *shell, *group)) for shell, group in groups if group)


def eslint(files: list[Path]) -> str:
    modules = str(INSTALLED / "eslint" / "node_modules")
    return findings(run("eslint", "--config", TOP / "tests/lint/eslint.config.cjs", "--max-warnings", 0, *files, NODE_PATH=modules))


def tsc(files: list[Path]) -> str:
    done = run("tsc", "--noEmit", "--strict", "--allowJs", "--checkJs", "--target", "es2025", "--module", "nodenext", "--pretty", "false",
               "--typeRoots", INSTALLED / "node_modules/@types", "--types", "node", *files)

    # tsc also checks the older modules that these files import. Each error begins with its file, and continues in indented lines.
    error = re.compile(r"(?m)^(\S+)\(\d+,\d+\): .*\n(?: .*\n)*")
    return error.sub(lambda found: found[0] if Path(found[1]) in files else "", findings(done))


def go_vet(files: list[Path]) -> str:
    return "".join(findings(run("go", "vet", ".", folder=folder, GOTOOLCHAIN="local")) for folder in sorted({file.parent for file in files}))


def rustfmt(files: list[Path]) -> str:
    """Each file goes through the standard input, because rustfmt would otherwise also check the older modules that it declares."""
    found = ""
    for file in files:
        source = file.read_text(encoding="utf-8")
        if run("rustfmt", "--edition", "2024", folder=file.parent, stdin=source).stdout != source:
            found += f"{file}: the layout differs; run rustfmt --edition 2024 {file}\n"
    return found


def clippy(files: list[Path]) -> str:
    # Outside of a crate, cargo reports the missing Cargo.toml.
    crates = {next((up for up in file.parents if (up / "Cargo.toml").exists()), file.parent) for file in files}
    with tempfile.TemporaryDirectory() as target:
        command = ("clippy", "--quiet", "--all-targets", "--message-format", "short", "--target-dir", target)
        return "".join(warnings_about(run("cargo", *command, folder=crate), files) for crate in sorted(crates))


def javac(files: list[Path]) -> str:
    """Compiles the files of each folder together. They may use their neighbours and the classes of both jars."""
    fixture = TOP / "fixtures/junit5"
    classpath = os.pathsep.join(str(JARS / f"{name}.jar") for name in JAVA_LIBRARIES)
    with tempfile.TemporaryDirectory() as work:
        found = findings(run("sh", fixture / "curator-test/sources", work))
        for folder in sorted({file.parent for file in files}):
            sourcepath = os.pathsep.join(map(str, (folder, fixture / "src", work, fixture)))
            own = [file for file in files if file.parent == folder]
            done = run("javac", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-Xlint:all,-path", "-Xmaxwarns", 10000, "--release", 25,
                       "-encoding", "UTF-8", "-d", Path(work, "classes"), "-cp", classpath, "-sourcepath", sourcepath, *own)
            found += warnings_about(done, own)
    return found


Check = Callable[[list[Path]], str]
# C comes last. .ci/run waits for the end of the list, and only clang-tidy uses all processors.
LINTERS: dict[Language, tuple[Check, ...]] = {
    Language.PYTHON: (ruff,),
    Language.SHELL: (shellcheck,),
    Language.JAVASCRIPT: (eslint,),
    Language.GO: (go_vet,),
    Language.RUST: (rustfmt, clippy),
    Language.JAVA: (javac,),
    Language.C: (clang_format, clang_tidy),
}
# In the other languages with types, the linter compiles the file.
TYPE_CHECKERS: dict[Language, Check] = {Language.PYTHON: mypy, Language.JAVASCRIPT: tsc}
