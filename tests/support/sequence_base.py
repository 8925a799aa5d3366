"""What all random sequences share: a cluster in its own folder, the story of its commands, and a user who follows each piece of advice."""
from __future__ import annotations

import collections
import contextlib
import json
import os
import random
import shlex
import shutil
import sqlite3
import subprocess
import tempfile
from collections.abc import Callable, Sequence
from typing import Any

import advice
from ensemble import DEADLINE, Timeout, program, wait_for

DONE, FAILED, USAGE, NOT_RUNNING, REFUSED, TIMEOUT = 0, 1, 2, 3, 4, 5

# A short tick lets the servers detect a silent leader within a second.
PACE = ["--tick", "100ms", "--set", "syncLimit=8", "--set", "initLimit=50"]

# A step is one answer of `why` or one refusal, with all commands that it suggests.
ADVICE_STEPS = 3

Json = dict[str, Any]


class Violation(AssertionError):
    """The cluster differs from the model."""


def require(condition: object, problem: str) -> None:
    if not condition:
        raise Violation(problem)


def address_of(server: Json) -> tuple[str, int]:
    host, port = server["client"].rsplit(":", 1)
    return host, int(port)


def events_of(folder: str) -> list[Json]:
    """Returns the events that have been written to the event log, with their fields."""
    with contextlib.closing(sqlite3.connect(f"file:{folder}/run/events.db?mode=ro", uri=True)) as db:
        rows = db.execute("select id, run, t, kind, server, more from fact order by id").fetchall()
    return [{**json.loads(more), "id": number, "run": run, "t": t, "kind": kind, "server": server} for number, run, t, kind, server, more in rows]


class Base:
    """One sequence in its own folder. A subclass chooses the commands in play()."""

    def __init__(self, seed: int) -> None:
        self.seed = seed
        self.random = random.Random(seed)
        self.home = tempfile.mkdtemp(prefix="pseudo-cluster-e2e-sequence-")
        self.folder = os.path.join(self.home, "c")
        os.mkdir(self.folder)
        self.env = {k: v for k, v in os.environ.items() if not k.startswith(("PSEUDO_CLUSTER", "ZOOKEEPER_"))}
        self.env.update(HOME=self.home, XDG_STATE_HOME=self.home, XDG_RUNTIME_DIR=self.home, PSEUDO_CLUSTER_ZKSERVER=program("zkserver"))
        self.story: list[str] = []
        self.counts: collections.Counter[str] = collections.Counter()  # what the sequence has tried, for the summary

    # -- commands --

    def spawn(self, words: Sequence[object]) -> subprocess.Popen[str]:
        return subprocess.Popen([program("pseudo-cluster"), "-C", self.folder, *map(str, words)], env=self.env, cwd=self.home, text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def finish(self, process: subprocess.Popen[str]) -> tuple[int, str, str]:
        try:
            out, err = process.communicate(timeout=5 * DEADLINE)
        except subprocess.TimeoutExpired:
            process.kill()
            raise Violation(f"{process.args!r} does not end") from None
        return process.returncode, out, err

    def ask(self, *words: object) -> tuple[int, list[Json]]:
        code, out, _ = self.finish(self.spawn(["--json", *words]))
        return code, [json.loads(line) for line in out.splitlines()]

    def eventually(self, problem: Callable[[], str | None]) -> None:
        """Waits until problem() returns None. Timers and elections may still be in progress after a command."""
        last: list[str | None] = [None]

        def is_solved() -> bool:
            last[0] = problem()
            return last[0] is None
        try:
            wait_for("agreement", is_solved, interval=0.05)
        except Timeout:
            raise Violation(last[0]) from None

    # -- advice --

    def paste(self, line: str, source: str) -> subprocess.CompletedProcess[str]:
        """Pastes one piece of advice into a shell."""
        try:
            done = advice.paste(line, self.env, self.home)
        except subprocess.TimeoutExpired:
            raise Violation(f"the advice `{line}` does not end") from None
        call = shlex.join([program("pseudo-cluster"), "-C", self.folder])
        self.story.append(line.replace(call + " ", "") + f"  # from {source}" + (f"; {done.returncode}: {done.stderr.strip()}" if done.stderr else ""))
        self.counts["pieces of advice"] += 1
        return done

    def check_advice(self, done: subprocess.CompletedProcess[str]) -> None:
        require(done.returncode == DONE, f"the advice exits with {done.returncode}")

    def take_step(self, lines: list[str], earlier: list[list[str]], source: str) -> None:
        """Follows one step of advice, and adds it to the earlier steps for the same problem."""
        require(not earlier or lines != earlier[-1], f"{source} gives the same advice twice in a row: {lines}")
        require(len(earlier) < ADVICE_STEPS, f"the problem remains after {ADVICE_STEPS} steps; the next advice is {lines}")
        earlier.append(lines)
        for line in lines:
            self.check_advice(self.paste(line, source))

    def follow_why(self) -> None:
        """Follows the advice of `why` until the ensemble is healthy."""
        steps: list[list[str]] = []
        lines: list[str] = []

        def silence() -> str | None:
            code, answers = self.ask("why")
            require(code == DONE, f"`why` exits with {code}")
            lines[:] = self.commands_of(answers[0])
            return None if lines or self.is_well(answers[0]) else f"`why` has no command for this: {answers[0]}"

        self.eventually(silence)
        while lines:
            self.take_step(list(lines), steps, "`why`")
            self.eventually(silence)

    def commands_of(self, why: Json) -> list[str]:
        return advice.lines_of(why)

    def is_well(self, why: Json) -> bool:
        return bool(why["well"])

    def follow_refusal(self, words: Sequence[object], message: str) -> None:
        """Follows the advice of a refusal and repeats the command, until it gives no further advice."""
        steps: list[list[str]] = []
        while lines := advice.lines_of(message):
            if lines[-1].endswith(" why"):
                require(lines not in steps, "the refusal remains after the advice of `why`")
                steps.append(lines)
                self.follow_why()
            else:
                self.take_step(lines, steps, "the refusal")
            message = self.repeat(words)

    def repeat(self, words: Sequence[object]) -> str:
        """Repeats a command that was refused. Returns the message if it is refused again."""
        code, _, err = self.finish(self.spawn(words))
        self.story.append(" ".join(map(str, words)) + f"  # again; {code}: {err.strip()}")
        return err if code in (FAILED, NOT_RUNNING, REFUSED) else ""

    # -- the sequence --

    def play(self) -> None:
        raise NotImplementedError

    def stop(self) -> None:
        with contextlib.suppress(Violation):
            self.ask("down")

    def run(self, keep: bool = False) -> str | None:
        """Returns None, or the commands and the violation. keep: the folder remains after a violation."""
        report = None
        try:
            self.play()
        except AssertionError as e:
            report = "\n  ".join([f"seed {self.seed}:", *self.story]) + f"\n{e}" + (f"\nfiles: {self.folder}" if keep else "")
        finally:
            self.stop()
            if not (keep and report):
                shutil.rmtree(self.home, ignore_errors=True)
        return report
