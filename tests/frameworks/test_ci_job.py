"""Executes the job of "In CI" in docs/testing-your-service.md, in a project that has our source in a subfolder."""

import re
import shutil
import sys
import unittest
from pathlib import Path

import harness
import user_project
from user_project import TOP

# The results of the tests and of other goals of make. Parallel tests change them, and the job needs none of them.
RESULTS_AT_THE_TOP = shutil.ignore_patterns(".*", "bench_*", "bugs", "check_*", "corpus_*", "cross", "dist", "linters", "portable", "sim*",
                                            "*.tar*", "*.log", "*.trs", "*-t")
RESULTS_BELOW = shutil.ignore_patterns("*.trs", "*-t", "check_*.o", "__pycache__", "target")


def printed_job():
    page = (TOP / "docs/testing-your-service.md").read_text(encoding="utf-8")
    return re.search(r"(?ms)^## In CI$.*?^```yaml\n(.*?)^```", page)[1]


def results_in(folder, names):
    return (RESULTS_AT_THE_TOP if Path(folder) == TOP else RESULTS_BELOW)(folder, names)


class Job(user_project.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        if not (TOP / "configure.without").exists():
            raise unittest.SkipTest("needs a checkout that ./bootstrap has built")
        cls.begin("python3")

        # This takes the place of the steps that check out the project and install Python. The copy has our objects, so it compiles nothing.
        shutil.copytree(TOP, cls.folder / "tools/pseudo-cluster", ignore=results_in, symlinks=True)
        for name in "worker.py", "test_worker.py", "leader.sh":
            shutil.copy(TOP / "examples" / name, cls.folder)
        cls.shell(f"{sys.executable} -m venv ../venv")
        cls.write("constraints.txt", "" if user_project.NEWEST else "pytest==9.2.0\nkazoo==2.11.0\n")
        cls.env.update(PATH=f"{cls.root}/venv/bin:{cls.env['PATH']}", PIP_CONSTRAINT=str(cls.folder / "constraints.txt"), PYTHONPATH="")
        for name in "CONFIGURE_FLAGS", "JOBS":
            cls.env.pop(name, None)

    def run_job(self, engine):
        """Runs each step that has no condition. The step with a condition installs Apache ZooKeeper as root."""
        job = printed_job()
        variable, = re.findall(r"(?m)^ +(\w+): \$\{\{ matrix\.engine \}\}$", job)
        steps = re.findall(r"(?m)^ +- run: (.*)$", job)
        self.assertEqual(len(steps), job.count("run: ") - 1)

        self.env[variable] = engine
        out = "".join(self.shell(step) for step in steps)
        self.assertRegex(out, r"= 2 passed in ", "pytest runs the two tests of the project, and none of ours")

    @harness.peers
    def test_with_zkserver(self):
        self.run_job("zkserver")

    @harness.nightly
    def test_with_apache(self):
        if not Path("/usr/share/java/zookeeper.jar").exists():
            self.skipTest("the package zookeeper is not installed")
        self.run_job("apache")
