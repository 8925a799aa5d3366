"""Tests the limit for the unsent output of one client (docs/reference/promises.md)."""

import harness
import launcher_case
import wire

ADD_WATCH, RECURSIVE = 106, 1


@harness.slow
class OutputLimit(launcher_case.Case):
    def test_a_watcher_that_does_not_read_loses_its_connection_but_not_its_session(self):
        folder = self.cluster()
        self.ok(folder, "up", "1", "--fast", "--set", "maxSessionTimeout=600000")
        host, port = self.status(folder)["connect"].rsplit(":", 1)
        address, path = (host, int(port)), "/" + "p" * 100_000
        with wire.Conn(address) as writer, wire.Conn(address) as watcher:
            writer.connect(timeout=600_000)
            writer.create(path)
            session = watcher.connect(timeout=600_000)
            watcher.create("/lock", flags=wire.EPHEMERAL)
            watcher.ok(ADD_WATCH, wire.buf("/") + wire.i(RECURSIVE))

            # The events have 100 MB, because the buffers of the sockets take some of them.
            for _ in range(100):
                writer.multi(*[(wire.SET, wire.set_data(path, b""))] * 10)
            with self.assertRaises(wire.Closed):
                for _ in range(1000):
                    watcher.event()

        with wire.Conn(address) as again:
            self.assertEqual(again.resume(session).id, session.id)
            self.assertEqual(again.exists("/lock").ephemeral_owner, session.id)
        self.assertRegex(self.pc(folder, "logs", "1", "-n", "200")[1], "WARN.*unsent output")
