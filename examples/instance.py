# Generated from the manual by `make update`.
"""Waits until it is the master, and then stores orders. With the argument `fixed`, each write checks the lock."""
import os
import sys
import time

from kazoo.client import KazooClient
from locked import save, save_fixed

client = KazooClient(os.environ["ZOOKEEPER_CONNECT"], timeout=2, command_retry={"max_tries": -1, "delay": 0.02, "backoff": 1})
client.start()
lock = client.Lock("/locks/a")
lock.acquire()
while True:
    (save_fixed if "fixed" in sys.argv else save)(client, lock)
    time.sleep(0.02)
