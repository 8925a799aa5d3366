# Generated from the manual by `make update`.
"""Does 100 jobs. Registers itself as /worker, and stores the number of the last finished job in /progress."""
import os
import time

from kazoo.client import KazooClient


def work(hosts: str, jobs: int) -> None:
    client = KazooClient(hosts, timeout=4)
    client.start()
    client.retry(client.ensure_path, "/progress")
    for job in range(1, jobs + 1):
        time.sleep(0.005)  # the job
        if not client.retry(client.exists, "/worker"):
            client.retry(client.create, "/worker", ephemeral=True)
        client.retry(client.set, "/progress", b"%d" % job)
    client.stop()


work(os.environ["ZOOKEEPER_CONNECT"], int(os.environ.get("JOBS", 100)))
