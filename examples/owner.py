# Generated from the manual by `make update`.
import fcntl
import os
import time

from kazoo.client import KazooClient

client = KazooClient(os.environ["ZOOKEEPER_CONNECT"])
client.start()
with client.Lock("/lock"), open(os.environ["TMPDIR"] + "/owner", "w") as owner:
    fcntl.flock(owner, fcntl.LOCK_EX | fcntl.LOCK_NB)
    time.sleep(5)  # the work
client.stop()
