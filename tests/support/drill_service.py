"""A service for the tests of `drill`. Each instance registers, watches /config, and competes for a lock whose owner writes /orders.

usage: drill_service.py [DEFECT]
  registers-once   does not register in a new session
  adopts           takes the znode of its previous process for its own
  watches-once     does not set its watch again
  stale-master     keeps writing after it has lost the lock
  dead-thread      its writer stops at the first error
  leaks            opens a further client after each expiry
  hangs            waits for a reply in its listener
  one-host         uses only the first server
  impatient        exits if its first connection takes a second
  fails-fast       is impatient, and also exits when it loses its connection
  exits            exits with 3 when its session has expired
  finishes         exits with 0 when its session has expired
  one-shot         reads the changed /config without a new watch
  drops-read       does not repeat the read after a change
  tries-once       gives up its registration if the first attempt in a new session fails
  resolves-once    resolves the names of the servers only at its start, and exits if one does not resolve
  keeps-job        like jobs, but it does not repeat the delete
  disowns-job      like jobs, but after a lost reply it takes its own znode for that of another instance
  jobs             no defect: it claims /job for each job, instead of competing for the lock
  opens-once       no defect: it opens a further client after its first expiry
  many-kinds       no defect: it reads 18 znodes regularly
  observes         no defect: it watches several znodes, and appends their events to the file `events`
  lazy-cache       no defect: it would read the changed /config only on demand
  warms-up         no defect: it writes /cache only for its first seconds
  crowded          no defect: it has 10,000 watches and 1,000 ephemeral znodes"""
import contextlib
import os
import socket
import sys
import threading
import time

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import KazooException, NodeExistsError, NoNodeError
from kazoo.protocol.states import EventType

DEFECT = sys.argv[1] if len(sys.argv) > 1 else ""
NAME = "/members/m" + os.environ["PSEUDO_CLUSTER_INSTANCE"]


def connect():
    hosts = os.environ["ZOOKEEPER_CONNECT"]
    if DEFECT == "resolves-once":
        hosts = ",".join(f"{socket.gethostbyname(name)}:{port}" for name, port in (host.split(":") for host in hosts.split(",")))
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
    prefix, is_master = f"n{os.getpid()}-", False
    while True:
        try:
            queue = sorted(zk.get_children("/lock"), key=lambda name: name[-10:])
            if not any(name.startswith(prefix) for name in queue):
                zk.create("/lock/" + prefix, ephemeral=True, sequence=True)
            is_master = any(name.startswith(prefix) for name in queue[:1]) or (is_master and DEFECT == "stale-master")
            if is_master:
                zk.set("/orders", NAME.encode())
        except KazooException:
            if DEFECT == "dead-thread":
                return
        time.sleep(0.2)


def do_jobs(zk):
    is_mine = False
    while True:
        time.sleep(0.2)
        with contextlib.suppress(KazooException):
            try:
                is_mine = is_mine or bool(zk.create("/job", ephemeral=True))
            except NodeExistsError:
                if DEFECT != "jobs":
                    continue
                is_mine = True

            # Most creates fail, so only a fault that waits for a success finds `disowns-job`.
            for _ in range(5):
                with contextlib.suppress(NodeExistsError):
                    zk.create("/job", ephemeral=True)
            is_mine = DEFECT != "keeps-job"
            with contextlib.suppress(NoNodeError):
                zk.delete("/job")
            is_mine = False


def read_many(zk):
    while True:
        time.sleep(0.5)
        with contextlib.suppress(KazooException):
            for letter in "abcdefghijklmnopqr":
                zk.exists("/items/" + letter)


def observe(zk):
    def get(path, watcher):
        return zk.get(path, watcher)[0]

    def follow(read, path):
        def on_event(event):
            with open("events", "a", encoding="utf-8") as events:
                print(event.type, path, read(path, on_event), file=events)
        read(path, on_event)

    zk.set("/orders", b"own")
    for path in "/config", "/orders", "/readonly", "/zookeeper/config":
        follow(get, path)
    for path in "/lock", "/container", "/readonly":
        follow(zk.get_children, path)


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
    changed, expired = threading.Event(), threading.Event()
    zk.retry(zk.ensure_path, "/orders")
    zk.retry(zk.ensure_path, "/lock")

    def watch(event):
        if event.type != EventType.NONE and DEFECT != "lazy-cache":
            changed.set()
            due.set()

    def listen(state):
        if state == KazooState.LOST:
            expired.set()
        if state == KazooState.LOST and DEFECT in ("exits", "finishes"):
            os._exit(3 if DEFECT == "exits" else 0)
        if state == KazooState.SUSPENDED and DEFECT == "fails-fast":
            os._exit(3)
        if state == KazooState.CONNECTED and DEFECT == "hangs":
            zk.exists("/")
        if state == KazooState.CONNECTED:
            due.set()

    zk.add_listener(listen)
    tasks = {"warms-up": warm_up, "many-kinds": read_many, "observes": observe, **dict.fromkeys(["jobs", "keeps-job", "disowns-job"], do_jobs)}
    if DEFECT != "tries-once":
        threading.Thread(target=tasks.get(DEFECT, write_orders), args=[zk], daemon=True).start()

    is_first = True
    while True:
        due.clear()
        try:
            if expired.is_set() and (DEFECT == "leaks" or (DEFECT == "opens-once" and not spare)):
                expired.clear()
                spare.append(connect())
            if is_first or DEFECT != "watches-once":
                zk.exists("/config", None if changed.is_set() and DEFECT == "one-shot" else watch)
            is_done = (not is_first and DEFECT == "registers-once") or register(zk)
            if is_done and DEFECT == "crowded":
                crowd(zk)
        except KazooException:
            if (DEFECT == "drops-read" and changed.is_set()) or (DEFECT == "tries-once" and expired.is_set()):
                threading.Event().wait()
            is_done = False
        is_first = is_first and not is_done
        due.wait(None if is_done else 0.1)


if __name__ == "__main__":
    main()
