# Generated from the manual by `make update`.
from typing import Callable

import pytest
from kazoo.client import KazooClient
from kazoo.recipe.lock import Lock
from locked import save, save_fixed
from pytest_pseudo_cluster import Ensemble


@pytest.mark.parametrize("write", [save, save_fixed])
def test_lock(zookeeper: Ensemble, write: Callable[[KazooClient, Lock], None]) -> None:
    client = KazooClient(zookeeper.hosts)
    client.start()
    client.create("/orders")
    lock = client.Lock("/locks/a")
    lock.acquire()
    zookeeper.mark("locked")
    zookeeper.expire(owner="/locks/a")
    write(client, lock)
    client.stop()
    zookeeper.expect("writes-without-lock", "/orders", "=", 0, lock="/locks/a", since="locked")
