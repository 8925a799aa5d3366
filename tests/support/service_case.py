"""The base of the tests of `spawn`: a running ensemble, and commands for sample services."""
import os
import pathlib
import sys
from collections.abc import Sequence
from typing import Any

import launcher_case
import sample_service
from ensemble import wait_for

IDLE = ("tail", "-f", "/dev/null")


def sample(name: str, mode: str = "return") -> tuple[str, ...]:
    return sys.executable, "-B", sample_service.__file__, name, mode


def behind_pipe(command: Sequence[str]) -> tuple[str, ...]:
    """Returns a start script whose status is always 0."""
    return "sh", "-c", '"$@" | cat', "sh", *command


def is_running(pid: int) -> bool:
    """A zombie has exited. In a container, no process may reap it."""
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
    except OSError:
        return True


class Case(launcher_case.Case):
    servers = 1

    def setUp(self) -> None:
        super().setUp()
        self.at = self.cluster()
        self.ok(self.at, "up", str(self.servers), "--fast")

    def do(self, command: str, *more: str) -> str:
        return self.ok(self.at, *command.split(), *more)

    def fails(self, code: int, command: str, *more: str) -> str:
        status, out, err = self.pc(self.at, *command.split(), *more)
        self.assertEqual(status, code, out + err)
        return err

    def spawn(self, name: str, command: Sequence[str], *options: str) -> dict[str, Any]:
        return self.done(self.at, "spawn", name, *options, "--", *command)["service"]

    def services(self) -> dict[str, Any]:
        return {service["name"]: service for service in self.status(self.at).get("services", [])}

    def await_state(self, name: str, state: str) -> dict[str, Any]:
        return wait_for(f"{name} to be {state}", lambda: next((s for s in [self.services()[name]] if s["state"] == state), None))

    def assert_green(self) -> None:
        self.assertEqual(self.fails(0, "wait services"), "")
