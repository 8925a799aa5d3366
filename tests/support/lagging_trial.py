"""One trial of `heal TARGET` with lagging voters: a minority is cut off and misses writes, and damage then takes the quorum from the others.

An intact server has each write, so no repair needs consent. The command must restore the service if that server can then reach a majority.
If it refuses, it must not have moved any data."""

from __future__ import annotations

import random

from ensemble import wait_for
from recovery_trial import Cluster, Outcome, check, verify
from target_trial import TIMEOUT, Model, check_serving, cut, listed, prepare, run_in_cluster, running_servers


def spoil(cluster: Cluster, model: Model, current: set[int], rnd: random.Random) -> None:
    """Damages so many current servers that the other ones are a minority, and sometimes cuts off an intact one."""
    fewest = len(current) - len(model.servers) // 2
    model.damaged = set(rnd.sample(sorted(current), k=rnd.randint(fewest, len(current) - 1)))
    cluster.do(f"kill {listed(model.damaged)} {TIMEOUT}")
    for server in sorted(model.damaged):
        cluster.damage(server, rnd.randrange(cluster.in_snapshot(server), cluster.readable(server)), cuts=False)
        cluster.run(f"start {server} {TIMEOUT}")

    if rnd.random() < 0.2:
        cut(cluster, model, {rnd.choice(sorted(current - model.damaged))}, rnd)
    wait_for("the end of the service", lambda: not any(row["serving"] for row in cluster.status()["servers"]))


def play(cluster: Cluster, rnd: random.Random) -> Outcome:
    model, current = prepare(cluster, rnd)
    spoil(cluster, model, current, rnd)
    running = running_servers(cluster)

    line = f"heal {listed(model.damaged)} {TIMEOUT}"
    cluster.story.append(line)
    done = cluster.run(line)
    after = model.healed(model.damaged)
    if any(after.has_mesh(after.majority_around(intact, model.servers)) for intact in current - model.damaged):
        check(done.returncode == 0, cluster.story, f"a safe repair is refused: {done.stdout}{done.stderr}")
        check(any(row["serving"] for row in cluster.status()["servers"]), cluster.story, f"no server serves: {done.stdout}")
    if done.returncode != 0:
        check(not list(cluster.folder.glob("data/*/damaged-*")), cluster.story, f"data were moved before a refusal: {done.stderr}")
    check(running <= running_servers(cluster), cluster.story, f"a server was left down: {done.stdout}")
    check_serving(cluster, after)

    cluster.do(f"heal --all {TIMEOUT}")
    return Outcome(", ".join(cluster.story), verify(cluster, range(1)))


def run(seed: int) -> Outcome:
    """Raises AssertionError if a check fails."""
    return run_in_cluster(play, seed)
