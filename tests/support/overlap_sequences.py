"""Runs random commands at the same time, interrupts some of them, and delays the exits of servers.

After each round, `heal --all` and `up` must bring all servers back, and complete a change of the members. The checks are:

- each command ends with a documented exit code, and `status` answers in the meantime;
- a reported effect has happened: a deletion, a reset, a new or a removed member;
- a `lose-data` or `reset` that has killed a server is completed, and no later `kill` deletes data;
- no file changes while its server has a process, and each start names its command;
- each acknowledged write is on each server, unless a reset has removed all of them.

Only one disk is emptied or damaged in a round, so no write may be lost. Timing decides the order of the commands."""
from __future__ import annotations

import contextlib
import ctypes
import os
import signal
import subprocess
import threading
from collections.abc import Iterator

import wire
from sequence_base import DONE, FAILED, NOT_RUNNING, PACE, REFUSED, TIMEOUT, Base, Json, address_of, events_of, require

ROUNDS = 2
INTERRUPTED = (130, -signal.SIGINT)
PTRACE_SEIZE = 0x4206

# A command can wait in vain for a server that another one has stopped.
PATIENCE = ["--timeout", "3s"]


@contextlib.contextmanager
def late_exit(pid: int, seconds: float | None = None) -> Iterator[bool]:
    """The parent of a traced process learns of its exit only when the tracing thread has ended. That is at the end of the block, or after
    this time. Yields False if ptrace is not permitted."""
    is_traced, has_tried, is_over = [], threading.Event(), threading.Event()

    def trace() -> None:
        is_traced.append(ctypes.CDLL(None).ptrace(ctypes.c_long(PTRACE_SEIZE), ctypes.c_long(pid), None, None) == 0)
        has_tried.set()
        is_over.wait(seconds)

    thread = threading.Thread(target=trace)
    thread.start()
    has_tried.wait()
    try:
        yield is_traced[0]
    finally:
        is_over.set()
        thread.join()


class OverlapRun(Base):
    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.acknowledged: set[str] = set()
        self.servers: dict[int, Json] = {}
        self.last_event = 0

    # -- commands --

    def command(self, *words: object) -> int:
        code, _, err = self.finish(self.spawn(words))
        self.story.append(" ".join(map(str, words)) + f"  # {code}" + (f": {err.strip()}" if code else ""))
        return code

    def refresh(self) -> None:
        code, lines = self.ask("status")
        require(code == DONE, f"`status` exits with {code}")
        self.servers = {s["id"]: s for s in lines[0]["servers"]}
        require(not lines[0]["lost_writes"]["count"], f"writes are reported as lost: {lines[0]['lost_writes']}")

    def choose_commands(self, victim: int) -> list[list[object]]:
        def anyone() -> object:
            return self.random.choice([victim, victim, *self.servers])

        changes: list[list[object]] = [["remove", anyone()]] if len(self.servers) > 3 else [["add"]]
        choices: list[list[object]] = [
            *changes, *changes, ["lose-data", victim], ["lose-data", victim], ["damage", victim, "log"], ["reset"], ["reset"], ["up"],
            ["heal"], ["heal", "--all"], ["start", "down"], ["start", anyone()], ["restart", anyone()], ["restart", "all"],
            ["restart", "all", "--rolling"], ["restart", anyone(), "--set", "maxClientCnxns=77"], ["kill", anyone()], ["stop", anyone()],
            ["kill", anyone(), "--for", "50ms"], ["pause", anyone(), "--for", "50ms"], ["down"]]
        return self.random.sample(choices, self.random.choice([2, 3, 3]))

    def overlap(self, commands: list[list[object]]) -> dict[str, list[int]]:
        """Runs the commands. Returns the exit codes for each verb."""
        running: list[subprocess.Popen[str]] = []
        for words in commands:
            running.append(self.spawn(words if words == ["down"] else [*words, *PATIENCE]))
            with contextlib.suppress(subprocess.TimeoutExpired):
                running[-1].wait(self.random.choice([0, 0.01, 0.05, 0.2]))
            if self.random.random() < 0.3:
                self.random.choice(running).send_signal(signal.SIGINT)

        may_be_down = ["down"] in commands
        code, _ = self.ask("status")
        require(code == DONE or may_be_down, f"`status` exits with {code}")

        codes: dict[str, list[int]] = {}
        for words, process in zip(commands, running, strict=False):
            code, _, err = self.finish(process)
            self.story.append("& " + " ".join(map(str, words)) + f"  # {code}" + (f": {err.strip()}" if code else ""))
            codes.setdefault(str(words[0]), []).append(code)
            self.counts["interrupted commands"] += code in INTERRUPTED
            require(code in (DONE, FAILED, REFUSED, TIMEOUT, *INTERRUPTED) or (may_be_down and code == NOT_RUNNING), f"the exit code is {code}")
            require(code == DONE or err or code < 0, "the command has failed without a message")
        return codes

    def repair(self, may_be_down: bool) -> None:
        """The first commands can still meet a damaged disk, a change of the members, or the end of a fault with --for."""
        if may_be_down:
            self.command("down")
            self.command("up", *PATIENCE)
        if self.command("heal", "--all", *PATIENCE) != DONE:
            self.command("up", *PATIENCE)
            self.command("heal", "--all", *PATIENCE)
        require(self.command("up") == DONE, "`up` does not bring all servers back")

        def problem() -> str | None:
            self.refresh()
            others = [s for s in self.servers.values() if not s["serving"] or s.get("stale") or s.get("leaving") or s.get("member") is False]
            return f"`up` has left {others}" if others else None
        self.eventually(problem)

    # -- the client --

    def trees(self) -> list[set[str]] | None:
        """Returns the znodes of each server, or None if one of them does not answer."""
        trees = []
        with contextlib.suppress(OSError, wire.Closed):
            for server in self.servers.values():
                with wire.Conn(address_of(server), timeout=3) as c:
                    c.connect(timeout=2000)
                    trees.append(set(c.children("/")) - {"zookeeper"})
                    c.close_session()
            return trees
        return None

    def require_trees(self) -> None:
        """Opening a session is a transaction, so each server has applied and stored the earlier ones when it answers."""
        def problem() -> str | None:
            trees = self.trees()
            return None if trees and all(tree == self.acknowledged for tree in trees) else f"the trees are {trees}, not {self.acknowledged}"
        self.eventually(problem)

    def write(self, name: str) -> None:
        self.eventually(lambda: None if self.command("cli", "create", "/" + name) == DONE or name in (self.trees() or [set()])[0] else "no write")
        self.acknowledged.add(name)
        self.require_trees()

    # -- the checks --

    def log_of(self, server: int) -> str:
        return os.path.join(self.folder, "data", f"zoo{server}", "version-2", "log.sqlite")

    def new_events(self) -> list[Json]:
        """Judges the whole event log, and returns the events since the last call."""
        self.ask("timeline")
        events, processes = events_of(self.folder), set()
        for event in events:
            process = (event["run"], event["server"])
            if event["kind"] == "started":
                require(event.get("verb"), f"a start names no command: {event}")
                require(process not in processes, f"a server has two processes: {event}")
                processes.add(process)
            elif event["kind"] == "exited":
                processes.discard(process)
            elif event["kind"] == "fault" and event["text"].startswith(("data deleted", "flipped", "moved")):
                require(not processes & {(event["run"], i) for i in event["targets"]}, f"files have changed under a process: {event}")

        new = [event for event in events if event["id"] > self.last_event]
        self.last_event = events[-1]["id"]
        return new

    def judge(self, codes: dict[str, list[int]], commands: list[list[object]], members: set[int], is_deleted: bool) -> None:
        events = self.new_events()

        def has_acted(verb: str) -> bool:
            return DONE in codes.get(verb, []) or any(e.get("verb") == verb and e["kind"] in ("killed", "started") for e in events)

        has_reported = any(e["kind"] == "fault" and e["text"].startswith("data deleted") for e in events)
        require(has_reported or not has_acted("lose-data"), "`lose-data` is left half done")
        require(is_deleted or not has_reported, "`lose-data` reports a deletion that has not happened")

        if has_acted("reset") or any(e.get("verb") == "reset" for e in events):
            self.acknowledged.clear()
        self.require_trees()

        leavers = {words[1] for words in commands if words[0] == "remove"}
        require(len(set(self.servers) - members) >= codes.get("add", []).count(DONE), "`add` reports a member that is missing")
        require(members - set(self.servers) <= leavers, "a member is gone without `remove`")
        require(len(members - set(self.servers)) >= codes.get("remove", []).count(DONE), "`remove` reports a member that remains")

    def round(self, number: int) -> None:
        self.write(f"w{number}")
        members, victim = set(self.servers), self.random.choice(list(self.servers))
        commands = self.choose_commands(victim)
        slow = self.random.choice([victim, victim, *members])

        with open(self.log_of(victim), "rb") as log, late_exit(self.servers[slow]["pid"], self.random.choice([0, 0.1, 0.3])) as is_late:
            self.story.append(f"# zoo{slow} exits late" if is_late else "# ptrace is not permitted")
            codes = self.overlap(commands)
            self.repair(["down"] in commands)
            is_deleted = os.fstat(log.fileno()).st_nlink == 0
        self.judge(codes, commands, members, is_deleted)

        if "lose-data" in codes and victim in self.servers:
            with open(self.log_of(victim), "rb") as log:
                require(self.command("kill", victim) == DONE and self.command("start", victim) == DONE, "a later `kill` or `start` fails")
                require(os.fstat(log.fileno()).st_nlink, "a later `kill` has deleted the data")
            self.refresh()

    def play(self) -> None:
        options = self.random.choice([[], [], ["--reconfig"]]) + self.random.choice([[], ["--set", "startWait=100"]])
        require(self.command("up", self.random.choice([3, 3, 4]), "--ports", "auto", "--fast", *PACE, *options) == DONE, "the boot fails")
        self.refresh()
        for number in range(ROUNDS):
            self.round(number)
