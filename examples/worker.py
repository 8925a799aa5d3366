# Generated from the manual by `make update`.
"""Does 100 jobs. Registers itself as /worker, and stores the number of the last finished job in /progress."""
import os
import time

from kazoo.client import KazooClient
from kazoo.exceptions import NodeExistsError


def work(hosts: str, jobs: int = 100) -> None:
    client = KazooClient(hosts, timeout=4)
    client.start()
    client.retry(client.ensure_path, "/progress")
    for job in range(1, jobs + 1):
        time.sleep(0.005)  # the job
        register(client)
        client.retry(client.set, "/progress", b"%d" % job)
    client.stop()


def register(client: KazooClient) -> None:
    """An ephemeral znode is deleted with its session. This creates it again in the next session."""
    if not client.retry(client.exists, "/worker"):
        try:
            client.retry(client.create, "/worker", ephemeral=True)
        except NodeExistsError:
            pass  # an earlier attempt created it, but its reply was lost


if __name__ == "__main__":
    work(os.environ["ZOOKEEPER_CONNECT"], int(os.environ.get("JOBS", "100")))
