# Generated from the manual by `make update`.
import os
import subprocess

from kazoo.client import KazooClient

client = KazooClient(os.environ["ZOOKEEPER_CONNECT"])
client.start()
with client.Lock("/lock"):
    subprocess.run('flock -n "$TMPDIR/owner" sleep 5', shell=True, check=True)  # the work
client.stop()
