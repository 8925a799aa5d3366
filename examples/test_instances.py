# Generated from the manual by `make update`.
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest
from pytest_pseudo_cluster import Ensemble

pytestmark = pytest.mark.zookeeper(tick="200ms")  # allows a session timeout of 2 s


@contextmanager
def two_instances(zookeeper: Ensemble, form: str = "fixed") -> Iterator[list[int]]:
    """Yields the pids of the master and the standby. Afterwards, it checks each write."""
    zookeeper.verb("cli", "create", "/orders")
    zookeeper.mark("ready")
    with ExitStack() as cleanup:
        pids = []
        for contenders in 1, 2:
            command = [sys.executable, str(Path(__file__).with_name("instance.py")), form]
            instance = cleanup.enter_context(subprocess.Popen(command, env={**os.environ, **zookeeper.env()}))
            cleanup.callback(instance.kill)
            pids.append(instance.pid)
            zookeeper.wait("children", "/locks/a", contenders)
        yield pids
        zookeeper.wait("clients")
        zookeeper.expect("writes-without-lock", "/orders", "=", 0, lock="/locks/a", since="ready")


def test_killed_master(zookeeper: Ensemble) -> None:
    with two_instances(zookeeper) as (master, standby):
        os.kill(master, signal.SIGKILL)
        zookeeper.wait("requests", "/orders", ">=", 1, client=standby)


@pytest.mark.parametrize("form", ["faulty", "fixed"])
def test_frozen_master(zookeeper: Ensemble, form: str) -> None:
    with two_instances(zookeeper, form) as (master, standby):
        os.kill(master, signal.SIGSTOP)
        zookeeper.wait("requests", "/orders", ">=", 1, client=standby)
        os.kill(master, signal.SIGCONT)


def test_master_is_cut_off(zookeeper: Ensemble) -> None:
    with two_instances(zookeeper) as (master, standby):
        zookeeper.drop_clients(cut=True, client=master)
        zookeeper.wait("requests", "/orders", ">=", 1, client=standby)
        zookeeper.heal()
