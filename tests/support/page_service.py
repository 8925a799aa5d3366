"""A service for the tests of the page's verdict. It opens a new session whenever its session has ended.

usage: page_service.py PATH MODE
  careful   creates the ephemeral znode PATH in each session, as soon as it is free
  careless  creates it only in its first session
  locking   behaves like careless, but keeps releasing and taking the znode, like a lock
  polite    behaves like careful, but waits for a second in each later session, so that another service can create the znode

{session} in PATH stands for the id of the session."""
import contextlib
import select
import sys

import sample_service
import wire


def main(pattern: str, mode: str) -> None:
    zk = sample_service.connect(None)
    first = zk.session.id
    while True:
        is_first, path = zk.session.id == first, pattern.format(session=zk.session.id)
        with zk, contextlib.suppress(OSError, wire.Closed, AssertionError):
            pause_s = 1.0 if mode == "polite" and not is_first else 0.0
            while not select.select([zk.sock], [], [], pause_s)[0]:
                pause_s = 0.1
                if not zk.exists(path) and (is_first or mode not in ("careless", "locking")):
                    zk.create(path, flags=wire.EPHEMERAL)
                for _ in range(2 if mode == "locking" and is_first else 0):
                    zk.multi((wire.DELETE, wire.versioned(path)), (wire.CREATE, wire.create(path, flags=wire.EPHEMERAL)))
        zk = sample_service.connect(zk.session)


if __name__ == "__main__":
    main(*sys.argv[1:])
