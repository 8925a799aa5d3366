"""Follows the section "In C" of docs/reference/recipes.md: Check and Apache's C client, with Automake and CTest."""

import os
import re
import shutil
import subprocess
import unittest

import harness
import user_project
from ensemble import program
from user_project import TOP, replaced

SECTION = (TOP / "docs/reference/recipes.md").read_text(encoding="utf-8").partition("\n## In C\n")[2]
CONFIGURE = """
AC_INIT([service], [1])
AM_INIT_AUTOMAKE([foreign no-dependencies])
AC_PROG_CC
PKG_CHECK_MODULES([CHECK], [check])
AC_CONFIG_FILES([Makefile])
AC_OUTPUT
"""
GREEN = "Checks: 2, Failures: 0, Errors: 0"
ONE_RED = "Checks: 2, Failures: 1, Errors: 0"


def block(language):
    return re.search(rf"(?ms)^```{language}\n(.*?)^```$", SECTION)[1]


@harness.peers
class Check(user_project.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.begin("pkg-config")
        headers = b"#include <check.h>\n#include <zookeeper/zookeeper.h>\n"
        if subprocess.run(["cc", "-E", "-"], input=headers, capture_output=True, check=False).returncode:
            raise unittest.SkipTest("needs Check and Apache's C client")
        cls.env["PATH"] += os.pathsep + os.path.dirname(program("pseudo-cluster"))

    def setUp(self):
        super().setUp()
        self.write("check_service.c", block("c"))

    def red_output(self, pattern, new):
        self.write("check_service.c", replaced(block("c"), pattern, new))
        output = self.shell(block("sh"), status=1)
        self.assertIn(ONE_RED, output)
        return output

    def test_twice_on_one_ensemble(self):
        twice = replaced(block("sh"), r"\./check_service$", "sh -ec './check_service; ./check_service'")
        self.assertEqual(self.shell(twice).count(GREEN), 2)

    def test_a_false_assertion_shows_both_values_and_the_events(self):
        output = self.red_output("leader-changes = 1", "leader-changes = 7")
        self.assertRegex(output, r"leader-changes = 7\b.*\b1\b")
        self.assertIn("SIGKILL", output.partition(ONE_RED)[2])

    def test_a_fault_that_never_strikes_fails_its_test(self):
        output = self.red_output("assert leader-changes = 1", "drop-reply --no-wait --path /never")
        self.assertRegex(output, "session_survives_the_leader.*heal --armed")

    def test_the_fault_of_a_failed_test_does_not_fail_the_next_one(self):
        self.red_output("assert leader-changes = 1", "drop-reply --no-wait --path /never && false")

    @unittest.skipUnless(shutil.which("automake"), "needs Automake")
    def test_automake(self):
        self.write("configure.ac", CONFIGURE)
        self.write("Makefile.am", block("make"))
        self.assertIn(GREEN, self.shell("autoreconf -i; ./configure; make clean; make check; cat check_service.log"))

    @unittest.skipUnless(shutil.which("cmake"), "needs CMake")
    def test_ctest(self):
        self.write("CMakeLists.txt", "cmake_minimum_required(VERSION 3.13)\nproject(service C)\n" + block("cmake"))
        self.assertIn(GREEN, self.shell("cmake -B build .; cmake --build build; cd build; ctest -V"))
