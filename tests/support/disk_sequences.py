"""Runs a random sequence in which disks are emptied and restored during other faults, and judges the reports of lost writes.

The judge is a client. It keeps the list of its acknowledged writes, and reads the tree of each leader that it finds. The checks are:

- a write of the list has been missing if and only if a loss has been reported, and the numbers and paths agree. A write may also be
  reported if a server without it has led, and has been replaced before the client could read its tree;
- `up`, `start`, `heal` and `restart --rolling` exit with 1 if they report a loss;
- `assert lost-writes = 0` agrees with the client;
- `down` and `up` after a loss lose no further write while a disk has all of them, and both choices that `up` offers work;
- the advice of `why` and of each refusal removes the problem. It loses no write while a disk has all of them, unless the other servers
  are already a quorum.

The commands depend on the state of the servers, so timing can change the sequence of a seed."""
from __future__ import annotations

import contextlib
import json
import os
import shutil
import subprocess
import time
from collections.abc import Callable, Sequence

import advice
import wire
from sequence_base import DONE, FAILED, PACE, REFUSED, TIMEOUT, Base, Json, address_of, events_of, require

STEPS = 10

# A command often cannot complete during these faults, so it does not wait long.
PATIENCE = ["--timeout", "1s"]


def is_down(server: Json) -> bool:
    return not server["pid"]


def now_us() -> int:
    """Returns the time on the clock of the events."""
    return time.monotonic_ns() // 1000


def promises_data(words: Sequence[object]) -> bool:
    return words[0] in ("up", "start", "heal") or "--rolling" in words


class DiskRun(Base):
    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.ids = list(range(1, self.random.choice([3, 3, 5]) + 1))
        self.status: Json = {}
        self.written = 0
        self.begin_history()

    def begin_history(self) -> None:
        self.acknowledged: set[str] = set()
        self.missing: set[str] = set()  # acknowledged, and then absent from the tree of a leader
        self.unanswered: set[str] = set()  # a server may have applied these
        self.on_disk: dict[int, set[str]] = {i: set() for i in self.ids}  # the writes that each disk has for certain
        self.began_us = now_us()
        self.looks: list[tuple[int, dict[int, set[str]]]] = []  # when the client has looked, and the writes that each disk may have lacked
        self.reads_us: list[int] = []  # when it has read the tree of a leader
        self.backups: dict[int, set[str]] = {}
        self.replaced: set[int] = set()  # the user has changed their files since they last ran
        self.cut_off: set[int] = set()  # isolated, or with a full disk

    # -- commands --

    def refresh(self) -> None:
        code, lines = self.ask("status")
        require(code == DONE, f"`status` exits with {code}")
        self.status = lines[0]
        self.replaced -= {s["id"] for s in self.status["servers"] if not is_down(s)}

    def servers(self, wanted: Callable[[Json], object]) -> list[int]:
        return [s["id"] for s in self.status["servers"] if wanted(s)]

    def some(self, ids: Sequence[int]) -> list[int]:
        """Returns up to a majority of all servers."""
        return sorted(self.random.sample(ids, min(len(ids), self.random.choice([1, 2, len(self.ids) // 2 + 1]))))

    def command(self, words: Sequence[object]) -> str:
        """Runs a command. Returns its message if it is refused."""
        code, out, err = self.finish(self.spawn(["--json", *words]))
        self.story.append(" ".join(map(str, words)) + (f"  # {code}: {err.strip()}" if err else ""))
        require(code in (DONE, FAILED, REFUSED, TIMEOUT), f"the exit code is {code}")
        require(code == DONE or err, "the command has failed without a message")

        result = json.loads(out.splitlines()[-1]) if out else {}
        if "error" in result:
            advice.lines_of(result)
        has_lost = "end" in result and bool(result.get("lost_writes", {}).get("count"))
        require(not (has_lost and promises_data(words) and code == DONE), "the command reports a loss, and exits with 0")
        return err if code in (FAILED, REFUSED) and not has_lost else ""

    def repeat(self, words: Sequence[object]) -> str:
        return self.command(words)

    def do(self, verb: str, ids: Sequence[int] | None = None, *options: str) -> None:
        if ids is not None and not ids:
            return
        words = [verb, *([",".join(map(str, ids))] if ids else []), *options, *PATIENCE]
        message = self.command(words)
        if advice.lines_of(message) and self.random.random() < 0.5:
            self.without_loss(lambda: self.follow_refusal(words, message))

    # -- the client --

    def look(self) -> bool:
        """Reads the tree of the leader, and writes one more znode. Returns false if no leader has answered."""
        self.refresh()
        self.looks.append((now_us(), {i: self.acknowledged - self.on_disk[i] for i in self.ids}))
        leaders = [s for s in self.status["servers"] if s["role"] == "leader" and s["serving"] and s["state"] != "paused"]
        if not leaders or self.status["stopped_us"]:
            return False

        found, zxid, name = None, 0, f"w{self.written}"
        self.written += 1
        with contextlib.suppress(OSError, wire.Closed), wire.Conn(address_of(leaders[0]), timeout=3) as c:
            c.connect(timeout=2000)
            found = set(c.children("/"))
            self.reads_us.append(now_us())
            self.missing |= self.acknowledged - found
            self.unanswered.add(name)
            zxid = c.ok(wire.CREATE, wire.create("/" + name)).zxid
            self.unanswered.remove(name)
            self.acknowledged.add(name)
            c.close_session()
        self.story.append(f"# zoo{leaders[0]['id']}: {name} is {'' if zxid else 'not '}acknowledged; missing: {sorted(self.missing)}")

        self.refresh()
        for s in self.status["servers"] if zxid and found else []:
            if s["id"] == leaders[0]["id"] or (s["serving"] and s["leader"] == leaders[0]["id"] and int(s["zxid"], 16) >= zxid):
                self.on_disk[s["id"]] = (found or set()) | {name}
        return bool(zxid)

    def require_no_miss(self) -> None:
        report = self.status["lost_writes"]
        require(report["count"] or not self.missing, f"{sorted(self.missing)} are missing, and no loss is reported")
        require(report["count"] >= len(self.missing) or not report["exact"], f"{sorted(self.missing)} are missing, but the report is {report}")

    def lacked_by_unseen_leaders(self, before_us: int) -> set[str]:
        """Returns the writes that a leader may have lacked if the client has not read its tree before this time. The terms come from the
        servers' own events, and not from the verdict."""
        self.ask("timeline")
        terms = [e for e in events_of(self.folder) if e["kind"] == "serving" and e["state"] == "leading" and self.began_us < e["t"] < before_us]
        lacked: set[str] = set()
        for term, end_us in zip(terms, [*(successor["t"] for successor in terms[1:]), before_us], strict=False):
            if not any(term["t"] < read_us < end_us for read_us in self.reads_us):
                lacked |= next((writes[term["server"]] for at_us, writes in self.looks if at_us > term["t"]), set())
        return lacked

    def require_no_false_alarm(self) -> None:
        uncertain = self.unanswered | self.lacked_by_unseen_leaders(now_us())
        report, possible = self.status["lost_writes"], self.missing | uncertain
        paths = {path.lstrip("/") for loss in report["losses"] for path in loss["paths"]}
        require(report["count"] <= len(possible) and paths <= possible, f"only {sorted(self.missing)} are missing, but the report is {report}")

        code, _ = self.ask("assert", "lost-writes", "=", "0")
        require((code == DONE) == (not self.missing) or uncertain, f"`assert lost-writes = 0` exits with {code}")

    # -- advice --

    def can_keep_all(self) -> bool:
        """Returns true if a disk has all remaining writes, and the servers without them cannot elect a leader yet."""
        self.refresh()
        wanted = self.acknowledged - self.missing
        complete = {i for i in self.ids if wanted <= self.on_disk[i]}
        active = set(self.servers(lambda s: not is_down(s) and s["state"] != "paused")) - self.cut_off
        return bool(complete) and 2 * len(active - complete) <= len(self.ids)

    def without_loss(self, follow: Callable[[], None]) -> None:
        self.look()
        must_keep, before, began_us = self.can_keep_all(), set(self.missing), now_us()
        self.counts["problems with all writes on a disk"] += must_keep
        follow()
        self.cut_off &= set(self.servers(lambda s: s["faults"]))
        self.look()
        if must_keep and self.missing != before:
            lost = self.missing - before - self.lacked_by_unseen_leaders(began_us)
            require(not lost, f"the advice has lost {sorted(lost)}")

    def check_advice(self, done: subprocess.CompletedProcess[str]) -> None:
        """A command fails if it reports a loss, or finds a server that cannot join after a loss."""
        has_lost = done.returncode == FAILED and " lost" in done.stderr
        require(done.returncode == DONE or has_lost, f"the advice exits with {done.returncode}")
        self.look()

    def commands_of(self, why: Json) -> list[str]:
        """The user accepts a loss if `why` has no other command. without_loss() checks that it was necessary."""
        consent = [line.partition(": ")[2] for line in why["advice"] if line.startswith("to accept the loss: ")]
        return advice.lines_of(why) or consent

    def is_well(self, why: Json) -> bool:
        self.refresh()
        return not self.status["stopped_us"] and all(s["serving"] and not s["faults"] for s in self.status["servers"])

    def step_repair(self) -> None:
        self.without_loss(self.follow_why)
        self.cut_off.clear()

    # -- faults --

    def running(self) -> list[int]:
        return self.servers(lambda s: not is_down(s))

    def step_kill(self) -> None:
        ids = self.some(self.running())
        verb, *options = self.random.choice([["kill"], ["kill"], ["stop"], ["kill", "--power-loss"]])
        for i in ids if options else []:
            self.on_disk[i] = set()  # a write is acknowledged before each disk has it
        self.do(verb, ids, *options)

    def step_fault(self) -> None:
        ids = self.some(self.running())
        verb, *options = self.random.choice([["isolate", "--no-wait"], ["slow", "--delay", "50ms"], ["pause"], ["disk", "full"]])
        if verb in ("isolate", "disk"):
            self.cut_off |= set(ids)
        self.do(verb, ids, *options)

    def step_return(self) -> None:
        down, paused = self.servers(is_down), self.servers(lambda s: s["state"] == "paused")
        self.random.choice([
            lambda: self.do("start", self.some(down)), lambda: self.do("restart", self.some(down)), lambda: self.do("restart", down),
            lambda: self.do("restart", self.some(self.ids)), lambda: self.do("restart", None, "all", "--rolling"), lambda: self.do("up"),
            lambda: self.do("resume", paused), lambda: self.do("heal"), lambda: self.do("heal", None, "--all")])()
        self.refresh()
        self.cut_off &= set(self.servers(lambda s: s["faults"]))

    def step_force(self) -> None:
        """Restarts the servers whose disks the user has replaced, and perhaps others."""
        others = [i for i in self.servers(is_down) if i not in self.replaced]
        self.do("restart", sorted(self.replaced | set(self.some(others)[1:])))

    def step_lose_data(self) -> None:
        ids = self.some(self.ids)
        if len(self.replaced | set(ids)) < len(self.ids) or not self.replaced:
            self.on_disk.update({i: set() for i in ids})
            self.do("lose-data", ids)

    # -- the user's work on the disks --

    def data_of(self, i: int) -> str:
        return os.path.join(self.folder, "data", f"zoo{i}")

    def take_down(self, ids: Sequence[int]) -> None:
        running = [i for i in ids if i in self.running()]
        if running:
            self.command(["kill", ",".join(map(str, running)), "--no-wait"])
            self.refresh()

    def back_up(self, i: int) -> None:
        backup = os.path.join(self.home, f"backup{i}")
        shutil.rmtree(backup, ignore_errors=True)
        shutil.copytree(self.data_of(i), backup, symlinks=True)
        self.backups[i] = set(self.on_disk[i])
        self.story.append(f"# a backup of zoo{i}")

    def replace_disk(self, i: int) -> None:
        """Empties or restores the disk of a server that is down. One disk stays, because the user would otherwise begin a new history."""
        if len(self.replaced | {i}) == len(self.ids):
            return
        self.replaced.add(i)
        if i in self.backups and self.random.random() < 0.5:
            shutil.rmtree(self.data_of(i))
            shutil.copytree(os.path.join(self.home, f"backup{i}"), self.data_of(i), symlinks=True)
            self.on_disk[i] = set(self.backups[i])
            self.story.append(f"# zoo{i} is restored")
        else:
            shutil.rmtree(os.path.join(self.data_of(i), "version-2"), ignore_errors=True)
            self.on_disk[i] = set()
            self.story.append(f"# zoo{i} is emptied")

    def step_replace_disks(self) -> None:
        ids = self.some(self.ids)
        self.take_down(ids)
        for i in ids:
            self.replace_disk(i)

    def step_down_and_up(self) -> None:
        self.command(["down"])
        self.cut_off.clear()
        for i in self.ids:
            self.random.choices([self.back_up, self.replace_disk, lambda _: None], [1, 1, 2])[0](i)
        self.command(["up"])

    def step_up_after_loss(self) -> None:
        wanted, before = self.acknowledged - self.missing, set(self.missing)
        must_keep = any(wanted <= writes for writes in self.on_disk.values())
        self.command(["down"])
        self.cut_off.clear()
        code, _, err = self.finish(self.spawn(["up"]))
        self.story.append(f"up  # {code}: {err.strip()}")
        require(code in (DONE, FAILED), f"the exit code is {code}")
        self.look()
        self.counts["restarts after a loss"] += 1

        choices = advice.choices_of(err)
        choice = self.random.choice([*choices, None])
        if choice == "keep":
            self.choose(choices[choice])
        require(not must_keep or self.missing == before, f"`down` and `up` have lost {sorted(self.missing - before)}")
        if choice == "return":
            self.choose(choices[choice])
            require(any(writes & (before | self.unanswered) for writes in self.on_disk.values()), "no lost write has returned")

    def choose(self, line: str) -> None:
        self.on_disk = {i: set() for i in self.ids}
        self.check_advice(self.paste(line, "the choice"))
        self.eventually(lambda: None if self.look() else "no write is acknowledged after the choice")

    def step_new_history(self) -> None:
        """Nothing shows that the user has emptied a disk that had no log, so only `reset` begins a new history in that case."""
        all_have_logs = all(os.path.exists(os.path.join(self.data_of(i), "log.db")) for i in self.ids)
        if self.random.random() < 0.5 or not all_have_logs:
            self.command(["reset"])
        else:
            self.command(["down"])
            for i in self.ids:
                shutil.rmtree(os.path.join(self.data_of(i), "version-2"), ignore_errors=True)
            self.story.append("# all servers are emptied")
            require(not self.command(["up"]), "a new history does not start")
        self.begin_history()

    # -- the sequence --

    def play(self) -> None:
        self.command(["up", len(self.ids), "--ports", "auto", *PACE])
        self.look()
        if self.random.random() < 0.7:
            self.command(["down"])
            for i in self.ids:
                self.back_up(i)
            self.command(["up"])
            self.look()

        steps = {self.step_kill: 3, self.step_fault: 4, self.step_return: 7, self.step_lose_data: 3, self.step_replace_disks: 4, self.step_force: 2,
                 self.step_down_and_up: 1, self.step_repair: 1, self.step_new_history: 0.2}
        has_lost = False
        for _ in range(STEPS):
            known = len(self.missing)
            self.random.choices(list(steps), list(steps.values()))[0]()
            self.look()
            if len(self.missing) > known and self.random.random() < 0.5:
                self.step_up_after_loss()
            self.require_no_miss()
            has_lost |= bool(self.missing)

        self.step_repair()
        self.eventually(lambda: None if self.look() else "the ensemble is repaired, but acknowledges no write")
        self.require_no_miss()
        self.require_no_false_alarm()
        self.counts["sequences with a loss"] += has_lost or bool(self.missing)
        self.counts["reports of unanswered writes alone"] += bool(self.status["lost_writes"]["count"]) and not self.missing
