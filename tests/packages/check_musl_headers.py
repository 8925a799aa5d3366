#!/usr/bin/env python3
"""Tests that each C file of the programs compiles against the headers of musl, the C library of Alpine. check_musl_runs.py links and runs them."""
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True

import macos

TOP = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("top_builddir", ".")).resolve()
CC = shlex.split(os.environ.get("CC", "cc"))
MUSL = Path(f"/usr/include/{os.uname().machine}-linux-musl")


@unittest.skipUnless(MUSL.is_dir(), "no headers of musl (Debian: musl-dev)")
class Headers(unittest.TestCase):
    def setUp(self):
        """Collects the headers of the libraries and of the kernel, because /usr/include also has those of glibc."""
        self.headers = Path(tempfile.mkdtemp(prefix="pseudo-cluster-musl-"))
        self.addCleanup(shutil.rmtree, self.headers)
        macos.gather(self.headers)
        machine = subprocess.check_output(["gcc", "-print-multiarch"], text=True).strip()
        for name in "linux", "asm-generic", machine + "/asm":
            (self.headers / Path(name).name).symlink_to("/usr/include/" + name)

    def errors(self, sources):
        of_compiler = subprocess.check_output([*CC, "-print-file-name=include"], text=True).strip()
        folders = ["-nostdinc", "-isystem", MUSL, "-isystem", of_compiler]
        folders += ["-isystem", self.headers, "-isystem", self.headers / "mit-krb5", "-I", BUILD, "-Ilib", "-Iserver", "-I."]
        command = [*CC, "-fsyntax-only", "-std=gnu23", "-DHAVE_CONFIG_H", "-D_DEFAULT_SOURCE", "-D_XOPEN_SOURCE=600", "-Werror=cpp", *folders, *sources]
        done = subprocess.run(command, cwd=TOP, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        return done.stdout if done.returncode else ""

    def test_each_file_compiles(self):
        sources = [path for folder in ("lib", "server", "client", "launcher") for path in sorted((TOP / folder).rglob("*.c"))]
        self.assertGreater(len(sources), 500)
        self.assertEqual(self.errors(sources), "")

    def test_a_function_of_glibc_is_an_error(self):
        source = self.headers / "glibc.c"
        source.write_text("#include <resolv.h>\nint start(void) { return res_ninit(0); }\n")
        self.assertIn("res_ninit", self.errors([source, TOP / "lib/base/xalloc.c"]))


if __name__ == "__main__":
    os.nice(10)  # other tests have deadlines
    unittest.main(verbosity=2)
