#!/usr/bin/env python3
"""usage: macos.py PYTHON BUILD [FILE...]

Checks with clang that each source file compiles for macOS on Apple's processors; nothing is linked or run. The headers of libc come
from the package ziglang of the given Python (pip install ziglang), and those of the libraries from this system. BUILD contains
config.h."""

from __future__ import annotations

import concurrent.futures
import glob
import os
import shutil
import subprocess
import sys
import tempfile

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
LIBRARIES = ("event2", "event*.h", "evutil.h", "openssl", "sqlite3.h", "zlib.h", "zconf.h", "snappy*.h", "jansson*.h", "yaml.h", "gsasl*.h",
             "curses.h", "ncurses*.h", "unctrl.h", "editline/readline.h", "histedit.h")
# The first two are libraries that only Linux builds. The others need headers that ziglang lacks.
OMITTED = ("launcher/cluster/apache/wallclock", "launcher/cluster/network/resolver.c", "lib/os/names/services.c",
           "lib/secure/kerberos_error.c", "lib/secure/sasl_gssapi.c")
# Macros that newer compilers define for the system.
SYSTEM = "#define TARGET_OS_MAC 1\n#define TARGET_OS_OSX 1\n#define TARGET_CPU_ARM64 1\n#define TARGET_OS_IPHONE 0\n"


def main(python: str, build: str, *files: str) -> int:
    place = [python, "-c", "import os, ziglang; print(os.path.dirname(ziglang.__file__))"]
    found = subprocess.run(place, check=False, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
    if found.returncode != 0 or not shutil.which("clang"):
        print(f"macOS is not looked at: it takes clang, and `{python} -m pip install ziglang`")
        return 77
    with tempfile.TemporaryDirectory(prefix="pseudo-cluster-macos-") as headers:
        gather(headers)
        libc = found.stdout.strip() + "/lib/libc/"
        command = ["clang", "-target", "arm64-apple-macosx13.0", "-std=gnu11", "-fsyntax-only", "-Werror", "-Wall", "-Wextra", "-nostdlibinc",
                   "-isystem", headers, "-isystem", libc + "include/any-darwin-any", "-isystem", libc + "darwin",
                   "-DHAVE_CONFIG_H", "-D_DARWIN_C_SOURCE", "-I" + build, "-Ilib", "-Iserver", "-I."]
        wanted = files or [os.path.relpath(path, TOP) for folder in ("lib", "server", "client", "launcher")
                           for path in sorted(glob.glob(os.path.join(glob.escape(TOP), folder, "**/*.c"), recursive=True))]
        sources = [path for path in wanted if not path.startswith(OMITTED)]
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            bad = [path for path, good in zip(sources, pool.map(lambda path: reads(command, path), sources)) if not good]
    print(f"macOS: {len(sources) - len(bad)} of {len(sources)} files compile")
    print("not checked: " + ", ".join(OMITTED))
    return 1 if bad or not sources else 0


def gather(folder: str) -> None:
    """Creates a folder with only the headers of the libraries, because the system's folder also has those of another libc."""
    machine = subprocess.run(["cc", "-dumpmachine"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
    for place in ("/usr/include", "/usr/include/" + machine):
        for name in LIBRARIES:
            for path in glob.glob(f"{place}/{name}"):
                to = os.path.join(folder, os.path.relpath(path, place))
                os.makedirs(os.path.dirname(to), exist_ok=True)
                if os.path.isdir(path):
                    shutil.copytree(path, to, dirs_exist_ok=True)
                else:
                    shutil.copy(path, to)
    with open(folder + "/TargetConditionals.h", "w") as f:
        f.write(SYSTEM)


def reads(command: list[str], path: str) -> bool:
    done = subprocess.run([*command, path], check=False, cwd=TOP, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        print(done.stdout, end="", flush=True)
    return done.returncode == 0


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit((__doc__ or "").splitlines()[0])
    sys.exit(main(sys.argv[1], os.path.abspath(sys.argv[2]), *sys.argv[3:]))
