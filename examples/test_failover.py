# Generated from the manual by `make update`.
from kazoo.client import KazooClient
from pytest_pseudo_cluster import Ensemble

def test_data_survive_the_leader(zookeeper: Ensemble) -> None:
    client = KazooClient(zookeeper.server("follower")["client"])
    client.start()
    client.create("/paid", b"100")
    result = zookeeper.kill("leader", power_loss=True)
    assert result["outcome"] == "write"  # a new leader has acknowledged a write
    assert client.retry(client.get, "/paid")[0] == b"100"
    client.stop()
    client.close()
