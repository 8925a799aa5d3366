"""A service for the tests of `drill`. Each instance registers, watches /config, and competes for a lock whose owner writes /orders.

usage: drill_service.py [DEFECT]
  registers-once   does not register in a new session
  adopts           takes the znode of its previous process for its own
  watches-once     does not set its watch again
  stale-master     keeps writing after it has lost the lock
  dead-thread      its writer stops at the first error
  leaks            opens a further client after a lost connection
  hangs            waits for a reply in its listener
  one-host         uses only the first server
  impatient        exits if its first connection takes a second
  fails-fast       is impatient, and also exits when it loses its connection
  exits            exits with 3 when its session has expired
  finishes         exits with 0 when its session has expired
  warms-up         no defect: it writes /cache only for its first seconds
  crowded          no defect: it has 10,000 watches and 1,000 ephemeral znodes"""
import contextlib
import os
import sys
import threading
import time

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import KazooException

DEFECT = sys.argv[1] if len(sys.argv) > 1 else ""
NAME = "/members/m" + os.environ["PSEUDO_CLUSTER_INSTANCE"]


def connect():
    hosts = os.environ["ZOOKEEPER_CONNECT"]
    retry = {"max_tries": -1, "max_delay": 0.5}
    zk = KazooClient(hosts.split(",")[0] if DEFECT == "one-host" else hosts, timeout=float(os.environ.get("TIMEOUT", "4")), connection_retry=retry)
    zk.start(timeout=1 if DEFECT in ("impatient", "fails-fast") else 3600)
    return zk


def register(zk):
    stat = zk.exists(NAME)
    if not stat:
        zk.create(NAME, ephemeral=True, makepath=True)
    return not stat or DEFECT == "adopts" or stat.ephemeralOwner == (zk.client_id or [0])[0]


def ignore(_event):
    pass


def crowd(zk):
    watches = [zk.exists_async(f"/items/i{i}", ignore) for i in range(10000)]
    owned = [zk.create_async(f"{NAME}-part{i}", ephemeral=True) for i in range(1000)]
    for result in watches + owned:
        result.wait()


def write_orders(zk):
    ticket, is_master = None, False
    while True:
        try:
            ticket = ticket or zk.create("/lock/n-", ephemeral=True, sequence=True, makepath=True)[len("/lock/"):]
            queue = sorted(zk.get_children("/lock"))
            ticket = ticket if ticket in queue else None
            is_master = queue[:1] == [ticket] or (is_master and DEFECT == "stale-master")
            if is_master:
                zk.set("/orders", NAME.encode())
        except KazooException:
            if DEFECT == "dead-thread":
                return
        time.sleep(0.2)


def warm_up(zk):
    until = time.monotonic() + 5.5
    while time.monotonic() < until:
        with contextlib.suppress(KazooException):
            zk.ensure_path("/cache")
            zk.set("/cache", b"more")
        time.sleep(0.2)


def main():
    print("the service starts")
    zk, due, spare = connect(), threading.Event(), []
    zk.retry(zk.ensure_path, "/orders")

    def listen(state):
        if state == KazooState.LOST and DEFECT in ("exits", "finishes"):
            os._exit(3 if DEFECT == "exits" else 0)
        if state == KazooState.SUSPENDED and DEFECT == "fails-fast":
            os._exit(3)
        if state == KazooState.CONNECTED and DEFECT == "hangs":
            zk.exists("/")
        if state == KazooState.CONNECTED:
            due.set()

    zk.add_listener(listen)
    threading.Thread(target=warm_up if DEFECT == "warms-up" else write_orders, args=[zk], daemon=True).start()

    is_first = True
    while True:
        due.clear()
        try:
            if DEFECT == "leaks" and not is_first and not spare:
                spare.append(connect())
            if is_first or DEFECT != "watches-once":
                zk.exists("/config", ignore)
            is_done = (not is_first and DEFECT == "registers-once") or register(zk)
            if is_done and DEFECT == "crowded":
                crowd(zk)
        except KazooException:
            is_done = False
        is_first = is_first and not is_done
        due.wait(None if is_done else 0.1)


if __name__ == "__main__":
    main()
