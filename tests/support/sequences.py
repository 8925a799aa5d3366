"""Runs a random sequence of the launcher's commands, and compares the cluster with a small model after each step.

The model contains the state of each server, the isolated servers, and the acknowledged writes. The checks are:

- the exit code is the one that the model predicts, and a refused command has changed no file;
- `status`, `why` and `timeline` agree with the model and with the real processes, and no other process was replaced;
- each acknowledged write is there, unless `reset` or `down --clean` has removed it, or `up` has reported that it uses other folders;
- a file of the user lies in each folder, and never changes. Every fourth sequence begins with dataDir=. for one server;
- no loss of writes is reported;
- the advice of `why` and of each refusal removes the problem within three steps, and never repeats itself;
- the launcher never changes the user's files in confs/, and the user's edits take effect or are reported;
- no command deletes the data of a server that was started by hand.

The seed determines the commands. Timing decides only which of two simultaneous commands is first."""
from __future__ import annotations

import contextlib
import glob
import os
import re
import shutil
import signal
import socket
import subprocess
from collections.abc import Callable, Collection, Sequence

import advice
import user_files
import wire
from ensemble import DEADLINE, ports, program, wait_for
from sequence_base import DONE, FAILED, NOT_RUNNING, PACE, REFUSED, TIMEOUT, USAGE, Base, Json, address_of, require

STEPS = 12
UP, DOWN, PAUSED = "up", "down", "paused"

OWN_CONF = "tickTime=100\ninitLimit=50\nsyncLimit=8\ndataDir={data}\nclientPort={port}\n4lw.commands.whitelist=*\nadmin.serverPort=0\n"
OPTIONS = [["--fast"], ["--fast"], ["--set", "maxClientCnxns=77"], ["--observers", "1"], ["--reconfig"], ["--ports", "auto"], ["--tls"], ["--sasl"],
           ["--hostnames"], ["--weights", "2,1"], ["--listen", "127.0.0.1"]]


def process_state(pid: int) -> str:
    """Returns the state of a process according to Linux."""
    try:
        with open(f"/proc/{pid}/stat") as f:
            letter = f.read().rpartition(")")[2].split()[0]
    except (FileNotFoundError, ProcessLookupError):
        return DOWN
    return {"Z": DOWN, "X": DOWN, "T": PAUSED}.get(letter, UP)


def shown_state(server: Json) -> str:
    """Returns the state of the model for a server in `status` or `timeline`."""
    if server["state"].startswith(("down", "crashed")):
        return DOWN
    return PAUSED if server["state"] == "paused" else UP


class Model:
    """The expected state of the cluster."""

    def __init__(self) -> None:
        self.running = False
        self.has_run = False
        self.states: dict[int, str] = {}
        self.weights: dict[int, int] = {}  # 0 for an observer
        self.pids: dict[int, int] = {}  # of the processes that must not be replaced
        self.isolated: set[int] = set()
        self.writes: set[str] = set()
        self.has_other_data = False  # `up` has reported that the servers start without their previous znodes
        self.saved: set[str] | None = None

    def with_state(self, *states: str) -> list[int]:
        return [i for i, state in self.states.items() if state in states]

    def set(self, ids: Collection[int], state: str, new_process: bool = False) -> None:
        for i in ids:
            if new_process or DOWN in (state, self.states[i]):
                self.pids.pop(i, None)
            self.states[i] = state

    def connected(self) -> list[int]:
        return [i for i in self.with_state(UP) if i not in self.isolated]

    def has_quorum(self) -> bool:
        return self.running and 2 * sum(self.weights[i] for i in self.connected()) > sum(self.weights.values())

    def is_healthy(self) -> bool:
        return self.running and len(self.connected()) == len(self.states)

    def voters(self) -> list[int]:
        return [i for i, weight in self.weights.items() if weight]

    def stop(self) -> None:
        self.running = False
        self.isolated.clear()
        self.set(self.states, DOWN)


class Run(Base):
    own_ports: list[int] = []  # sequences of one process run in succession, so they share the ports of confs/
    ports_by_hand: list[int] = []

    def __init__(self, seed: int, follows_refusals: bool = True) -> None:
        super().__init__(seed)
        self.follows_refusals = follows_refusals
        self.refusal: tuple[Sequence[object], str] | None = None  # the last command and its message, if it has suggested a command
        self.model = Model()
        self.status: Json = {}
        self.seen_pids: set[int] = set()
        self.by_hand: str | None = None  # the configuration of a server that was started by hand
        self.written = 0
        self.own_confs = self.write_own_confs() if seed % 2 else {}
        self.user_files = user_files.UserFiles(self.folder, seed)
        self.user_files.spread()
        self.has_own_folders = False  # the user has chosen or created a dataDir
        self.own_myids: set[str] = set()  # the dataDirs whose myid the user has written, as the restore of a backup does
        if seed % 4 == 3:
            self.edit(self.random.randint(1, 3), "dataDir", ".")

    def write_own_confs(self) -> dict[str, str]:
        Run.own_ports = taken = Run.own_ports or [ports.take() for _ in range(12)]  # the last three are for edits
        servers = "".join(f"server.{i}=127.0.0.1:{taken[i + 2]}:{taken[i + 5]}\n" for i in (1, 2, 3))
        os.mkdir(os.path.join(self.folder, "confs"))
        for i in (1, 2, 3):
            with open(os.path.join(self.folder, "confs", f"zoo{i}.cfg"), "w") as f:
                f.write(OWN_CONF.format(data=f"data/zoo{i}", port=taken[i - 1]) + servers)
        self.story.append("# confs/ describes three servers")
        return self.read_files("confs/*")

    def read_files(self, *patterns: str) -> dict[str, str]:
        texts = {}
        for path in (p for pattern in patterns for p in glob.glob(os.path.join(self.folder, pattern))):
            if os.path.basename(path) not in user_files.NAMES:
                with open(path) as f:
                    texts[path] = f.read()
        return texts

    # -- commands --

    def do(self, *words: object, expect: Collection[int] = (DONE,), changes_files: bool = False) -> bool:
        """Runs a command, and returns whether it has succeeded."""
        watched = ("confs/*.cfg", "run/confs/*.cfg", "run/topology.json", "data/*/myid")
        before = self.read_files(*watched) if set(expect) != {DONE} else {}
        code, out, err = self.finish(self.spawn(words))
        self.story.append(" ".join(map(str, words)) + (f"  # {code}: {err.strip()}" if err else ""))

        # Other dataDirs begin a new history only if each disk has provably changed. Otherwise `up` reports the missing writes as lost.
        if self.has_own_folders and code == FAILED and "start without the znodes" in err and " lost" in err:
            found = set(re.findall(r"w\d+", self.finish(self.spawn(["cli", "ls", "/"]))[1]))
            require(self.model.writes - found, "a loss is reported, but no write is missing")
            code = DONE if self.do("reset") else code

        require(code in expect, f"the exit code is {code}, not one of {list(expect)}:\n{out}")
        require(code == DONE or err, "the command has failed without a message")
        self.model.has_other_data |= self.has_own_folders and "start without the znodes" in err
        if code not in (DONE, TIMEOUT) and not changes_files:
            require(self.read_files(*watched) == before, "a refused command has changed files")
        self.refusal = (words, err) if code in (FAILED, NOT_RUNNING, REFUSED) and advice.lines_of(err) else None
        return code == DONE

    def adopt(self) -> None:
        """Takes the members from `status`, after a command that has chosen them."""
        code, lines = self.ask("status")
        m = self.model
        m.running = code == DONE
        if not m.running:
            m.stop()
            return
        servers = lines[0]["servers"]
        m.has_run = True
        m.states = {s["id"]: m.states.get(s["id"], UP) for s in servers}
        m.weights = {s["id"]: 0 if s["observer"] else s.get("weight", 1) for s in servers}
        m.pids.clear()
        self.status = lines[0]

    def some(self, most: int = 2) -> list[int]:
        ids = sorted(self.model.states)
        return sorted(self.random.sample(ids, min(len(ids), self.random.randint(1, most))))

    # -- steps of a cluster that is down --

    def step_up(self) -> None:
        n = self.random.choice([None, None, 1, 2, 3, 3, 3, 4, 5])
        options = [word for option in self.random.sample(OPTIONS, self.random.choice([0, 0, 1, 2])) for word in option]

        # Without these options, the servers would have fixed ports or a long tick.
        has_other_number = bool(self.own_confs) and n not in (None, 3)
        if has_other_number and "--ports" not in options:
            options += ["--ports", "auto"]
        if self.own_confs and "--observers" in options and "--ports" not in options:
            options += ["--ports", "auto"]
        if has_other_number or (not self.own_confs and (options or not self.model.has_run)):
            options += PACE

        needs_two = "--observers" in options or "--weights" in options
        conflict = "--hostnames" in options and ("--reconfig" in options or "--listen" in options)
        expect = {USAGE} if conflict or (needs_two and n == 1) else {DONE, USAGE} if needs_two and n is None else {DONE}
        if not self.do("up", *([n] if n else []), *options, expect=expect):
            return
        self.model.set(self.model.states, UP)
        self.adopt()
        require(n in (None, len(self.model.voters())), f"there are {len(self.model.voters())} voters")
        self.check_options(options)

    def check_options(self, options: list[str]) -> None:
        servers = self.status["servers"]
        in_effect: dict[str, Callable[[], object]] = {
            "--fast": lambda: not any(s["force_sync"] for s in servers),
            "maxClientCnxns=77": lambda: all("maxClientCnxns=77" in self.word(s, "conf") for s in servers),
            "--observers": lambda: [s["role"] for s in servers].count("observer") == 1,
            "--weights": lambda: servers[0]["weight"] == 2,
            "--hostnames": lambda: all(s["client"].startswith("127.1.") for s in servers),
        }
        for option, check in in_effect.items():
            require(option not in options or check(), f"{option} has no effect")

    def word(self, server: Json, word: str) -> str:
        with socket.create_connection(address_of(server), timeout=DEADLINE) as s, s.makefile() as answer:
            s.sendall(word.encode())
            return answer.read()

    def step_wrong_up(self) -> None:
        options = self.random.choice([["--set", "tickTime=often"], ["--groups", "1:9"], ["--sasl", "--kerberos"]])
        self.do("up", self.random.randint(1, 5), "--ports", "auto", *options, expect={FAILED, USAGE})

    def step_without_cluster(self) -> None:
        self.do(*self.random.choice([["kill", 1], ["restart", "all"], ["heal"], ["add"]]), expect={NOT_RUNNING})

    def step_clean(self) -> None:
        self.do("down", "--clean")
        self.model = Model()
        ours = (names for folder, _, names in os.walk(os.path.join(self.folder, "data")) if not folder.startswith(tuple(self.own_myids)))
        remaining = {name for names in ours for name in names} - set(user_files.NAMES)
        require(self.has_own_folders or not remaining, f"data remain: {remaining}")
        if self.has_own_folders or self.own_myids:  # `down --clean` keeps the data that can be the user's
            self.step_delete_all_version_2()

    def step_reset(self) -> None:
        m = self.model
        name = self.random.choice([[], ["base"], ["base"]])
        if not m.has_run or not self.do("reset", *name, expect={REFUSED} if name and m.saved is None else {DONE}):
            return
        m.writes = set(m.saved or ()) if name else set()
        if m.running:
            m.isolated.clear()
            m.set(m.states, UP, new_process=True)

    # -- steps of a running cluster --

    def step_down(self) -> None:
        self.do("down")
        self.model.stop()

    def step_kill_supervisor(self) -> None:
        self.story.append("# SIGKILL for the supervisor")
        os.kill(self.status["supervisor"], signal.SIGKILL)
        wait_for("the end of the supervisor", lambda: process_state(self.status["supervisor"]) == DOWN)
        self.model.stop()

    def step_up_again(self) -> None:
        m = self.model
        if self.random.random() < 0.3:
            self.do("up", *self.random.choice([[9], ["--tick", "1s"]]), expect={FAILED})
            return
        m.set(m.with_state(DOWN), UP)
        self.do("up", *([] if m.has_quorum() else ["--timeout", "100ms"]), expect={DONE} if m.has_quorum() else {TIMEOUT})

    def step_signal(self) -> None:
        verb, allowed, result = self.random.choice([
            ("kill", (UP, PAUSED), DOWN), ("kill", (UP, PAUSED), DOWN), ("stop", (UP, PAUSED), DOWN), ("pause", (UP,), PAUSED),
            ("resume", (PAUSED,), UP), ("restart", (UP, DOWN, PAUSED), UP)])
        ids = self.some()
        possible = all(self.model.states[i] in allowed for i in ids)
        only_starts = verb == "restart" and all(self.model.states[i] == DOWN for i in ids)
        if self.do("start" if only_starts else verb, ",".join(map(str, ids)), expect={DONE} if possible else {REFUSED}):
            self.model.set(ids, result, new_process=verb == "restart")

    def step_timed_fault(self) -> None:
        """Injects a fault with --for, and may end it by hand for one of the servers. All of them are back afterwards."""
        verb, undo = self.random.choice([("kill", "restart"), ("stop", "restart"), ("pause", "resume")])
        ids, by_hand = self.some(), self.random.random() < 0.7
        if any(self.model.states[i] != UP for i in ids):
            return
        self.do(verb, ",".join(map(str, ids)), "--for", "200ms")
        if by_hand:
            self.do(undo, ids[0], expect={DONE, REFUSED}, changes_files=True)  # the timer may be first
        self.model.set(ids, UP, new_process=verb != "pause")

    def step_isolate(self) -> None:
        m = self.model
        i = self.some(1)[0]
        if len(m.states) < 3 or m.isolated or m.states[i] != UP or 2 * m.weights[i] > sum(m.weights.values()):
            return
        self.do("isolate", i)
        m.isolated.add(i)

    def step_other_fault(self) -> None:
        """Injects a fault that the model does not contain, and removes it with the remedies of `why` or with its timer."""
        m = self.model
        if not m.is_healthy() or len(m.voters()) < 3:
            return
        i, others = m.voters()[0], ",".join(map(str, m.voters()[1:]))
        words = self.random.choice([["disk", i, "full"], ["disk", "all", "full"], ["partition", i, "/", others], ["slow", i, "--delay", "5ms"],
                                    ["drop-clients", i, "--refuse"], ["clock", i, "+1h"], ["kill", others, "--power-loss"]])
        is_timed = self.random.random() < 0.4
        self.do(*words, *(["--for", "100ms"] if is_timed else []))
        m.pids.clear()

        # A full disk ends a server at its next write, and a session is a write.
        with contextlib.suppress(OSError, wire.Closed, AssertionError), wire.Conn(address_of(self.status["servers"][-1]), timeout=0.2) as c:
            c.connect(timeout=2000)
        if is_timed:
            self.eventually(lambda: None if self.ask("why")[1][0]["well"] else "the timer has not reverted the fault")
        else:
            self.step_repair()

    def step_heal(self) -> None:
        m = self.model
        self.do("heal")
        if not m.isolated:
            m.set(m.states, UP)
        m.isolated.clear()

    def step_change_setting(self) -> None:
        m = self.model
        if not m.is_healthy():
            return
        target = self.random.choice(["all", self.some(1)[0]])
        rolling = ["--rolling"] if self.random.random() < 0.5 else []
        m.pids.clear()
        if self.random.random() < 0.6:
            self.do("restart", target, *rolling, "--set", f"maxClientCnxns={self.random.randint(70, 90)}")
            return
        self.do("restart", target, *rolling, "--set", "tickTime=often", expect={REFUSED})
        self.do("restart", target, *rolling, "--set", "secureClientPort=0", "--set", "ssl.keyStore.location=missing.pem", expect={FAILED},
                changes_files=True)
        self.step_repair()

    def step_change_members(self) -> None:
        m = self.model
        i = self.some(1)[0]
        words = self.random.choice([["add"], ["add", "--observer"], ["remove", i], ["remove", i, "--keep-data"]])
        if len(m.states) > 5 or m.with_state(PAUSED) or m.isolated:
            return

        # The model does not contain all reasons for a refusal, such as weights or the data of an earlier server.
        before = set(m.states)
        must_work = m.is_healthy() and words[0] == "remove" and len(m.voters()) > 1 and m.weights[i] < 2
        if self.do(*words, expect={DONE} if must_work else {DONE, REFUSED}):
            m.states.pop(max(before) + 1, None)
            self.adopt()
            require(before ^ set(m.states) == {i if words[0] == "remove" else max(before) + 1}, f"the members are {list(m.states)}")

    def step_lose_data(self) -> None:
        m = self.model
        i = self.some(1)[0]
        if self.can_do_without(i):
            self.do("lose-data", i)
            m.set([i], UP, new_process=True)

    def step_save(self) -> None:
        if self.model.is_healthy():
            self.do("save", "base")
            self.model.saved = set(self.model.writes)

    def step_two_at_once(self) -> None:
        """Runs two commands at the same time. Their order is open, so the remedies of `why` bring the cluster back into a known state."""
        def command() -> list[object]:
            i = self.some(1)[0]
            words: list[object] = self.random.choice([["kill", i], ["stop", i], ["restart", i], ["restart", "all", "--rolling"], ["pause", i],
                                                      ["resume"], ["heal"], ["up"], ["down"], ["add"], ["remove", i]])
            return words if words == ["down"] else [*words, "--timeout", "2s"]

        both, change_timed_out = [command(), command()], False
        for words, process in [(words, self.spawn(words)) for words in both]:
            code, _, err = self.finish(process)
            self.story.append(" ".join(map(str, words)) + f" &  # {code}: {err.strip()}")
            require(code == DONE or (code in (FAILED, NOT_RUNNING, REFUSED, TIMEOUT) and err), f"the exit code is {code}")
            change_timed_out |= words[0] in ("add", "remove") and code == TIMEOUT
        if change_timed_out and (self.model.with_state(PAUSED) or any(words[0] == "pause" for words in both)):
            self.complete_change()
        self.step_repair(keeps_members=not any(words[0] in ("add", "remove", "up") for words in both))
        if change_timed_out:  # the message advises `up`, and further changes are refused until then
            self.do("up")
            self.adopt()

    def complete_change(self) -> None:
        """Follows the advice of an `add` or `remove` that a pause has interrupted. The paused server still has the old list of members, so
        `resume` alone can time out (docs/troubleshooting.md)."""
        for words in (["resume", "--timeout", "2s"], ["up", "--timeout", "5s"]):
            code, _, err = self.finish(self.spawn(words))
            self.story.append(" ".join(words) + f"  # {code}: {err.strip()}")

    def step_repair(self, keeps_members: bool = True) -> None:
        """Follows the advice of `why`."""
        members, self.refusal = set(self.model.states), None
        self.follow_why()
        self.model.isolated.clear()
        self.model.set(self.model.states, UP)
        self.adopt()
        require(not keeps_members or set(self.model.states) == members, f"the remedies have changed the members to {list(self.model.states)}")

    def repeat(self, words: Sequence[object]) -> str:
        """Does not repeat `up`, whose other options could need fixed ports. Its obstacle is the running cluster."""
        if words[0] == "up":
            require(self.ask("status")[0] == NOT_RUNNING, "the cluster still runs")
            return ""
        return super().repeat(words)

    def step_follow_refusal(self, words: Sequence[object], message: str) -> None:
        """The model does not predict the advice, so `why` then brings the cluster back into a known state."""
        m = self.model
        had_run = m.has_run
        self.follow_refusal(words, message)
        if words[0] == "reset":
            m.saved = set(m.writes)
        self.step_repair(keeps_members=False)
        if not had_run and not self.own_confs:  # the advised `up` has a long tick
            self.step_clean()

    # -- steps of the user, without the launcher --

    def edit(self, i: int, key: str, value: object) -> None:
        """Sets a key in the user's file of a server. None removes the key."""
        path = os.path.join(self.folder, "confs", f"zoo{i}.cfg")
        others = "".join(line for line in self.own_confs[path].splitlines(True) if not line.startswith(key + "="))
        self.own_confs[path] = others + ("" if value is None else f"{key}={value}\n")
        with open(path, "w") as f:
            f.write(self.own_confs[path])
        self.story.append(f"# {key}={value} in confs/zoo{i}.cfg")
        self.has_own_folders |= key == "dataDir"

    def conf_of(self, i: int) -> str:
        """Returns the text of the configuration with which a member starts."""
        return "".join(self.read_files(next(s["cfg"] for s in self.status["servers"] if s["id"] == i)).values())

    def data_dir(self, i: int) -> str:
        return str(re.findall(r"(?m)^dataDir=(.*)", self.conf_of(i))[-1])

    def uses_own_conf(self, i: int) -> bool:
        return not self.conf_of(i).startswith("# Written by")

    def write_myid(self, folder: str, i: int) -> None:
        with open(os.path.join(self.folder, folder, "myid"), "w") as f:
            f.write(f"{i}\n")
        self.story.append(f"# echo {i} >{folder}/myid")
        self.own_myids.add(os.path.join(self.folder, folder))

    def delete(self, path: str) -> None:
        self.user_files.release(os.path.join(self.folder, path))
        shutil.rmtree(os.path.join(self.folder, path))
        self.story.append("# rm -r " + os.path.relpath(os.path.join(self.folder, path), self.folder))

    def step_edit_folder(self) -> None:
        """Gives one server a new dataDir, which is empty or has its moved data."""
        i = self.some(1)[0]
        if not self.can_do_without(i) or not self.uses_own_conf(i):
            return
        old, new = self.data_dir(i), f"disk{len(self.story)}"
        self.edit(i, "dataDir", new)
        self.do("up")
        require(new in self.story[-1], "`up` ignores the edit silently")

        if old != "." and self.random.random() < 0.5:
            self.do("stop", i)
            self.user_files.release(os.path.join(self.folder, old))
            os.rename(os.path.join(self.folder, old), os.path.join(self.folder, new))
            self.story.append(f"# mv {old} {new}")
        self.do("restart", i)
        require(f"{old} -> {new}" in self.story[-1], "`restart` does not report the new folder")
        self.model.set([i], UP, new_process=True)

    def step_wrong_edit(self) -> None:
        """Gives a server the id or the folder of another one, or a dataLogDir without its log. Reverts that after the failed restart."""
        m = self.model
        if not m.is_healthy() or len(m.states) < 2:
            return
        i, other = self.random.sample(sorted(m.states), 2)
        folder = self.data_dir(i)
        key = self.random.choice(["myid", "dataDir", "dataLogDir"]) if self.uses_own_conf(i) else "myid"
        if key == "myid":
            self.write_myid(folder, other)
        else:
            self.edit(i, key, "./" + self.data_dir(other) if key == "dataDir" else f"txlog{len(self.story)}")
        self.do("restart", i, expect={FAILED}, changes_files=True)
        require(key in self.story[-1], "the message does not name the mistake")

        if key == "myid":
            self.write_myid(folder, i)
        else:
            self.edit(i, key, folder if key == "dataDir" else None)
        self.do("restart", i)
        m.set([i], UP, new_process=True)

    def step_edit_all_folders(self) -> None:
        """Stops the cluster. Then either two servers exchange their folders and ids, or all servers get empty folders."""
        m = self.model
        if not m.is_healthy() or not all(map(self.uses_own_conf, m.states)):
            return
        self.do("up")  # completes an interrupted change of the members
        self.adopt()
        if set(m.states) != {1, 2, 3}:
            return
        old = {i: self.data_dir(i) for i in m.states}
        self.step_down()

        # The generated configuration of another `up N` needs the usual myid in data/zooN, so the exchange is reverted.
        a, b = self.random.sample(sorted(old), 2)
        exchanges = self.random.random() < 0.5
        changes = [{a: old[b], b: old[a]}, {a: old[a], b: old[b]}] if exchanges else [{i: f"disk{len(self.story)}/{i}" for i in old}]
        for folders in changes:
            if m.running:
                self.step_down()
            for i, folder in folders.items():
                self.edit(i, "dataDir", folder)
            if exchanges:
                self.do("up", expect={FAILED})
                for i, folder in folders.items():
                    self.write_myid(folder, i)

            self.do("up")
            require(all(f"warning: zoo{i} does not use its data" in self.story[-1] for i in folders), "`up` changes the folders silently")
            m.writes = m.writes if exchanges else set()
            m.set(m.states, UP)
            self.adopt()
            self.check()

    def step_edit_conf(self) -> None:
        """Gives a server another setting or another client port in confs/, and restarts it if it runs."""
        m = self.model
        i = self.random.randint(1, 3)
        path = os.path.join(self.folder, "confs", f"zoo{i}.cfg")
        if not self.own_confs:
            return
        key, value = self.random.choice([("maxSessionTimeout", self.random.randint(5000, 9000)),
                                         ("clientPort", Run.own_ports[self.random.choice([i - 1, i + 8])])])
        if f"{key}={value}\n" in self.own_confs[path]:
            return
        self.edit(i, key, value)
        if not m.is_healthy() or i not in m.states:
            return

        self.do("restart", i)
        is_reported = re.search(f"does not take .*{key}", self.story[-1])
        m.set([i], UP, new_process=True)
        self.eventually(self.status_problem)
        server = next(s for s in self.status["servers"] if s["id"] == i)
        in_effect = f"{key}={value}\n" in self.word(server, "conf")
        require(not self.uses_own_conf(i) or in_effect or (key == "clientPort" and is_reported), "the edit is ignored silently")

    def can_do_without(self, i: int) -> bool:
        m = self.model
        return m.is_healthy() and sum(m.weights.values()) > 2 * m.weights[i]

    def step_delete_folder(self) -> None:
        """Deletes the dataDir or the version-2 of one server, which then gets the data from the others."""
        i = self.some(1)[0]
        if not self.can_do_without(i):
            return
        self.do("kill", i)
        self.model.set([i], DOWN)
        self.check()
        folder = self.data_dir(i)
        self.delete(folder if folder != "." and self.random.random() < 0.5 else folder + "/version-2")
        self.do(*self.random.choice([["restart", i], ["heal"], ["up"]]))
        self.model.set([i], UP)

    def step_delete_all_version_2(self) -> None:
        for path in sorted(glob.glob(os.path.join(self.folder, "**", "version-2"), recursive=True), reverse=True):
            self.delete(path)
            self.model.writes = set()

    def zkserver(self, verb: str, cfg: str) -> int:
        done = subprocess.run([program("zkserver"), verb, cfg], cwd=self.folder, env=self.env, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, check=False)
        self.story.append(f"# zkserver {verb} {cfg}: {done.returncode}")
        return done.returncode

    def step_start_by_hand(self) -> None:
        """Starts a server on the dataDir of a member. It has ports of its own, so it finds no other server and changes no data."""
        m = self.model
        i = self.some(1)[0]
        if not m.is_healthy():
            return
        Run.ports_by_hand = taken = Run.ports_by_hand or [ports.take() for _ in range(6)]
        cfg = "by_hand.cfg"
        with open(os.path.join(self.folder, cfg), "w") as f:
            f.write(OWN_CONF.format(data=self.data_dir(i), port=0))
            f.writelines(f"server.{sid}=127.0.0.1:{taken[k]}:{taken[k + 3]}\n" for k, sid in enumerate((i, 98, 99)))

        goes_down = self.random.random() < 0.5
        self.do(*(["down"] if goes_down else ["stop", i]))
        m.set([i], DOWN)
        self.by_hand = cfg
        require(self.zkserver("start", cfg) == DONE, "the server does not start")
        if goes_down:
            m.stop()
            self.do("down", "--clean", expect={FAILED})
            require(self.zkserver("stop", cfg) == DONE, "`zkserver stop` does not find the server")
        else:
            self.do("restart", i, expect={FAILED})
            self.step_repair()
        self.by_hand = None

    # -- checks --

    def status_problem(self) -> str | None:
        m = self.model
        code, lines = self.ask("status")
        if code != (DONE if m.running else NOT_RUNNING):
            return f"`status` exits with {code}"
        self.status = lines[0] if m.running else {"servers": []}
        servers = {s["id"]: s for s in self.status["servers"]}
        shown = {i: shown_state(s) for i, s in servers.items()}
        pids = {i: s["pid"] for i, s in servers.items() if s["pid"]}
        self.seen_pids |= set(pids.values())

        for i, pid in m.pids.items():
            require(pids.get(i) == pid, f"the process of zoo{i} was replaced or has exited")
        if m.running and shown != m.states:
            return f"`status` shows {shown}, not {m.states}"
        for pid in self.seen_pids:
            expected = next((shown[i] for i in pids if pids[i] == pid), DOWN)
            if process_state(pid) != expected:
                return f"process {pid} is {process_state(pid)}, not {expected}"
        require(not m.running or not self.status["lost_writes"]["count"], f"a loss is reported: {self.status.get('lost_writes')}")
        if m.has_quorum() and (self.status["stopped_us"] or not all(servers[i]["serving"] for i in m.connected())):
            return f"there is a quorum, but the states are {[s['state'] for s in servers.values()]}: {self.status['stopped_text']}"
        if m.running and not m.has_quorum() and not self.status["stopped_us"]:
            return "there is no quorum, but `status` shows no outage"
        if any(s["state"] in ("stopping", "killing", "restarting", "starting") for s in servers.values()):
            return "a server is still starting or stopping"

        self.seen_pids = set(pids.values())
        m.pids = pids
        return None

    def why_problem(self) -> str | None:
        m = self.model
        code, lines = self.ask("why")
        require(code == (DONE if m.has_run else NOT_RUNNING) or not m.running and code == NOT_RUNNING, f"`why` exits with {code}")
        if code != DONE:
            return None
        why = lines[0]
        if why["well"] != m.is_healthy() or bool(why["remedies"]) == m.is_healthy():
            return f"`why` answers {why}"
        unexplained = {i for i in m.with_state(DOWN, PAUSED) if m.weights[i]} - {c["server"] for c in why["causes"]}
        return f"`why` does not explain {unexplained}: {why}" if m.running and unexplained else None

    def timeline_problem(self) -> str | None:
        code, incidents = self.ask("timeline", "--last", "1")
        require(code == DONE and incidents, f"`timeline` exits with {code}")
        last = {event["sid"]: shown_state(event["now"]) for event in incidents[-1]["facts"] if "now" in event}
        wrong = {i: state for i, state in last.items() if self.model.states.get(i, DOWN) != state}
        return f"`timeline` ends with {wrong}" if wrong else None

    def data_problem(self) -> str | None:
        """Reads the znodes from one server, and writes one more. After an error, the write is repeated."""
        m = self.model
        connected = [s for s in self.status["servers"] if s["id"] in m.connected()]
        name = f"w{self.written}"
        try:
            with wire.Conn(address_of(connected[self.written % len(connected)])) as c:
                c.connect()
                c.sync()
                found = set(c.children("/")) - {"zookeeper"}
                if m.has_other_data:
                    m.writes, m.has_other_data = found - {name}, False
                require(found - {name} == m.writes, f"lost writes: {m.writes - found}; unexpected znodes: {found - m.writes - {name}}")
                if name not in found:
                    c.create("/" + name)
                c.close_session()
        except (OSError, wire.Closed) as e:
            return f"there is a quorum, but a client gets {e!r}"
        m.writes.add(name)
        self.written += 1
        return None

    def check(self) -> None:
        self.eventually(self.status_problem)
        self.eventually(self.why_problem)
        if self.model.running:
            self.eventually(self.timeline_problem)
        if self.model.has_quorum():
            self.eventually(self.data_problem)
        require(not self.own_confs or self.read_files("confs/*") == self.own_confs, "the files in confs/ have changed")
        changed = self.user_files.changed()
        require(not changed, f"files of the user have changed: {changed}")
        self.user_files.spread()

    # -- the sequence --

    def choose_step(self) -> Callable[[], None]:
        steps = {self.step_up: 12, self.step_wrong_up: 2, self.step_without_cluster: 1, self.step_reset: 1, self.step_clean: 0.5,
                 self.step_edit_conf: 1, self.step_delete_all_version_2: 1}
        if self.model.has_run:
            steps[self.step_repair] = 2
        if self.model.running:
            steps = {self.step_signal: 10, self.step_down: 7, self.step_two_at_once: 3, self.step_change_members: 3, self.step_repair: 2,
                     self.step_timed_fault: 2, self.step_heal: 2, self.step_up_again: 2, self.step_change_setting: 2, self.step_isolate: 1, self.step_other_fault: 2,
                     self.step_save: 1, self.step_reset: 1, self.step_lose_data: 1, self.step_kill_supervisor: 1, self.step_clean: 0.3,
                     self.step_edit_conf: 5, self.step_delete_folder: 3, self.step_start_by_hand: 2,
                     self.step_edit_folder: 5, self.step_wrong_edit: 4, self.step_edit_all_folders: 4}
        return self.random.choices(list(steps), list(steps.values()))[0]

    def play(self) -> None:
        for _ in range(STEPS):
            before = len(self.story)
            self.choose_step()()
            if len(self.story) > before:
                self.check()
            if self.refusal and self.follows_refusals:
                self.step_follow_refusal(*self.refusal)
                self.check()

        # The last writes must survive the last faults.
        if self.model.has_run and not self.model.has_quorum():
            self.step_repair()
            self.check()

    def stop(self) -> None:
        super().stop()
        if self.by_hand:
            self.zkserver("stop", self.by_hand)
