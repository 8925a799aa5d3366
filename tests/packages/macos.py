#!/usr/bin/env python3
"""usage: macos.py SOURCES BUILD

Runs configure for a Mac with Apple's processor, and compiles and links all programs and tests in the folder BUILD, without optimization.
Nothing is run. SOURCES is a folder with a configure script, in which nothing has been built.

The compiler of zig has most headers of macOS and the symbols of libSystem. The folder macos_sdk stands in for the other headers. The libraries
of this machine stand in for those of Homebrew, with their headers and their lists of symbols. `./bootstrap tests` installs them."""

from __future__ import annotations

import argparse
import glob
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

HERE = Path(__file__).resolve().parent
SDK = HERE / "macos_sdk"
HEADERS = ("event2", "event*.h", "evutil.h", "openssl", "sqlite3.h", "zlib.h", "zconf.h", "snappy*.h", "jansson*.h", "yaml.h", "gsasl*.h",
           "curses.h", "ncurses*.h", "unctrl.h", "editline/readline.h", "histedit.h", "check.h", "check_stdint.h", "mit-krb5", "et", "com_err.h")
# For each module of pkg-config, the files with its symbols. The programs load the last two libraries on demand.
MODULES = {"libevent_core": ["libevent_core.so"], "libevent_extra": ["libevent_extra.so"], "sqlite3": ["libsqlite3.so"], "zlib": ["libz.so"],
           "libcrypto": ["libcrypto.so"], "libssl": ["libssl.so"], "jansson": ["libjansson.so"], "yaml-0.1": ["libyaml.so"],
           "libedit": ["libedit.so"], "ncursesw": ["libncursesw.so.6", "libtinfo.so.6"], "libgsasl": ["libgsasl.so"],
           "check": ["libcheck_pic.a"], "mit-krb5-gssapi": [], "snappy": []}
RESOLVER = "/usr/lib/libresolv.9.dylib"


def output(*command: str) -> str:
    return subprocess.check_output(command, text=True).strip()


def gather(folder: Path) -> None:
    """Creates a folder with only the headers of the libraries, because the system's folder also has those of another libc."""
    for place in ("/usr/include", "/usr/include/" + output("cc", "-print-multiarch")):
        for name in HEADERS:
            for path in glob.glob(f"{place}/{name}"):
                to = folder / os.path.relpath(path, place)
                to.parent.mkdir(parents=True, exist_ok=True)
                if os.path.isdir(path):
                    shutil.copytree(path, to, dirs_exist_ok=True)
                else:
                    shutil.copy2(path, to)


def symbols_of(library: str) -> set[str]:
    table = "--extern-only" if library.endswith(".a") else "--dynamic"
    listed = output("nm", table, "--defined-only", output("cc", "-print-file-name=" + library))
    return set(re.findall(r"(?m)^\w+ [BDRTVWi] (\w+)", listed))


def write_library(path: Path, installed_as: str, symbols: Iterable[str]) -> None:
    """Writes a list of symbols that the linker accepts in place of a library, like those in Apple's SDK."""
    path.write_text(f"""--- !tapi-tbd
tbd-version: 4
targets: [ arm64-macos ]
install-name: '{installed_as}'
exports:
  - targets: [ arm64-macos ]
    symbols: [ {", ".join("_" + symbol for symbol in sorted(symbols))} ]
...
""", encoding="utf-8")


def make_system(root: Path) -> None:
    """Creates the headers, the libraries and the files for pkg-config that a Mac with Homebrew has, and that zig lacks."""
    for folder in "usr/lib", "homebrew/lib/pkgconfig":
        (root / folder).mkdir(parents=True, exist_ok=True)
    write_library(root / "usr/lib/libresolv.tbd", RESOLVER, set(re.findall(r"res_9_\w+", (SDK / "resolv.h").read_text(encoding="utf-8"))))

    headers, libraries = root / "homebrew/include", root / "homebrew/lib"
    gather(headers)
    for module, files in MODULES.items():
        name = module.removeprefix("lib")
        write_library(libraries / f"lib{name}.tbd", f"/opt/homebrew/lib/lib{name}.dylib", {symbol for file in files for symbol in symbols_of(file)})
        (libraries / f"pkgconfig/{module}.pc").write_text(f"""Name: {module}
Description: {module}
Version: {output("pkg-config", "--modversion", module)}
Cflags: -isystem {headers} -isystem {headers}/mit-krb5
Libs: -L{libraries} -l{name}
""", encoding="utf-8")


def build_programs(sources: Path, build: Path) -> None:
    zig = output("sh", str(sources / "packaging/cross/zig"))
    root = build / "system"
    make_system(root)
    env = {**os.environ, "PKG_CONFIG_LIBDIR": str(root / "homebrew/lib/pkgconfig"), "PKG_CONFIG_PATH": "",
           "ZIG_GLOBAL_CACHE_DIR": str(build / "zig-cache"), "ZIG_LOCAL_CACHE_DIR": str(build / "zig-cache")}
    env.pop("MAKEFLAGS", None)  # the jobserver's descriptors are not inherited

    # Without optimization, zig would add debug information and a sanitizer. With the flag r, its ar keeps only one of several files with
    # the same name.
    subprocess.run([sources / "configure", "-q", "--host=aarch64-apple-darwin", "--enable-werror", f"CC={zig} cc -target aarch64-macos.12.0",
                    f"AR={zig} ar", "ARFLAGS=cq", f"RANLIB={zig} ranlib", "CFLAGS=-O0 -g0 -fno-sanitize=undefined -Wno-date-time",
                    f"CPPFLAGS=-isystem {SDK}", f"LDFLAGS=-L{root}/usr/lib"], cwd=build, env=env, check=True)

    # The launcher would print the completions for shells, but it cannot run here.
    jobs = os.environ.get("JOBS") or str(os.cpu_count())
    subprocess.run(["make", "-s", "-k", "-j" + jobs, "V=1", f"LAUNCHER={shutil.which('true')}", "check", "TESTS="], cwd=build, env=env, check=True)


def problems_of(build: Path) -> list[str]:
    """A failed probe of configure would omit code from the build without an error."""
    omitted = re.findall(r"#undef (HAVE_\w+)", (build / "config.h").read_text(encoding="utf-8"))
    problems = [f"configure has not defined {name}" for name in omitted if name not in ("HAVE_LINUX_CODE", "HAVE_MINIX_CONFIG_H")]

    for name in "pseudo-cluster", "zkserver", "zkcli":
        program = (build / name).read_bytes()
        if not program.startswith(b"\xcf\xfa\xed\xfe"):
            problems.append(f"{name} is no program for macOS")
        for path in re.findall(rb"/proc/[!-~]*", program):
            problems.append(f"{name} contains {path.decode()}, which `make release-check` rejects; see lib/os/process/proc_folder.h")
    if RESOLVER.encode() not in (build / "zkcli").read_bytes():
        problems.append(f"zkcli does not load {RESOLVER}")
    return problems


def main() -> int:
    parser = argparse.ArgumentParser(usage=(__doc__ or "").removeprefix("usage: "))
    parser.add_argument("sources", type=Path)
    parser.add_argument("build", type=Path)
    args = parser.parse_args()

    build = args.build.resolve()
    try:
        build_programs(args.sources.resolve(), build)
        problems = problems_of(build)
    except subprocess.CalledProcessError as e:
        problems = [f"{os.path.basename(e.cmd[0])} has exited with {e.returncode}"]

    for problem in problems:
        print("macOS: " + problem)
    if not problems:
        print("macOS: all programs and tests compile and link")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
