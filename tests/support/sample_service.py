"""A service for the tests of `spawn`. It registers /NAME, and reacts to the loss of its connection as MODE says.

usage: sample_service.py NAME MODE
  return   reconnects, and opens a new session if the old one has ended
  resume   reconnects, and exits with 0 if its session has ended
  crash    prints its last words, and exits with 3
  finish   exits with 0
  give-up  keeps running without a connection
  late     reconnects, and exits with 3 after half a second
  renew    abandons its session, and opens a new one at once
  tires    reconnects once, and then behaves like renew
  impatient  behaves like renew, also if a ping takes two thirds of its session timeout of 3 s
  unique   exits with 1 if its znode exists at its start. Its session timeout is 8 s
  timeout  has a short session timeout, and exits with 0 if a reply takes two thirds of it"""
import contextlib
import itertools
import os
import select
import signal
import sys

import wire


def connect(session, timeout_ms=30000):
    """Returns a connection with this session, or with a new one."""
    for address in itertools.cycle(os.environ["ZOOKEEPER_CONNECT"].split(",")):
        host, _, port = address.rpartition(":")
        with contextlib.suppress(OSError, wire.Closed, AssertionError):
            zk = wire.Conn((host, int(port)), timeout=2)
            if session and zk.resume(session).id:
                return zk
            if not session:
                zk.connect(timeout=timeout_ms)
                return zk
            if sys.argv[2:] == ["resume"]:
                sys.exit(0)
            session = None
        select.select([], [], [], 0.02)
    return None


def serve(zk, name, is_impatient=False):
    """Returns when the connection has ended."""
    with zk, contextlib.suppress(OSError, wire.Closed, *[AssertionError] * is_impatient):
        zk.sock.settimeout(60)
        if not zk.exists("/" + name):
            zk.create("/" + name, flags=wire.EPHEMERAL)
        zk.sock.settimeout(2 if is_impatient else 60)
        while not select.select([zk.sock], [], [], 0.1 if is_impatient else 5)[0]:
            zk.ping()


def ping_until_late():
    with connect(None, 4000) as zk, contextlib.suppress(OSError, AssertionError):
        zk.sock.settimeout(2.7)
        while not select.select([zk.sock], [], [], 0.1)[0]:
            zk.ping()


def main(name, mode):
    if mode == "timeout":
        ping_until_late()
        return

    zk = connect(None, {"unique": 8000, "impatient": 3000}.get(mode, 30000))
    if mode == "unique" and zk.exists("/" + name):
        sys.exit(1)
    serve(zk, name, mode == "impatient")
    if mode == "crash":
        print("warning: my last words \x1b[2J", file=sys.stderr)
        sys.exit(3)
    if mode == "give-up":
        signal.pause()
    if mode == "late":
        signal.signal(signal.SIGALRM, lambda *_: os._exit(3))
        signal.setitimer(signal.ITIMER_REAL, 0.5)
    while mode != "finish":
        zk = connect(None if mode in ("renew", "impatient") else zk.session)
        serve(zk, name)
        if mode == "tires":
            mode = "renew"


if __name__ == "__main__":
    main(*sys.argv[1:])
