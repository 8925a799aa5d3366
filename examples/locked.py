# Generated from the manual by `make update`.
"""Stores an order while it has a lock. With the argument `fixed`, it takes the lock again if it has lost it."""
import os
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss, SessionExpiredError
from kazoo.recipe.lock import Lock


def save(client: KazooClient, lock: Lock) -> None:
    client.retry(client.set, "/orders", b"1")


def save_fixed(client: KazooClient, lock: Lock) -> None:
    while True:
        transaction = client.transaction()
        transaction.check(f"{lock.path}/{lock.node}", 0)
        transaction.set_data("/orders", b"1")
        try:
            if not any(isinstance(result, Exception) for result in transaction.commit()):
                return
        except (ConnectionLoss, SessionExpiredError):
            pass  # setting the same value twice does no harm
        client.retry(lock.release)
        client.retry(lock.acquire)


if __name__ == "__main__":
    client = KazooClient(os.environ["ZOOKEEPER_CONNECT"])
    client.start()
    lock = client.Lock("/locks/a")
    with lock:
        (save_fixed if "fixed" in sys.argv else save)(client, lock)
    client.stop()
