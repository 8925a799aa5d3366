"""One trial with a damaged disk: a follower lags, one file of another server is damaged, and these two servers start first.

The trial uses neither the launcher nor the store's code. A client compares the znodes at the end with its acknowledged writes."""
from __future__ import annotations

import dataclasses
import os
import pathlib
import random

import wire
from ensemble import Ensemble, Member, wait_for

SECTOR = 512


@dataclasses.dataclass
class Outcome:
    story: str
    is_refused: bool
    lost: int


def write(member: Member, rnd: random.Random, acknowledged: dict[str, bytes]) -> None:
    """Leaves the session open, so that the last transaction in the log is a write."""
    with wire.Conn(member.address) as client:
        client.connect(timeout=60000)
        for _ in range(rnd.randint(5, 60)):
            path, data = f"/n{len(acknowledged)}", b"%x" % rnd.getrandbits(rnd.choice([32, 800, 24000]))
            client.create(path, data)
            acknowledged[path] = data


def damage(member: Member, rnd: random.Random) -> str:
    """Damages one file before the zeros with which a server extends it in advance. Returns a description."""
    files = [file for file in sorted(pathlib.Path(member.folder, "version-2").iterdir()) if file.stat().st_size > 0]
    files = [file for file in files if not file.name.startswith("snapshot.-2")]  # it contains no data
    is_log = [file.name.startswith("log.") and not file.name.endswith("-shm") for file in files]
    file, = rnd.choices(files, [8 if log else 1 for log in is_log])
    with file.open("r+b") as f:
        content = f.read()
        at = rnd.randrange(max(len(content.rstrip(b"\0")), 1))
        kind = rnd.choice(["bit", "zeros", "cut"])
        if kind == "bit":
            os.pwrite(f.fileno(), bytes([content[at] ^ 1 << rnd.randrange(8)]), at)
        elif kind == "zeros":
            at -= at % SECTOR
            os.pwrite(f.fileno(), bytes(min(SECTOR, len(content) - at)), at)
        else:
            f.truncate(at)
    return f"{kind} at {at} of {file.name}"


def count_lost(member: Member, acknowledged: dict[str, bytes]) -> int:
    with wire.Conn(member.address) as client:
        client.connect()
        client.sync()
        return sum(not client.exists(path) or client.get(path)[0] != data for path, data in acknowledged.items())


def play(ensemble: Ensemble, rnd: random.Random) -> Outcome:
    acknowledged: dict[str, bytes] = {}
    write(ensemble.start().leader(), rnd, acknowledged)
    if rnd.random() < 0.5:  # the logs get a second epoch
        for member in ensemble.members:
            member.stop()
        ensemble.start()

    lagging = rnd.choice(ensemble.followers())
    lagging.stop()
    write(ensemble.leader(), rnd, acknowledged)
    damaged, intact = rnd.sample([member for member in ensemble.members if member is not lagging], 2)
    end = rnd.choice([Member.kill, Member.kill, Member.stop])
    end(damaged)
    end(intact)
    story = f"{end.__name__}, {damage(damaged, rnd)}"

    lagging.start()
    damaged.start()
    wait_for(f"a refusal or a leader after: {story}", lambda: not damaged.running() or (damaged.mode() and lagging.mode()))
    is_refused = not damaged.running()
    if is_refused:
        damaged.kill()

    intact.start()
    ensemble.wait_serving()
    return Outcome(story, is_refused, max(count_lost(member, acknowledged) for member in ensemble.members if member.running()))


def run(seed: int) -> Outcome:
    rnd = random.Random(seed)
    ensemble = Ensemble(3, options={"snapCount": rnd.choice([40, 100000]), "forceSync": rnd.choice(["yes", "no"]), "preAllocSize": 1024})
    try:
        return play(ensemble, rnd)
    finally:
        for member in ensemble.members:
            member.kill()
        ensemble.close()
