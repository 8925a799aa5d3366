"""One trial with several damaged disks: each is damaged at a known write, and the trial then runs `heal` and the printed advice.

Before the damage, a server may be stopped or isolated, and miss writes and elections. A client stays connected, and must be accepted afterwards.

The trial reads the files itself to find the longest readable history. It uses neither the plan nor the store's code."""
from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import random
import shutil
import signal
import sqlite3
import subprocess
import tempfile
from pathlib import Path
from typing import Any

import advice
import jvm
import wire
from ensemble import DEADLINE, ENGINE, package_flags, program, wait_for

IS_APACHE = ENGINE == "apache"


@dataclasses.dataclass
class Outcome:
    story: str
    lost: int


def check(condition: object, story: list[str], problem: str) -> None:
    if not condition:
        raise AssertionError(f"{problem}, after: {', '.join(story)}")


def path_of(number: int) -> str:
    return f"/write{number:03}"


class Cluster:
    """A cluster of the launcher. `zxids` has the zxid of each acknowledged write."""

    def __init__(self, folder: str) -> None:
        self.folder = Path(folder, "c")
        self.folder.mkdir()
        self.zxids: list[int] = []
        self.story: list[str] = []
        self.away: int | None = None  # the server that is stopped or isolated
        self.client: tuple[wire.Conn, wire.Session, int] | None = None  # with the last zxid that it has seen
        self.env = {key: value for key, value in os.environ.items() if not key.startswith(("PSEUDO_CLUSTER", "ZOOKEEPER_"))}
        self.env.update(HOME=folder, XDG_STATE_HOME=folder, XDG_RUNTIME_DIR=folder, PSEUDO_CLUSTER_ZKSERVER=program("zkserver"))
        if IS_APACHE:
            self.env.update(jvm.launcher_variables(package_flags()))

    def command(self, line: str) -> list[str]:
        return [program("pseudo-cluster"), "-C", str(self.folder), *line.split()]

    def run(self, line: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self.command(line), env=self.env, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=10 * DEADLINE, check=False)

    def do(self, line: str) -> None:
        self.story.append(line)
        done = self.run(line)
        check(done.returncode == 0, self.story, done.stdout + done.stderr)

    def status(self) -> Any:
        return json.loads(self.run("status --json").stdout)

    def connect(self, row: Any) -> wire.Conn:
        host, port = row["client"].split(":")
        client = wire.Conn((host, int(port)))
        client.connect(timeout=60000)
        return client

    def serving(self) -> Any:
        return next(row for row in self.status()["servers"] if row["serving"] and row["id"] != self.away)

    def keep_client(self) -> None:
        client = self.connect(self.serving())
        client.sync()
        self.client = client, client.session, max(self.zxids[-1], int(self.serving()["zxid"], 16))

    def write(self, count: int) -> None:
        with self.connect(self.serving()) as client:
            for _ in range(count):
                client.create(path_of(len(self.zxids)))
                self.zxids.append(client.exists(path_of(len(self.zxids))).czxid)
        self.story.append(f"{count} writes")

    def files(self, server: int) -> Path:
        return self.folder / f"data/zoo{server}/version-2"

    def in_snapshot(self, server: int) -> int:
        """Returns the number of writes in the newest snapshot."""
        newest = max((int(file.name.split(".")[1], 16) for file in self.files(server).glob("snapshot.[0-9a-f]*") if file.suffix != ".tmp"), default=0)
        return sum(zxid <= newest for zxid in self.zxids)

    def logged(self, server: int) -> set[str]:
        """Returns the paths of the writes that the logs show. SQLite ends a write-ahead log at its first invalid frame."""
        if IS_APACHE:
            content = b"".join(file.read_bytes() for file in self.files(server).glob("log.*"))
            return {path_of(n) for n in range(len(self.zxids)) if path_of(n).encode() in content}

        with tempfile.TemporaryDirectory() as copy:
            for file in self.files(server).glob("log.sqlite*"):
                if not file.name.endswith("-shm"):
                    shutil.copy(file, copy)
            with contextlib.closing(sqlite3.connect(Path(copy, "log.sqlite"))) as db:
                try:
                    return {path for path, in db.execute("select path from log where sum != 1")}
                except sqlite3.DatabaseError:
                    return set()

    def readable(self, server: int) -> int:
        """Returns the number of writes before the first one that is missing or damaged."""
        count, logged = self.in_snapshot(server), self.logged(server)
        while path_of(count) in logged:
            count += 1
        return count

    def damage(self, server: int, number: int, cuts: bool) -> None:
        """Damages the record of a write, in the file that has it first."""
        path = path_of(number)
        self.story.append(f"{'cut' if cuts else 'flip'} zoo{server} at {path}")
        for file in self.files(server).glob("log.*" if IS_APACHE else "log.sqlite-wal"):
            at = file.read_bytes().find(path.encode())
            if at < 0:
                continue
            with file.open("r+b") as opened:
                os.pwrite(opened.fileno(), b".", at)
                if cuts:
                    opened.truncate(at + 1)
            return

        with contextlib.closing(sqlite3.connect(self.files(server) / "log.sqlite")) as db, db:
            db.execute("update log set sum = 1 where path = ?", [path])

    def contents(self, servers: list[int]) -> dict[Path, bytes]:
        return {file: file.read_bytes() for server in servers for file in self.files(server).glob("log.*") if not file.name.endswith("-shm") and file.stat().st_size}


def prepare(cluster: Cluster, rnd: random.Random) -> int:
    """Writes a history, and stops all servers except an isolated one. Returns the number of servers."""
    voters, observers = 3 if IS_APACHE else rnd.choice([3, 3, 5]), int(rnd.random() < 0.3)
    options = "--engine apache --timeout 180s --set preAllocSize=64" if IS_APACHE else rnd.choice(["--fast", "--fast", ""])
    cluster.do(f"up {voters} --observers {observers} {options}")
    cluster.write(rnd.randint(2, 15))
    if rnd.random() < 0.3:
        cluster.do("restart all --timeout 180s")
    if not IS_APACHE and rnd.random() < 0.3:
        cluster.do("snapshot")
    cluster.write(rnd.randint(3, 10))
    absence = rnd.choice(["stop", "stop", "isolate", "isolate", None, None])
    if absence:
        cluster.away = rnd.choice([row["id"] for row in cluster.status()["servers"] if row["role"] == "follower"])
        cluster.do(f"cli -server {cluster.away} sync /")
        cluster.do(f"{absence} {cluster.away} --timeout 180s")

    elections = rnd.choice([0, 1, 2]) if absence else 0
    if not elections or rnd.random() < 0.5:
        cluster.write(rnd.randint(3, 10))
    for _ in range(elections):
        cluster.do("restart leader --timeout 180s")
    cluster.keep_client()

    stopped = [str(server) for server in range(1, voters + observers + 1) if server != cluster.away]
    cluster.do(f"{rnd.choice(['kill', 'kill', 'stop'])} {','.join(stopped)} --timeout 180s")
    return voters + observers


def is_isolating(cluster: Cluster) -> bool:
    return bool(cluster.status()["faults"])


def spoil(cluster: Cluster, servers: int, rnd: random.Random) -> list[int]:
    """Damages disks of stopped servers, and sometimes empties a further one. Returns the damaged servers.

    Beside an isolated server, the emptied one starts again. The two would elect a leader as soon as the isolation ends."""
    damaged = []
    order = rnd.sample([row["id"] for row in cluster.status()["servers"] if not row["pid"]], k=servers - is_isolating(cluster))
    wanted = rnd.randint(1, len(order) - 1) if is_isolating(cluster) else rnd.randint(2, servers)
    for server in order:
        first, end = cluster.in_snapshot(server), cluster.readable(server)
        if len(damaged) < wanted and first < end:
            cluster.damage(server, rnd.randrange(first, end), cuts=not IS_APACHE and rnd.random() < 0.3)
            damaged.append(server)

    intact = [server for server in order if server not in damaged]
    if intact and is_isolating(cluster) and rnd.random() < 0.7:
        cluster.do(f"lose-data {intact[0]} --timeout 180s")
    elif intact and rnd.random() < 0.3:
        cluster.story.append(f"empty zoo{intact[0]}")
        shutil.rmtree(cluster.files(intact[0]))
    return damaged


def heal_and_crash(cluster: Cluster, rnd: random.Random) -> None:
    """Kills the supervisor after it has announced its plan, and a random number of changes have appeared in the folders."""
    supervisor, changes = cluster.status()["supervisor"], rnd.randrange(12)
    cluster.story.append(f"heal --accept-loss, crash after {changes} changes")
    with subprocess.Popen(cluster.command("heal --accept-loss"), env=cluster.env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as heal:
        before: list[Any] = []
        while changes and heal.poll() is None:
            now = list(os.walk(cluster.folder / "data"))
            changes -= now != before and any("damaged" in folder for folder, _, _ in now)
            before = now
        os.kill(supervisor, signal.SIGKILL)
    cluster.run("down")


def follow(cluster: Cluster, source: str, printed: str) -> None:
    """Runs the last command that `why` or `status` prints, or that of a failed command."""
    cluster.story.append(f"the advice of {source}")
    lines = advice.lines_of(cluster.run(source).stdout if source in ("why", "status") else printed)
    check(lines, cluster.story, f"there is no advice in {printed!r}")
    done = advice.paste(lines[-1], cluster.env)
    check(done.returncode == 0, cluster.story, f"`{lines[-1]}` fails: {done.stdout}{done.stderr}")


def has_queued_writes(cluster: Cluster) -> bool:
    """The relay of an isolated Apache follower keeps the leader's proposals, and delivers them if the follower is still connected at `heal`."""
    status = cluster.status()
    return IS_APACHE and bool(status["faults"]) and any(row["serving"] for row in status["servers"] if row["id"] == cluster.away)


def recover(cluster: Cluster, damaged: list[int], losses: range, rnd: random.Random) -> range:
    """Runs `heal`, which must either suffice, or announce one of the possible losses and change no disk. Returns those that remain possible."""
    before = cluster.contents(damaged)
    cluster.story.append("heal")
    healed = cluster.run("heal --all --timeout 180s")
    check(healed.returncode in {lost > 0 for lost in losses}, cluster.story, f"{losses[-1]} writes are unreadable, but: {healed.stdout}{healed.stderr}")
    if healed.returncode == 0:
        return range(1)

    check(cluster.contents(damaged) == before and not list(cluster.folder.glob("data/*/damaged-*")), cluster.story, "a disk has changed")
    plan = wait_for("the plan", lambda: cluster.status().get("recovery")) if len(losses) > 1 else cluster.status()["recovery"]
    is_right = plan["count"] in losses and plan["loss"] == ("known" if plan["count"] else "none")
    check(is_right, cluster.story, f"{losses[-1]} writes are unreadable, but the plan is {plan}")
    follow(cluster, rnd.choice(["heal", "why", "status"]), healed.stderr)
    return range(losses.start, plan["count"] + 1)


def verify(cluster: Cluster, losses: range) -> int:
    """Returns the number of lost writes, on which all servers and the verdict must agree."""
    status = cluster.status()
    for row in status["servers"]:
        check(row["serving"], cluster.story, f"{row['name']} is {row['state']}")
        with cluster.connect(row) as client:
            client.sync()
            found = [bool(client.exists(path_of(n))) for n in range(len(cluster.zxids))]
        lost = found.count(False)
        is_right = lost in losses and found == sorted(found, reverse=True)
        check(is_right, cluster.story, f"{len(found) - losses[-1]} writes were readable, but {row['name']} has {sum(found)}")
        losses = range(lost, lost + 1)

    assert cluster.client
    _, session, seen = cluster.client
    host, port = status["servers"][0]["client"].split(":")
    with wire.Conn((host, int(port))) as client:
        try:
            client.resume(session, last_zxid=seen)  # the session may have expired, but the server must answer
        except (wire.Closed, ConnectionError):
            check(False, cluster.story, f"a client that has seen {seen:#x} is refused at {status['servers'][0]['zxid']}")

    verdict, lost = status["lost_writes"], losses[-1]
    check((verdict["count"], verdict["exact"]) == (lost, True), cluster.story, f"{lost} writes are lost, but the verdict is {verdict}")
    return lost


def play(cluster: Cluster, rnd: random.Random) -> Outcome:
    servers = prepare(cluster, rnd)
    damaged = spoil(cluster, servers, rnd)
    unreadable = len(cluster.zxids) - max(cluster.readable(server) for server in range(1, servers + 1))
    losses = range(0 if has_queued_writes(cluster) else unreadable, unreadable + 1)
    if rnd.random() < 0.5:  # as in the fixtures; it is no consent
        cluster.env["PSEUDO_CLUSTER_ALLOW_LOSS"] = "1"

    way = rnd.choice(["heal", "heal", "crash", "up"])
    if way == "crash":
        heal_and_crash(cluster, rnd)
    if way == "up":
        cluster.do("down")

    if way == "heal":
        losses = recover(cluster, damaged, losses, rnd)
    else:
        cluster.story.append("up")
        started = cluster.run("up --timeout 180s")
        if started.returncode != 0 and advice.lines_of(started.stderr):
            follow(cluster, "up", started.stderr)

    lost = verify(cluster, losses)
    return Outcome(", ".join(cluster.story), lost)


def run(seed: int) -> Outcome:
    """Raises AssertionError if a check fails."""
    with tempfile.TemporaryDirectory(prefix="pseudo-cluster-recovery-") as folder:
        cluster = Cluster(folder)
        try:
            return play(cluster, random.Random(seed))
        finally:
            if cluster.client:
                cluster.client[0].sock.close()
            cluster.run("down")
