"""Prepares a folder like a fresh checkout, in which the commands of a page of the manual can run."""

from __future__ import annotations

import os
import re
import shlex
import sys
from pathlib import Path

import transcript_player
from ensemble import ports, program
from transcript_player import TOP

PORTS = ("2181", "2182", "2183", "2184", "2666", "2667", "2668", "3666", "3667", "3668", "2888", "3888")
BOOTSTRAP = '#!/bin/sh\nexec ./pseudo-cluster "$@"\n'  # stands for `./bootstrap up 3`


def consecutive_ports(count: int) -> list[int]:
    """Reserves ports without a gap, because `up --port` also uses the ports after the given one."""
    taken = [ports.take()]
    while len(taken) < count:
        port = ports.take()
        taken = [*taken, port] if port == taken[-1] + 1 else [port]
    return taken


class PagePlayer(transcript_player.Player):
    def prepare(self) -> None:
        """Creates links to the programs as in a checkout after the build. `bootstrap` has nothing to install or build."""
        self.shell_env["PSEUDO_CLUSTER_DIR"] = self.place
        self.shell_env.pop("JOBS", None)  # it is meant for tests/run, but the workers of the pages also read it
        for name in ("pseudo-cluster", "zkserver", "zkcli"):
            os.symlink(program(name), os.path.join(self.place, name))
        os.symlink(os.path.join(TOP, "docs"), os.path.join(self.place, "docs"))
        os.symlink(os.path.join(TOP, "examples"), os.path.join(self.place, "examples"))
        self.free_ports = dict(zip(PORTS, map(str, consecutive_ports(len(PORTS))), strict=False))
        self.save("data/README", Path(TOP, "data/README").read_text(encoding="utf-8"))
        for conf in Path(TOP, "confs").glob("zoo?.cfg"):
            self.save("confs/" + conf.name, conf.read_text())
        with open(os.path.join(self.place, "bootstrap"), "w") as f:
            f.write(BOOTSTRAP)
        os.chmod(f.name, 0o755)
        # The Python interpreter that has kazoo. Through a link, it would not find its virtual environment.
        os.mkdir(os.path.join(self.place, ".bin"))
        python = Path(self.place, ".bin/python3")
        python.write_text('#!/bin/sh\nexec %s "$@"\n' % shlex.quote(sys.executable))
        python.chmod(0o755)
        self.shell_env["PATH"] = os.path.join(self.place, ".bin") + ":" + self.shell_env["PATH"]
        # Makes the library for pytest available as if pip had installed it.
        self.shell_env.update(PYTHONPATH=os.path.join(TOP, "fixtures/pytest"), PYTHONDONTWRITEBYTECODE="1",
                              PYTEST_ADDOPTS="-p pytest_pseudo_cluster -p no:cacheprovider")
        self.addCleanup(self.shell, "for conf in *.cfg confs/*.cfg; do test ! -e $conf || zkserver stop $conf; done")

    def save(self, name: str, text: str) -> None:
        file = Path(self.place, name)
        file.parent.mkdir(exist_ok=True)
        file.write_text(self.with_free_ports(text), encoding="utf-8")

    def with_free_ports(self, text: str) -> str:
        return re.sub(r"\b(%s)\b" % "|".join(PORTS), lambda m: self.free_ports[m[0]], text)
