# Generated from the manual by `make update`.
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from pytest_pseudo_cluster import Ensemble

pytestmark = pytest.mark.zookeeper(tick="200ms")  # allows a session timeout of 2 s


@contextmanager
def failover(zookeeper: Ensemble, form: str = "fixed") -> Iterator[None]:
    """Starts the master a and the standby b. Afterwards, it checks each write."""
    zookeeper.verb("cli", "create", "/orders")
    zookeeper.mark("ready")
    for name in "a", "b":
        zookeeper.spawn(name, [sys.executable, Path(__file__).with_name("instance.py"), form])
    yield
    zookeeper.wait("services")
    zookeeper.expect("writes-without-lock", "/orders", "=", 0, lock="/locks/a", since="ready")


def test_killed_master(zookeeper: Ensemble) -> None:
    with failover(zookeeper):
        zookeeper.kill("service:a")
        zookeeper.wait("requests", "/orders", ">=", 1, service="b")


@pytest.mark.parametrize("form", ["faulty", "fixed"])
def test_frozen_master(zookeeper: Ensemble, form: str) -> None:
    with failover(zookeeper, form):
        zookeeper.pause("service:a")
        zookeeper.wait("requests", "/orders", ">=", 1, service="b")
        zookeeper.resume("service:a")


def test_master_is_cut_off(zookeeper: Ensemble) -> None:
    with failover(zookeeper):
        zookeeper.drop_clients(cut=True, client="service:a")
        zookeeper.wait("requests", "/orders", ">=", 1, service="b")
        zookeeper.heal()
