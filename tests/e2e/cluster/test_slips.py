"""Tests that `up` names the slips of configurations that were copied from a web page."""

from __future__ import annotations

import re
from pathlib import Path
from typing import TYPE_CHECKING

import launcher_case
from ensemble import ports

if TYPE_CHECKING:
    from collections.abc import Callable

NO_BREAK, IDEOGRAPHIC = "\u00a0", "\u3000"
REMARKS = ("  # data", "\t# a/b", "#data", "  //data", "// data", " <!-- data -->", "\uff08数据\uff09", NO_BREAK, NO_BREAK + "# data")


class Case(launcher_case.Case):
    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(self.pc, self.folder, "down")
        self.servers = "".join(f"server.{i}=127.0.0.1:{ports.take()}:{ports.take()}\n" for i in (1, 2, 3))
        self.clients = {i: ports.take() for i in (1, 2, 3)}

    def write(self, edit: Callable[[str], str], folder: str = "conf", edited: tuple[int, ...] = (1, 2, 3)) -> None:
        """Writes three files. Line 1 has the dataDir, line 2 the clientPort, and lines 7 to 9 the servers."""
        Path(self.folder, folder).mkdir(exist_ok=True)
        for i, port in self.clients.items():
            text = f"dataDir=d{i}\nclientPort={port}\ninitLimit=10\nsyncLimit=5\nforceSync=no\nadmin.enableServer=false\n{self.servers}"
            Path(self.folder, folder, f"zoo{i}.cfg").write_text(edit(text) if i in edited else text, encoding="utf-8")

    def write_ids(self) -> None:
        for i in self.clients:
            Path(self.folder, f"d{i}").mkdir()
            Path(self.folder, f"d{i}", "myid").write_text(f"{i}\n")

    def errors(self, *args: str, code: int) -> str:
        status, _, err = self.pc(self.folder, "up", *args)
        self.assertEqual(status, code, err)
        return err


def behind_data_dir(remark: str) -> Callable[[str], str]:
    return lambda text: text.replace("\n", remark + "\n", 1)


def indented(blank: str, key: str = "") -> Callable[[str], str]:
    return lambda text: re.sub(f"(?m)^(?={key}.)", blank, text)


class Remarks(Case):
    def test_up_refuses_if_the_intended_folder_has_the_id(self) -> None:
        self.write_ids()
        for remark in REMARKS:
            self.write(behind_data_dir(remark))
            self.assertIn("zoo1.cfg: dataDir", self.errors("conf", code=1))
        self.assertEqual(sorted(path.name for path in Path(self.folder).glob("d*")), ["d1", "d2", "d3"])

    def test_up_warns_otherwise_and_keeps_the_data_of_such_a_folder(self) -> None:
        self.write(behind_data_dir(NO_BREAK))
        self.assertRegex(self.errors("conf", code=0), r"warning: \S*zoo1.cfg:1: dataDir: .*U\+00A0")
        self.ok(self.folder, "down")
        self.write_ids()
        self.errors("conf", code=0)

    def test_unusual_names_are_no_remarks(self) -> None:
        self.write(lambda text: text.replace("dataDir=", "dataDir=a//c#/数据/"))
        self.assertEqual(self.errors("conf", code=0), "")


class InvisibleCharacters(Case):
    def test_the_message_names_the_line_and_the_character(self) -> None:
        edits = {r":1: dataDir: .*U\+3000": indented(IDEOGRAPHIC * 2),
                 r":1: dataDir: .*U\+00A0": indented(NO_BREAK + " "),
                 r":7: server.1: .*U\+00A0": indented(NO_BREAK, "server"),
                 r":9: server.3: .*U\+200B": indented("\u200b", r"server\.3"),
                 r":2: clientPort: .*U\+00A0": lambda text: text.replace("\ninitLimit", NO_BREAK + "\ninitLimit")}
        for expected, edit in edits.items():
            for edited in (1, 2, 3), (3,):
                self.write(edit, edited=edited)
                self.assertRegex(self.errors("--dry-run", "conf", code=1), expected)

    def test_a_twin_names_them(self) -> None:
        for key in "", "server":
            self.write(indented(IDEOGRAPHIC, key))
            self.assertIn("U+3000", "".join(self.pc(self.folder, "up", "--dry-run", "--like", "conf/zoo1.cfg")[1:]))

    def test_a_plain_up_names_them(self) -> None:
        self.write(indented(NO_BREAK, "server"), "confs")
        self.assertRegex(self.errors("--dry-run", code=1), r"zoo\d.cfg:7: server.1: .*U\+00A0")


class RepeatedIds(Case):
    def test_up_names_both_lines(self) -> None:
        self.write(lambda text: text.replace("server.3", "server.1"))
        self.assertRegex(self.errors("conf", code=1), r"zoo1.cfg:9: server.1: line 7")
        self.write_ids()
        self.assertRegex(self.errors("conf", code=1), r"zoo1.cfg:9: server.1: line 7")

    def test_a_deliberate_replacement_only_warns(self) -> None:
        self.write(lambda text: "server.1=localhost:1:2\n" + text)
        self.assertRegex(self.errors("conf", code=0), r"warning: \S*zoo1.cfg:8: server.1: line 1")


class Whitelist(Case):
    def test_only_words_without_commas_get_a_note(self) -> None:
        values = {"* #all": True, "stat ruok": True, "stat, ruok # probes": True, "stat, ruok": False, "ruok ,telnet close": False}
        for value, has_note in values.items():
            self.write(lambda text: f"{text}4lw.commands.whitelist={value}\n")  # noqa: B023 - write() calls it at once
            self.assertEqual("zoo3.cfg:10: 4lw" in self.errors("--dry-run", "conf", code=0), has_note, value)


class Compose(Case):
    def refusal(self, lists: dict[str, str]) -> str:
        services = "".join(f"  {name}: {{image: 'zookeeper:3.9', environment: {{ZOO_SERVERS: '{servers.replace(name + ':', '0.0.0.0:')}'}}}}\n"
                           for name, servers in lists.items())
        Path(self.folder, "compose.yaml").write_text("services:\n" + services)
        status, _, err = self.pc(self.folder, "up", "--dry-run", "--like", "compose.yaml")
        self.assertNotEqual(status, 0)
        return err

    def ensemble_of(self, prefix: str) -> dict[str, str]:
        return {f"{prefix}{n}": " ".join(f"server.{i}={prefix}{i}:2888:3888;2181" for i in (1, 2, 3)) for n in (1, 2, 3)}

    def test_a_slip_in_one_list_is_named(self) -> None:
        lists = self.ensemble_of("zk")
        for service in "zk1", "zk2":
            for slip in lists[service].replace("zk3", "kz3"), lists[service].rpartition(" ")[0]:
                self.assertRegex(self.refusal({**lists, service: slip}), r"zk\d and zk\d differ: server\.3 .*ZOO_SERVERS")

    def test_two_ensembles_have_no_slip(self) -> None:
        self.assertNotIn("differ", self.refusal(self.ensemble_of("a") | self.ensemble_of("b")))
