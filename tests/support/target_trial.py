"""One trial of `heal TARGET`: servers are cut off, damaged and emptied, and the trial then removes the faults of a few servers at a time.

The trial keeps its own list of cut links, and reads the writes from the files. It does not rate servers, as the plan of a recovery does.
A command may refuse only if a write is on no disk, and if it would reconnect a majority. Each server that serves must have each write."""
from __future__ import annotations

import contextlib
import dataclasses
import itertools
import random
import tempfile
from typing import Callable

import wire
from ensemble import wait_for
from recovery_trial import IS_APACHE, Cluster, Outcome, check, path_of, verify

TIMEOUT = "--timeout 180s" if IS_APACHE else "--timeout 40s"


def listed(servers: set[int]) -> str:
    return ",".join(map(str, sorted(servers)))


@dataclasses.dataclass
class Model:
    """The faults that the trial has injected."""

    servers: set[int]
    isolated: set[int] = dataclasses.field(default_factory=set)
    parted: set[frozenset[int]] = dataclasses.field(default_factory=set)
    with_slow_clients: set[int] = dataclasses.field(default_factory=set)
    damaged: set[int] = dataclasses.field(default_factory=set)
    unreadable: int = 0  # the number of writes that no disk has
    has_consent: bool = False

    def cut_off(self) -> set[int]:
        return self.isolated.union(*self.parted)

    def healed(self, targets: set[int]) -> Model:
        parted = {pair for pair in self.parted if not pair & targets}
        return dataclasses.replace(self, isolated=self.isolated - targets, parted=parted, with_slow_clients=self.with_slow_clients - targets)

    def majority_around(self, leader: int, running: set[int]) -> set[int]:
        """Returns the running servers that can reach the leader, or no servers if they are a minority."""
        peers = {peer for peer in running if not {peer, leader} & self.isolated and frozenset({peer, leader}) not in self.parted}
        return peers if leader in running and 2 * len(peers) > len(self.servers) else set()

    def has_mesh(self, running: set[int]) -> bool:
        """Returns true if a majority runs, and each of its servers reaches each other one."""
        groups = map(set, itertools.combinations(running, len(self.servers) // 2 + 1))
        return any(all(group <= self.majority_around(server, running) for server in group) for group in groups)


def running_servers(cluster: Cluster) -> set[int]:
    return {row["id"] for row in cluster.status()["servers"] if row["pid"]}


def sync(cluster: Cluster, servers: set[int]) -> None:
    for server in servers:
        done = cluster.run(f"cli -server {server} sync /")
        check(done.returncode == 0, cluster.story, done.stderr)


def cut(cluster: Cluster, model: Model, servers: set[int], rnd: random.Random) -> None:
    """Cuts the servers off from all other ones."""
    others = model.servers - servers
    pairs = {frozenset({server, other}) for server in servers for other in others}
    if rnd.random() < 0.6 or pairs <= model.parted:
        cluster.do(f"isolate {listed(servers)} {TIMEOUT}")
        model.isolated |= servers
    else:
        cluster.do(f"partition {listed(servers)} / {listed(others)} {TIMEOUT}")
        model.parted |= pairs


def prepare(cluster: Cluster, rnd: random.Random) -> tuple[Model, set[int]]:
    """Writes a history of which a minority misses the end. Returns the model, and the servers that have each write."""
    size = 3 if IS_APACHE else rnd.choice([3, 3, 5])
    model = Model(set(range(1, size + 1)))
    cluster.do(f"up {size} --tick 200ms " + (f"--engine apache {TIMEOUT} --set preAllocSize=64" if IS_APACHE else "--fast"))
    cluster.write(rnd.randint(2, 6))
    sync(cluster, model.servers)

    behind = set(rnd.sample(sorted(model.servers), k=rnd.randint(1, size // 2)))
    cut(cluster, model, behind, rnd)
    wait_for("the minority to stop serving", lambda: not any(row["serving"] for row in cluster.status()["servers"] if row["id"] in behind))
    cluster.write(rnd.randint(2, 6))
    cluster.keep_client()
    sync(cluster, model.servers - behind)
    return model, model.servers - behind


def spoil(cluster: Cluster, model: Model, current: set[int], rnd: random.Random) -> None:
    """Empties a minority of the current servers, and gives each other one a random fault. No leader with older data is possible yet."""
    emptied = rnd.sample(sorted(current), k=rnd.randint(1, len(model.servers) // 2))
    for server in sorted(current):
        fault = rnd.choice(["none", "none", "cut"] if server in emptied else ["none", "cut", "cut", "kill", "damage", "damage"])
        if fault == "cut":
            cut(cluster, model, {server}, rnd)
        if fault in ("kill", "damage"):
            cluster.do(f"kill {server} {TIMEOUT}")
        if fault == "damage" and cluster.in_snapshot(server) < cluster.readable(server):
            cluster.damage(server, rnd.randrange(cluster.in_snapshot(server), cluster.readable(server)), cuts=False)
            model.damaged.add(server)

    if rnd.random() < 0.5:
        model.with_slow_clients.add(rnd.choice(sorted(running_servers(cluster))))
        cluster.do(f"slow-clients {listed(model.with_slow_clients)} --delay 1ms")

    # The files are read before the last step, so that `heal` can follow it at once.
    for server in emptied[:-1]:
        cluster.do(f"lose-data {server} {TIMEOUT}")
    model.unreadable = len(cluster.zxids) - max(cluster.readable(server) for server in model.servers - {emptied[-1]})
    cluster.do(f"lose-data {emptied[-1]} {rnd.choice([TIMEOUT, '--no-wait'])}")


def check_serving(cluster: Cluster, model: Model) -> None:
    """Checks that no server has returned without a write, apart from a loss with consent."""
    kept = len(cluster.zxids) - (model.unreadable if model.has_consent else 0)
    for row in cluster.status()["servers"]:
        if not row["serving"]:
            continue

        # A server that is cut off stops serving at any moment.
        with contextlib.suppress(wire.Closed, ConnectionError), cluster.connect(row) as client:
            client.sync()
            check(all(client.exists(path_of(n)) for n in range(kept)), cluster.story, f"{row['name']} serves without an acknowledged write")


def heal_targets(cluster: Cluster, model: Model, targets: set[int], rnd: random.Random) -> Model:
    """Runs `heal TARGET`, and checks its result. Returns the model of the faults that remain."""
    after, line = model.healed(targets), f"heal {listed(targets)} {TIMEOUT}"
    cluster.story.append(line)
    done = cluster.run(line + " --accept-loss" * model.has_consent)
    rows = {row["id"]: row for row in cluster.status()["servers"]}
    running = running_servers(cluster)
    majorities = [after.majority_around(leader, running) for leader in running]

    if done.returncode != 0 and "--accept-loss" in done.stderr and not targets & model.damaged:
        is_unsafe = model.unreadable > 0 and any(majority & targets & model.cut_off() for majority in majorities)
        check(is_unsafe and not model.has_consent, cluster.story, f"a safe repair is refused: {done.stderr}")
        check(all(rows[server].get("faults") for server in targets), cluster.story, "the command has refused, but a fault has ended")
        check_serving(cluster, model)
        model.has_consent = rnd.random() < 0.5
        cluster.story += ["consent"] * model.has_consent
        return model

    # The disk of a damaged target may need the other servers, but its faults must end.
    check(done.returncode == 0 or targets & model.damaged, cluster.story, f"a safe repair is refused: {done.stdout}{done.stderr}")
    for server in targets:
        remaining = set(rows[server].get("faults") or {}) - {"cut_in", "cut_out"}
        still_cut = set((rows[server].get("faults") or {}).get("cut_in", []))
        is_healed = not remaining and still_cut == after.isolated
        check(is_healed or (model.unreadable > 0 and done.returncode != 0), cluster.story, f"zoo{server} still has {rows[server].get('faults')}")
        if not is_healed:
            return model

    must_serve = done.returncode == 0 and after.has_mesh(running)
    check(not must_serve or any(row["serving"] for row in rows.values()), cluster.story, "a connected majority does not serve")
    check_serving(cluster, after)
    return after


def play(cluster: Cluster, rnd: random.Random) -> Outcome:
    model, current = prepare(cluster, rnd)
    spoil(cluster, model, current, rnd)
    for _ in range(rnd.randint(1, 4)):
        faulty = sorted(model.cut_off() | model.with_slow_clients)
        if faulty:
            model = heal_targets(cluster, model, set(rnd.sample(faulty, k=min(len(faulty), rnd.choice([1, 1, 1, 2])))), rnd)

    cluster.do(f"heal --all {TIMEOUT}" + " --accept-loss" * (model.unreadable > 0))
    lost = verify(cluster, range(0 if IS_APACHE else model.unreadable, model.unreadable + 1))
    return Outcome(", ".join(cluster.story), lost)


def run_in_cluster(trial: Callable[[Cluster, random.Random], Outcome], seed: int) -> Outcome:
    with tempfile.TemporaryDirectory(prefix="pseudo-cluster-target-") as folder:
        cluster = Cluster(folder)
        try:
            return trial(cluster, random.Random(seed))
        finally:
            if cluster.client:
                cluster.client[0].sock.close()
            cluster.run("down")


def run(seed: int) -> Outcome:
    """Raises AssertionError if a check fails."""
    return run_in_cluster(play, seed)
