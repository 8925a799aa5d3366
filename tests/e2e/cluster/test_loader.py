"""Tests the programs on a machine that has lost a library since the build."""
import re
from pathlib import Path

import launcher_case
from ensemble import builddir


class DamagedLibrary(launcher_case.Case):
    def test_only_sasl_needs_its_library(self):
        config = Path(builddir(), "config.h")
        soname = config.exists() and re.search(r'GSASL_SONAME "(.+)"', config.read_text())
        if not soname:
            self.skipTest("the build does not load GNU SASL on demand")
        Path(self.folder, soname[1]).touch()
        self.env = dict(self.env, LD_LIBRARY_PATH=self.folder)

        self.ok(None, "run", "--", "true")
        code, _, err = self.pc(None, "run", "--sasl", "--", "true")
        self.assertNotEqual(code, 0)
        self.assertIn(soname[1], err)
