"""Tests how the supervisor finds the locks among the ephemeral znodes of an expired session, and what that costs."""
import pathlib
import sys

import harness
import needs
import page_service
import wire
from ensemble import wait_for
from service_case import Case

# usage: COUNT FLAGS. Each session creates one znode, and is abandoned. A last one creates the ephemeral /last, and then /done.
LEAKING = """
import os, signal, socket, struct, sys
import wire

def framed(data):
    return struct.pack(">i", len(data)) + data

host, port = os.environ["ZOOKEEPER_CONNECT"].rsplit(":", 1)
for first in range(0, int(sys.argv[1]), 50):
    batch = [socket.create_connection((host, int(port)), 30) for _ in range(50)]
    for link in batch:
        link.sendall(framed(struct.pack(">iqiqi16s", 0, 0, 2000, 0, 16, b"")))
    for n, link in enumerate(batch, first):
        link.recv(99)
        link.sendall(framed(struct.pack(">ii", 1, wire.CREATE) + wire.create(f"/job-{n}", flags=int(sys.argv[2]))))
    for link in batch:
        with link:
            link.recv(99)
with socket.create_connection((host, int(port)), 30) as link:
    link.sendall(framed(struct.pack(">iqiqi16s", 0, 0, 2000, 0, 16, b"")))
    link.recv(99)
    for path, flags in ("/last", wire.EPHEMERAL), ("/done", 0):
        link.sendall(framed(struct.pack(">ii", 1, wire.CREATE) + wire.create(path, flags=flags)))
        link.recv(99)
signal.pause()
"""


@needs.SOCK_DIAG.required
class LostZnodes(Case):
    def result_of(self, name: str) -> str:
        state: str = self.services()[name].get("lost_znodes", {}).get("state", "pending")
        return "" if state == "pending" else state

    @harness.slow
    def test_only_a_znode_that_its_own_session_has_released_is_a_lock(self) -> None:
        self.spawn("a", (sys.executable, "-B", page_service.__file__, "/a", "locking"), "--ready", "znode /a")
        self.spawn("b", (sys.executable, "-B", page_service.__file__, "/b", "careless"), "--ready", "znode /b")
        self.do("expire --all")
        results = [wait_for(f"the result for {name}", lambda name=name: self.result_of(name)) for name in "ab"]
        self.assertEqual(results, ["excused", "missing"])

    def ticks_for_leak(self, flags: int) -> int:
        """Returns the processor time of a supervisor whose service has abandoned 3,000 sessions."""
        count = 3000
        self.at = self.cluster(f"flags{flags}")
        self.do("up 1 --fast --set maxClientCnxns=0 --set minSessionTimeout=2000")
        self.spawn("leak", (sys.executable, "-B", "-c", LEAKING, str(count), str(flags)), "--lazy",
                   "--cwd", str(pathlib.Path(page_service.__file__).parent))

        # `wait expirations` needs each event, and a busy machine can lose some of this burst.
        self.do("wait znode /done --timeout 50s")
        self.do("wait znode /last = absent --timeout 50s")
        fields = pathlib.Path(f"/proc/{self.status(self.at)['supervisor']}/stat").read_text().rpartition(") ")[2].split()
        return int(fields[11]) + int(fields[12])

    @harness.slow
    @needs.PROC.required
    def test_an_expiry_does_not_read_the_requests_of_other_sessions(self) -> None:
        self.assertLessEqual(self.ticks_for_leak(wire.EPHEMERAL), 6 * self.ticks_for_leak(0) + 20)
