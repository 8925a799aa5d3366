"""Records a random outage of real Apache ZooKeeper servers: outage_recorder.py SEED FOLDER [--rolling]

The folder gets the complete log of each server, and truth.json with the injected faults and with each attempt to write. The seed determines
the release, the ensemble and the faults. The program needs a network namespace of its own, which tests/outages/judge creates."""
from __future__ import annotations

import contextlib
import dataclasses
import heapq
import json
import os
import random
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import ensemble
import wire
from releases import PREVIOUS, REFERENCE

RELEASES = ("3.5.10", "3.7.2", PREVIOUS, REFERENCE)
SYNC_LIMIT = 5
RECONFIG = 16  # the operation of the client protocol
WRITE_INTERVAL_S = 0.2
RECOVERY_LIMIT_S = 180
READINESS_LIMIT_S = 30  # a rolling restart continues after this time, although the last server does not serve
CONNECTION_ERRORS = (OSError, AssertionError, wire.Closed)

# A fault yields the seconds until its next step, so that several faults can overlap in one thread.
Steps = Iterator[float]


@dataclasses.dataclass
class Attempt:
    """One attempt to write. If it was acknowledged, the ensemble committed a write between the two times."""

    server: int
    began: float
    ended: float
    zxid: int | None  # None: not acknowledged


class Writer(threading.Thread):
    """Writes through one server. Each server has a writer, so that no time is lost in a search for a server that works."""

    def __init__(self, member: ensemble.Member) -> None:
        super().__init__(daemon=True)
        self.member = member
        self.attempts: list[Attempt] = []
        self.connection: wire.Conn | None = None
        self.session: wire.Session | None = None

    def write(self) -> int:
        """Returns the zxid of an acknowledged write, or raises one of CONNECTION_ERRORS."""
        if not self.connection:
            self.connection = wire.Conn(self.member.address, timeout=60)
            session = self.connection.resume(self.session) if self.session else self.connection.connect(timeout=60000)
            self.session = session if session.timeout > 0 else None
        return int(self.connection.ok(wire.SET, wire.set_data("/", b"")).zxid)

    def run(self) -> None:
        while True:
            began, zxid = time.time(), None
            try:
                zxid = self.write()
            except CONNECTION_ERRORS:
                if self.connection:
                    self.connection.drop()
                self.connection = None
            self.attempts.append(Attempt(self.member.sid, began, time.time(), zxid))
            time.sleep(WRITE_INTERVAL_S)

    def has_written_since(self, moment: float) -> bool:
        return any(attempt.zxid and attempt.began > moment for attempt in self.attempts[-1:])


class Network:
    """Drops packets between servers. Server A resolves the name of server B to 127.0.A.B, so an address identifies a link."""

    def __init__(self) -> None:
        if subprocess.check_output(["ip", "link", "show", "up"]).strip():
            sys.exit("the recorder needs a network namespace of its own; run tests/outages/judge")
        self.partitions = 0
        self.run("ip", ["link set lo up", "link add name sink type veth peer name drain", "link set sink up", "link set drain up"])
        self.run("tc", ["qdisc add dev lo ingress"])

    @staticmethod
    def run(program: str, commands: list[str]) -> None:
        subprocess.run([program, "-batch", "-"], input="\n".join(commands) + "\n", text=True, check=True)

    @staticmethod
    def address(client: int, server: int) -> str:
        return f"127.0.{client}.{server}"

    def partition(self, side: list[int], others: list[int]) -> int:
        """Returns the number that heal() takes."""
        self.partitions += 1
        links = [self.address(*pair) for a in side for b in others for pair in ((a, b), (b, a))]
        rule = f"filter add dev lo ingress prio {self.partitions} protocol ip u32 match ip"
        self.run("tc", [f"{rule} {end} {link}/32 action mirred egress redirect dev sink" for link in links for end in ("src", "dst")])
        return self.partitions

    def heal(self, partition: int) -> None:
        self.run("tc", [f"filter del dev lo ingress prio {partition}"])


class Disks:
    """Stalls the fsyncs of single servers."""

    def __init__(self, folder: str) -> None:
        self.library = Path(folder, "stalled_disk.so")
        source = Path(__file__).resolve().parent.parent / "outages" / "stalled_disk.c"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", self.library, source], check=True)

    @staticmethod
    def marker(member: ensemble.Member) -> Path:
        """Returns the file that exists while the disk of a server stalls."""
        return Path(member.folder, "stalled")

    def environment(self, member: ensemble.Member) -> dict[str, str]:
        """LD_PRELOAD cannot contain a space, so the path is relative to the folder in which the servers run."""
        return {**os.environ, "LD_PRELOAD": f"./{self.library.name}", "STALLED_DISK": str(self.marker(member))}


def release_of(seed: int) -> str:
    return RELEASES[seed % len(RELEASES)]


class Recording:
    """An ensemble with its writers, and the list of all actions on it."""

    def __init__(self, seed: int) -> None:
        self.seed = seed
        self.random = random.Random(seed)
        self.tick_ms = self.random.choice((1000, 2000))
        self.timeout_s = SYNC_LIMIT * self.tick_ms / 1000
        self.actions: list[dict[str, object]] = []
        self.network = Network()

        options = {"tickTime": self.tick_ms, "initLimit": 10, "syncLimit": SYNC_LIMIT, "forceSync": "yes", "preAllocSize": 256,
                   "reconfigEnabled": "true", "skipACL": "yes", "standaloneEnabled": "false", "quorumListenOnAllIPs": "true"}
        self.ensemble = ensemble.Ensemble(self.random.choice((3, 5)), observers=self.random.choice((0, 0, 0, 1, 2)), options=options)
        self.members: list[ensemble.Member] = list(self.ensemble.members)  # without those that `reconfig` has removed
        self.disks = Disks(self.ensemble.folder)
        self.writers = [Writer(member) for member in self.members]
        for member in self.members:
            self.configure(member)

    def configure(self, member: ensemble.Member) -> None:
        """Replaces the addresses of the servers by host names."""
        member.engine, member.release = "apache", release_of(self.seed)
        Path(member.folder, "hosts").write_text("".join(f"{Network.address(member.sid, m.sid)} {m.name}\n" for m in self.members))
        lines = [line for line in Path(member.cfg).read_text().splitlines() if not line.startswith("server.")]
        Path(member.cfg).write_text("\n".join(lines + [server_line(m, m.observer) for m in self.members]) + "\n")

    @contextlib.contextmanager
    def action(self, name: str, members: list[ensemble.Member]) -> Iterator[None]:
        """Records an action with the times before and after it, because the recorder can be delayed on a busy machine."""
        began = time.time()
        yield
        self.actions.append({"action": name, "servers": [m.sid for m in members], "began": began, "ended": time.time()})

    def start(self, member: ensemble.Member) -> None:
        if member in self.members and not member.running():
            self.ensemble.properties = (f"jdk.net.hosts.file={member.folder}/hosts", "user.timezone=UTC", "zookeeper.jmx.log4j.disable=true",
                                        "org.slf4j.simpleLogger.dateTimeFormat=yyyy-MM-dd HH:mm:ss,SSS")
            with self.action("start", [member]):
                member.start(self.disks.environment(member))

    def kill(self, members: list[ensemble.Member]) -> None:
        """Kills the servers at once."""
        running = [member for member in members if member.running()]
        with self.action("kill", running):
            for member in running:
                member.process.kill()
            for member in running:
                member.kill()

    def targets(self, choice: random.Random) -> list[ensemble.Member]:
        """Returns up to a majority of the servers. The leader is among them in more than half of the cases."""
        members = choice.sample(self.members, len(self.members))
        if choice.random() < 0.5:
            members.sort(key=lambda member: member.mode() != "leader")
        return members[:choice.choice((1, 1, 2, len(members) // 2 + 1))]

    def wait_for_writes(self) -> None:
        """Waits until each member has acknowledged a new write."""
        now, writers = time.time(), [writer for writer in self.writers if writer.member in self.members]
        ensemble.wait_for("writes through all servers", lambda: all(w.has_written_since(now) for w in writers), RECOVERY_LIMIT_S, 0.2)


def server_line(member: ensemble.Member, is_observer: bool) -> str:
    role = "observer" if is_observer else "participant"
    return f"server.{member.sid}={member.name}:{member.quorum_port}:{member.election_port}:{role};{member.hosts}"


# --- the faults ---

def crash(recording: Recording, choice: random.Random) -> Steps:
    targets = recording.targets(choice)
    for member in targets:
        recording.kill([member])
        yield choice.uniform(0, 5)
    for member in targets:
        yield choice.uniform(1, 10)
        recording.start(member)


def power_failure(recording: Recording, choice: random.Random) -> Steps:
    recording.kill(recording.members)
    yield choice.uniform(2, 15)
    for member in choice.sample(recording.members, len(recording.members)):
        recording.start(member)
        yield choice.uniform(0, 6)


def hasty_restart(recording: Recording, choice: random.Random) -> Steps:
    """Restarts each server, and does not wait until the previous one has rejoined."""
    for member in choice.sample(recording.members, len(recording.members)):
        recording.kill([member])
        yield choice.uniform(0, 1)
        recording.start(member)
        yield choice.uniform(0, 2)


def rolling_restart(recording: Recording, choice: random.Random) -> Steps:
    """Restarts each server as a deployment does. It waits for a write through the restarted server, for a fixed time, or hardly at all."""
    pace = choice.choice(("write", "fixed", "hasty"))
    for writer in choice.sample(recording.writers, len(recording.writers)):
        recording.kill([writer.member])
        yield choice.choice((0, choice.uniform(0, 3)))
        recording.start(writer.member)

        started = time.time()
        while pace == "write" and not writer.has_written_since(started) and time.time() < started + READINESS_LIMIT_S:
            yield WRITE_INTERVAL_S
        yield choice.uniform(3, 6) if pace == "fixed" else choice.uniform(0, 2)


def freeze(recording: Recording, choice: random.Random) -> Steps:
    """Pauses servers for more than syncLimit ticks. A shorter pause leaves no line in any log."""
    targets = [member for member in recording.targets(choice) if member.running() and not member.paused]
    with recording.action("pause", targets):
        for member in targets:
            member.pause()
    yield recording.timeout_s + choice.uniform(3, 10)

    targets = [member for member in targets if member.running() and member.paused]
    with recording.action("resume", targets):
        for member in targets:
            member.resume()


def partition(recording: Recording, choice: random.Random) -> Steps:
    side = recording.targets(choice)
    with recording.action("partition", side):
        number = recording.network.partition([m.sid for m in side], [m.sid for m in recording.ensemble.members if m not in side])
    yield recording.timeout_s + choice.uniform(3, 10)

    with recording.action("heal", side):
        recording.network.heal(number)


def stall(recording: Recording, choice: random.Random) -> Steps:
    """Stalls disks for less or more than syncLimit ticks. In half of the cases, another server is down meanwhile."""
    targets = [member for member in recording.targets(choice) if not Disks.marker(member).exists()]
    others = [member for member in recording.members if member not in targets]
    down = choice.sample(others, min(len(others), choice.randint(0, 1)))
    recording.kill(down)
    yield choice.uniform(1, 5)

    with recording.action("stall", targets):
        for member in targets:
            Disks.marker(member).touch()
    yield choice.uniform(6, recording.timeout_s + 15)

    with recording.action("flush", targets):
        for member in targets:
            Disks.marker(member).unlink()
    for member in down:
        yield choice.uniform(1, 5)
        recording.start(member)


def reconfig(recording: Recording, choice: random.Random) -> Steps:
    """Makes the observers voters. Without observers, it removes voters and stops them. A crash then tests the new quorum."""
    joining = [member for member in recording.members if member.observer]
    leaving = [] if joining else choice.sample(recording.members, (len(recording.members) - 1) // 2)
    request = (wire.buf(",".join(server_line(member, False) for member in joining) or None)
               + wire.buf(",".join(str(member.sid) for member in leaving) or None) + wire.buf(None) + wire.q(-1))

    # The request fails during an outage. Its result is unknown then, so no server is stopped.
    is_committed = False
    contact = choice.choice([member for member in recording.members if member not in leaving + joining])
    with recording.action("reconfig", joining + leaving), contextlib.suppress(*CONNECTION_ERRORS), wire.Conn(contact.address, 3) as client:
        client.connect()
        is_committed = client.err(RECONFIG, request) == 0
    yield choice.uniform(2, 5)

    if is_committed:
        recording.members = [member for member in recording.members if member not in leaving]
        recording.kill(leaving)
        for member in joining:
            member.observer = False
    yield choice.uniform(2, 5)
    yield from crash(recording, choice)


FAULTS: tuple[Callable[[Recording, random.Random], Steps], ...] = (crash, power_failure, hasty_restart, freeze, partition, stall, reconfig)


def inject(recording: Recording, is_rolling: bool) -> list[str]:
    """Runs one to three faults to their end, and returns their names. is_rolling: a rolling restart and at most one other fault."""
    choice = recording.random
    if is_rolling:
        faults = [rolling_restart, *choice.choices((crash, freeze, partition, stall), k=choice.randint(0, 1))]
    else:
        faults = choice.choices(FAULTS, k=choice.randint(1, 3))
    due, waiting = time.monotonic() + recording.timeout_s + 2, []
    for number, fault in enumerate(faults):
        waiting.append((due, number, fault(recording, random.Random(choice.random()))))
        due += choice.uniform(1, 10 if is_rolling else 30)

    while waiting:
        due, number, steps = heapq.heappop(waiting)
        time.sleep(max(0, due - time.monotonic()))
        delay = next(steps, None)
        if delay is not None:
            heapq.heappush(waiting, (time.monotonic() + delay, number, steps))
    return [fault.__name__ for fault in faults]


def record(seed: int, folder: Path, is_rolling: bool) -> None:
    recording = Recording(seed)
    observers = [member.sid for member in recording.members if member.observer]
    for writer in recording.writers:
        recording.start(writer.member)
        writer.start()
    recording.wait_for_writes()

    # An ensemble that does not recover is a valid recording.
    faults = inject(recording, is_rolling)
    with contextlib.suppress(ensemble.Timeout):
        recording.wait_for_writes()

    # The logs are copied while the servers run, because their end would be another outage.
    attempts = [dataclasses.astuple(attempt) for writer in recording.writers for attempt in list(writer.attempts)]
    truth = {"seed": seed, "release": release_of(seed), "tick_ms": recording.tick_ms, "servers": len(recording.writers),
             "observers": observers, "faults": faults, "actions": recording.actions, "ended": time.time(), "attempts": attempts}
    folder.mkdir(parents=True, exist_ok=True)
    for member in recording.ensemble.members:
        (folder / f"zk{member.sid}.log").write_bytes(Path(member.log).read_bytes())
    (folder / "truth.json").write_text(json.dumps(truth) + "\n")


if __name__ == "__main__":
    record(int(sys.argv[1]), Path(sys.argv[2]), "--rolling" in sys.argv[3:])
