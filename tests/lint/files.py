"""Selects the files that `make lint` checks: all files of the project, except those that older_files.txt names."""
from __future__ import annotations

import enum
import re
import subprocess
from pathlib import Path

OLDER_FILES = Path("tests/lint/older_files.txt")


class Language(enum.Enum):
    """Each value lists the suffixes of the files."""

    C = (".c", ".h")
    PYTHON = (".py", ".pyi")
    SHELL = (".sh", ".bash")
    JAVASCRIPT = (".js", ".mjs", ".cjs", ".ts", ".mts", ".cts")
    GO = (".go",)
    RUST = (".rs",)
    JAVA = (".java",)


INTERPRETERS = {rb"python[\d.]*": Language.PYTHON, rb"(ba|da)?sh": Language.SHELL}


def language_of(path: Path) -> Language | None:
    """Returns the language by the suffix or by the line with #!, or None for a file that is not code."""
    for language in Language:
        if path.suffix in language.value:
            return language

    with path.open("rb") as file:
        first_line = file.readline(200)
    for name, language in INTERPRETERS.items():
        if re.match(rb"#!.*\b" + name + rb"\b", first_line):
            return language
    return None


def is_test(path: Path) -> bool:
    """Returns true for a file that needs no types. The programs of `make lint` are not tests."""
    return path.parent != OLDER_FILES.parent and ("tests" in path.parts or path.parts[0] == "examples")


def git(repository: Path, *words: str) -> str:
    return subprocess.run(["git", "-c", "safe.directory=*", "-C", repository, *words], stdout=subprocess.PIPE, text=True, check=True).stdout


def project_files() -> list[Path]:
    """Returns the files of the working directory, including those that are not committed. A distribution lists them in MANIFEST."""
    if Path(".git").exists():
        names = git(Path(), "ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0")
    else:
        names = Path("MANIFEST").read_text(encoding="utf-8").splitlines()
    return sorted({path for path in map(Path, names) if path.is_file()})


def older_files() -> set[Path]:
    return {Path(line) for line in OLDER_FILES.read_text(encoding="utf-8").splitlines() if line and not line.startswith("#")}


def added_by_change(repository: Path, revisions: list[str], added_earlier: set[Path]) -> set[Path]:
    """Returns the names that one change adds to the list. A file that git shows as renamed keeps the exemption of its old name."""
    diff = ("diff", "--no-color", "--no-ext-diff", *revisions)
    patch = git(repository, *diff, "--", str(OLDER_FILES))
    added = {Path(name) for name in re.findall(r"(?m)^\+([^+#\n].*)", patch)}
    if not added:
        return added

    exempt = {Path(name) for name in re.findall(r"(?m)^-([^-#\n].*)", patch)} - added_earlier
    renames = git(repository, *diff, "--find-renames", "-l0", "--diff-filter=R", "--name-status", "-z").split("\0")
    moved = {Path(new) for old, new in zip(renames[1::3], renames[2::3]) if Path(old) in exempt}
    return added - moved - exempt


def added_to_list(repository: Path) -> set[Path] | None:
    """Returns the names that were added to the list after its first commit, or None if the history is not available."""
    if not (repository / ".git").exists() or git(repository, "rev-parse", "--is-shallow-repository").strip() == "true":
        return None

    added: set[Path] = set()
    for commit in git(repository, "log", "--reverse", "--format=%H", "--diff-filter=M", "--", str(OLDER_FILES)).split():
        added |= added_by_change(repository, [f"{commit}^", commit], added)
    return added | added_by_change(repository, ["HEAD"], added)
