"""A service that keeps running and survives `drill`. It stays registered under /members. It needs kazoo (pip install kazoo)."""
import os
import sys
import time

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException


def stay_registered(hosts: str, path: str) -> None:
    # The client connects in the background, so the service can start during an outage. By default, kazoo's pauses grow to an hour.
    client = KazooClient(hosts, timeout=4, connection_retry={"max_tries": -1, "max_delay": 1})
    client.start_async()

    # An ephemeral znode is deleted with its session, and any request or reply can be lost. Each round repairs both.
    while True:
        try:
            if not client.exists(path):
                client.create(path, ephemeral=True, makepath=True)
        except KazooException as error:
            print(f"{path}: {type(error).__name__}, trying again", file=sys.stderr)
        time.sleep(0.5)


if __name__ == "__main__":
    stay_registered(os.environ["ZOOKEEPER_CONNECT"], f"/members/member-{os.getpid()}")
