# Generated from the manual by `make update`.
import os
import signal

from kazoo.client import KazooClient

client = KazooClient(os.environ["ZOOKEEPER_CONNECT"], timeout=4)
client.start()
client.create("/worker", ephemeral=True)
signal.pause()
