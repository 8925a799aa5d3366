"""Tests what a job needs to repeat its tests on Apache ZooKeeper: the engine in each report, the time for a start, and skips."""

import os
import pathlib
import re
import shlex
import subprocess
import sys
import xml.etree.ElementTree as xml

import harness
import launcher_case
from ensemble import program
from transcript_player import TOP

SKIPPING = "needs_zkserver drop-reply\nassert serving 1\n"


class Case(launcher_case.Case):
    def script(self, text):
        path = pathlib.Path(self.folder, "faults.sh")
        path.write_text(text)
        return str(path)


class Zkserver(Case):
    def test_a_command_that_ignores_the_variable_warns(self):
        def warnings(folder, *words):
            status, _, err = self.pc(folder, *words)
            self.assertEqual(status, 0, err)
            return len(re.findall("warning: .*PSEUDO_CLUSTER_ENGINE.*--engine apache", err))

        self.env["PSEUDO_CLUSTER_ENGINE"] = "apache"
        self.assertEqual(warnings(None, "run", "-qn1", "true"), 1)
        self.assertEqual(warnings(None, "run", "-qn1", "--engine", "zkserver", "true"), 0)
        self.assertEqual(warnings(self.cluster(), "up", "1"), 1)
        self.env["PSEUDO_CLUSTER_ENGINE"] = "zkserver"
        self.assertEqual(self.pc(None, "run", "-qn1", "true"), (0, "", ""))

    def test_nothing_is_skipped_and_no_engine_is_named(self):
        status, out, err = self.pc(None, "run", "-n1", "--tap", "--faults", self.script(SKIPPING + "timeline --brief\n"))
        self.assertEqual((status, out.splitlines()[1:3]), (0, ["1..2", "ok 1 - serving = 1"]), err)
        self.assertNotRegex(out + err, "SKIP|engine")

    def test_the_limit_of_the_start(self):
        self.replace_server("exec sleep 600\n")
        status, _, err = self.pc(None, "run", "-n1", "--start-timeout", "100ms", "true", timeout=25)
        self.assertEqual(status, 125, err)
        self.assertRegex(err, "(?s)timeout: .*--start-timeout")

        self.replace_server("exit 3\n")
        status, _, err = self.pc(None, "run", "-n1", "--start-timeout", "1h", "true")
        self.assertEqual((status, "timeout" in err), (125, False), err)


class Apache(Case):
    def setUp(self):
        super().setUp()
        self.need_apache()

    @harness.peers
    def test_each_report_names_the_engine_and_the_skip(self):
        script = self.script("timeline --brief\n" + SKIPPING)
        reports = "--tap", "--junit", "result.xml", "--report", "result.html"
        status, out, err = self.pc(None, "run", "-n1", "--engine", "apache", "--faults", script, *reports)
        self.assertEqual(status, 0, err)
        self.assertRegex(out, r"1\.\.1\nok 1 .* # SKIP drop-reply .*\n# engine: apache\n")
        self.assertRegex(err, r"(?s) up [^\n]*apache.*\nengine: Apache.*skipped: drop-reply")

        suite = xml.parse(os.path.join(self.folder, "result.xml")).getroot().find("testsuite")
        self.assertEqual((suite.get("skipped"), suite.find("properties/property").attrib), ("1", {"name": "engine", "value": "apache"}))
        self.assertRegex(pathlib.Path(self.folder, "result.html").read_text(encoding="utf-8"), r'"engine": ?"apache"')

    def delay_java(self, command):
        """Runs a shell command before the JVM of each server."""
        java = pathlib.Path(self.folder, "jdk", "bin", "java")
        java.parent.mkdir(parents=True)
        real = os.path.join(self.env["JAVA_HOME"], "bin", "java") if self.env.get("JAVA_HOME") else "java"
        java.write_text(f'#!/bin/sh\ncase "$*" in *.cfg*) {command} ;; esac\nexec {shlex.quote(real)} "$@"\n')
        java.chmod(0o755)
        self.env["JAVA_HOME"] = str(java.parents[1])

    @harness.nightly
    def test_a_start_can_take_longer_than_with_zkserver(self):
        self.delay_java("touch " + shlex.quote(os.path.join(self.folder, "delayed")) + "; sleep 31")
        self.ok(None, "run", "-n1", "--engine", "apache", "true")
        self.assertTrue(os.path.exists(os.path.join(self.folder, "delayed")))

    @harness.peers
    def test_a_server_that_has_exited_fails_at_once(self):
        """The time limit of the command is shorter than that of the start."""
        self.delay_java("exit 1")
        status, _, err = self.pc(None, "run", "--engine", "apache", "true")
        self.assertEqual((status, "timeout" in err), (125, False), err)


@harness.nightly
class RecipesOnApache(Case):
    """Runs the commands of docs/testing-your-service.md in examples/, with the other engine."""

    def setUp(self):
        super().setUp()
        self.need_apache()
        self.page = pathlib.Path(TOP, "docs", "testing-your-service.md").read_text(encoding="utf-8")

    def run_example(self, *command, **env):
        env = {**self.env, "PSEUDO_CLUSTER": program("pseudo-cluster"), "PYTHONDONTWRITEBYTECODE": "1", **env}
        env["PATH"] = os.path.dirname(sys.executable) + os.pathsep + env["PATH"]
        done = subprocess.run(command, cwd=os.path.join(TOP, "examples"), env=env, capture_output=True, text=True, timeout=900, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertNotIn("warning", done.stdout + done.stderr)
        return done.stdout

    def test_the_fault_scripts(self):
        recipes = dict.fromkeys(re.findall(r"(?m)^\$ pseudo-cluster run (.*--faults (\w+)\.sh(?: -- .*)?) 2>run\.log", self.page))
        self.assertEqual([name for _, name in recipes], re.findall(r"<!-- file: (\w+)\.sh", self.page))
        for options, name in recipes:
            with self.subTest(name):
                out = self.run_example(program("pseudo-cluster"), "run", "--engine", "apache", "--tap", *shlex.split(options))
                self.assertEqual(re.findall("# SKIP (.*) needs", out), ["drop-reply"] if name == "reply" else [], out)
                self.assertEqual(out.count("# SKIP"), name == "reply", out)

    def test_the_fixture(self):
        if subprocess.run([sys.executable, "-c", "import pytest"], capture_output=True, check=False).returncode != 0:
            self.skipTest("the page needs pytest")
        pytest = sys.executable, "-m", "pytest", "-p", "pytest_pseudo_cluster", "-p", "no:cacheprovider", "test_worker.py"
        out = self.run_example(*pytest, PSEUDO_CLUSTER_ENGINE="apache", PYTHONPATH=os.path.join(TOP, "fixtures", "pytest"))
        self.assertRegex(out, r"(?s)engine apache.* 2 passed")
