"""Tests a server whose connections reach the limit of open files: it must still write its snapshots."""
import contextlib
import glob
import os
import socket
import subprocess
import unittest
import urllib.request

import ensemble
import harness
from ensemble import wait_for

LIMIT = 80


@unittest.skipUnless(ensemble.ENGINE == "ours", "tests zkserver's own rule")
class OpenFiles(harness.Case):

    def setUp(self):
        super().setUp()
        self.admin_port = ensemble.ports.take()
        options = {"snapCount": 10, "admin.enableServer": "true", "admin.serverPort": self.admin_port}
        self.member = m = self.ensemble(1, quorum=True, options=options)[1]
        command = ["sh", "-c", f'ulimit -n {LIMIT} && exec "$@"', "sh", *ensemble.server_command(m.cfg)]
        with open(m.log, "ab") as log:
            m.process = subprocess.Popen(ensemble.with_parent(command), stdout=log, stderr=log, start_new_session=True)
        m.wait_serving()
        self.writer = self.conn(m.address)

    def connect(self, port):
        connection = socket.create_connection(("127.0.0.1", port), timeout=ensemble.DEADLINE)
        self.addCleanup(connection.close)
        return connection

    def fill(self, port):
        """Opens more idle connections than the server can keep, and waits until its log names the limit. Returns them."""
        def names_limit():
            with open(self.member.log) as log:
                return "ulimit -n" in log.read()

        connections = [self.connect(port) for _ in range(LIMIT)]
        wait_for("the log to name the limit", names_limit)
        return connections

    def assert_writes_snapshot(self):
        def snapshots():
            return set(glob.glob(os.path.join(self.member.folder, "snapshot.*.db")))

        def writes_until_new():
            self.writer.create(self.fresh())
            return snapshots() - old

        old = snapshots()
        wait_for("a new snapshot", writes_until_new)
        self.assertTrue(self.member.running())

    def assert_answers_http(self):
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://127.0.0.1:{self.admin_port}/commands/ruok", timeout=ensemble.DEADLINE) as answer:
            self.assertEqual(answer.status, 200)

    def test_idle_clients_leave_room_for_the_disk_and_the_admin_pages(self):
        self.fill(self.member.client_port)
        self.assert_writes_snapshot()
        self.assert_answers_http()

    def test_clients_that_are_being_closed_leave_room_for_the_disk(self):
        for _ in range(LIMIT):  # the server waits for 2 s until such a client closes its end
            asker = self.connect(self.member.client_port)
            with contextlib.suppress(ConnectionError):
                asker.sendall(b"srvr")
                asker.recv(1000)
        self.assert_writes_snapshot()

    def test_idle_http_connections_leave_room_for_the_disk(self):
        connections = self.fill(self.admin_port)
        self.assert_writes_snapshot()
        for connection in connections:
            connection.close()
        self.assert_answers_http()

    def test_strangers_at_the_quorum_port_leave_room_for_the_disk(self):
        self.fill(self.member.quorum_port)
        self.assert_writes_snapshot()

    def test_strangers_at_the_election_port_leave_room_for_the_disk(self):
        self.fill(self.member.election_port)
        self.assert_writes_snapshot()
