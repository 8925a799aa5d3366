"""Tests the links and indexes of the manual, and its tables of faults and exit codes. test_docs.py runs the examples."""

from __future__ import annotations

import os
import re
import shlex
import shutil
import sys
from pathlib import Path

import harness
import launcher_case
import needs
from doc_pages import read_page
from ensemble import DEADLINE, ports, wait_for
from kazoo.retry import KazooRetry
from page_links import anchors, dead_links, links
from transcript_player import TOP

DOCS = Path(TOP, "docs")
NO_FAULTS = {"start", "resume", "heal", "every"}  # the help lists them with the faults


def fault_rows() -> list[tuple[list[str], str, str]]:
    """Returns the words of each command in the table of faults, with the cells "ends" and "needs"."""
    rows = re.findall(r"(?m)^\| `(.*?)` \|.*?\| (.*?) \|(.*?)\|$", (DOCS / "faults.md").read_text(encoding="utf-8"))
    return [(shlex.split(command), end, need.strip(" `")) for command, end, need in rows]


class Links(launcher_case.Case):
    def test_no_link_is_dead(self) -> None:
        self.assertEqual(dead_links([*Path(TOP).glob("*.md"), *DOCS.rglob("*.md")]), [])

    def test_missing_files_and_headings_are_found(self) -> None:
        page = Path(self.folder, "page")
        page.write_text('# The `zoo.cfg`\n[a](#the-zoocfg) [b](page#gone) [`c`](gone) <img src="gone.png"> `[d](code)`\n')
        self.assertEqual([link for _, link in dead_links([page])], ["page#gone", "gone", "gone.png"])

    def test_each_page_is_in_the_index_of_its_folder(self) -> None:
        for folder in DOCS, DOCS / "tools", DOCS / "reference":
            pages = {page.name for page in folder.glob("*.md")}
            self.assertEqual(pages - set(links(folder / "README.md")), {"README.md"})

    def test_the_index_leads_to_each_task_with_one_click(self) -> None:
        tasks = {"everyday.md#" + anchor for anchor in anchors(DOCS / "everyday.md")[1:]} | {"testing-your-service.md#in-ci"}
        self.assertEqual(tasks - set(links(DOCS / "README.md")), set())

    def test_each_generated_example_has_a_page(self) -> None:
        pages = [Path(TOP, "README.md"), *DOCS.rglob("*.md"), *Path(TOP).glob("fixtures/*/README.md")]
        text = "".join(page.read_text(encoding="utf-8") for page in pages)
        examples = {file.name for file in Path(TOP, "examples").glob("[a-z]*.*")}
        self.assertEqual(examples - set(re.findall(r"<!-- file: (\S+)", text)), {"conftest.py", "member.py", "order.py"})


class Toolchains(launcher_case.Case):
    def test_the_jobs_for_ci_select_the_python_of_the_project(self) -> None:
        text = "".join(page.read_text(encoding="utf-8") for page in DOCS.rglob("*.md"))
        tools = Path(TOP, ".tool-versions").read_text(encoding="utf-8")
        self.assertEqual(set(re.findall(r'python-version: "(.*?)"', text)), set(re.findall(r"(?m)^python (\S+)", tools)))


class Readme(launcher_case.Case):
    def test_the_first_screen_builds_before_it_runs_a_program(self) -> None:
        screen = "\n".join(Path(TOP, "README.md").read_text(encoding="utf-8").splitlines()[:24])
        self.assertEqual(re.findall(r"(?m)^(?:\$ )?(\./.*)", screen)[0], "./bootstrap up 3")
        self.assertIn("`./bootstrap check`", screen)

    def test_the_command_for_existing_tests_serves_a_client_with_a_fixed_address(self) -> None:
        readme = Path(TOP, "README.md").read_text(encoding="utf-8")
        [options] = re.findall(r"(?m)^\./pseudo-cluster (run .*--port 2181.* --) YOUR TESTS$", readme)
        client = "from kazoo.client import KazooClient; c = KazooClient('localhost:2181'); c.start(); print(c.create('/a')); c.stop()"

        port = str(ports.take())  # the tests share no port
        words = [word.replace("2181", port) for word in (*options.split(), sys.executable, "-c", client)]
        self.assertEqual(self.ok(None, *words), "/a\n")


class HiddenSteps(launcher_case.Case):
    def test_they_only_wait_or_check(self) -> None:
        waits = r"until \./pseudo-cluster diff [\w -]+; do :; done|pseudo-cluster wait [\w /=-]+"
        checks = r"(command -v \w+|python3 -c 'import \w+' 2>&-) \|\| \{ echo [\w ]+; exit 77; \}"
        pages = [Path(TOP, "README.md"), *DOCS.glob("*.md")]
        hidden = [lines[0] for page in pages for sign, lines, _ in read_page(page.read_text(encoding="utf-8")) if sign == "%"]
        self.assertTrue(hidden)
        self.assertEqual([command for command in hidden if not re.fullmatch(f"{waits}|{checks}", command)], [])


class Tables(launcher_case.Case):
    def listed_in_help(self, heading: str) -> set[str]:
        section = self.ok(None, "--help").split(f"\n{heading}\n")[1].split("\n\n")[0]
        return set(re.findall(r"(?m)^ {2,4}(\S+)", section))

    def test_each_exit_code_has_a_row(self) -> None:
        cells = re.findall(r"(?m)^\| ([\d, ]+) \|", (DOCS / "troubleshooting.md").read_text(encoding="utf-8"))
        self.assertEqual(set(", ".join(cells).split(", ")), self.listed_in_help("Exit codes"))

    def test_each_fault_has_a_row(self) -> None:
        faults = self.listed_in_help("Inject and remove faults") - NO_FAULTS
        self.assertEqual({words[0] for words, _, _ in fault_rows()}, faults)

    @harness.slow
    def test_each_fault_ends_as_the_table_says(self) -> None:
        folder = self.cluster()
        self.ok(folder, "up", "3", "--fast", "--tick", "500ms")
        self.ok(folder, "cli", "create", "/orders")
        for words, end, need in fault_rows():
            if need == "snapshot":
                self.ok(folder, need)
            if not need.startswith("up "):
                self.inject_and_end(folder, words, end)

    @harness.peers
    def test_faults_that_need_an_option(self) -> None:
        needs.LINUX.require()
        if not shutil.which("krb5kdc", path=os.environ["PATH"] + ":/usr/sbin"):
            self.skipTest("needs MIT Kerberos")
        for words, end, need in fault_rows():
            if need.startswith("up "):
                folder = self.cluster(words[0])
                self.ok(folder, *need.split(), "--fast")
                self.inject_and_end(folder, words, end)
                self.ok(folder, "down")

    def inject_and_end(self, folder: str, words: list[str], end: str) -> None:
        retry = KazooRetry(max_tries=-1, delay=0.02, backoff=1, deadline=DEADLINE)
        needs_hit = end == "after one hit"
        client = self.kazoo(self.status(folder)["connect"]) if needs_hit or "--owner" in words else None
        if client:
            client.Lock("/locks/a").acquire()
            client.ensure_path("/orders/a")
            client.get("/orders/a", watch=lambda _: None)

        self.ok(folder, *words, *["--no-wait"] * needs_hit)
        if end != "by itself":
            self.assertFalse(self.is_whole(folder), words)
        if client and needs_hit:
            retry(client.set, "/orders/a", b"1")
        elif end != "by itself":
            self.ok(folder, *end.strip("`").split())
        wait_for("the end of " + shlex.join(words), lambda: self.is_whole(folder))

        if client:
            retry(client.delete, "/locks", recursive=True)
            harness.end_kazoo(client)

    def is_whole(self, folder: str) -> bool:
        status = self.status(folder)
        return not status["faults"] and all(server["state"] == "serving" for server in status["servers"])
