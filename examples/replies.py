# Generated from the manual by `make update`.
"""Waits for the replies to three jobs. With the argument `fixed`, it leaks no watch."""
import os
import subprocess
import sys
import threading

from kazoo.client import KazooClient


def leaky_wait(client: KazooClient, job: str) -> None:
    """The watch stays on the server after the timeout, because the znode is never created."""
    changed = threading.Event()
    if not client.exists(f"/replies/{job}", watch=lambda event: changed.set()):
        changed.wait(0.01)


def fixed_wait(client: KazooClient, job: str) -> None:
    """All jobs share one watch on the parent."""
    changed = threading.Event()
    if job not in client.get_children("/replies", watch=lambda event: changed.set()):
        changed.wait(0.01)


client = KazooClient(os.environ["ZOOKEEPER_CONNECT"])
client.start()
client.ensure_path("/replies")
wait = fixed_wait if "fixed" in sys.argv else leaky_wait
for job in "a", "b", "c":
    wait(client, job)
check = subprocess.run(["pseudo-cluster", "assert", "watches", "/replies", "<=", "1"], check=False)
client.stop()
sys.exit(check.returncode)
