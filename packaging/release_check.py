#!/usr/bin/env python3
"""usage: release_check.py PACKAGES [AGAIN]

Checks the packages in the folder PACKAGES before they are published: names, versions, metadata, licences, sizes, and the programs for each
machine. AGAIN is a folder with the same packages from a second build, which must have the same bytes. `make release-check` calls it.
Prints a line for each check. "choose" marks a name that packaging/names still has to get before the first release."""
from __future__ import annotations

import hashlib
import io
import json
import re
import struct
import sys
import tarfile
import zipfile
from collections.abc import Iterator
from pathlib import Path

TOP = Path(__file__).resolve().parent.parent
MACHINES = {"linux-x86_64", "linux-arm64", "macos-x86_64", "macos-arm64"}
JARS = ("pseudo-cluster", "pseudo-cluster-curator-test")
# What `make packages` creates.
PACKAGES = [*(f"pseudo-cluster-{{}}-{machine}.tar.gz" for machine in ("linux-x86_64", "linux-aarch64", "macos-x86_64", "macos-aarch64")),
            *(f"pseudo_cluster-{{}}-py3-none-{tag}.whl" for tag in ("any", "manylinux*_x86_64", "manylinux*_aarch64", "macosx*_x86_64",
                                                                   "macosx*_arm64")),
            *(f"{artifact}-{{}}{ending}" for artifact in JARS for ending in (".jar", ".pom", "-sources.jar", "-javadoc.jar")),
            "pseudo-cluster-{}.tgz", "pseudo-cluster-{}.crate", "pseudocluster-go-{}.tar.gz"]
MOST_BYTES = {".crate": 10 * 1000 * 1000}  # crates.io's limit
MOST_BYTES_ELSEWHERE = 100 * 1000 * 1000  # PyPI's limit, the lowest of the other registries
PROCESSORS = {62: "x86_64", 183: "arm64", 0x01000007: "x86_64", 0x0100000C: "arm64"}
LC_LOAD_DYLIB, LC_CODE_SIGNATURE = 0xC, 0x1D

counts = {"ok": 0, "FAIL": 0, "choose": 0}


def report(good: bool, what: str, why: object = "", otherwise: str = "FAIL") -> None:
    word = "ok" if good else otherwise
    counts[word] += 1
    print(f"{word:7}{what}" + (f": {why}" if why and not good else ""))


# --- reading packages ---

def files_in(package: Path) -> dict[str, bytes]:
    """Returns the files of an archive without its top folder. The Go module contains other archives, whose files follow their names."""
    if package.suffix in (".whl", ".jar"):
        with zipfile.ZipFile(package) as archive:
            return {name: archive.read(name) for name in archive.namelist() if not name.endswith("/")}
    files = dict(members(package.read_bytes()))
    for name in [name for name in files if name.endswith(".tar.gz")]:
        files.update({f"{name}/{inner}": content for inner, content in members(files[name], strip=False)})
    return files


def members(packed: bytes, strip: bool = True) -> Iterator[tuple[str, bytes]]:
    """Yields the files of an archive. A symlink has the content of its target."""
    with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
        for member in archive.getmembers():
            if member.isfile() or member.issym():
                content = archive.extractfile(member)
                assert content
                yield member.name.split("/", 1)[1] if strip else member.name, content.read()


# --- programs ---

def machine_of(program: bytes) -> str:
    """Returns the system and processor of an ELF or Mach-O program."""
    if program.startswith(b"\x7fELF"):
        return "linux-" + PROCESSORS.get(struct.unpack_from("<H", program, 18)[0], "other")
    if program.startswith(b"\xcf\xfa\xed\xfe"):
        return "macos-" + PROCESSORS.get(struct.unpack_from("<I", program, 4)[0], "other")
    return "unknown"


def commands(program: bytes) -> Iterator[tuple[int, bytes]]:
    """Yields the load commands of a Mach-O program."""
    at = 32
    for _ in range(struct.unpack_from("<I", program, 16)[0]):
        kind, size = struct.unpack_from("<II", program, at)
        yield kind, program[at:at + size]
        at += size


def check_macos(name: str, program: bytes) -> None:
    """Checks what can be seen without a Mac."""
    libraries = [body[struct.unpack_from("<I", body, 8)[0]:].split(b"\0")[0].decode() for kind, body in commands(program)
                 if kind == LC_LOAD_DYLIB]
    report(libraries == ["/usr/lib/libSystem.B.dylib"], f"{name}: links against libSystem alone", libraries)
    report(any(kind == LC_CODE_SIGNATURE for kind, _ in commands(program)), f"{name}: has a signature")
    found = [word.decode() for word in (b"/proc/", b"epoll_") if word in program]
    report(not found, f"{name}: has no paths and calls of Linux", found)
    report(b"__assert_rtn" in program, f"{name}: has assertions", "it was compiled with NDEBUG")


def machines_for(package: Path) -> set[str]:
    """Returns the machines whose programs a package must contain: one in its name, or none for packages without programs, or all."""
    if package.suffix == ".crate" or package.name.endswith("-any.whl"):
        return set()
    named = re.search(r"(linux|macos)\w*[-_](x86_64|arm64|aarch64)", package.name)
    return {f"{named[1]}-{named[2].replace('aarch64', 'arm64')}"} if named else MACHINES


def is_beside(files: dict[str, bytes], launcher: str, name: str) -> bool:
    """Returns whether the folder of a launcher has this program for the same machine. The static launcher for Linux contains the other
    programs, so a script can start it instead."""
    content = files.get(launcher[:-len("pseudo-cluster")] + name, b"")
    machine = machine_of(files[launcher])
    return machine_of(content) == machine or (machine.startswith("linux-") and f'/pseudo-cluster" {name} '.encode() in content)


def check_programs(package: Path, files: dict[str, bytes], wanted: set[str]) -> None:
    programs = {name: content for name, content in files.items()
                if re.search(r"(^|/)(bin|scripts)/pseudo-cluster$", name) and not content.startswith(b"#!")}
    found = {machine_of(content) for content in programs.values()}
    report(found == wanted, f"{package.name}: programs for {', '.join(sorted(wanted)) or 'no machine'}", f"it has {sorted(found)}")
    labels = {"amd64": "x86_64", "x64": "x86_64", "aarch64": "arm64", "darwin": "macos", "macosx": "macos", "manylinux": "linux"}
    for name, content in programs.items():
        system, cpu = machine_of(content).split("-")
        where = (package.name if len(wanted) == 1 else name).replace("x86_64", "amd64")
        words = {labels.get(word, word) for word in re.split(r"[-_./]", where)}
        report({system, cpu} <= words, f"{package.name}: {name} is labelled {system}-{cpu}", where)

        missing = [other for other in ("zkserver", "zkcli") if not is_beside(files, name, other)]
        report(not missing, f"{package.name}: zkserver and zkcli are beside {name}", f"missing: {missing}")


# --- metadata ---

def field(text: str, pattern: str) -> str:
    found = re.search(pattern, text, re.MULTILINE | re.DOTALL)
    return found[1].strip() if found else ""


def described(package: Path, files: dict[str, bytes], version: str) -> dict[str, str]:
    """Returns the metadata that the registry of a package requires."""
    def text(pattern: str) -> str:
        return next((content.decode() for name, content in sorted(files.items()) if re.search(pattern, name)), "")
    if package.suffix == ".whl":
        about = text(r"dist-info/METADATA$")
        keys = {"name": "Name", "version": "Version", "licence": "License-Expression", "description": "Summary", "Python": "Requires-Python"}
        return {key: field(about, rf"^{name}: ([^\n]*)") for key, name in keys.items()}
    if package.suffix == ".tgz":
        about = json.loads(text(r"^package\.json$"))
        missing = [path for path in about["bin"].values() if path not in files]
        return {"name": about["name"], "version": about["version"], "licence": about["license"], "description": about["description"],
                "commands": "" if missing else "yes", "no install script": "" if about.get("scripts") else "yes"}
    if package.suffix == ".jar":
        about = re.sub(r"<dependencies>.*|<!--.*?-->", "", text(r"^META-INF/maven/.*pom\.xml$"), flags=re.DOTALL)
        tags = {"name": "artifactId", "version": "version", "licence": "license>.*?<name", "description": "description", "URL": "url",
                "developers": "developer>.*?<name", "SCM": "scm>.*?<url"}
        return {key: field(about, rf"<{tag}>([^<]*)") for key, tag in tags.items()}
    if package.suffix == ".crate":
        about = text(r"^Cargo\.toml$")
        keys = {"licence": "license", "URL": "homepage", "Rust version": "rust-version"}
        return {key: field(about, rf'^{keys.get(key, key)} = "([^"]*)') for key in ("name", "version", "description", *keys)}
    if len(machines_for(package)) == 1:
        return {"name": package.name[:14], "version": field(package.name, r"^pseudo-cluster-([^-]+)-")}
    return {"name": field(text(r"^go\.mod$"), r"^module (\S+)").rpartition("/")[2] and "pseudo-cluster",
            "version": version, "Go version": field(text(r"^go\.mod$"), r"^go (\S+)")}


def libraries_of(files: dict[str, bytes]) -> set[str]:
    """Returns the licences of the libraries in all programs of a package."""
    lists = [content.decode() for name, content in files.items() if name.endswith("/licences/LIBRARIES")]
    return {licence for text in lists for line in text.splitlines() for licence in line.split(" ", 2)[2].split(" AND ")}


def check_package(package: Path, version: str) -> None:
    files = files_in(package)
    check_programs(package, files, machines_for(package))
    about = described(package, files, version)
    report(all(about.values()), f"{package.name}: metadata", f"missing: {[key for key, value in about.items() if not value]}")
    name = package.stem.rpartition("-")[0] if package.suffix == ".jar" else "pseudo-cluster"
    report(about["name"].replace("_", "-") == name and about["version"] == version, f"{package.name}: name and version", about)
    licences = libraries_of(files)
    if "licence" in about:
        report(all(licence in about["licence"] for licence in licences), f"{package.name}: the licence covers all libraries", about["licence"])
    report(any(re.search(r"(^|/)LICENSE$", name) for name in files), f"{package.name}: contains LICENSE")
    most = MOST_BYTES.get(package.suffix, MOST_BYTES_ELSEWHERE)
    report(package.stat().st_size < most, f"{package.name}: {package.stat().st_size / 1e6:.2f} MB, less than {most / 1e6:.0f}")


# --- the project ---

def check_versions(version: str) -> None:
    for name, pattern in (("package.json", r'"version": "([^"]+)'), ("fixtures/junit5/pom.xml", r"</artifactId>\s+<version>([^<]+)"),
                          ("fixtures/junit5/curator-test/pom.xml", r"</artifactId>\s+<version>([^<]+)"),
                          ("fixtures/rust/Cargo.toml", r'^version = "([^"]+)'), ("debian/changelog", r"^pseudo-cluster \(([^)-]+)")):
        found = field((TOP / name).read_text(encoding="utf-8"), pattern)
        report(found == version, f"{name}: version {version}", found)
    report(bool(re.fullmatch(r"\d+\.\d+\.\d+", version)), "the version has three numbers, as npm and Go require", version)


def check_names() -> None:
    names = dict(re.findall(r"^(\w+)=(\S+)$", (TOP / "packaging/names").read_text(encoding="utf-8"), re.MULTILINE))
    for name, value in names.items():
        report("example.org" not in value and (name != "MAVEN_GROUP" or "." in value), f"packaging/names: {name}",
               f"{value} cannot be published; use a name that belongs to you", otherwise="choose")


def check_sums(packages: Path, again: Path | None) -> None:
    listed = {line[66:]: line[:64] for line in (packages / "SHA256SUMS").read_text(encoding="utf-8").splitlines()}
    there = {path.name: hashlib.sha256(path.read_bytes()).hexdigest() for path in packages.iterdir() if path.name != "SHA256SUMS"}
    report(listed == there, "SHA256SUMS lists all packages", set(listed.items()) ^ set(there.items()))
    if again:
        for name, digest in sorted(there.items()):
            other = again / name
            report(other.exists() and hashlib.sha256(other.read_bytes()).hexdigest() == digest, f"{name}: the same bytes from a second build")


def main(packages: Path, again: Path | None) -> int:
    version = field((TOP / "configure.ac").read_text(encoding="utf-8"), r"^AC_INIT\(\[pseudo-cluster\], \[([^]]*)")
    check_names()
    check_versions(version)
    missing = [name.format(version) for name in PACKAGES if not list(packages.glob(name.format(version)))]
    report(not missing, f"all {len(PACKAGES)} packages are there", missing)
    check_sums(packages, again)
    for package in sorted(packages.iterdir()):
        if package.suffix in (".whl", ".tgz", ".gz", ".crate") or package.name.endswith(f"-{version}.jar"):
            check_package(package, version)
    for archive in sorted(packages.glob("*-macos-*.tar.gz")):
        for name, content in files_in(archive).items():
            if name.startswith("bin/"):
                check_macos(f"{archive.name}: {name}", content)
    print(f"{counts['ok']} passed, {counts['FAIL']} failed" + (f"; {counts['choose']} names to choose in packaging/names" if counts["choose"] else ""))
    return 1 if counts["FAIL"] else 0


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit((__doc__ or "").splitlines()[0])
    sys.exit(main(Path(sys.argv[1]), Path(sys.argv[2]) if len(sys.argv) == 3 else None))
