# Generated from the manual by `make update`.
import threading

import pytest
from pytest_pseudo_cluster import Ensemble
from worker import work

FAULTS = {
    "lost session": lambda zookeeper: zookeeper.expire(owner="/worker"),
    "dead leader": lambda zookeeper: zookeeper.kill("leader"),
}


@pytest.mark.parametrize("fault", FAULTS)
def test_all_jobs_are_done(zookeeper: Ensemble, fault: str) -> None:
    worker = threading.Thread(target=work, args=[zookeeper.hosts], daemon=True)
    worker.start()
    zookeeper.wait("znode", "/worker")
    FAULTS[fault](zookeeper)
    worker.join()
    zookeeper.expect("znode", "/progress", "=", "100")
