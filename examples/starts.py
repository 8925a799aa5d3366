# Generated from the manual by `make update`.
import os

from kazoo.client import KazooClient

client = KazooClient(os.environ["ZOOKEEPER_CONNECT"])
client.start()
client.ensure_path("/starts")
before, _ = client.get("/starts")
client.set("/starts", b"%d" % (int(before or 0) + 1))
client.stop()
