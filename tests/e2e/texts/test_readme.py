"""Runs the commands of README.md and of the guide from top to bottom, in one fresh copy of the repository. test_docs.py compares their
output."""
import faulthandler
import os
import pathlib
import re
import shlex
import shutil
import subprocess

import harness
import launcher_case
from doc_pages import read_page
from ensemble import ports
from transcript_player import TOP

LIMIT_S = 1500  # the test builds the programs beside other tests
# The exit codes of the commands that show a failure, in the order of the pages.
FAILURES = (("./pseudo-cluster drill", 1), ("./pseudo-cluster explore", 1),
            ("python3 -m pytest -q --tb=line shop", 1), ("pseudo-cluster isolate", 3), ("pseudo-cluster pause", 3))
# The guide expects that zoo2 wins an election against zoo1. A script can kill the leader before zoo2 has read the last transaction.
EQUAL_LOGS = "until pseudo-cluster diff 1 2 --newest >/dev/null; do :; done"
PORT = re.compile(r"(?<=[:=])(218\d|[23]66\d)\b")


def committed_files():
    if os.path.exists(os.path.join(TOP, ".git")):
        return subprocess.run(["git", "-C", TOP, "ls-files"], capture_output=True, text=True, check=True).stdout.splitlines()
    return pathlib.Path(TOP, "MANIFEST").read_text().splitlines()


def commands_of(page):
    """Returns what a reader of the page does: types its commands, also those that test_docs.py leaves out, and saves its files."""
    commands = []
    for sign, lines, more in read_page(re.sub(r"<!-- not run: .* -->\n", "", page.read_text())):
        text = "\n".join(lines)
        if sign == "file":
            commands.append("printf '%%s\\n' %s >%s" % (shlex.quote(text), more[0]))
        elif sign:
            commands.append(text)
    return commands


def script(commands):
    """Returns a script that fails at the first command with an unexpected exit code."""
    lines, failures = [], list(FAILURES)
    for command in commands:
        expected = failures.pop(0)[1] if failures and command.startswith(failures[0][0]) else 0
        if command == "pseudo-cluster kill leader":
            lines.append(EQUAL_LOGS)
        lines += [command, "[ $? = %d ] || { echo failed: %s; exit 1; }" % (expected, shlex.quote(command))]
    assert not failures, "the pages lack %s" % failures
    return "\n".join(lines)


@harness.nightly
class Readme(launcher_case.Case):
    def with_free_ports(self, text):
        return PORT.sub(lambda port: self.free.setdefault(port[0], str(ports.take())), text)

    def clone(self):
        """Returns a copy whose configurations have free ports."""
        top = pathlib.Path(self.folder, "clone")
        for name in committed_files():
            (top / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(os.path.join(TOP, name), top / name, follow_symlinks=False)
        for conf in top.glob("confs/zoo?.cfg"):
            text = self.with_free_ports(conf.read_text())
            conf.unlink()
            conf.write_text(text)
        return top

    def test_from_top_to_bottom(self):
        faulthandler.dump_traceback_later(LIMIT_S, exit=True)
        self.free = {}
        top = self.clone()
        commands = commands_of(top / "README.md") + commands_of(top / "docs/guide.md")
        self.assertEqual(commands[0], "./bootstrap up 3")
        env = {name: value for name, value in self.env.items() if not name.startswith(("PSEUDO_CLUSTER", "MAKE", "PYTHON"))}
        env.update(HOME=os.path.expanduser("~"), CONFIGURE_FLAGS="CFLAGS=-O0")  # the settings of pip; half the time for the build
        self.addCleanup(subprocess.run, ["sh", "-c", "./pseudo-cluster down"], cwd=top, env=env, capture_output=True)
        done = subprocess.run(["sh", "-c", self.with_free_ports(script(commands))], cwd=top, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True)
        if done.returncode == 77:
            self.skipTest("the guide needs the program sqlite3")
        self.assertEqual(done.returncode, 0, done.stdout[-4000:])
        for printed in ("3 servers up", "loaded snapshot", "/worker was not created again", "1 passed", "reply lost", "step sync-sent", "synchronised: TRUNC", "assert 2 == 1"):
            self.assertIn(printed, done.stdout)
