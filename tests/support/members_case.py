"""The base class and a writing client for tests that change the members."""
import contextlib
import socket
import threading

import harness
import launcher_case
from ensemble import wait_for


class Writer:
    """Creates znodes in its own session, at most a hundred per second, and records the acknowledged ones."""

    def __init__(self, case, hosts):
        self.zk, self.acked, self.error, self.over = case.kazoo(hosts, timeout=10.0), [], None, threading.Event()
        self.session = self.zk.client_id[0]
        self.zk.create("/mine", b"", ephemeral=True)
        self.zk.create("/w")
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()
        case.addCleanup(self.stop)

    def run(self):
        n = 0
        while not self.over.wait(0.01):
            n += 1
            with contextlib.suppress(*harness.UNKNOWN):
                self.acked.append(self.zk.create("/w/%06d" % n))

    def wait_progress(self):
        at = len(self.acked)
        wait_for("writes to be acknowledged", lambda: len(self.acked) > at + 10)

    def stop(self):
        self.over.set()
        self.thread.join()


class Case(launcher_case.Case):
    def members(self, folder):
        return [(s["id"], s["observer"]) for s in self.status(folder)["servers"]]

    def assert_all_lists_agree(self, folder):
        """Checks that every server has exactly the other members in its configuration, and that all serve."""
        servers = self.status(folder)["servers"]
        for s in servers:
            if s["state"] != "serving":
                self.fail("%s is %s:\n%s" % (s["name"], s["state"], self.ok(folder, "logs", s["name"])))
        for s in servers:
            host, port = s["client"].rsplit(":", 1)
            with socket.create_connection((host, int(port)), timeout=10) as c:
                c.sendall(b"conf")
                text = b"".join(iter(lambda: c.recv(65536), b"")).decode()
            listed = sorted(int(line[7:line.index("=")]) for line in text.splitlines() if line.startswith("server."))
            self.assertEqual(listed, [k["id"] for k in servers], s["name"])
            self.assertNotIn("stale", s)

    def assert_has(self, folder, writer):
        """Checks that every server has all acknowledged znodes, and that the writer still has its session."""
        writer.stop()
        session, _ = wait_for("the writer to be connected", lambda: writer.zk.client_id)
        self.assertEqual(session, writer.session)
        self.assertIsNotNone(writer.zk.retry(writer.zk.exists, "/mine"))
        for s in self.status(folder)["servers"]:
            zk = self.kazoo(s["client"])
            zk.sync("/w")
            self.assertEqual(set(p[3:] for p in writer.acked) - set(zk.get_children("/w")), set(), s["name"])
            self.assertEqual(zk.exists("/mine").owner_session_id, writer.session)
            zk.stop()

    def assert_changed(self, end, outcome, sid, **votes):
        """Checks the last line of add or remove."""
        self.assertEqual((end["outcome"], end["targets"]), (outcome, [sid]))
        self.assertEqual({key: end[key] for key in votes}, votes)

    def refused(self, folder, *args):
        status, out, err = self.pc(folder, *args)
        self.assertEqual(status, 4, "%s: %s%s" % (args, out, err))
        return err
