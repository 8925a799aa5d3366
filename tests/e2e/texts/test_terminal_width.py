"""Runs the commands of the front pages in a terminal of 80 columns, and checks where that terminal would break their output."""

from __future__ import annotations

import fcntl
import json
import os
import pty
import re
import select
import shlex
import struct
import subprocess
import termios
import time
from pathlib import Path
from typing import Callable

import harness
from doc_pages import read_page
from ensemble import DEADLINE
from page_player import PagePlayer
from transcript_player import TOP

COLUMNS = 80
PAGES = [Path(TOP, "README.md"), *sorted(page for page in Path(TOP, "docs").glob("*.md") if page.name != "design.md")]
OURS = re.compile(r"\b(pseudo-cluster|zkserver|zkcli|bootstrap) ")
DATA = re.compile(r"\bpseudo-cluster (logs|log|tree|env|cli get) ")
SPILLED_HEADINGS = re.compile(r"(?m)^ +[A-Z#]+( +[A-Z]+){2,}\n +[A-Z ]+$")
ERROR = re.compile(r"(?m)^(pseudo-cluster( \S+)?|sh): (?!warning)")
CONTROL = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")


def broken_words(line: str) -> list[str]:
    """Returns the words that cross the right edge of the terminal, although they would fit into a row."""
    words = re.finditer(r"\S+", line.expandtabs())
    return [word[0] for word in words if len(word[0]) <= COLUMNS and word.start() // COLUMNS != (word.end() - 1) // COLUMNS]


def words_of(text: str) -> list[str]:
    """Returns the words without the measured times."""
    return re.sub(r"[\d.]+\s+(us|ms|s)\b", "TIME", text).split()


class Case(PagePlayer):
    def prepare(self) -> None:
        super().prepare()
        self.verbs = [json.loads(line)["name"] for line in self.ok(None, "help", "--json").splitlines()]
        call = r"(?<![`\w/.-])\S*pseudo-cluster( -C \S+| --name \S+)? (%s)(?= |$)" % "|".join(self.verbs)
        self.suggestion = re.compile(call)

    def begin(self) -> None:
        """Prepares the folder for a test that plays no page."""
        self.play_steps([])
        self.addCleanup(self.shell, "pseudo-cluster down")

    def in_terminal(self, command: str) -> tuple[int, str]:
        """Runs a command of the shell with its output and its errors on a terminal. Returns its exit code and what it has printed."""
        screen, device = pty.openpty()
        fcntl.ioctl(device, termios.TIOCSWINSZ, struct.pack("HHHH", 24, COLUMNS, 0, 0))
        shell = ["sh", "-c", self.with_free_ports(command)]
        process = subprocess.Popen(shell, stdin=subprocess.DEVNULL, stdout=device, stderr=device, cwd=self.place, env=self.shell_env)
        printed, end = b"", time.monotonic() + 6 * DEADLINE
        try:
            while True:
                has_exited = process.poll() is not None
                if select.select([screen], [], [], 0 if has_exited else 0.01)[0]:
                    printed += os.read(screen, 65536)
                elif has_exited:
                    return process.returncode, CONTROL.sub("", printed.decode()).replace("\r\n", "\n")
                self.assertLess(time.monotonic(), end, f"{command} has not exited: {printed!r}")
        finally:
            process.kill()
            process.wait()
            os.close(screen)
            os.close(device)

    def fits(self, command: str) -> tuple[int, str]:
        """Does the same as in_terminal(), and checks each line, also those that the next one overwrites."""
        status, text = self.in_terminal(command)
        self.assertNotRegex(text, SPILLED_HEADINGS, command)
        for line in re.split(r"[\r\n]", text):
            self.assertEqual(broken_words(line), [], f"{command}:\n{text}")
            found = self.suggestion.search(line)
            if found and not line.startswith("usage: "):
                self.assertLessEqual(len(line[: found.start()].split()), 3, f"a command follows a sentence: {command}:\n{text}")
                self.assertFalse(line.endswith("\\"), f"a command continues on another line: {command}:\n{text}")
        return status, text


class FrontPages(Case):
    def step(self, sign: str, command: str, expected: list[str]) -> list[str]:
        if sign == "file":
            self.save(expected[0], command + "\n")
        elif sign == "%":
            super().step(sign, command, expected)
        elif sign == "$" and "-m pytest" not in command:
            self.type_command(command, expected)
        return expected

    def type_command(self, command: str, expected: list[str]) -> None:
        self.settle()
        last_program = command.split(" | ")[-1]
        is_text = OURS.search(last_program) and not DATA.search(last_program)
        status, text = self.fits(command) if is_text else self.in_terminal(command)

        # A page whose commands only print errors would prove nothing.
        if any(expected):
            self.assertTrue(text.strip(), command)
        if status and not any(map(ERROR.match, expected)):
            self.assertNotRegex(text, ERROR, command)

    @harness.slow
    def test_the_table_of_faults(self) -> None:
        """A fault that needs an option of `up` prints its error here."""
        self.begin()
        rows = re.findall(r"(?m)^\| `(.*?)` \|.*?\| (.*?) \|.*?\|$", Path(TOP, "docs/faults.md").read_text(encoding="utf-8"))
        self.assertGreater(len(rows), 20)
        self.assertEqual(self.fits("pseudo-cluster up 3 --fast --tick 200ms")[0], 0)
        for fault, end in rows:
            ending = end.strip("`") if end.startswith("`") else "heal"
            for words in (fault + " --no-wait" * (end == "after one hit"), "status", "why", ending):
                self.fits("pseudo-cluster " + words)
            self.assertEqual(self.fits("pseudo-cluster wait serving")[0], 0, fault)
        for words in ("timeline", "timeline --last 30", "ps"):
            self.assertEqual(self.fits("pseudo-cluster " + words)[0], 0)

    def test_the_commands_inside_sentences(self) -> None:
        """No cluster runs, so most commands print an error with advice."""
        self.begin()
        prose = re.sub(r"(?s)```.*?```", "", "".join(page.read_text(encoding="utf-8") for page in PAGES))
        spans = {span.replace("pseudo-cluster ", "", 1) for span in re.findall(r"`([^`\n]+)`", prose)}
        start_servers = {"up", "run", "explore", "torture", "learn", "attach"}
        typed = [span for span in sorted(spans) if span.split()[0] in set(self.verbs) - start_servers]
        typed += [span + " --dry-run" for span in sorted(spans) if span.split()[0] == "up" and "--engine" not in span]
        self.assertGreater(len(typed), 40)
        for words in typed:
            self.fits("pseudo-cluster " + shlex.join(shlex.split(words)))
        for span in sorted(spans):
            if span.startswith(("zkserver ", "zkcli ")):
                self.fits(shlex.join(shlex.split(span)))


class Content(Case):
    def test_a_terminal_gets_the_words_of_a_pipe(self) -> None:
        self.begin()
        folder = "a folder with blanks, whose name is so long that no command with it fits into one row"
        commands = ["status", "slow-clients --wrong", "purge", f"-C '{folder}' status"]
        os.mkdir(os.path.join(self.place, folder))
        for command in ["pseudo-cluster " + words for words in commands] + [f"zkserver purge '{folder}/zoo.cfg'"]:
            piped = self.shell(command)[1]
            self.assertGreater(max(map(len, piped.splitlines())), COLUMNS, "a pipe gets whole lines")
            self.assertEqual(words_of(self.in_terminal(command)[1]), words_of(piped))

        # The long command is one line, and works.
        advice = self.in_terminal(f"pseudo-cluster -C '{folder}' status")[1].splitlines()[-1]
        self.addCleanup(self.pc, os.path.join(self.place, folder), "down")
        self.assertEqual(self.shell(advice + " --ports auto")[0], 0, advice)
        self.assertEqual(len(self.servers(os.path.join(self.place, folder))), 3)

    def test_data_and_json_stay_whole(self) -> None:
        self.begin()
        data = "some words: pseudo-cluster up 3; " * 4 + "end"
        self.fits("pseudo-cluster up 3 --fast")
        self.fits(f"pseudo-cluster cli create /long '{data}'")
        self.settle()
        for words in ("cli get /long", "export -", f"run -q -n 1 -- echo '{data}'"):
            self.assertIn(data, self.in_terminal("env -u PSEUDO_CLUSTER_DIR pseudo-cluster " + words)[1])
        for words in ("logs 1 -n 0", "log --path /long", "tree", "env"):
            self.assertLessEqual(set(self.shell("pseudo-cluster " + words)[1].splitlines()),
                                 set(self.in_terminal("pseudo-cluster " + words)[1].splitlines()))
        self.assertEqual(len(json.loads(self.in_terminal("pseudo-cluster --json status")[1].splitlines()[0])["servers"]), 3)


class ShortHelp(Case):
    """The limits leave a line for the next prompt."""

    def screen(self, words: str, height: int) -> str:
        status, text = self.in_terminal("pseudo-cluster " + words)
        self.assertEqual(status, 0 if words else 2, words)
        self.assertLess(len(text.splitlines()), height, text)
        self.assertLessEqual(max(map(len, text.splitlines())), COLUMNS, text)
        return text

    def test_the_overview_fits_24_lines_and_leads_to_the_rest(self) -> None:
        self.begin()
        text = self.screen("--help", 24)
        for words in ("-h", "help", ""):
            self.assertEqual(self.screen(words, 24), text)
        self.assertEqual(len([line for line in text.splitlines() if line.startswith("  ") and line.split()[0] in self.verbs]), 8)

        topics = re.findall(r"pseudo-cluster help (\w+)", text)
        self.assertIn("all", topics)
        for topic in topics:
            self.assertEqual(self.in_terminal("pseudo-cluster help " + topic), (0, self.ok(None, "help", topic)))

    def test_each_command_fits_40_lines(self) -> None:
        self.begin()
        for command in self.objects(None, "help"):
            name = command["name"]
            with self.subTest(name):
                text, whole = self.screen(name + " --help", 40), self.ok(None, name, "--help")
                purpose, examples = text.split("\n\n")[:2]
                self.assertEqual(purpose.split(), command["summary"].split())
                self.assertRegex(examples, r"^Examples\n.*pseudo-cluster")
                self.assertIn(examples + "\n\n", whole)
                self.assertIn(f"`pseudo-cluster help {name}`", text.splitlines()[-1])

                # Each option is at least named, and those of the examples are described.
                described = re.findall(r"(?m)^  (?:-\w, )?--?([\w-]+)", text)
                named = re.findall(r" --?([\w-]+)", text.partition("Other options:")[2])
                options = {option["name"] for option in command["options"] if option["help"]}
                self.assertLessEqual(options, {*described, *named})
                self.assertLessEqual(options & set(re.findall(r" --?([\w-]+)", examples)), set(described))

    def test_help_with_a_command_is_complete(self) -> None:
        self.begin()
        for name in ("up", "kill", "cli"):
            self.assertEqual(self.in_terminal("pseudo-cluster help " + name), (0, self.ok(None, name, "--help")))
            self.assertEqual(self.screen(name + " -h", 40), self.screen(name + " --help", 40))


def page_test(page: Path) -> Callable[[FrontPages], None]:
    needs_apache = re.search(r"(?m)^\$ .*--engine apache", page.read_text(encoding="utf-8"))

    def test(self: FrontPages) -> None:
        if needs_apache:
            self.need_apache()
        self.addCleanup(lambda: self.shell("pseudo-cluster down"))
        self.play_steps(read_page(page.read_text(encoding="utf-8")))

    if page == PAGES[0] and not needs_apache:
        return test
    return harness.peers(test) if needs_apache else harness.slow(test)


for front_page in PAGES:
    if any(sign == "$" for sign, _, _ in read_page(front_page.read_text(encoding="utf-8"))):
        setattr(FrontPages, "test_" + re.sub(r"\W", "_", str(front_page.relative_to(TOP).with_suffix(""))), page_test(front_page))
