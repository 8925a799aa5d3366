"""An empty project of a user, who follows the README of a fixture. Only the installed package can supply the programs.

The tests name the versions of the frameworks. FRAMEWORKS=newest selects their newest releases instead."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import harness
from ensemble import ENGINE, program
from examples import example

TOP = Path(__file__).resolve().parents[2]
NEWEST = os.environ.get("FRAMEWORKS") == "newest"
# Each explored test repeats the creation of a sequential znode /job, so this fault creates a second one.
FINDING = r"create /job\\?#(:|, )reply lost"


def replaced(text, pattern, new):
    """Adapts an example, and fails if the README no longer has the pattern."""
    result, count = re.subn(pattern, lambda _: new, text, flags=re.MULTILINE)
    assert count, f"the example has no {pattern}"
    return result


def forms(test, name, arm):
    """Returns four copies of a test: two unchanged ones, one with a false assertion, and one whose statement `arm` never strikes."""
    false = re.sub(r"(?i)(leader.?changes.*)1\)", r"\g<1>7)", test)
    missed = re.sub(r"(?im)^([ \t]*).*leader.?changes.*$", lambda line: f"{line[0]}\n{line[1]}{arm}", test)
    copies = {"first": test, "second": test, "untrue": false, "unstruck": missed}
    return "".join(replaced(text, name, f"{name}_{form}") for form, text in copies.items())


def always_example(fixture, language, heading="Options, conditions and results"):
    """Returns the line of a README that checks `always` during the failure of the leader."""
    return re.search(r"(?im)^.*always\(.*kill\(.*$", example(fixture, language, heading))[0]


class Case(harness.Case):
    """The tests of a class share the project, because its installation takes most of the time."""

    @classmethod
    def begin(cls, tool):
        if ENGINE == "apache" or not shutil.which(tool):
            raise unittest.SkipTest(f"needs our launcher and {tool}")
        cls.root = Path(tempfile.mkdtemp(prefix="pseudo-cluster-user-"))
        cls.addClassCleanup(shutil.rmtree, cls.root, True)
        cls.folder, cls.clone = cls.root / "service", cls.root / "clone"
        cls.folder.mkdir()
        cls.env = {k: v for k, v in os.environ.items() if not k.startswith(("PSEUDO_CLUSTER", "ZOOKEEPER_", "MAKE", "MFLAGS"))}
        folders = [folder for folder in os.get_exec_path() if not os.path.isfile(folder + "/pseudo-cluster") or shutil.which(tool, path=folder)]
        cls.env.update(TMPDIR=str(cls.root), NO_COLOR="1", PATH=os.pathsep.join(folders))
        cls.copy_clone()

    @classmethod
    def copy_clone(cls):
        """The tools write into the clone, so they get a copy. Its makefile calls that of the real build."""
        shutil.copytree(TOP / "fixtures", cls.clone / "fixtures", ignore=shutil.ignore_patterns("target", "Cargo.lock", "__pycache__"))
        for name in "LICENSE", "README.md", "configure.ac", "package.json", "pyproject.toml", ".gitignore":
            shutil.copy(TOP / name, cls.clone)
        launcher = Path(program("pseudo-cluster"))
        (cls.clone / "pseudo-cluster").symlink_to(launcher)
        (cls.clone / "config.status").touch()
        (cls.clone / "Makefile").write_text(f"all:\ninstall-strip:\n\t$(MAKE) -C '{launcher.parent}' $@\n")

    @classmethod
    def follow_readme(cls, fixture, heading=""):
        cls.shell(replaced(example(fixture, "sh", heading), "/path/to/pseudo-cluster", str(cls.clone)))

    @classmethod
    def shell(cls, commands, status=0, seconds=600):
        """Runs commands in the project, and returns their output."""
        done = subprocess.run(["sh", "-ec", commands], cwd=cls.folder, env=cls.env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=seconds, check=False)
        assert done.returncode == status, f"{commands} exited with {done.returncode}:\n{done.stdout[-6000:]}"
        return done.stdout

    def assert_forms(self, out, failed, sets=1):
        """Checks the output for so many results of forms(). `failed` matches the name of a failed test, up to its form."""
        found = re.findall(failed + "_(first|second|untrue|unstruck)", out, re.MULTILINE)
        self.assertEqual(sorted(found), ["unstruck"] * sets + ["untrue"] * sets, out)
        for text in "leader-changes = 7; it is 1", "(leader) killed with SIGKILL", "never triggered":
            self.assertGreaterEqual(out.count(text), sets, f"{text} is missing in {out}")

    def assert_providers(self, out, failed):
        """Checks the output of the tests `faulty` and `correct`. The faulty provider replaces its znode after a reconnect."""
        self.assertEqual(re.findall(failed + "(faulty|correct)", out, re.MULTILINE), ["faulty"], out)
        self.assertIn("delete /providers/a", out)
        self.assertNotIn("`wait clients`", out)

    @classmethod
    def write(cls, name, text):
        path = cls.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
