# Generated from the manual by `make update`.
import os
import signal

from kazoo.client import KazooClient

client = KazooClient(os.environ["ZOOKEEPER_CONNECT"])
client.start()
client.add_listener(lambda _: os._exit(1))
signal.pause()
